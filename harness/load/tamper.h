/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client that breaks a promise on purpose, for canaries
 * (docs/CI.md). It wraps the system's client, and tampers with
 * every second request of one function, as the scenario's key 'tamper' says:
 *
 *   {function: F, args: {...}}   sends these arguments instead of the recorded
 *   {function: F, how: replay}   sends nothing, and repeats the last response
 *   {function: F, how: deny}     sends it, and reports a success as a failure
 *   {function: F, how: refuse}   the same as a refusal, which keeps its result
 *
 * Threads: as the client.
 */
#ifndef ORDEAL_HARNESS_LOAD_TAMPER_H
#define ORDEAL_HARNESS_LOAD_TAMPER_H

#include "systems/client.h"

/* NULL is fine. CONFIG errors. */
int tamper_check(const json_t *tamper, struct error *err);

/* Takes 'inner', and returns it as it is if 'tamper' (checked, borrowed) is
 * NULL. */
struct client *tamper_wrap(struct client *inner, const json_t *tamper);

#endif
