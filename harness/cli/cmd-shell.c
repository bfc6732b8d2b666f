/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal shell' becomes shell.py, which uses --complete and --state. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/paths.h"
#include "base/print.h"
#include "base/program/python.h"
#include "base/self.h"
#include "harness/cli/commands.h"
#include "harness/cli/complete.h"
#include "harness/deployment/clusters.h"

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
        "faults and the load. A SCRIPT, or\nstandard input, has such lines; "
        "the "
        "first that fails ends it, with its exit status,\nand ends the "
        "clusters that it started.",
    .run = shell_main,
};
