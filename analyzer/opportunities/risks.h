/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When the proven faults of a run put its data at risk. All bounds are event
 * numbers.
 *
 * Threads: immutable after risks_init().
 */
#ifndef ORDEAL_ANALYZER_OPPORTUNITIES_RISKS_H
#define ORDEAL_ANALYZER_OPPORTUNITIES_RISKS_H

#include "analyzer/table/table.h"
#include "base/buf.h"

/* After this time, replication and periodic flushes have usually saved a write
 * even in a broken system, and a node has recovered from its fault. */
#define RISK_RECENT_NS (2 * NS_PER_S)

/* A set of fault names is a uint64_t. Further names count as no fault. */
#define RISK_NAMES_MAX 64

struct risk {
    const struct fault_record *fault;
    uint64_t name; /* its bit */
    uint32_t begun, injected, healed;
    uint32_t recovered; /* clients have been served again for a while */
    uint32_t reach;     /* the latest 'recovered' up to this risk */
    uint32_t proven_to; /* 0: it has only its first proof */
    uint64_t crashed;   /* the nodes that it ends without warning */
    bool cuts_power;
    bool total; /* with it, all nodes are down */
};

struct risks {
    const struct table *table;
    struct risk *items; /* in the order of injection */
    uint32_t count;
    const char *names[RISK_NAMES_MAX];
    unsigned name_count;
    uint64_t power_names;
    uint64_t restart_names; /* of the faults that restart a daemon */
    bool any_total;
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

/* Returns whether 'to' is at most RISK_RECENT_NS later than 'from'. */
static inline bool
risks_is_recent(const struct table *t, uint32_t from, uint32_t to)
{
    return (double)table_time(t, to) - (double)table_time(t, from) <=
           (double)RISK_RECENT_NS;
}

#endif
