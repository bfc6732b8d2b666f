/* SPDX-License-Identifier: Apache-2.0 */
/* The scenario that repeats a session. Threads: any. */
#ifndef ORDEAL_HARNESS_RUN_SESSION_SAVED_H
#define ORDEAL_HARNESS_RUN_SESSION_SAVED_H

#include <jansson.h>

#include "base/error.h"

struct trial_spec;

/* Returns the scenario with pinned paths. 'steps' is borrowed, and may be NULL.
 * The workload's rate matters only if a plan replaces the steps. */
json_t *saved_scenario(const struct trial_spec *spec, json_t *steps,
                       bool with_rate);

/* Returns it as YAML, after 'comment'. The caller frees. Fails unless 'ordeal
 * run' accepts that text. With a 'path', the text suits a file there. */
char *saved_text(const json_t *scenario, const char *comment, const char *path,
                 struct error *err);

#endif
