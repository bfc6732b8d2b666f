/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The opportunities of an upgrade: writes that were acknowledged before any
 * node left the previous release, and read after all ran the candidate.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/opportunities/opportunities.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/jobs.h"
#include "base/faults/fault-traits.h"

void
opportunities_find_upgrade(struct opportunities *o)
{
    const struct table *t = o->table;
    const struct remark *note = table_last_note(t, "upgrade");

    if (note == NULL || !fields_flag(&note->fields, "complete"))
        return;
    FOR_EACH_DISTURBANCE (d, t, REACH_INJECTION, .traits = FAULT_CHANGES_BUILD,
                          .to = moment_of(t, note->event)) {
        const struct fault_record *f = d->fault;

        o->upgrade_begun = o->upgrade_begun ?: f->begun.event;
        o->upgrade_done = MAX(o->upgrade_done, f->injected.event);
    }
}

void
opportunities_add_old_write(struct opportunities *o, uint32_t acknowledged,
                            uint32_t read)
{
    if (acknowledged < o->upgrade_begun && read > o->upgrade_done)
        opportunities_add(o, PROPERTY_UPGRADE, acknowledged, read);
}

/* Locks, ids and users' checkers have no reads that Ordeal can match to writes.
 * Their checker holds each later response against the earlier ones. */
static void
upgrade_count_responses(struct opportunities *o)
{
    const struct operations *ops = &o->table->operations;
    uint32_t first = TABLE_NONE;

    for (uint32_t op = 0; op < ops->count; op++) {
        first = MIN(first, ops->end[op]);
        if (ops->end[op] != TABLE_NONE)
            opportunities_add_old_write(o, first, ops->invoke[op]);
    }
    /* Responses that were counted are discarded only for lack of a checker. */
    if (o->of[PROPERTY_UPGRADE].total > 0)
        opportunities_explain(
            o, PROPERTY_UPGRADE, "give the workload a model or a checker",
            "no checker compares the responses of the releases");
    else
        opportunities_explain(o, PROPERTY_UPGRADE, "raise the rate",
                              "one of the releases answered no operation");
}

/* A job that waited across the upgrade is an old write, if its loss would have
 * been reported. */
static void
upgrade_count_jobs(struct opportunities *o)
{
    const struct jobs *j = o->table->jobs;
    const struct property_count *losses = &o->of[property_find("lost_job")];
    struct property_count *n = &o->of[PROPERTY_UPGRADE];
    bool owed =
        losses->total > 0 && j->promises.promise != DOWNSTREAM_AT_MOST_ONCE;

    for (uint32_t i = 0; owed && i < j->count; i++)
        if (j->items[i].completed != TABLE_NONE)
            opportunities_add_old_write(o, j->items[i].accepted,
                                        j->items[i].completed);
    n->obligations = losses->obligations;
    if (n->total == 0)
        n->untested_for = "queued jobs";
}

static void
upgrade_count_without_reads(struct opportunities *o)
{
    o->of[PROPERTY_UPGRADE].text = "consistent across the upgrade";
    if (o->table->jobs != NULL && o->table->jobs->has_submissions)
        upgrade_count_jobs(o);
    if (o->of[PROPERTY_UPGRADE].total == 0)
        upgrade_count_responses(o);
}

static void
upgrade_discard_hurried(struct opportunities *o)
{
    opportunities_discard(o, PROPERTY_UPGRADE);
    opportunities_explain(
        o, PROPERTY_UPGRADE, "set 'await_restarts', or leave more time",
        "a node failed all requests of a function from one step to the next");
}

void
opportunities_count_upgrade(struct opportunities *o)
{
    const struct property_count *writes = &o->of[PROPERTY_LOST_WRITE];
    struct property_count *n = &o->of[PROPERTY_UPGRADE];
    const struct remark *note = table_last_note(o->table, "upgrade");

    if (note == NULL)
        return;
    opportunities_list(o, PROPERTY_UPGRADE,
                       o->upgrade_done != 0 &&
                           o->of[PROPERTY_DURABILITY].promised);
    n->by_model = true;
    n->helpers =
        writes->listed
            ? writes->helpers
            : "own_checker test_command lost_job duplicate_effect job_state "
              "api_durability";
    if (fields_flag(&note->fields, "identical"))
        opportunities_explain(o, PROPERTY_UPGRADE,
                              "name an older release; a variable counts only "
                              "if a command or a copied file mentions it",
                              "'previous' is identical to the candidate");
    else if (o->upgrade_done == 0)
        opportunities_explain(o, PROPERTY_UPGRADE, "upgrade all nodes",
                              "not all nodes served on the candidate");
    else if (o->upgrade_hurried)
        upgrade_discard_hurried(o);
    else if (!writes->listed)
        upgrade_count_without_reads(o);
}
