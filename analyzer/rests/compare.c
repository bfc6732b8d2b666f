/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the differences of one stage. A field counts only if each node gave the
 * same value there twice, so clocks and counters of reads drop out here.
 */
#include "config.h"

#include <ctype.h>
#include <fnmatch.h>
#include <sys/param.h>

#include "analyzer/rests/diff.h"
#include "analyzer/rests/progress.h"
#include "base/json-get.h"

/* Of one field and stage. Each may cost the driver a replay. */
constexpr unsigned COMPARE_KEPT_MAX = 48;
constexpr size_t COMPARE_FIELDS_MAX = 100'000;
constexpr size_t COMPARE_WORD_MAX = 64;
/* Smaller values, such as the name of a leader, do return by chance. */
constexpr size_t COMPARE_UNIQUE_BYTES = 16;
constexpr double COMPARE_UNIQUE_NUMBER = 1e9;

#define COMPARE_UNDER_WAY                                                      \
    "building creating indexing inprogress pending processing provisioning "   \
    "queued running starting"
#define COMPARE_FINISHED                                                       \
    "available complete completed done failed finished ready succeeded "       \
    "success"

/* A field in which two answers to a read differ. */
struct sighting {
    const char *name; /* the field's path */
    struct rest_field *field;
    const struct rest_answer *answers[2];
    json_t *values[2];
    bool scalar;
    bool once;           /* a node has answered only once */
    const char *ignored; /* why, or NULL */
};

struct sightings {
    DICT_OF(struct sighting);
    uint32_t compared; /* the nodes of all pairs */
    bool has_data;     /* a compared answer is no rejection */
};

static void
sightings_release(struct sightings *all)
{
    FOR_EACH (s, *all) {
        json_decref(s->values[0]);
        json_decref(s->values[1]);
    }
    dict_release(&all->dict);
}

/* Returns NULL beyond the limit. */
static struct rest_field *
compare_field(struct rests *r, struct rest_operation *op, const char *path)
{
    CLEANUP_FREE char *name = xasprintf("%s %s", op->name, path);
    struct rest_field *f = DICT_PUT_UP_TO(r->fields, name, COMPARE_FIELDS_MAX);

    if (f != nullptr)
        f->operation = op;
    return f;
}

/* Only '*' is special. */
static bool
compare_matches(const char *pattern, const char *text)
{
    CLEANUP(buf_release) struct buf escaped = {.max = VALUE_STRING_MAX};

    for (const char *c = pattern; *c != '\0'; c++) {
        if (strchr("[?\\", *c) != nullptr)
            buf_puts(&escaped, "\\");
        buf_append(&escaped, c, 1);
    }
    return fnmatch(buf_text(&escaped), text, 0) == 0;
}

/* A declared field covers those inside it. */
static bool
compare_is_declared(const struct rests *r, const struct rest_field *f)
{
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(r->api, "volatile"), i, item) {
        CLEANUP_FREE char *operation = xstrdup(json_string_value(item) ?: "");
        char *path = strrchr(operation, ' ');
        CLEANUP_FREE char *inner = xasprintf("%s.*", path ? path + 1 : "");

        if (path == nullptr)
            continue;
        *path++ = '\0';
        if (compare_matches(operation, f->operation->name) &&
            (strcmp(path, DIFF_BODY) == 0 ||
             compare_matches(path, rest_field_path(f)) ||
             compare_matches(inner, rest_field_path(f))))
            return true;
    }
    return false;
}

bool
rest_field_is_local(const struct rest_field *f, bool scalar)
{
    return scalar ? !f->agreed : f->differed >= f->operation->compared;
}

static bool
compare_moves(const struct rest_read *read, unsigned node, const char *path)
{
    const json_t *previous = read->nodes[node].previous.response;
    CLEANUP(diff_release)
    struct diff d = diff_responses(previous, read->nodes[node].last.response);

    return previous != nullptr && diff_touches(&d, path);
}

static bool
compare_is_same_read(const struct rest_difference *d,
                     const struct rest_read *read)
{
    return d->field->operation == read->operation &&
           json_get_int(d->read, "n") == json_get_int(read->call, "n");
}

/* Returns whether the text's letters, in lower case, are one of the words. */
static bool
compare_is_among(const char *text, size_t len, const char *words)
{
    CLEANUP_FREE char *list = xasprintf(" %s ", words);
    char word[COMPARE_WORD_MAX + 3] = " ", *end = word + 1;

    for (size_t i = 0; i < len && len <= COMPARE_WORD_MAX; i++)
        if (isalpha((unsigned char)text[i]))
            *end++ = (char)tolower((unsigned char)text[i]);
    *end = ' ';
    return end > word + 1 && strstr(list, word) != nullptr;
}

/* A restart may finish a job that would outlast any control. */
static bool
compare_has_finished(const struct sighting *s)
{
    return compare_is_among(json_string_value(s->values[0]),
                            json_string_length(s->values[0]),
                            COMPARE_UNDER_WAY) &&
           compare_is_among(json_string_value(s->values[1]),
                            json_string_length(s->values[1]), COMPARE_FINISHED);
}

static const char *
compare_explain(const struct rests *r, const struct rest_read *read,
                const struct sighting *s)
{
    bool replicas = r->progress->stage == STAGE_BEFORE;

    if (compare_is_declared(r, s->field))
        return IGNORED_DECLARED;
    FOR_EACH (path, read->moved)
        if (diff_affects(path, s->name))
            return IGNORED_MOVES;
    FOR_EACH (d, read->episode->differences)
        if (!replicas && d->stage == STAGE_BEFORE && d->field == s->field &&
            compare_is_same_read(d, read))
            return IGNORED_DIVERGED;
    if (compare_moves(read, s->answers[1]->node, s->name) ||
        (replicas && compare_moves(read, s->answers[0]->node, s->name)))
        return IGNORED_MOVES;
    if (!replicas && compare_has_finished(s))
        return IGNORED_FINISHED;
    if (replicas && s->scalar && !s->field->agreed &&
        s->field->differed >= RESTS_LOCAL_MIN)
        return IGNORED_LOCAL;
    return nullptr;
}

static void
compare_pair(struct rests *r, const struct rest_read *read,
             const struct rest_answer *a, const struct rest_answer *b,
             struct sightings *all)
{
    CLEANUP(diff_release)
    struct diff d = diff_responses(a->response, b->response);

    all->compared |= 1u << a->node | 1u << b->node;
    all->has_data |= json_object_get(a->response, "error") == nullptr;
    FOR_EACH (path, d.reordered) {
        struct rest_field *f = compare_field(r, read->operation, path);

        if (f != nullptr)
            f->ignored = f->ignored ?: IGNORED_ORDER;
    }
    FOR_EACH (place, d) {
        struct rest_field *f = compare_field(r, read->operation, place->name);
        struct sighting *s;

        if (f == nullptr || DICT_GET(*all, place->name) != nullptr)
            continue;
        s = DICT_PUT(*all, place->name);
        *s = (struct sighting){
            .name = s->name,
            .field = f,
            .answers = {a, b},
            .values = {json_incref(place->values[0]),
                       json_incref(place->values[1])},
            .scalar = place->scalar,
            .once = read->nodes[b->node].previous.response == nullptr ||
                    (r->progress->stage == STAGE_BEFORE &&
                     read->nodes[a->node].previous.response == nullptr)};
        s->ignored = compare_explain(r, read, s);
    }
}

/* An internal error counts only from a node that serves that operation. */
static bool
compare_has_answer(const struct rest_read *read, unsigned node)
{
    return read->nodes[node].last.response != nullptr &&
           (!read->nodes[node].last.broken ||
            (read->operation->serving >> node & 1) != 0);
}

/* Returns the answer that the node's last one must equal, or NULL. After a
 * failover, that may be the answer of the former primary. */
static const struct rest_answer *
compare_find_reference(const struct rest_progress *p,
                       const struct rest_read *read, unsigned node)
{
    bool replicas = p->stage == STAGE_BEFORE;

    if (read->nodes[node].earlier.response != nullptr)
        return &read->nodes[node].earlier;
    for (unsigned i = 0; i < (replicas ? node : NODE_COUNT_MAX); i++) {
        const struct rest_answer *a =
            replicas ? &read->nodes[i].last : &read->nodes[i].earlier;

        if ((replicas ? compare_has_answer(read, i) : a->response != nullptr) &&
            p->shards[i] == p->shards[node])
            return a;
    }
    return nullptr;
}

static struct sightings
compare_read(struct rests *r, const struct rest_read *read)
{
    struct sightings all = {};

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        const struct rest_answer *reference =
            compare_has_answer(read, i)
                ? compare_find_reference(r->progress, read, i)
                : nullptr;

        if (reference != nullptr)
            compare_pair(r, read, reference, &read->nodes[i].last, &all);
    }
    return all;
}

enum rest_need
rests_look(struct rests *r, const json_t *call,
           bool (*matters)(void *ctx, const struct rest_field *f), void *ctx)
{
    CLEANUP_FREE char *name =
        rest_read_name(json_get_text(call, "prefix"), json_get_int(call, "n"));
    const struct rest_read *read = DICT_GET(r->progress->reads, name);
    CLEANUP(sightings_release) struct sightings all = {};
    enum rest_need need = READ_IS_DONE;

    if (read != nullptr)
        all = compare_read(r, read);
    FOR_EACH (s, all) {
        if (s->ignored == nullptr && s->once)
            return READ_DIFFERS_ONCE;
        if (s->ignored == nullptr && matters(ctx, s->field))
            need = READ_DIFFERS;
    }
    return need;
}

/* ---- what is kept ---- */

static bool
compare_contains(const json_t *outer, const json_t *value)
{
    const char *key;
    json_t *item;
    size_t i;

    json_array_foreach (outer, i, item)
        if (compare_contains(item, value))
            return true;
    json_object_foreach ((json_t *)outer, key, item)
        if (compare_contains(item, value))
            return true;
    return json_equal(outer, value);
}

/* Returns whether the value has gone back to one that an earlier call of the
 * episode got. No replay repeats a token or a time, and none of them returns by
 * chance. */
static bool
compare_is_undone(const struct rest_episode *e, json_t *const values[static 2])
{
    bool older = false;

    if (json_string_length(values[1]) < COMPARE_UNIQUE_BYTES &&
        json_number_value(values[1]) < COMPARE_UNIQUE_NUMBER)
        return false;
    FOR_EACH (c, e->calls) {
        if (compare_contains(c->answer.response, values[0]))
            return older;
        older |= compare_contains(c->answer.response, values[1]);
    }
    return older;
}

static void
compare_keep(struct rests *r, enum rest_stage stage,
             const struct rest_read *read, const struct sighting *s,
             bool waited)
{
    const struct rest_progress *p = r->progress;
    struct rest_episode *e = read->episode;
    struct rest_difference *d = nullptr;

    FOR_EACH (old, e->differences)
        if (old->field == s->field && old->stage == stage &&
            compare_is_same_read(old, read))
            d = old;
    if (d == nullptr) {
        if (e->origin == nullptr && s->field->kept[stage] >= COMPARE_KEPT_MAX)
            return;
        s->field->kept[stage] += e->origin == nullptr;
        d = LIST_NEW(e->differences);
        *d = (struct rest_difference){.episode = e,
                                      .field = s->field,
                                      .stage = stage,
                                      .read = json_incref(read->call),
                                      .unrepeatable = p->unrepeatable};
        if (stage != STAGE_BEFORE)
            d->disturbance = xstrdup(p->disturbance ?: "");
    }
    for (unsigned i = 0; i < 2; i++) {
        rest_answer_set(&d->answers[i], s->answers[i]);
        json_decref(d->values[i]);
        d->values[i] = json_incref(s->values[i]);
    }
    d->scalar =
        s->scalar && (stage != STAGE_AFTER || !compare_is_undone(e, d->values));
    d->waited = waited;
}

/* Replicas that agree again were only behind. */
static void
compare_drop_converged(const struct rest_read *read,
                       const struct sightings *all)
{
    struct rest_episode *e = read->episode;

    for (size_t i = e->differences.count; i-- > 0;) {
        struct rest_difference *d = e->differences.items[i];
        const struct sighting *s = DICT_GET(*all, rest_field_path(d->field));

        if (d->stage != STAGE_BEFORE || !compare_is_same_read(d, read) ||
            (all->compared >> d->answers[0].node &
             all->compared >> d->answers[1].node & 1) == 0 ||
            (s != nullptr && s->ignored == nullptr))
            continue;
        d->field->kept[STAGE_BEFORE] -= e->origin == nullptr;
        rest_difference_free(list_remove(&e->differences.list, i));
    }
}

struct agreement {
    struct rests *rests;
    const struct rest_read *read;
    const struct sightings *sightings;
};

static void
compare_note_agreed(void *ctx, const char *path)
{
    const struct agreement *a = ctx;
    struct rest_field *f = compare_field(a->rests, a->read->operation, path);

    FOR_EACH (s, *a->sightings)
        if (diff_affects(s->name, path))
            return;
    if (f != nullptr)
        f->agreed = true;
}

/* Two backups agree on their role, so only a comparison of all nodes that
 * answer shows that a field is not local. */
static void
compare_count_agreement(struct rests *r, const struct rest_read *read,
                        const struct sightings *all)
{
    struct rest_progress *p = r->progress;

    p->answering |= all->compared;
    if (all->compared != p->answering)
        return;
    read->operation->compared++;
    FOR_EACH (s, *all)
        s->field->differed++;
    diff_visit_scalars(read->nodes[__builtin_ctz(all->compared)].last.response,
                       compare_note_agreed, &(struct agreement){r, read, all});
}

/* ---- replays ---- */

/* Returns the response as the replay would give it. */
static json_t *
compare_rename(const json_t *response, const char *from, const char *to)
{
    CLEANUP_FREE char *text = json_dumps(response, JSON_COMPACT);
    size_t len = strlen(from);

    for (char *at = text; at != nullptr && strlen(to) == len &&
                          (at = strstr(at, from)) != nullptr;
         at += len)
        memcpy(at, to, len);
    return json_loads(text ?: "", JSON_ALLOW_NUL, nullptr);
}

/* Returns whether some node of the replay has that side's value. */
static bool
compare_reproduces(const struct rest_read *read,
                   const struct rest_difference *d, unsigned side)
{
    json_auto_t *wanted = compare_rename(d->answers[side].response,
                                         d->episode->name, read->episode->name);

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        const json_t *got = read->nodes[i].last.response;
        CLEANUP(diff_release) struct diff diff = diff_responses(wanted, got);

        if (got != nullptr && !diff_touches(&diff, rest_field_path(d->field)))
            return true;
    }
    return false;
}

static int64_t
compare_answered_ns(const struct rest_read *read)
{
    int64_t last_ns = 0;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        last_ns = MAX(last_ns, read->nodes[i].last.time_ns);
    return last_ns;
}

/* Tells the differences of the original episode what its replay has shown. */
static void
compare_with_origin(const struct rests *r, const struct rest_read *read)
{
    const struct rest_episode *e = read->episode;

    if (e->origin == nullptr || e->partial || compare_answered_ns(read) == 0)
        return;
    FOR_EACH (d, e->origin->differences) {
        if (!compare_is_same_read(d, read))
            continue;
        if (r->progress->stage == STAGE_BEFORE && !e->rested) {
            d->replays++;
            d->reproduced[0] += compare_reproduces(read, d, 0);
            d->reproduced[1] += compare_reproduces(read, d, 1);
        } else if (r->progress->stage == STAGE_CONTROL) {
            FOR_EACH (path, read->moved)
                d->in_control |= diff_affects(path, rest_field_path(d->field));
            d->control_ns =
                MAX(d->control_ns, compare_answered_ns(read) - e->ended_ns);
        } else if (r->progress->stage == d->stage &&
                   (d->stage != STAGE_RESENT || e->resent)) {
            d->disturbed_replays += d->disturbed_stage != r->progress->stages;
            d->disturbed_stage = r->progress->stages;
        }
    }
}

/* ---- the responses to retries ---- */

/* Returns whether the field has the id of the object that the call makes. */
static bool
compare_is_id(const char *path, const json_t *call)
{
    const char *dot = strrchr(path, '.'), *noun = json_get_text(call, "noun");
    const char *name = dot == nullptr ? path : dot + 1;
    CLEANUP_FREE char *wrappers = xasprintf("data result value %s", noun);
    CLEANUP_FREE char *ids = xasprintf("id uuid %sid", noun);

    return compare_is_among(name, strlen(name), ids) &&
           (dot == nullptr ||
            compare_is_among(path, (size_t)(dot - path), wrappers));
}

/* No read names the object that a second execution has made. A 202 may name
 * the request's own job. */
void
rests_compare_retry(struct rests *r, const struct rest_attempt *retry,
                    const struct rest_answer *answer)
{
    const struct rest_call *first = retry->call;
    CLEANUP(diff_release) struct diff diff = {};

    if (first->answer.response == nullptr ||
        json_get_int(answer->response, "status") == 202)
        return;
    diff = diff_responses(first->answer.response, answer->response);
    FOR_EACH (place, diff) {
        struct rest_field *f =
            place->scalar && compare_is_id(place->name, first->call)
                ? compare_field(r, retry->operation, place->name)
                : nullptr;

        if (f != nullptr && compare_is_declared(r, f))
            f->ignored = IGNORED_DECLARED;
        else if (f != nullptr)
            compare_keep(r, STAGE_RESENT,
                         &(struct rest_read){.call = first->call,
                                             .episode = retry->episode,
                                             .operation = retry->operation},
                         &(struct sighting){
                             .field = f,
                             .answers = {&first->answer, answer},
                             .values = {place->values[0], place->values[1]}},
                         true);
    }
}

/* ---- whether reads see the calls ---- */

/* Notes the fields in which the response differs from the operation's first. */
static void
compare_with_first(struct rests *r, const struct rest_read *read)
{
    struct rest_operation *op = read->operation;
    json_auto_t *first = nullptr;
    CLEANUP(diff_release) struct diff d = {};
    const json_t *response;

    for (unsigned i = 0; op->first.response == nullptr && i < NODE_COUNT_MAX;
         i++) {
        if (!read->nodes[i].last.broken)
            rest_answer_set(&op->first, &read->nodes[i].last);
        op->first_prefix = read->episode->name;
    }
    response = read->nodes[op->first.node].last.response;
    if (op->first.response == nullptr || response == nullptr ||
        read->nodes[op->first.node].last.broken ||
        json_equal(response, op->first.response))
        return;
    first = compare_rename(op->first.response, op->first_prefix,
                           read->episode->name);
    d = diff_responses(first, response);
    FOR_EACH (place, d) {
        struct rest_field *f = compare_field(r, op, place->name);

        r->progress->status_varies |= string_is(place->name, DIFF_STATUS);
        if (f != nullptr)
            f->varies = true;
    }
}

bool
rest_read_is_own(const json_t *read, const struct rest_episode *e)
{
    CLEANUP_FREE char *request =
        json_dumps(json_object_get(read, "request"), JSON_COMPACT);

    return json_object_get(read, "links") != nullptr ||
           strstr(request ?: "", e->name) != nullptr;
}

/* A listing whose page is full gives the same response after each episode. */
static void
compare_note_sight(const struct rest_read *read)
{
    struct rest_operation *op = read->operation;
    json_t *response = nullptr;

    for (unsigned i = 0; response == nullptr && i < NODE_COUNT_MAX; i++)
        response = read->nodes[i].last.response;
    if (response == nullptr)
        return;
    if (rest_read_is_own(read->call, read->episode)) {
        read->episode->seen = true;
    } else if (!json_equal(response, op->latest)) {
        read->episode->seen = true;
        json_decref(op->latest);
        op->latest = json_incref(response);
    }
}

bool
rests_see_calls(const struct rests *r)
{
    bool disturbed = false, seen = false;

    FOR_EACH (c, r->comparisons) {
        disturbed |= c->stage == STAGE_AFTER;
        seen |= c->stage == STAGE_AFTER && c->episode->seen;
    }
    if (disturbed && !seen)
        return false;
    FOR_EACH (f, r->fields)
        if (f->varies && !f->moves)
            return true;
    return r->progress->status_varies;
}

/* ---- the stage ---- */

/* Returns whether the read has compared data. */
static bool
compare_conclude(struct rests *r, struct rest_read *read, bool waited)
{
    CLEANUP(sightings_release) struct sightings all = compare_read(r, read);
    enum rest_stage stage = r->progress->stage;

    if (stage == STAGE_BEFORE && all.compared != 0) {
        compare_drop_converged(read, &all);
        compare_count_agreement(r, read, &all);
    }
    if (stage == STAGE_BEFORE && !read->episode->rested)
        compare_note_sight(read);
    if (stage == STAGE_BEFORE && !r->progress->status_varies)
        compare_with_first(r, read);
    FOR_EACH (s, all) {
        s->field->moves |= string_is(s->ignored ?: "", IGNORED_MOVES);
        if (stage == STAGE_CONTROL)
            strings_add(&read->moved, s->name);
        if (s->ignored != nullptr || stage == STAGE_CONTROL)
            s->field->ignored = s->ignored ?: IGNORED_MOVES;
        else if (!s->once)
            compare_keep(r, stage, read, s, waited);
    }
    compare_with_origin(r, read);
    return all.has_data;
}

void
rests_compare(struct rests *r, bool waited)
{
    struct rest_progress *p = r->progress;
    CLEANUP(strings_release) struct strings counted = {};

    FOR_EACH (read, p->reads) {
        const struct rest_episode *e = read->episode;
        uint32_t event = 0;

        if (!compare_conclude(r, read, waited) || e->accepted == 0 ||
            (p->stage == STAGE_BEFORE && e->rested) ||
            (p->stage == STAGE_RESENT && !e->resent) ||
            !strings_add(&counted, e->name))
            continue;
        for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
            event = MAX(event, read->nodes[i].last.event);
        *LIST_NEW(r->comparisons) =
            (struct rest_comparison){p->stage, e->first_event, event, e};
    }
    FOR_EACH (read, p->reads) {
        struct rest_episode *e = read->episode;

        e->rested = true;
        if (e->origin != nullptr && !e->partial &&
            compare_answered_ns(read) > 0)
            e->origin->replay_rested = true;
    }
}
