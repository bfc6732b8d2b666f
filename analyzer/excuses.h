/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An excuse postpones a verdict, and never gives one. A bug that lasts looks
 * like the aftermath of each next fault, so only a load that outlasts the last
 * aftermath tells them apart. A checker that excuses anything says when that is
 * (checker_postpone), and the driver goes on until then.
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_EXCUSES_H
#define ORDEAL_ANALYZER_EXCUSES_H

#include <stdint.h>

/* Returns the time at which the last excuse of a growing history expires; or 0
 * if it has none, or if a checker that can excuse has found a violation. */
int64_t excuses_find_expiry_ns(const char *history);

#endif
