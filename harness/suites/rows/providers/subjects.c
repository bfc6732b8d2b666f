/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <string.h>

#include "base/json-get.h"
#include "harness/suites/rows/derive.h"
#include "harness/suites/rows/matrix.h"
#include "harness/suites/rows/providers/subjects.h"
#include "harness/suites/rows/saved-rows.h"

int
subjects_open(struct subjects *all, const struct target *target,
              struct error *err)
{
    struct provider_list list;

    *all = (struct subjects){.names = target->provider};
    if (provider_list_parse(target->provider, &list, err) < 0)
        return -1;
    for (size_t i = 0; i == 0 || i < list.count; i++) {
        const struct target one =
            provider_list_narrow(*target, i == 0 ? NULL : list.items[i]->name);

        if (subject_open(&all->items[all->count++], &one, err) < 0)
            return -1;
        all->calibrations[i] = calibration_assumed(&all->items[i]);
    }
    return 0;
}

void
subjects_release(struct subjects *all)
{
    while (all->count > 0)
        subject_release(&all->items[--all->count]);
}

struct calibration
subjects_calibration(const struct subjects *all)
{
    struct calibration c = all->calibrations[0];

    for (size_t i = 1; i < all->count; i++) {
        if (!c.measured && all->calibrations[i].measured)
            c = all->calibrations[i];
        c.stalled |= all->calibrations[i].stalled;
    }
    return c;
}

/* Returns the kind of event that an entry's fault is aimed at, or "". */
static const char *
subjects_trigger_kind(const struct subject *s, json_t *entry)
{
    json_t *on = json_object_get(entry, "on");
    json_t *last = json_array_get(on, json_array_size(on) - 1) ?: on;

    /* The kills during an upgrade follow file operations where they can. */
    if (json_get_int(entry, "crashes") > 0 &&
        (s->provider->traits & NODE_FILES) != 0)
        return "file";
    return json_object_iter_key(json_object_iter(last)) ?: "";
}

/* Notes each pair of fault and trigger in the schedule of the row 'id'. */
static void
subjects_note_faults(struct counts *seen, const struct subject *s,
                     const char *id, json_t *schedule)
{
    const char *key, *fault = json_get_string(schedule, "fault");
    json_t *inner;
    size_t i;

    if (fault != NULL) {
        CLEANUP_FREE char *name = xasprintf("%s %s %s", id, fault,
                                            subjects_trigger_kind(s, schedule));

        counts_add(seen, name, 1);
        return;
    }
    json_object_foreach (schedule, key, inner)
        subjects_note_faults(seen, s, id, inner);
    json_array_foreach (schedule, i, inner)
        subjects_note_faults(seen, s, id, inner);
}

/* Appends the rows of one provider's suite that add something. */
static void
subjects_add_rows(json_t *runs, struct counts *seen, const struct subject *s,
                  const json_t *suite)
{
    const char *provider = s->provider->name;
    bool is_first = json_array_size(runs) == 0, adds = false;
    CLEANUP_FREE char *last_id = NULL;
    json_t *row;
    size_t i;

    json_array_foreach (json_object_get(suite, "runs"), i, row) {
        json_t *scenario = json_object_get(row, "scenario");
        const char *id = json_get_text(scenario, "id");
        size_t before = seen->count;

        subjects_note_faults(seen, s, id, json_object_get(scenario, "nemesis"));
        /* The parts of a crash walk have one id. */
        adds = seen->count > before || (adds && string_is(id, last_id));
        string_set(&last_id, id);
        if (!is_first && !adds)
            continue;
        if (!is_first)
            json_object_set_new(scenario, "id",
                                json_sprintf("%s-%s", provider, id));
        json_object_set_new(scenario, "provider", json_string(provider));
        json_array_append(runs, row);
    }
}

/* A trial is untested only if no provider can run it. */
static void
subjects_narrow_untested(json_t *whole, const json_t *further)
{
    json_t *untested = json_object_get(whole, MATRIX_NOT_TESTED), *why;
    const char *name;
    void *next;

    json_object_foreach_safe(
        untested, next, name,
        why) if (json_get_path(further, MATRIX_NOT_TESTED, name) == NULL)
        json_object_del(untested, name);
}

static json_t *
subjects_join(const struct subjects *all, const char *suite, bool everything,
              struct error *err)
{
    json_auto_t *whole = derive_suite(suite, &all->items[0],
                                      &all->calibrations[0], everything, err);
    json_auto_t *runs = json_array();
    CLEANUP(counts_release) struct counts seen = {0};

    if (whole == NULL || all->count == 1)
        return TAKE(whole);
    subjects_add_rows(runs, &seen, &all->items[0], whole);
    for (size_t i = 1; i < all->count; i++) {
        json_auto_t *further = derive_suite(
            suite, &all->items[i], &all->calibrations[i], everything, err);

        if (further == NULL)
            return NULL;
        subjects_add_rows(runs, &seen, &all->items[i], further);
        subjects_narrow_untested(whole, further);
    }
    json_object_set(whole, "runs", runs);
    json_object_set_new(whole, "provider", json_string(all->names));
    return TAKE(whole);
}

json_t *
subjects_derive(const struct subjects *all, const char *suite,
                struct error *err)
{
    return subjects_join(all, suite, false, err);
}

static const char *
subjects_row_id(const json_t *row)
{
    return json_get_string(row, "scenario")
               ?: json_get_text(json_object_get(row, "scenario"), "id");
}

/* Returns the row's id after the name of the system. */
static const char *
subjects_row_name(const struct subjects *all, const json_t *row)
{
    const char *system = all->items[0].system->name;

    return strstr(subjects_row_id(row), system) + strlen(system) + 1;
}

bool
subjects_find_trial(const struct subjects *all, const char *word,
                    struct strings *names)
{
    json_auto_t *suite = subjects_derive(all, "nightly", &(struct error){0});
    bool found = false;
    json_t *row;
    size_t i;

    json_array_foreach (json_object_get(suite, "runs"), i, row) {
        const json_t *workload = json_get_path(row, "scenario", "workload");
        const char *name = subjects_row_name(all, row);
        CLEANUP_FREE char *variant =
            xasprintf("%s-%s", json_get_text(workload, "name"), word);

        if (json_get_is(row, "source", word) || string_is(name, variant)) {
            strings_add(names, name);
            found = true;
        }
    }
    return found;
}

json_t *
subjects_derive_for(const struct subjects *all, const char *suite,
                    const char *only, struct error *err)
{
    json_auto_t *usual = subjects_derive(all, suite, err), *full = NULL;
    json_t *runs = json_object_get(usual, "runs"), *row;
    CLEANUP(counts_release) struct counts ids = {0};
    bool matched = false;
    size_t i;

    if (usual == NULL ||
        saved_rows_add(usual, all->items[0].target.system, err) < 0)
        return NULL;
    if (only == NULL)
        return TAKE(usual);
    if ((full = subjects_join(all, suite, true, err)) == NULL)
        return NULL;
    json_array_foreach (runs, i, row) {
        counts_add(&ids, subjects_row_id(row), 1);
        matched |= fnmatch(only, subjects_row_id(row), FNM_EXTMATCH) == 0;
    }
    json_array_foreach (json_object_get(full, "runs"), i, row) {
        const char *id = subjects_row_id(row);

        if (counts_get(&ids, id) == 0 && fnmatch(only, id, FNM_EXTMATCH) == 0 &&
            (!matched || strstr(only, subjects_row_name(all, row)) != NULL))
            json_array_append(runs, row);
    }
    json_object_del(usual, MATRIX_NOT_TESTED);
    return TAKE(usual);
}
