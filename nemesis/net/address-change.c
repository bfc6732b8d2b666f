/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address-change: a node is killed and comes back at another address, with its
 * name and its data, as a pod does. With "swap" the targets exchange their
 * addresses. They stay there until the nodes are reset.
 *
 * Happy path: kill all services of the targets, or stop them if all have a
 * "grace_period"; move them; update the kernel, the names and the commands of
 * every node. The heal starts the services.
 *
 * Failure modes: after half a move the nodes disagree about addresses, which is
 * not the system's fault. The heal then fails, and the nodes are replaced. The
 * network ends with a killed driver, so the undo only starts the daemons.
 */
#include "config.h"

#include <signal.h>
#include <string.h>

#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/probe.h"
#include "nodes/addresses.h"

#define MOVE_POLL_NS (200 * NS_PER_MS)

struct move {
    struct daemon_fault daemon; /* first: daemon.h looks here */
    bool swap;
    bool unfinished;
    const char *old[NODE_COUNT_MAX];
    /* What the last proof saw on each node. */
    char found[NODE_COUNT_MAX][64];
    bool names_current[NODE_COUNT_MAX];
};

static int
move_setup(struct fault *f, struct error *err)
{
    struct move *m = f->state;

    (void)err;
    m->swap = parameter_flag(f, "swap");
    m->daemon.whole_node = true;
    return 0;
}

static bool
move_available(const struct fault_world *w)
{
    return w->system->addresses != NULL;
}

static int
move_update_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;
    const struct move *m = f->state;
    const struct system_node n = world_node(f->world, node);

    if (addresses_configure(n.cluster, node, n.remote, err) < 0)
        return -1;
    return n.system->addresses->replace(&n, m->old, err);
}

static int
move_stop_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    const struct system_node n = world_node(f->world, node);

    if (system_stop_set(&n, SERVICE_SET_ALL, system_grace_ns(n.system), err) <
        0)
        return -1;
    ((struct move *)f->state)->daemon.acted[node] = SERVICE_SET_ALL;
    return 0;
}

static int
move_end_services(struct fault *f, struct error *err)
{
    for (unsigned i = 0; i < f->world->cluster->node_count; i++)
        if (node_set_has(f->targets, i) &&
            system_grace_ns(system_at(f->world->system, i)) == 0)
            return daemon_signal(f, SIGKILL, err);
    return fanout(f->targets, move_stop_node, f, err);
}

static int
move_inject(struct fault *f, struct error *err)
{
    const struct fault_world *w = f->world;
    struct move *m = f->state;
    enum proof ended;

    if (m->swap && node_set_count(f->targets) < 2)
        return error_set(err, ERROR_CONFIG, "'swap' needs two or more nodes");
    /* The connections of the daemons close while they still have an address. */
    if (daemon_remember(f, err) < 0 || move_end_services(f, err) < 0 ||
        daemon_prove_down(f, &ended, err) < 0)
        return -1;
    for (unsigned i = 0; i < w->cluster->node_count; i++)
        m->old[i] = node_address(&w->cluster->nodes[i]);
    m->unfinished = (m->swap ? addresses_rotate : addresses_renew)(
                        w->provider, f->targets, err) < 0 ||
                    fanout(node_set_all(w->cluster->node_count),
                           move_update_node, f, err) < 0;
    return m->unfinished ? -1 : 0;
}

static int
move_heal(struct fault *f, struct error *err)
{
    if (((struct move *)f->state)->unfinished)
        return error_set(err, ERROR_ENVIRONMENT,
                         "not all nodes have got the new addresses");
    return daemon_bring_back(f, f->targets, err);
}

/* ---- proofs ---- */

static int
move_look_at_node(void *ctx, unsigned node, struct error *err)
{
    static const struct guest_script script = {
        .name = "ordeal-address",
        .text = "set -- $(" GUEST_BUSYBOX " ip -o -4 address show dev $1)\n"
                "printf %s \"${4%/*}\"\n"};
    const struct fault *f = ctx;
    const struct system_node n = world_node(f->world, node);
    const char *const args[] = {n.cluster->nodes[node].cluster_interface, NULL};
    CLEANUP(exec_result_release) struct exec_result result;
    struct move *m = f->state;
    int current;

    exec_result_init(&result);
    if (guest_script(n.remote, &script, args, &result, err) < 0)
        return -1;
    snprintf(m->found[node], sizeof(m->found[node]), "%s",
             buf_text(&result.out));
    current = n.system->addresses->names_are_current(&n, err);
    m->names_current[node] = current > 0;
    return current < 0 ? -1 : 0;
}

static enum proof
move_check_nodes(struct fault *f)
{
    const struct cluster *c = f->world->cluster;
    const struct move *m = f->state;
    enum proof proof = PROOF_CONFIRMED;
    json_t *nodes = json_object();

    for (unsigned i = 0; i < c->node_count; i++) {
        bool moved = strcmp(m->found[i], m->old[i]) != 0;

        json_object_set_new(nodes, c->nodes[i].name,
                            json_pack("{s:s, s:s, s:b}", "before", m->old[i],
                                      "now", m->found[i], "names_current",
                                      m->names_current[i]));
        if (moved != node_set_has(f->targets, i) || !m->names_current[i] ||
            strcmp(m->found[i], node_address(&c->nodes[i])) != 0)
            proof = PROOF_MISMATCH;
    }
    json_object_set_new(f->evidence, "addresses", nodes);
    return proof;
}

static int
move_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
           struct error *err)
{
    enum proof down, open;

    if (phase == FAULT_HEALED)
        return daemon_prove_up(f, ret, err);
    if (daemon_prove_down(f, &down, err) < 0 ||
        fanout(node_set_all(f->world->cluster->node_count), move_look_at_node,
               f, err) < 0 ||
        fault_prove_until(f, FAULT_EXEC_TIMEOUT_NS, MOVE_POLL_NS,
                          probe_look_open, &open, err) < 0)
        return -1;
    *ret = proof_merge(proof_merge(down, open), move_check_nodes(f));
    return 0;
}

static const struct fault_parameter move_parameters[] = {
    {"swap", PARAMETER_FLAG, .fallback = "false",
     .help = "true: two or more targets exchange their addresses."},
    {0},
};

const struct fault_ops fault_address_change_ops = {
    .name = "address-change",
    .description = "a node is killed, and comes back at another address",
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_NETWORK | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_PROCESS,
    .needs = FAULT_NEEDS_PROCESS | FAULT_NEEDS_NAMES,
    .nodes = NODE_MOVES,
    .takes_nodes_down = true,
    .exclusive = true,
    .parameters = move_parameters,
    .state_size = sizeof(struct move),
    .setup = move_setup,
    .available = move_available,
    .inject = move_inject,
    .prove = move_prove,
    .heal = move_heal,
    .undo = daemon_undo_restart,
};
