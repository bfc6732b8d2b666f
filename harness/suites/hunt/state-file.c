/* SPDX-License-Identifier: Apache-2.0 */
/* The format of hunt.json. */
#include "config.h"

#include <string.h>

#include "artifacts/hunt/report.h"
#include "harness/suites/hunt/state.h"

static const char *const state_strategies[] = {HUNT_STRATEGIES, NULL};
static const char *const state_stages[] = {"running", "interrupted", "finished",
                                           NULL};

/* ---- values that other modules convert ---- */

static void
state_load_part(const json_t *json, void *into)
{
    struct part *part = into;

    *part = part_from_json(json);
    part->known = NULL; /* it was borrowed; part_seal() sets it again */
}

static json_t *
state_save_part(const void *part)
{
    return part_to_json(part);
}

static void
state_load_roles(const json_t *json, void *into)
{
    *(struct gap_roles *)into = gap_roles_from_json(json);
}

static json_t *
state_save_roles(const void *roles)
{
    return gap_roles_to_json(roles);
}

static void
state_load_gaps(const json_t *json, void *into)
{
    *(struct gaps *)into = gaps_from_json(json);
}

static json_t *
state_save_gaps(const void *gaps)
{
    return gaps_to_json(gaps);
}

static void
state_load_calibration(const json_t *json, void *into)
{
    *(struct calibration *)into = calibration_from_json(json);
}

static json_t *
state_save_calibration(const void *from)
{
    const struct calibration *c = from;

    return c->scale_ns > 0 ? calibration_to_json(c) : NULL;
}

static void
state_load_pin(const json_t *json, void *into)
{
    *(enum hunt_pin *)into = json_is_true(json) ? HUNT_PINNED : HUNT_PIN_FAILED;
}

static json_t *
state_save_pin(const void *from)
{
    const enum hunt_pin *pin = from;

    return *pin == HUNT_PIN_UNTRIED ? NULL : json_boolean(*pin == HUNT_PINNED);
}

/* ---- schemas ---- */

#define SCHEMA_OF struct swarm_extra
static const struct schema extra_schema =
    SCHEMA(MEMBER(disk_model), MEMBER(liveness));
#undef SCHEMA_OF

#define SCHEMA_OF struct hunt_settings
static const struct schema settings_schema = SCHEMA(
    MEMBER(system), MEMBER(provider), MEMBER(uri), MEMBER(knobs),
    MEMBER_AS("nodes", swarm.nodes), MEMBER_AS("workload", swarm.workload),
    MEMBER_AS("nemesis", swarm.nemesis), MEMBER_AS("bug", swarm.bug),
    MEMBER(known), MEMBER_WORD(strategy, state_strategies),
    MEMBER(findings_max),
    MEMBER_AT("extra", swarm.extra, .kind = SCHEMA_STRUCT,
              .schema = &extra_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct shrink_summary
static const struct schema shrunk_schema =
    SCHEMA(MEMBER(smaller), MEMBER(failed), MEMBER(runs), MEMBER(result),
           MEMBER(outcome), MEMBER(done));
#undef SCHEMA_OF

#define SCHEMA_OF struct needed_fault
static const struct schema cause_schema =
    SCHEMA(MEMBER(fault), MEMBER(passed_without));
#undef SCHEMA_OF

#define SCHEMA_OF struct hunt_difference
static const struct schema difference_schema =
    SCHEMA(MEMBER(event), MEMBER(failing), MEMBER(of_failing), MEMBER(passing),
           MEMBER(of_passing));
#undef SCHEMA_OF

#define SCHEMA_OF struct hunt_finding
static const struct schema finding_schema = SCHEMA(
    MEMBER(number), MEMBER(signatures), MEMBER(trials), MEMBER(first_trial),
    MEMBER(found_ms), MEMBER(checker), MEMBER(lead), MEMBER(anomaly),
    MEMBER(setting), MEMBER(title), MEMBER(text), MEMBER(known),
    MEMBER(expired), MEMBER(bundle), MEMBER_POINTER(draft, draft_schema),
    MEMBER(crash_point), MEMBER_SPARSE(of_sweep), MEMBER(state),
    MEMBER(scenario), MEMBER(again), MEMBER_SPARSE(again_options), MEMBER(plan),
    MEMBER_SPARSE(precursors), MEMBER_SPARSE(compared),
    MEMBER_LIST(differences, difference_schema), MEMBER_SPARSE(shrink_ms),
    MEMBER_LIST(causes, cause_schema, .sparse = true),
    MEMBER_POINTER(shrunk, shrunk_schema),
    MEMBER_POINTER(needs, strings_schema), MEMBER_SPARSE(shows),
    MEMBER_SPARSE(settings),
    MEMBER_CUSTOM(pinned, state_load_pin, state_save_pin));
#undef SCHEMA_OF

#define SCHEMA_OF struct hunt_problem
static const struct schema problem_schema =
    SCHEMA(MEMBER_WORD(status, run_status_names), MEMBER(cause), MEMBER(text),
           MEMBER(count), MEMBER(bundle));
#undef SCHEMA_OF

#define SCHEMA_OF struct hunt_cursor
static const struct schema cursor_schema = SCHEMA(MEMBER(read), MEMBER(open));
#undef SCHEMA_OF

#define SCHEMA_OF struct knob_trials
static const struct schema knob_schema = SCHEMA(MEMBER(by_value, .bare = true));
#undef SCHEMA_OF

#define SCHEMA_OF struct events_summary
static const struct schema events_schema =
    SCHEMA(MEMBER(seen), MEMBER(hit), MEMBER(never_hit),
           MEMBER_SPARSE(last_new_trial));
#undef SCHEMA_OF

#define SCHEMA_OF struct coverage_sample
static const struct schema sample_schema =
    SCHEMA(MEMBER(spent_ms), MEMBER(events), MEMBER(crash_points),
           MEMBER(fault_kinds));
#undef SCHEMA_OF

#define SCHEMA_OF struct episode_summary
static const struct schema episode_schema =
    SCHEMA(MEMBER(failed), MEMBER(survived), MEMBER(earlier), MEMBER(undecided),
           MEMBER(unvisited));
#undef SCHEMA_OF

#define SCHEMA_OF struct walk_summary
static const struct schema walk_schema =
    SCHEMA(MEMBER(round), MEMBER(seen), MEMBER(visited), MEMBER(survived),
           MEMBER_SPARSE(partial), MEMBER(earlier), MEMBER(failed),
           MEMBER_DICT(episodes, episode_schema, .sparse = true));
#undef SCHEMA_OF

#define SCHEMA_OF struct hunt_recording
static const struct schema recording_schema =
    SCHEMA(MEMBER(name, .never_null = true), MEMBER(trial), MEMBER(of_episode),
           MEMBER(kills), MEMBER(power_cuts), MEMBER(novelty), MEMBER(sweeps),
           MEMBER(bytes));
#undef SCHEMA_OF

#define SCHEMA_OF struct hunt_crash_states
static const struct schema crash_states_schema =
    SCHEMA(MEMBER_STRUCT(tally, crash_tally_schema), MEMBER_AS("rounds", round),
           MEMBER(episodes), MEMBER_LIST(recordings, recording_schema),
           MEMBER(skipped), MEMBER(problem), MEMBER_SPARSE(enabled));
#undef SCHEMA_OF

#define SCHEMA_OF struct hunt_lanes
static const struct schema lanes_schema =
    SCHEMA(MEMBER(samples), MEMBER(mean), MEMBER(limit));
#undef SCHEMA_OF

#define SCHEMA_OF struct hunt_state
static const struct schema state_schema = SCHEMA(
    MEMBER_AS("ordeal-hunt", format), MEMBER(version), MEMBER(started_at),
    MEMBER(seed), MEMBER_STRUCT(options, settings_schema), MEMBER(trial_count),
    MEMBER(operations), MEMBER(trials), MEMBER(workloads), MEMBER(faults),
    MEMBER_STRUCT(events, events_schema), MEMBER(sometimes, .as_flags = true),
    MEMBER_LIST(findings, finding_schema),
    MEMBER_LIST(coverage, sample_schema, .sparse = true),
    MEMBER_LIST(problems, problem_schema),
    MEMBER_CUSTOM(part, state_load_part, state_save_part), MEMBER(parts),
    MEMBER(system), MEMBER(provider), MEMBER(continues),
    MEMBER_POINTER(ledger, cursor_schema), MEMBER(last_run),
    MEMBER(fingerprint), MEMBER(sizes, .as_flags = true),
    MEMBER_AT("state", stage, .kind = SCHEMA_WORD, .words = state_stages),
    MEMBER(directory), MEMBER_SPARSE(pid), MEMBER_SPARSE(start_ticks),
    MEMBER(off), MEMBER_CUSTOM(roles, state_load_roles, state_save_roles),
    MEMBER(untested), MEMBER(errors),
    MEMBER_DICT(suspect_bundles, named_text_schema), MEMBER(strict),
    MEMBER(budget_ms), MEMBER(running), MEMBER(spent_ms), MEMBER(suspects),
    MEMBER_STRUCT(crash_points, walk_schema),
    MEMBER_STRUCT(crash_states, crash_states_schema),
    MEMBER_CUSTOM(calibration, state_load_calibration, state_save_calibration),
    MEMBER_STRUCT(lanes, lanes_schema), MEMBER(aimed_faults),
    MEMBER_DICT(knobs, knob_schema), MEMBER_DICT(variants, named_text_schema),
    MEMBER_SPARSE(shrink_ms), MEMBER_SPARSE(merged), MEMBER_TRACKED(tracked),
    MEMBER_CUSTOM(gaps, state_load_gaps, state_save_gaps), MEMBER(never_ran),
    MEMBER_LIST(properties, exposure_item_schema, .sparse = true),
    MEMBER_LIST(scope, promise_schema, .sparse = true),
    MEMBER_SPARSE(all_workloads), MEMBER(no_fault_tested),
    MEMBER(other_build_trials), MEMBER(build_change), MEMBER(not_shared),
    MEMBER_SPARSE(optional), MEMBER_SPARSE(focused),
    MEMBER_STRUCT(pairs, pair_table_schema),
    MEMBER_WORD(status, run_status_names));
#undef SCHEMA_OF

/* Older releases wrote no 'lead'. Returns false if there is no signature. */
static bool
state_complete_finding(struct hunt_finding *f)
{
    if (f->signatures.count == 0)
        return false;
    if (f->lead == NULL)
        f->lead = xstrdup(f->signatures.items[0]);
    if (f->checker == NULL)
        f->checker = xasprintf("%.*s", (int)strcspn(f->lead, ":"), f->lead);
    return true;
}

enum schema_result
hunt_state_load(struct hunt_state *s, const char *dir)
{
    enum schema_result result =
        schema_load_file(&state_schema, dir, HUNT_FILE, s);

    for (size_t i = s->findings.count; i-- > 0;) {
        if (!state_complete_finding(s->findings.items[i])) {
            hunt_finding_free(list_remove(&s->findings.list, i));
            result = SCHEMA_DAMAGED;
        }
    }
    if (!pair_table_validate(&s->pairs))
        result = SCHEMA_DAMAGED;
    if (s->format != HUNT_FORMAT || s->seed == NULL ||
        s->options.system == NULL)
        return SCHEMA_UNREADABLE;
    return result;
}

json_t *
hunt_state_to_json(const struct hunt_state *s)
{
    static const char *const conclusions[] = {"status",
                                              "gaps",
                                              "never_ran",
                                              "no_fault_tested",
                                              "other_build_trials",
                                              "build_change"};
    json_t *json = schema_save(&state_schema, s);
    json_t *findings = json_object_get(json, "findings");

    for (size_t i = 0; s->stage == HUNT_RUNNING && i < ARRAY_LEN(conclusions);
         i++)
        json_object_del(json, conclusions[i]);
    /* A finding that has been shrunk has "causes", even if there are none. */
    for (size_t i = 0; i < s->findings.count; i++) {
        const struct hunt_finding *f = s->findings.items[i];

        if (f->shrunk != NULL && f->shrunk->smaller && f->causes.count == 0)
            json_object_set_new(json_array_get(findings, i), "causes",
                                json_array());
    }
    return json;
}

json_t *
hunt_state_plan(const struct hunt_state *s)
{
    struct hunt_settings shared = s->options;

    /* Paths and addresses differ between hosts. */
    shared.system = s->system;
    shared.known = shared.uri = NULL;
    return schema_save(&settings_schema, &shared);
}

void
hunt_state_release(struct hunt_state *s)
{
    schema_release(&state_schema, s);
    *s = (struct hunt_state){0};
}

void
hunt_recording_free(struct hunt_recording *r)
{
    schema_free(&recording_schema, r);
}

void
hunt_finding_free(struct hunt_finding *f)
{
    schema_free(&finding_schema, f);
}

void
hunt_finding_clear_shrink(struct hunt_finding *f)
{
    schema_free(&shrunk_schema, TAKE(f->shrunk));
    FOR_EACH (cause, f->causes)
        schema_free(&cause_schema, cause);
    list_release(&f->causes.list);
}

void
hunt_finding_clear_differences(struct hunt_finding *f)
{
    FOR_EACH (difference, f->differences)
        schema_free(&difference_schema, difference);
    list_release(&f->differences.list);
}
