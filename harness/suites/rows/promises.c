/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/run/directed/table.h"
#include "harness/run/walk.h"
#include "harness/suites/campaign/roles.h"
#include "harness/suites/ledger/unproven.h"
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

/* A derived suite has a row for each promised class, but it may have nothing to
 * combine, and walks with only some workloads. */
static void
promises_exempt_rowless(struct gate_state *state)
{
    FOR_EACH (p, state->promises)
        FOR_EACH (cell, p->cells) {
            bool has_row = false;

            FOR_EACH (row, state->rows)
                has_row |= promises_row_has_class(row, cell->name) &&
                           string_is(row->workload, p->workload);
            if (!has_row && string_is(cell->name, WALK_NAME))
                string_set(&cell->untestable,
                           "the workload cannot share the walk");
            if (!has_row && string_is(cell->name, CLASS_COMBINED))
                string_set(&cell->untestable,
                           "no two of its classes can overlap");
        }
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
    if (m->derived)
        promises_exempt_rowless(state);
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
    return string_is(item->property, EXPOSURE_DURABILITY) &&
           string_is(class, CLASS_POWER) &&
           counts_get(&item->by_class, class) == 0;
}

static const char *
promises_explain_item(const struct exposure_item *item)
{
    return item->reason ?: "its faults put no observation at risk";
}

/* Returns what the faults of the class did not put at risk, or NULL. */
static const char *
promises_find_lack(const struct gate_state *state, const struct gate_promise *p,
                   const char *class)
{
    FOR_EACH (item, state->properties)
        if (string_is(item->workload, p->workload) &&
            promises_lacks(item, class))
            return promises_explain_item(item);
    return NULL;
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
        if (string_is(item->workload, p->workload) && item->owed &&
            (promises_lacks(item, class) ||
             (property_find(item->property) != PROPERTY_UPGRADE &&
              !string_is(item->property, EXPOSURE_DURABILITY))))
            return promises_explain_item(item);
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

/* The paths of an upgrade are the rows of their class. */
static bool
promises_row_earns(const struct gate_row *row)
{
    return row->source == NULL ||
           directed_find(row->source) == &directed_upgrade;
}

/* Adds the main kinds of the row's class that it injects in turn. */
static void
promises_add_main_kinds(struct strings *kinds, const struct gate_row *row)
{
    const struct presets *presets = presets_get(&(struct error){0});
    const struct preset_class *class =
        presets == NULL ? NULL : DICT_GET(presets->classes, row->class);
    CLEANUP(strings_release) struct strings faults = {0};

    if (class == NULL)
        return;
    gate_row_list_faults(row, &faults);
    FOR_EACH (turn, class->turns)
        if (turn->main &&
            strings_have(&faults, json_get_text(turn->entry, "fault")))
            strings_add(kinds, turn->kind);
}

/* What the rows of a cell have shown. */
struct promises_sum {
    const char *why, *undone;
    bool earned, added, violated, known;
    bool has_own_row;
    struct strings missing; /* main kinds */
};

static void
promises_sum_release(struct promises_sum *s)
{
    strings_release(&s->missing);
}

static void
promises_sum_row(struct promises_sum *s, struct promise_cell *cell,
                 const struct gate_row *row)
{
    const char *why = gate_row_reason(row)[0] != '\0' ? gate_row_reason(row)
                                                      : "its row has not run";
    bool earns = promises_row_earns(row), done = row->state == ROW_DONE;

    /* Each path of an upgrade finds bugs that the others cannot. */
    if (gate_outcome_is(row->outcome, STATUS_INFRA) ||
        gate_outcome_is(row->outcome, STATUS_UNKNOWN) ||
        (string_is(cell->name, RELEASE_CLASS_UPGRADE) &&
         !gate_outcome_is(row->outcome, STATUS_PASSED)))
        s->undone = why;
    if (done)
        row_numbers_add(&cell->rows, row->number);
    if (done && promises_row_holds(row))
        *(earns ? &s->earned : &s->added) = true;
    else if (done && !row->faults && strcmp(cell->name, CLASS_NONE) != 0)
        why = "its row has no fault";
    else if (done && gate_outcome_is(row->outcome, STATUS_PASSED))
        why = "no event set off a fault of its row";
    s->why = earns || !s->has_own_row ? why : s->why;
    s->has_own_row |= earns;
    s->violated |= done && gate_outcome_is(row->outcome, STATUS_VIOLATION);
    s->known |= done && row->known;
    if (earns)
        promises_add_main_kinds(&s->missing, row);
}

static struct promises_sum
promises_sum_rows(const struct gate_state *state, const struct ledger *l,
                  const struct gate_promise *p, struct promise_cell *cell)
{
    struct promises_sum s = {.why = cell->untestable ?: "no row tests it"};

    row_numbers_release(&cell->rows);
    FOR_EACH (row, state->rows)
        if (promises_row_has_class(row, cell->name) &&
            string_is(row->workload, p->workload))
            promises_sum_row(&s, cell, row);
    FOR_EACH (number, cell->rows) {
        const struct gate_row *row = gate_state_row(state, *number);
        const struct ledger_trial *t =
            ledger_find(l, gate_row_attempt(row)->trial);

        if (t != NULL && promises_row_earns(row) && promises_row_holds(row))
            promise_remove_confirmed(&s.missing, t);
    }
    return s;
}

static void
promises_update_cell(const struct gate_state *state, const struct ledger *l,
                     const struct gate_promise *p, struct promise_cell *cell)
{
    CLEANUP(promises_sum_release)
    struct promises_sum s = promises_sum_rows(state, l, p, cell);
    CLEANUP_FREE char *missing =
        s.missing.count == 0 || !s.earned
            ? NULL
            : xasprintf("its row confirmed no fault of the kind '%s'",
                        s.missing.items[0]);
    bool passed = s.earned || (s.added && !s.has_own_row);
    const char *why = s.undone ?: !passed ? s.why
                      : missing ?: promises_doubt(state, p, cell->name);
    const char *lack = s.earned ? promises_find_lack(state, p, cell->name)
                                : "only directed trials or small knobs ran";

    cell->state = s.violated || s.known ? CELL_VIOLATED
                  : why != NULL         ? CELL_UNTESTED
                  : lack != NULL        ? CELL_PARTIAL
                                        : CELL_PROVEN;
    cell->known = s.known && !s.violated;
    if (why == NULL)
        why = lack ?: "";
    string_set(&cell->why, cell->state == CELL_VIOLATED ? "" : why);
}

void
promises_update(struct gate_state *state, const struct ledger *l)
{
    FOR_EACH (p, state->promises) {
        if (p->canary != CANARY_NONE)
            p->canary = promises_canary(state, p->workload);
        FOR_EACH (cell, p->cells)
            promises_update_cell(state, l, p, cell);
    }
}

bool
promises_add_gaps(struct gate_state *state)
{
    bool any = false;

    FOR_EACH (p, state->promises)
        FOR_EACH (cell, p->cells) {
            CLEANUP_FREE char *name = NULL;

            if (cell->state != CELL_UNTESTED || cell->rows.count == 0)
                continue;
            name = state->promises.count == 1
                       ? xstrdup(cell->name)
                       : xasprintf("%s (%s)", cell->name, p->workload);
            gaps_add_unproven(&state->gaps, name, cell->why);
            any = true;
        }
    return any;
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
