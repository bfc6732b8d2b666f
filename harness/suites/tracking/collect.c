/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "artifacts/hunt/report.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/scenario/failure-rate.h"
#include "harness/scenario/more-workloads.h"
#include "harness/suites/findings/scenarios.h"
#include "harness/suites/ledger/builds.h"
#include "harness/suites/ledger/symptoms.h"
#include "harness/suites/rows/results.h"
#include "harness/suites/rows/row-order.h"
#include "harness/suites/tracking/collect.h"
#include "harness/suites/tracking/leftovers.h"

struct collection {
    struct night_store *store;
    const struct night_source *source;
    const struct night *old; /* or NULL */
    struct night *night;
    struct gate_verdict_plan plan;
    bool merged;
    LIST_OF(struct strings) bugs; /* each signature is in one */
    struct symptom_bugs symptoms; /* of a gate */
    struct strings grouped;
    struct strings
        added; /* "TRIAL LEAD" of those that have a hunt's scenario */
    struct stored_scenarios scenarios; /* of other nights, and so far */
    struct arena arena;
};

const char *
night_source_start(const struct night_source *source)
{
    return source->gate != NULL ? source->gate->started_at
                                : json_get_text(source->hunt, "started_at");
}

int64_t
collect_ledger_bytes(const char *dir)
{
    CLEANUP_FREE char *path = xasprintf("%s/" LEDGER_FILE, dir);
    struct stat st;

    return stat(path, &st) == 0 ? st.st_size : 0;
}

/* ---- the header ---- */

static void
collect_gate_header(struct night *n, const struct gate_state *gate)
{
    n->kind = gate->plan.part.count > 0 ? NIGHT_PART : NIGHT_GATE;
    n->knobs = json_incref(gate->plan.target.knobs);
    n->passed = n->kind == NIGHT_GATE && gate->plan.only == NULL &&
                gate_outcome_is(gate->outcome, STATUS_PASSED);
    if (gate->merged.count > 0)
        n->started_s = leftovers_parse_utc(gate->ended_at) / NS_PER_S;
    if (n->kind == NIGHT_GATE && gate->outcome.ended &&
        gate->outage_medians.count > 0) {
        counts_release(&n->outages_ms);
        counts_add_all(&n->outages_ms, &gate->outage_medians);
    }
    n->release = gate->plan.scope.release || gate->plan.share.gate.release;
    n->dirty = gate->plan.commit.dirty;
    string_set(&n->suite, gate->plan.suite);
    /* A resumed gate may have moved on to the fix of its failures. */
    if (n->commit == NULL)
        string_set(&n->commit, gate->plan.commit.id);
    strings_release(&n->left_out);
    FOR_EACH (row, gate->rows) {
        strings_add(&n->systems, row->system);
        if (row->skipped == SKIP_LEFT_OUT && row_order_is_depth(row) &&
            gate->outcome.ended && gate->plan.only == NULL)
            strings_add(&n->left_out, row->scenario);
    }
}

static void
collect_header(struct collection *c)
{
    const struct night_source *s = c->source;
    CLEANUP_FREE char *dir = realpath(s->dir, NULL) ?: xstrdup(s->dir);
    /* Parts may share their seed and their second. */
    const char *seed = arena_printf(
        &c->arena, "%s/%d",
        s->gate != NULL ? s->gate->plan.seed : json_get_text(s->hunt, "seed"),
        s->gate != NULL
            ? s->gate->plan.part.index
            : part_from_json(json_object_get(s->hunt, "part")).index);
    struct night *n;

    c->old = night_store_find(c->store, dir, seed);
    c->night = n =
        c->old != NULL ? night_copy_header(c->old) : xcalloc(1, sizeof(*n));
    n->format = NIGHT_FORMAT;
    string_set(&n->directory, basename(dir));
    string_set(&n->seed, seed);
    n->started_s =
        MAX(leftovers_parse_utc(night_source_start(s)), 0) / NS_PER_S;
    if (c->old == NULL) {
        night_note_entries(n, s->known);
        n->by_cause = s->gate != NULL;
    }
    free(TAKE(n->known));
    if (s->known->count > 0)
        n->known = night_store_put_file(c->store, s->known->file);
    json_decref(n->knobs);
    if (s->gate != NULL) {
        collect_gate_header(n, s->gate);
        return;
    }
    n->kind = NIGHT_HUNT;
    n->knobs = json_incref(json_get_path(s->hunt, "options", "knobs"));
    string_set(&n->suite, "hunt");
    strings_add(&n->systems, json_get_text(s->hunt, "system"));
}

static struct build
collect_checkout(struct collection *c)
{
    const struct gate_state *gate = c->source->gate;

    return build_from_fingerprint(
        gate == NULL ? json_get_string(c->source->hunt, "fingerprint")
                     : gate->plan.fingerprint,
        &c->arena);
}

/* Only trials learn the versions, so the checkout counts until one has ended.
 */
static void
collect_builds(struct collection *c)
{
    const struct ledger *l = c->source->ledger;
    const struct build checkout = collect_checkout(c);
    CLEANUP(builds_release) struct builds tested = {0};

    for (int retests = 0; retests < 2 && tested.count == 0; retests++)
        for (size_t i = 0; i < l->count; i++)
            if (ledger_trial_is_retest(l->trials[i]) == retests)
                builds_add(&tested, l->trials[i]);
    for (size_t i = 0; i < tested.count; i++)
        night_add_build(c->night, &tested.subjects[i].build);
    if (tested.count == 0)
        night_add_build(c->night, &checkout);
}

/* ---- scenarios ---- */

/* Returns the key that an earlier revision has for the trial; its bundle may be
 * gone. */
static const struct night_runs *
collect_find_old(const struct collection *c, const struct night_runs *r)
{
    if (c->old != NULL)
        FOR_EACH (old, c->old->runs)
            if (old->scenario != NULL && string_is(old->lead, r->lead) &&
                string_is(old->trial.record->id, r->trial.record->id))
                return old;
    return NULL;
}

/* Returns the scenario that a gate's trial has run, or NULL. That of a share
 * keeps the other workloads, whose load the bug may need. */
static json_t *
collect_load_scenario(struct collection *c, const struct ledger_trial *t,
                      const struct gate_row *row)
{
    const char *bundle = leftovers_locate(c->source->dir, t->bundle, &c->arena);
    const struct target target = gate_row_target(
        c->source->gate, row ?: c->source->gate->rows.items[0], NULL);
    json_t *scenario = NULL;

    if (bundle != NULL)
        scenario =
            yaml_load_file(arena_printf(&c->arena, "%s/scenario.yaml", bundle),
                           &(struct error){0});
    if (scenario != NULL && t->share != NULL) {
        more_workloads_put_first(scenario, t->share);
        json_object_set_new(scenario, "id", json_string(t->scenario));
    }
    scenario = scenario ?: gate_row_scenario(row);
    stored_scenario_complete(scenario, target.provider, target.node_count);
    return scenario;
}

static void
collect_gate_scenario(struct collection *c, struct night_runs *r,
                      const struct ledger_trial *t, const struct gate_row *row)
{
    const struct night_runs *old = collect_find_old(c, r);
    json_auto_t *scenario =
        old != NULL ? NULL : collect_load_scenario(c, t, row);

    r->scenario = old != NULL ? xstrdup(old->scenario)
                              : night_store_put_file(c->store, scenario);
}

/* Returns the key of a row's scenario if a run on record has failed with it.
 * Such a row is a sample of that scenario, like a retest. */
static const char *
collect_find_stored(struct collection *c, const struct ledger_trial *t,
                    const struct gate_row *row)
{
    json_auto_t *scenario = NULL;

    if (row == NULL || row->bug != NULL || row->must != NULL || c->merged ||
        t->purpose != PURPOSE_ROW ||
        !stored_scenarios_have_id(&c->scenarios, t->scenario))
        return NULL;
    scenario = collect_load_scenario(c, t, row);
    return stored_scenarios_find(&c->scenarios, scenario, t->window_ns);
}

/* ---- bugs ---- */

static struct strings *
collect_add_bug(struct collection *c, const struct strings *signatures)
{
    struct strings *bug = LIST_NEW(c->bugs);

    FOR_EACH (signature, *signatures)
        if (strings_add(&c->grouped, signature))
            strings_append(bug, signature);
    return bug;
}

/* A merge adds only what the nights of its parts lack. */
static void
collect_skip_recorded(struct collection *c)
{
    int64_t since_s =
        leftovers_parse_utc(night_source_start(c->source)) / NS_PER_S;

    FOR_EACH (stored, c->store->nights) {
        const struct night *n = stored->night;

        if (n == c->old || n->kind == NIGHT_GATE || n->started_s < since_s)
            continue;
        FOR_EACH (r, n->runs)
            for (size_t i = 0; i < r->trial.record->finding_count; i++)
                if (ledger_find(c->source->ledger, r->trial.record->id) != NULL)
                    strings_add(&c->grouped,
                                r->trial.record->findings[i].signature);
    }
}

/* Returns the trial whose bundle the finding keeps. A hunt without a ledger has
 * only the signatures. */
static struct ledger_trial
collect_hunt_trial(struct collection *c, const json_t *finding,
                   const struct strings *signatures)
{
    const struct ledger *l = c->source->ledger;
    struct ledger_trial t = {
        .id = signatures->items[0],
        .purpose = PURPOSE_SEARCH,
        .state = LEDGER_FINISHED,
        .status = STATUS_VIOLATION,
        .build = collect_checkout(c),
        .findings =
            arena_alloc(&c->arena, signatures->count * sizeof(*t.findings))};

    FOR_EACH (signature, *signatures)
        t.findings[t.finding_count++] = (struct ledger_finding){
            .signature = signature,
            .checker = json_get_text(finding, "checker")};
    for (size_t i = l->count; i-- > 0;) {
        if (!ledger_trial_shows(l->trials[i], signatures->items[0]))
            continue;
        t = *l->trials[i];
        if (groups_same_bundle(t.bundle, json_get_string(finding, "bundle")))
            break;
    }
    return t;
}

static void
collect_hunt_finding(struct collection *c, const json_t *finding)
{
    json_auto_t *scenario =
        yaml_load_file(arena_printf(&c->arena, "%s/%s", c->source->dir,
                                    json_get_text(finding, "scenario")),
                       &(struct error){0});
    CLEANUP(strings_release) struct strings signatures = {0}, listed = {0};
    const struct night_runs *old;
    struct night_runs *r;
    struct ledger_trial t;

    schema_load(&strings_schema, json_object_get(finding, "signatures"),
                &listed);
    if (json_get_string(finding, "lead") != NULL)
        strings_add(&signatures, json_get_string(finding, "lead"));
    strings_add_all(&signatures, &listed);
    if (signatures.count == 0 ||
        (collect_add_bug(c, &signatures)->count == 0 && c->merged))
        return;
    t = collect_hunt_trial(c, finding, &signatures);
    if (TAKE(t.stored) == NULL)
        strings_add(&c->added, arena_printf(&c->arena, "%s %s", t.id,
                                            signatures.items[0]));
    else if (json_object_get(scenario, FAILURE_RATE_KEY) == NULL)
        return;
    if (!duration_parse(json_get_text(scenario, "window"), &t.window_ns))
        t.window_ns = 0;
    r = night_add_run(c->night, c->night->systems.items[0], &t, &signatures,
                      true);
    old = scenario == NULL ? collect_find_old(c, r) : NULL;
    r->rate = json_incref(
        old != NULL ? old->rate : json_object_get(scenario, FAILURE_RATE_KEY));
    json_object_del(scenario, FAILURE_RATE_KEY);
    if (json_object_get(scenario, "provider") == NULL)
        json_object_set(scenario, "provider",
                        json_object_get(c->source->hunt, "provider"));
    r->scenario = old != NULL ? xstrdup(old->scenario)
                              : night_store_put_file(c->store, scenario);
}

/* A hunt's groups know its shrinks, and a gate's its rows, so they come first.
 */
static void
collect_bugs(struct collection *c)
{
    CLEANUP(groups_release) struct finding_groups groups = {0};
    json_t *finding;
    size_t i;

    if (c->merged)
        collect_skip_recorded(c);
    json_array_foreach (json_object_get(c->source->hunt, "findings"), i,
                        finding)
        collect_hunt_finding(c, finding);
    if (c->night->by_cause)
        c->symptoms =
            symptoms_group(c->source->ledger, &c->plan.plan, c->source->known);
    FOR_EACH (bug, c->symptoms)
        collect_add_bug(c, &bug->signatures);
    groups_find(c->source->ledger, &c->plan.plan, c->source->known, NULL,
                &groups);
    FOR_EACH (group, groups.bugs)
        collect_add_bug(c, &group->signatures);
}

/* ---- trials ---- */

/* A suite may test several systems. */
static const char *
collect_system_of(const struct collection *c, const struct ledger_trial *t,
                  const struct gate_row *row)
{
    if (t->stored != NULL && c->night->systems.count > 1)
        FOR_EACH (stored, c->store->nights)
            FOR_EACH (r, stored->night->runs)
                if (string_is(r->scenario, t->stored) &&
                    strings_have(&c->night->systems, r->system))
                    return r->system;
    return row != NULL ? row->system : c->night->systems.items[0];
}

/* Returns whether a fault of the row waits for an acknowledgement before a
 * sync.
 */
static bool
collect_awaits_bug(const struct gate_row *row)
{
    const json_t *fault, *trigger;
    size_t i, k;

    json_array_foreach (json_get_path(row->definition, "nemesis", "faults"), i,
                        fault)
        json_array_foreach (json_object_get(fault, "on"), k, trigger)
            if (json_object_get(trigger, "early_ack") != NULL)
                return true;
    return false;
}

/* A row whose fault vanishes with the fix must not become the retest. */
static void
collect_other_rows(const struct collection *c, struct night_runs *r,
                   const struct ledger_trial *t, const struct gate_row *row)
{
    if (row != NULL && collect_awaits_bug(row))
        return;
    FOR_EACH (bug, c->symptoms) {
        struct failure_rate rate = {0};

        if (strings_have(&bug->signatures, r->lead))
            rate = symptoms_rate_elsewhere(bug, c->source->ledger,
                                           &c->plan.plan, t);
        if (rate.failed > 0) {
            r->others = rate.runs;
            r->others_failed = rate.failed;
        }
    }
}

static void
collect_trial(struct collection *c, const struct ledger_trial *record)
{
    const struct verdict_row *planned = verdict_row_of(&c->plan.plan, record);
    const struct gate_row *row =
        planned == NULL ? NULL : gate_state_row(c->source->gate, record->row);
    const char *system = collect_system_of(c, record, row);
    /* Each row of an open finding keeps its scenario. */
    bool apart = row != NULL &&
                 verdict_of_trial(record, planned, c->source->known).status ==
                     STATUS_VIOLATION;
    struct ledger_trial t = *record;

    t.stored = t.stored ?: collect_find_stored(c, record, row);
    /* The disk may have had no room for the hashes. */
    if (t.build.parts[BUILD_DEFINITION] == NULL &&
        t.build.parts[BUILD_INPUTS] == NULL && t.state != LEDGER_STARTED)
        t.build = collect_checkout(c);
    t.findings =
        arena_alloc(&c->arena, t.finding_count * sizeof(*t.findings) + 1);
    t.finding_count = 0;
    for (size_t i = 0; i < record->finding_count; i++)
        if (verdict_finding_counts(planned, record, &record->findings[i]))
            t.findings[t.finding_count++] = record->findings[i];
    FOR_EACH (bug, c->bugs) {
        struct night_runs *r = NULL;
        bool shown = false;

        FOR_EACH (signature, *bug)
            shown |= ledger_trial_shows(&t, signature);
        if (shown &&
            !strings_have(&c->added, arena_printf(&c->arena, "%s %s", t.id,
                                                  bug->items[0])))
            r = night_add_run(c->night, system, &t, bug, apart);
        /* A canary's scenario fails on any build. */
        if (r != NULL && r->scenario == NULL && c->source->gate != NULL &&
            (row == NULL || row->must == NULL))
            collect_gate_scenario(c, r, record, row);
        if (r != NULL && row != NULL)
            collect_other_rows(c, r, record, row);
        if (r != NULL)
            stored_scenarios_add(&c->scenarios, c->store, r);
    }
    if (t.stored != NULL && t.purpose != PURPOSE_REGRESSION && !c->merged &&
        night_trial_passes(record, c->source->known))
        night_add_run(c->night, system, &t, &(struct strings){0}, false);
}

/* Returns whether a gate's hunt has a night of its own. */
static bool
collect_has_hunt(const struct collection *c)
{
    const struct gate_hunt *hunt =
        c->source->gate == NULL ? NULL : c->source->gate->hunt;

    return hunt != NULL && hunt->directory != NULL && !c->merged &&
           night_store_find_directory(c->store, hunt->directory) != NULL;
}

struct night *
collect_night(struct night_store *store, const struct night_source *source)
{
    struct collection c = {
        .store = store,
        .source = source,
        .merged = source->gate != NULL
                      ? source->gate->merged.count > 0
                      : json_object_get(source->hunt, "parts") != NULL};
    bool has_hunt = collect_has_hunt(&c);

    if (source->gate != NULL)
        c.plan = gate_verdict_plan(source->gate);
    collect_header(&c);
    collect_builds(&c);
    collect_bugs(&c);
    c.night->unsettled = false;
    if (source->gate != NULL)
        c.scenarios = stored_scenarios_of(store, c.old);
    /* Failures come first, so that no pass of their scenarios is missed. */
    for (int failures = 1; failures >= 0 && c.night->systems.count > 0;
         failures--)
        for (size_t i = 0; i < source->ledger->count; i++) {
            const struct ledger_trial *t = source->ledger->trials[i];

            c.night->unsettled |= t->state == LEDGER_STARTED;
            if (ledger_trial_violates(t) == failures &&
                (t->purpose != PURPOSE_SEARCH || !has_hunt))
                collect_trial(&c, t);
        }
    stored_scenarios_release(&c.scenarios);
    FOR_EACH (bug, c.bugs)
        schema_free(&strings_schema, bug);
    list_release(&c.bugs.list);
    symptom_bugs_release(&c.symptoms);
    strings_release(&c.grouped);
    strings_release(&c.added);
    gate_verdict_plan_release(&c.plan);
    arena_release(&c.arena);
    return c.night;
}
