/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The findings of a gate's rows (harness/suites/gate/state.h), against the
 * known ones (harness/suites/ledger/known.h).
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_FINDINGS_H
#define ORDEAL_HARNESS_GATE_FINDINGS_H

#include <jansson.h>
#include <stdint.h>

#include "base/buf.h"
#include "harness/suites/ledger/known.h"

/*
 * Adds the findings of a trial to a gate's "findings": [{"signature", "state":
 * "new|expired|known|not seen", "runs", "rows", "link", "expires",
 * "covered_by", "needs"}]. A signature has the worst state that it has in any
 * trial. 'number' is that of the trial's row, or NULL.
 */
void findings_list(json_t *all, const struct ledger_trial *t, json_t *number,
                   const struct known *known);

/* Adds the known signatures that no trial has shown. */
void findings_list_unseen(json_t *all, const struct ledger *l,
                          const struct known *known);

/* Returns the messages of the 'sometimes' assertions that no run of any row
 * met. New reference. */
json_t *findings_unmet(const json_t *rows);

/* Lines for the terminal, and a section for summary.md. */
void findings_text(struct buf *out, const json_t *state);
void findings_markdown(struct buf *out, const json_t *state);

#endif
