/* SPDX-License-Identifier: Apache-2.0 */
/* The options and operands with which 'run' and 'plan' describe an ad hoc
 * scenario. */
#ifndef ORDEAL_HARNESS_CLI_ADHOC_OPTIONS_H
#define ORDEAL_HARNESS_CLI_ADHOC_OPTIONS_H

#include "base/options.h"
#include "harness/run/adhoc.h"

/* clang-format off */
#define ADHOC_OPTIONS(a)                                                       \
    {"workload", 0, OPTION_STRING, &(a)->workload, "NAME",                     \
     "what clients do (default: the system's first capability)"},              \
    {"nemesis", 0, OPTION_STRING, &(a)->nemesis, "NAME,...",                   \
     "faults, classes and nemeses, one directed trial, 'all' or 'none' "       \
     "(default: kill,partition,pause,power-cut)"},                             \
    {"nemesis-interval", 0, OPTION_DURATION, &(a)->interval_ns, "DURATION",    \
     "from one of these faults to the next (default: 8s, more for slow "       \
     "systems)"}
/* clang-format on */

/*
 * Moves the operands that name a system or a workload into 'target' and 'a',
 * and leaves the scenarios in argv[0..*count-1]. Returns 0, or the exit status
 * of a usage error.
 */
int adhoc_take_operands(const struct command *command, struct adhoc *a,
                        struct target *target, char **argv, int *count);

/* Return whether an operand names a suite; a system. */
bool adhoc_is_suite(const char *word);
bool adhoc_is_system(const char *word);

/*
 * For the operands SYSTEM, SYSTEM SUITE or SUITE SYSTEM: moves the system into
 * 'target', on local nodes by default, and returns the suite ("ci" by default).
 * Returns NULL for other operands. A name of both kinds is a suite.
 */
const char *adhoc_take_suite(struct target *target, char **argv, int count);

/* Returns whether an option asks for an ad hoc scenario. */
bool adhoc_is_given(const struct adhoc *a);

#endif
