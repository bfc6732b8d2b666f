/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A crash state is what one node's disk holds after a crash at some moment of a
 * recorded run, and perhaps after a second crash during the recovery. The other
 * nodes are killed at the first moment, or lose power too.
 *
 *   recording_open -> (crash_state_describe | _remake | _start)* -> _close
 *
 * Threads: one. The process must run under supervise_main().
 */
#ifndef ORDEAL_HARNESS_CRASH_STATES_CRASH_STATE_H
#define ORDEAL_HARNESS_CRASH_STATES_CRASH_STATE_H

#include "base/buf.h"
#include "devices/datafs/operation.h"
#include "devices/platter/cut.h"
#include "systems/system.h"

/* A plain kill, a crash of that restart, and a crash of its recovery. */
#define CRASH_DEPTH_MAX 3
#define CRASH_OPERATIONS_MAX 12 /* that a crash remembers */
#define CRASH_PATH_MAX 256      /* of a file below /data; the end is kept */

#define RECORDING_MISSING                                                      \
    "the run did not record its disks ('ordeal run --record-disks --provider " \
    "local' does)"

struct scenario;

/* A bundle whose disks were recorded. */
struct recording {
    const char *bundle;
    struct scenario *scenario; /* with the disk model that applies */
    struct system *system;
    const struct provider_ops *provider;
    char run_id[64]; /* the data know their cluster by it */
    unsigned node_count;
    int64_t first_ns, last_ns; /* when writes were acknowledged; 0: none was */
    /* Until then the logs are whole, and no fault has damaged the data. */
    int64_t intact_ns;
    /* The last acknowledged write before any fault; 0: there is none. */
    int64_t calm_ns;
    int64_t operated_ns; /* an operator's first intervention, or INT64_MAX */
    char dir[64];        /* scratch space until recording_close() */

    json_t *meta;            /* of the history */
    uint32_t process;        /* above all processes of the history */
    struct operation *reads; /* the distinct reads of the run */
    size_t read_count;
    const char *logs[NODE_COUNT_MAX];
    struct recording_boot *boots;
    struct deployment *alone; /* for CRASH_ALONE; its nodes are off */
    struct arena arena;
};

/* 'disk_model' is NULL for that of the run. */
struct recording *recording_open(const char *bundle, const char *disk_model,
                                 struct error *err);
void recording_close(struct recording *r); /* NULL is fine */

static inline void
recording_close_p(struct recording **r)
{
    recording_close(*r);
}

/* Returns the size of a bundle's disk logs; 0 if it has none. */
int64_t recording_bytes(const char *bundle);
/* Removes them, also from the manifest. */
void recording_delete(const char *bundle);

/* Returns the path of a node's disk log, which lives as long as 'r'. */
const char *recording_log(struct recording *r, unsigned node);

/* A log begins each boot with the files that the node found. Returns the end of
 * that list if the time lies within it, else the time itself. */
int64_t recording_skip_boot(const struct recording *r, unsigned node,
                            int64_t at_ns);

struct crash_operation {
    enum file_operation operation;
    int64_t time_ns;
    char path[CRASH_PATH_MAX], to[CRASH_PATH_MAX]; /* 'to' of a rename */
    int64_t offset, length; /* of a write, truncate or fallocate */
};

struct crash {
    const char *log; /* the run's disk log, or that of a recovery; borrowed */
    int64_t at_ns;   /* operations up to this time of the log are done */
    enum cut_policy policy; /* CUT_KEEP: a kill; else a power cut */
    uint64_t seed;          /* each node adds its index */
    bool names_only;        /* CUT_SUBSET keeps no write, instead of half */

    /* From crash_state_describe(): the last operations, the latest last. */
    struct crash_operation operations[CRASH_OPERATIONS_MAX];
    unsigned operation_count;
};

/* A plain value, which may be copied. */
struct crash_state {
    unsigned node;
    bool all_nodes; /* the first crash has its policy on every node */
    struct crash crashes[CRASH_DEPTH_MAX];
    unsigned crash_count;
    /* From crash_state_describe(): the condition in which the last crash leaves
     * the file that it concerns, with numbers masked: "db/log.*: empty". */
    char shape[FILE_PATTERN_MAX + 64];
};

/* Fills in the operations and the shape from the logs. */
int crash_state_describe(struct crash_state *s, struct error *err);

/* What power cuts took from the disks. Zeroed is empty. */
struct crash_losses {
    uint64_t changes, sectors;
    struct buf list; /* the cuts' lists, each line after "n1: " */
};

void crash_losses_release(struct crash_losses *l);

/* Makes DIR/NODE/data anew for each of the nodes, and adds to 'losses' (may be
 * NULL) what the last crash of each lost. */
int crash_state_remake(struct recording *r, const struct crash_state *s,
                       node_set nodes, const char *dir,
                       struct crash_losses *losses, struct error *err);

enum crash_scope {
    CRASH_ALONE,   /* only the state's node starts; nothing is read */
    CRASH_CLUSTER, /* all start, and reads are checked against the history */
};

enum crash_result {
    CRASH_RECOVERS,
    CRASH_DOES_NOT_SERVE,
    CRASH_VIOLATION,
    CRASH_UNDECIDED, /* not all reads were answered, or a checker gave up */
};

struct crash_outcome {
    enum crash_result result;
    node_set exited;  /* the nodes on which a daemon has exited */
    char checker[64]; /* of CRASH_VIOLATION */
    char why[1024];   /* for people; "" if it recovers */
};

/*
 * Remakes the disks, starts on them and ends the nodes. What the system does
 * wrong is an outcome, not an error. Unless 'evidence' is NULL, EVIDENCE/NODE/
 * gets the logs of this start alone, named as in a bundle's nodes/. With
 * CRASH_CLUSTER, EVIDENCE also gets the history and analysis.json.
 */
int crash_state_start(struct recording *r, const struct crash_state *s,
                      enum crash_scope scope, const char *evidence,
                      struct crash_outcome *ret, struct error *err);

#endif
