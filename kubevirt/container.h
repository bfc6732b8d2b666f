/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The guest image as a container image, from which KubeVirt takes a machine's
 * kernel and root: /boot/vmlinuz, /boot/initrd and /disk/root.img.  It goes to
 * a registry by skopeo.
 */
#ifndef ORDEAL_KUBEVIRT_CONTAINER_H
#define ORDEAL_KUBEVIRT_CONTAINER_H

#include "base/error.h"

struct container_push {
    const char *dir;       /* of the guest image */
    const char *reference; /* "registry.example:5000/lab/ordeal[:TAG]" */
    bool plain_http;       /* also where the registry is not this host */
    bool forget;           /* container_reference() will not name it */
};

/*
 * *ret names what was pushed by its digest; the caller frees.  The image's
 * directory remembers it.  Credentials are those of 'docker login'
 * or 'podman login'.
 */
int container_push(const struct container_push *p, char **ret,
                   struct error *err);

/* Where the image with these packages (NULL: none) was pushed last; the caller
 * frees. */
int container_reference(const char *const packages[], char **ret,
                        struct error *err);

#endif
