/* SPDX-License-Identifier: Apache-2.0 */
/* The triggers (bug-triggers.h) that follow from a run's faults and holds. */
#include "config.h"

#include <sys/param.h>

#include "analyzer/opportunities/opportunities.h"
#include "analyzer/table/notes.h"
#include "base/compare.h"

/* A kind of fault that hit one role is owed to all. */
static void
count_faults(const struct opportunities *o, enum property p,
             struct bug_triggers *all)
{
    const struct risks *r = &o->risks;

    for (enum bug_moment m = 0; m < BUG_FAULT_MOMENTS; m++)
        for (unsigned i = 0; r->occurred[m] && i < r->role_count; i++) {
            uint64_t bit = r->roles[i].bits[m];

            bug_triggers_add(
                all, m, NULL, r->roles[i].name,
                bit == 0 ? 0 : o->of[p].by_fault[__builtin_ctzll(bit)]);
        }
}

static bool
count_is_change(const struct table *t, uint32_t op)
{
    const struct operations *ops = &t->operations;

    return ops->mutation[op] && ops->outcome[op] == OUTCOME_OK &&
           ops->function[op] != FUNCTION_DRAIN &&
           t->answers[ops->answer[op]].wrote;
}

static double
count_elapsed_ns(const struct table *t, uint32_t from, uint32_t to)
{
    return (double)table_time(t, to) - (double)table_time(t, from);
}

/* Lists each function that changed the data under load. Returns the shortest
 * latency of such a change. */
static double
count_list_writers(const struct table *t, enum bug_moment moment,
                   struct bug_triggers *all)
{
    const struct operations *ops = &t->operations;
    const char *listed = NULL;
    double fastest_ns = RISK_RECENT_NS;
    uint32_t load = notes_load_event(t);

    for (uint32_t op = 0; op < ops->count; op++) {
        if (ops->invoke[op] < load || !count_is_change(t, op))
            continue;
        fastest_ns =
            MIN(fastest_ns, count_elapsed_ns(t, ops->invoke[op], ops->end[op]));
        if (listed != operation_name(t, op))
            bug_triggers_add(all, moment, listed = operation_name(t, op), NULL,
                             0);
    }
    return fastest_ns;
}

/* Returns whether the hold ended in a total crash, and reads followed. */
static bool
count_has_crashed(const struct opportunities *o, const struct remark *hold)
{
    const struct risks *r = &o->risks;
    const struct risk *f =
        r->items + LOWER_BOUND(r->count, i, r->items[i].injected < hold->event);

    return f < r->items + r->count && f->total &&
           fields_flag(&f->fault->begun.fields, FAULT_AT_EARLY_ACK) &&
           risks_is_recent(o->table, hold->event, f->begun) &&
           o->of[PROPERTY_DURABILITY].total > 0;
}

/* A write tests a hold if its acknowledgement waited for the release, or if a
 * crash followed. Those behind a waiting one may merely have queued. One
 * that was held for less than two latencies may merely have been slow. */
static void
count_hold(const struct opportunities *o, const struct remark *hold,
           double fastest_ns, enum bug_moment moment, struct bug_triggers *all)
{
    const struct table *t = o->table;
    const struct operations *ops = &t->operations;
    int64_t from_ns = fields_number(&hold->fields, "from_ns");
    double latency_ns =
        MAX(fastest_ns, (double)fields_number(&hold->fields, "latency_ns"));
    bool waited = false;

    for (uint32_t op = LOWER_BOUND(ops->count, i,
                                   table_time(t, ops->invoke[i]) < from_ns);
         op < ops->count && ops->invoke[op] < hold->event && !waited; op++) {
        waited = ops->mutation[op] && ops->outcome[op] != OUTCOME_FAIL &&
                 ops->end[op] > hold->event;
        if (!count_is_change(t, op))
            continue;
        if (waited ? t->attempts.outcome[attempt_first(t, op)] == OUTCOME_OK &&
                         count_elapsed_ns(t, ops->invoke[op], hold->event) >
                             2 * latency_ns
                   : count_has_crashed(o, hold))
            bug_triggers_add(all, moment, operation_name(t, op), NULL, 1);
    }
}

/* With 'owed', the moment is listed even if the run had no such hold. */
static void
count_holds(const struct opportunities *o, enum bug_moment moment,
            const char *call, bool owed, struct bug_triggers *all)
{
    const struct table *t = o->table;
    double fastest_ns = owed ? count_list_writers(t, moment, all) : 0;

    FOR_EACH_NOTE (note, t, FAULT_HOLD_NOTE) {
        if (!string_is(fields_text(&note->fields, "call"), call))
            continue;
        if (!owed)
            fastest_ns = count_list_writers(t, moment, all);
        owed = true;
        count_hold(o, note, fastest_ns, moment, all);
    }
}

static void
count_durability(const struct opportunities *o, struct bug_triggers *all)
{
    const struct risks *r = &o->risks;

    if (r->any_total)
        bug_triggers_add(all, AT_TOTAL_CRASH, NULL, NULL,
                         o->of[PROPERTY_DURABILITY].total);
    else
        FOR_EACH (name, r->survivors)
            bug_triggers_add(all, AT_TOTAL_CRASH, NULL, name, 0);
    count_holds(o, AT_HELD_FSYNC, "fsync", r->power_names != 0, all);
    count_holds(o, AT_HELD_WRITE, "write", false, all);
}

void
opportunities_list_triggers(const struct opportunities *o, enum property p,
                            struct bug_triggers *all)
{
    if (o->table == NULL || !o->table->promises.run ||
        !property_has(p, PROPERTY_OF_DATA))
        return;
    count_faults(o, p, all);
    if (p == PROPERTY_DURABILITY)
        count_durability(o, all);
    if (p == PROPERTY_STALE_READ)
        opportunities_list_isolated_reads(o, all);
    FOR_EACH (t, o->of[p].triggers)
        bug_triggers_add(all, t->moment, t->function, t->role,
                         o->of[p].total > 0 ? t->count : 0);
}
