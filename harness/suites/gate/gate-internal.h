/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a running gate share. */
#ifndef ORDEAL_HARNESS_GATE_GATE_INTERNAL_H
#define ORDEAL_HARNESS_GATE_GATE_INTERNAL_H

#include <inttypes.h>

#include "harness/suites/gate/gate.h"
#include "harness/suites/gate/part.h"
#include "harness/suites/gate/table.h"

/* The files of an attempt: the row's number, and the attempt's from 1. */
#define GATE_STEM_FORMAT "row-%03" PRId64 "-%zu"

struct gate {
    const struct gate_options *options;
    char *dir;
    struct pool pool;
    json_t *state;
    struct known known;
    int64_t opened_ns; /* wall clock */
    struct gate_live live;
    bool told_of_signal;
};

/* Sets directory, pool, state and known findings, of a new or resumed gate. */
int gate_open(struct gate *g, struct error *err);

/* Adds a record for each attempt that the ledger lacks. */
void gate_import(struct gate *g);

/* Brings the state up to date with ledger and clock, and writes gate.json. */
void gate_save(struct gate *g);

/* Hunts with the spare budget, if the suite is one that does. */
void gate_hunt(struct gate *g);
/* Sets the "text" of the gate's record of its hunt. */
void gate_hunt_describe(json_t *record, const struct error *failure);
/* Adds a record for a finished hunt that had no ledger. */
void gate_hunt_import(struct gate *g);

#endif
