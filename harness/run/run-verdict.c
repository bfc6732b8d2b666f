/* SPDX-License-Identifier: Apache-2.0 */
/* Prints a run's report, with what only its command line and its driver know.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "artifacts/bundle.h"
#include "artifacts/page/page.h"
#include "artifacts/untested.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "harness/run/adhoc.h"
#include "harness/run/run-internal.h"
#include "harness/scenario/expectation.h"
#include "systems/program/requests.h"
#include "workloads/catalog.h"

/* Says what a planted bug was expected to set off, and what it did. */
static void
run_compare_expectation(struct doc *d, const struct run *r)
{
    const json_t *must = json_object_get(r->expectation, "must");
    const json_t *checkers = r->trial->verdict.manifest.analysis.checkers;
    size_t i;
    json_t *item;

    json_array_foreach ((json_t *)must, i, item) {
        size_t count = json_is_array(item) ? json_array_size(item) : 1;
        struct buf *out =
            &doc_fact(d, "bug", "%s must trigger ", r->options->bug)->text;

        for (size_t k = 0; k < count; k++)
            buf_printf(out, "%s%s", k == 0 ? "" : " or ",
                       json_string_value(json_is_array(item)
                                             ? json_array_get(item, k)
                                             : item));
        buf_printf(out, ": %s",
                   expectation_item_fired(item, checkers) ? "it did"
                                                          : "IT DID NOT");
    }
}

/* Without --workload, the order of a system's workloads chooses one. */
static void
run_add_other_workloads(struct doc *list, const struct run *r)
{
    json_auto_t *others = workloads_of(trial_system(r->trial));
    const char *name, *before = "other workloads (";
    struct buf *out = &doc_item(list, UNTESTED_LABEL, NULL)->text;
    json_t *unused;

    json_object_del(others, r->scenario->workload);
    if (r->options->adhoc == NULL || r->options->adhoc->workload != NULL ||
        json_object_size(others) == 0)
        return;
    json_object_foreach (others, name, unused) {
        buf_printf(out, "%s%s", before, name);
        before = ", ";
    }
    buf_puts(out, "); use --workload, or 'ordeal gate'");
}

static void
run_add_untested(struct doc *list, const struct run *r)
{
    const struct trial_verdict *v = &r->trial->verdict;

    run_add_other_workloads(list, r);
    if (v->unvisited_points > 0)
        doc_item(
            list, UNTESTED_LABEL,
            "%zu of %zu crash points: no crash hit them; run 'ordeal hunt'",
            v->unvisited_points, v->unvisited_points + v->crash_points);
}

static void
run_add_notes(struct doc *d, const struct run *r)
{
    const struct trial *t = r->trial;
    const struct trial_verdict *v = &t->verdict;
    CLEANUP_FREE char *omitted = requests_list_omitted(
        trial_system(t)->params, t->spec.scenario->workload);

    doc_fact(d, "hint", "%s", v->exchange ?: "");
    for (size_t i = v->walk_from; i < v->walk_to; i++)
        doc_fact(d, "walk", "%s", v->remarks[i]);
    doc_fact(d, "note", "%s", omitted ?: "");
    for (size_t i = 0; i < v->remark_count; i++)
        if (v->doubts[i])
            doc_fact(d, "note", "%s", v->remarks[i]);
    if (t->spec.window_ns < r->scenario->window_ns)
        doc_fact(d, "note", "a shortened window never counts as gate evidence");
}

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

/* Returns whether a stall of the host has left a finding in doubt. */
static bool
run_is_in_doubt(const struct run *r)
{
    const struct trial_verdict *v = &r->trial->verdict;
    bool doubt = false;

    FOR_EACH (entry, trial_result(r->trial)->checkers)
        doubt |= entry->infra && entry->stalls.count > 0;
    for (size_t i = 0; i < v->reason_count; i++)
        doubt |= v->reasons[i].status == STATUS_INFRA &&
                 string_is(v->reasons[i].name, OUTAGE_LIMIT);
    return doubt;
}

/* Appends the command that repeats the run, under its stall if it can. */
static void
run_put_repeat(struct buf *out, const struct run *r, const char *bundle)
{
    CLEANUP_FREE char *inputs = bundle_inputs(bundle);
    bool paused = !string_is(inputs, bundle);
    CLEANUP_FREE char *file =
        xasprintf("%s/%s", inputs, paused ? "scenario.yaml" : "repro.sh");

    buf_puts(out, paused ? "ordeal run " : "");
    text_shell_word(out, run_shorten_path(r, file));
    if (!paused)
        return;
    buf_printf(out, " --seed %" PRIu64, r->spec.seed);
    if (r->spec.provider_option != NULL)
        buf_printf(out, " --provider %s", r->spec.provider_option);
    if (r->spec.disk_model_option != NULL)
        buf_printf(out, " --disk-model %s", r->spec.disk_model_option);
    if (r->spec.bug != NULL)
        buf_printf(out, " --bug %s", r->spec.bug);
}

/* After a violation, the report itself has the next command. */
static void
run_add_next(struct doc *d, const struct run *r, const char *bundle)
{
    const char *own = json_get_string(r->scenario->system_params, "directory");
    const char *given = r->options->target.system;
    const char *system = given ?: (own ?: r->scenario->system);
    enum run_status status = trial_worst(r->trial);
    struct doc *line =
        doc_only(doc_fact(d, "next", NULL),
                 status == STATUS_PASSED ? DOC_SCREEN : DOC_TEXT);
    struct buf *out = doc_buf(doc_weigh(line, 0, d->is_brief), DOC_COMMAND);

    if (status == STATUS_DIRTY) {
        buf_puts(out, "ordeal recover");
    } else if (status == STATUS_INFRA && run_is_in_doubt(r)) {
        run_put_repeat(out, r, bundle);
    } else if (status == STATUS_INFRA &&
               (own == NULL || !r->deployment.has_nodes ||
                r->trial->verdict.own_failure)) {
        buf_printf(out, "ordeal doctor --provider %s",
                   r->deployment.spec.provider->name);
    } else if (status == STATUS_INFRA || status == STATUS_PASSED) {
        buf_printf(out, "ordeal %s ",
                   status == STATUS_PASSED ? "gate" : "system test");
        text_shell_word(out, string_is(system, "./.") ? "." : system);
    }
}

static bool
run_has_strict_suspects(const struct run *r, const json_t *suspects)
{
    return r->options->strict && json_array_size(suspects) > 0;
}

static void
run_add_end(struct doc *d, const struct run *r, const struct run_source *source)
{
    bool found = source->manifest->analysis.diagnosis != NULL;

    if (run_has_strict_suspects(r, source->suspects) &&
        trial_worst(r->trial) != STATUS_VIOLATION)
        doc_fact(d, "strict", "suspects make the exit status 1");
    if (r->expectation != NULL)
        run_compare_expectation(d, r);
    doc_only(doc_fact(d, "bundle", "%s", source->dir), DOC_LOG);
    doc_only(doc_fact(d, "report", "%s/" PAGE_FILE, source->path),
             found ? DOC_TEXT : DOC_SCREEN);
}

/* Reasons may follow the manifest, and a run may have none. */
static const struct manifest *
run_final_manifest(const struct run *r)
{
    struct trial_verdict *v = &r->trial->verdict;

    if (!v->manifest.found)
        v->manifest = manifest_from_report(&(struct run_report){
            .scenario = r->scenario->id,
            .seed = r->spec.seed,
            .untested_faults = r->scenario->untested_faults});
    manifest_set_reasons(&v->manifest, v->reasons, v->reason_count);
    return &v->manifest;
}

static void
run_print_report(const struct run *r, const json_t *suspects)
{
    size_t width = r->finish_columns ?: terminal_columns(STDOUT_FILENO);
    const char *dir = bundle_dir(r->trial->records.bundle);
    bool screen = width > 0 && !terminal_is_verbose();
    const struct doc_layout layout = {
        screen ? DOC_SCREEN : DOC_LOG,
        screen ? width : terminal_columns(STDOUT_FILENO), RUN_INDENT};
    bool passed = trial_worst(r->trial) == STATUS_PASSED;
    bool brief = passed && !terminal_is_verbose() &&
                 !run_has_strict_suspects(r, suspects);
    json_auto_t *none = json_array();
    const struct run_source source = {.dir = dir,
                                      .manifest = run_final_manifest(r),
                                      .suspects = suspects ?: none,
                                      .path = screen ? run_shorten_path(r, dir)
                                                     : dir,
                                      .terminal = &layout,
                                      .verbose = terminal_is_verbose(),
                                      .brief = brief};
    CLEANUP(run_doc_release) struct run_doc d = run_doc_new(&source);
    CLEANUP(buf_release) struct buf out = {.max = REPORT_TEXT_BYTES_MAX};

    if (passed)
        run_add_untested(d.untested, r);
    run_add_notes(d.notes, r);
    run_add_end(d.end, r, &source);
    run_add_next(d.root, r, dir);
    doc_write_text(&out, d.root, layout);
    fputs(buf_text(&out), stdout);
    fflush(stdout);
}

void
run_print_verdict(const struct run *r, const json_t *suspects)
{
    enum run_status status = trial_worst(r->trial);
    bool strict = run_has_strict_suspects(r, suspects);

    if (!r->options->as_json) {
        run_print_report(r, suspects);
        return;
    }
    run_print_json(
        r, json_pack("{s:s, s:s, s:s, s:i, s:I}", "event", "finished",
                     "scenario", r->scenario->id, "status",
                     run_status_name(status), "exit_status",
                     run_status_exit(strict ? STATUS_VIOLATION : status),
                     "suspect_count", (json_int_t)json_array_size(suspects)));
}
