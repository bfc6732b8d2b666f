/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of an image, in a directory or in a tar archive, and what is read
 * from them. Everything in them is untrusted.
 *
 * Threads: one.
 */
#ifndef ORDEAL_SYSTEMS_OCI_SOURCE_H
#define ORDEAL_SYSTEMS_OCI_SOURCE_H

#include <jansson.h>
#include <stdint.h>

#include "base/error.h"

/* Limits of one image; docs/SYSTEM.md states them. */
#define OCI_BYTES_MAX (INT64_C(32) << 30)
#define OCI_ENTRIES_MAX 2000000
#define OCI_LAYERS_MAX 256
#define OCI_JSON_BYTES_MAX (4 << 20)

#define OCI_DIGEST_PREFIX "sha256:"
#define OCI_DIGEST_SIZE (sizeof(OCI_DIGEST_PREFIX) + 64)

/* The unpacking of one image. */
struct oci_work {
    const char *scratch; /* a directory for temporary files */
    bool (*given_up)(void);
    int64_t bytes_left, entries_left;
    json_t *owners; /* its keys are paths; layers set them to user ids */
};

struct oci_source {
    int fd;
    json_t *members; /* of an archive: NAME: [OFFSET, SIZE], or a link's NAME */
};

/* source.c */
int oci_source_open(struct oci_source *s, const char *path,
                    const struct oci_work *w, struct error *err);
void oci_source_close(struct oci_source *s);
bool oci_source_has(const struct oci_source *s, const char *name);
/* Both also give the digest of the contents. */
json_t *oci_source_json(const struct oci_source *s, const char *name,
                        char ret_digest[static OCI_DIGEST_SIZE],
                        struct error *err);
/* Returns a temporary file with the decompressed contents. */
int oci_source_decompress(const struct oci_source *s, const char *name,
                          const struct oci_work *w,
                          char ret_digest[static OCI_DIGEST_SIZE],
                          struct error *err);

void oci_digest(const void *data, size_t len, char ret[static OCI_DIGEST_SIZE]);
/* Returns the digits of a digest, or NULL if it is malformed. */
const char *oci_digest_hex(const char *digest);

/* Returns the name without "." and empty parts, and with each ".." applied.
 * NULL: it leaves its root. */
char *oci_clean_name(const char *name);

struct archive;
struct archive_entry;
/* Reads an uncompressed tar file from its start. */
struct archive *oci_tar_open(int fd, struct error *err);
void oci_tar_close(struct archive **a);
/* Returns 1 and the next entry, 0 at the end, or -1. */
int oci_tar_next(struct archive *a, struct archive_entry **ret,
                 struct error *err);

/* manifest.c. Returns "id", "digest", "config" and "layers", a list of
 * {"file", "diff_id"}. 'tag' may be NULL if there is one image for this host.
 */
json_t *oci_read_manifest(const struct oci_source *s, const char *tag,
                          struct error *err);

/* layer.c. Applies an uncompressed layer to the directory 'root'. */
int oci_apply_layer(int tar, int root, struct oci_work *w, struct error *err);

#endif
