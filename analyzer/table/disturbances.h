/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The timeline of disturbances: all that a history records as having harmed the
 * system, or as having kept Ordeal from serving it. table_finish() builds it.
 *
 * A checker does not read faults or such notes itself. It asks what touches a
 * span, and names the effect that it wants explained. reaches.c has one row for
 * each effect: which disturbances can have it, for how long, and why.
 *
 *   FOR_EACH_DISTURBANCE (d, t, REACH_DAMAGE, .node = "n2",
 *                         .to = moment_of(t, event))
 *
 * Times are nanoseconds as doubles: a history's times may be anything.
 *
 * Threads: any number may read.
 */
#ifndef ORDEAL_ANALYZER_TABLE_DISTURBANCES_H
#define ORDEAL_ANALYZER_TABLE_DISTURBANCES_H

#include <math.h>

#include "analyzer/table/table.h"

enum disturbance_kind {
    DISTURBANCE_FAULT = 1 << 0,
    DISTURBANCE_EXIT = 1 << 1,      /* of a process of a service */
    DISTURBANCE_FAILOVER = 1 << 2,  /* a backup became the primary */
    DISTURBANCE_LINK = 1 << 3,      /* a node lost the downstream service */
    DISTURBANCE_STALL = 1 << 4,     /* the host was starved */
    DISTURBANCE_HOST_FULL = 1 << 5, /* its disk */
    DISTURBANCE_OOM = 1 << 6,       /* its kernel killed a process */
    DISTURBANCE_NO_SPACE = 1 << 7,  /* a node logged ENOSPC */
    DISTURBANCE_OBSTACLE = 1 << 8,  /* a limit or an answer of Ordeal's own */
    DISTURBANCE_BUSY = 1 << 9,      /* the host withheld time from the system */
};

/* Only a fault has four different stages. All else begins, and then ends. */
enum stage {
    STAGE_BEGUN,
    STAGE_INJECTED,
    STAGE_HEALED,
    STAGE_RECOVERED, /* the heal is proven */
    STAGE_NEVER,
    STAGE_COUNT,
};

/* A zeroed moment is any time. Two events are ordered by their numbers, and all
 * else by time. What never happened is TABLE_NONE, at INFINITY. */
struct moment {
    enum { MOMENT_ANY, MOMENT_TIME, MOMENT_EVENT } is;
    uint32_t event;
    double ns;
};

struct disturbance {
    enum disturbance_kind kind;
    const char *name; /* of a fault; or as "failover", for users */
    unsigned traits;  /* enum fault_trait; only a fault has any */
    const struct fault_record *fault; /* or NULL, and then it has a note */
    const struct remark *note;
    struct moment at[STAGE_COUNT];
    double share;        /* of its time in which it acted */
    uint32_t next_alike; /* the index of the next one of its kind */
};

enum reach {
    /* As recorded, without margins. */
    REACH_FAULT,
    REACH_ONSET,
    REACH_INJECTION,
    REACH_EXIT,
    REACH_FAILOVER,
    REACH_STALL,
    REACH_LOST_TIME,
    REACH_OBSTACLE,
    /* Data. */
    REACH_REPLAY,
    REACH_UNDO,
    REACH_DAMAGE,
    REACH_CLOCKS,
    REACH_LEASE,
    REACH_OLD_PRIMARY,
    /* Service. */
    REACH_CONNECTIONS,
    REACH_ELECTION,
    REACH_UPGRADE_STEP,
    /* Daemons. */
    REACH_DEATH,
    REACH_CRASH,
    REACH_CRASH_LOOP,
    REACH_WATCHDOG,
    REACH_EXIT_STATUS,
    REACH_STORE,
    REACH_ERRORS,
    REACH_SHUTDOWN,
    REACH_PEER_EXIT,
    REACH_OBSTACLE_CRASH,
    /* Disk space and memory. */
    REACH_FAILED_WRITES,
    REACH_HOST_FULL,
    REACH_NO_SPACE,
    REACH_NO_SPACE_CRASH,
    REACH_OOM,
    /* Jobs. */
    REACH_JOB_FAULT,
    REACH_JOB_OVERLAP,
    REACH_JOB_DELAY,
    REACH_JOB_EXIT,
    REACH_JOB_UNNOTICED,
    REACH_COUNT,
};

/* A row of reaches.c. */
struct reach_rule {
    unsigned kinds;
    unsigned with, without; /* it has all of these traits, and none of those */
    const char *flag;       /* a fault was journalled with it, unless NULL */
    enum stage from, to;
    int64_t before_ns, after_ns; /* the margins around these stages */
};

extern const struct reach_rule reach_rules[REACH_COUNT];

static inline double
reach_after_s(enum reach reach)
{
    return (double)reach_rules[reach].after_ns / 1e9;
}

/* Members that are zero do not narrow the question. */
struct touch {
    enum reach reach;
    unsigned traits; /* any of them */
    const char *node;
    struct moment from, to;
};

/* Returns the next disturbance whose reach touches the span, in the order of
 * their first events; or NULL. 'after' is NULL for the first. */
const struct disturbance *disturbances_next(const struct table *t,
                                            const struct touch *q,
                                            const struct disturbance *after);
const struct disturbance *disturbances_last(const struct table *t,
                                            const struct touch *q);

/* The arguments after the table are those of a struct touch. */
#define TOUCH(...) (&(const struct touch){.reach = __VA_ARGS__})
#define DISTURBANCE_FIRST(t, ...) disturbances_next(t, TOUCH(__VA_ARGS__), NULL)
#define DISTURBANCE_LAST(t, ...) disturbances_last(t, TOUCH(__VA_ARGS__))
#define FOR_EACH_DISTURBANCE(d, t, ...)                                        \
    for (const struct disturbance *d = NULL;                                   \
         (d = disturbances_next(t, TOUCH(__VA_ARGS__), d)) != NULL;)

/* Returns whether it can have that effect at any time. */
bool disturbance_can_have(const struct disturbance *d, enum reach reach);

/* Return where the reach of a disturbance begins and ends, with its margins. */
double disturbance_from_ns(const struct disturbance *d, enum reach reach);
double disturbance_to_ns(const struct disturbance *d, enum reach reach);

/* Returns when the last such reach ends, if all is healed by the history's end.
 */
double disturbances_expiry_ns(const struct table *t, enum reach reach);

/* Returns when the first fault began. */
struct moment disturbances_first_fault(const struct table *t);

/* Returns the first fault that may end a TTL early, or NULL: it can move a
 * clock, and further than the system has promised to bear. Faults with any of
 * the traits 'except' do not count. */
const struct fault_record *disturbances_first_skew(const struct table *t,
                                                   unsigned except);

/* Returns the last event of any fault, or 0. */
uint32_t disturbances_last_fault_event(const struct table *t);

/* A step of table_finish(). */
void disturbances_build(struct table *t);

static inline struct moment
moment_at(double ns)
{
    return (struct moment){.is = MOMENT_TIME, .ns = ns};
}

static inline struct moment
moment_of(const struct table *t, uint32_t event)
{
    return (struct moment){MOMENT_EVENT, event,
                           event < t->event_count ? (double)table_time(t, event)
                                                  : INFINITY};
}

/* Returns the earliest time of what a note reports: it may be recorded late. */
static inline struct moment
moment_before(const struct remark *note)
{
    return moment_at((double)note->time_ns -
                     (double)fields_number(&note->fields, "late_ns"));
}

#endif
