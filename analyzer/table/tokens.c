/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/table/tokens.h"
#include "base/json-get.h"

static struct id128
token_key(__int128 token)
{
    return (struct id128){(uint64_t)((unsigned __int128)token >> 64),
                          (uint64_t)token};
}

struct number
token_decode(struct table *t, const struct event *e)
{
    const struct value *v = fields_get(&e->fields, "token");
    __int128 token = TOKEN_OPAQUE;

    if (v == NULL || v->type == VALUE_NULL)
        return NUMBER_NONE;
    if (v->type == VALUE_INT)
        token = v->integer;
    else if (v->type == VALUE_STRING)
        token = token_parse(v->string.text, v->string.len);
    return table_narrow(t, table_intern(t, token_key(token)));
}

__int128
token_of(const struct table *t, const struct answer *a)
{
    int64_t id = a == NULL || a->code != CODE_OK
                     ? SLOT_NONE
                     : table_slot(t, answer_details(t, a)->created);

    if (id == SLOT_NONE || !(t->promises.modeled || t->promises.registers))
        return TOKEN_NONE;
    return (__int128)((unsigned __int128)t->ids[id].hi << 64 | t->ids[id].lo);
}

bool
tokens_are(const struct table *t, const char *kind)
{
    return json_get_is(t->meta, "tokens", kind);
}

/* Only a handle can be no integer. A run whose meta lacks the key is of a
 * release that could not declare handles. */
bool
tokens_must_rise(const struct table *t)
{
    bool any = false;

    if (tokens_are(t, "handles") ||
        (t->promises.run && json_object_get(t->meta, "tokens") == NULL))
        return false;
    for (uint32_t i = 0; i < t->answer_count; i++) {
        __int128 token = token_of(t, &t->answers[i]);

        if (token == TOKEN_OPAQUE && t->promises.run)
            return tokens_are(t, "fencing");
        any |= token != TOKEN_NONE;
    }
    return any;
}
