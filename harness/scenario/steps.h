/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A scenario's "steps": operations, faults, heals and changes of the load, one
 * after the other (docs/EXPLORING.md). This is their form in a file.
 * harness/run/session records them, checks them against a system, and runs
 * them.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_SCENARIO_STEPS_H
#define ORDEAL_HARNESS_SCENARIO_STEPS_H

#include "base/collections.h"
#include "base/error.h"

#define STEPS_KEY "steps"
/* So many fit into YAML_NODES_MAX. */
#define STEPS_MAX 600
#define STEP_LOAD_NONE (-1.0)
/* A run has this item of evidence if optional steps did not succeed. */
#define STEPS_EXCUSED_EVIDENCE "failed_optional_steps"

enum step_kind { STEP_ASK, STEP_FAULT, STEP_HEAL, STEP_FAILOVER, STEP_LOAD };

/* An argument that repeats a field of an earlier response, such as a token. */
struct step_source {
    char *argument, *field;
    size_t step;
};

struct step {
    enum step_kind kind;
    char *name;   /* the function or the fault */
    json_t *args; /* its arguments or parameters */
    /* The node to ask, the fault's target, or the primary that fails over; NULL
     * for the default. */
    char *nodes;
    LIST_OF(struct step_source) sources;
    size_t fault;     /* the step that a heal ends */
    double rate;      /* of a load; 0: unlimited */
    int64_t after_ns; /* since the end of the previous step */
    bool optional;    /* the run can pass although this step fails */
};

struct steps {
    LIST_OF(struct step);
};

/* CONFIG errors have the index of the step in their path. */
struct steps *steps_read(const json_t *list, struct error *err);
/* Labels the steps that others refer to. New reference. */
json_t *steps_write(const struct steps *all);
void steps_free(struct steps *all); /* NULL is fine */

/* Puts the step's number before the error, and into its path. Returns -1. */
int steps_locate_error(size_t index, struct error *err);

/* Returns 0 for NULL. */
size_t steps_count(const struct steps *all, enum step_kind kind);
/* Estimates how long they take, in whole seconds. */
int64_t steps_duration_ns(const struct steps *all);
/* Returns one line for people. The caller frees. */
char *steps_describe(const struct steps *all, size_t index);

#endif
