/* SPDX-License-Identifier: Apache-2.0 */
/* The end of a hunt: its verdict, what it never ran, and its report. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/functions.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/print.h"
#include "base/signals.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "nemesis/plan/fault-names.h"

static void
hunt_add_tested(const struct hunt *h, const struct ledger_trial *t,
                struct strings *tested)
{
    /* An imported trial has no workload, but the hunt has their sums. */
    if (t->workload != NULL)
        strings_add(tested, t->workload);
    else
        FOR_EACH (workload, h->state.workloads)
            strings_add(tested, workload->name);
    for (size_t i = 0; i < t->property_count; i++)
        if (t->properties[i].workload != NULL &&
            t->properties[i].state != PROPERTY_UNKNOWN &&
            t->properties[i].state != PROPERTY_UNTESTED)
            strings_add(tested, t->properties[i].workload);
    for (size_t i = 0; i < t->fault_count; i++) {
        if (t->faults[i].confirmed > 0)
            strings_add(tested, t->faults[i].kind);
        if (t->faults[i].first_start)
            strings_add(tested, WALK_FIRST_START);
    }
}

/* Returns the workloads and the confirmed faults of trials with a verdict. */
static struct strings
hunt_list_tested(const struct hunt *h, const struct ledger_verdict *v)
{
    struct strings tested = {0};

    for (size_t i = 0; i < h->pool.ledger.count; i++) {
        const struct ledger_trial *t = h->pool.ledger.trials[i];
        enum run_status status = verdict_of_trial(t, NULL, &h->known).status;

        if (status == STATUS_VIOLATION ||
            (status == STATUS_PASSED && t->purpose == PURPOSE_SEARCH &&
             v->counts[i]))
            hunt_add_tested(h, t, &tested);
    }
    if (h->state.crash_points.visited > 0)
        strings_add(&tested, WALK_NAME);
    return tested;
}

/* Returns whether --nemesis asks for the class, and a hunt has faults for it.
 */
static bool
hunt_draws_class(const struct swarm *s, const char *class)
{
    FOR_EACH (kind, s->kinds.enabled)
        if (string_is(kinds_get(&s->kinds, kind)->class, class))
            return true;
    for (enum upgrade_path path = 0; path < UPGRADE_PATH_COUNT; path++)
        if ((s->upgrade_paths >> path & 1) != 0 &&
            string_is(upgrades_class(path), class))
            return true;
    return false;
}

void
hunt_set_scope(struct hunt *h)
{
    struct scope *scope = &h->state.scope;
    bool by_default =
        kinds_listed(h->swarm.options->nemesis ?: KINDS_DEFAULT, KINDS_DEFAULT);

    scope_release(scope);
    /* The rows of a gate test its promises. */
    if (!h->options->part.of_gate && !h->state.part.of_gate)
        scope_add(scope, &h->subject, &h->swarm.families);
    for (size_t i = scope->count; i-- > 0;) {
        const struct promise *p = scope->items[i];

        if (p->class != NULL && !hunt_draws_class(&h->swarm, p->class) &&
            (!by_default || p->obstacle == NULL))
            scope_remove(scope, i);
    }
    scope_require_main_kinds(scope, &h->subject, &h->swarm.kinds.enabled);
}

/* Kinds of fault are named as --nemesis has them, or else by their class. */
static struct strings
hunt_list_asked(const struct hunt *h)
{
    const struct swarm *s = &h->swarm;
    const char *wanted = s->options->nemesis;
    struct strings asked = {0};

    FOR_EACH (kind, s->kinds.enabled) {
        bool named =
            kinds_listed(wanted, kind) && fault_names_resolve(kind) != NULL;

        strings_add(&asked, named ? kind : DICT_GET(s->kinds.all, kind)->class);
    }
    FOR_EACH (p, h->state.scope)
        if (p->obstacle != NULL)
            strings_add(&asked, p->class);
    for (enum upgrade_path path = 0; path < UPGRADE_PATH_COUNT; path++)
        if (s->upgrade_paths >> path & 1)
            strings_add(&asked, upgrades_class(path));
    if (s->first_start)
        strings_add(&asked, WALK_FIRST_START);
    if (s->whole_walk)
        strings_add(&asked, WALK_NAME);
    strings_add_all(&asked, &s->families);
    return asked;
}

static void
hunt_note_never_ran(struct hunt *h, const struct ledger_verdict *v)
{
    struct strings asked = hunt_list_asked(h);
    struct strings tested = hunt_list_tested(h, v);

    strings_release(&h->state.never_ran);
    FOR_EACH (name, asked) {
        bool ran = strings_have(&tested, name);

        FOR_EACH (fault, tested)
            ran |= fault_names_include(name, fault);
        if (!ran)
            strings_append(&h->state.never_ran, name);
    }
    strings_release(&asked);
    strings_release(&tested);
}

void
hunt_note_verdict(struct hunt *h, struct ledger_verdict *v)
{
    struct hunt_state *s = &h->state;

    s->status = v->status;
    exposure_move(&s->properties, &v->exposure);
    s->no_fault_tested = v->faults_asked && !v->faults_tested;
    s->other_build_trials = (int64_t)v->other_build_count;
    string_set(&s->build_change, v->build_change);
}

void
hunt_judge(struct hunt *h)
{
    struct hunt_state *s = &h->state;
    const struct verdict_plan plan = {
        .all_workloads =
            s->workloads.count >= json_object_size(h->subject.families),
        .partial = s->part.count > 0,
        .faults = h->swarm.kinds.enabled.count > 0 || h->swarm.first_start ||
                  h->swarm.whole_walk || h->swarm.upgrade_paths != 0,
        .unfinished = signals_came(),
        .stalled = s->calibration.stalled,
        .aimed = h->subject.system->status != NULL && s->workloads.count > 0 &&
                 s->faults.count > 0,
        .scope = &s->scope,
        .roles = &s->roles,
        .strict = s->strict};
    CLEANUP(verdict_release) struct ledger_verdict v = {0};

    verdict_decide(&h->pool.ledger, &plan, &h->known, &v);
    hunt_note_verdict(h, &v);
    hunt_note_never_ran(h, &v);
    s->gaps = v.gaps;
    s->all_workloads = plan.all_workloads;
    s->part.judged = true;
    s->part.search = v.search;
    part_seal(&s->part, h->pool.dir, &h->known);
}

static void
hunt_print(const struct hunt *h)
{
    const struct doc_layout layout = doc_layout_of_stdout(HUNT_LABEL_WIDTH);
    CLEANUP(buf_release) struct buf text = {.max = DOC_BYTES_MAX};
    CLEANUP(doc_free_p)
    struct doc *report = hunt_report_new(h->saved, h->pool.dir, layout);

    doc_write_text(&text, report, layout);
    fputs(buf_text(&text), stdout);
}

int
hunt_conclude(struct hunt *h, struct error *err)
{
    const struct error *failure = &h->pool.failure;

    h->state.stage = signals_came() || failure->kind != ERROR_NONE
                         ? HUNT_INTERRUPTED
                         : HUNT_FINISHED;
    hunt_track(h, TRACK_ALL);
    hunt_track(h, TRACK_END);
    functions_save_campaign(h->pool.dir);
    hunt_save_all(h);
    gate_live_end(&h->live);
    if (h->options->as_json)
        print_json(stdout, h->saved);
    else if (!h->options->silent)
        hunt_print(h);
    if (failure->kind == ERROR_NONE)
        return 0;
    if (h->state.status == STATUS_VIOLATION) {
        log_error("hunt", "%s", failure->text);
        return 0;
    }
    *err = *failure;
    return -1;
}
