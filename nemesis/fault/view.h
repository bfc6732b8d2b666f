/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The latest status of each node, so that choosing a target never waits for a
 * node that does not respond.  Changes between two samples are reported as the
 * events of the trigger source "status".
 *
 *   view_new -> (view_start ... view_stop | view_look)* -> view_free
 *
 * Threads: view_start() runs one per node.  All other functions may be called
 * from any thread.
 */
#ifndef ORDEAL_NEMESIS_FAULT_VIEW_H
#define ORDEAL_NEMESIS_FAULT_VIEW_H

#include "nemesis/fault/target.h"

/* Between two samples of a node, without and with a trigger on its status. */
#define VIEW_IDLE_NS (250 * NS_PER_MS)
#define VIEW_WATCH_NS (20 * NS_PER_MS)

/* "primary", "step-down", ...; NULL at the end. */
extern const char *const view_changes[];

/* Called for each change, and with 'change' NULL after a requested sample. */
typedef void view_sink(void *ctx, unsigned node, const char *change);

struct view *view_new(const struct fault_world *w, view_sink *sink, void *ctx);
void view_free(struct view *v);

/* Polls until view_stop().  Does nothing for a system without a status. */
void view_start(struct view *v, int64_t interval_ns);
void view_stop(struct view *v);
bool view_polls(const struct view *v); /* false for NULL */

/* Samples all nodes in the caller's thread. */
void view_look(struct view *v);

/* Requests a new sample of these nodes, and returns at once. */
void view_refresh(struct view *v, node_set nodes);

/* Whether each node was sampled since then, is silent, or is overdue. */
bool view_is_fresh(struct view *v, int64_t since_ns);

/* A fault has stopped these nodes: they are silent until they respond again. */
void view_forget(struct view *v, node_set nodes);

void view_get(struct view *v, struct target_view *ret);

/* Whether all of these nodes respond, and none as primary.  False for NULL. */
bool view_lacks_primary(struct view *v, node_set nodes);

#endif
