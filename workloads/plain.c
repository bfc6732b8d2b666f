/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/program/wrote.h"
#include "systems/functions.h"
#include "workloads/plain.h"

#define PLAIN_PARAMS_MAX 24
#define PLAIN_FILL_MS 60000
/* One mutation in so many races. Paced clients otherwise take turns, and a fast
 * system would never have two requests in progress. */
#define PLAIN_RACE_SHARE 3
/* A transfer and a write skew need two. */
#define PLAIN_BURST_KEYS 2

int
plain_begin(struct plain *p, const struct workload_ops *ops,
            const struct plain_words *words, const json_t *params,
            uint64_t seed, unsigned client_count, struct error *err)
{
    struct generator_param known[PLAIN_PARAMS_MAX] = {
        {"keys", 1, PLAIN_KEYS_MAX, &p->keys},
        {"hot_percent", 0, 100, &p->hot_percent},
        {"stay", 0, 1, &p->stay},
        {"sticky_percent", 0, 100, &p->base.sticky_percent},
        {"attempt_timeout_ms", 1, 600000, &p->attempt_timeout_ms},
        {"give_up_ms", 1, 600000, &p->give_up_ms},
        {"duplicate_percent", 0, 100, &p->base.duplicate_percent},
    };
    const struct generator_param impatient[] = {
        GENERATOR_IMPATIENT_PARAMS(&p->base)};
    int64_t objects = 0, fill_ms = PLAIN_FILL_MS;
    const struct generator_param fill[] = {
        {"fill", 0, FILL_OBJECTS_MAX, &objects},
        {"fill_ms", 1, 3600000, &fill_ms}};
    size_t count = 7;

    assert(client_count > 0 && client_count <= CLIENT_COUNT_MAX);
    if (p->key_writes > 0)
        known[count++] =
            (struct generator_param){"key_writes", 1, 1000, &p->key_writes};
    if (p->read_action != NULL)
        known[count++] =
            (struct generator_param)GENERATOR_READER_PARAM(&p->base);
    for (size_t i = 0; !p->blocks && i < ARRAY_LEN(impatient); i++)
        known[count++] = impatient[i];
    for (size_t i = 0; ops->fill != NULL && i < ARRAY_LEN(fill); i++)
        known[count++] = fill[i];
    assert(count + words->own_count <= PLAIN_PARAMS_MAX);
    for (size_t i = 0; i < words->own_count; i++)
        known[count++] = words->own[i];
    p->base.ops = ops;
    p->base.duplicate_percent = WORKLOAD_DUPLICATE_PERCENT;
    p->base.holds_locks = p->blocks;
    p->base.can_burst = !p->blocks;
    p->base.stateless = ops->probe == NULL && ops->audit == NULL;
    p->client_count = client_count;
    generator_mix_init(&p->mix, words->actions, words->weights,
                       words->action_count);
    /* A scenario that sets its own mix gets no deletes unless it names them. */
    for (unsigned i = 0; i < p->mix.count; i++) {
        if (json_object_get(params, "weights") != NULL &&
            strcmp(p->mix.names[i], "delete") == 0)
            p->mix.weights[i] = 0;
    }
    if (generator_params(ops->name, params, known, count, &p->mix, 1, err) < 0)
        return -1;
    if (objects > 0)
        p->base.fill = fill_new(p, objects, fill_ms * NS_PER_MS);
    p->base.one_key = p->keys == 1;
    p->base.stay = p->stay != 0;
    p->base.attempt_timeout_ns = p->attempt_timeout_ms * NS_PER_MS;
    p->base.give_up_ns = p->give_up_ms * NS_PER_MS;
    while (p->key_next < p->keys) {
        p->key[p->key_next] = p->key_next;
        p->key_next++;
    }
    for (unsigned i = 0; i <= client_count; i++)
        p->clients[i].rng = generator_stream(seed, "client", i);
    return 0;
}

/* An action such as "cas_old" calls the function that its first word names. */
static bool
plain_omits(const struct plain *p, unsigned action)
{
    const char *name = p->mix.names[action];
    CLEANUP_FREE char *function =
        xasprintf("%.*s", (int)strcspn(name, "_"), name);

    return workload_omits(&p->base, function) &&
           json_object_get(functions_of(p->base.ops->capability), function) !=
               NULL;
}

/* Takes the weight from each omitted action, unless no other would be left. */
static void
plain_drop_omitted(struct plain *p)
{
    for (unsigned i = 0; i < p->mix.count; i++)
        if (plain_omits(p, i))
            generator_mix_drop(&p->mix, i);
    p->mix_version = 1 + p->base.unsupported_count;
}

unsigned
plain_action(struct plain *p, unsigned client)
{
    unsigned action;

    assert(client < p->client_count);
    if (p->mix_version != 1 + p->base.unsupported_count)
        plain_drop_omitted(p);
    action = generator_mix_choose(&p->mix, &p->clients[client].rng);
    /* A burst has fewer reads. */
    if (p->base.burst_round > 0 && p->read_action != NULL &&
        strcmp(p->mix.names[action], p->read_action) == 0)
        action = generator_mix_choose(&p->mix, &p->clients[client].rng);
    if (workload_role(&p->base, client, p->client_count) != WORKLOAD_READER &&
        (!p->base.prefers_read || p->read_action == NULL) &&
        (p->base.deletes || strcmp(p->mix.names[action], "delete") != 0))
        return action;
    action = 0;
    while (strcmp(p->mix.names[action], p->read_action) != 0)
        action++;
    return action;
}

static int64_t
plain_place(struct plain *p, unsigned client)
{
    struct rng *rng = &p->clients[client].rng;

    if ((int64_t)rng_below(rng, 100) < p->hot_percent)
        return 0;
    if (p->base.burst_round > 0 && p->keys > PLAIN_BURST_KEYS)
        return (int64_t)rng_below(rng, PLAIN_BURST_KEYS);
    return (int64_t)rng_below(rng, (uint64_t)p->keys);
}

int64_t
plain_key(struct plain *p, unsigned client)
{
    return p->key[plain_place(p, client)];
}

void
plain_move_keys(struct workload *w, int64_t first)
{
    struct plain *p = (struct plain *)w;

    assert(p->key_writes > 0 && p->first_key == 0);
    p->first_key = first;
    p->key_next += first;
    for (int64_t at = 0; at < p->keys; at++)
        p->key[at] += first;
}

void
plain_replace_key(struct plain *p, int64_t at)
{
    if (p->base.keeps_keys)
        return;
    p->key[at] = p->key_next++;
    p->written[at] = 0;
}

/* No write of a key in use has so high a number. */
#define PLAIN_LATE_NUMBERS 1000000000

static bool
plain_wants_retired_key(const struct plain *p)
{
    const int64_t *key = p->base.wanted_key;

    for (int64_t at = 0; key != NULL && at < p->keys; at++)
        if (p->key[at] == *key)
            return false;
    return key != NULL && *key < p->key_next;
}

int64_t
plain_key_to_write(struct plain *p, unsigned client, int64_t *ret)
{
    int64_t at = plain_place(p, client), key = p->key[at];

    if (plain_wants_retired_key(p)) {
        *ret = PLAIN_LATE_NUMBERS + ++p->late_writes;
        return *p->base.wanted_key;
    }
    *ret = ++p->written[at];
    if (p->key_writes > 0 && p->written[at] >= p->key_writes)
        plain_replace_key(p, at);
    return key;
}

int64_t
plain_value(struct plain *p, unsigned client)
{
    /* Short enough to compare by eye: 12003 is client 3's twelfth. */
    return (int64_t)++p->clients[client].value_count * CLIENT_COUNT_MAX +
           client;
}

void
plain_mutation(struct plain *p, unsigned client, const char *function,
               struct workload_step *ret)
{
    *ret = (struct workload_step){
        .op = {.id = generator_fresh_id(&p->clients[client].rng),
               .function = function,
               .mutation = true},
        .route = ROUTE_PRIMARY};
    ret->races = !p->blocks && ret->op.id.lo % PLAIN_RACE_SHARE == 0;
}

void
plain_read(const char *function, struct arena *a, struct workload_step *ret)
{
    *ret = (struct workload_step){.op = {.function = function},
                                  .route = ROUTE_PRIMARY};
    fields_set_string(a, &ret->op.args, "claim", "linearizable");
}

void
plain_read_key(int64_t key, struct arena *a, struct workload_step *ret)
{
    plain_read("read", a, ret);
    fields_set_int(a, &ret->op.args, "key", key);
}

/* The system may refuse a large value for good, so no client insists on it. */
bool
plain_note_size(const struct plain *p, struct arena *a,
                struct workload_step *step)
{
    int64_t size = padding_size(&step->op, p->base.value_bytes);

    step->once = size > 0;
    if (size > 0)
        fields_set_int(a, &step->op.args, "bytes", size);
    return size > 0;
}

bool
plain_accepted(const struct attempt_result *r)
{
    return r->kind == EVENT_OK && response_wrote(NULL, &r->fields);
}

struct value
plain_micro_operation(struct arena *a, const char *write, int64_t key,
                      int64_t number)
{
    const char *name = number == 0 ? "r" : write;
    struct value *items = arena_alloc(a, 3 * sizeof(*items));

    items[0] = (struct value){.type = VALUE_STRING,
                              .string = {.text = name, .len = strlen(name)}};
    items[1] = (struct value){.type = VALUE_INT, .integer = key};
    items[2] = (struct value){.type = number == 0 ? VALUE_NULL : VALUE_INT,
                              .integer = number};
    return (struct value){.type = VALUE_LIST,
                          .list = {.items = items, .count = 3}};
}

void
plain_add_final_key(struct workload *w, int64_t key)
{
    struct plain *p = (struct plain *)w;

    if (w->ops->free != plain_free || (key >= 0 && key < p->key_next))
        return;
    for (size_t i = 0; i < json_array_size(p->further_keys); i++)
        if (json_integer_value(json_array_get(p->further_keys, i)) == key)
            return;
    if (p->further_keys == NULL)
        p->further_keys = json_array();
    json_array_append_new(p->further_keys, json_integer(key));
}

bool
plain_sweep_key(struct plain *p, unsigned *cursor, int64_t *ret)
{
    int64_t further = p->first_key + *cursor - p->key_next;
    int64_t filled = further - (int64_t)json_array_size(p->further_keys);

    if (filled >= 0) {
        int64_t key = fill_sweep_key(p->base.fill, FILL_FIRST_KEY + filled);

        if (key < 0)
            return false;
        *cursor += (unsigned)(key - FILL_FIRST_KEY - filled) + 1;
        *ret = p->first_key + key;
        return true;
    }
    *ret = further < 0 ? p->first_key + *cursor
                       : json_integer_value(
                             json_array_get(p->further_keys, (size_t)further));
    (*cursor)++;
    return true;
}

bool
plain_sweep_read(struct workload *w, unsigned *cursor, struct arena *a,
                 struct workload_step *ret)
{
    int64_t key;

    if (!plain_sweep_key((struct plain *)w, cursor, &key))
        return false;
    plain_read_key(key, a, ret);
    return true;
}

bool
plain_no_setup(struct workload *w, struct arena *a, struct workload_step *ret)
{
    (void)w;
    (void)a;
    (void)ret;
    return false;
}

void
plain_done(struct workload *w, unsigned client, const struct operation *op,
           const struct attempt_result *r)
{
    (void)w;
    (void)client;
    (void)op;
    (void)r;
}

void
plain_free(struct workload *w)
{
    json_decref(((struct plain *)w)->further_keys);
    free(w->fill);
    free(w);
}
