/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fencing_tokens: a grant of a lock has a higher token than each grant of that
 * lock that ended before it was requested.
 * table/tokens.h says which tokens have an order. Those of reservations are
 * checked with their grants; this checker only says if they could not be.
 *
 * Undeclared tokens without the shape of handles may still be the numbers of
 * sessions, or of several counters. One that does not rise then never passes,
 * and it is a violation if the others show an order.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"
#include "analyzer/table/tokens.h"

/* Ordered tokens rise so often, and so often again for each exception. */
#define TOKENS_RISES_MIN 3
#define TOKENS_RISES_PER_FALL 8

/* The steps from one grant of a lock to the next. */
struct token_steps {
    uint64_t rises, repeats, falls;
};

struct tokens {
    struct checker_run *run;
    struct map last, highest;          /* by lock: grants that have ended */
    __int128 previous;                 /* the last token of any lock */
    struct token_steps calm, troubled; /* without a fault, and across one */
    bool ordered;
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
    bool any = false;

    if (!t->promises.run || tokens_are(t, "handles"))
        return false;
    for (uint32_t op = 0; op < t->operations.count; op++) {
        __int128 token = tokens_of(t, op);

        if (token == TOKEN_OPAQUE)
            return tokens_are(t, "fencing");
        any |= token != TOKEN_NONE;
    }
    return any &&
           (!t->promises.reservations || tokens_survey(t) == TOKENS_HANDLES);
}

static void
tokens_add_answer(struct tokens *k, const struct answer *a)
{
    const struct table *t = k->run->table;
    uint32_t op = a->operation, *highest;

    if (tokens_of(t, op) <= TOKEN_OPAQUE || a->event != t->operations.end[op])
        return;
    *map_put(&k->last, map_key(t->operations.holder[op])) = op;
    highest = map_put(&k->highest, map_key(t->operations.holder[op]));
    if (*highest == MAP_NONE || tokens_of(t, *highest) <= tokens_of(t, op))
        *highest = op;
}

static void
tokens_count_step(struct tokens *k, uint32_t op)
{
    const struct table *t = k->run->table;
    const struct operations *o = &t->operations;
    uint32_t last = map_get(&k->last, map_key(o->holder[op]));
    __int128 token = tokens_of(t, op);

    if (last == MAP_NONE) {
        /* One counter may serve all locks. */
        k->calm.rises += token == k->previous + 1;
    } else {
        struct token_steps *steps =
            risks_between(&k->run->opportunities->risks, o->invoke[last],
                          o->end[op], false) == 0
                ? &k->calm
                : &k->troubled;

        steps->rises += token > tokens_of(t, last);
        steps->repeats += token == tokens_of(t, last);
        steps->falls += token < tokens_of(t, last);
    }
    k->previous = token;
}

/* The id of a shared session repeats too, but it rises only across faults. */
static bool
tokens_show_order(const struct tokens *k)
{
    uint64_t least = TOKENS_RISES_MIN + TOKENS_RISES_PER_FALL * k->calm.falls;

    return k->calm.rises >= least ||
           k->calm.rises + k->troubled.rises >=
               least + TOKENS_RISES_PER_FALL * k->calm.repeats;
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
    if (!k->ordered) {
        checker_unknown(run,
                        "tokens do not rise: set 'tokens' in system.yaml to "
                        "fencing if they must, or else to handles (%s after "
                        "%s, for %s)",
                        token_format(tokens_of(t, op)).s,
                        token_format(tokens_of(t, rival)).s, later.s);
        return;
    }
    if (!checker_violation_at(
            run, o->end[op], TABLE_NONE,
            "%s got the fencing token %s, after %s had got %s", later.s,
            token_format(tokens_of(t, op)).s, earlier.s,
            token_format(tokens_of(t, rival)).s))
        return;
    witness_event(run, o->end[rival]);
    witness_event(run, o->end[op]);
}

static void
tokens_excuse_grant(struct tokens *k, uint32_t op)
{
    k->run->opportunities->of[k->run->property].obligations.excused++;
}

/* Visits each grant with a token, knowing those that ended before it began. */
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
        if (tokens_of(t, op) == TOKEN_OPAQUE)
            checker_unknown(k->run,
                            "the token of %s is not an integer, but "
                            "system.yaml has 'tokens: fencing'",
                            describe_operation(t, op).s);
        else if (tokens_of(t, op) != TOKEN_NONE)
            visit(k, op);
    }
    map_release(&k->last);
    map_release(&k->highest);
}

static void
tokens_check(struct checker_run *run)
{
    const struct table *t = run->table;
    struct property_count *n = &run->opportunities->of[run->property];
    struct tokens k = {.run = run, .ordered = tokens_are(t, "fencing")};
    enum tokens_shape shape = tokens_survey(t);

    if (shape == TOKENS_PLAIN && !k.ordered) {
        tokens_walk(&k, tokens_count_step);
        k.ordered = tokens_show_order(&k);
    }
    tokens_walk(&k, shape == TOKENS_HANDLES ? tokens_excuse_grant
                                            : tokens_check_grant);
    n->excused_remedy = "the tokens look like handles; set 'tokens' in "
                        "system.yaml to handles or fencing";
    if (run->finding.verdict == VERDICT_INVALID && !tokens_are(t, "fencing"))
        string_set(&run->finding.entry.setting, "tokens");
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
