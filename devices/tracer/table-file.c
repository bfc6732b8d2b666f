/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A table as text. Tabs separate the fields, and numbers are hexadecimal:
 *
 *   ordeal-functions-1  ID  COUNT  PROGRAM
 *   ADDRESS  SIZE  ORIGIN  LINE  NAME  UNIT  FILE  [UNLOCK...]
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/buf.h"
#include "base/file.h"
#include "devices/tracer/table.h"

#define TABLE_FORMAT "ordeal-functions-1"
constexpr size_t TABLE_FILE_BYTES_MAX = 1 << 30;

int
function_table_save(const struct function_table *t, const char *path,
                    struct error *err)
{
    CLEANUP(buf_release) struct buf out = {.max = TABLE_FILE_BYTES_MAX};

    buf_printf(&out, TABLE_FORMAT "\t%" PRIx64 "\t%zx\t%s\n", t->id, t->count,
               t->program);
    for (const struct function *f = t->items; f < t->items + t->count; f++) {
        buf_printf(&out, "%" PRIx64 "\t%" PRIx64 "\t%x\t%x\t%s\t%s\t%s",
                   f->address, f->size, f->origin, f->line, f->name, f->unit,
                   f->file);
        for (uint32_t i = 0; i < f->unlock_count; i++)
            buf_printf(&out, "\t%" PRIx64, f->unlocks[i]);
        buf_puts(&out, "\n");
    }
    return file_write_atomic(path, out.data, out.len, 0644, err);
}

static const char *
table_take_text(char **line)
{
    char *text = strsep(line, "\t");

    for (char *c = text; c != NULL && *c != '\0'; c++)
        if ((unsigned char)*c < ' ')
            *c = *c == '\r' ? '\0' : '?';
    return text;
}

static uint64_t
table_take_number(char **line)
{
    return strtoull(strsep(line, "\t") ?: "", NULL, 16);
}

static bool
table_parse_function(struct function_table *t, char *line, struct function *f)
{
    uint64_t origin;

    f->address = table_take_number(&line);
    f->size = table_take_number(&line);
    origin = table_take_number(&line);
    f->origin = (enum function_origin)origin;
    f->line = (uint32_t)table_take_number(&line);
    f->name = table_take_text(&line);
    f->unit = table_take_text(&line);
    f->file = table_take_text(&line);
    if (line != NULL)
        f->unlocks =
            arena_alloc(&t->arena, (strlen(line) + 1) * sizeof(*f->unlocks));
    while (line != NULL)
        f->unlocks[f->unlock_count++] = table_take_number(&line);
    return f->file != NULL && origin <= FUNCTION_STANDARD;
}

bool
function_table_load(const char *path, struct function_table *ret)
{
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(path, TABLE_FILE_BYTES_MAX, &len, &(struct error){0});
    char *rest, *head;
    bool whole;

    *ret = (struct function_table){0};
    rest = arena_strdup(&ret->arena, text ?: "");
    head = strsep(&rest, "\n");
    whole = strcmp(strsep(&head, "\t"), TABLE_FORMAT) == 0;
    ret->id = table_take_number(&head);
    ret->count = table_take_number(&head);
    ret->program = table_take_text(&head);
    whole &= ret->program != NULL && ret->count <= len / 8;
    if (whole)
        ret->items =
            arena_alloc(&ret->arena, (ret->count + 1) * sizeof(*ret->items));
    for (size_t i = 0; whole && i < ret->count; i++)
        whole =
            table_parse_function(ret, strsep(&rest, "\n"), &ret->items[i]) &&
            rest != NULL;
    if (!whole)
        function_table_release(ret);
    return whole;
}
