/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A workload is what clients do.  'next' is pure: what it returns depends on
 * its own state and the random stream it is given, never on a clock or threads.
 * Results come back through 'done', in the order the runner saw them.
 *
 *   new -> next / done ... -> sweep ... -> free
 *
 * Threads: the runner calls all functions under one lock.
 */
#ifndef ORDEAL_WORKLOADS_WORKLOAD_H
#define ORDEAL_WORKLOADS_WORKLOAD_H

#include <stdatomic.h>

#include "base/rng.h"
#include "systems/system.h"

/* How the runner routes an operation's first attempt. */
enum route {
    ROUTE_PRIMARY, /* the believed primary; follow redirects */
    ROUTE_ANY,     /* a node from the random stream (stale on purpose) */
};

struct workload_step {
    struct operation op;
    enum route route;
    /*
     * After the first recorded answer send the same operation again this many
     * times on purpose: the duplicates must get the recorded answer.
     */
    unsigned duplicates;
    /*
     * Not sooner than this after the client's previous step that had a
     * spacing.  'next' knows no time; this is how a workload bounds the pace
     * of logical time.  0: at once.
     */
    int64_t spacing_ns;
    /* The client does nothing for so long before it: it works with what it was
     * told last. */
    int64_t pause_ns;
    /* If all nodes are down after that pause, the client waits until so long
     * after its previous step, so that its lock spans the restart. */
    int64_t span_ns;
    /* In a run with faults, the client first waits for the next heal. */
    bool awaits_heal;
    /* The client gives something back, and goes on without it whatever the
     * system answers.  A refusal is recorded as 'unknown': the system may take
     * it back by itself, as it does when a lease ends. */
    bool gives_back;
    /* Its success grants or renews a lock for so long; 0: it does neither. */
    int64_t ttl_ns;
    bool unlocks; /* it releases that lock */
    bool once;    /* after a failure, it is tried once for each node */
    /* The clients send such steps at the same instant. */
    bool races;
};

/* What the runner and a workload tell each other at each step of an audit. */
struct workload_audit {
    bool clocks_moved; /* from the runner: a TTL need not end in time */
    unsigned client;   /* sends the step; the workload may choose another */
    int64_t remaining; /* falls when the audit makes progress */
    int64_t expiry_ns; /* the step may be refused for so long */
    int64_t pool_size; /* as the user states it; 0: unknown */
    /* Of a pool of unknown size that reuses its slots, and ran out before it
     * gave all of them back: how many it has shown, and granted at once. */
    int64_t slots_seen, slots_held;
    int64_t lock; /* that the step asks for, if the clients hold locks */
    int64_t now_ns, recovery_ns; /* from the runner */
    int64_t
        rest_ns;   /* the runner waits so long before the step, and zeroes it */
    bool gives_up; /* it ends, because its last step is refused for good */
};

/* The share of mutations that are retried on purpose, under 'remembers'. */
#define WORKLOAD_DUPLICATE_PERCENT 20

/* The error with which a client says that it lacks an optional function. */
#define WORKLOAD_UNSUPPORTED "unsupported"
#define WORKLOAD_UNSUPPORTED_MAX 8

struct fill_ops;
struct workload;

struct workload_ops {
    const char *name, *description;
    const char *capability;
    const char *model; /* of the analyzer: "allocator", "quota" */
    /* For systems that promise 'at_least_once' or 'eventual'; NULL: the same.
     */
    const char *model_at_least_once, *model_eventual;
    bool transactions;    /* the model has levels of isolation */
    const char *key_read; /* the function that reads one "key", or NULL */
    const struct fill_ops *fill; /* NULL: it cannot fill a system */
    const char *const *checkers; /* that judge it, NULL-terminated */
    /* A user's workload may have this name, and then replaces this one. */
    bool yields_name;
    /* Returns the default parameters that follow from the requests of
     * 'protocol: http'. NULL: none do. */
    json_t *(*infer_params)(const json_t *requests);
    struct workload *(*new_)(const json_t *params, uint64_t seed,
                             unsigned client_count, struct error *err);
    /* Returns whether the system never gets the 'ttl_ms' on which the verdict
     * depends. May be NULL. */
    bool (*chooses_ttl)(const struct workload *w);
    /* Returns whether each grant has a TTL, so that a clock fault leaves none
     * to check. May be NULL. */
    bool (*needs_clocks)(const struct workload *w);
    /* Lowers 'resources', before 'setup'. NULL: the workload has none. */
    void (*limit_resources)(struct workload *w, int64_t count);
    /* Operations that must be recorded before clients start; false: done. */
    bool (*setup)(struct workload *w, struct arena *a,
                  struct workload_step *ret);
    /* Makes 'setup' yield its last step again, with a new value. NULL: the same
     * arguments may be sent again. */
    void (*setup_again)(struct workload *w);
    /* Always yields a step for this client (0..client_count-1). */
    void (*next)(struct workload *w, unsigned client, struct arena *a,
                 struct workload_step *ret);
    /* What a client that holds something does when its window is over, for
     * others may wait for it; false: it holds nothing.  NULL: none ever
     * does. */
    bool (*leave)(struct workload *w, unsigned client, struct arena *a,
                  struct workload_step *ret);
    /* The same when a silence begins, again and again: a pool with fencing
     * tokens shall be empty during it. May be NULL. */
    bool (*drain)(struct workload *w, unsigned client, struct arena *a,
                  struct workload_step *ret);
    /*
     * The ending of an operation, EVENT_UNKNOWN when given up.  Called again
     * when a later retry of a given up operation gets its answer.
     */
    void (*done)(struct workload *w, unsigned client,
                 const struct operation *op, const struct attempt_result *r);
    /* Reads of all objects; restarts at cursor 0; false: done.  NULL: there is
     * nothing to read. */
    bool (*sweep)(struct workload *w, unsigned *cursor, struct arena *a,
                  struct workload_step *ret);
    /* A write that a healthy system accepts at once, to test progress; 'done'
     * is not called for it. NULL: the mutations of 'next' are such writes. */
    void (*probe)(struct workload *w, struct arena *a,
                  struct workload_step *ret);
    /* After the last heal, the next step that looks for a leak in a pool or a
     * lock that never expires; false: done. NULL: there is neither. */
    bool (*audit)(struct workload *w, struct workload_audit *audit,
                  struct arena *a, struct workload_step *ret);
    /* Makes a step that asks for the n-th resource that may be free, to measure
     * a TTL; false: there is none. NULL: the workload has no such holds. */
    bool (*hold)(struct workload *w, unsigned n, struct arena *a,
                 struct workload_step *ret);
    /* Adds the arguments that parameters set, where an operation lacks them.
     * NULL: parameters set none that may be left out. */
    void (*add_defaults)(struct workload *w, struct arena *a,
                         struct operation *op);
    /* Makes a client that replaces the system's. NULL: the system's. */
    struct client *(*client_new)(struct workload *w, const struct system *s,
                                 uint64_t client_id, struct error *err);
    void (*free)(struct workload *w);
};

enum workload_role {
    WORKLOAD_PATIENT,
    WORKLOAD_IMPATIENT, /* its attempts have a short timeout */
    WORKLOAD_READER,    /* impatient too; it only reads, at each node in turn */
};

struct workload {
    const struct workload_ops *ops;
    /* The shares of the roles, and the short timeout; 0: the runner derives it
     * from the system's latency. */
    int64_t reader_percent, impatient_percent, impatient_timeout_ms;
    /* How patient its clients are; 0: as the runner's default. */
    int64_t attempt_timeout_ns, give_up_ns;
    /* Where no node is the primary: each client asks a node of its own first,
     * not any. */
    bool stay;
    /* The share of clients that do not fail over while a fault is active. */
    int64_t sticky_percent;
    /* Set by the runner: other workloads use the system, too. */
    bool shares_system;
    int64_t duplicate_percent; /* harness/load/provoke.c */
    /* The user has set that share, and so the user's checker expects several
     * responses to one operation. */
    bool checks_duplicates;
    /* The runner must never send a mutation again that may have happened. */
    bool retries_itself;
    /* Its clients hold locks, which end with their TTL or their program. */
    bool holds_locks;
    /* Set by the runner: the system offers "delete". */
    bool deletes;
    /* Set by workload_new(), for workload_omits(). */
    const json_t *system_params;
    int64_t value_bytes; /* of its largest values; 0: they are not padded */
    int64_t resources;   /* the values of the argument "resource", from 0 */
    /* Parameters that the user has not set (analyzer/unset-keys.h), or NULL. */
    const char *unset_params[2];
    bool picks;  /* the system chooses the resources of its reservations */
    bool fenced; /* and later requests name more than the resource */
    /* Set by the runner: the time of the load's last step, or 0 before. */
    int64_t now_ns;
    /* The optional functions that a client program has called unsupported. */
    const char *unsupported[WORKLOAD_UNSUPPORTED_MAX];
    unsigned unsupported_count;
    bool keys_stated; /* the user has set "keys" */
    bool one_key;     /* all operations use the same object */
    /* The runner may discard steps of 'next', to find one of a certain kind. */
    bool stateless;
    /* Set by the runner while it does: no key is retired. */
    bool keeps_keys;
    /* With that, the key that writes should go to, retired or not; or NULL. */
    const int64_t *wanted_key;
    /* Set by the runner: it wants a write that succeeds, to test progress. */
    bool probing;
    /* Its steps neither block nor follow a clock, so they can come in rounds.
     */
    bool can_burst;
    /* Set by the runner during 'next': the step belongs to this round of a
     * burst, and should conflict with the others of it. 0: it does not. */
    uint64_t burst_round;
    bool prefers_read; /* likewise: the step should be that of a reader */
    struct fill *fill; /* workloads/fill.h; NULL: it has none */
    /* Nothing changes any more: what is read now is final. */
    bool settled;
    /* Not NULL: why the responses so far could show no violation. */
    const char *vacuous;
    /* The isolation that transactions are judged at; NULL: the system's. */
    const char *level;

    /* The user's declaration (workloads/catalog.h); NULL: a stock workload. */
    const json_t *own;
    unsigned clients_max; /* 0: any number */
    /* Set by the runner: the nodes, and that attempts under way may end. */
    const struct cluster *cluster;
    atomic_bool aborted;
    /* Not NULL: why a program of the user's has failed. From then on no step of
     * 'next' may be sent. */
    char *_Atomic broken;
};

/* Readers are the last clients, and never client 0. Impatient clients come
 * before them. Shares are rounded to the nearest client. */
enum workload_role workload_role(const struct workload *w, unsigned client,
                                 unsigned client_count);

/* Returns whether the system declares no request for the function, or its
 * client lacks it. */
bool workload_omits(const struct workload *w, const char *function);

/* Omits an optional function from now on, if the result says that the client
 * lacks it. */
void workload_note_support(struct workload *w, const struct operation *op,
                           const struct attempt_result *r);

const struct workload_ops *workload_find(const char *name); /* NULL: none */
/* All, NULL-terminated. */
extern const struct workload_ops *const workload_registry[];

extern const struct workload_ops workload_reservation_contention_ops;
extern const struct workload_ops workload_ambiguous_write_retry_ops;
extern const struct workload_ops workload_failover_read_fences_ops;
extern const struct workload_ops workload_expiration_and_recovery_ops;
extern const struct workload_ops workload_lease_safety_ops;
extern const struct workload_ops workload_retry_pressure_ops;
extern const struct workload_ops workload_quota_ops;
extern const struct workload_ops workload_pool_holds_ops;
extern const struct workload_ops workload_block_register_ops;
extern const struct workload_ops workload_register_ops;
extern const struct workload_ops workload_lock_ops;
extern const struct workload_ops workload_lease_ops;
extern const struct workload_ops workload_locked_register_ops;
extern const struct workload_ops workload_kv_ops;
extern const struct workload_ops workload_append_ops;
extern const struct workload_ops workload_rw_ops;
extern const struct workload_ops workload_set_ops;
extern const struct workload_ops workload_bank_ops;
extern const struct workload_ops workload_queue_ops;
extern const struct workload_ops workload_watch_ops;
extern const struct workload_ops workload_unique_ids_ops;
extern const struct workload_ops workload_log_ops;
extern const struct workload_ops workload_monotonic_ops;
extern const struct workload_ops workload_long_fork_ops;
extern const struct workload_ops workload_counter_ops;
extern const struct workload_ops workload_slots_ops;
extern const struct workload_ops workload_reservations_ops;

#endif
