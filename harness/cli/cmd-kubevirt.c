/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal kubevirt jobs|fetch|capture'. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "harness/cli/commands.h"
#include "harness/cli/import.h"
#include "harness/cli/kubevirt/jobs.h"
#include "harness/cli/target-options.h"
#include "harness/suites/jobs/lanes-auto.h"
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
kubevirt_capture(const struct command *self, struct capture *c, char **names,
                 int count)
{
    json_auto_t *layout = NULL;
    struct error err = {0};

    if (c->key == NULL)
        return usage_error(
            self, "--key is missing: the private key that the machines accept");
    if (count > 0 && c->selector != NULL)
        return usage_error(self, "names or --selector, not both");
    c->names = names;
    c->name_count = (size_t)count;
    if (capture_machines(c, &layout, &err) < 0)
        return command_failed(self, &err);
    kubevirt_print(layout);
    return 0;
}

static int
kubevirt_jobs(const struct command *self, struct jobs_options *o, char **words,
              int count)
{
    CLEANUP_FREE char *imported = NULL;
    struct error err = {0};

    if (count != 2)
        return usage_error(self, "jobs: give a system and a repository, as in "
                                 "'./kv registry.example/lab/kv'");
    if (strchr(words[1], '/') == NULL ||
        strpbrk(strchr(words[1], '/'), ":@") != NULL)
        return usage_error(self,
                           "'%s' is not HOST[:PORT]/NAME; the images get their "
                           "own tags",
                           words[1]);
    if (o->lanes < 1 || o->lanes > LANES_MAX)
        return usage_error(self, "--lanes: from 1 to %d", LANES_MAX);
    if (o->budget_ns >= 0 && o->budget_ns < NS_PER_S)
        return usage_error(self, "--budget: at least 1s");
    if (import_is_foreign(words[0]) &&
        (imported = import_for_run(words[0], NULL, &err)) == NULL)
        return command_failed(self, &err);
    o->system = imported ?: target_system_path(words[0]);
    o->reference = words[1];
    return jobs_print(o, &err) < 0 ? command_failed(self, &err) : 0;
}

/* Returns an option that only another verb takes, or NULL. */
static const char *
kubevirt_find_stray(const char *verb, const struct capture *c,
                    const struct jobs_options *o)
{
    const struct {
        const char *verb, *option;
        bool given;
    } all[] = {{"jobs", "--release", o->release},
               {"jobs", "--budget", o->budget_ns >= 0},
               {"jobs", "--lanes", o->lanes != 1},
               {"jobs", "--plain-http", o->plain_http},
               {"fetch", "--output", o->output != NULL},
               {"capture", "--selector", c->selector != NULL},
               {"capture", "--user", strcmp(c->user, "root") != 0},
               {"capture", "--key", c->key != NULL}};

    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        if (all[i].given && strcmp(all[i].verb, verb) != 0)
            return all[i].option;
    return NULL;
}

static int
kubevirt_main(const struct command *self, int argc, char **argv)
{
    struct capture c = {.user = "root"};
    struct jobs_options o = {.lanes = 1, .budget_ns = -1};
    const struct option_spec specs[] = {
        {"namespace", 'n', OPTION_STRING, &c.name_space, "NAME",
         "of the jobs or the VMs (default: the context's)"},
        {"context", 0, OPTION_STRING, &c.context, "NAME",
         "of the kubeconfig (default: its current one)"},
        {"release", 0, OPTION_FLAG, &o.release, NULL,
         "jobs: a Job for release-gate, instead of a CronJob for nightly"},
        {"budget", 0, OPTION_DURATION, &o.budget_ns, "DURATION",
         "jobs: the gate's budget (default: 6h, or 24h with --release)"},
        {"lanes", 0, OPTION_UINT, &o.lanes, "NUMBER",
         "jobs: rows at the same time, each with its own VMs (default: 1)"},
        {"plain-http", 0, OPTION_FLAG, &o.plain_http, NULL,
         "jobs: the registry has no TLS"},
        {"output", 'o', OPTION_STRING, &o.output, "DIR",
         "fetch: where results go (default: runs, or $ORDEAL_OUTPUT)"},
        {"selector", 'l', OPTION_STRING, &c.selector, "LABEL=VALUE",
         "capture: of the instances (default: all of the namespace)"},
        {"user", 'u', OPTION_STRING, &c.user, "NAME",
         "capture: who logs in, and is root or may 'sudo' (default: root)"},
        {"key", 'i', OPTION_STRING, &c.key, "FILE",
         "capture: that user's private key"},
    };
    struct error err = {0};
    const char *stray;
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    o.name_space = c.name_space;
    o.context = c.context;
    if (count == 0 ||
        (strcmp(argv[0], "jobs") != 0 && strcmp(argv[0], "fetch") != 0 &&
         strcmp(argv[0], "capture") != 0))
        return usage_error(self,
                           "say what to do: 'jobs', 'fetch' or 'capture'");
    if ((stray = kubevirt_find_stray(argv[0], &c, &o)) != NULL)
        return usage_error(self, "'%s' does not take %s", argv[0], stray);
    if (strcmp(argv[0], "capture") == 0)
        return kubevirt_capture(self, &c, argv + 1, count - 1);
    if (strcmp(argv[0], "jobs") == 0)
        return kubevirt_jobs(self, &o, argv + 1, count - 1);
    if (count > 1)
        return usage_error(self, "fetch: --output names the directory");
    return jobs_fetch(&o, &err) < 0 ? command_failed(self, &err) : 0;
}

const struct command command_kubevirt = {
    .name = "kubevirt",
    .synopsis =
        "jobs SYSTEM REGISTRY/NAME [options]\n"
        "       ordeal kubevirt fetch [options]\n"
        "       ordeal kubevirt capture [MACHINE...] --key FILE [options]",
    .summary = "run gates inside a Kubernetes cluster, or use its VMs as nodes",
    .details = "'jobs' pushes the guest, and an image with Ordeal and the "
               "system. It prints the\n"
               "manifests of a nightly gate, for 'kubectl apply'.\n"
               "'fetch' copies the jobs' reports, bundles and findings.\n"
               "Both read the settings in $ORDEAL_KUBEVIRT "
               "(docs/MACHINES.md).\n"
               "'capture' logs in to existing VMs, and prints such settings. "
               "It changes nothing.",
    .run = kubevirt_main,
};
