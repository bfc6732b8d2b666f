/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The exceptions of Python, Java and Node.js. One that ended its thread or its
 * process is a finding, and so is an AssertionError. Any other is a suspect. A
 * fault can cause an exception, unless only bugs raise its class.
 */
#include "config.h"

#include <ctype.h>
#include <fnmatch.h>

#include "base/cleanup.h"
#include "deployment/logs/syntax.h"

#define EXCEPTION_STRAY_MAX 8
#define EXCEPTION_NAME                                                         \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.$<>"

/* clang-format off */
static const char *const exception_bugs[] = {
    "AttributeError", "IndexError", "InvalidStateError", "KeyError",
    "NameError", "NotImplementedError", "OverflowError", "RangeError",
    "RecursionError", "ReferenceError",
    "StopIteration", "SystemError", "TypeError", "UnboundLocalError",
    "ZeroDivisionError",
    "ArithmeticException", "ArrayIndexOutOfBoundsException",
    "ClassCastException", "ConcurrentModificationException",
    "IndexOutOfBoundsException", "NegativeArraySizeException",
    "NullPointerException", "StackOverflowError",
    "StringIndexOutOfBoundsException", NULL};
/* clang-format on */

/* 'text' is "package.Class: message". */
static bool
exception_is(const char *text, const char *const classes[])
{
    size_t end = strspn(text, EXCEPTION_NAME), start = end;

    while (start > 0 && text[start - 1] != '.')
        start--;
    for (; *classes != NULL; classes++)
        if (strlen(*classes) == end - start &&
            log_starts(text + start, *classes))
            return true;
    return false;
}

/* Whether the line before a stack says that a thread, a task or a worker has
 * ended. Frameworks also call an exception uncaught when they answer with 500.
 */
static bool
exception_ended_thread(const char *header)
{
    static const char *const ends[] = {"Exception in thread ",
                                       "Exception ignored in thread ",
                                       "Exception in worker process",
                                       "exception was never retrieved",
                                       " from thread",
                                       NULL};

    return log_find_any(header, ends) != NULL ||
           fnmatch("Process *-[0-9]*:", header, 0) == 0 ||
           fnmatch("*un@(caught|handled)*@(in|on) thread*", header,
                   FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static void
exception_end(struct log_draft *d)
{
    struct log_report *r = &d->report;
    bool asserts = exception_is(r->text, LOG_WORDS("AssertionError"));
    bool ended_thread = exception_ended_thread(r->quote[0]);

    r->kind = asserts ? "assertion" : "exception";
    /* Node.js wraps the errors of fetch() in a TypeError. */
    r->serious = exception_is(r->text, exception_bugs) && !d->caused;
    r->excusable = !r->serious && !asserts;
    r->uncaught = ended_thread || d->top_level;
    r->ends_process = r->uncaught && !ended_thread && !asserts;
    /* An unfinished report is that of a process that was killed meanwhile. */
    r->finding = !d->unfinished && (r->uncaught || asserts);
    r->suspect = !d->unfinished;
}

/* ---- Python ---- */

#define PYTHON_TRACEBACK "Traceback (most recent call last):"
#define PYTHON_GROUP "  + Exception Group "

static bool
python_begin(struct log_draft *d, const char *line)
{
    const char *at = strstr(line, PYTHON_TRACEBACK);

    if (at == NULL || strcmp(at, PYTHON_TRACEBACK) != 0)
        return false;
    /* With a prefix, the line is its own header. */
    d->context = (at == line || log_starts(line, PYTHON_GROUP)) &&
                 log_before(d, 0)[0] != '\0';
    d->unfinished = true;
    log_copy(d->report.text, PYTHON_TRACEBACK);
    return true;
}

/* 'File "/opt/server.py", line 7, in apply' */
static void
python_take_frame(struct log_draft *d, const char *line)
{
    char path[200], function[100];
    const char *file;
    int number;

    if (sscanf(line, "File \"%199[^\"]\", line %9d, in %99s", path, &number,
               function) != 3)
        return;
    d->top_level |= !d->in_stack && strcmp(function, "<module>") == 0;
    d->in_stack = true;
    file = strrchr(path, '/');
    if (d->report.frame[0] == '\0' || strstr(path, "/lib/python") == NULL ||
        strstr(path, "-packages/") != NULL)
        snprintf(d->report.frame, LOG_SCAN_LINE_MAX, "%s (%s:%d)", function,
                 file == NULL ? path : file + 1, number);
}

/* "KeyError: 7", but not "INFO: ready" of another thread. */
static bool
python_is_exception(const char *line)
{
    size_t len = strspn(line, EXCEPTION_NAME);

    return (line[len] == '\0' || line[len] == ':') &&
           !isdigit((unsigned char)line[0]) &&
           strcspn(line, "abcdefghijklmnopqrstuvwxyz") < len;
}

static bool
python_next(struct log_draft *d, const char *line)
{
    static const char *const chains[] = {"During handling of the above",
                                         "The above exception was the", NULL};
    /* An exception group draws a box around each of its members. */
    bool boxed = line[0] == ' ' && log_trim(line)[0] != '\0' &&
                 strchr("|+", log_trim(line)[0]) != NULL;
    bool member = boxed && log_trim(line)[0] == '|';

    if (boxed)
        line = log_trim(line) + 1 + (log_trim(line)[1] == ' ');
    if (strstr(line, PYTHON_TRACEBACK) != NULL) {
        if (!d->chained && !member)
            return false;
        d->chained = false;
        d->unfinished = true;
    } else if (line[0] == ' ' || line[0] == '\t' || line[0] == '\0') {
        if (d->unfinished)
            python_take_frame(d, log_trim(line));
    } else if (log_starts_any(line, chains)) {
        d->chained = d->unfinished = true;
    } else if (d->unfinished && !d->chained && python_is_exception(line)) {
        d->unfinished = false;
        log_copy(d->report.text, line);
    } else {
        return boxed || (d->unfinished && d->stray++ < EXCEPTION_STRAY_MAX &&
                         !log_begins_panic(line));
    }
    return true;
}

/* A logger puts its level before a traceback, and the interpreter does not. */
static void
python_end(struct log_draft *d)
{
    d->top_level &= d->record_level == LOG_LEVEL_NONE &&
                    log_level_of(d->report.quote[0]) < LOG_LEVEL_WARNING;
    exception_end(d);
}

const struct log_syntax log_syntax_python = {
    .cues = {LOG_WORDS(PYTHON_TRACEBACK)},
    .begin = python_begin,
    .next = python_next,
    .end = python_end,
    .innermost_last = true};

/* ---- Node.js ---- */

/* "    at apply (/opt/app.js:7:15)" */
static bool
node_is_frame(const char *line)
{
    return fnmatch("    at *:+([0-9]):+([0-9])?([)])?( {)", line,
                   FNM_EXTMATCH) == 0;
}

/* Returns where "TypeError: message" or "Error [CODE]: message" begins. */
static const char *
node_find_error(const char *line)
{
    for (const char *at = line; *at != '\0'; at += *at != '\0') {
        const char *word = at;

        at += strspn(at, EXCEPTION_NAME);
        if ((*at == ':' || *at == '\0' || log_starts(at, " [")) &&
            (log_starts(line, "error: ") ||
             memmem(word, (size_t)(at - word), "Error", 5) != NULL ||
             memmem(word, (size_t)(at - word), "Exception", 9) != NULL))
            return word;
    }
    return NULL;
}

/* The properties of the error may follow its stack. The version ends the report
 * of an uncaught one. */
static bool
node_next(struct log_draft *d, const char *line)
{
    const char *frame = log_trim(line), *file = strrchr(line, '/');

    if (d->top_level)
        return false;
    d->top_level = log_starts(line, "Node.js v");
    d->caused |= log_starts(frame, "[cause]: ");
    if (d->report.frame[0] == '\0' && node_is_frame(line) && file != NULL &&
        strstr(line, "node:") == NULL) {
        int name =
            strchr(frame, '(') == NULL ? 0 : (int)strcspn(frame, "(") - 3;

        snprintf(d->report.frame, LOG_SCAN_LINE_MAX, "%.*s(%.*s)", name,
                 frame + 3, (int)strcspn(file + 1, ") "), file + 1);
    }
    return d->top_level || frame != line || line[0] == '\0' ||
           strcmp(line, "}") == 0;
}

static bool
node_begin(struct log_draft *d, const char *line)
{
    for (unsigned i = 0; i + 1 < LOG_BEFORE_MAX && node_is_frame(line); i++) {
        const char *text = node_find_error(log_before(d, i));

        if (text == NULL)
            continue;
        d->context = i + 1;
        log_copy(d->report.text, text);
        return node_next(d, line);
    }
    return false;
}

const struct log_syntax log_syntax_node = {.cues = {LOG_WORDS("    at ")},
                                           .begin = node_begin,
                                           .next = node_next,
                                           .end = exception_end};

/* ---- Java ---- */

/* Returns where "package.SomeException: message" begins in the line. */
static const char *
java_find_exception(const char *line)
{
    for (const char *at = line; *at != '\0'; at += *at != '\0') {
        const char *word = at, *dot;

        at += strspn(at, EXCEPTION_NAME);
        dot = memrchr(word, '.', (size_t)(at - word));
        if (dot == NULL || !isupper((unsigned char)dot[1]) ||
            (*at != ':' && *at != '\0'))
            continue;
        if (word == line ||
            memmem(dot, (size_t)(at - dot), "Exception", 9) != NULL ||
            memmem(dot, (size_t)(at - dot), "Error", 5) != NULL)
            return word;
    }
    return NULL;
}

static bool
java_is_frame(const char *line)
{
    return line != log_trim(line) && log_starts(log_trim(line), "at ") &&
           strchr(line, '(') != NULL;
}

/* The text and the frame are those of the root cause. */
static bool
java_next(struct log_draft *d, const char *line)
{
    static const char *const runtime[] = {"java.", "javax.", "jdk.", "sun.",
                                          NULL};
    const char *frame = log_trim(line);

    if (log_starts(line, "Caused by: ")) {
        log_copy(d->report.text, line + strlen("Caused by: "));
        d->in_stack = false;
    } else if (java_is_frame(line) && !d->in_stack &&
               !log_starts_any(frame + 3, runtime)) {
        log_copy(d->report.frame, frame + 3);
        d->in_stack = true;
    } else if (frame == line) {
        return false;
    }
    return true;
}

/* A logged exception is known by its first frame. The JVM's own report may have
 * no frames. */
static bool
java_begin(struct log_draft *d, const char *line)
{
    const char *text = NULL;

    if (log_starts(line, "Exception in thread \"")) {
        text = java_find_exception(strchr(line, '"'));
        log_copy(d->report.text, text != NULL ? text : line);
        return true;
    }
    if (!java_is_frame(line))
        return false;
    for (unsigned i = 0; text == NULL && i + 1 < LOG_BEFORE_MAX; i++) {
        const char *before = log_before(d, i);

        text = java_find_exception(before);
        /* On a line of its own it follows the logger's message. */
        if (text != NULL)
            d->context = i + 1 + (text == before);
        /* Its message may have further lines, but none with a level. */
        else if (i > 0 && log_level_of(before) != LOG_LEVEL_NONE)
            break;
    }
    if (text == NULL)
        return false;
    log_copy(d->report.text, text);
    return java_next(d, line);
}

const struct log_syntax log_syntax_java = {
    .cues = {LOG_WORDS("Exception in thread ", " at ", "\tat ")},
    .begin = java_begin,
    .next = java_next,
    .end = exception_end};
