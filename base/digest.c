/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <nettle/base16.h>
#include <nettle/sha2.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"

#define DIGEST_BLOCK_BYTES (32 << 10)

static struct digest
digest_finish(struct sha256_ctx *md)
{
    uint8_t bytes[SHA256_DIGEST_SIZE];
    struct digest d = {0};

    sha256_digest(md, sizeof(bytes), bytes);
    base16_encode_update(d.hex, sizeof(bytes), bytes);
    return d;
}

struct digest
digest_of(const void *data, size_t len)
{
    struct sha256_ctx md;

    sha256_init(&md);
    sha256_update(&md, len, data);
    return digest_finish(&md);
}

struct digest
digest_of_json(const json_t *value)
{
    CLEANUP_FREE char *text =
        json_dumps(value, JSON_SORT_KEYS | JSON_ENCODE_ANY);

    if (text == NULL)
        return (struct digest){0};
    return digest_of(text, strlen(text));
}

struct digest
digest_of_file(const char *path)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    uint8_t block[DIGEST_BLOCK_BYTES];
    struct sha256_ctx md;
    ssize_t len = -1;

    sha256_init(&md);
    while (fd >= 0 &&
           (len = TEMP_FAILURE_RETRY(read(fd, block, sizeof(block)))) > 0)
        sha256_update(&md, (size_t)len, block);
    if (len < 0)
        return (struct digest){0};
    return digest_finish(&md);
}

struct digest
digest_from_text(const char *hex)
{
    struct digest d = {0};

    if (hex != NULL)
        memcpy(d.hex, hex, strnlen(hex, DIGEST_HEX_LEN));
    return d;
}
