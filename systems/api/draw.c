/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Walks the shapes of a request. NULL stands for a value that is left out: an
 * entry of 'values' without choices, or one beyond the budget.
 */
#include "config.h"

#include <sys/param.h>

#include "base/hash.h"
#include "systems/api/draw.h"

/* Beyond the soft limits only required values are drawn, and beyond the hard
 * ones none. A shape costs 1, and so do 64 bytes of a constant. */
constexpr size_t DRAW_SOFT_COST = 250;
constexpr size_t DRAW_HARD_COST = 3000;
constexpr unsigned DRAW_SOFT_DEPTH = 14;
constexpr unsigned DRAW_HARD_DEPTH = 48;
constexpr size_t DRAW_PARTS_MAX = 32;
constexpr uint64_t DRAW_ITEMS_MAX = 32;

/* A mix uses about this many of an object's optional fields, and each of them
 * in so many of its calls. So its calls change the same few settings. */
constexpr double DRAW_OPTIONS_IN_MIX = 3.5;
constexpr double DRAW_OPTION_SHARE = 0.6;
constexpr double DRAW_FEW_OPTIONS_SHARE = 0.85; /* the most that a mix uses */
constexpr double DRAW_LINKED_SHARE = 0.85;      /* of the values with 'from' */

static json_t *draw_shape(struct drawing *d, const struct shape *s,
                          const char *name);

uint64_t
draw_pick(struct drawing *d, uint64_t count)
{
    uint64_t digit = d->index % count;

    if (!d->order->enumerates)
        return rng_below(&d->rng, count);
    d->index /= count;
    return digit;
}

/* Returns the same number in [0, 1) for all calls of the mix. */
static double
draw_for_mix(const struct drawing *d, const char *name)
{
    struct rng r;

    rng_init(&r, bytes_hash(name, strlen(name), d->setting->seed));
    return rng_unit(&r);
}

static bool
draw_is_frugal(const struct drawing *d)
{
    return d->cost > DRAW_SOFT_COST || d->depth > DRAW_SOFT_DEPTH;
}

void
draw_link(struct drawing *d, json_t *value, struct field_name wanted,
          const char *field, unsigned back)
{
    json_t *link =
        json_pack("{s:O, s:s, s:s, s:s, s:i}", "value", value, "field",
                  text_letters(&d->pool, field), "noun", wanted.noun, "suffix",
                  wanted.suffix, "back", (int)back);

    if (wanted.role == FIELD_REVISION)
        json_object_set(link, "revision", json_true());
    if (wanted.role == FIELD_PARTY)
        json_object_set(link, "any", json_true());
    json_array_append_new(d->links, link);
}

/* ---- values by name ---- */

static json_t *
draw_built_in(struct drawing *d, const char *name)
{
    const struct draw_setting *s = d->setting;
    const char *text = d->order->op->is.family;

    if (strcmp(name, "operation") == 0)
        return d->is_keyed = true, scalars_key(d, false);
    if (text_is_among(name, "n replicas"))
        return mempool_json(
            &d->pool, json_integer(name[0] == 'n' ? abs(d->order->n) + 1
                                                  : (int)s->api->replicas));
    if (strcmp(name, "prefix") == 0)
        text = s->prefix;
    else if (strcmp(name, "area") != 0)
        return NULL;
    else if (strcmp(text, API_ANY_FAMILY) == 0 && s->family_count > 0)
        text = s->families[draw_pick(d, s->family_count)];
    return mempool_string(&d->pool, text, strlen(text));
}

/* Returns the value that the path has under this name, with its link. */
static json_t *
draw_as_in_path(struct drawing *d, const char *name)
{
    json_t *first = json_object_get(d->params, name);
    json_t *copy = mempool_json(&d->pool, json_deep_copy(first));

    for (size_t i = 0, count = json_array_size(d->links); i < count; i++) {
        json_t *link = json_array_get(d->links, i);

        if (json_object_get(link, "value") == first)
            json_array_append(d->links,
                              mempool_with(&d->pool, link, "value", copy));
    }
    return copy;
}

static json_t *
draw_named_choice(struct drawing *d, const struct shape *s, const char *name)
{
    json_t *value;
    size_t at = 0;

    if (s->count == 0)
        return NULL;
    if (s->once)
        at = (size_t)(draw_for_mix(d, name) * (double)s->count);
    else if (!d->order->is_tame)
        at = draw_pick(d, s->count);
    else if (d->index > 0 &&
             s->count > 1) /* the second name is the last choice */
        at = s->count - d->index--;
    value = draw_shape(d, s->members[at].shape, name);
    if (s->from != NULL && value != NULL && !d->order->enumerates &&
        rng_chance(&d->rng, DRAW_LINKED_SHARE)) {
        struct field_name wanted = names_read_field(&d->pool, s->from);

        if (wanted.noun[0] == '\0' && wanted.role != FIELD_REVISION)
            wanted.noun = d->order->op->noun;
        draw_link(d, value, wanted, s->from,
                  (unsigned)rng_below(&d->rng, 1 + rng_below(&d->rng, 6)));
    }
    return value;
}

static json_t *
draw_value(struct drawing *d, const struct shape *s)
{
    const struct shape *entry =
        grammar_value(d->setting->api, d->order->op, s->name);
    json_t *value = json_object_get(d->params, s->name) != NULL
                        ? draw_as_in_path(d, s->name)
                    : entry != NULL ? draw_named_choice(d, entry, s->name)
                    : s->count > 0 ? draw_shape(d, s->members[0].shape, s->name)
                                   : draw_built_in(d, s->name);
    struct span text;
    SCOPED_BUF(encoded);

    if (value == NULL || !s->base64)
        return value;
    text = text_of(&d->pool, value);
    text_put_base64(&encoded, text.text, text.len);
    d->cost += encoded.len / 64;
    return mempool_string(&d->pool, buf_text(&encoded), encoded.len);
}

/* ---- lists and texts ---- */

static bool
draw_wants_option(struct drawing *d, const char *name, size_t option_count)
{
    double share =
        MIN(DRAW_OPTIONS_IN_MIX / (double)option_count, DRAW_FEW_OPTIONS_SHARE);
    bool in_call = rng_chance(&d->rng, DRAW_OPTION_SHARE);

    return !d->order->is_bare && !draw_is_frugal(d) && in_call &&
           draw_for_mix(d, name) < share;
}

static size_t
draw_count_options(const struct shape *s)
{
    size_t count = 0;

    for (size_t i = 0; i < s->count; i++)
        count += s->members[i].is_optional;
    return count;
}

/* Words count each other, as in "numkeys", so all of them repeat alike. An
 * option with a value that is left out is left out as a whole. */
static json_t *
draw_sequence(struct drawing *d, const struct shape *s, const char *name)
{
    json_t *list = mempool_json(&d->pool, json_array());
    size_t option_count = draw_count_options(s);
    bool is_words = s->kind == SHAPE_WORDS;

    for (size_t i = 0; i < s->count && d->cost < DRAW_HARD_COST; i++) {
        const struct member *m = &s->members[i];
        uint64_t count = !m->repeats         ? 1
                         : is_words          ? d->repeat_count
                         : draw_is_frugal(d) ? 0
                                             : rng_below(&d->rng, 4);

        /* Options of commands often exclude each other. */
        if (m->is_optional &&
            !draw_wants_option(d, m->name, option_count * 3 / 2))
            continue;
        while (count-- > 0) {
            json_t *item = draw_shape(d, m->shape, name);

            if (item == NULL && is_words && !m->is_optional)
                return NULL;
            if (is_words && json_is_array(item))
                json_array_extend(list, item);
            else
                json_array_append(list, item);
        }
    }
    return list;
}

static json_t *
draw_text(struct drawing *d, const struct shape *s, const char *name)
{
    SCOPED_BUF(text);

    for (size_t i = 0; i < s->count; i++) {
        json_t *part = draw_shape(d, s->members[i].shape, name);
        struct span one;

        if (part == NULL)
            return NULL;
        one = text_of(&d->pool, part);
        buf_append(&text, one.text, one.len);
    }
    d->cost += text.len / 64;
    return mempool_string(&d->pool, buf_text(&text), text.len);
}

static json_t *
draw_list(struct drawing *d, const struct shape *s, const char *name)
{
    static const unsigned char counts[] = {0, 1, 1, 1, 2, 2, 2, 3};
    const json_t *most = json_object_get(s->json, "maxItems");
    int64_t count = counts[rng_below(&d->rng, ARRAY_LEN(counts))];
    json_t *list = mempool_json(&d->pool, json_array());

    count = draw_is_frugal(d) ? 0 : d->order->is_bare ? 1 : count;
    count = most == NULL ? count : MIN(count, json_integer_value(most));
    count = MIN(MAX(count, json_get_int(s->json, "minItems")),
                (int64_t)DRAW_ITEMS_MAX);
    while (count-- > 0) {
        json_t *item = draw_shape(d, s->members[0].shape, name);
        bool is_new = true;

        for (size_t i = 0; i < json_array_size(list); i++)
            is_new &= !json_equal(json_array_get(list, i), item);
        if (is_new || !json_get_bool(s->json, "uniqueItems"))
            json_array_append(list, item);
    }
    return list;
}

static json_t *
draw_map(struct drawing *d, const struct shape *s)
{
    json_t *map = mempool_json(&d->pool, json_object());

    for (uint64_t left = draw_is_frugal(d) ? 0 : rng_below(&d->rng, 3);
         left > 0; left--) {
        char key[] = {
            (char)((json_get_bool(s->json, "x-numbered") ? '1' : 'a') +
                   (int)rng_below(&d->rng, DRAW_NAMES)),
            '\0'};

        json_object_set(map, key, draw_shape(d, s->members[0].shape, "value"));
    }
    return map;
}

/* ---- objects ---- */

/* The shapes that describe one value together. */
struct draw_parts {
    const struct shape *at[DRAW_PARTS_MAX];
    size_t count;
};

static void
draw_gather(struct drawing *d, const struct shape *s, unsigned depth,
            struct draw_parts *parts)
{
    if (++d->cost > DRAW_HARD_COST || depth > DRAW_HARD_DEPTH ||
        parts->count == DRAW_PARTS_MAX)
        return;
    if (s->kind == SHAPE_CHOICE && s->count > 0)
        draw_gather(d, s->members[draw_pick(d, s->count)].shape, depth + 1,
                    parts);
    else if (s->kind != SHAPE_ALL)
        parts->at[parts->count++] = s;
    for (size_t i = 0; s->kind == SHAPE_ALL && i < s->count; i++)
        draw_gather(d, s->members[i].shape, depth + 1, parts);
}

/* Returns whether the member is the one of its oneof that is drawn. */
static bool
draw_wins_oneof(const struct shape *s, size_t at, uint64_t lot)
{
    size_t before = 0, count = 1;

    for (size_t i = 0; i < s->count; i++) {
        bool is_rival = i != at && s->members[i].oneof == s->members[at].oneof;

        count += is_rival;
        before += is_rival && i < at;
    }
    return lot % count == before;
}

static bool
draw_wants_field(struct drawing *d, const struct draw_parts *parts,
                 const struct shape *s, const struct member *m,
                 size_t option_count)
{
    const char *key = d->setting->api->idempotency_key;
    enum field_role role = names_read_field(&d->pool, m->name).role;
    bool is_body = strcmp(d->part, "json") == 0, says_required = false;

    for (size_t i = 0; i < parts->count; i++) {
        const json_t *required =
            json_object_get(parts->at[i]->json, "required");

        says_required |= json_array_size(required) > 0;
        if (json_array_has(required, m->name))
            return true;
    }
    if (s->is_template)
        return draw_wants_option(d, m->name, option_count);
    if (role == FIELD_KEY || strcasecmp(m->name, key ?: "") == 0)
        return d->order->op->is.mutation;
    if (role == FIELD_UNWANTED || role == FIELD_ADDRESS)
        return false;
    if (!is_body || says_required || draw_is_frugal(d))
        return draw_wants_option(d, m->name, option_count);
    /* A schema that requires nothing, as in proto3, hides what it needs. */
    if (role == FIELD_ID || role == FIELD_NAME || role == FIELD_PARTY)
        return true;
    if (role == FIELD_CONTENT || option_count <= 2)
        return d->order->is_bare || rng_chance(&d->rng, 0.9);
    return draw_wants_option(d, m->name, option_count);
}

static json_t *
draw_field(struct drawing *d, const struct member *m)
{
    const char *path = json_get_text(d->order->op->fixed, "path");
    const struct shape *entry;
    size_t len = strlen(path);

    /* The body of PUT /orders/{id} may repeat the id. */
    if (d->depth <= 1 && json_object_get(d->params, m->name) != NULL &&
        ((len > 0 && path[len - 1] == '}') ||
         names_read_field(&d->pool, m->name).noun[0] != '\0'))
        return draw_as_in_path(d, m->name);
    entry = grammar_value(d->setting->api, d->order->op, m->name);
    return entry != NULL ? draw_named_choice(d, entry, m->name)
                         : draw_shape(d, m->shape, m->name);
}

static json_t *
draw_object(struct drawing *d, const struct draw_parts *parts)
{
    json_t *object = mempool_json(&d->pool, json_object());
    uint64_t lot = rng_u64(&d->rng) >> 1;
    size_t option_count = 0;

    for (size_t i = 0; i < parts->count; i++)
        option_count += draw_count_options(parts->at[i]);
    for (size_t i = 0; i < parts->count; i++) {
        const struct shape *s = parts->at[i];

        for (size_t k = 0;
             s->kind == SHAPE_OBJECT && k < MIN(s->count, DRAW_HARD_COST) &&
             d->cost < DRAW_HARD_COST;
             k++) {
            const struct member *m = &s->members[k];

            if (m->oneof != 0
                    ? d->depth > 2 * DRAW_SOFT_DEPTH ||
                          !draw_wins_oneof(s, k, lot / m->oneof)
                    : m->is_optional &&
                          !draw_wants_field(d, parts, s, m, option_count))
                continue;
            /* A later part narrows a field only to a constant or an enum. */
            if (json_object_get(object, m->name) == NULL ||
                m->shape->kind == SHAPE_CONSTANT ||
                m->shape->kind == SHAPE_CHOICE)
                json_object_set(object, m->name,
                                s->is_template
                                    ? draw_shape(d, m->shape, m->name)
                                    : draw_field(d, m));
        }
    }
    return object;
}

/* ---- any shape ---- */

static json_t *
draw_parts(struct drawing *d, const struct draw_parts *parts, const char *name)
{
    const struct shape *s = parts->at[0];
    json_t *schema = mempool_json(&d->pool, json_object());

    for (size_t i = 0; i < parts->count; i++) {
        const struct shape *one = parts->at[i];

        if (one->kind == SHAPE_SCALAR &&
            json_object_size(one->json) < DRAW_HARD_COST)
            json_object_update(schema, (json_t *)one->json);
        if (s->kind == SHAPE_SCALAR || one->kind == SHAPE_CONSTANT ||
            (s->kind == SHAPE_OBJECT && s->count == 0 && one->count > 0))
            s = one;
    }
    switch (s->kind) {
    case SHAPE_SCALAR:
        return scalars_draw(d, schema, name);
    case SHAPE_CONSTANT:
        d->cost += s->bytes / 64;
        return d->cost > DRAW_HARD_COST
                   ? NULL
                   : mempool_json(&d->pool, json_deep_copy(s->json));
    case SHAPE_OBJECT:
        return draw_object(d, parts);
    case SHAPE_MAP:
        return draw_map(d, s);
    case SHAPE_LIST:
        return draw_list(d, s, name);
    case SHAPE_TUPLE:
    case SHAPE_WORDS:
        return draw_sequence(d, s, name);
    case SHAPE_TEXT:
        return draw_text(d, s, name);
    case SHAPE_VALUE:
        return draw_value(d, s);
    case SHAPE_COUNT:
        return mempool_json(&d->pool, json_integer(d->repeat_count));
    case SHAPE_CHOICE:
    case SHAPE_ALL:
        break;
    }
    return NULL;
}

static json_t *
draw_shape(struct drawing *d, const struct shape *s, const char *name)
{
    struct draw_parts parts = {0};
    json_t *value;

    draw_gather(d, s, d->depth, &parts);
    if (parts.count == 0)
        return NULL;
    d->depth++;
    value = draw_parts(d, &parts, name);
    d->depth--;
    return value;
}

/* ---- a call ---- */

/* Gives each link whose value is in the request its place there. */
static void
draw_place_links(const json_t *links, json_t *value, json_t *place, json_t *ret)
{
    const char *key;
    json_t *item;
    size_t i;

    json_array_foreach (json_is_string(value) || json_is_integer(value) ? links
                                                                        : NULL,
                        i, item) {
        if (json_object_get(item, "value") != value)
            continue;
        json_array_append_new(ret, item = json_deep_copy(item));
        json_object_set_new(item, "at", json_copy(place));
        break;
    }
    json_array_foreach (value, i, item) {
        json_array_append_new(place, json_integer((json_int_t)i));
        draw_place_links(links, item, place, ret);
        json_array_remove(place, json_array_size(place) - 1);
    }
    json_object_foreach (value, key, item) {
        json_array_append_new(place, json_string(key));
        draw_place_links(links, item, place, ret);
        json_array_remove(place, json_array_size(place) - 1);
    }
}

static json_t *
draw_request(struct drawing *d)
{
    const struct grammar_operation *op = d->order->op;
    json_t *request = json_deep_copy(op->fixed);

    for (size_t i = 0; i < op->request->count; i++) {
        const struct member *m = &op->request->members[i];
        json_t *value;

        d->part = m->name;
        value = draw_shape(d, m->shape, "value");
        if (strcmp(m->name, "params") == 0)
            d->params = value;
        if (!json_is_object(value) || json_object_size(value) > 0 ||
            text_is_among(m->name, "json form"))
            json_object_set(request, m->name, value);
    }
    if (op->is.mutation && d->setting->api->shares_key)
        json_object_set(request, "operation", scalars_key(d, false));
    return request;
}

json_t *
draw_call(const struct draw_setting *setting, const struct draw_order *order)
{
    static const unsigned char repeats[] = {1, 1, 1, 1, 2, 2, 3};
    const struct grammar_operation *op = order->op;
    json_auto_t *links = json_array(), *place = json_array();
    json_auto_t *placed = json_array(), *request = NULL;
    struct drawing d = {.setting = setting,
                        .order = order,
                        .index = order->index,
                        .links = links};
    json_t *call;

    rng_init(&d.rng, setting->seed);
    d.rng = rng_fork(&d.rng, op->is.name, (uint64_t)order->n);
    d.repeat_count =
        order->is_bare ? 1 : repeats[rng_below(&d.rng, ARRAY_LEN(repeats))];
    request = draw_request(&d);
    draw_place_links(links, request, place, placed);
    mempool_release(&d.pool);
    if (order->enumerates && d.index > 0)
        return NULL;
    call =
        json_pack("{s:s, s:i, s:s, s:b, s:O, s:s}", "prefix", setting->prefix,
                  "n", order->n, "name", op->is.name, "mutation",
                  op->is.mutation, "request", request, "noun", op->noun);
    if (json_array_size(placed) > 0)
        json_object_set(call, "links", placed);
    if (op->is.keyed && op->is.mutation &&
        (d.is_keyed || setting->api->shares_key))
        json_object_set(call, "keyed", json_true());
    if (op->creates || op->deletes)
        json_object_set(call, op->creates ? "creates" : "deletes", json_true());
    if (json_array_size(setting->api->learned) > 0 && op->is.mutation)
        json_object_set_new(call, "learns",
                            json_deep_copy(setting->api->learned));
    return call;
}
