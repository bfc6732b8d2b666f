/* SPDX-License-Identifier: Apache-2.0 */
/* What a gate says, and does, as soon as it is certain that it cannot pass. */
#include "config.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/quote.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/rows/results.h"

/* Automatic lanes may grow to so many times their first number. */
static constexpr unsigned ALERT_LANES_GROWTH = 2;

/* Takes 'where'. */
static void
alert_say_violation(struct gate *g, char *where, const char *signature)
{
    struct buf line = {.max = ERROR_TEXT_MAX};

    buf_printf(&line, "%s: found ", where);
    text_plain(&line, signature, strlen(signature));
    buf_puts(&line, "\n");
    gate_live_say(&g->live, buf_take(&line));
    free(where);
}

/* A run cannot tell a known finding from a new one, and a row that is repeated
 * may have been ended for a violation that did not stand. */
void
gate_see_violation(void *gate, struct lane *l, const char *signature)
{
    struct gate *g = gate;
    const struct ledger_trial *t = l->trial;
    const struct gate_row *row =
        t->purpose == PURPOSE_ROW ? gate_state_row(g->state, t->row) : NULL;

    if (row != NULL ? row->must != NULL : t->purpose != PURPOSE_CALIBRATION)
        return;
    alert_say_violation(g,
                        row == NULL ? xstrdup("calibration")
                                    : xasprintf("row %" PRId64 "  %s",
                                                row->number, row->scenario),
                        signature);
    if (!g->options->stop || g->known.count > 0 || l->signalled ||
        (row != NULL && row->attempts.count > 1))
        return;
    pool_signal(&g->pool, l, SIGTERM);
    l->signalled = true;
}

void
gate_alert_calibration(struct gate *g)
{
    const struct ledger_trial *t = calibration_violation(&g->pool.ledger);

    for (size_t i = 0; t != NULL && i < t->finding_count; i++)
        if (!t->findings[i].excused) {
            alert_say_violation(
                g, xasprintf("calibration (%s)", t->bundle ?: "no bundle"),
                t->findings[i].signature);
            return;
        }
}

void
gate_stop_if_violated(struct gate *g)
{
    const struct ledger *l = &g->pool.ledger;
    CLEANUP(gate_verdict_plan_release) struct gate_verdict_plan p = {0};

    if (!g->options->stop || g->pool.stopping)
        return;
    p = gate_verdict_plan(g->state);
    for (size_t i = g->earlier_count; i < l->count && !g->pool.stopping; i++) {
        const struct ledger_trial *t = l->trials[i];

        if (t->state == LEDGER_STARTED ||
            verdict_of_trial(t, verdict_row_of(&p.plan, t), &g->known).status !=
                STATUS_VIOLATION)
            continue;
        gate_live_say(&g->live,
                      xstrdup("stopping at the violation; --resume last runs "
                              "the other rows\n"));
        pool_stop(&g->pool);
    }
}

static unsigned
alert_most_lanes(const struct gate *g)
{
    unsigned lanes = gate_lane_count(g);
    struct lanes_auto first;

    if (lanes != LANES_AUTO || g->pool.runner->lane_count != LANES_AUTO)
        return lanes != LANES_AUTO ? lanes : g->pool.runner->lane_count;
    lanes_auto_init(&first, NULL, 0);
    lanes_auto_begin(&first, gate_state_is_on_this_host(g->state) &&
                                 !gate_state_is_local(g->state));
    return ALERT_LANES_GROWTH * first.allowed;
}

void
gate_check_budget(struct gate *g)
{
    int64_t least_ns;

    if (g->pool.budget_ns == 0 || g->told_of_budget)
        return;
    least_ns =
        budget_least_ns(g->state, alert_most_lanes(g), gate_has_spare_lanes(g));
    g->told_of_budget = least_ns > pool_left_ns(&g->pool);
    if (g->told_of_budget)
        gate_live_say(
            &g->live,
            xasprintf("the budget cannot suffice for a pass: the rows that it "
                      "needs take at least %" PRId64 " s, and %" PRId64
                      " s are left; raise --budget\n",
                      (int64_t)howmany(least_ns, NS_PER_S),
                      (int64_t)(pool_left_ns(&g->pool) / NS_PER_S)));
}
