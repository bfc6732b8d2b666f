/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A call that shows a version implies the writers of that version and of its
 * ancestors. So at most four calls contradict each other, whichever other calls
 * took effect (explain/suppose.h), however long their chains are.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/engines/exact/chains.h"
#include "base/compare.h"

#define WITNESS_FIRM_MAX 8
/* A longer ancestry is not shown, but for the writer of the value itself. */
#define WITNESS_ANCESTORS_MAX 4
/* A write is preferred to a nearer read among so many last responses. */
#define WITNESS_WINDOW_OF_CAS 4u
#define WITNESS_WINDOW_OF_READ 16u

/* The last call to respond comes first. Others may be EXACT_NONE. */
struct witness {
    uint32_t firm[WITNESS_FIRM_MAX], count;
};

static void
witness_add_writers(const struct chains *s, uint32_t call,
                    struct exact_list *core)
{
    uint32_t v = chains_version_of(s, call), before = core->count;

    for (; v < CHAINS_UNWRITTEN; v = s->versions[v].parent) {
        if (core->count - before == WITNESS_ANCESTORS_MAX) {
            core->count = before + 1;
            return;
        }
        if (s->versions[v].writer != call)
            exact_list_add(core, s->versions[v].writer);
        else if (core->count > before || s->versions[v].parent == v)
            return;
    }
}

void
chains_witness_store(const struct chains *s, const struct exact_list *firm,
                     const struct exact_list *context, struct decision *d)
{
    CLEANUP(exact_list_release) struct exact_list core = {0};

    for (uint32_t i = 0; i < context->count; i++)
        exact_list_add(&core, context->items[i]);
    for (uint32_t i = 0; i < firm->count; i++) {
        exact_list_add(&core, firm->items[i]);
        if (firm->items[i] != EXACT_NONE && firm->count > 1)
            witness_add_writers(s, firm->items[i], &core);
    }
    exact_invalid(d, core.items, core.count, "no order explains '%s'",
                  exact_call(s->c, firm->items[0]).text);
    d->culprit = firm->items[0] + 1;
    d->core_firm = xcalloc(d->core_count, sizeof(*d->core_firm));
    for (uint32_t i = 0; i < firm->count; i++)
        if (firm->items[i] != EXACT_NONE)
            d->core_firm[LOWER_BOUND(d->core_count, k,
                                     d->core[k] < firm->items[i])] = true;
}

/* 'context' is a further call to show, or EXACT_NONE. */
static void
witness_store(const struct chains *s, struct witness *w, uint32_t context,
              struct decision *d)
{
    chains_witness_store(
        s, &(struct exact_list){.items = w->firm, .count = w->count},
        &(struct exact_list){.items = &context, .count = 1}, d);
}

/* Returns the settled version that a call shows, or NULL. */
static const struct chain_version *
witness_version(const struct chains *s, uint32_t call)
{
    uint32_t v = call == EXACT_NONE || chains_is_refusal(s->c, call)
                     ? CHAINS_UNWRITTEN
                     : chains_version_of(s, call);

    return v == CHAINS_UNWRITTEN || s->versions[v].chain == EXACT_NONE
               ? NULL
               : &s->versions[v];
}

/* Returns whether the calls put the flaw's chain both before and after another
 * one. They must not be of more than these two chains, and an empty read
 * counts as one. */
static bool
witness_overlaps(const struct chains *s, const struct chain_flaw *f,
                 const struct witness *w)
{
    const struct chain_version *base = &s->versions[f->version];
    struct zone own = {base->lineage.first, MAX(base->lineage.last, f->last)};
    struct zone other = {CHAINS_NEVER, 0};

    for (uint32_t i = 1; i < w->count; i++) {
        const struct chain_version *v = witness_version(s, w->firm[i]);

        if (w->firm[i] != EXACT_NONE && chains_is_empty_read(s, w->firm[i]))
            other = (struct zone){chains_ended(s, w->firm[i]),
                                  chains_began(s, w->firm[i])};
        if (v == NULL)
            continue;
        struct zone *z = v->chain == base->chain ? &own : &other;

        z->first =
            MIN(z->first, MIN(v->lineage.first, chains_ended(s, w->firm[i])));
        z->last =
            MAX(z->last, MAX(v->lineage.last, chains_began(s, w->firm[i])));
    }
    return own.first < other.last && other.first < own.last;
}

/* Returns a recent call of another chain that alone contradicts the flaw, or
 * EXACT_NONE. The window doubles until it has one, as in explain/shrink.c, so
 * that both give an anomaly the same name. */
static uint32_t
witness_partner(const struct chains *s, const struct chain_flaw *f)
{
    uint64_t window = s->c->function[f->call] == REGISTER_READ
                          ? WITNESS_WINDOW_OF_READ
                          : WITNESS_WINDOW_OF_CAS;
    uint32_t read = EXACT_NONE, seen = 1;

    for (uint32_t i = s->applied; i-- > 0 && seen < window;) {
        uint32_t call = (uint32_t)s->responses[i];

        if (witness_overlaps(s, f, &(struct witness){{f->call, call}, 2})) {
            if (s->c->function[call] != REGISTER_READ)
                return call;
            read = read == EXACT_NONE ? call : read;
        }
        seen += !chains_is_refusal(s->c, call);
        window *= seen == window && read == EXACT_NONE ? 2 : 1;
    }
    return read;
}

static struct witness
witness_overwritten(const struct chains *s, const struct chain_flaw *f)
{
    const struct chain *own = &s->chains[s->versions[f->version].chain];
    const struct chain *rival = &s->chains[f->rival];
    struct witness w = {{f->call, witness_partner(s, f)}, 2};

    if (w.firm[1] != EXACT_NONE)
        return w;
    w = (struct witness){{f->call, s->versions[own->head].settler,
                          rival->last_call, s->versions[rival->head].settler},
                         4};
    for (uint32_t i = 1; i < w.count; i++) {
        struct witness fewer = w;

        fewer.firm[i] = EXACT_NONE;
        if (witness_overlaps(s, f, &fewer))
            w = fewer;
    }
    return w;
}

/* Returns whether explain/shrink.c meets a read of another value in a smaller
 * window than the partner of a wrong compare-and-set. On keys with deletes,
 * users have stored its name for that. */
static bool
witness_has_nearer_read(const struct chains *s, uint32_t cas, uint32_t partner)
{
    uint64_t window = WITNESS_WINDOW_OF_CAS, seen = 1;
    bool read = false;

    for (uint32_t i = s->applied; i-- > 0 && seen < window;) {
        uint32_t call = (uint32_t)s->responses[i];

        if (call == partner)
            return false;
        read |= s->c->function[call] == REGISTER_READ &&
                s->c->result[call] != s->c->a[cas];
        seen += !chains_is_refusal(s->c, call);
        window *= seen == window && !read ? 2 : 1;
    }
    return read;
}

void
chains_witness(const struct chains *s, const struct chain_flaw *f,
               struct decision *d)
{
    struct witness w = {{f->call}, 1};
    uint32_t context = EXACT_NONE;

    if (f->kind == FLAW_OVERWRITTEN) {
        w = witness_overwritten(s, f);
    } else if (f->kind == FLAW_REPLACED) {
        const struct chain_version *next =
            &s->versions[s->versions[f->version].next];
        uint32_t by = s->path.count > 0 ? chains_ended(s, f->call) : f->last;

        context = next->writer;
        w.firm[w.count++] =
            chains_ended(s, next->writer) < by ? next->writer : next->settler;
    }
    witness_store(s, &w, context, d);
    if (s->deletes && w.count > 1 && s->c->function[f->call] == REGISTER_CAS &&
        witness_has_nearer_read(s, f->call, w.firm[1]))
        d->former = FOUND_NON_LINEARIZABLE;
}

/* ---- refusals ---- */

/* Returns the last call to begin that showed the version before the time. */
static uint32_t
witness_last_sight(const struct chains *s, uint32_t version, uint32_t time)
{
    uint32_t best = EXACT_NONE;

    for (uint32_t i = 0; i < s->applied; i++) {
        uint32_t call = (uint32_t)s->responses[i];

        if (chains_ended(s, call) < time &&
            witness_version(s, call) == &s->versions[version] &&
            chains_began(s, call) > chains_began(s, best))
            best = call;
    }
    return best;
}

/* Returns whether no write can have replaced the version between a sight of it
 * and the refusal. Adds the calls which prove that open writes came earlier. */
static bool
witness_never_replaced(const struct chains *s, uint32_t version,
                       struct witness *w)
{
    uint32_t sight =
        witness_last_sight(s, version, chains_began(s, w->firm[0]));

    w->firm[w->count++] = sight;
    for (uint32_t i = 1; i < s->version_count; i++) {
        const struct chain_version *v = &s->versions[i];

        if (chains_began(s, v->writer) > chains_ended(s, w->firm[0]) ||
            chains_ended(s, v->writer) < chains_began(s, sight) ||
            (v->parent != version &&
             (v->parent != EXACT_NONE ||
              (v->chain != EXACT_NONE &&
               v->chain == s->versions[version].chain))))
            continue;
        if (v->chain == EXACT_NONE || w->count == WITNESS_FIRM_MAX ||
            chains_ended(s, v->settler) >= chains_began(s, sight))
            return false;
        w->firm[w->count++] = v->settler;
    }
    return sight != EXACT_NONE || version == 0;
}

/* Returns whether a refusal lies between the version's settling and the last
 * call, which still found the version. */
static bool
witness_surrounds_refusal(const struct chains *s, uint32_t version,
                          struct witness *w)
{
    uint32_t settler = s->versions[version].settler;

    for (uint32_t i = s->applied; i-- > 0;) {
        uint32_t call = (uint32_t)s->responses[i];

        if (chains_is_refusal(s->c, call) &&
            chains_version_of(s, call) == version &&
            chains_ended(s, settler) < chains_began(s, call) &&
            chains_ended(s, call) < chains_began(s, w->firm[0])) {
            w->firm[w->count++] = call;
            if (chains_ended(s, s->versions[version].writer) >=
                chains_began(s, call))
                w->firm[w->count++] = settler;
            return true;
        }
    }
    return false;
}

void
chains_witness_refusal(const struct chains *s, bool only, struct decision *d)
{
    uint32_t call = (uint32_t)s->responses[s->applied - 1];
    uint32_t v = chains_version_of(s, call);
    bool refusal = chains_is_refusal(s->c, call);
    bool reads = s->c->function[call] == REGISTER_READ;
    struct witness w = {{call}, 1};

    if (!refusal && !reads)
        v = s->versions[v].parent;
    if (v < CHAINS_UNWRITTEN &&
        (refusal ? witness_never_replaced(s, v, &w)
                 : witness_surrounds_refusal(s, v, &w))) {
        witness_store(s, &w, EXACT_NONE, d);
    } else {
        exact_invalid_prefix(d, s->p, s->c->complete[call], "register");
    }
    d->anomaly = refusal ? FOUND_REFUSED_CAS
                 : reads ? FOUND_STALE_READ
                         : FOUND_NON_LINEARIZABLE;
    if (!only || refusal)
        return;
    d->former = d->anomaly;
    d->anomaly = FOUND_REFUSED_CAS;
    anomaly_say(d->headline, sizeof(d->headline),
                "a compare-and-set was refused though the register held the "
                "expected value, as '%s' shows",
                exact_call(s->c, call).text);
}
