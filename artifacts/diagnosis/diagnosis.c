/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/analysis.h"
#include "artifacts/diagnosis/inquiry.h"
#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define DIAGNOSIS_WITNESS_MAX 8192

bool
diagnosis_has_core(const json_t *analysis, const json_t *checker)
{
    const char *name = json_get_text(checker, "checker");
    size_t count = json_array_size(json_object_get(analysis, "core"));

    return count > 0 && (int64_t)count == json_get_int(analysis, "core_size") &&
           (strcmp(name, "linearizable") == 0 ||
            json_get_is(analysis, "model", name));
}

int64_t
diagnosis_fault_id(const json_t *diagnosis)
{
    return json_get_int(json_object_get(diagnosis, "fault"), "id");
}

bool
diagnosis_lists_fault(const json_t *diagnosis, const struct bundle_fault *fault)
{
    const json_t *ids = json_object_get(diagnosis, "faults"), *id;
    size_t i;

    json_array_foreach (ids, i, id)
        if (json_integer_value(id) == fault->id)
            return true;
    /* Older releases name only one. */
    return ids == NULL && fault->id == diagnosis_fault_id(diagnosis);
}

const char *
diagnosis_witness(const json_t *checker)
{
    return json_get_string_or(json_object_get(checker, "witness"), "text",
                              json_get_text(checker, "reason"));
}

json_t *
diagnosis_line(const char *text)
{
    CLEANUP(buf_release) struct buf out = {.max = 4 * DIAGNOSIS_WITNESS_MAX};

    text_plain(&out, text, strlen(text));
    return json_string(buf_text(&out));
}

static json_t *
diagnosis_to_json(struct diagnosis *d)
{
    json_t *ids = json_array();

    FOR_EACH (f, d->faults)
        json_array_append_new(ids, json_integer(f->ran->id));
    return json_pack(
        "{s:o, s:o, s:s, s:I, s:o?, s:s?, s:o?, s:o?, s:o, s:o*, s:o*, s:o*, "
        "s:o*, s:o*, s:o*, s:s, s:o}",
        "anomaly", diagnosis_line(d->anomaly), "headline",
        diagnosis_line(buf_text(&d->headline)), "checker",
        json_get_text(d->checker, "checker"), "count", (json_int_t)d->count,
        "time_ns", d->time_ns < 0 ? NULL : json_integer(d->time_ns), "node",
        d->node, "fault",
        d->fault == NULL ? NULL
                         : schema_save(&bundle_fault_schema, d->fault->ran),
        "event", d->event < 0 ? NULL : json_integer(d->event), "witness",
        diagnosis_line(d->witness), "steps", TAKE(d->steps), "possible_faults",
        d->faults.count > 1 ? json_integer((json_int_t)d->faults.count) : NULL,
        "agreed_position", TAKE(d->agreed_position), "witness_events",
        TAKE(d->own_events), "finding", TAKE(d->finding), "failover",
        d->failover ? json_true() : NULL, "blame", blame_name(d), "faults",
        ids);
}

static void
diagnosis_open(struct inquiry *q, const struct bundle_faults *faults)
{
    arena_init(&q->arena);
    q->recall = recall_new(q->history, q->zero_ns);
    q->model = q->recall->model;
    q->faults.items = xcalloc(faults->count + 1, sizeof(*q->faults.items));
    FOR_EACH (f, *faults)
        if (f->injected_ns.present && !fault_has(f->fault, FAULT_DOES_NOTHING))
            q->faults.items[q->faults.count++] = blame_span(f);
}

/* A split brain explains all else that the same response breaks. */
static bool
diagnosis_leads(const struct diagnosis *d, const struct diagnosis *other)
{
    if (d->rank != other->rank)
        return d->rank < other->rank;
    if (d->time_ns == other->time_ns)
        return d->found == FOUND_SPLIT_BRAIN;
    /* As an unsigned number, an unknown time comes last. */
    return (uint64_t)d->time_ns < (uint64_t)other->time_ns;
}

/* Returns the diagnosis of one checker. '*ret' keeps only its plain values. */
static json_t *
diagnosis_examine(struct inquiry *q, const json_t *checker,
                  struct diagnosis *ret)
{
    struct diagnosis d = {.checker = checker,
                          .witness = diagnosis_witness(checker),
                          .count = json_get_int(checker, "count"),
                          .time_ns = -1,
                          .event = -1,
                          .headline.max = HEADLINE_BYTES_MAX};
    json_t *exchange, *json;

    diagnosis_identify(q, &d);
    diagnosis_collect(q, &d);
    if (!diagnosis_from_jobs(q, &d) && !diagnosis_from_losses(q, &d)) {
        diagnosis_name(q, &d);
        diagnosis_from_witness(q, &d);
    }
    if (q->recall->table->promises.retries &&
        json_get_is(checker, "checker", "duplicate_execution"))
        diagnosis_from_retries(q, &d);
    exchange = diagnosis_find_exchange(q, &d);
    json = diagnosis_to_json(&d);
    json_object_set_new(json, "exchange", exchange);
    buf_release(&d.headline);
    map_release(&d.events);
    list_release(&d.faults.list);
    *ret = d;
    return json;
}

json_t *
diagnosis_new(const char *history, int64_t zero_ns, const json_t *checkers,
              const json_t *analysis, const struct bundle_faults *faults)
{
    struct inquiry q = {
        .history = history, .zero_ns = zero_ns, .analysis = analysis};
    json_auto_t *all = json_array();
    json_t *checker, *ret;
    struct diagnosis best = {0}, d;
    size_t i, best_at = 0;

    json_array_foreach ((json_t *)checkers, i, checker) {
        /* The witness of a further workload is in another history. */
        if (!json_get_is(checker, "verdict", "invalid") ||
            json_object_get(checker, "workload") != NULL)
            continue;
        if (q.recall == NULL)
            diagnosis_open(&q, faults ?: &(struct bundle_faults){0});
        json_array_append_new(all, diagnosis_examine(&q, checker, &d));
        if (best.checker == NULL || diagnosis_leads(&d, &best)) {
            best = d;
            best_at = json_array_size(all) - 1;
        }
    }
    if (q.recall == NULL)
        return NULL;
    ret = json_incref(json_array_get(all, best_at));
    json_array_remove(all, best_at);
    json_object_set(ret, "others", all);
    recall_free(q.recall);
    analysis_free(q.rechecked);
    free(q.faults.items);
    arena_release(&q.arena);
    return ret;
}

void
diagnosis_attach(json_t *analysis, const char *bundle_dir,
                 const struct bundle_faults *faults)
{
    CLEANUP_FREE char *history = xasprintf("%s/" HISTORY_FILE_NAME, bundle_dir);
    json_t *diagnosis = diagnosis_new(
        history, 0, json_object_get(analysis, "checkers"), analysis, faults);

    if (diagnosis != NULL)
        json_object_set_new(analysis, "diagnosis", diagnosis);
}

const json_t *
diagnosis_of(const json_t *diagnosis, const char *checker)
{
    if (json_get_is(diagnosis, "checker", checker))
        return diagnosis;
    return json_array_find(json_object_get(diagnosis, "others"), "checker",
                           checker);
}

const json_t *
diagnosis_of_finding(const json_t *diagnosis, const json_t *finding,
                     const char *checker)
{
    return json_object_get(finding, "workload") != NULL
               ? NULL
               : diagnosis_of(diagnosis, checker);
}

const char *
diagnosis_anomaly(const json_t *diagnosis, const json_t *finding)
{
    const json_t *own = diagnosis_of_finding(diagnosis, finding,
                                             json_get_text(finding, "checker"));

    return json_get_string_or(json_object_get(own, "steps") == NULL ? finding
                                                                    : own,
                              "anomaly", "violation");
}

int64_t
diagnosis_client(const json_t *call)
{
    return json_get_int(
        call, json_object_get(call, "client") != NULL ? "client" : "process");
}

void
diagnosis_put_steps(const json_t *diagnosis, const char *prefix,
                    struct buf *out)
{
    json_t *step;
    size_t i;

    json_array_foreach (json_object_get(diagnosis, "steps"), i, step) {
        const char *text = json_get_text(step, "text");

        buf_printf(out, "%s%8.3f s  ", prefix,
                   (double)json_get_int(step, "time_ns") / 1e9);
        text_plain(out, text, strlen(text));
        buf_puts(out, "\n");
    }
}
