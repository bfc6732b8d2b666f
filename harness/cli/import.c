/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "base/yaml.h"
#include "harness/cli/import.h"
#include "harness/run/parts.h"

/* A system or a scenario may have "services" too. */
static bool
import_has_compose_keys(const char *path)
{
    static const char *const ours[] = {
        "id",    "workload", "client", "protocol", "start",
        "roles", "ports",    "image",  "binary",   "workloads"};
    struct error ignored = {0};
    json_auto_t *root = yaml_load_foreign(path, &ignored);
    const char *name = json_get_text(root, "name");
    bool named = strstr(basename(path), "compose") != NULL;

    for (size_t i = 0; i < ARRAY_LEN(ours); i++)
        if (json_object_get(root, ours[i]) != NULL)
            return false;
    if (root == NULL) /* the import names the mistake */
        return named;
    return (json_object_get(root, "services") != NULL ||
            json_object_get(root, "include") != NULL) &&
           (named || (!scenario_is_file(name) && !parts_has_system(name)));
}

bool
import_is_foreign(const char *path)
{
    CLEANUP_FREE char *own = xasprintf("%s/system.yaml", path);
    CLEANUP_FREE char *bundle = xasprintf("%s/scenario.yaml", path);
    CLEANUP_FREE char *inside = compose_find(path);
    const char *dot = strrchr(path, '.');

    if (path_exists(own) || parts_has_system(path))
        return false;
    if (inside != NULL || (!path_exists(bundle) && compose_has_manifests(path)))
        return true;
    return dot != NULL && path_exists(path) &&
           (strcmp(dot, ".yaml") == 0 || strcmp(dot, ".yml") == 0) &&
           import_has_compose_keys(path);
}

int
import_save(const char *dir, const struct compose_result *r, struct error *err)
{
    CLEANUP_FREE char *own = xasprintf("%s/system.yaml", dir);
    CLEANUP(buf_release) struct buf text = {.max = SIZE_MAX / 2};
    const char *path;
    json_t *content;

    json_object_foreach (r->files, path, content) {
        CLEANUP_FREE char *parent =
            xasprintf("%.*s", (int)(strrchr(path, '/') - path), path);
        mode_t mode = strcmp(basename(path), "secrets.env") == 0 ? 0600 : 0644;

        if (dir_make(parent, 0777, err) < 0 ||
            file_write_atomic(path, json_string_value(content),
                              json_string_length(content), mode, err) < 0)
            return -1;
    }
    buf_puts(&text, "# Imported. docs/SYSTEM.md explains the keys.\n");
    for (const char *line = buf_text(&r->notes); *line != '\0';) {
        size_t len = strcspn(line, "\n");

        buf_printf(&text, "# %.*s\n", (int)len, line);
        line += len + (line[len] != '\0');
    }
    buf_puts(&text, buf_text(&r->yaml));
    return file_write_atomic(own, text.data, text.len, 0644, err);
}

/* One directory for each file and option, so that a bundle finds it again. */
static char *
import_cache_dir(const char *path, const char *connect)
{
    CLEANUP_FREE char *real =
        realpath(strcmp(path, "-") == 0 ? "." : path, NULL);
    CLEANUP_FREE char *key =
        xasprintf("%s%s\n%s", real == NULL ? path : real,
                  strcmp(path, "-") == 0 ? "/-" : "", connect ? connect : "");
    CLEANUP_FREE char *name = NULL;
    struct rng rng;

    rng_init(&rng, 0);
    rng = rng_fork(&rng, key, 0);
    name = xasprintf("imports/%016" PRIx64, rng_below(&rng, UINT64_MAX));
    return cache_path(name);
}

char *
import_for_run(const char *path, const char *connect, struct error *err)
{
    CLEANUP(compose_result_release) struct compose_result r = {0};
    CLEANUP_FREE char *dir = import_cache_dir(path, connect);
    const struct compose_options o = {.files =
                                          (const char *const[]){path, NULL},
                                      .profiles = (const char *const[]){NULL},
                                      .output = dir,
                                      .connect = connect,
                                      .pull = true};

    if (dir_make(dir, 0700, err) < 0 || compose_import(&o, &r, err) < 0)
        return NULL;
    fprintf(stderr, "%s\n", buf_text(&r.notes));
    if (r.refused_count > 0)
        error_set(err, ERROR_CONFIG,
                  "the system may not work without what was refused; change "
                  "the file, or edit the result of 'ordeal system import'");
    else if (r.question != NULL)
        error_set(err, ERROR_CONFIG, "%s", r.question);
    else if (import_save(dir, &r, err) == 0)
        return TAKE(dir);
    return NULL;
}
