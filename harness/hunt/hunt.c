/* SPDX-License-Identifier: Apache-2.0 */
/* The loop of a hunt: idle lanes get the next trial until the budget ends. */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/print.h"
#include "base/signals.h"
#include "harness/hunt/hunt-internal.h"

#define HUNT_POLL_NS (50 * NS_PER_MS)
#define HUNT_REPORT_NS (10 * NS_PER_S)
/* A lane keeps its machines for so many trials. A process can load the driver
 * of machines only some twenty times. Local nodes cost nothing to make. */
#define HUNT_MACHINE_TRIALS 16
/* The host or the system is broken: more trials would not help. */
#define HUNT_VOID_STREAK_MAX 20

/* ---- lanes ---- */

/* Then a lane must have exited before the next one, or a shrink, starts. */
static bool
hunt_has_one_cluster(const struct hunt *h)
{
    return h->subject.provider->host_count != NULL;
}

static int
hunt_start_lane(struct hunt *h, struct hunt_lane *lane, const char *stem)
{
    json_t *words =
        json_pack("[s, s, s, s, s]", "run", "-", "--quiet", "--format", "json");

    child_add_option(words, "output", h->dir);
    child_add_option(words, "provider", h->subject.target.provider);
    child_add_option(words, "uri", hunt_option(h, "uri"));
    child_add_option(words, "bug", hunt_option(h, "bug"));
    if (child_start(&lane->child, words, stem, &h->failure) < 0)
        return -1;
    lane->trials_left = (h->subject.provider->traits & NODE_MACHINE) != 0 &&
                                !hunt_has_one_cluster(h)
                            ? HUNT_MACHINE_TRIALS
                            : 1;
    hunt_save(h, false);
    return 0;
}

/* Returns false if no trial would end within the budget. */
static bool
hunt_start_trial(struct hunt *h, struct hunt_lane *lane, bool first)
{
    CLEANUP_FREE char *stem =
        xasprintf("%s/lane-%td", h->dir, lane - h->lanes + 1);
    CLEANUP_FREE char *path = xasprintf("%s.yaml", stem);
    json_auto_t *draft =
        hunt_next_fitting_draft(h, first ? INT64_MAX : hunt_left_ns(h));
    const json_t *scenario = json_object_get(draft, "scenario");

    if (draft == NULL)
        return false;
    if (json_dump_file(scenario, path, JSON_INDENT(2)) < 0)
        return error_set(&h->failure, ERROR_ENVIRONMENT, "cannot write %s",
                         path) == 0;
    if (lane->child.pid == 0 && hunt_start_lane(h, lane, stem) < 0)
        return false;
    lane->draft = TAKE(draft);
    child_send(&lane->child, path, --lane->trials_left == 0);
    return true;
}

static void
hunt_poll_lane(struct hunt *h, struct hunt_lane *lane)
{
    bool ended = child_has_ended(&lane->child);
    CLEANUP_FREE char *last = NULL, *path = NULL;
    json_t *line;

    while ((line = child_next_line(&lane->child)) != NULL) {
        if (json_get_is(line, "event", "finished") &&
            json_get_text(line, "bundle")[0] == '/') {
            hunt_take_bundle(h, json_get_text(line, "bundle"),
                             h->stopping ? NULL : lane->draft);
            json_decref(TAKE(lane->draft));
        }
        json_decref(line);
    }
    if (!ended)
        return;
    last = child_reap(&lane->child);
    path = xasprintf("%s/lane-%td.yaml", h->dir, lane - h->lanes + 1);
    unlink(path);
    if (lane->draft != NULL && !h->stopping)
        hunt_take_failure(h, last);
    h->needs_recovery |= lane->draft != NULL;
    json_decref(TAKE(lane->draft));
}

static void
hunt_stop_children(struct hunt *h)
{
    h->stopping = true;
    for (unsigned i = 0; i < LANES_MAX; i++)
        if (h->lanes[i].draft != NULL)
            kill(h->lanes[i].child.pid, SIGTERM);
    if (h->shrinker.pid != 0)
        kill(h->shrinker.pid, SIGTERM);
}

/* ---- the loop ---- */

static bool
hunt_must_stop(const struct hunt *h)
{
    int64_t max =
        json_get_int(json_object_get(h->state, "options"), "findings_max");

    return signals_came() || h->failure.kind != ERROR_NONE ||
           h->void_streak >= HUNT_VOID_STREAK_MAX ||
           (max > 0 && hunt_report_new_count(h->state) >= max);
}

/* The retry of a starved trial needs a host with CPU time to spare. */
static bool
hunt_has_suspect(const struct hunt *h)
{
    bool found = json_get_int(json_array_get(h->retries, 0), "suspect") > 0;

    for (unsigned i = 0; i < LANES_MAX; i++)
        found |= json_get_int(h->lanes[i].draft, "suspect") > 0;
    return found;
}

/* Returns the number of lanes that have a process. */
static unsigned
hunt_step(struct hunt *h, bool *more)
{
    unsigned running = h->shrink_lanes, alive = h->shrink_lanes, allowed;

    for (unsigned i = 0; i < LANES_MAX; i++) {
        if (h->lanes[i].child.pid != 0)
            hunt_poll_lane(h, &h->lanes[i]);
        running += h->lanes[i].draft != NULL ||
                   (h->lanes[i].child.pid != 0 && hunt_has_one_cluster(h));
    }
    if (hunt_must_stop(h) &&
        (!h->stopping || signals_count() > h->signals_seen))
        hunt_stop_children(h);
    h->signals_seen = signals_count();
    *more &= !h->stopping;
    lanes_auto_tick(&h->governor, running);
    allowed = h->options->lanes == LANES_AUTO ? h->governor.allowed
                                              : h->options->lanes;
    if (hunt_has_one_cluster(h))
        allowed = 1;
    if (hunt_has_suspect(h))
        allowed = (allowed + 1) / 2;
    hunt_step_shrink(h, allowed, *more && running < allowed);
    running +=
        h->shrink_lanes - (alive < h->shrink_lanes ? alive : h->shrink_lanes);
    alive = h->shrink_lanes;
    for (unsigned i = 0; i < LANES_MAX; i++) {
        struct hunt_lane *lane = &h->lanes[i];

        if (lane->draft != NULL ||
            (lane->child.pid != 0 && lane->trials_left == 0)) {
            /* It is at work, or about to exit. */
        } else if (*more && running < allowed) {
            *more = hunt_start_trial(
                h, lane,
                running == 0 && json_get_int(h->state, "trial_count") == 0);
            running += *more;
        } else if (lane->child.pid != 0) {
            child_send(&lane->child, NULL, true);
            lane->trials_left = 0;
        }
        alive += lane->child.pid != 0;
    }
    return alive;
}

static void
hunt_print(const struct hunt *h, FILE *to,
           void (*render)(const json_t *, struct buf *))
{
    CLEANUP(buf_release) struct buf text = {.max = HUNT_REPORT_BYTES_MAX};

    render(h->state, &text);
    fputs(buf_text(&text), to);
}

static void
hunt_search(struct hunt *h)
{
    bool more = true;

    lanes_auto_init(&h->governor, h->dir, h->swarm.calibration.overhead_ns);
    /* Emulated machines that share a CPU miss their own timeouts. */
    h->governor.greedy = (h->subject.provider->traits & NODE_MACHINE) == 0;
    while (hunt_step(h, &more) > 0 || more) {
        clock_sleep_ns(clock_monotonic(), HUNT_POLL_NS);
        if (hunt_spent_ns(h) - h->reported_ns < HUNT_REPORT_NS)
            continue;
        hunt_save(h, true);
        if (!h->options->quiet)
            hunt_print(h, stderr, hunt_report_line);
    }
}

static int
hunt_calibrate(struct hunt *h, struct error *err)
{
    CLEANUP_FREE char *violation = NULL, *text = NULL;
    struct calibration *c = &h->swarm.calibration;

    if (json_object_get(h->state, "calibration") != NULL) {
        *c = calibration_from_json(json_object_get(h->state, "calibration"));
        return 0;
    }
    if (!h->options->quiet)
        fprintf(stderr, "hunt %s: measuring it on %u %s nodes\n",
                h->subject.system->name, (unsigned)h->subject.target.node_count,
                h->subject.target.provider);
    if (calibration_measure(&h->subject, h->dir, signals_came, c, &violation,
                            err) < 0)
        return -1;
    json_object_set_new(h->state, "calibration", calibration_to_json(c));
    text = calibration_text(c);
    if (!h->options->quiet)
        fprintf(stderr, "hunt %s: %s\n", h->subject.system->name, text);
    if (violation != NULL)
        hunt_take_bundle(h, violation, NULL);
    return 0;
}

/* Without a finding, most trials must have a verdict, and if faults were
 * asked for, one must be confirmed. */
static enum run_status
hunt_status(const struct hunt *h)
{
    json_t *trials = json_object_get(h->state, "trials"), *count;
    int64_t verdicts = json_get_int(trials, "passed") +
                       json_get_int(trials, "violation"),
            most = 0;
    bool lacks_faults =
        json_object_size(h->swarm.kinds) > 0 &&
        json_object_size(json_object_get(h->state, "faults")) == 0;
    enum run_status status = STATUS_INSUFFICIENT;
    const char *name;

    if (hunt_report_new_count(h->state) > 0)
        return STATUS_VIOLATION;
    if (json_get_int(trials, "internal") > 0)
        return STATUS_INTERNAL;
    if (signals_came())
        return STATUS_INSUFFICIENT;
    if (2 * verdicts > json_get_int(h->state, "trial_count") &&
        h->void_streak < HUNT_VOID_STREAK_MAX)
        return lacks_faults ? STATUS_INSUFFICIENT : STATUS_PASSED;
    json_object_foreach (trials, name, count) {
        if (strcmp(name, "passed") != 0 && strcmp(name, "violation") != 0 &&
            json_integer_value(count) > most && run_status_parse(name, &status))
            most = json_integer_value(count);
    }
    return status;
}

static void
hunt_finish(struct hunt *h, enum run_status *ret)
{
    static const char *const gone[] = {SWARM_SCENARIO_ID, "latest", "current"};

    if (h->needs_recovery)
        hunt_take_leftovers(h);
    for (size_t i = 0; i < ARRAY_LEN(gone); i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", h->dir, gone[i]);

        remove(path); /* not a directory that still has a bundle */
    }
    *ret = hunt_status(h);
    json_object_set_new(h->state, "status", json_string(run_status_name(*ret)));
    json_object_set_new(
        h->state, "state",
        json_string(signals_came() || h->failure.kind != ERROR_NONE
                        ? "interrupted"
                        : "finished"));
    hunt_save(h, true);
    if (h->options->as_json)
        print_json(stdout, h->state);
    else
        hunt_print(h, stdout, hunt_report_text);
}

int
hunt_run(const struct hunt_options *options, enum run_status *ret,
         struct error *err)
{
    CLEANUP(hunt_close) struct hunt h = {.options = options, .lock_fd = -1};
    struct error why = {0};

    signals_catch();
    if (hunt_open(&h, err) < 0)
        return -1;
    if (options->resume != NULL)
        hunt_take_leftovers(&h);
    if (hunt_calibrate(&h, &why) == 0)
        hunt_search(&h);
    else if (!signals_came())
        hunt_take_failure(&h, why.text);
    hunt_finish(&h, ret);
    if (h.failure.kind == ERROR_NONE)
        return 0;
    if (*ret == STATUS_VIOLATION) {
        log_error("hunt", "%s", h.failure.text);
        return 0;
    }
    *err = h.failure;
    return -1;
}
