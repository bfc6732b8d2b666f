/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of a result (result.h) that measures service during the load. It
 * sums up the timeline of service (table/service.h), and decides no verdict.
 * Times are those of the history.
 */
#ifndef ORDEAL_ANALYZER_RESULT_SERVICE_H
#define ORDEAL_ANALYZER_RESULT_SERVICE_H

#include "base/buf.h"
#include "base/schema.h"

#define RESULT_OUTAGES_MAX 10

/* The key of system.yaml that limits outages, and the checker of its findings.
 */
#define OUTAGE_LIMIT "max_outage"

/* The class of an outage that began under faults of several classes. */
#define SERVICE_CLASS_COMBINED "combined"

struct outage_fault {
    int64_t id; /* in the plan */
    char *fault;
    struct strings nodes;
};

/*
 * The system's own time without service, up to the next fault. If faults held
 * half the nodes of a role or more, and service returned only after their heal,
 * it counts from the start of the daemons: the time before is the plan's
 * choice, or a machine's boot.
 */
struct result_outage {
    int64_t from_ns, to_ns;
    int64_t held_ns;   /* that time, just before 'from_ns' */
    int64_t lost_ns;   /* the part that the host withheld from the system */
    bool cut;          /* by the next fault or the load's end, not by service */
    bool starved;      /* the host can explain its length */
    bool rate_limited; /* most of its requests were */
    LIST_OF(struct outage_fault) faults; /* none: it has no cause */
};

/* The longest outage that one fault caused. */
struct downtime {
    int64_t id; /* of the fault */
    int64_t ns, lost_ns;
    bool starved;
    bool unfinished; /* the load ended during an outage of this fault */
};

struct class_downtime {
    char *class;                    /* fault_class(), or "combined" */
    int64_t faults;                 /* that were injected during the load */
    LIST_OF(struct downtime) times; /* of those that interrupted service */
    int64_t median_ns, worst_ns;    /* of 'times'; 0 if there is none */
    bool starved;                   /* in any of 'times' */
};

/* How long the slow things lasted that a run, or any of several, has tested. */
struct result_longest {
    int64_t uptime_ns; /* of load, in which no process was restarted */
    int64_t outage_ns; /* of a node that was down, paused or cut off */
    int64_t retry_ns;  /* from a first attempt to a retry that got a response */
    int64_t remembers_ns; /* the retry age that the system promises, or 0 */
};

struct result_service {
    int64_t load_ns;                 /* the length of the load */
    int64_t outage_count, outage_ns; /* as clients saw them, and their sum */
    LIST_OF(struct class_downtime) classes; /* the worst first */
    LIST_OF(struct result_outage) outages;  /* the longest first */
    /* The requests outside faults and their recoveries, and those of them that
     * failed or timed out. Redirects to the primary do not count. */
    int64_t calm_requests, calm_failures;
    char *calm_error; /* the most frequent one, or NULL */
    /* The longest time in which accepted jobs waited and no worker called. */
    int64_t backlog_stall_ns;
    int64_t ticks, ticks_expected, tick_gap_ns; /* 0 without a schedule */
    struct result_longest longest;              /* older releases have none */
    bool starved; /* the host was, at some time of the load */
};

extern const struct schema result_service_schema, class_downtime_schema,
    downtime_schema, result_outage_schema, result_longest_schema;

/* Keeps the longer of each. */
void result_longest_add(struct result_longest *all,
                        const struct result_longest *one);

/* Appends "uptime 70 s, outage 35 s, retry age 71 s", or nothing. */
void result_longest_put(struct buf *out, const struct result_longest *l);

/* Appends which promised retries were not tested, if any. */
void result_longest_put_gap(struct buf *out, const struct result_longest *l);

/* Sets the median, the worst and 'starved' from the times. */
void class_downtime_sum_up(struct class_downtime *c);

/* Appends "median 1.2 s, worst 3.4 s (5 of 8 faults)", or "none (8 faults)". */
void class_downtime_put(struct buf *out, const struct class_downtime *c);

/* Appends "69 of 107 requests (64 %) failed outside faults, most with ...". */
void result_service_put_failures(struct buf *out,
                                 const struct result_service *s);

/* Appends 'before' and the longest stall of a backlog, and likewise the ticks
 * of a schedule, if the run has them. */
void result_service_put_jobs(struct buf *out, const char *before,
                             const struct result_service *s);

/* Returns the words before the length of an outage. */
static inline const char *
result_outage_bound(const struct result_outage *o)
{
    return o->cut ? "at least " : "";
}

/* Appends "4.2 s at 31.0 s, under kill of n1". */
void result_outage_put(struct buf *out, const struct result_outage *o);

#endif
