/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "devices/datafs/operation.h"

#define MASK_DIGITS "0123456789"
#define MASK_HEX MASK_DIGITS "abcdefABCDEF"
#define MASK_ALNUM MASK_HEX "ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ"
/* So many hex digits are no word, even without a digit. */
#define MASK_HASH_MIN 8
#define MASK_RANDOM_MIN 6
#define MASK_UUID_LENGTH 36
#define MASK_BYTES_MAX 16384

const char *const file_operation_names[] = {
    "create", "mkdir", "write",    "fsync",     "rename", "link",
    "unlink", "rmdir", "truncate", "fallocate", NULL};

/* Returns whether one of the globs matches the path or a directory above it. */
static bool
file_is_below(const char *const globs[], const char *path)
{
    for (size_t i = 0; globs[i] != NULL; i++)
        if (fnmatch(globs[i], path, FNM_LEADING_DIR) == 0)
            return true;
    return false;
}

bool
file_is_runtime(const char *path)
{
    static const char *const globs[] = {
        "*/__pycache__", "*/hsperfdata_*", "*/.cache", "*.so",
        "*.so.[0-9]*",   "*.jar",          "*.jsa",    "*.class",
        "*[./]pid",      "*.lock",         NULL};

    return file_is_below(globs, path);
}

bool
file_is_beside_programs(const char *path)
{
    return strncmp(path, "opt/", strlen("opt/")) == 0;
}

bool
file_is_log(const char *path)
{
    return strncmp(path, "log/", strlen("log/")) == 0 &&
           fnmatch("log/*.@(log|out|err)?([!a-z]*)", path,
                   FNM_EXTMATCH | FNM_PATHNAME) == 0;
}

bool
file_is_own(const char *path)
{
    static const char *const globs[] = {"core/core.*", "opt/.ordeal",
                                        ".ordeal-*", NULL};

    return strcmp(path, "opt") == 0 || strcmp(path, "core") == 0 ||
           strcmp(path, "log") == 0 || file_is_log(path) ||
           (strchr("co.", path[0]) != NULL && file_is_below(globs, path)) ||
           (file_is_beside_programs(path) && file_is_runtime(path));
}

bool
file_matches(const char *glob, const char *path)
{
    if (strncmp(glob, "/data/", strlen("/data/")) == 0)
        return fnmatch(glob + strlen("/data/"), path, FNM_PATHNAME) == 0;
    while (fnmatch(glob, path, FNM_PATHNAME) != 0) {
        path = strchr(path, '/');
        if (path == NULL)
            return false;
        path++;
    }
    return true;
}

/* Tells "IXMfQloj" and ULIDs from "WiredTigerLog": a random name changes more
 * often between capitals, small letters and digits. */
static bool
mask_is_random(const char *word, size_t len)
{
    size_t changes = 0, upper = 0, lower = 0;

    for (size_t i = 0; i < len; i++) {
        upper += word[i] >= 'A' && word[i] <= 'Z';
        lower += word[i] >= 'a';
        /* In ASCII, each of the three has a block of 32. */
        changes += i > 0 && word[i] / 32 != word[i - 1] / 32;
    }
    changes -= len > 1 && word[0] / 32 == 'A' / 32 && word[1] >= 'a';
    return upper > 0 && lower > 0 ? len >= MASK_RANDOM_MIN && 3 * changes > len
                                  : changes >= MASK_RANDOM_MIN;
}

/* About one UUID in 20 has a group without a digit. */
static bool
mask_is_in_uuid(const char *path, const char *at)
{
    while (at > path && strchr(MASK_HEX "-", at[-1]) != NULL)
        at--;
    return strspn(at, MASK_HEX "-") >= MASK_UUID_LENGTH;
}

/* Returns how many bytes at 'at' become a '*'. */
static size_t
mask_length(const char *path, const char *at)
{
    bool begins = at == path || strchr(MASK_ALNUM, at[-1]) == NULL;
    size_t hex = strspn(at, MASK_HEX),
           word = begins ? strspn(at, MASK_ALNUM) : 0;

    if (*at < ' ' || *at > '~')
        return 1;
    if (mask_is_random(at, word))
        return word;
    if (strchr(MASK_DIGITS, *at) != NULL)
        return hex;
    return hex == word &&
                   (hex >= MASK_HASH_MIN || strcspn(at, MASK_DIGITS) < hex ||
                    (hex == 4 && mask_is_in_uuid(path, at)))
               ? hex
               : 0;
}

void
file_mask(const char *path, char ret[static FILE_PATTERN_MAX])
{
    CLEANUP(buf_release) struct buf glob = {.max = MASK_BYTES_MAX};
    bool masked = false;
    const char *tail;

    for (const char *at = path; *at != '\0';) {
        size_t len = mask_length(path, at);

        /* A lone '*' would match every sibling. */
        if (len > 0 && (at == path || at[-1] == '/') &&
            len == strcspn(at, "/") && len == strspn(at, MASK_HEX))
            buf_puts(&glob, "[0-9a-fA-F]");
        if (len > 0 && !masked)
            buf_puts(&glob, "*");
        if (len == 0 && strchr("*?[\\", *at) != NULL)
            buf_puts(&glob, "\\");
        if (len == 0)
            buf_append(&glob, at, 1);
        masked = len > 0;
        at += masked ? len : 1;
    }
    /* The last components of a glob match the same path. */
    tail = buf_text(&glob);
    while (strlen(tail) >= FILE_PATTERN_MAX && strchr(tail, '/') != NULL)
        tail = strchr(tail, '/') + 1;
    snprintf(ret, FILE_PATTERN_MAX, "%s",
             strlen(tail) < FILE_PATTERN_MAX ? tail : "*");
}
