/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Walks the directory without following links, sorts the paths and hashes each
 * file in one pass that also looks for private keys.  Links, sockets and
 * devices are passed over.
 *
 * A file that cannot be read fails the scan: a manifest that leaves out what
 * it could not read would vouch for nothing.
 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

#include "artifacts/bundle.h"
#include "artifacts/manifest.h"
#include "artifacts/state-record.h"
#include "base/arena.h"
#include "base/array.h"
#include "base/digester.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/secrets/recognize.h"

#define MANIFEST_DEPTH_MAX 16
#define MANIFEST_READ_BYTES (128u << 10)

struct manifest_scan {
    const char *dir;
    struct arena arena;
    char **paths; /* relative */
    size_t count, cap;
    unsigned char buffer[SECRETS_OVERLAP_BYTES + MANIFEST_READ_BYTES];
};

/* ---- finding ---- */

static int
manifest_found(struct manifest_scan *s, const char *path, struct error *err)
{
    if (strcmp(path, BUNDLE_MANIFEST) == 0)
        return 0;
    if (s->count == BUNDLE_FILE_COUNT_MAX)
        return error_set(err, ERROR_BUG, "%s: more than %d files", s->dir,
                         BUNDLE_FILE_COUNT_MAX);
    ARRAY_GROW(s->paths, s->count, s->cap, 64);
    s->paths[s->count++] = arena_strdup(&s->arena, path);
    return 0;
}

static int manifest_walk(struct manifest_scan *s, const char *path, int depth,
                         struct error *err);

static int
manifest_entry(struct manifest_scan *s, DIR *d, const char *parent,
               const char *name, int depth, struct error *err)
{
    const char *path =
        *parent == '\0' ? name : arena_printf(&s->arena, "%s/%s", parent, name);
    struct stat st;

    if (strcmp(path, STATE_DIR) == 0 || strcmp(path, STATE_PARTIAL_DIR) == 0)
        return 0;
    if (fstatat(dirfd(d), name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s/%s", s->dir,
                           path);
    if (S_ISREG(st.st_mode))
        return manifest_found(s, path, err);
    return S_ISDIR(st.st_mode) ? manifest_walk(s, path, depth + 1, err) : 0;
}

static int
manifest_walk(struct manifest_scan *s, const char *path, int depth,
              struct error *err)
{
    CLEANUP_FREE char *full = xasprintf("%s/%s", s->dir, path);
    struct dirent *entry;
    int status = 0;
    DIR *d;

    if (depth > MANIFEST_DEPTH_MAX)
        return error_set(err, ERROR_BUG, "%s: directories too deep", full);
    d = opendir(full);
    if (d == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", full);
    errno = 0;
    while (status == 0 && (entry = readdir(d)) != NULL) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            status = manifest_entry(s, d, path, entry->d_name, depth, err);
        errno = 0;
    }
    if (status == 0 && errno != 0)
        status = error_errno(err, ERROR_ENVIRONMENT, errno, "%s", full);
    closedir(d);
    return status;
}

static int
manifest_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* ---- hashing ---- */

struct manifest_hashed {
    uint64_t size;
    struct digest sha256;
    bool secret;
};

static int
manifest_read(struct manifest_scan *s, int fd, struct digester *d,
              struct manifest_hashed *ret)
{
    size_t kept = 0;

    for (;;) {
        unsigned char *fresh = s->buffer + kept;
        ssize_t n = read(fd, fresh, MANIFEST_READ_BYTES);
        size_t all;

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return n < 0 ? -1 : 0;
        digester_add(d, fresh, (size_t)n);
        ret->size += (uint64_t)n;
        all = kept + (size_t)n;
        ret->secret = ret->secret || secrets_key(s->buffer, all);
        kept = all < SECRETS_OVERLAP_BYTES ? all : SECRETS_OVERLAP_BYTES;
        memmove(s->buffer, s->buffer + all - kept, kept);
    }
}

static int
manifest_hash(struct manifest_scan *s, const char *path,
              struct manifest_hashed *ret, struct error *err)
{
    CLEANUP_FREE char *full = xasprintf("%s/%s", s->dir, path);
    CLEANUP_CLOSE int fd = open(full, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    CLEANUP(digester_free_p) struct digester *d = digester_new();
    int status;

    memset(ret, 0, sizeof(*ret));
    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", full);
    status = manifest_read(s, fd, d, ret);
    if (status < 0)
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s: read", full);
    ret->sha256 = digester_finish(d);
    return status;
}

static int
manifest_withhold(const struct manifest_scan *s, const char *path,
                  json_t *withheld, struct error *err)
{
    CLEANUP_FREE char *full = xasprintf("%s/%s", s->dir, path);

    if (unlink(full) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno,
                           "%s holds a private key and cannot be removed",
                           full);
    json_array_append_new(withheld, json_string(path));
    return 0;
}

static int
manifest_add(struct manifest_scan *s, const char *path, json_t *withheld,
             json_t *ret, struct error *err)
{
    struct manifest_hashed file;

    if (manifest_hash(s, path, &file, err) < 0)
        return -1;
    if (file.secret && withheld != NULL)
        return manifest_withhold(s, path, withheld, err);
    if (json_array_append_new(ret, json_pack("{s:s,s:I,s:s}", "path", path,
                                             "size", (json_int_t)file.size,
                                             "sha256", file.sha256.hex)) < 0)
        return error_set(err, ERROR_CONFIG, "%s: a file name is not UTF-8",
                         s->dir);
    return 0;
}

json_t *
manifest_scan(const char *dir, json_t *withheld, struct error *err)
{
    struct manifest_scan *s = xcalloc(1, sizeof(*s));
    json_t *files = json_array();
    int status;

    s->dir = dir;
    arena_init(&s->arena);
    status = manifest_walk(s, "", 0, err);
    if (status == 0 && s->count > 0)
        qsort(s->paths, s->count, sizeof(*s->paths), manifest_compare);
    for (size_t i = 0; i < s->count && status == 0; i++)
        status = manifest_add(s, s->paths[i], withheld, files, err);
    arena_release(&s->arena);
    free(s->paths);
    free(s);
    if (status == 0)
        return files;
    json_decref(files);
    return NULL;
}

/* ---- comparing ---- */

static void
manifest_differs(json_t *differences, const char *path, const char *what)
{
    json_array_append_new(differences,
                          json_pack("{s:s, s:s}", "path",
                                    path == NULL ? "?" : path, "what", what));
}

static void
manifest_compare_file(json_t *differences, const json_t *listed,
                      const json_t *found)
{
    const char *path = json_get_string(found, "path");
    json_int_t is = json_get_int(found, "size");
    json_int_t was = json_get_int(listed, "size");
    char what[80];

    if (json_equal(json_object_get(listed, "sha256"),
                   json_object_get(found, "sha256")) &&
        is == was)
        return;
    snprintf(what, sizeof(what), "changed");
    if (is != was)
        snprintf(what, sizeof(what),
                 "has %" JSON_INTEGER_FORMAT " bytes instead of "
                 "%" JSON_INTEGER_FORMAT,
                 is, was);
    manifest_differs(differences, path, what);
}

/* Both are sorted by path: one merge finds every difference. */
static json_t *
manifest_compare_lists(const json_t *listed, const json_t *found)
{
    json_t *ret = json_array();
    size_t i = 0, k = 0;

    while (i < json_array_size(listed) || k < json_array_size(found)) {
        const json_t *a = json_array_get(listed, i);
        const json_t *b = json_array_get(found, k);
        const char *x = json_get_string(a, "path");
        const char *y = json_get_string(b, "path");
        int order = a == NULL   ? 1
                    : b == NULL ? -1
                                : strcmp(x == NULL ? "" : x, y);

        if (order < 0)
            manifest_differs(ret, x, "missing");
        else if (order > 0)
            manifest_differs(ret, y, "not in the manifest");
        else
            manifest_compare_file(ret, a, b);
        i += order <= 0;
        k += order >= 0;
    }
    return ret;
}

/* NULL: there is none that could be compared with, and 'what' says why. */
static json_t *
manifest_load_strictly(const char *dir, char what[static ERROR_TEXT_MAX])
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, dir);
    json_error_t why;
    json_t *json;

    if (!path_exists(path)) {
        snprintf(what, ERROR_TEXT_MAX, "missing");
        return NULL;
    }
    json = json_load_file(path, JSON_REJECT_DUPLICATES, &why);
    if (json == NULL) {
        snprintf(what, ERROR_TEXT_MAX, "cannot be read: line %d: %s", why.line,
                 why.text);
        return NULL;
    }
    if (json_is_array(json_object_get(json, "files")) &&
        json_get_int(json, "schema") == BUNDLE_SCHEMA_VERSION)
        return json;
    snprintf(what, ERROR_TEXT_MAX, "not a manifest of schema %d",
             BUNDLE_SCHEMA_VERSION);
    json_decref(json);
    return NULL;
}

json_t *
manifest_differences(const char *dir, json_t **ret_json, struct error *err)
{
    char what[ERROR_TEXT_MAX];
    json_t *json = manifest_load_strictly(dir, what), *found, *ret;

    *ret_json = json;
    if (json == NULL) {
        ret = json_array();
        manifest_differs(ret, BUNDLE_MANIFEST, what);
        return ret;
    }
    found = manifest_scan(dir, NULL, err);
    if (found == NULL) {
        json_decref(json);
        *ret_json = NULL;
        return NULL;
    }
    ret = manifest_compare_lists(json_object_get(json, "files"), found);
    json_decref(found);
    return ret;
}

int
manifest_unlist(const char *dir, const char *pattern, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, dir);
    json_auto_t *json = json_load_file(path, 0, NULL);
    json_t *files = json_object_get(json, "files");
    size_t listed = json_array_size(files);
    CLEANUP_FREE char *text = NULL;

    for (size_t i = listed; i-- > 0;)
        if (fnmatch(pattern, json_get_text(json_array_get(files, i), "path"),
                    FNM_PATHNAME) == 0)
            json_array_remove(files, i);
    if (json_array_size(files) == listed)
        return 0;
    text = json_dumps(json, JSON_INDENT(2));
    return file_write_atomic(path, text, strlen(text), 0644, err);
}
