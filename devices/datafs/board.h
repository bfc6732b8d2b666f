/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The board is a file in a local node's directory that the driver and
 * ordeal-datafs both map. It outlives the node's boots, so rules stay armed and
 * counts go on across a power cut.
 *
 *   driver -> phase, disk model, rules, power -> ordeal-datafs
 *          <- classes of operations, hits, held calls <-
 *
 * Threads: any, of any process. Either side may be killed at any time.
 */
#ifndef ORDEAL_DATAFS_BOARD_H
#define ORDEAL_DATAFS_BOARD_H

#include <jansson.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/clock.h"
#include "base/error.h"
#include "devices/datafs/disk-model.h"
#include "devices/datafs/operation.h"

#define BOARD_FAMILIES_MAX 32
#define BOARD_CLASSES_MAX 512
#define BOARD_RULES_MAX 64
#define BOARD_OUTPUTS_MAX 32
#define BOARD_ESCAPED_MAX 8
#define BOARD_ARCHIVES_MAX 8
#define BOARD_COVERED_BITS (1 << 16)
#define BOARD_LINE_PATTERN_MAX 1025
/* A held call goes on after this time, also if the driver never releases it. */
#define BOARD_HOLD_NS (5 * NS_PER_S)

enum board_phase {
    BOARD_INSTALLING,
    BOARD_FIRST_START, /* until the daemon first responds to a status query */
    BOARD_SERVING,
    BOARD_RESTART, /* from a later start until the next such response */
    BOARD_PHASE_COUNT
};

struct board_class {
    enum file_operation operation;
    char file[FILE_PATTERN_MAX];
    uint64_t counts[BOARD_PHASE_COUNT], multi_sector;
    int64_t first_ns, last_ns; /* monotonic */
    uint64_t context;          /* the board's, at its last call */
    unsigned occurrences[2];   /* in that context; [1]: multi-sector fsyncs */
};

/* A class in its context. A snapshot that follows a state transfer is another
 * crash point than the hundreds of routine ones. */
struct board_point {
    char name[FILE_PATTERN_MAX]; /* "create a.snap after rename b.tmp" */
    unsigned occurrence;         /* from 1; 0: the call has no class */
};

/* Returns the name of the moment after a point's call: "fsync a (done) after
 * rename b.tmp". The caller frees. */
char *board_name_done(const char *name);

/* Returns the end of a point's name: "after rename b.tmp", or "". */
const char *board_context_of(const char *name);

/* Names of one length and extension in one directory, as mkstemp(3) makes. */
struct board_family {
    char last[FILE_PATTERN_MAX]; /* the one that was created last */
    unsigned count;              /* of those that were unlike the one before */
};

/* The calls that a rule applies to. */
struct board_match {
    char file[FILE_PATTERN_MAX]; /* a glob; "": any */
    /* A pattern of log_line_matches(). If set, the rule applies to writes of
     * such lines to /data/log, and to nothing else. */
    char line[BOARD_LINE_PATTERN_MAX];
    unsigned operations; /* bits of enum file_operation */
    unsigned phases;     /* bits of enum board_phase; 0: all */
    bool after;          /* when the call is done but has not returned */
    bool multi_sector;   /* writes and flushes that a power cut can tear */
    unsigned occurrence; /* only that of each crash point; 0: any call */
    uint64_t held;       /* only the call that was held under this number */
    uint64_t limit;      /* of hits; 0: none */
};

enum board_action { BOARD_NONE, BOARD_HOLD, BOARD_DELAY, BOARD_FAIL };

struct board_rule {
    enum board_action action;
    struct board_match match;
    int64_t delay_ns; /* BOARD_DELAY; 0: until the rule is removed */
    int code;         /* BOARD_FAIL: an errno */
    /* The rest is zero in a new rule. */
    uint64_t serial, hits;
    uint64_t holding; /* the number of the call that waits for its release */
    char call[FILE_PATTERN_MAX]; /* the last hit: "rename db/log.new" */
};

struct board {
    _Atomic int phase; /* enum board_phase; the first member */
    _Atomic enum disk_model model;
    atomic_bool power_off;    /* no call returns until its caller is killed */
    _Atomic uint32_t changes; /* counts board_wake() */
    _Atomic unsigned rule_count;
    atomic_int operators; /* while not 0, calls are neither counted nor held */
    pthread_mutex_t lock; /* board_lock(); guards: */
    bool installed;       /* the installation was made durable */
    uint64_t serial;      /* the last number of a rule or a held call */
    /* The first data file in /data/log that a daemon read during recovery. */
    char spared[FILE_PATTERN_MAX];
    /* The last compressed files that were created in /data/log. */
    char archives[BOARD_ARCHIVES_MAX][FILE_PATTERN_MAX];
    unsigned archive_count;
    atomic_bool sees_sync_calls; /* sync-calls.h */
    atomic_bool lost_unseen;     /* without that, a cut has lost something */
    /* The last call of a daemon that the file system does not support, and when
     * it came (monotonic). The time is 0 once a daemon has written again. */
    char refused[16];
    _Atomic int64_t refused_ns;
    /* An exit came first. Otherwise the daemon has shown that it does without
     * the call, whose repetitions then get no time. */
    atomic_bool refusal_fatal;
    /* The files that take the output of services, which is not recorded. */
    char outputs[BOARD_OUTPUTS_MAX][FILE_PATTERN_MAX];
    /* For coverage.h: the wall times at which the daemon last began to serve
     * and was next started, a bit for each written path, and the escapes. */
    int64_t serving_ns, restarted_ns;
    uint64_t covered[BOARD_COVERED_BITS / 64];
    char escaped[BOARD_ESCAPED_MAX][FILE_PATTERN_MAX];
    /* What preceded the next call: the daemon's start, or the last rare
     * operation other than a write or an fsync. 'context' counts the changes.
     */
    char preceding[FILE_PATTERN_MAX / 2];
    uint64_t context;
    struct board_family families[BOARD_FAMILIES_MAX];
    unsigned class_count;
    struct board_class classes[BOARD_CLASSES_MAX];
    struct board_rule rules[BOARD_RULES_MAX];
};

/* Makes the board of a node's directory, unless it has one. */
int board_create(const char *dir, struct error *err);
/* Fails if the node has no board: it is not local, or FUSE is not allowed. */
struct board *board_open(const char *dir, struct error *err);
void board_close(struct board *b); /* NULL is fine */

static inline void
board_close_p(struct board **b)
{
    board_close(*b);
}

void board_lock(struct board *b);
void board_unlock(struct board *b);

/* Sleeps until 'changes' differs from 'seen', or for so long. */
void board_wait(struct board *b, uint32_t seen, int64_t timeout_ns);
void board_wake(struct board *b);

/* These do nothing if 'dir' is NULL or has no board. */
void board_note_start(const char *dir);
void board_note_serving(const char *dir);
void board_note_operator(const char *dir, bool begins);
bool board_is_starting(const char *dir);
void board_set_context(const char *dir, const char *preceding);
/* Returns the time of the last call in any class that is new since then, or 0.
 */
int64_t board_last_use_ns(const char *dir, int64_t since_ns);

/* Returns the rule's slot, or -1. */
int board_add_rule(struct board *b, const struct board_rule *rule,
                   struct error *err);
/* Returns a copy. */
struct board_rule board_get_rule(struct board *b, int slot);
/* Lets a held call go on. One that is no longer held is fine. */
void board_release(struct board *b, uint64_t call);
/* Lets all calls go on that wait for the rule. Returns its last state. */
struct board_rule board_remove_rule(struct board *b, int slot);

/* Counts one call in its class. The caller has the lock. */
struct board_point board_count(struct board *b, enum file_operation operation,
                               const char *path, bool multi_sector);
/* Returns the classes as a new array, with times since 'zero_ns'. */
json_t *board_classes(struct board *b, int64_t zero_ns);

#endif
