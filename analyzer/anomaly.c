/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "analyzer/anomaly.h"

static const struct anomaly_info anomalies[FOUND_COUNT] = {
    [FOUND_NONE] = {"violation", "violation", NULL, RANK_CAUSE, NULL},
    [FOUND_NON_LINEARIZABLE] = {"non-linearizable", "non-linearizable response",
                                "non-linearizable response", RANK_UNSPECIFIC,
                                NULL},
    [FOUND_STALE_READ] = {"stale-read", "stale read", "stale read",
                          RANK_SYMPTOM, NULL},
    [FOUND_NEVER_WRITTEN] = {"never-written", "value never written",
                             "value never written", RANK_CAUSE, "linearizable"},
    [FOUND_FAILED_WRITE] = {"failed-write", "failed write visible",
                            "aborted read", RANK_CAUSE,
                            "linearizable set-full"},
    [FOUND_TWO_WINNERS] = {"two-winners", "lost update", "lost update",
                           RANK_CAUSE, NULL},
    [FOUND_STALE_CAS] = {"stale-cas", "lost update", "lost update", RANK_CAUSE,
                         NULL},
    [FOUND_REFUSED_CAS] = {"refused-cas", "refused compare-and-set", NULL,
                           RANK_UNSPECIFIC, NULL},
    [FOUND_COUNTER_LOW] = {"counter-too-low", "counter too low",
                           "counter too low", RANK_SYMPTOM, NULL},
    [FOUND_COUNTER_HIGH] = {"counter-too-high", "counter too high",
                            "counter too high", RANK_SYMPTOM, NULL},
    [FOUND_MUTUAL_EXCLUSION] = {"mutual-exclusion",
                                "mutual exclusion violation",
                                "mutual exclusion violation", RANK_CAUSE, NULL},
    [FOUND_SLOT_HELD] = {"slot-held", "double allocation", "double allocation",
                         RANK_CAUSE, NULL},
    [FOUND_SLOT_GRANTED_TWICE] = {"slot-granted-twice",
                                  "non-linearizable response",
                                  "double allocation", RANK_CAUSE, NULL},
    [FOUND_FALSE_EMPTY] = {"false-empty", "found empty", NULL, RANK_UNSPECIFIC,
                           NULL},
    [FOUND_OUT_OF_ORDER] = {"out-of-order", "out of order", NULL,
                            RANK_UNSPECIFIC, NULL},
    [FOUND_NEVER_PUT] = {"never-put", "unexpected", NULL, RANK_UNSPECIFIC,
                         NULL},
    [FOUND_TAKEN_TWICE] = {"taken-twice", "duplicated", NULL, RANK_UNSPECIFIC,
                           NULL},
    [FOUND_MISSING_ELEMENT] = {"missing-element", "missing element", NULL,
                               RANK_UNSPECIFIC, NULL},
    [FOUND_EXTRA_ELEMENT] = {"extra-element", "extra element", NULL,
                             RANK_UNSPECIFIC, NULL},
    [FOUND_LOST] = {"lost", "lost", "lost write", RANK_SYMPTOM,
                    "set-full total-queue"},
    [FOUND_UNEXPECTED] = {"unexpected", "unexpected", "value never written",
                          RANK_CAUSE, "set-full total-queue"},
    [FOUND_DUPLICATE_ELEMENT] = {"duplicate-element", "duplicated",
                                 "duplicate element", RANK_CAUSE, "set-full"},
    [FOUND_DUPLICATE_DELIVERY] = {"duplicate-delivery", "duplicated",
                                  "duplicate delivery", RANK_CAUSE,
                                  "total-queue"},
    [FOUND_DUPLICATE_ID] = {"duplicate-id", "duplicate id", "duplicate id",
                            RANK_CAUSE, NULL},
    [FOUND_NEGATIVE_BALANCE] = {"negative-balance", "negative balance",
                                "negative balance", RANK_CAUSE, "bank"},
    [FOUND_WRONG_TOTAL] = {"wrong-total", "wrong total", "wrong total balance",
                           RANK_CAUSE, "bank"},
    [FOUND_NIL_BALANCE] = {"nil-balance", "nil balance", NULL, RANK_CAUSE,
                           NULL},
    [FOUND_WRONG_SUM] = {"wrong-sum", "wrong final value", NULL, RANK_CAUSE,
                         NULL},
    [FOUND_LONG_FORK] = {"long-fork", "long fork", NULL, RANK_CAUSE, NULL},
    [FOUND_READ_FROM_FUTURE] = {"read-from-future", "future read", NULL,
                                RANK_CAUSE, NULL},
    [FOUND_NONMONOTONIC] = {"nonmonotonic", "nonmonotonic", NULL, RANK_CAUSE,
                            NULL},
    [FOUND_DUPLICATE_VALUE] = {"duplicate-value", "duplicate value", NULL,
                               RANK_CAUSE, NULL},
    [FOUND_OFFSET_CONFLICT] = {"inconsistent-offsets", "inconsistent offsets",
                               NULL, RANK_CAUSE, NULL},
    [FOUND_PRECOMMITTED_READ] = {"precommitted-read", "precommitted read", NULL,
                                 RANK_CAUSE, NULL},
    [FOUND_FAILED_SEND] = {"failed-send", "failed write visible", NULL,
                           RANK_CAUSE, NULL},
    [FOUND_NONMONOTONIC_SEND] = {"nonmonotonic-send", "nonmonotonic send", NULL,
                                 RANK_CAUSE, NULL},
    [FOUND_NONMONOTONIC_POLL] = {"nonmonotonic-poll", "nonmonotonic poll", NULL,
                                 RANK_CAUSE, NULL},
    [FOUND_POLL_SKIP] = {"poll-skip", "poll skip", NULL, RANK_CAUSE, NULL},
    [FOUND_UNWRITTEN_READ] = {"unwritten-read", "unwritten-read",
                              "unwritten-read", RANK_CAUSE,
                              "list-append rw-register"},
    [FOUND_DUPLICATE_ELEMENTS] = {"duplicate-elements", "duplicate-elements",
                                  "duplicate-elements", RANK_CAUSE,
                                  "list-append rw-register"},
    [FOUND_G0] = {"G0", "G0", "write cycle (G0)", RANK_CAUSE,
                  "list-append rw-register"},
    [FOUND_DIRTY_UPDATE] = {"dirty-update", "dirty-update", "dirty-update",
                            RANK_CAUSE, "list-append rw-register"},
    [FOUND_G1A] = {"G1a", "G1a", "aborted read (G1a)", RANK_CAUSE,
                   "list-append rw-register"},
    [FOUND_INCOMPATIBLE_ORDER] = {"incompatible-order", "incompatible-order",
                                  "incompatible-order", RANK_CAUSE,
                                  "list-append rw-register"},
    [FOUND_FUTURE_READ] = {"future-read", "future-read", "future-read",
                           RANK_CAUSE, "list-append rw-register"},
    [FOUND_G1B] = {"G1b", "G1b", "intermediate read (G1b)", RANK_CAUSE,
                   "list-append rw-register"},
    [FOUND_G1C] = {"G1c", "G1c", "circular information flow (G1c)", RANK_CAUSE,
                   "list-append rw-register"},
    [FOUND_INTERNAL] = {"internal", "internal", "internal", RANK_CAUSE,
                        "list-append rw-register"},
    [FOUND_FRACTURED_READ] = {"fractured-read", "fractured-read",
                              "fractured-read", RANK_CAUSE,
                              "list-append rw-register"},
    [FOUND_CAUSALITY_VIOLATION] = {"causality-violation", "causality-violation",
                                   "causality-violation", RANK_CAUSE,
                                   "list-append rw-register"},
    [FOUND_LOST_UPDATE] = {"lost-update", "lost-update", "lost update",
                           RANK_CAUSE, "list-append rw-register"},
    [FOUND_G_SINGLE] = {"G-single", "G-single", "read skew (G-single)",
                        RANK_CAUSE, "list-append rw-register"},
    [FOUND_G_NONADJACENT] = {"G-nonadjacent", "G-nonadjacent", "G-nonadjacent",
                             RANK_CAUSE, "list-append rw-register"},
    [FOUND_G2_ITEM] = {"G2-item", "G2-item", "anti-dependency cycle (G2-item)",
                       RANK_CAUSE, "list-append rw-register"},
    [FOUND_ABORTED_READ] = {"aborted-read", "unwritten-read", "aborted read",
                            RANK_CAUSE, "list-append rw-register"},
    [FOUND_NO_ORDER] = {"no-order", "no valid order", NULL, RANK_CAUSE, NULL},
    [FOUND_CRASH] = {"crash", "crash", "crash", RANK_CAUSE, NULL},
    [FOUND_FATAL_LOG] = {"fatal-log", "fatal-log", "fatal error", RANK_CAUSE,
                         NULL},
    [FOUND_SDK_ASSERTIONS] = {"sdk-assertions", "sdk-assertions",
                              "failed assertion", RANK_CAUSE, NULL},
    [FOUND_SPLIT_BRAIN] = {"split-brain", "split-brain", "split brain",
                           RANK_CAUSE, "dual_primary"},
    [FOUND_DIVERGENCE] = {"divergence", "divergence", "replica divergence",
                          RANK_CAUSE, "replica_divergence"},
    [FOUND_EARLY_EXPIRATION] = {"early-expiration", "early-expiration",
                                "early lease expiry", RANK_CAUSE, NULL},
    [FOUND_STALE_HOLDER] = {"stale-holder", "stale-holder",
                            "stale fencing token accepted", RANK_CAUSE, NULL},
    [FOUND_LOST_WRITE] = {"lost-write", "lost-write", "lost write",
                          RANK_SYMPTOM, NULL},
    [FOUND_PHANTOM_RESULT] = {"phantom-result", "phantom-result",
                              "phantom result", RANK_SYMPTOM, NULL},
    [FOUND_BUNDLE_ATOMICITY] = {"bundle-atomicity", "bundle-atomicity",
                                "atomicity violation", RANK_SYMPTOM, NULL},
    [FOUND_RETIRED_VS_NOT_FOUND] = {"retired-vs-not-found",
                                    "retired-vs-not-found", "wrong lease state",
                                    RANK_SYMPTOM, NULL},
    [FOUND_POSITION_CONFLICT] = {"position-conflict", "position-conflict",
                                 "log position conflict", RANK_UNSPECIFIC,
                                 NULL},
    [FOUND_DUPLICATE_EXECUTION] = {"duplicate-execution", "duplicate-execution",
                                   "duplicate execution", RANK_CAUSE, NULL},
    [FOUND_DOUBLE_ALLOCATION] = {"double-allocation", "double-allocation",
                                 "double allocation", RANK_CAUSE, NULL},
    [FOUND_EARLY_REUSE] = {"early-reuse", "early-reuse", "early reuse",
                           RANK_CAUSE, NULL},
    [FOUND_QUOTA_OVERSPEND] = {"quota-overspend", "quota-overspend",
                               "quota overspend", RANK_CAUSE, NULL},
    [FOUND_POOL_OVERCOMMIT] = {"pool-overcommit", "pool-overcommit",
                               "pool overcommit", RANK_CAUSE, NULL},
    [FOUND_HOLD_MISUSE] = {"hold-misuse", "hold-misuse", "hold misuse",
                           RANK_CAUSE, NULL},
    [FOUND_POOL_LEAK] = {"pool-leak", "pool-leak", "pool leak", RANK_SYMPTOM,
                         NULL},
    [FOUND_LOST_RESERVATION] = {"lost-reservation", "lost reservation",
                                "lost reservation", RANK_CAUSE, NULL},
    [FOUND_TOKEN_NOT_GROWING] = {"nonmonotonic-token", "nonmonotonic token",
                                 "nonmonotonic fencing token", RANK_CAUSE,
                                 NULL},
    [FOUND_NO_CONVERGENCE] = {"no-convergence", "no-convergence",
                              "no convergence", RANK_SYMPTOM, "agreement"},
    [FOUND_NO_RECOVERY] = {"no-recovery", "no-recovery", "no recovery",
                           RANK_OUTAGE, "availability"},
    [FOUND_STUCK_REPLICA] = {"stuck-replica", "stuck-replica", "stuck replica",
                             RANK_OUTAGE, "availability"},
    [FOUND_NO_PROGRESS] = {"no-progress", "no-progress", "no progress",
                           RANK_OUTAGE, "availability quorum_liveness"},
    [FOUND_NO_PROGRESS_ON_NODE] = {"no-progress-on-node", "no-progress-on-node",
                                   "no progress", RANK_OUTAGE,
                                   "availability quorum_liveness"},
    [FOUND_FAILURE_OUTCOME] = {"failure-outcome", "failure-outcome",
                               "unexpected failure outcome", RANK_OUTAGE, NULL},
    [FOUND_NO_READS] = {"no-reads", "no-reads", "no reads", RANK_OUTAGE,
                        "availability"},
    [FOUND_FORBIDDEN_ERROR] = {"forbidden-error", "forbidden-error",
                               "forbidden error", RANK_CAUSE, NULL},
    [FOUND_FAILED_TEST] = {"failed-test", "failed-test", "failed test",
                           RANK_CAUSE, NULL},
    [FOUND_REUSED_OPERATION_ID] = {"reused-operation-id", "reused operation id",
                                   NULL, RANK_CAUSE, NULL},
    [FOUND_EFFECT_TWICE] = {"effect-twice", "effect applied twice",
                            "duplicate execution", RANK_RETRY, NULL},
    [FOUND_EFFECT_MISSING] = {"effect-missing", "duplicate without effect",
                              "duplicate without effect", RANK_RETRY, NULL},
    [FOUND_CONFIRMED_LEASE_EXPIRED] = {"confirmed-lease-expired",
                                       "confirmed lease expired", NULL,
                                       RANK_CAUSE, NULL},
    [FOUND_HOLD_PLACED_TWICE] = {"hold-placed-twice", "hold placed twice", NULL,
                                 RANK_CAUSE, NULL},
    [FOUND_HOLD_ENDED_TWICE] = {"hold-ended-twice", "hold ended twice", NULL,
                                RANK_CAUSE, NULL},
    [FOUND_WRONG_HOLDER] = {"wrong-holder", "wrong holder", NULL, RANK_CAUSE,
                            NULL},
    [FOUND_RETIRED_TOO_EARLY] = {"retired-too-early", "retired too early", NULL,
                                 RANK_CAUSE, NULL},
    [FOUND_POSITION_OUT_OF_ORDER] = {"position-out-of-order",
                                     "position out of order", NULL, RANK_CAUSE,
                                     NULL},
    [FOUND_TERM_DECREASED] = {"term-decreased", "term decreased", NULL,
                              RANK_CAUSE, NULL},
    [FOUND_STALE_FENCED_READ] = {"stale-fenced-read", "stale fenced read", NULL,
                                 RANK_CAUSE, NULL},
    [FOUND_WRONG_STATE] = {"wrong-state", "wrong state", "stale read",
                           RANK_MISNAMED, NULL},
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
             strcmp(id + len, "-realtime") == 0)) {
            *ret_suffix = id + len;
            return (enum anomaly)a;
        }
    }
    *ret_suffix = "";
    return FOUND_NONE;
}

const char *
anomaly_name(const char *id, enum rank *ret_rank)
{
    const char *suffix;
    enum anomaly a = anomaly_find(id, &suffix);

    *ret_rank = anomalies[a].rank;
    if (a == FOUND_G_SINGLE && strcmp(suffix, "-realtime") == 0) {
        *ret_rank = RANK_SYMPTOM;
        return "stale read (G-single-realtime)";
    }
    /* Adya's names are for cycles without edges of sessions or real time. */
    if (suffix[0] != '\0' && a != FOUND_LOST_UPDATE && a != FOUND_ABORTED_READ)
        return id;
    return anomalies[a].name;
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
