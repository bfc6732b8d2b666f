/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a power cut has most to lose: just before a node flushes what it wrote.
 */
#ifndef ORDEAL_HARNESS_CRASH_STATES_CRASH_MOMENTS_H
#define ORDEAL_HARNESS_CRASH_STATES_CRASH_MOMENTS_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "harness/base/error.h"

/*
 * Fills ret[0..count) with moments between the two times, the earliest first:
 * the flushes of 'nodes' are divided into as many stretches, and each gives the
 * one that had most to write.  Returns how many there are, at most 'count'; -1:
 * no disk was recorded.
 */
int crash_moments(const char *bundle, const json_t *nodes, int64_t from_ns,
                  int64_t to_ns, int64_t *ret, size_t count, struct error *err);

#endif
