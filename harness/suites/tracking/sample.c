/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/log.h"
#include "base/text/terminal.h"
#include "base/yaml.h"
#include "harness/suites/findings/scenarios.h"
#include "harness/suites/tracking/commit.h"
#include "harness/suites/tracking/sample.h"
#include "harness/suites/tracking/tracker.h"
#include "harness/trial/trial.h"
#include "systems/knobs.h"

#define SAMPLE_LABEL_WIDTH 8

/* Returns the key of the scenario in the record. The caller frees. */
static char *
sample_store_scenario(struct night_store *store, const struct sample *s)
{
    CLEANUP(stored_scenarios_release)
    struct stored_scenarios all = stored_scenarios_of(store, NULL);
    CLEANUP_FREE char *text =
        trial_scenario_text(&(struct trial_spec){.scenario = s->scenario,
                                                 .system_option = s->system,
                                                 .knob_options = s->knobs});
    json_auto_t *root =
        yaml_load_text("", text, strlen(text), &(struct error){0});

    stored_scenario_complete(root, s->scenario->provider, 0);
    return xstrdup_or_null(
               stored_scenarios_find(&all, root, s->scenario->window_ns))
               ?: night_store_put_file(store, root);
}

/* Findings belong to a choice of --knob, which a scenario has only among its
 * own knobs. Returns the largest choice with a finding that it fits, or NULL.
 */
static json_t *
sample_find_choice(const struct night_store *store, const struct scenario *s)
{
    const json_t *own = json_object_get(s->system_params, KNOBS_KEY);
    json_t *best = NULL, *value;
    const char *name;

    FOR_EACH (stored, store->nights) {
        const struct night *n = stored->night;
        bool fits = n->kind != NIGHT_SAMPLE && night_has_failure(n, s->system);

        json_object_foreach (n->knobs, name, value)
            fits &= json_equal(value, json_object_get(own, name));
        if (fits && json_object_size(n->knobs) > json_object_size(best))
            best = n->knobs;
    }
    return best;
}

static void
sample_add_trial(struct night *n, struct ledger_trial t,
                 const struct night_source *source, const char *key)
{
    CLEANUP(strings_release) struct strings signatures = {0};

    if (t.build.parts[BUILD_INPUTS] == NULL)
        return;
    t.stored = key;
    t.window_ns = source->sample->scenario->window_ns;
    for (size_t i = 0; i < t.finding_count; i++)
        if (!t.findings[i].excused)
            strings_add(&signatures, t.findings[i].signature);
    night_add_build(n, &t.build);
    if (signatures.count > 0)
        night_add_run(n, n->systems.items[0], &t, &signatures, false);
    if (night_trial_passes(&t, source->known))
        night_add_run(n, n->systems.items[0], &t, &(struct strings){0}, false);
}

struct night *
sample_night(struct night_store *store, const struct night_source *source)
{
    static const char *const suites[] = {"repeat", "shrink", "bisect"};
    const struct sample *s = source->sample;
    const struct night *old = night_store_find(store, s->dir, suites[s->kind]);
    struct night *n =
        old != NULL ? night_copy_header(old) : xcalloc(1, sizeof(*n));
    CLEANUP_FREE char *key = sample_store_scenario(store, s);

    n->format = NIGHT_FORMAT;
    n->kind = NIGHT_SAMPLE;
    n->started_s = n->started_s ?: clock_wall_ns() / NS_PER_S;
    string_set(&n->directory, basename(s->dir));
    string_set(&n->seed, suites[s->kind]);
    string_set(&n->suite, suites[s->kind]);
    if (s->commit != NULL)
        string_set(&n->commit, s->commit);
    strings_add(&n->systems, s->scenario->system);
    if (old == NULL) {
        n->knobs = json_incref(sample_find_choice(store, s->scenario));
        night_note_entries(n, source->known);
    }
    FOR_EACH (t, s->trials)
        sample_add_trial(n, *t, source, key);
    return n;
}

static bool
sample_is_wanted(const struct night_store *store, const char *system)
{
    FOR_EACH (stored, store->nights)
        if (night_has_failure(stored->night, system))
            return true;
    return false;
}

/* Prints the findings whose scenario has run. */
static void
sample_print(const struct tracked *all, const char *dir)
{
    CLEANUP(buf_release) struct buf text = {.max = DOC_BYTES_MAX};
    CLEANUP(doc_free_p) struct doc *d = doc_new();
    struct tracked own = {0};

    FOR_EACH (f, all->findings)
        if (f->tested_now)
            tracked_report_finding(d, LIST_ADD(own.findings, f),
                                   &(struct texts){0});
    tracked_report_next(d, tracked_find_urgent(&own, NULL), dir);
    doc_write_text(&text, d,
                   (struct doc_layout){DOC_LOG, 0, SAMPLE_LABEL_WIDTH});
    terminal_print(stdout, buf_text(&text), SAMPLE_LABEL_WIDTH);
    list_release(&own.findings.list);
}

void
sample_record(const struct sample *s, bool quiet)
{
    CLEANUP(tracker_release) struct tracker tracker = {0};
    CLEANUP(tracked_release) struct tracked view = {0};
    CLEANUP(known_release) struct known known = {0};
    const struct night_source source = {.dir = s->dir,
                                        .known = &known,
                                        .sample = s,
                                        .ledger = &(struct ledger){0}};
    struct error err = {0};

    if (s->trials.count == 0 || s->scenario == NULL ||
        s->scenario->expect != NULL || s->scenario->tamper != NULL)
        return;
    tracker_open(&tracker, s->dir, s->output,
                 commit_directory_of(s->scenario->system_path));
    if (!sample_is_wanted(&tracker.store, s->scenario->system))
        return;
    if (known_load(&known, NULL,
                   s->scenario->system_path ?: s->scenario->system,
                   clock_wall_ns(), &err) < 0)
        log_warning("findings", "%s, continuing", err.text);
    tracker_advance(&tracker, &source, TRACK_END, &view);
    if (tracker.store.failure.kind != ERROR_NONE)
        log_warning("findings", "the runs are not on record: %s",
                    tracker.store.failure.text);
    else if (!quiet)
        sample_print(&view, s->dir);
}

void
sample_release(struct sample *s)
{
    scenario_free_p(&s->scenario);
    list_release(&s->trials.list);
}
