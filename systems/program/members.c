/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "members" of a description: the user's commands that list, remove and add
 * members.  They run on a node that stays; {member} names the one that changes.
 */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "base/json-get.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"
#include "systems/service.h"

/* A tool in Java or Erlang needs seconds to start. */
#define MEMBERS_COMMAND_NS (30 * NS_PER_S)

int
program_check_members(const json_t *params, struct error *err)
{
    const json_t *members = json_object_get(params, "members");

    if (members != NULL && json_object_get(members, "add") == NULL &&
        !json_get_bool(members, "start_first"))
        return error_key(err, "members", "members: 'add' is missing");
    return 0;
}

/* A command that the description does not have does nothing. */
static int
members_exec(const struct system_node *n, const char *key, unsigned member,
             struct exec_result *ret, struct error *err)
{
    const struct exec_options options = {.timeout_ns = MEMBERS_COMMAND_NS};
    const json_t *params = n->system->params;
    const json_t *command = json_get_path(params, "members", key);
    struct words_place place = program_place(n->cluster, n->index, params);
    CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};
    const char *argv[] = {"sh", "-ec", NULL, NULL};

    if (command == NULL)
        return 0;
    place.member = &n->cluster->nodes[member];
    if (environment_begin(&text, params, &place, err) < 0)
        return -1;
    if (words_fill_command(&text, command, &place, key, err) < 0)
        return -1;
    argv[2] = buf_text(&text);
    if (remote_exec(n->remote, argv, &options, ret, err) < 0)
        return error_wrap(err, "members: '%s'", key);
    if (ret->status == 0)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "members: '%s' ended with %d on %s: %.300s", key,
                     ret->status, service_node(n)->name,
                     buf_text(ret->err.len > 0 ? &ret->err : &ret->out));
}

static int
members_run(const struct system_node *n, const char *key, unsigned member,
            struct error *err)
{
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    return members_exec(n, key, member, &result, err);
}

/* "n1" is no word of "n12". */
static bool
members_has_word(const char *text, const char *word)
{
    for (const char *at = text; (at = strstr(at, word)) != NULL; at++)
        if ((at == text || !isalnum((unsigned char)at[-1])) &&
            !isalnum((unsigned char)at[strlen(word)]))
            return true;
    return false;
}

static bool
members_lists(const char *text, const struct node *n)
{
    return members_has_word(text, n->name) ||
           members_has_word(text, node_address(n));
}

/* A list without the node that was asked would prove any removal. */
static int
members_look(const struct system_node *asked, unsigned member, bool *ret,
             struct error *err)
{
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (members_exec(asked, "list", member, &result, err) < 0)
        return -1;
    if (!members_lists(buf_text(&result.out), service_node(asked)))
        return error_set(err, ERROR_ENVIRONMENT,
                         "members: 'list' must print the name or address of "
                         "each member, but %s does not list itself: %.200s",
                         service_node(asked)->name, buf_text(&result.out));
    *ret = members_lists(buf_text(&result.out), &asked->cluster->nodes[member]);
    return 0;
}

static int
members_remove(const struct system_node *asked, unsigned member,
               struct error *err)
{
    return members_run(asked, "remove", member, err);
}

static int
members_add(const struct system_node *asked, unsigned member, struct error *err)
{
    return members_run(asked, "add", member, err);
}

/* What 'prepare' and 'install' had written below {data} is gone with the data.
 */
static int
members_prepare(const struct system_node *n, struct error *err)
{
    return program_make_data(n, n->system->params, err) < 0
               ? -1
               : members_run(n, "join", n->index, err);
}

void
program_describe_members(struct system *s, struct system_exits *exits)
{
    const json_t *members = json_object_get(s->params, "members");
    const json_t *statuses = json_object_get(members, "exits");
    size_t count = json_array_size(statuses);
    struct system_member_ops *ops;
    int *removed;

    if (members == NULL)
        return;
    ops = arena_alloc(&s->arena, sizeof(*ops));
    *ops = (struct system_member_ops){
        .dir = PROGRAM_DATA,
        .stop_first = json_get_bool(members, "stop_first"),
        .start_first = json_get_bool(members, "start_first"),
        .look = members_look,
        .remove = members_remove,
        .prepare = members_prepare,
        .add = members_add};
    s->members = ops;
    removed = arena_alloc(&s->arena, (count + 1) * sizeof(*removed));
    for (size_t i = 0; i <= count; i++) /* 0 at the end */
        removed[i] = (int)json_integer_value(json_array_get(statuses, i));
    exits->removed = removed;
}
