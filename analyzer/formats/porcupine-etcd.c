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
 * error.  With --logging-json each line is an object whose message is such
 * text.
 */
#include "config.h"

#include <string.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/jepsen-run.h"
#include "base/buf.h"
#include "base/cleanup.h"

static const char log_form[] = "expected 'PROCESS :TYPE :F VALUE'";

/* What Jepsen logs before its first operation may be longer than a look. */
static bool
log_begins(const char *bytes, size_t len)
{
    return bytes_contain(bytes, len, "jepsen") &&
           (bytes_contain(bytes, len, "INFO\t[") ||
            bytes_contain(bytes, len, "INFO [") ||
            bytes_contain(bytes, len, "INFO  jepsen.") ||
            bytes_contain(bytes, len, "\"logger_name\""));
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

struct log {
    struct input *in;
    struct record_file *file;
    struct parse parse;
    struct buf text; /* the line, if it had to be converted */
    struct buf head; /* the lines before the first operation */
    bool begun;      /* an operation has come */
    bool maelstrom, settled;
};

/* Java logs in the host's code page.  Each byte of such a line becomes one
 * character, so that different values stay different. */
static void
log_from_latin1(struct log *l, char **line, size_t *len)
{
    buf_reset(&l->text);
    for (size_t i = 0; i < *len; i++) {
        char bytes[4];

        buf_append(&l->text, bytes, utf8_put((unsigned char)(*line)[i], bytes));
    }
    *line = l->text.data;
    *len = l->text.len;
}

/* Replaces a line of --logging-json by "LOGGER: MESSAGE". */
static void
log_from_json(struct log *l, char **line, size_t len)
{
    const struct tree *logger, *message;
    CLEANUP_FREE char *text = NULL;
    struct tree entry;

    parse_begin(&l->parse, *line, len, true);
    if (json_value(&l->parse, &entry) != PARSED)
        return;
    logger = tree_get(&entry, "logger_name");
    message = tree_get(&entry, "message");
    if (logger == NULL || message == NULL || !tree_is_text(logger) ||
        !tree_is_text(message))
        return;
    text = xasprintf("%s: %s", logger->text, message->text);
    buf_reset(&l->text);
    buf_puts(&l->text, text);
    *line = l->text.data;
}

/* As input_line, in UTF-8 and as the text log would have it. */
static int
log_next(struct log *l, char **ret, uint64_t *ret_number, struct error *err)
{
    size_t len;
    int status = input_line(l->in, ret, &len, ret_number, err);

    if (status <= 0)
        return status;
    if (memchr(*ret, '\0', len) != NULL)
        return input_error(l->in, *ret_number, err, "not UTF-8 text");
    if (!utf8_valid(*ret, len))
        log_from_latin1(l, ret, &len);
    if (**ret == '{')
        log_from_json(l, ret, len);
    if (!l->begun && l->head.len < RUN_SETTINGS_LOG_BYTES)
        buf_printf(&l->head, "%s\n", *ret);
    if (*ret == l->text.data)
        (*ret)[strcspn(*ret, "\n")] = '\0';
    return 1;
}

/* Text has no :final?.  Maelstrom logs that it waits before its final reads. */
static void
log_other(struct log *l, const char *line)
{
    l->maelstrom |= strstr(line, "maelstrom.") != NULL;
    l->settled |= l->begun && l->maelstrom &&
                  strstr(line, "Waiting for recovery") != NULL;
}

static int
log_deliver(struct log *l, char *line, uint64_t number, record_sink *sink,
            void *arg, struct error *err)
{
    struct tree value;
    struct record r = {.value = &value,
                       .final = l->settled,
                       .position = RECORD_POSITION_NONE,
                       .time_ns = -1,
                       .line = number};
    const char *what = NULL;

    if (log_line(line, &l->parse, &value, &r, &what)) {
        if (!l->begun)
            run_settings_from_log(&l->file->run, buf_text(&l->head));
        l->begun = true;
        r.final &= r.type == RECORD_INVOKE;
        return sink(arg, &r, err);
    }
    /* Jepsen's own logger writes no broken operation. */
    if (what == log_form && strstr(line, "jepsen.util - ") == NULL)
        unjudged_doubt(&l->file->unjudged, DOUBT_HISTORY, number,
                       "the line was skipped; %s", what);
    else if (what != NULL)
        return input_error(l->in, number, err, "%s", what);
    log_other(l, line);
    return 0;
}

static int
porcupine_etcd_read(struct input *in, struct record_file *ret,
                    record_sink *sink, void *arg, struct error *err)
{
    struct log l = {.in = in, .file = ret};
    uint64_t number;
    char *line;
    int status;

    parse_init(&l.parse);
    buf_init(&l.text, 2 * INPUT_WINDOW_MAX);
    buf_init(&l.head, 2 * RUN_SETTINGS_LOG_BYTES);
    while ((status = log_next(&l, &line, &number, err)) > 0 &&
           (status = log_deliver(&l, line, number, sink, arg, err)) == 0)
        continue;
    if (!l.begun)
        run_settings_from_log(&ret->run, buf_text(&l.head));
    buf_release(&l.text);
    buf_release(&l.head);
    parse_release(&l.parse);
    return status;
}

const struct format_ops format_porcupine_etcd = {
    .name = "porcupine-etcd",
    .description = "Jepsen's text: history.txt, jepsen.log, console output, "
                   "Porcupine's etcd logs",
    .sniff = porcupine_etcd_sniff,
    .read = porcupine_etcd_read,
};
