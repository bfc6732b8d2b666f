/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads compose files: interpolates, brings short forms into long ones, and
 * applies "extends", "include" and later files.
 */
#include "config.h"

#include <libgen.h>
#include <string.h>

#include "base/yaml.h"
#include "systems/compose/import.h"
#include "systems/oci/source.h"

#define LOAD_DEPTH_MAX 16
#define LOAD_FILES_MAX 1000

enum { LOAD_TEXT = 1, LOAD_LIST = 2, LOAD_MAP = 4 };

static const struct {
    const char *key;
    unsigned types;
} load_types[] = {
    {"image", LOAD_TEXT},
    {"user", LOAD_TEXT},
    {"working_dir", LOAD_TEXT},
    {"hostname", LOAD_TEXT},
    {"container_name", LOAD_TEXT},
    {"stop_signal", LOAD_TEXT},
    {"scale", LOAD_TEXT},
    {"command", LOAD_TEXT | LOAD_LIST},
    {"entrypoint", LOAD_TEXT | LOAD_LIST},
    {"env_file", LOAD_TEXT | LOAD_LIST},
    {"tmpfs", LOAD_TEXT | LOAD_LIST},
    {"extends", LOAD_TEXT | LOAD_MAP},
    {"environment", LOAD_LIST | LOAD_MAP},
    {"depends_on", LOAD_LIST | LOAD_MAP},
    {"networks", LOAD_LIST | LOAD_MAP},
    {"volumes", LOAD_LIST},
    {"ports", LOAD_LIST},
    {"expose", LOAD_LIST},
    {"links", LOAD_LIST},
    {"profiles", LOAD_LIST},
    {"secrets", LOAD_LIST},
    {"configs", LOAD_LIST},
    {"deploy", LOAD_MAP},
    {"healthcheck", LOAD_MAP},
};

struct load {
    struct import *m;
    unsigned depth, file_count;
    struct error *err;
};

bool
import_is_true(const json_t *value)
{
    const char *text = json_is_string(value) ? json_string_value(value) : "";

    return json_is_true(value) || strcasecmp(text, "true") == 0 ||
           strcasecmp(text, "yes") == 0 || strcasecmp(text, "on") == 0;
}

const char *
import_absolute(struct import *m, const char *directory, const char *path)
{
    bool home = path[0] == '~' && getenv("HOME") != NULL;
    CLEANUP_FREE char *clean =
        oci_clean_name(arena_printf(&m->arena, "%s/%s",
                                    home             ? getenv("HOME")
                                    : path[0] == '/' ? ""
                                                     : directory,
                                    path + home));

    return arena_printf(&m->arena, "/%s", clean == NULL ? "" : clean);
}

static void
load_pin(struct import *m, const char *directory, json_t *path)
{
    if (json_is_string(path))
        json_string_set(path,
                        import_absolute(m, directory, json_string_value(path)));
}

/* ---- long forms ---- */

static int
load_check_types(const json_t *service, struct error *err)
{
    static const char *const names[] = {
        NULL,    "text",          "a list",         "text or a list",
        "a map", "text or a map", "a list or a map"};

    if (!json_is_object(service))
        return error_set(err, ERROR_CONFIG, "a service must be a map");
    for (size_t i = 0; i < ARRAY_LEN(load_types); i++) {
        const json_t *value = json_object_get(service, load_types[i].key);
        unsigned type = json_is_string(value)   ? LOAD_TEXT
                        : json_is_array(value)  ? LOAD_LIST
                        : json_is_object(value) ? LOAD_MAP
                                                : load_types[i].types;

        if ((type & load_types[i].types) == 0)
            return error_set(err, ERROR_CONFIG, "'%s' must be %s",
                             load_types[i].key, names[load_types[i].types]);
    }
    return 0;
}

/* "NAME=VALUE" and "NAME" become entries of a map. */
static int
load_list_to_map(json_t *service, const char *key, struct error *err)
{
    json_t *list = json_object_get(service, key), *item;
    json_auto_t *map = json_object();
    size_t i;

    json_array_foreach (list, i, item) {
        const char *text = json_string_value(item);
        size_t len = text == NULL ? 0 : strcspn(text, "=");

        if (len == 0)
            return error_set(err, ERROR_CONFIG,
                             "'%s': each item must be NAME or NAME=VALUE; put "
                             "text with ': ' in quotes",
                             key);
        json_object_setn_new(map, text, len,
                             text[len] == '\0' ? json_null()
                                               : json_string(text + len + 1));
    }
    return json_is_array(list) ? json_object_set(service, key, map) : 0;
}

/* Text becomes a list, and each text in the list {inner: TEXT}. */
static json_t *
load_list_of_maps(json_t *parent, const char *key, const char *inner)
{
    json_t *list = json_object_get(parent, key), *item;
    size_t i;

    if (json_is_string(list))
        json_object_set_new(parent, key, list = json_pack("[O]", list));
    json_array_foreach (list, i, item) {
        if (!json_is_object(item))
            json_array_set_new(list, i, json_pack("{s:O}", inner, item));
    }
    return list;
}

/* "[SOURCE:]TARGET[:MODE,...]" */
static json_t *
load_short_volume(struct import *m, const char *text)
{
    char *rest = arena_strdup(&m->arena, text);
    const char *source = strsep(&rest, ":"), *target = strsep(&rest, ":");
    const char *modes = arena_printf(&m->arena, ",%s,", rest ? rest : "");

    if (target == NULL || (target[0] != '/' && rest == NULL && *source == '/'))
        return json_pack("{s:s, s:s}", "type", "volume", "target", source);
    return json_pack("{s:s, s:s, s:s, s:b}", "type",
                     source[0] != '\0' && strchr("./~", source[0]) ? "bind"
                                                                   : "volume",
                     "source", source, "target", target, "read_only",
                     strstr(modes, ",ro,") != NULL);
}

static int
load_volumes(struct import *m, const char *directory, json_t *service,
             struct error *err)
{
    json_t *tmpfs = load_list_of_maps(service, "tmpfs", "target"), *item;
    json_auto_t *map = json_object();
    size_t i;

    json_array_foreach (tmpfs, i, item) {
        const char *text = json_get_text(item, "target");

        json_object_setn_new(map, text, strcspn(text, ":"),
                             json_pack("{s:s}", "type", "tmpfs"));
    }
    json_array_foreach (json_object_get(service, "volumes"), i, item) {
        json_auto_t *volume =
            json_is_string(item) ? load_short_volume(m, json_string_value(item))
                                 : json_incref(item);
        const char *target = json_get_text(volume, "target");

        if (target[0] == '\0')
            return error_set(err, ERROR_CONFIG, "'volumes': one has no target");
        if (json_get_is(volume, "type", "bind"))
            load_pin(m, directory, json_object_get(volume, "source"));
        json_object_set(map, import_absolute(m, "/", target), volume);
    }
    json_object_del(service, "tmpfs");
    return json_object_set(service, "volumes", map);
}

static int
load_normalize(struct import *m, const char *directory, json_t *service,
               struct error *err)
{
    json_t *files, *item;
    size_t i;

    if (load_check_types(service, err) < 0 ||
        load_list_to_map(service, "environment", err) < 0 ||
        load_list_to_map(service, "depends_on", err) < 0 ||
        load_list_to_map(service, "networks", err) < 0)
        return -1;
    load_list_of_maps(service, "secrets", "source");
    load_list_of_maps(service, "configs", "source");
    files = load_list_of_maps(service, "env_file", "path");
    json_array_foreach (files, i, item)
        load_pin(m, directory, json_object_get(item, "path"));
    return load_volumes(m, directory, service, err);
}

/* ---- merging ---- */

/* Maps are merged and lists appended, but a command is replaced. */
static void
load_merge(json_t *base, json_t *over)
{
    const char *key;
    json_t *value;

    json_object_foreach (over, key, value) {
        if (key[0] == '!')
            json_object_del(base, key + 1);
    }
    json_object_foreach (over, key, value) {
        json_t *old = json_object_get(base, key);
        bool whole = key[0] == '/' || strcmp(key, "command") == 0 ||
                     strcmp(key, "entrypoint") == 0 || strcmp(key, "test") == 0;

        if (json_is_object(old) && json_is_object(value) && key[0] != '/')
            load_merge(old, value);
        else if (json_is_array(old) && json_is_array(value) && !whole)
            json_array_extend(old, value);
        else if (!json_is_null(value) || !json_is_object(old))
            json_object_set_new(base, key, json_deep_copy(value));
    }
}

static const char *
load_directory(struct import *m, const char *path)
{
    const char *directory = dirname(arena_strdup(&m->arena, path));
    CLEANUP_FREE char *real = realpath(directory, NULL);

    return real == NULL ? directory : arena_strdup(&m->arena, real);
}

static json_t *
load_parse(struct load *l, const char *path)
{
    static const char *const with_files[] = {"secrets", "configs"};
    const char *directory = load_directory(l->m, path), *name;
    json_auto_t *root = NULL;
    json_t *value;
    void *next;

    if (l->depth > LOAD_DEPTH_MAX || ++l->file_count > LOAD_FILES_MAX) {
        error_set(l->err, ERROR_CONFIG,
                  "%s: 'extends' or 'include' has a cycle, or is too deep",
                  path);
        return NULL;
    }
    root = yaml_load_foreign(path, l->err);
    if (root == NULL)
        return NULL;
    json_array_append_new(l->m->files, json_string(path));
    json_object_foreach_safe(root, next, name, value)
    {
        if (strncmp(name, "x-", 2) == 0 && strcmp(name, "x-ordeal") != 0)
            json_object_del(root, name);
    }
    value = json_object_get(root, "name");
    if (l->depth == 0 && json_is_string(value) && !l->m->named &&
        import_interpolate(l->m, value, l->err) == 0)
        json_object_set(l->m->variables, "COMPOSE_PROJECT_NAME", value);
    json_object_del(root, "name");
    if (import_interpolate(l->m, root, l->err) < 0) {
        error_wrap(l->err, "%s", path);
        return NULL;
    }
    json_object_foreach (json_object_get(root, "services"), name, value) {
        if (name[0] != '!' && !json_is_null(value) &&
            load_normalize(l->m, directory, value, l->err) < 0) {
            error_wrap(l->err, "%s: services: %.64s", path, name);
            return NULL;
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(with_files); i++)
        json_object_foreach (json_object_get(root, with_files[i]), name, value)
            load_pin(l->m, directory, json_object_get(value, "file"));
    return TAKE(root);
}

/* Returns the service over the one that it extends. */
static json_t *
load_extended(struct load *l, const char *path, json_t *service)
{
    const json_t *extends = json_object_get(service, "extends");
    const char *name = json_is_string(extends)
                           ? json_string_value(extends)
                           : json_get_text(extends, "service");
    json_auto_t *root = NULL;
    json_t *base = NULL;

    if (extends == NULL || json_is_null(extends))
        return json_incref(service);
    if (json_get_string(extends, "file") != NULL)
        path = import_absolute(l->m, load_directory(l->m, path),
                               json_get_string(extends, "file"));
    l->depth++;
    root = load_parse(l, path);
    if (json_get_path(root, "services", name) != NULL)
        base = load_extended(l, path, json_get_path(root, "services", name));
    else if (root != NULL)
        error_set(l->err, ERROR_CONFIG, "'extends': %s has no service '%.64s'",
                  path, name);
    l->depth--;
    if (base != NULL)
        load_merge(base, service);
    return base;
}

static int load_file(struct load *l, const char *path);

static int
load_includes(struct load *l, const char *path, json_t *root)
{
    json_t *includes = load_list_of_maps(root, "include", "path"), *include;
    const char *directory = load_directory(l->m, path);
    size_t i;

    l->depth++;
    json_array_foreach (includes, i, include) {
        json_t *files = load_list_of_maps(include, "path", "path"), *file;
        size_t f;

        if (json_object_size(include) > 1)
            import_note(l->m, IMPORT_REFUSED, NULL,
                        "include: only its 'path' is read");
        json_array_foreach (files, f, file) {
            if (load_file(l, import_absolute(l->m, directory,
                                             json_get_text(file, "path"))) < 0)
                return -1;
        }
    }
    l->depth--;
    return 0;
}

static int
load_file(struct load *l, const char *path)
{
    json_auto_t *root = load_parse(l, path);
    json_t *services = json_object_get(root, "services"), *service;
    const char *name;

    if (root == NULL || load_includes(l, path, root) < 0)
        return -1;
    json_object_foreach (services, name, service) {
        json_t *whole = load_extended(l, path, service);

        if (whole == NULL)
            return -1;
        json_object_set_new(services, name, whole);
    }
    load_merge(l->m->project, root);
    return 0;
}

/* Removes the marks of base/yaml.h, and what !reset names. */
static void
load_drop_marks(json_t *map)
{
    json_auto_t *before = json_copy(map);
    const char *key;
    json_t *value;

    json_object_foreach (before, key, value) {
        load_drop_marks(value);
        if (key[0] != '!')
            continue;
        if (json_string_is(value, "reset"))
            json_object_del(map, key + 1);
        json_object_del(map, key);
    }
}

int
import_load(struct import *m, const char *path, struct error *err)
{
    if (load_file(&(struct load){.m = m, .err = err}, path) < 0)
        return -1;
    load_drop_marks(m->project);
    return 0;
}
