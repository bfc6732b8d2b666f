/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "analyzer/losses/balances.h"

/* By account: the part of a read's balance that no settled transfer explains,
 * and what the remaining unsettled transfers can take and add. */
struct account {
    int64_t settled, rest, out, in;
};

static void
bank_mark_unsure(struct bank *b, const struct table *t)
{
    const struct attempts *a = &t->attempts;
    CLEANUP_FREE bool *by_event = xcalloc(t->event_count + 1ul, sizeof(bool));

    for (uint32_t op = 0; op < t->operations.count; op++) {
        bool unsure = false;

        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at))
            unsure |= a->answer[at] == TABLE_NONE
                          ? a->outcome[at] != OUTCOME_FAIL
                          : t->answers[a->answer[at]].code == CODE_OK;
        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at))
            by_event[MIN(a->complete[at], t->event_count)] = unsure;
    }
    for (uint32_t i = 0; i < b->calls->count; i++)
        b->unsure[i] = b->refused[i] && by_event[call_end_event(b->calls, i)];
}

void
bank_init(struct bank *b, const struct calls *c, const struct table *t)
{
    *b = (struct bank){.calls = c,
                       .refused = calls_refused(c, t),
                       .unsure = xcalloc(c->count + 1ul, sizeof(*b->unsure)),
                       .settled = xcalloc(c->count + 1ul, sizeof(*b->settled)),
                       .unsettled =
                           xcalloc(c->count + 1ul, sizeof(*b->unsettled))};
    if (!t->outline)
        bank_mark_unsure(b, t);
    map_intern(&b->names, map_key(VALUE_NIL));
    for (uint32_t i = 0; i < c->count; i++) {
        const struct access a = access_first(c, i);
        struct amount n;

        for (uint32_t k = 0;
             a.kind == ACCESS_ADD && access_amount(c, &a, k, &n); k++)
            map_intern(&b->names, map_key(n.key));
    }
    b->accounts = xcalloc(b->names.count, sizeof(*b->accounts));
}

void
bank_release(struct bank *b)
{
    map_release(&b->names);
    free(b->refused);
    free(b->unsure);
    free(b->accounts);
    free(b->settled);
    free(b->unsettled);
}

static bool
bank_possible(const struct bank *b, uint32_t account)
{
    const struct account *a = &b->accounts[account];

    return account == 0 || (a->rest >= -a->out && a->rest <= a->in);
}

/* Adds to what the transfer can still move, and to what is unexplained. */
static void
bank_adjust(struct bank *b, const struct transfer *x, int open, int rest)
{
    b->accounts[x->from].out += open * x->amount;
    b->accounts[x->to].in += open * x->amount;
    b->accounts[x->from].rest -= rest * x->amount;
    b->accounts[x->to].rest += rest * x->amount;
}

/* Returns whether some of the first 'count' unsettled transfers explain the
 * rest. */
static bool
bank_search(struct bank *b, uint32_t count)
{
    const struct transfer *x;
    bool found = false;

    if (count == 0 || ++b->steps > BANK_STEPS_MAX)
        return true;
    x = &b->unsettled[count - 1];
    bank_adjust(b, x, -1, 0);
    for (int applied = 0; applied <= 1 && !found; applied++) {
        bank_adjust(b, x, 0, -applied);
        found = bank_possible(b, x->from) && bank_possible(b, x->to) &&
                bank_search(b, count - 1);
        bank_adjust(b, x, 0, applied);
    }
    bank_adjust(b, x, 1, 0);
    return found;
}

void
bank_settle(struct bank *b, const struct transfer *x, int times)
{
    b->accounts[x->from].settled -= times * x->amount;
    b->accounts[x->to].settled += times * x->amount;
}

/* Takes in the transfers that began before the read ended, and settles those
 * that were acknowledged before it began. */
bool
bank_advance(struct bank *b, uint32_t read)
{
    const struct calls *c = b->calls;
    uint32_t kept = 0;

    for (;
         b->next_call < c->count && c->invoke[b->next_call] < c->complete[read];
         b->next_call++) {
        uint32_t i = b->next_call;
        uint32_t complete = b->refused[i] ? CALL_OPEN : c->complete[i];
        const struct access a = access_first(c, i);
        struct amount from, to;

        if (a.kind != ACCESS_ADD || (b->refused[i] && !b->unsure[i]))
            continue;
        if (!access_amount(c, &a, 0, &from) || !access_amount(c, &a, 1, &to) ||
            !to.usable || to.number < 0)
            return false;
        b->unsettled[b->unsettled_count++] =
            (struct transfer){.call = i,
                              .from = map_get(&b->names, map_key(from.key)),
                              .to = map_get(&b->names, map_key(to.key)),
                              .invoke = c->invoke[i],
                              .complete = complete,
                              .amount = to.number};
        b->open_count += complete == CALL_OPEN;
    }
    for (uint32_t i = 0; i < b->unsettled_count; i++) {
        const struct transfer *x = &b->unsettled[i];

        if (x->complete < c->invoke[read]) {
            bank_settle(b, x, 1);
            b->settled[b->settled_count++] = *x;
        } else {
            b->unsettled[kept++] = *x;
        }
    }
    b->unsettled_count = kept;
    return true;
}

bool
bank_explains(struct bank *b, uint32_t read, char why[static BANK_WHY_MAX])
{
    const struct calls *c = b->calls;
    const struct access all = access_first(c, read);
    struct amount n;
    uint32_t count = 0;
    int64_t total = 0;
    char name[64];

    b->steps = 0;
    for (uint32_t i = 0; i < b->names.count; i++)
        b->accounts[i] = (struct account){.settled = b->accounts[i].settled,
                                          .rest = -b->accounts[i].settled};
    for (uint32_t k = 0; access_amount(c, &all, k, &n); k++) {
        uint32_t account = map_get(&b->names, map_key(n.key));

        if (!n.usable)
            return true;
        if (account != MAP_NONE)
            b->accounts[account].rest += n.number;
        total += account != MAP_NONE ? n.number : 0;
    }
    if (total != -b->accounts[0].settled)
        return true;
    while (count < b->unsettled_count &&
           b->unsettled[count].invoke < c->complete[read])
        bank_adjust(b, &b->unsettled[count++], 1, 0);
    for (uint32_t i = 1; i < b->names.count; i++) {
        const struct account *a = &b->accounts[i];

        if (bank_possible(b, i))
            continue;
        snprintf(
            why, BANK_WHY_MAX,
            "shows %" PRId64 " in account %s; the transfers allow only "
            "%" PRId64 " to %" PRId64,
            a->settled + a->rest,
            value_print(c, (uint32_t)b->names.keys[i].lo, name, sizeof(name)),
            a->settled - a->out, a->settled + a->in);
        return false;
    }
    snprintf(why, BANK_WHY_MAX,
             "shows balances that the acknowledged transfers do not give, with "
             "or without any of the %u concurrent or indeterminate ones",
             count);
    return bank_search(b, count);
}

bool
bank_would_explain(struct bank *b, uint32_t read, const struct transfer *x,
                   int times)
{
    char why[BANK_WHY_MAX];
    bool passes;

    bank_settle(b, x, times);
    passes = bank_explains(b, read, why);
    bank_settle(b, x, -times);
    return passes;
}
