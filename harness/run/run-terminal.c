/* SPDX-License-Identifier: Apache-2.0 */
/* What a run prints before its verdict: its plan and its progress. */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "analyzer/history-tool.h"
#include "artifacts/phases.h"
#include "artifacts/run/run-doc.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/print.h"
#include "base/text/terminal.h"
#include "harness/run/progress.h"
#include "harness/run/run-internal.h"
#include "harness/run/session/playback.h"
#include "harness/scenario/steps.h"

#define RUN_LONG_S 300

void
run_print_json(const struct run *r, json_t *line)
{
    json_object_set_new(line, "bundle",
                        json_string(bundle_dir(r->trial->records.bundle)));
    json_object_set_new(line, "seed", json_sprintf("%" PRIu64, r->spec.seed));
    json_object_set(line, "untested_faults", r->scenario->untested_faults);
    /* It has no foreign text, and a pool finds the bundle by it. */
    print_json_line(terminal_unfiltered(), line);
    fflush(terminal_unfiltered());
    fdatasync(STDOUT_FILENO); /* a gate finds the bundle by it after a reboot */
    json_decref(line);
}

/* Tells how long the run takes, and on what nodes. */
static void
run_print_summary(const struct run *r, FILE *out)
{
    const struct scenario *s = r->scenario;
    const struct provider_ops *provider = r->deployment.spec.provider;
    const char *bug = r->options->bug;
    long long seconds = r->spec.window_ns / NS_PER_S;
    bool minutes = seconds >= RUN_LONG_S && seconds % 60 == 0;
    uint64_t clients = s->client_count;

    fprintf(out, "%s: %lld %s of %s on %" PRIu64 " ", s->id,
            minutes ? seconds / 60 : seconds, minutes ? "min" : "s", s->system,
            s->node_count);
    fprintf(out,
            provider->host_count != NULL            ? "%s host%s"
            : (provider->traits & NODE_KERNEL) == 0 ? "%s node%s"
                                                    : "%s virtual machine%s",
            provider->name, s->node_count == 1 ? "" : "s");
    for (size_t i = 0; i < s->more_count; i++)
        clients += s->more[i].client_count;
    if (s->more_count > 0)
        fprintf(out, ", %zu workloads", s->more_count + 1);
    if (s->steps == NULL || steps_count(s->steps, STEP_LOAD) > 0)
        fprintf(out, ", %" PRIu64 " clients", clients);
    fprintf(out, ", seed %" PRIu64 "%s%s%s\n", r->spec.seed,
            bug == NULL ? "" : ", planted bug ", bug == NULL ? "" : bug,
            minutes && s->steps == NULL && r->options->window_ns == 0 &&
                    r->plan == NULL
                ? " (shorter: --time 60s)"
                : "");
}

/* A saved scenario finds its system by a search (system-path.h). */
static void
run_print_checkout(const struct run *r, FILE *out)
{
    CLEANUP_FREE char *path = realpath(r->scenario->system_path ?: "", NULL);
    const json_t *named = r->scenario->named_system;

    if (path != NULL && r->options->adhoc == NULL &&
        scenario_is_file(json_string_value(named)
                             ?: json_get_text(named, "name")))
        fprintf(out, "system  %s\n", path);
}

void
run_print_start(const struct run *r)
{
    const struct scenario *s = r->scenario;
    CLEANUP_FREE char *text = NULL;
    size_t len;
    FILE *out;

    if (r->plan == NULL && s->schedule != NULL &&
        plan_fault_count(&r->trial->plan) == 0 &&
        (r->trial->plan.unfit[0] != '\0' || s->evidence.faults > 0 ||
         s->evidence.crash_points > 0))
        log_warning("run",
                    "the window of %g s is too short for any fault, so this "
                    "run cannot pass; end it with Ctrl-C, and raise --time",
                    (double)r->spec.window_ns / 1e9);
    if (r->options->as_json)
        run_print_json(
            r, json_pack("{s:s, s:s}", "event", "started", "scenario", s->id));
    if (r->options->as_json || r->options->quiet ||
        (out = open_memstream(&text, &len)) == NULL)
        return;
    run_print_summary(r, out);
    run_print_checkout(r, out);
    plan_print(&r->trial->plan, out);
    playback_print(s, out);
    /* The trial has logged it, but thousands of lines ago. */
    if (r->trial->plan.overflow[0] != '\0')
        fprintf(out, "%s\n", r->trial->plan.overflow);
    fclose(out);
    terminal_print(stderr, text, RUN_INDENT);
}

/* Names the nodes whose last status says that they are primary. */
static void
run_name_primaries(const json_t *nodes, struct progress_view *view)
{
    const json_t *node;
    size_t i;

    json_array_foreach (nodes, i, node) {
        size_t len = strlen(view->primary);

        if (json_get_is(node, "role", "primary"))
            snprintf(view->primary + len, sizeof(view->primary) - len, "%s%s",
                     len == 0 ? "" : "+", json_get_text(node, "node"));
    }
}

static void
run_look(void *ctx, struct progress_view *ret)
{
    struct run *r = ctx;
    struct trial *t = r->trial;
    struct load_stats stats = {0};
    int64_t left;

    pthread_mutex_lock(&t->progress.lock);
    snprintf(ret->phase, sizeof(ret->phase), "%s",
             phase_label(t->progress.phase));
    ret->resting = r->shell_open;
    left = t->progress.phase_deadline_ns - clock_now_ns(clock_monotonic());
    trial_count_attempts(t, stats.attempts);
    if (t->nemesis != NULL)
        nemesis_current(t->nemesis, ret->fault);
    run_name_primaries(t->progress.nodes, ret);
    pthread_mutex_unlock(&t->progress.lock);
    if (strcmp(ret->phase, "load") == 0)
        ret->left_ns = left > 0 ? left : 0;
    ret->ok = stats.attempts[EVENT_OK];
    ret->fail = stats.attempts[EVENT_FAIL];
    ret->unknown = stats.attempts[EVENT_UNKNOWN];
}

struct progress *
run_start_progress(struct run *r)
{
    return r->options->quiet ? NULL
                             : progress_start(clock_monotonic(), run_look, r);
}

void
run_print_events(const struct run *r, uint64_t around)
{
    const struct history_filter filter = {.event_set = true, .event = around};
    struct error err = {0};

    if (!r->options->quiet &&
        history_cat(stderr, r->trial->records.history_path, false, &filter,
                    &err) < 0)
        log_warning("run", "%s, continuing", err.text);
}
