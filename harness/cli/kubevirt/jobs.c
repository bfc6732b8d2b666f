/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/untested.h"
#include "base/activity.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/output.h"
#include "base/program/python.h"
#include "base/signals.h"
#include "base/text/quote.h"
#include "deployment/libraries.h"
#include "harness/cli/kubevirt/jobs.h"
#include "harness/run/guest.h"
#include "harness/run/parts.h"
#include "harness/run/target.h"
#include "harness/suites/gate/reports.h"
#include "harness/suites/ledger/known.h"
#include "harness/suites/rows/saved-rows.h"
#include "harness/suites/tracking/commit.h"
#include "kubevirt/container.h"
#include "kubevirt/kubeconfig.h"
#include "kubevirt/settings.h"
#include "vm-images/image.h"

#define JOBS_NIGHTLY_BUDGET_S (6 * 3600)
#define JOBS_RELEASE_BUDGET_S (24 * 3600)
#define JOBS_NAMESPACE_LEN_MAX 63
#define JOBS_INDENT "             " /* as wide as a status */

/* The text may come from the cluster, or name a user's file. */
static void
jobs_put_line(FILE *out, const char *text)
{
    CLEANUP(buf_release) struct buf plain = {.max = SIZE_MAX / 2};

    text_plain(&plain, text, strlen(text));
    fprintf(out, "%s\n", buf_text(&plain));
}

static json_t *
jobs_answer(json_t *question, struct error *err)
{
    const char *text = json_get_text(question, "text");

    if (signals_came()) {
        error_set(err, ERROR_ENVIRONMENT, "interrupted");
        return NULL;
    }
    if (json_get_is(question, "ask", "info"))
        log_info("kubevirt", "%s", text);
    else if (json_get_is(question, "ask", "warning"))
        jobs_put_line(stderr, text);
    return json_null();
}

/* Returns the checked settings with the options, and with a namespace. */
static json_t *
jobs_load_settings(const struct jobs_options *o, struct error *err)
{
    json_auto_t *given = json_object(), *all = NULL;
    CLEANUP(settings_release) struct settings s = {0};
    CLEANUP(kubeconfig_release) struct kubeconfig c = {0};
    const char *space;

    json_object_set_new(given, "context", json_string(o->context));
    json_object_set_new(given, "namespace", json_string(o->name_space));
    if (settings_read(&s, given, err) < 0 ||
        (all = settings_merge(given, err)) == NULL)
        return NULL;
    if (s.name_space == NULL &&
        kubeconfig_load(&c, s.kubeconfig, s.context, err) < 0) {
        error_wrap(err, "without --namespace");
        return NULL;
    }
    space = o->name_space ?: s.name_space ?: c.name_space;
    if (strlen(space) > JOBS_NAMESPACE_LEN_MAX ||
        space[strspn(space, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0') {
        error_set(err, ERROR_CONFIG, "'%s' is not the name of a namespace",
                  space);
        return NULL;
    }
    json_object_set_new(all, "namespace", json_string(space));
    return TAKE(all);
}

/* ---- jobs ---- */

/* Returns the answer of pack.py. */
static json_t *
jobs_pack(const struct jobs_options *o, const struct scenario *s,
          const struct system *system, const json_t *settings,
          struct error *err)
{
    ACTIVITY("packing Ordeal and the system");
    json_auto_t *uses = guest_describe_system(s, system, err);
    CLEANUP_FREE char *known = known_path(o->system);
    CLEANUP_FREE char *saved = saved_rows_directory(o->system);
    json_t *request;

    if (uses == NULL)
        return NULL;
    request = json_pack("{s:s, s:s?, s:[s, s], s:s?, s:n, s:s}", "output",
                        output_directory(NULL), "kubeconfig",
                        json_get_string(settings, "kubeconfig"), "beside",
                        known, saved, "description", s->system_path, "checker",
                        "scenario", "");
    json_object_update(request, uses);
    return guest_call("pack", request, err);
}

static int
jobs_build_image(const char *const packages[], char **ret_dir,
                 struct error *err)
{
    return image_build_with(packages, err) < 0
               ? -1
               : image_path_with(packages, ret_dir, err);
}

/* Sets the settings' image, unless they name a guest. */
static int
jobs_push_guest(const struct jobs_options *o, const struct system *system,
                json_t *settings, struct error *err)
{
    ACTIVITY("pushing the guest image");
    struct container_push p = {
        .reference = o->reference, .plain_http = o->plain_http, .forget = true};
    CLEANUP_FREE char *dir = NULL, *name = NULL;

    if (json_object_get(settings, "image") != NULL ||
        json_object_get(settings, "cloud_image") != NULL)
        return 0;
    if (jobs_build_image(system->packages, &dir, err) < 0 ||
        libraries_check(system->params, dir, err) < 0)
        return -1;
    p.dir = dir;
    if (container_push(&p, &name, err) < 0)
        return -1;
    return json_object_set_new(settings, "image", json_string(name));
}

/* Returns $ORDEAL_COMMIT for the image, which has no checkout; or NULL. */
static json_t *
jobs_describe_commit(const char *system)
{
    CLEANUP_FREE char *dir = commit_directory_of(system);
    struct gate_commit c = commit_of_checkout(dir);
    const char *dirty = c.dirty ? COMMIT_DIRTY : "";
    json_t *text =
        c.id == NULL ? NULL
                     : json_sprintf("%s%s\n%s", c.id, dirty, c.subject ?: "")
                           ?: json_sprintf("%s%s", c.id, dirty);

    free(c.id);
    free(c.subject);
    return text;
}

/* Returns the manifests. */
static json_t *
jobs_push_driver(const struct jobs_options *o, json_t *packed, json_t *settings,
                 struct error *err)
{
    ACTIVITY("pushing the driver's image");
    const json_t *names = json_object_get(packed, "packages");
    CLEANUP_FREE const char **packages =
        xcalloc(json_array_size(names) + 1, sizeof(*packages));
    const struct architecture *a = architecture_of_guests(err);
    json_int_t budget_s = o->budget_ns > 0 ? o->budget_ns / NS_PER_S
                          : o->release     ? JOBS_RELEASE_BUDGET_S
                                           : JOBS_NIGHTLY_BUDGET_S;
    CLEANUP_FREE char *root = NULL;
    json_auto_t *request = NULL;

    for (size_t i = 0; i < json_array_size(names); i++)
        packages[i] = json_string_value(json_array_get(names, i));
    if (a == NULL || jobs_build_image(packages, &root, err) < 0)
        return NULL;
    request = json_pack(
        "{s:s, s:b, s:s, s:s, s:O, s:O, s:s, s:o?, s:b, s:I, s:I}", "reference",
        o->reference, "plain_http", o->plain_http, "architecture", a->name,
        "root", root, "packed", packed, "settings", settings, "system",
        o->system, "commit", jobs_describe_commit(o->system), "release",
        o->release, "budget_s", budget_s, "lanes", (json_int_t)o->lanes);
    return python_call("kubevirt/jobs.py", request, jobs_answer, err);
}

int
jobs_print(const struct jobs_options *o, struct error *err)
{
    const struct target target = {.system = o->system};
    json_auto_t *probe = json_pack("{s:s, s:s}", "id", "x", "workload", "x");
    json_auto_t *settings = jobs_load_settings(o, err);
    json_auto_t *packed = NULL, *manifests = NULL;
    CLEANUP(scenario_free_p) struct scenario *s = NULL;
    CLEANUP(system_free_p) struct system *system = NULL;

    if (json_object_get(settings, "machines") != NULL)
        return error_set(err, ERROR_CONFIG,
                         "a job creates its own VMs: remove 'machines' from "
                         "the settings");
    if (settings == NULL || (s = scenario_from_json("", probe, err)) == NULL ||
        target_apply(&target, s, err) < 0 ||
        (system = parts_system(s, err)) == NULL ||
        (packed = jobs_pack(o, s, system, settings, err)) == NULL ||
        jobs_push_guest(o, system, settings, err) < 0 ||
        (manifests = jobs_push_driver(o, packed, settings, err)) == NULL)
        return -1;
    fputs(json_string_value(manifests), stdout);
    return 0;
}

/* ---- fetch ---- */

/* Prints the command that repeats the first failure whose bundle is here.
 * 'volume' is the job's name for the output directory. */
static void
jobs_put_repro(const struct gate_state *state, const char *volume,
               const char *output)
{
    CLEANUP(buf_release) struct buf line = {.max = GATE_REPORT_BYTES_MAX};

    FOR_EACH (row, state->rows) {
        const char *bundle = gate_row_attempt(row)->bundle ?: "";
        CLEANUP_FREE char *repro = NULL;

        if (!gate_outcome_is(row->outcome, STATUS_VIOLATION) ||
            strncmp(bundle, volume, strlen(volume)) != 0)
            continue;
        repro = xasprintf("%s%s/repro.sh", output, bundle + strlen(volume));
        if (!path_exists(repro))
            continue;
        buf_puts(&line, JOBS_INDENT "run it again: sh ");
        text_shell_word(&line, repro);
        jobs_put_line(stdout, buf_text(&line));
        return;
    }
}

static void
jobs_put_gate(const json_t *gate, const char *output)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *state =
        gate_state_load(json_get_text(gate, "directory"), &(struct error){0});
    CLEANUP(buf_release) struct buf line = {.max = GATE_REPORT_BYTES_MAX};

    buf_printf(&line, "%-12s %s", json_get_text(gate, "status"),
               json_get_text(gate, "path"));
    jobs_put_line(stdout, buf_text(&line));
    if (state == NULL)
        return;
    if (state->outcome.ended) {
        json_auto_t *saved = gate_state_to_json(state);
        CLEANUP_FREE char *cause = untested_find_cause(saved);

        buf_reset(&line);
        buf_puts(&line, JOBS_INDENT);
        gate_last_line(&line, state);
        if (cause != NULL)
            buf_printf(&line, "; %s", cause);
        jobs_put_line(stdout, buf_text(&line));
    }
    jobs_put_repro(state, json_get_text(gate, "volume"), output);
}

int
jobs_fetch(const struct jobs_options *o, struct error *err)
{
    ACTIVITY("fetching the results");
    json_auto_t *request = jobs_load_settings(o, err), *gates = NULL;
    const json_t *gate;
    size_t i;

    if (request == NULL)
        return -1;
    if (json_object_set_new(request, "output",
                            json_string(output_directory(o->output))) < 0)
        return error_set(err, ERROR_CONFIG, "--output is not UTF-8");
    signals_catch(); /* its pod is deleted first */
    gates = python_call("kubevirt/fetch.py", request, jobs_answer, err);
    if (gates == NULL)
        return -1;
    json_array_foreach (gates, i, gate)
        jobs_put_gate(gate, output_directory(o->output));
    if (json_array_size(gates) == 0)
        printf("no gate has run yet\n");
    return 0;
}
