/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The trigger of a stale read from a deposed leader: a partition has cut off a
 * node that took writes, another node has acknowledged a write since, and a
 * read of that key is sent to the first. A correct node does not answer it, so
 * the outcome of the read does not matter.
 */
#include "config.h"

#include "analyzer/opportunities/opportunities.h"
#include "analyzer/table/disturbances.h"
#include "base/compare.h"

static bool
isolated_hits(const struct table *t, const struct risk *f, uint16_t node)
{
    return node != 0 && fault_record_hits(f->fault, t->names[node]);
}

/* Returns the node that acknowledged the operation as a change, or 0. */
static uint16_t
isolated_writer(const struct table *t, uint32_t op)
{
    const struct operations *ops = &t->operations;

    return ops->mutation[op] && ops->outcome[op] == OUTCOME_OK &&
                   t->answers[ops->answer[op]].code == CODE_OK
               ? t->answers[ops->answer[op]].node
               : 0;
}

/* Keys are numbered from 1. */
static uint32_t
isolated_key(const struct table *t, uint32_t op)
{
    struct span resources = t->operations.resources[op];

    return resources.count == 0 ? 0 : t->lists[resources.first] + 1;
}

static bool
isolated_took_writes(const struct table *t, const struct risk *f, uint32_t end)
{
    for (uint32_t op = end;
         op-- > 0 && risks_is_recent(t, t->operations.invoke[op], f->injected);)
        if (isolated_hits(t, f, isolated_writer(t, op)))
            return true;
    return f->fault->primary;
}

/* 'written' has, by key, the event of an acknowledgement on the other side. */
static int64_t
isolated_count_reads(const struct table *t, const struct risk *f,
                     uint32_t *written)
{
    const struct operations *ops = &t->operations;
    uint32_t op = LOWER_BOUND(ops->count, i, ops->invoke[i] < f->injected);
    uint32_t end = f->proven_to ?: f->healed;
    int64_t count = 0;

    if (!isolated_took_writes(t, f, op))
        return 0;
    for (; op < ops->count && ops->invoke[op] < end; op++) {
        uint32_t *ack = &written[isolated_key(t, op)];
        uint16_t writer = isolated_writer(t, op);

        if (writer != 0 && !isolated_hits(t, f, writer) && ops->end[op] < end &&
            (*ack < f->injected || ops->end[op] < *ack))
            *ack = ops->end[op];
        if (ops->mutation[op] || *ack < f->injected || *ack > ops->invoke[op])
            continue;
        for (uint32_t a = attempt_first(t, op); a != TABLE_NONE;
             a = attempt_next(t, a))
            count += t->attempts.invoke[a] < end &&
                     isolated_hits(t, f, t->attempts.node[a]);
    }
    return count;
}

/* Returns whether the load has sent reads to several nodes. */
static bool
isolated_is_possible(const struct table *t)
{
    const struct operations *ops = &t->operations;
    uint16_t first = 0;

    for (uint32_t op = 0;
         op < ops->count && ops->invoke[op] < disturbances_last_fault_event(t);
         op++) {
        uint16_t node = t->attempts.node[attempt_first(t, op)];

        if (ops->mutation[op])
            continue;
        first = first ?: node;
        if (node != first)
            return true;
    }
    return false;
}

void
opportunities_list_isolated_reads(const struct opportunities *o,
                                  struct bug_triggers *all)
{
    const struct risks *r = &o->risks;
    CLEANUP_FREE uint32_t *written = NULL;

    if (!r->occurred[AT_FAULT_PARTITION] || !isolated_is_possible(o->table))
        return;
    written = xcalloc(o->table->id_count + 1ul, sizeof(*written));
    for (const struct risk *f = r->items; f < r->items + r->count; f++)
        if ((f->fault->traits & FAULT_PARTITIONS) != 0)
            bug_triggers_add(all, AT_ISOLATED_READ, NULL, NULL,
                             isolated_count_reads(o->table, f, written));
}
