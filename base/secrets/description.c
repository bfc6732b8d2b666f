/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/paths.h"
#include "base/secrets/description.h"
#include "base/secrets/list.h"
#include "base/secrets/recognize.h"
#include "base/secrets/references.h"
#include "base/text/redact.h"

static constexpr size_t DESCRIPTION_BYTES_MAX = 1 << 20;
/* The values below these keys say where a credential is, or what its type is.
 */
#define DESCRIPTION_PLACES "@(secret|captures|result|directory)"

struct description {
    char *shipped; /* the text of a shipped system.yaml, or NULL */
    bool lists;    /* else it only masks */
    bool found;
    char *masked; /* the copy of the current text */
};

bool
secrets_is_shipped(const json_t *params)
{
    CLEANUP_FREE char *systems = paths_data("systems");
    CLEANUP_FREE char *real = realpath(systems, NULL);
    const char *dir = json_get_text(params, "directory");

    return real != NULL && strncmp(dir, real, strlen(real)) == 0 &&
           dir[strlen(real)] == '/';
}

/* A template stands for itself with "{{". */
static void
description_list(const char *text, bool is_whole)
{
    CLEANUP_FREE char *plain = xstrdup(text);

    for (char *at = plain; (at = strstr(at, "{{")) != NULL; at++)
        memmove(at, at + 1, strlen(at));
    if (is_whole) {
        secrets_add_found(text);
        secrets_add_found(plain);
    }
    secrets_add_credentials(plain);
}

static void
description_mask_span(const char *text, size_t at, size_t len, void *context)
{
    struct description *d = context;
    CLEANUP_FREE char *value = xasprintf("%.*s", (int)len, text + at);

    if (d->shipped != NULL &&
        memmem(d->shipped, strlen(d->shipped), text + at, len) != NULL)
        return;
    /* In a file of settings it would pass for a label, as 'two words' does. */
    if (d->lists && secrets_is_label(value))
        description_list(value, true);
    memset(d->masked + at, '*', len);
    d->found = true;
}

/* 'name' is the text's key, or the option before it. Returns the masked text.
 */
static json_t *
description_mask_text(struct description *d, const char *name, const char *text)
{
    CLEANUP_FREE char *masked = d->masked = xstrdup(text);
    const char *value = secrets_skip_scheme(name, text);
    bool is_whole = strcmp(name, "key") != 0 && strchr(name, '/') == NULL &&
                    secrets_is_credential(name, value);

    if (is_whole)
        description_mask_span(text, (size_t)(value - text), strlen(value), d);
    else
        secrets_find(text, description_mask_span, d);
    if (d->lists && strcmp(masked, text) != 0)
        description_list(value, is_whole);
    return json_string(masked);
}

static void
description_keep(const json_t *value)
{
    const char *key;
    json_t *inner;

    if (json_is_string(value))
        redact_keep(json_string_value(value));
    json_object_foreach ((json_t *)value, key, inner)
        description_keep(inner);
}

static json_t *
description_mask(struct description *d, const char *name, const json_t *value)
{
    CLEANUP_FREE char *number =
        json_is_integer(value) ? json_dumps(value, JSON_ENCODE_ANY) : NULL;
    const char *key, *before = "";
    json_t *copy, *inner;
    size_t i;

    if (json_is_string(value))
        return description_mask_text(d, name, json_string_value(value));
    if (number != NULL && secrets_is_credential(name, number))
        return description_mask_text(d, name, number);
    copy = json_copy((json_t *)value);
    json_array_foreach (value, i, inner) {
        json_array_set_new(
            copy, i,
            description_mask(d, before[0] == '-' ? before : "", inner));
        before = json_string_value(inner) ?: "";
    }
    json_object_foreach ((json_t *)value, key, inner) {
        bool is_place =
            fnmatch(DESCRIPTION_PLACES, key, FNM_EXTMATCH) == 0 &&
            (strcmp(key, "secret") != 0 || secrets_is_reference(value));

        if (is_place && d->lists && strcmp(key, "secret") != 0)
            description_keep(inner);
        json_object_set_new(copy, key,
                            is_place ? json_deep_copy(inner)
                                     : description_mask(d, key, inner));
    }
    return copy;
}

/* Returns whether 'filling' is a credential where a text has the template. */
static bool
description_fills(const json_t *value, const char *name, const char *template,
                  const char *filling)
{
    const char *text = json_string_value(value) ?: "", *key, *before = "";
    bool fills = false;
    json_t *inner;
    size_t i;

    for (const char *at = text; (at = strstr(at, template)) != NULL; at++) {
        CLEANUP_FREE char *filled = xasprintf(
            "%.*s%s%s", (int)(at - text), text, filling, at + strlen(template));
        json_auto_t *masked =
            description_mask_text(&(struct description){0}, name, filled);

        fills |= masked != NULL && json_string_value(masked)[at - text] == '*';
    }
    json_array_foreach (value, i, inner) {
        fills |= description_fills(inner, before[0] == '-' ? before : "",
                                   template, filling);
        before = json_string_value(inner) ?: "";
    }
    json_object_foreach ((json_t *)value, key, inner)
        fills |= description_fills(inner, key, template, filling);
    return fills;
}

/* Masks the values of a knob that fills a place such as --password={knob}. */
static json_t *
description_mask_knob(struct description *d, const json_t *params,
                      const char *template, json_t *value)
{
    const char *text = json_string_value(value) ?: "";
    json_t *inner;
    size_t i;

    json_array_foreach (value, i, inner)
        json_array_set_new(value, i,
                           description_mask_knob(d, params, template, inner));
    return text[0] != '\0' && description_fills(params, "", template, text)
               ? description_mask_text(d, "password", text)
               : json_incref(value);
}

static json_t *
description_walk(struct description *d, const json_t *params)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/system.yaml", json_get_text(params, "directory"));
    CLEANUP_FREE char *shipped = d->shipped =
        secrets_is_shipped(params)
            ? file_read(path, DESCRIPTION_BYTES_MAX, NULL, &(struct error){0})
            : NULL;
    json_t *masked = description_mask(d, "", params), *values;
    json_t *knobs = json_object_get(masked, "knobs");
    const char *name;

    json_object_foreach (knobs, name, values) {
        CLEANUP_FREE char *template = xasprintf("{%s}", name);

        json_object_set_new(knobs, name,
                            description_mask_knob(d, params, template, values));
    }
    return masked;
}

static void
description_keep_path(const struct key_value *v, void *)
{
    if ((v->key->type & (KEY_PATH | KEY_IMAGE)) != 0)
        description_keep(v->value);
}

bool
secrets_add_description(const json_t *params)
{
    struct description d = {.lists = true};

    keys_visit(params, AT_TOP, description_keep_path, NULL);
    json_decref(description_walk(&d, params));
    return d.found;
}

json_t *
secrets_mask_description(const json_t *params)
{
    return description_walk(&(struct description){0}, params);
}

/* A password may have changed since, or have become a declared secret. */
static bool
description_is_mask_of(const char *stored, const json_t *original)
{
    CLEANUP_FREE char *number = json_is_integer(original)
                                    ? json_dumps(original, JSON_ENCODE_ANY)
                                    : NULL;
    const char *text = number ?: json_string_value(original);
    CLEANUP(buf_release) struct buf pattern = {.max = SIZE_MAX / 2};

    if (stored != NULL && secrets_is_reference(original))
        return stored[0] == '*' && stored[strspn(stored, "*")] == '\0';
    if (stored == NULL || text == NULL || strchr(stored, '*') == NULL)
        return false;
    for (size_t len; *stored != '\0'; stored += len ?: 1) {
        len = strspn(stored, "*");
        if (len == 0)
            buf_printf(&pattern, "\\%c", *stored);
        else
            buf_puts(&pattern, len > 2 ? "*" : len == 2 ? "??" : "?");
    }
    return fnmatch(buf_text(&pattern), text, 0) == 0;
}

void
secrets_unmask(json_t *stored, const json_t *original)
{
    const char *key;
    json_t *inner;
    size_t i;

    json_object_foreach (stored, key, inner) {
        json_t *other = json_object_get(original, key);

        if (description_is_mask_of(json_string_value(inner), other))
            json_object_set_new(stored, key, json_deep_copy(other));
        else
            secrets_unmask(inner, other);
    }
    json_array_foreach (stored, i, inner) {
        json_t *other = json_array_get(original, i);

        if (description_is_mask_of(json_string_value(inner), other))
            json_array_set_new(stored, i, json_deep_copy(other));
        else
            secrets_unmask(inner, other);
    }
}
