/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/hash.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "systems/downstream/request.h"

/* A history keeps far less of a value, which may be an attachment. */
#define REQUEST_SCANNED_BYTES 4096
#define REQUEST_JOB "{job}"
/* A shorter segment, such as "v1", is a word despite its digit. */
#define REQUEST_ID_LEN_MIN 5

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
        value = inner = parameters_parse_json(json_string_value(value));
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
    size_t read = MIN(len, DOWNSTREAM_KEPT_BYTES_MAX + REDACT_WINDOW);
    char *copy = memcpy(arena_alloc(a, read + 1), text, read);

    redact(copy, read);
    text_plain(&plain, copy, MIN(len, DOWNSTREAM_KEPT_BYTES_MAX));
    return arena_strdup(a, buf_text(&plain));
}

/* The history masks such a value as it masks the same one in an operation. */
static bool
request_is_plain(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (i == DOWNSTREAM_KEPT_BYTES_MAX || text[i] < ' ' || text[i] > '~')
            return false;
    return strspn(text, REDACT_NAME_CHARS) < len;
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
    if (request_is_plain(text, len))
        return arena_strndup(a, text, len);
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
    char start[REQUEST_SCANNED_BYTES];

    *(char *)mempcpy(start, text, strnlen(text, sizeof(start) - 1)) = '\0';
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (strcasestr(start, words[i]) != NULL)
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

/* A body without fields may be compressed, or have several encodings, so it is
 * compared only on request. */
static struct parameters
request_parameters(const json_t *map, const struct downstream_request *r,
                   json_t *document, struct arena *a)
{
    json_t *places = json_object_get(map, "compare"), *item;
    struct parameters p = {0};
    size_t i;

    if (places == NULL)
        parameters_add(&p, "", r->body.len == 0 ? r->query : document, true, a);
    json_array_foreach (places, i, item) {
        const char *place = json_string_value(item);
        bool whole = strcmp(place, "body") == 0;
        json_auto_t *value = whole && document != NULL
                                 ? json_incref(document)
                                 : request_find(r, document, place);

        parameters_add(&p, whole ? "" : place, value, false, a);
    }
    for (i = 0; i < p.count; i++)
        p.names[i] = request_cut(p.names[i], strlen(p.names[i]), a);
    return p;
}

struct downstream_fields
downstream_read(const json_t *map, const struct downstream_request *r,
                struct arena *a)
{
    json_auto_t *document =
        r->body.truncated ? NULL : parameters_parse_json(buf_text(&r->body));
    const char *line = arena_printf(a, "%s %s", r->method, r->path);
    struct downstream_fields f;

    if (document == NULL && json_object_size(r->form) > 0)
        document = json_incref(r->form);
    f = (struct downstream_fields){
        .step = request_field(map, "step", r, document, a)
                    ?: request_keep(line, strlen(line), a) ?: "",
        .job = request_field(map, "job", r, document, a),
        .lane = request_field(map, "lane", r, document, a),
        .tick = request_field(map, "tick", r, document, a),
        .key = request_field(map, "key", r, document, a),
        .body = request_excerpt(&r->body, document, a),
        .path = r->path};
    if (f.key != NULL)
        f.parameters = request_parameters(map, r, document, a);
    return f;
}

/* ---- lookups ---- */

size_t
downstream_collection_len(const char *path)
{
    const char *at = path;

    for (size_t len; *at == '/'; at += len + 1) {
        len = strcspn(at + 1, "/");
        if (isdigit((unsigned char)at[1]) ||
            (len >= REQUEST_ID_LEN_MIN && strcspn(at + 1, "0123456789") < len))
            break;
    }
    return (size_t)(at - path);
}

/* Returns what the text has where the pattern has {job}, or NULL. */
static const char *
request_match(const char *pattern, const char *text, struct arena *a)
{
    const char *mark = strstr(pattern, REQUEST_JOB);
    const char *suffix = mark + strlen(REQUEST_JOB);
    size_t start = (size_t)(mark - pattern), len = strlen(text);

    if (len <= start + strlen(suffix) || strncmp(text, pattern, start) != 0 ||
        strcmp(text + len - strlen(suffix), suffix) != 0)
        return NULL;
    len -= start + strlen(suffix);
    return memchr(text + start, '/', len) == NULL
               ? request_keep(text + start, len, a)
               : NULL;
}

static const char *
request_match_lookup(const char *pattern, const struct downstream_request *r,
                     struct arena *a)
{
    const char *name, *job = request_match(pattern, r->path, a);
    json_t *value;

    json_object_foreach (r->query, name, value)
        if (job == NULL && strchr(pattern, '?') != NULL)
            job = request_match(pattern,
                                arena_printf(a, "%s?%s=%s", r->path, name,
                                             json_string_value(value)),
                                a);
    return job;
}

struct downstream_lookup
downstream_read_lookup(const json_t *map, const struct downstream_request *r,
                       struct arena *a)
{
    json_t *patterns = json_object_get(map, "lookups"), *item;
    struct downstream_lookup l = {.path = r->path, .may_ask = patterns == NULL};
    const char *last = strrchr(r->path, '/') ?: "/";
    bool has_query = json_object_size(r->query) > 0;
    size_t i;

    json_array_foreach (patterns, i, item)
        l.job = l.job ?: request_match_lookup(json_string_value(item), r, a);
    l.has_object =
        has_query || downstream_collection_len(r->path) < strlen(r->path);
    if (!has_query && downstream_collection_len(last) == 0)
        l.id = request_keep(last + 1, strlen(last + 1), a);
    return l;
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
    parsed = parameters_parse_json(buf_text(out));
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
request_check_place(const char *key, const char *place, struct error *err)
{
    if (place == NULL || request_is_place(place))
        return 0;
    return error_key(err, key,
                     "'%s': '%.80s' is not a place in a call; write /FIELD, "
                     "header:NAME, query:NAME, path:NUMBER, path or body",
                     key, place);
}

/* {job} is the only variable, and a query has one parameter, which holds it. */
static int
request_check_lookup(const char *pattern, struct error *err)
{
    const char *mark = strstr(pattern, REQUEST_JOB);
    const char *query = strchr(pattern, '?');

    if (pattern[0] == '/' && mark != NULL && strchr(pattern, '{') == mark &&
        strpbrk(mark + 1, "{?") == NULL &&
        (query == NULL || strchr(query, '&') == NULL))
        return 0;
    return error_key(err, "lookups",
                     "'lookups': '%.80s' must be a path with one {job}, as "
                     "/payouts/{job} or /payouts?reference={job}",
                     pattern);
}

static int
request_check_map(const json_t *map, struct error *err)
{
    static const char *const places[] = {"job", "step", "key", "lane", "tick"};
    static const char *const needs[][2] = {{"concurrency", "lane"},
                                           {"every", "tick"}};
    json_t *item;
    size_t at;

    for (size_t i = 0; i < ARRAY_LEN(places); i++)
        if (request_check_place(places[i], json_get_string(map, places[i]),
                                err) < 0)
            return -1;
    json_array_foreach (json_object_get(map, "compare"), at, item)
        if (request_check_place("compare", json_string_value(item) ?: "", err) <
            0)
            return -1;
    json_array_foreach (json_object_get(map, "lookups"), at, item)
        if (request_check_lookup(json_string_value(item) ?: "", err) < 0)
            return -1;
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
