/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the table by which Go's runtime names functions (pclntab), which strip
 * leaves in place. The package debug/gosym describes its four layouts.
 *
 * Failure modes: a breakpoint at a wrong address would corrupt the program. So
 * the addresses count only if the linker's padding precedes most of them.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "devices/tracer/executable.h"

enum go_magic : uint32_t {
    GO_1_2 = 0xfffffffb,
    GO_1_16 = 0xfffffffa,
    GO_1_18 = 0xfffffff0,
    GO_1_20 = 0xfffffff1,
};

constexpr uint8_t GO_PADDING = 0xcc;
constexpr size_t GO_SAMPLES = 64;
/* Of 'text' in the runtime's struct moduledata. */
constexpr size_t GO_MODULE_TEXT_OFFSET = 176;

struct go_table {
    const uint8_t *bytes; /* a NUL follows them */
    uint64_t size, address;
    enum go_magic magic;
    uint64_t count, text;
    uint64_t names, units, files, values, functions; /* offsets */
};

/* Returns 0 beyond the end. */
static uint64_t
go_number(const struct go_table *t, uint64_t at, size_t width)
{
    uint64_t n = 0;

    if (at < t->size && width <= t->size - at)
        memcpy(&n, t->bytes + at, width);
    return n;
}

static const char *
go_text(const struct go_table *t, uint64_t at)
{
    return (const char *)t->bytes + MIN(at, t->size);
}

/* Returns the value that a table of steps has at a function's entry. */
static uint32_t
go_first_value(const struct go_table *t, uint64_t offset)
{
    uint32_t n = 0;

    for (unsigned i = 0; i < 5; i++) {
        uint32_t byte = (uint32_t)go_number(t, t->values + offset + i, 1);

        n |= (byte & 127) << 7 * i;
        if (byte < 128)
            break;
    }
    return (n & 1 ? ~(n >> 1) : n >> 1) - 1;
}

static bool
go_read_header(struct go_table *t)
{
    uint64_t at = 24;

    t->magic = (enum go_magic)go_number(t, 0, 4);
    t->count = go_number(t, 8, 8);
    if ((t->magic != GO_1_2 && t->magic != GO_1_16 && t->magic != GO_1_18 &&
         t->magic != GO_1_20) ||
        go_number(t, 4, 4) != 0x08010000 || t->count == 0 ||
        t->count > t->size / 8)
        return false;
    if (t->magic == GO_1_2) {
        t->functions = 16;
        t->files = go_number(t, 24 + 16 * t->count, 4);
        return true;
    }
    if (t->magic != GO_1_16) {
        t->text = go_number(t, at, 8);
        at += 8;
    }
    t->names = go_number(t, at, 8);
    t->units = go_number(t, at + 8, 8);
    t->files = go_number(t, at + 16, 8);
    t->values = go_number(t, at + 24, 8);
    t->functions = go_number(t, at + 32, 8);
    return true;
}

/* An external linker merges the table of a PIE into another section. */
static bool
go_find_table(struct executable *e, struct go_table *ret)
{
    const Elf64_Shdr *s =
        executable_section(e, ".gopclntab")
            ?: executable_section(e, ".data.rel.ro.gopclntab");
    const uint8_t *bytes;

    if (s == NULL && executable_section(e, ".go.buildinfo") != NULL)
        s = executable_section(e, ".data.rel.ro");
    bytes = executable_load(e, s);
    for (uint64_t at = 0; bytes != NULL && at < s->sh_size; at += 8) {
        *ret = (struct go_table){.bytes = bytes + at,
                                 .size = s->sh_size - at,
                                 .address = s->sh_addr + at};
        if (go_read_header(ret))
            return true;
    }
    return false;
}

/* Since Go 1.26 only the module's descriptor has the start of the code. */
static uint64_t
go_find_text(struct executable *e, const struct go_table *t)
{
    static const char *const places[] = {".go.module", ".noptrdata", NULL};
    const uint64_t head[] = {t->address, t->address + t->names};

    for (const char *const *name = places; *name != NULL; name++) {
        const Elf64_Shdr *s = executable_section(e, *name);
        const uint8_t *bytes = executable_load(e, s);
        const uint8_t *module =
            bytes == NULL ? NULL
                          : memmem(bytes, s->sh_size, head, sizeof(head));

        if (module != NULL)
            return go_number(
                &(struct go_table){.bytes = bytes, .size = s->sh_size},
                (uint64_t)(module - bytes) + GO_MODULE_TEXT_OFFSET, 8);
    }
    return 0;
}

static bool
go_is_standard(const char *name, const char *file)
{
    static const char roots[] =
        " archive bufio bytes cmp compress container context crypto database "
        "debug embed encoding errors expvar flag fmt go hash html image index "
        "internal io iter log maps math mime net os path plugin reflect regexp "
        "runtime slices sort strconv strings structs sync syscall testing text "
        "time type unicode unique unsafe vendor weak ";
    size_t len = strcspn(name, "./:"), file_len = strlen(file);
    const char *slash = strchr(name, '/');
    char root[16] = " ";

    if (file_len < 3 || strcmp(file + file_len - 3, ".go") != 0)
        return true;
    /* The first element of "go.etcd.io/etcd" is a host. */
    if (len > sizeof(root) - 3 || (slash != NULL && slash > name + len &&
                                   slash < name + strcspn(name, "([")))
        return false;
    memcpy(root + 1, name, len);
    root[len + 1] = ' ';
    return strstr(roots, root) != NULL;
}

static struct executable_function
go_function(const struct go_table *t, uint64_t index)
{
    size_t width = t->magic == GO_1_2 || t->magic == GO_1_16 ? 8 : 4;
    uint64_t row = t->functions + 2 * width * index;
    uint64_t at = (t->magic == GO_1_2 ? 0 : t->functions) +
                  go_number(t, row + width, width) + width;
    uint64_t file = go_first_value(t, go_number(t, at + 16, 4));
    uint64_t unit = go_number(t, at + 28, 4);
    struct executable_function f = {
        .address = t->text + go_number(t, row, width),
        .size = go_number(t, row + 2 * width, width) - go_number(t, row, width),
        .name = go_text(t, t->names + go_number(t, at, 4)),
        .file = go_text(
            t, t->magic == GO_1_2
                   ? go_number(t, t->files + 4 * file, 4)
                   : t->files + go_number(t, t->units + 4 * (unit + file), 4)),
        .line = go_first_value(t, go_number(t, at + 20, 4))};

    if (go_number(t, at + 16, 4) == 0)
        f.file = "";
    f.standard = go_is_standard(f.name, f.file);
    return f;
}

static bool
go_is_plausible(const struct executable *e)
{
    size_t padded = 0;

    for (size_t i = 0; i < GO_SAMPLES; i++) {
        uint64_t before = e->functions[e->count * i / GO_SAMPLES].address - 1;
        const Elf64_Shdr *s = executable_code_at(e, before);
        uint8_t byte = 0;

        padded += s != NULL &&
                  pread(e->fd, &byte, 1,
                        (off_t)(s->sh_offset + before - s->sh_addr)) == 1 &&
                  byte == GO_PADDING;
    }
    return padded > GO_SAMPLES * 2 / 3;
}

bool
executable_read_go(struct executable *e)
{
    const Elf64_Shdr *text = executable_section(e, ".text");
    struct go_table t;

    if (text == NULL || !go_find_table(e, &t))
        return false;
    if (t.text == 0 && (t.magic == GO_1_18 || t.magic == GO_1_20))
        t.text = go_find_text(e, &t) ?: text->sh_addr;
    e->count = MIN(t.count, EXECUTABLE_FUNCTIONS_MAX);
    e->functions = arena_alloc(&e->arena, e->count * sizeof(*e->functions));
    for (size_t i = 0; i < e->count; i++)
        e->functions[i] = go_function(&t, i);
    if (!go_is_plausible(e))
        e->count = 0;
    return true;
}
