/* SPDX-License-Identifier: Apache-2.0 */
/* What a run prints: the plan, its progress, the verdict. */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "analyzer/history-tool.h"
#include "analyzer/properties.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/held.h"
#include "artifacts/page/page.h"
#include "artifacts/suspects.h"
#include "base/log.h"
#include "base/print.h"
#include "base/tally.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "harness/run/adhoc.h"
#include "harness/run/progress.h"
#include "harness/run/run-internal.h"
#include "harness/scenario/expectation.h"
#include "systems/program/requests.h"
#include "workloads/catalog.h"

#define RUN_LONG_S 300
/* The column after the labels of the verdict. */
#define RUN_EXCHANGE_LINES 4
#define RUN_INDENT 8
#define RUN_CUT_LINES 4

/* Prints one line of JSON on standard output, and takes it. */
static void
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
    fprintf(out, ", %" PRIu64 " clients, seed %" PRIu64 "%s%s%s\n", clients,
            r->spec.seed, bug == NULL ? "" : ", planted bug ",
            bug == NULL ? "" : bug,
            minutes && r->options->window_ns == 0 && r->plan == NULL
                ? " (shorter: --time 60s)"
                : "");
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
    plan_print(&r->trial->plan, out);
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
    memcpy(ret->phase, t->progress.phase, sizeof(ret->phase));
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

/* Says what a planted bug was expected to set off, and what it did. */
static void
run_compare_expectation(const struct run *r, struct buf *out)
{
    const json_t *must = json_object_get(r->expectation, "must");
    const json_t *checkers =
        json_object_get(r->trial->verdict.manifest, "checkers");
    size_t i;
    json_t *item;

    json_array_foreach ((json_t *)must, i, item) {
        size_t count = json_is_array(item) ? json_array_size(item) : 1;

        buf_printf(out, "bug     %s must trigger ", r->options->bug);
        for (size_t k = 0; k < count; k++)
            buf_printf(out, "%s%s", k == 0 ? "" : " or ",
                       json_string_value(json_is_array(item)
                                             ? json_array_get(item, k)
                                             : item));
        buf_printf(out, ": %s\n",
                   expectation_item_fired(item, checkers) ? "it did"
                                                          : "IT DID NOT");
    }
}

/* Appends a labelled text. A terminal gets only a few lines of it. */
static void
run_put_text(struct buf *out, const char *label, const char *text)
{
    size_t width = terminal_columns(STDOUT_FILENO);
    CLEANUP_FREE char *cut = terminal_cut(text, RUN_CUT_LINES * width);

    if (*text != '\0')
        buf_printf(out, "%-*s%s\n", RUN_INDENT, label, cut);
}

/* Returns whether the reason is the witness of one of the "others". */
static bool
run_is_other(const json_t *diagnosis, const struct report_reason *reason)
{
    const json_t *own = reason->cause == CAUSE_CHECKER
                            ? diagnosis_of(diagnosis, reason->name)
                            : NULL;

    return reason->status == STATUS_VIOLATION && own != NULL &&
           own != diagnosis;
}

static void
run_put_types(const struct result_core *core, struct buf *out)
{
    CLEANUP(buf_release) struct buf types = {.max = out->max};

    if (core == NULL || core->anomalies == NULL || core->anomalies->count < 2)
        return;
    FOR_EACH (anomaly, *core->anomalies)
        buf_printf(&types, "%s%s", types.len > 0 ? ", " : "", anomaly->type);
    run_put_text(out, "types", buf_text(&types));
}

/* A terminal gets the last lines, each cut to its width. */
static void
run_put_exchange(const json_t *diagnosis, struct buf *out)
{
    CLEANUP(buf_release) struct buf lines = {.max = REPORT_TEXT_BYTES_MAX};
    size_t width = terminal_columns(STDOUT_FILENO), left = 0;
    const char *label = "sent";

    diagnosis_put_exchange(diagnosis, "", &lines);
    for (size_t i = 0; i < lines.len; i++)
        left += lines.data[i] == '\n';
    for (char *rest = lines.data; left > 0; left--) {
        CLEANUP_FREE char *line =
            xasprintf("%-*s%s", RUN_INDENT, label, strsep(&rest, "\n"));
        CLEANUP_FREE char *cut = terminal_cut(line, width);

        if (width > 0 && left > RUN_EXCHANGE_LINES)
            continue;
        buf_printf(out, "%s\n", cut);
        label = "";
    }
}

/* A run lacks evidence anyway once a phase has failed. */
static bool
run_shows_evidence(const struct trial *t)
{
    return terminal_is_verbose() || !t->verdict.failed ||
           trial_worst(t) != STATUS_INFRA;
}

/* A terminal gets only the names of further anomalies, to keep the headline on
 * the screen. */
static void
run_put_reasons(const struct trial *t, struct buf *out)
{
    const json_t *manifest = t->verdict.manifest, *item;
    const json_t *diagnosis = json_object_get(manifest, "diagnosis");
    CLEANUP(buf_release) struct buf others = {.max = REPORT_TEXT_BYTES_MAX};
    bool brief = isatty(STDOUT_FILENO) == 1;
    size_t i;

    run_put_text(out, "found", json_get_text(diagnosis, "headline"));
    json_array_foreach (json_object_get(diagnosis, "steps"), i, item) {
        CLEANUP_FREE char *text =
            xasprintf("%.3f s: %s", (double)json_get_int(item, "time_ns") / 1e9,
                      json_get_text(item, "text"));

        run_put_text(out, "", text);
    }
    for (i = 0; i < t->verdict.reason_count; i++) {
        const struct report_reason *reason = &t->verdict.reasons[i];
        CLEANUP_FREE char *text =
            xasprintf("%s: %s", run_status_name(reason->status), reason->text);

        if ((brief && run_is_other(diagnosis, reason)) ||
            (reason->cause == CAUSE_EVIDENCE && !run_shows_evidence(t)))
            continue;
        run_put_text(out, "why", text);
        report_quote_reason(json_object_get(manifest, "checkers"), reason,
                            "        | ", out);
    }
    json_array_foreach (json_object_get(diagnosis, "others"), i, item) {
        const char *name = json_get_text(item, "anomaly");

        if (brief && !json_get_is(diagnosis, "anomaly", name))
            buf_printf(&others, "%s%s", others.len > 0 ? ", " : "", name);
    }
    run_put_exchange(diagnosis, out);
    run_put_text(out, "also", buf_text(&others));
    run_put_types(trial_result(t)->core, out);
}

/* A terminal gets each line cut to its width. */
static void
run_put_timeline(const struct trial *t, struct buf *out)
{
    CLEANUP(buf_release) struct buf lines = {.max = REPORT_TEXT_BYTES_MAX};
    size_t width = terminal_columns(STDOUT_FILENO);

    if (json_object_get(t->verdict.manifest, "diagnosis") != NULL)
        page_excerpt(bundle_dir(t->records.bundle), t->verdict.manifest,
                     &lines);
    for (char *rest = lines.data; rest != NULL && *rest != '\0';) {
        const char *line = strsep(&rest, "\n");
        CLEANUP_FREE char *cut =
            terminal_cut(line, width > RUN_INDENT ? width - RUN_INDENT : 0);

        buf_printf(out, "%-*s%s\n", RUN_INDENT,
                   line == lines.data ? "nodes" : "", cut);
    }
}

/* Names each key of system.yaml that can declare a finding intended, once. */
static void
run_put_hints(const struct trial *t, struct buf *out)
{
    json_auto_t *said = json_object();
    json_t *finding;
    size_t i;

    json_array_foreach (json_object_get(t->verdict.manifest, "findings"), i,
                        finding) {
        const char *hint =
            suspects_setting_hint(json_get_string(finding, "setting"));

        if (hint == NULL || json_object_get(said, hint) != NULL ||
            json_object_get(trial_system(t)->params, "client") == NULL)
            continue;
        json_object_set_new(said, hint, json_true());
        run_put_text(out, "hint", hint);
    }
}

/* Shrinking finds the faults that a violation needs; without any, the events
 * around it are the next thing to read. */
static void
run_put_next(const struct trial *t, struct buf *out)
{
    const json_t *diagnosis = json_object_get(t->verdict.manifest, "diagnosis");
    const char *dir = bundle_dir(t->records.bundle);
    bool exact = provider_needs_guest(t->deployment->spec.provider);
    bool shrink =
        !t->spec.manual && json_is_object(json_object_get(diagnosis, "fault"));

    if (diagnosis == NULL)
        return;
    buf_printf(out, "report  %s/" PAGE_FILE "\nnext    ordeal %s ", dir,
               exact    ? "replay"
               : shrink ? "shrink"
                        : "history cat");
    text_shell(out, dir);
    if (exact)
        buf_puts(out, " --until violation-100ms --shell");
    else if (!shrink && json_is_integer(json_object_get(diagnosis, "event")))
        buf_printf(out, " --event %" PRId64, json_get_int(diagnosis, "event"));
    buf_puts(out, "\n");
}

/* Says what a pass stands for. */
static void
run_put_checked(const struct trial *t, const json_t *manifest, struct buf *out)
{
    const json_t *properties = json_object_get(manifest, "properties");
    json_auto_t *counts = json_object();
    const char *kind, *before = " under";
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(manifest, "faults"), i, item)
        if (json_get_is(item, "effect", "confirmed"))
            tally_add(counts, json_get_text(item, "fault"), 1);
    buf_puts(out, "held    ");
    held_put_claims(out, properties, "\nheld    ");
    buf_printf(out, "; %" PRId64 " successful operations%s",
               trial_result(t)->operations.ok,
               json_object_size(counts) == 0 ? " under no fault" : "");
    json_object_foreach (counts, kind, item) {
        buf_printf(out, "%s %s (%" PRId64 ")", before, kind,
                   json_get_int(counts, kind));
        before = ",";
    }
    buf_puts(out, "\n");
    held_put_untested(out, properties, terminal_is_verbose(), "not tested: ");
}

/* Without --workload, the order of a system's workloads chooses one. */
static void
run_put_other_workloads(const struct run *r, struct buf *out)
{
    json_auto_t *others = workloads_of(trial_system(r->trial));
    const char *name, *before = "not tested: other workloads (";
    json_t *unused;

    json_object_del(others, r->scenario->workload);
    if (r->options->adhoc == NULL || r->options->adhoc->workload != NULL ||
        json_object_size(others) == 0)
        return;
    json_object_foreach (others, name, unused) {
        buf_printf(out, "%s%s", before, name);
        before = ", ";
    }
    buf_puts(out, "); use --workload, or 'ordeal gate'\n");
}

static void
run_put_omitted(const struct trial *t, struct buf *out)
{
    CLEANUP_FREE char *names = requests_list_omitted(
        trial_system(t)->params, t->spec.scenario->workload);

    run_put_text(out, "note", names ?: "");
    for (size_t i = t->verdict.doubts_first; i < t->verdict.doubts_end; i++)
        run_put_text(out, "note", t->verdict.remarks[i]);
}

static void
run_put_untested_faults(const struct scenario *s, struct buf *out)
{
    json_t *item;
    size_t i;

    json_array_foreach (s->untested_faults, i, item)
        buf_printf(out, "note    %s was not tested (%s): %s\n",
                   json_get_text(item, "fault"), json_get_text(item, "remedy"),
                   json_get_text(item, "reason"));
}

static void
run_put_walk(const struct trial *t, struct buf *out)
{
    const struct trial_verdict *v = &t->verdict;

    for (size_t i = v->walk_from; i < v->walk_to; i++)
        buf_printf(out, "walk    %s\n", v->remarks[i]);
    if (v->unvisited_points > 0 && trial_worst(t) == STATUS_PASSED)
        buf_printf(out,
                   "not tested: %zu of %zu crash points: no crash hit them; "
                   "run 'ordeal hunt'\n",
                   v->unvisited_points, v->unvisited_points + v->crash_points);
}

void
run_print_verdict(const struct run *r, const json_t *suspects)
{
    const struct trial *t = r->trial;
    const json_t *manifest = t->verdict.manifest, *item;
    enum run_status status = trial_worst(t);
    bool verbose = terminal_is_verbose();
    bool strict = r->options->strict && json_array_size(suspects) > 0;
    CLEANUP(buf_release) struct buf out = {.max = REPORT_TEXT_BYTES_MAX};
    size_t i;

    if (r->options->as_json) {
        run_print_json(
            r,
            json_pack("{s:s, s:s, s:s, s:i, s:I}", "event", "finished",
                      "scenario", r->scenario->id, "status",
                      run_status_name(status), "exit_status",
                      run_status_exit(strict ? STATUS_VIOLATION : status),
                      "suspect_count", (json_int_t)json_array_size(suspects)));
        return;
    }
    buf_printf(&out, "%-7s %s  (seed %" PRIu64 ")\n", run_status_name(status),
               r->scenario->id, r->spec.seed);
    if (status == STATUS_PASSED) {
        run_put_checked(t, manifest, &out);
        run_put_other_workloads(r, &out);
    }
    run_put_omitted(t, &out);
    run_put_untested_faults(r->scenario, &out);
    run_put_reasons(t, &out);
    run_put_timeline(t, &out);
    run_put_hints(t, &out);
    run_put_text(&out, "hint", t->verdict.exchange ?: "");
    suspects_text(&out, suspects, RUN_INDENT);
    if (strict && status != STATUS_VIOLATION)
        run_put_text(&out, "strict", "suspects make the exit status 1");
    if (r->expectation != NULL)
        run_compare_expectation(r, &out);
    json_array_foreach (json_object_get(manifest, "evidence"), i, item) {
        if (verbose || (!json_get_bool(item, "ok") && run_shows_evidence(t)))
            buf_printf(&out,
                       "        %-20s %8" PRId64 "  (at least %" PRId64 ")%s\n",
                       json_get_text(item, "name"), json_get_int(item, "value"),
                       json_get_int(item, "minimum"),
                       json_get_bool(item, "ok") ? "" : "  TOO FEW");
    }
    json_array_foreach (json_object_get(manifest, "checkers"), i, item) {
        if (verbose && json_get_is(item, "verdict", "not_applicable"))
            buf_printf(&out, "skipped %s is not applicable: %s\n",
                       json_get_text(item, "checker"),
                       json_get_text(item, "reason"));
    }
    run_put_walk(t, &out);
    if (t->spec.window_ns < r->scenario->window_ns)
        buf_printf(
            &out, "note    a shortened window never counts as gate evidence\n");
    buf_printf(&out, "bundle  %s\n", bundle_dir(t->records.bundle));
    run_put_next(t, &out);
    terminal_print(stdout, buf_text(&out), RUN_INDENT);
    fflush(stdout);
}
