/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A fault is one kind of harm with inject, heal and proof of both.
 *
 *   available -> setup -> journal(undo) -> inject -> prove(EFFECT)
 *        ... window ... -> prove(EFFECT) -> heal -> prove(HEALED) -> release
 *
 * The undo is in the journal, on disk, before inject runs.  heal is idempotent
 * and may be called without a successful inject.  Proof is independent of the
 * act: another observation than the command's exit status.
 *
 * Only fault.c calls fault->ops->f: the wrappers below check the order
 * drawn above, put the fault's name in front of errors, and turn a proof that
 * could not be taken into PROOF_INCONCLUSIVE.
 *
 * Threads: one at a time for each fault.  Steps of different faults run side by
 * side; on one node only if a fault is 'independent'.
 */
#ifndef ORDEAL_NEMESIS_FAULT_FAULT_H
#define ORDEAL_NEMESIS_FAULT_FAULT_H

#include <pthread.h>

#include "base/faults/fault-stage.h"
#include "base/rng.h"
#include "systems/system.h"

enum proof { PROOF_CONFIRMED, PROOF_MISMATCH, PROOF_INCONCLUSIVE };
const char *proof_name(enum proof proof);
/* Returns the proof as it is recorded. */
[[nodiscard]] enum fault_result proof_result(enum proof proof);

/* Of several proofs the one that may be claimed: MISMATCH wins over
 * INCONCLUSIVE wins over CONFIRMED. */
enum proof proof_merge(enum proof a, enum proof b);

enum fault_phase { FAULT_EFFECT, FAULT_HEALED };

struct fabric_switch; /* devices/fabric/switch.h */
struct others;        /* nemesis/fault/others.h */
struct trigger_call;  /* nemesis/fault/source.h */
struct view;          /* nemesis/fault/view.h */

/* What a fault may use.  remotes[i] is the current step's own way to node i. */
struct fault_world {
    const struct cluster *cluster;
    const struct system *system;
    struct remote *remotes;
    struct clock *clock;
    /* Made the nodes, and can do to them what machines can be done to.
     * NULL: their maker is gone ('recover'), or is none of ours. */
    struct provider *provider;
    /* Host path of ordeal-harm, for guests of this architecture.  NULL: none.
     */
    const char *harm_program;
    /* Has the tables of programs (devices/tracer/record.h), or is NULL. */
    const char *function_record;
    /* Port i is node i.  NULL: the cluster network is not our switch. */
    struct fabric_switch *fabric;
    /* It was a switch of a driver that is dead: no node reaches another, and no
     * proof of a heal can ask for more than that nothing is left in them. */
    bool network_gone;
    /* Their data disks were served by a driver that is dead: what was done to
     * files on them went with them. */
    bool disks_gone;
    /* They ended with a driver that is dead, and with them what was done to
     * them. */
    bool nodes_gone;
    /* What is in force, kept by the wrappers below.  NULL: not kept. */
    struct others *others;
    /* Gets each status that the view samples, in any thread. May be NULL. */
    void (*sampled)(void *ctx, unsigned node, const struct system_status *s);
    /* For controls, from any thread. A rate is in operations per second, 0 for
     * silence, INFINITY or a CONTROL_RATE_*; NAN restores the scenario's. */
    void (*set_rate)(void *ctx, double rate);
    void (*end_window)(void *ctx);
    /* The node is up, and a heal begins to start its services. May be NULL. */
    void (*starting)(void *ctx, unsigned node);
    void *ctx;         /* of these four */
    struct view *view; /* NULL: no status is cached */
};

#define CONTROL_RATE_BURST (-1.0)
#define CONTROL_RATE_BACKLOG (-2.0)

/* Where in the drawing above a fault is; moved on by the wrappers. */
enum fault_state {
    FAULT_NEW,
    FAULT_READY,      /* set up */
    FAULT_JOURNALLED, /* its undo is on disk */
    FAULT_INJECTED,   /* inject was called, whatever came of it */
};

struct fault {
    const struct fault_ops *ops;
    const struct fault_world *world;
    json_t *params;   /* one JSON object; unknown keys are an error */
    node_set targets; /* resolved when injected */
    json_t *evidence; /* object filled by prove; what it saw */
    void *state;      /* ops->state_size bytes, zeroed before setup */
    int64_t step_ms;  /* by which it moves a clock, from setup on; or 0 */
    /* Time from arming, or the last renewal, to the guest's own heal. */
    int64_t lease_ns;
    /* The nodes end with the driver, so timers that heal are not needed. */
    bool no_timer;
    /* It may be short, or overlap others: proofs read counters and the process
     * table instead of probing for seconds. */
    bool quick;
    bool only_chance; /* the run cannot pass if this inject fails */
    /* When the schedule needs the current proof to be over.  Another thread may
     * move it forward. */
    _Atomic int64_t due_ns;
    /* Tells it apart from active faults of its kind; 0 if it is the only one.
     */
    unsigned instance;
    /* During inject: the call that its trigger holds.  NULL: none. */
    const struct trigger_call *held;
    /* The guest's own timer had run out and healed there: seen by renew, heal
     * or prove. */
    bool self_healed[NODE_COUNT_MAX];
    /* The heal had to start the daemon or the machine anew, and so may have
     * ended what others did there: they are proven again. */
    bool restarted[NODE_COUNT_MAX];
    node_set exited; /* the heal started their daemon, which exited for good */
    bool missed_primary; /* no target was primary right before it acted */
    /* What the fault draws comes from here alone: the same plan, the same
     * harm. */
    uint64_t seed;
    enum fault_state stage;
    enum fault_phase phase; /* of the current inject, prove or heal */
    bool from_record;       /* the state before its inject is unknown */
    unsigned listed;        /* its number in world->others; 0: not there */
};

/* The parameter that chooses services; system_select() reads its value. */
#define FAULT_SERVICE "service"

/* Of a fault without a lease to renew: set by hand. */
#define FAULT_LEASE_NS (600 * NS_PER_S)
/* One command on a node; slow guests answer within a second or two. */
#define FAULT_EXEC_TIMEOUT_NS (10 * NS_PER_S)
/* From heal until the system must answer again, or the path be open. */
#define FAULT_HEAL_TIMEOUT_NS (20 * NS_PER_S)

/* Optional interfaces of the system (systems/system.h), as bits. */
enum fault_need {
    FAULT_NEEDS_PROCESS = 1,
    FAULT_NEEDS_CRASH_POINTS = 2,
    FAULT_NEEDS_DATA = 4,
    FAULT_NEEDS_MEMBERS = 8,
    FAULT_NEEDS_OTHER_PROGRAM = 16, /* and the parameter that gives it */
    FAULT_NEEDS_ACTIONS = 32,
    FAULT_NEEDS_PREVIOUS = 64, /* a trial with it begins on that release */
    FAULT_NEEDS_ROLLBACK = 128,
    FAULT_NEEDS_DOWNSTREAM = 256,
    FAULT_NEEDS_NAMES = 512,
};

/* Which of the system's own exit statuses (systems/system.h). */
enum fault_exit {
    FAULT_EXIT_WRITE_FAILED = 1,
    FAULT_EXIT_DAMAGED = 2,
    FAULT_EXIT_AT_POINT = 4, /* that of its crash points */
    FAULT_EXIT_REMOVED = 8,
    /* Any exit and any fatal log line, until the heal is proven. */
    FAULT_EXIT_ANY = 16,
};

/* What proofs of others do not ask of its targets while it is in force. */
enum fault_hides {
    FAULT_HIDES_SERVICE = 1, /* that the daemon runs and answers */
    FAULT_HIDES_NETWORK = 2, /* that packets come, and in time */
    FAULT_HIDES_DISK = 4,    /* that a write succeeds */
    FAULT_HIDES_ROOM = 8,    /* that there is room for one */
    FAULT_HIDES_PACE = 16,   /* that it has its time and its memory */
    FAULT_HIDES_GUEST = 32,  /* anything: it can be asked nothing */
    /* And no heal but its own starts the daemon there. */
    FAULT_HOLDS_DAEMON = 64,
    /* The file of a disk-fill stays until the last of these is healed: the
     * disk-fill, and those that can turn the file system read-only. */
    FAULT_HOLDS_FILL = 128,
};

/*
 * What of a node only one fault at a time can have: two that would undo each
 * other never are in force on one node.
 */
enum fault_takes {
    FAULT_TAKES_PROCESS = 1, /* the daemon's */
    FAULT_TAKES_CLOCK = 2,
    FAULT_TAKES_FILES = 4, /* of the system */
    FAULT_TAKES_POWER = 8,
};

/* A NULL-terminated list for the keys of a trigger. */
#define FAULT_KEYS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* The name, the description, inject, prove and heal are required. */
struct fault_ops {
    const char *name, *description;
    unsigned hides; /* enum fault_hides */
    unsigned takes; /* enum fault_takes */
    unsigned needs; /* enum fault_need: without them it is refused */
    unsigned nodes; /* enum node_trait: so must the provider's nodes be */
    /* Nodes it takes down count against the availability budget. */
    bool takes_nodes_down;
    bool cuts_nodes_apart; /* which one alone has nothing of */
    /* What its targets had acknowledged may be lost or wrong, although the
     * system did all it must: they count against the safety budget. */
    bool breaks_durability;
    /*
     * How a target's daemon may end because of it, as bits of enum fault_exit.
     * Ends by SIGKILL, SIGTERM or with status 0 need no leave.
     */
    unsigned may_exit;
    /* What it does lies in files on the data disks, and nowhere else. */
    bool on_data_disk;
    /* Its targets start anew: what other faults did inside them is gone. */
    bool reboots;
    /* Its steps may run beside those of other faults on the same node.  This is
     * implied by NODE_SWITCHED. */
    bool independent;
    bool exclusive; /* never two of its kind at once, on whichever nodes */
    /* It takes the process by a signal alone, so its inject does not wait for a
     * daemon that a trigger holds in a call. */
    bool signals;
    /* A thread that its trigger holds is all its harm. */
    bool adopts_thread;
    /* A control steers the run and harms nothing. It is scheduled like a fault,
     * but takes no node and does not count as evidence. */
    bool control;
    /* nemesis/fault/parameter.h; the dispatcher checks them. NULL: none. */
    const struct fault_parameter *parameters;
    /* The dispatcher allocates and frees f->state, so the state must own no
     * other resources. */
    size_t state_size;
    /* Distinguishes faults that share their functions. */
    unsigned variant;
    /* Checks what the rows cannot, and fills f->state. May be NULL. */
    int (*setup)(struct fault *f, struct error *err);
    /* Returns whether it hits only the links of clients. Then NODE_RELAYED will
     * do for NODE_SWITCHED. NULL: it needs the switch in any case. */
    bool (*spares_nodes)(const json_t *params);
    bool (*available)(const struct fault_world *w);
    /*
     * A JSON object {"fault":..., "nodes":[...], ...} from which undo() can
     * heal without this process's memory; written before inject.  The
     * dispatcher adds "params" and "seed". NULL: the name and the targets.
     */
    json_t *(*undo_record)(const struct fault *f);
    int (*inject)(struct fault *f, struct error *err);
    /*
     * The guests' own timers start anew with f->lease_ns; fills self_healed.
     * NULL: the fault has none.
     */
    int (*renew)(struct fault *f, struct error *err);
    int (*prove)(struct fault *f, enum fault_phase phase, enum proof *ret,
                 struct error *err);
    int (*heal)(struct fault *f, struct error *err);
    /* Whether it cuts or bends what station 'from' sends to station 'to'
     * (nemesis/node/probe.h); once injected.  NULL: it lies on no link. */
    bool (*touches)(const struct fault *f, unsigned from, unsigned to);
    /* heal for 'recover', from the record alone; 'nodes' are the record's.
     * NULL: the fault ends with the driver, so there is nothing to undo. */
    int (*undo)(const struct fault_world *w, const json_t *record,
                node_set nodes, struct error *err);
};

/* The downstream service fails for whichever node calls it. */
static inline const char *
fault_default_target(const struct fault_ops *ops)
{
    return ops != NULL && (ops->needs & FAULT_NEEDS_DOWNSTREAM) ? "all" : "one";
}

/* Returns whether the two may be active at once, on whichever nodes. */
bool fault_may_overlap(const struct fault_ops *a, const struct fault_ops *b);

const struct fault_ops *fault_find(const char *name); /* NULL: none */
const struct fault_ops *const *fault_all(void);       /* NULL-terminated */
const struct fault_ops *const *fault_controls(void);  /* the same */
/* As fault_find(), for an entry of a schedule, which may also be a control. */
const struct fault_ops *fault_find_entry(const char *name);

/*
 * Borrows ops and world (NULL: only to check params); keeps a reference to
 * params (NULL: none).
 */
void fault_init(struct fault *f, const struct fault_ops *ops,
                const struct fault_world *w, json_t *params);
/* Works from any stage.  Heals nothing. */
void fault_release(struct fault *f);

bool fault_available(const struct fault_ops *ops, const struct fault_world *w);

/* ERROR_CONFIG says what it needs that the provider's nodes are not.  Asks no
 * node: for plans. With 'params' NULL, some parameters must make it work. */
int fault_check_provider(const struct fault_ops *ops, const json_t *params,
                         const struct provider_ops *provider,
                         struct error *err);

/* Checks the params; needs no targets and touches no node. */
int fault_setup(struct fault *f, struct error *err);

/* fault_setup of params alone: for schedules and plans. */
int fault_check_params(const struct fault_ops *ops, json_t *params,
                       struct error *err);

/* The keys it takes, "shape, direction"; "" for none. */
void fault_parameters(const struct fault_ops *ops, char *buf, size_t size);

/* New reference.  The targets are set, and are not changed afterwards. */
json_t *fault_undo_record(const struct fault *f);

/* The caller says that the undo is on disk; only then may inject run. */
void fault_journalled(struct fault *f);
int fault_inject(struct fault *f, struct error *err);

bool fault_nodes_end_with_driver(const struct fault_world *w);

/* Whether there is anything to renew, and doing so; after inject. */
bool fault_has_lease(const struct fault *f);
int fault_renew(struct fault *f, struct error *err);

/* Fills f->evidence anew; what went wrong while looking is in its "error". */
enum proof fault_prove(struct fault *f, enum fault_phase phase);
int fault_heal(struct fault *f, struct error *err);

/*
 * For prove(): looks with 'once' until it confirms or the time is over; the
 * last look counts.  A look that fails ends a proof of effect at once, and is
 * tried again in a proof of heal (f->phase).
 */
int fault_prove_until(struct fault *f, int64_t timeout_ns, int64_t interval_ns,
                      int (*once)(struct fault *f, enum proof *ret,
                                  struct error *err),
                      enum proof *ret, struct error *err);

/* The same, but the last look is at f->due_ns at the latest. */
int fault_prove_in_time(struct fault *f, int64_t timeout_ns,
                        int64_t interval_ns,
                        int (*once)(struct fault *f, enum proof *ret,
                                    struct error *err),
                        enum proof *ret, struct error *err);

/* Waits for the condition at most so long, by the host's monotonic clock. */
void fault_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock,
                     int64_t timeout_ns);

typedef int fault_node_proof(struct fault *f, unsigned node, enum proof *ret,
                             struct error *err);

/* For prove(): one look at each target, merged.  A look that fails ends it. */
int fault_look_each(struct fault *f, fault_node_proof *look, enum proof *ret,
                    struct error *err);
/* For prove(): fault_prove_until() of fault_look_each(). */
int fault_prove_each(struct fault *f, int64_t timeout_ns, int64_t interval_ns,
                     fault_node_proof *look, enum proof *ret,
                     struct error *err);

int fault_undo(const struct fault_world *w, const json_t *record,
               struct error *err);

/*
 * The fault of an undo record, as if this process had injected it: for proofs
 * of heal after its driver died.  What inject() remembered is not there.
 * fault_release() ends it, also after a failure.
 */
int fault_from_record(struct fault *f, const struct fault_world *w,
                      const json_t *record, struct error *err);

#endif
