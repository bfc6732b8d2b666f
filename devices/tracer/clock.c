/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a static program the wall clock of its local node (wallclock.h), which
 * others get from a preloaded library.
 *
 * Happy path: before its first instruction, the code below replaces the section
 * headers of its vDSO, which no runtime reads. The vDSO's symbols then lead
 * there. The program starts at 'begin', which maps the node's error. It needs
 * no tracer afterwards.
 *
 * Failure modes: the program keeps the host's clock, and lacks the mapping that
 * the proof of a clock fault looks for.
 */
#include "config.h"

#include <fcntl.h>
#include <stddef.h>
#include <string.h>
#include <sys/ptrace.h>

#include "devices/tracer/internal.h"
#include "devices/wallclock/wallclock.h"

#if defined(__x86_64__)

constexpr size_t CLOCK_VDSO_BYTES_MAX = 1 << 15;
constexpr size_t CLOCK_ENVIRONMENT_BYTES_MAX = 1 << 20;
/* Far from programs, heaps and libraries. */
constexpr uint64_t CLOCK_ERROR_ADDRESS = UINT64_C(0x10000000000);

static_assert(offsetof(struct wallclock, ppm) == 8 &&
              offsetof(struct wallclock, since_ns) == 16 &&
              offsetof(struct wallclock, spared) == 24);

/* It lies at 'clock_code_data'. */
struct clock_data {
    uint64_t error, original, entry, service;
};

extern const char clock_code_begin[], clock_code_gettime[],
    clock_code_gettimeofday[], clock_code_time[], clock_code_data[];

/* clang-format off */
__asm__(
    ".pushsection .rodata\n"
    "clock_code_begin:\n"
    "  mov $2, %eax; lea 8f(%rip), %rdi; xor %esi, %esi; syscall\n" /* open */
    "  mov %rax, %r8; mov $0x100001, %r10d\n" /* shared, and fixed */
    "  test %rax, %rax; jns 1f; or $0x20, %r10d\n" /* or else anonymous */
    "1: mov 9f(%rip), %rdi; mov $4096, %esi; mov $1, %edx; xor %r9d, %r9d\n"
    "  mov $9, %eax; syscall\n" /* mmap */
    "  mov %r8, %rdi; mov $3, %eax; syscall\n" /* close */
    "  xor %edx, %edx; jmp *9f+16(%rip)\n"

    "clock_code_gettime:\n"
    "7: push %rsi; push %rdi; push %rdi; call *9f+8(%rip)\n"
    "  pop %rdi; pop %rdi; pop %rsi; test %eax, %eax; jnz 2f\n"
    /* CLOCK_REALTIME, CLOCK_REALTIME_COARSE and CLOCK_TAI */
    "  test %edi, %edi; jz 1f; cmp $5, %edi; je 1f; cmp $11, %edi; jne 2f\n"
    "1: mov 9f(%rip), %r8; mov 9f+24(%rip), %ecx\n"
    "  test %ecx, 24(%r8); jnz 2f\n"
    "  imul $1000000000, (%rsi), %rdi; add 8(%rsi), %rdi\n"
    /* wallclock_error_ns() */
    "  mov 8(%r8), %r9; mov %rdi, %rax; sub 16(%r8), %rax; mov $1000, %ecx\n"
    "  cqo; idiv %rcx; imul %r9, %rax; cqo; idiv %rcx; add (%r8), %rax\n"
    "  add %rdi, %rax; mov $1000000000, %ecx; cqo; idiv %rcx\n"
    "  mov %rax, (%rsi); mov %rdx, 8(%rsi); xor %eax, %eax\n"
    "2: ret\n"

    "clock_code_gettimeofday:\n"
    "  test %rsi, %rsi; jz 1f; movq $0, (%rsi)\n"
    "1: xor %eax, %eax; test %rdi, %rdi; jz 2f\n"
    "  push %rdi; mov %rdi, %rsi; xor %edi, %edi; call 7b; pop %rdi\n"
    "  mov 8(%rdi), %rax; mov $1000, %ecx; cqo; idiv %rcx\n"
    "  mov %rax, 8(%rdi); xor %eax, %eax\n"
    "2: ret\n"

    "clock_code_time:\n"
    "  push %rdi; sub $16, %rsp; mov %rsp, %rsi; xor %edi, %edi; call 7b\n"
    "  pop %rax; pop %rdi; pop %rdi; test %rdi, %rdi; jz 1f\n"
    "  mov %rax, (%rdi)\n"
    "1: ret\n"

    "8: .asciz \"" WALLCLOCK_FILE "\"\n"
    "clock_code_data:\n"
    "9: .popsection\n");
/* clang-format on */

/* Returns the bit of the process's service, or 0. */
static uint32_t
clock_read_service(pid_t id)
{
    static const char key[] = "\0" WALLCLOCK_SERVICE "=";
    CLEANUP_CLOSE int fd = thread_open(id, "environ", O_RDONLY);
    CLEANUP_FREE char *text = xcalloc(CLOCK_ENVIRONMENT_BYTES_MAX + 2, 1);
    ssize_t len = read(fd, text + 1, CLOCK_ENVIRONMENT_BYTES_MAX);
    const char *at = memmem(text, (size_t)(len + 1), key, sizeof(key) - 1);

    return at == NULL ? 0 : 1u << strtoul(at + sizeof(key) - 1, NULL, 10) % 32;
}

/* Leads the symbols to the code at 'offset'. Returns where clock_gettime was,
 * or 0. */
static uint64_t
clock_redirect(char *vdso, uint64_t offset)
{
    static const struct {
        const char *name, *code;
    } ours[] = {{"clock_gettime", clock_code_gettime},
                {"gettimeofday", clock_code_gettimeofday},
                {"time", clock_code_time}};
    const Elf64_Ehdr *header = (void *)vdso;
    const Elf64_Shdr *sections = (void *)(vdso + header->e_shoff);
    uint64_t original = 0;

    for (const Elf64_Shdr *s = sections; s < sections + header->e_shnum; s++) {
        Elf64_Sym *symbols = (void *)(vdso + s->sh_offset);
        size_t count =
            s->sh_type == SHT_DYNSYM ? s->sh_size / sizeof(*symbols) : 0;

        for (Elf64_Sym *y = symbols; y < symbols + count; y++) {
            const char *name =
                vdso + sections[s->sh_link].sh_offset + y->st_name;

            name += strncmp(name, "__vdso_", 7) == 0 ? 7 : 0;
            for (size_t i = 0; i < ARRAY_LEN(ours); i++) {
                if (strcmp(name, ours[i].name) != 0)
                    continue;
                original = i == 0 ? y->st_value : original;
                y->st_value = offset + (uintptr_t)ours[i].code -
                              (uintptr_t)clock_code_begin;
            }
        }
    }
    return original;
}

void
clock_install(pid_t id)
{
    CLEANUP_CLOSE int memory = thread_open(id, "mem", O_RDWR);
    CLEANUP_FREE char *vdso = xcalloc(CLOCK_VDSO_BYTES_MAX, 1);
    size_t code_size = (uintptr_t)clock_code_data - (uintptr_t)clock_code_begin;
    uint64_t address = thread_read_auxiliary(id, AT_SYSINFO_EHDR), offset;
    ssize_t size = pread(memory, vdso, CLOCK_VDSO_BYTES_MAX, (off_t)address);
    const Elf64_Ehdr *header = (void *)vdso;
    size_t room = header->e_shnum * sizeof(Elf64_Shdr);
    struct clock_data data = {.error = CLOCK_ERROR_ADDRESS,
                              .entry = thread_read_auxiliary(id, AT_ENTRY),
                              .service = clock_read_service(id)};

    offset = header->e_shoff;
    if (size < (ssize_t)(offset + room) || room < code_size + sizeof(data) ||
        (data.original = clock_redirect(vdso, offset)) == 0)
        return;
    data.original += address;
    memcpy(vdso + offset, clock_code_begin, code_size);
    memcpy(vdso + offset + code_size, &data, sizeof(data));
    size = (ssize_t)(offset + room);
    if (pwrite(memory, vdso, (size_t)size, (off_t)address) == size)
        ptrace(PTRACE_POKEUSER, id, TRACER_REGISTER(rip), address + offset);
}

#else

void
clock_install(pid_t id)
{
}

#endif
