/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The nemesis applies the faults of a plan, proves each, and undoes each.
 *
 *   nemesis_new -> start ......... (plan done | stop) -> heal_all -> free
 *                    |  due: resolve targets, journal the undo, inject, prove
 *                    |  over: prove again, heal, prove healed, journal done
 *
 * Each step is recorded in the history and in faults.jsonl.  A fault whose
 * effect was not confirmed at both ends does not count as coverage; one whose
 * heal is not proven is healed again every second, keeps its share of the
 * budget meanwhile, and makes the run dirty if heal_all cannot prove it.
 *
 * The leases of the guests' own timers are renewed while a fault is in force,
 * and while its heal is not proven.  One that ran out nevertheless is recorded
 * (stage "self_healed") and is no coverage.
 *
 * A fault that is due waits for its targets (a primary, room in the budgets) as
 * long as its entry says, or up to NEMESIS_TARGET_WAIT_NS.  Then it is skipped
 * and the reason recorded. A node under one fault is no target of another,
 * unless the plan says that the two may share it.
 *
 * Faults in force are proven before another reboots its nodes, and again when
 * they are up; one that is gone is injected anew.  What counts is the time
 * between two proofs that hold with no reboot between them ("proven_ms").
 *
 * Events reach the nemesis from trigger sources (nemesis/fault/source.h): it
 * knows no workload, only the names in the plan.
 *
 * Threads: a scheduler, one for each step that runs, and one per node for its
 * status.  They alone use world->remotes between start and stop.  current,
 * summary and note_*: any thread.  All else: the owner's.
 */
#ifndef ORDEAL_NEMESIS_NEMESIS_H
#define ORDEAL_NEMESIS_NEMESIS_H

#include "base/faults/fault-log.h"
#include "base/history.h"
#include "nemesis/journal.h"
#include "nemesis/plan/schedule.h"

#define NEMESIS_TARGET_WAIT_NS (5 * NS_PER_S)
/* A guest heals itself this long after it last heard of its driver. */
#define NEMESIS_LEASE_NS (60 * NS_PER_S)
#define NEMESIS_RENEW_NS (NEMESIS_LEASE_NS / 3)
/* The gaps of a plan leave time for a quicker restart. */
#define NEMESIS_SLOW_RESTART_NS (2 * NS_PER_S)
#define NEMESIS_CURRENT_MAX 256

struct nemesis;

/* All borrowed for the life of the nemesis. */
struct nemesis_options {
    const struct fault_world *world;
    const struct plan *plan;
    struct journal *journal;
    struct history_writer *history; /* NULL: none */
    struct fault_log *faults;       /* faults.jsonl; NULL: none */
    uint64_t ids_used;              /* faults by hand get the ids above it */
    /* The window opens with nemesis_open_window(). Until then only triggers on
     * the first start fire. */
    bool early;
    /* The plan waits for a slow restart, up to so long; 0: it does not. */
    int64_t await_restarts_ns;
    /* The plan also waits while this is true before a fault. 'at_once' is set
     * after a step of an upgrade. It is called without a lock. NULL: it does
     * not wait. */
    bool (*is_recovering)(void *ctx, bool at_once);
    bool has_workers; /* a client's response does not show that all is back */
    /* Returns the time that the host has withheld from the system so far. It
     * extends the wait for a restart, by up to 'extension_ns'. NULL: none. */
    int64_t (*lost_ns)(void *ctx);
    int64_t extension_ns;
    /* The rest of the plan moves forward once this is true after a fault.
     * 'first' is set in the first call after each heal. It is called without a
     * lock. NULL: the plan keeps its gaps. */
    bool (*has_evidence)(void *ctx, bool first);
    /* For the trigger "evidence". The first returns whether the clients have
     * read and written since the last call with 'first', and as much as they
     * usually do in 'worth_ns'. The second returns whether the events are
     * wanted now. Both are quick. NULL: the events do not come. */
    bool (*has_served)(void *ctx, bool first, int64_t worth_ns);
    bool (*may_hurry)(void *ctx);
    void *recovering_ctx; /* of all these */
    const json_t
        *skipped_points; /* names or operations of crash points; or NULL */
    /* What came of a fault of the plan, for people, as soon as that is known:
     * "7 kill n2 (primary): confirmed".  One thread at a time.  NULL: none. */
    void (*marked)(void *ctx, const char *text);
    /* After each step of a fault is recorded.  NULL. */
    void (*stepped)(void *ctx, enum fault_stage stage);
    void *ctx;
};

struct nemesis_summary {
    unsigned planned, skipped, injected;
    /* Of those injected or tried, the result of both proofs of effect. */
    unsigned confirmed, mismatch, inconclusive;
    unsigned primary_hits; /* confirmed, and a target was primary */
    unsigned under_way;    /* injected, heal not proven yet */
    unsigned self_healed;  /* ended by a guest's own timer */
    bool journal_failed;   /* a write failed: no more faults were injected */
    bool record_failed;    /* the same of history or faults.jsonl */

    int64_t slow_restart_ns; /* the longest; 0: none was slow */
    int64_t postponed_ns;    /* restarts have extended the window by so much */
    int64_t advanced_ns;     /* evidence has shortened it by so much */
    /* When a fault last began or ended, and when the next is due. */
    int64_t changed_ns, next_ns;
};

/*
 * Whether every fault of the plan can work on these nodes: ERROR_ENVIRONMENT
 * names the first that cannot.
 */
int nemesis_check(const struct fault_world *w, const struct plan *plan,
                  struct error *err);

struct nemesis *nemesis_new(const struct nemesis_options *options);

/* Heals nothing: stop and heal_all come first.  NULL is fine. */
void nemesis_free(struct nemesis *n);

/* The window begins now. */
int nemesis_start(struct nemesis *n, struct error *err);
void nemesis_open_window(struct nemesis *n); /* after an early start */

/* The same in the caller's thread, until the plan is done (tests). */
void nemesis_run(struct nemesis *n);

/* Something happened; sets off what waits for it.  Quick, never blocks long. */
void nemesis_note_event(struct nemesis *n, const struct trigger_event *e);
/* The same of an event of the history (attempts only; others are ignored). */
void nemesis_note_history(struct nemesis *n, const struct event *e);
void nemesis_note_log(struct nemesis *n, unsigned node, const char *line);

/*
 * No more faults; those under way go through their end once, except those that
 * last to the end.  Returns when the threads have ended; without a start it
 * returns at once.
 */
void nemesis_stop(struct nemesis *n);

/* No more steps, neither begin nor end, until nemesis_stop(): nodes stand
 * still.  One that has begun goes on. */
void nemesis_hold(struct nemesis *n);

/*
 * Heals what is still under way and proves it, again and again until the
 * absolute deadline (an attempt that has begun is finished).  -1 names a fault
 * whose heal is not proven: the run is dirty.  After nemesis_stop().
 */
int nemesis_heal_all(struct nemesis *n, int64_t deadline_ns, struct error *err);

/*
 * Before nemesis_heal_all(): chooses the majority that needs the fewest heals
 * to be unharmed and connected, also with the clients, and heals only those
 * faults. *ret is that majority, or all nodes if no fault is left.  The leases
 * of the other faults last NEMESIS_LEASE_NS from now.
 */
int nemesis_heal_majority(struct nemesis *n, int64_t deadline_ns, node_set *ret,
                          struct error *err);

/* After nemesis_stop(): -1 names an essential fault that was never injected;
 * with 'all', any required one. */
int nemesis_check_required(const struct nemesis *n, bool all,
                           struct error *err);
/* The same for the first fault whose inject failed, required or not. */
int nemesis_check_injected(const struct nemesis *n, struct error *err);
/* The same for the first that failed or was skipped on a starved host. */
int nemesis_check_starved(const struct nemesis *n, struct error *err);

/* After nemesis_stop(): returns {"points", "episodes"} as crash-points.json has
 * them (docs/dev/FORMATS.md), or NULL if the plan has no crash walk. */
json_t *nemesis_walk_result(const struct nemesis *n);

/* "7 kill n2 (primary)" with the number in the plan; "" when nothing is under
 * way. */
void nemesis_current(struct nemesis *n, char ret[static NEMESIS_CURRENT_MAX]);

void nemesis_summary(struct nemesis *n, struct nemesis_summary *ret);
json_t *nemesis_summary_to_json(const struct nemesis_summary *s);

/*
 * By hand, instead of start: each call returns when its steps have ended, and
 * answers {"id","fault","nodes","primary","result","evidence"}.
 * The plan is empty, has the cluster's nodes, and bounds how many may be in
 * force.  'params' is borrowed.  NULL and err: it did not come about.
 */
json_t *nemesis_hand_inject(struct nemesis *n, const char *fault,
                            const char *target, json_t *params,
                            struct error *err);
/* "result": whether the heal is proven; "effect", "proven_ms": of its time.
 * One that is healed already is healed once more. */
json_t *nemesis_hand_heal(struct nemesis *n, uint64_t id, struct error *err);
/* All in force: "id", "fault", "nodes", "primary", "seconds", "effect" as it
 * was seen last, "links" that it cuts or bends: "n1>n2". */
json_t *nemesis_hand_in_force(const struct nemesis *n);
/* The same, each looked at now. */
json_t *nemesis_hand_facts(struct nemesis *n);
/*
 * A schedule with what was done by hand between these moments of the world's
 * clock, counted from the first: new reference.
 */
json_t *nemesis_hand_schedule(const struct nemesis *n, int64_t from_ns,
                              int64_t to_ns);
/* From now on its events go to this history. */
void nemesis_hand_record_to(struct nemesis *n, struct history_writer *history);
/* Renews leases; to be called every few seconds. */
void nemesis_hand_tend(struct nemesis *n);

/* What recovery found of a journal. */
struct nemesis_recovery {
    unsigned pending;    /* records that were not done */
    unsigned undone;     /* of these */
    unsigned proven;     /* of the undone: the heal is proven, too */
    unsigned unprovable; /* their makers died with the driver, with the harm */
    /* {"id","fault","nodes","undone","result","evidence","error"} of each;
     * "ended" where what was harmed is gone. */
    json_t *faults;
};
void nemesis_recovery_release(struct nemesis_recovery *r);

/*
 * Undoes what the journal of a dead driver has pending, latest first, proves
 * the heal, and marks it done.  One that fails does not keep the others from
 * being undone; -1 names the first that is not undone or not proven, which
 * stays pending.  Refused while that driver lives.  No journal: nothing to do.
 * *ret is filled also on failure; release it.
 */
int nemesis_recover(const char *journal_path, const struct fault_world *w,
                    struct nemesis_recovery *ret, struct error *err);

#endif
