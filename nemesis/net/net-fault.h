/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the faults of the fabric share (nemesis/net/net-*.c only): one rule
 * on links of the switch or of the relay, from its parameters to its proofs.
 *
 * Stations are the nodes and the hosts of clients, as in nemesis/node/probe.h,
 * and number i is port i of the switch.
 */
#ifndef ORDEAL_NEMESIS_NET_FAULT_H
#define ORDEAL_NEMESIS_NET_FAULT_H

#include "devices/fabric/shape.h"
#include "devices/fabric/switch.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/node/probe.h"

enum net_kind {
    NET_DROP,
    NET_DELAY,
    NET_LOSS,
    NET_DUPLICATE,
    NET_CORRUPT,
    NET_REORDER,
    NET_RATE,
};

/* Which links a rule may lie on. */
enum net_links {
    NET_LINKS_NODES,   /* between nodes */
    NET_LINKS_CLIENTS, /* between nodes and hosts of clients */
    NET_LINKS_ALL,
};

enum net_shape {
    NET_ISOLATE, /* each target from every other station */
    NET_GROUP,   /* the targets from the rest */
    NET_SHAPES,  /* from here on: enum shape, drawn from the fault's seed */
};

enum net_direction { NET_BOTH, NET_IN, NET_OUT };
enum net_traffic { NET_ALL, NET_PEER_PORT, NET_CLIENT_PORT };

/* What a node saw of another station in one round of pings. */
struct net_ping {
    bool answered; /* by the node that pings: the rest is set */
    unsigned sent, received, duplicates;
    unsigned overtaken; /* answers that came after a later one */
    double min_ms, average_ms;
};

struct net_fault {
    enum net_kind kind;
    unsigned links_of, shape, direction, traffic, waiting;
    node_set peers; /* only links with these; 0: with all */
    struct link_rule rule;
    struct link_set links; /* once injected */
    unsigned id;           /* 0: not injected */
    struct probe_stirring stirring;
    struct link_rule_stats before[STATION_COUNT_MAX][STATION_COUNT_MAX];
    struct net_ping pings[NODE_COUNT_MAX][STATION_COUNT_MAX];
    /* The same without the fault: busy guests take tens of ms. */
    struct net_ping usual[NODE_COUNT_MAX][STATION_COUNT_MAX];
    /* Bytes of an echo that came back changed, and that did not come. */
    struct net_echo {
        bool answered;
        unsigned received, changed;
    } echoes[NODE_COUNT_MAX][NODE_COUNT_MAX];
};

/* ---- net-faults.c ---- */

bool net_available(const struct fault_world *w);
int net_heal(struct fault *f, struct error *err);
bool net_drops(const struct fault *f, unsigned from, unsigned to);
bool net_rule_present(const struct fault *f, const struct net_fault *n);

/* ---- net-relay.c ---- */

bool net_spares_nodes(const json_t *params); /* fault_ops.spares_nodes */
/* Counts the relay's host of clients too. */
unsigned net_link_end_count(const struct cluster *c);

/* Puts n->rule on n->links, and sets n->id. */
int net_rule_add(const struct fault *f, struct net_fault *n, struct error *err);
void net_rule_remove(const struct fault *f, const struct net_fault *n);
/* Returns false if the rule does not lie on that link. */
bool net_rule_stats(const struct fault *f, unsigned from, unsigned to,
                    struct link_rule_stats *ret);

/* Dials as a client over the links that a net-drop cuts, or has cut. */
int net_relay_probe(struct fault *f, enum proof *ret, struct error *err);

/* ---- net-params.c ---- */

/* Reads "links", "direction" and "peers"; absent ones keep their values. */
int net_read_links(const struct fault *f, struct net_fault *n,
                   struct error *err);

/* Fills what the fault's params say.  ERROR_CONFIG. */
int net_read(const struct fault *f, struct net_fault *n, struct error *err);

/* ---- net-links.c ---- */

/* Sets n->links from targets, shape and seed. */
int net_choose_links(const struct fault *f, struct net_fault *n,
                     struct error *err);

/* ---- net-pings.c ---- */

/* Each node pings each station that shares a link with it. */
int net_ping_all(struct fault *f, bool few, struct error *err);

/* A round without the fault, for what is compared with it. */
int net_measure_usual(struct fault *f, struct error *err);

/* Compares the last round with the rule; writes it into the evidence. */
enum proof net_judge_pings(struct fault *f, bool healed);

/* Everything was answered: a rule for one port leaves pings alone. */
enum proof net_judge_rest(struct fault *f);

/* How many pings of how many bytes wait for each other at 'rate_bits'. */
#define NET_RATE_PING_BYTES 1372
unsigned net_rate_pings(uint64_t rate_bits);

/* ---- net-echo.c ---- */

/* Each node sends bytes to each other, which sends them back. */
int net_echo_all(struct fault *f, struct error *err);
enum proof net_judge_echoes(struct fault *f, bool healed);

/* Draws the shape among the fault's targets, which must be all nodes, or those
 * of a role or a shard. The nodes and the primary of 'in' are filled here. */
int net_draw_shape(const struct fault *f, enum shape shape,
                   struct shape_input in, struct link_set *ret,
                   struct error *err);

/* The parameters that choose links. The words are in the order of the enums. */
extern const char *const net_links_names[], *const net_directions[];
#define NET_PARAMETER_LINKS(usual)                                             \
    {                                                                          \
        "links", PARAMETER_WORD,                                               \
            .words = net_links_names, .fallback = usual,                       \
            .help =                                                            \
                "The links that it hits: between nodes, to clients, or both."  \
    }
#define NET_PARAMETER_DIRECTION                                                \
    {                                                                          \
        "direction", PARAMETER_WORD,                                           \
            .words = net_directions, .fallback = "both",                       \
            .help = "Towards the targets, or from them."                       \
    }

extern const struct fault_parameter net_drop_parameters[],
    net_delay_parameters[], net_loss_parameters[], net_duplicate_parameters[],
    net_corrupt_parameters[], net_reorder_parameters[], net_rate_parameters[];

#endif
