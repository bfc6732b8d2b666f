/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a hunt share. */
#ifndef ORDEAL_HARNESS_HUNT_HUNT_INTERNAL_H
#define ORDEAL_HARNESS_HUNT_HUNT_INTERNAL_H

#include "artifacts/hunt/report.h"
#include "base/buf.h"
#include "base/tally.h"
#include "harness/suites/gate/live.h"
#include "harness/suites/hunt/catalogue.h"
#include "harness/suites/hunt/hunt.h"
#include "harness/suites/ledger/verdict.h"

/* The context of a trial's lane is its draft, which it owns. That of a shrink's
 * lane is its finding. */
struct hunt {
    const struct hunt_options *options;
    struct pool pool; /* its directory is absolute */
    json_t *state;    /* hunt.json */
    json_t *catalogue;
    struct known known;
    json_t *retries; /* drafts of old findings */
    json_t *excused; /* drafts that run again with the host to themselves */
    struct subject subject;
    struct swarm swarm;
    struct rng rng;
    struct gate_live live;
    unsigned controls;   /* workloads that have had their control trial */
    unsigned drafts;     /* all but retries */
    unsigned turn;       /* those that were no control */
    unsigned rounds;     /* of the crash walk, that this process has ended */
    bool walked_far;     /* beyond the first pass */
    double walk_debt;    /* lane time that the walk has had beyond its share */
    struct lane *sizing; /* tries a cluster size; or NULL */

    int64_t reported_ns;  /* last time that all files were written */
    unsigned void_streak; /* trials in a row without a verdict */
    bool resumed, shrinking;
    bool spent; /* no trial would end in time, or it has enough findings */
};

/* ---- state.c ---- */

int hunt_open(struct hunt *h, struct error *err); /* new or resumed */
int hunt_open_merged(struct hunt *h, struct error *err);
void hunt_close(struct hunt *h);
/* Writes hunt.json; 'all': the catalogue and the reports, too. */
void hunt_save(struct hunt *h, bool all);
/* Writes a file of the hunt's directory atomically. */
void hunt_write(struct hunt *h, const char *name, const char *text);
/* Returns an option as the first start had it, or NULL. */
const char *hunt_option(const struct hunt *h, const char *name);

/* ---- turns.c ---- */

/* Returns the next trial that would end within 'left_ns', or NULL. */
json_t *hunt_next_fitting_draft(struct hunt *h, int64_t left_ns);

/* ---- walk-rounds.c ---- */

/* Returns a trial of the crash walk, or NULL if it is not the walk's turn. */
json_t *hunt_walk_next(struct hunt *h, int64_t left_ns);
void hunt_walk_tick(struct hunt *h);
/* Adds the crash points of a trial, and notes a "failed_point" in its draft.
 * Returns the number of new ones. */
unsigned hunt_walk_learn(struct hunt *h, json_t *draft, const char *bundle);
/* The catalogue is that of an earlier hunt, perhaps of another build. */
void hunt_walk_inherit(struct hunt *h);
void hunt_walk_summarize(struct hunt *h);

/* ---- sizes.c ---- */

/* Tries the next cluster size if that is due, and returns whether it does. */
bool hunt_start_size(struct hunt *h);
void hunt_watch_size(struct hunt *h);
void hunt_end_size(struct hunt *h);

/* ---- import.c ---- */

/* Makes the ledger of a hunt that has none from its hunt.json. */
void hunt_import(struct hunt *h);

/* ---- results.c ---- */

/* Adds the trials that have ended since the last call to hunt.json, then moves
 * or removes their bundles. 'lane' is the one that has just ended, or NULL. */
void hunt_take_trials(struct hunt *h, const struct lane *lane);
/* The same, with the bundles that a killed hunt has left. */
void hunt_take_leftovers(struct hunt *h);
/* Returns the place that a finding, a suspect or a problem has for the bundle,
 * or NULL. */
const char *hunt_place_of(const struct hunt *h, const char *bundle);

/* ---- findings.c ---- */

/* Groups the findings of a trial. 'manifest' and 'draft' may be NULL. */
void hunt_add_findings(struct hunt *h, const struct ledger_trial *t,
                       const json_t *manifest, json_t *draft);
/* Groups the whole ledger again, and decides which findings are known. */
void hunt_weigh_findings(struct hunt *h);
/* The finding has got its "needs" and "shows". It may be gone afterwards. */
void hunt_regroup(struct hunt *h, json_t *finding);
/* Returns the signature that the finding is named after. */
const char *hunt_lead(const json_t *finding);

/* ---- differences.c ---- */

/* Counts the events before the anomaly in a trial of the finding. */
void hunt_note_precursors(json_t *finding, const char *bundle,
                          const json_t *manifest, const json_t *draft);
/* Sets its "differences". */
void hunt_find_differences(json_t *finding, const json_t *catalogue);

/* ---- shrinks.c ---- */

/* Makes the scenario of the bundle the finding's. */
void hunt_take_scenario(struct hunt *h, json_t *finding, const char *bundle,
                        const json_t *manifest);
/* Starts the shrink of a finding if one needs it, and returns whether it did.
 */
bool hunt_start_shrink(struct hunt *h);
void hunt_end_shrink(struct hunt *h, const struct lane *lane);
/* How often the smallest failing scenario failed, or else the original one. */
json_t *hunt_shrink_result(const json_t *report);

void hunt_seal_part(struct hunt *h);

#endif
