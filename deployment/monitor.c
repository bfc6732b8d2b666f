/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The node's init reports each exit on its console, which survives the daemon,
 * its disk and its network.
 *
 * Failure modes: a line that is lost while a node is followed is found in the
 * collected console. A console that cannot be collected is a note of its own.
 * A console that is read through its node lags while the node is unreachable,
 * as after a reboot, so the note of an exit says how late it may be.
 */
#include "config.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "deployment/digests.h"
#include "deployment/host-watch.h"
#include "deployment/logs/assertions.h"
#include "deployment/logs/crashes.h"
#include "deployment/monitor.h"
#include "deployment/node-logs.h"
#include "deployment/note.h"
#include "deployment/restarter.h"
#include "deployment/starts.h"
#include "deployment/unsupported.h"
#include "nodes/machine.h"
#include "systems/program/pods.h"
#include "vm-images/svc-wire.h"

#define MONITOR_LATE_MIN_NS NS_PER_S /* a shorter delay is not recorded */
#define MONITOR_LOSS_MARGIN_NS NS_PER_S

struct monitor_node {
    json_t *exits; /* console line: how often it was recorded */
    /* When the last two reads of the console ended. The last one may have been
     * slow, so it is only known to cover the time up to the previous one. */
    int64_t last_read_ns, previous_read_ns;
    struct crashes *crashes;
    int64_t unsupported_due_ns;
    const struct system *part;
    struct starts *starts; /* as the services of the part */
    bool sampled, committed;
    struct system_status status;
};

struct monitor {
    struct deployment *deployment;
    struct clock *clock;
    int64_t begun_ns;
    struct node_logs *logs;
    struct crash_rules *rules;
    struct restarter *restarter; /* NULL: no exit is by design */
    struct host_watch *host;
    _Atomic int64_t starved_ns;
    atomic_bool started;
    pthread_mutex_t lock; /* guards: */
    struct history_writer *history;
    struct assertions assertions;
    monitor_tap_fn *tap;
    void *tap_ctx;
    char *flood, *failure; /* the first of each; they are set once */
    struct monitor_node nodes[NODE_COUNT_MAX];
};

static struct note
monitor_note(const struct monitor *m, const char *name, unsigned node)
{
    return (struct note){
        .name = name, .node = m->deployment->provider.cluster.nodes[node].name};
}

/* ---- Ordeal's own failure ---- */

/* The caller has the lock. */
static void
monitor_note_failure(struct monitor *m, const char *text, int64_t since_ns)
{
    struct note note = {.name = OWN_FAILURE_NOTE};

    if (m->failure != NULL)
        return;
    m->failure = xstrdup(text);
    note_text(&note, "text", text);
    note_int(&note, "since_ns", since_ns);
    note_record(&note, m->history);
}

static void
monitor_fail(void *ctx, const struct own_failure *failure)
{
    struct monitor *m = ctx;
    int64_t now_ns = clock_now_ns(m->clock);
    int64_t ago_ns = clock_now_ns(clock_monotonic()) - failure->since_ns;

    pthread_mutex_lock(&m->lock);
    monitor_note_failure(m, failure->text, now_ns - ago_ns);
    pthread_mutex_unlock(&m->lock);
}

const char *
monitor_own_failure(struct monitor *m)
{
    const char *failure;

    if (m == NULL)
        return NULL;
    pthread_mutex_lock(&m->lock);
    failure = m->failure;
    pthread_mutex_unlock(&m->lock);
    return failure;
}

/* ---- failed starts ---- */

static void
monitor_open_starts(struct monitor *m, unsigned node)
{
    struct monitor_node *n = &m->nodes[node];

    n->part = system_at(m->deployment->spec.system, node);
    n->starts = xcalloc(n->part->service_count + 1, sizeof(*n->starts));
    for (unsigned i = 0; i < n->part->service_count; i++) {
        n->starts[i].node = &m->deployment->provider.cluster.nodes[node];
        n->starts[i].service = n->part->services[i].name;
        n->starts[i].history = &m->history;
    }
}

/* A file that is no service's output belongs to the main service. */
static void
monitor_remember_line(struct monitor_node *n, const char *file,
                      const char *line)
{
    unsigned service = 0;

    for (unsigned i = 1; i < n->part->service_count; i++)
        if (strcmp(basename(n->part->services[i].log), file) == 0)
            service = i;
    last_lines_add(&n->starts[service].lines, line);
}

/* Parses "init: ready" and "init: service NAME: started, pid N". */
static void
monitor_follow_start(struct monitor_node *n, const char *line)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());
    char name[64];
    int pid;
    bool started = sscanf(strstr(line, "service ") ?: "",
                          "service %63[^:]: started, pid %d", name, &pid) == 2;

    for (struct starts *s = n->starts; s->service != NULL; s++)
        if (started && strcmp(s->service, name) == 0)
            starts_begin(s, now_ns);
        else if (strstr(line, "init: ready") != NULL)
            starts_end(s, 0, now_ns);
}

static void
monitor_follow_exit(struct monitor_node *n, const struct fields *ended)
{
    int64_t signo = fields_number(ended, "signal");
    bool crashed = !fields_flag(ended, "stopping") &&
                   (fields_number(ended, "status") != 0 ||
                    (signo != 0 && signo != SIGKILL && signo != SIGTERM));

    for (struct starts *s = n->starts; s->service != NULL; s++)
        if (strcmp(s->service, fields_text(ended, "service")) == 0 &&
            fields_get(ended, "process") == NULL)
            starts_end(s, crashed ? fields_number(ended, "pid") : 0,
                       clock_now_ns(clock_monotonic()));
}

/* ---- exits and log lines ---- */

/* Whether the line's ", ports N..." has one of those that the node declares. */
static bool
monitor_names_port(const struct system *part, const char *how)
{
    char *at = strstr((char *)how, ", ports ");
    long port;

    for (at = at == NULL ? NULL : at + strlen(", ports");
         at != NULL && (port = strtol(at, &at, 10)) > 0;)
        for (unsigned i = 0; i < part->port_count; i++)
            if (part->ports[i] == port)
                return true;
    return false;
}

/* Parses "service NAME: pid N [(PROCESS)] ended, HOW" (vm-images/README.md).
 * Returns false for other lines, and for services that are not the system's. */
static bool
monitor_parse_exit(const struct monitor *m, unsigned node, const char *line,
                   struct note *ret)
{
    const struct system *part = m->nodes[node].part;
    const char *how = strstr(line, " ended, ");
    char service[64], process[64] = "";
    int pid, number = 0;
    bool signalled, known, harmless;

    if (how == NULL ||
        sscanf(line, "service %63[^:]: pid %d (%63[^)])", service, &pid,
               process) < 2 ||
        system_service(part, service) == NULL)
        return false;
    /* Probes and hooks may fail and time out. */
    if (process[0] != '\0' &&
        pods_is_kubelet(part, system_service(part, service)))
        return false;
    how += strlen(" ended, ");
    signalled = sscanf(how, "signal %d", &number) == 1;
    known = signalled || sscanf(how, "exit status %d", &number) == 1;
    /* A child that may have exited with 0 matters only for the node's ports. */
    harmless =
        process[0] != '\0' && number == 0 && !monitor_names_port(part, how);
    if (known ? harmless : strstr(how, "status unknown") != how)
        return false;
    if (harmless || strstr(how, "a command") != NULL)
        ret->name = "child_exit";
    note_text(ret, "service", service);
    note_int(ret, "pid", pid);
    if (process[0] != '\0')
        note_text(ret, "process", process);
    if (known)
        note_int(ret, signalled ? "signal" : "status", number);
    if (harmless || strstr(how, "a worker") != NULL)
        note_bool(ret, "worker", true);
    if (strstr(how, "asked to stop") != NULL)
        note_bool(ret, "stopping", true);
    if ((known ? crash_rules_by_design(m->rules, signalled, number)
               : crash_rules_has_exits(m->rules)) ||
        (!m->started && json_get_bool(part->params, "restart")))
        note_bool(ret, "by_design", true);
    return true;
}

static void
monitor_restart(struct monitor *m, unsigned node, const struct fields *ended)
{
    if (m->restarter != NULL && fields_flag(ended, "by_design") &&
        !fields_flag(ended, "stopping") && fields_get(ended, "process") == NULL)
        restarter_wake(
            m->restarter, node,
            system_service(system_at(m->deployment->spec.system, node),
                           fields_text(ended, "service")),
            (int)fields_number(ended, "pid"));
}

/* Returns the earliest time of a new line. A node's own copy of its console can
 * lose a line of any age, in a power cut or on a full disk. */
static int64_t
monitor_line_since_ns(const struct monitor *m, unsigned node, bool collected)
{
    return collected && !machine_can(&m->deployment->provider, MACHINE_CONSOLE)
               ? m->begun_ns
               : m->nodes[node].previous_read_ns;
}

static void
monitor_note_delay(const struct monitor *m, unsigned node, bool collected,
                   struct note *note)
{
    int64_t late_ns =
        clock_now_ns(m->clock) - monitor_line_since_ns(m, node, collected);

    if (late_ns >= MONITOR_LATE_MIN_NS)
        note_int(note, "late_ns", late_ns);
}

/* Parses "service NAME: lost its PART". The service may notice that before the
 * node's init does. */
static void
monitor_follow_loss(struct monitor *m, unsigned node, const char *line,
                    bool collected)
{
    CLEANUP_FREE char *text = NULL;
    char service[64], part[32];

    if (sscanf(line, "service %63[^:]: " SVC_LOST "%31[a-z ]", service, part) <
        2)
        return;
    text = xasprintf("the %s of %s on %s ended", part, service,
                     m->deployment->provider.cluster.nodes[node].name);
    monitor_note_failure(m, text,
                         monitor_line_since_ns(m, node, collected) -
                             MONITOR_LOSS_MARGIN_NS);
}

static bool
monitor_is_local(const struct monitor *m)
{
    return m->deployment->provider.cluster.shared_dir[0] != '\0';
}

/* 'collected': the line may have been recorded while the node was followed. */
static void
monitor_console_line(struct monitor *m, unsigned node, const char *line,
                     bool collected)
{
    struct note note = monitor_note(m, "exit", node);
    json_t *exits = m->nodes[node].exits;
    int64_t recorded;

    line = strstr(line, "service ");
    if (line == NULL)
        return;
    monitor_follow_loss(m, node, line, collected);
    recorded = json_get_int(exits, line);
    if (collected && recorded > 0) {
        json_object_set_new_nocheck(exits, line, json_integer(recorded - 1));
    } else if (monitor_parse_exit(m, node, line, &note)) {
        if (monitor_is_local(m) && strcmp(note.name, "exit") == 0)
            unsupported_check_exit(&m->deployment->provider.cluster.nodes[node],
                                   &note.fields, m->history);
        monitor_restart(m, node, &note.fields);
        monitor_follow_exit(&m->nodes[node], &note.fields);
        monitor_note_delay(m, node, collected, &note);
        note_record(&note, m->history);
        if (collected)
            return;
        crashes_renew(m->nodes[node].crashes);
        json_object_set_new_nocheck(exits, line, json_integer(recorded + 1));
    }
}

const char *
monitor_flood(struct monitor *m)
{
    const char *flood;

    if (m == NULL)
        return NULL;
    pthread_mutex_lock(&m->lock);
    flood = m->flood;
    pthread_mutex_unlock(&m->lock);
    return flood;
}

void
monitor_stop_flood(struct monitor *m)
{
    struct provider *p = &m->deployment->provider;

    for (unsigned i = 0; i < p->cluster.node_count; i++) {
        struct remote remote;

        provider_remote(p, i, &remote);
        for (const struct starts *s = m->nodes[i].starts; s->service != NULL;
             s++)
            remote_run(&remote,
                       (const char *const[]){"svc", "signal", s->service,
                                             "STOP", NULL},
                       &(struct error){0});
        remote_close(&remote);
    }
}

static void
monitor_line(void *ctx, unsigned node, enum node_logs_event event,
             const char *file, const char *text)
{
    struct monitor *m = ctx;
    struct note note = monitor_note(m, NULL, node);

    pthread_mutex_lock(&m->lock);
    switch (event) {
    case NODE_LOGS_LINE:
        if (m->tap != NULL)
            m->tap(m->tap_ctx, node, text);
        crashes_line(m->nodes[node].crashes, file, text);
        if (monitor_is_local(m))
            unsupported_check_line(&m->deployment->provider.cluster.nodes[node],
                                   text, &m->nodes[node].unsupported_due_ns,
                                   m->history);
        monitor_remember_line(&m->nodes[node], file, text);
        break;
    case NODE_LOGS_CONSOLE:
        monitor_follow_start(&m->nodes[node], text);
        monitor_console_line(m, node, text, false);
        break;
    case NODE_LOGS_CONSOLE_READ:
        m->nodes[node].previous_read_ns = m->nodes[node].last_read_ns;
        m->nodes[node].last_read_ns = clock_now_ns(m->clock);
        break;
    case NODE_LOGS_ASSERTION:
        if (m->tap != NULL)
            m->tap(m->tap_ctx, node, text);
        assertions_line(&m->assertions, note.node, text, m->history);
        break;
    case NODE_LOGS_EMPTY_ASSERTIONS:
        note.name = "assertions_empty";
        break;
    case NODE_LOGS_IDLE:
        crashes_idle(m->nodes[node].crashes);
        for (struct starts *s = m->nodes[node].starts; s->service != NULL; s++)
            starts_end_batch(s, clock_now_ns(clock_monotonic()));
        break;
    case NODE_LOGS_FLOOD:
        if (m->flood == NULL)
            m->flood = xasprintf("%s: %s", note.node, text);
        [[fallthrough]];
    case NODE_LOGS_UNREAD:
        note.name = "log_unread";
        note_text(&note, "text", text);
        break;
    }
    if (note.name != NULL)
        note_record(&note, m->history);
    pthread_mutex_unlock(&m->lock);
    /* The wait for a first start may take minutes, and checks nothing. */
    if (event == NODE_LOGS_FLOOD && !m->started)
        monitor_stop_flood(m);
}

static void
monitor_read_console(struct monitor *m, unsigned node, const char *dir)
{
    struct note lost = monitor_note(m, "console_lost", node);
    struct error err = {0};
    size_t len = 0;
    CLEANUP_FREE char *path =
        xasprintf("%s/%s/" PROVIDER_CONSOLE, dir, lost.node);
    CLEANUP_FREE char *console =
        file_read(path, COLLECT_FILE_BYTES_MAX, &len, &err);

    if (console == NULL) {
        note_record(&lost, m->history);
        return;
    }
    for (size_t at = 0, end; at < len; at = end + 1) {
        end = at + strcspn(console + at, "\r\n");
        console[end] = '\0';
        monitor_console_line(m, node, console + at, true);
    }
}

/* ---- status ---- */

static bool
monitor_same_status(const struct system_status *a,
                    const struct system_status *b)
{
    return a->role == b->role && a->term == b->term &&
           a->commit_index == b->commit_index &&
           strcmp(a->recovery, b->recovery) == 0 &&
           strcmp(a->shard, b->shard) == 0;
}

struct system_status
monitor_sample(struct monitor *m, unsigned node, int64_t timeout_ns)
{
    const struct deployment *d = m->deployment;
    struct note note = monitor_note(m, "status", node);
    struct monitor_node *n = &m->nodes[node];
    struct system_status status = {0};
    struct error ignored = {0};

    if (system_ask(d->spec.system, &d->provider.cluster, node, timeout_ns,
                   &status, &ignored) < 0 ||
        status.role == ROLE_UNKNOWN)
        status = (struct system_status){.role = ROLE_UNKNOWN};
    pthread_mutex_lock(&m->lock);
    if (status.role == ROLE_UNKNOWN)
        memcpy(status.shard, n->status.shard, sizeof(status.shard));
    if (!n->sampled || !monitor_same_status(&n->status, &status)) {
        note_int(&note, "role", status.role);
        note_int(&note, "term", (int64_t)status.term);
        note_int(&note, "commit", (int64_t)status.commit_index);
        note_text(&note, "recovery", status.recovery);
        note_shard(&note, system_group(d->spec.system, node), status.shard);
        note_record(&note, m->history);
    }
    if (status.role == ROLE_PRIMARY || status.role == ROLE_BACKUP)
        n->starts[0].started_ns = 0;
    n->sampled = true;
    n->committed |= status.commit_index > 0;
    n->status = status;
    pthread_mutex_unlock(&m->lock);
    return status;
}

bool
monitor_has_committed(struct monitor *m, unsigned node)
{
    bool committed;

    pthread_mutex_lock(&m->lock);
    committed = m->nodes[node].committed;
    pthread_mutex_unlock(&m->lock);
    return committed;
}

/* ---- lifecycle ---- */

static void
monitor_record(void *ctx, struct note *note)
{
    struct monitor *m = ctx;

    if (fields_get(&note->fields, "starved") != NULL)
        m->starved_ns += fields_number(&note->fields, "span_ms") * NS_PER_MS;
    monitor_add_note(m, note);
}

void
monitor_add_note(struct monitor *m, struct note *note)
{
    pthread_mutex_lock(&m->lock);
    note_record(note, m->history);
    pthread_mutex_unlock(&m->lock);
}

void
monitor_end_start(struct monitor *m)
{
    atomic_store(&m->started, true);
}

int64_t
monitor_starved_ns(struct monitor *m)
{
    return m == NULL ? 0 : atomic_load(&m->starved_ns);
}

int64_t
monitor_lost_ns(struct monitor *m)
{
    return m == NULL ? 0 : host_watch_lost_ns(m->host);
}

static void
monitor_start_threads(struct monitor *m, const char *logs_path,
                      struct clock *clock)
{
    struct deployment *d = m->deployment;
    json_auto_t *facts = provider_facts(&d->provider);

    if (json_array_size(json_object_get(d->spec.system->params, "exits")) > 0)
        m->restarter = restarter_start(&d->provider, d->spec.system);
    m->host = host_watch_start(d->runtime_dir,
                               json_get_is(facts, "accelerator", "tcg"),
                               monitor_record, monitor_fail, m);
    m->logs = node_logs_start(&d->provider, d->spec.system, logs_path,
                              d->harm_path, clock, monitor_line, m);
}

/* Also records the reports that were still being read. */
static void
monitor_stop_threads(struct monitor *m)
{
    node_logs_stop(TAKE(m->logs));
    restarter_stop(TAKE(m->restarter));
    host_watch_stop(TAKE(m->host));
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        crashes_free(TAKE(m->nodes[i].crashes));
}

/* Adds the nodes that have several services. */
static void
monitor_note_shared(const struct monitor *m, struct note *note)
{
    const struct cluster *c = &m->deployment->provider.cluster;
    struct value names[NODE_COUNT_MAX];
    size_t count = 0;

    for (unsigned i = 0; i < c->node_count; i++) {
        const char *name = c->nodes[i].name;

        if (m->nodes[i].part->service_count > 1)
            names[count++] = (struct value){.type = VALUE_STRING,
                                            .string = {name, strlen(name)}};
    }
    if (count > 0)
        fields_set_list(&note->arena, &note->fields, "shared", names, count);
}

struct monitor *
monitor_new(struct deployment *d, struct history_writer *history,
            const char *logs_path, struct clock *clock)
{
    const struct system_exits *exits = d->spec.system->exits;
    struct monitor *m = xcalloc(1, sizeof(*m));
    struct note note = {.name = "services"};
    struct error ignored = {0};

    m->deployment = d;
    m->clock = clock;
    m->begun_ns = clock_now_ns(clock);
    m->history = history;
    pthread_mutex_init(&m->lock, NULL);
    /* system_check() has reported wrong rules. */
    m->rules = crash_rules_new(d->spec.system->params, &ignored);
    if (m->rules == NULL)
        m->rules = crash_rules_new(NULL, &ignored);
    for (unsigned i = 0; i < d->provider.cluster.node_count; i++) {
        m->nodes[i].exits = json_object();
        m->nodes[i].last_read_ns = m->nodes[i].previous_read_ns = m->begun_ns;
        monitor_open_starts(m, i);
        m->nodes[i].crashes = crashes_new(d->provider.cluster.nodes[i].name,
                                          m->rules, &m->history);
    }
    monitor_note_shared(m, &note);
    note_ints(&note, "stopped", exits == NULL ? NULL : exits->stopped);
    note_ints(&note, "refusals", exits == NULL ? NULL : exits->refusals);
    note_record(&note, history);
    monitor_start_threads(m, logs_path, clock);
    return m;
}

void
monitor_tap(struct monitor *m, monitor_tap_fn *tap, void *ctx)
{
    pthread_mutex_lock(&m->lock);
    m->tap = tap;
    m->tap_ctx = ctx;
    pthread_mutex_unlock(&m->lock);
}

void
monitor_suspend(struct monitor *m)
{
    pthread_mutex_lock(&m->lock);
}

void
monitor_resume(struct monitor *m, struct history_writer *history)
{
    m->history = history;
    pthread_mutex_unlock(&m->lock);
}

int
monitor_finish(struct monitor *m, const char *dir, struct error *err)
{
    struct deployment *d = m->deployment;
    const struct cluster *c = &d->provider.cluster;
    int result;

    monitor_stop_threads(m);
    assertions_read_clients(&m->assertions, d->runtime_dir, m->history);
    digests_note(d->spec.system, c, m->history);
    for (unsigned i = 0; i < c->node_count; i++)
        monitor_sample(m, i, MONITOR_STATUS_TIMEOUT_NS);
    result = deployment_collect(d, dir, err);
    for (unsigned i = 0; i < c->node_count; i++) {
        monitor_read_console(m, i, dir);
        for (struct starts *s = m->nodes[i].starts; s->service != NULL; s++)
            starts_flush(s);
    }
    return result;
}

void
monitor_free(struct monitor *m)
{
    if (m == NULL)
        return;
    monitor_stop_threads(m);
    assertions_release(&m->assertions);
    crash_rules_free(m->rules);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        json_decref(m->nodes[i].exits);
        free(m->nodes[i].starts);
    }
    pthread_mutex_destroy(&m->lock);
    free(m->flood);
    free(m->failure);
    free(m);
}
