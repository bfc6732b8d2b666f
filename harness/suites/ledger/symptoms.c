/* SPDX-License-Identifier: Apache-2.0 */
/* The rules are those of symptoms.h. */
#include "config.h"

#include <string.h>

#include "analyzer/anomaly.h"
#include "analyzer/checkers.h"
#include "base/compare.h"
#include "base/faults/fault-traits.h"
#include "harness/suites/ledger/groups.h"
#include "harness/suites/ledger/kinship.h"
#include "harness/suites/ledger/symptoms.h"

struct sighting {
    const struct ledger_trial *trial;
    const struct ledger_finding *finding;
    struct strings faults; /* the kinds that came before it */
};

struct sighting_list {
    LIST_OF(struct sighting);
};

struct symptom {
    const char *name;             /* its signature */
    const struct sighting *first; /* in time */
    struct sighting_list seen;
    struct counts runs, scenarios, retests; /* sets of names */
    struct strings cause;
    const struct symptom *family; /* the same for all of one bug */
};

struct symptoms {
    DICT_OF(struct symptom);
};

/* The rows of a shared run have a record each. */
static const char *
symptoms_run_of(const struct ledger_trial *t)
{
    return t->share != NULL && t->stem != NULL ? t->stem : t->id;
}

/* ---- causes ---- */

static bool
symptoms_have_harm(const struct strings *kinds, const char *harm)
{
    FOR_EACH (kind, *kinds)
        if (fault_can_replace(kind, harm))
            return true;
    return false;
}

/* Returns the harms that all sightings had, without those that others imply. */
static struct strings
symptoms_find_cause(const struct sighting_list *seen)
{
    CLEANUP(strings_release) struct strings harms = {0}, common = {0};
    struct strings cause = {0};

    FOR_EACH (one, *seen)
        FOR_EACH (kind, one->faults)
            strings_add(&harms, fault_harm(kind));
    FOR_EACH (harm, harms) {
        bool always = true;

        FOR_EACH (one, *seen)
            always &= symptoms_have_harm(&one->faults, harm);
        if (always)
            strings_append(&common, harm);
    }
    FOR_EACH (harm, common) {
        bool implied = false;

        FOR_EACH (other, common)
            implied |= other != harm && fault_can_replace(other, harm);
        if (!implied)
            strings_append(&cause, harm);
    }
    return cause;
}

static bool
symptom_needs(const struct symptom *s, enum fault_trait trait)
{
    FOR_EACH (harm, s->cause)
        if (fault_has(harm, trait))
            return true;
    return false;
}

static const char *
symptom_anomaly(const struct symptom *s)
{
    return s->first->finding->anomaly;
}

static bool
symptom_is_loss(const struct symptom *s)
{
    return string_is(symptom_anomaly(s), anomaly_info(FOUND_LOST)->name) &&
           symptom_needs(s, FAULT_RESTARTS);
}

/* An unknown time comes last. */
static int
symptoms_compare_sightings(const struct sighting *a, const struct sighting *b)
{
    return COMPARE(a->trial->started_ns, b->trial->started_ns)
               ?: COMPARE(a->finding->time_ns ?: INT64_MAX,
                          b->finding->time_ns ?: INT64_MAX);
}

/* ---- collecting ---- */

static void
symptoms_add(struct symptoms *all, const struct ledger_trial *t,
             const struct ledger_finding *f)
{
    struct symptom *s = DICT_PUT(*all, f->signature);
    struct sighting *one = LIST_NEW(s->seen);

    *one = (struct sighting){.trial = t, .finding = f};
    for (size_t i = 0; i < t->fault_count; i++)
        if (ledger_fault_precedes(&t->faults[i], f) &&
            !fault_has(t->faults[i].kind, FAULT_DOES_NOTHING))
            strings_add(&one->faults, t->faults[i].kind);
    if (s->first == NULL || symptoms_compare_sightings(one, s->first) < 0)
        s->first = one;
    s->family = s;
    counts_add(&s->runs, symptoms_run_of(t), 1);
    counts_add(&s->scenarios, t->scenario ?: t->id, 1);
    if (ledger_trial_is_retest(t))
        counts_add(&s->retests, t->scenario ?: t->id, 1);
}

static void
symptoms_add_trial(struct symptoms *all, const struct ledger_trial *t,
                   const struct verdict_row *row, const struct known *known)
{
    LIST_OF(const struct ledger_finding) fresh = {0};
    bool crashed = false;

    for (size_t i = 0; i < t->finding_count; i++)
        if (verdict_finding_counts(row, t, &t->findings[i]) &&
            known_find(known, t, &t->findings[i]).fit != KNOWN_ACCEPTED)
            crashed |= finding_is_crash(LIST_ADD(fresh, &t->findings[i]));
    FOR_EACH (f, fresh)
        if (!crashed || !checker_is(f->checker, CHECKER_OUTAGE))
            symptoms_add(all, t, f);
    list_release(&fresh.list);
}

static void
symptoms_release(struct symptoms *all)
{
    FOR_EACH (s, *all) {
        FOR_EACH (one, s->seen) {
            strings_release(&one->faults);
            free(one);
        }
        list_release(&s->seen.list);
        counts_release(&s->runs);
        counts_release(&s->scenarios);
        counts_release(&s->retests);
        strings_release(&s->cause);
    }
    dict_release(&all->dict);
}

/* ---- rules 1 to 3 ---- */

static bool
symptoms_meet(const struct counts *a, const struct counts *b)
{
    FOR_EACH (one, *a)
        if (counts_get(b, one->name) > 0)
            return true;
    return false;
}

/* Rules 1 and 2, as seen from 'a'. */
static bool
symptom_attracts(const struct symptom *a, const struct symptom *b)
{
    if (symptoms_meet(&a->runs, &b->runs) ||
        symptoms_meet(&a->retests, &b->scenarios))
        return true;
    if (a->cause.count != 1)
        return false;
    if (symptom_needs(a, FAULT_CUTS_POWER) &&
        symptom_needs(b, FAULT_CUTS_POWER) &&
        checker_is(a->first->finding->checker, CHECKER_DATA) &&
        checker_is(b->first->finding->checker, CHECKER_DATA))
        return true;
    return strings_compare(&a->cause, &b->cause) == 0 &&
           kinship_is_symptom(symptom_anomaly(a), &a->cause,
                              symptom_anomaly(b));
}

/* Returns whether a single run has shown 'b', and 'a' before it. A bug that
 * needs no fault may have such a rare symptom in any row. */
static bool
symptom_follows_once(const struct symptom *b, const struct symptom *a)
{
    FOR_EACH (one, a->seen)
        if (b->runs.count == 1 && !symptom_is_loss(b) &&
            counts_get(&b->runs, symptoms_run_of(one->trial)) > 0 &&
            symptoms_compare_sightings(one, b->first) <= 0)
            return true;
    return false;
}

/* Rule 3: returns whether 'a' has occurred without any cause of 'b'. */
static bool
symptom_is_apart(const struct symptom *a, const struct symptom *b)
{
    /* The runs with 'b' may just not have had the lesser harm. */
    bool less_suffices =
        !symptom_is_loss(b) ||
        kinship_is_symptom(symptom_anomaly(b), &b->cause, symptom_anomaly(a));

    FOR_EACH (one, a->seen) {
        bool related = b->cause.count == 0 ||
                       (one->faults.count == 0 && symptom_follows_once(b, a));

        FOR_EACH (harm, b->cause)
            FOR_EACH (kind, one->faults)
                related |= fault_can_replace(kind, harm) ||
                           (less_suffices && fault_can_replace(harm, kind));
        if (!related)
            return true;
    }
    return false;
}

static bool
symptoms_may_join(const struct symptoms *all, const struct symptom *family,
                  const struct symptom *other)
{
    FOR_EACH (a, *all)
        if (a->family == family)
            FOR_EACH (b, *all)
                if (b->family == other &&
                    (symptom_is_apart(a, b) || symptom_is_apart(b, a)))
                    return false;
    return true;
}

/* Returns whether 'b' is only another spelling of the family of 'a'. */
static bool
symptoms_are_alike(const struct symptoms *all, const struct symptom *a,
                   const struct symptom *b)
{
    CLEANUP(strings_release) struct strings family = {0};

    if (string_is(b->first->finding->former, a->name))
        return true;
    if (!finding_is_crash(b->first->finding))
        return false;
    FOR_EACH (s, *all)
        if (s->family == a->family)
            strings_append(&family, s->name);
    return kinship_of_shapes(b->name, &family);
}

static void
symptoms_join(struct symptoms *all, const struct symptom *a,
              const struct symptom *b)
{
    const struct symptom *gone = b->family;

    if (a->family == gone ||
        (!symptoms_are_alike(all, a, b) &&
         !((symptom_attracts(a, b) || symptom_attracts(b, a)) &&
           symptoms_may_join(all, a->family, gone))))
        return;
    FOR_EACH (s, *all)
        if (s->family == gone)
            s->family = a->family;
}

/* ---- the whole ---- */

/* Rule 4. */
static int
symptoms_compare(const void *left, const void *right)
{
    const struct symptom *a = *(struct symptom *const *)left;
    const struct symptom *b = *(struct symptom *const *)right;
    int later = checker_is(a->first->finding->checker, CHECKER_OUTAGE) -
                checker_is(b->first->finding->checker, CHECKER_OUTAGE);

    return later
               ?: symptom_is_loss(b) - symptom_is_loss(a)
               ?: symptoms_compare_sightings(a->first, b->first)
               ?: strcmp(a->name, b->name);
}

static void
symptoms_add_bug(struct symptom_bugs *bugs, struct symptom *const *sorted,
                 const struct symptom *family)
{
    struct symptom_bug *bug = LIST_NEW(*bugs);
    struct sighting_list seen = {0};

    for (; *sorted != NULL; sorted++) {
        if ((*sorted)->family != family)
            continue;
        strings_append(&bug->signatures, (*sorted)->name);
        FOR_EACH (one, (*sorted)->seen)
            LIST_ADD(seen, one);
    }
    bug->cause = symptoms_find_cause(&seen);
    list_release(&seen.list);
}

struct symptom_bugs
symptoms_group(const struct ledger *l, const struct verdict_plan *plan,
               const struct known *known)
{
    CLEANUP(symptoms_release) struct symptoms all = {0};
    LIST_OF(struct symptom) sorted = {0};
    struct symptom_bugs bugs = {0};

    for (size_t i = 0; i < l->count; i++)
        if (l->trials[i]->purpose != PURPOSE_SEARCH)
            symptoms_add_trial(&all, l->trials[i],
                               verdict_row_of(plan, l->trials[i]), known);
    FOR_EACH (s, all)
        LIST_ADD(sorted, s)->cause = symptoms_find_cause(&s->seen);
    list_sort(&sorted.list, symptoms_compare);
    FOR_EACH (a, sorted)
        FOR_EACH (b, sorted)
            symptoms_join(&all, a, b);
    FOR_EACH (s, sorted)
        if (s->family == s)
            symptoms_add_bug(&bugs, sorted.items, s);
    list_release(&sorted.list);
    return bugs;
}

void
symptom_bugs_release(struct symptom_bugs *all)
{
    FOR_EACH (bug, *all) {
        strings_release(&bug->signatures);
        strings_release(&bug->cause);
        free(bug);
    }
    list_release(&all->list);
}

static bool
symptoms_trial_has_cause(const struct ledger_trial *t,
                         const struct strings *cause)
{
    CLEANUP(strings_release) struct strings kinds = {0};

    for (size_t i = 0; i < t->fault_count; i++)
        strings_add(&kinds, t->faults[i].kind);
    FOR_EACH (harm, *cause)
        if (!symptoms_have_harm(&kinds, harm))
            return false;
    return true;
}

struct failure_rate
symptoms_rate_elsewhere(const struct symptom_bug *bug, const struct ledger *l,
                        const struct verdict_plan *plan,
                        const struct ledger_trial *own)
{
    CLEANUP(counts_release) struct counts runs = {0}, failed = {0};

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        const struct verdict_row *row = verdict_row_of(plan, t);
        bool shown = false;

        if (row == NULL || row->expectation != NULL ||
            string_is(t->scenario, own->scenario) ||
            string_is(symptoms_run_of(t), symptoms_run_of(own)) ||
            !symptoms_trial_has_cause(t, &bug->cause))
            continue;
        FOR_EACH (signature, bug->signatures)
            shown |= ledger_trial_shows(t, signature);
        if (shown)
            counts_add(&failed, symptoms_run_of(t), 1);
        if (t->state != LEDGER_STARTED)
            counts_add(&runs, symptoms_run_of(t), 1);
    }
    return (struct failure_rate){(unsigned)failed.count, (unsigned)runs.count,
                                 NULL};
}
