/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "analyzer/workloads.h"
#include "base/json-get.h"
#include "harness/suites/ledger/shares.h"

static bool
shares_leads(const struct ledger_trial *t)
{
    return string_is(t->share, t->workload);
}

struct workload_result *
shares_load_result(const struct ledger_trial *t,
                   const struct manifest *manifest)
{
    CLEANUP_FREE char *path = NULL;
    json_auto_t *saved = NULL;
    bool listed = false;

    FOR_EACH (w, manifest->workloads)
        listed |= string_is(w->name, t->share);
    if (!listed)
        return NULL;
    path = xasprintf("%s/" ANALYZER_WORKLOADS "/%s/analysis.json",
                     t->bundle ?: "", t->share);
    saved = json_load_file(path, 0, NULL) ?: json_object();
    return result_load(saved);
}

/* The joint result lists a signature once, under the first workload with it. */
static bool
shares_has_finding(const struct ledger_trial *t,
                   const struct workload_result *own,
                   const struct result_finding *f)
{
    return string_is(f->workload ?: t->workload, t->share) ||
           result_finding(&own->findings, f->signature) != NULL;
}

void
shares_narrow(struct ledger_trial *t, const struct workload_result *own,
              struct workload_result *joint)
{
    for (size_t i = joint->findings.count; i-- > 0;)
        if (!shares_has_finding(t, own, joint->findings.items[i]))
            schema_free(&result_finding_schema,
                        list_remove(&joint->findings.list, i));
    for (size_t i = joint->properties.count; i-- > 0;)
        if (!string_is(joint->properties.items[i]->workload ?: t->workload,
                       t->share))
            schema_free(&result_property_schema,
                        list_remove(&joint->properties.list, i));
    if (shares_leads(t))
        return;
    if (t->status == STATUS_VIOLATION && joint->findings.count == 0)
        t->status = STATUS_PASSED; /* unless it has other reasons */
    while (joint->checkers.count > 0)
        schema_free(&checker_result_schema,
                    list_remove(&joint->checkers.list, 0));
}

/* The run has compared only the sum of all workloads with its minimum. */
static void
shares_require(struct ledger_trial *t, const struct manifest *manifest,
               const char *name, int64_t value, struct arena *a)
{
    const struct manifest_evidence *item = manifest_evidence(manifest, name);
    struct report_reason *reasons;

    if (item == NULL || value >= item->minimum || !item->ok)
        return;
    reasons = arena_alloc(a, (t->reason_count + 1) * sizeof(*reasons));
    for (size_t i = 0; i < t->reason_count; i++)
        reasons[i] = t->reasons[i];
    reasons[t->reason_count++] = (struct report_reason){
        .status = STATUS_INSUFFICIENT,
        .cause = CAUSE_EVIDENCE,
        .name = name,
        .text = arena_printf(a, "%s: %" PRId64 ", at least %" PRId64 " needed",
                             name, value, item->minimum)};
    t->reasons = reasons;
    t->status = run_status_worst(t->status, STATUS_INSUFFICIENT);
}

static bool
shares_is_decided(const struct workload_result *own)
{
    FOR_EACH (c, own->checkers)
        if (c->verdict == CHECKED_UNKNOWN || c->unchecked != NULL)
            return false;
    return result_verdict(own) != VERDICT_UNKNOWN;
}

/* For a share whose own result is decided: what the run's checkers left
 * undecided belongs to other shares. */
static void
shares_drop_undecided(struct ledger_trial *t, const struct manifest *manifest)
{
    const json_t *checkers = manifest->analysis.checkers;
    enum run_status worst = STATUS_PASSED;
    size_t count = 0;

    for (size_t i = 0; i < t->reason_count; i++) {
        struct report_reason r = t->reasons[i];

        if (r.status == STATUS_UNKNOWN && r.cause == CAUSE_CHECKER &&
            json_array_find(checkers, "checker", r.name ?: "") != NULL)
            continue;
        t->reasons[count++] = r;
        worst = run_status_worst(worst, r.status);
    }
    t->reason_count = count;
    if (t->status == STATUS_UNKNOWN)
        t->status = worst;
}

void
shares_complete(struct ledger_trial *t, const struct workload_result *own,
                const struct manifest *manifest, struct arena *a)
{
    const json_t *mutations = json_object_get(own->evidence, "mutations");
    bool leads = shares_leads(t);

    t->workload = t->share;
    t->operations = own->operations.ok;
    if (shares_is_decided(own))
        shares_drop_undecided(t, manifest);
    shares_require(t, manifest, "operations", t->operations, a);
    shares_require(t, manifest, "window_operations",
                   json_get_int(own->evidence, "window_operations"), a);
    if (json_get_int(mutations, "total") > 0)
        shares_require(t, manifest, "changes",
                       json_get_int(mutations, "changes"), a);
    if (leads)
        return;
    t->suspect_count = t->outage_count = 0;
    t->class_faults.count = 0;
    if (t->finding_count == 0 &&
        (t->reason_count > 0 || result_verdict(own) != VERDICT_VALID))
        ledger_trial_fail(t, STATUS_INSUFFICIENT,
                          "its shared run gave it no verdict", a);
}

bool
shares_is_void(const struct ledger_trial *t)
{
    return t->share != NULL && t->status == STATUS_INSUFFICIENT;
}

bool
shares_have_same_run(const struct ledger_trial *a, const struct ledger_trial *b)
{
    return a->share != NULL && b->share != NULL && string_is(a->stem, b->stem);
}
