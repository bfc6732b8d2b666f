/* SPDX-License-Identifier: Apache-2.0 */
/* The keys beside "image". They mean what they mean in a compose file. */
#include "config.h"

#include <signal.h>
#include <string.h>

#include "base/json-get.h"
#include "systems/oci/oci.h"
#include "systems/oci/source.h"
#include "systems/program/containers.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"

#define CONTAINER_BLANKS " \t\r\n"

bool
container_is(const json_t *keys)
{
    return json_get_string(keys, "image") != NULL;
}

bool
containers_exist(const json_t *params)
{
    bool found = container_is(params);
    const char *name;
    json_t *keys;

    json_object_foreach (json_object_get(params, "services"), name, keys)
        found |= container_is(keys);
    return found;
}

int
container_signal(const char *name)
{
    char *end;
    long number = strtol(name, &end, 10);

    name += strncasecmp(name, "SIG", 3) == 0 ? 3 : 0;
    if (strncasecmp(name, "RTMIN", 5) == 0)
        number = SIGRTMIN + strtol(name + 5, &end, 10) % NSIG;
    for (int i = 1; i < NSIG; i++)
        if ((*end == '\0' && number == i) ||
            (sigabbrev_np(i) != NULL && strcasecmp(name, sigabbrev_np(i)) == 0))
            return i;
    return 0;
}

/* ---- entrypoint and command ---- */

/* Splits as a shell does, and expands nothing. */
static int
container_split(const char *text, json_t *words, const char *key,
                struct error *err)
{
    CLEANUP(buf_release) struct buf word = {.max = WORDS_COMMAND_MAX};

    while (*(text += strspn(text, CONTAINER_BLANKS)) != '\0') {
        char quote = '\0';

        buf_reset(&word);
        for (; *text != '\0' &&
               (quote != '\0' || strchr(CONTAINER_BLANKS, *text) == NULL);
             text++) {
            if (*text == '\\' && quote != '\'' && text[1] != '\0')
                buf_append(&word, ++text, 1);
            else if (*text == quote)
                quote = '\0';
            else if (quote == '\0' && (*text == '"' || *text == '\''))
                quote = *text;
            else
                buf_append(&word, text, 1);
        }
        if (quote != '\0')
            return error_key(err, key, "'%s': a %c is not closed", key, quote);
        json_array_append_new(words, json_string(buf_text(&word)));
    }
    return 0;
}

static int
container_add_words(const json_t *part, bool split, json_t *words,
                    const char *key, const struct words_place *place,
                    struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};
    CLEANUP_FREE char *where = xasprintf("'%s'", key);

    if (json_is_integer(part))
        buf_printf(&text, "%" JSON_INTEGER_FORMAT, json_integer_value(part));
    else if (words_fill_command(&text, part, place, where, err) < 0)
        return error_at(err, key);
    if (split)
        return container_split(buf_text(&text), words, key, err);
    json_array_append_new(words, json_string(buf_text(&text)));
    return 0;
}

json_t *
container_words(const json_t *keys, const char *key,
                const struct words_place *place, struct error *err)
{
    json_t *value = json_object_get(keys, key), *part;
    json_auto_t *words = json_array();
    size_t i;

    if (value != NULL && !json_is_array(value) && !json_is_null(value) &&
        container_add_words(value, true, words, key, place, err) < 0)
        return NULL;
    json_array_foreach (value, i, part) {
        bool split = json_is_object(part) && !json_object_get(part, "by");

        if (container_add_words(part, split, words, key, place, err) < 0)
            return NULL;
    }
    return TAKE(words);
}

/* ---- volumes ---- */

/* 'from' NULL: a directory below {data} that is named after the path. */
static int
container_add_volume(json_t *volumes, const char *service, const char *from,
                     const char *to, bool read_only, struct error *err)
{
    CLEANUP_FREE char *clean = oci_clean_name(to), *path = NULL, *source = NULL;

    if (clean == NULL || clean[0] == '\0')
        return error_set(err, ERROR_CONFIG, "'%.200s' cannot be a volume", to);
    path = xasprintf("/%s", clean);
    for (char *c = clean; (c = strpbrk(c, "/:")) != NULL;)
        *c = '-';
    source = from == NULL     ? xasprintf(PROGRAM_DATA "/%s-%s", service, clean)
             : from[0] == '/' ? xstrdup(from)
                              : xasprintf(PROGRAM_DATA "/%s", from);
    return json_object_set_new(
        volumes, path,
        json_pack("{s:s, s:b}", "from", source, "read_only", read_only));
}

/* "PATH", "NAME:PATH" or "/ON/THE/NODE:PATH", and then ":ro" or ":rw". */
static int
container_parse_volume(json_t *volumes, const char *service, char *text,
                       struct error *err)
{
    const char *from = strsep(&text, ":"), *to = strsep(&text, ":");
    const char *mode = text == NULL ? "rw" : text;

    if (to == NULL)
        to = TAKE(from);
    if (from != NULL && (from[0] == '.' || from[0] == '~'))
        return error_set(err, ERROR_CONFIG,
                         "put '%.80s' on the nodes with 'files', and name its "
                         "path there",
                         from);
    if (to[0] != '/' || (strcmp(mode, "rw") != 0 && strcmp(mode, "ro") != 0) ||
        (from != NULL && from[0] != '/' &&
         (from[0] == '\0' || strchr(from, '/') != NULL)))
        return error_key(
            err, "each",
            "each must be /PATH, NAME:/PATH or /ON/THE/NODE:/PATH, "
            "with or without :ro");
    return container_add_volume(volumes, service, from, to, mode[1] == 'o',
                                err);
}

json_t *
container_volumes(const json_t *keys, const json_t *config, const char *service,
                  const struct words_place *place, struct error *err)
{
    json_t *list = json_object_get(keys, "volumes"), *item;
    json_auto_t *volumes = json_object();
    const char *path;
    size_t i;

    json_object_foreach (json_object_get(config, "Volumes"), path, item) {
        if (container_add_volume(volumes, service, NULL, path, false, err) < 0)
            return NULL;
    }
    json_array_foreach (list, i, item) {
        CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};

        buf_puts(&text, "");
        if (words_fill_command(&text, item, place, "each", err) < 0 ||
            container_parse_volume(volumes, service, text.data, err) < 0) {
            error_wrap_key(err, "volumes");
            return NULL;
        }
    }
    return TAKE(volumes);
}

/* ---- check ---- */

static int
container_check_scalars(const json_t *params, const json_t *keys,
                        struct error *err)
{
    const char *image = json_get_text(keys, "image");
    const char *dir = json_get_string_or(keys, "working_dir", "/");
    const char *signal = json_get_string_or(keys, "stop_signal", "TERM");

    if (program_check_command(params, keys, "hostname", false, err) < 0)
        return -1;
    if (oci_check(image, json_get_string(params, "directory"), err) < 0)
        return error_wrap_key(err, "image");
    if (dir[0] != '/')
        return error_key(err, "working_dir",
                         "'working_dir' must be an absolute path");
    if (container_signal(signal) == 0)
        return error_key(err, "stop_signal",
                         "'stop_signal' must be a signal, such as SIGINT");
    return 0;
}

/* A further service adds variables to those of its node. */
static int
container_check_env(const json_t *params, const json_t *keys, struct error *err)
{
    json_t *env = json_object_get(keys, "env"), *value;
    json_auto_t *both = json_copy((json_t *)params);
    const char *name;

    if (keys == params || env == NULL)
        return 0;
    if (!container_is(keys))
        return error_key(err, "env",
                         "'env' needs an 'image'; without one, use the 'env' "
                         "of the system or role");
    json_object_foreach (env, name, value) {
        if (json_object_get(value, "secret") != NULL)
            return error_key(err, "env",
                             "env: the secret '%.80s' belongs into the 'env' "
                             "of the system or role",
                             name);
    }
    json_object_set(both, "env", env);
    return environment_check(both, err);
}

int
container_check(const json_t *params, const json_t *keys, struct error *err)
{
    struct cluster none = {0};
    struct words_place place = program_place(&none, 0, params);
    json_auto_t *entrypoint = NULL, *command = NULL, *volumes = NULL;
    const json_t *image = json_object_get(keys, "image");

    if (container_check_env(params, keys, err) < 0)
        return -1;
    /* With null a role does without the system's image. */
    if (image == NULL || json_is_null(image))
        return 0;
    words_place_any(&place, &none);
    if (container_check_scalars(params, keys, err) < 0 ||
        !(entrypoint = container_words(keys, "entrypoint", &place, err)) ||
        !(command = container_words(keys, "command", &place, err)) ||
        !(volumes = container_volumes(keys, NULL, "", &place, err)))
        return -1;
    return 0;
}
