/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the record of findings says about one gate or hunt: the keys "tracked"
 * and "record" of its state. harness/suites/findings/life.h decides the states.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ARTIFACTS_TRACKED_TRACKED_H
#define ORDEAL_ARTIFACTS_TRACKED_TRACKED_H

#include "artifacts/doc/doc.h"
#include "artifacts/status.h"
#include "base/schema.h"

#define TRACKED_NIGHTS_MAX 30
/* A finding that needs so many passes is too rare to be shown fixed. */
#define TRACKED_PASSES_MAX 10000

/* The worst comes first. */
enum tracked_state {
    TRACKED_RETURNED,
    TRACKED_OPEN,
    TRACKED_ACCEPTED,
    TRACKED_FIXED,
    TRACKED_STATE_COUNT
};
extern const char *const tracked_state_names[];

struct tracked_night {
    char *started_at, *suite;
    char *commit;           /* or NULL */
    int64_t failed, passed; /* runs */
};

enum tracked_action { TRACKED_SHRINK, TRACKED_BISECT, TRACKED_RETEST };
extern const char *const tracked_action_names[];

/* A command, in parts, so that a report finds its file wherever that is now. */
struct tracked_step {
    enum tracked_action action;
    char *program; /* the words before the file */
    char *file;    /* relative to the gate, hunt or sample */
    char *options; /* each after a space */
};

struct tracked_finding {
    char *id, *system, *signature;
    struct strings signatures; /* all that the bug has shown */
    enum tracked_state state;
    bool stray;                   /* only another branch or name has shown it */
    bool failed_now;              /* in this gate or hunt */
    bool tested_now;              /* one of its scenarios has run there */
    bool build_failed;            /* this build has shown it at some time */
    bool uncommitted;             /* only such changes have shown its fix */
    bool outdated_entry;          /* its known entry is older than its return */
    char *link;                   /* of that entry, or NULL */
    char *first_seen, *last_seen; /* UTC; since its last return */
    /* The commit of its first failure, and a gate before it. Each may be NULL.
     */
    char *bad_commit, *good_commit, *good_at;
    char *scenario;         /* a file, or NULL */
    char *obstacle;         /* why it cannot be retested here, or NULL */
    int64_t failed, runs;   /* of that scenario, on builds with the bug */
    int64_t passed, needed; /* on later builds */
    int64_t retest_s;       /* that the missing passes take in one lane */
    /* Commands for the working directory of the gate. Each may be NULL. */
    char *shrink, *bisect, *retest;
    LIST_OF(struct tracked_step)
    steps;                 /* the same, in the order to take them */
    char *output;          /* that has the record, relative as a step's file */
    char *unbuilt;         /* a program that a bisection would lack, or NULL */
    int64_t retest_here_s; /* in the lanes of the gate's host */
    LIST_OF(struct tracked_night) nights; /* the last ones, oldest first */
};

struct tracked_record {
    int64_t earlier_gates, earlier_hunts;
    int64_t other_branches; /* signatures that were left out for that */
    bool shallow;           /* git cannot tell branches apart */
    char *commit;           /* of this gate or hunt, or NULL */
    struct strings damaged; /* paths */
};

struct tracked {
    LIST_OF(struct tracked_finding) findings; /* by state */
    struct tracked_record *record; /* NULL in a state of an older release */
};

extern const struct schema tracked_finding_schema, tracked_record_schema;

/* clang-format off */
#define MEMBER_TRACKED(m) \
    MEMBER_AT("tracked", m.findings, .kind = SCHEMA_LIST, \
              .schema = &tracked_finding_schema), \
    MEMBER_AT("record", m.record, .kind = SCHEMA_POINTER, \
              .schema = &tracked_record_schema)
/* clang-format on */

struct tracked tracked_from_state(const json_t *state);
void tracked_release(struct tracked *t);

static inline bool
tracked_blocks(const struct tracked_finding *f)
{
    return f->state <= TRACKED_OPEN;
}

bool tracked_any_blocks(const struct tracked *t);

/* Returns the open or returned finding with that signature if an earlier night
 * has shown it too, or NULL. */
const struct tracked_finding *tracked_find_recurrence(const struct tracked *t,
                                                      const char *signature);

/* Each returns the best status that a release can have. */
enum run_status tracked_finding_status(const struct tracked_finding *f);
enum run_status tracked_release_status(const struct tracked *t);

/* ---- text.c ---- */

/* Each returns one line of untrusted text. The caller frees. */
char *tracked_explain(const struct tracked_finding *f);
char *tracked_explain_record(const struct tracked_record *r);

/* Appends a line for known-findings.yaml that accepts the signature. */
void tracked_put_entry(struct buf *out, const char *signature);
/* Appends "; 2 open findings" and the like, for the last line. */
void tracked_put_count(struct buf *out, const json_t *state);

/* Returns the blocking finding that has commands and matters most, or NULL. One
 * with the signature (may be NULL) comes first. */
const struct tracked_finding *tracked_find_urgent(const struct tracked *t,
                                                  const char *signature);

/* Returns a step as a command. 'dir' is that of the gate, hunt or sample. The
 * caller frees. */
char *tracked_command(const struct tracked_finding *f,
                      const struct tracked_step *step, const char *dir);

/* Each adds to a report: one finding; all of them; the commands for one, which
 * may be NULL. 'bundles' has a run for each signature that it can link to. */
struct doc *tracked_report_finding(struct doc *parent,
                                   const struct tracked_finding *f,
                                   const struct texts *bundles);
struct doc *tracked_report(struct doc *parent, const struct tracked *t,
                           bool of_gate, const struct texts *bundles);
void tracked_report_next(struct doc *parent, const struct tracked_finding *f,
                         const char *dir);

#endif
