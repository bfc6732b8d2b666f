/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One rule gives each property its state. It is violated if a checker found its
 * anomaly. It is unknown if one of its checkers did not decide, or found
 * something that could hide that anomaly. Otherwise it has held if it had an
 * opportunity and its obligations were not mostly excused, and is untested if
 * not.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"
#include "analyzer/checkers/report.h"
#include "analyzer/formats/names.h"
#include "analyzer/judge/claims.h"
#include "base/faults/fault-traits.h"
#include "base/json-get.h"

/* So many attempts of a function do not all fail by chance. */
#define CLAIMS_ATTEMPTS_MIN 50

/* The sum of a checker's anomalies (struct anomaly_info). */
struct effect {
    uint32_t violates, spares;
};

static void
claims_add_effect(struct effect *sum, const char *id)
{
    const char *suffix;
    enum anomaly a = anomaly_find(id, &suffix);

    sum->violates |= anomaly_lookup(id)->violates;
    sum->spares &= anomaly_lookup(id)->spares;
    if (a == FOUND_G_SINGLE && strcmp(suffix, ANOMALY_REAL_TIME) == 0)
        sum->violates |= PROPERTY_BIT(STALE_READ);
}

/* Returns whether the model's check goes on behind an anomaly. A check of
 * linearizability does so only in runs, by skipping wrong reads. */
static bool
claims_is_thorough(const struct workload_result *result,
                   const struct opportunities *o)
{
    const struct model_ops *m = o->model;

    return m != NULL &&
           (result->by_model == NULL || result->by_model->parts.unknown == 0) &&
           (m->step == NULL || (o->table != NULL && o->table->promises.run &&
                                m->pure != NULL && m->touches == NULL));
}

static struct effect
claims_effect(const struct checker_result *checker, bool thorough)
{
    struct effect sum = {
        .spares = thorough && checker->unchecked == NULL ? UINT32_MAX : 0};

    if (checker->verdict != CHECKED_INVALID)
        return sum;
    claims_add_effect(&sum, checker->anomaly ?: "");
    FOR_EACH (witness, checker->witnesses)
        claims_add_effect(&sum, witness->anomaly ?: "");
    return sum;
}

/* Returns whether the checker declares the property. */
static bool
claims_is_checker(const struct checker_result *checker, enum property p)
{
    return checker_decides(checker_declaration(checker->checker), p);
}

static bool
claims_is_model(const struct opportunities *o,
                const struct checker_result *checker)
{
    return string_is(checker->checker, CHECKER_LINEARIZABLE) ||
           (o->model != NULL && string_is(checker->checker, o->model->name));
}

/* Returns the worst state that the property's checkers allow, and appends their
 * names. */
static enum property_state
claims_ask_checkers(const struct workload_result *result,
                    const struct opportunities *o, enum property p,
                    struct strings *names)
{
    enum property_state state = PROPERTY_HELD;

    FOR_EACH (checker, result->checkers) {
        bool own = claims_is_checker(checker, p);
        bool decides = own ||
                       names_have(o->of[p].helpers ?: "", checker->checker) ||
                       (o->of[p].by_model && claims_is_model(o, checker));
        bool invalid = checker->verdict == CHECKED_INVALID;
        struct effect e = claims_effect(checker, claims_is_thorough(result, o));

        if (invalid && (own || property_in(p, e.violates) ||
                        (decides && property_has(p, PROPERTY_WHOLE_MODEL))))
            state = PROPERTY_VIOLATED;
        else if (!decides || checker->verdict == CHECKED_NOT_APPLICABLE)
            continue;
        else if (invalid ? !property_in(p, e.spares)
                         : checker->verdict != CHECKED_VALID)
            state = state == PROPERTY_VIOLATED ? state : PROPERTY_UNKNOWN;
        strings_append(names, checker->checker);
    }
    return state;
}

static bool
claims_has_loss(const struct workload_result *result)
{
    FOR_EACH (f, result->findings)
        if (string_is(f->anomaly, anomaly_info(FOUND_LOST)->name))
            return true;
    return false;
}

static enum property_state
claims_decide(const struct workload_result *result, struct opportunities *o,
              enum property p, struct strings *names)
{
    enum property_state state = claims_ask_checkers(result, o, p, names);

    if (p == PROPERTY_DURABILITY && !o->risks.any_total)
        return PROPERTY_UNTESTED;
    if (property_has(p, PROPERTY_NO_LOSS) && claims_has_loss(result))
        return PROPERTY_VIOLATED;
    if (names->count == 0 && p != PROPERTY_FUNCTIONS) {
        if (o->of[p].total > 0 && o->of[p].reason == NULL)
            opportunities_explain(o, p, "run all checkers",
                                  "its checker did not run");
        opportunities_discard(o, p);
    }
    if (state == PROPERTY_HELD &&
        obligations_mostly_excused(&o->of[p].obligations)) {
        free(o->of[p].reason);
        o->of[p].reason = obligations_explain(&o->of[p].obligations);
        o->of[p].remedy = o->of[p].excused_remedy ?: OBLIGATIONS_REMEDY;
        return PROPERTY_UNTESTED;
    }
    return state == PROPERTY_HELD && o->of[p].total == 0 ? PROPERTY_UNTESTED
                                                         : state;
}

static bool
claims_has_met(const struct opportunities *o, enum property p,
               enum fault_trait trait)
{
    for (unsigned i = 0; i < o->risks.name_count; i++)
        if (o->of[p].by_fault[i] > 0 && fault_has(o->risks.names[i], trait))
            return true;
    return false;
}

static void
claims_add_unmet_faults(const struct opportunities *o, enum property p,
                        struct strings *parts)
{
    bool durability = p == PROPERTY_DURABILITY, cut = false;

    for (unsigned i = 0; i < o->risks.name_count; i++)
        cut |= o->risks.power_names >> i & 1 && o->of[p].by_fault[i] > 0;
    if (durability && !cut)
        strings_append(parts, "power cuts");
    /* Durability counts its writes only under their crashes, and that of an API
     * compares only across them. */
    if (o->nodes != NULL && p != property_find("api_durability") &&
        !claims_has_met(o, durability ? PROPERTY_LOST_WRITE : p,
                        FAULT_PARTITIONS))
        strings_append(parts, PROPERTY_PARTITIONS);
    if (!claims_has_met(o, p, FAULT_RESTARTS))
        strings_append(parts, PROPERTY_RESTARTS);
}

/* Adds the functions and faults without an opportunity. */
static void
claims_add_untested(const struct workload_result *result,
                    const struct opportunities *o, enum property p,
                    struct strings *parts)
{
    FOR_EACH (checker, result->checkers)
        if (claims_is_checker(checker, p) && checker->untested != NULL)
            strings_add_all(parts, checker->untested);
    if (o->of[p].untested_for != NULL)
        strings_append(parts, o->of[p].untested_for);
    if (o->table != NULL && o->table->promises.run &&
        property_has(p, PROPERTY_OF_DATA) &&
        !strings_have(parts, REPORT_ALL_FAULTS))
        claims_add_unmet_faults(o, p, parts);
}

static void
claims_add_property(struct workload_result *result, struct opportunities *o,
                    enum property p)
{
    const struct property_info *info = property_info(p);
    const struct property_count *n = &o->of[p];
    struct result_property *item = LIST_NEW(result->properties);

    item->state = claims_decide(result, o, p, &item->checkers);
    item->property = xstrdup(info->id);
    item->text = result_text(n->text ?: info->text);
    item->promised = n->promised;
    item->uncut = p == PROPERTY_DURABILITY && o->uncut;
    /* Counts are lower bounds, and a violation had its opportunity. */
    item->opportunities = n->total ?: item->state == PROPERTY_VIOLATED;
    item->obligations = n->obligations;
    opportunities_list_triggers(o, p, &item->triggers);
    item->at_least = o->partial;
    if (n->without_fault > 0)
        counts_add(&item->by_fault, PROPERTY_NO_FAULT, n->without_fault);
    for (unsigned i = 0; i < o->risks.name_count; i++)
        if (n->by_fault[i] > 0)
            counts_add(&item->by_fault, o->risks.names[i], n->by_fault[i]);
    if (item->state == PROPERTY_HELD)
        claims_add_untested(result, o, p, &item->untested_for);
    if (item->state == PROPERTY_UNTESTED) {
        item->blocked = n->blocked;
        item->reason = result_text(n->reason ?: info->reason);
        item->remedy = result_text(n->remedy ?: info->remedy);
    }
}

/* Lists the property of each checker that ran. Some run on every history, also
 * where their property has no meaning. */
static void
claims_list_checker(struct opportunities *o,
                    const struct checker_result *checker)
{
    bool skipped = checker->verdict == CHECKED_NOT_APPLICABLE;
    bool alone = o->table != NULL &&
                 json_array_size(json_object_get(o->table->meta, "nodes")) == 1;
    unsigned meaningless =
        (skipped ? PROPERTY_OPTIONAL : 0) |
        (alone && checker->verdict != CHECKED_INVALID ? PROPERTY_NEEDS_PEERS
                                                      : 0);

    for (enum property p = 0; p < PROPERTY_COUNT; p++) {
        if (!claims_is_checker(checker, p) || property_has(p, meaningless))
            continue;
        opportunities_list(o, p, property_has(p, PROPERTY_PROMISED));
        if (!skipped)
            continue;
        opportunities_discard(o, p);
        if (o->of[p].reason == NULL)
            opportunities_explain(o, p, o->of[p].remedy, "%s",
                                  checker->reason ?: "");
    }
}

/* A user's own workload may have operations that are meant to be refused. */
static void
claims_count_functions(const struct workload_result *result,
                       struct opportunities *o)
{
    const char *function, *worst = NULL;
    long long most = 0;
    json_t *counts;

    if (!o->table->promises.run || o->table->promises.own)
        return;
    json_object_foreach (
        json_get_path(result->evidence, "attempts", "by_function"), function,
        counts) {
        long long failed =
            json_get_int(counts, "fail") + json_get_int(counts, "unknown");

        if (json_get_int(counts, "ok") > 0) {
            opportunities_add(o, PROPERTY_FUNCTIONS, 0, 0);
        } else if (failed > most) {
            worst = function;
            most = failed;
        }
    }
    opportunities_list(o, PROPERTY_FUNCTIONS,
                       worst == NULL || most >= CLAIMS_ATTEMPTS_MIN);
    if (worst == NULL)
        return;
    opportunities_discard(o, PROPERTY_FUNCTIONS);
    opportunities_explain(o, PROPERTY_FUNCTIONS, NULL,
                          "none of %lld attempts of '%s' succeeded", most,
                          worst);
}

static void
claims_explain_survivors(struct opportunities *o)
{
    CLEANUP(buf_release) struct buf names = {.max = PROPERTIES_TEXT_MAX};

    FOR_EACH (name, o->risks.survivors)
        buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", name);
    opportunities_explain(
        o, PROPERTY_DURABILITY,
        "faults spare helpers, and services without 'hit_by_default'",
        "%s survived each crash, and may hold the data", buf_text(&names));
}

/* Only a power cut of all nodes promises durability. A system may keep its data
 * in memory, and other crashes may be meant to test something else. */
static void
claims_explain_durability(struct opportunities *o)
{
    struct property_count *n = &o->of[PROPERTY_DURABILITY];
    const char *escaped = buf_text(&o->risks.escaped);

    n->listed &= o->table != NULL && o->table->promises.run;
    o->uncut = n->promised && !o->risks.any_total_cut &&
               o->risks.survivors.count == 0 && escaped[0] == '\0';
    n->promised &= o->risks.any_total_cut;
    if (escaped[0] != '\0')
        opportunities_list(o, PROPERTY_DURABILITY, true);
    if (escaped[0] == '\0' && !o->risks.any_total &&
        o->risks.survivors.count > 0) {
        claims_explain_survivors(o);
    } else if (escaped[0] != '\0' || o->risks.cut_nothing) {
        opportunities_discard(o, PROPERTY_DURABILITY);
        n->blocked = escaped[0] != '\0';
        opportunities_explain(
            o, PROPERTY_DURABILITY, "keep the data in {data}",
            "power cuts did not reach %s",
            escaped[0] != '\0' ? escaped : "any file that the daemon wrote");
    } else if (!o->risks.any_total && n->reason == NULL) {
        opportunities_explain(o, PROPERTY_DURABILITY,
                              "add a power cut of all nodes",
                              "no crash hit all nodes");
    }
}

/* Linearizability is claimed on the evidence of the reads. Locks and slots have
 * a more exact name for it. */
static void
claims_count_linearizable(const struct workload_result *result,
                          struct opportunities *o)
{
    const struct property_count *reads = &o->of[PROPERTY_STALE_READ];
    const struct property_info *info = property_info(PROPERTY_STALE_READ);
    struct property_count *n = &o->of[PROPERTY_LINEARIZABLE];

    if (result_checker(result, CHECKER_LINEARIZABLE) == NULL ||
        o->of[PROPERTY_MUTUAL_EXCLUSION].by_model ||
        o->of[PROPERTY_DOUBLE_ALLOCATION].by_model)
        return;
    if (reads->listed) {
        free(n->reason);
        *n = *reads;
        n->reason = xstrdup(reads->reason ?: info->reason);
        n->remedy = reads->remedy ?: info->remedy;
    }
    n->listed = n->by_model = true;
}

/* Responses that did not come from the nodes say nothing about them. */
static void
claims_discard_bypassed(struct opportunities *o)
{
    bool wrote = o->table->operations.mutation[o->risks.bypass];

    FOR_EACH_PROPERTY (p, PROPERTY_OF_DATA | PROPERTY_OF_RUN) {
        opportunities_discard(o, p);
        o->of[p].blocked = o->of[p].promised;
        opportunities_explain(
            o, p,
            wrote ? "'start' must run the server, and the client must ask it"
                  : "the client must ask the server, not a cache",
            "%s while all nodes were killed",
            wrote ? "writes were acknowledged" : "reads were answered");
    }
}

void
claims_add_properties(struct workload_result *result, struct opportunities *o)
{
    static const unsigned scopes[] = {PROPERTY_OF_DATA, PROPERTY_OF_RUN,
                                      PROPERTY_OF_CLUSTER};

    FOR_EACH (checker, result->checkers)
        claims_list_checker(o, checker);
    if (o->table != NULL) {
        opportunities_count_table(o);
        claims_count_functions(result, o);
        /* Without a fault, a primary may serve all reads. */
        o->of[PROPERTY_STALE_READ].promised &= o->risks.count > 0;
    }
    claims_explain_durability(o);
    claims_count_linearizable(result, o);
    if (o->risks.bypass != TABLE_NONE)
        claims_discard_bypassed(o);
    for (size_t i = 0; i < ARRAY_LEN(scopes); i++)
        FOR_EACH_PROPERTY (p, scopes[i])
            if (o->of[p].listed)
                claims_add_property(result, o, p);
}
