/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The workload's setup, and the wait for readiness. An open port does not mean
 * that a service is ready: it may warm up, or be a proxy without its backend.
 *
 * The reads of that wait are not recorded. They come before the state that the
 * models expect, and an indeterminate drain would excuse any lost message. Nor
 * are the HTTP setup requests that count the resources.
 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/log.h"
#include "harness/load/load-internal.h"
#include "systems/program/requests.h"

/* Of one step, beside those that the system was not ready for. It counts for
 * each node, since all but one may refuse. */
#define SETUP_TRIES_MAX 3

/* Before the first fault a slow answer is not a failure, and an indeterminate
 * write that must not be sent again would end the run. */
static int64_t
load_setup_timeout_ns(struct load *l, const struct operation *op,
                      int64_t deadline_ns)
{
    int64_t ns = MAX(LOAD_SETUP_ATTEMPT_NS, (deadline_ns - load_now(l)) / 2);

    return (window_covers(l, op) && !window_is_short(l)) ||
                   l->o.attempt_timeout_ns > ns
               ? 0
               : ns;
}

/* They began at the same time; the last is the one that sets up. */
static void
load_prepare_clients(struct load *l)
{
    for (unsigned i = 0; i <= l->o.client_count; i++) {
        struct client *client = l->clients[i].client;

        if (client->ops->prepare != NULL && !load_halted(l))
            client->ops->prepare(client);
    }
}

/* Returns whether the attempt says that a later one may succeed. */
static bool
setup_is_early(const struct attempt_result *r)
{
    int status = r->http_status;

    if (r->kind == EVENT_OK || r->misread)
        return false;
    if (status == 0)
        return r->kind == EVENT_FAIL && r->again;
    return status >= 500 || status == 408 || status == 425 || status == 429;
}

/* A client program may call any error indeterminate, and a read costs nothing.
 * Ordeal's errors about the program itself begin with "client_". */
static bool
setup_read_is_early(const struct attempt_result *r)
{
    return setup_is_early(r) ||
           (r->kind == EVENT_UNKNOWN && r->http_status == 0 && !r->misread &&
            strncmp(r->error ?: "", "client_", strlen("client_")) != 0);
}

/* Returns false if there is no time for another attempt. */
static bool
setup_pause(struct load_client *c, unsigned round, int64_t deadline_ns)
{
    clock_sleep_ns(c->load->o.clock, load_backoff(c, round));
    return !load_halted(c->load) && load_now(c->load) < deadline_ns;
}

/* Waits until the first final read of a stock workload is served. With
 * 'drains_only', other reads are left to load_sweep(). */
static void
setup_await_read(struct load_client *c, bool drains_only, int64_t deadline_ns)
{
    struct load *l = c->load;
    struct workload *w = l->o.workload;
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step;
    struct attempt_result r;
    unsigned cursor = 0, round = 0;

    if (w->own != NULL || w->ops->sweep == NULL ||
        !w->ops->sweep(w, &cursor, &a, &step) ||
        (drains_only && !load_is_drain(l, &step.op)))
        return;
    do
        c->client->ops->invoke(c->client, &step.op,
                               node_set_at(l->nodes, round),
                               l->o.attempt_timeout_ns, &a, &r);
    while (setup_read_is_early(&r) && setup_pause(c, round++, deadline_ns));
}

/* Sends the HTTP setup requests of a resource, until they are answered. */
static struct attempt_result
setup_try_resource(struct load_client *c, int64_t resource, int64_t deadline_ns,
                   struct arena *a)
{
    struct load *l = c->load;
    struct operation op = {.function = REQUESTS_SETUP};
    struct attempt_result r;
    unsigned round = 0;

    fields_set_int(a, &op.args, "resource", resource);
    do
        c->client->ops->invoke(c->client, &op, node_set_at(l->nodes, round),
                               LOAD_SETUP_ATTEMPT_NS, a, &r);
    while (setup_is_early(&r) && setup_pause(c, round++, deadline_ns));
    return r;
}

/* Where setup requests look up the ids of resources, the system may have fewer
 * than the workload assumes. Bisects for the first that is rejected. Any other
 * trouble is left to the sequential exchange. */
static void
setup_count_resources(struct load_client *c, int64_t deadline_ns)
{
    struct load *l = c->load;
    struct workload *w = l->o.workload;
    CLEANUP(arena_release) struct arena a = {0};
    int64_t found = 0, missing = w->resources;
    const char *why = NULL;

    if (w->resources < 2 ||
        !requests_set_up_each(l->o.system->params, "resource") ||
        setup_try_resource(c, 0, deadline_ns, &a).kind != EVENT_OK)
        return;
    for (int64_t at = missing - 1; at > found; at = (found + missing) / 2) {
        struct attempt_result r = setup_try_resource(c, at, deadline_ns, &a);

        if (r.kind == EVENT_OK) {
            found = at;
        } else if (r.misread) {
            missing = at;
            why = r.error;
        } else {
            return;
        }
    }
    if (why == NULL)
        return;
    log_message(w->keys_stated ? LOG_WARNING : LOG_INFO, "load",
                "'keys' is %" PRId64 " instead of %" PRId64
                ", because resource %" PRId64 " does not exist: %s",
                missing, w->resources, missing, why);
    w->ops->limit_resources(w, missing);
}

/* A workload without reads waits with the first steps of its first client. */
static int
setup_await_step(struct load *l, int64_t deadline_ns, struct error *err)
{
    struct workload *w = l->o.workload;
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step;
    struct load_request request = {.step = &step};
    struct load_answer answer;

    do {
        w->ops->next(w, 0, &a, &step);
        if (load_send(l, &request, &answer, err) < 0)
            return -1;
    } while (setup_is_early(&answer.result) &&
             setup_pause(&l->clients[0], request.node++, deadline_ns));
    load_leave(&l->clients[0]);
    return 0;
}

/* An indeterminate or failed step stays so, and is followed by a new operation.
 * A user's step may not bear that, unless the system was not ready for it. */
static int
setup_deliver(struct load_client *c, struct workload_step *step,
              int64_t deadline_ns, struct error *err)
{
    struct load *l = c->load;
    struct workload *w = l->o.workload;
    unsigned left =
        w->own == NULL ? SETUP_TRIES_MAX * node_set_count(l->nodes) : 1;

    for (unsigned round = 0;; round++) {
        struct delivery p = {
            .by = c,
            .op = &step->op,
            .route = ROUTE_PRIMARY,
            .until_ns = deadline_ns,
            .timeout_ns = load_setup_timeout_ns(l, &step->op, deadline_ns),
            .mark = window_open(c, &step->op)};
        enum ending ending = load_deliver(&p);

        if (ending == ENDING_RECORDED) {
            atomic_fetch_add(&l->operations, 1);
            load_tell_workload(l, 0, &step->op, &p.result);
            return 0;
        }
        if (load_check(l, err) < 0)
            return -1;
        left -= ending == ENDING_REFUSED || !setup_is_early(&p.result);
        if (left == 0 || !setup_pause(c, round, deadline_ns))
            return error_set(err, ERROR_TRANSIENT,
                             "setup: '%s' did not succeed (last error: %s)",
                             step->op.function, p.result.error ?: "none");
        if (ending == ENDING_OPEN)
            load_note_unresolvable(l, &step->op);
        c->process = load_fresh_process(l);
        setup_await_read(c, false, (load_now(l) + deadline_ns) / 2);
        if (w->ops->setup_again != NULL) {
            w->ops->setup_again(w);
            w->ops->setup(w, &c->arena, step);
        } else if (step->op.mutation) {
            step->op.id.lo = rng_u64(&c->rng);
        }
    }
}

int
load_setup(struct load *l, int64_t deadline_ns, struct error *err)
{
    struct load_client *c = &l->clients[l->o.client_count];
    struct workload *w = l->o.workload;
    struct workload_step step;

    load_prepare_clients(l);
    setup_count_resources(c, (load_now(l) + deadline_ns) / 2);
    for (; w->ops->setup(w, &c->arena, &step); arena_reset(&c->arena))
        if (setup_deliver(c, &step, deadline_ns, err) < 0)
            return -1;
    if (l->operations > 0)
        return 0;
    if (w->ops->sweep == NULL && (w->stateless || w->holds_locks))
        return setup_await_step(l, deadline_ns, err);
    setup_await_read(c, true, deadline_ns);
    return 0;
}
