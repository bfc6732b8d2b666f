/* SPDX-License-Identifier: Apache-2.0 */
/* What a verdict rests on, and what it does not say. Only files have this. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "analyzer/result-service.h"
#include "artifacts/faults.h"
#include "artifacts/held.h"
#include "artifacts/run/sections.h"
#include "artifacts/untested.h"
#include "base/json-get.h"

#define DETAILS_FAULTS_MAX 500u

/* ---- what was not tested ---- */

static void
details_add_fault_gaps(struct doc *list, const struct page *p)
{
    size_t count = p->manifest->faults.count;
    unsigned effects = 0, heals = 0;

    FOR_EACH (fault, p->manifest->faults) {
        effects += fault->effect != FAULT_RESULT_CONFIRMED;
        heals += fault->heal != FAULT_RESULT_CONFIRMED;
    }
    if (count == 0)
        doc_item(list, UNTESTED_LABEL, "any fault: none was injected");
    if (effects > 0)
        doc_item(list, UNTESTED_LABEL, "that %u of %zu faults had their effect",
                 effects, count);
    if (heals > 0)
        doc_item(list, UNTESTED_LABEL, "that %u of %zu faults were healed",
                 heals, count);
}

void
details_add_gaps(struct doc *list, const struct page *p)
{
    int64_t left = p->manifest->ambiguous.value - p->manifest->resolved.value;

    details_add_fault_gaps(list, p);
    if (left > 0)
        doc_item(list, UNTESTED_LABEL,
                 "what became of %" PRId64 " operations without a response",
                 left);
    if (!p->recall->sealed)
        doc_item(list, UNTESTED_LABEL,
                 "that the history is whole: it has no seal");
}

void
details_add_errors(struct doc *d, const struct page *p)
{
    struct doc *line =
        doc_mark(doc_add(d, DOC_PARAGRAPH, NULL), "errors", NULL);
    const json_t *item;
    size_t i;

    json_array_foreach (json_get_path(p->analysis, "evidence", "errors"), i,
                        item)
        buf_printf(&line->text, "%s%s (%" PRId64 ")",
                   i == 0 ? "Most frequent errors: " : ", ",
                   json_get_text(item, "error"), json_get_int(item, "count"));
    buf_puts(&line->text, i > 0 ? "." : "");
}

/* ---- tables ---- */

static struct doc *
details_table(struct doc *d, const char *name, const char *titles)
{
    return doc_table(doc_add(d, DOC_SECTION, "%s", name), name, titles);
}

static void
details_add_number(struct doc *row, int64_t number)
{
    doc_cell(row, "%" PRId64, number);
}

/* A negative time leaves the cell empty. */
static void
details_add_seconds(struct doc *row, int64_t ns, int digits)
{
    struct doc *cell = doc_cell(row, NULL);

    if (ns >= 0)
        buf_printf(&cell->text, "%.*f s", digits, (double)ns / 1e9);
}

static void
details_add_attempts(struct doc *d, const struct page *p)
{
    struct doc *s = doc_add(d, DOC_SECTION, "Attempts by outcome");
    struct doc *table = doc_table(s, "attempts by outcome",
                                  "function|>ok|>fail|>unknown|>open");

    FOR_EACH (counts, p->manifest->attempts) {
        struct doc *row = doc_row(table);

        doc_cell(row, "%s", counts->name);
        details_add_number(row, counts->ok);
        details_add_number(row, counts->fail);
        details_add_number(row, counts->unknown);
        details_add_number(row, counts->open);
    }
    /* None where the system does not remember ids, whatever was in doubt. */
    if (p->manifest->ambiguous.value > 0)
        doc_add(s, DOC_PARAGRAPH,
                "%" PRId64 " operations had an indeterminate attempt; %" PRId64
                " of them got a response later.",
                p->manifest->ambiguous.value, p->manifest->resolved.value);
}

static void
details_add_evidence(struct doc *d, const struct page *p)
{
    struct doc *table = details_table(d, "Evidence", "evidence|>is|>needs|");

    FOR_EACH (item, p->manifest->evidence) {
        struct doc *row = doc_row(table);

        doc_cell(row, "%s", item->name);
        details_add_number(row, item->value);
        details_add_number(row, item->minimum);
        if (!item->ok)
            doc_add(doc_cell(row, NULL), DOC_STRONG, "too little");
    }
}

static void
details_add_checkers(struct doc *d, const struct page *p)
{
    struct doc *table =
        details_table(d, "Checkers", "checker|verdict|>findings|reason");
    const json_t *item;
    size_t i;

    json_array_foreach (p->manifest->analysis.checkers, i, item) {
        bool applies = !json_get_is(item, "verdict", "not_applicable");
        struct doc *row;

        if (untested_was_found(p->manifest->analysis.findings, p->diagnosis,
                               item))
            continue;
        row = doc_row(table);
        doc_cell(row, "%s", json_get_text(item, "checker"));
        doc_cell(row, "%s",
                 applies ? json_get_text(item, "verdict") : "not applicable");
        details_add_number(row, json_get_int(item, "count"));
        doc_cell(row, "%s", json_get_text(item, "reason"));
    }
}

/* The claims of the system's makers that this run is about. */
static void
details_add_claims(struct doc *d, const struct page *p)
{
    struct doc *table = details_table(d, "Claims", "claim|in this run|why");

    FOR_EACH (claim, p->manifest->claims) {
        struct doc *row = doc_row(table);

        doc_cell(row, "%s", claim->claim);
        doc_add(doc_cell(row, NULL), DOC_TAG, "%s", claim->shown);
        doc_cell(row, "%s", claim->text);
    }
}

/* Returns the longest outage that a fault caused, or -1. */
static int64_t
details_outage_ns(const struct page *p, const struct bundle_fault *fault)
{
    if (p->service != NULL)
        FOR_EACH (class, p->service->classes)
            FOR_EACH (time, class->times)
                if (time->id == fault->id)
                    return time->ns;
    return -1;
}

static void
details_add_fault(struct doc *row, const struct page *p,
                  const struct bundle_fault *fault)
{
    details_add_number(row, fault->id);
    doc_cell(row, "%s", fault->fault);
    faults_put_nodes(doc_buf(row, DOC_CELL), fault);
    details_add_seconds(row, faults_began_ns(fault), 3);
    details_add_seconds(
        row, fault->healed_ns.present ? fault->healed_ns.value : -1, 3);
    details_add_seconds(row, details_outage_ns(p, fault), 1);
    doc_cell(row, "%s", fault_result_or(fault->effect, "not proven"));
    doc_cell(row, "%s", fault_result_or(fault->heal, "not proven"));
}

static void
details_add_faults(struct doc *d, const struct page *p)
{
    const struct bundle_faults *all = &p->manifest->faults;
    struct doc *s = doc_mark(doc_add(d, DOC_SECTION, "Faults"), "faults", NULL);
    struct doc *table = doc_table(s, "faults",
                                  ">number|fault|nodes|>began|>healed|>outage|"
                                  "proof of effect|proof of heal");
    size_t count = all->count;

    for (size_t i = 0; i < count && i < DETAILS_FAULTS_MAX; i++)
        details_add_fault(doc_row(table), p, all->items[i]);
    if (count > DETAILS_FAULTS_MAX)
        doc_add(s, DOC_PARAGRAPH,
                "These are the first %u of %zu; faults.jsonl has all.",
                DETAILS_FAULTS_MAX, count);
}

static void
details_add_phases(struct doc *d, const struct page *p)
{
    struct doc *table =
        details_table(d, "Phases", "phase|>began|>took|problem");

    FOR_EACH (phase, p->manifest->phases) {
        struct doc *row = doc_row(table);

        doc_cell(row, "%s", phase->phase);
        details_add_seconds(row, phase->start_ns, 1);
        details_add_seconds(row, phase->duration_ns, 1);
        doc_cell(row, "%s", phase->problem ?: "");
    }
}

static void
details_add_environment(struct doc *d, const struct page *p)
{
    const struct manifest *m = p->manifest;
    const char *const rows[][2] = {
        {"run", m->run},           {"scenario", m->scenario},
        {"seed", m->seed},         {"system", m->system},
        {"workload", m->workload}, {"provider", m->provider},
        {"began", m->started_at},  {"ended", m->ended_at},
        {"ordeal", m->ordeal}};
    struct doc *s = doc_add(d, DOC_SECTION, "Environment");
    const char *key;
    json_t *value;

    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        doc_fact(s, rows[i][0], "%s", rows[i][1] ?: "");
    json_object_foreach (p->manifest->host, key, value) {
        CLEANUP_FREE char *other =
            json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

        doc_fact(s, key, "%s", json_string_value(value) ?: other ?: "?");
    }
}

void
details_add_all(struct doc *root, const struct page *p)
{
    struct doc *notes = doc_add(root, DOC_SECTION, "Notes");
    struct doc *d = doc_add(root, DOC_FOLD, "What the verdict rests on");

    FOR_EACH (note, p->manifest->notes)
        doc_item(notes, NULL, "%s", note);
    doc_mark(d, "details", NULL);
    held_report_table(d, p->properties);
    details_add_faults(d, p);
    details_add_attempts(d, p);
    details_add_evidence(d, p);
    details_add_checkers(d, p);
    details_add_claims(d, p);
    details_add_phases(d, p);
    details_add_environment(d, p);
}
