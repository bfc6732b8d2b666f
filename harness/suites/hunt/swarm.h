/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Draws the trials of a hunt (swarm testing: Groce et al., ISSTA 2012). Each
 * trial enables a few kinds of fault and targets, so that none crowds out the
 * others. All times are multiples of the measured failover time. The tables are
 * scenarios/derived/hunt.yaml.
 *
 * A draft is {"scenario": an ordinary scenario, "family": its workload,
 * "features": {NAME: true}}. A feature is something that the draw chose, such
 * as "kind kill"; features that keep causing findings are drawn less often.
 *
 * Threads: one. Nothing is started.
 */
#ifndef ORDEAL_HARNESS_HUNT_SWARM_H
#define ORDEAL_HARNESS_HUNT_SWARM_H

#include "base/rng.h"
#include "harness/suites/gate/calibration.h"

#define SWARM_SCENARIO_ID "trial"

struct swarm {
    const struct subject *subject;
    struct calibration calibration;
    json_t *table, *sequences, *moves;
    json_t *kinds, *families; /* those that are enabled and possible, by name */
    json_t *targets;          /* the possible ones */
    json_t *extra;            /* keys that every scenario gets */
    json_t *features;         /* {NAME: [trials, those with a finding]} */
    /* Borrowed, or NULL: {FEATURE: {"trials", "fruitful": with new events}},
     * and {SIZE: whether the system runs on so many nodes}. */
    json_t *yields, *sizes;
    bool vary_nodes;
    bool can_walk;    /* the nodes show their file operations */
    bool whole_walk;  /* with all faults that the system tolerates */
    bool first_start; /* faults may hit the first start of a daemon */
};

/*
 * Borrows the subject. 'options' may have "nemesis" and "workload" (names
 * between commas), "bug", "nodes" and "extra". CONFIG errors.
 */
int swarm_open(struct swarm *s, const struct subject *subject,
               const json_t *options, struct error *err);
void swarm_release(struct swarm *s); /* also after a failure */

/* Whether the names between commas include this one. */
bool swarm_lists(const char *list, const char *name);

/* Returns a draft that swarm_check() accepts, or NULL and the last reason. */
json_t *swarm_draw(const struct swarm *s, struct rng *rng, struct error *err);
/* The same, with fault sequences in place of independent faults: the next ones
 * of the table, or composed ones. */
json_t *swarm_draw_sequences(const struct swarm *s, struct rng *rng,
                             struct error *err);
json_t *swarm_draw_moves(const struct swarm *s, struct rng *rng,
                         struct error *err);

/* Returns a draft without faults and window, for a crash walk. Unless it is
 * 'drawn', it has the first workload and the default knob values. */
json_t *swarm_draw_walk(const struct swarm *s, bool drawn, struct rng *rng);
/* Gives each knob its largest value up to 'limit', or else its least one. Of
 * values that are no numbers, the last counts as the least. */
void swarm_shrink_knobs(const struct swarm *s, json_t *draft, double limit);
/* Returns a draft of this workload under heavy load, without faults. */
json_t *swarm_draw_control(const struct swarm *s, const char *family,
                           struct rng *rng);

/* Returns a copy of an earlier draft, for this hunt's system and provider; NULL
 * if it has something that this hunt does not allow. */
json_t *swarm_adopt(const struct swarm *s, const json_t *draft);

/* Whether 'ordeal run' would accept the draft. CONFIG errors. */
int swarm_check(const struct swarm *s, const json_t *draft, struct error *err);

/*
 * Appends a fault of this kind to the draft, unless it is not possible there.
 * 'keys' (taken) has its "at" or "on", and a default for "target".
 */
bool swarm_add_fault(const struct swarm *s, json_t *draft, const char *kind,
                     json_t *keys, struct rng *rng);

/* Whether the system and the provider have this trigger. */
bool swarm_can_trigger(const struct swarm *s, const json_t *on);

/* Returns a duration from 'low' to 'high' failover times, log-uniform. */
int64_t swarm_time_ms(const struct swarm *s, struct rng *rng, double low,
                      double high);
json_t *swarm_duration(int64_t ms); /* as a scenario has it */
int64_t swarm_ms(const json_t *object, const char *key); /* and back */

/* Counts the draft's features. */
void swarm_record(struct swarm *s, const json_t *draft, bool found);
/* Counts whether the draft's knob values have led to new events. */
void swarm_record_yield(struct swarm *s, const json_t *draft, bool fruitful);
/* Counts the draft's knob values in {NAME: {VALUE: trials}}, which has all. */
void swarm_record_knobs(const struct swarm *s, const json_t *draft,
                        json_t *counts);
/* Returns the options that would widen the search, as a list of texts. */
json_t *swarm_unused_options(const struct swarm *s);
/* Returns how many counted drafts had the feature. */
double swarm_trials(const struct swarm *s, const char *feature);
/* Returns 1, or less for a feature whose trials had findings. */
double swarm_damping(const struct swarm *s, const char *feature);

#endif
