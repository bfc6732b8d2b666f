/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm-partition: the network of the machines' hosts keeps nodes apart, by a
 * list for each node of those that may send to it.  It needs nothing of the
 * guests, and heals without them.
 *
 * Happy path: give the lists, and probe until every pair that is cut fails and
 * every other connects: such a network acts late and tells nobody when. Healed:
 * no lists, and every pair connects.
 *
 * Failure modes: a network that takes the lists and does nothing fails the
 * inject.  The lists end with the cluster, whoever removes it.
 */
#include "config.h"

#include <stdio.h>

#include "base/arena.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/probe.h"
#include "nodes/machine.h"

#define POLICY_TIMEOUT_NS (20 * NS_PER_S)
#define POLICY_POLL_NS (200 * NS_PER_MS)

enum policy_shape { POLICY_ISOLATE, POLICY_HALVES };
static const char *const policy_shapes[] = {"isolate", "halves", NULL};

struct policy {
    unsigned shape;
};

static int
policy_setup(struct fault *f, struct error *err)
{
    struct policy *p = f->state;

    (void)err;
    p->shape = parameter_word(f, "shape");
    return 0;
}

static bool
policy_available(const struct fault_world *w)
{
    return machine_can(w->provider, MACHINE_WALL) && w->system->peer_port != 0;
}

/* Those that may send to a node. */
static node_set
policy_peers(const struct fault *f, unsigned node)
{
    const struct policy *p = f->state;
    unsigned count = f->world->cluster->node_count;
    node_set all = node_set_all(count);
    node_set helpers = all & ~layout_targets(&f->world->system->layout, count);

    if (node_set_has(helpers, node))
        return all;
    if (!node_set_has(f->targets, node))
        return all & ~f->targets;
    return helpers |
           (p->shape == POLICY_HALVES ? f->targets : (node_set)1 << node);
}

static bool
policy_drops(const struct fault *f, unsigned from, unsigned to)
{
    return !node_set_has(policy_peers(f, to), from);
}

static int
policy_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;

    return machine_wall(f->world->provider, node, policy_peers(f, node), err);
}

static int
policy_end_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;

    return machine_wall(f->world->provider, node,
                        node_set_all(f->world->cluster->node_count), err);
}

/* ---- proofs ---- */

static int
policy_look(struct fault *f, enum proof *ret, struct error *err)
{
    struct probe_matrix matrix;

    if (probe_pairs(f, &matrix, err) < 0)
        return -1;
    *ret = probe_judge(f, &matrix, policy_drops);
    return 0;
}

static int
policy_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
             struct error *err)
{
    if (phase == FAULT_EFFECT)
        return probe_prove_cut(f, policy_drops, ret, err);
    return fault_prove_until(f, FAULT_HEAL_TIMEOUT_NS, POLICY_POLL_NS,
                             probe_look_open, ret, err);
}

/* ---- inject and heal ---- */

static int
policy_inject(struct fault *f, struct error *err)
{
    node_set all = node_set_all(f->world->cluster->node_count);
    enum proof proof = PROOF_INCONCLUSIVE;

    if (f->targets == all && ((struct policy *)f->state)->shape != 0)
        return error_set(err, ERROR_CONFIG,
                         "shape halves with 'target: all' cuts nothing");
    if (fanout(all, policy_node, f, err) < 0)
        return -1;
    if (fault_prove_until(f, POLICY_TIMEOUT_NS, POLICY_POLL_NS, policy_look,
                          &proof, err) < 0)
        return -1;
    if (proof == PROOF_CONFIRMED)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "the hosts' network does not enforce its policies");
}

static int
policy_heal(struct fault *f, struct error *err)
{
    return fanout(node_set_all(f->world->cluster->node_count), policy_end_node,
                  f, err);
}

static const struct fault_parameter policy_parameters[] = {
    {"shape", PARAMETER_WORD, .words = policy_shapes, .fallback = "isolate",
     .help = "Cuts off each target, or the targets as a group."},
    {0},
};

const struct fault_ops fault_vm_partition_ops = {
    .name = "vm-partition",
    .description = "NetworkPolicies partition the nodes",
    .hides = FAULT_HIDES_NETWORK,
    .takes_nodes_down = true,
    .nodes = NODE_MACHINE,
    .parameters = policy_parameters,
    .state_size = sizeof(struct policy),
    .setup = policy_setup,
    .available = policy_available,
    .inject = policy_inject,
    .prove = policy_prove,
    .heal = policy_heal,
    .exclusive = true,
    .touches = policy_drops,
};
