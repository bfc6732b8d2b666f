/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the moments of a run at which a power cut is worth trying: just
 * before an fsync, and just after any other file operation. Each class of
 * operation (devices/datafs/operation.h) gets its turn, however rare it
 * is.
 */
#ifndef ORDEAL_HARNESS_CRASH_STATES_CRASH_MOMENTS_H
#define ORDEAL_HARNESS_CRASH_STATES_CRASH_MOMENTS_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

/*
 * Returns a new array of at most 'count' moments of 'nodes' between the two
 * times, the earliest first: {"at_ns", "node", "operation", "file"}. A count of
 * 0 asks for one of each class. Returns NULL if no disk was recorded.
 */
json_t *crash_moments(const char *bundle, const json_t *nodes, int64_t from_ns,
                      int64_t to_ns, size_t count, struct error *err);

#endif
