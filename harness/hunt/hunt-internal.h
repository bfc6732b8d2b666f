/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a hunt share. */
#ifndef ORDEAL_HARNESS_HUNT_HUNT_INTERNAL_H
#define ORDEAL_HARNESS_HUNT_HUNT_INTERNAL_H

#include "artifacts/hunt/report.h"
#include "harness/gate/child.h"
#include "harness/hunt/catalogue.h"
#include "harness/hunt/hunt.h"
#include "harness/hunt/tally.h"
#include "harness/jobs/lanes-auto.h"

struct hunt_lane {
    struct child child;
    json_t *draft;        /* of the running trial; NULL: idle */
    unsigned trials_left; /* that its process will take */
};

struct hunt {
    const struct hunt_options *options;
    char *dir; /* absolute */
    int lock_fd;
    json_t *state; /* hunt.json */
    json_t *catalogue, *known;
    json_t *retries; /* drafts of old findings, and of starved trials */
    struct subject subject;
    struct swarm swarm;
    struct rng rng;
    unsigned controls; /* workloads that have had their control trial */
    unsigned drafts;   /* all but retries */
    unsigned turn;     /* those that were no control */

    struct hunt_lane lanes[LANES_MAX];
    struct lanes_auto governor;
    struct child shrinker;
    json_t *shrinking; /* borrowed: the finding of the shrinker */
    unsigned shrink_lanes;

    int64_t zero_ns;      /* the budget counts from here */
    int64_t reported_ns;  /* last time that all files were written */
    unsigned void_streak; /* trials in a row without a verdict */
    bool stopping;        /* children were told to end */
    bool needs_recovery;  /* a lane died during a trial */
    int signals_seen;
    struct error failure; /* the first one ends the hunt */
};

/* ---- state.c ---- */

int hunt_open(struct hunt *h, struct error *err); /* new or resumed */
void hunt_close(struct hunt *h);
/* Writes hunt.json; 'all': the catalogue and the reports, too. */
void hunt_save(struct hunt *h, bool all);
/* Writes a file of the hunt's directory atomically. */
void hunt_write(struct hunt *h, const char *name, const char *text);
int64_t hunt_spent_ns(const struct hunt *h);
int64_t hunt_left_ns(const struct hunt *h);
/* Returns an option as the first start had it, or NULL. */
const char *hunt_option(const struct hunt *h, const char *name);

/* ---- turns.c ---- */

/* Returns the next trial that would end within 'left_ns', or NULL. */
json_t *hunt_next_fitting_draft(struct hunt *h, int64_t left_ns);

/* ---- results.c ---- */

/* Counts a finished bundle, then moves or removes it. 'draft' may be NULL. */
void hunt_take_bundle(struct hunt *h, const char *bundle, json_t *draft);
/* Counts a trial that left no bundle. */
void hunt_take_failure(struct hunt *h, const char *text);
/* Finishes and takes the bundles of dead processes. */
void hunt_take_leftovers(struct hunt *h);

/* ---- findings.c ---- */

/* Groups the violations of a bundle. Returns whether it has any. */
bool hunt_add_findings(struct hunt *h, const json_t *manifest,
                       const char *bundle, json_t *draft);
/* Starts or ends the shrink of a finding, as 'lanes' are allowed in all. */
void hunt_step_shrink(struct hunt *h, unsigned lanes, bool may_start);

#endif
