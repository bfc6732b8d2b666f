/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The verdict on a history that is not a run's: by its model, and by the
 * checkers that analyzer/imports/import.h makes available.
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_JUDGE_JUDGE_IMPORT_H
#define ORDEAL_ANALYZER_JUDGE_JUDGE_IMPORT_H

#include "analyzer/judge/judge-result.h"

/* As judge_model(), and also for the models that only checkers decide. */
int judge_import(const char *path, const struct analyzer_options *options,
                 struct workload_result **ret, struct error *err);

/* Adds duplicate_execution to the result of a model. */
int judge_import_retries(const struct judgement *j,
                         struct workload_result *result, struct error *err);

#endif
