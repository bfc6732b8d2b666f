/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of 'ordeal', each in its own cmd-NAME.c. */
#ifndef ORDEAL_HARNESS_CLI_COMMANDS_H
#define ORDEAL_HARNESS_CLI_COMMANDS_H

#include "base/error.h"
#include "base/options.h"
#include "nodes/provider.h"
#include "nodes/runtime-dir.h"

/* In the order of 'ordeal --help'. COMMAND(x) is 'command_x' of a cmd-*.c. */
/* clang-format off */
#define COMMAND_LIST(GROUP, COMMAND)                                           \
    GROUP("main commands")                                                     \
    COMMAND(run)                                                               \
    COMMAND(hunt)                                                              \
    COMMAND(gate)                                                              \
    COMMAND(check)                                                             \
    COMMAND(shrink)                                                            \
    COMMAND(bisect)                                                            \
    COMMAND(pin)                                                               \
    COMMAND(replay)                                                            \
    COMMAND(system)                                                            \
    COMMAND(list)                                                              \
    COMMAND(plan)                                                              \
    GROUP("commands for results")                                              \
    COMMAND(merge)                                                             \
    COMMAND(runs)                                                              \
    COMMAND(watch)                                                             \
    COMMAND(serve)                                                             \
    COMMAND(report)                                                            \
    COMMAND(history)                                                           \
    COMMAND(crash_states)                                                      \
    COMMAND(prune)                                                             \
    GROUP("commands for an interactive cluster")                               \
    COMMAND(up)                                                                \
    COMMAND(shell)                                                             \
    COMMAND(status)                                                            \
    COMMAND(load)                                                              \
    COMMAND(fault)                                                             \
    COMMAND(put)                                                               \
    COMMAND(get)                                                               \
    COMMAND(ask)                                                               \
    COMMAND(logs)                                                              \
    COMMAND(ssh)                                                               \
    COMMAND(exec)                                                              \
    COMMAND(dial)                                                              \
    COMMAND(save)                                                              \
    COMMAND(finish)                                                            \
    COMMAND(down)                                                              \
    GROUP("commands for this host")                                            \
    COMMAND(doctor)                                                            \
    COMMAND(image)                                                             \
    COMMAND(kubevirt)                                                          \
    COMMAND(recover)
/* clang-format on */

#define COMMAND_NO_GROUP(title)
#define COMMAND_DECLARE(name) extern const struct command command_##name;
COMMAND_LIST(COMMAND_NO_GROUP, COMMAND_DECLARE)

extern const struct command *const command_all[]; /* NULL-terminated */

/* The options before the command, and what main() provides. */
extern struct command_globals {
    bool verbose;
    const char *debug;     /* NULL: none */
    struct runner *runner; /* of all pools: harness/suites/jobs/runner.h */
} command_globals;

/* "ordeal COMMAND ...", in this process: its exit status. */
int command_main(int argc, char **argv);

/* Of each command on a cluster; for clusters_choose(). */
#define COMMAND_CLUSTER_OPTION(target)                                         \
    {                                                                          \
        "cluster", 0, OPTION_STRING, (target), "NAME|DIR",                     \
            "which one, where several are up: by name, or by runtime "         \
            "directory "                                                       \
            "(default: $ORDEAL_CLUSTER)"                                       \
    }

/* To the cluster that --cluster names; NULL: the only one. */
int command_attach(const char *name, struct provider *ret, struct error *err);

/* What the holder of a cluster says without asking a node; NULL: none holds
 * it. */
json_t *command_state(const char *dir, struct error *err);
/* Of the cluster that commands without --cluster are about; NULL: there is
 * none, or several. */
json_t *command_state_of_chosen(void);

/* Returns whether these words of 'ordeal check' mean a cluster that is up. */
bool command_checks_cluster(int argc, char **argv);
int command_check_cluster(const struct command *self, int argc, char **argv);

/* For people: who is at work, and how they fare. */
void command_print_load(const json_t *facts);

/* This process becomes the command, for the node's shell, or a shell on it. */
int command_become(const struct command *self, struct provider *p,
                   const struct node *node, const char *text);

/* Returns [{"name", "description"}], as 'ordeal list KIND SYSTEM' prints them.
 * Both may be NULL. Returns NULL if the system cannot be loaded. */
json_t *command_list_rows(const char *kind, const char *system_name);

/* KEY=VALUE into an object; a value that is no JSON is a string. */
int command_params(char **words, int count, json_t *ret, struct error *err);

/* Prints the error in one line; the exit status that its kind stands for. */
int command_failed(const struct command *command, const struct error *err);

#endif
