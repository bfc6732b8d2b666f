/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the checkers over one table, as many at a time as there are processors,
 * and puts their findings together.
 *
 * Failure modes: a checker that does not finish in time says unknown; on a
 * table that was cut, valid becomes unknown, invalid stands (every checker is
 * sound on a prefix).  If no thread can be made, the caller's does the work.
 */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "analyzer/analysis.h"
#include "analyzer/checkers/report.h"
#include "analyzer/explain/explain.h"
#include "analyzer/formats/formats.h"
#include "analyzer/imports/import.h"
#include "analyzer/judge/claims.h"
#include "analyzer/judge/findings.h"
#include "analyzer/judge/judge-import.h"
#include "analyzer/judge/pages.h"
#include "analyzer/judge/passes.h"
#include "analyzer/judge/suspects.h"
#include "analyzer/own/own.h"
#include "analyzer/table/load.h"
#include "analyzer/table/service.h"
#include "base/host/host-load.h"
#include "base/json-get.h"

/* A core is an addition to a verdict that stands. */
#define CORE_DEADLINE_NS (20 * NS_PER_S)

#define THREADS_MAX 8

struct work {
    struct checker_run runs[CHECKERS_MAX];
    const struct checker_ops *ops[CHECKERS_MAX];
    unsigned count;
    atomic_uint next;
};

/* Returns whether the history has a response that the checker needs. */
static bool
work_has_data(const struct table *t, uint64_t needs)
{
    for (uint32_t i = 0; needs != 0 && i < t->answer_count; i++)
        if (needs >> t->operations.function[t->answers[i].operation] & 1)
            return true;
    return needs == 0;
}

static void
work_check(const struct checker_ops *ops, struct checker_run *run)
{
    CLEANUP(buf_release) struct buf names = {.max = REASON_TEXT_MAX};

    ops->check(run);
    passes_run(PASS_AFTER_CHECK, &(struct review){.ops = ops, .run = run});
    if (work_has_data(run->table, ops->needs))
        return;
    for (unsigned f = 0; f < FUNCTION_COUNT; f++)
        if (ops->needs >> f & 1)
            buf_printf(&names, "%s'%s'", names.len == 0 ? "" : " or ",
                       function_name((enum function)f));
    checker_not_applicable(run, "no %s succeeded", buf_text(&names));
}

static void *
work_thread(void *arg)
{
    struct work *w = arg;
    unsigned i;

    while ((i = atomic_fetch_add(&w->next, 1)) < w->count)
        work_check(w->ops[i], &w->runs[i]);
    return NULL;
}

static void
work_run(struct work *w)
{
    long processors = (long)host_cpu_count("");
    pthread_t threads[THREADS_MAX];
    unsigned count = 0;

    while (count < THREADS_MAX && count + 1 < w->count &&
           (long)count + 1 < processors &&
           pthread_create(&threads[count], NULL, work_thread, w) == 0)
        count++;
    work_thread(w);
    for (unsigned i = 0; i < count; i++)
        pthread_join(threads[i], NULL);
}

static void
work_add(struct work *w, const struct checker_ops *ops,
         const struct checker_run *template)
{
    assert(w->count < CHECKERS_MAX);
    w->ops[w->count] = ops;
    w->runs[w->count] = *template;
    w->runs[w->count++].property = checker_property(ops);
}

/* The one of that name for such a history; NULL: none. */
static const struct checker_ops *
choose_by_name(const char *name, const struct table *t)
{
    for (unsigned i = 0; checker_registry[i] != NULL; i++)
        if (strcmp(checker_registry[i]->name, name) == 0 &&
            checker_judges(checker_registry[i], t))
            return checker_registry[i];
    return NULL;
}

static int
choose(struct work *w, const struct analyzer_options *options,
       const struct checker_run *template, struct error *err)
{
    const char *const *names = options->checkers;
    const struct table *t = template->table;

    for (unsigned i = 0; names == NULL && checker_registry[i] != NULL; i++)
        if (checker_judges(checker_registry[i], t) &&
            (template->is_run || !checker_registry[i]->runs_only))
            work_add(w, checker_registry[i], template);
    for (; names != NULL && *names != NULL; names++) {
        const struct checker_ops *ops = choose_by_name(*names, t);
        bool twice = false;

        if (ops == NULL && strcmp(*names, CHECKER_LINEARIZABLE) == 0)
            continue; /* by the model itself */
        if (ops == NULL && checker_find(*names) != NULL &&
            checker_find(*names)->note != NULL)
            return error_set(
                err, ERROR_CONFIG,
                "'%s' needs the note '%s', which this history lacks", *names,
                checker_find(*names)->note);
        if (ops == NULL && checker_find(*names) != NULL)
            return error_set(err, ERROR_CONFIG,
                             "'%s' does not check histories of model '%s'%s",
                             *names, t->model,
                             t->promises.remembers
                                 ? ""
                                 : " from a system that does not remember "
                                   "operation ids");
        if (ops == NULL)
            return error_set(err, ERROR_CONFIG,
                             "there is no checker '%s'; 'ordeal check --list' "
                             "shows all",
                             *names);
        for (unsigned i = 0; i < w->count; i++)
            twice |= w->ops[i] == ops;
        if (!twice)
            work_add(w, ops, template);
    }
    return 0;
}

/* 'l' has the model's calls, or is NULL. */
static int
run_checkers(const struct table *t, const struct load *l,
             const struct analyzer_options *options,
             struct workload_result **ret, struct error *err)
{
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns =
        read_limit_left_ns(options->limit, options->deadline_ns > 0
                                               ? options->deadline_ns
                                               : ANALYZER_DEADLINE_DEFAULT_NS);
    CLEANUP(service_timeline_free_p)
    struct service_timeline *service = service_timeline_new(t);
    struct facts facts;
    struct checker_run template = {
        .table = t,
        .facts = &facts,
        .service = service,
        .opportunities = options->opportunities,
        .calls = l == NULL ? NULL : l->calls,
        .line_offset = l != NULL && l->format == &format_ordeal_jsonl ? 2 : 0,
        .clock = clock,
        .deadline_ns = clock_now_ns(clock) + deadline_ns,
        .memory_bytes = options->memory_bytes,
        .stop = options->stop,
        .is_run = options->origin == ORIGIN_RUN ||
                  (options->origin == ORIGIN_FROM_META && t->promises.run),
    };
    CLEANUP_FREE struct work *w = xcalloc(1, sizeof(*w));

    if (choose(w, options, &template, err) < 0)
        return -1;
    check_progress_enter(options->progress, CHECK_DECIDING);
    facts_init(&facts, t);
    work_run(w);
    *ret = report_new(t);
    (*ret)->service = service_summarize(service);
    for (unsigned i = 0; i < w->count; i++) {
        passes_run(PASS_AFTER_CHECKER, &(struct review){.ops = w->ops[i],
                                                        .run = &w->runs[i],
                                                        .check = work_check});
        report_add(*ret, w->ops[i], &w->runs[i].finding);
    }
    facts_release(&facts);
    return 0;
}

int
analyzer_judge(const struct table *t, const struct analyzer_options *options,
               struct analysis **ret, struct error *err)
{
    CLEANUP(opportunities_free_p)
    struct opportunities *o = opportunities_new(t);
    struct analyzer_options own = *options;
    struct workload_result *result;

    own.opportunities = o;
    if (run_checkers(t, NULL, &own, &result, err) < 0)
        return -1;
    claims_add_properties(result, o);
    *ret = analysis_new(result);
    return 0;
}

/* Whether the model has a word to say beside the checkers. */
static bool
run_needs_model(const struct table *t, const struct analyzer_options *options)
{
    const char *const *names = options->checkers;

    if (t->promises.no_model || choose_by_name(CHECKER_LINEARIZABLE, t) != NULL)
        return false;
    for (; names != NULL && *names != NULL; names++)
        if (strcmp(*names, CHECKER_LINEARIZABLE) == 0)
            return true;
    return names == NULL;
}

/* Checkers read effects from the model's calls, also if it is not asked. */
static bool
run_checkers_need_calls(const struct table *t)
{
    const struct promises *p = &t->promises;

    return !p->no_model &&
           (p->modeled || (p->registers && (p->run || p->imported)));
}

/* Whether an option is about the judgement by a model. */
static bool
run_asks_model(const struct analyzer_options *o)
{
    return o->from != NULL || o->model != NULL || o->initial != NULL ||
           o->certificate != NULL || o->core != NULL || o->html != NULL ||
           o->version_order != NULL;
}

/* A run has its operation ids, and needs no option for a model that only
 * checkers decide. */
static int
run_settle_options(const char *path, struct load *l, struct analyzer_options *o,
                   struct error *err)
{
    /* A converted history is not a run's, although it has our format. */
    if (!l->sure &&
        (o->idempotency_key != NULL || import_model_find(o->model) != NULL))
        table_free(TAKE(l->table));
    const struct table *t = l->table;

    if (t == NULL)
        return 0;
    if (t->promises.no_model && o->model != NULL &&
        strcmp(o->model, t->model) == 0)
        o->model = NULL;
    if (t->promises.reservations && o->model == NULL)
        o->certificate = NULL; /* run_certify_reservations() writes it */
    if (o->idempotency_key != NULL)
        return error_set(err, ERROR_CONFIG,
                         "%s: Ordeal's own histories have operation ids; leave "
                         "out --idempotency-key",
                         path);
    return 0;
}

static struct analyzer_options
run_model_options(const struct table *t, const struct analyzer_options *options)
{
    struct analyzer_options own = *options;

    own.checkers = NULL;
    if (own.model == NULL)
        own.model = t->model;
    return own;
}

/*
 * The model's own judgement as one more checker.  What cannot be read by it, or
 * was cut, is never valid; if somebody asked for it that is an error, unless it
 * would hide a violation.
 */
static int
run_ask_model(const char *path, struct load *l,
              const struct analyzer_options *options,
              struct workload_result *result, struct error *err)
{
    const struct table *t = l->table;
    bool asked = run_asks_model(options);
    struct analyzer_options own = run_model_options(t, options);
    struct workload_result *judged = NULL;
    struct error why = {0};

    own.explained =
        options->model == NULL && options->initial == NULL &&
        result_checker_is(result, CHECKER_LINEARIZABLE, CHECKED_VALID);
    /* Without the calls, the model would read the whole file. */
    if (t->own_failure ? l->calls == NULL : t->cut != NULL && !asked) {
        result_add_unknown(result, CHECKER_LINEARIZABLE, t->cut);
        return 0;
    }
    if ((l->calls != NULL
             ? judge_calls(path, &own, l->format, TAKE(l->calls), &judged, &why)
             : judge_model(path, &own, &judged, &why)) == 0) {
        report_merge(result, judged, own.explained);
        return 0;
    }
    if (asked && result_verdict(result) != VERDICT_INVALID) {
        *err = why;
        return -1;
    }
    result_add_unknown(result, CHECKER_LINEARIZABLE, why.text);
    return 0;
}

/* The certificate of reservations covers the checker that has their model. */
static int
run_certify_reservations(const char *history, const char *path,
                         const struct table *t,
                         const struct workload_result *result,
                         struct error *err)
{
    const struct checker_result *entry =
        result_checker(result, "double_allocation");
    enum verdict verdict = VERDICT_UNKNOWN;

    if (entry != NULL && entry->verdict == CHECKED_INVALID)
        verdict = VERDICT_INVALID;
    else if (entry != NULL && t->cut == NULL &&
             (entry->verdict == CHECKED_VALID ||
              entry->verdict == CHECKED_NOT_APPLICABLE))
        verdict = VERDICT_VALID;
    if (verdict != VERDICT_INVALID && result_verdict(result) == VERDICT_INVALID)
        fputs("ordeal check: the certificate covers only double_allocation, "
              "which found nothing\n",
              stderr);
    return explain_checker_certificate(t->model, verdict,
                                       entry == NULL ? NULL : entry->anomaly,
                                       history, path, err);
}

/* A run in which nothing succeeded has tested nothing. */
static void
run_expect_success(const struct table *t, struct workload_result *result)
{
    const struct operations *o = &t->operations;
    uint32_t op = 0;

    while (op < o->count && o->outcome[op] != OUTCOME_OK)
        op++;
    if (op == o->count && result_verdict(result) != VERDICT_INVALID)
        string_set(&result->reason,
                   o->count == 0
                       ? "nothing was tested: no operation began"
                       : "nothing was tested: no operation succeeded");
}

/* The user may have named only checkers that lack their data. */
static void
run_expect_checker(struct workload_result *result)
{
    FOR_EACH (checker, result->checkers)
        if (checker->verdict != CHECKED_NOT_APPLICABLE)
            return;
    string_set(&result->reason, "nothing was tested: no checker is applicable");
}

/*
 * The model's core beside what the checkers found.  It changes no verdict: a
 * model may know less than they do.
 */
static void
run_add_core(const char *path, const struct table *t,
             const struct analyzer_options *options,
             struct workload_result *result)
{
    struct analyzer_options own = {.deadline_ns = CORE_DEADLINE_NS,
                                   .memory_bytes = options->memory_bytes,
                                   .stop = options->stop,
                                   .model = t->model};
    struct error ignored = {0};
    struct workload_result *judged = NULL;

    if (judge_model(path, &own, &judged, &ignored) < 0)
        return;
    if (result_verdict(judged) == VERDICT_INVALID) {
        string_set(&result->model, judged->model);
        result->core = TAKE(judged->core);
    }
    result_free(judged);
}

static int
run_load(const char *path, struct load *l, struct analyzer_options *options,
         bool *ret_by_model, struct error *err)
{
    bool asked;

    if (load_open(l, path, options->origin == ORIGIN_RUN, err) < 0 ||
        run_settle_options(path, l, options, err) < 0)
        return -1;
    asked = run_asks_model(options);
    *ret_by_model =
        l->table != NULL && (asked || run_needs_model(l->table, options));
    if (l->table == NULL)
        return 0;
    if (*ret_by_model || run_checkers_need_calls(l->table)) {
        struct analyzer_options own = run_model_options(l->table, options);

        l->calls = judge_calls_new(&own);
    }
    load_events(l, asked);
    return 0;
}

int
analyzer_run(const char *path, const struct analyzer_options *given,
             struct analysis **ret, struct error *err)
{
    struct analyzer_options counting = *given, *options = &counting;
    CLEANUP(opportunities_free_p) struct opportunities *o = NULL;
    CLEANUP(load_release) struct load l = {.limit = options->limit};
    CLEANUP_FREE char *history = analyzer_history_path(path);
    bool by_model;
    struct review review;
    const struct table *t;
    struct workload_result *result = NULL;

    if (run_load(path, &l, options, &by_model, err) < 0 ||
        (load_rewind(&l) && run_load(path, &l, options, &by_model, err) < 0))
        return -1;
    t = l.table;
    options->opportunities = o = opportunities_new(t);
    if (t == NULL && options->program != NULL)
        return error_set(err, ERROR_CONFIG,
                         "%s: --program needs the history of an Ordeal run",
                         path);
    if (t == NULL) {
        if (judge_import(history, options, &result, err) < 0)
            return -1;
        findings_add(result, NULL);
        claims_add_properties(result, o);
        *ret = analysis_new(result);
        return 0;
    }
    if (run_checkers(t, &l, options, &result, err) < 0)
        return -1;
    review = (struct review){.table = t,
                             .result = result,
                             .growing = options->growing,
                             .page_size = pages_find_size(t, l.calls)};
    if (by_model && run_ask_model(history, &l, options, result, err) < 0) {
        result_free(result);
        return -1;
    }
    passes_run(PASS_AFTER_MODEL, &review);
    own_check(history, t, options, result);
    passes_run(PASS_AFTER_ALL, &review);
    run_expect_checker(result);
    if (options->origin == ORIGIN_RUN ||
        (options->origin == ORIGIN_FROM_META && t->promises.run))
        run_expect_success(t, result);
    if (options->core_wanted && !t->promises.no_model && !t->own_failure &&
        result_verdict(result) == VERDICT_INVALID && result->core == NULL)
        run_add_core(history, t, options, result);
    if (given->certificate != NULL && options->certificate == NULL &&
        run_certify_reservations(history, given->certificate, t, result, err) <
            0) {
        result_free(result);
        return -1;
    }
    findings_add(result, t);
    if (!options->growing && !review.reads_doubted && !t->own_failure)
        findings_add_loss(result, t, history);
    if (t->promises.run)
        suspects_add(result, t);
    claims_add_properties(result, o);
    *ret = analysis_new(result);
    analysis_join_bundle(*ret, path, t->meta, given);
    return 0;
}
