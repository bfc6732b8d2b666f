/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which source (source.h) gets a free lane.
 *
 * The scheduler asks the rows from top to bottom, and the first draft wins. It
 * skips a row that waits for the end of a phase, or has had its share of the
 * lanes' time. A row without a share is always asked, so its source must pace
 * itself. Those come first, because they want few trials, and want them early.
 * The search comes last, and takes every lane that is left.
 *
 * The shares add up to more than all lanes. So the share of the search is a
 * minimum: while it is behind, the source that takes most at that time waits.
 * A share is seldom a whole number of lanes. It is rounded down while its
 * source has had more than its due, and up otherwise.
 *
 * A hunt opens with each directed trial, and only the search keeps its share
 * meanwhile. A source that waits for the opening does not make up for it later.
 */
#ifndef ORDEAL_HARNESS_SUITES_HUNT_SOURCES_TABLE_H
#define ORDEAL_HARNESS_SUITES_HUNT_SOURCES_TABLE_H

#include <stdint.h>

/* ---- phases: phases.c says when each holds. Several can hold at once ---- */

enum hunt_phase : uint16_t {
    PHASE_STANDALONE = 1 << 0, /* the system has one node */
    PHASE_NO_KINDS = 1 << 1,   /* no kind of fault is enabled */
    PHASE_ONLY_WALK = 1 << 2,  /* the crash walk is all that was asked for */
    PHASE_OPENING = 1 << 3,    /* some directed trials have not begun */
    PHASE_FIRST_SEARCHES = 1 << 4, /* the search tries the listed sequences */
    PHASE_FIRST_SWEEPS = 1 << 5,   /* their first round may have novel states */
    PHASE_BASIC_PAIRS = 1 << 6,    /* a trial for a basic pair is running */
    /* The search is behind its share, and the hunt opens. */
    PHASE_BEHIND_IN_OPENING = 1 << 7,
    /* The search is behind, and this round of sweeps has begun an episode. */
    PHASE_BEHIND_IN_SWEEPS = 1 << 8,
};

/* Slow trials must not keep the other sources waiting, so two phases end after
 * these shares of the budget. A short hunt has no time for the basic pairs. */
constexpr double OPENING_BUDGET_SHARE = 0.5;
constexpr double FIRST_SEARCHES_BUDGET_SHARE = 0.25;
constexpr int64_t FIRST_SEARCHES_MIN_MS = 120000;

/* ---- shares of the lanes' time ---- */

/* The source has no limit, and its time is not counted. */
constexpr double SHARE_UNLIMITED = 0;

/* The opening has run each directed trial, so later ones only vary them.
 * Without peers, sequences and moves have little to do, and these get more. */
constexpr double SHARE_FOCUS = 0.17;
constexpr double SHARE_FOCUS_STANDALONE = 0.4;

/* The first trials of the whole API come one after the other. */
constexpr double SHARE_API = 0.3;

/* Most novel crash states come in the first round. */
constexpr double SHARE_FIRST_SWEEPS = 0.5;
constexpr double SHARE_LATER_SWEEPS = 0.2;
/* A sweep never waits for a timer, so it costs the CPU time of so many further
 * trials. The later share allows for that. */
constexpr unsigned SWEEP_EXTRA_LANES = 1;

/* The basic pairs are few, and leave their share once they are covered. */
constexpr double SHARE_BASIC_PAIRS = 0.25;

/* A program has more functions than a hunt can hold, so later hunts go on. */
constexpr double SHARE_HOLDS = 0.2;

/* The walk has more points than a hunt can visit, so it needs a limit unless
 * no fault can be drawn. The first sweeps and the basic pairs run episodes too;
 * without half of its share, they would leave no lane to the other trials. */
constexpr double SHARE_WALK = 0.25;
constexpr double SHARE_WALK_CROWDED = SHARE_WALK / 2;
constexpr double SHARE_WALK_ALONE = 1;

/* Only the search draws orders of faults that nobody has listed. Without peers,
 * it has little to do. */
constexpr double SHARE_SEARCH = 0.3;
constexpr double SHARE_SEARCH_STANDALONE = 0.15;

/* ---- the rows ---- */

struct source_share {
    double fraction;
    enum hunt_phase during; /* any of these; 0: always */
    unsigned job_extra;     /* the lanes that a job costs beyond its own */
    bool expires;           /* time that the source leaves unused is lost */
};

struct source_row {
    const struct source *source;
    enum hunt_phase waits;         /* during any of these, */
    enum hunt_phase unless;        /* but not during any of these */
    struct source_share shares[3]; /* the first that applies */
    bool at_least;                 /* the share is no limit */
    bool takes_no_turn;            /* the others' paces ignore its drafts */
};

/* A row X(NAME, members of struct source_row) stands for 'source_NAME'. */
/* clang-format off */
#define SOURCE_TABLE(X)                                                        \
    X(retry, .takes_no_turn = true)                                            \
    X(control, .waits = PHASE_ONLY_WALK)                                       \
    X(blackout)                                                                \
    X(calls)                                                                   \
    X(upgrade)                                                                 \
    X(api, .waits = PHASE_ONLY_WALK, .shares = {{.fraction = SHARE_API}})      \
    X(promise)                                                                 \
    X(focus, .waits = PHASE_BEHIND_IN_OPENING,                                 \
      .shares = {{SHARE_UNLIMITED, .during = PHASE_OPENING},                   \
                 {SHARE_FOCUS_STANDALONE, .during = PHASE_STANDALONE},         \
                 {.fraction = SHARE_FOCUS}})                                   \
    X(sweeps, .waits = PHASE_OPENING | PHASE_BEHIND_IN_SWEEPS,                 \
      .shares = {{SHARE_FIRST_SWEEPS, .during = PHASE_FIRST_SWEEPS},           \
                 {SHARE_LATER_SWEEPS, .job_extra = SWEEP_EXTRA_LANES,          \
                  .expires = true}})                                           \
    X(pairs, .waits = PHASE_OPENING | PHASE_FIRST_SEARCHES | PHASE_ONLY_WALK,  \
      .shares = {{.fraction = SHARE_BASIC_PAIRS}})                             \
    X(holds, .waits = PHASE_OPENING | PHASE_ONLY_WALK,                         \
      .shares = {{.fraction = SHARE_HOLDS}})                                   \
    X(walk, .waits = PHASE_OPENING, .unless = PHASE_ONLY_WALK,                 \
      .shares = {{SHARE_WALK_ALONE, .during = PHASE_NO_KINDS},                 \
                 {SHARE_WALK_CROWDED,                                          \
                  .during = PHASE_FIRST_SWEEPS | PHASE_BASIC_PAIRS},           \
                 {.fraction = SHARE_WALK}})                                    \
    X(search, .at_least = true,                                                \
      .shares = {{SHARE_SEARCH_STANDALONE, .during = PHASE_STANDALONE},        \
                 {.fraction = SHARE_SEARCH}})
/* clang-format on */

#define SOURCE_DECLARE(name, ...) extern const struct source source_##name;
SOURCE_TABLE(SOURCE_DECLARE)

#endif
