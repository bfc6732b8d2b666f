/* SPDX-License-Identifier: Apache-2.0 */
/*
 * duplicate_execution: all recorded answers of one operation must be the answer
 * of one execution: the same position, the same result; and of two operations
 * with one id (other contents) only one is executed.  Only when so much logical
 * time lies between two answers that the dedupe record may have been dropped is
 * a second execution allowed.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"

/* The later execution came after the record of the earlier was dropped. */
static bool
outside_window(const struct table *t, const struct answer *a,
               const struct answer *b)
{
    int64_t window = t->limits.ttl_slots + t->limits.retry_slots;
    int64_t low = answer_slot(t, a) < answer_slot(t, b) ? answer_slot(t, a)
                                                        : answer_slot(t, b);
    int64_t high = answer_slot(t, a) < answer_slot(t, b) ? answer_slot(t, b)
                                                         : answer_slot(t, a);

    return high - window > low;
}

static void
report(struct checker_run *run, uint32_t first, uint32_t second)
{
    const struct table *t = run->table;
    const struct answer *a = &t->answers[first], *b = &t->answers[second];
    struct text who = describe_operation(t, a->operation);
    struct text at_a = describe_position(t, answer_index(t, a));
    struct text at_b = describe_position(t, answer_index(t, b));

    if (!checker_violation_at(
            run, a->event, b->event,
            "%s was executed twice: one attempt was answered '%s'%s (event "
            "%u), another '%s'%s (event %u); one id with one content has one "
            "execution and one answer within %lld slots",
            who.s, code_name(a->code), at_a.s, a->event, code_name(b->code),
            at_b.s, b->event,
            (long long)(t->limits.ttl_slots + t->limits.retry_slots)))
        return;
    witness_event(run, t->attempts.invoke[answer_attempt(t, a)]);
    witness_event(run, a->event);
    witness_event(run, t->attempts.invoke[answer_attempt(t, b)]);
    witness_event(run, b->event);
}

static void
compare(struct checker_run *run, uint32_t first, uint32_t second)
{
    const struct table *t = run->table;
    const struct answer *a = &t->answers[first], *b = &t->answers[second];
    bool positions =
        answer_index(t, a) != INDEX_NONE && answer_index(t, b) != INDEX_NONE;

    if ((!positions || answer_index(t, a) == answer_index(t, b)) &&
        answer_same_result(t, a, b))
        return;
    if (answer_slot(t, a) == SLOT_NONE || answer_slot(t, b) == SLOT_NONE) {
        struct text who = describe_operation(t, a->operation);

        checker_unknown(run,
                        "%s was answered in two ways, but without slots the "
                        "dedupe window cannot be checked",
                        who.s);
        return;
    }
    if (!outside_window(t, a, b))
        report(run, first, second);
}

uint32_t
answered_with_other_contents(const struct table *t, uint32_t op)
{
    const struct operations *o = &t->operations;
    const struct answer *a;

    /* First what of most operations is the end of it. */
    if (operation_same_id(t, op) == TABLE_NONE || o->answer[op] == TABLE_NONE)
        return TABLE_NONE;
    a = &t->answers[o->answer[op]];
    for (uint32_t other = operation_same_id(t, op); other != TABLE_NONE;
         other = operation_same_id(t, other)) {
        const struct answer *b;

        if (o->answer[other] == TABLE_NONE)
            continue;
        b = &t->answers[o->answer[other]];
        if (answer_slot(t, a) != SLOT_NONE && answer_slot(t, b) != SLOT_NONE &&
            !outside_window(t, a, b))
            return other;
    }
    return TABLE_NONE;
}

static void
check_reuse(struct checker_run *run, uint32_t op)
{
    const struct table *t = run->table;
    uint32_t other = answered_with_other_contents(t, op);
    struct text first, second;

    if (other == TABLE_NONE)
        return;
    first = describe_operation(t, other);
    second = describe_operation(t, op);
    checker_rule(run, FOUND_REUSED_OPERATION_ID);
    if (!checker_violation_at(
            run, t->operations.end[op], t->operations.end[other],
            "%s and %s have one id and other contents, and both "
            "were executed: the later is due 'operation_conflict'",
            first.s, second.s))
        return;
    witness_operation(run, other);
    witness_operation(run, op);
}

static void
duplicate_execution_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    const struct attempts *at = &t->attempts;
    bool repeated = false;

    for (uint32_t op = 0; op < o->count && !checker_expired(run); op++) {
        check_reuse(run, op);
        repeated |= operation_same_id(t, op) != TABLE_NONE ||
                    attempt_first(t, op) != o->attempt_last[op];
        if (attempt_first(t, op) == o->attempt_last[op] ||
            o->answer[op] == TABLE_NONE)
            continue;
        for (uint32_t i = attempt_first(t, op); i != TABLE_NONE;
             i = attempt_next(t, i)) {
            if (at->answer[i] == TABLE_NONE)
                continue;
            for (uint32_t j = attempt_next(t, i);
                 j != TABLE_NONE && !checker_expired(run);
                 j = attempt_next(t, j))
                if (at->answer[j] != TABLE_NONE)
                    compare(run, at->answer[i], at->answer[j]);
        }
    }
    if (!repeated)
        checker_not_applicable(run, "no operation id was sent twice");
}

const struct checker_ops checker_duplicate_execution_ops = {
    .name = "duplicate_execution",
    .description = "one operation id with one content has one execution",
    .model = CHECKER_EVERY_MODEL,
    .needs_memory = true,
    .anomaly = FOUND_DUPLICATE_EXECUTION,
    .check = duplicate_execution_check,
};
