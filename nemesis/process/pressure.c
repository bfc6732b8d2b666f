/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cpu-pressure, memory-pressure: processes beside the daemon that take what it
 * needs, held in the guest by ordeal-harm.
 *
 * Happy path: look at the guest's load, begin, look again: the processes are
 * there and had their share of processor time between two looks, or hold the
 * memory; heal ends them, and none is there any more.
 *
 * Failure modes: an allocator that the kernel ended leaves nothing taken: a
 * mismatch.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/target.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/held.h"

#define PRESSURE_POLL_NS (200 * NS_PER_MS)
#define PRESSURE_EFFECT_TIMEOUT_NS (15 * NS_PER_S)
/* So many of those for an allocator that still grows; less than a lease. */
#define PRESSURE_ROUNDS_MAX 3
/* Processor time is compared between two looks so far apart. */
#define PRESSURE_LOOK_NS (1 * NS_PER_S)
/* Of one processor's time, together: the daemon may want the rest. */
#define PRESSURE_SHARE_MIN 0.4
/* What others take and give back between two looks at memory. */
#define PRESSURE_MEMORY_SLACK_KIB (12 * 1024)

struct pressure {
    double amount; /* burners; MiB that are left */
    int64_t available_before_kib[NODE_COUNT_MAX];
    int64_t taken_kib[NODE_COUNT_MAX]; /* at the latest look */
    bool known[NODE_COUNT_MAX];
    node_set growing; /* between the latest two looks */
};

/* One look at a guest's load. */
struct pressure_look {
    int64_t burners, cpu_ms, rss_kib, available_kib, uptime_ms;
};

static bool
pressure_is_cpu(const struct fault *f)
{
    return f->ops == &fault_cpu_pressure_ops;
}

static int
pressure_cpu_setup(struct fault *f, struct error *err)
{
    struct pressure *p = f->state;

    (void)err;
    p->amount = parameter_number(f, "burners");
    return 0;
}

static int
pressure_memory_setup(struct fault *f, struct error *err)
{
    struct pressure *p = f->state;

    (void)err;
    p->amount = parameter_number(f, "leave");
    return 0;
}

static int
pressure_look(struct fault *f, unsigned node, struct pressure_look *ret,
              struct error *err)
{
    const char *const words[] = {"load", f->ops->name, NULL};
    json_t *answer = held_call(f->world, node, words, err);
    json_int_t values[5];
    int unpacked;

    if (answer == NULL)
        return -1;
    unpacked =
        json_unpack(answer, "{s:I, s:I, s:I, s:I, s:I}", "burners", &values[0],
                    "cpu_ms", &values[1], "rss_kib", &values[2],
                    "available_kib", &values[3], "uptime_ms", &values[4]);
    json_decref(answer);
    if (unpacked < 0)
        return error_set(err, ERROR_ENVIRONMENT,
                         "node '%s': unexpected answer about its load",
                         f->world->cluster->nodes[node].name);
    *ret = (struct pressure_look){.burners = values[0],
                                  .cpu_ms = values[1],
                                  .rss_kib = values[2],
                                  .available_kib = values[3],
                                  .uptime_ms = values[4]};
    return 0;
}

static int
pressure_inject_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct pressure *p = f->state;
    struct pressure_look look;
    char amount[24];
    const char *const args[] = {amount, NULL};

    if (pressure_look(f, node, &look, err) < 0)
        return -1;
    p->available_before_kib[node] = look.available_kib;
    p->known[node] = true;
    snprintf(amount, sizeof(amount), "%.0f",
             pressure_is_cpu(f) ? p->amount : p->amount * 1024);
    return held_start(f, node, pressure_is_cpu(f) ? "cpu" : "memory", args,
                      err);
}

static int
pressure_inject(struct fault *f, struct error *err)
{
    return fanout(f->targets, pressure_inject_node, f, err);
}

static int
pressure_heal(struct fault *f, struct error *err)
{
    return held_stop(f, f->targets, err);
}

/* ---- proofs ---- */

static int
pressure_look_cpu_node(struct fault *f, unsigned node, enum proof *ret,
                       struct error *err)
{
    static const char *const words[] = {"spin", "50", NULL};
    const struct pressure *p = f->state;
    struct pressure_look a, b;
    json_t *spin;
    double share;

    if (pressure_look(f, node, &a, err) < 0)
        return -1;
    clock_sleep_ns(f->world->clock, PRESSURE_LOOK_NS);
    spin = held_call(f->world, node, words, err);
    if (spin == NULL)
        return -1;
    if (pressure_look(f, node, &b, err) < 0) {
        json_decref(spin);
        return -1;
    }
    share = b.uptime_ms == a.uptime_ms
                ? 0.0
                : (double)(b.cpu_ms - a.cpu_ms) /
                      (double)(b.uptime_ms - a.uptime_ms);
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name,
                        json_pack("{s:I, s:f, s:o}", "burners",
                                  (json_int_t)b.burners, "share", share,
                                  "others_50ms", spin));
    *ret = b.burners == (int64_t)p->amount && share >= PRESSURE_SHARE_MIN
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static int
pressure_look_memory_node(struct fault *f, unsigned node, enum proof *ret,
                          struct error *err)
{
    struct pressure *p = f->state;
    struct pressure_look look;
    bool held;

    if (pressure_look(f, node, &look, err) < 0)
        return -1;
    p->growing &= ~((node_set)1 << node);
    p->growing |= (node_set)(look.rss_kib > p->taken_kib[node]) << node;
    p->taken_kib[node] = look.rss_kib;
    held = look.burners == 1 && look.rss_kib > 0 &&
           look.available_kib <=
               (int64_t)p->amount * 1024 + PRESSURE_MEMORY_SLACK_KIB;
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name,
                        json_pack("{s:I, s:I, s:I}", "taken_kib",
                                  (json_int_t)look.rss_kib, "available_kib",
                                  (json_int_t)look.available_kib,
                                  "available_before_kib",
                                  (json_int_t)p->available_before_kib[node]));
    *ret = held ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return 0;
}

/* Nobody of ours is there, and what they took is free again: at least half. */
static int
pressure_look_healed_node(struct fault *f, unsigned node, enum proof *ret,
                          struct error *err)
{
    const struct pressure *p = f->state;
    int64_t before_kib = p->available_before_kib[node];
    struct pressure_look look;
    bool acts = true, free_again;

    if (held_acts(f, node, &acts, err) < 0 ||
        pressure_look(f, node, &look, err) < 0)
        return -1;
    free_again = !p->known[node] || pressure_is_cpu(f) ||
                 (others_hide(f, FAULT_HIDES_PACE) >> node & 1) ||
                 look.available_kib >= before_kib / 2;
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name,
                        json_pack("{s:I, s:I}", "burners",
                                  (json_int_t)look.burners, "available_kib",
                                  (json_int_t)look.available_kib));
    *ret = !acts && look.burners == 0 && free_again ? PROOF_CONFIRMED
                                                    : PROOF_MISMATCH;
    return 0;
}

/* Much memory, or a busy host, keeps the allocator at work for long. */
static int
pressure_prove_effect(struct fault *f, enum proof *ret, struct error *err)
{
    const struct pressure *p = f->state;

    for (unsigned round = 1;; round++) {
        if (fault_prove_each(f, PRESSURE_EFFECT_TIMEOUT_NS, PRESSURE_POLL_NS,
                             pressure_is_cpu(f) ? pressure_look_cpu_node
                                                : pressure_look_memory_node,
                             ret, err) < 0)
            return -1;
        if (*ret == PROOF_CONFIRMED || p->growing == 0 ||
            round == PRESSURE_ROUNDS_MAX)
            return 0;
        if (clock_now_ns(f->world->clock) >= f->due_ns) {
            *ret = PROOF_INCONCLUSIVE;
            return 0;
        }
    }
}

static int
pressure_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
               struct error *err)
{
    if (phase == FAULT_EFFECT)
        return pressure_prove_effect(f, ret, err);
    return fault_prove_each(f, FAULT_HEAL_TIMEOUT_NS, PRESSURE_POLL_NS,
                            pressure_look_healed_node, ret, err);
}

#define PRESSURE_OPS                                                           \
    .nodes = NODE_KERNEL, .available = held_available,                         \
    .inject = pressure_inject, .renew = held_renew, .prove = pressure_prove,   \
    .heal = pressure_heal, .undo = held_undo

static const struct fault_parameter pressure_cpu_parameters[] = {
    {"burners", PARAMETER_NUMBER, .min = 1, .max = 64, .fallback = "4",
     .help = "The number of busy loops."},
    {0},
};

const struct fault_ops fault_cpu_pressure_ops = {
    .name = "cpu-pressure",
    .description = "busy loops compete with the daemon for the CPU",
    .hides = FAULT_HIDES_NETWORK | FAULT_HIDES_PACE,
    .parameters = pressure_cpu_parameters,
    .state_size = sizeof(struct pressure),
    .setup = pressure_cpu_setup,
    PRESSURE_OPS,
};

static const struct fault_parameter pressure_memory_parameters[] = {
    {"leave", PARAMETER_NUMBER, .min = 4, .max = 1048576, .fallback = "24",
     .help = "The MiB that stay free."},
    {0},
};

const struct fault_ops fault_memory_pressure_ops = {
    .name = "memory-pressure",
    .description = "a process beside the daemon takes the memory",
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_PACE,
    .parameters = pressure_memory_parameters,
    .state_size = sizeof(struct pressure),
    .setup = pressure_memory_setup,
    PRESSURE_OPS,
};
