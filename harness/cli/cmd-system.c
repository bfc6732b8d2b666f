/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal system': a system of the user's own (docs/CLIENTS.md).
 * 'new' writes one that runs, and 'import' one from compose files; 'test' tries
 * one without faults, step by step, and says in words what is missing.
 */
#include "config.h"

#include <libgen.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/signals.h"
#include "base/suggest.h"
#include "harness/cli/commands.h"
#include "harness/cli/help.h"
#include "harness/cli/import.h"
#include "harness/cli/target-options.h"
#include "harness/run/key-advice.h"
#include "harness/run/parts.h"
#include "harness/run/starter.h"
#include "harness/run/system-test.h"
#include "nodes/accelerator.h"
#include "systems/program/containers.h"

/* Returns the system in the directory, with its description checked. */
static struct system *
system_load(const char *dir, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s%s", dir[0] == '/' ? "" : "./", dir);
    json_auto_t *root = json_pack("{s:s, s:s}", "id", "x", "workload", "x");
    struct scenario *probe = scenario_from_json(NULL, root, err);
    struct system *system = NULL;

    if (probe != NULL && scenario_use_system(probe, path, err) == 0)
        system = parts_system(probe, err);
    scenario_free(probe);
    return system;
}

/* ---- new ---- */

struct system_origin {
    const char *example, *language, *protocol, *from;
};

static json_t *
system_choose_starter(const struct system_origin *o, struct error *err)
{
    if ((o->example != NULL || o->language != NULL) + (o->protocol != NULL) +
            (o->from != NULL) >
        1) {
        error_set(
            err, ERROR_CONFIG,
            "give one of --protocol, --from, and --example with its --lang");
        return NULL;
    }
    if (o->protocol != NULL)
        return starter_of_protocol(o->protocol, err);
    if (o->from != NULL)
        return starter_of_system(o->from, err);
    return starter_of_example(o->example ?: "kv", o->language ?: "python", err);
}

/* Without a path, the system is named after its origin. */
static int
system_create(const struct command *self, const char *path,
              const struct system_origin *o)
{
    struct error err = {0};
    const char *origin = o->protocol ?: (o->from ?: o->example);
    CLEANUP_FREE char *given = xstrdup_or_null(path ?: origin);
    CLEANUP_FREE char *dir = NULL, *description = NULL;
    json_auto_t *files = system_choose_starter(o, &err);
    CLEANUP(system_free_p) struct system *system = NULL;
    const char *name, *file;
    json_t *about;

    if (files == NULL)
        return command_failed(self, &err);
    if (given == NULL)
        return usage_error(self, "give it a name: 'ordeal system new NAME'");
    while (strlen(given) > 1 && given[strlen(given) - 1] == '/')
        given[strlen(given) - 1] = '\0';
    dir = xasprintf("%s%s", strchr(given, '/') == NULL ? "./" : "", given);
    name = strrchr(dir, '/') + 1;
    if (name[0] == '\0' || strlen(name) > 32 ||
        strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != strlen(name))
        return usage_error(self,
                           "'%s': a name has at most 32 small letters, "
                           "digits and -",
                           name);
    if (starter_write(files, dir, &err) < 0)
        return command_failed(self, &err);
    description = xasprintf("%s/system.yaml", dir);
    if (!path_exists(description)) {
        printf("%s has no system.yaml yet; the tutorial writes one ('ordeal "
               "help tutorial').\n",
               given);
        return 0;
    }
    printf("%s is a system that runs%s; now make it yours:\n", given,
           o->protocol != NULL || o->from != NULL
               ? " where its server is installed"
               : "");
    json_object_foreach (files, file, about)
        printf("  %-13s %s\n", starter_file_name(files, file),
               json_string_value(about));
    /* 'system test' says why it does not load, as without its server. */
    if ((system = system_load(dir, &err)) != NULL)
        key_advice_print(system, stdout);
    printf("Try it:    ordeal system test %s\nBreak it:  ordeal run %s\n", dir,
           dir);
    return 0;
}

/* ---- import and pull ---- */

static int
system_write_import(const char *dir, const struct compose_result *r,
                    struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/system.yaml", dir);
    CLEANUP_FREE char *client = xasprintf("%s/client.py", dir);

    if (path_exists(path))
        return error_set(err, ERROR_CONFIG,
                         "'%s' exists; remove it, or name another directory "
                         "with --output",
                         path);
    if (r->question != NULL && !path_exists(client) &&
        starter_copy("systems/example/client.py", dir, err) < 0)
        return -1;
    return import_save(dir, r, err);
}

static int
system_import(const struct command *self, struct compose_options *o)
{
    CLEANUP(compose_result_release) struct compose_result r = {0};
    CLEANUP(system_free_p) struct system *system = NULL;
    CLEANUP_FREE char *first = compose_find(o->files[0]);
    struct error err = {0};

    if (first == NULL) {
        first = xasprintf("%s/.", o->files[0]);
        if (!path_exists(first)) /* it is no directory */
            first[strlen(o->files[0])] = '\0';
    }
    if (o->output == NULL)
        o->output = dirname(first);
    if (o->output[0] == '\0' || dir_make(o->output, 0777, &err) == 0)
        compose_import(o, &r, &err);
    if (err.kind != ERROR_NONE || system_write_import(o->output, &r, &err) < 0)
        return command_failed(self, &err);
    printf("%sWrote %s/system.yaml.\n", buf_text(&r.notes), o->output);
    if (r.question != NULL)
        printf("It is not complete: %s\nOr make client.py send your system's "
               "requests (docs/CLIENTS.md).\n",
               r.question);
    fflush(stdout);
    if (r.refused_count > 0)
        error_set(&err, ERROR_CONFIG,
                  "the system may not work without what was refused");
    else if ((system = system_load(o->output, &err)) == NULL)
        error_wrap(&err, "edit the result before it can run");
    if (system == NULL)
        return command_failed(self, &err);
    printf("Next:\n  ordeal system test %s\n", o->output);
    return 0;
}

static int
system_pull(const struct command *self, const char *dir)
{
    struct error err = {0};
    CLEANUP(system_free_p) struct system *system = system_load(dir, &err);
    unsigned mib;

    signals_catch();
    return system == NULL ||
                   containers_fetch(system, true, signals_came, &mib, &err) < 0
               ? command_failed(self, &err)
               : 0;
}

/* ---- test ---- */

static int
system_try(const struct command *self, const char *dir, struct target target,
           const char *connect)
{
    /* One that ships has a name alone. */
    struct error err = {0};
    CLEANUP_FREE char *path =
        import_is_foreign(dir) ? import_for_run(dir, connect, &err)
        : strchr(dir, '/') == NULL && path_exists(dir) ? xasprintf("./%s", dir)
                                                       : xstrdup(dir);
    int status;

    target.system = path;
    target.provider = target.provider ?: TARGET_LOCAL;
    status = path == NULL ? -1 : system_test(&target, &err);
    return status < 0 ? command_failed(self, &err) : status;
}

static int
system_refuse(const struct command *self, const char *verb)
{
    struct suggestion s = {.word = verb, .guesses = "system"};
    json_t *verbs =
        json_pack("[s, s, s, s, s]", "new", "import", "pull", "test", "list");
    bool known = json_array_has(verbs, verb);

    suggest_consider_all(&s, verbs);
    if (s.text[0] == '\0' && verb[0] != '\0')
        help_suggest(&s, verb);
    return usage_error(
        self, "'new NAME', 'import FILE', 'pull DIR', 'test DIR' or 'list'%s",
        known ? "" : s.text);
}

static int
system_main(const struct command *self, int argc, char **argv)
{
    struct target target = target_default();
    struct system_origin origin = {0};
    char systems[] = "systems";
    struct compose_options compose = {0};
    struct option_list profiles = {0}, knobs = {0};
    bool require_kvm = false;
    const struct option_spec specs[] = {
        {"protocol", 0, OPTION_STRING, &origin.protocol, "NAME",
         "'new' describes a server of this protocol ('ordeal list protocols')"},
        {"from", 0, OPTION_STRING, &origin.from, "SYSTEM",
         "'new' copies this system ('ordeal list systems')"},
        {"example", 0, OPTION_STRING, &origin.example, "NAME",
         "'new' writes this example ('ordeal list examples'; default: kv)"},
        {"lang", 0, OPTION_STRING, &origin.language, "NAME",
         "the language of kv: python (default), go, rust or java"},
        {"nodes", 0, OPTION_UINT, &target.node_count, "N",
         "how many nodes 'test' makes (default: 3, or what the system says)"},
        {"provider", 0, OPTION_STRING, &target.provider, "NAME",
         "the provider for 'test' (default: local)"},
        {"require-kvm", 0, OPTION_FLAG, &require_kvm, NULL,
         ACCELERATOR_REQUIRE_HELP},
        {"knob", 0, OPTION_LIST, &knobs, "NAME=VALUE", TARGET_KNOB_HELP},
        {"output", 'o', OPTION_STRING, &compose.output, "DIR",
         "where 'import' writes (default: beside its input)"},
        {"connect", 0, OPTION_STRING, &compose.connect, "URL",
         IMPORT_CONNECT_HELP},
        {"profile", 0, OPTION_LIST, &profiles, "NAME",
         "'import' also takes the services of this profile; repeatable"},
        {"env-file", 0, OPTION_STRING, &compose.env_file, "FILE",
         "the variables for 'import' (default: .env beside the compose file)"},
    };
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (require_kvm)
        accelerator_require_kvm();
    if (target.node_count > NODE_COUNT_MAX)
        return usage_error(self, "--nodes: at most %d", NODE_COUNT_MAX);
    if ((exit_status = target_parse_knobs(self, &knobs, &target)) != 0)
        return exit_status;
    if (count == 2 && strcmp(argv[0], "test") == 0)
        return target_refuse_guest(self, target.provider)
                   ?: system_try(self, argv[1], target, compose.connect);
    if (knobs.count > 0)
        return usage_error(self, "--knob goes with 'test DIR'");
    if ((count == 1 || count == 2) && strcmp(argv[0], "new") == 0)
        return system_create(self, count == 2 ? argv[1] : NULL, &origin);
    if (origin.protocol != NULL && count > 0 && strcmp(argv[0], "import") == 0)
        return usage_error(self, "'import' takes --connect PROTOCOL://SERVICE");
    if (count >= 2 && strcmp(argv[0], "import") == 0) {
        argv[count] = NULL;
        compose.files = (const char *const *)argv + 1;
        compose.profiles = profiles.items;
        return system_import(self, &compose);
    }
    if (count == 2 && strcmp(argv[0], "pull") == 0)
        return system_pull(self, argv[1]);
    if (count == 1 && strcmp(argv[0], "list") == 0)
        return command_list.run(&command_list, 2,
                                (char *[]){argv[0], systems, NULL});
    return system_refuse(self, count == 0 ? "" : argv[0]);
}

const struct command command_system = {
    .name = "system",
    .synopsis = "new NAME | import FILE... | pull DIR | test DIR | list",
    .summary =
        "create a system of your own from a template, or test what you have",
    .details =
        "'new' makes the directory NAME from a protocol, a system that ships "
        "or an example,\n"
        "for you to change.  'test' installs and "
        "starts what DIR describes, asks each\nnode all that workloads "
        "ask, kills one and starts it, and says what is missing.\n"
        "'import' writes a system.yaml for compose files or rendered "
        "Kubernetes manifests,\nand names each "
        "key that it drops or refuses.  'pull' gets the current\n"
        "versions of a system's images.",
    .run = system_main,
};
