/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Any JSON object as fields, and back without loss, for the arguments and
 * results of users' own workloads. A value that struct value cannot hold (a
 * map, a real number, a long list) becomes the list ["json:", TEXT, ...].
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_BASE_PROGRAM_ANY_JSON_H
#define ORDEAL_BASE_PROGRAM_ANY_JSON_H

#include "base/buf.h"
#include "base/value.h"

#define ANY_JSON_MARK "json:"
/* The history adds up to four fields, and an event has at most 512 KiB. */
#define ANY_JSON_KEYS_MAX (FIELDS_MAX - 4)
#define ANY_JSON_BYTES_MAX (400u << 10)

/* NULL is an empty object. CONFIG: no object, or beyond the limits. */
int any_json_to_fields(struct arena *a, const json_t *object,
                       struct fields *ret, struct error *err);
json_t *any_json_from_fields(const struct fields *f); /* new reference */

/* Returns whether the value is such a list, and then appends its JSON. */
bool any_json_text(const struct value *v, struct buf *out);

/* The same, and then *ret is that list with 'mask' applied to the strings of
 * its JSON, and to the keys that are not names (base/text/redact.h). */
bool any_json_redact(struct arena *a, const struct value *v,
                     void (*mask)(void *ctx, char *text, size_t len), void *ctx,
                     struct value *ret);

#endif
