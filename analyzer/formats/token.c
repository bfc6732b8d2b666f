/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/formats/token.h"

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

__int128
token_of_value(const struct values *v, uint32_t number)
{
    size_t len = 0;
    const char *text;
    int64_t n;

    if (values_to_int(v, number, &n))
        return n;
    text = values_to_text(v, number, &len);
    return text == NULL ? TOKEN_OPAQUE : token_parse(text, len);
}

bool
token_is_bare(const struct tree *t)
{
    return t->kind == TREE_INT ||
           (tree_is_text(t) && token_parse(t->text, t->count) > INT64_MAX);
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
