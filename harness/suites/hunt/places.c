/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which bundles a hunt keeps, and where. The state names a bundle's place and
 * is saved before the bundle moves, so a hunt that is killed in between loses
 * nothing. Findings, variants and suspects of one trial share its place.
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "base/faults/fault-traits.h"
#include "base/file.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/ledger/suspects.h"

char *
hunt_finding_folder(const struct hunt_finding *f)
{
    return xasprintf("finding-%" PRId64, f->number);
}

const char *
hunt_place_of(const struct hunt *h, const char *bundle)
{
    FOR_EACH (finding, h->state.findings)
        if (groups_same_bundle(finding->bundle, bundle))
            return finding->bundle;
    FOR_EACH (problem, h->state.problems)
        if (groups_same_bundle(problem->bundle, bundle))
            return problem->bundle;
    FOR_EACH (variant, h->state.variants)
        if (groups_same_bundle(variant->text, bundle))
            return variant->text;
    FOR_EACH (suspect, h->state.suspect_bundles)
        if (groups_same_bundle(suspect->text, bundle))
            return suspect->text;
    return NULL;
}

void
hunt_assign_place(const struct hunt *h, const char *bundle, const char *folder,
                  char **place)
{
    CLEANUP_FREE char *own = xasprintf("%s/%s", folder, basename(bundle));
    const char *shared = hunt_place_of(h, bundle);

    string_set(place, shared != NULL ? shared : own);
}

/* A shrink may show later that the trial had another bug. So each different set
 * of signatures and harms keeps a bundle; the set, as JSON, is its name. */
void
hunt_keep_variant(struct hunt *h, const struct ledger_trial *t)
{
    struct texts *variants = &h->state.variants;
    json_auto_t *set = json_object();
    CLEANUP_FREE char *name = NULL;

    for (size_t i = 0; i < t->finding_count; i++)
        if (!t->findings[i].excused &&
            known_find(&h->known, t, &t->findings[i]).fit != KNOWN_ACCEPTED)
            json_object_set(set, t->findings[i].signature, json_true());
    if (json_object_size(set) == 0 || variants->count >= HUNT_VARIANTS_MAX)
        return;
    for (size_t i = 0; i < t->fault_count; i++)
        json_object_set(set, fault_harm(t->faults[i].kind), json_true());
    name = json_dumps(set, JSON_COMPACT | JSON_SORT_KEYS);
    if (DICT_GET(*variants, name) == NULL)
        hunt_assign_place(h, t->bundle, "variants",
                          &DICT_PUT(*variants, name)->text);
}

void
hunt_keep_suspects(struct hunt *h, const struct ledger_trial *t)
{
    struct texts *kept = &h->state.suspect_bundles;

    for (size_t i = 0; i < t->suspect_count; i++) {
        const struct ledger_suspect *s = &t->suspects[i];

        if (!s->routine && DICT_GET(*kept, s->signature) == NULL &&
            kept->count < HUNT_SUSPECT_BUNDLES_MAX * (1u + s->serious) &&
            !suspects_is_known(&h->known, t, s))
            hunt_assign_place(h, t->bundle, "suspects",
                              &DICT_PUT(*kept, s->signature)->text);
    }
}

static int
hunt_move_bundle(const struct hunt *h, const char *bundle, const char *place,
                 struct error *err)
{
    CLEANUP_FREE char *to = xasprintf("%s/%s", h->pool.dir, place);
    CLEANUP_FREE char *parent =
        xasprintf("%s/%.*s", h->pool.dir, (int)strcspn(place, "/"), place);

    if (!hunt_needs_recording(h, place))
        recording_delete(bundle);
    if (dir_make(parent, 0755, err) < 0)
        return -1;
    if (rename(bundle, to) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", to);
    /* The page's links are relative to its place. It is whole without them. */
    bundle_renew_page(to, &(struct error){0});
    return 0;
}

/* A hunt that could not save its state keeps the bundle where it is. */
void
hunt_move_to_place(struct hunt *h, const char *bundle)
{
    const char *place = hunt_place_of(h, bundle);
    struct error err = {0};

    if (h->pool.failure.kind == ERROR_NONE && path_exists(bundle) &&
        (place == NULL ? dir_remove(bundle, &err)
                       : hunt_move_bundle(h, bundle, place, &err)) < 0)
        pool_fail(&h->pool, &err);
}
