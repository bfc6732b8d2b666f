/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What differs between the architectures that guests can have: all of it is in
 * the table of architecture.c.  Guests have the host's architecture, unless
 * ORDEAL_GUEST_ARCH names another one: then they are emulated.
 */
#ifndef ORDEAL_VM_IMAGES_ARCHITECTURE_H
#define ORDEAL_VM_IMAGES_ARCHITECTURE_H

#include <stddef.h>

#include "base/error.h"

#define ARCHITECTURE_ROM_BYTES 65536
#define ARCHITECTURE_PROBE_BYTES 32

struct architecture {
    const char *name;            /* Debian's: "arm64" */
    const char *machine;         /* the kernel's and libvirt's: "aarch64" */
    unsigned elf_machine;        /* of its programs */
    const char *qemu;            /* the program */
    const char *qemu_package;    /* that has it */
    const char *board;           /* QEMU's type of machine */
    const char *emulated_cpu;    /* without KVM, for QEMU */
    const char *domain_cpu;      /* the same for libvirt */
    const char *domain_features; /* for libvirt */
    const char *console;         /* the first serial port */
    /* Instructions that write 'K' to that port and end the machine, and where
     * in a ROM the processor begins. */
    unsigned char probe[ARCHITECTURE_PROBE_BYTES];
    size_t probe_offset;
};

/* Threads: any.  NULL: a name that is none, or a host that has no guests. */
const struct architecture *architecture_of_guests(struct error *err);

bool architecture_is_host(const struct architecture *a);

/* Ordeal's program for nodes of it, "ordeal-init".  The caller frees. */
char *architecture_program(const struct architecture *a, const char *name);

#endif
