/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What engines and checkers find, as data. One row gives each anomaly its
 * words, so a signature and a diagnosis cannot disagree, and neither depends on
 * the sentence of a witness. Users store signatures: a row's words never
 * change.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ANALYZER_ANOMALY_H
#define ORDEAL_ANALYZER_ANOMALY_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "base/cleanup.h"

/* Stands for the findings beyond a limit, so that known ones hide no other. */
#define FINDINGS_OVERFLOW "more than can be listed"

/* Ends the id of a cycle that has an edge of real time. */
#define ANOMALY_REAL_TIME "-realtime"

/* The anomalies that several files name. A checker declares its others itself.
 */
enum anomaly {
    FOUND_NONE,
    /* Registers, and other linearizable types. */
    FOUND_NON_LINEARIZABLE,
    FOUND_STALE_READ,
    FOUND_NEVER_WRITTEN,
    FOUND_FAILED_WRITE,
    FOUND_TWO_WINNERS,
    FOUND_STALE_CAS,
    FOUND_REFUSED_CAS,
    FOUND_COUNTER_LOW,
    FOUND_COUNTER_HIGH,
    FOUND_MUTUAL_EXCLUSION,
    FOUND_SLOT_HELD,
    FOUND_SLOT_GRANTED_TWICE,
    FOUND_FALSE_EMPTY,
    FOUND_OUT_OF_ORDER,
    FOUND_NEVER_PUT,
    FOUND_TAKEN_TWICE,
    FOUND_MISSING_ELEMENT,
    FOUND_EXTRA_ELEMENT,
    /* Models that check invariants. */
    FOUND_LOST,
    FOUND_UNEXPECTED,
    FOUND_DUPLICATE_ELEMENT,
    FOUND_DUPLICATE_DELIVERY,
    FOUND_DUPLICATE_ID,
    FOUND_NEGATIVE_BALANCE,
    FOUND_WRONG_TOTAL, /* only in stored results */
    FOUND_TOTAL_LOW,
    FOUND_TOTAL_HIGH,
    FOUND_NIL_BALANCE,
    FOUND_WRONG_SUM,
    FOUND_SUM_LOW,
    FOUND_SUM_HIGH,
    FOUND_LONG_FORK,
    FOUND_READ_FROM_FUTURE,
    FOUND_NONMONOTONIC,
    FOUND_DUPLICATE_VALUE,
    FOUND_OFFSET_CONFLICT,
    FOUND_PRECOMMITTED_READ,
    FOUND_FAILED_SEND,
    FOUND_NONMONOTONIC_SEND,
    FOUND_NONMONOTONIC_POLL,
    FOUND_POLL_SKIP,
    /* Transactions, in the order of enum txn_anomaly. */
    FOUND_UNWRITTEN_READ,
    FOUND_DUPLICATE_ELEMENTS,
    FOUND_G0,
    FOUND_DIRTY_UPDATE,
    FOUND_G1A,
    FOUND_INCOMPATIBLE_ORDER,
    FOUND_FUTURE_READ,
    FOUND_G1B,
    FOUND_G1C,
    FOUND_INTERNAL,
    FOUND_FRACTURED_READ,
    FOUND_CAUSALITY_VIOLATION,
    FOUND_LOST_UPDATE,
    FOUND_G_SINGLE,
    FOUND_G_NONADJACENT,
    FOUND_G2_ITEM,
    /* Other results of transactions. */
    FOUND_ABORTED_READ,
    FOUND_NO_ORDER,
    /* Checkers of a run. */
    FOUND_SPLIT_BRAIN,
    FOUND_STALE_HOLDER,
    FOUND_LOST_WRITE,
    FOUND_POSITION_CONFLICT,
    FOUND_DUPLICATE_EXECUTION,
    FOUND_DOUBLE_ALLOCATION,
    FOUND_POOL_LEAK,
    FOUND_NO_RECOVERY,
    FOUND_NO_PROGRESS,
    FOUND_NO_PROGRESS_ON_NODE,
    FOUND_UPGRADE_OUTAGE,
    FOUND_STALLED_BACKLOG,
    /* Further rules of those checkers. */
    FOUND_EFFECT_TWICE,
    FOUND_EFFECT_MISSING,
    FOUND_WRONG_STATE,
    FOUND_COUNT,
};

/* Among several violations the lowest rank leads the diagnosis. */
enum rank {
    RANK_RETRY, /* a retry that explains lost and stale values */
    RANK_LOSS,  /* lost values, which cause most other anomalies */
    RANK_LOG,   /* lost log entries */
    RANK_CAUSE,
    RANK_SYMPTOM,
    RANK_UNSPECIFIC,
    RANK_OUTAGE,
    RANK_MISNAMED, /* it keeps a released name that says too little */
};

struct anomaly_info {
    const char *id;        /* in a checker's JSON */
    const char *signature; /* follows the checker's name in a signature */
    const char *name;      /* the diagnosis's; NULL: that of the checker */
    enum rank rank;
    /* The checkers whose signature named it in release 9d9eafcd, or NULL. */
    const char *released;
    /* The key of system.yaml that can declare it intended; NULL: the checker's.
     */
    const char *setting;
    /* Sets of PROPERTY_BIT: what it violates besides its checker's property,
     * and what it cannot hide if the check went on to the end. */
    uint32_t violates, spares;
};

const struct anomaly_info *anomaly_info(enum anomaly a);

/* Returns the anomaly with this id, or FOUND_NONE. The id of a cycle may end
 * with Elle's "-process" or "-realtime"; *ret_suffix is that, or "". */
enum anomaly anomaly_find(const char *id, const char **ret_suffix);

/* Also knows the checkers' own anomalies. An unknown id gets FOUND_NONE's row.
 */
const struct anomaly_info *anomaly_lookup(const char *id);

/* Returns the name and the rank that a diagnosis gives an id; NULL if it has no
 * name of its own. The name is static, or 'id' itself. */
const char *anomaly_name(const char *id, enum rank *ret_rank);

/* Format a headline or a witness, like snprintf. No code may read the result:
 * tests/diagnosis/signatures.py replaces these two functions to show that. */
void anomaly_say(char *out, size_t size, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
void anomaly_vsay(char *out, size_t size, const char *fmt, va_list args)
    PRINTF_LIKE(3, 0);

#endif
