/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers all that translate.py needs, and writes its result as YAML. */
#include "config.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/limits.h"
#include "base/process.h"
#include "base/signals.h"
#include "base/yaml.h"
#include "systems/compose/import.h"
#include "systems/oci/oci.h"
#include "systems/program/protocol.h"
#include "systems/registry.h"

#define IMPORT_FLOW_BYTES_MAX 80
#define IMPORT_TIMEOUT_NS (120 * NS_PER_S)

void
import_release(struct import *m)
{
    json_decref(m->variables);
    json_decref(m->files);
    json_decref(m->secrets);
    json_decref(m->project);
    json_decref(m->notes);
    arena_release(&m->arena);
}

void
import_note(struct import *m, const char *fate, const char *service,
            const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    json_array_append_new(m->notes, json_pack("[s,s?,o]", fate, service,
                                              json_vsprintf(fmt, args)));
    va_end(args);
}

/* ---- the files ---- */

char *
compose_find(const char *directory)
{
    static const char *const names[] = {"compose.yaml", "compose.yml",
                                        "docker-compose.yml",
                                        "docker-compose.yaml"};

    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", directory, names[i]);

        if (path_exists(path))
            return TAKE(path);
    }
    return NULL;
}

/* Returns "compose.override.yaml" for "compose.yaml", if it exists. */
static const char *
import_override(struct import *m, const char *file)
{
    const char *dot = strrchr(file, '.');

    for (int i = 0; dot != NULL && i < 2; i++) {
        const char *path =
            arena_printf(&m->arena, "%.*s.override.%s", (int)(dot - file), file,
                         i == 0 ? "yaml" : "yml");

        if (path_exists(path))
            return path;
    }
    return NULL;
}

static bool
import_is_enabled(struct import *m, const json_t *keys, const char *profiles)
{
    const json_t *own = json_object_get(keys, "profiles");
    const char *wanted =
        arena_printf(&m->arena, ",%s,", profiles == NULL ? "" : profiles);

    for (size_t i = 0; i < json_array_size(own); i++) {
        const char *name = json_string_value(json_array_get(own, i));

        if (name != NULL &&
            strstr(wanted, arena_printf(&m->arena, ",%s,", name)) != NULL)
            return true;
    }
    return json_array_size(own) == 0 || strstr(wanted, ",*,") != NULL;
}

static int
import_select(struct import *m, const char *profiles, struct error *err)
{
    json_t *services = json_object_get(m->project, "services"), *keys;
    const char *name;
    void *next;

    if (json_object_size(services) == 0)
        return error_set(err, ERROR_CONFIG,
                         "there is no map 'services' at the top level");
    json_object_foreach_safe(services, next, name, keys)
    {
        if (!json_is_object(keys))
            return error_set(err, ERROR_CONFIG,
                             "services: %.64s: a service must be a map", name);
        if (!import_is_enabled(m, keys, profiles))
            import_note(m, IMPORT_DROPPED, name,
                        "services: --profile enables none of their 'profiles'");
        else if (json_get_is(keys, "scale", "0") ||
                 json_get_is(json_object_get(keys, "deploy"), "replicas", "0"))
            import_note(m, IMPORT_DROPPED, name, "services: 'replicas' is 0");
        else
            continue;
        json_object_del(services, name);
    }
    return json_object_size(services) == 0
               ? error_set(err, ERROR_CONFIG,
                           "no service is enabled; choose one with --profile")
               : 0;
}

static const char *
import_real_path(struct import *m, const char *path, struct error *err)
{
    CLEANUP_FREE char *real = realpath(path, NULL);

    if (real != NULL)
        return arena_strdup(&m->arena, real);
    error_errno(err, ERROR_CONFIG, errno, "'%s'", path);
    return NULL;
}

static int
import_read_files(struct import *m, const struct compose_options *o,
                  const char *first, struct error *err)
{
    const char *override = import_override(m, first);

    if (import_load(m, first, err) < 0 ||
        (override != NULL && first != o->files[0] &&
         import_load(m, override, err) < 0))
        return -1;
    if (override != NULL && first == o->files[0] && o->files[1] == NULL)
        import_note(m, IMPORT_DROPPED, NULL,
                    "%s: 'docker compose up' reads it too; name the directory "
                    "to include it",
                    override);
    for (const char *const *file = o->files + 1; *file != NULL; file++)
        if (import_load(m, *file, err) < 0)
            return -1;
    return 0;
}

/* Completes "environment" from "env_file" and from the variables. */
static int
import_environment(struct import *m, json_t *keys, struct error *err)
{
    json_auto_t *all = json_object();
    const char *name;
    json_t *value;
    size_t i;

    json_array_foreach (json_object_get(keys, "env_file"), i, value) {
        const json_t *required = json_object_get(value, "required");
        const char *path = json_get_text(value, "path");

        if (json_object_get(value, "format") != NULL)
            import_note(m, IMPORT_REFUSED, NULL,
                        "env_file.format: the file is read as a .env file");
        if ((required == NULL || import_is_true(required) ||
             path_exists(path)) &&
            import_read_env(m, path, all, err) < 0)
            return error_wrap(err, "env_file");
    }
    json_object_update(all, json_object_get(keys, "environment"));
    json_object_foreach (all, name, value) {
        if (json_is_null(value))
            json_object_set_new(all, name,
                                json_pack("s?", import_variable(m, name)));
    }
    return json_object_set(keys, "environment", all);
}

static int
import_read(struct import *m, const struct compose_options *o,
            struct error *err)
{
    CLEANUP_FREE char *found = compose_find(o->files[0]);
    const char *first = found != NULL ? found : o->files[0];
    const char *env, *name, *profiles;
    json_t *keys;

    if (!(m->output = import_real_path(m, o->output, err)) ||
        !(m->directory = import_real_path(
              m, dirname(arena_strdup(&m->arena, first)), err)))
        return -1;
    env = o->env_file != NULL ? import_real_path(m, o->env_file, err)
                              : import_absolute(m, m->directory, ".env");
    if (env == NULL || ((o->env_file != NULL || path_exists(env)) &&
                        import_read_env(m, env, m->variables, err) < 0))
        return -1;
    m->named = import_variable(m, "COMPOSE_PROJECT_NAME") != NULL;
    if (!m->named)
        json_object_set_new(m->variables, "COMPOSE_PROJECT_NAME",
                            json_string(strrchr(m->directory, '/') + 1));
    if (import_read_files(m, o, first, err) < 0)
        return -1;
    profiles =
        o->profiles[0] == NULL ? import_variable(m, "COMPOSE_PROFILES") : "";
    for (const char *const *p = o->profiles; *p != NULL; p++)
        profiles = arena_printf(&m->arena, "%s,%s", profiles, *p);
    if (import_select(m, profiles, err) < 0)
        return -1;
    json_object_foreach (json_object_get(m->project, "services"), name, keys) {
        if (import_environment(m, keys, err) < 0)
            return error_wrap(err, "services: %.64s", name);
    }
    return 0;
}

/* ---- the translation ---- */

/* Adds the image's configuration to "images". */
static int
import_add_image(struct import *m, json_t *input, const char *reference,
                 bool offline, struct error *err)
{
    const struct oci_request request = {.reference = reference,
                                        .directory = m->directory,
                                        .given_up = signals_came,
                                        .offline = offline};
    CLEANUP(oci_release) struct oci_image image = {0};

    if (oci_open(&request, &image, err) < 0)
        return -1;
    json_object_set(json_object_get(input, "images"), reference,
                    json_object_get(image.facts, "config"));
    return 0;
}

static json_t *
import_input(struct import *m, const struct compose_options *o)
{
    json_t *paths = json_object(), *built_in = json_array(), *keys;
    json_t *input = json_pack(
        "{s:O, s:s, s:s, s:s, s:O, s:{}, s:o, s:O, s:O, s:s?, s:O?, s:b, s:o}",
        "project", m->project, "name",
        import_variable(m, "COMPOSE_PROJECT_NAME"), "directory", m->directory,
        "output", m->output, "files", m->files, "images", "paths", paths,
        "notes", m->notes, "secrets", m->secrets, "connect", o->connect,
        "protocols", protocol_table(), "has_client",
        path_exists(arena_printf(&m->arena, "%s/client.py", m->output)),
        "built_in", built_in);
    const char *name;

    if (input == NULL)
        return NULL;
    for (const struct system_entry *e = system_registry; e->system; e++)
        json_array_append_new(built_in, json_string(e->system->name));
    json_object_foreach (json_object_get(m->project, "services"), name, keys) {
        const char *image = json_get_text(keys, "image");
        size_t len = oci_path_length(image, m->directory);
        struct error absent = {0};

        import_add_image(m, input, image, true, &absent);
        if (len > 0)
            json_object_set_new(
                paths, image,
                json_pack("[s,s]",
                          import_absolute(m, m->directory,
                                          arena_strndup(&m->arena, image, len)),
                          image + len));
    }
    return input;
}

static json_t *
import_translate(const json_t *input, struct error *err)
{
    CLEANUP_FREE char *command = protocol_python("compose/translate.py", "");
    CLEANUP_FREE char *text = json_dumps(input, JSON_COMPACT);
    CLEANUP(process_result_release) struct process_result r;
    json_auto_t *output = NULL;

    process_result_init(&r);
    if (text == NULL)
        error_set(err, ERROR_CONFIG, "a path or an option is not UTF-8");
    if (text == NULL ||
        process_run((const char *const[]){"sh", "-c", command, NULL},
                    &(struct process_options){.input = text,
                                              .input_len = strlen(text),
                                              .output_max = 64u << 20},
                    clock_now_ns(clock_monotonic()) + IMPORT_TIMEOUT_NS, &r,
                    err) < 0)
        return NULL;
    output = json_loadb(buf_text(&r.out), r.out.len, 0, NULL);
    if (output == NULL)
        error_set(err, ERROR_ENVIRONMENT, "translate.py failed: %s",
                  buf_text(&r.err) + (r.err.len > 300 ? r.err.len - 300 : 0));
    else if (json_get_string(output, "error") != NULL)
        error_set(err, ERROR_CONFIG, "%s", json_get_text(output, "error"));
    else
        return TAKE(output);
    return NULL;
}

/* Only the images that the system keeps are pulled, and they may tell more. */
static json_t *
import_pull(struct import *m, json_t *input, json_t *output, struct error *err)
{
    bool pulled = false;
    json_t *image;
    size_t i;

    json_array_foreach (json_object_get(output, "images"), i, image) {
        const char *reference = json_string_value(image);

        if (json_get_path(input, "images", reference) != NULL)
            continue;
        if (import_add_image(m, input, reference, false, err) < 0)
            return NULL;
        pulled = true;
    }
    return pulled ? import_translate(input, err) : json_incref(output);
}

static bool
import_fits_line(const json_t *value)
{
    CLEANUP_FREE char *dump = json_dumps(value, 0);

    return (json_is_array(value) || json_object_get(value, "secret")) &&
           strlen(dump) <= IMPORT_FLOW_BYTES_MAX;
}

int
compose_import(const struct compose_options *o, struct compose_result *ret,
               struct error *err)
{
    CLEANUP(import_release)
    struct import m = {.variables = json_object(),
                       .files = json_array(),
                       .secrets = json_array(),
                       .project = json_object(),
                       .notes = json_array()};
    json_auto_t *input = NULL, *first = NULL, *output = NULL;

    ret->yaml.max = ret->notes.max = SCENARIO_BYTES_MAX / 2;
    if (import_read(&m, o, err) < 0) {
        err->kind = ERROR_CONFIG;
        return -1;
    }
    input = import_input(&m, o);
    if ((first = import_translate(input, err)) == NULL)
        return -1;
    output = o->pull && json_get_int(first, "refused") == 0
                 ? import_pull(&m, input, first, err)
                 : json_incref(first);
    if (output == NULL)
        return -1;
    buf_puts(&ret->notes, json_get_text(output, "notes"));
    ret->refused_count = (unsigned)json_get_int(output, "refused");
    ret->files = json_incref(json_object_get(output, "files"));
    if (json_get_text(output, "question")[0] != '\0')
        ret->question = xstrdup(json_get_text(output, "question"));
    return yaml_write(json_object_get(output, "system"), import_fits_line,
                      &ret->yaml)
               ? 0
               : error_set(err, ERROR_CONFIG,
                           "the system.yaml would exceed %zu KiB",
                           ret->yaml.max >> 10);
}

void
compose_result_release(struct compose_result *r)
{
    buf_release(&r->yaml);
    buf_release(&r->notes);
    free(r->question);
    json_decref(r->files);
}
