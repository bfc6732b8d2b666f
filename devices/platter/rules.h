/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a disk does to requests besides serving them: it refuses them, takes
 * longer, lets them wait, lies about flushes, or reads what is old.  Each of
 * these is a rule.  A rule has an owner, who can end it without touching the
 * others, and counts what it looked at and what it hit: the proof that this
 * rule bit, and no other.
 *
 * Every rule sees every request of its kind, so that its counts do not depend
 * on the others.  Of several errors the oldest rule's is the answer; delays add
 * up.
 *
 * Zeros and trims are writes to whoever breaks writes.  Rules by n-th request
 * are deterministic; rules by rate depend on the order of arrival.
 *
 * Threads: the caller's lock.
 */
#ifndef ORDEAL_PLATTER_RULES_H
#define ORDEAL_PLATTER_RULES_H

#include <stdint.h>

#include "base/rng.h"

enum request {
    REQUEST_READ,
    REQUEST_WRITE,
    REQUEST_FLUSH,
    REQUEST_ZERO,
    REQUEST_TRIM,
    REQUEST_COUNT
};

#define RULE_COUNT_MAX 16             /* a person reads them all in 'stats' */
#define RULE_PPM_ALWAYS 1000000u      /* parts per million */
#define RULE_DELAY_NS_MAX 60000000000 /* longer is a stall: use that */
#define RULE_OWNER_MAX 32             /* with its '\0' */

enum rule_act {
    RULE_ERROR,
    RULE_DELAY,
    RULE_STALL,
    RULE_LIE,   /* the store does it, while there is such a rule */
    RULE_STALE, /* the same */
    RULE_HOLD,  /* a flush is done, and its response waits */
};

struct rule {
    unsigned id;                /* from 1; never used twice */
    char owner[RULE_OWNER_MAX]; /* [a-z0-9-]*; "": cleared with all */
    enum rule_act act;
    unsigned kinds; /* bits of enum request */
    uint64_t delay_ns, jitter_ns;
    int error;           /* errno */
    uint32_t ppm;        /* of the requests seen */
    uint64_t start, end; /* bytes; UINT64_MAX: all, and flushes too */
    uint64_t nth;        /* the first to hit of those seen, from 1 */
    uint64_t count;      /* hits in all; 0: no end */
    bool lose;           /* a flush: the log is lost as well */
    uint64_t passed;     /* a hold: the last flush that may return */
    uint64_t seen, hit;
};

struct rules {
    struct rule rules[RULE_COUNT_MAX];
    unsigned count, last_id;
    uint64_t ops[REQUEST_COUNT], errors[REQUEST_COUNT], delayed[REQUEST_COUNT];
    uint64_t last_flush; /* flushes are numbered as they are done, from 1 */
    struct rng rng;
};

/* What to do with one request that is not stalled. */
struct rule_decision {
    int error; /* 0: serve it */
    bool lose;
    uint64_t delay_ns;
};

void rules_init(struct rules *r, uint64_t seed);

const char *request_name(enum request k);
const char *rule_act_name(enum rule_act act);

/* "any", "read", "write" (zero and trim too), "flush", ...; 0 if none. */
unsigned request_kinds_parse(const char *name);

/* Takes a copy; id, seen and hit are set.  The id, or 0: there is no room. */
unsigned rules_add(struct rules *r, const struct rule *rule);

/* False if there is no such rule (any more). */
bool rules_remove(struct rules *r, unsigned id);

/* All of this owner's.  NULL: everybody's.  Counters of requests stay. */
void rules_clear(struct rules *r, const char *owner);

/* The owner's rules of 'act' do nothing any more to requests of these kinds. */
void rules_spare(struct rules *r, const char *owner, enum rule_act act,
                 unsigned kinds);

/* The kinds of request to which some rule does 'act'. */
unsigned rules_kinds(const struct rules *r, enum rule_act act);

/* A request of this kind begins to wait for a stall to end. */
void rules_note_stalled(struct rules *r, enum request kind);

/* Returns whether some rule holds the response to the flush of this number. */
bool rules_hold_flush(const struct rules *r, uint64_t number);

struct rule_decision rules_decide(struct rules *r, enum request kind,
                                  uint64_t offset, uint64_t length);

#endif
