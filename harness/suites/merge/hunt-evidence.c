/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bundles and scenarios of a merged hunt. They are copied, since the parts
 * may be deleted, and only once it is known which findings remain. The verdict
 * needs none of them, so one that cannot be copied is left out.
 */
#include "config.h"

#include <string.h>

#include "base/file.h"
#include "base/log.h"
#include "devices/datafs/copy.h"
#include "harness/suites/merge/hunts.h"

/* The findings of all parts, before those of one bug have become one. */
#define MERGE_CANDIDATES_MAX 2000

/* ---- from the parts ---- */

char *
merge_locate_place(const struct merge_part *p, const char *place)
{
    CLEANUP_FREE char *path = NULL, *real = NULL;
    size_t len = strlen(p->dir);

    if (place == NULL)
        return NULL;
    path = xasprintf("%s/%s", p->dir, place);
    real = realpath(path, NULL);
    if (real == NULL || strncmp(real, p->dir, len) != 0 || real[len] != '/')
        return NULL;
    return TAKE(real);
}

static void
merge_make_absolute(const struct merge_part *p, char **place)
{
    CLEANUP_FREE char *relative = *place;

    *place = merge_locate_place(p, relative);
}

/* Returns whether both say the same about the groups. */
static bool
merge_same_finding(const struct hunt_finding *a, const struct hunt_finding *b)
{
    if (strcmp(a->lead, b->lead) != 0)
        return false;
    if (a->needs == NULL || b->needs == NULL)
        return a->needs == b->needs;
    return strings_compare(a->needs, b->needs) == 0 &&
           strings_compare(&a->shows, &b->shows) == 0 &&
           strings_compare(&a->signatures, &b->signatures) == 0;
}

/* Takes the finding. */
static void
merge_adopt_finding(struct hunt_state *all, const struct merge_part *p,
                    struct hunt_finding *f)
{
    size_t i = 0, count = all->findings.count;

    while (i < count && !merge_same_finding(all->findings.items[i], f))
        i++;
    merge_make_absolute(p, &f->bundle);
    if (i < count ? !hunt_finding_is_better(f, all->findings.items[i])
                  : count >= MERGE_CANDIDATES_MAX) {
        hunt_finding_free(f);
        return;
    }
    merge_make_absolute(p, &f->scenario);
    if (i == count) {
        LIST_ADD(all->findings, f);
    } else {
        hunt_finding_free(all->findings.items[i]);
        all->findings.items[i] = f;
    }
}

static void
merge_adopt_place(struct texts *all, size_t max, const struct merge_part *p,
                  const char *name, const char *place)
{
    char *path;

    if (all->count < max && DICT_GET(*all, name) == NULL &&
        (path = merge_locate_place(p, place)) != NULL)
        DICT_PUT(*all, name)->text = path;
}

/* The state of a damaged or killed part may not name the bundles of its
 * violations. They lie in one of its folders. */
static void
merge_salvage_bundles(struct hunt_state *all, const struct merge_part *p)
{
    CLEANUP(globfree) glob_t folders;

    dir_glob(p->dir, "*", &folders);
    for (size_t i = 0; i < p->violation_count; i++) {
        const struct merge_violation *v = &p->violations[i];

        if (v->run[strspn(v->run, ".")] == '\0')
            continue;
        for (size_t k = 0; k < folders.gl_pathc; k++) {
            CLEANUP_FREE char *place =
                xasprintf("%s/%s", basename(folders.gl_pathv[k]), v->run);

            merge_adopt_place(&all->variants,
                              HUNT_VARIANTS_MAX + HUNT_FINDINGS_MAX, p,
                              v->signature, place);
        }
    }
}

void
merge_adopt_evidence(struct hunt_state *all, const struct merge_part *p,
                     struct hunt_state *own)
{
    if (p->violation_count > 0)
        merge_salvage_bundles(all, p);
    FOR_EACH (f, own->findings)
        merge_adopt_finding(all, p, f);
    list_release(&own->findings.list);
    FOR_EACH (place, own->variants)
        merge_adopt_place(&all->variants, HUNT_VARIANTS_MAX, p, place->name,
                          place->text);
    FOR_EACH (place, own->suspect_bundles)
        merge_adopt_place(&all->suspect_bundles, 2 * HUNT_SUSPECT_BUNDLES_MAX,
                          p, place->name, place->text);
}

/* ---- into the merge ---- */

/* Copies a file or a tree to FOLDER/NAME. Links stay links. */
static bool
merge_copy(const struct hunt *h, const char *from, const char *folder,
           const char *name)
{
    CLEANUP_FREE char *dir = xasprintf("%s/%s", h->pool.dir, folder);
    CLEANUP_FREE char *to = xasprintf("%s/%s", dir, name);
    struct error err = {0};

    if (dir_make(dir, 0755, &err) == 0 &&
        (path_exists(to) || datafs_copy_tree(from, to, &err) == 0))
        return true;
    log_warning("merge", "%s, continuing", err.text);
    dir_remove(to, &(struct error){0});
    return false;
}

/* Replaces the path of a part's bundle with the place of its one copy. */
static void
merge_copy_bundle(const struct hunt *h, const char *folder, char **place)
{
    CLEANUP_FREE char *from = TAKE(*place);
    const char *copy = hunt_place_of(h, from);

    if (copy != NULL && copy[0] != '/')
        *place = xstrdup(copy);
    else if (from != NULL && merge_copy(h, from, folder, basename(from)))
        *place = xasprintf("%s/%s", folder, basename(from));
}

static void
merge_copy_finding(const struct hunt *h, struct hunt_finding *f)
{
    const char *system = h->state.options.system;
    /* Only the user knows where such a system is on this host. */
    bool elsewhere = system != NULL && system[0] == '/' && !path_exists(system);
    CLEANUP_FREE char *folder = hunt_finding_folder(f);
    CLEANUP_FREE char *scenario = TAKE(f->scenario), *replay = NULL;
    bool pinned = f->pinned == HUNT_PINNED;

    merge_copy_bundle(h, folder, &f->bundle);
    string_set(&f->again, NULL);
    f->pinned = HUNT_PIN_UNTRIED;
    if (scenario == NULL || !merge_copy(h, scenario, folder, "scenario.yaml"))
        return;
    hunt_name_scenario(h, f, elsewhere ? " --system SYSTEM" : "");
    replay =
        xasprintf("%.*spinned", (int)(basename(scenario) - scenario), scenario);
    if (pinned && path_exists(replay) &&
        merge_copy(h, replay, folder, "pinned"))
        f->pinned = HUNT_PINNED;
}

void
merge_copy_evidence(struct hunt *h)
{
    struct hunt_state *s = &h->state;
    int64_t number = 0;

    for (size_t i = s->findings.count; i-- > 0;)
        if (hunt_count_findings(h, s->findings.items[i]->known != NULL) >
            HUNT_FINDINGS_MAX)
            hunt_finding_free(list_remove(&s->findings.list, i));
    s->merged = 0;
    FOR_EACH (f, s->findings) {
        f->number = ++number;
        merge_copy_finding(h, f);
    }
    FOR_EACH (problem, s->problems)
        merge_copy_bundle(h, "no-verdict", &problem->bundle);
    FOR_EACH (place, s->variants)
        merge_copy_bundle(h, "variants", &place->text);
    FOR_EACH (place, s->suspect_bundles)
        merge_copy_bundle(h, "suspects", &place->text);
}
