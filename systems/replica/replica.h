/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reference replica as a system under test: shared by its operations
 * (replica.c) and its client (client.c).  replica/API.md is what both
 * speak.
 */
#ifndef ORDEAL_SYSTEMS_REPLICA_REPLICA_H
#define ORDEAL_SYSTEMS_REPLICA_REPLICA_H

#include "systems/service.h"
#include "systems/system.h"

#define REPLICA_CLIENT_PORT 7100
#define REPLICA_PEER_PORT 7101

/* The daemon's --engine for a capability; NULL: the default one. */
const char *replica_engine(const char *capability);

/*
 * What a daemon that speaks the API says of itself, over HTTP
 * (systems/system.h has the contracts).
 */
extern const struct system_status_ops replica_status_ops;
/* One primary, and all others its backups in the same term. */
bool replica_ready(const struct system *system, const struct cluster *c,
                   int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX]);
int replica_digest(const struct cluster *c, unsigned node, int64_t timeout_ns,
                   struct system_digest *ret, struct error *err);

extern const struct system_exits replica_exits;
extern const struct system_crash_ops replica_crash_ops;

/* Logical time in slots, advanced by ticks: an answer is remembered for
 * "ttl_slots" + "retry_slots" of the limits (docs/dev/FORMATS.md). */
struct memory *replica_memory_new(const json_t *limits);

/* What a daemon answers (status, digest, metrics; none when it is down) and
 * what its service left (systems/service.h), as files in 'dir'. */
int replica_collect(const struct system_node *n, const char *dir,
                    struct error *err);

/*
 * A client of every capability: which one it is the daemon's engine decides
 * (functions, arguments and results in docs/dev/FORMATS.md).  Error
 * classes of attempts, beside the replica's own codes: "refused" (fail: no
 * connection, nothing left), "timeout", "reset" and "malformed_reply"
 * (unknown).  Borrows the cluster.
 */
struct client *replica_client_new(const struct cluster *c, uint64_t client_id,
                                  struct error *err);

#endif
