/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cluster sizes on which a system runs. Few systems state them, so the hunt
 * starts each size once. That run does not count as a trial: a server may crash
 * without peers. Machines are too slow to replace for another size.
 */
#include "config.h"

#include <signal.h>

#include "base/file.h"
#include "harness/suites/hunt/hunt-internal.h"

#define SIZES_DIR "size"
#define SIZES_TRIALS_APART 3
/* A size that needs so many times a usual run's overhead does not start. */
#define SIZES_PATIENCE 6

/* Returns the next size to try, or NULL. */
static const char *
sizes_next(const struct hunt *h)
{
    FOR_EACH (size, h->swarm.tables.sizes)
        if (DICT_GET(h->state.sizes, size) == NULL &&
            swarm_allows_size(&h->swarm, size))
            return size;
    return NULL;
}

static int64_t
sizes_patience_ns(const struct hunt *h)
{
    return SIZES_PATIENCE * h->swarm.calibration.overhead_ns;
}

bool
hunt_start_size(struct hunt *h)
{
    CLEANUP_FREE char *dir = xasprintf("%s/" SIZES_DIR, h->pool.dir),
                      *text = NULL;
    json_auto_t *scenario = NULL;
    struct error ignored = {0};
    const char *size = sizes_next(h);
    /* A single node costs little, and does not delay the next size. */
    int64_t larger =
        (int64_t)h->state.sizes.count - (DICT_GET(h->state.sizes, "1") != NULL);

    if (h->sizing != NULL ||
        (larger > 0 && hunt_in_phase(h, PHASE_FIRST_SEARCHES)) ||
        pool_left_ns(&h->pool) < 2 * sizes_patience_ns(h) ||
        h->state.trial_count <= SIZES_TRIALS_APART * larger)
        return false;
    if (size == NULL || dir_make(dir, 0755, &ignored) < 0)
        return false;
    scenario = subject_scenario(&h->subject, subject_first_family(&h->subject),
                                SIZES_DIR);
    text = json_dumps(scenario, 0);
    hunt_write(h, SIZES_DIR "/scenario.yaml", text);
    h->sizing = pool_start_command(
        &h->pool,
        json_pack("[s, s+, s, s, s, s, s, s]", "run", dir, "/scenario.yaml",
                  "--nodes", size, "--window", "1s", "--output", dir),
        SIZES_DIR, 1, (void *)size);
    hunt_save(h);
    return h->sizing != NULL;
}

bool
hunt_awaits_single_node(const struct hunt *h)
{
    return h->state.trial_count == 0 ||
           (h->sizing != NULL && h->state.sizes.count == 0);
}

void
hunt_watch_size(struct hunt *h)
{
    if (h->sizing != NULL && DICT_GET(h->state.sizes, h->sizing->ctx) == NULL &&
        pool_now_ns(&h->pool) > h->sizing->started_ns + sizes_patience_ns(h)) {
        counts_add(&h->state.sizes, h->sizing->ctx, 0);
        pool_signal(&h->pool, h->sizing, SIGTERM);
    }
}

void
hunt_end_size(struct hunt *h)
{
    CLEANUP_FREE char *dir = xasprintf("%s/" SIZES_DIR, h->pool.dir);
    CLEANUP_FREE char *bundle = xasprintf("%s/latest", dir);
    CLEANUP(trial_bundle_release) struct trial_bundle b = {0};
    const struct lane *lane = TAKE(h->sizing);
    struct error ignored = {0};
    bool runs = trial_bundle_load(&b, bundle) && b.window != NULL;

    if (!lane->signalled)
        counts_add(&h->state.sizes, lane->ctx, runs);
    dir_remove(dir, &ignored);
}
