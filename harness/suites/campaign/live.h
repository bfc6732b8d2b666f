/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The progress of a gate or a hunt, on standard error. On a terminal, one line
 * for each lane is redrawn below the messages.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_LIVE_H
#define ORDEAL_HARNESS_GATE_LIVE_H

#include "harness/suites/jobs/pool.h"

struct gate_live {
    bool quiet, terminal;
    const char *(*label)(
        const void *lane_ctx); /* of a lane's trial; optional */
    unsigned drawn;            /* lines that the next drawing replaces */
    int64_t drawn_ns;
};

void gate_live_begin(struct gate_live *live, bool quiet);
/* 'last' is the line below the lanes. */
void gate_live_draw(struct gate_live *live, const struct pool *pool,
                    const char *last);
/* Prints lines above the display, where the log goes too. Takes the text. */
void gate_live_say(struct gate_live *live, char *text);
void gate_live_end(struct gate_live *live);

#endif
