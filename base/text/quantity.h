/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers as people type them: a time may be a duration, whatever its unit. */
#ifndef ORDEAL_BASE_TEXT_QUANTITY_H
#define ORDEAL_BASE_TEXT_QUANTITY_H

#include <jansson.h>
#include <stdint.h>

/* Reads a duration with a unit and an optional sign: "-1m30s". */
bool quantity_duration(const json_t *value, int64_t *ret_ns);

/* Returns a duration in whole milliseconds: "1500ms". */
json_t *quantity_of_ns(int64_t ns);

/* Reads an integer. If the key ends in "_s" or "_ms", a duration that is a
 * whole number of these units will do. */
bool quantity_whole(const char *key, const json_t *value, int64_t *ret);

/* Returns "; " and why the value only looks like a number, or "". */
const char *quantity_advice(const json_t *value);

#endif
