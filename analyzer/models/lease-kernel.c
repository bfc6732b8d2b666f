/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel of a lease allocator: resources are reserved in bundles, all or
 * none; the lease is activated, released by its holder with the epoch in force,
 * revoked and reclaimed over the holder's head, or expires while only reserved.
 * No clock: an expiry is an operation.  An operation id is remembered for ever.
 *
 * A state is
 *
 *   any           1: nothing is known any more but the floor: whatever is lent,
 *                 leases grow.  Nothing follows
 *   floor         the greatest lease known to have been granted; two words
 *   told          the highest slot that an answer told; two words
 *   created       how many, and the resources, rising (allocator)
 *   records       of the leases that hold something, rising by first resource
 *
 * Ended leases need no record: a lease that holds nothing but is not above the
 * floor has ended, and its epoch is 2 however it ended (release and expiry
 * raise it from 1; a lease is reclaimed only after it was revoked).
 *
 * A grant without answer makes a record without a name.  It gets the name that
 * a get of one of its resources shows, which must be above every lease granted
 * before and below every one granted after, other unnamed ones too: they keep
 * the order of their grants.  The bounds are drawn in to the leases that gets
 * show on its resources; when there is none between them, nobody will ever
 * name it, and so whose it is and when it came is forgotten.  States that
 * differ in nothing else are equal.
 *
 * The allocator's leases have deadlines in slots of a clock that only ticks
 * move, and expire unseen: one entry of a tick each, at any time after its
 * deadline's slot was asked for.  So a reserved lease past its deadline may be
 * there or not, until an answer that only one of both explains.
 */
#include "config.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <string.h>

#include "analyzer/engines/engine.h"
#include "analyzer/models/lease-kernel.h"
#include "analyzer/models/registry.h"

#define ENDED_EPOCH 2

void
kernel_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    (void)c;
    (void)key;
    model_state_resize(out, KERNEL_STATE_WORDS);
    model_put64(out->words + KERNEL_STATE_FLOOR, INT64_MIN);
}

/* A lease that is only reserved, and whose time had come by then. */
static bool
kernel_expirable(const struct calls *c, uint32_t call, const uint32_t *record)
{
    return record[KERNEL_RECORD_STATE] == KERNEL_RESERVED &&
           model_get64(record + KERNEL_RECORD_DEADLINE) <=
               call_number(c, call, KERNEL_UPPER);
}

/* It has its name, or will never have one. */
static void
kernel_unwait(struct model_state *s, uint32_t at)
{
    uint32_t rank = s->words[at + KERNEL_RECORD_RANK];

    memset(s->words + at + KERNEL_RECORD_ABOVE, 0,
           (KERNEL_RECORD_RESOURCES - KERNEL_RECORD_ABOVE) * sizeof(*s->words));
    for (at = kernel_first(s); rank > 0 && at < s->count;
         at += s->words[at + KERNEL_RECORD_SIZE]) {
        s->words[at + KERNEL_RECORD_RANK] -=
            s->words[at + KERNEL_RECORD_RANK] > rank;
    }
}

static void
kernel_remove(struct model_state *s, uint32_t at)
{
    uint32_t size = s->words[at + KERNEL_RECORD_SIZE];

    kernel_unwait(s, at);
    memmove(s->words + at, s->words + at + size,
            (s->count - at - size) * sizeof(*s->words));
    model_state_resize(s, s->count - size);
}

/* Room for a record of 'size' where its first resource belongs. */
static uint32_t *
kernel_insert(struct model_state *s, uint32_t first, uint32_t size)
{
    uint32_t at = kernel_first(s), count = s->count;

    while (at < count && s->words[at + KERNEL_RECORD_RESOURCES] < first) {
        at += s->words[at + KERNEL_RECORD_SIZE];
    }
    model_state_resize(s, count + size);
    memmove(s->words + at + size, s->words + at,
            (count - at) * sizeof(*s->words));
    memset(s->words + at, 0, size * sizeof(*s->words));
    s->words[at + KERNEL_RECORD_SIZE] = size;
    return s->words + at;
}

/* Whether it can be granted, when all that may have expired had. */
static bool
kernel_free(const struct calls *c, uint32_t call, const struct model_state *s)
{
    const uint32_t *list = call_list(c, call);
    uint32_t at, place;

    if ((list[KERNEL_RESERVE_FLAGS] & KERNEL_TWICE) != 0 ||
        call_list_count(c, call) == KERNEL_RESERVE_RESOURCES) {
        return false;
    }
    for (uint32_t i = KERNEL_RESERVE_RESOURCES; i < call_list_count(c, call);
         i++) {
        at = kernel_holding(s, list[i]);
        if ((at != 0 && !kernel_expirable(c, call, s->words + at)) ||
            (kernel_creates(c) && !kernel_created(s, list[i], &place))) {
            return false;
        }
    }
    return true;
}

/* Whether it can be refused, when all that may have expired had not. */
static bool
kernel_refusable(const struct calls *c, uint32_t call,
                 const struct model_state *s)
{
    const uint32_t *list = call_list(c, call);
    bool held = (list[KERNEL_RESERVE_FLAGS] & KERNEL_TWICE) != 0;
    bool missing = !kernel_creates(c);
    uint32_t place;

    for (uint32_t i = KERNEL_RESERVE_RESOURCES; i < call_list_count(c, call);
         i++) {
        held = held || kernel_holding(s, list[i]) != 0;
        missing = missing || !kernel_created(s, list[i], &place);
    }
    return c->result[call] == KERNEL_BUSY ? held : missing;
}

/* Those in the way have expired. */
static void
kernel_clear(const struct calls *c, uint32_t call, struct model_state *out)
{
    uint32_t at;

    for (uint32_t i = KERNEL_RESERVE_RESOURCES; i < call_list_count(c, call);
         i++) {
        at = kernel_holding(out, kernel_word(c, call, i));
        if (at != 0) {
            kernel_remove(out, at);
        }
    }
}

/* ---- records that wait for a name ---- */

/* The first sight in the list that is not before this one. */
static uint32_t
kernel_sight_from(const uint32_t *sights, uint32_t count, uint32_t resource,
                  int64_t lease)
{
    uint32_t low = 0, high = count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        const uint32_t *at = sights + (size_t)middle * KERNEL_SIGHT_WORDS;
        if (at[KERNEL_SIGHT_RESOURCE] < resource ||
            (at[KERNEL_SIGHT_RESOURCE] == resource &&
             model_get64(at + KERNEL_SIGHT_LEASE) < lease)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* The leases that gets show on a resource, between the bounds: the least and
 * the greatest.  False: one of them has no order. */
static bool
kernel_sights_within(const struct calls *c, const uint32_t *record,
                     uint32_t resource, int64_t *ret_least, int64_t *ret_most)
{
    const uint32_t *sights = c->lists + record[KERNEL_RECORD_SHOWN] + 1;
    uint32_t count = c->lists[record[KERNEL_RECORD_SHOWN]] / KERNEL_SIGHT_WORDS;
    uint32_t first =
        kernel_sight_from(sights, count, resource, KERNEL_UNORDERED);
    const uint32_t *at = sights + (size_t)first * KERNEL_SIGHT_WORDS;

    if (first < count && at[KERNEL_SIGHT_RESOURCE] == resource &&
        model_get64(at + KERNEL_SIGHT_LEASE) == KERNEL_UNORDERED) {
        return false;
    }
    first = kernel_sight_from(sights, count, resource,
                              model_get64(record + KERNEL_RECORD_ABOVE) + 1);
    uint32_t end = kernel_sight_from(sights, count, resource,
                                     model_get64(record + KERNEL_RECORD_BELOW));
    if (first < end) {
        int64_t least = model_get64(sights + KERNEL_SIGHT_LEASE +
                                    (size_t)first * KERNEL_SIGHT_WORDS);
        int64_t most = model_get64(sights + KERNEL_SIGHT_LEASE +
                                   (size_t)(end - 1) * KERNEL_SIGHT_WORDS);
        *ret_least = least < *ret_least ? least : *ret_least;
        *ret_most = most > *ret_most ? most : *ret_most;
    }
    return true;
}

/* Draws the bounds in, or sees that nobody will name it.  What has no order
 * keeps none. */
static void
kernel_narrow(const struct calls *c, struct model_state *s, uint32_t at)
{
    uint32_t *record = s->words + at;
    int64_t least = INT64_MAX, most = INT64_MIN;

    for (uint32_t i = KERNEL_RECORD_RESOURCES; i < record[KERNEL_RECORD_SIZE];
         i++) {
        if (!kernel_sights_within(c, record, record[i], &least, &most)) {
            uint32_t shown = record[KERNEL_RECORD_SHOWN];
            kernel_unwait(s, at);
            record[KERNEL_RECORD_SHOWN] = shown;
            return;
        }
    }
    if (least > most) {
        kernel_unwait(s, at);
        record[KERNEL_RECORD_HOLDER] = VALUE_NIL;
        return;
    }
    model_put64(record + KERNEL_RECORD_ABOVE, least - 1);
    model_put64(record + KERNEL_RECORD_BELOW, most + 1);
}

/* The lease 'id' was granted with this rank: those that wait are below or above
 * it. */
static void
kernel_bound(struct model_state *s, int64_t id, uint32_t rank)
{
    for (uint32_t at = kernel_first(s); at < s->count;
         at += s->words[at + KERNEL_RECORD_SIZE]) {
        uint32_t *record = s->words + at, own = record[KERNEL_RECORD_RANK];
        if (own == 0) {
            continue;
        }
        if (own < rank && id < model_get64(record + KERNEL_RECORD_BELOW)) {
            model_put64(record + KERNEL_RECORD_BELOW, id);
        } else if (own > rank &&
                   id > model_get64(record + KERNEL_RECORD_ABOVE)) {
            model_put64(record + KERNEL_RECORD_ABOVE, id);
        }
    }
}

static void
kernel_narrow_all(const struct calls *c, struct model_state *s)
{
    for (uint32_t at = kernel_first(s); at < s->count;
         at += s->words[at + KERNEL_RECORD_SIZE]) {
        if (s->words[at + KERNEL_RECORD_RANK] > 0) {
            kernel_narrow(c, s, at);
        }
    }
}

/* A known lease is granted: above all before, and the unnamed are below. */
static bool
kernel_raise(const struct calls *c, uint32_t lease, struct model_state *s)
{
    int64_t id;

    if (!value_to_int(c, lease, &id)) {
        return kernel_named(s, lease) == 0; /* no order to keep */
    }
    if (id <= model_get64(s->words + KERNEL_STATE_FLOOR)) {
        return false;
    }
    model_put64(s->words + KERNEL_STATE_FLOOR, id);
    kernel_bound(s, id, UINT32_MAX);
    kernel_narrow_all(c, s);
    return true;
}

/* One without a name was granted, the last so far. */
static void
kernel_wait(const struct calls *c, struct model_state *s, uint32_t at,
            uint32_t shown)
{
    uint32_t *record = s->words + at, rank = 1;

    for (uint32_t i = kernel_first(s); i < s->count;
         i += s->words[i + KERNEL_RECORD_SIZE]) {
        rank += s->words[i + KERNEL_RECORD_RANK] > 0;
    }
    record[KERNEL_RECORD_RANK] = rank;
    record[KERNEL_RECORD_SHOWN] = shown;
    model_put64(record + KERNEL_RECORD_ABOVE,
                model_get64(s->words + KERNEL_STATE_FLOOR));
    model_put64(record + KERNEL_RECORD_BELOW, INT64_MAX);
    kernel_narrow(c, s, at);
}

/* Gives the unnamed record its name; false: it cannot have this one. */
static bool
kernel_name(const struct calls *c, uint32_t lease, struct model_state *s,
            uint32_t at)
{
    uint32_t *record = s->words + at, rank = record[KERNEL_RECORD_RANK];
    int64_t id;
    bool ordered = value_to_int(c, lease, &id);

    if (!kernel_waits(record) ||
        (ordered && rank > 0 &&
         (id <= model_get64(record + KERNEL_RECORD_ABOVE) ||
          id >= model_get64(record + KERNEL_RECORD_BELOW)))) {
        return false;
    }
    if (ordered && rank > 0) {
        kernel_bound(s, id, rank);
    }
    kernel_unwait(s, at);
    record[KERNEL_RECORD_LEASE] = lease;
    if (ordered && id > model_get64(s->words + KERNEL_STATE_FLOOR)) {
        model_put64(s->words + KERNEL_STATE_FLOOR, id);
    }
    kernel_narrow_all(c, s);
    return true;
}

/* The earliest that the deadline can be. */
static int64_t
kernel_deadline(const struct calls *c, uint32_t call,
                const struct model_state *s)
{
    int64_t told = call_number(c, call, KERNEL_RESERVE_DEADLINE);
    int64_t ttl = call_number(c, call, KERNEL_RESERVE_TTL);
    int64_t now = model_get64(s->words + KERNEL_STATE_TOLD), sum;

    if (told >= 0) {
        return told;
    }
    return ttl < 0 || ckd_add(&sum, now, ttl) ? INT64_MAX : sum;
}

static bool
kernel_grant(const struct calls *c, uint32_t call, struct model_state *out)
{
    const uint32_t *list = call_list(c, call);
    uint32_t lease = c->b[call];
    uint32_t count = call_list_count(c, call) - KERNEL_RESERVE_RESOURCES;
    bool named = c->complete[call] != CALL_OPEN && lease != VALUE_ABSENT;

    kernel_clear(c, call, out);
    if (named && !kernel_raise(c, lease, out)) {
        return false;
    }
    uint32_t *record = kernel_insert(out, list[KERNEL_RESERVE_RESOURCES],
                                     KERNEL_RECORD_RESOURCES + count);
    record[KERNEL_RECORD_LEASE] = named ? lease : VALUE_NIL;
    record[KERNEL_RECORD_HOLDER] = named ? c->a[call] : VALUE_NIL;
    record[KERNEL_RECORD_EPOCH] = 1;
    record[KERNEL_RECORD_STATE] = KERNEL_RESERVED;
    model_put64(record + KERNEL_RECORD_DEADLINE, kernel_deadline(c, call, out));
    memcpy(record + KERNEL_RECORD_RESOURCES, list + KERNEL_RESERVE_RESOURCES,
           count * sizeof(*record));
    if (!named && list[KERNEL_RESERVE_SHOWN] != 0) {
        if (!kernel_anyone(c, call)) {
            record[KERNEL_RECORD_HOLDER] = c->a[call];
        }
        kernel_wait(c, out, (uint32_t)(record - out->words),
                    list[KERNEL_RESERVE_SHOWN]);
    }
    return true;
}

static bool
kernel_reserve(const struct calls *c, uint32_t call,
               const struct model_state *in, struct model_state *out)
{
    bool is_free = kernel_free(c, call, in);

    if (c->complete[call] == CALL_OPEN) {
        return !is_free || kernel_grant(c, call, out);
    }
    switch (c->result[call]) {
    case KERNEL_OK: {
        uint32_t epoch = kernel_word(c, call, KERNEL_RESERVE_EPOCH);
        return is_free && (epoch == VALUE_ABSENT || epoch == 1) &&
               kernel_grant(c, call, out);
    }
    case KERNEL_BUSY:
    case KERNEL_NO_RESOURCE:
        return kernel_refusable(c, call, in);
    default:
        /* Limits of tables are not known here. */
        return c->result[call] == KERNEL_OTHER;
    }
}

static bool
kernel_get(const struct calls *c, uint32_t call, const struct model_state *in,
           struct model_state *out)
{
    uint32_t at = kernel_holding(in, c->a[call]), lease = c->b[call];

    if (c->complete[call] == CALL_OPEN) {
        return true;
    }
    if (c->result[call] == KERNEL_MISSING) {
        uint32_t place;
        return !kernel_creates(c) || !kernel_created(in, c->a[call], &place);
    }
    if (at == 0) {
        return c->result[call] == KERNEL_AVAILABLE;
    }
    if (c->result[call] == KERNEL_AVAILABLE &&
        kernel_expirable(c, call, in->words + at)) {
        kernel_remove(out, at);
        return true;
    }
    if (c->result[call] != in->words[at + KERNEL_RECORD_STATE]) {
        return false;
    }
    if (lease == VALUE_ABSENT || lease == in->words[at + KERNEL_RECORD_LEASE]) {
        return true;
    }
    return kernel_word(c, call, KERNEL_GET_KNOWN) == KERNEL_SHOWN &&
           kernel_name(c, lease, out, at);
}

/* What a command on a lease that holds something is answered. */
static enum kernel_code
kernel_code_live(const struct calls *c, uint32_t call, const uint32_t *record)
{
    uint8_t function = c->function[call];
    uint32_t state = record[KERNEL_RECORD_STATE];

    if (function == KERNEL_ACTIVATE || function == KERNEL_RELEASE) {
        if (record[KERNEL_RECORD_HOLDER] != c->a[call]) {
            return KERNEL_HOLDER_MISMATCH;
        }
        if (record[KERNEL_RECORD_EPOCH] !=
            kernel_word(c, call, KERNEL_COMMAND_EPOCH)) {
            return KERNEL_STALE_EPOCH;
        }
    }
    switch (function) {
    case KERNEL_ACTIVATE:
        return state == KERNEL_RESERVED ? KERNEL_OK : KERNEL_INVALID_STATE;
    case KERNEL_RELEASE:
        return state != KERNEL_REVOKING ? KERNEL_OK : KERNEL_INVALID_STATE;
    case KERNEL_REVOKE:
        return state == KERNEL_ACTIVE ? KERNEL_OK : KERNEL_INVALID_STATE;
    case KERNEL_RECLAIM:
        return state == KERNEL_REVOKING ? KERNEL_OK : KERNEL_INVALID_STATE;
    default:
        return state == KERNEL_RESERVED ? KERNEL_OK : KERNEL_NOOP;
    }
}

/* Does it; returns the epoch that is told. */
static uint32_t
kernel_apply(uint8_t function, struct model_state *out, uint32_t at)
{
    uint32_t *record = out->words + at;
    uint32_t epoch = record[KERNEL_RECORD_EPOCH];

    switch (function) {
    case KERNEL_ACTIVATE:
        record[KERNEL_RECORD_STATE] = KERNEL_ACTIVE;
        return epoch;
    case KERNEL_REVOKE:
        record[KERNEL_RECORD_STATE] = KERNEL_REVOKING;
        record[KERNEL_RECORD_EPOCH] = epoch + 1;
        return epoch + 1;
    case KERNEL_RECLAIM:
        kernel_remove(out, at);
        return epoch;
    default:
        kernel_remove(out, at);
        return epoch + 1;
    }
}

static bool
kernel_command_live(const struct calls *c, uint32_t call, uint32_t at,
                    struct model_state *out)
{
    enum kernel_code code = kernel_code_live(c, call, out->words + at);
    bool open = c->complete[call] == CALL_OPEN;

    if (code == KERNEL_OK && (open || c->result[call] == KERNEL_OK)) {
        uint32_t told = kernel_word(c, call, KERNEL_COMMAND_TOLD);
        uint32_t epoch = kernel_apply(c->function[call], out, at);
        return open || told == VALUE_ABSENT || told == epoch;
    }
    if (open || c->result[call] == KERNEL_OTHER) {
        return true;
    }
    /* Some write an expiry that comes too late as a failed command. */
    return c->result[call] == code ||
           (code == KERNEL_NOOP && c->result[call] == KERNEL_INVALID_STATE);
}

/* What a command on a granted lease that holds nothing may be answered. */
static bool
kernel_command_dead(const struct calls *c, uint32_t call,
                    const struct model_state *in)
{
    uint32_t code = c->result[call];
    int64_t id, floor = model_get64(in->words + KERNEL_STATE_FLOOR);
    uint8_t function = c->function[call];

    if (c->complete[call] == CALL_OPEN || code == KERNEL_OTHER) {
        return true;
    }
    if (code == KERNEL_OK || code == KERNEL_BUSY) {
        return false;
    }
    if (code == KERNEL_NOT_FOUND) {
        return true; /* ended leases may be forgotten */
    }
    if (value_to_int(c, c->b[call], &id) && id > floor) {
        return false;
    }
    if (function != KERNEL_ACTIVATE && function != KERNEL_RELEASE) {
        return code == KERNEL_RETIRED || code == KERNEL_INVALID_STATE ||
               (function == KERNEL_EXPIRE && code == KERNEL_NOOP);
    }
    if (kernel_word(c, call, KERNEL_COMMAND_OWNER) != c->a[call]) {
        return code == KERNEL_HOLDER_MISMATCH;
    }
    if (kernel_word(c, call, KERNEL_COMMAND_EPOCH) != ENDED_EPOCH) {
        return code == KERNEL_STALE_EPOCH;
    }
    return code == KERNEL_RETIRED || code == KERNEL_INVALID_STATE;
}

/* A lease that only gets have shown: which unnamed one it is shows in its
 * effect.  A refusal may have come before it was granted, or after its end. */
static bool
kernel_command_shown(const struct calls *c, uint32_t call,
                     struct model_state *out)
{
    bool open = c->complete[call] == CALL_OPEN;

    if (!open && c->result[call] != KERNEL_OK) {
        return c->result[call] != KERNEL_BUSY;
    }
    for (uint32_t i = KERNEL_COMMAND_RESOURCES; i < call_list_count(c, call);
         i++) {
        uint32_t at = kernel_holding(out, kernel_word(c, call, i));
        if (at != 0 &&
            kernel_code_live(c, call, out->words + at) == KERNEL_OK &&
            kernel_name(c, c->b[call], out, at)) {
            return kernel_command_live(c, call, at, out);
        }
    }
    return open;
}

static bool
kernel_command(const struct calls *c, uint32_t call,
               const struct model_state *in, struct model_state *out)
{
    uint32_t known = kernel_word(c, call, KERNEL_COMMAND_KNOWN);
    uint32_t at = kernel_named(in, c->b[call]);

    if (known == KERNEL_NEVER_SEEN) {
        /* Whoever made it up: a refusal is no surprise; what an effect did,
         * nobody can say. */
        if (c->complete[call] == CALL_OPEN || c->result[call] == KERNEL_OK) {
            model_state_resize(out, KERNEL_STATE_TOLD);
            out->words[KERNEL_STATE_ANY] = 1;
        }
        return true;
    }
    if (at != 0) {
        bool expirable = kernel_expirable(c, call, out->words + at);
        if (kernel_command_live(c, call, at, out)) {
            return true;
        }
        if (!expirable || c->result[call] == KERNEL_OK) {
            return false;
        }
        kernel_remove(out, at);
    }
    return known == KERNEL_SHOWN ? kernel_command_shown(c, call, out)
                                 : kernel_command_dead(c, call, in);
}

static bool
kernel_create(const struct calls *c, uint32_t call, struct model_state *out)
{
    bool open = c->complete[call] == CALL_OPEN;
    uint32_t at, code = c->result[call], count = out->count;

    if (kernel_created(out, c->a[call], &at)) {
        return open || code == KERNEL_EXISTS || code == KERNEL_OTHER;
    }
    if (open || code == KERNEL_OK) {
        model_state_resize(out, count + 1);
        memmove(out->words + at + 1, out->words + at,
                (count - at) * sizeof(*out->words));
        out->words[at] = c->a[call];
        out->words[KERNEL_STATE_CREATED]++;
        return true;
    }
    return code == KERNEL_OTHER;
}

static bool
kernel_get_lease(const struct calls *c, uint32_t call,
                 const struct model_state *in, struct model_state *out)
{
    uint32_t at = kernel_named(in, c->b[call]), shown = c->result[call];
    uint32_t epoch = kernel_word(c, call, KERNEL_COMMAND_TOLD);
    int64_t id;

    if (c->complete[call] == CALL_OPEN ||
        kernel_word(c, call, KERNEL_COMMAND_KNOWN) != KERNEL_GRANTED) {
        return true;
    }
    if (at != 0) {
        const uint32_t *record = in->words + at;
        if (shown == KERNEL_ENDED && kernel_expirable(c, call, record)) {
            kernel_remove(out, at);
            return true;
        }
        return shown == record[KERNEL_RECORD_STATE] &&
               (epoch == VALUE_ABSENT || epoch == record[KERNEL_RECORD_EPOCH]);
    }
    if (!value_to_int(c, c->b[call], &id)) {
        /* Ended, or not granted yet: without an order nobody can say. */
        return shown == KERNEL_ENDED || shown == KERNEL_MISSING;
    }
    bool granted = id <= model_get64(in->words + KERNEL_STATE_FLOOR);
    return shown == (granted ? KERNEL_ENDED : KERNEL_MISSING);
}

/* Slots never fall from one command to the next. */
static bool
kernel_told(const struct calls *c, uint32_t call, struct model_state *out)
{
    int64_t slot = call_number(c, call, KERNEL_SLOT);

    if (slot < 0) {
        return true;
    }
    if (slot < model_get64(out->words + KERNEL_STATE_TOLD)) {
        return false;
    }
    if (c->result[call] == KERNEL_OK) {
        model_put64(out->words + KERNEL_STATE_TOLD, slot);
    }
    return true;
}

bool
kernel_granted(const struct calls *c, uint32_t call)
{
    return c->function[call] == KERNEL_RESERVE &&
           c->complete[call] != CALL_OPEN && c->result[call] == KERNEL_OK &&
           c->b[call] != VALUE_ABSENT;
}

/* When nobody can say what is lent. */
static bool
kernel_blind(const struct calls *c, uint32_t call, struct model_state *out)
{
    int64_t lease;

    if (!kernel_granted(c, call) || !value_to_int(c, c->b[call], &lease)) {
        return true;
    }
    if (lease <= model_get64(out->words + KERNEL_STATE_FLOOR)) {
        return false;
    }
    model_put64(out->words + KERNEL_STATE_FLOOR, lease);
    return true;
}

bool
kernel_step(const struct calls *c, uint32_t call, const struct model_state *in,
            struct model_state *out)
{
    uint8_t function = c->function[call];

    model_state_copy(out, in);
    if (function == KERNEL_TICK) {
        return true;
    }
    if (in->words[KERNEL_STATE_ANY] == 1) {
        return kernel_blind(c, call, out);
    }
    if (function != KERNEL_GET && function != KERNEL_GET_LEASE &&
        !kernel_told(c, call, out)) {
        return false;
    }
    switch (function) {
    case KERNEL_RESERVE:
        return kernel_reserve(c, call, in, out);
    case KERNEL_GET:
        return kernel_get(c, call, in, out);
    case KERNEL_CREATE:
        return kernel_create(c, call, out);
    case KERNEL_GET_LEASE:
        return kernel_get_lease(c, call, in, out);
    default:
        return kernel_command(c, call, in, out);
    }
}

/* A grant of which nobody was told, on resources where no holder ever acts on a
 * lease that only gets show. */
bool
kernel_anyone(const struct calls *c, uint32_t call)
{
    return c->function[call] == KERNEL_RESERVE &&
           (c->complete[call] == CALL_OPEN ||
            (c->result[call] == KERNEL_OK && c->b[call] == VALUE_ABSENT)) &&
           (kernel_word(c, call, KERNEL_RESERVE_FLAGS) & KERNEL_OWNED) == 0;
}

bool
kernel_pure(const struct calls *c, uint32_t call)
{
    if (c->function[call] == KERNEL_RESERVE) {
        return c->complete[call] != CALL_OPEN && c->result[call] != KERNEL_OK;
    }
    /* An answer may show that a lease has expired. */
    if (call_number(c, call, KERNEL_UPPER) >= 0) {
        return c->function[call] == KERNEL_TICK;
    }
    if (c->function[call] == KERNEL_GET) {
        return c->b[call] == VALUE_ABSENT ||
               kernel_word(c, call, KERNEL_GET_KNOWN) != KERNEL_SHOWN;
    }
    if (c->function[call] == KERNEL_TICK ||
        c->function[call] == KERNEL_GET_LEASE) {
        return true;
    }
    return c->complete[call] != CALL_OPEN && c->result[call] != KERNEL_OK;
}

static bool
kernel_refused(const struct calls *c, uint32_t call)
{
    return c->complete[call] != CALL_OPEN && c->result[call] != KERNEL_OK;
}

/* What a refusal or a read shows to have expired, expired all the same. */
void
kernel_stake(const struct calls *c, uint32_t call, struct model_stake *ret)
{
    bool granted;

    ret->subject = c->b[call];
    switch (c->function[call]) {
    case KERNEL_CREATE:
        ret->subject = VALUE_ABSENT;
        ret->founds = true;
        return;
    case KERNEL_TICK:
        ret->subject = VALUE_ABSENT;
        ret->idle = true;
        return;
    case KERNEL_RESERVE:
        ret->needs_places = ret->idle = kernel_refused(c, call);
        return;
    case KERNEL_GET:
        granted = kernel_word(c, call, KERNEL_GET_KNOWN) == KERNEL_GRANTED;
        ret->needs_places = c->result[call] != KERNEL_AVAILABLE &&
                            c->result[call] != KERNEL_MISSING && !granted;
        ret->idle = ret->subject == VALUE_ABSENT || granted;
        return;
    case KERNEL_GET_LEASE:
        ret->idle = true;
        return;
    default:
        ret->idle = kernel_refused(c, call);
        ret->needs_places =
            kernel_word(c, call, KERNEL_COMMAND_KNOWN) == KERNEL_SHOWN;
        ret->shakes_all =
            !ret->idle &&
            kernel_word(c, call, KERNEL_COMMAND_KNOWN) == KERNEL_NEVER_SEEN;
    }
}

void
kernel_describe_state(const struct calls *c, const struct model_state *s,
                      struct buf *out)
{
    if (s->words[KERNEL_STATE_ANY] == 1) {
        buf_puts(out, "nothing is known");
        return;
    }
    buf_puts(out, s->count == kernel_first(s) ? "all is available" : "");
    for (uint32_t at = kernel_first(s); at < s->count;
         at += s->words[at + KERNEL_RECORD_SIZE]) {
        const uint32_t *record = s->words + at;

        buf_puts(out, at == kernel_first(s) ? "" : "; ");
        for (uint32_t i = KERNEL_RECORD_RESOURCES;
             i < record[KERNEL_RECORD_SIZE]; i++) {
            buf_puts(out, i == KERNEL_RECORD_RESOURCES ? "" : "+");
            model_words_value(c, record[i], out);
        }
        buf_printf(out, " %s by ",
                   kernel_state_name(record[KERNEL_RECORD_STATE]));
        if (record[KERNEL_RECORD_HOLDER] == VALUE_NIL) {
            buf_puts(out, "somebody");
        } else {
            model_words_value(c, record[KERNEL_RECORD_HOLDER], out);
        }
        if (record[KERNEL_RECORD_LEASE] != VALUE_NIL) {
            buf_puts(out, ", lease ");
            model_words_value(c, record[KERNEL_RECORD_LEASE], out);
        }
        buf_printf(out, ", epoch %" PRIu32, record[KERNEL_RECORD_EPOCH]);
    }
}

static const char *const kernel_functions[] = {
    [KERNEL_RESERVE] = "reserve", [KERNEL_ACTIVATE] = "activate",
    [KERNEL_RELEASE] = "release", [KERNEL_REVOKE] = "revoke",
    [KERNEL_RECLAIM] = "reclaim", [KERNEL_EXPIRE] = "expire",
    [KERNEL_GET] = "get",         NULL,
};

static const struct engine_ops *const kernel_engines[] = {&engine_lease_kernel,
                                                          NULL};

const struct model_ops model_lease_kernel = {
    .name = "lease-kernel",
    .description = "leases on bundles of resources, with epochs, no clock",
    .functions = kernel_functions,
    .fields = KERNEL_FIELDS,
    .decode = kernel_decode,
    .prepare = kernel_prepare,
    .init = kernel_init,
    .step = kernel_step,
    .pure = kernel_pure,
    .anyone = kernel_anyone,
    .touches = kernel_touches,
    .apart = &kernel_apart,
    .stake = kernel_stake,
    .describe = kernel_describe,
    .describe_state = kernel_describe_state,
    .exact = kernel_engines,
};
