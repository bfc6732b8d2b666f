/* SPDX-License-Identifier: Apache-2.0 */
/* Opportunities of requests that contended with another one. */
#include "config.h"

#include <fnmatch.h>

#include <sys/param.h>

#include "analyzer/calls/decode.h"
#include "analyzer/calls/functions.h"
#include "analyzer/models/registry.h"
#include "analyzer/opportunities/scan.h"
#include "base/compare.h"
#include "base/grpc-status.h"

static void
rivals_count(struct scan *s, enum property p, uint32_t call, uint32_t rival,
             uint32_t key)
{
    scan_count(s, (struct opportunity){p, call, rival, key, VALUE_ABSENT,
                                       VALUE_ABSENT});
}

/* Counts the transactions that read a key while another one wrote it. */
void
scan_conflicts(struct scan *s)
{
    const struct calls *c = s->calls;
    /* Has 1 + the key's reader and writer that end last. */
    CLEANUP_FREE struct contended {
        uint32_t key, last[2];
    } *cells = xcalloc(SCAN_CELLS, sizeof(*cells));
    CLEANUP_FREE bool *counted = xcalloc(c->count + 1ul, sizeof(*counted));
    struct access a;

    for (uint32_t call = 0; call < s->end; call++)
        for (uint32_t at = 0; scan_next(s, call, &at, &a);) {
            struct contended *k = &cells[scan_cell(0, a.key)];
            bool writes = a.kind != ACCESS_READ;
            uint32_t rival, reader;

            if (a.kind == ACCESS_OTHER)
                continue;
            if (k->key != a.key)
                *k = (struct contended){.key = a.key};
            if (k->last[writes] == 0 ||
                c->complete[k->last[writes] - 1] < c->complete[call])
                k->last[writes] = call + 1;
            rival = k->last[!writes] - 1;
            reader = writes ? rival : call;
            if (rival == SCAN_NONE || counted[reader] ||
                c->process[rival] == c->process[call] ||
                (!s->untimed && c->complete[rival] < c->invoke[call]))
                continue;
            counted[reader] = true;
            rivals_count(s, PROPERTY_ISOLATION, reader, writes ? call : rival,
                         a.key);
        }
}

/* A read orders two writes if it shows one and not the other. Counts those
 * whose keys an earlier read had ordered. */
void
scan_forks(struct scan *s)
{
    const struct calls *c = s->calls;
    CLEANUP(map_release) struct map ordered = {0};

    for (uint32_t call = 0; call < s->end; call++) {
        const uint32_t *list = call_list(c, call);
        bool has[2] = {false, false};
        uint32_t group = UINT32_MAX, *earlier;

        for (uint32_t i = 1; i < call_list_count(c, call); i += 2) {
            has[list[i] != VALUE_NIL] = true;
            group = MIN(group, list[i - 1]);
        }
        if (c->function[call] != LONG_FORK_READ || !has[0] || !has[1])
            continue;
        earlier = map_put(&ordered, map_key(group));
        if (*earlier != MAP_NONE)
            rivals_count(s, PROPERTY_ISOLATION, call, *earlier, group);
        *earlier = call;
    }
}

/* An acquisition that timed out has waited too, unless a fault may have kept it
 * from arriving. */
static bool
rivals_has_waited(const struct scan *s, uint32_t call, uint32_t proof)
{
    const struct calls *c = s->calls;

    if (c->complete[call] != CALL_OPEN)
        return c->invoke[proof] < c->complete[call];
    return s->out->table != NULL && c->end_line[proof] < c->end_line[call] &&
           risks_between(&s->out->risks, scan_event(s, c->line[call]),
                         scan_event(s, c->end_line[proof]), false) == 0;
}

/* Counts the acquisitions that were waiting when the holder sent its release or
 * a renewal. */
void
scan_waiters(struct scan *s)
{
    const struct calls *c = s->calls;
    CLEANUP(map_release) struct map next_proof = {0};

    for (uint32_t call = s->end; call-- > 0;) {
        uint32_t *proof = map_put(&next_proof, map_key(c->key[call]));

        if (c->function[call] > LEASE_RENEW)
            continue;
        if (c->function[call] != LOCK_ACQUIRE)
            *proof = c->complete[call] == CALL_OPEN ? *proof : call;
        else if (*proof != MAP_NONE && rivals_has_waited(s, call, *proof) &&
                 (c->a[call] == VALUE_ABSENT || c->a[call] != c->a[*proof]))
            rivals_count(s, PROPERTY_MUTUAL_EXCLUSION, call, *proof,
                         c->key[call]);
    }
}

COMPARATOR(failure_compare, struct failed_call, ASC(key) || ASC(line));

static struct failed_call *
rivals_sort_failures(const struct calls *c)
{
    struct failed_call *all = xcalloc(c->failed_count + 1ul, sizeof(*all));

    if (c->failed_count > 0)
        memcpy(all, c->failed, c->failed_count * sizeof(*all));
    qsort(all, c->failed_count, sizeof(*all), failure_compare);
    return all;
}

/* For locks that refuse instead of waiting: counts the holds during which
 * another owner's request failed, unless a fault explains that. */
void
scan_refusals(struct scan *s)
{
    const struct calls *c = s->calls;
    CLEANUP_FREE struct failed_call *all = NULL;
    CLEANUP(map_release) struct map acquired = {0};

    if (c->failed_count == 0)
        return;
    all = rivals_sort_failures(c);
    for (uint32_t call = 0; call < s->end; call++) {
        uint32_t *line =
            map_put(&acquired, (struct id128){c->key[call], c->a[call]});
        struct failed_call from = {.key = c->key[call], .line = *line};
        uint32_t at, event;

        if (c->complete[call] == CALL_OPEN || c->function[call] > LOCK_RELEASE)
            continue;
        *line =
            c->function[call] == LOCK_ACQUIRE ? c->end_line[call] : MAP_NONE;
        at = LOWER_BOUND(c->failed_count, i,
                         failure_compare(&all[i], &from) < 0);
        if (c->function[call] == LOCK_ACQUIRE || at == c->failed_count ||
            all[at].key != from.key || all[at].line >= c->line[call] ||
            all[at].value == c->a[call])
            continue;
        event = scan_event(s, all[at].line);
        if (risks_between(&s->out->risks, event, event, false) == 0)
            opportunities_add(s->out, PROPERTY_MUTUAL_EXCLUSION, event, event);
    }
}

/* Returns whether the event began a renewal that was refused by the node which
 * served the holder. Another node may refuse all requests. */
static bool
rivals_renewal_was_refused(const struct opportunities *o, uint32_t event,
                           uint32_t served)
{
    const struct table *t = o->table;
    uint32_t op =
        LOWER_BOUND(t->operations.count, i, t->operations.invoke[i] < event);

    if (op == t->operations.count || t->operations.invoke[op] != event ||
        !string_is(operation_name(t, op), "renew"))
        return false;
    for (uint32_t a = attempt_first(t, op); a != TABLE_NONE;
         a = attempt_next(t, a))
        if ((o->nodes == NULL ||
             o->nodes[served] == (uint8_t)t->attempts.node[a]) &&
            fnmatch("http_@(5|429)*",
                    grpc_error_as_http(t->names[t->attempts.error[a]]),
                    FNM_EXTMATCH) != 0)
            return true;
    return false;
}

/* Returns whether a renewal failed while another owner had the lease, and no
 * fault explains that. */
bool
scan_has_late_holder(const struct scan *s)
{
    const struct calls *c = s->calls;
    CLEANUP_FREE struct failed_call *all = rivals_sort_failures(c);
    CLEANUP(map_release) struct map held_at = {0};

    for (uint32_t call = 0; call < s->end; call++) {
        uint32_t *line =
            map_put(&held_at, (struct id128){c->key[call], c->a[call]});
        struct failed_call from = {.key = c->key[call], .line = *line};
        uint32_t at = LOWER_BOUND(c->failed_count, i,
                                  failure_compare(&all[i], &from) < 0);

        if (c->complete[call] == CALL_OPEN)
            continue;
        *line =
            c->function[call] == LOCK_RELEASE ? MAP_NONE : c->end_line[call];
        for (; at < c->failed_count && all[at].key == from.key &&
               all[at].line < c->line[call];
             at++) {
            uint32_t event = scan_event(s, all[at].line);

            if (all[at].value != c->a[call] &&
                rivals_renewal_was_refused(s->out, event,
                                           scan_event(s, c->end_line[call])) &&
                risks_between(&s->out->risks, event, event, false) == 0)
                return true;
        }
    }
    return false;
}

/* Returns the first restart between the end of a call and the start of another,
 * or NULL. */
static const struct risk *
rivals_find_restart(const struct scan *s, uint32_t before, uint32_t after)
{
    const struct risks *r = &s->out->risks;
    uint32_t from = scan_event(s, s->calls->end_line[before]);
    uint32_t to = scan_event(s, s->calls->line[after]);

    for (uint32_t at = LOWER_BOUND(r->count, i, r->items[i].injected < from);
         at < r->count && r->items[at].injected < to; at++)
        if (r->items[at].name & r->restart_names)
            return &r->items[at];
    return NULL;
}

/* Returns whether the attempt on this line failed with an error that also
 * occurred before the first fault, and so is no symptom of an outage. */
static bool
rivals_is_refusal(const struct scan *s, uint32_t line)
{
    const struct attempts *a = &s->out->table->attempts;
    uint32_t event = scan_event(s, line), calm = s->out->risks.items[0].begun;
    uint32_t at = LOWER_BOUND(a->count, i, a->invoke[i] < event);

    for (uint32_t i = 0; at < a->count && i < at && a->invoke[i] < calm; i++)
        if (a->outcome[i] == OUTCOME_FAIL && a->complete[i] < calm &&
            a->error[i] == a->error[at])
            return true;
    return false;
}

/* Returns whether another owner asked for the lock between the restart and the
 * holder's call. Before the heal, only a request that succeeded has arrived.
 * If the holder got no response, only a refusal shows that the system served.
 */
static bool
rivals_asked_after(const struct scan *s, const struct failed_call *failed,
                   const struct risk *f, uint32_t call)
{
    const struct calls *c = s->calls;
    struct failed_call to = {.key = c->key[call], .line = c->line[call]};
    uint32_t at =
        LOWER_BOUND(c->failed_count, i, failure_compare(&failed[i], &to) < 0);

    if (at-- > 0 && failed[at].key == to.key &&
        failed[at].value != c->a[call] &&
        scan_event(s, failed[at].line) > f->healed &&
        (c->complete[call] != CALL_OPEN ||
         rivals_is_refusal(s, failed[at].line)))
        return true;
    if (c->complete[call] == CALL_OPEN)
        return false;
    for (at = call; at-- > 0 && scan_event(s, c->line[at]) > f->injected;)
        if (c->function[at] == LOCK_ACQUIRE && c->key[at] == to.key &&
            c->a[at] != c->a[call] &&
            (c->complete[at] != CALL_OPEN ||
             scan_event(s, c->line[at]) > f->healed))
            return true;
    return false;
}

static bool
rivals_may_have_expired(const struct calls *c, uint32_t grant, uint32_t call)
{
    int64_t until;

    if (c->model != &model_lease)
        return false;
    until = model_get64(call_list(c, grant) + LEASE_CALL_UNTIL);
    return until == LEASE_UNTIL_SAME ||
           model_get64(call_list(c, call) + LEASE_CALL_END) >= until;
}

/* Counts the locks that were held across a restart, then requested by another
 * owner, and then still renewed or released by their holder. */
void
scan_survivors(struct scan *s)
{
    const struct calls *c = s->calls;
    CLEANUP_FREE struct failed_call *failed = rivals_sort_failures(c);
    /* By lock and owner: the grant or renewal that a restart could lose. */
    CLEANUP(map_release) struct map grants = {0};

    for (uint32_t call = 0; call < s->end; call++) {
        uint32_t *last =
            map_put(&grants, (struct id128){c->key[call], c->a[call]});
        uint32_t grant = *last;
        const struct risk *f;

        if (c->function[call] == LOCK_RELEASE)
            *last = MAP_NONE;
        else if (c->complete[call] == CALL_OPEN ||
                 c->function[call] > LEASE_RENEW)
            continue;
        else
            *last = call;
        if (c->function[call] == LOCK_ACQUIRE || grant == MAP_NONE ||
            rivals_may_have_expired(c, grant, call) ||
            (f = rivals_find_restart(s, grant, call)) == NULL)
            continue;
        if (rivals_asked_after(s, failed, f, call)) {
            opportunities_add_under(s->out, PROPERTY_MUTUAL_EXCLUSION, f->name);
            if (f->total)
                opportunities_add_under(s->out, PROPERTY_DURABILITY, f->name);
        } else if (c->function[call] == LEASE_RENEW) {
            *last = grant;
        }
    }
}

/* Counts the grants during which another slot was certainly held, if their slot
 * was reused, or they raced with another grant. */
void
scan_grants(struct scan *s)
{
    const struct calls *c = s->calls;
    /* By grant: the rank from which a free of its slot may take effect. */
    CLEANUP_FREE uint32_t *until = xcalloc(c->count + 1ul, sizeof(*until));
    CLEANUP(map_release) struct map next_free = {0};
    CLEANUP(map_release) struct map last_free = {0};
    uint32_t longest = SCAN_NONE, answered = 0, reuses = 0;

    for (uint32_t call = c->count; call-- > 0;)
        if (c->function[call] == LOCK_RELEASE)
            *map_put(&next_free, map_key(c->key[call])) = c->invoke[call];
        else
            until[call] = map_get(&next_free, map_key(c->key[call]));
    for (uint32_t call = 0; call < s->end; call++) {
        uint32_t *freed = map_put(&last_free, map_key(c->key[call]));

        if (c->function[call] == LOCK_RELEASE) {
            if (*freed == MAP_NONE || c->complete[*freed] < c->complete[call])
                *freed = call;
            continue;
        }
        reuses += *freed != MAP_NONE;
        if (longest != SCAN_NONE &&
            (*freed != MAP_NONE || c->invoke[call] < answered) &&
            until[longest] > MAX(c->complete[call], c->complete[longest]))
            rivals_count(s, PROPERTY_DOUBLE_ALLOCATION, call, longest,
                         c->key[longest]);
        answered = MAX(answered, c->complete[call]);
        if ((*freed == MAP_NONE || c->complete[*freed] < c->invoke[call]) &&
            (longest == SCAN_NONE || until[call] >= until[longest]))
            longest = call;
    }
    bug_triggers_add(&s->out->of[PROPERTY_DOUBLE_ALLOCATION].triggers, AT_REUSE,
                     NULL, NULL, reuses);
}

/* Counts the responses that could have repeated the value of an earlier one. */
void
scan_repeats(struct scan *s, enum property p)
{
    CLEANUP(map_release) struct map last = {0};
    struct access a;

    for (uint32_t call = 0; call < s->end; call++)
        for (uint32_t at = 0; scan_next(s, call, &at, &a);) {
            uint32_t *earlier;

            if (a.kind != ACCESS_READ)
                continue;
            earlier = map_put(&last, map_key(a.key));
            if (*earlier != MAP_NONE)
                rivals_count(s, p, call, *earlier, a.key);
            if (a.value < VALUE_ABSENT)
                *earlier = call;
        }
}
