/* SPDX-License-Identifier: Apache-2.0 */
/* The wording of a hunt's report, which all its forms share. */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/hunt/pair-table.h"
#include "artifacts/hunt/report.h"
#include "artifacts/suspects.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/process.h"
#include "base/text/quote.h"

#define HUNT_FACT_MAX 4096
#define HUNT_POINTS_SHOWN 3
/* Fewer trials than this without a new event say nothing. */
#define HUNT_PLATEAU_TRIALS 30
/* Minutes for a few trials, beyond twice the time that was too short. */
#define HUNT_ADVICE_MIN 3

static const char *
hunt_plural(int64_t count)
{
    return count == 1 ? "" : "s";
}

static int64_t
hunt_trials(const json_t *hunt)
{
    return json_get_int(hunt, "trial_count");
}

static void
hunt_duration(struct buf *out, int64_t ms)
{
    if (ms < 120000)
        buf_printf(out, "%" PRId64 " s", (ms + 500) / 1000);
    else
        buf_printf(out, "%" PRId64 " min", (ms + 30000) / 60000);
}

const char *
hunt_report_status(const json_t *hunt)
{
    if (json_get_is(hunt, "state", "finished"))
        return json_get_string_or(hunt, "status", "unknown");
    return json_get_is(hunt, "state", "running") &&
                   process_is_alive((pid_t)json_get_int(hunt, "pid"),
                                    (uint64_t)json_get_int(hunt, "start_ticks"))
               ? "running"
               : "interrupted";
}

unsigned
hunt_report_new_count(const json_t *hunt)
{
    unsigned count = 0;
    json_t *finding;
    size_t i;

    json_array_foreach (json_object_get(hunt, "findings"), i, finding)
        count += json_object_get(finding, "known") == NULL;
    return count;
}

json_t *
hunt_report_suspect_bundles(const json_t *hunt)
{
    json_t *paths = json_object(), *place;
    const char *signature;

    json_object_foreach (json_object_get(hunt, "suspect_bundles"), signature,
                         place) {
        if (json_is_string(place))
            json_object_set_new(paths, signature,
                                json_sprintf("%s/%s",
                                             json_get_text(hunt, "directory"),
                                             json_string_value(place)));
    }
    return paths;
}

void
hunt_report_headline(const json_t *hunt, struct buf *out)
{
    unsigned count = hunt_report_new_count(hunt);
    size_t known = json_array_size(json_object_get(hunt, "findings")) - count;

    if (count == 0)
        buf_printf(out, "no %sfinding", known > 0 ? "new " : "");
    else
        buf_printf(out, "%u finding%s", count, hunt_plural(count));
    if (known > 0)
        buf_printf(out, " (%s%zu known)", count > 0 ? "and " : "", known);
    buf_printf(out, " in %" PRId64 " trial%s", hunt_trials(hunt),
               hunt_plural(hunt_trials(hunt)));
}

/* Moves the text into the list, unless it is empty. */
static void
hunt_fact(json_t *facts, const char *label, struct buf *text)
{
    CLEANUP(buf_release) struct buf plain = {.max = HUNT_FACT_MAX * 3};

    text_plain(&plain, buf_text(text), text->len);
    if (text->len > 0)
        json_array_append_new(facts,
                              json_pack("[s, s]", label, buf_text(&plain)));
    buf_reset(text);
}

/* "kill 12, pause 3" */
static void
hunt_counts(struct buf *out, const json_t *counts)
{
    const char *name, *comma = "";
    json_t *count;

    json_object_foreach ((json_t *)counts, name, count) {
        buf_printf(out, "%s%s %lld", comma, name,
                   (long long)json_integer_value(count));
        comma = ", ";
    }
}

static void
hunt_event_facts(const json_t *hunt, json_t *facts, struct buf *text)
{
    const json_t *events = json_object_get(hunt, "events");
    int64_t last = json_get_int(events, "last_new_trial");

    if (json_get_int(events, "seen") == 0)
        return;
    buf_printf(text,
               "%" PRId64 " types of log line and file operation seen; a fault "
               "was aimed at %" PRId64 " of them",
               json_get_int(events, "seen"), json_get_int(events, "hit"));
    if (json_integer_value(json_get_path(hunt, "crash_points", "visited")) > 0)
        buf_puts(text, ", not counting the walk's crashes");
    hunt_fact(facts, "events", text);
    if (json_object_get(hunt, "parts") != NULL)
        return;
    if (last == 0)
        buf_puts(text, "no event that earlier hunts had not seen");
    else
        buf_printf(text,
                   "the last new event came in trial %" PRId64 " of %" PRId64
                   "%s",
                   last, hunt_trials(hunt),
                   4 * last > 3 * hunt_trials(hunt)
                       ? ": a longer hunt would reach more"
                   : 2 * last + HUNT_PLATEAU_TRIALS <= hunt_trials(hunt)
                       ? ": the search has leveled off"
                       : "");
    hunt_fact(facts, "coverage", text);
}

static void
hunt_state_facts(const json_t *hunt, json_t *facts, struct buf *text)
{
    const json_t *states = json_object_get(hunt, "crash_states");
    const json_t *tally = json_object_get(states, "tally");
    int64_t checked = json_get_int(tally, "checked"),
            failed = json_get_int(tally, "failed");
    int64_t tried = json_get_int(tally, "tried"),
            undecided = json_get_int(tally, "undecided");

    if (tried > 0)
        buf_printf(text,
                   "%" PRId64 " crash states: %" PRId64
                   " checked on the whole cluster, %" PRId64 " only started",
                   tried, checked, tried - checked - failed - undecided);
    if (failed > 0)
        buf_printf(text, ", %" PRId64 " failed", failed);
    if (undecided > 0)
        buf_printf(text, ", %" PRId64 " undecided", undecided);
    hunt_fact(facts, "states", text);
    if (json_get_int(states, "skipped") > 0)
        buf_printf(text, "recordings not swept: %" PRId64 "; %.400s",
                   json_get_int(states, "skipped"),
                   json_get_text(states, "problem"));
    hunt_fact(facts, "states", text);
}

static void
hunt_walk_facts(const json_t *hunt, json_t *facts, struct buf *text)
{
    const json_t *walk = json_object_get(hunt, "crash_points");
    const json_t *failed = json_object_get(walk, "failed");
    int64_t seen = json_get_int(walk, "seen"),
            visited = json_get_int(walk, "visited");
    int64_t survived = json_get_int(walk, "survived");
    int64_t partial = json_get_int(walk, "partial");
    int64_t undecided =
        visited - survived - partial - (int64_t)json_array_size(failed);

    if (seen == 0)
        return;
    buf_printf(text, "%" PRId64 " of %" PRId64 " crash points survived",
               survived, seen);
    if (json_get_int(walk, "earlier") > 0)
        buf_printf(text, " (%" PRId64 " in earlier hunts only)",
                   json_get_int(walk, "earlier"));
    if (json_array_size(failed) > 0)
        buf_printf(text, ", %zu failed", json_array_size(failed));
    if (partial > 0)
        buf_printf(text, ", %" PRId64 " with one outcome only", partial);
    if (undecided > 0)
        buf_printf(text, ", %" PRId64 " undecided", undecided);
    if (seen > visited)
        buf_printf(text, ", %" PRId64 " not visited", seen - visited);
    buf_printf(text, "; in round %" PRId64, json_get_int(walk, "round"));
    hunt_fact(facts, "walk", text);
    for (size_t i = 0; i < json_array_size(failed) && i < HUNT_POINTS_SHOWN;
         i++) {
        buf_printf(text, "no recovery after: %s",
                   json_string_value(json_array_get(failed, i)));
        hunt_fact(facts, "walk", text);
    }
}

static void
hunt_setting_facts(const json_t *hunt, json_t *facts, struct buf *text)
{
    const json_t *lanes = json_object_get(hunt, "lanes");
    const json_t *states = json_object_get(hunt, "crash_states");
    const char *name, *value;
    json_t *runs, *values;
    size_t i;

    json_array_foreach (json_object_get(hunt, "off"), i, values)
        buf_printf(text, "%s%s", i == 0 ? "to widen the search, add " : "; ",
                   json_string_value(values));
    hunt_fact(facts, "not used", text);
    json_object_foreach (json_object_get(hunt, "optional"), name, runs)
        buf_printf(text, "%s%s (%lld)",
                   text->len == 0 ? "trials that only report suspects: " : ", ",
                   name, (long long)json_integer_value(runs));
    hunt_fact(facts, "optional", text);
    pair_report_covered(hunt, text);
    hunt_fact(facts, "pairs", text);
    pair_report_untried(hunt, text);
    hunt_fact(facts, "untried", text);
    json_object_foreach (json_object_get(hunt, "knobs"), name, values)
        json_object_foreach (values, value, runs)
            if (json_integer_value(runs) == 0)
                buf_printf(text, "%s%s=%s",
                           text->len == 0 ? "knob values " : ", ", name, value);
    hunt_fact(facts, "untried", text);
    json_object_foreach (json_object_get(hunt, "focused"), name, runs)
        if (json_integer_value(runs) == 0)
            buf_printf(text, "%s%s", text->len == 0 ? "" : "; ", name);
    hunt_fact(facts, "untried", text);
    if (json_get_bool(states, "enabled") &&
        json_get_int(json_object_get(states, "tally"), "tried") == 0)
        buf_puts(text, "crash states");
    hunt_fact(facts, "untried", text);
    pair_report_sizes(hunt, text);
    hunt_fact(facts, "nodes", text);
    if (json_get_int(lanes, "samples") > 0)
        buf_printf(text, "%.1f trials at a time on average; limited by: %s",
                   json_get_number(lanes, "mean"),
                   json_get_text(lanes, "limit"));
    hunt_fact(facts, "lanes", text);
}

/* Why the hunt may have no verdict, and what to do about it. */
static void
hunt_problem_facts(const json_t *hunt, json_t *facts, struct buf *text)
{
    json_t *problems = json_object_get(hunt, "problems"), *item;
    size_t i;

    json_array_foreach (problems, i, item) {
        int64_t count = json_get_int(item, "count");

        buf_printf(text, "%" PRId64 " trial%s %s: %s", count,
                   hunt_plural(count), json_get_text(item, "status"),
                   json_get_text(item, "text"));
        if (json_get_string(item, "bundle") != NULL)
            buf_printf(text, " (%s)", json_get_text(item, "bundle"));
        hunt_fact(facts, "no verdict", text);
    }
    if (json_get_bool(hunt, "no_fault_tested") &&
        json_array_size(problems) == 0 &&
        json_get_int(hunt, "other_build_trials") == 0 &&
        strcmp(hunt_report_status(hunt), "insufficient") == 0 &&
        hunt_trials(hunt) > 0)
        buf_printf(text,
                   "the time ran out before a fault was injected; hunt for "
                   "longer, as with --time %" PRId64 "m",
                   HUNT_ADVICE_MIN +
                       2 * json_get_int(hunt, "spent_ms") / 60000);
    hunt_fact(facts, "advice", text);
    json_array_foreach (json_get_path(hunt, "parts", "notes"), i, item) {
        buf_puts(text, json_get_text(item, "text"));
        if (json_get_string(item, "directory") != NULL)
            buf_printf(text, ": %s", json_get_text(item, "directory"));
        hunt_fact(facts, "parts", text);
    }
}

static void
hunt_build_fact(const json_t *hunt, json_t *facts, struct buf *text)
{
    const char *change = json_get_string(hunt, "build_change");
    int64_t count = json_get_int(hunt, "other_build_trials");

    if (count == 0)
        return;
    buf_puts(text, "the system has changed");
    if (change != NULL)
        buf_printf(text, " (%s)", change);
    buf_printf(text,
               ": %" PRId64 " earlier trials count only for their findings",
               count);
    hunt_fact(facts, "builds", text);
}

json_t *
hunt_report_coverage(const json_t *hunt)
{
    CLEANUP(buf_release) struct buf text = {.max = HUNT_FACT_MAX};
    int64_t spent_ms = json_get_int(hunt, "spent_ms");
    json_t *facts = json_array(), *item;
    const char *name;

    /* Statistics would hide why nothing ran. */
    if (json_get_int(hunt, "operations") == 0 &&
        json_array_size(json_object_get(hunt, "problems")) > 0) {
        hunt_problem_facts(hunt, facts, &text);
        return facts;
    }
    hunt_counts(&text, json_object_get(hunt, "trials"));
    if (hunt_trials(hunt) > 0 && spent_ms > 0)
        buf_printf(&text,
                   "; %" PRId64 " an hour, %" PRId64 " successful operations",
                   hunt_trials(hunt) * 3600000 / spent_ms,
                   json_get_int(hunt, "operations"));
    hunt_fact(facts, "trials", &text);
    hunt_build_fact(hunt, facts, &text);
    if (json_object_size(json_object_get(hunt, "variants")) >
        json_array_size(json_object_get(hunt, "findings")))
        buf_printf(&text,
                   "trials with other faults may show other bugs: %s/variants",
                   json_get_text(hunt, "directory"));
    hunt_fact(facts, "variants", &text);
    hunt_counts(&text, json_object_get(hunt, "workloads"));
    hunt_fact(facts, "workloads", &text);
    buf_puts(&text, json_get_text(hunt, "not_shared"));
    hunt_fact(facts, "workloads", &text);
    hunt_counts(&text, json_object_get(hunt, "faults"));
    buf_puts(&text, text.len > 0 ? " (confirmed)" : "none confirmed");
    hunt_fact(facts, "faults", &text);
    hunt_counts(&text, json_object_get(hunt, "errors"));
    hunt_fact(facts, "errors", &text);
    hunt_setting_facts(hunt, facts, &text);
    hunt_state_facts(hunt, facts, &text);
    hunt_walk_facts(hunt, facts, &text);
    hunt_event_facts(hunt, facts, &text);
    json_object_foreach (json_object_get(hunt, "sometimes"), name, item) {
        if (!json_is_true(item))
            buf_printf(&text, "sometimes: %s", name);
        hunt_fact(facts, "never met", &text);
    }
    hunt_problem_facts(hunt, facts, &text);
    return facts;
}

static void
hunt_replay_fact(const char *dir, const json_t *finding, json_t *facts,
                 struct buf *text)
{
    bool pinned = json_get_bool(finding, "pinned");
    CLEANUP_FREE char *path =
        xasprintf("%s/finding-%d%s", dir, (int)json_get_int(finding, "number"),
                  pinned ? "/pinned" : "");

    if (json_object_get(finding, "pinned") == NULL)
        return;
    buf_puts(text, pinned ? "ordeal replay " : "not pinned: ordeal pin ");
    text_shell(text, path);
    hunt_fact(facts, "replay", text);
}

/* A finding that is not shrunk says so, with the command that would do it. */
static void
hunt_shrink_facts(const json_t *hunt, const json_t *finding, json_t *facts,
                  struct buf *text)
{
    const json_t *shrunk = json_object_get(finding, "shrunk");
    bool improved = json_get_bool(shrunk, "smaller") ||
                    json_get_is(shrunk, "outcome", "strengthened");
    /* The result differs from the outcome if the search ended early. */
    bool cut_short =
        json_get_int(shrunk, "failed") > 0 &&
        json_get_string(shrunk, "outcome") != NULL &&
        !json_get_is(shrunk, "result", json_get_text(shrunk, "outcome"));
    CLEANUP_FREE char *bundle =
        xasprintf("%s/%s", json_get_text(hunt, "directory"),
                  json_get_text(finding, "bundle"));
    json_t *item;
    size_t i;

    buf_puts(text, json_get_text(finding, "plan"));
    hunt_fact(facts,
              json_get_bool(shrunk, "smaller") ? "shrunk to" : "scenario",
              text);
    if ((!improved || cut_short) && !json_get_bool(finding, "of_sweep") &&
        json_object_get(finding, "bundle") != NULL &&
        json_object_get(finding, "known") == NULL) {
        buf_printf(text, "%s: ordeal shrink ",
                   cut_short
                       ? "not finished, so fewer faults may be enough"
                       : json_get_string_or(shrunk, "outcome", "not shrunk"));
        text_shell(text, bundle);
    }
    hunt_fact(facts, "shrink", text);
    json_array_foreach (json_object_get(finding, "causes"), i, item) {
        buf_printf(text, "%s: %" PRId64 " run%s without it passed",
                   json_get_text(item, "fault"),
                   json_get_int(item, "passed_without"),
                   hunt_plural(json_get_int(item, "passed_without")));
        hunt_fact(facts, "needs", text);
    }
    json_array_foreach (json_object_get(finding, "differences"), i, item) {
        buf_printf(text,
                   "%.200s (%" PRId64 " of %" PRId64 " failing, %" PRId64
                   " of %" PRId64 " passing trials)",
                   json_get_text(item, "event"), json_get_int(item, "failing"),
                   json_get_int(item, "of_failing"),
                   json_get_int(item, "passing"),
                   json_get_int(item, "of_passing"));
        hunt_fact(facts, "before it", text);
    }
}

json_t *
hunt_report_finding(const json_t *hunt, const json_t *finding)
{
    CLEANUP(buf_release) struct buf text = {.max = HUNT_FACT_MAX};
    const json_t *shrunk = json_object_get(finding, "shrunk");
    const char *dir = json_get_text(hunt, "directory");
    const char *hint =
        suspects_setting_hint(json_get_string(finding, "setting"));
    json_t *facts = json_array(), *signature;
    size_t i;

    buf_printf(&text, "%.400s", json_get_text(finding, "text"));
    hunt_fact(facts, "found", &text);
    /* A merge counts the violations of a refused part, but not its trials. */
    buf_printf(&text, "in %" PRId64 " of %" PRId64 " trials, first after ",
               json_get_int(finding, "trials"),
               MAX(json_get_int(finding, "trials"), hunt_trials(hunt)));
    hunt_duration(&text, json_get_int(finding, "found_ms"));
    hunt_fact(facts, "seen", &text);
    if (json_get_int(shrunk, "runs") > 0)
        buf_printf(&text, "in %" PRId64 " of %" PRId64 " runs of the scenario",
                   json_get_int(shrunk, "failed"),
                   json_get_int(shrunk, "runs"));
    hunt_fact(facts, "recurs", &text);
    buf_puts(&text, json_get_text(finding, "crash_point"));
    hunt_fact(facts, "crashed at", &text);
    hunt_shrink_facts(hunt, finding, facts, &text);
    buf_puts(&text, json_get_text(finding, "known"));
    hunt_fact(facts, "known", &text);
    buf_puts(&text, json_get_text(finding, "expired"));
    hunt_fact(facts, "expired", &text);
    json_array_foreach (json_object_get(finding, "signatures"), i, signature) {
        buf_printf(&text, "%.400s", json_string_value(signature));
        hunt_fact(facts, "signature", &text);
    }
    buf_puts(&text, hint == NULL ? "" : hint);
    hunt_fact(facts, "hint", &text);
    if (json_object_get(finding, "bundle") != NULL)
        buf_printf(&text, "%s/%s", dir, json_get_text(finding, "bundle"));
    hunt_fact(facts, "bundle", &text);
    buf_puts(&text, json_get_text(json_object_get(finding, "state"), "story"));
    hunt_fact(facts, "state", &text);
    buf_puts(&text,
             json_get_text(json_object_get(finding, "state"), "archive"));
    hunt_fact(facts, "data", &text);
    buf_puts(&text, json_get_text(json_object_get(finding, "state"), "script"));
    hunt_fact(facts, "script", &text);
    buf_puts(&text,
             json_get_text(json_object_get(finding, "state"), "scenario"));
    hunt_fact(facts, "crash", &text);
    buf_puts(&text, json_get_text(finding, "again"));
    hunt_fact(facts, "again", &text);
    hunt_replay_fact(dir, finding, facts, &text);
    return facts;
}

void
hunt_report_line(const json_t *hunt, int64_t shrinking, struct buf *out)
{
    const char *system = json_get_text(hunt, "system");

    buf_puts(out, "hunt ");
    text_plain(out, system, strlen(system));
    buf_puts(out, ": ");
    hunt_duration(out, json_get_int(hunt, "spent_ms"));
    buf_puts(out, " of ");
    hunt_duration(out, json_get_int(hunt, "budget_ms"));
    buf_puts(out, ", ");
    hunt_report_headline(hunt, out);
    if (shrinking != 0)
        buf_printf(out, ", shrinking finding %" PRId64, shrinking);
    buf_printf(out, ", %" PRId64 " events, %zu running\n",
               json_get_int(json_object_get(hunt, "events"), "seen"),
               json_array_size(json_object_get(hunt, "running")));
}
