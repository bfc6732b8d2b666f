/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/properties.h"
#include "base/faults/fault-traits.h"
#include "base/parse.h"
#include "harness/suites/ledger/verdict.h"

struct gaps_hits {
    bool any, primary;
    bool roles[NODE_COUNT_MAX];
};

/* A fault that hit several roles has them as "a, b". */
static bool
gaps_list_has(const char *list, const char *name)
{
    for (size_t len; list != NULL && *list != '\0';
         list += len + strspn(list + len, ", ")) {
        len = strcspn(list, ", ");
        if (len == strlen(name) && memcmp(list, name, len) == 0)
            return true;
    }
    return false;
}

static void
gaps_add_hits(struct gaps_hits *h, const struct ledger_trial *t,
              const struct gap_roles *roles)
{
    for (size_t i = 0; i < t->fault_count; i++) {
        const struct ledger_fault *f = &t->faults[i];

        if (f->confirmed == 0 || fault_has(f->kind, FAULT_OF_DOWNSTREAM))
            continue;
        h->any = true;
        h->primary |= f->primary;
        for (size_t k = 0; roles != NULL && k < roles->count; k++)
            h->roles[k] |= gaps_list_has(f->role, roles->names[k]);
    }
}

static void
gaps_copy(char *to, size_t size, const char *text)
{
    snprintf(to, size, "%s", text);
    for (size_t len = strlen(to); !utf8_valid(to, len);)
        to[--len] = '\0';
}

static struct gap *
gaps_add(struct gaps *gaps, enum gap_kind kind, bool unproven, const char *text,
         const char *more)
{
    CLEANUP_FREE char *whole = xasprintf("%s%s", text, more);
    struct gap *gap = &gaps->items[gaps->count++];

    *gap = (struct gap){.kind = kind};
    gaps_copy(gap->text, sizeof(gap->text), whole);
    gaps->unproven |= unproven;
    return gap;
}

/* Returns NULL if there are already 'max' such gaps. */
static struct gap *
gaps_add_named(struct gaps *gaps, size_t max, const char *name,
               const char *text)
{
    size_t listed = 0;
    struct gap *gap;

    for (size_t i = 0; i < gaps->count; i++)
        listed += gaps->items[i].kind == GAP_PROMISE;
    if (listed >= max)
        return NULL;
    gap = gaps_add(gaps, GAP_PROMISE, true, text, "");
    gaps_copy(gap->name, sizeof(gap->name), name);
    return gap;
}

void
gaps_add_promise(struct gaps *gaps, const struct exposure_item *item)
{
    CLEANUP_FREE char *name =
        xasprintf("%s (%s)", property_subject(item->text), item->workload);
    CLEANUP_FREE char *why = exposure_explain_why(item->reason, item->remedy);
    struct gap *gap = gaps_add_named(gaps, GAPS_PROMISES_MAX, name, why);

    if (gap != NULL)
        gaps_copy(gap->property, sizeof(gap->property), item->property);
}

void
gaps_add_unproven(struct gaps *gaps, const char *name, const char *text)
{
    gaps_add_named(gaps, GAPS_CLASSES_MAX, name, text);
}

struct gaps
gaps_find(const struct ledger *l, const struct verdict_plan *plan,
          const bool *counts)
{
    bool row_aimed = false;
    struct gaps_hits hits = {0};
    struct gaps gaps = {0};

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        const struct verdict_row *row = verdict_row_of(plan, t);

        if (!counts[i] && !ledger_trial_violates(t))
            continue;
        if (row != NULL ? !row->canary : t->purpose == PURPOSE_SEARCH)
            gaps_add_hits(&hits, t, plan->roles);
        row_aimed |= row != NULL && row->aimed && t->state == LEDGER_FINISHED &&
                     t->status <= STATUS_INSUFFICIENT;
    }
    if (plan->stalled)
        gaps_add(&gaps, GAP_FAILOVER, plan->faults || plan->row_count > 0,
                 "the system never failed over (if that is by design, set "
                 "'failover: false')",
                 "");
    if ((plan->aimed || row_aimed) && !hits.primary)
        gaps_add(&gaps, GAP_PRIMARY, row_aimed,
                 "no fault hit a primary (does 'status' name one?)", "");
    for (size_t i = 0; plan->roles != NULL && i < plan->roles->count; i++)
        if (hits.any && !hits.roles[i])
            gaps_add(&gaps, GAP_ROLE, plan->whole, "no fault reached the role ",
                     plan->roles->names[i]);
    return gaps;
}
