/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/params.h"
#include "base/program/downstream.h"
#include "base/text/quantity.h"
#include "base/yaml.h"
#include "harness/run/aimed.h"
#include "harness/run/call-faults.h"
#include "nemesis/plan/fault-names.h"
#include "nemesis/plan/plan-machines.h"
#include "workloads/catalog.h"

#define CALL_TABLE "scenarios/derived/aimed.yaml"
#define CALL_CALM_NS (8 * NS_PER_S)
#define CALL_CALM_SHARE 4 /* of a small budget */
/* A redelivery needs this long after the lease, or a share of the lease. */
#define CALL_REDELIVERY_NS (3 * NS_PER_S)
#define CALL_REDELIVERY_SHARE 4
/* A flood begins so long after its fault, and ends so long before the heal. */
#define CALL_FLOOD_MARGIN_NS (100 * NS_PER_MS)

struct call_choice {
    const struct system *system;
    unsigned node_count;
    int64_t budget_ns;
    int64_t reserved_ns; /* for later rows */
    struct call_faults chosen;
    const json_t *rows[CALL_FAULTS_MAX]; /* of the chosen ones */
};

static int64_t
call_read_ns(const json_t *map, const char *key)
{
    int64_t ns = 0;

    params_duration(map, key, &ns, &(struct error){0});
    return ns;
}

/* Every provider has these faults. A single node has no partition. */
static bool
call_is_possible(const struct call_choice *c, json_t *entry)
{
    const struct system *s = c->system;
    CLEANUP(plan_release) struct plan p = {0};
    struct error why = {0};

    return plan_probe(s, entry, c->node_count, &p, &why) == 0 &&
           plan_check_system(&p, s, &why) == 0;
}

/* Takes 'keys', which add to the row's entry, and may be NULL. */
static void
call_add(struct call_choice *c, const json_t *row, json_t *keys)
{
    json_auto_t *entry = json_deep_copy(json_object_get(row, "entry"));
    const char *class = fault_names_class(json_get_text(entry, "fault"));
    int64_t short_ns = call_read_ns(row, "short");
    int64_t period_ns = short_ns ?: call_read_ns(row, "period");
    int64_t idle_ns = call_read_ns(entry, "at");
    struct call_faults *all = &c->chosen;

    json_object_update_new(entry, keys);
    json_object_set_new(entry, "optional", json_true());
    if (!system_tolerates(c->system, class) || !call_is_possible(c, entry))
        return;
    c->reserved_ns = MAX(c->reserved_ns - short_ns, 0);
    if (all->count == CALL_FAULTS_MAX ||
        all->length_ns + period_ns + c->reserved_ns > c->budget_ns) {
        strings_add(&all->dropped, class);
        return;
    }
    all->length_ns += period_ns;
    c->rows[all->count] = row;
    all->items[all->count++] =
        (struct call_fault){.kind = xstrdup(json_get_text(row, "kind")),
                            .class = class,
                            .entry = TAKE(entry),
                            .period_ns = period_ns,
                            .idle_ns = idle_ns,
                            .last = json_get_bool(row, "each_store") ||
                                    json_get_bool(row, "backlog"),
                            .backlog = json_get_bool(row, "backlog")};
}

static void
call_add_each_store(struct call_choice *c, const json_t *row)
{
    json_auto_t *stores = aimed_at_stores(c->system, NULL, "crash");
    json_t *keys;
    size_t i;

    json_array_foreach (stores, i, keys)
        call_add(c, row, json_incref(keys));
}

/* Gives the faults their whole periods, as far as the budget allows. */
static void
call_lengthen(struct call_choice *c)
{
    for (unsigned i = 0; i < c->chosen.count; i++) {
        struct call_fault *f = &c->chosen.items[i];
        int64_t more_ns = call_read_ns(c->rows[i], "period") - f->period_ns;

        if (c->chosen.length_ns + more_ns <= c->budget_ns) {
            f->period_ns += more_ns;
            c->chosen.length_ns += more_ns;
        } else if (call_read_ns(f->entry, "duration") > f->period_ns) {
            json_object_set_new(f->entry, "duration",
                                quantity_of_ns(f->period_ns));
        }
    }
}

static void
call_outlast(struct call_choice *c, int64_t lease_ns)
{
    int64_t long_ns =
        lease_ns + MAX(CALL_REDELIVERY_NS, lease_ns / CALL_REDELIVERY_SHARE);

    for (unsigned i = 0; i < c->chosen.count; i++) {
        struct call_fault *f = &c->chosen.items[i];
        int64_t more_ns = long_ns - call_read_ns(f->entry, "duration");

        if (!json_get_bool(c->rows[i], "outlasts_lease") || more_ns <= 0 ||
            c->chosen.length_ns + more_ns > c->budget_ns)
            continue;
        json_object_set_new(f->entry, "duration", quantity_of_ns(long_ns));
        f->period_ns += more_ns;
        c->chosen.length_ns += more_ns;
    }
}

static void
call_reserve(struct call_choice *c, const json_t *row)
{
    const char *fault = json_get_text(json_object_get(row, "entry"), "fault");
    int64_t period_ns = call_read_ns(row, "short");

    if (system_tolerates(c->system, fault_names_class(fault)) &&
        c->chosen.length_ns + c->reserved_ns + period_ns <= c->budget_ns)
        c->reserved_ns += period_ns;
}

struct call_faults
call_faults_of(const struct system *s, unsigned node_count,
               const char *workload, int64_t budget_ns)
{
    struct call_choice c = {
        .system = s, .node_count = node_count, .budget_ns = budget_ns};
    json_auto_t *table = NULL;
    json_t *row;
    size_t i;

    if (!workload_has_effects(s, workload))
        return c.chosen;
    table = yaml_load_data(CALL_TABLE, &(struct error){0});
    c.chosen.length_ns = c.chosen.calm_ns =
        MIN(CALL_CALM_NS, budget_ns / CALL_CALM_SHARE);
    json_array_foreach (json_object_get(table, "calls"), i, row)
        call_reserve(&c, row);
    json_array_foreach (json_object_get(table, "calls"), i, row) {
        if (json_get_bool(row, "each_store"))
            call_add_each_store(&c, row);
        else
            call_add(&c, row, NULL);
    }
    call_lengthen(&c);
    if (json_get_path(s->params, DOWNSTREAM_KEY, "lease") != NULL)
        call_outlast(&c, downstream_promises_of(s->params).lease_ns);
    return c.chosen;
}

void
call_faults_release(struct call_faults *all)
{
    strings_release(&all->dropped);
    for (unsigned i = 0; i < all->count; i++) {
        free(all->items[i].kind);
        json_decref(all->items[i].entry);
    }
}

json_t *
call_faults_flood(const struct call_fault *f, int64_t at_ns)
{
    int64_t hold_ns = call_read_ns(f->entry, "duration");

    return json_pack(
        "{s:s, s:s, s:o, s:o, s:b}", "fault", "load", "rate", "backlog", "at",
        quantity_of_ns(at_ns + CALL_FLOOD_MARGIN_NS), "duration",
        quantity_of_ns(hold_ns - 2 * CALL_FLOOD_MARGIN_NS), "optional", true);
}

static json_t *
call_phase(const struct call_fault *f)
{
    json_t *faults = json_pack("[O]", f->entry);

    if (f->backlog)
        json_array_append_new(faults, call_faults_flood(f, 0));
    if (f->idle_ns > 0)
        json_array_insert_new(
            faults, 0,
            json_pack("{s:s, s:s, s:s, s:o, s:b}", "fault", "load", "rate",
                      "none", "at", "0s", "duration",
                      quantity_of_ns(f->idle_ns + CALL_SILENCE_OVERLAP_NS),
                      "optional", true));
    return json_pack("{s:o, s:o}", "length", quantity_of_ns(f->period_ns),
                     "faults", faults);
}

/* The service fails first, while the workers are certainly still calling. */
enum call_rank { CALL_OF_SERVICE, CALL_OF_WORKER, CALL_LAST };

static void
call_append_phases(json_t *phases, const struct call_faults *all,
                   const char *class, enum call_rank rank)
{
    for (unsigned i = 0; i < all->count; i++) {
        const struct call_fault *f = &all->items[i];
        enum call_rank own = f->last ? CALL_LAST
                             : strcmp(f->class, CALL_FAULTS_CLASS) == 0
                                 ? CALL_OF_SERVICE
                                 : CALL_OF_WORKER;

        if (own == rank && (class == NULL || strcmp(f->class, class) == 0))
            json_array_append_new(phases, call_phase(f));
    }
}

json_t *
call_faults_schedule(const struct call_faults *all, const char *class,
                     json_t *other)
{
    json_t *phases =
        json_pack("[{s:o}]", "length", quantity_of_ns(all->calm_ns));

    call_append_phases(phases, all, class, CALL_OF_SERVICE);
    call_append_phases(phases, all, class, CALL_OF_WORKER);
    json_array_append(phases, other);
    call_append_phases(phases, all, class, CALL_LAST);
    return json_pack("{s:{s:s}, s:o}", "budget", "nodes_down", "all", "phases",
                     phases);
}
