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
/* An exit is recorded late, or before the step of the fault that caused it. */
#define DEATHS_DISTANCE_S 5

/* Whether a fault that can end a daemon was active on the node. *ret_during is
 * another fault that was, or NULL. */
static bool
deaths_fault_explains(const struct table *t, const struct remark *ended,
                      const char **ret_during)
{
    *ret_during = NULL;
    for (uint32_t i = 0; i < t->faults.count; i++) {
        const struct fault_record *f = &t->faults.items[i];
        double begins_s = runtime_seconds(ended->time_ns, f->begun.time_ns);
        double ends_s = runtime_seconds(ended->time_ns, f->recovered.time_ns);

        if (!fault_record_hits(f, t->names[ended->node]))
            continue;
        if (f->traits & FAULT_MAY_END_DAEMON && begins_s <= DEATHS_DISTANCE_S &&
            ends_s > -DEATHS_DISTANCE_S - runtime_late_seconds(ended))
            return true;
        if (begins_s <= 0 && ends_s > 0)
            *ret_during = f->name;
    }
    return false;
}

/* Other exits are crashes, or were asked for. */
static bool
deaths_is_silent(const struct remark *r)
{
    const struct fields *f = &r->fields;
    int64_t signo = fields_number(f, "signal");

    return remark_is_note(r, "exit") && !fields_flag(f, "stopping") &&
           !fields_flag(f, "by_design") && fields_number(f, "status") == 0 &&
           (signo == 0 || signo == SIGKILL || signo == SIGTERM);
}

json_t *
deaths_describe_one(const struct table *t, const struct remark *r)
{
    long long signo = fields_number(&r->fields, "signal");
    const char *during;

    if (!deaths_is_silent(r) || deaths_fault_explains(t, r, &during))
        return NULL;
    return json_sprintf("%s: service %s ended with %s %lld at %.1f s%s%s, and "
                        "no fault ended it",
                        t->names[r->node], fields_text(&r->fields, "service"),
                        signo == 0 ? "exit status" : "signal", signo,
                        runtime_seconds(0, r->time_ns),
                        during == NULL ? "" : " during ",
                        during == NULL ? "" : during);
}

json_t *
deaths_describe(const struct table *t)
{
    json_t *all = json_array();

    for (uint32_t i = 0;
         i < t->remark_count && json_array_size(all) < DEATHS_MAX; i++)
        json_array_append_new(all, deaths_describe_one(t, &t->remarks[i]));
    return all;
}
