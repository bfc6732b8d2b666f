/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Pairwise probes of the cluster network.  Stations are the nodes and, behind
 * them, the hosts of clients, numbered as the ports of the switch.  Each opens
 * a new TCP connection to each other (clients to no other client): nodes to
 * nodes on the system's own peer port, all others on its clients' port.  An
 * answer of any kind, also a refusal, shows that packets pass in both
 * directions; silence shows that they do not in at least one.
 *
 * Threads: one thread per node inside; each uses that node's remote only.
 */
#ifndef ORDEAL_NEMESIS_NODE_PROBE_H
#define ORDEAL_NEMESIS_NODE_PROBE_H

#include "nemesis/fault/fault.h"
#include "nemesis/node/guest.h"

enum probe_result {
    PROBE_UNKNOWN, /* no such route, no answer we understand */
    PROBE_OPEN,
    PROBE_CUT, /* no answer for a second */
};
const char *probe_name(enum probe_result result);

#define PROBE_PAIR_NAME_MAX (2 * STATION_NAME_MAX)

struct probe_matrix {
    /* [from][to]; of two hosts of clients always unknown. */
    enum probe_result result[STATION_COUNT_MAX][STATION_COUNT_MAX];
};

unsigned probe_station_count(const struct cluster *c);
/* Whether there is anything to ask: not from a station to itself, not between
 * hosts of clients. */
bool probe_is_pair(const struct cluster *c, unsigned from, unsigned to);
/* "n1>c2" */
void probe_pair_name(const struct cluster *c, unsigned from, unsigned to,
                     char ret[static PROBE_PAIR_NAME_MAX]);
/* In the cluster network. */
const char *probe_address(const struct cluster *c, unsigned station);

/* What the script measured on the way from node 'from' to a station. */
typedef void (*probe_take)(void *ctx, unsigned from, unsigned to,
                           const char *text);

/*
 * Runs the script on a node, and hands on each line of its output that is
 * "ADDRESS TEXT" with the address of a station.
 */
int probe_ask(const struct fault_world *w, unsigned from,
              const struct guest_script *script, const char *const args[],
              int64_t timeout_ns, probe_take take, void *ctx,
              struct error *err);

/* The peer port or the client port of the fault's first target that has one. */
uint16_t probe_target_port(const struct fault *f, bool peer);

/*
 * Whether another fault in force may make what goes between two stations late
 * or lose it: then silence there says nothing about 'f'.
 */
bool probe_is_hidden(const struct fault *f, unsigned from, unsigned to);
/* The nodes that can be asked, whatever else is in force. */
node_set probe_nodes(const struct fault *f);

/* -1 when a node could not be asked; those of probe_nodes() are. */
int probe_pairs(const struct fault *f, struct probe_matrix *ret,
                struct error *err);

/* The same where only these nodes can be asked. */
int probe_pairs_from(const struct fault *f, node_set nodes,
                     struct probe_matrix *ret, struct error *err);

/* Whether what goes from a to b is taken by the fault. */
typedef bool (*probe_drops)(const struct fault *f, unsigned from, unsigned to);

/*
 * Compares with what was ordered and writes "probes" into the evidence: a pair
 * is cut if either direction is, and no other is, but those that are hidden.
 * 'drops' NULL: none is.
 */
enum proof probe_judge(struct fault *f, const struct probe_matrix *m,
                       probe_drops drops);

/* One look at all pairs, of which none is to be cut; for fault_prove_until().
 */
int probe_look_open(struct fault *f, enum proof *ret, struct error *err);

/*
 * Probes until the matrix is as ordered, a few times at most: a connect on an
 * open path may be late where guests share few cores.  An answer, once seen,
 * stays: a cut that leaks is never tried away.
 */
int probe_prove_cut(struct fault *f, probe_drops drops, enum proof *ret,
                    struct error *err);

/* A rule on links may take this long to hit a packet, unless its fault ends. */
#define PROBE_HIT_TIMEOUT_NS (5 * NS_PER_S)
#define PROBE_HIT_POLL_NS (50 * NS_PER_MS)

/* When and from which node probe_stir() sends next. */
struct probe_stirring {
    int64_t next_ns;
    unsigned count;
};

/*
 * Makes traffic for a rule that has hit nothing yet: one node starts to connect
 * over the links that the fault touches, and this does not wait for the result.
 * Does nothing before s->next_ns, and doubles the pause each time.
 */
void probe_stir(struct fault *f, struct probe_stirring *s);

#endif
