/* SPDX-License-Identifier: Apache-2.0 */
/* Packs the disks as NODE/data/, without logs, core dumps and files that hold a
 * secret. Blocks of zeros become holes, since daemons preallocate. */
#include "config.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "base/file.h"
#include "base/paths.h"
#include "base/secrets/recognize.h"
#include "base/self.h"
#include "base/text/redact.h"
#include "harness/suites/saved-state/saved-internal.h"
#include "systems/program/declared.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"

#define DATA_BLOCK_BYTES 4096

struct data_pack {
    struct saved *saved;
    struct archive *tar;
    struct archive_entry_linkresolver *links;
    struct error *err;
};

static int
data_fail(const struct data_pack *p)
{
    return error_errno(p->err, ERROR_ENVIRONMENT, archive_errno(p->tar),
                       "%s/" STATE_ARCHIVE, p->saved->dir);
}

/* Lists the parts that are no holes. Returns false if one has a secret. The
 * last block always counts, since no part at all means no holes. */
static bool
data_find_extents(struct archive_entry *entry, char *data, size_t size)
{
    static const char zeros[DATA_BLOCK_BYTES];

    for (size_t from = 0, end; from < size; from = end + sizeof(zeros)) {
        for (end = from; end < size; end = MIN(size, end + sizeof(zeros)))
            if (size - end > sizeof(zeros) &&
                memcmp(data + end, zeros, sizeof(zeros)) == 0)
                break;
        if (end == from)
            continue;
        if (secrets_key(data + from, end - from) ||
            redact_known(data + from, end - from))
            return false;
        archive_entry_sparse_add_entry(entry, (la_int64_t)from,
                                       (la_int64_t)(end - from));
    }
    return true;
}

static int
data_put(struct data_pack *p, struct archive_entry *entry, const char *data)
{
    struct archive_entry *spare = NULL;

    archive_entry_linkify(p->links, &entry, &spare);
    if (archive_entry_hardlink(entry) != NULL)
        archive_entry_sparse_clear(entry);
    if (archive_write_header(p->tar, entry) < ARCHIVE_WARN)
        return data_fail(p);
    for (la_int64_t at = 0, n; at < archive_entry_size(entry); at += n) {
        n = archive_write_data(p->tar, data + at,
                               (size_t)(archive_entry_size(entry) - at));
        if (n <= 0)
            return data_fail(p);
    }
    return 0;
}

static int
data_put_file(struct data_pack *p, struct archive_entry *entry,
              const FTSENT *file, const char *name)
{
    size_t size = (size_t)file->fts_statp->st_size;
    CLEANUP_CLOSE int fd = open(file->fts_path, O_RDONLY | O_CLOEXEC);
    char *data = mmap(NULL, size, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_NORESERVE, fd, 0);
    int result = 0;

    if (data == MAP_FAILED)
        return error_errno(p->err, ERROR_ENVIRONMENT, errno, "%s", name);
    if (strstr(name, PROGRAM_SCRIPTS "/") != NULL &&
        secrets_is_text(data, size)) {
        redact(data, size);
        secrets_mask_settings(data, size);
    }
    if (data_find_extents(entry, data, size))
        result = data_put(p, entry, data);
    else
        strings_add(&p->saved->withheld, name);
    munmap(data, size);
    return result;
}

/* Returns 1 if the name itself, or the target of a link, has a secret. */
static int
data_put_entry(struct data_pack *p, const FTSENT *file, char *name)
{
    struct archive_entry *entry;
    char target[PATH_MAX] = "";
    int result;

    (void)!readlink(file->fts_path, target, sizeof(target) - 1);
    if (redact_known(name, strlen(name)) ||
        redact_known(target, strlen(target))) {
        strings_add(&p->saved->withheld, name);
        return 1;
    }
    entry = archive_entry_new();
    archive_entry_copy_stat(entry, file->fts_statp);
    archive_entry_unset_atime(entry);
    archive_entry_unset_ctime(entry);
    archive_entry_set_uid(entry, 0);
    archive_entry_set_gid(entry, 0);
    archive_entry_set_pathname(entry, name);
    if (target[0] != '\0')
        archive_entry_set_symlink(entry, target);
    if (file->fts_info != FTS_F)
        archive_entry_set_size(entry, 0);
    result = archive_entry_size(entry) > 0 ? data_put_file(p, entry, file, name)
                                           : data_put(p, entry, "");
    archive_entry_free(entry);
    return result;
}

/* An old log would have the very error that the script looks for. */
static bool
data_is_skipped(const char *path, const FTSENT *file)
{
    return S_ISSOCK(file->fts_statp->st_mode) ||
           file_matches("__pycache__", path) ||
           file_matches("/data/core/*", path) ||
           file_matches("/data/log/*.log*", path);
}

static int
data_put_tree(struct data_pack *p, char *from, const char *to)
{
    FTS *tree =
        fts_open((char *[]){from, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    int result = 0;
    FTSENT *file;

    if (tree == NULL)
        return error_errno(p->err, ERROR_ENVIRONMENT, errno, "%s", from);
    while (result >= 0 && (file = fts_read(tree)) != NULL) {
        const char *path = file->fts_path + strlen(from);
        CLEANUP_FREE char *name = xasprintf("%s%s", to, path);

        if (file->fts_errno != 0)
            result = error_errno(p->err, ERROR_ENVIRONMENT, file->fts_errno,
                                 "%s", name);
        else if (file->fts_info != FTS_DP &&
                 (data_is_skipped(path + (*path == '/'), file) ||
                  (result = data_put_entry(p, file, name)) == 1))
            fts_set(tree, file, FTS_SKIP);
    }
    fts_close(tree);
    return MIN(result, 0);
}

static int
data_put_all(struct data_pack *p)
{
    struct saved *s = p->saved;
    const json_t *params = s->recording->system->params;
    CLEANUP_FREE char *clients = declared_applies(params)
                                     ? self_find_program(DECLARED_PROGRAM)
                                     : paths_data("systems/protocols");

    SAVED_EACH_NODE (s, node) {
        const char *to = arena_printf(&s->arena, "n%u/data", node + 1);

        if (data_put_tree(p, arena_printf(&s->arena, "%s/%s", s->disks, to),
                          to) < 0)
            return -1;
    }
    if (saved_needs_client(s) && protocol_name(params) != NULL &&
        data_put_tree(p, clients,
                      declared_applies(params) ? DECLARED_PROGRAM
                                               : "protocols") < 0)
        return -1;
    return archive_write_close(p->tar) == ARCHIVE_OK ? 0 : data_fail(p);
}

int
saved_write_archive(struct saved *s, struct error *err)
{
    const char *path = arena_printf(&s->arena, "%s/" STATE_ARCHIVE, s->dir);
    CLEANUP_CLOSE int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    struct data_pack p = {.saved = s, .err = err};
    int result;

    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    p.tar = archive_write_new();
    p.links = archive_entry_linkresolver_new();
    /* The restricted format would round mtimes to seconds. */
    archive_write_set_format_pax(p.tar);
    archive_write_add_filter_gzip(p.tar);
    archive_entry_linkresolver_set_strategy(p.links, archive_format(p.tar));
    result = archive_write_open_fd(p.tar, fd) == ARCHIVE_OK ? data_put_all(&p)
                                                            : data_fail(&p);
    archive_write_free(p.tar);
    archive_entry_linkresolver_free(p.links);
    if (result == 0 && fsync(fd) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    return result;
}
