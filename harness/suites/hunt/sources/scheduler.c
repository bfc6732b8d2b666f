/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <math.h>

#include "harness/suites/hunt/sources/source.h"

/* Drafts in a row that are too long for the rest of the budget end a hunt. */
constexpr unsigned SCHEDULER_FIT_TRIES = 12;

#define SOURCE_ROW(name, ...) {.source = &source_##name, __VA_ARGS__},
static const struct source_row rows[] = {SOURCE_TABLE(SOURCE_ROW)};

#define FOR_EACH_SOURCE_ROW(row)                                               \
    for (const struct source_row *row = rows; row < rows + ARRAY_LEN(rows);    \
         row++)

static const struct source_row *
row_of(const struct source *s)
{
    const struct source_row *found = NULL;

    FOR_EACH_SOURCE_ROW (row)
        if (row->source == s)
            found = row;
    assert(found != NULL);
    return found;
}

static void *
row_state(struct hunt *h, const struct source_row *row)
{
    void **state = &h->scheduler.accounts[row - rows].state;

    if (*state == NULL && row->source->state_size > 0)
        *state = xcalloc(1, row->source->state_size);
    return *state;
}

/* ---- shares ---- */

static struct source_share
row_share(const struct hunt *h, const struct source_row *row)
{
    for (size_t i = 0; i < ARRAY_LEN(row->shares); i++)
        if (row->shares[i].during == 0 ||
            hunt_in_phase(h, row->shares[i].during))
            return row->shares[i];
    return (struct source_share){.fraction = SHARE_UNLIMITED};
}

static double
source_debt(const struct hunt *h, const struct source *s)
{
    return h->scheduler.accounts[row_of(s) - rows].debt;
}

struct source_running
source_running(const struct hunt *h, const struct source *s)
{
    struct source_running running = {0};

    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct lane *l = &h->pool.lanes[i];
        const struct draft *draft = hunt_draft_of(l);

        running.drafts += draft != NULL && draft->origin == s;
        running.jobs += s->start != NULL && l->trial != NULL &&
                        l->trial->purpose == s->job_purpose;
    }
    return running;
}

double
source_lanes(const struct hunt *h, const struct source *s)
{
    return row_share(h, row_of(s)).fraction * h->pool.allowed;
}

bool
source_has_lane(const struct hunt *h, const struct source *s, bool on_credit)
{
    struct source_share share = row_share(h, row_of(s));
    struct source_running running = source_running(h, s);
    double lanes = share.fraction * h->pool.allowed;
    bool owes = source_debt(h, s) > 0 && !on_credit;

    return share.fraction == SHARE_UNLIMITED ||
           running.drafts + running.jobs <
               (owes ? floor(lanes / (1 + share.job_extra)) : ceil(lanes));
}

bool
source_is_behind(const struct hunt *h, const struct source *s)
{
    return source_debt(h, s) < 0 && source_has_lane(h, s, false);
}

/* Charges the source for its lanes, and credits its share of each trial that
 * runs. Shrinks are no trials: they have a share of their own. */
static void
row_charge(struct hunt *h, const struct source_row *row)
{
    struct source_running running = source_running(h, row->source);
    struct source_share share = row_share(h, row);
    double *debt = &h->scheduler.accounts[row - rows].debt;

    if (share.fraction == SHARE_UNLIMITED ||
        hunt_in_phase(h, row->waits & PHASE_OPENING))
        return;
    if (share.expires)
        *debt = fmax(*debt, 0);
    *debt += running.drafts + running.jobs +
             (1 - share.fraction) * (share.job_extra * running.jobs);
    for (size_t i = 0; i < LANES_MAX; i++)
        if (h->pool.lanes[i].trial != NULL)
            *debt -= share.fraction;
}

void
sources_tick(struct hunt *h)
{
    FOR_EACH_SOURCE_ROW (row) {
        row_charge(h, row);
        if (row->source->tick != NULL)
            row->source->tick(h, row_state(h, row));
    }
}

/* ---- the next trial ---- */

bool
sources_start(struct hunt *h)
{
    if (hunt_in_phase(h, PHASE_OPENING))
        return false;
    FOR_EACH_SOURCE_ROW (row)
        if (row->source->start != NULL &&
            row->source->start(h, row_state(h, row)))
            return true;
    return false;
}

static bool
row_is_due(const struct hunt *h, const struct source_row *row)
{
    if (hunt_in_phase(h, row->waits) && !hunt_in_phase(h, row->unless))
        return false;
    return row->at_least || source_has_lane(h, row->source, false);
}

static struct draft *
scheduler_ask(struct hunt *h, const struct source_turn *turn)
{
    FOR_EACH_SOURCE_ROW (row) {
        struct draft *draft =
            row_is_due(h, row) ? row->source->next(h, row_state(h, row), turn)
                               : NULL;

        if (draft == NULL)
            continue;
        draft->origin = row->source;
        draft->source = draft->source ?: row->source->name;
        /* A hunt that only walks gives the paced sources no further turns. */
        if (!row->takes_no_turn && !hunt_in_phase(h, PHASE_ONLY_WALK))
            h->scheduler.turns++;
        return draft;
    }
    return NULL;
}

static void
scheduler_count_features(struct hunt *h)
{
    counts_release(&h->swarm.running);
    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);

        if (draft != NULL)
            counts_add_all(&h->swarm.running, &draft->features);
    }
}

struct draft *
sources_next(struct hunt *h, int64_t left_ns)
{
    int64_t window_max_ns = left_ns - h->swarm.calibration.overhead_ns;

    scheduler_count_features(h);
    for (unsigned i = 0; i < SCHEDULER_FIT_TRIES; i++) {
        const struct source_turn turn = {.number = h->scheduler.turns,
                                         .left_ns = left_ns,
                                         .window_max_ms =
                                             window_max_ns / NS_PER_MS};
        CLEANUP_DRAFT struct draft *draft = scheduler_ask(h, &turn);
        CLEANUP(setting_release) struct setting planned = {0};

        if (draft == NULL)
            break;
        planned = pairs_planned(&h->swarm, draft);
        pairs_count_try(&h->swarm, &planned);
        if (draft_window_ms(draft) * NS_PER_MS <= window_max_ns)
            return TAKE(draft);
    }
    return NULL;
}

/* ---- events for all sources ---- */

void
sources_open(struct hunt *h)
{
    FOR_EACH_SOURCE_ROW (row)
        if (row->source->open != NULL)
            row->source->open(h, row_state(h, row));
}

void
sources_begin(struct hunt *h)
{
    FOR_EACH_SOURCE_ROW (row)
        if (row->source->begin != NULL)
            row->source->begin(h, row_state(h, row));
}

void
sources_ended(struct hunt *h, const struct ledger_trial *t,
              const struct draft *draft)
{
    FOR_EACH_SOURCE_ROW (row)
        if (row->source->ended != NULL)
            row->source->ended(h, row_state(h, row), t, draft);
}

bool
sources_learn(struct hunt *h, const struct hunt_trial *t)
{
    bool fruitful = false;

    FOR_EACH_SOURCE_ROW (row)
        if (row->source->learn != NULL)
            fruitful |= row->source->learn(h, row_state(h, row), t);
    return fruitful;
}

void
sources_join(struct hunt *all, const struct source_part *p)
{
    FOR_EACH_SOURCE_ROW (row)
        if (row->source->join != NULL)
            row->source->join(all, row_state(all, row), p);
}

void
sources_release(struct hunt *h)
{
    FOR_EACH_SOURCE_ROW (row) {
        if (row->source->release != NULL)
            row->source->release(h, row_state(h, row));
        free(TAKE(h->scheduler.accounts[row - rows].state));
    }
}
