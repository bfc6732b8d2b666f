/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A shrink starts from what happened in a run, not from its plan. That costs no
 * run, and usually removes most of the plan:
 *
 *  - faults that never began, or only after the anomaly, are left out;
 *  - the window ends soon after the anomaly, and a trigger listens only for
 *    about as long as it had to;
 *  - a drawn target becomes the primary, a backup or the nodes that it was;
 *  - a crash of a walk waits for the crash point that it hit.
 *
 * Other crashes get aims: triggers for what their nodes had just done.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_SHRINK_HAPPENED_H
#define ORDEAL_HARNESS_SHRINK_HAPPENED_H

#include "artifacts/faults.h"
#include "base/arena.h"
#include "base/collections.h"
#include "nemesis/plan/schedule.h"

#define HAPPENED_AIMS_MAX 3

/* A file operation, log line or message shortly before a crash. */
struct happened_moment {
    size_t id; /* of the crash */
    const char *node;
    const char *file, *operation; /* or NULL: */
    const char *log;              /* or NULL: */
    const char *side;             /* of a message, as in a trigger */
    int64_t bytes, delay_ms;      /* its size; from it to the crash */
    bool in_restart;
    bool is_last;   /* its node made no later call */
    int64_t ago_ns; /* at most */
    int64_t count;  /* of its kind on that node until then */
};

/* What became of one entry of a plan. */
struct happened_entry {
    int64_t begun_ns, healed_ns;    /* in the run; 0: never */
    const struct bundle_fault *ran; /* NULL: it hit no node */
    const char *crash_point;        /* that it hit, or NULL */
};

struct happened_run {
    struct happened_entry *entries; /* by id, from 1 */
    size_t count, point_count;
    struct bundle_faults faults;
    /* When each began. Without a readable history both are 0. */
    int64_t window_ns, anomaly_ns;
    /* The id of the fault at the failed crash point, or else of the likely
     * cause, or 0. */
    int64_t suspect;
    bool point_failed, has_primary;
    LIST_OF(struct happened_moment) moments;
    struct arena arena;
};

/* Reads a run whose plan had 'count' entries. 'findings' are those of its
 * manifest that count; the earliest is the anomaly. */
struct happened_run happened_run_load(const char *bundle, size_t count,
                                      const json_t *findings);
/* Adds the moments of its crashes; file operations only 'with_files'. */
void happened_run_load_moments(struct happened_run *h, const char *bundle,
                               bool with_files);
void happened_run_release(struct happened_run *run);

struct happened_time {
    int64_t begun_ms, healed_ms; /* in the window */
    bool suspect;
    /* Replaces a target that depends on its trigger or on other faults; or "".
     */
    char target[TARGET_SPEC_MAX];
};

struct happened_aim {
    size_t fault; /* its index in the plan */
    json_t *on;
    char target[TARGET_SPEC_MAX];
    int64_t period_ms; /* how often its event came in the run */
};

struct happened {
    struct plan plan;
    struct happened_time *times; /* as its entries */

    struct happened_aim aims[HAPPENED_AIMS_MAX]; /* the likeliest first */
    size_t aim_count;
};

/* If the history cannot be read or the result would be invalid, it has the
 * whole plan, and its times are 0. */
struct happened happened_of(const struct happened_run *run,
                            const struct plan *plan);
void happened_release(struct happened *h);

#endif
