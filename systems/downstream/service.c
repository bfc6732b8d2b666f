/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Idempotency keys are kept for the whole trial. Each step has its own, because
 * one service may stand in for several providers. A retry is compared with the
 * first call of its key only if both have one path, for the same reason.
 *
 * Failure modes: a history that cannot be written fails the load and the seal,
 * so it is not reported here.
 */
#include "config.h"

#include <pthread.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/keys/keys.h"
#include "base/map.h"
#include "base/rng.h"
#include "systems/downstream/service.h"

#define STATUS_OK 200
#define STATUS_NOT_FOUND 404
#define STATUS_CONFLICT 409
#define STATUS_TOO_LARGE 413
#define STATUS_UNPROCESSABLE 422

struct active_rule {
    struct downstream_rule rule;
    unsigned number;
    struct rng rng;
    int64_t hits;
    struct map hits_by_step;
    struct active_rule *next;
};

/* The call that had the effect of a key. */
struct keyed_call {
    uint32_t id;
    struct id128 owner; /* its job or tick */
    uint64_t path;
    struct parameters_digest parameters;
};

struct downstream {
    struct clock *clock;
    int64_t latency_ns;
    unsigned status;
    bool has_lookups, has_steps;

    pthread_mutex_t watch_lock; /* is taken before 'lock' */
    struct downstream_watch *watches;

    pthread_mutex_t lock; /* guards the rest */
    struct history_writer *history;
    uint32_t last_call;
    struct downstream_call *open;
    struct active_rule *rules;
    unsigned last_rule;
    struct keyed_call *keyed;
    size_t keyed_count, keyed_cap;
    struct map keys;        /* by step and key: an index of 'keyed' */
    struct map job_keys;    /* a set of keys, each with its job or tick */
    struct map collections; /* a set of the jobs' paths, up to their ids */
    struct map effects;     /* by job, and by job and path: the first */
};

struct downstream *
downstream_new(const json_t *map, struct clock *clock)
{
    struct downstream *d = xcalloc(1, sizeof(*d));

    d->clock = clock;
    d->latency_ns = keys_duration_ns(map, AT_DOWNSTREAM, "latency");
    d->status = (unsigned)keys_whole(map, AT_DOWNSTREAM, "status");
    d->has_lookups = json_array_size(json_object_get(map, "lookups")) > 0;
    d->has_steps = keys_whole(map, AT_DOWNSTREAM, "steps") > 1;
    pthread_mutex_init(&d->watch_lock, NULL);
    pthread_mutex_init(&d->lock, NULL);
    return d;
}

void
downstream_free(struct downstream *d)
{
    if (d == NULL)
        return;
    while (d->rules != NULL)
        downstream_remove_rule(d, d->rules->number);
    map_release(&d->keys);
    map_release(&d->job_keys);
    map_release(&d->collections);
    map_release(&d->effects);
    free(d->keyed);
    pthread_mutex_destroy(&d->watch_lock);
    pthread_mutex_destroy(&d->lock);
    free(d);
}

/* Returns one id for the texts, of which any may be NULL. */
#define DOWNSTREAM_ID(...) downstream_hash((const char *const[4]){__VA_ARGS__})

static struct id128
downstream_hash(const char *const texts[static 4])
{
    struct id128 id = {.lo = HASH_A, .hi = HASH_B};

    for (unsigned i = 0; i < 4; i++) {
        const char *text = texts[i] ?: "";

        id.lo = bytes_hash(text, strlen(text) + 1, id.lo);
        id.hi = bytes_hash(text, strlen(text) + 1, id.hi);
    }
    return id;
}

/* ---- the history ---- */

void
downstream_suspend(struct downstream *d)
{
    if (d != NULL)
        pthread_mutex_lock(&d->lock);
}

void
downstream_resume(struct downstream *d, struct history_writer *history)
{
    if (d == NULL)
        return;
    d->history = history;
    pthread_mutex_unlock(&d->lock);
}

void
downstream_record_to(struct downstream *d, struct history_writer *history)
{
    downstream_suspend(d);
    downstream_resume(d, history);
}

static void
downstream_note(struct downstream *d, const char *name, unsigned node,
                struct fields fields, struct arena *a)
{
    struct event note = {.kind = EVENT_NOTE,
                         .process = HISTORY_PROCESS_NONE,
                         .function = name,
                         .node = arena_printf(a, "n%u", node + 1),
                         .fields = fields};

    if (d->history != NULL)
        history_append(d->history, &note, HISTORY_BEFORE_SEND,
                       &(struct error){0});
}

static void
downstream_note_call(struct downstream *d, const struct downstream_call *c)
{
    const char *const texts[][2] = {
        {"job", c->fields.job},   {"step", c->fields.step},
        {"lane", c->fields.lane}, {"tick", c->fields.tick},
        {"key", c->fields.key},   {"result", downstream_results[c->result]},
        {"body", c->fields.body}, {"changed", c->changed}};
    CLEANUP(arena_release) struct arena a = {0};
    struct fields fields = {0};

    fields_set_int(&a, &fields, "id", c->id);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (texts[i][1] != NULL)
            fields_set_string(&a, &fields, texts[i][0], texts[i][1]);
    if (c->effect != 0 && c->effect != c->id)
        fields_set_int(&a, &fields, "first", c->effect);
    if (c->shared)
        fields_set_bool(&a, &fields, "shared", true);
    downstream_note(d, DOWNSTREAM_CALL, c->node, fields, &a);
}

static void
downstream_note_end(struct downstream *d, const struct downstream_call *c,
                    enum downstream_end end)
{
    int64_t held_ns =
        MIN(MAX(c->slow_ns, c->hold_ns), clock_now_ns(d->clock)) - c->usual_ns;
    CLEANUP(arena_release) struct arena a = {0};
    struct fields fields = {0};

    fields_set_int(&a, &fields, "id", c->id);
    fields_set_string(&a, &fields, "end", downstream_ends[end]);
    if (end == DOWNSTREAM_ANSWERED)
        fields_set_int(&a, &fields, "status", c->status);
    if (held_ns > 0)
        fields_set_int(&a, &fields, "held_ns", held_ns);
    downstream_note(d, DOWNSTREAM_CALL_END, c->node, fields, &a);
}

void
downstream_note_link(struct downstream *d, unsigned node, bool up)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct fields fields = {0};

    fields_set_bool(&a, &fields, "up", up);
    pthread_mutex_lock(&d->lock);
    downstream_note(d, DOWNSTREAM_LINK, node, fields, &a);
    pthread_mutex_unlock(&d->lock);
}

void
downstream_note_obstacle(struct downstream *d, unsigned node,
                         enum downstream_obstacle kind, const char *step,
                         const char *about)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct fields fields = {0};

    fields_set_string(&a, &fields, "kind", downstream_obstacles[kind]);
    if (step != NULL)
        fields_set_string(&a, &fields, "step", step);
    if (about != NULL)
        fields_set_string(&a, &fields, "about", about);
    pthread_mutex_lock(&d->lock);
    downstream_note(d, DOWNSTREAM_OBSTACLE, node, fields, &a);
    pthread_mutex_unlock(&d->lock);
}

/* ---- lookups ---- */

static struct id128
downstream_path_id(const char *job, const char *path, size_t len)
{
    struct id128 id = DOWNSTREAM_ID(job);

    while (len > 0 && path[len - 1] == '/')
        len--;
    id.lo = bytes_hash(path, len, id.lo);
    return id;
}

/* "order-7" and "7" have one id. */
static struct id128
downstream_number_id(const char *job)
{
    size_t len = strlen(job);
    const char *number = downstream_number_in(job, &len) ?: job;

    return downstream_path_id(NULL, number, len);
}

/* Returns the value for the path, or for the nearest path above it. */
static uint32_t
downstream_find_above(const struct map *m, const char *job, const char *path)
{
    for (size_t len = strlen(path); len > 0; len--)
        if (path[len] == '\0' || path[len] == '/') {
            uint32_t value = map_get(m, downstream_path_id(job, path, len));

            if (value != MAP_NONE)
                return value;
        }
    return MAP_NONE;
}

static void
downstream_index_call(struct downstream *d, const struct downstream_call *c)
{
    const char *job = c->fields.tick ?: c->fields.job;
    const char *path = c->fields.path ?: "";
    const struct id128 ids[] = {downstream_number_id(job), DOWNSTREAM_ID(job),
                                downstream_path_id(job, path, strlen(path))};

    map_intern(&d->collections,
               downstream_path_id(NULL, path, downstream_collection_len(path)));
    if (!d->has_lookups || c->result != DOWNSTREAM_EFFECT)
        return;
    for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
        uint32_t *first = map_put(&d->effects, ids[i]);

        *first = MIN(*first, c->id);
    }
}

/* Returns whether the answer is a guess. A 404 is one if the job has taken
 * effect under another name, or at a step that may be the one in question. */
static bool
downstream_answer(const struct downstream *d, struct downstream_call *c,
                  const struct downstream_lookup *l)
{
    bool is_known =
        downstream_find_above(&d->collections, NULL, l->path) != MAP_NONE;
    uint32_t any, effect;

    c->status = STATUS_OK;
    if (l->job == NULL)
        return l->may_ask && (l->has_object || is_known);
    any = map_get(&d->effects, DOWNSTREAM_ID(l->job));
    effect = d->has_steps ? downstream_find_above(&d->effects, l->job, l->path)
                          : any;
    c->fields.job = l->job;
    if (effect != MAP_NONE) {
        c->effect = effect;
        return false;
    }
    c->status = STATUS_NOT_FOUND;
    return any != MAP_NONE
               ? !is_known
               : map_get(&d->effects, downstream_number_id(l->job)) != MAP_NONE;
}

void
downstream_look_up(struct downstream *d, struct downstream_call *c,
                   const struct downstream_lookup *l)
{
    bool guessed;

    pthread_mutex_lock(&d->lock);
    guessed = downstream_answer(d, c, l);
    pthread_mutex_unlock(&d->lock);
    if (guessed)
        downstream_note_obstacle(d, c->node, DOWNSTREAM_GUESSED, c->fields.step,
                                 l->job ?: l->id);
}

/* ---- rules ---- */

unsigned
downstream_add_rule(struct downstream *d, const struct downstream_rule *rule)
{
    struct active_rule *r = xcalloc(1, sizeof(*r));
    unsigned number;

    r->rule = *rule;
    rng_init(&r->rng, rule->seed);
    pthread_mutex_lock(&d->lock);
    number = r->number = ++d->last_rule;
    r->next = d->rules;
    d->rules = r;
    pthread_mutex_unlock(&d->lock);
    return number;
}

int64_t
downstream_rule_hits(struct downstream *d, unsigned number)
{
    int64_t hits = -1;

    pthread_mutex_lock(&d->lock);
    for (const struct active_rule *r = d->rules; r != NULL; r = r->next)
        if (r->number == number)
            hits = r->hits;
    pthread_mutex_unlock(&d->lock);
    return hits;
}

void
downstream_remove_rule(struct downstream *d, unsigned number)
{
    struct active_rule **at = &d->rules;

    pthread_mutex_lock(&d->lock);
    while (*at != NULL && (*at)->number != number)
        at = &(*at)->next;
    if (*at != NULL) {
        CLEANUP_FREE struct active_rule *r = *at;

        *at = r->next;
        map_release(&r->hits_by_step);
    }
    for (struct downstream_call *c = d->open; c != NULL; c = c->next)
        if (c->slow_rule == number)
            c->slow_ns = MIN(c->slow_ns, clock_now_ns(d->clock));
    pthread_mutex_unlock(&d->lock);
}

static bool
downstream_try_rule(struct active_rule *r, const struct downstream_call *c)
{
    struct id128 step =
        DOWNSTREAM_ID(c->fields.job, c->fields.tick, c->fields.step);
    uint32_t hits = map_get(&r->hits_by_step, step);

    if (hits == MAP_NONE)
        hits = 0;
    if ((r->rule.nodes >> c->node & 1) == 0 || hits >= r->rule.attempts ||
        (r->hits > 0 && !rng_chance(&r->rng, r->rule.rate)))
        return false;
    *map_put(&r->hits_by_step, step) = hits + 1;
    r->hits++;
    return true;
}

/* A call meets at most one rule. */
static void
downstream_apply_rules(struct downstream *d, struct downstream_call *c)
{
    struct active_rule *r = d->rules;

    while (r != NULL && !downstream_try_rule(r, c))
        r = r->next;
    if (r == NULL)
        return;
    c->status = r->rule.status;
    c->drop = r->rule.drop;
    c->slow_ns = c->usual_ns + r->rule.delay_ns;
    c->slow_rule = r->number;
}

/* ---- calls ---- */

static struct downstream_call *
downstream_find_open(const struct downstream *d, uint32_t id)
{
    struct downstream_call *c = d->open;

    while (c != NULL && c->id != id)
        c = c->next;
    return c;
}

static enum downstream_result
downstream_repeat(const struct downstream *d, struct downstream_call *c,
                  const struct keyed_call *own, const struct keyed_call *first)
{
    c->effect = first->id;
    if (!id128_equal(own->owner, first->owner))
        return DOWNSTREAM_KEY_REUSED;
    if (own->path != 0 && own->path == first->path)
        c->changed =
            parameters_find_change(&c->fields.parameters, &first->parameters);
    if (c->changed != NULL &&
        own->parameters.strict != first->parameters.strict)
        return DOWNSTREAM_KEY_CHANGED;
    return downstream_find_open(d, first->id) != NULL ? DOWNSTREAM_IN_PROGRESS
                                                      : DOWNSTREAM_REPLAYED;
}

/* Only the calls of jobs are compared. */
static enum downstream_result
downstream_execute(struct downstream *d, struct downstream_call *c, bool of_job)
{
    const struct downstream_fields *f = &c->fields;
    const struct keyed_call own = {
        c->id, DOWNSTREAM_ID(f->key, f->job, f->tick),
        of_job ? DOWNSTREAM_ID(f->path).lo : 0, f->parameters.digest};
    uint32_t *index;

    c->effect = c->id;
    if (f->key == NULL)
        return DOWNSTREAM_EFFECT;
    index = map_put(&d->keys, DOWNSTREAM_ID(f->step, f->key));
    if (*index != MAP_NONE)
        return downstream_repeat(d, c, &own, &d->keyed[*index]);
    *index = (uint32_t)d->keyed_count;
    ARRAY_GROW(d->keyed, d->keyed_count, d->keyed_cap, 64);
    d->keyed[d->keyed_count++] = own;
    c->shared = of_job && map_get(&d->job_keys, own.owner) != MAP_NONE;
    map_intern(&d->job_keys, own.owner);
    return DOWNSTREAM_EFFECT;
}

static unsigned
downstream_status(const struct downstream *d, enum downstream_result result)
{
    if (result == DOWNSTREAM_KEY_REUSED || result == DOWNSTREAM_KEY_CHANGED)
        return STATUS_UNPROCESSABLE;
    return result == DOWNSTREAM_IN_PROGRESS ? STATUS_CONFLICT : d->status;
}

/* A release may come before its hold is counted. */
static void
downstream_offer(struct downstream *d, struct downstream_call *c)
{
    pthread_mutex_lock(&d->watch_lock);
    for (struct downstream_watch *w = d->watches; w != NULL; w = w->next) {
        if (!w->holds(w->ctx, c))
            continue;
        pthread_mutex_lock(&d->lock);
        if (++c->holds > 0)
            c->hold_ns = clock_now_ns(d->clock) + w->hold_ns;
        pthread_mutex_unlock(&d->lock);
    }
    pthread_mutex_unlock(&d->watch_lock);
}

/* Faults spare a call that belongs to no job, such as a login: the history
 * could not say which job they have harmed. */
void
downstream_begin(struct downstream *d, struct downstream_call *c)
{
    bool of_job = c->fields.job != NULL || c->fields.tick != NULL;

    if (c->too_large)
        downstream_note_obstacle(d, c->node, DOWNSTREAM_TOO_LARGE,
                                 c->fields.step, c->fields.job);
    pthread_mutex_lock(&d->lock);
    c->id = ++d->last_call;
    c->usual_ns = clock_now_ns(d->clock) + d->latency_ns;
    if (c->too_large)
        c->status = STATUS_TOO_LARGE;
    else if (of_job)
        downstream_apply_rules(d, c);
    c->result =
        c->status != 0 ? DOWNSTREAM_REFUSED : downstream_execute(d, c, of_job);
    if (c->status == 0)
        c->status = downstream_status(d, c->result);
    if (of_job)
        downstream_index_call(d, c);
    c->next = d->open;
    d->open = c;
    downstream_note_call(d, c);
    pthread_mutex_unlock(&d->lock);
    if (of_job && c->result == DOWNSTREAM_EFFECT)
        downstream_offer(d, c);
}

int64_t
downstream_wait_ns(struct downstream *d, const struct downstream_call *c)
{
    int64_t ns;

    pthread_mutex_lock(&d->lock);
    ns = MAX(c->usual_ns, MAX(c->slow_ns, c->hold_ns)) - clock_now_ns(d->clock);
    pthread_mutex_unlock(&d->lock);
    return MAX(ns, 0);
}

void
downstream_end(struct downstream *d, struct downstream_call *c,
               enum downstream_end end)
{
    struct downstream_call **at = &d->open;

    pthread_mutex_lock(&d->lock);
    while (*at != c)
        at = &(*at)->next;
    *at = c->next;
    downstream_note_end(d, c, end);
    pthread_mutex_unlock(&d->lock);
}

/* ---- triggers ---- */

void
downstream_watch(struct downstream *d, struct downstream_watch *w)
{
    pthread_mutex_lock(&d->watch_lock);
    w->next = d->watches;
    d->watches = w;
    pthread_mutex_unlock(&d->watch_lock);
}

void
downstream_unwatch(struct downstream *d, struct downstream_watch *w)
{
    struct downstream_watch **at = &d->watches;

    pthread_mutex_lock(&d->watch_lock);
    while (*at != w)
        at = &(*at)->next;
    *at = w->next;
    pthread_mutex_unlock(&d->watch_lock);
}

void
downstream_release(struct downstream *d, uint32_t call)
{
    struct downstream_call *c;

    pthread_mutex_lock(&d->lock);
    c = downstream_find_open(d, call);
    if (c != NULL && --c->holds == 0)
        c->hold_ns = clock_now_ns(d->clock);
    pthread_mutex_unlock(&d->lock);
}
