/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A guest boots once for each image and size, up to a point before it has an
 * identity or a data disk (vm-images/restore-wire.h), and is saved there.  Each
 * life of a node begins as a copy of that guest.
 *
 *   saved_guest_provide -> saved_node_prepare ... -> saved_guest_release
 *                              '-> saved_node_start ... -> saved_node_release
 *
 * Threads: different nodes from different threads.
 */
#ifndef ORDEAL_PROVIDER_SAVED_GUEST_H
#define ORDEAL_PROVIDER_SAVED_GUEST_H

#include <libvirt/libvirt.h>

#include "base/digest.h"
#include "nodes/domain-xml.h"
#include "vm-images/restore-wire.h"

struct saved_guest {
    struct digest key;
    char *data; /* libvirt's header, and QEMU's stream */
    size_t len;
};

/*
 * Takes it from the cache, or makes it below 'runtime_dir'.  Of 'like', only
 * the machine, the image and the name count.  'given_up' may be NULL.
 */
[[nodiscard]] int
saved_guest_provide(virConnectPtr conn, const struct domain_spec *like,
                    const char *runtime_dir, bool (*given_up)(void),
                    struct saved_guest *ret, struct error *err);
void saved_guest_release(struct saved_guest *g);

/* Zeroed is released. */
struct saved_node {
    struct digest key;
    char *name, *xml, *socket;
    char *path; /* of its copy; NULL: it must boot */
    struct restore_identity identity;
};

/* 'spec' has a shared disk and a socket for init. */
[[nodiscard]] int saved_node_prepare(virConnectPtr conn,
                                     const struct saved_guest *g,
                                     const struct domain_spec *spec,
                                     struct saved_node *ret, struct error *err);

/* Restores the node.  If that fails, it boots, now and in its later lives, and
 * the cache loses the saved guest. */
[[nodiscard]] virDomainPtr saved_node_start(virConnectPtr conn,
                                            struct saved_node *n,
                                            bool (*given_up)(void),
                                            struct error *err);
void saved_node_release(struct saved_node *n);

#endif
