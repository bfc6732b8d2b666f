/* SPDX-License-Identifier: Apache-2.0 */
/*
 * power-cut: the targets lose their power at one moment, and their data disks
 * what was not flushed, by a policy and the seed.  They stay off until the
 * heal.
 *
 *   inject: [flushes take longer] -> cut all platters -> SIGKILL all machines
 *   heal:   platter on -> machine on -> guest answers -> daemon started
 *
 * Happy path: the machines' processes are gone and the disks without power;
 * the evidence has what each disk lost.  Healed: another boot, and the daemon
 * serves.
 *
 * Failure modes: a platter that was cut and whose machine still lives (inject
 * failed half way) is cut off from it first when healed.  A guest that does not
 * come back is a heal that is tried again, and then dirt of the run.
 */
#include "config.h"

#include <inttypes.h>

#include "base/file.h"
#include "base/json-get.h"
#include "devices/datafs/coverage.h"
#include "devices/platter/platter.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/boot.h"
#include "nemesis/node/fanout.h"
#include "nodes/machine.h"

#define CUT_TIMEOUT_NS (10 * NS_PER_S)
/* So long flushes are slowed down before the cut, to have some under way. */
#define CUT_SETTLE_NS (300 * NS_PER_MS)

static const char *const cut_policies[] = {
    "drop", "keep", "prefix", "torn-tail", "subset", "tear", NULL};

struct power_cut {
    struct boot_fault boot;
    struct cut_spec spec;
    int64_t flush_latency_ns;
    struct cut_result results[NODE_COUNT_MAX];
};

static int
power_cut_setup(struct fault *f, struct error *err)
{
    struct power_cut *c = f->state;
    double unit = parameter_number(f, "unit");

    if (unit != 512 && unit != 4096)
        return error_key(err, "unit", "unit: 512 or 4096");
    cut_policy_parse(cut_policies[parameter_word(f, "policy")],
                     &c->spec.policy);
    c->spec.percent = (unsigned)parameter_number(f, "percent");
    c->spec.unit_bytes = (unsigned)unit;
    c->flush_latency_ns = parameter_duration_ns(f, "flush_latency");
    return 0;
}

static bool
power_cut_available(const struct fault_world *w)
{
    return (machine_can(w->provider, MACHINE_CUT) ||
            (machine_can(w->provider, MACHINE_PLATTER) &&
             machine_can(w->provider, MACHINE_KILL))) &&
           machine_can(w->provider, MACHINE_LOOK) && daemon_available(w);
}

static int64_t
power_cut_deadline(const struct fault_world *w)
{
    return clock_now_ns(w->clock) + CUT_TIMEOUT_NS;
}

/* ---- inject ---- */

static int
power_cut_latency(const struct fault_world *w, unsigned node, int64_t ns,
                  struct error *err)
{
    json_t *reply;

    if (machine_can(w->provider, MACHINE_CUT))
        return machine_slow_flushes(w->provider, node, ns, err);
    reply = platter_command(
        machine_platter(w->provider, node), power_cut_deadline(w), err,
        "latency kind=flush ns=%" PRId64 " owner=power-cut", ns);
    json_decref(reply);
    return reply == NULL ? -1 : 0;
}

static int
power_cut_slow_flushes(struct fault *f, struct error *err)
{
    const struct power_cut *c = f->state;

    if (c->flush_latency_ns == 0)
        return 0;
    for (unsigned i = 0; i < f->world->cluster->node_count; i++)
        if (f->targets >> i & 1 &&
            power_cut_latency(f->world, i, c->flush_latency_ns, err) < 0)
            return -1;
    clock_sleep_ns(f->world->clock, CUT_SETTLE_NS);
    return 0;
}

static int
power_cut_disk(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct power_cut *c = f->state;
    struct cut_spec spec = c->spec;

    spec.seed =
        platter_cut_seed(f->seed, f->world->cluster->nodes[node].name, 1);
    if (machine_can(f->world->provider, MACHINE_CUT))
        return machine_cut(f->world->provider, node, &spec, &c->results[node],
                           err);
    return platter_cut(machine_platter(f->world->provider, node), &spec,
                       power_cut_deadline(f->world), &c->results[node], err);
}

static int
power_cut_machine(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;

    if (machine_can(f->world->provider, MACHINE_CUT))
        return 0; /* off with its data */
    if (machine_kill(f->world->provider, node, err) < 0)
        return -1;
    return provider_power_off(f->world->provider, node, err);
}

static int
power_cut_inject(struct fault *f, struct error *err)
{
    if (boot_remember(f, err) < 0 || power_cut_slow_flushes(f, err) < 0 ||
        fanout(f->targets, power_cut_disk, f, err) < 0)
        return -1;
    return fanout(f->targets, power_cut_machine, f, err);
}

/* ---- proofs ---- */

static json_t *
power_cut_lost(const struct cut_result *r)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "generation",
                     (json_int_t)r->generation, "records",
                     (json_int_t)r->records, "kept", (json_int_t)r->kept,
                     "torn", (json_int_t)r->torn, "lost", (json_int_t)r->lost,
                     "unflushed_sectors", (json_int_t)r->unflushed_sectors,
                     "lost_sectors", (json_int_t)r->lost_sectors);
}

/* Only local nodes have a disk model: a machine runs a real file system. */
static void
power_cut_describe_local(const struct node *n, json_t *evidence)
{
    struct error none = {0};
    CLEANUP(board_close_p)
    struct board *b = board_open(n->endpoint.directory, &none);

    if (b == NULL)
        return;
    json_object_set_new(evidence, "disk_model",
                        json_string(DISK_MODEL_NAMES[b->model]));
    coverage_describe(b, n->endpoint.directory, evidence);
}

/* Whether the disk has power, or was cut another time than ours. */
static int
power_cut_disk_runs(struct fault *f, unsigned node, bool *ret,
                    struct error *err)
{
    const struct power_cut *c = f->state;
    json_t *stats;

    *ret = false;
    if (machine_can(f->world->provider, MACHINE_CUT))
        return 0;
    stats = platter_command(machine_platter(f->world->provider, node),
                            power_cut_deadline(f->world), err, "stats");
    if (stats == NULL)
        return -1;
    *ret = json_get_bool(stats, "powered") ||
           json_get_int(stats, "generation") !=
               (json_int_t)c->results[node].generation;
    json_decref(stats);
    return 0;
}

/* Off, by the process table and the monitor; no power, by the disk itself. */
static int
power_cut_look(struct fault *f, unsigned node, enum proof *ret,
               struct error *err)
{
    const struct power_cut *c = f->state;
    struct machine_view view = {.state = MACHINE_OFF};
    bool powered;
    json_t *of;

    if (machine_look(f->world->provider, node, &view, err) < 0 ||
        power_cut_disk_runs(f, node, &powered, err) < 0)
        return -1;
    *ret = view.state == MACHINE_OFF && !powered ? PROOF_CONFIRMED
                                                 : PROOF_MISMATCH;
    of = json_pack("{s:s, s:b, s:o}", "machine", machine_state_name(view.state),
                   "disk_powered", powered, "cut",
                   power_cut_lost(&c->results[node]));
    if (c->spec.policy == CUT_KEEP ||
        (c->spec.policy == CUT_SUBSET && c->spec.percent == 100))
        json_object_set_new(of, "keeps_data", json_true());
    power_cut_describe_local(&f->world->cluster->nodes[node], of);
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name, of);
    return 0;
}

static int
power_cut_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
                struct error *err)
{
    if (phase == FAULT_HEALED)
        return boot_prove_up(f, ret, err);
    return fault_look_each(f, power_cut_look, ret, err);
}

/* ---- heal ---- */

static int
power_cut_disk_on(const struct fault_world *w, unsigned node, struct error *err)
{
    const struct platter *p;
    json_t *stats;
    bool powered;

    if (machine_can(w->provider, MACHINE_CUT))
        return power_cut_latency(w, node, 0, err); /* on with its node */
    p = machine_platter(w->provider, node);
    stats = platter_command(p, power_cut_deadline(w), err, "stats");
    powered = json_get_bool(stats, "powered");
    json_decref(stats);
    if (stats == NULL)
        return -1;
    if (!powered && (machine_kill(w->provider, node, err) < 0 ||
                     provider_power_off(w->provider, node, err) < 0))
        return -1;
    if (platter_power_on(p, power_cut_deadline(w), err) < 0)
        return -1;
    return power_cut_latency(w, node, 0, err);
}

static int
power_cut_heal_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;
    const struct fault_world *w = f->world;

    if (power_cut_disk_on(w, node, err) < 0 ||
        provider_power_on(w->provider, node, err) < 0 ||
        boot_wait(w, node, "", err) < 0)
        return -1;
    return daemon_bring_back(f, 1u << node, err);
}

static int
power_cut_heal(struct fault *f, struct error *err)
{
    return fanout(f->targets, power_cut_heal_node, f, err);
}

static const struct fault_parameter power_cut_parameters[] = {
    {"policy", PARAMETER_WORD, .words = cut_policies, .fallback = "drop",
     .help = "Which unflushed writes survive."},
    {"percent", PARAMETER_NUMBER, .max = 100, .fallback = "50",
     .help = "The share that survives 'subset' or 'tear'."},
    {"unit", PARAMETER_NUMBER, .min = 512, .max = 4096, .fallback = "512",
     .help =
         "The size of a sector, which is never torn: one of the two limits."},
    {"flush_latency", PARAMETER_DURATION, .max = 2,
     .help = "Slows flushes before the cut, which makes a loss more likely."},
    {0},
};

const struct fault_ops fault_power_cut_ops = {
    .name = "power-cut",
    .description = "power loss: unflushed writes are lost",
    .hides = FAULT_HIDES_GUEST | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_POWER,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .reboots = true,
    .parameters = power_cut_parameters,
    .state_size = sizeof(struct power_cut),
    .setup = power_cut_setup,
    .nodes = NODE_LOSES,
    .available = power_cut_available,
    .inject = power_cut_inject,
    .prove = power_cut_prove,
    .heal = power_cut_heal,
};
