/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the night of a gate or a hunt from its state and its ledger, or that of
 * a sample.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_TRACKING_COLLECT_H
#define ORDEAL_HARNESS_GATE_TRACKING_COLLECT_H

#include "harness/suites/findings/store.h"
#include "harness/suites/rows/state.h"

struct sample;

/* It has a gate, a hunt or a sample. */
struct night_source {
    const char *dir;
    const struct gate_state *gate;
    const json_t *hunt; /* as in hunt.json */
    const struct ledger *ledger;
    struct known *known;
    const struct sample *sample; /* sample.h */
};

/* Returns the UTC time at which it began. */
const char *night_source_start(const struct night_source *source);

/* Returns the size of the directory's ledger, or 0. */
int64_t collect_ledger_bytes(const char *dir);

/* Returns its night, with the lineage and the entries of the stored one. It
 * saves the scenarios of new failures. */
struct night *collect_night(struct night_store *store,
                            const struct night_source *source);

/* ---- earlier.c ---- */

/* Reads the record below 'output', and adds what it lacks of the gates and
 * hunts there: older releases ran them, or they were killed. It skips the
 * directory 'own' (may be NULL). */
void collect_output(struct night_store *store, const char *output,
                    const char *own);

#endif
