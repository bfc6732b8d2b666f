/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the file triggers that repeat a crash. The last one holds the crash's
 * own operation when it is done. That may be one of thousands, such as a write
 * to a log. So the rarest operation shortly before it serves as a landmark, and
 * the crash counts from there. If even the landmark is routine, time selects.
 *
 * A daemon that is held cannot acknowledge. So if a loss followed a response,
 * the next operation is held instead, before it changes the disk.
 */
#include "config.h"

#include <string.h>

#include "base/text/quantity.h"
#include "devices/datafs/tree.h"
#include "harness/suites/crash-states/disk-files.h"
#include "harness/suites/saved-state/saved-internal.h"

/* Higher counts differ between runs. */
#define AIM_NTH_MAX CRASH_OPERATIONS_MAX
/* A landmark adds a link that may miss, so it must be that much rarer. */
#define AIM_RARER 2

/* The arrays follow the crash's operations. */
struct aim {
    const struct crash *crash;
    bool same_file;
    char globs[CRASH_OPERATIONS_MAX][FILE_PATTERN_MAX];
    int64_t frequencies[CRASH_OPERATIONS_MAX]; /* of each class in the log */
    /* Its number in its class since the trigger listens; 0: it came earlier. */
    int64_t ordinals[CRASH_OPERATIONS_MAX];
};

bool
saved_share_file(const struct crash *a, const struct crash *b)
{
    const struct crash_operation *x = saved_last_operation(a);
    const struct crash_operation *y = saved_last_operation(b);

    return x != NULL && y != NULL && strcmp(x->path, y->path) == 0;
}

/* Whether 'op' has the class of operation 'index'. */
static bool
aim_matches(const struct aim *a, unsigned index,
            const struct crash_operation *op)
{
    const struct crash_operation *own = &a->crash->operations[index];

    if (op->operation != own->operation)
        return false;
    return a->same_file ? strcmp(op->path, own->path) == 0
                        : file_matches(a->globs[index], op->path) ||
                              file_matches(a->globs[index], op->to);
}

static bool
aim_can_tear(const struct crash_operation *op)
{
    return op->operation == FILE_WRITE &&
           tree_spans_sectors(op->offset, op->length);
}

/* Whether the crash tore that write. One within a sector cannot replace it. */
static bool
aim_is_torn(const struct aim *a, unsigned index)
{
    const struct crash *c = a->crash;

    return (c->policy == CUT_TORN_TAIL || c->policy == CUT_TEAR) &&
           index == c->operation_count - 1 &&
           aim_can_tear(&c->operations[index]);
}

/* Whether the trigger for operation 'index' fires at 'op'. */
static bool
aim_fires(const struct aim *a, unsigned index, const struct crash_operation *op)
{
    return aim_matches(a, index, op) &&
           (!aim_is_torn(a, index) || aim_can_tear(op));
}

/* Counts the operations from 'from_ns' up to the crash. */
static int
aim_count(struct aim *a, int64_t from_ns, struct error *err)
{
    CLEANUP(disk_files_close_p)
    struct disk_files *in = disk_files_open(a->crash->log, err);
    const struct crash_operation *ops = a->crash->operations;
    unsigned count = a->crash->operation_count;
    const struct disk_call *call;

    if (in == NULL)
        return -1;
    for (unsigned i = 0; i < count; i++)
        file_mask(ops[i].path, a->globs[i]);
    while ((call = disk_files_next(in, a->crash->at_ns)) != NULL)
        for (unsigned i = 0; i < count; i++) {
            if (!aim_matches(a, i, &call->is))
                continue;
            a->frequencies[i]++;
            a->ordinals[i] += aim_fires(a, i, &call->is) &&
                              call->is.time_ns >= from_ns &&
                              call->is.time_ns <= ops[i].time_ns;
        }
    return 0;
}

static unsigned
aim_choose_landmark(const struct aim *a, unsigned last)
{
    unsigned best = last;

    for (unsigned i = last; !a->same_file && i-- > 0 && a->ordinals[i] > 0;)
        if (a->frequencies[i] * AIM_RARER < a->frequencies[best])
            best = i;
    return best;
}

static json_t *
aim_link(const struct aim *a, unsigned index, int64_t nth)
{
    return json_pack(
        "{s:s, s:s, s:s, s:s, s:o*, s:o*, s:o*}", "file", a->globs[index],
        "operation",
        file_operation_names[a->crash->operations[index].operation], "when",
        "after", "node", "event", "same_file",
        a->same_file ? json_true() : NULL, "multi_sector",
        aim_is_torn(a, index) ? json_true() : NULL, "nth",
        nth > 1 && nth <= AIM_NTH_MAX ? json_integer(nth) : NULL);
}

/* Whether the failure may need a response that came between the first crash's
 * last operation and that crash. */
static bool
aim_needs_response(const struct saved *s)
{
    const struct crash *c = &s->story.crashes[0];
    struct error ignored = {0};
    struct history_reader *in;
    bool found = false;
    struct event e;

    if (s->failure.outcome.result != CRASH_VIOLATION ||
        c->operation_count == 0 || c->at_ns < s->recording->first_ns)
        return false;
    in = history_reader_open(s->recording->bundle, &ignored);
    while (in != NULL && !found && history_next(in, &e, &ignored) == 1)
        found = e.kind == EVENT_OK && e.time_ns <= c->at_ns &&
                e.time_ns > saved_last_operation(c)->time_ns;
    history_reader_free(in);
    return found;
}

/* Moves the crash to just before the next operation. If the boot or the load
 * ended first, that is the one that followed the last time. If none ever did,
 * the crash keeps its delay. */
static int
aim_pass_response(const struct aim *a, int64_t load_end_ns, json_t *links,
                  struct error *err)
{
    const struct crash *c = a->crash;
    CLEANUP(disk_files_close_p)
    struct disk_files *in = disk_files_open(c->log, err);
    long long delay_ms =
        (c->at_ns - saved_last_operation(c)->time_ns) / NS_PER_MS + 1;
    const struct disk_call *call;
    const char *operation = NULL;
    char glob[FILE_PATTERN_MAX];
    bool follows = false;

    if (in == NULL)
        return -1;
    while ((call = disk_files_next(in, load_end_ns)) != NULL) {
        if (follows && !call->first) {
            operation = file_operation_names[call->is.operation];
            file_mask(call->is.path, glob);
        }
        if (call->is.time_ns > c->at_ns)
            break;
        follows = aim_matches(a, c->operation_count - 1, &call->is);
    }
    if (operation == NULL)
        json_object_set_new(json_array_get(links, json_array_size(links) - 1),
                            "after", quantity_of_ns(delay_ms * NS_PER_MS));
    else
        json_array_append_new(
            links, json_pack("{s:s, s:s, s:s, s:s}", "file", glob, "operation",
                             operation, "when", "before", "node", "event"));
    return 0;
}

int
saved_aim_crash(const struct saved *s, unsigned index, int64_t from_ns,
                struct saved_aim *ret, struct error *err)
{
    const struct crash *c = &s->story.crashes[index];
    bool responded = aim_needs_response(s);
    struct aim a = {.crash = c,
                    .same_file =
                        index > 0 && !responded && saved_share_file(c - 1, c)};
    unsigned last = c->operation_count - 1, landmark, nth = 0;

    if (c->operation_count == 0)
        return error_set(err, ERROR_CONFIG,
                         "no file operation precedes the crash");
    if (aim_count(&a, from_ns, err) < 0)
        return -1;
    landmark = aim_choose_landmark(&a, last);
    *ret = (struct saved_aim){
        .links =
            json_pack("[o]", aim_link(&a, landmark, a.ordinals[landmark]))};
    if (a.ordinals[landmark] > AIM_NTH_MAX)
        ret->delay_ns = c->operations[landmark].time_ns - from_ns;
    for (unsigned i = landmark + 1; i <= last; i++)
        nth += aim_fires(&a, last, &c->operations[i]);
    if (landmark < last)
        json_array_append_new(ret->links, aim_link(&a, last, nth));
    if (index == 0 && responded &&
        aim_pass_response(&a, s->recording->last_ns, ret->links, err) < 0) {
        json_decref(ret->links);
        return -1;
    }
    return 0;
}
