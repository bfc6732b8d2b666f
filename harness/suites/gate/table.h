/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What people and machines see of a gate: a live table of lanes, summary.md and
 * junit.xml.  All from gate.json alone.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_TABLE_H
#define ORDEAL_HARNESS_GATE_TABLE_H

#include <jansson.h>

#include "base/buf.h"
#include "harness/suites/jobs/pool.h"

/*
 * On a terminal one line per lane is redrawn below what is told; elsewhere only
 * what is told appears.  All of it goes to standard error.
 */
struct gate_live {
    bool quiet, terminal;
    unsigned drawn; /* lines that the next drawing replaces */
    int64_t drawn_ns;
};

void gate_live_begin(struct gate_live *live, bool quiet);
/* The context of each lane is its row, or a hunt's draft. 'last' ends it. */
void gate_live_draw(struct gate_live *live, const struct pool *pool,
                    const char *last);
/* Prints lines above the display, where the log goes too. Takes the text. */
void gate_live_say(struct gate_live *live, char *text);
void gate_live_end(struct gate_live *live);

/* How long the runs that wait will take at least; 'budget_ns' 0: none. */
void gate_tell_duration(struct gate_live *live, const json_t *state,
                        unsigned lane_count, int64_t budget_ns);
void gate_tell_begin(struct gate_live *live, const json_t *row, unsigned lane);
void gate_tell_end(struct gate_live *live, const json_t *row,
                   const json_t *attempt);

/* The row's status, "known", "BLOCKED", why it is skipped, or "missing". */
const char *gate_row_word(const json_t *row);
/* Why the row is not simply passed: of the attempt, of the run, of this
 * machine; "". */
const char *gate_row_reason(const json_t *row);

/* Markdown: a cell with its closing bar; row numbers as " row 1, row 4". */
void table_cell(struct buf *out, const char *text);
void table_numbers(struct buf *out, const json_t *numbers);

/* DIR/summary.md, DIR/junit.xml and DIR/metrics.prom. */
int gate_write_reports(const char *dir, const json_t *state, struct error *err);

#endif
