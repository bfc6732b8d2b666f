/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Names the unset keys (analyzer/unset-keys.h) that a system may need, before a
 * run ends as unknown for lack of one.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_RUN_KEY_ADVICE_H
#define ORDEAL_HARNESS_RUN_KEY_ADVICE_H

#include <stdio.h>

#include "systems/system.h"

/* Prints their strict values as YAML, or nothing. */
void key_advice_print(const struct system *s, FILE *out);

/* Returns whether the workload's grants may have fencing tokens. */
bool key_advice_has_fencing(const struct system *s, const char *workload);

#endif
