/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "harness/suites/shrink/guess.h"
#include "harness/suites/shrink/strength.h"

#define GUESS_LEAD_MS 1500u /* of operations, for the first fault to harm */

static const struct guess_row {
    unsigned lasts; /* so many of the last faults; 0: a single one */
    unsigned burst; /* enum strength */
    unsigned aim;   /* from 1 */
    bool suspect, loose, plain, load;
} guess_rows[GUESS_COUNT] = {
    [GUESS_AIM] = {.aim = 1},
    [GUESS_SECOND_AIM] = {.aim = 2},
    [GUESS_THIRD_AIM] = {.aim = 3},
    [GUESS_AIM_BURST] = {.aim = 1, .burst = STRENGTH_BURST},
    [GUESS_AIM_AFTER_FEW] = {.aim = 1, .lasts = 3},
    [GUESS_ALONE] = {.plain = true},
    [GUESS_FULL_LOAD] = {.plain = true, .load = true},
    [GUESS_EARLY_ACK] = {.plain = true, .burst = STRENGTH_EARLY_ACK},
    [GUESS_BURST] = {.plain = true, .burst = STRENGTH_BURST},
    [GUESS_SUSPECT] = {.suspect = true},
    [GUESS_SUSPECT_LOOSE] = {.suspect = true, .loose = true},
    [GUESS_LAST] = {.lasts = 1},
    [GUESS_FIRST] = {.lasts = 0},
    [GUESS_LAST_FEW_PLAIN] = {.lasts = 3, .plain = true},
    [GUESS_LAST_FEW] = {.lasts = 3, .loose = true},
    [GUESS_LAST_MANY] = {.lasts = 8},
};

bool
guess_is_plain(enum guess g)
{
    return guess_rows[g].plain;
}

bool
guess_cut_lead(const struct search_fault *faults, size_t count,
               struct search_case *c)
{
    int64_t first_ms = UINT32_MAX;

    for (size_t i = 0; i < count; i++)
        if (c->ms[i] > 0 && faults[i].begun_ms < first_ms)
            first_ms = faults[i].begun_ms;
    if (first_ms == UINT32_MAX || first_ms < c->lead_ms + 2 * GUESS_LEAD_MS)
        return false;
    c->lead_ms = (uint32_t)first_ms - GUESS_LEAD_MS;
    return true;
}

/* Returns NULL if there are only controls. */
static const struct search_fault *
guess_culprit(const struct search_fault *faults, size_t count)
{
    const struct search_fault *last = NULL;

    for (const struct search_fault *f = faults; f < faults + count; f++) {
        if (f->suspect)
            return f;
        if (!f->control && (last == NULL || f->begun_ms >= last->begun_ms))
            last = f;
    }
    return last;
}

static bool
guess_alone(const struct guess_row *row, const struct search_fault *faults,
            size_t count, struct search_case *c)
{
    const struct search_fault *culprit = guess_culprit(faults, count);

    if (culprit == NULL || (row->burst & ~culprit->bursts) != 0 ||
        (row->load && !culprit->loads))
        return false;
    /* A plan with one fault is simpler than its burst. */
    if (count == 1 && !culprit->of_walk && row->burst != STRENGTH_EARLY_ACK)
        return false;
    for (size_t i = 0; i < count; i++)
        c->ms[i] *= &faults[i] == culprit;
    guess_cut_lead(faults, count, c);
    c->strengths = row->load ? STRENGTH_FULL_LOAD : row->burst;
    c->form = row->burst != 0    ? FORM_TIMED
              : culprit->of_walk ? FORM_AIMED
                                 : FORM_PLANNED;
    if (c->form != FORM_PLANNED)
        c->tail_ms = SEARCH_TAIL_MIN_MS;
    return true;
}

/* Returns when the last fault before that time began, or -1. */
static int64_t
guess_begun_before(const struct search_fault *faults, size_t count, int64_t ms)
{
    int64_t before_ms = -1;

    for (size_t i = 0; i < count; i++)
        if (!faults[i].control && faults[i].begun_ms < ms)
            before_ms = MAX(before_ms, faults[i].begun_ms);
    return before_ms;
}

static bool
guess_span(const struct guess_row *row, const struct search_fault *faults,
           size_t count, struct search_case *c)
{
    int64_t from_ms = INT64_MAX, to_ms = INT64_MAX;
    bool smaller = false;

    for (unsigned n = 0; n < row->lasts; n++)
        from_ms = guess_begun_before(faults, count, from_ms);
    for (size_t i = 0; row->lasts == 0 && i < count; i++)
        if (row->suspect ? faults[i].suspect : !faults[i].control)
            from_ms = to_ms = MIN(to_ms, faults[i].begun_ms);
    for (size_t i = 0; from_ms != INT64_MAX && i < count; i++) {
        bool lingers = faults[i].lingers && !row->plain;

        if ((faults[i].healed_ms < from_ms && !lingers) ||
            faults[i].begun_ms > to_ms) {
            c->ms[i] = 0;
            smaller = true;
        } else {
            c->loose |= row->loose && faults[i].walks;
            if (row->plain && faults[i].of_walk)
                c->form = FORM_AIMED;
        }
    }
    if (smaller)
        guess_cut_lead(faults, count, c);
    return smaller || c->loose || c->form != FORM_PLANNED;
}

/* Keeps the aimed crash, and the row's number of faults up to it. A crash
 * during a restart needs at least the one before. */
static bool
guess_aim(const struct guess_row *row, const struct search_fault *faults,
          size_t count, struct search_case *c)
{
    const struct search_fault *crash = faults;
    unsigned bit = 1u << (row->aim - 1), lasts;
    int64_t from_ms;

    while (crash < faults + count && !(crash->aims & bit))
        crash++;
    if (crash == faults + count ||
        (row->burst & ~(crash->restart_aims & bit ? 0 : crash->bursts)) != 0)
        return false;
    lasts = MAX(row->lasts, crash->restart_aims & bit ? 2u : 1u);
    from_ms = crash->begun_ms;
    for (unsigned n = 1; n < lasts; n++)
        from_ms = guess_begun_before(faults, count, from_ms);
    for (size_t i = 0; i < count; i++)
        c->ms[i] *= &faults[i] == crash ||
                    (lasts > 1 && faults[i].healed_ms >= from_ms &&
                     faults[i].begun_ms <= crash->begun_ms);
    guess_cut_lead(faults, count, c);
    c->aim = row->aim;
    c->strengths = row->burst;
    c->form = FORM_AIMED;
    c->tail_ms = SEARCH_TAIL_MIN_MS;
    return true;
}

bool
guess_make(enum guess g, const struct search_fault *faults, size_t count,
           struct search_case *c)
{
    const struct guess_row *row = &guess_rows[g];

    if (row->aim != 0)
        return guess_aim(row, faults, count, c);
    return row->plain && row->lasts == 0 ? guess_alone(row, faults, count, c)
                                         : guess_span(row, faults, count, c);
}
