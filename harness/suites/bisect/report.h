/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints the progress and the answer of a bisection.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_BISECT_REPORT_H
#define ORDEAL_HARNESS_BISECT_REPORT_H

#include <stdio.h>

#include "harness/suites/bisect/search.h"
#include "harness/suites/bisect/state.h"

/* The format of a commit's id for people. */
#define BISECT_ID "%.10s"

struct bisect_report {
    const struct bisect_state *state;
    const struct bisect_history *history;
    struct bisect_step step;
    const char *dir;
    const char *bundle; /* a failure of the oldest bad commit, or NULL */
    size_t runs;
    const struct counts *flaws; /* runs that did not count, by the reason */
};

/* Prints it with the remark, or with its evidence if that is NULL. */
void bisect_print_commit(FILE *to, const char *label,
                         const struct bisect_commit *c, const char *remark);
void bisect_print_text(const struct bisect_report *r);
void bisect_print_json(const struct bisect_report *r);

#endif
