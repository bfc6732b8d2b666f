/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/held.h"
#include "artifacts/untested.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define UNTESTED_ASSERTIONS_SHOWN 3
/* Enough for all classes of faults. The rest is counted. */
#define UNTESTED_NAMES_MAX 14
#define UNTESTED_NO_FAULT "no fault was tested to a verdict"

struct untested_entry {
    const char *name; /* the reason */
    struct strings things;
};

struct untested {
    DICT_OF(struct untested_entry) entries;
    struct strings named; /* in any entry */
};

void
untested_put_filter(struct buf *out, const char *before, const json_t *gate)
{
    const char *nemesis = json_get_string(gate, "nemesis");
    const char *word = nemesis ?: json_get_string(gate, "only");

    if (word == NULL)
        return;
    buf_printf(out, "%s%s ", before, nemesis != NULL ? "--nemesis" : "--only");
    text_shell_word(out, word);
}

bool
untested_was_found(const json_t *findings, const json_t *diagnosis,
                   const json_t *checker)
{
    CLEANUP_FREE char *words = xstrdup(json_get_text(checker, "checker"));

    for (char *c = words; (c = strchr(c, '_')) != NULL;)
        *c = ' ';
    return json_get_is(checker, "verdict", "not_applicable") &&
           (json_get_is(diagnosis, "anomaly", words) ||
            json_array_find(findings, "anomaly", words) != NULL);
}

/* This explains why there is no pass, so it disregards the faults of a
 * calibration or a state sweep, which may have caused a violation. */
static bool
untested_lacks_faults(const json_t *result)
{
    return json_get_bool(result, "no_fault_tested") &&
           !json_get_is(result, "status", "violation");
}

const json_t *
untested_list_parts(const json_t *result)
{
    const json_t *parts = json_object_get(result, "parts");

    return json_get_bool(parts, "incomplete") ? json_object_get(parts, "notes")
                                              : NULL;
}

char *
untested_find_cause(const json_t *result)
{
    const json_t *gaps = json_object_get(result, "gaps");
    const json_t *note = json_array_get(untested_list_parts(result), 0);
    const json_t *gap =
        json_array_find(gaps, "gap", "promise") ?: json_array_get(gaps, 0);
    const char *name = json_get_string(gap, "name");
    size_t count = 0;

    if (json_get_string(result, "stale") != NULL)
        return xstrdup(json_get_string(result, "stale"));
    if (note != NULL || (gap != NULL && name == NULL))
        return xstrdup(json_get_text(note ?: gap, "text"));
    if (gap == NULL)
        return untested_lacks_faults(result) ? xstrdup(UNTESTED_NO_FAULT)
                                             : NULL;
    for (size_t i = 0; i < json_array_size(gaps); i++)
        count += json_get_string(json_array_get(gaps, i), "name") != NULL;
    return xasprintf("%s %s not tested", name,
                     count == 1 ? "was" : "and further promises were");
}

/* ---- the entries ---- */

/* Without a thing, the reason is a sentence by itself. */
static void
untested_note(struct untested *u, const char *thing, const char *reason)
{
    struct untested_entry *entry;

    if (reason == NULL || (thing != NULL && !strings_add(&u->named, thing)))
        return;
    entry = DICT_PUT(u->entries, reason);
    if (thing != NULL)
        strings_append(&entry->things, thing);
}

static void
untested_note_all(struct untested *u, const json_t *things, const char *reason)
{
    for (size_t i = 0; i < json_array_size(things); i++)
        untested_note(u, json_string_value(json_array_get(things, i)), reason);
}

static char *
untested_explain_part(const json_t *note)
{
    const char *dir = json_get_text(note, "directory");

    return xasprintf("%s%s%s", json_get_text(note, "text"),
                     *dir == '\0' ? "" : ": ", dir);
}

void
untested_add_other_parts(struct doc *parent, const json_t *result)
{
    const json_t *note;
    size_t i;

    if (untested_list_parts(result) != NULL)
        return;
    json_array_foreach (json_get_path(result, "parts", "notes"), i, note) {
        CLEANUP_FREE char *text = untested_explain_part(note);

        doc_fact(parent, "parts", "%s", text);
    }
}

static void
untested_note_gaps(struct untested *u, const json_t *result)
{
    const json_t *item;
    size_t i;

    untested_note(u, NULL, json_get_string(result, "stale"));
    json_array_foreach (untested_list_parts(result), i, item) {
        CLEANUP_FREE char *text = untested_explain_part(item);

        untested_note(u, NULL, text);
    }
    json_array_foreach (json_object_get(result, "gaps"), i, item)
        if (!held_lists_untested(json_object_get(result, "properties"),
                                 json_get_text(item, "property")))
            untested_note(
                u, json_get_string(item, "name"),
                json_get_string_or(item, "why", json_get_text(item, "text")));
    if (untested_lacks_faults(result))
        untested_note(u, NULL, UNTESTED_NO_FAULT);
}

/* A class stands for its rows if none of them has run. */
static void
untested_note_rows(struct untested *u, const json_t *gate)
{
    const json_t *row;
    size_t i;

    json_array_foreach (json_object_get(gate, "rows"), i, row) {
        const char *class = json_get_text(row, "class");

        if (json_get_string(row, "status") == NULL)
            untested_note(
                u,
                json_array_has(json_object_get(gate, "never_ran"), class)
                    ? class
                    : json_get_text(row, "scenario"),
                json_get_is(row, "skipped", "left out")
                    ? UNTESTED_NO_BUDGET
                    : json_get_string_or(row, "blocked", "not run so far"));
    }
}

/* Returns why the workload's finished rows show nothing about the class: "" if
 * they do, and NULL if it has none. */
static const char *
untested_explain_cell(const json_t *promise, const char *class)
{
    const json_t *cell = json_get_path(promise, "cells", class);

    return json_array_size(json_object_get(cell, "rows")) == 0
               ? NULL
               : json_get_text(cell, "why");
}

/* Names the workloads only if their results differ. */
static void
untested_note_class(struct untested *u, const json_t *promises,
                    const char *class)
{
    const char *name =
        string_is(class, "none") ? "a run without faults" : class;
    CLEANUP(strings_release) struct strings results = {0};
    const json_t *promise;
    size_t i;

    json_array_foreach (promises, i, promise)
        if (untested_explain_cell(promise, class) != NULL)
            strings_add(&results, untested_explain_cell(promise, class));
    json_array_foreach (promises, i, promise) {
        const char *why = untested_explain_cell(promise, class) ?: "";
        CLEANUP_FREE char *own =
            xasprintf("%s (%s)", name, json_get_text(promise, "workload"));

        if (why[0] != '\0')
            untested_note(u, results.count == 1 ? name : own, why);
    }
}

/* A promised class that no row can test is among the gaps. */
static bool
untested_lacks_row(const json_t *gate, const char *class)
{
    const json_t *promise;
    size_t i;

    if (string_is(class, "none") ||
        json_array_find(json_object_get(gate, "rows"), "class", class) != NULL)
        return false;
    json_array_foreach (json_object_get(gate, "promises"), i, promise)
        if (json_get_string(json_get_path(promise, "cells", class),
                            "untestable") == NULL)
            return true;
    return false;
}

static void
untested_note_promises(struct untested *u, const json_t *gate)
{
    const json_t *promises = json_object_get(gate, "promises"), *promise;
    CLEANUP(buf_release) struct buf rowless = {.max = DOC_BYTES_MAX};
    CLEANUP(buf_release) struct buf others = {.max = DOC_BYTES_MAX};
    const char *class;
    json_t *cell;
    size_t i;

    buf_puts(&rowless, "no row tests it");
    untested_put_filter(&rowless, " with ", gate);
    json_object_foreach (json_object_get(json_array_get(promises, 0), "cells"),
                         class, cell) {
        untested_note_class(u, promises, class);
        if (untested_lacks_row(gate, class))
            untested_note(u, class, buf_text(&rowless));
    }
    untested_put_filter(&others, "rows outside ", gate);
    if (others.len > 0 && DICT_GET(u->entries, buf_text(&rowless)) == NULL)
        untested_note(u, NULL, buf_text(&others));
    json_array_foreach (promises, i, promise) {
        const char *workload = json_get_text(promise, "workload");

        untested_note(u, workload,
                      json_array_find(json_object_get(gate, "rows"), "workload",
                                      workload) == NULL
                          ? "no row has the workload"
                          : json_get_string(promise, "omits"));
    }
}

/* ---- the list ---- */

bool
untested_leads(const json_t *result)
{
    return json_get_is(result, "status", "insufficient");
}

/* Adds the entries and removes them, but remembers their names. */
static void
untested_flush(struct untested *u, struct doc *list)
{
    FOR_EACH (entry, u->entries) {
        struct buf *line = &doc_item(list, UNTESTED_LABEL, NULL)->text;
        size_t count = entry->things.count;

        for (size_t i = 0; i < count && i < UNTESTED_NAMES_MAX; i++)
            buf_printf(line, "%s%s", i == 0 ? "" : ", ",
                       entry->things.items[i]);
        if (count > UNTESTED_NAMES_MAX)
            buf_printf(line, " and %zu more", count - UNTESTED_NAMES_MAX);
        buf_printf(line, "%s%s", count > 0 ? ": " : "", entry->name);
        strings_release(&entry->things);
    }
    dict_release(&u->entries.dict);
}

struct doc *
untested_report(struct doc *parent, const json_t *result)
{
    struct doc *list = doc_add(parent, DOC_SECTION, "Not tested");
    const json_t *differences = json_object_get(result, "untested");
    struct untested u = {0};

    untested_note_gaps(&u, result);
    untested_note_rows(&u, result);
    untested_note_promises(&u, result);
    untested_note_all(&u, json_object_get(result, "never_ran"), "never ran");
    untested_flush(&u, list);
    held_report_untested(list, UNTESTED_LABEL,
                         json_object_get(result, "properties"), false);
    untested_note_all(&u, json_object_get(result, "unused_faults"),
                      "planned, but no row ran long enough to inject it");
    for (size_t i = 0; i < json_array_size(differences); i++)
        untested_note(&u, NULL,
                      json_string_value(json_array_get(differences, i)));
    untested_flush(&u, list);
    strings_release(&u.named);
    FOR_EACH (item, list->parts)
        doc_only(item, DOC_ALL);
    list->rest_label = UNTESTED_LABEL;
    return doc_weigh(list, untested_leads(result) || parent->is_brief ? 12 : 2,
                     false);
}

void
untested_add_assertions(struct doc *list, const struct strings *unmet)
{
    for (size_t i = 0; i < unmet->count; i++)
        doc_only(doc_item(list, UNTESTED_LABEL,
                          "no run met the sometimes assertion '%s'",
                          unmet->items[i]),
                 i < UNTESTED_ASSERTIONS_SHOWN ? DOC_ALL : DOC_FILES);
    if (unmet->count > UNTESTED_ASSERTIONS_SHOWN)
        doc_only(doc_item(list, UNTESTED_LABEL,
                          "%zu more sometimes assertions (see the report)",
                          unmet->count - UNTESTED_ASSERTIONS_SHOWN),
                 DOC_TEXT);
}
