/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The life of a load and of its threads. load-internal.h lists the other files.
 *
 * Failure modes: a history that cannot be written ends everything before the
 * next request leaves; the first error is kept for whoever joins.  Everything
 * else that goes wrong is an attempt's outcome, and recorded.
 */
#include "config.h"

#include <assert.h>
#include <limits.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/signals.h"
#include "harness/load/load-internal.h"
#include "harness/load/tamper.h"

/* Past the deadline and one attempt: the history's last writes. */
#define LOAD_JOIN_MARGIN_NS (30 * NS_PER_S)
#define LOAD_STACK_BYTES (1u << 20)
/* Descriptors of a client beside one for each node (a program's pipes and log,
 * or watches), and of the rest of the driver. */
#define LOAD_CLIENT_FILES 8
#define LOAD_OTHER_FILES 256
/* Clients with a second connection, on which they race their own requests. */
#define LOAD_TWINS_MAX 3

/* ---- small parts ---- */

int64_t
load_now(struct load *l)
{
    return clock_now_ns(l->o.clock);
}

/* Whether attempts of any kind must end. */
bool
load_halted(struct load *l)
{
    return atomic_load(&l->failed) || atomic_load(&l->aborted) ||
           signals_overdue();
}

/* Whether this client's part of the window is over. */
bool
load_over(struct load *l)
{
    return load_halted(l) || atomic_load(&l->cancelled) ||
           l->o.workload->broken != NULL || load_now(l) >= l->deadline_ns;
}

void
load_wake_clients(struct load *l)
{
    atomic_fetch_add(&l->changes, 1);
    syscall(SYS_futex, &l->changes, FUTEX_WAKE_PRIVATE, INT_MAX);
}

/* Sleeps until then, the window's end, or a change after 'changes' was read. */
void
load_sleep(struct load *l, uint32_t changes, int64_t until_ns)
{
    int64_t ns =
        (until_ns < l->deadline_ns ? until_ns : l->deadline_ns) - load_now(l);
    struct timespec ts = {.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};

    if (ns > 0)
        syscall(SYS_futex, &l->changes, FUTEX_WAIT_PRIVATE, changes, &ts);
}

void
load_wait_until(struct load *l, int64_t until_ns)
{
    for (;;) {
        uint32_t changes = atomic_load(&l->changes);

        if (load_now(l) >= until_ns || load_over(l))
            return;
        load_sleep(l, changes, until_ns);
    }
}

void
load_keep_silent(struct load *l)
{
    for (;;) {
        uint32_t changes = atomic_load(&l->changes);

        if (atomic_load(&l->rate) >= 0 || load_over(l))
            return;
        load_sleep(l, changes, INT64_MAX);
    }
}

int
load_append(struct load *l, struct event *e, enum history_append_mode mode)
{
    struct error err = {0};

    if (atomic_load(&l->failed))
        return -1;
    if (history_append(l->o.history, e, mode, &err) == 0)
        return 0;
    pthread_mutex_lock(&l->lock);
    if (!atomic_load(&l->failed))
        l->error = err;
    atomic_store(&l->failed, true);
    pthread_mutex_unlock(&l->lock);
    load_wake_clients(l);
    return -1;
}

int
load_check(struct load *l, struct error *err)
{
    int failed = 0;

    pthread_mutex_lock(&l->lock);
    if (atomic_load(&l->failed)) {
        *err = l->error;
        failed = error_wrap(err, "load");
    }
    pthread_mutex_unlock(&l->lock);
    return failed;
}

uint32_t
load_fresh_process(struct load *l)
{
    return atomic_fetch_add(&l->process_next, 1);
}

/* ---- lifecycle ---- */

static int
load_client_connect(struct load_client *c, struct error *err)
{
    struct load *l = c->load;
    struct workload *w = l->o.workload;
    struct client *client =
        w->ops->client_new != NULL
            ? w->ops->client_new(w, l->o.system, c->index, err)
            : system_client_new(l->o.system, l->o.cluster, w->ops->capability,
                                c->number, err);

    if (client == NULL)
        return -1;
    client->usual_timeout_ns = l->o.attempt_timeout_ns;
    client->value_bytes = w->value_bytes;
    c->client = tamper_wrap(client, l->o.tamper);
    return 0;
}

static int
load_client_init(struct load *l, struct load_client *c, unsigned i,
                 struct error *err)
{
    struct rng root;

    rng_init(&root, l->o.seed);
    c->load = l;
    c->index = c->turn = i;
    c->number = l->o.first_client + i;
    c->home = -1;
    c->process = l->o.first_process + i;
    c->rng = rng_fork(&root, "load", i);
    arena_init(&c->arena);
    return load_client_connect(c, err);
}

static void
load_client_release(struct load_client *c)
{
    if (c->twin != NULL)
        load_client_release(c->twin);
    free(c->twin);
    if (c->client != NULL)
        c->client->ops->free(c->client);
    for (size_t i = 0; i < ARRAY_LEN(c->kept); i++)
        arena_release(&c->kept[i].arena);
    arena_release(&c->arena);
}

static int
load_init_clients(struct load *l, struct error *err)
{
    unsigned count = l->o.client_count;
    bool twins = provoke_is_on(l) && l->o.system->promises.stateless_keys &&
                 !l->o.workload->holds_locks;

    l->clients = xcalloc(count + 1, sizeof(*l->clients));
    for (unsigned i = 0; i <= count; i++) {
        struct load_client *c = &l->clients[i];
        bool writes = i < count &&
                      workload_role(l->o.workload, i, count) != WORKLOAD_READER;

        l->writer_count += writes;
        if (twins && writes && i < LOAD_TWINS_MAX)
            c->twin = xcalloc(1, sizeof(*c->twin));
        if (load_client_init(l, c, i, err) < 0 ||
            (c->twin != NULL && load_client_init(l, c->twin, i, err) < 0))
            return error_wrap(err, "client %u", i);
    }
    return 0;
}

/* Raises the limit only as far as needed, because programs inherit it. */
static int
load_reserve_files(const struct load_options *o, struct error *err)
{
    unsigned clients = o->client_count + o->other_clients;
    unsigned need = LOAD_OTHER_FILES +
                    clients * (o->cluster->node_count + LOAD_CLIENT_FILES);
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur >= need)
        return 0;
    limit.rlim_cur = need;
    if (setrlimit(RLIMIT_NOFILE, &limit) == 0)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "%u clients need %u open files, but the hard limit is "
                     "%llu; raise 'ulimit -Hn' or use fewer clients",
                     clients, need, (unsigned long long)limit.rlim_max);
}

struct load *
load_new(const struct load_options *options, struct error *err)
{
    struct load *l;

    assert(options->client_count > 0 &&
           options->client_count <= CLIENT_COUNT_MAX);
    assert(options->cluster->node_count > 0);
    if (load_reserve_files(options, err) < 0)
        return NULL;
    l = xcalloc(1, sizeof(*l));
    l->o = *options;
    l->nodes = layout_clients(&l->o.system->layout, l->o.cluster->node_count);
    l->o.workload->deletes = l->o.system->deletes;
    l->o.workload->cluster = l->o.cluster;
    l->o.workload->aborted = false;
    if (l->o.attempt_timeout_ns == 0)
        l->o.attempt_timeout_ns = l->o.workload->attempt_timeout_ns;
    if (l->o.give_up_ns == 0)
        l->o.give_up_ns = l->o.workload->give_up_ns;
    if (l->o.attempt_timeout_ns == 0)
        l->o.attempt_timeout_ns = LOAD_ATTEMPT_TIMEOUT_NS;
    if (l->o.give_up_ns == 0)
        l->o.give_up_ns = LOAD_GIVE_UP_NS;
    if (l->o.system->memory_new != NULL)
        l->memory = l->o.system->memory_new(l->o.limits);
    l->o.limits = NULL;
    if (l->o.system->promises.retries != NULL)
        l->remembers = *l->o.system->promises.retries;
    if (l->o.system->promises.eventual)
        l->backlog.kind = backlog_kind_of(l->o.workload->ops->model);
    l->throttle =
        throttle_new(l->o.cluster->downstream, l->o.system->params, l->o.clock);
    l->began_ns = load_now(l);
    atomic_store(&l->rate, options->rate);
    atomic_store(&l->primary, -1);
    atomic_store(&l->process_next,
                 options->first_process + options->client_count + 1);
    pthread_mutex_init(&l->workload_lock, NULL);
    pthread_mutex_init(&l->lock, NULL);
    if (load_init_clients(l, err) < 0) {
        load_free(l);
        return NULL;
    }
    return l;
}

void
load_cancel(struct load *l)
{
    atomic_store(&l->cancelled, true);
    load_wake_clients(l);
}

void
load_set_rate(struct load *l, double rate)
{
    atomic_store(&l->rate, rate);
    load_wake_clients(l);
}

double
load_rate(struct load *l)
{
    return atomic_load(&l->rate);
}

void
load_set_flood(struct load *l, bool on)
{
    throttle_set_flood(l->throttle, on);
    load_wake_clients(l);
}

bool
load_has_job_backlog(struct load *l)
{
    return throttle_has_backlog(l->throttle);
}

void
load_add_counts(struct load *l, struct governor_counts *sum)
{
    for (unsigned i = 0; i < EVENT_KIND_COUNT; i++)
        sum->attempts += l->attempts[i];
    sum->strained += l->strained;
    sum->rate_limited += l->rate_limited;
    sum->calm_served += l->calm_served;
    sum->calm_strained += l->calm_strained;
    sum->calm_served_ns += l->calm_served_ns;
}

void
load_abort(struct load *l)
{
    atomic_store(&l->aborted, true);
    l->o.workload->aborted = true;
    load_wake_clients(l);
}

/* Runs 'main' for each client in a thread of its own. */
int
load_spawn(struct load *l, void *(*main)(void *), struct error *err)
{
    pthread_attr_t attr;
    int code = 0;

    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, LOAD_STACK_BYTES);
    for (unsigned i = 0; code == 0 && i < l->o.client_count; i++) {
        struct load_client *c = &l->clients[i];

        assert(!c->running);
        code = pthread_create(&c->thread, &attr, main, c);
        c->running = code == 0;
    }
    pthread_attr_destroy(&attr);
    if (code == 0)
        return 0;
    load_abort(l);
    return error_errno(err, ERROR_ENVIRONMENT, code,
                       "load: starting a client thread");
}

/* Joins all threads, which begin no attempt after 'last_ns'. Returns false if
 * one is stuck. */
static bool
load_join_threads(struct load *l, int64_t last_ns)
{
    int64_t left_ns = last_ns - load_now(l);
    int64_t until = clock_wall_ns() + (left_ns > 0 ? left_ns : 0) +
                    l->o.attempt_timeout_ns + load_longest_fault_ns(l) +
                    LOAD_JOIN_MARGIN_NS;
    const struct timespec ts = {.tv_sec = until / NS_PER_S};

    for (unsigned i = 0; i < l->o.client_count; i++) {
        struct load_client *c = &l->clients[i];

        if (c->running && pthread_timedjoin_np(c->thread, NULL, &ts) != 0)
            return false;
        c->running = false;
    }
    return true;
}

int
load_reap(struct load *l, int64_t last_ns, struct error *err)
{
    if (!load_join_threads(l, last_ns))
        return error_set(err, ERROR_BUG,
                         "load: a client thread did not end in time");
    return load_check(l, err);
}

int
load_start(struct load *l, int64_t deadline_ns, struct error *err)
{
    int64_t now = load_now(l);

    l->deadline_ns = deadline_ns;
    atomic_store(&l->cancelled, false);
    for (unsigned i = 0; i < l->o.client_count; i++)
        load_stagger(&l->clients[i], now);
    return load_spawn(l, load_client_main, err);
}

void
load_extend(struct load *l, int64_t deadline_ns)
{
    bool sooner = deadline_ns < l->deadline_ns;

    l->deadline_ns = deadline_ns;
    if (sooner)
        load_wake_clients(l);
}

int
load_join(struct load *l, struct error *err)
{
    return load_reap(l, load_over(l) ? 0 : l->deadline_ns, err);
}

void
load_free(struct load *l)
{
    if (l == NULL)
        return;
    load_abort(l);
    if (!load_join_threads(l, 0))
        return; /* a stuck thread keeps what it uses */
    for (unsigned i = 0; i <= l->o.client_count; i++)
        load_client_release(&l->clients[i]);
    for (unsigned i = 0; i < LOAD_OPEN_MAX; i++)
        load_open_free(l->open[i]);
    arena_release(&l->sample.arena);
    throttle_free(l->throttle);
    memory_free(l->memory);
    backlog_release(&l->backlog);
    json_decref(l->forbidden);
    pthread_mutex_destroy(&l->workload_lock);
    pthread_mutex_destroy(&l->lock);
    free(l->clients);
    free(l);
}

int
load_reconnect(struct load *l, struct error *err)
{
    struct load_client *c = &l->clients[l->o.client_count];
    struct client *old = c->client;

    if (load_client_connect(c, err) < 0)
        return -1;
    old->ops->free(old);
    if (c->client->ops->prepare != NULL)
        c->client->ops->prepare(c->client);
    c->process = load_fresh_process(l);
    return 0;
}

/* ---- looking in ---- */

unsigned
load_serving_nodes(struct load *l, bool writes)
{
    return atomic_load(writes ? &l->writers.nodes : &l->readers.nodes);
}

void
load_stats(struct load *l, struct load_stats *ret)
{
    memset(ret, 0, sizeof(*ret));
    for (unsigned i = 0; i < EVENT_KIND_COUNT; i++)
        ret->attempts[i] = atomic_load(&l->attempts[i]);
    ret->operations = atomic_load(&l->operations);
    ret->writes = atomic_load(&l->writes);
    ret->refused = atomic_load(&l->refused);
    ret->retries = atomic_load(&l->retries);
    ret->duplicates = atomic_load(&l->duplicates);
    ret->burst_rounds = atomic_load(&l->burst.rounds);
    ret->throttled = atomic_load(&l->throttled);
    ret->given_up = atomic_load(&l->given_up);
    ret->resolved = atomic_load(&l->resolved);
    ret->open_dropped = atomic_load(&l->open_dropped);
    ret->leader_changes = atomic_load(&l->leader_changes);
    ret->term = atomic_load(&l->term);
    ret->primary = atomic_load(&l->primary);
}

int64_t
load_backlog(struct load *l)
{
    int64_t size;

    pthread_mutex_lock(&l->lock);
    size = backlog_size(&l->backlog);
    pthread_mutex_unlock(&l->lock);
    return size;
}

int
load_primary(struct load *l)
{
    return atomic_load(&l->primary);
}

int64_t
load_latency_ns(struct load *l, unsigned percent)
{
    return latency_percentile(&l->latency, percent);
}

void
load_describe_mix(struct load *l, struct buf *out)
{
    pthread_mutex_lock(&l->lock);
    mix_describe(&l->mix, out);
    pthread_mutex_unlock(&l->lock);
}

bool
load_failed(struct load *l)
{
    return atomic_load(&l->failed);
}
