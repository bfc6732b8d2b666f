/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state that the parts of the nemesis share (nemesis/nemesis*.c only):
 *   nemesis.c           the scheduler, and the workers that run steps
 *   nemesis-triggers.c  events start and end faults
 *   nemesis-evidence.c  the events that say when a fault is done
 *   nemesis-walk.c      the crash walk
 *   nemesis-due.c       faults that are due and wait for their targets
 *   nemesis-aim.c       targets and budgets
 *   nemesis-steps.c     the steps of one fault, and which is next
 *   nemesis-reboot.c    faults on nodes that another fault reboots
 *   nemesis-end.c       heals after the window
 *   nemesis-record.c    the record, and what others see
 *   nemesis-operator.c  the interlock with the operator of a system
 *   nemesis-hand.c      faults by hand
 *
 * Locks: 'state' guards everything but what 'lock' guards, and is taken first.
 * Callers of the functions below hold it.  A step releases it while it waits
 * for a node or the journal, and so never delays another fault.
 */
#ifndef ORDEAL_NEMESIS_NEMESIS_INTERNAL_H
#define ORDEAL_NEMESIS_NEMESIS_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "nemesis/fault/others.h"
#include "nemesis/fault/view.h"
#include "nemesis/fault/watch.h"
#include "nemesis/nemesis.h"
#include "nemesis/net/message-log.h"
#include "systems/interlock.h"

#define NEMESIS_HEAL_RETRY_NS (1 * NS_PER_S)
#define NEMESIS_OPERATOR_POLL_NS (20 * NS_PER_MS)
#define NEMESIS_STATUS_COUNT 256 /* of a process */
/* Faults due at once; more wait in the plan. */
#define NEMESIS_PENDING_MAX 64
/* Faults whose heal is still being proven come on top of max_concurrent. */
#define NEMESIS_ACTIVE_MAX (2 * PLAN_CONCURRENT_MAX)
#define NEMESIS_NOT_OPEN_NS (INT64_MAX / 2) /* start_ns before the window */
#define NEMESIS_CAUSE_MAX 160

struct nemesis_chain;

/* How far a trigger has come in its chain of events. */
struct nemesis_cursor {
    struct nemesis_chain *chain;
    unsigned link;
    uint64_t seen;                    /* events of that link */
    int64_t from_ns;                  /* earlier events do not count */
    node_set previous;                /* the nodes of the last event */
    char captured[NEMESIS_CAUSE_MAX]; /* a word of an earlier log line */
    char file[NEMESIS_CAUSE_MAX];     /* of the last event that had one */
};

/* A call that a trigger source holds; guarded by 'lock'. */
struct nemesis_hold {
    struct trigger_call call;
    unsigned users; /* faults that still need it */
    bool killed;
    int64_t until_ns;
    char function[NEMESIS_CAUSE_MAX]; /* or "" */
};

/* A fault that is due, or will be in a moment. */
struct nemesis_pending {
    const struct plan_entry *entry;
    int64_t due_ns;
    int64_t try_ns;     /* the next look at the nodes */
    int64_t asked_ns;   /* when that was requested; 0: it has arrived */
    int64_t blocked_ns; /* when it last waited for other faults to end */
    node_set event_nodes;
    struct nemesis_hold *hold;
    char cause[NEMESIS_CAUSE_MAX];
};

/* One fault from the choice of its targets to the proof that it is healed. */
struct nemesis_active {
    const struct plan_entry *entry;
    struct fault fault;
    json_t *undo;
    node_set hosts;                  /* the nodes inside which it acts */
    char held_at[NEMESIS_CAUSE_MAX]; /* the hold's function */
    bool keeps_hold;                 /* until its heal */
    struct nemesis_hold *hold;
    bool primary; /* the primary was hit */
    /* Of its targets when it began, joined by ", "; "": none. */
    char roles[NEMESIS_CAUSE_MAX], shards[NEMESIS_CAUSE_MAX];
    bool busy;     /* a step runs, and owns 'fault' */
    bool changing; /* that step injects or heals */

    bool begun;    /* its undo is in the journal */
    bool injected; /* inject said so */
    bool starved;  /* the host withheld most of the time of its inject */
    bool ending;   /* the proof before the heal is taken */
    bool healed;   /* heal said so, and the proof of that runs */
    bool gone;     /* healed and proven, or skipped */

    bool forced;        /* it gets one attempt to heal now, whatever is due */
    bool interrupted;   /* a reboot may have erased it; to be proven again */
    bool settled;       /* 'last' also serves as the proof before the heal */
    bool self_healed;   /* recorded */
    char unhealed[320]; /* the error of its last heal, or of that one's proof */
    enum proof effect, last;
    enum proof heal;   /* of its last heal; a mismatch if that one failed */
    int64_t start_ns;  /* when it was due to start */
    int64_t inject_ns; /* when its inject began */
    int64_t due_ns;    /* heal, or try again to; INT64_MAX: not scheduled */
    int64_t heal_ns;   /* when its first heal began; 0: not yet */
    int64_t lead_ns;   /* the proof before the heal starts so much earlier */
    int64_t renew_ns;  /* the lease; INT64_MAX: never */
    bool renewing;
    /* Since when its effect is proven, 0: it is not; and for how long before
     * that, between two proofs each time. */
    int64_t proven_since_ns, proven_ns;

    /* Guarded by 'lock': its "until", and when that ends it (0: not yet). */
    struct nemesis_cursor until;
    int64_t until_ns;
};

/* The entries of one "on", in the order in which they start. */
struct nemesis_trigger {
    struct nemesis_cursor cursor;
    size_t *entries; /* indices in the plan */
    size_t entry_count, fired;
    char file[NEMESIS_CAUSE_MAX]; /* at which its last fault began, or "" */
};

/* A worker has remotes of its own, and keeps them for its next fault. */
struct nemesis_worker {
    struct nemesis *nemesis;
    struct nemesis_active *active; /* NULL: idle */
    struct fault_world world;
    struct remote remotes[NODE_COUNT_MAX];
};

/* What became of an entry of the plan. */
/* A moment, and the time that the host had withheld until then. */
struct nemesis_lap {
    int64_t at_ns, lost_ns;
};

struct nemesis_outcome {
    bool injected;
    bool failed; /* its inject ran, and returned an error */
    bool starved;
    char *why_not;
};

/* The wait for an event of "evidence". */
struct nemesis_evidence {
    uint64_t changes; /* of the nemesis, when it began */
    int64_t since_ns; /* clients' operations count from then on; 0: not yet */
    int64_t look_ns;  /* the next look is not earlier */
};

struct nemesis {
    struct nemesis_options options;
    struct fault_world world; /* the owner's, with 'others' and 'view' */
    struct others others;
    struct watch *watch;          /* of the system's events; NULL: none */
    struct message_log *messages; /* or NULL */
    bool threaded;                /* the scheduler has a thread */
    bool parallel;                /* steps run in threads of their own */
    pthread_t thread;
    atomic_bool stopping, held;
    atomic_bool armed;             /* the window is open */
    _Atomic uint64_t acknowledged; /* attempts of clients */
    int64_t start_ns;
    struct nemesis_chain **chains; /* the distinct triggers */
    size_t chain_count;
    void **shared; /* for each of trigger_sources() */

    pthread_mutex_t state;
    char why[NEMESIS_CAUSE_MAX]; /* why the last fault could not begin */
    struct rng rng;
    uint64_t changes; /* injections and heals so far */
    size_t next;      /* in the plan, of those with a moment */
    struct nemesis_outcome *outcomes;
    size_t entry_count; /* the plan has so many; 0 in interactive use */
    struct nemesis_pending pending[NEMESIS_PENDING_MAX];
    unsigned pending_count;
    /* In the order of their start.  Changes need 'lock', too. */
    struct nemesis_active *active[NEMESIS_ACTIVE_MAX];
    unsigned active_count;
    struct nemesis_worker workers[NEMESIS_ACTIVE_MAX];
    bool restarting_machine; /* the last restart includes the boot of a VM */
    node_set restarting;
    int64_t restarting_since_ns;
    int64_t restarting_due_ns; /* when the fault of that restart was due */
    bool has_stepped;          /* a node has changed its release */
    /* options.lost_ns() in the last turn, and before the restart that began at
     * 'lost_since_ns'. */
    int64_t lost_ns, lost_before_ns, lost_since_ns;
    struct nemesis_lap began;   /* the plan */
    int64_t heal_due_ns;        /* of the last fault, by the plan */
    int64_t healed_ns;          /* when that heal was proven */
    atomic_bool awaits_workers; /* triggers on requests do not listen */
    int64_t workers_look_ns;    /* the next look at them */
    bool recovering;            /* the plan waits for service */
    int64_t served_for_ns;      /* the due time of a fault that need not wait */
    int64_t look_ns;       /* the next look at the service is not earlier */
    uint64_t calm_changes; /* 'changes' when the current gap began */
    int64_t calm_look_ns;  /* the next look at that gap's evidence */
    struct nemesis_evidence evidence;
    node_set returned;              /* from the latest outage */
    node_set suspect;               /* durable state broken, not proven whole */
    uint64_t floor[NODE_COUNT_MAX]; /* of a suspect: proven at this commit */
    node_set healed;                /* suspects whose fault is healed */
    /* By hand: entries and undo records of all, in order. */
    struct plan_entry **hand;
    json_t **hand_records;
    size_t hand_count;
    char hand_error[ERROR_TEXT_MAX]; /* why the last did not begin */

    pthread_mutex_t lock;
    pthread_cond_t wake;
    bool woken;
    struct nemesis_summary summary;
    char current[NEMESIS_CURRENT_MAX];
    struct nemesis_trigger *triggers;
    unsigned trigger_count;
    struct nemesis_walk *walk; /* NULL: no crash points or episodes */
    /* What triggers started, until the scheduler takes it. */
    struct nemesis_pending shots[NEMESIS_PENDING_MAX];
    unsigned shot_count;
    uint64_t shots_lost; /* events that came when shots[] was full */
};

typedef void nemesis_step_fn(struct nemesis *n, struct nemesis_active *a);

static inline int64_t
nemesis_min(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* ---- nemesis.c ---- */

int64_t nemesis_now_ns(const struct nemesis *n);
/* The scheduler takes another turn.  Needs no lock. */
void nemesis_wake(struct nemesis *n);
/* Releases 'state' until then, or until nemesis_wake(). */
void nemesis_wait(struct nemesis *n, int64_t until_ns);
/* Starts all steps that are due; returns when the next one is.  0: steps ran in
 * this thread, and may have freed others. */
int64_t nemesis_run_steps(struct nemesis *n);
/* Forgets the faults that are gone. */
void nemesis_sweep(struct nemesis *n);

/* ---- nemesis-pace.c ---- */

struct nemesis_lap nemesis_begin_lap(const struct nemesis *n);
/* Returns whether the host has withheld most of the time since then. */
bool nemesis_was_starved(const struct nemesis *n, struct nemesis_lap since);

/* Postpones the plan during a slow restart, and advances it on evidence.
 * Returns when to look again. */
int64_t nemesis_pace(struct nemesis *n);
/* Notes that a fault's heal begins. */
void nemesis_pace_heal(struct nemesis *n, const struct nemesis_active *a);
/* Notes how long the heal took that is now proven. */
void nemesis_pace_measure(struct nemesis *n, const struct nemesis_active *a);

/* Returns when the next timed fault is due, or a trigger begins to listen. */
int64_t nemesis_next_fault_ns(const struct nemesis *n);
/* Returns whether all nodes respond, and no request has failed for a moment. It
 * releases 'state' meanwhile. */
bool nemesis_has_recovered(struct nemesis *n);

/* ---- nemesis-evidence.c ---- */

/* Returns when to look again. */
int64_t nemesis_evidence_tick(struct nemesis *n);

/* ---- nemesis-triggers.c ---- */

/* Returns whether an event of that source could start a fault now. */
bool nemesis_triggers_await(struct nemesis *n, const struct trigger_source *s);
/* Returns whether the plan waits for other events than the ends of faults at
 * their effect. Needs no lock. */
bool nemesis_has_events(const struct nemesis *n);

void nemesis_triggers_init(struct nemesis *n);
void nemesis_triggers_release(struct nemesis *n);
int nemesis_triggers_arm(struct nemesis *n, struct error *err);
void nemesis_triggers_disarm(struct nemesis *n);
/* Whether a trigger of the plan has that source.  Needs no lock. */
bool nemesis_listens(const struct nemesis *n, const struct trigger_source *s);
/* Whether an event may still start a fault. */
bool nemesis_triggers_wait(struct nemesis *n);
/* From now on its "until" counts events. */
void nemesis_await_until(struct nemesis *n, struct nemesis_active *a);
/* A fault needs the held call no longer.  Clears *hold; NULL is fine. */
void nemesis_let_go(struct nemesis *n, struct nemesis_hold **hold, bool killed);
view_sink nemesis_note_status;

/* ---- nemesis-due.c ---- */

/* Starts, puts off or skips what is due; returns when to call it again. */
int64_t nemesis_due(struct nemesis *n);
bool nemesis_due_is_done(struct nemesis *n);
/* Whatever did not begin is skipped. */
void nemesis_skip_rest(struct nemesis *n);
/* The latest moment for a heal within the window. */
int64_t nemesis_last_heal_ns(const struct nemesis *n);

/* ---- nemesis-aim.c ---- */

/*
 * Resolves targets by the current view; NULL when it may begin, else why not
 * yet, until the next call.  'hurry': proofs of heals that alone keep it from
 * its nodes are asked to end.
 */
const char *nemesis_aim(struct nemesis *n, const struct nemesis_pending *p,
                        bool hurry, node_set *ret, bool *ret_primary);
/* The durable state of the targets is broken from now; healed, from now. */
void nemesis_aim_broken(struct nemesis *n, const struct nemesis_active *a);
void nemesis_aim_mended(struct nemesis *n, const struct nemesis_active *a);

/* ---- nemesis-steps.c ---- */

/* Makes it active, and takes p->hold.  NULL: it is skipped. */
struct nemesis_active *nemesis_admit(struct nemesis *n,
                                     struct nemesis_pending *p,
                                     node_set targets, bool primary);
/* Returns its next step and when that is due; NULL: it waits for others. */
nemesis_step_fn *nemesis_next_step(struct nemesis *n, struct nemesis_active *a,
                                   int64_t *ret_ns);
/* Takes a proof of effect: its interval begins or goes on. */
enum proof nemesis_prove(struct nemesis *n, struct nemesis_active *a,
                         enum fault_stage stage, int64_t due_ns);
/* Calls fault_inject(), fault_heal(), ... without 'state'. */
int nemesis_call(struct nemesis *n, struct nemesis_active *a,
                 int (*call)(struct fault *f, struct error *err),
                 struct error *err);
void nemesis_start_lease(struct nemesis *n, struct nemesis_active *a);

/* ---- nemesis-reboot.c ---- */

/* Whether a later fault reboots nodes inside which 'a' acts. */
bool nemesis_reboot_holds(const struct nemesis *n,
                          const struct nemesis_active *a);
/* Whether 'by' must wait until others have had their last proof. */
bool nemesis_reboot_waits(const struct nemesis *n,
                          const struct nemesis_active *by);
nemesis_step_fn nemesis_reboot_before, nemesis_reboot_after;
/* The heal of 'by' had to restart something that was not planned. */
void nemesis_restart_after(struct nemesis *n, const struct nemesis_active *by);

/* ---- nemesis-end.c ---- */

/* Runs steps until each fault that is 'forced' has had its attempt. */
void nemesis_end_forced(struct nemesis *n);

/* ---- nemesis-record.c ---- */

void nemesis_count(struct nemesis *n, unsigned *counter);
/* Something of ours is broken: no more faults.  Logged the first time. */
void nemesis_flag(struct nemesis *n, bool *flag, const struct error *err);
void nemesis_show(struct nemesis *n);
/* Fills a->roles and a->shards. */
void nemesis_name_parts(struct nemesis *n, struct nemesis_active *a);

/* What one line says; members that do not apply are zero. */
struct nemesis_step {
    const struct plan_entry *entry;
    enum fault_stage stage;
    const struct nemesis_active *active;
    enum fault_result result;
    const char *error;
    const char *cause; /* the event that set it off */
};
void nemesis_record(struct nemesis *n, const struct nemesis_step *s);
void nemesis_step(struct nemesis *n, const struct nemesis_active *a,
                  enum fault_stage stage, enum fault_result result,
                  const char *error);
void nemesis_skip(struct nemesis *n, const struct plan_entry *e,
                  const char *reason);
/* Tells people.  'a' NULL: it never began; 'reason' may be NULL. */
void nemesis_mark(struct nemesis *n, const struct plan_entry *e,
                  const struct nemesis_active *a, const char *what,
                  const char *reason);

/* ---- nemesis-walk.c ---- */

void nemesis_walk_init(struct nemesis *n);
void nemesis_walk_release(struct nemesis *n);
/* Starts the next episode if that is due. Returns when to call it again. */
int64_t nemesis_walk_tick(struct nemesis *n);
void nemesis_walk_step(struct nemesis *n, const struct nemesis_step *s);
/* Whether the trigger's remaining faults were only a reserve for the walk. */
bool nemesis_walk_is_spare(const struct nemesis *n,
                           const struct nemesis_trigger *t);
/* These two need 'lock' instead of 'state'. The first returns the crash point's
 * name if the call is to get a fault, and the second says which one it got. */
const char *nemesis_walk_offer(struct nemesis *n, const json_t *spec,
                               unsigned node, const char *call);
void nemesis_walk_claim(struct nemesis *n, unsigned node, const char *point,
                        const struct plan_entry *e);

/* ---- nemesis-operator.c ---- */

fault_survey_fn nemesis_survey; /* takes 'state' itself */
/* Releases 'state' until the current intervention has ended. */
void nemesis_await_operator(struct nemesis *n);
/* Whether a change of status comes from the operator's kill.  Needs no lock. */
bool nemesis_operator_caused(const struct nemesis *n, unsigned node,
                             const char *change);

/* ---- nemesis-hand.c ---- */

void nemesis_hand_release(struct nemesis *n);

#endif
