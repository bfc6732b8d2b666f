/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "analyzer/result.h"
#include "base/parse.h"

#define UTF8_BYTES_MAX 4

const char *const checked_names[] = {"unknown", "valid", "invalid",
                                     "not_applicable", NULL};

enum checked
checked_from(enum verdict v)
{
    return v == VERDICT_VALID     ? CHECKED_VALID
           : v == VERDICT_INVALID ? CHECKED_INVALID
                                  : CHECKED_UNKNOWN;
}

enum verdict
checked_verdict(enum checked c)
{
    return c == CHECKED_INVALID   ? VERDICT_INVALID
           : c == CHECKED_UNKNOWN ? VERDICT_UNKNOWN
                                  : VERDICT_VALID;
}

enum verdict
result_verdict(const struct workload_result *r)
{
    if (result_first(r, CHECKED_INVALID) != NULL)
        return VERDICT_INVALID;
    if (r->reason != NULL || r->checkers.count == 0 ||
        result_first(r, CHECKED_UNKNOWN) != NULL)
        return VERDICT_UNKNOWN;
    return VERDICT_VALID;
}

int
result_exit_status(const struct workload_result *r)
{
    static const int exits[] = {
        [VERDICT_VALID] = 0, [VERDICT_UNKNOWN] = 2, [VERDICT_INVALID] = 1};

    return exits[result_verdict(r)];
}

struct checker_result *
result_checker(const struct workload_result *r, const char *name)
{
    FOR_EACH (item, r->checkers)
        if (string_is(item->checker, name))
            return item;
    return NULL;
}

struct checker_result *
result_first(const struct workload_result *r, enum checked verdict)
{
    FOR_EACH (item, r->checkers)
        if (item->verdict == verdict)
            return item;
    return NULL;
}

struct result_property *
result_property(const struct workload_result *r, const char *id)
{
    FOR_EACH (item, r->properties)
        if (string_is(item->property, id))
            return item;
    return NULL;
}

struct result_finding *
result_finding(const struct result_findings *all, const char *signature)
{
    FOR_EACH (item, *all)
        if (string_is(item->signature, signature))
            return item;
    return NULL;
}

const struct result_anomaly *
result_anomaly(const struct result_anomalies *all, const char *type)
{
    if (all == NULL)
        return NULL;
    FOR_EACH (item, *all)
        if (string_is(item->type, type))
            return item;
    return NULL;
}

bool
result_checker_is(const struct workload_result *r, const char *name,
                  enum checked verdict)
{
    const struct checker_result *c = result_checker(r, name);

    return c != NULL && c->verdict == verdict;
}

const char *
checker_result_text(const struct checker_result *c)
{
    return c->witness != NULL ? c->witness->text : c->reason ?: "";
}

/* ---- building ---- */

char *
result_text(const char *text)
{
    char *copy = text == NULL ? NULL : xstrdup(text);

    for (char *at = copy; at != NULL && *at != '\0';) {
        size_t len = strnlen(at, UTF8_BYTES_MAX);

        while (len > 0 && !utf8_valid(at, len))
            len--;
        if (len == 0)
            *at = '?';
        at += len;
    }
    return copy;
}

struct checker_result *
result_add_checker(struct workload_result *r, const char *name,
                   enum checked verdict)
{
    struct checker_result *c = LIST_NEW(r->checkers);

    c->checker = result_text(name);
    c->verdict = verdict;
    return c;
}

struct checker_result *
result_add_unknown(struct workload_result *r, const char *name,
                   const char *reason)
{
    struct checker_result *c = result_add_checker(r, name, CHECKED_UNKNOWN);

    c->count = 1;
    c->reason = result_text(reason);
    return c;
}

struct result_witness *
result_witness_new(const char *anomaly, const char *text)
{
    struct result_witness *w = xcalloc(1, sizeof(*w));

    w->anomaly = result_text(anomaly);
    w->text = result_text(text);
    return w;
}

void
event_list_add(struct event_list *l, int64_t event)
{
    l->items = reallocarray(l->items, l->count + 1, sizeof(*l->items));
    if (l->items == NULL)
        arena_out_of_memory(0);
    l->items[l->count++] = event;
    l->present = true;
}

static int
result_compare_suspects(const void *a, const void *b)
{
    const struct result_suspect *x = *(struct result_suspect *const *)a;
    const struct result_suspect *y = *(struct result_suspect *const *)b;

    if (x->serious != y->serious)
        return x->serious ? -1 : 1;
    if (x->runs != y->runs)
        return x->runs < y->runs ? -1 : 1;
    if (x->count != y->count)
        return x->count < y->count ? -1 : 1;
    return strcmp(x->signature, y->signature);
}

void
result_rank_suspects(struct result_suspects *all)
{
    list_sort(&all->list, result_compare_suspects);
}
