/* SPDX-License-Identifier: Apache-2.0 */
/* The only failures are those of the file system. */
#include "config.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/limits.h"
#include "nodes/guest-files.h"
#include "nodes/provider.h"

#define TAR_BYTES_MAX (1 << 20)

void
guest_mac(bool cluster, unsigned index, uint8_t ret[static 6])
{
    const uint8_t mac[6] = {0x52,
                            0x54,
                            0x00,
                            cluster ? 0x63 : 0x6d,
                            cluster ? 0x6c : 0x67,
                            (uint8_t)(index + 1)};

    assert(index < NODE_COUNT_MAX);
    memcpy(ret, mac, sizeof(mac));
}

static void
guest_format_mac(const uint8_t m[static 6],
                 char ret[static GUEST_MAC_TEXT_SIZE])
{
    snprintf(ret, GUEST_MAC_TEXT_SIZE, "%02x:%02x:%02x:%02x:%02x:%02x", m[0],
             m[1], m[2], m[3], m[4], m[5]);
}

void
guest_mac_text(bool cluster, unsigned index,
               char ret[static GUEST_MAC_TEXT_SIZE])
{
    uint8_t m[6];

    guest_mac(cluster, index, m);
    guest_format_mac(m, ret);
}

void
guest_address(unsigned index, char ret[static GUEST_ADDRESS_SIZE])
{
    assert(index < NODE_COUNT_MAX);
    snprintf(ret, GUEST_ADDRESS_SIZE, "10.77.0.%u", 11 + index);
}

void
guest_client_mac(unsigned index, uint8_t ret[static 6])
{
    const uint8_t mac[6] = {0x52, 0x54, 0x00, 0x63, 0x68, (uint8_t)(index + 1)};

    memcpy(ret, mac, sizeof(mac));
}

void
guest_client_address(unsigned index, char ret[static GUEST_ADDRESS_SIZE])
{
    assert(index < NODE_COUNT_MAX);
    snprintf(ret, GUEST_ADDRESS_SIZE, "10.77.0.%u", 101 + index);
}

/* Begins a file, or a directory if 'name' ends with '/'. Its time is 0, so that
 * equal contents give equal archives. */
static bool
tar_add(struct archive *tar, const char *name, unsigned mode, int64_t size)
{
    struct archive_entry *entry = archive_entry_new();
    int status;

    archive_entry_set_pathname(entry, name);
    archive_entry_set_mode(
        entry, mode | (name[strlen(name) - 1] == '/' ? AE_IFDIR : AE_IFREG));
    archive_entry_set_size(entry, size);
    status = archive_write_header(tar, entry);
    archive_entry_free(entry);
    return status == ARCHIVE_OK;
}

int
tar_write(const char *path, const struct tar_entry *entries, unsigned count,
          struct error *err)
{
    CLEANUP_FREE char *bytes = xcalloc(1, TAR_BYTES_MAX);
    struct archive *tar = archive_write_new();
    CLEANUP_CLOSE int fd = -1;
    size_t used;
    bool fits;

    archive_write_set_format_ustar(tar);
    archive_write_set_bytes_in_last_block(tar, 0); /* whole records, as tar */
    fits = archive_write_open_memory(tar, bytes, TAR_BYTES_MAX, &used) ==
           ARCHIVE_OK;
    for (unsigned i = 0; fits && i < count; i++) {
        size_t len = strlen(entries[i].text);

        fits = tar_add(tar, entries[i].name, entries[i].mode, (int64_t)len) &&
               archive_write_data(tar, entries[i].text, len) >= 0;
    }
    fits = archive_write_free(tar) == ARCHIVE_OK && fits;
    assert(fits);
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || file_write_all(fd, bytes, used) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    return 0;
}

static int
guest_write_archive(const char *path, const char *network, const char *host_key,
                    const char *authorized_key, struct error *err)
{
    CLEANUP(buf_release) struct buf authorized;

    buf_init(&authorized, 4096);
    buf_printf(&authorized, "%s\n", authorized_key);
    return tar_write(
        path,
        (const struct tar_entry[]){{"network", network, 0644},
                                   {"ssh_host_ed25519_key", host_key, 0600},
                                   {"authorized_keys", authorized.data, 0600}},
        3, err);
}

int
guest_write_pod_config(const char *path, unsigned index, const char *host_key,
                       const char *authorized_key, struct error *err)
{
    char network[80];

    snprintf(network, sizeof(network),
             "hostname n%u\nmgmt 10.0.2.2/24 10.0.2.1\n", index + 1);
    return guest_write_archive(path, network, host_key, authorized_key, err);
}

char *
guest_network(const struct cluster *c, unsigned index)
{
    struct buf network = {.max = 4096};
    char address[GUEST_ADDRESS_SIZE], mac[GUEST_MAC_TEXT_SIZE];

    buf_printf(&network, "hostname n%u\nmgmt %s/24\ncluster %s/24\n", index + 1,
               GUEST_MGMT_ADDRESS, node_address(&c->nodes[index]));
    for (unsigned i = 0; i < c->node_count; i++) {
        if (i == index)
            continue;
        guest_mac_text(true, i, mac);
        buf_printf(&network, "neighbour %s %s\n", node_address(&c->nodes[i]),
                   mac);
    }
    for (unsigned i = 0; i < c->client_host_count; i++) {
        uint8_t m[6];

        guest_client_address(i, address);
        guest_client_mac(i, m);
        guest_format_mac(m, mac);
        buf_printf(&network, "neighbour %s %s\n", address, mac);
    }
    return buf_take(&network);
}

int
guest_write_config(const char *path, const struct cluster *c, unsigned index,
                   const char *host_key, const char *authorized_key,
                   struct error *err)
{
    CLEANUP_FREE char *network = guest_network(c, index);

    return guest_write_archive(path, network, host_key, authorized_key, err);
}

int
guest_make_disk(const char *path, unsigned mib, struct error *err)
{
    CLEANUP_CLOSE int fd =
        open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd < 0 || ftruncate(fd, (off_t)mib << 20) < 0 ||
        (fallocate(fd, 0, 0, (off_t)mib << 20) < 0 && errno != EOPNOTSUPP))
        return error_errno(err, ERROR_ENVIRONMENT, errno,
                           "data disk '%s' of %u MiB", path, mib);
    return 0;
}
