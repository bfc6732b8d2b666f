/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/checkers/report.h"
#include "analyzer/properties.h"
#include "analyzer/workloads.h"
#include "base/file.h"
#include "base/tally.h"

/* The checker that stands for a workload which no other checker decided on. */
#define JOIN_CHECKER "history"

static int
join_severity(const json_t *entry)
{
    static const char *const order[] = {REPORT_NOT_APPLICABLE, "valid",
                                        "unknown", "invalid"};

    for (size_t i = 0; i < ARRAY_LEN(order); i++)
        if (json_get_is(entry, "verdict", order[i]))
            return (int)i;
    return -1;
}

static void
join_clear_events(json_t *json)
{
    const char *key;
    json_t *item;
    size_t i;

    json_array_clear(json_object_get(json, "events"));
    json_object_foreach (json, key, item)
        join_clear_events(item);
    json_array_foreach (json, i, item)
        join_clear_events(item);
}

static json_t *
join_copy(const json_t *item, const char *name)
{
    json_t *copy = json_deep_copy(item);

    join_clear_events(copy);
    json_object_set_new(copy, "workload", json_string(name));
    return copy;
}

/* The violation may be a known one, and must not hide what is undecided. */
static void
join_keep_doubt(json_t *kept, const json_t *dropped, const char *name)
{
    const char *why = json_get_is(dropped, "verdict", "unknown")
                          ? json_get_text(dropped, "reason")
                          : json_get_string(dropped, "unchecked");

    if (why != NULL && json_get_is(kept, "verdict", "invalid") &&
        json_object_get(kept, "unchecked") == NULL)
        json_object_set_new(kept, "unchecked",
                            json_sprintf("workload %s: %s", name, why));
}

static void
join_checker(json_t *result, const char *name, const json_t *entry)
{
    json_t *all = json_object_get(result, "checkers");
    json_t *old =
        json_array_find(all, "checker", json_get_text(entry, "checker"));
    json_t *copy;

    if (join_severity(entry) <= join_severity(old)) {
        join_keep_doubt(old, entry, name);
        return;
    }
    copy = join_copy(entry, name);
    join_keep_doubt(
        copy, old,
        json_get_string_or(old, "workload", analyzer_leading_workload(result)));
    for (size_t i = json_array_size(all); i-- > 0;)
        if (json_array_get(all, i) == old)
            json_array_remove(all, i);
    report_add_entry(result, copy);
}

/* Adds the items of the list 'key' whose signatures are new. A repeated one
 * gets the earlier time, since a known finding covers only what follows its
 * faults. */
static void
join_signatures(json_t *result, const char *key, const char *name,
                const json_t *other)
{
    json_t *all = json_object_get(result, key), *item;
    size_t i;

    json_array_foreach (json_object_get(other, key), i, item) {
        json_t *same =
            json_array_find(all, "signature", json_get_text(item, "signature"));
        int64_t time_ns = json_get_int(item, "time_ns");

        if (all == NULL)
            json_object_set_new(result, key, all = json_array());
        if (same == NULL)
            json_array_append_new(all, join_copy(item, name));
        else if (time_ns > 0 && time_ns < json_get_int(same, "time_ns"))
            json_object_set_new(same, "time_ns", json_integer(time_ns));
    }
}

/* All histories have the same opportunities for a property of the cluster, so
 * only its worst result counts. */
static void
join_property(json_t *all, const char *name, const json_t *item)
{
    const char *id = json_get_text(item, "property");
    json_t *same = !property_has(property_find(id), PROPERTY_OF_CLUSTER)
                       ? NULL
                       : json_array_find(all, "property", id);

    if (same == NULL) {
        json_array_append_new(all, join_copy(item, name));
    } else if (json_get_is(item, "state", "violated") &&
               !json_get_is(same, "state", "violated")) {
        json_object_clear(same);
        json_object_update_new(same, join_copy(item, name));
    }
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
join_list(json_t *result, const char *name, const json_t *own)
{
    json_array_append_new(
        json_object_get(result, ANALYZER_WORKLOADS),
        json_pack("{s:s, s:s, s:I}", "name", name, "verdict",
                  json_get_text(own, "verdict"), "window_operations",
                  json_integer_value(
                      json_get_path(own, "evidence", "window_operations"))));
}

void
analyzer_join_begin(json_t *result, const char *name)
{
    json_t *item;
    size_t i;

    json_object_set_new(result, ANALYZER_WORKLOADS, json_array());
    join_list(result, name, result);
    json_array_foreach (json_object_get(result, "properties"), i, item)
        json_object_set_new(item, "workload", json_string(name));
}

void
analyzer_join(json_t *result, const char *name, const json_t *other)
{
    static const char *const counts[] = {
        "window_operations", "operations",  "attempts",    "client_errors",
        "mutations",         "ambiguities", "error_counts"};
    json_t *evidence = json_object_get(result, "evidence"), *item;
    const json_t *more = json_object_get(other, "evidence");
    const json_t *checkers = json_object_get(other, "checkers");
    size_t i;

    join_list(result, name, other);
    json_array_foreach (checkers, i, item)
        join_checker(result, name, item);
    if (json_get_is(other, "verdict", "unknown") &&
        json_array_find(checkers, "verdict", "unknown") == NULL) {
        json_auto_t *entry = json_pack(
            "{s:s, s:s, s:i, s:s}", "checker", JOIN_CHECKER, "verdict",
            "unknown", "count", 1, "reason", json_get_text(other, "reason"));

        join_checker(result, name, entry);
    }
    join_signatures(result, "findings", name, other);
    join_signatures(result, "suspects", name, other);
    json_array_foreach (json_object_get(other, "routine"), i, item) {
        if (json_object_get(result, "routine") == NULL)
            json_object_set_new(result, "routine", json_array());
        if (!json_array_has(json_object_get(result, "routine"),
                            json_string_value(item)))
            json_array_append(json_object_get(result, "routine"), item);
    }
    json_array_foreach (json_object_get(other, "properties"), i, item)
        join_property(json_object_get(result, "properties"), name, item);
    join_counts(result, other, "operations");
    for (i = 0; i < ARRAY_LEN(counts); i++)
        join_counts(evidence, more, counts[i]);
    if (json_is_false(json_object_get(more, "sealed")))
        json_object_set_new(evidence, "sealed", json_false());
    if (!json_get_bool(more, "complete"))
        json_object_set_new(evidence, "complete", json_false());
}

static json_t *
join_check(const char *bundle, const char *name, struct analyzer_options o)
{
    CLEANUP_FREE char *dir =
        xasprintf("%s/" ANALYZER_WORKLOADS "/%s", bundle, name);
    CLEANUP_FREE char *history = xasprintf("%s/" HISTORY_FILE_NAME, dir);
    CLEANUP_FREE char *saved = xasprintf("%s/analysis.json", dir);
    json_auto_t *recorded = NULL;
    struct error err = {0};
    json_t *result;

    if (strchr(name, '/') != NULL)
        return json_pack("{s:s, s:s}", "verdict", "unknown", "reason",
                         "this is not the name of a workload");
    recorded = json_load_file(saved, 0, NULL);
    o.recorded = json_object_get(recorded, "checkers");
    o.name = o.certificate = o.html = o.core = NULL;
    o.origin = ORIGIN_RUN;
    if (analyzer_run(history, &o, &result, &err) == 0)
        return result;
    return json_pack("{s:s, s:o*}", "verdict", "unknown", "reason",
                     json_string(err.text));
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
analyzer_join_bundle(json_t *result, const char *bundle, const json_t *meta,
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
    analyzer_join_begin(result, leading);
    json_array_foreach (json_object_get(meta, ANALYZER_WORKLOADS), i, item) {
        const char *name = json_string_value(item) ?: "";
        json_auto_t *other = strcmp(name, leading) == 0
                                 ? NULL
                                 : join_check(bundle, name, *options);

        if (other != NULL)
            analyzer_join(result, name, other);
    }
}

const char *
analyzer_leading_workload(const json_t *result)
{
    return json_get_string(
        json_array_get(json_object_get(result, ANALYZER_WORKLOADS), 0), "name");
}
