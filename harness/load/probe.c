/* SPDX-License-Identifier: Apache-2.0 */
/* Probes: single writes that show whether a node makes progress. */
#include "config.h"

#include "base/json-get.h"
#include "harness/load/load-internal.h"
#include "systems/functions.h"

/* Draws in which a workload must yield a write; else it only reads. */
#define LOAD_PROBE_DRAWS 1000

/* Takes the next write of client 0; false: the workload only reads. */
static bool
load_draw_write(struct load *l, struct arena *a, struct workload_step *ret)
{
    struct workload *w = l->o.workload;

    if (w->ops->probe != NULL) {
        w->ops->probe(w, a, ret);
        return true;
    }
    for (unsigned i = 0; i < LOAD_PROBE_DRAWS; i++) {
        arena_reset(a);
        w->probing = true;
        w->ops->next(w, 0, a, ret);
        w->probing = false;
        if (w->broken != NULL)
            return false;
        if (ret->op.mutation)
            return true;
    }
    return false;
}

/* A pool runs out unless the workload frees all that was taken. */
static bool
load_may_decline(struct load *l, const struct operation *op)
{
    const struct workload *w = l->o.workload;

    return w->own != NULL ||
           (json_get_path(functions_of(w->ops->capability), op->function,
                          "exhausts") != NULL &&
            (workload_omits(w, "free") || atomic_load(&l->wrote_by_hand)));
}

uint64_t
load_count_rate_limited(const struct load *l)
{
    return l->rate_limited;
}

int
load_probe(struct load *l, unsigned node, enum load_probed *ret,
           struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step = {0};

    if (atomic_load(&l->wrote) && load_draw_write(l, &a, &step))
        return load_probe_step(l, &step, load_may_decline(l, &step.op), node,
                               ret, err);
    *ret = PROBE_NO_WRITES;
    return 0;
}

bool
load_is_about_operation(const struct attempt_result *r)
{
    int status = r->kind == EVENT_FAIL ? r->http_status : 0;

    return load_cannot_happen(r) || status == 402 || status == 404 ||
           status == 409 || status == 412 || status == 422;
}

int
load_probe_step(struct load *l, const struct workload_step *step,
                bool refusable, unsigned node, enum load_probed *ret,
                struct error *err)
{
    struct delivery p = load_single(&l->clients[0], &step->op, node);
    const struct attempt_result *r = &p.result;

    expiry_begin(&p, step);
    p.mark = window_open(p.by, p.op);
    if (load_attempt(&p) < 0)
        return load_check(l, err);
    atomic_fetch_add(&l->operations, r->kind == EVENT_OK);
    if (r->kind == EVENT_UNKNOWN)
        load_give_up(&p);
    if (l->o.workload->ops->probe == NULL)
        load_tell_workload(l, 0, p.op, r);
    if (r->kind == EVENT_OK)
        *ret = load_wrote(l, p.op, r) ? PROBE_WROTE : PROBE_DECLINED;
    else if (l->o.workload->broken != NULL)
        *ret = PROBE_NO_WRITES;
    else if (r->memory_full || (refusable && load_is_about_operation(r)) ||
             (r->error != NULL && strcmp(r->error, LOAD_NO_SPACE) == 0))
        *ret = PROBE_DECLINED;
    else
        *ret = PROBE_FAILED;
    return 0;
}
