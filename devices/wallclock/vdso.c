/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Go does not ask the C library for the time.  It finds the kernel's shared
 * object (vdso(7)) in the auxiliary vector, and looks clock_gettime up there.
 * So the vector gets a copy of that object whose symbols lead back to the
 * original, but for this one.  No code of the copy is ever run.
 */
#include "config.h"

#include <elf.h>
#include <string.h>

#include "devices/wallclock/wallclock.h"

/* Below all libraries: some readers refuse a symbol before its object. */
#define VDSO_COPY_HINT ((void *)0x100000)

static Elf64_auxv_t *
vdso_entry(char **envp)
{
    Elf64_auxv_t *entry;

    while (*envp != NULL)
        envp++;
    while (*envp == NULL) /* more than one after an unsetenv */
        envp++;
    for (entry = (Elf64_auxv_t *)envp; entry->a_type != AT_NULL; entry++)
        if (entry->a_type == AT_SYSINFO_EHDR)
            return entry;
    return NULL;
}

static void
vdso_redirect(char *copy, uintptr_t original, uintptr_t ours)
{
    const Elf64_Ehdr *header = (void *)copy;
    const Elf64_Shdr *sections = (void *)(copy + header->e_shoff);

    for (unsigned i = 0; i < header->e_shnum; i++) {
        Elf64_Sym *symbols = (void *)(copy + sections[i].sh_offset);
        const char *names = copy + sections[sections[i].sh_link].sh_offset;

        if (sections[i].sh_type != SHT_DYNSYM)
            continue;
        for (size_t k = 0; k < sections[i].sh_size / sizeof(*symbols); k++) {
            Elf64_Sym *s = &symbols[k];

            if (strstr(names + s->st_name, "clock_gettime") != NULL)
                s->st_value = ours - (uintptr_t)copy;
            else if (s->st_value != 0)
                s->st_value += original - (uintptr_t)copy;
        }
    }
}

void
wallclock_replace_vdso(char **envp, int (*ours)(clockid_t, struct timespec *))
{
    Elf64_auxv_t *entry = vdso_entry(envp);
    const Elf64_Ehdr *header = entry == NULL ? NULL : (void *)entry->a_un.a_val;
    size_t size;
    void *copy;

    if (header == NULL)
        return;
    /* The headers of its sections stand last. */
    size = header->e_shoff + (size_t)header->e_shnum * header->e_shentsize;
    copy = mmap(VDSO_COPY_HINT, size, PROT_READ | PROT_WRITE,
                MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (copy == MAP_FAILED)
        return;
    memcpy(copy, header, size);
    vdso_redirect(copy, (uintptr_t)header, (uintptr_t)ours);
    entry->a_un.a_val = (uintptr_t)copy;
}
