/* SPDX-License-Identifier: Apache-2.0 */
/* Short trials for the promises that no draw has tested. */
#include "config.h"

#include "harness/suites/hunt/sources/source.h"
#include "harness/suites/ledger/unproven.h"

/* They begin after this share of the budget, and each promise gets so many. */
constexpr double PROMISE_AFTER_BUDGET_SHARE = 0.25;
constexpr int64_t PROMISE_TRIES_MAX = 4;

/* Returns whether a trial has tested the promise, or a running one may. */
static bool
promise_is_tried(const struct hunt *h, const struct promise *p)
{
    CLEANUP_FREE char *workload = xasprintf("workload %s", p->workload ?: "");
    CLEANUP(strings_release) struct strings missing = {0};

    strings_add_all(&missing, &p->kinds);
    for (size_t i = 0; i < h->pool.ledger.count; i++) {
        const struct ledger_trial *t = h->pool.ledger.trials[i];

        if (t->purpose != PURPOSE_SEARCH || t->state != LEDGER_FINISHED ||
            (t->status != STATUS_PASSED && t->status != STATUS_VIOLATION))
            continue;
        promise_remove_confirmed(&missing, t);
        if (promise_is_tested_by(p, t) && missing.count == 0)
            return true;
    }
    FOR_EACH (kind, h->swarm.kinds.all) {
        CLEANUP_FREE char *feature = xasprintf("kind %s", kind->name);

        if (string_is(kind->class, p->class) &&
            (missing.count == 0 || strings_have(&missing, kind->name)) &&
            counts_get(&h->swarm.running, feature) > 0)
            return true;
    }
    return counts_get(&h->swarm.running, workload) > 0;
}

static struct draft *
promise_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    struct counts *tries_by_name = state;

    if ((double)(turn->left_ns / NS_PER_MS) >
        (1 - PROMISE_AFTER_BUDGET_SHARE) * (double)h->state.budget_ms)
        return NULL;
    /* A hunt that cannot pass has better uses for its time. */
    FOR_EACH (finding, h->state.findings)
        if (finding->known == NULL)
            return NULL;
    FOR_EACH (p, h->state.scope) {
        const char *name = p->class ?: p->workload;
        int64_t tries = counts_get(tries_by_name, name);
        struct draft *draft;

        if (tries >= PROMISE_TRIES_MAX || promise_is_tried(h, p))
            continue;
        counts_add(tries_by_name, name, 1);
        draft = swarm_draw_promise(&h->swarm, p, (size_t)tries, &h->rng);
        if (draft != NULL)
            return draft;
    }
    return NULL;
}

static void
promise_release(struct hunt *h, void *state)
{
    counts_release(state);
}

const struct source source_promise = {
    .name = "promise",
    .state_size = sizeof(struct counts),
    .next = promise_next,
    .release = promise_release,
};
