/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The typed reads that were marked as violations. A linearizability check ends
 * at the first violation of a key, and so hides later ones. A read changes
 * nothing, so the history can be checked again without it.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_RUN_SESSION_WRONG_READS_H
#define ORDEAL_HARNESS_RUN_SESSION_WRONG_READS_H

#include "harness/trial/trial.h"

/* The events of one operation, during which no other client was at work. */
struct event_span {
    uint64_t from, to;
};

struct wrong_reads {
    struct event_span *items;
    uint32_t count, cap;
};

void wrong_reads_add(struct wrong_reads *w, struct event_span read);
void wrong_reads_release(struct wrong_reads *w);

/* Returns a new finding if the history without the wrong reads is valid before
 * the last operation, and invalid with it. Otherwise returns NULL. */
json_t *wrong_reads_find_hidden(const struct wrong_reads *w,
                                const struct trial *t, struct event_span last);

#endif
