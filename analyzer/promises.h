/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the meta of one of our histories says that a verdict depends on:
 * docs/dev/FORMATS.md, "History conventions".  Where a system does not
 * remember operation ids, a retry is a second execution.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_PROMISES_H
#define ORDEAL_ANALYZER_PROMISES_H

#include <jansson.h>

/* Keys of the meta that no run writes. */
#define PROMISES_EXPORTED "exported"
#define PROMISES_IMPORTED "imported"

/* The key of the meta that has the system's recovery time. */
#define PROMISES_RECOVERY "recovery_ns"

/* The meta of slots with holders has this map, which says if they are "fenced".
 */
#define PROMISES_PICKS "picks"

/* The key of the meta that says how far apart clocks may be without harm to a
 * TTL. It is INT64_MAX if there is no limit. */
#define PROMISES_CLOCK_SKEW "max_clock_skew_ns"

struct promises {
    bool remembers; /* operation ids: retries of one execute once */
    /* It states its window, and duplicate_execution alone compares responses.
     */
    bool retries;
    bool positions; /* are one order of all writes */
    bool primary;   /* who answers a write is the only primary of its term */
    bool run;       /* the history is a run's, which names its scenario */
    bool exported;  /* it lacks the notes about the nodes
                       (formats/ordeal/export.h) */
    bool imported; /* no run, but it has the events of one (imports/import.h) */
    bool registers; /* its events are those of a register for each key */
    /* Only a model judges it: of its events the table needs no contents. */
    bool modeled;
    bool own;      /* a user has named its functions */
    bool no_model; /* and no model reads them */
    /* Its workload is "slots" or "reservations"; the latter has no model. */
    bool allocations, reservations;
    bool picks; /* reservations whose resources the system chooses: slots */
};

/* 'meta' is an object, or NULL. */
struct promises promises_of(const json_t *meta);

#endif
