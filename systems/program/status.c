/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The driver asks for the status of nodes all the time, and a program takes
 * long to start: so each node has one that is asked again and again, until the
 * cluster ends or the system is installed again.
 *
 * Failure modes: one that ends, hangs or answers nonsense is replaced, and the
 * question asked again, which changes nothing.  One that does so at its second
 * question can answer but one: from then on each question has a program of its
 * own.  One that says that its node does not serve may just have lost its
 * connection: a new one is asked, too, but not all the time that a node is
 * down.
 */
#include "config.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/program/talk.h"
#include "nodes/cluster.h"
#include "systems/program/program.h"

/* How old a program must be for that. */
#define STATUS_DOUBT_NS (5 * NS_PER_S)

struct status_program {
    pthread_mutex_t lock;
    struct client *client; /* NULL: none runs */
    unsigned asked;
    int64_t started_ns;
};

struct status_programs {
    struct status_program of[NODE_COUNT_MAX];
    atomic_bool singly;                     /* they answer one question each */
    atomic_bool over_limit[NODE_COUNT_MAX]; /* the last response */
    /* Not under a program's lock, which a query to a silent node holds. */
    pthread_mutex_t shards_lock;
    char shards[NODE_COUNT_MAX][SYSTEM_SHARD_SIZE];
};

static void *
status_make(void)
{
    struct status_programs *all = xcalloc(1, sizeof(*all));

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        pthread_mutex_init(&all->of[i].lock, NULL);
    pthread_mutex_init(&all->shards_lock, NULL);
    return all;
}

static void
status_end(struct status_program *p)
{
    if (p->client != NULL)
        p->client->ops->free(TAKE(p->client));
    p->asked = 0;
}

static void
status_end_all(void *programs)
{
    struct status_programs *all = programs;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        status_end(&all->of[i]);
        pthread_mutex_destroy(&all->of[i].lock);
    }
    pthread_mutex_destroy(&all->shards_lock);
    free(all);
}

/* What is asked of a node, and where the answer goes. */
struct status_question {
    const struct system *system;
    const struct cluster *cluster;
    unsigned node;
    int64_t timeout_ns;
    struct arena *arena;
    struct attempt_result *ret;
};

static int
status_ask(struct status_program *p, const struct status_question *q,
           struct error *err)
{
    const struct operation op = {.function = PROGRAM_STATUS};

    if (p->client == NULL) {
        p->client =
            program_status_client_new(q->system, q->cluster, q->node, err);
        p->started_ns = clock_now_ns(clock_monotonic());
    }
    if (p->client == NULL)
        return -1;
    p->client->ops->invoke(p->client, &op, q->node, q->timeout_ns, q->arena,
                           q->ret);
    p->asked++;
    return 0;
}

/* Of one that was asked before.  Its answer may be about itself alone. */
static int
status_ask_again(struct status_programs *all, struct status_program *p,
                 const struct status_question *q, struct error *err)
{
    bool answered = program_client_runs(p->client), second = p->asked == 2;

    if (q->ret->kind == EVENT_OK ||
        (answered &&
         clock_now_ns(clock_monotonic()) - p->started_ns < STATUS_DOUBT_NS))
        return 0;
    status_end(p);
    if (status_ask(p, q, err) < 0)
        return -1;
    if (!answered && second && program_client_runs(p->client))
        atomic_store(&all->singly, true);
    return 0;
}

static void
status_keep_shard(struct status_programs *all, unsigned node, const char *shard)
{
    pthread_mutex_lock(&all->shards_lock);
    snprintf(all->shards[node], SYSTEM_SHARD_SIZE, "%s", shard);
    pthread_mutex_unlock(&all->shards_lock);
}

void
program_last_shard(const struct cluster *c, unsigned node,
                   char ret[static SYSTEM_SHARD_SIZE])
{
    struct status_programs *all = cluster_keep(c, status_make, status_end_all);

    ret[0] = '\0';
    if (all == NULL)
        return;
    pthread_mutex_lock(&all->shards_lock);
    memcpy(ret, all->shards[node], SYSTEM_SHARD_SIZE);
    pthread_mutex_unlock(&all->shards_lock);
}

int
program_ask_status(const struct system *s, const struct cluster *c,
                   unsigned node, int64_t timeout_ns, struct arena *a,
                   struct attempt_result *ret, struct error *err)
{
    const struct status_question q = {s, c, node, timeout_ns, a, ret};
    struct status_programs *all = cluster_keep(c, status_make, status_end_all);
    struct status_program own = {0}, *p = all == NULL ? &own : &all->of[node];
    int rc;

    if (all == NULL) {
        rc = status_ask(p, &q, err);
        status_end(p);
        return rc;
    }
    pthread_mutex_lock(&p->lock);
    if (p->client != NULL && !program_client_reaches(p->client, node))
        status_end(p);
    rc = status_ask(p, &q, err);
    if (rc == 0 && p->asked > 1)
        rc = status_ask_again(all, p, &q, err);
    if (rc == 0 && fields_text(&ret->fields, "shard")[0] != '\0')
        status_keep_shard(all, node, fields_text(&ret->fields, "shard"));
    atomic_store(
        &all->over_limit[node],
        rc == 0 && ret->kind != EVENT_OK &&
            strncmp(ret->error, TALK_OVER_LIMIT, strlen(TALK_OVER_LIMIT)) == 0);
    if (rc < 0 || atomic_load(&all->singly) || !program_client_runs(p->client))
        status_end(p);
    pthread_mutex_unlock(&p->lock);
    return rc;
}

bool
program_status_is_over_limit(const struct cluster *c)
{
    struct status_programs *all = cluster_keep(c, status_make, status_end_all);

    for (unsigned i = 0; all != NULL && i < c->node_count; i++)
        if (atomic_load(&all->over_limit[i]))
            return true;
    return false;
}

void
program_end_status(const struct cluster *c)
{
    struct status_programs *all = cluster_keep(c, status_make, status_end_all);

    if (all == NULL)
        return;
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        pthread_mutex_lock(&all->of[i].lock);
        status_end(&all->of[i]);
        status_keep_shard(all, i, "");
        atomic_store(&all->over_limit[i], false);
        pthread_mutex_unlock(&all->of[i].lock);
    }
    atomic_store(&all->singly, false);
}
