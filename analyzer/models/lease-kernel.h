/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Calls of the lease kernel in columns, between lease-kernel-decode.c, which
 * fills them, lease-kernel.c, which steps, and its exact engine.
 *
 *   function   a         b               result     list
 *   reserve    holder    lease told      code       KERNEL_RESERVE_*
 *   get        resource  lease told      state      KERNEL_GET_*
 *   create     resource                  code
 *   get_lease            lease meant     state      KERNEL_COMMAND_*
 *   tick       slot
 *   others     holder    lease meant     code       KERNEL_COMMAND_*
 *
 * All lists begin with two numbers of two words: the slot that was told, or -1;
 * and the highest slot that any tick can have brought by the time of the call,
 * or -1.
 *
 * What was not said is VALUE_ABSENT.  Leases are integers that grow with every
 * grant; a grant whose answer was lost has one that nobody knows, until a get
 * shows it.
 *
 * Threads: constants and pure functions.
 */
#ifndef ORDEAL_ANALYZER_MODELS_LEASE_KERNEL_H
#define ORDEAL_ANALYZER_MODELS_LEASE_KERNEL_H

#include "analyzer/calls/decode.h"

enum kernel_function {
    KERNEL_RESERVE,
    KERNEL_ACTIVATE,
    KERNEL_RELEASE,
    KERNEL_REVOKE,
    KERNEL_RECLAIM,
    KERNEL_EXPIRE,
    KERNEL_GET,
    /* of the allocator alone */
    KERNEL_CREATE,
    KERNEL_GET_LEASE,
    KERNEL_TICK,
};

enum kernel_code {
    KERNEL_OK,
    KERNEL_BUSY,
    KERNEL_NOT_FOUND,
    KERNEL_HOLDER_MISMATCH,
    KERNEL_STALE_EPOCH,
    KERNEL_RETIRED,
    KERNEL_INVALID_STATE,
    KERNEL_NOOP,
    KERNEL_EXISTS,
    KERNEL_NO_RESOURCE,
    KERNEL_OTHER, /* a full table and the like: changes and tells nothing */
    KERNEL_CODES,
};

enum kernel_state {
    KERNEL_AVAILABLE,
    KERNEL_RESERVED,
    KERNEL_ACTIVE,
    KERNEL_REVOKING,
    KERNEL_ENDED,   /* a lease that is released, expired, revoked, retired */
    KERNEL_MISSING, /* no such resource or lease */
    KERNEL_STATES,
};

enum { KERNEL_SLOT = 0, KERNEL_UPPER = 2, KERNEL_COMMON_WORDS = 4 };

/* Words of a reserve's list, then the resources, rising, each once. */
enum kernel_reserve_words {
    KERNEL_RESERVE_EPOCH = KERNEL_COMMON_WORDS, /* told, or ABSENT */
    KERNEL_RESERVE_FLAGS,
    KERNEL_RESERVE_DEADLINE, /* two words: told, or -1 */
    KERNEL_RESERVE_TTL = 8,  /* two words: asked for, or -1: for ever */
    /* Of a grant without a known lease of whose resources gets show some: the
     * list of what they show (struct kernel_sight); or 0. */
    KERNEL_RESERVE_SHOWN = 10,
    KERNEL_RESERVE_RESOURCES,
};
#define KERNEL_TWICE 1u /* a resource is named twice */
#define KERNEL_OWNED 2u /* its lease is unknown, and its holder may matter */

/* That a get shows a lease on a resource, which no answered reserve granted:
 * a list of them rises by resource, then by lease. */
enum kernel_sight {
    KERNEL_SIGHT_RESOURCE,
    KERNEL_SIGHT_LEASE, /* two words; KERNEL_UNORDERED: it is no integer */
    KERNEL_SIGHT_WORDS = 3,
};
#define KERNEL_UNORDERED INT64_MIN

/* Of a command's list, then the resources that the lease is known to have. */
enum kernel_command_words {
    KERNEL_COMMAND_EPOCH = KERNEL_COMMON_WORDS, /* argument, or ABSENT */
    KERNEL_COMMAND_TOLD,                        /* epoch told, or ABSENT */
    KERNEL_COMMAND_KNOWN,                       /* enum kernel_known */
    KERNEL_COMMAND_OWNER, /* of a granted lease: who reserved it */
    KERNEL_COMMAND_RESOURCES,
};

enum kernel_known {
    KERNEL_NEVER_SEEN, /* no answer ever named this lease */
    KERNEL_GRANTED,    /* a reserve was answered with it */
    KERNEL_SHOWN,      /* only gets have shown it */
};

/* Of a get's list: enum kernel_known of the lease it shows. */
enum { KERNEL_GET_KNOWN = KERNEL_COMMON_WORDS, KERNEL_GET_WORDS };

static inline uint32_t
kernel_word(const struct calls *c, uint32_t call, uint32_t at)
{
    return call_list(c, call)[at];
}

/* ---- words of a state (lease-kernel.c) ---- */

enum {
    KERNEL_STATE_ANY,
    KERNEL_STATE_FLOOR,
    KERNEL_STATE_TOLD = 3,
    KERNEL_STATE_CREATED = 5,
    KERNEL_STATE_WORDS
};

enum {
    KERNEL_RECORD_SIZE,
    KERNEL_RECORD_LEASE, /* or NIL: not known */
    KERNEL_RECORD_HOLDER,
    KERNEL_RECORD_EPOCH,
    KERNEL_RECORD_STATE,
    KERNEL_RECORD_DEADLINE, /* two words; the earliest that it can be */
    /* Of records that wait for a name, else zero: */
    KERNEL_RECORD_ABOVE = 7, /* two words */
    KERNEL_RECORD_BELOW = 9, /* two words */
    KERNEL_RECORD_RANK =
        11, /* in the order of their grants, from 1; 0: unordered */
    KERNEL_RECORD_SHOWN, /* what gets show (KERNEL_RESERVE_SHOWN) */
    KERNEL_RECORD_RESOURCES,
};

/* Where the records begin. */
static inline uint32_t
kernel_first(const struct model_state *s)
{
    return KERNEL_STATE_WORDS + s->words[KERNEL_STATE_CREATED];
}

/* Whether resources exist only when they were created: only if the history
 * creates any.  The model takes no initial value, so this stands there. */
static inline bool
kernel_creates(const struct calls *c)
{
    return c->initial == 1;
}

static inline bool
kernel_created(const struct model_state *s, uint32_t resource, uint32_t *ret_at)
{
    uint32_t count = s->words[KERNEL_STATE_CREATED];
    uint32_t at = model_search(s->words + KERNEL_STATE_WORDS, count, resource);

    *ret_at = KERNEL_STATE_WORDS + at;
    return at < count && s->words[KERNEL_STATE_WORDS + at] == resource;
}

static inline bool
kernel_exists(const struct calls *c, const struct model_state *s,
              uint32_t resource)
{
    uint32_t at;

    return !kernel_creates(c) || kernel_created(s, resource, &at);
}

static inline bool
kernel_waits(const uint32_t *record)
{
    return record[KERNEL_RECORD_SHOWN] != 0;
}

static inline bool
kernel_has(const uint32_t *record, uint32_t resource)
{
    for (uint32_t i = KERNEL_RECORD_RESOURCES; i < record[KERNEL_RECORD_SIZE];
         i++) {
        if (record[i] == resource) {
            return true;
        }
    }
    return false;
}

/* 0: nobody holds it. */
static inline uint32_t
kernel_holding(const struct model_state *s, uint32_t resource)
{
    for (uint32_t at = kernel_first(s); at < s->count;
         at += s->words[at + KERNEL_RECORD_SIZE]) {
        if (kernel_has(s->words + at, resource)) {
            return at;
        }
    }
    return 0;
}

static inline uint32_t
kernel_named(const struct model_state *s, uint32_t lease)
{
    for (uint32_t at = kernel_first(s); at < s->count;
         at += s->words[at + KERNEL_RECORD_SIZE]) {
        if (s->words[at + KERNEL_RECORD_LEASE] == lease) {
            return at;
        }
    }
    return 0;
}

#define KERNEL_FIELDS                                                          \
    MODEL_RUN_FIELDS " resource resources holder lease epoch ttl slot"
enum decoded kernel_decode(struct calls *c, const struct record *invoke,
                           const struct record *end, struct call *ret,
                           struct error *err);
void kernel_prepare(struct calls *c);
uint32_t kernel_touches(const struct calls *c, uint32_t call, uint32_t *ret,
                        uint32_t cap);
void kernel_describe(const struct calls *c, uint32_t call, struct buf *out);
/* lease-kernel.c, for the allocator. */
void kernel_init(const struct calls *c, uint32_t key, struct model_state *out);
bool kernel_step(const struct calls *c, uint32_t call,
                 const struct model_state *in, struct model_state *out);
void kernel_stake(const struct calls *c, uint32_t call,
                  struct model_stake *ret);
bool kernel_anyone(const struct calls *c, uint32_t call);
/* A reserve that was answered with its lease. */
bool kernel_granted(const struct calls *c, uint32_t call);
bool kernel_pure(const struct calls *c, uint32_t call);
void kernel_describe_state(const struct calls *c, const struct model_state *s,
                           struct buf *out);
extern const struct model_apart kernel_apart; /* lease-kernel-apart.c */
const char *kernel_code_name(uint32_t code);
const char *kernel_state_name(uint32_t state);

#endif
