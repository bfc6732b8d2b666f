/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/digester.h"

#define DIGEST_BLOCK_BYTES (32 << 10)

/* libcrypto fails only without memory, or if its configuration has no
 * provider of SHA-256. */
static void
digest_require(bool done)
{
    if (done)
        return;
    fputs("ordeal: libcrypto cannot compute SHA-256; check openssl.cnf\n",
          stderr);
    ERR_print_errors_fp(stderr);
    abort();
}

struct digester *
digester_new(void)
{
    EVP_MD_CTX *md = EVP_MD_CTX_new();

    digest_require(md != NULL && EVP_DigestInit_ex(md, EVP_sha256(), NULL));
    return (struct digester *)md;
}

void
digester_add(struct digester *d, const void *data, size_t len)
{
    digest_require(EVP_DigestUpdate((EVP_MD_CTX *)d, data, len));
}

struct digest
digester_finish(struct digester *d)
{
    unsigned char bytes[DIGEST_HEX_LEN / 2];
    struct digest ret = {0};

    digest_require(EVP_DigestFinal_ex((EVP_MD_CTX *)d, bytes, NULL));
    for (size_t i = 0; i < sizeof(bytes); i++)
        snprintf(ret.hex + 2 * i, 3, "%02x", bytes[i]);
    return ret;
}

void
digester_free_p(struct digester **d)
{
    EVP_MD_CTX_free((EVP_MD_CTX *)*d);
}

struct digest
digest_of(const void *data, size_t len)
{
    CLEANUP(digester_free_p) struct digester *d = digester_new();

    digester_add(d, data, len);
    return digester_finish(d);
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
    CLEANUP(digester_free_p) struct digester *d = digester_new();
    char block[DIGEST_BLOCK_BYTES];
    ssize_t len = -1;

    while (fd >= 0 &&
           (len = TEMP_FAILURE_RETRY(read(fd, block, sizeof(block)))) > 0)
        digester_add(d, block, (size_t)len);
    if (len < 0)
        return (struct digest){0};
    return digester_finish(d);
}

struct digest
digest_from_text(const char *hex)
{
    struct digest d = {0};

    if (hex != NULL)
        memcpy(d.hex, hex, strnlen(hex, DIGEST_HEX_LEN));
    return d;
}
