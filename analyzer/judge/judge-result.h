/* SPDX-License-Identifier: Apache-2.0 */
/* What judge-model.c hands to judge-result.c. */
#ifndef ORDEAL_ANALYZER_JUDGE_JUDGE_RESULT_H
#define ORDEAL_ANALYZER_JUDGE_JUDGE_RESULT_H

#include "analyzer/judge/judge-model.h"

/* Everything between the file and the result. */
struct judgement {
    const char *path;
    const struct analyzer_options *options;
    const struct format_ops *format;
    struct guess *guess; /* watches the reading, or NULL */
    struct calls *calls;
    struct check_result result;
    int64_t read_ns, check_ns;
    bool doubt_told; /* the reason has the doubt about the history */
    bool guessed;    /* the model is one of several */
    bool no_shrink;  /* only the verdict is needed */
};

/* The result of judge_model. */
struct workload_result *judge_result(const struct judgement *j);

/* coverage.c: appends remarks on how little a valid history shows. */
void coverage_remarks(const struct calls *c, struct buf *out);
/* Appends what limits the meaning of a violation. */
void coverage_violation_remarks(const struct calls *c, const struct decision *d,
                                struct buf *out);

#endif
