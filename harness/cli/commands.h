/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of 'ordeal', each in its own cmd-NAME.c. */
#ifndef ORDEAL_HARNESS_CLI_COMMANDS_H
#define ORDEAL_HARNESS_CLI_COMMANDS_H

#include "harness/base/error.h"
#include "harness/base/options.h"
#include "harness/provider/provider.h"
#include "harness/provider/runtime-dir.h"

extern const struct command command_doctor;
extern const struct command command_image;
extern const struct command command_kubevirt;
extern const struct command command_plan;
extern const struct command command_run;
extern const struct command command_gate;
extern const struct command command_check;
extern const struct command command_history;
extern const struct command command_up;
extern const struct command command_down;
extern const struct command command_status;
extern const struct command command_ssh;
extern const struct command command_exec;
extern const struct command command_logs;
extern const struct command command_dial;
extern const struct command command_recover;
extern const struct command command_report;
extern const struct command command_serve;
extern const struct command command_watch;
extern const struct command command_runs;
extern const struct command command_prune;
extern const struct command command_fault;
extern const struct command command_crash_states;
extern const struct command command_load;
extern const struct command command_put;
extern const struct command command_get;
extern const struct command command_ask;
extern const struct command command_finish;
extern const struct command command_system;
extern const struct command command_shrink;
extern const struct command command_shell;

extern const struct command *const command_all[]; /* NULL-terminated */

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

/* For people: who is at work, and how they fare. */
void command_print_load(const json_t *facts);

/* This process becomes the command, for the node's shell, or a shell on it. */
int command_become(const struct command *self, struct provider *p,
                   const struct node *node, const char *text);

/* KEY=VALUE into an object; a value that is no JSON is a string. */
int command_params(char **words, int count, json_t *ret, struct error *err);

/* Prints the error in one line; the exit status that its kind stands for. */
int command_failed(const struct command *command, const struct error *err);

#endif
