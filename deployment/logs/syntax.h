/* SPDX-License-Identifier: Apache-2.0 */
/* What scan.c and the syntaxes of crash reports share. */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_LOGS_SYNTAX_H
#define ORDEAL_HARNESS_DEPLOYMENT_LOGS_SYNTAX_H

#include <stdio.h>
#include <string.h>

#include "deployment/logs/scan.h"

#define LOG_BEFORE_MAX 8
#define LOG_PREFIX_MAX 160

enum log_level {
    LOG_LEVEL_NONE,
    LOG_LEVEL_INFO, /* or lower */
    LOG_LEVEL_WARNING,
    LOG_LEVEL_ERROR, /* or higher */
};

enum log_level log_level_of(const char *line);
/* Copies what the line says, without its time, level, thread and logger. */
void log_message_of(const char *line, char ret[static LOG_SCAN_LINE_MAX]);
enum log_level log_level_named(const char *word, size_t len); /* in any case */

/* A report that is being read. */
struct log_draft {
    struct log_report report;
    /* The lines before it; log_before() returns them. */
    char before[LOG_BEFORE_MAX][LOG_SCAN_LINE_MAX];
    unsigned before_count;
    enum log_level record_level; /* of the JSON line that has it, if any */
    char prefix[LOG_PREFIX_MAX]; /* of its first line; "" if it has none */
    unsigned context;            /* how many of those it quotes */
    unsigned line_count;         /* before the current line */
    unsigned stray;  /* lines of other threads, or of a long message */
    bool in_stack;   /* the syntax has seen frames */
    bool unfinished; /* more must come, however late */
    bool whole;      /* its first line is all of it */
    bool doubtful;   /* routine messages look alike, so it is a suspect */
    bool top_level;  /* if it was uncaught, it has ended its process */
    bool chained;    /* Python: another traceback belongs to it */
    bool uncaught;   /* it ended a thread, a task or a process */
    bool caused;     /* Node.js: it wraps another error */
};

#define LOG_CUE_LISTS_MAX 5

struct log_syntax {
    /* begin() sees only lines with one of these words. Lists end with NULL. */
    const char *const *cues[LOG_CUE_LISTS_MAX];
    /* Whether 'line' begins a report. If not, 'd' is unchanged. */
    bool (*begin)(struct log_draft *d, const char *line);
    /* Whether 'line' continues the report. */
    bool (*next)(struct log_draft *d, const char *line);
    /* Optional: decides report.finding, which is true until then. */
    void (*end)(struct log_draft *d);
    bool innermost_last; /* a long report keeps its end, not its beginning */
};

extern const struct log_syntax log_syntax_native, log_syntax_go,
    log_syntax_rust, log_syntax_erlang, log_syntax_elixir, log_syntax_python,
    log_syntax_java, log_syntax_node, log_syntax_supervisor, log_syntax_kubelet;

/* Whether the line begins a report of C, C++, Go, Rust or Erlang. */
bool log_begins_panic(const char *line);

/* Whether the line is the heading of an Erlang report, or one of its details
 * behind the logger's prefix. */
bool log_is_erlang_detail(const char *line);

/* Returns the rest of the line if it begins with that prefix, whatever the
 * digits are; else the line. */
const char *log_skip_prefix(const char *line, const char *prefix);

#define LOG_WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* The lists end with NULL. */
const char *log_find_any(const char *text, const char *const words[]);
bool log_has_any(const char *text, const char *const words[]); /* in any case */
bool log_starts_any(const char *text, const char *const prefixes[]);

static inline bool
log_starts(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static inline const char *
log_trim(const char *line)
{
    return line + strspn(line, " \t");
}

static inline void
log_copy(char ret[static LOG_SCAN_LINE_MAX], const char *text)
{
    size_t len = strnlen(text, LOG_SCAN_LINE_MAX - 1);

    memmove(ret, text, len);
    ret[len] = '\0';
}

/* Returns a line before the report, the nearest at 0; "" if there is none. */
static inline const char *
log_before(const struct log_draft *d, unsigned distance)
{
    return distance >= d->before_count || distance >= LOG_BEFORE_MAX
               ? ""
               : d->before[(d->before_count - 1 - distance) % LOG_BEFORE_MAX];
}

#endif
