/* SPDX-License-Identifier: Apache-2.0 */
/* A seal is a nonce, a tag, and the AES-256-GCM of its spans
 * (docs/dev/FORMATS.md). */
#include "config.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/process.h"
#include "base/secrets/seal.h"

#define SEAL_KEY_FILE "recordings.key"
static constexpr size_t SEAL_KEY_BYTES = 32;
static constexpr size_t SEAL_BYTES_MAX = 256 << 20;
static constexpr int64_t SEAL_COPY_NS = 600 * NS_PER_S;

struct seal_head {
    unsigned char nonce[12], tag[16];
};

/* Both are little-endian, and the bytes follow. */
struct seal_span {
    uint64_t at, len;
};

/* Of processes that make a key at once, the first link wins. */
static int
seal_make_key(const char *path, struct error *err)
{
    CLEANUP_FREE char *dir = cache_path("");
    CLEANUP_FREE char *own = xasprintf("%s.%d", path, gettid());
    unsigned char key[SEAL_KEY_BYTES];
    int result = 0;

    if (RAND_bytes(key, sizeof(key)) != 1)
        return error_set(err, ERROR_ENVIRONMENT, "no random bytes for a key");
    if (dir_make(dir, 0755, err) < 0 ||
        file_write_atomic(own, key, sizeof(key), 0600, err) < 0)
        return -1;
    if (link(own, path) < 0 && errno != EEXIST)
        result = error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    unlink(own);
    return result;
}

/* Works in place. Decryption fails for another key, and for changed bytes. */
static bool
seal_cipher(struct seal_head *head, char *data, size_t len, bool encrypts)
{
    CLEANUP_FREE char *path = cache_path(SEAL_KEY_FILE);
    size_t size = 0;
    CLEANUP_FREE char *key =
        file_read(path, SEAL_KEY_BYTES, &size, &(struct error){0});
    EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    unsigned char *bytes = (unsigned char *)data;
    int n;
    bool ok =
        key != NULL && size == SEAL_KEY_BYTES &&
        (!encrypts || RAND_bytes(head->nonce, sizeof(head->nonce)) == 1) &&
        EVP_CipherInit_ex(c, EVP_aes_256_gcm(), NULL, (unsigned char *)key,
                          head->nonce, encrypts) &&
        EVP_CipherUpdate(c, bytes, &n, bytes, (int)len) &&
        (encrypts || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG,
                                         sizeof(head->tag), head->tag)) &&
        EVP_CipherFinal_ex(c, bytes + len, &n) &&
        (!encrypts || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_GET_TAG,
                                          sizeof(head->tag), head->tag));

    EVP_CIPHER_CTX_free(c);
    return ok;
}

/* Appends the spans of a seal. */
static int
seal_read(const char *seal, struct buf *spans, struct error *err)
{
    size_t len = 0;
    CLEANUP_FREE char *data = file_read(seal, SEAL_BYTES_MAX, &len, err);
    const size_t head = sizeof(struct seal_head);

    if (data == NULL)
        return -1;
    if (len < head ||
        !seal_cipher((struct seal_head *)data, data + head, len - head, false))
        return error_set(err, ERROR_CONFIG,
                         "%s has its secrets encrypted for the host and the "
                         "cache that made it; record the run again here",
                         seal);
    buf_append(spans, data + head, len - head);
    return 0;
}

static int
seal_add_spans(const char *path, const char *masked, size_t len,
               struct buf *spans, struct error *err)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    char *whole = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fd, 0);

    if (whole == MAP_FAILED)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    for (size_t at = 0, end; at < len; at = end + 1) {
        for (end = at; end < len && whole[end] != masked[end];)
            end++;
        if (end == at)
            continue;
        buf_append(spans, &(struct seal_span){htole64(at), htole64(end - at)},
                   sizeof(struct seal_span));
        buf_append(spans, whole + at, end - at);
    }
    munmap(whole, len);
    return 0;
}

int
seal_write(const char *path, const char *masked, size_t len, struct error *err)
{
    CLEANUP_FREE char *key = cache_path(SEAL_KEY_FILE);
    CLEANUP_FREE char *seal = xasprintf("%s" SEAL_SUFFIX, path);
    CLEANUP(buf_release) struct buf out = {.max = SEAL_BYTES_MAX};
    const size_t head = sizeof(struct seal_head);

    if (getenv("ORDEAL_IN_GUEST") != NULL)
        return error_set(err, ERROR_ENVIRONMENT, "a guest keeps no key");
    buf_append(&out, &(struct seal_head){0}, head);
    /* 'ordeal recover' may mask a file for the second time. */
    if ((!path_exists(key) && seal_make_key(key, err) < 0) ||
        (path_exists(seal) && seal_read(seal, &out, err) < 0) ||
        seal_add_spans(path, masked, len, &out, err) < 0)
        return -1;
    if (out.truncated || !seal_cipher((struct seal_head *)out.data,
                                      out.data + head, out.len - head, true))
        return error_set(err, ERROR_ENVIRONMENT, "%s: cannot encrypt", seal);
    return file_write_atomic(seal, out.data, out.len, 0644, err);
}

const char *
seal_restore(const char *path, const char *copy, struct error *err)
{
    const char *const argv[] = {"install", "-m600", "--", path, copy, NULL};
    CLEANUP_FREE char *seal = xasprintf("%s" SEAL_SUFFIX, path);
    CLEANUP(buf_release) struct buf spans = {.max = SEAL_BYTES_MAX};
    CLEANUP_CLOSE int fd = -1;
    struct seal_span s;

    if (!path_exists(seal) || !path_exists(path))
        return path;
    if (seal_read(seal, &spans, err) < 0 ||
        process_must(argv, SEAL_COPY_NS, err) < 0)
        return NULL;
    fd = open(copy, O_WRONLY | O_CLOEXEC);
    for (size_t at = 0; at < spans.len; at += sizeof(s) + le64toh(s.len)) {
        memcpy(&s, spans.data + at, sizeof(s));
        if (lseek(fd, (off_t)le64toh(s.at), SEEK_SET) < 0 ||
            file_write_all(fd, spans.data + at + sizeof(s), le64toh(s.len)) <
                0) {
            error_errno(err, ERROR_ENVIRONMENT, errno, "%s", copy);
            return NULL;
        }
    }
    return copy;
}
