/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The way to harness/replay, the Python program that runs trials inside a
 * deterministic guest (harness/replay/README.md). Both calls take 'request',
 * and add the verb and the places of Ordeal's own files.
 */
#ifndef ORDEAL_HARNESS_RUN_GUEST_H
#define ORDEAL_HARNESS_RUN_GUEST_H

#include <jansson.h>

#include "base/error.h"

struct scenario;
struct system;

/* Returns the keys of a request that say what the system uses of this host
 * (needs.py). It pulls the system's container images. */
json_t *guest_describe_system(const struct scenario *s,
                              const struct system *system, struct error *err);

/* Returns the answer, a new reference. Signals that we catch end it early. */
json_t *guest_call(const char *verb, json_t *request, struct error *err);

/* This process becomes the program. Returns only with an error. */
void guest_become(const char *verb, json_t *request, struct error *err);

#endif
