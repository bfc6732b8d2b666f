/* SPDX-License-Identifier: Apache-2.0 */
/* From lives to what reports show of them. */
#include "config.h"

#include <string.h>

#include "base/clock.h"
#include "harness/suites/findings/life.h"

#define LIFE_ID_LEN 8

/* The id stays when a finding is accepted. Only an accepted twin gets another.
 */
struct digest
life_id(const struct lives *lives, const struct life *life)
{
    json_auto_t *key = json_pack("[s, s, O?]", life->system,
                                 life->signatures.items[0], lives->now->knobs);
    struct digest id;

    if (life->stray)
        json_array_append_new(key, json_string(life->name));
    FOR_EACH (other, *lives)
        if (life->entry != NULL && other->entry == NULL && !other->stray &&
            string_is(other->signatures.items[0], life->signatures.items[0]))
            json_array_append_new(key, json_true());
    id = digest_of_json(key);
    id.hex[LIFE_ID_LEN] = '\0';
    return id;
}

static char *
view_time(const struct night *n)
{
    char utc[21];

    clock_format_utc(n->started_s * NS_PER_S, utc);
    return xstrdup(utc);
}

/* One pass may be luck. This goes back over as many passes of the suite as the
 * failure rate demands, but not beyond a fix. */
static const struct night *
view_find_good(const struct lives *lives, const struct life *life)
{
    const struct night *const *nights = lives->lineage.nights.items;
    const struct night *bad = nights[life->first], *good = NULL;
    unsigned left = life->scenario_count == 0
                        ? FAILURE_RATE_TRIES_MAX
                        : failure_rate_tries(&life->scenarios[0].rate);

    for (size_t i = life->first;
         i-- > lives->lineage.foreign_count && left > 0;) {
        if (nights[i] == life->fixed_in)
            return nights[i];
        if (!nights[i]->passed || string_is(nights[i]->commit, bad->commit))
            continue;
        good = nights[i];
        left -= bad->kind == NIGHT_HUNT || string_is(good->suite, bad->suite);
    }
    return good;
}

/* Of the nights that showed nothing, only the gates of this suite are listed.
 */
static void
view_add_nights(struct tracked_finding *f, const struct lives *lives,
                const struct life *life)
{
    const struct nights *own = &lives->lineage.nights;
    size_t shown[TRACKED_NIGHTS_MAX] = {0}, count = 0;

    for (size_t i = own->count;
         i-- > life->failures.items[0]->night && count < TRACKED_NIGHTS_MAX;)
        if (life->nights[i].failed + life->nights[i].passed > 0 ||
            own->items[i] == lives->now ||
            (own->items[i]->kind == NIGHT_GATE &&
             string_is(own->items[i]->suite, lives->now->suite)))
            shown[count++] = i;
    while (count-- > 0) {
        const struct night *n = own->items[shown[count]];
        const struct life_night *seen = &life->nights[shown[count]];

        *LIST_NEW(f->nights) =
            (struct tracked_night){.started_at = view_time(n),
                                   .suite = xstrdup(n->suite),
                                   .commit = xstrdup_or_null(n->commit),
                                   .failed = seen->failed,
                                   .passed = seen->passed};
    }
}

static void
view_fill(struct tracked_finding *f, const struct lives *lives,
          const struct life *life)
{
    const struct night *const *nights = lives->lineage.nights.items;
    const struct night *good = view_find_good(lives, life);

    *f = (struct tracked_finding){
        .id = xstrdup(life_id(lives, life).hex),
        .system = xstrdup(life->system),
        .signature = xstrdup(life->signatures.items[0]),
        .state = life->state,
        .stray = life->stray,
        .tested_now = life->nights[lives->place].failed +
                          life->nights[lives->place].passed >
                      0,
        .build_failed = life->build_failed,
        .uncommitted = life->state == TRACKED_FIXED && lives->now->dirty &&
                       life->fixed_in->dirty,
        .outdated_entry =
            life->entry != NULL && life->state == TRACKED_RETURNED,
        .link = life->entry == NULL ? NULL : xstrdup(life->entry->link),
        .first_seen = view_time(nights[life->first]),
        .last_seen = view_time(nights[life->last]),
        .bad_commit = xstrdup_or_null(nights[life->first]->commit),
        .good_commit = good == NULL ? NULL : xstrdup_or_null(good->commit),
        .good_at = good == NULL ? NULL : view_time(good)};
    strings_add_all(&f->signatures, &life->signatures);
    view_add_nights(f, lives, life);
    if (life->scenario_count == 0) {
        f->obstacle = xstrdup("no scenario is on record");
        return;
    }
    f->failed = life->scenarios[0].rate.failed;
    f->runs = life->scenarios[0].rate.runs;
    f->passed = life->scenarios[0].passed;
    f->needed = life_passes_needed(&life->scenarios[0]);
    f->retest_s = life->state == TRACKED_FIXED ? 0 : life_retest_seconds(life);
}

static bool
view_shows(const struct life *life)
{
    return !life->stray || life->state <= TRACKED_OPEN;
}

static void
view_count_nights(struct tracked_record *record, const struct lives *lives)
{
    const struct lineage *l = &lives->lineage;
    CLEANUP(strings_release) struct strings leads = {0};

    FOR_EACH (life, *lives)
        if (life->state != TRACKED_FIXED && view_shows(life))
            strings_add_all(&leads, &life->signatures);
    for (size_t i = l->foreign_count; i < l->nights.count; i++) {
        const struct night *n = l->nights.items[i];

        record->earlier_gates += n->kind == NIGHT_GATE && n != lives->now;
        record->earlier_hunts +=
            n->kind == NIGHT_HUNT && n->started_s < lives->now->started_s;
    }
    FOR_EACH (n, l->unmerged) {
        record->earlier_gates += n->kind == NIGHT_GATE;
        FOR_EACH (r, n->runs)
            record->other_branches += r->lead != NULL &&
                                      n->kind != NIGHT_SAMPLE &&
                                      strings_add(&leads, r->lead);
    }
    FOR_EACH (life, *lives)
        record->other_branches +=
            life->stray && strings_add(&leads, life->signatures.items[0]);
    record->commit = xstrdup_or_null(lives->now->commit);
    record->shallow = lives->now->shallow && lives->count > 0;
}

struct tracked
lives_describe(const struct lives *lives)
{
    struct tracked t = {.record = xcalloc(1, sizeof(*t.record))};

    for (enum tracked_state state = 0; state < TRACKED_STATE_COUNT; state++)
        for (size_t i = lives->count; i-- > 0;)
            if (lives->items[i]->state == state && view_shows(lives->items[i]))
                view_fill(LIST_NEW(t.findings), lives, lives->items[i]);
    view_count_nights(t.record, lives);
    return t;
}
