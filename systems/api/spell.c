/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Spells out a regular expression from left to right: the first of each set of
 * alternatives, and for each class a character that it matches. Assertions and
 * back references are not understood, so the caller checks the result.
 */
#include "config.h"

#include <ctype.h>
#include <sys/param.h>

#include "systems/api/draw.h"

constexpr size_t SPELL_BYTES_MAX = 2000;
constexpr unsigned SPELL_DEPTH_MAX = 16;
constexpr unsigned SPELL_CLASSES_MAX = 64;
/* For '+' and '*': enough to tell the objects of two mixes apart. */
constexpr unsigned long SPELL_USUAL_COUNT = 4;

struct spelling {
    struct mempool *pool;
    struct rng rng;
    const char *at;
    unsigned classes;
    struct buf *out;
};

/* Returns the end of the character, escape or class at 'at'. */
static const char *
spell_skip_atom(const char *at)
{
    const char *end = at + 1;

    if (*at == '\\' && (*end == 'p' || *end == 'P') && strchr(end, '}'))
        return strchr(end, '}') + 1;
    if (*at == '\\')
        return end + (*end != '\0');
    while (*at == '[' && *end != '\0' && (*end != ']' || end == at + 1))
        end += 1 + (end[0] == '\\' && end[1] != '\0');
    return end + (*at == '[' && *end == ']');
}

/* Reads the quantifier, if there is one. */
static unsigned long
spell_read_count(struct spelling *s, unsigned long usual)
{
    unsigned long low = 1, high = 1;
    char *end;

    if (*s->at == '{' && isdigit((unsigned char)s->at[1])) {
        low = high = strtoul(s->at + 1, &end, 10);
        if (*end == ',')
            high = strtoul(end + 1, &end, 10) ?: ULONG_MAX;
        s->at = end + (*end == '}');
    } else if (*s->at == '?' || *s->at == '*' || *s->at == '+') {
        high = *s->at++ == '?' ? 1 : ULONG_MAX;
    }
    s->at += *s->at == '?';
    return MIN(MAX(low, MIN(high, usual)), SPELL_BYTES_MAX);
}

static void
spell_put_atom(struct spelling *s)
{
    static const char *const alphabets[] = {
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ123456789",
        "0-_.:/@+ #=,"};
    const char *atom = s->at, *end = s->at = spell_skip_atom(atom);
    unsigned long count = spell_read_count(s, SPELL_USUAL_COUNT);
    bool is_class = *atom == '[' || *atom == '.' ||
                    (*atom == '\\' && isalpha((unsigned char)atom[1]));
    const struct pattern *class =
        is_class && s->classes++ < SPELL_CLASSES_MAX
            ? pattern_compile(
                  s->pool,
                  mempool_printf(s->pool, "^%.*s$", (int)(end - atom), atom),
                  &(struct error){0})
            : NULL;
    char fitting[64] = {end[-1]};
    size_t found = !is_class && *atom != '^' && *atom != '$';

    for (size_t i = 0; class != NULL && found == 0 && i < ARRAY_LEN(alphabets);
         i++)
        for (const char *c = alphabets[i]; *c != '\0'; c++)
            if (pattern_finds(class, (char[]){*c, '\0'}))
                fitting[found++] = *c;
    while (found > 0 && count-- > 0 && s->out->len < SPELL_BYTES_MAX)
        buf_append(s->out, &fitting[rng_below(&s->rng, found)], 1);
}

static void
spell_skip_alternatives(struct spelling *s)
{
    for (unsigned open = 0; *s->at != '\0' && (*s->at != ')' || open-- > 0);
         s->at = spell_skip_atom(s->at))
        open += *s->at == '(';
}

/* Ends before the parenthesis that closes the group. */
static void
spell_put_group(struct spelling *s, unsigned depth)
{
    while (*s->at != '\0' && *s->at != '|' && *s->at != ')' &&
           depth < SPELL_DEPTH_MAX) {
        size_t from = s->out->len;
        const char *once;

        if (*s->at != '(') {
            spell_put_atom(s);
            continue;
        }
        s->at += text_begins(s->at, "(?:") ? 3 : 1;
        if (*s->at == '?')
            spell_skip_alternatives(s);
        spell_put_group(s, depth + 1);
        s->at += *s->at == ')';
        once =
            mempool_copy(s->pool, buf_text(s->out) + from, s->out->len - from);
        for (unsigned long left = spell_read_count(s, 1);
             left > 1 && s->out->len < SPELL_BYTES_MAX; left--)
            buf_puts(s->out, once);
    }
    spell_skip_alternatives(s);
}

const char *
spell_pattern(struct mempool *p, const char *source, uint64_t seed)
{
    SCOPED_BUF(out);
    struct spelling s = {.pool = p, .at = source, .out = &out};

    rng_init(&s.rng, seed);
    spell_put_group(&s, 0);
    return mempool_copy(p, buf_text(&out), out.len);
}
