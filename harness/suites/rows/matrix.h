/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The run matrix of a suite: which scenario runs in which row, for how long,
 * with which planted bug, and whether it can run on this machine at all.
 *
 * A suite is scenarios/suites/ID.yaml (docs/SCENARIOS.md, "Suite files").
 */
#ifndef ORDEAL_HARNESS_GATE_MATRIX_H
#define ORDEAL_HARNESS_GATE_MATRIX_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "base/digest.h"
#include "base/error.h"
#include "harness/run/target.h"

/* A night of one-minute runs in four lanes. */
#define MATRIX_ROWS_MAX 2048
/* A key of a suite: what it has no row for, each with the reason. */
#define MATRIX_NOT_TESTED "not_tested"
/* A key of a row. */
#define MATRIX_WAITS "waits"

struct matrix_row {
    char *scenario;     /* id or path, as 'ordeal run' takes it */
    json_t *definition; /* the scenario itself, if the suite has it; or NULL */
    char *class;        /* of its faults, for the promises; or NULL */
    char *source;       /* the directed trial that planned it, or NULL */
    char *canary;       /* how Ordeal breaks the promise, or NULL */
    char *system, *workload, *provider;
    char *subject; /* of the system that its scenario names (ledger/build.h) */
    struct digest
        written;   /* of the row and its scenario, as the files have them */
    char *bug;     /* planted, or NULL */
    json_t *must;  /* checkers that must find a violation: array, or NULL */
    json_t *may;   /* that may find one, too: array, or NULL */
    int64_t tries; /* to find what its scenario's 'expect' names; else 0 */
    int64_t window_ns, full_window_ns; /* of this row; the scenario's own */
    int64_t min_window_ns; /* to which a budget may shorten it; 0: not at all */
    bool faults;           /* it has a schedule */
    bool waits;            /* mostly, so it may run beside the others */
    bool steps;            /* its scenario has some */
    bool blocking;         /* anything but 'passed' keeps a release back */
    char *blocked;         /* why it cannot run here, or NULL */
    char *unavailable;     /* the optional program that it lacks, as a reason */
};

struct matrix {
    char *suite, *description;
    bool release; /* its runs are evidence for a release */
    bool derived; /* not read from a file */
    bool seeded;  /* the seed is the suite's own */
    uint64_t seed;
    json_t *object;       /* the suite as its file has it */
    struct target target; /* the options' over the suite's; borrows from both */
    struct matrix_row *rows;
    size_t row_count;
};

struct matrix_options {
    const char *suite;    /* NULL: each scenario that ships, in order */
    json_t *derived;      /* borrowed, used instead of 'suite'; or NULL */
    struct target target; /* of every row */
    int64_t window_ns;    /* of every row; 0: its own */
    size_t repeat;        /* the whole suite so often; 0: once */
};

/* CONFIG: no such suite, no such scenario, a key that means nothing. */
int matrix_load(const struct matrix_options *o, struct matrix *ret,
                struct error *err);
void matrix_release(struct matrix *m);

/* Shorter than the scenario's own window: no evidence for a release. */
bool matrix_row_shortened(const struct matrix_row *row);

#endif
