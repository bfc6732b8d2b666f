/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A generator of ids, none of which is given out twice.  It has no order to
 * find, so it has an exact engine only.
 *
 * Jepsen's test of G2 is one as well: [key [a-id b-id]] is inserted only where
 * nothing has this key, so of each key one insertion succeeds.
 *
 * Some forms have two readings.  A list is one id or a batch; an argument names
 * a generator or not; of {:id 1 :node "a"} the id is the map or its field.  A
 * history whose verdict depends on the reading is refused.  Until prepare has
 * seen that, 'a' is the argument and 'b' the field.
 */
#include "config.h"

#include <string.h>

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/formats/names.h"
#include "analyzer/models/registry.h"
#include "base/map.h"

/* Whether the map has more than its id and what any message has.  A node or a
 * time, which mean nothing to other models, may be part of an id. */
static bool
unique_ids_has_more(const struct calls *c, const struct tree *map)
{
    for (uint32_t i = 0; i < map->count; i++) {
        const struct tree *name = &map->items[2 * i];

        if (!tree_is_text(name) ||
            (!names_have("id type msg-id in-reply-to", name->text) &&
             !names_listed(c->reading.ignore, name->text))) {
            return true;
        }
    }
    return false;
}

static void
unique_ids_decode_id(struct calls *c, const struct record *invoke,
                     const struct tree *answer, struct call *ret)
{
    CLEANUP(model_words_release) struct model_words w = {0};
    uint32_t id = model_field(c, answer, "id");

    ret->result = value_number(c, answer);
    if (!tree_is_nil(invoke->value) &&
        !names_listed(c->reading.ignore, "value") &&
        value_number(c, invoke->value) != ret->result) {
        ret->a = value_number(c, invoke->value);
    }
    if (id != VALUE_ABSENT && !names_listed(c->reading.ignore, "id")) {
        *(unique_ids_has_more(c, answer) ? &ret->b : &ret->result) = id;
    }
    for (uint32_t i = 0; answer->kind == TREE_LIST && i < answer->count; i++) {
        model_words_add(&w, value_number(c, &answer->items[i]));
    }
    ret->list = model_words_list(c, &w);
}

static enum decoded
unique_ids_decode(struct calls *c, const struct record *invoke,
                  const struct record *end, struct call *ret, struct error *err)
{
    static const struct function_alias aliases[] = {
        {"generate-id", UNIQUE_IDS_GENERATE},
        {"next", UNIQUE_IDS_GENERATE},
        {"id", UNIQUE_IDS_GENERATE},
        {NULL, 0},
    };

    if (!model_named_function(c, invoke, aliases, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    model_record_key(c, invoke, ret);
    ret->used |= USED_VALUE | USED_ANSWER;
    /* An id that nobody was told is nobody's. */
    if (model_ended(end) != ENDED_OK || tree_is_nil(end->value) ||
        (end->value->kind == TREE_LIST && end->value->count == 0)) {
        return DECODED_DROP;
    }
    if (end->value->kind != TREE_INT && tree_denies(end->value)) {
        calls_leave_out(c, "answer");
        return DECODED_DROP;
    }
    if (ret->function == UNIQUE_IDS_GENERATE) {
        unique_ids_decode_id(c, invoke, end->value, ret);
    } else if (tree_is_pair(end->value)) {
        ret->result = value_number(c, tree_item(end->value, 0));
    } else {
        return model_bad_value(c, end, "its value must be [key ids]", err);
    }
    return DECODED_CALL;
}

/* A list that counts up by one, or that was asked for by its size. */
static bool
unique_ids_is_batch(const struct calls *c, uint32_t call)
{
    const uint32_t *ids = call_list(c, call);
    int64_t n, next;

    if (c->a[call] <= VALUE_SMALL_MAX &&
        c->a[call] == call_list_count(c, call)) {
        return true;
    }
    for (uint32_t i = 1; i < call_list_count(c, call); i++) {
        if (!value_to_int(c, ids[i - 1], &n) ||
            !value_to_int(c, ids[i], &next) || n == INT64_MAX ||
            next != n + 1) {
            return false;
        }
    }
    return true;
}

enum reading {
    READING_LOOSE,  /* items of lists, and fields, are ids */
    READING_PLACED, /* the same, but only at the same place of a list */
    READING_STRICT, /* as the engine reads them */
};

/* The first call that repeats an id of another; c->count: none. */
static uint32_t
unique_ids_repeat(const struct calls *c, enum reading reading)
{
    struct map seen = {0};
    uint32_t call = 0;

    for (bool repeats = false; call < c->count; call++) {
        uint32_t count = call_list_count(c, call);
        uint32_t id = reading != READING_STRICT && c->b[call] != VALUE_ABSENT
                          ? c->b[call]
                          : c->result[call];

        for (uint32_t i = 0; i < (count == 0 ? 1 : count); i++) {
            uint64_t place = reading == READING_PLACED ? i : 0;
            uint32_t *first = map_put(
                &seen, (struct id128){place << 32 | c->key[call],
                                      count == 0 ? id : call_list(c, call)[i]});

            repeats |= *first != MAP_NONE && *first != call;
            *first = call;
        }
        if (repeats) {
            break;
        }
    }
    map_release(&seen);
    return call;
}

/* Leaves lists only to batches, and takes their sizes out of 'a'. */
static void
unique_ids_settle_lists(struct calls *c)
{
    uint32_t call = 0, repeat;

    while (call < c->count && unique_ids_is_batch(c, call)) {
        call++;
    }
    for (uint32_t i = 0; call == c->count && i < c->count; i++) {
        if (c->list[i] != 0 && c->a[i] <= VALUE_SMALL_MAX) {
            c->a[i] = VALUE_ABSENT;
        }
    }
    if (call == c->count) {
        return;
    }
    repeat = unique_ids_repeat(c, READING_LOOSE);
    if (repeat < c->count && unique_ids_repeat(c, READING_PLACED) == c->count) {
        unjudged_doubt(
            &c->unjudged, DOUBT_HISTORY, c->end_line[repeat],
            "this list may be one id, or a batch that repeats an id: "
            "invoke a batch with its size; write one id as a text");
    } else if (repeat < c->count) {
        c->remark = "each list is taken for one id; a batch is invoked with "
                    "its size";
    }
    memset(c->list, 0, c->count * sizeof(*c->list));
}

static void
unique_ids_prepare(struct calls *c)
{
    uint32_t call = 0, repeat;

    unique_ids_settle_lists(c);
    while (call < c->count && c->a[call] == VALUE_ABSENT &&
           c->b[call] == VALUE_ABSENT) {
        call++;
    }
    if (call == c->count) {
        return;
    }
    repeat = unique_ids_repeat(c, READING_LOOSE);
    for (uint32_t i = 0; repeat < c->count && i < c->count; i++) {
        c->key[i] = c->key[i] == VALUE_ABSENT ? c->a[i] : c->key[i];
    }
    if (repeat < c->count && unique_ids_repeat(c, READING_STRICT) == c->count) {
        unjudged_doubt(
            &c->unjudged, DOUBT_HISTORY, c->end_line[repeat],
            c->b[repeat] != VALUE_ABSENT
                ? "an id comes again, with other fields beside it: "
                  "--ignore FIELD for each that is no part of the id; "
                  "--ignore id if all are"
                : "an id comes again, invoked with another value: "
                  "write :key for a generator, or give --ignore value");
        /* The values may not name generators: the repeat must not pass. */
        for (uint32_t i = 0; i < c->count; i++) {
            c->key[i] = c->key[i] == c->a[i] ? VALUE_ABSENT : c->key[i];
        }
    }
    for (uint32_t i = 0; i < c->count; i++) {
        c->a[i] = c->b[i] = VALUE_ABSENT;
    }
}

static const char *const unique_ids_functions[] = {
    [UNIQUE_IDS_GENERATE] = "generate", [UNIQUE_IDS_INSERT] = "insert", NULL};

static const struct engine_ops *const unique_ids_exact[] = {&engine_unique_ids,
                                                            NULL};

const struct model_ops model_unique_ids = {
    .name = "unique-ids",
    .description = "ids that are never given out twice",
    .expects = "No id is generated twice.",
    .functions = unique_ids_functions,
    .issues = true,
    .decode = unique_ids_decode,
    .access = access_id,
    .prepare = unique_ids_prepare,
    .exact = unique_ids_exact,
};
