/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes an operation of each command of Redis or Valkey. COMMAND DOCS has its
 * arguments, and COMMAND its flags. An argument draws the entry of 'values'
 * with its name (for a key, "NAME-key"), or else that of its type (redis.yaml).
 */
#include "config.h"

#include <ctype.h>
#include <sys/param.h>

#include "systems/api/grammar.h"
#include "systems/requests/request.h"

constexpr unsigned COMMANDS_DEPTH_MAX = 12;
/* A command with many options needs more calls to combine them. */
constexpr unsigned COMMANDS_TOKENS_IN_WEIGHT = 5;

/* The items of an entry of COMMAND. */
enum : size_t {
    INFO_NAME = 0,
    INFO_FLAGS = 2,
    INFO_CATEGORIES = 6,
    INFO_TIPS = 7,
    INFO_KEYS = 8,
    INFO_SUBCOMMANDS = 9,
};

static struct shape *commands_argument(struct api *api, const json_t *argument,
                                       unsigned depth);

static struct shape *
commands_word(struct api *api, const char *word, size_t len)
{
    return shape_constant(api, mempool_string(&api->pool, word, len));
}

static struct shape *
commands_value(struct api *api, const char *name, struct shape *otherwise)
{
    struct shape *s = shape_new(api, SHAPE_VALUE);

    s->name = name;
    shape_add(api, s, name, otherwise);
    return s;
}

static void
commands_add_arguments(struct api *api, struct shape *to, const json_t *list,
                       unsigned depth)
{
    const json_t *one;
    size_t i;

    json_array_foreach (depth < COMMANDS_DEPTH_MAX ? list : NULL, i, one)
        shape_add(api, to, json_get_text(one, "name"),
                  commands_argument(api, one, depth + 1))
            ->is_optional =
            json_array_has(json_object_get(one, "flags"), "optional");
}

/* Returns what follows an argument's token, or NULL. */
static struct shape *
commands_content(struct api *api, const json_t *argument, unsigned depth)
{
    const char *name = json_get_text(argument, "name");
    const char *type = json_get_text(argument, "type");
    struct shape *s;

    if (strcmp(type, "pure-token") == 0)
        return NULL;
    if (text_is_among(type, "oneof block")) {
        s = shape_new(api, type[0] == 'o' ? SHAPE_CHOICE : SHAPE_WORDS);
        commands_add_arguments(api, s, json_object_get(argument, "arguments"),
                               depth);
        return s;
    }
    if (strcmp(type, "integer") == 0 && text_begins(name, "num"))
        return shape_new(api, SHAPE_COUNT);
    s = commands_value(api, type, commands_word(api, "1", 1));
    return commands_value(api,
                          strcmp(type, "key") == 0
                              ? mempool_printf(&api->pool, "%.200s-key", name)
                              : name,
                          s);
}

static struct shape *
commands_argument(struct api *api, const json_t *argument, unsigned depth)
{
    const json_t *flags = json_object_get(argument, "flags");
    const char *token = json_get_string(argument, "token");
    struct shape *content = commands_content(api, argument, depth);
    struct shape *words = shape_new(api, SHAPE_WORDS), *outer;
    bool repeats = json_array_has(flags, "multiple");
    bool repeats_token = json_array_has(flags, "multiple_token");

    if (token != NULL)
        shape_add(api, words, "", commands_word(api, token, strlen(token)));
    if (content != NULL)
        shape_add(api, words, "", content)->repeats = repeats && !repeats_token;
    if (!repeats || !repeats_token)
        return words;
    outer = shape_new(api, SHAPE_WORDS);
    shape_add(api, outer, "", words)->repeats = true;
    return outer;
}

static unsigned
commands_count_tokens(const json_t *parent, unsigned depth)
{
    unsigned count = json_get_string(parent, "token") != NULL;
    const json_t *one;
    size_t i;

    json_array_foreach (json_object_get(parent, "arguments"), i, one)
        count += depth < COMMANDS_DEPTH_MAX
                     ? commands_count_tokens(one, depth + 1)
                     : 0;
    return count;
}

static const char *
commands_danger(const json_t *doc, const json_t *info)
{
    const json_t *flags = json_array_get(info, INFO_FLAGS);
    const json_t *categories = json_array_get(info, INFO_CATEGORIES);
    const char *group = json_get_text(doc, "group");
    bool writes = json_array_has(flags, "write");

    if (text_is_among(group, "connection transactions pubsub"))
        return "it changes the connection";
    if (json_array_has(flags, "admin") ||
        text_is_among(group, "server cluster sentinel"))
        return "it is about the whole server";
    if (json_array_size(json_array_get(info, INFO_KEYS)) == 0)
        return "it names no key";
    if (json_array_has(categories, "@dangerous"))
        return "the server calls it dangerous";
    if (!writes && !json_array_has(flags, "readonly"))
        return "it neither reads nor writes";
    if ((json_array_has(flags, "blocking") ||
         json_array_has(categories, "@blocking")) &&
        !json_array_find(json_object_get(doc, "arguments"), "token", "BLOCK"))
        return "it blocks";
    if (!writes && json_array_has(json_array_get(info, INFO_TIPS),
                                  "nondeterministic_output"))
        return "its response is random, or depends on the time";
    return NULL;
}

static int
commands_add(struct api *api, const json_t *doc, const json_t *info,
             struct error *err)
{
    char *name = mempool_printf(
        &api->pool, "%s", json_string_value(json_array_get(info, INFO_NAME)));
    const char *group = json_get_text(doc, "group");
    struct shape *words = shape_new(api, SHAPE_WORDS);
    struct grammar_operation *op;
    unsigned more;

    for (char *c = name; *c != '\0'; c++)
        *c = *c == '|' ? ' ' : (char)toupper((unsigned char)*c);
    if ((op = grammar_add(api, name, err)) == NULL)
        return -1;
    for (const char *c = name; *c != '\0'; c += strspn(c, " ")) {
        shape_add(api, words, "", commands_word(api, c, strcspn(c, " ")));
        c += strcspn(c, " ");
    }
    commands_add_arguments(api, words, json_object_get(doc, "arguments"), 0);
    shape_add(api, op->request, "command", words);
    /* A module's types are told apart by what precedes the dot: JSON.SET. */
    op->is.family =
        strcmp(group, "generic") == 0 ? API_ANY_FAMILY
        : strchr(name, '.') != NULL
            ? text_lower(&api->pool, (struct span){name, strcspn(name, ".")})
            : text_one_line(&api->pool, text_span(group));
    op->noun = names_last_noun(&api->pool, op->is.family, "");
    op->is.mutation =
        !json_array_has(json_array_get(info, INFO_FLAGS), "readonly");
    op->is.left_out = commands_danger(doc, info);
    op->creates =
        op->is.mutation &&
        pattern_finds(
            PATTERN("^(?:[A-Z]{0,3}|\\w+[ .])(?:ADD|SET|PUSH|CREATE)\\z"),
            name);
    more = MIN(commands_count_tokens(doc, 0) / COMMANDS_TOKENS_IN_WEIGHT, 3u);
    if (op->is.mutation && (op->creates || more > 0))
        op->weight = 1 + op->creates + more;
    op->deletes = pattern_finds(
        PATTERN("^(?:DEL|UNLINK|RENAME(?:NX)?)\\z|DESTROY"), name);
    if (json_array_has(json_array_get(info, INFO_TIPS),
                       "nondeterministic_output_order"))
        json_object_set(op->fixed, "unordered", json_true());
    return 0;
}

static int
commands_add_all(struct api *api, const json_t *docs, const json_t *infos,
                 bool are_subcommands, struct error *err)
{
    json_auto_t *by_name = json_object();
    json_auto_t *names = NULL;
    const json_t *info;
    size_t i;

    json_array_foreach (infos, i, info)
        json_object_set(by_name,
                        json_string_value(json_array_get(info, INFO_NAME)),
                        (json_t *)info);
    /* Each server lists them in another order, and draws must not differ. */
    names = json_incref(names_sorted(&api->pool, by_name));
    for (i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const json_t *doc = json_object_get(docs, name);
        const json_t *below = json_object_get(doc, "subcommands");

        info = json_object_get(by_name, name);
        if (doc != NULL &&
            (below == NULL || are_subcommands
                 ? commands_add(api, doc, info, err)
                 : commands_add_all(api, below,
                                    json_array_get(info, INFO_SUBCOMMANDS),
                                    true, err)) < 0)
            return -1;
    }
    return 0;
}

int
commands_read(struct api *api, json_t *docs, json_t *infos, struct error *err)
{
    if (!json_is_object(docs) || !json_is_array(infos))
        return error_set(err, ERROR_CONFIG,
                         "the response to COMMAND DOCS is not a map, or that "
                         "to COMMAND not a list");
    return commands_add_all(api, docs, infos, false, err);
}
