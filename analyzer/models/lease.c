/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A lock that is lent for a time (C. Gray and D. Cheriton, "Leases", 1989). The
 * promise that is judged: nobody else gets it before the owner released it, or
 * before the time has passed for which it was lent.
 *
 * The history's clock is not the system's, and nobody saw when a call took
 * effect.  So all is bounded in the accused's favour: a lease runs from the
 * invocation of what lent it, for its ttl less the skew (--initial, in
 * milliseconds; else a tenth of the ttl), and who takes it over does so as late
 * as when it was answered.  Without times a lease with a ttl may expire at any
 * moment; one without a ttl ends by release or an expire in the history. A
 * takeover is linearized after the earliest expiry of the old lease, and so is
 * each call that follows it. An owner's late call lends from no earlier than
 * its previous one did.
 *
 * State: the owner, or NIL; its term; the last expiry that a call relied on.
 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/models/lease.h"
#include "analyzer/models/registry.h"

enum {
    STATE_OWNER,
    STATE_UNTIL,
    STATE_SPAN = 3,
    STATE_EXPIRED = 5,
    STATE_WORDS = 7
};

/* Longer ones never expire within a history; products do not overflow. */
#define TTL_MAX_MS (INT64_C(1) << 40)

/* Reads a number of units, or a duration such as "5s". */
static bool
lease_parse_ms(const char *text, double unit_ms, double *ret)
{
    int64_t ns;
    char *end;

    *ret = strtod(text, &end) * unit_ms;
    if (end != text && *end == '\0')
        return true;
    if (!duration_parse(text, &ns))
        return false;
    *ret = (double)ns / (double)NS_PER_MS;
    return true;
}

/* Returns whether the field, which may be NULL, limits the lease. */
static bool
lease_ttl_ms(struct calls *c, uint64_t line, const struct tree *t,
             double unit_ms, int64_t *ret)
{
    double ms = -1;

    if (t == NULL)
        return false;
    if (t->kind == TREE_INT || t->kind == TREE_REAL) {
        ms = unit_ms * (t->kind == TREE_INT ? (double)t->integer : t->real);
    } else if (t->kind >= TREE_LIST ||
               (tree_is_text(t) && strpbrk(t->text, "0123456789") != NULL &&
                !lease_parse_ms(t->text, unit_ms, &ms))) {
        unjudged_doubt(
            &c->unjudged, DOUBT_HISTORY, line,
            "the ttl is neither a number nor a duration such as \"5s\"");
        return false;
    }
    if (!(ms >= 0))
        return false;
    *ret = ms > (double)TTL_MAX_MS ? TTL_MAX_MS : (int64_t)ms;
    return true;
}

static int
lease_initial(struct calls *c, const char *text, uint32_t *ret,
              struct error *err)
{
    double ms;

    if (!lease_parse_ms(text, 1, &ms))
        return error_set(err, ERROR_CONFIG,
                         "model 'lease' takes the clock skew as a number of "
                         "milliseconds or a duration, not '%.64s'",
                         text);
    *ret = value_of_int(c, ms > (double)TTL_MAX_MS ? TTL_MAX_MS + 1
                           : ms > 0                ? (int64_t)(ms + 0.999)
                                                   : 0);
    return 0;
}

/* 'value' says for how long it was lent: what was asked for, or granted. */
static int64_t
lease_until(struct calls *c, const struct record *invoke,
            const struct tree *value)
{
    int64_t ttl, skew;

    if (!lease_ttl_ms(c, invoke->line, tree_get(value, "ttl_s"), 1000, &ttl) &&
        !lease_ttl_ms(c, invoke->line, tree_get(value, "ttl_ms"), 1, &ttl) &&
        !lease_ttl_ms(c, invoke->line, tree_get(value, "ttl"), 1, &ttl)) {
        return LEASE_UNTIL_NEVER;
    }
    if (invoke->time_ns < 0) {
        return INT64_MIN;
    }
    if (c->initial == VALUE_ABSENT || !value_to_int(c, c->initial, &skew)) {
        skew = ttl / 10 + 1;
    }
    skew = skew < 0 ? 0 : skew;
    return skew > ttl ? INT64_MIN : invoke->time_ns + (ttl - skew) * NS_PER_MS;
}

static enum decoded
lease_decode(struct calls *c, const struct record *invoke,
             const struct record *end, struct call *ret, struct error *err)
{
    static const struct function_alias aliases[] = {
        {"lock", LEASE_ACQUIRE},
        {"grant", LEASE_ACQUIRE},
        {"unlock", LEASE_RELEASE},
        {"revoke", LEASE_RELEASE},
        {"keepalive", LEASE_RENEW},
        {"refresh", LEASE_RENEW},
        {"extend", LEASE_RENEW},
        {"get", LEASE_READ},
        {NULL, 0},
    };
    bool ok = model_ended(end) == ENDED_OK;
    uint32_t words[LEASE_CALL_WORDS];

    if (!model_named_function(c, invoke, aliases, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    uint8_t f = ret->function;
    lock_decode_words(c, invoke, end, f == LEASE_ACQUIRE, ret);
    ret->b = lock_name(c, invoke, ret);
    ret->result = VALUE_ABSENT;
    if (f == LEASE_EXPIRE && tree_get(invoke->value, "owner") == NULL) {
        ret->a = VALUE_ABSENT; /* nobody's process: the system's */
    }
    if (f == LEASE_READ) {
        ret->a = VALUE_ABSENT;
        if (!ok || (tree_is_nil(end->value) && !c->strict)) {
            return DECODED_DROP;
        }
        const struct tree *owner = end->value->kind == TREE_MAP
                                       ? tree_get(end->value, "owner")
                                       : end->value;
        ret->result = model_value_or_nil(c, owner);
    }
    model_put64(words + LEASE_CALL_END,
                ok && end->time_ns >= 0 ? end->time_ns : INT64_MAX);
    int64_t until = f == LEASE_ACQUIRE || f == LEASE_RENEW
                        ? lease_until(c, invoke, invoke->value)
                        : 0;
    if (until == LEASE_UNTIL_NEVER && ok) {
        until = lease_until(c, invoke, end->value);
    }
    if (ok && until > 0 && lease_until(c, invoke, end->value) < until) {
        ret->used &= (uint8_t)~USED_ANSWER; /* it grants less than was asked */
    }
    model_put64(words + LEASE_CALL_UNTIL,
                f == LEASE_RENEW && until == LEASE_UNTIL_NEVER
                    ? LEASE_UNTIL_SAME
                    : until);
    model_put64(words + LEASE_CALL_SENT, until == 0 ? 0 : invoke->time_ns);
    ret->list = calls_list(c, words, LEASE_CALL_WORDS);
    return model_plain_end(end);
}

static bool
lease_is_timed(int64_t until)
{
    return until != INT64_MIN && until < LEASE_UNTIL_SAME;
}

/* A retry may get the stored response of an earlier attempt, whose TTL has been
 * running since. */
static void
lease_fold(struct calls *c, const struct call *kept, const struct call *other)
{
    uint32_t *words = &c->lists[kept->list + 1];
    int64_t until = model_get64(words + LEASE_CALL_UNTIL);
    int64_t sent = model_get64(words + LEASE_CALL_SENT);
    int64_t earlier = model_get64(&c->lists[other->list + 1 + LEASE_CALL_SENT]);

    if (earlier < 0 || earlier >= sent)
        return;
    model_put64(words + LEASE_CALL_SENT, earlier);
    if (lease_is_timed(until))
        model_put64(words + LEASE_CALL_UNTIL, until - (sent - earlier));
}

struct lease_term
lease_term_of(const struct calls *c, uint32_t call)
{
    int64_t until = model_get64(call_list(c, call) + LEASE_CALL_UNTIL);
    int64_t sent = model_get64(call_list(c, call) + LEASE_CALL_SENT);

    return (struct lease_term){until, lease_is_timed(until) ? until - sent : 0};
}

struct lease_term
lease_term_renew(const struct calls *c, uint32_t call, struct lease_term old)
{
    struct lease_term t = lease_term_of(c, call);
    int64_t sent = model_get64(call_list(c, call) + LEASE_CALL_SENT);

    if (!lease_is_timed(old.until))
        return t.until == LEASE_UNTIL_SAME ? old : t;
    if (t.until == LEASE_UNTIL_SAME)
        t = (struct lease_term){sent + old.span_ns, old.span_ns};
    if (lease_is_timed(t.until))
        t.until = MAX(t.until, old.until - old.span_ns + t.span_ns);
    return t;
}

static void
lease_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    (void)c;
    (void)key;
    model_state_resize(out, STATE_WORDS);
    out->words[STATE_OWNER] = VALUE_NIL;
    model_put64(out->words + STATE_EXPIRED, INT64_MIN);
}

static bool
lease_same(uint32_t a, uint32_t b)
{
    return a == b || a == VALUE_ABSENT || b == VALUE_ABSENT;
}

/* Whether the clock allows that the lease had expired when the call took
 * effect. */
static bool
lease_over(const struct calls *c, uint32_t call, const struct model_state *s)
{
    int64_t until = model_get64(s->words + STATE_UNTIL);

    return until != LEASE_UNTIL_NEVER &&
           (c->complete[call] == CALL_OPEN ||
            model_get64(call_list(c, call) + LEASE_CALL_END) >= until);
}

static bool
lease_step(const struct calls *c, uint32_t call, const struct model_state *in,
           struct model_state *out)
{
    uint32_t owner = in->words[STATE_OWNER], mine = c->a[call];
    struct lease_term term = {model_get64(in->words + STATE_UNTIL),
                              model_get64(in->words + STATE_SPAN)};
    int64_t expired = model_get64(in->words + STATE_EXPIRED);
    uint8_t f = c->function[call];
    bool free = owner == VALUE_NIL, legal;
    bool again = owner == mine && mine != VALUE_ABSENT;

    model_state_copy(out, in);
    if (c->complete[call] != CALL_OPEN &&
        model_get64(call_list(c, call) + LEASE_CALL_END) < expired)
        return false;
    switch (f) {
    case LEASE_ACQUIRE:
        legal = free || again || lease_over(c, call, in);
        break;
    case LEASE_EXPIRE:
        legal = !free && lease_same(owner, mine) &&
                (lease_over(c, call, in) || term.until == LEASE_UNTIL_NEVER);
        break;
    case LEASE_READ:
        return c->complete[call] == CALL_OPEN || c->result[call] == owner ||
               (owner == VALUE_ABSENT && c->result[call] != VALUE_NIL) ||
               (c->result[call] == VALUE_NIL && lease_over(c, call, in));
    default:
        legal = !free && lease_same(owner, mine);
    }
    if (!legal) {
        return c->complete[call] == CALL_OPEN; /* refused */
    }
    if (!free && term.until != LEASE_UNTIL_NEVER &&
        (f == LEASE_EXPIRE || (f == LEASE_ACQUIRE && !again)))
        expired = MAX(expired, term.until);
    /* All later responses follow this invocation, so states need not differ. */
    if ((f == LEASE_ACQUIRE || f == LEASE_RENEW) &&
        model_get64(call_list(c, call) + LEASE_CALL_SENT) >= expired)
        expired = INT64_MIN;
    if (f == LEASE_RENEW || (f == LEASE_ACQUIRE && again)) {
        term = lease_term_renew(c, call, term);
    } else if (f == LEASE_ACQUIRE) {
        out->words[STATE_OWNER] = mine;
        term = lease_term_of(c, call);
    } else {
        out->words[STATE_OWNER] = VALUE_NIL;
        term = (struct lease_term){0};
    }
    model_put64(out->words + STATE_UNTIL, term.until);
    model_put64(out->words + STATE_SPAN, term.span_ns);
    model_put64(out->words + STATE_EXPIRED, expired);
    return true;
}

static bool
lease_pure(const struct calls *c, uint32_t call)
{
    return c->function[call] == LEASE_READ;
}

static void
lease_describe_state(const struct calls *c, const struct model_state *s,
                     struct buf *out)
{
    int64_t until = model_get64(s->words + STATE_UNTIL);

    if (s->words[STATE_OWNER] == VALUE_NIL) {
        buf_puts(out, "the lease is free");
        return;
    }
    buf_puts(out, "the lease is held");
    if (s->words[STATE_OWNER] != VALUE_ABSENT) {
        buf_puts(out, " by ");
        model_words_value(c, s->words[STATE_OWNER], out);
    }
    if (until != LEASE_UNTIL_NEVER && until != INT64_MIN) {
        buf_printf(out, " until %" PRId64 " ms at least", until / NS_PER_MS);
    }
}

static const char *const lease_functions[] = {
    [LEASE_ACQUIRE] = "acquire", [LEASE_RELEASE] = "release",
    [LEASE_RENEW] = "renew",     [LEASE_EXPIRE] = "expire",
    [LEASE_READ] = "read",       NULL};

static const struct engine_ops *const lease_engines[] = {&engine_lease, NULL};

const struct model_ops model_lease = {
    .name = "lease",
    .description = "a lock that is lent for a time, renewed, or expires",
    .functions = lease_functions,
    .pairs = true,
    .fields = LOCK_FIELDS,
    .decode = lease_decode,
    .fold = lease_fold,
    .prepare = lock_prepare,
    .initial = lease_initial,
    .init = lease_init,
    .step = lease_step,
    .pure = lease_pure,
    .describe = lock_describe,
    .describe_state = lease_describe_state,
    .exact = lease_engines,
};
