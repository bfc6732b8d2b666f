/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies the responses in their order, so the first flaw is the first response
 * that no order explains. A survey goes on behind it: it skips a wrong read,
 * and counts a wrong compare-and-set as a plain write.
 *
 * Failure modes: a value that is written twice leaves the problem to the
 * general engines. So does a compare-and-set from or to nil among deletes.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/engines/exact/chains.h"
#include "analyzer/models/registry.h"
#include "base/compare.h"

/* ---- versions ---- */

static bool
chains_same_value(const void *arg, uint32_t version, uint64_t value)
{
    const struct chains *s = arg;

    return s->versions[version].value == value;
}

static uint32_t
chains_find(const struct chains *s, uint32_t value)
{
    const uint32_t *slot;

    if (value == VALUE_NIL && s->deletes)
        return CHAINS_UNWRITTEN;
    if (value == s->versions[0].value)
        return 0;
    slot = exact_index_slot(&s->by_value, value, chains_same_value, s);
    return slot == NULL || *slot == EXACT_NONE ? CHAINS_UNWRITTEN : *slot;
}

static uint32_t
chains_value_of(const struct calls *c, uint32_t call)
{
    if (c->function[call] == REGISTER_READ)
        return c->result[call];
    return c->function[call] == REGISTER_WRITE || c->result[call] == 0
               ? c->a[call]
               : c->b[call];
}

static bool
chains_is_delete(const struct chains *s, uint32_t call)
{
    return s->deletes && s->c->function[call] == REGISTER_WRITE &&
           s->c->a[call] == VALUE_NIL;
}

uint32_t
chains_version_of(const struct chains *s, uint32_t call)
{
    if (chains_is_delete(s, call))
        return LOWER_BOUND(s->version_count, i,
                           i == 0 || s->versions[i].writer < call);
    return chains_find(s, chains_value_of(s->c, call));
}

static bool
chains_writes(const struct calls *c, uint32_t call)
{
    return c->function[call] != REGISTER_READ && !chains_is_refusal(c, call);
}

/* Returns whether the model kv compares this value as a register would. */
static bool
chains_is_plain_text(const struct calls *c, uint32_t value)
{
    size_t len = 0;

    return value == VALUE_NIL || value == VALUE_ABSENT ||
           (value_to_text(c, value, &len) != NULL && len > 0);
}

static bool
chains_applies(const struct problem *p)
{
    const struct calls *c = p->calls;

    for (uint32_t i = 0; c->model == &model_kv && i < p->count; i++) {
        uint32_t call = problem_call(p, i);

        if (c->function[call] == REGISTER_APPEND || c->list[call] != 0 ||
            c->initial != VALUE_ABSENT ||
            !chains_is_plain_text(c, c->a[call]) ||
            !chains_is_plain_text(c, chains_value_of(c, call)))
            return false;
    }
    return p->count > 0;
}

static bool
chains_allocate(struct chains *s, uint32_t initial)
{
    uint32_t low = UINT32_MAX, high = 0;
    size_t count = 1, bytes;

    for (uint32_t i = 0; i < s->p->count; i++) {
        uint32_t call = problem_call(s->p, i);

        if (!chains_writes(s->c, call))
            continue;
        uint32_t value = chains_value_of(s->c, call);

        count++;
        if (value == VALUE_NIL) {
            s->empty_count++;
        } else {
            low = MIN(low, value);
            high = MAX(high, value);
        }
    }
    s->deletes = s->empty_count + (initial == VALUE_NIL) > 1;
    if (s->empty_count > 0 && !s->deletes) {
        low = MIN(low, VALUE_NIL);
        high = MAX(high, VALUE_NIL);
    }
    bytes = count * (sizeof(*s->versions) + sizeof(*s->chains) +
                     2 * sizeof(*s->latest)) +
            s->p->count * sizeof(*s->responses);
    if (!exact_take(s->b, bytes, s->d))
        return false;
    s->bytes = bytes;
    s->versions = xcalloc(count, sizeof(*s->versions));
    s->chains = xcalloc(count, sizeof(*s->chains));
    s->latest = xcalloc(2 * count, sizeof(*s->latest));
    s->responses = xcalloc(s->p->count, sizeof(*s->responses));
    return exact_index_init(&s->by_value, low, high, count, s->b, s->d);
}

static bool
chains_init(struct chains *s)
{
    const struct calls *c = s->c;
    uint32_t initial = c->initial == VALUE_ABSENT ? VALUE_NIL : c->initial;

    if (!chains_allocate(s, initial))
        return false;
    s->versions[s->version_count++] =
        (struct chain_version){.value = initial, .writer = EXACT_NONE};
    for (uint32_t i = 0; i < s->p->count; i++) {
        uint32_t call = problem_call(s->p, i), value = chains_value_of(c, call);

        if (c->complete[call] != CALL_OPEN)
            s->responses[s->response_count++] =
                heap_pair(c->complete[call], call);
        if (s->deletes && c->function[call] == REGISTER_CAS &&
            (c->a[call] == VALUE_NIL || value == VALUE_NIL)) {
            exact_unknown(s->d, "'%s' names nil, which is written twice",
                          exact_call(c, call).text);
            return false;
        }
        if (!chains_writes(c, call))
            continue;
        if (chains_find(s, value) != CHAINS_UNWRITTEN) {
            exact_unknown(s->d, "value %s is written twice",
                          exact_value(c, value).text);
            return false;
        }
        if (!chains_is_delete(s, call))
            *exact_index_slot(&s->by_value, value, chains_same_value, s) =
                s->version_count;
        s->versions[s->version_count++] =
            (struct chain_version){.value = value, .writer = call};
    }
    return exact_sort(s->responses, s->response_count, s->b, s->d);
}

static void
chains_release(struct chains *s)
{
    exact_index_release(&s->by_value, s->b);
    exact_list_release(&s->path);
    free(s->versions);
    free(s->chains);
    free(s->latest);
    free(s->responses);
    budget_give(s->b, s->bytes);
}

/* Forgets all responses. */
static void
chains_reset(struct chains *s)
{
    for (uint32_t i = 0; i < s->version_count; i++) {
        struct chain_version *v = &s->versions[i];

        v->settler = v->parent = v->next = v->chain = v->visitor = EXACT_NONE;
        v->last_read = 0;
        if (i > 0 && s->c->function[v->writer] == REGISTER_CAS)
            v->parent = chains_find(s, s->c->a[v->writer]);
    }
    memset(s->latest, 0, 2ul * s->version_count * sizeof(*s->latest));
    s->versions[0].chain = 0;
    s->chains[0] = (struct chain){.last_call = EXACT_NONE};
    s->chain_count = 1;
    s->applied = 0;
}

/* ---- one response ---- */

/* Returns a chain in [from, to) with an invocation after the time, or none. */
static uint32_t
chains_invoked_after(const struct chains *s, size_t from, size_t to,
                     uint32_t time)
{
    size_t leaves = s->version_count, node = 0;

    for (from += leaves, to += leaves; from < to && node == 0;
         from = (from + 1) / 2, to /= 2) {
        if (s->latest[to - 1] > time)
            node = to - 1;
        else if (s->latest[from] > time)
            node = from;
    }
    if (node == 0)
        return EXACT_NONE;
    while (node < leaves)
        node = 2 * node + (s->latest[2 * node + 1] > time);
    return (uint32_t)(node - leaves);
}

/* Returns a chain that would be both before and after this one, if this one had
 * an invocation at 'last'; or none. */
static uint32_t
chains_rival(const struct chains *s, uint32_t chain, uint32_t last)
{
    struct zone own = s->chains[chain].zone;
    uint32_t before = s->chain_count, rival;

    if (last <= own.last)
        return EXACT_NONE;
    if (s->chains[before - 1].zone.first >= last)
        before = LOWER_BOUND(before, i, s->chains[i].zone.first < last);
    rival = chains_invoked_after(s, chain + 1, before, own.first);
    return rival != EXACT_NONE
               ? rival
               : chains_invoked_after(s, 0, MIN(chain, before), own.first);
}

/* Checks a response, and leaves in s->path the versions that it would settle.
 */
static struct chain_flaw
chains_examine(struct chains *s, uint32_t call)
{
    struct chain_flaw f = {.call = call,
                           .version = chains_version_of(s, call),
                           .last = chains_began(s, call)};
    struct chain_version *v;

    s->path.count = 0;
    if (chains_is_empty_read(s, call))
        return f;
    if (chains_is_refusal(s->c, call)) {
        /* Its list says that it found the value that it expected. */
        f.kind = s->c->list[call] != 0 ? FLAW_IMPOSSIBLE : FLAW_NONE;
        return f;
    }
    for (; f.version < CHAINS_UNWRITTEN &&
           s->versions[f.version].chain == EXACT_NONE;
         f.version = v->parent) {
        v = &s->versions[f.version];
        f.last = MAX(f.last, chains_began(s, v->writer));
        if (v->visitor == call || f.last > chains_ended(s, call)) {
            f.kind = FLAW_IMPOSSIBLE;
            return f;
        }
        v->visitor = call;
        exact_list_add(&s->path, f.version);
    }
    if (f.version == CHAINS_UNWRITTEN)
        f.kind = s->path.count == (chains_writes(s->c, call) ? 1 : 0)
                     ? FLAW_UNWRITTEN
                     : FLAW_IMPOSSIBLE;
    if (f.version >= CHAINS_UNWRITTEN)
        return f;
    v = &s->versions[f.version];
    if (v->next != EXACT_NONE &&
        (s->path.count > 0 ||
         chains_ended(s, s->versions[v->next].settler) < f.last))
        f.kind = FLAW_REPLACED;
    else if ((f.rival = chains_rival(s, v->chain, f.last)) != EXACT_NONE)
        f.kind = FLAW_OVERWRITTEN;
    return f;
}

/* Settles s->path behind the version 'at', or as a new chain. */
static void
chains_settle(struct chains *s, uint32_t call, uint32_t at, uint32_t last)
{
    struct zone lineage = {CHAINS_NEVER, 0};
    uint32_t chain = s->chain_count;

    if (at == EXACT_NONE) {
        s->chains[s->chain_count++] =
            (struct chain){.head = s->path.items[s->path.count - 1],
                           .zone.first = chains_ended(s, call)};
    } else {
        chain = s->versions[at].chain;
        lineage = s->versions[at].lineage;
    }
    for (uint32_t i = s->path.count; i-- > 0; at = s->path.items[i]) {
        struct chain_version *v = &s->versions[s->path.items[i]];

        lineage.first = MIN(lineage.first, chains_ended(s, v->writer));
        lineage.last = MAX(lineage.last, chains_began(s, v->writer));
        v->lineage = lineage;
        v->chain = chain;
        v->settler = call;
        v->parent = at;
        if (at != EXACT_NONE)
            s->versions[at].next = s->path.items[i];
    }
    s->versions[at].last_read =
        MAX(s->versions[at].last_read, chains_began(s, call));
    if (last <= s->chains[chain].zone.last)
        return;
    s->chains[chain].zone.last = last;
    s->chains[chain].last_call = call;
    for (size_t node = (size_t)s->version_count + chain;
         node > 0 && s->latest[node] < last; node /= 2)
        s->latest[node] = last;
}

/* Applies responses until 'end' are applied or one is wrong. Returns false if
 * the time is up. */
static bool
chains_advance(struct chains *s, uint32_t end, struct chain_flaw *ret)
{
    for (ret->kind = FLAW_NONE; s->applied < end; s->applied++) {
        uint32_t call = (uint32_t)s->responses[s->applied];

        if (s->applied % EXACT_POLL_CALLS == 0 && exact_expired(s->b, s->d))
            return false;
        *ret = chains_examine(s, call);
        if (ret->kind != FLAW_NONE)
            break;
        if (!chains_is_refusal(s->c, call) && !chains_is_empty_read(s, call))
            chains_settle(s, call, ret->version, ret->last);
    }
    return true;
}

/* Passes over a wrong response. The value that it wrote begins a new chain. */
static void
chains_skip(struct chains *s, uint32_t call)
{
    if (chains_writes(s->c, call)) {
        s->path.count = 1;
        chains_settle(s, call, EXACT_NONE, chains_began(s, call));
    }
    s->applied++;
}

/* ---- empty reads and refusals ---- */

/* Applies exactly the first 'end' responses, and skips the wrong ones. */
static bool
chains_seek(struct chains *s, uint32_t end)
{
    struct chain_flaw f;

    if (end < s->applied)
        chains_reset(s);
    while (chains_advance(s, end, &f) && f.kind != FLAW_NONE)
        chains_skip(s, f.call);
    return s->applied == end;
}

static enum verdict
chains_probe_deletes(struct chains *s)
{
    return chains_match_deletes(s, NULL, &(uint32_t){0});
}

static enum verdict
chains_probe_order(struct chains *s)
{
    return chains_order(s, false, &(uint32_t){0});
}

/* The applied responses fail the probe, and those before the time 'reached'
 * pass it. Applies the fewest that fail, which are seldom many more. Returns
 * false at a limit. */
static bool
chains_seek_failure(struct chains *s, enum verdict (*probe)(struct chains *),
                    uint32_t reached)
{
    uint32_t bad = s->applied;
    uint32_t good = LOWER_BOUND(
        bad, i, chains_ended(s, (uint32_t)s->responses[i]) < reached);

    for (uint64_t step = 1; good + 1 < bad; step = MIN(4 * step, bad)) {
        uint32_t end = good + (uint32_t)MIN(step, (bad - good) / 2);
        enum verdict verdict = chains_seek(s, end) ? probe(s) : VERDICT_UNKNOWN;

        if (verdict == VERDICT_UNKNOWN)
            return false;
        *(verdict == VERDICT_VALID ? &good : &bad) = end;
    }
    return chains_seek(s, bad);
}

/* If the applied responses need more deletes than there are, 'd' gets the first
 * such response, and it is the last one that stays applied. */
static enum verdict
chains_check_deletes(struct chains *s, struct decision *d)
{
    uint32_t reached;
    enum verdict verdict = chains_match_deletes(s, NULL, &reached);

    if (verdict != VERDICT_INVALID)
        return verdict;
    return chains_seek_failure(s, chains_probe_deletes, reached)
               ? chains_match_deletes(s, d, &reached)
               : VERDICT_UNKNOWN;
}

/* Orders the applied responses. If there is no order, 'd' gets the first
 * response that has none. */
static enum verdict
chains_check_refusals(struct chains *s, bool conclude, struct decision *d)
{
    uint32_t reached;
    bool only = s->applied == s->response_count;
    enum verdict verdict = chains_order(s, conclude, &reached);

    if (verdict != VERDICT_INVALID)
        return verdict;
    if (chains_seek_failure(s, chains_probe_order, reached))
        chains_witness_refusal(s, only, d);
    else
        exact_invalid_all(exact_found(d, FOUND_REFUSED_CAS), s->p,
                          "no order explains all refused compare-and-sets");
    return VERDICT_INVALID;
}

/* ---- the engine ---- */

static void
chains_decide(const struct problem *p, struct budget *b, struct decision *ret)
{
    CLEANUP(chains_release)
    struct chains s = {.p = p, .c = p->calls, .b = b, .d = ret};
    CLEANUP(decision_release) struct decision later = {0};
    struct chain_flaw f;
    enum verdict deletes;

    if (!chains_init(&s))
        return;
    chains_reset(&s);
    if (!chains_advance(&s, s.response_count, &f) ||
        (deletes = chains_check_deletes(&s, &later)) == VERDICT_UNKNOWN)
        return;
    if (deletes == VERDICT_VALID && f.kind == FLAW_NONE) {
        chains_check_refusals(&s, true, ret);
        return;
    }
    if (deletes == VERDICT_VALID)
        chains_witness(&s, &f, &later);
    /* A refusal may be wrong before that response. */
    if (!chains_seek(&s, s.applied - (deletes == VERDICT_INVALID)) ||
        chains_check_refusals(&s, false, ret) != VERDICT_INVALID) {
        *ret = later;
        later = (struct decision){0};
    }
}

/* Returns a bit that flaws share only if they get the same name. */
static uint32_t
chains_flaw_class(const struct chains *s, const struct chain_flaw *f)
{
    const struct calls *c = s->c;
    bool reads = c->function[f->call] == REGISTER_READ;
    bool failed = f->kind == FLAW_UNWRITTEN &&
                  calls_failed(c, c->key[f->call],
                               (reads ? c->result : c->a)[f->call]) != 0;

    return 1u << (4 * f->kind + 2u * reads +
                  (failed || chains_is_refusal(c, f->call)));
}

static bool
chains_survey(const struct problem *p, struct budget *b, struct survey *ret)
{
    struct decision undecided = {0}, empty = {0}, refusal = {0};
    CLEANUP(chains_release)
    struct chains s = {.p = p, .c = p->calls, .b = b, .d = &undecided};
    struct chain_flaw f;
    enum verdict verdict;
    uint32_t classes = 0;

    if (!chains_applies(p) || !chains_init(&s))
        return false;
    chains_reset(&s);
    while (chains_advance(&s, s.response_count, &f) && f.kind != FLAW_NONE) {
        uint32_t class = chains_flaw_class(&s, &f);

        if ((classes & class) == 0)
            chains_witness(&s, &f, survey_add(ret));
        classes |= class;
        chains_skip(&s, f.call);
    }
    if (s.applied < s.response_count)
        return false;
    verdict = chains_check_deletes(&s, &empty);
    if (verdict == VERDICT_INVALID) {
        *survey_add(ret) = empty;
        s.skips_empty_reads = true;
    }
    if (verdict == VERDICT_UNKNOWN || !chains_seek(&s, s.response_count))
        return false;
    verdict = chains_check_refusals(&s, false, &refusal);
    if (verdict == VERDICT_INVALID)
        *survey_add(ret) = refusal;
    /* Each skipped read could have been a stale one. */
    return verdict != VERDICT_UNKNOWN &&
           (!s.skips_empty_reads || empty.anomaly == FOUND_STALE_READ);
}

const struct engine_ops engine_chains = {
    .name = "register-chains",
    .description =
        "one register with unique values, compare-and-set and deletes",
    .applies = chains_applies,
    .decide = chains_decide,
    .survey = chains_survey,
};
