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
#include "artifacts/untested.h"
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

/* Moves the text into a fact. */
static struct doc *
hunt_fact(struct doc *facts, const char *label, struct buf *text)
{
    struct doc *fact = doc_fact(facts, label, "%s", buf_text(text));

    buf_reset(text);
    return fact;
}

/* The same for a fact that a screen has no room for. */
static void
hunt_detail(struct doc *facts, const char *label, struct buf *text)
{
    doc_only(hunt_fact(facts, label, text), DOC_DETAIL);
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
hunt_event_facts(const json_t *hunt, struct doc *facts, struct buf *text)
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
    hunt_detail(facts, "events", text);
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
hunt_state_facts(const json_t *hunt, struct doc *facts, struct buf *text)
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
    hunt_detail(facts, "states", text);
    if (json_get_int(states, "skipped") > 0)
        buf_printf(text, "recordings not swept: %" PRId64 "; %.400s",
                   json_get_int(states, "skipped"),
                   json_get_text(states, "problem"));
    hunt_detail(facts, "states", text);
}

static void
hunt_walk_facts(const json_t *hunt, struct doc *facts, struct buf *text)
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
hunt_setting_facts(const json_t *hunt, struct doc *facts, struct buf *text)
{
    const json_t *lanes = json_object_get(hunt, "lanes");
    const char *name;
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
    hunt_detail(facts, "optional", text);
    pair_report_covered(hunt, text);
    hunt_detail(facts, "pairs", text);
    pair_report_sizes(hunt, text);
    hunt_detail(facts, "nodes", text);
    if (json_get_int(lanes, "samples") > 0)
        buf_printf(text, "%.1f trials at a time on average; limited by: %s",
                   json_get_number(lanes, "mean"),
                   json_get_text(lanes, "limit"));
    hunt_detail(facts, "lanes", text);
}

void
hunt_report_add_untested(struct doc *parent, const json_t *hunt)
{
    const json_t *states = json_object_get(hunt, "crash_states");
    struct doc *list = untested_report(parent, hunt);
    CLEANUP(strings_release) struct strings unmet = {0};
    struct buf *line = &doc_item(list, UNTESTED_LABEL, NULL)->text;
    const char *name, *value;
    json_t *runs, *values;

    pair_report_untried(hunt, line);
    line = &doc_item(list, UNTESTED_LABEL, NULL)->text;
    json_object_foreach (json_object_get(hunt, "knobs"), name, values)
        json_object_foreach (values, value, runs)
            if (json_integer_value(runs) == 0)
                buf_printf(line, "%s%s=%s",
                           line->len == 0 ? "knob values " : ", ", name, value);
    line = &doc_item(list, UNTESTED_LABEL, NULL)->text;
    json_object_foreach (json_object_get(hunt, "focused"), name, runs)
        if (json_integer_value(runs) == 0)
            buf_printf(line, "%s%s", line->len == 0 ? "" : ", ", name);
    if (line->len > 0)
        buf_puts(line, ": directed trials, each a plan of faults for one kind "
                       "of bug ('ordeal list trials'); none had a verdict");
    if (json_get_bool(states, "enabled") &&
        json_get_int(json_object_get(states, "tally"), "tried") == 0)
        doc_item(list, UNTESTED_LABEL, "crash states");
    json_object_foreach (json_object_get(hunt, "sometimes"), name, runs)
        if (!json_is_true(runs))
            strings_append(&unmet, name);
    untested_add_assertions(list, &unmet);
}

/* Why the hunt may have no verdict, and what to do about it. */
static void
hunt_problem_facts(const json_t *hunt, struct doc *facts, struct buf *text)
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
    untested_add_other_parts(facts, hunt);
}

static void
hunt_build_fact(const json_t *hunt, struct doc *facts, struct buf *text)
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

void
hunt_report_add_problems(struct doc *facts, const json_t *hunt)
{
    CLEANUP(buf_release) struct buf text = {.max = HUNT_FACT_MAX};

    hunt_problem_facts(hunt, facts, &text);
    hunt_build_fact(hunt, facts, &text);
}

void
hunt_report_add_coverage(struct doc *facts, const json_t *hunt)
{
    CLEANUP(buf_release) struct buf text = {.max = HUNT_FACT_MAX};
    int64_t spent_ms = json_get_int(hunt, "spent_ms");

    /* Statistics would hide why nothing ran. */
    if (json_get_int(hunt, "operations") == 0 &&
        json_array_size(json_object_get(hunt, "problems")) > 0)
        return;
    hunt_counts(&text, json_object_get(hunt, "trials"));
    if (hunt_trials(hunt) > 0 && spent_ms > 0)
        buf_printf(&text,
                   "; %" PRId64 " an hour, %" PRId64 " successful operations",
                   hunt_trials(hunt) * 3600000 / spent_ms,
                   json_get_int(hunt, "operations"));
    hunt_fact(facts, "trials", &text);
    if (json_object_size(json_object_get(hunt, "variants")) >
        json_array_size(json_object_get(hunt, "findings")))
        buf_printf(&text,
                   "trials with other faults may show other bugs: %s/variants",
                   json_get_text(hunt, "directory"));
    hunt_detail(facts, "variants", &text);
    hunt_counts(&text, json_object_get(hunt, "workloads"));
    hunt_fact(facts, "workloads", &text);
    buf_puts(&text, json_get_text(hunt, "not_shared"));
    hunt_fact(facts, "workloads", &text);
    hunt_counts(&text, json_object_get(hunt, "faults"));
    buf_puts(&text, text.len > 0 ? " (confirmed)" : "none confirmed");
    hunt_fact(facts, "faults", &text);
    hunt_counts(&text, json_object_get(hunt, "errors"));
    hunt_detail(facts, "errors", &text);
    hunt_setting_facts(hunt, facts, &text);
    hunt_state_facts(hunt, facts, &text);
    hunt_walk_facts(hunt, facts, &text);
    hunt_event_facts(hunt, facts, &text);
}

/* ---- a finding ---- */

/* Adds "NOTE: ordeal VERB PATH", and returns the command. 'note' may be NULL.
 */
static struct doc *
hunt_add_step(struct doc *parent, const char *label, const char *note,
              const char *verb, const char *path)
{
    struct doc *fact =
        doc_fact(parent, label, note == NULL ? NULL : "%s: ", note);
    struct doc *command = doc_add(fact, DOC_COMMAND, "ordeal %s ", verb);

    doc_path(command, path);
    return command;
}

/* Older releases stored only the whole command. */
static void
hunt_add_again(struct doc *parent, const json_t *finding, const char *dir)
{
    const char *options = json_get_string(finding, "again_options");
    CLEANUP_FREE char *scenario =
        xasprintf("%s/%s", dir, json_get_text(finding, "scenario"));
    struct doc *command;

    if (options == NULL) {
        doc_add(doc_fact(parent, "again", NULL), DOC_COMMAND, "%s",
                json_get_text(finding, "again"));
        return;
    }
    command = hunt_add_step(parent, "again", NULL, "run", scenario);
    doc_add(command, DOC_PLAIN, "%s", options);
    doc_output_of(command, dir);
}

void
hunt_report_add_steps(struct doc *parent, const json_t *finding,
                      const char *dir)
{
    const json_t *shrunk = json_object_get(finding, "shrunk");
    bool improved = json_get_bool(shrunk, "smaller") ||
                    json_get_is(shrunk, "outcome", "strengthened");
    /* The result differs from the outcome if the search ended early. */
    bool cut_short =
        json_get_int(shrunk, "failed") > 0 &&
        json_get_string(shrunk, "outcome") != NULL &&
        !json_get_is(shrunk, "result", json_get_text(shrunk, "outcome"));
    bool pinned = json_get_bool(finding, "pinned");
    CLEANUP_FREE char *bundle = hunt_report_bundle(dir, finding);
    CLEANUP_FREE char *own =
        xasprintf("%s/finding-%d%s", dir, (int)json_get_int(finding, "number"),
                  pinned ? "/pinned" : "");

    hunt_add_again(parent, finding, dir);
    if ((!improved || cut_short) && !json_get_bool(finding, "of_sweep") &&
        bundle != NULL && json_object_get(finding, "known") == NULL)
        doc_output_of(
            hunt_add_step(
                parent, "shrink",
                cut_short ? "not finished, so fewer faults may be enough"
                          : json_get_string_or(shrunk, "outcome", "not shrunk"),
                "shrink", bundle),
            dir);
    if (json_object_get(finding, "pinned") != NULL)
        hunt_add_step(parent, "replay", pinned ? NULL : "not pinned",
                      pinned ? "replay" : "pin", own);
}

static void
hunt_cause_facts(const json_t *finding, struct doc *facts)
{
    const json_t *shrunk = json_object_get(finding, "shrunk");
    json_t *item;
    size_t i;

    doc_fact(facts, "crashed at", "%s", json_get_text(finding, "crash_point"));
    doc_fact(facts, json_get_bool(shrunk, "smaller") ? "shrunk to" : "scenario",
             "%s", json_get_text(finding, "plan"));
    json_array_foreach (json_object_get(finding, "causes"), i, item)
        doc_fact(facts, "needs", "%s: %" PRId64 " run%s without it passed",
                 json_get_text(item, "fault"),
                 json_get_int(item, "passed_without"),
                 hunt_plural(json_get_int(item, "passed_without")));
    if (json_get_int(shrunk, "runs") > 0)
        doc_fact(facts, "recurs",
                 "in %" PRId64 " of %" PRId64 " runs of the scenario",
                 json_get_int(shrunk, "failed"), json_get_int(shrunk, "runs"));
}

/* A screen cuts the facts at the end first. */
void
hunt_report_add_facts(struct doc *facts, const json_t *hunt,
                      const json_t *finding)
{
    static const char *const saved[][2] = {{"state", "story"},
                                           {"data", "archive"},
                                           {"script", "script"},
                                           {"crash", "scenario"}};
    json_t *item;
    size_t i;

    doc_fact(facts, "expired", "%s", json_get_text(finding, "expired"));
    hunt_cause_facts(finding, facts);
    /* A merge counts the violations of a refused part, but not its trials. */
    hunt_duration(
        &doc_fact(facts, "seen",
                  "in %" PRId64 " of %" PRId64 " trials, first after ",
                  json_get_int(finding, "trials"),
                  MAX(json_get_int(finding, "trials"), hunt_trials(hunt)))
             ->text,
        json_get_int(finding, "found_ms"));
    doc_fact(facts, "hint", "%s",
             suspects_setting_hint(json_get_string(finding, "setting")) ?: "");
    json_array_foreach (json_object_get(finding, "signatures"), i, item)
        doc_fact(facts, "signature", "%.400s", json_string_value(item) ?: "");
    json_array_foreach (json_object_get(finding, "differences"), i, item)
        doc_fact(facts, "before it",
                 "%.200s (%" PRId64 " of %" PRId64 " failing, %" PRId64
                 " of %" PRId64 " passing trials)",
                 json_get_text(item, "event"), json_get_int(item, "failing"),
                 json_get_int(item, "of_failing"),
                 json_get_int(item, "passing"),
                 json_get_int(item, "of_passing"));
    for (i = 0; i < ARRAY_LEN(saved); i++)
        doc_only(doc_fact(facts, saved[i][0], "%s",
                          json_get_text(json_object_get(finding, "state"),
                                        saved[i][1])),
                 DOC_DETAIL);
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
