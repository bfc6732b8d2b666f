/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Draws the trials of a hunt (swarm testing: Groce et al., ISSTA 2012). Each
 * trial enables a few kinds of fault and targets, so that none crowds out the
 * others. All times are multiples of the measured failover time.
 *
 * Threads: one. Nothing is started. The caller frees the drafts.
 */
#ifndef ORDEAL_HARNESS_HUNT_SWARM_H
#define ORDEAL_HARNESS_HUNT_SWARM_H

#include "artifacts/hunt/pair-table.h"
#include "base/rng.h"
#include "harness/run/directed/upgrades.h"
#include "harness/run/subject/scope.h"
#include "harness/suites/campaign/calibration.h"
#include "harness/suites/hunt/draft.h"
#include "harness/suites/hunt/tables.h"

#define SWARM_SCENARIO_ID "trial"

/* Any text may be NULL. */
struct swarm_options {
    char *workload, *nemesis; /* names between commas */
    char *bug;
    int64_t nodes; /* 0: the size may vary */
    /* Every scenario gets these keys. */
    struct swarm_extra {
        char *disk_model, *liveness;
    } extra;
};

/* How many trials had something, and how many of those paid off. */
struct yield {
    const char *name;
    int64_t trials, fruitful;
};

struct yields {
    DICT_OF(struct yield);
};

struct knob_trials {
    const char *name;
    struct counts by_value;
};

struct knob_coverage {
    DICT_OF(struct knob_trials);
};

struct swarm {
    const struct subject *subject;
    const struct swarm_options *options;
    struct calibration calibration;
    struct swarm_tables tables;
    struct kinds kinds;
    struct strings families; /* those that are enabled and possible */
    unsigned upgrade_paths;  /* a bit for each enum upgrade_path */
    struct yields features;  /* a trial is fruitful if it has a finding */
    struct counts running;   /* the features of the drafts under way */
    struct strings sharing;  /* the families that can share a trial */
    size_t workload_count_max;
    unsigned shared_failures; /* shared trials in a row without a verdict */
    /* pairs_attach() sets these three, before the first draw. */
    struct pair_table *pairs;
    uint8_t *pair_tries;
    const struct counts *sizes; /* whether the system runs on so many nodes */
    bool can_walk;              /* the nodes show their file operations */
    bool whole_walk;            /* with all faults that the system tolerates */
    bool first_start;           /* faults may hit the first start of a daemon */
};

/* ---- swarm-space.c ---- */

/* Borrows the subject and the options. CONFIG errors. */
int swarm_open(struct swarm *s, const struct subject *subject,
               const struct swarm_options *options, struct error *err);
void swarm_release(struct swarm *s); /* also after a failure */

/* Returns a copy of an earlier draft, for this hunt's system and provider; NULL
 * if it has something that this hunt does not allow. */
struct draft *swarm_adopt(const struct swarm *s, const struct draft *old);

/* Returns whether the options and the system allow this other size. */
bool swarm_allows_size(const struct swarm *s, const char *size);

/* Returns the options that would widen the search. */
struct strings swarm_unused_options(const struct swarm *s);

/* ---- swarm.c ---- */

enum swarm_sort {
    SWARM_INDEPENDENT, /* faults at drawn times */
    SWARM_LISTED,      /* the next sequences of sequences.yaml */
    SWARM_COMPOSED,    /* sequences of moves */
};

/* Returns a draft that kinds_check() accepts, or NULL and the last reason. */
struct draft *swarm_draw(const struct swarm *s, enum swarm_sort sort,
                         struct rng *rng, struct error *err);

/* Returns a draft without faults and window, for a crash walk. Unless it is
 * 'drawn', it has the first workload and the default knob values. */
struct draft *swarm_draw_walk(const struct swarm *s, bool drawn,
                              struct rng *rng);

/* Returns a draft under heavy load, without faults, for this workload and all
 * that can join it. With NULL it has one workload, in a drawn setting. */
struct draft *swarm_draw_control(const struct swarm *s, const char *family,
                                 struct rng *rng);

/* Returns a short draft with one fault that tests the promise, or NULL. 'turn'
 * chooses among the kinds of fault. */
struct draft *swarm_draw_promise(const struct swarm *s, const struct promise *p,
                                 size_t turn, struct rng *rng);

/* Returns a draft that puts durability at risk: the strongest crash hits all
 * nodes right after writes. NULL if the system allows no such crash. */
struct draft *swarm_draw_blackout(const struct swarm *s, bool shared,
                                  struct rng *rng);

/* Returns a draft that takes this path, for the first workload or a drawn one.
 */
struct draft *swarm_draw_upgrade(const struct swarm *s, enum upgrade_path path,
                                 bool drawn, struct rng *rng);

/* Counts the draft's features. */
void swarm_record(struct swarm *s, const struct draft *draft, bool found);
/* Returns how many counted or running drafts have the feature. */
double swarm_trials(const struct swarm *s, const char *feature);
/* Returns 1, or less for a feature whose trials had findings. */
double swarm_damping(const struct swarm *s, const char *feature);

/* ---- swarm-setting.c ---- */

/* One workload, or their joint load, can cost all of them the verdict. So fewer
 * share a trial while shared trials keep having none. */
void swarm_record_sharing(struct swarm *s, const struct draft *draft,
                          bool decided);

/* ---- swarm-knobs.c ---- */

/* Gives only the knob at this place its least value. */
void swarm_shrink_one_knob(const struct swarm *s, struct draft *draft,
                           size_t place);

/* Counts the draft's knob values. The other values get a count of 0. */
void swarm_record_knobs(const struct swarm *s, const struct draft *draft,
                        struct knob_coverage *coverage);

#endif
