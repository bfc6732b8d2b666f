/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Systems whose nodes agree only after a while (the promise 'eventual', or an
 * isolation level without real-time order).  What clients read at the end
 * counts when all nodes answer alike and show all that was acknowledged, or
 * when they had their time for it. That time begins anew while the backlog
 * shrinks.
 */
#include "config.h"

#include <sys/param.h>

#include "base/signals.h"
#include "deployment/note.h"
#include "harness/trial/model.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/target.h"

#define SETTLE_POLL_NS (100 * NS_PER_MS)
#define SETTLE_POLL_MAX_NS NS_PER_S
/* The effects of the last retries are in no backlog. So the reads of a system
 * that promises 'eventual' must also have stopped changing for so long. */
#define SETTLE_QUIET_NS NS_PER_S
#define SETTLE_QUIET_TRIES 10

/* One read of each object from each node. */
struct settle_round {
    uint64_t digest;
    char difference[160]; /* "": all nodes answered alike */
};

static uint64_t
settle_hash(const json_t *json)
{
    CLEANUP_FREE char *text =
        json_dumps(json, JSON_ENCODE_ANY | JSON_SORT_KEYS | JSON_COMPACT);
    uint64_t hash = UINT64_C(0xcbf29ce484222325);

    for (const char *c = text; c != NULL && *c != '\0'; c++)
        hash = (hash ^ (unsigned char)*c) * UINT64_C(0x100000001b3);
    return hash;
}

/* The items of a list may come in any order. */
static uint64_t
settle_digest(const struct fields *answer)
{
    json_auto_t *json = fields_to_json(answer);
    const json_t *value = json_object_get(json, "value");
    uint64_t sum = json_array_size(value);
    size_t i;
    json_t *item;

    if (!json_is_array(value))
        return settle_hash(value);
    json_array_foreach ((json_t *)value, i, item)
        sum += settle_hash(item);
    return sum;
}

/* Returns the nodes that must agree; 0: the system is not waited for. */
static node_set
settle_nodes(const struct trial *t)
{
    node_set nodes = t->ending.fully_read | t->ending.readers;

    if (trial_system(t)->promises.eventual)
        return trial_client_nodes(t);
    return trial_allows_stale_reads(trial_system(t)) &&
                   __builtin_popcount(nodes) > 1
               ? nodes
               : 0;
}

/* Returns false if a node does not answer. */
static bool
settle_read(struct trial *t, const struct operation *op, struct settle_round *r)
{
    const struct cluster *c = trial_cluster(t);
    node_set nodes = settle_nodes(t);
    unsigned lowest = (unsigned)__builtin_ctz(nodes);
    uint64_t first = 0;

    for (unsigned i = lowest; i < c->node_count; i++) {
        struct load_answer answer;
        struct error err = {0};
        uint64_t digest;

        if ((nodes >> i & 1) == 0)
            continue;
        if (load_ask(t->load, op, (int)i, &answer, &err) < 0 ||
            answer.result.kind != EVENT_OK) {
            snprintf(r->difference, sizeof(r->difference), "%s does not answer",
                     c->nodes[i].name);
            return false;
        }
        digest = settle_digest(&answer.result.fields);
        first = i == lowest ? digest : first;
        r->digest = 31 * r->digest + digest;
        if (digest == first || r->difference[0] != '\0')
            continue;
        snprintf(r->difference, sizeof(r->difference),
                 "%.32s and %.32s still answer a '%s' differently",
                 c->nodes[lowest].name, c->nodes[i].name, op->function);
    }
    return true;
}

static struct settle_round
settle_read_all(struct trial *t)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct settle_round r = {0};
    struct workload_step step;
    unsigned cursor = 0;

    while (t->workload->ops->sweep(t->workload, &cursor, &a, &step))
        if (!settle_read(t, &step.op, &r))
            break;
    return r;
}

static struct patience
settle_patience(struct trial *t)
{
    return patience_for_recovery(t, trial_recovery_ns(t),
                                 "the nodes converged");
}

/* Returns the last round. */
static struct settle_round
settle_await(struct trial *t, struct patience *wait)
{
    int64_t least = INT64_MAX, pause_ns = SETTLE_POLL_NS;

    for (;;) {
        bool last = patience_is_over(wait);
        struct settle_round r = settle_read_all(t);
        int64_t backlog = load_backlog(t->load);
        bool settled = backlog == 0 && r.difference[0] == '\0';

        if (settled || backlog < least)
            patience_met(wait);
        if (settled || signals_came() || (last && backlog >= least))
            return r;
        if (backlog < least) {
            least = backlog;
            *wait = settle_patience(t);
            pause_ns = SETTLE_POLL_NS;
        }
        clock_sleep_ns(clock_monotonic(), pause_ns);
        pause_ns = MIN(pause_ns + SETTLE_POLL_NS / 2, SETTLE_POLL_MAX_NS);
    }
}

void
trial_settle(struct trial *t)
{
    struct patience wait = settle_patience(t);
    int64_t start_ns = wait.began_ns;
    struct note note = {.name = "converged"};
    unsigned tries =
        trial_system(t)->promises.eventual ? SETTLE_QUIET_TRIES : 0;
    struct settle_round r;

    if (settle_nodes(t) == 0 || t->workload->ops->sweep == NULL)
        return;
    r = settle_await(t, &wait);
    while (tries-- > 0 && !patience_is_over(&wait) && !signals_came()) {
        uint64_t before = r.digest;

        clock_sleep_ns(clock_monotonic(), SETTLE_QUIET_NS);
        r = settle_await(t, &wait);
        if (r.digest == before)
            break;
    }
    if (signals_came())
        return;
    t->workload->settled = true;
    note_int(&note, "waited_ns", clock_now_ns(clock_monotonic()) - start_ns);
    patience_note(&wait, &note);
    if (r.difference[0] != '\0')
        note_text(&note, "difference", r.difference);
    note_record(&note, t->records.history);
}
