/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The links of a rule: around the targets, or a shape of all nodes that is
 * drawn from the fault's seed.
 */
#include "config.h"

#include <string.h>

#include "nemesis/fault/view.h"
#include "nemesis/net/net-fault.h"

/* Whether a link is one of those that were asked for. */
static bool
net_is_link(const struct fault *f, const struct net_fault *n, unsigned from,
            unsigned to)
{
    unsigned nodes = f->world->cluster->node_count;
    node_set helpers =
        node_set_all(nodes) & ~layout_targets(&f->world->system->layout, nodes);
    bool client = from >= nodes || to >= nodes;

    return probe_is_pair(f->world->cluster, from, to) &&
           !node_set_has(helpers, from) && !node_set_has(helpers, to) &&
           (n->links_of == NET_LINKS_ALL ||
            client == (n->links_of == NET_LINKS_CLIENTS));
}

static void
net_add_targets(const struct fault *f, struct net_fault *n)
{
    unsigned nodes = f->world->cluster->node_count;
    unsigned count = net_link_end_count(f->world->cluster);

    for (unsigned target = 0; target < nodes; target++)
        for (unsigned peer = 0; peer < count; peer++) {
            bool other = peer < nodes && f->targets >> peer & 1;

            if (n->peers != 0 && (peer >= nodes || !(n->peers >> peer & 1)))
                continue;
            if (!(f->targets >> target & 1) || (n->shape == NET_GROUP && other))
                continue;
            if (n->direction != NET_OUT && net_is_link(f, n, peer, target))
                link_set_add(&n->links, peer, target);
            if (n->direction != NET_IN && net_is_link(f, n, target, peer))
                link_set_add(&n->links, target, peer);
        }
}

/* Returns the station at a place among the targets and the clients. */
static unsigned
net_station_at(const struct fault *f, unsigned place)
{
    unsigned count = node_set_count(f->targets);

    return place < count ? node_set_at(f->targets, place)
                         : f->world->cluster->node_count + place - count;
}

/* Who is primary is asked when the shape wants to know. */
int
net_draw_shape(const struct fault *f, enum shape shape, struct shape_input in,
               struct link_set *ret, struct error *err)
{
    const struct fault_world *w = f->world;
    struct target_view view = {.primary = -1};
    struct link_set drawn;
    node_set primaries;

    if (w->view != NULL)
        view_get(w->view, &view);
    if (f->targets != node_set_all(w->cluster->node_count) &&
        w->system->parts == NULL && view.named == 0)
        return error_set(err, ERROR_CONFIG, "shape %s needs 'target: all'",
                         shape_name(shape));
    if (shape == SHAPE_ISOLATE_PRIMARY)
        target_look(w, &view);
    primaries =
        shape == SHAPE_ISOLATE_PRIMARY ? view.primaries & f->targets : 0;
    in.node_count = node_set_count(f->targets);
    in.primary =
        primaries == 0
            ? SHAPE_NO_PRIMARY
            : (int)node_set_count(
                  f->targets & node_set_all(node_set_at(primaries, f->seed)));
    if (shape_links(shape, &in, &drawn, err) < 0)
        return -1;
    *ret = (struct link_set){{0}};
    for (unsigned a = 0; a < in.node_count + in.client_count; a++)
        for (unsigned b = 0; b < in.node_count + in.client_count; b++)
            if (link_set_has(&drawn, a, b))
                link_set_add(ret, net_station_at(f, a), net_station_at(f, b));
    return 0;
}

static int
net_add_shape(const struct fault *f, struct net_fault *n, struct error *err)
{
    enum shape shape = (enum shape)(n->shape - NET_SHAPES);
    const struct cluster *c = f->world->cluster;
    struct shape_input in = {
        .seed = f->seed,
        .client_count = net_link_end_count(c) - c->node_count,
        .with_clients = n->links_of != NET_LINKS_NODES,
        .direction = n->direction == NET_IN    ? SHAPE_IN
                     : n->direction == NET_OUT ? SHAPE_OUT
                                               : SHAPE_FROM_SEED};
    struct link_set all;

    if (net_draw_shape(f, shape, in, &all, err) < 0)
        return -1;
    for (unsigned from = 0; from < net_link_end_count(c); from++)
        for (unsigned to = 0; to < net_link_end_count(c); to++)
            if (link_set_has(&all, from, to) && net_is_link(f, n, from, to))
                link_set_add(&n->links, from, to);
    return 0;
}

int
net_choose_links(const struct fault *f, struct net_fault *n, struct error *err)
{
    memset(&n->links, 0, sizeof(n->links));
    if (n->shape < NET_SHAPES)
        net_add_targets(f, n);
    else if (net_add_shape(f, n, err) < 0)
        return -1;
    if (link_set_count(&n->links) > 0)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "%s: there is no such link in this shape",
                     n->shape < NET_SHAPES
                         ? "targets"
                         : shape_name((enum shape)(n->shape - NET_SHAPES)));
}
