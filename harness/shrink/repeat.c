/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/status.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "base/print.h"
#include "harness/shrink/odds.h"
#include "harness/shrink/repeat.h"

void
repeat_init(struct repeat *r)
{
    *r = (struct repeat){.checkers = json_object()};
}

void
repeat_release(struct repeat *r)
{
    json_decref(r->checkers);
}

static bool
repeat_has(const json_t *names, const char *name)
{
    size_t i;
    json_t *item;

    json_array_foreach ((json_t *)names, i, item) {
        if (strcmp(json_string_value(item), name) == 0)
            return true;
    }
    return names == NULL;
}

/* Of a checker of the manifest that found a violation; else NULL. */
static const char *
repeat_fired(const json_t *checker)
{
    const char *name = json_get_string(checker, "checker");

    return json_get_is(checker, "verdict", "invalid") ? name : NULL;
}

bool
repeat_failed(const json_t *manifest, const json_t *names)
{
    size_t i;
    json_t *checker;

    json_array_foreach (json_object_get(manifest, "checkers"), i, checker) {
        const char *name = repeat_fired(checker);

        if (name != NULL && repeat_has(names, name))
            return true;
    }
    return false;
}

bool
repeat_counts(const json_t *manifest)
{
    static const enum run_status none[] = {STATUS_INFRA, STATUS_DIRTY,
                                           STATUS_INTERNAL};
    const char *status = json_get_string(manifest, "status");

    for (size_t i = 0; status != NULL && i < ARRAY_LEN(none); i++)
        if (strcmp(status, run_status_name(none[i])) == 0)
            return repeat_failed(manifest, NULL);
    return status != NULL;
}

void
repeat_add(struct repeat *r, const json_t *manifest)
{
    size_t i;
    json_t *checker;

    if (!repeat_counts(manifest)) {
        r->void_++;
        return;
    }
    r->runs++;
    r->failed += repeat_failed(manifest, NULL);
    json_array_foreach (json_object_get(manifest, "checkers"), i, checker) {
        const char *name = repeat_fired(checker);

        if (name != NULL)
            json_object_set_new(
                r->checkers, name,
                json_integer(1 + json_get_int(r->checkers, name)));
    }
}

static json_t *
repeat_odds(unsigned hits, unsigned runs)
{
    double low = 0, high = 1;

    if (runs > 0)
        odds_interval((struct odds){hits, runs}, &low, &high);
    return json_pack("{s:i, s:i, s:f, s:f}", "failed", (int)hits, "runs",
                     (int)runs, "low", low, "high", high);
}

static void
repeat_line(const char *what, const char *name, const json_t *odds)
{
    printf("%-7s %s: %lld of %lld runs (95 %%: %.0f to %.0f of 100)\n", what,
           name, (long long)json_get_int(odds, "failed"),
           (long long)json_get_int(odds, "runs"),
           100 * json_real_value(json_object_get(odds, "low")),
           100 * json_real_value(json_object_get(odds, "high")));
}

void
repeat_print(const struct repeat *r, const char *scenario, bool as_json)
{
    json_auto_t *all = repeat_odds(r->failed, r->runs);
    json_auto_t *checkers = json_object();
    json_auto_t *line = NULL;
    const char *name;
    json_t *count, *odds;

    json_object_foreach (r->checkers, name, count)
        json_object_set_new(
            checkers, name,
            repeat_odds((unsigned)json_integer_value(count), r->runs));
    if (as_json) {
        line = json_pack("{s:s, s:s, s:i, s:O, s:O}", "event", "repeated",
                         "scenario", scenario, "without_verdict", (int)r->void_,
                         "violation", all, "checkers", checkers);
        print_json_line(stdout, line);
        return;
    }
    repeat_line("repeat", scenario, all);
    json_object_foreach (checkers, name, odds)
        repeat_line("", name, odds);
    if (r->void_ > 0)
        printf("%-7s %u more runs had no verdict\n", "", r->void_);
}
