/* SPDX-License-Identifier: Apache-2.0 */
/* How a hunt begins: anew, after an earlier hunt, or where it was stopped. */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <string.h>
#include <sys/param.h>

#include "base/file.h"
#include "base/host/version.h"
#include "base/parse.h"
#include "base/process.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/ledger/builds.h"
#include "systems/knobs.h"
#include "workloads/catalog.h"

/* A path in a scenario must work from any directory. */
static void
hunt_set_path(char **to, const char *path)
{
    CLEANUP_FREE char *absolute = realpath(path, NULL);

    string_set(to, absolute != NULL ? absolute : path);
}

static int
hunt_check_settings(const struct hunt_settings *s, struct error *err)
{
    const char *const texts[] = {
        s->system,         s->provider,      s->uri,      s->known,
        s->swarm.workload, s->swarm.nemesis, s->swarm.bug};

    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (texts[i] != NULL && !utf8_valid(texts[i], strlen(texts[i])))
            return error_set(err, ERROR_CONFIG, "an option is not UTF-8");
    return 0;
}

static struct hunt_settings
hunt_new_settings(const struct hunt_options *o)
{
    struct hunt_settings s = {
        .system = xstrdup(o->target.system),
        .provider = xstrdup_or_null(o->target.provider),
        .uri = xstrdup_or_null(o->target.uri),
        .knobs = json_incref(o->target.knobs),
        .swarm = {.workload = xstrdup_or_null(o->workload),
                  .nemesis = xstrdup_or_null(o->nemesis),
                  .bug = xstrdup_or_null(o->bug),
                  .nodes = (int64_t)o->target.node_count,
                  .extra.disk_model = xstrdup_or_null(o->disk_model),
                  .extra.liveness = xstrdup_or_null(o->liveness)},
        .strategy = o->strategy,
        .findings_max = (int64_t)MIN(o->findings_max, SCHEMA_COUNT_MAX)};

    if (scenario_is_file(s.system))
        hunt_set_path(&s.system, s.system);
    return s;
}

static int
hunt_open_subject(struct hunt *h, struct error *err)
{
    struct hunt_state *s = &h->state;
    const struct target target = {.system = s->options.system,
                                  .provider = s->options.provider,
                                  .uri = s->options.uri,
                                  .knobs = s->options.knobs,
                                  .workloads = s->options.swarm.workload,
                                  .node_count =
                                      (uint64_t)s->options.swarm.nodes};
    struct rng rng;

    if (h->options->known != NULL)
        hunt_set_path(&s->options.known, h->options->known);
    if (hunt_check_settings(&s->options, err) < 0 ||
        subject_open(&h->subject, &target, err) < 0 ||
        swarm_open(&h->swarm, &h->subject, &s->options.swarm, err) < 0 ||
        known_load(&h->known, s->options.known, target.system, clock_wall_ns(),
                   err) < 0)
        return -1;
    if ((h->subject.provider->traits & NODE_FILES) != 0)
        h->subject.knobs = system_short_timeouts(h->subject.system);
    string_set(&s->system, h->subject.system->name);
    string_set(&s->provider, h->subject.target.provider);
    rng_init(&rng, strtoull(s->seed, NULL, 10));
    if (s->part.count > 0)
        rng = rng_fork(&rng, "part", (uint64_t)s->part.index);
    h->rng = rng_fork(&rng, "hunt", (uint64_t)s->trial_count);
    return 0;
}

static void
hunt_close_subject(struct hunt *h)
{
    swarm_release(&h->swarm);
    subject_release(&h->subject);
    known_release(&h->known);
    hunt_state_release(&h->state);
}

/* Loads the catalogue, pairs and failing drafts of an earlier hunt, if it fits.
 * A part ignores other parts, and shares the drafts of a whole hunt or a merge.
 */
static bool
hunt_inherit_from(struct hunt *h, const char *dir)
{
    CLEANUP(hunt_state_release) struct hunt_state old = {0};
    const struct part *part = &h->state.part;

    if (hunt_state_load(&old, dir) == SCHEMA_UNREADABLE ||
        (part->count > 0 && old.part.count > 0 &&
         old.part.index != part->index) ||
        !json_equal(old.options.knobs ?: json_null(),
                    h->state.options.knobs ?: json_null()) ||
        !string_is(old.system, h->state.system) ||
        !string_is(old.provider, h->state.provider))
        return false;
    string_set(&h->state.continues, strrchr(dir, '/') + 1);
    pair_table_age(&old.pairs);
    pair_table_join(&h->state.pairs, &old.pairs);
    for (size_t i = 0; i < old.findings.count; i++) {
        struct hunt_finding *f = old.findings.items[i];

        if (f->draft != NULL && f->known == NULL &&
            (old.part.count > 0 || part_owns(part, i)))
            LIST_ADD(h->retries, TAKE(f->draft));
    }
    if (catalogue_load(&h->catalogue, dir) == SCHEMA_UNREADABLE)
        return false;
    walk_inherit(&h->catalogue.walk, part);
    return true;
}

static void
hunt_inherit_from_newest(struct hunt *h)
{
    CLEANUP_FREE char *pattern =
        xasprintf(HUNT_KIND "/%s-*/" CATALOGUE_FILE, h->state.system);
    CLEANUP(globfree) glob_t found;

    dir_glob(h->options->output, pattern, &found);
    for (size_t i = found.gl_pathc; i-- > 0;)
        if (hunt_inherit_from(h, dirname(found.gl_pathv[i])))
            break;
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
    const char *output = h->options->output;
    CLEANUP_FREE char *dir = strcmp(resume, "last") == 0
                                 ? work_dir_last(output, HUNT_KIND, HUNT_FILE)
                                 : xstrdup(resume);

    if (dir == NULL)
        return error_set(err, ERROR_CONFIG,
                         "no unfinished hunt below '%s/" HUNT_KIND "'", output);
    if (hunt_state_load(&h->state, dir) == SCHEMA_UNREADABLE)
        return error_set(err, ERROR_CONFIG,
                         "%s: no " HUNT_FILE " that ordeal " PACKAGE_VERSION
                         " can read",
                         dir);
    if (h->state.parts != NULL)
        return error_set(err, ERROR_CONFIG, "%s: a merge; resume its parts",
                         dir);
    h->resumed = true;
    if (hunt_enter(h, dir, err) < 0 || hunt_open_subject(h, err) < 0)
        return -1;
    catalogue_load(&h->catalogue, h->pool.dir);
    return 0;
}

/* Returns the directory in which this part has begun before, or NULL. */
static char *
hunt_begin_part(struct hunt *h)
{
    const struct hunt_options *o = h->options;
    struct part *part = &h->state.part;

    if (part->count == 0)
        return NULL;
    part_begin(part, hunt_state_plan(&h->state), o->target.system,
               clock_wall_ns());
    return o->dir != NULL
               ? NULL
               : part_unfinished(part, o->output, HUNT_KIND "/*/" HUNT_FILE);
}

static int
hunt_open_new(struct hunt *h, struct error *err)
{
    const struct hunt_options *o = h->options;
    CLEANUP_FREE char *dir = NULL;
    char now[21];

    clock_format_utc(clock_wall_ns(), now);
    h->state = (struct hunt_state){.format = HUNT_FORMAT,
                                   .version = xstrdup(ordeal_version),
                                   .started_at = xstrdup(now),
                                   .seed = xasprintf("%" PRIu64, o->seed),
                                   .options = hunt_new_settings(o),
                                   .part = o->part};
    if (hunt_open_subject(h, err) < 0)
        return -1;
    dir = hunt_begin_part(h);
    if (dir != NULL) {
        hunt_close_subject(h);
        return hunt_open_old(h, dir, err);
    }
    if (!o->fresh)
        hunt_inherit_from_newest(h);
    dir = o->dir != NULL ? xstrdup(o->dir)
                         : work_dir_new(o->output, HUNT_KIND, h->state.system,
                                        clock_wall_ns());
    return dir_make(dir, 0755, err) < 0 ? -1 : hunt_enter(h, dir, err);
}

static void
hunt_note_checkout(struct hunt *h)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct build now = build_of_checkout(h->subject.system->params, &a);
    const char *fingerprint = h->state.fingerprint;
    struct error err = {0};

    if (builds_note_checkout(&h->pool.ledger, 0, &now, clock_wall_ns(),
                             &fingerprint, &err) < 0)
        pool_fail(&h->pool, &err);
    else
        string_set(&h->state.fingerprint, fingerprint);
}

static void
hunt_note_sharing(struct hunt *h)
{
    struct error why = {0};
    size_t sharing = 0;
    bool apart;

    FOR_EACH (name, h->swarm.families)
        sharing += workload_check_sharing(h->subject.system, name, &why) == 0;
    apart = h->swarm.families.count > 1 && sharing < 2;
    string_set(&h->state.not_shared, apart ? why.text : NULL);
}

/* Notes this process and its options in the state. */
static void
hunt_mark_running(struct hunt *h)
{
    struct hunt_state *s = &h->state;
    uint64_t ticks = 0;

    process_start_ticks(getpid(), &ticks);
    s->stage = HUNT_RUNNING;
    s->pid = getpid();
    s->start_ticks = (int64_t)ticks;
    string_set(&s->directory, h->pool.dir);
    strings_release(&s->off);
    s->off = swarm_unused_options(&h->swarm);
    s->roles = subject_roles(&h->subject);
    json_decref(s->untested);
    s->untested =
        json_incref(json_object_get(h->subject.system->params, "untested"));
    hunt_set_scope(h);
    s->strict |= h->options->strict;
    if (h->options->budget_ns > 0)
        s->budget_ms = h->options->budget_ns / NS_PER_MS;
    part_seal(&s->part, h->pool.dir, &h->known);
}

int
hunt_open(struct hunt *h, struct error *err)
{
    const char *resume = h->options->resume;
    CLEANUP_FREE char *output = NULL;

    if ((resume == NULL ? hunt_open_new(h, err)
                        : hunt_open_old(h, resume, err)) < 0)
        return -1;
    hunt_import(h);
    output = xasprintf("%s/../..", h->pool.dir);
    if (h->resumed && pool_resume(&h->pool, h->state.running, output, err) < 0)
        return -1;
    hunt_note_checkout(h);
    hunt_note_sharing(h);
    hunt_mark_running(h);
    catalogue_attach(&h->catalogue, &h->swarm);
    h->records_disks = h->swarm.can_walk;
    pairs_attach(&h->swarm, &h->state.pairs, &h->state.sizes,
                 h->swarm.can_walk && hunt_walks(h));
    sources_open(h);
    h->pool.zero_ns = pool_now_ns(&h->pool) - h->state.spent_ms * NS_PER_MS;
    h->pool.budget_ns = h->state.budget_ms * NS_PER_MS;
    hunt_save_all(h);
    return 0;
}

void
hunt_close(struct hunt *h)
{
    sources_release(h);
    tracker_release(&h->tracker);
    hunt_close_subject(h);
    catalogue_release(&h->catalogue);
    json_decref(h->saved);
    pool_release(&h->pool);
}
