/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What hunts have learned about a system: the events that their trials produced
 * (log templates, classes of file operations), each with a plan that reached
 * it. Aimed trials take pairs of event and fault in turn, rare events first,
 * and append them to that plan.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_HUNT_CATALOGUE_H
#define ORDEAL_HARNESS_HUNT_CATALOGUE_H

#include "harness/suites/hunt/swarm.h"
#include "harness/suites/hunt/walk-progress.h"

#define CATALOGUE_FILE "catalogue.json"
#define CATALOGUE_EVENTS_MAX 2000

struct system_event {
    const char *name;
    json_t *on;   /* its trigger, as a schedule has it */
    bool general; /* every system has it, and no trial counts it */
    bool routine; /* it also came without a fault */
    bool echo;    /* it answers polls, and gets no fault */
    int64_t seen; /* in so many trials */

    char *plan;                  /* one that reached it, or NULL */
    int64_t count, multi_sector; /* occurrences in that plan's trial */

    int64_t tries, hits; /* of faults that were aimed at it */
    int64_t turn;        /* of its next reaction */
};

struct system_events {
    DICT_OF(struct system_event);
};

struct catalogue_plan {
    const char *name;
    struct draft *draft;
};

struct catalogue_plans {
    DICT_OF(struct catalogue_plan);
};

/* Zeroed: empty. */
struct catalogue {
    int64_t trials;   /* that it has learned from */
    bool first_start; /* the events of a daemon's first start count too */
    struct system_events events;
    struct catalogue_plans plans;
    struct walk_progress walk;
};

struct events_summary {
    int64_t seen, hit;
    struct strings never_hit;
    int64_t last_new_trial; /* the hunt sets it */
};

/* Adds the events that every system has. */
void catalogue_attach(struct catalogue *c, const struct swarm *s);

/* Returns the events of a trial's window up to that time. */
struct system_events system_events_read(const struct trial_bundle *b,
                                        const struct draft *draft,
                                        bool first_start, double until_s);

/* Counts the hits of a trial's aimed faults, and returns their number. */
unsigned catalogue_count_hits(struct catalogue *c, const struct draft *draft,
                              const struct trial_bundle *b);

/* Adds the events of a finished trial. Returns the number of new ones. */
unsigned catalogue_learn(struct catalogue *c, const struct draft *draft,
                         const struct trial_bundle *b, struct rng *rng);

void catalogue_summarize(const struct catalogue *c,
                         struct events_summary *sums);

/* ---- log-events.c ---- */

/* Adds the log events between these times of a trial to 'seen'. */
void system_events_read_logs(struct system_events *seen,
                             const struct trial_bundle *b, double from_s,
                             double to_s);

/* ---- aim.c ---- */

/* Returns a checked draft, or NULL if the catalogue offers none now. */
struct draft *catalogue_aim(struct catalogue *c, const struct swarm *s,
                            struct rng *rng);

/* ---- catalogue-join.c ---- */

/* Adds the events of a part. 'counts' is from catalogue_load_counts(); triggers
 * and plans are loaded from 'dir' only if the merge lacks some. */
void catalogue_join(struct catalogue *all, const struct catalogue *counts,
                    const char *dir);

/* ---- catalogue-file.c ---- */

enum schema_result catalogue_load(struct catalogue *c, const char *dir);
/* The same without triggers and plans, which are most of the cost. */
enum schema_result catalogue_load_counts(struct catalogue *c, const char *dir);
json_t *catalogue_to_json(const struct catalogue *c);
void catalogue_release(struct catalogue *c);
void system_events_release(struct system_events *events);

#endif
