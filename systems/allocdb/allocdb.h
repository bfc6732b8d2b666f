/* SPDX-License-Identifier: Apache-2.0 */
/*
 * AllocDB as a system under test: what its operations (allocdb.c), its keeper
 * (keeper.c) and its clients share.  systems/allocdb/README.md has the
 * contract.
 *
 * The daemon elects no primary and takes its time from its clients.  What its
 * keeper and its clients must agree on is in the cluster's runtime directory,
 * for any thread and process:
 *
 *   allocdb.view   the view and its primary, written by the keeper
 *   allocdb.slot   logical time (clock.c)
 *   allocdb.apart  there when clients do not agree on time
 *   allocdb.lock   held to start, end or rewrite a daemon
 */
#ifndef ORDEAL_SYSTEMS_ALLOCDB_ALLOCDB_H
#define ORDEAL_SYSTEMS_ALLOCDB_ALLOCDB_H

#include "base/buf.h"
#include "systems/http.h"
#include "systems/keeper.h"
#include "systems/service.h"
#include "systems/system.h"

#define ALLOCDB_CLIENT_PORT 18000
#define ALLOCDB_CONTROL_PORT 17000
#define ALLOCDB_PEER_PORT 19000
#define ALLOCDB_NODES 3 /* it is made for exactly these */

#define ALLOCDB_DATA "/data/allocdb"
#define ALLOCDB_WAL ALLOCDB_DATA "/state.wal"
#define ALLOCDB_METADATA ALLOCDB_DATA "/replica.metadata"
#define ALLOCDB_PREPARED ALLOCDB_DATA "/replica.metadata.prepare"

extern const struct system system_allocdb;
extern const struct service allocdb_service;

/* A description with this "client" starts AllocDB itself, as its manifests do.
 * It gets the clients, their promises and the status, and no keeper. */
#define ALLOCDB_CLIENT "ordeal:allocdb"
void allocdb_lend_client(struct system *described);

/* ---- wire.c: one connection, one request, one reply ---- */

struct allocdb_call {
    const struct cluster *cluster;
    unsigned node;
    uint16_t port;
    int from; /* as dial() takes it */
    int64_t timeout_ns;
};

/*
 * HTTP_REFUSED: no connection, so that nothing was sent.  The reply is whole
 * only when HTTP_ANSWERED; it may be empty.
 */
enum http_outcome allocdb_call(const struct allocdb_call *call,
                               const struct buf *request, struct buf *reply);

/* The control port's "status"; role ROLE_UNKNOWN: it does not answer. */
struct allocdb_status {
    struct system_status common;
    bool busy; /* it listens, and did not answer in time */
    bool faulted;
    char fault[160];
};
void allocdb_ask(const struct cluster *c, unsigned node, int64_t timeout_ns,
                 struct allocdb_status *ret);

/* ---- keeper.c ---- */

struct allocdb_view {
    uint64_t number;
    unsigned primary;
};

/* False: there is none yet. */
bool allocdb_view_read(const struct cluster *c, struct allocdb_view *ret);
int allocdb_view_write(const struct cluster *c, struct allocdb_view view,
                       struct error *err);

/* A descriptor that holds the lock until it is closed; -1 and err. */
int allocdb_lock(const struct cluster *c, struct error *err);

/* A daemon that missed a view must not come back in its old one: call before
 * it starts, with the lock held. */
int allocdb_catch_up(const struct system_node *n, struct error *err);

extern const struct system_keeper_ops allocdb_keeper_ops;

/* ---- clock.c ---- */

/*
 * Logical time, common to all clients of a site.  The daemon executes a command
 * in the slot that its client names, and a slot below the last one ends all
 * replicas for good.  So time stands still while any request of the present
 * slot may still arrive.
 *
 * Clients that are apart read it and do not wait, as those do that know
 * nothing of each other; each keeps its slot while a write is in doubt.
 */
struct allocdb_clock {
    int gate, slot; /* descriptors; what is locked is in clock.c */
    bool inside;
    bool apart;
    uint64_t kept; /* apart: the slot, while inside */
};

/* For the clients that are opened from now on. */
int allocdb_clock_choose(const struct cluster *c, bool apart,
                         struct error *err);

int allocdb_clock_open(struct allocdb_clock *k, const struct cluster *c,
                       struct error *err);
void allocdb_clock_close(struct allocdb_clock *k);

/* The present slot, which lasts until leave; entering twice is fine.  False:
 * not before 'until_ns'. */
bool allocdb_clock_enter(struct allocdb_clock *k, int64_t until_ns,
                         uint64_t *ret);
void allocdb_clock_leave(struct allocdb_clock *k);

/* With nobody inside: the present slot, which only the caller may change, until
 * leave.  False: somebody (or the caller) stayed inside until then. */
bool allocdb_clock_own(struct allocdb_clock *k, int64_t until_ns,
                       uint64_t *ret);
void allocdb_clock_set(struct allocdb_clock *k, uint64_t slot);

/* ---- client.c ---- */

struct client *allocdb_client_new(const struct cluster *c, uint64_t client_id,
                                  struct error *err);

#endif
