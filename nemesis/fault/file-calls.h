/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Triggers that hold a call in a local node's data file system
 * (devices/datafs/board.h) until their fault is active: a file
 * operation, or the write of a log line.
 */
#ifndef ORDEAL_NEMESIS_FAULT_FILE_CALLS_H
#define ORDEAL_NEMESIS_FAULT_FILE_CALLS_H

#include "devices/datafs/board.h"
#include "nemesis/fault/source.h"

/* Reads the keys "file" and "operation", which triggers and faults share. */
int file_calls_parse(const json_t *params, struct board_match *ret,
                     struct error *err);

/* Returns whether the nodes have a data file system. */
bool file_calls_available(const struct fault_world *w);

/* Fails unless the provider's nodes can have the trigger with this key. */
int file_calls_check_provider(const char *key, const struct provider_ops *p,
                              struct error *err);

/* For the source "log"; it is passive where nodes have no such file system. */
int file_calls_arm_log(struct trigger_wait *w, struct error *err);
void file_calls_release(struct trigger_wait *w, unsigned node, uint64_t call,
                        bool killed);
void file_calls_disarm(struct trigger_wait *w);

/* Returns the last call of each class that these nodes have just used, as
 * "last_calls" of faults.jsonl; NULL if there is none. */
json_t *file_calls_last(const struct fault_world *w, node_set nodes);

#endif
