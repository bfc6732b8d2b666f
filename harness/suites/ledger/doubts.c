/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/checkers.h"
#include "harness/suites/ledger/doubts.h"
#include "harness/suites/ledger/verdict.h"
#include "nemesis/fault/registry.h"

/* An outage after a crash needs no other explanation. */
static bool
doubts_is_raised(const struct ledger_trial *t)
{
    bool crashed = false;

    for (size_t i = 0; i < t->finding_count; i++)
        crashed |= !t->findings[i].excused &&
                   checker_is(t->findings[i].checker, CHECKER_CRASH);
    for (size_t i = 0; i < t->finding_count; i++)
        if (t->findings[i].excused &&
            !(crashed && checker_is(t->findings[i].checker, CHECKER_OUTAGE)))
            return true;
    return false;
}

static bool
doubts_is_confirmed(const struct ledger_trial *doubt,
                    const struct ledger_trial *repeat)
{
    CLEANUP(strings_release) struct strings signatures = {0};
    bool shown = false;

    ledger_trial_list_excused(doubt, &signatures);
    FOR_EACH (signature, signatures)
        shown |= ledger_trial_shows(repeat, signature);
    return shown;
}

/* The pause takes time from the load and from other faults, so a repeat may
 * lack evidence. It may not lack the pause. */
static bool
doubts_repeat_passes(const struct ledger_trial *t, enum run_status status)
{
    bool lacks_only_evidence = status == STATUS_INSUFFICIENT;

    for (size_t i = 0; i < t->reason_count; i++)
        lacks_only_evidence &= t->reasons[i].cause == CAUSE_EVIDENCE;
    return status == STATUS_PASSED || lacks_only_evidence;
}

static bool
doubts_excuses_exit(const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->finding_count; i++)
        if (t->findings[i].excused &&
            checker_is(t->findings[i].checker, CHECKER_CRASH))
            return true;
    return false;
}

static bool
doubts_was_paused(const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->fault_count; i++)
        if (string_is(t->faults[i].kind, fault_pause_ops.name) &&
            t->faults[i].confirmed > 0)
            return true;
    return false;
}

/* Returns the status that is left of a settled doubt. */
static enum run_status
doubts_find_remainder(const struct ledger *l, struct doubt *d, bool confirmed)
{
    bool exited = false, paused = false;

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];

        if (t != d->trial && !string_is(t->repeats, d->trial->id))
            continue;
        d->remains = d->remains ?: verdict_lasting_unknown(t);
        exited |= doubts_excuses_exit(t);
        paused |= t != d->trial && doubts_was_paused(t);
    }
    return d->remains != NULL || (exited && paused && !confirmed)
               ? STATUS_UNKNOWN
               : STATUS_PASSED;
}

static struct doubt
doubts_follow(const struct ledger *l, const struct known *known,
              const struct ledger_trial *t)
{
    const struct ledger_trial *last = t;
    struct doubt d = {.trial = t, .status = STATUS_INFRA};
    unsigned undecided = 0;
    bool violated = false, confirmed = false;

    for (size_t i = 0; i < l->count; i++)
        if (string_is(l->trials[i]->repeats, t->id) &&
            doubts_is_raised(l->trials[i]) &&
            (last == t || ledger_trial_is_newer(l->trials[i], last)))
            last = l->trials[i];
    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *r = l->trials[i];
        enum run_status status;

        if (!string_is(r->repeats, t->id) || r->state == LEDGER_STARTED)
            continue;
        status = verdict_of_trial(r, NULL, known).status;
        violated |= status == STATUS_VIOLATION;
        confirmed |= doubts_is_confirmed(t, r);
        if (r->state == LEDGER_FINISHED && !doubts_repeat_passes(r, status))
            undecided++;
        else if (r->state == LEDGER_FINISHED)
            d.passed += last == t || ledger_trial_is_newer(r, last);
    }
    if (confirmed || d.passed >= DOUBT_PASSES)
        d.status = doubts_find_remainder(l, &d, confirmed);
    else
        d.open = !violated && undecided < DOUBT_UNDECIDED_MAX;
    return d;
}

struct doubts
doubts_find(const struct ledger *l, const struct known *known)
{
    struct doubts all = {0};

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];

        if (t->doubt != NULL && t->repeats == NULL &&
            (t->purpose == PURPOSE_ROW || t->purpose == PURPOSE_SEARCH ||
             t->purpose == PURPOSE_REPEAT) &&
            doubts_is_raised(t) &&
            verdict_of_trial(t, NULL, known).status != STATUS_VIOLATION)
            *LIST_NEW(all) = doubts_follow(l, known, t);
    }
    return all;
}

void
doubts_release(struct doubts *all)
{
    FOR_EACH (d, *all)
        free(d);
    list_release(&all->list);
}

const struct doubt *
doubts_of(const struct doubts *all, const struct ledger_trial *t)
{
    FOR_EACH (d, *all)
        if (d->trial == t || string_is(t->repeats, d->trial->id))
            return d;
    return NULL;
}

const struct ledger_trial *
doubts_next(const struct doubts *all, enum ledger_purpose purpose, int64_t row)
{
    FOR_EACH (d, *all)
        if (d->open && d->trial->purpose == purpose && d->trial->row == row)
            return d->trial;
    return NULL;
}

char *
doubts_describe(const struct doubt *d)
{
    CLEANUP(strings_release) struct strings signatures = {0};

    if (d->status == STATUS_UNKNOWN)
        return xasprintf(
            "the host does not explain this: %s",
            d->remains
                ?: "a daemon ended while the host was frozen, but outlived the "
                   "same pause in each repeat; its log may say why");
    ledger_trial_list_excused(d->trial, &signatures);
    return xasprintf("in doubt: the host may explain %s; %u of the %d repeats "
                     "that must pass in a row did",
                     signatures.count > 0 ? signatures.items[0] : "a finding",
                     d->passed, DOUBT_PASSES);
}
