/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Here, an endpoint is one mutating function on one key. An endpoint that has
 * worked must work again after the last heal: one successful write says nothing
 * about another shard or function. So must one that was rate limited. Failures
 * make a workload retire a key, so a retired key whose last write failed
 * counts.
 *
 * Only a stateless workload can be asked for a write of a given endpoint. A
 * user's arguments mean nothing here, so those endpoints are whole functions.
 *
 * Threads: endpoints_observe() from any; the rest while no client thread runs.
 */
#ifndef ORDEAL_HARNESS_LOAD_ENDPOINTS_H
#define ORDEAL_HARNESS_LOAD_ENDPOINTS_H

#include "harness/load/load.h"

#define ENDPOINTS_MAX 4096

/* Starts zeroed. An endpoint replaces an older one in its slot. */
struct endpoints {
    _Atomic uint64_t ids[ENDPOINTS_MAX];
    _Atomic int64_t keys[ENDPOINTS_MAX];
    /* 1 + the faults that had ended at its last response; 0: it failed since.
     */
    _Atomic uint64_t proven[ENDPOINTS_MAX];
};

struct load_endpoint {
    uint64_t id;
    char function[64];
    int64_t key; /* -1: none */
};

void endpoints_observe(struct load *l, const struct operation *op,
                       const struct attempt_result *r);

/* Finds an endpoint that has not worked since its last failure, or that is in
 * use and has not worked since the last heal. Returns false if there is none.
 */
bool endpoints_find_unproven(struct load *l, struct load_endpoint *ret);

/* Does what load_probe() does, with a new write of that endpoint. */
int endpoints_probe(struct load *l, const struct load_endpoint *endpoint,
                    unsigned node, enum load_probed *ret, struct error *err);

#endif
