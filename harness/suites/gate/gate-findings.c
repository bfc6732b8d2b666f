/* SPDX-License-Identifier: Apache-2.0 */
/* A gate's use of the record of findings. */
#include "config.h"

#include <string.h>

#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/rows/saved-rows.h"
#include "harness/suites/rows/sharing.h"
#include "harness/suites/tracking/commit.h"
#include "harness/suites/tracking/retests.h"

static struct night_source
gate_source(void *ctx)
{
    struct gate *g = ctx;

    return (struct night_source){.dir = g->dir,
                                 .gate = g->state,
                                 .ledger = &g->pool.ledger,
                                 .known = &g->known};
}

/* Other suites have other durations of faults. */
static void
gate_learn_outages(struct gate_state *state, const struct lives *lives)
{
    dict_release(&state->outage_norms.dict);
    for (size_t i = lives->place; i-- > lives->lineage.foreign_count;) {
        const struct night *n = lives->lineage.nights.items[i];

        if (string_is(n->suite, state->plan.suite))
            outage_norms_add(&state->outage_norms, &n->outages_ms);
    }
}

/* Nights that left nothing out, such as those with --only, change no turn. */
static void
gate_learn_left_out(struct gate *g)
{
    const struct lives *lives = &g->tracker.lives;
    int64_t count = 0;

    for (size_t i = lives->place; i-- > lives->lineage.foreign_count;) {
        const struct night *n = lives->lineage.nights.items[i];

        if (n->kind != NIGHT_GATE || n->left_out.count == 0 ||
            !string_is(n->suite, g->state->plan.suite))
            continue;
        FOR_EACH (scenario, n->left_out)
            if (counts_get(&g->nights_left_out, scenario) == count)
                counts_add(&g->nights_left_out, scenario, 1);
        count++;
    }
}

void
gate_track(struct gate *g, enum tracker_step step)
{
    const struct night_source source = gate_source(g);
    bool first = g->tracker.output == NULL;

    if (first)
        tracker_open(&g->tracker, g->dir, g->options->output,
                     commit_find_checkout(&g->state->plan));
    tracker_advance(&g->tracker, &source, step, &g->state->tracked);
    if (first)
        gate_learn_left_out(g);
    if (step == TRACK_ALL)
        gate_learn_outages(g->state, &g->tracker.lives);
    if (g->tracker.store.failure.kind != ERROR_NONE)
        pool_fail(&g->pool, &g->tracker.store.failure);
}

static void
gate_retest_finished(void *ctx, const struct lane *l)
{
    (void)l;
    gate_save(ctx);
    gate_stop_if_violated(ctx);
}

static bool
gate_has_found(const struct gate_state *state)
{
    FOR_EACH (f, state->tracked.findings)
        if (f->failed_now && tracked_blocks(f))
            return true;
    return false;
}

void
gate_retest(struct gate *g, bool first)
{
    const struct gate_plan *plan = &g->state->plan;
    bool release = plan->scope.release || plan->share.gate.release;
    CLEANUP(strings_release) struct strings providers = {0};
    struct retests r = {
        .tracker = &g->tracker,
        .pool = &g->pool,
        .live = &g->live,
        .providers = &providers,
        .uri = g->options->target.uri,
        .output = g->options->output,
        .percent = first ? RETESTS_FIRST_PERCENT : RETESTS_PERCENT,
        .planned_ns = sharing_sum_windows(g->state),
        .overhead_ns = budget_overhead_ns(g->state),
        /* The other findings must not shorten the rows of a release. */
        .only_blocking = first && release,
        .of_release = release,
        .measures = true,
        .source = gate_source,
        .finished = gate_retest_finished,
        .ctx = g};

    if (g->only_reevaluates)
        return;
    if (plan->only != NULL || !suite_retests(plan->suite, release)) {
        r.only_tested = gate_tests_fix(g->state);
        if (first || !(r.only_tested || gate_has_found(g->state)))
            return;
        gate_track(g, TRACK_ALL);
        r.only_blocking = true;
        r.only_found = r.measures = !r.only_tested;
        r.percent = RETESTS_MEASURE_PERCENT;
    }
    FOR_EACH (row, g->state->rows) {
        strings_add(&providers, row->provider);
        /* A resumed gate, too, measures its findings after its rows. */
        if (first && !row->calibration && row->attempts.count > 0)
            r.measures = false;
    }
    g->state->regressions_left_out = retests_run(&r);
}
