/* SPDX-License-Identifier: Apache-2.0 */
/*
 * AllocDB's bytes, and what its client makes of answers.
 *
 * ORDEAL_ALLOCDB_VECTORS may name a file of exchanges captured from its daemon,
 * one JSON object a line: "request_hex", "response_hex" and what the latter
 * says ("response").
 */
#include "config.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "nodes/forwards.h"
#include "systems/allocdb/allocdb.h"
#include "systems/allocdb/codec.h"
#include "tests/lib/eof-server.h"
#include "tests/lib/host.h"
#include "tests/lib/tap.h"

#define QUICK_NS (600 * NS_PER_MS)

static void
from_hex(const char *hex, struct buf *ret)
{
    buf_reset(ret);
    for (; hex[0] != '\0' && hex[1] != '\0'; hex += 2) {
        const char digits[] = {hex[0], hex[1], '\0'};
        char byte = (char)strtoul(digits, NULL, 16);

        buf_append(ret, &byte, 1);
    }
}

/* ---- captured exchanges ---- */

static int64_t
member(const json_t *object, const char *key)
{
    return (int64_t)json_number_value(json_object_get(object, key));
}

/* "ResourceBusy" is resource_busy. */
static bool
same_code(const char *camel, const char *snake)
{
    for (; *camel != '\0'; camel++, snake++) {
        bool upper = *camel >= 'A' && *camel <= 'Z';

        if (upper && *snake == '_')
            snake++;
        if ((upper ? *camel - 'A' + 'a' : *camel) != *snake)
            return false;
    }
    return *snake == '\0';
}

static void
check_captured_reply(const json_t *said, const struct buf *bytes)
{
    const char *code = json_string_value(json_object_get(said, "code"));
    struct allocdb_reply r;

    CHECK(allocdb_decode_reply(bytes->data, bytes->len, &r));
    CHECK_INT(r.kind, member(said, "tag"));
    if (r.kind == ALLOCDB_COMMITTED) {
        CHECK(same_code(code, allocdb_code_name(r.code)));
        CHECK_INT(r.lsn, member(said, "lsn"));
        CHECK_INT(r.cached, member(said, "cached"));
    } else if (r.kind == ALLOCDB_REJECTED) {
        CHECK_INT(r.failure, member(said, "code"));
    } else if (r.kind == ALLOCDB_LEASE) {
        CHECK_INT(r.holder.lo, member(said, "holder"));
        CHECK_INT(r.lsn, member(said, "created"));
        CHECK_INT(r.member_count,
                  json_array_size(json_object_get(said, "members")));
    } else if (r.kind == ALLOCDB_TICKED) {
        CHECK_INT(r.processed, member(said, "processed"));
    }
    if (r.kind == ALLOCDB_LEASE || r.kind == ALLOCDB_RESOURCE)
        CHECK_INT(r.state, member(said, "state"));
    if (r.kind == ALLOCDB_COMMITTED || r.kind == ALLOCDB_LEASE) {
        CHECK_INT(r.epoch.n, member(said, "epoch"));
        CHECK_INT(r.deadline.n, member(said, "deadline"));
    }
}

static uint64_t
take(const uint8_t **at, unsigned bytes)
{
    uint64_t n = 0;

    for (unsigned i = 0; i < bytes; i++)
        n |= (uint64_t)(*at)[i] << 8 * i;
    *at += bytes;
    return n;
}

static struct id128
take_id(const uint8_t **at)
{
    uint64_t lo = take(at, 8);

    return (struct id128){.lo = lo, .hi = take(at, 8)};
}

/* What our clients send of it, encoded again, are the same bytes. */
static bool
check_captured_command(const struct buf *bytes)
{
    const uint8_t *at = (const uint8_t *)bytes->data + 1;
    const uint8_t *end = (const uint8_t *)bytes->data + bytes->len;
    struct allocdb_command c = {0};
    uint64_t slot = take(&at, 8);
    CLEANUP(buf_release) struct buf again;

    take(&at, 4);
    c.operation = take_id(&at);
    c.client = take_id(&at);
    c.kind = (enum allocdb_command_kind)take(&at, 1);
    if (c.kind == 6)
        return false; /* an expiry */
    if (c.kind <= ALLOCDB_BUNDLE)
        c.resource_count =
            c.kind == ALLOCDB_BUNDLE ? (unsigned)take(&at, 4) : 1;
    for (unsigned i = 0; i < c.resource_count; i++)
        c.resources[i] = take_id(&at);
    if (c.kind >= ALLOCDB_CONFIRM)
        c.lease = take_id(&at);
    if (c.kind != ALLOCDB_CREATE && c.kind <= ALLOCDB_RELEASE) {
        c.holder = take_id(&at);
        if (at == end)
            return false; /* as older clients confirm, without an epoch */
        c.ttl = c.epoch = take(&at, 8);
    }
    buf_init(&again, 4096);
    allocdb_encode_command(&again, slot, &c);
    CHECK_INT(again.len, bytes->len);
    CHECK(memcmp(again.data, bytes->data, again.len) == 0);
    return true;
}

static void
test_captured_exchanges(void)
{
    FILE *f = fopen(getenv("ORDEAL_ALLOCDB_VECTORS"), "re");
    CLEANUP(buf_release) struct buf bytes;
    unsigned replies = 0, commands = 0;
    char line[65536];

    CHECK(f != NULL);
    buf_init(&bytes, sizeof(line));
    while (fgets(line, sizeof(line), f) != NULL) {
        /* Some numbers need all 64 bits. */
        json_auto_t *v = json_loads(line, JSON_DECODE_INT_AS_REAL, NULL);
        const json_t *said = json_object_get(v, "response");
        const char *request =
            json_string_value(json_object_get(v, "request_hex"));

        CHECK(v != NULL);
        if (said == NULL || member(said, "tag") == 10)
            continue; /* other ports, and metrics, which nobody here asks for */
        from_hex(json_string_value(json_object_get(v, "response_hex")), &bytes);
        check_captured_reply(said, &bytes);
        replies++;
        from_hex(request, &bytes);
        if (member(said, "tag") == ALLOCDB_COMMITTED)
            commands += check_captured_command(&bytes);
    }
    fclose(f);
    printf("# %u replies, %u commands\n", replies, commands);
    CHECK(replies > 50 && commands > 20);
}

/* ---- files ---- */

static void
test_metadata(void)
{
    /* Replica 1, primary in view 1, 10 entries committed. */
    static const char hex[] =
        "52504c4d020100000000000000000000000000000001000000"
        "0000000001010a0000000000000000010100000000000000"
        "00";
    CLEANUP(buf_release) struct buf bytes;
    CLEANUP(buf_release) struct buf again;
    struct allocdb_metadata m;

    buf_init(&bytes, 256);
    buf_init(&again, 256);
    from_hex(hex, &bytes);
    CHECK(allocdb_decode_metadata(bytes.data, bytes.len, &m));
    CHECK_INT(m.replica, 1);
    CHECK_INT(m.role, ALLOCDB_PRIMARY);
    CHECK(m.commit.known && m.commit.n == 10 && !m.snapshot.known);
    allocdb_encode_metadata(&again, &m);
    CHECK_INT(again.len, bytes.len);
    CHECK(memcmp(again.data, bytes.data, bytes.len) == 0);
    CHECK(!allocdb_decode_metadata(bytes.data, bytes.len - 1, &m));
}

static void
test_log_from_what_was_prepared(void)
{
    /* create_resource 11 in slot 5, as prepared and as the daemon logs it */
    static const char command[] =
        "0100000000000000000000000000000002000000000000000000000000000000010b00"
        "0000000000000000000000000000";
    static const char logged[] =
        "4c42444101000100000000000000050000000000000001"
        "31000000d3344d05";
    CLEANUP_FREE char *hex =
        xasprintf("52504c50020100000000000000"
                  "0101000000000000000100000000000000050000000000000031000000"
                  "00000000%s",
                  command);
    CLEANUP_FREE char *frame = xasprintf("%s%s", logged, command);
    CLEANUP(buf_release) struct buf prepared;
    CLEANUP(buf_release) struct buf wal;
    CLEANUP(buf_release) struct buf expected;
    uint64_t last = 0;
    size_t whole;

    buf_init(&prepared, 4096);
    buf_init(&wal, 4096);
    buf_init(&expected, 4096);
    from_hex(hex, &prepared);
    from_hex(frame, &expected);
    CHECK(allocdb_wal_add_prepared(&wal, prepared.data, prepared.len, &last));
    CHECK_INT(last, 1);
    CHECK_INT(wal.len, expected.len);
    CHECK(memcmp(wal.data, expected.data, wal.len) == 0);
    CHECK(allocdb_wal_look(wal.data, wal.len, &whole, &last));
    CHECK(whole == wal.len && last == 1);
    /* What is in the log already is not added again. */
    CHECK(allocdb_wal_add_prepared(&wal, prepared.data, prepared.len, &last));
    CHECK_INT(wal.len, expected.len);
    /* The end of a write that was cut short is left out; damage is not. */
    CHECK(allocdb_wal_look(wal.data, wal.len - 1, &whole, &last));
    CHECK(whole == 0 && last == 0);
    wal.data[wal.len - 1] ^= 1;
    CHECK(!allocdb_wal_look(wal.data, wal.len, &whole, &last));
}

/* ---- the client ---- */

struct fixture {
    struct eof_server server;
    struct cluster cluster;
    struct forwards to_node;
    struct client *clients[2];
    struct arena arena;
};

static void
setup(struct fixture *f)
{
    struct error err = {0};

    memset(f, 0, sizeof(*f));
    eof_server_start(&f->server);
    f->cluster.node_count = 1;
    snprintf(f->cluster.nodes[0].name, NODE_NAME_MAX, "n1");
    snprintf(f->cluster.runtime_dir, sizeof(f->cluster.runtime_dir),
             "/tmp/ordeal-allocdb-XXXXXX");
    CHECK(mkdtemp(f->cluster.runtime_dir) != NULL);
    forwards_init(&f->to_node, true);
    forwards_add(&f->to_node, 0, ALLOCDB_CLIENT_PORT, f->server.port);
    f->cluster.dialer = &f->to_node.dialer;
    for (unsigned i = 0; i < ARRAY_LEN(f->clients); i++) {
        f->clients[i] = allocdb_client_new(&f->cluster, i, &err);
        CHECK(f->clients[i] != NULL);
    }
}

static void
teardown(struct fixture *f)
{
    struct error ignored = {0};

    for (unsigned i = 0; i < ARRAY_LEN(f->clients); i++)
        f->clients[i]->ops->free(f->clients[i]);
    arena_release(&f->arena);
    eof_server_stop(&f->server);
    dir_remove(f->cluster.runtime_dir, &ignored);
}

static struct attempt_result
invoke(struct fixture *f, unsigned client, const struct operation *op,
       const char *reply_hex)
{
    CLEANUP(buf_release) struct buf reply;
    struct attempt_result r;

    buf_init(&reply, 4096);
    from_hex(reply_hex, &reply);
    eof_server_set(&f->server, reply.data, reply.len);
    memset(&r, 0xa5, sizeof(r));
    f->clients[client]->ops->invoke(f->clients[client], op, 0, QUICK_NS,
                                    &f->arena, &r);
    return r;
}

static struct operation
reserve(struct fixture *f, uint64_t id)
{
    struct operation op = {
        .id = {.lo = id}, .function = "reserve", .mutation = true};

    fields_set_int(&f->arena, &op.args, "resource", 7);
    fields_set_int(&f->arena, &op.args, "holder", 0xa1);
    fields_set_int(&f->arena, &op.args, "ttl", 5);
    return op;
}

static struct operation
tick(struct fixture *f, int64_t slot)
{
    struct operation op = {.function = "tick"};

    fields_set_int(&f->arena, &op.args, "slot", slot);
    return op;
}

/* The slot that the last request named. */
static uint64_t
sent_slot(const struct fixture *f)
{
    const uint8_t *at = (const uint8_t *)f->server.request + 1;

    return take(&at, 8);
}

/* Committed at 3: lease 3, epoch 1, deadline 17. */
#define RESERVED                                                               \
    "010300000000000000010103000000000000000000000000000000010100000000000000" \
    "0"                                                                        \
    "1110000000000000000"
#define TICKED "0d0000000000"
#define STORAGE_FAILURE "020207"

static void
test_answers(void)
{
    static const struct {
        const char *reply, *error;
        enum event_kind kind;
        bool again;
    } cases[] = {
        {RESERVED, NULL, EVENT_OK, false},
        {"01040000000000000006"
         "000000"
         "00",
         NULL, EVENT_OK, false},
        {"0101000000000000000f"
         "000000"
         "01",
         "operation_conflict", EVENT_FAIL, false},
        {"0101000000000000000e"
         "000000"
         "00",
         "operation_table_full", EVENT_FAIL, true},
        {"02010203", "invalid_request", EVENT_FAIL, false},
        {"0201060100000040000000", "overloaded", EVENT_FAIL, true},
        {STORAGE_FAILURE, "storage_failure", EVENT_UNKNOWN, false},
        /* an ok without a lease; the answer to a read; half; nothing */
        {"01030000000000000001"
         "000000"
         "00",
         "malformed_reply", EVENT_UNKNOWN, false},
        {"04", "malformed_reply", EVENT_UNKNOWN, false},
        {"0103000000", "malformed_reply", EVENT_UNKNOWN, false},
        {"", "reset", EVENT_UNKNOWN, false},
        /* not primary: x; replica protocol error */
        {"7374617475733d6572726f720a6d6573736167653d6e6f74207072696d6172793a"
         "20780a",
         "not_primary", EVENT_FAIL, true},
        {"7374617475733d6572726f720a6d6573736167653d7265706c6963612070726f74"
         "6f0a",
         "server_error", EVENT_UNKNOWN, false},
    };
    struct fixture f;

    setup(&f);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct operation op = reserve(&f, i + 1);
        struct attempt_result r = invoke(&f, 0, &op, cases[i].reply);

        printf("# %zu: %s\n", i, r.error == NULL ? "ok" : r.error);
        CHECK_INT(r.kind, cases[i].kind);
        if (cases[i].error != NULL)
            CHECK_STR(r.error, cases[i].error);
        CHECK_INT(r.again, cases[i].again);
        CHECK_INT(f.server.requests, 1);
    }
    teardown(&f);
}

/* No command is ever sent in a slot below one that may have been used. */
static void
test_time_waits_for_doubt(void)
{
    struct operation first, second, third, fourth;
    struct attempt_result r;
    struct fixture f;

    setup(&f);
    first = reserve(&f, 1);
    second = tick(&f, 4);
    third = reserve(&f, 2);
    fourth = tick(&f, 5);
    r = invoke(&f, 1, &second, TICKED);
    CHECK_INT(r.kind, EVENT_OK);
    r = invoke(&f, 0, &first, STORAGE_FAILURE);
    CHECK_INT(sent_slot(&f), 4);
    CHECK_INT(r.kind, EVENT_UNKNOWN);
    r = invoke(&f, 1, &fourth, TICKED);
    CHECK_STR(r.error, "slot_in_use");
    CHECK_INT(f.server.requests, 0);
    r = invoke(&f, 1, &third, RESERVED);
    CHECK_INT(sent_slot(&f), 4);
    r = invoke(&f, 0, &first, RESERVED);
    CHECK_INT(sent_slot(&f), 4);
    CHECK_INT(r.kind, EVENT_OK);
    r = invoke(&f, 1, &fourth, TICKED);
    CHECK_INT(r.kind, EVENT_OK);
    r = invoke(&f, 0, &third, RESERVED);
    CHECK_INT(sent_slot(&f), 5);
    /* One leases expired in: which is not told, but time went on. */
    fourth = tick(&f, 6);
    r = invoke(&f, 1, &fourth, "0d01000000011600000000000000");
    CHECK_STR(r.error, "expired_untold");
    r = invoke(&f, 0, &third, RESERVED);
    CHECK_INT(sent_slot(&f), 6);
    teardown(&f);
}

/* An answer from memory has the slot of the first, whichever ids came between.
 */
static void
test_slot_of_a_repeated_command(void)
{
    char cached[] = RESERVED;
    struct operation first, other, later;
    struct attempt_result r;
    struct fixture f;
    int64_t slot = -1, again = -2;

    cached[sizeof(cached) - 2] = '1';
    setup(&f);
    first = reserve(&f, 1);
    other = reserve(&f, 1 + (UINT64_C(1) << 40));
    later = tick(&f, 9);
    r = invoke(&f, 0, &first, RESERVED);
    fields_int(&r.fields, "slot", &slot);
    invoke(&f, 0, &other, RESERVED);
    invoke(&f, 1, &later, TICKED);
    r = invoke(&f, 0, &first, cached);
    fields_int(&r.fields, "slot", &again);
    CHECK_INT(again, slot);
    teardown(&f);
}

/* Clients that do not agree on time: a slot that was read may be old when it
 * arrives, but a retry names it again. */
static void
test_clients_apart(void)
{
    struct allocdb_clock a, b;
    struct error err = {0};
    uint64_t slot = 9;
    struct fixture f;

    setup(&f);
    CHECK_OK(allocdb_clock_choose(&f.cluster, true, &err), &err);
    CHECK_OK(allocdb_clock_open(&a, &f.cluster, &err), &err);
    CHECK_OK(allocdb_clock_open(&b, &f.cluster, &err), &err);
    CHECK(allocdb_clock_enter(&a, 0, &slot) && slot == 0);
    CHECK(allocdb_clock_own(&b, 0, &slot) && slot == 0);
    allocdb_clock_set(&b, 5);
    CHECK(allocdb_clock_enter(&a, 0, &slot) && slot == 0);
    allocdb_clock_leave(&a);
    CHECK(allocdb_clock_enter(&a, 0, &slot) && slot == 5);
    allocdb_clock_close(&a);
    allocdb_clock_close(&b);
    teardown(&f);
}

/* ---- the operator ---- */

/* Whoever acts looks at processes first, and learns nothing here. */
static int
count_looks(struct remote *r, const char *const argv[],
            const struct exec_options *options, struct exec_result *ret,
            struct error *err)
{
    (void)options;
    (void)ret;
    *(unsigned *)r->state += strcmp(argv[0], "svc") == 0;
    return error_set(err, ERROR_ENVIRONMENT, "not here");
}

static const struct remote_ops counting_ops = {.name = "counting",
                                               .exec = count_looks};

static void
say_status(struct eof_server *s, const char *role, unsigned commit)
{
    CLEANUP_FREE char *text =
        xasprintf("status=ok\nstate=active\nrole=%s\ncurrent_view=1\n"
                  "commit_lsn=%u\n",
                  role, commit);

    eof_server_set(s, text, strlen(text));
}

/* A replica that hears late of each commit is no reason to end them all. */
static void
test_operator_waits_for_who_gets_on(void)
{
    const struct allocdb_view view = {.number = 1};
    struct remote remotes[ALLOCDB_NODES];
    CLEANUP_FREE void *memory = xcalloc(1, allocdb_keeper_ops.memory_size);
    struct interlock interlock = {.lock = PTHREAD_MUTEX_INITIALIZER};
    struct eof_server backups;
    struct error err = {0};
    unsigned looks = 0;
    struct fixture f;
    const struct keeper_site site = {.system = &system_allocdb,
                                     .cluster = &f.cluster,
                                     .remotes = remotes,
                                     .memory = memory};

    setup(&f);
    f.cluster.interlock = &interlock;
    eof_server_start(&backups);
    f.cluster.node_count = ALLOCDB_NODES;
    for (unsigned i = 0; i < ALLOCDB_NODES; i++) {
        remotes[i] = (struct remote){.ops = &counting_ops, .state = &looks};
        forwards_add(&f.to_node, i, ALLOCDB_CONTROL_PORT,
                     i == 0 ? f.server.port : backups.port);
    }
    CHECK_OK(allocdb_view_write(&f.cluster, view, &err), &err);
    for (unsigned commit = 5; commit < 10; commit++) {
        say_status(&f.server, "primary", commit);
        say_status(&backups, "backup", commit - 2);
        allocdb_keeper_ops.tend(&site, &err);
        CHECK_INT(looks, 0);
    }
    for (unsigned i = 0; i < 200 && looks == 0; i++) {
        allocdb_keeper_ops.tend(&site, &err);
        clock_sleep_ns(clock_monotonic(), 50 * NS_PER_MS);
    }
    CHECK(looks > 0);
    eof_server_stop(&backups);
    teardown(&f);
}

/* A primary that waits for its peers does not answer: faults aim at it. */
static void
test_busy_primary(void)
{
    const struct allocdb_view view = {.number = 7};
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    socklen_t len = sizeof(address);
    struct system_status status;
    struct error err = {0};
    struct fixture f;

    setup(&f);
    CHECK_INT(bind(listener, (struct sockaddr *)&address, len), 0);
    CHECK_INT(listen(listener, 4), 0);
    CHECK_INT(getsockname(listener, (struct sockaddr *)&address, &len), 0);
    forwards_add(&f.to_node, 0, ALLOCDB_CONTROL_PORT, ntohs(address.sin_port));
    CHECK_OK(allocdb_view_write(&f.cluster, view, &err), &err);
    system_ask(&system_allocdb, &f.cluster, 0, 50 * NS_PER_MS, &status, &err);
    CHECK_INT(status.role, ROLE_PRIMARY);
    CHECK_INT(status.term, 7);
    close(listener);
    system_ask(&system_allocdb, &f.cluster, 0, 50 * NS_PER_MS, &status, &err);
    CHECK_INT(status.role, ROLE_UNKNOWN);
    teardown(&f);
}

/* ---- parameters ---- */

static void
check_refused(const char *json, const char *expected)
{
    json_auto_t *params = json_loads(json, 0, NULL);
    struct error err = {0};
    CLEANUP(system_free_p)
    struct system *system = system_new("allocdb", params, &err);

    CHECK(params != NULL);
    CHECK_INT(system_check(system, &err), -1);
    CHECK_INT(err.kind, ERROR_CONFIG);
    CHECK(strstr(err.text, expected) != NULL);
}

static void
test_parameters(void)
{
    json_auto_t *params = json_loads(
        "{\"binary\":\"b\",\"layout\":{\"core.max_bundle_size\":2}}", 0, NULL);
    struct error err = {0};
    CLEANUP(system_free_p)
    struct system *system = system_new("allocdb", params, &err);
    json_auto_t *limits = system_limits(system, "allocator");

    CHECK_OK(system_check(system, &err), &err);
    CHECK_INT(member(limits, "bundle"), 2);
    CHECK_INT(member(limits, "members"), 2048);
    check_refused("{}", "'binary'");
    check_refused("{\"binary\":\"b\",\"binray\":1}", "'binray'");
    check_refused("{\"binary\":\"b\",\"layout\":[]}", "'layout'");
    check_refused("{\"binary\":\"b\",\"common_clock\":1}", "'common_clock'");
    check_refused("{\"binary\":\"b\",\"layout\":{\"core.max\":1}}",
                  "'core.max'");
}

int
main(void)
{
    RUN_IF("env:ORDEAL_ALLOCDB_VECTORS", test_captured_exchanges);
    RUN(test_metadata);
    RUN(test_log_from_what_was_prepared);
    RUN(test_answers);
    RUN(test_time_waits_for_doubt);
    RUN(test_slot_of_a_repeated_command);
    RUN(test_clients_apart);
    RUN(test_operator_waits_for_who_gets_on);
    RUN(test_busy_primary);
    RUN(test_parameters);
    return tap_done();
}
