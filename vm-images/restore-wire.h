/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What init and the driver say to each other over the virtio port of a guest
 * that is saved and restored.  The guest sends single bytes.
 *
 *   guest                        driver
 *   RESTORE_WAITING       -->    saves the guest, and restores it any number of
 *                                times; then, for each of these lives:
 *                         <--    struct restore_identity
 *   RESTORE_TIME          -->    repeated until a reply is quick
 *                         <--    int64_t, the wall clock in nanoseconds
 *   RESTORE_ALIVE         -->    it has its own entropy, addresses and clock
 *   RESTORE_READY         -->    it has mounted its disks and started SSH
 *
 * All supported architectures are little-endian.
 */
#ifndef ORDEAL_VM_IMAGES_RESTORE_WIRE_H
#define ORDEAL_VM_IMAGES_RESTORE_WIRE_H

#include <stdint.h>

/* With this as 'ordeal.node', a guest stops its boot to be saved. */
#define RESTORE_NO_NODE "none"

/* Where init mounts the disk 'ordeal-shared', and that disk's directory with
 * ordeal-harm. */
#define GUEST_SHARED_DIR "/run/ordeal-shared"
#define GUEST_SHARED_AGENT "agent"

enum restore_word : uint8_t {
    RESTORE_WAITING = 'W',
    RESTORE_TIME = 'T',
    RESTORE_ALIVE = 'A',
    RESTORE_FAILED = 'F',
    RESTORE_READY = 'R',
};

struct restore_identity {
    uint8_t seed[32];
    uint8_t macs[2][6];
    char uuid[37]; /* of the machine, as text */
};

#endif
