/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The backlog of a system that applies writes after it has acknowledged them:
 * what its reads still lack. It only tells the driver how long to wait; the
 * models decide whether anything is lost.
 *
 * Threads: the caller locks.
 */
#ifndef ORDEAL_HARNESS_LOAD_BACKLOG_H
#define ORDEAL_HARNESS_LOAD_BACKLOG_H

#include "base/map.h"
#include "systems/system.h"

enum backlog_kind { BACKLOG_NONE, BACKLOG_SUM, BACKLOG_SET, BACKLOG_QUEUE };

/* Starts zeroed, with its kind. */
struct backlog {
    enum backlog_kind kind;
    struct map keys; /* their values are places in 'objects' */
    struct backlog_object *objects;
    uint32_t cap;
};

enum backlog_kind backlog_kind_of(const char *model); /* NULL is fine */
void backlog_release(struct backlog *b);

/* Call it with the result of each attempt. */
void backlog_observe(struct backlog *b, const struct operation *op,
                     const struct attempt_result *r);

/* Returns the number of missing elements, or the missing amount. */
int64_t backlog_size(const struct backlog *b);

#endif
