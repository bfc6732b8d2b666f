/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a gate ends with on the terminal: one screen, the worst row first, the
 * verdict last.  summary.md has the rest.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_GATE_SCREEN_H
#define ORDEAL_HARNESS_GATE_SCREEN_H

#include <jansson.h>

#include "base/buf.h"

/* Lines of a terminal that has not been made larger. */
#define GATE_SCREEN_LINES 24u

/* 'width': of the terminal, to which reasons are cut; 0: they are whole.
 * 'claims': each of them, before everything else, however many. */
void gate_verdict(struct buf *out, const json_t *state, const char *dir,
                  unsigned width, bool claims);

#endif
