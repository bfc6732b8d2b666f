/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The passwords that a scenario or a suite spells out in its "system". They get
 * stars as the file is read, so no copy that Ordeal stores has them. The key
 * "secrets_in" then names the user's file, from which a run takes them back.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_SCENARIO_SYSTEM_SECRETS_H
#define ORDEAL_HARNESS_SCENARIO_SYSTEM_SECRETS_H

#include <jansson.h>

#include "base/error.h"

#define SYSTEM_SECRETS_KEY "secrets_in"

/* Masks the "system" of a scenario in 'file'. Returns whether it has changed.
 */
bool system_secrets_hide(json_t *scenario, const char *file);

/* Undoes that in a system whose paths are resolved. CONFIG: the file is gone,
 * or no longer has them. */
int system_secrets_restore(json_t *system, struct error *err);

#endif
