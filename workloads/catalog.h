/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The workloads of one system: the stock workloads of its capabilities, and
 * those that it declares itself (docs/WORKLOADS.md).
 */
#ifndef ORDEAL_WORKLOADS_CATALOG_H
#define ORDEAL_WORKLOADS_CATALOG_H

#include "systems/own.h"
#include "workloads/workload.h"

/* Returns the stock workload that the name means for this system, or NULL. */
const struct workload_ops *workload_stock(const json_t *system_params,
                                          const char *name);

/* Checks the system's key "workloads", except the names of models. CONFIG
 * errors. */
int workloads_check(const struct system *s, struct error *err);

/* Returns a new object that maps the name of each workload that the system
 * serves to its description: stock workloads first, test commands last. */
json_t *workloads_of(const struct system *s);

/* Returns the declaration of a workload that is no stock workload, or NULL. */
const json_t *workload_own(const struct system *s, const char *name);

/* Overwrites the parameters of Ordeal's preset, a map with the workload's
 * "name", that the system states itself. */
void workload_adapt_preset(const struct system *s, json_t *preset);

/* Returns the first workload that the system declares, test commands last, or
 * NULL. The name is borrowed from the system. */
const char *workload_first_own(const struct system *s);

/* Makes a stock or a declared workload, and starts no program. CONFIG errors.
 */
struct workload *workload_new(const struct system *s, const char *name,
                              const json_t *params, uint64_t seed,
                              unsigned client_count, struct error *err);

/* A client is told only this, so it cannot keep two workloads with the same
 * capability apart. */
const char *workload_capability(const struct system *s, const char *name);

/* Returns the workload's first function that submits a job, or NULL. */
const char *workload_submitter(const struct system *s, const char *name);

/* Returns whether the workload makes the system call its downstream service. If
 * none is known to, any may. */
bool workload_has_effects(const struct system *s, const char *name);

/* Succeeds if the workload can share a trial with those of other capabilities
 * for which it succeeds. Otherwise a CONFIG error has the cause. */
int workload_check_sharing(const struct system *s, const char *name,
                           struct error *err);

/* Tells a new workload that others run beside it. Unless the system keeps them
 * apart, it gets keys of its own. */
void workload_begin_sharing(const struct system *s, struct workload *w);

/* Returns whether the system may have code for this workload alone. It has none
 * if Ordeal's own client speaks a general protocol, such as SQL. */
bool workload_has_own_endpoints(const struct system *s, const char *name);

/* Makes an operation of a declared workload from a user's words. *ret lives in
 * the arena. CONFIG errors. */
int workload_own_operation(const json_t *declaration, const char *function,
                           const json_t *args, struct rng *rng, struct arena *a,
                           struct operation *ret, struct error *err);

/* Returns whether a burst changes what the workload's clients do. */
bool workload_can_burst(const struct system *s, const char *name);

/* Returns whether the system can have the workload when a user names it, even
 * if its capabilities keep that out of default runs. */
bool workload_is_on_request(const struct system *s, const char *name);

/* Returns whether its clients hold something: slots, reservations or locks. */
bool workload_has_grants(const struct system *s, const char *name);

/* Settles whether the workload's row of derived/workloads.yaml is exempt from
 * the class "clock". That depends on its TTLs, and on 'max_clock_skew'. */
void workload_settle_clock(const struct system *s, const char *name,
                           json_t *row);

/* Returns whether they can give all of it back for a silence. */
bool workload_can_drain(const struct system *s, const char *name);

#endif
