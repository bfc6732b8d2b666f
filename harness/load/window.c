/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The deduplication window: whether a retry still meets the system's record of
 * its key. A system states it in time, in requests (base/program/remembers.h)
 * or by a rule of its own (systems/memory.h).
 *
 * An attempt without a response may arrive after the window has closed, and a
 * correct system then executes it again. Two rules keep that from happening:
 *
 *  - A window for each client never closes on such an attempt, because the
 *    client continues under a new number.
 *  - If a fault can outlast the window, no retry is sent during a fault, and an
 *    attempt that timed out is the last.
 */
#include "config.h"

#include <sys/param.h>

#include "harness/load/load-internal.h"

/* The last quarter of a window is left for the request's way to the node. */
#define WINDOW_USABLE 0.75
#define WINDOW_FADING 0.5
/* Pauses and partitions, with TCP's backoff, delay a request up to so long, or
 * for twice the longest fault. */
#define WINDOW_SHORT_NS (30 * NS_PER_S)

bool
window_covers(const struct load *l, const struct operation *op)
{
    return l->o.system->promises.remembers && op->mutation &&
           !l->o.workload->retries_itself &&
           remembers_function(&l->remembers, l->o.workload->ops->name,
                              op->function);
}

static void
window_renumber_client(struct load_client *c)
{
    struct load *l = c->load;
    struct client *both[] = {c->client,
                             c->twin == NULL ? NULL : c->twin->client};

    c->stray = false;
    c->number += l->o.client_count + 1 + l->o.other_clients;
    for (size_t i = 0; i < ARRAY_LEN(both); i++)
        if (both[i] != NULL && both[i]->ops->renumber != NULL &&
            both[i]->ops->renumber(both[i], c->number))
            c->mutations += l->remembers.requests_per_client;
}

struct window_mark
window_open(struct load_client *c, const struct operation *op)
{
    struct load *l = c->load;

    if (op->mutation && c->stray && l->remembers.requests_per_client > 0 &&
        !l->o.workload->holds_locks)
        window_renumber_client(c);
    c->mutations += op->mutation;
    return (struct window_mark){
        .memory = memory_mark(l->memory),
        .time_ns = load_now(l),
        .mutations = atomic_fetch_add(&l->mutations, op->mutation),
        .client_mutations = c->mutations};
}

/* Returns the share of the window in time or requests that has passed. */
static double
window_used(struct load *l, const struct window_mark *m)
{
    const struct remembers *r = &l->remembers;
    /* Each client may have begun an earlier mutation that arrives later. */
    uint64_t since = l->mutations - m->mutations + l->o.client_count - 1;
    double time = r->for_ns == 0
                      ? 0
                      : (double)(load_now(l) - m->time_ns) / (double)r->for_ns;

    return r->requests == 0 ? time : MAX(time, (double)since / r->requests);
}

bool
window_holds(const struct load_client *c, const struct window_mark *m)
{
    unsigned kept = c->load->remembers.requests_per_client;

    return memory_holds(c->load->memory, m->memory) &&
           window_used(c->load, m) <= WINDOW_USABLE &&
           (kept == 0 || c->mutations - m->client_mutations < kept);
}

bool
window_closes_next(const struct load_client *c, const struct window_mark *m)
{
    unsigned kept = c->load->remembers.requests_per_client;

    return kept > 0 &&
           (c->stray || c->mutations - m->client_mutations + 1 >= kept);
}

bool
window_fades(const struct load_client *c, const struct window_mark *m)
{
    return window_holds(c, m) && (memory_fades(c->load->memory, m->memory) ||
                                  window_used(c->load, m) > WINDOW_FADING ||
                                  window_closes_next(c, m));
}

bool
window_is_short(struct load *l)
{
    const struct remembers *r = &l->remembers;
    double per_ns =
        (double)l->mutations / (double)(load_now(l) - l->began_ns + 1);
    int64_t delay_ns = MAX(WINDOW_SHORT_NS, 2 * load_longest_fault_ns(l));

    return (r->for_ns > 0 && r->for_ns < delay_ns) ||
           (r->requests > 0 && r->requests < per_ns * (double)delay_ns);
}

bool
window_is_at_risk(struct load *l)
{
    return load_faults_active(l) && window_is_short(l);
}
