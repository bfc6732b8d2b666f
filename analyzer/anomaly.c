/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "analyzer/anomaly.h"
#include "analyzer/properties.h"

static const struct anomaly_info anomalies[FOUND_COUNT] = {
    [FOUND_NONE] = {"violation", "violation", NULL, .rank = RANK_CAUSE},
    [FOUND_NON_LINEARIZABLE] = {"non-linearizable", "non-linearizable response",
                                "non-linearizable response",
                                .rank = RANK_UNSPECIFIC},
    [FOUND_STALE_READ] = {"stale-read", "stale read", "stale read",
                          .rank = RANK_SYMPTOM,
                          .violates = PROPERTY_BIT(STALE_READ),
                          .spares = PROPERTY_BIT(COMPARE_AND_SET)},
    [FOUND_NEVER_WRITTEN] = {"never-written", "value never written",
                             "value never written", .rank = RANK_CAUSE,
                             .released = "linearizable", .spares = UINT32_MAX},
    [FOUND_FAILED_WRITE] = {"failed-write", "failed write visible",
                            "aborted read", .rank = RANK_CAUSE,
                            .released = "linearizable set-full",
                            .spares = UINT32_MAX},
    [FOUND_TWO_WINNERS] = {"two-winners", "lost update", "lost update",
                           .rank = RANK_CAUSE,
                           .violates = PROPERTY_BIT(COMPARE_AND_SET)},
    [FOUND_STALE_CAS] = {"stale-cas", "lost update", "lost update",
                         .rank = RANK_CAUSE,
                         .violates = PROPERTY_BIT(COMPARE_AND_SET)},
    [FOUND_REFUSED_CAS] = {"refused-cas", "refused compare-and-set", NULL,
                           .rank = RANK_UNSPECIFIC,
                           .violates = PROPERTY_BIT(COMPARE_AND_SET)},
    [FOUND_COUNTER_LOW] = {"counter-too-low", "counter too low",
                           "counter too low", .rank = RANK_SYMPTOM,
                           .violates = PROPERTY_BIT(STALE_READ),
                           .spares = PROPERTY_BIT(DUPLICATE_EXECUTION)},
    [FOUND_COUNTER_HIGH] = {"counter-too-high", "counter too high",
                            "counter too high", .rank = RANK_SYMPTOM},
    [FOUND_MUTUAL_EXCLUSION] = {"mutual-exclusion",
                                "mutual exclusion violation",
                                "mutual exclusion violation",
                                .rank = RANK_CAUSE},
    [FOUND_SLOT_HELD] = {"slot-held", "double allocation", "double allocation",
                         .rank = RANK_CAUSE},
    [FOUND_SLOT_GRANTED_TWICE] = {"slot-granted-twice",
                                  "non-linearizable response",
                                  "double allocation", .rank = RANK_CAUSE},
    [FOUND_FALSE_EMPTY] = {"false-empty", "found empty", NULL,
                           .rank = RANK_UNSPECIFIC,
                           .violates = PROPERTY_BIT(STALE_READ)},
    [FOUND_OUT_OF_ORDER] = {"out-of-order", "out of order", NULL,
                            .rank = RANK_UNSPECIFIC},
    [FOUND_NEVER_PUT] = {"never-put", "unexpected", NULL,
                         .rank = RANK_UNSPECIFIC},
    [FOUND_TAKEN_TWICE] = {"taken-twice", "duplicated", NULL,
                           .rank = RANK_UNSPECIFIC,
                           .violates = PROPERTY_BIT(DUPLICATE_DELIVERY)},
    [FOUND_MISSING_ELEMENT] = {"missing-element", "missing element", NULL,
                               .rank = RANK_UNSPECIFIC},
    [FOUND_EXTRA_ELEMENT] = {"extra-element", "extra element", NULL,
                             .rank = RANK_UNSPECIFIC},
    [FOUND_LOST] = {"lost", "lost", "lost write", .rank = RANK_SYMPTOM,
                    .released = "set-full total-queue",
                    .violates = PROPERTY_BITS_LOSS,
                    .spares = PROPERTY_BIT(DUPLICATE_DELIVERY)},
    [FOUND_UNEXPECTED] = {"unexpected", "unexpected", "value never written",
                          .rank = RANK_CAUSE,
                          .released = "set-full total-queue",
                          .spares = UINT32_MAX},
    [FOUND_DUPLICATE_ELEMENT] = {"duplicate-element", "duplicated",
                                 "duplicate element", .rank = RANK_CAUSE,
                                 .released = "set-full",
                                 .spares = PROPERTY_BITS_LOSS},
    [FOUND_DUPLICATE_DELIVERY] = {"duplicate-delivery", "duplicated",
                                  "duplicate delivery", .rank = RANK_CAUSE,
                                  .released = "total-queue",
                                  .violates = PROPERTY_BIT(DUPLICATE_DELIVERY),
                                  .spares = PROPERTY_BITS_LOSS,
                                  .setting = "promises"},
    [FOUND_DUPLICATE_ID] = {"duplicate-id", "duplicate id", "duplicate id",
                            .rank = RANK_CAUSE},
    [FOUND_NEGATIVE_BALANCE] = {"negative-balance", "negative balance",
                                "negative balance", .rank = RANK_CAUSE,
                                .released = "bank"},
    [FOUND_WRONG_TOTAL] = {"wrong-total", "wrong total", "wrong total balance",
                           .rank = RANK_CAUSE, .released = "bank"},
    [FOUND_TOTAL_LOW] = {"total-too-low", "wrong total, too low",
                         "wrong total balance", .rank = RANK_CAUSE},
    [FOUND_TOTAL_HIGH] = {"total-too-high", "wrong total, too high",
                          "wrong total balance", .rank = RANK_CAUSE},
    [FOUND_NIL_BALANCE] = {"nil-balance", "nil balance", NULL,
                           .rank = RANK_CAUSE},
    [FOUND_WRONG_SUM] = {"wrong-sum", "wrong final value", NULL,
                         .rank = RANK_CAUSE},
    [FOUND_SUM_LOW] = {"sum-too-low", "wrong final value, too low", NULL,
                       .rank = RANK_CAUSE},
    [FOUND_SUM_HIGH] = {"sum-too-high", "wrong final value, too high", NULL,
                        .rank = RANK_CAUSE},
    [FOUND_LONG_FORK] = {"long-fork", "long fork", NULL, .rank = RANK_CAUSE},
    [FOUND_READ_FROM_FUTURE] = {"read-from-future", "future read", NULL,
                                .rank = RANK_CAUSE},
    [FOUND_NONMONOTONIC] = {"nonmonotonic", "nonmonotonic", NULL,
                            .rank = RANK_CAUSE,
                            .violates = PROPERTY_BIT(STALE_READ)},
    [FOUND_DUPLICATE_VALUE] = {"duplicate-value", "duplicate value", NULL,
                               .rank = RANK_CAUSE},
    [FOUND_OFFSET_CONFLICT] = {"inconsistent-offsets", "inconsistent offsets",
                               NULL, .rank = RANK_CAUSE},
    [FOUND_PRECOMMITTED_READ] = {"precommitted-read", "precommitted read", NULL,
                                 .rank = RANK_CAUSE},
    [FOUND_FAILED_SEND] = {"failed-send", "failed write visible", NULL,
                           .rank = RANK_CAUSE},
    [FOUND_NONMONOTONIC_SEND] = {"nonmonotonic-send", "nonmonotonic send", NULL,
                                 .rank = RANK_CAUSE},
    [FOUND_NONMONOTONIC_POLL] = {"nonmonotonic-poll", "nonmonotonic poll", NULL,
                                 .rank = RANK_CAUSE},
    [FOUND_POLL_SKIP] = {"poll-skip", "poll skip", NULL, .rank = RANK_CAUSE},
    [FOUND_UNWRITTEN_READ] = {"unwritten-read", "unwritten-read",
                              "unwritten-read", .rank = RANK_CAUSE,
                              .released = "list-append rw-register"},
    [FOUND_DUPLICATE_ELEMENTS] = {"duplicate-elements", "duplicate-elements",
                                  "duplicate-elements", .rank = RANK_CAUSE,
                                  .released = "list-append rw-register"},
    [FOUND_G0] = {"G0", "G0", "write cycle (G0)", .rank = RANK_CAUSE,
                  .released = "list-append rw-register"},
    [FOUND_DIRTY_UPDATE] = {"dirty-update", "dirty-update", "dirty-update",
                            .rank = RANK_CAUSE,
                            .released = "list-append rw-register"},
    [FOUND_G1A] = {"G1a", "G1a", "aborted read (G1a)", .rank = RANK_CAUSE,
                   .released = "list-append rw-register"},
    [FOUND_INCOMPATIBLE_ORDER] = {"incompatible-order", "incompatible-order",
                                  "incompatible-order", .rank = RANK_CAUSE,
                                  .released = "list-append rw-register"},
    [FOUND_FUTURE_READ] = {"future-read", "future-read", "future-read",
                           .rank = RANK_CAUSE,
                           .released = "list-append rw-register"},
    [FOUND_G1B] = {"G1b", "G1b", "intermediate read (G1b)", .rank = RANK_CAUSE,
                   .released = "list-append rw-register"},
    [FOUND_G1C] = {"G1c", "G1c", "circular information flow (G1c)",
                   .rank = RANK_CAUSE, .released = "list-append rw-register"},
    [FOUND_INTERNAL] = {"internal", "internal", "internal", .rank = RANK_CAUSE,
                        .released = "list-append rw-register"},
    [FOUND_FRACTURED_READ] = {"fractured-read", "fractured-read",
                              "fractured-read", .rank = RANK_CAUSE,
                              .released = "list-append rw-register",
                              .setting = "isolation"},
    [FOUND_CAUSALITY_VIOLATION] = {"causality-violation", "causality-violation",
                                   "causality-violation", .rank = RANK_CAUSE,
                                   .released = "list-append rw-register",
                                   .setting = "isolation"},
    [FOUND_LOST_UPDATE] = {"lost-update", "lost-update", "lost update",
                           .rank = RANK_CAUSE,
                           .released = "list-append rw-register",
                           .setting = "isolation"},
    [FOUND_G_SINGLE] = {"G-single", "G-single", "read skew (G-single)",
                        .rank = RANK_CAUSE,
                        .released = "list-append rw-register",
                        .setting = "isolation"},
    [FOUND_G_NONADJACENT] = {"G-nonadjacent", "G-nonadjacent", "G-nonadjacent",
                             .rank = RANK_CAUSE,
                             .released = "list-append rw-register",
                             .setting = "isolation"},
    [FOUND_G2_ITEM] = {"G2-item", "G2-item", "anti-dependency cycle (G2-item)",
                       .rank = RANK_CAUSE,
                       .released = "list-append rw-register",
                       .setting = "isolation"},
    [FOUND_ABORTED_READ] = {"aborted-read", "unwritten-read", "aborted read",
                            .rank = RANK_CAUSE,
                            .released = "list-append rw-register"},
    [FOUND_NO_ORDER] = {"no-order", "no valid order", NULL, .rank = RANK_CAUSE},
    [FOUND_SPLIT_BRAIN] = {"split-brain", "split-brain", "split brain",
                           .rank = RANK_CAUSE, .released = "dual_primary"},
    [FOUND_STALE_HOLDER] = {"stale-holder", "stale-holder",
                            "stale fencing token accepted", .rank = RANK_CAUSE},
    [FOUND_LOST_WRITE] = {"lost-write", "lost-write", "lost write",
                          .rank = RANK_SYMPTOM},
    [FOUND_POSITION_CONFLICT] = {"position-conflict", "position-conflict",
                                 "log position conflict",
                                 .rank = RANK_UNSPECIFIC},
    [FOUND_DUPLICATE_EXECUTION] = {"duplicate-execution", "duplicate-execution",
                                   "duplicate execution", .rank = RANK_CAUSE,
                                   .violates =
                                       PROPERTY_BIT(DUPLICATE_EXECUTION)},
    [FOUND_DOUBLE_ALLOCATION] = {"double-allocation", "double-allocation",
                                 "double allocation", .rank = RANK_CAUSE},
    [FOUND_POOL_LEAK] = {"pool-leak", "pool-leak", "pool leak",
                         .rank = RANK_SYMPTOM, .setting = "recovery_s"},
    [FOUND_NO_RECOVERY] = {"no-recovery", "no-recovery", "no recovery",
                           .rank = RANK_OUTAGE, .released = "availability"},
    [FOUND_NO_PROGRESS] = {"no-progress", "no-progress", "no progress",
                           .rank = RANK_OUTAGE,
                           .released = "availability quorum_liveness"},
    [FOUND_NO_PROGRESS_ON_NODE] = {"no-progress-on-node", "no-progress-on-node",
                                   "no progress", .rank = RANK_OUTAGE,
                                   .released = "availability quorum_liveness"},
    [FOUND_UPGRADE_OUTAGE] = {"upgrade-outage", "upgrade-outage",
                              "outage after an upgrade", .rank = RANK_OUTAGE,
                              .violates = PROPERTY_BIT(UPGRADE)},
    [FOUND_STALLED_BACKLOG] = {"stalled-backlog", "stalled-backlog",
                               "stalled backlog", .rank = RANK_OUTAGE},
    [FOUND_EFFECT_TWICE] = {"effect-twice", "effect applied twice",
                            "duplicate execution", .rank = RANK_RETRY},
    [FOUND_EFFECT_MISSING] = {"effect-missing", "duplicate without effect",
                              "duplicate without effect", .rank = RANK_RETRY},
    [FOUND_WRONG_STATE] = {"wrong-state", "wrong state", "stale read",
                           .rank = RANK_MISNAMED},
};

const struct anomaly_info *
anomaly_info(enum anomaly a)
{
    assert((unsigned)a < FOUND_COUNT);
    return &anomalies[a];
}

enum anomaly
anomaly_find(const char *id, const char **ret_suffix)
{
    for (unsigned a = 0; a < FOUND_COUNT; a++) {
        size_t len = strlen(anomalies[a].id);

        if (strncmp(id, anomalies[a].id, len) == 0 &&
            (id[len] == '\0' || strcmp(id + len, "-process") == 0 ||
             strcmp(id + len, ANOMALY_REAL_TIME) == 0)) {
            *ret_suffix = id + len;
            return (enum anomaly)a;
        }
    }
    *ret_suffix = "";
    return FOUND_NONE;
}

const struct anomaly_info *
anomaly_lookup(const char *id)
{
    const struct anomaly_info *own;
    const char *suffix;

    for (unsigned i = 0; (own = checker_own_anomaly(i)) != NULL; i++)
        if (own->id != NULL && strcmp(own->id, id) == 0)
            return own;
    return &anomalies[anomaly_find(id, &suffix)];
}

const char *
anomaly_name(const char *id, enum rank *ret_rank)
{
    const char *suffix;
    enum anomaly a = anomaly_find(id, &suffix);

    *ret_rank = anomaly_lookup(id)->rank;
    if (a == FOUND_G_SINGLE && strcmp(suffix, ANOMALY_REAL_TIME) == 0) {
        *ret_rank = RANK_SYMPTOM;
        return "stale read (G-single-realtime)";
    }
    /* Adya's names are for cycles without edges of sessions or real time. */
    if (suffix[0] != '\0' && a != FOUND_LOST_UPDATE && a != FOUND_ABORTED_READ)
        return id;
    return anomaly_lookup(id)->name;
}

void
anomaly_vsay(char *out, size_t size, const char *fmt, va_list args)
{
    vsnprintf(out, size, fmt, args);
}

void
anomaly_say(char *out, size_t size, const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    anomaly_vsay(out, size, fmt, args);
    va_end(args);
}
