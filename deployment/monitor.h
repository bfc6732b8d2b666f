/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows the logs and consoles of a deployment, and records what happens there
 * as notes of a history: exits of services, crash reports, assertions, status
 * samples and the load of the host. It judges nothing.
 *
 *   monitor_new -> (sample | suspend -> resume)* -> finish -> free
 *
 * Threads: monitor_sample() from any, the rest from the owner's.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_MONITOR_H
#define ORDEAL_HARNESS_DEPLOYMENT_MONITOR_H

#include "base/history.h"
#include "deployment/deployment.h"

/* For one status query; a healthy node answers in milliseconds. */
#define MONITOR_STATUS_TIMEOUT_NS (2 * NS_PER_S)

struct monitor;
struct note;

/* Writes all log lines to 'logs_path', with the times of 'clock'. */
struct monitor *monitor_new(struct deployment *d,
                            struct history_writer *history,
                            const char *logs_path, struct clock *clock);
void monitor_free(struct monitor *m); /* NULL is fine */

/* Notes wait between these two calls, so that the history can be replaced. */
void monitor_suspend(struct monitor *m);
void monitor_resume(struct monitor *m, struct history_writer *history);

/* From now on 'tap' also gets each log line, in the thread of its node. */
typedef void monitor_tap_fn(void *ctx, unsigned node, const char *line);
void monitor_tap(struct monitor *m, monitor_tap_fn *tap, void *ctx);

/* From now on a role with "restart" does not exit by design. */
void monitor_end_start(struct monitor *m);

/* note_record() into the current history, from any thread. */
void monitor_add_note(struct monitor *m, struct note *note);

/* Returns which of Ordeal's own processes has failed, or NULL. 'm' may be NULL.
 */
const char *monitor_own_failure(struct monitor *m);

/* Returns which node's logs exceed which limit, or NULL. 'm' may be NULL. */
const char *monitor_flood(struct monitor *m);
/* Pauses all services for good, so that their logs grow no further. */
void monitor_stop_flood(struct monitor *m);

/* Returns for how long the host has been starved so far. NULL is fine. */
int64_t monitor_starved_ns(struct monitor *m);
/* The same for the time that it has withheld from the system. */
int64_t monitor_lost_ns(struct monitor *m);

/* Queries a node's status, and records it if it changed. */
struct system_status monitor_sample(struct monitor *m, unsigned node,
                                    int64_t timeout_ns);
/* Whether a sample of the node had a commit position above 0. */
bool monitor_has_committed(struct monitor *m, unsigned node);

/*
 * Takes the last samples, collects the nodes' files as DIR/NODE/, and records
 * the exits that only the collected consoles show.
 */
int monitor_finish(struct monitor *m, const char *dir, struct error *err);

#endif
