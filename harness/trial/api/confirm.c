/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replays the episodes that have shown a difference, with the controls and the
 * waits that analyzer/rests/judge.c asks for. One batch serves many
 * differences, because a restart costs more than all its calls.
 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "harness/trial/api/internal.h"

constexpr size_t CONFIRM_EPISODES_MAX = 8; /* of a batch */
constexpr unsigned CONFIRM_BATCHES_MAX = 8;
constexpr size_t CONFIRM_SUSPECTS_MAX = 64; /* in a rest of the window */
/* A field is tried so often, unless one difference speaks for all of it. A
 * flawed episode counts for less. */
constexpr int64_t CONFIRM_TRY = 2;
constexpr int64_t CONFIRM_FLAWED_TRY = 1;
constexpr int64_t CONFIRM_TRIES_MAX = 3 * CONFIRM_TRY;
constexpr unsigned CONFIRM_LAST_REPLAYS_MAX = 4; /* that the judge may need */
/* In this time a clock of whole seconds ticks, and a write-behind flushes. */
constexpr int64_t CONFIRM_TICK_NS = 1100 * NS_PER_MS;
/* The last wait, where the system has shown that it works. */
constexpr int64_t CONFIRM_SETTLE_NS = 5 * NS_PER_S;
constexpr int64_t CONFIRM_SETTLE_RESTARTS = 3;
constexpr unsigned CONFIRM_PARTS = 5;
constexpr size_t CONFIRM_DATA_BYTES = 32;

struct batch {
    LIST_OF(const struct rest_episode) origins;
    struct strings fields;
    bool resends;    /* one of the differences follows retries */
    bool missed;     /* a replay has not shown one of them */
    int64_t span_ns; /* the longest from a first call to a difference */
};

static void
batch_release(struct batch *b)
{
    list_release(&b->origins.list);
    strings_release(&b->fields);
}

static enum rest_state
confirm_state(const struct rest_difference *d)
{
    const char *why;

    return rests_judge(d, &why);
}

static char *
confirm_name_tries(const struct rest_difference *d)
{
    return xasprintf("%d %s", d->stage, d->field->name);
}

/* Returns whether the difference is in that state, and worth more work. */
static bool
confirm_is_due(const struct trial_api *a, const struct rest_difference *d,
               enum rest_state state, bool replicas)
{
    CLEANUP_FREE char *name = confirm_name_tries(d);

    return (d->stage == STAGE_BEFORE) == replicas &&
           confirm_state(d) == state &&
           (replicas || d->episode->began_ns >= a->round_ns) &&
           (state != DIFFERENCE_UNTRIED ||
            counts_get(&a->tries, name) < CONFIRM_TRIES_MAX);
}

/* The system must remember the keys of all episodes that are sent again. */
static void
batch_add(const struct trial_api *a, struct batch *b,
          const struct rest_difference *d)
{
    bool resends = b->resends || d->stage == STAGE_RESENT, known = false;
    size_t most =
        resends ? MAX(api_count_resendable(a) / API_MIX_CALLS, 1) : SIZE_MAX;

    FOR_EACH (origin, b->origins)
        known |= origin == d->episode;
    if (b->origins.count + !known > MIN(most, CONFIRM_EPISODES_MAX))
        return;
    b->resends = resends;
    b->missed |= d->disturbed_replays > rests_count_repeats(d);
    if (!known)
        LIST_ADD(b->origins, d->episode);
    strings_add(&b->fields, d->field->name);
    b->span_ns = MAX(b->span_ns, d->answers[1].time_ns - d->episode->began_ns);
}

/* Takes one episode for each field first, if possible without flaw, and then
 * more of those in which something is absent. The latest has written what all
 * episodes share. */
static struct batch
confirm_choose(const struct trial_api *a, enum rest_state state, bool replicas)
{
    size_t count = a->rests->episodes.count;
    struct batch b = {};

    for (unsigned pass = 0; pass < 3; pass++)
        for (size_t i = 0; i < count; i++) {
            const struct rest_episode *e =
                a->rests->episodes.items[replicas ? i : count - 1 - i];

            FOR_EACH (d, e->differences)
                if (e->origin == nullptr &&
                    confirm_is_due(a, d, state, replicas) &&
                    (pass > 0 || !rests_is_flawed(e)) &&
                    (pass < 2 ? !strings_have(&b.fields, d->field->name)
                              : !d->scalar && !replicas))
                    batch_add(a, &b, d);
        }
    return b;
}

/* A confirmed field is tried no more. */
static void
confirm_count_tries(struct trial_api *a, const struct batch *b)
{
    CLEANUP(strings_release) struct strings counted = {};

    FOR_EACH (origin, b->origins)
        FOR_EACH (d, origin->differences) {
            CLEANUP_FREE char *name = confirm_name_tries(d);

            if (confirm_state(d) == DIFFERENCE_CONFIRMED ||
                rests_dismiss_field(d))
                counts_add(&a->tries, name, CONFIRM_TRIES_MAX);
            else if (confirm_state(d) != DIFFERENCE_UNTRIED &&
                     strings_add(&counted, name))
                counts_add(&a->tries, name,
                           rests_is_flawed(origin) ? CONFIRM_FLAWED_TRY
                                                   : CONFIRM_TRY);
        }
}

/* ---- between replicas ---- */

static json_t *
confirm_list_reads(const struct trial_api *a, size_t most)
{
    json_t *reads = json_array();

    FOR_EACH (e, a->rests->episodes) {
        const json_t *last = nullptr;

        FOR_EACH (d, e->differences) {
            if (e->origin != nullptr || d->stage != STAGE_BEFORE ||
                confirm_state(d) >= DIFFERENCE_DISMISSED || d->read == last ||
                json_array_size(reads) >= most)
                continue;
            json_array_append(reads, (json_t *)(last = d->read));
            /* An internal error counts only beside a success. */
            for (unsigned i = 0; i < 2; i++)
                if (d->answers[i].broken)
                    json_array_append(
                        reads, d->field->operation->served[d->answers[i].node]);
        }
    }
    return reads;
}

json_t *
api_list_suspects(const struct trial_api *a)
{
    return confirm_list_reads(a, CONFIRM_SUSPECTS_MAX);
}

/* Returns whether each node has at least half of the data that a replay added,
 * so that replication works now. */
static bool
confirm_replicates(const struct trial_api *a, const struct api_episode *empty,
                   const struct api_episode *whole)
{
    size_t least = SIZE_MAX, most = 0;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        size_t added = whole->bytes[i] - MIN(whole->bytes[i], empty->bytes[i]);

        if (node_set_has(a->answered, i)) {
            least = MIN(least, added);
            most = MAX(most, added);
        }
    }
    return most >= CONFIRM_DATA_BYTES && least >= most / 2;
}

/* Parts of the episode let a rare field agree, unless each node has its own. */
static void
confirm_replay_parts(struct trial_api *a, const struct rest_episode *origin,
                     struct api_episodes *all)
{
    bool doubtful = false;

    FOR_EACH (d, origin->differences)
        doubtful |= d->stage == STAGE_BEFORE && d->scalar &&
                    !d->field->agreed && confirm_state(d) == DIFFERENCE_UNTRIED;
    for (unsigned i = 1; doubtful && i < CONFIRM_PARTS; i++) {
        uint64_t calls = a->workload->calls;

        api_play(a, all, origin->seed, calls & rng_u64(&a->rng), origin);
        api_play(a, all, origin->seed,
                 calls & (API_ALL_CALLS >> i * API_MIX_CALLS / CONFIRM_PARTS),
                 origin);
    }
}

/* An episode without calls is the control. Returns whether replication works.
 */
static bool
confirm_replay_replicas(struct trial_api *a, const struct batch *b)
{
    CLEANUP(api_episodes_release) struct api_episodes all = {};
    bool works = false;

    FOR_EACH (origin, b->origins) {
        api_play(a, &all, origin->seed, 0, origin);
        api_play(a, &all, origin->seed, a->workload->calls, origin);
    }
    FOR_EACH (origin, b->origins)
        confirm_replay_parts(a, origin, &all);
    api_sleep(a, api_brief_patience_ns(a));
    api_ask(a, &(struct api_stage){STAGE_BEFORE, &all,
                                   .patience_ns = api_brief_patience_ns(a),
                                   .awaited = &b->fields});
    for (size_t i = 0; i < 2 * b->origins.count; i += 2)
        works |= confirm_replicates(a, all.items[i], all.items[i + 1]);
    return works;
}

/* A replica may need the whole recovery time to catch up after a fault. That is
 * not the cause if the replay differs too, while its other data arrives. */
static int64_t
confirm_replicas_patience_ns(const struct trial_api *a, const struct batch *b,
                             bool works)
{
    int64_t recovery_ns = trial_recovery_ns(a->trial);
    int64_t left_ns =
        a->healed_ns + recovery_ns - clock_now_ns(clock_monotonic());

    FOR_EACH (origin, b->origins)
        FOR_EACH (d, origin->differences)
            works &= d->stage != STAGE_BEFORE ||
                     confirm_state(d) != DIFFERENCE_UNSETTLED ||
                     rests_count_repeats(d) > 0;
    if (trial_system(a->trial)->promises.eventual ||
        (!works && a->healed_ns == 0))
        return recovery_ns;
    return MAX(MIN(recovery_ns, CONFIRM_SETTLE_NS), works ? 0 : left_ns);
}

static void
confirm_ask_suspects(struct trial_api *a, struct api_stage stage)
{
    json_auto_t *reads = confirm_list_reads(a, SIZE_MAX);

    stage.reads = reads;
    if (json_array_size(reads) > 0)
        api_ask(a, &stage);
}

bool
api_has_untried_replicas(const struct trial_api *a)
{
    CLEANUP(batch_release)
    struct batch b = confirm_choose(a, DIFFERENCE_UNTRIED, true);

    return b.origins.count > 0;
}

void
api_confirm_replicas(struct trial_api *a)
{
    confirm_ask_suspects(
        a, (struct api_stage){STAGE_BEFORE, .patience_ns = CONFIRM_TICK_NS});
    for (unsigned i = 0; i < CONFIRM_BATCHES_MAX && !api_is_over(a); i++) {
        CLEANUP(batch_release)
        struct batch b = confirm_choose(a, DIFFERENCE_UNTRIED, true);
        CLEANUP(batch_release) struct batch open = {};
        bool works;

        /* A replay across a disturbance may have come first. */
        if (b.origins.count == 0 && i == 0)
            b = confirm_choose(a, DIFFERENCE_UNSETTLED, true);
        if (b.origins.count == 0)
            break;
        api_sleep(a, CONFIRM_TICK_NS);
        works = confirm_replay_replicas(a, &b);
        open = confirm_choose(a, DIFFERENCE_UNSETTLED, true);
        if (open.origins.count > 0)
            confirm_ask_suspects(
                a, (struct api_stage){
                       STAGE_BEFORE, .awaited = &open.fields, .last_wait = true,
                       .patience_ns =
                           confirm_replicas_patience_ns(a, &open, works)});
        confirm_count_tries(a, &b);
    }
    api_shrink(a, nullptr);
}

/* ---- across a disturbance ---- */

/* A new member must copy all data first. */
static int64_t
confirm_after_patience_ns(const struct trial_api *a,
                          const struct api_disturbance *d)
{
    int64_t recovery_ns = trial_recovery_ns(a->trial);

    if (trial_system(a->trial)->promises.eventual ||
        string_is(d->fault.name, "member-replace"))
        return recovery_ns;
    return MIN(recovery_ns,
               MAX(CONFIRM_SETTLE_NS, CONFIRM_SETTLE_RESTARTS * d->took_ns));
}

void
api_ask_across(struct trial_api *a, const struct api_episodes *all,
               struct api_disturbance *d, const struct strings *last)
{
    struct api_stage s = {STAGE_AFTER,
                          all,
                          .disturbance = d->text,
                          .patience_ns = api_brief_patience_ns(a),
                          .awaited = last,
                          .last_wait = last != nullptr};
    bool disturbs = d->action.name != nullptr || d->fault.name != nullptr;

    if (disturbs && !api_disturb(a, d))
        return;
    if (last != nullptr)
        s.patience_ns = confirm_after_patience_ns(a, d);
    if (disturbs)
        api_ask(a, &s);
    if (!d->resends || !api_resend(a, all))
        return;
    s.stage = STAGE_RESENT;
    s.patience_ns = last == nullptr ? 0 : CONFIRM_TICK_NS;
    api_ask(a, &s);
}

static void
confirm_replay(struct trial_api *a, const struct batch *b,
               struct api_disturbance *d, bool last)
{
    CLEANUP(api_episodes_release) struct api_episodes all = {};
    int64_t until_ns;

    /* It may show only where a snapshot has followed, or where none has. So
     * copies take the places of all episodes of the round. */
    for (size_t i = MAX(b->origins.count,
                        b->missed && !b->resends ? a->round_episodes : 0);
         i-- > 0;) {
        const struct rest_episode *origin =
            b->origins.items[i % b->origins.count];

        api_play(a, &all, origin->seed, a->workload->calls, origin);
    }
    until_ns =
        clock_now_ns(clock_monotonic()) + (last ? 0 : b->span_ns * 9 / 8);
    api_ask(a, &(struct api_stage){STAGE_BEFORE, &all,
                                   .patience_ns = api_brief_patience_ns(a)});
    api_sleep(a,
              MAX(until_ns - clock_now_ns(clock_monotonic()), CONFIRM_TICK_NS));
    api_ask(a, &(struct api_stage){STAGE_CONTROL, .episodes = &all});
    {
        CLEANUP(batch_release)
        struct batch open = confirm_choose(a, DIFFERENCE_UNSETTLED, false);

        if (d != nullptr && open.origins.count > 0)
            api_ask_across(a, &all, d, last ? &open.fields : nullptr);
    }
}

void
api_confirm_disturbed(struct trial_api *a, struct api_disturbance *d)
{
    for (unsigned i = 0; i < CONFIRM_BATCHES_MAX && !api_is_over(a); i++) {
        CLEANUP(batch_release)
        struct batch b = confirm_choose(a, DIFFERENCE_UNTRIED, false);

        if (b.origins.count == 0)
            break;
        confirm_replay(a, &b, d, false);
        for (unsigned k = 0; d != nullptr && k < CONFIRM_LAST_REPLAYS_MAX;
             k++) {
            CLEANUP(batch_release)
            struct batch open = confirm_choose(a, DIFFERENCE_UNSETTLED, false);

            if (open.origins.count > 0 && !api_is_over(a))
                confirm_replay(a, &open, d, true);
        }
        confirm_count_tries(a, &b);
    }
    if (d != nullptr)
        api_shrink(a, d);
}
