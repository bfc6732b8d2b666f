/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/calls/txn.h"
#include "analyzer/checkers/report.h"
#include "analyzer/imports/import.h"
#include "analyzer/judge/judge-import.h"
#include "base/json-get.h"

#define IMPORT_RETRIES "duplicate_execution"

/* An import, and how it is to be checked. */
struct inquiry {
    const char *path;
    const struct analyzer_options *options;
    struct import import;
    const struct calls *effects; /* with events as lines; or NULL */
    char doubt[REASON_TEXT_MAX]; /* why a violation is not proven, or "" */
    /* The model "none" has only results to show a second execution. */
    bool by_results, split_hides_duplicate;
};

static void
inquiry_release(struct inquiry *q)
{
    import_release(&q->import);
}

static bool
inquiry_wants(const struct inquiry *q, const struct checker_ops *ops)
{
    const struct import *im = &q->import;

    return (strcmp(ops->name, IMPORT_RETRIES) == 0
                ? im->keyed
                : names_have(im->model->checkers, ops->name)) &&
           (q->options->checkers == NULL ||
            names_listed(q->options->checkers, ops->name)) &&
           checker_judges(ops, im->table);
}

/* The witnesses of an imported history have lines in place of events. */
static void
inquiry_name_lines(const struct table *t, struct result_witness *w)
{
    w->lines = w->events;
    w->events = (struct event_list){0};
    for (size_t i = 0; i < w->lines.count; i++)
        w->lines.items[i] = table_place(t, (uint32_t)w->lines.items[i]);
}

/* Says what kept the attempts of a key from being compared. */
static void
inquiry_name_unchecked(const struct import *im, struct checker_result *entry)
{
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};

    if (im->splitting[0] != '\0')
        buf_printf(&text,
                   "requests with one idempotency key count as separate "
                   "operations, because they differ in: %s (if that is not an "
                   "argument, --ignore it)",
                   im->splitting);
    if (im->uncompared[0] != '\0')
        buf_printf(
            &text,
            "%sresponses to one key differ in fields that are not compared: %s "
            "(rename one that is a result, and --ignore the others)",
            text.len > 0 ? "; " : "", im->uncompared);
    if (text.len > 0)
        entry->unchecked = result_text(buf_text(&text));
}

/* A verdict of valid must not rest on a guess about a field. */
static void
inquiry_doubt_valid(const struct inquiry *q, struct checker_run *run)
{
    const struct import *im = &q->import;

    if (q->split_hides_duplicate)
        checker_unknown(run,
                        "one idempotency key got different results for "
                        "requests that differ in: %s (--ignore a field that is "
                        "not an argument, or give each operation its own key)",
                        im->splitting);
    else if (im->possible_ids[0] != '\0' &&
             run->opportunities->of[PROPERTY_DUPLICATE_EXECUTION].total == 0)
        checker_unknown(run,
                        "only a field that is not compared could show a second "
                        "execution: %s (rename it if it is a result, or else "
                        "--ignore it)",
                        im->possible_ids);
}

static void
inquiry_report(const struct inquiry *q, const struct checker_ops *ops,
               struct finding *f, struct workload_result *result)
{
    struct checker_result *entry;

    if (f->verdict == VERDICT_INVALID && q->doubt[0] != '\0') {
        f->verdict = VERDICT_UNKNOWN;
        memcpy(f->reason, q->doubt, sizeof(f->reason));
    }
    report_add(result, ops, f);
    entry = result->checkers.items[result->checkers.count - 1];
    inquiry_name_unchecked(&q->import, entry);
    if (entry->witness != NULL)
        inquiry_name_lines(q->import.table, entry->witness);
    FOR_EACH (witness, entry->witnesses)
        inquiry_name_lines(q->import.table, witness);
}

/* Returns whether a checker finds a violation. Without a result, nothing is
 * reported or counted. */
static bool
inquiry_check(const struct inquiry *q, struct workload_result *result)
{
    CLEANUP(opportunities_free_p)
    struct opportunities *scratch = opportunities_new(NULL);
    const struct analyzer_options *o = q->options;
    const struct import *im = &q->import;
    int64_t deadline_ns =
        clock_now_ns(clock_monotonic()) +
        read_limit_left_ns(o->limit,
                           o->deadline_ns ?: ANALYZER_DEADLINE_DEFAULT_NS);
    CLEANUP(facts_release) struct facts facts;
    struct opportunities *counts =
        result != NULL && o->opportunities != NULL ? o->opportunities : scratch;
    bool invalid = false;

    facts_init(&facts, im->table);
    for (unsigned i = 0; checker_registry[i] != NULL; i++) {
        const struct checker_ops *ops = checker_registry[i];
        struct checker_run run = {.table = im->table,
                                  .facts = &facts,
                                  .calls = q->effects,
                                  .opportunities = counts,
                                  .property = checker_property(ops),
                                  .clock = clock_monotonic(),
                                  .deadline_ns = deadline_ns};

        if (!inquiry_wants(q, ops))
            continue;
        if (im->model->check != NULL && strcmp(ops->name, IMPORT_RETRIES) != 0)
            im->model->check(im, &run, ops->check);
        else
            ops->check(&run);
        invalid |= run.finding.verdict == VERDICT_INVALID;
        if (q->by_results)
            inquiry_doubt_valid(q, &run);
        if (result != NULL)
            inquiry_report(q, ops, &run.finding, result);
        else
            schema_release(&checker_result_schema, &run.finding.entry);
    }
    return invalid;
}

/* Returns whether the history is invalid in another reading, too. */
static bool
inquiry_is_invalid_as(const struct inquiry *q, struct import reading,
                      const char *split)
{
    CLEANUP(inquiry_release)
    struct inquiry other = {.options = q->options, .import = reading};
    struct error ignored;

    other.import.validated = q->import.validated;
    other.import.file.reading = q->import.file.reading;
    other.import.file.reading.split = split;
    return import_read(&other.import, q->path, q->import.format->name,
                       &ignored) == 0 &&
           inquiry_check(&other, NULL);
}

static bool
inquiry_stays_invalid(const struct inquiry *q, const struct import_model *model,
                      bool lenient, const char *split)
{
    return inquiry_is_invalid_as(
        q, (struct import){.model = model, .lenient = lenient}, split);
}

/* A violation that an unknown field could explain is not proven. */
static void
inquiry_find_doubt(struct inquiry *q)
{
    const struct import *im = &q->import;
    const struct unjudged *u = &im->file.unjudged;
    const char *why = u->why[DOUBT_HISTORY];

    if ((!unjudged_has_doubt(u) && im->qualifiers[0] == '\0') ||
        !inquiry_check(q, NULL))
        return;
    if (*why == '\0' && u->why[DOUBT_OUTCOME][0] != '\0' &&
        !inquiry_stays_invalid(q, im->model, true, NULL))
        why = u->why[DOUBT_OUTCOME];
    if (*why != '\0') {
        snprintf(q->doubt, sizeof(q->doubt), "invalid only as it was read; %s",
                 why);
        return;
    }
    CLEANUP_FREE char *both = xasprintf("%s %s", im->qualifiers, u->objects);
    const char *fields = both + (*both == ' ');

    if (*fields != '\0' && !inquiry_stays_invalid(q, im->model, true, fields))
        snprintf(
            q->doubt, sizeof(q->doubt),
            "invalid only if the field '%.*s' does not name the object; if "
            "it does, rename it to 'key'; if not: --ignore '%.*s'",
            (int)strcspn(fields, " "), fields, (int)strcspn(fields, " "),
            fields);
}

/* ---- beside a model ---- */

int
judge_import_retries(const struct judgement *j, struct workload_result *result,
                     struct error *err)
{
    const struct calls *c = j->calls;
    CLEANUP(inquiry_release)
    struct inquiry q = {.path = j->path,
                        .options = j->options,
                        .import = {.model = &import_none,
                                   .file.reading = c->reading,
                                   .validated = true}};
    struct calls by_event = *c;

    q.import.file.reading.limit = NULL; /* a verdict must not be lost */
    if (import_read(&q.import, j->path, j->format->name, err) < 0)
        return -1;
    inquiry_find_doubt(&q);
    json_object_set_new(q.import.table->meta, "stale_reads",
                        json_boolean(c->model->step == NULL &&
                                     !model_has_transactions(c->model)));
    by_event.binary = true;
    by_event.line = c->invoke;
    by_event.end_line = c->complete;
    if (!q.import.padded)
        q.effects = &by_event;
    /* The rules for effects assume the unique values of a run. So here they
     * only explain what the model has found. That for accounts assumes nothing.
     */
    if (j->result.verdict != VERDICT_INVALID &&
        (access_shape(c) != SHAPE_ACCOUNTS ||
         unjudged_has_doubt(&c->unjudged)) &&
        inquiry_check(&q, NULL))
        q.effects = NULL;
    inquiry_check(&q, result);
    return 0;
}

/* ---- models that checkers decide ---- */

static struct record_reading
import_reading(const struct analyzer_options *o)
{
    return (struct record_reading){.ignore = o->ignore,
                                   .limit = o->limit,
                                   .idempotency_key = o->idempotency_key,
                                   .joined = o->joined,
                                   .by_time = o->joined};
}

static int
inquiry_read(struct inquiry *q, const struct import_model *model,
             struct record_reading reading, struct error *err)
{
    const struct calls_options values = {.model = model->values,
                                         .knossos = q->options->knossos,
                                         .initial = q->options->initial,
                                         .reading = reading};
    int status;

    import_release(&q->import);
    q->import = (struct import){.model = model, .file.reading = reading};
    if (values.model != NULL &&
        (q->import.calls = calls_new(&values, err)) == NULL)
        return -1;
    status = import_read(&q->import, q->path, q->options->from, err);
    if (!q->import.file.late || reading.by_time)
        return status;
    reading.by_time = true;
    return inquiry_read(q, model, reading, err);
}

static int
import_refuse_options(const char *path, const struct analyzer_options *o,
                      const struct import_model *model, struct error *err)
{
    const char *option = o->certificate != NULL     ? "certificate"
                         : o->core != NULL          ? "core"
                         : o->html != NULL          ? "html"
                         : o->version_order != NULL ? "version-order"
                         : o->initial != NULL && model->values == NULL
                             ? "initial"
                             : NULL;

    if (option != NULL)
        return error_set(err, ERROR_CONFIG, "%s: model '%s' does not take --%s",
                         path, model->name, option);
    for (const char *const *name = o->checkers; name != NULL && *name != NULL;
         name++)
        if (!names_have(model->checkers, *name) &&
            strcmp(*name, IMPORT_RETRIES) != 0)
            return error_set(err, ERROR_CONFIG,
                             "%s: '%s' does not check histories of model '%s'",
                             path, *name, model->name);
    return 0;
}

/* Returns the result before the checkers, with the verdict on the values. */
static struct workload_result *
inquiry_begin_result(struct inquiry *q, struct error *err)
{
    struct import *im = &q->import;
    struct analyzer_options own = *q->options;
    struct workload_result *result = NULL;

    own.idempotency_key = NULL;
    if (im->calls != NULL && own.checkers == NULL &&
        judge_calls(q->path, &own, im->format, TAKE(im->calls), &result, err) <
            0)
        return NULL;
    if (result == NULL) {
        result = xcalloc(1, sizeof(*result));
        result->by_model = xcalloc(1, sizeof(*result->by_model));
    }
    report_count_operations(im->table, &result->operations);
    string_set(&result->model, im->model->name);
    string_set(&result->by_model->format, im->format->name);
    string_set(&result->by_model->semantics,
               own.knossos ? "knossos" : "strict");
    if (im->file.unjudged.names[0] != '\0')
        string_set(&result->by_model->unjudged_fields, im->file.unjudged.names);
    return result;
}

static int
judge_by_checkers(const char *path, const struct analyzer_options *o,
                  const struct import_model *model,
                  struct workload_result **ret, struct error *err)
{
    CLEANUP(inquiry_release) struct inquiry q = {.path = path, .options = o};
    int64_t started_ns = clock_now_ns(clock_monotonic()), read_ns;
    struct workload_result *result;

    if (import_refuse_options(path, o, model, err) < 0 ||
        inquiry_read(&q, model, import_reading(o), err) < 0)
        return -1;
    read_ns = clock_now_ns(clock_monotonic());
    if (o->model == NULL && model->weaker != NULL && inquiry_check(&q, NULL) &&
        !inquiry_stays_invalid(&q, model->weaker, false, NULL))
        return error_set(err, ERROR_CONFIG,
                         "%s: invalid as %s, but not as %s; say with --model "
                         "which of them the system promises",
                         path, model->name, model->weaker->name);
    inquiry_find_doubt(&q);
    q.by_results = model == &import_none;
    q.split_hides_duplicate =
        q.by_results && q.import.splitting[0] != '\0' &&
        inquiry_is_invalid_as(
            &q, (struct import){.model = model, .unsplit = true}, NULL);
    if ((result = inquiry_begin_result(&q, err)) == NULL)
        return -1;
    inquiry_check(&q, result);
    if (!q.import.changed && result_verdict(result) == VERDICT_VALID)
        string_set(&result->reason, "nothing was tested: no change succeeded");
    result->by_model->timings = (struct model_timings){
        .read_seconds = (double)(read_ns - started_ns) / NS_PER_S,
        .check_seconds =
            (double)(clock_now_ns(clock_monotonic()) - read_ns) / NS_PER_S};
    *ret = result;
    return 0;
}

int
judge_import(const char *path, const struct analyzer_options *o,
             struct workload_result **ret, struct error *err)
{
    const struct import_model *model = import_model_find(o->model);

    if (model == NULL && judge_model(path, o, ret, err) == 0)
        return 0;
    if (o->model == NULL)
        model = import_model_guess(path, o->from, import_reading(o));
    return model == NULL ? -1 : judge_by_checkers(path, o, model, ret, err);
}
