/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Adds the columns that the checkers of slots and reservations read, to what
 * decode-registers.c has decoded. table.h says where each field goes.
 */
#include "config.h"

#include "analyzer/formats/values.h"
#include "analyzer/table/table.h"
#include "base/cleanup.h"

/* Returns the id of a number, or of the hash of another value; TABLE_NONE for
 * null. One response may have "7" where another has 7. */
static uint32_t
allocation_intern(struct table *t, const struct value *v)
{
    struct id128 id;

    if (v == NULL || v->type == VALUE_NULL)
        return TABLE_NONE;
    if (v->type == VALUE_STRING && v->string.len > 0 && v->string.len < 19 &&
        strspn(v->string.text, "0123456789") == v->string.len &&
        (v->string.text[0] != '0' || v->string.len == 1)) {
        id = (struct id128){.lo = strtoull(v->string.text, NULL, 10)};
    } else if (!value_id(v, &id)) {
        json_auto_t *json = value_to_json(v);
        CLEANUP_FREE char *text = json_dumps(json, JSON_ENCODE_ANY);
        size_t len = text == NULL ? 0 : strlen(text);

        id = (struct id128){bytes_hash(text ?: "", len, 1),
                            bytes_hash(text ?: "", len, 2)};
    }
    return table_intern(t, id);
}

int
decode_allocation_invocation(struct table *t, const struct event *e,
                             struct invocation *ret)
{
    int64_t stock = fields_number(&e->fields, "stock");
    uint32_t resource;

    if (!t->promises.reservations) {
        ret->holder = allocation_intern(t, fields_get(&e->fields, "value"));
        return 0;
    }
    resource = allocation_intern(t, fields_get(&e->fields, "resource"));
    ret->holder = allocation_intern(t, fields_get(&e->fields, "holder"));
    if (resource == TABLE_NONE ||
        (ret->holder == TABLE_NONE && !function_is_read(ret->function))) {
        table_cut(t, "event %u: '%.40s' lacks its resource or holder",
                  (uint32_t)e->index, e->function);
        return -1;
    }
    if (ret->function == FUNCTION_RESERVE)
        ret->amount = fields_number(&e->fields, "ttl_ms");
    ret->resources = (struct span){t->list_count, 1};
    table_list_push(t, resource);
    if (stock > 1) {
        table_list_push(t, table_intern(t, map_key((uint64_t)stock)));
        ret->resources.count++;
    }
    return 0;
}

void
decode_allocation_answer(struct table *t, const struct event *e,
                         enum function f, struct answer_details *ret)
{
    const struct value *value = fields_get(&e->fields, "value");

    if (f == FUNCTION_USAGE && value != NULL && value->type == VALUE_INT &&
        value->integer < 0) {
        ret->holder = table_intern(
            t, (struct id128){TABLE_NEGATIVE, (uint64_t)value->integer});
    } else if (f == FUNCTION_ALLOCATE || f == FUNCTION_RESERVE ||
               f == FUNCTION_USAGE ||
               (f == FUNCTION_READ && t->promises.reservations)) {
        ret->holder = allocation_intern(t, value);
    } else if (f == FUNCTION_READ && value != NULL &&
               value->type == VALUE_LIST) {
        ret->resources.first = t->list_count;
        for (size_t i = 0; i < value->list.count; i++)
            if (value->list.items[i].type != VALUE_NULL)
                table_list_push(t, allocation_intern(t, &value->list.items[i]));
        ret->resources.count = t->list_count - ret->resources.first;
    }
}
