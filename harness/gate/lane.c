/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "artifacts/bundle.h"
#include "artifacts/status.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/process.h"
#include "harness/gate/child.h"
#include "harness/gate/lane.h"

#define LANE_OUTPUT_BYTES_MAX (1u << 20)
#define LANE_ARGS_MAX 32

struct lane_words {
    const char *words[LANE_ARGS_MAX];
    size_t count;
};

static void
lane_add(struct lane_words *w, const char *option, const char *value)
{
    if (value == NULL)
        return;
    w->words[w->count++] = option;
    w->words[w->count++] = value;
}

static int
lane_spawn(struct lane *lane, const char *const argv[], struct error *err)
{
    int result =
        child_launch(argv, -1, lane->out_path, lane->err_path, &lane->pid);

    if (result != 0)
        return error_errno(err, ERROR_ENVIRONMENT, result, "%s", argv[0]);
    if (!process_start_ticks(lane->pid, &lane->start_ticks))
        lane->start_ticks = 0;
    return 0;
}

/* Returns the argument for 'ordeal run', or NULL. */
static const char *
lane_scenario(const json_t *row, const char *dir, struct arena *a,
              struct error *err)
{
    const json_t *definition = json_object_get(row, "definition");
    const char *path = arena_printf(a, "%s/row-%03" PRId64 ".yaml", dir,
                                    json_get_int(row, "number"));
    CLEANUP_FREE char *text = NULL;

    if (definition == NULL)
        return json_get_text(row, "scenario");
    text = json_dumps(definition, JSON_INDENT(2) | JSON_REAL_PRECISION(15));
    return file_write_atomic(path, text, strlen(text), 0644, err) < 0 ? NULL
                                                                      : path;
}

int
lane_start(struct lane *lane, json_t *row, const struct lane_command *c,
           struct error *err)
{
    size_t attempt = json_array_size(json_object_get(row, "attempts"));
    json_int_t window = json_get_int(row, "window_ns");
    json_int_t number = json_get_int(row, "number");
    struct lane_words w = {.words = {c->program, "run"}, .count = 2};
    CLEANUP(arena_release) struct arena a = {0};
    const char *scenario = lane_scenario(row, c->dir, &a, err);
    int result;

    if (scenario == NULL)
        return -1;
    lane_add(&w, "--format", "json");
    lane_add(&w, "--seed", arena_printf(&a, "%" PRIu64, c->seed));
    if (window > 0)
        lane_add(
            &w, "--window",
            arena_printf(&a, "%" PRId64 "ms", (int64_t)window / NS_PER_MS));
    lane_add(&w, "--plan", json_get_string(row, "plan"));
    lane_add(&w, "--clients", json_get_string(row, "clients"));
    lane_add(&w, "--output", c->output);
    lane_add(&w, "--uri", c->target.uri);
    lane_add(&w, "--system", c->target.system);
    lane_add(&w, "--provider", c->target.provider);
    if (c->target.node_count != 0)
        lane_add(&w, "--nodes",
                 arena_printf(&a, "%" PRIu64, c->target.node_count));
    lane_add(&w, "--bug", json_get_string(row, "bug"));
    w.words[w.count++] = "--quiet";
    lane_add(&w, "--", scenario);
    *lane = (struct lane){
        .row = row,
        .out_path = xasprintf("%s/row-%03" PRId64 "-%zu.out", c->dir,
                              (int64_t)number, attempt),
        .err_path = xasprintf("%s/row-%03" PRId64 "-%zu.log", c->dir,
                              (int64_t)number, attempt),
    };
    result = lane_spawn(lane, w.words, err);
    if (result < 0)
        lane_release(lane);
    return result;
}

/* The bundle that the run named in its first line. */
static char *
lane_read_bundle(const char *out_path)
{
    struct error ignored = {0};
    size_t len;
    CLEANUP_FREE char *text =
        file_read(out_path, LANE_OUTPUT_BYTES_MAX, &len, &ignored);
    char *end = text == NULL ? NULL : strchr(text, '\n');
    const char *bundle;
    char *found = NULL;
    json_t *line;

    if (end == NULL)
        return NULL; /* half a line is none */
    line = json_loadb(text, (size_t)(end - text), 0, NULL);
    bundle = json_get_string(line, "bundle");
    if (bundle != NULL)
        found = xstrdup(bundle);
    json_decref(line);
    return found;
}

void
lane_look(struct lane *lane)
{
    CLEANUP_FREE char *path = NULL;
    const char *phase;
    json_t *status;

    if (lane->bundle == NULL)
        lane->bundle = lane_read_bundle(lane->out_path);
    if (lane->bundle == NULL)
        return;
    path = xasprintf("%s/" BUNDLE_STATUS, lane->bundle);
    status = json_load_file(path, 0, NULL);
    phase = json_get_string(status, "phase");
    if (phase != NULL)
        snprintf(lane->phase, sizeof(lane->phase), "%s", phase);
    json_decref(status);
}

/* Whether 'ordeal run' ends like this with a bundle and a status. */
static bool
lane_status_is_verdict(int status)
{
    return WIFEXITED(status) && WEXITSTATUS(status) != EXIT_USAGE;
}

bool
lane_ended(struct lane *lane, char **ret_problem)
{
    CLEANUP_FREE char *words = NULL;
    int status = 0;
    pid_t pid;

    do {
        pid = waitpid(lane->pid, &status, WNOHANG);
    } while (pid < 0 && errno == EINTR);
    if (pid == 0)
        return false;
    *ret_problem = NULL;
    lane_look(lane);
    words = child_last_line(lane->err_path);
    if (pid < 0)
        *ret_problem =
            xasprintf("its process cannot be waited for: %s", strerror(errno));
    else if (WIFSIGNALED(status))
        *ret_problem = xasprintf("its driver was ended by signal %d: %s",
                                 WTERMSIG(status), words);
    else if (!lane_status_is_verdict(status) || lane->bundle == NULL)
        *ret_problem =
            xasprintf("exit status %d: %s", WEXITSTATUS(status), words);
    return true;
}

json_t *
lane_manifest(struct lane *lane)
{
    CLEANUP_FREE char *path = NULL;

    lane_look(lane);
    if (lane->bundle == NULL)
        return NULL;
    path = xasprintf("%s/" BUNDLE_MANIFEST, lane->bundle);
    return json_load_file(path, 0, NULL);
}

void
lane_signal(const struct lane *lane, int signo)
{
    if (lane->row != NULL && lane->pid > 0)
        kill(lane->pid, signo);
}

void
lane_release(struct lane *lane)
{
    free(lane->out_path);
    free(lane->err_path);
    free(lane->bundle);
    *lane = (struct lane){0};
}

struct lane_old {
    pid_t pid;
    uint64_t start_ticks;
};

static bool
lane_old_is_gone(void *ctx)
{
    const struct lane_old *old = ctx;
    uint64_t ticks;

    return !process_start_ticks(old->pid, &ticks) || ticks != old->start_ticks;
}

bool
lane_end_old(const json_t *attempt, int64_t deadline_ns)
{
    struct lane_old old = {
        .pid = (pid_t)json_get_int(attempt, "pid"),
        .start_ticks = (uint64_t)json_get_int(attempt, "start_ticks"),
    };

    if (old.pid <= 0 || lane_old_is_gone(&old))
        return true;
    kill(old.pid, SIGTERM);
    return clock_poll(clock_monotonic(), deadline_ns, 200 * NS_PER_MS,
                      lane_old_is_gone, &old);
}
