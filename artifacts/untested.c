/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/held.h"
#include "artifacts/never-ran.h"
#include "artifacts/untested.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define UNTESTED_ASSERTIONS_SHOWN 3

void
untested_put_filter(struct buf *out, const char *before, const json_t *gate)
{
    const char *only = json_get_string(gate, "only");
    const size_t head = strlen(UNTESTED_NEMESIS_PATTERN "|");

    if (only == NULL)
        return;
    buf_puts(out, before);
    if (strncmp(only, UNTESTED_NEMESIS_PATTERN "|", head) != 0) {
        buf_puts(out, "--only ");
        text_shell_word(out, only);
        return;
    }
    buf_puts(out, "--nemesis ");
    for (const char *c = only + head; *c != '\0' && *c != ')'; c++)
        buf_append(out, *c == '|' ? "," : c, 1);
}

bool
untested_was_found(const json_t *result, const json_t *diagnosis,
                   const json_t *checker)
{
    CLEANUP_FREE char *words = xstrdup(json_get_text(checker, "checker"));

    for (char *c = words; (c = strchr(c, '_')) != NULL;)
        *c = ' ';
    return json_get_is(checker, "verdict", "not_applicable") &&
           (json_get_is(diagnosis, "anomaly", words) ||
            json_array_find(json_object_get(result, "findings"), "anomaly",
                            words) != NULL);
}

static struct buf *
untested_add(struct doc *list, unsigned media)
{
    return &doc_only(doc_item(list, UNTESTED_LABEL, NULL), media)->text;
}

/* Appends nothing without names. */
static void
untested_put_names(struct buf *line, const char *before, const json_t *names,
                   const char *after)
{
    const json_t *name;
    size_t i;

    json_array_foreach (names, i, name)
        buf_printf(line, "%s%s", i == 0 ? before : ", ",
                   json_string_value(name) ?: "");
    if (i > 0)
        buf_puts(line, after);
}

static void
untested_add_once(json_t *lists, const char *key, const char *name)
{
    if (json_object_get(lists, key) == NULL)
        json_object_set_new(lists, key, json_array());
    if (!json_array_has(json_object_get(lists, key), name))
        json_array_append_new(json_object_get(lists, key), json_string(name));
}

/* Returns whether a row of the gate has the workload and the class. */
static bool
untested_has_row(const json_t *gate, const json_t *promise, const char *class)
{
    const json_t *row;
    size_t i;

    json_array_foreach (json_object_get(gate, "rows"), i, row)
        if (json_get_is(row, "class", class) &&
            json_get_is(row, "workload", json_get_text(promise, "workload")))
            return true;
    return false;
}

/* Notes the class under the reasons of its rows, if no workload has a result
 * for it. A promised class that no row can test is among the gate's gaps. */
static void
untested_note_class(json_t *by_reason, const json_t *gate, const char *class)
{
    const json_t *promises = json_object_get(gate, "promises"), *promise;
    const char *name =
        string_is(class, "none") ? "a run without faults" : class;
    CLEANUP(buf_release) struct buf why = {.max = DOC_BYTES_MAX};
    const char *rowless = NULL;
    bool has_row = false;
    size_t i;

    json_array_foreach (promises, i, promise)
        if (!json_get_is(json_get_path(promise, "cells", class), "state",
                         "untested"))
            return;
    json_array_foreach (promises, i, promise) {
        const json_t *cell = json_get_path(promise, "cells", class);

        if (untested_has_row(gate, promise, class)) {
            untested_add_once(by_reason, json_get_text(cell, "why"), name);
            has_row = true;
        } else if (json_get_string(cell, "untestable") == NULL) {
            rowless = json_get_text(cell, "why");
        }
    }
    if (has_row || rowless == NULL || string_is(class, "none"))
        return;
    buf_puts(&why, rowless);
    untested_put_filter(&why, " with ", gate);
    untested_add_once(by_reason, buf_text(&why), name);
}

static void
untested_add_promises(struct doc *list, const json_t *gate)
{
    const json_t *promises = json_object_get(gate, "promises"), *promise;
    json_auto_t *by_reason = json_object(), *rowless = json_array();
    const char *key;
    json_t *value;
    size_t i;

    json_object_foreach (json_object_get(json_array_get(promises, 0), "cells"),
                         key, value)
        untested_note_class(by_reason, gate, key);
    json_object_foreach (by_reason, key, value) {
        CLEANUP_FREE char *reason = xasprintf(": %s", key);

        untested_put_names(untested_add(list, DOC_ALL), "", value, reason);
    }
    json_array_foreach (promises, i, promise) {
        const char *workload = json_get_text(promise, "workload");

        if (json_array_find(json_object_get(gate, "rows"), "workload",
                            workload) == NULL)
            json_array_append_new(rowless, json_string(workload));
        else if (json_get_string(promise, "omits") != NULL)
            doc_item(list, UNTESTED_LABEL, "%s: %s", workload,
                     json_get_text(promise, "omits"));
    }
    untested_put_names(untested_add(list, DOC_ALL), "", rowless,
                       ": no row has the workload");
}

/* Terminals have these in the last line. */
static void
untested_add_gaps(struct doc *list, const json_t *result)
{
    const size_t len = strlen(UNTESTED_LABEL " ");
    const json_t *item;
    size_t i;

    buf_puts(untested_add(list, DOC_FILES), json_get_text(result, "stale"));
    if (never_ran_lacks_faults(result))
        buf_puts(untested_add(list, DOC_FILES),
                 "no fault was tested to a verdict");
    json_array_foreach (json_object_get(result, "gaps"), i, item) {
        const char *text = json_get_text(item, "text");

        buf_puts(untested_add(list, DOC_FILES),
                 text +
                     (strncmp(text, UNTESTED_LABEL " ", len) == 0 ? len : 0));
    }
    json_array_foreach (json_get_path(result, "parts", "notes"), i, item)
        buf_puts(untested_add(list, DOC_FILES), json_get_text(item, "text"));
    untested_put_names(untested_add(list, DOC_FILES),
                       "never ran: ", json_object_get(result, "never_ran"), "");
}

struct doc *
untested_report(struct doc *parent, const json_t *result)
{
    struct doc *list = doc_add(parent, DOC_SECTION, "Not tested");

    untested_add_gaps(list, result);
    untested_put_filter(untested_add(list, DOC_FILES), "rows outside ", result);
    untested_add_promises(list, result);
    held_report_untested(list, UNTESTED_LABEL,
                         json_object_get(result, "properties"), false);
    untested_put_names(untested_add(list, DOC_ALL), "",
                       json_object_get(result, "unused_faults"),
                       ": planned, but no row ran long enough to inject it");
    return doc_weigh(list, 2, false);
}

void
untested_add_assertions(struct doc *list, const struct strings *unmet)
{
    for (size_t i = 0; i < unmet->count; i++)
        buf_printf(untested_add(list, i < UNTESTED_ASSERTIONS_SHOWN
                                          ? DOC_ALL
                                          : DOC_FILES),
                   "no run met the sometimes assertion '%s'", unmet->items[i]);
    if (unmet->count > UNTESTED_ASSERTIONS_SHOWN)
        buf_printf(untested_add(list, DOC_TEXT),
                   "%zu more sometimes assertions (see the report)",
                   unmet->count - UNTESTED_ASSERTIONS_SHOWN);
}
