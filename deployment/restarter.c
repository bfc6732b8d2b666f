/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure modes: a node that cannot be reached is asked again, until its
 * supervisor knows another process than the one that exited.
 */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/json-get.h"
#include "base/log.h"
#include "deployment/restarter.h"

/* Also the shortest time between the starts of a crash loop. */
#define RESTART_POLL_NS (200 * NS_PER_MS)
#define RESTART_ASK_NS (5 * NS_PER_S)

struct restarter {
    const struct system *system;
    const struct cluster *cluster;
    struct remote remotes[NODE_COUNT_MAX];
    atomic_int exited[NODE_COUNT_MAX][SYSTEM_SERVICES_MAX]; /* pids, or 0 */
    atomic_bool stopping;
    pthread_t thread;
};

/* Returns false if it has to be tried again. */
static bool
restarter_try(const struct system_node *n, int pid)
{
    const char *const argv[] = {"svc", "status", n->service->name, NULL};
    const struct exec_options options = {.timeout_ns = RESTART_ASK_NS};
    const char *node = n->cluster->nodes[n->index].name;
    CLEANUP(exec_result_release) struct exec_result result;
    json_auto_t *status = NULL;
    struct error err = {0};

    exec_result_init(&result);
    if (remote_exec(n->remote, argv, &options, &result, &err) < 0)
        return false;
    status = json_loads(buf_text(&result.out), 0, NULL);
    if (json_get_int(status, "pid") != pid)
        return status != NULL;
    if (!json_get_is(status, "state", "exited")) /* children are still ending */
        return false;
    if (system_start(n, &err) < 0)
        log_warning("restart", "%s: %s, continuing", node, err.text);
    else
        log_info("restart", "%s: %s exited by design and was restarted", node,
                 n->service->name);
    return true;
}

static void
restarter_visit(struct restarter *r, unsigned node)
{
    struct system_node n = system_node(r->system, r->cluster, node, r->remotes);

    for (unsigned i = 0; i < n.system->service_count; i++) {
        int pid = atomic_load(&r->exited[node][i]);

        n.service = &n.system->services[i];
        if (pid != 0 && restarter_try(&n, pid))
            atomic_compare_exchange_strong(&r->exited[node][i], &pid, 0);
    }
}

static void *
restarter_main(void *arg)
{
    struct restarter *r = arg;

    while (!atomic_load(&r->stopping)) {
        for (unsigned i = 0; i < r->cluster->node_count; i++)
            restarter_visit(r, i);
        clock_sleep_ns(clock_monotonic(), RESTART_POLL_NS);
    }
    return NULL;
}

void
restarter_wake(struct restarter *r, unsigned node,
               const struct service *service, int pid)
{
    atomic_store(
        &r->exited[node][service - system_at(r->system, node)->services], pid);
}

struct restarter *
restarter_start(struct provider *provider, const struct system *system)
{
    struct restarter *r = xcalloc(1, sizeof(*r));

    r->system = system;
    r->cluster = &provider->cluster;
    for (unsigned i = 0; i < r->cluster->node_count; i++)
        provider_remote(provider, i, &r->remotes[i]);
    if (pthread_create(&r->thread, NULL, restarter_main, r) != 0)
        assert(!"cannot start a thread");
    return r;
}

void
restarter_stop(struct restarter *r)
{
    if (r == NULL)
        return;
    atomic_store(&r->stopping, true);
    pthread_join(r->thread, NULL);
    for (unsigned i = 0; i < r->cluster->node_count; i++)
        remote_close(&r->remotes[i]);
    free(r);
}
