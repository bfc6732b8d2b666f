/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A checker judges one property of a table and says VALID, INVALID with a
 * witness, or UNKNOWN with a reason.  One checker is one file that exports one
 * const struct checker_ops; registry.c lists them.
 *
 * The rule above all others: INVALID only when no correct execution explains
 * the history.  What cannot be decided is UNKNOWN.  docs/dev/SOUNDNESS.md
 * states for each exactly what it decides, why that is sound, and what it
 * cannot see.
 *
 * Threads: several checkers run at once over the same table and facts; each has
 * its own struct checker_run.
 */
#ifndef ORDEAL_ANALYZER_CHECKERS_CHECKER_H
#define ORDEAL_ANALYZER_CHECKERS_CHECKER_H

#include <stdatomic.h>

#include "analyzer/anomaly.h"
#include "analyzer/checkers/facts.h"
#include "analyzer/opportunities/opportunities.h"
#include "analyzer/result.h"
#include "analyzer/verdict.h"
#include "base/buf.h"

#define WITNESS_EVENTS_MAX 16
#define WITNESS_ACCUSED_MAX 16

#define CHECKER_RULES_MAX 4

/* A result names the events of so many excused obligations. */
#define EXCUSES_LISTED_MAX 100

/* The earliest violation of one rule. */
struct rule_witness {
    enum anomaly anomaly; /* FOUND_NONE: the checker's */
    char text[WITNESS_TEXT_MAX];
    uint32_t events[WITNESS_EVENTS_MAX];
    uint32_t event_count, shown_at;
    struct id128 accused[WITNESS_ACCUSED_MAX];
    uint32_t accused_count; /* above the maximum: too many to name */
};

/* The result of a checker. */
struct finding {
    enum verdict verdict;
    char reason[REASON_TEXT_MAX]; /* of UNKNOWN */
    char text[WITNESS_TEXT_MAX];  /* the first witness of INVALID */
    uint32_t events[WITNESS_EVENTS_MAX];
    uint32_t event_count;
    uint32_t shown_at;    /* the event that completes the witness */
    uint64_t count;       /* how many violations, or undecided things */
    bool not_applicable;  /* VALID for lack of data; 'reason' says which */
    enum anomaly anomaly; /* of INVALID; FOUND_NONE: the checker's */
    /* Each broken rule; the first witness is that of rules[first_rule]. */
    struct rule_witness rules[CHECKER_RULES_MAX];
    uint32_t rule_count, first_rule;
    uint32_t open_rule; /* 1 + the other rule that gets events; 0: the first */
    /* INVALID only because something took too long in this span. */
    bool timed;
    bool recovered; /* and no slow recovery can be the reason */
    int64_t from_ns, to_ns;
    int64_t excess_ns; /* the host explains it if it has withheld more time */
    /* What the checker adds to its entry itself; report_add takes it. */
    struct checker_result entry;
};

/* One execution of a checker. */
struct checker_run {
    const struct table *table;
    const struct facts *facts;
    const struct service_timeline *service; /* NULL for an import */
    /* The history as its model decodes it, or NULL. A call's line is its event
     * plus 'line_offset'. */
    const struct calls *calls;
    uint32_t line_offset;
    struct opportunities *opportunities; /* shared with the other checkers */
    enum property property;              /* the number of its own property */
    struct clock *clock;
    int64_t deadline_ns;     /* absolute */
    size_t memory_bytes;     /* cap of a search; 0: its own */
    const atomic_bool *stop; /* ends a search, or NULL */
    bool is_run;             /* the history is of an Ordeal run */
    uint32_t polls;
    enum anomaly rule; /* of the next violation; FOUND_NONE: the checker's */
    struct finding finding; /* begins as VALID */
};

/* Stands for anomalies[i] of the checker that uses it. */
#define FOUND_OWN(i) ((enum anomaly)(FOUND_COUNT + (i)))

/* All that Ordeal knows about a checker (docs/dev/EXTENDING.md). */
struct checker_ops {
    const char *name, *description; /* one line */
    const char *expects;            /* a whole sentence, for bug reports */
    enum checker_kind kind;
    /* The key of system.yaml that can declare a violation intended, or NULL. */
    const char *setting;
    /* What a valid verdict claims: a property of its own, or shared ones (a set
     * of PROPERTY_BIT), or nothing. */
    struct property_info property;
    uint32_t decides;
    bool claims_nothing;
    /* The anomaly of a violation, unless checker_rule says another. The default
     * is the first of its own. */
    enum anomaly anomaly;
    struct anomaly_info anomalies[CHECKER_RULES_MAX];
    bool never_invalid; /* it only says when a history is undecided */
    /* A user's program gives the verdict, so there is no 'check' (own/own.h).
     * The program may also name the anomalies. */
    bool by_user, names_anomalies;
    /* CHECKER_NEEDS() bits: without a response to one of these functions the
     * checker is not applicable. */
    uint64_t needs;
    bool of_jobs;   /* its witnesses are told as the story of a job */
    bool runs_only; /* judges how a run was driven, not the system */
    /* The model in the meta of its histories, or CHECKER_EVERY_MODEL. */
    const char *model;
    /* It applies only to histories with a note of this name; NULL: to all. */
    const char *note;
    bool (*applies)(const struct table *t); /* a further condition, or NULL */
    /* What it takes for granted of the system (promises.h). */
    bool needs_memory;
    void (*check)(struct checker_run *run);
    /* The part of 'check' that may call checker_postpone(), or NULL. It also
     * gets a growing history, without facts and without 'note'. */
    void (*excuse)(struct checker_run *run);
};

#define CHECKER_NEEDS(function) (UINT64_C(1) << FUNCTION_##function)
#define CHECKER_EVERY_MODEL "*"
bool checker_judges(const struct checker_ops *ops, const struct table *t);

/* NULL-terminated. */
extern const struct checker_ops *const checker_registry[];
const struct checker_ops *checker_find(const char *name); /* NULL: none */

/* The same, and the checkers that stand for users' programs. */
extern const struct checker_ops *const checker_declarations[];

/* Returns the declaration behind an entry of a result, whose name may have a
 * suffix after a colon. Models and unknown names get one with only a kind. */
const struct checker_ops *checker_declaration(const char *name);

/* Returns the number of the checker's own property. */
enum property checker_property(const struct checker_ops *ops);
bool checker_decides(const struct checker_ops *ops, enum property p);

/* Resolves FOUND_NONE and FOUND_OWN. */
const struct anomaly_info *checker_anomaly(const struct checker_ops *ops,
                                           enum anomaly a);

/*
 * To be asked in every loop: true when the deadline has passed; the finding is
 * then UNKNOWN with that reason, unless it is INVALID already.
 */
bool checker_expired_now(struct checker_run *run);

/* Reading the clock costs more than a step of most loops; the longest step
 * walks all commands on one lease. */
#define CHECKER_POLLS_PER_CLOCK 64u

static inline bool
checker_expired(struct checker_run *run)
{
    return ++run->polls % CHECKER_POLLS_PER_CLOCK == 0 &&
           checker_expired_now(run);
}

/* Says that the next violation breaks this rule, and not the checker's main
 * one. Each broken rule is a finding with a witness of its own. */
static inline void
checker_rule(struct checker_run *run, enum anomaly rule)
{
    run->rule = rule;
}

/*
 * Records a violation.  The first of each rule keeps its text; true when it is
 * the first, so that the caller adds the events.
 */
bool checker_violation(struct checker_run *run, const char *fmt, ...)
    PRINTF_LIKE(2, 3);

/* Records a violation that the later of two events completes; one may be
 * TABLE_NONE. The earliest violation is the witness. Returns true if this one
 * is so far, so that the caller adds the events. */
bool checker_violation_at(struct checker_run *run, uint32_t event,
                          uint32_t other, const char *fmt, ...)
    PRINTF_LIKE(4, 5);

/* Records that something is undecided; the first reason stays. */
void checker_unknown(struct checker_run *run, const char *fmt, ...)
    PRINTF_LIKE(2, 3);

/* Records which data the history lacks. INVALID and UNKNOWN take precedence. */
void checker_not_applicable(struct checker_run *run, const char *fmt, ...)
    PRINTF_LIKE(2, 3);

/* Marks the violation as one that a busy host could cause in this span, which
 * was too long by 'excess_ns'. */
void checker_timed(struct checker_run *run, int64_t from_ns, int64_t to_ns,
                   int64_t excess_ns);

/* The same for the driver's wait that the note ends. */
void checker_waited(struct checker_run *run, const struct remark *note);

/* Says that something was excused which may be a lasting bug, and until when
 * faults excuse more of it (analyzer/excuses.h). */
void checker_postpone(struct checker_run *run, double until_ns);

/* Adds an event, or all events of an operation, to the first witness. */
void witness_event(struct checker_run *run, uint32_t event);
void witness_operation(struct checker_run *run, uint32_t op);

/* Adds an operation to those of which at least one was executed wrongly. */
void witness_accuse(struct checker_run *run, uint32_t op);

/* Of blocks (block-values.c): versions and values that linearizable reads show,
 * those of the sweeps or the others; and, with the sweeps, versions that were
 * acknowledged twice. */
void block_values_check(struct checker_run *run, bool sweeps);

/* Finds stale reads of sets, queues and banks (stale-values.c). Returns false
 * for other models. */
bool stale_values_check(struct checker_run *run);

/*
 * Another operation with the same id and other contents that the system
 * answered while the record of one of the two must have been there; NONE.
 */
uint32_t answered_with_other_contents(const struct table *t, uint32_t op);

/* Returns whether a service of the node refused to start on its data
 * (unexpected-exit.c). */
bool exits_refused(const struct table *t, const char *node);

/* ---- words for witnesses (describe.c) ---- */

#define DESCRIBE_SIZE 192
struct text {
    char s[DESCRIBE_SIZE];
};

/* "7", or 32 hex digits. */
struct text describe_id(const struct table *t, uint32_t id);

/* "reserve 1f (client 3, n2, position 41, events 12-15)" */
struct text describe_operation(const struct table *t, uint32_t op);
struct text describe_answer(const struct table *t, uint32_t answer);

/* " at position 41", or "" without one. */
struct text describe_position(const struct table *t, uint64_t index);

#endif
