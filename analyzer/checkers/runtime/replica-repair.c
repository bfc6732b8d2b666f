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

static bool
repair_is_action(const struct remark *r, const char *action)
{
    return strcmp(fields_text(&r->fields, "action"), action) == 0;
}

/* Whether a fault has destroyed the node's data since it last got new files. */
static bool
repair_follows_damage(const struct table *t, const struct remark *repair)
{
    struct moment rejoined = {0};

    FOR_EACH_NOTE (r, t, "operator")
        if (r < repair && r->node == repair->node &&
            repair_is_action(r, "rejoin"))
            rejoined = moment_of(t, r->event);
    return DISTURBANCE_FIRST(t, REACH_DAMAGE, .node = t->names[repair->node],
                             .from = rejoined,
                             .to = moment_of(t, repair->event)) != NULL;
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

    FOR_EACH_NOTE (r, t, "operator") {
        CLEANUP(buf_release) struct buf later = {.max = REASON_TEXT_MAX};

        if (checker_expired(run))
            break;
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
