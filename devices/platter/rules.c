/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/cleanup.h"
#include "devices/platter/rules.h"

static const char *const request_names[REQUEST_COUNT] = {
    "read", "write", "flush", "zero", "trim"};

static const char *const rule_act_names[] = {"error", "delay", "stall",
                                             "lie",   "stale", "hold"};

void
rules_init(struct rules *r, uint64_t seed)
{
    memset(r, 0, sizeof(*r));
    rng_init(&r->rng, seed);
}

const char *
request_name(enum request k)
{
    assert(k < REQUEST_COUNT);
    return request_names[k];
}

const char *
rule_act_name(enum rule_act act)
{
    return rule_act_names[act];
}

unsigned
request_kinds_parse(const char *name)
{
    if (strcmp(name, "any") == 0)
        return (1u << REQUEST_COUNT) - 1;
    if (strcmp(name, "write") == 0)
        return 1u << REQUEST_WRITE | 1u << REQUEST_ZERO | 1u << REQUEST_TRIM;
    for (unsigned k = 0; k < REQUEST_COUNT; k++)
        if (strcmp(name, request_names[k]) == 0)
            return 1u << k;
    return 0;
}

unsigned
rules_add(struct rules *r, const struct rule *rule)
{
    struct rule *mine;

    assert(rule->kinds != 0 && (rule->act != RULE_ERROR || rule->error > 0));
    if (r->count == RULE_COUNT_MAX)
        return 0;
    mine = &r->rules[r->count++];
    *mine = *rule;
    mine->id = ++r->last_id;
    mine->seen = mine->hit = 0;
    return mine->id;
}

static void
rules_remove_at(struct rules *r, unsigned i)
{
    r->count--;
    memmove(&r->rules[i], &r->rules[i + 1],
            (r->count - i) * sizeof(r->rules[0]));
}

bool
rules_remove(struct rules *r, unsigned id)
{
    for (unsigned i = 0; i < r->count; i++) {
        if (r->rules[i].id != id)
            continue;
        rules_remove_at(r, i);
        return true;
    }
    return false;
}

void
rules_clear(struct rules *r, const char *owner)
{
    for (unsigned i = r->count; i > 0; i--)
        if (owner == NULL || strcmp(r->rules[i - 1].owner, owner) == 0)
            rules_remove_at(r, i - 1);
}

void
rules_spare(struct rules *r, const char *owner, enum rule_act act,
            unsigned kinds)
{
    for (unsigned i = r->count; i > 0; i--) {
        struct rule *rule = &r->rules[i - 1];

        if (rule->act != act || strcmp(rule->owner, owner) != 0)
            continue;
        rule->kinds &= ~kinds;
        if (rule->kinds == 0)
            rules_remove_at(r, i - 1);
    }
}

unsigned
rules_kinds(const struct rules *r, enum rule_act act)
{
    unsigned kinds = 0;

    for (unsigned i = 0; i < r->count; i++)
        if (r->rules[i].act == act)
            kinds |= r->rules[i].kinds;
    return kinds;
}

void
rules_note_stalled(struct rules *r, enum request kind)
{
    for (unsigned i = 0; i < r->count; i++) {
        struct rule *rule = &r->rules[i];
        bool mine = rule->act == RULE_STALL && (rule->kinds >> kind & 1);

        rule->seen += mine;
        rule->hit += mine;
    }
}

bool
rules_hold_flush(const struct rules *r, uint64_t number)
{
    for (unsigned i = 0; i < r->count; i++)
        if (r->rules[i].act == RULE_HOLD && r->rules[i].passed < number)
            return true;
    return false;
}

static bool
rule_matches(const struct rule *r, enum request kind, uint64_t offset,
             uint64_t length)
{
    if ((r->kinds >> kind & 1) == 0)
        return false;
    if (kind == REQUEST_FLUSH) /* is of the whole disk, not of a range */
        return r->end == UINT64_MAX;
    return offset < r->end && offset + length > r->start;
}

static bool
rule_hits(struct rule *r, struct rng *rng)
{
    r->seen++;
    if (r->seen < r->nth)
        return false;
    if (r->count > 0 && r->hit >= r->count)
        return false;
    if (r->ppm < RULE_PPM_ALWAYS && rng_below(rng, RULE_PPM_ALWAYS) >= r->ppm)
        return false;
    r->hit++;
    return true;
}

static uint64_t
rule_delay(struct rule *r, struct rng *rng)
{
    r->seen++;
    r->hit++;
    return r->delay_ns + (r->jitter_ns > 0 ? rng_below(rng, r->jitter_ns) : 0);
}

struct rule_decision
rules_decide(struct rules *r, enum request kind, uint64_t offset,
             uint64_t length)
{
    struct rule_decision d = {.error = 0};

    assert(kind < REQUEST_COUNT);
    for (unsigned i = 0; i < r->count; i++) {
        struct rule *rule = &r->rules[i];

        if (!rule_matches(rule, kind, offset, length))
            continue;
        if (rule->act == RULE_DELAY) {
            d.delay_ns += rule_delay(rule, &r->rng);
        } else if (rule->act == RULE_ERROR && rule_hits(rule, &r->rng) &&
                   d.error == 0) {
            d.error = rule->error;
            d.lose = rule->lose;
        }
    }
    r->delayed[kind] += d.delay_ns > 0;
    r->errors[kind] += d.error != 0;
    return d;
}
