/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Load: client threads that run a workload against a system and record every
 * attempt (docs/dev/ARCHITECTURE.md, "Attempts, clients, processes").
 *
 *   load_new -> load_setup -> load_start -> (load_cancel) -> load_join
 *            -> load_sweep -> load_resolve -> load_sweep -> load_free
 *
 * One attempt is: the invocation is in the history (write(2) done), the client
 * sends at most one request, the completion is appended.  An operation:
 *
 *   step -> attempt --ok--> provoked retries (provoke.c) -> done
 *             |  ^
 *       fail, |  | backoff, next node, the same operation id
 *     unknown +--+
 *             |
 *             +--> gave up: open, left to the resolver; the thread goes on as
 *                  a new process
 *
 * Reads and ticks are one attempt each: a repeated read is another operation.
 * Readers and impatient clients (enum workload_role) have a short timeout, and
 * so go on asking while the others wait for a node that hangs. The first few
 * clients wait out a fault (load_waits_out_faults()), and so see what a service
 * answers after its own timeouts.
 *
 * A write is retried after doubt only where the system remembers operation ids,
 * and only while it still does (window.c): never as a second execution.
 * Where it does not remember them, an unanswered write stays open for ever.
 *
 * Threads: load_stats(), load_primary(), load_latency_ns(), load_failed(),
 * load_set_rate(), load_set_burst(), load_rate(), load_cancel() and
 * load_abort() from any; the rest from one. Threads and descriptors do not grow
 * with time, and memory does so only for the backlog.
 */
#ifndef ORDEAL_HARNESS_LOAD_LOAD_H
#define ORDEAL_HARNESS_LOAD_LOAD_H

#include "base/buf.h"
#include "harness/load/governor.h"
#include "workloads/workload.h"

/* Operations given up and not resolved; more are counted, not kept. */
#define LOAD_OPEN_MAX (8 * CLIENT_COUNT_MAX)

#define LOAD_ATTEMPT_TIMEOUT_NS (2 * NS_PER_S)
#define LOAD_SETUP_ATTEMPT_NS (15 * NS_PER_S) /* before the first fault */
#define LOAD_GIVE_UP_NS (15 * NS_PER_S)
#define LOAD_BACKOFF_MIN_NS (5 * NS_PER_MS)
#define LOAD_BACKOFF_MAX_NS (200 * NS_PER_MS)

/* The faults of a run, as far as clients time their retries by them. */
struct load_faults {
    _Atomic uint64_t active; /* a bit for each */
    _Atomic uint64_t ended, power_cuts;
    _Atomic size_t crashed; /* how many nodes the newest one kills */
    bool upgrades; /* the nodes change their release; set before the load */
    int64_t longest_ns; /* of those that end by their duration; likewise */
    _Atomic int64_t began_ns; /* of the newest one, by the monotonic clock */
};

/* Call it with each event of the history, from any thread. */
void load_faults_observe(struct load_faults *f, const struct event *e);

/* Everything borrowed for the life of the load.  0 means the default. */
struct load_options {
    const struct system *system;
    const struct cluster *cluster;
    struct workload *workload;
    struct history_writer *history;
    struct clock *clock;
    uint64_t seed;
    unsigned client_count;
    /* Loads that run side by side: the number by which the system knows this
     * one's first client, and how many numbers the others take. */
    unsigned first_client, other_clients;
    uint32_t first_process; /* above those that the history already has */
    const json_t *tamper;   /* harness/load/tamper.h; NULL: honest clients */
    double rate; /* operations per second over all clients; 0: unlimited */
    bool backpressure; /* a backlog lowers that rate (throttle.h) */
    /* 0: the workload's wish, else the default. */
    int64_t attempt_timeout_ns, give_up_ns;
    /* Of the system (struct system_ops), read by load_new() only. */
    const json_t *limits;
    const struct load_faults *faults; /* NULL: none are planned */
};

struct load_stats {
    uint64_t attempts[EVENT_KIND_COUNT]; /* by outcome: EVENT_OK, ... */
    uint64_t operations; /* ended with a recorded answer, reads included */
    uint64_t writes;     /* of those, the mutations of client threads */
    uint64_t refused;    /* ended with nothing but failed attempts */
    uint64_t retries;    /* attempts after an operation's first */
    uint64_t duplicates; /* answered operations sent again on purpose */
    uint64_t burst_rounds;
    uint64_t throttled; /* operations that began at a lowered rate */
    uint64_t given_up;
    uint64_t resolved;       /* of those given up: answered later, or refused
                                for their id: they cannot have happened */
    uint64_t open_dropped;   /* beyond LOAD_OPEN_MAX: never resolved */
    uint64_t leader_changes; /* answers from a term not seen before, -1 */
    uint64_t term;
    int primary; /* node believed, -1: none yet */
};

struct load;

struct load *load_new(const struct load_options *options, struct error *err);
void load_free(struct load *l); /* NULL is fine; joins what still runs */

/* Runs the workload's setup to recorded answers, one after the other. It waits
 * for a system that is not ready yet, unless load_sweep() does. */
int load_setup(struct load *l, int64_t deadline_ns, struct error *err);

/* Writes the objects of the workload's fill (workloads/fill.h), with all
 * clients and without a rate. */
int load_fill(struct load *l, struct error *err);

/* Starts the client threads; they end at the deadline. */
int load_start(struct load *l, int64_t deadline_ns, struct error *err);
/* Moves that deadline back, before it has passed. */
void load_extend(struct load *l, int64_t deadline_ns);

/* Ends the window early: no new attempt begins in a client thread.  After
 * load_join() they may start again. */
void load_cancel(struct load *l);

#define LOAD_SILENT (-1.0) /* no new operation and no retry */
/* Operations per second over all clients, 0: unlimited; from now on. */
void load_set_rate(struct load *l, double rate);
double load_rate(struct load *l);
/* Begins or ends a burst (burst.h), if the workload can have one. */
void load_set_burst(struct load *l, bool on);
/* Begins or ends a flood of jobs (throttle.h). From any thread, as are: */
void load_set_flood(struct load *l, bool on);
bool load_has_job_backlog(struct load *l);
void load_add_counts(struct load *l, struct governor_counts *sum);

/* Ends everything early, sweeps and resolving too, for good. */
void load_abort(struct load *l);

/*
 * Waits for the threads, at most until the load's deadline, one attempt's
 * timeout and a margin have passed.  Fails with the history's error when the
 * history could not be written: that ended the load early.
 */
int load_join(struct load *l, struct error *err);

struct load_sweep_result {
    uint64_t read, missed; /* objects that answered, that did not in time */
};

/* Reads all objects of the workload, each until it answers or the deadline. */
int load_sweep(struct load *l, int64_t deadline_ns,
               struct load_sweep_result *ret, struct error *err);

/* Reads from each node in turn, until load_serving_nodes() has all of them or
 * one refuses. A thin load may not show that before the first fault. */
int load_survey(struct load *l, struct error *err);

struct load_answer {
    struct attempt_result result; /* of the last attempt */
    unsigned node;                /* that it asked */
    int64_t took_ns;              /* all attempts together */
};

/*
 * One operation that no workload made, also while clients are at work; recorded
 * like theirs, and left to the resolver like theirs.  'node' -1: asked where
 * clients ask, and again until it is answered or they would give up; else that
 * node once.  *ret is valid until the next call.
 */
int load_ask(struct load *l, const struct operation *op, int node,
             struct load_answer *ret, struct error *err);

/* Replaces the client of load_ask() by one without kept connections. */
int load_reconnect(struct load *l, struct error *err);

struct load_request {
    const struct workload_step *step;
    unsigned client;
    unsigned node; /* of the first attempt */
    int64_t
        until_ns; /* refused attempts are retried at other nodes until then */
    bool persistent; /* a read is also retried after a timeout */
};

/*
 * Delivers one step of the workload as that client, while no client thread
 * runs, and tells the workload the result. *ret is valid until the next call.
 */
int load_send(struct load *l, const struct load_request *request,
              struct load_answer *ret, struct error *err);

/*
 * One attempt of a read at one node, while no client thread runs. Any thread
 * may call it with a client of its own. A drain is repeated until it is empty.
 */
int load_read(struct load *l, unsigned client, const struct operation *op,
              unsigned node, enum event_kind *ret, struct error *err);

/* The error with which a system at its storage quota refuses writes. */
#define LOAD_NO_SPACE "no_space"

enum load_probed {
    PROBE_WROTE,
    PROBE_FAILED,
    PROBE_DECLINED,  /* by design: a CAS mismatch, a full table */
    PROBE_NO_WRITES, /* none succeeded before, or is due: nothing was sent */
};

#define LOAD_RATE_LIMITED 429 /* the HTTP status */

/* Returns how many attempts have met a rate limit so far. */
uint64_t load_count_rate_limited(const struct load *l);

/* One attempt of a new write at one node, while no client thread runs. */
int load_probe(struct load *l, unsigned node, enum load_probed *ret,
               struct error *err);

/*
 * Returns the nodes, a bit each, that have served writes (or linearizable
 * reads) side by side. 0: the system was not seen to do that.
 */
unsigned load_serving_nodes(struct load *l, bool writes);

struct load_resolve_result {
    uint64_t resolved;
    uint64_t unresolved;     /* still open: window over, or no answer in time */
    uint64_t outside_window; /* of those: the system has forgotten their ids */
};

/*
 * Retries what is open, with the same operation ids, in rounds.  While the
 * system's memory of ids is full it also makes room there, a step a round.
 * Each round that resolves an operation renews the time until the deadline.
 */
int load_resolve(struct load *l, int64_t deadline_ns,
                 struct load_resolve_result *ret, struct error *err);

void load_stats(struct load *l, struct load_stats *ret);
int load_primary(struct load *l);

/* Returns how much of what an eventually consistent system has acknowledged is
 * missing from its last reads (backlog.h). */
int64_t load_backlog(struct load *l);

/*
 * From when an operation of the window was to be sent ('rate') to its recorded
 * answer: what made clients wait counts, too.  0: there was none.
 */
int64_t load_latency_ns(struct load *l, unsigned percent);

/* Appends each function's share of the operations that clients began. */
void load_describe_mix(struct load *l, struct buf *out);

/* Whether the history could not be written; load_join() says why. */
bool load_failed(struct load *l);

#endif
