/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "harness/suites/ledger/exposure.h"
#include "nemesis/plan/fault-names.h"

static const char *const exposure_states[] = {"untested", "held", "known",
                                              "violated", NULL};

#define SCHEMA_OF struct exposure_item
const struct schema exposure_item_schema = SCHEMA(
    MEMBER(workload, .never_null = true), MEMBER(property, .never_null = true),
    MEMBER(text, .never_null = true), MEMBER_WORD(state, exposure_states),
    MEMBER(promised), MEMBER(opportunities), MEMBER_OBLIGATIONS,
    MEMBER(by_class), MEMBER(reason), MEMBER(remedy),
    MEMBER_SPARSE(untested_for), MEMBER_SPARSE(obscured),
    MEMBER_LIST(triggers, bug_trigger_schema, .sparse = true));
#undef SCHEMA_OF

/* ---- one trial ---- */

bool
exposure_trial_owes(const struct ledger_trial *t, const char *property)
{
    for (size_t i = 0; i < t->property_count; i++) {
        const struct ledger_property *p = &t->properties[i];

        if (string_is(p->property, property))
            return p->promised && p->state == PROPERTY_UNTESTED;
    }
    return false;
}

static bool
exposure_was_under_fault(const struct ledger_property *p)
{
    return p->by_class.count > ledger_counts_have(&p->by_class, CLASS_NONE);
}

const struct ledger_property *
exposure_trial_lacks(const struct ledger_trial *t, const char *class)
{
    const struct ledger_property *idle = NULL;
    bool faulted = false, at_risk = false;

    for (size_t i = 0; i < t->fault_count; i++)
        faulted |= t->faults[i].confirmed > 0;
    if (!faulted || ledger_trial_violates(t))
        return NULL;
    for (size_t i = 0; i < t->property_count; i++) {
        const struct ledger_property *p = &t->properties[i];
        bool of_data = property_concerns_data(p->property);

        at_risk |= of_data && exposure_was_under_fault(p);
        if (!p->promised)
            continue;
        if (!of_data && p->state == PROPERTY_UNTESTED)
            return p;
        if (string_is(class, CLASS_POWER) &&
            string_is(p->property, EXPOSURE_DURABILITY) &&
            !ledger_counts_have(&p->by_class, class))
            return p;
        if (of_data && idle == NULL)
            idle = p;
    }
    return at_risk ? NULL : idle;
}

char *
exposure_explain_why(const char *reason, const char *remedy)
{
    return xasprintf("%s; %s",
                     reason ?: "the faults put no observation at risk",
                     remedy ?: "use a longer window");
}

char *
exposure_explain_lack(const struct ledger_property *p)
{
    CLEANUP_FREE char *why = exposure_explain_why(p->reason, p->remedy);

    return xasprintf("not tested: %s: %s",
                     property_subject(p->text ?: p->property), why);
}

/* ---- all trials ---- */

static struct exposure_item *
exposure_put(struct exposure *exposure, const char *workload,
             const struct ledger_property *p)
{
    struct exposure_item *added;

    FOR_EACH (item, *exposure)
        if (string_is(item->property, p->property) &&
            string_is(item->workload, workload))
            return item;
    added = LIST_NEW(*exposure);
    *added = (struct exposure_item){.workload = xstrdup(workload),
                                    .property = xstrdup(p->property),
                                    .text = xstrdup(p->text ?: p->property)};
    return added;
}

static void
exposure_add_decided(struct exposure_item *item,
                     const struct ledger_property *p)
{
    struct strings *rest = &item->untested_for;

    for (size_t i = 0; item->opportunities == 0 && i < p->untested_for.count;
         i++)
        strings_add(rest, p->untested_for.items[i].name);
    for (size_t i = rest->count; i-- > 0;)
        if (!ledger_counts_have(&p->untested_for, rest->items[i]))
            free(list_remove(&rest->list, i));
    item->state = MAX(item->state, EXPOSURE_HELD);
    item->opportunities += p->opportunities;
    for (size_t i = 0; i < p->by_class.count; i++)
        counts_add(&item->by_class, p->by_class.items[i].name,
                   p->by_class.items[i].value);
}

static void
exposure_add_obscured(struct exposure_item *item, const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->fault_count; i++)
        if (t->faults[i].confirmed > 0)
            strings_add(&item->obscured, fault_names_class(t->faults[i].kind));
    if (t->fault_count == 0 || item->obscured.count == 0)
        strings_add(&item->obscured, CLASS_NONE);
}

static void
exposure_add_triggers(struct exposure_item *item,
                      const struct ledger_property *p, bool count)
{
    for (size_t i = 0; i < p->triggers.count; i++) {
        const struct bug_trigger *t = &p->triggers.items[i];

        bug_triggers_add(&item->triggers, t->moment, t->function, t->role,
                         count ? t->count : 0);
    }
}

/* A reason speaks for all trials, so it must come from the one that was nearest
 * to a result. */
enum exposure_nearness {
    NEAR_RAN = 1 << 0,
    NEAR_FAULT = 1 << 1,
    NEAR_PROMISED = 1 << 2,
    NEAR_TOTAL_CRASH = 1 << 3,
    NEAR_UNDECIDED = 1 << 4,
    NEAR_EXCUSED = 1 << 5,
    NEAR_BLOCKED = 1 << 6,
};

static void
exposure_add_reason(struct exposure_item *item, const struct ledger_trial *t,
                    const struct ledger_property *p, bool undecided)
{
    int rank = NEAR_RAN | (t->fault_count > 0 ? NEAR_FAULT : 0) |
               (p->promised ? NEAR_PROMISED : 0) |
               (undecided ? NEAR_UNDECIDED : 0) |
               (p->blocked ? NEAR_BLOCKED : 0);

    for (size_t i = 0; i < p->triggers.count; i++)
        if (p->triggers.items[i].moment == AT_TOTAL_CRASH)
            rank |= NEAR_TOTAL_CRASH;
    if (!undecided && obligations_mostly_excused(&p->obligations))
        rank |= NEAR_EXCUSED;
    if (rank <= item->reason_rank || (p->reason == NULL && !undecided))
        return;
    item->reason_rank = rank;
    string_set(&item->reason,
               undecided ? "another failure left it undecided" : p->reason);
    string_set(&item->remedy, undecided ? "fix that first" : p->remedy);
}

static bool
exposure_has_wrong_data(const struct ledger_trial *t, const char *workload)
{
    for (size_t i = 0; i < t->property_count; i++) {
        const struct ledger_property *p = &t->properties[i];
        const char *own = p->workload ?: t->workload ?: "";

        if (p->state == PROPERTY_VIOLATED && string_is(own, workload) &&
            property_concerns_data(p->property))
            return true;
    }
    return false;
}

void
exposure_add(struct exposure *exposure, const struct ledger_trial *t,
             bool known)
{
    for (size_t i = 0; i < t->property_count; i++) {
        const struct ledger_property *p = &t->properties[i];
        struct exposure_item *item =
            exposure_put(exposure, p->workload ?: t->workload ?: "", p);
        /* Only the sum of all trials can be mostly excused. */
        bool decided = p->state == PROPERTY_HELD ||
                       (p->state == PROPERTY_UNTESTED && p->opportunities > 0 &&
                        p->obligations.excused > 0) ||
                       (p->state == PROPERTY_VIOLATED && !known);

        item->promised |= p->promised;
        item->blocked |= p->blocked;
        item->missed |= p->promised && p->state == PROPERTY_UNTESTED;
        item->doubted |= !known && p->state == PROPERTY_UNKNOWN &&
                         property_concerns_data(p->property) &&
                         exposure_has_wrong_data(t, item->workload);
        exposure_add_reason(item, t, p, p->state == PROPERTY_UNKNOWN);
        exposure_add_triggers(item, p,
                              decided || p->state == PROPERTY_UNTESTED);
        if (decided || p->state == PROPERTY_UNTESTED)
            obligations_add(&item->obligations, &p->obligations);
        if (decided)
            exposure_add_decided(item, p);
        else if (known && p->state != PROPERTY_UNTESTED)
            exposure_add_obscured(item, t);
        if (p->state == PROPERTY_VIOLATED)
            item->state =
                MAX(item->state, known ? EXPOSURE_KNOWN : EXPOSURE_VIOLATED);
    }
}

void
exposure_add_violations(struct exposure *exposure, const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->property_count; i++) {
        const struct ledger_property *p = &t->properties[i];
        const char *workload = p->workload ?: t->workload ?: "";
        struct exposure_item *item;

        if (p->state != PROPERTY_VIOLATED)
            continue;
        item = exposure_put(exposure, workload, p);
        exposure_add_decided(item, p);
        obligations_add(&item->obligations, &p->obligations);
        exposure_add_triggers(item, p, true);
        item->state = EXPOSURE_VIOLATED;
    }
}

static bool
exposure_is_of(const struct exposure_item *item, const struct ledger_trial *t,
               const struct ledger_property *p)
{
    return string_is(item->property, p->property) &&
           string_is(item->workload, p->workload ?: t->workload ?: "");
}

void
exposure_qualify(struct exposure *exposure, const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->property_count; i++) {
        const struct ledger_property *p = &t->properties[i];

        FOR_EACH (item, *exposure) {
            if (p->state != PROPERTY_VIOLATED || item->state != EXPOSURE_HELD ||
                !exposure_is_of(item, t, p))
                continue;
            item->state = EXPOSURE_KNOWN;
            exposure_add_obscured(item, t);
        }
    }
}

void
exposure_add_undecided(struct exposure *exposure, const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->property_count; i++) {
        const struct ledger_property *p = &t->properties[i];
        struct exposure_item *item;

        if (p->triggers.count == 0)
            continue;
        item = exposure_put(exposure, p->workload ?: t->workload ?: "", p);
        exposure_add_reason(item, t, p, p->state != PROPERTY_UNTESTED);
        exposure_add_triggers(item, p, false);
    }
}

static void
exposure_withdraw(struct exposure_item *item)
{
    item->state = EXPOSURE_UNTESTED;
    item->opportunities = 0;
    counts_release(&item->by_class);
    FOR_EACH (trigger, item->triggers)
        trigger->count = 0;
}

void
exposure_distrust(struct exposure *exposure, const char *workload)
{
    FOR_EACH (item, *exposure) {
        if (item->state != EXPOSURE_HELD ||
            !string_is(item->workload, workload) ||
            !property_concerns_data(item->property))
            continue;
        exposure_withdraw(item);
        string_set(&item->reason, "the workload's canary was missed");
        string_set(&item->remedy, "see the canary's row");
    }
}

void
exposure_doubt(struct exposure *exposure, const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->property_count; i++) {
        const struct ledger_property *p = &t->properties[i];

        FOR_EACH (item, *exposure) {
            if (p->state != PROPERTY_UNKNOWN || item->state > EXPOSURE_HELD ||
                !exposure_is_of(item, t, p))
                continue;
            exposure_withdraw(item);
            string_set(&item->reason, "a run has left it in doubt");
            string_set(&item->remedy, "repeat that run on a quiet host");
        }
    }
}

bool
exposure_withhold(struct exposure_item *item)
{
    if (item->state > EXPOSURE_HELD ||
        (!item->blocked && !obligations_mostly_excused(&item->obligations)))
        return false;
    item->state = EXPOSURE_UNTESTED;
    if (item->blocked)
        return true;
    free(item->reason);
    item->reason = obligations_explain(&item->obligations);
    return true;
}

bool
exposure_covers(const struct exposure *exposure, const char *property,
                const char *workload, const char *class)
{
    FOR_EACH (item, *exposure) {
        if (!string_is(item->property, property) ||
            (workload != NULL && !string_is(item->workload, workload)))
            continue;
        if (item->state == EXPOSURE_VIOLATED ||
            (class == NULL ? item->opportunities > 0 || item->obscured.count > 0
                           : counts_get(&item->by_class, class) > 0 ||
                                 strings_have(&item->obscured, class)))
            return true;
    }
    return false;
}

void
exposure_move(struct exposure *to, struct exposure *from)
{
    FOR_EACH (item, *from) {
        if (item->doubted && item->state == EXPOSURE_HELD)
            exposure_withdraw(item);
        if (item->state != EXPOSURE_UNTESTED && !item->owed) {
            string_set(&item->reason, NULL);
            string_set(&item->remedy, NULL);
        }
    }
    exposure_release(to);
    *to = *from;
    *from = (struct exposure){0};
}

void
exposure_release(struct exposure *exposure)
{
    FOR_EACH (item, *exposure)
        schema_free(&exposure_item_schema, item);
    list_release(&exposure->list);
}
