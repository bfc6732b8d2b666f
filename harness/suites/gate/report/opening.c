/* SPDX-License-Identifier: Apache-2.0 */
/* The first lines: what happened in a sentence, where, and what to run next. */
#include "config.h"

#include <inttypes.h>

#include "artifacts/hunt/report.h"
#include "artifacts/untested.h"
#include "base/json-get.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/report/report.h"

static const char *const opening_meanings[STATUS_COUNT] = {
    [STATUS_PASSED] = "No new violation was found",
    [STATUS_INSUFFICIENT] = "There is too little evidence for a pass",
    [STATUS_UNKNOWN] = "A checker could not decide",
    [STATUS_INFRA] = "The test infrastructure failed",
    [STATUS_DIRTY] = "A fault may not have been healed",
    [STATUS_INTERNAL] = "Ordeal itself failed",
    [STATUS_VIOLATION] = "The system broke a promise"};

/* Returns the finding of an earlier night that decides the status, or NULL. */
static const struct tracked_finding *
opening_find_earlier(const struct gate_state *state)
{
    if (state->outcome.status == STATUS_PASSED)
        return NULL;
    FOR_EACH (f, state->tracked.findings)
        if (!f->failed_now && (state->plan.scope.release || f->tested_now) &&
            tracked_finding_status(f) == state->outcome.status)
            return f;
    return NULL;
}

/* Returns the first finding that fails the gate, or NULL. */
static const struct gate_finding *
opening_find_new(const struct gate_state *state)
{
    FOR_EACH (f, state->findings)
        if (f->state == FINDING_NEW || f->state == FINDING_EXPIRED)
            return f;
    return NULL;
}

/* Returns the cause of a status that no row has, or NULL. The caller frees. */
static char *
opening_find_cause(const struct gate_report *r)
{
    const struct gate_state *state = r->state;

    if (state->stale != NULL || untested_list_parts(r->saved) != NULL)
        return untested_find_cause(r->saved);
    if (state->progress != GATE_FINISHED)
        return xstrdup("the gate was interrupted");
    if (state->hunt != NULL && state->outcome.status != STATUS_INSUFFICIENT &&
        gate_outcome_is(state->hunt->outcome, state->outcome.status))
        return xstrdup_or_null(state->hunt->text);
    /* A blocked row is the reason why no fault was tested. */
    if (state->gaps.count == 0 && r->lead != NULL &&
        r->lead->state == ROW_BLOCKED)
        return NULL;
    return untested_find_cause(r->saved);
}

static void
opening_put_violation(struct buf *out, const struct gate_report *r)
{
    const struct gate_state *state = r->state;
    const struct gate_finding *found = opening_find_new(state);
    const json_t *suspect = json_array_get(state->suspects, 0);

    if (r->lead != NULL) {
        buf_printf(out, "%s broke a promise: ", r->lead->system);
        report_put_reason(out, r, r->lead);
    } else if (hunt_report_lead(r->hunt) != NULL) {
        hunt_report_put_sentence(r->hunt, out);
    } else if (found != NULL) {
        buf_printf(out, "%s: %s", opening_meanings[STATUS_VIOLATION],
                   found->signature);
    } else if (state->plan.strict && suspect != NULL) {
        buf_printf(out, "--strict counts a suspect as a violation: %s",
                   json_get_text(suspect, "signature"));
    } else {
        buf_puts(out, opening_meanings[STATUS_VIOLATION]);
    }
}

void
report_put_sentence(struct buf *out, const struct gate_report *r)
{
    const struct gate_state *state = r->state;
    const struct tracked_finding *earlier = opening_find_earlier(state);
    enum run_status status = state->outcome.status;
    CLEANUP_FREE char *cause = opening_find_cause(r);

    if (!state->outcome.ended && r->lead == NULL) {
        buf_puts(out, "This gate has not ended");
    } else if (r->lead == NULL && earlier != NULL &&
               opening_find_new(state) == NULL) {
        buf_printf(out, "An earlier finding is still open: %s",
                   earlier->signature);
    } else if (status == STATUS_VIOLATION || !state->outcome.ended) {
        opening_put_violation(out, r);
    } else if (state->error != NULL) {
        buf_printf(out, "%s: %s", opening_meanings[status], state->error);
    } else if (r->lead != NULL &&
               (r->lead->state == ROW_DONE || cause == NULL)) {
        buf_printf(out, "%s: ", opening_meanings[status]);
        if (r->lead->state == ROW_BLOCKED && !r->lead->other_build)
            buf_printf(out, "%s cannot run: ", r->lead->scenario);
        report_put_reason(out, r, r->lead);
    } else if (status != STATUS_PASSED && cause != NULL) {
        buf_printf(out, "%s: %s", opening_meanings[status], cause);
    } else {
        buf_puts(out, opening_meanings[status]);
    }
}

static const char *
opening_consequence(const struct gate_state *state)
{
    bool passed = gate_outcome_is(state->outcome, STATUS_PASSED);

    if (state->plan.part.count > 0)
        return " This is only a part: 'ordeal merge' has the verdict.";
    if (!state->plan.scope.release)
        return passed ? " This gate does not decide a release; a whole release "
                        "suite does."
                      : "";
    return passed ? " This build passes the release gate."
                  : " Do not release this build.";
}

/* A resumed gate runs what is missing, and with a budget what was left out. */
static void
opening_add_resume(const struct gate_report *r, struct doc *parent)
{
    const struct gate_state *state = r->state;
    int64_t left_out_ns = 0;
    struct doc *command;

    FOR_EACH (row, state->rows)
        if (row->skipped == SKIP_LEFT_OUT && state->merged.count == 0 &&
            gate_outcome_is(state->outcome, STATUS_INSUFFICIENT))
            left_out_ns += budget_row_ns(state, row);
    if (state->progress != GATE_INTERRUPTED && left_out_ns == 0)
        return;
    command = doc_add(doc_fact(parent, "resume", NULL), DOC_COMMAND,
                      "ordeal gate --resume ");
    report_add_path(r, command, r->source->dir);
    if (left_out_ns > 0)
        doc_add(command, DOC_PLAIN, " --budget %" PRId64 "m",
                (int64_t)(left_out_ns / NS_PER_S / 60 + 2));
}

/* Returns the hunt's finding that the report is about, or NULL. */
static const json_t *
opening_find_hunted(const struct gate_report *r)
{
    return r->lead == NULL ? hunt_report_lead(r->hunt) : NULL;
}

/* Returns the signature that the first sentence tells of, or NULL. */
static const char *
opening_find_signature(const struct gate_report *r)
{
    const struct ledger_finding *found =
        r->lead == NULL ? NULL : report_lead_finding(r, r->lead);

    return found != NULL ? found->signature
                         : json_get_string(opening_find_hunted(r), "lead");
}

static void
opening_add_steps(const struct gate_report *r, struct doc *parent)
{
    tracked_report_next(
        parent,
        tracked_find_urgent(&r->state->tracked, opening_find_signature(r)),
        r->source->dir);
}

static void
opening_add_again(const struct gate_report *r, struct doc *parent)
{
    if (r->lead != NULL && r->lead->state == ROW_DONE)
        report_add_repeat(r, parent, r->lead);
    else if (opening_find_hunted(r) != NULL)
        hunt_report_add_steps(parent, opening_find_hunted(r),
                              r->state->hunt->directory);
    opening_add_resume(r, parent);
}

void
report_add_opening(const struct gate_report *r)
{
    const char *signature = opening_find_signature(r);
    const struct tracked_finding *earlier =
        signature == NULL
            ? NULL
            : tracked_find_recurrence(&r->state->tracked, signature);
    CLEANUP(buf_release) struct buf sentence = {.max = DOC_BYTES_MAX};
    /* The last line has all that it says of other passes. */
    bool optional = r->root->is_brief && !r->state->plan.scope.release &&
                    r->state->plan.part.count == 0;
    struct doc *next;

    report_put_sentence(&sentence, r);
    buf_printf(&doc_sentence(r->root, buf_text(&sentence), optional)->text,
               "%s%s",
               earlier != NULL && earlier->state == TRACKED_RETURNED
                   ? " This bug was fixed once, and has returned."
                   : "",
               opening_consequence(r->state));
    next = doc_add(r->root, DOC_SECTION, NULL);
    if (r->state->outcome.status == STATUS_VIOLATION)
        doc_fact(next, "error", "%s", r->state->error ?: "");
    if (r->lead != NULL && r->lead->state == ROW_DONE)
        report_add_row(r, next, r->lead);
    if (report_has_violation(r))
        next = doc_only(doc_add(next, DOC_SECTION, NULL), DOC_TEXT);
    opening_add_again(r, next);
    opening_add_steps(r, next);
}

void
report_add_next(const struct gate_report *r)
{
    struct doc *s = doc_only(doc_add(r->root, DOC_SECTION, NULL), DOC_FILES);

    opening_add_steps(r, doc_mark(s, "next", NULL));
    opening_add_again(r, s);
    doc_fold_rest(s, "Further commands");
}
