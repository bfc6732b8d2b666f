/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>

#include "harness/load/load-internal.h"

/* The draws in which an unproven endpoint must come up, and a given one again.
 */
#define ENDPOINTS_SEARCH_DRAWS 2000
#define ENDPOINTS_RETIRED_DRAWS 200
#define ENDPOINTS_PROBE_DRAWS 200000

static int64_t
endpoints_key(const struct load *l, const struct operation *op)
{
    int64_t key;

    return l->o.workload->own == NULL && fields_int(&op->args, "key", &key)
               ? key
               : -1;
}

/* Consecutive keys of a function get consecutive slots. */
static uint64_t
endpoints_id(const struct load *l, const struct operation *op)
{
    uint64_t hash = 0;

    for (const char *c = op->function; *c != '\0'; c++)
        hash = index_hash((struct id128){hash + (unsigned char)*c, 0});
    return hash + (uint64_t)endpoints_key(l, op);
}

static void
endpoints_prove(struct load *l, uint64_t id)
{
    l->endpoints.ids[id % ENDPOINTS_MAX] = id;
    l->endpoints.proven[id % ENDPOINTS_MAX] = load_faults_ended(l) + 1;
}

void
endpoints_observe(struct load *l, const struct operation *op,
                  const struct attempt_result *r)
{
    uint64_t id;

    if (!op->mutation || !l->o.workload->stateless)
        return;
    id = endpoints_id(l, op);
    if (r->kind == EVENT_OK) {
        endpoints_prove(l, id);
    } else if (l->endpoints.ids[id % ENDPOINTS_MAX] == id ||
               r->http_status == LOAD_RATE_LIMITED) {
        l->endpoints.ids[id % ENDPOINTS_MAX] = id;
        l->endpoints.keys[id % ENDPOINTS_MAX] = endpoints_key(l, op);
        l->endpoints.proven[id % ENDPOINTS_MAX] = 0;
    }
}

static bool
endpoints_is_unproven(const struct load *l, uint64_t id)
{
    return id != 0 && l->endpoints.ids[id % ENDPOINTS_MAX] == id &&
           l->endpoints.proven[id % ENDPOINTS_MAX] <= load_faults_ended(l);
}

/* Draws a write of that endpoint, or for the id 0 of any unproven one. */
static bool
endpoints_draw(struct load *l, const struct load_endpoint *wanted,
               unsigned left, struct arena *a, struct workload_step *ret)
{
    struct workload *w = l->o.workload;
    uint64_t id = wanted->id;
    bool found = false;

    w->keeps_keys = true;
    w->wanted_key = wanted->key < 0 ? NULL : &wanted->key;
    while (!found && left-- > 0 && w->broken == NULL) {
        arena_reset(a);
        w->ops->next(w, 0, a, ret);
        found = w->broken == NULL && ret->op.mutation &&
                (id == 0 ? endpoints_is_unproven(l, endpoints_id(l, &ret->op))
                         : endpoints_id(l, &ret->op) == id);
    }
    w->keeps_keys = false;
    w->wanted_key = NULL;
    return found;
}

/* Forgets the endpoints that the workload cannot write to again. */
static bool
endpoints_draw_retired(struct load *l, struct arena *a,
                       struct workload_step *ret)
{
    struct endpoints *all = &l->endpoints;

    for (unsigned i = 0; i < ENDPOINTS_MAX; i++) {
        const struct load_endpoint failed = {.id = all->ids[i],
                                             .key = all->keys[i]};

        if (failed.id == 0 || all->proven[i] != 0)
            continue;
        if (endpoints_draw(l, &failed, ENDPOINTS_RETIRED_DRAWS, a, ret))
            return true;
        all->ids[i] = 0;
    }
    return false;
}

bool
endpoints_find_unproven(struct load *l, struct load_endpoint *ret)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step;
    bool any = false;

    for (unsigned i = 0; i < ENDPOINTS_MAX && !any; i++)
        any = endpoints_is_unproven(l, l->endpoints.ids[i]);
    if (!any || (!endpoints_draw(l, &(struct load_endpoint){.key = -1},
                                 ENDPOINTS_SEARCH_DRAWS, &a, &step) &&
                 !endpoints_draw_retired(l, &a, &step)))
        return false;
    ret->id = endpoints_id(l, &step.op);
    ret->key = endpoints_key(l, &step.op);
    snprintf(ret->function, sizeof(ret->function), "%s", step.op.function);
    return true;
}

int
endpoints_probe(struct load *l, const struct load_endpoint *endpoint,
                unsigned node, enum load_probed *ret, struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step;

    if (!endpoints_draw(l, endpoint, ENDPOINTS_PROBE_DRAWS, &a, &step))
        *ret = PROBE_NO_WRITES;
    else if (load_probe_step(l, &step, true, node, ret, err) < 0)
        return -1;
    if (*ret != PROBE_FAILED)
        endpoints_prove(l, endpoint->id);
    return 0;
}
