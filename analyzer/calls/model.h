/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Models: what a correct data type may answer.  One model is one small file of
 * pure functions that exports one const struct model_ops; registry.c lists
 * them.  docs/dev/EXTENDING.md shows how to add one.
 *
 * A sequential model is decode + init + step; every engine can then search it.
 * A model may bring exact engines of its own (engines/engine.h), which are
 * asked first; one without step (transactions, sets with lag) has only those.
 *
 * Threads: pure functions over immutable calls.
 */
#ifndef ORDEAL_ANALYZER_CALLS_MODEL_H
#define ORDEAL_ANALYZER_CALLS_MODEL_H

#include "analyzer/calls/calls.h"

struct access;
struct buf;
struct budget;
struct engine_ops;
struct problem;

/* A state is a string of words; equal states have equal words. */
struct model_state {
    uint32_t count, cap;
    uint32_t *words;
};

void model_state_release(struct model_state *s);
void model_state_resize(struct model_state *s,
                        uint32_t count); /* new words are zero */
void model_state_copy(struct model_state *to, const struct model_state *from);

/* The parts of its records that decode made use of.  A history in which
 * another part may mean something is refused (analyzer/calls/unused.h). */
enum {
    USED_KEY = 1,    /* of the invocation */
    USED_VALUE = 2,  /* of the invocation, all of it; else model_ops.fields */
    USED_ANSWER = 4, /* the value of a completion that is 'ok' */
};

/* One call as decoded from its records, before it has a place in the columns.
 */
struct call {
    uint8_t function, used;
    uint32_t key, a, b, result;
    uint32_t list; /* made with calls_list, or 0 */
};

/* What a completion makes of a call. */
enum decoded {
    DECODED_CALL,  /* it happened, with this result */
    DECODED_OPEN,  /* it may have happened (result is ABSENT) */
    DECODED_DROP,  /* it tells nothing: left out */
    DECODED_ERROR, /* no such contents; 'err' says what */
};

/*
 * A subject (a lease, a hold) has a life of its own: an order stays one when
 * all calls about it are struck out, but for calls that need its places.
 */
struct model_stake {
    uint32_t subject;  /* VALUE_ABSENT: none, or unknown */
    bool idle;         /* as it was recorded, it can only forbid */
    bool founds;       /* makes a place be there */
    bool needs_places; /* whoever is at the keys it touches matters to it */
    bool needs_all;    /* everything matters to it */
    bool shakes_all;   /* it may have done anything */
};

/*
 * What can be put off (engines/reach.h).  Calls that touch no key in common
 * (model_ops, touches) must not notice each other: in whichever order they
 * come, they are legal and lead to the same state.  Exceptions are what the
 * functions here are for; each may be NULL when there is none.
 */
struct model_keys;
void model_keys_add(struct model_keys *keys, uint32_t key);
bool model_keys_has(const struct model_keys *keys, uint32_t key);

struct model_apart {
    /* What all calls of a problem tell; NULL: any call may matter to any
     * other, or the budget forbids it. */
    void *(*make)(const struct problem *p, struct budget *b);
    void (*release)(void *apart, struct budget *b);

    /*
     * The call touches a key that matters in this state; 'legal' whether it may
     * happen.  Adds the keys by which others matter to it: if it may happen,
     * all whose order with it makes a difference; if not, some without which it
     * never will.  False: it is not to be tried before one of these.  'now' is
     * the rank up to which calls have come.  NULL: all it touches.
     */
    bool (*spread)(const void *apart, const struct model_state *s,
                   uint32_t call, bool legal, uint32_t now,
                   struct model_keys *ret);
    /* Whether the call is certainly not legal in the state or, open, changes
     * nothing: looked up sooner than stepped.  NULL: not known. */
    bool (*idle)(const void *apart, const struct model_state *s, uint32_t call);
    /* Adds the keys that cannot be told from 'key' in this state. */
    void (*with)(const void *apart, const struct model_state *s, uint32_t key,
                 struct model_keys *ret);
    /* Whether what comes after 'now' contradicts the state for certain. */
    bool (*hopeless)(const void *apart, const struct model_state *s,
                     uint32_t now);
    /* Whether x can do all that y can. */
    bool (*no_worse)(const void *apart, const struct model_state *x,
                     const struct model_state *y);
    /* Whether the functions above looked at the call before it came. */
    bool (*foreseen)(const void *apart, uint32_t call);
};

struct model_ops {
    const char *name, *description; /* one line */
    const char *const *aliases;     /* NULL-terminated, or NULL */
    const char *const *functions;   /* names by number, NULL-terminated */
    /* A sentence for bug reports, if it has no 'step' and so reports under its
     * own name; or NULL. */
    const char *expects;
    /* A bit for each function that may succeed in any state: when its answer
     * has no result it tells nothing. */
    uint32_t mute;

    /* Its mutations issue values, and tell nothing without their response.
     * Their attempts are still one operation, unlike those of a read. */
    bool issues;

    /* Values may be pairs of a key and the value (keying.h): decode gets them
     * apart. */
    bool pairs;
    /* And are none when a read is answered with a list that is no pair: what a
     * read asks with says nothing here. */
    bool pairs_in_answers;

    /* The fields that decode reads of a value that is a map, between spaces;
     * or NULL. */
    const char *fields;

    /*
     * From records to a call.  'end' is the completion (RECORD_OK, RECORD_FAIL
     * or RECORD_INFO), or NULL: none came.  Interns values in 'c'; fills *ret,
     * which comes with key, a, b, result ABSENT, list and used 0.
     */
    enum decoded (*decode)(struct calls *c, const struct record *invoke,
                           const struct record *end, struct call *ret,
                           struct error *err);

    /* Two attempts of an operation become the call 'kept', and either may have
     * executed it. NULL: only the order of their events matters. */
    void (*fold)(struct calls *c, const struct call *kept,
                 const struct call *other);

    /* Called once, by calls_finish, when all calls are in their columns: may
     * fill in what only all of them together tell (what a lease that a command
     * names consists of).  NULL: nothing. */
    void (*prepare)(struct calls *c);

    /* Decodes its calls as reads and writes (access.h). NULL: no lost write is
     * told apart from a stale read, and no retry's effect is found. */
    bool (*access)(const struct calls *c, uint32_t call, uint32_t *at,
                   struct access *ret);

    /* Text of --initial to a value number; NULL: the model takes none. */
    int (*initial)(struct calls *c, const char *text, uint32_t *ret,
                   struct error *err);

    /* The first state of the calls with this key.  'out' comes empty. */
    void (*init)(const struct calls *c, uint32_t key, struct model_state *out);

    /*
     * Whether the call may happen in 'in' with its result (any result if it is
     * open: VALUE_ABSENT), and the state after it.  'out' may hold anything
     * before.  Deterministic: one state follows.  Of the call it looks only at
     * function, key, a, b, result, list and whether it is open: calls that
     * agree in these are one to the engines (never process, ranks or lines).
     * NULL: no sequential model.
     */
    bool (*step)(const struct calls *c, uint32_t call,
                 const struct model_state *in, struct model_state *out);

    /*
     * step in place, for replaying an order of millions: the state begins as
     * init makes it and has whatever form suits afterwards; nobody else looks
     * at it.  NULL: step, which copies.
     */
    bool (*apply)(const struct calls *c, uint32_t call,
                  struct model_state *state);

    /* Never changes the state, whatever it is; NULL: none is known to. */
    bool (*pure)(const struct calls *c, uint32_t call);

    /* Whether it makes no difference to the call who made it: step does not
     * look at 'a', and calls that differ in nothing else are one to the
     * engines. NULL: it does. */
    bool (*anyone)(const struct calls *c, uint32_t call);

    /*
     * Whether the open call x can do whatever the open call y can: wherever y
     * is legal x is legal too, and the same state follows.  Saves the searches
     * from trying which of them it was.  NULL: only equal calls can.
     */
    bool (*covers)(const struct calls *c, uint32_t x, uint32_t y);

    /*
     * The keys a call works on when that may be several; at most 'cap', the
     * number of all is returned.  Calls that share no key, directly or through
     * others, are judged apart.  NULL: the key column alone.  With several keys
     * init is given VALUE_ABSENT, and states must grow only with what the calls
     * touch.
     */
    uint32_t (*touches)(const struct calls *c, uint32_t call, uint32_t *ret,
                        uint32_t cap);

    /* NULL: not known, everything is tried at once. */
    const struct model_apart *apart;

    /*
     * What the call has at stake in a part of the history (explain/relevant.h);
     * *ret comes empty.  NULL: nothing is known, every call may matter to every
     * other.
     */
    void (*stake)(const struct calls *c, uint32_t call,
                  struct model_stake *ret);

    /* "cas 1 -> 2: ok"; "write 3 (unknown)".  Appends. */
    void (*describe)(const struct calls *c, uint32_t call, struct buf *out);
    /* "the register holds 3".  Appends.  NULL: words are printed. */
    void (*describe_state)(const struct calls *c, const struct model_state *s,
                           struct buf *out);

    /*
     * The system keeps the record of an operation id for a while only, so a
     * late attempt may execute again: two answers of one id contradict nothing,
     * but the folded call does not say what happened.
     */
    bool forgets;

    /* The same model where what adds to the state is answered with the state
     * after it, or before; NULL-terminated, or NULL.  They are tried when such
     * answers are left unused. */
    const struct model_ops *const *answering;

    /* Asked in this order before the general engines; NULL-terminated. */
    const struct engine_ops *const *exact;
};

extern const struct model_ops *const model_registry[]; /* NULL-terminated */
const struct model_ops *model_find(const char *name);  /* NULL: none */

/* The model's own words, or the function and its numbers. */
void model_describe(const struct calls *c, uint32_t call, struct buf *out);

/* The number of a function in model->functions; -1: none. */
int model_function(const struct model_ops *m, const char *name);

#endif
