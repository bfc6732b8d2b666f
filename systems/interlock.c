/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "devices/datafs/board.h"
#include "systems/interlock.h"

bool
interlock_is_taken(const struct cluster *c)
{
    return c->interlock != NULL && c->interlock->intervening;
}

node_set
interlock_fenced(const struct cluster *c)
{
    return c->interlock == NULL ? 0 : c->interlock->fenced;
}

bool
interlock_is_settled(const struct cluster *c)
{
    return c->interlock == NULL ||
           (!c->interlock->intervening && c->interlock->joining == 0 &&
            c->interlock->fenced == 0);
}

void
interlock_set_survey(const struct cluster *c, fault_survey_fn *survey,
                     void *ctx)
{
    if (c->interlock == NULL)
        return;
    pthread_mutex_lock(&c->interlock->lock);
    c->interlock->survey = survey;
    c->interlock->ctx = ctx;
    pthread_mutex_unlock(&c->interlock->lock);
}

void
interlock_note_damage(const struct cluster *c, node_set nodes)
{
    if (c->interlock != NULL)
        c->interlock->fenced |= nodes & c->interlock->guarded;
}

struct fault_survey
interlock_survey(const struct cluster *c)
{
    struct fault_survey faults = {0};

    pthread_mutex_lock(&c->interlock->lock);
    if (c->interlock->survey != NULL)
        c->interlock->survey(c->interlock->ctx, &faults);
    pthread_mutex_unlock(&c->interlock->lock);
    return faults;
}

/* The flag comes first: a fault either sees it, or is in the survey. */
bool
interlock_begin(const struct cluster *c, const struct fault_survey *seen)
{
    struct fault_survey now;

    if (seen->changing)
        return false;
    c->interlock->intervening = true;
    now = interlock_survey(c);
    if (now.changing || now.changes != seen->changes) {
        c->interlock->intervening = false;
        return false;
    }
    for (unsigned i = 0; i < c->node_count; i++)
        board_note_operator(c->nodes[i].endpoint.directory, true);
    return true;
}

void
interlock_end(const struct cluster *c)
{
    for (unsigned i = 0; i < c->node_count; i++)
        board_note_operator(c->nodes[i].endpoint.directory, false);
    c->interlock->intervening = false;
}
