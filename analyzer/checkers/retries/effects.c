/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the calls of a model with the attempts of their operations. */
#include "config.h"

#include <sys/param.h>

#include "analyzer/calls/txn-level.h"
#include "analyzer/calls/txn.h"
#include "analyzer/checkers/retries/retries.h"
#include "analyzer/table/disturbances.h"
#include "base/compare.h"

static uint32_t
effects_operation(const struct effects *e, uint32_t call)
{
    const struct table *t = e->run->table;
    uint32_t begin = effects_begin(e, call), end = effects_end(e, call);
    uint32_t at = LOWER_BOUND(t->answer_count, i, t->answers[i].event < end);

    if (at < t->answer_count && t->answers[at].event == end)
        return t->answers[at].operation;
    at = LOWER_BOUND(t->operations.count, i, t->operations.invoke[i] < begin);
    return at < t->operations.count && t->operations.invoke[at] == begin
               ? at
               : TABLE_NONE;
}

uint32_t
effects_begin(const struct effects *e, uint32_t call)
{
    return e->calls->line[call] - e->run->line_offset;
}

uint32_t
effects_end(const struct effects *e, uint32_t call)
{
    return e->calls->complete[call] == CALL_OPEN
               ? TABLE_NONE
               : e->calls->end_line[call] - e->run->line_offset;
}

struct sendings
effects_sendings(const struct effects *e, uint32_t call, uint32_t before)
{
    const struct table *t = e->run->table;
    const struct attempts *a = &t->attempts;
    struct sendings s = {.operation = effects_operation(e, call),
                         .second_invoke = TABLE_NONE,
                         .acked_retry = TABLE_NONE};
    bool acked = false;

    if (s.operation == TABLE_NONE)
        return s;
    for (uint32_t at = attempt_first(t, s.operation);
         at != TABLE_NONE && a->invoke[at] < before; at = attempt_next(t, at)) {
        bool answered = a->outcome[at] == OUTCOME_OK;

        if (a->outcome[at] == OUTCOME_FAIL)
            continue;
        if (++s.count > 1 && answered && !acked)
            s.acked_retry = a->invoke[at];
        acked |= answered;
        s.in_doubt |= !answered;
        if (s.count == 2)
            s.second_invoke = a->invoke[at];
        s.last_invoke = a->invoke[at];
        s.last_end = MAX(s.last_end, a->complete[at]);
    }
    return s;
}

bool
effects_retry_explains_lack(const struct effects *e, uint32_t write,
                            uint32_t read)
{
    const struct table *t = e->run->table;
    uint32_t sent = effects_sendings(e, write, TABLE_NONE).acked_retry;

    return sent != TABLE_NONE &&
           DISTURBANCE_FIRST(t, REACH_UNDO, .from = moment_of(t, sent),
                             .to = moment_of(t, effects_end(e, read))) == NULL;
}

void
effects_witness(struct checker_run *run, uint32_t op, uint32_t before)
{
    const struct attempts *a = &run->table->attempts;
    uint32_t shown[] = {TABLE_NONE, TABLE_NONE, TABLE_NONE, TABLE_NONE};
    unsigned sent = 0;

    for (uint32_t at = attempt_first(run->table, op);
         at != TABLE_NONE && a->invoke[at] < before;
         at = attempt_next(run->table, at)) {
        if (a->outcome[at] == OUTCOME_FAIL)
            continue;
        if (sent < 2)
            shown[sent++] = at;
        shown[2] = shown[3];
        shown[3] = at;
    }
    for (size_t i = 0; i < ARRAY_LEN(shown); i++) {
        if (shown[i] == TABLE_NONE)
            continue;
        witness_event(run, a->invoke[shown[i]]);
        witness_event(run, a->complete[shown[i]]);
    }
}

void
effects_report(const struct effects *e, enum anomaly rule, uint32_t write,
               uint32_t read, const char *fmt, ...)
{
    uint32_t op = effects_operation(e, write);
    struct text who = describe_operation(e->run->table, op);
    char shown[2 * DESCRIBE_SIZE];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(shown, sizeof(shown), fmt, ap);
    va_end(ap);
    checker_rule(e->run, rule);
    if (!checker_violation_at(
            e->run, effects_end(e, read), TABLE_NONE, "%s %s: %s (%s %u)",
            who.s,
            rule == FOUND_EFFECT_TWICE
                ? "was retried, and took effect twice"
                : "was acknowledged to a retry, but never took effect",
            shown, table_unit(e->run->table),
            table_place(e->run->table, effects_end(e, read))))
        return;
    witness_accuse(e->run, op);
    effects_witness(e->run, op, effects_end(e, read));
    witness_event(e->run, effects_begin(e, read));
    witness_event(e->run, effects_end(e, read));
}

static bool
effects_reads_are_fresh(const struct checker_run *run)
{
    const struct model_ops *m = run->calls == NULL ? NULL : run->calls->model;

    if (m != NULL && model_has_transactions(m) &&
        txn_level_info(txn_level_of(m))->order != ORDER_REAL_TIME)
        return false;
    return json_is_false(json_object_get(run->table->meta, "stale_reads"));
}

void
effects_check(struct checker_run *run, bool *observed)
{
    const struct effects e = {.run = run,
                              .calls = run->calls,
                              .observed = observed,
                              .final_event = table_final_event(run->table),
                              .fresh_reads = effects_reads_are_fresh(run)};

    if (e.calls == NULL || run->table->cut != NULL ||
        !(run->table->promises.run || run->table->promises.imported))
        return;
    elements_check(&e);
    amounts_check(&e);
    rewrites_check(&e);
}
