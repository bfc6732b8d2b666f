/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The job pool under gate, hunt, shrink and --repeat. It runs trials on lanes,
 * records each in the ledger, passes on signals, counts the time, and settles
 * what a killed process left. Its user only says which trial comes next.
 *
 *   pool_init -> pool_open [-> pool_resume] -> pool_run* -> pool_release
 *
 * Nothing is lost at any moment: a process gets its scenario only after the
 * ledger names it, and its output names the bundle before the load begins. So
 * each trial that has a history is found again, and gets its record from its
 * bundle. The user hears of a trial only after that record is on disk.
 *
 * The first failure (a full disk) or a signal stops the pool: running trials
 * are interrupted and still recorded.
 *
 * Threads: the main thread (signals belong to it).
 */
#ifndef ORDEAL_HARNESS_JOBS_POOL_H
#define ORDEAL_HARNESS_JOBS_POOL_H

#include "harness/run/target.h"
#include "harness/suites/jobs/lane.h"
#include "harness/suites/jobs/lanes-auto.h"

struct provider_ops;

struct pool {
    struct runner *runner;
    char *dir; /* NULL: the ledger stays in memory */
    int lock_fd;
    struct ledger ledger;
    struct lane lanes[LANES_MAX];
    unsigned lanes_wanted; /* or LANES_AUTO; 1 at first */
    struct lanes_auto governor;
    unsigned allowed;           /* in this step; 'tick' may lower it */
    int64_t zero_ns, budget_ns; /* the budget counts from zero; 0: none */
    int signals_seen;
    bool stopping;
    struct error failure;
    /* Called once for a trial that has recorded wrong data while it runs. Only
     * its record will say whether that stands. Optional. */
    void (*sees_violation)(void *ctx, struct lane *l, const char *signature);
    void *watcher;
};

/* Returns a job's 'further_trials'. Given hosts do not boot, and the local
 * trials of a hunt differ in their options, so neither are reused. */
unsigned pool_further_trials(const struct provider_ops *provider);
/* The same for the rows of a gate, which reuse local nodes too. */
unsigned pool_further_rows(const struct provider_ops *provider);

/* A row of a gate whose workload runs beside others (ledger/shares.h). */
struct job_share {
    int64_t row;
    const char *scenario, *workload;
};

/* One trial. Texts may be NULL, and are not needed after pool_start(). With
 * PURPOSE_STATES it is 'ordeal crash-states', and its scenario a recording. */
struct job {
    enum ledger_purpose purpose;
    int64_t row;
    const char *option;                    /* of PURPOSE_OPTIONAL */
    const char *source, *stored, *repeats; /* for the ledger */
    const char
        *scenario; /* an id or a file; with a definition, where it goes */
    const json_t *definition; /* the scenario itself, or NULL */
    const char
        *stem; /* its files stay under this name; NULL: they are removed */
    /* Options of 'ordeal run'. */
    const char *output, *seed, *bug, *plan, *clients;
    int64_t window_ns;
    struct target target;
    const json_t *options; /* a list of further words, or NULL */
    bool stop;             /* on a violation */
    bool end_on_violation;
    bool record_disks;
    bool measures; /* its functions, into the record in the pool's directory */
    bool waits; /* mostly: once it has started, another job may have its lane */
    /* Each gets a record of its own, the job's own row first. */
    struct job_share *shares;
    size_t share_count;
    bool tied; /* it does not outlive a pool that is killed */
    /* Later jobs with the same options may reuse its process and its nodes. If
     * they have a stem, they may differ as orders do (harness/run/order.h). */
    unsigned further_trials;
    /* Instead of 'ordeal run': lane_fork(). It prints the same lines of JSON.
     */
    int (*body)(void *ctx, int lines);
    void *ctx;
};

/* Makes the job a repeat of a trial in doubt (ledger/doubts.h). Returns its
 * definition, a new reference that must outlive pool_start(). */
json_t *job_repeat(struct job *job, const struct ledger_trial *doubt);

/* Appends the job's options of 'ordeal run' to a list of words. */
void job_add_options(const struct job *job, json_t *words);

struct pool_ops {
    /* A lane is free. Returns whether it has started something. The pool's run
     * ends when it starts nothing and nothing runs. */
    bool (*start)(void *ctx);
    /* A trial has ended. 'manifest' is NULL if it left no bundle. Optional. */
    void (*finished)(void *ctx, const struct lane *l,
                     const struct manifest *manifest);
    /* A command has ended; its files are still there. Optional. */
    void (*exited)(void *ctx, const struct lane *l);
    /* Called in each step, before anything starts. Optional. */
    void (*tick)(void *ctx);
    /* A process between two trials keeps its nodes for the pool's next run. */
    bool keeps_idle;
};

/* Catches signals, and starts the clock. */
void pool_init(struct pool *p, struct runner *runner);
/* Makes and locks the directory, and reads its ledger. */
int pool_open(struct pool *p, const char *dir, struct error *err);
void pool_release(struct pool *p);

/*
 * Ends the processes that a killed pool left, and records their trials.
 * 'others' is a list from pool_processes(), or NULL. 'output' is searched for
 * runs to recover.
 */
int pool_resume(struct pool *p, const json_t *others, const char *output,
                struct error *err);

/* Returns the lane with a log that has been busy longest, or NULL. */
const struct lane *pool_oldest_lane(const struct pool *p);

/* While the caller prints nothing, it logs what that lane does. */
void pool_run(struct pool *p, const struct pool_ops *ops, void *ctx);

/* Each returns the lane, or NULL after setting the pool's failure. A command is
 * this program with the words (taken), and counts as 'weight' lanes. */
struct lane *pool_start(struct pool *p, const struct job *job);
struct lane *pool_start_command(struct pool *p, json_t *words, const char *stem,
                                unsigned weight, void *ctx);
/* The command that saves the state on which a recorded trial has failed. */
struct lane *pool_start_saving(struct pool *p, const char *bundle, void *ctx);

/* Asks all running jobs to end early, by a signal of base/signals.h.
 * pool_stop() also starts no more. */
void pool_interrupt(struct pool *p, int signo);
void pool_stop(struct pool *p);
/* Sends a signal to one lane, without marking it as 'signalled'. */
void pool_signal(struct pool *p, const struct lane *l, int signo);
/* Its process takes no further trial, and removes its nodes. */
void pool_retire(struct pool *p, const struct lane *l);
/* Retires all that are between two trials. Returns whether there was one. */
bool pool_retire_idle(struct pool *p);
/* The same, and waits until their nodes are gone. */
void pool_drain(struct pool *p);
/* Keeps the first failure, which stops the pool. */
void pool_fail(struct pool *p, const struct error *err);

/* Records a trial that was made elsewhere. Without an id it gets one. */
void pool_record(struct pool *p, const struct ledger_trial *t);

unsigned pool_busy(const struct pool *p);
/* Returns how many jobs with 'waits' are running. */
unsigned pool_count_waiting(const struct pool *p);
int64_t pool_now_ns(const struct pool *p);
int64_t pool_spent_ns(const struct pool *p);
int64_t pool_left_ns(const struct pool *p);
/* Returns [{"pid", "start_ticks"}] of all lanes. New reference. */
json_t *pool_processes(const struct pool *p);

#endif
