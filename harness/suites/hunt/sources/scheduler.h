/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives free lanes to the sources of trials, as table.h says, and passes the
 * events of a hunt on to all of them in the table's order. source.h describes
 * each event.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_SUITES_HUNT_SOURCES_SCHEDULER_H
#define ORDEAL_HARNESS_SUITES_HUNT_SOURCES_SCHEDULER_H

#include "harness/suites/hunt/draft.h"
#include "harness/suites/hunt/sources/table.h"

struct hunt;
struct hunt_trial;
struct ledger_trial;
struct source_part;

#define SOURCE_PLUS_ONE(...) +1

/* Zeroed at the start of each process. */
struct scheduler {
    unsigned turns;
    struct source_account {
        double debt; /* ticks of one lane beyond its share */
        void *state;
    } accounts[SOURCE_TABLE(SOURCE_PLUS_ONE)]; /* one for each row */
};

/* ---- for the hunt and the merge ---- */

void sources_open(struct hunt *h);
void sources_begin(struct hunt *h);
void sources_tick(struct hunt *h);
/* Starts a job that has no draft, and returns whether one was due. Such jobs
 * come before all drafts, but wait for the opening. */
[[nodiscard]] bool sources_start(struct hunt *h);
/* Returns the next trial that would end within 'left_ns', or NULL. */
[[nodiscard]] struct draft *sources_next(struct hunt *h, int64_t left_ns);
void sources_ended(struct hunt *h, const struct ledger_trial *t,
                   const struct draft *draft);
/* Returns whether the trial reached something new for any source. */
[[nodiscard]] bool sources_learn(struct hunt *h, const struct hunt_trial *t);
void sources_join(struct hunt *all, const struct source_part *p);
void sources_release(struct hunt *h);

/* ---- for sources and phases ---- */

struct source_running {
    unsigned drafts, jobs;
};

[[nodiscard]] struct source_running source_running(const struct hunt *h,
                                                   const struct source *s);
/* Returns the source's present share in lanes, or 0 if it has none. */
[[nodiscard]] double source_lanes(const struct hunt *h, const struct source *s);
/* Returns whether its share allows a further lane. With 'on_credit', the share
 * is rounded up whatever the source has had. */
[[nodiscard]] bool source_has_lane(const struct hunt *h, const struct source *s,
                                   bool on_credit);
/* Returns whether it has had less than its share, and still runs less. */
[[nodiscard]] bool source_is_behind(const struct hunt *h,
                                    const struct source *s);

/* ---- phases.c ---- */

/* Returns whether any of these phases holds now. */
[[nodiscard]] bool hunt_in_phase(const struct hunt *h, enum hunt_phase phases);

#endif
