/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The faults of a run. A history, like a bundle's faults.jsonl, has one event
 * for each stage of a fault; the timeline joins them by the fault's id:
 *
 *   begun   injected   proved      reproved   healed   recovered
 *     |--------|---------|=============|--------|----------|
 *     possibly active    certainly active
 *
 * An entry of the plan that never began is not on the timeline.
 *
 * Threads: one builds; afterwards any number may read.
 */
#ifndef ORDEAL_BASE_FAULT_TIMELINE_H
#define ORDEAL_BASE_FAULT_TIMELINE_H

#include "base/faults/fault-traits.h"
#include "base/history.h"
#include "base/map.h"

#define FAULT_NEVER UINT32_MAX

/* Flags of the stage "journalled". A daemon's file operation or flush waits for
 * the fault; or all of them do, and a write was acknowledged nevertheless. */
#define FAULT_AT_HELD_CALL "at_held_call"
#define FAULT_AT_EARLY_ACK "at_early_ack"
/* A downstream call has had its effect, and its response waits for it. */
#define FAULT_AT_EFFECT "at_effect"
/* A field of that stage: how far the fault moves a clock, if its entry says. */
#define FAULT_STEP_MS "step_ms"
/* This note says that each such "call" has been held since "from_ns". */
#define FAULT_HOLD_NOTE "hold"

/* A stage that was not reached has FAULT_NEVER, INT64_MAX and no fields. */
struct fault_step {
    uint32_t event;
    int64_t time_ns;
    struct fields fields;
};

struct fault_record {
    int64_t id;
    const char *name;
    unsigned traits; /* enum fault_trait */
    /* "journalled" or else its first stage, "injected", "proved",
     * "proved_before_heal", "healed" and "proved_healed". */
    struct fault_step begun, injected, proved, reproved, healed, recovered;
    const char **nodes;
    size_t node_count;
    bool primary; /* it hit one */
    bool doubted; /* a proof of effect failed, or a guest's timer healed it */
    int64_t proven_since_ns; /* of an unfinished proven span, or INT64_MAX */
};

/* Proofs at both ends found the fault active. A reboot splits a span. */
struct proven_span {
    uint32_t fault; /* in the timeline's items */
    int64_t from_ns, to_ns;
};

/* A zeroed timeline is empty. It owns all that it points to. */
struct fault_timeline {
    struct fault_record *items; /* in the order in which they began */
    uint32_t count, cap;
    struct proven_span *spans;
    uint32_t span_count, span_cap;
    uint32_t last_event; /* of any stage; 0: there is none */
    struct map ids;
    struct arena arena;
};

void fault_timeline_release(struct fault_timeline *t);

/* Adds the next stage. Returns its fault, which the next call may move, or NULL
 * for a stage before the beginning. */
const struct fault_record *fault_timeline_add(struct fault_timeline *t,
                                              const struct event *e);

/* Returns the first fault to begin that has any of the traits, or NULL. */
const struct fault_record *fault_timeline_first(const struct fault_timeline *t,
                                                unsigned traits);

bool fault_record_hits(const struct fault_record *f, const char *node);

/* Returns whether the stage is a proof that succeeded. */
bool fault_step_confirms(const struct fault_step *s);

/* Returns whether it was injected, and all proofs of its effect succeeded. */
bool fault_record_is_proven(const struct fault_record *f);

#endif
