/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The mix of a load: how many operations of each function its clients began.
 *
 * Threads: the caller serializes all calls.
 */
#ifndef ORDEAL_HARNESS_LOAD_MIX_H
#define ORDEAL_HARNESS_LOAD_MIX_H

#include <stdint.h>

#include "base/buf.h"

/* A generator program can name any number of functions, of any length. */
#define MIX_FUNCTIONS_MAX 24
#define MIX_NAME_MAX 64

struct mix {
    struct mix_function {
        char name[MIX_NAME_MAX];
        uint64_t count;
    } functions[MIX_FUNCTIONS_MAX]; /* the most frequent first */
    unsigned function_count;
    uint64_t total; /* also of functions that did not fit */
};

void mix_add(struct mix *m, const char *function);

/* Appends "read 60 %, write 40 %". */
void mix_describe(const struct mix *m, struct buf *out);

#endif
