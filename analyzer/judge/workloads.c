/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <sys/param.h>

#include "analyzer/analysis.h"
#include "base/file.h"
#include "base/history.h"
#include "base/tally.h"

/* The checker that stands for a workload which no other checker decided on. */
#define JOIN_CHECKER "history"

struct analysis *
analysis_new(struct workload_result *only)
{
    struct analysis *a = xcalloc(1, sizeof(*a));

    a->whole = LIST_ADD(a->workloads, only);
    return a;
}

struct analysis *
analysis_undecided(const char *reason)
{
    struct workload_result *r = xcalloc(1, sizeof(*r));

    r->reason = result_text(reason);
    return analysis_new(r);
}

void
analysis_free(struct analysis *a)
{
    if (a == NULL)
        return;
    if (a->whole != a->workloads.items[0])
        result_free(a->whole);
    FOR_EACH (w, a->workloads)
        result_free(w);
    list_release(&a->workloads.list);
    free(a);
}

void
analysis_free_p(struct analysis **a)
{
    analysis_free(*a);
}

const struct workload_result *
analysis_whole(const struct analysis *a)
{
    static const struct workload_result empty;

    return a == NULL ? &empty : a->whole;
}

const char *
analysis_leading_workload(const struct analysis *a)
{
    return a == NULL ? NULL : a->workloads.items[0]->name;
}

/* ---- the joint result ---- */

static bool
join_is_worse(const struct checker_result *a, const struct checker_result *b)
{
    static const int severity[] = {[CHECKED_NOT_APPLICABLE] = 0,
                                   [CHECKED_VALID] = 1,
                                   [CHECKED_UNKNOWN] = 2,
                                   [CHECKED_INVALID] = 3};

    return severity[a->verdict] > severity[b->verdict];
}

static struct checker_result *
join_copy_checker(const struct checker_result *entry, const char *name)
{
    struct checker_result *c = schema_copy(&checker_result_schema, entry);
    struct result_witnesses *lists[] = {&c->witnesses, &c->crashes,
                                        &c->excused};

    string_set(&c->workload, name);
    if (c->witness != NULL)
        c->witness->events.count = 0;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        FOR_EACH (w, *lists[i])
            w->events.count = 0;
    return c;
}

/* The violation may be a known one, and must not hide what is undecided. */
static void
join_keep_doubt(struct checker_result *kept,
                const struct checker_result *dropped, const char *name)
{
    const char *why = dropped->verdict == CHECKED_UNKNOWN
                          ? dropped->reason ?: ""
                          : dropped->unchecked;

    if (why != NULL && kept->verdict == CHECKED_INVALID &&
        kept->unchecked == NULL)
        kept->unchecked = xasprintf("workload %s: %s", name, why);
}

static void
join_checker(struct analysis *a, const char *name,
             const struct checker_result *entry)
{
    struct workload_result *whole = a->whole;
    struct checker_result *old = result_checker(whole, entry->checker), *copy;
    size_t at = 0;

    if (old != NULL && !join_is_worse(entry, old)) {
        join_keep_doubt(old, entry, name);
        return;
    }
    copy = LIST_ADD(whole->checkers, join_copy_checker(entry, name));
    if (old == NULL)
        return;
    join_keep_doubt(copy, old, old->workload ?: analysis_leading_workload(a));
    while (whole->checkers.items[at] != old)
        at++;
    schema_free(&checker_result_schema, list_remove(&whole->checkers.list, at));
}

static void
join_checkers(struct analysis *a, const struct workload_result *w)
{
    FOR_EACH (entry, w->checkers)
        join_checker(a, w->name, entry);
    if (result_verdict(w) == VERDICT_UNKNOWN &&
        result_first(w, CHECKED_UNKNOWN) == NULL)
        join_checker(a, w->name,
                     &(struct checker_result){.checker = (char[]){JOIN_CHECKER},
                                              .verdict = CHECKED_UNKNOWN,
                                              .count = 1,
                                              .reason = w->reason});
}

/* A repeated signature gets the earlier time, since a known finding covers only
 * what follows its faults. */
static void
join_time(struct optional_int *kept, struct optional_int other)
{
    if (other.value > 0 && other.value < kept->value)
        *kept = other;
}

static void
join_finding(struct workload_result *whole, const char *name,
             const struct result_finding *f)
{
    struct result_finding *same =
        result_finding(&whole->findings, f->signature);

    if (same != NULL) {
        join_time(&same->time_ns, f->time_ns);
        return;
    }
    same = LIST_ADD(whole->findings, schema_copy(&result_finding_schema, f));
    same->events.count = 0;
    string_set(&same->workload, name);
}

static void
join_suspect(struct workload_result *whole, const char *name,
             const struct result_suspect *s)
{
    struct result_suspect *copy;

    FOR_EACH (same, whole->suspects) {
        if (string_is(same->signature, s->signature)) {
            join_time(&same->time_ns, s->time_ns);
            return;
        }
    }
    copy = LIST_ADD(whole->suspects, schema_copy(&result_suspect_schema, s));
    copy->events.count = 0;
    string_set(&copy->workload, name);
}

/* All histories have the same opportunities for a property of the cluster, so
 * only its worst result counts. */
static void
join_property(struct workload_result *whole, const char *name,
              const struct result_property *p)
{
    struct result_property *place = NULL;
    CLEANUP_FREE struct result_property *copy = NULL;

    if (property_has(property_find(p->property), PROPERTY_OF_CLUSTER))
        place = result_property(whole, p->property);
    if (place == NULL)
        place = LIST_NEW(whole->properties);
    else if (p->state != PROPERTY_VIOLATED || place->state == PROPERTY_VIOLATED)
        return;
    copy = schema_copy(&result_property_schema, p);
    schema_release(&result_property_schema, place);
    *place = *copy;
    string_set(&place->workload, name);
}

static void
join_operations(struct result_operations *sum,
                const struct result_operations *more)
{
    sum->total += more->total;
    sum->ok += more->ok;
    sum->fail.value += more->fail.value;
    sum->unknown += more->unknown;
    counts_add_all(&sum->by_function, &more->by_function);
}

/* The workloads share their nodes, so the times are those of the leading one.
 */
static void
join_service(struct result_service *sum, const struct result_service *more)
{
    if (sum == NULL || more == NULL)
        return;
    if (more->calm_failures > sum->calm_failures)
        string_set(&sum->calm_error, more->calm_error);
    sum->calm_requests += more->calm_requests;
    sum->calm_failures += more->calm_failures;
    sum->backlog_stall_ns = MAX(sum->backlog_stall_ns, more->backlog_stall_ns);
}

/* Adds a count, or an object of counts. */
static void
join_counts(json_t *sums, const json_t *counts, const char *key)
{
    json_t *value = json_object_get(counts, key), *item;
    const char *inner;

    if (json_is_integer(value))
        tally_add(sums, key, json_integer_value(value));
    json_object_foreach (value, inner, item)
        join_counts(tally_row(sums, key), value, inner);
}

static void
join_evidence(json_t *evidence, const json_t *more)
{
    static const char *const counts[] = {
        "window_operations", "operations",  "attempts",    "client_errors",
        "mutations",         "ambiguities", "error_counts"};

    for (size_t i = 0; i < ARRAY_LEN(counts); i++)
        join_counts(evidence, more, counts[i]);
    if (json_is_false(json_object_get(more, "sealed")))
        json_object_set_new(evidence, "sealed", json_false());
    if (!json_get_bool(more, "complete"))
        json_object_set_new(evidence, "complete", json_false());
}

void
analysis_lead(struct analysis *a, const char *name)
{
    string_set(&a->whole->name, name);
    a->whole = result_copy(a->whole);
    FOR_EACH (p, a->whole->properties)
        string_set(&p->workload, name);
}

void
analysis_join(struct analysis *a, const char *name, struct analysis *other)
{
    struct workload_result *w = LIST_ADD(a->workloads, other->whole);

    assert(analysis_leading_workload(a) != NULL);
    assert(analysis_leading_workload(other) == NULL);
    list_release(&other->workloads.list);
    free(other);
    string_set(&w->name, name);
    join_checkers(a, w);
    FOR_EACH (f, w->findings)
        join_finding(a->whole, name, f);
    FOR_EACH (s, w->suspects)
        join_suspect(a->whole, name, s);
    FOR_EACH (signature, w->routine)
        strings_add(&a->whole->routine, signature);
    FOR_EACH (p, w->properties)
        join_property(a->whole, name, p);
    a->whole->is_run |= w->is_run;
    join_operations(&a->whole->operations, &w->operations);
    join_service(a->whole->service, w->service);
    join_evidence(a->whole->evidence, w->evidence);
}

/* ---- bundles ---- */

static struct analysis *
join_check(const char *bundle, const char *name, struct analyzer_options o)
{
    CLEANUP_FREE char *dir =
        xasprintf("%s/" ANALYZER_WORKLOADS "/%s", bundle, name);
    CLEANUP_FREE char *history = xasprintf("%s/" HISTORY_FILE_NAME, dir);
    CLEANUP_FREE char *inner = xasprintf("%s/" HISTORY_FILE_NAME, history);
    CLEANUP_FREE char *path = xasprintf("%s/analysis.json", dir);
    CLEANUP(result_free_p) struct workload_result *recorded = NULL;
    json_auto_t *saved = NULL;
    struct error err = {0};
    struct analysis *a;

    if (strchr(name, '/') != NULL)
        return analysis_undecided("this is not the name of a workload");
    if (path_exists(inner))
        return analysis_undecided("its history is a directory");
    saved = json_load_file(path, 0, NULL);
    o.recorded = recorded = result_load(saved);
    o.name = o.certificate = o.html = o.core = NULL;
    o.origin = ORIGIN_RUN;
    if (analyzer_run(history, &o, &a, &err) < 0)
        return analysis_undecided(err.text);
    return a;
}

/* Returns false for a file, and for the folder of one workload in a bundle. */
static bool
join_is_bundle(const char *path, const char *workload)
{
    CLEANUP_FREE char *history = xasprintf("%s/" HISTORY_FILE_NAME, path);
    CLEANUP_FREE char *own =
        xasprintf("%s/../../" ANALYZER_WORKLOADS "/%s", path, workload);
    CLEANUP_FREE char *real = realpath(path, NULL);
    CLEANUP_FREE char *real_own = realpath(own, NULL);

    return path_exists(history) &&
           (real == NULL || real_own == NULL || strcmp(real, real_own) != 0);
}

void
analysis_join_bundle(struct analysis *a, const char *bundle, const json_t *meta,
                     const struct analyzer_options *options)
{
    const char *leading = json_get_text(meta, "workload");
    json_t *item;
    size_t i;

    if (json_object_get(meta, ANALYZER_WORKLOADS) == NULL ||
        !join_is_bundle(bundle, leading) || options->checkers != NULL ||
        options->model != NULL || options->initial != NULL ||
        options->program != NULL)
        return;
    analysis_lead(a, leading);
    json_array_foreach (json_object_get(meta, ANALYZER_WORKLOADS), i, item) {
        const char *name = json_string_value(item) ?: "";

        if (strcmp(name, leading) != 0)
            analysis_join(a, name, join_check(bundle, name, *options));
    }
}
