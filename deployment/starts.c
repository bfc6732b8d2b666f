/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fts.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/collections.h"
#include "deployment/note.h"
#include "deployment/starts.h"
#include "devices/datafs/operation.h"

#define STARTS_LIFE_MAX_NS (30 * NS_PER_S)
#define STARTS_FILES_MAX 20000
#define STARTS_SHAPE_PARTS_MAX 3

/* ---- the shape ---- */

struct starts_family {
    const char *name; /* the masked path */
    bool newest_is_empty, older_is_empty;
};

/* Orders "log.f" before "log.10". */
static int
starts_compare_names(const FTSENT **a, const FTSENT **b)
{
    return (*a)->fts_namelen - (*b)->fts_namelen
               ?: strcmp((*a)->fts_name, (*b)->fts_name);
}

char *
starts_shape_of(const char *data)
{
    FTS *tree = fts_open((char *[]){(char *)data, NULL},
                         FTS_PHYSICAL | FTS_NOCHDIR, starts_compare_names);
    CLEANUP(buf_release) struct buf shape = {.max = 1024};
    DICT_OF(struct starts_family) families = {0};
    unsigned files = 0, parts = 0;
    FTSENT *file;

    while (tree != NULL && files++ < STARTS_FILES_MAX &&
           (file = fts_read(tree)) != NULL) {
        char mask[FILE_PATTERN_MAX];
        struct starts_family *family;

        if (file->fts_level == 1 && file_is_own(file->fts_name))
            fts_set(tree, file, FTS_SKIP);
        if (file->fts_info != FTS_F)
            continue;
        file_mask(file->fts_path + strlen(data) + 1, mask);
        if (strchr(basename(mask), '*') == NULL)
            continue;
        family = DICT_PUT(families, mask);
        family->older_is_empty |= family->newest_is_empty;
        family->newest_is_empty = file->fts_statp->st_size == 0;
    }
    FOR_EACH (f, families)
        if ((f->older_is_empty || f->newest_is_empty) &&
            parts++ < STARTS_SHAPE_PARTS_MAX)
            buf_printf(&shape, "%sempty %s %s", parts > 1 ? ", " : "",
                       f->older_is_empty ? "older" : "newest",
                       basename(f->name));
    dict_release(&families.dict);
    if (tree != NULL)
        fts_close(tree);
    return xstrdup(buf_text(&shape));
}

/* ---- starts and exits ---- */

void
starts_flush(struct starts *s)
{
    struct note note = {.name = "failed_start", .node = s->node->name};
    const char *directory = s->node->endpoint.directory;
    char error[LOG_SCAN_LINE_MAX];

    if (s->failed_pid == 0)
        return;
    last_error_of(&s->lines, error);
    note_text(&note, "service", s->service);
    note_int(&note, "pid", s->failed_pid);
    note_int(&note, "lived_ns", s->lived_ns);
    note_text(&note, "text", error);
    if (directory != NULL && directory[0] != '\0') {
        CLEANUP_FREE char *shape =
            starts_shape_of(arena_printf(&note.arena, "%s/data", directory));

        note_text(&note, "shape", shape);
    }
    note_record(&note, *s->history);
    s->failed_pid = 0;
}

void
starts_begin(struct starts *s, int64_t now_ns)
{
    starts_flush(s);
    /* The lines of this batch may be those of the new process already. */
    s->lines.first = MAX(s->lines.first, MIN(s->life_end, s->batch_begin));
    s->started_ns = now_ns;
}

void
starts_end(struct starts *s, int64_t crashed_pid, int64_t now_ns)
{
    starts_flush(s);
    if (s->started_ns != 0 && now_ns - s->started_ns < STARTS_LIFE_MAX_NS) {
        s->failed_pid = crashed_pid;
        s->failed_ns = now_ns;
        s->lived_ns = now_ns - s->started_ns;
    }
    s->started_ns = 0;
    s->life_end = s->lines.count;
}

void
starts_end_batch(struct starts *s, int64_t now_ns)
{
    s->batch_begin = s->lines.count;
    if (now_ns - s->failed_ns >= LOG_SCAN_QUIET_NS)
        starts_flush(s);
}
