/* SPDX-License-Identifier: Apache-2.0 */
/* The replica set that a note is about: its fields "group" and "shard". */
#ifndef ORDEAL_ANALYZER_CHECKERS_SHARD_H
#define ORDEAL_ANALYZER_CHECKERS_SHARD_H

#include <stdio.h>

#include "analyzer/checkers/checker.h"

/* Returns " of shard 2 of db", " of db" or "". */
static inline struct text
describe_shard(const struct remark *r)
{
    const char *shard = fields_text(&r->fields, "shard");
    const char *group = fields_text(&r->fields, "group");
    struct text text;

    snprintf(text.s, sizeof(text.s), "%s%.48s%s%.32s",
             shard[0] == '\0' ? "" : " of shard ", shard,
             group[0] == '\0' ? "" : " of ", group);
    return text;
}

/* Returns a key of the replica set: FNV-1a of its description. */
static inline uint64_t
remark_shard(const struct remark *r)
{
    const struct text text = describe_shard(r);
    uint64_t hash = UINT64_C(0xcbf29ce484222325);

    for (const char *c = text.s; *c != '\0'; c++)
        hash = (hash ^ (unsigned char)*c) * UINT64_C(0x100000001b3);
    return hash;
}

#endif
