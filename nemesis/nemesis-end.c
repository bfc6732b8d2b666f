/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Heals after the window: of what a majority needs, and of everything.
 *
 * Failure modes: a heal that is not proven is tried again until the deadline.
 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>

#include "base/signals.h"
#include "nemesis/nemesis-internal.h"
#include "nemesis/node/probe.h"

/* Up to here all subsets of the nodes can be tried. */
#define END_SEARCH_NODES_MAX 12

void
nemesis_end_forced(struct nemesis *n)
{
    for (unsigned i = 0; i < n->active_count; i++)
        if (n->active[i]->forced && !n->active[i]->ending)
            n->active[i]->fault.due_ns = 0;
    for (;;) {
        int64_t next_ns = nemesis_run_steps(n);
        bool open = next_ns == 0;

        nemesis_sweep(n);
        for (unsigned i = 0; i < n->active_count; i++)
            open |= n->active[i]->forced || n->active[i]->busy;
        if (!open)
            return;
        nemesis_wait(n, next_ns);
    }
}

/* Whether it harms one of these nodes, or a link among them and the clients.
 * All faults harm the set of all nodes. */
static bool
end_harms(const struct nemesis *n, const struct nemesis_active *a,
          node_set nodes)
{
    const struct cluster *c = n->world.cluster;
    const struct fault *f = &a->fault;
    uint64_t stations = nodes | ~(uint64_t)node_set_all(c->node_count);

    if (a->ending || f->ops->control || nodes == node_set_all(c->node_count))
        return true;
    if (f->ops->touches == NULL)
        return (f->targets & nodes) != 0;
    for (unsigned from = 0; from < probe_station_count(c); from++)
        for (unsigned to = 0; to < probe_station_count(c); to++)
            if ((stations >> from & 1) && (stations >> to & 1) &&
                probe_is_pair(c, from, to) && f->ops->touches(f, from, to))
                return true;
    return false;
}

/* Returns how many faults harm these nodes; *ret is the first of them. */
static unsigned
end_count(const struct nemesis *n, node_set nodes,
          const struct nemesis_active **ret)
{
    unsigned count = 0;

    for (unsigned i = 0; i < n->active_count; i++)
        if (end_harms(n, n->active[i], nodes) && count++ == 0)
            *ret = n->active[i];
    return count;
}

static int
end_heal(struct nemesis *n, node_set nodes, int64_t deadline_ns,
         struct error *err)
{
    const struct nemesis_active *first = NULL;
    unsigned left;

    assert(!n->threaded);
    pthread_mutex_lock(&n->state);
    for (;;) {
        for (unsigned i = 0; i < n->active_count; i++) {
            struct nemesis_active *a = n->active[i];

            a->forced = end_harms(n, a, nodes);
            if (!a->forced && a->renew_ns != INT64_MAX)
                a->renew_ns = 0;
        }
        nemesis_end_forced(n);
        left = end_count(n, nodes, &first);
        if (left == 0 || signals_overdue() ||
            nemesis_now_ns(n) + NEMESIS_HEAL_RETRY_NS > deadline_ns)
            break;
        clock_sleep_ns(n->world.clock, NEMESIS_HEAL_RETRY_NS);
    }
    pthread_mutex_unlock(&n->state);
    if (left == 0)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "fault %" PRIu64 " (%s): its heal is not proven%s%s%s",
                     first->entry->id, first->entry->ops->name,
                     left > 1 ? ", nor that of others" : "",
                     first->unhealed[0] == '\0' ? "" : ": ", first->unhealed);
}

int
nemesis_heal_all(struct nemesis *n, int64_t deadline_ns, struct error *err)
{
    return end_heal(n, node_set_all(n->world.cluster->node_count), deadline_ns,
                    err);
}

/* Whether the nodes have a majority of each shard, and all helpers. */
static bool
end_is_quorum(const struct nemesis *n, const struct target_view *view,
              node_set nodes)
{
    unsigned count = n->world.cluster->node_count;

    for (unsigned i = 0; i < count; i++)
        if (2 * node_set_count(nodes & view->shards[i]) <=
            node_set_count(view->shards[i]))
            return false;
    return (nodes | layout_targets(&n->world.system->layout, count)) ==
           node_set_all(count);
}

/* The fewest heals win, and among those the most nodes. */
static node_set
end_search_quorum(const struct nemesis *n, const struct target_view *view)
{
    node_set all = node_set_all(n->world.cluster->node_count), best = all;
    const struct nemesis_active *ignored;
    unsigned fewest = UINT32_MAX;

    for (node_set nodes = 1; nodes <= all; nodes++) {
        unsigned count = end_count(n, nodes, &ignored);

        if (end_is_quorum(n, view, nodes) &&
            (count < fewest || (count == fewest && node_set_count(nodes) >
                                                       node_set_count(best)))) {
            fewest = count;
            best = nodes;
        }
    }
    return best;
}

/* Each fault in turn keeps its targets, if a quorum remains. */
static node_set
end_guess_quorum(const struct nemesis *n, const struct target_view *view)
{
    node_set nodes = node_set_all(n->world.cluster->node_count);

    for (unsigned i = 0; i < n->active_count; i++) {
        node_set rest = nodes & ~n->active[i]->fault.targets;

        if (end_is_quorum(n, view, rest) && !end_harms(n, n->active[i], rest))
            nodes = rest;
    }
    return nodes;
}

int
nemesis_heal_majority(struct nemesis *n, int64_t deadline_ns, node_set *ret,
                      struct error *err)
{
    struct target_view view;
    node_set best;

    view_get(n->world.view, &view);
    best = n->world.cluster->node_count <= END_SEARCH_NODES_MAX
               ? end_search_quorum(n, &view)
               : end_guess_quorum(n, &view);
    if (end_heal(n, best, deadline_ns, err) < 0)
        return -1;
    *ret = best;
    return 0;
}
