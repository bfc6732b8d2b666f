/* SPDX-License-Identifier: Apache-2.0 */
/*
 * thread-stall: one thread of the daemon at a time is stopped for a moment
 * while the others run, as after a page fault or a preemption.
 *
 * Happy path: ordeal-harm draws the threads (agent/stall.c). The proof
 * finds one in a tracing stop in /proc, and none after the heal. With the
 * trigger "function", the one thread that it holds is stalled throughout.
 *
 * Failure modes: the inject fails where ptrace is forbidden. A daemon that dies
 * meanwhile is started again by the heal, and the history has its exit.
 */
#include "config.h"

#include <inttypes.h>

#include "base/json-get.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/held.h"
#include "nemesis/process/function-trigger.h"

#define STALL_POLL_NS (100 * NS_PER_MS)

struct thread_stall {
    struct daemon_fault daemon; /* first, for nemesis/node/daemon.h */
    int64_t longest_ns;
    node_set died;
    node_set aimed; /* the node of 'held', or none */
    struct trigger_call held;
};

static int
stall_setup(struct fault *f, struct error *err)
{
    struct thread_stall *s = f->state;

    (void)err;
    s->longest_ns = parameter_duration_ns(f, "longest");
    return 0;
}

static bool
stall_available(const struct fault_world *w)
{
    return daemon_available(w) && held_available(w);
}

static int
stall_inject_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    const struct thread_stall *s = f->state;
    CLEANUP(arena_release) struct arena a = {0};
    struct daemon list[SYSTEM_SERVICES_MAX];
    unsigned count =
        daemon_list(f->world, node, daemon_services(f, node), list);
    const char *args[] = {
        "", arena_printf(&a, "%" PRId64, s->longest_ns / NS_PER_MS),
        arena_printf(&a, "%" PRIu64, (f->seed >> 8) + node), NULL};

    for (const struct daemon *d = list; d < list + count; d++)
        args[0] = arena_printf(&a, "%s%s%" PRId32 "%s", args[0],
                               d == list ? "" : ",", daemon_before(f, d)->pid,
                               d->n.service->process == NULL ? "+" : "");
    return held_start(f, node, "stall", args, err);
}

static int
stall_inject(struct fault *f, struct error *err)
{
    struct thread_stall *s = f->state;

    if (f->held != NULL) {
        s->held = *f->held;
        s->aimed = (node_set)1 << s->held.node;
    }
    if (daemon_remember(f, err) < 0)
        return -1;
    return fanout(f->targets & ~s->aimed, stall_inject_node, f, err);
}

/* A tracer that does not answer after a reboot holds nothing. */
static int
stall_look_aimed(struct fault *f, enum proof *ret, struct error *err)
{
    const struct thread_stall *s = f->state;
    bool healed = f->phase == FAULT_HEALED;
    struct error ignored = {0};
    json_t *seen =
        function_trigger_look(f->world, &s->held, healed ? &ignored : err);

    if (seen == NULL && !healed)
        return -1;
    if (json_get_int(seen, "thread") != 0)
        *ret = healed ? PROOF_MISMATCH : PROOF_CONFIRMED;
    else
        *ret = healed ? PROOF_CONFIRMED : PROOF_INCONCLUSIVE;
    json_object_set_new(f->evidence,
                        f->world->cluster->nodes[s->held.node].name, seen);
    return 0;
}

static int
stall_look_drawn(struct fault *f, unsigned node, enum proof *ret,
                 struct error *err)
{
    const char *const words[] = {"stalled", f->ops->name, NULL};
    json_t *seen = held_call(f->world, node, words, err);
    bool stalled = json_get_int(seen, "stalled_thread") != 0;
    bool running = json_get_bool(seen, "running");

    if (seen == NULL)
        return -1;
    if (f->phase == FAULT_HEALED)
        *ret = stalled || running ? PROOF_MISMATCH : PROOF_CONFIRMED;
    else /* a thread that waits for a disk has not stopped yet */
        *ret = stalled   ? PROOF_CONFIRMED
               : running ? PROOF_INCONCLUSIVE
                         : PROOF_MISMATCH;
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name, seen);
    return 0;
}

static int
stall_look(struct fault *f, unsigned node, enum proof *ret, struct error *err)
{
    return node_set_has(((const struct thread_stall *)f->state)->aimed, node)
               ? stall_look_aimed(f, ret, err)
               : stall_look_drawn(f, node, ret, err);
}

static int
stall_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
            struct error *err)
{
    return fault_prove_each(f, NS_PER_S, STALL_POLL_NS, stall_look, ret, err);
}

static int
stall_note_death(struct fault *f, const struct daemon *d, enum proof *ret,
                 struct error *err)
{
    struct thread_stall *s = f->state;
    struct process_id now = {0};

    if (daemon_look(d, &now, err) < 0)
        return -1;
    if (now.pid == 0 && daemon_before(f, d)->pid != 0)
        s->died |= (node_set)1 << d->n.index;
    return 0;
}

static int
stall_heal(struct fault *f, struct error *err)
{
    struct thread_stall *s = f->state;
    enum proof ignored;

    s->died = 0;
    if (held_stop(f, f->targets & ~s->aimed, err) < 0 ||
        daemon_look_each(f, stall_note_death, &ignored, err) < 0)
        return -1;
    return s->died == 0 ? 0 : daemon_bring_back(f, s->died, err);
}

static const struct fault_parameter stall_parameters[] = {
    {"longest", PARAMETER_DURATION, .min = 0.01, .max = 1, .fallback = "500ms",
     .help = "The longest stall. The shortest is 1/32 of it."},
    PARAMETER_SERVICE,
    {0},
};

const struct fault_ops fault_thread_stall_ops = {
    .name = "thread-stall",
    .description = "one thread at a time stops briefly while the others run",
    .hides = FAULT_HIDES_SERVICE,
    .takes = FAULT_TAKES_PROCESS,
    .adopts_thread = true,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .parameters = stall_parameters,
    .state_size = sizeof(struct thread_stall),
    .setup = stall_setup,
    .available = stall_available,
    .inject = stall_inject,
    .renew = held_renew,
    .prove = stall_prove,
    .heal = stall_heal,
    .undo = held_undo,
};
