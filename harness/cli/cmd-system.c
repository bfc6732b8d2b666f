/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal system': a system of the user's own (docs/CLIENTS.md).  'new' writes
 * one that runs; 'test' tries one without faults, step by step, and says in
 * words what is missing.
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "artifacts/status.h"
#include "harness/base/file.h"
#include "harness/base/paths.h"
#include "harness/base/process.h"
#include "harness/base/rng.h"
#include "harness/base/signals.h"
#include "harness/cli/commands.h"
#include "harness/deployment/deploy.h"
#include "harness/deployment/site.h"
#include "harness/provider/supervise.h"
#include "harness/run/system-judge.h"
#include "harness/scenario/scenario.h"
#include "workloads/workload.h"

#define SYSTEM_FILE_BYTES_MAX (1u << 20)
#define SYSTEM_SERVE_TIMEOUT_NS (50 * NS_PER_S)
#define SYSTEM_HINT_NS (10 * NS_PER_S) /* then it says what it waits for */
/* Nothing is broken here: who is slow is not wrong. */
#define SYSTEM_ATTEMPT_TIMEOUT_NS (10 * NS_PER_S)
#define SYSTEM_NODES 3      /* as a scenario has */
#define SYSTEM_STEPS 60     /* each function of a workload comes up */
#define SYSTEM_FUNCTIONS 32 /* of all workloads that it serves */
#define SYSTEM_TRIES 20     /* of what must succeed before the rest */
#define SYSTEM_LATE_MAX 10  /* a host that is busy may cost one in so many */
#define SYSTEM_IN_VAIN 5    /* unanswered one after the other: it is enough */
/* Refusals after the last answer that are tried again. */
#define SYSTEM_PATIENCE 60
#define SYSTEM_AGAIN_NS (250 * NS_PER_MS)

static const char *const system_files[] = {"system.yaml", "server.py",
                                           "client.py"};

/* ---- new ---- */

/* "name: example" becomes that of the new one. */
static int
system_write_file(const char *dir, const char *name, const char *file,
                  struct error *err)
{
    static const char mark[] = "\nname: example\n";
    CLEANUP_FREE char *relative = xasprintf("systems/example/%s", file);
    CLEANUP_FREE char *from = paths_data(relative);
    CLEANUP_FREE char *to = xasprintf("%s/%s", dir, file);
    CLEANUP_FREE char *text = file_read(from, SYSTEM_FILE_BYTES_MAX, NULL, err);
    CLEANUP_FREE char *renamed = NULL;
    const char *at = text == NULL ? NULL : strstr(text, mark);

    if (text == NULL)
        return -1;
    if (at != NULL)
        renamed = xasprintf("%.*s\nname: %s\n%s", (int)(at - text), text, name,
                            at + strlen(mark));
    else
        renamed = xstrdup(text);
    return file_write_atomic(to, renamed, strlen(renamed), 0644, err);
}

static int
system_create(const struct command *self, const char *path)
{
    CLEANUP_FREE char *dir = xstrdup(path);
    const char *name;
    struct error err = {0};
    int result = 0;

    while (strlen(dir) > 1 && dir[strlen(dir) - 1] == '/')
        dir[strlen(dir) - 1] = '\0';
    name = strrchr(dir, '/') == NULL ? dir : strrchr(dir, '/') + 1;
    if (name[0] == '\0' || strlen(name) > 32 ||
        strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != strlen(name))
        return usage_error(self,
                           "'%s': a name has at most 32 small letters, "
                           "digits and -",
                           name);
    if (mkdir(dir, 0777) < 0) {
        error_errno(&err, ERROR_CONFIG, errno, "%s", dir);
        return command_failed(self, &err);
    }
    for (size_t i = 0; result == 0 && i < ARRAY_LEN(system_files); i++)
        result = system_write_file(dir, name, system_files[i], &err);
    if (result < 0)
        return command_failed(self, &err);
    printf("%s is a system that runs; now make it yours:\n"
           "  system.yaml   how it is installed and started\n"
           "  server.py     the system itself\n"
           "  client.py     how clients ask it (docs/CLIENTS.md)\n"
           "Try it:    ordeal system test %s%s\n"
           "Break it:  ordeal run register-node-crash --system %s%s "
           "--provider local --window 20s\n",
           dir, strchr(dir, '/') == NULL ? "./" : "", dir,
           strchr(dir, '/') == NULL ? "./" : "", dir);
    return 0;
}

/* ---- test ---- */

struct system_trial {
    const struct command *self;
    const char *provider;
    struct scenario scenario; /* its system alone */
    struct system *system;
    struct site site;
    struct {
        const char *name;
        unsigned asked, answered, ok;
        char last[128]; /* why the last one had no answer */
    } functions[SYSTEM_FUNCTIONS];
    unsigned function_count;
    unsigned node_count, node; /* the one that is asked next */
    unsigned patience;
    unsigned in_vain; /* questions without an answer since the last one */
    struct system_judge judge;
    int wrong; /* points that were not as they should be */
};

static void system_point(struct system_trial *t, bool good, const char *fmt,
                         ...) PRINTF_LIKE(3, 4);

static void
system_point(struct system_trial *t, bool good, const char *fmt, ...)
{
    va_list args;

    printf("%s  ", good ? "ok     " : "MISSING");
    va_start(args, fmt);
    vprintf(fmt, args);
    va_end(args);
    printf("\n");
    fflush(stdout);
    t->wrong += !good;
}

/* A server that only its own node reaches, or that has another port, is a
 * common mistake. */
static void
system_tell_ports(struct system_trial *t, const char *why)
{
    const char *const argv[] = {
        "sh", "-c",
        "busybox netstat -ltn | awk '$6 == \"LISTEN\" { print $4 }'", NULL};
    CLEANUP(exec_result_release) struct exec_result said;
    struct error err = {0};

    exec_result_init(&said);
    if (signals_came() ||
        remote_exec(&t->site.remotes[0], argv, NULL, &said, &err) < 0)
        return;
    printf("waiting  %s\n         n1 listens on%s%s         (on 127.0.0.1 only "
           "itself reaches it: use 0.0.0.0 or {address})\n",
           why, said.out.len == 0 ? " no port\n" : ":\n", buf_text(&said.out));
    fflush(stdout);
}

static int
system_wait(struct system_trial *t, int64_t timeout_ns, struct error *err)
{
    return deploy_wait_ready(&t->site.provider.cluster, t->system,
                             t->site.remotes, clock_monotonic(), timeout_ns,
                             signals_came, err);
}

static int
system_serve(struct system_trial *t, const char *what, struct error *err)
{
    int64_t started = clock_now_ns(clock_monotonic());
    struct error early = {0};

    if (system_wait(t, SYSTEM_HINT_NS, &early) < 0) {
        if (clock_now_ns(clock_monotonic()) - started < SYSTEM_HINT_NS) {
            *err = early; /* it ended */
            return -1;
        }
        system_tell_ports(t, early.text);
        if (system_wait(t, SYSTEM_SERVE_TIMEOUT_NS, err) < 0)
            return -1;
    }
    system_point(t, true, "%s; it serves after %.1f s", what,
                 (double)(clock_now_ns(clock_monotonic()) - started) /
                     (double)NS_PER_S);
    return 0;
}

static int
system_deploy(struct system_trial *t, struct error *err)
{
    CLEANUP_FREE char *id =
        xasprintf("test-%06x", (unsigned)(rng_fresh_seed() & 0xffffff));
    CLEANUP_FREE char *what =
        xasprintf("'install' and 'start' ran on %s",
                  t->node_count == 1 ? "a node" : "each of the nodes");
    const struct site_options site = {.provider =
                                          provider_need(t->provider, err),
                                      .system = t->system,
                                      .run_id = id,
                                      .node_count = t->node_count,
                                      .client_count = 1,
                                      .given_up = signals_came};
    const struct system_options options = {.capability =
                                               t->system->capabilities[0]};

    if (site.provider == NULL ||
        site_open(&t->site, &site, clock_monotonic(), err) < 0 ||
        deploy_start(&t->site.provider.cluster, t->system, &options,
                     t->site.remotes, signals_came, err) < 0)
        return -1;
    return system_serve(t, what, err);
}

static void
system_look_process(struct system_trial *t)
{
    const struct system_node n = {&t->site.provider.cluster, 0,
                                  &t->site.remotes[0], t->system, NULL};
    CLEANUP(exec_result_release) struct exec_result said;
    struct process_id id = {0};
    struct error err = {0};
    char path[64];
    const char *const argv[] = {"cat", path, NULL};
    const char *name;

    exec_result_init(&said);
    if (t->system->process->look(&n, &id, &err) < 0 || id.pid == 0) {
        system_point(t, false,
                     "the daemon does not run in the foreground: 'start' "
                     "ended");
        return;
    }
    snprintf(path, sizeof(path), "/proc/%d/comm", (int)id.pid);
    remote_exec(&t->site.remotes[0], argv, NULL, &said, &err);
    name = buf_text(&said.out);
    system_point(t, true, "the daemon's main process is '%.*s', one of %u",
                 (int)strcspn(name, "\n"), name, (unsigned)id.processes);
}

/* ---- what clients ask ---- */

static void
system_count(struct system_trial *t, const char *function,
             const struct attempt_result *r)
{
    unsigned i = 0;
    bool answered;

    while (i < t->function_count && strcmp(t->functions[i].name, function) != 0)
        i++;
    if (i == SYSTEM_FUNCTIONS)
        return;
    if (i == t->function_count) {
        t->functions[i].name = function;
        t->function_count++;
    }
    /* One that is refused for good, as a transfer without funds, is answered.
     */
    answered = r->kind == EVENT_OK || (r->kind == EVENT_FAIL && !r->again);
    t->in_vain = answered ? 0 : t->in_vain + 1;
    if (answered)
        t->patience = SYSTEM_PATIENCE * t->node_count;
    t->functions[i].asked++;
    t->functions[i].answered += answered;
    t->functions[i].ok += r->kind == EVENT_OK;
    if (r->kind != EVENT_OK)
        snprintf(t->functions[i].last, sizeof(t->functions[i].last), "%s: %s",
                 event_kind_name(r->kind), r->error);
}

static struct attempt_result
system_attempt(struct system_trial *t, struct client *client,
               const struct operation *op, struct arena *a)
{
    unsigned node = t->node;
    struct attempt_result r = {.redirect = -1};

    system_judge_invoke(&t->judge, op, node);
    client->ops->invoke(client, op, node, SYSTEM_ATTEMPT_TIMEOUT_NS, a, &r);
    system_judge_answer(&t->judge, op, node, &r);
    t->node = r.redirect >= 0 ? (unsigned)r.redirect : node + 1;
    /* Nodes that agree later would seem to contradict each other. */
    t->node = t->system->promises.eventual && r.kind == EVENT_OK
                  ? node
                  : t->node % t->node_count;
    return r;
}

/* False: it is no use to ask more. */
static bool
system_ask_one(struct system_trial *t, struct client *client,
               struct workload *w, const struct workload_step *step,
               struct arena *a)
{
    struct attempt_result r = system_attempt(t, client, &step->op, a);

    /* As clients do: a node that serves may yet have to elect itself. */
    while (r.kind == EVENT_FAIL && r.again && t->patience > 0 &&
           !signals_came()) {
        if (t->patience-- % t->node_count == 0)
            clock_sleep_ns(clock_monotonic(), SYSTEM_AGAIN_NS);
        r = system_attempt(t, client, &step->op, a);
    }
    system_count(t, step->op.function, &r);
    w->ops->done(w, 0, &step->op, &r);
    return t->in_vain < SYSTEM_IN_VAIN && !signals_came();
}

/* What a run asks: before its window, in it, and at its end. */
static void
system_ask_steps(struct system_trial *t, struct client *client,
                 struct workload *w)
{
    const struct workload_ops *ops = w->ops;
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step;
    unsigned cursor = 0;
    bool on = true;

    for (unsigned i = 0; on && i < SYSTEM_TRIES && ops->setup(w, &a, &step);
         i++)
        on = system_ask_one(t, client, w, &step, &a);
    for (unsigned i = 0; on && i < SYSTEM_STEPS; i++) {
        arena_reset(&a);
        ops->next(w, 0, &a, &step);
        on = system_ask_one(t, client, w, &step, &a);
    }
    if (on && ops->leave != NULL && ops->leave(w, 0, &a, &step))
        on = system_ask_one(t, client, w, &step, &a);
    while (on && ops->sweep != NULL && ops->sweep(w, &cursor, &a, &step))
        on = system_ask_one(t, client, w, &step, &a);
}

/* Registers under locks are often those without: what was written there before
 * contradicts nothing. */
static bool
system_begins_anew(const struct system_trial *t, const char *capability)
{
    if (strstr(capability, "register") == NULL)
        return true;
    for (const char *const *c = t->system->capabilities;
         *c != NULL && strcmp(*c, capability) != 0; c++)
        if (strstr(*c, "register") != NULL)
            return false;
    return true;
}

static void
system_ask_workload(struct system_trial *t, const struct workload_ops *ops,
                    struct client *client, struct error *err)
{
    json_auto_t *none = json_object();
    struct workload *w = ops->new_(none, 1, 1, err);
    char *contradiction;

    if (w == NULL)
        return;
    if (system_judge_begin(&t->judge, &t->site.provider.cluster, t->system, w,
                           err) < 0)
        system_point(t, false, "%s", err->text);
    t->in_vain = 0;
    system_ask_steps(t, client, w);
    w->ops->free(w);
    contradiction = system_judge_end(&t->judge);
    if (contradiction != NULL && system_begins_anew(t, ops->capability))
        system_point(t, false, "answers to '%s' contradict each other: %s",
                     ops->name, contradiction);
    free(contradiction);
}

static int
system_ask_capability(struct system_trial *t, const char *capability,
                      struct error *err)
{
    struct client *client = system_client_new(
        t->system, &t->site.provider.cluster, capability, 0, err);
    unsigned workloads = 0;

    if (client == NULL)
        return -1;
    for (size_t i = 0; workload_registry[i] != NULL; i++) {
        if (strcmp(workload_registry[i]->capability, capability) != 0 ||
            signals_came())
            continue;
        workloads++;
        system_ask_workload(t, workload_registry[i], client, err);
    }
    client->ops->free(client);
    if (workloads == 0)
        system_point(t, false,
                     "no workload asks for the capability '%s' "
                     "(docs/WORKLOADS.md has them all)",
                     capability);
    return 0;
}

/* Registers are tested without a compare-and-set, too; what else is always
 * refused is missing. */
static void
system_tell_function(struct system_trial *t, unsigned i)
{
    const char *name = t->functions[i].name, *last = t->functions[i].last;
    unsigned asked = t->functions[i].asked, ok = t->functions[i].ok;
    unsigned answered = t->functions[i].answered;

    if (ok == 0 && answered == asked && strcmp(name, "cas") == 0)
        system_point(t, true, "'%s': always refused (%s), runs do without it",
                     name, last);
    else if (ok > 0 && (asked - answered) * SYSTEM_LATE_MAX <= asked)
        system_point(t, true, "'%s': %u of %u were answered%s%s", name,
                     answered, asked,
                     answered < asked ? "; the last other: " : "",
                     answered < asked ? last : "");
    else
        system_point(t, false,
                     "'%s': %u of %u were answered; the last other: %s", name,
                     ok == 0 ? 0 : answered, asked, last);
}

static int
system_ask_all(struct system_trial *t, struct error *err)
{
    for (const char *const *c = t->system->capabilities; *c != NULL; c++)
        if (system_ask_capability(t, *c, err) < 0)
            return -1;
    for (unsigned i = 0; i < t->function_count; i++)
        system_tell_function(t, i);
    return 0;
}

static int
system_kill(struct system_trial *t, struct error *err)
{
    const struct system_node n = {&t->site.provider.cluster, 0,
                                  &t->site.remotes[0], t->system, NULL};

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
    return system_serve(t, "it was killed and started again", err);
}

/* Whatever clients and daemons said, when something is missing; what another
 * node says just as the first does, once. */
static void
system_show_logs(const struct system_trial *t)
{
    CLEANUP_FREE char *command = xasprintf(
        "cd '%s' && for f in clients/*.log n*/data/log/*.log; do\n"
        "first=n1/data/log/${f##*/}\n"
        "[ ! -s $f ] || { [ $f != $first ] && cmp -s $f $first; } ||\n"
        "{ echo \"--- $f\"; tail -n 20 $f; }\n"
        "done",
        t->site.runtime_dir);
    const char *const argv[] = {"sh", "-c", command, NULL};
    const struct process_options o = {.output_max = 65536};
    CLEANUP(process_result_release) struct process_result result;
    struct error err = {0};

    process_result_init(&result);
    if (process_run(argv, &o, clock_now_ns(clock_monotonic()) + 5 * NS_PER_S,
                    &result, &err) == 0)
        fputs(buf_text(&result.out), stdout);
}

/* As many as a run has, where the system may do with them. */
static unsigned
system_nodes(const struct system *system)
{
    unsigned count = SYSTEM_NODES;

    if (system->node_counts != 0 && !(system->node_counts >> count & 1))
        for (count = 1; !(system->node_counts >> count & 1);)
            count++;
    return count;
}

static int
system_try(void *arg)
{
    struct system_trial *t = arg;
    struct error err = {0};
    int result;

    signals_catch();
    t->node_count = t->node_count > 0 ? t->node_count : system_nodes(t->system);
    t->patience = SYSTEM_PATIENCE * t->node_count;
    result = system_deploy(t, &err);
    if (result == 0) {
        system_look_process(t);
        result = system_ask_all(t, &err);
    }
    if (result == 0 && t->wrong == 0)
        result = system_kill(t, &err);
    if (result < 0 && !signals_came())
        system_point(t, false, "%s", err.text);
    if (t->wrong > 0 || signals_came())
        system_show_logs(t);
    site_close(&t->site);
    if (signals_came()) {
        printf("Interrupted: the rest was not tried.\n");
        return EXIT_INFRA;
    }
    printf("%s\n", t->wrong == 0 ? "Nothing is missing."
                                 : "Something is missing (docs/CLIENTS.md).");
    return t->wrong == 0 ? 0 : EXIT_INFRA;
}

static int
system_test(const struct command *self, const char *dir, const char *provider,
            uint64_t node_count)
{
    struct system_trial t = {
        .self = self, .provider = provider, .node_count = (unsigned)node_count};
    /* One that ships has a name alone. */
    CLEANUP_FREE char *path = strchr(dir, '/') == NULL && path_exists(dir)
                                  ? xasprintf("./%s", dir)
                                  : xstrdup(dir);
    struct error err = {0};
    int status;

    if (scenario_use_system(&t.scenario, path, &err) < 0)
        return command_failed(self, &err);
    t.system = system_new(t.scenario.system, t.scenario.system_params, &err);
    if (t.system != NULL && system_check(t.system, &err) == 0)
        system_judge_check_level("isolation", t.system->promises.isolation,
                                 &err);
    if (err.kind == ERROR_NONE) {
        system_point(&t, true, "%s describes the system '%s'", path,
                     t.system->name);
        status = supervise_main(system_try, &t);
    } else {
        status = command_failed(self, &err);
    }
    system_free(t.system);
    free(t.scenario.system);
    json_decref(t.scenario.system_params);
    return status;
}

static int
system_main(const struct command *self, int argc, char **argv)
{
    const char *provider = site_provider_wanted();
    uint64_t node_count = 0;
    const struct option_spec specs[] = {
        {"nodes", 0, OPTION_UINT, &node_count, "N",
         "how many nodes 'test' makes (default: 3, or what the system says)"},
        {"provider", 0, OPTION_STRING, &provider, "NAME",
         "who makes the nodes of 'test' (default: local)"},
    };
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (node_count > NODE_COUNT_MAX)
        return usage_error(self, "--nodes: at most %d", NODE_COUNT_MAX);
    if (count == 2 && strcmp(argv[0], "new") == 0)
        return system_create(self, argv[1]);
    if (count == 2 && strcmp(argv[0], "test") == 0)
        return system_test(self, argv[1], provider == NULL ? "local" : provider,
                           node_count);
    return usage_error(self, "'new NAME' or 'test DIR'");
}

const struct command command_system = {
    .name = "system",
    .synopsis = "new NAME | test DIR [--nodes N] [--provider NAME]",
    .summary =
        "create a system of your own from a template, or test what you have",
    .details = "'new' makes the directory NAME with a small key-value server "
               "in Python and its\nclient, to be changed.  'test' installs and "
               "starts what DIR describes, asks each\nnode all that workloads "
               "ask, kills one and starts it, and says what is missing.",
    .run = system_main,
};
