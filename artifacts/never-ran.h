/* SPDX-License-Identifier: Apache-2.0 */
/* The end of the last line of a gate or a hunt: what it has not tested. */
#ifndef ORDEAL_ARTIFACTS_NEVER_RAN_H
#define ORDEAL_ARTIFACTS_NEVER_RAN_H

#include <jansson.h>

#include "base/buf.h"

/* Appends 'before' and "--knob A=1 --knob B=2" as words of a shell, if a gate
 * or hunt ran with those in place of the defaults. 'quote' NULL: for a
 * terminal. */
void never_ran_put_knobs(struct buf *out, const json_t *state,
                         const char *before,
                         void (*quote)(struct buf *, const char *));

/* Appends "; no fault was tested; never ran: A, B", as far as it applies.
 * 'state' is a gate.json or a hunt.json. */
void never_ran_put(struct buf *out, const json_t *state);

/* Returns whether to say that no fault was tested to a verdict. That explains
 * why there is no pass, so it disregards the faults of a calibration or a state
 * sweep, which may have caused a violation. */
bool never_ran_lacks_faults(const json_t *state);
/* Returns the first reason why the result is incomplete, or NULL. */
const char *never_ran_find_cause(const json_t *state);

#endif
