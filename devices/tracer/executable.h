/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The functions of an x86-64 ELF program, from Go's own table or else from the
 * symbol table. The tracer and the driver must number them alike, and the
 * programs on nodes are static, so this reader needs only libc.
 *
 * The file is untrusted. It is read and not mapped, because its disk may fail.
 *
 * Threads: one for each executable.
 */
#ifndef ORDEAL_DEVICES_TRACER_EXECUTABLE_H
#define ORDEAL_DEVICES_TRACER_EXECUTABLE_H

#include <elf.h>

#include "base/arena.h"

/* Ten times as many as a large database has. */
constexpr size_t EXECUTABLE_FUNCTIONS_MAX = 4'000'000;

enum executable_kind : uint8_t {
    EXECUTABLE_FOREIGN, /* unreadable, or not for x86-64 */
    EXECUTABLE_STRIPPED,
    EXECUTABLE_SANITIZED, /* LeakSanitizer fails under a tracer */
    EXECUTABLE_DEBUGGER,  /* it calls ptrace itself */
    EXECUTABLE_RUNTIME,   /* only the tracer tells, by its name */
    EXECUTABLE_SYMBOLS,
    EXECUTABLE_GO,
};

struct executable_function {
    uint64_t address, size;
    const char *name; /* mangled */
    const char *file; /* of Go; else "" */
    uint32_t line;
    bool standard; /* of the language's library, or made by its compiler */
};

struct executable {
    struct arena arena; /* owns all that it points to */
    int fd;             /* borrowed */
    uint64_t size;
    enum executable_kind kind;
    bool is_static;
    uint64_t id; /* the same for each copy of the file */
    uint64_t entry;
    const Elf64_Shdr *sections;
    size_t section_count;
    const char *section_names;
    size_t section_names_size;
    struct executable_function *functions; /* by rising address */
    size_t count;
};

/* Only the kinds SYMBOLS and GO have functions. */
void executable_read(int fd, struct executable *ret);
void executable_release(struct executable *e);

/* How a program gets the wall clock of a local node. */
enum executable_clock : uint8_t {
    EXECUTABLE_CLOCK_BY_LIBRARY, /* it is not static */
    EXECUTABLE_CLOCK_BY_TRACER,
    EXECUTABLE_CLOCK_OF_HOST,
};

/* Reads only the headers. */
[[nodiscard]] enum executable_clock executable_find_clock(int fd);

/* Returns the section, or NULL. */
const Elf64_Shdr *executable_section(const struct executable *e,
                                     const char *name);
/* Returns its bytes and a NUL, or NULL. 's' may be NULL. */
const void *executable_load(struct executable *e, const Elf64_Shdr *s);
/* Returns the section of code that has the address, or NULL. */
const Elf64_Shdr *executable_code_at(const struct executable *e,
                                     uint64_t address);

/* go-table.c: fills the functions, and returns whether it is a Go program. */
[[nodiscard]] bool executable_read_go(struct executable *e);

#endif
