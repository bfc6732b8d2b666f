/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The passes that can withdraw or replace what a checker found. passes.c lists
 * all of them, with the reason for their order.
 *
 * Threads: PASS_AFTER_CHECK runs in the checker's thread, and changes only its
 * run. The other stages run in the caller's.
 */
#ifndef ORDEAL_ANALYZER_JUDGE_PASSES_H
#define ORDEAL_ANALYZER_JUDGE_PASSES_H

#include "analyzer/judge/recheck.h"
#include "analyzer/result.h"

/* In the order of an analysis. */
enum pass_stage : uint8_t {
    PASS_AFTER_CHECK,   /* each call of a checker, also a repeated one */
    PASS_AFTER_CHECKER, /* once for each checker */
    PASS_AFTER_MODEL,   /* all of Ordeal's checkers and the model */
    PASS_AFTER_ALL,     /* also the user's own checkers */
};

struct review {
    /* For the first two stages. */
    const struct checker_ops *ops;
    struct checker_run *run;
    recheck_check *check;

    /* For the last two. */
    const struct table *table;
    struct workload_result *result;
    bool growing;       /* the run is not over */
    uint32_t page_size; /* of pages_find_size() */
    bool reads_doubted; /* passes set it: what reads lack may not be lost */
};

void passes_run(enum pass_stage stage, struct review *r);

#endif
