/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/analyzer.h"
#include "artifacts/bundle.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "harness/suites/gate/derive.h"
#include "harness/suites/gate/findings.h"
#include "harness/suites/gate/gaps.h"
#include "harness/suites/gate/rows.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/ledger/suspects.h"

/* ---- an attempt ---- */

json_t *
gate_row_attempt_of(const json_t *row, const struct ledger_trial *t)
{
    return json_array_find(json_object_get(row, "attempts"), "trial", t->id);
}

/* Whether the run had a fault, and no write was acknowledged during it. */
static bool
rows_fault_was_idle(const struct ledger_trial *t)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/analysis.json", t->bundle == NULL ? "" : t->bundle);
    json_auto_t *analysis = json_load_file(path, 0, NULL);
    const json_t *fault =
        json_array_get(json_get_path(analysis, "evidence", "faults"), 0);

    return fault != NULL && json_get_int(fault, "acknowledged") == 0;
}

static json_t *
rows_canary_text(const char *deed, const struct ledger_trial *t, bool found)
{
    if (found)
        return json_sprintf("detected that Ordeal %s", deed);
    if (rows_fault_was_idle(t))
        return json_string(
            "canary missed: no write was acknowledged while its fault "
            "was active, so none was lost; is the host overloaded?");
    if (t->status == STATUS_PASSED)
        return json_sprintf(
            "canary missed: the client or the workload is blind. Ordeal %s, "
            "and no response showed it. Does the client answer from a cache, "
            "or does the system keep its data outside {data}?",
            deed);
    return json_sprintf("canary missed: no response showed that Ordeal %s; %s",
                        deed,
                        t->reason_count > 0    ? t->reasons[0].text
                        : t->finding_count > 0 ? t->findings[0].signature
                                               : "");
}

/* Returns why the attempt's status is not simply that of its run, or NULL. */
static json_t *
rows_attempt_text(const json_t *row, const struct ledger_trial *t,
                  struct verdict_trial came)
{
    const char *deed = json_get_string(row, "canary");

    if (came.expected == EXPECTED_NOTHING)
        return NULL;
    if (deed != NULL)
        return rows_canary_text(deed, t, came.expected == EXPECTED_FOUND);
    if (came.expected == EXPECTED_FOUND)
        return json_string("the expected violation was found");
    if (came.expected == EXPECTED_FALSE_ALARM)
        return json_sprintf("%s found a violation that nothing explains",
                            came.checker);
    return json_sprintf(
        came.status == STATUS_INSUFFICIENT
            ? "%s found no violation, in a run with too little evidence"
            : "%s had to find a violation and did not",
        came.checker);
}

/* Copies what the reports need of a bundle, so that none is read again. */
static void
rows_copy_bundle(json_t *attempt, const struct ledger_trial *t)
{
    static const char *const keys[] = {"evidence", "reasons",   "ambiguous",
                                       "resolved", "sometimes", "diagnosis"};
    json_auto_t *manifest = bundle_manifest(t->bundle);
    json_auto_t *record = ledger_trial_to_json(t);
    json_t *checkers = json_object(), *checker;
    json_int_t confirmed = 0;
    size_t i;

    json_object_set(attempt, "bundle", json_object_get(record, "bundle"));
    json_object_set(attempt, "findings", json_object_get(record, "findings"));
    if (manifest == NULL && t->reason_count > 0)
        json_object_set_new(attempt, "text", json_string(t->reasons[0].text));
    for (size_t k = 0; k < ARRAY_LEN(keys); k++)
        json_object_set(attempt, keys[k], json_object_get(manifest, keys[k]));
    json_array_foreach (json_object_get(manifest, "checkers"), i, checker) {
        json_object_set(checkers, json_get_text(checker, "checker"),
                        json_object_get(checker, "verdict"));
        if (json_get_is(checker, "checker", FAILURE_CHECKER))
            json_object_set(attempt, "failure", checker);
    }
    json_object_set_new(attempt, "checkers", checkers);
    for (i = 0; i < t->fault_count; i++)
        confirmed += t->faults[i].confirmed;
    json_object_set_new(attempt, "faults_confirmed", json_integer(confirmed));
}

/* An attempt's status ignores the known findings; its row's does not. */
static void
rows_end_attempt(json_t *row, json_t *attempt, const struct ledger_trial *t,
                 const struct verdict_row *planned)
{
    struct verdict_trial came =
        verdict_of_trial(t, planned, &(struct known){0});
    bool cut = t->state == LEDGER_INTERRUPTED &&
               came.status != STATUS_VIOLATION &&
               came.expected != EXPECTED_FALSE_ALARM;

    rows_copy_bundle(attempt, t);
    json_object_set_new(
        attempt, "status",
        json_string(cut ? "interrupted" : run_status_name(came.status)));
    json_object_set_new(attempt, "text",
                        cut ? json_string("the gate was interrupted")
                            : rows_attempt_text(row, t, came));
    json_object_set_new(attempt, "seconds",
                        json_integer((t->ended_ns - t->started_ns) / NS_PER_S));
    /* A canary can be missed by chance, or for want of time. */
    if (cut || came.expected != EXPECTED_MISSED || !planned->canary ||
        json_get_bool(row, "doubled"))
        return;
    json_object_set_new(row, "doubled", json_true());
    json_object_set_new(row, "window_ns",
                        json_integer(2 * json_get_int(row, "window_ns")));
}

/* 'planned' is NULL for a calibration. */
static void
rows_show_trial(json_t *row, const struct ledger_trial *t,
                const struct verdict_row *planned)
{
    json_t *attempt = gate_row_attempt_of(row, t);

    if (attempt == NULL) {
        attempt =
            json_pack("{s:s, s:s, s:I, s:I, s:I}", "trial", t->id, "seed",
                      t->seed == NULL ? "" : t->seed, "started_ns",
                      (json_int_t)t->started_ns, "pid", (json_int_t)t->pid,
                      "start_ticks", (json_int_t)t->start_ticks);
        json_array_append_new(json_object_get(row, "attempts"), attempt);
    }
    if (t->state != LEDGER_STARTED &&
        json_object_get(attempt, "status") == NULL)
        rows_end_attempt(row, attempt, t, planned);
}

/* ---- a row ---- */

static void
rows_set_result(json_t *row, const char *state, const struct verdict_result *r,
                bool has_status)
{
    json_t *attempt;
    size_t i;

    json_object_set_new(row, "state", json_string(state));
    json_object_del(row, "status");
    json_object_del(row, "known");
    json_object_del(row, "decisive_attempt");
    if (has_status)
        json_object_set_new(row, "status",
                            json_string(run_status_name(r->status)));
    if (r->known || (has_status && r->status == STATUS_VIOLATION))
        json_object_set_new(row, "known", json_boolean(r->known));
    json_array_foreach (json_object_get(row, "attempts"), i, attempt) {
        if (r->trial != NULL && json_get_is(attempt, "trial", r->trial->id))
            json_object_set_new(row, "decisive_attempt",
                                json_integer((json_int_t)i + 1));
    }
}

static void
rows_show_result(json_t *row, const struct verdict_result *r, int64_t since_ns)
{
    bool stale = r->trial == NULL && r->open && r->other_build;
    const json_t *attempts = json_object_get(row, "attempts");
    const json_t *last =
        json_array_get(attempts, json_array_size(attempts) - 1);
    const char *state = "waiting";

    if (r->trial == NULL && r->open && !json_get_bool(row, "other_build") &&
        (gate_row_is(row, "blocked") || gate_row_is(row, "skipped")))
        return;
    json_object_del(row, "other_build");
    json_object_del(row, "skipped");
    json_object_set_new(row, "blocked", json_null());
    if (!r->open || (r->trial != NULL && json_get_bool(row, "no_retry"))) {
        state = "done";
    } else if (stale && json_get_int(last, "started_ns") >= since_ns &&
               !json_get_is(last, "status", "interrupted")) {
        state = "blocked";
        json_object_set_new(row, "other_build", json_true());
        json_object_set_new(
            row, "blocked",
            json_string("the system has changed since this row ran"));
    }
    rows_set_result(row, state, r, r->trial != NULL || !r->open);
}

/* A calibration is in no plan. It gets a row if it has found something. */
static json_t *
rows_show_calibration(json_t *rows, const struct ledger_trial *t,
                      const struct known *known)
{
    bool is_new = verdict_of_trial(t, NULL, known).status == STATUS_VIOLATION;
    json_t *row = NULL, *other;
    json_int_t last = 0;
    size_t i;

    json_array_foreach (rows, i, other) {
        last = json_get_int(other, "number");
        row = gate_row_attempt_of(other, t) != NULL ? other : row;
    }
    if (row == NULL) {
        row = json_pack("{s:I, s:s, s:O*, s:s*, s:i, s:b, s:b, s:[]}", "number",
                        last + 1, "scenario", "calibration", "system",
                        json_object_get(json_array_get(rows, 0), "system"),
                        "workload", t->workload, "window_ns", 0, "blocking",
                        true, "calibration", true, "attempts");
        json_array_append_new(rows, row);
    }
    rows_show_trial(row, t, NULL);
    rows_set_result(row, "done",
                    &(struct verdict_result){.trial = t,
                                             .status = is_new ? STATUS_VIOLATION
                                                              : STATUS_PASSED,
                                             .known = !is_new},
                    true);
    return row;
}

/* ---- the whole ---- */

/* Rows of calibrations come last. The caller frees the plan's rows. */
static struct verdict_row *
rows_plan(const json_t *state, struct verdict_plan *ret)
{
    json_t *all = gate_state_rows(state),
           *hunt = json_object_get(state, "hunt"), *row;
    struct verdict_row *rows = xcalloc(json_array_size(all) + 1, sizeof(*rows));
    size_t i;

    *ret = (struct verdict_plan){
        .rows = rows,
        .release = json_get_bool(state, "release"),
        .strict = json_get_bool(state, "strict"),
        .unfinished =
            (hunt != NULL && !json_get_bool(hunt, "done")) ||
            json_is_true(json_get_path(state, "parts", "incomplete"))};
    json_array_foreach (all, i, row) {
        if (json_get_bool(row, "calibration"))
            break;
        rows[ret->row_count++] = (struct verdict_row){
            .number = json_get_int(row, "number"),
            .expectation =
                json_is_array(json_object_get(row, "must")) ? row : NULL,
            .canary = json_get_string(row, "canary") != NULL,
            .faults = json_get_bool(row, "faults") ||
                      strcmp(json_get_string_or(row, "class", CLASS_NONE),
                             CLASS_NONE) != 0,
            .blocking = json_get_bool(row, "blocking"),
            .shortened = json_get_bool(row, "shortened"),
            .skipped = gate_row_is(row, "skipped")};
    }
    return rows;
}

/* Names a class of faults if none of its rows ran, and other rows by scenario.
 */
static json_t *
rows_never_ran(const json_t *rows)
{
    json_auto_t *ran = json_object(), *names = json_object();
    json_t *list = json_array(), *row;
    size_t i;

    json_array_foreach ((json_t *)rows, i, row) {
        if (json_get_string(row, "status") != NULL)
            json_object_set(ran, json_get_text(row, "class"), row);
    }
    for (int scenarios = 0; scenarios < 2; scenarios++)
        json_array_foreach ((json_t *)rows, i, row) {
            const char *name = json_get_string(row, "class");
            bool whole = name != NULL && json_get_bool(row, "faults") &&
                         json_object_get(ran, name) == NULL;

            name = whole ? name : json_get_text(row, "scenario");
            if (whole == scenarios || json_get_string(row, "status") != NULL ||
                json_object_get(names, name) != NULL)
                continue;
            json_object_set(names, name, row);
            json_array_append_new(list, json_string(name));
        }
    return list;
}

/* Shows each trial in its row, and lists the findings of all. */
static void
rows_show_trials(json_t *state, const struct ledger *l,
                 const struct verdict_plan *plan, const struct known *known)
{
    json_t *rows = gate_state_rows(state), *findings = json_array();

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        const struct verdict_row *planned = verdict_row_of(plan, t);
        json_t *row = NULL;

        if (planned != NULL) {
            row = json_array_get(rows, (size_t)(planned - plan->rows));
            rows_show_trial(row, t, planned);
        } else if (t->purpose == PURPOSE_CALIBRATION &&
                   ledger_trial_violates(t)) {
            row = rows_show_calibration(rows, t, known);
        }
        if (planned == NULL || planned->expectation == NULL)
            findings_list(findings, t, json_object_get(row, "number"), known);
    }
    findings_list_unseen(findings, l, known);
    json_object_set_new(state, "findings", findings);
}

/* Rows that a budget or --only leaves out may be those that reach a role. */
static void
rows_find_gaps(json_t *state, const struct ledger *l, struct verdict_plan *plan)
{
    bool aimed = false, whole = json_get_bool(state, "whole");
    json_t *rows = gate_state_rows(state), *row, *gaps;
    size_t i;

    json_array_foreach (rows, i, row)
        whole &= !gate_row_is(row, "skipped");
    for (i = 0; i < l->count; i++) {
        const struct verdict_row *planned = verdict_row_of(plan, l->trials[i]);

        row = planned == NULL
                  ? NULL
                  : json_array_get(rows, (size_t)(planned - plan->rows));
        aimed |= l->trials[i]->state == LEDGER_FINISHED &&
                 l->trials[i]->status <= STATUS_INSUFFICIENT &&
                 json_get_int(json_get_path(row, "definition", "evidence"),
                              "primary_hits") > 0;
    }
    gaps = gaps_find(state, l, plan, aimed);
    plan->unproven = json_array_find(gaps, "gap", "failover") ||
                     json_array_find(gaps, "gap", "primary") ||
                     (whole && json_array_find(gaps, "gap", "role"));
    json_object_set_new(state, "gaps", gaps);
}

enum run_status
gate_weigh(json_t *state, const struct ledger *l, const struct known *known,
           int64_t since_ns)
{
    CLEANUP(verdict_release) struct ledger_verdict v = {0};
    struct verdict_plan plan;
    CLEANUP_FREE struct verdict_row *planned = rows_plan(state, &plan);
    json_t *rows = gate_state_rows(state);

    rows_find_gaps(state, l, &plan);
    verdict_decide(l, &plan, known, &v);
    json_object_set_new(
        state, "suspects",
        suspects_list(l, &plan, known,
                      json_get_path(state, "hunt", "suspect_bundles")));
    rows_show_trials(state, l, &plan, known);
    for (size_t i = 0; i < plan.row_count; i++)
        rows_show_result(json_array_get(rows, i), &v.rows[i], since_ns);
    json_object_set_new(state, "unused_faults", gaps_unused_faults(rows, l));
    for (size_t i = 0; i < l->count; i++) {
        const struct verdict_row *row = verdict_row_of(&plan, l->trials[i]);

        if (row != NULL && l->trials[i]->state == LEDGER_STARTED)
            json_object_set_new(json_array_get(rows, (size_t)(row - planned)),
                                "state", json_string("running"));
    }
    json_object_set_new(json_object_get(state, "hunt"), "status",
                        json_string(run_status_name(v.search)));
    json_object_update_new(
        state,
        json_pack("{s:o, s:b, s:I}", "never_ran", rows_never_ran(rows),
                  "no_fault_tested", v.faults_asked && !v.faults_tested,
                  "other_build_trials", (json_int_t)v.other_build_count));
    return v.status;
}
