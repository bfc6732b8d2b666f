/* SPDX-License-Identifier: Apache-2.0 */
/* A run's verdict: one screen for a terminal, and all lines for a pipe or with
 * --verbose. Scripts read those lines, so their form is released. */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/glance.h"
#include "artifacts/held.h"
#include "artifacts/page/page.h"
#include "artifacts/suspects.h"
#include "base/json-get.h"
#include "base/tally.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "base/text/utf8.h"
#include "harness/run/adhoc.h"
#include "harness/run/run-internal.h"
#include "harness/scenario/expectation.h"
#include "systems/program/requests.h"
#include "workloads/catalog.h"

#define RUN_EXCHANGE_TAIL_SHARE 4
#define RUN_EXCHANGE_LINES 4
#define RUN_CUT_LINES 4

static const json_t *
run_diagnosis(const struct trial *t)
{
    return json_object_get(t->verdict.manifest, "diagnosis");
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

/* A terminal gets the first and the last lines, which contradict each other.
 * A body may be one long word, so its cut does not wait for a space. Its end
 * stays, because results often follow an id. */
static void
run_put_exchange(const struct trial *t, size_t width, struct buf *out)
{
    CLEANUP(buf_release) struct buf lines = {.max = REPORT_TEXT_BYTES_MAX};
    size_t left = 0, shown = 0;
    const char *label = "sent";

    diagnosis_put_exchange(run_diagnosis(t), "", &lines);
    for (size_t i = 0; i < lines.len; i++)
        left += lines.data[i] == '\n';
    for (char *rest = lines.data; left > 0; left--) {
        CLEANUP_FREE char *line =
            xasprintf("%-*s%s", RUN_INDENT, label, strsep(&rest, "\n"));
        size_t len =
            width > RUN_INDENT && strlen(line) > width
                ? width - strlen("...") - width / RUN_EXCHANGE_TAIL_SHARE
                : strlen(line);
        const char *tail =
            line + strlen(line) -
            (line[len] == '\0' ? 0 : width / RUN_EXCHANGE_TAIL_SHARE);

        if (width > 0 && shown >= RUN_EXCHANGE_LINES / 2 &&
            left > RUN_EXCHANGE_LINES / 2)
            continue;
        shown++;
        len = utf8_cut(line, strlen(line), len);
        tail += utf8_span(tail, 0);
        buf_printf(out, "%.*s%s%s\n", (int)len, line,
                   line[len] == '\0' ? "" : "...", tail);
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

static void
run_put_story(const struct trial *t, struct buf *out)
{
    const json_t *diagnosis = run_diagnosis(t), *item;
    size_t i;

    run_put_text(out, "found", json_get_text(diagnosis, "headline"));
    json_array_foreach (json_object_get(diagnosis, "steps"), i, item) {
        CLEANUP_FREE char *text =
            xasprintf("%.3f s: %s", (double)json_get_int(item, "time_ns") / 1e9,
                      json_get_text(item, "text"));

        run_put_text(out, "", text);
    }
}

/* 'brief' leaves further anomalies to run_put_others(). */
static void
run_put_reasons(const struct trial *t, bool brief, struct buf *out)
{
    const json_t *manifest = t->verdict.manifest, *diagnosis = run_diagnosis(t);

    for (size_t i = 0; i < t->verdict.reason_count; i++) {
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
}

static void
run_put_others(const struct trial *t, struct buf *out)
{
    CLEANUP(buf_release) struct buf others = {.max = REPORT_TEXT_BYTES_MAX};
    const json_t *diagnosis = run_diagnosis(t), *item;
    size_t i;

    json_array_foreach (json_object_get(diagnosis, "others"), i, item) {
        const char *name = json_get_text(item, "anomaly");

        if (!json_get_is(diagnosis, "anomaly", name))
            buf_printf(&others, "%s%s", others.len > 0 ? ", " : "", name);
    }
    run_put_text(out, "also", buf_text(&others));
}

/* A terminal gets each line cut to its width. */
static void
run_put_timeline(const struct trial *t, size_t width, struct buf *out)
{
    CLEANUP(buf_release) struct buf lines = {.max = REPORT_TEXT_BYTES_MAX};

    if (run_diagnosis(t) != NULL)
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
    run_put_text(out, "hint", t->verdict.exchange ?: "");
}

/* Shrinking finds the faults that a violation needs; without any, the events
 * around it are the next thing to read. */
static void
run_put_next(const struct trial *t, const char *dir, struct buf *out)
{
    const json_t *diagnosis = run_diagnosis(t);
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

static void
run_put_load(const struct trial *t, struct buf *out)
{
    const json_t *manifest = t->verdict.manifest;
    json_auto_t *counts = json_object();
    const char *kind, *before = " under";
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(manifest, "faults"), i, item)
        if (json_get_is(item, "effect", "confirmed"))
            tally_add(counts, json_get_text(item, "fault"), 1);
    buf_printf(out, "%" PRId64 " successful operations%s",
               trial_result(t)->operations.ok,
               json_object_size(counts) == 0 ? " under no fault" : "");
    json_object_foreach (counts, kind, item) {
        buf_printf(out, "%s %s (%" PRId64 ")", before, kind,
                   json_get_int(counts, kind));
        before = ",";
    }
    buf_puts(out, "\n");
}

/* A screen names only the classes that interrupted service. */
static void
run_put_service(const struct trial *t, bool brief, struct buf *out)
{
    const struct result_service *s = trial_result(t)->service;
    CLEANUP(buf_release) struct buf text = {.max = out->max};

    if (s == NULL || trial_worst(t) != STATUS_PASSED)
        return;
    result_service_put_failures(&text, s);
    result_service_put_jobs(&text, "; ", s);
    run_put_text(out, "service", buf_text(&text));
    if (s->outages.count == 0)
        return;
    buf_puts(out, "outages longest ");
    result_outage_put(out, s->outages.items[0]);
    FOR_EACH (c, s->classes) {
        if (brief && c->times.count == 0)
            continue;
        buf_printf(out, "%s%s: ", brief ? "; " : "\noutages ", c->class);
        class_downtime_put(out, c);
    }
    buf_puts(out, "\n");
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
    for (size_t i = 0; i < t->verdict.remark_count; i++)
        if (t->verdict.doubts[i])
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

static void
run_put_evidence(const struct trial *t, struct buf *out)
{
    const json_t *manifest = t->verdict.manifest, *item;
    bool verbose = terminal_is_verbose();
    size_t i;

    json_array_foreach (json_object_get(manifest, "evidence"), i, item) {
        if (verbose || (!json_get_bool(item, "ok") && run_shows_evidence(t)))
            buf_printf(out,
                       "        %-20s %8" PRId64 "  (at least %" PRId64 ")%s\n",
                       json_get_text(item, "name"), json_get_int(item, "value"),
                       json_get_int(item, "minimum"),
                       json_get_bool(item, "ok") ? "" : "  TOO FEW");
    }
    json_array_foreach (json_object_get(manifest, "checkers"), i, item) {
        if (verbose && json_get_is(item, "verdict", "not_applicable"))
            buf_printf(out, "skipped %s is not applicable: %s\n",
                       json_get_text(item, "checker"),
                       json_get_text(item, "reason"));
    }
}

static void
run_put_status(const struct run *r, struct buf *out)
{
    buf_printf(out, "%-7s %s  (seed %" PRIu64 ")\n",
               run_status_name(trial_worst(r->trial)), r->scenario->id,
               r->spec.seed);
}

static void
run_put_untested(const struct run *r, struct buf *out)
{
    const struct trial *t = r->trial;

    if (trial_worst(t) == STATUS_PASSED) {
        held_put_untested(out,
                          json_object_get(t->verdict.manifest, "properties"),
                          terminal_is_verbose(), "not tested: ");
        run_put_other_workloads(r, out);
    }
}

/* Says what the options have made of the result. */
static void
run_put_options(const struct run *r, const json_t *suspects, struct buf *out)
{
    if (r->options->strict && json_array_size(suspects) > 0 &&
        trial_worst(r->trial) != STATUS_VIOLATION)
        run_put_text(out, "strict", "suspects make the exit status 1");
    if (r->expectation != NULL)
        run_compare_expectation(r, out);
}

static void
run_put_window(const struct run *r, struct buf *out)
{
    if (r->trial->spec.window_ns < r->scenario->window_ns)
        run_put_text(out, "note",
                     "a shortened window never counts as gate evidence");
}

static void
run_put_lines(const struct run *r, const json_t *suspects, struct buf *out)
{
    const struct trial *t = r->trial;
    const char *dir = bundle_dir(t->records.bundle);

    run_put_status(r, out);
    if (trial_worst(t) == STATUS_PASSED) {
        buf_puts(out, "held    ");
        held_put_claims(out, json_object_get(t->verdict.manifest, "properties"),
                        "\nheld    ");
        buf_puts(out, "; ");
        run_put_load(t, out);
    }
    run_put_service(t, false, out);
    run_put_untested(r, out);
    run_put_omitted(t, out);
    run_put_untested_faults(r->scenario, out);
    run_put_story(t, out);
    run_put_reasons(t, false, out);
    run_put_exchange(t, 0, out);
    run_put_types(trial_result(t)->core, out);
    run_put_timeline(t, 0, out);
    run_put_hints(t, out);
    suspects_text(out, suspects, RUN_INDENT);
    run_put_options(r, suspects, out);
    run_put_evidence(t, out);
    run_put_walk(t, out);
    run_put_window(r, out);
    buf_printf(out, "bundle  %s\n", dir);
    run_put_next(t, dir, out);
}

/* ---- one screen ---- */

/* Returns the path from the working directory, if it is below that. */
static const char *
run_shorten_path(const struct run *r, const char *path)
{
    CLEANUP_FREE char *cwd = getcwd(NULL, 0);
    size_t len = strlen(cwd ?: "");

    /* 'ordeal finish' may have another working directory. */
    if (r->finish_columns > 0 || cwd == NULL || strncmp(path, cwd, len) != 0 ||
        path[len] != '/' || path[len + 1] == '-')
        return path;
    return path + len + 1;
}

/* Ends a screen with the report and the next command. */
static void
run_put_footer(const struct run *r, struct buf *out)
{
    const struct trial *t = r->trial;
    const char *dir = run_shorten_path(r, bundle_dir(t->records.bundle));
    const char *own = json_get_string(r->scenario->system_params, "directory");
    const char *given = r->options->target.system;
    const char *system = given ?: (own ?: r->scenario->system);
    enum run_status status = trial_worst(t);

    if (run_diagnosis(t) != NULL) {
        run_put_next(t, dir, out);
        return;
    }
    buf_printf(out, "report  %s/" PAGE_FILE "\n", dir);
    if (status == STATUS_DIRTY) {
        buf_puts(out, "next    ordeal recover\n");
    } else if (status == STATUS_INFRA &&
               (own == NULL || !r->deployment.has_nodes)) {
        buf_printf(out, "next    ordeal doctor --provider %s\n",
                   r->deployment.spec.provider->name);
    } else if (status == STATUS_INFRA || status == STATUS_PASSED) {
        buf_printf(out, "next    ordeal %s ",
                   status == STATUS_PASSED ? "gate" : "system test");
        text_shell_word(out, string_is(system, "./.") ? "." : system);
        buf_puts(out, "\n");
    }
}

static void
run_put_screen(const struct run *r, const json_t *suspects, size_t width,
               struct buf *out)
{
    enum {
        HEAD,
        SERVICE,
        STORY,
        WHY,
        SENT,
        NODES,
        GAPS,
        NOTES,
        WALK,
        SUSPECTS,
        FOOT,
        PARTS
    };
    struct glance_part parts[PARTS] = {
        [STORY] = {.weight = 3},      [WHY] = {.weight = 4},
        [NODES] = {.optional = true}, [GAPS] = {.weight = 6},
        [NOTES] = {.weight = 3},      [WALK] = {.weight = 2},
        [SUSPECTS] = {.weight = 1},   [SERVICE] = {.weight = 3},
    };
    const struct trial *t = r->trial;
    const struct workload_result *result = trial_result(t);
    enum run_status status = trial_worst(t);

    for (size_t i = 0; i < PARTS; i++)
        parts[i].text.max = out->max;
    run_put_status(r, &parts[HEAD].text);
    if ((status == STATUS_PASSED || status == STATUS_VIOLATION) &&
        result->properties.count > 0)
        glance_put_anomalies(&parts[HEAD].text, result, width);
    if (status == STATUS_PASSED) {
        glance_put_others(&parts[HEAD].text, result, width, RUN_INDENT);
        buf_puts(&parts[HEAD].text, "load    ");
        run_put_load(t, &parts[HEAD].text);
        glance_put_exceptions(&parts[GAPS].text, result);
    }
    run_put_service(t, true, &parts[SERVICE].text);
    run_put_story(t, &parts[STORY].text);
    run_put_reasons(t, true, &parts[WHY].text);
    run_put_exchange(t, width, &parts[SENT].text);
    run_put_others(t, &parts[SENT].text);
    run_put_types(result->core, &parts[SENT].text);
    run_put_timeline(t, width, &parts[NODES].text);
    run_put_untested(r, &parts[GAPS].text);
    run_put_hints(t, &parts[NOTES].text);
    run_put_omitted(t, &parts[NOTES].text);
    run_put_untested_faults(r->scenario, &parts[NOTES].text);
    run_put_window(r, &parts[NOTES].text);
    run_put_walk(t, &parts[WALK].text);
    suspects_text(&parts[SUSPECTS].text, suspects, RUN_INDENT);
    run_put_options(r, suspects, &parts[FOOT].text);
    run_put_footer(r, &parts[FOOT].text);
    glance_fit(out, parts, PARTS, width, RUN_INDENT);
    for (size_t i = 0; i < PARTS; i++)
        buf_release(&parts[i].text);
}

void
run_print_verdict(const struct run *r, const json_t *suspects)
{
    enum run_status status = trial_worst(r->trial);
    bool strict = r->options->strict && json_array_size(suspects) > 0;
    size_t width = r->finish_columns ?: terminal_columns(STDOUT_FILENO);
    CLEANUP(buf_release) struct buf out = {.max = REPORT_TEXT_BYTES_MAX};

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
    if (width > 0 && !terminal_is_verbose()) {
        run_put_screen(r, suspects, width, &out);
        fputs(buf_text(&out), stdout);
    } else {
        run_put_lines(r, suspects, &out);
        terminal_print(stdout, buf_text(&out), RUN_INDENT);
    }
    fflush(stdout);
}
