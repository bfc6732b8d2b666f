/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure modes: a node that does not respond is silent, which is no error.  A
 * response to a request that was sent before view_forget() is dropped.
 */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/arena.h"
#include "nemesis/fault/view.h"

/* A node spends at most a fifth of its time on samples that nobody requested.
 */
#define VIEW_REST_FACTOR 4
#define VIEW_REST_MAX_NS NS_PER_S
/* A sample is overdue after this, plus three of the node's response times. */
#define VIEW_OVERDUE_NS (20 * NS_PER_MS)

enum view_change {
    VIEW_PRIMARY,
    VIEW_STEP_DOWN,
    VIEW_BACKUP,
    VIEW_ROLE,
    VIEW_TERM,
    VIEW_UNREACHABLE,
    VIEW_REACHABLE,
};

const char *const view_changes[] = {"primary",   "step-down", "backup",
                                    "role",      "term",      "unreachable",
                                    "reachable", NULL};

struct view_node {
    struct view *view;
    unsigned index;
    pthread_t thread;
    pthread_cond_t wake;
    bool sampled, wanted;
    struct system_status last, response; /* the latest that was a response */
    int64_t asked_ns, took_ns;           /* of 'last'; of 'response' */
    int64_t forgotten_ns;
    uint64_t term; /* in which it became the latest primary */
};

struct view {
    const struct fault_world *world;
    view_sink *sink;
    void *ctx;
    int64_t interval_ns;
    atomic_bool polls;
    pthread_mutex_t lock; /* guards: */
    struct view_node nodes[NODE_COUNT_MAX];
    /* Of each shard the latest primary, and the one before it. */
    node_set primary, former;
};

/* Returns the shard of a node whose new status is 's'. */
static node_set
view_shard(const struct view *v, unsigned node, const struct system_status *s)
{
    node_set shard = layout_group(&v->world->system->layout,
                                  v->world->cluster->node_count, node);

    for (unsigned i = 0; i < v->world->cluster->node_count; i++)
        if (i != node && strcmp(v->nodes[i].response.shard, s->shard) != 0)
            shard &= ~((node_set)1 << i);
    return shard;
}

/* A deposed primary that still claims its old term is no new one. */
static bool
view_elect(struct view *v, const struct view_node *n,
           const struct system_status *s)
{
    node_set node = (node_set)1 << n->index;
    node_set shard = view_shard(v, n->index, s), latest = v->primary & shard;
    uint64_t term = latest == 0 ? 0 : v->nodes[node_set_at(latest, 0)].term;

    if (s->role != ROLE_PRIMARY || (latest != 0 && s->term <= term &&
                                    (s->term < term || latest == node ||
                                     n->response.role == ROLE_PRIMARY)))
        return false;
    if (latest != node)
        v->former = (v->former & ~shard) | latest;
    v->primary = (v->primary & ~shard) | node;
    v->nodes[n->index].term = s->term;
    return true;
}

/* Returns the changes as bits of enum view_change. */
static unsigned
view_compare(struct view *v, const struct view_node *n,
             const struct system_status *s)
{
    bool responds = s->role != ROLE_UNKNOWN;
    bool responded = n->last.role != ROLE_UNKNOWN;
    bool new_role = responds && s->role != n->response.role;

    return view_elect(v, n, s) << VIEW_PRIMARY |
           (new_role && n->response.role == ROLE_PRIMARY) << VIEW_STEP_DOWN |
           (s->role == ROLE_BACKUP && n->last.role != s->role) << VIEW_BACKUP |
           new_role << VIEW_ROLE |
           (responds && s->term > n->response.term) << VIEW_TERM |
           (responded && !responds) << VIEW_UNREACHABLE |
           (!responded && responds) << VIEW_REACHABLE;
}

/* Returns how long a response took; 0 if there was none. */
static int64_t
view_sample(struct view_node *n)
{
    struct view *v = n->view;
    int64_t asked_ns = clock_now_ns(v->world->clock);
    const struct system_status s = target_ask(v->world, n->index);
    int64_t took_ns = clock_now_ns(v->world->clock) - asked_ns;
    unsigned changes = 0;

    if (v->world->sampled != NULL)
        v->world->sampled(v->world->ctx, n->index, &s);
    pthread_mutex_lock(&v->lock);
    if (asked_ns >= n->forgotten_ns) {
        changes = view_compare(v, n, &s);
        if (!n->sampled)
            changes = 0;
        n->sampled = true;
        n->last = s;
        n->asked_ns = asked_ns;
        if (s.role != ROLE_UNKNOWN) {
            n->response = s;
            n->took_ns = took_ns;
        }
    }
    pthread_mutex_unlock(&v->lock);
    for (unsigned i = 0; view_changes[i] != NULL; i++)
        if (changes >> i & 1)
            v->sink(v->ctx, n->index, view_changes[i]);
    return s.role == ROLE_UNKNOWN ? 0 : took_ns;
}

static void *
view_main(void *ctx)
{
    struct view_node *n = ctx;
    struct view *v = n->view;

    for (bool wanted = true; atomic_load(&v->polls);) {
        int64_t rest_ns = VIEW_REST_FACTOR * view_sample(n);

        if (wanted)
            v->sink(v->ctx, n->index, NULL);
        if (rest_ns > VIEW_REST_MAX_NS)
            rest_ns = VIEW_REST_MAX_NS;
        if (rest_ns < v->interval_ns)
            rest_ns = v->interval_ns;
        pthread_mutex_lock(&v->lock);
        if (!n->wanted)
            fault_cond_wait(&n->wake, &v->lock, rest_ns);
        wanted = n->wanted;
        n->wanted = false;
        pthread_mutex_unlock(&v->lock);
    }
    return NULL;
}

struct view *
view_new(const struct fault_world *w, view_sink *sink, void *ctx)
{
    struct view *v = xcalloc(1, sizeof(*v));

    v->world = w;
    v->sink = sink;
    v->ctx = ctx;
    pthread_mutex_init(&v->lock, NULL);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        v->nodes[i].view = v;
        v->nodes[i].index = i;
        pthread_cond_init(&v->nodes[i].wake, NULL);
    }
    return v;
}

void
view_free(struct view *v)
{
    view_stop(v);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        pthread_cond_destroy(&v->nodes[i].wake);
    pthread_mutex_destroy(&v->lock);
    free(v);
}

void
view_start(struct view *v, int64_t interval_ns)
{
    if (v->world->system->status == NULL)
        return;
    v->interval_ns = interval_ns;
    atomic_store(&v->polls, true);
    for (unsigned i = 0; i < v->world->cluster->node_count; i++)
        if (pthread_create(&v->nodes[i].thread, NULL, view_main,
                           &v->nodes[i]) != 0)
            assert(!"cannot start a thread");
}

void
view_stop(struct view *v)
{
    if (!atomic_exchange(&v->polls, false))
        return;
    view_refresh(v, ~(node_set)0);
    for (unsigned i = 0; i < v->world->cluster->node_count; i++)
        pthread_join(v->nodes[i].thread, NULL);
}

bool
view_polls(const struct view *v)
{
    return v != NULL && atomic_load(&v->polls);
}

void
view_look(struct view *v)
{
    for (unsigned i = 0; i < v->world->cluster->node_count; i++)
        view_sample(&v->nodes[i]);
}

void
view_refresh(struct view *v, node_set nodes)
{
    pthread_mutex_lock(&v->lock);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        if (!(nodes >> i & 1))
            continue;
        v->nodes[i].wanted = true;
        pthread_cond_signal(&v->nodes[i].wake);
    }
    pthread_mutex_unlock(&v->lock);
}

static bool
view_is_silent(const struct view_node *n)
{
    return n->last.role == ROLE_UNKNOWN || n->asked_ns < n->forgotten_ns;
}

bool
view_is_fresh(struct view *v, int64_t since_ns)
{
    int64_t waited_ns = clock_now_ns(v->world->clock) - since_ns;
    bool fresh = true;

    pthread_mutex_lock(&v->lock);
    for (unsigned i = 0; i < v->world->cluster->node_count; i++) {
        const struct view_node *n = &v->nodes[i];

        fresh &= n->sampled && (n->asked_ns >= since_ns || view_is_silent(n) ||
                                waited_ns > VIEW_OVERDUE_NS + 3 * n->took_ns);
    }
    pthread_mutex_unlock(&v->lock);
    return fresh;
}

void
view_forget(struct view *v, node_set nodes)
{
    pthread_mutex_lock(&v->lock);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (nodes >> i & 1)
            v->nodes[i].forgotten_ns = clock_now_ns(v->world->clock);
    pthread_mutex_unlock(&v->lock);
}

void
view_get(struct view *v, struct target_view *ret)
{
    struct system_status statuses[NODE_COUNT_MAX] = {0};
    unsigned count = v->world->cluster->node_count;

    pthread_mutex_lock(&v->lock);
    for (unsigned i = 0; i < count; i++) {
        statuses[i] = v->nodes[i].response;
        if (view_is_silent(&v->nodes[i]))
            statuses[i].role = ROLE_UNKNOWN;
    }
    target_view_fill(v->world, statuses, ret);
    for (unsigned i = 0; i < count; i++)
        ret->former_primary |=
            ret->shards[i] &
            ((ret->primaries & v->primary & ret->shards[i]) != 0 ? v->former
                                                                 : v->primary);
    pthread_mutex_unlock(&v->lock);
}

bool
view_lacks_primary(struct view *v, node_set nodes)
{
    struct target_view view;

    if (v == NULL)
        return false;
    view_get(v, &view);
    return (nodes & (view.primaries | view.silent)) == 0;
}
