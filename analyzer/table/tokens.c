/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/table/tokens.h"
#include "base/cleanup.h"
#include "base/json-get.h"

/* A plunge is a fall that no cached block of a sequence and no clock skew
 * explains: by more than this, and by more than one part in so many. */
#define TOKEN_PLUNGE_MIN (1 << 14)
#define TOKEN_PLUNGE_PARTS 256
/* Random numbers plunge every other time, and a counter that is reset seldom.
 */
#define TOKEN_STEPS_PER_PLUNGE 8
/* Releases without the key "tokens" allowed any handle above this. */
#define TOKEN_RELEASED_MAX (INT64_C(1) << 53)

__int128
token_parse(const char *text, size_t len)
{
    __int128 token = 0;

    if (len == 0 || len > TOKEN_DIGITS_MAX)
        return TOKEN_OPAQUE;
    for (size_t i = 0; i < len; i++) {
        if (text[i] < '0' || text[i] > '9')
            return TOKEN_OPAQUE;
        token = token * 10 + (text[i] - '0');
    }
    return token;
}

struct token_text
token_format(__int128 token)
{
    unsigned __int128 rest = (unsigned __int128)(token < 0 ? -token : token);
    struct token_text ret = {0};
    size_t at = sizeof(ret.s) - 1;

    do
        ret.s[--at] = (char)('0' + rest % 10);
    while ((rest /= 10) > 0);
    if (token < 0)
        ret.s[--at] = '-';
    memmove(ret.s, ret.s + at, sizeof(ret.s) - at);
    return ret;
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
    return table_narrow(
        t, table_intern(
               t, (struct id128){(uint64_t)((unsigned __int128)token >> 64),
                                 (uint64_t)token}));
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

bool
tokens_may_be_handles(const struct table *t)
{
    const struct operations *o = &t->operations;
    CLEANUP(map_release) struct map seen = {0}, last = {0};
    uint64_t grants = 0, echoes = 0, falls = 0, plunges = 0;
    bool large = false;

    if (!t->promises.run || tokens_are(t, "fencing"))
        return false;
    for (uint32_t i = 0; i < t->answer_count; i++) {
        const struct answer *a = &t->answers[i];
        __int128 token = token_of(t, a), before;
        uint32_t op = a->operation, object = o->holder[op],
                 owner = o->lease[op], *previous;

        if (token == TOKEN_OPAQUE)
            return true;
        if (token == TOKEN_NONE || o->answer[op] != i)
            continue;
        if (t->promises.reservations) {
            object = t->lists[o->resources[op].first];
            owner = o->holder[op];
        }
        grants++;
        echoes += owner != TABLE_NONE && token == t->ids[owner].lo;
        large |= token < 0 || token > TOKEN_RELEASED_MAX;
        map_intern(&seen,
                   (struct id128){object, answer_details(t, a)->created.n});
        previous = map_put(&last, map_key(object));
        before =
            *previous == MAP_NONE ? token : token_of(t, &t->answers[*previous]);
        falls += token < before;
        plunges += before - token > TOKEN_PLUNGE_MIN &&
                   before - token > before / TOKEN_PLUNGE_PARTS;
        *previous = i;
    }
    if (falls == 0 || seen.count < grants)
        return false;
    return echoes == grants ||
           plunges * TOKEN_STEPS_PER_PLUNGE > grants - last.count ||
           (large && !t->promises.reservations &&
            json_object_get(t->meta, "tokens") == NULL);
}
