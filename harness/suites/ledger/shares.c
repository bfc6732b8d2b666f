/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/workloads.h"
#include "base/json-get.h"
#include "harness/suites/ledger/shares.h"

static bool
shares_leads(const struct ledger_trial *t)
{
    return string_is(t->share, t->workload);
}

/* The joint result lists a signature once, under the first workload with it. */
static bool
shares_has_finding(const struct ledger_trial *t,
                   const struct workload_result *own,
                   const struct result_finding *f)
{
    return string_is(f->workload ?: t->workload, t->share) ||
           (own != NULL &&
            result_finding(&own->findings, f->signature) != NULL);
}

bool
shares_is_in_run(const struct ledger_trial *t, const json_t *manifest)
{
    return t->share != NULL &&
           json_array_find(json_object_get(manifest, ANALYZER_WORKLOADS),
                           "name", t->share) != NULL;
}

void
shares_narrow(struct ledger_trial *t, struct workload_result *joint)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" ANALYZER_WORKLOADS "/%s/analysis.json", t->bundle ?: "",
                  t->share);
    json_auto_t *saved = json_load_file(path, 0, NULL);
    CLEANUP(result_free_p)
    struct workload_result *own = saved == NULL ? NULL : result_load(saved);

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

void
shares_complete(struct ledger_trial *t, struct arena *a)
{
    bool leads = shares_leads(t);

    t->workload = t->share;
    if (leads)
        return;
    t->suspect_count = t->outage_count = 0;
    t->class_faults.count = 0;
    t->operations = 0;
    if (t->finding_count == 0 && t->reason_count > 0)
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
