/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Locks with a TTL. The models take a successful release as proof that its
 * client had the lock until then, but many systems also acknowledge the release
 * of an expired lock. So a release that ends after the TTL is recorded as
 * indeterminate.
 *
 * The model of "lock" knows no time, so its holders must release in time. The
 * TTL counts from the response, since an acquisition may wait for long. If a
 * fault or a retry may have delayed that response, it counts from the request,
 * and a grant with too little of it left is recorded as indeterminate too.
 */
#include "config.h"

#include "base/program/locks.h"
#include "harness/load/load-internal.h"

/* Shares of a TTL: what clock skew leaves of it, and what a holder may use. */
#define EXPIRY_CERTAIN_PERCENT 90
#define EXPIRY_USABLE_PERCENT 75

static bool
expiry_renews(const struct delivery *p)
{
    return p->timing.ttl_ns > 0 && strcmp(p->op->function, "renew") == 0;
}

void
expiry_begin(struct delivery *p, const struct workload_step *step)
{
    p->gives_back = step->gives_back;
    p->once = step->once;
    p->timing = (struct lock_timing){.ttl_ns = step->ttl_ns,
                                     .unlocks = step->unlocks,
                                     .expiry_ns = p->by->expiry_ns};
    p->by->release_ns = 0;
}

void
expiry_sending(struct delivery *p)
{
    if (p->doubt || p->timing.ttl_ns == 0)
        return;
    p->timing.sent_ns = load_now(p->by->load);
    p->timing.faults_ended = load_faults_ended(p->by->load);
}

/* Returns false if the grant came too late to be used. */
static bool
expiry_note_grant(const struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    const struct lock_timing *t = &p->timing;
    bool timeless = strcmp(l->o.workload->ops->model, "mutex") == 0;
    bool delayed = p->doubt || load_faults_active(l) ||
                   load_faults_ended(l) != t->faults_ended;

    c->expiry_ns = (timeless && !delayed ? load_now(l) : t->sent_ns) +
                   t->ttl_ns * EXPIRY_CERTAIN_PERCENT / 100;
    if (!timeless)
        return true;
    c->release_ns = delayed
                        ? t->sent_ns + t->ttl_ns * EXPIRY_USABLE_PERCENT / 100
                        : INT64_MAX;
    if (load_now(l) < c->release_ns)
        return true;
    c->expiry_ns = 0;
    return false;
}

enum event_kind
expiry_outcome(struct delivery *p)
{
    struct load *l = p->by->load;
    struct lock_timing *t = &p->timing;
    bool refused = p->result.kind == EVENT_FAIL && !load_faults_active(l) &&
                   !load_is_in_progress(&p->result);

    /* The refusal of a holder whose time is over is final. */
    if ((t->unlocks || expiry_renews(p)) && load_now(l) >= t->expiry_ns &&
        !load_is_in_progress(&p->result) && load_is_about_operation(&p->result))
        p->result.again = false;
    t->refusals = refused ? t->refusals + 1 : 0;
    if (p->result.kind != EVENT_OK)
        return p->gives_back ? EVENT_UNKNOWN : p->result.kind;
    if (t->unlocks ? load_now(l) < t->expiry_ns
                   : t->ttl_ns == 0 || expiry_note_grant(p))
        return EVENT_OK;
    p->result.error = LOCK_ANSWERED_LATE;
    return EVENT_UNKNOWN;
}

/* A lock has no other way to refuse than to fail. Each node gets two chances,
 * and a client insists on its release, for which others wait. */
bool
expiry_is_refused(const struct delivery *p)
{
    const struct load *l = p->by->load;

    return l->o.workload->holds_locks && window_covers(l, p->op) &&
           !(p->timing.unlocks && p->windowed) &&
           p->timing.refusals >= 2u * node_set_count(l->nodes);
}
