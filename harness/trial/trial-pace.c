/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/analyzer.h"
#include "analyzer/checkers.h"
#include "analyzer/service-watch.h"
#include "harness/trial/trial-pace.h"

/* For each workload after a heal: enough to read each of a few keys, and to
 * give the next fault fresh writes to lose. */
#define PACE_OPERATIONS 32
#define PACE_WRITES 8
/* A check reads the whole history, so it gets at most this part of the time. */
#define PACE_LOOK_PARTS 20
#define PACE_LOOK_INTERVAL_NS (2 * NS_PER_S)
#define PACE_LOOK_MAX_NS NS_PER_S

bool
trial_pace_has_evidence(void *trial, bool first)
{
    bool enough = true;

    for (struct trial *m = trial; m != NULL; m = m->next) {
        struct load_stats stats;

        load_stats(m->load, &stats);
        if (first) {
            m->pace.operations = stats.operations;
            m->pace.writes = stats.writes;
        }
        enough &= stats.operations >= m->pace.operations + PACE_OPERATIONS &&
                  stats.writes >= m->pace.writes + PACE_WRITES;
    }
    for (const struct trial *m = trial; m != NULL && enough; m = m->next)
        enough = service_watch_state(m->records.history_path, true) ==
                 SERVICE_SERVING;
    return enough;
}

/* An outage or a crash may still be excused, or have further consequences. */
static bool
pace_has_wrong_data(const struct trial *t)
{
    const struct analyzer_options options = {.deadline_ns = PACE_LOOK_MAX_NS,
                                             .origin = ORIGIN_RUN,
                                             .growing = true,
                                             .jobs = 1};
    CLEANUP(analysis_free_p) struct analysis *analysis = NULL;

    if (analyzer_run(t->records.history_path, &options, &analysis,
                     &(struct error){0}) < 0)
        return false;
    FOR_EACH (f, analysis->whole->findings)
        if (checker_is(f->checker, CHECKER_DATA))
            return true;
    return false;
}

bool
trial_pace_sees_violation(struct trial *t)
{
    int64_t began_ns = clock_now_ns(clock_monotonic()), took_ns;
    bool found = false;

    if (!t->spec.end_on_violation || plan_fault_count(&t->plan) == 0 ||
        began_ns < t->pace.look_ns)
        return false;
    for (const struct trial *m = t; m != NULL && !found; m = m->next)
        found = pace_has_wrong_data(m);
    took_ns = clock_now_ns(clock_monotonic()) - began_ns;
    t->pace.look_ns =
        began_ns + MAX(PACE_LOOK_INTERVAL_NS, PACE_LOOK_PARTS * took_ns);
    return found;
}

int64_t
trial_pace_ahead_ns(const struct trial_pace *p, int64_t at_ns)
{
    int64_t ahead_ns = 0;

    FOR_EACH (advance, p->advances)
        if (advance->at_ns <= at_ns)
            ahead_ns = advance->ahead_ns;
    return ahead_ns;
}

void
trial_pace_note_advance(struct trial_pace *p, int64_t at_ns, int64_t ahead_ns)
{
    if (trial_pace_ahead_ns(p, at_ns) != ahead_ns)
        *LIST_NEW(p->advances) = (struct trial_advance){at_ns, ahead_ns};
}

void
trial_pace_release(struct trial_pace *p)
{
    FOR_EACH (advance, p->advances)
        free(advance);
    list_release(&p->advances.list);
}
