/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One stage of a rest: asks each read at each node, and asks those again that
 * differ, until they agree or the patience is over.
 *
 * Failure modes: a node that times out is left out for the rest of the stage.
 * One that refuses an operation several times in a row is no longer asked that:
 * it may be a backup, which serves only some reads, or none.
 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "harness/trial/api/internal.h"

constexpr unsigned STAGE_REFUSALS_MAX = 4;
constexpr int64_t STAGE_SLOW_NS = NS_PER_S;
constexpr int64_t STAGE_PAUSE_MIN_NS = 2 * NS_PER_MS;
constexpr int64_t STAGE_PAUSE_MAX_NS = 500 * NS_PER_MS;
/* What lags for longer is asked again in the next rest. */
constexpr int64_t STAGE_BRIEF_NS = 300 * NS_PER_MS;
constexpr int64_t STAGE_BRIEF_EVENTUAL_NS = 2 * NS_PER_S;
/* A field with so many open differences is not lagging. */
constexpr unsigned STAGE_KNOWN = 2;

/* How one node treats one operation. */
struct stage_service {
    const char *name;
    unsigned refusals; /* in a row */
    bool answered;
};

struct asking {
    struct trial_api *api;
    const struct api_stage *stage;
    node_set nodes;
    DICT_OF(struct stage_service) services;
    bool lost; /* a node that had answered is left out */
};

int64_t
api_brief_patience_ns(const struct trial_api *a)
{
    return trial_system(a->trial)->promises.eventual ? STAGE_BRIEF_EVENTUAL_NS
                                                     : STAGE_BRIEF_NS;
}

static void
stage_note_begin(struct trial_api *a, const struct api_stage *s)
{
    const struct system *system = trial_system(a->trial);
    const struct cluster *c = trial_cluster(a->trial);
    struct note note = {.name = RESTS_NOTE_STAGE};
    struct value shards[NODE_COUNT_MAX];

    for (unsigned i = 0; i < c->node_count; i++)
        shards[i] = (struct value){
            .type = VALUE_INT,
            .integer = __builtin_ctz(
                system_shard(system, a->statuses, c->node_count, i) | 1u << i)};
    note_text(&note, "name", rest_stage_names[s->stage]);
    fields_set_list(&note.arena, &note.fields, "shards", shards, c->node_count);
    if (s->disturbance != nullptr)
        note_text(&note, "disturbance", s->disturbance);
    if (s->unrepeatable)
        note_bool(&note, "unrepeatable", true);
    api_note(a, &note);
}

static size_t
stage_count_bytes(const struct fields *result)
{
    json_auto_t *response = api_read_response(result);

    return json_object_get(response, "error") != nullptr
               ? 0
               : json_dumpb(response, nullptr, 0, JSON_COMPACT);
}

/* Adds the size of the node's data to 'bytes', unless that is NULL. */
static void
stage_ask_node(struct asking *k, const json_t *read, unsigned node,
               size_t *bytes)
{
    CLEANUP_FREE char *name =
        xasprintf("%u %s", node, json_get_text(read, "name"));
    struct stage_service *service = DICT_PUT(k->services, name);
    struct load_answer answer;

    if (!node_set_has(k->nodes, node) ||
        service->refusals >= STAGE_REFUSALS_MAX)
        return;
    answer = api_send(k->api, read, node);
    if (answer.result.kind == EVENT_OK && answer.node == node) {
        *service = (struct stage_service){service->name, .answered = true};
        k->api->answered |= 1u << node;
        if (bytes != nullptr)
            *bytes += stage_count_bytes(&answer.result.fields);
    } else if (answer.took_ns > STAGE_SLOW_NS) {
        k->nodes &= ~(1u << node);
        k->lost |= node_set_has(k->api->answered, node);
    } else if ((answer.result.again || answer.node != node) &&
               !rests_is_broken(answer.result.error, &answer.result.fields) &&
               ++service->refusals == STAGE_REFUSALS_MAX) {
        k->lost |= service->answered;
    }
}

static void
stage_ask_nodes(struct asking *k, const json_t *read, size_t *bytes)
{
    for (unsigned node = 0; node < trial_cluster(k->api->trial)->node_count;
         node++)
        stage_ask_node(k, read, node,
                       bytes == nullptr ? nullptr : &bytes[node]);
}

static bool
stage_field_matters(void *ctx, const struct rest_field *f)
{
    const struct api_stage *s = ctx;

    return s->awaited != nullptr ? strings_have(s->awaited, f->name)
                                 : f->kept[s->stage] < STAGE_KNOWN;
}

/* Removes the reads that need no further look. Returns whether the others have
 * all been asked twice. */
static bool
stage_drop_settled(struct asking *k, json_t *reads)
{
    bool twice = true;

    for (size_t i = json_array_size(reads); i-- > 0;) {
        enum rest_need need =
            rests_look(k->api->rests, json_array_get(reads, i),
                       stage_field_matters, (void *)k->stage);

        twice &= need != READ_DIFFERS_ONCE;
        if (need == READ_IS_DONE)
            json_array_remove(reads, i);
    }
    return twice;
}

/* The last round begins after the deadline. Returns whether there was one. */
static bool
stage_settle(struct asking *k, json_t *reads)
{
    struct patience wait = patience_begin(k->api->trial, k->stage->patience_ns);
    int64_t pause_ns = STAGE_PAUSE_MIN_NS;
    bool last = false;
    json_t *read;
    size_t i;

    for (unsigned round = 0; !api_is_over(k->api); round++) {
        bool twice = stage_drop_settled(k, reads);

        if (json_array_size(reads) == 0 || last)
            return true;
        if (twice || round > 0) {
            api_sleep(k->api, pause_ns);
            pause_ns = MIN(2 * pause_ns, STAGE_PAUSE_MAX_NS);
        }
        last = patience_is_over(&wait);
        json_array_foreach (reads, i, read)
            stage_ask_nodes(k, read, nullptr);
    }
    return false;
}

void
api_ask(struct trial_api *a, const struct api_stage *s)
{
    struct asking k = {a, s, .nodes = trial_client_nodes(a->trial)};
    struct note end = {.name = RESTS_NOTE_STAGE_END};
    json_auto_t *reads = json_array();
    bool whole;
    json_t *read;
    size_t i;

    stage_note_begin(a, s);
    a->answered = 0;
    for (size_t n = 0; s->episodes != nullptr && n < s->episodes->count; n++) {
        struct api_episode *e = s->episodes->items[n];

        json_array_extend(reads, e->reads);
        json_array_foreach (e->reads, i, read)
            stage_ask_nodes(&k, read,
                            e->record->origin == nullptr ? nullptr : e->bytes);
    }
    json_array_foreach (s->reads, i, read) {
        json_array_append(reads, read);
        stage_ask_nodes(&k, read, nullptr);
    }
    whole = s->stage == STAGE_CONTROL || stage_settle(&k, reads);
    dict_release(&k.services.dict);
    /* Without its end, a stage counts for nothing. */
    if (!whole || api_is_over(a))
        return;
    note_bool(&end, "waited", s->last_wait && !k.lost);
    api_note(a, &end);
}
