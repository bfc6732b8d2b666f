/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "analyzer/formats/formats.h"
#include "base/buf.h"

#define FORMAT_TITLE_LINES_MAX 8

const struct format_ops *const format_registry[] = {
    &format_ordeal,
    &format_ordeal_jsonl,
    &format_jepsen_edn,
    &format_jepsen_json,
    &format_porcupine_etcd,
    &format_porcupine_kv,
    &format_limo,
    &format_allocator_jsonl,
    &format_register_tsv,
    &format_allocdb,
    &format_jepsen_file,
    &format_porcupine_json,
    &format_dbcop,
    &format_plume,
    &format_cobra,
    &format_printed,
    NULL,
};

const struct format_ops *
format_find(const char *name)
{
    for (unsigned i = 0; format_registry[i] != NULL; i++)
        if (strcmp(format_registry[i]->name, name) == 0)
            return format_registry[i];
    return NULL;
}

static int
no_format(const char *path, const char *what, struct error *err)
{
    struct buf names;

    buf_init(&names, ERROR_TEXT_MAX);
    for (unsigned i = 0; format_registry[i] != NULL; i++)
        buf_printf(&names, " %s", format_registry[i]->name);
    error_set(err, ERROR_CONFIG, "%s: %s; --from names the format:%s", path,
              what, buf_text(&names));
    buf_release(&names);
    return -1;
}

/* The format that is surest of these bytes; with 'only', no other. */
static const struct format_ops *
format_sniff(const struct format_ops *only, const char *bytes, size_t len,
             const char *path)
{
    const struct format_ops *best = NULL;
    unsigned sure = 0;

    for (const struct format_ops *const *f = format_registry; *f != NULL; f++) {
        unsigned is =
            only == NULL || only == *f ? (*f)->sniff(bytes, len, path) : 0;

        if (is > sure) {
            sure = is;
            best = *f;
        }
    }
    return best;
}

/* The bytes of a title or a prompt: a few lines without brackets, above one
 * that has the first.  0: there is none. */
static size_t
format_title(const char *bytes, size_t len)
{
    size_t first = strcspn(bytes, "{["), title = 0;
    unsigned lines = 0;

    for (size_t i = 0; i < first && first < len; i++)
        if (bytes[i] == '\n') {
            title = i + 1;
            lines++;
        }
    return lines <= FORMAT_TITLE_LINES_MAX && bytes[first] != '\0' ? title : 0;
}

/* *ret: what it looks like, or NULL.  A title is passed over if the file is
 * known only without it. */
static int
format_look(struct input *in, const struct format_ops *only,
            const struct format_ops **ret, struct error *err)
{
    size_t len, title;
    char *bytes;
    int more = 1;

    for (input_window(in, &len); len < FORMAT_SNIFF_SIZE && more > 0;
         input_window(in, &len))
        more = input_more(in, err);
    if (more < 0)
        return -1;
    bytes = input_window(in, &len);
    if (len > FORMAT_SNIFF_SIZE)
        len = FORMAT_SNIFF_SIZE;
    *ret = format_sniff(only, bytes, len, input_path(in));
    title = *ret == NULL ? format_title(bytes, len) : 0;
    if (title > 0)
        *ret = format_sniff(only, bytes + title, len - title, input_path(in));
    if (*ret != NULL)
        input_skip(in, title);
    return 0;
}

const struct format_ops *
format_guess(struct input *in, struct error *err)
{
    const struct format_ops *format;
    size_t len;

    if (format_look(in, NULL, &format, err) < 0)
        return NULL;
    input_window(in, &len);
    if (format == NULL)
        no_format(input_path(in),
                  len == 0 ? "is empty, so its format cannot be detected"
                           : "looks like no format known here",
                  err);
    return format;
}

struct delivery {
    const char *path;
    struct record_file *file;
    record_sink *sink;
    void *arg;
};

/* Sinks know lines, not files. */
__attribute__((noinline)) static int
deliver_failed(const struct delivery *d, struct error *err)
{
    struct error own = *err;

    return error_set(err, own.kind, "%s:%s", d->path, own.text);
}

static int
deliver(void *arg, const struct record *r, struct error *err)
{
    struct delivery *d = arg;

    if (++d->file->event_count % LIMIT_POLL_RECORDS == 0 &&
        read_limit_check(d->file->reading.limit, err) < 0)
        return error_wrap(err, "%s", d->path);
    if (d->file->reading.joined && r->time_ns < 0)
        return error_set(err, ERROR_CONFIG,
                         "%s:%llu: the record has no time, so the files cannot "
                         "be joined",
                         d->path, (unsigned long long)r->line);
    return d->sink(d->arg, r, err) == 0 ? 0 : deliver_failed(d, err);
}

int
format_read(const char *path, const char *from,
            const struct format_ops **ret_format, struct record_file *ret,
            record_sink *sink, void *arg, struct error *err)
{
    CLEANUP(input_close_p) struct input *in = NULL;
    const struct format_ops *format, *seen;
    struct delivery d = {.path = path, .file = ret, .sink = sink, .arg = arg};

    if (from != NULL && format_find(from) == NULL)
        return error_set(err, ERROR_CONFIG, "there is no format '%s'", from);
    in = input_open(path, err);
    if (in == NULL)
        return -1;
    input_set_limit(in, ret->reading.limit);
    format = from != NULL ? format_find(from) : format_guess(in, err);
    if (format == NULL ||
        (from != NULL && format_look(in, format, &seen, err) < 0))
        return -1;
    *ret_format = format;
    *ret = (struct record_file){.reading = ret->reading};
    return format->read(in, ret, deliver, &d, err);
}
