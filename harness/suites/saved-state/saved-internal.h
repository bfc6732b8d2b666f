/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of this folder share. */
#ifndef ORDEAL_HARNESS_SAVED_STATE_SAVED_INTERNAL_H
#define ORDEAL_HARNESS_SAVED_STATE_SAVED_INTERNAL_H

#include "artifacts/faults.h"
#include "artifacts/state-record.h"
#include "base/collections.h"
#include "deployment/logs/scan.h"
#include "harness/suites/saved-state/saved-state.h"
#include "nemesis/plan/schedule.h"

#define SAVED_TEXT_BYTES_MAX (4u << 20)
#define SAVED_READS_MAX 4

#define SAVED_SCENARIO_ADVICE                                                  \
    "Run the scenario on the unfixed build first: a pass confirms a fix only " \
    "if it failed there.\n"                                                    \
    "If a fixed build ends with 'never injected', the file operation is "      \
    "gone.\n"                                                                  \
    "Then record a run with --record-disks, and sweep again: 'ordeal "         \
    "crash-states --sweep'.\n"

enum saved_symptom {
    SAVED_NONE,
    SAVED_EXIT,       /* a daemon exits */
    SAVED_WRONG_READ, /* a read contradicts the history */
    SAVED_DIVERGENCE, /* digests differ */
    SAVED_OTHER,      /* a script cannot check it */
};

struct saved_read {
    const char *function, *node;
    const char *args, *fields; /* JSON, as the history has them */
};

/* How a restart failed. Its strings live in the arena of the state. */
struct saved_failure {
    enum saved_symptom symptom;
    struct crash_outcome outcome;

    /* SAVED_EXIT */
    unsigned node;
    const char *service;
    int status; /* as a shell reports it */
    char error[LOG_SCAN_LINE_MAX];
    const char *needle; /* a part of the error that each such log has, or "" */

    struct saved_read reads[SAVED_READS_MAX];
    unsigned read_count;
};

/* A file or directory that the script needs beside the archive. */
struct saved_program {
    const char *name; /* where the nodes see it; "": the client's directory */
    const char *variable; /* of the script */
    const char *path;     /* on this host */
};

/* What a saved state needs to know of an injected fault. */
struct saved_fault {
    const struct bundle_fault *ran;
    node_set nodes;
    bool is_crash;
    bool at_file; /* a file operation triggered it */
    bool at_early_ack;
    int64_t cuts[NODE_COUNT_MAX]; /* the generations of a power cut */
};

struct saved {
    struct recording *recording;
    struct crash_state state; /* from which the disks are remade */
    /* The crashes that led to it. For a live trial they differ from those of
     * the state, because the recording already has their effect. */
    struct crash_state story;
    int64_t episode_ns; /* the faults that began up to then came before them */
    struct bundle_faults ran; /* all faults of the recorded run */
    LIST_OF(struct saved_fault) faults;
    struct plan plan;
    struct crash_losses losses;

    struct saved_failure failure;
    node_set nodes; /* that the failure needs */
    DICT_OF(struct saved_program) programs;
    struct strings withheld; /* files with a secret */
    bool has_scenario, script_shows;
    const char *script_verdict; /* its last line, or NULL */
    bool is_swept;              /* no live run had these crashes */

    const char *disks, *dir; /* scratch space, and the partial result */
    struct arena arena;
};

#define SAVED_EACH_NODE(s, node)                                               \
    for (unsigned node = 0; node < NODE_COUNT_MAX; node++)                     \
        if (node_set_has((s)->nodes, node))

/* ---- saved-state.c ---- */

void saved_release(struct saved *s);
/* Writes BUNDLE/state/ for a state whose 'failure' is known. */
int saved_publish(struct saved *s, const char *bundle, struct error *err);
/* Writes a file of the result, without secrets. */
int saved_write(struct saved *s, const char *name, struct buf *text,
                mode_t mode, struct error *err);

/* ---- failure.c ---- */

int saved_restart(struct saved *s, const struct crash_state *state,
                  enum crash_scope scope, struct saved_failure *ret,
                  struct error *err);
/* Whether the restart exited with an error that the finding's logs have too. */
bool saved_exit_is_logged(struct saved *s, const char *bundle);
/* Reduces a failed start to one node and to its earliest state, if it can. */
int saved_reduce(struct saved *s, struct error *err);

/* ---- the parts of the result ---- */

/* Fills in 'plan' and 'faults', as far as the bundle has them. */
void saved_load_faults(struct saved *s);
/* Fills in 'programs', and takes their copies out of the disks. */
int saved_find_programs(struct saved *s, struct error *err);
int saved_write_archive(struct saved *s, struct error *err);
int saved_write_script(struct saved *s, struct error *err);
/* Replaces the secrets after 'place', and says there where they come from. */
void saved_put_stand_ins(const struct saved *s, struct buf *script,
                         size_t place);
int saved_write_scenario(struct saved *s, struct error *err);
/* Writes the README and the record. */
int saved_write_story(struct saved *s, struct error *err);
/* Appends one line for the failure, and one for each crash. */
void saved_summarize(const struct saved *s, struct buf *out);

/* How a crash is timed, from the event at 'from_ns' of its log. */
struct saved_aim {
    json_t *links;    /* file triggers; a new reference */
    int64_t delay_ns; /* before the first of them listens */
};

int saved_aim_crash(const struct saved *s, unsigned index, int64_t from_ns,
                    struct saved_aim *ret, struct error *err);

static inline const struct crash_operation *
saved_last_operation(const struct crash *c)
{
    return c->operation_count == 0 ? NULL
                                   : &c->operations[c->operation_count - 1];
}

static inline bool
saved_needs_client(const struct saved *s)
{
    return s->failure.symptom == SAVED_WRONG_READ ||
           s->failure.symptom == SAVED_DIVERGENCE;
}

/* Whether the last operations of both crashes concern one file. */
bool saved_share_file(const struct crash *a, const struct crash *b);

#endif
