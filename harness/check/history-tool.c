/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both commands are one pass over the reader: cat prints as it goes and keeps
 * the key of each open attempt; stat keeps a small table per function and, to
 * say which ambiguities were resolved, 24 bytes per operation.
 *
 * Damage, a full pipe or a broken line ends the pass with an error after what
 * was good has been printed.  A history without a seal is said to be one.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "analyzer/history-tool.h"
#include "analyzer/promises.h"
#include "base/arena.h"
#include "base/array.h"
#include "base/buf.h"
#include "base/faults/fault-stage.h"
#include "base/json-get.h"
#include "base/map.h"
#include "base/print.h"
#include "base/value-text.h"

#define TOOL_LINE_BYTES_MAX (1u << 20)
/* More functions or errors than this are counted under "(others)". */
#define TOOL_NAMES_MAX 64
/* 1.8 GiB of table: a nightly run has a hundredth of it. */
#define TOOL_OPERATIONS_MAX (48u << 20)

/* ---- filters ---- */

int
history_filter_kinds(struct history_filter *filter, const char *text,
                     struct error *err)
{
    unsigned kinds = 0;

    while (*text != '\0') {
        size_t len = strcspn(text, ",");
        enum event_kind kind;
        char name[16];

        snprintf(name, sizeof(name), "%.*s", (int)(len < 15 ? len : 15), text);
        if (!event_kind_parse(name, &kind))
            return error_set(err, ERROR_CONFIG,
                             "'%s' is not a kind of event; there are invoke, "
                             "ok, fail, unknown, fault and note",
                             name);
        kinds |= 1u << kind;
        text += len + (text[len] == ',');
    }
    filter->kinds = kinds;
    return 0;
}

static int
filter_check(const struct history_filter *filter, struct error *err)
{
    const char *digits = filter->operation;

    if (digits == NULL)
        return 0;
    if (strncmp(digits, "..", 2) == 0)
        digits += 2;
    if (*digits == '\0' || strlen(digits) >= ID128_TEXT_SIZE ||
        strspn(digits, "0123456789abcdefABCDEF") != strlen(digits))
        return error_set(
            err, ERROR_CONFIG,
            "'%s' is not an operation id: give its last 1 to 32 hex digits",
            filter->operation);
    return 0;
}

static bool
filter_operation(const char *digits, struct id128 id)
{
    char text[ID128_TEXT_SIZE];

    if (id128_is_zero(id))
        return false;
    if (strncmp(digits, "..", 2) == 0)
        digits += 2;
    id128_format(id, text);
    return strcasecmp(text + strlen(text) - strlen(digits), digits) == 0;
}

static bool
filter_passes(const struct history_filter *f, const struct event *e,
              int64_t since_ns, const json_t *key)
{
    if (f->key != NULL && !json_get_is(key, "text", f->key) &&
        !json_get_is(key, "key", f->key))
        return false;
    if (f->kinds != 0 && !(f->kinds & 1u << e->kind))
        return false;
    if (f->function != NULL && strcmp(f->function, e->function) != 0)
        return false;
    if (f->node != NULL && (e->node == NULL || strcmp(f->node, e->node) != 0))
        return false;
    if (f->process_set && f->process != e->process)
        return false;
    if ((f->from_set && since_ns < f->from_ns) ||
        (f->to_set && since_ns > f->to_ns))
        return false;
    return f->operation == NULL || filter_operation(f->operation, e->operation);
}

/* ---- cat ---- */

/* Returns {"key", "text"} of the event's attempt, or NULL. 'open' has those of
 * the attempts that are not complete, by process. */
static json_t *
cat_key(json_t *open, const struct event *e, struct buf *scratch)
{
    const struct value *value = fields_get(&e->fields, "key");
    json_t *key;
    char process[16];

    if (e->kind == EVENT_NOTE || e->kind == EVENT_FAULT)
        return NULL;
    snprintf(process, sizeof(process), "%" PRIu32, e->process);
    key = json_incref(json_object_get(open, process));
    json_object_del(open, process);
    if (e->kind != EVENT_INVOKE)
        return key;
    json_decref(key);
    if (value == NULL)
        return NULL;
    buf_reset(scratch);
    value_text(scratch, value);
    key = json_pack("{s:o, s:s}", "key", value_to_json(value), "text",
                    buf_text(scratch));
    json_object_set(open, process, key);
    return key;
}

/* Numbers stand in front when a place is shown: witnesses name them. */
static int
cat_put(FILE *out, const struct event *e, int64_t since_ns, const json_t *key,
        bool json, const struct history_filter *filter, struct buf *line,
        struct error *err)
{
    bool place = filter->event_set;
    int status;

    if (json) {
        json_t *object = event_to_json(e);

        json_object_set(object, "key", json_object_get(key, "key"));
        status = json_dumpf(object, out, JSON_COMPACT);
        json_decref(object);
    } else {
        buf_reset(line);
        if (place)
            buf_printf(line, "%c %8" PRIu64 " ",
                       e->index == filter->event ? '>' : ' ', e->index);
        event_put_line(line, e, since_ns, json_get_string(key, "text"));
        status = fputs(buf_text(line), out);
    }
    return status < 0 || putc('\n', out) == EOF ? print_finish(out, err) : 0;
}

/* Where the run began on the history's clock; of histories that do not tell,
 * their first event. */
static int64_t
cat_zero(const struct history_reader *r, const struct event *first)
{
    const json_t *zero = json_object_get(history_reader_meta(r), "zero_ns");

    return json_is_integer(zero) ? json_integer_value(zero) : first->time_ns;
}

static int64_t
cat_since(const struct event *e, int64_t zero_ns)
{
    return (int64_t)((uint64_t)e->time_ns - (uint64_t)zero_ns);
}

static int
cat_events(FILE *out, struct history_reader *r, bool json,
           const struct history_filter *filter, struct buf *line,
           struct error *err)
{
    json_auto_t *open = json_object();
    struct event e;
    int64_t zero_ns = 0;
    uint64_t printed = 0;
    int status;

    while ((status = history_next(r, &e, err)) > 0) {
        json_auto_t *key = cat_key(open, &e, line);

        if (e.index == 0)
            zero_ns = cat_zero(r, &e);
        if (filter->event_set && e.index > filter->event + HISTORY_AROUND)
            return 1;
        if ((filter->event_set && e.index + HISTORY_AROUND < filter->event) ||
            !filter_passes(filter, &e, cat_since(&e, zero_ns), key))
            continue;
        if (cat_put(out, &e, cat_since(&e, zero_ns), key, json, filter, line,
                    err) < 0)
            return -1;
        if (++printed == filter->limit)
            return 1;
    }
    return status;
}

/* The number of the first event from that time on, or of the last one. */
static int
cat_find(const char *path, int64_t at_ns, uint64_t *ret, struct error *err)
{
    struct history_reader *r = history_reader_open(path, err);
    struct event e = {0};
    int64_t zero_ns = 0;
    int status;

    if (r == NULL)
        return -1;
    while ((status = history_next(r, &e, err)) > 0) {
        if (e.index == 0)
            zero_ns = cat_zero(r, &e);
        *ret = e.index;
        if (cat_since(&e, zero_ns) >= at_ns)
            break;
    }
    history_reader_free(r);
    return status < 0 ? -1 : 0;
}

int
history_cat(FILE *out, const char *path, bool json,
            const struct history_filter *filter, struct error *err)
{
    struct history_filter place = *filter;
    struct history_reader *r;
    struct buf line;
    int status;

    if (filter_check(filter, err) < 0 ||
        (filter->at_set &&
         cat_find(path, filter->at_ns, &place.event, err) < 0))
        return -1;
    place.event_set |= filter->at_set;
    r = history_reader_open(path, err);
    if (r == NULL)
        return -1;
    buf_init(&line, TOOL_LINE_BYTES_MAX);
    if (json) {
        json_t *first = json_pack("{s:i,s:O}", "ordeal-history", 1, "meta",
                                  history_reader_meta(r));

        print_json_line(out, first);
        json_decref(first);
    }
    status = cat_events(out, r, json, &place, &line, err);
    if (status == 0 && !json && !history_reader_sealed(r))
        fprintf(out,
                "# not sealed: the run did not end in order; %" PRIu64
                " bytes of a torn block are dropped\n",
                history_reader_dropped_bytes(r));
    buf_release(&line);
    history_reader_free(r);
    return status < 0 ? -1 : print_finish(out, err);
}

/* ---- stat ---- */

struct stat_row {
    char name[64];
    uint64_t counts[EVENT_KIND_COUNT];
};

struct stat_rows {
    struct stat_row rows[TOOL_NAMES_MAX];
    unsigned count;
};

/* Of one operation id: was an attempt in doubt, did an answer come? */
struct stat_operation {
    uint32_t open; /* attempts without completion */
    bool unknown, answered;
};

struct stat_operations {
    struct map ids; /* to indices of 'all' */
    struct stat_operation *all;
    size_t cap, count;
};

struct stat_state {
    struct stat_rows functions, errors, faults;
    struct stat_operations operations;
    bool remembers; /* else no attempt says what became of another */
    uint64_t event_count;
    int64_t first_ns, last_ns;
};

/* What is counted of faults' lives. */
static const enum fault_stage stat_fault_stages[] = {
    FAULT_STAGE_INJECTED,
    FAULT_STAGE_PROVED,
    FAULT_STAGE_HEALED,
    FAULT_STAGE_PROVED_HEALED,
};

static struct stat_row *
stat_row(struct stat_rows *rows, const char *name)
{
    struct stat_row *row;

    for (unsigned i = 0; i < rows->count; i++)
        if (strncmp(rows->rows[i].name, name, 63) == 0)
            return &rows->rows[i];
    if (rows->count == TOOL_NAMES_MAX - 1)
        name = "(others)";
    else if (rows->count == TOOL_NAMES_MAX)
        return &rows->rows[TOOL_NAMES_MAX - 1];
    row = &rows->rows[rows->count++];
    snprintf(row->name, sizeof(row->name), "%s", name);
    return row;
}

/* NULL when there are more operations than are followed. */
static struct stat_operation *
stat_operation(struct stat_operations *o, struct id128 id)
{
    uint32_t at;

    if (o->count == TOOL_OPERATIONS_MAX)
        return NULL;
    at = map_intern(&o->ids, id);
    if (at == o->count) {
        ARRAY_GROW(o->all, o->count, o->cap, 1024);
        o->all[o->count++] = (struct stat_operation){0};
    }
    return &o->all[at];
}

static void
stat_add_operation(struct stat_state *s, const struct event *e)
{
    struct stat_operation *o;

    if (id128_is_zero(e->operation))
        return;
    o = stat_operation(&s->operations, e->operation);
    if (o == NULL)
        return;
    if (e->kind == EVENT_INVOKE) {
        o->open++;
        return;
    }
    if (o->open > 0)
        o->open--;
    o->unknown |= e->kind == EVENT_UNKNOWN;
    o->answered |= e->kind == EVENT_OK;
}

static void
stat_add(struct stat_state *s, const struct event *e)
{
    if (s->event_count++ == 0)
        s->first_ns = e->time_ns;
    s->last_ns = e->time_ns;
    if (e->kind == EVENT_NOTE)
        return;
    if (e->kind == EVENT_FAULT) {
        struct stat_row *row = stat_row(&s->faults, e->function);

        for (unsigned i = 0; i < ARRAY_LEN(stat_fault_stages); i++)
            if (fault_stage_of(&e->fields) == stat_fault_stages[i])
                row->counts[i]++;
        return;
    }
    stat_row(&s->functions, e->function)->counts[e->kind]++;
    if (e->error != NULL)
        stat_row(&s->errors, e->error)->counts[e->kind]++;
    stat_add_operation(s, e);
}

/* Operations that were ever in doubt, and those of them answered later. */
static void
stat_ambiguities(const struct stat_state *s, uint64_t *ret_ambiguous,
                 uint64_t *ret_resolved)
{
    const struct stat_operations *o = &s->operations;

    *ret_ambiguous = *ret_resolved = 0;
    for (size_t i = 0; s->remembers && i < o->count; i++) {
        const struct stat_operation *op = &o->all[i];

        if (!op->unknown && op->open == 0)
            continue;
        ++*ret_ambiguous;
        *ret_resolved += op->answered;
    }
}

static uint64_t
row_open(const struct stat_row *row)
{
    uint64_t done = row->counts[EVENT_OK] + row->counts[EVENT_FAIL] +
                    row->counts[EVENT_UNKNOWN];
    uint64_t begun = row->counts[EVENT_INVOKE];

    return begun > done ? begun - done : 0;
}

static double
stat_span_s(const struct stat_state *s)
{
    return ((double)s->last_ns - (double)s->first_ns) / (double)NS_PER_S;
}

static double
stat_rate(const struct stat_state *s)
{
    uint64_t attempts = 0;

    for (unsigned i = 0; i < s->functions.count; i++)
        attempts += s->functions.rows[i].counts[EVENT_INVOKE];
    return stat_span_s(s) > 0 ? (double)attempts / stat_span_s(s) : 0;
}

static void
stat_print_text(FILE *out, const struct stat_state *s,
                const struct history_reader *r)
{
    uint64_t ambiguous, resolved;

    stat_ambiguities(s, &ambiguous, &resolved);
    fprintf(out, "events      %" PRIu64 " in %.3f s, %.1f attempts/s, %s\n",
            s->event_count, stat_span_s(s), stat_rate(s),
            history_reader_sealed(r) ? "sealed" : "not sealed");
    if (history_reader_dropped_bytes(r) > 0)
        fprintf(out, "dropped     %" PRIu64 " bytes of a torn block\n",
                history_reader_dropped_bytes(r));
    fprintf(out, "operations  %zu with an id\n", s->operations.count);
    if (s->remembers)
        fprintf(out, "ambiguous   %" PRIu64 ", %" PRIu64 " answered later\n\n",
                ambiguous, resolved);
    else
        fprintf(out, "ambiguous   the system does not remember operation ids: "
                     "each attempt is an execution\n\n");
    fprintf(out, "%-20s %9s %9s %9s %9s %9s\n", "function", "attempts", "ok",
            "fail", "unknown", "open");
    for (unsigned i = 0; i < s->functions.count; i++) {
        const struct stat_row *row = &s->functions.rows[i];

        fprintf(out,
                "%-20s %9" PRIu64 " %9" PRIu64 " %9" PRIu64 " %9" PRIu64
                " %9" PRIu64 "\n",
                row->name, row->counts[EVENT_INVOKE], row->counts[EVENT_OK],
                row->counts[EVENT_FAIL], row->counts[EVENT_UNKNOWN],
                row_open(row));
    }
    if (s->errors.count > 0)
        fprintf(out, "\n%-20s %29s %9s\n", "error", "fail", "unknown");
    for (unsigned i = 0; i < s->errors.count; i++)
        fprintf(out, "%-20s %29" PRIu64 " %9" PRIu64 "\n",
                s->errors.rows[i].name, s->errors.rows[i].counts[EVENT_FAIL],
                s->errors.rows[i].counts[EVENT_UNKNOWN]);
    if (s->faults.count > 0)
        fprintf(out, "\n%-20s %9s %9s %9s %13s\n", "fault", "injected",
                "proved", "healed", "proved healed");
    for (unsigned i = 0; i < s->faults.count; i++) {
        const uint64_t *n = s->faults.rows[i].counts;

        fprintf(out,
                "%-20s %9" PRIu64 " %9" PRIu64 " %9" PRIu64 " %13" PRIu64 "\n",
                s->faults.rows[i].name, n[0], n[1], n[2], n[3]);
    }
}

static json_t *
stat_functions_json(const struct stat_state *s)
{
    json_t *all = json_object();

    for (unsigned i = 0; i < s->functions.count; i++) {
        const struct stat_row *row = &s->functions.rows[i];

        json_object_set_new(
            all, row->name,
            json_pack("{s:I,s:I,s:I,s:I,s:I}", "attempts",
                      (json_int_t)row->counts[EVENT_INVOKE], "ok",
                      (json_int_t)row->counts[EVENT_OK], "fail",
                      (json_int_t)row->counts[EVENT_FAIL], "unknown",
                      (json_int_t)row->counts[EVENT_UNKNOWN], "open",
                      (json_int_t)row_open(row)));
    }
    return all;
}

static json_t *
stat_errors_json(const struct stat_state *s)
{
    json_t *all = json_object();

    for (unsigned i = 0; i < s->errors.count; i++) {
        const struct stat_row *row = &s->errors.rows[i];

        json_object_set_new(
            all, row->name,
            json_pack("{s:I,s:I}", "fail", (json_int_t)row->counts[EVENT_FAIL],
                      "unknown", (json_int_t)row->counts[EVENT_UNKNOWN]));
    }
    return all;
}

static json_t *
stat_faults_json(const struct stat_state *s)
{
    json_t *all = json_object();

    for (unsigned i = 0; i < s->faults.count; i++) {
        json_t *stages = json_object();

        for (unsigned k = 0; k < ARRAY_LEN(stat_fault_stages); k++)
            json_object_set_new(
                stages, fault_stage_names[stat_fault_stages[k]],
                json_integer((json_int_t)s->faults.rows[i].counts[k]));
        json_object_set_new(all, s->faults.rows[i].name, stages);
    }
    return all;
}

static json_t *
stat_json(const struct stat_state *s, const struct history_reader *r)
{
    uint64_t ambiguous, resolved;

    stat_ambiguities(s, &ambiguous, &resolved);
    return json_pack("{s:I,s:f,s:f,s:b,s:I,s:I,s:I,s:I,s:o,s:o,s:o}", "events",
                     (json_int_t)s->event_count, "seconds", stat_span_s(s),
                     "attempts_per_second", stat_rate(s), "sealed",
                     history_reader_sealed(r), "dropped_bytes",
                     (json_int_t)history_reader_dropped_bytes(r), "operations",
                     (json_int_t)s->operations.count, "ambiguous",
                     (json_int_t)ambiguous, "resolved", (json_int_t)resolved,
                     "functions", stat_functions_json(s), "errors",
                     stat_errors_json(s), "faults", stat_faults_json(s));
}

static struct stat_state *
stat_new(struct history_reader *r, int *ret_status, struct error *err)
{
    struct stat_state *s = xcalloc(1, sizeof(*s));
    struct event e;

    s->remembers = promises_of(history_reader_meta(r)).remembers;
    while ((*ret_status = history_next(r, &e, err)) > 0)
        stat_add(s, &e);
    return s;
}

static void
stat_free(struct stat_state *s)
{
    map_release(&s->operations.ids);
    free(s->operations.all);
    free(s);
}

int
history_stat(FILE *out, const char *path, bool json, struct error *err)
{
    struct history_reader *r = history_reader_open(path, err);
    struct stat_state *s;
    int status;

    if (r == NULL)
        return -1;
    s = stat_new(r, &status, err);
    if (json) {
        json_t *all = stat_json(s, r);

        print_json(out, all);
        json_decref(all);
    } else {
        stat_print_text(out, s, r);
    }
    stat_free(s);
    history_reader_free(r);
    return status == 0 ? print_finish(out, err) : status;
}
