/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rule for "did this response write?". Clients, triggers and checkers must
 * agree on it, or a run claims to have tested a write that no trigger saw.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_BASE_PROGRAM_WROTE_H
#define ORDEAL_BASE_PROGRAM_WROTE_H

#include <string.h>

#include "base/history.h"

/*
 * Returns whether the 'ok' response to a mutation says that it changed data. A
 * refusal does not, nor a request that found nothing to take. 'function' is
 * NULL if a user has named it, and no model gives that name a meaning.
 */
static inline bool
response_wrote(const char *function, const struct fields *result)
{
    const char *code;

    if (fields_string(result, "code", &code) && strcmp(code, "ok") != 0)
        return false;
    if (function != NULL && (strcmp(function, "dequeue") == 0 ||
                             strcmp(function, "allocate") == 0)) {
        const struct value *item = fields_get(result, "value");

        /* A bundle may be empty. */
        return item != NULL && item->type != VALUE_NULL &&
               (item->type != VALUE_LIST || item->list.count > 0 ||
                strcmp(function, "dequeue") == 0);
    }
    return true;
}

#endif
