/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes secrets from an event before it is written to a history.
 *
 * Checkers read the history, so redaction must not change their verdicts. Equal
 * values stay equal, different values stay different, and JSON stays JSON:
 *
 *   - Each masked value has a number of its own, as in "*1f*********".
 *   - A value keeps the form in which the history first had it, although a
 *     server may later make it, or a part of it, a secret by setting a cookie.
 *
 * Numbers and names are kept: a name is a key, or a string of a note or a
 * fault, for which redact_is_name() holds.
 *
 * Threads: one at a time for each history.
 */
#ifndef ORDEAL_BASE_TEXT_HISTORY_REDACT_H
#define ORDEAL_BASE_TEXT_HISTORY_REDACT_H

#include "base/history.h"
#include "base/map.h"

/* The values of one history. A zeroed struct is empty. */
struct history_masks {
    struct map forms; /* by a value's hash: its number, or 0 if it is clear */
    const char **masked; /* by number, from 1 */
    size_t count, cap;
    struct arena arena;
};

void history_masks_release(struct history_masks *m);

/* Returns 'event' if no secret is known, and otherwise a copy in the arena. */
const struct event *history_redact(struct history_masks *m, struct arena *a,
                                   const struct event *event);

#endif
