/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A sample is runs of one scenario that --repeat, a shrink or a bisection has
 * made. It adds to the findings on record, and opens none.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_TRACKING_SAMPLE_H
#define ORDEAL_HARNESS_GATE_TRACKING_SAMPLE_H

#include "harness/suites/tracking/collect.h"

/* In the order in which a user takes the steps. */
enum sample_kind { SAMPLE_REPEAT, SAMPLE_SHRINK, SAMPLE_BISECT };

struct sample {
    enum sample_kind kind;
    const char *dir, *output;
    struct scenario *scenario; /* owned; NULL: it did not load */
    const char *system;        /* of --system, or NULL */
    json_t *knobs;             /* of --knob, or NULL */
    const char *commit;        /* NULL: that of the system's checkout */
    /* None of them may have been chosen for its result. */
    LIST_OF(const struct ledger_trial) trials;
};

/* Adds it to the record if that has a finding of the system. Unless 'quiet',
 * prints the findings that it bears on, and the next commands. */
void sample_record(const struct sample *s, bool quiet);
void sample_release(struct sample *s);

/* Returns its night, and saves its scenario. */
struct night *sample_night(struct night_store *store,
                           const struct night_source *source);

#endif
