/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The downstream service that Ordeal plays (docs/JOBS.md): what
 * the system promises about its calls, and how a history records them. The key
 * "downstream" of system.yaml has the promises, and the meta repeats them.
 *
 * A call is two notes with the calling node, in the history of each of the
 * workloads. The caller sent it before the first note, and can see a response
 * only after the second. If the driver dies, the second may be missing.
 *
 *   "call"      id      1, 2, ... in the order of these notes
 *               step    the declared place, or else "POST /path"
 *               job, lane, tick, key    each only if the call has it
 *               result  enum downstream_result; an effect happens at this note
 *               first   if its key is known: the call that had that effect
 *               changed a parameter that differs from that call's. Unless the
 *                       result is "key_changed", the service overlooked it
 *               shared  true: the job has used the key at another step too
 *               body    its scrubbed start, for people; may be missing
 *   "call_end"  id
 *               end     enum downstream_end
 *               status  with "answered": the HTTP status
 *               held_ns how long a fault or a trigger delayed it, if one did
 *
 * Step, job, lane, tick and key are strings: the number 7 is "7".
 *
 * A note "call_link" with "up": false says that the node cannot reach the
 * service, until one with true. Responses of the last seconds may be lost.
 *
 * A note "obstacle" says that the service could not serve a node as a provider
 * would. It has a "kind" (enum downstream_obstacle), the request as "step", and
 * as "about" a word that may name its job.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_BASE_PROGRAM_DOWNSTREAM_H
#define ORDEAL_BASE_PROGRAM_DOWNSTREAM_H

#include <jansson.h>
#include <stdint.h>

#include "base/history.h"

#define DOWNSTREAM_KEY "downstream"        /* of system.yaml, and of the meta */
#define DOWNSTREAM_PORTLESS "portless"     /* of the meta: such nodes */
#define DOWNSTREAM_REPEATS "repeats_after" /* a key of that map */
#define DOWNSTREAM_CALL "call"
#define DOWNSTREAM_CALL_END "call_end"
#define DOWNSTREAM_LINK "call_link"
#define DOWNSTREAM_OBSTACLE "obstacle"

#define DOWNSTREAM_BODY_BYTES_MAX (32u << 20)

enum downstream_result {
    DOWNSTREAM_EFFECT,      /* the only one that changes the outside world */
    DOWNSTREAM_REPLAYED,    /* a known key: the first response again */
    DOWNSTREAM_IN_PROGRESS, /* 409: the key's first call is still open */
    DOWNSTREAM_KEY_REUSED,  /* 422: the key belongs to another job */
    DOWNSTREAM_REFUSED,     /* a fault's 429 or 503, or a body too large */
    DOWNSTREAM_KEY_CHANGED, /* 422: the key came with other parameters */
    DOWNSTREAM_RESULT_COUNT,
};

enum downstream_obstacle {
    DOWNSTREAM_TOO_LARGE,     /* 413: a body is above the limit */
    DOWNSTREAM_NO_CONNECTION, /* the service could not accept one */
    DOWNSTREAM_GUESSED, /* it answered a lookup without understanding it */
    DOWNSTREAM_OBSTACLE_COUNT,
};

enum downstream_end {
    DOWNSTREAM_ANSWERED,
    DOWNSTREAM_DROPPED, /* Ordeal closed the connection without a response */
    DOWNSTREAM_HUNG_UP, /* the caller closed it, at some time before the note */
    DOWNSTREAM_END_COUNT,
};

/* The words in a history: "effect", "answered" and so on. */
extern const char *const downstream_results[DOWNSTREAM_RESULT_COUNT];
extern const char *const downstream_ends[DOWNSTREAM_END_COUNT];
extern const char *const downstream_obstacles[DOWNSTREAM_OBSTACLE_COUNT];

enum downstream_promise {
    DOWNSTREAM_AT_LEAST_ONCE,
    DOWNSTREAM_AT_MOST_ONCE,
    DOWNSTREAM_EXACTLY_ONCE,
};

/* What may make a job run again under at_least_once, beside a crash. */
enum downstream_repeat {
    REPEAT_AFTER_PAUSE = 1 << 0,
    REPEAT_AFTER_LOST_RESPONSE = 1 << 1,
    REPEAT_AFTER_SLOW_CALL = 1 << 2,
    REPEAT_AFTER_ANY = (1 << 3) - 1,
};

/* An unset key has its strict value here (analyzer/unset-keys.h). */
struct downstream_promises {
    bool declared; /* the system has a downstream service */
    enum downstream_promise promise;
    int64_t lease_ns;     /* until a silent worker's job is redelivered */
    int64_t resume_ns;    /* until workers are back */
    unsigned concurrency; /* of each lane; 0: calls have no lanes */
    int64_t every_ns;     /* the tick interval, or 0 without a schedule */
    unsigned steps;       /* that each job has at least */
    const json_t *from;   /* borrowed, or NULL */
    bool rebalances;      /* the end of a worker disturbs the jobs of others */
    bool dead_letters, exclusive, prefetch;
    unsigned repeats; /* enum downstream_repeat */
};

/* 'owner' is a system's parameters or a history's meta, and may be NULL. */
struct downstream_promises downstream_promises_of(const json_t *owner);

/* Returns the argument or result field that names the job of a mutation, or
 * NULL if the function submits none. */
const char *downstream_job_field(const struct downstream_promises *p,
                                 const char *function);

/* Returns the only number in a name, such as 7 in "order-7", or NULL. */
const char *downstream_number_in(const char *name, size_t *ret_len);

/* Returns the name that this field gives an operation's job, or NULL. It may
 * lie in 'text'. */
const char *downstream_job_name(const struct fields *fields,
                                struct id128 operation, const char *field,
                                char text[static ID128_TEXT_SIZE]);

#endif
