/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm-throttle: the machine goes on, but with a share of its time.
 *
 * Happy path: measure a piece of work in the guest, order the throttle; see it
 * from both sides: the host sees the machine stand still in the
 * share of looks that was ordered, and the same work takes longer by the host's
 * clock, longer than on a node that is not throttled (throttle-work.h).
 * Healed: no look shows it stopped, and the work is not so slow any more.
 *
 * Failure modes: a machine that ended meanwhile is a mismatch.  A guest that
 * is too slow to answer makes the proof inconclusive.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/machine/throttle-work.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"
#include "nodes/machine.h"

#define THROTTLE_PERCENT_MAX 60
/* The work of an emulated guest takes about as many ms as there are rounds for
 * each percent of its time, so that it is as long under any throttle. */
#define THROTTLE_ROUNDS_PER_PERCENT 500
#define THROTTLE_WORK_TRIES 3
/* The throttle lasts until it is proven.  So a slow guest gets a quarter of the
 * work, and a slow measurement is not repeated. */
#define THROTTLE_SLOW_WORK_MS 1500.0
#define THROTTLE_MEASURE_NS (5 * NS_PER_S)
/* The throttle and a busy host multiply. */
#define THROTTLE_WORK_NS (3 * FAULT_EXEC_TIMEOUT_NS)
/* A busy moment of the host passes. */
#define THROTTLE_EFFECT_NS (15 * NS_PER_S)
#define THROTTLE_POLL_NS (500 * NS_PER_MS)
#define THROTTLE_STAT_BYTES_MAX 65536

struct throttle_state {
    unsigned percent, rounds;
    struct throttle_work before[NODE_COUNT_MAX];
};

static int
throttle_setup(struct fault *f, struct error *err)
{
    struct throttle_state *s = f->state;

    (void)err;
    s->percent = (unsigned)parameter_number(f, "percent");
    s->rounds = s->percent * THROTTLE_ROUNDS_PER_PERCENT;
    return 0;
}

static bool
throttle_available(const struct fault_world *w)
{
    return machine_can(w->provider, MACHINE_THROTTLE);
}

/* ---- the guest's side ---- */

static const struct guest_script throttle_work_script = {
    .name = "ordeal-work",
    .text = "i=0; while [ $i -lt \"$1\" ]; do i=$((i + 1)); done\n",
};

/* 0 where the host does not say: then it counts as busy.  Machines have the
 * priority of the driver that started them. */
static double
throttle_host_free_s(void)
{
    struct error ignored;
    CLEANUP_FREE char *text =
        file_read("/proc/stat", THROTTLE_STAT_BYTES_MAX, NULL, &ignored);
    double ticks = 0;

    if (text == NULL ||
        !throttle_free_ticks(text, getpriority(PRIO_PROCESS, 0) > 0, &ticks))
        return 0;
    return ticks / (double)sysconf(_SC_CLK_TCK);
}

static int
throttle_work_once(const struct fault_world *w, unsigned node,
                   const char *rounds, double *ret_ms, struct error *err)
{
    const char *const args[] = {rounds, NULL};
    CLEANUP(exec_result_release) struct exec_result result;
    int64_t begin_ns = clock_now_ns(w->clock);

    exec_result_init(&result);
    if (guest_script_for(&w->remotes[node], &throttle_work_script, args,
                         THROTTLE_WORK_NS, &result, err) < 0)
        return -1;
    if (result.status != 0)
        return error_set(
            err, ERROR_ENVIRONMENT,
            "node '%s': the measurement of its speed failed: %.100s",
            w->cluster->nodes[node].name, buf_text(&result.err));
    *ret_ms = (double)(clock_now_ns(w->clock) - begin_ns) / (double)NS_PER_MS;
    return 0;
}

/* A node that is no target; -1: there is none. */
static int
throttle_control_node(const struct fault *f)
{
    for (unsigned i = 0; i < f->world->cluster->node_count; i++)
        if (!(f->targets >> i & 1))
            return (int)i;
    return -1;
}

/* The same on the control, which may not answer: then there is none. */
static double
throttle_control_once(const struct fault *f, const char *rounds)
{
    int node = throttle_control_node(f);
    struct error ignored = {0};
    double ms = 0;

    if (node >= 0)
        throttle_work_once(f->world, (unsigned)node, rounds, &ms, &ignored);
    return ms;
}

/*
 * The fastest of a few, here and there: other work in a guest or on the host
 * only adds.
 */
static int
throttle_measure(const struct fault *f, unsigned node,
                 struct throttle_work *ret, struct error *err)
{
    const struct throttle_state *s = f->state;
    struct throttle_work best = {0};
    int64_t end_ns = clock_now_ns(f->world->clock) + THROTTLE_MEASURE_NS;
    char rounds[16];

    snprintf(rounds, sizeof(rounds), "%u", s->rounds);
    for (int i = 0; i < THROTTLE_WORK_TRIES; i++) {
        double free_s = throttle_host_free_s(), ms = 0, control_ms;

        if (throttle_work_once(f->world, node, rounds, &ms, err) < 0)
            return -1;
        if (best.ms <= 0 || ms < best.ms) {
            best.ms = ms;
            best.free_cpus = (throttle_host_free_s() - free_s) / (ms / 1000);
        }
        control_ms = throttle_control_once(f, rounds);
        if (best.control_ms <= 0 ||
            (control_ms > 0 && control_ms < best.control_ms))
            best.control_ms = control_ms;
        if (clock_now_ns(f->world->clock) >= end_ns)
            break;
    }
    *ret = best;
    return 0;
}

/* ---- on and off ---- */

static int
throttle_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    const struct throttle_state *s = f->state;

    return machine_throttle(f->world->provider, node, s->percent, err);
}

/* Node by node: they share the control. */
static int
throttle_inject(struct fault *f, struct error *err)
{
    struct throttle_state *s = f->state;
    CLEANUP_FREE char *rounds = xasprintf("%u", s->rounds);
    double ms = 0;

    if (throttle_work_once(f->world, (unsigned)__builtin_ctz(f->targets),
                           rounds, &ms, err) < 0)
        return -1;
    if (ms > THROTTLE_SLOW_WORK_MS)
        s->rounds /= 4;
    for (unsigned i = 0; i < f->world->cluster->node_count; i++)
        if ((f->targets >> i & 1) &&
            throttle_measure(f, i, &s->before[i], err) < 0)
            return -1;
    return fanout(f->targets, throttle_node, f, err);
}

static int
throttle_heal_node(void *ctx, unsigned node, struct error *err)
{
    return machine_throttle(((struct fault *)ctx)->world->provider, node, 100,
                            err);
}

static int
throttle_heal(struct fault *f, struct error *err)
{
    return fanout(f->targets, throttle_heal_node, f, err);
}

/* ---- proofs ---- */

/* Both looks at one node.  *ret_stopped -1: there is no machine. */
static int
throttle_look(struct fault *f, unsigned node, int *ret_stopped,
              struct throttle_work *ret, struct error *err)
{
    const struct throttle_state *s = f->state;
    const struct throttle_work *before = &s->before[node];

    if (machine_stopped(f->world->provider, node, ret_stopped, err) < 0 ||
        throttle_measure(f, node, ret, err) < 0)
        return -1;
    json_object_set_new(
        f->evidence, f->world->cluster->nodes[node].name,
        json_pack("{s:i, s:f, s:f, s:f, s:f, s:f, s:f}", "stopped_percent",
                  *ret_stopped, "work_ms_before", before->ms, "work_ms",
                  ret->ms, "control_ms_before", before->control_ms,
                  "control_ms", ret->control_ms, "host_cpus_free_before",
                  before->free_cpus, "host_cpus_free", ret->free_cpus));
    return 0;
}

static int
throttle_look_effect(struct fault *f, unsigned node, enum proof *ret,
                     struct error *err)
{
    const struct throttle_state *s = f->state;
    struct throttle_work work = {0};
    int stopped = 0;
    enum proof table;

    if (throttle_look(f, node, &stopped, &work, err) < 0)
        return -1;
    /* Half of what was ordered is more than any noise leaves of it. */
    table = stopped >= (int)(100 - s->percent) / 2 ? PROOF_CONFIRMED
                                                   : PROOF_MISMATCH;
    *ret = proof_merge(
        table, throttle_judge_effect(&s->before[node], &work, s->percent));
    return 0;
}

static int
throttle_look_healed(struct fault *f, unsigned node, enum proof *ret,
                     struct error *err)
{
    const struct throttle_state *s = f->state;
    struct throttle_work work = {0};
    int stopped = 0;
    bool hidden;

    if (throttle_look(f, node, &stopped, &work, err) < 0)
        return -1;
    hidden = others_hide(f, FAULT_HIDES_PACE) >> node & 1;
    *ret = stopped == 0 && (hidden || !throttle_still_slow(&s->before[node],
                                                           &work, s->percent))
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static int
throttle_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
               struct error *err)
{
    if (phase == FAULT_EFFECT)
        return fault_prove_each(f, THROTTLE_EFFECT_NS, THROTTLE_POLL_NS,
                                throttle_look_effect, ret, err);
    return fault_prove_each(f, FAULT_HEAL_TIMEOUT_NS, THROTTLE_POLL_NS,
                            throttle_look_healed, ret, err);
}

static const struct fault_parameter throttle_parameters[] = {
    {"percent", PARAMETER_NUMBER, .min = 1, .max = THROTTLE_PERCENT_MAX,
     .fallback = "20",
     .help = "The CPU time that it keeps. Without KVM, a slow guest may stop "
             "answering SSH."},
    {0},
};

const struct fault_ops fault_vm_throttle_ops = {
    .name = "vm-throttle",
    .description = "a VM gets only a share of its CPU time",
    .hides = FAULT_HIDES_NETWORK | FAULT_HIDES_PACE,
    .parameters = throttle_parameters,
    .state_size = sizeof(struct throttle_state),
    .setup = throttle_setup,
    .nodes = NODE_MACHINE,
    .available = throttle_available,
    .inject = throttle_inject,
    .prove = throttle_prove,
    .heal = throttle_heal,
};
