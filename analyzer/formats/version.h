/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The versions that --version-order compares, exactly:
 *
 *   1764720000000000000.0000000002    a number, such as a hybrid logical clock
 *   2026-01-02T03:04:05.678+01:00     a time of RFC 3339
 *   16/B374D848                       a log sequence number of PostgreSQL
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_VERSION_H
#define ORDEAL_ANALYZER_FORMATS_VERSION_H

#include <stdint.h>

/* On each side of the point, without leading and trailing zeros. */
#define VERSION_DIGITS_MAX 36

enum version_kind { VERSION_NUMBER, VERSION_TIME, VERSION_LSN };

struct commit_version {
    enum version_kind kind;
    uint64_t words[4]; /* the most significant first */
};

bool version_parse(const char *text, struct commit_version *ret);

/* Compares two versions of one kind, as strcmp() does. */
int version_order(const struct commit_version *a,
                  const struct commit_version *b);

#endif
