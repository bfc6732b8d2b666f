/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the few calls of an episode that a confirmed difference needs.
 *
 * Episodes do not share objects, so one round plays many subsets before a
 * single disturbance. It leaves out each chunk of the calls in turn, and tries
 * some random halves. The next round also tries only the chunks that were
 * needed. A subset without calls is the control: if that differs too, the read
 * sees other episodes, and no subset proves anything.
 */
#include "config.h"

#include <sys/param.h>

#include "base/activity.h"
#include "base/json-get.h"
#include "harness/trial/api/internal.h"

constexpr unsigned SHRINK_CHUNKS = 12;
constexpr int64_t SHRINK_FINDINGS = 3; /* get their whole time */
constexpr unsigned SHRINK_HALVES = 6;
/* For a write-behind, which must not pass for the bug. */
constexpr int64_t SHRINK_REST_NS = 300 * NS_PER_MS;

struct shrinking {
    struct trial_api *api;
    const struct rest_difference *wanted;
    struct api_disturbance *disturbance;
    uint64_t calls, needed;
    unsigned chunks;
    int64_t until_ns;
};

static unsigned
shrink_count(uint64_t calls)
{
    return (unsigned)__builtin_popcountll(calls);
}

static uint64_t
shrink_chunk(uint64_t calls, unsigned index, unsigned chunks)
{
    unsigned count = shrink_count(calls);
    uint64_t chunk = 0;

    for (unsigned i = 0; calls != 0; i++, calls &= calls - 1)
        if (i * chunks / count == index)
            chunk |= calls & -calls;
    return chunk;
}

/* Keeps the reads of the operations that differed in the original. */
static void
shrink_narrow_reads(const struct shrinking *s, struct api_episode *e)
{
    for (size_t i = json_array_size(e->reads); i-- > 0;) {
        bool wanted = false;

        FOR_EACH (d, s->wanted->episode->differences)
            wanted |= json_get_is(json_array_get(e->reads, i), "name",
                                  d->field->operation->name);
        if (!wanted)
            json_array_remove(e->reads, i);
    }
}

static void
shrink_ask(struct shrinking *s, struct api_episodes *all)
{
    CLEANUP(strings_release) struct strings awaited = {};

    if (s->disturbance == nullptr)
        strings_add(&awaited, s->wanted->field->name);
    api_sleep(s->api, SHRINK_REST_NS);
    api_ask(s->api,
            &(struct api_stage){STAGE_BEFORE, all, .awaited = &awaited,
                                .patience_ns = api_brief_patience_ns(s->api)});
    if (s->disturbance != nullptr)
        api_ask_across(s->api, all, s->disturbance, nullptr);
}

/* Plays the subsets, as many at once as the system remembers the keys of.
 * Returns a bit for each that shows the difference. */
static uint64_t
shrink_try(struct shrinking *s, const uint64_t *subsets, unsigned count)
{
    const struct rest_episode *origin = s->wanted->episode;
    unsigned most = s->wanted->stage == STAGE_RESENT
                        ? api_count_resendable(s->api)
                        : UINT_MAX;
    uint64_t shown = 0;

    for (unsigned first = 0, i = 0; first < count; first = i) {
        CLEANUP(api_episodes_release) struct api_episodes all = {};

        for (unsigned calls = 0;
             i < count &&
             ((calls += shrink_count(subsets[i])) <= most || i == first);
             i++)
            shrink_narrow_reads(
                s, api_play(s->api, &all, origin->seed, subsets[i], origin));
        shrink_ask(s, &all);
        for (unsigned k = first; k < i; k++)
            if (rests_find(all.items[k - first]->record, s->wanted->field,
                           s->wanted->stage) != nullptr)
                shown |= UINT64_C(1) << k;
        if (api_is_over(s->api) ||
            clock_now_ns(clock_monotonic()) >= s->until_ns)
            break;
    }
    return shown;
}

/* Returns whether a further round may find fewer calls. */
static bool
shrink_round(struct shrinking *s)
{
    unsigned size = shrink_count(s->calls), chunks = MIN(s->chunks, size);
    uint64_t subsets[64] = {0}, before = s->calls, shown;
    unsigned count = 1, first_chunk;

    if (s->needed != 0 && s->needed != s->calls)
        subsets[count++] = s->needed;
    for (unsigned i = 0; size > SHRINK_HALVES && i < SHRINK_HALVES; i++)
        subsets[count++] = s->calls & rng_u64(&s->api->rng);
    first_chunk = count;
    chunks = MIN(chunks, ARRAY_LEN(subsets) - count);
    for (unsigned i = 0; i < chunks; i++)
        subsets[count++] = s->calls & ~shrink_chunk(s->calls, i, chunks);
    shown = shrink_try(s, subsets, count);
    if (shown & 1)
        return false;
    s->needed = 0;
    for (unsigned i = 1; i < count; i++) {
        if ((shown >> i & 1) == 0 && i >= first_chunk)
            s->needed |= before & ~subsets[i];
        if (shown >> i & 1 && shrink_count(subsets[i]) < shrink_count(s->calls))
            s->calls = subsets[i];
    }
    s->needed &= s->calls;
    if (s->calls != before)
        return shrink_count(s->calls) > 1;
    s->chunks *= 2;
    return chunks < size && s->chunks <= 4 * SHRINK_CHUNKS;
}

/* Drops the action, or the fault before the retries, if the rest shows it. */
static void
shrink_disturbance(struct shrinking *s)
{
    struct api_disturbance *d = s->disturbance, whole = *d;

    d->resends = whole.resends = s->wanted->stage == STAGE_RESENT;
    if (d->fault.name == nullptr || (!d->resends && d->action.name == nullptr))
        return;
    d->action = (struct api_fault){};
    if (d->resends)
        *d = (struct api_disturbance){.resends = true};
    if (shrink_try(s, &s->calls, 1) == 0)
        *d = whole;
}

static void
shrink_difference(struct trial_api *a, const struct rest_difference *d,
                  const struct api_disturbance *disturbance)
{
    ACTIVITY("shrinking the calls of a finding");
    int64_t began_ns = clock_now_ns(clock_monotonic());
    int64_t each_ns = a->workload->shrink_ms * NS_PER_MS;
    struct api_disturbance own;
    struct shrinking s = {a, d, nullptr, a->workload->calls,
                          .chunks = SHRINK_CHUNKS};

    s.until_ns =
        began_ns + MIN(each_ns, SHRINK_FINDINGS * each_ns - a->shrunk_ns);
    if (s.until_ns <= began_ns)
        return;
    if (disturbance != nullptr) {
        own = *disturbance;
        s.disturbance = &own;
        shrink_disturbance(&s);
    }
    while (shrink_count(s.calls) > 1 && !api_is_over(a) &&
           clock_now_ns(clock_monotonic()) < s.until_ns && shrink_round(&s))
        continue;
    a->shrunk_ns += clock_now_ns(clock_monotonic()) - began_ns;
}

/* One cause shows in many fields. Those that its few calls show are done. */
static void
shrink_mark_done(struct trial_api *a, const struct rest_difference *d)
{
    const struct rest_episode *shortest = rests_find_shortest(d)->episode;

    FOR_EACH (other, shortest->differences) {
        CLEANUP_FREE char *name =
            xasprintf("%d %s", other->stage, other->field->name);

        if (shortest->calls.count <= RESTS_ONE_CAUSE_CALLS ||
            (other->field == d->field && other->stage == d->stage))
            strings_add(&a->shrunk, name);
    }
}

static const struct rest_difference *
shrink_choose(const struct trial_api *a, bool replicas)
{
    const char *why;

    FOR_EACH (e, a->rests->episodes)
        FOR_EACH (d, e->differences) {
            CLEANUP_FREE char *name =
                xasprintf("%d %s", d->stage, d->field->name);

            if (e->origin == nullptr &&
                (d->stage == STAGE_BEFORE) == replicas &&
                (replicas || e->began_ns >= a->round_ns) &&
                !strings_have(&a->shrunk, name) &&
                rests_judge(d, &why) == DIFFERENCE_CONFIRMED &&
                rests_count_repeats(d) > 0)
                return d;
        }
    return nullptr;
}

void
api_shrink(struct trial_api *a, struct api_disturbance *disturbance)
{
    const struct rest_difference *d;

    while ((d = shrink_choose(a, disturbance == nullptr)) != nullptr) {
        shrink_difference(a, d, disturbance);
        shrink_mark_done(a, d);
    }
}
