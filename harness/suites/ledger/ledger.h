/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ledger: what each trial of a gate, hunt, shrink or --repeat showed. It
 * holds facts; harness/suites/ledger/verdict.h decides what they mean.
 *
 * Its file has one record a line (docs/schemas/ledger.json) and only grows. A
 * trial has a record when it starts, before its process may run it, and one
 * when it has ended. Of records with the same id the most advanced one counts,
 * wherever it stands. So ledgers are joined by reading one after the other, or
 * by 'cat', and a torn line costs nothing that the trial's bundle does not
 * have.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_LEDGER_LEDGER_H
#define ORDEAL_HARNESS_LEDGER_LEDGER_H

#include "analyzer/bug-triggers.h"
#include "analyzer/properties.h"
#include "analyzer/result-service.h"
#include "artifacts/manifest.h"
#include "base/collections.h"
#include "base/error.h"
#include "harness/suites/ledger/build.h"

#define LEDGER_FILE "ledger.jsonl"
#define LEDGER_FORMAT 1
/* The subject of all trials whose system the command line named. */
#define LEDGER_GIVEN_SYSTEM "given"

enum ledger_purpose {
    PURPOSE_ROW,         /* of a gate's suite */
    PURPOSE_SEARCH,      /* drawn by a hunt */
    PURPOSE_CALIBRATION, /* only its findings count */
    PURPOSE_SHRINK,
    PURPOSE_REPEAT,
    PURPOSE_BUILD,    /* no trial: the checkout was found to have changed */
    PURPOSE_STATES,   /* a state sweep; it has a bundle only if a state fails */
    PURPOSE_OPTIONAL, /* a check that the user of a hunt did not ask for */
    PURPOSE_RETEST,   /* of an earlier finding that is not fixed */
    PURPOSE_REGRESSION, /* of a fixed one */
};

enum ledger_state {
    LEDGER_STARTED,
    LEDGER_INTERRUPTED, /* only its findings count */
    LEDGER_FINISHED,
};

struct ledger_finding {
    const char *signature, *checker;
    const char *former;         /* its signature in older releases, or NULL */
    const char *anomaly, *text; /* may be NULL */
    const char
        *setting;    /* of system.yaml that can declare it intended, or NULL */
    int64_t time_ns; /* in the run; 0: not known */
    bool excused;    /* no violation: the host may have caused the finding */
};

struct ledger_suspect {
    const char *signature;
    const char
        *former; /* of an excused finding: its signature as a violation */
    const char *kind, *text;
    int64_t count;
    bool serious;
    bool routine; /* it came before any fault; it has only a signature */
};

/* The faults of one kind that hit one role. */
struct ledger_fault {
    const char *kind;
    const char *role; /* NULL in a system without roles */
    bool primary;
    bool first_start; /* before the load began */
    int64_t injected, confirmed;
    int64_t begun_ns; /* of the first one, in the run; 0: not known */
};

/* The time without service that one fault cost. */
struct ledger_outage {
    const char *class, *fault;
    int64_t nodes; /* that the fault hit */
    int64_t ns;
    bool primary, starved, over_limit;
    bool unfinished; /* the load ended first, so 'ns' is a lower bound */
};

struct ledger_counts {
    struct named_count *items; /* each above 0 */
    size_t count;
};

struct ledger_triggers {
    struct bug_trigger *items;
    size_t count;
};

struct ledger_property {
    const char *property;
    const char *text, *reason, *remedy; /* may be NULL */
    const char *workload;               /* NULL: that of the trial */
    enum property_state state;
    bool promised, blocked, uncut;
    int64_t opportunities;
    struct obligations obligations;
    struct ledger_counts by_class;     /* of the faults that put them at risk */
    struct ledger_counts untested_for; /* 1 for each exception to what held */
    struct ledger_triggers triggers;   /* older releases recorded none */
};

/* Texts may be NULL where they are not known, except for the id. */
struct ledger_trial {
    const char *id;
    enum ledger_purpose purpose;
    enum ledger_state state;
    int64_t row; /* of a gate; the case of a shrink, from 1; else 0 */
    int64_t started_ns, ended_ns; /* wall clock */

    /* The plan. The file also has the scenario itself, unless it has a name. */
    const char *scenario, *workload, *seed;
    int64_t window_ns;
    const char *option;  /* that asks for the check of PURPOSE_OPTIONAL */
    const char *source;  /* a directed trial's name, or what else planned it */
    const char *stored;  /* the key of its scenario in the record of findings */
    const char *repeats; /* the id of the trial whose doubt it is to settle */

    /* Its run serves several rows, and the record has the results of this
     * workload (shares.h). NULL: the run is its own. */
    const char *share;

    /* Where to look for a trial that has not ended. */
    int64_t pid, start_ticks;
    const char *stem; /* of the process's files, in the ledger's directory */
    int64_t offset;   /* of the trial's first line in STEM.out */

    const char *bundle; /* where the run wrote it */
    struct build build;
    enum run_status status; /* of the run, whatever is expected or known */
    int64_t operations;
    bool starved;                  /* the host was, at some time */
    struct result_longest longest; /* older releases recorded none */
    int64_t alike; /* in a merge: it stands for so many passed trials; else 0 */
    struct ledger_finding *findings;
    struct report_reason *reasons; /* all but the violations */
    struct ledger_fault *faults;
    struct ledger_suspect *suspects;
    size_t finding_count, reason_count, fault_count, suspect_count;
    struct ledger_property *properties; /* older releases recorded none */
    size_t property_count;
    struct ledger_outage *outages; /* older releases recorded none */
    size_t outage_count;
    struct ledger_counts class_faults, outage_limits_ns; /* by class */
    /* With an excused finding: the scenario of its repeats, as JSON. Older
     * releases recorded none. */
    const char *doubt;
};

/* Zeroed: empty, and without a file. */
struct ledger {
    const struct ledger_trial *
        *trials; /* in the order of their first records */
    size_t count, cap;
    json_t *places; /* id -> index */
    json_t *hashes; /* BUILD_INPUTS -> its hashes, which the file has once */
    struct arena arena;
    char *path; /* or NULL */
};

/* Reads DIR/ledger.jsonl if it exists; ledger_append() writes to it. */
int ledger_open(struct ledger *l, const char *dir, struct error *err);
void ledger_release(struct ledger *l);

/* Adds the records of a file, in memory. CONFIG: one of a later format. */
int ledger_join(struct ledger *l, const char *path, struct error *err);

/* Fills an empty ledger from the text of a file, which it overwrites. It is
 * faster, skips what it cannot read silently, and sorts trials by their start.
 */
void ledger_scan(struct ledger *l, char *text, size_t len);

/* Returns the record as a line for this ledger's file, without its newline and
 * without adding it. The caller frees. */
char *ledger_format(struct ledger *l, const struct ledger_trial *t,
                    const json_t *definition);

/*
 * Adds a copy of the record, and returns when it is on disk. It is in memory
 * even if that fails. 'definition' is the scenario, or NULL.
 */
int ledger_append(struct ledger *l, const struct ledger_trial *t,
                  const json_t *definition, struct error *err);

/* Returns the trial's record, or NULL. Records last as long as the ledger. */
const struct ledger_trial *ledger_find(const struct ledger *l, const char *id);

/* ---- record-file.c ---- */

struct tree;

json_t *ledger_trial_to_json(const struct ledger_trial *t);
/* Each returns NULL if a field is missing or has the wrong type. */
struct ledger_trial *ledger_trial_from_json(struct arena *a,
                                            const json_t *json);
struct ledger_trial *ledger_trial_from_tree(struct arena *a,
                                            const struct tree *tree);

/* ---- trial.c ---- */

/* Returns whether it has a finding that the host does not explain. */
bool ledger_trial_violates(const struct ledger_trial *t);
/* Returns whether it repeats the scenario of an earlier finding. */
bool ledger_trial_is_retest(const struct ledger_trial *t);
/* Returns whether it has a finding that the host may explain. */
bool ledger_trial_is_excused(const struct ledger_trial *t);
/* Adds the signatures that those findings would have as violations. */
void ledger_trial_list_excused(const struct ledger_trial *t,
                               struct strings *signatures);
/* Returns whether an unexplained finding has this signature, or had it
 * formerly. */
bool ledger_trial_shows(const struct ledger_trial *t, const char *signature);
/* The same, but without a violation an excused finding counts too. */
bool ledger_trial_suggests(const struct ledger_trial *t, const char *signature);
bool ledger_trial_has_cause(const struct ledger_trial *t,
                            enum report_cause cause);

/* Returns whether the fault may have caused the finding: it did not begin
 * later. */
bool ledger_fault_precedes(const struct ledger_fault *fault,
                           const struct ledger_finding *f);

bool ledger_counts_have(const struct ledger_counts *c, const char *name);
void ledger_counts_add(struct ledger_counts *c, const char *name, int64_t value,
                       struct arena *a);
/* Adds a copy of the trigger, or adds to the count of the same one. */
void ledger_triggers_add(struct ledger_triggers *all,
                         const struct bug_trigger *t, struct arena *a);

/* Orders trials by their start, wherever their records stand. */
bool ledger_trial_is_newer(const struct ledger_trial *a,
                           const struct ledger_trial *b);

/* ---- record-load.c ---- */

/* Fills in what a manifest of any release says. 't->bundle' may be NULL. Texts
 * are borrowed from the manifest, or are the arena's. */
void ledger_trial_read(struct ledger_trial *t, const struct manifest *manifest,
                       struct arena *a);

/* Fills in a trial that left no bundle. */
void ledger_trial_fail(struct ledger_trial *t, enum run_status status,
                       const char *text, struct arena *a);

#endif
