/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/checkers.h"
#include "analyzer/result.h"
#include "artifacts/suspects.h"
#include "base/json-get.h"
#include "harness/suites/ledger/suspects.h"

struct suspect_row {
    const char *name;
    struct result_suspect sum;
};

struct suspect_rows {
    DICT_OF(struct suspect_row);
};

#define SCHEMA_OF struct result_suspect
static const struct schema sum_schema =
    SCHEMA(MEMBER(signature), MEMBER(kind, .nullable = true), MEMBER(serious),
           MEMBER(text, .nullable = true), MEMBER(count), MEMBER(runs),
           MEMBER(bundle));
#undef SCHEMA_OF

bool
suspects_is_known(const struct known *known, const struct ledger_trial *t,
                  const struct ledger_suspect *s)
{
    const struct ledger_finding f = {.signature = s->signature,
                                     .former = s->former};

    return known_find(known, t, &f).fit == KNOWN_ACCEPTED;
}

/* A check of liveness adds no fault, so it explains only an outage. One
 * bug has many symptoms, so a trial gives only its first as a suspect. */
void
suspects_demote_optional(struct ledger_trial *t, struct arena *a)
{
    size_t count = t->finding_count;

    t->suspects = arena_alloc(a, (count + 1) * sizeof(*t->suspects));
    t->finding_count = t->suspect_count = t->property_count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct ledger_finding f = t->findings[i];

        if (f.excused)
            continue;
        if (string_is(t->option, OPTIONAL_LIVENESS) &&
            !checker_is(f.checker, CHECKER_OUTAGE))
            t->findings[t->finding_count++] = f;
        else if (t->suspect_count == 0)
            t->suspects[t->suspect_count++] = (struct ledger_suspect){
                .signature =
                    arena_printf(a, "with %s: %s", t->option, f.signature),
                .former = f.signature,
                .kind = SUSPECT_OPTIONAL,
                .text = f.text ?: f.signature,
                .count = 1,
                .serious = true};
    }
    if (t->status == STATUS_VIOLATION && t->finding_count == 0)
        t->status = STATUS_PASSED;
}

/* Returns whether another trial shows the same without the option. */
static bool
suspects_is_finding(const struct ledger *l, const struct ledger_suspect *s)
{
    if (!string_is(s->kind, SUSPECT_OPTIONAL) || s->former == NULL)
        return false;
    for (size_t i = 0; i < l->count; i++)
        if (l->trials[i]->purpose != PURPOSE_ROW &&
            ledger_trial_shows(l->trials[i], s->former))
            return true;
    return false;
}

static void
suspects_count(struct suspect_rows *all, const struct ledger_trial *t,
               const struct ledger_suspect *s, const json_t *kept)
{
    struct result_suspect *sum = &DICT_PUT(*all, s->signature)->sum;
    const char *bundle = json_get_string_or(
        kept, s->signature,
        t->purpose == PURPOSE_SEARCH || t->purpose == PURPOSE_OPTIONAL ||
                t->purpose == PURPOSE_STATES
            ? NULL
            : t->bundle);

    if (sum->runs++ == 0) {
        string_set(&sum->signature, s->signature);
        string_set(&sum->kind, s->kind);
        string_set(&sum->text, s->text);
        sum->serious = s->serious;
    }
    sum->count += s->count;
    if (sum->bundle == NULL)
        string_set(&sum->bundle, bundle);
}

/* Returns the ranked suspects that are not routine, and releases all. */
static json_t *
suspects_save(struct suspect_rows *all, const struct counts *routine)
{
    struct result_suspects ranked = {0};
    json_t *list = json_array();

    FOR_EACH (row, *all)
        LIST_ADD(ranked, &row->sum);
    result_rank_suspects(&ranked);
    FOR_EACH (sum, ranked) {
        if (counts_get(routine, sum->signature) == 0)
            json_array_append_new(list, schema_save(&sum_schema, sum));
        schema_release(&sum_schema, sum);
    }
    list_release(&ranked.list);
    dict_release(&all->dict);
    return list;
}

json_t *
suspects_list(const struct ledger *l, const struct verdict_plan *plan,
              const struct known *known, const json_t *kept)
{
    CLEANUP(counts_release) struct counts routine = {0};
    struct suspect_rows all = {0};

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        const struct verdict_row *row = verdict_row_of(plan, t);

        for (size_t k = 0; k < t->finding_count; k++) {
            const struct ledger_finding *f = &t->findings[k];
            const struct ledger_suspect crash = {.signature = f->signature,
                                                 .former = f->former,
                                                 .kind = "exit",
                                                 .text =
                                                     f->text ?: f->signature,
                                                 .count = 1,
                                                 .serious = true};

            if (verdict_finding_is_suspect(row, t, f) &&
                !suspects_is_known(known, t, &crash))
                suspects_count(&all, t, &crash, kept);
        }
        if (t->purpose == PURPOSE_SHRINK ||
            (row != NULL && row->expectation != NULL))
            continue;
        for (size_t k = 0; k < t->suspect_count; k++) {
            const struct ledger_suspect *s = &t->suspects[k];

            if (s->routine)
                counts_add(&routine, s->signature, 1);
            else if (!suspects_is_known(known, t, s) &&
                     !suspects_is_finding(l, s))
                suspects_count(&all, t, s, kept);
        }
    }
    return suspects_save(&all, &routine);
}

bool
suspects_fail_strict(const struct ledger *l, const struct verdict_plan *plan,
                     const struct known *known)
{
    json_auto_t *list = suspects_list(l, plan, known, NULL);

    return suspects_count_strict(list) > 0;
}
