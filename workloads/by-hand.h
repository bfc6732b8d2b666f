/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Operations that a person names instead of a generator: what clients of each
 * capability can ask, with the arguments of docs/dev/FORMATS.md and
 * docs/WORKLOADS.md; reads may have a 'claim'.  Clients take
 * arguments as they are, so all is checked here.
 */
#ifndef ORDEAL_WORKLOADS_BY_HAND_H
#define ORDEAL_WORKLOADS_BY_HAND_H

#include "base/rng.h"
#include "systems/client.h"

/* Besides their own names "put" and "get" are, where there are keys, what
 * writes and reads one: arguments 'key' and 'value'. */
bool by_hand_has(const char *capability, const char *function);

/*
 * The i-th function of these clients, NULL: there are no more.  *ret_args
 * (NULL: not asked for) are the names of its arguments, "key value", to be
 * freed.
 */
const char *by_hand_function(const char *capability, size_t i, char **ret_args);

/*
 * CONFIG: clients of the capability have no such function, an argument is
 * missing, not known, or no value of its type.  *ret lives in the arena, and
 * borrows nothing.
 */
int by_hand_operation(const char *capability, const char *function,
                      const json_t *args, struct rng *rng, struct arena *a,
                      struct operation *ret, struct error *err);

#endif
