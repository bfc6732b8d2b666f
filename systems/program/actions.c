/* SPDX-License-Identifier: Apache-2.0 */
/* "actions" of a description: the user's maintenance commands. */
#include "config.h"

#include <stdio.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "systems/knobs.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"
#include "systems/service.h"

constexpr size_t ACTIONS_DUMP_BYTES_MAX = 32u << 20;

static int
actions_check_one(const json_t *action, struct error *err)
{
    const json_t *except = json_object_get(action, "except");

    if (except != NULL && !json_is_string(json_array_get(except, 0)))
        return error_key(err, "except", "'except' must be a list of workloads");
    return 0;
}

int
program_check_actions(const struct system *s, struct error *err)
{
    json_auto_t *actions = system_actions(s);
    const char *name;
    json_t *action;

    json_object_foreach (actions, name, action) {
        if (actions_check_one(action, err) < 0 ||
            program_check_keys(s->params, action, AT_ACTION, err) < 0) {
            error_wrap(err, "action '%.64s'", name);
            error_at(err, name);
            return error_at(err, ACTIONS_KEY);
        }
    }
    return 0;
}

/* Runs a command of the description on the node. It must exit with 0. */
static int
actions_run(const struct system_node *n, const json_t *command,
            const char *name, const struct exec_options *options,
            struct exec_result *result, struct error *err)
{
    const json_t *params = n->system->params;
    const struct words_place place =
        program_place(n->cluster, n->index, params);
    CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};
    const char *argv[] = {"sh", "-ec", NULL, NULL};
    struct buf *said;
    int64_t late_ns;

    if (environment_begin(&text, params, &place, err) < 0)
        return -1;
    if (words_fill_command(&text, command, &place, name, err) < 0)
        return -1;
    argv[2] = buf_text(&text);
    late_ns = clock_now_ns(clock_monotonic()) + options->timeout_ns;
    if (remote_exec(n->remote, argv, options, result, err) < 0) {
        if (clock_now_ns(clock_monotonic()) >= late_ns)
            snprintf(err->text, sizeof(err->text),
                     "it did not end on %s within its 'timeout' of %g s",
                     service_node(n)->name, (double)options->timeout_ns / 1e9);
        return -1;
    }
    if (result->status == 0)
        return 0;
    said = result->err.len > 0 ? &result->err : &result->out;
    while (said->len > 0 && said->data[said->len - 1] == '\n')
        said->data[--said->len] = '\0';
    return error_set(err, ERROR_ENVIRONMENT, "exit status %d on %s: %.300s",
                     result->status, service_node(n)->name, buf_text(said));
}

int
program_act(const struct system_node *n, const char *name, struct error *err)
{
    json_auto_t *actions = system_actions(n->system);
    const json_t *action = json_object_get(actions, name);
    const struct exec_options options = {
        .timeout_ns = keys_duration_ns(action, AT_ACTION, "timeout")};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    return actions_run(n, json_object_get(action, "run"), name, &options,
                       &result, err);
}

char *
program_dump(const struct system_node *n, struct error *err)
{
    const struct exec_options options = {.timeout_ns = REMOTE_EXEC_TIMEOUT_NS,
                                         .output_max = ACTIONS_DUMP_BYTES_MAX};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (actions_run(n, json_object_get(n->system->params, "dump"), "dump",
                    &options, &result, err) < 0)
        return nullptr;
    if (!result.out.truncated)
        return xstrdup(buf_text(&result.out));
    error_set(err, ERROR_ENVIRONMENT, "it printed more than %zu MiB on %s",
              ACTIONS_DUMP_BYTES_MAX >> 20, service_node(n)->name);
    return nullptr;
}
