/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a cursor takes one field after the other; at the end it must be
 * whole and used up.  A field that is not there makes it bad, and all later
 * ones zero, so that only the end asks.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "systems/allocdb/codec.h"

/* ---- fields ---- */

static void
put(struct buf *out, uint64_t n, unsigned bytes)
{
    uint8_t text[8];

    assert(bytes <= sizeof(text));
    for (unsigned i = 0; i < bytes; i++)
        text[i] = (uint8_t)(n >> 8 * i);
    buf_append(out, text, bytes);
}

static void
put_id(struct buf *out, struct id128 id)
{
    put(out, id.lo, 8);
    put(out, id.hi, 8);
}

static void
put_maybe(struct buf *out, struct allocdb_number n)
{
    put(out, n.known, 1);
    if (n.known)
        put(out, n.n, 8);
}

struct cursor {
    const uint8_t *at;
    size_t left;
    bool bad;
};

static uint64_t
take(struct cursor *c, unsigned bytes)
{
    uint64_t n = 0;

    if (c->bad || c->left < bytes) {
        c->bad = true;
        return 0;
    }
    for (unsigned i = 0; i < bytes; i++)
        n |= (uint64_t)c->at[i] << 8 * i;
    c->at += bytes;
    c->left -= bytes;
    return n;
}

static struct id128
take_id(struct cursor *c)
{
    uint64_t lo = take(c, 8);

    return (struct id128){.lo = lo, .hi = take(c, 8)};
}

static bool
take_bool(struct cursor *c)
{
    uint64_t n = take(c, 1);

    c->bad = c->bad || n > 1;
    return n == 1;
}

static struct allocdb_number
take_maybe(struct cursor *c)
{
    struct allocdb_number n = {.known = take_bool(c)};

    if (n.known)
        n.n = take(c, 8);
    return n;
}

static const uint8_t *
take_bytes(struct cursor *c, uint64_t count)
{
    const uint8_t *bytes = c->at;

    if (c->bad || c->left < count) {
        c->bad = true;
        return NULL;
    }
    c->at += count;
    c->left -= count;
    return bytes;
}

static bool
take_end(const struct cursor *c)
{
    return !c->bad && c->left == 0;
}

/* ---- requests ---- */

enum {
    REQUEST_SUBMIT = 1,
    REQUEST_GET_RESOURCE = 2,
    REQUEST_GET_LEASE = 3,
    REQUEST_TICK = 5,
};

void
allocdb_encode_command(struct buf *out, uint64_t slot,
                       const struct allocdb_command *c)
{
    CLEANUP(buf_release) struct buf payload;

    assert(c->resource_count <= ALLOCDB_MEMBERS_MAX);
    buf_init(&payload, 4096);
    put_id(&payload, c->operation);
    put_id(&payload, c->client);
    put(&payload, c->kind, 1);
    if (c->kind == ALLOCDB_BUNDLE)
        put(&payload, c->resource_count, 4);
    for (unsigned i = 0; i < c->resource_count; i++)
        put_id(&payload, c->resources[i]);
    if (c->kind >= ALLOCDB_CONFIRM)
        put_id(&payload, c->lease);
    if (c->kind != ALLOCDB_CREATE && c->kind <= ALLOCDB_RELEASE) {
        put_id(&payload, c->holder);
        put(&payload, c->kind >= ALLOCDB_CONFIRM ? c->epoch : c->ttl, 8);
    }
    put(out, REQUEST_SUBMIT, 1);
    put(out, slot, 8);
    put(out, payload.len, 4);
    buf_append(out, payload.data, payload.len);
}

void
allocdb_encode_tick(struct buf *out, uint64_t slot)
{
    put(out, REQUEST_TICK, 1);
    put(out, slot, 8);
}

void
allocdb_encode_get_resource(struct buf *out, uint64_t required,
                            struct id128 resource)
{
    put(out, REQUEST_GET_RESOURCE, 1);
    put_maybe(out, (struct allocdb_number){required != 0, required});
    put_id(out, resource);
}

void
allocdb_encode_get_lease(struct buf *out, uint64_t required, uint64_t slot,
                         struct id128 lease)
{
    put(out, REQUEST_GET_LEASE, 1);
    put_maybe(out, (struct allocdb_number){required != 0, required});
    put(out, slot, 8);
    put_id(out, lease);
}

/* ---- replies ---- */

#define TEXT_BEGIN "status=error\nmessage="

static bool
decode_text(const char *data, size_t len, struct allocdb_reply *ret)
{
    size_t begin = strlen(TEXT_BEGIN);

    if (len < begin + 1 || memcmp(data, TEXT_BEGIN, begin) != 0 ||
        data[len - 1] != '\n')
        return false;
    len -= begin + 1;
    if (len >= sizeof(ret->text))
        len = sizeof(ret->text) - 1;
    memcpy(ret->text, data + begin, len);
    ret->text[len] = '\0';
    return true;
}

static void
decode_committed(struct cursor *c, struct allocdb_reply *ret)
{
    ret->lsn = take(c, 8);
    ret->code = (uint8_t)take(c, 1);
    ret->has_lease = take_bool(c);
    if (ret->has_lease)
        ret->lease = take_id(c);
    ret->epoch = take_maybe(c);
    ret->deadline = take_maybe(c);
    ret->cached = take_bool(c);
    c->bad = c->bad || allocdb_code_name(ret->code) == NULL;
}

/* The details of each failure, which nobody here needs. */
static void
decode_failure(struct cursor *c, struct allocdb_reply *ret)
{
    static const uint8_t detail_bytes[] = {
        [ALLOCDB_ENGINE_HALTED] = 0,   [ALLOCDB_INVALID_REQUEST] = 0,
        [ALLOCDB_SLOT_OVERFLOW] = 17,  [ALLOCDB_COMMAND_TOO_LARGE] = 16,
        [ALLOCDB_LSN_EXHAUSTED] = 8,   [ALLOCDB_OVERLOADED] = 8,
        [ALLOCDB_STORAGE_FAILURE] = 0,
    };
    uint64_t category = take(c, 1), failure = take(c, 1), reason;

    if (category < 1 || category > 2 || failure < ALLOCDB_ENGINE_HALTED ||
        failure > ALLOCDB_STORAGE_FAILURE) {
        c->bad = true;
        return;
    }
    ret->definite = category == 1;
    ret->failure = (enum allocdb_failure)failure;
    take_bytes(c, detail_bytes[failure]);
    if (failure != ALLOCDB_INVALID_REQUEST)
        return;
    reason = take(c, 1);
    if (reason == 2) /* a tag that it does not know, and which */
        take(c, 1);
    c->bad = c->bad || reason < 1 || reason > 3;
}

static void
decode_resource(struct cursor *c, struct allocdb_reply *ret)
{
    ret->resource = take_id(c);
    ret->state = (uint8_t)take(c, 1);
    ret->has_lease = take_bool(c);
    if (ret->has_lease)
        ret->lease = take_id(c);
    ret->version = take(c, 8);
    c->bad = c->bad || allocdb_resource_state_name(ret->state) == NULL;
}

static void
decode_lease(struct cursor *c, struct allocdb_reply *ret)
{
    uint64_t count;

    ret->lease = take_id(c);
    ret->holder = take_id(c);
    ret->state = (uint8_t)take(c, 1);
    ret->epoch = (struct allocdb_number){true, take(c, 8)};
    ret->lsn = take(c, 8);
    ret->deadline = take_maybe(c);
    take_maybe(c); /* where it was released */
    take_maybe(c); /* after which slot it is retired */
    count = take(c, 4);
    if (c->bad || count > ALLOCDB_MEMBERS_MAX ||
        allocdb_lease_state_name(ret->state) == NULL) {
        c->bad = true;
        return;
    }
    for (; ret->member_count < count; ret->member_count++)
        ret->members[ret->member_count] = take_id(c);
}

bool
allocdb_decode_reply(const void *data, size_t len, struct allocdb_reply *ret)
{
    struct cursor c = {.at = data, .left = len};
    uint64_t kind = take(&c, 1);

    memset(ret, 0, sizeof(*ret));
    if (!c.bad && kind == 's')
        return decode_text(data, len, ret);
    ret->kind = (enum allocdb_reply_kind)kind;
    switch (kind) {
    case ALLOCDB_COMMITTED:
        decode_committed(&c, ret);
        break;
    case ALLOCDB_REJECTED:
    case ALLOCDB_TICK_REJECTED:
        decode_failure(&c, ret);
        break;
    case ALLOCDB_RESOURCE:
        decode_resource(&c, ret);
        break;
    case ALLOCDB_LEASE:
        decode_lease(&c, ret);
        break;
    case ALLOCDB_RESOURCE_BEHIND:
    case ALLOCDB_LEASE_BEHIND:
        take(&c, 8); /* the position asked for, and the last it has */
        take_maybe(&c);
        break;
    case ALLOCDB_TICKED:
        ret->processed = (uint32_t)take(&c, 4);
        ret->lsn = take_maybe(&c).n;
        break;
    case ALLOCDB_NO_RESOURCE:
    case ALLOCDB_NO_LEASE:
    case ALLOCDB_LEASE_RETIRED:
    case ALLOCDB_RESOURCE_HALTED:
    case ALLOCDB_LEASE_HALTED:
        break;
    default:
        return false;
    }
    return take_end(&c);
}

static const char *const code_names[] = {
    [1] = "ok",
    [2] = "noop",
    [3] = "already_exists",
    [4] = "resource_table_full",
    [5] = "resource_not_found",
    [6] = "resource_busy",
    [7] = "bundle_too_large",
    [8] = "ttl_out_of_range",
    [9] = "reservation_table_full",
    [10] = "reservation_member_table_full",
    [11] = "reservation_not_found",
    [12] = "reservation_retired",
    [13] = "expiration_index_full",
    [14] = "operation_table_full",
    [15] = "operation_conflict",
    [16] = "invalid_state",
    [17] = "holder_mismatch",
    [18] = "stale_epoch",
    [19] = "slot_overflow",
};
static const char *const resource_states[] = {
    [1] = "available", [2] = "reserved", [3] = "active", [4] = "revoking"};
static const char *const lease_states[] = {
    [1] = "reserved", [2] = "active",   [3] = "released",
    [4] = "expired",  [5] = "revoking", [6] = "revoked"};

const char *
allocdb_code_name(uint8_t code)
{
    return code < ARRAY_LEN(code_names) ? code_names[code] : NULL;
}

const char *
allocdb_resource_state_name(uint8_t state)
{
    return state < ARRAY_LEN(resource_states) ? resource_states[state] : NULL;
}

const char *
allocdb_lease_state_name(uint8_t state)
{
    return state < ARRAY_LEN(lease_states) ? lease_states[state] : NULL;
}

/* ---- files ---- */

#define FILE_VERSION 2
#define METADATA_MAGIC "RPLM"
#define PREPARED_MAGIC "RPLP"

void
allocdb_encode_metadata(struct buf *out, const struct allocdb_metadata *m)
{
    buf_puts(out, METADATA_MAGIC);
    put(out, FILE_VERSION, 1);
    put(out, m->replica, 8);
    put(out, m->shard, 8);
    put(out, m->view, 8);
    put(out, m->role, 1);
    put_maybe(out, m->commit);
    put_maybe(out, m->snapshot);
    put_maybe(out, m->normal_view);
    put(out, 0, 1);
}

static bool
take_magic(struct cursor *c, const char *magic)
{
    const uint8_t *found = take_bytes(c, strlen(magic));

    return found != NULL && memcmp(found, magic, strlen(magic)) == 0 &&
           take(c, 1) == FILE_VERSION;
}

bool
allocdb_decode_metadata(const void *data, size_t len,
                        struct allocdb_metadata *ret)
{
    struct cursor c = {.at = data, .left = len};
    uint64_t role;

    if (!take_magic(&c, METADATA_MAGIC))
        return false;
    ret->replica = take(&c, 8);
    ret->shard = take(&c, 8);
    ret->view = take(&c, 8);
    role = take(&c, 1);
    ret->role = (enum allocdb_role)role;
    ret->commit = take_maybe(&c);
    ret->snapshot = take_maybe(&c);
    ret->normal_view = take_maybe(&c);
    if (take_bool(&c)) /* a vote: for which view, and for whom */
        take_bytes(&c, 16);
    return take_end(&c) && role >= ALLOCDB_PRIMARY && role <= ALLOCDB_FAULTED;
}

#define WAL_MAGIC 0x4144424cu
#define WAL_VERSION 1
#define WAL_HEADER_BYTES 31
#define WAL_CHECKED_FROM 8 /* the checksum covers what follows, ... */
#define WAL_CHECKSUM_AT 27 /* ... itself as zeros */

static uint32_t
wal_checksum(const uint8_t *frame, size_t len)
{
    static const uint8_t zeros[4];
    uint32_t crc =
        crc32c(0, frame + WAL_CHECKED_FROM, WAL_CHECKSUM_AT - WAL_CHECKED_FROM);

    crc = crc32c(crc, zeros, sizeof(zeros));
    return crc32c(crc, frame + WAL_HEADER_BYTES, len - WAL_HEADER_BYTES);
}

bool
allocdb_wal_look(const void *data, size_t len, size_t *ret_whole,
                 uint64_t *ret_last)
{
    const uint8_t *bytes = data;

    *ret_whole = 0;
    *ret_last = 0;
    while (len - *ret_whole >= WAL_HEADER_BYTES) {
        const uint8_t *frame = bytes + *ret_whole;
        struct cursor c = {.at = frame, .left = len - *ret_whole};
        uint64_t magic = take(&c, 4), version = take(&c, 2), lsn = take(&c, 8);
        uint32_t crc;
        uint64_t payload;

        take(&c, 8); /* when */
        take(&c, 1); /* what it holds */
        payload = take(&c, 4);
        crc = (uint32_t)take(&c, 4);
        if (magic != WAL_MAGIC || version != WAL_VERSION ||
            lsn != *ret_last + 1)
            return false;
        if (c.left < payload)
            break; /* the end of a write that was cut short */
        if (crc != wal_checksum(frame, WAL_HEADER_BYTES + payload))
            return false;
        *ret_whole += WAL_HEADER_BYTES + payload;
        *ret_last = lsn;
    }
    return true;
}

static void
wal_add(struct buf *wal, uint64_t kind, uint64_t lsn, uint64_t slot,
        const uint8_t *payload, size_t len)
{
    size_t begin = wal->len;
    uint32_t crc;

    put(wal, WAL_MAGIC, 4);
    put(wal, WAL_VERSION, 2);
    put(wal, lsn, 8);
    put(wal, slot, 8);
    put(wal, kind, 1);
    put(wal, len, 4);
    put(wal, 0, 4);
    buf_append(wal, payload, len);
    if (wal->truncated)
        return;
    crc = wal_checksum((uint8_t *)wal->data + begin, wal->len - begin);
    for (unsigned i = 0; i < 4; i++)
        wal->data[begin + WAL_CHECKSUM_AT + i] = (char)(crc >> 8 * i);
}

bool
allocdb_wal_add_prepared(struct buf *wal, const void *prepared, size_t len,
                         uint64_t *last)
{
    struct cursor c = {.at = prepared, .left = len};
    uint64_t count;

    if (!take_magic(&c, PREPARED_MAGIC))
        return false;
    for (count = take(&c, 8); count > 0 && !c.bad; count--) {
        uint64_t kind = take(&c, 1), lsn, slot, bytes;
        const uint8_t *payload;

        take(&c, 8); /* the view */
        lsn = take(&c, 8);
        slot = take(&c, 8);
        bytes = take(&c, 8);
        payload = take_bytes(&c, bytes);
        if (c.bad || kind < 1 || kind > 2 || lsn > *last + 1)
            return false;
        if (lsn <= *last)
            continue; /* committed just before the crash */
        wal_add(wal, kind, lsn, slot, payload, bytes);
        *last = lsn;
    }
    return take_end(&c) && !wal->truncated;
}
