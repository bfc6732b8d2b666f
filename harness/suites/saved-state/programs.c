/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what a script needs beside the data. Programs are large, and whoever
 * runs the script will want to try other builds, so the archive has none.
 * Nor has it a user's configuration, or what may not leave the host. */
#include "config.h"

#include <errno.h>
#include <fts.h>
#include <limits.h>
#include <sys/stat.h>

#include "artifacts/outbound.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/process.h"
#include "base/secrets/recognize.h"
#include "harness/suites/saved-state/saved-internal.h"
#include "systems/oci/oci.h"
#include "systems/program/program.h"

#define PROGRAMS_COMPARE_NS (60 * NS_PER_S)
#define PROGRAMS_COPY_BYTES_MAX (1u << 20)

static void
programs_add(struct saved *s, const char *kind, const char *path,
             const char *on_node)
{
    struct saved_program *p;
    unsigned number = 1;

    if (DICT_GET(s->programs, on_node) != NULL)
        return;
    FOR_EACH (other, s->programs)
        number += strncmp(other->variable, kind, strlen(kind)) == 0;
    p = DICT_PUT(s->programs, on_node);
    p->variable =
        number == 1 ? kind : arena_printf(&s->arena, "%s_%u", kind, number);
    p->path = arena_strdup(&s->arena, path);
}

/* A built-in system has a copy of its program, which becomes a link. */
static int
programs_replace_copies(const char *opt, const char *path, const char *on_node,
                        struct error *err)
{
    int result = 0;
    glob_t files;

    dir_glob(opt, "*", &files);
    for (size_t i = 0; i < files.gl_pathc && result == 0; i++) {
        const char *file = files.gl_pathv[i];
        const char *const argv[] = {"cmp", "-s", "--", path, file, NULL};

        if (process_must(argv, PROGRAMS_COMPARE_NS, &(struct error){0}) == 0 &&
            (unlink(file) < 0 || symlink(on_node, file) < 0))
            result = error_errno(err, ERROR_ENVIRONMENT, errno, "%s", file);
    }
    globfree(&files);
    return result;
}

/* The script takes the original from the host. A copy that the node has changed
 * is data, unless the original may not leave. */
static int
programs_take_out(struct saved *s, const struct outbound_entry *e,
                  const char *copy, struct error *err)
{
    const char *const argv[] = {"cmp", "-s", "--", e->path, copy, NULL};
    const char *on_node = arena_printf(&s->arena, NODE_SHARED_DIR "/file-%.12s",
                                       digest_of(e->path, strlen(e->path)).hex);
    CLEANUP_FREE char *disks = realpath(s->disks, NULL);
    CLEANUP_FREE char *real = realpath(copy, NULL);
    bool differs;
    struct stat st;

    /* A link on a node's disk leads to this host's files. */
    if (disks == NULL || real == NULL || lstat(copy, &st) < 0 ||
        S_ISLNK(st.st_mode) || strncmp(real, disks, strlen(disks)) != 0)
        return 0;
    differs = S_ISREG(st.st_mode) &&
              process_must(argv, PROGRAMS_COMPARE_NS, &(struct error){0}) < 0;
    if (differs && e->fate == OUTBOUND_LEAVES)
        return 0;
    if (S_ISDIR(st.st_mode) && dir_remove(copy, err) < 0)
        return -1;
    if ((!S_ISDIR(st.st_mode) && unlink(copy) < 0) ||
        (!differs && symlink(on_node, copy) < 0))
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", copy);
    if (differs)
        strings_add(&s->withheld, copy + strlen(s->disks) + 1);
    else
        programs_add(s, "FILE", e->path, on_node);
    return 0;
}

/* Returns whether the copy is the same as the original, or is text with one of
 * its lines. */
static bool
programs_is_made_from(const FTSENT *file, const char *original, size_t size,
                      const struct strings *lines)
{
    size_t len = 0;
    CLEANUP_FREE char *data = file_read(file->fts_path, PROGRAMS_COPY_BYTES_MAX,
                                        &len, &(struct error){0});

    if (data == NULL || len == 0)
        return false;
    if (secrets_is_text(data, len))
        FOR_EACH (line, *lines)
            if (memmem(data, len, line, strlen(line)) != NULL)
                return true;
    return len == size && memcmp(data, original, len) == 0;
}

/* A node may have put a private file anywhere, whole or in part. */
static int
programs_take_out_copies(struct saved *s, unsigned node,
                         const struct outbound_entry *e, struct error *err)
{
    char *disk = arena_printf(&s->arena, "%s/n%u", s->disks, node + 1);
    CLEANUP(strings_release) struct strings lines = {0};
    size_t size = 0;
    CLEANUP_FREE char *original =
        file_read(e->path, PROGRAMS_COPY_BYTES_MAX, &size, &(struct error){0});
    FTS *tree =
        fts_open((char *[]){disk, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    int result = 0;

    if (tree == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", disk);
    outbound_private_lines(e->path, &lines);
    for (FTSENT *file;
         result == 0 && original != NULL && (file = fts_read(tree)) != NULL;) {
        const char *path = file->fts_path + strlen(disk);

        if (string_is(path, PROGRAM_SCRIPTS) ||
            file_matches("/data/log/*.log*", path))
            fts_set(tree, file, FTS_SKIP);
        else if (file->fts_info == FTS_F &&
                 file->fts_statp->st_size <= PROGRAMS_COPY_BYTES_MAX &&
                 programs_is_made_from(file, original, size, &lines))
            result = programs_take_out(s, e, file->fts_path, err);
    }
    fts_close(tree);
    return result;
}

/* 'from' is a path of the description, and 'to' its copy on the node, or NULL.
 * Adds the private files to 'private'. */
static int
programs_find_files(struct saved *s, unsigned node, const char *from,
                    const char *to, struct outbound_list *private,
                    struct error *err)
{
    const json_t *params = system_at(s->recording->system, node)->params;
    const char *dir = json_get_string_or(params, "directory", ".");
    CLEANUP_FREE char *root = realpath(
        arena_printf(&s->arena, "%s/%s", from[0] == '/' ? "" : dir, from),
        NULL);
    CLEANUP(outbound_release) struct outbound_list list = {0};

    if (root == NULL)
        return error_errno(err, ERROR_CONFIG, errno, "%s", from);
    if (outbound_list(params, root, &list, err) < 0)
        return -1;
    FOR_EACH (e, list) {
        size_t size = sizeof(*e) + strlen(e->path) + 1;

        if (e->fate == OUTBOUND_PRIVATE)
            LIST_ADD(*private, memcpy(xcalloc(1, size), e, size));
        if (to != NULL && (e->fate != OUTBOUND_LEAVES || e->is_configuration) &&
            programs_take_out(s, e,
                              arena_printf(&s->arena, "%s/n%u%s%s", s->disks,
                                           node + 1, to,
                                           e->path + strlen(root)),
                              err) < 0)
            return -1;
    }
    return 0;
}

static int
programs_find_all_files(struct saved *s, unsigned node, struct error *err)
{
    json_t *params = system_at(s->recording->system, node)->params, *from;
    const char *binary = json_get_string(params, "binary"), *to;
    CLEANUP(outbound_release) struct outbound_list private = {0};

    json_object_foreach (json_object_get(params, "files"), to, from)
        if (json_string_length(from) > 0 &&
            programs_find_files(s, node, json_string_value(from), to, &private,
                                err) < 0)
            return -1;
    if (binary != NULL &&
        programs_find_files(s, node, binary, NULL, &private, err) < 0)
        return -1;
    FOR_EACH (e, private)
        if (programs_take_out_copies(s, node, e, err) < 0)
            return -1;
    return 0;
}

struct programs_version {
    const char *key, *link, *variable;
};

static int
programs_find_binary(struct saved *s, unsigned node,
                     const struct programs_version *v, struct error *err)
{
    const json_t *params = system_at(s->recording->system, node)->params;
    const char *given = json_get_string(params, v->key), *on_node;
    struct arena *a = &s->arena;
    const char *opt = arena_printf(a, "%s/n%u/data/opt", s->disks, node + 1);
    CLEANUP_FREE char *path = NULL;
    char shared[PATH_MAX] = "";
    struct stat st;

    if (given == NULL)
        return 0;
    if (given[0] != '/')
        given = arena_printf(
            a, "%s/%s", json_get_string_or(params, "directory", "."), given);
    path = realpath(given, NULL);
    if (path == NULL || stat(path, &st) < 0)
        return error_errno(err, ERROR_CONFIG, errno, "%s", given);
    if (readlink(arena_printf(a, "%s/%s", opt, v->link), shared,
                 sizeof(shared) - 1) > 0) {
        programs_add(s, v->variable, path,
                     S_ISDIR(st.st_mode)
                         ? shared
                         : arena_printf(a, "%s/%s", shared, basename(given)));
        return 0;
    }
    on_node = arena_printf(a, NODE_SHARED_DIR "/%s", v->key);
    programs_add(s, v->variable, path, on_node);
    return programs_replace_copies(opt, path, on_node, err);
}

static int
programs_find_images(struct saved *s, const struct system *part,
                     struct error *err)
{
    for (unsigned i = 0; i < part->service_count; i++) {
        const struct oci_request request = {
            .reference = json_get_string(
                program_service_keys(part, &part->services[i]), "image"),
            .directory = json_get_string(part->params, "directory"),
            .offline = true};
        struct oci_image image;
        const char *id;

        if (request.reference == NULL)
            continue;
        if (oci_open(&request, &image, err) < 0)
            return -1;
        id = strchr(json_get_text(image.facts, "id"), ':') ?: ":";
        programs_add(
            s, "IMAGE_ROOT", image.root,
            arena_printf(&s->arena, NODE_SHARED_DIR "/image-%s", id + 1));
        oci_release(&image);
    }
    return 0;
}

int
saved_find_programs(struct saved *s, struct error *err)
{
    static const struct programs_version versions[] = {
        {"binary", "own_binary", "BINARY"},
        {SYSTEM_OTHER_PROGRAM, SYSTEM_OTHER_PROGRAM, "OTHER_BINARY"}};
    const struct system *system = s->recording->system;

    SAVED_EACH_NODE (s, node) {
        if (programs_find_all_files(s, node, err) < 0)
            return -1;
        for (size_t i = 0; i < ARRAY_LEN(versions); i++)
            if (programs_find_binary(s, node, &versions[i], err) < 0)
                return -1;
        if (programs_find_images(s, system_at(system, node), err) < 0)
            return -1;
    }
    if (saved_needs_client(s))
        programs_add(s, "CLIENT_DIR",
                     json_get_string_or(system->params, "directory", "/"), "");
    return 0;
}
