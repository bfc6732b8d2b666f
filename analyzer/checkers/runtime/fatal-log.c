/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fatal_log: no node logs a panic, a failed assertion, a sanitizer report or an
 * uncaught exception (notes "log"). A report that ends with an exit is left to
 * unexpected_exit, so that one crash is one finding.
 */
#include "config.h"

#include "analyzer/checkers/runtime/runtime.h"

static void
fatal_log_report(struct checker_run *run, const struct remark *log)
{
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};

    buf_printf(&text, "%s logged ", run->table->names[log->node]);
    crash_describe(log, &text);
    if (checker_violation(run, "%s", buf_text(&text)))
        witness_event(run, log->event);
    crash_add(run, log, NULL, buf_text(&text));
}

static void
fatal_log_check(struct checker_run *run)
{
    const struct table *t = run->table;
    CLEANUP(buf_release) struct buf why = {.max = REASON_TEXT_MAX};
    const struct remark *excused = NULL;

    for (uint32_t i = 0; i < t->remark_count && !checker_expired(run); i++) {
        const struct remark *r = &t->remarks[i];

        if (!remark_is_note(r, "log") || !fields_flag(&r->fields, "finding") ||
            exits_cover(t, r) || crash_is_provoked(t, r))
            continue;
        /* A disk that was full for one report was so for all later ones. */
        if (crash_is_sanitizer(r) ||
            (excused == NULL && !host_was_full(t, r->time_ns, &why)))
            fatal_log_report(run, r);
        else if (excused == NULL)
            excused = r;
    }
    if (excused != NULL && run->finding.verdict != VERDICT_INVALID) {
        fatal_log_report(run, excused);
        host_withdraw(run, buf_text(&why));
    }
}

const struct checker_ops checker_fatal_log_ops = {
    .name = "fatal_log",
    .description = "no node logs a panic, a failed assertion or an uncaught "
                   "exception",
    .model = CHECKER_EVERY_MODEL,
    .note = "services",
    .anomaly = FOUND_FATAL_LOG,
    .check = fatal_log_check,
};
