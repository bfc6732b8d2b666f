/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/clock.h"
#include "harness/scenario/steps.h"
#include "harness/suites/ledger/shares.h"
#include "harness/suites/ledger/suspects.h"
#include "harness/suites/rows/derive.h"
#include "harness/suites/rows/findings.h"
#include "harness/suites/rows/promises.h"
#include "harness/suites/rows/results.h"

/* ---- the plan ---- */

static struct verdict_row
results_plan_row(const struct gate_row *row, json_t *expectation)
{
    return (struct verdict_row){
        .number = row->number,
        .expectation = expectation,
        .tries = row->tries,
        .scenario = row->scenario,
        .workload = row->workload,
        .class = row->class,
        .provider = row->provider,
        .moments = gate_row_moments(row),
        .derived = gate_row_is_derived(row),
        .canary = row->canary != NULL,
        .faults = row->faults ||
                  (row->class != NULL && strcmp(row->class, CLASS_NONE) != 0),
        .aimed = gate_row_must_hit_primary(row),
        .blocking = row->blocking,
        .shortened = row->shortened,
        .directed = gate_row_only_adds(row),
        .left_out = row->skipped == SKIP_LEFT_OUT,
        .skipped = row->state == ROW_SKIPPED};
}

/* Open findings decide a release, and the test of their own fix. */
static enum run_status
results_earlier_status(const struct gate_state *state)
{
    enum run_status status = STATUS_PASSED;

    if (state->plan.scope.release)
        return tracked_release_status(&state->tracked);
    FOR_EACH (f, state->tracked.findings)
        if (f->tested_now)
            status = run_status_worst(status, tracked_finding_status(f));
    return status != STATUS_PASSED && gate_tests_fix(state) ? status
                                                            : STATUS_PASSED;
}

struct gate_verdict_plan
gate_verdict_plan(const struct gate_state *state)
{
    bool whole = state->plan.scope.whole || state->plan.scope.release;
    struct gate_verdict_plan p = {
        .plan = {.release = state->plan.scope.release,
                 .earlier = results_earlier_status(state),
                 .whole = state->plan.scope.whole,
                 .all_workloads = whole,
                 .partial = state->plan.part.count > 0,
                 .merged = state->merged.count > 0,
                 .strict = state->plan.strict,
                 .stalled = state->plan.calibration.stalled,
                 .roles = &state->plan.roles,
                 .scope = whole ? &state->plan.promises : NULL,
                 .norms = &state->outage_norms,
                 .unfinished = (state->hunt != NULL && !state->hunt->done) ||
                               state->merged.incomplete ||
                               state->regressions_left_out > 0 ||
                               state->stale != NULL},
        .rows = xcalloc(state->rows.count + 1, sizeof(*p.rows)),
        .expectations = json_array()};

    p.plan.rows = p.rows;
    FOR_EACH (row, state->rows) {
        json_t *expectation = NULL;

        if (row->calibration)
            break; /* these come last */
        if (json_is_array(row->must)) {
            expectation =
                json_pack("{s:O, s:O*}", "must", row->must, "may", row->may);
            json_array_append_new(p.expectations, expectation);
        }
        p.rows[p.plan.row_count++] = results_plan_row(row, expectation);
    }
    return p;
}

void
gate_verdict_plan_release(struct gate_verdict_plan *p)
{
    free(p->rows);
    json_decref(p->expectations);
}

/* ---- an attempt ---- */

static char *
results_explain_missed_canary(const char *deed, const struct gate_attempt *a,
                              const struct ledger_trial *t)
{
    if (gate_attempt_fault_was_idle(a))
        return xstrdup(
            "canary missed: no write was acknowledged while its fault "
            "was active, so none was lost; is the host overloaded?");
    if (t->status == STATUS_PASSED)
        return xasprintf(
            "canary missed: the client or the workload is blind. Ordeal %s, "
            "and no response showed it. Does the client answer from a cache, "
            "does the system keep its data outside {data} or in a helper, or "
            "does your own "
            "checker accept too much?",
            deed);
    return xasprintf("canary missed: no response showed that Ordeal %s; %s",
                     deed,
                     t->reason_count > 0    ? t->reasons[0].text
                     : t->finding_count > 0 ? t->findings[0].signature
                                            : "");
}

static size_t
results_count_misses(const struct gate_row *row)
{
    size_t count = 0;

    for (size_t i = 0; i < row->attempts.count; i++) {
        const struct gate_outcome *o = &row->attempts.items[i]->outcome;

        count +=
            o->ended && !o->interrupted && o->status == STATUS_INSUFFICIENT;
    }
    return count;
}

/* Returns how the trial fared against its row's expectation. */
static char *
results_explain(const struct gate_row *row, const struct verdict_row *planned,
                const struct ledger_trial *t, struct verdict_trial came)
{
    for (size_t i = 0; i < t->finding_count; i++)
        if (verdict_finding_counts(planned, t, &t->findings[i]))
            return xasprintf("a crash that the canary did not cause: %s",
                             t->findings[i].text ?: t->findings[i].signature);
    if (row->canary != NULL)
        return came.expected == EXPECTED_FOUND
                   ? xasprintf("detected that Ordeal %s", row->canary)
                   : results_explain_missed_canary(
                         row->canary, gate_row_attempt_of(row, t), t);
    if (came.expected == EXPECTED_FOUND)
        return xstrdup("the expected violation was found");
    if (came.expected == EXPECTED_FALSE_ALARM)
        return xasprintf("%s found a violation that nothing explains",
                         came.checker);
    if (row->tries > 1 && results_count_misses(row) > 1)
        return xasprintf("%s missed the expected violation in %zu runs%s",
                         came.checker, results_count_misses(row),
                         t->status == STATUS_INSUFFICIENT
                             ? "; the last had too little evidence"
                             : "");
    return xasprintf(
        t->status == STATUS_INSUFFICIENT && came.status == STATUS_INSUFFICIENT
            ? "%s found no violation, in a run with too little evidence"
            : "%s had to find a violation and did not",
        came.checker);
}

static void
results_note_optional_steps(struct gate_attempt *a)
{
    long long count = gate_attempt_evidence(a, STEPS_EXCUSED_EVIDENCE);

    if (count > 0 && a->text == NULL)
        a->text = xasprintf("%lld optional step%s did not succeed", count,
                            count == 1 ? "" : "s");
}

static void
results_end_attempt(struct gate_row *row, const struct verdict_row *planned,
                    struct gate_attempt *a, const struct ledger_trial *t)
{
    struct verdict_trial came =
        verdict_of_trial(t, planned, &(struct known){0});

    gate_attempt_load(a, t);
    a->seconds = (t->ended_ns - t->started_ns) / NS_PER_S;
    a->outcome = gate_outcome_of(came.status);
    if (t->state == LEDGER_INTERRUPTED && came.status != STATUS_VIOLATION &&
        came.expected != EXPECTED_FALSE_ALARM) {
        a->outcome.interrupted = true;
        string_set(&a->text, shares_is_void(t)
                                 ? "its shared run gave it no verdict"
                                 : "the gate was interrupted");
        return;
    }
    if (came.status == STATUS_PASSED)
        results_note_optional_steps(a);
    if (came.expected != EXPECTED_NOTHING) {
        free(a->text);
        a->text = results_explain(row, planned, t, came);
    }
    if (came.lacks != NULL) {
        free(a->text);
        a->text = exposure_explain_lack(came.lacks);
    }
}

/* 'planned' is NULL for a calibration. */
static void
results_show_trial(struct gate_row *row, const struct verdict_row *planned,
                   const struct ledger_trial *t)
{
    struct gate_attempt *a =
        gate_row_attempt_of(row, t) ?: gate_row_add_attempt(row, t);

    if (t->state != LEDGER_STARTED && !a->outcome.ended)
        results_end_attempt(row, planned, a, t);
}

bool
gate_show_pass(struct gate_row *row, const struct ledger_trial *t)
{
    const struct verdict_row planned = results_plan_row(row, NULL);

    if (json_is_array(row->must) || t->state != LEDGER_FINISHED ||
        t->status != STATUS_PASSED || t->repeats != NULL)
        return false;
    results_show_trial(row, &planned, t);
    if (!gate_outcome_is(gate_row_attempt_of(row, t)->outcome, STATUS_PASSED))
        return false;
    row->state = ROW_DONE;
    return true;
}

/* ---- a row ---- */

static void
results_set_outcome(struct gate_row *row, const struct verdict_result *r)
{
    const struct gate_attempt *decisive =
        r->trial == NULL ? NULL : gate_row_attempt_of(row, r->trial);

    row->outcome = (struct gate_outcome){.ended = r->trial != NULL || !r->open,
                                         .status = r->status};
    row->known = r->known;
    row->detected = r->detected;
    row->decisive_attempt = 0;
    for (size_t i = 0; i < row->attempts.count; i++)
        if (row->attempts.items[i] == decisive)
            row->decisive_attempt = (int64_t)i + 1;
}

static void
results_show_row(struct gate_row *row, const struct verdict_result *r,
                 const char *build_change, int64_t since_ns)
{
    bool untested = r->trial == NULL && r->open;
    const struct gate_attempt *last;

    if (untested && !row->other_build &&
        (row->state == ROW_BLOCKED || row->state == ROW_SKIPPED))
        return;
    row->state = !r->open || (r->trial != NULL && row->no_retry) ? ROW_DONE
                                                                 : ROW_WAITING;
    /* Evidence can be missing by chance, or for want of time. */
    if (row->state == ROW_WAITING && r->finished_count > 0 && !row->doubled &&
        row->tries == 0) {
        row->doubled = true;
        row->window_ns *= 2;
    }
    row->skipped = SKIP_NONE;
    string_set(&row->blocked, NULL);
    results_set_outcome(row, r);
    last = gate_row_attempt(row);
    row->other_build = untested && r->other_build &&
                       last->started_ns >= since_ns &&
                       !last->outcome.interrupted;
    if (row->other_build) {
        row->state = ROW_BLOCKED;
        row->blocked = xasprintf(
            "the system has changed since this row ran: %s", build_change);
    }
}

/* All retests of a scenario share a row. */
static struct gate_row *
results_unplanned_row(struct gate_state *state, const struct ledger *l,
                      const struct ledger_trial *t)
{
    const struct gate_row *last = &(struct gate_row){0};
    struct gate_row *added;

    FOR_EACH (row, state->rows) {
        const struct ledger_trial *shown =
            ledger_find(l, gate_row_attempt(row)->trial);

        if (gate_row_attempt_of(row, t) != NULL ||
            (shown != NULL && string_is(shown->stored, t->stored)))
            return row;
        last = row;
    }
    added = LIST_NEW(state->rows);
    *added = (struct gate_row){
        .number = last->number + 1,
        .scenario = t->stored == NULL
                        ? xstrdup("calibration")
                        : xasprintf("%s-%s",
                                    t->purpose == PURPOSE_RETEST ? "retest"
                                                                 : "regression",
                                    t->scenario ?: ""),
        .system = xstrdup(last->system ?: ""),
        .workload = xstrdup(t->workload ?: ""),
        .provider = xstrdup(last->provider ?: ""),
        .window_ns = t->stored == NULL ? 0 : t->window_ns,
        .blocking = true,
        .calibration = true};
    return added;
}

/* Calibrations and retests are in no plan. A row lists their failures, and has
 * the result of the first of the worst. */
static void
results_show_unplanned(struct gate_state *state, const struct ledger *l,
                       const struct ledger_trial *t, const struct known *known)
{
    bool is_new = verdict_of_trial(t, NULL, known).status == STATUS_VIOLATION;
    const struct verdict_result result = {
        .trial = t,
        .status = is_new ? STATUS_VIOLATION : STATUS_PASSED,
        .known = !is_new && ledger_trial_violates(t)};
    struct gate_row *row = results_unplanned_row(state, l, t);

    if (!row->outcome.ended || ledger_trial_violates(t))
        results_show_trial(row, NULL, t);
    if (row->outcome.ended &&
        (result.status == row->outcome.status ? result.known <= row->known
                                              : !is_new))
        return;
    row->state = ROW_DONE;
    results_set_outcome(row, &result);
}

static bool
results_needs_row(const struct ledger_trial *t)
{
    if (ledger_trial_is_retest(t))
        return ledger_trial_violates(t) ||
               (t->state == LEDGER_FINISHED && t->status == STATUS_PASSED);
    return t->purpose == PURPOSE_CALIBRATION && ledger_trial_violates(t);
}

/* ---- what was not tested ---- */

/* Names a class of faults if none of its rows ran, and then the other rows. */
static void
results_list_never_ran(struct gate_state *state)
{
    CLEANUP(strings_release) struct strings ran = {0}, scenarios = {0};

    strings_release(&state->never_ran);
    FOR_EACH (row, state->rows)
        if ((row->outcome.ended || row->other_build) && row->class != NULL)
            strings_add(&ran, row->class);
    FOR_EACH (row, state->rows) {
        if (row->outcome.ended || row->other_build)
            continue;
        if (row->class != NULL && row->faults &&
            !strings_have(&ran, row->class))
            strings_add(&state->never_ran, row->class);
        else
            strings_add(&scenarios, row->scenario);
    }
    if (state->regressions_left_out > 0)
        strings_add(&state->never_ran, "regression tests");
    strings_add_all(&state->never_ran, &scenarios);
}

/* A short row ends before the end of its list of faults. */
static void
results_list_unused_faults(struct gate_state *state, const struct ledger *l)
{
    CLEANUP(strings_release) struct strings listed = {0}, injected = {0};

    strings_release(&state->unused_faults);
    FOR_EACH (row, state->rows)
        if (row->state == ROW_DONE)
            gate_row_list_faults(row, &listed);
    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];

        for (size_t k = 0; k < t->fault_count; k++)
            if (t->faults[k].injected > 0 && t->purpose != PURPOSE_CALIBRATION)
                strings_add(&injected, t->faults[k].kind);
    }
    FOR_EACH (kind, listed)
        if (!strings_have(&injected, kind))
            strings_append(&state->unused_faults, kind);
}

/* ---- the whole ---- */

/* Takes all of the outages. Their rises lead the suspects. */
static void
results_show_outages(struct gate_state *state, struct outages *o)
{
    outage_table_release(&state->outages);
    counts_release(&state->outage_medians);
    json_array_extend(o->suspects, state->suspects);
    json_decref(state->suspects);
    state->outages = o->table;
    state->outage_medians = o->medians;
    state->suspects = o->suspects;
    *o = (struct outages){0};
}

/* Only a row that has passed on the newest build has tested anything. */
static struct result_longest
results_find_longest(const struct ledger *l, const struct verdict_plan *plan,
                     const struct ledger_verdict *v)
{
    struct result_longest longest = {0};

    for (size_t i = 0; i < l->count; i++) {
        const struct verdict_row *row = verdict_row_of(plan, l->trials[i]);

        if (v->counts[i] && row != NULL && row->expectation == NULL &&
            l->trials[i]->status == STATUS_PASSED)
            result_longest_add(&longest, &l->trials[i]->longest);
    }
    return longest;
}

enum run_status
gate_update_results(struct gate_state *state, const struct ledger *l,
                    const struct known *known, int64_t since_ns)
{
    CLEANUP(gate_verdict_plan_release)
    struct gate_verdict_plan p = gate_verdict_plan(state);
    CLEANUP(verdict_release) struct ledger_verdict v = {0};

    verdict_decide(l, &p.plan, known, &v);
    FOR_EACH (row, state->rows)
        row->outcome.ended &= !row->calibration;
    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        const struct verdict_row *planned = verdict_row_of(&p.plan, t);

        if (planned != NULL)
            results_show_trial(state->rows.items[planned - p.rows], planned, t);
        else if (results_needs_row(t))
            results_show_unplanned(state, l, t, known);
    }
    for (size_t i = 0; i < p.plan.row_count; i++)
        results_show_row(state->rows.items[i], &v.rows[i], v.build_change,
                         since_ns);
    for (size_t i = 0; i < l->count; i++)
        if (l->trials[i]->state == LEDGER_STARTED &&
            verdict_row_of(&p.plan, l->trials[i]) != NULL)
            gate_state_row(state, l->trials[i]->row)->state = ROW_RUNNING;

    if (state->hunt != NULL)
        state->hunt->outcome = gate_outcome_of(v.search);
    state->gaps = v.gaps;
    state->longest = results_find_longest(l, &p.plan, &v);
    exposure_move(&state->properties, &v.exposure);
    state->no_fault_tested = v.faults_asked && !v.faults_tested;
    state->other_build_trials = (int64_t)v.other_build_count;
    string_set(&state->build_change, v.build_change);
    json_decref(state->suspects);
    state->suspects = suspects_list(
        l, &p.plan, known,
        state->hunt == NULL ? NULL : state->hunt->suspect_bundles);
    results_show_outages(state, &v.outages);
    findings_update(state, l, &p.plan, known);
    promises_update(state, l);
    if (v.status == STATUS_PASSED && state->plan.scope.cells &&
        promises_add_gaps(state))
        v.status = STATUS_INSUFFICIENT;
    results_list_never_ran(state);
    results_list_unused_faults(state, l);
    return v.status;
}
