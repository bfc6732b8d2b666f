/* SPDX-License-Identifier: Apache-2.0 */
/*
 * early_reuse: a resource whose lease was revoked is granted again only after
 * the reclaim.  Of two grants one after the other it looks at those whose first
 * lease was certainly revoked by the second; double_allocation has the rest.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"

static void
early_reuse_report(struct checker_run *run, const struct grant *a,
                   const struct grant *b, uint32_t revoke)
{
    const struct table *t = run->table;
    const struct facts *f = run->facts;
    struct text resource = describe_id(t, f->resources[a->resource].id);
    struct text lease = describe_id(t, f->leases[a->lease].id);
    struct text revoked = describe_operation(t, revoke);
    struct text again = describe_answer(t, b->answer);
    struct text at = describe_position(t, b->index);

    if (!checker_violation_at(
            run, a->end, b->end,
            "resource %s was reserved again by %s%s; its lease %s had been "
            "revoked by %s, and no reclaim of it lies between",
            resource.s, again.s, at.s, lease.s, revoked.s))
        return;
    witness_event(run, a->end);
    witness_operation(run, revoke);
    witness_event(run, b->invoke);
    witness_event(run, b->end);
}

static void
early_reuse_check(struct checker_run *run)
{
    const struct facts *f = run->facts;

    for (uint32_t i = 1; i < f->grant_count && !checker_expired(run); i++) {
        const struct grant *a = &f->grants[i - 1], *b = &f->grants[i];
        struct lease_outlook view;

        if (!grant_precedes(a, b) || !grant_still_held(f, a, b, &view) ||
            view.revoked != WHEN_BEFORE)
            continue;
        early_reuse_report(run, a, b, view.revoked_by);
    }
}

static bool
early_reuse_tested_by(const struct response *r)
{
    return r->answer->code == CODE_RESOURCE_BUSY && r->revoked;
}

const struct checker_ops checker_early_reuse_ops = {
    .name = "early_reuse",
    .description = "what was revoked is granted again only when reclaimed",
    .needs = CHECKER_NEEDS(REVOKE),
    .model = "allocator",
    .expects = "A resource of a revoked lease is granted again only after the "
               "lease is reclaimed.",
    .kind = CHECKER_DATA,
    .property = {.id = "early_reuse",
                 .text = "no early reuse",
                 .reason = "no reserve asked for a resource of a revoked lease",
                 .remedy = "use a workload that revokes",
                 .flags = PROPERTY_OF_DATA,
                 .tested_by = early_reuse_tested_by},
    .anomalies = {{.id = "early-reuse",
                   .signature = "early-reuse",
                   .name = "early reuse",
                   .rank = RANK_CAUSE}},
    .check = early_reuse_check,
};
