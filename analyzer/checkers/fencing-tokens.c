/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fencing_tokens: a grant of a lock has a higher token than each grant of that
 * lock that ended before it was requested.
 *
 * A client may also return a mere handle as its token, such as the id of a
 * lease. So tokens count only if they are integers that a JSON number can hold,
 * and if they nearly always rise while there is no fault.
 */
#include "config.h"

#include <inttypes.h>

#include "analyzer/checkers/checker.h"

#define TOKENS_MAX (INT64_C(1) << 53)
/* Ordered tokens rise so often, and so often again for each time they do not.
 */
#define TOKENS_RISES_MIN 3
#define TOKENS_RISES_PER_FALL 8

struct tokens {
    struct checker_run *run;
    uint64_t rises, falls;    /* a fall counts only without a fault */
    int64_t previous;         /* the last token of any lock */
    struct map last, highest; /* by lock: grants that have ended */
};

/* Returns the token of a grant, or SLOT_NONE. */
static int64_t
tokens_of(const struct table *t, uint32_t op)
{
    const struct operations *o = &t->operations;

    if (o->function[op] != FUNCTION_ACQUIRE || o->holder[op] == TABLE_NONE ||
        o->answer[op] == TABLE_NONE)
        return SLOT_NONE;
    return answer_epoch(t, &t->answers[o->answer[op]]);
}

static bool
tokens_apply(const struct table *t)
{
    bool any = false;

    for (uint32_t op = 0; t->promises.run && op < t->operations.count; op++) {
        int64_t token = tokens_of(t, op);

        if (token != SLOT_NONE && (token < 0 || token > TOKENS_MAX))
            return false;
        any |= token != SLOT_NONE;
    }
    return any;
}

static void
tokens_add_answer(struct tokens *k, const struct answer *a)
{
    const struct table *t = k->run->table;
    uint32_t op = a->operation, *highest;

    if (tokens_of(t, op) == SLOT_NONE || a->event != t->operations.end[op])
        return;
    *map_put(&k->last, map_key(t->operations.holder[op])) = op;
    highest = map_put(&k->highest, map_key(t->operations.holder[op]));
    if (*highest == MAP_NONE || tokens_of(t, *highest) <= tokens_of(t, op))
        *highest = op;
}

static void
tokens_count_rise(struct tokens *k, uint32_t op)
{
    const struct table *t = k->run->table;
    const struct operations *o = &t->operations;
    uint32_t last = map_get(&k->last, map_key(o->holder[op]));

    /* One counter may serve all locks. */
    if (last == MAP_NONE)
        k->rises += tokens_of(t, op) == k->previous + 1;
    else if (tokens_of(t, op) > tokens_of(t, last))
        k->rises++;
    else
        k->falls += risks_between(&k->run->opportunities->risks,
                                  o->invoke[last], o->end[op], false) == 0;
    k->previous = tokens_of(t, op);
}

static void
tokens_check_grant(struct tokens *k, uint32_t op)
{
    struct checker_run *run = k->run;
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    uint32_t rival = map_get(&k->highest, map_key(o->holder[op]));
    struct text later, earlier;

    if (rival == MAP_NONE)
        return;
    opportunities_add(run->opportunities, run->property, o->end[rival],
                      o->end[op]);
    if (tokens_of(t, op) > tokens_of(t, rival))
        return;
    later = describe_operation(t, op);
    earlier = describe_operation(t, rival);
    if (!checker_violation_at(
            run, o->end[op], TABLE_NONE,
            "%s got the fencing token %" PRId64 ", after %s had got %" PRId64,
            later.s, tokens_of(t, op), earlier.s, tokens_of(t, rival)))
        return;
    witness_event(run, o->end[rival]);
    witness_event(run, o->end[op]);
}

/* Visits each grant, with those that ended before it was requested. */
static void
tokens_walk(struct tokens *k, void (*visit)(struct tokens *k, uint32_t op))
{
    const struct table *t = k->run->table;
    uint32_t at = 0;

    for (uint32_t op = 0; op < t->operations.count && !checker_expired(k->run);
         op++) {
        while (at < t->answer_count &&
               t->answers[at].event < t->operations.invoke[op])
            tokens_add_answer(k, &t->answers[at++]);
        if (tokens_of(t, op) != SLOT_NONE)
            visit(k, op);
    }
    map_release(&k->last);
    map_release(&k->highest);
}

static void
tokens_check(struct checker_run *run)
{
    struct tokens calm = {.run = run}, all = {.run = run};

    tokens_walk(&calm, tokens_count_rise);
    if (calm.rises >= TOKENS_RISES_MIN + TOKENS_RISES_PER_FALL * calm.falls)
        tokens_walk(&all, tokens_check_grant);
    else if (calm.falls > 0)
        opportunities_explain(
            run->opportunities, run->property,
            "if they are fencing tokens, that is a bug",
            "the tokens were taken for handles, because %" PRIu64 " of %" PRIu64
            " did not rise even without a fault",
            calm.falls, calm.falls + calm.rises);
}

const struct checker_ops checker_fencing_tokens_ops = {
    .name = "fencing_tokens",
    .description = "each grant of a lock has a higher fencing token",
    .model = CHECKER_EVERY_MODEL,
    .applies = tokens_apply,
    .expects = "Each grant of a lock has a higher fencing token than the last.",
    .kind = CHECKER_DATA,
    .property = {.id = "fencing_tokens",
                 .text = "monotonic fencing tokens",
                 .reason = "too few grants followed each other",
                 .remedy = "run for longer",
                 .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {{.id = "nonmonotonic-fencing-token",
                   .signature = "nonmonotonic token",
                   .name = "nonmonotonic fencing token",
                   .rank = RANK_CAUSE}},
    .check = tokens_check,
};
