/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sample: each operation that succeeds does so within "limit_ms" of the
 * history's meta. This is the example of docs/dev/EXTENDING.md.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"
#include "base/json-get.h"

static bool
sample_applies(const struct table *t)
{
    return json_get_int(t->meta, "limit_ms") > 0;
}

static void
sample_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    int64_t limit_ms = json_get_int(t->meta, "limit_ms");

    for (uint32_t op = 0; op < o->count && !checker_expired(run); op++) {
        int64_t took_ms;

        if (o->outcome[op] != OUTCOME_OK)
            continue;
        opportunities_add(run->opportunities, run->property, o->invoke[op],
                          o->end[op]);
        took_ms = table_time(t, o->end[op]) / NS_PER_MS -
                  table_time(t, o->invoke[op]) / NS_PER_MS;
        if (took_ms > limit_ms &&
            checker_violation(run, "%s took %lld ms",
                              describe_operation(t, op).s, (long long)took_ms))
            witness_operation(run, op);
    }
}

const struct checker_ops checker_sample_ops = {
    .name = "sample",
    .description = "each response comes within the limit",
    .expects = "Each response comes within the limit.",
    .kind = CHECKER_OUTAGE,
    .model = CHECKER_EVERY_MODEL,
    .applies = sample_applies,
    .property = {.id = "sample",
                 .text = "no late response",
                 .reason = "no operation succeeded",
                 .remedy = "look at the client's errors",
                 .flags = PROPERTY_OF_RUN | PROPERTY_MAJOR |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {{.id = "sample-late",
                   .signature = "late response",
                   .name = "late response",
                   .rank = RANK_OUTAGE}},
    .check = sample_check,
};
