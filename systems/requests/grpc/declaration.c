/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/grpc-status.h"
#include "base/json-get.h"
#include "systems/requests/grpc/codec.h"
#include "systems/requests/grpc/declaration.h"
#include "systems/requests/request.h"

/* The keys that are no part of a response's description. */
#define DECLARATION_PLACELESS                                                  \
    REQUEST_SENT_KEYS " method match each requests status login setup schema " \
                      "imports tls user password " GRPC_STEPS_KEY

/* NOT_FOUND may be spelled NotFound, as in Go. */
bool
grpc_parse_status(const json_t *given, int *ret_code)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    const char *letters = text_letters(&p, json_string_value(given) ?: "");

    if (strcmp(letters, "canceled") == 0)
        letters = "cancelled";
    for (int code = 0; code < GRPC_STATUS_COUNT; code++) {
        if (json_is_integer(given)
                ? json_integer_value(given) == code
                : strcmp(text_letters(&p, grpc_status_of(code)->name),
                         letters) == 0) {
            *ret_code = code;
            return true;
        }
    }
    return false;
}

/* ---- places ---- */

/* Appends [pointer, status or null] for each pointer in a key's value. A
 * condition has its pointers as keys, and other maps as values. */
static void
declaration_find_places(const json_t *value, json_t *places)
{
    const char *key;
    json_t *item;
    size_t i;

    if (text_begins(json_string_value(value) ?: "", "/"))
        json_array_append_new(places, json_pack("[O, n]", value));
    json_array_foreach (value, i, item)
        declaration_find_places(item, places);
    json_object_foreach ((json_t *)value, key, item) {
        if (strcmp(key, "path") == 0 && names_has(value, REQUEST_POLL_KEY))
            continue;
        if (key[0] == '/')
            json_array_append_new(
                places, json_pack("[s, O?, O]", key,
                                  json_object_get(value, "status"), item));
        else if (!text_is_among(key, "match " REQUEST_POLL_KEY) &&
                 !json_object_get(value, "status"))
            declaration_find_places(item, places);
    }
}

static json_t *
declaration_places(struct mempool *p, const char *key, const json_t *value)
{
    json_t *places = mempool_json(p, json_array());

    if (!text_is_among(key, DECLARATION_PLACELESS))
        declaration_find_places(value, places);
    return places;
}

void
grpc_list_steps(const json_t *map, json_t *steps)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    json_t *value, *place;
    const char *key;
    size_t i;

    json_object_foreach ((json_t *)map, key, value) {
        json_t *places = declaration_places(&p, key, value);

        json_array_foreach (places, i, place) {
            char *rest = mempool_printf(
                &p, "%s", json_string_value(json_array_get(place, 0)));

            while (rest != NULL)
                names_add(steps, strsep(&rest, "/"));
        }
    }
}

/* An enum is compared by its name, so another word would never match. */
static int
declaration_check_word(const struct proto_field *f, const json_t *wanted,
                       struct error *err)
{
    const char *word = json_string_value(wanted);

    if (f->type == NULL || f->type->form != PROTO_AS_ENUM || word == NULL ||
        strchr(word, '{') != NULL)
        return 0;
    return proto_find_field(f->type, word, err) == NULL ? -1 : 0;
}

/* Follows a pointer from a message, or from a list of them. */
static int
declaration_follow(struct mempool *p, const struct proto_type *type,
                   bool is_list, const json_t *place, struct error *err)
{
    const char *pointer = json_string_value(json_array_get(place, 0));
    char *rest =
        pointer[1] == '\0' ? NULL : mempool_printf(p, "%s", pointer + 1);
    const struct proto_field root = {.name = "the stream",
                                     .kind = PROTO_MESSAGE,
                                     .type = type,
                                     .is_repeated = is_list},
                             *f = &root;

    while (rest != NULL) {
        const char *step = strsep(&rest, "/");

        if (is_list && proto_is_map(f)) {
            f = &f->type->fields[1];
            is_list = false;
        } else if (is_list) {
            if (!pattern_finds(PATTERN("^(?:\\*|-?[0-9]+)\\z"), step))
                return error_set(err, ERROR_CONFIG,
                                 "%s is a list; put 0, -1 or * before '%s'",
                                 f->name, step);
            is_list = false;
        } else if (!proto_is_message(f)) {
            return error_set(err, ERROR_CONFIG, "%s (%s) has no fields",
                             f->name, proto_traits[f->kind].name);
        } else if (f->type == NULL || f->type->form != PROTO_AS_OBJECT ||
                   strcmp(step, "*") == 0) {
            return 0; /* only the response knows what is there */
        } else if ((f = proto_find_field(f->type, step, err)) == NULL) {
            return -1;
        } else {
            is_list = f->is_repeated;
        }
    }
    return declaration_check_word(f, json_array_get(place, 2), err);
}

/* A condition without a status may be about a response or about an error. */
static int
declaration_check_place(struct mempool *p, const struct proto_schema *s,
                        const struct proto_method *m, const char *key,
                        const json_t *place, struct error *err)
{
    const struct proto_type *error = proto_find_packed(s, PROTO_ERROR_TYPE);
    bool is_condition = false, is_until = strcmp(key, "until") == 0;
    int code = GRPC_OK;

    for (enum meaning one = MEANING_FAIL; one <= MEANING_OK; one++)
        is_condition |= strcmp(key, meaning_key(one)) == 0;
    if (grpc_parse_status(json_array_get(place, 1), &code) && code != GRPC_OK)
        return declaration_follow(p, error, false, place, err);
    if (is_condition &&
        declaration_follow(p, error, false, place, &(struct error){0}) == 0)
        return 0;
    return declaration_follow(p, m->output, m->server_streams && !is_until,
                              place, err);
}

/* With a poll, a place may be in the response of either method. */
static int
declaration_check_places(const struct proto_schema *s,
                         const struct proto_method *m,
                         const struct proto_method *polled,
                         const json_t *declared, struct error *err)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    json_t *value, *place;
    const char *key;
    size_t i;

    json_object_foreach ((json_t *)declared, key, value) {
        json_t *places = declaration_places(&p, key, value);

        if (text_is_among(key, "until messages") && !m->server_streams)
            return error_key(err, key, "'%s' ends a stream, and %s has none",
                             key, m->name);
        json_array_foreach (places, i, place) {
            if (polled != NULL &&
                declaration_check_place(&p, s, m, key, place,
                                        &(struct error){0}) == 0)
                continue;
            if (declaration_check_place(&p, s, polled ?: m, key, place, err) <
                0) {
                error_wrap(err, "%s",
                           json_string_value(json_array_get(place, 0)));
                return error_wrap_key(err, key);
            }
        }
    }
    return 0;
}

const struct proto_method *
grpc_check(const struct proto_schema *s, const json_t *declared,
           struct error *err)
{
    const struct proto_method *m =
        proto_find_method(s, json_get_text(declared, "path") + 1, err);
    const json_t *json = json_object_get(declared, "json");
    bool is_list = m != NULL && grpc_sends_list(m, json);
    const json_t *poll = json_get_path(declared, "poll", REQUEST_POLL_KEY);
    const struct proto_method *polled = NULL;

    if (m == NULL)
        return NULL;
    if (poll != NULL && (polled = grpc_check(s, poll, err)) == NULL) {
        error_wrap_key(err, "poll");
        return NULL;
    }
    for (size_t i = 0; i < (is_list ? json_array_size(json) : 1); i++) {
        if (proto_check_template(s, m->input,
                                 is_list ? json_array_get(json, i) : json,
                                 err) < 0) {
            error_wrap_key(err, "json");
            return NULL;
        }
    }
    return declaration_check_places(s, m, polled, declared, err) < 0 ? NULL : m;
}

/* ---- keys ---- */

static int
declaration_check_keys(const json_t *declared, struct error *err)
{
    const json_t *next = json_object_get(declared, "next");
    const json_t *messages = json_object_get(declared, "messages");
    const char *key;
    json_t *unused;

    json_object_foreach ((json_t *)declared, key, unused) {
        if (text_is_among(key, "path query form body"))
            return error_key(err, key,
                             "'%s' is for HTTP; a gRPC request has a 'method', "
                             "and its message under 'json'",
                             key);
    }
    if (!pattern_finds(PATTERN("^/?\\w+(?:[./]\\w+)*\\z"),
                       json_get_text(declared, "method")))
        return error_key(err, "method",
                         "it must have a 'method', such as "
                         "package.Service/Method");
    if (json_is_string(next) || names_has(next, "url"))
        return error_key(err, "next",
                         "gRPC has no URLs; write 'next: {cursor: PLACE}'");
    if (messages != NULL && json_integer_value(messages) < 1)
        return error_key(err, "messages", "'messages' must be 1 or more");
    return 0;
}

/* Both requests fill the same 'steps', because they share their places. */
static int
declaration_translate_poll(json_t *request, json_t *steps, struct error *err)
{
    json_t *given = json_object_get(request, "poll"), *call;
    json_auto_t *own =
        json_pack("{s:O*, s:O*}", "method", json_object_get(given, "method"),
                  "json", json_object_get(given, "json"));

    if (!names_has(given, "until") || names_has(given, "url") ||
        names_has(given, "path"))
        return error_set(err, ERROR_CONFIG,
                         "it must be a map with 'method', 'json' and 'until'");
    if ((call = grpc_translate(own, err)) == NULL)
        return -1;
    json_object_set(call, GRPC_STEPS_KEY, steps);
    json_object_set_new(request, "poll", given = json_copy(given));
    json_object_del(given, "method");
    json_object_del(given, "json");
    json_object_set(given, "path", json_object_get(call, "path"));
    return json_object_set_new(given, REQUEST_POLL_KEY, call);
}

json_t *
grpc_translate(const json_t *declared, struct error *err)
{
    const char *method = json_get_text(declared, "method");
    json_t *request, *steps;

    if (names_has(declared, GRPC_STEPS_KEY))
        return json_copy((json_t *)declared);
    if (declaration_check_keys(declared, err) < 0)
        return NULL;
    method += method[0] == '/';
    request = json_copy((json_t *)declared);
    json_object_set_new(request, "path", json_sprintf("/%s", method));
    json_object_set_new(request, "method", json_string("POST"));
    if (!names_has(request, "json"))
        json_object_set_new(request, "json", json_object());
    if (!names_has(request, "ok") &&
        pattern_finds(PATTERN("^(?:(?:(?:grpc\\.)?health\\.)?v1\\.)?"
                              "Health[./]Check\\z"),
                      method))
        json_object_set_new(request, "ok",
                            json_pack("{s:s}", "/status", "SERVING"));
    json_object_set_new(request, GRPC_STEPS_KEY, steps = json_object());
    if (names_has(request, "poll") &&
        declaration_translate_poll(request, steps, err) < 0) {
        error_wrap_key(err, "poll");
        json_decref(request);
        return NULL;
    }
    grpc_list_steps(request, steps);
    return request;
}
