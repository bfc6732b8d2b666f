/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/losses/fault-spans.h"
#include "analyzer/table/disturbances.h"

enum destroys
fault_destroys(unsigned traits)
{
    return traits & FAULT_MAY_LOSE_FILES    ? DESTROYS_DISK
           : traits & FAULT_MAY_LOSE_MEMORY ? DESTROYS_MEMORY
                                            : DESTROYS_NOTHING;
}

static int64_t
fault_step_ns(const struct recall *r, const struct fault_step *s)
{
    return s->event >= r->table->event_count ? INT64_MAX
                                             : recall_time(r, s->event);
}

struct fault_spans
fault_spans_of(const struct recall *r, struct arena *arena)
{
    size_t count = 0;
    struct fault_spans all = {0};

    FOR_EACH_DISTURBANCE (d, r->table, REACH_OLD_PRIMARY)
        count++;
    all.items = arena_alloc(arena, (count + 1) * sizeof(*all.items));
    FOR_EACH_DISTURBANCE (d, r->table, REACH_OLD_PRIMARY) {
        const struct fault_record *f = d->fault;

        if (f->injected.event == FAULT_NEVER)
            continue;
        all.items[all.count++] =
            (struct fault_span){.begun_ns = fault_step_ns(r, &f->begun),
                                .from_ns = fault_step_ns(r, &f->injected),
                                .to_ns = fault_step_ns(r, &f->healed),
                                .nodes = f->nodes,
                                .node_count = f->node_count,
                                .destroys = fault_destroys(f->traits)};
    }
    return all;
}

bool
fault_span_hits(const struct fault_span *f, const char *node)
{
    for (size_t i = 0; node != NULL && i < f->node_count; i++)
        if (strcmp(f->nodes[i], node) == 0)
            return true;
    return node == NULL;
}

const struct fault_span *
fault_spans_active(const struct fault_spans *all, const char *node,
                   int64_t from_ns, int64_t to_ns)
{
    const struct fault_span *first = NULL;

    for (size_t i = 0; i < all->count; i++) {
        const struct fault_span *f = &all->items[i];

        if (f->from_ns <= to_ns && f->to_ns >= from_ns &&
            (first == NULL || f->from_ns < first->from_ns) &&
            fault_span_hits(f, node))
            first = f;
    }
    return first;
}
