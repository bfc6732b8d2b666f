/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/formats/names.h"
#include "analyzer/formats/parse.h"

void
parse_stream_init(struct parse_stream *s, struct input *in, enum syntax syntax)
{
    memset(s, 0, sizeof(*s));
    s->in = in;
    s->syntax = syntax;
    parse_init(&s->parse);
}

void
parse_stream_release(struct parse_stream *s)
{
    parse_release(&s->parse);
}

/* Lines of JSON may have comments between them. */
void
parse_between(struct parse *ps, bool edn)
{
    const char *end;

    if (edn) {
        edn_space(ps);
        return;
    }
    for (json_space(ps); ps->p < ps->end && *ps->p == '#'; json_space(ps)) {
        end = memchr(ps->p, '\n', (size_t)(ps->end - ps->p));
        ps->p = end == NULL ? ps->end : end;
    }
}

bool
parse_names_records(const char *name)
{
    return names_have("events history operations ops records", name);
}

const char *
parse_wrapped(const char *p, const char *end, int depth)
{
    char key[24] = "";

    for (; p < end; p++) {
        const char *next = p + 1 + strspn(p + 1, " \r\n\t"), *name = p + 1;
        bool text = *p == '"', keyword = *p == ':' && (*name | 0x20) >= 'a' &&
                                         (*name | 0x20) <= 'z';

        if (text)
            for (p++; p < end && *p != '"'; p++)
                p += *p == '\\';
        if (text || keyword) {
            if (depth == 1)
                snprintf(key, sizeof(key), "%.*s", (int)strcspn(name, "\" "),
                         name);
        } else if (*p == '[' && depth == 1 && *next == '{' &&
                   parse_names_records(key)) {
            return p;
        } else if (*p == '{' || *p == '[') {
            depth++;
        } else if ((*p == '}' || *p == ']') && --depth == 0) {
            return p + 1;
        }
    }
    return NULL;
}

bool
parse_definition(struct parse *ps)
{
    const char *p = ps->p, *list = NULL;

    if (ps->end - p < 5 || memcmp(p, "(def ", 5) != 0)
        return false;
    /* (def h [...]), (def h (h/history [...])), (def h '(...)) */
    for (p++; p < ps->end && *p != '[' && *p != '{'; p++)
        list = *p == '(' ? p : list;
    if (p == ps->end || (*p == '{' && list == NULL))
        return false;
    ps->p = *p == '[' ? p : list;
    return true;
}

static void
keywords_restore(struct tree *t)
{
    uint32_t count = t->kind == TREE_MAP    ? 2 * t->count
                     : t->kind == TREE_LIST ? t->count
                                            : 0;

    if (t->kind == TREE_STRING && t->count > 1 && t->text[0] == ':') {
        t->kind = TREE_KEYWORD;
        t->text++;
        t->count--;
    }
    for (uint32_t i = 0; i < count; i++) /* the parser owns the items */
        keywords_restore((struct tree *)(uintptr_t)&t->items[i]);
}

void
parse_keywords(struct tree *map)
{
    if (map->kind == TREE_MAP && map->count > 0 &&
        map->items->kind == TREE_STRING && map->items->text[0] == ':')
        keywords_restore(map);
}

/* The bracket around everything, if the file begins with one: a vector of
 * operations, not an operation. */
static void
stream_open(struct parse_stream *s)
{
    struct parse *ps = &s->parse;
    const char *start = ps->p;

    if (s->started || ps->p == ps->end)
        return;
    if (s->syntax == SYNTAX_EDN && *ps->p == '#' && ps->p[1] != '{' &&
        ps->p[1] != '_') {
        while (ps->p < ps->end && strchr(" ,\n[({", *ps->p) == NULL)
            ps->p++;
        edn_space(ps);
        if (ps->p == ps->end || *ps->p == '{') {
            s->started = ps->p < ps->end;
            ps->p = start; /* a record, or the window ends too early */
            return;
        }
    }
    s->started = true;
    s->defined = s->syntax == SYNTAX_EDN && parse_definition(ps);
    if (*ps->p == '{') {
        const char *inside = parse_wrapped(ps->p, ps->end, 0);

        s->wrapped = inside != NULL && *inside == '[';
        ps->p = s->wrapped ? inside : ps->p;
    }
    if (*ps->p == '[' || (s->syntax == SYNTAX_EDN && *ps->p == '(')) {
        s->close = *ps->p == '[' ? ']' : ')';
        ps->p++;
        parse_between(ps, s->syntax == SYNTAX_EDN);
    }
}

/* JSON arrays have a comma between their items. */
static enum parsed
stream_comma(struct parse_stream *s, bool *between)
{
    struct parse *ps = &s->parse;

    if (s->syntax == SYNTAX_EDN || s->close == '\0' || !*between)
        return PARSED;
    if (ps->p == ps->end)
        return parse_short(ps, "an array");
    if (*ps->p == ']')
        return PARSED;
    if (*ps->p != ',')
        return parse_fail(ps, "expected ',' or ']' in the array");
    ps->p++;
    json_space(ps);
    if (ps->p < ps->end && *ps->p == ']')
        return parse_fail(ps, "expected a value behind ','");
    return PARSED;
}

/* At the closing bracket of the vector.  PARSED_CLOSE: another vector follows,
 * as where the files of several clients were concatenated. */
static enum parsed
stream_close(struct parse_stream *s)
{
    struct parse *ps = &s->parse;

    if (*ps->p != s->close)
        return parse_fail(ps, "a closing bracket that nothing opened");
    ps->p++;
    if (s->wrapped) {
        const char *behind = parse_wrapped(ps->p, ps->end, 1);

        if (behind != NULL && behind[-1] != '}')
            return parse_fail(ps, "the map has a second list of operations");
        if (behind == NULL)
            return parse_short(ps, "the map around all operations");
        ps->p = behind;
    }
    parse_between(ps, s->syntax == SYNTAX_EDN);
    while (s->defined && ps->p < ps->end && *ps->p == ')') {
        ps->p++;
        edn_space(ps);
    }
    if (ps->p == ps->end)
        return ps->complete ? PARSED_END : PARSED_MORE;
    if (s->defined || *ps->p != (s->wrapped ? '{' : '['))
        return parse_fail(ps, "something follows the vector of operations");
    s->started = s->wrapped = false;
    s->close = '\0';
    return PARSED_CLOSE;
}

static enum parsed
stream_value(struct parse_stream *s, bool between, const char **ret_start,
             struct tree *ret)
{
    struct parse *ps = &s->parse;
    enum parsed status;

    do {
        parse_between(ps, s->syntax == SYNTAX_EDN);
        stream_open(s);
        status = stream_comma(s, &between);
        if (status != PARSED)
            return status;
        *ret_start = ps->p;
        status =
            s->syntax == SYNTAX_EDN ? edn_value(ps, ret) : json_value(ps, ret);
        if (status == PARSED_END && s->close != '\0')
            return parse_short(ps, "the vector around all operations");
        between = false;
    } while (status == PARSED_CLOSE &&
             (status = stream_close(s)) == PARSED_CLOSE);
    if (status == PARSED && s->syntax == SYNTAX_JSON)
        parse_keywords(ret);
    return status;
}

static uint64_t
lines_between(const char *from, const char *to)
{
    uint64_t n = 0;

    while (from < to &&
           (from = memchr(from, '\n', (size_t)(to - from))) != NULL) {
        n++;
        from++;
    }
    return n;
}

/* A record is parsed from its start each time, so the window doubles to keep a
 * long one linear. A pipe, or a packed file, gives only small pieces. */
static int
stream_widen(struct input *in, size_t len, struct error *err)
{
    size_t wanted = len < INPUT_WINDOW_MAX / 2
                        ? 2 * len
                        : INPUT_WINDOW_MAX - INPUT_ROOM_MIN;
    int more;

    do
        more = input_more(in, err);
    while (more > 0 && (input_window(in, &len), len < wanted));
    return more;
}

int
parse_stream_next(struct parse_stream *s, struct tree *ret, struct error *err)
{
    bool complete = false;

    if (s->syntax == SYNTAX_COLUMNS)
        return columns_next(s, ret, err);
    for (;;) {
        bool started = s->started, wrapped = s->wrapped;
        char close = s->close;
        struct parse *ps = &s->parse;
        const char *start;
        size_t len;
        char *text = input_window(s->in, &len);
        enum parsed status;
        int more;

        parse_begin(ps, text, len, complete);
        start = text;
        status = s->syntax != SYNTAX_PRINTED
                     ? stream_value(s, s->line > 0, &start, ret)
                 : s->line > 0 ? printed_value(ps, &start, ret)
                               : printed_first(ps, &start, ret);
        if (status == PARSED || (status == PARSED_END && complete)) {
            s->line = input_line_number(s->in) + lines_between(text, start);
            input_skip(s->in, (size_t)(ps->p - text));
            return status == PARSED;
        }
        if (status == PARSED_ERROR)
            return input_error(
                s->in, input_line_number(s->in) + lines_between(text, ps->p),
                err, "%s", ps->what);
        /* Again from here, with more: nothing was left behind. */
        s->started = started;
        s->wrapped = wrapped;
        s->close = close;
        more = stream_widen(s->in, len, err);
        if (more < 0)
            return -1;
        complete = more == 0;
    }
}
