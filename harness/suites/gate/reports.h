/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reports of a gate. People get one (artifacts/doc/doc.h): it says what
 * happened and what to run next, then the promises that did not hold, then the
 * details. On a terminal, the verdict is its last line.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_GATE_REPORTS_H
#define ORDEAL_HARNESS_GATE_REPORTS_H

#include "artifacts/doc/doc.h"
#include "harness/suites/rows/state.h"

/* Two thousand rows with their reasons. */
#define GATE_REPORT_BYTES_MAX (8u << 20)
#define GATE_LABEL_WIDTH 9

struct gate_source {
    const struct gate_state *state;
    const struct ledger *ledger;
    const char *dir;
    const char *home;         /* where its commands are run */
    struct doc_layout layout; /* of the terminal, if one is to show it */
    bool claims;              /* that shows each claim, too */
};

struct doc *gate_report_new(const struct gate_source *s);
/* Returns the report of the gate in 'dir', or NULL if there is none. The gate
 * may be running, moved, or of an earlier release. Of the directories that it
 * names, only those are read that 'may_read' allows. */
struct doc *gate_report_load(const char *dir,
                             bool (*may_read)(void *ctx, const char *dir),
                             void *ctx);

/* Appends the last line of the screen, without its end. */
void gate_last_line(struct buf *out, const struct gate_state *state);

void gate_junit(struct buf *out, const struct gate_source *s);
void gate_metrics(struct buf *out,
                  const struct gate_state *state); /* Prometheus */

#endif
