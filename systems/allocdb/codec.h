/* SPDX-License-Identifier: Apache-2.0 */
/*
 * AllocDB's bytes: what clients ask and are answered, and the files that hold a
 * replica's state.  Integers are little-endian.  A message has no length of its
 * own: it ends with the connection, and nothing may follow it.
 *
 * Everything that is decoded is somebody else's: false means that it is not
 * what the format says, and leaves *ret undefined.
 */
#ifndef ORDEAL_SYSTEMS_ALLOCDB_CODEC_H
#define ORDEAL_SYSTEMS_ALLOCDB_CODEC_H

#include "base/buf.h"
#include "base/id128.h"

#define ALLOCDB_MEMBERS_MAX 64 /* resources of one lease */

/* ---- requests ---- */

enum allocdb_command_kind {
    ALLOCDB_CREATE = 1,
    ALLOCDB_RESERVE = 2,
    ALLOCDB_BUNDLE = 3,
    ALLOCDB_CONFIRM = 4,
    ALLOCDB_RELEASE = 5,
    ALLOCDB_REVOKE = 7,
    ALLOCDB_RECLAIM = 8,
};

struct allocdb_command {
    enum allocdb_command_kind kind;
    struct id128 operation, client;
    struct id128 resources[ALLOCDB_MEMBERS_MAX];
    unsigned resource_count;
    struct id128 lease, holder;
    uint64_t ttl, epoch;
};

void allocdb_encode_command(struct buf *out, uint64_t slot,
                            const struct allocdb_command *c);
void allocdb_encode_tick(struct buf *out, uint64_t slot);
/* 'required' 0: any state will do. */
void allocdb_encode_get_resource(struct buf *out, uint64_t required,
                                 struct id128 resource);
void allocdb_encode_get_lease(struct buf *out, uint64_t required, uint64_t slot,
                              struct id128 lease);

/* ---- replies ---- */

enum allocdb_reply_kind {
    ALLOCDB_TEXT = 0, /* "status=error": no binary message begins with 's' */
    ALLOCDB_COMMITTED = 1,
    ALLOCDB_REJECTED = 2,
    ALLOCDB_RESOURCE = 3,
    ALLOCDB_NO_RESOURCE = 4,
    ALLOCDB_RESOURCE_BEHIND = 5, /* 'required' is not applied there yet */
    ALLOCDB_LEASE = 6,
    ALLOCDB_NO_LEASE = 7,
    ALLOCDB_LEASE_RETIRED = 8,
    ALLOCDB_LEASE_BEHIND = 9,
    ALLOCDB_RESOURCE_HALTED = 11,
    ALLOCDB_LEASE_HALTED = 12,
    ALLOCDB_TICKED = 13,
    ALLOCDB_TICK_REJECTED = 14,
};

/* Why a request was rejected. */
enum allocdb_failure {
    ALLOCDB_ENGINE_HALTED = 1,
    ALLOCDB_INVALID_REQUEST,
    ALLOCDB_SLOT_OVERFLOW,
    ALLOCDB_COMMAND_TOO_LARGE,
    ALLOCDB_LSN_EXHAUSTED,
    ALLOCDB_OVERLOADED,
    ALLOCDB_STORAGE_FAILURE,
};

struct allocdb_number {
    bool known;
    uint64_t n;
};

struct allocdb_reply {
    enum allocdb_reply_kind kind;
    char text[256]; /* the message of ALLOCDB_TEXT, cut off there */
    uint64_t lsn;   /* COMMITTED: where it is; LEASE: where it was created */
    uint8_t code;   /* COMMITTED: allocdb_code_name() */
    bool cached;    /* COMMITTED: answered from memory */
    bool definite;  /* REJECTED: it was certainly not executed */
    enum allocdb_failure failure; /* REJECTED */
    /* What a resource or lease is; allocdb_..._state_name(). */
    uint8_t state;
    uint64_t version;
    bool has_lease;
    struct id128 resource, lease, holder;
    struct allocdb_number epoch, deadline;
    struct id128 members[ALLOCDB_MEMBERS_MAX];
    unsigned member_count;
    uint32_t processed; /* TICKED: leases that expired */
};

bool allocdb_decode_reply(const void *data, size_t len,
                          struct allocdb_reply *ret);

/* In the words of docs/dev/FORMATS.md; NULL: no such number. */
const char *allocdb_code_name(uint8_t code);
const char *allocdb_resource_state_name(uint8_t state);
const char *allocdb_lease_state_name(uint8_t state);

/* ---- files ---- */

enum allocdb_role {
    ALLOCDB_PRIMARY = 1,
    ALLOCDB_BACKUP = 2,
    ALLOCDB_VIEW_UNCERTAIN = 3,
    ALLOCDB_RECOVERING = 4,
    ALLOCDB_FAULTED = 5,
};

/* replica.metadata; a snapshot or a vote is never made by the daemon. */
struct allocdb_metadata {
    uint64_t replica, shard, view;
    enum allocdb_role role;
    struct allocdb_number commit, snapshot, normal_view;
};

void allocdb_encode_metadata(struct buf *out, const struct allocdb_metadata *m);
bool allocdb_decode_metadata(const void *data, size_t len,
                             struct allocdb_metadata *ret);

/*
 * The whole frames at the beginning of state.wal: how many bytes they are, and
 * the position of the last (0: there is none).  False: a frame is damaged, or
 * positions do not follow one another.
 */
bool allocdb_wal_look(const void *data, size_t len, size_t *ret_whole,
                      uint64_t *ret_last);

/*
 * Appends to a log, whose last position is *last, those entries of a
 * replica.metadata.prepare that come next, as frames.
 */
bool allocdb_wal_add_prepared(struct buf *wal, const void *prepared, size_t len,
                              uint64_t *last);

#endif
