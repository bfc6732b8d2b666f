/* SPDX-License-Identifier: Apache-2.0 */
/* Moments are found by bisection, so the work is that of copying what stays. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "artifacts/log-trim.h"
#include "base/arena.h"
#include "base/compare.h"
#include "base/json-get.h"

/* The start and the end each keep at least this. The start is the same each
 * time, so it keeps the marks of earlier trims. */
#define TRIM_EDGE_BYTES (4 << 20)
/* For the marks, and for moving each cut to the start of a line. */
#define TRIM_SLACK_BYTES (2 << 20)
#define TRIM_MOMENTS_MAX 64

struct trim_part {
    int64_t start, end;
};

struct trim {
    FILE *in;
    int64_t size;
    double moments_s[TRIM_MOMENTS_MAX];
    size_t moment_count;
    struct trim_part parts[TRIM_MOMENTS_MAX + 2]; /* that stay */
    size_t part_count;
};

struct trim_line {
    int64_t offset;
    double time_s;
};

/* Returns the first line with a time at or after 'offset', else the end. */
static struct trim_line
trim_find_line(const struct trim *t, int64_t offset)
{
    CLEANUP_FREE char *line = NULL;
    size_t cap = 0;
    ssize_t len;

    fseeko(t->in, MAX(offset - 1, 0), SEEK_SET);
    if (offset > 0)
        offset += getline(&line, &cap, t->in) - 1;
    for (; (len = getline(&line, &cap, t->in)) > 0; offset += len) {
        char *end;
        double time_s = strtod(line, &end);

        if (end != line && *end == 's')
            return (struct trim_line){offset, time_s};
    }
    return (struct trim_line){.offset = t->size};
}

/* Returns the offset of the first line after that time. */
static int64_t
trim_find_time(const struct trim *t, double time_s)
{
    int64_t low = 0, high = t->size;

    while (low < high) {
        int64_t middle = low + (high - low) / 2;
        struct trim_line line = trim_find_line(t, middle);

        if (line.offset < t->size && line.time_s <= time_s)
            low = line.offset + 1;
        else
            high = middle;
    }
    return low;
}

static void
trim_add_moments(struct trim *t, const json_t *items)
{
    const json_t *item;
    size_t i;

    json_array_foreach (items, i, item)
        if (json_is_integer(json_object_get(item, "time_ns")) &&
            t->moment_count < TRIM_MOMENTS_MAX)
            t->moments_s[t->moment_count++] =
                (double)json_get_int(item, "time_ns") / 1e9;
}

COMPARATOR(trim_compare, struct trim_part, ASC(start));

/* The moments share the space equally. A cause precedes its finding, but its
 * line may arrive later, so a third of each share follows the moment. The end
 * gets what overlapping shares leave. */
static void
trim_choose(struct trim *t, int64_t max_bytes)
{
    int64_t left = max_bytes - TRIM_SLACK_BYTES, covered = 0;
    int64_t share =
        (left - 2 * TRIM_EDGE_BYTES) / (int64_t)MAX(t->moment_count, 1);

    t->parts[t->part_count++] = (struct trim_part){0, TRIM_EDGE_BYTES};
    for (size_t i = 0; i < t->moment_count; i++) {
        int64_t at = trim_find_time(t, t->moments_s[i]);

        t->parts[t->part_count++] = (struct trim_part){
            MAX(at - share * 2 / 3, 0), MIN(at + share / 3, t->size)};
    }
    qsort(t->parts, t->part_count, sizeof(*t->parts), trim_compare);
    for (size_t i = 0; i < t->part_count; i++) {
        left -= MAX(t->parts[i].end - MAX(t->parts[i].start, covered), 0);
        covered = MAX(covered, t->parts[i].end);
    }
    t->parts[t->part_count++] = (struct trim_part){t->size - left, t->size};
    qsort(t->parts, t->part_count, sizeof(*t->parts), trim_compare);
}

/* Returns the bytes that were dropped, or -1 with errno. */
static int64_t
trim_copy(const struct trim *t, int out)
{
    int64_t dropped = 0;
    off_t at = 0;

    for (size_t i = 0; i < t->part_count; i++) {
        struct trim_line next = trim_find_line(t, t->parts[i].start);
        int64_t end = trim_find_line(t, t->parts[i].end).offset;

        if (i > 0 && next.offset > at) {
            if (dprintf(out,
                        "[ordeal: %" PRId64 " bytes of logs were dropped here, "
                        "from %.3f s to %.3f s]\n",
                        next.offset - at, trim_find_line(t, at).time_s,
                        next.time_s) < 0)
                return -1;
            dropped += next.offset - at;
            at = next.offset;
        }
        while (at < end)
            if (sendfile(out, fileno(t->in), &at, (size_t)(end - at)) <= 0)
                return -1;
    }
    return dropped;
}

static int64_t
trim_replace(const struct trim *t, const char *path, struct error *err)
{
    CLEANUP_FREE char *temp = xasprintf("%s.trimmed", path);
    CLEANUP_CLOSE int out =
        open(temp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    int64_t dropped = out < 0 ? -1 : trim_copy(t, out);

    if (dropped >= 0 && fsync(out) == 0 && rename(temp, path) == 0)
        return dropped;
    error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", temp);
    unlink(temp);
    return -1;
}

int64_t
log_trim(const char *path, int64_t max_bytes, const json_t *analysis,
         struct error *err)
{
    struct trim t = {0};
    struct stat st;
    int64_t dropped;

    if (stat(path, &st) < 0 || st.st_size <= max_bytes)
        return 0;
    t.size = st.st_size;
    t.in = fopen(path, "re");
    if (t.in == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    trim_add_moments(&t, json_object_get(analysis, "findings"));
    trim_add_moments(&t, json_get_path(analysis, "diagnosis", "steps"));
    trim_add_moments(&t, json_object_get(analysis, "suspects"));
    trim_choose(&t, max_bytes);
    dropped = trim_replace(&t, path, err);
    fclose(t.in);
    return dropped;
}
