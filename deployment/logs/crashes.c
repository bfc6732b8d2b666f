/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <sys/param.h>

#include "analyzer/anomaly.h"
#include "base/json-get.h"
#include "base/log-template.h"
#include "base/text/phrases.h"
#include "base/text/quote.h"
#include "deployment/logs/crashes.h"
#include "deployment/logs/scan.h"
#include "deployment/note.h"

#define CRASHES_NO_SPACE_APART_NS (5 * NS_PER_S)
/* Beyond its limit, a report that a fault can cause is recorded this often. A
 * suspect waits for this share of the run, if that is longer. */
#define CRASHES_AGAIN_NS (2 * NS_PER_S)
#define CRASHES_AGAIN_SHARE 32

enum crashes_weight : uint8_t {
    CRASHES_OTHER,
    CRASHES_DEPENDENT, /* a finding, depending on faults and exits */
    CRASHES_FINDING,
    CRASHES_WEIGHTS,
};

struct crashes_file {
    struct crashes *all;
    struct crashes_file *next;
    char *name;
    struct log_scan *scan;
};

struct crashes {
    const char *node;
    const struct crash_rules *rules;
    struct history_writer *const *history;
    struct crashes_file *files;
    json_t *counts[CRASHES_WEIGHTS];   /* template to notes */
    json_t *log_times, *suspect_times; /* template to its last note's time */
    int64_t begun_ns;
    json_t
        *suspects[2]; /* by whether they are error lines: template to count */
    int64_t no_space_ns; /* when the last note was recorded; 0: never */
};

/* Returns whether the template's last note is old enough for another one. */
static bool
crashes_is_due(json_t *times, const char *template, int64_t apart_ns)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());

    if (json_object_get(times, template) != NULL &&
        now_ns - json_get_int(times, template) < apart_ns)
        return false;
    json_object_set_new(times, template, json_integer(now_ns));
    return true;
}

static bool
crashes_within_limits(struct crashes *c, const struct log_report *r)
{
    enum crashes_weight weight = !r->finding ? CRASHES_OTHER
                                 : r->excusable || r->ends_process
                                     ? CRASHES_DEPENDENT
                                     : CRASHES_FINDING;
    json_t *counts = c->counts[weight];
    char key[LOG_TEMPLATE_MAX];
    int64_t count =
        json_get_int(counts, log_template(r->text, strlen(r->text), key));

    if (count == 0 && json_object_size(counts) == CRASHES_TEMPLATES_MAX)
        return false;
    if (count == (r->finding ? CRASHES_REPEATS_MAX : CRASHES_OTHER_REPEATS_MAX))
        return weight == CRASHES_DEPENDENT &&
               crashes_is_due(c->log_times, key, CRASHES_AGAIN_NS);
    json_object_set_new(counts, key, json_integer(count + 1));
    return true;
}

/* Tabs become spaces, since notes have no control characters. */
static struct value
crashes_quote_line(struct arena *a, const char *line)
{
    CLEANUP(buf_release) struct buf plain = {.max = 4 * LOG_SCAN_LINE_MAX};

    for (; *line == '\t'; line++)
        buf_puts(&plain, "    ");
    text_plain(&plain, line, strlen(line));
    return (struct value){
        .type = VALUE_STRING,
        .string = {arena_strdup(a, buf_text(&plain)), plain.len}};
}

static void
crashes_put(const struct crashes_file *f, const struct log_report *r,
            struct note *note)
{
    struct value quote[LOG_SCAN_QUOTE_MAX];

    for (unsigned i = 0; i < r->quote_count; i++)
        quote[i] = crashes_quote_line(&note->arena, r->quote[i]);
    if (r->excusable)
        note_bool(note, "excusable", true);
    note_text(note, "file", f->name);
    note_text(note, "kind", r->kind);
    note_text(note, "text", r->text);
    note_text(note, "frame", r->frame);
    fields_set_list(&note->arena, &note->fields, "quote", quote,
                    r->quote_count);
    note_record(note, *f->all->history);
}

static void
crashes_record_suspect(const struct crashes_file *f, const struct log_report *r,
                       bool is_line)
{
    struct note note = {.name = "suspect", .node = f->all->node};
    json_t *counts = f->all->suspects[is_line];
    char text[LOG_TEMPLATE_MAX], frame[LOG_TEMPLATE_MAX];
    CLEANUP_FREE char *template =
        xasprintf("%s%s%s", log_template(r->text, strlen(r->text), text),
                  r->frame[0] == '\0' ? "" : " at ",
                  log_template(r->frame, strlen(r->frame), frame));
    const char *key = json_object_get(counts, template) != NULL || r->serious ||
                              json_object_size(counts) < CRASHES_SUSPECTS_MAX
                          ? template
                          : FINDINGS_OVERFLOW;
    int64_t run_ns = clock_now_ns(clock_monotonic()) - f->all->begun_ns, count;

    if (json_object_size(counts) >= 2 * CRASHES_SUSPECTS_MAX &&
        json_object_get(counts, key) == NULL)
        key = FINDINGS_OVERFLOW;
    count = json_get_int(counts, key);
    json_object_set_new(counts, key, json_integer(count + 1));
    if ((count > 0 && !r->excusable) ||
        !crashes_is_due(
            f->all->suspect_times, key,
            count == 0 ? 0
                       : MAX(CRASHES_AGAIN_NS, run_ns / CRASHES_AGAIN_SHARE)))
        return;
    if (count > 0)
        note_bool(&note, "again", true);
    note_text(&note, "template", key);
    if (r->serious)
        note_bool(&note, "serious", true);
    crashes_put(f, r, &note);
}

static void
crashes_record_repeats(struct crashes *c, json_t *counts, const char *kind)
{
    const char *template;
    json_t *count;

    json_object_foreach (counts, template, count) {
        struct note note = {.name = "repeated", .node = c->node};

        if (json_integer_value(count) == 1)
            continue;
        note_text(&note, "kind", kind);
        note_text(&note, "template", template);
        note_int(&note, "count", json_integer_value(count));
        note_record(&note, *c->history);
    }
}

static void
crashes_record(void *ctx, const struct log_report *r)
{
    const struct crashes_file *f = ctx;
    struct note note = {.name = "log", .node = f->all->node};
    bool is_line = strcmp(r->kind, "error") == 0;

    if (r->suspect)
        crashes_record_suspect(f, r, is_line);
    if (is_line || !crashes_within_limits(f->all, r))
        return;
    note_bool(&note, "finding", r->finding);
    if (r->uncaught)
        note_bool(&note, "uncaught", true);
    if (r->ends_process)
        note_bool(&note, "ends_process", true);
    crashes_put(f, r, &note);
}

/* The output of these commands is not the daemon's. */
static bool
crashes_is_command(const char *file)
{
    static const char *const logs[] = {"prepare.log", "install.log",
                                       "setup.log", "init.log", "stop.log"};

    for (size_t i = 0; i < ARRAY_LEN(logs); i++)
        if (strcmp(file, logs[i]) == 0)
            return true;
    return false;
}

/* The limits of watches, semaphores and keys have the same error. */
static void
crashes_check_space(struct crashes *c, const char *line)
{
    static const char *const others[] = {"inotify", "watcher", "semget",
                                         "shmget",  "keyring", NULL};
    struct note note = {.name = "no_space", .node = c->node};
    int64_t now_ns;

    if ((strstr(line, "o space left on device") == NULL &&
         strstr(line, "isk quota exceeded") == NULL) ||
        text_has_phrase(line, others))
        return;
    now_ns = clock_now_ns(clock_monotonic());
    if (c->no_space_ns != 0 &&
        now_ns - c->no_space_ns < CRASHES_NO_SPACE_APART_NS)
        return;
    c->no_space_ns = now_ns;
    note_record(&note, *c->history);
}

void
crashes_line(struct crashes *c, const char *file, const char *line)
{
    struct crashes_file *f = c->files;

    if (crashes_is_command(file))
        return;
    while (f != NULL && strcmp(f->name, file) != 0)
        f = f->next;
    if (f == NULL) {
        f = xcalloc(1, sizeof(*f));
        *f = (struct crashes_file){c, c->files, xstrdup(file),
                                   log_scan_new(c->rules, crashes_record, f)};
        c->files = f;
    }
    crashes_check_space(c, line);
    log_scan_line(f->scan, line, clock_now_ns(clock_monotonic()));
}

void
crashes_renew(struct crashes *c)
{
    json_object_clear(c->counts[CRASHES_OTHER]);
}

void
crashes_idle(struct crashes *c)
{
    for (struct crashes_file *f = c->files; f != NULL; f = f->next)
        log_scan_idle(f->scan, clock_now_ns(clock_monotonic()));
}

struct crashes *
crashes_new(const char *node, const struct crash_rules *rules,
            struct history_writer *const *history)
{
    struct crashes *c = xcalloc(1, sizeof(*c));

    *c = (struct crashes){
        .node = node,
        .rules = rules,
        .history = history,
        .counts = {json_object(), json_object(), json_object()},
        .log_times = json_object(),
        .suspect_times = json_object(),
        .begun_ns = clock_now_ns(clock_monotonic()),
        .suspects = {json_object(), json_object()}};
    return c;
}

void
crashes_free(struct crashes *c)
{
    if (c == NULL)
        return;
    for (struct crashes_file *f = c->files, *next; f != NULL; f = next) {
        next = f->next;
        log_scan_free(f->scan);
        free(f->name);
        free(f);
    }
    for (size_t i = 0; i < 2; i++) {
        crashes_record_repeats(c, c->suspects[i],
                               i == 0 ? "exception" : "error");
        json_decref(c->suspects[i]);
    }
    for (size_t i = 0; i < CRASHES_WEIGHTS; i++)
        json_decref(c->counts[i]);
    json_decref(c->log_times);
    json_decref(c->suspect_times);
    free(c);
}
