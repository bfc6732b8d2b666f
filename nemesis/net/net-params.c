/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parameters of the fabric's faults (docs/reference/FAULTS.md), and what
 * they say of the rule.  Bounds are those within which the proofs can tell the
 * effect from the noise of emulated guests.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/cleanup.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/target.h"
#include "nemesis/net/net-fault.h"

/* Rarer than that, a look of a few seconds would often see none. */
#define NET_SHARE_MIN 0.05
#define NET_SHARE_MAX 0.9

const char *const net_links_names[] = {"nodes", "clients", "all", NULL};
const char *const net_directions[] = {"both", "in", "out", NULL};
static const char *const net_distributions[] = {"constant", "uniform", "normal",
                                                "pareto", NULL};
static const char *const net_traffic[] = {"all", "peer-port", "client-port",
                                          NULL};
static const char *const net_waiting[] = {"deliver", "drop", NULL};

/* From NET_SHAPES on, in the order of enum shape. */
static const char *const net_shapes[] = {
    "isolate",         "group",    "halves",          "one",
    "minority",        "majority", "majorities-ring", "bridge",
    "isolate-primary", "one-way",  "random",          NULL};
static_assert(ARRAY_LEN(net_shapes) == NET_SHAPES + SHAPE_COUNT + 1,
              "each shape has a name");

const struct fault_parameter net_drop_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    NET_PARAMETER_DIRECTION,
    PARAMETER_PEERS,
    {"shape", PARAMETER_WORD, .words = net_shapes, .fallback = "isolate",
     .help = "Each target alone, the targets as a group, or a shape that the "
             "seed draws for 'target: all'."},
    {"traffic", PARAMETER_WORD, .words = net_traffic, .fallback = "all",
     .help = "Only the traffic of that port."},
    {0},
};

const struct fault_parameter net_delay_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    NET_PARAMETER_DIRECTION,
    PARAMETER_PEERS,
    /* Below, pings of emulated guests are no proof; above, TCP gives up. */
    {"delay", PARAMETER_DURATION, .min = 0.05, .max = 2, .required = true,
     .help = "The delay of each frame."},
    {"jitter", PARAMETER_DURATION,
     .help = "The random part of the delay, at most all of it."},
    {"distribution", PARAMETER_WORD, .words = net_distributions,
     .help = "That of the delays. By default uniform with a jitter."},
    {"waiting", PARAMETER_WORD, .words = net_waiting, .fallback = "deliver",
     .help = "What the heal does with frames that are still delayed."},
    {0},
};

const struct fault_parameter net_loss_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    NET_PARAMETER_DIRECTION,
    PARAMETER_PEERS,
    {"loss", PARAMETER_NUMBER, .min = NET_SHARE_MIN, .max = NET_SHARE_MAX,
     .required = true, .help = "The share of frames that are lost."},
    {"burst", PARAMETER_NUMBER, .min = 1, .max = 100,
     .help = "The mean number of frames that are lost in a row."},
    {0},
};

const struct fault_parameter net_duplicate_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    NET_PARAMETER_DIRECTION,
    PARAMETER_PEERS,
    {"duplicate", PARAMETER_NUMBER, .min = NET_SHARE_MIN, .max = NET_SHARE_MAX,
     .required = true, .help = "The share of frames that come twice."},
    {0},
};

const struct fault_parameter net_corrupt_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    NET_PARAMETER_DIRECTION,
    PARAMETER_PEERS,
    {"corrupt", PARAMETER_NUMBER, .min = NET_SHARE_MIN, .max = NET_SHARE_MAX,
     .required = true, .help = "The share of frames with a flipped bit."},
    {"fix_checksums", PARAMETER_FLAG, .fallback = "false",
     .help = "true: only the application can notice."},
    {0},
};

const struct fault_parameter net_reorder_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    NET_PARAMETER_DIRECTION,
    PARAMETER_PEERS,
    {"reorder", PARAMETER_NUMBER, .min = NET_SHARE_MIN, .max = NET_SHARE_MAX,
     .required = true, .help = "The share of frames that are held."},
    /* Twice the interval of pings, so that one held is overtaken; and short
       enough for a round of pings. */
    {"hold", PARAMETER_DURATION, .min = 0.1, .max = 1, .fallback = "200ms",
     .help = "How long they are held."},
    {0},
};

const struct fault_parameter net_rate_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    NET_PARAMETER_DIRECTION,
    PARAMETER_PEERS,
    /* Faster, the pings that show it would fill the socket of a machine. */
    {"rate", PARAMETER_NUMBER, .min = 64e3, .max = 1e6, .required = true,
     .help = "Bits per second."},
    {"queue", PARAMETER_DURATION, .min = 0.01, .max = 2, .fallback = "1s",
     .help = "How long a frame may wait."},
    {0},
};

static int
net_read_shape(const struct fault *f, struct net_fault *n, struct error *err)
{
    n->shape = parameter_word(f, "shape");
    if (n->shape >= NET_SHAPES && n->shape != NET_SHAPES + SHAPE_ONE_WAY &&
        json_object_get(f->params, "direction") != NULL)
        return error_key(err, "direction", "direction: shape %s sets it itself",
                         net_shapes[n->shape]);
    return 0;
}

static int
net_read_drop(const struct fault *f, struct net_fault *n, struct error *err)
{
    static const unsigned links[] = {[NET_PEER_PORT] = NET_LINKS_NODES,
                                     [NET_CLIENT_PORT] = NET_LINKS_CLIENTS};

    if (net_read_shape(f, n, err) < 0)
        return -1;
    n->traffic = parameter_word(f, "traffic");
    if (n->traffic != NET_ALL && n->links_of != links[n->traffic])
        return error_key(err, "traffic", "traffic: %s needs 'links: %s'",
                         net_traffic[n->traffic],
                         net_links_names[links[n->traffic]]);
    n->rule.drop = true;
    n->waiting = 1;
    return 0;
}

static int
net_read_delay(const struct fault *f, struct net_fault *n, struct error *err)
{
    n->rule.delay_ns = parameter_duration_ns(f, "delay");
    n->rule.jitter_ns = parameter_duration_ns(f, "jitter");
    if (n->rule.jitter_ns > n->rule.delay_ns)
        return error_key(err, "jitter", "jitter must not exceed the delay");
    n->waiting = parameter_word(f, "waiting");
    n->rule.distribution = n->rule.jitter_ns > 0 ? LINK_UNIFORM : LINK_CONSTANT;
    if (parameter_is_given(f, "distribution"))
        n->rule.distribution =
            (enum link_distribution)parameter_word(f, "distribution");
    return 0;
}

static int
net_read_corrupt(const struct fault *f, struct net_fault *n, struct error *err)
{
    n->rule.corrupt = parameter_number(f, "corrupt");
    n->rule.fix_checksums = parameter_flag(f, "fix_checksums");
    if (n->rule.fix_checksums && n->links_of != NET_LINKS_NODES)
        return error_set(err, ERROR_CONFIG,
                         "fix_checksums needs 'links: nodes'");
    return 0;
}

static int
net_read_kind(const struct fault *f, struct net_fault *n, struct error *err)
{
    switch (n->kind) {
    case NET_DROP:
        return net_read_drop(f, n, err);
    case NET_DELAY:
        return net_read_delay(f, n, err);
    case NET_LOSS:
        n->rule.loss = parameter_number(f, "loss");
        n->rule.loss_burst = parameter_number(f, "burst");
        return 0;
    case NET_DUPLICATE:
        n->rule.duplicate = parameter_number(f, "duplicate");
        return 0;
    case NET_CORRUPT:
        return net_read_corrupt(f, n, err);
    case NET_REORDER:
        n->rule.reorder = parameter_number(f, "reorder");
        n->rule.hold_ns = parameter_duration_ns(f, "hold");
        return 0;
    case NET_RATE:
        n->rule.rate_bits = (uint64_t)parameter_number(f, "rate");
        n->rule.queue_ns = parameter_duration_ns(f, "queue");
        return 0;
    }
    return error_set(err, ERROR_BUG, "no such fault");
}

int
net_read_links(const struct fault *f, struct net_fault *n, struct error *err)
{
    n->links_of = parameter_word(f, "links");
    if (parameter_find(f->ops, "direction") != NULL)
        n->direction = parameter_word(f, "direction");
    if (target_peers(f->params, &n->peers, err) < 0)
        return -1;
    if (n->links_of != NET_LINKS_NODES && f->world != NULL &&
        cluster_client_host(f->world->cluster, 0) == DIAL_FROM_DRIVER &&
        !f->world->network_gone)
        return error_set(err, ERROR_ENVIRONMENT,
                         "links: clients have no hosts in this network");
    if (n->links_of != NET_LINKS_CLIENTS && f->world != NULL &&
        f->world->cluster->relay != NULL)
        return error_set(err, ERROR_ENVIRONMENT,
                         "links: only those of clients pass through Ordeal");
    return 0;
}

int
net_read(const struct fault *f, struct net_fault *n, struct error *err)
{
    if (net_read_links(f, n, err) < 0 || net_read_kind(f, n, err) < 0)
        return -1;
    if (n->peers != 0 && n->shape >= NET_SHAPES)
        return error_key(err, "peers", "peers: such a shape has none");
    return link_rule_check(&n->rule, err);
}
