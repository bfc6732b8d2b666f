/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <sys/param.h>

#include "base/activity.h"
#include "base/faults/fault-traits.h"
#include "base/program/any-json.h"
#include "harness/trial/api/api.h"
#include "harness/trial/api/internal.h"

/* A rest has at most so many episodes. */
constexpr size_t API_REST_EPISODES = 12;
/* A slow system gets fewer before each disturbance, but not less than these. */
constexpr int64_t API_ROUND_NS = 2 * NS_PER_S;
constexpr size_t API_ROUND_EPISODES = 3;
/* So many kinds of fault get a round even if that time is over. */
constexpr size_t API_KINDS_MIN = 3;
/* Replays do not count towards the time for rounds, but no round begins once
 * they have doubled it, and added this. */
constexpr int64_t API_REPLAYS_NS = 60 * NS_PER_S;
constexpr int64_t API_CONVERGE_NS = 2 * NS_PER_S;

/* Each use has its own sequence, so that a shorter window changes no other. */
static struct rng
api_seeds(const struct trial_api *a, const char *use)
{
    struct rng root;

    rng_init(&root, a->trial->spec.seed);
    return rng_fork(&root, use, 0);
}

static void
api_play_new(struct trial_api *a, struct api_episodes *all, struct rng *seeds,
             uint64_t calls)
{
    int64_t seed = (int64_t)rng_below(seeds, API_SEED_MAX);

    api_play(a, all, a->workload->episode < 0 ? seed : a->workload->episode,
             calls, nullptr);
}

/* Plays the episodes of one round, and asks their reads. */
static void
api_begin_round(struct trial_api *a, struct api_episodes *all,
                struct rng *seeds, size_t most)
{
    a->round_ns = clock_now_ns(clock_monotonic());
    do
        api_play_new(a, all, seeds, a->workload->calls);
    while (all->count < most && a->workload->episode < 0 && !api_is_over(a) &&
           (all->count < API_ROUND_EPISODES ||
            clock_now_ns(clock_monotonic()) - a->round_ns < API_ROUND_NS));
    a->round_episodes = all->count;
    api_ask(a, &(struct api_stage){STAGE_BEFORE, all,
                                   .patience_ns = API_CONVERGE_NS});
}

/* ---- before the window ---- */

static int
api_note_operations(struct trial_api *a, struct error *err)
{
    const struct api *api = a->workload->api;
    json_auto_t *names = json_array(), *left_out = json_object();
    json_auto_t *reads = json_object();
    json_auto_t *all =
        json_pack("{s:O, s:O, s:O*}", "operations", names, "left_out", left_out,
                  "volatile", api_volatile_fields(api));
    struct note note = {.name = RESTS_NOTE_API};

    for (size_t i = 0; i < api_operation_count(api); i++) {
        const struct api_operation *op = api_operation_at(api, i);

        if (op->left_out != nullptr)
            json_object_set_new(op->mutation ? left_out : reads, op->name,
                                json_string(op->left_out));
        else
            json_array_append_new(names, json_string(op->name));
        a->has_keys |= op->keyed && op->left_out == nullptr;
    }
    json_object_update(left_out, reads); /* the verdict names the first few */
    if (any_json_to_fields(&note.arena, all, &note.fields, err) < 0) {
        arena_release(&note.arena);
        return error_wrap(err, "the names of the API's operations");
    }
    api_note(a, &note);
    return 0;
}

/* The clients' reads measure the service. One that a healthy system answers
 * with a 500, as some do for a missing object, would pass for an outage. */
static void
api_drop_failing_reads(struct trial_api *a)
{
    json_t *reads = a->workload->reads;
    json_auto_t *answered = json_array();
    json_t *read;
    size_t i;

    json_array_foreach (reads, i, read) {
        json_auto_t *response = api_deliver(a, read);

        if (response != nullptr)
            json_array_append(answered, read);
    }
    if (json_array_size(answered) == 0)
        return;
    json_array_clear(reads);
    json_array_extend(reads, answered);
}

static bool
api_plans_upgrade(const struct trial *t)
{
    for (size_t i = 0; i < t->plan.entry_count; i++)
        if (fault_has(t->plan.entries[i].ops->name, FAULT_CHANGES_BUILD))
            return true;
    return false;
}

int
trial_api_open(struct trial *t, struct error *err)
{
    CLEANUP(api_episodes_release) struct api_episodes empty = {};
    struct api_workload *w = workload_as_api(t->workload);
    struct trial_api *a;
    struct rng seeds;

    if (w == nullptr || t->spec.manual)
        return 0;
    a = t->api = xcalloc(1, sizeof(*a));
    *a = (struct trial_api){.trial = t,
                            .workload = w,
                            .rests = rests_new(),
                            .culprits = json_object(),
                            .writer = node_set_at(trial_client_nodes(t), 0)};
    a->rng = api_seeds(a, "api-shrink");
    seeds = api_seeds(a, "api-first");
    w->conducted = true;
    if (api_note_operations(a, err) < 0)
        return -1;
    api_drop_failing_reads(a);
    system_ask_nodes(trial_system(t), trial_cluster(t),
                     TARGET_STATUS_TIMEOUT_NS, a->statuses);
    while (node_set_count(trial_client_nodes(t)) > 1 &&
           empty.count < API_REST_EPISODES / 2)
        api_play_new(a, &empty, &seeds, 0);
    api_ask(a, &(struct api_stage){STAGE_BEFORE, &empty,
                                   .patience_ns = api_brief_patience_ns(a)});
    if (api_plans_upgrade(t))
        api_begin_round(a, &a->before_upgrade, &seeds, 2 * API_REST_EPISODES);
    return 0;
}

/* ---- the window ---- */

static void
api_rest_in_window(struct trial_api *a, const struct api_episodes *all)
{
    json_auto_t *suspects = api_list_suspects(a);
    struct api_disturbance retries = {.resends = true};
    const struct load_faults *faults = &a->trial->load_faults;
    uint64_t ended = faults->ended;

    api_ask(a, &(struct api_stage){STAGE_BEFORE, all, suspects,
                                   .patience_ns = api_brief_patience_ns(a)});
    if (a->has_keys && faults->active == 0 && faults->ended == ended)
        api_ask_across(a, all, &retries, nullptr);
}

static void *
api_main(void *ctx)
{
    CLEANUP(api_episodes_release) struct api_episodes all = {};
    struct trial_api *a = ctx;
    struct rng seeds = api_seeds(a, "api-window");

    while (!api_is_over(a)) {
        if (all.count == API_REST_EPISODES)
            api_episode_free(list_remove(&all.list, 0));
        api_play_new(a, &all, &seeds, a->workload->calls);
        if (api_is_over(a)) /* it may lack calls that a replay has */
            api_episode_free(list_remove(&all.list, all.count - 1));
        if (a->trial->load_faults.active != 0 || api_is_over(a))
            continue;
        api_rest_in_window(a, &all);
        if (!api_is_over(a))
            api_episodes_release(&all);
    }
    a->unrested = all;
    all = (struct api_episodes){};
    return nullptr;
}

void
trial_api_start(struct trial *t)
{
    struct trial_api *a = t->api;

    if (a == nullptr || a->before_upgrade.count > 0)
        return;
    a->threaded = true;
    if (pthread_create(&a->thread, nullptr, api_main, a) != 0)
        assert(!"cannot start a thread");
}

void
trial_api_stop(struct trial *t)
{
    struct trial_api *a = t->api;

    if (a == nullptr || !a->threaded)
        return;
    a->stopping = true;
    pthread_join(a->thread, nullptr);
    a->threaded = a->stopping = false;
}

/* ---- after the window ---- */

static void
api_end_upgrade(struct trial_api *a)
{
    api_ask(a, &(struct api_stage){STAGE_AFTER, &a->before_upgrade,
                                   .disturbance = "the upgrade",
                                   .unrepeatable = true,
                                   .patience_ns = trial_recovery_ns(a->trial),
                                   .last_wait = true});
    api_confirm_disturbed(a, nullptr);
}

/* Every other pass over the faults begins each with an action, such as a
 * snapshot, from which the restart must then load. */
static struct api_disturbance
api_choose_disturbance(const struct trial_api *a,
                       const struct api_faults *faults,
                       const struct api_faults *actions, size_t round)
{
    struct api_disturbance d = {.fault = *faults->items[round % faults->count],
                                .resends = a->has_keys};
    size_t turn = round / faults->count + round % faults->count;

    if (string_is(d.fault.name, "action")) {
        d.action = d.fault;
        d.fault = (struct api_fault){};
    } else if (actions->count > 0 && turn % 2 == 1) {
        d.action = *actions->items[turn / 2 % actions->count];
    }
    return d;
}

static void
api_run_rounds(struct trial_api *a)
{
    ACTIVITY("comparing responses across restarts");
    CLEANUP(api_faults_release)
    struct api_faults faults = api_list_faults(a->trial);
    CLEANUP(api_faults_release)
    struct api_faults actions = api_list_actions(a->trial);
    int64_t left_ns = a->workload->restarts_ms < 0
                          ? a->trial->spec.window_ns / API_WINDOW_PARTS
                          : a->workload->restarts_ms * NS_PER_MS;
    int64_t until_ns =
        clock_now_ns(clock_monotonic()) + 2 * left_ns + API_REPLAYS_NS;
    size_t least =
        MIN(MAX(faults.count, 1 + (actions.count > 0)), API_KINDS_MIN);
    struct rng seeds = api_seeds(a, "api-rounds");

    if (a->workload->restarts_ms == 0 || a->trial->nemesis == nullptr)
        return;
    for (size_t round = 0;
         faults.count > 0 && (left_ns > 0 || round < least) && !api_is_over(a);
         round++) {
        CLEANUP(api_episodes_release) struct api_episodes all = {};
        struct api_disturbance d =
            api_choose_disturbance(a, &faults, &actions, round);

        api_begin_round(a, &all, &seeds, API_REST_EPISODES);
        /* A restart could mend a divergence before it is confirmed. */
        if (api_has_untried_replicas(a)) {
            api_confirm_replicas(a);
            api_episodes_release(&all);
            api_begin_round(a, &all, &seeds, API_REST_EPISODES);
        }
        api_ask_across(a, &all, &d, nullptr);
        left_ns -= clock_now_ns(clock_monotonic()) - a->round_ns;
        api_confirm_disturbed(a, &d);
        left_ns = MIN(left_ns, until_ns - clock_now_ns(clock_monotonic()));
    }
}

/* The few calls of a given sequence may well leave nothing behind. */
static void
api_require_effects(struct trial_api *a)
{
    bool accepted = false;

    FOR_EACH (e, a->rests->episodes)
        accepted |= e->accepted > 0;
    if (!accepted)
        a->workload->base.vacuous = "the system accepted no mutation of its "
                                    "API; the note below has the errors. If "
                                    "they are 404, set 'api: {base_path: ...}'";
    else if (a->workload->episode < 0 && !api_is_over(a) &&
             !rests_see_calls(a->rests))
        a->workload->base.vacuous =
            "the API's reads did not show the effects of its mutations, "
            "because they fail or list only a page that is full; the note "
            "below has the errors, and 'ordeal history cat' the responses";
}

static void
api_compare_healed(struct trial_api *a)
{
    struct rng seeds = api_seeds(a, "api-healed");

    if (a->trial->nemesis != nullptr)
        a->healed_ns = clock_now_ns(clock_monotonic());
    if (a->before_upgrade.count > 0)
        api_end_upgrade(a);
    else /* a slow system may not have finished one in the window */
        api_play_new(a, &a->unrested, &seeds, a->workload->calls);
    if (a->unrested.count > 0)
        api_rest_in_window(a, &a->unrested);
    api_confirm_replicas(a);
    api_confirm_disturbed(a, &(struct api_disturbance){.resends = true});
    if (a->before_upgrade.count == 0) {
        api_run_rounds(a);
        api_confirm_replicas(a);
    }
}

bool
trial_api_finish(struct trial *t)
{
    ACTIVITY("comparing responses");
    struct trial_api *a = t->api;

    if (a == nullptr)
        return true;
    a->failed |= t->verdict.failed;
    if (!a->failed && api_await_service(a))
        api_compare_healed(a);
    api_require_effects(a);
    api_write_scripts(a);
    return api_close_nemesis(a);
}

void
trial_api_free(struct trial *t)
{
    struct trial_api *a = t->api;

    if (a == nullptr)
        return;
    trial_api_stop(t);
    api_episodes_release(&a->before_upgrade);
    api_episodes_release(&a->unrested);
    counts_release(&a->tries);
    json_decref(a->culprits);
    strings_release(&a->shrunk);
    rests_free(a->rests);
    free(TAKE(t->api));
}
