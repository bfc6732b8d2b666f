/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdlib.h>

#include "harness/base/arena.h"
#include "harness/base/file.h"
#include "harness/base/log.h"
#include "harness/deployment/clusters.h"
#include "harness/deployment/site.h"
#include "harness/provider/cluster.h"
#include "harness/provider/runtime-dir.h"

#define SITE_OPEN_TIMEOUT_NS (120 * NS_PER_S) /* emulated guests, busy host */

static int
site_connect(struct site *s, struct error *err)
{
    const struct cluster *c = &s->provider.cluster;

    for (unsigned i = 0; i < c->node_count; i++)
        provider_remote(&s->provider, i, &s->remotes[i]);
    for (unsigned i = 0; i < c->node_count; i++)
        if (remote_open(&s->remotes[i],
                        clock_now_ns(s->clock) + SITE_OPEN_TIMEOUT_NS, err) < 0)
            return error_wrap(err, "%s", c->nodes[i].name);
    return 0;
}

int
site_open(struct site *s, const struct site_options *o, struct clock *clock,
          struct error *err)
{
    struct cluster_spec spec = {
        .node_count = o->node_count,
        .run_id = o->run_id,
        .packages = o->system->packages,
        .ports = o->system->ports,
        .port_count = o->system->port_count,
        .client_host_count = o->client_count < CLIENT_HOST_COUNT_MAX
                                 ? o->client_count
                                 : CLIENT_HOST_COUNT_MAX,
        .clocks = o->clocks,
        .given_up = o->given_up,
    };

    json_auto_t *params =
        o->params == NULL ? json_object() : json_copy((json_t *)o->params);

    provider_enlarge_nodes(params, &o->system->size);
    s->clock = clock;
    if (runtime_dir_create(o->run_id, s->runtime_dir, err) < 0)
        return -1;
    if (o->name != NULL && clusters_claim(s->runtime_dir, o->name, err) < 0)
        return -1;
    spec.runtime_dir = s->runtime_dir;
    if (provider_open(&s->provider, o->provider, clock, params, err) < 0)
        return -1;
    s->provider_opened = true;
    if (provider_create(&s->provider, &spec, err) < 0)
        return -1;
    s->cluster_made = true;
    return site_connect(s, err);
}

void
site_close(struct site *s)
{
    struct error err = {0};
    bool ended = true;

    for (unsigned i = 0; s->cluster_made && i < s->provider.cluster.node_count;
         i++)
        remote_close(&s->remotes[i]);
    if (s->provider_opened) {
        ended = provider_destroy(&s->provider, &err) == 0;
        if (!ended)
            log_warning("teardown", "%s: 'ordeal recover' will try again",
                        err.text);
        provider_close(&s->provider);
    }
    /* What is left is found by its directory. */
    if (ended && s->runtime_dir[0] != '\0' &&
        dir_remove(s->runtime_dir, &err) < 0)
        log_warning("teardown", "%s, continuing", err.text);
    s->runtime_dir[0] = '\0';
    s->provider_opened = s->cluster_made = false;
}

const char *
site_provider_wanted(void)
{
    const char *name = getenv("ORDEAL_PROVIDER");

    return name != NULL && name[0] != '\0' ? name : NULL;
}
