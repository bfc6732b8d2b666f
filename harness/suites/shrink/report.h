/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The result of a shrink, as text and as files (docs/dev/FORMATS.md).
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_SHRINK_REPORT_H
#define ORDEAL_HARNESS_SHRINK_REPORT_H

#include "base/collections.h"
#include "harness/suites/ledger/fix-check.h"
#include "harness/suites/shrink/state.h"

#define SHRINK_TEXT_BYTES_MAX (8u << 20)

/* A fault of the result. */
struct shrink_needed {
    unsigned number; /* in the whole plan, from 1 */
    struct odds without;
};

/* A setting that the result still has. */
struct shrink_kept {
    char *text;
    struct odds without;
    bool needed; /* all runs without it have passed */
};

/* A violation other than the one that is shrunk, by its signature. */
struct shrink_other {
    char *name;
    const char *bundle; /* of its first run */
    unsigned runs;
};

struct shrink_others {
    DICT_OF(struct shrink_other);
};

struct shrink_report {
    const struct shrink_state *state;
    const struct search *search;
    const char *dir;
    const char *outcome;
    const char *remark; /* on how the search ended, or NULL */
    unsigned runs;
    struct shrink_others others;

    /* The command that repeats the original run, if that is what it offers. */
    char *original;
    bool is_weaker; /* because the smallest case is; 'odds' are then of that */

    /* The smallest case that fails. If it is NULL, the rest is empty. */
    const struct search_case *result;
    struct plan plan;
    struct shrink_size after;
    struct shrink_needed *needed; /* as the plan's entries */
    LIST_OF(struct shrink_kept) settings;
    struct odds odds;         /* of the runs that confirm it */
    struct failure_rate rate; /* of the same runs */
    char *again;              /* the command that runs it */
    json_t *signatures;       /* that its failing runs have shown */
    bool kept_bundle;         /* the state's failed bundle is a run of it */
};

/* The report borrows all arguments. */
struct shrink_report shrink_report_of(const struct shrink_state *state,
                                      const struct search *search,
                                      const struct ledger *ledger,
                                      const char *dir);
void shrink_report_release(struct shrink_report *r);
/* Returns state_record_summary() of its last failure, or of the first. */
json_t *shrink_report_saved_state(const struct shrink_report *r);
void shrink_report_text(const struct shrink_report *r, struct buf *out);

/* tell.c: "0 of 5: without 3 and 7": the case beside the one it was made from.
 * The caller frees. */
char *tell_case(const struct search *s, const struct shrink_settings *settings,
                size_t number);

/* tell.c: appends "from 1.5 s, just after a node deletes wal.*: kill that node
 * for 0.1 s". */
void tell_fault(const struct shrink_report *r, size_t index, struct buf *out);

/* ---- report-save.c ---- */

json_t *shrink_odds_to_json(struct odds o);
json_t *shrink_report_to_json(const struct shrink_report *r);
/* Writes report.txt, report.json and the shrunk scenario. */
int shrink_report_save(const struct shrink_report *r, struct error *err);
/* Writes a scenario (taken) below its story. */
int shrink_save_scenario(const struct shrink_state *s, const char *path,
                         json_t *scenario, const char *story,
                         struct error *err);
/* Takes the JSON. */
int shrink_save_json(const char *path, json_t *json, struct error *err);

#endif
