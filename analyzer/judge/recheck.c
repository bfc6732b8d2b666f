/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>

#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/judge/recheck.h"
#include "analyzer/table/jobs.h"
#include "analyzer/table/service.h"
#include "analyzer/unset-keys.h"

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

    view.meta = meta;
    if (view.jobs != NULL) {
        jobs = *view.jobs;
        jobs.promises = downstream_promises_of(meta);
        view.jobs = &jobs;
    }
    if (json_is_integer(json_object_get(meta, RECOVERY_KEY)))
        service.recovery_ns = service.longest_recovery_ns;
    run.service = &service;
    run.table = &view;
    run.opportunities = uncounted = opportunities_new(&view);
    run.finding = (struct finding){0};
    if (checker_judges(r->ops, &view))
        r->check(r->ops, &run);
    /* With 'exits', the run would have restarted what it then waited for. */
    if (run.finding.timed && exits_left_down(&view, run.finding.to_ns)) {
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
        buf_printf(reason, "the 'params' of the workload '%s'", k->workload);
    else if (k->map != NULL)
        buf_printf(reason, "'%s'", k->map);
    else
        buf_puts(reason, "system.yaml");
    buf_printf(reason, " if %s, or else '%s'; ", k->promise,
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

void
recheck_unset_keys(const struct checker_ops *ops, struct checker_run *run,
                   recheck_check *check)
{
    CLEANUP(recheck_release) struct recheck r = {ops, run, check, {0}};
    CLEANUP(finding_release) struct finding lenient = {0};
    bool any = false;

    if (!finding_has_anomaly(&run->finding))
        return;
    for (const struct unset_key *k = unset_keys; k->name != NULL; k++) {
        if (unset_key_is_open(k, run->table->meta) &&
            (!k->timed || run->finding.timed))
            r.lenient[k - unset_keys] = k->find_lenient(run->table);
        any |= r.lenient[k - unset_keys] != NULL;
    }
    if (!any)
        return;
    lenient = recheck_run(&r);
    if (finding_has_anomaly(&lenient)) {
        recheck_replace(&run->finding, &lenient);
    } else {
        if (!checker_expired_now(run))
            recheck_minimize(&r);
        recheck_withhold(&r, &run->finding);
    }
}
