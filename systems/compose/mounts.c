/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "volumes", "secrets" and "configs". No node may write to this host, so a bind
 * mount becomes a copy on the node, or a new volume if it is for data.
 */
#include "config.h"

#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

#include "systems/compose/import.h"

#define MOUNTS_COPIES "/data/opt/files"

struct mounts {
    struct import *m;
    const char *service;
    json_t *volumes, *files;
};

const char *
import_relative(struct import *m, const char *path)
{
    const char *from = arena_printf(&m->arena, "%s/", m->output), *up = "";
    const char *to = arena_printf(&m->arena, "%s/", path);
    size_t common = 0;

    for (size_t i = 0; from[i] != '\0' && from[i] == to[i]; i++)
        common = from[i] == '/' ? i : common;
    if (common == 0)
        return path;
    for (const char *c = from + common + 1; *c != '\0'; c++)
        up = *c == '/' ? arena_printf(&m->arena, "%s/..", up) : up;
    return arena_printf(&m->arena, "%s%s", up[0] == '\0' ? "." : up + 1,
                        path + common);
}

static void
mounts_add(struct mounts *s, const char *source, const char *target,
           bool read_only)
{
    json_array_append_new(
        s->volumes,
        import_literal(source == NULL
                           ? target
                           : arena_printf(&s->m->arena, "%s:%s%s", source,
                                          target, read_only ? ":ro" : "")));
}

static void
mounts_copy(struct mounts *s, const char *path, const char *target,
            bool read_only)
{
    const char *copy = arena_printf(&s->m->arena, MOUNTS_COPIES "/%zu",
                                    json_object_size(s->files) + 1);

    json_object_set_new(s->files, copy,
                        json_string(import_relative(s->m, path)));
    mounts_add(s, copy, target, read_only);
}

static bool
mounts_is_below(const char *path, const char *dir)
{
    size_t len = strlen(dir);

    return strncmp(path, dir, len) == 0 &&
           (path[len] == '/' || path[len] == '\0');
}

static bool
mounts_is_of_host(const char *path)
{
    static const char *const dirs[] = {
        "/dev", "/proc", "/sys", "/run", "/var/run", "/var/lib/docker", "/lib"};
    bool found = strcmp(path, "/") == 0;

    for (size_t i = 0; i < ARRAY_LEN(dirs); i++)
        found |= mounts_is_below(path, dirs[i]);
    return found;
}

static bool
mounts_matches(const char *path, const char *pattern)
{
    CLEANUP_FREE char *closed = xasprintf("%s/", path);

    return fnmatch(pattern, closed, 0) == 0;
}

/* A directory that exists may hold the data of an earlier 'compose up'. A path
 * that does not is a missing file if both names have an extension. */
static bool
mounts_is_for_data(const char *source, const char *target, bool exists)
{
    static const char *const patterns[] = {"/var/lib/*",    "/var/log/*",
                                           "/bitnami/*",    "*data/*",
                                           "*data[-_0-9]*", "*/datalog/"};
    bool found = !exists && (fnmatch("?*.*", basename(source), 0) != 0 ||
                             fnmatch("?*.*", basename(target), 0) != 0);

    for (size_t i = 0; i < ARRAY_LEN(patterns); i++)
        found |= mounts_matches(target, patterns[i]);
    return found || mounts_matches(basename(source), "*data/");
}

static void
mounts_bind(struct mounts *s, const char *source, const char *target,
            bool read_only)
{
    struct stat st = {0};
    bool exists = stat(source, &st) == 0, file = S_ISREG(st.st_mode);
    bool own = mounts_is_below(source, s->m->directory) ||
               import_relative(s->m, source)[0] == '.';
    bool data =
        !file && !read_only && mounts_is_for_data(source, target, exists);

    if (source[0] != '/' || (!own && mounts_is_of_host(source)) ||
        (exists && !file && !S_ISDIR(st.st_mode)) || (!own && !file && !data)) {
        import_note(s->m, IMPORT_REFUSED, s->service,
                    "volumes: a node cannot mount the host's %s", source);
    } else if (data) {
        import_note(s->m, IMPORT_CHANGED, s->service,
                    "volumes: %s is a new volume instead of the host's "
                    "directory",
                    target);
        mounts_add(s, NULL, target, false);
    } else {
        if (!read_only)
            import_note(s->m, IMPORT_CHANGED, s->service,
                        "volumes: %s is a copy of the host's, which power cuts "
                        "do not test",
                        target);
        mounts_copy(s, source, target, read_only);
    }
}

static bool
mounts_is_shared(const struct mounts *s, const char *source)
{
    const char *name, *target;
    json_t *service, *volume;

    json_object_foreach (s->m->services, name, service) {
        json_object_foreach (json_object_get(service, "volumes"), target,
                             volume) {
            if (json_get_is(volume, "source", source) &&
                !import_is_true(json_object_get(volume, "read_only")) &&
                (strcmp(name, s->service) != 0 ||
                 json_get_path(s->m->roles, name, "count") != NULL))
                return true;
        }
    }
    return false;
}

static void
mounts_volume(struct mounts *s, const char *target, const json_t *volume)
{
    const char *source = json_get_text(volume, "source");
    bool read_only = import_is_true(json_object_get(volume, "read_only"));

    if (strchr(target, ':') != NULL) {
        import_note(s->m, IMPORT_REFUSED, s->service,
                    "volumes: the path %s has a colon", target);
    } else if (json_get_is(volume, "type", "bind")) {
        mounts_bind(s, source, target, read_only);
    } else if (json_get_is(volume, "type", "tmpfs")) {
        mounts_add(s,
                   arena_printf(&s->m->arena, "/tmp/tmpfs-%zu",
                                json_array_size(s->volumes) + 1),
                   target, false);
    } else if (json_get_is(volume, "type", "volume")) {
        if (mounts_is_shared(s, source))
            import_note(s->m, IMPORT_CHANGED, s->service,
                        "volumes: each node has a '%s' of its own; no "
                        "partition could cut a shared one",
                        source);
        mounts_add(s, source[0] == '\0' ? NULL : source, target, read_only);
    } else {
        import_note(s->m, IMPORT_REFUSED, s->service,
                    "volumes: the type '%s' is not supported",
                    json_get_text(volume, "type"));
    }
}

/* "secrets" or "configs"; 'dir' has those without an absolute target. */
static void
mounts_grants(struct mounts *s, const char *key, const char *dir)
{
    json_t *grant;
    size_t i;

    json_array_foreach (json_get_path(s->m->services, s->service, key), i,
                        grant) {
        const char *name = json_get_text(grant, "source");
        const char *file =
            json_get_string(json_get_path(s->m->project, key, name), "file");

        if (file == NULL)
            import_note(s->m, IMPORT_REFUSED, s->service,
                        "%s: '%s' has no 'file'", key, name);
        else
            mounts_copy(
                s, file,
                import_absolute(s->m, dir,
                                json_get_string_or(grant, "target", name)),
                true);
    }
}

void
import_mounts(struct import *m, const char *service, json_t *role)
{
    json_auto_t *volumes = json_array(), *files = json_object();
    struct mounts s = {m, service, volumes, files};
    const char *target;
    json_t *volume;

    json_object_foreach (json_get_path(m->services, service, "volumes"), target,
                         volume)
        mounts_volume(&s, target, volume);
    mounts_grants(&s, "secrets", "/run/secrets");
    mounts_grants(&s, "configs", "/");
    if (json_array_size(volumes) > 0)
        json_object_set(role, "volumes", volumes);
    if (json_object_size(files) > 0)
        json_object_set(role, "files", files);
}
