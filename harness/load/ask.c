/* SPDX-License-Identifier: Apache-2.0 */
/* Single operations that the caller sends from its own thread. */
#include "config.h"

#include <assert.h>

#include "harness/load/load-internal.h"

/* Delivers until p->until_ns. A read is tried again as another operation. */
static void
load_insist(struct delivery *p, bool after_timeouts)
{
    struct load *l = p->by->load;

    p->route = ROUTE_PRIMARY;
    for (unsigned round = 0;; round++) {
        if (load_deliver(p) == ENDING_RECORDED || p->op->mutation ||
            load_halted(l) || load_cannot_happen(&p->result) ||
            load_now(l) >= p->until_ns || (p->doubt && !after_timeouts))
            return;
        load_retire_in_doubt(p);
        clock_sleep_ns(l->o.clock, load_backoff(p->by, round));
        p->node = load_next_node(l, p->node);
    }
}

/* Ends an operation that was delivered outside the client threads. */
static int
load_conclude(struct delivery *p, int64_t started_ns, struct load_answer *ret,
              struct error *err)
{
    struct load *l = p->by->load;

    if (load_check(l, err) < 0)
        return -1;
    if (p->result.kind == EVENT_OK)
        atomic_fetch_add(&l->operations, 1);
    else if (p->op->mutation && (p->doubt || p->result.kind == EVENT_UNKNOWN))
        load_give_up(p);
    else
        load_retire_in_doubt(p);
    if (p->op->mutation && p->by->index == l->o.client_count)
        atomic_store(&l->wrote_by_hand, true);
    load_tell_workload(l, p->by->index, p->op, &p->result);
    *ret = (struct load_answer){.result = p->result,
                                .node = p->node,
                                .took_ns = load_now(l) - started_ns};
    return 0;
}

int
load_ask(struct load *l, const struct operation *op, int node,
         struct load_answer *ret, struct error *err)
{
    struct load_client *c = &l->clients[l->o.client_count];
    int64_t started_ns = load_now(l);
    struct delivery p = {.by = c,
                         .op = op,
                         .route = ROUTE_ANY,
                         .until_ns = started_ns + l->o.give_up_ns,
                         .mark = window_open(c, op),
                         .node = node < 0 ? node_set_at(l->nodes, 0)
                                          : (unsigned)node};

    arena_reset(&c->arena);
    if (node < 0)
        load_insist(&p, true);
    else
        load_attempt(&p);
    return load_conclude(&p, started_ns, ret, err);
}

int
load_send(struct load *l, const struct load_request *request,
          struct load_answer *ret, struct error *err)
{
    struct load_client *c = &l->clients[request->client];
    int64_t started_ns = load_now(l);
    struct delivery p = {
        .by = c,
        .op = &request->step->op,
        .until_ns = request->until_ns,
        .mark = window_open(c, &request->step->op),
        .node =
            node_set_from(l->nodes, request->node % l->o.cluster->node_count),
        .pinned = true};

    assert(!c->running);
    expiry_begin(&p, request->step);
    arena_reset(&c->arena);
    load_insist(&p, request->persistent);
    return load_conclude(&p, started_ns, ret, err);
}

/* Returns one attempt at a node, with a timeout that a slow node can meet. */
struct delivery
load_single(struct load_client *c, const struct operation *op, unsigned node)
{
    struct load *l = c->load;

    assert(!c->running);
    arena_reset(&c->arena);
    return (struct delivery){.by = c,
                             .op = op,
                             .route = ROUTE_ANY,
                             .node = node,
                             .timeout_ns = l->o.attempt_timeout_ns <
                                                   LOAD_ATTEMPT_TIMEOUT_NS
                                               ? LOAD_ATTEMPT_TIMEOUT_NS
                                               : 0};
}

/* Returns whether a drain may have left messages behind. 'last' has its
 * previous page: one that removes nothing would never end. */
static bool
load_drain_goes_on(const struct delivery *p, json_t **last)
{
    const struct value *page = fields_get(&p->result.fields, "value");
    json_auto_t *before = TAKE(*last);

    if (!load_is_drain(p->by->load, p->op) || p->result.kind != EVENT_OK ||
        page == NULL)
        return false;
    *last = value_to_json(page);
    return json_array_size(*last) > 0 && !json_equal(*last, before);
}

int
load_read(struct load *l, unsigned client, const struct operation *op,
          unsigned node, enum event_kind *ret, struct error *err)
{
    json_auto_t *page = NULL;
    uint64_t pages_left = l->mutations;
    struct delivery p;

    do {
        p = load_single(&l->clients[client], op, node);
        if (load_attempt(&p) < 0)
            return load_check(l, err);
        atomic_fetch_add(&l->operations, p.result.kind == EVENT_OK);
        load_retire_in_doubt(&p);
    } while (load_drain_goes_on(&p, &page) && pages_left-- > 0 &&
             !load_halted(l));
    *ret = p.result.kind;
    return 0;
}
