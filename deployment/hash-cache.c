/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>

#include "base/arena.h"
#include "base/crc32c.h"
#include "base/file.h"
#include "base/json-get.h"
#include "deployment/hash-cache.h"

#define HASH_CACHE_BLOCK_BYTES (128 << 10)
/* Less is hashed faster than the cache is written. */
#define HASH_CACHE_BYTES_MIN (1 << 20)

void
hash_cache_open(struct hash_cache *c, const char *name)
{
    CLEANUP_FREE char *relative = xasprintf("hashes/%s.json", name);

    *c = (struct hash_cache){.path = cache_path(relative),
                             .used = json_object()};
    c->stored = json_load_file(c->path, 0, NULL);
}

static void
hash_cache_save(const struct hash_cache *c)
{
    CLEANUP_FREE char *dir = cache_path("hashes");
    CLEANUP_FREE char *text = json_dumps(c->used, JSON_COMPACT);
    struct error ignored = {0};

    if (dir_make(dir, 0755, &ignored) == 0)
        file_write_atomic(c->path, text, strlen(text), 0600, &ignored);
}

void
hash_cache_close(struct hash_cache *c)
{
    if (c->missed_bytes >= HASH_CACHE_BYTES_MIN)
        hash_cache_save(c);
    json_decref(c->stored);
    json_decref(c->used);
    free(c->path);
}

/* Returns NULL if the file cannot be read. */
static char *
hash_cache_identify(const char *path, struct stat *st)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    char block[HASH_CACHE_BLOCK_BYTES];
    uint32_t crc = 0;
    ssize_t len;

    if (fd < 0 || fstat(fd, st) < 0)
        return NULL;
    while ((len = TEMP_FAILURE_RETRY(read(fd, block, sizeof(block)))) > 0)
        crc = crc32c(crc, block, (size_t)len);
    if (len < 0)
        return NULL;
    return xasprintf("%ju %ju %jd %jd.%ld %08" PRIx32, (uintmax_t)st->st_dev,
                     (uintmax_t)st->st_ino, (intmax_t)st->st_size,
                     (intmax_t)st->st_mtime, st->st_mtim.tv_nsec, crc);
}

struct digest
hash_cache_digest(struct hash_cache *c, const char *path)
{
    struct stat st;
    CLEANUP_FREE char *identity = hash_cache_identify(path, &st), *after = NULL;
    struct digest d = {0};

    if (identity == NULL)
        return d;
    d = digest_from_text(json_get_string(c->stored, identity));
    if (strlen(d.hex) != DIGEST_HEX_LEN) {
        d = digest_of_file(path);
        c->missed_bytes += st.st_size;
        after = hash_cache_identify(path, &st);
        if (after == NULL || strcmp(after, identity) != 0)
            return d;
    }
    json_object_set_new(c->used, identity, json_string(d.hex));
    return d;
}
