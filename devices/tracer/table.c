/* SPDX-License-Identifier: Apache-2.0 */
/* Failure modes: without debug information a function has only its name. */
#include "config.h"

#include "devices/tracer/table.h"

#include <ctype.h>
#include <dwarf.h>
#include <elfutils/libdw.h>
#include <fcntl.h>
#include <string.h>

#include "base/process.h"

constexpr int64_t TABLE_DEMANGLE_NS = 60 * NS_PER_S;
constexpr size_t TABLE_NAMES_BYTES_MAX = 1 << 30;
/* Names of templates can have megabytes. */
constexpr size_t TABLE_TEXT_BYTES_MAX = 1000;

static char *
table_copy_text(struct function_table *t, const char *text)
{
    char *copy =
        arena_strndup(&t->arena, text, strnlen(text, TABLE_TEXT_BYTES_MAX));

    for (char *c = copy; *c != '\0'; c++)
        if ((unsigned char)*c < ' ' || *c == 0x7f)
            *c = '?';
    return copy;
}

/* ---- files and lines ---- */

struct table_unit {
    struct function_table *table;
    const char *directory; /* of the compiler, or NULL */
};

static int
table_compare_address(const void *key, const void *function)
{
    uint64_t a = *(const uint64_t *)key;
    uint64_t b = ((const struct function *)function)->address;

    return (a > b) - (a < b);
}

static int
table_locate_function(Dwarf_Die *die, void *ctx)
{
    const struct table_unit *u = ctx;
    Dwarf_Addr base, start, end;

    for (ptrdiff_t at = 0;
         (at = dwarf_ranges(die, at, &base, &start, &end)) > 0;) {
        struct function *f =
            bsearch(&(uint64_t){start}, u->table->items, u->table->count,
                    sizeof(*f), table_compare_address);
        const char *file = f == NULL ? NULL : dwarf_decl_file(die);
        CLEANUP_FREE char *whole = NULL;
        int line = 0;

        if (file == NULL || dwarf_decl_line(die, &line) < 0)
            continue;
        if (file[0] != '/' && u->directory != NULL && u->directory[0] == '/')
            file = whole = xasprintf("%s/%s", u->directory,
                                     file + (strncmp(file, "./", 2) ? 0 : 2));
        f->file = table_copy_text(u->table, file);
        f->line = (uint32_t)line;
    }
    return DWARF_CB_OK;
}

static void
table_locate(struct function_table *t, int fd)
{
    Dwarf *dwarf = dwarf_begin(fd, DWARF_C_READ);
    Dwarf_CU *cu = NULL;
    Dwarf_Die die;

    while (dwarf != NULL &&
           dwarf_get_units(dwarf, cu, &cu, NULL, NULL, &die, NULL) == 0) {
        Dwarf_Attribute a;
        struct table_unit unit = {
            t, dwarf_formstring(dwarf_attr(&die, DW_AT_comp_dir, &a))};

        dwarf_getfuncs(&die, table_locate_function, &unit, 0);
    }
    dwarf_end(dwarf);
}

/* ---- names ---- */

static bool
table_is_mangled(const char *name)
{
    return strncmp(name, "_Z", 2) == 0 || strncmp(name, "_R", 2) == 0;
}

static void
table_demangle(struct function_table *t, const struct executable *e)
{
    static const char *const argv[] = {"c++filt", "--no-params", "--no-verbose",
                                       NULL};
    CLEANUP(buf_release) struct buf names = {.max = TABLE_NAMES_BYTES_MAX};
    CLEANUP(process_result_release) struct process_result result;
    char *rest;

    process_result_init(&result);
    for (size_t i = 0; i < t->count; i++)
        if (table_is_mangled(e->functions[i].name))
            buf_printf(&names, "%.*s\n",
                       (int)strcspn(e->functions[i].name, "\n"),
                       e->functions[i].name);
    if (names.len == 0 ||
        process_run(argv,
                    &(struct process_options){.input = names.data,
                                              .input_len = names.len,
                                              .output_max = names.max},
                    clock_now_ns(clock_monotonic()) + TABLE_DEMANGLE_NS,
                    &result, &(struct error){0}) < 0 ||
        result.status != 0)
        return;
    rest = result.out.data;
    for (size_t i = 0; rest != NULL && i < t->count; i++)
        if (table_is_mangled(e->functions[i].name))
            t->items[i].name = table_copy_text(t, strsep(&rest, "\n"));
}

void
function_table_read(const char *path, const char *program,
                    struct function_table *ret)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    CLEANUP(executable_release) struct executable e;

    executable_read(fd, &e);
    *ret = (struct function_table){.id = e.id, .count = e.count};
    ret->program = table_copy_text(ret, program);
    ret->items = arena_alloc(&ret->arena, (e.count + 1) * sizeof(*ret->items));
    for (size_t i = 0; i < e.count; i++) {
        const struct executable_function *f = &e.functions[i];
        char *name = table_copy_text(ret, f->name);

        /* The compiler's clones are "name.part.0" and the like. */
        if (e.kind == EXECUTABLE_SYMBOLS && !table_is_mangled(name))
            name[strcspn(name + 1, ".") + 1] = '\0';
        ret->items[i] = (struct function){
            .address = f->address,
            .size = f->size,
            .name = name,
            .file = table_copy_text(ret, f->file),
            .line = f->line,
            .origin = f->standard ? FUNCTION_STANDARD : FUNCTION_OWN};
    }
    if (e.kind == EXECUTABLE_SYMBOLS) {
        table_demangle(ret, &e);
        table_locate(ret, fd);
    }
    function_table_find_origins(ret, e.kind == EXECUTABLE_GO);
    function_table_find_unlocks(ret, &e);
}

void
function_table_release(struct function_table *t)
{
    arena_release(&t->arena);
    *t = (struct function_table){0};
}

/* ---- patterns ---- */

static bool
function_glob_matches(const char *pattern, const char *name)
{
    const char *p = pattern, *star = NULL, *resume = NULL;

    while (*name != '\0') {
        if (*p == '*' && (p == pattern || p[-1] != '(')) {
            star = ++p;
            resume = name;
        } else if (*p == *name) {
            p++;
            name++;
        } else if (star != NULL) {
            p = star;
            name = ++resume;
        } else {
            return false;
        }
    }
    return p[strspn(p, "*")] == '\0';
}

bool
function_matches(const struct function *f, const char *pattern)
{
    for (const char *at = f->name; *at != '\0'; at++)
        if ((at == f->name || at[-1] == '/' || at[-1] == ':') &&
            function_glob_matches(pattern, at))
            return true;
    return false;
}

bool
function_is_closure(const struct function *f)
{
    static const char *const numbered[] = {".func", ".gowrap", ".deferwrap",
                                           "-range"};

    for (size_t i = 0; i < ARRAY_LEN(numbered); i++) {
        const char *at = strstr(f->name, numbered[i]);

        if (at != NULL && isdigit((unsigned char)at[strlen(numbered[i])]))
            return true;
    }
    return strstr(f->name, "{closure") != NULL ||
           strstr(f->name, "{lambda") != NULL;
}
