/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From a file to the finished table.  Whether values carry keys is known at the
 * end of a history only (keying.h): the few that turn out to be taken wrongly
 * are read again.
 *
 * Failure modes: those of the format and of calls_add, with file and line.
 */
#include "config.h"

#include "analyzer/calls.h"
#include "analyzer/formats/format.h"
#include "analyzer/formats/names.h"
#include "analyzer/keying.h"

/* One reading of the file. */
struct reading {
    const struct calls_options *options;
    struct calls *calls;
    bool bare;    /* values carry no keys, though the first seemed to */
    bool by_time; /* in the order of times */
    bool plain;   /* functions are what their names mean */
    bool named;   /* it ended at a function that has another name */
};

static int
read_record(void *arg, const struct record *r, struct error *err)
{
    struct reading *reading = arg;
    struct record plain;
    int status;

    if (reading->plain) {
        plain = *r;
        plain.function = names_plain(r->function);
        plain.function_number = 0;
        return calls_add(reading->calls, &plain, err);
    }
    status = calls_add(reading->calls, r, err);
    reading->named = status < 0 && names_plain(r->function) != r->function;
    return status;
}

static int
read_once(struct reading *r, const char *path, const char *from,
          const struct format_ops **ret_format, struct error *err)
{
    struct record_file file = {.ignore = r->options->ignore,
                               .by_time = r->by_time};
    struct calls_options options = *r->options;
    int status;

    options.bare |= r->bare;
    calls_free(r->calls);
    r->calls = calls_new(&options, err);
    if (r->calls == NULL)
        return -1;
    status = format_read(path, from, ret_format, &file, read_record, r, err);
    r->calls->from_empty = file.from_empty;
    r->calls->by_time = r->by_time;
    if (file.late && !r->by_time) {
        r->by_time = true;
        return read_once(r, path, from, ret_format, err);
    }
    return status;
}

struct calls *
calls_read(const struct calls_options *options, const char *path,
           const char *from, const struct format_ops **ret_format,
           struct error *err)
{
    struct reading r = {.options = options};
    int status = read_once(&r, path, from, ret_format, err);
    struct error again;

    if (status < 0 && r.named) {
        r.plain = true;
        status = read_once(&r, path, from, ret_format, &again);
    }
    if (status < 0 && r.calls != NULL && r.calls->keying == KEYING_WRONG) {
        r.bare = true;
        status = read_once(&r, path, from, ret_format, err);
    }
    if (status == 0 && calls_finish(r.calls, &again) < 0)
        status = error_set(err, again.kind, "%s:%s", path, again.text);
    if (status < 0) {
        calls_free(r.calls);
        return NULL;
    }
    return r.calls;
}
