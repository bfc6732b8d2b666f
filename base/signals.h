/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SIGINT, SIGTERM and SIGHUP as requests to end in order.  A command that makes
 * nodes catches them, and then removes what it made.
 *
 * Happy path: signals_catch() before the first node; every wait asks
 * signals_came() and ends early; the command closes its deployment.
 *
 * A signal ends every wait for a node. Heals go on until it is overdue: they
 * wait with signals_poll() and signals_sleep_ns(). What still asks a node ends
 * with signals_abandoned(). Only the removal of nodes keeps its own deadlines.
 */
#ifndef ORDEAL_BASE_SIGNALS_H
#define ORDEAL_BASE_SIGNALS_H

#include <signal.h>

#include "base/clock.h"

/* A request that ends a run's window, and leaves the later waits their time. */
#define SIGNALS_PATIENT SIGUSR1

void signals_catch(void);

/* How many requests came; the same one sent twice at once counts once. */
int signals_count(void);

/* Whether any came: the 'given_up' of waits. */
bool signals_came(void);

/* Whether one came that is not SIGNALS_PATIENT. */
bool signals_urgent(void);

/* Forgets the requests, unless one is urgent: their window has ended. */
void signals_forget_patient(void);

/* Whether the first came so long ago that heals are given up, too. */
bool signals_overdue(void);

/* The same a little later: nodes that were not healed are asked no more. */
bool signals_expired(void);

/* The same much later: no node is asked any more. */
bool signals_abandoned(void);

/* Whether it is overdue, or a second one came: the 'given_up' of waits for more
 * evidence. */
bool signals_hurry(void);

/* As clock_poll(), but an overdue signal acts as the deadline. */
bool signals_poll(struct clock *c, int64_t deadline_ns, int64_t interval_ns,
                  bool (*ready)(void *ctx), void *ctx);

/* Returns false, and early, if a signal is overdue. */
bool signals_sleep_ns(struct clock *c, int64_t duration_ns);

#endif
