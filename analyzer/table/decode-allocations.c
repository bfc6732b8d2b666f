/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Adds the columns that the checkers of slots and reservations read, to what
 * decode-registers.c has decoded. table.h says where each field goes.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/formats/values.h"
#include "analyzer/table/table.h"
#include "base/cleanup.h"
#include "base/program/downstream.h"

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

/* Appends a list's items, or a single value. */
static struct span
allocation_push(struct table *t, const struct value *v)
{
    bool list = v != NULL && v->type == VALUE_LIST;
    uint32_t first = t->list_count;

    for (size_t i = 0; i < (list ? v->list.count : 1); i++) {
        uint32_t id = allocation_intern(t, list ? &v->list.items[i] : v);

        if (id != TABLE_NONE)
            table_list_push(t, id);
    }
    return (struct span){first, t->list_count - first};
}

static void
allocation_push_count(struct table *t, const struct event *e, const char *key)
{
    table_list_push(
        t, (uint32_t)MIN(MAX(fields_number(&e->fields, key), 1), INT32_MAX));
}

int
decode_allocation_invocation(struct table *t, const struct event *e,
                             struct invocation *ret)
{
    const struct value *value = fields_get(&e->fields, "value");
    bool picks = t->promises.picks;

    if (!t->promises.reservations) {
        ret->holder = allocation_intern(t, value);
        return 0;
    }
    t->list_count = ret->resources.first;
    ret->resources =
        allocation_push(t, picks ? value
                                 : fields_get(&e->fields, "resources")
                                       ?: fields_get(&e->fields, "resource"));
    allocation_push_count(t, e, "stock");
    allocation_push_count(t, e, "count");
    ret->holder = allocation_intern(t, fields_get(&e->fields, "holder"));
    /* An operation of a manual session need not name a holder. */
    if (picks && ret->holder == TABLE_NONE &&
        ret->function == FUNCTION_ALLOCATE)
        ret->holder = table_intern(t, e->operation);
    if (!picks &&
        (ret->resources.count == 0 ||
         (ret->holder == TABLE_NONE && !function_is_read(ret->function)))) {
        table_cut(t, "event %u: '%.40s' lacks its resource or holder",
                  (uint32_t)e->index, e->function);
        return -1;
    }
    if (!function_is_read(ret->function))
        ret->amount = fields_number(&e->fields, "ttl_ms");
    return 0;
}

/* A system may wrap a holder in text, as in "host-7". */
static uint32_t
allocation_intern_holder(struct table *t, const struct value *v)
{
    struct value bare = *v;

    if (v->type == VALUE_STRING)
        bare.string.text =
            downstream_number_in(v->string.text, &bare.string.len);
    if (v->type != VALUE_STRING || bare.string.text == NULL)
        return allocation_intern(t, v);
    return table_intern(t, map_key(strtoull(bare.string.text, NULL, 10)));
}

/* Holders count only if the listing has one for each slot. */
static struct span
allocation_push_listing(struct table *t, const struct event *e)
{
    struct span slots = allocation_push(t, fields_get(&e->fields, "value"));
    const struct value *holders = fields_get(&e->fields, "holders");
    bool paired = holders != NULL && holders->type == VALUE_LIST &&
                  holders->list.count == slots.count;

    if (slots.count > 0)
        table_list_push(t, paired ? slots.count : 0);
    for (uint32_t i = 0; paired && i < slots.count; i++)
        table_list_push(t,
                        allocation_intern_holder(t, &holders->list.items[i]));
    return slots;
}

void
decode_allocation_answer(struct table *t, const struct event *e,
                         enum function f, struct answer *answer,
                         struct answer_details *ret)
{
    const struct value *value = fields_get(&e->fields, "value");
    int64_t ttl_ms;

    if ((f == FUNCTION_ALLOCATE || f == FUNCTION_RENEW) &&
        t->promises.reservations && fields_int(&e->fields, "ttl_ms", &ttl_ms) &&
        ttl_ms > 0)
        answer->deadline = table_narrow(t, ttl_ms);
    if (f == FUNCTION_USAGE && value != NULL && value->type == VALUE_INT &&
        value->integer < 0) {
        ret->holder = table_intern(
            t, (struct id128){TABLE_NEGATIVE, (uint64_t)value->integer});
    } else if (f == FUNCTION_ALLOCATE && t->promises.picks) {
        ret->resources = allocation_push(t, value);
        ret->holder = allocation_intern(t, fields_get(&e->fields, "id"));
    } else if (f == FUNCTION_READ &&
               (t->promises.picks || !t->promises.reservations)) {
        if (value != NULL && value->type == VALUE_LIST)
            ret->resources = allocation_push_listing(t, e);
    } else if (f == FUNCTION_ALLOCATE || f == FUNCTION_RESERVE ||
               f == FUNCTION_USAGE || f == FUNCTION_READ) {
        ret->holder = allocation_intern(t, value);
    }
}
