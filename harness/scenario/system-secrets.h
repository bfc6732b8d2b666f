/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The passwords that a scenario or a suite spells out. They get
 * stars as the file is read, so no copy that Ordeal stores has them. The key
 * "secrets_in" then names the user's file, from which a run takes them back.
 * It is in "system" for those of the system, and at the top for all others.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_SCENARIO_SYSTEM_SECRETS_H
#define ORDEAL_HARNESS_SCENARIO_SYSTEM_SECRETS_H

#include <jansson.h>

#include "base/error.h"

#define SYSTEM_SECRETS_KEY "secrets_in"

/* Masks a scenario in 'file'. Returns whether it has changed.
 */
bool system_secrets_hide(json_t *scenario, const char *file);

/* Whether one of its texts has the value of a declared secret. Those are known
 * only once a system is loaded. */
bool system_secrets_spelled_out(const json_t *json);

/* Undoes the masking in a system whose paths are resolved. CONFIG: the file is
 * gone, or no longer has them. */
int system_secrets_restore(json_t *system, struct error *err);

/* Likewise for the other keys of a scenario in 'file', which may be NULL. */
int scenario_secrets_restore(json_t *scenario, const char *file,
                             struct error *err);

/* Returns the file from which that takes them, or NULL. */
char *scenario_secrets_file(const json_t *scenario, const char *file);

/* Returns a copy of a part of a loaded scenario, with the stars that it had. */
json_t *scenario_secrets_mask(const json_t *part);

/* Does that to the faults of a plan in place, and returns it. */
json_t *plan_secrets_hide(json_t *plan);

/* Undoes that. 'text' and 'file' are the scenario's. */
int plan_secrets_restore(json_t *plan, const char *text, const char *file,
                         struct error *err);

#endif
