/* SPDX-License-Identifier: Apache-2.0 */
/* The analyzer's results as users see them: in their JSON form. */
#ifndef ORDEAL_TESTS_SAVED_RESULT_H
#define ORDEAL_TESTS_SAVED_RESULT_H

#include "analyzer/analysis.h"

static inline int
saved_result_of(const char *path, const struct analyzer_options *options,
                json_t **ret, struct error *err)
{
    CLEANUP(analysis_free_p) struct analysis *a = NULL;
    int status = analyzer_run(path, options, &a, err);

    *ret = analysis_save(a);
    return status;
}

static inline int
saved_result_of_table(const struct table *t,
                      const struct analyzer_options *options, json_t **ret,
                      struct error *err)
{
    CLEANUP(analysis_free_p) struct analysis *a = NULL;
    int status = analyzer_judge(t, options, &a, err);

    *ret = analysis_save(a);
    return status;
}

static inline int
saved_result_status(const json_t *saved)
{
    CLEANUP(result_free_p) struct workload_result *r = result_load(saved);

    return result_exit_status(r);
}

#endif
