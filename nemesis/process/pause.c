/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pause: the daemon is stopped in its tracks (SIGSTOP) and goes on where it
 * was (SIGCONT): a long garbage collection, a stalled hypervisor.
 *
 * Happy path: remember the main process, arm the guest's timer, SIGSTOP all
 * processes of the service, find all stopped; heal by SIGCONT; the main process
 * is the same, and none is stopped.
 *
 * Failure modes: a daemon that dies meanwhile is not proven paused. The heal
 * starts it again, and the history has its exit.
 */
#include "config.h"

#include <inttypes.h>
#include <signal.h>

#include "base/json-get.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"

#define PAUSE_TIMER "pause"
#define PAUSE_POLL_NS (100 * NS_PER_MS)

/* From $2 on, for each service: its main pid, the start ticks of that (field
 * 22, the 20th after the name), and its name. */
static const char pause_timer[] = GUEST_TIMER_WAIT
    "ticks() { shift 19; echo \"$1\"; }\n"
    "status=0; shift\n"
    "while [ $# != 0 ]; do\n"
    "p=$1; want=$2; service=$3; shift 3\n"
    "s=$(" GUEST_BUSYBOX " cat \"/proc/$p/stat\") || continue\n"
    "[ \"$(ticks ${s##*) })\" = \"$want\" ] || continue\n"
    "svc signal \"$service\" CONT || kill -CONT \"$p\" || status=1\n"
    "[ $status = 1 ] || status=3\n"
    "done\n"
    "exit $status\n";

static int
pause_arm(void *ctx, unsigned i, struct error *err)
{
    struct fault *f = ctx;
    struct daemon list[SYSTEM_SERVICES_MAX];
    unsigned count = daemon_list(f->world, i, daemon_services(f, i), list);
    const char *args[3 * SYSTEM_SERVICES_MAX + 1] = {0}, **arg = args;
    CLEANUP(arena_release) struct arena a = {0};
    bool armed;

    for (const struct daemon *d = list; d < list + count; d++) {
        const struct process_id *before = daemon_before(f, d);

        *arg++ = arena_printf(&a, "%" PRId32, before->pid);
        *arg++ = arena_printf(&a, "%" PRIu64, before->start_ticks);
        *arg++ = before->service;
    }
    return guest_timer_arm(&f->world->remotes[i], PAUSE_TIMER, pause_timer,
                           args, f->lease_ns, &armed, err);
}

static int
pause_inject(struct fault *f, struct error *err)
{
    if (daemon_remember(f, err) < 0 ||
        (!f->no_timer && fanout(f->targets, pause_arm, f, err) < 0))
        return -1;
    return daemon_signal(f, SIGSTOP, err);
}

/* ---- proofs ---- */

static bool
pause_any_stopped(const struct process_id *id)
{
    return id->pid != 0 && (id->stopped || id->processes_stopped > 0);
}

/* Whether the main process is the same, and all or none are stopped. */
static int
pause_look(struct fault *f, const struct daemon *d, bool want_stopped,
           enum proof *ret, struct error *err)
{
    const struct process_id *before = daemon_before(f, d);
    struct guest_process look = {0};
    struct process_id now = {0};
    char state[2] = "";
    bool same, stopped;

    if (daemon_look_with_proc(d, before->pid, &look, &now, err) < 0)
        return -1;
    same = guest_process_is(&look, before);
    state[0] = look.exists ? look.state : '-';
    /* svc knows whether a process that waits in the kernel will stop, and
     * whether a traced one is paused. */
    stopped = look.state == 'T' ||
              ((look.state == 'D' || look.state == 't') && now.stopped);
    json_object_set_new(
        f->evidence, d->label,
        json_pack("{s:i, s:b, s:s, s:i, s:i}", "pid", (int)before->pid, "same",
                  same, "state", state, "processes", (int)now.processes,
                  "processes_stopped", (int)now.processes_stopped));
    *ret = same && stopped == want_stopped &&
                   now.processes_stopped == (want_stopped ? now.processes : 0)
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    /* It died: the analyzer reports that, and no pause is left to heal. */
    if (!want_stopped && !same && !pause_any_stopped(&now) &&
        (now.pid == 0 || now.starts > before->starts))
        *ret = PROOF_CONFIRMED;
    /* It went on, and ended by another fault or a reboot. */
    if (!want_stopped && !same &&
        ((others_hide(f, FAULT_HIDES_SERVICE) >> d->n.index & 1) ||
         (strcmp(look.boot_id, before->boot_id) != 0 &&
          !pause_any_stopped(&now))))
        *ret = PROOF_CONFIRMED;
    return 0;
}

/* Nothing is known of before: only that no stopped daemon is there. */
static int
pause_look_unknown(struct fault *f, const struct daemon *d, enum proof *ret,
                   struct error *err)
{
    struct process_id now = {0};

    if (daemon_look(d, &now, err) < 0)
        return -1;
    json_object_set_new(
        f->evidence, d->label,
        json_pack("{s:i, s:b}", "pid", (int)now.pid, "stopped", now.stopped));
    *ret = pause_any_stopped(&now) ? PROOF_MISMATCH : PROOF_CONFIRMED;
    return 0;
}

static int
pause_look_one_stopped(struct fault *f, const struct daemon *d, enum proof *ret,
                       struct error *err)
{
    return pause_look(f, d, true, ret, err);
}

static int
pause_look_one_going(struct fault *f, const struct daemon *d, enum proof *ret,
                     struct error *err)
{
    /* The main service may have replaced a process of its own meanwhile. */
    return daemon_before(f, d)->pid == 0 || d->n.service->process != NULL
               ? pause_look_unknown(f, d, ret, err)
               : pause_look(f, d, false, ret, err);
}

static int
pause_look_stopped(struct fault *f, enum proof *ret, struct error *err)
{
    return daemon_look_each(f, pause_look_one_stopped, ret, err);
}

static int
pause_look_going(struct fault *f, enum proof *ret, struct error *err)
{
    return daemon_look_each(f, pause_look_one_going, ret, err);
}

/* Signals act within a moment: what is not so after a second is a mismatch. */
static int
pause_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
            struct error *err)
{
    return fault_prove_until(f, NS_PER_S, PAUSE_POLL_NS,
                             phase == FAULT_EFFECT ? pause_look_stopped
                                                   : pause_look_going,
                             ret, err);
}

/* ---- healing ---- */

struct pause_heal {
    const struct fault_world *world;
    const char *service; /* the parameter */
    bool no_timer;
    bool *self_healed; /* by node; NULL: nobody asks */
    bool died[NODE_COUNT_MAX];
};

static int
pause_heal_node(void *ctx, unsigned i, struct error *err)
{
    struct pause_heal *heal = ctx;
    const struct fault_world *w = heal->world;
    struct daemon list[SYSTEM_SERVICES_MAX];
    unsigned count = daemon_list(
        w, i, system_select(system_at(w->system, i), heal->service), list);
    bool fired;

    /* The main service goes on last, as it starts last. */
    while (count-- > 0) {
        struct process_id now = {0};

        if (daemon_look(&list[count], &now, err) < 0 ||
            (pause_any_stopped(&now) &&
             w->system->process->signal(&list[count].n, SIGCONT, err) < 0))
            return -1;
        heal->died[i] |= now.pid == 0;
    }
    if (heal->no_timer)
        return 0;
    if (guest_timer_disarm(&w->remotes[i], PAUSE_TIMER, &fired, err) < 0)
        return -1;
    if (heal->self_healed != NULL)
        heal->self_healed[i] |= fired;
    return 0;
}

static int
pause_renew(struct fault *f, struct error *err)
{
    return guest_timers_renew(f, f->targets, PAUSE_TIMER, err);
}

static int
pause_heal(struct fault *f, struct error *err)
{
    struct pause_heal heal = {.world = f->world,
                              .service =
                                  json_get_string(f->params, FAULT_SERVICE),
                              .no_timer = f->no_timer,
                              .self_healed = f->self_healed};
    node_set died = 0;

    if (fanout(f->targets, pause_heal_node, &heal, err) < 0)
        return -1;
    /* One that was down before the fault is not this fault's to start. */
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (heal.died[i] && ((struct daemon_fault *)f->state)->acted[i] != 0)
            died |= (node_set)1 << i;
    return died == 0 ? 0 : daemon_bring_back(f, died, err);
}

static int
pause_undo(const struct fault_world *w, const json_t *record, node_set nodes,
           struct error *err)
{
    const char *word =
        json_get_string(json_object_get(record, "params"), FAULT_SERVICE);
    struct pause_heal heal = {.world = w, .service = word};

    return fanout(nodes, pause_heal_node, &heal, err);
}

static const struct fault_parameter pause_parameters[] = {
    PARAMETER_SERVICE,
    {0},
};

const struct fault_ops fault_pause_ops = {
    .name = "pause",
    .description = "SIGSTOP of the daemon, SIGCONT when healed",
    .hides = FAULT_HIDES_SERVICE,
    .takes = FAULT_TAKES_PROCESS,
    .signals = true,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .parameters = pause_parameters,
    .state_size = sizeof(struct daemon_fault),
    .available = daemon_available,
    .inject = pause_inject,
    .renew = pause_renew,
    .prove = pause_prove,
    .heal = pause_heal,
    .undo = pause_undo,
};
