/* SPDX-License-Identifier: Apache-2.0 */
/* From one trial, over a row and a search, to the whole. */
#include "config.h"

#include <string.h>

#include "analyzer/checkers.h"
#include "harness/scenario/expectation.h"
#include "harness/suites/ledger/builds.h"
#include "harness/suites/ledger/missing.h"
#include "harness/suites/ledger/suspects.h"
#include "harness/suites/ledger/unproven.h"
#include "nemesis/fault/fault.h"

/* ---- one trial ---- */

/* How far the known findings of a trial disrupted the system. */
enum disruption {
    DISRUPTED_NOT,
    DISRUPTED_CRASH,
    DISRUPTED_OUTAGE,
    DISRUPTED_NEVER
};

struct verdict_name {
    const char *name;
    enum disruption level;
};

/* A wrong response or a log line keeps no evidence from being gathered. */
static enum disruption
verdict_disrupts(const struct ledger_finding *f)
{
    if (checker_is(f->checker, CHECKER_OUTAGE))
        return DISRUPTED_OUTAGE;
    return checker_is(f->checker, CHECKER_CRASH) ? DISRUPTED_CRASH
                                                 : DISRUPTED_NOT;
}

/* The least disruption that prevents an item of evidence. */
static const struct verdict_name verdict_prevents[] = {
    {"operations", DISRUPTED_CRASH},
    {"window_operations", DISRUPTED_CRASH},
    {"unknown_attempts", DISRUPTED_OUTAGE},
    {"ambiguities_resolved", DISRUPTED_OUTAGE},
    {"changes", DISRUPTED_OUTAGE},
    {"objects_swept", DISRUPTED_OUTAGE},
    {"leader_changes", DISRUPTED_OUTAGE},
    {"faults_confirmed", DISRUPTED_OUTAGE},
    {"primary_hits", DISRUPTED_OUTAGE},
    {NULL, DISRUPTED_NEVER},
};

static enum disruption
verdict_level(const struct verdict_name *table, const char *name)
{
    while (table->name != NULL &&
           (name == NULL || strcmp(table->name, name) != 0))
        table++;
    return table->level;
}

static bool
verdict_lacks(const struct report_reason *r, const char *evidence)
{
    return r->cause == CAUSE_EVIDENCE && r->name != NULL &&
           strcmp(r->name, evidence) == 0;
}

/* Returns the least disruption that explains a reason of the trial. */
static enum disruption
verdict_explains(const struct ledger_trial *t, const struct report_reason *r)
{
    bool unread = false;

    if (r->status >= STATUS_INFRA)
        return DISRUPTED_NEVER;
    if (r->cause == CAUSE_EVIDENCE)
        return verdict_level(verdict_prevents, r->name);
    for (size_t i = 0; i < t->reason_count; i++)
        unread |= verdict_lacks(&t->reasons[i], "objects_swept");
    /* A checker's verdict needs the final reads. The user's own programs are
     * unknown because they are missing or broken. */
    if (r->cause == CAUSE_CHECKER && unread)
        return checker_is_users(r->name) ? DISRUPTED_NEVER : DISRUPTED_OUTAGE;
    return r->cause == CAUSE_FAULT ? DISRUPTED_OUTAGE : DISRUPTED_NEVER;
}

const char *
verdict_lasting_unknown(const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->reason_count; i++) {
        const struct report_reason *r = &t->reasons[i];

        if (r->status == STATUS_UNKNOWN &&
            (verdict_explains(t, r) == DISRUPTED_NEVER ||
             checker_is(r->name, CHECKER_CRASH | CHECKER_PANIC)))
            return r->text;
    }
    return NULL;
}

static enum run_status
verdict_status(const struct ledger_trial *t, const struct known *known)
{
    enum disruption disrupted = DISRUPTED_NOT;
    enum run_status status = STATUS_PASSED;

    for (size_t i = 0; i < t->finding_count; i++) {
        const struct ledger_finding *f = &t->findings[i];
        enum disruption level = verdict_disrupts(f);

        if (f->excused)
            continue;
        if (known_find(known, t, f).fit != KNOWN_ACCEPTED)
            return STATUS_VIOLATION;
        disrupted = level > disrupted ? level : disrupted;
    }
    for (size_t i = 0; i < t->reason_count; i++) {
        const struct report_reason *r = &t->reasons[i];

        /* Rows have an expectation for a planted bug, and searches miss it in
         * most trials. */
        if (t->purpose != PURPOSE_REPEAT &&
            verdict_lacks(r, EXPECTATION_EVIDENCE))
            continue;
        if (verdict_explains(t, r) > disrupted)
            status = run_status_worst(status, r->status);
    }
    return status;
}

static bool
verdict_is_canary_crash(const struct verdict_row *row,
                        const struct ledger_finding *f)
{
    return row != NULL && row->canary && !f->excused &&
           checker_is(f->checker, CHECKER_CRASH | CHECKER_PANIC) &&
           !expectation_names(row->expectation, "must", f->checker) &&
           !expectation_names(row->expectation, "may", f->checker);
}

static bool
verdict_follows_damage(const struct ledger_trial *t,
                       const struct ledger_finding *f)
{
    for (size_t i = 0; i < t->fault_count; i++) {
        const struct fault_ops *ops = fault_find(t->faults[i].kind);

        /* A record without its bundle may not name the fault. */
        if ((ops == NULL || ops->breaks_durability) &&
            ledger_fault_precedes(&t->faults[i], f))
            return true;
    }
    return false;
}

bool
verdict_finding_counts(const struct verdict_row *row,
                       const struct ledger_trial *t,
                       const struct ledger_finding *f)
{
    if (row == NULL || row->expectation == NULL)
        return !f->excused;
    return verdict_is_canary_crash(row, f) && !verdict_follows_damage(t, f);
}

bool
verdict_finding_is_suspect(const struct verdict_row *row,
                           const struct ledger_trial *t,
                           const struct ledger_finding *f)
{
    return verdict_is_canary_crash(row, f) && verdict_follows_damage(t, f);
}

/* A harness that misses a planted bug cannot be trusted, but a row may
 * miss a race in the system. A canary raises no false alarm: the
 * system is broken on purpose. */
static struct verdict_trial
verdict_expect(const struct ledger_trial *t, const struct verdict_row *row)
{
    enum run_status status = verdict_status(t, &(struct known){0});
    json_auto_t *fired = json_array();
    const char *missed, *alarm = NULL;

    if (status >= STATUS_INFRA && status != STATUS_VIOLATION)
        return (struct verdict_trial){.status = status};
    for (size_t i = 0; i < t->finding_count; i++) {
        const char *checker = t->findings[i].checker;

        if (t->findings[i].excused || string_is(checker, OUTAGE_LIMIT))
            continue;
        json_array_append_new(fired, json_pack("{s:s, s:s}", "checker", checker,
                                               "verdict", "invalid"));
        if (!row->canary &&
            !expectation_names(row->expectation, "must", checker) &&
            !expectation_names(row->expectation, "may", checker))
            alarm = checker;
    }
    if (alarm != NULL)
        return (struct verdict_trial){STATUS_INTERNAL, EXPECTED_FALSE_ALARM,
                                      alarm, NULL};
    missed = expectation_missed(row->expectation, fired);
    if (missed == NULL)
        return (struct verdict_trial){STATUS_PASSED, EXPECTED_FOUND, NULL,
                                      NULL};
    if (row->canary || !row->blocking || row->tries > 0)
        status = STATUS_INSUFFICIENT;
    return (struct verdict_trial){
        status == STATUS_INSUFFICIENT ? status : STATUS_INTERNAL,
        EXPECTED_MISSED, missed, NULL};
}

struct verdict_trial
verdict_of_trial(const struct ledger_trial *t, const struct verdict_row *row,
                 const struct known *known)
{
    struct verdict_trial came;

    if (row == NULL || row->expectation == NULL) {
        came = (struct verdict_trial){.status = verdict_status(t, known)};
        if (came.status == STATUS_PASSED && row != NULL && row->derived)
            came.lacks = exposure_trial_lacks(t, row->class);
        if (came.lacks != NULL)
            came.status = STATUS_INSUFFICIENT;
        return came;
    }
    came = verdict_expect(t, row);
    for (size_t i = 0; i < t->finding_count; i++)
        if (verdict_finding_counts(row, t, &t->findings[i]) &&
            known_find(known, t, &t->findings[i]).fit != KNOWN_ACCEPTED)
            came.status = STATUS_VIOLATION;
    return came;
}

/* ---- a row ---- */

static int
verdict_compare_row(const void *number, const void *row)
{
    int64_t a = *(const int64_t *)number;
    int64_t b = ((const struct verdict_row *)row)->number;

    return (a > b) - (a < b);
}

const struct verdict_row *
verdict_row_of(const struct verdict_plan *plan, const struct ledger_trial *t)
{
    if (t->purpose != PURPOSE_ROW || plan->row_count == 0)
        return NULL;
    return bsearch(&t->row, plan->rows, plan->row_count, sizeof(*plan->rows),
                   verdict_compare_row);
}

/* A row's result is its worst. One that is retried counts only without others.
 */
static void
verdict_offer(struct verdict_result *r, const struct ledger_trial *t,
              enum run_status status, bool retried)
{
    bool better = r->trial == NULL || (r->open && !retried);

    if (!better && r->open == retried)
        better = status != r->status ? status > r->status
                                     : ledger_trial_is_newer(t, r->trial);
    if (!better)
        return;
    r->trial = t;
    r->status = status;
    r->open = retried;
}

/* Returns whether a longer trial may gather what this one lacks. */
static bool
verdict_was_too_short(const struct verdict_row *row,
                      const struct ledger_trial *t, struct verdict_trial came)
{
    for (size_t i = 0; i < t->reason_count; i++)
        if (t->reasons[i].cause != CAUSE_EVIDENCE || row->class == NULL)
            return false;
    return row->derived && came.status == STATUS_INSUFFICIENT;
}

static void
verdict_add_to_row(struct verdict_result *r, const struct verdict_row *row,
                   const struct ledger_trial *t, struct verdict_trial came,
                   bool counts)
{
    bool infra = came.status == STATUS_INFRA;
    bool missed =
        (row->canary || row->tries > 0) && came.expected == EXPECTED_MISSED;

    for (size_t i = 0; i < t->finding_count; i++)
        r->known |= verdict_finding_counts(row, t, &t->findings[i]);
    if (came.status == STATUS_VIOLATION ||
        came.expected == EXPECTED_FALSE_ALARM) {
        verdict_offer(r, t, came.status, false);
    } else if (counts && t->repeats != NULL) {
        verdict_offer(r, t, came.status,
                      came.status != STATUS_PASSED &&
                          came.status <= STATUS_INFRA);
    } else if (counts) {
        r->infra_count += infra;
        r->missed_count += missed;
        r->finished_count += !infra;
        verdict_offer(r, t, came.status,
                      infra || missed || verdict_was_too_short(row, t, came));
    } else if (t->state == LEDGER_INTERRUPTED) {
        r->interrupted_count++;
    } else {
        r->other_build = true;
    }
    if (r->trial == t)
        r->detected = came.expected == EXPECTED_FOUND;
}

static bool
verdict_has_attempts_left(const struct verdict_result *r, int64_t tries)
{
    if (r->interrupted_count >= VERDICT_INTERRUPTIONS_MAX ||
        r->infra_count > VERDICT_RETRIES)
        return false;
    return tries > 0 ? r->finished_count < tries
                     : r->missed_count <= VERDICT_RETRIES &&
                           r->finished_count <= VERDICT_EXTENSIONS;
}

/* No pass of the row outweighs its doubt. */
static void
verdict_hold_row(struct verdict_result *r, const struct doubt *d)
{
    if (r->trial != NULL && r->status > STATUS_INFRA)
        return;
    r->trial = d->trial;
    r->status = d->status;
    r->open = d->open && r->interrupted_count < VERDICT_INTERRUPTIONS_MAX;
}

/* Returns what the row adds to the whole. */
static enum run_status
verdict_close_row(struct verdict_result *r, const struct verdict_row *row,
                  const struct doubts *doubts, bool release)
{
    bool given_up = r->interrupted_count >= VERDICT_INTERRUPTIONS_MAX;

    if (r->trial == NULL)
        r->status = given_up ? STATUS_INFRA : STATUS_INSUFFICIENT;
    r->open = (r->open || r->trial == NULL) &&
              verdict_has_attempts_left(r, row->tries);
    FOR_EACH (d, *doubts)
        if (d->status != STATUS_PASSED && d->trial->purpose == PURPOSE_ROW &&
            d->trial->row == row->number && row->expectation == NULL)
            verdict_hold_row(r, d);
    r->known &= r->status != STATUS_VIOLATION;
    if (!row->blocking || (row->skipped && r->trial == NULL && !release))
        return r->status >= STATUS_INTERNAL ? r->status : STATUS_PASSED;
    return release && row->shortened
               ? run_status_worst(r->status, STATUS_INSUFFICIENT)
               : r->status;
}

/* Once a row has used up its extensions in vain, the gate cannot pass, and the
 * other rows most likely lack their evidence for the same reason. */
static void
verdict_limit_extensions(struct ledger_verdict *v,
                         const struct verdict_plan *plan)
{
    bool in_vain = false;

    for (size_t i = 0; i < plan->row_count; i++)
        in_vain |= plan->rows[i].blocking && plan->rows[i].tries == 0 &&
                   v->rows[i].status == STATUS_INSUFFICIENT &&
                   v->rows[i].finished_count > VERDICT_EXTENSIONS;
    for (size_t i = 0; in_vain && i < plan->row_count; i++)
        v->rows[i].open &=
            plan->rows[i].expectation != NULL || v->rows[i].finished_count == 0;
}

/* ---- a search ---- */

/* Most trials must have a verdict, and one of the last ones. Otherwise the
 * search has the most frequent status of the others. */
static enum run_status
verdict_search(const struct ledger *l, const struct known *known,
               const bool *counts)
{
    size_t by_status[STATUS_COUNT] = {0}, total = 0, streak = 0;
    enum run_status most = STATUS_INSUFFICIENT;
    int64_t last_verdict_ns = -1;

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        enum run_status status;

        if (t->purpose != PURPOSE_SEARCH)
            continue;
        status = verdict_status(t, known);
        if ((!counts[i] || (t->repeats != NULL && status != STATUS_PASSED)) &&
            status != STATUS_VIOLATION)
            continue;
        by_status[status]++;
        total++;
        if (status == STATUS_PASSED && t->ended_ns > last_verdict_ns)
            last_verdict_ns = t->ended_ns;
    }
    if (by_status[STATUS_VIOLATION] > 0 || by_status[STATUS_INTERNAL] > 0)
        return by_status[STATUS_VIOLATION] > 0 ? STATUS_VIOLATION
                                               : STATUS_INTERNAL;
    for (size_t i = 0; i < l->count; i++)
        streak += counts[i] && l->trials[i]->purpose == PURPOSE_SEARCH &&
                  l->trials[i]->ended_ns > last_verdict_ns;
    if (total == 0 || (2 * by_status[STATUS_PASSED] > total &&
                       streak < VERDICT_VOID_STREAK_MAX))
        return STATUS_PASSED;
    for (enum run_status s = STATUS_UNKNOWN; s < STATUS_INTERNAL; s++)
        most = by_status[s] >= by_status[most] && by_status[s] > 0 ? s : most;
    return most;
}

/* ---- promises ---- */

static void
verdict_sum_exposure(struct ledger_verdict *v, const struct ledger *l,
                     const struct verdict_plan *plan, const struct known *known)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        const struct verdict_row *row = verdict_row_of(plan, t);
        enum run_status status;

        if ((i > 0 && t == l->trials[i - 1]) ||
            (row != NULL ? row->expectation != NULL
                         : t->purpose == PURPOSE_ROW))
            continue;
        status = verdict_status(t, known);
        if (status == STATUS_VIOLATION && !v->counts[i])
            exposure_add_violations(&v->exposure, t);
        else if (status == STATUS_VIOLATION ||
                 (v->counts[i] && status <= STATUS_UNKNOWN &&
                  t->purpose != PURPOSE_CALIBRATION))
            exposure_add(&v->exposure, t,
                         status != STATUS_VIOLATION &&
                             ledger_trial_violates(t));
        else if (v->counts[i] && t->purpose != PURPOSE_CALIBRATION)
            exposure_add_undecided(&v->exposure, t);
    }
    /* A short search may not repeat the fault of its calibration. */
    for (size_t i = 0; i < l->count && plan->row_count == 0; i++)
        if (l->trials[i]->purpose == PURPOSE_CALIBRATION &&
            ledger_trial_violates(l->trials[i]) &&
            verdict_status(l->trials[i], known) != STATUS_VIOLATION)
            exposure_qualify(&v->exposure, l->trials[i]);
}

/* Returns whether the plan had to put the property at risk, and has not. A
 * search leaves each workload only a few trials, so any workload will do. */
static bool
verdict_owes(const struct exposure *exposure, const struct verdict_plan *plan,
             const struct exposure_item *item)
{
    bool search = plan->row_count == 0, planned = search;

    for (size_t i = 0; i < plan->row_count; i++)
        planned |= string_is(plan->rows[i].workload, item->workload) &&
                   plan->rows[i].blocking && !plan->rows[i].skipped;
    /* An upgrade to an identical build promises nothing, which is too little
     * for a release. */
    if (plan->release && planned && !item->promised &&
        property_find(item->property) == PROPERTY_UPGRADE)
        return !exposure_covers(exposure, item->property, NULL, NULL);
    if (!item->promised || !planned || plan->brief)
        return false;
    /* Only a run with a power cut promises durability. */
    if (string_is(item->property, EXPOSURE_DURABILITY))
        return !exposure_covers(exposure, item->property, NULL,
                                item->missed ? CLASS_POWER : NULL);
    /* Ordeal cannot tell whether the user's own checks look for duplicates. */
    if (string_is(item->property, EXPOSURE_DUPLICATES))
        return plan->all_workloads &&
               !exposure_covers(exposure, "own_checker", NULL, NULL) &&
               !exposure_covers(exposure, "test_command", NULL, NULL) &&
               !exposure_covers(exposure, item->property, NULL, NULL);
    return !exposure_covers(exposure, item->property,
                            search ? NULL : item->workload, NULL);
}

/* Once all rows of the workload have ended, the first one that promised the
 * property goes on. */
static void
verdict_extend_workload(struct ledger_verdict *v,
                        const struct verdict_plan *plan,
                        const struct exposure_item *item)
{
    struct verdict_result *first = NULL;

    for (size_t i = 0; i < plan->row_count; i++) {
        const struct verdict_row *row = &plan->rows[i];
        struct verdict_result *r = &v->rows[i];

        if (!string_is(row->workload, item->workload) || row->skipped ||
            !row->blocking)
            continue;
        if (r->open || r->status != STATUS_PASSED)
            return;
        if (first == NULL && row->expectation == NULL &&
            exposure_trial_owes(r->trial, item->property))
            first = r;
    }
    if (first != NULL)
        first->open = verdict_has_attempts_left(first, 0);
}

static void
verdict_check_promises(struct ledger_verdict *v,
                       const struct verdict_plan *plan)
{
    CLEANUP(strings_release) struct strings named = {0};

    for (size_t i = 0; i < plan->row_count; i++)
        if (plan->rows[i].canary && v->rows[i].missed_count > 0 &&
            !v->rows[i].detected)
            exposure_distrust(&v->exposure, plan->rows[i].workload);
    FOR_EACH (item, v->exposure) {
        item->owed =
            exposure_withhold(item) || verdict_owes(&v->exposure, plan, item);
        if (!item->owed || v->status == STATUS_VIOLATION)
            continue;
        /* Longer rows do not make a duplicate visible. */
        if (!item->blocked && !string_is(item->property, EXPOSURE_DUPLICATES))
            verdict_extend_workload(v, plan, item);
        if (!plan->partial && strings_add(&named, item->property))
            gaps_add_promise(&v->gaps, item);
    }
}

/* ---- the whole ---- */

/* A doubt beside a planted bug says nothing of the system. */
static void
verdict_add_doubts(struct ledger_verdict *v, const struct verdict_plan *plan)
{
    FOR_EACH (d, v->doubts) {
        const struct verdict_row *row = verdict_row_of(plan, d->trial);
        CLEANUP_FREE char *text = NULL;

        if (d->status == STATUS_PASSED ||
            (row != NULL && row->expectation != NULL))
            continue;
        v->doubted = true;
        exposure_doubt(&v->exposure, d->trial);
        if (d->trial->purpose == PURPOSE_SEARCH)
            v->search = run_status_worst(v->search, d->status);
        if (d->trial->purpose == PURPOSE_ROW && (row == NULL || !row->blocking))
            continue;
        v->status = run_status_worst(v->status, d->status);
        text = doubts_describe(d);
        gaps_add_unproven(&v->gaps, "", text);
    }
}

static void
verdict_add_trial(struct ledger_verdict *v, const struct verdict_plan *plan,
                  const struct known *known, const struct ledger_trial *t,
                  bool counts)
{
    const struct verdict_row *row = verdict_row_of(plan, t);
    struct verdict_trial came = verdict_of_trial(t, row, known);

    if (row != NULL)
        verdict_add_to_row(&v->rows[row - plan->rows], row, t, came, counts);
    if (came.status == STATUS_VIOLATION ||
        (t->purpose == PURPOSE_REPEAT &&
         (came.status > STATUS_INFRA || doubts_of(&v->doubts, t) == NULL)))
        v->status = run_status_worst(v->status, came.status);
    if (t->purpose == PURPOSE_REPEAT && !counts)
        v->status = run_status_worst(v->status, STATUS_INSUFFICIENT);
    if (!counts || t->purpose == PURPOSE_CALIBRATION ||
        t->purpose == PURPOSE_STATES ||
        (row != NULL ? row->canary : t->purpose == PURPOSE_ROW) ||
        (came.status != STATUS_PASSED && came.status != STATUS_VIOLATION))
        return;
    v->tested = true;
    if (t->purpose == PURPOSE_SEARCH && t->alike == 0 &&
        exposure_trial_lacks(t, NULL) != NULL)
        return;
    for (size_t i = 0; i < t->fault_count; i++)
        v->faults_tested |= t->faults[i].confirmed > 0;
}

static void
verdict_compare_builds(struct ledger_verdict *v, const struct ledger *l)
{
    CLEANUP(builds_release) struct builds builds = {0};
    const struct ledger_trial *outdated = NULL;

    for (size_t i = 0; i < l->count; i++)
        if (i == 0 || l->trials[i] != l->trials[i - 1])
            builds_add(&builds, l->trials[i]);
    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];

        if (t->state != LEDGER_FINISHED || t->purpose == PURPOSE_OPTIONAL ||
            ledger_trial_is_retest(t))
            continue;
        v->counts[i] = i > 0 && t == l->trials[i - 1]
                           ? v->counts[i - 1]
                           : builds_successor(&builds, &t->build) == NULL;
        if (v->counts[i] || t->purpose == PURPOSE_CALIBRATION)
            continue;
        v->other_build_count++;
        if (outdated == NULL || ledger_trial_is_newer(t, outdated))
            outdated = t;
    }
    if (outdated != NULL)
        v->build_change = build_name_change(
            &outdated->build, builds_successor(&builds, &outdated->build));
}

void
verdict_decide(const struct ledger *l, const struct verdict_plan *plan,
               const struct known *known, struct ledger_verdict *ret)
{
    struct ledger_verdict v = {
        .rows = xcalloc(plan->row_count + 1, sizeof(*v.rows)),
        .counts = xcalloc(l->count + 1, sizeof(*v.counts)),
        .doubts = doubts_find(l, known),
        .faults_asked = plan->faults};
    bool only_canaries = plan->row_count > 0;

    verdict_compare_builds(&v, l);
    v.gaps = gaps_find(l, plan, v.counts);
    for (size_t i = 0; i < l->count; i++)
        if (l->trials[i]->state != LEDGER_STARTED)
            verdict_add_trial(&v, plan, known, l->trials[i], v.counts[i]);
    for (size_t i = 0; i < plan->row_count; i++) {
        const struct verdict_row *row = &plan->rows[i];

        v.status = run_status_worst(
            v.status,
            verdict_close_row(&v.rows[i], row, &v.doubts, plan->release));
        v.faults_asked |= row->faults && !row->canary;
        only_canaries &= row->canary && v.rows[i].status == STATUS_PASSED;
    }
    verdict_limit_extensions(&v, plan);
    v.search = verdict_search(l, known, v.counts);
    v.status = run_status_worst(v.status, v.search);
    unproven_add_gaps(&v, l, plan, known);
    verdict_sum_exposure(&v, l, plan, known);
    verdict_check_promises(&v, plan);
    verdict_add_doubts(&v, plan);
    v.outages = outages_sum_up(l, plan, known, v.counts);
    if (plan->unfinished || v.gaps.unproven || (!v.tested && !only_canaries) ||
        (v.faults_asked && !v.faults_tested))
        v.status = run_status_worst(v.status, STATUS_INSUFFICIENT);
    if (plan->strict && (suspects_fail_strict(l, plan, known) ||
                         json_array_size(v.outages.suspects) > 0))
        v.status = STATUS_VIOLATION;
    missing_reopen_rows(&v, plan);
    v.status = run_status_worst(v.status, plan->earlier);
    *ret = v;
}

void
verdict_release(struct ledger_verdict *v)
{
    doubts_release(&v->doubts);
    exposure_release(&v->exposure);
    outages_release(&v->outages);
    free(v->rows);
    free(v->counts);
    free(v->build_change);
    *v = (struct ledger_verdict){0};
}
