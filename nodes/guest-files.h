/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the provider puts on disk for a guest (vm-images/README.md): its config
 * archive and its empty data disk; and the addresses all guests agree on.
 */
#ifndef ORDEAL_PROVIDER_GUEST_FILES_H
#define ORDEAL_PROVIDER_GUEST_FILES_H

#include <stdint.h>

#include "base/error.h"

#define GUEST_MAC_TEXT_SIZE 18
#define GUEST_ADDRESS_SIZE 16
#define GUEST_MGMT_ADDRESS "10.0.2.15" /* of each, behind its own network */

/* "52:54:00:63:6c:01" (cluster) or "52:54:00:6d:67:01" (mgmt). */
void guest_mac(bool cluster, unsigned index, uint8_t ret[static 6]);
void guest_mac_text(bool cluster, unsigned index,
                    char ret[static GUEST_MAC_TEXT_SIZE]);

/* "10.77.0.11" for node 0. */
void guest_address(unsigned index, char ret[static GUEST_ADDRESS_SIZE]);

/* Hosts of clients in the cluster network: "10.77.0.101" for the first. */
void guest_client_mac(unsigned index, uint8_t ret[static 6]);
void guest_client_address(unsigned index, char ret[static GUEST_ADDRESS_SIZE]);

struct tar_entry {
    const char *name;
    const char *text;
    unsigned mode;
};

/* A ustar archive of small text files; mode 0600. It is overwritten in place,
 * because a running QEMU keeps the file open for its next boot. */
int tar_write(const char *path, const struct tar_entry *entries, unsigned count,
              struct error *err);

struct cluster; /* provider.h */

/* Returns the file "network" of a node, in which other nodes and hosts of
 * clients are its permanent neighbours. The caller frees. */
char *guest_network(const struct cluster *c, unsigned index);

/* Writes the config archive of that node. */
int guest_write_config(const char *path, const struct cluster *c,
                       unsigned index, const char *host_key,
                       const char *authorized_key, struct error *err);

/* The same for a guest whose one NIC is behind a pod's masquerade. */
int guest_write_pod_config(const char *path, unsigned index,
                           const char *host_key, const char *authorized_key,
                           struct error *err);

/* A raw disk whose room is taken at once; it must not exist yet. */
int guest_make_disk(const char *path, unsigned mib, struct error *err);

#endif
