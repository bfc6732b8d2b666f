/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An attempt is one request to etcd's HTTP/JSON gateway that may change what
 * the model judges.  Others (locks.c, txns.c) may go before it: those read, or
 * ask for a lease.  Registers need none:
 *
 *   read    /v3/kv/range, linearizable     write   /v3/kv/put
 *   cas     /v3/kv/txn: if the key has the expected value, put; else read it
 *
 * Keys and values travel in base64, numbers as strings, and fields that are 0,
 * false or empty are left out.
 *
 * A write's position is the revision that it made.  The answer's raft_term is
 * that of the node at the time of the answer, which may be later than that of
 * the write: it tells of new leaders, and is no part of the position.
 *
 * What an error means (docs/SYSTEMS.md has the sources): the few that etcd
 * gives before it proposes a request are certain, all others are in doubt.
 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json-get.h"
#include "systems/etcd/client.h"

struct etcd_client {
    struct client base;
    const struct cluster *cluster;
    uint64_t client_id;
    struct http *http;
    struct etcd_watches *watches;
    etcd_invoke_function *invoke;
};

/* ---- texts in base64 ---- */

json_t *
etcd_base64(const char *text)
{
    size_t len = strlen(text);
    CLEANUP_FREE char *base64 = xcalloc(1, (len + 2) / 3 * 4 + 1);

    EVP_EncodeBlock((unsigned char *)base64, (const unsigned char *)text,
                    (int)len);
    return json_string(base64);
}

json_t *
etcd_text(const char *prefix, int64_t number)
{
    CLEANUP_FREE char *text = xasprintf("%s%" PRId64, prefix, number);

    return etcd_base64(text);
}

const char *
etcd_plain(struct arena *a, const char *base64)
{
    size_t len = base64 == NULL ? 0 : strlen(base64);
    char *text;
    int out;

    if (len == 0 || len > HTTP_BODY_BYTES_MAX)
        return NULL;
    text = arena_alloc(a, len + 1);
    out = EVP_DecodeBlock((unsigned char *)text, (const unsigned char *)base64,
                          (int)len);
    if (out <= 0)
        return NULL;
    /* The padding is decoded to zeros. */
    text[out] = '\0';
    return text;
}

bool
etcd_decode(struct arena *a, const char *base64, int64_t *ret)
{
    const char *text = etcd_plain(a, base64);
    char *end;

    if (text == NULL)
        return false;
    *ret = strtoll(text, &end, 10);
    return end != text && *end == '\0';
}

uint64_t
etcd_number(const json_t *object, const char *key)
{
    const char *text = json_get_string(object, key);

    return text == NULL ? 0 : strtoull(text, NULL, 10);
}

/* ---- requests ---- */

static json_t *
etcd_cas(json_t *key, int64_t expected, json_t *value)
{
    json_t *put =
        json_pack("{s:{s:O, s:o}}", "request_put", "key", key, "value", value);
    json_t *read = json_pack("{s:{s:O}}", "request_range", "key", key);

    return json_pack("{s:[{s:o, s:s, s:s, s:o}], s:[o], s:[o]}", "compare",
                     "key", key, "target", "VALUE", "result", "EQUAL", "value",
                     etcd_text("", expected), "success", put, "failure", read);
}

static const char *
etcd_request(const struct operation *op, json_t **ret)
{
    int64_t key = 0, value = 0, expected = 0;
    json_t *name;

    fields_int(&op->args, "key", &key);
    fields_int(&op->args, "value", &value);
    name = etcd_text("r", key);
    if (strcmp(op->function, "read") == 0) {
        *ret = json_pack("{s:o}", "key", name);
        return "/v3/kv/range";
    }
    if (strcmp(op->function, "write") == 0) {
        *ret =
            json_pack("{s:o, s:o}", "key", name, "value", etcd_text("", value));
        return "/v3/kv/put";
    }
    assert(strcmp(op->function, "cas") == 0);
    fields_int(&op->args, "expected", &expected);
    *ret = etcd_cas(name, expected, etcd_text("", value));
    return "/v3/kv/txn";
}

/* ---- replies ---- */

/* The value in the answer of a range request; null: the key is not there. */
static bool
etcd_take_value(struct arena *a, const json_t *range, struct fields *f)
{
    const json_t *kv = json_array_get(json_object_get(range, "kvs"), 0);
    const char *base64 = json_get_string(kv, "value");
    int64_t value;

    if (kv == NULL) {
        fields_set(a, f, "value", (struct value){.type = VALUE_NULL});
        return true;
    }
    if (!etcd_decode(a, base64, &value))
        return false;
    fields_set_int(a, f, "value", value);
    return true;
}

uint64_t
etcd_answered(const json_t *json, struct attempt_result *ret)
{
    const json_t *header = json_object_get(json, "header");
    uint64_t revision = etcd_number(header, "revision");

    ret->term = etcd_number(header, "raft_term");
    if (revision == 0 || ret->term == 0)
        return 0;
    ret->kind = EVENT_OK;
    ret->error = NULL;
    return revision;
}

bool
etcd_record(struct etcd_call *c, const json_t *json, bool wrote)
{
    uint64_t revision = json == NULL ? 0 : etcd_answered(json, c->ret);

    if (revision == 0)
        return false;
    if (wrote)
        c->ret->position = (struct position){.known = true, .index = revision};
    else
        fields_set_int(c->arena, &c->ret->fields, "applied", (int64_t)revision);
    return true;
}

bool
etcd_record_delete(struct etcd_call *c, const json_t *json)
{
    return etcd_record(c, json, etcd_number(json, "deleted") > 0);
}

static bool
etcd_take_answer(struct etcd_call *c, const struct operation *op,
                 const json_t *json)
{
    bool cas = strcmp(op->function, "cas") == 0;
    bool wrote = cas ? json_get_bool(json, "succeeded") : op->mutation;
    const json_t *read = json;

    if (!etcd_record(c, json, wrote))
        return false;
    if (cas)
        fields_set_string(c->arena, &c->ret->fields, "code",
                          wrote ? "ok" : "value_mismatch");
    if (wrote)
        return true;
    if (cas)
        read = json_object_get(
            json_array_get(json_object_get(json, "responses"), 0),
            "response_range");
    return etcd_take_value(c->arena, read, &c->ret->fields);
}

/* Errors that etcd gives before it proposes the request to the others. */
static const struct etcd_refusal {
    const char *text, *error;
    bool again;
} etcd_refusals[] = {
    {"too many requests", "too_many_requests", true},
    {"request is too large", "request_too_large", false},
    {"requested lease not found", "lease_over", true},
};

static void
etcd_take_error(const json_t *json, long status, struct attempt_result *ret)
{
    const char *text = json_get_string(json, "error");

    ret->error = status == 503 ? "unavailable" : "server_error";
    /* The apply layer gives this error too, after it has done the write. */
    if (text != NULL && strstr(text, "database space exceeded") != NULL) {
        ret->error = "no_space";
        return;
    }
    for (size_t i = 0; text != NULL && i < ARRAY_LEN(etcd_refusals); i++) {
        if (strstr(text, etcd_refusals[i].text) == NULL)
            continue;
        ret->kind = EVENT_FAIL;
        ret->error = etcd_refusals[i].error;
        ret->again = etcd_refusals[i].again;
        return;
    }
    if (status == 400 || status == 404) {
        ret->kind = EVENT_FAIL;
        ret->error = "invalid_request";
    }
}

static void
etcd_doubt(struct attempt_result *ret, enum http_outcome outcome)
{
    *ret = (struct attempt_result){.kind = EVENT_UNKNOWN,
                                   .error = http_outcome_name(outcome),
                                   .redirect = -1};
}

struct http_request
etcd_http_request(const struct etcd_call *c, const char *path, const char *body)
{
    int64_t left_ns = c->deadline_ns - clock_now_ns(clock_monotonic());
    const struct etcd_client *ec = c->client;

    return (struct http_request){
        .cluster = ec->cluster,
        .node = c->node,
        .port = ETCD_CLIENT_PORT,
        .from = cluster_client_host(ec->cluster, ec->client_id),
        .path = path,
        .body = body,
        .timeout_ns = left_ns > NS_PER_MS ? left_ns : NS_PER_MS};
}

json_t *
etcd_post(struct etcd_call *c, const char *path, json_t *body)
{
    CLEANUP_FREE char *text = json_dumps(body, JSON_COMPACT);
    struct http_request request = etcd_http_request(c, path, text);
    struct http_reply reply;
    json_t *json;

    json_decref(body);
    http_call(c->client->http, &request, &reply);
    etcd_doubt(c->ret, reply.outcome);
    if (reply.outcome == HTTP_REFUSED) {
        c->ret->kind = EVENT_FAIL;
        c->ret->again = true;
    }
    if (reply.outcome != HTTP_ANSWERED)
        return NULL;
    json = json_loadb(reply.body, reply.body_len, JSON_REJECT_DUPLICATES, NULL);
    if (reply.status == 200 && json != NULL) {
        etcd_doubt(c->ret, HTTP_MALFORMED); /* until it is understood */
        return json;
    }
    if (reply.status == 200)
        etcd_doubt(c->ret, HTTP_MALFORMED);
    else
        etcd_take_error(json, reply.status, c->ret);
    json_decref(json);
    return NULL;
}

void
etcd_not_begun(struct etcd_call *c)
{
    c->ret->kind = EVENT_FAIL;
    c->ret->again = true;
}

void
etcd_put(struct etcd_call *c, json_t *key, int64_t value)
{
    json_auto_t *json = etcd_post(
        c, "/v3/kv/put",
        json_pack("{s:o, s:o}", "key", key, "value", etcd_text("", value)));

    etcd_record(c, json, true);
}

json_t *
etcd_unchanged(json_t *key, uint64_t revision)
{
    return json_pack("{s:o, s:s, s:s, s:o}", "key", key, "target", "MOD",
                     "result", "EQUAL", "mod_revision",
                     json_sprintf("%" PRIu64, revision));
}

bool
etcd_commit(struct etcd_call *c, json_t *compare, json_t *changes)
{
    json_auto_t *json = etcd_post(
        c, "/v3/kv/txn",
        json_pack("{s:o, s:o}", "compare", compare, "success", changes));

    if (json_get_bool(json, "succeeded"))
        return etcd_record(c, json, true);
    if (json == NULL || etcd_answered(json, c->ret) == 0)
        return false;
    c->ret->kind = EVENT_FAIL;
    c->ret->error = "conflict";
    c->ret->again = true;
    return false;
}

void
etcd_delete(struct etcd_call *c, const char *prefix, const struct operation *op)
{
    json_auto_t *json = NULL;
    int64_t key = 0;

    fields_int(&op->args, "key", &key);
    json = etcd_post(c, "/v3/kv/deleterange",
                     json_pack("{s:o}", "key", etcd_text(prefix, key)));
    etcd_record_delete(c, json);
}

void
etcd_invoke_register(struct etcd_call *c, const struct operation *op)
{
    json_auto_t *json = NULL;
    const char *path;
    json_t *body;

    if (strcmp(op->function, "delete") == 0) {
        etcd_delete(c, "r", op);
        return;
    }
    path = etcd_request(op, &body);
    json = etcd_post(c, path, body);
    if (json != NULL && !etcd_take_answer(c, op, json))
        etcd_doubt(c->ret, HTTP_MALFORMED);
}

static void
etcd_invoke(struct client *c, const struct operation *op, unsigned node,
            int64_t timeout_ns, struct arena *a, struct attempt_result *ret)
{
    struct etcd_client *ec = (struct etcd_client *)c;
    struct etcd_call call = {.client = ec,
                             .node = node,
                             .deadline_ns =
                                 clock_now_ns(clock_monotonic()) + timeout_ns,
                             .arena = a,
                             .watches = &ec->watches,
                             .ret = ret};

    ec->invoke(&call, op);
}

static void
etcd_client_free(struct client *c)
{
    struct etcd_client *ec = (struct etcd_client *)c;

    http_free(ec->http);
    etcd_watches_free(ec->watches);
    free(ec);
}

static const struct client_ops etcd_client_ops = {
    .invoke = etcd_invoke,
    .free = etcd_client_free,
};

struct client *
etcd_client_new(const struct cluster *c, etcd_invoke_function *invoke,
                uint64_t client_id, struct error *err)
{
    struct etcd_client *ec = xcalloc(1, sizeof(*ec));

    ec->base.ops = &etcd_client_ops;
    ec->cluster = c;
    ec->client_id = client_id;
    ec->invoke = invoke;
    ec->http = http_new();
    return &ec->base;
}
