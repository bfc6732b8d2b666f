/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replica_repair: each replica recovers without the operator's repair (notes
 * "operator"). The repair lets the run go on, so no other checker may notice.
 *
 * A rejoin after a failover is routine. So is the repair of data that a fault
 * has destroyed on purpose, but not that of what a power cut has left.
 */
#include "config.h"

#include "analyzer/checkers/runtime/runtime.h"
#include "base/faults/fault-traits.h"

static bool
repair_is_action(const struct remark *r, const char *action)
{
    return remark_is_note(r, "operator") &&
           strcmp(fields_text(&r->fields, "action"), action) == 0;
}

/* Whether a fault has destroyed the node's data since it last got new files. */
static bool
repair_follows_damage(const struct table *t, const struct remark *repair)
{
    uint32_t rejoined = 0;

    for (const struct remark *r = t->remarks; r < repair; r++)
        if (r->node == repair->node && repair_is_action(r, "rejoin"))
            rejoined = r->event;
    for (uint32_t i = 0; i < t->faults.count; i++) {
        const struct fault_record *f = &t->faults.items[i];

        if (f->begun.event < repair->event && f->healed.event > rejoined &&
            fault_record_hits(f, t->names[repair->node]) &&
            f->traits & FAULT_MAY_LOSE_FILES && !(f->traits & FAULT_CUTS_POWER))
            return true;
    }
    return false;
}

static bool
repair_host_explains(const struct table *t, const struct remark *r,
                     struct buf *why)
{
    return host_was_full(t, r->time_ns, r, why) ||
           host_killed(t, r->time_ns, why) ||
           exits_host_explains(t, r->time_ns, why);
}

static void
repair_report(struct checker_run *run, const struct remark *r)
{
    CLEANUP_FREE char *text = xasprintf(
        "%s did not recover by itself, and Ordeal had to repair it: %s",
        run->table->names[r->node], fields_text(&r->fields, "text"));

    if (checker_violation(run, "%s", text))
        witness_event(run, r->event);
    crash_add(run, r, NULL, text);
}

static void
replica_repair_check(struct checker_run *run)
{
    const struct table *t = run->table;
    CLEANUP(buf_release) struct buf why = {.max = REASON_TEXT_MAX};
    const struct remark *excused = NULL;

    for (uint32_t i = 0; i < t->remark_count && !checker_expired(run); i++) {
        const struct remark *r = &t->remarks[i];
        CLEANUP(buf_release) struct buf later = {.max = REASON_TEXT_MAX};

        if (!repair_is_action(r, "repair") || repair_follows_damage(t, r))
            continue;
        if (repair_host_explains(t, r, excused == NULL ? &why : &later))
            excused = excused ?: r;
        else
            repair_report(run, r);
    }
    if (excused == NULL || run->finding.verdict == VERDICT_INVALID)
        return;
    repair_report(run, excused);
    host_withdraw(run, buf_text(&why));
}

const struct checker_ops checker_replica_repair_ops = {
    .name = "replica_repair",
    .description = "no replica needs a repair by the operator",
    .model = CHECKER_EVERY_MODEL,
    .note = "operator",
    .expects = "A replica recovers from a crash without an operator's repair.",
    .kind = CHECKER_OUTAGE,
    .claims_nothing = true,
    .anomalies = {{.id = "replica-repair",
                   .signature = "replica-repair",
                   .name = "broken replica",
                   .rank = RANK_CAUSE}},
    .check = replica_repair_check,
};
