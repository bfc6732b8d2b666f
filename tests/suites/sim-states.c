/* SPDX-License-Identifier: Apache-2.0 */
/* Draws crash states for a simulated trial. The sweep's own code writes their
 * scenarios. */
#include "config.h"

#include <sys/stat.h>

#include "base/file.h"
#include "devices/datafs/disk-log.h"
#include "harness/run/run-internal.h"
#include "harness/suites/saved-state/saved-internal.h"
#include "tests/suites/sim-trial.h"
#include "tests/suites/world.h"

#define SIM_STATE_COUNT 8
#define SIM_CALLS_MAX 60
#define SIM_ROOT_INODE 1

/* Most of these mean something to YAML or in a glob. */
static const char *const sim_file_names[] = {
    "wal",          "000017.log", "no",          "1.10",    "a: b #c", "[x]*",
    "it's \"new\"", "{data}",     "caf\xc3\xa9", "caf\xe9", "null"};

/* Records file operations that begin at 'from_ns'. Returns when they end. */
static int64_t
sim_draw_disk_log(const char *path, int64_t from_ns, struct rng *rng)
{
    static const enum disk_event_kind kinds[] = {DISK_WRITE, DISK_WRITE,
                                                 DISK_SYNC, DISK_RESIZE};
    static const char data[2048] = "data";
    int64_t zero_ns = clock_now_ns(clock_monotonic()) - from_ns;
    struct disk_log *log = disk_log_open(path, zero_ns);
    bool made[ARRAY_LEN(sim_file_names)] = {false};
    size_t file = rng_below(rng, ARRAY_LEN(made));

    disk_log_add(
        log, &(struct disk_event){.kind = DISK_BOOT, .file = SIM_ROOT_INODE});
    disk_log_add(log, &(struct disk_event){.kind = DISK_SYNC});
    for (uint64_t left = 1 + rng_below(rng, SIM_CALLS_MAX); left > 0; left--) {
        struct disk_event e = {.kind = DISK_MAKE,
                               .file = SIM_ROOT_INODE + 1 + file,
                               .parent = SIM_ROOT_INODE,
                               .name = sim_file_names[file],
                               .mode = S_IFREG | 0644,
                               .data = data};

        if (made[file])
            e.kind = kinds[rng_below(rng, ARRAY_LEN(kinds))];
        if (e.kind == DISK_WRITE)
            e.size = 1 + rng_below(rng, sizeof(data));
        disk_log_add(log, &e);
        made[file] = true;
        if (rng_chance(rng, 0.1))
            file = rng_below(rng, ARRAY_LEN(made));
    }
    return clock_now_ns(clock_monotonic()) - zero_ns;
}

static int
sim_save_state(struct recording *r, unsigned number, struct error *err)
{
    struct rng *rng = &world.state->entropy;
    CLEANUP(saved_release) struct saved s = {.recording = r, .is_swept = true};

    s.dir = arena_printf(&s.arena, "%s/state-%u", r->bundle, number);
    if (dir_make(s.dir, 0755, err) < 0)
        return -1;
    s.story.node = (unsigned)rng_below(rng, r->node_count);
    s.story.all_nodes = rng_chance(rng, 0.3);
    s.story.crash_count = 1 + (unsigned)rng_below(rng, CRASH_DEPTH_MAX);
    for (unsigned i = 0; i < s.story.crash_count; i++) {
        struct crash *c = &s.story.crashes[i];
        uint64_t from_ns =
            rng_below(rng, (uint64_t)(i == 0 ? r->last_ns : NS_PER_S));

        c->log = arena_printf(&s.arena, "%s/disk-%u.log", s.dir, i);
        c->at_ns = sim_draw_disk_log(c->log, (int64_t)from_ns, rng) + NS_PER_S;
        c->policy = (enum cut_policy)rng_below(rng, CUT_REPLAY);
        c->names_only = c->policy == CUT_SUBSET && rng_chance(rng, 0.5);
    }
    s.episode_ns = s.story.crashes[0].at_ns;
    s.failure.symptom = rng_chance(rng, 0.5) ? SAVED_EXIT : SAVED_WRONG_READ;
    s.failure.outcome.result = s.failure.symptom == SAVED_EXIT
                                   ? CRASH_DOES_NOT_SERVE
                                   : CRASH_VIOLATION;
    saved_load_faults(&s);
    return crash_state_describe(&s.story, err) < 0
               ? -1
               : saved_write_scenario(&s, err);
}

int
sim_save_states(const char *bundle, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", bundle);
    const struct run_options options = {.scenario = path};
    struct run run = {.options = &options};
    int result = run_prepare(&run, err);

    for (unsigned i = 1; result == 0 && i <= SIM_STATE_COUNT; i++) {
        struct recording r = {.bundle = bundle,
                              .scenario = run.scenario,
                              .system = run.system,
                              .provider = provider_find("local"),
                              .node_count = (unsigned)run.scenario->node_count,
                              .first_ns = 2 * NS_PER_S,
                              .last_ns = run.spec.window_ns};

        result = sim_save_state(&r, i, err);
    }
    system_free(run.system);
    scenario_free(run.scenario);
    return result;
}
