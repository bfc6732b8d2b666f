/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "analyzer/unset-keys.h"
#include "base/json-get.h"
#include "base/process.h"
#include "base/signals.h"
#include "base/text/terminal.h"
#include "harness/run/default-seed.h"
#include "harness/run/key-advice.h"
#include "harness/run/parts.h"
#include "harness/run/slips.h"
#include "harness/run/system-test-internal.h"
#include "harness/run/system-test.h"
#include "harness/run/target.h"
#include "harness/trial/live-judge.h"
#include "harness/trial/trial-exchange.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-jobs.h"
#include "nemesis/plan/plan-machines.h"
#include "nodes/supervise.h"
#include "systems/functions.h"
#include "systems/program/protocol.h"
#include "systems/program/requests.h"
#include "workloads/by-hand.h"
#include "workloads/catalog.h"

#define SYSTEM_HINT_NS (10 * NS_PER_S) /* then it says what it waits for */
/* Nothing is broken here: who is slow is not wrong. */
#define SYSTEM_ATTEMPT_TIMEOUT_NS (10 * NS_PER_S)
#define SYSTEM_STEPS 60          /* each function of a workload comes up */
#define SYSTEM_TRIES 20          /* of what must succeed before the rest */
#define SYSTEM_DELETED_VALUE 999 /* no workload of one client writes it */
#define SYSTEM_LATE_MAX 10 /* a host that is busy may cost one in so many */
#define SYSTEM_IN_VAIN 5   /* unanswered one after the other: it is enough */
#define SYSTEM_QUOTE_INDENT 11
/* Refusals are retried until this long after the last answer. */
#define SYSTEM_PATIENCE_NS (15 * NS_PER_S)

/* Returns whether the node's client port is open only on loopback. 'listeners'
 * has an ADDRESS:PORT in each line. */
static bool
system_is_on_loopback(struct system_test *t, unsigned node,
                      const char *listeners)
{
    const struct system *s = system_at(t->system, node);
    CLEANUP_FREE char *lines = xstrdup(listeners);
    char missing[SYSTEM_MISSING_MAX];
    bool found = false;

    for (char *rest = lines; s->port_count > 0 && rest != NULL;) {
        char *address = strsep(&rest, "\n"), *port = strrchr(address, ':');

        if (port == NULL || strtol(port + 1, NULL, 10) != s->ports[0])
            continue;
        *port = '\0';
        if (!string_is(address, "127.0.0.1") && !string_is(address, "::1") &&
            !string_is(address, "::ffff:127.0.0.1"))
            return false;
        found = true;
    }
    return found && !system_nodes_serve(
                        t->system, &t->deployment.provider.cluster,
                        (node_set)1 << node, SYSTEM_LISTENS, NS_PER_S, missing);
}

/* A server that only its own node reaches, or that has another port, is a
 * common mistake. Returns the node if it is the former, or else -1. */
static int
system_tell_ports(struct system_test *t, const char *why)
{
    const struct cluster *c = &t->deployment.provider.cluster;
    char missing[SYSTEM_MISSING_MAX];
    unsigned node = 0;
    const char *const argv[] = {
        "sh", "-c",
        "busybox netstat -ltn | awk '$6 == \"LISTEN\" { print $4 }'", NULL};
    CLEANUP(exec_result_release) struct exec_result said;
    struct error err = {0};

    exec_result_init(&said);
    while (t->system->parts != NULL && node + 1 < c->node_count &&
           system_nodes_serve(t->system, c, (node_set)1 << node, SYSTEM_SERVES,
                              NS_PER_S, missing))
        node++;
    if (signals_came() ||
        remote_exec(&t->deployment.remotes[node], argv, NULL, &said, &err) < 0)
        return -1;
    printf("waiting  %s\n         %s listens on%s%s", why, c->nodes[node].name,
           said.out.len == 0 ? " no port\n" : ":\n", buf_text(&said.out));
    if (strstr(buf_text(&said.out), "127.0.0.1:") != NULL)
        printf("         (on 127.0.0.1 only itself reaches it: use 0.0.0.0 or "
               "{address})\n");
    fflush(stdout);
    return system_is_on_loopback(t, node, buf_text(&said.out)) ? (int)node : -1;
}

/* Waits on, unless that is in vain. Images of databases initialize their data
 * with a temporary server on loopback, and a further service may be a proxy. */
static int
system_serve_late(struct system_test *t, const char *why, struct error *err)
{
    int node = system_tell_ports(t, why);
    const struct system *s =
        system_at(t->system, node < 0 ? 0 : (unsigned)node);
    struct error late = {0};

    if (node < 0 || json_object_get(s->params, "image") != NULL ||
        json_object_get(s->params, "services") != NULL) {
        if (deployment_wait_ready(&t->deployment, system_serve_limit_ns(t),
                                  &late) == 0)
            return 0;
        why = late.text;
    }
    if (node >= 0)
        return error_set(err, ERROR_ENVIRONMENT,
                         "%s; n%d has opened port %d only on localhost, which "
                         "clients cannot reach: listen on 0.0.0.0 or {address}",
                         why, node + 1, s->ports[0]);
    *err = late;
    return -1;
}

static int
system_serve(struct system_test *t, const char *what, struct error *err)
{
    int64_t started = clock_now_ns(clock_monotonic());
    struct error early = {0};

    system_awaits(t, "all nodes to serve");
    if (deployment_wait_ready(&t->deployment, SYSTEM_HINT_NS, &early) < 0) {
        if (clock_now_ns(clock_monotonic()) - started < SYSTEM_HINT_NS) {
            *err = early; /* it ended */
            return -1;
        }
        if (system_serve_late(t, early.text, err) < 0)
            return -1;
    }
    system_point(t, true, "%s; it serves after %.1f s", what,
                 (double)(clock_now_ns(clock_monotonic()) - started) /
                     (double)NS_PER_S);
    return 0;
}

static int
system_deploy(struct system_test *t, struct error *err)
{
    struct deployment *d = &t->deployment;
    CLEANUP_FREE char *what =
        xasprintf("'install' and 'start' ran on %s",
                  t->node_count == 1 ? "a node" : "each of the nodes");

    snprintf(t->id, sizeof(t->id), "test-%06x",
             (unsigned)(rng_fresh_seed() & 0xffffff));
    d->spec =
        (struct deployment_spec){.provider = provider_need(t->provider, err),
                                 .system = t->system,
                                 .id = t->id,
                                 .node_count = t->node_count,
                                 .client_count = 1,
                                 .cancelled = signals_came};
    system_awaits(t, "the nodes to be created");
    if (d->spec.provider == NULL || deployment_provision(d, err) < 0)
        return -1;
    system_awaits(t, "'prepare', 'install', 'start' and 'setup'");
    if (deployment_install(d, t->system->capabilities[0], NULL, 0, err) < 0)
        return -1;
    return system_serve(t, what, err);
}

/* Returns the first node of a role; without roles, n1. */
static struct system_node
system_first_of(struct system_test *t, unsigned role)
{
    const struct role *r = &t->system->layout.roles[role];

    return system_node(t->system, &t->deployment.provider.cluster,
                       r->nodes == 0 ? 0 : node_set_at(r->nodes, 0),
                       t->deployment.remotes);
}

/* Returns what the points about that node begin with. The caller frees. */
static char *
system_role_prefix(const struct system_node *n)
{
    return n->system->role == NULL ? xstrdup("")
                                   : xasprintf("%s: ", n->system->name);
}

static void
system_look_process(struct system_test *t, unsigned role)
{
    const struct system_node n = system_first_of(t, role);
    CLEANUP_FREE char *prefix = system_role_prefix(&n);
    CLEANUP(exec_result_release) struct exec_result said;
    struct process_id id = {0};
    struct error err = {0};
    char path[64];
    const char *const argv[] = {"cat", path, NULL};
    const char *name;

    exec_result_init(&said);
    if (t->system->process->look(&n, &id, &err) < 0 || id.pid == 0) {
        system_point(t, false,
                     "%sthe daemon does not run in the foreground: 'start' "
                     "ended",
                     prefix);
        return;
    }
    snprintf(path, sizeof(path), "/proc/%d/comm", (int)id.pid);
    remote_exec(n.remote, argv, NULL, &said, &err);
    name = buf_text(&said.out);
    system_point(t, true, "%sthe daemon's main process is '%.*s', one of %u",
                 prefix, (int)strcspn(name, "\n"), name,
                 (unsigned)id.processes);
}

/* ---- what clients ask ---- */

static unsigned
system_find_function(struct system_test *t, const char *function)
{
    unsigned i = 0;

    while (i < t->function_count && strcmp(t->functions[i].name, function) != 0)
        i++;
    if (i == t->function_count && i < SYSTEM_FUNCTIONS) {
        snprintf(t->functions[i].name, sizeof(t->functions[i].name), "%s",
                 function);
        t->function_count++;
    }
    return i;
}

void
system_note_complaint(struct system_test *t, const char *function,
                      const struct attempt_result *r)
{
    unsigned i = r->complaint == NULL ? SYSTEM_FUNCTIONS
                                      : system_find_function(t, function);

    if (i < SYSTEM_FUNCTIONS && t->functions[i].complaint[0] == '\0')
        snprintf(t->functions[i].complaint, sizeof(t->functions[i].complaint),
                 "%s", r->complaint);
}

static void
system_count(struct system_test *t, const char *function, unsigned node,
             const struct attempt_result *r)
{
    const struct role *role = layout_role(&t->system->layout, node);
    unsigned i = system_find_function(t, function);
    bool answered;

    if (i == SYSTEM_FUNCTIONS)
        return;
    system_note_complaint(t, function, r);
    /* One that is refused for good, as a transfer without funds, is answered.
     */
    answered = r->kind == EVENT_OK || (r->kind == EVENT_FAIL && !r->again);
    t->troubled |= !answered;
    t->in_vain = answered ? 0 : t->in_vain + 1;
    if (answered)
        t->answered_ns = clock_now_ns(clock_monotonic());
    t->functions[i].asked++;
    t->functions[i].answered += answered;
    t->functions[i].ok += r->kind == EVENT_OK;
    if (r->kind != EVENT_OK)
        snprintf(t->functions[i].last, sizeof(t->functions[i].last),
                 "%s: %s%s%s", event_kind_name(r->kind), r->error,
                 role == NULL ? "" : ", from the role ",
                 role == NULL ? "" : role->name);
}

/* False: it is no use to ask more. */
static bool
system_ask_one(struct system_test *t, struct load *load,
               const struct workload_step *step)
{
    /* A node that serves may yet have to elect itself. */
    const struct load_request request = {.step = step,
                                         .node = t->node,
                                         .until_ns = t->answered_ns +
                                                     SYSTEM_PATIENCE_NS};
    struct load_answer answer;
    struct error err = {0};

    system_awaits(t, "responses in workload '%s', now to '%s'",
                  t->scenario->workload, step->op.function);
    if (load_send(load, &request, &answer, &err) < 0) {
        system_point(t, false, "%s", err.text);
        return false;
    }
    /* Eventually consistent nodes would seem to contradict each other. */
    t->node = answer.node +
              (!t->system->promises.eventual || answer.result.kind != EVENT_OK);
    system_count(t, step->op.function, answer.node, &answer.result);
    if (step->op.mutation && answer.result.kind == EVENT_OK)
        system_sample_digest(t);
    /* Each further attempt could poll or page until its timeout. */
    if (answer.result.kind == EVENT_UNKNOWN &&
        answer.result.http_status / 100 == 2 &&
        exchange_result(t->exchange).trouble == EXCHANGE_FAILING)
        return false;
    return t->in_vain < SYSTEM_IN_VAIN &&
           exchange_result(t->exchange).trouble != EXCHANGE_REJECTED &&
           !signals_came();
}

/* A workload draws deletes too rarely to show whether one takes effect. */
static bool
system_ask_delete(struct system_test *t, struct trial *trial, struct arena *a)
{
    static const char *const functions[] = {"put", "delete", "get", "delete"};
    const char *capability = trial->workload->ops->capability;
    struct rng rng;
    bool on = true;

    if (!t->system->deletes || !by_hand_has(capability, "delete") ||
        workload_omits(trial->workload, "delete") ||
        workload_omits(trial->workload,
                       strcmp(capability, "kv") == 0 ? "put" : "write"))
        return true;
    rng_init(&rng, default_seed("system test"));
    for (size_t i = 0; on && i < ARRAY_LEN(functions); i++) {
        json_auto_t *args = json_pack("{s:i}", "key", 0);
        struct workload_step step = {.route = ROUTE_PRIMARY};
        struct error err = {0};

        if (i == 0)
            json_object_set_new(args, "value",
                                strcmp(capability, "kv") == 0
                                    ? json_string("deleted")
                                    : json_integer(SYSTEM_DELETED_VALUE));
        if (by_hand_operation(capability, functions[i], args, &rng, a, &step.op,
                              &err) < 0)
            assert(!"a client with deletes lacks these functions");
        on = system_ask_one(t, trial->load, &step);
    }
    return on;
}

/* Returns whether a declared request of the workload waits for a job. */
static bool
system_polls(const struct system_test *t, const struct workload *w)
{
    json_t *all = requests_declared(t->system->params), *request;
    const char *function;

    json_object_foreach (json_object_get(all, w->ops->capability), function,
                         request) {
        if (json_object_get(requests_effect(request), "poll") != NULL)
            return true;
    }
    return false;
}

/* What a run asks: before its window, in it, and at its end. */
static void
system_ask_steps(struct system_test *t, struct trial *trial)
{
    struct load *load = trial->load;
    struct workload *w = trial->workload;
    unsigned steps = own_is_command(w->own) ? 1 : SYSTEM_STEPS;
    const struct workload_ops *ops = w->ops;
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step;
    unsigned cursor = 0;
    bool on = true;

    for (unsigned i = 0;
         on && (i < SYSTEM_TRIES || w->own != NULL) && ops->setup(w, &a, &step);
         i++)
        on = system_ask_one(t, load, &step);
    on = on && exchange_run(t->exchange, &(struct error){0}) == 0 &&
         exchange_result(t->exchange).trouble <
             (system_polls(t, w) ? EXCHANGE_FAILING : EXCHANGE_REJECTED);
    for (unsigned i = 0; on && i < steps; i++) {
        arena_reset(&a);
        ops->next(w, 0, &a, &step);
        on = w->broken == NULL && system_ask_one(t, load, &step);
    }
    on = on && (w->own != NULL || system_ask_delete(t, trial, &a));
    if (on && ops->leave != NULL && ops->leave(w, 0, &a, &step))
        on = system_ask_one(t, load, &step);
    on = on && trial_await_jobs(trial, &(struct error){0}) == 0;
    if (on && t->system->promises.eventual)
        trial_settle(trial);
    trial_note_final_reads(trial);
    while (on && ops->sweep != NULL && ops->sweep(w, &cursor, &a, &step))
        on = system_ask_one(t, load, &step);
}

/* Returns the text of the first violation in an analysis, or NULL. */
static const char *
system_violation(const struct analysis *analysis)
{
    const struct checker_result *guilty =
        result_first(analysis_whole(analysis), CHECKED_INVALID);

    return guilty == NULL ? NULL : checker_result_text(guilty);
}

struct system_node_filter {
    const char *node;
    bool taken; /* the last invoke */
};

/* There is one client. Its completion may name another node than its invoke. */
static bool
system_is_of_node(void *ctx, const struct event *e)
{
    struct system_node_filter *f = ctx;

    if (e->kind == EVENT_INVOKE)
        f->taken = e->node != NULL && strcmp(e->node, f->node) == 0;
    return e->kind != EVENT_NOTE && f->taken;
}

/* Returns whether the attempts at one node, taken alone, show a violation. */
static bool
system_node_violates(const struct trial *trial, const char *node)
{
    const struct analyzer_options options = {.origin = ORIGIN_RUN};
    CLEANUP(analysis_free_p)
    struct analysis *analysis =
        trial_analyze_part(trial, &options, system_is_of_node,
                           &(struct system_node_filter){.node = node});

    return system_violation(analysis) != NULL;
}

static void
system_quote_exchange(const struct system_test *t, uint64_t event)
{
    CLEANUP(buf_release) struct buf quote = {.max = REPORT_TEXT_BYTES_MAX};

    exchange_quote(t->exchange, event, SYSTEM_QUOTE_INDENT, &quote);
    terminal_printf(stdout, SYSTEM_QUOTE_INDENT,
                    "         With one client and no faults, %s:%s\n",
                    protocol_name(t->system->params) != NULL
                        ? EXCHANGE_BLAME
                        : "either the client or the server is wrong",
                    buf_text(&quote));
    fflush(stdout);
}

static void
system_report_exchange(struct system_test *t, const char *workload)
{
    const struct exchange_result r = exchange_result(t->exchange);
    CLEANUP_FREE char *what = NULL;

    if (r.trouble <= EXCHANGE_UNANSWERED || signals_came())
        return;
    t->troubled = true;
    if (t->used)
        return;
    what = trial_exchange_describe(&r);
    system_point(t, false, "workload '%s': %s", workload, what);
    system_quote_exchange(t, r.event);
}

static void
system_report_violation(struct system_test *t, const struct trial *trial,
                        const char *text)
{
    bool consistent = true;

    system_point(t, false, "responses to '%s' contradict each other: %s",
                 trial->workload->ops->name, text);
    system_quote_exchange(t, trial_witness_end(result_first(trial_result(trial),
                                                            CHECKED_INVALID)));
    if (t->node_count == 1)
        return;
    for (unsigned i = 0; consistent && i < t->node_count; i++)
        consistent =
            !system_node_violates(trial, trial_cluster(trial)->nodes[i].name);
    if (consistent)
        printf("         Each node alone is consistent: do "
               "the nodes know their peers?\n");
    printf("         A server without peers needs 'nodes: 1' in system.yaml, "
           "an eventually consistent one 'promises: [eventual]'\n");
}

/* Reports the verdicts of the user's programs, trouble with jobs, the keys that
 * a verdict needs, and a model that cannot read the operations. Returns whether
 * the violation is among them.
 */
static bool
system_report_own(struct system_test *t, const struct trial *trial)
{
    const char *workload = trial->workload->ops->name;
    bool reported = false;

    FOR_EACH (c, trial_result(trial)->checkers) {
        const char *name = c->checker;
        bool invalid = c->verdict == CHECKED_INVALID;
        const char *why = checker_result_text(c);

        if (!checker_is_users(name) &&
            json_object_get(c->details, UNSET_KEYS_DETAIL) == NULL &&
            !(checker_is_of_jobs(name) &&
              (invalid || c->verdict == CHECKED_UNKNOWN)) &&
            (trial->workload->own == NULL || c->verdict != CHECKED_UNKNOWN))
            continue;
        reported |= invalid;
        t->troubled |= c->verdict != CHECKED_VALID;
        if (!t->used || !t->troubled)
            system_point(t, c->verdict == CHECKED_VALID,
                         "workload '%s': %s: %s%s%s", workload, name,
                         checked_names[c->verdict], why[0] == '\0' ? "" : ": ",
                         why);
    }
    return reported;
}

static int
system_ask_workload(struct system_test *t, const char *name, struct error *err)
{
    const struct trial_spec spec = {.scenario = t->scenario,
                                    .seed = 1,
                                    .window_ns = t->scenario->window_ns,
                                    .manual = true};
    CLEANUP(trial_free_p) struct trial *trial = NULL;
    CLEANUP(exchange_free_p) struct exchange *exchange = NULL;
    struct load_options options;
    const char *violation;

    free(t->scenario->workload);
    t->scenario->workload = xstrdup(name);
    trial = trial_new(&t->deployment, &spec, err);
    if (trial == NULL || trial_open_scratch(trial, NULL, err) < 0)
        return -1;
    options = trial_load_options(trial);
    /* A job must end within the time that a run gives it. */
    if (!system_polls(t, trial->workload))
        options.attempt_timeout_ns = SYSTEM_ATTEMPT_TIMEOUT_NS;
    if (trial_open_load(trial, &options, err) < 0)
        return -1;
    t->in_vain = 0;
    t->answered_ns = clock_now_ns(clock_monotonic());
    system_awaits(t, "the sequential exchange of workload '%s'", name);
    t->exchange = exchange = exchange_begin(trial->load);
    system_ask_steps(t, trial);
    if (t->deployment.spec.system == t->system)
        system_report_exchange(t, name);
    else if (exchange_result(exchange).trouble == EXCHANGE_REJECTED)
        return error_set(err, ERROR_ENVIRONMENT, "'%s' never succeeded (%s)",
                         exchange_result(exchange).function,
                         exchange_result(exchange).error);
    system_awaits(t, "the checkers of workload '%s'", name);
    if (trial_judge_scratch(trial, err) < 0)
        return -1;
    violation = system_violation(trial->verdict.analysis);
    t->troubled |= violation != NULL;
    if (t->deployment.spec.system != t->system)
        return violation == NULL
                   ? 0
                   : error_set(
                         err, ERROR_ENVIRONMENT,
                         "responses to '%s' contradict each other: %.300s",
                         name, violation);
    if (!system_report_own(t, trial) && violation != NULL && !t->used)
        system_report_violation(t, trial, violation);
    return 0;
}

static int
system_start_anew(struct system_test *t, const char *capability,
                  struct error *err)
{
    if (deployment_provision(&t->deployment, err) < 0 ||
        deployment_install(&t->deployment, capability, NULL, 0, err) < 0)
        return -1;
    return deployment_wait_ready(&t->deployment, system_serve_limit_ns(t), err);
}

/* Fails if a function that the defaults answered has no answer now. */
static int
system_ask_variant(struct system_test *t, const char *workload,
                   struct error *err)
{
    CLEANUP_FREE struct system_test *before = xcalloc(1, sizeof(*before));

    *before = *t;
    if (system_ask_workload(t, workload, err) < 0)
        return -1;
    for (unsigned i = 0; i < before->function_count; i++)
        if (before->functions[i].ok > 0 &&
            t->functions[i].asked > before->functions[i].asked &&
            t->functions[i].answered == before->functions[i].answered)
            return error_set(err, ERROR_ENVIRONMENT,
                             "'%s' never succeeded (%s)", t->functions[i].name,
                             t->functions[i].last);
    return 0;
}

int
system_try_variant(struct system_test *t, const struct system *variant,
                   struct error *err)
{
    const struct workload_ops *const *w = workload_registry;
    int result;

    while (*w != NULL && !system_serves(variant, (*w)->capability))
        w++;
    t->deployment.spec.system = variant;
    result = system_start_anew(
        t, *w == NULL ? variant->capabilities[0] : (*w)->capability, err);
    if (result == 0 && *w != NULL && t->sound)
        result = system_ask_variant(t, (*w)->name, err);
    t->deployment.spec.system = t->system;
    return result;
}

/* Workloads share keys, and a store may have one key space for all of them. So
 * one that has trouble on used nodes runs again on empty ones. */
static int
system_try_workload(struct system_test *t, const char *name,
                    const char *capability, struct error *err)
{
    CLEANUP_FREE struct system_test *before = xcalloc(1, sizeof(*before));

    *before = *t;
    t->troubled = false;
    if (system_ask_workload(t, name, err) < 0)
        return -1;
    for (unsigned i = 0; i < t->function_count; i++)
        t->troubled |= t->functions[i].asked > before->functions[i].asked &&
                       t->functions[i].ok == before->functions[i].ok;
    if (t->used && t->troubled && !signals_came()) {
        memcpy(t->functions, before->functions, sizeof(t->functions));
        t->function_count = before->function_count;
        t->used = false;
        system_awaits(t, "the system to start again on empty nodes");
        if (system_start_anew(t, capability, err) < 0 ||
            system_ask_workload(t, name, err) < 0)
            return -1;
    }
    t->used = true;
    if (!t->troubled && workload_own(t->system, name) == NULL)
        system_provoke_refusal(t, capability);
    return 0;
}

static int
system_ask_capability(struct system_test *t, const char *capability,
                      struct error *err)
{
    unsigned workloads = 0;

    for (size_t i = 0; workload_registry[i] != NULL; i++) {
        if (strcmp(workload_registry[i]->capability, capability) != 0 ||
            workload_own(t->system, workload_registry[i]->name) != NULL ||
            signals_came())
            continue;
        workloads++;
        if (system_try_workload(t, workload_registry[i]->name, capability,
                                err) < 0)
            return -1;
    }
    if (workloads == 0 && workload_own(t->system, capability) == NULL)
        system_point(t, false,
                     "no workload asks for the capability '%s' "
                     "(docs/WORKLOADS.md has them all)",
                     capability);
    return 0;
}

/* Returns whether each of the system's stock workloads can do without it. */
static bool
system_may_lack(const struct system_test *t, const char *name)
{
    bool optional = false;

    for (const char *const *c = t->system->capabilities; *c != NULL; c++) {
        const json_t *function = json_get_path(functions_stock(), *c, name);

        if (function != NULL && json_object_get(function, "optional") == NULL)
            return string_is(name, "cas");
        optional |= function != NULL;
    }
    return optional || string_is(name, "cas");
}

/* A function that is always refused is missing, unless it is optional and has
 * no declared request. */
static void
system_tell_function(struct system_test *t, unsigned i)
{
    const char *name = t->functions[i].name, *last = t->functions[i].last;
    unsigned asked = t->functions[i].asked, ok = t->functions[i].ok;
    unsigned answered = t->functions[i].answered;

    if (t->functions[i].complaint[0] != '\0')
        system_point(t, false, "'%s': the client's response is invalid: %s",
                     name, t->functions[i].complaint);
    else if (ok == 0 && answered == asked && strcmp(name, "cas") == 0)
        system_point(t, true, "'%s': always refused (%s), runs do without it",
                     name, last);
    else if (ok == 0 && system_may_lack(t, name) &&
             strstr(last, WORKLOAD_UNSUPPORTED) != NULL)
        system_point(t, true, "'%s': unsupported, runs do without it", name);
    else if (ok == 0 && system_may_lack(t, name) &&
             protocol_name(t->system->params) == NULL)
        system_point(
            t, true,
            "'%s': optional, and it never succeeded (%s); if your "
            "system lacks it, fail with the error '" WORKLOAD_UNSUPPORTED
            "', or runs are insufficient",
            name, last);
    else if (ok > 0 && (asked - answered) * SYSTEM_LATE_MAX <= asked)
        system_point(t, true, "'%s': %u of %u were answered%s%s", name,
                     answered, asked,
                     answered < asked ? "; the last other: " : "",
                     answered < asked ? last : "");
    else
        system_point(t, false, "'%s': %u of %u succeeded; the last error: %s",
                     name, ok, asked, last);
}

static int
system_ask_all(struct system_test *t, struct error *err)
{
    json_auto_t *all = workloads_of(t->system);
    const char *name;
    json_t *description;

    for (const char *const *c = t->system->capabilities; *c != NULL; c++)
        if (system_ask_capability(t, *c, err) < 0)
            return -1;
    json_object_foreach (all, name, description) {
        if (workload_own(t->system, name) != NULL && !signals_came() &&
            system_try_workload(t, name, name, err) < 0)
            return -1;
    }
    for (unsigned i = 0; i < t->function_count; i++)
        system_tell_function(t, i);
    return 0;
}

static int
system_kill(struct system_test *t, unsigned role, struct error *err)
{
    const struct system_node n = system_first_of(t, role);
    CLEANUP_FREE char *prefix = system_role_prefix(&n);
    CLEANUP_FREE char *what =
        xasprintf("%sit was killed and started again", prefix);

    if (t->system->layout.roles[role].helper)
        return 0;
    if (t->system->process->signal(&n, SIGKILL, err) < 0)
        return error_wrap(err, "killing the daemon");
    /* It is gone when svc says so, within moments. */
    for (int i = 0; i < SYSTEM_TRIES; i++) {
        struct process_id id = {0};

        if (t->system->process->look(&n, &id, err) < 0)
            return -1;
        if (id.pid == 0)
            break;
        clock_sleep_ns(clock_monotonic(), 50 * NS_PER_MS);
    }
    if (system_start(&n, err) < 0)
        return error_wrap(err, "starting it again");
    return system_serve(t, what, err);
}

/* Whatever clients and daemons said, when something is missing; what another
 * node says just as the first does, once. */
static void
system_show_logs(const struct system_test *t)
{
    CLEANUP_FREE char *command = xasprintf(
        "cd '%s' && for f in clients/*.log n*/data/log/*.log; do\n"
        "first=n1/data/log/${f##*/}\n"
        "[ ! -s $f ] || { [ $f != $first ] && cmp -s $f $first; } ||\n"
        "{ echo \"--- $f\"; tail -n 20 $f; }\n"
        "done",
        t->deployment.runtime_dir);
    const char *const argv[] = {"sh", "-c", command, NULL};
    const struct process_options o = {.output_max = 65536};
    CLEANUP(process_result_release) struct process_result result;
    struct error err = {0};

    process_result_init(&result);
    if (process_run(argv, &o, clock_now_ns(clock_monotonic()) + 5 * NS_PER_S,
                    &result, &err) == 0)
        fputs(buf_text(&result.out), stdout);
}

/* Returns whether the system still serves. */
static bool
system_try_basics(struct system_test *t)
{
    unsigned roles =
        t->system->parts == NULL ? 1 : t->system->layout.role_count;
    struct error err = {0};
    int result = system_deploy(t, &err);

    if (result == 0) {
        for (unsigned i = 0; i < roles; i++)
            system_look_process(t, i);
        result = system_ask_all(t, &err);
    }
    for (unsigned i = 0; i < roles && result == 0 && t->wrong == 0; i++)
        result = system_kill(t, i, &err);
    if (result < 0)
        system_point(t, false, "%s", err.text);
    return result == 0 && !signals_came();
}

/* Refuses the slips in declared requests that would refuse a run. */
static int
system_check_requests(const struct system_test *t, struct error *err)
{
    json_auto_t *all = workloads_of(t->system);
    const char *name;
    json_t *unused;

    json_object_foreach (all, name, unused) {
        CLEANUP_FREE char *note =
            requests_list_omitted(t->system->params, name);

        if (slips_check(t->scenario, name, err) < 0)
            return -1;
        if (note != NULL)
            printf("note     %s: %s\n", name, note);
    }
    fflush(stdout);
    return 0;
}

static void
system_note_clock(const struct system_test *t)
{
    struct error err = {0};

    if (system_tolerates(t->system, "clock") &&
        plan_check_local_clock(t->system, &err) < 0)
        printf("note     %s\n", err.text);
    fflush(stdout);
}

static const char *
system_conclusion(const struct system_test *t)
{
    struct error ignored = {0};
    json_auto_t *slips = slips_find(t->scenario, &ignored);

    if (t->wrong > 0)
        return "Something is missing (docs/SYSTEM.md).";
    return json_array_size(slips) == 0
               ? "Nothing is missing."
               : "It runs, but see the warnings about its requests.";
}

static int
system_test_main(void *arg)
{
    struct system_test *t = arg;
    struct error err = {0};
    bool serves, shown;

    signals_catch();
    system_output_start(t);
    system_point(t, true, "%s describes the system '%s'", t->path,
                 t->system->name);
    serves = system_try_basics(t);
    t->sound = t->wrong == 0;
    if (serves)
        system_try_status(t);
    if (serves && !signals_came() && system_try_faults(t, &err) < 0)
        system_point(t, false, "%s", err.text);
    /* Knobs reset the nodes, and with them the logs. */
    shown = t->wrong > 0;
    if (shown)
        system_show_logs(t);
    if (serves)
        system_try_knobs(t);
    if (!shown && (t->wrong > 0 || signals_came()))
        system_show_logs(t);
    system_output_stop(t);
    deployment_close(&t->deployment);
    if (signals_came()) {
        printf("Interrupted: the rest was not tried.\n");
        return EXIT_INFRA;
    }
    if (t->wrong == 0)
        key_advice_print(t->system, stdout);
    printf("%s\n", system_conclusion(t));
    return t->wrong == 0 ? 0 : EXIT_INFRA;
}

int
system_test(const struct target *target, struct error *err)
{
    json_auto_t *root = json_pack("{s:s, s:{s:s, s:i}}", "id", "system-test",
                                  "workload", "name", "register", "clients", 1);
    struct system_test t = {.path = target->system,
                            .provider = target->provider,
                            .scenario = scenario_from_json(NULL, root, err)};
    const struct target chosen = {.system = target->system,
                                  .node_count = target->node_count,
                                  .knobs = target->knobs};
    int status = -1;

    if (t.scenario != NULL && target_apply(&chosen, t.scenario, err) == 0)
        t.system = parts_system(t.scenario, err);
    if (t.system != NULL && system_check_requests(&t, err) == 0) {
        system_note_clock(&t);
        t.node_count = (unsigned)t.scenario->node_count;
        status = supervise_main(system_test_main, &t);
    }
    system_free(t.system);
    scenario_free(t.scenario);
    return status;
}
