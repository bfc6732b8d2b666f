/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One rule gives each property its state. It is violated if a checker found its
 * anomaly. It is unknown if one of its checkers did not decide, or found
 * something that could hide that anomaly. Otherwise it has held if it had an
 * opportunity, and is untested if not.
 */
#include "config.h"

#include "analyzer/checkers/report.h"
#include "analyzer/formats/names.h"
#include "analyzer/judge/claims.h"
#include "base/fault-traits.h"
#include "base/json-get.h"

/* So many attempts of a function do not all fail by chance. */
#define CLAIMS_ATTEMPTS_MIN 50

/* The sum of a checker's anomalies (struct anomaly_info). */
struct effect {
    uint32_t violates, spares;
};

static void
claims_add_effect(struct effect *sum, const json_t *witness)
{
    const char *suffix;
    enum anomaly a = anomaly_find(json_get_text(witness, "anomaly"), &suffix);

    sum->violates |=
        anomaly_lookup(json_get_text(witness, "anomaly"))->violates;
    sum->spares &= anomaly_lookup(json_get_text(witness, "anomaly"))->spares;
    if (a == FOUND_G_SINGLE && strcmp(suffix, "-realtime") == 0)
        sum->violates |= PROPERTY_BIT(STALE_READ);
}

/* Returns whether the model's check goes on behind an anomaly. A check of
 * linearizability does so only in runs, by skipping wrong reads. */
static bool
claims_is_thorough(const json_t *result, const struct opportunities *o)
{
    const struct model_ops *m = o->model;

    return m != NULL &&
           json_integer_value(json_get_path(result, "parts", "unknown")) == 0 &&
           (m->step == NULL || (o->table != NULL && o->table->promises.run &&
                                m->pure != NULL && m->touches == NULL));
}

static struct effect
claims_effect(const json_t *checker, bool thorough)
{
    struct effect sum = {0, thorough && json_object_get(checker, "unchecked") ==
                                            NULL
                                ? UINT32_MAX
                                : 0};
    const json_t *witness;
    size_t i;

    claims_add_effect(&sum, checker);
    json_array_foreach (json_object_get(checker, "witnesses"), i, witness)
        claims_add_effect(&sum, witness);
    return sum;
}

/* Returns whether the checker declares the property. */
static bool
claims_is_checker(const json_t *checker, enum property p)
{
    return checker_decides(
        checker_declaration(json_get_text(checker, "checker")), p);
}

static bool
claims_is_model(const struct opportunities *o, const json_t *checker)
{
    return json_get_is(checker, "checker", "linearizable") ||
           (o->model != NULL &&
            json_get_is(checker, "checker", o->model->name));
}

/* Returns the worst state that the property's checkers allow, and appends their
 * names. */
static enum property_state
claims_ask_checkers(const json_t *result, const struct opportunities *o,
                    enum property p, json_t *names)
{
    enum property_state state = PROPERTY_HELD;
    const json_t *checker;
    size_t i;

    json_array_foreach (json_object_get(result, "checkers"), i, checker) {
        bool own = claims_is_checker(checker, p);
        bool decides = own ||
                       names_have(o->of[p].helpers ?: "",
                                  json_get_text(checker, "checker")) ||
                       (o->of[p].by_model && claims_is_model(o, checker));
        bool invalid = json_get_is(checker, "verdict", "invalid");
        struct effect e = claims_effect(checker, claims_is_thorough(result, o));

        if (invalid && (own || property_in(p, e.violates) ||
                        (decides && property_has(p, PROPERTY_WHOLE_MODEL))))
            state = PROPERTY_VIOLATED;
        else if (!decides ||
                 json_get_is(checker, "verdict", REPORT_NOT_APPLICABLE))
            continue;
        else if (invalid ? !property_in(p, e.spares)
                         : !json_get_is(checker, "verdict", "valid"))
            state = state == PROPERTY_VIOLATED ? state : PROPERTY_UNKNOWN;
        json_array_append(names, json_object_get(checker, "checker"));
    }
    return state;
}

static enum property_state
claims_decide(const json_t *result, struct opportunities *o, enum property p,
              json_t *names)
{
    enum property_state state = claims_ask_checkers(result, o, p, names);

    if (p == PROPERTY_DURABILITY && !o->risks.any_total)
        return PROPERTY_UNTESTED;
    if (property_has(p, PROPERTY_NO_LOSS) &&
        json_array_find(json_object_get(result, "findings"), "anomaly",
                        anomaly_info(FOUND_LOST)->name) != NULL)
        return PROPERTY_VIOLATED;
    if (json_array_size(names) == 0 && p != PROPERTY_FUNCTIONS) {
        if (o->of[p].total > 0 && o->of[p].reason == NULL)
            opportunities_explain(o, p, "run all checkers",
                                  "its checker did not run");
        opportunities_discard(o, p);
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
                        json_t *parts)
{
    bool durability = p == PROPERTY_DURABILITY, cut = false;

    for (unsigned i = 0; i < o->risks.name_count; i++)
        cut |= o->risks.power_names >> i & 1 && o->of[p].by_fault[i] > 0;
    if (durability && !cut)
        json_array_append_new(parts, json_string("power cuts"));
    /* Durability counts its writes only under their crashes. */
    if (o->nodes != NULL &&
        !claims_has_met(o, durability ? PROPERTY_LOST_WRITE : p,
                        FAULT_PARTITIONS))
        json_array_append_new(parts, json_string(PROPERTY_PARTITIONS));
    if (!claims_has_met(o, p, FAULT_RESTARTS))
        json_array_append_new(parts, json_string(PROPERTY_RESTARTS));
}

/* Returns the functions and faults without an opportunity, or NULL. */
static json_t *
claims_untested_parts(const json_t *result, const struct opportunities *o,
                      enum property p)
{
    json_auto_t *parts = json_array();
    const json_t *checker;
    size_t i;

    json_array_foreach (json_object_get(result, "checkers"), i, checker)
        if (claims_is_checker(checker, p))
            json_array_extend(parts, json_object_get(checker, "untested"));
    if (o->table != NULL && o->table->promises.run &&
        property_has(p, PROPERTY_OF_DATA))
        claims_add_unmet_faults(o, p, parts);
    return json_array_size(parts) > 0 ? json_incref(parts) : NULL;
}

static json_t *
claims_item(const json_t *result, struct opportunities *o, enum property p)
{
    const struct property_info *info = property_info(p);
    const struct property_count *n = &o->of[p];
    json_t *names = json_array(), *by_fault = json_object();
    enum property_state state = claims_decide(result, o, p, names);
    bool untested = state == PROPERTY_UNTESTED;

    if (n->without_fault > 0)
        json_object_set_new(by_fault, PROPERTY_NO_FAULT,
                            json_integer(n->without_fault));
    for (unsigned i = 0; i < o->risks.name_count; i++)
        if (n->by_fault[i] > 0)
            json_object_set_new(by_fault, o->risks.names[i],
                                json_integer(n->by_fault[i]));
    return json_pack(
        "{s:s, s:s, s:o, s:b, s:s, s:I, s:o, s:s*, s:s*, s:o*, s:o*}",
        "property", info->id, "text", n->text ?: info->text, "checkers", names,
        "promised", n->promised, "state", property_state_names[state],
        "opportunities", (json_int_t)n->total, "by_fault", by_fault, "reason",
        untested ? n->reason ?: info->reason : NULL, "remedy",
        untested ? n->remedy ?: info->remedy : NULL, "at_least",
        o->partial ? json_true() : NULL, "untested_for",
        state == PROPERTY_HELD ? claims_untested_parts(result, o, p) : NULL);
}

/* Lists the property of each checker that ran. Some run on every history, also
 * where their property has no meaning. */
static void
claims_list_checker(struct opportunities *o, const json_t *checker)
{
    bool skipped = json_get_is(checker, "verdict", REPORT_NOT_APPLICABLE);
    bool alone = o->table != NULL &&
                 json_array_size(json_object_get(o->table->meta, "nodes")) == 1;
    unsigned meaningless = (skipped ? PROPERTY_OPTIONAL : 0) |
                           (alone && !json_get_is(checker, "verdict", "invalid")
                                ? PROPERTY_NEEDS_PEERS
                                : 0);

    for (enum property p = 0; p < PROPERTY_COUNT; p++) {
        if (!claims_is_checker(checker, p) || property_has(p, meaningless))
            continue;
        opportunities_list(o, p, property_has(p, PROPERTY_PROMISED));
        if (!skipped)
            continue;
        opportunities_discard(o, p);
        if (o->of[p].reason == NULL)
            opportunities_explain(o, p, NULL, "%s",
                                  json_get_text(checker, "reason"));
    }
}

/* A user's own workload may have operations that are meant to be refused. */
static void
claims_count_functions(const json_t *result, struct opportunities *o)
{
    const char *function, *worst = NULL;
    long long most = 0;
    json_t *counts;

    if (!o->table->promises.run || o->table->promises.own)
        return;
    json_object_foreach (
        json_get_path(result, "evidence", "attempts", "by_function"), function,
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

/* Only a run with power cuts promises durability. A system may keep its data in
 * memory, and the kill of a single node may be meant to test something else. */
static void
claims_explain_durability(struct opportunities *o)
{
    struct property_count *n = &o->of[PROPERTY_DURABILITY];
    const char *escaped = buf_text(&o->risks.escaped);

    n->listed &= o->table != NULL && o->table->promises.run;
    n->promised &= o->risks.any_total && o->risks.power_names != 0;
    if (escaped[0] != '\0')
        opportunities_list(o, PROPERTY_DURABILITY, true);
    if (escaped[0] != '\0' || o->risks.cut_nothing) {
        opportunities_discard(o, PROPERTY_DURABILITY);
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
claims_count_linearizable(const json_t *result, struct opportunities *o)
{
    const struct property_count *reads = &o->of[PROPERTY_STALE_READ];
    const struct property_info *info = property_info(PROPERTY_STALE_READ);
    struct property_count *n = &o->of[PROPERTY_LINEARIZABLE];

    if (!report_has(result, "linearizable") ||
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
        opportunities_explain(
            o, p,
            wrote ? "'start' must run the server, and the client must ask it"
                  : "the client must ask the server, not a cache",
            "%s while all nodes were killed",
            wrote ? "writes were acknowledged" : "reads were answered");
    }
}

void
claims_add_properties(json_t *result, struct opportunities *o)
{
    static const unsigned scopes[] = {PROPERTY_OF_DATA, PROPERTY_OF_RUN,
                                      PROPERTY_OF_CLUSTER};
    json_t *all = json_array();
    const json_t *checker;
    size_t i;

    json_array_foreach (json_object_get(result, "checkers"), i, checker)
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
    for (i = 0; i < ARRAY_LEN(scopes); i++)
        FOR_EACH_PROPERTY (p, scopes[i])
            if (o->of[p].listed)
                json_array_append_new(all, claims_item(result, o, p));
    json_object_set_new(result, "properties", all);
}
