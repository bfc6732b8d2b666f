/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The recordings that wait for a state sweep, in recordings/. They are no
 * evidence, so an error here only costs a recording. The state lists them, and
 * what it does not list is deleted.
 */
#include "config.h"

#include <string.h>

#include "base/file.h"
#include "base/process.h"
#include "devices/datafs/copy.h"
#include "harness/suites/hunt/hunt-internal.h"

#define RECORDINGS_DIR "recordings"
#define RECORDINGS_MAX 32
#define RECORDINGS_BYTES_MAX (4LL << 30)
#define RECORDINGS_COPY_TIMEOUT_NS (60 * NS_PER_S)
/* What is assumed until a sweep has looked. Episodes are made for rare states.
 */
#define RECORDINGS_EPISODE_NOVELTY 100
#define RECORDINGS_TRIAL_NOVELTY 2

char *
hunt_recording_dir(const struct hunt *h, const struct hunt_recording *r)
{
    return xasprintf("%s/" RECORDINGS_DIR "/%s", h->pool.dir, r->name);
}

bool
hunt_may_crash(const struct hunt *h, const struct draft *draft,
               const char *kind)
{
    const struct swarm_family *family =
        DICT_GET(h->swarm.tables.families, draft->family);

    /* To a daemon, a later start from a recording is a jump of the clock. */
    return family != NULL && DICT_GET(family->exempt, "clock") == NULL &&
           strings_have(&h->swarm.kinds.enabled, kind) &&
           kinds_suit(&h->swarm.kinds, draft->scenario,
                      DICT_GET(h->swarm.kinds.all, kind));
}

static int
recordings_copy(const struct hunt *h, const char *bundle, const char *to)
{
    CLEANUP_FREE char *parent = xasprintf("%s/" RECORDINGS_DIR, h->pool.dir);
    const char *const linked[] = {"cp", "-RlT", "--", bundle, to, NULL};

    if (dir_make(parent, 0755, &(struct error){0}) == 0 &&
        process_must(linked, RECORDINGS_COPY_TIMEOUT_NS, &(struct error){0}) ==
            0)
        return 0;
    dir_remove(to, &(struct error){0});
    return datafs_copy_tree(bundle, to, &(struct error){0});
}

void
hunt_add_recording(struct hunt *h, const struct hunt_trial *t)
{
    CLEANUP_FREE char *dir = NULL;
    struct hunt_recording r;

    if (!hunt_sweeps_states(h) || t->draft == NULL ||
        t->bundle.window == NULL || t->record->finding_count > 0)
        return;
    r = (struct hunt_recording){
        .kills = hunt_may_crash(h, t->draft, "kill"),
        .power_cuts = hunt_may_crash(h, t->draft, "power-cut"),
        .of_episode = t->draft->origin == &source_sweeps,
        .novelty = t->draft->origin == &source_sweeps
                       ? RECORDINGS_EPISODE_NOVELTY
                       : RECORDINGS_TRIAL_NOVELTY,
        .bytes = recording_bytes(t->bundle.dir)};
    if (r.bytes == 0)
        hunt_skip_recording(
            h,
            "a trial kept no recording; one that holds a secret is withheld");
    if (r.bytes == 0 || (!r.kills && !r.power_cuts))
        return;
    r.name = xstrdup(basename(t->bundle.dir));
    dir = hunt_recording_dir(h, &r);
    if (recordings_copy(h, t->bundle.dir, dir) < 0)
        r.novelty = 0;
    *LIST_NEW(h->state.crash_states.recordings) = r;
}

/* Returns the place of the next recording to delete, or SIZE_MAX: one with
 * nothing new, else beyond the bounds the oldest of the least novel. */
static size_t
recordings_find_spare(const struct hunt_crash_states *s)
{
    int64_t bytes = 0, least = INT64_MAX;
    size_t spare = SIZE_MAX;

    for (size_t i = 0; i < s->recordings.count; i++) {
        const struct hunt_recording *r = s->recordings.items[i];

        bytes += r->bytes;
        if (r->trial == NULL && r->novelty < least) {
            least = r->novelty;
            spare = i;
        }
    }
    return least == 0 || bytes > RECORDINGS_BYTES_MAX ||
                   s->recordings.count > RECORDINGS_MAX
               ? spare
               : SIZE_MAX;
}

void
hunt_prune_recordings(struct hunt *h, bool all)
{
    CLEANUP_FREE char *parent = xasprintf("%s/" RECORDINGS_DIR, h->pool.dir);
    struct hunt_crash_states *s = &h->state.crash_states;
    CLEANUP(globfree) glob_t found;
    size_t spare;

    FOR_EACH (r, s->recordings) {
        CLEANUP_FREE char *dir = hunt_recording_dir(h, r);

        if (r->trial != NULL && ledger_find(&h->pool.ledger, r->trial) == NULL)
            free(TAKE(r->trial));
        if (all || strchr(r->name, '/') != NULL || !path_exists(dir))
            r->novelty = 0;
    }
    while ((spare = recordings_find_spare(s)) != SIZE_MAX)
        hunt_recording_free(list_remove(&s->recordings.list, spare));
    dir_glob(parent, "*", &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        bool listed = false;

        FOR_EACH (r, s->recordings)
            listed |= strcmp(r->name, basename(found.gl_pathv[i])) == 0;
        if (!listed)
            dir_remove(found.gl_pathv[i], &(struct error){0});
    }
    rmdir(parent);
}
