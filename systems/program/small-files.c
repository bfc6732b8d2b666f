/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <string.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "systems/program/small-files.h"

#define SMALL_FILES_MIN 3 /* fewer are fetched faster one by one */
#define SMALL_FILES_BYTES_MAX (64u << 20)

static bool
small_files_save(struct archive *tar, const char *dir, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    CLEANUP_CLOSE int fd =
        open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    return fd >= 0 && archive_read_data_into_fd(tar, fd) == ARCHIVE_OK;
}

static void
small_files_unpack(const struct buf *archives, json_t *wanted, const char *to)
{
    struct archive *tar = archive_read_new();
    struct archive_entry *entry;

    archive_read_support_format_tar(tar);
    archive_read_set_options(tar, "read_concatenated_archives");
    archive_read_open_memory(tar, archives->data, archives->len);
    while (archive_read_next_header(tar, &entry) == ARCHIVE_OK) {
        const char *name = basename(archive_entry_pathname(entry) ?: "");

        if (archive_entry_filetype(entry) == AE_IFREG &&
            archive_entry_hardlink(entry) == NULL &&
            json_object_get(wanted, name) != NULL &&
            small_files_save(tar, to, name))
            json_object_del(wanted, name);
    }
    archive_read_free(tar);
}

void
small_files_get(struct remote *r, const char *from, json_t *wanted,
                const char *to)
{
    static const char script[] = "cd \"$1\" && exec find . -maxdepth 1 -type f "
                                 "-size -1024k -exec tar -cf - {} +";
    const char *const argv[] = {"sh", "-c", script, "pack", from, NULL};
    const struct exec_options o = {.timeout_ns = REMOTE_TRANSFER_TIMEOUT_NS,
                                   .output_max = SMALL_FILES_BYTES_MAX};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (json_object_size(wanted) >= SMALL_FILES_MIN &&
        remote_exec(r, argv, &o, &result, &(struct error){0}) == 0)
        small_files_unpack(&result.out, wanted, to);
}
