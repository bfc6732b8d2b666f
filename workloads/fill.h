/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A fill puts data into a system before the window. With a few dozen keys,
 * maintenance ends at once, and later writes replace what it damaged.
 *
 *   fill_create, fill_confirm ... -> fill_next ... -> fill_sweep_key ...
 *
 * In the window, clients change only a quarter of the filled keys, in a
 * scattered order. No write hides damage: a key is read before it is changed.
 * The final reads cover every key that was acknowledged.
 *
 * Threads: the runner's lock of the workload guards it.
 */
#ifndef ORDEAL_WORKLOADS_FILL_H
#define ORDEAL_WORKLOADS_FILL_H

#include "workloads/workload.h"

#define FILL_OBJECTS_MAX 100000
#define FILL_FIRST_KEY 10000 /* above a workload's other keys */

struct plain;

/* How a workload writes and reads one key. */
struct fill_ops {
    /* Above 1, objects are the elements of a collection. */
    int64_t objects_per_key;
    /* 'number' counts the writes of the key, from 1. */
    void (*write)(struct plain *p, unsigned client, int64_t key, int64_t number,
                  struct arena *a, struct workload_step *ret);
    void (*read)(int64_t key, struct arena *a, struct workload_step *ret);
};

struct fill {
    int64_t wanted, limit_ns;
    int64_t created, stored; /* objects that were sent, and acknowledged */
    /* The runner sets it after a complete sweep. Later sweeps leave out the
     * keys that the clients have not changed. */
    bool verified;

    struct plain *plain;
    uint64_t changes;
    struct fill_key *due[CLIENT_COUNT_MAX]; /* to be changed; or NULL */
    /* Each client's thread sets whether its last step got a response. */
    bool answered[CLIENT_COUNT_MAX];
    struct fill_key {
        uint32_t writes;
        bool stored, changed;
    } keys[];
};

/* The caller frees it. */
struct fill *fill_new(struct plain *p, int64_t objects, int64_t limit_ns);

/* Makes the write of a new object, and returns its number; -1: all are made. */
int64_t fill_create(struct fill *f, unsigned client, struct arena *a,
                    struct workload_step *ret);
void fill_confirm(struct fill *f, int64_t object);

/* Makes a client's step. Returns false if 'f' is NULL or empty. */
bool fill_next(struct fill *f, unsigned client, struct arena *a,
               struct workload_step *ret);

/* Returns the first key to sweep from 'key' on, or -1. 'f' may be NULL. */
int64_t fill_sweep_key(const struct fill *f, int64_t key);

#endif
