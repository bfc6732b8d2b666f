/* SPDX-License-Identifier: Apache-2.0 */
/* What the checkers of crashes, logs and timeouts share. */
#ifndef ORDEAL_ANALYZER_CHECKERS_RUNTIME_H
#define ORDEAL_ANALYZER_CHECKERS_RUNTIME_H

#include "analyzer/checkers/checker.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/notes.h"

/* Times are data: their difference may not fit an integer. */
static inline double
runtime_seconds(int64_t from_ns, int64_t to_ns)
{
    return ((double)to_ns - (double)from_ns) / 1e9;
}

/* ---- crash.c ---- */

/*
 * Adds an item to the result's "crashes", unless one has the same signature.
 * 'log' is a note with "text", "frame" and "quote", or NULL; 'ended' is a note
 * "exit", or NULL; 'text' is the finding in one line.
 */
void crash_add(struct checker_run *run, const struct remark *log,
               const struct remark *ended, const char *text);

/* Returns the note "failed_start" of an exit, or NULL if it has none or the
 * process has served a request. */
const struct remark *crash_failed_start(const struct table *t,
                                        const struct remark *ended);

/* As crash_add(), for the result's "excused": what the host can explain, and
 * why. */
void crash_excuse(struct checker_run *run, const struct remark *log,
                  const struct remark *ended, const char *text,
                  const char *why);

/* Returns "signal 6", "exit status 1" or "an unknown status". The caller frees.
 */
char *crash_how(const struct remark *ended);

/* Returns "SERVICE, signal 6" of a note "exit". The caller frees. */
char *crash_exit(const struct remark *ended);

/* Returns a copy of the lines in the "quote" of a note, or NULL. */
struct strings *crash_quote(const struct remark *log);

/* Whether the report shows a defect on any host: that of a sanitizer, a failed
 * assertion, or data that cannot be parsed. 'log' may be NULL. */
bool crash_is_defect(const struct remark *log);

/* Whether the report is about a write that a full disk can have failed. */
bool crash_blames_disk(const struct remark *log);

/* Appends "'TEXT' at FRAME". */
void crash_describe(const struct remark *log, struct buf *out);

/* Whether a note "exit" is that of the main process of the service that 'like'
 * names. */
bool crash_ends_service(const struct remark *ended, const struct remark *like);

/* Whether this note "exit" or "log" is a reaction to a fault that has
 * "may_crash", such as an I/O error. A crash after the heal's restart is not.
 */
bool crash_is_provoked(const struct table *t, const struct remark *r);

static inline bool
crash_is_sanitizer(const struct remark *log)
{
    return log != NULL &&
           strcmp(fields_text(&log->fields, "kind"), "sanitizer") == 0;
}

/* Whether a supervisor gave up. It does not say why its child failed, so any
 * disk that was full may be the reason. */
static inline bool
crash_is_surrender(const struct remark *log)
{
    return strcmp(fields_text(&log->fields, "kind"), "supervisor") == 0;
}

/* ---- touched.c ---- */

/* Whether a fault touched the process that the note is about. */
bool touched_by_fault(const struct table *t, const struct remark *r);

/* Whether a fault, an absent peer or a client that hung up can have caused a
 * note "log" or "suspect". Only a fault that fails writes excuses a panic. */
bool touched_excuses_log(const struct table *t, const struct remark *log);

/* The same for a note "exit" of a worker. */
bool touched_excuses_worker(const struct table *t, const struct remark *ended);

/* Whether a note "log" reports a crash that nothing excuses. */
bool touched_log_counts(const struct table *t, const struct remark *log);

/* ---- deaths.c ---- */

/* Whether a child ended while its node was starting, as the temporary server of
 * an entrypoint script does. */
bool deaths_is_part_of_start(const struct table *t, const struct remark *r);

/* Returns a sentence for each daemon that ended without a crash or a fault. */
json_t *deaths_describe(const struct table *t);
/* Makes the verdict unknown if there is such a daemon. */
void deaths_check(struct checker_run *run);
/* Postpones the verdict if only the margin after a fault explains an end. */
void deaths_excuse(struct checker_run *run);
/* The sentence of one note "exit", or NULL. */
json_t *deaths_describe_one(const struct table *t, const struct remark *r);

/* ---- unexpected-exit.c ---- */

/* Whether the note "log" belongs to an exit, and shares its verdict. */
bool exits_cover(const struct table *t, const struct remark *log);

/* Whether the host explains an unexpected exit before 'to_ns'. */
bool exits_host_explains(const struct table *t, int64_t to_ns, struct buf *why);

/* Whether the node's last exit is a crash that the host does not explain. */
bool exits_last_is_own(const struct table *t, const char *node);

/* Whether the host paused the system at that exit, and the start before did not
 * end alike. */
bool exits_last_was_starved(const struct table *t, const char *node,
                            struct buf *why);

/* Returns the statuses with which daemons exited only below a supervisor or
 * while a fault kept them from their store, and without a crash report; or
 * NULL. */
json_t *exits_list_dependent(const struct table *t);

/* Whether the node answered a request between the two notes. 'from' may be
 * NULL. */
bool exits_served(const struct table *t, const struct remark *from,
                  const struct remark *to);

/* Whether a daemon had exited by then with a status in the meta's "exits". */
bool exits_left_down(const struct table *t, int64_t to_ns);

/* ---- outages.c ---- */

struct service_gap;
struct service_revival;
struct service_sum;

/* Reports a stall during the load, unless availability has a violation already.
 * 'partial' is the anomaly of one function or key. */
void outages_check(struct checker_run *run, enum anomaly partial);

/* Tells a diagnosis since when availability's stall lasted; 'node' may be 0. */
void outages_locate(struct checker_run *run, int64_t since_ns, uint16_t node);

/* Postpones the verdict if a fault has cut short a stall that had no cause. */
void outages_excuse(struct checker_run *run);
/* 'calm' is the calm period in which the gap began, or NULL. The first returns
 * whether the gap lasted until a fault, and the second awaits its return. */
bool outages_was_cut_short(const struct service_timeline *s,
                           const struct service_gap *gap,
                           const struct service_gap *calm);
void outages_postpone(struct checker_run *run, const struct service_gap *gap,
                      const struct service_gap *calm);

/* Makes the verdict unknown, because the stalls of a gap exceed the limit only
 * together. 'what' begins the sentence, as in "no tick came". */
void outages_doubt(struct checker_run *run, const char *what,
                   const struct service_gap *gap, const struct service_sum *sum,
                   int64_t limit_ns);
/* The same, because only a restart may have ended a stall. */
void outages_doubt_revival(struct checker_run *run, const char *what,
                           const struct service_revival *r);

/* ---- obstacles.c: what Ordeal itself put in the system's way ---- */

/* Returns whether an obstacle explains the exit or the crash report 'about',
 * and then appends it. 'reason' is the one that the daemon gave, or NULL. */
bool obstacles_explain_crash(const struct table *t, const struct remark *about,
                             const char *reason, struct buf *why);

/* Withdraws any other violation that an obstacle explains. */
void obstacles_review(const struct checker_ops *ops, struct checker_run *run);

/* ---- host.c.  When one of these is true, it has appended the measurement. */

/* The host ran out of disk space by then, or the node of 'about' says so just
 * then although no fault filled its disk. With 'about' NULL, any node has said
 * so under load. */
bool host_was_full(const struct table *t, int64_t time_ns,
                   const struct remark *about, struct buf *why);

/* The host's OOM killer may have ended a daemon by then. */
bool host_killed(const struct table *t, int64_t to_ns, struct buf *why);

/* The host paused the system when a process exited. */
bool host_starved_exit(const struct table *t, int64_t time_ns, struct buf *why);

/* Makes a violation unknown, with "infra": true in the result. */
void host_withdraw(struct checker_run *run, const char *why);

/* Returns whether requests were sent in the span that ends at this time, and
 * each was answered within the limit. Starvation then explains nothing. */
bool host_answered_within(const struct table *t, int64_t to_ns, double span_s,
                          double limit_s);

/* Withdraws a violation that is timed (checker_timed), if the host explains it.
 */
void host_review(struct checker_run *run);

/* Withdraws what models found in the last reads, if the nodes need not have
 * converged: the load still runs, or 'agreement' was withdrawn. */
void host_review_final_reads(const struct table *t, bool growing,
                             struct workload_result *result);

#endif
