/* SPDX-License-Identifier: Apache-2.0 */
/* Directories are absolute here, and the root is "". */
#include "config.h"

#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/keys/keys.h"
#include "base/log.h"
#include "harness/scenario/scenario.h"
#include "harness/scenario/system-path.h"
#include "harness/scenario/system-secrets.h"

#define PATH_PORTABLE ".../"
#define PATH_PIN "/./"
#define PATH_CHECKOUT_FILE "checkout.txt"
#define PATH_BYTES_MAX 4096

/* One of a system's paths, split at its checkout. */
struct system_path {
    json_t *value;
    const char *text;
    bool is_name;         /* a directory counts only with a system.yaml */
    const char *checkout; /* of a pinned path, or NULL */
    const char *inside;   /* of a pinned or portable path, or NULL */
};

static void
path_add_values(json_t *all, const json_t *map, unsigned place, unsigned type)
{
    FOR_EACH_KEY (k, place) {
        json_t *value = json_object_get(map, k->name);

        if (k->shape != KEY_ONE || k->build == KEY_BUILD_CREDENTIAL)
            continue;
        if ((k->type & type) != 0 && json_is_string(value))
            json_array_append(all, value);
        path_add_values(all, value, key_nested_place(k, value), type);
    }
}

/* Returns the system's name, and then its paths. */
static json_t *
path_list(json_t *system)
{
    json_t *all = json_pack("[O?]", json_is_string(system)
                                        ? system
                                        : json_object_get(system, "name"));

    path_add_values(all, system, AT_TOP, KEY_PATH);
    return all;
}

/* Adds the file with its passwords, which is no part of another commit. */
static json_t *
path_list_to_save(json_t *system)
{
    json_t *all = path_list(system);

    json_array_append(all, json_object_get(system, SYSTEM_SECRETS_KEY));
    return all;
}

/* Returns false if that item of path_list() is not a path. */
static bool
path_parse(const json_t *paths, size_t index, struct arena *a,
           struct system_path *p)
{
    const char *pin;

    *p = (struct system_path){.is_name = index == 0,
                              .value = json_array_get(paths, index)};
    if (!json_is_string(p->value))
        return false;
    p->text = arena_strdup(a, json_string_value(p->value));
    pin = p->text[0] == '/' ? strstr(p->text, PATH_PIN) : NULL;
    if (pin != NULL) {
        p->checkout = arena_printf(a, "%.*s", (int)(pin - p->text), p->text);
        p->inside = pin + strlen(PATH_PIN);
    } else if (strncmp(p->text, PATH_PORTABLE, strlen(PATH_PORTABLE)) == 0) {
        p->inside = p->text + strlen(PATH_PORTABLE);
    }
    return !p->is_name || scenario_is_file(p->text);
}

static char *
path_real(const char *path, struct arena *a)
{
    CLEANUP_FREE char *real = realpath(path, NULL);

    return arena_strdup(a, real == NULL || real[1] == '\0' ? "" : real);
}

static char *
path_directory_of(const char *file, struct arena *a)
{
    return path_real(file == NULL ? "." : dirname(arena_strdup(a, file)), a);
}

/* Cuts off the last name. Returns false at the root. */
static bool
path_go_up(char *dir)
{
    char *slash = strrchr(dir, '/');

    if (slash != NULL)
        *slash = '\0';
    return slash != NULL;
}

static bool
path_contains(const char *dir, const char *path)
{
    size_t len = strlen(dir);

    return strncmp(dir, path, len) == 0 &&
           (path[len] == '/' || path[len] == '\0');
}

static bool
path_is_git_top(const char *dir, struct arena *a)
{
    return path_exists(arena_printf(a, "%s/.git", dir));
}

/* Returns the top of the git checkout that contains a real path, or NULL. */
static char *
path_git_top(const char *real, struct arena *a)
{
    char *dir = arena_strdup(a, real);

    while (!path_is_git_top(dir, a))
        if (!path_go_up(dir))
            return NULL;
    return dir;
}

static bool
path_is_in(const struct system_path *p, const char *dir, struct arena *a)
{
    const char *whole = arena_printf(a, "%s/%s", dir, p->inside);
    struct stat st;

    return stat(whole, &st) == 0 &&
           (!p->is_name || !S_ISDIR(st.st_mode) ||
            path_exists(arena_printf(a, "%s/system.yaml", whole)));
}

/* Moves 'dir' up to the nearest directory that has the path. Otherwise it ends
 * at the top of its git checkout, or at the root. */
static bool
path_search(const struct system_path *p, char *dir, struct arena *a)
{
    do {
        if (path_is_in(p, dir, a))
            return true;
    } while (!path_is_git_top(dir, a) && path_go_up(dir));
    return false;
}

/* ---- loading ---- */

static void
path_set_checkout(const struct system_path *p, const char *dir, struct arena *a)
{
    json_string_set(p->value,
                    strcmp(dir, path_real(".", a)) == 0
                        ? arena_printf(a, "./%s", p->inside)
                        : arena_printf(a, "%s" PATH_PIN "%s", dir, p->inside));
}

/* Returns the directory that has the path, from the working directory up to the
 * top of its git checkout. NULL if none has. */
static const char *
path_search_from_here(const struct system_path *p, struct arena *a)
{
    char *dir = path_real(".", a);

    if (path_git_top(dir, a) == NULL)
        return path_is_in(p, dir, a) ? dir : NULL;
    return path_search(p, dir, a) ? dir : NULL;
}

/* A download may lie below any namesake of its system. So a directory outside
 * git yields to the git checkout in which the user works. */
static const char *
path_prefer_here(const struct system_path *p, const char *found,
                 struct arena *a)
{
    const char *here = path_search_from_here(p, a);

    return here != NULL && path_git_top(here, a) != NULL &&
                   path_git_top(found, a) == NULL
               ? here
               : found;
}

static int
path_resolve_portable(const struct system_path *p, const char *file,
                      struct arena *a, struct error *err)
{
    char *dir = path_directory_of(file, a), *cwd = path_real(".", a);
    CLEANUP_FREE char *noted =
        file_read(arena_printf(a, "%s/" PATH_CHECKOUT_FILE, dir),
                  PATH_BYTES_MAX, NULL, &(struct error){0});

    if (noted != NULL && path_is_in(p, noted, a))
        path_set_checkout(p, noted, a);
    else if (path_search(p, dir, a))
        path_set_checkout(p, path_prefer_here(p, dir, a), a);
    else if (path_contains(dir, cwd) && path_is_in(p, cwd, a))
        path_set_checkout(p, cwd, a); /* the file is in no other checkout */
    else
        return error_key(err, "system",
                         "system: no '%s' in the directory of this file or "
                         "above it; move the file into the system's checkout, "
                         "or give --system",
                         p->inside);
    return 0;
}

/* A directory above the recorded checkout is not a copy of it. */
static void
path_resolve_pinned(const struct system_path *p, const char *file,
                    struct arena *a)
{
    const char *recorded = path_real(p->checkout, a);
    const char *here = path_search_from_here(p, a);
    char *dir = path_directory_of(file, a);
    bool remains = path_exists(p->text);

    if (file != NULL && path_search(p, dir, a) &&
        !(remains && path_contains(dir, recorded)))
        path_set_checkout(p, path_prefer_here(p, dir, a), a);
    else if (!remains && here != NULL)
        path_set_checkout(p, here, a);
}

/* Warns of an absolute path if another system of that name lies above the
 * file or in the working directory. */
static void
path_warn_of_namesake(const struct system_path *p, const char *file,
                      struct arena *a)
{
    const char *used = path_real(json_string_value(p->value), a), *nearer;
    CLEANUP_FREE char *cache = cache_path(""); /* Ordeal chose such a path */
    struct system_path namesake = *p;
    char *dir = path_directory_of(file, a);

    if (file == NULL || !p->is_name || p->text[0] != '/' || used[0] == '\0' ||
        (path_exists(cache) && path_contains(path_real(cache, a), used)))
        return;
    namesake.inside = p->inside ?: strrchr(used, '/') + 1;
    if (!path_search(&namesake, dir, a) ||
        strcmp(path_real(arena_printf(a, "%s/%s", dir, namesake.inside), a),
               used) == 0)
        dir = path_real(".", a);
    nearer = path_real(arena_printf(a, "%s/%s", dir, namesake.inside), a);
    if (path_is_in(&namesake, dir, a) && strcmp(nearer, used) != 0)
        log_warning("scenario", "%s tests %s, not %s; --system changes that",
                    file, used, nearer);
}

int
system_paths_resolve(json_t *system, const char *file, struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *paths = path_list_to_save(system);
    struct system_path p;

    for (size_t i = 0; i < json_array_size(paths); i++) {
        if (!path_parse(paths, i, &a, &p))
            continue;
        if (p.checkout != NULL)
            path_resolve_pinned(&p, file, &a);
        else if (p.inside != NULL &&
                 path_resolve_portable(&p, file, &a, err) < 0)
            return -1;
        path_warn_of_namesake(&p, file, &a);
    }
    return 0;
}

void
system_paths_make_absolute(json_t *system, const char *dir)
{
    json_auto_t *values = json_array();
    size_t path_count, i;
    json_t *value;

    path_add_values(values, system, AT_TOP, KEY_PATH);
    path_count = json_array_size(values);
    path_add_values(values, system, AT_TOP, KEY_IMAGE);
    json_array_foreach (values, i, value) {
        const char *text = json_string_value(value);
        CLEANUP_FREE char *whole = xasprintf("%s/%s", dir, text);

        if (i < path_count ? text[0] != '/' : text[0] == '.')
            json_string_set(value, whole);
    }
}

/* ---- other commits ---- */

/* As path_real(), but the last names need not exist: a build may make them. */
static const char *
path_real_prefix(const char *path, struct arena *a)
{
    const char *whole =
        arena_printf(a, "%s/%s", path[0] == '/' ? "" : ".", path);
    char *prefix = arena_strdup(a, whole);

    while (!path_exists(prefix) && path_go_up(prefix))
        continue;
    return arena_printf(a, "%s%s", path_real(prefix, a),
                        whole + strlen(prefix));
}

char *
system_paths_find_repository(json_t *system)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *paths = path_list(system);
    const char *top = NULL;
    struct system_path p;

    for (size_t i = 0; top == NULL && i < json_array_size(paths); i++)
        if (path_parse(paths, i, &a, &p))
            top = path_git_top(path_real_prefix(p.text, &a), &a);
    return xstrdup_or_null(top);
}

void
system_paths_move(json_t *system, const char *from, const char *to)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *paths = path_list(system);
    struct system_path p;

    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *real;

        if (!path_parse(paths, i, &a, &p))
            continue;
        real = path_real_prefix(p.text, &a);
        json_string_set(p.value,
                        path_contains(from, real)
                            ? arena_printf(&a, "%s%s", to, real + strlen(from))
                            : real);
    }
}

/* ---- saving ---- */

/* Splits the real path at the top of the git checkout above it, if any. */
static bool
path_split_at_git_top(struct system_path *p, struct arena *a)
{
    const char *real = path_real(p->text, a);
    const char *dir = path_git_top(real, a);

    if (dir == NULL || dir[0] == '\0' || strcmp(dir, real) == 0)
        return false;
    p->checkout = dir;
    p->inside = real + strlen(dir) + 1;
    return true;
}

/* The system's own directory is not the checkout if git knows a larger one. */
static bool
path_split_from_within(struct system_path *p, struct arena *a)
{
    return p->is_name &&
           path_contains(path_real(p->text, a), path_real(".", a)) &&
           path_split_at_git_top(p, a);
}

void
system_paths_pin(json_t *system)
{
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP_FREE char *cwd = get_current_dir_name();
    json_auto_t *paths = path_list_to_save(system);
    struct system_path p;

    for (size_t i = 0; cwd != NULL && i < json_array_size(paths); i++) {
        if (!path_parse(paths, i, &a, &p) || p.text[0] == '/' ||
            !path_exists(p.text))
            continue;
        if (!path_split_from_within(&p, &a)) {
            p.checkout = cwd;
            p.inside = p.text + (strncmp(p.text, "./", 2) == 0 ? 2 : 0);
        }
        json_string_set(p.value, arena_printf(&a, "%s" PATH_PIN "%s",
                                              p.checkout, p.inside));
    }
}

/*
 * Splits a plain path at its checkout: the nearest of the working directory, a
 * git top, and its own parent if that contains the working directory. Returns
 * false if it has none, as an imported compose file in the cache.
 */
static bool
path_find_checkout(struct system_path *p, struct arena *a)
{
    const char *cwd = path_real(".", a), *real = path_real(p->text, a);
    CLEANUP_FREE char *imports = cache_path("imports/");
    char *dir;

    if (strncmp(real, imports, strlen(imports)) == 0)
        return false;
    if (path_split_from_within(p, a))
        return true;
    if (p->is_name && real[0] != '\0' && path_contains(real, cwd))
        real = arena_printf(a, "%s/system.yaml", real);
    dir = arena_strdup(a, real);
    for (bool parent = true; path_go_up(dir) && dir[0] != '\0'; parent = false)
        if (strcmp(dir, cwd) == 0 || path_is_git_top(dir, a) ||
            (parent && path_contains(dir, cwd))) {
            p->checkout = dir;
            p->inside = real + strlen(dir) + 1;
            return true;
        }
    return false;
}

json_t *
system_path_pinned(const char *name)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct system_path p = {.text = name, .is_name = true};

    if (!scenario_is_file(name) || !path_exists(name))
        return json_string(name);
    return path_find_checkout(&p, &a)
               ? json_sprintf("%s" PATH_PIN "%s", p.checkout, p.inside)
               : json_string(path_real(name, &a));
}

static bool
path_note_checkout(const struct system_path *p, const char *file,
                   struct arena *a)
{
    const char *note =
        arena_printf(a, "%s/" PATH_CHECKOUT_FILE, path_directory_of(file, a));

    return file_write_atomic(note, p->checkout, strlen(p->checkout), 0644,
                             &(struct error){0}) == 0;
}

static bool
path_is_found_from(const struct system_path *p, const char *file,
                   struct arena *a)
{
    char *dir = path_directory_of(file, a);

    return path_search(p, dir, a) &&
           strcmp(path_prefer_here(p, dir, a), path_real(p->checkout, a)) == 0;
}

/* Splits the path at the nearest directory that also holds the file. Returns
 * false if that lies outside the system's git checkout. */
static bool
path_widen_checkout(struct system_path *p, const char *file, struct arena *a)
{
    const char *real = path_real(p->text, a);
    char *dir = arena_strdup(a, real);
    struct system_path wider = *p;

    while (!path_is_git_top(dir, a) && path_go_up(dir) && dir[0] != '\0') {
        wider.checkout = dir;
        wider.inside = real + strlen(dir) + 1;
        if (path_is_found_from(&wider, file, a)) {
            *p = wider;
            return true;
        }
    }
    return false;
}

void
system_paths_make_portable(json_t *system, const char *file, bool in_output)
{
    CLEANUP(arena_release) struct arena a = {0};
    const char *noted = NULL;
    json_auto_t *paths = path_list_to_save(system);
    struct system_path p;

    for (size_t i = 0; i < json_array_size(paths); i++) {
        if (!path_parse(paths, i, &a, &p) ||
            (p.checkout == NULL && !path_find_checkout(&p, &a)))
            continue;
        if (!path_is_found_from(&p, file, &a) &&
            (in_output || !path_widen_checkout(&p, file, &a))) {
            if (in_output && noted == NULL && path_note_checkout(&p, file, &a))
                noted = p.checkout;
            if (noted == NULL || strcmp(noted, p.checkout) != 0)
                continue;
        }
        if (p.is_name && (strcmp(p.inside, ".") == 0 || p.inside[0] == '\0'))
            p.inside = "system.yaml";
        json_string_set(p.value,
                        arena_printf(&a, PATH_PORTABLE "%s", p.inside));
    }
}
