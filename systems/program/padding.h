/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Large values, for the workloads register and kv. Workload, history and
 * checkers keep their short values, such as 12003. On its way to the client
 * program, about every second one is padded to the text "12003:SIZE:FILLER".
 * Size and filler follow from the key and the value, so a read is verified
 * without any memory of the write.
 *
 * An intact text becomes its short value again. A damaged one becomes a
 * description of the damage: a value that nobody wrote, which the checkers
 * report.
 *
 * 'max' is the workload's parameter PADDING_KEY, and 0 means no padding.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_PADDING_H
#define ORDEAL_SYSTEMS_PROGRAM_PADDING_H

#include "systems/client.h"

#define PADDING_KEY "value_bytes"
#define PADDING_BYTES_MAX 1000000
/* JSON needs six bytes for each damaged one. */
#define PADDING_LINE_BYTES_MAX (8 * PADDING_BYTES_MAX)

/* Returns the size of the value that the operation writes; 0: it is short. */
int64_t padding_size(const struct operation *op, int64_t max);
/* Returns the operation's arguments for a client program. New reference. */
json_t *padding_expand(const struct operation *op, int64_t max);
/* Replaces the "value" of the operation's result, which may be NULL. */
void padding_collapse(const struct operation *op, int64_t max, json_t *result);

#endif
