/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The scenarios that a user keeps beside the system, as rows of a derived
 * suite.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_GATE_TRACKING_SAVED_ROWS_H
#define ORDEAL_HARNESS_GATE_TRACKING_SAVED_ROWS_H

#include <jansson.h>

#include "base/error.h"

#define SAVED_ROWS_DIR "regressions"

/* Returns whether the suite with this id retests findings. */
bool suite_retests(const char *id, bool release);

/* Returns where they are. The caller frees. */
char *saved_rows_directory(const char *system);

/* Puts them before the suite's rows. CONFIG: a file is not YAML. */
int saved_rows_add(json_t *suite, const char *system, struct error *err);

#endif
