/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One attempt is one connection with one request.  What it comes to:
 *
 *   committed              EVENT_OK, also with a code like resource_busy
 *   rejected, definite     EVENT_FAIL
 *   no connection; text that says why it was not even looked at
 *                          EVENT_FAIL
 *   anything else          EVENT_UNKNOWN, above all "storage_failure": no
 *                          quorum, or another write without one in the way
 *
 * A tick that let leases expire says how many, not which: it is
 * EVENT_UNKNOWN, "expired_untold", and what expired is seen by reads.
 *
 * A client with a write in doubt stays inside the present slot (clock.c) until
 * that write is answered: its retry must carry the same slot, or it is no retry
 * to the replica, and blocks all other writes.
 */
#include "config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/json-get.h"
#include "systems/allocdb/allocdb.h"
#include "systems/allocdb/codec.h"

#define CLIENT_REPLY_BYTES_MAX 65536
#define CLIENT_TICK_WAIT_NS (3 * NS_PER_S)
/* Writes in doubt at the same time; with more, time stands still. */
#define CLIENT_DOUBTS_MAX 64

struct allocdb_client {
    struct client base;
    const struct cluster *cluster;
    uint64_t client_id;
    struct allocdb_clock clock;
    struct id128 doubts[CLIENT_DOUBTS_MAX];
    unsigned doubt_count;
    json_t *slots; /* of answered commands, by id: some ten a second */
    struct buf request, reply;
};

/* ---- what is in doubt ---- */

static void
client_doubt(struct allocdb_client *ac, struct id128 id)
{
    for (unsigned i = 0; i < ac->doubt_count; i++)
        if (id128_equal(ac->doubts[i], id))
            return;
    if (ac->doubt_count < CLIENT_DOUBTS_MAX)
        ac->doubts[ac->doubt_count++] = id;
}

static void
client_settle(struct allocdb_client *ac, struct id128 id)
{
    /* Of a full list nobody knows what else was in doubt. */
    if (ac->doubt_count == CLIENT_DOUBTS_MAX)
        return;
    for (unsigned i = 0; i < ac->doubt_count; i++)
        if (id128_equal(ac->doubts[i], id))
            ac->doubts[i] = ac->doubts[--ac->doubt_count];
}

/*
 * In which slot it was executed: an answer from memory does not say.  That of
 * the first answer, for time stood still until then.
 */
static uint64_t
client_slot_of(struct allocdb_client *ac, struct id128 id, bool cached,
               uint64_t now)
{
    char name[ID128_TEXT_SIZE];

    id128_format(id, name);
    if (!cached || json_object_get(ac->slots, name) == NULL)
        json_object_set_new(ac->slots, name, json_integer((json_int_t)now));
    return (uint64_t)json_get_int(ac->slots, name);
}

/* ---- requests ---- */

static const struct client_command {
    const char *function;
    enum allocdb_command_kind kind;
} client_commands[] = {
    {"create_resource", ALLOCDB_CREATE}, {"reserve", ALLOCDB_RESERVE},
    {"reserve_bundle", ALLOCDB_BUNDLE},  {"confirm", ALLOCDB_CONFIRM},
    {"release", ALLOCDB_RELEASE},        {"revoke", ALLOCDB_REVOKE},
    {"reclaim", ALLOCDB_RECLAIM},
};

static struct id128
client_id(const struct fields *f, const char *key)
{
    const struct value *v = fields_get(f, key);
    struct id128 id = {0};

    if (v != NULL)
        value_id(v, &id);
    return id;
}

static uint64_t
client_int(const struct fields *f, const char *key)
{
    int64_t n = 0;

    fields_int(f, key, &n);
    return (uint64_t)n;
}

static void
client_encode_command(struct allocdb_client *ac, const struct operation *op,
                      uint64_t slot)
{
    const struct value *list = fields_get(&op->args, "resources");
    struct allocdb_command c = {.operation = op->id,
                                .client = {.lo = ac->client_id + 1},
                                .lease = client_id(&op->args, "lease"),
                                .holder = client_id(&op->args, "holder"),
                                .ttl = client_int(&op->args, "ttl"),
                                .epoch = client_int(&op->args, "epoch")};

    for (size_t i = 0; i < ARRAY_LEN(client_commands); i++)
        if (strcmp(client_commands[i].function, op->function) == 0)
            c.kind = client_commands[i].kind;
    assert(c.kind != 0);
    if (fields_get(&op->args, "resource") != NULL)
        c.resources[c.resource_count++] = client_id(&op->args, "resource");
    for (size_t i = 0; list != NULL && i < list->list.count; i++) {
        assert(c.resource_count < ALLOCDB_MEMBERS_MAX);
        value_id(&list->list.items[i], &c.resources[c.resource_count++]);
    }
    allocdb_encode_command(&ac->request, slot, &c);
}

/* ---- replies ---- */

static void
client_end(struct attempt_result *ret, enum event_kind kind, const char *error,
           bool again)
{
    ret->kind = kind;
    ret->error = error;
    ret->again = again;
}

/* Texts that come before the daemon looks at the request's contents. */
static const struct client_refusal {
    const char *begin, *error;
    bool again;
} client_refusals[] = {
    {"not primary", "not_primary", true},
    {"replica faulted", "replica_faulted", true},
    {"network isolated", "isolated", true},
    {"failed to read client request", "not_read", true},
    {"invalid client request", "invalid_request", false},
    {"client request exceeds", "too_large", false},
};

static void
client_take_text(const char *text, struct attempt_result *ret)
{
    for (size_t i = 0; i < ARRAY_LEN(client_refusals); i++) {
        const struct client_refusal *r = &client_refusals[i];

        if (strncmp(text, r->begin, strlen(r->begin)) == 0) {
            client_end(ret, EVENT_FAIL, r->error, r->again);
            return;
        }
    }
    client_end(ret, EVENT_UNKNOWN, "server_error", false);
}

static void
client_take_rejection(const struct allocdb_reply *reply,
                      struct attempt_result *ret)
{
    static const char *const names[] = {
        [ALLOCDB_ENGINE_HALTED] = "engine_halted",
        [ALLOCDB_INVALID_REQUEST] = "invalid_request",
        [ALLOCDB_SLOT_OVERFLOW] = "slot_overflow",
        [ALLOCDB_COMMAND_TOO_LARGE] = "too_large",
        [ALLOCDB_LSN_EXHAUSTED] = "positions_exhausted",
        [ALLOCDB_OVERLOADED] = "overloaded",
        [ALLOCDB_STORAGE_FAILURE] = "storage_failure",
    };

    client_end(ret, reply->definite ? EVENT_FAIL : EVENT_UNKNOWN,
               names[reply->failure],
               reply->failure == ALLOCDB_OVERLOADED ||
                   reply->failure == ALLOCDB_LSN_EXHAUSTED);
}

/* Small ids are integers, as the workload gave them. */
static void
client_set_id(struct arena *a, struct fields *f, const char *key,
              struct id128 id)
{
    if (id.hi == 0 && id.lo <= INT64_MAX)
        fields_set_int(a, f, key, (int64_t)id.lo);
    else
        fields_set_id(a, f, key, id);
}

static bool
client_take_committed(const struct operation *op,
                      const struct allocdb_reply *reply, uint64_t slot,
                      struct arena *a, struct attempt_result *ret)
{
    const char *code = allocdb_code_name(reply->code);
    struct fields *f = &ret->fields;

    /* These are not kept in its memory of operations. */
    if (strcmp(code, "operation_conflict") == 0 ||
        strcmp(code, "slot_overflow") == 0 ||
        strcmp(code, "operation_table_full") == 0) {
        ret->memory_full = strcmp(code, "operation_table_full") == 0;
        client_end(ret, EVENT_FAIL, code, ret->memory_full);
        return true;
    }
    if (strcmp(code, "ok") == 0 && strncmp(op->function, "reserve", 7) == 0 &&
        !(reply->has_lease && reply->epoch.known && reply->deadline.known))
        return false;
    client_end(ret, EVENT_OK, NULL, false);
    ret->position = (struct position){.known = true, .index = reply->lsn};
    fields_set_string(a, f, "code", code);
    fields_set_bool(a, f, "cached", reply->cached);
    fields_set_int(a, f, "slot", (int64_t)slot);
    if (reply->has_lease)
        fields_set_id(a, f, "lease", reply->lease);
    if (reply->epoch.known)
        fields_set_int(a, f, "epoch", (int64_t)reply->epoch.n);
    if (reply->deadline.known)
        fields_set_int(a, f, "deadline", (int64_t)reply->deadline.n);
    return true;
}

static void
client_take_resource(const struct allocdb_reply *reply, struct arena *a,
                     struct attempt_result *ret)
{
    struct fields *f = &ret->fields;

    client_end(ret, EVENT_OK, NULL, false);
    fields_set_bool(a, f, "found", reply->kind == ALLOCDB_RESOURCE);
    if (reply->kind != ALLOCDB_RESOURCE)
        return;
    fields_set_string(a, f, "state", allocdb_resource_state_name(reply->state));
    fields_set_int(a, f, "version", (int64_t)reply->version);
    if (reply->has_lease)
        fields_set_id(a, f, "lease", reply->lease);
}

static void
client_take_lease(const struct allocdb_reply *reply, struct arena *a,
                  struct attempt_result *ret)
{
    struct value items[ALLOCDB_MEMBERS_MAX];
    struct fields *f = &ret->fields;

    client_end(ret, EVENT_OK, NULL, false);
    fields_set_bool(a, f, "found", reply->kind == ALLOCDB_LEASE);
    fields_set_bool(a, f, "retired", reply->kind == ALLOCDB_LEASE_RETIRED);
    if (reply->kind != ALLOCDB_LEASE)
        return;
    fields_set_string(a, f, "state", allocdb_lease_state_name(reply->state));
    client_set_id(a, f, "holder", reply->holder);
    fields_set_int(a, f, "epoch", (int64_t)reply->epoch.n);
    fields_set_int(a, f, "created", (int64_t)reply->lsn);
    if (reply->deadline.known)
        fields_set_int(a, f, "deadline", (int64_t)reply->deadline.n);
    for (unsigned i = 0; i < reply->member_count; i++)
        items[i] = (struct value){.type = VALUE_ID, .id = reply->members[i]};
    fields_set_list(a, f, "resources", items, reply->member_count);
}

static void
client_take_tick(const struct allocdb_reply *reply, uint64_t slot,
                 struct arena *a, struct attempt_result *ret)
{
    client_end(ret, EVENT_UNKNOWN, "expired_untold", false);
    if (reply->processed > 0)
        return;
    client_end(ret, EVENT_OK, NULL, false);
    fields_set_string(a, &ret->fields, "code", "ok");
    fields_set_int(a, &ret->fields, "slot", (int64_t)slot);
    fields_set_list(a, &ret->fields, "expired", NULL, 0);
}

/* False: no answer to this request. */
static bool
client_take(const struct operation *op, const struct allocdb_reply *reply,
            uint64_t slot, struct arena *a, struct attempt_result *ret)
{
    bool tick = strcmp(op->function, "tick") == 0;
    bool resource = strcmp(op->function, "get_resource") == 0;
    bool lease = strcmp(op->function, "get_lease") == 0;

    switch (reply->kind) {
    case ALLOCDB_TEXT:
        client_take_text(reply->text, ret);
        return true;
    case ALLOCDB_COMMITTED:
        return op->mutation && client_take_committed(op, reply, slot, a, ret);
    case ALLOCDB_REJECTED:
    case ALLOCDB_TICK_REJECTED:
        client_take_rejection(reply, ret);
        return reply->kind == ALLOCDB_REJECTED ? op->mutation : tick;
    case ALLOCDB_TICKED:
        client_take_tick(reply, slot, a, ret);
        return tick;
    case ALLOCDB_RESOURCE:
    case ALLOCDB_NO_RESOURCE:
        client_take_resource(reply, a, ret);
        return resource;
    case ALLOCDB_LEASE:
    case ALLOCDB_NO_LEASE:
    case ALLOCDB_LEASE_RETIRED:
        client_take_lease(reply, a, ret);
        return lease;
    case ALLOCDB_RESOURCE_BEHIND:
    case ALLOCDB_LEASE_BEHIND:
        client_end(ret, EVENT_FAIL, "fence_not_applied", false);
        return resource || lease;
    case ALLOCDB_RESOURCE_HALTED:
    case ALLOCDB_LEASE_HALTED:
        client_end(ret, EVENT_FAIL, "engine_halted", true);
        return resource || lease;
    }
    return false;
}

/* ---- one attempt ---- */

/* Sends ac->request and fills *ret. */
static void
client_exchange(struct allocdb_client *ac, const struct operation *op,
                const struct allocdb_call *call, uint64_t slot, struct arena *a,
                struct attempt_result *ret)
{
    struct allocdb_view before = {0}, after = {0};
    bool known = allocdb_view_read(ac->cluster, &before);
    enum http_outcome outcome = allocdb_call(call, &ac->request, &ac->reply);
    struct allocdb_reply reply;
    bool whole = outcome == HTTP_ANSWERED &&
                 allocdb_decode_reply(ac->reply.data, ac->reply.len, &reply);

    client_end(ret, outcome == HTTP_REFUSED ? EVENT_FAIL : EVENT_UNKNOWN,
               http_outcome_name(outcome), outcome == HTTP_REFUSED);

    if (whole && reply.kind == ALLOCDB_COMMITTED)
        slot = client_slot_of(ac, op->id, reply.cached, slot);
    if (outcome == HTTP_ANSWERED &&
        !(whole && client_take(op, &reply, slot, a, ret))) {
        memset(ret, 0, sizeof(*ret));
        client_end(ret, EVENT_UNKNOWN, http_outcome_name(HTTP_MALFORMED),
                   false);
    }
    ret->redirect = -1;
    /* The keeper says who serves, and in which view. */
    if (!known || !allocdb_view_read(ac->cluster, &after))
        return;
    if (after.primary != call->node)
        ret->redirect = (int)after.primary;
    else if (ret->kind == EVENT_OK && before.number == after.number)
        ret->term = after.number;
}

static void
client_command(struct allocdb_client *ac, const struct operation *op,
               const struct allocdb_call *call, uint64_t slot, struct arena *a,
               struct attempt_result *ret)
{
    client_encode_command(ac, op, slot);
    client_exchange(ac, op, call, slot, a, ret);
    if (ret->kind == EVENT_UNKNOWN)
        client_doubt(ac, op->id);
    else if (ret->kind == EVENT_OK || !ret->again)
        client_settle(ac, op->id);
}

/* Moves time on, unless it stands there already. */
static void
client_tick(struct allocdb_client *ac, const struct operation *op,
            const struct allocdb_call *call, uint64_t slot, struct arena *a,
            struct attempt_result *ret)
{
    uint64_t to = client_int(&op->args, "slot");
    bool later = to > slot;

    /* Before it is sent: an unanswered tick may have let leases expire. */
    if (later)
        allocdb_clock_set(&ac->clock, to);
    allocdb_encode_tick(&ac->request, to);
    client_exchange(ac, op, call, later ? to : slot, a, ret);
    if (later && ret->kind == EVENT_FAIL)
        allocdb_clock_set(&ac->clock, slot);
}

static void
client_read(struct allocdb_client *ac, const struct operation *op,
            const struct allocdb_call *call, uint64_t slot, struct arena *a,
            struct attempt_result *ret)
{
    uint64_t required = client_int(&op->args, "required");

    if (strcmp(op->function, "get_lease") == 0)
        allocdb_encode_get_lease(&ac->request, required, slot,
                                 client_id(&op->args, "lease"));
    else
        allocdb_encode_get_resource(&ac->request, required,
                                    client_id(&op->args, "resource"));
    client_exchange(ac, op, call, slot, a, ret);
}

static void
client_invoke(struct client *c, const struct operation *op, unsigned node,
              int64_t timeout_ns, struct arena *a, struct attempt_result *ret)
{
    struct allocdb_client *ac = (struct allocdb_client *)c;
    int64_t begin_ns = clock_now_ns(clock_monotonic());
    bool tick = strcmp(op->function, "tick") == 0;
    /* Nobody else may begin while a tick waits. */
    int64_t until_ns = begin_ns + (tick && timeout_ns / 2 > CLIENT_TICK_WAIT_NS
                                       ? CLIENT_TICK_WAIT_NS
                                       : timeout_ns / 2);
    struct allocdb_call call = {
        .cluster = ac->cluster,
        .node = node,
        .port = ALLOCDB_CLIENT_PORT,
        .from = cluster_client_host(ac->cluster, ac->client_id)};
    uint64_t slot;
    bool in = tick ? allocdb_clock_own(&ac->clock, until_ns, &slot)
                   : allocdb_clock_enter(&ac->clock, until_ns, &slot);

    memset(ret, 0, sizeof(*ret));
    ret->redirect = -1;
    if (!in) { /* nothing is sent */
        client_end(ret, EVENT_FAIL, "slot_in_use", true);
        return;
    }
    buf_reset(&ac->request);
    call.timeout_ns = begin_ns + timeout_ns - clock_now_ns(clock_monotonic());
    if (op->mutation)
        client_command(ac, op, &call, slot, a, ret);
    else if (tick)
        client_tick(ac, op, &call, slot, a, ret);
    else
        client_read(ac, op, &call, slot, a, ret);
    if (ac->doubt_count == 0)
        allocdb_clock_leave(&ac->clock);
}

static void
client_free(struct client *c)
{
    struct allocdb_client *ac = (struct allocdb_client *)c;

    allocdb_clock_close(&ac->clock);
    buf_release(&ac->request);
    buf_release(&ac->reply);
    json_decref(ac->slots);
    free(ac);
}

static const struct client_ops allocdb_client_ops = {
    .invoke = client_invoke,
    .free = client_free,
};

struct client *
allocdb_client_new(const struct cluster *c, uint64_t client, struct error *err)
{
    struct allocdb_client *ac = xcalloc(1, sizeof(*ac));

    ac->base.ops = &allocdb_client_ops;
    ac->cluster = c;
    ac->client_id = client;
    buf_init(&ac->request, CLIENT_REPLY_BYTES_MAX);
    buf_init(&ac->reply, CLIENT_REPLY_BYTES_MAX);
    if (allocdb_clock_open(&ac->clock, c, err) < 0) {
        free(ac);
        return NULL;
    }
    ac->slots = json_object();
    return &ac->base;
}
