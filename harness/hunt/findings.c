/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Findings: violations grouped by signature. Signatures that first appear in
 * the same trial are one finding. 'ordeal shrink' repeats and shrinks one
 * finding at a time, on half of the lanes. One with a crash point needs none.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "base/file.h"
#include "base/text/quote.h"
#include "base/yaml.h"
#include "harness/hunt/hunt-internal.h"
#include "harness/jobs/work-dir.h"

/* Bounds the disk use of a system that fails in ever new ways. */
#define HUNT_FINDINGS_MAX 100
#define HUNT_PLAN_FAULTS_SHOWN 5
/* All shrinks get a quarter of the budget. Each needs time for so many runs. */
#define HUNT_SHRINK_SHARE 4
#define HUNT_SHRINK_RUNS_MIN 4
#define HUNT_SHRINK_LANES_MAX 16

/* ---- wording ---- */

/* The title is the same in every trial; a crash's has its masked log line. */
static void
hunt_name_finding(json_t *finding, const json_t *manifest,
                  const struct ledger_finding *f)
{
    const json_t *diagnosis =
        diagnosis_of(json_object_get(manifest, "diagnosis"), f->checker);
    const char *signature = f->signature,
               *text = f->text == NULL ? "" : f->text;
    const json_t *crash = NULL, *checker;
    size_t i;

    json_array_foreach (json_object_get(manifest, "checkers"), i, checker) {
        if (json_get_is(checker, "checker", f->checker))
            crash = json_array_get(json_object_get(checker, "crashes"), 0);
    }
    json_object_set_new(finding, "checker", json_string(f->checker));
    json_object_del(finding, "setting");
    json_object_set_new(finding, "setting", json_string(f->setting));
    json_object_set_new(
        finding, "title",
        json_sprintf("%s%s",
                     json_get_string_or(diagnosis, "anomaly", signature),
                     diagnosis == NULL || crash == NULL
                         ? ""
                         : signature + strcspn(signature, ":")));
    /* The diagnosis describes only the first of several crashes. */
    if (diagnosis != NULL &&
        (crash == NULL || json_get_is(crash, "text", text)))
        json_object_set(finding, "text",
                        json_object_get(diagnosis, "headline"));
    else
        json_object_set_new(finding, "text", json_string(text));
}

static void
hunt_put_fault(struct buf *out, const json_t *entry)
{
    static const char *const triggers[] = {"when", "operation",  "file",
                                           "log",  "status",     "event",
                                           "step", "crash_point"};
    const json_t *on = json_object_get(entry, "on");

    buf_printf(out, "%s %s",
               json_get_string_or(entry, "name", json_get_text(entry, "fault")),
               json_get_is(entry, "target", "event")
                   ? "the node"
                   : json_get_text(entry, "target"));
    buf_puts(out, on == NULL                             ? ""
                  : json_object_get(on, "fault") != NULL ? " after a fault is"
                                                         : " on");
    for (size_t i = 0; i < ARRAY_LEN(triggers); i++)
        if (json_get_string(on, triggers[i]) != NULL)
            buf_printf(out, " %s", json_get_string(on, triggers[i]));
}

/* "register, 3 nodes, 2.9 s: pause primary; kill all" */
static json_t *
hunt_plan_text(const json_t *scenario)
{
    CLEANUP(buf_release) struct buf text = {.max = 4096};
    const json_t *faults = json_get_path(scenario, "nemesis", "faults");
    const char *episode = json_get_string(
        json_object_get(json_array_get(faults, 0), "on"), "episode");
    size_t count = json_array_size(faults);

    buf_printf(&text, "%s, %" PRId64 " nodes, %.1f s",
               json_get_text(json_object_get(scenario, "workload"), "name"),
               json_get_int(scenario, "nodes"),
               (double)swarm_ms(scenario, "window") / 1e3);
    if (episode != NULL)
        return json_sprintf("%s: the episode %s", buf_text(&text), episode);
    if (count == 0 || count > HUNT_PLAN_FAULTS_SHOWN)
        buf_printf(&text, ", %zu faults", count);
    for (size_t i = 0; i < count && count <= HUNT_PLAN_FAULTS_SHOWN; i++) {
        buf_puts(&text, i == 0 ? ": " : "; ");
        hunt_put_fault(&text, json_array_get(faults, i));
    }
    return json_string(buf_text(&text));
}

/* Makes the file at 'from' the finding's scenario. */
static void
hunt_set_scenario(struct hunt *h, json_t *finding, const char *from)
{
    CLEANUP_FREE char *dir = xasprintf("%s/finding-%" PRId64, h->pool.dir,
                                       json_get_int(finding, "number"));
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", dir);
    CLEANUP(buf_release) struct buf again = {.max = HUNT_REPORT_BYTES_MAX};
    const char *name = path + strlen(h->pool.dir) + 1,
               *bug = hunt_option(h, "bug");
    struct error ignored = {0}; /* the bundle has the scenario, too */
    size_t len;
    CLEANUP_FREE char *text =
        file_read(from, SCENARIO_BYTES_MAX, &len, &ignored);
    json_auto_t *scenario =
        text == NULL ? NULL : yaml_load_text(from, text, len, &ignored);

    if (scenario == NULL || dir_make(dir, 0755, &ignored) < 0)
        return;
    hunt_write(h, name, text);
    buf_puts(&again, "ordeal run ");
    text_shell(&again, path);
    buf_printf(&again, "%s%s --repeat 10", bug == NULL ? "" : " --bug ",
               bug == NULL ? "" : bug);
    json_object_set_new(finding, "scenario", json_string(name));
    json_object_set_new(finding, "plan", hunt_plan_text(scenario));
    json_object_set_new(finding, "again", json_string(buf_text(&again)));
}

/* ---- grouping ---- */

static json_t *
hunt_finding_of(const struct hunt *h, const char *signature)
{
    json_t *finding, *own;
    size_t i, k;

    json_array_foreach (json_object_get(h->state, "findings"), i, finding) {
        json_array_foreach (json_object_get(finding, "signatures"), k, own) {
            if (json_string_is(own, signature))
                return finding;
        }
    }
    return NULL;
}

static json_t *
hunt_new_finding(struct hunt *h, const json_t *manifest,
                 const struct ledger_finding *f)
{
    json_t *findings = json_object_get(h->state, "findings");
    json_t *finding = json_pack(
        "{s:I, s:[], s:i, s:O, s:I}", "number",
        (json_int_t)json_array_size(findings) + 1, "signatures", "trials", 0,
        "first_trial", json_object_get(h->state, "trial_count"), "found_ms",
        (json_int_t)(pool_spent_ns(&h->pool) / NS_PER_MS));

    hunt_name_finding(finding, manifest, f);
    json_array_append_new(findings, finding);
    return finding;
}

static void
hunt_keep_evidence(struct hunt *h, json_t *finding, const char *bundle,
                   json_t *draft)
{
    CLEANUP_FREE char *scenario = xasprintf("%s/scenario.yaml", bundle);
    CLEANUP(buf_release) struct buf line = {.max = HUNT_REPORT_BYTES_MAX};
    const char *title = json_get_text(finding, "title");
    const char *place = hunt_place_of(h, bundle);
    int64_t number = json_get_int(finding, "number");

    /* Findings of one trial share its bundle. */
    json_object_set_new(finding, "bundle",
                        place != NULL
                            ? json_string(place)
                            : json_sprintf("finding-%" PRId64 "%s", number,
                                           strrchr(bundle, '/')));
    json_object_set(finding, "draft", draft);
    json_object_del(finding, "crash_point");
    if (json_get_is(finding, "checker", "unexpected_exit") ||
        json_get_is(finding, "checker", "availability"))
        json_object_set(finding, "crash_point",
                        json_object_get(draft, "failed_point"));
    hunt_set_scenario(h, finding, scenario);
    text_plain(&line, title, strlen(title));
    if (!h->options->quiet && json_object_get(finding, "known") == NULL)
        fprintf(stderr, "finding %" PRId64 ": %s\n", number, buf_text(&line));
}

/* What one trial has added to the findings so far. */
struct hunt_intake {
    const struct ledger_trial *trial;
    const json_t *manifest;
    json_t *fresh;   /* the new finding that it has begun, or NULL */
    json_t *counted; /* {NUMBER: whether it gets the trial's bundle} */
    bool new_crash, renamed;
};

static bool
hunt_is_crash(const struct ledger_finding *f)
{
    return strcmp(f->checker, "unexpected_exit") == 0;
}

/* Returns the finding that an unseen signature goes to, or NULL. */
static json_t *
hunt_group(struct hunt *h, struct hunt_intake *in,
           const struct ledger_finding *f, bool known)
{
    const char *leading =
        json_get_text(json_object_get(in->manifest, "diagnosis"), "checker");

    /* An outage after a new crash is its consequence. A known crash excuses
     * only itself. */
    if (in->new_crash && (strcmp(f->checker, "availability") == 0 ||
                          strcmp(f->checker, "progress") == 0))
        return NULL;
    if (hunt_report_new_count(h->state) >= HUNT_FINDINGS_MAX ||
        (known && json_array_size(json_object_get(h->state, "findings")) >=
                      2 * HUNT_FINDINGS_MAX))
        return NULL;
    if (known)
        return hunt_new_finding(h, in->manifest, f);
    if (in->fresh == NULL)
        in->fresh = hunt_new_finding(h, in->manifest, f);
    /* The run's diagnosis names its finding, unless a crash does. */
    if (!in->new_crash && !in->renamed && strcmp(f->checker, leading) == 0) {
        hunt_name_finding(in->fresh, in->manifest, f);
        in->renamed = true;
    }
    return in->fresh;
}

/* A finding is known as long as it is in each trial that has shown it. */
static void
hunt_add_finding(struct hunt *h, struct hunt_intake *in,
                 const struct ledger_finding *f)
{
    struct known_match match = known_find(&h->known, in->trial, f);
    bool known = match.fit == KNOWN_ACCEPTED, was_known;
    json_t *listed = hunt_finding_of(h, f->signature);
    json_t *finding = listed != NULL || f->former == NULL
                          ? listed
                          : hunt_finding_of(h, f->former);
    char number[24];

    in->new_crash |= hunt_is_crash(f) && !known;
    if (finding == NULL && (finding = hunt_group(h, in, f, known)) == NULL)
        return;
    if (listed == NULL)
        json_array_append_new(json_object_get(finding, "signatures"),
                              json_string(f->signature));
    was_known = json_object_get(finding, "known") != NULL;
    if (!known)
        json_object_del(finding, "known");
    else if (json_get_int(finding, "trials") == 0)
        json_object_set_new(finding, "known", json_string(match.entry->link));
    snprintf(number, sizeof(number), "%" PRId64,
             json_get_int(finding, "number"));
    if (json_object_get(in->counted, number) == NULL)
        tally_add(finding, "trials", 1);
    if (!json_get_bool(in->counted, number))
        json_object_set_new(
            in->counted, number,
            json_boolean(json_object_get(finding, "bundle") == NULL ||
                         (was_known && !known)));
}

void
hunt_add_findings(struct hunt *h, const struct ledger_trial *t,
                  const json_t *manifest, json_t *draft)
{
    json_auto_t *counted = json_object();
    struct hunt_intake in = {
        .trial = t, .manifest = manifest, .counted = counted};
    json_t *findings = json_object_get(h->state, "findings"), *keeps;
    const char *number;

    for (int crashes = 1; crashes >= 0; crashes--)
        for (const struct ledger_finding *f = t->findings;
             f < t->findings + t->finding_count; f++)
            if (!f->excused && hunt_is_crash(f) == crashes)
                hunt_add_finding(h, &in, f);
    if (manifest == NULL)
        return;
    if (in.fresh != NULL)
        hunt_keep_evidence(h, in.fresh, t->bundle, draft);
    json_object_foreach (counted, number, keeps) {
        json_t *finding =
            json_array_get(findings, strtoul(number, NULL, 10) - 1);

        if (json_is_true(keeps) && finding != in.fresh && finding != NULL)
            hunt_keep_evidence(h, finding, t->bundle, draft);
    }
}

void
hunt_weigh_findings(struct hunt *h)
{
    json_t *finding;
    size_t i;

    json_array_foreach (json_object_get(h->state, "findings"), i, finding)
        json_object_set_new(finding, "trials", json_integer(0));
    for (i = 0; i < h->pool.ledger.count; i++)
        hunt_add_findings(h, h->pool.ledger.trials[i], NULL, NULL);
}

/* ---- shrinking ---- */

static char *
hunt_shrink_output(const struct hunt *h, const json_t *finding)
{
    return xasprintf("%s/finding-%" PRId64, h->pool.dir,
                     json_get_int(finding, "number"));
}

static void
hunt_shrink_finding(struct hunt *h, json_t *finding, unsigned lanes)
{
    CLEANUP_FREE char *output = hunt_shrink_output(h, finding);
    CLEANUP_FREE char *unfinished =
        work_dir_last(output, "shrinks", "shrink.json");
    CLEANUP_FREE char *budget = NULL;
    CLEANUP_FREE char *count = xasprintf("%u", lanes);
    int64_t budget_ms =
        json_get_int(h->state, "budget_ms") / HUNT_SHRINK_SHARE -
        json_get_int(h->state, "shrink_ms");
    int64_t left_ms = pool_left_ns(&h->pool) / NS_PER_MS;
    int64_t run_ms =
        swarm_ms(json_get_path(finding, "draft", "scenario"), "window") +
        h->swarm.calibration.overhead_ns / NS_PER_MS;
    int64_t least_ms = run_ms * HUNT_SHRINK_RUNS_MIN / lanes;
    json_t *words;

    if (left_ms < least_ms || budget_ms <= 0)
        return;
    budget_ms = budget_ms < 4 * least_ms ? 4 * least_ms : budget_ms;
    budget =
        xasprintf("%" PRId64 "ms", budget_ms < left_ms ? budget_ms : left_ms);
    words = json_pack("[s, s, s, s]", "shrink", "--quiet", "--format", "json");
    lane_add_option(words, "output", output);
    lane_add_option(words, "budget", budget);
    lane_add_option(words, "lanes", count);
    lane_add_option(words, "uri", hunt_option(h, "uri"));
    lane_add_option(words, "resume", unfinished);
    if (unfinished == NULL) {
        lane_add_option(words, "signature",
                        json_string_value(json_array_get(
                            json_object_get(finding, "signatures"), 0)));
        json_array_append_new(words,
                              json_sprintf("%s/%s", h->pool.dir,
                                           json_get_text(finding, "bundle")));
    }
    h->shrinking =
        pool_start_command(&h->pool, words, "shrink", lanes, finding) != NULL;
    hunt_save(h, false);
}

/* How often the smallest failing scenario failed, or else the original one. */
static json_t *
hunt_shrink_result(const json_t *report)
{
    const json_t *odds = json_object_get(report, "odds"), *step;
    size_t i;

    json_array_foreach (json_object_get(report, "steps"), i, step) {
        if (json_get_int(json_object_get(report, "odds"), "runs") == 0 &&
            (json_get_bool(step, "original") || json_get_bool(step, "best")))
            odds = step;
    }
    return json_pack("{s:b, s:I, s:I, s:s}", "smaller",
                     json_object_get(report, "after") != NULL, "failed",
                     (json_int_t)json_get_int(odds, "failed"), "runs",
                     (json_int_t)json_get_int(odds, "runs"), "result",
                     json_get_text(report, "result"));
}

void
hunt_end_shrink(struct hunt *h, const struct lane *lane)
{
    CLEANUP_FREE char *out = xasprintf("%s.out", lane->stem);
    json_auto_t *report = json_load_file(out, 0, NULL);
    CLEANUP_FREE char *last = lane_describe_end(lane);
    CLEANUP_FREE char *shrunk =
        xasprintf("%s/shrunk.yaml", json_get_text(report, "directory"));
    json_t *finding = lane->ctx, *result = hunt_shrink_result(report);

    h->shrinking = false;
    tally_add(h->state, "shrink_ms",
              (clock_now_ns(clock_monotonic()) - lane->started_ns) / NS_PER_MS);
    if (report == NULL)
        json_object_set_new(result, "result", json_string(last));
    if (json_get_bool(result, "smaller"))
        hunt_set_scenario(h, finding, shrunk);
    /* A resumed hunt goes on with a shrink that a signal ended. */
    json_object_set_new(result, "done", json_boolean(!lane->signalled));
    json_object_set_new(finding, "shrunk", result);
    hunt_save(h, true);
}

bool
hunt_start_shrink(struct hunt *h)
{
    unsigned lanes = (h->pool.allowed + 1) / 2;
    json_t *finding;
    size_t i;

    if (h->shrinking)
        return false;
    json_array_foreach (json_object_get(h->state, "findings"), i, finding) {
        if (!h->shrinking && json_object_get(finding, "bundle") != NULL &&
            json_object_get(finding, "known") == NULL &&
            json_object_get(finding, "crash_point") == NULL &&
            !json_get_bool(json_object_get(finding, "shrunk"), "done"))
            hunt_shrink_finding(
                h, finding,
                lanes < HUNT_SHRINK_LANES_MAX ? lanes : HUNT_SHRINK_LANES_MAX);
    }
    return h->shrinking;
}
