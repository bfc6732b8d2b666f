/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Joins the parts' ledgers, with a few in memory at a time.
 *
 * Most trials of a search pass and show nothing. One record, with their number
 * as "alike", stands for each series of them on one build. Of a part
 * that does not count, only the violations are written.
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "harness/suites/merge/read-ahead.h"
#include "harness/suites/rows/results.h"

struct subject_alias {
    const char *name, *shared;
};

struct joint {
    struct merge *merge;
    FILE *file;
    struct ledger format;  /* knows which hashes the file has */
    struct counts routine; /* the signatures that the file has as routine */

    /* Of the current part. */
    struct merge_part *part;
    struct ledger ledger;
    DICT_OF(struct subject_alias) subjects;
    struct ledger_trial series; /* its faults and properties are allocated */
    size_t fault_cap, property_cap;
};

static void
trials_note_violations(struct joint *j, const struct ledger_trial *t)
{
    struct merge_part *p = j->part;

    for (size_t i = 0; i < t->finding_count; i++) {
        if (t->findings[i].excused)
            continue;
        ARRAY_GROW(p->violations, p->violation_count, p->violation_cap, 4);
        p->violations[p->violation_count++] = (struct merge_violation){
            .signature =
                arena_strdup(&j->merge->arena, t->findings[i].signature),
            .run = arena_strdup(&j->merge->arena, basename(t->bundle))};
    }
}

/* An error is routine if any one trial says so, so only the first need say it.
 */
static bool
trials_is_old_routine(const struct joint *j, const struct ledger_suspect *s)
{
    return s->routine && counts_get(&j->routine, s->signature) > 0;
}

static void
trials_write(struct joint *j, const struct ledger_trial *from)
{
    struct ledger_trial t = *from;
    CLEANUP_FREE char *line = NULL;

    t.suspects = arena_alloc(&j->ledger.arena,
                             (t.suspect_count + 1) * sizeof(*t.suspects));
    t.suspect_count = 0;
    for (size_t i = 0; i < from->suspect_count; i++) {
        const struct ledger_suspect *s = &from->suspects[i];

        if (!trials_is_old_routine(j, s))
            t.suspects[t.suspect_count++] = *s;
        if (s->routine)
            counts_add(&j->routine, s->signature, 1);
    }
    /* A hunt moves or removes the bundle of each trial that it has seen end. */
    if ((t.purpose != PURPOSE_SEARCH && t.purpose != PURPOSE_OPTIONAL) ||
        !j->part->covers)
        t.bundle = leftovers_locate(j->part->dir, t.bundle, &j->ledger.arena);
    if (t.bundle != NULL && !j->part->covers)
        trials_note_violations(j, &t);
    if (!j->part->is_gate) {
        t.stem = t.scenario = t.seed = NULL;
        t.pid = t.start_ticks = t.offset = 0;
    }
    line = ledger_format(&j->format, &t, NULL);
    fprintf(j->file, "%s\n", line);
}

/* ---- a part that does not count ---- */

/* A part without its state is assumed to have the rows of the model. */
static bool
trials_may_be_expected(const struct joint *j, const struct ledger_trial *t)
{
    const struct gate_state *model = j->merge->model->gate;
    CLEANUP_FREE char *number = xasprintf("%" PRId64, t->row);

    return j->part->gate == NULL && model != NULL &&
           counts_get(&model->plan.share.expecting, number) > 0;
}

/* Its rows may not be the merge's, so its trials become those of a search. */
static void
trials_add_violations(struct joint *j)
{
    CLEANUP(gate_verdict_plan_release) struct gate_verdict_plan own = {0};

    if (j->part->gate != NULL)
        own = gate_verdict_plan(j->part->gate);
    for (size_t i = 0; i < j->ledger.count; i++) {
        const struct ledger_trial *from = j->ledger.trials[i];
        struct ledger_trial t = *from;

        t.purpose = PURPOSE_SEARCH;
        t.state = LEDGER_INTERRUPTED;
        t.status = STATUS_VIOLATION;
        t.build = (struct build){0};
        t.findings = arena_alloc(&j->ledger.arena,
                                 (t.finding_count + 1) * sizeof(*t.findings));
        t.finding_count = t.reason_count = 0;
        for (size_t k = 0; k < from->finding_count; k++)
            if (verdict_finding_counts(verdict_row_of(&own.plan, from), from,
                                       &from->findings[k]))
                t.findings[t.finding_count++] = from->findings[k];
        if (t.finding_count > 0 && !trials_may_be_expected(j, from))
            trials_write(j, &t);
    }
}

/* ---- builds ---- */

/* A trial's subject depends on the checkout's path. Returns one that does not.
 */
static const char *
trials_shared_subject(struct joint *j, const struct ledger_trial *t)
{
    const struct gate_state *gate = j->part->gate;
    const struct gate_row *row =
        gate == NULL ? NULL : gate_state_row(gate, t->row);

    /* A hunt has one system, but a workload may configure it in its own way. */
    if (gate == NULL)
        return j->subjects.count == 1 ? LEDGER_GIVEN_SYSTEM : t->workload ?: "";
    if (row == NULL || gate->plan.target.system != NULL)
        return t->build.subject;
    return gate_row_subject(row, &j->ledger.arena) ?: t->build.subject;
}

static const char *
trials_map_subject(struct joint *j, const struct ledger_trial *t)
{
    struct subject_alias *alias;

    if (t->build.subject == NULL)
        return NULL;
    alias = DICT_PUT(j->subjects, t->build.subject);
    if (alias->shared == NULL)
        alias->shared = trials_shared_subject(j, t);
    return alias->shared;
}

/* Keeps a build of the part beyond its ledger. */
static void
trials_keep_build(struct joint *j, const char *id, int64_t started_ns,
                  struct build build)
{
    struct ledger *kept = &j->merge->build_records;
    const struct ledger_trial record = {.id = id,
                                        .purpose = PURPOSE_BUILD,
                                        .state = LEDGER_INTERRUPTED,
                                        .started_ns = MAX(started_ns, 0),
                                        .build = build};

    if (ledger_find(kept, id) != NULL ||
        ledger_append(kept, &record, NULL, &(struct error){0}) == 0)
        builds_add(&j->part->builds, ledger_find(kept, id));
}

static void
trials_keep_newest_builds(struct joint *j)
{
    CLEANUP(builds_release) struct builds own = {0};

    for (size_t i = 0; i < j->ledger.count; i++)
        builds_add(&own, j->ledger.trials[i]);
    for (size_t i = 0; i < own.count; i++)
        for (enum build_part part = 0; part < BUILD_PART_COUNT; part++) {
            const struct ledger_trial *t = own.subjects[i].sources[part];
            struct build build;

            if (t == NULL)
                continue;
            build = t->build;
            build.subject = trials_map_subject(j, t);
            trials_keep_build(j, t->id, t->started_ns, build);
        }
}

/* Checkouts are compared with one another, as subjects of their own. */
static void
trials_keep_checkouts(struct joint *j)
{
    const struct part *part = &j->part->part;
    struct arena *a = &j->ledger.arena;

    FOR_EACH (one, j->part->gate->plan.share.systems) {
        struct build build = build_from_fingerprint(one->text, a);

        build.subject = arena_printf(a, "checkout %s", one->name);
        trials_keep_build(
            j, arena_printf(a, "%d %s %s", part->index, part->id, one->name),
            part->started_ns, build);
    }
}

/* ---- series of passed trials ---- */

static bool
trials_is_uneventful(const struct joint *j, const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->suspect_count; i++)
        if (!trials_is_old_routine(j, &t->suspects[i]))
            return false;
    return t->purpose == PURPOSE_SEARCH && t->state == LEDGER_FINISHED &&
           t->status == STATUS_PASSED && t->finding_count == 0 &&
           t->repeats == NULL && t->reason_count == 0 &&
           exposure_trial_lacks(t, NULL) == NULL;
}

static bool
trials_same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* Equal records, which is more than builds that do not differ. */
static bool
trials_same_record(const struct build *a, const struct build *b)
{
    for (enum build_part part = 0; part < BUILD_PART_COUNT; part++)
        if (!trials_same_text(a->parts[part], b->parts[part]))
            return false;
    return trials_same_text(a->subject, b->subject);
}

static void
trials_end_series(struct joint *j)
{
    if (j->series.alike > 0)
        trials_write(j, &j->series);
    j->series = (struct ledger_trial){.faults = j->series.faults,
                                      .properties = j->series.properties};
}

/* A series lists each kind of fault once for each way in which it hit. */
static void
trials_add_fault(struct joint *j, const struct ledger_fault *f)
{
    struct ledger_trial *s = &j->series;

    for (size_t i = 0; i < s->fault_count; i++) {
        const struct ledger_fault *old = &s->faults[i];

        if (old->primary == f->primary &&
            (old->confirmed > 0) == (f->confirmed > 0) &&
            trials_same_text(old->kind, f->kind) &&
            trials_same_text(old->role, f->role))
            return;
    }
    ARRAY_GROW(s->faults, s->fault_count, j->fault_cap, 8);
    s->faults[s->fault_count++] = *f;
}

/* A series sums up the opportunities of each workload. */
static void
trials_add_property(struct joint *j, const char *workload,
                    const struct ledger_property *p)
{
    struct ledger_trial *s = &j->series;

    for (size_t i = 0; i < s->property_count; i++) {
        struct ledger_property *sum = &s->properties[i];

        if (sum->state != p->state || sum->promised != p->promised ||
            sum->blocked != p->blocked ||
            !string_is(sum->property, p->property) ||
            !trials_same_text(sum->workload, workload))
            continue;
        for (size_t k = sum->untested_for.count; k-- > 0;)
            if (!ledger_counts_have(&p->untested_for,
                                    sum->untested_for.items[k].name))
                sum->untested_for.items[k] =
                    sum->untested_for.items[--sum->untested_for.count];
        sum->opportunities += p->opportunities;
        obligations_add(&sum->obligations, &p->obligations);
        for (size_t k = 0; k < p->triggers.count; k++)
            ledger_triggers_add(&sum->triggers, &p->triggers.items[k],
                                &j->ledger.arena);
        for (size_t k = 0; k < p->by_class.count; k++)
            ledger_counts_add(&sum->by_class, p->by_class.items[k].name,
                              p->by_class.items[k].value, &j->ledger.arena);
        return;
    }
    ARRAY_GROW(s->properties, s->property_count, j->property_cap, 8);
    s->properties[s->property_count] = *p;
    s->properties[s->property_count++].workload = workload;
}

/* Trials come in the order of their starts, so the series looks like its last.
 */
static void
trials_extend_series(struct joint *j, const struct ledger_trial *t)
{
    struct ledger_trial before;

    if (!trials_same_record(&j->series.build, &t->build))
        trials_end_series(j);
    before = j->series;
    j->series = *t;
    j->series.bundle = NULL;
    j->series.alike = before.alike + 1;
    j->series.ended_ns = MAX(before.ended_ns, t->ended_ns);
    j->series.faults = before.faults;
    j->series.fault_count = before.fault_count;
    for (size_t i = 0; i < t->fault_count; i++)
        trials_add_fault(j, &t->faults[i]);
    j->series.properties = before.properties;
    j->series.property_count = before.property_count;
    for (size_t i = 0; i < t->property_count; i++)
        trials_add_property(j, t->properties[i].workload ?: t->workload,
                            &t->properties[i]);
}

/* ---- all parts ---- */

static void
trials_add_all(struct joint *j)
{
    for (size_t i = 0; i < j->ledger.count; i++) {
        struct ledger_trial t = *j->ledger.trials[i];

        t.build.subject = trials_map_subject(j, &t);
        if (trials_is_uneventful(j, &t))
            trials_extend_series(j, &t);
        else
            trials_write(j, &t);
    }
    trials_end_series(j);
    trials_keep_newest_builds(j);
    if (j->part->gate != NULL)
        trials_keep_checkouts(j);
}

int
merge_trials(struct merge *m, struct error *err)
{
    const char *path = arena_printf(&m->arena, "%s/" LEDGER_FILE, m->dir);
    struct joint j = {.merge = m, .file = fopen(path, "we")};
    struct read_ahead ledgers = {.merge = m};
    bool failed;

    if (j.file == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    MERGE_EACH_PART (p, m) {
        const struct digest digest = read_ahead_next(&ledgers, &j.ledger);

        j.part = p;
        merge_admit(m, p, !merge_part_settle(p, &j.ledger, digest));
        if (p->counts)
            trials_add_all(&j);
        else
            trials_add_violations(&j);
        dict_release(&j.subjects.dict);
        ledger_release(&j.ledger);
    }
    free(j.series.faults);
    free(j.series.properties);
    counts_release(&j.routine);
    ledger_release(&j.format);
    failed = ferror(j.file);
    if (fclose(j.file) != 0 || failed)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    return 0;
}
