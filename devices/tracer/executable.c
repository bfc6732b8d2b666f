/* SPDX-License-Identifier: Apache-2.0 */
/* Failure modes: a damaged file gives fewer functions, or none. */
#include "config.h"

#include "devices/tracer/executable.h"

#include <string.h>
#include <sys/stat.h>

#include "base/error.h"

constexpr uint64_t EXECUTABLE_SECTION_BYTES_MAX = UINT64_C(1) << 30;

static const void *
executable_read_at(struct executable *e, uint64_t offset, uint64_t size)
{
    char *bytes;

    if (offset > e->size || size > e->size - offset ||
        size > EXECUTABLE_SECTION_BYTES_MAX)
        return NULL;
    bytes = arena_alloc(&e->arena, size + 1);
    return pread(e->fd, bytes, size, (off_t)offset) == (ssize_t)size ? bytes
                                                                     : NULL;
}

const void *
executable_load(struct executable *e, const Elf64_Shdr *s)
{
    return s == NULL || s->sh_type == SHT_NOBITS
               ? NULL
               : executable_read_at(e, s->sh_offset, s->sh_size);
}

const Elf64_Shdr *
executable_section(const struct executable *e, const char *name)
{
    for (size_t i = 0; i < e->section_count; i++)
        if (e->sections[i].sh_name < e->section_names_size &&
            strcmp(e->section_names + e->sections[i].sh_name, name) == 0)
            return &e->sections[i];
    return NULL;
}

const Elf64_Shdr *
executable_code_at(const struct executable *e, uint64_t address)
{
    for (size_t i = 0; i < e->section_count; i++) {
        const Elf64_Shdr *s = &e->sections[i];

        if ((s->sh_flags & SHF_EXECINSTR) != 0 && s->sh_type == SHT_PROGBITS &&
            address - s->sh_addr < s->sh_size)
            return s;
    }
    return NULL;
}

static bool
executable_read_headers(struct executable *e)
{
    const Elf64_Ehdr *h = executable_read_at(e, 0, sizeof(*h));
    const Elf64_Phdr *segments;

    if (h == NULL || memcmp(h->e_ident, ELFMAG, SELFMAG) != 0 ||
        h->e_ident[EI_CLASS] != ELFCLASS64)
        return false;
    e->entry = h->e_entry;
    segments =
        executable_read_at(e, h->e_phoff, h->e_phnum * sizeof(*segments));
    e->is_static = segments != NULL;
    for (size_t i = 0; segments != NULL && i < h->e_phnum; i++)
        e->is_static &= segments[i].p_type != PT_INTERP;
    if (h->e_machine != EM_X86_64)
        return false;
    e->sections =
        executable_read_at(e, h->e_shoff, h->e_shnum * sizeof(*e->sections));
    if (e->sections == NULL || h->e_shstrndx >= h->e_shnum)
        return true;
    e->section_names = executable_load(e, &e->sections[h->e_shstrndx]);
    if (e->section_names != NULL) {
        e->section_names_size = e->sections[h->e_shstrndx].sh_size;
        e->section_count = h->e_shnum;
    }
    return true;
}

static bool
executable_begins(const char *name, const char *const prefixes[])
{
    for (; *prefixes != NULL; prefixes++)
        if (strncmp(name, *prefixes, strlen(*prefixes)) == 0)
            return true;
    return false;
}

/* A name may be the tail of another, so the search ignores where it begins. */
static bool
executable_has_sanitizer(const char *names, size_t size)
{
    static const char *const signs[] = {"__asan_init", "__hwasan_init",
                                        "__lsan_init", "__msan_init",
                                        "__tsan_init", "liblsan.so"};

    for (size_t i = 0; names != NULL && i < ARRAY_LEN(signs); i++)
        if (memmem(names, size, signs[i], strlen(signs[i])) != NULL)
            return true;
    return false;
}

static bool
executable_is_standard(const char *name)
{
    static const char *const prefixes[] = {
        "_ZN3std", "_ZN4core", "_ZN5alloc", "_ZN9__gnu_cxx",
        "_ZNKSt",  "_ZNSt",    "_ZSt",      NULL};

    return executable_begins(name, prefixes) || strstr(name, ".cold") != NULL;
}

/* Adds the functions of a symbol table, unless the tracer must stay away. */
static enum executable_kind
executable_read_symbols(struct executable *e, const char *section, bool adds)
{
    const Elf64_Shdr *table = executable_section(e, section);
    const Elf64_Sym *symbols = executable_load(e, table);
    size_t count, size;
    const char *names;

    if (symbols == NULL || table->sh_link >= e->section_count ||
        (names = executable_load(e, &e->sections[table->sh_link])) == NULL)
        return EXECUTABLE_STRIPPED;
    count = table->sh_size / sizeof(*symbols);
    size = e->sections[table->sh_link].sh_size;
    if (executable_has_sanitizer(names, size))
        return EXECUTABLE_SANITIZED;
    if (adds)
        e->functions = arena_alloc(&e->arena, count * sizeof(*e->functions));
    for (const Elf64_Sym *s = symbols; s < symbols + count; s++) {
        const char *name = s->st_name < size ? names + s->st_name : "";

        if (strcmp(name, "ptrace") == 0)
            return EXECUTABLE_DEBUGGER;
        if (adds && ELF64_ST_TYPE(s->st_info) == STT_FUNC && s->st_size > 0 &&
            s->st_shndx != SHN_UNDEF && name[0] != '\0')
            e->functions[e->count++] = (struct executable_function){
                s->st_value, s->st_size, name,
                "",          0,          executable_is_standard(name)};
    }
    return e->count > 0 ? EXECUTABLE_SYMBOLS : EXECUTABLE_STRIPPED;
}

/* Of two names for one address, the one with fewer underscores comes first. */
static int
executable_compare(const void *pa, const void *pb)
{
    const struct executable_function *a = pa, *b = pb;

    if (a->address != b->address)
        return a->address < b->address ? -1 : 1;
    return (int)strspn(a->name, "_") - (int)strspn(b->name, "_")
               ?: strcmp(a->name, b->name);
}

/* FNV-1a. */
static void
executable_hash(struct executable *e, const void *bytes, size_t size)
{
    for (size_t i = 0; bytes != NULL && i < size; i++)
        e->id = (e->id ^ ((const uint8_t *)bytes)[i]) * UINT64_C(0x100000001b3);
}

static void
executable_finish(struct executable *e)
{
    static const char *const notes[] = {".note.gnu.build-id",
                                        ".note.go.buildid"};
    const Elf64_Shdr *code = NULL;
    size_t kept = 0;

    if (e->kind == EXECUTABLE_SYMBOLS)
        qsort(e->functions, e->count, sizeof(*e->functions),
              executable_compare);
    e->id = e->size;
    for (size_t i = 0; i < e->count && kept < EXECUTABLE_FUNCTIONS_MAX; i++) {
        struct executable_function f = e->functions[i];

        if (code == NULL || f.address - code->sh_addr >= code->sh_size)
            code = executable_code_at(e, f.address);
        if (code == NULL ||
            f.size > code->sh_size - (f.address - code->sh_addr) ||
            (kept > 0 && f.address <= e->functions[kept - 1].address))
            continue;
        e->functions[kept++] = f;
        executable_hash(e, &f.address, sizeof(f.address));
        executable_hash(e, f.name, strlen(f.name));
    }
    e->count = kept;
    for (size_t i = 0; i < ARRAY_LEN(notes); i++) {
        const Elf64_Shdr *s = executable_section(e, notes[i]);

        executable_hash(e, executable_load(e, s), s == NULL ? 0 : s->sh_size);
    }
}

static enum executable_kind
executable_classify(struct executable *e)
{
    static const char *const debuggers[] = {
        "syscall.ptrace", "golang.org/x/sys/unix.ptrace", NULL};
    enum executable_kind kind;

    if (!executable_read_headers(e))
        return EXECUTABLE_FOREIGN;
    kind = executable_read_symbols(e, ".dynsym", false);
    if (kind != EXECUTABLE_STRIPPED)
        return kind;
    if (!executable_read_go(e))
        return executable_read_symbols(e, ".symtab", true);
    for (size_t i = 0; i < e->count; i++)
        if (executable_begins(e->functions[i].name, debuggers))
            return EXECUTABLE_DEBUGGER;
    return e->count > 0 ? EXECUTABLE_GO : EXECUTABLE_STRIPPED;
}

static struct executable
executable_open(int fd)
{
    struct stat st = {0};

    fstat(fd, &st);
    return (struct executable){.fd = fd, .size = (uint64_t)st.st_size};
}

/* The kernel would take a deadline on the wall clock as a time of the host.
 * Only Go and Rust are known to wait on the monotonic clock. */
enum executable_clock
executable_find_clock(int fd)
{
    CLEANUP(executable_release) struct executable e = executable_open(fd);
    bool native = executable_read_headers(&e);
    const Elf64_Shdr *s = executable_section(&e, ".comment");
    const char *compilers = e.is_static ? executable_load(&e, s) : NULL;

    if (!e.is_static)
        return EXECUTABLE_CLOCK_BY_LIBRARY;
    return native && (executable_section(&e, ".gopclntab") != NULL ||
                      executable_section(&e, ".go.buildinfo") != NULL ||
                      (compilers != NULL &&
                       memmem(compilers, s->sh_size, "rustc", 5) != NULL))
               ? EXECUTABLE_CLOCK_BY_TRACER
               : EXECUTABLE_CLOCK_OF_HOST;
}

void
executable_read(int fd, struct executable *ret)
{
    *ret = executable_open(fd);
    ret->kind = executable_classify(ret);
    if (ret->kind < EXECUTABLE_SYMBOLS)
        ret->count = 0;
    else
        executable_finish(ret);
    if (ret->kind >= EXECUTABLE_SYMBOLS && ret->count == 0)
        ret->kind = EXECUTABLE_STRIPPED;
}

void
executable_release(struct executable *e)
{
    arena_release(&e->arena);
    *e = (struct executable){.fd = -1};
}
