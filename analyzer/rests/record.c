/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sorts events into episodes, stages and reads. Calls with a prefix that no
 * note has announced are background load, and are passed over.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/rests/progress.h"
#include "base/json-get.h"
#include "base/log-template.h"
#include "base/program/any-json.h"

/* No rest reaches further back, so older calls matter only with a difference.
 */
constexpr size_t RESTS_RECENT_EPISODES = 128;
constexpr size_t RESTS_ERRORS_MAX = 16; /* of one operation */

const char *const rest_stage_names[] = {[STAGE_BEFORE] = "before",
                                        [STAGE_CONTROL] = "control",
                                        [STAGE_AFTER] = "after",
                                        [STAGE_RESENT] = "resent"};

struct rests *
rests_new()
{
    struct rests *r = xcalloc(1, sizeof(*r));

    r->progress = xcalloc(1, sizeof(*r->progress));
    r->progress->stage = STAGE_NONE;
    return r;
}

char *
rest_read_name(const char *prefix, int64_t n)
{
    return xasprintf("%s %lld", prefix, (long long)n);
}

void
rest_difference_free(struct rest_difference *d)
{
    for (unsigned i = 0; i < 2; i++) {
        json_decref(d->answers[i].response);
        json_decref(d->values[i]);
    }
    json_decref(d->read);
    free(d->disturbance);
    free(d);
}

static void
rests_drop_calls(struct rest_episode *e)
{
    FOR_EACH (c, e->calls) {
        json_decref(c->call);
        json_decref(c->answer.response);
        free(c);
    }
    list_release(&e->calls.list);
}

static void
rests_drop_reads(struct rest_progress *p)
{
    FOR_EACH (read, p->reads) {
        for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
            json_decref(read->nodes[i].earlier.response);
            json_decref(read->nodes[i].previous.response);
            json_decref(read->nodes[i].last.response);
        }
        json_decref(read->call);
        strings_release(&read->moved);
    }
    dict_release(&p->reads.dict);
    p->open.read = nullptr;
}

void
rests_free(struct rests *r)
{
    if (r == nullptr)
        return;
    rests_drop_reads(r->progress);
    free(r->progress->disturbance);
    free(r->progress);
    FOR_EACH (e, r->episodes) {
        rests_drop_calls(e);
        FOR_EACH (d, e->differences)
            rest_difference_free(d);
        list_release(&e->differences.list);
        list_release(&e->replays.list);
        for (unsigned i = 0; i < STAGE_NONE; i++)
            free(e->scripts[i]);
    }
    FOR_EACH (op, r->operations) {
        counts_release(&op->errors);
        json_decref(op->first.response);
        json_decref(op->latest);
        for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
            json_decref(op->served[i]);
    }
    FOR_EACH (c, r->comparisons)
        free(c);
    list_release(&r->comparisons.list);
    dict_release(&r->episodes.dict);
    dict_release(&r->fields.dict);
    dict_release(&r->operations.dict);
    json_decref(r->api);
    free(r);
}

/* ---- notes ---- */

static enum rest_stage
rests_find_stage(const char *name)
{
    enum rest_stage stage = STAGE_BEFORE;

    while (stage < STAGE_NONE && !string_is(name, rest_stage_names[stage]))
        stage++;
    return stage;
}

static void
rests_begin_episode(struct rests *r, const struct event *e)
{
    const char *prefix = fields_text(&e->fields, "prefix");
    struct rest_episode *origin =
        DICT_GET(r->episodes, fields_text(&e->fields, "replays"));
    struct rest_episode *episode, *old;

    r->progress->stage = STAGE_NONE;
    r->progress->open.call = nullptr;
    rests_drop_reads(r->progress);
    if (prefix[0] == '\0' || DICT_GET(r->episodes, prefix) != nullptr)
        return;
    episode = DICT_PUT(r->episodes, prefix);
    episode->origin = origin;
    episode->partial = fields_flag(&e->fields, "partial");
    episode->seed = fields_number(&e->fields, "seed");
    episode->first_event = (uint32_t)e->index;
    episode->began_ns = episode->ended_ns = e->time_ns;
    if (origin != nullptr)
        LIST_ADD(origin->replays, episode);
    if (r->episodes.count <= RESTS_RECENT_EPISODES)
        return;
    old = r->episodes.items[r->episodes.count - RESTS_RECENT_EPISODES - 1];
    if (old->differences.count == 0)
        rests_drop_calls(old);
}

static void
rests_begin_stage(struct rests *r, const struct event *e)
{
    const struct value *shards = fields_get(&e->fields, "shards");
    const struct rest_answer none = {};
    struct rest_progress *p = r->progress;

    p->stages++;
    p->stage = rests_find_stage(fields_text(&e->fields, "name"));
    string_set(&p->disturbance, fields_text(&e->fields, "disturbance"));
    p->unrepeatable = fields_flag(&e->fields, "unrepeatable");
    for (size_t i = 0; shards != nullptr && shards->type == VALUE_LIST &&
                       i < shards->list.count && i < NODE_COUNT_MAX;
         i++)
        p->shards[i] = shards->list.items[i].type == VALUE_INT
                           ? shards->list.items[i].integer
                           : 0;
    if (p->stage == STAGE_BEFORE)
        rests_drop_reads(p);
    FOR_EACH (op, r->operations)
        op->serving = 0;
    FOR_EACH (read, p->reads)
        for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
            const struct rest_answer *last = &read->nodes[i].last;

            /* A node that missed a stage has an answer that is too old. */
            rest_answer_set(&read->nodes[i].earlier,
                            last->broken ? &none : last);
            rest_answer_set(&read->nodes[i].previous, &none);
            rest_answer_set(&read->nodes[i].last, &none);
        }
}

bool
rests_is_note(const struct event *e)
{
    return e->kind == EVENT_NOTE &&
           strncmp(e->function, RESTS_NOTE_API, strlen(RESTS_NOTE_API)) == 0;
}

static void
rests_add_note(struct rests *r, const struct event *e)
{
    if (string_is(e->function, RESTS_NOTE_EPISODE)) {
        rests_begin_episode(r, e);
    } else if (string_is(e->function, RESTS_NOTE_STAGE)) {
        rests_begin_stage(r, e);
    } else if (string_is(e->function, RESTS_NOTE_STAGE_END)) {
        if (r->progress->stage != STAGE_NONE)
            rests_compare(r, fields_flag(&e->fields, "waited"));
        r->progress->stage = STAGE_NONE;
    } else if (string_is(e->function, RESTS_NOTE_SCRIPT)) {
        struct rest_episode *episode =
            DICT_GET(r->episodes, fields_text(&e->fields, "prefix"));
        enum rest_stage stage =
            rests_find_stage(fields_text(&e->fields, "name"));

        if (episode != nullptr && stage != STAGE_NONE)
            string_set(&episode->scripts[stage],
                       fields_text(&e->fields, "file"));
    } else if (string_is(e->function, RESTS_NOTE_API)) {
        json_decref(r->api);
        r->api = any_json_from_fields(&e->fields);
    }
}

/* ---- calls ---- */

/* A further attempt of a call replaces the one that was refused. */
static void
rests_keep_call(struct rest_episode *episode, const struct event *e)
{
    size_t count = episode->calls.count;
    struct rest_call *c =
        count == 0 ? nullptr : episode->calls.items[count - 1];

    if (c == nullptr ||
        json_get_int(c->call, "n") != fields_number(&e->fields, "n"))
        c = LIST_NEW(episode->calls);
    json_decref(c->call);
    c->call = any_json_from_fields(&e->fields);
    c->event = (uint32_t)e->index;
}

static void
rests_add_invocation(struct rests *r, const struct event *e)
{
    struct rest_progress *p = r->progress;
    struct rest_episode *episode =
        DICT_GET(r->episodes, fields_text(&e->fields, "prefix"));
    int64_t n = fields_number(&e->fields, "n");
    CLEANUP_FREE char *name = nullptr;

    if (episode == nullptr)
        return;
    p->open = (struct rest_attempt){.process = e->process, .episode = episode};
    p->open.operation =
        DICT_PUT(r->operations, fields_text(&e->fields, "name"));
    p->open.mutation = fields_flag(&e->fields, "mutation");
    p->open.operation->sent++;
    if (n >= 0 && !episode->rested)
        rests_keep_call(episode, e);
    if (n >= 0 && (!episode->rested || fields_flag(&e->fields, "keyed")))
        FOR_EACH (c, episode->calls)
            if (json_get_int(c->call, "n") == n)
                p->open.call = c;
    if (n >= 0 || p->open.mutation || p->stage == STAGE_NONE)
        return;
    name = rest_read_name(episode->name, n);
    p->open.read = DICT_PUT(p->reads, name);
    if (p->open.read->call != nullptr)
        return;
    p->open.read->call = any_json_from_fields(&e->fields);
    p->open.read->episode = episode;
    p->open.read->operation = p->open.operation;
}

static void
rests_count_error(struct rest_operation *op, const char *error)
{
    char masked[LOG_TEMPLATE_MAX];
    const char *detail = error + strcspn(error, ":");
    CLEANUP_FREE char *text = xasprintf(
        "%.*s%s%s", (int)(detail - error), error, *detail == ':' ? ": " : "",
        *detail == ':' ? log_template(detail + 1, strlen(detail + 1), masked)
                       : "");

    if (op->errors.count < RESTS_ERRORS_MAX ||
        counts_get(&op->errors, text) > 0)
        counts_add(&op->errors, text, 1);
}

bool
rests_is_broken(const char *error, const struct fields *result)
{
    int64_t status = fields_number(result, "status");

    /* The small ones are gRPC's UNKNOWN, INTERNAL and DATA_LOSS. */
    return string_is(error ?: "", "reset") || status == 500 || status == 2 ||
           status == 13 || status == 15;
}

/* A backup may reject the read of an absent object itself, and fail all others.
 * So between replicas only a success shows that a node serves the operation. */
static void
rests_note_service(const struct rests *r, const struct rest_read *read,
                   const struct rest_answer *answer)
{
    struct rest_operation *op = read->operation;
    bool succeeded = json_object_get(answer->response, "error") == nullptr;

    if (succeeded || (!answer->broken && r->progress->stage != STAGE_BEFORE))
        op->serving |= 1u << answer->node;
    if (succeeded) {
        json_decref(op->served[answer->node]);
        op->served[answer->node] = json_incref(read->call);
    }
}

static void
rests_add_answer(struct rests *r, const struct rest_attempt *open,
                 const struct event *e)
{
    unsigned long number = e->node != nullptr && e->node[0] == 'n'
                               ? strtoul(e->node + 1, 0, 10)
                               : 0;
    json_auto_t *response = any_json_from_fields(&e->fields);
    unsigned node = (unsigned)number - 1;
    const struct rest_answer answer = {response, (uint32_t)e->index, node,
                                       e->time_ns, e->kind != EVENT_OK};
    struct rest_read *read = open->read;

    if (number == 0 || number > NODE_COUNT_MAX)
        return;
    if (answer.broken)
        json_object_set_new(response, "error", json_string(e->error ?: ""));
    if (read != nullptr) {
        rests_note_service(r, read, &answer);
        rest_answer_set(&read->nodes[node].previous, &read->nodes[node].last);
        rest_answer_set(&read->nodes[node].last, &answer);
    } else if (open->episode->rested) {
        rests_compare_retry(r, open, &answer);
    } else {
        rest_answer_set(&open->call->answer, &answer);
    }
}

static void
rests_add_completion(struct rests *r, const struct event *e)
{
    const struct rest_attempt open = r->progress->open;
    const char *error = e->kind == EVENT_OK ? nullptr : e->error ?: "unknown";

    if (open.episode == nullptr || open.process != e->process)
        return;
    r->progress->open.episode = nullptr;
    if (error == nullptr && fields_get(&e->fields, "error") != nullptr)
        error = fields_text(&e->fields, "error");
    if (error != nullptr)
        rests_count_error(open.operation, error);
    else
        open.operation->succeeded++;
    open.episode->resent |=
        open.mutation && open.episode->rested && e->kind == EVENT_OK;
    open.episode->resent_early |=
        r->progress->stage == STAGE_BEFORE && open.episode->resent;
    if (open.call != nullptr && !open.episode->rested)
        open.call->settled =
            e->kind == EVENT_OK || rests_is_broken(nullptr, &e->fields);
    if (open.mutation && !open.episode->rested) {
        open.episode->accepted += error == nullptr;
        open.episode->ended_ns = e->time_ns;
    }
    if (open.read != nullptr
            ? e->kind == EVENT_OK || rests_is_broken(error, &e->fields)
            : open.call != nullptr && error == nullptr)
        rests_add_answer(r, &open, e);
}

void
rests_add(struct rests *r, const struct event *e)
{
    if (e->kind == EVENT_NOTE)
        rests_add_note(r, e);
    else if (e->kind == EVENT_INVOKE)
        rests_add_invocation(r, e);
    else if (e->kind != EVENT_FAULT)
        rests_add_completion(r, e);
}
