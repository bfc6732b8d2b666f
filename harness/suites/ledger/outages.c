/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/compare.h"
#include "harness/suites/ledger/outages.h"
#include "harness/suites/ledger/suspects.h"

#define OUTAGE_SLOW_FACTOR 2
#define OUTAGE_SLOW_BY_MS 500
#define OUTAGE_SLOW_MIN 3
#define OUTAGE_RISE "time without service rose: %s"

void
outage_norms_add(struct outage_norms *norms, const struct counts *medians)
{
    FOR_EACH (median, *medians) {
        struct outage_norm *n = DICT_PUT(*norms, median->name);

        if (n->nights++ >= OUTAGE_NIGHTS_MAX || median->value == 0)
            continue;
        n->medians_ms[n->count++] = median->value;
        qsort(n->medians_ms, n->count, sizeof(*n->medians_ms), compare_i64);
    }
}

static int64_t
outage_usual_ns(const struct outage_norm *n)
{
    return MIN(n->medians_ms[n->count / 2], INT32_MAX) * NS_PER_MS;
}

static bool
outage_is_slow(const struct outage_norm *n, int64_t ns)
{
    int64_t usual_ns = outage_usual_ns(n);

    return ns >= OUTAGE_SLOW_FACTOR * usual_ns &&
           ns >= usual_ns + OUTAGE_SLOW_BY_MS * NS_PER_MS &&
           ns / NS_PER_MS > n->medians_ms[n->count * 9 / 10];
}

/* ---- the trials, by class and by case ---- */

struct outage_class {
    const char *name;
    struct class_downtime all;
    /* The outages whose case has a norm: their times, and their usual ones. */
    struct class_downtime compared, usual;
    int64_t slow, slow_runs, limit_ns;
    const struct ledger_trial *worst, *last_slow;
    bool over_limit, suspect;
};

struct outage_case {
    const char *name;
    const struct outage_class *class;
    struct class_downtime times;
};

struct outage_sums {
    DICT_OF(struct outage_class) classes;
    DICT_OF(struct outage_case) cases;
    const struct outage_norms *norms; /* or NULL */
    struct arena arena;
};

static struct downtime *
outage_add_time(struct outage_sums *s, struct class_downtime *c, int64_t ns,
                bool starved)
{
    struct downtime *time = arena_alloc(&s->arena, sizeof(*time));

    *time = (struct downtime){.ns = ns, .starved = starved};
    LIST_ADD(c->times, time);
    return time;
}

static void
outage_add(struct outage_sums *s, const struct verdict_row *row,
           const struct ledger_trial *t, const struct ledger_outage *o)
{
    CLEANUP_FREE char *name = xasprintf(
        "%s %s %s %" PRId64 "%s", t->scenario ?: "", row->provider ?: "",
        o->fault ?: "", o->nodes, o->primary ? " primary" : "");
    struct outage_class *c = DICT_PUT(s->classes, o->class);
    const struct outage_norm *norm =
        s->norms == NULL ? NULL : DICT_GET(*s->norms, name);
    struct outage_case *same;

    outage_add_time(s, &c->all, o->ns, o->starved)->unfinished = o->unfinished;
    if (c->worst == NULL || o->ns > c->all.worst_ns) {
        c->all.worst_ns = o->ns;
        c->worst = t;
    }
    c->over_limit |= o->over_limit;
    if (o->starved)
        return;
    same = DICT_PUT(s->cases, name);
    same->class = c;
    outage_add_time(s, &same->times, o->ns, false);
    if (norm == NULL || norm->count < OUTAGE_NIGHTS_MIN)
        return;
    outage_add_time(s, &c->compared, o->ns, false);
    outage_add_time(s, &c->usual, outage_usual_ns(norm), false);
    if (!outage_is_slow(norm, o->ns))
        return;
    c->slow++;
    c->slow_runs += c->last_slow != t;
    c->last_slow = t;
}

static void
outage_add_trial(struct outage_sums *s, const struct verdict_row *row,
                 const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->class_faults.count; i++)
        DICT_PUT(s->classes, t->class_faults.items[i].name)->all.faults +=
            t->class_faults.items[i].value;
    for (size_t i = 0; i < t->outage_limits_ns.count; i++)
        DICT_PUT(s->classes, t->outage_limits_ns.items[i].name)->limit_ns =
            t->outage_limits_ns.items[i].value;
    for (size_t i = 0; i < t->outage_count; i++)
        outage_add(s, row, t, &t->outages[i]);
}

static void
outage_sums_release(struct outage_sums *s)
{
    FOR_EACH (c, s->classes) {
        list_release(&c->all.times.list);
        list_release(&c->compared.times.list);
        list_release(&c->usual.times.list);
    }
    FOR_EACH (one, s->cases)
        list_release(&one->times.times.list);
    dict_release(&s->classes.dict);
    dict_release(&s->cases.dict);
    arena_release(&s->arena);
}

/* ---- the whole ---- */

static bool
outage_is_mostly_slow(const struct outage_class *c)
{
    return c->limit_ns == 0 && c->slow > 0 &&
           3 * c->slow >= 2 * (int64_t)c->compared.times.count;
}

/* Returns false if the rise is known. */
static bool
outage_add_suspect(json_t *list, struct outage_class *c,
                   const struct known *known)
{
    CLEANUP_FREE char *signature = xasprintf(OUTAGE_RISE, c->name);

    if (suspects_is_known(known, c->last_slow,
                          &(struct ledger_suspect){.signature = signature}))
        return false;
    class_downtime_sum_up(&c->compared);
    json_array_append_new(
        list,
        json_pack("{s:s, s:s, s:b, s:o, s:I, s:I, s:s*}", "signature",
                  signature, "kind", "outage", "serious", true, "text",
                  json_sprintf("median %.1f s, against %.1f s in earlier "
                               "nights; %" PRId64 " of %zu outages were slow",
                               (double)c->compared.median_ns / 1e9,
                               (double)c->usual.median_ns / 1e9, c->slow,
                               c->compared.times.count),
                  "count", (json_int_t)c->slow, "runs",
                  (json_int_t)c->slow_runs, "bundle", c->last_slow->bundle));
    return true;
}

static int
outage_compare_rows(const void *left, const void *right)
{
    const struct outage_row *a = *(struct outage_row *const *)left;
    const struct outage_row *b = *(struct outage_row *const *)right;

    return COMPARE(b->worst_ns, a->worst_ns) ?: strcmp(a->class, b->class);
}

struct outages
outages_sum_up(const struct ledger *l, const struct verdict_plan *plan,
               const struct known *known, const bool *counts)
{
    CLEANUP(outage_sums_release)
    struct outage_sums s = {.norms = plan->partial ? NULL : plan->norms};
    struct outages o = {.suspects = json_array()};
    int64_t slow = 0;

    for (size_t i = 0; i < l->count; i++) {
        const struct verdict_row *row = verdict_row_of(plan, l->trials[i]);

        if (counts[i] && row != NULL && row->expectation == NULL)
            outage_add_trial(&s, row, l->trials[i]);
    }
    FOR_EACH (c, s.classes)
        slow += outage_is_mostly_slow(c) ? c->slow : 0;
    FOR_EACH (c, s.classes) {
        struct outage_row *row;

        c->all.class = arena_strdup(&s.arena, c->name);
        class_downtime_sum_up(&c->all);
        class_downtime_sum_up(&c->usual);
        row = outage_table_add(&o.table, &c->all);
        row->worst_row = c->worst == NULL ? 0 : c->worst->row;
        row->limit_ns = c->limit_ns;
        row->usual_ns = c->usual.median_ns;
        row->over_limit = c->over_limit;
        row->risen = slow >= OUTAGE_SLOW_MIN && outage_is_mostly_slow(c);
        c->suspect = row->risen && outage_add_suspect(o.suspects, c, known);
    }
    list_sort(&o.table.list, outage_compare_rows);
    FOR_EACH (one, s.cases) {
        class_downtime_sum_up(&one->times);
        DICT_PUT(o.medians, one->name)->value =
            one->class->suspect ? 0 : one->times.median_ns / NS_PER_MS;
    }
    return o;
}

void
outages_release(struct outages *o)
{
    outage_table_release(&o->table);
    json_decref(TAKE(o->suspects));
    counts_release(&o->medians);
}

bool
outages_show(const struct outage_table *t, const struct known_entry *e)
{
    FOR_EACH (row, *t) {
        CLEANUP_FREE char *signature = xasprintf(OUTAGE_RISE, row->class);

        if (row->risen &&
            known_names(e, &(struct ledger_finding){.signature = signature}))
            return true;
    }
    return false;
}
