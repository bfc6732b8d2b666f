/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the trials of a gate or a hunt were meant to do and never did. The list
 * of artifacts/untested.h names each gap. A search may miss the primary or a
 * role by chance, so these gaps keep only rows from passing.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_GAPS_H
#define ORDEAL_HARNESS_LEDGER_GAPS_H

#include "base/limits.h"
#include "harness/suites/ledger/exposure.h"

/* The reports list any further untested promises. */
#define GAPS_PROMISES_MAX 3
#define GAPS_CLASSES_MAX 14 /* more than there are classes of faults */

struct verdict_plan;

enum gap_kind { GAP_FAILOVER, GAP_PRIMARY, GAP_ROLE, GAP_HOST, GAP_PROMISE };

struct gap {
    enum gap_kind kind;
    char name[96];     /* of what was not tested, or "" */
    char property[32]; /* the id, if that is a property */
    char text[512];    /* why, and what to do; without a name, a sentence */
};

struct gaps {
    struct gap items[5 + NODE_COUNT_MAX + GAPS_PROMISES_MAX + GAPS_CLASSES_MAX];
    size_t count;
    bool unproven; /* one of them rules out a pass */
};

/* The roles that faults may hit; none if the system has only one. */
struct gap_roles {
    char names[NODE_COUNT_MAX][64];
    size_t count;
};

/* 'counts' says for each trial whether it counts towards a pass. */
struct gaps gaps_find(const struct ledger *l, const struct verdict_plan *plan,
                      const bool *counts);

/* Adds a promise of the scope that was not tested, which rules out a pass.
 * 'name' may be "". */
void gaps_add_unproven(struct gaps *gaps, const char *name, const char *text);

/* Adds a property that was never at risk, which rules out a pass. */
void gaps_add_promise(struct gaps *gaps, const struct exposure_item *item);

/* ---- gaps-file.c: the keys "gaps" and "roles"; new references ---- */

json_t *gaps_to_json(const struct gaps *gaps);
struct gaps gaps_from_json(const json_t *list);
json_t *gap_roles_to_json(const struct gap_roles *roles);
struct gap_roles gap_roles_from_json(const json_t *list);

#endif
