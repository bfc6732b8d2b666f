/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares each successful response with its request. A response may leave the
 * arguments out, but those that it repeats must be the same. Either the system
 * or the recorder is wrong otherwise, so such a history is never valid.
 *
 * Threads: as calls.h.
 */
#ifndef ORDEAL_ANALYZER_CALLS_ECHO_H
#define ORDEAL_ANALYZER_CALLS_ECHO_H

#include "analyzer/calls/model.h"

/* How the responses of each function relate to its argument. Starts zeroed. */
struct echoes {
    struct echo_tally {
        uint64_t first; /* the hash of the first argument that came back */
        bool varied;    /* another one came back too */
        uint32_t same, different;
        uint64_t lines[2]; /* of the first different pair */
        /* The first text that came back for another text. */
        struct echo_text {
            uint64_t lines[2];
            uint32_t value;
            bool lookalike;
        } text;
        /* Whether the responses are no previous values, and no count. */
        bool begun, not_previous, not_count;
        uint64_t last_argument; /* a hash */
        int64_t last_number;
    } functions[UINT8_MAX + 1];
};

/* Both may set c->mismatch. */
void echo_compare(struct echoes *e, struct calls *c,
                  const struct record *invoke, const struct record *ok,
                  const struct call *call);
void echo_finish(const struct echoes *e, struct calls *c);

#endif
