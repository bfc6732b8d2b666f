/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses among a timeline's moments.  The page gets the cheapest of each kind
 * up to a number of bytes.  A text gets the violation and one moment of each
 * node; the other lines go to the kinds in turn, as their weights say.
 */
#include "config.h"

#include "artifacts/page/timeline.h"
#include "artifacts/report.h"
#include "base/compare.h"
#include "base/json-get.h"
#include "base/text/quote.h"

/* Log lines and samples reach the driver after what they report, and the last
 * words of a crash after its exit. */
#define EXCERPT_LATE_NS (50 * NS_PER_MS)
#define EXCERPT_CRASH_LATE_NS (250 * NS_PER_MS)

static const struct {
    const char *name;
    unsigned page_kib;
    double weight; /* the n-th line competes with n times this; low wins */
    unsigned lines_max;
    bool by_node; /* each node has its own n */
} excerpt_kinds[MOMENT_KIND_COUNT] = {
    [MOMENT_WITNESS] = {"witness", 64, 0.2, 8, false},
    [MOMENT_FAULT] = {"fault", 700, 0.4, 5, false},
    [MOMENT_PRIMARY] = {"primary", 100, 0.5, 3, false},
    [MOMENT_ROLE] = {"role", 200, 1.4, 2, true},
    [MOMENT_SAMPLE] = {"sample", 200, 1.2, 1, true},
    [MOMENT_PROCESS] = {"process", 100, 0.7, 4, false},
    [MOMENT_DIGEST] = {"digest", 100, 0.3, 2, true},
    [MOMENT_LOG] = {"log", 800, 1.0, 8, true},
    [MOMENT_CLIENT] = {"client", 300, 0, 0, false},
};

void
timeline_json(const struct timeline *t, struct buf *out)
{
    size_t bytes[MOMENT_KIND_COUNT] = {0}, omitted[MOMENT_KIND_COUNT] = {0};
    double reach = 1e9; /* from an anchor, with all changes of role */

    buf_puts(out, "{\"moments\":[");
    for (size_t i = 0; i < t->count; i++) {
        const struct moment *m = &t->moments[i];
        size_t before = out->len;

        if (bytes[m->kind] >> 10 >= excerpt_kinds[m->kind].page_kib) {
            omitted[m->kind]++;
            if (m->kind == MOMENT_PRIMARY || m->kind == MOMENT_ROLE)
                reach = m->cost < reach ? m->cost : reach;
            continue;
        }
        buf_puts(out, i > 0 ? ",\n" : "");
        page_put_json(out, json_pack("[I, s, o, o, o*]", (json_int_t)m->time_ns,
                                     excerpt_kinds[m->kind].name,
                                     page_string(m->node), page_string(m->text),
                                     m->file ? page_string(m->file)
                                             : json_incref(m->more)));
        bytes[m->kind] += out->len - before;
    }
    for (unsigned k = 0; k < MOMENT_KIND_COUNT; k++)
        buf_printf(out, "%s\"%s\":%zu", k == 0 ? "],\"omitted\":{" : ",",
                   excerpt_kinds[k].name, omitted[k]);
    buf_printf(out, "},\"reach\":%.3f,\"anchors\":[", reach);
    for (unsigned i = 0; i < t->anchor_count; i++)
        buf_printf(out, "%s%.3f", i > 0 ? "," : "",
                   (double)t->anchors_ns[i] / 1e9);
    buf_puts(out, "],\"findings\":");
    page_put_json(out, json_incref(t->page->findings));
    buf_puts(out, "}");
}

/* Returns how often it was called with these arguments. */
static json_int_t
excerpt_count(json_t *counts, unsigned number, const char *node)
{
    CLEANUP_FREE char *key = xasprintf("%u %s", number, node);
    json_int_t count = json_get_int(counts, key) + 1;

    json_object_set_new_nocheck(counts, key, json_integer(count));
    return count;
}

static int
excerpt_compare_time(const void *a, const void *b)
{
    return compare_i64(&((const struct moment *)a)->time_ns,
                       &((const struct moment *)b)->time_ns);
}

/* Fills 'ret' with candidates whose cost is their turn; returns how many.
 * The stacks of crashes are left out, for they are quoted beside the excerpt.
 */
static size_t
excerpt_choose(const struct timeline *t, enum moment_kind only,
               struct moment *ret)
{
    json_auto_t *nodes = json_object(), *kinds = json_object(),
                *templates = json_object();
    CLEANUP(buf_release) struct buf quote = {.max = REPORT_TEXT_BYTES_MAX};
    const json_t *checkers = t->page->manifest->analysis.checkers;
    size_t count = 0;
    int64_t late_ns;

    report_quote(t->page->lead.checker, "", &quote);
    late_ns = quote.len > 0 ? EXCERPT_CRASH_LATE_NS : EXCERPT_LATE_NS;
    for (size_t i = 0; i < json_array_size(checkers); i++)
        report_quote(json_array_get(checkers, i), "", &quote);
    for (size_t i = 0; i < t->count; i++) {
        const struct moment *m = &t->moments[i];
        json_int_t n;
        bool first;

        if ((m->time_ns - late_ns > t->until_ns && m->kind != MOMENT_WITNESS) ||
            m->kind == MOMENT_CLIENT ||
            (only != MOMENT_KIND_COUNT && m->kind != only) ||
            (m->kind == MOMENT_LOG &&
             excerpt_count(templates, m->template, "") > 1) ||
            (m->kind == MOMENT_LOG &&
             (strstr(buf_text(&quote), m->text) ||
              m->text[strspn(m->text, " ~^")] == '\0')))
            continue;
        first = excerpt_count(nodes, 0, m->node) == 1;
        if (m->far && !first)
            continue;
        n = excerpt_count(kinds, m->kind,
                          excerpt_kinds[m->kind].by_node ? m->node : "");
        if (n > excerpt_kinds[m->kind].lines_max && !first)
            continue;
        ret[count] = *m;
        if (m->cost >= 0)
            ret[count].cost = first ? 0 : n * excerpt_kinds[m->kind].weight;
        count++;
    }
    return count;
}

void
timeline_text(const struct timeline *t, enum moment_kind only, unsigned lines,
              struct buf *out)
{
    CLEANUP_FREE struct moment *chosen = xcalloc(t->count + 1, sizeof(*chosen));
    size_t count = excerpt_choose(t, only, chosen);

    qsort(chosen, count, sizeof(*chosen), timeline_compare_cost);
    count = count < lines ? count : lines;
    qsort(chosen, count, sizeof(*chosen), excerpt_compare_time);
    for (const struct moment *m = chosen; m < chosen + count; m++) {
        /* A structured line has its message behind much else. */
        json_auto_t *text = page_string(strstr(m->text, "\"msg\":") ?: m->text);
        json_auto_t *node = page_string(m->node);

        buf_printf(out, "%c%8.3f s  %-3s ", m->cost < 0 ? '>' : ' ',
                   (double)m->time_ns / 1e9, json_string_value(node));
        if (only == MOMENT_LOG) {
            text_plain(out, m->file, PAGE_WORDS_MAX);
            buf_puts(out, " ");
        }
        buf_printf(out, "%s%s\n", m->kind == MOMENT_LOG ? "| " : "",
                   json_string_value(text));
    }
}
