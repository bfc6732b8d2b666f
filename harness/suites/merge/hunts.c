/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes one hunt of its parts. The joined ledger gives the verdict and the
 * groups of findings, as in any hunt. The parts' states add only sums, evidence
 * and the results of shrinks. The system need not be on this host.
 */
#include "config.h"

#include <string.h>

#include "devices/tracer/record.h"
#include "harness/suites/hunt/sources/source.h"
#include "harness/suites/merge/hunts.h"

/* Moves what all parts agree on from the model's state. */
static void
merge_adopt_settings(struct hunt_state *all, struct hunt_state *model)
{
    all->version = TAKE(model->version);
    all->seed = TAKE(model->seed);
    all->system = TAKE(model->system);
    all->provider = TAKE(model->provider);
    all->fingerprint = TAKE(model->fingerprint);
    all->roles = model->roles;
    all->untested = TAKE(model->untested);
    strings_add_all(&all->off, &model->off);
    all->options = model->options;
    model->options = (struct hunt_settings){0};
}

static void
merge_add_sums(struct hunt_state *all, const struct merge_part *p,
               const struct hunt_state *own)
{
    all->trial_count += own->trial_count;
    all->operations += own->operations;
    all->aimed_faults += own->aimed_faults;
    all->spent_ms += own->spent_ms;
    all->budget_ms += own->budget_ms;
    all->no_fault_tested |= own->no_fault_tested;
    all->all_workloads |= own->all_workloads;
    FOR_EACH (promise, own->scope)
        strings_add_all(&scope_put(&all->scope, promise->workload,
                                   promise->class, promise->obstacle)
                             ->kinds,
                        &promise->kinds);
    counts_add_all(&all->trials, &own->trials);
    counts_add_all(&all->workloads, &own->workloads);
    counts_add_all(&all->faults, &own->faults);
    counts_add_all(&all->errors, &own->errors);
    counts_add_all(&all->sizes, &own->sizes);
    counts_add_all(&all->sometimes, &own->sometimes);
    FOR_EACH (problem, own->problems) {
        struct hunt_problem *added = hunt_add_problem(all, problem);

        if (added != NULL)
            added->bundle = merge_locate_place(p, problem->bundle);
    }
}

static bool
merge_has_gap(const struct gaps *gaps, const struct gap *gap)
{
    for (size_t i = 0; i < gaps->count; i++)
        if (gaps->items[i].kind == gap->kind &&
            (gap->kind != GAP_ROLE ||
             strcmp(gaps->items[i].text, gap->text) == 0))
            return true;
    return false;
}

/* The merge has missed only what every part has missed. */
static void
merge_intersect_gaps(struct hunt_state *all, const struct hunt_state *own,
                     bool first)
{
    size_t kept = 0;

    if (first) {
        all->gaps = own->gaps;
        strings_add_all(&all->never_ran, &own->never_ran);
    }
    for (size_t i = 0; i < all->gaps.count; i++)
        if (merge_has_gap(&own->gaps, &all->gaps.items[i]))
            all->gaps.items[kept++] = all->gaps.items[i];
    all->gaps.count = kept;
    for (size_t i = all->never_ran.count; i-- > 0;)
        if (!strings_have(&own->never_ran, all->never_ran.items[i]))
            free(list_remove(&all->never_ran.list, i));
}

/* Returns false if the part is damaged. It may have no catalogue. */
static bool
merge_join_sources(struct hunt *h, const struct merge_part *p,
                   const struct hunt_state *own, bool whole)
{
    CLEANUP(catalogue_release) struct catalogue catalogue = {0};
    enum schema_result result = catalogue_load_counts(&catalogue, p->dir);
    const struct source_part part = {
        .dir = p->dir,
        .part = &p->part,
        .state = own,
        .catalogue = whole && result == SCHEMA_WHOLE ? &catalogue : NULL};

    sources_join(h, &part);
    function_record_join(h->pool.dir, p->dir);
    return whole && (result == SCHEMA_WHOLE || result == SCHEMA_UNREADABLE);
}

static void
merge_join_states(struct merge *m, struct hunt *h)
{
    unsigned stopped = 0, unfinished = 0;

    MERGE_EACH_PART (p, m) {
        CLEANUP(hunt_state_release) struct hunt_state own = {0};
        bool whole;

        if (p->is_gate)
            continue;
        whole = hunt_state_load(&own, p->dir) == SCHEMA_WHOLE;
        if (p == m->model)
            merge_adopt_settings(&h->state, &own);
        merge_adopt_evidence(&h->state, p, &own);
        if (!p->counts)
            continue;
        merge_add_sums(&h->state, p, &own);
        if (own.stage != HUNT_RUNNING)
            merge_intersect_gaps(&h->state, &own, stopped++ == 0);
        unfinished += !p->finished;
        if (!merge_join_sources(h, p, &own, whole))
            merge_refuse_damaged(m, p);
    }
    if (!m->summary.incomplete)
        return;
    /* No leg is done for the crash points of a missing part. */
    dict_release(&h->catalogue.walk.at.legs.dict);
    /* Only a finished part says what it has run. */
    if (unfinished > 0)
        strings_release(&h->state.never_ran);
}

static bool
merge_has_searched_with_faults(const struct ledger *l)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->trials[i]->purpose == PURPOSE_SEARCH &&
            l->trials[i]->state == LEDGER_FINISHED &&
            l->trials[i]->fault_count > 0)
            return true;
    return false;
}

static void
merge_judge_hunt(const struct merge *m, struct hunt *h)
{
    const struct verdict_plan plan = {
        /* A part that was asked for faults has confirmed one, or says so. */
        .faults = h->state.no_fault_tested ||
                  merge_has_searched_with_faults(&h->pool.ledger),
        .all_workloads = h->state.all_workloads,
        /* Parts without a scope name a class that their hosts lack so. */
        .unfinished =
            m->summary.incomplete ||
            merge_has_gap(&h->state.gaps, &(struct gap){.kind = GAP_HOST}),
        .stalled =
            merge_has_gap(&h->state.gaps, &(struct gap){.kind = GAP_FAILOVER}),
        .scope = &h->state.scope,
        .strict = m->strict};
    CLEANUP(verdict_release) struct ledger_verdict v = {0};

    verdict_decide(&h->pool.ledger, &plan, &h->known, &v);
    hunt_note_verdict(h, &v);
    for (size_t i = 0; i < v.gaps.count; i++)
        if (v.gaps.items[i].kind == GAP_PROMISE &&
            h->state.gaps.count < ARRAY_LEN(h->state.gaps.items))
            h->state.gaps.items[h->state.gaps.count++] = v.gaps.items[i];
}

int
merge_hunts(struct merge *m, bool silent, enum run_status *ret,
            struct error *err)
{
    const struct hunt_options options = {
        .as_json = m->options->as_json && !silent, .silent = silent};
    CLEANUP_FREE char *known = xasprintf("%s/" KNOWN_FILE, m->dir);
    CLEANUP(hunt_close)
    struct hunt h = {.options = &options, .live.quiet = true};

    pool_init(&h.pool, m->options->runner);
    if (pool_open(&h.pool, m->dir, err) < 0 ||
        known_load(&h.known, known, NULL, clock_wall_ns(), err) < 0)
        return -1;
    h.state = (struct hunt_state){.format = HUNT_FORMAT,
                                  .started_at = xstrdup(m->started_at),
                                  .directory = xstrdup(m->dir),
                                  .strict = m->strict};
    merge_join_states(m, &h);
    h.state.parts = part_summary_to_json(&m->summary);
    h.pool.zero_ns = pool_now_ns(&h.pool) - h.state.spent_ms * NS_PER_MS;
    h.tracker = merge_records(m);
    hunt_track(&h, TRACK_ALL);
    hunt_drop_duplicates(&h);
    merge_copy_evidence(&h);
    hunt_regroup(&h, NULL);
    merge_judge_hunt(m, &h);
    *ret = h.state.status;
    return hunt_conclude(&h, err);
}
