/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Judges a history while it is written, again and again from its begin: what
 * contradicts itself now is not mended by what follows.
 *
 *   live_judge_start -> (live_judge_found ...) -> live_judge_stop
 *
 * At the first violation 'act' is called at once, in the judge's thread.  One
 * look takes as long as 'ordeal check' of the same history, and half of the
 * time it waits, so that clients get the processors.
 *
 * Without 'act' it goes on after a violation, and keeps the latest findings. It
 * then rests longer, since only a person waits for them.
 */
#ifndef ORDEAL_HARNESS_TRIAL_LIVE_JUDGE_H
#define ORDEAL_HARNESS_TRIAL_LIVE_JUDGE_H

#include <jansson.h>

#include "base/history.h"

#define LIVE_LOOK_MAX_NS (10 * NS_PER_S)

struct live_violation {
    char checker[64];
    char text[1024];    /* the witness */
    uint64_t event;     /* the last of the witness: the guilty answer */
    int64_t event_ns;   /* when it was recorded */
    uint64_t looks;     /* how often the history was judged */
    int64_t longest_ns; /* the longest look */
};

struct analysis;
struct live_judge;

/* Borrows all but the path. */
struct live_judge *
live_judge_start(const char *path, struct history_writer *history,
                 void (*act)(void *ctx, const struct live_violation *v),
                 void *ctx);

/* Whether act() was called, and is done. */
bool live_judge_found(const struct live_judge *j);

/* Checks all that was appended so far, in the caller's thread. */
struct analysis *live_judge_check(struct live_judge *j, struct error *err);

/* Returns the findings of the latest look, as analysis.json has them, but one
 * for each anomaly, and with its checker's "count". New reference; j may be
 * NULL. */
json_t *live_judge_findings(struct live_judge *j);

/* Returns a map from each checker that withholds a violation, because a key is
 * not set, to its reason. New reference; j may be NULL. */
json_t *live_judge_withheld(struct live_judge *j);

void live_judge_stop(struct live_judge *j); /* NULL is fine */

#endif
