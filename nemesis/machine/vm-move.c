/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm-migrate, vm-evict: a machine leaves its host.
 *
 * Happy path: it goes on elsewhere in the same boot, with another address on
 * its host's network; what was connected to the old one is not any more.  An
 * eviction may also end it, which the heal makes good.
 *
 * Failure modes: a machine that cannot be migrated fails the inject with its
 * provider's reason.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "nemesis/fault/registry.h"
#include "nemesis/node/boot.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/probe.h"
#include "nodes/machine.h"

#define MOVE_POLL_NS (200 * NS_PER_MS)

struct move {
    struct boot_fault boot;
    char before[NODE_COUNT_MAX][sizeof(((struct machine_view *)0)->place)];
    bool ended[NODE_COUNT_MAX];
};

static bool
move_available(const struct fault_world *w, enum machine_act act)
{
    return machine_can(w->provider, act) &&
           machine_can(w->provider, MACHINE_LOOK) && daemon_available(w) &&
           w->system->peer_port != 0;
}

static int
move_note_places(struct fault *f, struct error *err)
{
    struct move *m = f->state;

    if (boot_remember(f, err) < 0)
        return -1;
    for (unsigned i = 0; i < f->world->cluster->node_count; i++) {
        struct machine_view view = {.state = MACHINE_OFF};

        if (!(f->targets >> i & 1))
            continue;
        if (machine_look(f->world->provider, i, &view, err) < 0)
            return -1;
        memcpy(m->before[i], view.place, sizeof(view.place));
    }
    return 0;
}

/* Off, or in another place; there in the boot that it was in. */
static int
move_look(struct fault *f, unsigned node, enum proof *ret, struct error *err)
{
    const struct move *m = f->state;
    struct machine_view view = {.state = MACHINE_OFF};
    char boot[BOOT_ID_SIZE] = "";
    json_t *of;

    if (machine_look(f->world->provider, node, &view, err) < 0 ||
        (!m->ended[node] && boot_id(f->world, node, boot, err) < 0))
        return -1;
    of = json_pack("{s:s, s:s, s:s}", "machine", machine_state_name(view.state),
                   "place_before", m->before[node], "place", view.place);
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name, of);
    if (m->ended[node]) {
        *ret = view.state == MACHINE_OFF ? PROOF_CONFIRMED : PROOF_MISMATCH;
        return 0;
    }
    json_object_set_new(of, "boot_before", json_string(m->boot.before[node]));
    json_object_set_new(of, "boot_now", json_string(boot));
    *ret = view.place[0] != '\0' && strcmp(view.place, m->before[node]) != 0 &&
                   strcmp(boot, m->boot.before[node]) == 0
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static int
move_prove_healed(struct fault *f, enum proof *ret, struct error *err)
{
    return fault_prove_until(f, FAULT_HEAL_TIMEOUT_NS, MOVE_POLL_NS,
                             probe_look_open, ret, err);
}

/* ---- vm-migrate ---- */

static bool
migrate_available(const struct fault_world *w)
{
    return move_available(w, MACHINE_MIGRATE);
}

/* Until it answers: what was connected to it is not any more. */
static int
migrate_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;

    if (machine_migrate(f->world->provider, node, err) < 0)
        return -1;
    return boot_wait(f->world, node, "", err);
}

static int
migrate_inject(struct fault *f, struct error *err)
{
    if (move_note_places(f, err) < 0)
        return -1;
    return fanout(f->targets, migrate_node, f, err);
}

static int
migrate_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
              struct error *err)
{
    return phase == FAULT_EFFECT ? fault_look_each(f, move_look, ret, err)
                                 : move_prove_healed(f, ret, err);
}

/* It stays where it is: that is no harm. */
static int
migrate_heal(struct fault *f, struct error *err)
{
    (void)f, (void)err;
    return 0;
}

const struct fault_ops fault_vm_migrate_ops = {
    .name = "vm-migrate",
    .description = "a VM migrates to another host and address",
    .hides = FAULT_HIDES_NETWORK | FAULT_HIDES_PACE,
    .takes = FAULT_TAKES_POWER,
    .needs = FAULT_NEEDS_PROCESS,
    .nodes = NODE_MACHINE,
    .state_size = sizeof(struct move),
    .available = migrate_available,
    .inject = migrate_inject,
    .prove = migrate_prove,
    .heal = migrate_heal,
};

/* ---- vm-evict ---- */

static bool
evict_available(const struct fault_world *w)
{
    return move_available(w, MACHINE_EVICT) &&
           machine_can(w->provider, MACHINE_CYCLE);
}

static int
evict_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct move *m = f->state;
    struct machine_view view = {.state = MACHINE_OFF};

    if (machine_evict(f->world->provider, node, err) < 0 ||
        machine_look(f->world->provider, node, &view, err) < 0)
        return -1;
    m->ended[node] = view.state == MACHINE_OFF;
    return m->ended[node] ? 0 : boot_wait(f->world, node, "", err);
}

static int
evict_inject(struct fault *f, struct error *err)
{
    if (move_note_places(f, err) < 0)
        return -1;
    return fanout(f->targets, evict_node, f, err);
}

static int
evict_heal_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;

    if (provider_power_on(f->world->provider, node, err) < 0 ||
        boot_wait(f->world, node, "", err) < 0)
        return -1;
    return daemon_bring_back(f, 1u << node, err);
}

static int
evict_heal(struct fault *f, struct error *err)
{
    return fanout(f->targets, evict_heal_node, f, err);
}

/* One that moved has its daemon and its boot still. */
static int
evict_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
            struct error *err)
{
    struct move *m = f->state;
    enum proof up = PROOF_INCONCLUSIVE, network = PROOF_INCONCLUSIVE;

    if (phase == FAULT_EFFECT)
        return fault_look_each(f, move_look, ret, err);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (!m->ended[i]) {
            m->boot.before[i][0] = '\0';
            m->boot.daemon.acted[i] = false;
        }
    if (boot_prove_up(f, &up, err) < 0 ||
        move_prove_healed(f, &network, err) < 0)
        return -1;
    *ret = proof_merge(up, network);
    return 0;
}

const struct fault_ops fault_vm_evict_ops = {
    .name = "vm-evict",
    .description = "a VM is evicted from its host: it migrates or stops",
    .hides = FAULT_HIDES_GUEST | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_POWER,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .reboots = true,
    .nodes = NODE_MACHINE,
    .state_size = sizeof(struct move),
    .available = evict_available,
    .inject = evict_inject,
    .prove = evict_prove,
    .heal = evict_heal,
};
