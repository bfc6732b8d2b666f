/* SPDX-License-Identifier: Apache-2.0 */
/* Makes a function's result from a response and its declared meaning. */
#include "config.h"

#include "systems/requests/engine-internal.h"
#include "systems/requests/signs.h"
#include "systems/requests/values.h"

#define INTERPRET_SAYS_ABSENT                                                  \
    PATTERN("(?i)not.?found|no.?such|not.exist|no.?key|missing")
#define INTERPRET_VERDICT_PLACE                                                \
    PATTERN("(?i)(?:^body|^/|/ok|code|done|error|message|outcome|result|"      \
            "state|status|succe\\w+)$")

/* Notes why the attempt's success may be none. */
#define INTERPRET_DOUBT(e, kind, ...)                                          \
    ((e)->now.doubt_count++,                                                   \
     trouble_set(&(e)->doubt, TROUBLE_MISREAD | (kind), __VA_ARGS__))

static const char *
interpret_quote(struct engine *e, const json_t *value)
{
    return text_one_line(&e->now.pool, text_of(&e->now.pool, value));
}

static bool
interpret_is_status(const struct engine *e)
{
    return strcmp(e->now.function, "status") == 0;
}

/* ---- places ---- */

json_t *
interpret_place(struct engine *e, struct response *r, const char *place,
                bool optional)
{
    json_t *found = place_find(r, place);

    if (found != NULL)
        return found;
    if (place_lacks_json(r, place))
        return ENGINE_STOP(e, TROUBLE_MISREAD | TROUBLE_TRANSIENT,
                           "malformed_reply: no JSON: %s", response_message(r));
    return optional
               ? json_null()
               : ENGINE_STOP(e, TROUBLE_MISREAD, "no %s in the response: %s",
                             place, interpret_quote(e, place_find(r, "body")));
}

static json_t *
interpret_mistype(struct engine *e, const char *place, const char *phrase,
                  const json_t *found)
{
    const char *said = interpret_quote(e, found);

    return ENGINE_STOP(e, TROUBLE_MISREAD, "%s is not %s: %s", place, phrase,
                       said[0] != '\0' ? said : "it is empty");
}

static int
interpret_integer(struct engine *e, const struct request *r,
                  struct response *response, const char *key, json_t *into)
{
    const char *place = json_get_string(r->declared, key);
    json_t *found, *integer;

    if (place == NULL)
        return 0;
    if ((found = interpret_place(e, response, place, false)) == NULL)
        return -1;
    integer = values_integer(&e->now.pool, found)
                  ?: interpret_mistype(e, place, "an integer", found);
    return json_object_set(into, key, integer);
}

/* Applies 'decode' and 'match'. After NULL, *ret_unmatched has the text if it
 * was the pattern that failed. */
static json_t *
interpret_decode(struct mempool *p, const struct request *r, json_t *value,
                 const json_t **ret_unmatched)
{
    json_t *item, *decoded;
    size_t i;

    if (json_is_array(value) &&
        (r->match || names_has(r->declared, "decode"))) {
        decoded = mempool_json(p, json_array());
        json_array_foreach (value, i, item)
            if (json_array_append(
                    decoded, interpret_decode(p, r, item, ret_unmatched)) < 0)
                return NULL;
        return decoded;
    }
    if (json_is_string(value) && names_has(r->declared, "decode"))
        value = text_from_base64(p, text_of(p, value));
    if (!json_is_string(value) || r->match == NULL)
        return value;
    decoded = pattern_extract(p, r->match, json_string_value(value),
                              json_string_length(value));
    if (decoded == NULL)
        *ret_unmatched = value;
    return decoded;
}

/* A place that has held integers is declared correctly. So later text there is
 * the server's doing, such as a torn file, and the checker must see it. */
static json_t *
interpret_value(struct engine *e, const char *place, const json_t *found,
                json_t *value)
{
    const struct value_type *type =
        values_find_type(json_get_string(e->now.stock, "value"));

    if (type != NULL && value != NULL && !json_is_null(value)) {
        value = type->read(&e->now.pool, value,
                           names_has(e->proven, e->now.function) ||
                               json_get_bool(e->now.question, "padded"));
        if (value != NULL && !json_is_null(value) &&
            !(json_is_array(value) && json_array_size(value) == 0))
            names_add(e->proven, e->now.function);
    }
    return value
               ?: interpret_mistype(e, place, type ? type->phrase : "base64",
                                    found);
}

/* ---- the result ---- */

/* A poll's result may be in its first response only. */
static struct response *
interpret_source(const struct engine *e, struct response *r, const char *place)
{
    return e->now.accepted != NULL && place_find(r, place) == NULL
               ? e->now.accepted
               : r;
}

static json_t *
interpret_declared_value(struct engine *e, const struct request *r,
                         struct response *response, const char *place)
{
    const struct buf *body = &response->got.body;
    bool optional = request_allows_missing(r, MEANING_ABSENT);
    const json_t *unmatched = NULL;
    json_t *found, *value;

    if (!optional && json_get_bool(e->now.stock, "reads") &&
        text_equal(text_trim((struct span){buf_text(body), body->len}),
                   text_span("{}")) &&
        place_find(response, place) == NULL)
        return ENGINE_STOP(e, TROUBLE_MISREAD,
                           "no %s in the response: {} (if that means a missing "
                           "key, declare 'absent: [missing]')",
                           place);
    found = interpret_place(e, interpret_source(e, response, place), place,
                            optional);
    if (found == NULL)
        return NULL;
    value = interpret_decode(&e->now.pool, r, found, &unmatched);
    if (unmatched != NULL)
        return ENGINE_STOP(e, TROUBLE_MISREAD, "the value does not match: %s",
                           interpret_quote(e, unmatched));
    return interpret_value(e, place, found, value);
}

static int
interpret_role(struct engine *e, const struct request *r,
               struct response *response, json_t *result)
{
    const char *role = json_get_string(r->declared, "role");
    const char *primary = json_get_string(r->declared, "primary");
    struct span word = {0};

    if (role != NULL) {
        const json_t *found = interpret_place(e, response, role, false);

        if (found == NULL)
            return -1;
        word = text_word_of(&e->now.pool, found);
    }
    if (primary != NULL) {
        if (place_lacks_json(response, primary))
            return trouble_set(&e->trouble, TROUBLE_UNKNOWN, "malformed_reply");
        word = text_of(&e->now.pool, place_find(response, primary));
        word = text_span(strcasecmp(word.text, "true") == 0 ? "primary"
                                                            : "backup");
    }
    if (word.text != NULL)
        json_object_set(result, "role",
                        mempool_string(&e->now.pool, word.text, word.len));
    return 0;
}

/* "" means none yet. A hash as a number may exceed 63 bits, so it is text. */
static int
interpret_digest(struct engine *e, const struct request *r,
                 struct response *response, json_t *result)
{
    const char *place = json_get_string(r->declared, "digest");
    const json_t *found = place == NULL ? NULL : place_find(response, place);
    struct span text =
        place_has_value(found) ? text_of(&e->now.pool, found) : text_span("");

    if (place != NULL)
        json_object_set(result, "digest",
                        mempool_string(&e->now.pool, text.text, text.len));
    return text.len == 0 ? 0
                         : interpret_integer(e, r, response, "applied", result);
}

static json_t *
interpret_result(struct engine *e, const struct request *r,
                 struct response *response, json_t *result)
{
    static const char *const numbers[] = {"position", "term", "commit"};
    const char *place = json_get_string(r->declared, "value"), *name;
    json_t *value;

    if (place != NULL &&
        json_object_set(result, "value",
                        interpret_declared_value(e, r, response, place)) < 0)
        return NULL;
    json_object_foreach (json_object_get(r->declared, "result"), name, value) {
        place = json_string_value(value);
        value = interpret_place(e, interpret_source(e, response, place), place,
                                false);
        if (value != NULL && strcmp(name, "value") == 0)
            value = interpret_value(e, place, value, value);
        if (json_object_set(result, name, value) < 0)
            return NULL;
    }
    if (interpret_role(e, r, response, result) < 0)
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        if (interpret_integer(e, r, response, numbers[i],
                              interpret_is_status(e) ? result : e->now.facts) <
            0)
            return NULL;
    if (interpret_digest(e, r, response, result) < 0)
        return NULL;
    if (json_object_size(json_object_get(e->greeting, "functions")) > 0)
        json_object_foreach (result, name, value)
            json_object_iter_set(result, json_object_key_to_iter(name),
                                 values_without_reals(&e->now.pool, value));
    return result;
}

/* ---- success and refusal ---- */

/* Notes a sign that the work is not done. */
static int
interpret_doubt_success(struct engine *e, const struct request *r,
                        struct response *response)
{
    struct mempool *p = &e->now.pool;
    const char *place = request_undeclared_error(
        r, response,
        names_has(e->now.question, "operation") ? e->now.function : NULL);

    if (response->got.status == 202 &&
        !json_get_bool(e->greeting, "eventual") &&
        !names_has(r->declared, "ok") && r->poll == NULL &&
        !names_has(e->now.stock, "deferrable"))
        INTERPRET_DOUBT(
            e, 0,
            "http_202 (declare 'poll', or 'ok: [202]' if the write is "
            "visible at once, or 'promises: [eventual]')");
    if (place == NULL ||
        (request_allows_missing(r, MEANING_ABSENT) &&
         pattern_finds(INTERPRET_SAYS_ABSENT,
                       text_of(p, place_find(response, place)).text)))
        return 0;
    INTERPRET_DOUBT(
        e, TROUBLE_TRANSIENT, "%s",
        response_error(
            response,
            mempool_printf(p,
                           " with %s (list it under 'fail', 'refused' or 'ok')",
                           text_one_line(p, text_span(place)))));
    if (r->poll == NULL)
        return 0;
    e->trouble = e->doubt; /* the job may have failed */
    return -1;
}

/*
 * Returns true or false. An id or an object, such as a new revision, shows a
 * success by its presence. A word in a field such as "status" may as well name
 * an error: it is a success with a doubt, unless the place has had booleans.
 */
static json_t *
interpret_succeeded(struct engine *e, const struct request *r,
                    struct response *response, bool optional)
{
    const char *place = json_get_string(r->declared, "succeeded"), *mark;
    json_t *value = interpret_place(e, response, place, optional), *decided;

    if (value == NULL)
        return NULL;
    if (interpret_is_status(e) || place_find(response, place) == NULL)
        return json_boolean(!place_is_false(value));
    mark = mempool_printf(&e->now.pool, "boolean-%s-%s-%s", e->capability ?: "",
                          e->now.function, place);
    if ((decided = values_boolean(&e->now.pool, value)) != NULL) {
        shared_mark(e, mark);
        return decided;
    }
    if (json_is_string(value) &&
        (strchr(json_string_value(value), ' ') != NULL ||
         pattern_finds(INTERPRET_VERDICT_PLACE, place)) &&
        !request_declares_success(r, response)) {
        if (shared_is_marked(e, mark))
            return ENGINE_STOP(e, TROUBLE_UNKNOWN, "%s is not a boolean: %s",
                               place, interpret_quote(e, value));
        INTERPRET_DOUBT(
            e, 0,
            "%s is not a boolean (list each word under 'ok', 'fail' or "
            "'refused', as in {%s: done}): %s",
            place, place, interpret_quote(e, value));
    }
    return json_boolean(!place_is_empty(value));
}

/* Returns the meaning with which the function can be refused, if any. */
static enum meaning
interpret_refusal(const struct engine *e, const struct request *r)
{
    const json_t *stock = e->now.stock;

    if (stock != NULL && !names_has(stock, "refusable"))
        return json_get_is(stock, "refusal", "mismatch") ? MEANING_MISMATCH
               : names_has(stock, "refusal")             ? MEANING_REFUSED
                                                         : MEANING_NONE;
    if (strcmp(e->now.function, "cas") == 0)
        return MEANING_MISMATCH;
    return request_declares(r, "refused") || (names_has(stock, "removes") &&
                                              request_declares(r, "succeeded"))
               ? MEANING_REFUSED
               : MEANING_NONE;
}

static json_t *
interpret_code(struct engine *e, enum meaning m)
{
    return mempool_json(
        &e->now.pool,
        json_pack("{s:s}", "code",
                  m == MEANING_MISMATCH ? "value_mismatch" : meaning_key(m)));
}

bool
interpret_is_refusal(const json_t *result)
{
    return json_get_is(result, "code", "value_mismatch") ||
           json_get_is(result, "code", "refused");
}

/* For a response that is listed under 'mismatch', 'refused' or 'absent'. */
static json_t *
interpret_negative(struct engine *e, const struct request *r,
                   struct reply reply)
{
    enum meaning refusal = interpret_refusal(e, r);
    const json_t *stock = e->now.stock;
    struct mempool *p = &e->now.pool;

    if (refusal != MEANING_NONE &&
        !(reply.meaning == MEANING_ABSENT && names_has(stock, "removes")))
        return interpret_code(e, refusal);
    if (reply.meaning == MEANING_REFUSED && names_has(stock, "exhausts"))
        return mempool_with(p, NULL, "value", json_null());
    if (reply.meaning == MEANING_ABSENT &&
        (stock == NULL || names_has(stock, "value") ||
         names_has(stock, "removes")))
        return request_declares(r, "value")
                   ? mempool_with(p, NULL, "value", json_null())
                   : mempool_json(p, json_object());
    if (stock == NULL)
        return interpret_code(e, reply.meaning);
    return ENGINE_STOP(
        e, reply.meaning == MEANING_REFUSED ? TROUBLE_FAILED : TROUBLE_UNKNOWN,
        "%s", response_error(reply.response, ""));
}

json_t *
interpret(struct engine *e, const struct request *r, struct reply reply)
{
    enum meaning refusal = interpret_refusal(e, r);
    const json_t *succeeded = json_true();

    if (reply.meaning == MEANING_MISMATCH || reply.meaning == MEANING_REFUSED ||
        reply.meaning == MEANING_ABSENT)
        return interpret_negative(e, r, reply);
    if (reply.meaning == MEANING_OK && !interpret_is_status(e) &&
        interpret_doubt_success(e, r, reply.response) < 0)
        return NULL;
    if (names_has(r->declared, "succeeded"))
        succeeded = interpret_succeeded(
            e, r, reply.response,
            request_allows_missing(r, refusal ?: MEANING_MISMATCH));
    if (succeeded == NULL)
        return NULL;
    if (json_is_true(succeeded))
        return interpret_result(e, r, reply.response,
                                refusal == MEANING_NONE
                                    ? mempool_json(&e->now.pool, json_object())
                                    : interpret_code(e, MEANING_OK));
    return refusal != MEANING_NONE
               ? interpret_code(e, refusal)
               : ENGINE_STOP(e, TROUBLE_UNKNOWN, "not_succeeded: %s",
                             response_message(reply.response));
}

/* The body of an error is no result, and its status hides whether the first
 * attempt was refused. */
json_t *
interpret_duplicate(struct engine *e, const struct request *r,
                    struct reply reply)
{
    bool reads_body = json_get_is(r->declared, "value", "body");
    json_t *result, *place;
    const char *name;

    json_object_set(e->now.facts, "duplicate", json_true());
    json_object_foreach (json_object_get(r->declared, "result"), name, place)
        reads_body |= json_string_is(place, "body");
    if (reply.meaning != MEANING_DUPLICATE ||
        reply.response->got.status < 300 ||
        !(reads_body || interpret_refusal(e, r) != MEANING_NONE ||
          request_allows_missing(r, MEANING_ABSENT))) {
        result = interpret(e, r, reply);
        if (result != NULL || (e->trouble.kind & TROUBLE_FAILED))
            return result;
    }
    return ENGINE_STOP(e, TROUBLE_UNKNOWN, "duplicate");
}

/* A client that can ask for the rest may get a part of the list. */
void
interpret_last_page(struct engine *e, const struct request *r,
                    struct response *response, const json_t *result)
{
    const json_t *longest = NULL;
    json_t *one, *places;
    const char *name;
    size_t i;

    json_object_foreach ((json_t *)result, name, one)
        if (json_is_array(one) &&
            json_array_size(one) >= json_array_size(longest))
            longest = one;
    if (longest == NULL || names_has(r->declared, "next") ||
        names_has(e->now.question, "operation") ||
        (names_has(e->now.stock, "partial") &&
         !(strcmp(e->now.function, "poll") == 0 &&
           json_get_path(e->now.question, "args", "final-read") != NULL)))
        return;
    places = signs_of_more_pages(response, json_array_size(longest));
    json_array_foreach (places, i, one) {
        if (!json_array_has(r->results, json_string_value(one))) {
            INTERPRET_DOUBT(
                e, 0,
                "%s shows a further page (declare 'next', or 'next: "
                "false' if the list is whole)",
                interpret_quote(e, one));
            return;
        }
    }
}
