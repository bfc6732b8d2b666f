/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: one gzipped tar as the only layer, a configuration that names it,
 * a manifest that names both; what the registry has already is not sent again.
 *
 * Failure modes: a registry that wants to know who we are gets a token with the
 * credentials of 'docker login' or 'podman login'.
 */
#include "config.h"

#include <archive.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <zlib.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/log.h"
#include "harness/provider/guest-files.h"
#include "kubevirt/container.h"
#include "kubevirt/registry.h"
#include "vm-images/architecture.h"
#include "vm-images/image.h"

#define CONTAINER_FILE "pushed" /* in the image's directory */
#define CONTAINER_MANIFEST "application/vnd.oci.image.manifest.v1+json"
#define CONTAINER_OWNER 107 /* QEMU's user in KubeVirt's launcher */

/* ---- digests ---- */

struct digest {
    EVP_MD_CTX *ctx;
};

static void
digest_begin(struct digest *d)
{
    d->ctx = EVP_MD_CTX_new();
    if (d->ctx == NULL || EVP_DigestInit_ex(d->ctx, EVP_sha256(), NULL) != 1)
        arena_out_of_memory(0);
}

/* "sha256:..." */
static void
digest_end(struct digest *d, char ret[static REGISTRY_DIGEST_SIZE])
{
    unsigned char hash[EVP_MAX_MD_SIZE];
    unsigned len = 0;

    EVP_DigestFinal_ex(d->ctx, hash, &len);
    EVP_MD_CTX_free(d->ctx);
    memcpy(ret, "sha256:", 8);
    for (unsigned i = 0; i < len; i++)
        snprintf(ret + 7 + 2 * (size_t)i, 3, "%02x", hash[i]);
}

static void
digest_text(const char *text, char ret[static REGISTRY_DIGEST_SIZE])
{
    struct digest d;

    digest_begin(&d);
    EVP_DigestUpdate(d.ctx, text, strlen(text));
    digest_end(&d, ret);
}

/* ---- the layer ---- */

struct layer {
    gzFile gz;
    struct digest content;
};

static la_ssize_t
layer_put(struct archive *tar, void *arg, const void *data, size_t len)
{
    struct layer *l = arg;

    EVP_DigestUpdate(l->content.ctx, data, len);
    if (gzwrite(l->gz, data, (unsigned)len) == (int)len)
        return (la_ssize_t)len;
    archive_set_error(tar, errno, "%s", strerror(errno));
    return -1;
}

static int
layer_failed(struct archive *tar, struct error *err)
{
    return error_set(err, ERROR_ENVIRONMENT,
                     "a temporary file for the image: %s",
                     archive_error_string(tar));
}

static int
layer_put_file(struct archive *tar, const char *name, const char *path,
               struct error *err)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    char data[65536];
    struct stat st;

    if (fd < 0 || fstat(fd, &st) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    if (!tar_add(tar, name, 0444, CONTAINER_OWNER, st.st_size))
        return layer_failed(tar, err);
    for (ssize_t left = st.st_size, n; left > 0; left -= n) {
        n = read(fd, data, sizeof(data));
        if (n <= 0)
            return error_set(err, ERROR_ENVIRONMENT, "'%s' became shorter",
                             path);
        if (archive_write_data(tar, data, (size_t)n) < 0)
            return layer_failed(tar, err);
    }
    return 0;
}

static int
layer_fill(struct layer *l, const char *dir, struct error *err)
{
    static const struct {
        const char *name, *from; /* NULL: a directory */
    } entries[] = {{"boot/", NULL},
                   {"boot/initrd", "initrd"},
                   {"boot/vmlinuz", "vmlinuz"},
                   {"disk/", NULL},
                   {"disk/root.img", "root.img"}};
    struct archive *tar = archive_write_new();
    int rc = 0;

    archive_write_set_format_ustar(tar);
    archive_write_open(tar, l, NULL, layer_put, NULL);
    for (size_t i = 0; rc == 0 && i < ARRAY_LEN(entries); i++) {
        CLEANUP_FREE char *path = xasprintf(
            "%s/%s", dir, entries[i].from == NULL ? "" : entries[i].from);

        if (entries[i].from != NULL)
            rc = layer_put_file(tar, entries[i].name, path, err);
        else if (!tar_add(tar, entries[i].name, 0755, CONTAINER_OWNER, 0))
            rc = layer_failed(tar, err);
    }
    if (archive_write_close(tar) != ARCHIVE_OK && rc == 0)
        rc = layer_failed(tar, err);
    archive_write_free(tar);
    return rc;
}

/* Into 'file'; the digests of what is in it, and of what that unpacks to. */
static int
layer_write(FILE *file, const char *dir,
            char ret_digest[static REGISTRY_DIGEST_SIZE],
            char ret_content[static REGISTRY_DIGEST_SIZE], struct error *err)
{
    struct layer l = {.gz = gzdopen(dup(fileno(file)), "wb6")};
    struct digest packed;
    char data[65536];
    size_t n;
    int rc;

    if (l.gz == NULL)
        arena_out_of_memory(0);
    digest_begin(&l.content);
    rc = layer_fill(&l, dir, err);
    digest_end(&l.content, ret_content);
    if (gzclose(l.gz) != Z_OK && rc == 0)
        rc = error_errno(err, ERROR_ENVIRONMENT, errno,
                         "a temporary file for the image");
    digest_begin(&packed);
    rewind(file);
    while ((n = fread(data, 1, sizeof(data), file)) > 0)
        EVP_DigestUpdate(packed.ctx, data, n);
    digest_end(&packed, ret_digest);
    return rc;
}

/* ---- the image ---- */

static char *
container_config(const char *architecture, const char *content)
{
    json_t *config = json_pack("{s:s, s:s, s:{s:s, s:[s]}}", "architecture",
                               architecture, "os", "linux", "rootfs", "type",
                               "layers", "diff_ids", content);
    char *text = json_dumps(config, JSON_COMPACT | JSON_SORT_KEYS);

    json_decref(config);
    return text;
}

static char *
container_manifest(const char *config, const char *layer, long layer_bytes)
{
    char digest[REGISTRY_DIGEST_SIZE];
    json_t *manifest;
    char *text;

    digest_text(config, digest);
    manifest = json_pack(
        "{s:i, s:s, s:{s:s, s:s, s:I}, s:[{s:s, s:s, s:I}]}", "schemaVersion",
        2, "mediaType", CONTAINER_MANIFEST, "config", "mediaType",
        "application/vnd.oci.image.config.v1+json", "digest", digest, "size",
        (json_int_t)strlen(config), "layers", "mediaType",
        "application/vnd.oci.image.layer.v1.tar+gzip", "digest", layer, "size",
        (json_int_t)layer_bytes);
    text = json_dumps(manifest, JSON_COMPACT | JSON_SORT_KEYS);
    json_decref(manifest);
    return text;
}

static int
container_send(struct registry *r, const char *dir, FILE *file,
               char ret[static REGISTRY_DIGEST_SIZE], struct error *err)
{
    char layer[REGISTRY_DIGEST_SIZE], content[REGISTRY_DIGEST_SIZE],
        digest[REGISTRY_DIGEST_SIZE];
    CLEANUP_FREE char *config = NULL, *manifest = NULL;
    struct registry_blob blob = {.digest = layer, .file = file};
    const struct architecture *a = architecture_of_guests(err);

    if (a == NULL || registry_check(r, err) < 0)
        return -1;
    log_info("image", "packing '%s'", dir);
    if (layer_write(file, dir, layer, content, err) < 0)
        return -1;
    fseek(file, 0, SEEK_END);
    blob.len = ftell(file);
    config = container_config(a->name, content);
    manifest = container_manifest(config, layer, blob.len);
    log_info("image", "sending %ld MiB", blob.len >> 20);
    if (registry_put_blob(r, &blob, err) < 0)
        return -1;
    digest_text(config, digest);
    blob = (struct registry_blob){
        .digest = digest, .text = config, .len = (long)strlen(config)};
    if (registry_put_blob(r, &blob, err) < 0)
        return -1;
    digest_text(manifest, ret);
    return registry_put_manifest(r, CONTAINER_MANIFEST, manifest, err);
}

int
container_push(const struct container_push *p, char **ret, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" CONTAINER_FILE, p->dir);
    const char *hash = strrchr(p->dir, '/');
    struct registry *r = registry_open(
        p->reference, hash == NULL ? "latest" : hash + 1, p->plain_http, err);
    CLEANUP_FREE char *name = NULL;
    char digest[REGISTRY_DIGEST_SIZE];
    FILE *file = r == NULL ? NULL : tmpfile();
    int rc = -1;

    if (r == NULL)
        return -1;
    if (file == NULL)
        error_errno(err, ERROR_ENVIRONMENT, errno, "a temporary file");
    else
        rc = container_send(r, p->dir, file, digest, err);
    if (file != NULL)
        fclose(file);
    if (rc == 0)
        name = xasprintf("%s@%s", registry_name(r), digest);
    registry_close(r);
    if (rc < 0 || file_write_atomic(path, name, strlen(name), 0644, err) < 0)
        return -1;
    *ret = TAKE(name);
    return 0;
}

int
container_reference(const char *const packages[], char **ret, struct error *err)
{
    CLEANUP_FREE char *dir = NULL, *path = NULL;
    size_t len = 0;

    if (image_path_with(packages, &dir, err) < 0)
        return -1;
    path = xasprintf("%s/" CONTAINER_FILE, dir);
    if (!path_exists(path))
        return error_set(err, ERROR_ENVIRONMENT,
                         "the guest image '%s' is in no registry: push it with "
                         "'ordeal image push', or set 'image'",
                         dir);
    *ret = file_read(path, 4096, &len, err);
    return *ret == NULL ? -1 : 0;
}
