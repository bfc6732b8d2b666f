/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks the histories while they grow, in a small part of the time, until one
 * has wrong data. That finding is logged, and goes into status.json. Only the
 * check after the run decides the verdict.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers.h"
#include "base/log.h"
#include "harness/trial/trial-internal.h"

/* A check reads the whole history, so it gets at most this part of the time. */
static constexpr int64_t WATCH_PARTS = 30;
static constexpr int64_t WATCH_INTERVAL_NS = 2 * NS_PER_S;
static constexpr int64_t WATCH_CHECK_MAX_NS = NS_PER_S;

/* An outage or a crash may still be excused, or have further consequences. */
static json_t *
watch_find_wrong_data(const struct trial *t)
{
    const struct analyzer_options options = {.deadline_ns = WATCH_CHECK_MAX_NS,
                                             .origin = ORIGIN_RUN,
                                             .growing = true,
                                             .jobs = 1};
    CLEANUP(analysis_free_p) struct analysis *analysis = NULL;

    if (analyzer_run(t->records.history_path, &options, &analysis,
                     &(struct error){0}) < 0)
        return NULL;
    FOR_EACH (f, analysis->whole->findings) {
        json_t *saved;

        if (!checker_is(f->checker, CHECKER_DATA))
            continue;
        log_info("run", "violation: %s", f->signature);
        saved = schema_save(&result_finding_schema, f);
        json_object_set_new(saved, "count", json_integer(1));
        return saved;
    }
    return NULL;
}

void
trial_watch_histories(struct trial *t)
{
    struct trial_progress *p = &t->progress;
    int64_t began_ns = clock_now_ns(clock_monotonic()), took_ns;
    json_t *found = NULL;

    /* These two have a live judge. */
    if (t->spec.manual || t->spec.stop || p->violated || began_ns < p->watch_ns)
        return;
    for (const struct trial *m = t; m != NULL && found == NULL; m = m->next)
        found = watch_find_wrong_data(m);
    took_ns = clock_now_ns(clock_monotonic()) - began_ns;
    p->watch_ns = began_ns + MAX(WATCH_INTERVAL_NS, WATCH_PARTS * took_ns);
    if (found == NULL)
        return;
    pthread_mutex_lock(&p->lock);
    p->findings = json_pack("[o]", found);
    pthread_mutex_unlock(&p->lock);
    p->violated = true;
}
