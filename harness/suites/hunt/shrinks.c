/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal shrink' repeats and shrinks one finding at a time, on half of the
 * lanes while the search goes on.
 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/jobs/work-dir.h"

/* All shrinks get a quarter of the budget. One that has had a usual time leaves
 * half of the rest to later findings. */
#define HUNT_SHRINK_SHARE 4
#define HUNT_SHRINK_USUAL_MS 120000
#define HUNT_SHRINK_MIN_MS 10000

static bool
hunt_shrink_finding(struct hunt *h, const struct hunt_finding *f,
                    int64_t budget_ms)
{
    unsigned lanes = h->spent ? h->pool.allowed : (h->pool.allowed + 1) / 2;
    CLEANUP_FREE char *folder = hunt_finding_folder(f);
    CLEANUP_FREE char *output = xasprintf("%s/%s", h->pool.dir, folder);
    CLEANUP_FREE char *unfinished =
        work_dir_last(output, "shrinks", "shrink.json");
    CLEANUP_FREE char *count = xasprintf("%u", lanes);
    CLEANUP_FREE char *budget =
        xasprintf("%" PRId64 "ms", budget_ms + f->shrink_ms);
    json_t *words =
        json_pack("[s, s, s, s]", "shrink", "--quiet", "--format", "json");

    lane_add_option(words, "output", output);
    lane_add_option(words, "budget", budget);
    if (!h->spent || h->pool.lanes_wanted != LANES_AUTO)
        lane_add_option(words, "lanes", count);
    lane_add_option(words, "uri", h->state.options.uri);
    lane_add_option(words, "resume", unfinished);
    if (unfinished == NULL) {
        lane_add_option(words, "signature", f->lead);
        json_array_append_new(words,
                              json_sprintf("%s/%s", h->pool.dir, f->bundle));
    }
    if (pool_start_command(&h->pool, words, "shrink", lanes, NULL) == NULL)
        return false;
    h->shrinking = f->number;
    hunt_save(h);
    return true;
}

bool
hunt_start_shrink(struct hunt *h)
{
    int64_t ms = h->state.budget_ms / HUNT_SHRINK_SHARE - h->state.shrink_ms;

    ms = MIN(ms, MAX(ms / 2, HUNT_SHRINK_USUAL_MS));
    /* After --max-findings, no search competes for the rest of the budget. */
    if (h->spent && h->state.options.findings_max > 0)
        ms = MAX(ms, HUNT_SHRINK_USUAL_MS);
    ms = MIN(ms, pool_left_ns(&h->pool) / NS_PER_MS);
    if (h->shrinking != 0 || h->saving != NULL || h->options->no_shrink ||
        ms < HUNT_SHRINK_MIN_MS + h->swarm.calibration.overhead_ns / NS_PER_MS)
        return false;
    FOR_EACH (f, h->state.findings)
        if (f->bundle != NULL && f->known == NULL && !f->of_sweep &&
            (f->shrunk == NULL || !f->shrunk->done))
            return hunt_shrink_finding(h, f, ms);
    return false;
}

void
hunt_end_shrink(struct hunt *h, const struct lane *lane)
{
    CLEANUP_FREE char *out = xasprintf("%s.out", lane->stem);
    json_auto_t *report = json_load_file(out, 0, NULL);
    int64_t ms = (pool_now_ns(&h->pool) - lane->started_ns) / NS_PER_MS;

    /* The finding may have become part of another one meanwhile. */
    FOR_EACH (f, h->state.findings) {
        if (f->number != h->shrinking)
            continue;
        hunt_load_shrink(h, f, report);
        if (f->shrunk->result == NULL)
            f->shrunk->result = lane_describe_end(lane);
        f->shrunk->done = !lane->signalled;
        f->shrink_ms += ms;
    }
    h->shrinking = 0;
    h->state.shrink_ms += ms;
    hunt_regroup(h, NULL);
    hunt_save_all(h);
    hunt_track(h, TRACK_ALL);
}
