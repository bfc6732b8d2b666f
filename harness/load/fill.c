/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends the writes of a fill. A client stops when the system keeps refusing
 * them, as at a storage quota.
 */
#include "config.h"

#include "base/program/wrote.h"
#include "base/signals.h"
#include "harness/load/load-internal.h"
#include "workloads/fill.h"

#define FILL_FAILURES_MAX 5 /* in a row */

/* Returns whether the system acknowledged the write. */
static bool
load_fill_object(struct load_client *c, const struct operation *op)
{
    struct load *l = c->load;
    struct delivery p = {.by = c,
                         .op = op,
                         .route = ROUTE_PRIMARY,
                         .until_ns = load_now(l) + l->o.attempt_timeout_ns,
                         .mark = window_open(c, op)};
    enum ending ending = load_deliver(&p);

    if (ending == ENDING_OPEN)
        load_give_up(&p);
    l->operations += ending == ENDING_RECORDED;
    return ending == ENDING_RECORDED &&
           response_wrote(op->function, &p.result.fields);
}

static void *
load_fill_main(void *ctx)
{
    struct load_client *c = ctx;
    struct load *l = c->load;
    struct fill *f = l->o.workload->fill;
    unsigned failures = 0;

    while (failures < FILL_FAILURES_MAX && load_now(l) < l->fill_until_ns &&
           !load_halted(l) && !signals_came()) {
        struct workload_step step;
        int64_t object;

        arena_reset(&c->arena);
        pthread_mutex_lock(&l->workload_lock);
        object = fill_create(f, c->index, &c->arena, &step);
        pthread_mutex_unlock(&l->workload_lock);
        if (object < 0)
            break;
        failures = load_fill_object(c, &step.op) ? 0 : failures + 1;
        pthread_mutex_lock(&l->workload_lock);
        if (failures == 0)
            fill_confirm(f, object);
        pthread_mutex_unlock(&l->workload_lock);
        if (failures > 0)
            clock_sleep_ns(l->o.clock, LOAD_BACKOFF_MAX_NS);
    }
    return NULL;
}

int
load_fill(struct load *l, struct error *err)
{
    l->fill_until_ns = load_now(l) + l->o.workload->fill->limit_ns;
    if (load_spawn(l, load_fill_main, err) < 0)
        return -1;
    return load_reap(l, l->fill_until_ns + l->o.attempt_timeout_ns, err);
}
