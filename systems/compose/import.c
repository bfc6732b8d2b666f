/* SPDX-License-Identifier: Apache-2.0 */
/* The order of an import's steps, and the keys that concern one service. */
#include "config.h"

#include <errno.h>
#include <libgen.h>
#include <string.h>

#include "base/file.h"
#include "base/limits.h"
#include "base/text/quote.h"
#include "systems/compose/import.h"
#include "systems/oci/oci.h"
#include "systems/system.h"

static void
import_release(struct import *m)
{
    json_decref(m->variables);
    json_decref(m->secrets);
    json_decref(m->file_secrets);
    json_decref(m->project);
    json_decref(m->roles);
    json_decref(m->notes);
    arena_release(&m->arena);
}

/* ---- one service ---- */

static const char *
import_secret_name(const struct import *m, const char *text)
{
    const char *name;
    json_t *secret;

    json_object_foreach (m->secrets, name, secret) {
        if (json_string_is(secret, text))
            return name;
    }
    return NULL;
}

static int
import_env(struct import *m, const json_t *keys, json_t *role,
           struct error *err)
{
    json_auto_t *all = json_object(), *env = json_object();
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
        const char *text = json_is_null(value) ? import_variable(m, name)
                                               : json_string_value(value);
        const char *secret = import_secret_name(m, text);

        if (text == NULL && !json_is_null(value))
            return error_set(err, ERROR_CONFIG,
                             "environment: '%.80s' must be text", name);
        if (text == NULL)
            import_note(m, IMPORT_DROPPED, NULL, "$%s: it is not set", name);
        else
            json_object_set_new(env, name,
                                secret != NULL
                                    ? json_pack("{s:s}", "secret", secret)
                                    : import_literal(text));
    }
    return json_object_size(env) == 0 ? 0 : json_object_set(role, "env", env);
}

static int
import_words(const json_t *keys, const char *key, json_t *role,
             struct error *err)
{
    const json_t *value = json_object_get(keys, key);
    json_auto_t *words = json_array();

    if (json_is_string(value))
        return json_object_set_new(role, key,
                                   import_literal(json_string_value(value)));
    for (size_t i = 0; i < json_array_size(value); i++) {
        const char *word = json_string_value(json_array_get(value, i));

        if (word == NULL)
            return error_set(err, ERROR_CONFIG,
                             "'%s': each item must be text; put text with ': ' "
                             "in quotes",
                             key);
        json_array_append_new(words, import_literal(word));
    }
    return json_is_array(value) ? json_object_set(role, key, words) : 0;
}

/* A built image gets a path: a registry may have a stranger's of that name. */
static int
import_image(struct import *m, const char *service, const json_t *keys,
             json_t *role, struct error *err)
{
    const char *image = json_get_text(keys, "image");
    size_t len = oci_path_length(image, m->directory);

    if (json_object_get(keys, "build") != NULL && len == 0) {
        const char *name = image[0] == '\0'
                               ? service
                               : basename(arena_strdup(&m->arena, image));

        image = arena_printf(&m->arena, "./%s.tar", import_name(m, name));
        import_note(m, IMPORT_REFUSED, service,
                    "build: build the image, and 'docker save' it as %s",
                    image);
    } else if (image[0] == '\0') {
        return error_set(err, ERROR_CONFIG, "it has no 'image'");
    } else if (len > 0) {
        image = arena_printf(
            &m->arena, "%s%s",
            import_relative(
                m, import_absolute(m, m->directory,
                                   arena_strndup(&m->arena, image, len))),
            image + len);
    }
    return json_object_set_new(role, "image", json_string(image));
}

/* Returns a shell command that waits for the health check, or NULL. */
static json_t *
import_health_wait(const json_t *check)
{
    CLEANUP(buf_release) struct buf text = {.max = SCENARIO_BYTES_MAX};
    const json_t *test = json_object_get(check, "test");
    bool direct = json_string_is(json_array_get(test, 0), "CMD");

    if (import_is_true(json_object_get(check, "disable")) ||
        (!json_is_string(test) && json_array_size(test) < 2))
        return NULL;
    buf_printf(&text, "until in-image%s", direct ? "" : " /bin/sh -c");
    for (size_t i = 1; i < (json_is_array(test) ? json_array_size(test) : 2);
         i++) {
        const char *word = json_string_value(
            json_is_array(test) ? json_array_get(test, i) : test);

        buf_puts(&text, " ");
        text_shell(&text, word == NULL ? "" : word);
    }
    buf_puts(&text, "; do sleep 1; done");
    return import_literal(buf_text(&text));
}

/* Roles in "after" wait for "setup". */
static void
import_setup(struct import *m, const char *service, const json_t *keys,
             json_t *role)
{
    const json_t *check = json_object_get(keys, "healthcheck");
    bool awaited = json_object_del(role, "awaited") == 0;
    bool retries =
        strncmp(json_get_text(keys, "restart"), "on-failure", 10) == 0;

    if (json_get_bool(role, "helper")) {
        json_object_del(role, "ports");
        json_object_set_new(role, "start", json_string("exec sleep 100000000"));
        json_object_set_new(role, "setup",
                            json_string(retries
                                            ? "until in-image; do sleep 1; done"
                                            : "in-image"));
        import_note(m, IMPORT_CHANGED, service,
                    "services: it runs once to its end, as the 'setup' of a "
                    "helper");
    } else if (awaited && json_object_set_new(role, "setup",
                                              import_health_wait(check)) == 0) {
        import_note(m, IMPORT_CHANGED, service,
                    "healthcheck: 'setup' repeats its test each second until "
                    "it first succeeds");
        return;
    }
    if (check != NULL)
        import_note(m, IMPORT_DROPPED, service,
                    "healthcheck: a node serves when its first port or its "
                    "'status' says so");
}

static int
import_service(struct import *m, const char *service, const json_t *keys,
               json_t *role, struct error *err)
{
    static const char *const plain[] = {"user", "working_dir", "stop_signal"};

    if (import_image(m, service, keys, role, err) < 0 ||
        import_words(keys, "entrypoint", role, err) < 0 ||
        import_words(keys, "command", role, err) < 0 ||
        import_words(keys, "hostname", role, err) < 0 ||
        import_env(m, keys, role, err) < 0)
        return error_wrap(err, "services: %.64s", service);
    for (size_t i = 0; i < ARRAY_LEN(plain); i++)
        if (json_get_text(keys, plain[i])[0] != '\0')
            json_object_set(role, plain[i], json_object_get(keys, plain[i]));
    import_mounts(m, service, role);
    import_setup(m, service, keys, role);
    return 0;
}

/* ---- the project ---- */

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
    const char *name;
    json_t *keys;
    void *next;

    m->services = json_object_get(m->project, "services");
    if (json_object_size(m->services) == 0)
        return error_set(err, ERROR_CONFIG,
                         "there is no map 'services' at the top level");
    json_object_foreach_safe(m->services, next, name, keys)
    {
        if (!import_is_enabled(m, keys, profiles))
            import_note(m, IMPORT_DROPPED, name,
                        "services: --profile enables none of their 'profiles'");
        else if (json_get_is(keys, "scale", "0") ||
                 json_get_is(json_object_get(keys, "deploy"), "replicas", "0"))
            import_note(m, IMPORT_DROPPED, name, "services: 'replicas' is 0");
        else
            continue;
        json_object_del(m->services, name);
    }
    return json_object_size(m->services) == 0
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
import_read(struct import *m, const struct compose_options *o,
            struct error *err)
{
    const char *env, *name, *profiles;

    if (!(m->output = import_real_path(m, o->output, err)) ||
        !(m->directory = import_real_path(
              m, dirname(arena_strdup(&m->arena, o->files[0])), err)))
        return -1;
    env = o->env_file != NULL ? o->env_file
                              : import_absolute(m, m->directory, ".env");
    if ((o->env_file != NULL || path_exists(env)) &&
        import_read_env(m, env, m->variables, err) < 0)
        return -1;
    name = strrchr(m->directory, '/') + 1;
    if (import_variable(m, "COMPOSE_PROJECT_NAME") == NULL)
        json_object_set_new(m->variables, "COMPOSE_PROJECT_NAME",
                            json_string(name));
    for (const char *const *file = o->files; *file != NULL; file++)
        if (import_load(m, *file, err) < 0)
            return -1;
    profiles =
        o->profiles[0] == NULL ? import_variable(m, "COMPOSE_PROFILES") : "";
    for (const char *const *p = o->profiles; *p != NULL; p++)
        profiles = arena_printf(&m->arena, "%s,%s", profiles, *p);
    return import_select(m, profiles, err);
}

static json_t *
import_system(struct import *m)
{
    const char *name =
        import_name(m, json_get_string_or(m->project, "name",
                                          strrchr(m->directory, '/') + 1));
    json_t *roles = json_object(), *role;
    const char *service;

    json_object_foreach (m->roles, service, role) {
        json_object_set(roles, json_get_text(role, "name"), role);
        json_object_del(role, "name");
    }
    return json_pack("{s:s+, s:s, s:[s], s:o}", "name", name,
                     system_find(name) != NULL ? "-compose" : "", "client",
                     "python3 client.py", "capabilities", "register", "roles",
                     roles);
}

/* Whether any string of the description has the text. */
static bool
import_has_text(json_t *json, const char *text)
{
    json_auto_t *literal = import_literal(text);
    const char *string = json_string_value(json), *key;
    bool found =
        string != NULL && (strstr(string, text) != NULL ||
                           strstr(string, json_string_value(literal)) != NULL);
    json_t *item;
    size_t i;

    json_array_foreach (json, i, item)
        found = found || import_has_text(item, text);
    json_object_foreach (json, key, item)
        found = found || import_has_text(item, text);
    return found;
}

/* A secret cannot be passed by its name if it is only a part of a text, or if
 * Ordeal's environment does not have it. */
static void
import_note_secrets(struct import *m, json_t *system)
{
    const char *key;
    json_t *value;

    json_object_foreach (m->secrets, key, value) {
        if (import_has_text(system, json_string_value(value)))
            import_note(m, IMPORT_CHANGED, NULL,
                        "$%s: system.yaml has its value in clear text", key);
    }
    json_object_foreach (m->file_secrets, key, value) {
        if (import_has_text(system, key))
            import_note(m, IMPORT_CHANGED, NULL,
                        "$%s: system.yaml has its value in clear text; "
                        "export it, and write {secret: %s} there",
                        json_string_value(value), json_string_value(value));
    }
}

int
compose_import(const struct compose_options *o, struct compose_result *ret,
               struct error *err)
{
    CLEANUP(import_release)
    struct import m = {.variables = json_object(),
                       .secrets = json_object(),
                       .file_secrets = json_object(),
                       .project = json_object(),
                       .roles = json_object(),
                       .notes = json_pack("{s:{}, s:{}, s:{}}", IMPORT_REFUSED,
                                          IMPORT_DROPPED, IMPORT_CHANGED)};
    json_auto_t *system = NULL;
    const char *service;
    json_t *keys;

    ret->yaml.max = ret->notes.max = SCENARIO_BYTES_MAX / 2;
    if (import_read(&m, o, err) < 0 || import_topology(&m, err) < 0)
        return -1;
    json_object_foreach (m.services, service, keys) {
        if (import_service(&m, service, keys, json_object_get(m.roles, service),
                           err) < 0)
            return -1;
    }
    system = import_system(&m);
    if (import_write(system, &ret->yaml, err) < 0)
        return -1;
    import_note_unread(&m);
    import_note_secrets(&m, system);
    import_print_notes(&m, ret);
    return 0;
}

void
compose_result_release(struct compose_result *r)
{
    buf_release(&r->yaml);
    buf_release(&r->notes);
}
