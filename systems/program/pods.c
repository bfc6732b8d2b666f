/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <poll.h>

#include "base/json-get.h"
#include "systems/kubelet/pod.h"
#include "systems/program/pods.h"
#include "systems/program/program.h"

constexpr int64_t PODS_ASK_NS = 500 * NS_PER_MS;

struct pods_client {
    struct client base;
    struct client *inner;
    const struct cluster *cluster;
    node_set pods, unready;
    int64_t until_ns[NODE_COUNT_MAX]; /* when it has to ask again */
};

bool
pods_is_kubelet(const struct system *part, const struct service *service)
{
    return json_get_bool(program_service_keys(part, service), "kubelet");
}

node_set
pods_find(const struct system *s, const struct cluster *c)
{
    node_set pods = 0;

    for (unsigned n = 0; n < c->node_count; n++) {
        const struct system *part = system_at(s, n);

        for (unsigned i = 1; i < part->service_count; i++)
            if (pods_is_kubelet(part, &part->services[i]))
                pods |= (node_set)1 << n;
    }
    return pods;
}

static enum dial_outcome
pods_ask(const struct cluster *c, unsigned node)
{
    int64_t timeout_ns = system_patience_ns(c, PODS_ASK_NS);
    struct dial_answer answer = {.fd = -1};
    CLEANUP_CLOSE int fd = -1;
    char state;

    if (dial(c->dialer, node, KUBELET_READY_PORT, DIAL_FROM_DRIVER, timeout_ns,
             &answer, &(struct error){}) < 0)
        return DIAL_SILENT;
    if (answer.outcome != DIAL_CONNECTED)
        return answer.outcome;
    fd = answer.fd;
    if (answer.trusted)
        return DIAL_CONNECTED;
    if (poll(&(struct pollfd){fd, POLLIN, 0}, 1,
             (int)(timeout_ns / NS_PER_MS)) != 1)
        return DIAL_SILENT;
    return read(fd, &state, 1) == 1 ? DIAL_CONNECTED : DIAL_REFUSED;
}

static bool
pods_admits(struct pods_client *r, unsigned node)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());

    if (node_set_has(r->pods, node) && now_ns >= r->until_ns[node])
        switch (pods_ask(r->cluster, node)) {
        case DIAL_CONNECTED:
            r->unready &= ~((node_set)1 << node);
            r->until_ns[node] = now_ns + KUBELET_LEASE_NS;
            break;
        case DIAL_REFUSED:
            r->unready |= (node_set)1 << node;
            break;
        case DIAL_SILENT:
            r->until_ns[node] =
                clock_now_ns(clock_monotonic()) + KUBELET_LEASE_NS;
            break;
        }
    return !node_set_has(r->unready, node);
}

/* Returns the inner client, with the settings that the load has given ours. */
static struct client *
pods_inner(struct client *c)
{
    struct client *inner = ((struct pods_client *)c)->inner;
    const struct client_ops *ops = inner->ops;

    *inner = *c;
    inner->ops = ops;
    return inner;
}

static void
pods_prepare(struct client *c)
{
    struct client *inner = pods_inner(c);

    if (inner->ops->prepare != nullptr)
        inner->ops->prepare(inner);
}

static void
pods_invoke(struct client *c, const struct operation *op, unsigned node,
            int64_t timeout_ns, struct arena *a, struct attempt_result *ret)
{
    struct client *inner = pods_inner(c);

    if (pods_admits((struct pods_client *)c, node))
        inner->ops->invoke(inner, op, node, timeout_ns, a, ret);
    else
        *ret = (struct attempt_result){.kind = EVENT_FAIL,
                                       .error = "not_ready",
                                       .again = true,
                                       .redirect = -1};
}

static bool
pods_renumber(struct client *c, uint64_t client_id)
{
    struct client *inner = pods_inner(c);

    return inner->ops->renumber != nullptr &&
           inner->ops->renumber(inner, client_id);
}

static void
pods_free(struct client *c)
{
    struct client *inner = pods_inner(c);

    inner->ops->free(inner);
    free(c);
}

struct client *
pods_wrap_client(struct client *inner, const struct system *s,
                 const struct cluster *c)
{
    static const struct client_ops ops = {.prepare = pods_prepare,
                                          .invoke = pods_invoke,
                                          .renumber = pods_renumber,
                                          .free = pods_free};
    struct pods_client *r;
    node_set pods = inner == nullptr ? 0 : pods_find(s, c);

    if (pods == 0)
        return inner;
    r = xcalloc(1, sizeof(*r));
    *r = (struct pods_client){
        .base = *inner, .inner = inner, .cluster = c, .pods = pods};
    r->base.ops = &ops;
    return &r->base;
}
