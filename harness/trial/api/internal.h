/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of this folder share. One thread at a time has it. */
#ifndef ORDEAL_HARNESS_TRIAL_API_INTERNAL_H
#define ORDEAL_HARNESS_TRIAL_API_INTERNAL_H

#include "analyzer/rests.h"
#include "harness/trial/trial-internal.h"
#include "workloads/api.h"

/* A fault of the plan that must change no response. */
struct api_fault {
    const char *name;
    char target[TARGET_SPEC_MAX];
    json_t *params;
};

/* What happens between two stages; any part may be absent. */
struct api_disturbance {
    struct api_fault action, fault;
    bool resends;
    char text[256]; /* of the last time: "kill of n1" */
    int64_t took_ns;
};

struct api_keyed_call {
    json_t *call;
    int64_t sent_ns;
    uint64_t mutations; /* of the trial, before it */
};

struct api_episode {
    const struct rest_episode *record;
    uint64_t calls;
    json_t *reads;
    LIST_OF(struct api_keyed_call) keyed; /* that were accepted */
    size_t bytes[NODE_COUNT_MAX];         /* of the last data that it read */
};

struct api_episodes {
    LIST_OF(struct api_episode);
};

struct trial_api {
    struct trial *trial;
    struct api_workload *workload;
    struct rests *rests;
    struct rng rng; /* not for the seeds of episodes */
    unsigned prefixes;
    uint64_t mutations;
    unsigned writer; /* the node that took the last one */
    uint64_t served; /* 1 + the faults that had ended by then; 0: unknown */
    /* By operation, the first call that ended a node or broke the protocol:
     * {"what", "calls": those of its episode up to it}. */
    json_t *culprits;
    bool went_down;
    bool responded; /* to a mutation, since the last call in doubt */
    bool has_keys;  /* some operation has an idempotency key */
    struct system_status statuses[NODE_COUNT_MAX]; /* for their shards */

    pthread_t thread;
    bool threaded;
    atomic_bool stopping;
    bool failed;    /* the history, or the system after a fault */
    int64_t due_ns; /* of the next call, in the window */

    node_set answered; /* in the last stage */
    struct api_episodes before_upgrade;
    struct api_episodes unrested; /* when the window ended */
    int64_t round_ns;             /* the beginning of the current round */
    size_t round_episodes;
    struct strings shrunk; /* "STAGE FIELD" */
    int64_t shrunk_ns;
    struct counts tries; /* replays for "STAGE FIELD" */
    struct plan plan;    /* without entries, for the nemesis */
    struct nemesis *nemesis;
    int64_t healed_ns; /* the last fault; 0: there was none */
};

/* ---- episodes.c ---- */

/* Returns whether nothing more may be sent. */
[[nodiscard]] bool api_is_over(const struct trial_api *a);
void api_sleep(const struct trial_api *a, int64_t ns);
/* Records the note, and releases it. */
void api_note(struct trial_api *a, struct note *note);

/* Sends one attempt. The answer is valid until the next. */
struct load_answer api_send(struct trial_api *a, const json_t *call,
                            unsigned node);

/* Sends it to a node that accepts it. Returns the new response, or NULL. */
[[nodiscard]] json_t *api_deliver(struct trial_api *a, const json_t *call);

/* Plays these calls of the mix with that seed. 'origin' may be NULL. */
struct api_episode *api_play(struct trial_api *a, struct api_episodes *all,
                             int64_t seed, uint64_t calls,
                             const struct rest_episode *origin);
void api_episode_free(struct api_episode *e);
void api_episodes_release(struct api_episodes *all);

/* Returns how many mutations back the system surely remembers a key. */
[[nodiscard]] unsigned api_count_resendable(const struct trial_api *a);
/* Sends the latest calls again that have an idempotency key. Returns whether
 * there were any. */
bool api_resend(struct trial_api *a, const struct api_episodes *all);

/* ---- stage.c ---- */

struct api_stage {
    enum rest_stage stage;
    const struct api_episodes *episodes; /* or NULL */
    const json_t *reads;                 /* further ones, or NULL */
    const char *disturbance;
    bool unrepeatable;
    int64_t patience_ns; /* for differences to go away */
    /* It waits for these fields; NULL: for those that are new. */
    const struct strings *awaited;
    bool last_wait; /* the patience is all that the system is owed */
};

void api_ask(struct trial_api *a, const struct api_stage *s);

/* For the stages that only look for differences. */
[[nodiscard]] int64_t api_brief_patience_ns(const struct trial_api *a);

/* ---- faults.c ---- */

struct api_faults {
    LIST_OF(struct api_fault);
};

/* Return the plan's faults that can be repeated, and the system's actions. */
[[nodiscard]] struct api_faults api_list_faults(const struct trial *t);
[[nodiscard]] struct api_faults api_list_actions(const struct trial *t);
void api_faults_release(struct api_faults *all);

/* Returns whether the system serves after it. Its targets are fixed from then
 * on. */
[[nodiscard]] bool api_disturb(struct trial_api *a, struct api_disturbance *d);
[[nodiscard]] bool api_await_service(struct trial_api *a);
/* Returns whether all is healed. */
[[nodiscard]] bool api_close_nemesis(struct trial_api *a);

/* ---- confirm.c ---- */

/* Returns the reads in which replicas differ, and that are undecided. */
[[nodiscard]] json_t *api_list_suspects(const struct trial_api *a);
[[nodiscard]] bool api_has_untried_replicas(const struct trial_api *a);

/* Runs the stages that follow "before" and "control". 'last' has the fields
 * that get the last wait, or is NULL. */
void api_ask_across(struct trial_api *a, const struct api_episodes *all,
                    struct api_disturbance *d, const struct strings *last);

/* Each gathers what the checkers need to decide, and shrinks the findings. 'd'
 * is NULL after an upgrade. */
void api_confirm_replicas(struct trial_api *a);
void api_confirm_disturbed(struct trial_api *a, struct api_disturbance *d);

/* ---- shrink.c ---- */

/* 'd' is NULL for differences between replicas. */
void api_shrink(struct trial_api *a, struct api_disturbance *d);

/* ---- script.c ---- */

void api_write_scripts(struct trial_api *a);

#endif
