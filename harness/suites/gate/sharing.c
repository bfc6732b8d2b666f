/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "harness/run/subject/sketch.h"
#include "harness/scenario/more-workloads.h"
#include "harness/suites/gate/sharing.h"
#include "workloads/catalog.h"

/* A group may use this fraction of the calibrated throughput. The rest is
 * headroom for recoveries. */
#define SHARING_LOAD_SHARE 0.5
/* Databases limit their connections, often to 100. */
#define SHARING_CLIENTS_MAX 48
#define SHARING_ATTEMPTS_MAX 2

struct sharing_group {
    const struct gate_row *first;
    json_t *setting;
    struct strings capabilities; /* workloads with the same one share keys */
    double rate;
    int64_t clients;
};

/* Only the leading workload's outages are measured, so a limit for them needs
 * a run for each. */
static bool
sharing_is_possible(const struct gate_row *row, const struct subject *s)
{
    return gate_row_is_derived(row) && row->source == NULL &&
           row->class != NULL && row->must == NULL &&
           row->state == ROW_WAITING &&
           string_is(row->provider, s->provider->name) &&
           (s->provider->traits & NODE_MACHINE) == 0 &&
           json_object_get(s->system->params, OUTAGE_LIMIT) == NULL &&
           json_object_get(row->definition, MORE_WORKLOADS_KEY) == NULL &&
           json_get_number(sketch_workload(row->definition), "rate") > 0 &&
           workload_check_sharing(s->system, row->workload,
                                  &(struct error){0}) == 0;
}

static json_t *
sharing_setting(const struct gate_row *row)
{
    json_t *setting = json_copy(row->definition);

    json_object_del(setting, "id");
    json_object_del(setting, "workload");
    return setting;
}

/* Returns whether the group has taken the row. A new one takes any. */
static bool
sharing_offer(struct sharing_group *g, struct gate_row *row, json_t *setting,
              const struct subject *s, const struct calibration *c)
{
    const json_t *workload = sketch_workload(row->definition);
    const char *capability = workload_capability(s->system, row->workload);
    double rate = g->rate + json_get_number(workload, "rate");
    int64_t clients = g->clients + (json_get_int(workload, "clients")
                                        ?: SCENARIO_CLIENTS_DEFAULT);

    if (g->first == NULL) {
        g->first = row;
        g->setting = json_incref(setting);
    } else if (rate > SHARING_LOAD_SHARE * c->throughput ||
               clients > SHARING_CLIENTS_MAX ||
               g->capabilities.count > MORE_WORKLOADS_MAX ||
               strings_have(&g->capabilities, capability) ||
               !string_is(g->first->class, row->class) ||
               !json_equal(g->setting, setting)) {
        return false;
    }
    strings_append(&g->capabilities, capability);
    g->rate = rate;
    g->clients = clients;
    row->group = g->first->number;
    return true;
}

void
sharing_form_groups(struct gate_state *state, const struct subject *s,
                    const struct calibration *c)
{
    LIST_OF(struct sharing_group) groups = {0};

    FOR_EACH (row, state->rows) {
        json_auto_t *setting = NULL;

        if (!sharing_is_possible(row, s))
            continue;
        setting = sharing_setting(row);
        for (size_t i = 0; !sharing_offer(i < groups.count ? groups.items[i]
                                                           : LIST_NEW(groups),
                                          row, setting, s, c);)
            i++;
    }
    FOR_EACH (g, groups) {
        if (g->capabilities.count == 1)
            gate_state_row(state, g->first->number)->group = 0;
        json_decref(g->setting);
        strings_release(&g->capabilities);
        free(g);
    }
    list_release(&groups.list);
}

static bool
sharing_is_ready(const struct gate_row *row)
{
    return row->group != 0 && row->state == ROW_WAITING &&
           row->attempts.count < SHARING_ATTEMPTS_MAX &&
           gate_row_is_untried(row);
}

struct gate_rows
sharing_find_rows(const struct gate_state *state, struct gate_row *host)
{
    struct gate_rows rows = {0};

    LIST_ADD(rows, host);
    if (!sharing_is_ready(host))
        return rows;
    FOR_EACH (row, state->rows)
        if (row != host && row->group == host->group && sharing_is_ready(row))
            LIST_ADD(rows, row);
    return rows;
}

void
gate_rows_release(struct gate_rows *rows)
{
    list_release(&rows->list);
}

bool
sharing_is_guest(const struct gate_state *state, const struct gate_row *row)
{
    if (!sharing_is_ready(row))
        return false;
    FOR_EACH (other, state->rows)
        if (other->group == row->group && sharing_is_ready(other))
            return other != row;
    return false;
}

void
sharing_copy_window(const struct gate_rows *rows)
{
    FOR_EACH (row, *rows) {
        row->window_ns = rows->items[0]->window_ns;
        row->shortened = rows->items[0]->shortened;
    }
}

json_t *
sharing_join_scenarios(const struct gate_rows *rows)
{
    json_t *scenario = json_copy(rows->items[0]->definition);
    json_auto_t *more = json_array();

    for (size_t i = 1; i < rows->count; i++)
        json_array_append(more, sketch_workload(rows->items[i]->definition));
    if (rows->count > 1)
        json_object_set(scenario, MORE_WORKLOADS_KEY, more);
    return scenario;
}
