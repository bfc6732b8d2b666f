/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The scope of a command: the promises that it must test before it may pass.
 * They follow from the system's description before anything runs. Only the
 * user removes one. A promise that the host or the provider cannot test stays,
 * with that obstacle. A class of faults that needs a feature which the system
 * lacks is no promise, unless 'tolerates' names it.
 *
 * harness/suites/ledger/verdict.h holds the trials against the scope.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_RUN_SUBJECT_SCOPE_H
#define ORDEAL_HARNESS_RUN_SUBJECT_SCOPE_H

#include "base/schema.h"

struct subject;

/* The properties of a workload hold under a class of faults. */
struct promise {
    char *workload;       /* NULL: any workload can test it */
    char *class;          /* NULL: any trial of the workload tests it */
    char *obstacle;       /* why these nodes cannot have the class, or NULL */
    struct strings kinds; /* the class is tested only after each of these */
};

struct scope {
    LIST_OF(struct promise);
};

extern const struct schema promise_schema;

/* Adds the subject's promises, for these workloads or with NULL for all. A
 * promise keeps an obstacle only if each subject that adds it has one. */
void scope_add(struct scope *scope, const struct subject *s,
               const struct strings *workloads);

/* Lets each class ask for its main kinds, as far as the subject can have them
 * and 'allowed' (NULL: all) lists them. */
void scope_require_main_kinds(struct scope *scope, const struct subject *s,
                              const struct strings *allowed);

/* Returns the promise, after adding it if necessary. */
struct promise *scope_put(struct scope *scope, const char *workload,
                          const char *class, const char *obstacle);

void scope_remove(struct scope *scope, size_t index);
void scope_release(struct scope *scope);

#endif
