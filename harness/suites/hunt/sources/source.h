/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A source of a hunt's trials. It says what to try, and its row in table.h says
 * when. Only the scheduler calls these functions.
 *
 *   open -> begin -> { tick, start, next, ended, learn }* -> release
 *   in a merge:        join for each part                 -> release
 *
 * 'ended' and 'learn' may come before 'begin', for the trials that a killed
 * hunt has left. Every source gets the trials of all sources; 'origin' in the
 * draft says whose it is.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_SUITES_HUNT_SOURCES_SOURCE_H
#define ORDEAL_HARNESS_SUITES_HUNT_SOURCES_SOURCE_H

#include "harness/suites/hunt/hunt-internal.h"

/* The offer of a free lane. */
struct source_turn {
    unsigned number;       /* from 0 in each process; retries do not count */
    int64_t left_ns;       /* of the budget */
    int64_t window_max_ms; /* the longest window that would end in time */
};

/* One part of a hunt, which a merge has loaded. */
struct source_part {
    const char *dir;
    const struct part *part;
    const struct hunt_state *state;
    /* From catalogue_load_counts(); NULL if the part has none, or is damaged.
     */
    const struct catalogue *catalogue;
};

/* 'state' points to 'state_size' bytes of the source's own, which are zeroed in
 * each process. What other files read is in struct hunt. */
struct source {
    const char *name; /* the ledger's 'source', unless a draft sets its own */
    size_t state_size;

    /* Returns a new draft, or NULL to pass the turn on. The scheduler discards
     * a draft that would not end in time. Draw only from 'h->rng'. */
    struct draft *(*next)(struct hunt *h, void *state,
                          const struct source_turn *turn);

    /* ---- optional ---- */

    /* Learns from a trial that counts. Returns whether it reached something
     * new. */
    bool (*learn)(struct hunt *h, void *state, const struct hunt_trial *t);
    /* Gets every trial before that, also an interrupted one, a calibration or
     * an optional check. 'draft' may be NULL. */
    void (*ended)(struct hunt *h, void *state, const struct ledger_trial *t,
                  const struct draft *draft);
    /* Adds what a part has learned to the merged hunt, which has no system. */
    void (*join)(struct hunt *all, void *state, const struct source_part *p);

    /* Starts a job that has no draft, and returns whether it did. Lanes with
     * 'job_purpose' count towards the source's share. */
    bool (*start)(struct hunt *h, void *state);
    enum ledger_purpose job_purpose;

    void (*open)(struct hunt *h, void *state);    /* the directory is open */
    void (*begin)(struct hunt *h, void *state);   /* the system is calibrated */
    void (*tick)(struct hunt *h, void *state);    /* in each step of the pool */
    void (*release)(struct hunt *h, void *state); /* also without 'open' */
};

#endif
