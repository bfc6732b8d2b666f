/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One register with unique values, compare-and-set and deletes.
 *
 * Each written value is a version. A compare-and-set names its predecessor, so
 * versions form chains, each of which begins with a plain write or the initial
 * value. A version is settled by the first response that proves it: its
 * writer's, a read's, or one that proves a later version of its chain. No other
 * write can take effect inside a chain, so chains take the place of values in
 * the zones of Gibbons and Korach (register.c).
 *
 * Each delete is a version and a chain of its own. An empty read, one of nil,
 * does not say which delete it saw, so it settles nothing.
 *
 *   chains.c          settles versions, response by response, in O(n log n).
 *                     That decides all but empty reads and refusals.
 *   chains-deletes.c  matches empty reads with deletes, in O(n log n).
 *   chains-order.c    orders the chains, which decides the refusals.
 *   chains-trail.c    orders the calls inside the chains.
 *   chains-witness.c  picks the few calls that contradict a wrong response.
 *
 * A time here is a rank plus one. The initial value is written at time 0.
 *
 * Threads: no state outside struct chains.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_EXACT_CHAINS_H
#define ORDEAL_ANALYZER_ENGINES_EXACT_CHAINS_H

#include "analyzer/calls/functions.h"
#include "analyzer/engines/exact.h"

#define CHAINS_NEVER UINT32_MAX /* a time */
#define CHAINS_UNWRITTEN                                                       \
    (EXACT_NONE - 1) /* the version of an unknown value                        \
                      */

/* The first response and the last invocation of some calls. */
struct zone {
    uint32_t first, last;
};

/* Version 0 is the initial value. What is absent is EXACT_NONE. */
struct chain_version {
    uint32_t value;
    uint32_t writer, settler; /* calls */
    uint32_t parent, next;    /* versions; 'next' is settled */
    uint32_t chain;           /* absent until it is settled */
    uint32_t last_read;       /* the time of the last invocation */
    uint32_t visitor;         /* the last call whose ancestry included it */
    struct zone lineage;      /* of its writer and those of its ancestors */
};

/* Chains are numbered by zone.first. */
struct chain {
    uint32_t head;
    struct zone zone;
    uint32_t last_call; /* its response set zone.last */
};

struct chains {
    const struct problem *p;
    const struct calls *c;
    struct budget *b;
    struct decision *d;
    struct exact_index by_value;
    struct chain_version *versions; /* by the invocation of their writers */
    struct chain *chains;
    uint64_t *responses; /* rank and call, rising */
    uint32_t version_count, chain_count, response_count;
    uint32_t applied;       /* responses; later calls count as indeterminate */
    uint32_t *latest;       /* a tree of the maxima of the chains' zone.last */
    struct exact_list path; /* versions that the current response settles */
    uint32_t empty_count;   /* writers of nil */
    bool deletes; /* several versions are nil; else it is like any value */
    bool skips_empty_reads; /* in chains_order */
    size_t bytes;
};

/* Why the response after the applied ones is wrong. */
struct chain_flaw {
    enum {
        FLAW_NONE,
        FLAW_UNWRITTEN,   /* no call wrote its value */
        FLAW_IMPOSSIBLE,  /* it is wrong whatever other calls returned */
        FLAW_REPLACED,    /* a compare-and-set had replaced 'version' */
        FLAW_OVERWRITTEN, /* the chain 'rival' had ended that of 'version' */
    } kind;
    uint32_t call;
    uint32_t version; /* the settled one that it shows or builds on */
    uint32_t rival;
    uint32_t last; /* the last invocation of it and of the path's writers */
};

static inline uint32_t
chains_began(const struct chains *s, uint32_t call)
{
    return call == EXACT_NONE ? 0 : s->c->invoke[call] + 1;
}

static inline uint32_t
chains_ended(const struct chains *s, uint32_t call)
{
    if (call == EXACT_NONE)
        return 0;
    return s->c->complete[call] == CALL_OPEN ? CHAINS_NEVER
                                             : s->c->complete[call] + 1;
}

static inline bool
chains_is_refusal(const struct calls *c, uint32_t call)
{
    return c->function[call] == REGISTER_CAS && c->result[call] == 0;
}

/* Returns when the writer of a version began. */
static inline uint32_t
chains_written(const struct chains *s, uint32_t version)
{
    return chains_began(s, s->versions[version].writer);
}

static inline bool
chains_is_empty(const struct chains *s, uint32_t version)
{
    return s->deletes && s->versions[version].value == VALUE_NIL;
}

static inline bool
chains_is_empty_read(const struct chains *s, uint32_t call)
{
    return s->deletes && s->c->function[call] == REGISTER_READ &&
           s->c->result[call] == VALUE_NIL;
}

/* Returns the version that a call wrote or read, or that a refusal expected.
 * That of an empty read is CHAINS_UNWRITTEN. */
uint32_t chains_version_of(const struct chains *s, uint32_t call);

/*
 * Searches for an order of the applied responses. If that is VALID and
 * 'conclude' is set, s->d gets the order. If it is INVALID, the responses
 * before the time *ret_reached have an order.
 */
enum verdict chains_order(struct chains *s, bool conclude,
                          uint32_t *ret_reached);

/* The same without refusals and without an order. If it is INVALID, 'witness'
 * blames the last applied response, unless it is NULL. */
enum verdict chains_match_deletes(const struct chains *s,
                                  struct decision *witness,
                                  uint32_t *ret_reached);

/* Fills 'd' with the firm calls, of which the first is the culprit, with their
 * writers, and with the context. Items may be EXACT_NONE. */
void chains_witness_store(const struct chains *s, const struct exact_list *firm,
                          const struct exact_list *context, struct decision *d);

/* Fills 'd' with the witness of the flaw. */
void chains_witness(const struct chains *s, const struct chain_flaw *f,
                    struct decision *d);

/* The same if the last applied response leaves no order for some refusal.
 * With 'only', all other responses agree, so the refusals are to blame. */
void chains_witness_refusal(const struct chains *s, bool only,
                            struct decision *d);

#endif
