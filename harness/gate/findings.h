/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The findings of a gate's rows (harness/gate/state.h), against the known ones
 * (harness/ledger/known.h).
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_FINDINGS_H
#define ORDEAL_HARNESS_GATE_FINDINGS_H

#include <jansson.h>
#include <stdint.h>

#include "base/buf.h"

/*
 * Sets the state's "findings": [{"signature", "state": "new|expired|known|not
 * seen", "rows", "link", "expires"}]. A row whose findings are all known gets
 * "known" and the status that its run has without them. Idempotent.
 */
void findings_weigh(json_t *state, const json_t *known, int64_t wall_ns);

/* Returns the messages of the 'sometimes' assertions that no run of any row
 * met. New reference. */
json_t *findings_unmet(const json_t *rows);

/* Lines for the terminal, and a section for summary.md. */
void findings_text(struct buf *out, const json_t *state);
void findings_markdown(struct buf *out, const json_t *state);

#endif
