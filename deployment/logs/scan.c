/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each line goes to the syntax of the open report, else to all syntaxes, which
 * may open one.
 *
 * Failure modes: lines of other threads in the middle of a report can end it
 * early. It is then judged by the lines that it has.
 */
#include "config.h"

#include <ctype.h>
#include <pthread.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/text/phrases.h"
#include "base/text/redact.h"
#include "base/text/word-set.h"
#include "deployment/logs/syntax.h"

/* A long quote keeps these first lines, whichever end of the rest it drops. */
#define SCAN_QUOTE_HEAD 2
#define SCAN_PLAIN_MAX 4096
#define SCAN_JSON_DEPTH_MAX 4
/* How long an error line waits for its stack. */
#define SCAN_STACK_FOLLOWS_NS (500 * NS_PER_MS)

struct log_scan {
    const struct crash_rules *rules;
    log_scan_sink *sink;
    void *ctx;
    const struct log_syntax *syntax; /* of the open report, or NULL */
    struct log_draft draft;
    bool fatal, ignored; /* the system's patterns match one of its lines */
    enum log_level record_level;
    /* An error line waits here, since a stack may follow that says more. */
    char error[LOG_SCAN_LINE_MAX], error_message[LOG_SCAN_LINE_MAX];
    unsigned error_age; /* lines after it */
    int64_t error_ns, last_ns;
};

static const struct log_syntax *const scan_syntaxes[] = {
    &log_syntax_python, &log_syntax_node,   &log_syntax_java,
    &log_syntax_rust,   &log_syntax_go,     &log_syntax_erlang,
    &log_syntax_elixir, &log_syntax_native, &log_syntax_supervisor,
    &log_syntax_kubelet};

/* A group for each syntax, by its index, and these. */
#define SCAN_ALARMING (1u << ARRAY_LEN(scan_syntaxes))
#define SCAN_STACK (SCAN_ALARMING << 1)
static struct word_set scan_cues;

/* How the first line of a stack begins. */
static const char *const scan_stack_firsts[] = {"Traceback (most", "goroutine ",
                                                "\tat ", "thread '", NULL};

static void
scan_add_cues(void)
{
    for (size_t i = 0; i < ARRAY_LEN(scan_syntaxes); i++)
        for (size_t k = 0; k < LOG_CUE_LISTS_MAX; k++)
            if (scan_syntaxes[i]->cues[k] != NULL)
                word_set_add(&scan_cues, scan_syntaxes[i]->cues[k], 1u << i);
    word_set_add(&scan_cues, LOG_WORDS("panic", "fatal"), SCAN_ALARMING);
    word_set_add(&scan_cues, scan_stack_firsts, SCAN_STACK);
}

const char *
log_find_any(const char *text, const char *const words[])
{
    const char *at = NULL;

    for (; at == NULL && *words != NULL; words++)
        at = strstr(text, *words);
    return at;
}

bool
log_has_any(const char *text, const char *const words[])
{
    for (; *words != NULL; words++)
        if (strcasestr(text, *words) != NULL)
            return true;
    return false;
}

bool
log_starts_any(const char *text, const char *const prefixes[])
{
    for (; *prefixes != NULL; prefixes++)
        if (*text == **prefixes && log_starts(text, *prefixes))
            return true;
    return false;
}

static void
scan_quote(struct log_scan *s, const char *line)
{
    struct log_report *r = &s->draft.report;

    s->fatal |= crash_rules_fatal(s->rules, line);
    s->ignored |= crash_rules_ignore(s->rules, line);
    /* Python underlines the expression. */
    if (line[strspn(line, " \t|^~")] == '\0')
        return;
    if (r->quote_count == LOG_SCAN_QUOTE_MAX) {
        if (!s->syntax->innermost_last)
            return;
        r->quote_count--;
        memmove(r->quote[SCAN_QUOTE_HEAD], r->quote[SCAN_QUOTE_HEAD + 1],
                (r->quote_count - SCAN_QUOTE_HEAD) * sizeof(r->quote[0]));
        log_copy(r->quote[SCAN_QUOTE_HEAD], "  ...");
    }
    log_copy(r->quote[r->quote_count++], line);
}

static void
scan_report(const struct log_scan *s, struct log_report *r)
{
    redact(r->text, strlen(r->text));
    redact(r->frame, strlen(r->frame));
    for (unsigned i = 0; i < r->quote_count; i++)
        redact(r->quote[i], strlen(r->quote[i]));
    s->sink(s->ctx, r);
}

static void
scan_end(struct log_scan *s)
{
    struct log_report *r = &s->draft.report;

    if (s->syntax == NULL)
        return;
    r->finding = true;
    if (s->syntax->end != NULL)
        s->syntax->end(&s->draft);
    r->excusable &= !s->fatal;
    r->ends_process &= !s->fatal;
    r->finding = (r->finding || s->fatal) && !s->ignored;
    r->suspect &= !r->finding && !s->ignored;
    scan_report(s, r);
    s->syntax = NULL;
    s->fatal = s->ignored = false;
    memset(&s->draft, 0, sizeof(s->draft));
}

static void
scan_end_error(struct log_scan *s)
{
    /* No outage causes these. */
    static const char *const damage[] = {
        "corrupt",       "checksum",        "crc",
        "inconsisten",   "invariant",       "diverg",
        "hash mismatch", "digest mismatch", NULL};
    CLEANUP_FREE struct log_report *r = NULL;

    if (s->error[0] == '\0')
        return;
    r = xcalloc(1, sizeof(*r));
    r->kind = "error";
    r->suspect = true;
    r->excusable = !text_has_phrase(s->error_message, damage);
    log_copy(r->text, s->error_message);
    log_copy(r->quote[r->quote_count++], s->error);
    s->error[0] = '\0';
    scan_report(s, r);
}

static void
scan_error_line(struct log_scan *s, const char *line)
{
    char message[LOG_SCAN_LINE_MAX];

    if (log_level_of(line) != LOG_LEVEL_ERROR || log_is_erlang_detail(line))
        return;
    scan_end_error(s);
    log_message_of(line, message);
    if (crash_rules_ignore(s->rules, line))
        return;
    log_copy(s->error, line);
    log_copy(s->error_message, message);
    s->error_ns = s->last_ns;
    s->error_age = 0;
}

static void
scan_remember(struct log_scan *s, const char *line)
{
    /* asyncio puts these between its message and the traceback. */
    static const char *const details[] = {
        "future: ", "handle: ", "task: ", "protocol: ", "transport: ", NULL};

    if (log_starts_any(line, details))
        return;
    log_copy(s->draft.before[s->draft.before_count++ % LOG_BEFORE_MAX], line);
    if (++s->error_age > LOG_BEFORE_MAX)
        scan_end_error(s);
}

/* A line outside of reports is a finding by the system's own patterns. One with
 * an alarming word is none, but can be the last words before an exit. */
static void
scan_single_line(struct log_scan *s, const char *line, uint32_t cues)
{
    bool finding = crash_rules_fatal(s->rules, line) &&
                   !crash_rules_ignore(s->rules, line);
    CLEANUP_FREE struct log_report *r = NULL;

    if (!finding)
        scan_error_line(s, line);
    if (!finding && (cues & SCAN_ALARMING) == 0)
        return;
    r = xcalloc(1, sizeof(*r));
    r->kind = finding ? "fatal" : "message";
    r->finding = finding;
    log_copy(r->text, line);
    log_copy(r->quote[r->quote_count++], line);
    scan_report(s, r);
}

const char *
log_skip_prefix(const char *line, const char *prefix)
{
    const char *at = line;

    while (*prefix != '\0' &&
           (*at == *prefix ||
            (isdigit((unsigned char)*at) && isdigit((unsigned char)*prefix))))
        at++, prefix++;
    return *prefix == '\0' || (*at == '\0' && *log_trim(prefix) == '\0') ? at
                                                                         : line;
}

/* A supervisor or a logger may put its time and level before each line of a
 * stack. Returns the line without them. */
static const char *
scan_learn_prefix(struct log_draft *d, const char *line, uint32_t cues)
{
    const char *at =
        (cues & SCAN_STACK) == 0 ? NULL : log_find_any(line, scan_stack_firsts);

    if (at == NULL || at - line >= LOG_PREFIX_MAX || at == log_trim(line))
        at = line;
    *(char *)mempcpy(d->prefix, line, (size_t)(at - line)) = '\0';
    return at;
}

static void
scan_line(struct log_scan *s, const char *line)
{
    struct log_draft *d = &s->draft;
    const char *bare = line;
    unsigned stray = d->stray;
    uint32_t cues = word_set_find(&scan_cues, line);

    if (s->syntax != NULL &&
        !s->syntax->next(d, log_skip_prefix(line, d->prefix)))
        scan_end(s);
    /* A fatal line interleaved with a stack trace is its own finding. */
    if (d->unfinished && d->stray > stray &&
        crash_rules_fatal(s->rules, line)) {
        scan_single_line(s, line, cues);
        return;
    }
    if (s->syntax == NULL)
        bare = scan_learn_prefix(d, line, cues);
    for (size_t i = 0; s->syntax == NULL && i < ARRAY_LEN(scan_syntaxes); i++) {
        if ((cues >> i & 1) == 0 ||
            (!scan_syntaxes[i]->begin(d, line) &&
             (bare == line || !scan_syntaxes[i]->begin(d, bare))))
            continue;
        s->syntax = scan_syntaxes[i];
        d->record_level = s->record_level;
        for (unsigned k = d->context; k > 0; k--)
            scan_quote(s, log_before(d, k - 1));
        if (s->error_age <= d->context || s->record_level != LOG_LEVEL_NONE)
            s->error[0] = '\0';
    }
    if (s->syntax != NULL) {
        scan_quote(s, line);
        d->line_count++;
    } else {
        scan_single_line(s, line, cues);
        scan_remember(s, line);
    }
}

/* Structured loggers put a stack into one string of a JSON line. */
static void
scan_json(struct log_scan *s, json_t *value, unsigned depth)
{
    const char *text = json_string_value(value), *key;
    json_t *member;

    if (text != NULL && strchr(text, '\n') != NULL) {
        CLEANUP_FREE char *lines = xstrdup(text);

        for (char *rest = lines; rest != NULL;)
            scan_line(s, strsep(&rest, "\n"));
        scan_end(s);
    }
    json_object_foreach (depth < SCAN_JSON_DEPTH_MAX ? value : NULL, key,
                         member)
        scan_json(s, member, depth + 1);
}

/* Python and the sanitizers color their reports. */
static const char *
scan_strip_colors(const char *line, char ret[static SCAN_PLAIN_MAX])
{
    size_t len = 0;

    if (strchr(line, '\033') == NULL)
        return line;
    for (; *line != '\0' && len < SCAN_PLAIN_MAX - 1; line++) {
        size_t code =
            log_starts(line, "\033[") ? 2 + strspn(line + 2, "0123456789;") : 0;

        if (code > 0 && isalpha((unsigned char)line[code]))
            line += code;
        else
            ret[len++] = *line;
    }
    ret[len] = '\0';
    return ret;
}

void
log_scan_line(struct log_scan *s, const char *line, int64_t now_ns)
{
    json_auto_t *json = line[0] == '{' && strstr(line, "\\n") != NULL
                            ? json_loads(line, 0, NULL)
                            : NULL;
    char plain[SCAN_PLAIN_MAX];

    s->last_ns = now_ns;
    if (now_ns - s->error_ns >= SCAN_STACK_FOLLOWS_NS)
        scan_end_error(s);
    if (json == NULL) {
        scan_line(s, scan_strip_colors(line, plain));
        return;
    }
    scan_end(s);
    scan_end_error(s);
    scan_single_line(s, line, word_set_find(&scan_cues, line));
    if (crash_rules_fatal(s->rules, line) || crash_rules_ignore(s->rules, line))
        return;
    scan_remember(s, line);
    s->record_level = log_level_of(line);
    scan_json(s, json, 0);
    s->record_level = LOG_LEVEL_NONE;
}

void
log_scan_idle(struct log_scan *s, int64_t now_ns)
{
    if (now_ns - s->error_ns >= SCAN_STACK_FOLLOWS_NS)
        scan_end_error(s);
    if (!s->draft.unfinished && now_ns - s->last_ns >= LOG_SCAN_QUIET_NS)
        scan_end(s);
}

struct log_scan *
log_scan_new(const struct crash_rules *rules, log_scan_sink *sink, void *ctx)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    struct log_scan *s = xcalloc(1, sizeof(*s));

    pthread_once(&once, scan_add_cues);
    s->rules = rules;
    s->sink = sink;
    s->ctx = ctx;
    return s;
}

void
log_scan_free(struct log_scan *s)
{
    if (s == NULL)
        return;
    scan_end(s);
    scan_end_error(s);
    free(s);
}
