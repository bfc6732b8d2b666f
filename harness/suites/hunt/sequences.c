/* SPDX-License-Identifier: Apache-2.0 */
/* Which fault sequences a draft gets. */
#include "config.h"

#include <math.h>
#include <sys/param.h>

#include "harness/suites/hunt/swarm-internal.h"

#define SEQUENCE_STEPS_MAX 4
#define SEQUENCE_LAST_SHARE 0.6

/* Returns the sequence that ran least often, counting those in 'used'. */
static const struct fault_sequence *
sequence_next(const struct swarm *s, const struct draft *draft,
              const struct counts *used, bool last, struct rng *rng)
{
    const struct fault_sequence *best = NULL;
    double best_cost = INFINITY;

    FOR_EACH (sequence, s->tables.sequences) {
        CLEANUP_FREE char *feature = xasprintf("sequence %s", sequence->name);
        double uses = (double)counts_get(used, sequence->name) + rng_unit(rng);
        double cost =
            (swarm_trials(s, feature) + uses) / swarm_damping(s, feature);

        if (cost < best_cost && sequence->last == last &&
            sequence->min_nodes <= draft_node_count(draft)) {
            best = sequence;
            best_cost = cost;
        }
    }
    return best;
}

/* Most sequences leave a bare quorum of three nodes. On more nodes, their first
 * turn would be wasted. */
bool
sequences_want_usual_size(const struct swarm *s)
{
    FOR_EACH (sequence, s->tables.sequences) {
        CLEANUP_FREE char *feature = xasprintf("sequence %s", sequence->name);

        if (MAX(sequence->min_nodes, 3) <=
                (int64_t)s->subject->target.node_count &&
            swarm_trials(s, feature) < 1)
            return true;
    }
    return false;
}

bool
swarm_add_steps(const struct swarm *s, struct draft *draft, const json_t *steps,
                int64_t at_ms, struct rng *rng)
{
    CLEANUP(strings_release)
    struct strings kinds =
        sequence_add(&s->kinds, draft->scenario, steps, at_ms, rng);

    draft_add_kinds(draft, &kinds);
    return kinds.count > 0;
}

/* Adds the sequence whose turn it is, and returns its length. */
static int64_t
sequence_add_next(const struct swarm *s, struct draft *draft,
                  struct counts *used, bool last, int64_t at_ms,
                  struct rng *rng)
{
    const struct fault_sequence *next =
        sequence_next(s, draft, used, last, rng);
    int64_t ms = 0;

    if (next == NULL)
        return 0;
    /* One that is impossible here has had its turn, too. */
    counts_add(used, next->name, 1);
    draft_add_feature(draft, "sequence", next->name);
    for (int64_t i = 0; i < MAX(next->tries, 1); i++)
        if (swarm_add_steps(s, draft, next->steps, at_ms + ms, rng))
            ms += sequence_length_ms(next, &s->kinds, rng);
    return ms;
}

int64_t
sequences_add(const struct swarm *s, struct draft *draft, int64_t active_ms,
              bool composed, struct rng *rng)
{
    json_t *faults = draft_faults(draft);
    size_t count = s->tables.sequences.count;
    int64_t at_ms = template_time_ms(&s->kinds, rng, 0.5, 1.5);
    CLEANUP(counts_release) struct counts used = {0};

    while (count-- > 0 && at_ms < active_ms &&
           json_array_size(faults) + 2 * SEQUENCE_STEPS_MAX <= SWARM_DRAWN_MAX)
        at_ms += composed
                     ? moves_add(s, draft, at_ms, rng)
                     : sequence_add_next(s, draft, &used, false, at_ms, rng);
    if (rng_chance(rng, SEQUENCE_LAST_SHARE))
        at_ms += sequence_add_next(s, draft, &used, true, at_ms, rng);
    return at_ms;
}
