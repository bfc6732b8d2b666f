/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts one node on a crash state, without peers and without a client.
 *
 * Happy path: the nodes of the recording's deployment are off. One gets the
 * state as its data and is powered on. Its recovery is over when its port is
 * open and its processes have become idle.
 *
 * Failure modes: a daemon may fail later than that, or only for lack of peers.
 * So the outcome is a hint, and only the whole cluster gives a verdict.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/host/proc-stat.h"
#include "base/log-template.h"
#include "base/signals.h"
#include "deployment/deployment.h"
#include "deployment/logs/scan.h"
#include "harness/suites/crash-states/crash-start.h"
#include "remote/local.h"

#define ALONE_TIMEOUT_NS (45 * NS_PER_S)
#define ALONE_POLL_NS (50 * NS_PER_MS)
/* A daemon is idle if it uses less than a tenth of a CPU for so long.
 * Recoveries often wait for a timer of 100 ms. */
#define ALONE_QUIET_NS (250 * NS_PER_MS)
#define ALONE_IDLE_SHARE 10
/* How long an idle daemon may keep its port closed. */
#define ALONE_CLOSED_NS (3 * NS_PER_S)
/* One that never becomes idle gets this much time, or CPU time, with an open
 * port. */
#define ALONE_BUSY_NS (8 * NS_PER_S)
#define ALONE_BUSY_CPU_NS (2 * NS_PER_S)
#define ALONE_ERRORS_MAX 16

/* ---- the node ---- */

static int
alone_provision(struct recording *r, struct error *err)
{
    json_auto_t *params = json_pack("{s:s}", "disk_logs", r->dir);
    struct deployment *d = arena_alloc(&r->arena, sizeof(*d));
    int result = 0;

    d->spec = (struct deployment_spec){.provider = r->provider,
                                       .system = r->system,
                                       .params = params,
                                       .id = r->run_id,
                                       .node_count = r->node_count,
                                       .no_client = true,
                                       .cancelled = signals_came};
    for (unsigned i = 0; result == 0 && i < r->node_count; i++)
        result = dir_make(arena_printf(&r->arena, "%s/n%u", r->dir, i + 1),
                          0755, err);
    if (result == 0)
        result = deployment_provision(d, err);
    d->spec.params = NULL;
    for (unsigned i = 0; result == 0 && i < r->node_count; i++)
        result = provider_power_off(&d->provider, i, err);
    if (result < 0)
        deployment_close(d);
    else
        r->alone = d;
    return result;
}

static int
alone_power_on(struct deployment *d, unsigned node, struct error *err)
{
    CLEANUP_FREE char *console =
        xasprintf("%s/n%u/" PROVIDER_CONSOLE, d->runtime_dir, node + 1);

    unlink(console);
    remote_close(&d->remotes[node]);
    provider_remote(&d->provider, node, &d->remotes[node]);
    if (provider_power_on(&d->provider, node, err) < 0)
        return -1;
    return remote_open(&d->remotes[node],
                       clock_now_ns(clock_monotonic()) + ALONE_TIMEOUT_NS, err);
}

/* ---- waiting for the end of the recovery ---- */

struct alone_activity {
    int64_t ran_ns;
    bool busy; /* a thread waits for a CPU or for the disk */
};

static void
alone_read_line(const char *task, const char *name, char ret[static 128])
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", task, name);
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? 0 : read(fd, ret, 127);

    ret[MAX(len, 0)] = '\0';
}

static struct alone_activity
alone_measure(const struct system_node *n)
{
    struct alone_activity all = {0};
    CLEANUP(globfree) glob_t tasks = {0};
    char line[128];
    pid_t pid;

    if (!local_find_process(n->cluster->nodes[n->index].endpoint.directory,
                            &pid))
        return all;
    snprintf(line, sizeof(line), "/proc/%d/root/proc", (int)pid);
    dir_glob(line, "[0-9]*/task/*", &tasks);
    for (size_t i = 0; i < tasks.gl_pathc; i++) {
        struct proc_stat s;

        alone_read_line(tasks.gl_pathv[i], "schedstat", line);
        all.ran_ns += strtoll(line, NULL, 10);
        if (all.busy)
            continue;
        all.busy = proc_stat_read_at(AT_FDCWD, tasks.gl_pathv[i], &s) &&
                   (s.state == 'R' || s.state == 'D');
        /* A thread sleeps there while it waits for a FUSE server. */
        alone_read_line(tasks.gl_pathv[i], "wchan", line);
        all.busy |= strcmp(line, "request_wait_answer") == 0;
    }
    return all;
}

static bool
alone_listens(const struct system_node *n)
{
    struct dial_answer answer = {.fd = -1};

    if (n->system->port_count == 0 ||
        dial(n->cluster->dialer, n->index, n->system->ports[0],
             DIAL_FROM_DRIVER, NS_PER_S, &answer, &(struct error){0}) < 0 ||
        answer.outcome != DIAL_CONNECTED)
        return false;
    close(answer.fd);
    return true;
}

static void
alone_await(const struct system_node *n, struct alone_start *start)
{
    struct clock *clock = clock_monotonic();
    int64_t end_ns =
        clock_now_ns(clock) + MAX(ALONE_TIMEOUT_NS, n->system->recovery_ns);
    int64_t ran_ns = 0, ran_max_ns = INT64_MAX, quiet_ns = 0, idle_ns = 0;
    struct crash_outcome *outcome = &start->outcome;
    bool listens = false, over = false;

    while (!over && !signals_came()) {
        struct alone_activity now;

        clock_sleep_ns(clock, ALONE_POLL_NS);
        now = alone_measure(n);
        quiet_ns += now.busy ? 0 : ALONE_POLL_NS;
        if (llabs(now.ran_ns - ran_ns) > ALONE_QUIET_NS / ALONE_IDLE_SHARE) {
            ran_ns = now.ran_ns;
            quiet_ns = 0;
        }
        if (!listens && alone_listens(n)) {
            listens = true;
            quiet_ns = 0;
            end_ns = clock_now_ns(clock) + ALONE_BUSY_NS;
            ran_max_ns = now.ran_ns + ALONE_BUSY_CPU_NS;
        }
        over = now.ran_ns >= ran_max_ns || clock_now_ns(clock) >= end_ns;
        if (!over && quiet_ns < ALONE_QUIET_NS)
            continue;
        if (system_find_exited(n, outcome->why)) {
            outcome->result = CRASH_DOES_NOT_SERVE;
            return;
        }
        idle_ns += quiet_ns;
        quiet_ns = 0;
        over |= listens || start->needs_peers || idle_ns >= ALONE_CLOSED_NS;
    }
    if (listens || start->needs_peers)
        return;
    outcome->result = CRASH_UNDECIDED;
    snprintf(outcome->why, sizeof(outcome->why), "its port stays closed");
}

/* ---- its logs ---- */

static void
alone_add_error(struct strings *errors, const char *line)
{
    char template[LOG_TEMPLATE_MAX];

    if (errors->count < ALONE_ERRORS_MAX)
        strings_add(errors, log_template(line, strlen(line), template));
}

static void
alone_note_report(void *ctx, const struct log_report *report)
{
    struct alone_start *start = ctx;

    if (report->finding || report->suspect || start->outcome.exited != 0)
        alone_add_error(&start->errors, report->text);
}

static void
alone_scan_log(const char *path, const struct crash_rules *rules,
               struct alone_start *start)
{
    CLEANUP_FREE char *text = NULL;
    const char *last = NULL;
    struct log_scan *scan;
    struct stat st;

    if (lstat(path, &st) < 0 || !S_ISREG(st.st_mode))
        return;
    text = file_read(path, COLLECT_FILE_BYTES_MAX, NULL, &(struct error){0});
    scan = log_scan_new(rules, alone_note_report, start);
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
        log_scan_line(scan, line, 0);
        last = line[0] == '\0' ? last : line;
    }
    log_scan_free(scan);
    if (start->outcome.exited != 0 && last != NULL)
        alone_add_error(&start->errors, last);
}

static void
alone_scan_logs(const struct system_node *n, struct alone_start *start)
{
    struct crash_rules *rules =
        crash_rules_new(n->system->params, &(struct error){0});
    CLEANUP(globfree) glob_t logs;

    dir_glob(n->cluster->nodes[n->index].endpoint.directory, "." SYSTEM_LOGS,
             &logs);
    for (size_t i = 0; rules != NULL && i < logs.gl_pathc; i++)
        alone_scan_log(logs.gl_pathv[i], rules, start);
    crash_rules_free(rules);
    if (start->outcome.exited != 0 && start->errors.count == 0)
        strings_add(&start->errors, "");
}

static int
alone_collect(struct deployment *d, const struct system_node *n,
              const char *evidence, struct error *err)
{
    CLEANUP_FREE char *dir = xasprintf("%s/n%u", evidence, n->index + 1);

    if (dir_make(dir, 0755, err) < 0 || system_collect(n, dir, err) < 0)
        return -1;
    return provider_collect(&d->provider, n->index, dir, err);
}

/* ---- the whole ---- */

static int
alone_run(struct deployment *d, unsigned node, struct alone_start *start,
          struct error *err)
{
    const struct system_node n =
        system_node(d->spec.system, &d->provider.cluster, node, d->remotes);

    if (alone_power_on(d, node, err) < 0 || system_start(&n, err) < 0)
        return -1;
    alone_await(&n, start);
    if (signals_came())
        return error_set(err, ERROR_ENVIRONMENT, "interrupted");
    if (start->outcome.result == CRASH_DOES_NOT_SERVE)
        start->outcome.exited = (node_set)1 << node;
    alone_scan_logs(&n, start);
    return start->evidence == NULL ? 0
                                   : alone_collect(d, &n, start->evidence, err);
}

int
crash_start_alone(struct recording *r, const struct crash_state *s,
                  struct alone_start *start, struct error *err)
{
    CLEANUP_FREE char *log = xasprintf("%s/n%u/disk.log", r->dir, s->node + 1);
    int result;

    if ((r->alone == NULL && alone_provision(r, err) < 0) ||
        crash_state_prepare(r, s, (node_set)1 << s->node, r->alone->runtime_dir,
                            &start->losses, err) < 0)
        return -1;
    unlink(log);
    result = alone_run(r->alone, s->node, start, err);
    provider_power_off(&r->alone->provider, s->node, &(struct error){0});
    if (result == 0 && start->recovery != NULL &&
        rename(log, start->recovery) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", log);
    return result;
}

void
alone_start_release(struct alone_start *start)
{
    strings_release(&start->errors);
    crash_losses_release(&start->losses);
}
