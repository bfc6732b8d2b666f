/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the analysis shows beside the verdicts: daemons that died, broken client
 * programs, a starved host, and assertions that were never met.
 */
#include "config.h"

#include <glob.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/load/misreads.h"
#include "harness/trial/trial-internal.h"
#include "systems/program/containers.h"
#include "systems/program/requests.h"

#define REMARK_UNMET_MAX 10
#define REMARK_FILES_MAX 3
#define REMARK_STARVED_S 2
#define CLIENTS_BROKEN_PERCENT_MAX 5
/* How base/program/talk.c begins a remark in a program's log. */
#define CLIENTS_REMARK "ordeal: "

/* Appends the first remark in the logs of the client programs. */
static void
remark_quote_client(const struct trial *t, struct buf *out)
{
    glob_t found = {0};
    bool quoted = false;

    dir_glob(t->deployment->runtime_dir, SYSTEM_CLIENTS_DIR "/client-*.log",
             &found);
    for (size_t i = 0; i < found.gl_pathc && !quoted; i++) {
        struct error ignored = {0};
        CLEANUP_FREE char *log = file_read(
            found.gl_pathv[i], COLLECT_FILE_BYTES_MAX, NULL, &ignored);
        const char *at = log == NULL ? NULL : strstr(log, CLIENTS_REMARK);

        if (at == NULL)
            continue;
        at += strlen(CLIENTS_REMARK);
        buf_printf(out, "; " SYSTEM_CLIENTS_DIR "%s: ",
                   strrchr(found.gl_pathv[i], '/'));
        text_plain(out, at, strcspn(at, "\n"));
        quoted = true;
    }
    globfree(&found);
}

/* An attempt with a broken program is unknown, which is sound but tests
 * nothing. */
static void
remark_clients(struct trial *t)
{
    const json_t *evidence = trial_result(t)->evidence;
    json_t *errors = json_object_get(evidence, "client_errors"), *count;
    long long total =
        json_get_int(json_object_get(evidence, "attempts"), "total");
    CLEANUP(buf_release) struct buf text = {.max = 4096};
    long long broken = 0;
    const char *error;

    if (json_object_size(errors) == 0)
        return;
    buf_printf(&text, "the client program failed: of %lld attempts,", total);
    json_object_foreach (errors, error, count) {
        buf_printf(&text, "%s %lld ended with %s", broken > 0 ? "," : "",
                   (long long)json_integer_value(count), error);
        broken += json_integer_value(count);
    }
    remark_quote_client(t, &text);
    /* Many libraries overrun their timeout while a node is paused or cut off.
     */
    if (json_array_size(json_object_get(evidence, "faults")) > 0)
        broken -= json_get_int(errors, "client_silent");
    if (broken * 100 > total * CLIENTS_BROKEN_PERCENT_MAX)
        trial_mark(t, STATUS_INSUFFICIENT, "%s", buf_text(&text));
    else
        trial_remark(t, "%s", buf_text(&text));
}

static void
remark_omitted(struct trial *t)
{
    CLEANUP_FREE char *names = requests_list_omitted(
        trial_system(t)->params, t->spec.scenario->workload);

    if (names != NULL)
        trial_remark(t, "%s", names);
}

/* The load of a manual trial does not know its faults. */
static void
remark_misreads(struct trial *t)
{
    const struct misreads m = misreads_of(t->load);

    if (m.doubted > 0)
        trial_remark(t, "%u %s despite a sign of trouble; the first was to %s",
                     m.doubted,
                     m.doubted == 1 ? "response counts as a success"
                                    : "responses count as successes",
                     m.doubt);
    if (m.unexplained > 0 && !t->spec.manual)
        trial_mark(t, STATUS_INSUFFICIENT,
                   "%u %s not understood, and no fault explains that; the "
                   "first was to %s",
                   m.unexplained,
                   m.unexplained == 1 ? "response was" : "responses were",
                   m.example);
    else if (m.count > 0)
        trial_remark(t,
                     "%u %s not understood, and so not checked; one was to %s",
                     m.count, m.count == 1 ? "response was" : "responses were",
                     m.example);
}

static void
remark_workload(struct trial *t)
{
    const json_t *mutations =
        json_get_path(trial_result(t)->evidence, "mutations");

    if (t->workload->vacuous != NULL)
        trial_mark(t, STATUS_INSUFFICIENT, "%s", t->workload->vacuous);
    /* The evidence "changes" is the sum over all workloads. */
    if (t->first->next != NULL && json_get_int(mutations, "total") > 0 &&
        json_get_int(mutations, "changes") == 0)
        trial_mark(t->first, STATUS_INSUFFICIENT,
                   "workload %s: no write succeeded", t->workload->ops->name);
    remark_clients(t);
    remark_omitted(t);
}

static void
remark_host(struct trial *t)
{
    const json_t *host = json_get_path(trial_result(t)->evidence, "host");
    double starved_s = json_get_number(host, "starved_seconds");

    if (starved_s >= REMARK_STARVED_S)
        trial_remark(t, "the host was starved for %.0f s (%s)", starved_s,
                     json_get_text(host, "starved"));
    if (json_get_bool(host, "full"))
        trial_remark(t, "the host's disk was full: %lld MiB free in %s",
                     (long long)json_get_int(host, "disk_min_mib"),
                     t->deployment->runtime_dir);
}

/* One remark for each service that wrote outside its volumes. */
static void
remark_containers(struct trial *t)
{
    json_auto_t *records =
        containers_read_records(bundle_dir(t->records.bundle));
    json_auto_t *seen = json_object();
    json_t *record;
    size_t i;

    json_array_foreach (records, i, record) {
        const json_t *files = json_object_get(record, "outside");
        const char *service = json_get_text(record, "service");
        CLEANUP(buf_release) struct buf names = {.max = REPORT_TEXT_BYTES_MAX};
        size_t count = json_array_size(files);

        if (count == 0 || json_object_get(seen, service) != NULL)
            continue;
        json_object_set_new(seen, service, json_true());
        for (size_t f = 0; f < count && f < REMARK_FILES_MAX; f++) {
            const json_t *name = json_array_get(files, f);

            buf_puts(&names, f == 0 ? "" : ", ");
            text_plain(&names, json_string_value(name),
                       json_string_length(name));
        }
        trial_remark(t,
                     "%s on %s wrote outside its volumes, where durability is "
                     "not tested: %s%s; if these are data, add their "
                     "directory to 'volumes'",
                     service, json_get_text(record, "node"), buf_text(&names),
                     count > REMARK_FILES_MAX ? ", ..." : "");
    }
}

/* Names the groups that a kind of fault could hit, and never did. */
static void
remark_spared(struct trial *t, const struct plan_entry *e, node_set could)
{
    const struct layout *l = &trial_system(t)->layout;
    CLEANUP(buf_release) struct buf names = {.max = REPORT_TEXT_BYTES_MAX};
    node_set hit = 0;
    json_t *fault;
    size_t i;

    json_array_foreach (json_get_path(trial_result(t)->evidence, "faults"), i,
                        fault) {
        for (unsigned n = 0; n < l->node_count; n++)
            if (json_get_is(fault, "fault", e->ops->name) &&
                json_array_has(json_object_get(fault, "nodes"),
                               t->deployment->provider.cluster.nodes[n].name))
                hit |= layout_group(l, l->node_count, n);
    }
    for (could &= hit == 0 ? 0 : ~hit; could != 0;) {
        unsigned first = node_set_at(could, 0);

        buf_printf(&names, "%s%s", names.len == 0 ? "" : ", ",
                   layout_role(l, first)->group);
        could &= ~layout_group(l, l->node_count, first);
    }
    if (names.len > 0)
        trial_remark(t, "no '%s' hit %s", e->ops->name, buf_text(&names));
}

static void
remark_groups(struct trial *t)
{
    const struct system *s = trial_system(t);
    const struct plan_entry *all = t->plan.entries;

    for (size_t i = 0; s->parts != NULL && i < t->plan.entry_count; i++) {
        node_set could = 0;
        bool first = true;

        for (size_t k = 0; first && k < t->plan.entry_count; k++) {
            if (all[k].ops != all[i].ops)
                continue;
            first = k >= i;
            if (all[k].spec.kind == TARGET_ONE && !all[k].ops->control)
                could |= plan_hosts(&all[k], s) & all[k].spec.scope;
        }
        if (first)
            remark_spared(t, &all[i], could);
    }
}

/* A pass under kills says nothing about the code that shuts a daemon down. */
static void
remark_graceful_restart(struct trial *t)
{
    const json_t *faults = json_object_get(trial_result(t)->evidence, "faults");

    if (t->spec.scenario->standard_faults &&
        result_verdict(trial_result(t)) == VERDICT_VALID &&
        json_array_find(faults, "fault", "kill") != NULL &&
        json_array_find(faults, "fault", "stop") == NULL)
        trial_remark(t, "graceful restarts were not tested; use --nemesis "
                        "stop, or a gate");
}

/* Drawn moves may miss a node, and a restart cures a stale address. */
static void
remark_drawn_moves(struct trial *t)
{
    bool drawn = false;

    for (size_t i = 0; i < t->plan.entry_count; i++) {
        const struct plan_entry *e = &t->plan.entries[i];

        drawn |= (e->ops->nodes & NODE_MOVES) != 0 &&
                 e->spec.kind != TARGET_NODES && e->spec.kind != TARGET_ALL;
    }
    if (drawn && t->plan.node_count > 1 &&
        result_verdict(trial_result(t)) == VERDICT_VALID)
        trial_remark(t,
                     "this run did not test the move of each node alone; use a "
                     "nightly gate, or --nemesis address-change:target=NODE");
}

static void
remark_sometimes(struct trial *t, json_t *sometimes)
{
    CLEANUP(buf_release) struct buf names = {.max = REPORT_TEXT_BYTES_MAX};
    const char *message;
    size_t unmet = 0;
    json_t *met;

    json_object_foreach (sometimes, message, met) {
        if (json_is_false(met) && unmet++ < REMARK_UNMET_MAX)
            buf_printf(&names, "%s'%s'", unmet > 1 ? ", " : "", message);
    }
    if (unmet > 0)
        trial_remark(t, "%zu of %zu sometimes assertions were not met: %s%s",
                     unmet, json_object_size(sometimes), buf_text(&names),
                     unmet > REMARK_UNMET_MAX ? ", ..." : "");
}

void
trial_repeat_remarks(struct trial *t, size_t first)
{
    for (size_t i = first; i < t->verdict.remark_count; i++)
        t->verdict.doubts[i] = true;
}

void
trial_remark_analysis(struct trial *t)
{
    json_t *text;
    size_t i, first_doubt;

    json_array_foreach (
        json_get_path(trial_result(t)->evidence, "unexplained_exits"), i, text)
        trial_remark(t, "%s", json_string_value(text));
    if (json_is_true(
            json_get_path(trial_result(t)->evidence, "assertions_empty")))
        trial_remark(t, "a daemon created its file of assertions and left it "
                        "empty: an SDK that buffers "
                        "its output, such as version 0.4.5 for C++, loses "
                        "failed assertions");
    for (struct trial *m = t; m != NULL; m = m->next)
        remark_workload(m);
    first_doubt = t->verdict.remark_count;
    for (struct trial *m = t; m != NULL; m = m->next)
        remark_misreads(m);
    FOR_EACH (checker, trial_result(t)->checkers)
        if (json_get_string(checker->details, "note") != NULL)
            trial_remark(t, "%s", json_get_string(checker->details, "note"));
    remark_graceful_restart(t);
    remark_drawn_moves(t);
    trial_repeat_remarks(t, first_doubt);
    remark_host(t);
    remark_containers(t);
    remark_groups(t);
    FOR_EACH (checker, trial_result(t)->checkers)
        remark_sometimes(t, json_object_get(checker->details, "sometimes"));
}
