/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A verdict for a person at a terminal. Duplicate execution, double allocation
 * and stale reads get a line each, and the other properties share one. Pipes
 * and --verbose get the whole lists of held.h instead.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ARTIFACTS_GLANCE_H
#define ORDEAL_ARTIFACTS_GLANCE_H

#include "analyzer/result.h"
#include "base/buf.h"

/* A screen of 24 rows also shows the next prompt. */
#define GLANCE_ROWS 23
/* A pass asks nothing of its reader, but to know what it left untested. */
#define GLANCE_BRIEF_ROWS 10

/* Appends those three lines, and one for the other violated properties. */
void glance_put_anomalies(struct buf *out, const struct workload_result *r,
                          size_t width);
/* The same for a file: what was found comes first, and what does not apply
 * last. */
void glance_put_ranked(struct buf *out, const struct workload_result *r,
                       size_t width);
/* Appends the line "held". 'indent' is the width of its label. */
void glance_put_others(struct buf *out, const struct workload_result *r,
                       size_t width, int indent);
/* Appends the exceptions to what has held. */
void glance_list_exceptions(struct buf *out, const struct workload_result *r);

/* Some lines of a screen. Where rows are short, parts get them in proportion to
 * their weights, and if possible one. A part of weight 0 stays whole. */
struct glance_part {
    struct buf text;
    size_t whole_len; /* so many bytes, whole lines, stay or go together */
    unsigned weight;
    bool optional; /* it is shown only if all parts fit */
    /* Not NULL: the part is a list that loses only whole entries, and a line
     * with this label counts them. That line always stays. */
    const char *rest_label;
};

struct glance_space {
    size_t width; /* 0: lines are not wrapped */
    size_t indent;
    /* It has GLANCE_BRIEF_ROWS, and a list shortens its entries to one row
     * before it loses any. */
    bool is_brief;
};

/* Appends the parts, wrapped and cut to GLANCE_ROWS. A part that is cut ends
 * with "...". */
void glance_fit(struct buf *out, const struct glance_part *parts, size_t count,
                struct glance_space space);

#endif
