/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The workload "slots" has two kinds of clients: those of a pool that knows
 * only its slots (slots.c), and those of one whose grants have holders, TTLs or
 * tokens (slots-held.c). Both keep this book, from which slots-audit.c knows
 * what the pool must still grant.
 *
 * Threads: the runner calls a workload under one lock.
 */
#ifndef ORDEAL_WORKLOADS_SLOTS_H
#define ORDEAL_WORKLOADS_SLOTS_H

#include "workloads/plain.h"

#define SLOTS_POOL_MAX 1000000

/* In the order of time. */
enum slots_stage {
    STAGE_EMPTY,
    STAGE_RECLAIM,
    STAGE_CYCLE,
    STAGE_LIST,
    STAGE_FILL,
    STAGE_DRAIN,
    STAGE_SEARCH,
    STAGE_RETURN,
    STAGE_REFILL,
};

struct slots_book;

/* The steps that the audit asks of the clients. */
struct slots_moves {
    void (*allocate)(struct slots_book *b, unsigned client, struct arena *a,
                     struct workload_step *ret);
    /* Frees a grant of any client. Returns how many they had, or 0 without a
     * step. */
    int64_t (*give_back)(struct slots_book *b, struct workload_audit *audit,
                         struct arena *a, struct workload_step *ret);
};

/* The beginning of both workloads' structs. */
struct slots_book {
    struct plain plain;
    const struct slots_moves *moves;
    int64_t held_max, pool_size, listing;
    uint64_t refills;
    /* Maps each slot that may be taken to the id of its free, or to null. */
    json_t *taken;
    json_t *open;     /* it has a key for each slot that may be taken unseen */
    int64_t peak;     /* the most slots that were certainly held at once */
    json_t *seen;     /* its keys are all slots that were ever granted */
    bool reuses;      /* one was granted twice */
    int64_t refusals; /* of allocations */
    bool ran_out;     /* there was one before the audit */
    int64_t frees;    /* that were accepted before the audit */
    bool refused;     /* the last one was, or it had an error */
    /* Maps each slot whose free is indeterminate to 'refusals' at that time. */
    json_t *unfreed;
    unsigned errors;        /* of the last allocations */
    enum slots_stage stage; /* of the audit */
    bool balanced;          /* a listing in it had no slot too many */
    int64_t left;           /* the steps of STAGE_DRAIN or STAGE_RETURN */
    int64_t cycle_steps, cycle_began_ns;
    /* Not 0: the audit's own grants expire after so long. */
    int64_t ttl_ns;
    int64_t round_ns; /* when it got the first grant of this round, or 0 */
    int64_t rounds;   /* that it gave up */
    int64_t rest_ns;  /* the longest so far */
    bool rest_due;
};

/* ---- slots-audit.c ---- */

void slots_book_init(struct slots_book *b, const struct slots_moves *moves);
void slots_book_release(struct slots_book *b);

/* Returns a slot's key in the book. The caller frees. */
char *slots_key(const struct value *slot);

/* Notes that a client has got the slot. */
void slots_book_take(struct slots_book *b, const char *key);

/* Notes the ending of an allocation or a listing. Returns whether it is a
 * grant. */
bool slots_book_record(struct slots_book *b, const struct operation *op,
                       const struct attempt_result *r);

/* Makes a free that names only the slot. */
void slots_make_free(struct slots_book *b, unsigned client, struct value slot,
                     struct arena *a, struct workload_step *ret);

bool slots_audit(struct workload *base, struct workload_audit *audit,
                 struct arena *a, struct workload_step *ret);

/* ---- slots-held.c ---- */

/* Adds the parameters that follow from the declared requests. */
void held_infer_params(const json_t *requests, json_t *params);

/* Returns whether the parameters ask for more than a pool of bare slots. */
bool held_is_wanted(const json_t *params);

struct workload *held_new(const json_t *params, uint64_t seed,
                          unsigned client_count, struct error *err);

#endif
