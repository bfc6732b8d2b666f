/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Operations as Jepsen and Maelstrom print them, one a line: history.txt,
 * jepsen.log, what a terminal showed, and Porcupine's etcd logs.
 *
 *   0	:invoke	:cas	[1 2]
 *   INFO  jepsen.util - 0	:info	:cas	[1 2]	:timed-out
 *   2026-01-02 03:04:05,001{GMT}	INFO	[jepsen worker 0] jepsen.util: 0
 * ...
 *
 * Log lines begin in many ways.  So an operation is where a process, a type and
 * a function follow each other, with tabs or spaces between them, and what
 * stands before them is passed over, as are lines without such three words.  In
 * the place of the value of what did not succeed a keyword (:timed-out) is an
 * error.
 */
#include "config.h"

#include <string.h>

#include "analyzer/formats/formats.h"

static const char log_form[] = "expected 'PROCESS :TYPE :F VALUE'";

/* What Jepsen logs before its first operation may be longer than a look. */
static bool
log_begins(const char *bytes, size_t len)
{
    return bytes_contain(bytes, len, "jepsen") &&
           (bytes_contain(bytes, len, "INFO\t[") ||
            bytes_contain(bytes, len, "INFO [") ||
            bytes_contain(bytes, len, "INFO  jepsen."));
}

static bool
is_space(char c)
{
    return c == ' ' || c == '\t';
}

/* Whether a type stands at 'p': a colon, and its name. */
static bool
is_type(const char *p)
{
    static const char *const types[] = {":invoke", ":ok", ":fail", ":info"};

    for (unsigned i = 0; i < ARRAY_LEN(types); i++) {
        size_t len = strlen(types[i]);

        if (strncmp(p, types[i], len) == 0 &&
            (is_space(p[len]) || p[len] == '\0'))
            return true;
    }
    return false;
}

/* Where the process stands whose type and function follow; NULL: nowhere. */
static char *
log_operation(char *line)
{
    for (char *p = line; (p = strchr(p, ':')) != NULL; p++) {
        char *before = p;

        if (p == line || !is_space(p[-1]) || !is_type(p))
            continue;
        while (before > line && is_space(before[-1]))
            before--;
        while (before > line && !is_space(before[-1]))
            before--;
        /* ":type :ok" is a part of an op map. */
        if ((*before >= '0' && *before <= '9') ||
            (*before == ':' && strncmp(before, ":type", 5) != 0))
            return before;
    }
    return NULL;
}

/* A number and a keyword where an operation would begin: one that is broken. */
static bool
log_is_broken(const char *line)
{
    static const char *const loggers[] = {"jepsen.util", "jepsen.print"};
    const char *said = line;

    for (unsigned i = 0; i < ARRAY_LEN(loggers); i++)
        if (strstr(line, loggers[i]) != NULL)
            said = strstr(line, loggers[i]) + strlen(loggers[i]);
    said += strspn(said, ":- \t");
    if (*said < '0' || *said > '9')
        return false;
    said += strcspn(said, " \t");
    return said[strspn(said, " \t")] == ':';
}

static unsigned
porcupine_etcd_sniff(const char *bytes, size_t len, const char *path)
{
    const char *end, *slash = strrchr(path, '/');
    unsigned sure = 0;

    if (len > 0 && strchr("{[(#", *bytes) == NULL)
        for (const char *p = bytes; p < bytes + len && sure == 0; p = end + 1) {
            char line[512];
            size_t n;

            end = memchr(p, '\n', (size_t)(bytes + len - p));
            end = end == NULL ? bytes + len : end;
            n = (size_t)(end - p) < sizeof(line) ? (size_t)(end - p)
                                                 : sizeof(line) - 1;
            memcpy(line, p, n);
            line[n] = '\0';
            sure = log_operation(line) != NULL ? 85 : 0;
        }
    if (sure == 0 && log_begins(bytes, len))
        sure = 50;
    return sure == 0 && slash != NULL && strcmp(slash, "/jepsen.log") == 0
               ? 10
               : sure;
}

/* Behind the value, or in its place.  What is no EDN is the text itself. */
static const struct tree *
log_error(struct parse *ps, struct tree *value, enum record_type type)
{
    struct tree *error = parse_alloc(ps, sizeof(*error));
    const char *rest = ps->p;
    enum parsed status = edn_value(ps, error);

    edn_space(ps);
    if (status == PARSED && ps->p == ps->end)
        return error;
    if (status != PARSED_END) {
        *error = (struct tree){.kind = TREE_STRING};
        rest += strspn(rest, " \t");
        error->count = (uint32_t)(ps->end - rest);
        error->text = rest;
        return error;
    }
    if (value->kind != TREE_KEYWORD || type == RECORD_INVOKE ||
        type == RECORD_OK)
        return NULL;
    *error = *value;
    *value = (struct tree){0};
    return error;
}

/* False: no event of a client, or 'what' is set. */
static bool
log_line(char *line, struct parse *ps, struct tree *value, struct record *r,
         const char **what)
{
    char *words[4], *operation = log_operation(line);
    unsigned n;

    if (operation == NULL) {
        if (log_is_broken(line))
            *what = log_form;
        return false;
    }
    n = split_words(operation, words, 4);
    if (*words[0] == ':')
        return false; /* :nemesis */
    if (n < 3 || !parse_integer(words[0], strlen(words[0]), &r->process) ||
        !record_type_parse(words[1], &r->type)) {
        *what = log_form;
        return false;
    }
    r->function = record_function(words[2]);
    *value = (struct tree){0};
    if (n < 4)
        return true;
    parse_begin(ps, words[3], strlen(words[3]), true);
    if (edn_value(ps, value) != PARSED) {
        *what = ps->what;
        return false;
    }
    r->error = log_error(ps, value, r->type);
    return true;
}

static int
porcupine_etcd_read(struct input *in, struct record_file *ret,
                    record_sink *sink, void *arg, struct error *err)
{
    struct parse ps;
    struct tree value;
    uint64_t number;
    size_t len;
    char *line;
    int status;

    parse_init(&ps);
    while ((status = text_line(in, &line, &len, &number, err)) > 0) {
        struct record r = {.value = &value,
                           .position = RECORD_POSITION_NONE,
                           .time_ns = -1,
                           .line = number};
        const char *what = NULL;

        if (!log_line(line, &ps, &value, &r, &what)) {
            /* Jepsen's own logger writes no broken operation. */
            if (what == log_form && strstr(line, "jepsen.util - ") == NULL) {
                unjudged_doubt(&ret->unjudged, DOUBT_HISTORY, number,
                               "the line was skipped; %s", what);
                continue;
            }
            if (what == NULL)
                continue;
            status = input_error(in, number, err, "%s", what);
            break;
        }
        status = sink(arg, &r, err);
        if (status < 0)
            break;
    }
    parse_release(&ps);
    return status;
}

const struct format_ops format_porcupine_etcd = {
    .name = "porcupine-etcd",
    .description = "Jepsen's text: history.txt, jepsen.log, console output, "
                   "Porcupine's etcd logs",
    .sniff = porcupine_etcd_sniff,
    .read = porcupine_etcd_read,
};
