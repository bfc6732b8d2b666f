/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a trial's outages from its bundle, and holds them against the limit. */
#include "config.h"

#include <string.h>

#include "analyzer/checkers.h"
#include "analyzer/result.h"
#include "artifacts/faults.h"
#include "artifacts/issue/issue.h"
#include "base/text/quantity.h"
#include "harness/suites/ledger/outages.h"

#define OUTAGE_NO_CLASS "no fault"

/* A search varies the system's timeouts, and an emulated machine is slow. A
 * planted bug or a finding of another checker explains an outage better. */
static bool
outages_are_limited(const struct ledger_trial *t,
                    const struct manifest *manifest)
{
    for (size_t i = 0; i < t->finding_count; i++)
        if (checker_is(t->findings[i].checker, CHECKER_OUTAGE | CHECKER_CRASH))
            return false;
    return t->bundle != NULL && manifest->bug == NULL &&
           !manifest_is_deterministic(manifest) &&
           (t->purpose == PURPOSE_ROW || t->purpose == PURPOSE_REPEAT ||
            ledger_trial_is_retest(t));
}

/* Returns the key's value, or NULL. New reference. */
static json_t *
outages_load_limits(const char *bundle)
{
    CLEANUP_FREE char *text = issue_read(bundle, "system.json");
    json_auto_t *system = json_loads(text, 0, NULL);

    return json_incref(json_object_get(system, OUTAGE_LIMIT));
}

static int64_t
outages_limit_ns(const json_t *limits, const char *class)
{
    const json_t *value =
        json_is_object(limits) ? json_object_get(limits, class) : limits;
    int64_t ns;

    return value != NULL && quantity_duration(value, &ns) && ns > 0 ? ns : 0;
}

static const char *
outages_describe(const struct ledger_outage *o,
                 const struct bundle_fault *fault, int64_t limit_ns,
                 struct arena *a)
{
    return arena_printf(
        a,
        "no service for %s%.2f s after the %s%s at %.1f s; " OUTAGE_LIMIT
        " is %g s",
        o->unfinished ? "at least " : "", (double)o->ns / 1e9, o->fault,
        o->primary ? " of the primary" : "",
        (double)faults_began_ns(fault) / 1e9, (double)limit_ns / 1e9);
}

static void
outages_add_reason(struct ledger_trial *t, enum run_status status,
                   const char *text, struct arena *a)
{
    struct report_reason *grown =
        arena_alloc(a, (t->reason_count + 1) * sizeof(*grown));

    for (size_t i = 0; i < t->reason_count; i++)
        grown[i] = t->reasons[i];
    grown[t->reason_count++] = (struct report_reason){.status = status,
                                                      .text = text,
                                                      .cause = CAUSE_CHECKER,
                                                      .name = OUTAGE_LIMIT};
    t->reasons = grown;
    t->status = run_status_worst(t->status, status);
}

static void
outages_append(struct ledger_trial *t, struct ledger_finding f, struct arena *a)
{
    struct ledger_finding *grown =
        arena_alloc(a, (t->finding_count + 1) * sizeof(*grown));

    memcpy(grown, t->findings, t->finding_count * sizeof(*grown));
    grown[t->finding_count++] = f;
    t->findings = grown;
}

static void
outages_add_finding(struct ledger_trial *t, const char *class, const char *text,
                    int64_t time_ns, struct arena *a)
{
    outages_append(t,
                   (struct ledger_finding){
                       .signature = arena_printf(a, OUTAGE_LIMIT ": %s", class),
                       .checker = OUTAGE_LIMIT,
                       .anomaly = "slow failover",
                       .setting = OUTAGE_LIMIT,
                       .text = text,
                       .time_ns = time_ns},
                   a);
    t->status = STATUS_VIOLATION;
}

/* Its repeats get no planned pause, which would cut the outage short. */
static void
outages_add_doubt(struct ledger_trial *t, const char *outage, struct arena *a)
{
    const char *text =
        arena_printf(a, "the host was starved, which can explain: %s", outage);

    outages_add_reason(t, STATUS_INFRA, text, a);
    outages_append(t,
                   (struct ledger_finding){.signature = OUTAGE_LIMIT,
                                           .checker = OUTAGE_LIMIT,
                                           .text = text,
                                           .excused = true},
                   a);
}

/* Returns the part of an outage that was the system's own time. Older bundles
 * only say that the host was starved. */
static int64_t
outages_own_ns(int64_t ns, int64_t lost_ns, bool starved)
{
    return starved && lost_ns == 0 ? 0 : ns - lost_ns;
}

/* Returns the text of a starved outage above the limit, or NULL. */
static const char *
outages_read_class(struct ledger_trial *t, const struct class_downtime *c,
                   const struct manifest *manifest, int64_t limit_ns,
                   struct arena *a)
{
    static const struct bundle_fault unlisted = {.fault = (char *)""};
    const char *class = arena_strdup(a, c->class);
    const struct ledger_outage *worst = NULL;
    const char *excused = NULL, *blame = NULL;
    int64_t blamed_ns = 0;

    ledger_counts_add(&t->class_faults, class, c->faults, a);
    ledger_counts_add(&t->outage_limits_ns, class, limit_ns, a);
    FOR_EACH (time, c->times) {
        const struct bundle_fault *fault =
            faults_find(&manifest->faults, time->id) ?: &unlisted;
        struct ledger_outage *o = &t->outages[t->outage_count++];
        const char *text;

        *o = (struct ledger_outage){
            .class = class,
            .fault = fault->fault,
            .nodes = (int64_t)fault->nodes.count,
            .primary = fault->primary,
            .ns = time->ns,
            .starved = time->starved,
            .unfinished = time->unfinished,
            .over_limit =
                limit_ns > 0 && outages_own_ns(time->ns, time->lost_ns,
                                               time->starved) > limit_ns};
        if (limit_ns == 0 || (o->ns <= limit_ns && !time->unfinished))
            continue;
        text = outages_describe(o, fault, limit_ns, a);
        if (o->ns <= limit_ns) {
            outages_add_reason(
                t, STATUS_INSUFFICIENT,
                arena_printf(a, "the load ended before the outage: %s", text),
                a);
        } else if (!o->over_limit) {
            excused = text;
        } else if (worst == NULL || o->ns > worst->ns) {
            worst = o;
            blame = text;
            blamed_ns = fault->injected_ns.value;
        }
    }
    if (worst != NULL)
        outages_add_finding(t, class, blame, blamed_ns + limit_ns, a);
    return excused;
}

/* A limit for all classes also holds between faults. Returns as above. */
static const char *
outages_read_calm(struct ledger_trial *t, const struct result_service *s,
                  int64_t limit_ns, struct arena *a)
{
    const char *text = NULL;

    FOR_EACH (o, s->outages) {
        if (limit_ns == 0 || o->faults.count > 0 ||
            o->to_ns - o->from_ns <= limit_ns)
            continue;
        text = arena_printf(
            a,
            "no service for %s%.2f s from %.1f s on, without any "
            "fault; " OUTAGE_LIMIT " is %g s",
            result_outage_bound(o), (double)(o->to_ns - o->from_ns) / 1e9,
            (double)o->from_ns / 1e9, (double)limit_ns / 1e9);
        if (outages_own_ns(o->to_ns - o->from_ns, o->lost_ns, o->starved) >
            limit_ns) {
            outages_add_finding(t, OUTAGE_NO_CLASS, text, o->from_ns + limit_ns,
                                a);
            return NULL;
        }
    }
    return text;
}

void
outages_read(struct ledger_trial *t, const struct workload_result *r,
             const struct manifest *manifest, struct arena *a)
{
    json_auto_t *limits = NULL;
    const char *excused = NULL;
    size_t count = 0;

    if (r->service == NULL)
        return;
    if (outages_are_limited(t, manifest))
        limits = outages_load_limits(t->bundle);
    /* Only rows are summed up, and a hunt has thousands of records. */
    if (limits == NULL && t->purpose != PURPOSE_ROW)
        return;
    FOR_EACH (c, r->service->classes)
        count += c->times.count;
    t->outages = arena_alloc(a, (count + 1) * sizeof(*t->outages));
    if (!json_is_object(limits))
        excused = outages_read_calm(
            t, r->service, outages_limit_ns(limits, OUTAGE_NO_CLASS), a);
    FOR_EACH (c, r->service->classes) {
        const char *text;

        if (c->class == NULL)
            continue;
        text = outages_read_class(t, c, manifest,
                                  outages_limit_ns(limits, c->class), a);
        if (text != NULL)
            excused = text;
    }
    if (excused != NULL && t->finding_count == 0)
        outages_add_doubt(t, excused, a);
}

struct report_reason
outages_check_limit(const json_t *system, const char *bundle,
                    const struct manifest *manifest, struct arena *a)
{
    struct ledger_trial t = {.purpose = PURPOSE_REPEAT, .bundle = bundle};

    if (json_object_get(system, OUTAGE_LIMIT) == NULL)
        return (struct report_reason){.status = STATUS_PASSED};
    ledger_trial_read(&t, manifest, a);
    for (size_t i = 0; i < t.finding_count; i++)
        if (string_is(t.findings[i].checker, OUTAGE_LIMIT) &&
            !t.findings[i].excused)
            return (struct report_reason){STATUS_VIOLATION, t.findings[i].text,
                                          CAUSE_CHECKER, OUTAGE_LIMIT};
    for (size_t i = 0; i < t.reason_count; i++)
        if (string_is(t.reasons[i].name, OUTAGE_LIMIT))
            return t.reasons[i];
    return (struct report_reason){.status = STATUS_PASSED};
}
