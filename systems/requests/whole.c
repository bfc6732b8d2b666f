/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A question with "whole" declares no meanings, and its result is the response:
 * "status", "body", "headers", and the "error" of a rejection.
 */
#include "config.h"

#include "systems/requests/engine-internal.h"
#include "systems/requests/signs.h"
#include "systems/requests/url.h"

constexpr size_t WHOLE_ERROR_BYTES_MAX = 160;
/* A shorter token is more likely a number, such as that of a lock. */
constexpr size_t WHOLE_SECRET_BYTES_MIN = 16;

/* What the request had is no secret of the server's. */
static void
whole_hide_credentials(struct engine *e, struct response *r)
{
    json_t *found = mempool_json(&r->pool, json_array());
    const char *sent =
        text_of(&r->pool, json_object_get(e->now.question, "args")).text;

    issued_find_fields(r, false, found);
    for (size_t i = json_array_size(found); i-- > 0;) {
        const char *text = json_string_value(json_array_get(found, i));

        if (strlen(text) < WHOLE_SECRET_BYTES_MIN || strstr(sent, text) != NULL)
            json_array_remove(found, i);
    }
    issued_hide_short_lived(e, found);
}

static json_t *
whole_valid_text(struct mempool *p, const char *text, size_t len)
{
    SCOPED_BUF(valid);

    text_put_valid(&valid, text, len);
    return mempool_string(p, buf_text(&valid), valid.len);
}

/* Some APIs reject with a 200. An object may have a field "error" too. */
static bool
whole_is_rejection(struct response *r, const json_t *body)
{
    return r->got.status >= 300 ||
           json_is_false(json_object_get(body, "success")) ||
           json_is_false(json_object_get(body, "ok")) ||
           (json_object_size(body) == 1 &&
            json_array_size(signs_of_errors(r, NULL)) > 0);
}

static json_t *
whole_result(struct engine *e, struct response *r)
{
    struct mempool *p = &e->now.pool;
    struct span body = {buf_text(&r->got.body), r->got.body.len};
    const char *error = response_error(r, "");
    json_t *json = text_parse_json(p, body);
    json_t *headers = mempool_json(
        p, json_pack("{s:s*, s:s*}", "etag", response_header(r, "etag"),
                     "location", response_header(r, "location")));

    return mempool_json(
        p,
        json_pack("{s:i, s:O, s:O*, s:O*}", "status", r->got.code, "body",
                  json ?: whole_valid_text(p, body.text, body.len), "headers",
                  json_object_size(headers) > 0 ? headers : NULL, "error",
                  !whole_is_rejection(r, json)
                      ? NULL
                      : whole_valid_text(
                            p, error, strnlen(error, WHOLE_ERROR_BYTES_MAX))));
}

json_t *
whole_exchange(struct engine *e, const struct request *r, json_t *values)
{
    struct response *response = login_send(e, r, values, NULL);
    const char *leader;
    json_t *result;
    int status;

    if (response == NULL)
        return NULL;
    status = response->got.status;
    leader =
        url_split(&e->now.pool, response_header(response, "location") ?: "")
            .authority;
    whole_hide_credentials(e, response);
    if ((status == 307 || status == 308) && leader[0] != '\0' &&
        strcmp(
            url_split(&e->now.pool, response_header(response, "location")).path,
            url_split(&e->now.pool, e->now.url).path) == 0)
        json_object_set_new(e->now.facts, "redirect", json_string(leader));
    if (names_has(e->now.facts, "redirect") || status == 421 ||
        rules_hold(&r->rules, MEANING_FAIL, response))
        return ENGINE_STOP(e, TROUBLE_FAILED, "%s",
                           response_error(response, ""));
    result = whole_result(e, response);
    if (status < 300 || status == 501 || engine_is_rejection(status))
        return result;
    json_object_set(e->now.facts, "result", result);
    return ENGINE_STOP(e, TROUBLE_UNKNOWN, "%s", response_error(response, ""));
}
