/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The core as a history: the records of its calls, picked out of the file once
 * more.  All attempts of an operation belong to it, so an attempt is picked
 * when its invocation or its completion stands on a line of the core, or when
 * it has the operation id of one that does and the system remembers ids.
 *
 * A format may have several records on a line (JSON on one line); then records
 * are told apart by their place among the events, which is what ranks are.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/functions.h"
#include "analyzer/explain/explain.h"
#include "analyzer/models/registry.h"
#include "base/map.h"

struct picking {
    const struct calls *calls;
    const struct decision *decision;
    bool *wanted; /* per rank */
    uint32_t rank_count, rank;
    char **ids; /* operation ids of the core */
    uint32_t id_count;
    bool writing; /* the second pass */
    struct record_writer *writer;
    /* Whether the call under way is wanted; MAP_NONE: there is none. */
    struct map processes;
};

static bool
picking_knows(const struct picking *p, const char *id)
{
    for (uint32_t i = 0; id != NULL && i < p->id_count; i++)
        if (strcmp(p->ids[i], id) == 0)
            return true;
    return false;
}

/* A core is about one lock; its few values may not show that, so a key does. */
static int
picking_write(struct picking *p, const struct record *r, struct error *err)
{
    static const struct tree lock = {
        .kind = TREE_STRING, .count = 4, .text = "lock"};
    struct record keyed = *r;

    if (p->calls->bare_names && r->key == NULL)
        keyed.key = &lock;
    for (uint32_t i = 0;
         p->calls->versions != NULL && i < p->decision->core_count; i++)
        if (p->calls->complete[p->decision->core[i]] + 1 == p->rank)
            keyed.position = p->calls->position[p->decision->core[i]];
    return record_writer_add(p->writer, &keyed, err);
}

/* Without invocations the ranks are not those of the file. */
static int
picking_answer(struct picking *p, const struct record *r, struct error *err)
{
    for (uint32_t i = 0; p->writing && i < p->decision->core_count; i++)
        if (p->calls->line[p->decision->core[i]] == r->line)
            return record_writer_add(p->writer, r, err);
    return 0;
}

static int
picking_record(void *arg, const struct record *r, struct error *err)
{
    struct picking *p = arg;
    bool wanted = p->rank < p->rank_count && p->wanted[p->rank];
    uint32_t *process =
        map_put(&p->processes, (struct id128){0, (uint64_t)r->process});
    uint32_t before = *process;
    char text[ID128_TEXT_SIZE];
    const char *id = r->unremembered ? NULL : record_id(r, text);

    if (p->calls->answers_only)
        return picking_answer(p, r, err);
    /* The end of a drain in pieces completes nothing, and has no rank. */
    p->rank += r->type == RECORD_INVOKE || before != MAP_NONE;
    *process =
        r->type != RECORD_INVOKE ? MAP_NONE : wanted || picking_knows(p, id);
    if (!p->writing) {
        if (wanted && id != NULL && !picking_knows(p, id)) {
            p->ids = xrealloc(p->ids, (p->id_count + 1) * sizeof(*p->ids));
            p->ids[p->id_count++] = xstrdup(id);
        }
        return 0;
    }
    return *process == true || before == true ? picking_write(p, r, err) : 0;
}

static int
picking_pass(struct picking *p, const char *path, const char *from,
             struct error *err)
{
    const struct format_ops *format;
    struct record_file file = {.reading = p->calls->reading};

    file.reading.limit = NULL; /* the verdict has used the time */
    p->rank = 0;
    map_release(&p->processes);
    p->processes = (struct map){0};
    return format_read(path, from, &format, &file, picking_record, p, err);
}

static void
picking_release(struct picking *p)
{
    for (uint32_t i = 0; i < p->id_count; i++)
        free(p->ids[i]);
    free(p->ids);
    free(p->wanted);
    map_release(&p->processes);
}

static void
picking_want(struct picking *p, uint32_t call)
{
    p->wanted[p->calls->invoke[call]] = true;
    if (p->calls->complete[call] != CALL_OPEN)
        p->wanted[p->calls->complete[call]] = true;
}

/* A final read of a counter is wrong only beside all additions. */
static void
picking_want_additions(struct picking *p, const struct problem *part)
{
    for (uint32_t i = 0; i < part->count; i++)
        if (p->calls->function[problem_call(part, i)] == PN_COUNTER_ADD)
            picking_want(p, problem_call(part, i));
}

int
explain_core_history(const struct calls *c, const struct check_result *r,
                     const char *path, const char *from, FILE *out,
                     const char *format, struct error *err)
{
    const struct decision *d = &r->decision;
    struct picking p = {.calls = c, .decision = d, .rank_count = c->rank_count};
    /* A few calls do not tell their model, nor what the state began with.  But
     * transactions of a cycle read values whose writers are left out. */
    struct record_file about = {
        .model = c->model->name,
        .reading.idempotency_key = c->reading.idempotency_key,
        .from_empty = c->initial >= VALUE_ABSENT &&
                      (c->model->step != NULL || d->core_count == 1)};
    int status;

    if (r->verdict != VERDICT_INVALID || d->core_count == 0)
        return error_set(err, ERROR_CONFIG,
                         "there is no core: the verdict is not invalid");
    p.wanted = xcalloc((size_t)c->rank_count + 1, sizeof(*p.wanted));
    for (uint32_t i = 0; i < d->core_count; i++)
        picking_want(&p, d->core[i]);
    if (c->model == &model_pn_counter)
        picking_want_additions(&p, &r->problem);
    if (c->model == &model_bank && c->initial != VALUE_ABSENT)
        value_print(c, c->initial, about.run.total, sizeof(about.run.total));
    status = picking_pass(&p, path, from, err);
    p.writing = true;
    if (status == 0) {
        p.writer = record_writer_new(out, format, err);
        if (p.writer != NULL)
            record_writer_describe(p.writer, &about);
        status = p.writer == NULL ? -1 : picking_pass(&p, path, from, err);
    }
    if (p.writer != NULL) {
        struct error unheard;

        if (record_writer_close(p.writer, status < 0 ? &unheard : err) < 0)
            status = -1;
    }
    picking_release(&p);
    return status;
}
