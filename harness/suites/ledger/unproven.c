/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/untested.h"
#include "base/faults/fault-traits.h"
#include "harness/suites/ledger/unproven.h"
#include "nemesis/plan/presets.h"

static bool
unproven_has_workload(const struct ledger_trial *t, const char *workload)
{
    for (size_t i = 0; i < t->property_count; i++)
        if (string_is(t->properties[i].workload, workload))
            return true;
    /* An imported trial, or a sum without properties, names no workloads. */
    return t->workload == NULL || (t->alike > 1 && t->property_count == 0) ||
           string_is(t->workload, workload);
}

/* 'class' may be NULL. */
static bool
unproven_has_fault(const struct ledger_trial *t, const char *class)
{
    for (size_t i = 0; i < t->fault_count; i++)
        if (t->faults[i].confirmed > 0 &&
            (class == NULL || string_is(fault_class(t->faults[i].kind), class)))
            return true;
    return false;
}

bool
promise_is_tested_by(const struct promise *p, const struct ledger_trial *t)
{
    return (p->workload == NULL || unproven_has_workload(t, p->workload)) &&
           (p->class == NULL || unproven_has_fault(t, p->class));
}

void
promise_remove_confirmed(struct strings *kinds, const struct ledger_trial *t)
{
    const struct presets *presets = presets_get(&(struct error){0});

    for (size_t i = 0; presets != NULL && i < t->fault_count; i++)
        for (size_t k = kinds->count; t->faults[i].confirmed > 0 && k-- > 0;)
            if (presets_kind_has(presets, kinds->items[k], t->faults[i].kind))
                free(list_remove(&kinds->list, k));
}

char *
promise_explain_obstacle(const struct promise *p)
{
    return xasprintf("%s (or leave it out with 'tolerates' or --nemesis)",
                     p->obstacle);
}

/* A row stands for its class if a known finding came before its faults, or if
 * the user has written faults for a class that Ordeal has none for. */
static bool
unproven_row_stands_for(const struct promise *p, const struct verdict_row *row,
                        const struct ledger_trial *t)
{
    return row != NULL && string_is(row->class, p->class) &&
           (ledger_trial_violates(t) ||
            (p->obstacle != NULL && unproven_has_fault(t, NULL)));
}

/* A release needs the power cut that puts durability at risk. */
static bool
unproven_is_too_mild(const struct promise *p, const struct ledger_trial *t,
                     const struct verdict_plan *plan)
{
    if (!plan->release || !string_is(p->class, CLASS_POWER) ||
        p->obstacle != NULL || ledger_trial_violates(t))
        return false;
    for (size_t i = 0; i < t->property_count; i++)
        if (t->properties[i].uncut)
            return true;
    return false;
}

/* Names what is missing of a class that some trial has had. The caller frees.
 */
static char *
unproven_name(const struct promise *p, const struct ledger *l)
{
    for (size_t i = 0; p->class != NULL && i < l->count; i++) {
        if (!unproven_has_fault(l->trials[i], p->class))
            continue;
        if (string_is(p->class, CLASS_POWER))
            return xstrdup("power (all nodes, dropping unflushed data)");
        if (p->kinds.count == 1 && !string_is(p->kinds.items[0], p->class))
            return xasprintf("%s (%s)", p->class, p->kinds.items[0]);
    }
    return xstrdup(p->class ?: p->workload);
}

/* Removes the promises that a trial has tested to a pass. */
static void
unproven_remove_tested(struct scope *open, const struct ledger_trial *t,
                       const struct verdict_plan *plan,
                       const struct known *known)
{
    const struct verdict_row *row = verdict_row_of(plan, t);

    if (row != NULL
            ? row->expectation != NULL
            : t->purpose != PURPOSE_SEARCH && t->purpose != PURPOSE_REPEAT)
        return;
    if (verdict_of_trial(t, row, known).status != STATUS_PASSED)
        return;
    for (size_t i = open->count; i-- > 0;) {
        struct promise *p = open->items[i];

        promise_remove_confirmed(&p->kinds, t);
        if ((promise_is_tested_by(p, t) && p->kinds.count == 0 &&
             !unproven_is_too_mild(p, t, plan)) ||
            unproven_row_stands_for(p, row, t))
            scope_remove(open, i);
    }
}

/* A directed trial or a repetition only adds to what another row of the same
 * workload and class has shown. */
static bool
unproven_has_substitute(const struct ledger_verdict *v,
                        const struct verdict_plan *plan,
                        const struct verdict_row *missing)
{
    for (size_t i = 0; i < plan->row_count; i++) {
        const struct verdict_row *row = &plan->rows[i];

        if (v->rows[i].trial != NULL && row->blocking &&
            string_is(row->workload, missing->workload) &&
            (string_is(row->scenario, missing->scenario) ||
             (missing->directed && string_is(row->class, missing->class))))
            return true;
    }
    return false;
}

static bool
unproven_lacks_budget(const struct ledger_verdict *v,
                      const struct verdict_plan *plan)
{
    for (size_t i = 0; i < plan->row_count; i++)
        if (plan->rows[i].left_out && plan->rows[i].blocking &&
            v->rows[i].trial == NULL &&
            !unproven_has_substitute(v, plan, &plan->rows[i]))
            return true;
    return false;
}

void
unproven_add_gaps(struct ledger_verdict *v, const struct ledger *l,
                  const struct verdict_plan *plan, const struct known *known)
{
    CLEANUP(strings_release) struct strings untested = {0};
    CLEANUP(scope_release) struct scope open = {0};

    if (plan->partial)
        return;
    if (plan->scope != NULL)
        FOR_EACH (p, *plan->scope)
            strings_add_all(
                &scope_put(&open, p->workload, p->class, p->obstacle)->kinds,
                &p->kinds);
    for (size_t i = 0; i < l->count && open.count > 0; i++)
        if (v->counts[i])
            unproven_remove_tested(&open, l->trials[i], plan, known);
    FOR_EACH (p, open) {
        CLEANUP_FREE char *text =
            p->obstacle == NULL ? NULL : promise_explain_obstacle(p);
        CLEANUP_FREE char *name = unproven_name(p, l);

        if (text != NULL)
            gaps_add_unproven(&v->gaps, p->class, text);
        else
            strings_add(&untested, name);
    }
    if (unproven_lacks_budget(v, plan)) {
        gaps_add_unproven(&v->gaps, "", UNTESTED_NO_BUDGET);
        return;
    }
    /* Otherwise the rows or the search already say what went wrong. */
    if (v->status == STATUS_PASSED)
        FOR_EACH (name, untested)
            gaps_add_unproven(
                &v->gaps, name,
                plan->row_count > 0
                    ? "no row had it; add one, or change what the system "
                      "promises"
                    : "no trial with a verdict had it; raise --time");
}

/* Returns the first reason, with the names of all gaps that have it. */
static const char *
unproven_explain(const struct gaps *gaps, struct arena *a)
{
    const struct gap *first = &gaps->items[0];
    const char *names = first->name;

    for (size_t i = 1; i < gaps->count; i++)
        if (string_is(gaps->items[i].text, first->text))
            names = arena_printf(a, "%s, %s", names, gaps->items[i].name);
    return first->name[0] == '\0'
               ? arena_strdup(a, first->text)
               : arena_printf(a, UNTESTED_LABEL " %s: %s", names, first->text);
}

struct report_reason
unproven_check_run(const void *ctx, const json_t *system, const char *bundle,
                   const struct manifest *manifest, struct arena *a)
{
    const struct report_reason limit =
        outages_check_limit(system, bundle, manifest, a);
    CLEANUP(verdict_release) struct ledger_verdict v = {0};
    struct ledger_trial t = {
        .id = "run", .purpose = PURPOSE_REPEAT, .state = LEDGER_FINISHED};
    const struct ledger l = {.trials = (const struct ledger_trial *[]){&t},
                             .count = 1};

    ledger_trial_read(&t, manifest, a);
    if (limit.status != STATUS_PASSED || t.status != STATUS_PASSED)
        return limit;
    verdict_decide(&l, ctx, &(struct known){0}, &v);
    return (struct report_reason){.status = v.status,
                                  .text = unproven_explain(&v.gaps, a)};
}
