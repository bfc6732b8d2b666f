/* SPDX-License-Identifier: Apache-2.0 */
/* The history has checksums and is not edited: text is redacted before it gets
 * there. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "artifacts/bundle.h"
#include "artifacts/scrub.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "base/secrets/recognize.h"
#include "base/secrets/seal.h"
#include "base/text/redact.h"

#define SCRUB_READ_BYTES (128u << 10)

static bool
scrub_stream_has_secret(int fd, bool (*find)(char *, size_t))
{
    CLEANUP_FREE char *bytes =
        xcalloc(1, SECRETS_OVERLAP_BYTES + SCRUB_READ_BYTES);
    size_t kept = 0;

    for (;;) {
        ssize_t n = read(fd, bytes + kept, SCRUB_READ_BYTES);
        size_t len = kept + (size_t)n;

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return n < 0;
        if (secrets_key(bytes, len) || find(bytes, len))
            return true;
        kept = MIN(len, SECRETS_OVERLAP_BYTES);
        memmove(bytes, bytes + len - kept, kept);
    }
}

/* An archive that cannot be searched may hold anything. */
bool
scrub_archive_has_secret(const char *path, bool (*find)(char *, size_t))
{
    const char *const argv[] = {"gzip", "-dcf", "--", path, NULL};
    posix_spawn_file_actions_t actions;
    int ends[2], failed;
    bool found;
    pid_t pid;

    if (pipe2(ends, O_CLOEXEC) < 0)
        return true;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
    failed = process_launch(argv, NULL, &actions, &pid);
    posix_spawn_file_actions_destroy(&actions);
    close(ends[1]);
    found = failed != 0 || scrub_stream_has_secret(ends[0], find);
    close(ends[0]);
    while (failed == 0 && waitpid(pid, NULL, 0) < 0 && errno == EINTR)
        ;
    return found;
}

/* Ordeal reads its own JSON back, so numbers and its own keys stay. */
static bool
scrub_json(char *text, size_t len, bool (*mask)(char *, size_t))
{
    bool found = false;

    for (size_t at = 0, end; at < len; at = end + 1) {
        end = at;
        if (text[at] != '"')
            continue;
        for (end++; end < len && text[end] != '"';)
            end += text[end] == '\\' ? 2 : 1;
        end = MIN(end, len);
        if (end + 1 >= len || text[end + 1] != ':' ||
            at + 1 + strspn(text + at + 1, REDACT_NAME_CHARS) < end)
            found |= mask(text + at + 1, end - at - 1);
    }
    return found;
}

/* What repeats the run has stars only where it can get the text back. */
static bool
scrub_text(const FTSENT *file, char *text, size_t len)
{
    bool repeats = fnmatch("@(scenario.yaml|plan.json|repro.sh)",
                           file->fts_name, FNM_EXTMATCH) == 0;
    bool (*mask)(char *, size_t) = repeats ? redact_declared : redact;

    return file->fts_level == 1 && fnmatch("*.json*", file->fts_name, 0) == 0
               ? scrub_json(text, len, mask)
               : mask(text, len);
}

/* Returns 1 if a recording must be withheld. A sweep needs its exact bytes, and
 * would not know the tokens that a server has issued. */
static int
scrub_recording(const char *path, char *text, size_t len, struct error *err)
{
    if (redact_declared(text, len))
        return 1;
    if (!redact(text, len))
        return 0;
    return seal_write(path, text, len, &(struct error){0}) < 0
               ? 1
               : file_write_atomic(path, text, len, 0644, err);
}

/* Returns 1 if the file must be withheld. 'learn': only reads it. */
static int
scrub_plain(const FTSENT *file, bool learn, struct error *err)
{
    size_t len = (size_t)file->fts_statp->st_size;
    CLEANUP_CLOSE int fd = open(file->fts_path, O_RDONLY | O_CLOEXEC);
    char *text = mmap(NULL, len, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_NORESERVE, fd, 0);
    unsigned state = 0;
    int result = 0;

    if (text == MAP_FAILED)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", file->fts_path);
    if (learn)
        redact_learn_keys(text, len, &state);
    else if (strcmp(file->fts_name, "disk.log") == 0)
        result = redact_has_secrets()
                     ? scrub_recording(file->fts_path, text, len, err)
                     : 0;
    else if ((redact_has_secrets() || secrets_is_text(text, len)) &&
             !secrets_key(text, len) && scrub_text(file, text, len))
        result = file_write_atomic(file->fts_path, text, len,
                                   file->fts_statp->st_mode & 0777, err);
    munmap(text, len);
    return result;
}

static int
scrub_file(const FTSENT *file, bool learn, struct error *err)
{
    if (file->fts_info != FTS_F || file->fts_statp->st_size == 0 ||
        strcmp(file->fts_name, BUNDLE_HISTORY) == 0 ||
        fnmatch("*" SEAL_SUFFIX, file->fts_name, 0) == 0)
        return 0;
    if (fnmatch("*.gz", file->fts_name, 0) == 0)
        return !learn && scrub_archive_has_secret(file->fts_path, redact_known);
    /* Its pages are compressed. */
    if (fnmatch("*.kdump", file->fts_name, 0) == 0)
        return !learn && redact_has_secrets();
    return scrub_plain(file, learn, err);
}

static int
scrub_walk(const char *dir, json_t *withheld, struct error *err)
{
    CLEANUP_FREE char *root = xstrdup(dir);
    FTS *tree =
        fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    const FTSENT *file;
    int result = 0;

    if (tree == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", dir);
    while (result >= 0 && (file = fts_read(tree)) != NULL) {
        result = scrub_file(file, withheld == NULL, err);
        if (result > 0 && unlink(file->fts_path) < 0)
            result = error_errno(err, ERROR_ENVIRONMENT, errno,
                                 "%s holds a secret", file->fts_path);
        else if (result > 0)
            json_array_append_new(
                withheld, json_string(file->fts_path + strlen(dir) + 1));
    }
    fts_close(tree);
    return MIN(result, 0);
}

int
scrub_learn(const char *dir, struct error *err)
{
    return scrub_walk(dir, NULL, err);
}

int
scrub_bundle(const char *dir, json_t *withheld, struct error *err)
{
    return scrub_walk(dir, withheld, err);
}
