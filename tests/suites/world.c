/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the world's file, and maps its state. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/yaml.h"
#include "tests/suites/world.h"

struct world world;
thread_local bool world_in_command;

static double
world_number(const json_t *object, const char *key, double otherwise)
{
    return json_object_get(object, key) == NULL ? otherwise
                                                : json_get_number(object, key);
}

static const char *const world_keys[] = {"seed",
                                         "lanes",
                                         "bugs",
                                         "program",
                                         "failover_ms",
                                         "failover_from_ms",
                                         "names_primary",
                                         "lost_node",
                                         "starved_above",
                                         "starved_outages",
                                         "unfinished_outages",
                                         "slowdown",
                                         "stalled_trials",
                                         "stall_ends_daemon",
                                         "stall_hides_death",
                                         "dead_driver",
                                         "mishap",
                                         "after",
                                         "at_risk",
                                         "state_bug",
                                         "episode_ms",
                                         "boot_ms",
                                         "setup_ms",
                                         "failing_sizes",
                                         "broken_workload",
                                         "idle_workload",
                                         "undecided_workload",
                                         "harmless_faults",
                                         NULL};

static int
world_read(const json_t *file, struct error *err)
{
    static const char *const bug_keys[] = {
        "signature", "needs",    "scenario",      "probability", "each_time",
        "without",   "lasts_ms", "workload",      "settings",    "anomaly",
        "code",      "moment",   "all_workloads", "uptime_ms",   NULL};
    static const char *const mishaps[] = {
        "none", "interrupt", "kill", "lose-host", "fill-disk", "rebuild", NULL};
    json_t *bug;
    size_t i;

    json_array_foreach (json_object_get(file, "bugs"), i, bug) {
        if (i == WORLD_BUGS_MAX)
            return error_set(err, ERROR_CONFIG, "at most %zu bugs", i);
        if (params_check_keys(bug, bug_keys, err) < 0)
            return -1;
        world.bugs[world.bug_count++] = (struct world_bug){
            .signature = json_get_text(bug, "signature"),
            .scenario = json_get_string(bug, "scenario"),
            .workload = json_get_string(bug, "workload"),
            .all_workloads = json_get_bool(bug, "all_workloads"),
            .code = json_get_string(bug, "code"),
            .each_time = json_get_bool(bug, "each_time"),
            .without = json_object_get(bug, "without"),
            .lasts_ms = json_get_int(bug, "lasts_ms"),
            .uptime_ms = json_get_int(bug, "uptime_ms"),
            .needs = json_object_get(bug, "needs"),
            .settings = json_object_get(bug, "settings"),
            .moment = json_object_get(bug, "moment"),
            .anomaly = json_get_string(bug, "anomaly"),
            .probability = world_number(bug, "probability", 1)};
    }
    world.seed = (uint64_t)json_get_int(file, "seed");
    world.lane_count = (uint64_t)world_number(file, "lanes", 2);
    world.program = json_get_string_or(file, "program", "kv/server");
    world.failover_ms = (uint64_t)world_number(file, "failover_ms", 1000);
    world.failover_from_ms = (uint64_t)json_get_int(file, "failover_from_ms");
    world.names_primary =
        !json_is_false(json_object_get(file, "names_primary"));
    world.episode_ms = json_get_int(file, "episode_ms");
    world.boot_ms = json_get_int(file, "boot_ms");
    world.setup_ms =
        (int64_t)world_number(file, "setup_ms", (double)world.boot_ms);
    world.failing_sizes = json_object_get(file, "failing_sizes");
    world.harmless_faults = json_object_get(file, "harmless_faults");
    world.at_risk = json_object_get(file, "at_risk");
    world.idle_workload = json_get_string(file, "idle_workload");
    world.undecided_workload = json_get_string(file, "undecided_workload");
    world.broken_workload = json_get_string(file, "broken_workload");
    world.state_bug = json_get_string(file, "state_bug");
    world.starved_above = json_get_int(file, "starved_above");
    world.starved_outages = json_get_number(file, "starved_outages");
    world.unfinished_outages = json_get_bool(file, "unfinished_outages");
    world.slowdown = (int64_t)world_number(file, "slowdown", 1);
    world.stalled_trials = json_object_get(file, "stalled_trials");
    world.stall_ends_daemon = json_get_bool(file, "stall_ends_daemon");
    world.stall_hides_death = json_get_bool(file, "stall_hides_death");
    world.lost_node = json_get_number(file, "lost_node");
    world.dead_driver = json_get_number(file, "dead_driver");
    world.mishap_after = (uint64_t)json_get_int(file, "after");
    if (params_check_keys(file, world_keys, err) < 0)
        return -1;
    return params_word("mishap", json_get_string(file, "mishap"), mishaps,
                       &world.mishap, err);
}

int
world_open(const char *path, struct error *err)
{
    CLEANUP_FREE char *state = xasprintf("%s.state", path);
    CLEANUP_FREE char *truth = xasprintf("%s.truth", path);
    CLEANUP_CLOSE int fd = -1;
    struct world_state *s;

    world.file = yaml_load_file(path, err);
    if (world.file == NULL || world_read(world.file, err) < 0)
        return -1;
    fd = open(state, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    world.truth_fd =
        open(truth, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
    if (world.truth_fd < 0 || ftruncate(fd, sizeof(*s)) < 0 ||
        (s = mmap(NULL, sizeof(*s), PROT_READ | PROT_WRITE, MAP_SHARED, fd,
                  0)) == MAP_FAILED)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", state);
    world.state = s;
    world.nested = getenv(WORLD_NESTED) != NULL;
    if (world.nested)
        return 0;
    if (s->now_ns == 0)
        rng_init(&s->entropy, world.seed);
    *s = (struct world_state){.now_ns = s->now_ns + NS_PER_S,
                              .entropy = s->entropy,
                              .command_pid = getpid(),
                              .last_pid = s->last_pid};
    return setenv(WORLD_NESTED, "1", 1);
}

void
world_log(json_t *line)
{
    CLEANUP_FREE char *text = json_dumps(line, JSON_COMPACT);

    dprintf(world.truth_fd, "%s\n", text);
    json_decref(line);
}
