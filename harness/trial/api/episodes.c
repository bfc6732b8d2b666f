/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends the calls of episodes, one after the other. A refused call goes to the
 * next node. One in doubt is never sent again.
 */
#include "config.h"

#include <sys/param.h>

#include "base/hash.h"
#include "base/json-get.h"
#include "base/program/remembers.h"
#include "base/signals.h"
#include "harness/trial/api/internal.h"

constexpr int64_t API_POLL_NS = 50 * NS_PER_MS;
/* No replica is compared under a fault, so fewer episodes begin there. */
constexpr int64_t API_SLOWER_UNDER_FAULTS = 8;
/* The part of its window in which a key is sent again, as in load/window.c. */
constexpr double API_WINDOW_USABLE = 0.5;
/* Without 'remembers', a system need not keep more keys than these. */
constexpr unsigned API_KEYS_ASSUMED = 100;
constexpr size_t API_CULPRITS_MAX = 3;

bool
api_is_over(const struct trial_api *a)
{
    return a->stopping || a->failed || signals_came();
}

void
api_sleep(const struct trial_api *a, int64_t ns)
{
    int64_t until_ns = clock_now_ns(clock_monotonic()) + ns;

    while (!api_is_over(a) &&
           (ns = until_ns - clock_now_ns(clock_monotonic())) > 0)
        clock_sleep_ns(clock_monotonic(), MIN(ns, API_POLL_NS));
}

static void
api_mirror(struct trial_api *a, struct event e)
{
    e.time_ns = clock_now_ns(clock_monotonic());
    rests_add(a->rests, &e);
}

void
api_note(struct trial_api *a, struct note *note)
{
    api_mirror(a, (struct event){.kind = EVENT_NOTE,
                                 .function = note->name,
                                 .fields = note->fields});
    note_record(note, a->trial->records.history);
}

static void
api_pace(struct trial_api *a)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());
    int64_t interval_ns = NS_PER_S / a->workload->calls_per_s;

    if (!a->threaded)
        return;
    while (load_rate(a->trial->load) < 0 && !api_is_over(a))
        api_sleep(a, API_POLL_NS);
    if (a->trial->load_faults.active != 0)
        interval_ns *= API_SLOWER_UNDER_FAULTS;
    a->due_ns = MAX(a->due_ns + interval_ns, now_ns - API_POLL_NS);
    api_sleep(a, a->due_ns - now_ns);
}

struct load_answer
api_send(struct trial_api *a, const json_t *call, unsigned node)
{
    CLEANUP(arena_release) struct arena arena = {};
    const struct node *nodes = trial_cluster(a->trial)->nodes;
    struct load_answer answer = {.result.kind = EVENT_FAIL};
    struct operation op = {};
    struct error err = {};

    api_pace(a);
    if (api_is_over(a) || api_call_to_operation(&arena, call, &op, &err) < 0)
        return answer;
    api_mirror(a, (struct event){.kind = EVENT_INVOKE, .fields = op.args});
    /* The end of the load reports a history that failed. */
    a->failed |= load_ask(a->trial->load, &op, (int)node, &answer, &err) < 0;
    if (answer.result.served_by != nullptr)
        answer.node = answer.result.served_by->index;
    api_mirror(a, (struct event){.kind = answer.result.kind,
                                 .node = nodes[answer.node].name,
                                 .error = answer.result.error,
                                 .fields = answer.result.fields});
    return answer;
}

/* Returns whether a refusal by all nodes may end soon. Once the system has
 * served since the last fault, it is about the call itself. */
static bool
api_may_recover(const struct trial_api *a)
{
    const struct load_faults *faults = &a->trial->load_faults;

    return faults->active != 0 || a->served != faults->ended + 1;
}

/* Returns a node that refuses connections although no fault came near, or -1.
 */
static int
api_find_down(struct trial_api *a, uint64_t faults_ended)
{
    const struct load_faults *faults = &a->trial->load_faults;
    const json_t *read = json_array_get(a->workload->reads, 0);

    for (unsigned i = 0; i < NODE_COUNT_MAX && faults->active == 0; i++)
        if (node_set_has(trial_client_nodes(a->trial), i) &&
            string_is(api_send(a, read, i).result.error ?: "", "refused"))
            return faults->active == 0 && faults->ended == faults_ended ? (int)i
                                                                        : -1;
    return -1;
}

/* Keeps a call with a forbidden response, and the first that is followed by the
 * end of a node. A replicated call may end another node than the one it went
 * to, and the calls after it then fail too. */
static void
api_examine_doubt(struct trial_api *a, const json_t *call,
                  const struct load_answer *answer, uint64_t faults_ended)
{
    const struct rest_episode *e =
        DICT_GET(a->rests->episodes, json_get_text(call, "prefix"));
    const char *name = json_get_text(call, "name");
    bool forbidden = answer->result.forbidden;
    int node = (int)answer->node;
    json_t *calls;

    if (e == nullptr || e->rested || json_object_get(a->culprits, name) ||
        json_object_size(a->culprits) == API_CULPRITS_MAX)
        return;
    if (!forbidden) {
        /* After a fault, a node may still be starting. */
        if (a->went_down || !a->responded || api_may_recover(a) ||
            (node = api_find_down(a, faults_ended)) < 0)
            return;
        a->went_down = true;
    }
    calls = json_array();
    FOR_EACH (c, e->calls)
        json_array_append(calls, c->call);
    json_object_set_new(
        a->culprits, name,
        json_pack(
            "{s:o, s:o}", "what",
            json_sprintf(forbidden ? "n%d broke the protocol" : "n%d went down",
                         node + 1),
            "calls", calls));
}

json_t *
api_deliver(struct trial_api *a, const json_t *call)
{
    node_set nodes = trial_client_nodes(a->trial);
    int64_t until_ns = clock_now_ns(clock_monotonic()) + LOAD_GIVE_UP_NS;
    bool mutation = json_get_bool(call, "mutation");

    a->mutations += mutation;
    for (unsigned tries = 1;; tries++) {
        uint64_t faults_ended = a->trial->load_faults.ended;
        const struct load_answer answer = api_send(a, call, a->writer);
        const struct attempt_result *r = &answer.result;
        bool late = clock_now_ns(clock_monotonic()) >= until_ns;

        if (late || (mutation && r->kind == EVENT_OK))
            a->served = a->trial->load_faults.ended + 1;
        a->responded |= mutation && r->kind == EVENT_OK;
        if (r->kind == EVENT_OK)
            return api_read_response(&r->fields);
        if (r->kind == EVENT_FAIL && !r->again)
            return nullptr;
        a->writer = node_set_from(nodes, a->writer + 1);
        if (r->kind == EVENT_UNKNOWN) {
            api_examine_doubt(a, call, &answer, faults_ended);
            a->responded = false;
        }
        if (r->kind == EVENT_UNKNOWN || late)
            return nullptr;
        if (tries % node_set_count(nodes) != 0)
            continue;
        if (!api_may_recover(a))
            return nullptr;
        api_sleep(a, API_POLL_NS);
    }
}

static void
api_play_call(struct trial_api *a, struct api_episode *e,
              struct api_memory *memory, const json_t *drawn)
{
    json_auto_t *call = api_bind(memory, drawn);
    const struct api_keyed_call keyed = {call, clock_now_ns(clock_monotonic()),
                                         a->mutations};
    json_auto_t *response = api_deliver(a, call);

    if (response == nullptr)
        return;
    api_learn(memory, call, response);
    if (json_get_bool(call, "keyed") &&
        json_object_get(response, "error") == nullptr) {
        *LIST_NEW(e->keyed) = keyed;
        json_incref(call);
    }
}

/* Without the operation that ends its system, a trial gets to the others. */
static bool
api_is_enabled(const struct trial_api *a, const json_t *call)
{
    const char *name = json_get_text(call, "name");
    struct rng r;

    rng_init(&r, bytes_hash(name, strlen(name), a->trial->spec.seed));
    return (int64_t)rng_below(&r, 100) < a->workload->part_percent ||
           a->workload->episode >= 0 || json_get_bool(call, "creates");
}

struct api_episode *
api_play(struct trial_api *a, struct api_episodes *all, int64_t seed,
         uint64_t calls, const struct rest_episode *origin)
{
    CLEANUP_FREE char *prefix = xasprintf("api%06u", ++a->prefixes);
    struct api_mix *mix = api_mix_new(a->workload->api, (uint64_t)seed, prefix);
    struct api_memory *memory = api_memory_new();
    struct api_episode *e = LIST_NEW(*all);
    struct note note = {.name = RESTS_NOTE_EPISODE};
    node_set nodes = trial_client_nodes(a->trial);

    note_text(&note, "prefix", prefix);
    note_int(&note, "seed", seed);
    if (origin != nullptr) {
        note_text(&note, "replays", origin->name);
        note_bool(&note, "partial", calls != a->workload->calls);
    }
    api_note(a, &note);
    e->record = DICT_GET(a->rests->episodes, prefix);
    e->calls = calls;
    /* A replay writes where its original did, if the node still accepts that.
     */
    if (!trial_system(a->trial)->promises.one_primary)
        a->writer =
            node_set_at(nodes, (unsigned)(seed % node_set_count(nodes)));
    for (unsigned n = 0; n < API_MIX_CALLS && !api_is_over(a); n++) {
        json_auto_t *drawn = calls >> n & 1 ? api_draw(mix, n) : nullptr;

        if (drawn != nullptr && api_is_enabled(a, drawn))
            api_play_call(a, e, memory, drawn);
    }
    e->reads = api_observers(mix, memory);
    api_memory_free(memory);
    api_mix_free(mix);
    return e;
}

void
api_episode_free(struct api_episode *e)
{
    FOR_EACH (k, e->keyed) {
        json_decref(k->call);
        free(k);
    }
    list_release(&e->keyed.list);
    json_decref(e->reads);
    free(e);
}

void
api_episodes_release(struct api_episodes *all)
{
    FOR_EACH (e, *all)
        api_episode_free(e);
    list_release(&all->list);
}

/* ---- idempotency keys ---- */

static struct remembers
api_remembers(const struct trial_api *a)
{
    const struct remembers *stated = trial_system(a->trial)->promises.retries;

    if (stated != nullptr)
        return *stated;
    return (struct remembers){.requests = 2 * API_KEYS_ASSUMED};
}

unsigned
api_count_resendable(const struct trial_api *a)
{
    const struct remembers r = api_remembers(a);
    unsigned requests =
        MIN(r.requests ?: UINT_MAX, r.requests_per_client ?: UINT_MAX);

    return MAX((unsigned)(requests * API_WINDOW_USABLE), 1);
}

/* The latest go first, so that an overwritten value comes back. */
bool
api_resend(struct trial_api *a, const struct api_episodes *all)
{
    int64_t for_ns =
        (int64_t)((double)api_remembers(a).for_ns * API_WINDOW_USABLE);
    uint64_t mutations = a->mutations;
    bool sent = false;

    for (size_t i = all->count; i-- > 0;)
        for (size_t n = all->items[i]->keyed.count; n-- > 0;) {
            const struct api_keyed_call *k = all->items[i]->keyed.items[n];

            if (mutations - k->mutations > api_count_resendable(a) ||
                (for_ns > 0 &&
                 clock_now_ns(clock_monotonic()) - k->sent_ns > for_ns))
                return sent;
            json_decref(api_deliver(a, k->call));
            sent = true;
        }
    return sent;
}
