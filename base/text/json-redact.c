/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/text/json-redact.h"
#include "base/text/redact.h"

bool
json_redact(json_t *json)
{
    CLEANUP_FREE char *text =
        json_is_string(json) ? xstrdup(json_string_value(json)) : NULL;
    bool found = text != NULL && redact_value(text, strlen(text));
    const char *key;
    json_t *value;
    size_t i;

    if (found)
        json_string_set_nocheck(json, text);
    json_object_foreach (json, key, value)
        found |= json_redact(value);
    json_array_foreach (json, i, value)
        found |= json_redact(value);
    return found;
}
