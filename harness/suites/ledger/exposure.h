/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A property's exposure is the sum of the opportunities that the trials of a
 * gate or a hunt gave it (analyzer/properties.h). A property has held only if
 * some observation could have refuted it.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_EXPOSURE_H
#define ORDEAL_HARNESS_LEDGER_EXPOSURE_H

#include "base/schema.h"
#include "harness/suites/ledger/ledger.h"

/* The classes of rows beside those of presets.yaml. */
#define CLASS_NONE "none"
#define CLASS_COMBINED "combined"
/* The class that puts durability at risk. */
#define CLASS_POWER "power"

/* These are promises of the system, which any one workload can test. */
#define EXPOSURE_DURABILITY "durability"
#define EXPOSURE_DUPLICATES "duplicate_execution"

/* A later state overrides an earlier one. */
enum exposure_state {
    EXPOSURE_UNTESTED,
    EXPOSURE_HELD,
    EXPOSURE_KNOWN,
    EXPOSURE_VIOLATED
};

/* One property of one workload. */
struct exposure_item {
    char *workload, *property, *text;
    enum exposure_state state;
    bool promised;
    bool missed;  /* a trial that promised it had no opportunity */
    bool blocked; /* so was it in a trial (struct result_property) */
    bool owed;    /* the plan had to put it at risk, and has not */
    int64_t opportunities;
    struct obligations obligations;
    struct counts by_class;
    struct strings untested_for; /* the exceptions of all trials that held */
    struct bug_triggers triggers;
    char *reason, *remedy; /* from a trial without opportunities, or NULL */
    int reason_rank;
    bool doubted; /* the wrong data of a new finding may violate it too */
    /* The classes of the trials in which a known finding obscured it. */
    struct strings obscured;
};

struct exposure {
    LIST_OF(struct exposure_item);
};

extern const struct schema exposure_item_schema;

/* With 'known', the trial has findings and all are known. */
void exposure_add(struct exposure *exposure, const struct ledger_trial *t,
                  bool known);
/* Adds only what was violated, for a trial whose evidence does not count. */
void exposure_add_violations(struct exposure *exposure,
                             const struct ledger_trial *t);
/* Notes where the trial's known findings limit a claim of other trials. */
void exposure_qualify(struct exposure *exposure, const struct ledger_trial *t);
/* Notes what a trial without a verdict tried, which proves nothing. */
void exposure_add_undecided(struct exposure *exposure,
                            const struct ledger_trial *t);
/* Withdraws what held for a workload whose canary was missed. */
void exposure_distrust(struct exposure *exposure, const char *workload);
/* Withdraws what held elsewhere, if the trial has left it in doubt. */
void exposure_doubt(struct exposure *exposure, const struct ledger_trial *t);
/* Makes a finished sum untested if it was blocked or its obligations were
 * mostly excused, and returns whether it did. */
bool exposure_withhold(struct exposure_item *item);
/* Replaces 'to' with the finished sums, which keep a reason only for what was
 * not tested. */
void exposure_move(struct exposure *to, struct exposure *from);
void exposure_release(struct exposure *exposure);

/* Returns whether the property was at risk, or a finding prevented that.
 * 'workload' and 'class' narrow the question unless they are NULL. */
bool exposure_covers(const struct exposure *exposure, const char *property,
                     const char *workload, const char *class);

/* ---- one trial ---- */

/* Returns whether the trial promised the property and has not tested it. */
bool exposure_trial_owes(const struct ledger_trial *t, const char *property);

/*
 * Returns a promise that the trial's faults have not put at risk although they
 * should have, or NULL. 'class' is that of its row, and may be NULL.
 */
const struct ledger_property *exposure_trial_lacks(const struct ledger_trial *t,
                                                   const char *class);

/* Returns "REASON; REMEDY"; each may be NULL. The caller frees. */
char *exposure_explain_why(const char *reason, const char *remedy);
/* Returns "not tested: TEXT: REASON; REMEDY". The caller frees. */
char *exposure_explain_lack(const struct ledger_property *p);

#endif
