/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The seed of a run, gate, hunt or shrink whose user gave none.
 *
 * It is fresh, except in Ordeal's own tests. There tests/run names an empty
 * directory in $ORDEAL_TEST_SEEDS, in which the processes of a test count their
 * draws. The nth seed for a purpose is then a function of $ORDEAL_SEED: a test
 * repeats, and its runs still differ from one another.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_RUN_DEFAULT_SEED_H
#define ORDEAL_HARNESS_RUN_DEFAULT_SEED_H

#include <stdint.h>

/* Returns 48 bits. 'purpose' is any text, such as the id of a scenario. */
uint64_t default_seed(const char *purpose);

#endif
