/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>

#include "analyzer/analysis.h"
#include "analyzer/analyzer.h"
#include "artifacts/bundle.h"
#include "artifacts/faults.h"
#include "base/faults/fault-traits.h"
#include "base/rng.h"
#include "tests/browser/soak.h"
#include "tests/lib/virtual-clock.h"

/* Times are in ticks, and each tick has one request. */
#define SOAK_TICK_NS (100 * NS_PER_MS)
#define SOAK_START 30
#define SOAK_FAULT_EVERY 80
#define SOAK_WORST 173
#define SOAK_KEYS 64

static const char *const soak_nodes[] = {"n1", "n2", "n3"};

struct soak {
    struct history_writer *history;
    FILE *faults, *logs;
    struct rng rng;
    int64_t tick, worst_at;
    int64_t values[SOAK_KEYS], term;
    unsigned primary;
    int64_t serves_at; /* the end of the last outage */
    struct {
        int64_t id, next_at, heal_at;
        const char *name;
        unsigned node;
        bool primary;
    } fault;
};

/* Takes the fields. */
static void
soak_append(struct soak *s, struct event e, json_t *fields)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct error err = {0};
    int result = fields_from_json(&a, fields, &e.fields, &err);

    e.time_ns += s->tick * SOAK_TICK_NS;
    e.attempt = e.kind < EVENT_FAULT;
    if (e.kind >= EVENT_FAULT)
        e.process = HISTORY_PROCESS_NONE;
    result |= history_append(s->history, &e, HISTORY_BUFFERED, &err);
    assert(result == 0);
    json_decref(fields);
}

static void
soak_note_phase(struct soak *s, const char *name)
{
    soak_append(s, (struct event){.kind = EVENT_NOTE, .function = "phase"},
                json_pack("{s:s}", "name", name));
}

static void
soak_note_role(struct soak *s, unsigned node, int role)
{
    soak_append(s,
                (struct event){.kind = EVENT_NOTE,
                               .function = "status",
                               .node = soak_nodes[node]},
                json_pack("{s:i, s:I}", "role", role, "term",
                          (json_int_t)(role == 0 ? 0 : s->term)));
    if (role != 0)
        fprintf(s->logs,
                "%12.6fs  %-4s server.log       %s in term %" PRId64 "\n",
                (double)(s->tick * SOAK_TICK_NS) / 1e9, soak_nodes[node],
                role == 1 ? "became leader" : "following", s->term);
}

static void
soak_record_stage(struct soak *s, const char *stage)
{
    json_t *line =
        json_pack("{s:I, s:I, s:s, s:s, s:[s], s:b, s:s}", "time_ns",
                  (json_int_t)(s->tick * SOAK_TICK_NS), "id",
                  (json_int_t)s->fault.id, "fault", s->fault.name, "stage",
                  stage, "nodes", soak_nodes[s->fault.node], "primary",
                  s->fault.primary, "result", "confirmed");

    json_dumpf(line, s->faults, JSON_COMPACT);
    fputc('\n', s->faults);
    soak_append(s,
                (struct event){.kind = EVENT_FAULT, .function = s->fault.name},
                line);
}

/* Each tenth election splits the vote, and so does each tenth of those. */
static void
soak_inject(struct soak *s)
{
    static const char *const names[] = {"kill", "power-cut", "pause",
                                        "partition"};
    bool worst = s->worst_at > 0 && s->tick >= s->worst_at;
    unsigned kind = worst ? 3 : (unsigned)rng_below(&s->rng, 4);
    int64_t outage = 4 + 2 * kind + (int64_t)rng_below(&s->rng, 5);

    while (rng_chance(&s->rng, 0.1))
        outage += 10;
    s->fault.id++;
    s->fault.name = names[kind];
    s->fault.node = worst ? s->primary : (unsigned)rng_below(&s->rng, 3);
    s->fault.primary = s->fault.node == s->primary;
    if (s->fault.primary)
        s->serves_at = s->tick + (worst ? SOAK_WORST : outage);
    s->worst_at = worst ? 0 : s->worst_at;
    s->fault.heal_at = (s->fault.primary ? s->serves_at : s->tick + 10) + 25;
    s->fault.next_at = s->fault.heal_at + SOAK_FAULT_EVERY - 35;
    soak_record_stage(s, "journalled");
    soak_record_stage(s, "injected");
    soak_record_stage(s, "proved");
    soak_note_role(s, s->fault.node, 0);
}

static void
soak_heal(struct soak *s)
{
    soak_record_stage(s, "proved_before_heal");
    soak_record_stage(s, "healed");
    soak_record_stage(s, "proved_healed");
    soak_note_role(s, s->fault.node, 2);
}

static void
soak_request(struct soak *s)
{
    bool writes = s->tick % 4 != 0 || s->tick == s->serves_at;
    bool serves = s->tick >= s->serves_at;
    json_int_t key = (json_int_t)rng_below(&s->rng, SOAK_KEYS);
    struct event e = {.kind = EVENT_INVOKE,
                      .time_ns = 1,
                      .process = (uint32_t)(s->tick % 5),
                      .function = writes ? "write" : "read",
                      .node = soak_nodes[s->primary]};
    int64_t latency_ns =
        (writes ? 4 : 1) * (NS_PER_MS + (int64_t)rng_below(&s->rng, NS_PER_MS));

    soak_append(s, e,
                json_pack("{s:I, s:b, s:o*}", "key", key, "mutation", writes,
                          "value", writes ? json_integer(s->tick) : NULL));
    e.time_ns = latency_ns * (rng_chance(&s->rng, 0.01) ? 8 : 1);
    e.kind = serves ? EVENT_OK : EVENT_FAIL;
    e.error = serves ? NULL : "no leader";
    if (serves && writes)
        s->values[key] = s->tick;
    soak_append(s, e,
                json_pack("{s:o*}", "value",
                          serves && !writes && s->values[key] > 0
                              ? json_integer(s->values[key])
                              : NULL));
}

static void
soak_run(struct soak *s, int64_t end)
{
    s->tick = SOAK_START;
    for (unsigned node = 0; node < ARRAY_LEN(soak_nodes); node++)
        soak_note_role(s, node, node == s->primary ? 1 : 2);
    soak_note_phase(s, "load");
    for (; s->tick < end; s->tick++) {
        if (s->tick == s->fault.next_at && s->tick + 2 * SOAK_FAULT_EVERY < end)
            soak_inject(s);
        if (s->tick == s->serves_at) {
            s->primary = (s->primary + 1 + (unsigned)rng_below(&s->rng, 2)) % 3;
            s->term++;
            soak_note_role(s, s->primary, 1);
            soak_note_role(s, 3 - s->primary - s->fault.node, 2);
        }
        if (s->tick == s->fault.heal_at)
            soak_heal(s);
        soak_request(s);
    }
    soak_note_phase(s, "heal");
}

static FILE *
soak_open(struct bundle *b, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", bundle_dir(b), name);
    FILE *file = fopen(path, "we");

    assert(file != NULL);
    return file;
}

static int
soak_write(struct bundle *b, int64_t ticks, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_HISTORY, bundle_dir(b));
    json_auto_t *meta = json_pack("{s:s, s:s, s:s, s:i, s:[s, s, s]}", "system",
                                  "kv", "scenario", "soak", "model", "register",
                                  "zero_ns", 0, "nodes", "n1", "n2", "n3");
    struct clock_virtual clock;
    struct soak s = {.term = 1,
                     .worst_at = ticks * 65 / 100,
                     .fault.next_at = SOAK_START + SOAK_FAULT_EVERY};

    clock_virtual_init(&clock, 0);
    s.history = history_writer_open(path, meta, &clock.clock, err);
    if (s.history == NULL)
        return -1;
    s.faults = soak_open(b, BUNDLE_FAULTS);
    s.logs = soak_open(b, BUNDLE_LOGS);
    rng_init(&s.rng, 1);
    soak_run(&s, SOAK_START + ticks);
    fclose(s.faults);
    fclose(s.logs);
    return history_seal(s.history, err);
}

static int
soak_finish(struct bundle *b, int64_t ticks, struct error *err)
{
    const struct report_phase load = {.name = "load",
                                      .start_ns = SOAK_START * SOAK_TICK_NS,
                                      .duration_ns = ticks * SOAK_TICK_NS};
    CLEANUP(analysis_free_p) struct analysis *analysis = NULL;
    CLEANUP(faults_release)
    struct bundle_faults faults = faults_load(bundle_dir(b));
    json_auto_t *saved = NULL;

    if (analyzer_run(bundle_dir(b), &(struct analyzer_options){0}, &analysis,
                     err) < 0)
        return -1;
    saved = analysis_save(analysis);
    if (bundle_add_json(b, "analysis.json", saved, err) < 0)
        return -1;
    return bundle_finish(
        b,
        &(struct run_report){.run_id = bundle_id(b),
                             .scenario = "soak",
                             .system = "kv",
                             .workload = "register",
                             .phases = &load,
                             .phase_count = 1,
                             .checkers = json_object_get(saved, "checkers"),
                             .analysis = saved,
                             .faults = &faults},
        err);
}

char *
soak_bundle(const char *runs, unsigned minutes, struct error *err)
{
    struct bundle *b = bundle_new(runs, "soak", NS_PER_S, err);
    int64_t ticks = (int64_t)minutes * 60 * NS_PER_S / SOAK_TICK_NS;
    char *dir = NULL;

    if (b != NULL && soak_write(b, ticks, err) == 0 &&
        soak_finish(b, ticks, err) == 0)
        dir = xstrdup(bundle_dir(b));
    bundle_free(b);
    return dir;
}
