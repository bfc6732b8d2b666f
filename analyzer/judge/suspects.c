/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/analyzer.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/judge/findings.h"
#include "analyzer/judge/suspects.h"
#include "base/json-get.h"
#include "base/log-template.h"
#include "base/text/phrases.h"

/* So often an error must alternate with successful writes to be lasting. */
#define SUSPECTS_LASTING_MIN 4

struct suspects {
    const struct table *table;
    int64_t first_fault_ns; /* INT64_MAX: there was none */
    json_t *all, *routine;  /* by signature */
    uint32_t last_fault;    /* its last event */
    const json_t *checkers;
};

/* Returns the suspect of that signature. The first event is its example. */
static json_t *
suspects_see(struct suspects *s, const char *kind, const char *signature,
             const char *text, uint32_t event, uint16_t node, int64_t count)
{
    json_t *suspect = json_object_get(s->all, signature), *nodes;
    size_t i = 0;

    if (suspect == NULL) {
        suspect = json_pack(
            "{s:s, s:s, s:i, s:[], s:[I], s:I, s:s}", "signature", signature,
            "kind", kind, "count", 0, "nodes", "events", (json_int_t)event,
            "time_ns",
            (json_int_t)((uint64_t)table_time(s->table, event) -
                         (uint64_t)json_get_int(s->table->meta, "zero_ns")),
            "text", text);
        json_object_set_new(s->all, signature, suspect);
    }
    json_integer_set(json_object_get(suspect, "count"),
                     json_get_int(suspect, "count") + count);
    nodes = json_object_get(suspect, "nodes");
    while (i < json_array_size(nodes) &&
           !json_string_is(json_array_get(nodes, i), s->table->names[node]))
        i++;
    if (node != 0 && i == json_array_size(nodes))
        json_array_append_new(nodes, json_string(s->table->names[node]));
    return suspect;
}

/* ---- logs and exits ---- */

/* Returns whether a finding has this message: loggers often print it once more
 * before they panic or exit. */
static bool
suspects_is_crash_message(const struct suspects *s, const char *template)
{
    size_t len = strlen(template), i, k;
    json_t *checker, *crash;

    json_array_foreach (s->checkers, i, checker) {
        json_array_foreach (json_object_get(checker, "crashes"), k, crash) {
            const char *message = json_get_string_or(
                crash, "error", json_get_text(crash, "line"));

            if (len > 0 && len <= strlen(message) &&
                strcmp(message + strlen(message) - len, template) == 0)
                return true;
        }
    }
    return false;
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
    const struct value *quote = fields_get(&r->fields, "quote");
    int64_t count = fields_number(&r->fields, "count");
    json_t *suspect;

    if (repeated ? json_object_get(s->all, signature) == NULL || count < 1 ||
                       count > UINT32_MAX
                 : crash_is_provoked(s->table, r))
        return;
    if (is_line && !repeated && r->time_ns < s->first_fault_ns &&
        strcmp(fields_text(&r->fields, "template"), FINDINGS_OVERFLOW) != 0)
        json_object_set_new(s->routine, signature, json_true());
    if (suspects_is_crash_message(s, fields_text(&r->fields, "template")))
        return;
    buf_printf(&text, "%s logged ", s->table->names[r->node]);
    crash_describe(r, &text);
    suspect = suspects_see(s, is_line ? "error" : "exception", signature,
                           buf_text(&text), r->event, r->node,
                           repeated ? count - 1 : 1);
    if (fields_flag(&r->fields, "serious"))
        json_object_set_new(suspect, "serious", json_true());
    if (quote != NULL && json_object_get(suspect, "quote") == NULL)
        json_object_set_new(suspect, "quote", value_to_json(quote));
}

static void
suspects_take_exit(struct suspects *s, const struct remark *r)
{
    json_auto_t *text = deaths_describe_one(s->table, r), *how = crash_exit(r);
    CLEANUP_FREE char *signature =
        xasprintf("unexplained exit: %s", json_string_value(how));

    if (text != NULL)
        suspects_see(s, "exit", signature, json_string_value(text), r->event,
                     r->node, 1);
}

static void
suspects_take_spared(struct suspects *s, const struct remark *r)
{
    const char *file = fields_text(&r->fields, "file");
    CLEANUP_FREE char *signature = xasprintf("untested data: %s", file);
    CLEANUP_FREE char *text =
        xasprintf("%s read %s when it restarted. Power cuts spare /data/log, "
                  "so its durability is not tested: keep data in {data}",
                  s->table->names[r->node], file);

    json_object_set_new(
        suspects_see(s, "data", signature, text, r->event, r->node, 1),
        "serious", json_true());
}

/* ---- errors of clients ---- */

static bool
suspects_is_forbidden(const struct table *t, const char *template)
{
    for (uint32_t i = 0; i < t->remark_count; i++) {
        const char *text = fields_text(&t->remarks[i].fields, "text");
        char masked[LOG_TEMPLATE_MAX];

        if (remark_is_note(&t->remarks[i], "forbidden") &&
            strcmp(log_template(text, strlen(text), masked), template) == 0)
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
    json_t *suspect;

    log_template(error, strlen(error), masked);
    if (suspects_is_explained(error, lasting) ||
        (t->promises.retries && remembers_expects_error(error)) ||
        text_has_phrase(error, usual) || suspects_is_forbidden(t, masked))
        return;
    signature = xasprintf("client error: %s",
                          strchr(error, ' ') == NULL ? error : masked);
    if (table_time(t, a->complete[attempt]) < s->first_fault_ns)
        json_object_set_new(s->routine, signature, json_true());
    text = xasprintf("an attempt through %s ended with the error '%s'",
                     t->names[a->node[attempt]], error);
    suspect = suspects_see(s, "client", signature, text, a->complete[attempt],
                           a->node[attempt], count);
    /* Known findings may name an HTTP error by its status alone. */
    if (strncmp(error, "http_", 5) == 0 && strchr(error, ' ') != NULL)
        json_object_set_new(suspect, "former",
                            json_sprintf("client error: %.*s",
                                         (int)strcspn(error, ": "), error));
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
    for (uint32_t error = 1; error < t->name_count; error++)
        if (counts[error] > 0)
            suspects_take_error(s, firsts[error], counts[error],
                                lasting[error]);
}

/* ---- the list ---- */

static int
suspects_compare(const void *a, const void *b)
{
    static const char *const rarity[] = {"runs", "count"};
    const json_t *x = *(json_t *const *)a, *y = *(json_t *const *)b;

    if (json_get_bool(x, "serious") != json_get_bool(y, "serious"))
        return json_get_bool(x, "serious") ? -1 : 1;
    for (size_t i = 0; i < ARRAY_LEN(rarity); i++)
        if (json_get_int(x, rarity[i]) != json_get_int(y, rarity[i]))
            return json_get_int(x, rarity[i]) < json_get_int(y, rarity[i]) ? -1
                                                                           : 1;
    return strcmp(json_get_text(x, "signature"), json_get_text(y, "signature"));
}

json_t *
analyzer_rank_suspects(json_t *all, const json_t *routine)
{
    CLEANUP_FREE json_t **sorted =
        xcalloc(json_object_size(all) + 1, sizeof(json_t *));
    json_t *list = json_array(), *suspect;
    const char *signature;
    size_t count = 0;

    json_object_foreach (all, signature, suspect) {
        if (json_object_get(routine, signature) == NULL)
            sorted[count++] = suspect;
    }
    qsort(sorted, count, sizeof(json_t *), suspects_compare);
    for (size_t i = 0; i < count; i++)
        json_array_append(list, sorted[i]);
    return list;
}

void
suspects_add(json_t *result, const struct table *t)
{
    json_auto_t *all = findings_excused(result, t), *routine = json_object();
    struct suspects s = {
        t,
        t->faults.count == 0 ? INT64_MAX : t->faults.items[0].begun.time_ns,
        all,
        routine,
        t->faults.last_event,
        json_object_get(result, "checkers")};
    json_t *usual = json_array(), *unused;
    const char *signature;

    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct remark *r = &t->remarks[i];

        if (remark_is_note(r, "suspect") || remark_is_note(r, "repeated"))
            suspects_take_log(&s, r);
        else if (remark_is_note(r, "exit"))
            suspects_take_exit(&s, r);
        else if (remark_is_note(r, "spared"))
            suspects_take_spared(&s, r);
    }
    suspects_take_errors(&s);
    json_object_foreach (routine, signature, unused)
        json_array_append_new(usual, json_string(signature));
    json_object_set_new(result, "suspects",
                        analyzer_rank_suspects(all, routine));
    json_object_set_new(result, "routine", usual);
}
