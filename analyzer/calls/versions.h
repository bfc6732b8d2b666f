/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The positions of calls under --version-order. Integers stand for themselves.
 * If any version is something else, all become their ranks.
 *
 * Threads: as the calls.
 */
#ifndef ORDEAL_ANALYZER_CALLS_VERSIONS_H
#define ORDEAL_ANALYZER_CALLS_VERSIONS_H

#include "analyzer/calls/calls.h"

#define VERSIONS_TEXT_SIZE 96

/* Returns the position that a completion has until versions_rank(). */
uint64_t versions_position(struct calls *c, const struct record *end);

/* CONFIG with "LINE: what": a version is malformed, or of another kind. */
int versions_rank(struct calls *c, struct error *err);

/* Returns the version at a position as the history has it. */
const char *versions_text(const struct calls *c, uint64_t position,
                          char buf[static VERSIONS_TEXT_SIZE]);

#endif
