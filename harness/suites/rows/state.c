/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/host/version.h"
#include "base/rng.h"
#include "base/yaml.h"
#include "harness/scenario/failure-rate.h"
#include "harness/suites/rows/providers/list.h"
#include "harness/suites/rows/state.h"

static void
gate_state_add_row(struct gate_state *state, const struct matrix_row *m)
{
    struct gate_row *row = LIST_NEW(state->rows);

    *row = (struct gate_row){
        .number = (int64_t)state->rows.count,
        .scenario = xstrdup(m->scenario),
        .system = xstrdup(m->system),
        .workload = xstrdup(m->workload),
        .provider = xstrdup(m->provider),
        .bug = xstrdup_or_null(m->bug),
        .class = xstrdup_or_null(m->class),
        .source = xstrdup_or_null(m->source),
        .canary = xstrdup_or_null(m->canary),
        .subject = xstrdup_or_null(m->subject),
        .definition = json_incref(m->definition),
        .must = json_incref(m->must),
        .may = m->may == NULL ? json_array() : json_incref(m->may),
        .window_ns = m->window_ns,
        .min_window_ns = m->min_window_ns,
        .tries = m->tries,
        .faults = m->faults,
        .waits = m->waits,
        .blocking = m->blocking,
        .shortened = matrix_row_shortened(m),
        .state = m->blocked == NULL ? ROW_WAITING : ROW_BLOCKED,
        .blocked = xstrdup_or_null(m->blocked)};
    if (m->unavailable != NULL)
        gate_row_skip(row, SKIP_NOT_AVAILABLE, m->unavailable);
}

struct gate_state *
gate_state_new(const struct matrix *m, uint64_t seed, int64_t started_wall_ns)
{
    struct gate_state *state = xcalloc(1, sizeof(*state));
    char started[21];

    clock_format_utc(started_wall_ns, started);
    state->schema = GATE_SCHEMA_VERSION;
    state->ordeal = xstrdup(ordeal_version);
    state->started_at = xstrdup(started);
    state->plan = (struct gate_plan){.suite = xstrdup(m->suite),
                                     .description = xstrdup(m->description),
                                     .seed = xasprintf("%" PRIu64, seed),
                                     .target = gate_target_copy(&m->target),
                                     .scope.release = m->release};
    for (size_t i = 0; i < m->row_count; i++)
        gate_state_add_row(state, &m->rows[i]);
    return state;
}

struct gate_target
gate_target_copy(const struct target *t)
{
    return (struct gate_target){.system = xstrdup_or_null(t->system),
                                .provider = xstrdup_or_null(t->provider),
                                .knobs = json_incref(t->knobs),
                                .nodes = (int64_t)t->node_count};
}

struct target
gate_target_borrow(const struct gate_target *t, const char *uri)
{
    return (struct target){.system = t->system,
                           .provider = t->provider,
                           .uri = uri,
                           .knobs = t->knobs,
                           .node_count = (uint64_t)t->nodes};
}

struct target
gate_row_target(const struct gate_state *state, const struct gate_row *row,
                const char *uri)
{
    return provider_list_narrow(gate_target_borrow(&state->plan.target, uri),
                                row->provider);
}

size_t
gate_state_only(struct gate_state *state, const char *pattern)
{
    for (size_t i = state->rows.count; i-- > 0;)
        if (fnmatch(pattern, state->rows.items[i]->scenario, FNM_EXTMATCH) != 0)
            gate_row_free(list_remove(&state->rows.list, i));
    state->plan.scope = (struct gate_scope){0};
    string_set(&state->plan.only, pattern);
    return state->rows.count;
}

/* A retest names its provider only in its scenario. */
static const struct provider_ops *
gate_row_provider(const struct gate_state *state, const struct gate_row *row)
{
    const char *name = gate_row_target(state, row, NULL).provider;

    if (name == NULL && string_is(row->provider, TARGET_LOCAL) &&
        gate_tests_fix(state))
        name = TARGET_LOCAL;
    return provider_find(name ?: "");
}

bool
gate_state_is_local(const struct gate_state *state)
{
    FOR_EACH (row, state->rows) {
        const struct provider_ops *provider = gate_row_provider(state, row);

        if (provider == NULL || (provider->traits & NODE_MACHINE) != 0)
            return false;
    }
    return true;
}

bool
gate_state_is_on_this_host(const struct gate_state *state)
{
    FOR_EACH (row, state->rows) {
        const struct provider_ops *provider = gate_row_provider(state, row);

        if (provider == NULL || (provider->traits & NODE_RELAYED) != 0)
            return false;
    }
    return true;
}

struct gate_row *
gate_state_next(const struct gate_state *state)
{
    FOR_EACH (row, state->rows)
        if (row->state == ROW_WAITING)
            return row;
    return NULL;
}

struct gate_row *
gate_state_row(const struct gate_state *state, int64_t number)
{
    FOR_EACH (row, state->rows)
        if (row->number == number)
            return row;
    return NULL;
}

int64_t
gate_state_count(const struct gate_state *state, enum row_state which)
{
    int64_t count = 0;

    FOR_EACH (row, state->rows)
        count += row->state == which;
    return count;
}

const char *
gate_state_seed(const struct gate_state *state)
{
    return state->seeds_differ ? "per part" : state->plan.seed;
}

uint64_t
gate_row_seed(const struct gate_state *state, const struct gate_row *row)
{
    struct rng root, stream;

    rng_init(&root, strtoull(state->plan.seed, NULL, 10));
    stream = rng_fork(&root, "row", (uint64_t)row->number);
    stream = rng_fork(&stream, "attempt", row->attempts.count);
    return rng_u64(&stream) >> 1; /* JSON's integers are signed */
}

void
row_numbers_add(struct row_numbers *numbers, int64_t number)
{
    FOR_EACH (listed, *numbers)
        if (*listed == number)
            return;
    *LIST_NEW(*numbers) = number;
}

void
row_numbers_release(struct row_numbers *numbers)
{
    FOR_EACH (number, *numbers)
        free(number);
    list_release(&numbers->list);
}

json_t *
gate_row_scenario(const struct gate_row *row)
{
    CLEANUP(scenario_free_p) struct scenario *s = NULL;

    if (row == NULL || row->definition != NULL)
        return row == NULL ? NULL : json_deep_copy(row->definition);
    s = scenario_load(row->scenario, &(struct error){0});
    return s == NULL ? NULL
                     : yaml_load_text("", s->text, strlen(s->text),
                                      &(struct error){0});
}

bool
gate_tests_fix(const struct gate_state *state)
{
    json_auto_t *scenario = NULL;
    size_t count = 0;

    FOR_EACH (row, state->rows)
        count += !row->calibration;
    if (count == 1 && !state->rows.items[0]->calibration)
        scenario = gate_row_scenario(state->rows.items[0]);
    return json_object_get(scenario, FAILURE_RATE_KEY) != NULL;
}
