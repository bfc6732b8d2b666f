/* SPDX-License-Identifier: Apache-2.0 */
/* The directory of a hunt: how it begins, is saved, and is resumed. */
#include "config.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/process.h"
#include "base/yaml.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/ledger/builds.h"
#include "harness/suites/ledger/suspects.h"
#include "systems/knobs.h"

#define HUNT_FORMAT 1
#define HUNT_CATALOGUE "catalogue.json"

const char *
hunt_option(const struct hunt *h, const char *name)
{
    return json_get_string(json_object_get(h->state, "options"), name);
}

/* ---- saving ---- */

void
hunt_write(struct hunt *h, const char *name, const char *text)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", h->pool.dir, name);
    struct error err = {0};

    if (file_write_atomic(path, text, strlen(text), 0644, &err) < 0)
        pool_fail(&h->pool, &err);
}

static void
hunt_write_json(struct hunt *h, const char *name, const json_t *json,
                size_t flags)
{
    CLEANUP_FREE char *text = json_dumps(json, flags);

    hunt_write(h, name, text);
}

static void
hunt_write_report(struct hunt *h, const char *name,
                  void (*render)(const json_t *, struct buf *))
{
    CLEANUP(buf_release) struct buf text = {.max = HUNT_REPORT_BYTES_MAX};

    render(h->state, &text);
    hunt_write(h, name, buf_text(&text));
}

void
hunt_save(struct hunt *h, bool all)
{
    json_object_set_new(h->state, "running", pool_processes(&h->pool));
    json_object_set_new(h->state, "spent_ms",
                        json_integer(pool_spent_ns(&h->pool) / NS_PER_MS));
    if (all) {
        json_auto_t *kept = hunt_report_suspect_bundles(h->state);
        json_t *finding;
        size_t i;

        /* A merge keeps those of the part: it has no exact counts. */
        json_array_foreach (json_object_get(h->state, "findings"), i, finding)
            if (json_object_get(h->state, "parts") == NULL)
                hunt_find_differences(finding, h->catalogue);
        json_object_set_new(h->state, "suspects",
                            suspects_list(&h->pool.ledger,
                                          &(struct verdict_plan){0}, &h->known,
                                          kept));
    }
    hunt_walk_summarize(h);
    catalogue_summarize(h->catalogue, json_object_get(h->state, "events"));
    hunt_write_json(h, HUNT_FILE, h->state, JSON_INDENT(1));
    if (!all)
        return;
    h->reported_ns = pool_spent_ns(&h->pool);
    hunt_write_json(h, HUNT_CATALOGUE, h->catalogue, JSON_COMPACT);
    hunt_write_report(h, "report.html", hunt_report_html);
    hunt_write_report(h, "junit.xml", hunt_report_junit);
}

/* ---- opening ---- */

static json_t *
hunt_load(const char *dir, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);

    return json_load_file(path, 0, NULL);
}

/* A path in a scenario must work from any directory. */
static json_t *
hunt_absolute(const char *name, bool is_path)
{
    CLEANUP_FREE char *path =
        name != NULL && is_path ? realpath(name, NULL) : NULL;

    return json_string(path != NULL ? path : name);
}

static json_t *
hunt_new_state(const struct hunt_options *o)
{
    static const char *const strategies[] = {HUNT_STRATEGIES};
    const struct target *t = &o->target;
    char started[21];

    clock_format_utc(clock_wall_ns(), started);
    return json_pack(
        "{s:i, s:s, s:s, s:o, s:{s:o, s:s*, s:s*, s:I, s:s*, s:s*, s:s*, s:o*, "
        "s:s, "
        "s:I, s:{s:s*, s:s*}}, s:i, s:i, s:{}, s:{}, s:{}, s:{}, s:{}, s:[], "
        "s:[]}",
        "ordeal-hunt", HUNT_FORMAT, "version", PACKAGE_VERSION, "started_at",
        started, "seed", json_sprintf("%" PRIu64, o->seed), "options", "system",
        hunt_absolute(t->system, scenario_is_file(t->system)), "provider",
        t->provider, "uri", t->uri, "nodes", (json_int_t)t->node_count,
        "workload", o->workload, "nemesis", o->nemesis, "bug", o->bug, "known",
        hunt_absolute(o->known, true), "strategy", strategies[o->strategy],
        "findings_max", (json_int_t)o->findings_max, "extra", "disk_model",
        o->disk_model, "liveness", o->liveness, "trial_count", 0, "operations",
        0, "trials", "workloads", "faults", "events", "sometimes", "findings",
        "problems");
}

static int
hunt_open_subject(struct hunt *h, struct error *err)
{
    const json_t *options = json_object_get(h->state, "options");
    const struct target target = {.system = json_get_text(options, "system"),
                                  .provider = hunt_option(h, "provider"),
                                  .uri = hunt_option(h, "uri"),
                                  .node_count =
                                      (uint64_t)json_get_int(options, "nodes")};
    const json_t *part = json_object_get(h->state, "part");
    struct rng rng;

    if (subject_open(&h->subject, &target, err) < 0 ||
        swarm_open(&h->swarm, &h->subject, options, err) < 0 ||
        known_load(&h->known, hunt_option(h, "known"), target.system,
                   clock_wall_ns(), err) < 0)
        return -1;
    if ((h->subject.provider->traits & NODE_FILES) != 0)
        h->subject.knobs = system_short_timeouts(h->subject.system);
    json_object_set_new(h->state, "system",
                        json_string(h->subject.system->name));
    json_object_set_new(h->state, "provider",
                        json_string(h->subject.target.provider));
    rng_init(&rng, strtoull(json_get_text(h->state, "seed"), NULL, 10));
    if (part != NULL)
        rng = rng_fork(&rng, "part", (uint64_t)json_get_int(part, "index"));
    h->rng =
        rng_fork(&rng, "hunt", (uint64_t)json_get_int(h->state, "trial_count"));
    return 0;
}

/* Takes the catalogue and the failing plans of the system's newest hunt. A
 * part ignores other parts, and shares the plans of a whole hunt or a merge. */
static void
hunt_inherit(struct hunt *h)
{
    CLEANUP_FREE char *pattern =
        xasprintf(HUNT_KIND "/%s-*/" HUNT_CATALOGUE, h->subject.system->name);
    json_auto_t *part = part_to_json(&h->options->part);
    glob_t found;

    if (h->options->fresh || dir_glob(h->options->output, pattern, &found) != 0)
        return;
    for (size_t i = found.gl_pathc; i-- > 0 && h->catalogue == NULL;) {
        char *dir = found.gl_pathv[i];
        json_auto_t *old = NULL;
        json_t *finding, *other;
        size_t k;

        *strrchr(dir, '/') = '\0';
        old = hunt_load(dir, HUNT_FILE);
        other = json_object_get(old, "part");
        if (json_get_int(old, "ordeal-hunt") != HUNT_FORMAT ||
            (part != NULL && other != NULL &&
             json_get_int(other, "index") != json_get_int(part, "index")) ||
            !json_get_is(old, "system", h->subject.system->name) ||
            !json_get_is(old, "provider", h->subject.target.provider))
            continue;
        h->catalogue = hunt_load(dir, HUNT_CATALOGUE);
        hunt_walk_inherit(h);
        json_object_set_new(h->state, "continues",
                            json_string(strrchr(dir, '/') + 1));
        json_array_foreach (json_object_get(old, "findings"), k, finding) {
            json_object_del(json_object_get(finding, "draft"), "suspect");
            if (json_object_get(finding, "known") == NULL &&
                (other != NULL || part_owns(&h->options->part, k)))
                json_array_append(h->retries,
                                  json_object_get(finding, "draft"));
        }
    }
    globfree(&found);
}

static int
hunt_enter(struct hunt *h, const char *dir, struct error *err)
{
    CLEANUP_FREE char *absolute = realpath(dir, NULL);

    return absolute == NULL ? error_errno(err, ERROR_CONFIG, errno, "%s", dir)
                            : pool_open(&h->pool, absolute, err);
}

static int
hunt_open_old(struct hunt *h, const char *resume, struct error *err)
{
    const struct hunt_options *o = h->options;
    CLEANUP_FREE char *dir =
        strcmp(resume, "last") == 0
            ? work_dir_last(o->output, HUNT_KIND, HUNT_FILE)
            : xstrdup(resume);

    if (dir == NULL)
        return error_set(err, ERROR_CONFIG,
                         "no unfinished hunt below '%s/" HUNT_KIND "'",
                         o->output);
    h->state = hunt_load(dir, HUNT_FILE);
    if (json_get_int(h->state, "ordeal-hunt") != HUNT_FORMAT)
        return error_set(err, ERROR_CONFIG,
                         "%s: no " HUNT_FILE " that ordeal " PACKAGE_VERSION
                         " can read",
                         dir);
    if (json_object_get(h->state, "parts") != NULL)
        return error_set(err, ERROR_CONFIG, "%s: a merge; resume its parts",
                         dir);
    h->resumed = true;
    if (o->known != NULL)
        json_object_set_new(json_object_get(h->state, "options"), "known",
                            hunt_absolute(o->known, true));
    if (hunt_enter(h, dir, err) < 0 || hunt_open_subject(h, err) < 0)
        return -1;
    h->catalogue = hunt_load(h->pool.dir, HUNT_CATALOGUE);
    return 0;
}

/* Returns the directory in which this part has begun, or NULL. */
static char *
hunt_begun_part(const struct hunt *h)
{
    const struct hunt_options *o = h->options;
    struct part part = o->part;
    json_t *plan = json_copy(json_object_get(h->state, "options"));

    /* These differ between hosts. */
    json_object_del(plan, "known");
    json_object_del(plan, "uri");
    json_object_set(plan, "system", json_object_get(h->state, "system"));
    part_begin(&part, plan, o->target.system, clock_wall_ns());
    json_object_set_new(h->state, "part", part_to_json(&part));
    return o->dir != NULL
               ? NULL
               : part_unfinished(&part, o->output, HUNT_KIND "/*/" HUNT_FILE);
}

static int
hunt_open_new(struct hunt *h, struct error *err)
{
    CLEANUP_FREE char *dir = NULL;

    h->state = hunt_new_state(h->options);
    if (h->state == NULL)
        return error_set(err, ERROR_CONFIG, "an option is not UTF-8");
    if (hunt_open_subject(h, err) < 0)
        return -1;
    dir = hunt_begun_part(h);
    if (dir != NULL) {
        swarm_release(&h->swarm);
        subject_release(&h->subject);
        json_decref(h->state);
        return hunt_open_old(h, dir, err);
    }
    hunt_inherit(h);
    dir = h->options->dir != NULL
              ? xstrdup(h->options->dir)
              : work_dir_new(h->options->output, HUNT_KIND,
                             h->subject.system->name, clock_wall_ns());
    return dir_make(dir, 0755, err) < 0 ? -1 : hunt_enter(h, dir, err);
}

void
hunt_seal_part(struct hunt *h)
{
    struct part part = part_from_json(json_object_get(h->state, "part"));

    part_seal(&part, h->pool.dir, &h->known);
    json_object_set_new(h->state, "part", part_to_json(&part));
}

static int
hunt_note_system(struct hunt *h, struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    const struct build now = build_of_checkout(h->subject.system->params, &a);
    const struct gap_roles roles = subject_roles(&h->subject);
    const char *fingerprint = json_get_string(h->state, "fingerprint");

    if (builds_note_checkout(&h->pool.ledger, 0, &now, clock_wall_ns(),
                             &fingerprint, err) < 0)
        return -1;
    json_object_set_new(h->state, "roles", gap_roles_to_json(&roles));
    return json_object_set_new(h->state, "fingerprint",
                               json_string(fingerprint));
}

int
hunt_open(struct hunt *h, struct error *err)
{
    CLEANUP_FREE char *output = NULL;
    uint64_t ticks = 0;

    h->retries = json_array();
    h->excused = json_array();
    if ((h->options->resume == NULL
             ? hunt_open_new(h, err)
             : hunt_open_old(h, h->options->resume, err)) < 0)
        return -1;
    hunt_import(h);
    output = xasprintf("%s/../..", h->pool.dir);
    if (h->resumed &&
        pool_resume(&h->pool, json_object_get(h->state, "running"), output,
                    err) < 0)
        return -1;
    if (hunt_note_system(h, err) < 0)
        return -1;
    h->pool.zero_ns =
        pool_now_ns(&h->pool) - json_get_int(h->state, "spent_ms") * NS_PER_MS;
    h->catalogue = catalogue_open(h->catalogue, &h->swarm);
    h->swarm.yields = tally_row(h->catalogue, "yields");
    h->swarm.sizes = tally_row(h->state, "sizes");
    process_start_ticks(getpid(), &ticks);
    json_object_update_new(h->state,
                           json_pack("{s:s, s:s, s:I, s:I}", "state", "running",
                                     "directory", h->pool.dir, "pid",
                                     (json_int_t)getpid(), "start_ticks",
                                     (json_int_t)ticks));
    json_object_del(h->state, "status");
    json_object_del(h->state, "never_ran");
    json_object_del(h->state, "gaps");
    json_object_set_new(h->state, "off", swarm_unused_options(&h->swarm));
    json_object_update_missing_new(
        h->state, json_pack("{s:{}, s:{}}", "errors", "suspect_bundles"));
    if (h->options->strict)
        json_object_set_new(h->state, "strict", json_true());
    json_object_del(h->state, "no_fault_tested");
    if (h->options->budget_ns > 0)
        json_object_set_new(h->state, "budget_ms",
                            json_integer(h->options->budget_ns / NS_PER_MS));
    h->pool.budget_ns = json_get_int(h->state, "budget_ms") * NS_PER_MS;
    hunt_seal_part(h);
    hunt_save(h, true);
    return 0;
}

/* The system need not be on this host. */
int
hunt_open_merged(struct hunt *h, struct error *err)
{
    CLEANUP_FREE char *known = xasprintf("%s/" KNOWN_FILE, h->options->dir);

    h->state = hunt_load(h->options->dir, HUNT_FILE);
    h->catalogue = hunt_load(h->options->dir, HUNT_CATALOGUE);
    h->pool.zero_ns -= json_get_int(h->state, "spent_ms") * NS_PER_MS;
    h->swarm.table = yaml_load_data("scenarios/derived/hunt.yaml", err);
    if (h->swarm.table == NULL || hunt_enter(h, h->options->dir, err) < 0)
        return -1;
    return known_load(&h->known, known, NULL, clock_wall_ns(), err);
}

void
hunt_close(struct hunt *h)
{
    swarm_release(&h->swarm);
    subject_release(&h->subject);
    json_decref(h->state);
    json_decref(h->catalogue);
    known_release(&h->known);
    json_decref(h->retries);
    json_decref(h->excused);
    pool_release(&h->pool);
}
