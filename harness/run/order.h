/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An order is a line for 'ordeal run -' that stands for a process of its own:
 * it has the options in which the trials of a gate differ, and the files for
 * its output. Its trial gets the nodes of the last one only if their reset
 * leaves nothing of it. Any other line is the name of a scenario.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_RUN_ORDER_H
#define ORDEAL_HARNESS_RUN_ORDER_H

#include "harness/run/run.h"

struct run_order {
    const char *scenario;
    const char *stem; /* the output goes to STEM.out and STEM.log */
    const char *seed, *bug, *output; /* or NULL */
    struct target target;            /* its URI is that of the process */
    int64_t window_ns;
    bool end_on_violation;
};

/* Returns the line without its end, or NULL if a text is not UTF-8. To free. */
char *run_order_line(const struct run_order *order);

/* Applies any line to the options, which borrow from it and from the result.
 * Returns a new reference, or NULL if the line is not an order. */
json_t *run_order_apply(const char *line, struct run_options *options);

/* Returns the directory of the gate that has written the line's scenario or
 * keeps the order's files, or NULL. 'order' may be NULL. The caller frees. */
char *run_order_gate(const char *line, const json_t *order);

/* Opens one of its files, "out" or "log", which exists. -1: see errno. */
int run_order_open(const json_t *order, const char *ending);

#endif
