/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdlib.h>

#include "base/activity.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/log.h"
#include "deployment/clusters.h"
#include "deployment/deploy.h"
#include "deployment/deployment.h"
#include "deployment/libraries.h"
#include "deployment/monitor.h"
#include "nodes/cluster.h"
#include "nodes/machine.h"
#include "nodes/runtime-dir.h"
#include "systems/downstream/links.h"
#include "systems/program/containers.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "systems/program/workers.h"
#include "vm-images/restore-wire.h"

#define DEPLOYMENT_CONNECT_NS                                                  \
    (120 * NS_PER_S) /* emulated guests, busy host                             \
                      */

static int
deployment_connect(struct deployment *d, struct error *err)
{
    const struct cluster *c = &d->provider.cluster;

    for (unsigned i = 0; i < c->node_count; i++)
        provider_remote(&d->provider, i, &d->remotes[i]);
    for (unsigned i = 0; i < c->node_count; i++)
        if (remote_open(&d->remotes[i],
                        clock_now_ns(d->provider.clock) + DEPLOYMENT_CONNECT_NS,
                        err) < 0)
            return error_wrap(err, "%s", c->nodes[i].name);
    return downstream_open(&d->provider.cluster, d->spec.system, d->harm_path,
                           err);
}

static void
deployment_disconnect(struct deployment *d)
{
    monitor_free(TAKE(d->monitor));
    downstream_close(&d->provider.cluster);
    for (unsigned i = 0; d->has_nodes && i < d->provider.cluster.node_count;
         i++)
        remote_close(&d->remotes[i]);
}

/* A machine has the system's images on its data disk. */
static int
deployment_fetch_images(const struct deployment_spec *s, json_t *params,
                        struct error *err)
{
    struct node_size size;
    unsigned mib;

    if ((!s->no_client && protocol_probe(s->system, err) < 0) ||
        containers_fetch(s->system, false, s->cancelled, &mib, err) < 0)
        return -1;
    if (mib == 0 || (s->provider->traits & NODE_KERNEL) == 0)
        return 0;
    if (provider_node_size(params, &size, err) < 0)
        return -1;
    size.data_disk_mib += mib;
    provider_enlarge_nodes(params, &size);
    return 0;
}

static int
deployment_create(struct deployment *d, struct error *err)
{
    const struct deployment_spec *s = &d->spec;
    uint16_t ports[NODE_PORT_COUNT_MAX + 1];
    json_auto_t *shared = json_object();
    const struct cluster_spec spec = {
        .node_count = s->node_count,
        .run_id = s->id,
        .runtime_dir = d->runtime_dir,
        .packages = s->system->packages,
        .check_image = libraries_check,
        .shared = shared,
        .params = s->system->params,
        .ports = ports,
        .port_count = downstream_dialed_ports(s->system, ports),
        .client_host_count = s->client_count < CLIENT_HOST_COUNT_MAX
                                 ? s->client_count
                                 : CLIENT_HOST_COUNT_MAX,
        .clocks = s->clocks,
        .given_up = s->cancelled,
    };
    json_auto_t *params =
        s->params == NULL ? json_object() : json_copy((json_t *)s->params);

    if (spec.port_count > NODE_PORT_COUNT_MAX)
        return error_set(err, ERROR_CONFIG,
                         "a system with 'downstream' may have at most %d ports",
                         NODE_PORT_COUNT_MAX - 1);
    provider_enlarge_nodes(params, &s->system->size);
    d->harm_path = provider_node_program(s->provider, "ordeal-harm");
    d->workers = protocol_workers(s->system->params);
    if (deployment_fetch_images(s, params, err) < 0 ||
        runtime_dir_create(s->id, d->runtime_dir, err) < 0)
        return -1;
    json_object_set_new(shared, GUEST_SHARED_AGENT,
                        json_string_nocheck(d->harm_path));
    if ((s->provider->traits & NODE_MACHINE) != 0)
        program_list_shared(s->system, shared);
    if (s->placed != NULL)
        s->placed(s->placed_ctx);
    if ((s->name != NULL && clusters_claim(d->runtime_dir, s->name, err) < 0) ||
        provider_open(&d->provider, s->provider, clock_monotonic(), params,
                      err) < 0)
        return -1;
    d->provider_opened = true;
    if (provider_create(&d->provider, &spec, err) < 0)
        return -1;
    d->has_nodes = true;
    return deployment_connect(d, err);
}

int
deployment_provision(struct deployment *d, struct error *err)
{
    struct error why = {0};

    if (deployment_is_reusable(d)) {
        deployment_disconnect(d);
        if (provider_reset(&d->provider, d->spec.cancelled, &why) == 0 &&
            deployment_connect(d, &why) == 0)
            return 0;
        log_warning("reset", "%s, continuing with new nodes", why.text);
    }
    deployment_close(d);
    if (d->spec.cancelled != NULL && d->spec.cancelled())
        return error_set(err, ERROR_ENVIRONMENT, "interrupted");
    return deployment_create(d, err);
}

static int
deployment_put(struct deployment *d, const char *capability, const char *bug,
               uint64_t seed, bool start, struct error *err)
{
    CLEANUP_FREE char *replica =
        provider_node_program(d->spec.provider, "ordeal-replica");
    const struct system_options options = {.bug = bug,
                                           .binary = replica,
                                           .seed = seed,
                                           .capability = capability,
                                           .previous = d->installs_previous};

    return (start ? deploy_start : deploy_install)(
        &d->provider.cluster, d->spec.system, &options, d->remotes,
        d->spec.cancelled, err);
}

int
deployment_install(struct deployment *d, const char *capability,
                   const char *bug, uint64_t seed, struct error *err)
{
    return deployment_put(d, capability, bug, seed, true, err);
}

int
deployment_install_only(struct deployment *d, const char *capability,
                        const char *bug, uint64_t seed, struct error *err)
{
    return deployment_put(d, capability, bug, seed, false, err);
}

int
deployment_wait_ready(struct deployment *d, int64_t timeout_ns,
                      struct error *err)
{
    return deploy_wait_ready(&d->provider.cluster, d->spec.system, d->remotes,
                             d->provider.clock, timeout_ns, d->spec.cancelled,
                             err);
}

node_set
deployment_primaries(const struct deployment *d)
{
    return deploy_primaries(&d->provider.cluster, d->spec.system,
                            MONITOR_STATUS_TIMEOUT_NS);
}

/* A migration ends an idle session without a reset, so that its next call would
 * time out. */
static void
deployment_renew_remotes(struct deployment *d)
{
    for (unsigned i = 0; i < d->provider.cluster.node_count; i++) {
        bool (*given_up)(void) = d->remotes[i].given_up;

        remote_close(&d->remotes[i]);
        provider_remote(&d->provider, i, &d->remotes[i]);
        d->remotes[i].given_up = given_up;
    }
}

int
deployment_collect(struct deployment *d, const char *dir, struct error *err)
{
    const struct cluster *c = &d->provider.cluster;
    node_set running = 0;

    if (dir_make(dir, 0755, err) < 0)
        return -1;
    if (machine_can(&d->provider, MACHINE_MIGRATE))
        deployment_renew_remotes(d);
    for (unsigned i = 0; i < c->node_count; i++) {
        if (machine_is_off(&d->provider, i))
            log_warning("collect", "%s: the VM is off, continuing",
                        c->nodes[i].name);
        else
            running |= (node_set)1 << i;
    }
    deploy_collect(c, d->spec.system, d->remotes, running, dir);
    for (unsigned i = 0; i < c->node_count; i++) {
        CLEANUP_FREE char *own = xasprintf("%s/%s", dir, c->nodes[i].name);
        struct error one = {0};

        if (dir_make(own, 0755, &one) < 0 ||
            provider_collect(&d->provider, i, own, &one) < 0)
            log_warning("collect", "%s, continuing", one.text);
    }
    return 0;
}

void
deployment_close(struct deployment *d)
{
    ACTIVITY("removing the nodes");
    struct error err = {0};
    bool ended = true;

    deployment_disconnect(d);
    if (d->provider_opened) {
        ended = provider_destroy(&d->provider, &err) == 0;
        if (!ended)
            log_warning("teardown", "%s: 'ordeal recover' will try again",
                        err.text);
        provider_close(&d->provider);
    }
    /* What is left is found by its directory. */
    if (ended && d->runtime_dir[0] != '\0' &&
        runtime_dir_remove(d->runtime_dir, &err) < 0)
        log_warning("teardown", "%s, continuing", err.text);
    workers_put(d->workers);
    free(d->harm_path);
    *d = (struct deployment){.spec = d->spec};
}

const char *
deployment_provider_wanted(void)
{
    const char *name = getenv("ORDEAL_PROVIDER");

    return name != NULL && name[0] != '\0' ? name : NULL;
}
