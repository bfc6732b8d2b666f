/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From a file to the finished table.  Whether values carry keys is known at the
 * end of a history only (keying.h): the few that turn out to be taken wrongly
 * are read again.
 *
 * Failure modes: those of the format and of calls_add, with file and line.
 */
#include "config.h"

#include <string.h>

#include "analyzer/calls/calls.h"
#include "analyzer/calls/keying.h"
#include "analyzer/calls/model.h"
#include "analyzer/formats/formats.h"
#include "analyzer/formats/names.h"

/* One reading of the file. */
struct reading {
    const struct calls_options *options;
    struct calls *calls;
    struct record_file file;
    bool bare;    /* values carry no keys, though the first seemed to */
    bool plain;   /* functions are what their names mean */
    bool entries; /* {key value} is [key value] */
    bool named;   /* it ended at a function that has another name */
    bool asked;   /* a read was invoked with {key nil} */
};

static bool
is_entry(const struct tree *t)
{
    return t->kind == TREE_MAP && t->count == 1;
}

static bool
read_is_watched(const struct reading *r)
{
    return r->options->watch != NULL && !r->plain && !r->entries &&
           !r->file.reading.literal;
}

static int
read_record(void *arg, const struct record *r, struct error *err)
{
    struct reading *reading = arg;

    if (read_is_watched(reading))
        reading->options->watch(reading->options->watch_arg, r, err);
    reading->calls->from_empty = reading->file.from_empty;
    if (is_entry(r->value) && r->value->items[1].kind == TREE_NIL)
        reading->asked |=
            r->type == RECORD_INVOKE && names_have(NAMES_READ, r->function);
    if (calls_add(reading->calls, r, err) == 0)
        return 0;
    reading->named = names_plain(r->function) != r->function;
    return -1;
}

/* The same when a first reading has failed. */
static int
read_changed(void *arg, const struct record *r, struct error *err)
{
    const struct reading *reading = arg;
    struct record changed = *r;
    struct tree pair = {.kind = TREE_LIST, .count = 2};

    if (reading->plain) {
        changed.function = names_plain(r->function);
        changed.function_number = 0;
    }
    if (reading->entries && is_entry(r->value)) {
        pair.items = r->value->items;
        changed.value = &pair;
    }
    return read_record(arg, &changed, err);
}

static bool
read_is_mixed(struct record_file *file, const struct model_ops *model)
{
    for (char *rest = file->reshaped, *name;
         (name = strsep(&rest, " ")) != NULL;)
        if (names_have(file->unjudged.names, name) &&
            (model->fields == NULL || !names_have(model->fields, name)))
            return true;
    return false;
}

static int
read_once(struct reading *r, const char *path, const char *from,
          const struct format_ops **ret_format, struct error *err)
{
    struct calls_options options = *r->options;
    struct error why;
    int status;

    r->file = (struct record_file){.reading = r->file.reading};
    options.bare |= r->bare;
    calls_free(r->calls);
    r->calls = calls_new(&options, err);
    if (r->calls == NULL)
        return -1;
    status = format_read(path, from, ret_format, &r->file,
                         r->plain || r->entries ? read_changed : read_record, r,
                         err);
    if (status == 0 && read_is_watched(r))
        options.watch(options.watch_arg, NULL, err);
    r->calls->from_empty = r->file.from_empty;
    r->calls->binary = status == 0 && *ret_format == &format_ordeal;
    r->calls->reading = r->file.reading;
    r->calls->reshaped = r->file.reshaped[0] != '\0';
    r->calls->mixed = read_is_mixed(&r->file, options.model);
    if (r->file.unsealed)
        r->calls->unproven = UNSEALED_REASON;
    unjudged_merge(&r->calls->unjudged, &r->file.unjudged);
    if (names_have(r->file.unjudged.names, "idempotency-key"))
        r->calls->remark =
            "each attempt was taken for an operation of its own; "
            "--idempotency-key FIELD checks the retries";
    if (r->file.late && !r->file.reading.by_time && !r->file.reading.literal) {
        r->file.reading.by_time = true;
        return read_once(r, path, from, ret_format, err);
    }
    if (status == 0 && calls_finish(r->calls, &why) < 0)
        return error_set(err, why.kind, "%s:%s", path, why.text);
    return status;
}

/* Whether the model has used all that may matter. */
static bool
calls_are_whole(const struct calls *c)
{
    return !c->partial && !unjudged_has_doubt(&c->unjudged);
}

static struct calls *
read_calls(const struct calls_options *options, const char *path,
           const char *from, const struct format_ops **ret_format,
           struct error *err)
{
    struct reading r = {.options = options, .file.reading = options->reading};
    int status = read_once(&r, path, from, ret_format, err);
    struct error again;

    if (status < 0 && r.named) {
        r.plain = true;
        status = read_once(&r, path, from, ret_format, &again);
        /* It was read to its end: the name was not what is wrong. */
        if (status < 0 && r.calls->building == NULL)
            *err = again;
    }
    if (status < 0 && r.calls != NULL && r.calls->keying == KEYING_WRONG) {
        r.bare = true;
        status = read_once(&r, path, from, ret_format, err);
    }
    if (r.asked && options->model->pairs &&
        (status < 0 || !calls_are_whole(r.calls))) {
        struct reading pairs = r;

        pairs.calls = NULL;
        pairs.entries = true;
        if (read_once(&pairs, path, from, ret_format, &again) == 0 &&
            (status < 0 || !pairs.calls->partial)) {
            calls_free(r.calls);
            return pairs.calls;
        }
        calls_free(pairs.calls);
    }
    if (status < 0) {
        calls_free(r.calls);
        return NULL;
    }
    return r.calls;
}

/* Fields beside a value, or inside it, may only seem to be its parts.  If the
 * model cannot use such a value, the literal reading gets a chance. */
struct calls *
calls_read(const struct calls_options *options, const char *path,
           const char *from, const struct format_ops **ret_format,
           struct error *err)
{
    struct calls *c = read_calls(options, path, from, ret_format, err);
    struct calls_options literally = *options;
    struct calls *literal;
    struct error ignored;

    if (options->lenient ||
        (c != NULL && !c->mixed && (!c->reshaped || calls_are_whole(c))))
        return c;
    literally.reading.literal = true;
    literal = read_calls(&literally, path, from, ret_format, &ignored);
    if (literal == NULL ||
        (c != NULL && !c->mixed && !calls_are_whole(literal))) {
        calls_free(literal);
        return c;
    }
    calls_free(c);
    literal->partial = true;
    return literal;
}
