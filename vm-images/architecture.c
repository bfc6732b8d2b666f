/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "vm-images/architecture.h"

#include <elf.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "base/self.h"

/* The one that this program is built for. */
#if defined(__x86_64__)
#define ARCHITECTURE_HOST "amd64"
#elif defined(__aarch64__)
#define ARCHITECTURE_HOST "arm64"
#else
#define ARCHITECTURE_HOST "this host's architecture"
#endif

static const struct architecture architectures[] = {
    {
        .name = "amd64",
        .machine = "x86_64",
        .elf_machine = EM_X86_64,
        .qemu = "qemu-system-x86_64",
        .qemu_package = "qemu-system-x86",
        .board = "q35",
        .emulated_cpu = "max",
        .domain_cpu = "<cpu mode='maximum'/>",
        .domain_features = "<acpi/>",
        .console = "ttyS0",
        .probe =
            {
                0xb0, 0x4b,       /* mov al, 'K' */
                0xba, 0xf8, 0x03, /* mov dx, 0x3f8: the serial port */
                0xee,             /* out dx, al */
                0xb0, 0x06,       /* mov al, 6: reset */
                0xba, 0xf9, 0x0c, /* mov dx, 0xcf9 */
                0xee,             /* out dx, al */
                0xf4,             /* hlt */
                0xeb, 0xfd,       /* jmp to the hlt */
            },
        /* In real mode, 16 bytes below 4 GiB. */
        .probe_offset = ARCHITECTURE_ROM_BYTES - 16,
    },
    {
        .name = "arm64",
        .machine = "aarch64",
        .elf_machine = EM_AARCH64,
        .qemu = "qemu-system-aarch64",
        .qemu_package = "qemu-system-arm",
        .board = "virt",
        /* 'max' signs pointers: three times the processor time of a boot. */
        .emulated_cpu = "neoverse-n1",
        .domain_cpu = "<cpu mode='custom' match='exact' check='none'>"
                      "<model fallback='forbid'>neoverse-n1</model></cpu>",
        .domain_features = "", /* ACPI would want a firmware */
        .console = "ttyAMA0",
        .probe =
            {
                0x01, 0x20, 0xa1, 0xd2, /* mov x1, 0x9000000: the same */
                0x62, 0x09, 0x80, 0x52, /* mov w2, 'K' */
                0x22, 0x00, 0x00, 0x39, /* strb w2, [x1] */
                0x00, 0x80, 0xb0, 0x52, /* mov w0, 0x84000000 */
                0x00, 0x01, 0x80, 0x72, /* movk w0, 8: PSCI, off */
                0x02, 0x00, 0x00, 0xd4, /* hvc 0 */
                0x00, 0x00, 0x00, 0x14, /* b to itself */
            },
        .probe_offset = 0,
    },
};

static const struct architecture *
architecture_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(architectures); i++)
        if (strcmp(architectures[i].name, name) == 0)
            return &architectures[i];
    return NULL;
}

const struct architecture *
architecture_of_guests(struct error *err)
{
    const char *name = getenv("ORDEAL_GUEST_ARCH");
    const struct architecture *found;

    if (name == NULL || name[0] == '\0')
        name = ARCHITECTURE_HOST;
    found = architecture_find(name);
    if (found == NULL)
        error_set(err, ERROR_CONFIG,
                  "virtual machines are amd64 or arm64, not '%s' "
                  "(ORDEAL_GUEST_ARCH)",
                  name);
    return found;
}

bool
architecture_is_host(const struct architecture *a)
{
    return strcmp(a->name, ARCHITECTURE_HOST) == 0;
}

char *
architecture_program(const struct architecture *a, const char *name)
{
    CLEANUP_FREE char *foreign = xasprintf("%s/%s", a->name, name);

    return self_find_node_program(architecture_is_host(a) ? name : foreign);
}
