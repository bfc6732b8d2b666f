/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client of etcd against recorded answers of etcd 3.4.23, and what it makes
 * of errors: no doubt is taken for certainty.
 */
#include "config.h"

#include "harness/provider/forwards.h"
#include "systems/etcd/client.h"
#include "tests/lib/tap.h"
#include "tests/lib/toy-server.h"

#define QUICK_NS (400 * NS_PER_MS)
#define HEADER                                                                 \
    "\"header\":{\"cluster_id\":\"1\",\"member_id\":\"2\",\"revision\":\"7\"," \
    "\"raft_term\":\"3\"}"

struct fixture {
    struct toy toy;
    struct cluster cluster;
    struct forwards to_node;
    struct client *client;
    struct arena arena;
};

static void
setup_as(struct fixture *f, etcd_invoke_function *invoke)
{
    struct error err = {0};

    memset(&f->cluster, 0, sizeof(f->cluster));
    toy_start(&f->toy);
    arena_init(&f->arena);
    f->cluster.node_count = 1;
    snprintf(f->cluster.nodes[0].name, NODE_NAME_MAX, "n1");
    forwards_init(&f->to_node, true);
    forwards_add(&f->to_node, 0, ETCD_CLIENT_PORT, f->toy.port);
    f->cluster.dialer = &f->to_node.dialer;
    f->client = etcd_client_new(&f->cluster, invoke, 9, &err);
    CHECK(f->client != NULL);
}

static void
setup(struct fixture *f)
{
    setup_as(f, etcd_invoke_register);
}

static void
teardown(struct fixture *f)
{
    f->client->ops->free(f->client);
    arena_release(&f->arena);
    toy_stop(&f->toy);
}

static struct attempt_result
invoke(struct fixture *f, const char *function, long status, const char *answer)
{
    struct operation op = {.function = function,
                           .mutation = strcmp(function, "read") != 0};
    struct attempt_result r;

    fields_set_int(&f->arena, &op.args, "key", 1);
    if (op.mutation)
        fields_set_int(&f->arena, &op.args, "value", 5);
    if (strcmp(function, "cas") == 0)
        fields_set_int(&f->arena, &op.args, "expected", 4);
    toy_set(&f->toy, TOY_ANSWER, (int)status, answer);
    memset(&r, 0xa5, sizeof(r));
    f->client->ops->invoke(f->client, &op, 0, QUICK_NS, &f->arena, &r);
    return r;
}

static void
check_sent(const struct fixture *f, const char *path, const char *body)
{
    const char *sent = strstr(f->toy.request, "\r\n\r\n");

    CHECK(strstr(f->toy.request, path) != NULL);
    CHECK(sent != NULL);
    CHECK_STR(sent + 4, body);
}

static void
check_int(const struct attempt_result *r, const char *key, int64_t expected)
{
    int64_t value = -1;

    CHECK(fields_int(&r->fields, key, &value));
    CHECK_INT(value, expected);
}

static void
check_code(const struct attempt_result *r, const char *expected)
{
    const char *code = "";

    CHECK(fields_string(&r->fields, "code", &code));
    CHECK_STR(code, expected);
}

static void
test_read(void)
{
    struct attempt_result r;
    struct fixture f;

    setup(&f);
    r = invoke(&f, "read", 200,
               "{" HEADER ",\"kvs\":[{\"key\":\"cjE=\",\"mod_revision\":\"2\","
               "\"version\":\"1\",\"value\":\"LTEy\"}],\"count\":\"1\"}");
    check_sent(&f, "POST /v3/kv/range ", "{\"key\":\"cjE=\"}");
    CHECK_INT(r.kind, EVENT_OK);
    check_int(&r, "value", -12);
    check_int(&r, "applied", 7);
    CHECK(!r.position.known);
    CHECK_INT(r.term, 3);
    r = invoke(&f, "read", 200, "{" HEADER "}");
    CHECK_INT(r.kind, EVENT_OK);
    CHECK_INT(fields_get(&r.fields, "value")->type, VALUE_NULL);
    r = invoke(&f, "read", 200,
               "{" HEADER ",\"kvs\":[{\"value\":\"YWJj\"}],\"count\":\"1\"}");
    CHECK_INT(r.kind, EVENT_UNKNOWN);
    CHECK_STR(r.error, "malformed_reply");
    teardown(&f);
}

static void
test_write(void)
{
    struct attempt_result r;
    struct fixture f;

    setup(&f);
    r = invoke(&f, "write", 200, "{" HEADER "}");
    check_sent(&f, "POST /v3/kv/put ", "{\"key\":\"cjE=\",\"value\":\"NQ==\"}");
    CHECK_INT(r.kind, EVENT_OK);
    CHECK(r.position.known && r.position.index == 7);
    r = invoke(&f, "write", 200, "{}");
    CHECK_INT(r.kind, EVENT_UNKNOWN);
    teardown(&f);
}

static void
test_compare_and_set(void)
{
    struct attempt_result r;
    struct fixture f;

    setup(&f);
    r = invoke(&f, "cas", 200,
               "{" HEADER ",\"succeeded\":true,\"responses\":[{}]}");
    check_sent(&f, "POST /v3/kv/txn ",
               "{\"compare\":[{\"key\":\"cjE=\",\"target\":\"VALUE\","
               "\"result\":\"EQUAL\",\"value\":\"NA==\"}],"
               "\"success\":[{\"request_put\":{\"key\":\"cjE=\","
               "\"value\":\"NQ==\"}}],"
               "\"failure\":[{\"request_range\":{\"key\":\"cjE=\"}}]}");
    CHECK_INT(r.kind, EVENT_OK);
    check_code(&r, "ok");
    CHECK(r.position.known);
    r = invoke(&f, "cas", 200,
               "{" HEADER ",\"responses\":[{\"response_range\":{" HEADER
               ",\"kvs\":[{\"value\":\"Ng==\"}]}}]}");
    CHECK_INT(r.kind, EVENT_OK);
    check_code(&r, "value_mismatch");
    check_int(&r, "value", 6);
    CHECK(!r.position.known);
    teardown(&f);
}

/* An operation whose arguments are JSON, all its requests answered alike. */
static struct attempt_result
invoke_json(struct fixture *f, const char *function, const char *args,
            const char *answer)
{
    json_t *json = json_loads(args, 0, NULL);
    struct operation op = {.function = function, .mutation = true};
    struct attempt_result r;
    struct error err;

    CHECK_OK(fields_from_json(&f->arena, json, &op.args, &err), &err);
    json_decref(json);
    toy_set(&f->toy, TOY_ANSWER, 200, answer);
    f->client->ops->invoke(f->client, &op, 0, 10 * QUICK_NS, &f->arena, &r);
    return r;
}

static void
check_value(const struct attempt_result *r, const char *expected)
{
    json_t *json = fields_to_json(&r->fields);
    CLEANUP_FREE char *text =
        json_dumps(json_object_get(json, "value"), JSON_COMPACT);

    json_decref(json);
    CHECK_STR(text, expected);
}

static void
test_locks(void)
{
    struct attempt_result r;
    struct fixture f;

    setup_as(&f, etcd_invoke_lock);
    r = invoke_json(&f, "acquire", "{\"lock\":2,\"ttl_ms\":3500}",
                    "{" HEADER ",\"ID\":\"31\",\"TTL\":\"4\"}");
    check_sent(&f, "POST /v3/lease/keepalive ", "{\"ID\":\"31\"}");
    CHECK_INT(f.toy.requests, 3);
    CHECK_INT(r.kind, EVENT_OK);
    check_int(&r, "token", 31);
    r = invoke_json(&f, "release", "{\"lock\":2,\"token\":31}", "{" HEADER "}");
    check_sent(&f, "POST /v3/lock/unlock ", "{\"key\":\"bDIvMWY=\"}");
    CHECK_INT(r.kind, EVENT_OK);
    r = invoke_json(&f, "cas",
                    "{\"lock\":2,\"token\":31,\"key\":1,\"expected\":4,"
                    "\"value\":5}",
                    "{" HEADER "}");
    check_sent(&f, "POST /v3/kv/txn ",
               "{\"compare\":[{\"key\":\"bDIvMWY=\",\"target\":\"CREATE\","
               "\"result\":\"GREATER\",\"create_revision\":\"0\"}],"
               "\"success\":[{\"request_put\":{\"key\":\"cjE=\","
               "\"value\":\"NQ==\"}}]}");
    CHECK_INT(r.kind, EVENT_FAIL);
    CHECK_STR(r.error, "not_held");
    CHECK(!r.again);
    teardown(&f);
}

/* A delete of nothing returns the revision of an earlier write. */
static void
test_a_delete_is_alone_and_has_a_position_if_it_deleted(void)
{
    static const struct {
        etcd_invoke_function *invoke;
        const char *function, *body;
    } cases[] = {
        {etcd_invoke_register, "delete", "{\"key\":\"cjE=\"}"},
        {etcd_invoke_kv, "delete", "{\"key\":\"eDE=\"}"},
        {etcd_invoke_slots, "free", "{\"key\":\"cy81\"}"},
        {etcd_invoke_queue, "drain",
         "{\"key\":\"cTEv\",\"range_end\":\"cTEw\",\"prev_kv\":true}"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct attempt_result r;
        struct fixture f;

        setup_as(&f, cases[i].invoke);
        r = invoke(&f, cases[i].function, 200,
                   "{" HEADER ",\"deleted\":\"1\"}");
        check_sent(&f, "POST /v3/kv/deleterange ", cases[i].body);
        CHECK_INT(f.toy.requests, 1);
        CHECK_INT(r.kind, EVENT_OK);
        CHECK(r.position.known && r.position.index == 7);
        r = invoke(&f, cases[i].function, 200, "{" HEADER "}");
        CHECK_INT(r.kind, EVENT_OK);
        CHECK(!r.position.known);
        check_int(&r, "applied", 7);
        r = invoke(&f, cases[i].function, 200, "{}");
        CHECK_INT(r.kind, EVENT_UNKNOWN);
        teardown(&f);
    }
}

static void
test_other_responses_record_the_revision_they_saw(void)
{
    static const struct {
        etcd_invoke_function *invoke;
        const char *function;
    } cases[] = {
        {etcd_invoke_counter, "read"},  {etcd_invoke_kv, "read"},
        {etcd_invoke_bank, "read"},     {etcd_invoke_set, "read"},
        {etcd_invoke_queue, "dequeue"}, {etcd_invoke_lock, "acquire"},
        {etcd_invoke_lock, "release"},  {etcd_invoke_lease, "release"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct attempt_result r;
        struct fixture f;

        setup_as(&f, cases[i].invoke);
        r = invoke(&f, cases[i].function, 200, "{" HEADER ",\"ID\":\"31\"}");
        CHECK_INT(r.kind, EVENT_OK);
        CHECK(!r.position.known);
        check_int(&r, "applied", 7);
        teardown(&f);
    }
}

static void
test_transactions(void)
{
    static const char args[] = "{\"value\":[[\"r\",1,null],[\"append\",1,4]]}";
    struct attempt_result r;
    struct fixture f;

    setup_as(&f, etcd_invoke_append);
    r = invoke_json(&f, "txn", args,
                    "{" HEADER ",\"succeeded\":true,\"responses\":[{"
                    "\"response_range\":{\"kvs\":[{\"mod_revision\":\"6\","
                    "\"value\":\"MSwy\"}]}}]}");
    check_sent(&f, "POST /v3/kv/txn ",
               "{\"compare\":[{\"key\":\"YTE=\",\"target\":\"MOD\","
               "\"result\":\"EQUAL\",\"mod_revision\":\"6\"}],"
               "\"success\":[{\"request_put\":{\"key\":\"YTE=\","
               "\"value\":\"MSwyLDQ=\"}}]}");
    CHECK_INT(r.kind, EVENT_OK);
    CHECK(r.position.known && r.position.index == 7);
    check_value(&r, "[[\"r\",1,[1,2]],[\"append\",1,4]]");
    r = invoke_json(&f, "txn", args, "{" HEADER ",\"responses\":[{}]}");
    CHECK_INT(r.kind, EVENT_FAIL);
    CHECK_STR(r.error, "conflict");
    CHECK(r.again);
    r = invoke_json(&f, "txn", args, "{}");
    CHECK_INT(r.kind, EVENT_FAIL); /* what failed was the reading */
    teardown(&f);
}

/* The answer of the read and of the watch, which would never end. */
static void
test_watch(void)
{
    struct attempt_result r;
    struct fixture f;

    setup_as(&f, etcd_invoke_watch);
    r = invoke_json(&f, "watch", "{\"value\":[[\"r\",1,null]]}",
                    "{" HEADER ",\"kvs\":[{\"create_revision\":\"4\","
                    "\"mod_revision\":\"6\"}],"
                    "\"result\":{\"events\":["
                    "{\"kv\":{\"mod_revision\":\"4\",\"value\":\"Mw==\"}},"
                    "{\"kv\":{\"mod_revision\":\"6\",\"value\":\"NQ==\"}}]}}"
                    "\n");
    check_sent(&f, "POST /v3/watch ",
               "{\"create_request\":{\"key\":\"dzE=\","
               "\"start_revision\":\"4\"}}");
    CHECK_INT(r.kind, EVENT_OK);
    check_value(&r, "[[\"r\",1,[3,5]]]");
    /* The watch has ended and is resumed. An event that comes twice shows. */
    r = invoke_json(&f, "watch", "{\"value\":[[\"r\",1,null]]}",
                    "{" HEADER ",\"kvs\":[{\"mod_revision\":\"7\"}],"
                    "\"result\":{\"events\":["
                    "{\"kv\":{\"mod_revision\":\"6\",\"value\":\"NQ==\"}},"
                    "{\"kv\":{\"mod_revision\":\"7\",\"value\":\"Ng==\"}}]}}"
                    "\n");
    check_sent(&f, "POST /v3/watch ",
               "{\"create_request\":{\"key\":\"dzE=\","
               "\"start_revision\":\"7\"}}");
    check_value(&r, "[[\"r\",1,[3,5,5,6]]]");
    teardown(&f);
}

/* The server reads the second request on the kept connection, and closes. */
static void
test_a_kept_connection_that_dies_is_not_retried(void)
{
    struct operation op = {.function = "write", .mutation = true};
    static const enum event_kind kinds[] = {EVENT_OK, EVENT_UNKNOWN, EVENT_OK};
    struct attempt_result r;
    struct fixture f;

    setup(&f);
    toy_set(&f.toy, TOY_KEEP, 200, "{" HEADER "}");
    for (unsigned i = 0; i < ARRAY_LEN(kinds); i++) {
        f.client->ops->invoke(f.client, &op, 0, 10 * NS_PER_S, &f.arena, &r);
        CHECK_INT(r.kind, kinds[i]);
        CHECK_INT(atomic_load(&f.toy.requests), i + 1);
        CHECK_INT(atomic_load(&f.toy.connections), i / 2 + 1);
    }
    teardown(&f);
}

static void
test_errors(void)
{
    static const struct {
        long status;
        const char *answer, *error;
        enum event_kind kind;
        bool again;
    } cases[] = {
        {500, "{\"error\":\"context deadline exceeded\",\"code\":2}",
         "server_error", EVENT_UNKNOWN, false},
        {503, "{\"error\":\"etcdserver: leader changed\",\"code\":14}",
         "unavailable", EVENT_UNKNOWN, false},
        {503, "{\"error\":\"etcdserver: request timed out\",\"code\":14}",
         "unavailable", EVENT_UNKNOWN, false},
        {429, "{\"error\":\"etcdserver: too many requests\",\"code\":8}",
         "too_many_requests", EVENT_FAIL, true},
        {429, "{\"error\":\"etcdserver: mvcc: database space exceeded\"}",
         "no_space", EVENT_UNKNOWN, false},
        {400, "{\"error\":\"etcdserver: request is too large\",\"code\":3}",
         "request_too_large", EVENT_FAIL, false},
        {400, "{\"error\":\"etcdserver: key is not provided\",\"code\":3}",
         "invalid_request", EVENT_FAIL, false},
        {502, "<html>", "server_error", EVENT_UNKNOWN, false},
    };
    struct fixture f;

    setup(&f);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct attempt_result r =
            invoke(&f, "write", cases[i].status, cases[i].answer);

        CHECK_INT(r.kind, cases[i].kind);
        CHECK_STR(r.error, cases[i].error);
        CHECK_INT(r.again, cases[i].again);
        CHECK_INT(f.toy.requests, 1);
    }
    teardown(&f);
}

int
main(void)
{
    RUN(test_read);
    RUN(test_write);
    RUN(test_compare_and_set);
    RUN(test_locks);
    RUN(test_a_delete_is_alone_and_has_a_position_if_it_deleted);
    RUN(test_other_responses_record_the_revision_they_saw);
    RUN(test_transactions);
    RUN(test_watch);
    RUN(test_a_kept_connection_that_dies_is_not_retried);
    RUN(test_errors);
    return tap_done();
}
