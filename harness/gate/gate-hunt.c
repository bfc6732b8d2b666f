/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Spends what the rows have left of the budget on 'ordeal hunt'. The gate's
 * state gets "hunt": {"directory", "done", "status", "text"}; its status is
 * that of the hunt if that is a violation or internal, else passed.
 */
#include "config.h"

#include <glob.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>

#include "artifacts/hunt/report.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/log.h"
#include "harness/gate/budget.h"
#include "harness/gate/child.h"
#include "harness/gate/gate-internal.h"
#include "harness/provider/provider.h"

#define GATE_HUNT_POLL_NS (250 * NS_PER_MS)
#define GATE_HUNT_OLD_NS (600 * NS_PER_S)
/* A hunt needs time for its calibration and a few trials. */
#define GATE_HUNT_MIN_NS (60 * NS_PER_S)
#define GATE_HUNT_OVERHEADS_MIN 6

static json_t *
gate_hunt_words(const struct gate *g, const char *old_dir)
{
    json_t *words = json_pack("[s, s]", "hunt", "--quiet");
    int64_t nodes = json_get_int(g->state, "nodes");
    CLEANUP_FREE char *count = xasprintf("%" PRId64, nodes);
    CLEANUP_FREE char *lanes = xasprintf("%u", g->lane_count);
    CLEANUP_FREE char *budget =
        xasprintf("%" PRId64 "ms", gate_spare_ns(g->state) / NS_PER_MS);

    child_add_option(words, "output", g->options->output);
    child_add_option(words, "lanes",
                     g->lane_count == LANES_AUTO ? NULL : lanes);
    child_add_option(words, "resume", old_dir);
    if (old_dir != NULL)
        return words;
    child_add_option(words, "budget", budget);
    child_add_option(words, "system", json_get_string(g->state, "system"));
    child_add_option(
        words, "provider",
        json_get_string_or(g->state, "provider", PROVIDER_DEFAULT));
    child_add_option(words, "nodes", nodes == 0 ? NULL : count);
    child_add_option(words, "uri", g->options->target.uri);
    child_add_option(words, "known", g->options->known);
    return words;
}

/* Returns the hunt.json that the child writes, or NULL before it does. */
static json_t *
gate_hunt_find(const struct gate *g, const struct child *c)
{
    CLEANUP_FREE char *pattern =
        xasprintf("%s/" HUNT_KIND "/*/" HUNT_FILE, g->options->output);
    json_t *hunt = NULL;
    glob_t found;

    if (glob(pattern, 0, NULL, &found) != 0)
        return NULL;
    for (size_t i = found.gl_pathc; i-- > 0 && hunt == NULL;) {
        hunt = json_load_file(found.gl_pathv[i], 0, NULL);
        if (json_get_int(hunt, "pid") != c->pid ||
            (uint64_t)json_get_int(hunt, "start_ticks") != c->start_ticks)
            json_decref(TAKE(hunt));
    }
    globfree(&found);
    return hunt;
}

static void
gate_hunt_record(json_t *record, const json_t *hunt, const char *last_line)
{
    CLEANUP(buf_release) struct buf text = {.max = ERROR_TEXT_MAX};
    const char *status = hunt_report_new_count(hunt) > 0
                             ? "violation"
                             : hunt_report_status(hunt);
    json_t *finding;
    size_t i;

    if (hunt == NULL)
        buf_printf(&text, "it did not start: %s", last_line);
    else
        hunt_report_headline(hunt, &text);
    if (hunt != NULL && strcmp(status, "passed") != 0 &&
        strcmp(status, "violation") != 0)
        buf_printf(&text, " (%s)", status);
    json_array_foreach (json_object_get(hunt, "findings"), i, finding) {
        if (json_object_get(finding, "known") == NULL)
            buf_printf(&text, "; %s", json_get_text(finding, "title"));
    }
    if (strcmp(status, "violation") != 0 && strcmp(status, "internal") != 0)
        status = "passed";
    json_object_set_new(record, "status", json_string(status));
    json_object_set_new(record, "text", json_string(buf_text(&text)));
    json_object_set_new(record, "done", json_boolean(!gate_cancelled()));
}

static void
gate_hunt_follow(struct gate *g, json_t *record, struct child *c)
{
    CLEANUP_FREE char *last_line = NULL;
    json_auto_t *hunt = NULL;
    bool told = false;

    while (!child_has_ended(c)) {
        if (gate_cancelled() && !told)
            told = kill(c->pid, SIGTERM) == 0;
        if (hunt == NULL && (hunt = gate_hunt_find(g, c)) != NULL) {
            json_object_set(record, "directory",
                            json_object_get(hunt, "directory"));
            gate_save(g);
        }
        clock_sleep_ns(g->clock, GATE_HUNT_POLL_NS);
    }
    json_decref(hunt);
    hunt = gate_hunt_find(g, c);
    json_object_set(record, "directory", json_object_get(hunt, "directory"));
    last_line = child_reap(c);
    gate_hunt_record(record, hunt, last_line);
}

void
gate_hunt(struct gate *g)
{
    json_t *record = json_object_get(g->state, "hunt");
    CLEANUP_FREE char *stem = xasprintf("%s/hunt", g->dir);
    int64_t spare_ns = gate_spare_ns(g->state);
    struct error err = {0};
    struct child c;

    if (gate_cancelled() || !json_get_bool(g->state, "hunts") ||
        json_get_bool(record, "done") ||
        (record == NULL &&
         (spare_ns < GATE_HUNT_MIN_NS ||
          spare_ns < GATE_HUNT_OVERHEADS_MIN * budget_overhead_ns(g->state))))
        return;
    if (record == NULL)
        json_object_set_new(g->state, "hunt", record = json_object());
    lane_end_old(record, clock_now_ns(g->clock) + GATE_HUNT_OLD_NS);
    if (!g->options->quiet)
        log_info("gate",
                 "hunting for the rest of the budget; 'ordeal watch' shows it");
    if (child_start(&c,
                    gate_hunt_words(g, json_get_string(record, "directory")),
                    stem, &err) < 0) {
        gate_hunt_record(record, NULL, err.text);
        return;
    }
    json_object_set_new(record, "pid", json_integer(c.pid));
    json_object_set_new(record, "start_ticks",
                        json_integer((json_int_t)c.start_ticks));
    gate_save(g);
    gate_hunt_follow(g, record, &c);
    gate_save(g);
}
