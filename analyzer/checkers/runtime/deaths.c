/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds daemons that ended without a crash although no fault ended them: a
 * watchdog or the kernel killed them, or they gave up. The history cannot tell
 * a bug from a kill that Ordeal does not know of, so the verdict is unknown.
 */
#include "config.h"

#include <signal.h>

#include "analyzer/checkers/runtime/runtime.h"
#include "base/json-get.h"

#define DEATHS_MAX 8

/* Other exits are crashes, or were asked for. */
static bool
deaths_is_silent(const struct remark *r)
{
    const struct fields *f = &r->fields;
    int64_t signo = fields_number(f, "signal");

    return !fields_flag(f, "stopping") && !fields_flag(f, "by_design") &&
           fields_number(f, "status") == 0 &&
           (signo == 0 || signo == SIGKILL || signo == SIGTERM);
}

/* A fault that found no daemon to hit has not ended it. */
static bool
deaths_fault_explains(const struct table *t, const struct remark *r)
{
    FOR_EACH_DISTURBANCE (d, t, REACH_DEATH, .node = t->names[r->node],
                          .from = moment_before(r),
                          .to = moment_of(t, r->event))
        if (d->at[STAGE_BEGUN].event < r->event ||
            fields_get(&d->fault->injected.fields, "error") == NULL)
            return true;
    return false;
}

static bool
deaths_has_clients(const struct table *t, uint16_t node)
{
    for (uint32_t i = 0; i < t->attempts.count; i++)
        if (t->attempts.node[i] == node)
            return true;
    return false;
}

/* A node without clients does not show when its start is over. */
bool
deaths_is_part_of_start(const struct table *t, const struct remark *r)
{
    const char *node = t->names[r->node];
    int64_t signo = fields_number(&r->fields, "signal");
    const struct disturbance *restart =
        DISTURBANCE_LAST(t, REACH_ONSET, .traits = FAULT_CRASHES, .node = node,
                         .to = moment_of(t, r->event));
    const struct remark *last_end =
        restart == NULL ? NULL : notes_at(t, restart->at[STAGE_BEGUN].event);

    if (fields_get(&r->fields, "process") == NULL ||
        (signo == SIGKILL && !fields_flag(&r->fields, "worker")))
        return false;
    if (!deaths_has_clients(t, r->node))
        return signo == SIGTERM || t->attempts.count == 0 ||
               r->event < t->attempts.invoke[0];
    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT, .node = node)
        if (d->note->event < r->event && crash_ends_service(d->note, r) &&
            (last_end == NULL || last_end->event < d->note->event))
            last_end = d->note;
    return !exits_served(t, last_end, r);
}

json_t *
deaths_describe_one(const struct table *t, const struct remark *r)
{
    CLEANUP_FREE char *how = crash_how(r);
    const char *node = t->names[r->node],
               *process = fields_text(&r->fields, "process");
    struct moment now = moment_of(t, r->event);
    const struct disturbance *during =
        DISTURBANCE_LAST(t, REACH_FAULT, .node = node, .from = now, .to = now);

    if (!deaths_is_silent(r) || deaths_fault_explains(t, r) ||
        deaths_is_part_of_start(t, r) || touched_excuses_worker(t, r))
        return NULL;
    return json_sprintf(
        "%s: %s%sservice %s ended with %s at %.1f s%s%s, and "
        "no fault ended it",
        node, process, process[0] == '\0' ? "" : " of ",
        fields_text(&r->fields, "service"), how, runtime_seconds(0, r->time_ns),
        during == NULL ? "" : " during ", during == NULL ? "" : during->name);
}

json_t *
deaths_describe(const struct table *t)
{
    json_t *all = json_array();

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT)
        if (json_array_size(all) < DEATHS_MAX)
            json_array_append_new(all, deaths_describe_one(t, d->note));
    return all;
}

/* A daemon that ends soon after each start is revived by the next heal. */
void
deaths_excuse(struct checker_run *run)
{
    const struct table *t = run->table;

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT)
        if (fields_flag(&d->note->fields, "worker") &&
            !fields_flag(&d->note->fields, "by_design") &&
            touched_by_fault(t, d->note)) {
            checker_postpone(run, disturbances_expiry_ns(t, REACH_ERRORS));
            return;
        }
    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT)
        if (deaths_is_silent(d->note) && deaths_fault_explains(t, d->note) &&
            DISTURBANCE_FIRST(t, REACH_FAULT, .traits = FAULT_MAY_END_DAEMON,
                              .node = t->names[d->note->node],
                              .from = moment_before(d->note),
                              .to = moment_of(t, d->note->event)) == NULL) {
            checker_postpone(run, disturbances_expiry_ns(t, REACH_DEATH));
            return;
        }
}

/* Only an interactive session has no recovery time; its user may kill. */
void
deaths_check(struct checker_run *run)
{
    const struct table *t = run->table;

    if (json_get_int(t->meta, PROMISES_RECOVERY) == 0 || t->attempts.count == 0)
        return;
    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT,
                          .from = moment_of(t, t->attempts.invoke[0])) {
        json_auto_t *text = deaths_describe_one(t, d->note);
        CLEANUP(buf_release) struct buf why = {.max = REASON_TEXT_MAX};

        if (text == NULL)
            continue;
        if (host_killed(t, d->note->time_ns, &why)) {
            checker_unknown(run, "%s, which can explain: %s", buf_text(&why),
                            json_string_value(text));
            run->finding.entry.infra = true;
        } else {
            checker_unknown(run, "%s; its log may say why%s",
                            json_string_value(text),
                            fields_get(&d->note->fields, "signal") != NULL
                                ? ""
                                : ". If it is by design, add its status to "
                                  "'exits' in system.yaml");
        }
        return;
    }
}
