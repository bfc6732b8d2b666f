/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fencing: in the workload locked_register, a write succeeds only while its
 * client holds the lock. Tokens need not be ordered, so real time decides: a
 * write is stale if a whole acquisition or fenced write of another client lies
 * between its grant and its start.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"

struct fencing {
    struct map granted; /* by lock and client: the event of the last grant */
    struct map newest;  /* by lock: the successful operation that began last */
};

static bool
fencing_applies(const struct table *t)
{
    const struct operations *o = &t->operations;

    if (t->promises.imported)
        return t->promises.registers;
    return t->promises.run && t->promises.registers && !t->promises.own &&
           o->count > 0 &&
           memchr(o->function, FUNCTION_ACQUIRE, o->count) != NULL;
}

static struct id128
fencing_key(const struct table *t, uint32_t op)
{
    return (struct id128){t->operations.holder[op],
                          (uint64_t)operation_client(t, op)};
}

static void
fencing_add_answer(struct fencing *f, const struct table *t,
                   const struct answer *a)
{
    uint32_t op = a->operation, *newest;

    if (t->operations.holder[op] == TABLE_NONE || a->code != CODE_OK)
        return;
    if (t->operations.function[op] == FUNCTION_ACQUIRE)
        *map_put(&f->granted, fencing_key(t, op)) = a->event;
    newest = map_put(&f->newest, map_key(t->operations.holder[op]));
    if (*newest == MAP_NONE || *newest < op)
        *newest = op;
}

/* A mismatch of the value does not count, because it needs no token. Nor does
 * a failure that a fault explains. */
static void
fencing_check_write(struct checker_run *run, struct fencing *f, uint32_t op)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    uint32_t granted = map_get(&f->granted, fencing_key(t, op));
    uint32_t rival = map_get(&f->newest, map_key(o->holder[op]));
    struct text stale, newer;

    if (granted == MAP_NONE || o->invoke[rival] < granted ||
        operation_client(t, rival) == operation_client(t, op))
        return;
    if (o->outcome[op] == OUTCOME_FAIL &&
        risks_between(&run->opportunities->risks, o->invoke[op],
                      t->attempts.complete[o->attempt_last[op]], false) == 0)
        opportunities_add(run->opportunities, run->property, granted,
                          o->invoke[op]);
    if (o->answer[op] == TABLE_NONE ||
        t->answers[o->answer[op]].code != CODE_OK)
        return;
    stale = describe_operation(t, op);
    newer = describe_operation(t, rival);
    if (!checker_violation_at(run, o->end[op], TABLE_NONE,
                              "%s succeeded with an old fencing token: the "
                              "lock had passed to another client, as %s shows",
                              stale.s, newer.s))
        return;
    witness_event(run, granted);
    witness_operation(run, rival);
    witness_operation(run, op);
}

static void
fencing_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    struct fencing f = {0};
    uint32_t at = 0;

    for (uint32_t op = 0; op < o->count && !checker_expired(run); op++) {
        while (at < t->answer_count && t->answers[at].event < o->invoke[op])
            fencing_add_answer(&f, t, &t->answers[at++]);
        if (o->function[op] != FUNCTION_ACQUIRE && o->holder[op] != TABLE_NONE)
            fencing_check_write(run, &f, op);
    }
    map_release(&f.granted);
    map_release(&f.newest);
}

const struct checker_ops checker_fencing_ops = {
    .name = "fencing",
    .description = "a client that has lost its lock cannot write",
    .model = CHECKER_EVERY_MODEL,
    .applies = fencing_applies,
    .anomaly = FOUND_STALE_HOLDER,
    .expects = "A write with an old fencing token is refused.",
    .kind = CHECKER_DATA,
    .property = {.id = "fencing",
                 .text = "fencing",
                 .reason =
                     "no write failed because its client had lost the lock",
                 .remedy =
                     "raise 'late_percent', and return 'fail' for an old token",
                 .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {{.id = "nonmonotonic-grant",
                   .signature = "nonmonotonic token",
                   .name = "nonmonotonic lock token",
                   .rank = RANK_CAUSE}},
    .check = fencing_check,
};
