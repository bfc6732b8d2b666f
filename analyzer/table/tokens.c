/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>
#include <sys/param.h>

#include "analyzer/table/disturbances.h"
#include "analyzer/table/tokens.h"
#include "base/cleanup.h"
#include "base/compare.h"
#include "base/json-get.h"

/* A plunge is a fall that no clock skew explains: by more than one part in so
 * many. A cached block of a sequence does not explain a deep one either. */
#define TOKEN_PLUNGE_PARTS 256
#define TOKEN_DEEP_PLUNGE_MIN (1 << 14)
/* Handles fall about every other time, and a counter that is reset seldom. */
#define TOKEN_STEPS_PER_FALL 8
/* Small numbers must be so many to show that they have no trend. */
#define TOKEN_TREND_GRANTS_MIN 16
/* Counters stay below this; clocks and generated ids do not. */
#define TOKEN_SMALL_MAX (INT64_C(1) << 53)

/* A step leads from a grant to the next one of its lock or resource. */
struct survey {
    struct map last, last_of_client, last_of_node; /* answers */
    struct map granted; /* pairs of object and token */
    struct map numbers; /* tokens */
    __int128 highest;
    uint64_t grants, falls, plunges, deep_plunges;
    uint64_t calm_steps, calm_falls; /* no fault began in between */
    uint64_t echoes;                 /* the token is the owner's name */
    uint64_t names;                  /* it is the object's name */
    uint64_t counted;      /* the client had the number below it last time */
    uint64_t node_changes; /* its node had another one, and no fault between */
    uint64_t kept;         /* the client had it last time too */
    uint64_t returns;      /* it did, and the token fell */
    uint64_t successors;   /* the number below it was granted before */
    uint64_t records;      /* it is the highest so far */
    bool large;
};

static struct id128
token_key(__int128 token)
{
    return (struct id128){(uint64_t)((unsigned __int128)token >> 64),
                          (uint64_t)token};
}

struct number
token_decode(struct table *t, const struct event *e)
{
    const struct value *v = fields_get(&e->fields, "token");
    __int128 token = TOKEN_OPAQUE;

    if (v == NULL || v->type == VALUE_NULL)
        return NUMBER_NONE;
    if (v->type == VALUE_INT)
        token = v->integer;
    else if (v->type == VALUE_STRING)
        token = token_parse(v->string.text, v->string.len);
    return table_narrow(t, table_intern(t, token_key(token)));
}

__int128
token_of(const struct table *t, const struct answer *a)
{
    int64_t id = a == NULL || a->code != CODE_OK
                     ? SLOT_NONE
                     : table_slot(t, answer_details(t, a)->created);

    if (id == SLOT_NONE || !(t->promises.modeled || t->promises.registers))
        return TOKEN_NONE;
    return (__int128)((unsigned __int128)t->ids[id].hi << 64 | t->ids[id].lo);
}

bool
tokens_are(const struct table *t, const char *kind)
{
    return json_get_is(t->meta, "tokens", kind);
}

static void
survey_release(struct survey *s)
{
    map_release(&s->last);
    map_release(&s->last_of_client);
    map_release(&s->last_of_node);
    map_release(&s->granted);
    map_release(&s->numbers);
}

/* Notes the answer under the key, and returns the token of the one before. */
static __int128
survey_follow(const struct table *t, struct map *last, uint64_t key,
              uint32_t answer)
{
    uint32_t *cell = map_put(last, map_key(key)), before = *cell;

    *cell = answer;
    return before == MAP_NONE ? TOKEN_NONE : token_of(t, &t->answers[before]);
}

static bool
survey_is_calm(const struct table *t, uint32_t earlier, uint32_t later)
{
    return DISTURBANCE_FIRST(
               t, REACH_ONSET, .from = moment_of(t, t->answers[earlier].event),
               .to = moment_of(t, t->answers[later].event)) == NULL;
}

static void
survey_add(struct survey *s, const struct table *t, uint32_t answer)
{
    const struct operations *o = &t->operations;
    const struct answer *a = &t->answers[answer];
    uint32_t op = a->operation, object = o->holder[op], owner = o->lease[op];
    int64_t client = operation_client(t, op);
    __int128 token = token_of(t, a), before, of_client = TOKEN_NONE;
    uint32_t previous, at_node = map_get(&s->last_of_node, map_key(a->node));
    bool calm, kept, plunges;

    if (t->promises.reservations) {
        object = t->lists[o->resources[op].first];
        owner = o->holder[op];
    }
    previous = map_get(&s->last, map_key(object));
    calm = previous != MAP_NONE && survey_is_calm(t, previous, answer);
    before = survey_follow(t, &s->last, object, answer);
    if (client != SLOT_NONE)
        of_client =
            survey_follow(t, &s->last_of_client, (uint64_t)client, answer);
    kept = of_client == token;
    plunges = token < before && before - token > before / TOKEN_PLUNGE_PARTS;
    s->grants++;
    s->falls += token < before;
    s->calm_steps += calm;
    s->calm_falls += calm && token < before;
    s->plunges += plunges;
    s->deep_plunges += plunges && before - token > TOKEN_DEEP_PLUNGE_MIN;
    s->echoes += owner != TABLE_NONE && token == t->ids[owner].lo;
    s->names += object != TABLE_NONE && token == t->ids[object].lo;
    s->counted += of_client == token - 1;
    s->node_changes +=
        survey_follow(t, &s->last_of_node, a->node, answer) != token &&
        at_node != MAP_NONE && survey_is_calm(t, at_node, answer);
    s->kept += kept;
    s->returns += kept && token < before;
    s->successors += map_get(&s->numbers, token_key(token - 1)) != MAP_NONE;
    s->records += token > s->highest;
    s->highest = MAX(s->highest, token);
    s->large |= token < 0 || token > TOKEN_SMALL_MAX;
    map_intern(&s->numbers, token_key(token));
    map_intern(&s->granted,
               (struct id128){object, answer_details(t, a)->created.n});
}

static bool
survey_is_often(const struct survey *s, uint64_t count)
{
    return count * TOKEN_STEPS_PER_FALL > s->grants - s->last.count;
}

/* Interleaved counters fall as often as random numbers. But most of their
 * tokens follow an earlier one, and they keep setting records, of which n
 * random numbers set about ln n. An uptime falls only at restarts. Large ids
 * may count within a prefix. */
static bool
survey_looks_random(const struct survey *s)
{
    if (!s->large && (2 * s->successors > s->grants ||
                      (s->calm_steps >= TOKEN_TREND_GRANTS_MIN &&
                       s->calm_falls * TOKEN_STEPS_PER_FALL < s->calm_steps)))
        return false;
    return survey_is_often(s, s->deep_plunges) ||
           (survey_is_often(s, s->plunges) &&
            s->grants >= TOKEN_TREND_GRANTS_MIN &&
            (double)s->records <= log2((double)s->grants) + 3);
}

/* A session keeps its id, whether a client or a node holds it. */
static bool
survey_shows_sessions(const struct survey *s)
{
    return (2 * s->kept > s->grants && survey_is_often(s, s->returns)) ||
           (s->node_changes == 0 && s->calm_steps >= TOKEN_TREND_GRANTS_MIN &&
            survey_is_often(s, s->calm_falls));
}

/* Clients number their own grants. Blocks of one sequence would share no
 * numbers, and clients that share a node's counter would skip some. */
static bool
survey_shows_own_counts(const struct survey *s)
{
    uint64_t clients = s->last_of_client.count;

    return clients > s->last_of_node.count &&
           s->grants >= TOKEN_TREND_GRANTS_MIN &&
           survey_is_often(s, s->falls) &&
           survey_is_often(s, s->grants - s->numbers.count) &&
           !survey_is_often(s, s->grants - clients - s->counted);
}

enum tokens_shape
tokens_survey(const struct table *t)
{
    CLEANUP(survey_release) struct survey s = {.highest = TOKEN_NONE};

    if (!t->promises.run || tokens_are(t, "fencing"))
        return TOKENS_PLAIN;
    for (uint32_t i = 0; i < t->answer_count; i++) {
        __int128 token = token_of(t, &t->answers[i]);

        if (token == TOKEN_OPAQUE)
            return TOKENS_HANDLES;
        if (token != TOKEN_NONE &&
            t->operations.answer[t->answers[i].operation] == i)
            survey_add(&s, t, i);
    }
    if (s.names == s.grants && s.last.count > 1 && s.grants > s.granted.count)
        return TOKENS_HANDLES;
    if (s.falls == 0)
        return TOKENS_PLAIN;
    if (s.echoes == s.grants || survey_looks_random(&s) ||
        survey_shows_sessions(&s) || survey_shows_own_counts(&s))
        return TOKENS_HANDLES;
    if (!s.large || s.granted.count < s.grants || t->promises.reservations)
        return TOKENS_PLAIN;
    /* Older histories cannot declare their tokens. */
    return s.plunges == s.falls || json_object_get(t->meta, "tokens") == NULL
               ? TOKENS_HANDLES
               : TOKENS_LARGE_IDS;
}
