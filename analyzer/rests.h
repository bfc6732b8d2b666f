/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares a system with itself, from the events of the workload "api".
 *
 * An episode is a few calls on objects that have its prefix. A rest follows one
 * or more episodes, and has no new mutation. Its stages ask the same reads:
 *
 *   before -> [control: only time passes] -> [after a fault] -> [resent]
 *
 * "before" compares the replicas, and each other stage compares with the one
 * before it. A difference is only a suspicion. The driver replays its episode
 * under another prefix, and rests_judge() decides from those replays.
 *
 * The driver keeps such a record too, to learn what it must ask or replay. So
 * the checkers find in the history what their rules need.
 *
 * Threads: one adds events; afterwards any number may read.
 */
#ifndef ORDEAL_ANALYZER_RESTS_H
#define ORDEAL_ANALYZER_RESTS_H

#include "base/buf.h"
#include "base/collections.h"
#include "base/history.h"
#include "base/limits.h"

#define RESTS_MODEL "api"

/* In a checker's entry: the workload's parameters for each signature. */
#define RESTS_REPLAYS "replays"

/* The notes (docs/dev/FORMATS.md). */
#define RESTS_NOTE_API "api"
#define RESTS_NOTE_EPISODE "api_episode"
#define RESTS_NOTE_STAGE "api_stage"
#define RESTS_NOTE_STAGE_END "api_stage_end"
#define RESTS_NOTE_SCRIPT "api_script"

enum rest_stage : uint8_t {
    STAGE_BEFORE,
    STAGE_CONTROL,
    STAGE_AFTER,
    STAGE_RESENT,
    STAGE_NONE,
};
extern const char *const rest_stage_names[STAGE_NONE];

enum rest_state : uint8_t {
    DIFFERENCE_UNTRIED,   /* no replay has served as its control */
    DIFFERENCE_UNSETTLED, /* it lacks a further replay, or the last wait */
    DIFFERENCE_DISMISSED,
    DIFFERENCE_CONFIRMED,
};

struct rest_answer {
    json_t *response; /* NULL: there is none */
    uint32_t event;
    unsigned node;
    int64_t time_ns;
    bool broken; /* an internal error */
};

struct rest_call {
    json_t *call;
    uint32_t event;
    bool settled; /* it has had a response */
    struct rest_answer answer;
};

struct rest_difference {
    struct rest_episode *episode;
    struct rest_field *field;
    enum rest_stage stage;
    json_t *read; /* or the mutation whose retry has named another object */
    /* Those of two replicas, or the earlier and the later one. */
    struct rest_answer answers[2];
    json_t *values[2]; /* at the field; NULL: absent */
    bool scalar;       /* both values are numbers, strings or booleans */
    char *disturbance; /* "kill of n1"; NULL between replicas */
    bool unrepeatable; /* the disturbance can happen only once */
    bool waited;       /* it has outlasted the system's time to settle */

    /* What the whole replays of its episode have shown for this read. */
    unsigned replays, disturbed_replays, reproduced[2];
    uint32_t disturbed_stage; /* its copies in one stage count once */
    bool in_control;
    int64_t control_ns; /* the greatest age at which a control was unchanged */
};

struct rest_episode {
    const char *name;            /* its prefix */
    struct rest_episode *origin; /* that it replays, or NULL */
    bool partial;                /* it replays only some calls */
    bool rested;                 /* a stage has read it */
    bool seen;                   /* and may have shown what its calls did */
    bool replay_rested;          /* a stage has read a whole replay of it */
    bool resent;                 /* a mutation was sent again since */
    bool resent_early;           /* before the first stage of its last rest */
    int64_t seed;
    LIST_OF(struct rest_call) calls; /* dropped once they cannot matter */
    unsigned accepted;               /* mutations */
    uint32_t first_event;
    int64_t began_ns, ended_ns;
    LIST_OF(struct rest_difference) differences;
    LIST_OF(struct rest_episode) replays;
    char *scripts[STAGE_NONE]; /* files in the bundle, or NULL */
};

/* One field of one read operation. */
struct rest_field {
    const char *name; /* "OPERATION FIELD" */
    struct rest_operation *operation;
    bool agreed;               /* all replicas once had one value there */
    bool varies;               /* between objects or episodes */
    bool moves;                /* between two reads of one object */
    int64_t differed;          /* in so many comparisons of replicas */
    unsigned kept[STAGE_NONE]; /* differences of original episodes */
    const char *ignored;       /* why some difference was, or NULL */
};

struct rest_operation {
    const char *name;
    int64_t sent, succeeded, compared;
    struct counts errors;
    uint32_t serving;               /* the nodes that have in this stage */
    json_t *served[NODE_COUNT_MAX]; /* the last read that succeeded there */
    struct rest_answer first;       /* of a read */
    const char *first_prefix;
    json_t *latest; /* the response to a read that names no own object */
};

/* An episode whose accepted mutations a stage has put to the test. */
struct rest_comparison {
    enum rest_stage stage;
    uint32_t from, to; /* events */
    const struct rest_episode *episode;
};

struct rests {
    json_t *api; /* the fields of RESTS_NOTE_API, or NULL */
    DICT_OF(struct rest_operation) operations;
    DICT_OF(struct rest_field) fields;
    DICT_OF(struct rest_episode) episodes;
    LIST_OF(struct rest_comparison) comparisons;
    struct rest_progress *progress;
};

[[nodiscard]] struct rests *rests_new();
void rests_free(struct rests *r); /* NULL is fine */

/* Takes the events in their order. */
void rests_add(struct rests *r, const struct event *e);

/* Returns whether the event is one of the notes above. */
[[nodiscard]] bool rests_is_note(const struct event *e);

/* Returns whether a failed attempt has met an internal error, or the server has
 * hung up. Unlike a refusal, that may be all that is left of an object. */
[[nodiscard]] bool rests_is_broken(const char *error,
                                   const struct fields *result);

enum rest_need : uint8_t {
    READ_IS_DONE,
    READ_DIFFERS_ONCE, /* a second response will show what changes by itself */
    READ_DIFFERS,
};

/* Says what the current stage has shown for a read, in the fields that
 * 'matters' accepts. */
[[nodiscard]] enum rest_need
rests_look(struct rests *r, const json_t *read,
           bool (*matters)(void *ctx, const struct rest_field *f), void *ctx);

/* Returns whether some response has depended on the calls before it, also in an
 * episode that met a disturbance. If none has, equal responses prove nothing.
 */
[[nodiscard]] bool rests_see_calls(const struct rests *r);

/* Returns the episode's difference in that field and stage, or NULL. */
[[nodiscard]] const struct rest_difference *
rests_find(const struct rest_episode *e, const struct rest_field *f,
           enum rest_stage stage);

/* Returns how many whole replays have shown the difference again. */
[[nodiscard]] unsigned rests_count_repeats(const struct rest_difference *d);

/* Decides on a difference of an original episode. *ret_why is set if it is
 * dismissed. */
[[nodiscard]] enum rest_state rests_judge(const struct rest_difference *d,
                                          const char **ret_why);

/* Returns whether a fault has cost it a call, or the like, so that a replay may
 * well give other values. */
[[nodiscard]] bool rests_is_flawed(const struct rest_episode *e);

/* Returns whether it is dismissed for a reason that holds for its whole field.
 */
[[nodiscard]] bool rests_dismiss_field(const struct rest_difference *d);

/* Returns the same difference in the shortest replay that has it, or 'd'. */
[[nodiscard]] const struct rest_difference *
rests_find_shortest(const struct rest_difference *d);

/* What so few calls show has one cause. More may well hold two bugs. */
constexpr size_t RESTS_ONE_CAUSE_CALLS = 8;

struct rest_finding {
    const struct rest_difference *original, *shortest;
    unsigned episodes;   /* that differ in its field */
    struct strings also; /* other fields in which the same calls show */
};

struct rest_findings {
    LIST_OF(struct rest_finding);
};

/* Returns the confirmed differences of a stage, one for each cause. */
[[nodiscard]] struct rest_findings rests_list_findings(const struct rests *r,
                                                       enum rest_stage stage);
void rest_findings_release(struct rest_findings *all);

/* Appends a value, shortened to fit into a line. */
void rests_put_json(const json_t *value, struct buf *out);
/* Appends the operation and its arguments, in one line. */
void rests_put_call(const json_t *call, struct buf *out);
/* Appends the read, the field and its two values, in one line. */
void rests_describe(const struct rest_difference *d, struct buf *out);

#endif
