/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <string.h>

#include "artifacts/hunt/report.h"
#include "base/file.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/merge/merge-internal.h"
#include "harness/suites/tracking/commit.h"

static void
merge_release(struct merge *m)
{
    for (size_t i = 0; i < m->part_count; i++) {
        gate_state_free_p(&m->parts[i].gate);
        builds_release(&m->parts[i].builds);
        free(m->parts[i].violations);
    }
    free(m->parts);
    free(m->summary.notes);
    json_decref(m->known_lists);
    ledger_release(&m->build_records);
    arena_release(&m->arena);
}

/* ---- known findings ---- */

/* Returns the entries that every readable part had. */
static json_t *
merge_common_known(struct merge *m)
{
    json_t *common = json_array(), *entry;
    bool dropped = false;
    size_t i;

    json_array_foreach (m->model->part.known, i, entry) {
        bool everywhere = true;

        MERGE_EACH_PART (p, m) {
            everywhere &=
                p->part.count == 0 || known_file_has(p->part.known, entry);
        }
        if (everywhere)
            json_array_append(common, entry);
    }
    MERGE_EACH_PART (p, m) {
        json_array_foreach (p->part.known, i, entry)
            dropped |= !known_file_has(common, entry);
    }
    if (dropped)
        merge_note(m, PART_IGNORED,
                   "known findings that only some parts have are ignored; "
                   "--known sets them for all",
                   NULL);
    return common;
}

static int
merge_write_known(struct merge *m, const struct known *given, struct error *err)
{
    json_auto_t *entries =
        given->file != NULL ? json_incref(given->file) : merge_common_known(m);
    CLEANUP_FREE char *text =
        json_dumps(entries, JSON_INDENT(1)) ?: xstrdup("[]");

    return file_write_atomic(arena_printf(&m->arena, "%s/" KNOWN_FILE, m->dir),
                             text, strlen(text), 0644, err);
}

/* ---- the record of findings ---- */

struct tracker
merge_records(struct merge *m)
{
    struct tracker t = {0};

    tracker_open(&t, m->dir, m->options->output,
                 m->model->gate == NULL
                     ? NULL
                     : commit_find_checkout(&m->model->gate->plan));
    MERGE_EACH_PART (p, m)
        tracker_add_part(&t, p->dir, p == m->model);
    /* A part that came without its record would lose its open findings. */
    MERGE_EACH_PART (p, m)
        if (p->gate != NULL &&
            night_store_find_directory(&t.store, p->dir) == NULL)
            FOR_EACH (f, p->gate->tracked.findings)
                if (tracked_blocks(f) && !f->failed_now)
                    strings_add(
                        &t.store.damaged,
                        arena_printf(&m->arena, "%s/../../" STORE_DIR, p->dir));
    return t;
}

/* ---- the directory ---- */

static int
merge_make_dir(struct merge *m, struct error *err)
{
    CLEANUP_FREE char *dir = work_dir_new(
        m->options->output, m->model->is_gate ? "gates" : HUNT_KIND,
        basename(m->model->name), clock_wall_ns());
    CLEANUP_FREE char *real = NULL;

    if (dir_make(dir, 0755, err) < 0)
        return -1;
    if ((real = realpath(dir, NULL)) == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", dir);
    m->dir = arena_strdup(&m->arena, real);
    return 0;
}

static void
merge_include_time(struct merge *m, const char *utc)
{
    if (utc != NULL &&
        (m->started_at == NULL || strcmp(utc, m->started_at) < 0))
        m->started_at = utc;
    if (utc != NULL && (m->ended_at == NULL || strcmp(utc, m->ended_at) > 0))
        m->ended_at = utc;
}

/* Does all that is the same for gates and hunts. */
static int
merge_join(struct merge *m, const struct known *given, struct error *err)
{
    char now[21];

    if (merge_make_dir(m, err) < 0 || merge_trials(m, err) < 0)
        return -1;
    merge_check_complete(m);
    m->strict = m->options->strict;
    /* A merge of old parts must not look like a recent run. */
    MERGE_EACH_PART (p, m) {
        m->strict |= p->strict;
        if (p->counts) {
            merge_include_time(m, p->started_at);
            merge_include_time(m, p->ended_at);
        }
    }
    clock_format_utc(clock_wall_ns(), now);
    if (m->started_at == NULL)
        merge_include_time(m, arena_strdup(&m->arena, now));
    return merge_write_known(m, given, err);
}

/* The hunts of nightly gates get a merge of their own, for its report. The
 * gates' verdict counts their trials itself. */
static int
merge_gates_and_hunts(struct merge *m, const struct known *given,
                      enum run_status *ret, struct error *err)
{
    CLEANUP(merge_release) struct merge hunts = {.options = m->options};
    enum run_status unused;

    MERGE_EACH_PART (p, m) {
        if (p->part.of_gate && !p->is_gate)
            merge_add_part(&hunts, p);
    }
    if (hunts.part_count > 0 && (merge_choose_plan(&hunts, err) < 0 ||
                                 merge_join(&hunts, given, err) < 0 ||
                                 merge_hunts(&hunts, true, &unused, err) < 0))
        return -1;
    return merge_join(m, given, err) < 0 ? -1
                                         : merge_gates(m, hunts.dir, ret, err);
}

int
merge_run(const struct merge_options *options, enum run_status *ret,
          struct error *err)
{
    CLEANUP(merge_release)
    struct merge m = {.options = options, .known_lists = json_array()};
    CLEANUP(known_release) struct known given = {0};

    if (known_load(&given, options->known, NULL, clock_wall_ns(), err) < 0 ||
        merge_search(&m, err) < 0 || merge_choose_plan(&m, err) < 0)
        return -1;
    if (m.model->is_gate)
        return merge_gates_and_hunts(&m, &given, ret, err);
    return merge_join(&m, &given, err) < 0 ? -1
                                           : merge_hunts(&m, false, ret, err);
}
