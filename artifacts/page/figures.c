/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdlib.h>
#include <sys/param.h>

#include "analyzer/table/service.h"
#include "artifacts/page/figures.h"

struct recovery {
    const struct bundle_fault *fault; /* NULL ends an array */
    enum { RECOVERY_DONE, RECOVERY_NEXT_FAULT, RECOVERY_NEVER } end;
    int64_t duration_ns;
};

struct phase_span
figures_phase(const struct manifest *manifest, const char *name)
{
    const struct manifest_phase *phase = manifest_phase(manifest, name);

    if (phase == NULL)
        return (struct phase_span){0};
    return (struct phase_span){phase->start_ns,
                               phase->start_ns + phase->duration_ns};
}

/* Returns the first start of an unsuccessful attempt after the given time. */
static int64_t
figures_next_failure(const struct recall *r, int64_t after_ns)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct recall_attempt a = recall_attempt(r, i);

        if (a.start_ns >= after_ns && a.outcome != RECALL_OK)
            return a.start_ns;
    }
    return INT64_MAX;
}

/* Returns the first time from 'after_ns' on at which a fault is active. */
static int64_t
figures_next_fault(const struct phase_span *faults, size_t count,
                   int64_t after_ns)
{
    int64_t next_ns = INT64_MAX;

    for (size_t i = 0; i < count; i++)
        if (faults[i].to_ns > after_ns)
            next_ns = MIN(next_ns, faults[i].from_ns);
    return MAX(next_ns, after_ns);
}

/* Returns an item for each healed fault. The caller frees the array. */
static struct recovery *
figures_recoveries(const struct recall *r, const struct service_timeline *s,
                   const struct manifest *manifest)
{
    size_t count = 0, max = manifest->faults.count + 1;
    struct recovery *all = xcalloc(max, sizeof(*all));
    CLEANUP_FREE struct phase_span *spans = xcalloc(max, sizeof(*spans));
    int64_t zero_ns = service_clamp(r->zero_ns);
    int64_t ready_ns = figures_phase(manifest, "heal").to_ns;
    int64_t failure_ns = figures_next_failure(r, ready_ns);

    FOR_EACH (fault, manifest->faults) {
        spans[count].from_ns = fault->injected_ns.value;
        spans[count].to_ns = fault->healed_ns.value;
        if (spans[count].from_ns > 0 && spans[count].to_ns > 0)
            all[count++].fault = fault;
    }
    for (size_t i = 0; i < count; i++) {
        int64_t healed_ns = spans[i].to_ns;
        int64_t resumed_ns =
            service_resumed_ns(s, service_clamp(healed_ns) + zero_ns);
        bool resumed = resumed_ns < SERVICE_TIME_MAX;
        int64_t served_ns = resumed ? resumed_ns - zero_ns : INT64_MAX;
        int64_t fault_ns = figures_next_fault(spans, count, healed_ns);

        if (healed_ns <= ready_ns && served_ns < failure_ns)
            served_ns = MIN(served_ns, ready_ns);
        all[i].end = fault_ns < served_ns ? RECOVERY_NEXT_FAULT
                     : resumed            ? RECOVERY_DONE
                                          : RECOVERY_NEVER;
        all[i].duration_ns = MIN(served_ns, fault_ns) - healed_ns;
    }
    return all;
}

struct run_figures
figures_measure(const struct recall *r, const struct service_timeline *s,
                const struct result_service *service,
                const struct manifest *manifest)
{
    CLEANUP_FREE struct recovery *all = figures_recoveries(r, s, manifest);
    struct phase_span load = figures_phase(manifest, "load");
    struct run_figures f = {-1, -1, service == NULL ? -1 : 0};
    size_t successes = 0;

    if (service != NULL && service->outages.count > 0)
        f.outage_s = (double)(service->outages.items[0]->to_ns -
                              service->outages.items[0]->from_ns) /
                     1e9;
    if (r->count == 0 || r->problem[0] != '\0')
        return f;
    for (size_t i = 0; i < r->count; i++) {
        const struct recall_attempt a = recall_attempt(r, i);

        successes += a.outcome == RECALL_OK && a.end_ns >= load.from_ns &&
                     a.end_ns <= load.to_ns;
    }
    if (load.to_ns > load.from_ns)
        f.throughput =
            (double)successes * 1e9 / (double)(load.to_ns - load.from_ns);
    for (const struct recovery *one = all; one->fault != NULL; one++) {
        if (one->end == RECOVERY_NEVER)
            return (struct run_figures){f.throughput, -1, f.outage_s};
        f.recovery_s = MAX(f.recovery_s, (double)one->duration_ns / 1e9);
    }
    return f;
}

json_t *
figures_to_json(struct run_figures f)
{
    return json_pack("{s:o?, s:o?}", "throughput",
                     f.throughput < 0 ? NULL : json_real(f.throughput),
                     "longest_recovery_s",
                     f.recovery_s < 0 ? NULL : json_real(f.recovery_s));
}
