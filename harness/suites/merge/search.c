/* SPDX-License-Identifier: Apache-2.0 */
/* Finds parts by their files, at any depth and behind links. */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/buf.h"
#include "base/map.h"
#include "harness/suites/merge/merge-internal.h"

#define SEARCH_NAMED_MAX 3 /* directories in a message */

/* The walk below one argument. */
struct search {
    struct merge *merge;
    struct map visited;
    bool saw_merge;
};

void
merge_add_part(struct merge *m, const struct merge_part *p)
{
    ARRAY_GROW(m->parts, m->part_count, m->part_cap, 16);
    m->parts[m->part_count++] = *p;
}

static void
search_note_unreadable(struct merge *m, const char *path, int code)
{
    merge_note(m, PART_DAMAGED,
               code == ENOTDIR
                   ? "an argument is not a directory; unpack archives first"
                   : arena_printf(&m->arena, "a directory cannot be read (%s)",
                                  strerror(code)),
               arena_strdup(&m->arena, path));
}

static bool
search_is_new_directory(struct search *s, const char *path)
{
    uint32_t seen = s->visited.count;
    struct stat st;

    return stat(path, &st) == 0 && S_ISDIR(st.st_mode) &&
           map_intern(&s->visited,
                      (struct id128){.hi = st.st_dev, .lo = st.st_ino}) == seen;
}

static int
search_may_be_directory(const struct dirent *e)
{
    return e->d_type != DT_REG && strcmp(e->d_name, ".") != 0 &&
           strcmp(e->d_name, "..") != 0;
}

/* Returns whether the directory is that of a gate or a hunt. */
static bool
search_examine(struct search *s, const char *dir)
{
    struct merge_part p = {.dir = arena_strdup(&s->merge->arena, dir)};
    enum merge_content content = merge_part_load(s->merge, &p);

    if (content == HOLDS_PART)
        merge_add_part(s->merge, &p);
    else if (content == HOLDS_WHOLE_RUN)
        merge_note(s->merge, PART_IGNORED, "a run without --part is ignored",
                   p.dir);
    s->saw_merge |= content == HOLDS_MERGE;
    return content != HOLDS_NOTHING;
}

static void
search_walk(struct search *s, const char *path)
{
    CLEANUP_FREE char *dir = realpath(path, NULL);
    CLEANUP_FREE struct dirent **entries = NULL;
    int count = -1;

    if (dir != NULL && search_examine(s, dir))
        return;
    if (dir != NULL)
        count = scandir(dir, &entries, search_may_be_directory, alphasort);
    if (count < 0)
        search_note_unreadable(s->merge, path, errno);
    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *below = xasprintf("%s/%s", dir, entries[i]->d_name);

        if (search_is_new_directory(s, below))
            search_walk(s, below);
        free(entries[i]);
    }
}

static bool
search_is_output(const struct merge *m, const char *path)
{
    struct stat a, b;

    return stat(path, &a) == 0 && stat(m->options->output, &b) == 0 &&
           a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

static int
search_argument(struct merge *m, const char *root, struct error *err)
{
    size_t before = m->part_count + m->summary.note_count;
    struct search s = {.merge = m};

    search_is_new_directory(&s, root);
    search_walk(&s, root);
    map_release(&s.visited);
    if (m->part_count + m->summary.note_count > before ||
        search_is_output(m, root))
        return 0;
    if (s.saw_merge)
        return error_set(err, ERROR_CONFIG,
                         "'%s' holds a merged result, which cannot be merged "
                         "again; give the directories of its parts",
                         root);
    merge_note(m, PART_IGNORED, "a directory holds no part", root);
    return 0;
}

int
merge_search(struct merge *m, struct error *err)
{
    CLEANUP(buf_release) struct buf named = {.max = ERROR_TEXT_MAX};

    for (size_t i = 0; i < m->options->dir_count; i++) {
        if (search_argument(m, m->options->dirs[i], err) < 0)
            return -1;
        if (i < SEARCH_NAMED_MAX)
            buf_printf(&named, "%s'%s'", i == 0 ? "" : ", ",
                       m->options->dirs[i]);
    }
    if (m->part_count > 0)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "no result of 'hunt --part' or 'gate --part' below %s",
                     buf_text(&named));
}
