/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/run/walk.h"
#include "harness/suites/gate/derive.h"
#include "harness/suites/gate/gaps.h"
#include "harness/suites/gate/promises.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/gate/table.h"

#define PROMISES_NAME_WIDTH 16
#define PROMISES_CELL_WIDTH 12

void
promises_begin(json_t *state, const struct subject *s)
{
    json_t *promises = json_array(), *family, *unused;
    const char *name, *class;
    bool walks = json_array_find(gate_state_rows(state), "class", WALK_NAME);

    json_object_foreach (s->families, name, family) {
        json_t *cells = json_pack("{s:{}}", CLASS_NONE);

        json_object_foreach (s->classes, class, unused)
            json_object_set_new(cells, class,
                                json_pack("{s:s*}", "untestable",
                                          subject_untested(s, name, class)));
        json_object_set_new(cells, CLASS_COMBINED, json_object());
        if (walks)
            json_object_set_new(cells, WALK_NAME, json_object());
        json_array_append_new(
            promises, json_pack("{s:s, s:s, s:o, s:s*, s:s*}", "workload", name,
                                "promise", json_get_text(family, "promise"),
                                "cells", cells, "canary",
                                subject_has_canary(s, name) ? NULL : "none",
                                "omits", json_get_string(family, "omits")));
    }
    json_object_set_new(state, "promises", promises);
    json_object_set_new(state, "roles", gaps_roles(s));
}

/* ---- weighing ---- */

static const char *
promises_canary(const json_t *state, const char *workload)
{
    const char *result = "not run";
    json_t *row;
    size_t i;

    json_array_foreach (gate_state_rows(state), i, row) {
        if (json_get_string(row, "canary") == NULL ||
            !json_get_is(row, "workload", workload) ||
            !gate_row_is(row, "done"))
            continue;
        if (!json_get_is(row, "status", "passed"))
            return "missed";
        result = "detected";
    }
    return result;
}

/* Returns why a passed row proves nothing about the class, or NULL. */
static const char *
promises_gap(const json_t *state, const char *class)
{
    static const char *const depose[] = {"crash", "partition", "pause",
                                         CLASS_COMBINED};
    const json_t *gaps = json_object_get(state, "gaps");

    for (size_t i = 0; i < ARRAY_LEN(depose); i++)
        if (strcmp(class, depose[i]) == 0 && json_array_size(gaps) > 0)
            return json_get_text(json_array_get(gaps, 0), "text");
    return NULL;
}

static void
promises_weigh_cell(const json_t *state, const json_t *promise,
                    const char *class, json_t *cell)
{
    const char *why = json_get_string_or(cell, "untestable", "no row tests it");
    bool passed = false, violated = false, known = true;
    json_t *numbers = json_array(), *row;
    size_t i;

    json_array_foreach (gate_state_rows(state), i, row) {
        if (!json_get_is(row, "class", class) ||
            !json_get_is(row, "workload", json_get_text(promise, "workload")))
            continue;
        why = gate_row_reason(row)[0] != '\0' ? gate_row_reason(row)
                                              : "its row has not run";
        if (!gate_row_is(row, "done"))
            continue;
        json_array_append(numbers, json_object_get(row, "number"));
        if (json_is_false(json_object_get(row, "faults")) &&
            strcmp(class, CLASS_NONE) != 0)
            why = "its row has no fault";
        else
            passed |= json_get_is(row, "status", "passed");
        violated |= json_get_bool(row, "known") ||
                    json_get_is(row, "status", "violation");
        known &= !json_get_is(row, "status", "violation");
    }
    if (passed && !json_get_is(promise, "canary", "detected") &&
        !json_get_is(promise, "canary", "none")) {
        passed = false;
        why = "the workload's canary was not detected";
    }
    if (passed && promises_gap(state, class) != NULL) {
        passed = false;
        why = promises_gap(state, class);
    }
    json_object_set_new(cell, "state",
                        json_string(violated ? "violated"
                                    : passed ? "proven"
                                             : "untested"));
    json_object_set_new(cell, "known", json_boolean(violated && known));
    json_object_set_new(cell, "rows", numbers);
    json_object_set_new(cell, "why",
                        json_string(violated || passed ? "" : why));
}

void
promises_weigh(const json_t *state)
{
    json_t *promise, *cell;
    const char *class;
    size_t i;

    json_array_foreach (json_object_get(state, "promises"), i, promise) {
        if (!json_get_is(promise, "canary", "none"))
            json_object_set_new(
                promise, "canary",
                json_string(promises_canary(
                    state, json_get_text(promise, "workload"))));
        json_object_foreach (json_object_get(promise, "cells"), class, cell)
            promises_weigh_cell(state, promise, class, cell);
    }
}

/* ---- for people ---- */

static const char *
promises_word(const json_t *cell)
{
    if (!json_get_is(cell, "state", "violated"))
        return json_get_text(cell, "state");
    return json_get_bool(cell, "known") ? "known" : "VIOLATED";
}

/* Whether no workload can be tested under the class. */
static bool
promises_untestable(const json_t *promises, const char *class)
{
    json_t *promise;
    size_t i;

    json_array_foreach ((json_t *)promises, i, promise) {
        const json_t *cell = json_get_path(promise, "cells", class);

        if (json_object_get(cell, "untestable") == NULL ||
            json_array_size(json_object_get(cell, "rows")) > 0)
            return false;
    }
    return true;
}

/* Returns the reason if all cells of the class are untested, else NULL. */
static const char *
promises_why_untested(const json_t *promises, const char *class)
{
    const json_t *cell = NULL;

    for (size_t i = json_array_size(promises); i-- > 0;) {
        cell = json_get_path(json_array_get(promises, i), "cells", class);
        if (!json_get_is(cell, "state", "untested"))
            return NULL;
    }
    return json_get_string(cell, "why");
}

/* 'promise' NULL prints the titles. The column NULL is the canary's. */
static void
promises_line(struct buf *out, const json_t *promise,
              const char *const *classes, size_t count)
{
    int gap = PROMISES_NAME_WIDTH;
    const char *text = json_get_string_or(promise, "workload", "PROMISE");
    char cell_text[48];

    for (size_t i = 0; i < count; i++) {
        const json_t *cell = classes[i] == NULL
                                 ? NULL
                                 : json_get_path(promise, "cells", classes[i]);

        buf_printf(out, "%-*s ", gap - 1, text);
        gap = PROMISES_CELL_WIDTH;
        text = classes[i] != NULL
                   ? classes[i]
                   : json_get_string_or(promise, "canary", "canary");
        if (cell == NULL)
            continue;
        snprintf(cell_text, sizeof(cell_text), "%s %zu", promises_word(cell),
                 json_array_size(json_object_get(cell, "rows")));
        text = json_get_is(cell, "state", "untested") ? "untested" : cell_text;
    }
    buf_printf(out, "%s\n", text);
}

static void
promises_put_unused(struct buf *out, const json_t *state, const char *before)
{
    const json_t *kinds = json_object_get(state, "unused_faults");

    for (size_t i = 0; i < json_array_size(kinds); i++)
        buf_printf(out, "%s%s", i == 0 ? before : ", ",
                   json_string_value(json_array_get(kinds, i)));
    if (json_array_size(kinds) > 0)
        buf_puts(out, " (the rows ended before their turn)\n");
}

static void
promises_put_omitted(struct buf *out, const json_t *promises,
                     const char *before)
{
    json_t *promise;
    size_t i;

    json_array_foreach ((json_t *)promises, i, promise) {
        if (json_get_string(promise, "omits") != NULL)
            buf_printf(out, "%s%s: %s\n", before,
                       json_get_text(promise, "workload"),
                       json_get_text(promise, "omits"));
    }
}

void
promises_text(struct buf *out, const json_t *state, unsigned width)
{
    json_t *promises = json_object_get(state, "promises"), *item;
    json_t *cells = json_object_get(json_array_get(promises, 0), "cells");
    CLEANUP_FREE const char **classes =
        xcalloc(json_object_size(cells) + 1, sizeof(*classes));
    size_t count = 1, i;
    size_t block = width < PROMISES_NAME_WIDTH + PROMISES_CELL_WIDTH
                       ? SIZE_MAX
                       : (width - PROMISES_NAME_WIDTH) / PROMISES_CELL_WIDTH;
    const char *class;

    json_object_foreach (cells, class, item) {
        if (!promises_untestable(promises, class))
            classes[count++] = class;
    }
    for (size_t at = 0, n; cells != NULL && at < count; at += n) {
        n = count - at < block ? count - at : block;
        promises_line(out, NULL, classes + at, n);
        json_array_foreach (promises, i, item)
            promises_line(out, item, classes + at, n);
        buf_puts(out, "\n");
    }
    json_object_foreach (cells, class, item) {
        const char *why = promises_untestable(promises, class)
                              ? json_get_text(item, "untestable")
                              : promises_why_untested(promises, class);

        if (why == NULL)
            continue;
        buf_printf(out, "untested %s: ", class);
        text_plain(out, why, strlen(why));
        buf_puts(out, "\n");
    }
    promises_put_omitted(out, promises, "");
    if (cells != NULL)
        promises_put_unused(out, state, "untested faults: ");
}

/* Lists the reasons for untested cells, each class and reason once. */
static void
promises_markdown_reasons(struct buf *out, const json_t *promises)
{
    json_auto_t *lines = json_object();
    json_t *promise, *item;
    const char *key;
    size_t i;

    json_array_foreach ((json_t *)promises, i, promise) {
        json_object_foreach (json_object_get(promise, "cells"), key, item) {
            CLEANUP_FREE char *line =
                xasprintf("%s: %s", key, json_get_text(item, "why"));
            const char *others = json_get_text(lines, line);

            if (json_get_is(item, "state", "untested"))
                json_object_set_new(
                    lines, line,
                    json_sprintf("%s%s%s", others, *others == '\0' ? "" : ", ",
                                 json_get_text(promise, "workload")));
        }
    }
    if (json_object_size(lines) > 0)
        buf_puts(out, "\n| untested, and why | workloads |\n|---|---|\n");
    json_object_foreach (lines, key, item) {
        buf_puts(out, "|");
        table_cell(out, key);
        table_cell(out, json_string_value(item));
        buf_puts(out, "\n");
    }
}

void
promises_markdown(struct buf *out, const json_t *state)
{
    json_t *promises = json_object_get(state, "promises"), *promise, *cell;
    json_t *cells = json_object_get(json_array_get(promises, 0), "cells");
    const char *class;
    size_t i;

    if (cells == NULL)
        return;
    buf_puts(out, "\n## Promises\n\n| workload | promise | canary |");
    json_object_foreach (cells, class, cell)
        table_cell(out, class);
    buf_puts(out, "\n|---|---|---|");
    for (i = 0; i < json_object_size(cells); i++)
        buf_puts(out, "---|");
    json_array_foreach (promises, i, promise) {
        buf_puts(out, "\n|");
        table_cell(out, json_get_text(promise, "workload"));
        table_cell(out, json_get_text(promise, "promise"));
        table_cell(out, json_get_text(promise, "canary"));
        json_object_foreach (json_object_get(promise, "cells"), class, cell) {
            buf_printf(out, " %s", promises_word(cell));
            table_numbers(out, json_object_get(cell, "rows"));
            buf_puts(out, " |");
        }
    }
    buf_puts(out, "\n");
    promises_markdown_reasons(out, promises);
    promises_put_omitted(out, promises, "\n");
    promises_put_unused(out, state, "\nUntested faults: ");
}
