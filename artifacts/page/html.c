/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "analyzer/properties.h"
#include "artifacts/held.h"
#include "artifacts/never-ran.h"
#include "artifacts/page/html.h"
#include "artifacts/page/page.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/text/quote.h"

void
html_put(struct buf *out, const char *before, const char *text,
         const char *after)
{
    buf_puts(out, before);
    text_xml(out, text);
    buf_puts(out, after);
}

void
html_begin(struct buf *out, const char *title)
{
    html_put(out,
             "<!DOCTYPE html>\n<html lang=\"en\"><head><meta "
             "charset=\"utf-8\"><meta name=\"viewport\" "
             "content=\"width=device-width,initial-scale=1\">\n<meta "
             "http-equiv=\"Content-Security-Policy\" content=\"default-src "
             "'none'; style-src 'unsafe-inline'\">\n<title>",
             title, "</title>");
    buf_printf(out, "<style>%s</style></head><body><main>\n",
               page_parts.page_css);
}

void
html_put_key(struct buf *out, const char *before, const json_t *object,
             const char *key, const char *after)
{
    if (*json_get_text(object, key) != '\0')
        html_put(out, before, json_get_text(object, key), after);
}

static void
html_property(struct buf *out, const json_t *property)
{
    CLEANUP(buf_release) struct buf limits = {.max = PROPERTIES_TEXT_MAX};
    json_t *count, *faults = json_object_get(property, "by_class")
                                 ?: json_object_get(property, "by_fault");
    const char *state = json_get_text(property, "state"), *name, *comma = "";

    html_put(out, "<tr><td>", json_get_text(property, "text"), "");
    html_put_key(out, " <span class=\"dim\">", property, "workload", "</span>");
    html_put(out, "</td><td><span class=\"tag ", state, "\">");
    html_put(out, "", state, "</span></td>");
    buf_printf(out, "<td class=\"n\">%" PRId64 "</td><td>",
               json_get_int(property, "opportunities"));
    json_object_foreach (faults, name, count) {
        html_put(out, comma,
                 strcmp(name, PROPERTY_NO_FAULT) == 0 ? "no fault" : name, "");
        buf_printf(out, " %" PRId64, json_get_int(faults, name));
        comma = ", ";
    }
    held_put_limits(&limits, property);
    html_put(out, *comma == '\0' || limits.len == 0 ? "" : "; ",
             buf_text(&limits), "</td></tr>\n");
}

void
html_properties(struct buf *out, const json_t *result)
{
    const json_t *properties = json_object_get(result, "properties"), *item;
    size_t i;

    if (json_array_size(properties) == 0)
        return;
    buf_puts(out, "<h2>Properties</h2>\n<p class=\"dim\">An opportunity is an "
                  "observation that could have shown a violation.</p>\n<div "
                  "class=\"scroll\" tabindex=\"0\" role=\"region\" "
                  "aria-label=\"properties\"><table id=\"properties\"><thead>"
                  "<tr><th>property</th><th>result</th><th>opportunities</th>"
                  "<th>details</th></tr></thead><tbody>\n");
    json_array_foreach (properties, i, item)
        html_property(out, item);
    buf_puts(out, "</tbody></table></div>\n");
}

static void
html_list_names(struct buf *out, const char *before, const json_t *names)
{
    const json_t *name;
    size_t i;

    json_array_foreach (names, i, name)
        html_put(out, i == 0 ? before : ", ", json_string_value(name) ?: "",
                 "");
    buf_puts(out, i > 0 ? "</li>\n" : "");
}

/* Returns the fault classes that a gate could not plan. New reference. */
static json_t *
html_unplanned_classes(const json_t *gate)
{
    const json_t *first = json_array_get(json_object_get(gate, "promises"), 0);
    json_t *names = json_array(), *cell;
    const char *name;

    json_object_foreach (json_object_get(first, "cells"), name, cell)
        if (json_get_string(cell, "untestable") != NULL &&
            !json_array_has(json_object_get(gate, "never_ran"), name))
            json_array_append_new(names, json_string(name));
    return names;
}

/* Lists the workloads, fault classes and canaries for which a gate has no row.
 */
static void
html_list_rowless(struct buf *out, const json_t *gate, const json_t *unplanned)
{
    const json_t *rows = json_object_get(gate, "rows"), *promise;
    const json_t *promises = json_object_get(gate, "promises");
    json_auto_t *workloads = json_array();
    json_auto_t *classes = json_array();
    json_auto_t *canaries = json_array();
    const char *name;
    json_t *cell;
    size_t i;

    json_array_foreach (promises, i, promise) {
        name = json_get_text(promise, "workload");
        if (json_array_find(rows, "workload", name) == NULL)
            json_array_append_new(workloads, json_string(name));
        else if (json_get_is(promise, "canary", "not run"))
            json_array_append_new(canaries, json_string(name));
    }
    json_object_foreach (json_object_get(json_array_get(promises, 0), "cells"),
                         name, cell)
        if (strcmp(name, "none") != 0 && !json_array_has(unplanned, name) &&
            !json_array_has(json_object_get(gate, "never_ran"), name) &&
            json_array_find(rows, "class", name) == NULL)
            json_array_append_new(classes, json_string(name));
    html_list_names(out, "<li>no canary ran for: ", canaries);
    html_list_names(out, "<li>workloads without a row: ", workloads);
    html_list_names(out, "<li>fault classes without a row: ", classes);
}

/* Lists the terminal's lines "not tested", and the exceptions in its "held". */
static void
html_list_untested(struct buf *out, const json_t *properties)
{
    CLEANUP(buf_release) struct buf text = {.max = PROPERTIES_TEXT_MAX};
    CLEANUP_FREE char *lines = NULL;
    const json_t *item;
    char *rest = NULL;
    size_t i;

    held_put_untested(&text, properties, false, "");
    lines = xstrdup(buf_text(&text));
    for (const char *line = strtok_r(lines, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest))
        html_put(out, "<li>", line, "</li>\n");
    json_array_foreach (properties, i, item) {
        json_auto_t *parts = property_untested_parts(item);

        if (!json_get_is(item, "state", "held") || json_array_size(parts) == 0)
            continue;
        html_put(out, "<li>", property_subject(json_get_text(item, "text")),
                 "");
        html_put_key(out, " in ", item, "workload", "");
        html_list_names(out, " for ", parts);
    }
}

void
html_untested(struct buf *out, const char *heading, const json_t *result)
{
    CLEANUP(buf_release) struct buf list = {.max = out->max};
    json_auto_t *unplanned = html_unplanned_classes(result);
    const json_t *item;
    size_t i;

    html_put_key(&list, "<li>", result, "stale", "</li>\n");
    html_put_key(&list, "<li>rows outside --only ", result, "only", "</li>\n");
    if (never_ran_lacks_faults(result))
        buf_puts(&list, "<li>no fault was tested to a verdict</li>\n");
    html_list_untested(&list, json_object_get(result, "properties"));
    json_array_foreach (json_object_get(result, "gaps"), i, item)
        html_put_key(&list, "<li>", item, "text", "</li>\n");
    json_array_foreach (json_get_path(result, "parts", "notes"), i, item)
        html_put_key(&list, "<li>", item, "text", "</li>\n");
    json_array_foreach (json_object_get(result, "promises"), i, item)
        html_put_key(&list, "<li>", item, "omits", "</li>\n");
    html_list_names(&list,
                    "<li>never ran: ", json_object_get(result, "never_ran"));
    html_list_names(&list, "<li>faults never injected: ",
                    json_object_get(result, "unused_faults"));
    html_list_rowless(&list, result, unplanned);
    html_list_names(&list, "<li>fault classes not planned: ", unplanned);
    if (list.len > 0)
        buf_printf(out, "%s<ul class=\"gaps\">\n%s</ul>\n", heading,
                   buf_text(&list));
}
