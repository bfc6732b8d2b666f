/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The loop: idle lanes take the next row that waits, ended runs are judged
 * against what their row expects, and after each change gate.json is written.
 */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/print.h"
#include "base/self.h"
#include "harness/gate/budget.h"
#include "harness/gate/claims.h"
#include "harness/gate/findings.h"
#include "harness/gate/gate-internal.h"
#include "harness/gate/lane.h"
#include "harness/gate/metrics.h"
#include "harness/gate/promises.h"
#include "harness/gate/screen.h"
#include "harness/gate/state.h"
#include "harness/gate/table.h"
#include "harness/run/run.h"
#include "systems/system.h"

/* Every claim of a large suite, with all it says. */
#define GATE_VERDICT_BYTES_MAX (8u << 20)
#define GATE_POLL_NS (250 * NS_PER_MS)

static volatile sig_atomic_t gate_signal_count;

static void
gate_signal(int signo)
{
    (void)signo;
    gate_signal_count++;
}

static void
gate_catch_signals(void)
{
    struct sigaction action = {.sa_handler = gate_signal};

    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
}

bool
gate_cancelled(void)
{
    return gate_signal_count > 0;
}

int64_t
gate_spare_ns(const json_t *state)
{
    int64_t ns =
        json_get_int(state, "budget_ns") - json_get_int(state, "spent_ns");

    return ns > 0 ? ns : 0;
}

static void
gate_count_time(struct gate *g)
{
    json_object_set_new(g->state, "spent_ns",
                        json_integer(clock_now_ns(g->clock) - g->zero_ns));
}

void
gate_save(struct gate *g)
{
    struct error err = {0};

    gate_count_time(g);
    if (gate_state_save(g->dir, g->state, &err) < 0)
        log_warning("gate", "%s, continuing", err.text);
}

static void
gate_start_lane(struct gate *g, struct lane *lane, json_t *row)
{
    struct lane_command command = {
        .program = g->program,
        .output = g->options->output,
        .target.uri = g->options->target.uri,
        .target.system = json_get_string(g->state, "system"),
        .target.provider = json_get_string(g->state, "provider"),
        .target.node_count = (uint64_t)json_get_int(g->state, "nodes"),
        .dir = g->dir,
        .seed = gate_row_seed(g->state, row),
    };
    json_t *attempt = gate_attempt_begin(row, command.seed, clock_wall_ns());
    struct error err = {0};

    if (lane_start(lane, row, &command, &err) < 0) {
        gate_attempt_end(row, NULL, err.text, clock_wall_ns());
        return;
    }
    lane->started_ns = clock_now_ns(g->clock);
    json_object_set_new(attempt, "pid", json_integer(lane->pid));
    json_object_set_new(attempt, "start_ticks",
                        json_integer((json_int_t)lane->start_ticks));
    json_object_set_new(attempt, "log", json_string(lane->err_path));
    gate_save(g);
    gate_tell_begin(&g->live, row, (unsigned)(lane - g->lanes) + 1);
}

/* Of a driver that died the machines are still there, and its history. */
static json_t *
gate_recover_lane(struct gate *g, struct lane *lane)
{
    unsigned count = 0;
    struct error err = {0};

    if (lane->bundle == NULL)
        return NULL;
    if (run_recover(g->options->output, &count, &err) < 0)
        log_warning("gate", "%s, continuing", err.text);
    return lane_manifest(lane);
}

/* A run that was told to end early says nothing about its row. */
static void
gate_end_lane(struct gate *g, struct lane *lane, const char *problem)
{
    json_t *manifest = lane_manifest(lane);
    json_t *row = lane->row;

    if (manifest == NULL)
        manifest = gate_recover_lane(g, lane);

    if (lane->bundle != NULL)
        json_object_set_new(gate_row_attempt(row), "bundle",
                            json_string(lane->bundle));
    if (g->signals_passed_on > 0)
        gate_attempt_interrupt(row, "interrupted by a signal");
    else
        gate_attempt_end(row, manifest, problem, clock_wall_ns());
    json_decref(manifest);
    lane_release(lane);
    findings_weigh(g->state, g->known, clock_wall_ns());
    gate_save(g);
    gate_tell_end(&g->live, row);
}

static void
gate_pass_on_signals(struct gate *g)
{
    int count = gate_signal_count;

    if (count <= g->signals_passed_on)
        return;
    g->signals_passed_on = count;
    log_info(
        "gate",
        "interrupted: ending the runs in progress; continue with --resume");
    for (unsigned i = 0; i < g->lanes_used; i++)
        lane_signal(&g->lanes[i], SIGTERM);
}

/* Returns the next row that waits and fits into the budget, or NULL. */
static json_t *
gate_next_row(struct gate *g, unsigned lane_count)
{
    struct budget_time t = {.lanes = lane_count};
    json_t *row = gate_state_next(g->state);

    if (json_get_int(g->state, "budget_ns") == 0)
        return row;
    gate_count_time(g);
    t.left_ns = gate_spare_ns(g->state);
    for (const struct lane *l = g->lanes; l < g->lanes + g->lanes_used; l++) {
        int64_t ns = l->started_ns + json_get_int(l->row, "window_ns") +
                     budget_overhead_ns(g->state) - clock_now_ns(g->clock);

        t.booked_ns += l->row != NULL && ns > 0 ? ns : 0;
    }
    while (row != NULL && !budget_fit(g->state, row, &t))
        row = gate_state_next(g->state);
    return row;
}

/* Collects the runs that have ended, and returns how many still run. */
static unsigned
gate_poll_lanes(struct gate *g)
{
    unsigned running = 0;

    for (struct lane *l = g->lanes; l < g->lanes + g->lanes_used; l++) {
        CLEANUP_FREE char *problem = NULL;

        if (l->row != NULL && lane_ended(l, &problem))
            gate_end_lane(g, l, problem);
        else if (l->row != NULL)
            lane_look(l);
        running += l->row != NULL;
    }
    return running;
}

/* Each lane once; whether any is still at work. */
static bool
gate_step(struct gate *g)
{
    unsigned running, allowed = g->lane_count;
    json_t *row;

    gate_pass_on_signals(g);
    running = gate_poll_lanes(g);
    if (g->lane_count == LANES_AUTO) {
        lanes_auto_tick(&g->load, running);
        allowed = g->load.allowed;
    }
    for (unsigned i = 0; i < LANES_MAX && running < allowed; i++) {
        if (g->lanes[i].row != NULL)
            continue;
        if (g->signals_passed_on > 0 ||
            (row = gate_next_row(g, allowed)) == NULL)
            break;
        gate_start_lane(g, &g->lanes[i], row);
        g->lanes_used = i < g->lanes_used ? g->lanes_used : i + 1;
        running++;
    }
    return running > 0;
}

static unsigned
gate_lane_count(const struct gate *g)
{
    const struct provider_ops *provider =
        provider_find(json_get_text(g->state, "provider"));

    if (provider != NULL && provider->host_count != NULL)
        return 1;
    if (g->options->lanes != GATE_LANES_DEFAULT)
        return g->options->lanes;
    return json_object_get(g->state, "promises") != NULL && provider != NULL &&
                   (provider->traits & NODE_MACHINE) == 0
               ? LANES_AUTO
               : 1;
}

static void
gate_loop(struct gate *g)
{
    if (g->options->budget_ns > 0)
        json_object_set_new(g->state, "budget_ns",
                            json_integer(g->options->budget_ns));
    g->lane_count = gate_lane_count(g);
    lanes_auto_init(&g->load, g->dir, budget_overhead_ns(g->state));
    gate_count_time(g);
    gate_live_begin(&g->live, g->options->quiet);
    gate_tell_duration(&g->live, g->state, g->lane_count,
                       gate_spare_ns(g->state));
    while (gate_step(g)) {
        gate_live_draw(&g->live, g->state, g->lanes, g->lanes_used,
                       clock_now_ns(g->clock));
        clock_sleep_ns(g->clock, GATE_POLL_NS);
    }
    gate_live_end(&g->live);
    gate_count_time(g);
}

/* Claims are the reference replica's, and those of daemons in its place: no run
 * of another system proves one. */
static json_t *
gate_weigh_claims(const struct gate *g, struct error *err)
{
    json_t *row;
    size_t i;

    json_array_foreach (json_object_get(g->state, "rows"), i, row) {
        const char *system = json_get_string(row, "system");

        if (system == NULL || system_is_reference(system))
            return claims_weigh(g->state, g->options->tests, err);
    }
    return json_array();
}

static void
gate_print_verdict(const struct gate *g)
{
    struct winsize size = {0};
    struct buf out;

    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) < 0)
        size.ws_col = 0;
    buf_init(&out, GATE_VERDICT_BYTES_MAX);
    gate_verdict(&out, g->state, g->dir, size.ws_col, g->options->claims);
    fputs(buf_text(&out), stdout);
    fflush(stdout);
    buf_release(&out);
}

/* Where a collector looks for it: whole, or not at all. */
static void
gate_write_metrics(const struct gate *g)
{
    struct error err = {0};
    struct buf out;

    if (g->options->metrics == NULL)
        return;
    buf_init(&out, GATE_VERDICT_BYTES_MAX);
    gate_metrics(&out, g->state);
    if (file_write_atomic(g->options->metrics, buf_text(&out), out.len, 0644,
                          &err) < 0)
        log_warning("gate", "--metrics: %s, continuing", err.text);
    buf_release(&out);
}

/* Everything that is worked out from the rows, and the reports. */
static int
gate_finish(struct gate *g, enum run_status *ret, struct error *err)
{
    json_t *claims;
    char ended[21];

    findings_weigh(g->state, g->known, clock_wall_ns());
    promises_weigh(g->state);
    *ret = gate_state_status(g->state);
    clock_format_utc(clock_wall_ns(), ended);
    json_object_set_new(g->state, "state",
                        json_string(gate_state_next(g->state) == NULL &&
                                            !json_is_false(json_get_path(
                                                g->state, "hunt", "done"))
                                        ? "finished"
                                        : "interrupted"));
    json_object_set_new(g->state, "status", json_string(run_status_name(*ret)));
    json_object_set_new(g->state, "ended_at", json_string(ended));
    claims = gate_weigh_claims(g, err);
    if (claims == NULL)
        return -1;
    json_object_set_new(g->state, "claims", claims);
    if (gate_state_save(g->dir, g->state, err) < 0 ||
        gate_write_reports(g->dir, g->state, err) < 0)
        return -1;
    gate_write_metrics(g);
    if (g->options->as_json)
        print_json(stdout, g->state);
    else
        gate_print_verdict(g);
    return 0;
}

int
gate_run(const struct gate_options *options, enum run_status *ret,
         struct error *err)
{
    struct gate g = {.options = options,
                     .lock_fd = -1,
                     .program = self_program(),
                     .zero_ns = clock_now_ns(clock_monotonic()),
                     .clock = clock_monotonic()};
    int result;

    gate_catch_signals();
    result = gate_open(&g, err);
    if (result == 0) {
        gate_loop(&g);
        gate_hunt(&g);
        result = gate_finish(&g, ret, err);
    }
    json_decref(g.state);
    if (g.lock_fd >= 0)
        close(g.lock_fd);
    json_decref(g.known);
    free(g.dir);
    free(g.program);
    return result;
}
