/* SPDX-License-Identifier: Apache-2.0 */
/* A hunt's use of the record of findings. One for a planted bug has none. */
#include "config.h"

#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/tracking/commit.h"
#include "harness/suites/tracking/retests.h"

#define HUNT_RETESTS_PERCENT 25

static struct night_source
hunt_source(void *ctx)
{
    struct hunt *h = ctx;

    return (struct night_source){.dir = h->pool.dir,
                                 .hunt = h->saved,
                                 .ledger = &h->pool.ledger,
                                 .known = &h->known};
}

void
hunt_track(struct hunt *h, enum tracker_step step)
{
    struct night_source source;

    if (h->state.options.swarm.bug != NULL)
        return;
    if (h->tracker.output == NULL)
        tracker_open(&h->tracker, h->pool.dir, h->options->output,
                     commit_directory_of(h->state.options.system));
    if (h->saved == NULL)
        h->saved = hunt_state_to_json(&h->state);
    source = hunt_source(h);
    tracker_advance(&h->tracker, &source, step, &h->state.tracked);
    if (h->tracker.store.failure.kind != ERROR_NONE)
        pool_fail(&h->pool, &h->tracker.store.failure);
}

static void
hunt_retest_finished(void *ctx, const struct lane *l)
{
    hunt_count_trials(ctx, l);
}

/* Its shrinks measure failure rates, and a gate has retested before its hunt.
 */
void
hunt_retest(struct hunt *h)
{
    const struct swarm_options *o = &h->state.options.swarm;
    CLEANUP(strings_release) struct strings providers = {0};

    if (h->options->fresh || h->options->part.of_gate || h->resumed ||
        o->workload != NULL || o->nemesis != NULL)
        return;
    strings_add(&providers, h->state.provider);
    retests_run(
        &(struct retests){.tracker = &h->tracker,
                          .pool = &h->pool,
                          .live = &h->live,
                          .providers = &providers,
                          .uri = h->state.options.uri,
                          .output = h->pool.dir,
                          .percent = HUNT_RETESTS_PERCENT,
                          .overhead_ns = h->swarm.calibration.overhead_ns,
                          .source = hunt_source,
                          .finished = hunt_retest_finished,
                          .ctx = h});
}
