/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What programs print of their structures, for people or into a log:
 *
 *   {Type:invoke Process:0 F:write Value:1}                   Go, %+v
 *   Event { process: 0, kind: Invoke, op: Write(1) }          Rust, {:?}
 *   Event(type='invoke', process=0, f='write', value=1)       Python
 *   Event[type=INVOKE, process=0, f=write, value=1]           Java
 *   time=12:00:01 type=invoke process=0 f=write value=1       logfmt
 *   ('invoke', 0, 'write', 1)                                 tuples
 *
 * Each is a group of names with values, and means what that object would mean
 * in JSON.  What else stands in a line is passed over.
 *
 * Failure modes: a group that does not end, or has a name twice.
 */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/names.h"
#include "base/buf.h"

/* What a group is in the language, not in the history. */
#define PRINTED_PLAIN                                                          \
    "some just optional map set frozenset dict list vec! tuple array int "     \
    "string ordereddict"

/* A first document without "---" is told from a log by the one behind it. */
#define YAML_FIRST_BYTES ((size_t)64 << 10)

static enum parsed printed_any(struct parse *ps, struct tree *ret, int depth);

static bool
is_name(char c)
{
    return isalnum((unsigned char)c) || (c != '\0' && strchr("_-.?!", c));
}

static bool
printed_is_record(const struct tree *t)
{
    return t->kind == TREE_MAP && (is_operation(t) || op_map_sure(t) > 0);
}

/* Not over the end of a line, where that ends the group. */
static void
printed_space(struct parse *ps, char close)
{
    while (ps->p < ps->end &&
           strchr(close == '\n' ? " \t\r," : " \t\r\n,", *ps->p) != NULL)
        ps->p++;
}

/* Behind NAME: or NAME= or 'NAME' =>, and where the name is; NULL: there is
 * none at 'p'. */
static const char *
printed_name(const char *p, struct tree *ret)
{
    const char quote = *p == '"' || *p == '\'' ? *p : '\0';
    const char *from = p + (quote != '\0' || *p == ':'), *to = from;

    if (quote != '\0')
        to = from + strcspn(from, "\"'\n");
    else if (isalpha((unsigned char)*from) || *from == '_')
        while (is_name(*to))
            to++;
    if (to == from || (quote != '\0' && *to != quote))
        return NULL;
    *ret = (struct tree){.kind = TREE_STRING, .count = (uint32_t)(to - from)};
    ret->text = from;
    to += quote != '\0';
    to += strspn(to, " ");
    if (*to != ':' && *to != '=')
        return NULL;
    return to + 1 + (to[1] == '>');
}

/* Folds the white space at '*p' as YAML does: one line break is a space, and
 * each further one is itself. Returns the new end of the text at 'to'. */
static char *
printed_fold(const char **p, char *to)
{
    const char *from = *p;
    size_t breaks = 0;

    for (; **p != '\0' && strchr(" \t\r\n", **p) != NULL; ++*p)
        breaks += **p == '\n';
    if (breaks == 0)
        return mempcpy(to, from, (size_t)(*p - from));
    *to++ = breaks == 1 ? ' ' : '\n';
    for (; breaks > 2; breaks--)
        *to++ = '\n';
    return to;
}

/* Returns the text with its lines folded, and with 'quote' unescaped. */
static struct tree
printed_text(struct parse *ps, const char *p, const char *end, char quote,
             bool escapes)
{
    char *copy = parse_alloc(ps, (size_t)(end - p) + 1), *to = copy;
    struct tree t = {.kind = TREE_STRING};

    while (p < end) {
        if (*p != '\0' && strchr(" \t\r\n", *p) != NULL) {
            to = printed_fold(&p, to);
        } else if (*p != '\\' || !escapes ||
                   (quote == '\'' && strchr("\\'nt", p[1]) == NULL)) {
            p += *p == '\'' && quote == '\'';
            *to++ = *p++;
        } else if (p[1] == '\r' || p[1] == '\n') {
            p += 1 + strspn(p + 1, " \t\r\n");
        } else {
            *to++ = p[1] == 'n' ? '\n' : p[1] == 't' ? '\t' : p[1];
            p += 2;
        }
    }
    *to = '\0';
    t.text = copy;
    t.count = (uint32_t)(to - copy);
    return t;
}

/* In single quotes, '' is a quote. */
static enum parsed
printed_string(struct parse *ps, bool escapes, struct tree *ret)
{
    const char quote = *ps->p, *p = ps->p + 1;

    while (p < ps->end && (*p != quote || (*p == '\'' && p[1] == '\'')))
        p += 1 + ((*p == quote || (*p == '\\' && escapes)) && p + 1 < ps->end);
    if (p >= ps->end)
        return parse_short(ps, "a string");
    *ret = printed_text(ps, ps->p + 1, p, quote, escapes);
    ps->p = p + 1;
    return PARSED;
}

/* A word, as a value: 3, nil, True, 10ms. */
static struct tree
printed_word(struct parse *ps, const char *text, size_t len)
{
    struct tree t = {.kind = TREE_INT};
    bool truth;

    if (parse_integer(text, len, &t.integer))
        return t;
    t.kind = TREE_REAL;
    if ((isdigit((unsigned char)*text) || *text == '-') &&
        !parse_is_exact(ps) && parse_real(ps, text, len, &t.real))
        return t;
    t.kind = TREE_STRING;
    t.text = parse_text(ps, text, len);
    t.count = (uint32_t)len;
    truth = names_alike("true", t.text);
    if (names_have("nil none null nan undefined optional.empty", t.text))
        return (struct tree){.kind = TREE_NIL};
    if (truth || names_alike("false", t.text)) {
        t = (struct tree){.kind = TREE_BOOL};
        t.truth = truth;
    }
    return t;
}

/* <nil> of Go, <Type.OK: 1> of Python. */
static enum parsed
printed_angle(struct parse *ps, struct tree *ret)
{
    const char *p = ps->p + 1, *end = p + strcspn(p, ">\n");
    size_t len = strcspn(p, ":> \n"), dot = len;

    if (end >= ps->end)
        return parse_short(ps, "<...>");
    while (dot > 0 && p[dot - 1] != '.')
        dot--;
    *ret = printed_word(ps, p + dot, len - dot);
    ps->p = end + 1;
    return PARSED;
}

/* Behind a name and its separator.  Go prints an empty text as nothing, and a
 * text of several words as they are. */
static enum parsed
printed_field(struct parse *ps, struct tree *ret, char close, int depth)
{
    struct tree next;
    const char *from;
    enum parsed status;

    while (*ps->p == ' ' || *ps->p == '\t')
        ps->p++;
    *ret = (struct tree){.kind = TREE_STRING, .text = ""};
    from = ps->p;
    if (*from == ',' || *from == close || printed_name(from, &next) != NULL)
        return PARSED;
    status = printed_any(ps, ret, depth);
    if (status != PARSED || ret->kind != TREE_STRING || !is_name(*from))
        return status;
    for (const char *first_end = ps->p;;) {
        size_t gap = close == '}' && (*ps->p == '\r' || *ps->p == '\n')
                         ? strspn(ps->p, " \r\n")
                         : *ps->p == ' ';

        if (gap == 0 || !is_name(ps->p[gap]) ||
            printed_name(ps->p + gap, &next) != NULL) {
            if (ps->p > first_end)
                *ret = printed_text(ps, from, ps->p, '\0', false);
            return PARSED;
        }
        for (ps->p += gap; is_name(*ps->p);)
            ps->p++;
    }
}

/* Up to the bracket that closes it, or the end of the line.  In a line, what
 * has no name is no part of the record. */
static enum parsed
printed_group(struct parse *ps, struct tree *ret, char close, int depth)
{
    uint32_t base = ps->stack_count, pairs = 0, items = 0;
    struct tree name, value;
    enum parsed status;

    if (depth >= TREE_DEPTH_MAX)
        return parse_fail(ps, "nested too deeply");
    for (;;) {
        const char *behind;

        printed_space(ps, close);
        if (ps->p >= ps->end && !(close == '\n' && ps->complete))
            return parse_short(ps, "a group");
        if (ps->p >= ps->end || *ps->p == close)
            break;
        behind = printed_name(ps->p, &name);
        if (behind != NULL) {
            name.text = parse_text(ps, name.text, name.count);
            ps->p = behind;
            parse_push(ps, &name);
            pairs++;
        }
        status = behind != NULL ? printed_field(ps, &value, close, depth)
                                : printed_any(ps, &value, depth);
        if (status != PARSED)
            return status;
        if (close == '\n' && printed_is_record(&value)) {
            *ret = value; /* op=Event{...} */
            ps->stack_count = base;
            return PARSED;
        }
        if (behind == NULL && close == '\n')
            continue;
        parse_push(ps, &value);
        items += behind == NULL;
    }
    ps->p += ps->p < ps->end;
    if (pairs > 0 && items > 0)
        return parse_fail(ps, "some values have a name and some have not");
    if (pairs + items == 0 && close == ')') {
        *ret = (struct tree){.kind = TREE_NIL};
        return PARSED;
    }
    return parse_close(ps, pairs > 0 ? TREE_MAP : TREE_LIST, base, ret);
}

/* NAME(...): Write(1) is {"Write": 1}, as Rust writes it in JSON; the name of a
 * structure says nothing. */
static void
printed_call(struct parse *ps, const char *name, size_t len, struct tree *t)
{
    struct tree pair[2] = {{.kind = TREE_STRING, .count = (uint32_t)len}};
    uint32_t base = ps->stack_count;

    pair[0].text = parse_text(ps, name, len);
    if (t->kind == TREE_LIST && t->count == 1)
        *t = t->items[0];
    if (strchr(pair[0].text, '.') != NULL || printed_is_record(t) ||
        names_have(PRINTED_PLAIN, pair[0].text) || tree_get(t, "op") != NULL)
        return;
    pair[1] = *t;
    parse_push(ps, &pair[0]);
    parse_push(ps, &pair[1]);
    parse_close(ps, TREE_MAP, base, t);
}

static char
printed_closing(char open)
{
    return open == '{' ? '}' : open == '[' ? ']' : open == '(' ? ')' : '\0';
}

static enum parsed
printed_any(struct parse *ps, struct tree *ret, int depth)
{
    const char *name, *behind;
    enum parsed status;
    size_t len;

    while (*ps->p != '\0' && strchr("&%*#:", *ps->p) != NULL)
        ps->p++;
    /* []int{1, 2} and interface {}(nil), as Go names its types. */
    ps->p += strncmp(ps->p, "[]", 2) == 0 && isalpha((unsigned char)ps->p[2])
                 ? 2
             : strncmp(ps->p, "interface {}", 12) == 0 ? 12
                                                       : 0;
    if (ps->p >= ps->end)
        return parse_short(ps, "a value");
    if (*ps->p == '"' || *ps->p == '\'')
        return printed_string(ps, true, ret);
    if (*ps->p == '<')
        return printed_angle(ps, ret);
    name = ps->p;
    len = strcspn(name, " \t\r\n,;()[]{}<>\"'");
    behind = name + len;
    behind += len > 0 && *behind == ' ' && behind[1] == '{';
    if (behind >= ps->end && !ps->complete)
        return PARSED_MORE;
    if (printed_closing(*behind) == '\0') {
        *ret = printed_word(ps, name, len);
        ps->p = name + len + (len == 0);
        return PARSED;
    }
    ps->p = behind + 1;
    status = printed_group(ps, ret, printed_closing(*behind), depth + 1);
    if (status == PARSED && len > 0)
        printed_call(ps, name, len, ret);
    return status;
}

/* ---- YAML: groups by their indentation ---- */

/* The column in which the next line begins that says something: 'p' stands at
 * its start.  SIZE_MAX: there is none. */
static size_t
yaml_line(struct parse *ps)
{
    while (ps->p < ps->end) {
        size_t column = strspn(ps->p, " ");
        const char *end;

        if (ps->p + column < ps->end && strchr("\r\n#", ps->p[column]) == NULL)
            return column;
        end = memchr(ps->p, '\n', (size_t)(ps->end - ps->p));
        ps->p = end == NULL ? ps->end : end + 1;
    }
    return SIZE_MAX;
}

static bool
yaml_is_item(const char *p)
{
    return *p == '-' && (p[1] == ' ' || p[1] == '\n' || p[1] == '\r');
}

static bool
yaml_is_field(const char *p)
{
    struct tree name;
    const char *behind = printed_name(p, &name);

    return behind != NULL && behind[-1] == ':' &&
           strchr(" \t\r\n", *behind) != NULL;
}

/* Returns the end of the text in this line, before a comment. */
static const char *
yaml_text_end(const char *p)
{
    const char *end = p + strcspn(p, "\r\n");
    const char *comment = memmem(p, (size_t)(end - p), " #", 2);

    if (comment != NULL)
        end = comment;
    while (end > p && (end[-1] == ' ' || end[-1] == '\t'))
        end--;
    return end;
}

/* A text without quotes goes on in lines that begin behind 'column'. */
static struct tree
yaml_plain(struct parse *ps, size_t column)
{
    const char *from = ps->p, *first_end = yaml_text_end(from);

    for (ps->p = first_end;;) {
        const char *next = ps->p + strspn(ps->p, " \t\r\n");
        const char *line = memrchr(ps->p, '\n', (size_t)(next - ps->p));

        if (line == NULL || (size_t)(next - line - 1) <= column ||
            strchr("#{", *next) != NULL || yaml_is_field(next))
            break;
        ps->p = yaml_text_end(next);
    }
    return ps->p == first_end ? printed_word(ps, from, (size_t)(ps->p - from))
                              : printed_text(ps, from, ps->p, '\0', false);
}

/* The lines below | or >, which begin behind 'column'. Ends at a line's start.
 */
static enum parsed
yaml_text_block(struct parse *ps, size_t column, struct tree *ret)
{
    CLEANUP(buf_release) struct buf text = {.max = INPUT_WINDOW_MAX};
    const char *head = ps->p;
    size_t head_len = strcspn(head, " \t\r\n"), indent = 0, breaks = 0;
    bool joins = false;

    for (size_t i = 1; i < head_len; i++)
        if (isdigit((unsigned char)head[i]))
            indent = column + (size_t)(head[i] - '0');
    while ((ps->p += strcspn(ps->p, "\n")) < ps->end && *ps->p == '\n') {
        size_t spaces = strspn(++ps->p, " "), len = strcspn(ps->p, "\r\n");
        bool folds;

        breaks++;
        if (spaces == len)
            continue;
        if (spaces <= column || spaces < indent)
            break;
        indent = indent ?: spaces;
        folds = *head == '>' && spaces == indent;
        if (joins && folds && breaks == 1)
            buf_puts(&text, " ");
        for (breaks -= text.len == 0 || (joins && folds); breaks > 0; breaks--)
            buf_puts(&text, "\n");
        buf_append(&text, ps->p + indent, len - indent);
        joins = folds;
    }
    if (memchr(head, '+', head_len) == NULL)
        breaks = breaks > 0 && text.len > 0 && !memchr(head, '-', head_len);
    for (; breaks > 0; breaks--)
        buf_puts(&text, "\n");
    *ret = (struct tree){.kind = TREE_STRING, .count = (uint32_t)text.len};
    ret->text = parse_text(ps, buf_text(&text), text.len);
    return PARSED;
}

static enum parsed yaml_block(struct parse *ps, size_t column, struct tree *ret,
                              int depth);

/* Behind "- " or "name:", which begins in 'column'; ends at a line's start. */
static enum parsed
yaml_value(struct parse *ps, size_t column, bool item, struct tree *ret,
           int depth)
{
    const char *from = ps->p;
    const size_t outer = depth > 0 ? column : SIZE_MAX;
    enum parsed status = PARSED;
    size_t len, next;
    struct tree name;

    ps->p += strspn(ps->p, " ");
    column += item ? 1 + (size_t)(ps->p - from) : 0;
    len = strcspn(ps->p, "\r\n");
    *ret = (struct tree){.kind = TREE_NIL};
    if (len == 0 || *ps->p == '#') {
        next = yaml_line(ps);
        if (next == SIZE_MAX || next < column ||
            (next == column && (item || !yaml_is_item(ps->p + next))))
            return PARSED;
        ps->p += next;
        return yaml_block(ps, next, ret, depth);
    }
    if (item && (yaml_is_item(ps->p) || printed_name(ps->p, &name) != NULL))
        return yaml_block(ps, column, ret, depth);
    if (depth > 0 && strchr("&*", *ps->p) != NULL && is_name(ps->p[1]))
        return parse_fail(ps, "anchors and aliases are not supported");
    if (depth > 0 && (*ps->p == '|' || *ps->p == '>') &&
        ps->p + 1 + strspn(ps->p + 1, "+-123456789") == yaml_text_end(ps->p))
        return yaml_text_block(ps, outer, ret);
    if (*ps->p == '"' || *ps->p == '\'')
        status = printed_string(ps, *ps->p == '"', ret);
    else if (*ps->p == '{' || *ps->p == '[')
        status = printed_any(ps, ret, depth);
    else
        *ret = yaml_plain(ps, outer);
    if (status == PARSED)
        ps->p += strcspn(ps->p, "\n");
    ps->p += status == PARSED && ps->p < ps->end;
    return status;
}

/* Behind "history:". If records follow, moves to the line of the first, so that
 * they are read one by one. */
static bool
yaml_enter_records(struct parse *ps)
{
    const char *from = ps->p, *line;
    uint32_t base = ps->stack_count;
    struct tree first;
    size_t column;
    bool found;

    if (yaml_text_end(from) != from)
        return false;
    ps->p += strcspn(ps->p, "\n");
    column = yaml_line(ps);
    line = ps->p;
    found = column != SIZE_MAX && yaml_is_item(line + column);
    if (found) {
        ps->p += column + 1;
        found = yaml_value(ps, column, true, &first, 1) == PARSED &&
                printed_is_record(&first);
    }
    ps->stack_count = base;
    ps->p = found ? line : from;
    return found;
}

/* Items or fields that all begin in 'column', where 'p' stands. */
static enum parsed
yaml_block(struct parse *ps, size_t column, struct tree *ret, int depth)
{
    const bool item = yaml_is_item(ps->p);
    uint32_t base = ps->stack_count;
    struct tree name, value;

    if (depth >= TREE_DEPTH_MAX)
        return parse_fail(ps, "nested too deeply");
    for (;;) {
        const char *behind = item ? ps->p + 1 : printed_name(ps->p, &name);
        enum parsed status;
        size_t next;

        if (behind == NULL)
            return parse_fail(ps, "expected 'name: value'");
        if (!item) {
            name.text = parse_text(ps, name.text, name.count);
            parse_push(ps, &name);
        }
        ps->p = behind;
        if (depth == 0 && !item && parse_names_records(name.text) &&
            yaml_enter_records(ps)) {
            ps->stack_count = base;
            *ret = (struct tree){.kind = TREE_NIL};
            return PARSED;
        }
        status = yaml_value(ps, column, item, &value, depth + 1);
        if (status != PARSED)
            return status;
        parse_push(ps, &value);
        next = yaml_line(ps);
        if (next != SIZE_MAX && next > column && yaml_is_field(ps->p + next))
            return parse_fail(ps, "this field is indented wrongly");
        if (next != column || yaml_is_item(ps->p + column) != item ||
            strncmp(ps->p, "---", 3) == 0 || strncmp(ps->p, "...", 3) == 0)
            break;
        ps->p += column;
    }
    if (ps->p >= ps->end && !ps->complete)
        return PARSED_MORE;
    return parse_close(ps, item ? TREE_LIST : TREE_MAP, base, ret);
}

/* ---- records ---- */

/* ['invoke', 0, 'write', 1], or the process first. */
static bool
printed_tuple(struct parse *ps, struct tree *t)
{
    static const char *const names[] = {"type", "process", "f", "value"};
    uint32_t base = ps->stack_count, first;
    enum record_type type;

    if (t->kind != TREE_LIST || t->count < 3 || t->count > 4)
        return false;
    for (first = 0; first < 2; first++)
        if (t->items[first].kind == TREE_STRING &&
            record_type_parse(t->items[first].text, &type) &&
            t->items[1 - first].kind == TREE_INT)
            break;
    if (first == 2)
        return false;
    for (uint32_t i = 0; i < t->count; i++) {
        struct tree name = {.kind = TREE_STRING};

        name.text = names[i < 2 ? i ^ first : i];
        name.count = (uint32_t)strlen(name.text);
        parse_push(ps, &name);
        parse_push(ps, &t->items[i]);
    }
    return parse_close(ps, TREE_MAP, base, t) == PARSED;
}

/* Whether only records are in the bracket: it is passed over. */
static bool
printed_is_outer(const char *p)
{
    if (*p != '[' && *p != '(')
        return false;
    p += 1 + strspn(p + 1, " \r\n\t&");
    while (is_name(*p))
        p++;
    return printed_closing(p[*p == ' ']) != '\0';
}

/* An item of a list of YAML, or a document; false: none begins here. */
static bool
printed_yaml(struct parse *ps, const char **ret_start, struct tree *ret,
             enum parsed *ret_status)
{
    size_t column = yaml_line(ps);

    if (column == SIZE_MAX)
        return false;
    *ret_start = ps->p;
    if (yaml_is_item(ps->p + column)) {
        ps->p += column + 1;
        *ret_status = yaml_value(ps, column, true, ret, 0);
        return true;
    }
    if (strncmp(ps->p, "---", 3) != 0)
        return false;
    ps->p += 3 + strspn(ps->p + 3, " ");
    if (*ps->p == '!') /* a tag */
        ps->p += strcspn(ps->p, " \n");
    ps->p += strspn(ps->p, " ");
    if (*ps->p == '{' || *ps->p == '[')
        return false;
    ps->p += strcspn(ps->p, "\n");
    column = yaml_line(ps);
    *ret = (struct tree){.kind = TREE_NIL};
    *ret_status = PARSED;
    if (column != SIZE_MAX && yaml_is_field(ps->p + column)) {
        ps->p += column;
        *ret_status = yaml_block(ps, column, ret, 0);
    }
    return true;
}

static bool
holds_records(const struct tree *t, bool named, bool top)
{
    if (t->kind == TREE_LIST && t->count > 0 && named &&
        printed_is_record(&t->items[0]))
        return true;
    for (uint32_t i = 0; t->kind == TREE_LIST && i < t->count; i++)
        if (holds_records(&t->items[i], named, false))
            return true;
    for (uint32_t i = 0; t->kind == TREE_MAP && i < t->count; i++) {
        const struct tree *key = &t->items[2 * i];

        if (holds_records(
                key + 1,
                top || (tree_is_text(key) && parse_names_records(key->text)),
                false))
            return true;
    }
    return false;
}

bool
parse_hides_records(const struct tree *t)
{
    return holds_records(t, true, true) && !printed_is_record(t);
}

/* The next value that is no YAML. */
static enum parsed
printed_other(struct parse *ps, const char **ret_start, struct tree *ret)
{
    struct tree name;

    *ret = (struct tree){.kind = TREE_NIL};
    while (ps->p < ps->end &&
           (strchr(" \t\r\n,;])}", *ps->p) != NULL || printed_is_outer(ps->p)))
        if (*ps->p++ == '\n')
            return PARSED; /* the next line may be YAML */
    if (ps->p >= ps->end)
        return ps->complete ? PARSED_END : PARSED_MORE;
    *ret_start = ps->p;
    return printed_name(ps->p, &name) != NULL ? printed_group(ps, ret, '\n', 0)
                                              : printed_any(ps, ret, 0);
}

static enum parsed
printed_next(struct parse *ps, const char **ret_start, struct tree *ret)
{
    enum parsed status;

    for (;;) {
        if (printed_yaml(ps, ret_start, ret, &status)) {
            /* The line that ended it, or was refused, may be cut. */
            if (!ps->complete &&
                memchr(ps->p, '\n', (size_t)(ps->end - ps->p)) == NULL)
                return PARSED_MORE;
        } else {
            status = printed_other(ps, ret_start, ret);
        }
        if (status != PARSED || ret->kind == TREE_MAP || printed_tuple(ps, ret))
            return status;
        if (parse_hides_records(ret)) {
            ps->p = *ret_start;
            return parse_fail(ps, PARSE_HIDDEN_RECORDS);
        }
    }
}

enum parsed
printed_value(struct parse *ps, const char **ret_start, struct tree *ret)
{
    enum parsed status = printed_next(ps, ret_start, ret);

    if (status == PARSED &&
        !utf8_valid(*ret_start, (size_t)(ps->p - *ret_start)))
        return parse_fail(ps, "text that is not UTF-8");
    return status;
}

enum parsed
printed_first(struct parse *ps, const char **ret_start, struct tree *ret)
{
    const char *from = ps->p;
    size_t len = (size_t)(ps->end - from);

    if (len < YAML_FIRST_BYTES && !ps->complete)
        return PARSED_MORE;
    len = len < YAML_FIRST_BYTES ? len : YAML_FIRST_BYTES;
    if (bytes_contain(from, len, "\n---") && yaml_line(ps) == 0 &&
        yaml_is_field(ps->p)) {
        *ret_start = ps->p;
        if (yaml_block(ps, 0, ret, 0) == PARSED && printed_is_record(ret) &&
            (strncmp(ps->p, "---", 3) == 0 || strncmp(ps->p, "...", 3) == 0) &&
            utf8_valid(from, (size_t)(ps->p - from)))
            return PARSED;
    }
    ps->p = from;
    ps->stack_count = 0;
    return printed_value(ps, ret_start, ret);
}

/* The first record of the text; false: there is none. */
static bool
printed_look(const char *bytes, size_t len, bool *ret_timed)
{
    const char *start = bytes;
    struct parse ps;
    struct tree map;
    bool known = false;

    parse_init(&ps);
    parse_begin(&ps, bytes, len, true);
    while (!known && (ps.p == bytes ? printed_first : printed_value)(
                         &ps, &start, &map) == PARSED) {
        *ret_timed = is_operation(&map);
        known = printed_is_record(&map);
    }
    parse_release(&ps);
    return known;
}

static unsigned
printed_sniff(const char *bytes, size_t len, const char *path)
{
    bool timed;

    (void)path;
    /* Read as op maps, our own JSONL would lose its values and be valid. */
    if (bytes_contain(bytes, len, "\"ordeal-history\""))
        return 0;
    return printed_look(bytes, len, &timed) ? 20 : 0;
}

static int
printed_read(struct input *in, struct record_file *ret, record_sink *sink,
             void *arg, struct error *err)
{
    return records_read(in, SYNTAX_PRINTED, printed_look, ret, sink, arg, err);
}

const struct format_ops format_printed = {
    .name = "printed",
    .description = "structures as programs print them: Go, Rust, Python, Java, "
                   "logfmt",
    .sniff = printed_sniff,
    .read = printed_read,
};
