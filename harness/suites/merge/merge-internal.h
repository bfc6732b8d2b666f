/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the steps of a merge share:
 *
 *   search.c -> admit.c and trials.c, part by part -> gates.c or hunts.c
 */
#ifndef ORDEAL_HARNESS_MERGE_MERGE_INTERNAL_H
#define ORDEAL_HARNESS_MERGE_MERGE_INTERNAL_H

#include "harness/suites/gate/part.h"
#include "harness/suites/merge/merge.h"

/* A violation in a part whose state may not name its bundle. */
struct merge_violation {
    const char *signature;
    const char *run; /* the last component of the bundle's path */
};

struct merge_part {
    const char *dir; /* absolute, without links */
    bool is_gate;
    struct part part; /* its count is 0 if the state file is damaged */
    bool finished, strict;
    bool counts; /* false: only its violations do */
    struct merge_violation *violations;
    size_t violation_count;
};

struct merge {
    const struct merge_options *options;
    struct arena arena;
    struct merge_part *parts; /* by index, the latest run first */
    size_t part_count;
    const struct merge_part *model; /* a readable one with the merge's plan */
    struct part_summary summary;
    const char *dir; /* of the result; absolute */
    const char *started_at, *ended_at;
    bool strict;
};

/* Notes that the part is damaged, which makes the merge incomplete. */
void merge_refuse_damaged(struct merge *m, const struct merge_part *p);

/*
 * Each joins the states of the parts of its kind, judges the result and writes
 * its reports. The merge's directory already has ledger.jsonl and KNOWN_FILE.
 * 'silent': these are a gate's hunts, so nothing is printed.
 */
int merge_hunts(struct merge *m, bool silent, enum run_status *ret,
                struct error *err);

#endif
