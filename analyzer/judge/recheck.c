/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <sys/param.h>

#include "analyzer/checkers.h"
#include "analyzer/checkers/report.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/judge/recheck.h"
#include "analyzer/table/jobs.h"
#include "analyzer/table/service.h"
#include "analyzer/unset-keys.h"
#include "base/json-get.h"
#include "base/program/locks.h"

struct recheck {
    const struct checker_ops *ops;
    const struct checker_run *strict;
    recheck_check *check;
    json_t *lenient[UNSET_KEYS_MAX]; /* by row; NULL: it stays strict */
};

static void
recheck_release(struct recheck *r)
{
    for (size_t i = 0; i < ARRAY_LEN(r->lenient); i++)
        json_decref(r->lenient[i]);
}

static void
finding_release(struct finding *f)
{
    schema_release(&checker_result_schema, &f->entry);
}

/* The host may explain an anomaly, but a key could make it legal on any host.
 */
static bool
finding_has_anomaly(const struct finding *f)
{
    return f->verdict == VERDICT_INVALID || f->entry.infra;
}

static json_t *
recheck_meta(const struct recheck *r)
{
    json_t *meta = json_deep_copy(r->strict->table->meta);

    for (const struct unset_key *k = unset_keys; k->name != NULL; k++)
        if (r->lenient[k - unset_keys] != NULL)
            json_object_set(k->map == NULL ? meta
                                           : json_object_get(meta, k->map),
                            k->name, r->lenient[k - unset_keys]);
    return meta;
}

/* Checks a view of the table whose meta has the lenient values. */
static struct finding
recheck_run(const struct recheck *r)
{
    json_auto_t *meta = recheck_meta(r);
    CLEANUP(opportunities_free_p) struct opportunities *uncounted = NULL;
    struct checker_run run = *r->strict;
    struct table view = *run.table;
    struct service_timeline service = *run.service;
    struct jobs jobs;
    int64_t recovery_ns =
        json_get_is(r->strict->table->meta, RECOVERY_KEY, KEY_UNDECLARED)
            ? json_get_int(meta, RECOVERY_KEY) * NS_PER_S
            : 0;

    view.meta = meta;
    if (view.jobs != NULL) {
        jobs = *view.jobs;
        jobs.promises = downstream_promises_of(meta);
        view.jobs = &jobs;
    }
    if (recovery_ns > 0)
        service.recovery_ns = MAX(service.longest_recovery_ns, recovery_ns);
    run.service = &service;
    run.table = &view;
    run.opportunities = uncounted = opportunities_new(&view);
    run.finding = (struct finding){0};
    if (checker_judges(r->ops, &view))
        r->check(r->ops, &run);
    /* With 'exits', the run would have restarted what it then waited for. With
     * a longer recovery time, it would have waited for longer. */
    if (run.finding.timed &&
        (exits_left_down(&view, run.finding.to_ns) ||
         (recovery_ns > service.longest_recovery_ns && !run.finding.recovered &&
          run.finding.to_ns - run.finding.from_ns < recovery_ns))) {
        finding_release(&run.finding);
        run.finding = (struct finding){0};
    }
    return run.finding;
}

/* Takes back each lenient value without which the history is still clear. */
static void
recheck_minimize(struct recheck *r)
{
    for (size_t i = ARRAY_LEN(r->lenient); i-- > 0;) {
        json_auto_t *value = TAKE(r->lenient[i]);
        CLEANUP(finding_release) struct finding f = {0};

        if (value != NULL)
            f = recheck_run(r);
        if (finding_has_anomaly(&f))
            r->lenient[i] = TAKE(value);
    }
}

/* Returns "NAME: VALUE". */
static json_t *
recheck_line(const struct unset_key *k, const json_t *value)
{
    CLEANUP_FREE char *text = json_dumps(value, JSON_ENCODE_ANY);

    for (char *quote; (quote = strchr(text, '"')) != NULL;)
        memmove(quote, quote + 1, strlen(quote));
    return json_sprintf("%s: %s", k->name, json_string_value(value) ?: text);
}

/* Appends both lines to the reason, and returns them as data. */
static json_t *
recheck_name_key(const struct recheck *r, const struct unset_key *k,
                 struct buf *reason)
{
    json_auto_t *value = k->strict != NULL ? json_string(k->strict)
                                           : k->find_strict(r->strict->table);
    json_t *strict = recheck_line(k, value);
    json_t *lenient = recheck_line(k, r->lenient[k - unset_keys]);

    buf_printf(reason, "add '%s' to ", json_string_value(strict));
    if (k->workload != NULL)
        buf_printf(reason, "the 'params' of the workload '%s'",
                   r->strict->table->promises.picks ? "slots" : k->workload);
    else if (k->map != NULL)
        buf_printf(reason, "'%s'", k->map);
    else
        buf_puts(reason, "system.yaml");
    buf_printf(reason, " if %s, or else %s'%s'; ", k->promise,
               k->find_lenient != NULL && k->find_other != NULL
                   ? "its real value, such as "
                   : "",
               json_string_value(lenient));
    return json_pack("{s:s, s:o, s:o}", "key", k->name, "strict", strict,
                     "lenient", lenient);
}

static void
recheck_withhold(const struct recheck *r, struct finding *f)
{
    CLEANUP(buf_release) struct buf reason = {.max = 2 * WITNESS_TEXT_MAX};
    json_t *keys = json_array();

    for (const struct unset_key *k = unset_keys; k->name != NULL; k++)
        if (r->lenient[k - unset_keys] != NULL)
            json_array_append_new(keys, recheck_name_key(r, k, &reason));
    buf_printf(&reason, "%s whether this is a violation: %s",
               json_array_size(keys) == 1 ? "that decides" : "these decide",
               f->verdict == VERDICT_INVALID ? f->text : f->reason);
    snprintf(f->reason, sizeof(f->reason), "%s", buf_text(&reason));
    f->verdict = VERDICT_UNKNOWN;
    f->timed = f->entry.infra = false;
    free(TAKE(f->entry.setting));
    f->entry.details = f->entry.details ?: json_object();
    json_object_set_new(f->entry.details, UNSET_KEYS_DETAIL, keys);
}

/* The violation may be a known one, and must not hide what is undecided. */
static void
recheck_replace(struct finding *strict, struct finding *lenient)
{
    if (lenient->rule_count < strict->rule_count ||
        lenient->entry.crashes.count < strict->entry.crashes.count)
        string_set(&lenient->entry.unchecked,
                   "further anomalies depend on keys that are not set");
    finding_release(strict);
    *strict = *lenient;
    *lenient = (struct finding){0};
}

/* Gives each open key its first lenient value, or its other one. Returns
 * whether that has changed any. */
static bool
recheck_choose(struct recheck *r, bool other)
{
    const struct table *t = r->strict->table;
    bool changed = false;

    for (const struct unset_key *k = unset_keys; k->name != NULL; k++) {
        auto find = other ? k->find_other : k->find_lenient;
        json_t *value = find != NULL && unset_key_is_open(k, t->meta) &&
                                (!k->timed || r->strict->finding.timed)
                            ? find(t)
                            : NULL;

        if (value == NULL)
            continue;
        json_decref(r->lenient[k - unset_keys]);
        r->lenient[k - unset_keys] = value;
        changed = true;
    }
    return changed;
}

void
recheck_unset_keys(const struct checker_ops *ops, struct checker_run *run,
                   recheck_check *check)
{
    CLEANUP(recheck_release) struct recheck r = {ops, run, check, {0}};
    CLEANUP(finding_release) struct finding least = {0};

    if (!finding_has_anomaly(&run->finding))
        return;
    for (int other = 0; other <= 1; other++) {
        CLEANUP(finding_release) struct finding f = {0};

        if (!recheck_choose(&r, other))
            continue;
        f = recheck_run(&r);
        if (!finding_has_anomaly(&f)) {
            if (!checker_expired_now(run))
                recheck_minimize(&r);
            recheck_withhold(&r, &run->finding);
            return;
        }
        if (!finding_has_anomaly(&least) || f.count <= least.count) {
            finding_release(&least);
            least = f;
            f = (struct finding){0};
        }
    }
    if (finding_has_anomaly(&least))
        recheck_replace(&run->finding, &least);
}

/* ---- locks ---- */

static bool
recheck_needs_lock_ttl(const struct checker_result *entry, const char *anomaly)
{
    return string_is(entry->checker, CHECKER_LINEARIZABLE) ||
           string_is(entry->checker, "lost_lease") ||
           string_is(entry->checker, "pool_leak");
}

void
recheck_lock_ttl(const struct table *t, struct workload_result *result)
{
    if (!json_get_is(t->meta, "ttl_ms", KEY_UNDECLARED) ||
        t->promises.reservations)
        return;
    FOR_EACH (entry, result->checkers) {
        json_auto_t *line = json_sprintf("ttl_ms: %d", LOCK_TTL_MS);
        CLEANUP_FREE char *reason = xasprintf(
            "add '%s' to the 'params' of the workload '%s' if its locks last "
            "so long, or else their real TTL; that decides whether this is a "
            "violation: %s",
            json_string_value(line), json_get_text(t->meta, "workload"),
            checker_result_text(entry));

        if (!report_withdraw(result, entry, recheck_needs_lock_ttl, reason))
            continue;
        entry->details = entry->details ?: json_object();
        json_object_set_new(entry->details, UNSET_KEYS_DETAIL,
                            json_pack("[{s:s, s:O, s:s}]", "key", "ttl_ms",
                                      "strict", line, "lenient", "ttl_ms: 1"));
    }
}
