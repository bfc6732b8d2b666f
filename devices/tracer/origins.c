/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Says whose code a function is, and what it is listed under. The user's own
 * code lies near the function 'main', in no folder of dependencies, and is not
 * generated. Without files, the crate or namespace in its name decides.
 */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "devices/tracer/table.h"

static bool
origins_has_any(const char *text, const char *const parts[])
{
    for (; *parts != NULL; parts++)
        if (strstr(text, *parts) != NULL)
            return true;
    return false;
}

/* Returns the length of the first 'count' folders of the path, at most. */
static size_t
origins_measure_folders(const char *path, unsigned count)
{
    const char *end = path + (path[0] == '/'), *slash;

    while (count-- > 0 && (slash = strchr(end, '/')) != NULL)
        end = slash + 1;
    return (size_t)(end - path);
}

/* Returns how much of the file of 'main' the user's other files share. */
static size_t
origins_measure_root(const char *file)
{
    const char *gopath = strstr(file, "/src/");
    const char *module = file[0] != '/' ? file : gopath ? gopath + 5 : "";
    size_t host = strcspn(module, "/");

    if (module[host] == '/' && memchr(module + 1, '.', host - !!host) != NULL)
        return (size_t)(module - file) +
               origins_measure_folders(module,
                                       strncmp(module, "git", 3) == 0 ? 3 : 2);
    if (file[0] != '/')
        return origins_measure_folders(file, 1);
    /* The folder of 'main' itself may be "cmd" or "src". */
    return origins_measure_folders(file,
                                   origins_measure_folders(file, 3) >
                                           origins_measure_folders(file, 2)
                                       ? 2
                                       : 1);
}

/* Returns the length of the crate or outer namespace in 'name', or 0. */
static size_t
origins_find_space(const char **name)
{
    size_t len = 0;

    *name += strspn(*name, "<&");
    while (isalnum((unsigned char)(*name)[len]) || (*name)[len] == '_')
        len++;
    return strncmp(*name + len, "::", 2) == 0 ? len : 0;
}

static bool
origins_is_standard(const struct function *f, bool main_has_file)
{
    static const char *const folders[] = {
        "/rustc/",       "/rust/deps/",   "/rustlib/",
        "/usr/include/", "/include/c++/", "/usr/lib/gcc/",
        "/sysdeps/",     "/libgcc/",      NULL};
    static const char *const spaces[] = {
        "__gnu_cxx", "__rustc",     "addr2line",    "alloc",          "core",
        "gimli",     "miniz_oxide", "panic_unwind", "rustc_demangle", "std"};
    static const char *const startup[] = {"frame_dummy", "register_tm_clones",
                                          "deregister_tm_clones"};
    const char *name = f->name;
    size_t len = origins_find_space(&name);

    if (f->file[0] != '\0')
        return origins_has_any(f->file, folders);
    for (size_t i = 0; i < ARRAY_LEN(spaces); i++)
        if (strlen(spaces[i]) == len && strncmp(name, spaces[i], len) == 0)
            return true;
    for (size_t i = 0; i < ARRAY_LEN(startup); i++)
        if (strcmp(name, startup[i]) == 0)
            return true;
    /* A library that is linked in has no debug information. */
    return main_has_file ||
           (name[0] == '_' && name[1] != 'Z' && name[1] != 'R');
}

/* Rust's 'main' is in a crate, and C's only calls it. */
static const struct function *
origins_find_main(const struct function_table *t, bool is_go)
{
    const struct function *best = NULL;

    for (const struct function *f = t->items; f < t->items + t->count; f++) {
        const char *name = f->name;
        size_t len = origins_find_space(&name);

        if (is_go ? strcmp(name, "main.main") == 0
                  : len > 0 && strcmp(name + len, "::main") == 0)
            return f;
        if (strcmp(name, "main") == 0)
            best = f;
    }
    return best;
}

static const char *
origins_name_unit(struct function_table *t, const struct function *f,
                  bool is_go, size_t root)
{
    const char *name = f->name, *last = name;
    size_t len;

    if (!is_go && f->file[0] != '\0') {
        const char *source = strstr(f->file + root, "/src/");

        /* One folder above "src" names a crate or a library. */
        if (source != NULL)
            last = memrchr(f->file, '/', (size_t)(source - f->file));
        return source != NULL && last != NULL ? last + 1 : f->file + root;
    }
    if (is_go) {
        for (size_t i = 0; name[i] != '\0' && name[i] != '['; i++)
            last = name[i] == '/' ? name + i : last;
        len = (size_t)(last - name) + strcspn(last, ".");
    } else {
        len = origins_find_space(&name);
    }
    return len == 0 ? t->program : arena_strndup(&t->arena, name, len);
}

void
function_table_find_origins(struct function_table *t, bool is_go)
{
    static const char *const folders[] = {
        "/vendor/",      "/pkg/mod/",     "/.cargo/",      "/cargo/registry/",
        "/third_party/", "/third-party/", "/deps/",        "/_deps/",
        "/external/",    ".pb.",          "/zz_generated", NULL};
    const struct function *main = origins_find_main(t, is_go);
    const char *file = main == NULL ? "" : main->file;
    const char *crate = main == NULL ? "" : main->name;
    size_t root = origins_measure_root(file);
    size_t crate_len = is_go ? 0 : origins_find_space(&crate);

    for (struct function *f = t->items; f < t->items + t->count; f++) {
        const char *name = f->name;
        bool near = strncmp(f->file, file, root) == 0;

        f->unit = origins_name_unit(t, f, is_go, near ? root : 0);
        if (f->origin == FUNCTION_STANDARD ||
            (!is_go && origins_is_standard(f, file[0] != '\0')))
            f->origin = FUNCTION_STANDARD;
        else if (f->file[0] != '\0'
                     ? !near ||
                           origins_has_any(f->file + root - !!root, folders)
                     : crate_len > 0 &&
                           (origins_find_space(&name) != crate_len ||
                            strncmp(name, crate, crate_len) != 0))
            f->origin = FUNCTION_OF_DEPENDENCY;
    }
}
