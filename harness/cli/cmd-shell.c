/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal shell' becomes shell.py, which uses --complete and --state.
 * 'ordeal save' keeps what was typed. */
#include "config.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/output.h"
#include "base/paths.h"
#include "base/print.h"
#include "base/program/python.h"
#include "base/self.h"
#include "base/text/quote.h"
#include "base/yaml.h"
#include "deployment/clusters.h"
#include "deployment/control.h"
#include "harness/cli/commands.h"
#include "harness/cli/complete.h"
#include "harness/run/session/saved.h"
#include "harness/scenario/scenario.h"
#include "harness/scenario/steps.h"

/* The last word is the one that is begun. */
static int
shell_tell_completions(int count, char **words)
{
    json_auto_t *found = complete(words, count == 0 ? 0 : count - 1,
                                  count == 0 ? "" : words[count - 1]);
    json_t *word;
    size_t i;

    json_array_foreach (found, i, word) {
        printf("%s\n", json_string_value(word));
    }
    return 0;
}

/* Fails only if 'cluster' is given and is not up. */
static int
shell_tell_state(const struct command *self, const char *cluster)
{
    char dir[RUNTIME_DIR_SIZE] = "";
    json_auto_t *look = NULL, *clusters = json_array();
    struct error err = {0};
    size_t count;
    CLEANUP_FREE struct named_cluster *all = clusters_list(&count);

    if (clusters_choose(cluster, dir, &err) < 0 && cluster != NULL)
        return command_failed(self, &err);
    for (size_t i = 0; i < count; i++)
        json_array_append_new(
            clusters,
            json_pack("{s:s, s:s}", "name", all[i].name, "dir", all[i].dir));
    look = json_pack("{s:O, s:o*, s:o*}", "clusters", clusters, "chosen",
                     json_string(dir), "state",
                     dir[0] == '\0' ? NULL : command_state(dir, &err));
    print_json_line(stdout, look);
    return 0;
}

/* 'script' is NULL for standard input. Returns only if it fails. */
static int
shell_become(const struct command *self, const char *script, bool until_finish)
{
    struct error err = {0};
    CLEANUP_FREE char *python = python_find(&err);
    CLEANUP_FREE char *path = paths_data("harness/cli/shell.py");
    CLEANUP_FREE char *program = self_program();
    const char *input =
        script == NULL && isatty(STDIN_FILENO) ? "terminal" : "script";

    if (python != NULL) {
        execl(python, python, PYTHON_OPTIONS, path, input, script ?: "-",
              until_finish ? "finish" : "exit", program,
              command_globals.verbose ? "--verbose" : "",
              command_globals.debug ?: "", NULL);
        error_errno(&err, ERROR_ENVIRONMENT, errno, "%s", python);
    }
    return command_failed(self, &err);
}

static int
shell_main(const struct command *self, int argc, char **argv)
{
    const char *cluster = NULL;
    bool completing = false, state = false, until_finish = false;
    const struct option_spec specs[] = {
        COMMAND_CLUSTER_OPTION(&cluster),
        {"until-finish", 0, OPTION_FLAG, &until_finish, NULL,
         "leave it after 'finish'"},
        {"complete", 0, OPTION_FLAG, &completing, NULL,
         "print the completions of the last word after '--'"},
        {"state", 0, OPTION_FLAG, &state, NULL,
         "print what the prompt shows, as JSON"},
    };
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (completing)
        return shell_tell_completions(count, argv);
    if (state)
        return shell_tell_state(self, cluster);
    if (count > 1)
        return usage_error(self, "'%s': one script", argv[1]);
    if (cluster != NULL)
        setenv("ORDEAL_CLUSTER", cluster, 1);
    return shell_become(self, count == 0 ? NULL : argv[0], until_finish);
}

const struct command command_shell = {
    .name = "shell",
    .synopsis = "[SCRIPT] [options]",
    .summary =
        "an interactive shell for these commands, with completion and undo",
    .details =
        "A line is a command without 'ordeal'; besides there are undo, use, "
        "sleep, help and\nexit. The prompt shows the cluster, the active "
        "faults, the load and any violation.\nA SCRIPT, or standard input, has "
        "such lines; the first that fails ends it, with its\nexit status, and "
        "ends the "
        "clusters that it started.",
    .run = shell_main,
};

/* ---- save ---- */

#define SAVE_TEXT_MAX 8192
/* In the runtime directory: the session's last text for each real path. */
#define SAVE_RECORD "saved.json"

/* Returns the file's name without its extension, as a valid id. */
static json_t *
save_id(const char *path)
{
    const char *name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
    const char *end = strrchr(name, '.') ?: strchr(name, '\0');
    char id[64];

    snprintf(id, sizeof(id), "%.*s", (int)(end - name), name);
    for (char *c = id; *c != '\0'; c++)
        if (!isalnum((unsigned char)*c) && *c != '_')
            *c = '-';
    return json_string(id[0] == '\0' || output_name_is_reserved(id) ? "session"
                                                                    : id);
}

static int
save_prepare_path(const char *path, struct error *err)
{
    const char *slash = strrchr(path, '/') ?: path;
    CLEANUP_FREE char *dir = xasprintf("%.*s", (int)(slash - path), path);
    struct error ignored = {0};
    json_auto_t *old = NULL;

    if (!path_exists(path))
        return dir[0] == '\0' || path_exists(dir) ? 0
                                                  : dir_make(dir, 0755, err);
    old = yaml_load_file(path, &ignored);
    if (json_object_get(old, STEPS_KEY) == NULL ||
        json_object_get(old, "workload") == NULL)
        return error_set(
            err, ERROR_CONFIG,
            "'%s' exists, and is not a saved session; choose another name",
            path);
    return 0;
}

/* Writes the file, and says so if that replaces another's work. */
static int
save_replace(const char *dir, const char *path, const char *text,
             struct error *err)
{
    struct error ignored = {0};
    CLEANUP_FREE char *old =
        file_read(path, SCENARIO_BYTES_MAX, NULL, &ignored);
    CLEANUP_FREE char *record = xasprintf("%s/" SAVE_RECORD, dir), *real = NULL;
    json_auto_t *saved = json_load_file(record, 0, NULL) ?: json_object();

    if (file_write_atomic(path, text, strlen(text), 0644, err) < 0)
        return -1;
    real = realpath(path, NULL) ?: xstrdup(path);
    if (old != NULL && !json_get_is(saved, real, old))
        printf("replaced '%s', which %s\n", path,
               json_object_get(saved, real) == NULL
                   ? "this session did not write"
                   : "had changed since this session wrote it");
    json_object_set_new(saved, real, json_string(text));
    json_dump_file(saved, record, 0); /* a failure only repeats the message */
    return 0;
}

static int
save_write(const char *dir, const char *path, json_t *answer, struct error *err)
{
    CLEANUP(buf_release) struct buf comment = {.max = SAVE_TEXT_MAX};
    CLEANUP(buf_release) struct buf command = {.max = SAVE_TEXT_MAX};
    json_t *scenario = json_object_get(answer, "scenario"), *f;
    size_t count = json_array_size(json_object_get(scenario, STEPS_KEY)), i;
    const char *bug = json_get_string(answer, "bug");
    CLEANUP_FREE char *text = NULL;

    buf_puts(&comment, "Saved from a session");
    if (bug != NULL)
        buf_printf(&comment, " with --bug %s", bug);
    json_array_foreach (json_object_get(answer, "findings"), i, f)
        buf_printf(&comment, "%s%s", i == 0 ? " that found: " : ", ",
                   json_get_text(f, "anomaly"));
    json_object_set_new(scenario, "id", save_id(path));
    if (save_prepare_path(path, err) < 0 ||
        (text = saved_text(scenario, buf_text(&comment), path, err)) == NULL ||
        save_replace(dir, path, text, err) < 0)
        return -1;
    buf_puts(&command, scenario_is_file(path) ? "" : "./");
    text_shell_word(&command, path);
    if (bug != NULL)
        buf_printf(&command, " --bug %s", bug);
    if (json_get_bool(answer, "masked"))
        log_warning("save",
                    "a secret in the steps is masked with '*'; edit the "
                    "file if a step needs its value");
    printf("saved %zu step%s; to repeat: ordeal run %s\n", count,
           count == 1 ? "" : "s", buf_text(&command));
    return 0;
}

static int
save_main(const struct command *self, int argc, char **argv)
{
    const char *cluster = NULL;
    const struct option_spec specs[] = {COMMAND_CLUSTER_OPTION(&cluster)};
    json_auto_t *request = json_pack("{s:s}", "do", "save"), *answer = NULL;
    char dir[RUNTIME_DIR_SIZE];
    struct error err = {0};
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count != 1)
        return usage_error(self, "name one file, such as stale-read.yaml");
    if (clusters_choose(cluster, dir, &err) < 0 ||
        (answer = control_ask(dir, request, NULL, &err)) == NULL ||
        save_write(dir, argv[0], answer, &err) < 0)
        return command_failed(self, &err);
    return 0;
}

const struct command command_save = {
    .name = "save",
    .synopsis = "FILE [options]",
    .summary = "save what was done on the cluster of 'up' as a scenario",
    .details = "The file has the operations, faults, heals and loads in their "
               "order, and names nodes\nby role, such as former-primary. "
               "'ordeal run' and 'ordeal gate' take it. What 'ssh',\n'exec' "
               "and 'dial' did is not saved. The cluster stays up.",
    .run = save_main,
};
