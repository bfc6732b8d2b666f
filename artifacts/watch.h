/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One look at a run from outside: what its bundle says so far.  Nothing is
 * asked of the driver.
 *
 *   watch_look -> watch_render | watch_render_line | as a line of JSON
 *
 * Threads: independent of each other.
 */
#ifndef ORDEAL_ARTIFACTS_WATCH_H
#define ORDEAL_ARTIFACTS_WATCH_H

#include <jansson.h>

#include "base/buf.h"

#define WATCH_BYTES_MAX (1u << 20)
/* Last events that a look keeps. */
#define WATCH_EVENTS_MAX 40u

/*
 * A new reference, also of a bundle that has nothing yet:
 *   {"bundle", "scenario", "system", "status", "phase", "seconds", "left",
 *    "attempts": {"ok", "fail", "unknown"},
 *    "nodes": [{"node", "role", "term", "commit", "behind"}],
 *    "faults": [{"id", "fault", "nodes", "primary", "since", "proof"}],
 *    "events": [{"seconds", "text"}]}
 * 'faults' are those in force; times are seconds since the begin of the run.
 * A session with violations has "findings", as analysis.json has them.
 * A system that reports no primary has the names in "nodes_without_status".
 * With the look before, 'attempts' has "ok_per_second", too.
 */
json_t *watch_look(const char *bundle, const json_t *before);

/* Lines of at most 'width' columns, 'height' of them; nothing but text. */
void watch_render(const json_t *look, unsigned width, unsigned height,
                  struct buf *out);

/* One run of several, or where nothing can be drawn anew: a line. */
void watch_render_line(const json_t *look, unsigned width, struct buf *out);

#endif
