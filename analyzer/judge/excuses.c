/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/analyzer.h"
#include "analyzer/checkers/checker.h"
#include "analyzer/excuses.h"
#include "analyzer/table/load.h"
#include "analyzer/table/service.h"

static int64_t
excuses_ask_checkers(const struct table *t)
{
    CLEANUP(service_timeline_free_p)
    struct service_timeline *service = service_timeline_new(t);
    CLEANUP(opportunities_free_p)
    struct opportunities *uncounted = opportunities_new(t);
    int64_t expiry_ns = 0;

    for (unsigned i = 0; checker_registry[i] != NULL; i++) {
        const struct checker_ops *ops = checker_registry[i];
        struct checker_run run = {.table = t,
                                  .service = service,
                                  .opportunities = uncounted,
                                  .property = checker_property(ops),
                                  .clock = clock_monotonic(),
                                  .deadline_ns =
                                      clock_now_ns(clock_monotonic()) +
                                      ANALYZER_DEADLINE_DEFAULT_NS};

        if (ops->excuse == NULL || (ops->applies != NULL && !ops->applies(t)))
            continue;
        ops->excuse(&run);
        expiry_ns = MAX(expiry_ns, run.finding.entry.excused_until_ns);
        schema_release(&checker_result_schema, &run.finding.entry);
        if (run.finding.verdict == VERDICT_INVALID && !run.finding.timed)
            return 0;
    }
    return expiry_ns;
}

int64_t
excuses_find_expiry_ns(const char *history)
{
    CLEANUP(load_release) struct load l = {0};

    /* The run's analysis reports a history that cannot be read. */
    if (load_open(&l, history, true, &(struct error){0}) < 0)
        return 0;
    load_events(&l, false);
    return excuses_ask_checkers(l.table);
}
