/* SPDX-License-Identifier: Apache-2.0 */
/* Each shrink that no other one explains makes an empty group. Then the trials
 * are replayed in the order of their ends. The rules are those of groups.h. */
#include "config.h"

#include <string.h>

#include "analyzer/checkers.h"
#include "base/compare.h"
#include "base/faults/fault-traits.h"
#include "harness/suites/ledger/groups.h"
#include "harness/suites/ledger/kinship.h"

/* Checkers whose signatures have the text of a crash or an assertion. */
#define GROUPS_NAMING (CHECKER_CRASH | CHECKER_PANIC | CHECKER_ASSERTION)

struct grouping {
    const struct verdict_plan *plan;
    const struct known *known;
    LIST_OF(struct finding_group) shrunk;
    struct finding_groups result;

    const struct ledger_trial *trial; /* the current one */
    struct strings faults;            /* its kinds */
    struct finding_group *fresh;      /* gets its unseen signatures; or NULL */
    bool crashed;                     /* it has a crash that is not known */
};

bool
finding_is_crash(const struct ledger_finding *f)
{
    return checker_is(f->checker, CHECKER_CRASH);
}

bool
groups_same_bundle(const char *a, const char *b)
{
    const char *run_a = a == NULL ? NULL : strrchr(a, '/');
    const char *run_b = b == NULL ? NULL : strrchr(b, '/');

    return run_a != NULL && run_b != NULL && strcmp(run_a, run_b) == 0;
}

/* ---- causes ---- */

static bool
groups_faults_suffice(const struct strings *kinds,
                      const struct finding_cause *cause)
{
    FOR_EACH (needed, *cause->needs) {
        bool met = false;

        FOR_EACH (kind, *kinds)
            met |= fault_can_replace(kind, needed);
        if (!met)
            return false;
    }
    return true;
}

/* Rules 4 and 6. */
static bool
groups_explains(const struct finding_cause *a, const struct finding_cause *b)
{
    bool same = strcmp(a->signature, b->signature) == 0;

    if (same && checker_is(b->checker, GROUPS_NAMING))
        return true;
    if (kinship_is_symptom(a->anomaly, a->needs, b->anomaly) &&
        strings_compare(a->settings, b->settings) == 0 &&
        groups_faults_suffice(a->needs, b))
        same = true;
    return (same || strings_have(a->shows, b->signature)) &&
           groups_faults_suffice(b->needs, a);
}

/* The smallest scenario comes first, and then the one that shows most. */
static int
groups_compare_causes(const void *left, const void *right)
{
    const struct finding_cause *const *a = left, *const *b = right;
    int order = strings_compare((*a)->needs, (*b)->needs);

    if (order == 0)
        order = strings_compare((*b)->shows, (*a)->shows);
    return order != 0 ? order : strcmp((*a)->signature, (*b)->signature);
}

static void
groups_free_one(struct finding_group *group)
{
    strings_release(&group->signatures);
    strings_release(&group->symptoms);
    list_release(&group->seen.trials.list);
    list_release(&group->causes.list);
    free(group);
}

static void
groups_add_cause(struct grouping *g, const struct finding_cause *cause)
{
    struct finding_group *own;

    FOR_EACH (group, g->shrunk) {
        if (groups_explains(group->causes.items[0], cause)) {
            LIST_ADD(group->causes, cause);
            return;
        }
    }
    own = LIST_NEW(g->shrunk);
    LIST_ADD(own->causes, cause);
    for (size_t i = g->shrunk.count - 1; i-- > 0;) {
        if (!groups_explains(cause, g->shrunk.items[i]->causes.items[0]))
            continue;
        FOR_EACH (explained, g->shrunk.items[i]->causes)
            LIST_ADD(own->causes, explained);
        groups_free_one(list_remove(&g->shrunk.list, i));
    }
}

static void
groups_add_causes(struct grouping *g, const struct finding_causes *causes)
{
    struct finding_causes sorted = {0};

    FOR_EACH (cause, *causes)
        LIST_ADD(sorted, cause);
    list_sort(&sorted.list, groups_compare_causes);
    FOR_EACH (cause, sorted)
        groups_add_cause(g, cause);
    list_release(&sorted.list);
}

/* ---- the group of one finding ---- */

/* Why a group may have a finding, from the weakest reason to the strongest. */
enum groups_claim {
    CLAIM_NONE,
    CLAIM_BESIDE_CRASH, /* the shrunk scenario of its crash shows it too */
    CLAIM_UNSHRUNK,     /* it has the signature, and no shrink */
    CLAIM_RELATED,      /* it has the signature, or its scenario shows it */
    CLAIM_SHRUNK,       /* it was shrunk for the signature */
};

static bool
groups_is_signature_of(const char *signature, const struct ledger_finding *f)
{
    return strcmp(signature, f->signature) == 0 ||
           (f->former != NULL && strcmp(signature, f->former) == 0);
}

static enum groups_claim
groups_claim_of(const struct grouping *g, const struct finding_group *shrunk,
                const struct ledger_finding *f, bool known)
{
    const struct finding_cause *first = shrunk->causes.items[0];
    bool named = checker_is(f->checker, GROUPS_NAMING);
    bool possible = named || groups_faults_suffice(&g->faults, first);
    bool shown = strings_have(first->shows, f->signature) ||
                 strings_have(&shrunk->symptoms, f->signature);

    FOR_EACH (cause, shrunk->causes)
        if (groups_is_signature_of(cause->signature, f) &&
            (possible || groups_same_bundle(cause->bundle, g->trial->bundle)))
            return CLAIM_SHRUNK;
    if (!possible)
        return CLAIM_NONE;
    if (strings_have(&shrunk->signatures, f->signature) ||
        strings_have(&shrunk->signatures, f->former))
        return CLAIM_RELATED;
    if (!shown)
        return CLAIM_NONE;
    /* These do not join a group merely because its scenario shows them. */
    if (named || known)
        return strings_have(first->grouped, f->signature) ? CLAIM_RELATED
                                                          : CLAIM_NONE;
    return checker_is(first->checker, GROUPS_NAMING) ? CLAIM_BESIDE_CRASH
                                                     : CLAIM_RELATED;
}

/* Returns the group with the strongest claim, or NULL. */
static struct finding_group *
groups_claimant(const struct grouping *g, const struct ledger_finding *f,
                bool known)
{
    const struct finding_signature *former =
        DICT_GET(g->result.signatures, f->former);
    struct finding_group *best =
        DICT_GET(g->result.signatures, f->signature)->unshrunk;
    enum groups_claim strongest;

    if (best == NULL && former != NULL)
        best = former->unshrunk;
    strongest = best == NULL ? CLAIM_NONE : CLAIM_UNSHRUNK;
    FOR_EACH (group, g->shrunk) {
        enum groups_claim claim = groups_claim_of(g, group, f, known);

        if (claim > strongest) {
            best = group;
            strongest = claim;
        }
    }
    return best;
}

/* Returns whether each fault of the trial does the harm of one of these. */
static bool
groups_has_only(const struct ledger_trial *t, const struct strings *kinds)
{
    for (size_t i = 0; i < t->fault_count; i++) {
        bool met = false;

        FOR_EACH (kind, *kinds)
            met |= string_is(fault_harm(t->faults[i].kind), fault_harm(kind));
        if (!met)
            return false;
    }
    return t->fault_count > 0;
}

/* Returns whether the current trial can blame only what the group's trial 't'
 * does. Without a shrink, both must have a single kind of fault. */
static bool
groups_share_cause(const struct grouping *g, const struct finding_group *group,
                   const struct ledger_trial *t)
{
    const struct finding_cause *cause;

    if (group->causes.count == 0)
        return t == g->trial ||
               (g->faults.count == 1 && groups_has_only(t, &g->faults));
    cause = group->causes.items[0];
    return !checker_is(cause->checker, GROUPS_NAMING) &&
           groups_faults_suffice(&g->faults, cause) &&
           (t == g->trial || groups_has_only(g->trial, cause->needs));
}

/* Rules 6 and 7. */
static bool
groups_is_kin(const struct grouping *g, const struct finding_group *group,
              const struct ledger_finding *f)
{
    if (finding_is_crash(f))
        return kinship_of_shapes(f->signature, &group->signatures);
    FOR_EACH (t, group->seen.trials)
        for (size_t i = 0; i < t->finding_count; i++)
            if (kinship_of_anomalies(t->findings[i].anomaly, f->anomaly) &&
                strings_have(&group->signatures, t->findings[i].signature) &&
                groups_share_cause(g, group, t))
                return true;
    return false;
}

/* A finding that no entry accepts is worse than one whose entry has expired. */
static void
groups_add_sighting(struct sightings *seen, const struct ledger_trial *t,
                    struct known_match match)
{
    size_t count = seen->trials.count;

    if (count == 0 || match.fit < seen->match.fit)
        seen->match = match;
    if (count == 0 || seen->trials.items[count - 1] != t)
        LIST_ADD(seen->trials, t);
}

static void
groups_join(struct grouping *g, struct finding_group *group,
            const struct ledger_finding *f, struct known_match match)
{
    bool unseen = strings_add(&group->signatures, f->signature);
    bool shrunk = group->causes.count > 0;

    if (group->seen.trials.count == 0) {
        group->index = g->result.bugs.count;
        LIST_ADD(g->result.bugs, group);
    }
    groups_add_sighting(&group->seen, g->trial, match);
    if (!shrunk)
        DICT_GET(g->result.signatures, f->signature)->unshrunk = group;
    /* Rules 1 and 5. */
    if (unseen && g->fresh == NULL && match.fit != KNOWN_ACCEPTED &&
        !(shrunk && checker_is(group->causes.items[0]->checker, GROUPS_NAMING)))
        g->fresh = group;
}

/* Returns false if no group claims the finding. */
static bool
groups_add_finding(struct grouping *g, const struct ledger_finding *f)
{
    struct known_match match = known_find(g->known, g->trial, f);
    bool known = match.fit == KNOWN_ACCEPTED;
    struct finding_signature *s = DICT_PUT(g->result.signatures, f->signature);
    struct finding_group *group = groups_claimant(g, f, known);

    groups_add_sighting(&s->seen, g->trial, match);
    if (f->setting != NULL)
        s->setting = f->setting;
    g->crashed |= finding_is_crash(f) && !known;
    if (group != NULL)
        groups_join(g, group, f, match);
    return group != NULL;
}

/* Known findings stay apart from new ones. */
static bool
groups_join_kin(struct grouping *g, const struct ledger_finding *f)
{
    struct known_match match = known_find(g->known, g->trial, f);

    FOR_EACH (group, g->result.bugs) {
        if (match.fit != KNOWN_ACCEPTED &&
            group->seen.match.fit != KNOWN_ACCEPTED &&
            groups_is_kin(g, group, f)) {
            groups_join(g, group, f, match);
            return true;
        }
    }
    return false;
}

static void
groups_add_unclaimed(struct grouping *g, const struct ledger_finding *f)
{
    struct known_match match = known_find(g->known, g->trial, f);
    struct finding_group *group =
        match.fit == KNOWN_ACCEPTED ? groups_claimant(g, f, true) : g->fresh;

    if (g->crashed && checker_is(f->checker, CHECKER_OUTAGE))
        return;
    groups_join(g, group != NULL ? group : xcalloc(1, sizeof(*group)), f,
                match);
}

/* ---- the ledger ---- */

/* Returns whether a finding says something about the system. */
static bool
groups_counts(const struct grouping *g, const struct ledger_finding *f)
{
    const struct verdict_row *row = verdict_row_of(g->plan, g->trial);

    return verdict_finding_counts(row, g->trial, f);
}

static struct strings
groups_kinds_of(const struct ledger_trial *t)
{
    struct strings kinds = {0};

    for (size_t i = 0; i < t->fault_count; i++)
        strings_add(&kinds, t->faults[i].kind);
    return kinds;
}

/* Rule 8. Faults cause the finding if it needs them, or if it has occurred
 * under such a one alone, as under a power cut instead of a kill. */
static void
groups_find_symptoms(struct finding_group *shrunk,
                     const struct ledger_trial *const *trials, size_t count)
{
    const struct finding_cause *cause = shrunk->causes.items[0];
    CLEANUP(strings_release) struct strings causing = {0};

    strings_add_all(&causing, cause->needs);
    for (size_t i = 0; i < count; i++) {
        CLEANUP(strings_release)
        struct strings kinds = groups_kinds_of(trials[i]);

        if (kinds.count == 1 && groups_faults_suffice(&kinds, cause) &&
            ledger_trial_shows(trials[i], cause->signature))
            strings_add_all(&causing, &kinds);
    }
    for (size_t i = 0; i < count; i++) {
        const struct ledger_trial *t = trials[i];
        CLEANUP(strings_release) struct strings kinds = groups_kinds_of(t);

        if (!groups_faults_suffice(&kinds, cause) ||
            !groups_has_only(t, &causing))
            continue;
        for (size_t k = 0; k < t->finding_count; k++)
            if (kinship_is_symptom(cause->anomaly, cause->needs,
                                   t->findings[k].anomaly))
                strings_add(&shrunk->symptoms, t->findings[k].signature);
    }
}

static void
groups_add_trial(struct grouping *g, const struct ledger_trial *t)
{
    LIST_OF(const struct ledger_finding) unclaimed = {0};

    g->trial = t;
    g->fresh = NULL;
    g->crashed = false;
    g->faults = groups_kinds_of(t);
    for (size_t i = 0; i < t->finding_count; i++)
        if (groups_counts(g, &t->findings[i]) &&
            !groups_add_finding(g, &t->findings[i]))
            LIST_ADD(unclaimed, &t->findings[i]);
    for (size_t i = unclaimed.count; i-- > 0;)
        if (groups_join_kin(g, unclaimed.items[i]))
            list_remove(&unclaimed.list, i);
    /* A crash is its group's first signature. */
    FOR_EACH (f, unclaimed)
        if (finding_is_crash(f))
            groups_add_unclaimed(g, f);
    FOR_EACH (f, unclaimed)
        if (!finding_is_crash(f))
            groups_add_unclaimed(g, f);
    list_release(&unclaimed.list);
    strings_release(&g->faults);
}

static int
groups_compare_trials(const void *left, const void *right)
{
    const struct ledger_trial *const *a = left, *const *b = right;
    int order = COMPARE((*a)->ended_ns, (*b)->ended_ns);

    return order != 0 ? order : strcmp((*a)->id, (*b)->id);
}

void
groups_find(const struct ledger *l, const struct verdict_plan *plan,
            const struct known *known, const struct finding_causes *causes,
            struct finding_groups *ret)
{
    struct grouping g = {.plan = plan, .known = known};
    LIST_OF(const struct ledger_trial) trials = {0};

    if (causes != NULL)
        groups_add_causes(&g, causes);
    for (size_t i = 0; i < l->count; i++)
        if (ledger_trial_violates(l->trials[i]))
            LIST_ADD(trials, l->trials[i]);
    list_sort(&trials.list, groups_compare_trials);
    FOR_EACH (group, g.shrunk)
        groups_find_symptoms(group, trials.items, trials.count);
    FOR_EACH (t, trials)
        groups_add_trial(&g, t);
    FOR_EACH (group, g.shrunk)
        if (group->seen.trials.count == 0)
            groups_free_one(group);
    list_release(&g.shrunk.list);
    list_release(&trials.list);
    *ret = g.result;
}

void
groups_release(struct finding_groups *g)
{
    FOR_EACH (s, g->signatures)
        list_release(&s->seen.trials.list);
    dict_release(&g->signatures.dict);
    FOR_EACH (group, g->bugs)
        groups_free_one(group);
    list_release(&g->bugs.list);
}
