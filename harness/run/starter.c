/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/activity.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/suggest.h"
#include "base/yaml.h"
#include "harness/run/starter.h"
#include "harness/scenario/catalog.h"
#include "systems/program/protocol.h"

#define STARTER_FILE_BYTES_MAX (1u << 20)
#define STARTER_BUILD_NS (300 * NS_PER_S)
#define STARTER_SCHEMA "# yaml-language-server: $schema=.schemas/system.json\n"

/* ---- choosing ---- */

static json_t *
starter_choose(json_t *map, const char *option, const char *word,
               struct error *err)
{
    CLEANUP(buf_release) struct buf words = {.max = ERROR_TEXT_MAX};
    struct suggestion s = {.word = word, .guesses = "starters"};
    const char *key;
    json_t *entry;

    json_object_foreach (map, key, entry) {
        if (strcmp(key, word) == 0)
            return entry;
        buf_printf(&words, "%s%s", words.len == 0 ? "" : ", ", key);
        suggest_consider(&s, key);
    }
    if (map != NULL)
        error_set(err, ERROR_CONFIG, "%s: no '%.64s'; there are: %s%s", option,
                  word, buf_text(&words), s.text);
    return NULL;
}

json_t *
starter_of_example(const char *name, const char *language, struct error *err)
{
    CLEANUP_FREE char *option = xasprintf("--lang of %s", name);
    json_auto_t *all = yaml_load_data(STARTER_EXAMPLES, err);
    json_t *listed = starter_choose(starter_choose(all, "--example", name, err),
                                    option, language, err);
    json_t *files = listed == NULL ? NULL : json_object(), *about;
    const char *file;

    json_object_foreach (listed, file, about) {
        CLEANUP_FREE char *path = xasprintf("example/%s", file);

        json_object_set(files, path, about);
    }
    return files;
}

/* Adds a file that lies beside the description, if it exists. */
static void
starter_add(json_t *files, const char *description, const char *name,
            const char *about)
{
    CLEANUP_FREE char *file =
        xasprintf("%.*s%s", (int)(basename(description) - description),
                  description, name);
    CLEANUP_FREE char *top = paths_data("systems");
    CLEANUP_FREE char *path = xasprintf("%s/%s", top, file);

    if (path_exists(path))
        json_object_set_new(files, file, json_string(about));
}

static json_t *
starter_of_description(const char *description, struct error *err)
{
    CLEANUP_FREE char *relative = xasprintf("systems/%s", description);
    json_auto_t *keys = yaml_load_data(relative, err);
    json_t *files, *from;
    const char *to;

    if (keys == NULL)
        return NULL;
    files = json_pack("{s:s}", description,
                      "how it is installed and started (docs/SYSTEM.md)");
    json_object_foreach (json_object_get(keys, "files"), to, from)
        starter_add(files, description, json_string_value(from),
                    "copied to each node");
    starter_add(files, description, "client.py",
                "how clients send requests (docs/CLIENTS.md)");
    starter_add(files, description, "known.yaml",
                "its documented anomalies, for --known");
    return files;
}

json_t *
starter_of_protocol(const char *name, struct error *err)
{
    const json_t *entry = starter_choose(protocol_table(), "--protocol",
                                         protocol_resolve_alias(name), err);

    return entry == NULL
               ? NULL
               : starter_of_description(json_get_text(entry, "starter"), err);
}

/* A built-in system has no files, but its protocol may have a starter. */
json_t *
starter_of_system(const char *name, struct error *err)
{
    json_auto_t *described = catalog_systems(), *all = json_object();
    const char *protocol;
    json_t *item;
    size_t i;

    json_object_foreach (protocol_table(), protocol, item)
        if (system_find(protocol) != NULL)
            json_object_set(all, protocol, json_object_get(item, "starter"));
    json_array_foreach (described, i, item)
        json_object_set_new(
            all, json_string_value(item),
            json_sprintf("%s/system.yaml", json_string_value(item)));
    item = starter_choose(all, "--from", name, err);
    return item == NULL ? NULL
                        : starter_of_description(json_string_value(item), err);
}

/* ---- writing ---- */

static bool
starter_is_description(json_t *files, const char *file)
{
    return strcmp(file, json_object_iter_key(json_object_iter(files))) == 0 &&
           strstr(file, ".yaml") != NULL;
}

const char *
starter_file_name(json_t *files, const char *file)
{
    return starter_is_description(files, file) ? "system.yaml" : basename(file);
}

static char *
starter_read(const char *relative, struct error *err)
{
    CLEANUP_FREE char *path = paths_data(relative);

    return file_read(path, STARTER_FILE_BYTES_MAX, NULL, err);
}

static int
starter_save(const char *dir, const char *name, const char *text,
             struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);

    return file_write_atomic(path, text, strlen(text),
                             strncmp(text, "#!", 2) == 0 ? 0755 : 0644, err);
}

int
starter_copy(const char *relative, const char *dir, struct error *err)
{
    CLEANUP_FREE char *text = starter_read(relative, err);

    return text == NULL ? -1 : starter_save(dir, basename(relative), text, err);
}

/* Replaces the first occurrence. Text is edited so that its comments stay. */
static void
starter_replace(char **text, const char *old, const char *new)
{
    const char *at = strstr(*text, old);
    CLEANUP_FREE char *before = at == NULL ? NULL : *text;

    if (at != NULL)
        *text = xasprintf("%.*s%s%s", (int)(at - before), before, new,
                          at + strlen(old));
}

static void
starter_comment_options(const char *protocol, struct buf *out)
{
    const json_t *entry = json_object_get(protocol_table(), protocol);
    const char *option, *choice;
    json_t *usual, *unused;

    buf_puts(out, "\n# The options of 'protocol', with their defaults "
                  "(docs/CLIENTS.md):\n");
    json_object_foreach (json_object_get(entry, "options"), option, usual) {
        CLEANUP_FREE char *text = json_dumps(usual, JSON_ENCODE_ANY);

        buf_printf(out, "#   %s: %s", option, text);
        json_object_foreach (json_get_path(entry, "choices", option), choice,
                             unused)
            if (!json_string_is(usual, choice))
                buf_printf(out, " or \"%s\"", choice);
        buf_puts(out, "\n");
    }
}

static bool
starter_has_file(json_t *files, const char *name)
{
    const char *file;
    json_t *about;

    json_object_foreach (files, file, about)
        if (strcmp(basename(file), name) == 0)
            return true;
    return false;
}

/* The copy gets its own name, and has the copied files beside it. Those that
 * build.sh writes keep their paths. */
static int
starter_save_description(json_t *files, const char *dir, char **text,
                         struct error *err)
{
    json_auto_t *keys = yaml_load_text(dir, *text, strlen(*text), err);
    CLEANUP_FREE char *old =
        xasprintf("\nname: %s\n", json_get_text(keys, "name"));
    CLEANUP_FREE char *new = xasprintf("\nname: %s\n", basename(dir));
    CLEANUP(buf_release) struct buf out = {.max = 2 * STARTER_FILE_BYTES_MAX};
    const char *to;
    json_t *from;

    if (keys == NULL)
        return -1;
    starter_replace(text, old, new);
    json_object_foreach (json_object_get(keys, "files"), to, from)
        if (starter_has_file(files, basename(json_string_value(from))))
            starter_replace(text, json_string_value(from),
                            basename(json_string_value(from)));
    if (strstr(*text, STARTER_SCHEMA) == NULL)
        starter_replace(text, "\n", "\n" STARTER_SCHEMA);
    buf_puts(&out, *text);
    if (protocol_name(keys) != NULL)
        starter_comment_options(protocol_name(keys), &out);
    return starter_save(dir, "system.yaml", buf_text(&out), err);
}

/* In a scenario, "system: example" stands for the new directory. */
static int
starter_write_file(json_t *files, const char *file, const char *dir,
                   struct error *err)
{
    CLEANUP_FREE char *relative = xasprintf("systems/%s", file);
    CLEANUP_FREE char *text = starter_read(relative, err);
    json_auto_t *path = json_string(dir);
    CLEANUP_FREE char *quoted = json_dumps(path, JSON_ENCODE_ANY);
    CLEANUP_FREE char *value = xasprintf(": %s\n", quoted ?: "./");

    if (text == NULL)
        return -1;
    if (starter_is_description(files, file))
        return starter_save_description(files, dir, &text, err);
    starter_replace(&text, ": example\n", value);
    return starter_save(dir, basename(file), text, err);
}

int
starter_write(json_t *files, const char *dir, struct error *err)
{
    CLEANUP_FREE char *schemas = xasprintf("%s/.schemas", dir);
    CLEANUP_FREE char *build = xasprintf("%s/build.sh", dir);
    ACTIVITY("building %s", dir);
    const char *file;
    json_t *about;

    if (mkdir(dir, 0777) < 0 || mkdir(schemas, 0777) < 0)
        return error_errno(err, ERROR_CONFIG, errno, "%s", dir);
    if (starter_copy("docs/schemas/system.json", schemas, err) < 0 ||
        starter_copy("docs/schemas/scenario.json", schemas, err) < 0)
        return -1;
    json_object_foreach (files, file, about)
        if (starter_write_file(files, file, dir, err) < 0)
            return -1;
    return path_exists(build) ? process_must((const char *[]){build, NULL},
                                             STARTER_BUILD_NS, err)
                              : 0;
}
