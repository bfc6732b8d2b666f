/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which node gets an attempt, and which node the clients take for the primary.
 */
#include "config.h"

#include "harness/load/load-internal.h"

/* Notes a term not seen before, with the node that answered in it where only
 * the primary does. */
void
load_see_term(struct load *l, unsigned node, const struct attempt_result *r)
{
    uint64_t old = atomic_load(&l->term);
    struct event e = {.process = HISTORY_PROCESS_NONE,
                      .kind = EVENT_NOTE,
                      .function = "view"};
    bool newer = false;
    struct arena a;

    if (r->term <= old)
        return;
    pthread_mutex_lock(&l->lock);
    old = atomic_load(&l->term);
    if (r->term > old) {
        newer = true;
        atomic_store(&l->term, r->term);
        if (old != 0)
            atomic_fetch_add(&l->leader_changes, 1);
    }
    pthread_mutex_unlock(&l->lock);
    if (!newer)
        return;
    arena_init(&a);
    fields_set_int(&a, &e.fields, "term", (int64_t)r->term);
    if (l->o.system->promises.one_primary)
        fields_set_string(&a, &e.fields, "primary",
                          l->o.cluster->nodes[node].name);
    load_append(l, &e, HISTORY_BUFFERED);
    arena_release(&a);
}

/*
 * Only attempts meant for the primary move the belief: a node asked on purpose
 * may be cut off and point at a primary long gone.
 */
void
load_believe(struct load *l, unsigned node, const struct attempt_result *r)
{
    int expected = (int)node;
    int next = (int)node_set_from(l->nodes, node + 1);

    if (r->kind == EVENT_OK || r->memory_full) /* only a primary knows */
        atomic_store(&l->primary, (int)node);
    else if (r->redirect >= 0 && r->redirect != (int)node &&
             node_set_has(l->nodes, (unsigned)r->redirect))
        atomic_store(&l->primary, r->redirect);
    else
        atomic_compare_exchange_strong(&l->primary, &expected, next);
}

unsigned
load_first_node(struct load_client *c, enum route route)
{
    struct load *l = c->load;
    int primary = atomic_load(&l->primary); /* none where any node serves */

    if (route == ROUTE_PRIMARY && l->o.workload->stay &&
        !l->o.system->promises.one_primary)
        return node_set_at(l->nodes, c->index);
    if (route == ROUTE_ANY || primary < 0)
        return node_set_at(l->nodes,
                           rng_below(&c->rng, node_set_count(l->nodes)));
    return (unsigned)primary;
}

/* After a failed attempt at 'node': the believed primary, if another. */
unsigned
load_next_node(struct load *l, unsigned node)
{
    int primary = atomic_load(&l->primary);

    if (primary >= 0 && primary != (int)node)
        return (unsigned)primary;
    return node_set_from(l->nodes, node + 1);
}

/* A sticky client keeps the node that it had when a fault began. */
void
load_route_sticky(struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    int primary = atomic_load(&l->primary);

    if (c->home < 0 || !load_faults_active(l))
        c->home = primary >= 0 ? primary : (int)node_set_at(l->nodes, c->index);
    p->node = (unsigned)c->home;
    p->pinned = p->sticky = true;
}

bool
load_sticks(const struct delivery *p)
{
    return p->sticky && load_faults_active(p->by->load);
}
