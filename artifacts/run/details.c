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
    const json_t *fault;
    unsigned effects = 0, heals = 0;
    size_t i;

    json_array_foreach (json_object_get(p->manifest, "faults"), i, fault) {
        effects += !json_get_is(fault, "effect", "confirmed");
        heals += !json_get_is(fault, "heal", "confirmed");
    }
    if (i == 0)
        doc_item(list, UNTESTED_LABEL, "any fault: none was injected");
    if (effects > 0)
        doc_item(list, UNTESTED_LABEL, "that %u of %zu faults had their effect",
                 effects, i);
    if (heals > 0)
        doc_item(list, UNTESTED_LABEL, "that %u of %zu faults were healed",
                 heals, i);
}

void
details_add_gaps(struct doc *list, const struct page *p)
{
    int64_t left = json_get_int(p->manifest, "ambiguous") -
                   json_get_int(p->manifest, "resolved");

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
details_add_number(struct doc *row, const json_t *item, const char *key)
{
    doc_cell(row, "%" PRId64, json_get_int(item, key));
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
    static const char *const keys[] = {"ok", "fail", "unknown", "open"};
    struct doc *s = doc_add(d, DOC_SECTION, "Attempts by outcome");
    struct doc *table = doc_table(s, "attempts by outcome",
                                  "function|>ok|>fail|>unknown|>open");
    const char *name;
    json_t *counts;

    json_object_foreach (json_object_get(p->manifest, "attempts"), name,
                         counts) {
        struct doc *row = doc_row(table);

        doc_cell(row, "%s", name);
        for (size_t i = 0; i < ARRAY_LEN(keys); i++)
            details_add_number(row, counts, keys[i]);
    }
    /* None where the system does not remember ids, whatever was in doubt. */
    if (json_get_int(p->manifest, "ambiguous") > 0)
        doc_add(s, DOC_PARAGRAPH,
                "%" PRId64 " operations had an indeterminate attempt; %" PRId64
                " of them got a response later.",
                json_get_int(p->manifest, "ambiguous"),
                json_get_int(p->manifest, "resolved"));
}

static void
details_add_evidence(struct doc *d, const struct page *p)
{
    struct doc *table = details_table(d, "Evidence", "evidence|>is|>needs|");
    const json_t *item;
    size_t i;

    json_array_foreach (json_object_get(p->manifest, "evidence"), i, item) {
        struct doc *row = doc_row(table);

        doc_cell(row, "%s", json_get_text(item, "name"));
        details_add_number(row, item, "value");
        details_add_number(row, item, "minimum");
        if (!json_get_bool(item, "ok"))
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

    json_array_foreach (json_object_get(p->manifest, "checkers"), i, item) {
        bool applies = !json_get_is(item, "verdict", "not_applicable");
        struct doc *row;

        if (untested_was_found(p->manifest, p->diagnosis, item))
            continue;
        row = doc_row(table);
        doc_cell(row, "%s", json_get_text(item, "checker"));
        doc_cell(row, "%s",
                 applies ? json_get_text(item, "verdict") : "not applicable");
        details_add_number(row, item, "count");
        doc_cell(row, "%s", json_get_text(item, "reason"));
    }
}

/* The claims of the system's makers that this run is about. */
static void
details_add_claims(struct doc *d, const struct page *p)
{
    struct doc *table = details_table(d, "Claims", "claim|in this run|why");
    const json_t *claim;
    size_t i;

    json_array_foreach (json_object_get(p->manifest, "claims"), i, claim) {
        struct doc *row = doc_row(table);

        doc_cell(row, "%s", json_get_text(claim, "claim"));
        doc_add(doc_cell(row, NULL), DOC_TAG, "%s",
                json_get_text(claim, "shown"));
        doc_cell(row, "%s", json_get_text(claim, "text"));
    }
}

/* Returns the longest outage that a fault caused, or -1. */
static int64_t
details_outage_ns(const struct page *p, const json_t *fault)
{
    if (p->service != NULL)
        FOR_EACH (class, p->service->classes)
            FOR_EACH (time, class->times)
                if (time->id == json_get_int(fault, "id"))
                    return time->ns;
    return -1;
}

static void
details_add_fault(struct doc *row, const struct page *p, const json_t *fault)
{
    const json_t *healed = json_object_get(fault, "healed_ns");

    details_add_number(row, fault, "id");
    doc_cell(row, "%s", json_get_string_or(fault, "fault", "?"));
    faults_put_nodes(doc_buf(row, DOC_CELL), fault);
    details_add_seconds(row, faults_began_ns(fault), 3);
    details_add_seconds(
        row, json_is_integer(healed) ? json_integer_value(healed) : -1, 3);
    details_add_seconds(row, details_outage_ns(p, fault), 1);
    doc_cell(row, "%s", json_get_string_or(fault, "effect", "not proven"));
    doc_cell(row, "%s", json_get_string_or(fault, "heal", "not proven"));
}

static void
details_add_faults(struct doc *d, const struct page *p)
{
    const json_t *all = json_object_get(p->manifest, "faults");
    struct doc *s = doc_mark(doc_add(d, DOC_SECTION, "Faults"), "faults", NULL);
    struct doc *table = doc_table(s, "faults",
                                  ">number|fault|nodes|>began|>healed|>outage|"
                                  "proof of effect|proof of heal");
    size_t count = json_array_size(all);

    for (size_t i = 0; i < count && i < DETAILS_FAULTS_MAX; i++)
        details_add_fault(doc_row(table), p, json_array_get(all, i));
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
    const json_t *phase;
    size_t i;

    json_array_foreach (json_object_get(p->manifest, "phases"), i, phase) {
        struct doc *row = doc_row(table);

        doc_cell(row, "%s", json_get_text(phase, "phase"));
        details_add_seconds(row, json_get_int(phase, "start_ns"), 1);
        details_add_seconds(row, json_get_int(phase, "duration_ns"), 1);
        doc_cell(row, "%s", json_get_text(phase, "problem"));
    }
}

static void
details_add_environment(struct doc *d, const struct page *p)
{
    static const char *const rows[][2] = {
        {"run", "run"},           {"scenario", "scenario"},
        {"seed", "seed"},         {"system", "system"},
        {"workload", "workload"}, {"provider", "provider"},
        {"began", "started_at"},  {"ended", "ended_at"},
        {"ordeal", "ordeal"}};
    struct doc *s = doc_add(d, DOC_SECTION, "Environment");
    const char *key;
    json_t *value;

    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        doc_fact(s, rows[i][0], "%s", json_get_text(p->manifest, rows[i][1]));
    json_object_foreach (json_object_get(p->manifest, "host"), key, value) {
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
    const json_t *note;
    size_t i;

    json_array_foreach (json_object_get(p->manifest, "notes"), i, note)
        doc_item(notes, NULL, "%s", json_string_value(note) ?: "?");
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
