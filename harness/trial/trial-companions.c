/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Several workloads in one trial. Each further workload runs in a companion: a
 * trial that has its own load, history and analysis, and borrows the rest from
 * the first one. Its history gets a copy of each fault and of each note about
 * the cluster, so it reads like that of a run with this workload alone.
 *
 * After the analysis, the workload with the most findings leads: its history
 * becomes the bundle's (analyzer/workloads.h).
 *
 * Failure modes: a copy that cannot be written fails that history's seal.
 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <unistd.h>

#include "analyzer/unset-keys.h"
#include "analyzer/workloads.h"
#include "base/json-get.h"
#include "base/program/remembers.h"
#include "harness/scenario/more-workloads.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/node/fanout.h"

static_assert(MORE_WORKLOADS_MAX < NODE_COUNT_MAX, "fanout() runs them");

/* ---- lifecycle ---- */

/* Equal seeds would give two workloads the same operation ids. */
static uint64_t
companion_seed(uint64_t seed, const char *name)
{
    struct rng root, own;

    rng_init(&root, seed);
    own = rng_fork(&root, name, 0);
    return rng_below(&own, UINT64_C(1) << 53);
}

int
trial_add_companions(struct trial *t, struct error *err)
{
    struct trial *last = t;

    if (t->spec.stop && t->spec.scenario->more_count > 0)
        return error_set(err, ERROR_CONFIG,
                         "--stop-on-violation watches one workload; remove "
                         "'" MORE_WORKLOADS_KEY "' from the scenario");
    for (size_t i = 0; i < t->spec.scenario->more_count; i++) {
        struct trial *c = xcalloc(1, sizeof(*c));

        c->first = t;
        /* Each load has one more client, for its setup. */
        c->first_client = last->first_client +
                          (unsigned)last->spec.scenario->client_count + 1;
        c->deployment = t->deployment;
        c->started_wall_ns = t->started_wall_ns;
        c->spec = t->spec;
        c->spec.scenario = xcalloc(1, sizeof(*c->spec.scenario));
        *c->spec.scenario = more_workloads_view(t->spec.scenario, i);
        c->spec.seed = companion_seed(t->spec.seed, c->spec.scenario->workload);
        last->next = c;
        last = c;
        if (trial_make_workload(c, err) < 0)
            return error_wrap(err, MORE_WORKLOADS_KEY);
    }
    return 0;
}

void
trial_free_companions(struct trial *t)
{
    while (t->next != NULL) {
        struct trial *c = t->next;

        t->next = c->next;
        trial_close_records(&c->records);
        if (c->workload != NULL)
            c->workload->ops->free(c->workload);
        arena_release(&c->verdict.arena);
        analysis_free(c->verdict.analysis);
        free(c->spec.scenario);
        free(c);
    }
}

/* ---- histories ---- */

static bool
companion_shares_event(const struct event *e)
{
    static const char *const workload_notes[] = {
        "view",       "forbidden",        "unread",
        "progress",   "quorum",           "audit",
        "unresolved", "outage",           "workload_broken",
        "converged",  RECOVERY_LATE_NOTE, REMEMBERS_UNRESOLVABLE};

    if (e->kind != EVENT_NOTE)
        return e->kind == EVENT_FAULT;
    for (size_t i = 0; i < ARRAY_LEN(workload_notes); i++)
        if (strcmp(e->function, workload_notes[i]) == 0)
            return false;
    return true;
}

void
trial_copy_event(void *trial, const struct event *event)
{
    struct trial *t = trial;

    if (t->next == NULL || !companion_shares_event(event))
        return;
    for (struct trial *c = t->next; c != NULL; c = c->next) {
        struct event copy = *event;

        copy.time_ns = 0; /* a history is in the order of its own timestamps */
        history_append(c->records.history, &copy, HISTORY_BUFFERED,
                       &(struct error){0});
    }
}

static char *
companion_file(const struct trial *t, const char *name)
{
    return xasprintf(ANALYZER_WORKLOADS "/%s/%s", t->workload->ops->name, name);
}

static char *
companion_history_path(const struct trial *t, struct error *err)
{
    CLEANUP_FREE char *name = companion_file(t, BUNDLE_HISTORY);

    return bundle_path(t->first->records.bundle, name, err);
}

int
trial_open_companions(struct trial *t, struct error *err)
{
    for (struct trial *c = t->next; c != NULL; c = c->next) {
        json_auto_t *meta = trial_history_meta(c);

        c->records.history_path = companion_history_path(c, err);
        if (c->records.history_path == NULL)
            return -1;
        c->records.history = history_writer_open(c->records.history_path, meta,
                                                 &t->since.clock, err);
        if (c->records.history == NULL)
            return -1;
    }
    if (t->next != NULL)
        history_writer_tap(t->records.history, trial_copy_event, t);
    return 0;
}

/* ---- phases ---- */

struct companion_work {
    int (*run)(struct trial *t, struct error *err);
    struct trial *trials[MORE_WORKLOADS_MAX + 1];
};

static int
companion_run(void *ctx, unsigned i, struct error *err)
{
    struct companion_work *w = ctx;

    if (w->run(w->trials[i], err) == 0)
        return 0;
    return trial_name_workload(w->trials[i], err);
}

int
trial_name_workload(const struct trial *t, struct error *err)
{
    return t->first->next == NULL
               ? -1
               : error_wrap(err, "workload %s", t->workload->ops->name);
}

int
trial_run_each(struct trial *t, int (*run)(struct trial *t, struct error *err),
               struct error *err)
{
    struct companion_work work = {.run = run};
    unsigned count = 0;

    for (; t != NULL; t = t->next)
        work.trials[count++] = t;
    return fanout(node_set_all(count), companion_run, &work, err);
}

/* ---- the joint result ---- */

static size_t
companion_rank(const struct trial *t)
{
    const struct workload_result *r = trial_result(t);

    if (r->checkers.count == 0)
        return 0;
    return 2 * r->findings.count + (result_verdict(r) != VERDICT_VALID);
}

/* With a link, a driver that is killed here leaves every history in place. */
static int
companion_promote(struct trial *t, struct trial *lead, struct error *err)
{
    CLEANUP_FREE char *aside = companion_history_path(t, err);
    const char *top = t->records.history_path;

    if (aside == NULL)
        return -1;
    if ((link(top, aside) < 0 && rename(top, aside) < 0) ||
        rename(lead->records.history_path, top) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "moving %s", top);
    return 0;
}

int
trial_join_companions(struct trial *t, struct error *err)
{
    struct trial *lead = t;
    struct analysis *joint;
    int result = 0;

    if (t->next == NULL)
        return 0;
    for (struct trial *c = t->next; c != NULL; c = c->next)
        if (companion_rank(c) > companion_rank(lead))
            lead = c;
    if (lead != t && (result = companion_promote(t, lead, err)) < 0)
        lead = t;
    for (struct trial *m = t; m != NULL && result == 0; m = m->next) {
        CLEANUP_FREE char *name = companion_file(m, "analysis.json");
        json_auto_t *saved = analysis_save(m->verdict.analysis);

        result = bundle_add_json(t->records.bundle, name, saved, err);
    }
    joint = TAKE(lead->verdict.analysis);
    analysis_lead(joint, lead->workload->ops->name);
    for (struct trial *m = t; m != NULL; m = m->next) {
        if (m != lead)
            analysis_join(joint, m->workload->ops->name,
                          TAKE(m->verdict.analysis));
        if (m->verdict.complete_sweeps < t->verdict.complete_sweeps)
            t->verdict.complete_sweeps = m->verdict.complete_sweeps;
    }
    t->verdict.analysis = joint;
    trial_remark(t,
                 "timeline and event numbers are those of workload %s; the "
                 "other histories are in " ANALYZER_WORKLOADS "/",
                 lead->workload->ops->name);
    return result;
}
