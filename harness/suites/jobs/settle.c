/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "artifacts/bundle.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "harness/run/readiness.h"
#include "harness/suites/jobs/settle.h"
#include "harness/suites/ledger/shares.h"

/* A run that was asked to end still heals, reads, collects and checks. */
#define SETTLE_TIMEOUT_NS (600 * NS_PER_S)

static enum bundle_state
settle_state(const char *bundle)
{
    CLEANUP_FREE char *phase = NULL;

    return bundle_state(bundle, &phase);
}

static bool
settle_is_unfinished(const char *bundle)
{
    CLEANUP_FREE char *manifest = xasprintf("%s/" BUNDLE_MANIFEST, bundle);

    return !path_exists(manifest) && settle_state(bundle) != BUNDLE_FOREIGN;
}

static bool
settle_driver_is_gone(void *bundle)
{
    return settle_state(bundle) != BUNDLE_RUNNING;
}

/* A driver whose parent was killed goes on until its bundle is whole. */
static int
settle_bundle(struct runner *r, const char *bundle, struct error *err)
{
    CLEANUP_FREE char *copy = xstrdup(bundle);
    struct clock *clock = r->clock;
    struct error why = {0};

    if (!clock_poll(clock, clock_now_ns(clock) + SETTLE_TIMEOUT_NS, r->poll_ns,
                    settle_driver_is_gone, copy))
        return error_set(err, ERROR_ENVIRONMENT, "%s: its driver does not end",
                         bundle);
    if (!settle_is_unfinished(bundle) ||
        r->recover(r, dirname(dirname(copy)), &why) == 0)
        return 0;
    /* What cannot be ended may belong to another run. */
    if (settle_is_unfinished(bundle))
        return error_set(err, ERROR_ENVIRONMENT, "%s", why.text);
    log_warning("recover", "%s, continuing", why.text);
    return 0;
}

/* A gate has checked its rows, so only the host can keep one from starting. A
 * row that is refused now has lost an input, such as its program. */
static enum run_status
settle_status_without_bundle(const struct ledger_trial *t,
                             const struct lane *ended)
{
    bool by_host = ended != NULL && WIFEXITED(ended->wait_status) &&
                   (WEXITSTATUS(ended->wait_status) == EXIT_INFRA ||
                    WEXITSTATUS(ended->wait_status) == EXIT_USAGE);

    return t->purpose == PURPOSE_ROW && !by_host ? STATUS_INTERNAL
                                                 : STATUS_INFRA;
}

struct manifest
settle_trial(struct pool *p, const struct ledger_trial *started,
             const char *bundle, bool signalled, const struct lane *ended)
{
    CLEANUP_FREE char *problem =
        ended == NULL ? NULL : lane_describe_end(ended);
    CLEANUP(arena_release) struct arena a = {0};
    struct ledger_trial t = *started;
    struct error err = {0};
    struct manifest manifest;

    if (bundle != NULL && settle_bundle(p->runner, bundle, &err) < 0) {
        pool_fail(p, &err);
        return manifest_load(NULL);
    }
    manifest = manifest_load(bundle);
    t.bundle = bundle;
    t.ended_ns = clock_wall_ns();
    if (manifest.found)
        ledger_trial_read(&t, &manifest, &a);
    else if (t.purpose == PURPOSE_STATES && bundle == NULL && problem == NULL &&
             !signalled)
        t.status = STATUS_PASSED;
    else
        ledger_trial_fail(
            &t, settle_status_without_bundle(&t, ended),
            problem == NULL ? "the run left no manifest" : problem, &a);
    if (t.purpose == PURPOSE_ROW && t.status != STATUS_PASSED &&
        t.status != STATUS_VIOLATION && readiness_disk(&err) < 0) {
        pool_fail(p, &err);
        signalled = true;
    }
    /* A run that passed was not cut short, whatever it was asked. */
    t.state = (signalled && t.status != STATUS_PASSED) ||
                      ledger_trial_has_cause(&t, CAUSE_INTERRUPTED) ||
                      shares_is_void(&t)
                  ? LEDGER_INTERRUPTED
                  : LEDGER_FINISHED;
    pool_record(p, &t);
    return manifest;
}

/* ---- what a killed pool left ---- */

struct settle_process {
    struct runner *runner;
    struct runner_process process;
};

static bool
settle_process_is_gone(void *ctx)
{
    const struct settle_process *old = ctx;

    return !old->runner->signal(old->runner, old->process, 0);
}

/* Returns the first item of the same process: shares have one in common. */
static const json_t *
settle_find_process(const json_t *processes, const json_t *wanted)
{
    json_t *item;
    size_t i;

    json_array_foreach (processes, i, item)
        if (json_get_int(item, "pid") == json_get_int(wanted, "pid") &&
            json_get_int(item, "start_ticks") ==
                json_get_int(wanted, "start_ticks"))
            return item;
    return wanted;
}

/* Asks all at once, so they end in parallel. Sets "alive" in each that was.
 * Each gets one signal, because a second makes a run skip its last phases. */
static int
settle_processes(struct runner *r, json_t *processes, struct error *err)
{
    int64_t deadline_ns = clock_now_ns(r->clock) + SETTLE_TIMEOUT_NS;
    json_t *item;
    size_t i;

    for (int waits = 0; waits < 2; waits++)
        json_array_foreach (processes, i, item) {
            int64_t pid = json_get_int(item, "pid");
            struct settle_process old = {
                r,
                {pid < 0 || pid > INT32_MAX ? 0 : (pid_t)pid,
                 (uint64_t)json_get_int(item, "start_ticks")}};

            if (!waits) {
                const json_t *first = settle_find_process(processes, item);

                json_object_set_new(
                    item, "alive",
                    json_boolean(first == item
                                     ? r->signal(r, old.process, SIGTERM)
                                     : json_get_bool(first, "alive")));
            }
            if (waits && !clock_poll(r->clock, deadline_ns, r->poll_ns,
                                     settle_process_is_gone, &old))
                return error_set(err, ERROR_ENVIRONMENT,
                                 "process %" PRId64 " does not end", pid);
        }
    return 0;
}

/* The output directory may have moved since the run named its bundle. */
static char *
settle_find_bundle(const struct pool *p, const char *output, const char *named)
{
    const char *const places[][2] = {{output, ""},
                                     {p->dir, ""},
                                     {p->dir, "/runs"},
                                     {p->dir, "/calibration"}};
    const char *run = named == NULL ? NULL : strrchr(named, '/');
    const char *scenario =
        run == NULL ? NULL : memrchr(named, '/', (size_t)(run - named));

    for (size_t i = 0;
         scenario != NULL && !path_exists(named) && i < ARRAY_LEN(places);
         i++) {
        CLEANUP_FREE char *moved =
            xasprintf("%s%s%s", places[i][0], places[i][1], scenario);

        if (path_exists(moved))
            return realpath(moved, NULL);
    }
    return named == NULL ? NULL : xstrdup(named);
}

/* A trial that ran to its end without its pool counts like any other. */
static void
settle_old_trial(struct pool *p, const struct ledger_trial *t,
                 const char *output, bool was_alive)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/%s.out", p->dir, t->stem == NULL ? "" : t->stem);
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    CLEANUP(arena_release) struct arena a = {0};
    int64_t offset = t->offset;
    json_auto_t *first = lane_next_line(fd, &offset);
    json_auto_t *last = lane_next_line(fd, &offset);
    CLEANUP_FREE char *bundle =
        settle_find_bundle(p, output, json_get_string(first, "bundle"));
    bool gone = bundle == NULL || !path_exists(bundle);
    CLEANUP(manifest_release) struct manifest manifest = {0};
    struct ledger_trial told = *t;

    if (!gone ||
        !json_get_is(last, "status", run_status_name(STATUS_VIOLATION))) {
        manifest = settle_trial(
            p, t, bundle, was_alive || !json_get_is(last, "event", "finished"),
            NULL);
        return;
    }
    /* Its bundle was deleted, but its last line still has the status. */
    told.state = LEDGER_FINISHED;
    told.ended_ns = clock_wall_ns();
    manifest = manifest_from_json(last);
    ledger_trial_read(&told, &manifest, &a);
    pool_record(p, &told);
}

int
pool_resume(struct pool *p, const json_t *others, const char *output,
            struct error *err)
{
    json_auto_t *processes = json_array();
    struct error left = {0};
    size_t k = 0;

    for (size_t i = 0; i < p->ledger.count; i++) {
        const struct ledger_trial *t = p->ledger.trials[i];

        if (t->state == LEDGER_STARTED)
            json_array_append_new(processes,
                                  json_pack("{s:I, s:I}", "pid",
                                            (json_int_t)t->pid, "start_ticks",
                                            (json_int_t)t->start_ticks));
    }
    json_array_extend(processes, (json_t *)others);
    if (settle_processes(p->runner, processes, err) < 0)
        return -1;
    for (size_t i = 0; i < p->ledger.count; i++)
        if (p->ledger.trials[i]->state == LEDGER_STARTED)
            settle_old_trial(
                p, p->ledger.trials[i], output,
                json_get_bool(json_array_get(processes, k++), "alive"));
    if (p->runner->recover(p->runner, output, &left) < 0)
        log_warning("recover", "%s, continuing", left.text);
    return 0;
}
