/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <string.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/crc32c.h"
#include "base/file.h"
#include "devices/datafs/coverage.h"

/* The upper layers of the images' overlays, in a node's directory. */
#define COVERAGE_IMAGE_ROOTS "kept/*/upper"
#define COVERAGE_SNIFF_BYTES 1024

void
coverage_note_write(struct board *b, const char *path)
{
    uint32_t bit = crc32c(0, path, strlen(path)) % BOARD_COVERED_BITS;

    b->covered[bit / 64] |= UINT64_C(1) << bit % 64;
}

/* A WAL is often named like a log, but has no lines with times of day. */
static bool
coverage_is_log(const char *path, const char *host_path)
{
    bool named = fnmatch("*.@(log|out|err)?([.-]*)", path, FNM_EXTMATCH) == 0;
    bool placed = fnmatch("*/log?(s)/*", path, FNM_EXTMATCH) == 0;
    char text[COVERAGE_SNIFF_BYTES] = "";
    CLEANUP_CLOSE int fd = -1;
    ssize_t size;

    if (!named && !placed)
        return false;
    fd = open(host_path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    size = fd < 0 ? 0 : read(fd, text, sizeof(text) - 1);
    return size == (ssize_t)strlen(text) &&
           ((named && placed) ||
            fnmatch("*[0-9]:[0-5][0-9]:[0-5][0-9]*", text, 0) == 0);
}

static bool
coverage_is_data(const char *path, const char *host_path)
{
    return !file_is_runtime(path) &&
           fnmatch("@(/run/*|/var/@(run|log|cache)/*|*.tmp)", path,
                   FNM_EXTMATCH) != 0 &&
           !coverage_is_log(path, host_path);
}

/* The list outlasts the cut, since the next may come before the next write. */
static void
coverage_add_escape(struct board *b, const char *path)
{
    char glob[FILE_PATTERN_MAX];

    file_mask(path, glob);
    for (size_t i = 0; i < BOARD_ESCAPED_MAX; i++)
        if (b->escaped[i][0] == '\0' || strcmp(b->escaped[i], glob) == 0) {
            snprintf(b->escaped[i], sizeof(b->escaped[i]), "%s", glob);
            return;
        }
}

static void
coverage_search_image(struct board *b, char *root)
{
    char *const roots[] = {root, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    const FTSENT *f;

    if (walk == NULL)
        return;
    while ((f = fts_read(walk)) != NULL) {
        const char *path = f->fts_path + strlen(root);
        const struct stat *st = f->fts_statp;
        int64_t changed_ns;

        if (f->fts_info != FTS_F || st->st_size == 0)
            continue;
        changed_ns = st->st_ctim.tv_sec * NS_PER_S + st->st_ctim.tv_nsec;
        if (changed_ns > b->serving_ns && changed_ns < b->restarted_ns &&
            coverage_is_data(path, f->fts_path))
            coverage_add_escape(b, path);
    }
    fts_close(walk);
}

void
coverage_describe(struct board *b, const char *dir, json_t *evidence)
{
    json_t *escaped = json_array();
    glob_t roots = {0};
    int covered = 0;

    dir_glob(dir, COVERAGE_IMAGE_ROOTS, &roots);
    board_lock(b);
    for (size_t i = 0; i < roots.gl_pathc; i++)
        coverage_search_image(b, roots.gl_pathv[i]);
    for (size_t i = 0; i < ARRAY_LEN(b->covered); i++)
        covered += __builtin_popcountll(b->covered[i]);
    if (b->spared[0] != '\0') {
        json_object_set_new(evidence, "covers_logs", json_true());
        covered++;
    }
    for (size_t i = 0; i < BOARD_ESCAPED_MAX && b->escaped[i][0] != '\0'; i++)
        json_array_append_new(escaped, json_string(b->escaped[i]));
    board_unlock(b);
    globfree(&roots);
    json_object_set_new(evidence, "covered_files", json_integer(covered));
    json_object_set_new(evidence, "escaped_files", escaped);
}
