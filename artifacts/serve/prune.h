/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which runs may go.  Runs that did not pass stay, unless 'failures' and the
 * size ask for them; those that are not finished, the newest pass of each
 * scenario on each system, what 'latest' points to, and runs that show an open
 * finding stay always. A canary
 * that its gate detected is not kept as a failure, and goes before any pass.
 *
 * Threads: that of the index.
 */
#ifndef ORDEAL_ARTIFACTS_SERVE_PRUNE_H
#define ORDEAL_ARTIFACTS_SERVE_PRUNE_H

#include <jansson.h>
#include <stdint.h>

#include "artifacts/serve/index.h"

#define PRUNE_CANARY "canary detected" /* its status in a plan */

struct prune_options {
    uint64_t keep;     /* newest passes of each scenario; of older ones one a
                          week stays */
    int64_t bytes_max; /* of all runs; 0: any */
    bool failures;     /* for the size runs that did not pass may go, too */
    bool (*shows_open_finding)(void *ctx, const char *bundle);
    void *ctx;
};

/* What is going to go, in this order: [{"path", "status", "started", "bytes"}],
 * a new reference; the bytes of what stays, and the number of runs that stay
 * only for an open finding. */
json_t *prune_plan(struct runs_index *x, const struct prune_options *o,
                   int64_t *ret_bytes_left, unsigned *ret_open);

/* Removes the bundle.  When that is interrupted it is out of sight, and its
 * rest goes with prune_clean(). */
int prune_remove(struct runs_index *x, const char *path, struct error *err);
int prune_clean(struct runs_index *x, struct error *err);

#endif
