/* SPDX-License-Identifier: Apache-2.0 */
/* Removes secrets (redact.h) from a JSON value. Threads: any. */
#ifndef ORDEAL_BASE_TEXT_JSON_REDACT_H
#define ORDEAL_BASE_TEXT_JSON_REDACT_H

#include <jansson.h>

/* Masks its strings in place. Returns whether one had a secret. */
bool json_redact(json_t *json);

#endif
