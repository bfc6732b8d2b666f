/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk-error, disk-full, disk-slow, disk-stall, disk-lying-flush: what a
 * target's data disk does to requests.
 *
 * Happy path: one order to the platter; a probe from inside the guest fails,
 * takes long or does not end, and the platter's own counters say that it was
 * this fault; heal as disk.h has it.
 *
 * Failure modes: a rule that hit nothing (a range that nobody writes, an n-th
 * request that did not come) is a mismatch: nothing was harmed.  Daemons may
 * end themselves at an error of their disk, which is right.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "nemesis/disk/disk.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"

#define DISK_RATE_MIN 0.01
#define DISK_BYTES_MAX 1e15
#define DISK_STALL_LOOK_NS (2 * NS_PER_S)
#define DISK_PROBE_NS (8 * NS_PER_S)
/* Writes for a rule that does not hit each: 1 % of about five each. */
#define DISK_PROBES_MAX 20

enum disk_harm { DISK_ERROR, DISK_FULL, DISK_SLOW, DISK_STALL, DISK_LIE };

static const char *const disk_kinds[] = {"write", "flush", "read", "any", NULL};
enum { DISK_KIND_WRITE, DISK_KIND_FLUSH, DISK_KIND_READ, DISK_KIND_ANY };

struct disk_request_fault {
    struct disk_fault disk;
    enum disk_harm harm;
    unsigned kind;
    bool every; /* each request of the kind is hit */
    double offset;
    int64_t delay_ns;
    char order[160];
};

/* ---- parameters: an order is made of them ---- */

static void
request_read_rule(const struct fault *f, struct disk_request_fault *d)
{
    CLEANUP(buf_release) struct buf order = {.max = sizeof(d->order) - 1};
    bool ranged =
        parameter_is_given(f, "offset") || parameter_is_given(f, "length");
    double rate = parameter_number(f, "rate"), nth = parameter_number(f, "nth");
    double count = parameter_number(f, "count"), length = 0;

    if (ranged) {
        d->offset = parameter_number(f, "offset");
        length = parameter_number(f, "length");
    }
    buf_printf(&order, "%s kind=%s ppm=%u",
               d->harm == DISK_FULL ? "enospc" : "eio", disk_kinds[d->kind],
               (unsigned)(rate * 1e6));
    if (nth > 0)
        buf_printf(&order, " nth=%.0f", nth);
    if (count > 0)
        buf_printf(&order, " count=%.0f", count);
    if (ranged)
        buf_printf(&order, " offset=%.0f", d->offset);
    if (length > 0)
        buf_printf(&order, " length=%.0f", length);
    snprintf(d->order, sizeof(d->order), "%s", buf_text(&order));
    d->every = rate >= 1 && nth <= 1 && count == 0 && !ranged;
}

static int
request_setup(struct fault *f, struct error *err)
{
    struct disk_request_fault *d = f->state;

    d->harm = f->ops->variant;
    if (parameter_find(f->ops, "kind") != NULL)
        d->kind = parameter_word(f, "kind");
    switch (d->harm) {
    case DISK_ERROR:
    case DISK_FULL:
        request_read_rule(f, d);
        return 0;
    case DISK_SLOW:
        d->delay_ns = parameter_duration_ns(f, "delay");
        snprintf(d->order, sizeof(d->order),
                 "latency kind=%s ns=%" PRId64 " jitter_ns=%" PRId64,
                 disk_kinds[d->kind], d->delay_ns,
                 parameter_duration_ns(f, "jitter"));
        return 0;
    case DISK_STALL:
        snprintf(d->order, sizeof(d->order), "stall kind=%s",
                 disk_kinds[d->kind]);
        return 0;
    case DISK_LIE:
        snprintf(d->order, sizeof(d->order), "lie on");
        return 0;
    }
    return error_set(err, ERROR_BUG, "no such fault");
}

static int
request_inject(struct fault *f, struct error *err)
{
    const struct disk_request_fault *d = f->state;

    if (disk_remember(f, err) < 0)
        return -1;
    for (unsigned i = 0; i < f->world->cluster->node_count; i++)
        if (f->targets >> i & 1 && disk_add_rule(f, i, d->order, err) < 0)
            return -1;
    return 0;
}

/* ---- proofs ---- */

static int
request_probe(struct fault *f, unsigned node, int64_t limit_ns,
              struct disk_probe *ret, struct error *err)
{
    const struct disk_request_fault *d = f->state;

    return disk_probe(f->world, node,
                      d->kind == DISK_KIND_READ ? DISK_PROBE_READ
                                                : DISK_PROBE_WRITE,
                      (uint64_t)d->offset, limit_ns, ret, err);
}

/* What one look at a node found: the probe, and what this fault's rule did. */
struct request_look {
    struct disk_probe probe;
    json_int_t hit; /* in all; -1: there is no such rule */
};

static int
request_look(struct fault *f, unsigned node, int64_t limit_ns,
             struct request_look *ret, struct error *err)
{
    const char *name = f->world->cluster->nodes[node].name;
    const json_t *rule;
    json_t *stats;

    if (request_probe(f, node, limit_ns, &ret->probe, err) < 0)
        return -1;
    stats = disk_order(f->world, node, err, "stats");
    if (stats == NULL)
        return -1;
    rule = disk_rule(f, stats);
    ret->hit = rule == NULL ? -1 : json_get_int(rule, "hit");
    json_object_set_new(f->evidence, name,
                        json_pack("{s:o, s:O?}", "probe",
                                  disk_probe_to_json(&ret->probe), "rule",
                                  rule));
    json_decref(stats);
    return 0;
}

/* The rule has hit; where it hits each request, the guest has seen that. */
static int
rule_look(struct fault *f, unsigned node, enum proof *ret, struct error *err)
{
    const struct disk_request_fault *d = f->state;
    struct request_look look = {.hit = 0};

    for (int try = 0; try < DISK_PROBES_MAX && look.hit == 0; try++)
        if (request_look(f, node, DISK_PROBE_NS, &look, err) < 0)
            return -1;
    *ret = look.hit > 0 && (!d->every ||
                            (look.probe.finished && look.probe.status != 0))
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static int
slow_look(struct fault *f, unsigned node, enum proof *ret, struct error *err)
{
    const struct disk_request_fault *d = f->state;
    struct request_look look = {.hit = 0};

    if (request_look(f, node, DISK_PROBE_NS, &look, err) < 0)
        return -1;
    /* The guest's clock counts in hundredths. */
    *ret = look.hit > 0 && look.probe.took_ns + 10 * NS_PER_MS >= d->delay_ns
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static int
stall_look(struct fault *f, unsigned node, enum proof *ret, struct error *err)
{
    struct request_look look = {.hit = 0};

    if (request_look(f, node, DISK_STALL_LOOK_NS, &look, err) < 0)
        return -1;
    *ret =
        !look.probe.finished && look.hit > 0 ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return 0;
}

/* The guest's fsync says yes, and nothing became stable. */
static int
lie_look(struct fault *f, unsigned node, enum proof *ret, struct error *err)
{
    struct disk_probe probe = {.finished = false};
    json_t *before = disk_order(f->world, node, err, "stats"), *after;
    json_int_t lied, flushed;

    if (before == NULL)
        return -1;
    lied = -json_get_int(before, "lied");
    flushed = -json_get_int(before, "flushes");
    json_decref(before);
    if (request_probe(f, node, DISK_PROBE_NS, &probe, err) < 0)
        return -1;
    after = disk_order(f->world, node, err, "stats");
    if (after == NULL)
        return -1;
    lied += json_get_int(after, "lied");
    flushed += json_get_int(after, "flushes");
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name,
                        json_pack("{s:o, s:I, s:I, s:I}", "probe",
                                  disk_probe_to_json(&probe), "lied", lied,
                                  "flushed", flushed, "at_risk_records",
                                  json_get_int(after, "log_records")));
    json_decref(after);
    *ret = probe.finished && probe.status == 0 && lied > 0 && flushed == 0
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static int
request_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
              struct error *err)
{
    const struct disk_request_fault *d = f->state;

    if (phase == FAULT_HEALED)
        return disk_prove_healed(f, ret, err);
    switch (d->harm) {
    case DISK_ERROR:
    case DISK_FULL:
        return fault_look_each(f, rule_look, ret, err);
    case DISK_SLOW:
        return fault_look_each(f, slow_look, ret, err);
    case DISK_STALL:
        return fault_look_each(f, stall_look, ret, err);
    case DISK_LIE:
        return fault_look_each(f, lie_look, ret, err);
    }
    return error_set(err, ERROR_BUG, "no such fault");
}

#define REQUEST_OPS                                                            \
    .state_size = sizeof(struct disk_request_fault), .setup = request_setup,   \
    .nodes = NODE_MACHINE, .available = disk_available,                        \
    .inject = request_inject, .prove = request_prove, .heal = disk_heal,       \
    .undo = disk_undo

static const struct fault_parameter disk_error_parameters[] = {
    {"kind", PARAMETER_WORD, .words = disk_kinds, .fallback = "write",
     .help = "The requests that it hits."},
    {"rate", PARAMETER_NUMBER, .min = DISK_RATE_MIN, .max = 1, .fallback = "1",
     .help = "The share of requests that fail."},
    {"nth", PARAMETER_NUMBER, .min = 1, .max = 1e9,
     .help = "The first request that fails."},
    {"count", PARAMETER_NUMBER, .min = 1, .max = 1e9,
     .help = "How many fail at most."},
    {"offset", PARAMETER_NUMBER, .max = DISK_BYTES_MAX,
     .help = "The first byte of the range in which requests fail."},
    {"length", PARAMETER_NUMBER, .min = 1, .max = DISK_BYTES_MAX,
     .help = "The length of that range."},
    {0},
};

const struct fault_ops fault_disk_error_ops = {
    .name = "disk-error",
    .description = "requests to the data disk fail",
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_DISK | FAULT_HOLDS_FILL,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .may_exit = FAULT_EXIT_WRITE_FAILED,
    .parameters = disk_error_parameters,
    .variant = DISK_ERROR,
    REQUEST_OPS,
};

static const struct fault_parameter disk_full_parameters[] = {
    {"rate", PARAMETER_NUMBER, .min = DISK_RATE_MIN, .max = 1, .fallback = "1",
     .help = "The share of requests that fail."},
    {"nth", PARAMETER_NUMBER, .min = 1, .max = 1e9,
     .help = "The first request that fails."},
    {"count", PARAMETER_NUMBER, .min = 1, .max = 1e9,
     .help = "How many fail at most."},
    {0},
};

const struct fault_ops fault_disk_full_ops = {
    .name = "disk-full",
    .description = "the data disk has no space left for writes",
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_DISK | FAULT_HOLDS_FILL,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .may_exit = FAULT_EXIT_WRITE_FAILED,
    .parameters = disk_full_parameters,
    .variant = DISK_FULL,
    REQUEST_OPS,
};

static const struct fault_parameter disk_slow_parameters[] = {
    {"kind", PARAMETER_WORD, .words = disk_kinds, .fallback = "any",
     .help = "The requests that it hits."},
    /* Shorter is what a busy host does anyway; longer is a stall. */
    {"delay", PARAMETER_DURATION, .min = 0.01, .max = 5, .fallback = "100ms",
     .help = "The delay of each request."},
    {"jitter", PARAMETER_DURATION, .max = 5,
     .help = "The random part of the delay."},
    {0},
};

const struct fault_ops fault_disk_slow_ops = {
    .name = "disk-slow",
    .description = "each request to the data disk takes longer",
    .needs = FAULT_NEEDS_PROCESS,
    .parameters = disk_slow_parameters,
    .variant = DISK_SLOW,
    REQUEST_OPS,
};

static const struct fault_parameter disk_stall_parameters[] = {
    {"kind", PARAMETER_WORD, .words = disk_kinds, .fallback = "any",
     .help = "The requests that it hits."},
    {0},
};

const struct fault_ops fault_disk_stall_ops = {
    .name = "disk-stall",
    .description = "requests to the data disk wait until the heal",
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_DISK,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .parameters = disk_stall_parameters,
    .variant = DISK_STALL,
    REQUEST_OPS,
};

const struct fault_ops fault_disk_lying_flush_ops = {
    .name = "disk-lying-flush",
    .description = "the data disk acknowledges flushes without doing them",
    .hides = FAULT_HIDES_SERVICE,
    .needs = FAULT_NEEDS_PROCESS,
    .breaks_durability = true,
    .may_exit = FAULT_EXIT_DAMAGED,
    .variant = DISK_LIE,
    REQUEST_OPS,
};
