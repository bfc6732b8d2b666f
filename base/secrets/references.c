/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "base/json-get.h"
#include "base/secrets/references.h"

bool
secrets_is_reference(const json_t *value)
{
    const char *name = json_get_text(value, "secret");

    for (const char *c = name; *c != '\0'; c++)
        if (!isalnum((unsigned char)*c) && *c != '_')
            return false;
    return name[0] != '\0' && !isdigit((unsigned char)name[0]) &&
           json_object_size(value) ==
               1u + (json_object_get(value, "file") != NULL);
}

static bool
secrets_in_env(const json_t *params, const char *name)
{
    const char *key;
    json_t *role;

    json_object_foreach (json_object_get(params, "roles"), key, role)
        if (secrets_in_env(role, name))
            return true;
    return json_get_path(params, "env", name, "secret") != NULL;
}

static void
secrets_collect(const json_t *params, json_t *value, json_t *found)
{
    const char *key, *at = json_string_value(value);
    json_t *inner;
    size_t i;

    while (at != NULL && (at = strstr(at, KEYS_SECRET_IN_TEXT)) != NULL) {
        json_auto_t *name = NULL;

        at += strlen(KEYS_SECRET_IN_TEXT);
        name = json_stringn_nocheck(at, strcspn(at, "}"));
        if (!secrets_in_env(params, json_string_value(name)))
            json_array_append_new(found, json_pack("{s:O}", "secret", name));
    }
    if (secrets_is_reference(value))
        json_array_append(found, value);
    json_object_foreach (value, key, inner)
        secrets_collect(params, inner, found);
    json_array_foreach (value, i, inner)
        secrets_collect(params, inner, found);
}

json_t *
keys_protocol_secrets(const json_t *params)
{
    json_t *found = json_array();

    secrets_collect(params, json_object_get(params, "protocol"), found);
    return found;
}
