/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "analyzer/properties.h"
#include "artifacts/glance.h"
#include "artifacts/held.h"
#include "artifacts/unmet.h"
#include "base/collections.h"
#include "base/json-get.h"
#include "base/tally.h"
#include "base/text/quote.h"

#define HELD_PAGE_COLUMNS 120
/* The checks give way last. */
#define HELD_SCREEN_WEIGHT 100
#define HELD_OBSCURED_REMEDY "fix that bug, or test without those faults"

/* The classes of fault and the workloads in which a known finding obscured a
 * property. */
struct held_obscured {
    const char *name;
    struct strings classes, workloads;
};

static void
held_obscured_release(struct held_obscured *o)
{
    strings_release(&o->classes);
    strings_release(&o->workloads);
}

static void
held_add_obscured(struct held_obscured *o, const json_t *item)
{
    json_t *name;
    size_t i;

    json_array_foreach (json_object_get(item, "obscured"), i, name) {
        const char *text = json_string_value(name) ?: "";

        strings_add(&o->classes,
                    string_is(text, PROPERTY_NO_FAULT) ? "no fault" : text);
        if (json_get_text(item, "workload")[0] != '\0')
            strings_add(&o->workloads, json_get_text(item, "workload"));
    }
}

static void
held_put_obscured(struct buf *out, const struct strings *classes)
{
    for (size_t i = 0; i < classes->count; i++)
        buf_printf(out, "%s %s",
                   i == 0 ? "a known finding hides other bugs under" : ",",
                   classes->items[i]);
}

/* Returns whether the item's property has this state in some workload. */
static bool
held_is_anywhere(const json_t *properties, const json_t *item,
                 const char *state)
{
    const json_t *other;
    size_t i;

    json_array_foreach (properties, i, other)
        if (json_get_is(other, "text", json_get_text(item, "text")) &&
            json_get_is(other, "state", state))
            return true;
    return false;
}

/* ---- what has held ---- */

/* A property of the cluster does not depend on the workload. */
static void
held_add_to_cluster(json_t *cluster, json_t *item)
{
    json_t *same =
        json_array_find(cluster, "text", json_get_text(item, "text"));

    if (same == NULL)
        json_array_append_new(cluster, json_copy(item));
    else
        tally_add(same, "opportunities", json_get_int(item, "opportunities"));
}

void
held_put_claims(struct buf *out, const json_t *properties, const char *between)
{
    const char *first =
        json_get_text(json_array_get(properties, 0), "workload");
    json_auto_t *lists = json_object(), *cluster = json_array();
    const char *name, *before = "";
    bool several = false;
    json_t *item;
    size_t i;

    json_array_foreach (properties, i, item)
        several |= !string_is(json_get_text(item, "workload"), first);
    json_array_foreach (properties, i, item) {
        enum property p = property_find(json_get_text(item, "property"));

        name = json_get_text(item, "workload");
        if (!json_get_is(item, "state", "held") || p == PROPERTY_FUNCTIONS ||
            held_is_anywhere(properties, item, "violated") ||
            held_is_anywhere(properties, item, "known"))
            continue;
        if (several && property_has(p, PROPERTY_OF_CLUSTER))
            held_add_to_cluster(cluster, item);
        else if (json_array_append(json_object_get(lists, name), item) < 0)
            json_object_set_new(lists, name, json_pack("[O]", item));
    }
    if (json_array_size(cluster) > 0)
        json_object_set(lists, "all workloads", cluster);
    if (json_object_size(lists) == 0)
        properties_put_held(NULL, out);
    json_object_foreach (lists, name, item) {
        if (several) {
            buf_puts(out, before);
            text_plain(out, name, strlen(name));
            buf_puts(out, ": ");
        }
        properties_put_held(item, out);
        before = between;
    }
}

/* ---- what was not tested ---- */

static void
held_list_obscured(json_t *list, const json_t *properties)
{
    DICT_OF(struct held_obscured) all = {0};
    const json_t *item;
    size_t i;

    json_array_foreach (properties, i, item)
        if (!held_is_anywhere(properties, item, "violated"))
            held_add_obscured(DICT_PUT(all, json_get_text(item, "text")), item);
    FOR_EACH (o, all) {
        CLEANUP(buf_release) struct buf why = {.max = PROPERTIES_TEXT_MAX};

        held_put_obscured(&why, &o->classes);
        for (i = 0; i < o->workloads.count; i++)
            buf_printf(&why, "%s %s", i == 0 ? " in the workload" : " and",
                       o->workloads.items[i]);
        if (why.len > 0)
            json_array_append_new(
                list,
                json_pack("{s:s, s:s, s:b, s:s, s:s}", "text", o->name, "state",
                          "untested", "promised", true, "reason",
                          buf_text(&why), "remedy", HELD_OBSCURED_REMEDY));
        held_obscured_release(o);
    }
    dict_release(&all.dict);
}

/* What held in one workload is worth a line for another only if a reader would
 * take it for a property of the whole system. */
static bool
held_is_gap(const json_t *properties, const json_t *item)
{
    enum property p = property_find(json_get_text(item, "property"));

    if (!json_get_is(item, "state", "untested") ||
        json_object_get(item, "reason") == NULL ||
        json_object_get(item, "obscured") != NULL ||
        held_is_anywhere(properties, item, "violated"))
        return false;
    return json_get_bool(item, "promised") || p == PROPERTY_DURABILITY ||
           p == PROPERTY_DUPLICATE_EXECUTION ||
           !held_is_anywhere(properties, item, "held");
}

bool
held_lists_untested(const json_t *properties, const char *property)
{
    const json_t *item;
    size_t i;

    json_array_foreach (properties, i, item)
        if (json_get_is(item, "property", property) &&
            json_get_bool(item, "promised") && held_is_gap(properties, item))
            return true;
    return false;
}

/* Lists the item once for all workloads with its reason. It names them, unless
 * they are all that have the property. */
static void
held_list_gap(json_t *list, const json_t *properties, json_t *item)
{
    CLEANUP(buf_release) struct buf names = {.max = PROPERTIES_TEXT_MAX};
    const char *text = json_get_text(item, "text");
    json_auto_t *copy = json_copy(item);
    bool everywhere = true;
    const json_t *other;
    size_t i;

    json_array_foreach (properties, i, other) {
        if (!json_get_is(other, "property", json_get_text(item, "property")))
            continue;
        if (!json_get_is(other, "reason", json_get_text(item, "reason")) ||
            !held_is_gap(properties, other)) {
            everywhere = false;
            continue;
        }
        if (names.len == 0 && other != item)
            return;
        buf_printf(&names, "%s%s", names.len == 0 ? "" : ", ",
                   json_get_text(other, "workload"));
        if (json_get_bool(other, "promised"))
            json_object_set_new(copy, "promised", json_true());
    }
    if (!everywhere)
        json_object_set_new(copy, "text",
                            json_sprintf("%s (%s)", text, buf_text(&names)));
    json_array_append(list, copy);
}

void
held_put_untested(struct buf *out, const json_t *properties, bool all,
                  const char *prefix)
{
    json_auto_t *list = json_array();
    json_t *item;
    size_t i;

    held_list_obscured(list, properties);
    json_array_foreach (properties, i, item)
        if (held_is_gap(properties, item))
            held_list_gap(list, properties, item);
    properties_put_untested(list, all, prefix, out);
    unmet_put(out, properties, all, prefix);
}

/* Only gates and hunts have the state "known". Its anomaly was found, too. */
static struct workload_result *
held_load(const json_t *properties)
{
    json_auto_t *saved = json_pack("{s:O}", "properties", properties);
    struct workload_result *r = result_load(saved);

    for (size_t i = 0; i < r->properties.count; i++)
        if (json_get_is(json_array_get(properties, i), "state", "known"))
            r->properties.items[i]->state = PROPERTY_VIOLATED;
    return r;
}

void
held_report_checks(struct doc *parent, const json_t *properties)
{
    CLEANUP(result_free_p) struct workload_result *r = NULL;
    struct doc *lines = doc_only(doc_add(parent, DOC_LINES, NULL), DOC_FILES);

    if (json_array_size(properties) == 0)
        return;
    r = held_load(properties);
    glance_put_ranked(&doc_mark(lines, NULL, "checks")->text, r,
                      HELD_PAGE_COLUMNS);
}

void
held_report(struct doc *parent, const json_t *properties,
            struct doc_layout layout)
{
    CLEANUP(buf_release) struct buf claims = {.max = DOC_BYTES_MAX};
    CLEANUP(result_free_p) struct workload_result *r = NULL;
    struct doc *glance, *held;

    if (json_array_size(properties) == 0)
        return;
    r = held_load(properties);
    glance = doc_only(
        doc_add(parent, DOC_LINES, "%s", parent->is_brief ? "" : "anomalies\n"),
        DOC_SCREEN);
    glance_put_anomalies(&doc_weigh(glance, HELD_SCREEN_WEIGHT, false)->text, r,
                         layout.width);
    glance->whole = true;
    glance = doc_only(doc_add(parent, DOC_LINES, NULL), DOC_SCREEN);
    doc_weigh(glance, parent->is_brief ? HELD_BRIEF_WEIGHT : HELD_SCREEN_WEIGHT,
              false);
    glance_put_others(&glance->text, r, layout.width, (int)layout.indent);
    held_put_claims(&claims, properties, "\n");
    held = doc_only(doc_add(parent, DOC_SECTION, NULL), DOC_LOG);
    held->rest_label = "held";
    doc_items(doc_weigh(held, HELD_BRIEF_WEIGHT, false), "held",
              buf_text(&claims));
}

struct doc *
held_report_broken(struct doc *parent, const json_t *properties)
{
    struct doc *fact = doc_weigh(doc_fact(parent, "broken", NULL), 3, false);
    CLEANUP(strings_release) struct strings seen = {0};
    const json_t *item;
    size_t i;

    json_array_foreach (properties, i, item)
        if (json_get_is(item, "state", "violated") &&
            strings_add(&seen, json_get_text(item, "text")))
            buf_printf(&fact->text, "%s\"%s\"", seen.count > 1 ? ", " : "",
                       json_get_text(item, "text"));
    return fact;
}

/* A pipe has the exceptions in its lines "held". */
void
held_report_untested(struct doc *list, const char *label,
                     const json_t *properties, bool all)
{
    CLEANUP(buf_release) struct buf text = {.max = DOC_BYTES_MAX};
    CLEANUP(result_free_p) struct workload_result *r = NULL;

    if (json_array_size(properties) == 0)
        return;
    r = held_load(properties);
    glance_list_exceptions(
        &doc_only(doc_item(list, label, NULL), DOC_SCREEN | DOC_FILES)->text,
        r);
    held_put_untested(&text, properties, all, "");
    doc_items(list, label, buf_text(&text));
}

/* ---- tables ---- */

/* Fills an empty buffer with what the item leaves untested. */
static void
held_put_limits(struct buf *out, const json_t *item)
{
    CLEANUP(held_obscured_release) struct held_obscured obscured = {0};
    struct obligations owed = obligations_load(item);
    json_t *part;
    size_t i;

    held_add_obscured(&obscured, item);
    held_put_obscured(out, &obscured.classes);
    if (out->len == 0 && json_get_is(item, "state", "untested") &&
        json_get_string(item, "reason") != NULL)
        buf_printf(out, "%s; %s", json_get_text(item, "reason"),
                   json_get_text(item, "remedy"));
    else
        obligations_put(out, out->len > 0 ? "; " : "", &owed);
    json_array_foreach (json_object_get(item, "untested_for"), i, part)
        buf_printf(out, "%s%s",
                   i > 0          ? ", "
                   : out->len > 0 ? "; not tested for "
                                  : "not tested for ",
                   json_string_value(part) ?: "");
}

static void
held_add_row(struct doc *table, const json_t *item)
{
    json_t *count, *faults = json_object_get(item, "by_class")
                                 ?: json_object_get(item, "by_fault");
    struct doc *row = doc_row(table);
    struct buf *counts;
    const char *name;

    doc_cell(row, "%s", json_get_text(item, "text"));
    doc_cell(row, "%s", json_get_text(item, "workload"));
    doc_add(doc_cell(row, NULL), DOC_TAG, "%s", json_get_text(item, "state"));
    doc_cell(row, "%" PRId64, json_get_int(item, "opportunities"));
    counts = doc_buf(row, DOC_CELL);
    /* Only the runs that passed have counted them. */
    json_object_foreach (json_get_is(item, "state", "violated") ? NULL : faults,
                         name, count)
        buf_printf(counts, "%s%s %" PRId64, counts->len == 0 ? "" : ", ",
                   string_is(name, PROPERTY_NO_FAULT) ? "no fault" : name,
                   json_get_int(faults, name));
    held_put_limits(doc_buf(row, DOC_CELL), item);
}

void
held_report_table(struct doc *parent, const json_t *properties)
{
    struct doc *s =
        doc_only(doc_add(parent, DOC_SECTION, "Properties"), DOC_FILES);
    struct doc *table;
    const json_t *item;
    size_t i;

    if (json_array_size(properties) == 0)
        return;
    doc_add(doc_add(s, DOC_PARAGRAPH, NULL), DOC_DIM,
            "An opportunity is an observation that could have shown a "
            "violation.");
    table =
        doc_table(s, "properties",
                  "property|workload|result|>opportunities|by fault|limits");
    json_array_foreach (properties, i, item)
        held_add_row(doc_mark(table, "properties", NULL), item);
}
