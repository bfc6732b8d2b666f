/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A trial on the provider "deterministic", seen from the host.
 *
 * Happy path: the trial is planned here, so that mistakes are refused at once.
 * Another driver runs it inside the guest. Its bundle fills ours, and its
 * manifest becomes the verdict of our trial.
 *
 * Failure modes: a guest that leaves no bundle is an error, and leaves none.
 */
#include "config.h"

#include <inttypes.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/params.h"
#include "base/signals.h"
#include "base/yaml.h"
#include "harness/run/guest.h"
#include "harness/run/run-internal.h"
#include "harness/scenario/system-secrets.h"
#include "harness/trial/trial-internal.h"
#include "systems/oci/oci.h"
#include "systems/program/environment.h"

/* Unpacks each image on the host, where that is fast. */
static int
run_guest_images(const json_t *references, const char *directory,
                 json_t *images, struct error *err)
{
    for (size_t i = 0; i < json_array_size(references); i++) {
        const struct oci_request request = {
            .reference = json_string_value(json_array_get(references, i)),
            .directory = directory,
            .given_up = signals_came};
        CLEANUP(oci_release) struct oci_image image = {0};

        if (request.reference == NULL)
            continue;
        if (oci_open(&request, &image, err) < 0)
            return -1;
        json_array_append_new(
            images, json_pack("{s:s, s:s%, s:O}", "reference",
                              request.reference, "path", request.reference,
                              oci_path_length(request.reference, directory),
                              "facts", image.facts));
    }
    return 0;
}

/* Sorts a value into the lists from which needs.py equips the guest. */
static void
run_guest_add_need(const struct key_value *v, void *needs)
{
    const struct key *k = v->key;
    const char *list = NULL;

    if ((k->type & KEY_IMAGE) != 0 && v->place != AT_TEST_COMMAND)
        list = "images";
    else if (k->build == KEY_BUILD_COPIED)
        list = "copied";
    else if (k->build == KEY_BUILD_USED && !json_is_object(v->value))
        list = "used";
    else if (k->build == KEY_BUILD_CREDENTIAL && v->place != AT_SECRET)
        list = "credentials"; /* a secret reaches the guest as a variable */
    else if (k->build == KEY_BUILD_PROGRAM ||
             (k->build == KEY_BUILD_TEST &&
              json_object_get(v->map, "image") == NULL))
        list = "host_commands";
    else if ((k->type & KEY_COMMAND) != 0 && k->build == KEY_BUILD_VALUE &&
             (k->flags & KEY_OF_IMAGE) == 0)
        list = "node_commands";
    if (list != NULL)
        json_array_append(json_object_get(needs, list), v->value);
}

/* Any parameter of a built-in system may name a program or a file. */
static json_t *
run_guest_needs(json_t *params)
{
    json_t *needs =
        json_pack("{s:[], s:[], s:[], s:[], s:[], s:[]}", "images", "copied",
                  "used", "credentials", "host_commands", "node_commands");
    const char *name;
    json_t *value;

    keys_visit(params, AT_TOP, run_guest_add_need, needs);
    json_object_foreach (params, name, value) {
        if (key_find(AT_TOP, name) == NULL)
            json_array_append(json_object_get(needs, "node_commands"), value);
    }
    return needs;
}

json_t *
guest_describe_system(const struct scenario *s, const struct system *system,
                      struct error *err)
{
    json_auto_t *needs = run_guest_needs(s->system_params);
    json_auto_t *images = json_array(), *packages = json_array();
    json_auto_t *stored =
        yaml_load_text("", s->text, strlen(s->text), &(struct error){0});
    CLEANUP_FREE char *source =
        scenario_secrets_file(stored, s->path[0] == '\0' ? NULL : s->path);

    if (run_guest_images(json_object_get(needs, "images"),
                         json_get_string(s->system_params, "directory"), images,
                         err) < 0)
        return NULL;
    json_array_append(json_object_get(needs, "credentials"),
                      json_object_get(s->named_system, SYSTEM_SECRETS_KEY));
    json_array_append_new(json_object_get(needs, "credentials"),
                          json_string(source));
    for (const char *const *p = system->packages; p != NULL && *p; p++)
        json_array_append_new(packages, json_string(*p));
    return json_pack("{s:O, s:O, s:O, s:O}", "params", s->system_params,
                     "packages", packages, "needs", needs, "images", images);
}

static json_t *
run_guest_request(const struct run *r, json_t *system)
{
    const struct scenario *s = r->scenario;
    json_auto_t *trial = trial_describe(r->trial);
    json_auto_t *params = json_copy(s->provider_params);
    CLEANUP_FREE char *text = trial_scenario_text(&r->spec);
    json_auto_t *plan = plan_secrets_hide(json_deep_copy(r->plan));
    struct error checked_before = {0};
    struct node_size size = {0};
    json_t *request;

    provider_enlarge_nodes(params, &r->system->size);
    provider_node_size(params, &size, &checked_before);
    request =
        json_pack("{s:s, s:s, s:b, s:b, s:b, s:o, s:O, s:s, s:O?, s:s?, s:s?, "
                  "s:{s:I, s:i, s:i, s:i, s:b}}",
                  "bundle", bundle_dir(r->trial->records.bundle), "output",
                  r->options->output, "quiet", r->spec.quiet, "record_disks",
                  r->spec.record_disks, "stop", r->spec.stop, "seed",
                  json_sprintf("%" PRIu64, r->spec.seed), "options",
                  json_object_get(trial, "options"), "scenario", text, "plan",
                  plan, "checker", s->checker, "description", s->system_path,
                  "nodes", "count", (json_int_t)s->node_count, "memory_mib",
                  size.memory_mib, "data_disk_mib", size.data_disk_mib, "vcpus",
                  size.vcpus, "rate_is_limited", s->rate > 0);
    json_object_update(request, system);
    return request;
}

static void
run_guest_adopt(struct trial *t)
{
    struct trial_verdict *v = &t->verdict;
    const char *dir = bundle_dir(t->records.bundle);
    json_auto_t *saved = json_load_file(
        arena_printf(&v->arena, "%s/analysis.json", dir), 0, NULL);

    v->manifest = manifest_load(dir);
    v->analysis = analysis_new(result_load(saved));
    FOR_EACH (reason, v->manifest.reasons) {
        struct report_reason own = manifest_reason(reason);

        own.text = arena_strdup(&v->arena, own.text);
        own.name = own.name == NULL ? NULL : arena_strdup(&v->arena, own.name);
        if (v->reason_count < TRIAL_REASONS_MAX)
            v->reasons[v->reason_count++] = own;
    }
}

int
run_open_guest(struct run *r, struct error *err)
{
    const struct run_options *o = r->options;

    if (o->keep || o->keep_memory)
        return error_set(err, ERROR_CONFIG,
                         "a deterministic run keeps no cluster; 'ordeal replay "
                         "--until' looks inside it afterwards");
    environment_hide(r->scenario->system_params);
    r->trial->records.bundle =
        bundle_new(o->output, r->scenario->id, clock_wall_ns(), err);
    return r->trial->records.bundle == NULL ? -1 : 0;
}

int
run_in_guest(struct run *r, struct error *err)
{
    json_auto_t *system = guest_describe_system(r->scenario, r->system, err);
    json_auto_t *answer =
        system == NULL ? NULL
                       : guest_call("run", run_guest_request(r, system), err);

    if (answer == NULL) {
        bundle_discard(r->trial->records.bundle);
        return -1;
    }
    run_guest_adopt(r->trial);
    return bundle_publish(r->trial->records.bundle, err);
}
