/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reports of a gate that has ended, from its state alone.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_GATE_REPORTS_H
#define ORDEAL_HARNESS_GATE_REPORTS_H

#include "base/buf.h"
#include "harness/suites/gate/state.h"

/* Two thousand rows with their reasons. */
#define GATE_REPORT_BYTES_MAX (8u << 20)
/* Lines of a terminal that has not been made larger. */
#define GATE_SCREEN_LINES 24u

/*
 * One screen: the worst row first, the verdict last. It is wrapped and cut for
 * a terminal of that 'width', unless that is 0. With 'claims', all claims come
 * first. With them or --verbose, it may be longer than a screen.
 */
void gate_screen(struct buf *out, const struct gate_state *state,
                 const char *dir, unsigned width, bool claims);

/* Appends the last line of the screen, without its end. */
void gate_last_line(struct buf *out, const struct gate_state *state);

void gate_summary(struct buf *out, const struct gate_state *state,
                  const char *dir); /* Markdown */
void gate_junit(struct buf *out, const struct gate_state *state);
void gate_metrics(struct buf *out,
                  const struct gate_state *state); /* Prometheus */

/* Returns a URL that leads from the gate's directory to the page in 'to' (may
 * be NULL), or NULL if there is no such page. The caller frees. */
char *gate_report_url(const char *dir, const char *to);

/* Markdown: a cell with its closing bar; row numbers as " row 1, row 4". */
void table_cell(struct buf *out, const char *text);
void table_numbers(struct buf *out, const struct row_numbers *numbers);

#endif
