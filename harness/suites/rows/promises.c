/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/run/directed/table.h"
#include "harness/run/walk.h"
#include "harness/suites/campaign/roles.h"
#include "harness/suites/rows/derive.h"
#include "harness/suites/rows/promises.h"
#include "harness/suites/rows/providers/subjects.h"
#include "systems/release.h"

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
    const char *name;
    json_t *family;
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
        FOR_EACH (class, s->classes)
            promises_add_cell(p, class->name,
                              subject_untested(s, name, class->name));
        promises_add_cell(p, CLASS_COMBINED, NULL);
        if (walks)
            promises_add_cell(p, WALK_NAME, NULL);
    }
    state->plan.roles = subject_roles(s);
    json_decref(state->plan.untested);
    state->plan.untested =
        json_incref(json_object_get(s->system->params, "untested"));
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

bool
promises_row_holds(const struct gate_row *row)
{
    return gate_outcome_is(row->outcome, STATUS_PASSED) &&
           (row->faults ? gate_row_attempt(row)->faults_confirmed > 0
                        : promises_row_has_class(row, CLASS_NONE));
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
        /* Each path of an upgrade finds bugs that the others cannot. */
        if (gate_outcome_is(row->outcome, STATUS_INFRA) ||
            gate_outcome_is(row->outcome, STATUS_UNKNOWN) ||
            (string_is(cell->name, RELEASE_CLASS_UPGRADE) &&
             !gate_outcome_is(row->outcome, STATUS_PASSED)))
            undone = why;
        if (row->state != ROW_DONE)
            continue;
        row_numbers_add(&cell->rows, row->number);
        if (promises_row_holds(row))
            passed = true;
        else if (!row->faults && strcmp(cell->name, CLASS_NONE) != 0)
            why = "its row has no fault";
        else if (gate_outcome_is(row->outcome, STATUS_PASSED))
            why = "no event set off a fault of its row";
        violated |= gate_outcome_is(row->outcome, STATUS_VIOLATION);
        known |= row->known;
    }
    if (undone != NULL)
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

void
promises_put_not_tested(struct buf *out, const struct gate_state *state,
                        const char *prefix, bool all)
{
    CLEANUP(strings_release) struct strings reasons = {0};

    FOR_EACH (item, state->plan.not_tested)
        if (all || !directed_needs_feature(directed_find(item->name)))
            strings_add(&reasons, item->text ?: "");
    FOR_EACH (why, reasons) {
        const char *before = prefix;

        FOR_EACH (item, state->plan.not_tested) {
            if (!string_is(item->text ?: "", why))
                continue;
            buf_puts(out, before);
            text_plain(out, item->name, strlen(item->name));
            before = ", ";
        }
        buf_puts(out, ": ");
        text_plain(out, why, strlen(why));
        buf_puts(out, "\n");
    }
}
