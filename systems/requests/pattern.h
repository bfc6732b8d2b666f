/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Regular expressions on UTF-8, by PCRE2: those of a description's 'match', and
 * the engine's own.
 *
 * Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_PATTERN_H
#define ORDEAL_SYSTEMS_REQUESTS_PATTERN_H

#include "base/error.h"
#include "systems/requests/mempool.h"

constexpr unsigned PATTERN_GROUPS_MAX = 6; /* with the whole match */

struct pattern;

struct match {
    struct span {
        const char *text; /* NULL: the group took no part */
        size_t len;
    } group[PATTERN_GROUPS_MAX];
    size_t end; /* where the next search begins */
};

/* A constant pattern, which is compiled at its first use. */
#define PATTERN(source)                                                        \
    __extension__({                                                            \
        static struct pattern *_Atomic pattern_kept_;                          \
        pattern_constant(&pattern_kept_, source);                              \
    })
const struct pattern *pattern_constant(struct pattern *_Atomic *kept,
                                       const char *source);

const struct pattern *pattern_compile(struct mempool *p, const char *source,
                                      struct error *err);
unsigned pattern_group_count(const struct pattern *pattern);

/* Finds the next match from m->end on, which is 0 at first. */
[[nodiscard]] bool pattern_next(const struct pattern *pattern, const char *text,
                                size_t len, struct match *m);
[[nodiscard]] bool pattern_finds(const struct pattern *pattern,
                                 const char *text);
/* Returns the first group as a string or null, or NULL without a match. */
json_t *pattern_extract(struct mempool *p, const struct pattern *pattern,
                        const char *text, size_t len);
/* Appends the text, with the first group and 'with' in place of each match. */
void pattern_replace(struct buf *out, const struct pattern *pattern,
                     const char *text, size_t len, const char *with);

#endif
