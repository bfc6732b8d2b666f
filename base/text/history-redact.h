/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes secrets from an event before it is written to a history.
 *
 * Checkers read the history, so redaction must not change their verdicts.
 * Values that were equal stay equal, values with different secrets stay
 * different, and JSON stays JSON. Numbers and names are kept: a name is a key,
 * or a string of a note or a fault, for which redact_is_name() holds.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_TEXT_HISTORY_REDACT_H
#define ORDEAL_BASE_TEXT_HISTORY_REDACT_H

#include "base/history.h"

/* Returns 'event' if no secret is known, and otherwise a copy in the arena. */
const struct event *history_redact(struct arena *a, const struct event *event);

#endif
