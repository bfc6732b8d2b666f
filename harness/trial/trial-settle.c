/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Systems whose nodes agree only after a while (the promise 'eventual', or an
 * isolation level without real-time order).  What clients read at the end
 * counts when all nodes answer alike, or when they had their time for it.
 */
#include "config.h"

#include "base/signals.h"
#include "harness/deployment/note.h"
#include "harness/trial/model.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/target.h"

#define SETTLE_POLL_NS (100 * NS_PER_MS)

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

/* False: a node answers otherwise than the first, or not, as 'ret' says. */
static bool
settle_agrees(struct trial *t, const struct operation *op, char ret[static 160])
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
            snprintf(ret, 160, "%s does not answer", c->nodes[i].name);
            return false;
        }
        digest = settle_digest(&answer.result.fields);
        first = i == lowest ? digest : first;
        if (digest == first)
            continue;
        snprintf(ret, 160, "%.32s and %.32s still answer a '%s' differently",
                 c->nodes[lowest].name, c->nodes[i].name, op->function);
        return false;
    }
    return true;
}

static bool
settle_all(struct trial *t, char ret[static 160])
{
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step;
    unsigned cursor = 0;

    while (t->workload->ops->sweep(t->workload, &cursor, &a, &step))
        if (!settle_agrees(t, &step.op, ret))
            return false;
    return true;
}

void
trial_settle(struct trial *t, int64_t patience_ns)
{
    int64_t start_ns = clock_now_ns(clock_monotonic());
    struct note note = {.name = "converged"};
    char why[160] = "";
    bool settled;

    if (settle_nodes(t) == 0 || t->workload->ops->sweep == NULL)
        return;
    while (!(settled = settle_all(t, why)) && !signals_came() &&
           clock_now_ns(clock_monotonic()) < start_ns + patience_ns)
        clock_sleep_ns(clock_monotonic(), SETTLE_POLL_NS);
    if (signals_came())
        return;
    t->workload->settled = true;
    note_int(&note, "waited_ns", clock_now_ns(clock_monotonic()) - start_ns);
    if (!settled)
        note_text(&note, "difference", why);
    note_record(&note, t->records.history);
}
