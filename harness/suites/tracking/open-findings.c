/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "harness/suites/tracking/open-findings.h"
#include "harness/suites/tracking/tracker.h"

static char *
open_key(const char *system, const char *signature)
{
    return xasprintf("%s\n%s", system, signature);
}

static int
open_compare_newest_first(const void *left, const void *right)
{
    const struct night *a = *(const struct night *const *)left;
    const struct night *b = *(const struct night *const *)right;

    return a->started_s != b->started_s ? (a->started_s < b->started_s ? 1 : -1)
                                        : strcmp(b->directory, a->directory);
}

/* Returns whether the decision of 'now' replaces that of a night in its
 * lineage. An uncommitted fix closes nothing for other nights. */
static bool
open_supersedes(const struct night *now, const struct night *other)
{
    FOR_EACH (system, other->systems)
        if (!strings_have(&now->systems, system))
            return false;
    return !now->dirty || other->dirty;
}

static void
open_add_lives(struct counts *keys, const struct lives *lives)
{
    FOR_EACH (life, *lives)
        FOR_EACH (signature, life->signatures) {
            CLEANUP_FREE char *key = open_key(life->system, signature);

            if (life->state <= TRACKED_OPEN)
                counts_add(keys, key, 1);
        }
}

/* The newest night of each system and branch decides. */
static void
open_read(struct counts *keys, const struct strings *outputs)
{
    CLEANUP(night_store_release) struct night_store store = {0};
    CLEANUP_FREE bool *superseded = NULL;
    struct nights all;

    FOR_EACH (output, *outputs)
        collect_output(&store, output, NULL);
    all = night_store_list(&store);
    superseded = xcalloc(all.count + 1, sizeof(*superseded));
    if (all.count > 1)
        qsort(all.items, all.count, sizeof(*all.items),
              open_compare_newest_first);
    for (size_t i = 0; i < all.count; i++) {
        CLEANUP(known_release) struct known known = {0};
        CLEANUP(lives_release) struct lives lives = {0};

        if (superseded[i])
            continue;
        tracker_decide_stored(&store, all.items[i], &known, &lives);
        open_add_lives(keys, &lives);
        for (size_t own = lives.lineage.foreign_count;
             own < lives.lineage.nights.count; own++)
            for (size_t k = i + 1; k < all.count; k++)
                superseded[k] |=
                    all.items[k] == lives.lineage.nights.items[own] &&
                    open_supersedes(all.items[i], all.items[k]);
    }
    list_release(&all.list);
}

/* Returns the output directories above the bundle, the innermost first. */
static struct strings
open_find_outputs(const char *bundle)
{
    static const char *const marks[] = {STORE_DIR, "gates", "hunts"};
    CLEANUP_FREE char *dir = realpath(bundle, NULL);
    struct strings outputs = {0};
    char *slash;

    while (dir != NULL && (slash = strrchr(dir, '/')) != NULL) {
        *slash = '\0';
        for (size_t i = 0; i < ARRAY_LEN(marks); i++) {
            CLEANUP_FREE char *mark = xasprintf("%s/%s", dir, marks[i]);

            if (path_exists(mark))
                strings_add(&outputs, dir[0] == '\0' ? "/" : dir);
        }
    }
    return outputs;
}

static bool
open_have_bundle(const struct counts *keys, const char *bundle)
{
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP(manifest_release) struct manifest manifest = manifest_load(bundle);
    struct ledger_trial t = {.bundle = bundle};

    if (manifest.found)
        ledger_trial_read(&t, &manifest, &a);
    for (size_t i = 0; i < t.finding_count; i++) {
        const char *system = manifest.system ?: "";
        CLEANUP_FREE char *key = open_key(system, t.findings[i].signature);
        CLEANUP_FREE char *former =
            open_key(system, t.findings[i].former ?: "");

        if (counts_get(keys, key) + counts_get(keys, former) > 0)
            return true;
    }
    return false;
}

bool
open_findings_in_bundle(void *ctx, const char *bundle)
{
    CLEANUP(strings_release) struct strings outputs = open_find_outputs(bundle);
    struct open_findings *all = ctx;
    struct open_record *record;

    if (outputs.count == 0)
        return false;
    record = DICT_GET(*all, outputs.items[0]);
    if (record == NULL) {
        record = DICT_PUT(*all, outputs.items[0]);
        open_read(&record->keys, &outputs);
    }
    return record->keys.count > 0 && open_have_bundle(&record->keys, bundle);
}

void
open_findings_release(struct open_findings *all)
{
    FOR_EACH (record, *all)
        counts_release(&record->keys);
    dict_release(&all->dict);
}
