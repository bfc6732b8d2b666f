/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One repository of a container registry, by the HTTP API of the OCI
 * distribution specification.
 *
 * Threads: one registry, one thread.
 */
#ifndef ORDEAL_KUBEVIRT_REGISTRY_H
#define ORDEAL_KUBEVIRT_REGISTRY_H

#include <stdbool.h>
#include <stdio.h>

#include "base/error.h"

#define REGISTRY_DIGEST_SIZE 72 /* "sha256:", 64 digits and NUL */

struct registry;

/* 'reference': "HOST[:PORT]/NAME[:TAG]"; 'tag' is for one without. */
struct registry *registry_open(const char *reference, const char *tag,
                               bool plain_http, struct error *err);
void registry_close(struct registry *r);
const char *registry_name(const struct registry *r); /* "HOST[:PORT]/NAME" */

/* Whether it is there, and takes our login.  Before all else. */
int registry_check(struct registry *r, struct error *err);

struct registry_blob {
    const char *digest;
    FILE *file;       /* its content, or: */
    const char *text; /* which it is */
    long len;
};

/* Nothing is sent when it is there already. */
int registry_put_blob(struct registry *r, const struct registry_blob *b,
                      struct error *err);

/* Under the tag. */
int registry_put_manifest(struct registry *r, const char *type,
                          const char *text, struct error *err);

#endif
