/* SPDX-License-Identifier: Apache-2.0 */
/* Reads what a start from recorded disks needs from their bundle. */
#include "config.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "analyzer/workloads.h"
#include "base/faults/fault-stage.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/secrets/description.h"
#include "base/secrets/seal.h"
#include "deployment/keeper.h"
#include "devices/datafs/disk-log.h"
#include "harness/scenario/more-workloads.h"
#include "harness/suites/crash-states/crash-state.h"
#include "harness/trial/trial.h"
#include "nodes/runtime-dir.h"
#include "systems/knobs.h"

#define RECORDING_READS_MAX 2000

struct recording_boot {
    struct recording_boot *next;
    unsigned node;
    int64_t from_ns, to_ns;
};

static json_t *
recording_load(const struct recording *r, const char *name, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", r->bundle, name);
    json_error_t why;
    json_t *json = json_load_file(path, 0, &why);

    if (json == NULL)
        error_set(err, ERROR_CONFIG, "%s: %s", path, why.text);
    return json;
}

/* The system as it was installed, and under which name its data know it. */
static int
recording_find_system(struct recording *r, const char *disk_model,
                      struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", r->bundle);
    CLEANUP(manifest_release) struct manifest manifest = {0};
    int loaded = manifest_require(r->bundle, &manifest, err);
    json_auto_t *params = recording_load(r, "system.json", err);
    const char *system = manifest.system;
    const char *provider = manifest.provider;
    const char *id = manifest.run;
    const char *workload = manifest.workload;

    if (loaded < 0 || params == NULL)
        return -1;
    r->scenario =
        scenario_load_for(path, manifest_option(&manifest, "system"), err);
    if (r->scenario == NULL ||
        params_word("--disk-model",
                    disk_model ?: manifest_option(&manifest, "disk-model"),
                    DISK_MODEL_NAMES, &r->scenario->disk_model, err) < 0)
        return -1;
    r->provider = provider == NULL ? NULL : provider_find(provider);
    if (provider_needs_guest(r->provider))
        r->provider = provider_find("local");
    if (system == NULL || id == NULL || r->provider == NULL || workload == NULL)
        return error_set(err, ERROR_CONFIG, "%s: not the bundle of a run",
                         r->bundle);
    /* Of several workloads, only the leading one is read after a crash. */
    more_workloads_select(r->scenario, workload);
    secrets_unmask(params, r->scenario->system_params);
    r->system = system_new(system, params, err);
    if (r->system == NULL)
        return -1;
    json_decref(r->scenario->system_params);
    r->scenario->system_params = json_incref(params);
    snprintf(r->run_id, sizeof(r->run_id), "%s", id);
    for (char *p = r->run_id; *p != '\0'; p++)
        if (*p >= 'A' && *p <= 'Z')
            *p = (char)(*p - 'A' + 'a');
    return 0;
}

/* A read has no id; ticks have none either, but move time. A fenced read may
 * require a position from after the crash. */
static void
recording_note_read(struct recording *r, const struct event *e)
{
    struct operation *op = &r->reads[r->read_count];
    struct fields args = {0};

    if (e->kind != EVENT_INVOKE || !id128_is_zero(e->operation) ||
        fields_get(&e->fields, "required") != NULL ||
        strcmp(e->function, "tick") == 0 ||
        r->read_count == RECORDING_READS_MAX)
        return;
    *op = (struct operation){.function = arena_strdup(&r->arena, e->function)};
    for (size_t i = 0; i < e->fields.count; i++)
        if (strcmp(e->fields.items[i].key, "client") != 0 &&
            strcmp(e->fields.items[i].key, "mutation") != 0)
            fields_set(&r->arena, &args, e->fields.items[i].key,
                       e->fields.items[i].value);
    op->args = fields_copy(&r->arena, &args);
    for (size_t i = 0; i < r->read_count; i++)
        if (strcmp(r->reads[i].function, op->function) == 0 &&
            fields_equal(&r->reads[i].args, &op->args))
            return;
    r->read_count++;
}

/* After such a fault the system need not survive a crash. One that changes
 * knobs rewrites the commands, which a crash state would tear. After a move,
 * the disks have other addresses than new nodes. */
static bool
recording_is_damage(const struct event *e)
{
    const struct fault_ops *fault = fault_find(e->function);

    return fault_stage_of(&e->fields) == FAULT_STAGE_JOURNALLED &&
           (fault == NULL || fault->breaks_durability || fault->may_exit != 0 ||
            fields_get(&e->fields, KNOBS_KEY) != NULL ||
            (fault->nodes & NODE_MOVES) != 0 ||
            (fault->needs & FAULT_NEEDS_OTHER_PROGRAM) != 0);
}

/* The disks do not tell which nodes the operator has fenced, and its copies are
 * not crash-safe. Without its notes, any fault may have made it intervene. */
static bool
recording_is_intervention(const struct recording *r, const struct event *e,
                          bool has_notes)
{
    if (has_notes)
        return keeper_noted(e, KEEPER_FENCE) || keeper_noted(e, KEEPER_REPAIR);
    return r->system->keeper != NULL && e->kind == EVENT_FAULT &&
           fault_stage_of(&e->fields) == FAULT_STAGE_JOURNALLED;
}

static int
recording_read_history(struct recording *r, struct error *err)
{
    struct history_reader *reader = history_reader_open(r->bundle, err);
    struct event e;
    bool has_notes = false, calm = true;
    int more;

    if (reader == NULL)
        return -1;
    r->meta = json_deep_copy(history_reader_meta(reader));
    json_object_del(r->meta, ANALYZER_WORKLOADS);
    while ((more = history_next(reader, &e, err)) == 1) {
        if (e.kind == EVENT_NOTE && strcmp(e.function, "upgrade") == 0) {
            history_reader_free(reader);
            r->intact_ns = MIN(r->intact_ns, r->operated_ns);
            return error_set(err, ERROR_CONFIG,
                             "%s: the run changed releases, so its disks "
                             "cannot be restarted",
                             r->bundle);
        }
        recording_note_read(r, &e);
        calm &= e.kind != EVENT_FAULT || fields_get(&e.fields, "nodes") == NULL;
        has_notes |= keeper_noted(&e, KEEPER_WATCH);
        if (recording_is_intervention(r, &e, has_notes))
            r->operated_ns = MIN(r->operated_ns, e.time_ns);
        if (e.kind == EVENT_FAULT && recording_is_damage(&e))
            r->intact_ns = MIN(r->intact_ns, e.time_ns);
        if (e.process != HISTORY_PROCESS_NONE && e.process >= r->process)
            r->process = e.process + 1;
        if (e.kind == EVENT_OK && !id128_is_zero(e.operation)) {
            r->first_ns = r->last_ns == 0 ? e.time_ns : r->first_ns;
            r->last_ns = e.time_ns;
            r->calm_ns = calm ? e.time_ns : r->calm_ns;
        }
    }
    history_reader_free(reader);
    r->node_count =
        (unsigned)json_array_size(json_object_get(r->meta, "nodes"));
    r->scenario->node_count = r->node_count;
    r->scenario->client_count = (uint64_t)MIN(
        MAX(json_get_int(r->meta, "clients"), 1), CLIENT_COUNT_MAX);
    if (more == 0 && (r->node_count < 1 || r->node_count > NODE_COUNT_MAX))
        return error_set(err, ERROR_CONFIG, "%s: not the bundle of a run",
                         r->bundle);
    return more;
}

static int
recording_explain_missing(const struct recording *r, const char *log,
                          int errnum, struct error *err)
{
    CLEANUP(manifest_release)
    struct manifest manifest = manifest_load(r->bundle);

    if (strings_have(&manifest.withheld, log + strlen(r->bundle) + 1))
        return error_set(err, ERROR_CONFIG,
                         "%s was withheld, because the system wrote a secret "
                         "to its disk; record again "
                         "with a test value that is not declared as a secret",
                         log);
    return error_errno(err, ERROR_CONFIG, errnum, "%s: " RECORDING_MISSING,
                       log);
}

static int
recording_scan_log(struct recording *r, unsigned node, struct error *err)
{
    const char *log = seal_restore(
        arena_printf(&r->arena, "%s/nodes/n%u/disk.log", r->bundle, node + 1),
        arena_printf(&r->arena, "%s/recorded-n%u.log", r->dir, node + 1), err);
    struct disk_reader *reader = log == NULL ? NULL : disk_reader_open(log);
    struct recording_boot *boot = NULL;
    struct disk_event e;

    if (reader == NULL)
        return log == NULL ? -1 : recording_explain_missing(r, log, errno, err);
    r->logs[node] = log;
    while (disk_reader_next(reader, &e)) {
        if (e.kind == DISK_BOOT) {
            boot = arena_alloc(&r->arena, sizeof(*boot));
            *boot = (struct recording_boot){r->boots, node, e.time_ns, 0};
            r->boots = boot;
        } else if (boot != NULL && e.kind == DISK_SYNC && e.file == 0) {
            boot->to_ns = e.time_ns;
            boot = NULL;
        }
    }
    if (boot != NULL)
        r->intact_ns = MIN(r->intact_ns, boot->from_ns - 1);
    r->intact_ns = MIN(r->intact_ns, disk_reader_end_ns(reader) - 1);
    disk_reader_close(reader);
    return 0;
}

int64_t
recording_skip_boot(const struct recording *r, unsigned node, int64_t at_ns)
{
    for (const struct recording_boot *b = r->boots; b != NULL; b = b->next)
        if (b->node == node && b->from_ns <= at_ns && at_ns < b->to_ns)
            return b->to_ns;
    return at_ns;
}

const char *
recording_log(struct recording *r, unsigned node)
{
    return r->logs[node];
}

struct recording *
recording_open(const char *bundle, const char *disk_model, struct error *err)
{
    CLEANUP(recording_close_p) struct recording *r = xcalloc(1, sizeof(*r));
    /* The link "latest" moves when a failing state gets a bundle. */
    CLEANUP_FREE char *real = realpath(bundle, NULL);

    r->bundle = arena_strdup(&r->arena, real == NULL ? bundle : real);
    r->reads = arena_alloc(&r->arena, RECORDING_READS_MAX * sizeof(*r->reads));
    r->intact_ns = r->operated_ns = INT64_MAX;
    if (recording_find_system(r, disk_model, err) < 0 ||
        recording_read_history(r, err) < 0 ||
        runtime_dir_create("crash-states", r->dir, err) < 0)
        return NULL;
    for (unsigned i = 0; i < r->node_count; i++)
        if (recording_scan_log(r, i, err) < 0)
            return NULL;
    return TAKE(r);
}

void
recording_close(struct recording *r)
{
    if (r == NULL)
        return;
    if (r->alone != NULL)
        deployment_close(r->alone);
    if (r->dir[0] != '\0')
        runtime_dir_remove(r->dir, &(struct error){0});
    system_free(r->system);
    scenario_free(r->scenario);
    json_decref(r->meta);
    arena_release(&r->arena);
    free(r);
}
