/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Smaller plans: whatever is left out, shortened and moved together, the result
 * is a plan, and the scenario made from it plans the same faults again.
 */
#include "config.h"

#include "base/arena.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "base/yaml.h"
#include "harness/scenario/readable.h"
#include "harness/scenario/scenario.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/strength.h"
#include "nemesis/plan/schedule.h"
#include "tests/lib/tap.h"

#define REPEATS(n) (&(struct search_case){.clients = 2, .repeats = (n)})

static const char scenario_text[] =
    "id: twelve\n"
    "workload: reservation_contention\n"
    "window: 60s\n"
    "evidence: {faults: 5}\n"
    "nemesis:\n"
    "  max_concurrent: 3\n"
    "  budget: {nodes_down: all}\n"
    "  share_nodes: [[partition, kill]]\n"
    "  tracks:\n"
    "    - interval: 5s\n"
    "      faults:\n"
    "        - {fault: kill, target: primary, duration: [1s, 3s]}\n"
    "        - {fault: kill, target: all, duration: 2s}\n"
    "    - interval: 7s\n"
    "      faults:\n"
    "        - {fault: partition, target: one, shape: isolate, duration: 4s}\n"
    "    - interval: 11s\n"
    "      faults:\n"
    "        - {fault: pause, target: one-backup, duration: [1s, 6s]}\n";

static json_t *
plan_of(const json_t *scenario, uint64_t seed, int64_t window_ns)
{
    struct error err = {0};
    struct plan plan;
    json_t *json;

    CHECK_OK(plan_build_for(NULL, json_object_get(scenario, "nemesis"), seed,
                            window_ns, 3, &plan, &err),
             &err);
    json = plan_to_json(&plan);
    plan_release(&plan);
    return json;
}

static struct plan
parsed(const json_t *json)
{
    struct error err = {0};
    struct plan plan = {0};

    CHECK_OK(plan_from_json(json, &plan, &err), &err);
    return plan;
}

static struct search_case
whole_of(const json_t *json)
{
    CLEANUP(plan_release) struct plan plan = parsed(json);

    return smaller_whole(&plan, 1);
}

/* Returns the plan.json that a run of the case gets. */
static json_t *
case_of(const json_t *json, const struct search_case *c, struct error *err)
{
    CLEANUP(plan_release) struct plan plan = parsed(json), small = {0};

    return smaller_plan(&plan, c, &small, err) < 0 ? NULL
                                                   : plan_to_json(&small);
}

static json_t *
scenario_of(const json_t *scenario, const json_t *json,
            const struct search_case *c)
{
    CLEANUP(plan_release) struct plan plan = parsed(json);

    return smaller_scenario(scenario, &plan, c);
}

static json_int_t
value_of(const json_t *faults, size_t i, const char *key)
{
    return json_integer_value(json_object_get(json_array_get(faults, i), key));
}

/* A case drawn at random: about half of the faults, some of them shorter. */
static struct search_case
case_draw(struct rng *rng, uint32_t *ms, size_t count)
{
    static const uint32_t gaps[] = {100, 500, 3000, SEARCH_GAP_WHOLE};

    for (size_t i = 0; i < count; i++) {
        ms[i] /= 1u << rng_below(rng, 3);
        if (rng_chance(rng, 0.5))
            ms[i] = 0;
    }
    return (struct search_case){.ms = ms,
                                .gap_ms = gaps[rng_below(rng, 4)],
                                .tail_ms = 3000,
                                .nodes = 3,
                                .clients = 2};
}

static void
check_small(const json_t *small, const struct search_case *c, size_t count)
{
    const json_t *faults = json_object_get(small, "faults");
    json_int_t busy_until = 0;
    size_t k = 0;

    for (size_t i = 0; i < count; i++) {
        json_int_t at = value_of(faults, k, "at_ms");

        if (c->ms[i] == 0)
            continue;
        CHECK_INT(value_of(faults, k, "duration_ms"), c->ms[i]);
        CHECK(c->gap_ms == SEARCH_GAP_WHOLE || at - busy_until <= c->gap_ms);
        if (at + c->ms[i] > busy_until)
            busy_until = at + c->ms[i];
        k++;
    }
    CHECK_INT(json_array_size(faults), k);
}

/* Takes the scenario, and returns what its file reads back as. */
static json_t *
as_written(json_t *scenario)
{
    CLEANUP(buf_release) struct buf text = {.max = SCENARIO_BYTES_MAX};
    struct error err = {0};

    CHECK(readable_scenario(scenario, "G1c: <a> read",
                            "a\nid: b\r\x1b\xe2\x80\xa8id: c\xff", &text));
    json_decref(scenario);
    scenario = yaml_load_text("small", buf_text(&text), text.len, &err);
    CHECK_OK(scenario == NULL ? -1 : 0, &err);
    return scenario;
}

/* The scenario, planned with any seed, has the same faults at the same time. */
static void
check_scenario(const json_t *scenario, const json_t *small)
{
    json_auto_t *one = as_written(scenario_of(scenario, small, REPEATS(1)));
    struct error err = {0};
    struct scenario *s = scenario_from_json("small", one, &err);
    json_auto_t *again = NULL;

    if (s == NULL)
        printf("# %s\n", err.text);
    CHECK(s != NULL);
    CHECK_INT(s->client_count, 2);
    again = plan_of(one, 99, s->window_ns);
    CHECK(json_equal(json_object_get(again, "faults"),
                     json_object_get(small, "faults")));
    json_decref(one);
    json_decref(again);
    one = as_written(scenario_of(scenario, small, REPEATS(6)));
    again = plan_of(one, 99, 6 * s->window_ns);
    CHECK_INT(json_array_size(json_object_get(again, "faults")),
              6 * json_array_size(json_object_get(small, "faults")));
    scenario_free(s);
}

/* Triggers keep the time from which they listen, and labels get names. */
static void
test_triggers(void)
{
    static const char text[] =
        "{id: t, workload: register, window: 20s, nemesis: {phases: ["
        "{length: 5s, faults: [{fault: pause, label: a-1, target: primary, "
        "on: {event: ok}}]},"
        "{faults: [{fault: kill, label: b-2, on: {fault: a-1, limit: 2}}]}]}}";
    struct error err = {0};
    json_auto_t *scenario = yaml_load_text("test", text, strlen(text), &err);
    json_auto_t *plan = plan_of(scenario, 1, 20 * NS_PER_S);
    json_auto_t *one = as_written(scenario_of(scenario, plan, REPEATS(1)));
    json_auto_t *again = plan_of(one, 1, 20 * NS_PER_S);
    const json_t *faults = json_object_get(again, "faults");

    CHECK(json_get_is(one, "id", "g1c-a-read-after-pause-and-kill"));
    CHECK_INT(json_array_size(faults), 3);
    CHECK_INT(value_of(faults, 2, "at_ms"),
              value_of(json_object_get(plan, "faults"), 2, "at_ms"));
    CHECK(json_get_is(json_array_get(faults, 0), "label", "pause-primary"));
    CHECK(json_get_is(json_object_get(json_array_get(faults, 2), "on"), "fault",
                      "pause-primary"));
    CHECK(json_object_get(json_array_get(faults, 2), "label") == NULL);
}

/* Returns the trigger of the plan's second fault, when only that is left. */
static json_t *
trigger_alone(const char *on, bool loose)
{
    CLEANUP_FREE char *text = xasprintf(
        "{nemesis: {faults: [{fault: pause, label: a, at: 1s, duration: 1s},"
        "{fault: kill, label: a, target: event, duration: 1s, on: %s}]}}",
        on);
    struct error err = {0};
    json_auto_t *scenario = yaml_load_text("test", text, strlen(text), &err);
    json_auto_t *plan = plan_of(scenario, 1, 20 * NS_PER_S), *small = NULL;
    struct search_case c = whole_of(plan);
    json_t *fault;
    size_t i;

    json_array_foreach (json_object_get(plan, "faults"), i, fault)
        c.ms[i] *= json_get_is(fault, "fault", "kill");
    c.loose = loose;
    small = case_of(plan, &c, &err);
    free(c.ms);
    return json_incref(json_object_get(
        json_array_get(json_object_get(small, "faults"), 0), "on"));
}

static void
test_a_fault_that_is_left_alone_can_fire(void)
{
    const char *point = "{crash_point: 'restart: fsync log after the start'}";
    json_auto_t *chain = trigger_alone("[{fault: a}, {file: log}]", false);
    json_auto_t *exact = trigger_alone(point, false);
    json_auto_t *loose = trigger_alone(point, true);
    json_auto_t *primary =
        trigger_alone("{crash_point: 'primary: fsync a after rename b'}", true);

    CHECK(json_get_is(chain, "file", "log"));
    CHECK_STR(json_get_text(exact, "crash_point"),
              "restart: fsync log after the start");
    CHECK_STR(json_get_text(loose, "crash_point"), "fsync log");
    CHECK_STR(json_get_text(primary, "crash_point"), "primary: fsync a");
}

/* Phases cannot repeat them: a point has one visit, and an episode one turn. */
static void
test_crash_points_and_episodes_are_repeated(void)
{
    static const char text[] =
        "{id: t, workload: register, window: 9s, nemesis: {faults: ["
        "{fault: kill, target: event, on: {crash_point: 'fsync log'}},"
        "{fault: pause, label: a, on: {episode: nap}},"
        "{fault: stop, on: {fault: a, step: healed}}]}}";
    struct error err = {0};
    json_auto_t *scenario = yaml_load_text("test", text, strlen(text), &err);
    json_auto_t *plan = plan_of(scenario, 1, 9 * NS_PER_S);
    json_auto_t *three = as_written(scenario_of(scenario, plan, REPEATS(3)));
    json_auto_t *again = plan_of(three, 1, 27 * NS_PER_S);
    const json_t *faults = json_object_get(again, "faults");

    CHECK(json_get_is(three, "window", "27s"));
    CHECK_INT(json_array_size(faults), 9);
    CHECK(json_is_true(
        json_get_path(json_array_get(faults, 2), "on", "revisit")));
    CHECK_INT(json_integer_value(
                  json_get_path(json_array_get(faults, 5), "on", "repeats")),
              3);
}

static void
test_small_plans(void)
{
    struct error err = {0};
    json_auto_t *scenario =
        yaml_load_text("test", scenario_text, strlen(scenario_text), &err);
    struct rng rng;

    CHECK(scenario != NULL);
    rng_init(&rng, 5);
    for (uint64_t seed = 0; seed < 500; seed++) {
        json_auto_t *plan = plan_of(scenario, seed, 60 * NS_PER_S);
        size_t count = json_array_size(json_object_get(plan, "faults"));
        CLEANUP_FREE uint32_t *ms = whole_of(plan).ms;
        struct search_case c = case_draw(&rng, ms, count);
        json_auto_t *small = case_of(plan, &c, &err);

        if (small == NULL)
            printf("# seed %d: %s\n", (int)seed, err.text);
        CHECK(small != NULL);
        check_small(small, &c, count);
        check_scenario(scenario, small);
    }
}

/* n3 is no target where there is one node. */
static void
test_fewer_nodes(void)
{
    json_auto_t *scenario =
        json_pack("{s:{s:[{s:s, s:s, s:s}]}}", "nemesis", "faults", "fault",
                  "pause", "target", "n3", "at", "1s");
    json_auto_t *plan = plan_of(scenario, 1, 20 * NS_PER_S);
    CLEANUP_FREE uint32_t *ms = whole_of(plan).ms;
    struct search_case c = {
        .ms = ms, .gap_ms = 100, .tail_ms = 2000, .nodes = 1, .clients = 1};
    struct error err = {0};

    CHECK(case_of(plan, &c, &err) == NULL);
    CHECK_INT(err.kind, ERROR_CONFIG);
}

static bool
overlaps(const struct plan *p, size_t earlier, size_t later)
{
    return plan_end_ns(&p->entries[earlier]) > p->entries[later].at_ns;
}

/* Longer faults overlap as before, and their scenario loses none of them. */
static void
test_stronger_plans(void)
{
    struct error err = {0};
    json_auto_t *scenario =
        yaml_load_text("twelve", scenario_text, strlen(scenario_text), &err);

    for (unsigned seed = 0; seed < 60; seed++) {
        json_auto_t *json = plan_of(scenario, seed, 30 * NS_PER_S);
        json_auto_t *saved = NULL, *again = NULL;
        CLEANUP(plan_release) struct plan old = parsed(json), longer = {0};
        struct search_case c = smaller_whole(&old, 1);

        c.doublings = 1 + seed % 3;
        c.repeats = 1 + seed % 4;
        c.strengths = STRENGTH_SILENCE;
        CHECK_OK(smaller_plan(&old, &c, &longer, &err), &err);
        for (size_t i = 0; i < longer.entry_count; i++) {
            CHECK_INT(longer.entries[i].duration_ns,
                      old.entries[i].duration_ns << c.doublings);
            for (size_t k = 0; k < i; k++)
                CHECK(overlaps(&longer, k, i) == overlaps(&old, k, i));
        }
        saved = smaller_scenario(scenario, &longer, &c);
        again = plan_of(saved, seed, longer.window_ns * c.repeats);
        CHECK_INT(json_array_size(json_object_get(again, "faults")),
                  old.entry_count * c.repeats + 1);
        free(c.ms);
    }
}

int
main(void)
{
    RUN(test_a_fault_that_is_left_alone_can_fire);
    RUN(test_crash_points_and_episodes_are_repeated);
    RUN(test_small_plans);
    RUN(test_stronger_plans);
    RUN(test_triggers);
    RUN(test_fewer_nodes);
    return tap_done();
}
