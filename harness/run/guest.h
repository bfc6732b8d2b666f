/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The way to harness/replay, the Python program that runs trials inside a
 * deterministic guest (docs/dev/DETERMINISM.md). Both functions take 'request',
 * and add the verb and the places of Ordeal's own files.
 */
#ifndef ORDEAL_HARNESS_RUN_GUEST_H
#define ORDEAL_HARNESS_RUN_GUEST_H

#include <jansson.h>

#include "base/error.h"

/* Returns the answer, a new reference. Signals that we catch end it early. */
json_t *guest_call(const char *verb, json_t *request, struct error *err);

/* This process becomes the program. Returns only with an error. */
void guest_become(const char *verb, json_t *request, struct error *err);

#endif
