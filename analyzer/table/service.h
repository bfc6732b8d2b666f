/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The timeline of service: when a run's system did not serve, and when nothing
 * explains that. It is built in linear time, from a table or an outline.
 *
 * A lane is a part of the load's requests: all writes, a function, or a
 * function on one node or key. A gap in a lane begins with a request that had
 * to wait or failed, and ends with the lane's next response. So idle clients
 * make no gap, and a long silence ends one.
 *
 *   requests   ok  ok  fail fail  timeout.....  fail  ok  ok
 *   gap                |------------------------------|
 *   faults           [ kill ]
 *   calm       ------|      |-------------------------------
 *   stall                   |-------------------------|
 *
 * A stall is the part of a gap that lies in one calm period. Each fault may
 * restart a recovery, so the stalls of one gap do not add up to a violation.
 * But their sum shows that the faults may have hidden one.
 *
 * Times are those of the history, limited to a range in which sums fit.
 *
 * Threads: one builds; afterwards any number may read.
 */
#ifndef ORDEAL_ANALYZER_TABLE_SERVICE_H
#define ORDEAL_ANALYZER_TABLE_SERVICE_H

#include <sys/param.h>

#include "analyzer/result-service.h"
#include "analyzer/table/table.h"

#define SERVICE_TIME_MAX (INT64_C(1) << 61)
/* Further functions and nodes share the slot 0, which has no lanes. */
#define SERVICE_SLOTS 64

enum service_reply {
    REPLY_SERVED,
    REPLY_DECLINED, /* by design, as a lock that is held */
    /* These three neither begin a gap of a lane nor end one. */
    REPLY_VOID,      /* a conflict, or an error that Ordeal has provoked */
    REPLY_LIMITED,   /* a quota, or a broken client program */
    REPLY_THROTTLED, /* a rate limit */
    /* These and the open attempts are unserved. */
    REPLY_REDIRECTED,
    REPLY_TIMED_OUT,
    REPLY_FAILED,
};

struct service_request {
    uint8_t function, node; /* slots */
    uint8_t reply;          /* enum service_reply */
    bool writes;
};

struct service_function {
    const char *name;
    bool refusable; /* an error may be a refusal by design */
    bool contended; /* it may also wait for another client */
    /* Sets of node slots: those that have served it side by side, and those
     * that have since the last failure. */
    uint64_t shared, streak;
};

struct service_gap {
    int64_t from_ns, to_ns;
    uint32_t requests;  /* that were sent in it */
    uint32_t throttled; /* of these; only in an outage */
    bool worked;        /* the lane had served before */
    bool ended;         /* by a response or a call, not by silence */
    /* Of a calm period: the class of the fault before it, or NULL. */
    const char *after;
    /* This calm period ends with a fault at a held file operation. */
    bool at_work;
};

/* In the order of time, without overlaps. */
struct service_gaps {
    struct service_gap *items;
    size_t count, cap;
};

enum lane_kind { LANE_WRITES, LANE_FUNCTION, LANE_NODE, LANE_KEY, LANE_KINDS };

struct service_lane {
    enum lane_kind kind;
    uint8_t function, node; /* slots, or 0 */
    uint32_t key;           /* in table->ids */
    struct service_gaps gaps;
    uint32_t served;
    uint32_t breaks; /* times that a failure came first or after a success */
    /* While building. */
    uint32_t sibling; /* the key's lane of another function, or TABLE_NONE */
    struct service_gap gap;
    uint32_t open;
    int64_t last_ns;
    bool failing;
};

struct service_timeline {
    const struct table *table;
    int64_t from_ns, to_ns; /* the load; both are 0 without one */
    int64_t least_ns;       /* a shorter gap is the usual pace of the load */
    int64_t recovery_ns;    /* 0: the history does not say */
    int64_t longest_recovery_ns; /* with the grace of an unset 'recovery_s' */
    struct service_request *requests; /* by attempt */
    uint32_t first, end;              /* the attempts of the load */
    bool only_reads;                  /* these then stand for the writes */
    struct service_function functions[SERVICE_SLOTS];
    uint16_t nodes[SERVICE_SLOTS]; /* in table->names */
    struct service_lane *lanes;    /* the first has all writes */
    uint32_t lane_count, lane_cap;
    /* Numbers of lanes, or 0: by function and node, and by attempt. Only keys
     * with a failure outside faults have lanes, so 'key_lanes' may be NULL. */
    uint32_t grid[SERVICE_SLOTS][SERVICE_SLOTS], *key_lanes;
    /* The gaps of the first lane, if throttled requests count as failed. Rate
     * limiting is not a stall, but it is an outage for the clients. */
    struct service_gaps outages;
    /* Since when writes have failed at the end of the load, however briefly;
     * or SERVICE_TIME_MAX. */
    int64_t out_since_ns;

    /* Nothing recorded harms the system; or nothing but the downstream
     * service's faults, which show in the calls that they hit. */
    struct service_gaps calm, calm_nodes;
    /* The time that the host withheld from the system. */
    struct service_gaps lost;

    /* Accepted jobs waited and no worker called; no tick called. */
    struct service_gaps backlog, schedule;
    /* From the last call of a job, and of a tick, to the history's end. */
    struct service_gap last_backlog, last_schedule;
    int64_t shortest_wait_ns; /* from a job's acceptance to its first call */
    uint32_t ticks;           /* during the load */
};

/* Borrows the table. Never returns NULL. */
struct service_timeline *service_timeline_new(const struct table *t);
/* The same for an outline, in which only the acknowledged writes of one shard
 * are service. "" stands for all shards. */
struct service_timeline *service_timeline_of_shard(const struct table *t,
                                                   const char *shard);
void service_timeline_free(struct service_timeline *s);
void service_timeline_free_p(struct service_timeline **s);

static inline int64_t
service_clamp(int64_t ns)
{
    return MIN(MAX(ns, 0), SERVICE_TIME_MAX);
}

/* What never happened counts as the history's end. */
static inline int64_t
service_time(const struct table *t, uint32_t event)
{
    return service_clamp(event < t->event_count ? table_time(t, event)
                                                : t->last_ns);
}

static inline int64_t
service_gap_ns(const struct service_gap *g)
{
    return g->to_ns - g->from_ns;
}

/* Appends a gap. It drops the part before the end of the last one. */
void service_gaps_add(struct service_gaps *all, struct service_gap gap);

/* Returns the index of the first gap that ends after the time. */
size_t service_gaps_after(const struct service_gaps *all, int64_t time_ns);

/* Returns the gap at that time, or NULL. */
const struct service_gap *service_gap_at(const struct service_gaps *all,
                                         int64_t time_ns);

bool service_lane_has(const struct service_timeline *s,
                      const struct service_lane *lane, uint32_t attempt);

/* Returns when writes were served again from a time on: at the end of the
 * outage that they met, or else with the first response. SERVICE_TIME_MAX:
 * never. */
int64_t service_resumed_ns(const struct service_timeline *s, int64_t from_ns);

/* ---- the steps of service_timeline_new() ---- */

void service_find_replies(struct service_timeline *s);
void service_keep_shard(struct service_timeline *s, const char *shard);
void service_find_calm(struct service_timeline *s);
/* Returns from when ticks are owed again, after the clock steps before that
 * time. A scheduler that has seen a later time waits until it comes again. */
int64_t service_ticks_due_ns(const struct table *t, int64_t time_ns);
void service_find_job_gaps(struct service_timeline *s);

/* ---- service-calm.c ---- */

/* Returns how much of the time between two others lies in the gaps. */
int64_t service_gaps_within_ns(const struct service_gaps *all, int64_t from_ns,
                               int64_t to_ns);

/* Returns how much of a span the host withheld from the system. */
static inline int64_t
service_lost_ns(const struct service_timeline *s,
                const struct service_gap *span)
{
    return service_gaps_within_ns(&s->lost, span->from_ns, span->to_ns);
}

/* Returns the part of a gap that lies in a period. Its length may be negative.
 */
struct service_gap service_overlap(const struct service_gap *gap,
                                   const struct service_gap *period);

/* ---- service-stalls.c ---- */

/* What the requests of a lane show in a span of time. */
struct service_stall {
    uint32_t unserved;    /* without those that a correct system may refuse */
    uint32_t first, last; /* attempts among them */
    int64_t proven_ns;    /* the lane did not serve for at least so long */
};

/* What the stalls of one gap add up to. */
struct service_sum {
    struct service_stall all;
    uint32_t stalls;
    /* Without the stalls that the gap's own end explains: it came by itself, at
     * least as long after a fault of the same class. Also without those in
     * which the system was at work, as in a recovery that is crashed again. */
    int64_t unexplained_ns;
    int64_t lost_ns;
};

/* Returns whether the attempt failed, other than a correct system may make it
 * fail at any time. A redirect is such a failure. */
bool service_failed(const struct service_timeline *s, uint32_t attempt);

/* Returns whether a correct system keeps serving the lane. A node need not
 * serve what only a leader does. */
bool service_lane_is_owed(const struct service_timeline *s,
                          const struct service_lane *lane);

struct service_stall service_measure(const struct service_timeline *s,
                                     const struct service_lane *lane,
                                     const struct service_gap *span);

/* 'lane' is NULL for a gap of a backlog or a schedule. A sum that cannot exceed
 * 'least_ns' may be left at zero. */
struct service_sum service_add_up(const struct service_timeline *s,
                                  const struct service_lane *lane,
                                  const struct service_gap *gap,
                                  int64_t least_ns);

/* A stall that lasted from one fault until the next, and a later restart that
 * may have ended its gap. */
struct service_revival {
    const struct fault_record *restart; /* NULL: the gap has no such stall */
    struct service_gap stall;
};

/* Returns the longest of these stalls that ended by itself, and at least the
 * time in which a fault's broken connections fail. */
int64_t service_usual_recovery_ns(const struct service_timeline *s,
                                  const struct service_gaps *gaps);

/* The stall must be longer than 'usual_ns'. 'lane' is as for service_add_up().
 */
struct service_revival service_find_revival(const struct service_timeline *s,
                                            const struct service_lane *lane,
                                            const struct service_gap *gap,
                                            int64_t usual_ns);

/* Returns whether so many failures in a row are more than the lane's usual ones
 * explain. */
bool service_is_significant(const struct service_lane *lane, uint32_t failures);

/* ---- service-longest.c ---- */

struct result_longest service_find_longest(const struct service_timeline *s);

/* ---- service-summary.c ---- */

/* Returns whether the load ends in an outage for which the system answers. */
bool service_owes_writes(const struct service_timeline *s);

/* Returns NULL for a history without a load. Free it by its schema. */
struct result_service *service_summarize(const struct service_timeline *s);

#endif
