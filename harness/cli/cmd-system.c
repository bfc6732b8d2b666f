/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal system': a system of the user's own (docs/CLIENTS.md).  'new' writes
 * one that runs, and 'import' one from compose files; 'test' tries one without
 * faults, step by step, and says in words what is missing.
 */
#include "config.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/signals.h"
#include "base/yaml.h"
#include "harness/cli/commands.h"
#include "harness/cli/import.h"
#include "harness/cli/target-options.h"
#include "harness/deployment/deployment.h"
#include "harness/run/parts.h"
#include "harness/run/system-test.h"
#include "systems/program/containers.h"

#define SYSTEM_FILE_BYTES_MAX (1u << 20)
#define SYSTEM_BUILD_NS (300 * NS_PER_S)
#define SYSTEM_EXAMPLES "systems/example"

/* ---- new ---- */

/* Copies a file that ships into 'dir'. A line "KEY: example" gets 'value'. */
static int
system_copy(const char *dir, const char *folder, const char *file,
            const char *value, struct error *err)
{
    static const char mark[] = ": example\n";
    CLEANUP_FREE char *relative = xasprintf("%s/%s", folder, file);
    CLEANUP_FREE char *from = paths_data(relative);
    CLEANUP_FREE char *to = xasprintf("%s%s", dir, strrchr(relative, '/'));
    CLEANUP_FREE char *text = file_read(from, SYSTEM_FILE_BYTES_MAX, NULL, err);
    CLEANUP_FREE char *copy = NULL;
    const char *at = text == NULL ? NULL : strstr(text, mark);

    if (text == NULL)
        return -1;
    copy = at == NULL ? xstrdup(text)
                      : xasprintf("%.*s: %s\n%s", (int)(at - text), text, value,
                                  at + strlen(mark));
    return file_write_atomic(to, copy, strlen(copy),
                             strncmp(copy, "#!", 2) == 0 ? 0755 : 0644, err);
}

/* Returns the entry of examples.yaml that an option chooses. */
static json_t *
system_choose(json_t *map, const char *option, const char *word,
              struct error *err)
{
    CLEANUP(buf_release) struct buf words = {.max = ERROR_TEXT_MAX};
    const char *key;
    json_t *entry;

    json_object_foreach (map, key, entry) {
        if (strcmp(key, word) == 0)
            return entry;
        buf_printf(&words, "%s%s", words.len == 0 ? "" : ", ", key);
    }
    if (map != NULL)
        error_set(err, ERROR_CONFIG, "%s: no '%s'; there are: %s", option, word,
                  buf_text(&words));
    return NULL;
}

/* 'dir' has a '/', as the name of a system on the command line must. */
static int
system_fill(const char *dir, json_t *files, struct error *err)
{
    CLEANUP_FREE char *schemas = xasprintf("%s/.schemas", dir);
    CLEANUP_FREE char *build = xasprintf("%s/build.sh", dir);
    json_auto_t *path = json_string(dir);
    CLEANUP_FREE char *quoted = json_dumps(path, JSON_ENCODE_ANY);
    const char *name = strrchr(dir, '/') + 1, *file;
    json_t *about;

    if (mkdir(dir, 0777) < 0 || mkdir(schemas, 0777) < 0)
        return error_errno(err, ERROR_CONFIG, errno, "%s", dir);
    if (system_copy(schemas, "docs/schemas", "system.json", "", err) < 0 ||
        system_copy(schemas, "docs/schemas", "scenario.json", "", err) < 0)
        return -1;
    json_object_foreach (files, file, about)
        if (system_copy(dir, SYSTEM_EXAMPLES, file,
                        strstr(file, "system.yaml") ? name : quoted, err) < 0)
            return -1;
    return path_exists(build) ? process_must((const char *[]){build, NULL},
                                             SYSTEM_BUILD_NS, err)
                              : 0;
}

static int
system_create(const struct command *self, const char *path, const char *example,
              const char *language)
{
    struct error err = {0};
    CLEANUP_FREE char *option = xasprintf("--lang of %s", example);
    CLEANUP_FREE char *given = xstrdup(path), *dir = NULL;
    json_auto_t *all = yaml_load_data(SYSTEM_EXAMPLES "/examples.yaml", &err);
    json_t *files = system_choose(all, "--example", example, &err), *about;
    const char *name, *file;

    if ((files = system_choose(files, option, language, &err)) == NULL)
        return command_failed(self, &err);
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
    if (system_fill(dir, files, &err) < 0)
        return command_failed(self, &err);
    printf("%s is a system that runs; now make it yours:\n", given);
    json_object_foreach (files, file, about)
        printf("  %-13s %s\n",
               strchr(file, '/') == NULL ? file : strchr(file, '/') + 1,
               json_string_value(about));
    printf("Try it:    ordeal system test %s\nBreak it:  ordeal run %s\n", dir,
           dir);
    return 0;
}

/* ---- import and pull ---- */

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
        system_copy(dir, SYSTEM_EXAMPLES, "client.py", "", err) < 0)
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

    if (first == NULL)
        first = xstrdup(o->files[0]);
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
system_try(const struct command *self, const char *dir, const char *provider,
           uint64_t node_count, const char *connect)
{
    /* One that ships has a name alone. */
    struct error err = {0};
    CLEANUP_FREE char *path =
        import_is_compose(dir) ? import_for_run(dir, connect, &err)
        : strchr(dir, '/') == NULL && path_exists(dir) ? xasprintf("./%s", dir)
                                                       : xstrdup(dir);
    int status = path == NULL
                     ? -1
                     : system_test(path, provider, (unsigned)node_count, &err);

    return status < 0 ? command_failed(self, &err) : status;
}

static int
system_main(const struct command *self, int argc, char **argv)
{
    const char *provider = deployment_provider_wanted();
    const char *example = "kv", *language = "python";
    char systems[] = "systems";
    uint64_t node_count = 0;
    struct compose_options compose = {0};
    struct option_list profiles = {0};
    const struct option_spec specs[] = {
        {"example", 0, OPTION_STRING, &example, "NAME",
         "what 'new' writes: kv (default), a sharded store; raft, a replicated "
         "one; payments, which has roles and its own workload; or booking, an "
         "HTTP service on PostgreSQL"},
        {"lang", 0, OPTION_STRING, &language, "NAME",
         "the language of kv: python (default), go, rust or java"},
        {"nodes", 0, OPTION_UINT, &node_count, "N",
         "how many nodes 'test' makes (default: 3, or what the system says)"},
        {"provider", 0, OPTION_STRING, &provider, "NAME",
         "the provider for 'test' (default: local)"},
        {"output", 'o', OPTION_STRING, &compose.output, "DIR",
         "where 'import' writes (default: beside the compose file)"},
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
    if (node_count > NODE_COUNT_MAX)
        return usage_error(self, "--nodes: at most %d", NODE_COUNT_MAX);
    if (count == 2 && strcmp(argv[0], "new") == 0)
        return system_create(self, argv[1], example, language);
    if (count == 2 && strcmp(argv[0], "test") == 0)
        return target_refuse_guest(self, provider)
                   ?: system_try(self, argv[1],
                                 provider == NULL ? "local" : provider,
                                 node_count, compose.connect);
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
    return usage_error(
        self, "'new NAME', 'import FILE', 'pull DIR', 'test DIR' or 'list'");
}

const struct command command_system = {
    .name = "system",
    .synopsis = "new NAME | import FILE... | pull DIR | test DIR | list",
    .summary =
        "create a system of your own from a template, or test what you have",
    .details =
        "'new' makes the directory NAME with a small key-value server "
        "and its client,\nfor you to change.  'test' installs and "
        "starts what DIR describes, asks each\nnode all that workloads "
        "ask, kills one and starts it, and says what is missing.\n"
        "'import' writes a system.yaml for compose files, and names each "
        "key that it\ndrops or refuses.  'pull' gets the current "
        "versions of a system's images.",
    .run = system_main,
};
