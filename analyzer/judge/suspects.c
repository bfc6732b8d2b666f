/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/judge/findings.h"
#include "analyzer/judge/suspects.h"
#include "base/json-get.h"
#include "base/log-template.h"
#include "base/program/locks.h"
#include "base/text/phrases.h"

/* So often an error must alternate with successful writes to be lasting. */
#define SUSPECTS_LASTING_MIN 4

struct suspect_row {
    const char *name; /* the signature */
    struct result_suspect *suspect;
};

struct suspects {
    const struct table *table;
    int64_t first_fault_ns; /* INT64_MAX: there was none */
    DICT_OF(struct suspect_row) all;
    struct counts routine; /* by signature */
    uint32_t last_fault;   /* its last event */
    const struct workload_result *result;
};

/* Returns the suspect of that signature. The first event is its example. */
static struct result_suspect *
suspects_see(struct suspects *s, const char *kind, const char *signature,
             const char *text, uint32_t event, uint16_t node, int64_t count)
{
    struct suspect_row *row = DICT_PUT(s->all, signature);
    struct result_suspect *suspect = row->suspect;

    if (suspect == NULL) {
        suspect = row->suspect = xcalloc(1, sizeof(*suspect));
        suspect->signature = result_text(signature);
        suspect->kind = xstrdup(kind);
        suspect->text = result_text(text);
        suspect->time_ns = optional_int_of(findings_time_ns(s->table, event));
        event_list_add(&suspect->events, event);
    }
    suspect->count += count;
    if (node != 0)
        strings_add(&suspect->nodes, s->table->names[node]);
    return suspect;
}

/* ---- logs and exits ---- */

/* Returns whether a finding has this message: loggers often print it once more
 * before they panic or exit. */
static bool
suspects_is_crash_message(const struct suspects *s, const char *template)
{
    size_t len = strlen(template);

    FOR_EACH (checker, s->result->checkers) {
        FOR_EACH (crash, checker->crashes) {
            const char *message = crash->error ?: crash->line ?: "";

            if (len > 0 && len <= strlen(message) &&
                strcmp(message + strlen(message) - len, template) == 0)
                return true;
        }
    }
    return false;
}

/* Peers knock while a node restarts, and a starved host is a pause. */
static bool
suspects_is_excused(const struct table *t, const struct remark *r)
{
    struct moment now = moment_of(t, r->event);

    return touched_excuses_log(t, r) ||
           (fields_flag(&r->fields, "excusable") &&
            (DISTURBANCE_FIRST(t, REACH_WATCHDOG, .from = now, .to = now) !=
                 NULL ||
             (json_array_size(json_object_get(t->meta, "nodes")) > 1 &&
              DISTURBANCE_FIRST(t, REACH_ERRORS, .from = now, .to = now) !=
                  NULL)));
}

/* 'r' is a note "suspect" or "repeated". */
static void
suspects_take_log(struct suspects *s, const struct remark *r)
{
    bool is_line = strcmp(fields_text(&r->fields, "kind"), "error") == 0;
    bool repeated = remark_is_note(r, "repeated");
    CLEANUP_FREE char *signature =
        xasprintf("logged %s: %s", is_line ? "error" : "exception",
                  fields_text(&r->fields, "template"));
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};
    int64_t count = fields_number(&r->fields, "count");
    struct result_suspect *suspect;

    if (repeated ? DICT_GET(s->all, signature) == NULL || count < 1 ||
                       count > UINT32_MAX
                 : crash_is_provoked(s->table, r))
        return;
    if (is_line && !repeated && r->time_ns < s->first_fault_ns &&
        strcmp(fields_text(&r->fields, "template"), FINDINGS_OVERFLOW) != 0)
        counts_add(&s->routine, signature, 1);
    if (suspects_is_crash_message(s, fields_text(&r->fields, "template")) ||
        (fields_flag(&r->fields, "again") &&
         DICT_GET(s->all, signature) != NULL) ||
        suspects_is_excused(s->table, r))
        return;
    buf_printf(&text, "%s logged ", s->table->names[r->node]);
    crash_describe(r, &text);
    suspect = suspects_see(s, is_line ? "error" : "exception", signature,
                           buf_text(&text), r->event, r->node,
                           repeated ? count - 1 : 1);
    suspect->serious |= fields_flag(&r->fields, "serious");
    if (suspect->quote == NULL)
        suspect->quote = crash_quote(r);
}

/* 'r' is a note "log". A thread that a fault has ended is still gone. */
static void
suspects_take_report(struct suspects *s, const struct remark *r)
{
    const char *line = fields_text(&r->fields, "text"),
               *frame = fields_text(&r->fields, "frame");
    char masked_line[LOG_TEMPLATE_MAX], masked_frame[LOG_TEMPLATE_MAX];
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};
    CLEANUP_FREE char *signature = NULL;
    struct result_suspect *suspect;

    log_template(line, strlen(line), masked_line);
    if (!fields_flag(&r->fields, "finding") ||
        touched_log_counts(s->table, r) || crash_is_provoked(s->table, r) ||
        suspects_is_crash_message(s, masked_line) ||
        (fields_flag(&r->fields, "ends_process") &&
         suspects_is_excused(s->table, r)))
        return;
    signature = xasprintf("logged exception: %s%s%s", masked_line,
                          frame[0] == '\0' ? "" : " at ",
                          log_template(frame, strlen(frame), masked_frame));
    buf_printf(&text, "%s logged ", s->table->names[r->node]);
    crash_describe(r, &text);
    suspect = suspects_see(s, "exception", signature, buf_text(&text), r->event,
                           r->node, 1);
    suspect->serious |= !fields_flag(&r->fields, "excusable");
    if (suspect->quote == NULL)
        suspect->quote = crash_quote(r);
}

static void
suspects_take_worker(struct suspects *s, const struct remark *r)
{
    CLEANUP_FREE char *how = crash_exit(r);
    CLEANUP_FREE char *signature = xasprintf("worker exit: %s", how);
    CLEANUP_FREE char *text = xasprintf(
        "%s: the worker %s ended under a fault (%s)", s->table->names[r->node],
        fields_text(&r->fields, "process"), how);

    if (fields_flag(&r->fields, "worker") &&
        !fields_flag(&r->fields, "by_design") &&
        fields_get(&r->fields, "status") != NULL &&
        touched_by_fault(s->table, r) && !crash_is_provoked(s->table, r))
        suspects_see(s, "exit", signature, text, r->event, r->node, 1);
}

static void
suspects_take_exit(struct suspects *s, const struct remark *r)
{
    json_auto_t *text = deaths_describe_one(s->table, r);
    CLEANUP_FREE char *how = crash_exit(r);
    CLEANUP_FREE char *signature = xasprintf("unexplained exit: %s", how);

    if (text != NULL)
        suspects_see(s, "exit", signature, json_string_value(text), r->event,
                     r->node, 1);
}

/* ---- errors of clients ---- */

static bool
suspects_is_forbidden(const struct table *t, const char *template)
{
    FOR_EACH_NOTE (r, t, "forbidden") {
        const char *text = fields_text(&r->fields, "text");
        char masked[LOG_TEMPLATE_MAX];

        if (strcmp(log_template(text, strlen(text), masked), template) == 0)
            return true;
    }
    return false;
}

/*
 * Marks the errors with which a node goes on refusing some writes after the
 * last heal, while it accepts others. No outage explains those.
 */
static void
suspects_find_lasting(const struct suspects *s, bool *ret)
{
    const struct table *t = s->table;
    const struct attempts *a = &t->attempts;
    CLEANUP_FREE uint32_t *writes = xcalloc(t->name_count, sizeof(*writes));
    CLEANUP(map_release) struct map writes_before = {0};
    CLEANUP(map_release) struct map turns = {0};

    for (uint32_t op = 0; op < t->operations.count; op++) {
        uint32_t i = attempt_first(t, op), *before, *count;
        struct id128 key;

        if (!t->operations.mutation[op] || i == TABLE_NONE ||
            a->invoke[i] < s->last_fault)
            continue;
        writes[a->node[i]] += a->outcome[i] == OUTCOME_OK;
        if (a->outcome[i] == OUTCOME_OK)
            continue;
        key = (struct id128){a->node[i], a->error[i]};
        before = map_put(&writes_before, key);
        count = map_put(&turns, key);
        *count =
            *count == MAP_NONE ? 0 : *count + (*before != writes[a->node[i]]);
        *before = writes[a->node[i]];
        ret[a->error[i]] |= *count >= SUSPECTS_LASTING_MIN;
    }
}

static bool
suspects_is_explained(const char *error, bool lasting)
{
    return text_names_outage(error) && (!lasting || text_names_timing(error) ||
                                        text_names_contention(error));
}

/* The name of an error may be a code, so numbers are masked only in a text. */
static void
suspects_take_error(struct suspects *s, uint32_t attempt, uint32_t count,
                    bool lasting)
{
    /* Ordeal's own names, and refusals that its workloads ask for. */
    static const char *const usual[] = {
        "client ",  "unnamed",   "unsupported",  "insufficient funds",
        "not held", "malformed", "server error", NULL};
    const struct table *t = s->table;
    const struct attempts *a = &t->attempts;
    const char *error = t->names[a->error[attempt]];
    CLEANUP_FREE char *signature = NULL, *text = NULL;
    char masked[LOG_TEMPLATE_MAX];
    struct result_suspect *suspect;

    log_template(error, strlen(error), masked);
    if (suspects_is_explained(error, lasting) ||
        strcmp(error, LOCK_ANSWERED_LATE) == 0 ||
        (t->promises.retries && remembers_expects_error(error)) ||
        text_has_phrase(error, usual) || suspects_is_forbidden(t, masked))
        return;
    signature = xasprintf("client error: %s",
                          strchr(error, ' ') == NULL ? error : masked);
    if (table_time(t, a->complete[attempt]) < s->first_fault_ns)
        counts_add(&s->routine, signature, 1);
    text = xasprintf("an attempt through %s ended with the error '%s'",
                     t->names[a->node[attempt]], error);
    suspect = suspects_see(s, "client", signature, text, a->complete[attempt],
                           a->node[attempt], count);
    /* Known findings may name an HTTP error by its status alone. */
    if (strncmp(error, "http_", 5) == 0 && strchr(error, ' ') != NULL) {
        free(suspect->former);
        suspect->former =
            xasprintf("client error: %.*s", (int)strcspn(error, ": "), error);
    }
}

/*
 * Some requests have no other way to be refused than to fail. A lock may be
 * held, and a node that lags must not serve a read with a later fence. The
 * latter's error is still a suspect where another request gets it.
 */
static void
suspects_drop_refusals(const struct table *t, uint32_t *counts)
{
    for (uint32_t op = 0; t->promises.run && op < t->operations.count; op++) {
        enum function f = t->operations.function[op];
        bool is_lock = f == FUNCTION_ACQUIRE || f == FUNCTION_RENEW;

        if (!is_lock && t->operations.claim[op] != CLAIM_FENCED)
            continue;
        for (uint32_t i = attempt_first(t, op); i != TABLE_NONE;
             i = attempt_next(t, i)) {
            uint32_t *count = &counts[t->attempts.error[i]];

            if (t->attempts.outcome[i] == OUTCOME_FAIL && *count > 0)
                *count = is_lock ? 0 : *count - 1;
        }
    }
}

static void
suspects_take_errors(struct suspects *s)
{
    const struct table *t = s->table;
    const struct attempts *a = &t->attempts;
    CLEANUP_FREE uint32_t *counts = xcalloc(t->name_count, sizeof(*counts));
    CLEANUP_FREE uint32_t *firsts = xcalloc(t->name_count, sizeof(*firsts));
    CLEANUP_FREE bool *lasting = xcalloc(t->name_count, sizeof(*lasting));

    if (s->first_fault_ns != INT64_MAX)
        suspects_find_lasting(s, lasting);
    for (uint32_t i = 0; i < a->count; i++) {
        uint16_t error = a->outcome[i] == OUTCOME_OK ? 0 : a->error[i];

        if (error != 0 && a->complete[i] != TABLE_NONE &&
            (counts[error]++ == 0 ||
             a->complete[i] < a->complete[firsts[error]]))
            firsts[error] = i;
    }
    suspects_drop_refusals(t, counts);
    for (uint32_t error = 1; error < t->name_count; error++)
        if (counts[error] > 0)
            suspects_take_error(s, firsts[error], counts[error],
                                lasting[error]);
}

/* ---- the list ---- */

/* Moves all that was seen into the result. */
static void
suspects_conclude(struct suspects *s, struct workload_result *result)
{
    FOR_EACH (row, s->all) {
        if (counts_get(&s->routine, row->name) == 0)
            LIST_ADD(result->suspects, row->suspect);
        else
            schema_free(&result_suspect_schema, row->suspect);
    }
    FOR_EACH (row, s->routine)
        strings_append(&result->routine, row->name);
    result_rank_suspects(&result->suspects);
    result->is_run = true;
    dict_release(&s->all.dict);
    counts_release(&s->routine);
}

void
suspects_add(struct workload_result *result, const struct table *t)
{
    const struct disturbance *first = DISTURBANCE_FIRST(t, REACH_ONSET);
    struct suspects s = {.table = t,
                         .first_fault_ns = first == NULL
                                               ? INT64_MAX
                                               : first->fault->begun.time_ns,
                         .last_fault = disturbances_last_fault_event(t),
                         .result = result};

    FOR_EACH_NOTE (r, t, "suspect", "repeated")
        suspects_take_log(&s, r);
    FOR_EACH_NOTE (r, t, "log")
        suspects_take_report(&s, r);
    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT) {
        suspects_take_exit(&s, d->note);
        suspects_take_worker(&s, d->note);
    }
    suspects_take_errors(&s);
    findings_add_excused(result, t);
    suspects_conclude(&s, result);
}
