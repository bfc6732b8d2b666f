/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "harness/run/aimed.h"
#include "harness/run/directed/table.h"
#include "harness/run/subject/sketch.h"
#include "harness/run/walk.h"
#include "harness/scenario/more-workloads.h"
#include "harness/suites/rows/sharing.h"
#include "workloads/catalog.h"

/* A run aims at this fraction of the calibrated throughput, and never exceeds
 * the second. The rest is headroom for recoveries and for other lanes. */
#define SHARING_LOAD_USUAL (1.0 / 3)
#define SHARING_LOAD_MAX 0.5
/* Databases limit their connections, often to 100. */
#define SHARING_CLIENTS_MAX 48
/* A workload keeps these fractions of its rate and of its clients. */
#define SHARING_RATE_KEPT (1.0 / 3)
#define SHARING_CLIENTS_KEPT 0.5
/* A reader, an impatient client, and two that race. */
#define SHARING_CLIENTS_MIN 4
#define SHARING_ATTEMPTS_MAX 2

struct sharing_group {
    const struct gate_row *first;
    json_t *setting, *workloads;
    struct strings capabilities; /* workloads with the same one share keys */
};

struct sharing_load {
    double rate, rate_max; /* of all workloads, and of one */
    int64_t clients;
};

static int64_t
sharing_count_clients(const json_t *workload)
{
    return json_get_int(workload, "clients") ?: SCENARIO_CLIENTS_DEFAULT;
}

static struct sharing_load
sharing_sum_load(const json_t *workloads)
{
    struct sharing_load sum = {0};
    json_t *workload;
    size_t i;

    json_array_foreach (workloads, i, workload) {
        sum.rate += json_get_number(workload, "rate");
        sum.rate_max = MAX(sum.rate_max, json_get_number(workload, "rate"));
        sum.clients += sharing_count_clients(workload);
    }
    return sum;
}

/* Returns copies of the workloads with the load that they get in one run. Those
 * without a rate are paced by their locks, and keep their clients. */
static json_t *
sharing_divide_load(const json_t *workloads, double throughput)
{
    const struct sharing_load sum = sharing_sum_load(workloads);
    double rate = MAX(sum.rate_max, SHARING_LOAD_USUAL * throughput);
    double rate_kept = MAX(rate / sum.rate, SHARING_RATE_KEPT);
    double clients_kept = MAX((double)SHARING_CLIENTS_MAX / (double)sum.clients,
                              SHARING_CLIENTS_KEPT);
    json_t *copies = json_deep_copy(workloads), *w;
    size_t i;

    json_array_foreach (copies, i, w) {
        double own = json_get_number(w, "rate");
        int64_t clients = sharing_count_clients(w);

        if (own > 0 && rate_kept < 1)
            json_object_set_new(
                w, "rate", json_integer((json_int_t)MAX(own * rate_kept, 1)));
        if (own > 0 && clients_kept < 1 && clients > SHARING_CLIENTS_MIN)
            json_object_set_new(
                w, "clients",
                json_integer(MAX((int64_t)((double)clients * clients_kept),
                                 SHARING_CLIENTS_MIN)));
    }
    return copies;
}

/* Returns whether the row's faults mean the same beside other workloads. */
static bool
sharing_suits_faults(const struct gate_row *row)
{
    const struct directed_trial *t = directed_find(row->source);

    if (row->canary != NULL)
        return json_object_get(row->definition, "tamper") == NULL;
    if (t != NULL)
        return (t->traits & DIRECTED_SHARED) != 0;
    return (gate_row_is_derived(row) || string_is(row->class, WALK_NAME) ||
            row->waits) &&
           row->class != NULL && row->must == NULL;
}

/* One endpoint may repair a connection to a store that another never would, and
 * only the first request after a heal shows that. So a workload is alone in the
 * rows that cut such connections, and keep the caller alive. */
static bool
sharing_hides_recovery(const struct gate_row *row, const struct subject *s)
{
    const struct subject_class *class = DICT_GET(s->classes, row->class);
    json_auto_t *stores = aimed_at_stores(s->system, NULL, row->class);

    return class != NULL && class->preset->each_role &&
           (row->source == NULL || row->waits) && json_array_size(stores) > 0 &&
           workload_has_own_endpoints(s->system, row->workload);
}

/* Only the leading workload's outages are measured, so a limit for them needs
 * a run for each. */
bool
sharing_allows(const struct subject *s, const char *workload)
{
    return json_object_get(s->system->params, OUTAGE_LIMIT) == NULL &&
           workload_check_sharing(s->system, workload, &(struct error){0}) == 0;
}

/* A workload without a rate or TTLs takes all throughput. */
static bool
sharing_is_possible(const struct gate_row *row, const struct subject *s)
{
    return sharing_suits_faults(row) && row->state == ROW_WAITING &&
           string_is(row->provider, s->provider->name) &&
           json_object_get(row->definition, MORE_WORKLOADS_KEY) == NULL &&
           (json_get_number(sketch_workload(row->definition), "rate") > 0 ||
            json_is_true(json_get_path(s->families, row->workload, "timed"))) &&
           sharing_allows(s, row->workload) && !sharing_hides_recovery(row, s);
}

static json_t *
sharing_setting(const struct gate_row *row)
{
    json_t *setting = json_copy(row->definition);

    json_object_del(setting, "id");
    json_object_del(setting, "workload");
    return setting;
}

static bool
sharing_has_capacity(const struct sharing_group *g, const struct gate_row *row,
                     double throughput)
{
    json_auto_t *all = json_copy(g->workloads), *divided = NULL;
    struct sharing_load sum;

    json_array_append(all, sketch_workload(row->definition));
    divided = sharing_divide_load(all, throughput);
    sum = sharing_sum_load(divided);
    return sum.rate <= SHARING_LOAD_MAX * throughput &&
           sum.clients <= SHARING_CLIENTS_MAX &&
           g->capabilities.count <= MORE_WORKLOADS_MAX;
}

/* Returns whether the group has taken the row. A new one takes any. */
static bool
sharing_offer(struct sharing_group *g, struct gate_row *row, json_t *setting,
              const struct subject *s, const struct calibration *c)
{
    const char *capability = workload_capability(s->system, row->workload);

    if (g->first == NULL) {
        g->first = row;
        g->setting = json_incref(setting);
        g->workloads = json_array();
    } else if (strings_have(&g->capabilities, capability) ||
               !string_is(g->first->class ?: "", row->class ?: "") ||
               !json_equal(g->setting, setting) ||
               !sharing_has_capacity(g, row, c->throughput)) {
        return false;
    }
    strings_append(&g->capabilities, capability);
    json_array_append(g->workloads, sketch_workload(row->definition));
    row->group = g->first->number;
    row->throughput = (int64_t)c->throughput;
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
        json_decref(g->workloads);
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

int64_t
sharing_sum_windows(const struct gate_state *state)
{
    CLEANUP(strings_release) struct strings groups = {0};
    int64_t sum_ns = 0;

    FOR_EACH (row, state->rows) {
        CLEANUP_FREE char *group = xasprintf("%" PRId64, row->group);

        if (!row->calibration &&
            (row->group == 0 || strings_add(&groups, group)))
            sum_ns += row->window_ns;
    }
    return sum_ns;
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
    json_t *scenario = json_copy(rows->items[0]->definition), *divided;
    json_auto_t *all = json_array();

    if (rows->count == 1)
        return scenario;
    FOR_EACH (row, *rows)
        json_array_append(all, sketch_workload(row->definition));
    divided = sharing_divide_load(all, (double)rows->items[0]->throughput);
    json_object_set(scenario, "workload", json_array_get(divided, 0));
    json_array_remove(divided, 0);
    json_object_set_new(scenario, MORE_WORKLOADS_KEY, divided);
    return scenario;
}
