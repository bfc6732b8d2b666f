/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds daemons that ended without a crash although no fault ended them: a
 * watchdog or the kernel killed them, or they gave up. That alone is not a
 * violation, but it explains a node that is down.
 */
#include "config.h"

#include <signal.h>

#include "analyzer/checkers/runtime/runtime.h"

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

json_t *
deaths_describe_one(const struct table *t, const struct remark *r)
{
    long long signo = fields_number(&r->fields, "signal");
    const char *node = t->names[r->node];
    struct moment now = moment_of(t, r->event);
    const struct disturbance *during =
        DISTURBANCE_LAST(t, REACH_FAULT, .node = node, .from = now, .to = now);

    if (!deaths_is_silent(r) ||
        DISTURBANCE_FIRST(t, REACH_DEATH, .node = node,
                          .from = moment_before(r), .to = now) != NULL)
        return NULL;
    return json_sprintf("%s: service %s ended with %s %lld at %.1f s%s%s, and "
                        "no fault ended it",
                        node, fields_text(&r->fields, "service"),
                        signo == 0 ? "exit status" : "signal", signo,
                        runtime_seconds(0, r->time_ns),
                        during == NULL ? "" : " during ",
                        during == NULL ? "" : during->name);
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
