/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal kubevirt capture': machines that run already, for runs. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "harness/cli/commands.h"
#include "kubevirt/capture.h"

/* Each value is JSON, which is YAML. */
static void
kubevirt_print(const json_t *layout)
{
    const char *key;
    json_t *value, *machine;
    size_t i;

    printf("# Machines that were there before: runs use them and leave them as "
           "they were.\n# ORDEAL_KUBEVIRT=THIS-FILE ordeal run SCENARIO "
           "--provider kubevirt\n");
    json_object_foreach ((json_t *)layout, key, value) {
        CLEANUP_FREE char *text =
            json_is_array(value) ? NULL : json_dumps(value, JSON_ENCODE_ANY);

        printf("%s:%s%s\n", key, text == NULL ? "" : " ",
               text == NULL ? "" : text);
        json_array_foreach (value, i, machine) {
            CLEANUP_FREE char *one = json_dumps(machine, 0);

            printf("- %s\n", one);
        }
    }
}

static int
kubevirt_main(const struct command *self, int argc, char **argv)
{
    struct capture c = {.user = "root"};
    const struct option_spec specs[] = {
        {"namespace", 'n', OPTION_STRING, &c.name_space, "NAME",
         "where they are (default: the context's)"},
        {"context", 0, OPTION_STRING, &c.context, "NAME",
         "of the kubeconfig (default: its current one)"},
        {"selector", 'l', OPTION_STRING, &c.selector, "LABEL=VALUE",
         "of their instances (default: all of the namespace)"},
        {"user", 'u', OPTION_STRING, &c.user, "NAME",
         "who logs in, and is root or may 'sudo' (default: root)"},
        {"key", 'i', OPTION_STRING, &c.key, "FILE", "that user's private key"},
    };
    json_auto_t *layout = NULL;
    struct error err = {0};
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count == 0 || strcmp(argv[0], "capture") != 0)
        return usage_error(self, "what? 'capture'");
    if (c.key == NULL)
        return usage_error(
            self, "--key is missing: the private key that the machines accept");
    if (count > 1 && c.selector != NULL)
        return usage_error(self, "names or --selector, not both");
    c.names = argv + 1;
    c.name_count = (size_t)count - 1;
    if (capture_machines(&c, &layout, &err) < 0)
        return command_failed(self, &err);
    kubevirt_print(layout);
    return 0;
}

const struct command command_kubevirt = {
    .name = "kubevirt",
    .synopsis = "capture [MACHINE...] --key FILE [options]",
    .summary = "describe existing KubeVirt VMs, to use them as nodes",
    .details = "Logs in to each and prints what '--provider kubevirt' needs to "
               "use them\n(docs/reference/KUBEVIRT.md). Nothing is changed.",
    .run = kubevirt_main,
};
