/* SPDX-License-Identifier: Apache-2.0 */
/* Results as JSON (docs/schemas/analysis.json). All keys here are released. */
#include "config.h"

#include "analyzer/analysis.h"
#include "base/json-get.h"

static void
events_load(const json_t *json, void *into)
{
    struct event_list *l = into;

    l->present = true;
    for (size_t i = 0; i < json_array_size(json); i++)
        event_list_add(l, json_integer_value(json_array_get(json, i)));
}

static json_t *
events_save(const void *from)
{
    const struct event_list *l = from;
    json_t *all = json_array();

    for (size_t i = 0; i < l->count; i++)
        json_array_append_new(all, json_integer(l->items[i]));
    return all;
}

static json_t *
events_save_present(const void *from)
{
    return ((const struct event_list *)from)->present ? events_save(from)
                                                      : NULL;
}

static void
events_release(void *value)
{
    free(((struct event_list *)value)->items);
}

#define MEMBER_TEXT(m) MEMBER(m, .never_null = true)
#define MEMBER_EVENTS(m, to)                                                   \
    MEMBER_AT(#m, m, .kind = SCHEMA_CUSTOM, .load = events_load, .save = (to), \
              .release = events_release)

#define SCHEMA_OF struct result_witness
const struct schema result_witness_schema = SCHEMA(
    MEMBER(anomaly), MEMBER(key), MEMBER(test), MEMBER(exit), MEMBER(line),
    MEMBER(frame), MEMBER_TEXT(text), MEMBER_POINTER(quote, strings_schema),
    MEMBER_EVENTS(events, events_save_present),
    MEMBER_EVENTS(lines, events_save_present), MEMBER(former),
    MEMBER_SPARSE(first_event), MEMBER_SPARSE(first_line), MEMBER(error),
    MEMBER(shape), MEMBER_SPARSE(accused));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_span
static const struct schema span_schema = SCHEMA(MEMBER(from_ns), MEMBER(to_ns));
#undef SCHEMA_OF

#define SCHEMA_OF struct checker_result
const struct schema checker_result_schema =
    SCHEMA(MEMBER_TEXT(checker), MEMBER_WORD(verdict, checked_names),
           MEMBER(count), MEMBER(reason), MEMBER(anomaly),
           MEMBER_LIST(witnesses, result_witness_schema, .sparse = true),
           MEMBER_POINTER(timed, span_schema),
           MEMBER_POINTER(witness, result_witness_schema),
           MEMBER_LIST(crashes, result_witness_schema, .sparse = true),
           MEMBER_LIST(excused, result_witness_schema, .sparse = true),
           MEMBER_REST(details), MEMBER_POINTER(untested, strings_schema),
           MEMBER(setting), MEMBER_SPARSE(infra),
           MEMBER_LIST(stalls, span_schema, .sparse = true),
           MEMBER_SPARSE(excused_until_ns), MEMBER(unchecked),
           MEMBER(undecided), MEMBER_SPARSE(recorded), MEMBER(engine),
           MEMBER(confirmed_by), MEMBER(workload));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_finding
const struct schema result_finding_schema =
    SCHEMA(MEMBER_TEXT(signature), MEMBER(former), MEMBER_TEXT(checker),
           MEMBER(anomaly), MEMBER(key), MEMBER(nodes),
           MEMBER_EVENTS(events, events_save), MEMBER(text), MEMBER(setting),
           MEMBER(time_ns), MEMBER(workload), MEMBER_SPARSE(accused));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_suspect
const struct schema result_suspect_schema =
    SCHEMA(MEMBER_TEXT(signature), MEMBER(former), MEMBER_TEXT(kind),
           MEMBER(count), MEMBER(nodes), MEMBER_EVENTS(events, events_save),
           MEMBER(time_ns), MEMBER_TEXT(text), MEMBER_SPARSE(serious),
           MEMBER_POINTER(quote, strings_schema), MEMBER(workload),
           MEMBER_SPARSE(runs), MEMBER(bundle));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_property
const struct schema result_property_schema = SCHEMA(
    MEMBER_TEXT(property), MEMBER(text), MEMBER(checkers), MEMBER(promised),
    MEMBER_WORD(state, property_state_names), MEMBER(opportunities),
    MEMBER_OBLIGATIONS, MEMBER(by_fault), MEMBER(reason), MEMBER(remedy),
    MEMBER_SPARSE(at_least), MEMBER_SPARSE(blocked), MEMBER_SPARSE(uncut),
    MEMBER_SPARSE(untested_for),
    MEMBER_LIST(triggers, bug_trigger_schema, .sparse = true),
    MEMBER(workload));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_operations
static const struct schema operations_schema =
    SCHEMA(MEMBER(total), MEMBER(ok), MEMBER(fail), MEMBER(unknown),
           MEMBER(by_function));
#undef SCHEMA_OF

#define SCHEMA_OF struct workload_result
static const struct schema workload_schema = SCHEMA(
    MEMBER(reason), MEMBER(model), MEMBER_LIST(checkers, checker_result_schema),
    MEMBER_STRUCT(operations, operations_schema), MEMBER(evidence),
    MEMBER_LIST(findings, result_finding_schema),
    MEMBER_LIST(suspects, result_suspect_schema), MEMBER(routine),
    MEMBER_LIST(properties, result_property_schema),
    MEMBER_POINTER(service, result_service_schema));
#undef SCHEMA_OF

/* ---- the parts of a model, whose keys stand among those of the result ---- */

#define SCHEMA_OF struct result_call
static const struct schema call_schema =
    SCHEMA(MEMBER(process), MEMBER(client), MEMBER(line), MEMBER(number),
           MEMBER_SPARSE(end_line), MEMBER_TEXT(text), MEMBER(function),
           MEMBER_SPARSE(transaction), MEMBER(contradicts));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_call
static const struct schema transaction_schema =
    SCHEMA(MEMBER(line), MEMBER(client), MEMBER_TEXT(text));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_edge
static const struct schema edge_schema =
    SCHEMA(MEMBER(from), MEMBER(to), MEMBER_TEXT(kind), MEMBER(text));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_anomaly
const struct schema result_anomaly_schema =
    SCHEMA(MEMBER_TEXT(type), MEMBER_TEXT(text),
           MEMBER_LIST(transactions, transaction_schema),
           MEMBER_LIST(edges, edge_schema), MEMBER_SPARSE(first_line));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_anomalies
static const struct schema anomalies_schema =
    SCHEMA(MEMBER_AT("", list, .kind = SCHEMA_LIST,
                     .schema = &result_anomaly_schema, .bare = true));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_core
const struct schema result_core_schema = SCHEMA(
    MEMBER_AS("core_size", size),
    MEMBER_AS("core_unfinished", unfinished, .sparse = true),
    MEMBER_AT("core", calls.list, .kind = SCHEMA_LIST, .schema = &call_schema),
    MEMBER_LIST(because, edge_schema), MEMBER(due),
    MEMBER_POINTER(anomalies, anomalies_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct model_parts
static const struct schema parts_schema =
    SCHEMA(MEMBER(total), MEMBER(invalid), MEMBER(unknown));
#undef SCHEMA_OF

#define SCHEMA_OF struct model_timings
static const struct schema timings_schema =
    SCHEMA(MEMBER(read_seconds), MEMBER(check_seconds));
#undef SCHEMA_OF

#define SCHEMA_OF struct model_result
static const struct schema model_schema =
    SCHEMA(MEMBER_TEXT(format), MEMBER_TEXT(semantics), MEMBER(engine),
           MEMBER(confirmed_by), MEMBER(decided_prefix), MEMBER(open_undecided),
           MEMBER_STRUCT(parts, parts_schema), MEMBER(engine_peak_bytes),
           MEMBER_STRUCT(timings, timings_schema), MEMBER(memory_bytes),
           MEMBER(remark), MEMBER(only_process), MEMBER(unjudged_fields),
           MEMBER(explanation), MEMBER(run_settings));
#undef SCHEMA_OF

static void
result_save_part(const struct schema *schema, const void *part, json_t *into)
{
    if (part != NULL)
        json_object_update_new(into, schema_save(schema, part));
}

json_t *
result_save(const struct workload_result *r)
{
    json_t *json =
        json_pack("{s:s}", "verdict", verdict_name(result_verdict(r)));

    result_save_part(&workload_schema, r, json);
    result_save_part(&model_schema, r->by_model, json);
    result_save_part(&result_core_schema, r->core, json);
    if (!r->is_run) {
        json_object_del(json, "suspects");
        json_object_del(json, "routine");
    }
    return json;
}

/* Picks the schema's keys first, because an analysis has many others. */
static void *
result_load_part(const struct schema *schema, const json_t *json)
{
    void *part = xcalloc(1, schema->size);
    json_auto_t *own = json_object();

    for (const struct schema_field *f = schema->fields; f->key != NULL; f++)
        json_object_set(own, f->key, json_object_get(json, f->key));
    schema_load(schema, own, part);
    return part;
}

struct workload_result *
result_load(const json_t *json)
{
    struct workload_result *r = result_load_part(&workload_schema, json);
    const json_t *properties = json_object_get(json, "properties");

    r->is_run = json_object_get(json, "suspects") != NULL;
    if (json_object_get(json, "format") != NULL)
        r->by_model = result_load_part(&model_schema, json);
    if (json_object_get(json, "core") != NULL)
        r->core = result_load_part(&result_core_schema, json);
    /* A state that cannot be read must not load as held. */
    for (size_t i = 0; i < r->properties.count; i++) {
        struct result_property *p = r->properties.items[i];

        if (!json_get_is(json_array_get(properties, i), "state",
                         property_state_names[p->state]))
            p->state = PROPERTY_UNKNOWN;
    }
    return r;
}

struct workload_result *
result_copy(const struct workload_result *r)
{
    struct workload_result *copy = schema_copy(&workload_schema, r);

    copy->is_run = r->is_run;
    if (r->by_model != NULL)
        copy->by_model = schema_copy(&model_schema, r->by_model);
    if (r->core != NULL)
        copy->core = schema_copy(&result_core_schema, r->core);
    return copy;
}

void
result_free(struct workload_result *r)
{
    if (r == NULL)
        return;
    free(r->name);
    schema_free(&model_schema, r->by_model);
    schema_free(&result_core_schema, r->core);
    schema_free(&workload_schema, r);
}

void
result_free_p(struct workload_result **r)
{
    result_free(*r);
}

json_t *
analysis_save(const struct analysis *a)
{
    json_t *json = a == NULL ? NULL : result_save(a->whole), *list;

    if (a == NULL || analysis_leading_workload(a) == NULL)
        return json;
    json_object_set_new(json, ANALYZER_WORKLOADS, list = json_array());
    FOR_EACH (w, a->workloads)
        json_array_append_new(
            list,
            json_pack(
                "{s:s, s:s, s:I}", "name", w->name, "verdict",
                verdict_name(result_verdict(w)), "window_operations",
                (json_int_t)json_get_int(w->evidence, "window_operations")));
    return json;
}
