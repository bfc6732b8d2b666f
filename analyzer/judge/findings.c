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
 *   unexpected_exit: etcd, signal 6: tocommit(#) is out of range at commitTo
 *   unexpected_exit: db, exit status 1: bad header (empty newest log.*)
 */
#include "config.h"

#include <signal.h>
#include <sys/param.h>

#include "analyzer/analyzer.h"
#include "analyzer/calls/access.h"
#include "analyzer/checkers/report.h"
#include "analyzer/formats/names.h"
#include "analyzer/judge/findings.h"
#include "analyzer/losses/losses.h"
#include "analyzer/own/own.h"
#include "base/json-get.h"
#include "base/map.h"

#define SIGNATURE_MAX 1024

struct findings {
    json_t *all;
    const char *workload;
    const struct table *table; /* or NULL */
    const json_t *entry;
    const char *checker; /* the entry's name */
    const char *setting; /* of the next finding */
};

/* ---- where and when ---- */

static void
findings_add_node(const struct table *t, uint32_t node, json_t *nodes)
{
    if (node != 0 && !json_array_has(nodes, t->names[node]))
        json_array_append_new(nodes, json_string(t->names[node]));
}

static int64_t
findings_time_ns(const struct table *t, int64_t event)
{
    return (int64_t)((uint64_t)table_time(t, (uint32_t)event) -
                     (uint64_t)json_get_int(t->meta, "zero_ns"));
}

/* Adds the nodes of the events, and the time of the last one or of its
 * response. */
static void
findings_locate(const struct table *t, json_t *finding)
{
    json_t *nodes = json_object_get(finding, "nodes"), *event;
    const struct attempts *a = &t->attempts;
    struct map events = {0};
    int64_t last = -1;
    size_t k;

    json_array_foreach (json_object_get(finding, "events"), k, event) {
        int64_t number = json_integer_value(event);

        if (number < 0 || number >= t->event_count)
            continue;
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
    for (uint32_t i = 0; i < t->remark_count; i++)
        if (map_get(&events, map_key(t->remarks[i].event)) != MAP_NONE)
            findings_add_node(t, t->remarks[i].node, nodes);
    if (last >= 0)
        json_object_set_new(finding, "time_ns",
                            json_integer(findings_time_ns(t, last)));
    map_release(&events);
}

static void
findings_backdate(json_t *finding, int64_t time_ns)
{
    if (time_ns < json_get_int(finding, "time_ns"))
        json_integer_set(json_object_get(finding, "time_ns"), time_ns);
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
findings_first_stale_ns(const json_t *all)
{
    int64_t first_ns = INT64_MAX;
    const json_t *f;
    size_t i;

    json_array_foreach (all, i, f)
        if (json_get_is(f, "checker", "stale_read") ||
            strstr(json_get_text(f, "signature"), "-realtime") != NULL)
            first_ns = MIN(first_ns, json_get_int(f, "time_ns"));
    return first_ns;
}

static void
findings_backdate_loss(json_t *result, const struct table *t,
                       const char *history)
{
    CLEANUP_FREE char *signature =
        xasprintf("%s: %s", t->model, anomaly_info(FOUND_LOST)->signature);
    json_t *loss = json_array_find(json_object_get(result, "findings"),
                                   "signature", signature);
    int64_t shown_ns;

    if (loss == NULL || !findings_reads_are_linearizable(t))
        return;
    shown_ns = losses_first_shown_ns(history, json_get_int(t->meta, "zero_ns"));
    if (shown_ns < findings_first_stale_ns(json_object_get(result, "findings")))
        findings_backdate(loss, shown_ns);
}

/* Returns the invalid checker that can mistake a loss for a stale read, or
 * NULL. */
static const char *
findings_loss_checker(const json_t *result, const struct model_ops *m)
{
    const char *name = m->step != NULL            ? "linearizable"
                       : m->access == access_bank ? "stale_read"
                                                  : m->name;

    return report_is(result, name, VERDICT_INVALID) ? name : NULL;
}

static json_t *
findings_of_retry(const json_t *all, enum anomaly a)
{
    CLEANUP_FREE char *signature =
        xasprintf("duplicate_execution: %s", anomaly_info(a)->signature);

    return json_array_find(all, "signature", signature);
}

void
findings_add_loss(json_t *result, const struct table *t, const char *history)
{
    const struct model_ops *m = model_find(t->model);
    const char *checker = m == NULL || m->access == NULL
                              ? NULL
                              : findings_loss_checker(result, m);
    json_t *all = json_object_get(result, "findings"), *loss;
    CLEANUP_FREE char *named =
        xasprintf("%s: %s", checker ?: "", anomaly_info(FOUND_LOST)->signature);

    findings_backdate_loss(result, t, history);
    /* A repeated transfer looks like the loss of its reverse. */
    if (checker == NULL || json_array_find(all, "signature", named) != NULL ||
        (m->access == access_bank &&
         findings_of_retry(all, FOUND_EFFECT_TWICE) != NULL))
        return;
    loss = losses_find(history, json_get_int(t->meta, "zero_ns"), checker);
    /* A broken invariant already says that the balances are wrong. */
    if (m->access == access_bank &&
        report_is(result, m->name, VERDICT_INVALID) &&
        !json_get_is(loss, "anomaly", anomaly_info(FOUND_LOST)->name))
        json_decref(TAKE(loss));
    /* A known retry without effect has always stood for its lost amount. */
    if (m->access == access_bank || m->access == access_counter)
        json_object_set(
            loss, "former",
            json_object_get(findings_of_retry(all, FOUND_EFFECT_MISSING),
                            "signature"));
    json_array_append_new(all, loss);
}

/* ---- signatures ---- */

static void
findings_append(struct findings *f, const char *signature, const char *former,
                const char *anomaly, const json_t *witness)
{
    const json_t *events = json_object_get(witness, "events");
    json_t *same = json_array_find(f->all, "signature", signature);
    int64_t first = json_get_int(witness, "first_event");
    json_auto_t *finding = NULL;

    if (events == NULL) /* a foreign history */
        events = json_object_get(witness, "lines");
    finding = json_pack(
        "{s:s, s:s*, s:s, s:s, s:s*, s:[], s:o, s:s}", "signature", signature,
        "former", strcmp(former, signature) == 0 ? NULL : former, "checker",
        f->checker, "anomaly", anomaly, "key", json_get_string(witness, "key"),
        "nodes", "events",
        json_is_array(events) ? json_deep_copy(events) : json_array(), "text",
        json_get_text(witness, "text"));
    json_object_set_new(finding, "setting", json_string(f->setting));
    if (f->table != NULL)
        findings_locate(f->table, finding);
    /* The witness is the shortest cycle, which need not be the first. */
    if (f->table != NULL && first > 0 && first < f->table->event_count)
        findings_backdate(finding, findings_time_ns(f->table, first));
    if (same == NULL)
        json_array_append(f->all, finding);
    else if (json_object_get(finding, "time_ns") != NULL)
        findings_backdate(same, json_get_int(finding, "time_ns"));
}

/* No setting is offered for the signal of a defect, such as SIGSEGV. */
static const char *
findings_crash_setting(const struct findings *f, const json_t *crash)
{
    const json_t *last =
        json_array_get(json_object_get(crash, "events"),
                       json_array_size(json_object_get(crash, "events")) - 1);

    if (!checker_is(f->checker, CHECKER_CRASH))
        return checker_declaration(f->checker)->setting;
    for (uint32_t i = 0; f->table != NULL && i < f->table->remark_count; i++) {
        const struct remark *r = &f->table->remarks[i];

        if (remark_is_note(r, "exit") && r->event == json_integer_value(last) &&
            (fields_get(&r->fields, "status") != NULL ||
             fields_number(&r->fields, "signal") == SIGABRT))
            return "exits";
    }
    return NULL;
}

/* Adds the finding of an anomaly of the table. Without one, the finding is
 * named after its checker. */
static void
findings_add_anomaly(struct findings *f, const char *id, const json_t *witness)
{
    bool linearizable = strcmp(f->checker, "linearizable") == 0;
    CLEANUP_FREE char *bare =
        xasprintf("%s%s%s", f->checker, linearizable ? ": " : "",
                  linearizable ? f->workload : "");
    CLEANUP_FREE char *family =
        xasprintf("%.*s", (int)strcspn(f->checker, ":"), f->checker);
    const char *suffix;
    const struct anomaly_info *info = anomaly_lookup(id);
    bool unnamed = anomaly_info(anomaly_find(id, &suffix)) == info &&
                   info == anomaly_info(FOUND_NONE);
    CLEANUP_FREE char *whole = xasprintf(
        "%s%s%s%s", bare, linearizable ? ", " : ": ", info->signature, suffix);
    CLEANUP_FREE char *former =
        xasprintf("%s%s %s", bare, linearizable ? "," : ":",
                  json_get_text(witness, "former"));
    enum rank rank;
    const char *name = anomaly_name(id, &rank);

    f->setting =
        linearizable
            ? NULL
            : json_get_string_or(
                  f->entry, "setting",
                  info->setting ?: checker_declaration(f->checker)->setting);
    findings_append(
        f, unnamed || names_alike(f->checker, id) ? bare : whole,
        json_object_get(witness, "former") != NULL                     ? former
        : info->released != NULL && names_have(info->released, family) ? whole
                                                                       : bare,
        name != NULL ? name : info->signature, witness);
}

/* Each crash is a finding, so that a known one does not hide a new one. */
static void
findings_add_crash(struct findings *f, const json_t *crash)
{
    static const char *const parts[][2] = {
        {"exit", ": "}, {"line", ": "}, {"frame", " at "}};
    CLEANUP(buf_release) struct buf masked = {.max = SIGNATURE_MAX};
    const char *test = json_get_text(crash, "test");
    CLEANUP_FREE char *named = xasprintf("%s: %s", f->checker, test);
    CLEANUP_FREE char *former = NULL;
    enum rank rank;
    const char *name = anomaly_name(json_get_text(f->entry, "anomaly"), &rank);

    buf_puts(&masked, f->checker);
    for (size_t k = 0; k < ARRAY_LEN(parts); k++)
        if (json_get_text(crash, parts[k][0])[0] != '\0')
            buf_printf(&masked, "%s%s", parts[k][1],
                       json_get_text(crash, parts[k][0]));
    former = xstrdup(buf_text(&masked));
    if (json_get_text(crash, "error")[0] != '\0')
        buf_printf(&masked, ": %s", json_get_text(crash, "error"));
    if (json_get_text(crash, "shape")[0] != '\0')
        buf_printf(&masked, " (%s)", json_get_text(crash, "shape"));
    f->setting = findings_crash_setting(f, crash);
    /* A test goes by its name: its line may have a message that varies. */
    findings_append(f, test[0] == '\0' ? buf_text(&masked) : named, former,
                    name != NULL ? name : "crash", crash);
}

/* Whether the entry's name has the anomaly depends on the order of witnesses.
 */
static void
findings_add_own(struct findings *f)
{
    CLEANUP_FREE char *name =
        xstrdup(json_get_string_or(f->entry, "anomaly", f->checker));
    CLEANUP_FREE char *signature =
        xasprintf(OWN_CHECKER ": %s, %s", f->workload, name);

    for (char *c = name; (c = strchr(c, '-')) != NULL;)
        *c = ' ';
    f->setting = NULL;
    findings_append(f, signature, signature, name,
                    json_object_get(f->entry, "witness"));
}

static void
findings_add_entry(struct findings *f)
{
    json_t *items = json_object_get(f->entry, "witnesses"), *item;
    size_t i;

    if (json_array_size(items) == 0)
        items = json_object_get(f->entry, "crashes");
    if (strncmp(f->checker, OWN_CHECKER, strlen(OWN_CHECKER)) == 0)
        findings_add_own(f);
    else if (json_array_size(items) == 0)
        findings_add_anomaly(f, json_get_text(f->entry, "anomaly"),
                             json_object_get(f->entry, "witness"));
    json_array_foreach (items, i, item) {
        if (json_object_get(f->entry, "crashes") != NULL)
            findings_add_crash(f, item);
        else
            findings_add_anomaly(f, json_get_text(item, "anomaly"), item);
    }
}

static void
findings_add_checkers(struct findings *f, const json_t *checkers)
{
    size_t i;

    json_array_foreach ((json_t *)checkers, i, f->entry) {
        f->checker = json_get_text(f->entry, "checker");
        if (json_get_is(f->entry, "verdict", "invalid") &&
            !json_array_find(f->all, "checker", f->checker))
            findings_add_entry(f);
    }
}

/* A model reports the effect of a wrong retry too, under a signature that users
 * may have stored. That signature also matches the retry's finding. */
static void
findings_link_effects(json_t *all)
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
        const struct anomaly_info *symptom = anomaly_info(links[i][1]);
        json_t *retry = findings_of_retry(all, links[i][0]);
        json_t *model = json_array_find(all, "anomaly",
                                        symptom->name ?: symptom->signature);

        if (retry != NULL && model != NULL)
            json_object_set(retry, "former",
                            json_object_get(model, "signature"));
    }
}

void
findings_add(json_t *result, const struct table *t)
{
    struct findings f = {
        .workload = t == NULL
                        ? json_get_text(result, "model")
                        : json_get_string_or(t->meta, "workload", t->model),
        .table = t};

    if (json_object_get(result, "findings") == NULL)
        json_object_set_new(result, "findings", json_array());
    f.all = json_object_get(result, "findings");
    findings_add_checkers(&f, json_object_get(result, "checkers"));
    findings_link_effects(f.all);
}

json_t *
findings_excused(const json_t *result, const struct table *t)
{
    json_auto_t *all = json_array();
    struct findings f = {.all = all,
                         .workload =
                             json_get_string_or(t->meta, "workload", t->model),
                         .table = t};
    json_t *ret = json_object(), *item;
    size_t i, k;

    json_array_foreach (json_object_get(result, "checkers"), i, f.entry) {
        json_t *crashes = json_object_get(f.entry, "excused");

        f.checker = json_get_text(f.entry, "checker");
        json_array_foreach (crashes, k, item)
            findings_add_crash(&f, item);
        if (crashes == NULL && json_get_bool(f.entry, "infra"))
            findings_add_entry(&f);
    }
    json_array_foreach (all, i, item) {
        const char *own = json_get_text(item, "signature");
        json_t *suspect = json_pack(
            "{s:s+, s:s, s:s, s:b, s:i, s:O, s:O, s:O*, s:O}", "signature",
            "excused: ", own, "former", own, "kind", "excused", "serious", true,
            "count", 1, "nodes", json_object_get(item, "nodes"), "events",
            json_object_get(item, "events"), "time_ns",
            json_object_get(item, "time_ns"), "text",
            json_object_get(item, "text"));

        json_object_set_new(ret, json_get_text(suspect, "signature"), suspect);
    }
    return ret;
}

/* ---- bundles ---- */

/* Older histories have no "zero_ns": their first event began the first phase.
 */
static void
findings_shift(const char *bundle, const json_t *manifest, json_t *all)
{
    CLEANUP_FREE char *history = analyzer_history_path(bundle);
    const json_t *phase =
        json_array_get(json_object_get(manifest, "phases"), 0);
    struct error ignored = {0};
    struct history_reader *r = history_reader_open(history, &ignored);
    struct event first;
    json_t *finding;
    size_t i;

    if (r != NULL &&
        json_object_get(history_reader_meta(r), "zero_ns") == NULL &&
        history_next(r, &first, &ignored) > 0) {
        json_array_foreach (all, i, finding)
            json_integer_set(
                json_object_get(finding, "time_ns"),
                (int64_t)((uint64_t)json_get_int(finding, "time_ns") -
                          (uint64_t)first.time_ns +
                          (uint64_t)json_get_int(phase, "start_ns")));
    }
    history_reader_free(r);
}

json_t *
analyzer_bundle_findings(const char *bundle, const json_t *manifest)
{
    const json_t *checkers = json_object_get(manifest, "checkers");
    const json_t *stored = json_object_get(manifest, "findings");
    const struct analyzer_options options = {.origin = ORIGIN_RUN,
                                             .recorded = checkers};
    struct findings f = {.workload = json_get_text(manifest, "workload")};
    json_auto_t *result = NULL;
    struct error ignored = {0};

    if (json_is_array(stored))
        return json_deep_copy(stored);
    if (bundle != NULL && json_array_find(checkers, "verdict", "invalid") &&
        analyzer_run(bundle, &options, &result, &ignored) == 0) {
        f.all = json_incref(json_object_get(result, "findings"));
        findings_shift(bundle, manifest, f.all);
    } else {
        f.all = json_array();
    }
    findings_add_checkers(&f, checkers);
    return f.all;
}
