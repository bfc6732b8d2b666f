/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "workloads/plain.h"
#include "workloads/supply.h"

/* Between two fresh resources, at first. The other steps find them taken. */
#define SUPPLY_STEPS 8
#define SUPPLY_SLOWDOWN 4
#define SUPPLY_SAVED_SHARE 16

bool
supply_is_spare(const struct supply *s, int64_t resource)
{
    return resource == SUPPLY_SPARE && s->total > SUPPLY_SPARE + 1;
}

static bool
supply_is_due(const struct supply *s, const struct workload *w)
{
    int64_t left = s->total - 1 - s->newest;
    uint64_t steps = SUPPLY_STEPS;

    if (w->probing || left == 0)
        return left > 0;
    for (int64_t half = s->total / 2; left <= half; half /= 2)
        steps *= SUPPLY_SLOWDOWN;
    return s->steps >= steps &&
           left > s->total / (w->burst_round > 0 ? 2 : SUPPLY_SAVED_SHARE);
}

bool
supply_advance(struct supply *s, const struct workload *w)
{
    s->steps++;
    if (s->grants >= s->stock && supply_is_due(s, w)) {
        s->newest += 1 + supply_is_spare(s, s->newest + 1);
        s->grants = 0;
        s->failed = false;
        s->steps = 0;
    }
    return s->grants < s->stock;
}

void
supply_record(struct supply *s, int64_t resource,
              const struct attempt_result *r)
{
    if (resource == SUPPLY_SPARE &&
        (plain_accepted(r) || r->kind == EVENT_UNKNOWN))
        s->spare = SPARE_TAKEN;
    if (resource > SUPPLY_SPARE && plain_accepted(r) &&
        s->spare == SPARE_UNPROVEN)
        s->spare = SPARE_FREE;
    if (resource != s->newest)
        return;
    s->failed |= r->kind == EVENT_FAIL;
    if (r->kind == EVENT_OK)
        s->grants = plain_accepted(r) ? s->grants + 1 : s->stock;
}
