/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Engines against the definition of what they decide, on a few random calls.
 */
#ifndef ORDEAL_TESTS_LIB_EXACT_DEFINITION_H
#define ORDEAL_TESTS_LIB_EXACT_DEFINITION_H

#include "tests/lib/exact-trial.h"
#include "tests/lib/seed.h"

/* What is promised of a few calls, word for word. */
struct definition {
    const char *model;
    const struct engine_ops *engine;
    /* Right histories, but for one answer that is changed in half of them; the
     * truth says whether to a wrong one. */
    void (*fill)(struct calls *c, struct rng *rng);
    enum verdict (*truth)(const struct calls *c);
};

static inline void
definition_run(const struct definition *definition, uint64_t usual)
{
    const struct model_ops *model = model_find(definition->model);
    uint64_t seen[3] = {0}, count = test_trials(usual);

    for (uint64_t seed = 0; seed < count; seed++) {
        struct rng rng;
        rng_init(&rng, test_case_seed(seed));
        struct calls *c = trial_intervals(model, &rng);
        definition->fill(c, &rng);
        enum verdict expected = definition->truth(c);
        struct problem p = {.calls = c, .count = c->count, .key = VALUE_ABSENT};
        struct budget b = agree_budget();
        struct decision d;
        engine_decide(definition->engine, &p, &b, &d);
        seen[d.verdict]++;
        if (d.verdict != expected) {
            printf("# seed %" PRIu64 ", in truth %s\n", seed,
                   verdict_name(expected));
            trial_print(c, &d);
        }
        CHECK_INT(d.verdict, expected);
        decision_release(&d);
        calls_free(c);
    }
    agree_report(definition->model, count - seen[VERDICT_INVALID],
                 seen[VERDICT_INVALID]);
    printf("# %" PRIu64 " unknown\n", seen[VERDICT_UNKNOWN]);
    CHECK(seen[VERDICT_VALID] > count / 20);
    CHECK(seen[VERDICT_INVALID] > count / 20);
}

#endif
