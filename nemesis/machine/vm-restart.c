/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm-reset, vm-nmi: the guest's life ends, its disk keeps its power, so that
 * what was written and not flushed stays: the crash of an operating system.
 *
 * Happy path: vm-reset presses the button, and the guest comes up again by
 * itself, without its daemon, which the heal starts.  vm-nmi lets the guest's
 * kernel panic and stay so, which its console says; the heal ends the machine,
 * starts it anew, and then the daemon.
 *
 * Failure modes: a guest that does not come up again after a reset fails the
 * proof; the heal then powers it off and on, if the provider allows that.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/log.h"
#include "base/signals.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/boot.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"
#include "nodes/machine.h"

#define RESTART_PANIC_NS (5 * NS_PER_S)
#define RESTART_POLL_NS (100 * NS_PER_MS)

struct restart {
    struct boot_fault boot;
    bool hangs[NODE_COUNT_MAX]; /* until the machine is started anew */
    size_t console_len[NODE_COUNT_MAX];
};

/* ---- heal, of both ---- */

static int
restart_heal_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct restart *r = f->state;
    const struct fault_world *w = f->world;

    if (r->hangs[node] && machine_can(w->provider, MACHINE_KILL) &&
        machine_can(w->provider, MACHINE_CYCLE) &&
        (machine_kill(w->provider, node, err) < 0 ||
         provider_power_off(w->provider, node, err) < 0))
        return -1;
    r->hangs[node] = false;
    if (provider_power_on(w->provider, node, err) < 0 ||
        boot_wait(w, node, "", err) < 0)
        return -1;
    return daemon_bring_back(f, 1u << node, err);
}

static int
restart_heal(struct fault *f, struct error *err)
{
    return fanout(f->targets, restart_heal_node, f, err);
}

/* ---- vm-reset ---- */

static bool
reset_available(const struct fault_world *w)
{
    return machine_can(w->provider, MACHINE_RESET) && daemon_available(w);
}

/* Under systemd, SSH may answer before the daemon's supervisor does. */
static bool
reset_supervisor_answers(void *ctx)
{
    const struct system_node *n = ctx;
    struct process_id id;
    struct error ignored;

    return n->system->process->look(n, &id, &ignored) == 0;
}

static int
reset_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct restart *r = f->state;
    const struct fault_world *w = f->world;
    struct system_node n = world_node(w, node);
    struct error late;

    r->hangs[node] = true; /* until it is seen to be up */
    if (machine_reset(w->provider, node, err) < 0)
        return -1;
    if (boot_wait(w, node, r->boot.before[node], &late) < 0)
        log_warning("nemesis", "after its reset, %s, continuing", late.text);
    else
        r->hangs[node] =
            !signals_poll(w->clock, clock_now_ns(w->clock) + boot_timeout_ns(w),
                          RESTART_POLL_NS, reset_supervisor_answers, &n);
    return 0;
}

static int
reset_inject(struct fault *f, struct error *err)
{
    if (boot_remember(f, err) < 0)
        return -1;
    return fanout(f->targets, reset_node, f, err);
}

static int
reset_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
            struct error *err)
{
    return phase == FAULT_EFFECT ? boot_prove_restarted(f, ret, err)
                                 : boot_prove_up(f, ret, err);
}

const struct fault_ops fault_vm_reset_ops = {
    .name = "vm-reset",
    .description = "hard reset of a VM; the daemon stays down",
    .hides = FAULT_HIDES_SERVICE | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_POWER,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .reboots = true,
    .state_size = sizeof(struct restart),
    .nodes = NODE_MACHINE,
    .available = reset_available,
    .inject = reset_inject,
    .prove = reset_prove,
    .heal = restart_heal,
};

/* ---- vm-nmi ---- */

/* No reboot after the panic: the guest is dead until somebody comes. */
static const struct guest_script nmi_script = {
    .name = "ordeal-nmi",
    .text = "echo 0 > /proc/sys/kernel/panic &&\n"
            "echo 1 > /proc/sys/kernel/unknown_nmi_panic &&\n"
            "echo 1 > /proc/sys/kernel/panic_on_unrecovered_nmi\n",
};

static bool
nmi_available(const struct fault_world *w)
{
    return machine_can(w->provider, MACHINE_NMI) &&
           machine_can(w->provider, MACHINE_KILL) &&
           machine_can(w->provider, MACHINE_LOOK) && daemon_available(w);
}

static int
nmi_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct restart *r = f->state;
    static const char *const none[] = {NULL};
    CLEANUP(exec_result_release) struct exec_result result;
    CLEANUP_FREE char *console = NULL;

    exec_result_init(&result);
    if (guest_script(&f->world->remotes[node], &nmi_script, none, &result,
                     err) < 0)
        return -1;
    if (result.status != 0)
        return error_set(err, ERROR_ENVIRONMENT,
                         "node '%s': its kernel does not panic at an NMI: "
                         "%.200s",
                         f->world->cluster->nodes[node].name,
                         buf_text(&result.err));
    console =
        machine_console(f->world->provider, node, &r->console_len[node], err);
    if (console == NULL)
        return -1;
    r->hangs[node] = true;
    return machine_nmi(f->world->provider, node, err);
}

static int
nmi_inject(struct fault *f, struct error *err)
{
    if (boot_remember(f, err) < 0)
        return -1;
    return fanout(f->targets, nmi_node, f, err);
}

/* The machine runs, and the last words of its guest are those of a panic. */
static int
nmi_look_at(struct fault *f, unsigned node, enum proof *ret, struct error *err)
{
    const struct restart *r = f->state;
    const struct node *n = &f->world->cluster->nodes[node];
    struct machine_view view = {.state = MACHINE_OFF};
    size_t len = 0;
    CLEANUP_FREE char *console = NULL;
    const char *panic = NULL;

    if (machine_look(f->world->provider, node, &view, err) < 0)
        return -1;
    console = machine_console(f->world->provider, node, &len, err);
    if (console == NULL)
        return -1;
    if (len > r->console_len[node])
        panic = strstr(console + r->console_len[node], "Kernel panic");
    json_object_set_new(
        f->evidence, n->name,
        json_pack("{s:s, s:o}", "machine", view.status, "console",
                  panic == NULL ? json_null()
                                : json_stringn(panic, strcspn(panic, "\r\n"))));
    *ret = panic != NULL && r->hangs[node] && view.state != MACHINE_OFF
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static int
nmi_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
          struct error *err)
{
    if (phase == FAULT_HEALED)
        return boot_prove_up(f, ret, err);
    return fault_prove_each(f, RESTART_PANIC_NS, RESTART_POLL_NS, nmi_look_at,
                            ret, err);
}

const struct fault_ops fault_vm_nmi_ops = {
    .name = "vm-nmi",
    .description = "an NMI panics the guest's kernel, which does not reboot",
    .hides = FAULT_HIDES_GUEST | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_POWER,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .reboots = true,
    .state_size = sizeof(struct restart),
    .nodes = NODE_MACHINE,
    .available = nmi_available,
    .inject = nmi_inject,
    .prove = nmi_prove,
    .heal = restart_heal,
};
