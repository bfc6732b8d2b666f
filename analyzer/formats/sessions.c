/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "analyzer/formats/sessions.h"
#include "base/cleanup.h"

void
session_release(struct session_txn *t)
{
    free(t->items);
    t->items = NULL;
}

bool
session_op(struct session_txn *t, bool write, int64_t key, int64_t value)
{
    struct tree *op;

    if (t->count == SESSION_OPS_MAX)
        return false;
    if (t->count == t->cap) {
        t->cap = t->cap == 0 ? 16 : 2 * t->cap;
        t->items = xrealloc(t->items, 4 * (size_t)t->cap * sizeof(*t->items));
    }
    op = &t->items[3 * (size_t)t->count++];
    op[0] = (struct tree){
        .kind = TREE_KEYWORD, .count = 1, .text = write ? "w" : "r"};
    op[1] = (struct tree){.kind = TREE_INT, .integer = key};
    op[2] = (struct tree){.kind = value == 0 ? TREE_NIL : TREE_INT,
                          .integer = value};
    return true;
}

int
session_end(struct session_txn *t, int64_t session, bool committed,
            uint64_t line, struct error *err)
{
    struct tree value = {.kind = TREE_LIST, .count = t->count}, *lists;
    struct record r = {.type = RECORD_INVOKE,
                       .process = session,
                       .function = "txn",
                       .function_number = 1,
                       .value = &value,
                       .position = RECORD_POSITION_NONE,
                       .time_ns = -1,
                       .line = line};

    if (t->count == 0)
        return 0;
    lists = &t->items[3 * (size_t)t->count];
    for (uint32_t i = 0; i < t->count; i++) {
        lists[i] = (struct tree){.kind = TREE_LIST, .count = 3};
        lists[i].items = &t->items[3 * (size_t)i];
    }
    value.items = lists;
    t->count = 0;
    if (t->sink(t->arg, &r, err) < 0)
        return -1;
    r.type = committed ? RECORD_OK : RECORD_FAIL;
    return t->sink(t->arg, &r, err);
}

int
session_bytes(struct input *in, size_t len, const char **ret, struct error *err)
{
    size_t have;
    int more = 1;

    *ret = input_window(in, &have);
    while (have < len && (more = input_more(in, err)) > 0)
        *ret = input_window(in, &have);
    if (more < 0)
        return -1;
    if (have >= len)
        return 1;
    return have == 0 ? 0
                     : error_set(err, ERROR_CONFIG, "%s: it is cut short",
                                 input_path(in));
}
