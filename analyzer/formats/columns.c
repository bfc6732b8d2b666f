/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Operations in columns, between tabs, commas, semicolons, spaces or the lines
 * that psql, mysql and Markdown draw.  The first line names them, or they are
 * those of one of these:
 *
 *   invoke	3	cas	1 2
 *   3 invoke cas 1 2
 *
 * A line is the map of its names and cells, and means what that map would mean
 * in JSON: an event, or an operation with the times of its call and return.
 */
#include "config.h"

#include <string.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/names.h"

/* The last cell is the rest of the line. */
static unsigned
columns_split(char *line, char separator, char **cells, unsigned cap)
{
    unsigned n = 0, depth = 0;
    bool quoted = false;

    if (separator == ' ')
        return split_words(line, cells, cap);
    for (cells[n++] = line; *line != '\0' && n < cap; line++) {
        quoted ^= *line == '"';
        depth += !quoted && strchr("[{(", *line) != NULL;
        depth -= !quoted && depth > 0 && strchr("]})", *line) != NULL;
        if (*line == separator && !quoted && depth == 0) {
            *line = '\0';
            cells[n++] = line + 1;
        }
    }
    return n;
}

/* "a ""b""" as spreadsheets write it. */
static void
cell_unquote(char *text)
{
    size_t len = strlen(text), to = 0;

    if (len < 2 || text[0] != '"' || text[len - 1] != '"')
        return;
    for (size_t from = 1; from + 1 < len; from++) {
        text[to++] = text[from];
        from += text[from] == '"' && text[from + 1] == '"';
    }
    text[to] = '\0';
}

/* Without the blanks and quotes around it. */
static char *
cell_trim(char *text)
{
    size_t len;

    text += strspn(text, " \t");
    for (len = strlen(text); len > 0 && strchr(" \t", text[len - 1]); len--)
        text[len - 1] = '\0';
    cell_unquote(text);
    return text;
}

/* JSON, or EDN: one value, or several, a list.  Else it is the text itself. */
static struct tree
cell_tree(struct parse *ps, char *text)
{
    uint32_t base = ps->stack_count;
    struct tree t = {.kind = TREE_NIL};
    enum parsed status;

    text = cell_trim(text);
    ps->p = text;
    ps->end = text + strlen(text);
    status = json_value(ps, &t);
    json_space(ps);
    if (status == PARSED && ps->p == ps->end)
        return t;
    ps->stack_count = base;
    ps->p = text;
    while ((status = edn_value(ps, &t)) == PARSED)
        parse_push(ps, &t);
    if (status != PARSED_END) {
        ps->stack_count = base;
        t = (struct tree){.kind = TREE_STRING, .text = text};
        t.count = (uint32_t)strlen(text);
    } else if (ps->stack_count - base > 1) {
        parse_close(ps, TREE_LIST, base, &t);
    }
    ps->stack_count = base;
    if (t.kind == TREE_KEYWORD)
        t.kind = names_have("null none", t.text) ? TREE_NIL : TREE_STRING;
    return t;
}

/* Without the lines that mysql and Markdown draw around a table. */
static char *
columns_inside(char *line)
{
    size_t len = strlen(line);

    if (*line != '|')
        return line;
    while (len > 1 && line[len - 1] == ' ')
        len--;
    if (len > 1 && line[len - 1] == '|')
        line[len - 1] = '\0';
    return line + 1;
}

/* Finds the names; false: the line is there for them alone, or stands above
 * them. */
static bool
columns_begin(struct columns *c, const char *line)
{
    static const char *const usual[] = {"type process f value",
                                        "process type f value"};
    char copy[COLUMNS_HEADER_SIZE], *cells[COLUMNS_MAX];
    const char *separator = strpbrk(line, "\t,;|");
    enum record_type type;
    unsigned count;
    bool known = false;

    c->separator = separator != NULL ? *separator : ' ';
    snprintf(copy, sizeof(copy), "%s", line);
    count = columns_split(copy, c->separator, cells, COLUMNS_MAX);
    for (unsigned i = 0; i < 2 && i + 2 < count; i++)
        if (record_type_parse(cell_trim(cells[i]), &type)) {
            snprintf(c->header, sizeof(c->header), "%s", usual[i]);
            c->count = split_words(c->header, c->names, COLUMNS_MAX);
            c->fewest = 3;
            return true;
        }
    snprintf(c->header, sizeof(c->header), "%s", line);
    count = columns_split(c->header, c->separator, c->names, COLUMNS_MAX);
    for (unsigned i = 0; i < count; i++) {
        c->names[i] = cell_trim(cell_trim(c->names[i])); /* in quotes, too */
        known |=
            names_have("type event f function op operation value", c->names[i]);
    }
    c->fewest = c->count = known && count > 2 ? count : 0;
    return false;
}

static enum parsed
columns_line(struct columns *c, struct parse *ps, char *line, struct tree *ret)
{
    char *cells[COLUMNS_MAX];
    struct tree key = {.kind = TREE_STRING}, cell;
    unsigned n;

    if (c->separator == '|' && strchr(line, '|') == NULL)
        return PARSED_END; /* "(3 rows)" */
    line = columns_inside(line);
    if (line[strspn(line, " \t,;|`=-+:")] == '\0' ||
        (*line == '#' && (c->count == 0 || !strchr(line, c->separator))) ||
        (c->count == 0 && !columns_begin(c, line)))
        return PARSED_END;
    parse_begin(ps, line, 0, true);
    n = columns_split(line, c->separator, cells, c->count);
    if (n < c->fewest)
        return parse_fail(ps,
                          "the line has fewer cells than there are columns");
    for (unsigned i = 0; i < n; i++) {
        key.text = c->names[i];
        key.count = (uint32_t)strlen(key.text);
        parse_push(ps, &key);
        cell = cell_tree(ps, cells[i]);
        if (c->verbatim != NULL &&
            (cell.kind == TREE_INT || cell.kind == TREE_REAL) &&
            names_alike(c->verbatim, key.text)) {
            cell =
                (struct tree){.kind = TREE_STRING, .text = cell_trim(cells[i])};
            cell.count = (uint32_t)strlen(cell.text);
        }
        parse_push(ps, &cell);
    }
    return parse_close(ps, TREE_MAP, 0, ret);
}

int
columns_next(struct parse_stream *s, struct tree *ret, struct error *err)
{
    size_t len;
    char *line;
    int status;

    while ((status = text_line(s->in, &line, &len, &s->line, err)) > 0)
        switch (columns_line(&s->columns, &s->parse, line, ret)) {
        case PARSED:
            return 1;
        case PARSED_END:
            continue;
        default:
            return input_error(s->in, s->line, err, "%s", s->parse.what);
        }
    return status;
}

/* Of the first line that is a map; false: none is an event or an operation. */
static bool
columns_look(const char *bytes, size_t len, bool *ret_timed)
{
    struct columns c = {.count = 0};
    char line[COLUMNS_HEADER_SIZE];
    const char *end, *last = bytes + len;
    struct parse ps;
    struct tree map = {.kind = TREE_NIL};
    bool known;

    parse_init(&ps);
    for (; bytes < last && map.kind == TREE_NIL; bytes = end + 1) {
        end = memchr(bytes, '\n', (size_t)(last - bytes));
        end = end == NULL ? last : end;
        snprintf(line, sizeof(line), "%.*s", (int)(end - bytes), bytes);
        line[strcspn(line, "\r")] = '\0';
        if (columns_line(&c, &ps, line, &map) == PARSED_ERROR)
            break;
    }
    *ret_timed = is_operation(&map);
    known = *ret_timed || op_map_sure(&map) > 0;
    parse_release(&ps);
    return known;
}

static unsigned
register_tsv_sniff(const char *bytes, size_t len, const char *path)
{
    bool timed;

    (void)path;
    return strchr("{[(", *bytes) == NULL && columns_look(bytes, len, &timed)
               ? 60
               : 0;
}

static int
register_tsv_read(struct input *in, struct record_file *ret, record_sink *sink,
                  void *arg, struct error *err)
{
    return records_read(in, SYNTAX_COLUMNS, columns_look, ret, sink, arg, err);
}

const struct format_ops format_register_tsv = {
    .name = "register-tsv",
    .description = "operations in columns: CSV, TSV, words",
    .sniff = register_tsv_sniff,
    .read = register_tsv_read,
    .model = "cas-register",
};
