/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes findings from the fields of the checkers' entries. An entry has a
 * finding for each of its "witnesses", or else for each of its "crashes", or
 * else one. The entries of older releases are a subset of today's.
 *
 * A signature is the same in every run, on every node and with every seed:
 *
 *   linearizable: register, stale read
 *   list-append: G-single
 *   api_durability: GET /orders/{id} state
 *   unexpected_exit: etcd, signal 6: tocommit(#) is out of range at commitTo
 *   unexpected_exit: db, exit status 1: bad header (empty newest log.*)
 */
#include "config.h"

#include <signal.h>
#include <sys/param.h>

#include "analyzer/analysis.h"
#include "analyzer/calls/access.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/formats/names.h"
#include "analyzer/judge/findings.h"
#include "analyzer/losses/losses.h"
#include "analyzer/own/own.h"
#include "analyzer/table/jobs.h"
#include "analyzer/table/notes.h"
#include "base/json-get.h"
#include "base/map.h"

#define SIGNATURE_MAX 1024

struct findings {
    struct result_findings *all;
    const char *workload;
    const struct table *table; /* or NULL */
    const struct checker_result *entry;
};

/* Returns the first finding of the anomaly, or NULL. A NULL checker is any. */
static struct result_finding *
findings_of(const struct result_findings *all, const char *checker,
            enum anomaly a)
{
    FOR_EACH (f, *all)
        if (f->found == a &&
            (checker == NULL || string_is(f->checker, checker)))
            return f;
    return NULL;
}

/* ---- where and when ---- */

static void
findings_add_node(const struct table *t, uint32_t node, struct strings *nodes)
{
    if (node != 0)
        strings_add(nodes, t->names[node]);
}

int64_t
findings_time_ns(const struct table *t, int64_t event)
{
    return (int64_t)((uint64_t)table_time(t, (uint32_t)event) -
                     (uint64_t)json_get_int(t->meta, "zero_ns"));
}

/* Adds the nodes of the events, and the time of the last one or of its
 * response. */
static void
findings_locate(const struct table *t, struct result_finding *finding)
{
    struct strings *nodes = &finding->nodes;
    const struct attempts *a = &t->attempts;
    struct map events = {0};
    int64_t last = -1;

    for (size_t k = 0; k < finding->events.count; k++) {
        int64_t number = finding->events.items[k];
        const struct job_call *call = jobs_call_at(t->jobs, (uint32_t)number);

        if (number < 0 || number >= t->event_count)
            continue;
        if (call != NULL)
            findings_add_node(t, call->node, nodes);
        *map_put(&events, map_key((uint64_t)number)) = 1;
        last = number > last ? number : last;
    }
    for (uint32_t i = 0; i < a->count && a->invoke[i] <= last; i++) {
        const struct answer *answer =
            a->answer[i] == TABLE_NONE ? NULL : &t->answers[a->answer[i]];

        if (map_get(&events, map_key(a->invoke[i])) == MAP_NONE &&
            map_get(&events, map_key(a->complete[i])) == MAP_NONE)
            continue;
        findings_add_node(
            t, answer != NULL && answer->node != 0 ? answer->node : a->node[i],
            nodes);
        if (answer != NULL && a->complete[i] > last)
            last = a->complete[i];
    }
    for (size_t k = 0; k < finding->events.count; k++) {
        const struct remark *r = notes_at(t, finding->events.items[k]);

        if (r != NULL)
            findings_add_node(t, r->node, nodes);
    }
    if (last >= 0)
        finding->time_ns = optional_int_of(findings_time_ns(t, last));
    map_release(&events);
}

static void
findings_backdate(struct result_finding *finding, int64_t time_ns)
{
    finding->time_ns.value = MIN(finding->time_ns.value, time_ns);
}

static bool
findings_reads_are_linearizable(const struct table *t)
{
    static const char lists[] = "list-append:";

    if (!json_is_false(json_object_get(t->meta, "stale_reads")))
        return false;
    if (strncmp(t->model, lists, strlen(lists)) == 0)
        return analyzer_level_is_real_time(t->model + strlen(lists));
    return strcmp(t->model, "set-full") == 0 ||
           strcmp(t->model, "list-append") == 0 ||
           strcmp(t->model, "total-queue") == 0;
}

/* Returns the time of the first stale read, or INT64_MAX. */
static int64_t
findings_first_stale_ns(const struct result_findings *all)
{
    int64_t first_ns = INT64_MAX;

    FOR_EACH (f, *all)
        if (f->real_time || checker_decides(checker_declaration(f->checker),
                                            PROPERTY_STALE_READ))
            first_ns = MIN(first_ns, f->time_ns.value);
    return first_ns;
}

static void
findings_backdate_loss(struct workload_result *result, const struct table *t,
                       const char *history)
{
    struct result_finding *loss =
        findings_of(&result->findings, t->model, FOUND_LOST);
    int64_t shown_ns;

    if (loss == NULL || !findings_reads_are_linearizable(t))
        return;
    shown_ns = losses_first_shown_ns(history, json_get_int(t->meta, "zero_ns"));
    if (shown_ns < findings_first_stale_ns(&result->findings))
        findings_backdate(loss, shown_ns);
}

/* Returns the invalid checker that can mistake a loss for a stale read, or
 * NULL. */
static const char *
findings_loss_checker(const struct workload_result *result,
                      const struct model_ops *m)
{
    const char *name = m->step != NULL            ? CHECKER_LINEARIZABLE
                       : m->access == access_bank ? "stale_read"
                                                  : m->name;

    return result_checker_is(result, name, CHECKED_INVALID) ? name : NULL;
}

void
findings_add_loss(struct workload_result *result, const struct table *t,
                  const char *history)
{
    const struct model_ops *m = model_find(t->model);
    const char *checker = m == NULL || m->access == NULL
                              ? NULL
                              : findings_loss_checker(result, m);
    struct result_findings *all = &result->findings;
    const struct result_finding *missing =
        findings_of(all, NULL, FOUND_EFFECT_MISSING);
    struct result_finding *loss;

    findings_backdate_loss(result, t, history);
    /* A repeated transfer looks like the loss of its reverse. */
    if (checker == NULL || findings_of(all, m->name, FOUND_LOST) != NULL ||
        (m->access == access_bank &&
         findings_of(all, NULL, FOUND_EFFECT_TWICE) != NULL))
        return;
    loss = losses_find(history, json_get_int(t->meta, "zero_ns"), checker);
    if (loss == NULL)
        return;
    /* A doubtful loss only qualifies a stale read. A broken invariant already
     * says that the balances are wrong. */
    if (loss->found == FOUND_STALE_READ
            ? findings_of(all, CHECKER_LINEARIZABLE, FOUND_STALE_READ) == NULL
            : m->access == access_bank &&
                  result_checker_is(result, m->name, CHECKED_INVALID) &&
                  loss->found != FOUND_LOST) {
        schema_free(&result_finding_schema, loss);
        return;
    }
    /* A known retry without effect has always stood for its lost amount. */
    if (missing != NULL &&
        (m->access == access_bank || m->access == access_counter))
        string_set(&loss->former, missing->signature);
    LIST_ADD(*all, loss);
}

/* ---- signatures ---- */

/* What a finding is called, and how a user can accept it. */
struct finding_name {
    const char *signature, *former, *anomaly, *setting;
    enum anomaly found;
    bool real_time;
};

/* The entries of older releases may have no witness. */
static void
findings_append(struct findings *f, struct finding_name name,
                const struct result_witness *witness)
{
    static const struct result_witness none;
    const struct result_witness *w = witness ?: &none;
    const struct event_list *events =
        w->events.present ? &w->events : &w->lines;
    struct result_finding *finding = xcalloc(1, sizeof(*finding)), *same;

    *finding = (struct result_finding){.signature = result_text(name.signature),
                                       .checker = xstrdup(f->entry->checker),
                                       .anomaly = result_text(name.anomaly),
                                       .key = result_text(w->key),
                                       .text = xstrdup(w->text ?: ""),
                                       .setting = result_text(name.setting),
                                       .found = name.found,
                                       .real_time = name.real_time};
    if (!string_is(name.former, name.signature))
        finding->former = result_text(name.former);
    for (size_t i = 0; i < events->count; i++)
        event_list_add(&finding->events, events->items[i]);
    strings_add_all(&finding->accused, &w->accused);
    if (f->table != NULL)
        findings_locate(f->table, finding);
    /* The witness is the shortest cycle, which need not be the first. */
    if (f->table != NULL && w->first_event > 0 &&
        w->first_event < f->table->event_count)
        findings_backdate(finding, findings_time_ns(f->table, w->first_event));
    same = result_finding(f->all, finding->signature);
    if (same == NULL)
        LIST_ADD(*f->all, TAKE(finding));
    else if (finding->time_ns.present)
        findings_backdate(same, finding->time_ns.value);
    schema_free(&result_finding_schema, finding);
}

/* No setting is offered for a defect, such as SIGSEGV or a failed assertion, or
 * for a failed start. */
static const char *
findings_crash_setting(const struct findings *f,
                       const struct result_witness *crash)
{
    const struct event_list *events = &crash->events;
    const char *setting = checker_declaration(f->entry->checker)->setting;
    const struct remark *last;

    if (f->table == NULL || events->count == 0)
        return setting;
    if (crash_is_defect(notes_at(f->table, events->items[0])))
        return NULL;
    last = notes_at(f->table, events->items[events->count - 1]);
    if (last != NULL && remark_is_note(last, "exit") &&
        (fields_get(&last->fields, "status") != NULL ||
         fields_number(&last->fields, "signal") == SIGABRT) &&
        crash_failed_start(f->table, last) == NULL)
        return "exits";
    return setting;
}

/* Adds the finding of an anomaly of the table. Without one, the finding is
 * named after its checker. */
static void
findings_add_anomaly(struct findings *f, const char *id,
                     const struct result_witness *witness)
{
    const char *checker = f->entry->checker, *suffix;
    const struct anomaly_info *info = anomaly_lookup(id);
    struct finding_name name = {.found = anomaly_find(id, &suffix)};
    bool linearizable = string_is(checker, CHECKER_LINEARIZABLE);
    const char *joint = linearizable ? ", " : ": ";
    CLEANUP_FREE char *bare = linearizable
                                  ? xasprintf("%s: %s", checker, f->workload)
                                  : xstrdup(checker);
    CLEANUP_FREE char *family =
        xasprintf("%.*s", (int)strcspn(checker, ":"), checker);
    const char *shape = witness == NULL ? NULL : witness->shape;
    CLEANUP_FREE char *whole =
        shape != NULL
            ? xasprintf("%s%s%s", bare, joint, shape)
            : xasprintf("%s%s%s%s", bare, joint, info->signature, suffix);
    CLEANUP_FREE char *former = NULL;
    enum rank rank;

    name.signature =
        info == anomaly_info(FOUND_NONE) || names_alike(checker, id) ? bare
                                                                     : whole;
    name.former = shape != NULL || (info->released != NULL &&
                                    names_have(info->released, family))
                      ? whole
                      : bare;
    if (witness != NULL && witness->former != NULL)
        name.former = former =
            xasprintf("%s%s%s", bare, joint, witness->former);
    name.anomaly = anomaly_name(id, &rank) ?: info->signature;
    name.real_time = string_is(suffix, ANOMALY_REAL_TIME);
    if (!linearizable) {
        const char *declared =
            info->setting ?: checker_declaration(checker)->setting;

        name.setting = f->entry->setting ?: declared;
    }
    findings_append(f, name, witness);
}

/* Appends a part of a signature, unless it is absent or empty. */
static void
findings_put_part(struct buf *out, const char *before, const char *part,
                  const char *after)
{
    if (part != NULL && part[0] != '\0')
        buf_printf(out, "%s%s%s", before, part, after);
}

/* Each crash is a finding, so that a known one does not hide a new one. */
static void
findings_add_crash(struct findings *f, const struct result_witness *crash)
{
    CLEANUP(buf_release) struct buf masked = {.max = SIGNATURE_MAX};
    const char *test = crash->test ?: "";
    CLEANUP_FREE char *named = xasprintf("%s: %s", f->entry->checker, test);
    CLEANUP_FREE char *former = NULL;
    enum rank rank;
    struct finding_name name = {
        .anomaly = anomaly_name(f->entry->anomaly ?: "", &rank) ?: "crash",
        .setting = findings_crash_setting(f, crash)};

    buf_puts(&masked, f->entry->checker);
    findings_put_part(&masked, ": ", crash->exit, "");
    findings_put_part(&masked, ": ", crash->line, "");
    findings_put_part(&masked, " at ", crash->frame, "");
    name.former = former = xstrdup(buf_text(&masked));
    findings_put_part(&masked, ": ", crash->error, "");
    findings_put_part(&masked, " (", crash->shape, ")");
    /* A test goes by its name: its line may have a message that varies. */
    name.signature = test[0] == '\0' ? buf_text(&masked) : named;
    findings_append(f, name, crash);
}

/* Whether the entry's name has the anomaly depends on the order of witnesses.
 */
static void
findings_add_own(struct findings *f)
{
    CLEANUP_FREE char *name = xstrdup(f->entry->anomaly ?: f->entry->checker);
    CLEANUP_FREE char *signature =
        xasprintf(OWN_CHECKER ": %s, %s", f->workload, name);

    for (char *c = name; (c = strchr(c, '-')) != NULL;)
        *c = ' ';
    findings_append(
        f, (struct finding_name){.signature = signature, .anomaly = name},
        f->entry->witness);
}

static void
findings_add_entry(struct findings *f)
{
    const struct checker_result *entry = f->entry;
    const struct result_witnesses *items =
        entry->witnesses.count > 0 ? &entry->witnesses : &entry->crashes;

    if (checker_names_anomalies(entry->checker))
        findings_add_own(f);
    else if (items->count == 0)
        findings_add_anomaly(f, entry->anomaly ?: "", entry->witness);
    FOR_EACH (item, *items) {
        if (entry->crashes.count > 0)
            findings_add_crash(f, item);
        else
            findings_add_anomaly(f, item->anomaly ?: "", item);
    }
}

static void
findings_add_checkers(struct workload_result *result, const char *workload,
                      const struct table *t)
{
    FOR_EACH (entry, result->checkers) {
        bool wanted = entry->verdict == CHECKED_INVALID;

        FOR_EACH (finding, result->findings)
            wanted &= !string_is(finding->checker, entry->checker);
        if (wanted)
            findings_add_entry(
                &(struct findings){&result->findings, workload, t, entry});
    }
}

/* A model reports the effect of a wrong retry too, under a signature that users
 * may have stored. That signature also matches the retry's finding. */
static void
findings_link_effects(struct result_findings *all)
{
    static const enum anomaly links[][2] = {
        {FOUND_EFFECT_TWICE, FOUND_COUNTER_HIGH},
        {FOUND_EFFECT_TWICE, FOUND_DUPLICATE_ELEMENT},
        {FOUND_EFFECT_TWICE, FOUND_DUPLICATE_ELEMENTS},
        {FOUND_EFFECT_TWICE, FOUND_DUPLICATE_DELIVERY},
        {FOUND_EFFECT_TWICE, FOUND_DUPLICATE_VALUE},
        {FOUND_EFFECT_MISSING, FOUND_COUNTER_LOW},
        {FOUND_EFFECT_MISSING, FOUND_LOST},
    };

    for (size_t i = 0; i < ARRAY_LEN(links); i++) {
        struct result_finding *retry = findings_of(all, NULL, links[i][0]);
        const struct result_finding *model =
            findings_of(all, NULL, links[i][1]);

        if (retry != NULL && model != NULL)
            string_set(&retry->former, model->signature);
    }
}

static const char *
findings_workload(const struct table *t)
{
    return json_get_string_or(t->meta, "workload", t->model);
}

/* No wait helps a daemon that has crashed, has logged a defect, or does not run
 * after the last heal. 't' may be NULL. */
static void
findings_drop_waits(struct result_findings *all, const struct table *t)
{
    const struct remark *ready = t == NULL ? NULL : table_last_note(t, "ready");
    bool crashed = ready != NULL && fields_get(&ready->fields, "nodes") != NULL;

    FOR_EACH (f, *all)
        crashed |=
            checker_is(f->checker, CHECKER_CRASH) ||
            (checker_is(f->checker, CHECKER_PANIC) && f->setting == NULL);
    FOR_EACH (f, *all)
        if (crashed && checker_is(f->checker, CHECKER_OUTAGE))
            free(TAKE(f->setting));
}

void
findings_add(struct workload_result *result, const struct table *t)
{
    const char *workload = t != NULL ? findings_workload(t) : result->model;

    findings_add_checkers(result, workload ?: "", t);
    findings_link_effects(&result->findings);
    findings_drop_waits(&result->findings, t);
}

/* Takes the finding. */
static struct result_suspect
findings_to_suspect(struct result_finding *f)
{
    struct result_suspect s = {.signature =
                                   xasprintf("excused: %s", f->signature),
                               .former = xstrdup(f->signature),
                               .kind = xstrdup("excused"),
                               .text = xstrdup(f->text),
                               .serious = true,
                               .count = 1,
                               .events = f->events,
                               .time_ns = f->time_ns};

    strings_add_all(&s.nodes, &f->nodes);
    f->events = (struct event_list){0};
    schema_free(&result_finding_schema, f);
    return s;
}

void
findings_add_excused(struct workload_result *result, const struct table *t)
{
    struct result_findings all = {0};

    FOR_EACH (entry, result->checkers) {
        struct findings f = {&all, findings_workload(t), t, entry};

        FOR_EACH (crash, entry->excused)
            findings_add_crash(&f, crash);
        if (entry->excused.count == 0 && entry->infra)
            findings_add_entry(&f);
    }
    FOR_EACH (finding, all)
        *LIST_NEW(result->suspects) = findings_to_suspect(finding);
    list_release(&all.list);
}

/* ---- bundles ---- */

/* Older histories have no "zero_ns": their first event began the first phase.
 */
static void
findings_shift(const char *bundle, int64_t start_ns,
               struct result_findings *all)
{
    CLEANUP_FREE char *history = analyzer_history_path(bundle);
    struct error ignored = {0};
    struct history_reader *r = history_reader_open(history, &ignored);
    struct event first;

    if (r != NULL &&
        json_object_get(history_reader_meta(r), "zero_ns") == NULL &&
        history_next(r, &first, &ignored) > 0) {
        FOR_EACH (finding, *all)
            if (finding->time_ns.present)
                finding->time_ns.value =
                    (int64_t)((uint64_t)finding->time_ns.value -
                              (uint64_t)first.time_ns + (uint64_t)start_ns);
    }
    history_reader_free(r);
}

void
analyzer_add_findings(struct workload_result *stored, const char *bundle,
                      const char *workload, int64_t start_ns)
{
    const struct analyzer_options options = {.origin = ORIGIN_RUN,
                                             .recorded = stored};
    CLEANUP(analysis_free_p) struct analysis *again = NULL;
    struct error ignored = {0};

    if (bundle != NULL && result_verdict(stored) == VERDICT_INVALID &&
        analyzer_run(bundle, &options, &again, &ignored) == 0) {
        stored->findings = again->whole->findings;
        again->whole->findings = (struct result_findings){0};
        findings_shift(bundle, start_ns, &stored->findings);
    }
    findings_add_checkers(stored, workload, NULL);
}
