/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Adds each trial of the ledger to the state, once: the state's cursor is saved
 * together with its sums. The sources then learn from the trial.
 */
#include "config.h"

#include <string.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/log-template.h"
#include "harness/suites/hunt/hunt-internal.h"

#define HUNT_ERRORS_MAX 64
/* Reasons that agree in so many bytes have the same cause. */
#define HUNT_CAUSE_BYTES 60

struct hunt_problem *
hunt_add_problem(struct hunt_state *s, const struct hunt_problem *problem)
{
    struct hunt_problem *added;

    FOR_EACH (old, s->problems) {
        if (old->status == problem->status &&
            string_is(old->cause, problem->cause)) {
            old->count += problem->count;
            return NULL;
        }
    }
    if (s->problems.count >= HUNT_PROBLEMS_MAX)
        return NULL;
    added = LIST_NEW(s->problems);
    *added = (struct hunt_problem){.status = problem->status,
                                   .cause = xstrdup_or_null(problem->cause),
                                   .text = xstrdup_or_null(problem->text),
                                   .count = problem->count};
    return added;
}

static const char *
hunt_reason_of(const struct ledger_trial *t, enum run_status status)
{
    for (size_t i = 0; i < t->reason_count; i++)
        if (t->reasons[i].status == status)
            return t->reasons[i].text;
    return "";
}

static void
hunt_count_problem(struct hunt *h, const struct hunt_trial *t,
                   enum run_status status)
{
    CLEANUP_FREE char *text = xstrdup(hunt_reason_of(t->record, status));
    char cause[LOG_TEMPLATE_MAX];
    struct hunt_problem *added;

    log_template(text, strnlen(text, HUNT_CAUSE_BYTES), cause);
    added = hunt_add_problem(&h->state, &(struct hunt_problem){.status = status,
                                                               .cause = cause,
                                                               .text = text,
                                                               .count = 1});
    if (added != NULL && t->bundle.dir != NULL)
        hunt_assign_place(h, t->bundle.dir, "no-verdict", &added->bundle);
}

static void
hunt_count_coverage(struct hunt_state *s, const struct hunt_trial *t)
{
    const struct ledger_trial *r = t->record;

    if (r->workload != NULL && r->purpose == PURPOSE_SEARCH)
        counts_add(&s->workloads, r->workload, 1);
    for (size_t i = 1; i < t->bundle.manifest.workloads.count; i++)
        counts_add(&s->workloads, t->bundle.manifest.workloads.items[i]->name,
                   1);
    s->operations += r->operations;
    for (size_t i = 0; i < r->fault_count; i++)
        if (r->faults[i].confirmed > 0)
            counts_add(&s->faults, r->faults[i].kind, r->faults[i].confirmed);
    counts_add_all(&s->sometimes, &t->bundle.manifest.sometimes);
    FOR_EACH (error, t->bundle.manifest.errors) {
        bool listed =
            DICT_PUT_UP_TO(s->errors, error->name, HUNT_ERRORS_MAX) != NULL;

        counts_add(&s->errors, listed ? error->name : "(other)", error->value);
    }
}

/* A calibration or an interrupted trial counts only if it has a finding. */
static void
hunt_count_trial(struct hunt *h, const struct ledger_trial *record,
                 struct draft *draft)
{
    enum run_status status = verdict_of_trial(record, NULL, &h->known).status;
    bool found = ledger_trial_violates(record);
    bool whole =
        record->purpose == PURPOSE_SEARCH && record->state == LEDGER_FINISHED;
    struct hunt_trial t = {
        .record = record, .status = status, .draft = whole ? draft : NULL};

    sources_ended(h, record, draft);
    if (!whole && !found)
        return;
    trial_bundle_load(&t.bundle, record->bundle);
    h->state.trial_count++;
    counts_add(&h->state.trials,
               run_status_name(found ? STATUS_VIOLATION : status), 1);
    /* The history of a crash state was counted with its recording. */
    if (record->purpose != PURPOSE_STATES)
        hunt_count_coverage(&h->state, &t);
    if (t.draft != NULL && status == STATUS_VIOLATION)
        string_set(&t.draft->failed_workload, record->workload);
    if (sources_learn(h, &t))
        h->state.events.last_new_trial = h->state.trial_count;
    if (found)
        hunt_regroup(h, &t);
    if (found && t.bundle.dir != NULL)
        hunt_keep_variant(h, record);
    if (whole && status != STATUS_PASSED && status != STATUS_VIOLATION) {
        hunt_count_problem(h, &t, status);
        h->void_streak++;
    } else {
        h->void_streak = 0;
    }
    trial_bundle_release(&t.bundle);
}

/* Returns the next trial that has ended and is not counted yet, or NULL. */
static const struct ledger_trial *
hunt_advance_cursor(struct hunt_cursor *c, const struct ledger *l)
{
    for (; (size_t)c->read < l->count; c->read++)
        strings_append(&c->open, l->trials[c->read]->id);
    c->read = (int64_t)l->count; /* a damaged ledger may have lost records */
    for (size_t i = 0; i < c->open.count; i++) {
        const struct ledger_trial *t = ledger_find(l, c->open.items[i]);

        if (t != NULL && t->state != LEDGER_STARTED) {
            free(list_remove(&c->open.list, i));
            return t;
        }
    }
    return NULL;
}

void
hunt_count_trials(struct hunt *h, const struct lane *lane)
{
    CLEANUP(strings_release) struct strings bundles = {0};
    size_t finding_count = h->state.findings.count;
    const struct ledger_trial *t;

    hunt_track(h, TRACK_TRIALS);
    while ((t = hunt_advance_cursor(h->state.ledger, &h->pool.ledger)) !=
           NULL) {
        hunt_count_trial(h, t,
                         lane != NULL && lane->trial == t ? lane->ctx : NULL);
        if (t->bundle == NULL)
            continue;
        hunt_keep_suspects(h, t);
        /* The error of a calibration that failed names its bundle. */
        if (t->purpose != PURPOSE_CALIBRATION || ledger_trial_violates(t) ||
            hunt_place_of(h, t->bundle) != NULL)
            strings_append(&bundles, t->bundle);
    }
    hunt_prune_recordings(h, false);
    hunt_save(h);
    if (h->state.findings.count != finding_count)
        hunt_track(h, TRACK_ALL);
    FOR_EACH (bundle, bundles)
        hunt_move_to_place(h, bundle);
}

/* Older releases left bundles that no record names. They noted the last one
 * that they had counted. */
static void
hunt_record_leftover(struct hunt *h, const char *bundle)
{
    CLEANUP(arena_release) struct arena a = {0};
    const struct ledger *l = &h->pool.ledger;
    struct ledger_trial t = {.purpose = PURPOSE_SEARCH, .bundle = bundle};
    CLEANUP(manifest_release) struct manifest manifest = {0};

    for (size_t i = 0; i < l->count; i++)
        if (groups_same_bundle(l->trials[i]->bundle, bundle))
            return;
    if (string_is(h->state.last_run, basename(bundle)))
        return;
    manifest = manifest_load(bundle);
    ledger_trial_read(&t, &manifest, &a);
    t.state = t.status == STATUS_PASSED ? LEDGER_FINISHED : LEDGER_INTERRUPTED;
    pool_record(&h->pool, &t);
}

static void
hunt_each_leftover(struct hunt *h, void (*visit)(struct hunt *, const char *))
{
    static const char *const patterns[] = {
        SWARM_SCENARIO_ID "/2*/" BUNDLE_MANIFEST,
        CALIBRATION_DIR "/*/2*/" BUNDLE_MANIFEST};
    glob_t found;

    for (size_t k = 0; k < ARRAY_LEN(patterns); k++) {
        if (dir_glob(h->pool.dir, patterns[k], &found) != 0)
            continue;
        for (size_t i = 0; i < found.gl_pathc; i++) {
            *strrchr(found.gl_pathv[i], '/') = '\0';
            visit(h, found.gl_pathv[i]);
        }
        globfree(&found);
    }
}

void
hunt_count_leftovers(struct hunt *h)
{
    hunt_each_leftover(h, hunt_record_leftover);
    hunt_count_trials(h, NULL);
    hunt_each_leftover(h, hunt_move_to_place);
}
