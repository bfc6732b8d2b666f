/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The outline of a run in terms of time: its attempts, who was primary when,
 * and when the final reads began.
 *
 * A history that is damaged is recalled up to there, and 'problem' says so.
 *
 * Times are nanoseconds since the run's zero ("zero_ns" of the history's meta).
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_ANALYZER_TABLE_RECALL_H
#define ORDEAL_ANALYZER_TABLE_RECALL_H

#include "base/arena.h"
#include "base/history.h"

struct remark;
struct table;

#define RECALL_NONE UINT64_MAX
/* More names than this become the last one: they only label points. */
#define RECALL_NAMES_MAX 250u

enum recall_outcome { RECALL_OK, RECALL_FAIL, RECALL_UNKNOWN, RECALL_OPEN };

struct recall_attempt {
    int64_t start_ns, end_ns; /* of an open one the end is the start */
    uint32_t from, to;        /* events; of an open one both are the same */
    uint8_t function, node;   /* numbers of names */
    uint8_t shard;            /* the number of its name plus 1; 0: not known */
    uint8_t outcome;          /* enum recall_outcome */
    bool wrote;  /* a mutation that was acknowledged, not refused */
    bool cached; /* the response repeats that of an earlier attempt */
};

struct recall_names {
    const char *names[RECALL_NAMES_MAX];
    unsigned count;
    uint8_t *numbers; /* by the table's number of a name */
};

struct recall_view {
    int64_t time_ns;
    int64_t term;
    const char *primary;
};

/* What a note "status", "primary" or "view" says of a node. */
struct recall_claim {
    const char *node; /* NULL: the note is none of these */
    enum { RECALL_DOWN, RECALL_PRIMARY, RECALL_BACKUP, RECALL_OTHER } role;
    int64_t term;
    const char *group, *shard;
};

/* By its claims, a node began or ceased to be a primary. */
struct recall_role {
    int64_t time_ns;
    uint8_t node;
    bool primary;
};

/* A note "host"; a figure that it lacks is -1. */
struct recall_host {
    int64_t time_ns, span_ms;
    int64_t busy_percent, runnable_percent, delay_ms, memory_mib, disk_mib;
    bool starved, full;
};

struct recall {
    struct table *table;
    int64_t zero_ns;
    size_t count; /* of attempts, which are numbered as in the table */
    /* Each recall_attempt(), for random access; only recall_new() makes it. */
    struct recall_attempt *attempts;
    struct recall_names functions, nodes, shards;
    /* Who claims its shard's highest term. Several are "n1+n3", term 0. */
    struct recall_view *views;
    size_t view_count, view_cap;
    struct recall_role *roles;
    size_t role_count, role_cap;
    struct recall_claim claims[RECALL_NAMES_MAX]; /* the last of each node */
    struct recall_host *hosts;
    size_t host_count, host_cap;
    int64_t end_ns;    /* of the last event */
    int64_t final_ns;  /* when the final reads began, or INT64_MAX */
    const char *model; /* "": unknown */
    bool sealed;
    char problem[ERROR_TEXT_MAX]; /* "": none */
    struct arena arena;
};

/* Takes the table, and copies the problem that outline_read had. */
struct recall *recall_from(struct table *t, const struct error *problem,
                           int64_t zero_ns);

/* The same from a file, with positions and the array of attempts. Never NULL.
 */
struct recall *recall_new(const char *history, int64_t zero_ns);
void recall_free(struct recall *r);

struct recall_attempt recall_attempt(const struct recall *r, size_t i);
struct recall_claim recall_claim(const struct recall *r,
                                 const struct remark *e);
int64_t recall_time(const struct recall *r, uint32_t event);

static inline const char *
recall_node(const struct recall *r, const struct recall_attempt *a)
{
    return r->nodes.names[a->node];
}

#endif
