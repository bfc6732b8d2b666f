/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm-stop, vm-kill, vm-replace: a machine is switched off, and on again.
 *
 * Happy path: vm-stop asks the machine's keeper to switch it off, vm-kill ends
 * its process without him; both leave it off until the heal, which starts the
 * machine with the disk that it had, and the daemon.  vm-replace starts it at
 * once with an empty disk, to which only what was installed is copied back, and
 * the heal starts the daemon: a node that lost its data.
 *
 * Failure modes: whatever fails half way, the heal starts the machine if it is
 * off.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/boot.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"
#include "nodes/machine.h"

#define POWER_COPY_NS (60 * NS_PER_S)
#define POWER_ARCHIVE "/data/installed.tar"

static bool
power_available(const struct fault_world *w)
{
    return machine_can(w->provider, MACHINE_KILL) &&
           machine_can(w->provider, MACHINE_LOOK) &&
           machine_can(w->provider, MACHINE_CYCLE) && daemon_available(w);
}

/* ---- off ---- */

static int
power_stop_node(void *ctx, unsigned node, struct error *err)
{
    return provider_power_off(((struct fault *)ctx)->world->provider, node,
                              err);
}

static int
power_stop_inject(struct fault *f, struct error *err)
{
    if (boot_remember(f, err) < 0)
        return -1;
    return fanout(f->targets, power_stop_node, f, err);
}

static int
power_kill_node(void *ctx, unsigned node, struct error *err)
{
    return machine_kill(((struct fault *)ctx)->world->provider, node, err);
}

static int
power_kill_inject(struct fault *f, struct error *err)
{
    if (boot_remember(f, err) < 0)
        return -1;
    return fanout(f->targets, power_kill_node, f, err);
}

static int
power_look(struct fault *f, unsigned node, enum proof *ret, struct error *err)
{
    struct machine_view view = {.state = MACHINE_RUNNING};

    if (machine_look(f->world->provider, node, &view, err) < 0)
        return -1;
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name,
                        json_pack("{s:s, s:s}", "machine",
                                  machine_state_name(view.state), "status",
                                  view.status));
    *ret = view.state == MACHINE_OFF ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return 0;
}

static int
power_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
            struct error *err)
{
    if (phase == FAULT_HEALED)
        return boot_prove_up(f, ret, err);
    return fault_look_each(f, power_look, ret, err);
}

/* ---- on ---- */

static int
power_on_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;
    const struct fault_world *w = f->world;
    struct machine_view view = {.state = MACHINE_RUNNING};

    /* What is left of one that was killed is cleaned up by its provider. */
    if (machine_look(w->provider, node, &view, err) < 0 ||
        (view.state == MACHINE_OFF && machine_can(w->provider, MACHINE_CYCLE) &&
         provider_power_off(w->provider, node, err) < 0) ||
        provider_power_on(w->provider, node, err) < 0 ||
        boot_wait(w, node, "", err) < 0)
        return -1;
    return daemon_bring_back(f, 1u << node, err);
}

static int
power_heal(struct fault *f, struct error *err)
{
    return fanout(f->targets, power_on_node, f, err);
}

#define POWER_OPS                                                              \
    .takes_nodes_down = true, .reboots = true, .needs = FAULT_NEEDS_PROCESS,   \
    .nodes = NODE_MACHINE, .state_size = sizeof(struct boot_fault),            \
    .heal = power_heal

const struct fault_ops fault_vm_stop_ops = {
    .name = "vm-stop",
    .description = "a machine is switched off, and on again with its disk",
    .hides = FAULT_HIDES_GUEST | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_POWER,
    .available = power_available,
    .inject = power_stop_inject,
    .prove = power_prove,
    POWER_OPS,
};

const struct fault_ops fault_vm_kill_ops = {
    .name = "vm-kill",
    .description = "a machine's process is killed on its host",
    .hides = FAULT_HIDES_GUEST | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_POWER,
    .available = power_available,
    .inject = power_kill_inject,
    .prove = power_prove,
    POWER_OPS,
};

/* ---- vm-replace ---- */

/* What was installed, and the directories beside it, without their files. */
static const struct guest_script replace_save = {
    .name = "ordeal-save",
    .text = "cd /data && for d in */; do d=${d%/}\n"
            "case $d in opt | root | lost+found) continue ;; esac\n"
            "echo \"mkdir -p '$d' && chmod $(" GUEST_BUSYBOX
            " stat -c '%a' \"$d\") '$d' && chown $(" GUEST_BUSYBOX
            " stat -c '%u:%g' \"$d\") '$d'\"\n"
            "done >opt/.directories &&\n" GUEST_BUSYBOX " tar -cf \"$1\" opt\n",
};

static const struct guest_script replace_restore = {
    .name = "ordeal-restore",
    .text = "cd /data && " GUEST_BUSYBOX " tar -xf \"$1\" && " GUEST_BUSYBOX
            " rm \"$1\" &&\n. ./opt/.directories && " GUEST_BUSYBOX " sync\n",
};

static bool
replace_available(const struct fault_world *w)
{
    return machine_can(w->provider, MACHINE_KILL) &&
           machine_can(w->provider, MACHINE_BLANK) && daemon_available(w) &&
           w->system->data != NULL;
}

static int
replace_run(const struct fault_world *w, unsigned node,
            const struct guest_script *script, struct error *err)
{
    static const char *const args[] = {POWER_ARCHIVE, NULL};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (guest_script_for(&w->remotes[node], script, args, POWER_COPY_NS,
                         &result, err) < 0)
        return -1;
    if (result.status == 0)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT, "node '%s': %s: %.200s",
                     w->cluster->nodes[node].name, script->name,
                     buf_text(&result.err));
}

static int
replace_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;
    const struct fault_world *w = f->world;
    const struct boot_fault *b = f->state;
    CLEANUP_FREE char *copy =
        xasprintf("%s/n%u-installed.tar", w->cluster->runtime_dir, node + 1);
    int rc = -1;

    if (replace_run(w, node, &replace_save, err) == 0 &&
        remote_get(&w->remotes[node], POWER_ARCHIVE, copy, REMOTE_PUT_BYTES_MAX,
                   err) == 0 &&
        machine_kill(w->provider, node, err) == 0 &&
        machine_blank(w->provider, node, err) == 0 &&
        provider_power_on(w->provider, node, err) == 0 &&
        boot_wait(w, node, b->before[node], err) == 0 &&
        remote_put(&w->remotes[node], copy, POWER_ARCHIVE, 0600, err) == 0)
        rc = replace_run(w, node, &replace_restore, err);
    unlink(copy);
    return rc;
}

static int
replace_inject(struct fault *f, struct error *err)
{
    if (boot_remember(f, err) < 0)
        return -1;
    return fanout(f->targets, replace_node, f, err);
}

/* Another boot, no daemon, and nothing where its data were. */
static int
replace_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
              struct error *err)
{
    const char *const argv[] = {GUEST_BUSYBOX, "ls", "-A",
                                f->world->system->data->dir, NULL};
    enum proof proof = PROOF_INCONCLUSIVE;

    if (phase == FAULT_HEALED)
        return boot_prove_up(f, ret, err);
    if (boot_prove_restarted(f, &proof, err) < 0)
        return -1;
    for (unsigned i = 0; i < f->world->cluster->node_count; i++) {
        CLEANUP(exec_result_release) struct exec_result result;

        exec_result_init(&result);
        if (!(f->targets >> i & 1))
            continue;
        if (guest_exec(&f->world->remotes[i], argv, NULL, &result, err) < 0)
            return -1;
        json_object_set_new(
            json_object_get(f->evidence, f->world->cluster->nodes[i].name),
            "data", json_string(result.out.len == 0 ? "none" : "there"));
        if (result.out.len > 0)
            proof = PROOF_MISMATCH;
    }
    *ret = proof;
    return 0;
}

const struct fault_ops fault_vm_replace_ops = {
    .name = "vm-replace",
    .description = "a machine is killed, and starts again with an empty disk",
    .hides = FAULT_HIDES_SERVICE | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_POWER | FAULT_TAKES_FILES,
    .breaks_durability = true,
    .available = replace_available,
    .inject = replace_inject,
    .prove = replace_prove,
    POWER_OPS,
};
