/* SPDX-License-Identifier: Apache-2.0 */
/* See packet(7), PACKET_RX_RING. Version 3 would delay frames to fill blocks.
 */
#include "config.h"

#include <errno.h>
#include <linux/if_packet.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "devices/fabric/ring.h"

#define RING_SLOT_BYTES 2048
#define RING_BLOCK_BYTES (64 << 10) /* the largest page size */
/* The kernel doubles a socket's buffer too, for its own overhead. */
#define RING_BYTES (2 * FABRIC_SOCKET_BYTES)
#define RING_SLOTS (RING_BYTES / RING_SLOT_BYTES)

static bool
socket_is_large(int fd)
{
    int size = 0;
    socklen_t len = sizeof(size);

    return getsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, &len) == 0 &&
           size >= RING_BYTES;
}

bool
fabric_enlarge_socket(int fd)
{
    const int size = FABRIC_SOCKET_BYTES;

    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
    /* A capped request would shrink a buffer that is large already. */
    if (!socket_is_large(fd))
        setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));
    return socket_is_large(fd);
}

int
ring_create(int fd)
{
    const int version = TPACKET_V2;
    const struct tpacket_req layout = {
        .tp_block_size = RING_BLOCK_BYTES,
        .tp_block_nr = RING_BYTES / RING_BLOCK_BYTES,
        .tp_frame_size = RING_SLOT_BYTES,
        .tp_frame_nr = RING_SLOTS,
    };

    if (setsockopt(fd, SOL_PACKET, PACKET_VERSION, &version, sizeof(int)) < 0 ||
        setsockopt(fd, SOL_PACKET, PACKET_RX_RING, &layout, sizeof(layout)) < 0)
        return errno;
    return 0;
}

struct ring
ring_map(int fd)
{
    void *slots =
        mmap(NULL, RING_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

    if (slots == MAP_FAILED)
        return (struct ring){0};
    /* A child's mapping would keep the namespace alive. */
    madvise(slots, RING_BYTES, MADV_DONTFORK);
    return (struct ring){.slots = slots};
}

void
ring_unmap(struct ring *r)
{
    if (r->slots != NULL)
        munmap(r->slots, RING_BYTES);
    r->slots = NULL;
}

unsigned
ring_receive(struct ring *r, struct mmsghdr *messages, unsigned max)
{
    unsigned count = 0;

    for (; r->slots != NULL && count < max; count++) {
        uint8_t *slot = r->slots + (size_t)r->next * RING_SLOT_BYTES;
        struct tpacket2_hdr *h = (struct tpacket2_hdr *)slot;
        const struct iovec *to = messages[count].msg_hdr.msg_iov;

        if (!(__atomic_load_n(&h->tp_status, __ATOMIC_ACQUIRE) &
              TP_STATUS_USER))
            break;
        messages[count].msg_len = (unsigned)MIN(h->tp_snaplen, to->iov_len);
        memcpy(to->iov_base, slot + h->tp_mac, messages[count].msg_len);
        __atomic_store_n(&h->tp_status, TP_STATUS_KERNEL, __ATOMIC_RELEASE);
        r->next = (r->next + 1) % RING_SLOTS;
    }
    return count;
}
