/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From any history, in any format, to a verdict by a model:
 *
 *   file --format--> records --model--> calls --check_calls--> result, evidence
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_JUDGE_JUDGE_MODEL_H
#define ORDEAL_ANALYZER_JUDGE_JUDGE_MODEL_H

#include "analyzer/analyzer.h"
#include "analyzer/explain/check.h"
#include "analyzer/result.h"

/*
 * The models that a history may be about, the strongest first: what it allows
 * all others allow.  Returns how many; -1 and CONFIG: none, or it cannot be
 * read.
 */
#define MODEL_GUESSES_MAX 4
struct guess;

/* Guesses by the first records. The caller frees *ret_guess, also after -1. */
int guess_first(struct guess **ret_guess, const char *path,
                const struct analyzer_options *o,
                const struct model_ops *ret[MODEL_GUESSES_MAX],
                struct error *err);

/* For calls_options.watch; 'arg' is the guess. */
record_sink guess_watch;

/* Guesses by all records, and reads them unless guess_watch has seen them. */
int guess_final(struct guess *g, const char *path,
                const struct model_ops *ret[MODEL_GUESSES_MAX],
                struct error *err);
void guess_free_p(struct guess **g);

/*
 * Applies the settings of the history's run where the options leave the choice
 * open: replaces the models, and sets o->initial.  Returns how many models are
 * left (judge-run.c).
 */
struct run_effect {
    char said[256];     /* the options that the run stands for, or "" */
    bool unknown_level; /* a violation may be allowed at the run's level */
};
int judge_apply_run(struct analyzer_options *o,
                    const struct model_ops *models[MODEL_GUESSES_MAX],
                    int count, struct run_effect *ret);

/*
 * Judges the history at 'path'.  The result has no findings and no
 * properties yet.  -1: there is no history to judge,
 * or evidence that was asked for could not be written.
 */
int judge_model(const char *path, const struct analyzer_options *options,
                struct workload_result **ret, struct error *err);

/* The same in two steps, for a caller that reads the history itself: empty
 * calls of options->model (NULL: judge_model says why there are none), and the
 * judgement of the finished ones, which it takes. */
struct calls *judge_calls_new(const struct analyzer_options *options);
int judge_calls(const char *path, const struct analyzer_options *options,
                const struct format_ops *format, struct calls *calls,
                struct workload_result **ret, struct error *err);

/* Whether a check of the history reads it literally (struct record_reading). */
bool judge_is_literal(const char *path, const struct analyzer_options *options);

/* The result for a terminal; and its end alone: who decided, and why. */
void judge_model_print(const struct workload_result *result, const char *path,
                       FILE *out);
void judge_model_print_how(const struct workload_result *result, FILE *out);

#endif
