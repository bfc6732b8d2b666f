/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/run/walk.h"
#include "harness/suites/gate/derive.h"
#include "harness/suites/gate/promises.h"
#include "harness/suites/gate/providers/subjects.h"
#include "harness/suites/gate/reports.h"
#include "harness/suites/gate/roles.h"
#include "systems/release.h"

#define PROMISES_NAME_WIDTH 16
#define PROMISES_CELL_WIDTH 12

static bool
promises_row_has_class(const struct gate_row *row, const char *class)
{
    return row->class != NULL && strcmp(row->class, class) == 0;
}

static void
promises_add_cell(struct gate_promise *p, const char *class,
                  const char *untestable)
{
    string_set(&DICT_PUT(p->cells, class)->untestable, untestable);
}

void
promises_begin(struct gate_state *state, const struct subject *s)
{
    const char *name, *class;
    json_t *family, *unused;
    bool walks = false;

    FOR_EACH (row, state->rows)
        walks |= promises_row_has_class(row, WALK_NAME);
    json_object_foreach (s->families, name, family) {
        struct gate_promise *p = LIST_NEW(state->promises);

        p->workload = xstrdup(name);
        p->promise = xstrdup(json_get_text(family, "promise"));
        string_set(&p->omits, json_get_string(family, "omits"));
        p->canary = subject_has_canary(s, name) ? CANARY_NOT_RUN : CANARY_NONE;
        promises_add_cell(p, CLASS_NONE, NULL);
        json_object_foreach (s->classes, class, unused)
            promises_add_cell(p, class, subject_untested(s, name, class));
        promises_add_cell(p, CLASS_COMBINED, NULL);
        if (walks)
            promises_add_cell(p, WALK_NAME, NULL);
    }
    state->plan.roles = subject_roles(s);
}

/* Returns the description that all rows name, or NULL. The caller frees. */
static char *
promises_common_system(const struct matrix *m)
{
    CLEANUP(strings_release) struct strings paths = {0};

    for (const struct matrix_row *r = m->rows; r < m->rows + m->row_count;
         r++) {
        struct error ignored = {0}; /* the matrix has loaded it */
        CLEANUP(scenario_free_p)
        struct scenario *s =
            r->definition == NULL
                ? scenario_load(r->scenario, &ignored)
                : scenario_from_json(NULL, r->definition, &ignored);

        if (s != NULL)
            strings_add(&paths, s->system_path ?: s->system);
    }
    return paths.count == 1 ? xstrdup(paths.items[0]) : NULL;
}

/* Any other written suite has the scope of its rows. So has that of the
 * reference replica, whose promises are its claims. */
static void
promises_set_scope(struct gate_state *state, const struct matrix *m)
{
    CLEANUP(subjects_release) struct subjects all = {0};
    CLEANUP_FREE char *common = NULL;
    struct target target = m->target;

    if ((!m->derived && !m->release) || m->row_count == 0 ||
        system_is_reference(m->rows[0].system))
        return;
    if (target.system == NULL)
        target.system = common = promises_common_system(m);
    target.provider = target.provider ?: m->rows[0].provider;
    if (target.system == NULL ||
        subjects_open(&all, &target, &(struct error){0}) < 0)
        return;
    for (size_t i = 0; i < all.count; i++)
        scope_add(&state->plan.promises, &all.items[i], NULL);
}

void
promises_begin_suite(struct gate_state *state, const struct matrix *m)
{
    CLEANUP(subjects_release) struct subjects all = {0};
    struct error ignored = {0}; /* each row is blocked for the same reason */
    const char *name;
    json_t *why;
    size_t i = 0;

    promises_set_scope(state, m);
    json_object_foreach (json_object_get(m->object, MATRIX_NOT_TESTED), name,
                         why)
        string_set(&DICT_PUT(state->plan.not_tested, name)->text,
                   json_string_value(why) ?: "");
    while (i < m->row_count && m->rows[i].class == NULL)
        i++;
    if (i == m->row_count || m->target.system == NULL ||
        subjects_open(&all, &m->target, &ignored) < 0)
        return;
    promises_begin(state, &all.items[0]);
    for (i = 1; i < all.count; i++)
        FOR_EACH (p, state->promises)
            FOR_EACH (cell, p->cells)
                if (subject_untested(&all.items[i], p->workload, cell->name) ==
                    NULL)
                    string_set(&cell->untestable, NULL);
}

/* ---- from the rows ---- */

static enum canary_state
promises_canary(const struct gate_state *state, const char *workload)
{
    enum canary_state result = CANARY_NOT_RUN;

    FOR_EACH (row, state->rows) {
        if (row->canary == NULL || strcmp(row->workload, workload) != 0 ||
            row->state != ROW_DONE)
            continue;
        if (!row->detected)
            return CANARY_MISSED;
        result = CANARY_DETECTED;
    }
    return result;
}

static bool
promises_lacks(const struct exposure_item *item, const char *class)
{
    /* A row of locks passes even if none of them spanned a restart. */
    if (property_find(item->property) == PROPERTY_MUTUAL_EXCLUSION &&
        string_is(class, "crash") && counts_get(&item->by_class, class) == 0)
        return true;
    if (property_find(item->property) == PROPERTY_UPGRADE)
        return (string_is(class, RELEASE_CLASS_UPGRADE) ||
                string_is(class, RELEASE_CLASS_ROLLBACK)) &&
               counts_get(&item->by_class, class) == 0;
    if (!string_is(item->property, EXPOSURE_DURABILITY))
        return item->owed;
    return string_is(class, CLASS_POWER) &&
           counts_get(&item->by_class, class) == 0;
}

/* Returns why a passed row proves nothing about the class, or NULL. */
static const char *
promises_doubt(const struct gate_state *state, const struct gate_promise *p,
               const char *class)
{
    static const char *const depose[] = {"crash", "partition", "pause",
                                         CLASS_COMBINED};
    bool deposes = false;

    if (p->canary == CANARY_NOT_RUN)
        return "no canary ran";
    if (p->canary == CANARY_MISSED)
        return "the workload's canary was not detected";
    FOR_EACH (item, state->properties)
        if (string_is(item->workload, p->workload) &&
            promises_lacks(item, class))
            return item->reason ?: "its faults put no observation at risk";
    for (size_t i = 0; i < ARRAY_LEN(depose); i++)
        deposes |= strcmp(class, depose[i]) == 0;
    for (size_t i = 0; i < state->gaps.count; i++)
        if (deposes && state->gaps.items[i].kind != GAP_PROMISE)
            return state->gaps.items[i].text;
    return NULL;
}

static void
promises_update_cell(const struct gate_state *state,
                     const struct gate_promise *p, struct promise_cell *cell)
{
    const char *why = cell->untestable ?: "no row tests it", *undone = NULL;
    bool passed = false, violated = false, known = false;

    row_numbers_release(&cell->rows);
    FOR_EACH (row, state->rows) {
        if (!promises_row_has_class(row, cell->name) ||
            strcmp(row->workload, p->workload) != 0)
            continue;
        why = gate_row_reason(row)[0] != '\0' ? gate_row_reason(row)
                                              : "its row has not run";
        if (!gate_outcome_is(row->outcome, STATUS_PASSED))
            undone = why;
        if (row->state != ROW_DONE)
            continue;
        row_numbers_add(&cell->rows, row->number);
        if (!row->faults && strcmp(cell->name, CLASS_NONE) != 0)
            why = "its row has no fault";
        else if (row->faults && gate_outcome_is(row->outcome, STATUS_PASSED) &&
                 gate_row_attempt(row)->faults_confirmed == 0)
            why = "no event set off a fault of its row";
        else
            passed |= gate_outcome_is(row->outcome, STATUS_PASSED);
        violated |= gate_outcome_is(row->outcome, STATUS_VIOLATION);
        known |= row->known;
    }
    /* Each path of an upgrade finds bugs that the others cannot. */
    if (undone != NULL && string_is(cell->name, RELEASE_CLASS_UPGRADE))
        why = undone;
    else if (passed)
        why = promises_doubt(state, p, cell->name);
    cell->state = violated || known ? CELL_VIOLATED
                  : why == NULL     ? CELL_PROVEN
                                    : CELL_UNTESTED;
    cell->known = known && !violated;
    string_set(&cell->why, cell->state == CELL_UNTESTED ? why : "");
}

void
promises_update(struct gate_state *state)
{
    FOR_EACH (p, state->promises) {
        if (p->canary != CANARY_NONE)
            p->canary = promises_canary(state, p->workload);
        FOR_EACH (cell, p->cells)
            promises_update_cell(state, p, cell);
    }
}

/* ---- for people ---- */

static const char *
promises_word(const struct promise_cell *cell)
{
    if (cell->state != CELL_VIOLATED)
        return cell->state == CELL_PROVEN ? "held" : "untested";
    return cell->known ? "known" : "VIOLATED";
}

/* What holds for the cells of all workloads under one class. */
struct promises_column {
    bool untestable, untested;
};

static struct promises_column
promises_column(const struct gate_state *state, const char *class)
{
    struct promises_column all = {true, true};

    FOR_EACH (p, state->promises) {
        const struct promise_cell *cell = DICT_GET(p->cells, class);

        all.untestable &=
            cell != NULL && cell->untestable != NULL && cell->rows.count == 0;
        all.untested &= cell != NULL && cell->state == CELL_UNTESTED;
    }
    return all;
}

/* Without a promise it prints the titles. A column without a cell is the
 * canary's. */
static void
promises_line(struct buf *out, const struct gate_promise *p,
              char *const *columns, size_t count)
{
    buf_printf(out, "%-*s", PROMISES_NAME_WIDTH - 1,
               p == NULL ? "PROMISE" : p->workload);
    for (size_t i = 0; i < count; i++) {
        const struct promise_cell *cell =
            p == NULL ? NULL : DICT_GET(p->cells, columns[i]);
        CLEANUP_FREE char *text = NULL;

        if (cell == NULL)
            text =
                xstrdup(p == NULL ? columns[i] : canary_state_names[p->canary]);
        else if (cell->state == CELL_UNTESTED)
            text = xstrdup(promises_word(cell));
        else
            text = xasprintf("%s %zu", promises_word(cell), cell->rows.count);
        buf_printf(out, " %-*s", i + 1 < count ? PROMISES_CELL_WIDTH - 1 : 0,
                   text);
    }
    buf_puts(out, "\n");
}

static void
promises_put_unused(struct buf *out, const struct strings *kinds,
                    const char *before)
{
    for (size_t i = 0; i < kinds->count; i++)
        buf_printf(out, "%s%s", i == 0 ? before : ", ", kinds->items[i]);
    if (kinds->count > 0)
        buf_puts(out, " (the rows ended before their turn)\n");
}

static void
promises_put_omitted(struct buf *out, const struct gate_state *state,
                     const char *before)
{
    FOR_EACH (p, state->promises)
        if (p->omits != NULL)
            buf_printf(out, "%s%s: %s\n", before, p->workload, p->omits);
}

/* Prints each reason of the workloads that have a row of the class. Without
 * such a row, it prints 'otherwise'. */
static void
promises_put_reasons(struct buf *out, const struct gate_state *state,
                     const char *class, const char *otherwise)
{
    CLEANUP(counts_release) struct counts reasons = {0};

    FOR_EACH (p, state->promises) {
        const struct promise_cell *cell = DICT_GET(p->cells, class);

        FOR_EACH (row, state->rows)
            if (promises_row_has_class(row, class) &&
                string_is(row->workload, p->workload))
                counts_add(&reasons, cell->why, 1);
    }
    if (reasons.count == 0)
        counts_add(&reasons, otherwise, 1);
    FOR_EACH (reason, reasons) {
        buf_printf(out, "untested %s: ", class);
        text_plain(out, reason->name, strlen(reason->name));
        buf_puts(out, "\n");
    }
}

void
promises_text(struct buf *out, const struct gate_state *state, unsigned width)
{
    CLEANUP(strings_release) struct strings columns = {0};
    size_t block = width < PROMISES_NAME_WIDTH + PROMISES_CELL_WIDTH
                       ? SIZE_MAX
                       : (width - PROMISES_NAME_WIDTH) / PROMISES_CELL_WIDTH;

    if (state->promises.count == 0)
        return;
    strings_append(&columns, "canary");
    FOR_EACH (cell, state->promises.items[0]->cells)
        if (!promises_column(state, cell->name).untestable)
            strings_append(&columns, cell->name);
    for (size_t at = 0, n; at < columns.count; at += n) {
        n = columns.count - at < block ? columns.count - at : block;
        promises_line(out, NULL, columns.items + at, n);
        FOR_EACH (p, state->promises)
            promises_line(out, p, columns.items + at, n);
        buf_puts(out, "\n");
    }
}

/* Returns the names with this reason, or with NULL all. The caller frees. */
static char *
promises_join_not_tested(const struct gate_state *state, const char *why)
{
    struct buf names = {.max = GATE_REPORT_BYTES_MAX};

    FOR_EACH (item, state->plan.not_tested) {
        if (why != NULL && !string_is(item->text, why))
            continue;
        buf_puts(&names, names.len == 0 ? "" : ", ");
        text_plain(&names, item->name, strlen(item->name));
    }
    return buf_take(&names);
}

void
promises_put_not_tested(struct buf *out, const struct gate_state *state)
{
    CLEANUP(strings_release) struct strings reasons = {0};

    FOR_EACH (item, state->plan.not_tested)
        strings_add(&reasons, item->text ?: "");
    FOR_EACH (why, reasons) {
        CLEANUP_FREE char *names = promises_join_not_tested(state, why);

        buf_printf(out, "not tested: %s: ", names);
        text_plain(out, why, strlen(why));
        buf_puts(out, "\n");
    }
}

void
promises_put_untested(struct buf *out, const struct gate_state *state,
                      bool brief)
{
    CLEANUP(buf_release) struct buf folded = {.max = out->max};

    if (state->promises.count == 0)
        return;
    FOR_EACH (cell, state->promises.items[0]->cells) {
        const struct promises_column all = promises_column(state, cell->name);
        const char *why = all.untestable ? cell->untestable : cell->why;

        /* An insufficient gate may be so for one of these reasons. */
        if (all.untested && all.untestable && brief &&
            state->outcome.status != STATUS_INSUFFICIENT)
            buf_printf(&folded, "%s%s", folded.len > 0 ? ", " : "", cell->name);
        else if (all.untested)
            promises_put_reasons(out, state, cell->name, why);
    }
    if (folded.len > 0)
        buf_printf(out, "untested %s (the report says why)\n",
                   buf_text(&folded));
    if (brief && state->plan.not_tested.count > 0) {
        CLEANUP_FREE char *names = promises_join_not_tested(state, NULL);

        buf_printf(out, "not tested: %s\n", names);
    } else {
        promises_put_not_tested(out, state);
    }
    promises_put_omitted(out, state, "");
    promises_put_unused(out, &state->unused_faults, "untested faults: ");
}

/* Lists the reasons for untested cells, each class and reason once. */
static void
promises_markdown_reasons(struct buf *out, const struct gate_state *state)
{
    DICT_OF(struct {
        const char *name;
        struct buf workloads;
    }) reasons = {0};

    FOR_EACH (p, state->promises)
        FOR_EACH (cell, p->cells) {
            CLEANUP_FREE char *reason =
                xasprintf("%s: %s", cell->name, cell->why);
            struct buf *workloads;

            if (cell->state != CELL_UNTESTED)
                continue;
            workloads = &DICT_PUT(reasons, reason)->workloads;
            workloads->max = GATE_REPORT_BYTES_MAX;
            buf_printf(workloads, "%s%s", workloads->len == 0 ? "" : ", ",
                       p->workload);
        }
    if (reasons.count + state->plan.not_tested.count > 0)
        buf_puts(out, "\n| untested, and why | workloads |\n|---|---|\n");
    FOR_EACH (reason, reasons) {
        buf_puts(out, "|");
        table_cell(out, reason->name);
        table_cell(out, buf_text(&reason->workloads));
        buf_puts(out, "\n");
        buf_release(&reason->workloads);
    }
    FOR_EACH (item, state->plan.not_tested) {
        CLEANUP_FREE char *reason =
            xasprintf("%s: %s", item->name, item->text ?: "");

        buf_puts(out, "|");
        table_cell(out, reason);
        buf_puts(out, " all |\n");
    }
    dict_release(&reasons.dict);
}

/* A violated cell names only the rows that show it. */
static void
promises_put_rows(struct buf *out, const struct gate_state *state,
                  const struct promise_cell *cell)
{
    CLEANUP(row_numbers_release) struct row_numbers shown = {0};

    FOR_EACH (number, cell->rows) {
        const struct gate_row *row = gate_state_row(state, *number);

        if (cell->state != CELL_VIOLATED || row->known ||
            gate_outcome_is(row->outcome, STATUS_VIOLATION))
            row_numbers_add(&shown, *number);
    }
    table_numbers(out, &shown);
}

void
promises_markdown(struct buf *out, const struct gate_state *state)
{
    if (state->promises.count == 0)
        return;
    buf_puts(out, "\n## Promises\n\n| workload | promise | canary |");
    FOR_EACH (cell, state->promises.items[0]->cells)
        table_cell(out, cell->name);
    buf_puts(out, "\n|---|---|---|");
    FOR_EACH (cell, state->promises.items[0]->cells)
        buf_puts(out, "---|");
    FOR_EACH (p, state->promises) {
        buf_puts(out, "\n|");
        table_cell(out, p->workload);
        table_cell(out, p->promise);
        table_cell(out, canary_state_names[p->canary]);
        FOR_EACH (cell, p->cells) {
            buf_printf(out, " %s", promises_word(cell));
            promises_put_rows(out, state, cell);
            buf_puts(out, " |");
        }
    }
    buf_puts(out, "\n");
    promises_markdown_reasons(out, state);
    promises_put_omitted(out, state, "\n");
    promises_put_unused(out, &state->unused_faults, "\nUntested faults: ");
}
