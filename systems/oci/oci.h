/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Container images as directories (docs/SYSTEM.md).
 *
 *   reference -> source (layout, archive, registry) -> manifest -> layers
 *             -> CACHE/containers/ID/root
 *
 * A tree in the cache is complete and never changes. All of its files belong to
 * this user; devices, setuid bits and extended attributes are left out.
 *
 * Threads: any, also of several processes.
 */
#ifndef ORDEAL_SYSTEMS_OCI_OCI_H
#define ORDEAL_SYSTEMS_OCI_OCI_H

#include <jansson.h>

#include "base/error.h"

struct oci_request {
    const char *reference;
    const char *directory;  /* of relative paths */
    bool pull;              /* asks the registry although the image is cached */
    bool (*given_up)(void); /* true ends the call; NULL: never */
    bool offline;           /* fails rather than ask a registry */
};

struct oci_image {
    char *root;
    /* "id": the digest of its configuration; "digest": that of its manifest, if
     * it has one; "config": Entrypoint, Env, ...; "bytes": its size on a disk;
     * "owners": for each of its volumes, the user id in the layers. */
    json_t *facts;
};

/* Pulls and unpacks the image unless the cache has it. */
int oci_open(const struct oci_request *r, struct oci_image *ret,
             struct error *err);
void oci_release(struct oci_image *image);

/* Checks what can be checked without reading the image. CONFIG errors. */
int oci_check(const char *reference, const char *directory, struct error *err);

/* Returns the length of the path with which the reference begins; 0: it names
 * an image in a registry. */
size_t oci_path_length(const char *reference, const char *directory);

/* user.c. A container has one user, because that needs no privileges. */
struct oci_user {
    unsigned uid, gid;
    char home[256];
    const char *why; /* how it was chosen */
};

/* 'wanted' is "USER[:GROUP]", or NULL for the image's. 'words' is the command
 * line, and 'path' the PATH in which its program is found. */
int oci_choose_user(const struct oci_image *image, const char *wanted,
                    const json_t *words, const char *path, struct oci_user *ret,
                    struct error *err);

#endif
