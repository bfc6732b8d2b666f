/* SPDX-License-Identifier: Apache-2.0 */
/* A part's share of the rows, and what all parts of a gate must agree on. */
#include "config.h"

#include <string.h>

#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/rows/providers/list.h"

/* Stored parts have the digest of this list, so its form must not change. */
static json_t *
share_outline(const struct gate_state *state)
{
    json_t *outline =
        json_pack("[s, b]", state->plan.suite, state->plan.scope.release);

    for (size_t i = state->rows.count; i-- > 0;) {
        const struct gate_row *row = state->rows.items[i];

        json_array_append_new(outline,
                              json_pack("[o, s, s, s, s]",
                                        json_sprintf("%" PRId64, row->number),
                                        basename(row->scenario), row->system,
                                        row->provider, row->bug ?: ""));
    }
    return outline;
}

/* Each part derives rows from its own calibration, so only written rows count.
 */
static struct digest
share_settings(const struct gate_state *state, const struct gate_options *o,
               const struct matrix *m)
{
    json_auto_t *settings =
        json_pack("[I, I]", (json_int_t)state->plan.target.nodes,
                  (json_int_t)o->window_ns);

    if (state->plan.target.knobs != NULL)
        json_array_append(settings, state->plan.target.knobs);
    if (!m->derived)
        FOR_EACH (row, state->rows)
            json_array_append_new(
                settings, json_string(m->rows[row->number - 1].written.hex));
    return digest_of_json(settings);
}

static int
share_remove_others(struct gate_state *state, struct error *err)
{
    const struct provider_list list =
        provider_list_of(state->plan.target.provider);
    struct part part = state->plan.part;
    const char *provider = provider_list_assign(&list, &part);

    for (size_t i = state->rows.count; provider != NULL && i-- > 0;)
        if (!string_is(state->rows.items[i]->provider, provider))
            gate_row_free(list_remove(&state->rows.list, i));
    if ((size_t)part.count > state->rows.count)
        return error_set(err, ERROR_CONFIG,
                         "--part: more parts than rows; the suite has %zu%s%s",
                         state->rows.count,
                         provider == NULL ? "" : " on provider ",
                         provider ?: "");
    for (size_t i = state->rows.count; i-- > 0;)
        if (!part_owns(&part, i))
            gate_row_free(list_remove(&state->rows.list, i));
    if (provider != NULL)
        state->plan.hunts &= string_is(provider, provider_list_hunter(&list));
    return 0;
}

int
gate_keep_share(struct gate *g, const struct gate_options *o,
                const struct matrix *m, struct error *err)
{
    struct gate_state *state = g->state;
    struct gate_plan *plan = &state->plan;

    if (o->part.count == 0)
        return 0;
    plan->part = o->part;
    part_begin(&plan->part, share_outline(state), o->target.system,
               o->part.started_ns ?: g->opened_ns);
    plan->part.settings = share_settings(state, o, m);
    /* Two parts may have no system's settings in common, so each hashes all. */
    if (plan->target.system == NULL)
        gate_check_builds(g);
    plan->share.rows = (int64_t)state->rows.count;
    /* Only the merge can count for a release, or reach every role. */
    plan->share.gate = plan->scope;
    plan->scope = (struct gate_scope){0};
    FOR_EACH (row, state->rows) {
        CLEANUP_FREE char *number = xasprintf("%" PRId64, row->number);

        if (row->must != NULL)
            counts_add(&plan->share.expecting, number, 1);
    }
    return share_remove_others(state, err);
}
