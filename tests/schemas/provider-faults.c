/* SPDX-License-Identifier: Apache-2.0 */
/*
 * provider-faults PROVIDER: prints as JSON what plans accept there, on a host
 * that lacks nothing: for each fault "all", "clients" (only on their links) or
 * "none". Prints null if this build cannot ask the provider's machines.
 */
#include "config.h"

#include <err.h>

#include "nemesis/plan/plan-machines.h"

static const char *
support(const struct fault_ops *ops, const struct system *system,
        const struct provider_ops *provider)
{
    json_auto_t *between_nodes = json_pack("{s:s}", "links", "nodes");
    struct plan_entry entry = {.ops = ops};
    const struct plan plan = {
        .entries = &entry, .entry_count = 1, .node_count = 3};
    struct error why = {0};

    if (fault_check_provider(ops, NULL, provider, &why) < 0 ||
        plan_check_machines(&plan, system, provider, NULL, &why) < 0)
        return "none";
    return fault_check_provider(ops, between_nodes, provider, &why) < 0
               ? "clients"
               : "all";
}

int
main(int argc, char **argv)
{
    json_auto_t *faults = json_object();
    struct error why = {0};
    struct system *system = system_new("replica", NULL, &why);
    struct provider_ops provider;

    if (argc != 2 || provider_find(argv[1]) == NULL || system == NULL)
        errx(1, "usage: provider-faults PROVIDER");
    provider = *provider_find(argv[1]);
    provider.check_trait = NULL;
    for (const struct fault_ops *const *f = fault_all(); *f != NULL; f++)
        json_object_set_new(faults, (*f)->name,
                            json_string(support(*f, system, &provider)));
    system_free(system);
    if ((provider.traits & NODE_MACHINE) != 0 && provider.machine == NULL)
        return puts("null") < 0;
    return json_dumpf(faults, stdout, 0) < 0;
}
