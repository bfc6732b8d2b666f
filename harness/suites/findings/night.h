/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A night is what one command adds to the record of findings: its builds, its
 * commit, its failures, the passes of the scenarios on record, and its outages.
 * It holds facts; life.h decides what they mean.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_FINDINGS_NIGHT_H
#define ORDEAL_HARNESS_FINDINGS_NIGHT_H

#include "base/digest.h"
#include "base/schema.h"
#include "harness/suites/ledger/groups.h"

#define NIGHT_FORMAT 1
/* The 'source' of a trial that retests a stray (life.h). */
#define NIGHT_RECHECK "recheck"
#define NIGHT_COMMIT_LEN 12 /* of an abbreviated id */

struct night_build {
    char *parts[BUILD_PART_COUNT];
};

/* Equal runs. A run with several bugs is listed once for each. */
struct night_runs {
    int64_t count;
    char *system;
    char *lead;     /* the first signature of the bug; NULL: they passed */
    char *scenario; /* the key of its file, or NULL */
    json_t *rate;   /* the failure_rate from a shrink, or NULL */
    /* A row's failure counts the gate's other runs with the bug's cause. */
    int64_t others, others_failed;
    struct strings despite; /* of passes: the checkers with known findings */
    /* Those that a failure violated, or that passes did not put at risk. */
    struct strings properties;
    /* The first one, with little more than its build, faults and findings. */
    struct night_trial {
        const struct ledger_trial *record;
        struct arena arena;
    } trial;
};

enum night_kind {
    NIGHT_GATE,
    NIGHT_PART,
    NIGHT_HUNT,
    NIGHT_SAMPLE, /* runs of one scenario; they open no finding */
};

struct night {
    int64_t format;
    char *directory; /* its last component */
    char *seed;      /* with the directory, it identifies the night */
    int64_t revision;
    int64_t ledger_bytes; /* that it was made from */
    bool unsettled;       /* a trial had not ended */
    enum night_kind kind;
    char *suite;
    int64_t started_s; /* wall clock */
    bool passed;       /* with all rows of its suite */
    bool release;      /* it decides on a release */
    bool by_cause;     /* ledger/symptoms.h has chosen its leads */
    struct strings systems;
    json_t *knobs;                      /* of --knob, or NULL */
    LIST_OF(struct night_build) builds; /* the newest of each subject */

    char *commit;        /* or NULL */
    char *change;        /* a digest of what an amend or a rebase keeps of it */
    int64_t depth;       /* the number of its ancestors; 0: not known */
    bool shallow, dirty; /* its clone; its tracked files */
    struct strings unmerged; /* commits on record that are not its ancestors */
    /* Of a release, for those of them with failures: a hash of its own versions
     * of the files that their branch has changed. */
    struct counts branch_files;

    struct strings
        entries; /* digests of the known findings at its first start */
    char *known; /* the key of those of its last start, or NULL */
    LIST_OF(struct night_runs) runs;
    struct strings unfit; /* scenarios of strays that its system cannot run */
    struct strings left_out; /* directed rows that its budget had no time for */
    struct counts outages_ms; /* the medians of ledger/outages.h */
};

struct nights {
    LIST_OF(const struct night);
};

extern const struct schema night_schema;

void night_free_p(struct night **n);

/* Returns a new copy without builds and runs. */
struct night *night_copy_header(const struct night *n);

/* Returns whether a loaded night has all that life.h relies on. */
bool night_is_whole(const struct night *n);

/* 'system' NULL: of any. */
bool night_has_failure(const struct night *n, const char *system);

struct build night_build_borrow(const struct night_build *b);
void night_add_build(struct night *n, const struct build *b);

void night_note_entries(struct night *n, const struct known *known);
/* Returns whether the night had an entry with the link of this one. */
bool night_had_entry(const struct night *n, const struct known *known,
                     size_t index, bool unedited);

/* Returns whether the trial is on record as a pass of its scenario. So is one
 * whose fault never began: a fix may remove the event that its trigger awaits.
 */
bool night_trial_passes(const struct ledger_trial *t,
                        const struct known *known);

/*
 * Adds a run, with those of its findings that 'signatures' has; the first one
 * leads. Without any, it is a pass. Returns NULL if it was counted with equal
 * runs. With 'apart' it never is.
 */
struct night_runs *night_add_run(struct night *n, const char *system,
                                 const struct ledger_trial *t,
                                 const struct strings *signatures, bool apart);

#endif
