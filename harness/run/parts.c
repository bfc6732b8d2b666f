/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "harness/base/arena.h"
#include "harness/base/buf.h"
#include "harness/base/file.h"
#include "harness/provider/provider.h"
#include "harness/run/parts.h"
#include "harness/trial/model.h"
#include "systems/system.h"
#include "workloads/workload.h"

/* Its parameters are known by making one. */
static int
parts_check_workload(const struct scenario *s, const struct workload_ops *ops,
                     struct error *err)
{
    struct workload *workload =
        ops->new_(s->workload_params, 0, (unsigned)s->client_count, err);
    int result;

    if (workload == NULL)
        return error_wrap(err, "workload");
    result = trial_check_level("level", workload->level, err);
    ops->free(workload);
    return result;
}

static int
parts_check_provider(const struct scenario *s, const struct provider_ops *ops,
                     struct error *err)
{
    struct provider provider;

    if (provider_open(&provider, ops, clock_monotonic(), s->provider_params,
                      err) < 0)
        return -1;
    provider_close(&provider);
    return 0;
}

static int
parts_check_nodes(const struct scenario *s, const struct system *system,
                  struct error *err)
{
    CLEANUP(buf_release) struct buf counts = {.max = 256};

    if (system->node_counts == 0 || system->node_counts >> s->node_count & 1)
        return 0;
    for (unsigned i = 1; i <= NODE_COUNT_MAX; i++)
        if (system->node_counts >> i & 1)
            buf_printf(&counts, "%s%u", counts.len == 0 ? "" : " or ", i);
    return error_set(err, ERROR_CONFIG,
                     "system '%s' runs on %s nodes, not on %u", s->system,
                     buf_text(&counts), (unsigned)s->node_count);
}

int
parts_check(const struct scenario *s, struct error *err)
{
    const struct provider_ops *provider = provider_need(s->provider, err);
    CLEANUP(system_free_p) struct system *system = NULL;
    const struct system *builtin = system_find(s->system);
    const struct workload_ops *workload = workload_find(s->workload);

    if (provider == NULL || parts_check_provider(s, provider, err) < 0)
        return -1;
    system = system_new(s->system, s->system_params, err);
    if (system == NULL)
        return -1;
    if (builtin != NULL && builtin->ops != system->ops)
        return error_set(err, ERROR_CONFIG,
                         "'%s' is a system of Ordeal's own: yours needs "
                         "another name",
                         s->system);
    if (workload == NULL)
        return error_set(err, ERROR_CONFIG, "no workload '%s'", s->workload);
    if (!system_serves(system, workload->capability))
        return error_set(err, ERROR_CONFIG,
                         "system '%s' has no capability '%s', which workload "
                         "'%s' needs",
                         s->system, workload->capability, s->workload);
    if (parts_check_nodes(s, system, err) < 0 ||
        system_check(system, err) < 0 ||
        trial_check_level("isolation", system->promises.isolation, err) < 0)
        return -1;
    return parts_check_workload(s, workload, err);
}
