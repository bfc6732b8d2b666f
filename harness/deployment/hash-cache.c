/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <time.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/deployment/hash-cache.h"

/* The coarsest timestamps, those of FAT, step by two seconds. */
#define HASH_CACHE_SETTLED_S 2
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

struct digest
hash_cache_digest(struct hash_cache *c, const char *path)
{
    CLEANUP_FREE char *identity = NULL;
    struct digest d;
    struct stat st;

    if (stat(path, &st) < 0 || st.st_ctime + HASH_CACHE_SETTLED_S >= time(NULL))
        return digest_of_file(path);
    identity = xasprintf("%ju %ju %jd %jd.%ld %jd.%ld", (uintmax_t)st.st_dev,
                         (uintmax_t)st.st_ino, (intmax_t)st.st_size,
                         (intmax_t)st.st_mtime, st.st_mtim.tv_nsec,
                         (intmax_t)st.st_ctime, st.st_ctim.tv_nsec);
    d = digest_from_text(json_get_string(c->stored, identity));
    if (strlen(d.hex) != DIGEST_HEX_LEN) {
        d = digest_of_file(path);
        c->missed_bytes += st.st_size;
    }
    json_object_set_new(c->used, identity, json_string(d.hex));
    return d;
}
