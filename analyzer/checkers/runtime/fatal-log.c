/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fatal_log: no node logs a panic, a failed assertion, a sanitizer report or an
 * exception that ended its thread or process (notes "log"). A report that ends
 * with an exit is left to unexpected_exit, so that one crash is one finding.
 */
#include "config.h"

#include "analyzer/checkers/runtime/runtime.h"

/* With 'why' the host can explain it. */
static void
fatal_log_report(struct checker_run *run, const struct remark *log,
                 const char *why)
{
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};

    buf_printf(&text, "%s logged ", run->table->names[log->node]);
    crash_describe(log, &text);
    if (why != NULL) {
        crash_excuse(run, log, NULL, buf_text(&text), why);
        return;
    }
    if (checker_violation(run, "%s", buf_text(&text)))
        witness_event(run, log->event);
    crash_add(run, log, NULL, buf_text(&text));
}

static bool
fatal_log_follows_fault(const struct table *t, const struct remark *log)
{
    return crash_is_provoked(t, log) ||
           (crash_is_surrender(log) &&
            DISTURBANCE_FIRST(t, REACH_CRASH_LOOP, .node = t->names[log->node],
                              .from = moment_before(log),
                              .to = moment_of(t, log->event)) != NULL);
}

static bool
fatal_log_may_be_timeout(const struct remark *log)
{
    return fields_flag(&log->fields, "excusable") &&
           strcmp(fields_text(&log->fields, "kind"), "panic") != 0;
}

/* A thread that dies after each start looks like a victim of each next fault.
 */
static void
fatal_log_excuse(struct checker_run *run)
{
    const struct table *t = run->table;

    FOR_EACH_NOTE (r, t, "log")
        if (fields_flag(&r->fields, "finding") && fatal_log_may_be_timeout(r) &&
            touched_by_fault(t, r)) {
            checker_postpone(run, disturbances_expiry_ns(t, REACH_ERRORS));
            return;
        }
}

static void
fatal_log_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct remark *excused = NULL,
                        *unread = table_last_note(t, "log_unread");
    CLEANUP(buf_release) struct buf why = {.max = REASON_TEXT_MAX};

    FOR_EACH_NOTE (r, t, "log") {
        CLEANUP(buf_release) struct buf own = {.max = REASON_TEXT_MAX};
        bool explained;

        if (checker_expired(run))
            break;
        if (!touched_log_counts(t, r) || exits_cover(t, r) ||
            fatal_log_follows_fault(t, r))
            continue;
        explained = (!crash_is_defect(r) &&
                     (crash_blames_disk(r) || crash_is_surrender(r)) &&
                     host_was_full(t, r->time_ns, r, &own)) ||
                    (fatal_log_may_be_timeout(r) &&
                     host_starved_exit(t, r->time_ns, &own)) ||
                    obstacles_explain_crash(
                        t, r, fields_text(&r->fields, "text"), &own);
        fatal_log_report(run, r, explained ? buf_text(&own) : NULL);
        if (explained && excused == NULL) {
            excused = r;
            buf_puts(&why, buf_text(&own));
        }
    }
    if (excused != NULL && run->finding.verdict != VERDICT_INVALID) {
        fatal_log_report(run, excused, NULL);
        host_withdraw(run, buf_text(&why));
    } else if (unread != NULL) {
        checker_unknown(run, "%s: %s", t->names[unread->node],
                        fields_text(&unread->fields, "text"));
    }
    if (run->finding.verdict == VERDICT_VALID)
        fatal_log_excuse(run);
}

const struct checker_ops checker_fatal_log_ops = {
    .name = "fatal_log",
    .description = "no node logs a panic, a failed assertion or an uncaught "
                   "exception",
    .model = CHECKER_EVERY_MODEL,
    .note = "services",
    .expects = "No node logs a crash or a failed assertion.",
    .kind = CHECKER_PANIC,
    .setting = "ignore",
    .property = {.id = "fatal_log",
                 .text = "no fatal error",
                 .reason = "no operation succeeded",
                 .remedy = "look at the client's errors",
                 .flags = PROPERTY_OF_CLUSTER,
                 .count = opportunities_count_load},
    .anomalies = {{.id = "fatal-log",
                   .signature = "fatal-log",
                   .name = "fatal error",
                   .rank = RANK_CAUSE}},
    .check = fatal_log_check,
    .excuse = fatal_log_excuse,
};
