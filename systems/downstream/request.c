/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/hash.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/program/downstream.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "systems/downstream/request.h"

#define REQUEST_BOM "\xef\xbb\xbf"

/* ---- places ---- */

static const char *
request_after(const char *text, const char *prefix)
{
    size_t len = strlen(prefix);

    return strncmp(text, prefix, len) == 0 && text[len] != '\0'
               ? text + len + strspn(text + len, " ")
               : NULL;
}

/* Returns SIZE_MAX unless the text is a number. */
static size_t
request_index(const char *text)
{
    char *end;
    size_t index = strtoul(text, &end, 10);

    return isdigit((unsigned char)text[0]) && *end == '\0' ? index : SIZE_MAX;
}

/* Returns an object or an array, or NULL. One integer beyond 64 bits must not
 * hide the other fields. */
static json_t *
request_parse_json(const char *text)
{
    if (request_after(text, REQUEST_BOM) != NULL)
        text += strlen(REQUEST_BOM);
    return json_loads(text, JSON_ALLOW_NUL, NULL)
               ?: json_loads(text, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL,
                             NULL);
}

/* Appends the first token of a JSON pointer, and returns the rest. */
static const char *
request_take_token(const char *p, struct buf *out)
{
    for (p++; *p != '\0' && *p != '/'; p++) {
        if (p[0] == '~' && (p[1] == '0' || p[1] == '1'))
            buf_puts(out, *++p == '0' ? "~" : "/");
        else
            buf_append(out, p, 1);
    }
    return p;
}

/* Returns a new reference, or NULL. The pointer may lead into a string that
 * holds JSON, and /a/b also finds the form field a[b]. */
static json_t *
request_follow(json_t *value, const char *pointer)
{
    CLEANUP(buf_release) struct buf name = {.max = DOWNSTREAM_BODY_BYTES_MAX};
    json_auto_t *inner = NULL;

    if (value == NULL || *pointer == '\0')
        return json_incref(value);
    if (json_is_string(value))
        value = inner = request_parse_json(json_string_value(value));
    pointer = request_take_token(pointer, &name);
    if (json_is_array(value))
        return request_follow(
            json_array_get(value, request_index(buf_text(&name))), pointer);
    while (*pointer != '\0' &&
           json_object_get(value, buf_text(&name)) == NULL) {
        buf_puts(&name, "[");
        pointer = request_take_token(pointer, &name);
        buf_puts(&name, "]");
    }
    return request_follow(json_object_get(value, buf_text(&name)), pointer);
}

static json_t *
request_segment(const char *path, size_t number)
{
    path += strspn(path, "/");
    for (; number > 1 && *path != '\0'; number--) {
        path += strcspn(path, "/");
        path += strspn(path, "/");
    }
    return json_stringn_nocheck(path, strcspn(path, "/"));
}

/* Returns a new reference, or NULL. */
static json_t *
request_find(const struct downstream_request *r, json_t *document,
             const char *place)
{
    const char *rest, *name;
    json_t *value;

    if (place[0] == '/')
        return request_follow(document, place);
    if ((rest = request_after(place, "query:")) != NULL)
        return json_incref(json_object_get(r->query, rest));
    if (strcmp(place, "path") == 0)
        return json_string_nocheck(r->path);
    if ((rest = request_after(place, "path:")) != NULL)
        return request_segment(r->path, request_index(rest));
    if ((rest = request_after(place, "header:")) == NULL)
        return json_stringn_nocheck(buf_text(&r->body), r->body.len);
    json_object_foreach (r->headers, name, value)
        if (strcasecmp(name, rest) == 0)
            return json_incref(value);
    return NULL;
}

/* ---- what a history keeps ---- */

/* Secrets go first, because a cut one may not be recognized. */
static const char *
request_cut(const char *text, size_t len, struct arena *a)
{
    CLEANUP(buf_release) struct buf plain = {.max = DOWNSTREAM_BODY_BYTES_MAX};
    char *copy = memcpy(arena_alloc(a, len + 1), text, len);

    redact(copy, len);
    text_plain(&plain, copy, MIN(len, DOWNSTREAM_KEPT_BYTES_MAX));
    return arena_strdup(a, buf_text(&plain));
}

/* Values that differ must still differ, so an altered one gets a hash. */
static const char *
request_keep(const char *text, size_t len, struct arena *a)
{
    const char *kept;

    while (len > 0 && isspace((unsigned char)text[len - 1]))
        len--;
    if (len == 0)
        return NULL;
    kept = request_cut(text, len, a);
    return strlen(kept) == len && memcmp(kept, text, len) == 0
               ? kept
               : arena_printf(a, "%s#%016" PRIx64, kept,
                              bytes_hash(text, len, 0));
}

static const char *
request_field(const json_t *map, const char *key,
              const struct downstream_request *r, json_t *document,
              struct arena *a)
{
    const char *place = keys_text(map, AT_DOWNSTREAM, key);
    json_auto_t *v = place == NULL ? NULL : request_find(r, document, place);
    CLEANUP_FREE char *text = NULL;

    if (v == NULL || json_is_null(v))
        return NULL;
    if (json_is_string(v))
        return request_keep(json_string_value(v), json_string_length(v), a);
    if (json_is_real(v))
        return arena_printf(a, "%.17g", json_real_value(v));
    text = json_dumps(v, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);
    return text == NULL ? NULL : request_keep(text, strlen(text), a);
}

static bool
request_is_sensitive(const char *text)
{
    static const char *const words[] = {
        "auth", "bearer", "card",    "cookie",    "credential",
        "cvc",  "cvv",    "iban",    "jwt",       "key",
        "pass", "secret", "session", "signature", "token"};

    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (strcasestr(text, words[i]) != NULL)
            return true;
    return false;
}

/* A string may hold a document or a URL, so its text counts like a name. */
static json_t *
request_scrub(json_t *value, struct arena *a)
{
    json_t *copy = json_copy(value), *item;
    const char *name, *text = json_string_value(value);
    size_t i;

    if (text != NULL)
        json_string_set(copy, request_is_sensitive(text)
                                  ? "***"
                                  : request_cut(text, strlen(text), a));
    json_object_foreach (value, name, item)
        json_object_set_new(copy, name,
                            request_is_sensitive(name)
                                ? json_string("***")
                                : request_scrub(item, a));
    json_array_foreach (value, i, item)
        json_array_set_new(copy, i, request_scrub(item, a));
    return copy;
}

/* Only a body with fields can be scrubbed. */
static const char *
request_excerpt(const struct buf *body, json_t *document, struct arena *a)
{
    json_auto_t *scrubbed = request_scrub(document, a);
    CLEANUP_FREE char *text = json_dumps(scrubbed, JSON_COMPACT);

    if (body->len == 0)
        return NULL;
    return text != NULL
               ? request_cut(text, strlen(text), a)
               : arena_printf(a, "(%s%zu bytes)",
                              body->truncated ? "more than " : "", body->len);
}

struct downstream_fields
downstream_read(const json_t *map, const struct downstream_request *r,
                struct arena *a)
{
    json_auto_t *document = request_parse_json(buf_text(&r->body));
    const char *line = arena_printf(a, "%s %s", r->method, r->path);

    if (document == NULL && json_object_size(r->form) > 0)
        document = json_incref(r->form);
    return (struct downstream_fields){
        .step = request_field(map, "step", r, document, a)
                    ?: request_keep(line, strlen(line), a) ?: "",
        .job = request_field(map, "job", r, document, a),
        .lane = request_field(map, "lane", r, document, a),
        .tick = request_field(map, "tick", r, document, a),
        .key = request_field(map, "key", r, document, a),
        .body = request_excerpt(&r->body, document, a)};
}

/* ---- the response ---- */

const char *
downstream_write_response(const json_t *map, uint64_t effect, const char *job,
                          struct buf *out)
{
    const json_t *given = json_object_get(map, "response");
    CLEANUP_FREE char *dumped = json_dumps(given, JSON_COMPACT);
    const char *text =
        json_string_value(given) ?: dumped ?: "{\"id\":\"{id}\"}";
    json_auto_t *name = json_string(job ?: ""), *parsed = NULL;
    CLEANUP_FREE char *quoted = json_dumps(name, JSON_ENCODE_ANY);

    for (; *text != '\0'; text++) {
        if (strncmp(text, "{id}", strlen("{id}")) == 0) {
            buf_printf(out, "%" PRIu64, effect);
            text = strchr(text, '}');
        } else if (strncmp(text, "{job}", strlen("{job}")) == 0) {
            buf_append(out, quoted + 1, strlen(quoted) - 2);
            text = strchr(text, '}');
        } else {
            buf_append(out, text, 1);
        }
    }
    parsed = request_parse_json(buf_text(out));
    return parsed != NULL ? "application/json" : "text/plain; charset=utf-8";
}

/* ---- system.yaml ---- */

static bool
request_is_place(const char *place)
{
    const char *segment = request_after(place, "path:");

    if (segment != NULL)
        return request_index(segment) > 0 && request_index(segment) < SIZE_MAX;
    return place[0] == '/' || strcmp(place, "body") == 0 ||
           strcmp(place, "path") == 0 ||
           request_after(place, "header:") != NULL ||
           request_after(place, "query:") != NULL;
}

static int
request_check_map(const json_t *map, struct error *err)
{
    static const char *const places[] = {"job", "step", "key", "lane", "tick"};
    static const char *const needs[][2] = {{"concurrency", "lane"},
                                           {"every", "tick"}};

    for (size_t i = 0; i < ARRAY_LEN(places); i++) {
        const char *place = json_get_string(map, places[i]);

        if (place != NULL && !request_is_place(place))
            return error_key(
                err, places[i],
                "'%s': '%.80s' is not a place in a call; write "
                "/FIELD, header:NAME, query:NAME, path:NUMBER, path or "
                "body",
                places[i], place);
    }
    for (size_t i = 0; i < ARRAY_LEN(needs); i++)
        if (json_object_get(map, needs[i][0]) != NULL &&
            json_object_get(map, needs[i][1]) == NULL)
            return error_key(err, needs[i][0],
                             "'%s' needs '%s', which says where a call names "
                             "its %s",
                             needs[i][0], needs[i][1], needs[i][1]);
    return 0;
}

int
downstream_check(const json_t *params, struct error *err)
{
    return request_check_map(json_object_get(params, DOWNSTREAM_KEY), err) < 0
               ? error_wrap_key(err, DOWNSTREAM_KEY)
               : 0;
}
