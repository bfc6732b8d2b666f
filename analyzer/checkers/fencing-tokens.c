/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fencing_tokens: a grant of a lock has a higher token than each grant of that
 * lock that ended before it was requested.
 * The tokens of reservations are checked with their grants.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"
#include "analyzer/table/tokens.h"

struct tokens {
    struct checker_run *run;
    struct map highest; /* by lock: of the grants that have ended */
};

static __int128
tokens_of(const struct table *t, uint32_t op)
{
    uint32_t answer = t->operations.answer[op];

    return token_of(t, answer == TABLE_NONE ? NULL : &t->answers[answer]);
}

static bool
tokens_apply(const struct table *t)
{
    return t->promises.run && !t->promises.reservations && tokens_must_rise(t);
}

static void
tokens_add_answer(struct tokens *k, const struct answer *a)
{
    const struct table *t = k->run->table;
    uint32_t op = a->operation, *highest;

    if (tokens_of(t, op) <= TOKEN_OPAQUE || a->event != t->operations.end[op])
        return;
    highest = map_put(&k->highest, map_key(t->operations.holder[op]));
    if (*highest == MAP_NONE || tokens_of(t, *highest) <= tokens_of(t, op))
        *highest = op;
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
    if (token_rises(tokens_of(t, rival), tokens_of(t, op)))
        return;
    later = describe_operation(t, op);
    earlier = describe_operation(t, rival);
    if (!checker_violation_at(
            run, o->end[op], TABLE_NONE,
            "%s got the fencing token %s, after %s had got %s", later.s,
            token_format(tokens_of(t, op)).s, earlier.s,
            token_format(tokens_of(t, rival)).s))
        return;
    witness_event(run, o->end[rival]);
    witness_event(run, o->end[op]);
}

/* Checks each grant against those that ended before it began. */
static void
tokens_check(struct checker_run *run)
{
    const struct table *t = run->table;
    struct tokens k = {.run = run};
    uint32_t at = 0;

    for (uint32_t op = 0; op < t->operations.count && !checker_expired(run);
         op++) {
        while (at < t->answer_count &&
               t->answers[at].event < t->operations.invoke[op])
            tokens_add_answer(&k, &t->answers[at++]);
        if (tokens_of(t, op) == TOKEN_OPAQUE)
            checker_unknown(run,
                            "the token of %s is not an integer, but "
                            "system.yaml has 'tokens: fencing'",
                            describe_operation(t, op).s);
        else if (tokens_of(t, op) != TOKEN_NONE)
            tokens_check_grant(&k, op);
    }
    map_release(&k.highest);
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
