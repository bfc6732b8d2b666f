/* SPDX-License-Identifier: Apache-2.0 */
/* The first reads: of all objects by all clients at once, and from each node.
 */
#include "config.h"

#include <sys/param.h>

#include "harness/load/load-internal.h"

/* Each attempt of a read is an operation of its own. */
static bool
load_sweep_object(struct load_client *c, const struct workload_step *step)
{
    struct load *l = c->load;

    for (unsigned round = 0; !load_halted(l); round++) {
        struct delivery p = {.by = c, .op = &step->op, .route = ROUTE_PRIMARY};

        if (load_now(l) >= l->sweep.deadline_ns)
            return false;
        if (load_deliver(&p) == ENDING_RECORDED) {
            atomic_fetch_add(&l->operations, 1);
            return true;
        }
        load_retire_in_doubt(&p);
        clock_sleep_ns(l->o.clock, load_backoff(c, round));
    }
    return false;
}

/* Each thread takes the next object until there is none. */
static void *
load_sweep_main(void *ctx)
{
    struct load_client *c = ctx;
    struct load *l = c->load;
    struct workload *w = l->o.workload;
    struct workload_step step;
    bool more;

    for (;;) {
        arena_reset(&c->arena);
        pthread_mutex_lock(&l->workload_lock);
        more = w->ops->sweep(w, &l->sweep.cursor, &c->arena, &step);
        pthread_mutex_unlock(&l->workload_lock);
        if (!more)
            break;
        if (load_sweep_object(c, &step))
            atomic_fetch_add(&l->sweep.read, 1);
        else
            atomic_fetch_add(&l->sweep.missed, 1);
    }
    return NULL;
}

int
load_sweep(struct load *l, int64_t deadline_ns, struct load_sweep_result *ret,
           struct error *err)
{
    *ret = (struct load_sweep_result){0};
    if (l->o.workload->ops->sweep == NULL)
        return 0;
    l->sweep.deadline_ns = deadline_ns;
    l->sweep.cursor = 0;
    atomic_store(&l->sweep.read, 0);
    atomic_store(&l->sweep.missed, 0);
    if (load_spawn(l, load_sweep_main, err) < 0 ||
        load_reap(l, deadline_ns, err) < 0)
        return -1;
    ret->read = atomic_load(&l->sweep.read);
    ret->missed = atomic_load(&l->sweep.missed);
    return 0;
}

int
load_survey(struct load *l, struct error *err)
{
    struct workload *w = l->o.workload;
    CLEANUP(arena_release) struct arena a = {0};
    unsigned count = node_set_count(l->nodes), cursor = 0;
    enum event_kind kind = EVENT_OK;
    struct workload_step step;

    if (count < 2 || w->ops->sweep == NULL ||
        !w->ops->sweep(w, &cursor, &a, &step) ||
        !load_counts_in_spread(l, &step.op) || load_is_drain(l, &step.op))
        return 0;
    for (unsigned i = 0;
         i <= MAX(SPREAD_SWITCHES + 1, count) && kind == EVENT_OK &&
         load_serving_nodes(l, false) != l->nodes && !load_halted(l);
         i++)
        if (load_read(l, 0, &step.op, node_set_at(l->nodes, i), &kind, err) < 0)
            return -1;
    return 0;
}
