/* SPDX-License-Identifier: Apache-2.0 */
/* Questions about one record. */
#include "config.h"

#include <string.h>

#include "artifacts/suspects.h"
#include "harness/suites/ledger/ledger.h"

bool
ledger_trial_violates(const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->finding_count; i++)
        if (!t->findings[i].excused)
            return true;
    return false;
}

bool
ledger_trial_is_retest(const struct ledger_trial *t)
{
    return t->purpose == PURPOSE_RETEST || t->purpose == PURPOSE_REGRESSION;
}

bool
ledger_trial_is_excused(const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->finding_count; i++)
        if (t->findings[i].excused)
            return true;
    return false;
}

void
ledger_trial_list_excused(const struct ledger_trial *t,
                          struct strings *signatures)
{
    for (size_t i = 0; i < t->suspect_count; i++)
        if (string_is(t->suspects[i].kind, SUSPECT_EXCUSED) &&
            t->suspects[i].former != NULL)
            strings_add(signatures, t->suspects[i].former);
}

bool
ledger_trial_suggests(const struct ledger_trial *t, const char *signature)
{
    CLEANUP(strings_release) struct strings excused = {0};

    if (ledger_trial_violates(t))
        return ledger_trial_shows(t, signature);
    ledger_trial_list_excused(t, &excused);
    return strings_have(&excused, signature);
}

bool
ledger_trial_shows(const struct ledger_trial *t, const char *signature)
{
    for (size_t i = 0; i < t->finding_count; i++) {
        const struct ledger_finding *f = &t->findings[i];

        if (!f->excused &&
            (strcmp(f->signature, signature) == 0 ||
             (f->former != NULL && strcmp(f->former, signature) == 0)))
            return true;
    }
    return false;
}

bool
ledger_trial_has_cause(const struct ledger_trial *t, enum report_cause cause)
{
    for (size_t i = 0; i < t->reason_count; i++)
        if (t->reasons[i].cause == cause)
            return true;
    return false;
}

bool
ledger_fault_precedes(const struct ledger_fault *fault,
                      const struct ledger_finding *f)
{
    return f->time_ns == 0 || fault->begun_ns <= f->time_ns;
}

void
ledger_triggers_add(struct ledger_triggers *all, const struct bug_trigger *t,
                    struct arena *a)
{
    struct bug_trigger *grown, copy = *t;

    for (size_t i = 0; i < all->count; i++)
        if (bug_trigger_same(&all->items[i], t)) {
            all->items[i].count += t->count;
            return;
        }
    copy.function = t->function == NULL ? NULL : arena_strdup(a, t->function);
    copy.role = t->role == NULL ? NULL : arena_strdup(a, t->role);
    grown = arena_alloc(a, (all->count + 1) * sizeof(*grown));
    for (size_t i = 0; i < all->count; i++)
        grown[i] = all->items[i];
    grown[all->count++] = copy;
    all->items = grown;
}

bool
ledger_trial_is_newer(const struct ledger_trial *a,
                      const struct ledger_trial *b)
{
    return a->started_ns != b->started_ns ? a->started_ns > b->started_ns
                                          : strcmp(a->id, b->id) > 0;
}

bool
ledger_counts_have(const struct ledger_counts *c, const char *name)
{
    for (size_t i = 0; i < c->count; i++)
        if (string_is(c->items[i].name, name))
            return true;
    return false;
}

void
ledger_counts_add(struct ledger_counts *c, const char *name, int64_t value,
                  struct arena *a)
{
    struct named_count *grown;

    if (value <= 0)
        return;
    for (size_t i = 0; i < c->count; i++)
        if (strcmp(c->items[i].name, name) == 0) {
            c->items[i].value += value;
            return;
        }
    grown = arena_alloc(a, (c->count + 1) * sizeof(*grown));
    for (size_t i = 0; i < c->count; i++)
        grown[i] = c->items[i];
    grown[c->count++] = (struct named_count){name, value};
    c->items = grown;
}
