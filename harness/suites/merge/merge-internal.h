/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the steps of a merge share:
 *
 *   search.c -> admit.c and trials.c, part by part -> gates.c or hunts.c
 */
#ifndef ORDEAL_HARNESS_MERGE_MERGE_INTERNAL_H
#define ORDEAL_HARNESS_MERGE_MERGE_INTERNAL_H

#include "harness/suites/ledger/builds.h"
#include "harness/suites/merge/merge.h"
#include "harness/suites/rows/state.h"
#include "harness/suites/tracking/leftovers.h"
#include "harness/suites/tracking/tracker.h"

/* A violation in a part whose state may not name its bundle. */
struct merge_violation {
    const char *signature;
    const char *run; /* the last component of the bundle's path */
};

struct merge_part {
    const char *dir; /* absolute, without links */
    bool is_gate;

    /* From its state file. Texts may be NULL. */
    struct part part; /* its count is 0 if that file is damaged */
    const char *name; /* of its suite or its system */
    const char *started_at, *ended_at;
    int64_t spent; /* it only orders the runs of one part */
    bool finished, strict;
    const char *no_verdict; /* why its search has none */

    /* What the merge makes of it. */
    struct gate_state *gate; /* NULL unless it is a readable gate */
    bool admitted;           /* it has the merge's plan */
    bool counts;             /* false: only its violations do */
    bool covers;             /* its index needs no other run */
    struct builds builds;
    struct merge_violation *violations;
    size_t violation_count, violation_cap;
};

struct merge {
    const struct merge_options *options;
    struct arena arena;
    json_t *known_lists;      /* that the parts borrow */
    struct merge_part *parts; /* by index, the latest run first */
    size_t part_count, part_cap;
    const struct merge_part *model; /* a readable one with the merge's plan */
    struct ledger build_records;    /* that the parts' builds borrow */
    struct part_summary summary;
    const char *dir; /* of the result; absolute */
    const char *started_at, *ended_at;
    bool strict;
};

#define MERGE_EACH_PART(p, m)                                                  \
    for (struct merge_part *p = (m)->parts; p < (m)->parts + (m)->part_count;  \
         p++)

/* Returns a tracker that has joined the records of all parts. */
struct tracker merge_records(struct merge *m);

/* ---- search.c ---- */

/* Adds the parts below the options' directories. CONFIG: there is none. */
int merge_search(struct merge *m, struct error *err);
void merge_add_part(struct merge *m, const struct merge_part *p);

/* ---- part-load.c; texts are the arena's ---- */

enum merge_content { HOLDS_NOTHING, HOLDS_PART, HOLDS_WHOLE_RUN, HOLDS_MERGE };

/* Returns what p->dir holds, and fills in a part. */
enum merge_content merge_part_load(struct merge *m, struct merge_part *p);

/* Fills an empty ledger from the part's file. Returns the file's digest; none
 * if it cannot be read. Threads: any. */
struct digest merge_part_load_ledger(const struct merge_part *p,
                                     struct ledger *l);

/*
 * Ends the trials that the part left open, and adds the findings that only its
 * state file has. Returns false if its ledger is missing, or has changed since
 * the part finished.
 */
bool merge_part_settle(const struct merge_part *p, struct ledger *l,
                       struct digest digest);

/* ---- admit.c ---- */

/* Sorts the parts, and chooses the model. CONFIG: none is readable. */
int merge_choose_plan(struct merge *m, struct error *err);
/* Decides whether the part counts. Call it in the order of the parts. */
void merge_admit(struct merge *m, struct merge_part *p, bool damaged);
/* Names the parts of other builds and the missing ones, after all are admitted.
 */
void merge_check_complete(struct merge *m);

/* Borrows the texts. A damaged or foreign part makes the merge incomplete. */
void merge_note(struct merge *m, enum part_problem problem, const char *text,
                const char *directory);
void merge_refuse_damaged(struct merge *m, const struct merge_part *p);

/* ---- trials.c ---- */

/* Admits each part, and writes the merge's ledger. */
int merge_trials(struct merge *m, struct error *err);

/*
 * Each joins the states of the parts of its kind, judges the result and writes
 * its reports. The merge's directory already has ledger.jsonl and KNOWN_FILE.
 * 'silent': these are a gate's hunts, so nothing is printed. 'hunt_dir' is
 * their merge, or NULL.
 */
int merge_hunts(struct merge *m, bool silent, enum run_status *ret,
                struct error *err);
int merge_gates(struct merge *m, const char *hunt_dir, enum run_status *ret,
                struct error *err);

#endif
