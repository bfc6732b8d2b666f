/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "deployment/deployment.h"
#include "harness/cli/commands.h"
#include "harness/cli/import.h"
#include "harness/cli/target-options.h"
#include "harness/run/parts.h"
#include "nodes/accelerator.h"
#include "systems/knobs.h"

struct target
target_default(void)
{
    return (struct target){.provider = deployment_provider_wanted()};
}

const char *
target_system_path(const char *name)
{
    static char path[PATH_MAX];
    CLEANUP_FREE char *file = xasprintf("%s/system.yaml", name);

    if (scenario_is_file(name) || parts_has_system(name) || !path_exists(file))
        return name;
    snprintf(path, sizeof(path), "./%s", name);
    return path;
}

int
target_refuse_guest(const struct command *command, const char *provider)
{
    return provider == NULL || !provider_needs_guest(provider_find(provider))
               ? 0
               : usage_error(
                     command,
                     "only 'ordeal run' takes the provider deterministic; use "
                     "local nodes, and then 'ordeal pin'");
}

/* Replaces a compose file or manifests, as --system or as an operand, by the
 * import. */
static int
target_import(const struct command *command, struct target *target,
              const char *connect, char **argv, int count)
{
    static char imported[PATH_MAX];
    const char **word = NULL;
    CLEANUP_FREE char *dir = NULL;
    struct error err = {0};

    if (target->system != NULL && import_is_foreign(target->system))
        word = &target->system;
    for (int i = 0; i < count; i++) {
        /* After the system, "ci" is a suite, whatever ./ci holds. */
        if (((i > 0 || target->system != NULL) &&
             strpbrk(argv[i], "./") == NULL) ||
            strcmp(argv[i], "-") == 0 || !import_is_foreign(argv[i]))
            continue;
        if (word != NULL)
            return usage_error(
                command,
                "give one compose file or manifest, or their directory; "
                "'ordeal system import' merges several");
        word = (const char **)&argv[i];
    }
    if (word == NULL)
        return connect == NULL
                   ? 0
                   : usage_error(command,
                                 "--connect needs a compose file or manifests");
    dir = import_for_run(*word, connect, &err);
    if (dir == NULL)
        return command_failed(command, &err);
    snprintf(imported, sizeof(imported), "%s", dir);
    *word = imported;
    return 0;
}

int
target_parse_knobs(const struct command *command,
                   const struct option_list *given, struct target *target)
{
    static json_t *chosen;
    struct error err = {0};

    json_decref(chosen);
    target->knobs = chosen = given->count == 0 ? NULL : json_object();
    for (unsigned i = 0; i < given->count; i++)
        if (knobs_add_choice(chosen, given->items[i], &err) < 0)
            return usage_error(command, "--knob: %s", err.text);
    return 0;
}

int
target_check_resume(const struct command *command, const struct target *target,
                    const char *resume)
{
    return resume == NULL || target->knobs == NULL
               ? 0
               : usage_error(command, "--resume keeps the knobs of the first "
                                      "start: leave out --knob");
}

enum options_outcome
target_options_parse(const struct command *command,
                     const struct option_spec *specs, unsigned spec_count,
                     struct target *target, int argc, char **argv,
                     int *ret_count, int *ret_exit_status)
{
    const char *connect = NULL;
    struct option_list knobs = {0};
    bool require_kvm = false;
    const struct option_spec shared[] = {
        {"system", 0, OPTION_STRING, &target->system, "NAME|FILE",
         "the system under test: one that ships, or the path of yours"},
        {"provider", 0, OPTION_STRING, &target->provider, "NAME",
         "the provider of the nodes; local: processes of this host; also "
         "$ORDEAL_PROVIDER"},
        {"nodes", 'n', OPTION_UINT, &target->node_count, "NUMBER",
         "cluster size (default: 3, or what scenario or system require)"},
        {"knob", 0, OPTION_LIST, &knobs, "NAME=VALUE", TARGET_KNOB_HELP},
        {"uri", 0, OPTION_STRING, &target->uri, "URI", PROVIDER_URI_HELP},
        {"require-kvm", 0, OPTION_FLAG, &require_kvm, NULL,
         ACCELERATOR_REQUIRE_HELP},
        {"connect", 0, OPTION_STRING, &connect, "URL", IMPORT_CONNECT_HELP},
    };
    unsigned count = ARRAY_LEN(shared) + spec_count;
    CLEANUP_FREE struct option_spec *all = xcalloc(count, sizeof(*all));
    enum options_outcome outcome;

    memcpy(all, shared, sizeof(shared));
    memcpy(all + ARRAY_LEN(shared), specs, spec_count * sizeof(*specs));
    outcome = options_parse(command, all, count, false, argc, argv, ret_count,
                            ret_exit_status);
    if (target->system != NULL)
        target->system = target_system_path(target->system);
    if (outcome != OPTIONS_OK)
        return outcome;
    if (require_kvm)
        accelerator_require_kvm();
    if (command != &command_run && command != &command_plan &&
        (*ret_exit_status = target_refuse_guest(command, target->provider)) !=
            0)
        return OPTIONS_BAD;
    *ret_exit_status =
        target->node_count > NODE_COUNT_MAX
            ? usage_error(command, "--nodes: at most %d", NODE_COUNT_MAX)
            : target_parse_knobs(command, &knobs, target);
    if (*ret_exit_status == 0)
        *ret_exit_status =
            target_import(command, target, connect, argv, *ret_count);
    return *ret_exit_status == 0 ? OPTIONS_OK : OPTIONS_BAD;
}
