/* SPDX-License-Identifier: Apache-2.0 */
/* Writers lock the directory, and replace whole files. */
#include "config.h"

#include "devices/tracer/record.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/log.h"

#define RECORD_UNMEASURED "unmeasured.txt"
constexpr size_t RECORD_REASONS_MAX = 16;
constexpr size_t RECORD_REASONS_BYTES_MAX = 1 << 16;
constexpr size_t RECORD_FLAGS_BYTES_MAX = EXECUTABLE_FUNCTIONS_MAX + 32;
constexpr uint8_t RECORD_ALL_FLAGS = FUNCTION_RAN | FUNCTION_IGNORED;

char *
function_record_table_path(const char *dir, uint64_t id)
{
    return xasprintf("%s/%" PRIx64 ".tsv", dir, id);
}

static char *
record_flags_path(const char *dir, uint64_t id)
{
    return xasprintf("%s/%" PRIx64 ".flags", dir, id);
}

/* ---- reading ---- */

/* Returns 'count' flags. The caller frees. */
static uint8_t *
record_load_flags(const char *dir, uint64_t id, size_t count)
{
    CLEANUP_FREE char *path = record_flags_path(dir, id);
    CLEANUP_FREE char *text =
        file_read(path, RECORD_FLAGS_BYTES_MAX, NULL, &(struct error){0});
    const char *line = strchr(text ?: "", ' ');
    uint8_t *flags = xcalloc(count + 1, 1);

    if (line != NULL && strcspn(line + 1, "\r\n") == count)
        for (size_t i = 0; i < count; i++)
            flags[i] = (line[i + 1] - TRACER_FLAGS_BASE) & RECORD_ALL_FLAGS;
    return flags;
}

size_t
function_record_count(const char *dir, uint64_t id)
{
    CLEANUP_FREE char *table = function_record_table_path(dir, id);
    CLEANUP_FREE char *path = record_flags_path(dir, id);
    CLEANUP_FREE char *text =
        file_read(path, RECORD_FLAGS_BYTES_MAX, NULL, &(struct error){0});
    const char *line = strchr(text ?: "", ' ');

    return line == NULL || !path_exists(table) ? 0 : strcspn(line + 1, "\r\n");
}

static void
record_load_unmeasured(const char *dir, struct strings *ret)
{
    CLEANUP_FREE char *path = xasprintf("%s/" RECORD_UNMEASURED, dir);
    CLEANUP_FREE char *text =
        file_read(path, RECORD_REASONS_BYTES_MAX, NULL, &(struct error){0});

    for (char *rest = text, *line; (line = strsep(&rest, "\r\n")) != NULL;)
        if (line[0] != '\0')
            strings_add(ret, line);
}

static int
record_compare_age(const void *a, const void *b)
{
    struct stat x = {0}, y = {0};

    stat(*(char *const *)a, &x);
    stat(*(char *const *)b, &y);
    return (x.st_mtime < y.st_mtime) - (x.st_mtime > y.st_mtime)
               ?: strcmp(*(char *const *)a, *(char *const *)b);
}

static int
record_compare_size(const void *pa, const void *pb)
{
    const struct recorded_program *const *a = pa, *const *b = pb;
    size_t x = (*a)->table.count, y = (*b)->table.count;

    return (x < y) - (x > y);
}

void
function_record_load(const char *dir, struct function_record *ret)
{
    CLEANUP(strings_release) struct strings names = {0};
    CLEANUP(globfree) glob_t found;

    *ret = (struct function_record){0};
    if (dir_glob(dir, "*.tsv", &found) == 0)
        qsort(found.gl_pathv, found.gl_pathc, sizeof(char *),
              record_compare_age);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct function_table t;

        if (function_table_load(found.gl_pathv[i], &t) &&
            strings_add(&names, t.program))
            *LIST_NEW(ret->programs) = (struct recorded_program){
                t, record_load_flags(dir, t.id, t.count)};
        else
            function_table_release(&t);
    }
    list_sort(&ret->programs.list, record_compare_size);
    record_load_unmeasured(dir, &ret->unmeasured);
}

void
function_record_release(struct function_record *r)
{
    FOR_EACH (p, r->programs) {
        function_table_release(&p->table);
        free(p->flags);
        free(p);
    }
    list_release(&r->programs.list);
    strings_release(&r->unmeasured);
}

void
function_record_put_flags(const char *dir, struct buf *out)
{
    CLEANUP(globfree) glob_t found;

    dir_glob(dir, "*.flags", &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        CLEANUP_FREE char *text =
            file_read(found.gl_pathv[i], RECORD_FLAGS_BYTES_MAX, NULL,
                      &(struct error){0});

        buf_puts(out, text ?: "");
    }
}

/* ---- writing ---- */

static int
record_lock(const char *dir, struct error *err)
{
    int fd;

    if (dir_make(dir, 0755, err) < 0)
        return -1;
    fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return error_set(err, ERROR_ENVIRONMENT, "cannot open '%s'", dir);
    flock(fd, LOCK_EX);
    return fd;
}

int
function_record_add_flags(const char *dir, uint64_t id, const uint8_t *flags,
                          size_t count, struct error *err)
{
    CLEANUP_CLOSE int lock = record_lock(dir, err);
    CLEANUP_FREE uint8_t *old = record_load_flags(dir, id, count);
    CLEANUP_FREE char *path = record_flags_path(dir, id);
    CLEANUP(buf_release) struct buf line = {.max = RECORD_FLAGS_BYTES_MAX};
    bool grows = false;

    if (lock < 0)
        return -1;
    for (size_t i = 0; i < count; i++) {
        grows |= (flags[i] & ~old[i]) != 0;
        old[i] = TRACER_FLAGS_BASE + (old[i] | flags[i]);
    }
    buf_printf(&line, "%" PRIx64 " %s\n", id, (const char *)old);
    return grows ? file_write_atomic(path, line.data, line.len, 0644, err) : 0;
}

int
function_record_add_table(const char *dir, const struct function_table *t,
                          struct error *err)
{
    CLEANUP_FREE char *path = function_record_table_path(dir, t->id);
    CLEANUP_FREE uint8_t *flags = xcalloc(t->count + 1, 1);

    for (size_t i = 0; i < t->count; i++)
        if (t->items[i].origin == FUNCTION_STANDARD)
            flags[i] = FUNCTION_IGNORED;
    if (function_record_add_flags(dir, t->id, flags, t->count, err) < 0)
        return -1;
    return function_table_save(t, path, err);
}

int
function_record_add_unmeasured(const char *dir, const char *reason,
                               struct error *err)
{
    CLEANUP_CLOSE int lock = record_lock(dir, err);
    CLEANUP_FREE char *path = xasprintf("%s/" RECORD_UNMEASURED, dir);
    CLEANUP(strings_release) struct strings all = {0};
    CLEANUP(buf_release) struct buf text = {.max = RECORD_REASONS_BYTES_MAX};

    if (lock < 0)
        return -1;
    record_load_unmeasured(dir, &all);
    if (all.count >= RECORD_REASONS_MAX || !strings_add(&all, reason))
        return 0;
    FOR_EACH (line, all)
        buf_printf(&text, "%s\n", line);
    return file_write_atomic(path, text.data, text.len, 0644, err);
}

void
function_record_join(const char *to, const char *from)
{
    CLEANUP_FREE char *dir = xasprintf("%s/" FUNCTION_RECORD, to);
    CLEANUP_FREE char *other = xasprintf("%s/" FUNCTION_RECORD, from);
    CLEANUP(function_record_release) struct function_record r;
    struct error err = {0};

    function_record_load(other, &r);
    FOR_EACH (p, r.programs)
        if (function_record_add_table(dir, &p->table, &err) < 0 ||
            function_record_add_flags(dir, p->table.id, p->flags,
                                      p->table.count, &err) < 0)
            break;
    FOR_EACH (reason, r.unmeasured)
        if (function_record_add_unmeasured(dir, reason, &err) < 0)
            break;
    if (err.kind != ERROR_NONE)
        log_warning("functions", "%s, continuing", err.text);
}
