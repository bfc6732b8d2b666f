/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Workloads that ask nothing of a system but their operations: no ids that are
 * remembered, no primary, no positions.  Each is a table of actions and a
 * function that fills in a step; what they share is here.
 *
 * Their operations are documented in docs/WORKLOADS.md, for clients
 * in any language get them as they are.
 *
 * Threads: the runner calls a workload under one lock.
 */
#ifndef ORDEAL_WORKLOADS_PLAIN_H
#define ORDEAL_WORKLOADS_PLAIN_H

#include "systems/program/padding.h"
#include "workloads/fill.h"
#include "workloads/generator.h"

#define PLAIN_KEYS_MAX 1024
#define PLAIN_VALUE_BYTES_PARAM(p)                                             \
    {                                                                          \
        "value_bytes", 0, PADDING_BYTES_MAX, &(p)->base.value_bytes            \
    }

struct plain_client {
    struct rng rng;
    int64_t value_count;
};

/* The beginning of each such workload's own struct. */
struct plain {
    struct workload base;
    struct generator_mix mix;
    /* 1 + base.unsupported_count when the omitted functions left the mix. */
    unsigned mix_version;
    unsigned client_count;
    int64_t set_up; /* how many steps of setup were given out */
    /* Parameters; the workload sets its defaults before plain_begin(). */
    int64_t keys, key_writes, hot_percent, stay;
    int64_t attempt_timeout_ms, give_up_ms;
    /* Also set before plain_begin(): the action of clients that only read
     * (NULL: there are none), and whether requests block by design, so that no
     * client can be impatient. */
    const char *read_action;
    bool blocks;
    /* Keys in use, and how often each was written: one that has had its
     * key_writes is replaced by a new one, so that no object grows for ever. */
    int64_t key[PLAIN_KEYS_MAX], written[PLAIN_KEYS_MAX], key_next;
    int64_t first_key;    /* of plain_move_keys(), or 0 */
    int64_t late_writes;  /* to retired keys */
    json_t *further_keys; /* of plain_add_final_key(): an array, or NULL */
    struct plain_client clients[CLIENT_COUNT_MAX + 1]; /* the last is setup's */
};

/* The actions, the workload's own parameters, and those of all. */
struct plain_words {
    const char *const *actions;
    const int *weights;
    unsigned action_count;
    const struct generator_param *own;
    size_t own_count;
};

/* The caller frees it on -1. */
int plain_begin(struct plain *p, const struct workload_ops *ops,
                const struct plain_words *words, const json_t *params,
                uint64_t seed, unsigned client_count, struct error *err);

/* The next action of a client. A read replaces a "delete" that the system does
 * not offer. */
unsigned plain_action(struct plain *p, unsigned client);

/* A key in use, the first of them more often when it is hot. */
int64_t plain_key(struct plain *p, unsigned client);

/* The same, to be written; and how often it will have been. */
int64_t plain_key_to_write(struct plain *p, unsigned client, int64_t *ret);

/* Before its first step: lets the keys of a workload that has 'key_writes'
 * begin at 'first'. */
void plain_move_keys(struct workload *w, int64_t first);

/* Puts a new key at this place of 'key'. */
void plain_replace_key(struct plain *p, int64_t at);

/* No two of them are equal: client in the high bits, below 2^53. */
int64_t plain_value(struct plain *p, unsigned client);

/* Zero the step, then name what it does.  A mutation has an id of its own. */
void plain_mutation(struct plain *p, unsigned client, const char *function,
                    struct workload_step *ret);
void plain_read(const char *function, struct arena *a,
                struct workload_step *ret);
/* Makes a "read" with "key". */
void plain_read_key(int64_t key, struct arena *a, struct workload_step *ret);

/* If the step's value will be padded, notes its size and returns true. */
bool plain_note_size(const struct plain *p, struct arena *a,
                     struct workload_step *step);
/* Returns whether the system responded, and not with a refusal. */
bool plain_accepted(const struct attempt_result *r);

/* [write, key, number], or ["r", key, null] for number 0: one step of a
 * transaction. */
struct value plain_micro_operation(struct arena *a, const char *write,
                                   int64_t key, int64_t number);

/* Adds a key that the workload has not chosen to plain_sweep_key(). 'w' may be
 * any workload; only those that end with plain_free() take the key. */
void plain_add_final_key(struct workload *w, int64_t key);

/* For sweeps over every key there ever was; false: done. */
bool plain_sweep_key(struct plain *p, unsigned *cursor, int64_t *ret);
/* One that is "read" with "key". */
bool plain_sweep_read(struct workload *w, unsigned *cursor, struct arena *a,
                      struct workload_step *ret);

/* For those that have none, or nothing to learn or to free. */
bool plain_no_setup(struct workload *w, struct arena *a,
                    struct workload_step *ret);
void plain_done(struct workload *w, unsigned client, const struct operation *op,
                const struct attempt_result *r);
void plain_free(struct workload *w);

#endif
