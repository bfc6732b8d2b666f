/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A record is a directory that says which functions have run, over any number
 * of trials.
 *
 *   ID.tsv          the table of a program (table.h)
 *   ID.flags        its line of the tracer's order (tracer.h)
 *   unmeasured.txt  why other programs have neither, one reason in a line
 *
 * Flags are only added, so joining a record twice changes nothing. A damaged
 * file counts as absent.
 *
 * Threads: any, and any number of processes.
 */
#ifndef ORDEAL_DEVICES_TRACER_RECORD_H
#define ORDEAL_DEVICES_TRACER_RECORD_H

#include "base/buf.h"
#include "base/collections.h"
#include "devices/tracer/table.h"
#include "devices/tracer/tracer.h"

/* Its name in the directory of a gate or a hunt. */
#define FUNCTION_RECORD "functions"

struct recorded_program {
    struct function_table table;
    uint8_t *flags; /* enum function_flag, for each function */
};

struct function_record {
    /* The newest build of each name; the largest program comes first. */
    LIST_OF(struct recorded_program) programs;
    struct strings unmeasured;
};

void function_record_load(const char *dir, struct function_record *ret);
void function_record_release(struct function_record *r);

/* Returns where the record has the program's table. The caller frees. */
char *function_record_table_path(const char *dir, uint64_t id);
/* Returns how many functions that table has, or 0. It reads much less. */
size_t function_record_count(const char *dir, uint64_t id);
/* Appends the lines for an order. */
void function_record_put_flags(const char *dir, struct buf *out);

/* Each makes the directory if necessary. */
[[nodiscard]] int function_record_add_table(const char *dir,
                                            const struct function_table *t,
                                            struct error *err);
[[nodiscard]] int function_record_add_flags(const char *dir, uint64_t id,
                                            const uint8_t *flags, size_t count,
                                            struct error *err);
[[nodiscard]] int function_record_add_unmeasured(const char *dir,
                                                 const char *reason,
                                                 struct error *err);

/* Adds the record of one gate or hunt to that of another. Both arguments are
 * their directories. A failure is logged. */
void function_record_join(const char *to, const char *from);

#endif
