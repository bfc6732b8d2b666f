/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transactions that append to lists and read them.  A list shows the order of
 * its appends, which makes the dependencies visible: exact engines only.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/calls/txn.h"
#include "analyzer/engines/engine.h"
#include "analyzer/models/registry.h"

static enum decoded
list_append_decode(struct calls *c, const struct record *invoke,
                   const struct record *end, struct call *ret,
                   struct error *err)
{
    return txn_decode(c, invoke, end, true, ret, err);
}

static const char *const list_append_functions[] = {
    [TXN_DONE] = "txn", [TXN_FAILED] = "txn-failed", NULL};

static const struct engine_ops *const list_append_engines[] = {
    &engine_list_append, NULL};

#define LIST_APPEND(level_name)                                                \
    {                                                                          \
        .name = level_name,                                                    \
        .expects = "Transactions keep the claimed isolation level.",           \
        .functions = list_append_functions,                                    \
        .description = "transactions that append to lists and read them",      \
        .decode = list_append_decode, .access = access_lists,                  \
        .describe = txn_describe, .exact = list_append_engines,                \
    }

const struct model_ops model_list_append = LIST_APPEND("list-append");

#define LIST_APPEND_LEVEL(level, name, alias, base, order)                     \
    [LEVEL_##level] = LIST_APPEND("list-append:" name),
const struct model_ops model_list_append_levels[LEVEL_COUNT] = {
    TXN_LEVELS(LIST_APPEND_LEVEL)};
