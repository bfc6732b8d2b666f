/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the client loop share. */
#ifndef ORDEAL_HARNESS_LOAD_LOAD_INTERNAL_H
#define ORDEAL_HARNESS_LOAD_LOAD_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/program/remembers.h"
#include "harness/load/backlog.h"
#include "harness/load/burst.h"
#include "harness/load/endpoints.h"
#include "harness/load/latency.h"
#include "harness/load/load.h"
#include "harness/load/misreads.h"
#include "harness/load/mix.h"
#include "harness/load/spread.h"
#include "harness/load/throttle.h"

/* Operations whose attempts are counted on when they are sent again. */
#define LOAD_COUNTED_MAX 1024

struct load_counted {
    struct id128 id;
    uint32_t attempts;
};

/* Where an operation's deduplication window began, in each unit. */
struct window_mark {
    int64_t memory; /* systems/memory.h */
    int64_t time_ns;
    uint64_t mutations, client_mutations;
};

enum kept_kind { KEPT_RECENT, KEPT_OLD, KEPT_REUSED, KEPT_KINDS };

/* An acknowledged mutation whose key a client will send again. */
struct kept {
    bool used;
    struct arena arena;
    struct operation op;
    struct fields result;
    struct window_mark mark;
    uint64_t epoch;   /* of heals and failovers, when it was last sent */
    node_set pending; /* nodes that have not answered it in this epoch */
    unsigned tries_left;
    int64_t next_ns;
};

#define LATE_SAMPLE_MAX 24

/* 'items' has each 2^n-th acknowledged mutation, and drops every other one when
 * it is full. It can miss a rare function, so 'firsts' has some of each. */
struct late_sample {
    struct late_sampled {
        struct operation op;
        struct window_mark mark;
        struct load_client *by;
    } items[LATE_SAMPLE_MAX], firsts[LATE_SAMPLE_MAX];
    unsigned count, first_count, halvings;
    uint64_t offered;
    struct arena arena;
};

#define LAST_KEYS_MAX 8

struct key_list {
    int64_t keys[LAST_KEYS_MAX]; /* the newest comes last */
    unsigned count;
};

struct last_keys {
    struct key_list written;
    struct key_list due; /* of those at the last power cut, not yet read */
    uint64_t power_cuts; /* that clients have noticed */
};

struct repeat_counts {
    _Atomic unsigned answered, unanswered;
};

/* What an operation does to its client's lock (expiry.c). */
struct lock_timing {
    int64_t ttl_ns; /* of a grant or a renewal */
    bool unlocks;
    int64_t expiry_ns; /* of the lock that it renews or releases */
    /* The start of its first attempt that may have had an effect, and the
     * faults that had ended by then. */
    int64_t sent_ns;
    uint64_t faults_ended;
    unsigned refusals; /* in a row, without a fault */
};

struct load_client {
    struct load *load;
    unsigned index;
    uint32_t process;
    unsigned turn; /* a reader's next node */
    int home;      /* the node of a sticky client; -1: none yet */
    struct client *client;
    struct arena arena;
    struct rng rng;
    int64_t last_ns, spaced_ns; /* when the last operation was due, and was
                                   spaced */
    int64_t due_ns;    /* when the operation under way was to be sent */
    uint64_t round;    /* of the burst that it belongs to, or 0 */
    int64_t expiry_ns; /* its lock cannot expire before */
    /* When the holder of a "lock" must release it at the latest. INT64_MAX:
     * after its work; 0: it is not such a holder. */
    int64_t release_ns;
    pthread_t thread;
    bool running;
    struct load_counted counted[LOAD_COUNTED_MAX];

    unsigned number;    /* by which the system knows the client */
    uint64_t mutations; /* that it has begun */
    bool stray;         /* an attempt without a response may still arrive */
    struct load_client *twin; /* its second connection, or NULL */
    struct kept kept[KEPT_KINDS];
};

/* An operation that was given up: owns a copy. */
struct load_open {
    struct arena arena;
    struct operation op;
    unsigned client;
    struct window_mark mark;
    struct lock_timing timing;
};

struct load {
    struct load_options o;
    node_set nodes; /* that get operations */
    _Atomic int64_t deadline_ns;
    _Atomic double rate;
    _Atomic bool cancelled, aborted, failed;
    _Atomic uint32_t changes; /* of these four; waiting clients sleep on it */
    _Atomic uint32_t process_next;
    _Atomic int primary;
    struct memory *memory; /* how long the system remembers ids */
    _Atomic uint64_t attempts[EVENT_KIND_COUNT];
    _Atomic uint64_t operations, writes, refused, retries, duplicates, given_up,
        resolved, open_dropped, leader_changes, term;
    _Atomic unsigned open_count;
    struct burst burst;
    struct throttle *throttle; /* or NULL */
    _Atomic uint64_t throttled;
    _Atomic uint64_t rate_limited;                         /* attempts */
    _Atomic uint64_t strained, calm_served, calm_strained; /* governor.h */
    _Atomic int64_t calm_served_ns;
    struct spread readers, writers;
    struct exchange *exchange; /* sees each attempt, or NULL */
    struct endpoints endpoints;
    atomic_bool wrote;         /* any write has succeeded */
    atomic_bool wrote_by_hand; /* the workload has not seen each mutation */
    struct latency latency;    /* of recorded answers in the window */
    _Atomic int64_t median_ns; /* running estimate, of answered attempts */

    struct remembers remembers; /* zero: only 'memory' limits the window */
    int64_t began_ns;
    unsigned writer_count;      /* the first clients; the others only read */
    _Atomic uint64_t mutations; /* that clients have begun */
    _Atomic unsigned waiting;   /* clients, in late_step() */
    _Atomic int64_t hung_up_ns, stalled_ns;
    struct repeat_counts repeats[251]; /* by the hash of a function */
    _Atomic unsigned failures[251]; /* by the hash of a function and an error */

    pthread_mutex_t workload_lock; /* next, done */
    pthread_mutex_t lock;          /* what follows, and the term's note */
    json_t *forbidden;             /* the errors that were noted, or NULL */
    struct error error;
    struct misreads misreads;
    struct mix mix;
    struct backlog backlog;
    struct last_keys last_keys;
    struct late_sample sample;
    struct late_sampled
        stuck; /* was in progress at a deadline, if it has 'by' */
    struct load_open *open[LOAD_OPEN_MAX];

    /* Of the sweep under way; the cursor under workload_lock. */
    struct {
        int64_t deadline_ns;
        unsigned cursor;
        _Atomic uint64_t read, missed;
    } sweep;

    int64_t fill_until_ns;

    /* One more than o.client_count: the last is setup's. */
    struct load_client *clients;
};

/* One operation on its way to an ending. */
struct delivery {
    struct load_client *by;
    const struct operation *op;
    enum route route;
    int64_t until_ns;
    int64_t timeout_ns; /* of an attempt; 0: the load's */
    struct window_mark mark;
    unsigned node;
    bool pinned;           /* the first attempt goes to 'node' */
    bool sticky;           /* so do the others, while a fault is active */
    bool patient;          /* an attempt under a fault waits for its end */
    bool windowed;         /* ends with the load's window */
    bool doubt;            /* some attempt was unknown */
    bool gives_back, once; /* struct workload_step */
    struct lock_timing timing;
    bool discounted; /* a response was recorded as indeterminate */
    /* It is the resolver's, which makes room in the system's memory, and comes
     * back later to a key that is in progress. */
    bool makes_room;
    bool last;    /* no retry can resolve the doubt, or none is safe */
    bool repeats; /* another attempt may have executed it */
    bool bursts;  /* it belongs to a round of a burst */
    bool races, hangs_up;
    bool repeat_due; /* it is sent again after its acknowledgement */
    bool read_due;   /* it failed, and its key is read at once */
    /* Its key is reused, and this first result is expected; or NULL. */
    const struct fields *replays;
    struct attempt_result result;
    uint64_t end_event; /* of 'result' in the history */
};

static inline bool
load_faults_active(const struct load *l)
{
    return l->o.faults != NULL && l->o.faults->active != 0;
}

static inline uint64_t
load_faults_ended(const struct load *l)
{
    return l->o.faults == NULL ? 0 : l->o.faults->ended;
}

static inline int64_t
load_longest_fault_ns(const struct load *l)
{
    return l->o.faults == NULL ? 0 : l->o.faults->longest_ns;
}

static inline bool
load_is_drain(const struct load *l, const struct operation *op)
{
    return l->o.workload->own == NULL && strcmp(op->function, "drain") == 0;
}

static inline bool
load_is_in_progress(const struct attempt_result *r)
{
    return r->kind == EVENT_FAIL && r->error != NULL &&
           strcmp(r->error, REMEMBERS_IN_PROGRESS) == 0;
}

/* Returns whether the last attempt may have met an overloaded system. */
static inline bool
load_is_strained(const struct delivery *p)
{
    const struct attempt_result *r = &p->result;

    return r->http_status == LOAD_RATE_LIMITED || r->http_status == 503 ||
           r->memory_full ||
           (r->kind == EVENT_UNKNOWN && !p->hangs_up && !r->duplicate);
}

enum ending {
    ENDING_RECORDED,
    ENDING_REFUSED, /* every attempt failed, or it cannot happen */
    ENDING_OPEN,
};

/* ---- load.c ---- */

int64_t load_now(struct load *l);
bool load_halted(struct load *l);
bool load_over(struct load *l);
void load_wake_clients(struct load *l);
void load_sleep(struct load *l, uint32_t changes, int64_t until_ns);
void load_wait_until(struct load *l, int64_t until_ns);
void load_keep_silent(struct load *l);
int load_append(struct load *l, struct event *e, enum history_append_mode mode);
int load_check(struct load *l, struct error *err);
uint32_t load_fresh_process(struct load *l);
int load_spawn(struct load *l, void *(*main)(void *), struct error *err);
int load_reap(struct load *l, int64_t last_ns, struct error *err);

/* ---- route.c ---- */

void load_see_term(struct load *l, unsigned node,
                   const struct attempt_result *r);
void load_believe(struct load *l, unsigned node,
                  const struct attempt_result *r);
unsigned load_first_node(struct load_client *c, enum route route);
unsigned load_next_node(struct load *l, unsigned node);
void load_route_sticky(struct delivery *p);
bool load_sticks(const struct delivery *p);

/* ---- attempt.c ---- */

uint32_t load_attempt_number(struct load_client *c, struct id128 id);
int64_t load_short_timeout_ns(struct load *l);
bool load_wrote(const struct load *l, const struct operation *op,
                const struct attempt_result *r);
/* Returns whether its response shows which nodes serve side by side. */
bool load_counts_in_spread(const struct load *l, const struct operation *op);
/* Returns whether an 'ok' says that nothing changed, as a CAS mismatch does. */
bool load_declined(const struct delivery *p);
int load_attempt(struct delivery *p);

/* ---- deliver.c ---- */

bool load_cannot_happen(const struct attempt_result *r);
int64_t load_backoff(struct load_client *c, unsigned round);
enum ending load_deliver(struct delivery *p);
void load_tell_workload(struct load *l, unsigned client,
                        const struct operation *op,
                        const struct attempt_result *r);
void load_retire_in_doubt(struct delivery *p);

/* ---- resolve.c ---- */

/* Records that the mutation stays indeterminate, through no fault of the
 * system. */
void load_note_unresolvable(struct load *l, const struct operation *op);
struct operation load_copy_operation(struct arena *a,
                                     const struct operation *op);
void load_open_free(struct load_open *o);
void load_give_up(struct delivery *p);
struct load_open *load_open_take_due(struct load *l, unsigned client);
bool load_reopen(struct load_client *c, struct load_open *o, int64_t until_ns,
                 bool *ret_full);

/* ---- client-thread.c ---- */

int64_t load_interval_ns(struct load *l);
/* Gives the client its place within the interval that begins now. */
void load_stagger(struct load_client *c, int64_t now_ns);
void load_leave(struct load_client *c);
void *load_client_main(void *ctx);

/* ---- ask.c ---- */

struct delivery load_single(struct load_client *c, const struct operation *op,
                            unsigned node);

/* ---- probe.c ---- */

/* Returns whether a failure, such as a declared conflict, is the response of a
 * working service. */
bool load_is_about_operation(const struct attempt_result *r);
/* Sends a step of client 0 once, as load_probe() does. With 'refusable', a
 * failure that is about the operation itself counts as declined. */
int load_probe_step(struct load *l, const struct workload_step *step,
                    bool refusable, unsigned node, enum load_probed *ret,
                    struct error *err);

/* ---- expiry.c ---- */

/* Call it once for each step, before its first attempt. */
void expiry_begin(struct delivery *p, const struct workload_step *step);
void expiry_sending(struct delivery *p);
/* Returns the outcome with which the attempt is recorded. */
enum event_kind expiry_outcome(struct delivery *p);
/* Returns whether the system seems to replay a refusal under the key. */
bool expiry_is_refused(const struct delivery *p);

/* ---- exchange.c ---- */

void exchange_observe(struct exchange *x, const struct delivery *p);

/* ---- window.c ---- */

/* Returns whether the system deduplicates the operation. */
bool window_covers(const struct load *l, const struct operation *op);
/* Call it once for each operation, before its first attempt. */
struct window_mark window_open(struct load_client *c,
                               const struct operation *op);
/* A retry that is sent now is safe. */
bool window_holds(const struct load_client *c, const struct window_mark *m);
/* It is, but not for much longer. */
bool window_fades(const struct load_client *c, const struct window_mark *m);
/* The client's next mutation ends the window. */
bool window_closes_next(const struct load_client *c,
                        const struct window_mark *m);
/* A fault can delay a request beyond the window. */
bool window_is_short(struct load *l);
/* It can, and one is active. */
bool window_is_at_risk(struct load *l);

/* ---- provoke.c ---- */

bool provoke_is_on(const struct load *l);
bool provoke_applies(struct load *l, const struct operation *op);
/* Returns whether it sent the operation under an earlier one's key. */
bool provoke_reuse(struct delivery *p);
/* Stands in for load_attempt(), and may make two attempts. */
int provoke_first_attempt(struct delivery *p);
/* Adjusts the result of a provoked attempt, before it is recorded. */
void provoke_interpret(struct delivery *p);
void provoke_after_write(struct delivery *p);

enum repeat_outcome { REPEAT_UNANSWERED, REPEAT_IN_PROGRESS, REPEAT_ANSWERED };

/* Sends an acknowledged mutation once more. */
enum repeat_outcome provoke_repeat(struct load_client *c,
                                   const struct operation *op, unsigned node);

/* ---- late-retries.c ---- */

void kept_store(struct kept *k, const struct delivery *p);
/* Offers an acknowledged write to be kept. */
void late_keep(const struct delivery *p);
/* Reads the operation's key once. Returns whether that succeeded. */
bool late_read_key(struct load_client *c, const struct operation *op,
                   unsigned node);
/* Reads the key of a write that only a retry got acknowledged. If its effect is
 * missing, a read after the next fault would show only a lost write. Also reads
 * that of a failed write with 'read_due'. */
void late_read_back(const struct delivery *p);
/* Sends what is due. Returns true if the client must begin no operation yet. */
bool late_step(struct load_client *c);
/* Sends all kept mutations to each node, while no client thread runs. Returns
 * false if the key of one was still in progress at the deadline. */
bool late_finish(struct load *l, int64_t deadline_ns);

/* ---- last-keys.c ---- */

/* Call it after each operation of the window that got its response. */
void last_keys_step(const struct delivery *p);

#endif
