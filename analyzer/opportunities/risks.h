/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When the proven faults of a run put its data at risk. All bounds are event
 * numbers.
 *
 * Threads: immutable after risks_init().
 */
#ifndef ORDEAL_ANALYZER_OPPORTUNITIES_RISKS_H
#define ORDEAL_ANALYZER_OPPORTUNITIES_RISKS_H

#include "analyzer/bug-triggers.h"
#include "analyzer/table/table.h"
#include "base/buf.h"

/* After this time, replication and periodic flushes have usually saved a write
 * even in a broken system, and a node has recovered from its fault. */
#define RISK_RECENT_NS (2 * NS_PER_S)

/* A set of fault names is a uint64_t. After the names, it has a bit for each
 * kind of fault on each role. What does not fit counts as not tested. */
#define RISK_NAMES_MAX 64
#define RISK_NODES_MAX 64

/* A group of replicas that faults may hit. */
struct risk_role {
    const char *name; /* NULL: it is the only one */
    uint64_t nodes;
    uint64_t bits[BUG_FAULT_MOMENTS]; /* 0: no such fault hit it */
};

struct risk {
    const struct fault_record *fault;
    uint64_t name; /* its bit, and those of the roles that it hit */
    uint32_t begun, injected, healed;
    uint32_t recovered; /* clients have been served again for a while */
    uint32_t reach;     /* the latest 'recovered' up to this risk */
    uint32_t proven_to; /* 0: it has only its first proof */
    uint64_t nodes;
    uint64_t crashed; /* the nodes that it ends without warning */
    bool cuts_power;
    bool total; /* with it, no process that may hold data is left */
};

struct risks {
    const struct table *table;
    struct risk *items; /* in the order of injection */
    uint32_t count;
    const char *names[RISK_NAMES_MAX];
    unsigned name_count, bit_count;
    struct risk_role roles[RISK_NODES_MAX];
    unsigned role_count;
    bool occurred[BUG_FAULT_MOMENTS];
    uint64_t power_names;
    uint64_t restart_names; /* of the faults that restart a daemon */
    bool any_total;
    bool any_total_cut; /* one of those was a power cut */
    /* The helpers and services that outlived a crash of everything else. */
    struct strings survivors;
    struct buf escaped; /* names files that a power cut missed */
    bool cut_nothing;   /* a cut of all nodes reached no file */
    /* An operation that succeeded while all nodes were down, or TABLE_NONE. */
    uint32_t bypass;
};

void risks_init(struct risks *r, const struct table *t);
void risks_release(struct risks *r);

/* Returns the names of the faults that were active between two events. With
 * 'recovery', a fault lasts until the system has recovered from it. */
uint64_t risks_between(const struct risks *r, uint32_t from, uint32_t to,
                       bool recovery);

/* Returns the name of the first crash of all nodes after an acknowledgement, if
 * it came soon after it and before the read began; otherwise 0. */
uint64_t risks_crash_between(const struct risks *r, uint32_t acknowledged,
                             uint32_t read);

/* Returns the nodes of the faults with the trait that struck between two
 * events. Unless 'flag' is NULL, they must have it (fault-timeline.h). */
uint64_t risks_nodes_between(const struct risks *r, uint32_t from, uint32_t to,
                             enum fault_trait trait, const char *flag);

/* Returns whether 'to' is at most RISK_RECENT_NS later than 'from'. */
static inline bool
risks_is_recent(const struct table *t, uint32_t from, uint32_t to)
{
    return (double)table_time(t, to) - (double)table_time(t, from) <=
           (double)RISK_RECENT_NS;
}

#endif
