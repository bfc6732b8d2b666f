/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pairwise coverage of a hunt, which is the key "pairs" of hunt.json. A
 * value is one choice in one dimension, such as "workload queue". Any two
 * values have a state. harness/suites/hunt/pairs.h has the search.
 *
 * Threads: one.
 */
#ifndef ORDEAL_ARTIFACTS_HUNT_PAIR_TABLE_H
#define ORDEAL_ARTIFACTS_HUNT_PAIR_TABLE_H

#include "artifacts/doc/doc.h"
#include "base/buf.h"
#include "base/schema.h"

/* This fault stands for a trial without any. */
#define PAIR_NO_FAULT "none"

enum pair_dimension {
    PAIR_EPISODE,
    PAIR_NODES,
    PAIR_FAULT,
    PAIR_WORKLOAD,
    PAIR_CLIENTS,
    PAIR_KNOB, /* each knob is a dimension; its values read "NAME=VALUE" */
    PAIR_DIMENSION_COUNT,
};

extern const char *const pair_dimension_names[];

/* A merge keeps the later of two states. */
enum pair_state {
    PAIR_IMPOSSIBLE,
    PAIR_UNTRIED,
    PAIR_EXCLUDED, /* an earlier hunt covered it, and this one cannot have it */
    PAIR_EARLIER,  /* only an earlier hunt or build covered it */
    PAIR_COVERED,
};

struct pair_value {
    const char *name; /* "DIMENSION VALUE" */
    enum pair_dimension dimension;
    char *value;
    char *with; /* a letter for its state with each value before it */

    /* These are not saved. */
    size_t index;
    size_t place;  /* in its dimension; all parts of a hunt agree on it */
    double weight; /* 0: the hunt does not have this value */
    double cost;   /* 1 is that of a short trial */
    int64_t choices;
};

/* Zeroed: empty. */
struct pair_table {
    DICT_OF(struct pair_value) values;
    int64_t possible, covered, earlier; /* pair_table_summarize() sets them */
};

extern const struct schema pair_table_schema;

/* Must follow a load. Empties a damaged table, and then returns false. */
bool pair_table_validate(struct pair_table *t);
void pair_table_release(struct pair_table *t);

/* Returns NULL if the table lacks the value, or if 'value' is NULL. */
struct pair_value *pair_table_find(const struct pair_table *t,
                                   enum pair_dimension dimension,
                                   const char *value);
/* All pairs of a new value are impossible. */
struct pair_value *pair_table_put(struct pair_table *t,
                                  enum pair_dimension dimension,
                                  const char *value);

enum pair_state pair_get(const struct pair_value *a,
                         const struct pair_value *b);
bool pair_is_possible(const struct pair_value *a, const struct pair_value *b);
/* Keeps what is known about the pair. A covered one stays possible. */
void pair_set_possible(struct pair_value *a, struct pair_value *b,
                       bool possible);
/* Ignores an impossible pair. */
void pair_cover(struct pair_value *a, struct pair_value *b);

/* Makes all covered pairs earlier ones. */
void pair_table_age(struct pair_table *t);
void pair_table_join(struct pair_table *all, const struct pair_table *part);
/* Drops the sizes whose count is 0, as they do not start. Updates the sums. */
void pair_table_summarize(struct pair_table *t, const struct counts *sizes);

/* ---- pair-report.c; each takes a hunt.json, and may append nothing ---- */

void pair_report_covered(const json_t *hunt, struct buf *out);
void pair_report_untried(const json_t *hunt, struct buf *out);
void pair_report_sizes(const json_t *hunt, struct buf *out);
/* Lists the pairs that no hunt has covered. */
void pair_report_add_untried(struct doc *parent, const json_t *hunt);

#endif
