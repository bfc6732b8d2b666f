/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Isolation levels, and the anomalies that each excludes.  A level is part of
 * the name of a model of transactions, behind a colon:
 *
 *   list-append                     strict-serializable
 *   list-append:snapshot-isolation  and so on, with the short names below
 *
 * Adya, Liskov and O'Neil 2000 (the anomalies and levels PL-1, PL-2, PL-2.99,
 * PL-SI, PL-3); Cerone and Gotsman, PODC 2016 (snapshot isolation by cycles);
 * Daudjee and Salem, ICDE 2004 and VLDB 2006 (strong session levels).  What is
 * excluded where, and why: docs/HISTORIES.md.
 *
 * Threads: constants.
 */
#ifndef ORDEAL_ANALYZER_CALLS_TXN_LEVEL_H
#define ORDEAL_ANALYZER_CALLS_TXN_LEVEL_H

#include <assert.h>

#include "analyzer/anomaly.h"

struct model_ops;

/* What a level asks of the data, the weakest first: each contains the ones
 * before it. */
enum txn_base {
    BASE_READ_UNCOMMITTED,
    BASE_READ_COMMITTED,
    BASE_READ_ATOMIC, /* who sees a transaction sees all that it wrote */
    BASE_CAUSAL,      /* and all that this one had seen */
    BASE_PREFIX,      /* reads show a moment of the past */
    BASE_SNAPSHOT,    /* and no two that write one key overlap */
    BASE_SERIAL,      /* and that moment is the one of the writes */
};

/* Which order between transactions a level honours beside the dependencies. */
enum txn_order { ORDER_NONE, ORDER_SESSION, ORDER_REAL_TIME };

/* X(level, name, alias, base, order) */
#define TXN_LEVELS(X)                                                          \
    X(READ_UNCOMMITTED, "read-uncommitted", "ru", READ_UNCOMMITTED, NONE)      \
    X(READ_COMMITTED, "read-committed", "rc", READ_COMMITTED, NONE)            \
    X(READ_ATOMIC, "read-atomic", "ra", READ_ATOMIC, NONE)                     \
    X(CAUSAL, "causal", "cc", CAUSAL, NONE)                                    \
    X(PREFIX, "prefix", "pc", PREFIX, NONE)                                    \
    X(SNAPSHOT_ISOLATION, "snapshot-isolation", "si", SNAPSHOT, NONE)          \
    X(REPEATABLE_READ, "repeatable-read", "rr", SERIAL, NONE)                  \
    X(SERIALIZABLE, "serializable", "ser", SERIAL, NONE)                       \
    X(STRONG_SESSION_READ_COMMITTED, "strong-session-read-committed",          \
      "session-rc", READ_COMMITTED, SESSION)                                   \
    X(STRONG_SESSION_READ_ATOMIC, "strong-session-read-atomic", "session-ra",  \
      READ_ATOMIC, SESSION)                                                    \
    X(STRONG_SESSION_CAUSAL, "strong-session-causal", "session-cc", CAUSAL,    \
      SESSION)                                                                 \
    X(STRONG_SESSION_PREFIX, "strong-session-prefix", "session-pc", PREFIX,    \
      SESSION)                                                                 \
    X(STRONG_SESSION_SNAPSHOT_ISOLATION, "strong-session-snapshot-isolation",  \
      "session-si", SNAPSHOT, SESSION)                                         \
    X(STRONG_SESSION_SERIALIZABLE, "strong-session-serializable",              \
      "session-ser", SERIAL, SESSION)                                          \
    X(STRONG_READ_COMMITTED, "strong-read-committed", "strong-rc",             \
      READ_COMMITTED, REAL_TIME)                                               \
    X(STRONG_READ_ATOMIC, "strong-read-atomic", "strong-ra", READ_ATOMIC,      \
      REAL_TIME)                                                               \
    X(STRONG_CAUSAL, "strong-causal", "strong-cc", CAUSAL, REAL_TIME)          \
    X(STRONG_PREFIX, "strong-prefix", "strong-pc", PREFIX, REAL_TIME)          \
    X(STRONG_SNAPSHOT_ISOLATION, "strong-snapshot-isolation", "strong-si",     \
      SNAPSHOT, REAL_TIME)                                                     \
    X(STRICT_SERIALIZABLE, "strict-serializable", "strict", SERIAL, REAL_TIME)

#define TXN_LEVEL_NUMBER(level, name, alias, base, order) LEVEL_##level,
enum txn_level { TXN_LEVELS(TXN_LEVEL_NUMBER) LEVEL_COUNT };
#undef TXN_LEVEL_NUMBER

struct txn_level_info {
    const char *name, *alias; /* "snapshot-isolation", "si" */
    enum txn_base base;
    enum txn_order order;
};

const struct txn_level_info *txn_level_info(enum txn_level level);

/* Whether a transaction reads at one moment and writes at a later one. */
static inline bool
txn_level_has_snapshots(enum txn_level level)
{
    enum txn_base base = txn_level_info(level)->base;

    return base == BASE_PREFIX || base == BASE_SNAPSHOT;
}

/* LEVEL_COUNT: there is no such level. */
enum txn_level txn_level_with(enum txn_base base, enum txn_order order);

/* By name or alias; false: there is none. */
bool txn_level_parse(const char *name, enum txn_level *ret);

/* What the model's name says behind its colon; without: strict-serializable. */
enum txn_level txn_level_of(const struct model_ops *model);

/* The anomalies, the worst first: a level that excludes one excludes all kinds
 * before it that it can tell. */
enum txn_anomaly {
    ANOMALY_UNWRITTEN_READ,
    ANOMALY_DUPLICATE_ELEMENTS,
    ANOMALY_G0,
    ANOMALY_DIRTY_UPDATE,
    ANOMALY_G1A,
    ANOMALY_INCOMPATIBLE_ORDER,
    ANOMALY_FUTURE_READ,
    ANOMALY_G1B,
    ANOMALY_G1C,
    ANOMALY_INTERNAL,
    ANOMALY_FRACTURED_READ,
    ANOMALY_CAUSALITY,
    ANOMALY_LOST_UPDATE,
    ANOMALY_G_SINGLE,
    ANOMALY_G_NONADJACENT,
    ANOMALY_G2_ITEM,
    ANOMALY_COUNT,
    ANOMALY_NONE = ANOMALY_COUNT,
};

static_assert(FOUND_G2_ITEM - FOUND_UNWRITTEN_READ == (int)ANOMALY_G2_ITEM,
              "both enums list the same anomalies");

static inline enum anomaly
txn_anomaly_found(enum txn_anomaly a)
{
    assert(a < ANOMALY_COUNT);
    return (enum anomaly)(FOUND_UNWRITTEN_READ + (int)a);
}

const char *txn_anomaly_name(enum txn_anomaly a);

/* Whether the level excludes the anomaly (of data alone, without orders). */
bool txn_level_excludes(enum txn_level level, enum txn_anomaly a);

#endif
