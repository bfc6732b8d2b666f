/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "analyzer/formats/input.h"
#include "base/arena.h"
#include "harness/check/join.h"

#define JOIN_LINES_BYTES_MAX ((size_t)1 << 20)

/* Files in columns repeat their first line of names; only one may stay. */
static void
join_skip_header(struct join *j, struct input *in)
{
    size_t len;
    const char *text = input_window(in, &len);
    size_t line = strcspn(text, "\n");

    if (line == len || strcspn(text, "[{(") < line)
        return;
    if (j->line_count == 0)
        j->header = xasprintf("%.*s", (int)line + 1, text);
    else if (j->header != NULL && strncmp(j->header, text, line + 1) == 0)
        input_skip(in, line + 1);
}

static int
join_begin(struct join *j, struct error *err)
{
    j->file = tmpfile();
    if (j->file == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "a temporary file");
    snprintf(j->path, sizeof(j->path), "/proc/self/fd/%d", fileno(j->file));
    buf_init(&j->lines, JOIN_LINES_BYTES_MAX);
    return 0;
}

int
join_add(struct join *j, const char *name, const char *path,
         struct read_limit *limit, struct error *err)
{
    CLEANUP(input_close_p) struct input *in = input_open(path, err);
    uint64_t first, count;
    bool ended = true; /* with a line end */
    int more;

    if (in == NULL || (j->file == NULL && join_begin(j, err) < 0))
        return -1;
    if (input_is_directory(in))
        return error_set(err, ERROR_CONFIG, "%s: a bundle cannot be joined",
                         name);
    input_set_limit(in, limit);
    if (input_more(in, err) < 0)
        return -1;
    join_skip_header(j, in);
    first = input_line_number(in);
    do {
        size_t len;
        const char *text = input_window(in, &len);

        if (read_limit_write(limit, fileno(j->file), text, len, err) < 0)
            return error_wrap(err, "%s", name);
        ended = len == 0 ? ended : text[len - 1] == '\n';
        input_skip(in, len);
    } while ((more = input_more(in, err)) > 0);
    if (more < 0 ||
        (!ended && read_limit_write(limit, fileno(j->file), "\n", 1, err) < 0))
        return -1;
    count = input_line_number(in) - first + !ended;
    if (count > 0)
        buf_printf(&j->lines, "%s%" PRIu64 "-%" PRIu64 " %s",
                   j->line_count == 0 ? "" : ", ", j->line_count + 1,
                   j->line_count + count, name);
    j->line_count += count;
    return 0;
}

void
join_release(struct join *j)
{
    if (j->file != NULL)
        fclose(j->file);
    buf_release(&j->lines);
    free(j->header);
    *j = (struct join){0};
}
