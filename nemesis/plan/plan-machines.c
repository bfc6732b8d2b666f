/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "nemesis/plan/plan-machines.h"

#include <fcntl.h>
#include <string.h>

#include "base/json-get.h"
#include "devices/tracer/executable.h"
#include "systems/program/program.h"

#define PLAN_PROBE_WINDOW_NS (60 * NS_PER_S)

int
plan_probe(const struct system *system, json_t *entry, unsigned node_count,
           struct plan *ret, struct error *err)
{
    json_auto_t *one = json_pack("{s:{s:s}, s:[O]}", "budget", "nodes_down",
                                 "all", "faults", entry);

    return plan_build_for(system, one, 0, PLAN_PROBE_WINDOW_NS, node_count, ret,
                          err);
}

int
plan_check_local_clock(const struct system *system, struct error *err)
{
    const char *binary = json_get_string(system->params, "binary");
    CLEANUP_FREE char *path =
        binary == NULL ? NULL : program_file(system->params, binary);
    CLEANUP_CLOSE int fd =
        path == NULL ? -1 : open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0 || executable_find_clock(fd) != EXECUTABLE_CLOCK_OF_HOST)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "local nodes cannot move the clock of '%s': it is linked "
                     "statically, and is not Go or Rust for x86-64; link it "
                     "dynamically, or use virtual machines",
                     basename(path));
}

int
plan_check_machines(const struct plan *p, const struct system *system,
                    const struct provider_ops *provider, const json_t *settings,
                    struct error *err)
{
    const struct cluster cluster = {.node_count = p->node_count};
    const struct fault_ops *lacking = NULL;
    struct provider opened;
    const struct fault_world world = {
        .provider = &opened, .cluster = &cluster, .system = system};

    for (size_t i = 0; i < p->entry_count; i++)
        if ((p->entries[i].ops->nodes & NODE_CLOCK) != 0 &&
            json_object_get(p->entries[i].params, FAULT_SERVICE) == NULL &&
            (provider->traits & NODE_KERNEL) == 0)
            return plan_check_local_clock(system, err);
    if ((provider->traits & NODE_MACHINE) == 0 ||
        provider_open(&opened, provider, clock_monotonic(), settings,
                      &(struct error){0}) < 0)
        return 0;
    for (size_t i = 0; i < p->entry_count && lacking == NULL; i++) {
        const struct fault_ops *ops = p->entries[i].ops;

        if ((ops->nodes & (NODE_MACHINE | NODE_LOSES)) != 0 &&
            !fault_available(ops, &world))
            lacking = ops;
    }
    provider_close(&opened);
    if (lacking == NULL)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "provider '%s' cannot inject '%s' into these machines",
                     provider->name, lacking->name);
}
