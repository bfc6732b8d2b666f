/* SPDX-License-Identifier: Apache-2.0 */
/* Our history as JSONL (docs/dev/FORMATS.md), streamed from any input.
 */
#include "config.h"

#include <string.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/ordeal/typed.h"
#include "base/history-format.h"

#define JSONL_KEY "ordeal-history"

/* An input as the FILE that history_text reads. */
struct jsonl_source {
    struct input *in;
    struct error failure;
};

static unsigned
ordeal_jsonl_sniff(const char *bytes, size_t len, const char *path)
{
    const char *first;
    size_t n;

    return op_map_begins(bytes, len, false, &first, &n) &&
                   bytes_contain(first, n, "\"" JSONL_KEY "\"")
               ? 100
               : 0;
}

static ssize_t
jsonl_source_read(void *arg, char *to, size_t size)
{
    struct jsonl_source *source = arg;
    const char *bytes;
    size_t len;

    while (bytes = input_window(source->in, &len), len == 0) {
        int more = input_more(source->in, &source->failure);

        if (more <= 0)
            return more;
    }
    len = len < size ? len : size;
    memcpy(to, bytes, len);
    input_skip(source->in, len);
    return (ssize_t)len;
}

static int
jsonl_events(struct history_text *text, struct typed *typed, struct input *in,
             record_sink *sink, void *arg, struct error *err)
{
    CLEANUP(parse_release) struct parse ps;
    struct event e;
    struct record r;
    int status;

    parse_init(&ps);
    while ((status = history_text_next(text, &e, err)) > 0) {
        enum typed_status is = ordeal_record(&ps, &e, typed, &r);

        r.line = history_text_line(text);
        if (is == TYPED_ERROR)
            return input_error(in, r.line, err, "%s", ps.what);
        if (is == TYPED_RECORD && sink(arg, &r, err) < 0)
            return -1;
    }
    return status;
}

static int
ordeal_jsonl_read(struct input *in, struct record_file *ret, record_sink *sink,
                  void *arg, struct error *err)
{
    struct jsonl_source source = {.in = in};
    FILE *file = fopencookie(
        &source, "r", (cookie_io_functions_t){.read = jsonl_source_read});
    struct history_text *text;
    struct typed typed = {0};
    const json_t *meta;
    int status = -1;

    if (file == NULL)
        arena_out_of_memory(0);
    text = history_text_new(input_path(in), file, &meta, err);
    if (text != NULL) {
        typed_meta(meta, &typed, ret);
        status = jsonl_events(text, &typed, in, sink, arg, err);
    }
    history_text_free(text);
    if (status < 0 && source.failure.kind != ERROR_NONE)
        *err = source.failure;
    return status;
}

const struct format_ops format_ordeal_jsonl = {
    .name = "ordeal-jsonl",
    .description = "Ordeal's history as JSONL",
    .sniff = ordeal_jsonl_sniff,
    .read = ordeal_jsonl_read,
};
