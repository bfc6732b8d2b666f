/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The analyzer: from a history to verdicts, offline.  It is a library above
 * base, and the headers beside this one are all that the driver includes.
 *
 *   history --table--> operations --facts--> checkers (threads) --> result
 *
 * analysis.h and result.h have the result, and docs/dev/FORMATS.md its
 * JSON. The verdict is the worst of all checkers: invalid > unknown > valid.
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_ANALYZER_H
#define ORDEAL_ANALYZER_ANALYZER_H

#include <jansson.h>
#include <stdatomic.h>

#include "base/clock.h"
#include "base/error.h"

struct analysis;
struct check_progress;
struct opportunities;
struct read_limit;
struct run_settings;
struct table;
struct workload_result;

/* Enough for ten million operations; a check that needs more is stuck. */
#define ANALYZER_DEADLINE_DEFAULT_NS (120 * NS_PER_S)

/* Whether the history is a run's, which was driven by our rules. */
enum analyzer_origin {
    ORIGIN_FROM_META, /* a run when meta names its scenario */
    ORIGIN_RUN,
    ORIGIN_FOREIGN,
};

struct analyzer_options {
    int64_t deadline_ns; /* how long checkers may take; 0: the default */
    /* Names of checkers, NULL-terminated; NULL: all that apply. */
    const char *const *checkers;
    enum analyzer_origin origin;
    /* The rest is for judging by a model (analyzer/judge/judge-model.h). */
    const char *from, *model, *initial; /* NULL: detected; the default */
    const char *const *ignore; /* fields of op maps that tell nothing, ends
                                  with NULL; or NULL */
    const char *name;          /* of the history for people; NULL: its path */
    bool overdrafts;           /* the balances of a bank may be negative */
    bool knossos;              /* meaning of fail: analyzer/calls/calls.h */
    size_t memory_bytes;       /* cap of the engines; 0: the default */
    unsigned jobs;             /* threads; 0: one per processor */
    const char *certificate, *html, *core; /* files to write, or NULL */
    /* The checkers found an order that the model does not know of: what it
     * calls invalid is undecided.  Set by analyzer_run. */
    bool explained;
    struct opportunities *opportunities; /* set by analyzer_run too */
    const atomic_bool *stop; /* ends the check with what there is, or NULL */
    /* Started by the caller.  It bounds the reading, and its deadline replaces
     * deadline_ns.  NULL: none. */
    struct read_limit *limit;
    /* What the Jepsen run of this history says about itself, or NULL. */
    const struct run_settings *run;
    /* The run is under way, so a write that reads miss may still come back. */
    bool growing;
    /* The field of an imported history's completions that orders the commits
     * of transactions, or NULL. */
    const char *version_order;
    const char
        *idempotency_key; /* that field of an imported history, or NULL */
    struct check_progress *progress; /* is told how far the check is, or NULL */
    bool joined; /* the file is the logs of several clients in a row */
    /* Adds the minimal core (docs/dev/FORMATS.md) to whatever is
     * invalid. */
    bool core_wanted;
    /* A checker program (analyzer/own/own.h): a command for sh, or NULL. The
     * directory and the file for its standard error may be NULL. */
    const char *program, *program_directory, *program_log;
    int64_t program_timeout_ns; /* 0: ANALYZER_DEADLINE_DEFAULT_NS */
    /* Without a program: the run's own result, or NULL. */
    const struct workload_result *recorded;
    /* The "explanation" leaves out the engines, and fits so many columns (0:
     * 100). Neither is for a result that is stored or printed as JSON. */
    bool brief;
    unsigned columns;
};

/*
 * Judges the history at 'path', whoever wrote it: a file, or a bundle (a
 * directory with history.ordeal).  0 and a new analysis, or -1 when there is
 * no history to judge (CONFIG: no such file, not a history, no such checker),
 * or when evidence that was asked for could not be written and nothing is
 * invalid.  A damaged or malformed history is judged up to the damage and never
 * valid, and neither is a run without an operation that succeeded.
 *
 * The model judges, too, where the table has no checker for it, or when one of
 * the options is about it: whatever is asked for, all checkers are heard.
 */
int analyzer_run(const char *path, const struct analyzer_options *options,
                 struct analysis **ret, struct error *err);

/* The same of a finished table (analyzer/table/table.h). */
int analyzer_judge(const struct table *t,
                   const struct analyzer_options *options,
                   struct analysis **ret, struct error *err);

/*
 * Gives a stored result that lists no findings one for each distinct signature,
 * and at least one for each invalid checker. It checks the history again;
 * 'bundle' may be NULL if that is gone. 'start_ns' is the start of the run's
 * first phase.
 */
void analyzer_add_findings(struct workload_result *stored, const char *bundle,
                           const char *workload, int64_t start_ns);

/* The checker of a scenario's row of the failure matrix. */
#define FAILURE_CHECKER "failure_outcome"

/* Returns the name of the model that has this name or alias, or NULL. */
const char *analyzer_model_name(const char *name);

/* Returns the name of the i-th listed model, or NULL after the last one. */
const char *analyzer_model_listed(size_t i);

/* Returns whether an isolation level orders transactions by real time. NULL and
 * unknown names stand for strict serializability. */
bool analyzer_level_is_real_time(const char *level);

/* The file that holds the history: 'path' itself, or that of a bundle.  The
 * caller frees. */
char *analyzer_history_path(const char *path);

/* The command 'ordeal check'; argv[0] is "check".  Returns the exit status. */
int analyzer_cli(int argc, char **argv);

#endif
