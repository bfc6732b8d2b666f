/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A bundle is made, filled, and finished by its manifest.  The manifest is
 * written last and atomically, so a directory without one is a run that is
 * still going on or whose driver died: everything it holds is still there, and
 * bundle_open goes on with it.
 *
 * A file is added whole or not at all; a line that could not be appended whole
 * is cut off again.  The links 'current' and 'latest' are conveniences: they
 * are replaced by rename, so they never miss.
 */
#include "config.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>

#include "artifacts/bundle.h"
#include "artifacts/log-trim.h"
#include "artifacts/manifest.h"
#include "artifacts/page/page.h"
#include "artifacts/scrub.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/process.h"
#include "base/rng.h"
#include "base/secrets/recognize.h"
#include "base/text/json-redact.h"
#include "base/text/redact.h"

/* Collisions of 16 random bits within one second of one scenario. */
#define BUNDLE_NAME_TRIES 64

struct bundle {
    pthread_mutex_t lock; /* of files that several threads write */
    char *runs, *scenario, *id, *dir;
    bool finished;
};

/* ---- names ---- */

static bool
bundle_scenario_valid(const char *name)
{
    if (*name == '\0' || *name == '.' || strlen(name) > NAME_MAX)
        return false;
    for (const char *p = name; *p != '\0'; p++)
        if (!isalnum((unsigned char)*p) && strchr("._-", *p) == NULL)
            return false;
    return true;
}

/* Relative, no empty part, no "." or "..". */
static bool
bundle_name_valid(const char *name)
{
    if (strlen(name) >= PATH_MAX / 2)
        return false;
    for (const char *p = name;; p++) {
        size_t len = strcspn(p, "/");

        if (len == 0 || (len == 1 && p[0] == '.') ||
            (len == 2 && p[0] == '.' && p[1] == '.'))
            return false;
        p += len;
        if (*p == '\0')
            return true;
    }
}

/* RUNS/name -> SCENARIO/ID, replacing what was there. */
static int
bundle_link(const struct bundle *b, const char *name, struct error *err)
{
    CLEANUP_FREE char *target = xasprintf("%s/%s", b->scenario, b->id);
    CLEANUP_FREE char *path = xasprintf("%s/%s", b->runs, name);
    CLEANUP_FREE char *temp = xasprintf("%s/.%s.%s", b->runs, name, b->id);

    if ((unlink(temp) < 0 && errno != ENOENT) || symlink(target, temp) < 0 ||
        rename(temp, path) < 0) {
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s: link", path);
        unlink(temp);
        return -1;
    }
    return 0;
}

/* Removes RUNS/current when it still points here. */
static void
bundle_unlink_current(const struct bundle *b)
{
    CLEANUP_FREE char *target = xasprintf("%s/%s", b->scenario, b->id);
    CLEANUP_FREE char *path = xasprintf("%s/current", b->runs);
    char now[PATH_MAX];
    ssize_t len = readlink(path, now, sizeof(now) - 1);

    if (len < 0)
        return;
    now[len] = '\0';
    if (strcmp(now, target) == 0)
        unlink(path);
}

/* ---- life ---- */

static struct bundle *
bundle_alloc(void)
{
    struct bundle *b = xcalloc(1, sizeof(*b));

    pthread_mutex_init(&b->lock, NULL);
    return b;
}

void
bundle_free(struct bundle *b)
{
    if (b == NULL)
        return;
    pthread_mutex_destroy(&b->lock);
    free(b->runs);
    free(b->scenario);
    free(b->id);
    free(b->dir);
    free(b);
}

/* "2026-01-31T23:59:59Z" -> "20260131T235959Z" */
static void
bundle_time_name(int64_t wall_ns, char ret[static 21])
{
    char *to = ret;

    clock_format_utc(wall_ns, ret);
    for (const char *from = ret; *from != '\0'; from++)
        if (*from != '-' && *from != ':')
            *to++ = *from;
    *to = '\0';
}

static int
bundle_make_dir(struct bundle *b, int64_t wall_ns, struct error *err)
{
    char when[21];

    bundle_time_name(wall_ns, when);
    for (int i = 0; i < BUNDLE_NAME_TRIES; i++) {
        free(b->id);
        free(b->dir);
        b->id =
            xasprintf("%s-%04x", when, (unsigned)(rng_fresh_seed() & 0xffff));
        b->dir = xasprintf("%s/%s/%s", b->runs, b->scenario, b->id);
        if (mkdir(b->dir, 0755) == 0)
            return 0;
        if (errno != EEXIST)
            return error_errno(err, ERROR_ENVIRONMENT, errno, "mkdir '%s'",
                               b->dir);
    }
    return error_set(err, ERROR_ENVIRONMENT, "%s: exists already", b->dir);
}

static int
bundle_setup(struct bundle *b, const char *runs, const char *scenario,
             int64_t wall_ns, struct error *err)
{
    CLEANUP_FREE char *parent = xasprintf("%s/%s", runs, scenario);

    if (!bundle_scenario_valid(scenario))
        return error_set(err, ERROR_CONFIG,
                         "'%s' cannot name a directory: letters, digits, '.', "
                         "'_' and '-' only",
                         scenario);
    if (dir_make(parent, 0755, err) < 0)
        return -1;
    b->scenario = xstrdup(scenario);
    b->runs = realpath(runs, NULL);
    if (b->runs == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", runs);
    redact_keep(b->runs);
    redact_keep(scenario);
    if (bundle_make_dir(b, wall_ns, err) < 0)
        return -1;
    return bundle_link(b, "current", err);
}

struct bundle *
bundle_new(const char *runs, const char *scenario, int64_t wall_ns,
           struct error *err)
{
    struct bundle *b = bundle_alloc();

    if (bundle_setup(b, runs, scenario, wall_ns, err) == 0)
        return b;
    bundle_free(b);
    return NULL;
}

struct bundle *
bundle_open(const char *dir, struct error *err)
{
    struct bundle *b = bundle_alloc();
    CLEANUP_FREE char *manifest = NULL;
    char *slash;

    b->dir = realpath(dir, NULL);
    if (b->dir == NULL) {
        error_errno(err, ERROR_CONFIG, errno, "%s", dir);
        bundle_free(b);
        return NULL;
    }
    b->runs = xstrdup(b->dir);
    slash = strrchr(b->runs, '/');
    b->id = xstrdup(slash + 1);
    *slash = '\0';
    slash = strrchr(b->runs, '/');
    if (slash == NULL || slash == b->runs) {
        error_set(err, ERROR_CONFIG, "%s: a bundle's path is RUNS/SCENARIO/RUN",
                  dir);
        bundle_free(b);
        return NULL;
    }
    b->scenario = xstrdup(slash + 1);
    *slash = '\0';
    manifest = xasprintf("%s/" BUNDLE_MANIFEST, b->dir);
    b->finished = path_exists(manifest);
    if (b->finished) {
        error_set(err, ERROR_CONFIG, "%s is finished already", dir);
        bundle_free(b);
        return NULL;
    }
    return b;
}

const char *
bundle_dir(const struct bundle *b)
{
    return b->dir;
}

const char *
bundle_id(const struct bundle *b)
{
    return b->id;
}

char *
bundle_path(struct bundle *b, const char *name, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", b->dir, name);
    CLEANUP_FREE char *copy = xstrdup(path);

    if (b->finished) {
        error_set(err, ERROR_BUG, "%s is finished: '%s' cannot be added",
                  b->dir, name);
        return NULL;
    }
    if (!bundle_name_valid(name)) {
        error_set(err, ERROR_BUG,
                  "'%s' cannot be the name of a file in a bundle", name);
        return NULL;
    }
    if (dir_make(dirname(copy), 0755, err) < 0)
        return NULL;
    return TAKE(path);
}

/* ---- files ---- */

/* Without the look for secrets: for what bundle_finish renders. */
static int
bundle_put(struct bundle *b, const char *name, const void *data, size_t len,
           mode_t mode, struct error *err)
{
    CLEANUP_FREE char *path = bundle_path(b, name, err);
    int status;

    if (path == NULL)
        return -1;
    pthread_mutex_lock(&b->lock);
    status = file_write_atomic(path, data, len, mode, err);
    pthread_mutex_unlock(&b->lock);
    return status;
}

static int
bundle_refuse_secret(const char *name, const void *data, size_t len,
                     struct error *err)
{
    if (!secrets_marker(data, len))
        return 0;
    return error_set(err, ERROR_BUG,
                     "'%s' is kept out of the bundle: it holds what looks "
                     "like a private key",
                     name);
}

int
bundle_add(struct bundle *b, const char *name, const void *data, size_t len,
           struct error *err)
{
    if (bundle_refuse_secret(name, data, len, err) < 0)
        return -1;
    return bundle_put(b, name, data, len, 0644, err);
}

int
bundle_add_json(struct bundle *b, const char *name, const json_t *json,
                struct error *err)
{
    CLEANUP_FREE char *text = json_dumps(json, JSON_INDENT(2));
    CLEANUP_FREE char *line = NULL;

    if (text == NULL)
        return error_set(err, ERROR_BUG, "'%s' is not JSON", name);
    line = xasprintf("%s\n", text);
    return bundle_add(b, name, line, strlen(line), err);
}

int
bundle_set_status(struct bundle *b, const json_t *status, struct error *err)
{
    return bundle_add_json(b, BUNDLE_STATUS, status, err);
}

/* ---- the end ---- */

static int
bundle_render(struct bundle *b, const struct run_report *report,
              const char *name, mode_t mode,
              void (*render)(const struct run_report *, struct buf *),
              struct error *err)
{
    struct buf text;
    int status;

    buf_init(&text, REPORT_TEXT_BYTES_MAX);
    render(report, &text);
    if (text.truncated)
        status = error_set(err, ERROR_BUG, "'%s' is larger than %u bytes", name,
                           REPORT_TEXT_BYTES_MAX);
    else
        status = bundle_put(b, name, buf_text(&text), text.len, mode, err);
    buf_release(&text);
    return status;
}

/* A page that is cut off would still begin with the verdict. */
static int
bundle_write_page(const char *dir, const struct run_doc *d,
                  const struct manifest *manifest, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" PAGE_FILE, dir);
    CLEANUP(buf_release) struct buf text = {.max = PAGE_BYTES_MAX};

    run_write_page(&text, d, manifest, dir);
    return file_write_atomic(path, buf_text(&text), text.len, 0644, err);
}

static int
bundle_render_doc(struct bundle *b, const struct run_report *report,
                  struct error *err)
{
    json_auto_t *json = report_to_json(report);
    CLEANUP(manifest_release) struct manifest manifest = {0};
    CLEANUP(buf_release) struct buf text = {.max = REPORT_TEXT_BYTES_MAX};
    CLEANUP(run_doc_release) struct run_doc d = {0};

    /* Markdown and HTML would escape a secret beyond recognition. */
    json_redact(json);
    json_redact((json_t *)report->analysis);
    manifest = manifest_from_json(json);
    d = run_doc_with_parent((struct run_source){
        .dir = b->dir, .manifest = &manifest, .analysis = report->analysis});
    run_write_summary(&text, &d, b->dir);
    if (bundle_put(b, RUN_SUMMARY, buf_text(&text), text.len, 0644, err) < 0)
        return -1;
    return bundle_write_page(b->dir, &d, &manifest, err);
}

static int
bundle_write_manifest(struct bundle *b, const struct run_report *report,
                      struct error *err)
{
    json_t *withheld = json_array();
    json_t *files = scrub_bundle(b->dir, withheld, err) < 0
                        ? NULL
                        : manifest_scan(b->dir, withheld, err);
    json_t *manifest;
    CLEANUP_FREE char *text = NULL;

    if (files == NULL) {
        json_decref(withheld);
        return -1;
    }
    manifest = report_to_json(report);
    json_redact(manifest);
    json_object_set_new(manifest, "withheld", withheld);
    json_object_set_new(manifest, "files", files);
    text = json_dumps(manifest, JSON_INDENT(2));
    json_decref(manifest);
    if (text == NULL)
        return error_set(err, ERROR_BUG, "the manifest is not JSON");
    return bundle_put(b, BUNDLE_MANIFEST, text, strlen(text), 0644, err);
}

/* An empty file needs no data block. */
static void
bundle_note_full_disk(const struct bundle *b, int code)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_DISK_FULL, b->dir);

    if (code == ENOSPC || code == EDQUOT)
        mknod(path, S_IFREG | 0644, 0);
}

/* Returns a note for the report, or NULL if nodes.log stays whole. */
static char *
bundle_trim_logs(const struct bundle *b, const json_t *analysis)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_LOGS, b->dir);
    struct error err = {0};
    int64_t dropped = log_trim(path, LOG_TRIM_BUNDLE_BYTES_MAX, analysis, &err);

    if (dropped < 0)
        return xasprintf(
            BUNDLE_LOGS
            " is too large for the report, and could not be shortened: %s",
            err.text);
    if (dropped == 0)
        return NULL;
    return xasprintf(
        BUNDLE_LOGS
        " exceeded %d MiB, so %.1f MiB were dropped. It keeps its start, its "
        "end and the lines around findings, and marks each gap",
        LOG_TRIM_BUNDLE_BYTES_MAX >> 20, (double)dropped / (1 << 20));
}

static int
bundle_write_reports(struct bundle *b, const struct run_report *report,
                     struct error *err)
{
    if (scrub_learn(b->dir, err) < 0 ||
        bundle_render(b, report, "junit.xml", 0644, junit_render, err) < 0 ||
        bundle_render(b, report, "repro.sh", 0755, repro_render, err) < 0 ||
        bundle_render_doc(b, report, err) < 0 ||
        bundle_write_manifest(b, report, err) < 0) {
        bundle_note_full_disk(b, err->code);
        return error_wrap(err, "bundle %s", b->dir);
    }
    return 0;
}

int
bundle_finish(struct bundle *b, const struct run_report *report,
              struct error *err)
{
    CLEANUP_FREE char *note = bundle_trim_logs(b, report->analysis);
    CLEANUP_FREE const char **notes =
        xcalloc(report->note_count + 1, sizeof(*notes));
    struct run_report noted = *report;

    for (size_t i = 0; i < report->note_count; i++)
        notes[i] = report->notes[i];
    notes[report->note_count] = note;
    noted.notes = notes;
    noted.note_count += note != NULL;
    return bundle_write_reports(b, &noted, err) < 0 ? -1
                                                    : bundle_publish(b, err);
}

int
bundle_publish(struct bundle *b, struct error *err)
{
    b->finished = true;
    if (bundle_link(b, "latest", err) < 0)
        return -1;
    bundle_unlink_current(b);
    return 0;
}

void
bundle_discard(struct bundle *b)
{
    struct error ignored = {0};

    bundle_unlink_current(b);
    dir_remove(b->dir, &ignored);
}

/* ---- looking at a bundle again ---- */

/* The driver that status.json names, if it is still the same process. */
static bool
bundle_has_driver(const json_t *status)
{
    int pid = (int)json_get_int(status, "pid");
    uint64_t then = (uint64_t)json_get_int(status, "start_ticks");

    return process_is_alive(pid, then);
}

char *
bundle_inputs(const char *dir)
{
    CLEANUP_FREE char *repeat = xasprintf("%s/" BUNDLE_REPEAT, dir);

    return path_exists(repeat) ? TAKE(repeat) : xstrdup(dir);
}

enum bundle_state
bundle_state(const char *dir, char **ret_phase)
{
    CLEANUP_FREE char *manifest = xasprintf("%s/" BUNDLE_MANIFEST, dir);
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_STATUS, dir);
    json_t *status = json_load_file(path, 0, NULL);
    const char *state = json_get_string(status, "state");
    const char *phase = json_get_string(status, "phase");
    enum bundle_state ret = BUNDLE_FINISHED;

    *ret_phase = phase == NULL ? NULL : xstrdup(phase);
    if (!path_exists(manifest) && state == NULL)
        ret = BUNDLE_FOREIGN;
    else if (!path_exists(manifest) && bundle_has_driver(status))
        ret = BUNDLE_RUNNING; /* also while it writes the report */
    else if (!path_exists(manifest) && strcmp(state, "running") == 0)
        ret = BUNDLE_ABANDONED;
    json_decref(status);
    return ret;
}

/* ---- the report, made again ---- */

/* Whatever else was changed would be covered up by a new manifest. */
static int
bundle_only_page_differs(const char *dir, json_t **ret_manifest,
                         struct error *err)
{
    json_t *differences = manifest_differences(dir, ret_manifest, err), *item;
    int status = differences == NULL ? -1 : 0;
    size_t i;

    json_array_foreach (differences, i, item) {
        const char *path = json_get_string(item, "path");

        if (status == 0 && strcmp(path, PAGE_FILE) != 0)
            status = error_set(
                err, ERROR_CONFIG,
                "%s is not as the run left it (%s: %s), so nothing is written "
                "there; --output FILE writes the report elsewhere",
                dir, path, json_get_string(item, "what"));
    }
    json_decref(differences);
    if (status < 0) {
        json_decref(*ret_manifest);
        *ret_manifest = NULL;
    }
    return status;
}

int
bundle_renew_page(const char *dir, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, dir);
    CLEANUP_FREE char *text = NULL;
    CLEANUP(run_doc_release) struct run_doc d = {0};
    CLEANUP(manifest_release) struct manifest loaded = {0};
    json_t *manifest, *files = NULL;
    int status = -1;

    if (bundle_only_page_differs(dir, &manifest, err) < 0)
        return -1;
    loaded = manifest_from_json(manifest);
    d = run_doc_with_parent(
        (struct run_source){.dir = dir, .manifest = &loaded});
    json_object_set_new(manifest, "figures", figures_to_json(d.figures));
    if (bundle_write_page(dir, &d, &loaded, err) == 0)
        files = manifest_scan(dir, NULL, err);
    if (files != NULL) {
        json_object_set_new(manifest, "files", files);
        text = json_dumps(manifest, JSON_INDENT(2));
        status = file_write_atomic(path, text, strlen(text), 0644, err);
    }
    json_decref(manifest);
    return status;
}
