/* SPDX-License-Identifier: Apache-2.0 */
/* What qualifies the status of a gate or a hunt, beside untested.h. */
#ifndef ORDEAL_ARTIFACTS_CAVEATS_H
#define ORDEAL_ARTIFACTS_CAVEATS_H

#include <jansson.h>

#include "base/buf.h"

/* Appends 'before' and "--knob A=1 --knob B=2" as words of a shell, if a gate
 * or hunt ran with those in place of the defaults. 'quote' NULL: for a
 * terminal. */
void caveats_put_knobs(struct buf *out, const json_t *state, const char *before,
                       void (*quote)(struct buf *, const char *));

/* Appends the end of the last line: those knobs, and the counts of open
 * findings and of suspects. 'state' is a gate.json or a hunt.json. */
void caveats_put(struct buf *out, const json_t *state);

#endif
