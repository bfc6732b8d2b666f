/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keys of system.yaml that tell a bug from the habit of a correct system.
 * An unset one never decides a verdict; a default only says how long to wait.
 *
 * A checker reads such a key from the meta, and takes an unset one as strict.
 * Only if it finds an anomaly does judge/recheck.c check again, with the
 * lenient values. If that clears the history, the verdict is unknown, and names
 * both values.
 *
 * The meta repeats the map "downstream". It has each other key at its top, as
 * KEY_UNDECLARED if the user could have set it and did not.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ANALYZER_UNSET_KEYS_H
#define ORDEAL_ANALYZER_UNSET_KEYS_H

#include <jansson.h>

#include "base/clock.h"

#define KEY_UNDECLARED "undeclared"

/* Metadata key: each daemon with ports that clients do not call, as a map with
 * its "node" and "service". */
#define META_STORES "stores"

/* Result field: the keys that a checker waits for, each a map with the "key"
 * and its "strict" and "lenient" line of YAML. */
#define UNSET_KEYS_DETAIL "unset_keys"

/* The driver has kept a hold for "held_ms", after which it had "expired" or
 * not.
 */
#define HOLD_TIME_NOTE "hold_time"

/* While this key is unset, the driver waits so much longer than its default.
 * The note says what happened only in that time. */
#define RECOVERY_KEY "recovery_s"
#define RECOVERY_GRACE_NS (90 * NS_PER_S)
#define RECOVERY_LATE_NOTE "late"

#define UNSET_KEYS_MAX 16

struct table;
struct workload_result;

/* What a system must have for a key to matter. */
enum key_topic {
    TOPIC_JOBS = 1 << 0,
    TOPIC_OWED_JOBS = 1 << 1,  /* its promise is not at_most_once */
    TOPIC_LOSSY_JOBS = 1 << 2, /* it may drop a job after a fault */
    TOPIC_TOKENS = 1 << 3,
    TOPIC_STORES = 1 << 4,
    TOPIC_PRIMARY = 1 << 5,
    TOPIC_REPEATED_JOBS = 1 << 6, /* its promise is at_least_once */
};

struct unset_key {
    const char *name;
    const char *map;      /* that has it; NULL: the top level */
    const char *workload; /* whose parameter it is, or NULL */
    unsigned topic;       /* 0: 'system test' does not suggest it */
    bool marked;          /* its map has KEY_UNDECLARED while it is unset */
    bool timed;           /* it decides only whether something took too long */
    const char *strict;   /* as YAML; NULL: find_strict() has it */
    const char *promise;  /* what the strict value says */
    json_t *(*find_strict)(const struct table *t);
    /* Returns the lenient value that fits the history, or NULL if none does. */
    json_t *(*find_lenient)(const struct table *t);
    /* For a time, of which the system may have any: a second value, which
     * excuses what the first does not. Either function may be NULL. */
    json_t *(*find_other)(const struct table *t);
};

/* A row without a name ends it. */
extern const struct unset_key unset_keys[];

/* 'owner' is a system's parameters, or a history's meta. Returns the key's
 * value there, or NULL. */
const json_t *unset_key_value(const struct unset_key *k, const json_t *owner);

/* Returns whether the run of this meta could have set the key, and did not. */
bool unset_key_is_open(const struct unset_key *k, const json_t *meta);

/* Returns whether a checker is undecided for lack of the key. */
bool unset_key_is_awaited(const struct workload_result *r, const char *name);

#endif
