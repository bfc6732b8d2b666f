/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal watch': what runs, once a second.  On a terminal it is drawn on a
 * screen of its own, which goes when the command ends; elsewhere a line tells
 * each change.  Runs that have ended are told with their verdict.
 */
#include "config.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>

#include "artifacts/bundle.h"
#include "artifacts/hunt/report.h"
#include "artifacts/serve/index.h"
#include "artifacts/watch.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/output.h"
#include "base/print.h"
#include "base/signals.h"
#include "base/text/terminal.h"
#include "deployment/clusters.h"
#include "harness/cli/commands.h"

#define WATCH_RUNS_MAX 64u /* as many as a gate has lanes */
#define WATCH_INTERVAL_NS NS_PER_S
#define WATCH_POLL_NS (100 * NS_PER_MS)
#define WATCH_TELL_NS (10 * NS_PER_S) /* without a change */

struct watched {
    char *bundle;
    json_t *look;
    int64_t told_ns;
    char *told; /* phase and faults of the last line */
};

struct watching {
    const char *dir;
    bool single;              /* 'dir' is the one bundle or cluster */
    struct runs_index *index; /* NULL also until 'dir' exists */
    struct watched runs[WATCH_RUNS_MAX];
    unsigned count;
    struct buf hunts;
    struct buf ended; /* lines of runs that have ended */
    bool as_json, terminal, any;
};

/* ---- which ---- */

static void
watching_add(struct watching *w, const char *bundle)
{
    for (unsigned i = 0; i < w->count; i++)
        if (strcmp(w->runs[i].bundle, bundle) == 0)
            return;
    if (w->count < WATCH_RUNS_MAX)
        w->runs[w->count++] = (struct watched){.bundle = xstrdup(bundle)};
    w->any = true;
}

static void
watching_forget(struct watching *w, unsigned i)
{
    struct watched *run = &w->runs[i];

    json_decref(run->look);
    free(run->bundle);
    free(run->told);
    memmove(run, run + 1, (--w->count - i) * sizeof(*run));
}

/* Until its first operation, a session's runtime directory stands for its
 * bundle. */
static void
watching_find_sessions(struct watching *w)
{
    size_t count = 0;
    CLEANUP_FREE struct named_cluster *all =
        w->single ? NULL : clusters_list(&count);

    for (size_t i = 0; i < count; i++)
        if (all[i].held && clusters_has_output(all[i].dir, w->dir))
            watching_add(w, all[i].dir);
    for (unsigned i = w->count; i-- > 0;) {
        CLEANUP_FREE char *bundle =
            clusters_noted_path(w->runs[i].bundle, CLUSTER_BUNDLE);

        if (bundle == NULL)
            continue;
        watching_forget(w, i);
        if (w->single) /* or else the index has it */
            watching_add(w, bundle);
    }
}

static int
watching_find(struct watching *w, struct error *err)
{
    sqlite3_stmt *row;

    watching_find_sessions(w);
    if (w->single || (w->index == NULL && w->any && !path_exists(w->dir)))
        return 0;
    if (w->index == NULL)
        w->index = runs_index_open(w->dir, err);
    if (w->index == NULL || runs_index_refresh(w->index, err) < 0)
        return -1;
    row = runs_index_prepare(
        w->index,
        "SELECT path FROM run WHERE status = 'running' ORDER BY started, path",
        NULL, 0);
    while (sqlite3_step(row) == SQLITE_ROW) {
        CLEANUP_FREE char *bundle =
            xasprintf("%s/%s", w->dir, runs_index_text(row, 0));

        watching_add(w, bundle);
    }
    sqlite3_finalize(row);
    return 0;
}

/* Sets a line for each hunt that runs. */
static void
watching_find_hunts(struct watching *w)
{
    CLEANUP_FREE char *old = xstrdup(buf_text(&w->hunts));
    glob_t found;

    buf_reset(&w->hunts);
    if (dir_glob(w->dir, HUNT_KIND "/*/" HUNT_FILE, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        json_auto_t *hunt = json_load_file(found.gl_pathv[i], 0, NULL);

        if (strcmp(hunt_report_status(hunt), "running") == 0)
            hunt_report_line(hunt, 0, &w->hunts);
    }
    globfree(&found);
    w->any |= w->hunts.len > 0;
    if (!w->as_json && !w->terminal && strcmp(old, buf_text(&w->hunts)) != 0)
        fputs(buf_text(&w->hunts), stdout);
}

/* ---- telling ---- */

static void
watching_size(unsigned *width, unsigned *height)
{
    struct winsize size;

    *width = 80;
    *height = 24;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) {
        *width = size.ws_col;
        *height = size.ws_row;
    }
}

/* The whole screen, in one write. */
static void
watching_draw(struct watching *w)
{
    unsigned width, height, lines = 0;
    struct buf text, frame;

    watching_size(&width, &height);
    buf_init(&text, WATCH_BYTES_MAX);
    buf_init(&frame, 2 * WATCH_BYTES_MAX);
    buf_puts(&text, buf_text(&w->hunts));
    if (w->count == 1)
        watch_render(w->runs[0].look, width, height - 1, &text);
    for (unsigned i = 0; i < w->count && w->count > 1; i++)
        watch_render_line(w->runs[i].look, width, &text);
    if (w->count == 0 && w->hunts.len == 0)
        buf_printf(&text, "Nothing runs at the moment.\n\n%s",
                   buf_text(&w->ended));
    buf_puts(&frame, "\033[H");
    for (const char *p = buf_text(&text); *p != '\0' && ++lines < height;) {
        size_t len = strcspn(p, "\n");

        buf_append(&frame, p, len);
        buf_puts(&frame, "\033[K\n");
        p += len + (p[len] == '\n');
    }
    buf_puts(&frame, "\033[J");
    fputs(buf_text(&frame), stdout);
    buf_release(&text);
    buf_release(&frame);
}

/* A line when phase, faults or findings changed, and at intervals. */
static void
watching_tell(struct watched *run)
{
    CLEANUP_FREE char *faults =
        json_dumps(json_object_get(run->look, "faults"), JSON_COMPACT);
    char *now =
        xasprintf("%s %s %zu %zu", json_get_string(run->look, "phase"), faults,
                  json_array_size(json_object_get(run->look, "findings")),
                  json_object_size(json_object_get(run->look, "withheld")));
    int64_t now_ns = clock_now_ns(clock_monotonic());
    struct buf line;

    if (run->told != NULL && strcmp(run->told, now) == 0 &&
        now_ns - run->told_ns < WATCH_TELL_NS) {
        free(now);
        return;
    }
    free(run->told);
    run->told = now;
    run->told_ns = now_ns;
    buf_init(&line, WATCH_BYTES_MAX);
    watch_render_line(run->look, UINT32_MAX, &line);
    fputs(buf_text(&line), stdout);
    buf_release(&line);
}

static void
watching_end(struct watching *w, unsigned i)
{
    struct buf line;

    buf_init(&line, WATCH_BYTES_MAX);
    watch_render_line(w->runs[i].look, UINT32_MAX, &line);
    if (w->terminal)
        buf_puts(&w->ended, buf_text(&line));
    else if (!w->as_json)
        fputs(buf_text(&line), stdout);
    buf_release(&line);
    watching_forget(w, i);
}

static void
watching_look(struct watching *w)
{
    for (unsigned i = 0; i < w->count;) {
        struct watched *run = &w->runs[i];
        const char *status;
        json_t *look;

        /* A hunt removes the bundles of its trials. */
        if (!path_exists(run->bundle)) {
            watching_forget(w, i);
            continue;
        }
        look = watch_look(run->bundle, run->look);
        status = json_get_string(look, "status");
        json_decref(run->look);
        run->look = look;
        if (w->as_json)
            print_json_line(stdout, look);
        if (strcmp(status, "running") != 0) {
            watching_end(w, i);
            continue;
        }
        if (!w->as_json && !w->terminal)
            watching_tell(run);
        i++;
    }
    if (w->terminal)
        watching_draw(w);
    fflush(stdout);
}

/* ---- the command ---- */

static int
watching_run(struct watching *w, bool follow, struct error *err)
{
    int status;

    if (w->terminal)
        fputs("\033[?1049h\033[?25l", stdout);
    while ((status = watching_find(w, err)) == 0 && !ferror(stdout)) {
        int64_t due = clock_now_ns(clock_monotonic()) + WATCH_INTERVAL_NS;

        watching_find_hunts(w);
        watching_look(w);
        if ((w->count == 0 && w->hunts.len == 0 && !follow) || signals_came())
            break;
        while (clock_now_ns(clock_monotonic()) < due && !signals_came())
            clock_sleep_ns(clock_monotonic(), WATCH_POLL_NS);
    }
    if (w->terminal)
        printf("\033[?25h\033[?1049l%s", buf_text(&w->ended));
    if (status == 0 && !w->any && !w->as_json)
        printf("Nothing runs below %s; --follow waits for new runs\n", w->dir);
    while (w->count > 0)
        watching_forget(w, 0);
    return status;
}

static int
watch_main(const struct command *self, int argc, char **argv)
{
    struct watching w = {.dir = NULL};
    const char *term = getenv("TERM"), *cluster = NULL;
    char dir[RUNTIME_DIR_SIZE];
    CLEANUP_FREE char *phase = NULL;
    bool follow = false;
    const struct option_spec specs[] = {
        {"follow", 'f', OPTION_FLAG, &follow, NULL,
         "wait for new runs when all have ended"},
        {"cluster", 0, OPTION_STRING, &cluster, "NAME|DIR",
         "show only this cluster of 'ordeal up'"},
        {"format", 0, OPTION_FORMAT, &w.as_json, "text|json",
         "how to print; json: a line for each sample of each run"},
    };
    struct error err = {0};
    int count, status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &status) != OPTIONS_OK)
        return status;
    if (count > 1)
        return usage_error(self, "one directory, please");
    w.dir = output_directory(count == 1 ? argv[0] : NULL);
    if (cluster != NULL && count == 1)
        return usage_error(self, "give either a directory or --cluster");
    if (cluster != NULL && clusters_choose(cluster, dir, &err) < 0)
        return command_failed(self, &err);
    if (cluster != NULL)
        w.dir = dir;
    w.single = bundle_state(w.dir, &phase) != BUNDLE_FOREIGN;
    if (cluster != NULL && !w.single)
        return usage_error(
            self, "'%s' is still starting, or is not a cluster of 'ordeal up'",
            cluster);
    terminal_filter(false); /* artifacts/watch.c cleans what it draws */
    w.terminal = !w.as_json && isatty(STDOUT_FILENO) == 1 && term != NULL &&
                 strcmp(term, "dumb") != 0;
    buf_init(&w.ended, WATCH_BYTES_MAX);
    buf_init(&w.hunts, WATCH_BYTES_MAX);
    signals_catch();
    if (w.single)
        watching_add(&w, w.dir);
    status = watching_run(&w, follow && !w.single, &err);
    runs_index_free(w.index);
    buf_release(&w.ended);
    buf_release(&w.hunts);
    return status < 0 ? command_failed(self, &err) : 0;
}

const struct command command_watch = {
    .name = "watch",
    .synopsis = "[DIR|BUNDLE] [options]",
    .summary =
        "show running tests: phase, responses, nodes, faults, last events",
    .details = "One run in full, several with a line each: those of a gate, "
               "too. It reads the bundles below\nDIR (default: runs, or "
               "$ORDEAL_OUTPUT) as they grow and asks nothing of the runs.",
    .run = watch_main,
};
