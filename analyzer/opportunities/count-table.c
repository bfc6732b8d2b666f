/* SPDX-License-Identifier: Apache-2.0 */
/* Opportunities that any run can have, whatever its model. */
#include "config.h"

#include "analyzer/models/registry.h"
#include "analyzer/opportunities/opportunities.h"
#include "analyzer/table/jobs.h"
#include "analyzer/table/notes.h"
#include "base/json-get.h"

void
opportunities_count_responses(struct opportunities *o, enum property p)
{
    const struct table *t = o->table;

    for (uint32_t i = 0; i < t->answer_count; i++)
        opportunities_add(o, p, t->operations.invoke[t->answers[i].operation],
                          t->answers[i].event);
}

void
opportunities_count_load(struct opportunities *o, enum property p)
{
    if (o->table->answer_count > 0)
        opportunities_add_run(o, p);
}

/* Any system that takes writes can lose or repeat one, so a run says it if no
 * checker looked for that. */
static void
count_list_unchecked(struct opportunities *o)
{
    const struct operations *ops = &o->table->operations;
    bool writes = false;

    for (uint32_t op = 0; op < ops->count && !writes; op++)
        writes = ops->mutation[op];
    /* The checkers of jobs say it in their own words. */
    if (!writes || o->model == &model_echo ||
        (o->table->jobs != NULL && o->table->jobs->has_submissions))
        return;
    FOR_EACH_PROPERTY (p, PROPERTY_NO_LOSS) {
        if (o->of[p].listed)
            continue;
        opportunities_list(o, p, false);
        opportunities_explain(
            o, p, "run the workload 'set' or 'register' too",
            "this workload's checker may not notice a lost write");
    }
    if (o->table->promises.remembers ||
        o->of[property_find("api_retries")].total > 0 ||
        o->of[PROPERTY_DUPLICATE_EXECUTION].listed)
        return;
    opportunities_list(o, PROPERTY_DUPLICATE_EXECUTION, false);
    opportunities_explain(o, PROPERTY_DUPLICATE_EXECUTION,
                          "if they are, declare 'remembers'",
                          "retries are not known to be idempotent");
}

/* Returns a refused mutation if the system accepted none after the workload's
 * set-up; otherwise TABLE_NONE. */
static uint32_t
count_find_refusal(const struct table *t)
{
    const struct operations *ops = &t->operations;
    uint32_t load = notes_load_event(t);

    for (uint32_t i = 0; i < t->answer_count; i++) {
        const struct answer *a = &t->answers[i];
        uint32_t op = a->operation;

        if (ops->mutation[op] && ops->invoke[op] >= load && a->wrote)
            return TABLE_NONE;
    }
    for (uint32_t op = 0; op < ops->count; op++)
        if (ops->mutation[op] && ops->invoke[op] >= load &&
            ops->outcome[op] != OUTCOME_UNKNOWN)
            return op;
    return TABLE_NONE;
}

/* A state that never changes satisfies any model. */
static void
count_discard_unchanged(struct opportunities *o)
{
    const struct table *t = o->table;
    uint32_t op = count_find_refusal(t);

    if (op == TABLE_NONE)
        return;
    FOR_EACH_PROPERTY (p, PROPERTY_NEEDS_CHANGE) {
        opportunities_discard(o, p);
        opportunities_explain(o, p,
                              "look at the responses with 'ordeal history cat'",
                              "no %s succeeded", operation_name(t, op));
    }
}

void
opportunities_count_table(struct opportunities *o)
{
    const struct table *t = o->table;

    if (!t->promises.modeled && !t->promises.registers && !t->promises.own)
        opportunities_count_reference(o);
    else if (t->promises.run && !t->promises.own)
        count_discard_unchanged(o);
    opportunities_count_upgrade(o);
    if (t->promises.run)
        count_list_unchecked(o);
    for (enum property p = 0; p < PROPERTY_COUNT; p++)
        if (o->of[p].listed && property_info(p)->count != NULL)
            property_info(p)->count(o, p);
}
