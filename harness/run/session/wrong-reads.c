/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/analysis.h"
#include "base/array.h"
#include "harness/run/session/wrong-reads.h"
#include "harness/trial/live-judge.h"

struct wrong_reads_filter {
    const struct wrong_reads *reads;
    uint64_t end;
};

void
wrong_reads_add(struct wrong_reads *w, struct event_span read)
{
    ARRAY_GROW(w->items, w->count, w->cap, 8);
    w->items[w->count++] = read;
}

void
wrong_reads_release(struct wrong_reads *w)
{
    free(w->items);
}

static bool
wrong_reads_keep_event(void *ctx, const struct event *e)
{
    const struct wrong_reads_filter *f = ctx;

    for (uint32_t i = 0; i < f->reads->count; i++)
        if (e->process != HISTORY_PROCESS_NONE &&
            e->index >= f->reads->items[i].from &&
            e->index < f->reads->items[i].to)
            return false;
    return e->index < f->end;
}

static struct analysis *
wrong_reads_check_rest(const struct wrong_reads *w, const struct trial *t,
                       uint64_t end)
{
    const struct analyzer_options options = {
        .deadline_ns = LIVE_LOOK_MAX_NS, .origin = ORIGIN_RUN, .growing = true};

    return trial_analyze_part(t, &options, wrong_reads_keep_event,
                              &(struct wrong_reads_filter){w, end});
}

json_t *
wrong_reads_find_hidden(const struct wrong_reads *w, const struct trial *t,
                        struct event_span last)
{
    CLEANUP(analysis_free_p) struct analysis *after = NULL;
    CLEANUP(analysis_free_p) struct analysis *before = NULL;

    if (w->count > 0)
        after = wrong_reads_check_rest(w, t, last.to);
    if (after == NULL || after->whole->findings.count == 0)
        return NULL;
    before = wrong_reads_check_rest(w, t, last.from);
    if (before == NULL || before->whole->findings.count > 0)
        return NULL;
    /* Its witness has the event numbers of the copy. */
    return json_pack("{s:s?, s:s?, s:b}", "anomaly",
                     after->whole->findings.items[0]->anomaly, "signature",
                     after->whole->findings.items[0]->signature, "again", true);
}
