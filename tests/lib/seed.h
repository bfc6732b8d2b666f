/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The seed and the size of random tests.  The same values repeat a test:
 *
 *   ORDEAL_SEED=7 ORDEAL_TRIALS=1000000 build/test-engines
 */
#ifndef ORDEAL_TESTS_SEED_H
#define ORDEAL_TESTS_SEED_H

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static inline uint64_t
test_number(const char *variable, uint64_t otherwise)
{
    const char *text = getenv(variable);
    uint64_t number;
    char *end;

    if (text == NULL || text[0] == '\0')
        return otherwise;
    number = strtoull(text, &end, 10);
    if (*end != '\0') {
        printf("Bail out! %s is '%s', which is no number\n", variable, text);
        exit(99);
    }
    return number;
}

/* Returns ORDEAL_SEED, or 1.  The first call prints it. */
static inline uint64_t
test_seed(void)
{
    static uint64_t seed;
    static bool known;

    if (!known) {
        seed = test_number("ORDEAL_SEED", 1);
        known = true;
        printf("# ORDEAL_SEED=%" PRIu64 "\n", seed);
        fflush(stdout);
    }
    return seed;
}

/* Returns the seed of one of a test's numbered cases.  Two values of
 * ORDEAL_SEED share no case, and with the default the seed is the number. */
static inline uint64_t
test_case_seed(uint64_t number)
{
    return number + (test_seed() - 1) * UINT64_C(0x10000000f);
}

/* Returns how many random cases to try. */
static inline uint64_t
test_trials(uint64_t otherwise)
{
    return test_number("ORDEAL_TRIALS", otherwise);
}

#endif
