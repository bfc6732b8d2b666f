/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records which node reports itself primary of each term (notes "primary"), for
 * the checker dual_primary. Under faults a reign can be much shorter than the
 * second between two status samples, so each node has a thread that polls
 * faster while a fault is active and shortly after it.
 *
 * The samples of the nemesis count too: it may end a reign as soon as it sees
 * it.
 *
 * Two kinds of claim can come from a correct system, and need confirmation. A
 * status that is not atomic can pair the role of a deposed primary with the new
 * term: that claim must be repeated. A system that reports the term of its last
 * applied entry shows a new primary in the term in which it was a backup: that
 * claim must last for seconds.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "deployment/note.h"
#include "harness/trial/trial-internal.h"

#define PRIMARIES_FAST_NS (50 * NS_PER_MS)
#define PRIMARIES_SLOW_NS NS_PER_S
#define PRIMARIES_ASK_NS (300 * NS_PER_MS)
#define PRIMARIES_AFTER_FAULT_NS (3 * NS_PER_S)
#define PRIMARIES_LAGGING_NS (3 * NS_PER_S)
/* A node spends at most one part in so many on these queries. */
#define PRIMARIES_DUTY 10

struct primaries_node {
    struct trial_primaries *all;
    unsigned index;
    pthread_t thread;
    uint64_t followed; /* the last term in which it was another node's backup */
    uint64_t recorded; /* the term of its last note, plus 1 */
    uint64_t claimed;  /* the term of its current claim, plus 1 */
    int64_t claimed_ns;
    bool primary;            /* in its last response */
    uint64_t highest;        /* of its notes, plus 1 */
    _Atomic int64_t seen_ns; /* its latest sample, by any thread */
    atomic_bool idle;        /* its shard has no terms, so it is not polled */
};

struct trial_primaries {
    struct trial *trial;
    atomic_bool stopping;
    pthread_mutex_t lock; /* guards: */
    struct system_status last[NODE_COUNT_MAX];
    struct primaries_node nodes[NODE_COUNT_MAX];
};

static node_set
primaries_shard(const struct primaries_node *n)
{
    const struct trial *t = n->all->trial;

    return system_shard(trial_system(t), n->all->last,
                        trial_cluster(t)->node_count, n->index);
}

/* Returns the highest term, plus 1, of all notes of the node's shard. */
static uint64_t
primaries_highest(const struct primaries_node *n)
{
    node_set shard = primaries_shard(n);
    uint64_t highest = 0;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (node_set_has(shard, i) && n->all->nodes[i].highest > highest)
            highest = n->all->nodes[i].highest;
    return highest;
}

/* Returns whether the status is a new claim that can be trusted. */
static bool
primaries_confirms(struct primaries_node *n, const struct system_status *s)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());
    uint64_t term = s->term + 1;
    bool was_primary = n->primary, repeated = term == n->claimed;

    n->primary = s->role == ROLE_PRIMARY;
    n->claimed = n->primary ? term : 0;
    if (!repeated)
        n->claimed_ns = now_ns;
    if (s->role == ROLE_BACKUP && term <= primaries_highest(n))
        n->followed = term;
    if (!n->primary || !s->term_unique || term == n->recorded)
        return false;
    if (term == n->followed)
        return now_ns - n->claimed_ns >= PRIMARIES_LAGGING_NS;
    return repeated || !was_primary;
}

void
trial_primaries_see(void *trial, unsigned node, const struct system_status *s)
{
    struct trial *t = trial;
    struct trial_primaries *all = t->primaries;
    struct note note = {.name = "primary",
                        .node = trial_cluster(t)->nodes[node].name};
    struct primaries_node *n;

    if (all == NULL || s->role == ROLE_UNKNOWN)
        return;
    n = &all->nodes[node];
    n->seen_ns = clock_now_ns(clock_monotonic());
    pthread_mutex_lock(&all->lock);
    if (strcmp(all->last[node].shard, s->shard) != 0)
        n->followed = n->recorded = n->claimed = n->highest = 0;
    all->last[node] = *s;
    if (primaries_confirms(n, s)) {
        n->recorded = s->term + 1;
        if (s->term >= n->highest)
            n->highest = s->term + 1;
        note_int(&note, "term", (int64_t)s->term);
        note_shard(&note, system_group(trial_system(t), node), s->shard);
        note_record(&note, t->records.history);
    }
    if (s->role == ROLE_PRIMARY && !s->term_unique && primaries_highest(n) == 0)
        for (node_set left = primaries_shard(n); left != 0; left &= left - 1)
            atomic_store(&all->nodes[node_set_at(left, 0)].idle, true);
    pthread_mutex_unlock(&all->lock);
}

static bool
primaries_fault_is_active(struct trial *t)
{
    char current[NEMESIS_CURRENT_MAX] = "";

    pthread_mutex_lock(&t->progress.lock);
    if (t->nemesis != NULL)
        nemesis_current(t->nemesis, current);
    pthread_mutex_unlock(&t->progress.lock);
    return current[0] != '\0';
}

static void *
primaries_main(void *arg)
{
    struct primaries_node *n = arg;
    struct trial *t = n->all->trial;
    struct clock *clock = clock_monotonic();
    int64_t fast_until_ns = 0, fast_ns = 0, slow_ns = 0;

    while (!atomic_load(&n->all->stopping) && !atomic_load(&n->idle)) {
        int64_t now_ns = clock_now_ns(clock), took_ns;
        struct system_status status = {0};
        struct error ignored = {0};

        if (primaries_fault_is_active(t))
            fast_until_ns = now_ns + PRIMARIES_AFTER_FAULT_NS;
        if (now_ns < n->seen_ns + PRIMARIES_FAST_NS ||
            (now_ns < slow_ns &&
             (now_ns < fast_ns || now_ns > fast_until_ns))) {
            clock_sleep_ns(clock, PRIMARIES_FAST_NS);
            continue;
        }
        if (system_ask(trial_system(t), trial_cluster(t), n->index,
                       PRIMARIES_ASK_NS, &status, &ignored) < 0)
            status.role = ROLE_UNKNOWN;
        took_ns = clock_now_ns(clock) - now_ns;
        fast_ns = now_ns + (took_ns * PRIMARIES_DUTY > PRIMARIES_FAST_NS
                                ? took_ns * PRIMARIES_DUTY
                                : PRIMARIES_FAST_NS);
        slow_ns = now_ns + took_ns + PRIMARIES_SLOW_NS;
        trial_primaries_see(t, n->index, &status);
    }
    return NULL;
}

void
trial_primaries_start(struct trial *t)
{
    if (t->primaries != NULL || trial_system(t)->status == NULL)
        return;
    t->primaries = xcalloc(1, sizeof(*t->primaries));
    t->primaries->trial = t;
    pthread_mutex_init(&t->primaries->lock, NULL);
    for (unsigned i = 0; i < trial_cluster(t)->node_count; i++) {
        struct primaries_node *n = &t->primaries->nodes[i];

        n->all = t->primaries;
        n->index = i;
        if (system_at(trial_system(t), i)->status == NULL)
            atomic_store(&n->idle, true);
        if (pthread_create(&n->thread, NULL, primaries_main, n) != 0)
            assert(!"cannot start a thread");
    }
}

void
trial_primaries_stop(struct trial *t)
{
    struct trial_primaries *all = t->primaries;

    if (all == NULL)
        return;
    atomic_store(&all->stopping, true);
    for (unsigned i = 0; i < NODE_COUNT_MAX && all->nodes[i].all != NULL; i++)
        pthread_join(all->nodes[i].thread, NULL);
    pthread_mutex_destroy(&all->lock);
    free(TAKE(t->primaries));
}
