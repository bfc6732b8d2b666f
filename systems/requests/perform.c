/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends the request that takes effect: alone, after the read of its version, or
 * with its pages.
 *
 * A compare-and-set on a server that compares versions reads first. If it finds
 * the expected value, it sends that version. Otherwise it sends a version that
 * it read earlier, which the server must refuse. A refusal alone proves no
 * mismatch, because a version can change while the value stays. So each
 * mismatch has a value that was read.
 */
#include "config.h"

#include "base/digest.h"
#include "systems/requests/engine-internal.h"
#include "systems/requests/url.h"

constexpr size_t PERFORM_KEYS_MAX = 4096;
constexpr size_t PERFORM_VERSIONS_MAX = 4; /* of one key */

json_t *
perform_without_key(struct engine *e, const json_t *values)
{
    json_t *copy = mempool_merge(&e->now.pool, values, NULL);

    json_object_del(copy, "operation");
    return copy;
}

/* ---- one exchange ---- */

static int
perform_end_as_duplicate(struct engine *e)
{
    json_object_set(e->now.facts, "duplicate", json_true());
    return trouble_set(&e->trouble, TROUBLE_UNKNOWN, "duplicate");
}

static int
perform_fail(struct engine *e, struct response *r, json_t *operation)
{
    const char *leader =
        url_split(&r->pool, response_header(r, "location") ?: "").authority;

    json_object_set(e->operations, "failed", operation);
    if (leader[0] != '\0')
        json_object_set_new(e->now.facts, "redirect", json_string(leader));
    return trouble_set(&e->trouble, TROUBLE_FAILED, "%s",
                       response_error(r, ""));
}

static const char *
perform_hint(int status)
{
    if (status == 401)
        return " (check the credentials, or declare a 'login')";
    return status == 301 || status == 302 || status == 307 || status == 308 ||
                   status == 429
               ? " (list it under 'fail' if nothing happened)"
               : "";
}

int
perform_exchange(struct engine *e, const struct request *r, json_t *values,
                 struct reply *ret)
{
    json_t *operation = json_object_get(values, "operation");
    bool has_failed =
        json_equal(operation, json_object_get(e->operations, "failed"));
    struct reply reply;

    json_object_del(e->operations, "failed");
    if ((reply.response = login_send(e, r, values, NULL)) == NULL)
        return -1;
    reply.meaning = request_meaning(r, reply.response, operation != NULL);
    if (reply.meaning == MEANING_IN_PROGRESS)
        return trouble_set(&e->trouble, TROUBLE_FAILED, "in_progress");
    if (reply.meaning == MEANING_REUSED)
        return trouble_set(&e->trouble, TROUBLE_FAILED | TROUBLE_FINAL,
                           "key_reused");
    /* A stored error is all that retries will ever get. A known failure stays
     * one. */
    if (operation != NULL &&
        (reply.meaning == MEANING_NONE ||
         (reply.meaning == MEANING_FAIL && !has_failed)) &&
        rules_hold(&r->rules, MEANING_DUPLICATE, reply.response))
        return perform_end_as_duplicate(e);
    if (reply.meaning == MEANING_FAIL)
        return perform_fail(e, reply.response, operation);
    if (reply.meaning == MEANING_NONE)
        return trouble_set(
            &e->trouble, TROUBLE_UNKNOWN, "%s",
            response_error(reply.response,
                           perform_hint(reply.response->got.status)));
    if (r->poll != NULL &&
        (reply.meaning == MEANING_OK || reply.meaning == MEANING_DUPLICATE)) {
        /* The first request's job may still be running. */
        if (reply.meaning == MEANING_DUPLICATE &&
            reply.response->got.status >= 300)
            return perform_end_as_duplicate(e);
        e->now.accepted = reply.response;
        if (follow_job(e, r->poll, values, &reply) < 0)
            return -1;
    }
    *ret = e->now.last = reply;
    return 0;
}

/* ---- versions ---- */

/* A key's value and version, each of which may be null. */
struct perform_state {
    json_t *value, *version;
};

/* Values may be large, so the memory has their hashes. */
static struct digest
perform_hash(struct engine *e, const json_t *value)
{
    struct span text = text_word_of(&e->now.pool, value);

    return digest_of(text.text, text.len);
}

static const char *
perform_key(struct engine *e, const json_t *values)
{
    return text_word_of(&e->now.pool, json_object_get(values, "key")).text;
}

static void
perform_drop_oldest(json_t *map, size_t max)
{
    if (json_object_size(map) > max)
        json_object_del(map, json_object_iter_key(json_object_iter(map)));
}

static void
perform_remember(struct engine *e, const json_t *values, struct perform_state s)
{
    const char *key = perform_key(e, values);
    json_t *known = json_object_get(e->versions, key);

    if (s.value == NULL || json_is_null(s.value) || !place_has_value(s.version))
        return;
    if (known == NULL)
        json_object_set_new_nocheck(e->versions, key, known = json_object());
    json_object_set(known, perform_hash(e, s.value).hex, s.version);
    perform_drop_oldest(known, PERFORM_VERSIONS_MAX);
    perform_drop_oldest(e->versions, PERFORM_KEYS_MAX);
}

/* Returns a version without the marks of an ETag, and a number's leading zeros.
 */
static struct span
perform_bare_version(struct mempool *p, const json_t *version)
{
    struct span text = text_word_of(p, version);

    if (text_begins(text.text, "W/"))
        text = (struct span){text.text + 2, text.len - 2};
    text = text_trim_set(text, "\"");
    while (text.len > 1 && text.text[0] == '0' && text_is_digits(text))
        text = (struct span){text.text + 1, text.len - 1};
    return text;
}

/* A counter may start again after a delete, and reach the old number once more.
 */
static bool
perform_is_outdated(struct mempool *p, const json_t *old, const json_t *current)
{
    struct span a = perform_bare_version(p, old),
                b = perform_bare_version(p, current);

    if (!text_is_digits(a) || !text_is_digits(b))
        return !text_equal(a, b);
    return a.len != b.len ? a.len < b.len : memcmp(a.text, b.text, a.len) < 0;
}

/* Prefers the version of the expected value, and then the newest. */
static json_t *
perform_find_outdated(struct engine *e, const json_t *values,
                      const json_t *current)
{
    json_t *known = json_object_get(e->versions, perform_key(e, values));
    struct digest expected =
        perform_hash(e, json_object_get(values, "expected"));
    json_t *found = NULL, *old;
    const char *hash;

    json_object_foreach (known, hash, old) {
        if (!perform_is_outdated(&e->now.pool, old, current))
            continue;
        found = old;
        if (strcmp(hash, expected.hex) == 0)
            break;
    }
    return mempool_json(&e->now.pool, json_incref(found));
}

/* Runs the workload's read. */
static int
perform_read_version(struct engine *e, const json_t *values,
                     struct perform_state *ret)
{
    const char *function = e->now.function;
    const char *name =
        request_find(&e->requests, "read") != NULL ? "read" : "get";
    const struct request *read = request_find(&e->requests, name);
    const char *place =
        read == NULL ? NULL : json_get_string(read->declared, "version");
    const json_t *stock = e->now.stock, *result = NULL;
    struct perform_state s = {json_null(), json_null()};
    struct reply reply;

    if (place == NULL)
        return trouble_set(&e->trouble, TROUBLE_FAILED | TROUBLE_FINAL,
                           "no argument {version}");
    e->now.function = name;
    e->now.stock = json_get_path(e->greeting, "functions", name);
    if (perform_exchange(e, read, perform_without_key(e, values), &reply) == 0)
        result = interpret(e, read, reply);
    e->now.function = function;
    e->now.stock = stock;
    s.value = json_object_get(result, "value") ?: s.value;
    if (result != NULL && reply.meaning != MEANING_ABSENT)
        s.version =
            interpret_place(e, reply.response, place, json_is_null(s.value));
    if (result == NULL || s.version == NULL)
        return trouble_before_effect(&e->trouble, "");
    perform_remember(e, values, s);
    *ret = s;
    return 0;
}

/* Each version makes another request, which needs its own idempotency key. */
static json_t *
perform_key_for(struct mempool *p, const json_t *operation,
                const json_t *version)
{
    char uuid[TEXT_UUID_SIZE];

    text_uuid(
        text_of(p, mempool_json(p, json_pack("[O, O]", operation, version))),
        uuid);
    return mempool_json(p, json_sprintf("%.8s%.4s%.4s%.4s%s", uuid, uuid + 9,
                                        uuid + 14, uuid + 19, uuid + 24));
}

static json_t *
perform_write_version(struct engine *e, struct request *r, json_t *values,
                      json_t *version)
{
    struct mempool *p = &e->now.pool;
    json_t *operation = json_object_get(values, "operation"), *result = NULL;
    bool is_new = json_is_null(version);
    struct reply reply;

    values = mempool_with(p, values, "version",
                          is_new ? mempool_string(p, "", 0) : version);
    if (json_equal(operation, json_object_get(e->operations, "versioned")))
        json_object_set(values, "operation",
                        perform_key_for(p, operation, version));
    json_object_del(e->operations, "versioned");
    json_object_set(e->operations, "versioned",
                    json_object_get(e->now.question, "operation"));
    if (perform_exchange(e, is_new ? request_without_version(r) : r, values,
                         &reply) < 0 ||
        (reply.meaning != MEANING_MISMATCH &&
         (result = interpret(e, r, reply)) == NULL))
        return NULL;
    return result == NULL || json_get_is(result, "code", "value_mismatch")
               ? ENGINE_STOP(e, TROUBLE_FAILED | TROUBLE_CONFLICT, "conflict")
               : result;
}

static bool
perform_is_expected(struct engine *e, const json_t *values, const json_t *value)
{
    struct mempool *p = &e->now.pool;

    return !json_is_null(value) &&
           text_equal(text_word_of(p, value),
                      text_word_of(p, json_object_get(values, "expected")));
}

/* In a burst, rivals wait for the same instant after their reads, so that their
 * writes race. */
static json_t *
perform_cas(struct engine *e, struct request *r, json_t *values,
            struct perform_state s)
{
    bool is_expected = perform_is_expected(e, values, s.value);
    struct clock *clock = clock_monotonic();
    int64_t write_at_ns = json_get_int(e->now.question, "write_at_ns");
    struct mempool *p = &e->now.pool;
    json_t *version = s.version;

    /* Many servers ignore the condition on a missing key. */
    if (!is_expected &&
        (json_is_null(s.value) ||
         (version = perform_find_outdated(e, values, s.version)) == NULL))
        return mempool_json(p, json_pack("{s:s, s:O, s:s}", "code",
                                         "value_mismatch", "value", s.value,
                                         "compared", "client"));
    if (write_at_ns > 0)
        clock->sleep_until_ns(clock, write_at_ns);
    if (perform_write_version(e, r, values, version) != NULL)
        return mempool_json(p, json_pack("{s:s}", "code", "ok"));
    if (!(e->trouble.kind & TROUBLE_CONFLICT) ||
        (is_expected && perform_read_version(e, values, &s) < 0))
        return NULL;
    if (perform_is_expected(e, values, s.value))
        return ENGINE_STOP(e, TROUBLE_FAILED | TROUBLE_CONFLICT, "conflict");
    return mempool_json(
        p, json_pack("{s:s, s:O}", "code", "value_mismatch", "value", s.value));
}

static json_t *
perform_by_version(struct engine *e, struct request *r, json_t *values)
{
    struct perform_state s;

    if (perform_read_version(e, values, &s) < 0)
        return NULL;
    if (strcmp(e->now.function, "cas") == 0)
        return perform_cas(e, r, values, s);
    if (json_is_null(s.version) && names_has(e->now.stock, "removes"))
        return mempool_json(&e->now.pool, json_object());
    return perform_write_version(e, r, values, s.version);
}

/* ---- lists ---- */

static json_t *
perform_all_pages(struct engine *e, struct request *r, json_t *values,
                  size_t *ret_count)
{
    const struct pages *pages = r->pages;
    bool has_cursor = strcmp(pages->kind, "cursor") == 0;
    struct mempool *p = &e->now.pool;
    struct reply reply;
    json_t *result;

    if (has_cursor || pages->place == NULL)
        values = mempool_with(
            p, values, pages->kind,
            mempool_json(p, has_cursor ? json_string("")
                                       : json_integer(pages->first)));
    if (perform_exchange(e, has_cursor ? request_without_cursor(r) : r, values,
                         &reply) < 0 ||
        (result = interpret(e, r, reply)) == NULL)
        return NULL;
    *ret_count = 1;
    if (reply.meaning == MEANING_OK &&
        json_object_set(result, "value",
                        follow_pages(e, r, values, reply.response, ret_count)) <
            0)
        return NULL;
    return result;
}

/* Several pages are not a snapshot. Unless the list only grows, they count only
 * if a second pass agrees, and if Ordeal has sent no mutation meanwhile. */
static json_t *
perform_list(struct engine *e, struct request *r, json_t *values)
{
    size_t count = 0;
    json_t *result = perform_all_pages(e, r, values, &count), *again;

    if (result == NULL || count == 1 || names_has(e->now.stock, "grows"))
        return result;
    if ((again = perform_all_pages(e, r, values, &count)) == NULL)
        return NULL;
    if (!json_equal(json_object_get(result, "value"),
                    json_object_get(again, "value")))
        return ENGINE_STOP(e, TROUBLE_FAILED, "pages_conflict");
    json_object_set(e->now.facts, "snapshot", json_false());
    return result;
}

json_t *
perform(struct engine *e, struct request *r, json_t *values)
{
    const char *place = json_get_string(r->declared, "version");
    struct reply reply;
    json_t *result;

    if (names_has(r->names, "version") && !names_has(values, "version") &&
        !names_has(e->captured, "version"))
        return perform_by_version(e, r, values);
    if (r->pages != NULL)
        return perform_list(e, r, values);
    if (perform_exchange(e, r, values, &reply) < 0)
        return NULL;
    if (names_has(values, "operation") &&
        rules_hold(&r->rules, MEANING_DUPLICATE,
                   e->now.accepted ?: reply.response))
        return interpret_duplicate(e, r, reply);
    if ((result = interpret(e, r, reply)) == NULL)
        return NULL;
    interpret_last_page(e, r, reply.response, result);
    if (place != NULL)
        perform_remember(
            e, values,
            (struct perform_state){json_object_get(result, "value"),
                                   place_find(reply.response, place)});
    return result;
}
