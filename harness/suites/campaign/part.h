/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One of N parts of a gate or a hunt. Its share follows from its index alone,
 * so parts need not meet. Its state file has the key "part", with all that a
 * merge needs on a host without the system (docs/schemas/gate.json).
 *
 *   part_parse -> part_begin -> part_unfinished -> part_seal* -> part_to_json
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_PART_H
#define ORDEAL_HARNESS_GATE_PART_H

#include "base/digest.h"
#include "harness/suites/ledger/known.h"

#define PART_FORMAT 1
#define PART_COUNT_MAX 10000

/* A plain value. Zeroed, it stands for the whole. An unknown digest is "". */
struct part {
    int index, count;   /* from 1 */
    char id[32];        /* the same in copies of one run */
    int64_t started_ns; /* wall clock; 0: not known */
    struct digest plan; /* what all parts must agree on */
    /* The same for a gate's options and written rows. Older parts lack it. */
    struct digest settings;
    struct digest place;  /* the checkout's path */
    struct digest ledger; /* ledger.jsonl when it was last sealed */
    json_t *known;        /* its file of known findings, borrowed; or NULL */
    bool of_gate;         /* a gate has started this hunt */
    bool judged;          /* a hunt has set 'search' */
    enum run_status search;
};

/* Reads "3/20"; NULL gives the whole. CONFIG errors. */
int part_parse(const char *text, struct part *ret, struct error *err);

/* Returns whether the item at this place of a list is the part's. */
bool part_owns(const struct part *part, size_t place);

/* Notes the plan (taken), the checkout of the system (may be NULL) and the
 * time. */
void part_begin(struct part *part, json_t *plan, const char *system,
                int64_t wall_ns);

bool part_same_plan(const struct part *a, const struct part *b);

/* Notes the digest of the directory's ledger, and the known findings. */
void part_seal(struct part *part, const char *dir, const struct known *known);

/* ---- what a merge says of its parts: the key "parts" ---- */

enum part_problem {
    PART_MISSING,
    PART_UNFINISHED,
    PART_NO_VERDICT,
    PART_DOUBLED,
    PART_DAMAGED,
    PART_FOREIGN,
    PART_OTHER_BUILD,
    PART_IGNORED,
};

struct part_note {
    enum part_problem problem;
    const char *text;
    const char *directory; /* or NULL */
};

struct part_summary {
    int count;       /* 0: this is no merge */
    bool incomplete; /* then the merge cannot pass */
    struct part_note *notes;
    size_t note_count, note_cap;
};

/* ---- part-file.c ---- */

/* Return a new reference; NULL for the whole, and for what is no merge. */
json_t *part_to_json(const struct part *part);
json_t *part_summary_to_json(const struct part_summary *summary);

/* Returns the whole if 'json' is NULL, damaged or of a later format. */
struct part part_from_json(const json_t *json);

/* Returns the directory of an unfinished start of the part, or NULL. A start
 * has absolute paths, so one from another checkout is left to the merge.
 * 'pattern' matches the state files below 'output'. The caller frees. */
char *part_unfinished(const struct part *part, const char *output,
                      const char *pattern);

#endif
