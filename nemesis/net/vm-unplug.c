/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm-unplug: the cable of a machine's only NIC is pulled.  Nothing reaches it,
 * SSH neither, and only its provider can heal that.
 *
 * Happy path: the machine's status says so, its SSH port is silent, and no
 * other node connects to it; healed, all of that is as before.
 */
#include "config.h"

#include <stdio.h>
#include <unistd.h>

#include "nemesis/fault/registry.h"
#include "nemesis/node/boot.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/probe.h"
#include "nodes/machine.h"

#define UNPLUG_DIAL_NS (2 * NS_PER_S)
#define UNPLUG_TIMEOUT_NS (10 * NS_PER_S)
#define UNPLUG_POLL_NS (200 * NS_PER_MS)

static bool
unplug_available(const struct fault_world *w)
{
    return machine_can(w->provider, MACHINE_UNPLUG) &&
           machine_can(w->provider, MACHINE_LOOK) && w->system->peer_port != 0;
}

static int
unplug_node(void *ctx, unsigned node, struct error *err)
{
    return machine_plug(((struct fault *)ctx)->world->provider, node, false,
                        err);
}

static int
unplug_inject(struct fault *f, struct error *err)
{
    return fanout(f->targets, unplug_node, f, err);
}

static int
unplug_heal_node(void *ctx, unsigned node, struct error *err)
{
    return machine_plug(((struct fault *)ctx)->world->provider, node, true,
                        err);
}

static int
unplug_heal(struct fault *f, struct error *err)
{
    return fanout(f->targets, unplug_heal_node, f, err);
}

/* ---- proofs ---- */

static int
unplug_look_node(struct fault *f, unsigned node, enum proof *ret,
                 struct error *err)
{
    const struct cluster *c = f->world->cluster;
    struct machine_view view = {.state = MACHINE_OFF};
    struct dial_answer answer;

    if (machine_look(f->world->provider, node, &view, err) < 0 ||
        dial(c->dialer, node, c->nodes[node].endpoint.port, DIAL_FROM_DRIVER,
             UNPLUG_DIAL_NS, &answer, err) < 0)
        return -1;
    if (answer.outcome == DIAL_CONNECTED)
        close(answer.fd);
    json_object_set_new(f->evidence, c->nodes[node].name,
                        json_pack("{s:b, s:b}", "unplugged", view.unplugged,
                                  "ssh", answer.outcome != DIAL_SILENT));
    *ret = view.unplugged && answer.outcome == DIAL_SILENT ? PROOF_CONFIRMED
                                                           : PROOF_MISMATCH;
    return 0;
}

static bool
unplug_drops(const struct fault *f, unsigned from, unsigned to)
{
    return node_set_has(f->targets, from) || node_set_has(f->targets, to);
}

/* Of those that can be asked: what they reach, and what they do not. */
static enum proof
unplug_judge(struct fault *f, const struct probe_matrix *m, node_set asked)
{
    enum proof proof = PROOF_CONFIRMED;
    json_t *probes = json_object();

    for (unsigned from = 0; from < f->world->cluster->node_count; from++)
        for (unsigned to = 0; to < f->world->cluster->node_count; to++) {
            enum probe_result r = m->result[from][to];
            char pair[PROBE_PAIR_NAME_MAX];

            if (from == to || !(asked >> from & 1))
                continue;
            probe_pair_name(f->world->cluster, from, to, pair);
            json_object_set_new(probes, pair, json_string(probe_name(r)));
            if (r != PROBE_OPEN && probe_is_hidden(f, from, to))
                continue;
            if ((r == PROBE_OPEN) == unplug_drops(f, from, to))
                proof = PROOF_MISMATCH;
        }
    json_object_set_new(f->evidence, "probes", probes);
    return proof;
}

static int
unplug_look(struct fault *f, enum proof *ret, struct error *err)
{
    node_set asked = probe_nodes(f) & ~f->targets;
    struct probe_matrix matrix;
    enum proof proof = PROOF_INCONCLUSIVE;

    if (fault_look_each(f, unplug_look_node, &proof, err) < 0 ||
        probe_pairs_from(f, asked, &matrix, err) < 0)
        return -1;
    *ret = proof_merge(proof, unplug_judge(f, &matrix, asked));
    return 0;
}

static int
unplug_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
             struct error *err)
{
    return fault_prove_until(
        f, phase == FAULT_EFFECT ? UNPLUG_TIMEOUT_NS : FAULT_HEAL_TIMEOUT_NS,
        UNPLUG_POLL_NS, phase == FAULT_EFFECT ? unplug_look : probe_look_open,
        ret, err);
}

const struct fault_ops fault_vm_unplug_ops = {
    .name = "vm-unplug",
    .description = "a machine's only NIC is unplugged; SSH goes with it",
    .hides = FAULT_HIDES_GUEST,
    .takes_nodes_down = true,
    .nodes = NODE_MACHINE,
    .state_size = sizeof(struct boot_fault),
    .available = unplug_available,
    .inject = unplug_inject,
    .prove = unplug_prove,
    .heal = unplug_heal,
    .touches = unplug_drops,
};
