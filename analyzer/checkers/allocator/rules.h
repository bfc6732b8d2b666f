/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The allocator's rules (replica/ALLOCATOR.md), in the order
 * in which the engine applies them.  The replay (allocator.h) and the search
 * (allocation.h) keep their states in different ways, and both ask here.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_CHECKERS_ALLOCATOR_RULES_H
#define ORDEAL_ANALYZER_CHECKERS_ALLOCATOR_RULES_H

#include "analyzer/checkers/facts.h"

#define RULES_FIRST_EPOCH 1

static inline enum code
rules_create(bool exists, bool full)
{
    if (exists)
        return CODE_ALREADY_EXISTS;
    return full ? CODE_RESOURCE_TABLE_FULL : CODE_OK;
}

/* ---- a reserve: its request, each of its resources, then the room ---- */

static inline enum code
rules_request(int64_t resources, int64_t bundle, int64_t ttl, int64_t ttl_slots)
{
    if (resources == 0 || resources > bundle)
        return CODE_BUNDLE_TOO_LARGE;
    return ttl == 0 || ttl > ttl_slots ? CODE_TTL_OUT_OF_RANGE : CODE_OK;
}

static inline enum code
rules_member(bool named_before, bool exists, bool held)
{
    if (named_before)
        return CODE_RESOURCE_BUSY;
    if (!exists)
        return CODE_RESOURCE_NOT_FOUND;
    return held ? CODE_RESOURCE_BUSY : CODE_OK;
}

/* Leases that have not retired, their resources, and the reserved ones whose
 * deadlines share a bucket. */
struct rules_room {
    int64_t leases, members, bucket;
};

static inline enum code
rules_room(struct rules_room used, int64_t resources, struct rules_room limits)
{
    if (used.leases >= limits.leases)
        return CODE_RESERVATION_TABLE_FULL;
    if (used.members + resources > limits.members)
        return CODE_RESERVATION_MEMBER_TABLE_FULL;
    return used.bucket >= limits.bucket ? CODE_EXPIRATION_INDEX_FULL : CODE_OK;
}

/* ---- a lease that is there ---- */

/* What a command does to it; a tick lets it expire. */
struct rules_move {
    unsigned from; /* STATE_BIT of each state that allows it */
    enum state to;
    bool by_holder; /* the command must name its holder and epoch */
    bool raises_epoch;
};

static inline struct rules_move
rules_move(enum function fn)
{
    const unsigned reserved = STATE_BIT(STATE_RESERVED);
    const unsigned active = STATE_BIT(STATE_ACTIVE);

    switch (fn) {
    case FUNCTION_CONFIRM:
        return (struct rules_move){reserved, STATE_ACTIVE, true, false};
    case FUNCTION_RELEASE:
        return (struct rules_move){reserved | active, STATE_RELEASED, true,
                                   true};
    case FUNCTION_REVOKE:
        return (struct rules_move){active, STATE_REVOKING, false, true};
    case FUNCTION_RECLAIM:
        return (struct rules_move){STATE_BIT(STATE_REVOKING), STATE_REVOKED,
                                   false, false};
    default:
        return (struct rules_move){reserved, STATE_EXPIRED, false, true};
    }
}

static inline bool
rules_has_ended(enum state state)
{
    return (STATE_BIT(state) & STATES_ENDED) != 0;
}

/* 'holder' and 'epoch': the command names those of the lease. */
static inline enum code
rules_command(enum function fn, enum state state, bool holder, bool epoch)
{
    struct rules_move move = rules_move(fn);

    if (move.by_holder && !holder)
        return CODE_HOLDER_MISMATCH;
    if (move.by_holder && !epoch)
        return CODE_STALE_EPOCH;
    if (rules_has_ended(state))
        return CODE_RESERVATION_RETIRED;
    return (move.from & STATE_BIT(state)) != 0 ? CODE_OK : CODE_INVALID_STATE;
}

static inline bool
rules_expires(enum state state, int64_t deadline, int64_t slot)
{
    return (rules_move(FUNCTION_TICK).from & STATE_BIT(state)) != 0 &&
           deadline <= slot;
}

#endif
