/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The exceptions of Python and Java. Healthy servers log many of them under
 * faults, so the class of an exception and the line before it decide:
 *
 *   AssertionError                 always a finding
 *   a class that only bugs raise   unless it is logged as a handled warning
 *   any other class                if it is uncaught, and no fault explains it
 *
 * What is neither a finding nor explained by a fault is a suspect.
 */
#include "config.h"

#include <ctype.h>

#include "base/cleanup.h"
#include "base/text/phrases.h"
#include "deployment/logs/syntax.h"

#define EXCEPTION_STRAY_MAX 8
#define EXCEPTION_NAME                                                         \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.$<>"

/* clang-format off */
static const char *const exception_bugs[] = {
    "AttributeError", "IndexError", "InvalidStateError", "KeyError",
    "NameError", "NotImplementedError", "OverflowError", "RecursionError",
    "StopIteration", "SystemError", "TypeError", "UnboundLocalError",
    "ZeroDivisionError",
    "ArithmeticException", "ArrayIndexOutOfBoundsException",
    "ClassCastException", "ConcurrentModificationException",
    "IndexOutOfBoundsException", "NegativeArraySizeException",
    "NullPointerException", "StackOverflowError",
    "StringIndexOutOfBoundsException", NULL};

/* In the class or message of an exception that a fault or a stop causes. */
static const char *const exception_faults[] = {
    "connect", "disconnect", "reconnect", "socket", "timeout", "timed out",
    "deadline", "broken pipe", "eof ", "end of stream", "incomplete read",
    "json decode", "closed", "interrupt", "cancel", "shutdown", "shut down",
    "system exit", "rejected execution", "io exception", "bind exception",
    "unknown host", "unavailable", "bad file descriptor", "already in use",
    "ssl", NULL};

/* What runtimes and frameworks log before an exception that ends a thread. */
static const char *const exception_uncaught[] = {
    "uncaught", "unhandled", "exception in thread", "from thread",
    "exception in callback", "never retrieved", "during processing of request",
    "Process Process-", NULL};

/* Without one of these, a line of a low level is about something else. */
static const char *const exception_words[] = {
    "exception", "error", "fail", "unable", "ignor", "retry", NULL};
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

static void
exception_take(struct log_draft *d, const char *text)
{
    log_copy(d->report.text, text);
    d->explained |=
        log_names_fault(text) || text_has_phrase(text, exception_faults);
}

static void
exception_end(struct log_draft *d)
{
    static const char *const assertion[] = {"AssertionError", NULL};
    /* Programs raise it for broken invariants, and for broken connections. */
    static const char *const invariant[] = {"RuntimeError", NULL};
    struct log_report *r = &d->report;
    const char *header = r->quote[0];
    bool in_record = d->record_level != LOG_LEVEL_NONE;
    enum log_level level = in_record ? d->record_level : log_level_of(header);
    bool handled = level == LOG_LEVEL_WARNING ||
                   log_starts(header, "Exception ignored") ||
                   (level == LOG_LEVEL_INFO &&
                    (in_record || log_has_any(header, exception_words)));

    r->uncaught = (d->top_level && level < LOG_LEVEL_WARNING) ||
                  log_has_any(header, exception_uncaught);
    r->kind = exception_is(r->text, assertion) ? "assertion" : "exception";
    r->serious = exception_is(r->text, exception_bugs);
    if (d->unfinished) /* the process was killed while it wrote */
        r->finding = false;
    else if (r->serious)
        r->finding = r->uncaught || !handled;
    else if (!exception_is(r->text, assertion))
        r->finding =
            !d->explained &&
            (r->uncaught || (!handled && exception_is(r->text, invariant)));
    r->suspect = !d->unfinished &&
                 (r->serious || !(d->explained || log_is_outage(r->text)));
}

/* ---- Python ---- */

#define PYTHON_TRACEBACK "Traceback (most recent call last):"

static bool
python_begin(struct log_draft *d, const char *line)
{
    const char *at = strstr(line, PYTHON_TRACEBACK);

    if (at == NULL || strcmp(at, PYTHON_TRACEBACK) != 0)
        return false;
    /* With a prefix, the line is its own header. */
    d->context = at == line && log_before(d, 0)[0] != '\0';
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
        exception_take(d, line);
    } else {
        return boxed || (d->unfinished && d->stray++ < EXCEPTION_STRAY_MAX &&
                         !log_begins_panic(line));
    }
    return true;
}

const struct log_syntax log_syntax_python = {
    .cues = {LOG_WORDS(PYTHON_TRACEBACK)},
    .begin = python_begin,
    .next = python_next,
    .end = exception_end,
    .innermost_last = true};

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
        exception_take(d, line + strlen("Caused by: "));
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
        exception_take(d, text != NULL ? text : line);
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
    exception_take(d, text);
    return java_next(d, line);
}

const struct log_syntax log_syntax_java = {
    .cues = {LOG_WORDS("Exception in thread ", " at ", "\tat ")},
    .begin = java_begin,
    .next = java_next,
    .end = exception_end};
