/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tables from a gate.json, for the gate's own page and for 'ordeal serve'.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_ARTIFACTS_PAGE_GATE_TABLES_H
#define ORDEAL_ARTIFACTS_PAGE_GATE_TABLES_H

#include <jansson.h>

#include "base/buf.h"

/* Each appends a section, unless it would be empty. */
void html_gate_promises(struct buf *out, const json_t *gate);
void html_gate_claims(struct buf *out, const json_t *gate);

#endif
