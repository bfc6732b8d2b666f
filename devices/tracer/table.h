/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A program's functions as people know them, numbered as the tracer does. Only
 * the driver has this: files and lines come from libdw, and the names of C++
 * and Rust from c++filt, without which they stay mangled.
 *
 * Threads: any number may read.
 */
#ifndef ORDEAL_DEVICES_TRACER_TABLE_H
#define ORDEAL_DEVICES_TRACER_TABLE_H

#include "base/error.h"
#include "devices/tracer/executable.h"

enum function_origin : uint8_t {
    FUNCTION_OWN,
    FUNCTION_OF_DEPENDENCY,
    FUNCTION_STANDARD, /* of the language's library or runtime */
};

/* Texts have no control characters. */
struct function {
    uint64_t address, size;
    const char *name;
    const char *file; /* "": unknown */
    const char *unit; /* its package, file, namespace or program */
    uint32_t line;
    enum function_origin origin;
    /* The instructions that follow its releases of a lock. */
    uint64_t *unlocks;
    uint32_t unlock_count;
};

struct function_table {
    struct arena arena;
    uint64_t id;
    const char *program; /* its name */
    struct function *items;
    size_t count;
};

/* Reads a copy of the program. One without functions gives an empty table. */
void function_table_read(const char *path, const char *program,
                         struct function_table *ret);
void function_table_release(struct function_table *t);

/* A pattern matches the whole name, or what follows a '/' or "::" in it. Only
 * '*' is special, and in "(*" it is the pointer of a Go method. */
[[nodiscard]] bool function_matches(const struct function *f,
                                    const char *pattern);
[[nodiscard]] bool function_is_closure(const struct function *f);

/* ---- table-file.c ---- */

[[nodiscard]] int function_table_save(const struct function_table *t,
                                      const char *path, struct error *err);
/* Returns false, and an empty table, if the file is absent or damaged. */
[[nodiscard]] bool function_table_load(const char *path,
                                       struct function_table *ret);

/* ---- origins.c and unlocks.c fill these members ---- */

void function_table_find_origins(struct function_table *t, bool is_go);
void function_table_find_unlocks(struct function_table *t,
                                 struct executable *e);

#endif
