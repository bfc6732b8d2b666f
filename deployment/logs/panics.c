/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The crash reports of C, C++, Go, Rust, Erlang and Elixir. Each has a first
 * line that no routine message resembles, so each is a finding. A doubtful line
 * is a suspect.
 */
#include "config.h"

#include <ctype.h>
#include <fnmatch.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "deployment/logs/syntax.h"

/* Between the first line and the stack: the message, a signal, a heading. */
#define PANIC_PREAMBLE_MAX 6
#define ERLANG_LINES_MAX 16

static bool
panic_is_indented(const char *line)
{
    return line[0] == ' ' || line[0] == '\t';
}

static void
panic_append(char text[static LOG_SCAN_LINE_MAX], const char *more)
{
    size_t len = strlen(text);

    snprintf(text + len, LOG_SCAN_LINE_MAX - len, " %s", more);
}

static bool
panic_open(struct log_draft *d, const char *kind, const char *text)
{
    d->report.kind = kind;
    log_copy(d->report.text, text);
    return true;
}

/* Whether a line before the stack can be part of the report. */
static bool
panic_in_preamble(struct log_draft *d, const char *line)
{
    return !d->in_stack && d->stray++ < PANIC_PREAMBLE_MAX &&
           !log_begins_panic(line) && strstr(line, "Traceback (") == NULL &&
           strstr(line, "Exception") == NULL;
}

static void
panic_end(struct log_draft *d)
{
    d->report.suspect = d->doubtful;
    d->report.finding = !d->doubtful;
    /* Programs panic when they cannot write. */
    d->report.excusable = !d->doubtful &&
                          strcmp(d->report.kind, "panic") == 0 &&
                          strstr(d->report.text, "runtime error") == NULL;
}

/* ---- C and C++, and the sanitizers of any language ---- */

/* "wal.c:10:36: runtime error: " */
static bool
native_is_undefined_behavior(const char *line)
{
    const char *at = strstr(line, ": runtime error: ");

    return at != NULL && at > line && isdigit((unsigned char)at[-1]);
}

/* Whether "assertion failed" may be about something else, as in "SAML assertion
 * failed": it has a word before it, and no expression or place after it. */
static bool
native_is_prose(const char *line)
{
    static const char *const qualifiers[] = {"internal ", "invariant ",
                                             "runtime ", "debug ", NULL};
    static const char *const verbs[] = {"ssertion failed to ",
                                        "ssertion failed valid",
                                        "ssertion failed verif", NULL};
    const char *at = strstr(line, "ssertion fail"), *word;

    if (at == NULL || at == line)
        return false;
    if (log_starts_any(at, verbs))
        return true;
    if (at - line < 3 || at[-2] != ' ' || strpbrk(at, "(<>!`") != NULL ||
        strstr(at, "==") != NULL)
        return false;
    for (word = at - 2; word > line && isalpha((unsigned char)word[-1]);)
        word--;
    for (const char *const *q = qualifiers; *q != NULL; q++)
        if (strncasecmp(word, *q, strlen(*q)) == 0)
            return false;
    return word < at - 2 &&
           (word == line || strchr(" \"'", word[-1]) != NULL) &&
           log_level_named(word, (size_t)(at - 2 - word)) < LOG_LEVEL_WARNING;
}

/* clang-format off */
static const char *const native_assertions[] = {
    ": Assertion `", "ssertion failed", "ASSERTION FAILED", "Assertion failure",
    "] Check failed: ", "Invariant failure", "TRAP: failed Assert",
    "TRAP: FailedAssertion", NULL};
static const char *const native_sanitizers[] = {
    "WARNING: DATA RACE", "***: terminated", NULL};
static const char *const native_panics[] = {
    "terminate called ", "due to uncaught exception", "Fatal Python error: ",
    "A fatal error has been detected by the Java", NULL};
static const char *const native_heap[] = {
    "free(): ", "malloc(): ", "realloc(): ", "munmap_chunk(): ",
    "double free or corruption", "corrupted size vs.",
    "corrupted double-linked list", NULL};
/* clang-format on */

static const char *
native_kind(const char *line)
{
    const char *sanitizer = strstr(line, "Sanitizer: ");

    if ((sanitizer != NULL && (strstr(line, "ERROR: ") != NULL ||
                               strstr(line, "WARNING: ") != NULL)) ||
        native_is_undefined_behavior(line) || log_starts_any(line, native_heap))
        return "sanitizer";
    return log_find_any(line, native_assertions) != NULL   ? "assertion"
           : log_find_any(line, native_sanitizers) != NULL ? "sanitizer"
           : log_find_any(line, native_panics) != NULL     ? "panic"
                                                           : NULL;
}

/* The signal handlers of glog and Abseil log this. The process may survive it.
 */
static bool
native_is_signal(const char *line)
{
    static const char *const signals[] = {"SEGV ", "ABRT ", "BUS ",
                                          "FPE ",  "ILL ",  NULL};
    const char *at = strstr(line, "*** SIG");

    return at != NULL && log_starts_any(at + strlen("*** SIG"), signals);
}

/* A report that merely follows half a line of another thread is not quoted. */
static bool
native_is_quoted(const char *line)
{
    CLEANUP_FREE char *before =
        xasprintf("%.*s", (int)strcspn(line, "\"'"), line);

    return native_kind(before) == NULL;
}

static bool
native_begin(struct log_draft *d, const char *line)
{
    const char *kind = native_kind(line);
    bool prose, routine;

    if (kind == NULL && native_is_signal(line)) {
        d->doubtful = d->report.serious = d->in_stack = true;
        return panic_open(d, "panic", strstr(line, "*** SIG"));
    }
    if (kind == NULL)
        return false;
    prose = native_is_prose(line);
    routine = log_level_of(line) == LOG_LEVEL_INFO &&
              (strstr(line, "ssertion fail") != NULL || native_is_quoted(line));
    if (prose && routine)
        return false;
    d->doubtful = prose || routine;
    /* UndefinedBehaviorSanitizer prints no stack by default. */
    d->in_stack = strstr(line, "Sanitizer: ") == NULL &&
                  strstr(line, "DATA RACE") == NULL;
    return panic_open(d, kind, line);
}

/* "#1 0x4096 in wal_append /src/wal.c:9:41", or "main.apply()" of Go. */
static void
native_take_frame(struct log_draft *d, const char *frame)
{
    static const char *const runtime[] = {
        "libsanitizer", "compiler-rt", "__interceptor",
        "__asan",       "__tsan",      "__msan",
        "__ubsan",      " in malloc ", " in calloc ",
        " in realloc ", " in free ",   " in operator ",
        "runtime.",     NULL};
    const char *name = strstr(frame, " in ");

    if (d->report.frame[0] != '\0' || log_has_any(frame, runtime))
        return;
    if (frame[0] == '#')
        log_copy(d->report.frame, name != NULL
                                      ? name + 4
                                      : log_trim(frame + strcspn(frame, " ")));
    else if (strstr(frame, "()") != NULL)
        log_copy(d->report.frame, frame);
}

static bool
native_next(struct log_draft *d, const char *line)
{
    /* Redis and Valkey name the assertion on the line after their heading. */
    if (strstr(d->report.text, "=== ASSERTION FAILED ===") != NULL &&
        strstr(line, "==> ") != NULL) {
        log_copy(d->report.text, strstr(line, "==> ") + strlen("==> "));
        return true;
    }
    if (!panic_is_indented(line))
        return panic_in_preamble(d, line);
    if (log_starts(log_trim(line), "what():")) {
        panic_append(d->report.text, log_trim(line));
    } else if (strchr(line, '#') != NULL || strstr(line, "()") != NULL) {
        d->in_stack = true;
        native_take_frame(d, log_trim(line));
    }
    return !log_begins_panic(line);
}

const struct log_syntax log_syntax_native = {
    .cues = {native_assertions, native_sanitizers, native_panics, native_heap,
             LOG_WORDS("Sanitizer: ", ": runtime error: ", "*** SIG")},
    .begin = native_begin,
    .next = native_next,
    .end = panic_end};

/* ---- Go ---- */

static const char *const go_first[] = {"panic: ", "fatal error: ", NULL};
/* A recovered panic is logged with a prefix. */
static const char *const go_recovered[] = {
    "http: panic serving ",
    "runtime error: invalid memory address",
    "runtime error: index out of range [",
    "runtime error: slice bounds out of range",
    "runtime error: integer divide by zero",
    "runtime error: makeslice: ",
    "runtime error: hash of unhashable",
    "runtime error: negative shift",
    "runtime error: comparing uncomparable",
    "runtime error: cannot convert slice",
    "assignment to entry in nil map",
    "interface conversion: ",
    "send on closed channel",
    "close of closed channel",
    "close of nil channel",
    "sync: negative WaitGroup counter",
    NULL};

/* Returns where the message begins. */
static const char *
go_find_panic(const char *line)
{
    return log_starts_any(line, go_first) ? line
                                          : log_find_any(line, go_recovered);
}

/* Behind a prefix, "panic: " is a message like any other until a stack with the
 * same prefix follows. */
static bool
go_begin_at_stack(struct log_draft *d, const char *line)
{
    if (d->prefix[0] == '\0' || !log_starts(line, "goroutine "))
        return false;
    for (unsigned i = 0; i < PANIC_PREAMBLE_MAX; i++) {
        const char *text = log_skip_prefix(log_before(d, i), d->prefix);

        if (go_find_panic(text) != text)
            continue;
        d->context = i + 1;
        d->in_stack = true;
        return panic_open(d, "panic", text);
    }
    return false;
}

static bool
go_begin(struct log_draft *d, const char *line)
{
    const char *text = go_find_panic(line);

    if (text == NULL)
        return go_begin_at_stack(d, line);
    /* Some programs recover from this by design when they shut down. */
    d->doubtful = text != line && strstr(text, " closed channel") != NULL &&
                  !log_starts(text, "http: ") &&
                  (log_level_of(line) == LOG_LEVEL_INFO ||
                   log_level_of(line) == LOG_LEVEL_WARNING);
    return panic_open(d, "panic", text);
}

/* A frame is "main.(*log).apply(0xc000, 0x7)" and an indented path. */
static bool
go_next(struct log_draft *d, const char *line)
{
    static const char *const runtime[] = {"runtime.",
                                          "runtime/",
                                          "panic(",
                                          "log.",
                                          "go.uber.org/zap",
                                          "github.com/sirupsen/logrus",
                                          "net/http.(*conn).serve.func",
                                          NULL};
    const char *arguments = strrchr(line, '(');
    size_t len = strlen(line);

    if (log_starts(line, "goroutine ") && !d->in_stack)
        return d->in_stack = true;
    if (panic_is_indented(line))
        return true;
    if (!d->in_stack)
        return panic_in_preamble(d, line);
    if (arguments == NULL || line[len - 1] != ')')
        return false;
    if (d->report.frame[0] == '\0' && !log_starts_any(line, runtime) &&
        strstr(line, ").Panic") == NULL)
        snprintf(d->report.frame, LOG_SCAN_LINE_MAX, "%.*s",
                 (int)(arguments - line), line);
    return true;
}

const struct log_syntax log_syntax_go = {
    .cues = {go_first, go_recovered, LOG_WORDS("goroutine ")},
    .begin = go_begin,
    .next = go_next,
    .end = panic_end};

/* ---- Rust ---- */

/* "thread 'x' panicked at src/log.rs:1:44:" and the message on the next line;
 * before 1.73 "panicked at 'MESSAGE', src/log.rs:1:44". */
static bool
rust_begin(struct log_draft *d, const char *line)
{
    const char *at = strstr(line, "panicked at ");
    const char *place;

    if (at == NULL || strstr(at, ".rs:") == NULL)
        return false;
    place = strrchr(at, ' ') + 1;
    d->doubtful = log_level_of(line) == LOG_LEVEL_INFO &&
                  strstr(line, "thread '") == NULL;
    d->unfinished = line[strlen(line) - 1] == ':';
    if (strstr(place, ".rs:") != NULL)
        snprintf(d->report.frame, LOG_SCAN_LINE_MAX, "%.*s",
                 (int)strlen(place) - d->unfinished, place);
    return panic_open(d, "panic", d->unfinished ? "panicked:" : at);
}

static bool
rust_next(struct log_draft *d, const char *line)
{
    if (!d->unfinished)
        return panic_is_indented(line) || log_starts(line, "stack backtrace:");
    d->unfinished = false;
    panic_append(d->report.text, line);
    return true;
}

const struct log_syntax log_syntax_rust = {.cues = {LOG_WORDS("panicked at ")},
                                           .begin = rust_begin,
                                           .next = rust_next,
                                           .end = panic_end};

/* ---- Erlang ---- */

/* Returns where the reason of a process's crash begins. */
static const char *
erlang_find_crash(const char *line)
{
    const char *at = strstr(line, " exception error: ");

    if (at == NULL)
        at = strstr(line, " exception exit: ");
    /* The logger's single-line form has the reason as a term. */
    if (at == NULL && strstr(line, "crasher: initial call: ") != NULL) {
        at = strstr(line, ", error: ");
        at = at != NULL ? at : strstr(line, ", exit: ");
        return at == NULL ? NULL : at + 2;
    }
    if (at != NULL)
        return at + 1;
    at = strstr(line, "Error in process <");
    return at == NULL ? NULL : strstr(at, "with exit value:");
}

bool
log_is_erlang_detail(const char *line)
{
    const char *pid = strstr(line, "] <0.");
    const char *rest = pid == NULL ? NULL : strchr(pid, '>');

    return (line[0] == '=' && strstr(line, " REPORT====") != NULL) ||
           (rest != NULL &&
            (log_starts(rest, ">  ") || log_starts(rest, "> **") ||
             *log_trim(rest + 1) == '\0'));
}

/* A process may exit with any reason by design, so only a runtime error is a
 * finding. A failed match is also how it learns of a fault. */
static void
erlang_take_reason(struct log_draft *d, const char *text)
{
    /* clang-format off */
    static const char *const errors[] = {
        "exception error: ", "badmatch", "badarg", "_clause", NULL};
    static const char *const bugs[] = {
        "badarith", "arithmetic expression", "badkey", "bad key", "badmap",
        "bad map", "{undef,", "undefined function", "{assert", NULL};
    /* clang-format on */

    d->report.serious |= log_has_any(text, bugs);
    d->uncaught |= d->report.serious || log_has_any(text, errors) ||
                   log_starts(text, "error: ");
}

static bool
erlang_begin(struct log_draft *d, const char *line)
{
    const char *text = erlang_find_crash(line);
    char *rest;

    if (text == NULL)
        return false;
    panic_open(d, "exception", text);
    d->whole = strstr(text, ", ancestors: ") != NULL;
    rest = strstr(d->report.text, ", ancestors: ");
    if (rest != NULL)
        *rest = '\0';
    erlang_take_reason(d, d->whole ? d->report.text : text);
    return true;
}

/* Loggers may put a prefix before each line. */
static bool
erlang_next(struct log_draft *d, const char *line)
{
    const char *function = strstr(line, "in function ");
    bool caller = strstr(line, "in call from ") != NULL;

    if (d->whole || d->line_count >= ERLANG_LINES_MAX || line[0] == '\0' ||
        strstr(line, " ancestors: ") != NULL || log_begins_panic(line))
        return false;
    d->in_stack |= caller;
    if (!d->in_stack)
        erlang_take_reason(d, line);
    if (function != NULL && d->report.frame[0] == '\0')
        log_copy(d->report.frame, log_trim(function + strlen("in function ")));
    if (d->line_count == 1 && log_starts(d->report.text, "with exit value:") &&
        strchr(line, '{') != NULL)
        log_copy(d->report.text, strchr(line, '{'));
    return true;
}

static void
erlang_end(struct log_draft *d)
{
    d->report.finding = d->uncaught;
    d->report.suspect = true;
    d->report.excusable = !d->report.serious;
}

const struct log_syntax log_syntax_erlang = {
    .cues = {LOG_WORDS(" exception e", "crasher: ", "with exit value:")},
    .begin = erlang_begin,
    .next = erlang_next,
    .end = erlang_end};

/* ---- Elixir ---- */

/* "** (MatchError) no match of right hand side value: 3", after a line that
 * says which process ends. */
static bool
elixir_begin(struct log_draft *d, const char *line)
{
    /* clang-format off */
    static const char *const bugs[] = {
        "(ArithmeticError)", "(BadArityError)", "(BadBooleanError)",
        "(BadFunctionError)", "(BadMapError)", "(BadStructError)",
        "(KeyError)", "(UndefinedFunctionError)", NULL};
    /* clang-format on */
    const char *text = log_trim(line);

    if (!log_starts(text, "** (") || strstr(text, "Error) ") == NULL)
        return false;
    d->context = log_before(d, 0)[0] != '\0';
    d->report.serious = log_has_any(text, bugs);
    d->uncaught = log_has_any(
        log_before(d, 0), LOG_WORDS(" terminating", " raised an exception"));
    return panic_open(d, "exception", text);
}

/* A frame is "(app 0.1.0) lib/log.ex:12: Log.apply/1". */
static bool
elixir_next(struct log_draft *d, const char *line)
{
    const char *frame = log_trim(line), *close = strstr(frame, ") ");

    if (!panic_is_indented(line))
        return false;
    if (d->report.frame[0] == '\0' && strstr(frame, ".ex") != NULL &&
        !log_starts(frame, "(elixir "))
        log_copy(d->report.frame,
                 frame[0] == '(' && close != NULL ? close + 2 : frame);
    return true;
}

const struct log_syntax log_syntax_elixir = {.cues = {LOG_WORDS("** (")},
                                             .begin = elixir_begin,
                                             .next = elixir_next,
                                             .end = erlang_end};

/* ---- supervisors ---- */

/* Returns where the line says that a supervisor has given up on its child. */
static const char *
supervisor_find_surrender(const char *line)
{
    const char *at = strstr(line, "eason: reached_max_restart_intensity");

    if (at != NULL)
        return at + strlen("eason: ");
    /* Elixir hides the reports of supervisors, but not their application's end.
     */
    at = strstr(line, "Application ");
    if (at != NULL && fnmatch("* exited: shutdown", at, 0) == 0)
        return at;
    at = strstr(line, "gave up: ");
    return at != NULL && strstr(at, " entered FATAL state") != NULL ? at : NULL;
}

/* Its child may have crashed by design, but now nothing starts it again. */
static bool
supervisor_begin(struct log_draft *d, const char *line)
{
    const char *text = supervisor_find_surrender(line);
    const char *name = strstr(line, "upervisor: ");

    if (text == NULL)
        return false;
    if (name == NULL &&
        (name = strstr(log_before(d, 1), "upervisor: ")) != NULL)
        d->context = 2;
    panic_open(d, "supervisor", text);
    if (log_starts(text, "reached_"))
        d->report.text[strcspn(d->report.text, ".,")] = '\0';
    if (name != NULL) {
        name += strlen("upervisor: ");
        snprintf(d->report.frame, LOG_SCAN_LINE_MAX, "%.*s",
                 (int)(strcspn(name, "}") + 1), name);
    }
    return true;
}

static bool
supervisor_next(struct log_draft *d, const char *line)
{
    return d->context > 0 && panic_is_indented(line) &&
           d->line_count < ERLANG_LINES_MAX;
}

const struct log_syntax log_syntax_supervisor = {
    .cues = {LOG_WORDS("max_restart_intensity", " exited: shutdown",
                       "gave up: ")},
    .begin = supervisor_begin,
    .next = supervisor_next};

/* ---- ordeal-kubelet ---- */

/* The probe's own output follows the colon, and differs each time. */
static bool
kubelet_begin(struct log_draft *d, const char *line)
{
    if (!log_starts(line, "WARNING container "))
        return false;
    panic_open(d, "probe", strchr(line, ' ') + 1);
    d->report.text[strcspn(d->report.text, ":")] = '\0';
    d->report.excusable = true;
    return true;
}

const struct log_syntax log_syntax_kubelet = {
    .cues = {LOG_WORDS(" is restarted, because its liveness probe failed")},
    .begin = kubelet_begin,
    .next = supervisor_next};

bool
log_begins_panic(const char *line)
{
    return native_kind(line) != NULL || go_find_panic(line) != NULL ||
           strstr(line, "panicked at ") != NULL ||
           erlang_find_crash(line) != NULL ||
           supervisor_find_surrender(line) != NULL;
}
