/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Joins the catalogues of a hunt's parts. The parts start from the same
 * catalogue. A sum of their counts would multiply it each night, so a count is
 * the largest of theirs.
 */
#include "config.h"

#include <sys/param.h>

#include "harness/suites/hunt/catalogue.h"

/* Returns whether the merge lacks a trigger or a plan that the part has. */
static bool
merge_event_counts(struct catalogue *all, const struct system_event *own)
{
    struct system_event *e =
        DICT_PUT_UP_TO(all->events, own->name, CATALOGUE_EVENTS_MAX);

    if (e == NULL)
        return false;
    e->general |= own->general;
    e->routine |= own->routine;
    e->echo |= own->echo;
    e->seen = MAX(e->seen, own->seen);
    e->count = MAX(e->count, own->count);
    e->multi_sector = MAX(e->multi_sector, own->multi_sector);
    e->tries = MAX(e->tries, own->tries);
    e->hits = MAX(e->hits, own->hits);
    e->turn = MAX(e->turn, own->turn);
    return e->on == NULL || (e->plan == NULL && own->plan != NULL);
}

static void
merge_triggers_and_plans(struct catalogue *all, const char *dir)
{
    CLEANUP(catalogue_release) struct catalogue own = {0};
    CLEANUP(counts_release) struct counts numbers = {0}; /* by the part's ids */

    catalogue_load(&own, dir);
    FOR_EACH (theirs, own.events) {
        struct system_event *e = DICT_GET(all->events, theirs->name);
        struct catalogue_plan *plan = DICT_GET(own.plans, theirs->plan);

        if (e != NULL && e->on == NULL)
            e->on = TAKE(theirs->on);
        if (e == NULL || e->plan != NULL || plan == NULL)
            continue;
        if (plan->draft != NULL)
            counts_add(&numbers, plan->name, (int64_t)all->plans.count);
        /* A hunt numbers its plans, so these ids are free in the next one. */
        e->plan = xasprintf("m%d", (int)counts_get(&numbers, plan->name));
        if (plan->draft != NULL)
            DICT_PUT(all->plans, e->plan)->draft = TAKE(plan->draft);
    }
}

void
catalogue_join(struct catalogue *all, const struct catalogue *counts,
               const char *dir)
{
    bool lacks = false;

    all->trials = MAX(all->trials, counts->trials);
    FOR_EACH (event, counts->events)
        lacks |= merge_event_counts(all, event);
    if (lacks)
        merge_triggers_and_plans(all, dir);
}
