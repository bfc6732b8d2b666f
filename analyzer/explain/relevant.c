/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Relevance: the values that the firm calls name, closed over the calls that
 * name one of them.  Of calls on several registers it is who wrote what they
 * read, and so on: an order stays one without writes that nobody in it reads.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/functions.h"
#include "analyzer/calls/txn.h"
#include "analyzer/explain/relevant.h"
#include "analyzer/explain/suppose.h"
#include "analyzer/models/registry.h"
#include "base/buf.h"
#include "base/map.h"

enum family {
    FAMILY_NONE,
    FAMILY_REGISTER,
    FAMILY_QUEUE,
    FAMILY_SET,
    FAMILY_REGISTERS,
};

static enum family
relevant_family(const struct model_ops *m)
{
    static const struct {
        const char *name;
        enum family family;
    } families[] = {
        {"register", FAMILY_REGISTER},
        {"cas-register", FAMILY_REGISTER},
        {"kv", FAMILY_REGISTER},
        {"fifo-queue", FAMILY_QUEUE},
        {"stack", FAMILY_QUEUE},
        {"set", FAMILY_SET},
        {"multi-register", FAMILY_REGISTERS},
    };

    for (size_t i = 0; i < sizeof(families) / sizeof(families[0]); i++)
        if (strcmp(families[i].name, m->name) == 0)
            return families[i].family;
    return FAMILY_NONE;
}

static bool
seen_has(const struct map *s, uint32_t value)
{
    return map_get(s, map_key(value)) != MAP_NONE;
}

static void
seen_add(struct map *s, uint32_t value)
{
    map_intern(s, map_key(value));
}

uint32_t
relevant_values(const struct calls *c, uint32_t call,
                uint32_t ret[RELEVANT_VALUES_MAX])
{
    uint32_t n = 0;
    bool truth = false; /* the result is a truth, not a value */

    switch (relevant_family(c->model)) {
    case FAMILY_NONE:
    case FAMILY_REGISTERS:
        return 0;
    case FAMILY_REGISTER:
        truth = c->function[call] == REGISTER_CAS;
        break;
    case FAMILY_SET:
        truth = true;
        break;
    case FAMILY_QUEUE:
        /* Empty is no value. */
        truth = c->result[call] == VALUE_NIL;
        break;
    }
    if (c->a[call] != VALUE_ABSENT)
        ret[n++] = c->a[call];
    if (c->b[call] != VALUE_ABSENT)
        ret[n++] = c->b[call];
    if (!truth && c->result[call] != VALUE_ABSENT)
        ret[n++] = c->result[call];
    return n;
}

/* A register with a value; two that share a number are both relevant. */
static uint32_t
seen_register(uint32_t key, uint32_t value)
{
    return (key * 2654435761u ^ value) * 2246822519u & INT32_MAX;
}

static void
relevant_name_reads(const struct calls *c, uint32_t call, struct map *s)
{
    struct txn_op op;

    for (uint32_t at = 0; txn_next(c, call, &at, &op);)
        if (op.kind == TXN_READ && op.known)
            seen_add(s, seen_register(op.key, op.count == 0 ? VALUE_NIL
                                                            : op.elements[0]));
}

static bool
relevant_writes(const struct calls *c, uint32_t call, const struct map *s)
{
    struct txn_op op;

    for (uint32_t at = 0; txn_next(c, call, &at, &op);)
        if (op.kind == TXN_WRITE &&
            seen_has(s, seen_register(op.key, op.value)))
            return true;
    return false;
}

static void
relevant_name(const struct calls *c, uint32_t call, struct map *s)
{
    uint32_t values[RELEVANT_VALUES_MAX];
    uint32_t n = relevant_values(c, call, values);

    if (relevant_family(c->model) == FAMILY_REGISTERS) {
        relevant_name_reads(c, call, s);
        return;
    }
    for (uint32_t i = 0; i < n; i++)
        seen_add(s, values[i]);
    for (uint32_t i = 0; i < call_list_count(c, call); i++)
        seen_add(s, call_list(c, call)[i]);
}

static bool
relevant_shares(const struct calls *c, uint32_t call, const struct map *s)
{
    uint32_t values[RELEVANT_VALUES_MAX];
    uint32_t n = relevant_values(c, call, values);

    if (relevant_family(c->model) == FAMILY_REGISTERS)
        return relevant_writes(c, call, s);
    /* A removal without an answer may have taken anything. */
    if (n == 0 && c->complete[call] == CALL_OPEN)
        return true;
    for (uint32_t i = 0; i < n; i++)
        if (seen_has(s, values[i]))
            return true;
    for (uint32_t i = 0; i < call_list_count(c, call); i++)
        if (seen_has(s, call_list(c, call)[i]))
            return true;
    return false;
}

bool
relevant_to_all(const struct calls *c, uint32_t call)
{
    return relevant_family(c->model) == FAMILY_REGISTER &&
           ((c->function[call] == REGISTER_CAS && c->result[call] == 0) ||
            c->function[call] == REGISTER_APPEND);
}

static void
relevant_all(const struct problem *p, uint8_t *role)
{
    for (uint32_t i = 0; i < p->count; i++)
        if (role[i] != SUPPOSED_FIRM)
            role[i] = SUPPOSED_MAYBE;
}

/* ---- texts that are appended to ---- */

/* With more of what firm calls saw, looking for pieces costs too much. */
#define RELEVANT_TEXT_MAX 16384

/* What the firm calls saw, one text after the other.  False: nothing is
 * appended, or something is compared or is no text. */
static bool
texts_seen(const struct problem *p, const uint8_t *role, struct buf *out)
{
    const struct calls *c = p->calls;
    bool appends = false;
    size_t len;

    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i), result = c->result[call];
        uint32_t put =
            c->function[call] == REGISTER_READ ? VALUE_NIL : c->a[call];

        appends |= c->function[call] == REGISTER_APPEND;
        if (c->function[call] == REGISTER_CAS || c->list[call] != 0 ||
            (put != VALUE_NIL && value_to_text(c, put, &len) == NULL))
            return false;
        if (role[i] != SUPPOSED_FIRM || result == VALUE_NIL ||
            result == VALUE_ABSENT)
            continue;
        const char *text = value_to_text(c, result, &len);
        if (text == NULL)
            return false;
        buf_append(out, text, len);
    }
    return appends && !out->truncated;
}

/* False: see texts_seen. */
static bool
relevant_texts(const struct problem *p, uint8_t *role)
{
    const struct calls *c = p->calls;
    CLEANUP(buf_release) struct buf seen;

    buf_init(&seen, RELEVANT_TEXT_MAX);
    if (!texts_seen(p, role, &seen))
        return false;
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);
        size_t len = 0;

        if (role[i] == SUPPOSED_FIRM)
            continue;
        const char *piece = c->function[call] == REGISTER_READ
                                ? NULL
                                : value_to_text(c, c->a[call], &len);
        bool shows = piece == NULL ||
                     memmem(buf_text(&seen), seen.len, piece, len) != NULL;
        role[i] = shows && c->function[call] != REGISTER_READ ? SUPPOSED_MAYBE
                                                              : SUPPOSED_OUT;
    }
    return true;
}

/* ---- models that say what is at stake ---- */

struct stakes {
    const struct problem *p;
    struct map subjects, places; /* that matter */
    struct map founded;          /* places of calls that matter */
    uint32_t last;               /* what is invoked later comes after them */
    bool all;
};

static struct model_stake
stakes_of(const struct calls *c, uint32_t call)
{
    struct model_stake stake = {.subject = VALUE_ABSENT};

    c->model->stake(c, call, &stake);
    return stake;
}

#define STAKE_PLACES_MAX 64u

/* At most 'STAKE_PLACES_MAX'; more: false, and everything is relevant. */
static bool
stakes_places(const struct calls *c, uint32_t call, uint32_t *ret,
              uint32_t *ret_count)
{
    *ret_count = 0;
    if (c->model->touches != NULL)
        *ret_count = c->model->touches(c, call, ret, STAKE_PLACES_MAX);
    return *ret_count <= STAKE_PLACES_MAX;
}

static void
stakes_add_places(struct stakes *s, uint32_t call, struct map *to)
{
    uint32_t places[STAKE_PLACES_MAX], count;

    if (!stakes_places(s->p->calls, call, places, &count)) {
        s->all = true;
        return;
    }
    for (uint32_t i = 0; i < count; i++)
        seen_add(to, places[i]);
}

static bool
stakes_at(struct stakes *s, uint32_t call, const struct map *places)
{
    uint32_t at[STAKE_PLACES_MAX], count;

    if (!stakes_places(s->p->calls, call, at, &count))
        s->all = true;
    for (uint32_t i = 0; i < count && i < STAKE_PLACES_MAX; i++)
        if (seen_has(places, at[i]))
            return true;
    return false;
}

static void
stakes_firm(struct stakes *s, uint32_t call)
{
    struct model_stake stake = stakes_of(s->p->calls, call);

    if (s->p->calls->complete[call] > s->last)
        s->last = s->p->calls->complete[call];
    s->all |= stake.needs_all || stake.shakes_all;
    if (stake.subject != VALUE_ABSENT)
        seen_add(&s->subjects, stake.subject);
    if (stake.needs_places)
        stakes_add_places(s, call, &s->places);
    stakes_add_places(s, call, &s->founded);
}

/* One of the others: what is about a subject at a place that matters matters
 * with all calls about it ('subjects' pass), then these are taken. */
static void
stakes_other(struct stakes *s, uint32_t i, bool subjects, uint8_t *role)
{
    uint32_t call = problem_call(s->p, i);
    struct model_stake stake = stakes_of(s->p->calls, call);
    bool known = stake.subject != VALUE_ABSENT, taken;

    if (s->p->calls->invoke[call] > s->last)
        return;
    s->all |= stake.shakes_all;
    if (stake.idle || stake.founds)
        return;
    taken = known && seen_has(&s->subjects, stake.subject);
    if (!taken && (subjects || !known))
        taken = stakes_at(s, call, &s->places);
    if (!taken)
        return;
    if (subjects && known)
        seen_add(&s->subjects, stake.subject);
    if (subjects)
        return;
    role[i] = SUPPOSED_MAYBE;
    stakes_add_places(s, call, &s->founded);
}

/* False: everything is relevant. */
static bool
relevant_stakes(const struct problem *p, uint8_t *role)
{
    const struct calls *c = p->calls;
    struct stakes s = {.p = p};

    for (uint32_t i = 0; i < p->count; i++) {
        if (role[i] == SUPPOSED_FIRM)
            stakes_firm(&s, problem_call(p, i));
        else
            role[i] = SUPPOSED_OUT;
    }
    for (int pass = 0; pass < 2; pass++)
        for (uint32_t i = 0; i < p->count && !s.all; i++)
            if (role[i] == SUPPOSED_OUT)
                stakes_other(&s, i, pass == 0, role);
    for (uint32_t i = 0; i < p->count && !s.all; i++)
        if (role[i] == SUPPOSED_OUT &&
            stakes_of(c, problem_call(p, i)).founds &&
            (c->model->touches == NULL ||
             stakes_at(&s, problem_call(p, i), &s.founded)))
            role[i] = SUPPOSED_MAYBE;
    map_release(&s.subjects);
    map_release(&s.places);
    map_release(&s.founded);
    return !s.all;
}

/* Any write that overlaps the firm calls may explain a refusal. For the older
 * values that no call names, the initial one stands in. False: it cannot,
 * because a firm call expects it. */
static bool
relevant_to_refusals(const struct problem *p, uint8_t *role, struct map *s)
{
    const struct calls *c = p->calls;
    uint32_t initial = c->initial == VALUE_ABSENT ? VALUE_NIL : c->initial;
    uint32_t from = CALL_OPEN, to = 0;

    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);

        if (role[i] != SUPPOSED_FIRM) {
            role[i] = SUPPOSED_OUT;
            continue;
        }
        relevant_name(c, call, s);
        from = c->invoke[call] < from ? c->invoke[call] : from;
        to = c->complete[call] > to ? c->complete[call] : to;
    }
    if (seen_has(s, initial))
        return false;
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);

        if (c->complete[call] >= from && c->invoke[call] <= to &&
            !c->model->pure(c, call))
            relevant_name(c, call, s);
    }
    return true;
}

void
relevant_maybes(const struct problem *p, uint8_t *role)
{
    const struct calls *c = p->calls;
    struct map s = {.count = 0};

    if (c->model->stake != NULL) {
        if (!relevant_stakes(p, role))
            relevant_all(p, role);
        return;
    }
    if (c->model->step == model_kv.step && relevant_texts(p, role))
        return;
    bool all = relevant_family(c->model) == FAMILY_NONE;

    for (uint32_t i = 0; i < p->count && !all; i++) {
        uint32_t call = problem_call(p, i);
        bool firm = role[i] == SUPPOSED_FIRM;

        if (firm)
            relevant_name(c, call, &s);
        else
            role[i] = SUPPOSED_OUT;
        all = relevant_to_all(c, call) &&
              (firm || c->function[call] == REGISTER_APPEND);
    }
    if (all && c->model == &model_cas_register)
        all = !relevant_to_refusals(p, role, &s);
    if (all)
        relevant_all(p, role);
    /* In one direction, a chain of compare-and-sets takes a pass per link. */
    for (bool more = !all, back = true; more; back = !back) {
        more = false;
        for (uint32_t n = 0; n < p->count; n++) {
            uint32_t i = back ? p->count - 1 - n : n, call = problem_call(p, i);

            if (role[i] != SUPPOSED_OUT || !relevant_shares(c, call, &s))
                continue;
            role[i] = SUPPOSED_MAYBE;
            relevant_name(c, call, &s);
            more = true;
        }
    }
    map_release(&s);
}

struct problem
relevant_part(const struct problem *p, const uint32_t *core,
              uint32_t core_count, uint32_t **ret_members)
{
    uint8_t *role = xcalloc((size_t)p->count + 1, 1);
    struct problem part = *p;
    uint32_t at = 0;

    for (uint32_t i = 0; i < p->count; i++) {
        role[i] = SUPPOSED_MAYBE;
        if (at < core_count && core[at] == problem_call(p, i)) {
            role[i] = SUPPOSED_FIRM;
            at++;
        }
    }
    relevant_maybes(p, role);
    part.count = 0;
    for (uint32_t i = 0; i < p->count; i++)
        part.count += role[i] != SUPPOSED_OUT;
    *ret_members = xcalloc((size_t)part.count + 1, sizeof(**ret_members));
    part.members = *ret_members;
    part.count = 0;
    for (uint32_t i = 0; i < p->count; i++)
        if (role[i] != SUPPOSED_OUT)
            (*ret_members)[part.count++] = problem_call(p, i);
    free(role);
    return part;
}
