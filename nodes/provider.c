/* SPDX-License-Identifier: Apache-2.0 */
/* The checks around every provider. */
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/signals.h"
#include "nodes/cluster.h"

int
provider_open(struct provider *p, const struct provider_ops *ops,
              struct clock *clock, const json_t *params, struct error *err)
{
    json_t *defaults = json_object();
    int rc;

    assert(ops != NULL && clock != NULL);
    memset(p, 0, sizeof(*p));
    p->ops = ops;
    p->clock = clock;
    rc = ops->open(p, params == NULL ? defaults : params, err);
    json_decref(defaults);
    return rc < 0 ? error_wrap(err, "provider '%s'", ops->name) : 0;
}

int
provider_create(struct provider *p, const struct cluster_spec *spec,
                struct error *err)
{
    assert(spec->node_count >= 1 && spec->node_count <= NODE_COUNT_MAX);
    assert(spec->port_count <= NODE_PORT_COUNT_MAX);
    assert(spec->runtime_dir != NULL && spec->runtime_dir[0] == '/');
    assert(strlen(spec->runtime_dir) < sizeof(p->cluster.runtime_dir));
    assert(spec->run_id != NULL && spec->run_id[0] != '\0');
    assert(strlen(spec->run_id) < sizeof(p->cluster.run_id));
    cluster_release(&p->cluster);
    snprintf(p->cluster.runtime_dir, sizeof(p->cluster.runtime_dir), "%s",
             spec->runtime_dir);
    snprintf(p->cluster.run_id, sizeof(p->cluster.run_id), "%s", spec->run_id);
    if (p->ops->create(p, spec, err) < 0) {
        cluster_release(&p->cluster);
        return error_wrap(err, "provider '%s': create", p->ops->name);
    }
    assert(p->cluster.node_count == spec->node_count);
    assert(p->cluster.dialer != NULL);
    cluster_may_keep(&p->cluster);
    return 0;
}

void
provider_remote(struct provider *p, unsigned node, struct remote *ret)
{
    struct endpoint endpoint = p->cluster.nodes[node].endpoint;

    assert(node < p->cluster.node_count);
    endpoint.dialer = p->cluster.dialer;
    endpoint.index = node;
    remote_init(ret, p->ops->remote, &endpoint, p->clock);
    ret->given_up = signals_abandoned;
}

int
provider_power_off(struct provider *p, unsigned node, struct error *err)
{
    assert(node < NODE_COUNT_MAX);
    if (p->ops->power_off(p, node, err) < 0)
        return error_wrap(err, "node n%u: power off", node + 1);
    return 0;
}

int
provider_power_on(struct provider *p, unsigned node, struct error *err)
{
    assert(node < NODE_COUNT_MAX);
    if (p->ops->power_on(p, node, err) < 0)
        return error_wrap(err, "node n%u: power on", node + 1);
    return 0;
}

struct fabric_switch *
provider_fabric(struct provider *p)
{
    return p->ops->fabric == NULL ? NULL : p->ops->fabric(p);
}

int
provider_collect(struct provider *p, unsigned node, const char *dir,
                 struct error *err)
{
    int result;

    assert(node < p->cluster.node_count);
    result = p->ops->collect == NULL ? 0 : p->ops->collect(p, node, dir, err);
    if (provider_trim_console(dir, err) < 0 || result < 0)
        return error_wrap(err, "%s: collect", p->cluster.nodes[node].name);
    return 0;
}

int
provider_wake(struct provider *p, unsigned node, struct error *err)
{
    assert(node < p->cluster.node_count);
    if (p->ops->wake != NULL && p->ops->wake(p, node, err) < 0)
        return error_wrap(err, "%s: wake", p->cluster.nodes[node].name);
    return 0;
}

json_t *
provider_facts(struct provider *p)
{
    return p->state == NULL || p->ops->facts == NULL ? json_object()
                                                     : p->ops->facts(p);
}

int
provider_destroy(struct provider *p, struct error *err)
{
    cluster_end_kept(&p->cluster);
    if (p->ops->destroy(p, err) < 0)
        return error_wrap(err, "provider '%s': destroy", p->ops->name);
    return 0;
}

void
provider_close(struct provider *p)
{
    if (p->ops != NULL && p->state != NULL)
        p->ops->close(p);
    p->state = NULL;
    cluster_release(&p->cluster);
}
