/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal crash-states': restarts a system on states of its recorded disks. */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/state-record.h"
#include "artifacts/status.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/output.h"
#include "base/print.h"
#include "base/signals.h"
#include "harness/cli/commands.h"
#include "harness/suites/crash-states/crash-start.h"
#include "harness/suites/crash-states/state-sweep.h"
#include "harness/suites/saved-state/live-kill.h"
#include "harness/suites/saved-state/saved-state.h"
#include "nodes/supervise.h"

#define CRASH_STATES_DEFAULT 20
#define CRASH_MOMENTS_MAX 10000
#define CRASH_REPORT_MAX (64u << 10)

struct crash_command {
    const struct command *self;
    struct crash_options o;
    const char *bundle, *disk_model, *output;
    int64_t budget_ns;
    bool as_json, sweeps, saves;

    struct recording *recording;
    struct state_sweep sweep;
    bool of_hunt; /* it speaks to a pool, as 'ordeal run -' does */
};

static void
crash_print(const json_t *state)
{
    const json_t *lost = json_object_get(state, "lost");
    const char *why = json_get_string(state, "why");

    printf("at %.9fs, state %-3lld %s; lost: %lld changes of names and sizes, "
           "%lld sectors",
           (double)json_get_int(state, "at_ns") / NS_PER_S,
           (long long)json_get_int(state, "state"),
           json_get_string(state, "result"),
           (long long)json_get_int(state, "lost_changes"),
           (long long)json_get_int(state, "lost_sectors"));
    if (json_object_get(state, "operation") != NULL)
        printf("; %s %s %s on %s",
               json_get_is(state, "operation", "fsync") ? "before" : "after",
               json_get_text(state, "operation"), json_get_text(state, "file"),
               json_get_text(state, "node"));
    if (json_object_get(state, "same_as") != NULL)
        printf("; same disks as state %lld",
               (long long)json_get_int(state, "same_as"));
    if (json_object_get(state, "crash") != NULL)
        printf("; %s", json_get_text(state, "crash"));
    putchar('\n');
    if (why == NULL)
        return;
    printf("          %s\n          disk model: %s\n", why,
           json_get_text(state, "disk_model"));
    for (size_t i = 0; i < json_array_size(lost); i++)
        printf("          %s\n", json_string_value(json_array_get(lost, i)));
}

static void
crash_tell(void *ctx, const json_t *state)
{
    const struct crash_command *c = ctx;

    if (c->as_json)
        print_json_line(stdout, state);
    else
        crash_print(state);
    fflush(stdout);
}

static void
crash_print_saved(const struct crash_command *c, const char *bundle)
{
    static const char *const keys[] = {"story", "archive", "script",
                                       "scenario"};
    json_auto_t *saved = state_record_summary(bundle);

    for (size_t i = 0; !c->as_json && i < ARRAY_LEN(keys); i++)
        if (json_get_string(saved, keys[i]) != NULL)
            printf("%-9s %s\n", keys[i], json_get_string(saved, keys[i]));
}

/* ---- the sweep ---- */

static void
crash_save_sweep(const struct crash_command *c)
{
    struct error err = {0};

    if (c->of_hunt && state_sweep_save(&c->sweep, c->bundle, &err) < 0)
        log_warning("crash-states", "%s, continuing", err.text);
}

static void
crash_tried(void *ctx, const struct crash_report *report,
            enum crash_scope scope, const char *bundle)
{
    struct crash_command *c = ctx;
    json_auto_t *line = crash_report_to_json(c->recording, report);
    CLEANUP_FREE char *text = crash_state_text(report->state);
    struct error err = {0};

    json_object_update_new(
        line, json_pack("{s:o, s:s, s:s, s:s*}", "node",
                        json_sprintf("n%u", report->state->node + 1), "crash",
                        text, "shape", report->state->shape, "bundle", bundle));
    if (scope == CRASH_ALONE && report->outcome->result == CRASH_RECOVERS)
        json_object_set_new(line, "result", json_string("starts"));
    if (!c->of_hunt || bundle != NULL)
        crash_tell(c, line);
    crash_save_sweep(c);
    if (bundle == NULL)
        return;
    if (!c->as_json)
        printf("report    %s/report.html\n", bundle);
    if (saved_state_keep(c->recording, report->state, bundle, &err) < 0)
        log_warning("crash-states", "the state is not saved: %s", err.text);
    crash_print_saved(c, bundle);
}

/* A hunt needs none of this, since its own trials kill all nodes. */
static int
crash_explain_control(struct crash_command *c, const char *output,
                      struct error *err)
{
    CLEANUP(buf_release) struct buf report = {.max = CRASH_REPORT_MAX};
    int found;

    log_warning("crash-states", "%s; trying a live kill of all nodes",
                err->text);
    *err = (struct error){0};
    found = live_kill_run(c->recording, output, &report, err);
    if (found < 0)
        return -1;
    fputs(buf_text(&report), c->as_json || !found ? stderr : stdout);
    if (!found)
        return error_set(err, ERROR_ENVIRONMENT,
                         "the live run found no violation, so the recording "
                         "may be incomplete; keep all data in {data}");
    c->sweep.tally.failed++;
    return 0;
}

static int
crash_search(struct crash_command *c, struct error *err)
{
    CLEANUP(recording_close_p)
    struct recording *r = recording_open(c->bundle, c->disk_model, err);
    struct state_sweep_options options = {
        .output = output_choose(c->output),
        .nodes = ~(node_set)0,
        .budget_ns = c->budget_ns,
        .count = c->o.count,
        .more_rounds = !c->of_hunt && (c->budget_ns > 0 || c->o.count > 0),
        .tried = crash_tried,
        .ctx = c};

    if (r == NULL)
        return -1;
    if (c->o.node != NULL) {
        if (!json_array_has(json_object_get(r->meta, "nodes"), c->o.node))
            return error_set(err, ERROR_CONFIG, "--node: the run has n1 to n%u",
                             r->node_count);
        options.nodes = (node_set)1 << (strtoul(c->o.node + 1, NULL, 10) - 1);
    }
    c->recording = r;
    if (!c->sweeps)
        return crash_states(r, &c->o, &c->sweep.tally, err);
    if (state_sweep_run(r, &c->sweep, &options, err) == 0)
        return 0;
    return c->sweep.control_failed && !c->of_hunt
               ? crash_explain_control(c, options.output, err)
               : -1;
}

/* A sweep is a sample, which a few undecided states do not spoil. */
static enum run_status
crash_status(const struct crash_command *c)
{
    const struct crash_tally *t = &c->sweep.tally;

    if (t->failed > 0)
        return STATUS_VIOLATION;
    if (t->undecided > (c->sweeps ? t->checked : 0))
        return STATUS_UNKNOWN;
    return c->sweeps && t->checked == 0 ? STATUS_INSUFFICIENT : STATUS_PASSED;
}

static void
crash_print_tally(const struct crash_command *c)
{
    const struct crash_tally *t = &c->sweep.tally;

    if (c->as_json || t->failed > 0)
        return;
    if (c->sweeps && t->tried == 0)
        puts("no state to try: no writes were acknowledged on intact disks");
    else if (!c->sweeps && t->undecided == 0)
        puts("the system recovers from all of them");
    else
        printf("no failure in %" PRId64 " states: %" PRId64
               " checked on the whole cluster, %" PRId64
               " only started, %" PRId64 " undecided\n",
               t->tried, t->checked, t->tried - t->checked - t->undecided,
               t->undecided);
}

/* An error does not outrank a violation. */
static int
crash_fail(const struct crash_command *c, const struct error *err)
{
    int status = command_failed(c->self, err);

    return c->sweep.tally.failed > 0 ? run_status_exit(STATUS_VIOLATION)
                                     : status;
}

/* The pool names the recording once its ledger has the trial. */
static int
crash_serve_hunt(struct crash_command *c)
{
    CLEANUP_FREE char *dir = NULL;
    json_auto_t *line = NULL;
    struct error err = {0};
    size_t size = 0;

    if (getline(&dir, &size, stdin) <= 0)
        return run_status_exit(STATUS_INSUFFICIENT);
    dir[strcspn(dir, "\n")] = '\0';
    c->bundle = dir;
    if (schema_load_file(&state_sweep_schema, dir, STATE_SWEEP_FILE,
                         &c->sweep) != SCHEMA_WHOLE)
        return usage_error(c->self, "%s: no recording of a hunt", dir);
    if (crash_search(c, &err) < 0) {
        string_set(&c->sweep.problem, signals_came() ? NULL : err.text);
        crash_save_sweep(c);
        return crash_fail(c, &err);
    }
    crash_save_sweep(c);
    line = json_pack("{s:s, s:s}", "event", "finished", "status",
                     run_status_name(crash_status(c)));
    crash_tell(c, line);
    return run_status_exit(crash_status(c));
}

static int
crash_save(struct crash_command *c)
{
    json_auto_t *saved = NULL;
    struct error err = {0};

    if (saved_state_keep_trial(c->bundle, &err) < 0)
        return command_failed(c->self, &err);
    saved = state_record_summary(c->bundle);
    if (saved == NULL)
        log_warning("crash-states",
                    "no recorded state of this run fails again");
    else if (c->as_json)
        crash_tell(c, saved);
    crash_print_saved(c, c->bundle);
    return saved == NULL ? run_status_exit(STATUS_INSUFFICIENT) : 0;
}

static int
crash_serve_user(struct crash_command *c)
{
    struct error err = {0};

    c->sweep.kills = c->sweep.power_cuts = true;
    if (crash_search(c, &err) < 0)
        return crash_fail(c, &err);
    crash_print_tally(c);
    return run_status_exit(crash_status(c));
}

static int
crash_child(void *arg)
{
    struct crash_command *c = arg;
    int status;

    signals_catch();
    status = c->saves     ? crash_save(c)
             : c->of_hunt ? crash_serve_hunt(c)
                          : crash_serve_user(c);
    state_sweep_release(&c->sweep);
    return status;
}

static int
crash_main(const struct command *self, int argc, char **argv)
{
    struct crash_command c = {.self = self,
                              .o = {.at_ns = -1,
                                    .first = 1,
                                    .count = UINT64_MAX,
                                    .tell = crash_tell,
                                    .ctx = &c}};
    uint64_t moments = 0;
    const struct option_spec specs[] = {
        {"sweep", 0, OPTION_FLAG, &c.sweeps, NULL,
         "search the whole run, the most novel states first"},
        {"time", 0, OPTION_DURATION, &c.budget_ns, "TIME",
         "sweep for so long (default: one round)"},
        {"output", 'o', OPTION_STRING, &c.output, "DIR",
         "where a sweep puts the bundle of a failure"},
        {"save", 0, OPTION_FLAG, &c.saves, NULL,
         "only save the state on which a run has failed"},
        {"at", 0, OPTION_DURATION, &c.o.at_ns, "TIME",
         "when the power fails, since the start of the run (default: when the "
         "last write was acknowledged)"},
        {"moments", 0, OPTION_UINT, &moments, "NUMBER",
         "instead of --at: this many moments, from each class of file "
         "operation in turn"},
        {"each-class", 0, OPTION_FLAG, &c.o.each_class, NULL,
         "instead of --at: one moment of each class of file operation"},
        {"disk-model", 0, OPTION_STRING, &c.disk_model, "ext4|posix",
         "what a flush makes durable (default: as in the run)"},
        {"node", 0, OPTION_STRING, &c.o.node, "NODE",
         "only this node loses power (default: all)"},
        {"states", 'n', OPTION_UINT, &c.o.count, "NUMBER",
         "how many to try for each moment (default: 20), or in a sweep"},
        {"first", 0, OPTION_UINT, &c.o.first, "NUMBER",
         "start with this one, to repeat it"},
        {"format", 0, OPTION_FORMAT, &c.as_json, "text|json", "how to print"},
    };
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (output_latest(NULL, argv, count) != 1)
        return usage_error(self, "which bundle?");
    if (moments > CRASH_MOMENTS_MAX)
        return usage_error(self, "--moments: at most %d", CRASH_MOMENTS_MAX);
    if ((moments > 0) + (c.o.at_ns >= 0) + c.o.each_class + c.sweeps + c.saves >
        1)
        return usage_error(self, "--at, --moments, --each-class, --sweep and "
                                 "--save exclude each other");
    if (c.sweeps ? c.o.first != 1 : c.budget_ns > 0 || c.output != NULL)
        return usage_error(
            self, "--time and --output go with --sweep, --first without");
    if (c.o.count == UINT64_MAX)
        c.o.count = c.sweeps ? 0 : CRASH_STATES_DEFAULT;
    c.of_hunt = c.sweeps && strcmp(argv[0], "-") == 0;
    c.o.moments = (unsigned)moments;
    c.bundle = argv[0];
    return supervise_main(crash_child, &c);
}

const struct command command_crash_states = {
    .name = "crash-states",
    .synopsis = "[BUNDLE] [options]",
    .summary = "restart a system on the disk states that a power cut may leave",
    .details =
        "For runs with --record-disks. Between two flushes a disk may have "
        "any part of what was\nwritten; state 1 has none of it, state 2 all, "
        "the others are drawn by their number.\nThe cluster is started on "
        "each, read, and checked against the acknowledged writes. The\nfirst "
        "state that does not recover ends the command with exit status 1.",
    .run = crash_main,
};
