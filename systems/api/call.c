/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/digest.h"
#include "base/program/any-json.h"
#include "systems/api/call.h"
#include "systems/api/grammar.h"
#include "systems/program/declared.h"

constexpr size_t CALL_BODY_BYTES_MAX = 256 << 10;

/* ---- places ---- */

static json_t *
call_descend(json_t *at, const json_t *place, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const json_t *step = json_array_get(place, i);

        at = json_is_string(step)
                 ? json_object_get(at, json_string_value(step))
                 : json_array_get(at, (size_t)json_integer_value(step));
    }
    return at;
}

json_t *
call_value_at(json_t *request, const json_t *place)
{
    return call_descend(request, place, json_array_size(place));
}

void
call_replace_at(json_t *request, const json_t *place, json_t *value)
{
    size_t count = json_array_size(place);
    json_t *parent =
        count == 0 ? NULL : call_descend(request, place, count - 1);
    const json_t *step = json_array_get(place, count - 1);

    if (json_is_string(step))
        json_object_set_new(parent, json_string_value(step), value);
    else
        json_array_set_new(parent, (size_t)json_integer_value(step), value);
}

/* ---- arguments ---- */

static void
call_put_target(struct mempool *p, const json_t *request, const char *key,
                struct buf *out)
{
    const char *target = json_get_text(request, key), *rest = target;

    for (struct match m = {0};
         pattern_next(PATTERN("\\{([^{}]*)\\}"), target, strlen(target), &m);
         rest = target + m.end) {
        const json_t *value =
            json_get_path(request, "params",
                          mempool_copy(p, m.group[1].text, m.group[1].len));
        struct span text = text_of(p, value ?: json_null());

        buf_append(out, rest, (size_t)(m.group[0].text - rest));
        text_put_quoted(out, text.text, text.len,
                        strcmp(key, "path") == 0 ? "" : "*>$");
    }
    buf_puts(out, rest);
}

/* A list repeats its name, and a map nests as in filter[state]. */
static void
call_put_fields(struct mempool *p, const char *name, json_t *value,
                struct buf *out)
{
    struct span text;
    const char *key;
    json_t *item;
    size_t i;

    json_object_foreach (value, key, item)
        call_put_fields(p, *name ? mempool_printf(p, "%s[%s]", name, key) : key,
                        item, out);
    json_array_foreach (value, i, item)
        call_put_fields(p, name, item, out);
    if (value == NULL || json_is_object(value) || json_is_array(value) ||
        json_is_null(value))
        return;
    text = text_of(p, value);
    buf_puts(out, out->len == 0 ? "" : "&");
    text_put_quoted(out, name, strlen(name), "");
    buf_puts(out, "=");
    text_put_quoted(out, text.text, text.len, "");
}

static json_t *
call_text(struct mempool *p, const json_t *value)
{
    struct span text = text_of(p, value);

    return json_stringn_nocheck(text.text, text.len);
}

static void
call_add_body(struct mempool *p, const json_t *request, json_t *args)
{
    const json_t *json = json_object_get(request, "json");
    const json_t *text = json_object_get(request, "body");
    json_t *form = json_object_get(request, "form");
    json_t *headers = json_object_get(args, "headers");
    SCOPED_BUF(body);

    if (json != NULL)
        text_put_json(&body, json);
    else
        call_put_fields(p, "", form, &body);
    if (json != NULL || form != NULL || text != NULL)
        json_object_set_new(args, "body",
                            json == NULL && text != NULL
                                ? call_text(p, text)
                                : json_string_nocheck(buf_text(&body)));
    if ((json != NULL || form != NULL) && json_object_get(args, "path") &&
        json_object_get(headers, "Content-Type") == NULL)
        json_object_set_new(
            headers, "Content-Type",
            json_string(json != NULL ? "application/json"
                                     : "application/x-www-form-urlencoded"));
}

json_t *
call_arguments(const json_t *request)
{
    static const char *const kept[] = {"method", "ack", "unordered", "describe",
                                       "operation"};
    CLEANUP(mempool_release) struct mempool p = {0};
    const char *key = json_get_string(request, "path") ? "path" : "subject";
    json_t *args = json_object(), *headers, *words, *value;
    const char *name;
    SCOPED_BUF(target);
    SCOPED_BUF(query);
    size_t i;

    for (i = 0; i < ARRAY_LEN(kept); i++)
        json_object_set(args, kept[i], json_object_get(request, kept[i]));
    if (json_object_get(request, "command") != NULL) {
        json_object_set_new(args, "command", words = json_array());
        json_array_foreach (json_object_get(request, "command"), i, value)
            json_array_append_new(words, call_text(&p, value));
        return args;
    }
    json_object_set_new(args, "headers", headers = json_object());
    json_object_foreach (json_object_get(request, "headers"), name, value)
        json_object_set_new(headers, name, call_text(&p, value));
    if (json_object_get(request, key) == NULL) {
        json_object_set(args, "json",
                        json_object_get(request, "json")
                            ?: mempool_json(&p, json_object()));
        return args;
    }
    call_put_target(&p, request, key, &target);
    call_put_fields(&p, "", json_object_get(request, "query"), &query);
    if (query.len > 0)
        buf_printf(&target, "%c%s", strchr(buf_text(&target), '?') ? '&' : '?',
                   query.data);
    json_object_set_new(args, key, json_string_nocheck(buf_text(&target)));
    call_add_body(&p, request, args);
    return args;
}

/* Returns a declaration for the engine. Each text is the value of a
 * placeholder, so that none is read as a template. */
static json_t *
call_declare(const json_t *args, json_t *values)
{
    json_t *headers = json_object(), *value;
    json_t *declared = json_pack(
        "{s:O*, s:O*, s:O*, s:o}", "method", json_object_get(args, "method"),
        "path", json_object_get(args, "path"), "describe",
        json_object_get(args, "describe"), "headers", headers);
    const char *name, *body = json_object_get(args, "path") ? "body" : "json";

    json_object_foreach (json_object_get(args, "headers"), name, value) {
        CLEANUP_FREE char *slot =
            xasprintf("call-header-%zu", json_object_size(headers));

        json_object_set(values, slot, value);
        json_object_set_new(headers, name, json_sprintf("{%s}", slot));
    }
    if (json_object_set(values, "call-body", json_object_get(args, body)) == 0)
        json_object_set_new(declared, body, json_string("{call-body}"));
    return declared;
}

void
call_put_question(const json_t *params, const json_t *call, json_t *question)
{
    json_auto_t *args = call_arguments(json_object_get(call, "request"));
    bool mutation = json_get_bool(call, "mutation");
    json_t *values, *declared;

    json_object_del(question, "operation");
    if (!declared_applies(params)) {
        json_object_set_new(args, "mutation", json_boolean(mutation));
        json_object_set(question, "args", args);
        return;
    }
    declared = call_declare(args, values = json_object());
    json_object_set(declared, "fail", json_get_path(params, API_KEY, "fail"));
    json_object_set_new(question, "request", declared);
    json_object_set_new(question, "args", values);
    json_object_set(question, "whole", json_true());
    if (mutation)
        json_object_set_new(question, "operation",
                            json_string(json_get_text(args, "operation")));
}

void
call_shorten_result(json_t *result)
{
    const json_t *body = json_object_get(result, "body");
    size_t bytes =
        json_dumpb(body ?: json_null(), NULL, 0,
                   JSON_COMPACT | JSON_ENCODE_ANY | JSON_ENSURE_ASCII);

    if (bytes > CALL_BODY_BYTES_MAX) {
        json_auto_t *whole = json_pack("[O]", body);

        json_object_set_new(result, "body",
                            json_pack("{s:s, s:I}", "sha256",
                                      digest_of_json(whole).hex, "bytes",
                                      (json_int_t)bytes));
    }
}

/* ---- operations ---- */

int
api_call_to_operation(struct arena *a, const json_t *call,
                      struct operation *ret, struct error *err)
{
    struct fields args;

    if (any_json_to_fields(a, call, &args, err) < 0)
        return error_wrap(err, "a call of '%.80s'",
                          json_get_text(call, "name"));
    *ret = (struct operation){.function = API_FUNCTION,
                              .args = args,
                              .mutation = json_get_bool(call, "mutation")};
    return 0;
}

json_t *
api_call_from_fields(const struct fields *args)
{
    return any_json_from_fields(args);
}

json_t *
api_read_response(const struct fields *result)
{
    json_auto_t *all = any_json_from_fields(result);

    return json_object_get(all, "status") == NULL
               ? NULL
               : json_pack("{s:O, s:O?, s:O*, s:O*}", "status",
                           json_object_get(all, "status"), "body",
                           json_object_get(all, "body"), "error",
                           json_object_get(all, "error"), "headers",
                           json_object_get(all, "headers"));
}
