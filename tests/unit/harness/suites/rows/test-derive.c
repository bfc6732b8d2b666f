/* SPDX-License-Identifier: Apache-2.0 */
/* Derived suites, and what a gate makes of their rows. Nothing is started. */
#include "config.h"

#include "base/file.h"
#include "base/history.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/reports.h"
#include "harness/suites/gate/suite-file.h"
#include "harness/suites/jobs/lanes-auto.h"
#include "harness/suites/rows/derive.h"
#include "harness/suites/rows/findings.h"
#include "harness/suites/rows/promises.h"
#include "harness/suites/rows/state.h"
#include "nemesis/plan/schedule.h"
#include "tests/lib/gate-fixture.h"
#include "tests/lib/host.h"
#include "tests/lib/tap.h"

#define MINUTE_NS (60 * NS_PER_S)

static char dir[] = "/tmp/ordeal-test-derive-XXXXXX";

static json_t *
derived(struct subject *s, const char *name, const char *system,
        unsigned node_count, int64_t failover_ns)
{
    const struct target target = {
        .system = system, .provider = "libvirt", .node_count = node_count};
    const struct calibration c = {
        .start_ns = NS_PER_S, .scale_ns = failover_ns, .throughput = 1000};
    struct error err = {0};
    json_t *suite;

    CHECK(derive_applies(name, &target));
    CHECK_OK(subject_open(s, &target, &err), &err);
    suite = derive_suite(name, s, &c, false, &err);
    CHECK(suite != NULL);
    return suite;
}

/* Each row waits, whatever this host lacks. */
static struct gate_state *
state_of(const char *name, const char *system)
{
    CLEANUP(subject_release) struct subject s = {0};
    json_auto_t *suite = derived(&s, name, system, 3, NS_PER_S);
    CLEANUP(matrix_release) struct matrix m = {0};
    struct error err = {0};
    struct gate_state *state;

    CHECK_OK(matrix_load(&(struct matrix_options){.derived = suite}, &m, &err),
             &err);
    for (size_t i = 0; i < m.row_count; i++)
        free(TAKE(m.rows[i].blocked));
    state = gate_state_new(&m, 1, 0);
    promises_begin(state, &s);
    return fixture_begin(state);
}

static struct gate_row *
row_named(const struct gate_state *state, const char *id)
{
    FOR_EACH (row, state->rows)
        if (strcmp(row->scenario, id) == 0)
            return row;
    return NULL;
}

/* 'fired' is a checker that found a violation, or NULL. */
static void
end_row(struct gate_row *row, const char *fired)
{
    json_auto_t *manifest = json_pack(
        "{s:s, s:s, s:[{s:s, s:s}]}", "status",
        fired == NULL ? "passed" : "violation", "workload", row->workload,
        "checkers", "checker", fired == NULL ? "linearizable" : fired,
        "verdict", fired == NULL ? "valid" : "invalid");

    fixture_trial(row, manifest, LEDGER_FINISHED);
}

static void
end_all(const struct gate_state *state)
{
    for (struct gate_row *row; (row = gate_state_next(state)) != NULL;)
        end_row(row, row->canary ? "linearizable" : NULL);
}

/* ---- the rows ---- */

static void
check_plan(const struct subject *s, const json_t *run, const char *window)
{
    const json_t *scenario = json_object_get(run, "scenario");
    const json_t *schedule = json_object_get(scenario, "nemesis");
    CLEANUP(plan_release) struct plan plan = {0};
    struct error err = {0};
    int64_t window_ns;

    CHECK(duration_parse(window, &window_ns));
    CHECK_OK(plan_build_for(NULL, schedule, 5, window_ns,
                            (unsigned)s->target.node_count, &plan, &err),
             &err);
    CHECK_OK(plan_check_system(&plan, s->system, &err), &err);
    CHECK(schedule == NULL ||
          plan.entry_count >=
              (json_get_string(run, "canary") ||
                       json_get_is(run, "source", "sequences") ||
                       json_get_is(run, "source", "burst") ||
                       json_get_is(run, "source", "api-restarts") ||
                       json_get_is(run, "source", "after-timers") ||
                       json_get_is(run, "source", "long-outage")
                   ? 1u
                   : 2u));
    for (size_t i = 0; i < plan.entry_count; i++)
        CHECK(plan.entries[i].ops->breaks_durability ==
              (json_get_string(run, "canary") != NULL));
}

static void
test_each_row_has_faults_even_at_its_shortest(void)
{
    static const struct {
        const char *suite, *system;
        unsigned node_count;
        int64_t failover_ns;
    } cases[] = {
        {"ci", "etcd", 3, 3 * NS_PER_S},
        {"smoke", "example", 1, 2 * NS_PER_S},
        {"smoke", "example", 2, 2 * NS_PER_S},
        {"nightly", "redis", 5, 500 * NS_PER_MS},
        {"release-gate", "rabbitmq", 3, 60 * NS_PER_S},
    };

    for (size_t k = 0; k < ARRAY_LEN(cases); k++) {
        CLEANUP(subject_release) struct subject s = {0};
        json_auto_t *suite = derived(&s, cases[k].suite, cases[k].system,
                                     cases[k].node_count, cases[k].failover_ns);
        size_t i, canaries = 0;
        json_t *run;

        json_array_foreach (json_object_get(suite, "runs"), i, run) {
            const char *full =
                json_get_text(json_object_get(run, "scenario"), "window");

            check_plan(&s, run, full);
            check_plan(&s, run, json_get_string_or(run, "min_window", full));
            canaries += json_get_string(run, "canary") != NULL;
        }
        CHECK_INT(canaries + (json_object_get(s.families, "api") != NULL),
                  json_object_size(s.families));
    }
}

static void
test_the_replica_keeps_its_suites(void)
{
    CHECK(!derive_applies("ci", &(struct target){0}));
    CHECK(!derive_applies("ci", &(struct target){.system = "replica"}));
    CHECK(!derive_applies("found", &(struct target){.system = "etcd"}));
}

static void
test_tolerates_and_exemptions(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/cache.yaml", dir);
    const char *text =
        "name: zookeeper\ntolerates: [pause, partition, clock]\n";
    const char *wrong = "name: zookeeper\ntolerates: [crashes]\n";
    CLEANUP(subject_release) struct subject s = {0};
    CLEANUP(gate_state_free_p) struct gate_state *state = NULL;
    struct error err = {0};

    CHECK_OK(file_write_atomic(path, text, strlen(text), 0600, &err), &err);
    state = state_of("smoke", path);
    CHECK(row_named(state, "zookeeper-set-pause") != NULL);
    CHECK(row_named(state, "zookeeper-set-power") == NULL);
    CHECK(row_named(state, "zookeeper-lock-partition") != NULL);
    CHECK(row_named(state, "zookeeper-lock-pause") != NULL);
    CHECK(row_named(state, "zookeeper-lock-clock") == NULL);
    CHECK_OK(file_write_atomic(path, wrong, strlen(wrong), 0600, &err), &err);
    CHECK(subject_open(&s, &(struct target){.system = path}, &err) < 0);
    CHECK(strstr(err.text, "crash, partition") != NULL);
}

static void
test_a_written_suite_reads_back(void)
{
    CLEANUP(subject_release) struct subject s = {0};
    json_auto_t *suite = derived(&s, "nightly", "etcd", 5, NS_PER_S);
    CLEANUP_FREE char *path = xasprintf("%s/suite.yaml", dir);
    json_auto_t *again = NULL;
    struct error err = {0};

    json_object_set_new(suite, "odd",
                        json_pack("[s, s, s, s, s, s, s, s]", "", "1", "null",
                                  "a: b", "- x", " y", "\"\n", "*z"));
    CHECK_OK(suite_file_write(path, suite, "comment", &err), &err);
    again = yaml_load_file(path, &err);
    CHECK_STR(err.text, "");
    CHECK(json_equal(suite, again));
    CHECK(suite_file_write(path, suite, "comment", &err) < 0);
}

/* ---- budget and lanes ---- */

static void
test_budget(void)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *whole = state_of("nightly", "redis");
    struct error err = {0};

    CHECK_OK(gate_state_save(dir, whole, &err), &err);

    for (int64_t minutes = 2; minutes < 90; minutes *= 2)
        for (unsigned lanes = 1; lanes <= 4; lanes += 3) {
            CLEANUP(gate_state_free_p)
            struct gate_state *state = gate_state_load(dir, &err);
            int64_t ns = budget_simulate(state, minutes * MINUTE_NS, lanes);
            struct gate_row *last = state->rows.items[state->rows.count - 1];

            CHECK(ns <= minutes * MINUTE_NS);
            CHECK(state->rows.items[0]->state == ROW_WAITING);
            CHECK(minutes > 32 || lanes > 1 ||
                  ns > minutes * MINUTE_NS * 3 / 4);
            CHECK(row_named(state, "redis-kv-canary")->state != ROW_SKIPPED ||
                  last->state == ROW_SKIPPED);
            /* Directed trials keep their windows. */
            CHECK(minutes < 64 || last->state == ROW_WAITING);
        }
}

static void
test_what_a_budget_leaves_out(void)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *state = state_of("smoke", "redis");
    CLEANUP(buf_release) struct buf out = {.max = 1 << 16};

    budget_simulate(state, 25 * NS_PER_S, 1);
    end_all(state);
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT); /* a canary */
    budget_reopen(state);
    budget_simulate(state, MINUTE_NS, 1);
    end_all(state);
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    fixture_print(&out, "dir", 0);
    CHECK(strstr(buf_text(&out), " left out") != NULL);
    CHECK(strstr(buf_text(&out),
                 ": the budget was too short; raise --budget\n") != NULL);
    budget_reopen(state);
    end_all(state);
    CHECK_INT(fixture_status(), STATUS_PASSED);
}

static void
test_lanes_follow_the_load(void)
{
    const int64_t gib = INT64_C(1) << 30;
    struct lanes_auto l = {.allowed = 2, .idle_memory_bytes = 16 * gib};
    struct host_load load = {.cpus = 2,
                             .idle = 0.9,
                             .memory_available_bytes = 15 * gib,
                             .memory_total_bytes = 16 * gib,
                             .disk_free_bytes = 50 * gib};

    CHECK_INT(lanes_auto_decide(&l, &load, 2), 4);
    CHECK_INT(lanes_auto_decide(&l, &load, 0), 2); /* nothing was measured */
    load.idle = 0.55;
    CHECK_INT(lanes_auto_decide(&l, &load, 2), 3);
    load.idle = 0.3;
    CHECK_INT(lanes_auto_decide(&l, &load, 2), 2);
    load.idle = 0.01;
    CHECK_INT(lanes_auto_decide(&l, &load, 2), 1);
    CHECK_INT(lanes_auto_decide(&l, &load, 3), 2); /* one has yet to end */
    load.idle = 0.9;
    load.memory_available_bytes = 4 * gib;
    CHECK_INT(lanes_auto_decide(&l, &load, 2), 2);
}

static void
test_a_gates_lanes_follow_its_own_cpu_use(void)
{
    const int64_t gib = INT64_C(1) << 30;
    struct lanes_auto l = {.allowed = 2, .idle_memory_bytes = 64 * gib};
    struct host_load load = {.cpus = 8,
                             .span_ns = 10 * NS_PER_S,
                             .idle = 0.45,
                             .memory_available_bytes = 63 * gib,
                             .disk_free_bytes = 50 * gib};

    CHECK_INT(lanes_auto_decide(&l, &load, 2), 2);
    l.foreign.competing_s = 40; /* so the lanes have used 0.4 CPUs */
    CHECK_INT(lanes_auto_decide(&l, &load, 2), 4);
    CHECK_INT(lanes_auto_first(8, 63 * gib), 20);
    CHECK_INT(lanes_auto_first(8, 5 * gib), 2);
    CHECK_INT(lanes_auto_first(1, gib), 1);
}

static void
test_a_full_host_stops_further_starts(void)
{
    struct lanes_auto l = {.allowed = 12, .local = true, .full = true};
    struct host_load load = {
        .cpus = 2, .idle = 0.15, .memory_available_bytes = HOST_UNKNOWN};

    CHECK_INT(lanes_auto_decide(&l, &load, 4), 4);
    CHECK(!lanes_auto_admit(&l, 1));
    CHECK(lanes_auto_admit(&l, 0));
    l.full = false;
    CHECK(lanes_auto_admit(&l, 1));
    l.spacing_ns = 3600 * NS_PER_S;
    CHECK(!lanes_auto_admit(&l, 2));
}

/* Returns the greedy lanes of four CPUs after ten seconds with four of them. */
static unsigned
fill(double own_cpus, double competing_cpus, double background_cpus,
     const char *limit)
{
    const int64_t gib = INT64_C(1) << 30;
    struct lanes_auto l = {.greedy = true,
                           .allowed = 4,
                           .idle_memory_bytes = 16 * gib,
                           .foreign = {.competing_s = 10 * competing_cpus,
                                       .background_s = 10 * background_cpus}};
    const struct host_load load = {
        .cpus = 4,
        .span_ns = 10 * NS_PER_S,
        .idle = 1 - (own_cpus + competing_cpus + background_cpus) / 4,
        .memory_available_bytes = 15 * gib,
        .disk_free_bytes = 50 * gib};
    unsigned lanes = lanes_auto_fill(&l, &load, 4);

    CHECK_STR(l.limit, limit);
    return lanes;
}

static void
test_greedy_lanes_follow_their_own_cpu_use(void)
{
    CHECK_INT(fill(1, 0, 0, "cpu"), 6); /* in steps */
    CHECK_INT(fill(3.6, 0, 0, "cpu"), 4);
    CHECK_INT(fill(2, 0, 2, "cpu"), 6);
    CHECK_INT(fill(2, 2, 0, "other programs"), 4);
    CHECK_INT(fill(0.01, 0, 0, "maximum"), 6);
}

/* ---- the end ---- */

static const char *
cell(const struct gate_state *state, const char *class)
{
    return cell_state_names[DICT_GET(state->promises.items[0]->cells, class)
                                ->state];
}

static void
test_a_missed_canary_proves_nothing(void)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *state = state_of("ci", "example");
    struct gate_row *canary = row_named(state, "example-register-canary");

    end_row(canary, "availability"); /* no response showed the loss */
    CHECK(canary->state == ROW_WAITING);
    end_row(canary, NULL);
    CHECK(strstr(gate_row_attempt(canary)->text, "blind"));
    end_all(state);
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    CHECK_STR(cell(state, "crash"), "untested");
}

static void
test_a_budget_does_not_hide_a_missed_canary(void)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *state = state_of("ci", "example");
    struct gate_row *canary = row_named(state, "example-register-canary");

    end_row(canary, NULL);
    CHECK(!budget_fit(state, canary, &(struct budget_time){.lanes = 1}));
    end_all(state);
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
}

static void
test_faults_that_missed_their_aim_prove_nothing(void)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *missed = state_of("ci", "redis");
    CLEANUP(gate_state_free_p)
    struct gate_state *state = state_of("ci", "redis");

    end_all(state);
    CHECK_INT(fixture_status(), STATUS_PASSED);
    CHECK_STR(cell(state, "crash"), "proven");
    state->plan.calibration.stalled = true;
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    CHECK_STR(cell(state, "crash"), "untested");
    CHECK_STR(cell(state, "none"), "proven");
    state->plan.calibration.stalled = false;
    state->plan.scope.whole = true;
    state->plan.roles = (struct gap_roles){{"proxy"}, 1};
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);

    fixture_begin(missed);
    fixture.no_primary = true;
    end_all(missed);
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    CHECK_STR(cell(missed, "partition"), "untested");
}

static const char *
finding_state(const struct gate_state *state, size_t index)
{
    return finding_state_names[state->findings.items[index]->state];
}

static void
know(const char *text, int64_t wall_ns)
{
    CLEANUP_FREE char *path = xasprintf("%s/" KNOWN_FILE, dir);
    struct error err = {0};

    CHECK_OK(file_write_atomic(path, text, strlen(text), 0600, &err), &err);
    CHECK_OK(known_load(&fixture.known, path, NULL, wall_ns, &err), &err);
    fixture_status();
}

static void
test_promises_and_known_findings(void)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *state = state_of("ci", "example");
    const char *known = "- {signature: 'linearizable: register', link: a, "
                        "expires: 1970-01-01}\n"
                        "- {signature: 'set-full: *', link: b}\n";

    end_row(row_named(state, "example-register-power"), "linearizable");
    end_all(state);
    CHECK_INT(state->findings.count, 1);
    CHECK_STR(finding_state(state, 0), "new");
    CHECK_INT(fixture_status(), STATUS_VIOLATION);
    know(known, 0);
    CHECK_STR(finding_state(state, 0), "known");
    CHECK_STR(finding_state(state, 1), "not seen");
    CHECK_INT(fixture_status(), STATUS_PASSED);
    CHECK_STR(cell(state, "power"), "violated");
    CHECK_STR(cell(state, "crash"), "proven");
    CHECK_STR(cell(state, "upgrade"), "untested");
    know(known, 86400 * NS_PER_S);
    CHECK_STR(finding_state(state, 0), "expired");
    CHECK_INT(fixture_status(), STATUS_VIOLATION);
    end_row(row_named(state, "example-register-crash"), "availability");
    know(known, 0);
    CHECK_INT(fixture_status(), STATUS_VIOLATION);
}

static void
test_a_row_shows_its_worst_reason(void)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *state = state_of("ci", "example");
    struct gate_row *row = row_named(state, "example-register-power");
    json_auto_t *manifest =
        json_pack("{s:s, s:[{s:s, s:s}, {s:s, s:s}]}", "status", "violation",
                  "reasons", "status", "insufficient", "text", "interrupted",
                  "status", "violation", "text", "stale read");

    fixture_trial(row, manifest, LEDGER_FINISHED);
    CHECK_STR(gate_row_reason(row), "stale read");
}

static void
test_a_missing_program_fails_no_gate(void)
{
    json_auto_t *suite = json_pack(
        "{s:[{s:s}, {s:s, s:s}]}", "runs", "scenario", "register-crash-restart",
        "scenario", "mongodb-failover", "needs", "no-such-program");
    CLEANUP(matrix_release) struct matrix m = {0};
    CLEANUP(gate_state_free_p) struct gate_state *state = NULL;
    struct error err = {0};

    CHECK_OK(matrix_load(&(struct matrix_options){.derived = suite}, &m, &err),
             &err);
    free(TAKE(m.rows[0].blocked));
    state = fixture_begin(gate_state_new(&m, 1, 0));
    end_all(state);
    CHECK_INT(row_named(state, "mongodb-failover")->skipped,
              SKIP_NOT_AVAILABLE);
    CHECK_INT(fixture_status(), STATUS_PASSED);
}

static void
test_a_row_allows_consequences_of_its_violation(void)
{
    json_auto_t *suite = json_pack("{s:[{s:s, s:[s]}]}", "runs", "scenario",
                                   "mongodb-failover", "may", "availability");
    const struct matrix_options options = {.derived = suite};
    CLEANUP(matrix_release) struct matrix m = {0};
    CLEANUP(matrix_release) struct matrix refused = {0};
    struct error err = {0};

    CHECK_OK(matrix_load(&options, &m, &err), &err);
    CHECK_STR(json_string_value(json_array_get(m.rows[0].may, 0)),
              "availability");
    json_object_set_new(json_array_get(json_object_get(suite, "runs"), 0),
                        "scenario", json_string("register-control"));
    CHECK_INT(matrix_load(&options, &refused, &err), -1);
    CHECK(strstr(err.text, "'may'") != NULL);
}

struct timed_event {
    int64_t ms;
    enum event_kind kind;
    uint32_t process;
    const char *fields;
};

#define WRITE "{\"mutation\":true}"

static int64_t
failover_ms(const char *name, const struct timed_event *events, size_t count)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *meta = json_object();
    struct calibration c = {0};
    struct error err = {0};
    struct history_writer *w =
        history_writer_open(path, meta, clock_monotonic(), &err);

    for (const struct timed_event *one = events; one < events + count; one++) {
        json_auto_t *fields = json_loads(one->fields, 0, NULL);
        struct event e = {.kind = one->kind,
                          .time_ns = one->ms * NS_PER_MS,
                          .process = one->process,
                          .function = one->kind == EVENT_FAULT  ? "pause"
                                      : one->kind == EVENT_NOTE ? "phase"
                                                                : "write"};

        CHECK_OK(fields_from_json(&a, fields, &e.fields, &err), &err);
        CHECK_OK(history_append(w, &e, HISTORY_BUFFERED, &err), &err);
    }
    CHECK_OK(history_seal(w, &err), &err);
    CHECK(calibration_read_history(path, &c));
    return c.failover_ns / NS_PER_MS;
}

static void
test_a_failover_ends_with_a_write_of_the_paused_shard(void)
{
    static const struct timed_event events[] = {
        {1, EVENT_NOTE, HISTORY_PROCESS_NONE, "{\"name\":\"load\"}"},
        {1000, EVENT_FAULT, HISTORY_PROCESS_NONE,
         "{\"stage\":\"injected\",\"shard\":\"west\"}"},
        {2000, EVENT_INVOKE, 0, WRITE},
        {3000, EVENT_OK, 0, "{\"shard\":\"east\"}"},
        {4000, EVENT_INVOKE, 0, WRITE},
        {5000, EVENT_OK, 0, "{\"shard\":\"west\"}"},
    };

    CHECK_INT(failover_ms("shards", events, ARRAY_LEN(events)), 4000);
}

/* A write that was under way does not end it, but one that has waited does. */
static void
test_a_failover_ends_with_its_outage(void)
{
    static const struct timed_event events[] = {
        {1, EVENT_NOTE, HISTORY_PROCESS_NONE, "{\"name\":\"load\"}"},
        {960, EVENT_INVOKE, 0, WRITE},
        {961, EVENT_OK, 0, "{}"},
        {970, EVENT_INVOKE, 0, WRITE},
        {971, EVENT_OK, 0, "{}"},
        {980, EVENT_INVOKE, 0, WRITE},
        {990, EVENT_INVOKE, 1, WRITE},
        {1000, EVENT_FAULT, HISTORY_PROCESS_NONE, "{\"stage\":\"injected\"}"},
        {1001, EVENT_OK, 0, "{}"},
        {1002, EVENT_INVOKE, 0, WRITE},
        {3000, EVENT_OK, 1, "{}"},
        {4000, EVENT_OK, 0, "{}"},
    };

    CHECK_INT(failover_ms("outage", events, ARRAY_LEN(events)), 2000);
}

static void
test_short_timeouts_do_not_lower_the_rate(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/impatient", dir);
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *meta = json_object();
    struct error err = {0};
    struct history_writer *w =
        history_writer_open(path, meta, clock_monotonic(), &err);
    struct event e = {.kind = EVENT_NOTE,
                      .time_ns = NS_PER_S,
                      .process = HISTORY_PROCESS_NONE,
                      .function = "phase"};
    struct calibration c = {0};

    fields_set_string(&a, &e.fields, "name", "load");
    CHECK_OK(history_append(w, &e, HISTORY_BUFFERED, &err), &err);
    for (unsigned i = 0; i < 40; i++) {
        e = (struct event){.kind = i < 20    ? EVENT_INVOKE
                                   : i == 20 ? EVENT_OK
                                             : EVENT_UNKNOWN,
                           .time_ns = (1 + i / 20) * NS_PER_S,
                           .process = i % 20,
                           .function = "write",
                           .error = i > 20 ? "timeout" : NULL};
        CHECK_OK(history_append(w, &e, HISTORY_BUFFERED, &err), &err);
    }
    CHECK_OK(history_seal(w, &err), &err);
    calibration_read_history(path, &c);
    CHECK_INT((int)c.throughput, 20);
}

/* Returns the suite "ci" after a calibration with these times. */
static json_t *
derived_after(int64_t start_ns, int64_t restart_ns)
{
    const struct target target = {
        .system = "etcd", .provider = "libvirt", .node_count = 3};
    json_auto_t *manifest =
        json_pack("{s:[{s:s, s:I}, {s:s, s:I}]}", "phases", "phase", "deploy",
                  "duration_ns", (json_int_t)start_ns, "phase", "warm-restart",
                  "duration_ns", (json_int_t)restart_ns);
    CLEANUP(manifest_release)
    struct manifest loaded = manifest_from_json(manifest);
    struct calibration c = {.scale_ns = NS_PER_S, .throughput = 1000};
    CLEANUP(subject_release) struct subject s = {0};
    json_auto_t *stored = NULL;
    struct error err = {0};

    calibration_read_phases(&loaded, &c);
    stored = calibration_to_json(&c);
    c = calibration_from_json(stored);
    CHECK_OK(subject_open(&s, &target, &err), &err);
    return derive_suite("ci", &s, &c, false, &err);
}

static void
test_rows_are_paced_by_a_warm_restart(void)
{
    json_auto_t *cold = derived_after(28 * NS_PER_S, 3 * NS_PER_S);
    json_auto_t *warm = derived_after(6 * NS_PER_S, 3 * NS_PER_S);
    json_auto_t *slow = derived_after(28 * NS_PER_S, 12 * NS_PER_S);

    CHECK(json_equal(cold, warm));
    CHECK(!json_equal(cold, slow));
}

int
main(void)
{
    struct error err = {0};

    if (mkdtemp(dir) == NULL)
        return 1;
    RUN(test_each_row_has_faults_even_at_its_shortest);
    RUN(test_the_replica_keeps_its_suites);
    RUN(test_tolerates_and_exemptions);
    RUN(test_a_written_suite_reads_back);
    RUN(test_budget);
    RUN(test_what_a_budget_leaves_out);
    RUN(test_lanes_follow_the_load);
    RUN(test_a_gates_lanes_follow_its_own_cpu_use);
    RUN(test_a_full_host_stops_further_starts);
    RUN(test_greedy_lanes_follow_their_own_cpu_use);
    RUN(test_a_missed_canary_proves_nothing);
    RUN(test_a_budget_does_not_hide_a_missed_canary);
    RUN(test_faults_that_missed_their_aim_prove_nothing);
    RUN_IF("machines", test_promises_and_known_findings);
    RUN_IF("machines", test_a_row_shows_its_worst_reason);
    RUN(test_a_missing_program_fails_no_gate);
    RUN(test_a_row_allows_consequences_of_its_violation);
    RUN(test_a_failover_ends_with_a_write_of_the_paused_shard);
    RUN(test_a_failover_ends_with_its_outage);
    RUN(test_rows_are_paced_by_a_warm_restart);
    RUN(test_short_timeouts_do_not_lower_the_rate);
    fixture_begin(NULL);
    dir_remove(dir, &err);
    return tap_done();
}
