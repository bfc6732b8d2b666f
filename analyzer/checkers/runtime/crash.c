/* SPDX-License-Identifier: Apache-2.0 */
/* The "crashes" of a result: what gates and hunts group findings by. */
#include "config.h"

#include <signal.h>

#include "analyzer/checkers/runtime/runtime.h"
#include "base/json-get.h"
#include "base/log-template.h"
#include "base/text/phrases.h"

/* Fewer than the driver records of one node, so its limit shows here, too. */
#define CRASHES_MAX 48

bool
crash_ends_service(const struct remark *ended, const struct remark *like)
{
    return fields_get(&ended->fields, "process") == NULL &&
           strcmp(fields_text(&ended->fields, "service"),
                  fields_text(&like->fields, "service")) == 0;
}

bool
crash_is_provoked(const struct table *t, const struct remark *r)
{
    const char *node = t->names[r->node];
    struct moment now = moment_of(t, r->event);
    const struct disturbance *cause = DISTURBANCE_LAST(
        t, REACH_CRASH, .node = node, .from = moment_before(r), .to = now);

    if (cause == NULL || crash_is_sanitizer(r) ||
        fields_number(&r->fields, "signal") == SIGSEGV)
        return false;
    if (!remark_is_note(r, "exit") || cause->at[STAGE_HEALED].event > r->event)
        return true;
    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT, .node = node,
                          .from = cause->at[STAGE_BEGUN], .to = now)
        if (crash_ends_service(d->note, r))
            return false;
    return true;
}

bool
crash_is_defect(const struct remark *log)
{
    static const char *const parsing[] = {
        "pars",     "unpack", "decod",     "unmarshal", "deserializ", "corrupt",
        "checksum", "crc",    "malformed", "magic",     "syntax",     NULL};

    return log != NULL &&
           (crash_is_sanitizer(log) ||
            strcmp(fields_text(&log->fields, "kind"), "assertion") == 0 ||
            text_has_phrase(fields_text(&log->fields, "text"), parsing) ||
            strstr(fields_text(&log->fields, "text"), "panicked: assertion") !=
                NULL);
}

bool
crash_blames_disk(const struct remark *log)
{
    static const char *const writing[] = {
        "writ",  "sync",     "fsync",    "fdatasync", "flush",
        "alloc", "falloc",   "prealloc", "sav",       "creat",
        "disk",  "io error", "os error", NULL};
    const char *text = fields_text(&log->fields, "text");

    return text_names_space(text) || text_has_phrase(text, writing);
}

void
crash_describe(const struct remark *log, struct buf *out)
{
    const char *frame = fields_text(&log->fields, "frame");

    buf_printf(out, "'%s'%s%s", fields_text(&log->fields, "text"),
               frame[0] == '\0' ? "" : " at ", frame);
}

static char *
crash_masked(const struct remark *log, const char *key)
{
    const char *text = log == NULL ? "" : fields_text(&log->fields, key);
    char masked[LOG_TEMPLATE_MAX];

    return result_text(log_template(text, strlen(text), masked));
}

struct strings *
crash_quote(const struct remark *log)
{
    const struct value *quote =
        log == NULL ? NULL : fields_get(&log->fields, "quote");
    json_auto_t *json = quote == NULL ? NULL : value_to_json(quote);
    struct strings *lines = json == NULL ? NULL : xcalloc(1, sizeof(*lines));

    if (lines != NULL)
        schema_load(&strings_schema, json, lines);
    return lines;
}

char *
crash_how(const struct remark *ended)
{
    int64_t number;

    if (fields_int(&ended->fields, "signal", &number))
        return xasprintf("signal %lld", (long long)number);
    if (fields_int(&ended->fields, "status", &number))
        return xasprintf("exit status %lld", (long long)number);
    return xstrdup("an unknown status");
}

char *
crash_exit(const struct remark *ended)
{
    CLEANUP_FREE char *how = crash_how(ended);

    return xasprintf("%s, %s", fields_text(&ended->fields, "service"), how);
}

static bool
crash_has_served(const struct table *t, const struct remark *ended,
                 int64_t lived_ns)
{
    const struct attempts *a = &t->attempts;

    for (uint32_t i = 0; i < a->count && a->invoke[i] < ended->event; i++)
        if (a->outcome[i] == OUTCOME_OK && a->node[i] == ended->node &&
            a->complete[i] < ended->event &&
            runtime_seconds(table_time(t, a->invoke[i]), ended->time_ns) <
                runtime_seconds(0, lived_ns))
            return true;
    return false;
}

const struct remark *
crash_failed_start(const struct table *t, const struct remark *ended)
{
    for (const struct remark *r = ended;
         (r = NOTES_NEXT(t, r, "failed_start", "exit")) != NULL;) {
        if (r->node != ended->node || fields_number(&r->fields, "pid") !=
                                          fields_number(&ended->fields, "pid"))
            continue;
        if (!remark_is_note(r, "failed_start") ||
            crash_has_served(t, ended, fields_number(&r->fields, "lived_ns")))
            return NULL;
        return r;
    }
    return NULL;
}

/* A crash report says more than the last error. */
static void
crash_add_start(struct result_witness *crash, const struct remark *start,
                bool reported)
{
    if (start == NULL)
        return;
    if (!reported)
        crash->error = crash_masked(start, "text");
    crash->shape = result_text(fields_text(&start->fields, "shape"));
}

static bool
crash_same(const struct result_witness *a, const struct result_witness *b)
{
    return string_is(a->exit ?: "", b->exit ?: "") &&
           string_is(a->line ?: "", b->line ?: "") &&
           string_is(a->frame ?: "", b->frame ?: "") &&
           string_is(a->error ?: "", b->error ?: "") &&
           string_is(a->shape ?: "", b->shape ?: "");
}

static struct result_witness *
crash_new(const struct remark *log, const struct remark *ended,
          const char *text)
{
    struct result_witness *crash = result_witness_new(NULL, text);

    crash->line = crash_masked(log, "text");
    crash->frame = crash_masked(log, "frame");
    crash->quote = crash_quote(log);
    if (log != NULL)
        event_list_add(&crash->events, log->event);
    if (ended != NULL) {
        event_list_add(&crash->events, ended->event);
        crash->exit = crash_exit(ended);
    }
    return crash;
}

/* Takes the crash. */
static void
crash_list(struct result_witnesses *all, struct result_witness *crash)
{
    bool listed = false;

    FOR_EACH (other, *all)
        listed |= crash_same(other, crash);
    if (!listed && all->count < CRASHES_MAX) {
        LIST_ADD(*all, crash);
        return;
    }
    if (!listed && all->count == CRASHES_MAX) {
        struct result_witness *rest =
            LIST_ADD(*all, crash_new(NULL, NULL, crash->text));

        string_set(&rest->line, FINDINGS_OVERFLOW);
        rest->events = crash->events;
        crash->events = (struct event_list){0};
    }
    schema_free(&result_witness_schema, crash);
}

void
crash_add(struct checker_run *run, const struct remark *log,
          const struct remark *ended, const char *text)
{
    struct result_witness *crash = crash_new(log, ended, text);

    if (ended != NULL)
        crash_add_start(crash, crash_failed_start(run->table, ended),
                        log != NULL);
    crash_list(&run->finding.entry.crashes, crash);
}

void
crash_excuse(struct checker_run *run, const struct remark *log,
             const struct remark *ended, const char *text, const char *why)
{
    CLEANUP_FREE char *both = xasprintf("%s, which can explain: %s", why, text);

    crash_list(&run->finding.entry.excused, crash_new(log, ended, both));
}
