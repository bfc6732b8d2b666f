/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a gate's report. report.c has their order. */
#ifndef ORDEAL_HARNESS_GATE_REPORT_REPORT_H
#define ORDEAL_HARNESS_GATE_REPORT_REPORT_H

#include "harness/suites/gate/reports.h"

struct gate_report {
    struct doc *root;
    const struct gate_source *source;
    const struct gate_state *state;
    json_t *saved;               /* the state as gate.json has it */
    json_t *hunt;                /* its hunt.json, or NULL */
    const struct gate_row *lead; /* it explains the status best; or NULL */
    struct texts witnesses; /* a bundle for each signature, if one is left */
};

/* ---- report.c ---- */

/* Returns the results, without a root. */
struct gate_report report_init(const struct gate_source *s);
void report_release(struct gate_report *r);

/* Adds a link to the report in 'dir', which may be NULL. */
struct doc *report_link(struct doc *parent, const char *dir, const char *text);
/* Adds " row 1, row 4", with links to their runs, or to the witnesses
 * of a signature in them. */
void report_link_rows(const struct gate_report *r, struct doc *parent,
                      const struct row_numbers *numbers, const char *signature);
/* Adds the path of the report in 'dir', as a link. */
void report_link_path(const struct gate_report *r, struct doc *parent,
                      const char *dir);

/* Adds a file to a command that is run where the gate was. */
void report_add_path(const struct gate_report *r, struct doc *command,
                     const char *path);

/* Returns whether the gate has found a violation, even if it has not ended. */
bool report_has_violation(const struct gate_report *r);

/* ---- opening.c: what happened, and what to run next ---- */

/* Appends the first sentence, without its full stop. */
void report_put_sentence(struct buf *out, const struct gate_report *r);
void report_add_opening(const struct gate_report *r);
/* Adds the commands of a violation for files: the first, and the rest folded.
 */
void report_add_next(const struct gate_report *r);

/* ---- failures.c ---- */

/* Returns the row for 'lead'. */
const struct gate_row *report_choose_lead(const struct gate_state *state);
/* Returns the row's finding that is not known and says most, or NULL. */
const struct ledger_finding *report_lead_finding(const struct gate_report *r,
                                                 const struct gate_row *row);
/* Appends why the row has not passed. */
void report_put_reason(struct buf *out, const struct gate_report *r,
                       const struct gate_row *row);
/* Adds the command that runs the row again, if it has a bundle. */
void report_add_repeat(const struct gate_report *r, struct doc *parent,
                       const struct gate_row *row);
/* For terminals: the lines of one row; those of all but the lead. */
void report_add_row(const struct gate_report *r, struct doc *parent,
                    const struct gate_row *row);
void report_add_other_rows(const struct gate_report *r);
/* For files: a card for each failed row, and for each finding of the hunt. */
void report_add_failures(const struct gate_report *r);

/* ---- results.c ---- */

void report_add_broken(const struct gate_report *r);
void report_add_findings(const struct gate_report *r);
void report_add_entries(const struct gate_report *r);
void report_add_promises(const struct gate_report *r, unsigned media);
void report_add_untested(const struct gate_report *r, struct doc *parent);
void report_add_all_rows(const struct gate_report *r);
void report_add_claims(const struct gate_report *r);

/* ---- candidate.c: the commit, the build, and what has changed ---- */

/* 'suspects' gets the commits since the last pass. It may be NULL. */
void report_add_candidate(const struct gate_report *r, struct doc *suspects);

#endif
