/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The verdicts of users' own workloads (docs/WORKLOADS.md). These
 * checkers need the arguments and results that the table does not keep, so they
 * read the history again, and add their entries to the result themselves.
 *
 * A history never causes a program to run: only options->program does.
 */
#ifndef ORDEAL_ANALYZER_OWN_OWN_H
#define ORDEAL_ANALYZER_OWN_OWN_H

#include <stdio.h>

#include "analyzer/analyzer.h"
#include "analyzer/checkers/report.h"

#define OWN_CHECKER "own_checker"
#define OWN_GENERATOR "own_generator"
#define OWN_COMMAND "test_command"

/* Adds the entries of those that apply. 'history' is the table's file. */
void own_check(const char *history, const struct table *t,
               const struct analyzer_options *options,
               struct workload_result *result);

/* ---- between the files of this folder ---- */

void own_check_program(const char *history, const struct table *t,
                       const struct analyzer_options *options,
                       struct workload_result *result);
void own_check_command(const char *history, const struct table *t,
                       struct workload_result *result);

/* Writes the history as a checker program gets it. */
int own_feed(const char *history, const struct table *t, FILE *out,
             struct error *err);

/* Returns a program's text as one line without secrets, of at most about 'max'
 * bytes. The caller frees. */
char *own_line(const char *text, size_t max);

/* Adds an entry whose verdict is unknown, or valid if 'reason' is NULL and the
 * history is whole. */
void own_conclude(const struct table *t, const char *checker,
                  const char *reason, struct workload_result *result);

#endif
