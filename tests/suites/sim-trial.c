/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A trial is a list of moments, drawn at its start from its seed and the
 * world's. Times count from that start. The simulated system has only the log
 * lines and file operations of its bugs' moments; other such triggers never
 * fire.
 */
#include "config.h"

#include <assert.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "analyzer/checkers.h"
#include "analyzer/result-service.h"
#include "artifacts/faults.h"
#include "base/array.h"
#include "base/collections.h"
#include "base/faults/fault-traits.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/run/run-internal.h"
#include "harness/scenario/more-workloads.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-restart.h"
#include "nemesis/node/boot.h"
#include "nodes/machine.h"
#include "systems/knobs.h"
#include "tests/suites/sim-trial.h"
#include "tests/suites/world.h"

#define SIM_CHECKER "simulated"
#define SIM_DEPLOY_NS NS_PER_S
#define SIM_COLLECT_NS NS_PER_S
#define SIM_LATENCY_NS (2 * NS_PER_MS)
/* From a trigger to its fault, and from a fault to its finding. */
#define SIM_REACTION_NS (200 * NS_PER_MS)
/* With 'await_restarts', from the end of a boot to the next fault. */
#define SIM_SERVE_NS (2 * NS_PER_S)
/* The host's stall, in the window. */
#define SIM_STALL_FROM_NS NS_PER_S
#define SIM_STALL_TO_NS (4 * NS_PER_S)

enum sim_step {
    SIM_LOAD,
    SIM_OPERATION,
    SIM_INJECT,
    SIM_HEAL,
    SIM_BOOTED,
    SIM_FINDING
};

struct sim_moment {
    int64_t at_ns;
    enum sim_step step;
    size_t order; /* among those at the same time */
    const struct plan_entry *fault;
    const char *signature, *anomaly;
    const json_t *hits; /* the moment of a bug that this fault met, or NULL */
};

struct sim_trial {
    struct run_options options;
    struct run run;
    int output;
    struct rng rng;
    struct sim_moment *moments;
    size_t count, cap, next;
    int64_t zero_ns, load_end_ns;
    /* On machines; the provision precedes zero. */
    int64_t boot_ns, provision_ns, postponed_ns, booted_ns;
    bool has_new_machines;
    bool interrupted, ended_early, loses_node, driver_dies, excused, stalled;
    char *build; /* the text of the world's program */
    json_t *findings;
    json_t *episodes; /* when each ends */
    struct strings workloads;
    const char *leading; /* the workload of its bug, or NULL */
    bool all_fail;       /* each workload sees the bug */
};

static unsigned sim_running_count;

/* ---- machines ---- */

/* Beside its boot, a set-up has four equal parts: making the machines, the
 * first start of the system, collecting, and the removal. */
static int64_t
sim_setup_part_ns(void)
{
    return (world.setup_ms - world.boot_ms) * NS_PER_MS / 4;
}

static int64_t
sim_slow_phase_ns(const struct sim_trial *t)
{
    return t->boot_ns == 0 ? 0 : sim_setup_part_ns();
}

int64_t
sim_machines_remove(struct sim_machines *m)
{
    if (m->made_from == NULL)
        return 0;
    json_decref(TAKE(m->made_from));
    return sim_setup_part_ns();
}

/* A reset takes a boot. */
static void
sim_provision(struct sim_trial *t, struct sim_machines *m)
{
    json_auto_t *wanted = run_describe_nodes(&t->run, m->ordered);

    if (world.boot_ms == 0 ||
        (t->run.deployment.spec.provider->traits & NODE_MACHINE) == 0)
        return;
    t->provision_ns = t->boot_ns = world.boot_ms * NS_PER_MS;
    t->has_new_machines = !json_equal(wanted, m->made_from);
    if (!t->has_new_machines)
        return;
    t->provision_ns += sim_machines_remove(m) + sim_setup_part_ns();
    m->made_from = TAKE(wanted);
}

/* ---- drawing ---- */

static void
sim_add(struct sim_trial *t, struct sim_moment m)
{
    ARRAY_GROW(t->moments, t->count, t->cap, 32);
    m.order = t->count;
    t->moments[t->count++] = m;
}

static int
sim_compare(const void *left, const void *right)
{
    const struct sim_moment *a = left, *b = right;

    if (a->at_ns != b->at_ns)
        return a->at_ns > b->at_ns ? 1 : -1;
    return (a->order > b->order) - (a->order < b->order);
}

static bool
sim_is_aimed(const struct plan_entry *e, const struct world_bug *bug)
{
    const char *key;
    json_t *value;

    json_object_foreach ((json_t *)bug->moment, key, value)
        if (!json_equal(json_object_get(trigger_last_link(e->on), key), value))
            return false;
    return bug->moment != NULL;
}

static bool
sim_can_fire(const struct plan_entry *e)
{
    static const char *const never[] = {"log", "file", "crash_point", "episode",
                                        "side"};

    for (size_t i = 0; i < world.bug_count; i++)
        if (sim_is_aimed(e, &world.bugs[i]))
            return true;
    for (size_t i = 0; i < ARRAY_LEN(never); i++)
        if (json_object_get(trigger_last_link(e->on), never[i]) != NULL)
            return false;
    return !e->ops->control;
}

/* Returns when the fault comes, which is due at 'ns' of the plan. */
static int64_t
sim_await_boot(struct sim_trial *t, const struct plan_entry *e, int64_t ns)
{
    if (t->booted_ns > 0 && t->run.scenario->await_restarts)
        t->postponed_ns =
            MAX(t->postponed_ns, t->booted_ns + SIM_SERVE_NS - ns);
    ns += t->postponed_ns;
    if (t->boot_ns > 0 && boot_is_needed_by(e->ops)) {
        t->booted_ns = ns + e->duration_ns + t->boot_ns;
        sim_add(t, (struct sim_moment){t->booted_ns, SIM_BOOTED, .fault = e});
    }
    return ns;
}

/* Faults with a trigger come one after the other. */
static void
sim_draw_faults(struct sim_trial *t)
{
    const struct plan *plan = &t->run.trial->plan;
    int64_t free_ns = 0;

    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];
        int64_t ns =
            e->on == NULL ? e->at_ns : MAX(e->at_ns, free_ns) + SIM_REACTION_NS;
        bool fails_over = world.failover_ms > 0 &&
                          ns >= (int64_t)world.failover_from_ms * NS_PER_MS;
        int64_t outage_ns = fails_over ? (int64_t)world.failover_ms * NS_PER_MS
                                       : e->duration_ns + 1;

        if (!sim_can_fire(e) || (e->on != NULL && ns > e->until_ns))
            continue;
        free_ns = e->on == NULL ? free_ns : ns + MIN(e->duration_ns, NS_PER_S);
        ns = sim_await_boot(t, e, ns + SIM_DEPLOY_NS);
        sim_add(t, (struct sim_moment){ns, SIM_INJECT, .fault = e});
        sim_add(t,
                (struct sim_moment){ns + e->duration_ns, SIM_HEAL, .fault = e});
        sim_add(t, (struct sim_moment){ns + outage_ns, .step = SIM_OPERATION});
    }
    qsort(t->moments, t->count, sizeof(*t->moments), sim_compare);
}

/* Returns whether the clients fall silent during the fault, and stay so. */
static bool
sim_falls_silent(const struct plan *plan, const struct plan_entry *fault)
{
    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];

        if (json_get_is(e->params, "rate", "none") && e->to_end &&
            e->at_ns > fault->at_ns &&
            e->at_ns <= fault->at_ns + fault->duration_ns)
            return true;
    }
    return false;
}

/* A setting is a knob, which the last fault may change, or a parameter of the
 * workload. */
static bool
sim_has_settings(const struct sim_trial *t, const struct world_bug *bug,
                 const struct plan_entry *last)
{
    json_auto_t *knobs = system_knobs(t->run.system);
    const char *name;
    json_t *value;

    json_object_foreach ((json_t *)bug->settings, name, value) {
        const json_t *own =
            last == NULL ? NULL : json_get_path(last->params, KNOBS_KEY, name);

        own = own ?: json_array_get(json_object_get(knobs, name), 0);
        own = own ?: json_object_get(t->run.scenario->workload_params, name);
        if (!json_equal(own, value))
            return false;
    }
    return true;
}

/* 'last' is the last fault that the bug needs, or NULL. */
static double
sim_probability(const struct sim_trial *t, const struct world_bug *bug,
                const struct plan_entry *last)
{
    const json_t *params = t->run.scenario->workload_params;
    const json_t *reads = json_get_path(params, "weights", "read");
    bool impatient = json_get_int(params, "impatient_percent") > 50;
    const struct {
        const char *name;
        bool holds;
    } conditions[] = {
        {"long",
         last != NULL && last->duration_ns >= bug->lasts_ms * NS_PER_MS},
        {"patient", !impatient && last != NULL &&
                        json_get_int(params, "attempt_timeout_ms") * NS_PER_MS >
                            last->duration_ns},
        {"impatient", impatient},
        {"quorum", t->run.scenario->quorum_liveness},
        {"early_ack",
         last != NULL &&
             json_object_get(trigger_last_link(last->on), "early_ack") != NULL},
        {"aimed", last != NULL && sim_is_aimed(last, bug)},
        {"once", plan_fault_count(&t->run.trial->plan) == 1},
        {"repeats", plan_fault_count(&t->run.trial->plan) > 1},
        {"full_load", t->run.scenario->rate <= 0},
        {"others", t->run.scenario->more_count > 0},
        {"writes", reads != NULL && json_integer_value(reads) < 10},
        {"silence",
         last != NULL && sim_falls_silent(&t->run.trial->plan, last)},
    };
    double probability = sim_has_settings(t, bug, last) ? bug->probability : 0;

    for (size_t i = 0; i < ARRAY_LEN(conditions); i++)
        if (!conditions[i].holds &&
            json_object_get(bug->without, conditions[i].name) != NULL)
            probability *= json_get_number(bug->without, conditions[i].name);
    return probability;
}

/* Episodes run in turn, and each of their steps once. The window ends after the
 * last one. Returns that time, or 0 if no episode runs. */
static int64_t
sim_draw_episodes(struct sim_trial *t)
{
    const struct plan *plan = &t->run.trial->plan;
    int64_t ns = 0, end_ns = 0;

    for (unsigned k = 1; world.episode_ms > 0 && k <= plan->trigger_count;
         k++) {
        const struct plan_entry *e = plan->entries;
        const char *name;

        while (e < plan->entries + plan->entry_count && e->trigger != k)
            e++;
        if (e == plan->entries + plan->entry_count ||
            json_object_get(e->on, "aftermath") != NULL)
            continue;
        name = json_get_string(e->on, "episode");
        if (name != NULL) {
            ns = SIM_DEPLOY_NS + end_ns;
            end_ns += world.episode_ms * NS_PER_MS;
            json_object_set_new(t->episodes, name,
                                json_integer(SIM_DEPLOY_NS + end_ns));
        }
        if (end_ns == 0 || e->ops->control)
            continue;
        sim_add(t, (struct sim_moment){ns, SIM_INJECT, .fault = e});
        ns += SIM_REACTION_NS;
        sim_add(t, (struct sim_moment){ns, SIM_HEAL, .fault = e});
    }
    return end_ns;
}

static bool
sim_has_code(const struct sim_trial *t, const char *code)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/server",
                  json_get_text(t->run.scenario->system_params, "directory"));
    CLEANUP_FREE char *text = file_read(path, 65536, NULL, &(struct error){0});

    return text != NULL && strstr(text, code) != NULL;
}

/* Measures the first life of the processes, and the longest fault. */
static struct result_longest
sim_find_longest(const struct sim_trial *t, int64_t end_ns)
{
    struct result_longest l = {.uptime_ns = end_ns - SIM_DEPLOY_NS};

    for (const struct sim_moment *m = t->moments; m < t->moments + t->count;
         m++) {
        if (m->step != SIM_INJECT || m->at_ns > end_ns)
            continue;
        l.outage_ns = MAX(l.outage_ns, m->fault->duration_ns);
        if (fault_has(m->fault->ops->name, FAULT_MAY_LOSE_MEMORY))
            l.uptime_ns = MIN(l.uptime_ns, m->at_ns - SIM_DEPLOY_NS);
    }
    l.uptime_ns = MAX(l.uptime_ns, 0);
    return l;
}

static void
sim_draw_bug(struct sim_trial *t, const struct world_bug *bug)
{
    struct sim_moment last = {.at_ns =
                                  SIM_DEPLOY_NS + bug->uptime_ms * NS_PER_MS};
    size_t next = 0, needed = json_array_size(bug->needs);

    if (bug->code != NULL && !sim_has_code(t, bug->code))
        return;
    if (bug->scenario != NULL &&
        strcmp(bug->scenario, t->run.scenario->id) != 0)
        return;
    if (bug->workload != NULL && !strings_have(&t->workloads, bug->workload))
        return;
    if (sim_find_longest(t, SIM_DEPLOY_NS + t->run.spec.window_ns).uptime_ns <
        bug->uptime_ms * NS_PER_MS)
        return;
    t->leading = bug->workload ?: t->leading;
    t->all_fail |= bug->all_workloads;
    do {
        size_t met = 0;

        for (; next < t->count && met < needed; next++) {
            if (t->moments[next].step == SIM_INJECT &&
                json_string_is(json_array_get(bug->needs, met),
                               t->moments[next].fault->ops->name)) {
                met++;
                last = t->moments[next];
            }
        }
        if (rng_chance(&t->rng, sim_probability(t, bug, last.fault)) &&
            met == needed) {
            if (needed > 0)
                t->moments[next - 1].hits = bug->moment;
            sim_add(t, (struct sim_moment){last.at_ns + SIM_REACTION_NS,
                                           SIM_FINDING,
                                           .signature = bug->signature,
                                           .anomaly = bug->anomaly});
            return;
        }
    } while (bug->each_time && needed > 0 && next < t->count);
}

static bool
sim_is_canary(const struct sim_trial *t)
{
    return t->run.scenario->tamper != NULL ||
           strstr(t->run.scenario->id, "-canary") != NULL;
}

/* Calibrations and canaries are spared, and have no number. */
static bool
sim_is_stalled(const struct sim_trial *t)
{
    static json_int_t count;
    json_t *number;
    size_t i;

    if (world.nested || sim_is_canary(t) ||
        strstr(t->run.scenario->id, TRIAL_CALIBRATION) != NULL ||
        string_is(t->run.scenario->id, "size"))
        return false;
    count++;
    json_array_foreach (world.stalled_trials, i, number)
        if (json_integer_value(number) == count)
            return true;
    return false;
}

static void
sim_draw(struct sim_trial *t)
{
    static const struct world_bug canary = {"linearizable: canary",
                                            .probability = 1};
    struct rng *luck = &world.state->entropy;
    int64_t window_ns = t->run.spec.window_ns, episodes_ns;

    rng_init(&t->rng, world.seed);
    t->rng = rng_fork(&t->rng, "trial", t->run.spec.seed);
    sim_add(t, (struct sim_moment){SIM_DEPLOY_NS, .step = SIM_LOAD});
    sim_add(t, (struct sim_moment){SIM_DEPLOY_NS, .step = SIM_OPERATION});
    episodes_ns = sim_draw_episodes(t);
    if (episodes_ns != 0)
        window_ns = MIN(episodes_ns, window_ns);
    if (json_object_size(t->episodes) == 0)
        sim_draw_faults(t);
    window_ns = MAX(window_ns + t->postponed_ns, t->booted_ns - SIM_DEPLOY_NS);
    t->excused = t->stalled = sim_is_stalled(t);
    for (size_t i = 0; i < world.bug_count && !t->stalled; i++)
        sim_draw_bug(t, &world.bugs[i]);
    if (sim_is_canary(t))
        sim_draw_bug(t, &canary);
    qsort(t->moments, t->count, sizeof(*t->moments), sim_compare);
    t->loses_node = rng_chance(luck, world.lost_node) ||
                    strings_have(&t->workloads, world.broken_workload);
    t->driver_dies = rng_chance(luck, world.dead_driver);
    if (t->loses_node || t->driver_dies)
        window_ns = (int64_t)rng_below(luck, (uint64_t)window_ns + 1);
    t->load_end_ns = SIM_DEPLOY_NS + window_ns;
}

/* ---- the history ---- */

/* Takes the fields. */
static void
sim_append(struct sim_trial *t, struct event e, json_t *fields)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct error err = {0};
    int result = fields_from_json(&a, fields, &e.fields, &err);

    e.attempt = e.kind < EVENT_FAULT;
    e.process = e.kind < EVENT_FAULT ? 0 : HISTORY_PROCESS_NONE;
    result |= history_append(t->run.trial->records.history, &e,
                             HISTORY_BEFORE_SEND, &err);
    assert(result == 0);
    json_decref(fields);
}

/* A routine write comes between the rare event and the crash. */
static void
sim_record_hit(struct sim_trial *t, const struct sim_moment *m, json_t *line)
{
    const char *node =
        json_string_value(json_array_get(json_object_get(line, "nodes"), 0));
    json_t *calls =
        json_pack("[{s:s, s:s, s:s, s:i, s:i}]", "node", node, "operation",
                  "write", "file", "wal", "ago_us", 1000, "count", 500);
    json_t *messages = json_array();
    CLEANUP_FREE char *path =
        xasprintf("%s/" BUNDLE_LOGS, bundle_dir(t->run.trial->records.bundle));
    CLEANUP_FREE char *text =
        xasprintf("%.6fs  %s   kv.log  %s\n", (double)m->at_ns / 1e9, node,
                  json_get_text(m->hits, "log"));

    json_array_append_new(
        calls, json_pack("{s:s, s:O, s:O, s:O*, s:i, s:i}", "node", node,
                         "operation", json_object_get(m->hits, "operation"),
                         "file", json_object_get(m->hits, "file"), "during",
                         json_object_get(m->hits, "during"), "ago_us", 3000,
                         "count", 2));
    json_object_set_new(line, "last_calls", calls);
    /* So do a heartbeat, and messages whose sizes are rare by chance. */
    for (int i = 0; i < 4; i++)
        json_array_append_new(
            messages, json_pack("{s:s, s:s, s:i, s:i, s:i}", "node", node,
                                "side", "receiver", "bytes", 100 << i, "ago_us",
                                500 + 4000 * i, "count", i == 0 ? 500 : 1));
    json_array_append_new(messages,
                          json_pack("{s:s, s:O, s:O, s:i, s:i}", "node", node,
                                    "side", json_object_get(m->hits, "side"),
                                    "bytes", json_object_get(m->hits, "bytes"),
                                    "ago_us", 2300, "count", 1));
    json_object_set_new(line, "last_messages", messages);
    if (json_object_get(m->hits, "log") != NULL)
        file_write_atomic(path, text, strlen(text), 0644, &(struct error){0});
}

static void
sim_record_stage(struct sim_trial *t, const struct sim_moment *m,
                 const char *stage)
{
    FILE *file = t->run.trial->records.faults.file;
    const struct plan_entry *e = m->fault;
    bool primary = strstr(e->target, "backup") == NULL;
    json_t *line = json_pack(
        "{s:I, s:I, s:s, s:s, s:[s], s:b, s:s}", "time_ns",
        (json_int_t)m->at_ns, "id", (json_int_t)e->id, "fault", e->ops->name,
        "stage", stage, "nodes", primary ? "n1" : "n2", "primary",
        primary && world.names_primary, "result",
        json_array_has(world.harmless_faults, e->ops->name) ? "mismatch"
                                                            : "confirmed");

    if (m->hits != NULL && strcmp(stage, "injected") == 0)
        sim_record_hit(t, m, line);
    json_dumpf(line, file, JSON_COMPACT);
    fputc('\n', file);
    json_object_del(line, "last_calls");
    json_object_del(line, "last_messages");
    sim_append(t,
               (struct event){.time_ns = m->at_ns,
                              .kind = EVENT_FAULT,
                              .function = e->ops->name},
               line);
}

/* A run sees wrong data while it goes on. */
static void
sim_publish_findings(const struct sim_trial *t)
{
    json_auto_t *status =
        json_pack("{s:s, s:O}", "state", "running", "findings", t->findings);

    if (checker_is(json_get_text(json_array_get(t->findings, 0), "checker"),
                   CHECKER_DATA))
        bundle_set_status(t->run.trial->records.bundle, status,
                          &(struct error){0});
}

static void
sim_record(struct sim_trial *t, const struct sim_moment *m)
{
    struct event e = {.time_ns = m->at_ns, .function = "write"};

    switch (m->step) {
    case SIM_LOAD:
        e.kind = EVENT_NOTE;
        e.function = "phase";
        sim_append(t, e, json_pack("{s:s}", "name", "load"));
        break;
    case SIM_OPERATION:
        sim_append(t, e, json_pack("{s:b}", "mutation", true));
        e.kind = EVENT_OK;
        e.time_ns += SIM_LATENCY_NS;
        sim_append(t, e, json_object());
        break;
    case SIM_INJECT:
        sim_record_stage(t, m, "journalled");
        sim_record_stage(t, m, "injected");
        sim_record_stage(t, m, "proved");
        break;
    case SIM_HEAL:
        sim_record_stage(t, m, "proved_before_heal");
        sim_record_stage(t, m, "healed");
        break;
    case SIM_BOOTED:
        sim_record_stage(t, m, "proved_healed");
        break;
    case SIM_FINDING:
        if (world.starved_above > 0 &&
            sim_running_count > world.starved_above) {
            t->excused = true;
            break;
        }
        json_array_append_new(
            t->findings,
            json_pack("{s:s, s:s%, s:s, s:s, s:I}", "signature", m->signature,
                      "checker", m->signature, strcspn(m->signature, ":"),
                      "anomaly", m->anomaly ?: m->signature, "text",
                      m->signature, "time_ns", (json_int_t)m->at_ns));
        sim_publish_findings(t);
        t->ended_early |= t->options.end_on_violation;
        if (t->options.stop || t->options.end_on_violation)
            t->load_end_ns = m->at_ns;
        break;
    }
}

bool
sim_trial_advance(struct sim_trial *t)
{
    int64_t now_ns = world.state->now_ns - t->zero_ns;

    while (t->next < t->count &&
           t->moments[t->next].at_ns <= MIN(now_ns, t->load_end_ns))
        sim_record(t, &t->moments[t->next++]);
    return now_ns >= t->load_end_ns + SIM_COLLECT_NS + sim_slow_phase_ns(t);
}

void
sim_trial_fail(struct sim_trial *t, const char *signature)
{
    t->count = 0;
    t->load_end_ns = SIM_DEPLOY_NS;
    sim_add(t, (struct sim_moment){0, SIM_FINDING, .signature = signature});
}

void
sim_trial_interrupt(struct sim_trial *t)
{
    int64_t now_ns = world.state->now_ns - t->zero_ns;

    t->interrupted |= now_ns < t->load_end_ns;
    t->load_end_ns = MIN(t->load_end_ns, now_ns);
}

/* ---- the bundle ---- */

/* Takes the JSON. */
static void
sim_write(struct sim_trial *t, const char *name, json_t *json)
{
    struct error err = {0};
    int result =
        bundle_add_json(t->run.trial->records.bundle, name, json, &err);

    assert(result == 0);
    json_decref(json);
}

static void
sim_print(const struct sim_trial *t, const char *event, const char *status)
{
    json_auto_t *line =
        json_pack("{s:s, s:s, s:s*}", "event", event, "bundle",
                  bundle_dir(t->run.trial->records.bundle), "status", status);
    CLEANUP_FREE char *text = json_dumps(line, JSON_COMPACT);

    dprintf(t->output, "%s\n", text);
}

static void
sim_free(struct sim_trial *t)
{
    sim_running_count--;
    trial_free(t->run.trial);
    system_free(t->run.system);
    scenario_free(t->run.scenario);
    json_decref(t->run.plan);
    json_decref(t->run.expectation);
    json_decref(t->findings);
    json_decref(t->episodes);
    strings_release(&t->workloads);
    free(t->moments);
    free(t->build);
    free(t);
}

void
sim_trial_drop(struct sim_trial *t)
{
    bundle_discard(t->run.trial->records.bundle);
    sim_free(t);
}

static int
sim_check_size(const struct sim_trial *t, struct error *err)
{
    json_t *size;
    size_t i;

    json_array_foreach (world.failing_sizes, i, size)
        if ((uint64_t)json_integer_value(size) == t->run.scenario->node_count)
            return error_set(err, ERROR_ENVIRONMENT, "n1 does not start");
    return 0;
}

static void
sim_list_workloads(struct sim_trial *t)
{
    const struct scenario *s = t->run.scenario;

    strings_append(&t->workloads, s->workload);
    for (size_t i = 0; i < s->more_count; i++)
        strings_append(&t->workloads, more_workloads_view(s, i).workload);
}

struct sim_trial *
sim_trial_start(const struct run_options *options, int output,
                struct sim_machines *machines, struct error *err)
{
    struct sim_trial *t = xcalloc(1, sizeof(*t));
    struct run *r = &t->run;

    sim_running_count++;
    t->options = *options;
    if (!options->seed_given)
        t->options.seed = rng_fresh_seed();
    r->options = &t->options;
    if (run_prepare(r, err) < 0 || sim_check_size(t, err) < 0 ||
        (r->trial = trial_new(&r->deployment, &r->spec, err)) == NULL ||
        trial_open_bundle(r->trial, options->output, err) < 0) {
        sim_free(t);
        return NULL;
    }
    t->output = output;
    sim_provision(t, machines);
    t->zero_ns = world.state->now_ns + t->provision_ns + sim_slow_phase_ns(t);
    t->findings = json_array();
    t->build = file_read(world.program, 4096, NULL, &(struct error){0});
    t->episodes = json_object();
    sim_list_workloads(t);
    sim_draw(t);
    sim_write(t, BUNDLE_STATUS, json_pack("{s:s}", "state", "running"));
    sim_print(t, "started", NULL);
    return t;
}

/* Adds them to the list, and returns the worst status. */
static enum run_status
sim_reasons(const struct sim_trial *t, bool died, json_t *list)
{
    const struct {
        bool applies;
        enum run_status status;
        enum report_cause cause;
        const char *text, *name;
    } all[] = {
        {json_array_size(t->findings) > 0, STATUS_VIOLATION, CAUSE_CHECKER,
         "a simulated bug", NULL},
        {died, STATUS_INFRA, CAUSE_OTHER, "the driver died", NULL},
        {t->loses_node, STATUS_INFRA, CAUSE_OTHER, "the host of n1 is lost",
         NULL},
        {t->excused, STATUS_INFRA, CAUSE_CHECKER, "the host was starved", NULL},
        {t->stalled && world.stall_hides_death, STATUS_UNKNOWN, CAUSE_CHECKER,
         "no fault ended it", "unexpected_exit"},
        {strings_have(&t->workloads, world.undecided_workload), STATUS_UNKNOWN,
         CAUSE_CHECKER, "the time is over", SIM_CHECKER},
        {t->workloads.count == 1 &&
             strings_have(&t->workloads, world.idle_workload),
         STATUS_INSUFFICIENT, CAUSE_EVIDENCE, "changes: 0, at least 1 needed",
         NULL},
        {t->ended_early, STATUS_INSUFFICIENT, CAUSE_EVIDENCE,
         "faults are missing", NULL},
        {t->interrupted, STATUS_INSUFFICIENT, CAUSE_INTERRUPTED,
         "interrupted by a signal", NULL},
    };
    enum run_status worst = STATUS_PASSED;

    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        if (!all[i].applies)
            continue;
        worst = run_status_worst(worst, all[i].status);
        json_array_append_new(list, json_pack("{s:s, s:s*, s:s, s:s}", "status",
                                              run_status_name(all[i].status),
                                              "name", all[i].name, "cause",
                                              report_causes[all[i].cause],
                                              "text", all[i].text));
    }
    return worst;
}

static json_t *
sim_phase(const char *name, int64_t start_ns, int64_t duration_ns)
{
    return json_pack("{s:s, s:I, s:I}", "phase", name, "start_ns",
                     (json_int_t)start_ns, "duration_ns",
                     (json_int_t)MAX(duration_ns, 0));
}

/* Returns one opportunity for each fault, if the trial meets the conditions. */
static json_t *
sim_opportunities(const struct sim_trial *t, const json_t *needs)
{
    bool all = json_get_bool(needs, "all");
    json_t *by_fault = json_object();

    if (fnmatch(json_get_string_or(needs, "scenario", "*"), t->run.scenario->id,
                0) != 0 ||
        t->run.spec.window_ns < json_get_int(needs, "window_s") * NS_PER_S)
        return by_fault;
    if (!all)
        json_object_set_new(by_fault, "none", json_integer(1));
    for (const struct sim_moment *m = t->moments; m < t->moments + t->next; m++)
        if (m->step == SIM_INJECT &&
            (!all || strcmp(m->fault->target, "all") == 0))
            json_object_set_new(by_fault, m->fault->ops->name, json_integer(1));
    return by_fault;
}

static json_t *
sim_triggers(const struct sim_trial *t, const json_t *property)
{
    json_t *list = json_array(), *needs;
    const char *moment;

    json_object_foreach (json_object_get(property, "triggers"), moment, needs) {
        json_auto_t *by_fault = sim_opportunities(t, needs);

        json_array_append_new(list,
                              json_pack("{s:s, s:i}", "moment", moment, "count",
                                        (int)json_object_size(by_fault)));
    }
    return list;
}

/* A finding violates the first property, and leaves the others undecided. */
static json_t *
sim_properties(const struct sim_trial *t, bool fails)
{
    json_t *list = json_array(), *needs;
    bool cuts_power = false;
    const char *name;

    for (const struct sim_moment *m = t->moments; m < t->moments + t->next; m++)
        cuts_power |= m->step == SIM_INJECT &&
                      string_is(m->fault->ops->name, "power-cut") &&
                      !json_get_is(m->fault->params, "policy", "keep");
    json_object_foreach ((json_t *)world.at_risk, name, needs) {
        json_t *by_fault = sim_opportunities(t, needs);
        int count = (int)json_object_size(by_fault);
        struct obligations owed = obligations_load(needs);
        const char *state = count > 0 ? "held" : "untested";
        bool uncut = !cuts_power && string_is(name, "durability");

        if (obligations_mostly_excused(&owed))
            state = "untested";
        if (t->stalled &&
            string_is(name, world.stall_ends_daemon || world.stall_hides_death
                                ? "crash"
                                : "progress"))
            state = "unknown";
        /* Another checker decides about crashes. */
        if (fails && !string_is(name, "crash"))
            state = json_array_size(list) == 0 ? "violated" : "unknown";
        json_array_append_new(
            list,
            json_pack("{s:s, s:s, s:b, s:b, s:s, s:i, s:o, s:s*, s:o, s:O*}",
                      "property", name, "text", name, "promised", !uncut,
                      "uncut", uncut, "state", state, "opportunities", count,
                      "by_fault", by_fault, "reason",
                      count > 0 ? NULL : "as simulated", "triggers",
                      sim_triggers(t, needs), "obligations",
                      json_object_get(needs, "obligations")));
    }
    return list;
}

static const char *
sim_verdict(const char *workload, bool fails)
{
    if (fails)
        return "invalid";
    return string_is(workload, world.undecided_workload) ? "unknown" : "valid";
}

static void
sim_write_workload(struct sim_trial *t, const char *name, bool fails)
{
    CLEANUP_FREE char *file = xasprintf("workloads/%s/analysis.json", name);

    sim_write(t, file,
              json_pack("{s:O*, s:[{s:s, s:s}], s:{s:I}, s:{s:{s:i, s:i}}}",
                        "findings", fails ? t->findings : NULL, "checkers",
                        "checker", SIM_CHECKER, "verdict",
                        sim_verdict(name, fails), "operations", "ok",
                        (json_int_t)(t->load_end_ns / SIM_LATENCY_NS),
                        "evidence", "mutations", "total", 1, "changes",
                        !string_is(name, world.idle_workload)));
}

static void
sim_describe_workloads(struct sim_trial *t, json_t *manifest)
{
    const char *leading = t->leading ?: t->workloads.items[0];
    json_t *list = json_array(), *properties = json_array(), *item;
    size_t i;

    FOR_EACH (name, t->workloads) {
        bool leads = string_is(name, leading);
        bool notices = (sim_is_canary(t) || t->all_fail) &&
                       !string_is(name, world.idle_workload);
        bool fails = (leads || notices) && json_array_size(t->findings) > 0;
        json_auto_t *own = sim_properties(t, fails);

        json_array_foreach (own, i, item)
            if (t->workloads.count > 1)
                json_object_set_new(item, "workload", json_string(name));
        json_array_extend(properties, own);
        if (t->workloads.count > 1)
            sim_write_workload(t, name, fails);
        json_array_insert_new(list, leads ? 0 : json_array_size(list),
                              json_pack("{s:s, s:s, s:i}", "name", name,
                                        "verdict", sim_verdict(name, fails),
                                        "window_operations", 1));
    }
    json_object_update_new(manifest, json_pack("{s:s, s:o, s:o}", "workload",
                                               leading, "workloads", list,
                                               "properties", properties));
}

static json_t *
sim_episodes(const struct sim_trial *t)
{
    json_t *ends = json_object(), *ns;
    const char *name;

    json_object_foreach (t->episodes, name, ns)
        json_object_set_new(ends, name,
                            json_string(json_integer_value(ns) <= t->load_end_ns
                                            ? "finished"
                                            : "unfinished"));
    return ends;
}

/* Each fault that takes the primary away costs a failover. Its time varies as
 * in Raft: timeouts are random, and each twentieth vote is split. */
static json_t *
sim_service(const struct sim_trial *t)
{
    struct rng rng = rng_fork(&t->rng, "outages", 0);
    struct result_service s = {.load_ns = t->load_end_ns - SIM_DEPLOY_NS,
                               .longest = sim_find_longest(t, t->load_end_ns),
                               .starved = world.slowdown > 1};
    json_t *json;

    for (const struct sim_moment *m = t->moments; m < t->moments + t->next;
         m++) {
        struct class_downtime *c = NULL;
        struct downtime time = {0};

        if (m->step != SIM_INJECT)
            continue;
        FOR_EACH (other, s.classes)
            if (string_is(other->class, fault_class(m->fault->ops->name)))
                c = other;
        c = c ?: LIST_NEW(s.classes);
        string_set(&c->class, fault_class(m->fault->ops->name));
        c->faults++;
        if (world.failover_ms == 0 || strstr(m->fault->target, "backup") ||
            !fault_has(m->fault->ops->name,
                       FAULT_STOPS | FAULT_PAUSES | FAULT_PARTITIONS))
            continue;
        time.id = m->fault->id;
        time.starved = rng_chance(&rng, world.starved_outages);
        time.unfinished = world.unfinished_outages;
        do
            time.ns += (int64_t)(world.failover_ms *
                                 (700000 + rng_below(&rng, 700000)));
        while (rng_chance(&rng, 0.05));
        *LIST_NEW(c->times) = time;
        class_downtime_sum_up(c);
    }
    json = schema_save(&result_service_schema, &s);
    schema_release(&result_service_schema, &s);
    return json;
}

static void
sim_describe_machines(const struct sim_trial *t, json_t *manifest)
{
    json_t *phases = json_object_get(manifest, "phases");

    if (t->boot_ns == 0)
        return;
    json_object_set_new(
        manifest, "host",
        json_pack("{s:I}", MACHINE_BOOT_FACT, (json_int_t)world.boot_ms));
    json_array_insert_new(phases, 0,
                          sim_phase("verify", 0, sim_slow_phase_ns(t)));
    json_array_insert_new(phases, 0,
                          sim_phase(t->has_new_machines ? "provision" : "reset",
                                    0, t->provision_ns));
    json_array_append_new(
        phases, sim_phase("seal", t->load_end_ns, sim_slow_phase_ns(t)));
    if (string_is(t->run.scenario->id, TRIAL_CALIBRATION))
        json_array_append_new(phases, sim_phase(TRIAL_PHASE_RESTART,
                                                t->load_end_ns, SIM_DEPLOY_NS));
}

static json_t *
sim_stall_suspects(void)
{
    const char *former = world.stall_ends_daemon ? "unexpected_exit: watchdog"
                                                 : "availability: no-progress";

    return json_pack("[{s:s+, s:s, s:s, s:s, s:i}]", "signature",
                     "excused: ", former, "former", former, "kind", "excused",
                     "text", "n1 is silent", "count", 1);
}

static json_t *
sim_manifest(struct sim_trial *t, enum run_status status, json_t *reasons)
{
    const struct trial_records *records = &t->run.trial->records;
    json_t *manifest = trial_describe(t->run.trial);
    json_t *checkers = json_array(), *finding;
    CLEANUP(faults_release) struct bundle_faults faults = {0};
    char started[21];
    size_t i;

    json_array_foreach (t->findings, i, finding)
        json_array_append_new(checkers,
                              json_pack("{s:s, s:s}", "checker",
                                        json_get_text(finding, "checker"),
                                        "verdict", "invalid"));
    if (t->excused)
        json_array_append_new(checkers,
                              json_pack("{s:s, s:b}", "checker",
                                        t->stalled && world.stall_ends_daemon
                                            ? "unexpected_exit"
                                            : "availability",
                                        "infra", true));
    if (strings_have(&t->workloads, world.undecided_workload))
        json_array_append_new(checkers,
                              json_pack("{s:s, s:s}", "checker", SIM_CHECKER,
                                        "verdict", "unknown"));
    if (t->stalled)
        json_object_set_new(manifest, "suspects", sim_stall_suspects());
    json_object_set_new(manifest, "service", sim_service(t));
    sim_describe_workloads(t, manifest);
    if (records->faults.file != NULL)
        fflush(records->faults.file);
    json_object_update_new(
        manifest,
        json_pack("{s:i, s:s, s:s, s:s, s:o, s:s, s:O}", "schema",
                  BUNDLE_SCHEMA_VERSION, "run", bundle_id(records->bundle),
                  "scenario", t->run.scenario->id, "system",
                  t->run.system->name, "seed",
                  json_sprintf("%" PRIu64, t->run.spec.seed), "status",
                  run_status_name(status), "reasons", reasons));
    clock_format_utc(clock_wall_ns() - t->load_end_ns - SIM_COLLECT_NS,
                     started);
    json_object_set_new(manifest, "started_at", json_string(started));
    json_object_set_new(manifest, "ordeal", json_string(PACKAGE_VERSION));
    json_object_set(manifest, "findings", t->findings);
    json_object_set_new(manifest, "checkers", checkers);
    faults = faults_load(bundle_dir(records->bundle));
    json_object_set_new(manifest, "faults", faults_save(&faults));
    json_object_set_new(
        manifest, "phases",
        json_pack(
            "[o, o, o]", sim_phase("deploy", 0, SIM_DEPLOY_NS),
            sim_phase("load", SIM_DEPLOY_NS, t->load_end_ns - SIM_DEPLOY_NS),
            sim_phase("collect", t->load_end_ns, SIM_COLLECT_NS)));
    sim_describe_machines(t, manifest);
    json_object_set_new(manifest, "evidence",
                        json_pack("[{s:s, s:I, s:b}, {s:s, s:i, s:i, s:b}]",
                                  "name", "operations", "value",
                                  (json_int_t)(t->load_end_ns / SIM_LATENCY_NS /
                                               world.slowdown),
                                  "ok", true, "name", "changes", "value", 1,
                                  "minimum", 1, "ok", true));
    return manifest;
}

int
sim_trial_end(struct sim_trial *t, bool killed)
{
    struct bundle *bundle = t->run.trial->records.bundle;
    bool died =
        killed || t->driver_dies || world.state->happened == MISHAP_FILL_DISK;
    json_auto_t *reasons = json_array();
    enum run_status status = sim_reasons(t, died, reasons);
    json_t *manifest = sim_manifest(t, status, reasons);

    if (t->stalled)
        trial_save_repeat(t->run.trial, SIM_STALL_FROM_NS, SIM_STALL_TO_NS,
                          &(struct error){0});
    if (t->options.record_disks)
        sim_write(t, "nodes/n1/disk.log", json_object());
    sim_write(t, BUNDLE_CRASH_POINTS,
              json_pack("{s:{}, s:o}", "points", "episodes", sim_episodes(t)));
    sim_write(t, died ? SIM_PENDING : BUNDLE_MANIFEST, json_incref(manifest));
    json_object_update_new(manifest,
                           json_pack("{s:s, s:s?, s:b, s:b, s:b}", "bundle",
                                     bundle_dir(bundle), "build", t->build,
                                     "died", died, "canary", sim_is_canary(t),
                                     "nested", world.nested));
    json_object_update_new(manifest,
                           json_pack("{s:i, s:o, s:o}", "node_count",
                                     (int)t->run.scenario->node_count,
                                     "episodes", sim_episodes(t), "knobs",
                                     system_knobs(t->run.system)));
    world_log(manifest);
    if (!died) {
        bundle_publish(bundle, &(struct error){0});
        sim_print(t, "finished", run_status_name(status));
    }
    sim_free(t);
    return died ? W_EXITCODE(0, SIGKILL)
                : W_EXITCODE(run_status_exit(status), 0);
}
