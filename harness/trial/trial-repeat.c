/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A stall of the host is a pause that nobody planned. If one may explain a
 * finding, the bundle gets the trial's scenario and plan with that pause
 * planned. On a quiet host, a repeat of those decides the finding.
 *
 * The pause waits for an event, so it changes no earlier fault. If one is
 * active, it follows that fault. The window grows by the time that it takes.
 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "base/log.h"
#include "base/text/quantity.h"
#include "base/yaml.h"
#include "harness/scenario/failure-rate.h"
#include "harness/scenario/system-secrets.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-pace.h"
#include "nemesis/fault/registry.h"
#include "nemesis/plan/budget.h"

/* A longer stall was a slow host, and no standstill. Its end is repeated. */
#define REPEAT_PAUSE_MAX_NS (10 * NS_PER_S)

static json_t *
repeat_duration(int64_t ns)
{
    return quantity_of_ns(roundup(ns, NS_PER_MS));
}

/* A fault that stays to the end would never leave its nodes to the pause. */
static bool
repeat_can_pause(const struct trial *t, int64_t at_ns)
{
    for (size_t i = 0; i < t->plan.entry_count; i++) {
        const struct plan_entry *e = &t->plan.entries[i];

        if (e->to_end && e->until == NULL && !e->ops->control &&
            e->at_ns <= at_ns)
            return false;
    }
    return !t->spec.manual && t->spec.plan == NULL &&
           !t->spec.scenario->quorum_liveness &&
           system_tolerates(trial_system(t), fault_pause_ops.name);
}

static json_t *
repeat_schedule(const json_t *original, int64_t at_ns, int64_t pause_ns)
{
    json_t *schedule = json_deep_copy(original) ?: json_object(), *part;
    json_auto_t *tracks = json_array();
    json_auto_t *all = json_pack("{s:s}", BUDGET_NODES_DOWN, "all");
    json_t *budget = json_object_get(schedule, "budget");
    int64_t offset_ns = 0;
    const char *role;

    duration_parse(json_get_text(schedule, "start_after"), &offset_ns);
    json_array_extend(tracks, json_object_get(schedule, "tracks"));
    json_array_append_new(
        tracks,
        json_pack("{s:o, s:[{s:s, s:s, s:o, s:{s:s}}]}", "start_after",
                  repeat_duration(MAX(at_ns - offset_ns, 0)), "faults", "fault",
                  fault_pause_ops.name, "target", "all", "duration",
                  repeat_duration(pause_ns), "on", "event", "invoke"));
    json_object_set(schedule, "tracks", tracks);
    json_object_foreach (json_object_get(budget, ROLES_KEY), role, part)
        json_object_update(part, all);
    json_object_update(json_object_get(budget, BUDGET_EACH_SHARD), all);
    if (json_object_update(budget, all) < 0)
        json_object_set(schedule, "budget", all);
    return schedule;
}

int
trial_save_repeat(struct trial *t, int64_t from_ns, int64_t to_ns,
                  struct error *err)
{
    int64_t at_ns = MAX(MAX(from_ns, to_ns - REPEAT_PAUSE_MAX_NS), 0);
    int64_t window_ns =
        t->spec.window_ns + to_ns - at_ns + PLAN_HEAL_RESERVE_NS;
    CLEANUP(plan_release) struct plan plan = {0};
    json_auto_t *schedule = NULL, *scenario = NULL, *saved = NULL;
    CLEANUP_FREE char *text = NULL;
    struct error unfit = {0}; /* then the scenario is repeated as it is */

    if (to_ns <= at_ns || from_ns >= t->spec.window_ns ||
        !repeat_can_pause(t, at_ns))
        return 0;
    window_ns = roundup(window_ns, NS_PER_S);
    schedule = repeat_schedule(t->spec.scenario->schedule,
                               MIN(at_ns, t->spec.window_ns - NS_PER_S),
                               to_ns - at_ns);
    if (plan_build_for(trial_system(t), schedule, t->spec.seed, window_ns,
                       t->plan.node_count, &plan, &unfit) < 0 ||
        plan_check_system(&plan, trial_system(t), &unfit) < 0)
        return 0;
    text = trial_scenario_text(&t->spec);
    scenario = yaml_load_text("", text, strlen(text), err);
    if (scenario == NULL)
        return -1;
    json_object_del(scenario, FAILURE_RATE_KEY);
    json_object_set_new(scenario, "nemesis", scenario_secrets_mask(schedule));
    json_object_set_new(scenario, "window", repeat_duration(window_ns));
    saved = plan_secrets_hide(plan_to_json(&plan));
    trial_remark(t, "the bundle's " BUNDLE_REPEAT
                    "/scenario.yaml has that freeze as a planned pause; run it "
                    "on a quiet host to settle the doubt");
    trial_repeat_remarks(t, t->verdict.remark_count - 1);
    if (bundle_add_json(t->records.bundle, BUNDLE_REPEAT "/plan.json", saved,
                        err) < 0)
        return -1;
    return bundle_add_json(t->records.bundle, BUNDLE_REPEAT "/scenario.yaml",
                           scenario, err);
}

void
trial_plan_repeat(struct trial *t)
{
    const struct trial_verdict *v = &t->verdict;
    const struct result_spans *stalls = NULL;
    struct error err = {0};

    FOR_EACH (entry, trial_result(t)->checkers) {
        if (entry->verdict == CHECKED_INVALID)
            return;
        if (stalls == NULL && entry->infra && entry->stalls.count > 0)
            stalls = &entry->stalls;
    }
    for (size_t i = 0; stalls != NULL && i < v->phase_count; i++) {
        int64_t zero_ns = v->phases[i].start_ns;

        /* The repeat has a trigger, so it keeps the times of its plan. */
        zero_ns -= trial_pace_ahead_ns(
            &t->pace, stalls->items[0]->from_ns.value - zero_ns);
        if (string_is(v->phases[i].name, "load") &&
            trial_save_repeat(t, stalls->items[0]->from_ns.value - zero_ns,
                              stalls->items[stalls->count - 1]->to_ns.value -
                                  zero_ns,
                              &err) < 0)
            log_warning("report", "%s, continuing", err.text);
    }
}
