/* SPDX-License-Identifier: Apache-2.0 */
/* All op maps of a file, in the order in which they happened. */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/idempotency-key.h"
#include "base/compare.h"

/* Processes whose times are known at once; of two in one place the later. */
#define OP_MAP_CLOCKS 4096

/* Functions that get a number. */
#define OP_MAP_FUNCTIONS 16

/* Maps are kept only to be told in the order of their times. */
struct op_map_kept {
    struct tree map;
    int64_t time_ns;
    uint32_t rank; /* among those of one time: calls before answers */
    uint32_t number;
    uint64_t line;
};

struct op_map_reader {
    struct input *in;
    struct record_file *file;
    record_sink *sink;
    void *arg;
    void (*adjust)(struct record *r);
    struct op_map_scratch scratch;
    struct op_map_clock {
        int64_t process, called_ns, last_ns;
        uint64_t number; /* of the last line, from 1 */
        uint32_t rank;
    } clocks[OP_MAP_CLOCKS];
    int64_t latest_ns; /* the last call that has its answer began then */
    int64_t last_ns, first_index, last_index;
    uint64_t late, count;
    uint64_t falls; /* a line is earlier than the one above it */
    bool back;      /* the same of one process */
    bool returned;  /* a process has lines above and below those of others */
    bool again;     /* a second history follows the first */
    bool unindexed; /* no numbers that rise with the lines */
    const char *functions[OP_MAP_FUNCTIONS];
    struct arena arena, keyless; /* the latter has one map without its key */
    struct op_map_kept *kept;
    uint32_t kept_count, kept_cap;
};

/* A call that began before one whose answer stands above it. */
static bool
op_map_is_late(struct op_map_reader *o, const struct record *r)
{
    struct op_map_clock *c = &o->clocks[(uint64_t)r->process % OP_MAP_CLOCKS];
    bool call = r->type == RECORD_INVOKE, same = c->process == r->process;

    if (r->time_ns < 0)
        return false;
    same = same && c->number > 0;
    o->falls += r->time_ns < o->last_ns;
    o->returned |= same && c->number + 1 < o->count;
    c->number = o->count;
    o->back |= same && r->time_ns < c->last_ns;
    o->last_ns = r->time_ns;
    c->rank = same && c->last_ns == r->time_ns ? c->rank + 1 : !call;
    c->last_ns = r->time_ns;
    c->process = r->process;
    if (call)
        c->called_ns = r->time_ns;
    else if (same && c->called_ns > o->latest_ns)
        o->latest_ns = c->called_ns;
    return call && r->time_ns < o->latest_ns;
}

/*
 * Whether the times tell more of the order than the lines.  Threads that write
 * one log are late now and then.  Lines are earlier than those above them
 *
 *   at the begin of each log, where several logs follow one another;
 *   everywhere, where lines are not sorted, and those of one process neither;
 *   everywhere, but not of one process, where the clocks of clients differ;
 *   once, also of one process, where a clock was set: then the lines count.
 */
static bool
op_map_by_time(const struct op_map_reader *o)
{
    bool few = o->falls <= 1 || o->falls * 32 <= o->late;

    return o->late * 50 > o->count && o->unindexed && !o->again &&
           (o->back != few || (!o->back && !o->returned));
}

/* The numbers begin again, and so does the time of a process that was there:
 * the logs of several clients have other processes. */
static bool
op_map_begins_again(const struct op_map_reader *o, const struct record *r)
{
    const struct op_map_clock *c =
        &o->clocks[(uint64_t)r->process % OP_MAP_CLOCKS];

    return o->scratch.index == o->first_index && !o->unindexed &&
           r->type == RECORD_INVOKE && c->number > 0 &&
           c->process == r->process && r->time_ns >= 0 &&
           r->time_ns < c->last_ns;
}

/* For record.function_number, which saves the sink looking the name up. */
static uint32_t
op_map_function_number(struct op_map_reader *o, const char *function)
{
    for (uint32_t i = 0; i < OP_MAP_FUNCTIONS; i++) {
        if (o->functions[i] == NULL)
            o->functions[i] = arena_strdup(&o->arena, function);
        if (*o->functions[i] == *function &&
            strcmp(o->functions[i], function) == 0)
            return i + 1;
    }
    return 0;
}

static int
op_map_deliver(struct op_map_reader *o, const struct tree *map, uint64_t line,
               bool keep, struct error *err)
{
    const char *field = o->file->reading.idempotency_key, *key = NULL;
    struct tree rest = *map;
    struct record r;
    enum op_map_status is;

    o->scratch.line = line;
    if (field != NULL) {
        arena_reset(&o->keyless);
        key = idempotency_key_remove(&o->keyless, field, &rest);
    }
    is = op_map_record(&rest, &o->scratch, &r);
    if (is == OP_MAP_SKIP && parse_hides_records(map))
        return input_error(o->in, line, err, PARSE_HIDDEN_RECORDS);
    if (is == OP_MAP_SKIP)
        return 0;
    if (is == OP_MAP_ERROR)
        return input_error(o->in, line, err, "%s", o->scratch.what);
    idempotency_key_apply(&o->keyless, key, &r);
    if (o->adjust != NULL)
        o->adjust(&r);
    r.function_number = op_map_function_number(o, r.function);
    if (op_map_begins_again(o, &r)) {
        o->again = true;
        unjudged_doubt(&o->file->unjudged, DOUBT_HISTORY, line,
                       "index and time begin again; a second history needs a "
                       "file of its own");
    }
    o->first_index = o->count == 0 ? o->scratch.index : o->first_index;
    o->unindexed |= o->scratch.index <= o->last_index;
    o->last_index = o->scratch.index;
    o->count++;
    o->late += op_map_is_late(o, &r);
    if (!keep)
        return o->sink(o->arg, &r, err);
    if (o->kept_count == o->kept_cap) {
        o->kept_cap = o->kept_cap * 2 + 256;
        o->kept = xrealloc(o->kept, o->kept_cap * sizeof(*o->kept));
    }
    o->kept[o->kept_count] = (struct op_map_kept){
        tree_copy(&o->arena, map), r.time_ns,
        o->clocks[(uint64_t)r.process % OP_MAP_CLOCKS].rank, o->kept_count,
        line};
    o->kept_count++;
    return 0;
}

COMPARATOR(op_map_kept_compare, struct op_map_kept,
           ASC(time_ns) || ASC(rank) || ASC(number));

int
op_map_read(struct input *in, enum syntax syntax, struct record_file *file,
            record_sink *sink, void *arg, void (*adjust)(struct record *r),
            struct error *err)
{
    struct op_map_reader *o = xcalloc(1, sizeof(*o));
    struct parse_stream s;
    struct tree map;
    int status;

    o->in = in;
    o->file = file;
    o->sink = sink;
    o->arg = arg;
    o->adjust = adjust;
    o->scratch.file = file;
    o->last_index = -1;
    arena_init(&o->arena);
    arena_init(&o->keyless);
    parse_stream_init(&s, in, syntax);
    s.columns.verbatim = file->reading.idempotency_key;
    s.parse.exact_key = file->reading.version_order;
    while ((status = parse_stream_next(&s, &map, err)) > 0) {
        status = op_map_deliver(o, &map, s.line, file->reading.by_time, err);
        if (status < 0)
            break;
    }
    file->late = op_map_by_time(o);
    memset(file->unjudged.fields, 0, sizeof(file->unjudged.fields));
    if (o->kept_count > 0)
        qsort(o->kept, o->kept_count, sizeof(*o->kept), op_map_kept_compare);
    for (uint32_t i = 0; status == 0 && i < o->kept_count; i++)
        status =
            op_map_deliver(o, &o->kept[i].map, o->kept[i].line, false, err);
    parse_stream_release(&s);
    op_map_scratch_release(&o->scratch);
    arena_release(&o->arena);
    arena_release(&o->keyless);
    free(o->kept);
    free(o);
    return status;
}

int
records_read(struct input *in, enum syntax syntax,
             bool (*look)(const char *bytes, size_t len, bool *ret_timed),
             struct record_file *file, record_sink *sink, void *arg,
             struct error *err)
{
    bool timed = false;
    size_t len;
    char *bytes = input_window(in, &len);

    if (len == 0 && input_more(in, err) < 0)
        return -1;
    bytes = input_window(in, &len);
    look(bytes, len, &timed);
    return timed ? operations_read(in, syntax, file, sink, arg, err)
                 : op_map_read(in, syntax, file, sink, arg, NULL, err);
}
