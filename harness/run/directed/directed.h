/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A directed trial is a plan that is built for one kind of bug, which random
 * faults almost never reach. table.h lists them. Runs, gates and hunts all draw
 * from that list, and a trial does not know which of them asks.
 *
 *   directed_offer -> the caller makes a scenario for a variant ->
 * directed_plan
 *
 * The caller chooses the nodes, the workloads and the knobs, guided by the
 * trial's traits. The trial adds the faults, the window, and the settings that
 * its kind of bug needs.
 *
 * Threads: one. Nothing is started.
 */
#ifndef ORDEAL_HARNESS_RUN_DIRECTED_DIRECTED_H
#define ORDEAL_HARNESS_RUN_DIRECTED_DIRECTED_H

#include "harness/run/subject/kinds.h"

/* What a trial is planned for. All is borrowed. */
struct directed_context {
    const struct subject *subject;
    const struct kinds *kinds; /* the faults that it may use */
    const char *workload;
    unsigned rounds;  /* how thorough it is: from 0 to DIRECTED_ROUNDS_MAX */
    unsigned sharers; /* so many trials share the time of one; at least 1 */
    /* Not 0: the caller prefers many short variants, and has so long for one
     * round of them. */
    int64_t round_ns;
    int64_t
        period_ns; /* of a fault that causes a failover, with its recovery */
};

#define DIRECTED_ROUNDS_MAX 10

/* One form of a trial, such as one path of an upgrade. */
struct directed_variant {
    const char *name;  /* it ends the id of a scenario */
    const char *kind;  /* of fault without which it is left out, or NULL */
    const char *class; /* NULL: that of its faults */
    size_t index;      /* for the trial's own use */
    bool extra;        /* who has little time leaves it out */
};

struct directed_variants {
    DICT_OF(struct directed_variant);
    struct strings barred; /* the names of those whose kind is not allowed */
};

struct directed_plan {
    /* The caller sets and owns these. */
    const struct directed_context *context;
    const struct directed_variant *variant;
    json_t *scenario; /* it has "nodes" and "workload" */
    unsigned turn;    /* of the trial, from 0; later turns try other values */
    struct rng *rng;

    /* The results beside the scenario. */
    struct strings kinds; /* of fault that it uses */
    const char *class;    /* of faults that it tests */
    int64_t proofs;       /* a pass needs so many confirmed faults */
    int64_t cost_ns;      /* its likely duration; by default its window */
    bool elastic;         /* it works in a window of any length */
    bool episodic;        /* it is an episode of the crash walk */
};

enum directed_traits {
    DIRECTED_BASIC = 1 << 0, /* the shortest suite has it, at its usual load */
    DIRECTED_EACH_WORKLOAD = 1 << 1, /* each has its own code for such bugs */
    DIRECTED_SHARED = 1 << 2,        /* several workloads can run in it */
    DIRECTED_LASTING = 1 << 3,    /* it prefers a workload without overwrites */
    DIRECTED_HEAVY = 1 << 4,      /* it prefers a high rate */
    DIRECTED_SINGLE = 1 << 5,     /* it needs no peers */
    DIRECTED_OWN_KNOBS = 1 << 6,  /* it chooses their values */
    DIRECTED_MIXED_IN = 1 << 7,   /* a search has its faults in drawn trials */
    DIRECTED_ANY_SYSTEM = 1 << 8, /* its why_not() asks only about the nodes */
};

struct directed_trial {
    const char *name, *description;
    unsigned traits;
    double weight; /* of its later turns in a search; 0: one turn is enough */
    const char
        *clients;     /* names changes of the workload in hunt.yaml; or NULL */
    const char *kind; /* that of its variant, if it has only one */

    /* Returns why it does not apply, or NULL. Optional. */
    const char *(*why_not)(const struct directed_context *c);
    /* Adds them with directed_add_variant(), the most important first. Without
     * this function, it has one variant with its own name. */
    void (*variants)(const struct directed_context *c,
                     struct directed_variants *all);
    /* Completes the scenario (steps.h). Returns false if the nodes cannot have
     * its faults. */
    bool (*plan)(struct directed_plan *p);
};

#define DIRECTED_IMPOSSIBLE                                                    \
    "'tolerates', the nodes or the provider rule out its faults"

/* Returns whether only a system with some feature can have the trial, which may
 * be NULL. */
static inline bool
directed_needs_feature(const struct directed_trial *t)
{
    return t != NULL && t->why_not != NULL &&
           (t->traits & DIRECTED_ANY_SYSTEM) == 0;
}

/* Returns the context for a brief trial. */
struct directed_context directed_context_of(const struct kinds *k,
                                            const char *workload);

/* Returns the generator with which a scenario's id always gives the same plan.
 */
struct rng directed_rng_of(const char *id);

/* Adds a copy, unless the context rules out its kind. */
void directed_add_variant(const struct directed_context *c,
                          struct directed_variants *all,
                          struct directed_variant variant);
void directed_variants_release(struct directed_variants *all);

/* Fills an empty list. Returns why it stays empty, or NULL. */
const char *directed_offer(const struct directed_trial *t,
                           const struct directed_context *c,
                           struct directed_variants *all);

/* Returns the workloads to which the trial applies, the best first. They are
 * from 'among', or with NULL from all of the subject. */
struct strings directed_workloads(const struct directed_trial *t,
                                  const struct kinds *k,
                                  const struct strings *among);

/* Gives the scenario's workloads the rate and the clients that it prefers. */
void directed_adapt_load(const struct directed_trial *t,
                         struct directed_plan *p);

/* Returns whether the scenario now has its faults, window and evidence. */
bool directed_plan(const struct directed_trial *t, struct directed_plan *p);
void directed_plan_release(struct directed_plan *p);

#endif
