/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "harness/suites/ledger/groups.h"
#include "harness/suites/rows/findings.h"

static const enum finding_state findings_states[] = {
    [KNOWN_NEW] = FINDING_NEW,        [KNOWN_OTHER_FAULTS] = FINDING_NEW,
    [KNOWN_OUTDATED] = FINDING_NEW,   [KNOWN_EXPIRED] = FINDING_EXPIRED,
    [KNOWN_ACCEPTED] = FINDING_KNOWN,
};

/* 'entry' may be NULL. */
static struct gate_finding *
findings_add(struct gate_state *state, const char *signature,
             const struct known_entry *entry)
{
    struct gate_finding *f = LIST_NEW(state->findings);

    f->signature = xstrdup(signature);
    f->state = FINDING_NOT_SEEN;
    if (entry != NULL) {
        string_set(&f->link, entry->link);
        string_set(&f->expires, entry->expires);
    }
    return f;
}

/* A shared run has a record for each of its rows. */
static int64_t
findings_count_runs(const struct sightings *seen)
{
    CLEANUP(strings_release) struct strings runs = {0};

    FOR_EACH (t, seen->trials)
        strings_add(&runs, t->share != NULL ? t->stem : t->id);
    return (int64_t)runs.count;
}

static void
findings_add_seen(struct gate_state *state, const struct finding_signature *s)
{
    const struct known_match *m = &s->seen.match;
    struct gate_finding *f = findings_add(state, s->name, m->entry);
    const char *name;
    json_t *kinds;

    f->state = findings_states[m->fit];
    f->runs = findings_count_runs(&s->seen);
    string_set(&f->setting, s->setting);
    string_set(&f->covered_by, m->pattern);
    if (m->fit == KNOWN_OTHER_FAULTS)
        json_object_foreach (m->entry->faults, name, kinds)
            strings_append(&f->needs, name);
    FOR_EACH (row, state->rows)
        FOR_EACH (t, s->seen.trials)
            if ((t->row == row->number || row->calibration) &&
                gate_row_attempt_of(row, t) != NULL)
                row_numbers_add(&f->rows, row->number);
}

static bool
findings_trial_shows(const struct ledger_trial *t,
                     const struct verdict_row *row, const struct known_entry *e)
{
    for (size_t i = 0; i < t->finding_count; i++) {
        const struct ledger_finding *f = &t->findings[i];

        if (known_names(e, f) && (verdict_finding_counts(row, t, f) ||
                                  verdict_finding_is_suspect(row, t, f)))
            return true;
    }
    for (size_t i = 0; i < t->suspect_count; i++) {
        const struct ledger_finding f = {.signature = t->suspects[i].signature,
                                         .former = t->suspects[i].former};

        if (known_names(e, &f))
            return true;
    }
    return false;
}

void
findings_update(struct gate_state *state, const struct ledger *l,
                const struct verdict_plan *plan, const struct known *known)
{
    CLEANUP(groups_release) struct finding_groups groups = {0};

    gate_state_clear_findings(state);
    groups_find(l, plan, known, NULL, &groups);
    FOR_EACH (signature, groups.signatures)
        findings_add_seen(state, signature);
    for (size_t k = 0; k < known->count; k++) {
        const struct known_entry *e = &known->entries[k];
        bool seen = outages_show(&state->outages, e);

        for (size_t i = 0; i < l->count && !seen; i++)
            seen = findings_trial_shows(l->trials[i],
                                        verdict_row_of(plan, l->trials[i]), e);
        if (!seen)
            findings_add(
                state, json_string_value(json_array_get(e->signatures, 0)), e);
    }
}

/* ---- for people ---- */

const char *
findings_word(const struct gate_state *state, const struct gate_finding *f)
{
    const struct tracked_finding *earlier =
        tracked_find_recurrence(&state->tracked, f->signature);

    return f->state == FINDING_NEW && earlier != NULL
               ? tracked_state_names[earlier->state]
               : finding_state_names[f->state];
}

struct strings
findings_unmet(const struct gate_state *state)
{
    CLEANUP(counts_release) struct counts met = {0};
    struct strings unmet = {0};

    FOR_EACH (row, state->rows)
        FOR_EACH (attempt, row->attempts)
            counts_add_all(&met, &attempt->sometimes);
    FOR_EACH (assertion, met)
        if (assertion->value == 0)
            strings_append(&unmet, assertion->name);
    return unmet;
}
