/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/anomaly.h"
#include "analyzer/calls/txn-level.h"
#include "analyzer/calls/txn.h"
#include "analyzer/losses/losses.h"
#include "analyzer/losses/run-calls.h"
#include "analyzer/table/table.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define LOSSES_TEXT_MAX 8192

/* Returns whether a read must have all that was acknowledged before it. */
static bool
losses_reads_are_fresh(const struct recall *r, const struct model_ops *m)
{
    if (model_has_transactions(m))
        return txn_level_info(txn_level_of(m))->order == ORDER_REAL_TIME &&
               txn_level_info(txn_level_of(m))->base >= BASE_PREFIX;
    return m->step != NULL || !json_get_bool(r->table->meta, "stale_reads");
}

/* The engines of logs and of eventually consistent counters report no stale
 * reads, and name their losses themselves. */
void
losses_by_value(const struct loss_search *q, struct losses *ret)
{
    CLEANUP(run_calls_release) struct run_calls r;
    enum shape shape;

    run_calls_init(&r, q);
    if (r.calls == NULL)
        return;
    ret->anomaly = FOUND_LOST;
    ret->unproven = !losses_reads_are_fresh(q->recall, r.calls->model);
    switch (shape = access_shape(r.calls)) {
    case SHAPE_REGISTER:
    case SHAPE_SET:
    case SHAPE_LIST:
    case SHAPE_QUEUE:
        lost_values_find(&r, shape, ret);
        break;
    case SHAPE_SUM:
        if (r.calls->model->step != NULL)
            lost_sums_find(&r, ret);
        break;
    case SHAPE_ACCOUNTS:
        lost_transfers_find(&r, ret);
        break;
    case SHAPE_MAXIMUM:
        lost_maxima_find(&r, ret);
        break;
    case SHAPE_LOG:
    case SHAPE_IDS:
    case SHAPE_NONE:
        break;
    }
}

const struct recall_attempt *
losses_voucher(const struct recall *r, const struct losses *all,
               const struct loss *l)
{
    return &r->attempts[all->observed ? l->seen : l->write];
}

const char *
losses_witness(const struct recall *r, struct arena *arena,
               const struct losses *all, const struct loss *l)
{
    const struct recall_attempt *w = losses_voucher(r, all, l);
    const struct recall_attempt *missed = &r->attempts[l->missed];

    return arena_printf(
        arena, "%s %s%s (event %u), and %s %s (event %u)", recall_node(r, w),
        all->observed ? "returned " : "acknowledged ", l->what, w->from,
        recall_node(r, missed), l->symptom, missed->from);
}

struct result_finding *
losses_finding(const struct recall *r, struct arena *arena,
               const struct losses *all, const char *checker)
{
    const struct recall_attempt *a = r->attempts;
    const struct table *t = r->table;
    const struct anomaly_info *info = anomaly_info(all->anomaly);
    const char *name = info->name ?: info->signature;
    bool linearizable = strcmp(checker, "linearizable") == 0;
    const char *former =
        arena_printf(arena, "linearizable: %s",
                     json_get_string_or(t->meta, "workload", t->model));
    const struct loss *l = all->items;
    CLEANUP(buf_release) struct buf text = {.max = LOSSES_TEXT_MAX};
    struct result_finding *f = xcalloc(1, sizeof(*f));
    const char *witness;

    for (size_t i = 1; i < all->count; i++)
        if (a[all->items[i].missed].end_ns < a[l->missed].end_ns)
            l = &all->items[i];
    witness = losses_witness(r, arena, all, l);
    text_plain(&text, witness, strlen(witness));
    *f = (struct result_finding){
        .signature = linearizable
                         ? xasprintf("%s, %s", former,
                                     all->doubtful ? LOSSES_DOUBTFUL : name)
                         : xasprintf("%s: %s", model_find(r->model)->name,
                                     info->signature),
        .former = linearizable ? xstrdup(former) : NULL,
        .checker = xstrdup(checker),
        .anomaly = xstrdup(name),
        .found = all->anomaly,
        .text = result_text(buf_text(&text)),
        .time_ns = optional_int_of(a[l->missed].end_ns)};
    if (recall_node(r, &a[l->missed]) != NULL)
        strings_append(&f->nodes, recall_node(r, &a[l->missed]));
    event_list_add(&f->events, losses_voucher(r, all, l)->from);
    event_list_add(&f->events, a[l->missed].from);
    return f;
}

struct result_finding *
losses_find(const char *history, int64_t zero_ns, const char *checker)
{
    struct recall *r = recall_new(history, zero_ns);
    const struct loss_search search = {.history = history,
                                       .recall = r,
                                       .faults = fault_spans_of(r, &r->arena),
                                       .arena = &r->arena,
                                       .overwritten = true};
    struct losses all = {0};
    struct result_finding *finding;

    losses_by_value(&search, &all);
    finding = all.count == 0 || all.unproven
                  ? NULL
                  : losses_finding(r, &r->arena, &all, checker);
    free(all.items);
    recall_free(r);
    return finding;
}

/* Each dequeue that did not succeed may hold one of the missing elements, and
 * such a drain all. 'missed' counts the first misses of each attempt. */
static int64_t
losses_first_unexplained_ns(const struct recall *r, const uint32_t *missed)
{
    size_t missing = 0, taken = 0, next = 0;
    int64_t shown_ns = INT64_MIN;

    for (size_t i = 0; i < r->count; i++) {
        if (missed[i] == 0)
            continue;
        missing += missed[i];
        shown_ns = MAX(shown_ns, r->attempts[i].end_ns);
        for (; next < r->count && r->attempts[next].start_ns <= shown_ns;
             next++) {
            const struct recall_attempt *a = &r->attempts[next];
            const char *function = r->functions.names[a->function];

            if (a->outcome == RECALL_OK)
                continue;
            if (strcmp(function, "drain") == 0)
                return INT64_MAX;
            taken += strcmp(function, "dequeue") == 0;
        }
        if (missing > taken)
            return shown_ns;
    }
    return INT64_MAX;
}

int64_t
losses_first_shown_ns(const char *history, int64_t zero_ns)
{
    struct recall *r = recall_new(history, zero_ns);
    const struct loss_search search = {
        .history = history, .recall = r, .arena = &r->arena, .strict = true};
    CLEANUP_FREE uint32_t *missed = xcalloc(r->count + 1, sizeof(*missed));
    struct losses all = {0};
    int64_t first_ns = INT64_MAX;

    losses_by_value(&search, &all);
    for (size_t i = 0; i < all.count; i++) {
        missed[all.items[i].missed]++;
        first_ns = MIN(first_ns, r->attempts[all.items[i].missed].end_ns);
    }
    if (strcmp(r->model, "total-queue") == 0)
        first_ns = losses_first_unexplained_ns(r, missed);
    free(all.items);
    recall_free(r);
    return first_ns;
}
