/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/log.h"
#include "devices/datafs/board.h"
#include "systems/crash-rules.h"
#include "systems/interlock.h"
#include "systems/program/pods.h"
#include "systems/release.h"
#include "systems/system.h"

/* For a killed service to disappear. */
#define SYSTEM_KILL_NS (10 * NS_PER_S)
#define SYSTEM_KILL_POLL_NS (100 * NS_PER_MS)

int
system_check(const struct system *s, struct error *err)
{
    struct crash_rules *rules = crash_rules_new(s->params, err);

    if (rules == NULL)
        return error_wrap(err, "system %s", s->name);
    crash_rules_free(rules);
    return s->ops->check(s, err);
}

node_set
system_shard(const struct system *s, const struct system_status *statuses,
             unsigned count, unsigned node)
{
    node_set nodes = layout_group(&s->layout, count, node);

    for (unsigned i = 0; i < count; i++)
        if (strcmp(statuses[i].shard, statuses[node].shard) != 0)
            nodes &= ~((node_set)1 << i);
    return nodes;
}

node_set
system_primaries(const struct system *s, const struct system_status *statuses,
                 unsigned count)
{
    node_set primaries = 0;

    for (unsigned i = 0; i < count; i++) {
        node_set rival;

        if (statuses[i].role != ROLE_PRIMARY)
            continue;
        rival = primaries & system_shard(s, statuses, count, i);
        if (rival == 0 ||
            statuses[i].term > statuses[node_set_at(rival, 0)].term)
            primaries = (primaries & ~rival) | (node_set)1 << i;
    }
    return primaries;
}

const struct service *
system_service(const struct system *s, const char *name)
{
    for (unsigned i = 0; i < s->service_count; i++)
        if (strcmp(s->services[i].name, name) == 0)
            return &s->services[i];
    return NULL;
}

service_set
system_select(const struct system *s, const char *word)
{
    service_set set = 0;

    for (unsigned i = 0; i < s->service_count; i++)
        if (word == NULL ? i == 0 || s->services[i].hit_by_default
                         : strcmp(word, s->services[i].name) == 0 ||
                               (strcmp(word, SERVICE_ALL) == 0 &&
                                s->services[i].process == NULL) ||
                               (i == 0 && strcmp(word, SERVICE_MAIN) == 0))
            set |= 1u << i;
    return set;
}

unsigned
system_service_nodes(const struct system *s, service_set set)
{
    unsigned nodes = 0;

    for (unsigned i = 0; i < s->service_count; i++)
        if (set >> i & 1)
            nodes |= s->services[i].nodes == 0 ? ~0u : s->services[i].nodes;
    return nodes;
}

/* The parameter "capabilities" may name fewer than the system has. */
bool
system_serves(const struct system *s, const char *capability)
{
    const json_t *list = json_object_get(s->params, "capabilities");
    bool listed = !json_is_array(list) || json_array_has(list, capability);

    for (const char *const *c = s->capabilities; *c != NULL; c++)
        if (strcmp(*c, capability) == 0)
            return listed;
    return false;
}

json_t *
system_limits(const struct system *s, const char *capability)
{
    return s->ops->limits == NULL ? NULL
                                  : s->ops->limits(s->params, capability);
}

int
system_reset(const struct system *s, const struct cluster *c, struct error *err)
{
    return s->ops->reset == NULL ? 0 : s->ops->reset(c, err);
}

int
system_install(const struct system_node *n, const struct system_options *o,
               struct error *err)
{
    return n->system->ops->install(n, o, err);
}

/* Points *ret at service i; false: it does not run on this node, or the main
 * service starts it. */
static bool
system_node_service(const struct system_node *n, unsigned i,
                    struct system_node *ret)
{
    *ret = *n;
    ret->service = &n->system->services[i];
    return service_runs_on(ret->service, n->index) &&
           ret->service->process == NULL;
}

/* The main service comes last: its setup may need the others. */
int
system_start_down(const struct system_node *n, struct error *err)
{
    const struct system *s = n->system;

    for (unsigned i = 1; i <= s->service_count; i++) {
        struct process_id now = {0};
        struct system_node one;

        if (system_node_service(n, i % s->service_count, &one) &&
            (s->process->look(&one, &now, err) < 0 ||
             (now.pid == 0 && s->ops->start(&one, err) < 0)))
            return -1;
    }
    return 0;
}

int
system_start(const struct system_node *n, struct error *err)
{
    return n->service != NULL || n->system->service_count == 1
               ? n->system->ops->start(n, err)
               : system_start_down(n, err);
}

bool
system_has_init(const struct system *s, bool of_cluster)
{
    if (of_cluster)
        return s->ops->init != NULL &&
               json_object_get(s->params, "init") != NULL;
    return s->role != NULL &&
           json_get_path(s->params, ROLES_KEY, s->role->name, "init") != NULL;
}

int
system_init(const struct system_node *n, bool of_cluster, struct error *err)
{
    return n->system->ops->init(n, of_cluster, err);
}

int
system_resume_setup(const struct system_node *n, struct error *err)
{
    const struct system_ops *ops = n->system->ops;

    return ops->resume_setup == NULL ? 0 : ops->resume_setup(n, err);
}

static bool
system_has_ended(void *ctx)
{
    const struct system_node *n = ctx;
    struct process_id now = {0};
    struct error ignored = {0};

    return n->system->process->look(n, &now, &ignored) == 0 && now.pid == 0;
}

int64_t
system_grace_ns(const struct system *s)
{
    return json_object_get(s->params, "grace_period") == NULL
               ? 0
               : keys_duration_ns(s->params, AT_TOP, "grace_period");
}

/* Kills a service that outlasts its grace period, as an init system does. */
static int
system_stop_service(struct system_node *n, int64_t grace_ns, struct error *err)
{
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns = clock_now_ns(clock) + grace_ns;
    struct error failure = {0}, ignored = {0};

    if (n->system->ops->stop(n, grace_ns, &failure) == 0)
        return 0;
    if (clock_now_ns(clock) >= deadline_ns) {
        log_info("fault", "%s did not stop within %g s, and gets SIGKILL",
                 n->cluster->nodes[n->index].name, (double)grace_ns / 1e9);
        n->system->process->signal(n, SIGKILL, &ignored);
        if (clock_poll(clock, clock_now_ns(clock) + SYSTEM_KILL_NS,
                       SYSTEM_KILL_POLL_NS, system_has_ended, n))
            return 0;
    }
    *err = failure;
    return -1;
}

int
system_stop_set(const struct system_node *n, service_set set,
                int64_t timeout_ns, struct error *err)
{
    const struct system *s = n->system;
    int64_t grace_ns = system_grace_ns(s);
    int64_t end_ns = clock_now_ns(clock_monotonic()) + grace_ns;

    for (unsigned left = s->service_count; left > 0; left--) {
        unsigned i = left % s->service_count;
        struct process_id now = {0};
        struct system_node one;

        if (grace_ns > 0) /* the services share it */
            timeout_ns = MAX(end_ns - clock_now_ns(clock_monotonic()),
                             SYSTEM_GRACE_NS_MIN);
        if ((set >> i & 1) != 0 && system_node_service(n, i, &one) &&
            (s->process->look(&one, &now, err) < 0 ||
             (now.pid != 0 && system_stop_service(&one, timeout_ns, err) < 0)))
            return -1;
    }
    return 0;
}

/* A system's only daemon may write to a log of its own choice, but not to those
 * of commands. */
static void
system_quote_log(const struct system_node *n,
                 char ret[static SYSTEM_MISSING_MAX])
{
    static const char script[] =
        "for log in $1; do case ${log##*/} in\n"
        "prepare.log | install.log | setup.log | init.log | stop.log) ;;\n"
        "*) cat \"$log\" ;;\n"
        "esac; done | tail -n 1";
    bool alone = n->system->service_count == 1;
    const char *const argv[] = {
        "sh", "-c", script, "sh", alone ? SYSTEM_LOGS : n->service->log, NULL};
    CLEANUP_FREE char *what = alone && n->system->role == NULL
                                  ? xstrdup("the daemon")
                                  : xasprintf("service '%s'", n->service->name);
    CLEANUP(exec_result_release) struct exec_result said;
    struct error ignored = {0};

    exec_result_init(&said);
    remote_exec(n->remote, argv, NULL, &said, &ignored);
    snprintf(ret, SYSTEM_MISSING_MAX, "%s exited%s%.*s", what,
             said.out.len == 0 ? "; its log is empty" : "; its log ends: ",
             (int)strcspn(buf_text(&said.out), "\n"), buf_text(&said.out));
}

/* In the order of the start: the main service may end because another did. */
bool
system_find_exited(const struct system_node *n,
                   char ret[static SYSTEM_MISSING_MAX])
{
    const struct system *s = n->system;

    for (unsigned i = 1; s->process != NULL && i <= s->service_count; i++) {
        struct process_id now = {0};
        struct error ignored = {0};
        struct system_node one;

        if (system_node_service(n, i % s->service_count, &one) &&
            s->process->look(&one, &now, &ignored) == 0 && now.pid == 0) {
            system_quote_log(&one, ret);
            return true;
        }
    }
    return false;
}

node_set
system_exited_nodes(const struct system *s, const struct cluster *c,
                    struct remote *remotes, node_set nodes)
{
    node_set exited = 0;

    for (unsigned i = 0; i < c->node_count; i++) {
        const struct system_node n = system_node(s, c, i, remotes);
        struct process_id now = {0};
        struct error ignored = {0};

        if (node_set_has(nodes, i) && n.system->process != NULL &&
            n.system->port_count > 0 &&
            n.system->process->look(&n, &now, &ignored) == 0 && now.pid == 0)
            exited |= (node_set)1 << i;
    }
    return exited;
}

bool
system_tolerates(const struct system *s, const char *class)
{
    const json_t *list = json_object_get(s->params, "tolerates");
    bool some = s->parts == NULL;

    if (release_declares(s, class))
        return true;
    for (unsigned i = 0; !some && i < s->layout.role_count; i++)
        some =
            !s->parts[i].role->helper && system_tolerates(&s->parts[i], class);
    if (list != NULL)
        return some && json_array_has(list, class);
    if (s->parts != NULL)
        return some;
    return strcmp(class, SYSTEM_CLASS_ADDRESS) != 0 || system_grace_ns(s) > 0;
}

bool
system_may_restart(const struct system *s)
{
    return s->keeper != NULL ||
           json_array_size(json_object_get(s->params, "exits")) > 0;
}

int
system_collect(const struct system_node *n, const char *dir, struct error *err)
{
    return n->system->ops->collect(n, dir, err);
}

bool
system_ready(const struct system *s, const struct cluster *c,
             int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX])
{
    bool ready = s->ops->ready(s, c, timeout_ns, missing);

    if (ready && !interlock_is_settled(c)) {
        snprintf(missing, SYSTEM_MISSING_MAX, "the operator is still at work");
        return false;
    }
    for (unsigned i = 0; ready && i < c->node_count; i++)
        board_note_serving(c->nodes[i].endpoint.directory);
    return ready;
}

bool
system_nodes_serve(const struct system *s, const struct cluster *c,
                   node_set nodes, enum system_readiness wanted,
                   int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX])
{
    for (unsigned i = 0; i < c->node_count; i++)
        if (node_set_has(nodes, i) &&
            !s->ops->serves(system_at(s, i), c, i, wanted, timeout_ns, missing))
            return false;
    return true;
}

struct client *
system_client_new(const struct system *s, const struct cluster *c,
                  const char *capability, uint64_t client_id, struct error *err)
{
    return pods_wrap_client(
        s->ops->client_new(s, c, capability, client_id, err), s, c);
}

/* A daemon without a status has started when its port is open. */
static bool
system_listens(const struct system *s, const struct cluster *c, unsigned node,
               int64_t timeout_ns)
{
    struct dial_answer answer = {.fd = -1};
    struct error ignored = {0};

    if (s->role != NULL && s->port_count == 0)
        return true;
    if (s->port_count == 0 ||
        dial(c->dialer, node, s->ports[0], DIAL_FROM_DRIVER, timeout_ns,
             &answer, &ignored) < 0 ||
        answer.outcome != DIAL_CONNECTED)
        return false;
    close(answer.fd);
    return true;
}

int
system_ask(const struct system *s, const struct cluster *c, unsigned node,
           int64_t timeout_ns, struct system_status *ret, struct error *err)
{
    const char *dir = c->nodes[node].endpoint.directory;
    bool starting = board_is_starting(dir);

    s = system_at(s, node);
    if (s->status == NULL)
        *ret = (struct system_status){.role = ROLE_OTHER};
    else if (s->status->ask(s, c, node, system_patience_ns(c, timeout_ns), ret,
                            err) < 0)
        return -1;
    if (starting && (s->status == NULL ? system_listens(s, c, node, timeout_ns)
                                       : ret->role != ROLE_UNKNOWN))
        board_note_serving(dir);
    return 0;
}

void
system_ask_nodes(const struct system *s, const struct cluster *c,
                 int64_t timeout_ns, struct system_status ret[])
{
    for (unsigned i = 0; i < c->node_count; i++) {
        struct error ignored = {0};

        if (system_ask(s, c, i, timeout_ns, &ret[i], &ignored) < 0)
            ret[i] = (struct system_status){0};
    }
}
