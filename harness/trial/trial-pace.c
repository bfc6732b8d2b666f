/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/service-watch.h"
#include "harness/trial/trial-pace.h"

/* For each workload after a heal: enough to read each of a few keys, and to
 * give the next fault fresh writes to lose. */
#define PACE_OPERATIONS 32
#define PACE_WRITES 8

bool
trial_pace_has_served(void *trial, bool first, int64_t worth_ns)
{
    bool enough = true;

    for (struct trial *m = trial; m != NULL; m = m->next) {
        double usual = m->spec.scenario->rate * (double)worth_ns / 1e9;
        uint64_t least = MAX(PACE_OPERATIONS, (uint64_t)usual);
        struct load_stats stats;

        load_stats(m->load, &stats);
        if (first) {
            m->pace.operations = stats.operations;
            m->pace.writes = stats.writes;
        }
        enough &= stats.operations >= m->pace.operations + least &&
                  stats.writes >= m->pace.writes + PACE_WRITES;
    }
    return enough;
}

/* Only a paced window gets shorter. Any other spends the time on more faults.
 */
bool
trial_pace_may_hurry(void *trial)
{
    const struct trial *t = trial;

    return t->spec.scenario->paced || atomic_load(&t->pace.has_spare_cpu);
}

bool
trial_pace_has_evidence(void *trial, bool first)
{
    bool enough = trial_pace_has_served(trial, first, 0);

    for (const struct trial *m = trial; m != NULL && enough; m = m->next)
        enough = service_watch_state(m->records.history_path, true) ==
                 SERVICE_SERVING;
    return enough;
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
