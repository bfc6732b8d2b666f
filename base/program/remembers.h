/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a system remembers of idempotency keys (docs/WORKLOADS.md): the
 * key "remembers" of system.yaml, which a history's meta repeats as "retries".
 * The driver retries only within this window, and the analyzer judges by it.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_BASE_PROGRAM_REMEMBERS_H
#define ORDEAL_BASE_PROGRAM_REMEMBERS_H

#include <jansson.h>
#include <stdint.h>

#include "base/error.h"

#define REMEMBERS_KEY "remembers"
#define REMEMBERS_META "retries"
#define REMEMBERS_LIST_MAX 64 /* of "same" and "functions" */

/* The error of a response that says "duplicate" and lacks the first result. */
#define REMEMBERS_DUPLICATE "duplicate"
/* The first request with the key has not ended. */
#define REMEMBERS_IN_PROGRESS "in_progress"
/* The errors with which the driver records the attempts that it provoked. */
#define REMEMBERS_HUNG_UP "hung_up"
#define REMEMBERS_REPLAYED "key_replayed"
#define REMEMBERS_DECLINED "declined_in_race"
/* The note for a mutation whose outcome no further retry can reveal. */
#define REMEMBERS_UNRESOLVABLE "unresolvable"

/* How the system answers a key that comes again with other arguments. */
enum key_reuse { KEY_REUSE_REFUSED, KEY_REUSE_REPLAYED, KEY_REUSE_UNSTATED };

struct remembers {
    /* A key may be forgotten when any of these is exceeded; 0: no limit. */
    int64_t for_ns;
    unsigned requests, requests_per_client;
    const json_t *same, *functions; /* borrowed lists of names, or NULL */
    enum key_reuse reuse;
};

/* 'json' may be NULL. *ret has the defaults even after an error (CONFIG). */
int remembers_read(const json_t *json, struct remembers *ret,
                   struct error *err);

/* Returns whether the system deduplicates this function of the workload. */
bool remembers_function(const struct remembers *r, const char *workload,
                        const char *function);

/* Returns a new object with the fields of a result that "same" names. Without
 * "same" and with 'by_default', that is "value" if it is a number or a word. */
json_t *remembers_select(const struct remembers *r, const json_t *result,
                         bool by_default);

/* Two results are the same if their hashes are. A replay may come out of a
 * database, so 7, 7.0 and "7" have one hash. */
uint64_t remembers_hash(json_t *json);

/* Returns whether retries of a correct system end with this error. */
bool remembers_expects_error(const char *error);

#endif
