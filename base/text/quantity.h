/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers as people type them: a time may be a duration, whatever its unit. */
#ifndef ORDEAL_BASE_TEXT_QUANTITY_H
#define ORDEAL_BASE_TEXT_QUANTITY_H

#include <jansson.h>
#include <stdint.h>

/* Reads a duration with a unit and an optional sign: "-1m30s". */
bool quantity_duration(const json_t *value, int64_t *ret_ns);

enum quantity_style : uint8_t {
    QUANTITY_MS,    /* "2000ms" */
    QUANTITY_SHORT, /* "2s", but "1500ms" */
};

/* Returns a duration as scenarios have it, cut to whole milliseconds. */
[[nodiscard]] json_t *quantity_format(int64_t ns, enum quantity_style style);

[[nodiscard]] static inline json_t *
quantity_of_ns(int64_t ns)
{
    return quantity_format(ns, QUANTITY_MS);
}

/* Reads an integer. If the key ends in "_s" or "_ms", a duration that is a
 * whole number of these units will do. */
bool quantity_whole(const char *key, const json_t *value, int64_t *ret);

/* Returns "; " and why the value only looks like a number, or "". */
const char *quantity_advice(const json_t *value);

#endif
