/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What 'ordeal system test' asked of a workload, judged like a run: nothing is
 * broken and one client asks, so that a contradiction is a mistake of the
 * client program, or of the system at its simplest.
 *
 *   begin -> (invoke -> answer) ... -> end
 */
#ifndef ORDEAL_HARNESS_RUN_SYSTEM_JUDGE_H
#define ORDEAL_HARNESS_RUN_SYSTEM_JUDGE_H

#include "harness/base/history.h"
#include "workloads/workload.h"

/* CONFIG unless 'level', the value of 'key', is NULL or one of isolation. */
int system_judge_check_level(const char *key, const char *level,
                             struct error *err);

/* What judges the workload on a system with these promises; the levels of both
 * were checked. */
const char *system_judge_model(const struct system *system,
                               const struct workload *w);

struct system_judge {
    const struct cluster *cluster;
    /* All that was asked, then what each node was asked; NULL: not judged. */
    struct history_writer *histories[1 + NODE_COUNT_MAX];
    char *paths[1 + NODE_COUNT_MAX];
    uint32_t process, attempt;
    struct id128 operation; /* the last */
};

/* Files are in the cluster's directory until the end. */
int system_judge_begin(struct system_judge *j, const struct cluster *cluster,
                       const struct system *system,
                       const struct workload *workload, struct error *err);
void system_judge_invoke(struct system_judge *j, const struct operation *op,
                         unsigned node);
void system_judge_answer(struct system_judge *j, const struct operation *op,
                         unsigned node, const struct attempt_result *r);

/* The contradiction in words, to be freed; NULL: there is none. */
char *system_judge_end(struct system_judge *j);

#endif
