/* SPDX-License-Identifier: Apache-2.0 */
/* What a hunt's report says about its pairs. */
#include "config.h"

#include <inttypes.h>

#include "artifacts/hunt/pair-table.h"
#include "base/json-get.h"

/* A page lists so many pairs of two dimensions. hunt.json has them all. */
#define PAIRS_LISTED_MAX 2000

/* A group is the pairs of two dimensions. */
struct pair_group {
    enum pair_dimension first, second;
    int64_t possible, covered, untried;
    const struct pair_value *example[2]; /* of an untried pair */
};

static const char *
pair_word(enum pair_dimension d)
{
    return d == PAIR_EPISODE ? "situation" : pair_dimension_names[d];
}

static struct pair_table
pair_report_load(const json_t *hunt)
{
    struct pair_table t = {0};

    schema_load(&pair_table_schema, json_object_get(hunt, "pairs"), &t);
    pair_table_validate(&t);
    return t;
}

static bool
pair_group_has(const struct pair_group *g, const struct pair_value *a,
               const struct pair_value *b)
{
    return a->dimension == g->first && b->dimension == g->second &&
           (g->first != g->second || a->index < b->index);
}

static struct pair_group
pair_group_count(const struct pair_table *t, enum pair_dimension first,
                 enum pair_dimension second)
{
    struct pair_group g = {.first = first, .second = second};

    FOR_EACH (a, t->values) {
        FOR_EACH (b, t->values) {
            if (!pair_group_has(&g, a, b))
                continue;
            g.possible += pair_is_possible(a, b);
            g.covered += pair_get(a, b) == PAIR_COVERED;
            if (pair_get(a, b) == PAIR_UNTRIED && g.untried++ == 0) {
                g.example[0] = a;
                g.example[1] = b;
            }
        }
    }
    return g;
}

static void
pair_group_describe(const struct pair_group *g, struct buf *out)
{
    int64_t earlier = g->possible - g->covered - g->untried;

    buf_printf(out, "%s and %s: %" PRId64 " of %" PRId64, pair_word(g->first),
               pair_word(g->second), g->covered, g->possible);
    if (earlier > 0)
        buf_printf(out, " (%" PRId64 " more earlier)", earlier);
}

/* The terminal shows only these groups. */
static const enum pair_dimension pair_main_groups[][2] = {
    {PAIR_EPISODE, PAIR_WORKLOAD},
    {PAIR_FAULT, PAIR_WORKLOAD},
    {PAIR_NODES, PAIR_FAULT}};

void
pair_report_covered(const json_t *hunt, struct buf *out)
{
    CLEANUP(pair_table_release) struct pair_table t = pair_report_load(hunt);

    if (t.possible == 0)
        return;
    buf_printf(out, "%" PRId64 " of %" PRId64 " covered", t.covered,
               t.possible);
    if (t.earlier > 0)
        buf_printf(out, ", and %" PRId64 " more by earlier hunts or builds",
                   t.earlier);
    for (size_t i = 0; i < ARRAY_LEN(pair_main_groups); i++) {
        struct pair_group g = pair_group_count(&t, pair_main_groups[i][0],
                                               pair_main_groups[i][1]);

        if (g.possible > 0) {
            buf_puts(out, "; ");
            pair_group_describe(&g, out);
        }
    }
}

void
pair_report_untried(const json_t *hunt, struct buf *out)
{
    CLEANUP(pair_table_release) struct pair_table t = pair_report_load(hunt);
    int64_t count = t.possible - t.covered - t.earlier;
    const char *before = ", such as ";

    if (count <= 0)
        return;
    buf_printf(out, "%" PRId64 " pair%s (listed in report.html)", count,
               count == 1 ? "" : "s");
    for (size_t i = 0; i < ARRAY_LEN(pair_main_groups); i++) {
        struct pair_group g = pair_group_count(&t, pair_main_groups[i][0],
                                               pair_main_groups[i][1]);

        if (g.untried > 0) {
            buf_printf(out, "%s%s %s with %s", before, pair_word(g.first),
                       g.example[0]->value, g.example[1]->name);
            before = "; ";
        }
    }
}

static bool
pair_size_met_fault(const struct pair_table *t, const char *size)
{
    const struct pair_value *nodes = pair_table_find(t, PAIR_NODES, size);

    FOR_EACH (v, t->values)
        if (nodes != NULL && v->dimension == PAIR_FAULT &&
            pair_get(nodes, v) == PAIR_COVERED)
            return true;
    return false;
}

static void
pair_put_size(struct buf *out, const char *heading, const char *size,
              unsigned place)
{
    if (place == 0)
        buf_printf(out, "%s%s %s", out->len > 0 ? "; " : "", heading, size);
    else
        buf_printf(out, ", %s", size);
}

void
pair_report_sizes(const json_t *hunt, struct buf *out)
{
    CLEANUP(pair_table_release) struct pair_table t = pair_report_load(hunt);
    json_t *sizes = json_object_get(hunt, "sizes"), *starts;
    unsigned tested = 0, started = 0, failed = 0;
    /* Older releases did not record which sizes met a fault. */
    const char *untested = t.possible > 0 ? "no fault tested on" : "starts on";
    const char *size;

    FOR_EACH (v, t.values)
        if (v->dimension == PAIR_NODES && pair_size_met_fault(&t, v->value))
            pair_put_size(out, "faults tested on", v->value, tested++);
    json_object_foreach (sizes, size, starts)
        if (json_is_true(starts) && !pair_size_met_fault(&t, size))
            pair_put_size(out, untested, size, started++);
    json_object_foreach (sizes, size, starts)
        if (!json_is_true(starts) && !pair_size_met_fault(&t, size))
            pair_put_size(out, "does not start on", size, failed++);
}

static void
pair_group_add(struct doc *parent, const struct pair_table *t,
               const struct pair_group *g)
{
    struct doc *fold = doc_add(parent, DOC_FOLD, NULL);
    int64_t listed = 0;

    pair_group_describe(g, &fold->text);
    buf_printf(&fold->text, " covered, %" PRId64 " untried", g->untried);
    FOR_EACH (a, t->values) {
        struct doc *line = NULL;

        FOR_EACH (b, t->values) {
            if (!pair_group_has(g, a, b) || pair_get(a, b) != PAIR_UNTRIED ||
                listed == PAIRS_LISTED_MAX)
                continue;
            if (line == NULL)
                doc_add(line = doc_add(fold, DOC_PARAGRAPH, NULL), DOC_STRONG,
                        "%s %s", pair_word(a->dimension), a->value);
            doc_add(line, DOC_PLAIN, "%s%s",
                    line->parts.count == 1 ? ": " : ", ", b->value);
            listed++;
        }
    }
    if (listed < g->untried)
        doc_add(fold, DOC_PARAGRAPH, "hunt.json has the rest.");
}

void
pair_report_add_untried(struct doc *parent, const json_t *hunt)
{
    CLEANUP(pair_table_release) struct pair_table t = pair_report_load(hunt);
    struct doc *s =
        doc_only(doc_add(parent, DOC_SECTION, "Untried pairs"), DOC_PAGE);

    if (t.possible <= t.covered + t.earlier)
        return;
    doc_add(doc_add(s, DOC_PARAGRAPH, NULL), DOC_DIM,
            "These values have not met in a trial with a verdict. The next "
            "hunt tries them first.");
    for (unsigned first = 0; first < PAIR_DIMENSION_COUNT; first++) {
        for (unsigned second = first; second < PAIR_DIMENSION_COUNT; second++) {
            struct pair_group g = pair_group_count(&t, first, second);

            if (g.untried > 0)
                pair_group_add(s, &t, &g);
        }
    }
}
