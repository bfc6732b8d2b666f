/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/activity.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/signals.h"
#include "deployment/deploy.h"
#include "deployment/inventory.h"
#include "deployment/order.h"
#include "deployment/sampler.h"
#include "devices/datafs/board.h"
#include "remote/batch.h"
#include "systems/program/environment.h"
#include "systems/program/pods.h"
#include "systems/program/program.h"
#include "systems/program/requests.h"
#include "systems/program/responses.h"
#include "systems/service.h"

#define DEPLOY_STATUS_TIMEOUT_NS (2 * NS_PER_S)
#define DEPLOY_POLL_NS (200 * NS_PER_MS)
#define DEPLOY_POLL_LOCAL_NS (40 * NS_PER_MS)
/* A program on each node costs more than a question over the network. */
#define DEPLOY_PROCESS_POLL_NS NS_PER_S
#define DEPLOY_MISFITS_MAX 2
/* A wait that lasts so long says what it is for. */
#define DEPLOY_SLOW_NS (15 * NS_PER_S)
/* A role with "restart" has started when it has run for so long. */
#define DEPLOY_CALM_NS (2 * NS_PER_S)
#define DEPLOY_START_NS_MIN (120 * NS_PER_S) /* emulated machines */

struct deploy_job {
    struct system_node node;
    const struct system_options *options;
    const char *dir;
    pthread_t thread;
    int result;
    struct error err;
};

static void *
deploy_start_one(void *arg)
{
    struct deploy_job *job = arg;

    batch_begin(job->node.remote);
    job->result = system_install(&job->node, job->options, &job->err);
    if (job->result == 0)
        job->result = system_start(&job->node, &job->err);
    job->result = batch_end(job->node.remote, job->result, &job->err);
    return NULL;
}

static void *
deploy_install_one(void *arg)
{
    struct deploy_job *job = arg;

    batch_begin(job->node.remote);
    job->result = system_install(&job->node, job->options, &job->err);
    job->result = batch_end(job->node.remote, job->result, &job->err);
    return NULL;
}

static void *
deploy_resume_one(void *arg)
{
    struct deploy_job *job = arg;

    job->result = system_resume_setup(&job->node, &job->err);
    return NULL;
}

static void *
deploy_restart_one(void *arg)
{
    struct deploy_job *job = arg;

    job->result = system_start(&job->node, &job->err);
    return NULL;
}

static void *
deploy_init_role_one(void *arg)
{
    struct deploy_job *job = arg;

    job->result = system_init(&job->node, false, &job->err);
    return NULL;
}

static void *
deploy_init_cluster_one(void *arg)
{
    struct deploy_job *job = arg;

    job->result = system_init(&job->node, true, &job->err);
    return NULL;
}

static void *
deploy_flush_one(void *arg)
{
    struct deploy_job *job = arg;

    job->result = service_flush(&job->node, &job->err);
    return NULL;
}

static void *
deploy_collect_one(void *arg)
{
    struct deploy_job *job = arg;
    const char *name = job->node.cluster->nodes[job->node.index].name;
    CLEANUP_FREE char *dir = xasprintf("%s/%s", job->dir, name);

    job->result = dir_make(dir, 0755, &job->err);
    if (job->result < 0)
        return NULL;
    sampler_collect(job->node.cluster, job->node.index, dir);
    job->result = system_collect(&job->node, dir, &job->err);
    if (job->result == 0)
        inventory_collect(&job->node, dir);
    return NULL;
}

/* Runs 'work' for the nodes at once; the jobs hold the results. */
static void
deploy_each(struct deploy_job *jobs, const struct cluster *cluster,
            const struct system *system, struct remote *remotes, node_set nodes,
            void *(*work)(void *))
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        jobs[i].node = system_node(system, cluster, i, remotes);
        if (node_set_has(nodes, i) &&
            pthread_create(&jobs[i].thread, NULL, work, &jobs[i]) != 0)
            assert(!"cannot start a thread");
    }
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (node_set_has(nodes, i))
            pthread_join(jobs[i].thread, NULL);
}

/* For other processes, which know of the cluster by its directory alone. */
static int
deploy_name_system(const struct cluster *cluster, const struct system *system,
                   struct error *err)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" SYSTEM_FILE, cluster->runtime_dir);
    CLEANUP_FREE char *params_path =
        xasprintf("%s/" SYSTEM_PARAMS_FILE, cluster->runtime_dir);
    CLEANUP_FREE char *text = system->params == NULL
                                  ? xstrdup("{}")
                                  : json_dumps(system->params, JSON_COMPACT);

    if (file_write_atomic(params_path, text, strlen(text), 0600, err) < 0)
        return -1;
    return file_write_atomic(path, system->name, strlen(system->name), 0600,
                             err);
}

struct system *
deploy_system(const struct cluster *cluster, struct error *err)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" SYSTEM_FILE, cluster->runtime_dir);
    CLEANUP_FREE char *params_path =
        xasprintf("%s/" SYSTEM_PARAMS_FILE, cluster->runtime_dir);
    CLEANUP_FREE char *name = file_read(path, 64, NULL, err);
    json_auto_t *params = json_load_file(params_path, 0, NULL);

    environment_hide_saved(cluster);
    return name == NULL ? NULL : system_new(name, params, err);
}

/* ---- waiting ---- */

struct deploy_wait {
    const struct cluster *cluster;
    const struct system *system;
    struct remote *remotes; /* NULL: processes are not looked at */
    bool (*given_up)(void);
    /* Not NULL: it waits for the next step, not for all nodes to serve. */
    const struct order *order;
    struct order_step step;
    unsigned restarts[NODE_COUNT_MAX];
    unsigned misfits[NODE_COUNT_MAX]; /* responses to "status", in a row */
    int64_t polled_ns;                /* when the processes were last polled */
    int64_t started_ns; /* when the wait began, or the last restart */
    bool told;
    bool stopped;
    bool ended; /* waiting is in vain; 'missing' says why */
    char missing[SYSTEM_MISSING_MAX]; /* what the last look found wanting */
};

/* Its log is gone with the cluster: its last line goes into the error. */
static bool
deploy_has_ended(struct deploy_wait *w, unsigned i)
{
    struct system_node node = system_node(w->system, w->cluster, i, w->remotes);
    char what[SYSTEM_MISSING_MAX];
    struct error ignored = {0};

    if ((w->order != NULL && !node_set_has(w->order->started, i)) ||
        !system_find_exited(&node, what))
        return false;
    if (json_get_bool(node.system->params, "restart") &&
        w->restarts[i]++ < SYSTEM_RESTARTS_MAX) {
        /* This fails if the restarter of 'exits' was quicker. */
        system_start_down(&node, &ignored);
        w->started_ns = clock_now_ns(clock_monotonic());
        return false;
    }
    snprintf(w->missing, sizeof(w->missing), "%.8s: %.180s%s",
             w->cluster->nodes[i].name, what,
             node.system->role != NULL && node.system->port_count == 0
                 ? "; a role that runs once needs 'job: true'"
                 : "");
    return true;
}

/* Returns whether the node keeps rejecting the declared status request. Other
 * undeclared responses may end when the server has started. */
static bool
deploy_is_rejected(struct deploy_wait *w, unsigned i)
{
    const struct system *s = system_at(w->system, i);
    CLEANUP(arena_release) struct arena a = {0};
    struct error ignored = {0};
    struct attempt_result r;

    if (w->order != NULL || requests_declared(s->params) == NULL ||
        !program_has_status(s) ||
        program_ask_status(s, w->cluster, i, DEPLOY_POLL_NS, &a, &r, &ignored) <
            0)
        return false;
    w->misfits[i] =
        response_fit(&r) >= RESPONSE_UNDECLARED ? w->misfits[i] + 1 : 0;
    if (w->misfits[i] < DEPLOY_MISFITS_MAX)
        return false;
    snprintf(w->missing, sizeof(w->missing),
             "%.8s: the 'status' request gets %.160s; either the description "
             "or the server is wrong",
             w->cluster->nodes[i].name, r.error);
    if (response_fit(&r) == RESPONSE_REJECTED)
        return true;
    if (!w->told)
        log_warning("system", "%s, or the server is still starting",
                    w->missing);
    w->told = true;
    return false;
}

static bool
deploy_is_calm(const struct deploy_wait *w)
{
    bool restarts = false;

    for (unsigned i = 0; i < w->cluster->node_count; i++)
        restarts |= json_get_bool(system_at(w->system, i)->params, "restart");
    return !restarts ||
           clock_now_ns(clock_monotonic()) - w->started_ns >= DEPLOY_CALM_NS;
}

static int64_t
deploy_poll_ns(const struct cluster *c)
{
    return c->shared_dir[0] != '\0' ? DEPLOY_POLL_LOCAL_NS : DEPLOY_POLL_NS;
}

/* It goes by the clock, since asking a dead node's status can take seconds. */
static bool
deploy_take_process_poll(struct deploy_wait *w)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());

    if (now_ns - w->polled_ns < DEPLOY_PROCESS_POLL_NS)
        return false;
    w->polled_ns = now_ns;
    return true;
}

/* A system may serve although a further service, or a role without ports, has
 * exited. */
static bool
deploy_is_over(void *ctx)
{
    struct deploy_wait *w = ctx;
    bool ready;

    w->stopped = w->given_up != NULL && w->given_up();
    if (w->stopped)
        return true;
    ready = w->order != NULL
                ? order_next(w->order, DEPLOY_STATUS_TIMEOUT_NS, &w->step,
                             w->missing)
                : system_ready(w->system, w->cluster, DEPLOY_STATUS_TIMEOUT_NS,
                               w->missing);
    activity_set_detail(ready ? "" : w->missing);
    if (!ready && !w->told &&
        clock_now_ns(clock_monotonic()) - w->started_ns > DEPLOY_SLOW_NS) {
        log_info("system", "still waiting: %s", w->missing);
        w->told = true;
    }
    if (ready && w->order == NULL && w->remotes != NULL && !deploy_is_calm(w))
        ready = false;
    if (w->remotes == NULL ||
        (ready ? w->order != NULL ||
                     (w->system->service_count == 1 && w->system->parts == NULL)
               : !deploy_take_process_poll(w)))
        return ready;
    for (unsigned i = 0; !w->ended && i < w->cluster->node_count; i++)
        w->ended =
            deploy_has_ended(w, i) || (!ready && deploy_is_rejected(w, i));
    return ready || w->ended;
}

/* Services wait for one another, so the cause may be in the log of any. Those
 * of the first node that does not serve are quoted; 'up' keeps no logs. */
static void
deploy_quote_services(const struct deploy_wait *w)
{
    for (unsigned i = 0; i < w->cluster->node_count; i++) {
        struct system_node n =
            system_node(w->system, w->cluster, i, w->remotes);
        char missing[SYSTEM_MISSING_MAX];

        if (n.system->service_count < 2 ||
            system_nodes_serve(w->system, w->cluster, (node_set)1 << i,
                               SYSTEM_SERVES, DEPLOY_STATUS_TIMEOUT_NS,
                               missing))
            continue;
        for (unsigned s = 0; s < n.system->service_count; s++) {
            const struct service *one = &n.system->services[s];
            const char *const argv[] = {"tail", "-n", "1", one->log, NULL};
            CLEANUP(exec_result_release) struct exec_result said;

            exec_result_init(&said);
            remote_exec(n.remote, argv, NULL, &said, &(struct error){0});
            if (said.out.len > 1)
                log_warning("system", "%s: the log of '%s' ends: %.*s",
                            w->cluster->nodes[i].name, one->name,
                            (int)strcspn(buf_text(&said.out), "\n"),
                            buf_text(&said.out));
        }
        return;
    }
}

static int
deploy_await(struct deploy_wait *w, bool (*is_over)(void *),
             struct clock *clock, int64_t timeout_ns, struct error *err)
{
    const char *name = w->system->name;
    /* Of a start. Only a described system has that key. */
    bool is_limit = is_over == deploy_is_over &&
                    (w->system->recovery_ns > 0 ||
                     json_object_get(w->system->params, "client") != NULL) &&
                    timeout_ns >= deploy_start_limit_ns(w->system);
    bool over;

    w->started_ns = w->polled_ns = clock_now_ns(clock_monotonic());
    over = clock_poll(clock, clock_now_ns(clock) + timeout_ns,
                      deploy_poll_ns(w->cluster), is_over, w);
    activity_set_detail("");
    if (!over && is_over == deploy_is_over && w->remotes != NULL)
        deploy_quote_services(w);
    if (!over)
        return error_set(
            err, ERROR_ENVIRONMENT, "%s does not serve after %lld s%s: %s",
            name, (long long)(timeout_ns / NS_PER_S),
            is_limit ? " (a larger 'recovery_s' allows more)" : "", w->missing);
    if (w->stopped)
        return error_set(err, ERROR_ENVIRONMENT,
                         "interrupted while waiting for %s%s%s", name,
                         w->missing[0] == '\0' ? "" : ": ", w->missing);
    if (w->ended)
        return error_set(err, ERROR_ENVIRONMENT, "%s: %s", name, w->missing);
    return 0;
}

int64_t
deploy_start_limit_ns(const struct system *system)
{
    return MAX(DEPLOY_START_NS_MIN, system->recovery_ns);
}

int
deploy_wait_ready(const struct cluster *cluster, const struct system *system,
                  struct remote *remotes, struct clock *clock,
                  int64_t timeout_ns, bool (*given_up)(void), struct error *err)
{
    struct deploy_wait wait = {.cluster = cluster,
                               .system = system,
                               .remotes = remotes,
                               .given_up = given_up};

    return deploy_await(&wait, deploy_is_over, clock, timeout_ns, err);
}

/* Without a daemon the system never serves in full. The other nodes still get
 * their time to elect a primary, which the final reads need. */
static bool
deploy_recovery_is_over(void *ctx)
{
    struct deploy_wait *w = ctx;
    unsigned exited;

    w->stopped = w->given_up();
    if (w->stopped || system_ready(w->system, w->cluster,
                                   DEPLOY_STATUS_TIMEOUT_NS, w->missing))
        return true;
    activity_set_detail(w->missing);
    if (system_may_restart(w->system) ||
        pods_find(w->system, w->cluster) != 0 || !deploy_take_process_poll(w))
        return false;
    exited = node_set_count(
        system_exited_nodes(w->system, w->cluster, w->remotes, ~(node_set)0));
    w->ended = exited > 0 && (2 * exited >= w->cluster->node_count ||
                              w->system->status == NULL ||
                              deploy_primaries(w->cluster, w->system,
                                               DEPLOY_STATUS_TIMEOUT_NS) != 0);
    return w->ended;
}

int
deploy_wait_recovered(const struct cluster *cluster,
                      const struct system *system, struct remote *remotes,
                      struct clock *clock, int64_t timeout_ns,
                      bool (*given_up)(void), struct error *err)
{
    struct deploy_wait wait = {.cluster = cluster,
                               .system = system,
                               .remotes = remotes,
                               .given_up = given_up};

    return deploy_await(&wait, deploy_recovery_is_over, clock, timeout_ns, err);
}

void
deploy_retry_starts(const struct cluster *cluster, const struct system *system,
                    struct remote *remotes, int64_t timeout_ns,
                    bool (*given_up)(void))
{
    node_set exited =
        system_exited_nodes(system, cluster, remotes, ~(node_set)0);
    struct error ignored = {0}; /* the history has the outcome */
    bool started = false;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct system_node n = system_node(system, cluster, i, remotes);

        if (node_set_has(exited, i) &&
            board_is_starting(cluster->nodes[i].endpoint.directory))
            started |= system_start_down(&n, &ignored) == 0;
    }
    if (started)
        deploy_wait_recovered(cluster, system, remotes, clock_monotonic(),
                              timeout_ns, given_up, &ignored);
}

/* ---- installing and starting ---- */

static int
deploy_some(const struct cluster *cluster, const struct system *system,
            const struct system_options *options, struct remote *remotes,
            bool (*given_up)(void), node_set nodes, void *(*work)(void *),
            struct error *err)
{
    struct deploy_job jobs[NODE_COUNT_MAX] = {0};

    if (deploy_name_system(cluster, system, err) < 0)
        return -1;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        jobs[i].options = options;
        remotes[i].given_up = given_up;
    }
    deploy_each(jobs, cluster, system, remotes, nodes, work);
    for (unsigned i = 0; i < cluster->node_count; i++)
        remotes[i].given_up = signals_abandoned; /* logs are still collected */
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (jobs[i].result < 0) {
            *err = jobs[i].err;
            return error_wrap(err, "%s: %s", cluster->nodes[i].name,
                              jobs[i].node.system->name);
        }
    }
    return 0;
}

/* Runs 'start' for role after role, and the "init" commands between them. */
static int
deploy_in_order(const struct cluster *cluster, const struct system *system,
                struct remote *remotes, bool (*given_up)(void),
                void *(*start)(void *), struct error *err)
{
    void *(*const works[])(void *) = {[ORDER_START] = start,
                                      [ORDER_INIT_ROLE] = deploy_init_role_one,
                                      [ORDER_INIT_CLUSTER] =
                                          deploy_init_cluster_one};
    struct order order = {.system = system, .cluster = cluster};

    while (!order.finished) {
        struct deploy_wait w = {.cluster = cluster,
                                .system = system,
                                .remotes = remotes,
                                .given_up = given_up,
                                .order = &order};

        if (deploy_await(&w, deploy_is_over, clock_monotonic(),
                         deploy_start_limit_ns(system), err) < 0 ||
            deploy_some(cluster, system, NULL, remotes, given_up,
                        w.step.act == ORDER_START
                            ? w.step.nodes
                            : (node_set)1 << node_set_at(w.step.nodes, 0),
                        works[w.step.act], err) < 0)
            return -1;
        order_done(&order, &w.step);
    }
    return 0;
}

int
deploy_install(const struct cluster *cluster, const struct system *system,
               const struct system_options *options, struct remote *remotes,
               bool (*given_up)(void), struct error *err)
{
    if (system_reset(system, cluster, err) < 0)
        return -1;
    return deploy_some(cluster, system, options, remotes, given_up,
                       node_set_all(cluster->node_count), deploy_install_one,
                       err);
}

int
deploy_start(const struct cluster *cluster, const struct system *system,
             const struct system_options *options, struct remote *remotes,
             bool (*given_up)(void), struct error *err)
{
    if (system->parts != NULL || system_has_init(system, true))
        return deploy_install(cluster, system, options, remotes, given_up,
                              err) < 0
                   ? -1
                   : deploy_restart(cluster, system, remotes, given_up, err);
    if (system_reset(system, cluster, err) < 0)
        return -1;
    return deploy_some(cluster, system, options, remotes, given_up,
                       node_set_all(cluster->node_count), deploy_start_one,
                       err);
}

int
deploy_resume_setup(const struct cluster *cluster, const struct system *system,
                    struct remote *remotes, bool (*given_up)(void),
                    struct error *err)
{
    return deploy_in_order(cluster, system, remotes, given_up,
                           deploy_resume_one, err);
}

int
deploy_restart(const struct cluster *cluster, const struct system *system,
               struct remote *remotes, bool (*given_up)(void),
               struct error *err)
{
    return deploy_in_order(cluster, system, remotes, given_up,
                           deploy_restart_one, err);
}

int
deploy_flush(const struct cluster *cluster, const struct system *system,
             struct remote *remotes, bool (*given_up)(void), struct error *err)
{
    return deploy_some(cluster, system, NULL, remotes, given_up,
                       node_set_all(cluster->node_count), deploy_flush_one,
                       err);
}

void
deploy_collect(const struct cluster *cluster, const struct system *system,
               struct remote *remotes, node_set nodes, const char *dir)
{
    struct deploy_job jobs[NODE_COUNT_MAX] = {0};

    for (unsigned i = 0; i < cluster->node_count; i++)
        jobs[i].dir = dir;
    deploy_each(jobs, cluster, system, remotes, nodes, deploy_collect_one);
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (jobs[i].result < 0)
            log_warning("collect", "%s: %s, continuing", cluster->nodes[i].name,
                        jobs[i].err.text);
}

node_set
deploy_primaries(const struct cluster *cluster, const struct system *system,
                 int64_t timeout_ns)
{
    struct system_status statuses[NODE_COUNT_MAX] = {0};

    if (system->status != NULL)
        system_ask_nodes(system, cluster, timeout_ns, statuses);
    return system_primaries(system, statuses, cluster->node_count);
}
