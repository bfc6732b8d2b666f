/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a shrink knows, as the JSON that is its shrink.json: written whole and
 * atomically after each run, so that one that was killed goes on.
 *
 *   {"ordeal-shrink": 3, "version", "state": "running|interrupted|finished",
 *    "started_at", "bundle", "scenario": an object,
 *    "plan", "times": what happened (happened.h); in format 1 the run's
 * plan.json, "before": the size of the run, "anomaly": its name, "checkers":
 * those that count, "signature": the only one that does, "seed": a text,
 * "clients", "options": {"system", "provider", "bug", "rate"}, "spent_ms",
 *    "failed_bundle": the last one,
 *    "answers": [{"case", "failed", "trial"} | {"case", "refused"} |
 *                {"hurry", "repeats"}, ...],
 *    "running": [{"pid", "start_ticks"}, ...]}
 *
 * The search is not in it: it follows from the answers.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_SHRINK_STATE_H
#define ORDEAL_HARNESS_SHRINK_STATE_H

#include <jansson.h>
#include <stdint.h>

#include "base/error.h"
#include "harness/run/target.h"
#include "harness/suites/shrink/search.h"

#define SHRINK_FILE "shrink.json"
/* In a shorter plan the timing is likelier to matter than to waste time. */
#define SHRINK_TIGHT_MS 20000

/*
 * Of a finished bundle with a violation; 'checker' NULL: any that found one
 * there counts; 'signature' NULL: any finding.  New reference; CONFIG: what the
 * bundle lacks.
 */
json_t *shrink_state_new(const char *bundle, const char *checker,
                         const char *signature, const struct target *target,
                         int64_t wall_ns, struct error *err);

/* CONFIG: none, or of another format. */
json_t *shrink_state_load(const char *dir, struct error *err);
int shrink_state_save(const char *dir, const json_t *state, struct error *err);

/* The search as the answers leave it. */
struct search *shrink_state_search(const json_t *state, struct error *err);

/* Each tells the search, and the state; the answer is the state's. */
void shrink_state_answer(json_t *state, struct search *search, json_t *answer);

#endif
