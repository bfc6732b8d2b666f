/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The result of a grant, which each later request of its holder carries.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_WORKLOADS_GRANT_H
#define ORDEAL_WORKLOADS_GRANT_H

#include "workloads/workload.h"

/* Adds the grant's fields to the arguments, except "value" and those whose
 * names have another meaning there. 'grant' may be NULL. */
void grant_carry(const json_t *grant, struct arena *a, struct fields *args);

/* Adds one field under another name, if the grant has it. */
void grant_carry_as(const json_t *grant, const char *field, const char *name,
                    struct arena *a, struct fields *args);

/* Takes over what a renewal has returned, such as a new token. */
void grant_update(json_t *grant, const struct fields *renewal);

#endif
