/* SPDX-License-Identifier: Apache-2.0 */
/*
 * etcd's lock service, and what it guards:
 *
 *   acquire  a lease, the lock with it, and a renewal of the lease: there is
 *            all of its time for the work, however long the client waited
 *   release  /v3/lock/unlock; of a renewed lease its end, which fails when it
 *            was over
 *   renew    answers for how long, and is not waited for longer than a second
 *   cas      a write if the key of the lock is still there (docs/SYSTEMS.md)
 *
 * The token is the number of the lease, of which the lock's key is made.  Like
 * etcd's own clients this one takes the answer "locked" for the lock, and does
 * not look at what the renewal says.
 *
 * A release that failed is in doubt: the lease ends, and the lock with it.
 *
 * These responses do not say whether the request made their revision, so it is
 * recorded as 'applied'. That of a renewal is one member's, and may be stale.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "systems/etcd/client.h"

static json_t *
etcd_lock_name(const struct operation *op)
{
    int64_t lock = 0;

    fields_int(&op->args, "lock", &lock);
    return etcd_text("l", lock);
}

/* The key that stands for one holder's lock. */
static json_t *
etcd_lock_key(const struct operation *op)
{
    CLEANUP_FREE char *key = NULL;
    int64_t lock = 0, lease = 0;

    fields_int(&op->args, "lock", &lock);
    fields_int(&op->args, "token", &lease);
    key = xasprintf("l%" PRId64 "/%" PRIx64, lock, (uint64_t)lease);
    return etcd_base64(key);
}

static void
etcd_acquire(struct etcd_call *c, const struct operation *op)
{
    json_t *lease = NULL, *locked, *renewed;
    struct attempt_result got;
    int64_t ttl_ms = 0, id;

    fields_int(&op->args, "ttl_ms", &ttl_ms);
    lease = etcd_post(
        c, "/v3/lease/grant",
        json_pack("{s:I}", "TTL", (json_int_t)((ttl_ms + 999) / 1000)));
    id = (int64_t)etcd_number(lease, "ID");
    json_decref(lease);
    if (id == 0) {
        etcd_not_begun(c);
        return;
    }
    locked = etcd_post(c, "/v3/lock/lock",
                       json_pack("{s:o, s:o}", "name", etcd_lock_name(op),
                                 "lease", json_sprintf("%" PRId64, id)));
    if (!etcd_record(c, locked, false)) {
        json_decref(locked);
        return;
    }
    json_decref(locked);
    fields_set_int(c->arena, &c->ret->fields, "token", id);
    got = *c->ret;
    renewed = etcd_post(c, "/v3/lease/keepalive",
                        json_pack("{s:o}", "ID", json_sprintf("%" PRId64, id)));
    json_decref(renewed);
    *c->ret = got;
}

static void
etcd_release(struct etcd_call *c, const struct operation *op)
{
    json_auto_t *json = etcd_post(c, "/v3/lock/unlock",
                                  json_pack("{s:o}", "key", etcd_lock_key(op)));

    if (!etcd_record(c, json, false))
        c->ret->kind = EVENT_UNKNOWN;
}

/* A lease that is over is answered, too, but has no time left. */
static void
etcd_renew(struct etcd_call *c, const struct operation *op)
{
    int64_t soon_ns = clock_now_ns(clock_monotonic()) + NS_PER_S, lease = 0;
    json_auto_t *json = NULL;
    const json_t *result;
    uint64_t ttl_s;

    fields_int(&op->args, "token", &lease);
    if (c->deadline_ns > soon_ns)
        c->deadline_ns = soon_ns;
    json = etcd_post(c, "/v3/lease/keepalive",
                     json_pack("{s:o}", "ID", json_sprintf("%" PRId64, lease)));
    result = json_object_get(json, "result");
    if (json == NULL || etcd_answered(result, c->ret) == 0)
        return;
    ttl_s = etcd_number(result, "TTL");
    if (ttl_s > 0) {
        fields_set_int(c->arena, &c->ret->fields, "ttl_ms",
                       (int64_t)ttl_s * 1000);
        return;
    }
    c->ret->kind = EVENT_FAIL;
    c->ret->error = "lease_over";
}

/* Ends the lease, and the lock with it. */
static void
etcd_return(struct etcd_call *c, const struct operation *op)
{
    json_auto_t *json = NULL;
    int64_t lease = 0;

    fields_int(&op->args, "token", &lease);
    json = etcd_post(c, "/v3/lease/revoke",
                     json_pack("{s:o}", "ID", json_sprintf("%" PRId64, lease)));
    if (json != NULL)
        etcd_record(c, json, false);
    else if (c->ret->kind == EVENT_FAIL &&
             strcmp(c->ret->error, "lease_over") == 0)
        c->ret->again = false;
}

void
etcd_invoke_lease(struct etcd_call *c, const struct operation *op)
{
    if (strcmp(op->function, "renew") == 0)
        etcd_renew(c, op);
    else if (strcmp(op->function, "release") == 0)
        etcd_return(c, op);
    else
        etcd_acquire(c, op);
}

static void
etcd_guarded_write(struct etcd_call *c, const struct operation *op)
{
    json_t *put, *compare = json_array();
    int64_t key = 0, value = 0;

    fields_int(&op->args, "key", &key);
    fields_int(&op->args, "value", &value);
    if (fields_get(&op->args, "lock") != NULL)
        json_array_append_new(compare, json_pack("{s:o, s:s, s:s, s:s}", "key",
                                                 etcd_lock_key(op), "target",
                                                 "CREATE", "result", "GREATER",
                                                 "create_revision", "0"));
    put = json_pack("[{s:{s:o, s:o}}]", "request_put", "key",
                    etcd_text("r", key), "value", etcd_text("", value));
    if (etcd_commit(c, compare, put) || c->ret->kind != EVENT_FAIL ||
        strcmp(c->ret->error, "conflict") != 0)
        return;
    c->ret->error = "not_held";
    c->ret->again = false;
}

void
etcd_invoke_lock(struct etcd_call *c, const struct operation *op)
{
    if (strcmp(op->function, "acquire") == 0)
        etcd_acquire(c, op);
    else if (strcmp(op->function, "release") == 0)
        etcd_release(c, op);
    else if (strcmp(op->function, "cas") == 0)
        etcd_guarded_write(c, op);
    else
        etcd_invoke_register(c, op);
}
