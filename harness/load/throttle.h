/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Backpressure for jobs. A submission is acknowledged at once, however far the
 * workers are behind, so a fixed rate can bury a slow system. The throttle
 * follows the backlog: the recently accepted jobs that have had no effect yet.
 * Old ones drop out, since they may be lost. It decides no verdict.
 *
 * A flood builds a backlog on purpose, to fill the system's queues. Clients
 * then have no rate, until the system refuses or has accepted as many jobs as
 * its workers are known to do in a short time.
 *
 * Threads: any. A NULL throttle has no backlog.
 */
#ifndef ORDEAL_HARNESS_LOAD_THROTTLE_H
#define ORDEAL_HARNESS_LOAD_THROTTLE_H

#include "systems/system.h"

struct downstream;
struct throttle;

/* Borrows all. Returns NULL without a service. */
struct throttle *throttle_new(struct downstream *service,
                              const json_t *system_params, struct clock *clock);
void throttle_free(struct throttle *t);

/* Call it with the last result of each operation. */
void throttle_observe(struct throttle *t, const struct operation *op,
                      const struct attempt_result *r);

/* Returns whether more than a few jobs are waiting. */
bool throttle_has_backlog(const struct throttle *t);

/* No flood begins before a job has had its effect. */
void throttle_set_flood(struct throttle *t, bool on);
bool throttle_floods(const struct throttle *t);

/* Returns the rate that the backlog allows. One of 0 or less is kept. */
double throttle_rate(const struct throttle *t, double rate);

#endif
