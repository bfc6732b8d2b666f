/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which parts count towards a pass, and names the others. */
#include "config.h"

#include <string.h>

#include "base/array.h"
#include "harness/suites/merge/merge-internal.h"

/* ---- notes ---- */

void
merge_note(struct merge *m, enum part_problem problem, const char *text,
           const char *directory)
{
    struct part_summary *s = &m->summary;

    ARRAY_GROW(s->notes, s->note_count, s->note_cap, 8);
    s->notes[s->note_count++] = (struct part_note){problem, text, directory};
    s->incomplete |= problem == PART_DAMAGED || problem == PART_FOREIGN;
}

static void
admit_note(struct merge *m, const struct merge_part *p,
           enum part_problem problem, const char *text)
{
    for (size_t i = 0; i < m->summary.note_count; i++)
        if (m->summary.notes[i].directory == p->dir &&
            m->summary.notes[i].problem == problem)
            return;
    merge_note(m, problem,
               p->part.count == 0
                   ? arena_printf(&m->arena, "a part %s", text)
                   : arena_printf(&m->arena, "part %d/%d %s", p->part.index,
                                  p->part.count, text),
               p->dir);
}

void
merge_refuse_damaged(struct merge *m, const struct merge_part *p)
{
    admit_note(m, p, PART_DAMAGED, "is damaged");
}

/* ---- the plan ---- */

/* Of two copies of one run, the more advanced comes first. */
static int
admit_compare(const void *one, const void *other)
{
    const struct merge_part *a = one, *b = other;

    if (a->part.index != b->part.index)
        return a->part.index - b->part.index;
    if (a->part.started_ns != b->part.started_ns)
        return a->part.started_ns > b->part.started_ns ? -1 : 1;
    if (a->finished != b->finished)
        return a->finished ? -1 : 1;
    if (a->spent != b->spent)
        return a->spent > b->spent ? -1 : 1;
    return strcmp(a->dir, b->dir);
}

/* Returns how many indexes have a run with this part's plan. */
static int
admit_count_votes(const struct merge *m, const struct merge_part *candidate)
{
    int votes = 0, last_index = 0;

    MERGE_EACH_PART (p, m) {
        if (p->part.index > last_index && !p->part.of_gate &&
            part_same_plan(&p->part, &candidate->part)) {
            last_index = p->part.index;
            votes++;
        }
    }
    return votes;
}

int
merge_choose_plan(struct merge *m, struct error *err)
{
    int most = -1;

    qsort(m->parts, m->part_count, sizeof(*m->parts), admit_compare);
    MERGE_EACH_PART (p, m) {
        int votes;

        if (p->part.count == 0 || (m->model != NULL && m->model->finished &&
                                   part_same_plan(&p->part, &m->model->part)))
            continue;
        votes = admit_count_votes(m, p);
        if (m->model == NULL || votes > most ||
            (votes == most && p->finished && !m->model->finished)) {
            m->model = p;
            most = votes;
        }
    }
    if (m->model == NULL)
        return error_set(err, ERROR_CONFIG,
                         "%s: the part is damaged, or of a later release",
                         m->parts[0].dir);
    /* A model without settings would agree with parts that contradict each
     * other. */
    MERGE_EACH_PART (p, m) {
        if (m->model->part.settings.hex[0] == '\0' &&
            p->part.settings.hex[0] != '\0' &&
            part_same_plan(&p->part, &m->model->part))
            m->model = p;
    }
    m->summary.count = m->model->part.count;
    return 0;
}

/* ---- one part ---- */

/* Returns a suite or scenario file that differs between two gates, or NULL. */
static const char *
admit_changed_source(const struct gate_state *a, const struct gate_state *b)
{
    if (a != NULL && b != NULL)
        FOR_EACH (one, a->plan.sources)
            FOR_EACH (other, b->plan.sources)
                if (string_is(one->name, other->name) &&
                    !string_is(one->text, other->text ?: ""))
                    return one->name;
    return NULL;
}

/* Returns how the part differs from the model, or NULL. */
static const char *
admit_why_foreign(struct merge *m, const struct merge_part *p)
{
    const char *file;

    if (p->is_gate != m->model->is_gate)
        return p->is_gate ? "is of a gate; merge gates and hunts apart"
                          : "is of a hunt; merge gates and hunts apart";
    if (p->part.count != m->summary.count)
        return arena_printf(&m->arena, "is not one of %d parts",
                            m->summary.count);
    if (part_same_plan(&p->part, &m->model->part))
        return NULL;
    file = admit_changed_source(p->gate, m->model->gate);
    return file != NULL
               ? arena_printf(&m->arena, "has another version of %s", file)
               : "has another system, suite, option or release of Ordeal";
}

static bool
admit_ran_its_share(const struct merge_part *p)
{
    if (p->gate != NULL)
        FOR_EACH (row, p->gate->rows)
            if (!gate_outcome_is(row->outcome, STATUS_PASSED) &&
                !gate_outcome_is(row->outcome, STATUS_VIOLATION))
                return false;
    return p->covers;
}

/* Returns the latest of the runs of this part that were admitted before it, or
 * NULL. '*ret_is_copy': one of them is the same run, and counts. */
static const struct merge_part *
admit_find_latest(const struct merge *m, const struct merge_part *p,
                  bool *ret_is_copy)
{
    const struct merge_part *latest = NULL;

    *ret_is_copy = false;
    for (const struct merge_part *q = p;
         q > m->parts && q[-1].part.index == p->part.index;) {
        q--;
        latest = q->admitted ? q : latest;
        *ret_is_copy |= q->counts && strcmp(q->part.id, p->part.id) == 0;
    }
    return latest;
}

static void
admit_run(struct merge *m, struct merge_part *p)
{
    bool is_copy;
    const struct merge_part *latest = admit_find_latest(m, p, &is_copy);

    /* An earlier pass must not fill in for what the latest run failed to do. */
    if (latest != NULL && !is_copy && !admit_ran_its_share(latest)) {
        admit_note(
            m, p, PART_DOUBLED,
            "is doubled, and its earlier run counts only for its findings");
        return;
    }
    if (latest != NULL)
        admit_note(m, p, PART_DOUBLED, "is doubled");
    if (is_copy)
        return;
    p->counts = true;
    if (!p->finished)
        admit_note(m, p, PART_UNFINISHED,
                   latest == NULL ? "is unfinished"
                                  : "has an unfinished earlier run");
    else if (p->no_verdict != NULL)
        admit_note(
            m, p, PART_NO_VERDICT,
            arena_printf(&m->arena, "has no verdict (%s)", p->no_verdict));
    else
        p->covers = true;
}

void
merge_admit(struct merge *m, struct merge_part *p, bool damaged)
{
    const char *foreign = admit_why_foreign(m, p);

    if (m->model->is_gate && p->part.of_gate)
        return; /* its gate has these trials too, unless that was killed */
    p->admitted = foreign == NULL;
    if (p->part.count == 0)
        admit_note(m, p, PART_DAMAGED, "is damaged, or of a later release");
    else if (foreign != NULL)
        admit_note(m, p, PART_FOREIGN, foreign);
    else if (damaged)
        merge_refuse_damaged(m, p);
    else
        admit_run(m, p);
}

/* ---- all parts ---- */

static void
admit_check_build(struct merge *m, struct merge_part *p,
                  const struct builds *newest)
{
    for (size_t i = 0; i < p->builds.count; i++) {
        const struct build *own = &p->builds.subjects[i].build;
        const struct build *successor = builds_successor(newest, own);
        CLEANUP_FREE char *change = NULL;

        if (successor == NULL)
            continue;
        change = build_name_change(own, successor);
        p->covers = false;
        admit_note(m, p, PART_OTHER_BUILD,
                   arena_printf(&m->arena,
                                "tested another build of the system (%s)",
                                change));
    }
}

static void
admit_note_missing(struct merge *m, int first, int last)
{
    if (first > last)
        return;
    merge_note(m, PART_MISSING,
               first == last
                   ? arena_printf(&m->arena, "part %d/%d is missing", first,
                                  m->summary.count)
                   : arena_printf(&m->arena, "parts %d to %d of %d are missing",
                                  first, last, m->summary.count),
               NULL);
}

void
merge_check_complete(struct merge *m)
{
    CLEANUP(builds_release) struct builds newest = {0};
    int last_present = 0, covered = 0;

    for (size_t i = 0; i < m->build_records.count; i++)
        builds_add(&newest, m->build_records.trials[i]);
    MERGE_EACH_PART (p, m) {
        admit_check_build(m, p, &newest);
    }
    MERGE_EACH_PART (p, m) {
        if (p->part.count != m->summary.count ||
            p->is_gate != m->model->is_gate)
            continue;
        admit_note_missing(m, last_present + 1, p->part.index - 1);
        last_present = p->part.index;
        covered += p->covers && p->part.index == covered + 1;
    }
    admit_note_missing(m, last_present + 1, m->summary.count);
    m->summary.incomplete |= covered < m->summary.count;
}
