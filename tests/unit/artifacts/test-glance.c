/* SPDX-License-Identifier: Apache-2.0 */
/* The short verdict claims no more than the result, and fits the screen. */
#include "config.h"

#include <string.h>

#include "artifacts/glance.h"
#include "tests/lib/tap.h"

#define TEXT(name) CLEANUP(buf_release) struct buf name = {.max = 1u << 20}

static struct result_property *
add(struct workload_result *r, enum property which, enum property_state state)
{
    struct result_property *p = LIST_NEW(r->properties);

    p->property = xstrdup(property_info(which)->id);
    p->text = xstrdup(property_info(which)->text);
    p->state = state;
    p->opportunities = 7;
    return p;
}

static void
test_evidence_adds_up(void)
{
    CLEANUP(result_free_p) struct workload_result *r = result_load(NULL);
    TEXT(out);

    counts_add(&add(r, PROPERTY_STALE_READ, PROPERTY_HELD)->by_fault, "kill",
               2);
    counts_add(&add(r, PROPERTY_STALE_READ, PROPERTY_HELD)->by_fault, "pause",
               0);
    add(r, PROPERTY_DUPLICATE_EXECUTION, PROPERTY_UNTESTED);
    glance_put_anomalies(&out, r, 80);
    glance_put_others(&out, r, 80, 8);
    CHECK_STR(buf_text(&out),
              "  duplicate execution  not tested\n"
              "  double allocation    not applicable\n"
              "  stale read           none in 14 opportunities (kill)\n");
}

static void
test_no_claim_exceeds_the_result(void)
{
    CLEANUP(result_free_p) struct workload_result *r = result_load(NULL);
    TEXT(out);

    string_set(&add(r, PROPERTY_DUPLICATE_EXECUTION, PROPERTY_HELD)->text,
               "one result");
    add(r, PROPERTY_DOUBLE_ALLOCATION, PROPERTY_HELD);
    add(r, PROPERTY_DOUBLE_ALLOCATION, PROPERTY_UNKNOWN);
    add(r, PROPERTY_STALE_READ, PROPERTY_HELD);
    add(r, PROPERTY_STALE_READ, PROPERTY_VIOLATED);
    add(r, PROPERTY_LOST_WRITE, PROPERTY_HELD);
    add(r, PROPERTY_LOST_WRITE, PROPERTY_VIOLATED);
    add(r, PROPERTY_LINEARIZABLE, PROPERTY_HELD);
    strings_add(&add(r, PROPERTY_DURABILITY, PROPERTY_HELD)->untested_for,
                "power cuts");
    glance_put_anomalies(&out, r, 80);
    glance_put_others(&out, r, 40, 8);
    glance_list_exceptions(&out, r);
    CHECK_STR(buf_text(&out),
              "  duplicate execution  partly tested: one result\n"
              "  double allocation    undecided\n"
              "  stale read           FOUND\n"
              "  other violations     lost write\n"
              "held    linearizable and 1 more\n"
              "durability for power cuts");
}

static void
test_any_length_fits(void)
{
    for (unsigned words = 0; words < 600; words += 7) {
        struct glance_part parts[] = {
            {.weight = 4}, {.optional = true}, {.weight = 1}, {.weight = 0}};
        size_t rows = 0;
        TEXT(out);

        for (size_t i = 0; i < ARRAY_LEN(parts); i++)
            parts[i].text.max = out.max;
        for (unsigned i = 0; i < words; i++)
            buf_puts(&parts[0].text, "word ");
        buf_puts(&parts[0].text, "END\n");
        buf_puts(&parts[1].text, "optional\n");
        buf_puts(&parts[2].text, "suspect\n");
        buf_puts(&parts[3].text, "report\nnext\n");
        glance_fit(&out, parts, ARRAY_LEN(parts),
                   (struct glance_space){80, 8, false});
        for (size_t i = 0; i < ARRAY_LEN(parts); i++)
            buf_release(&parts[i].text);
        for (const char *at = out.data; *at != '\0';
             at = strchr(at, '\n') + 1) {
            CHECK(strcspn(at, "\n") <= 80);
            rows++;
        }
        CHECK(rows <= GLANCE_ROWS);
        CHECK(strstr(out.data, "suspect\nreport\nnext\n") != NULL);
        CHECK(
            strstr(out.data, "END") != NULL ||
            (rows == GLANCE_ROWS && strstr(out.data, " ...\nsuspect") != NULL));
    }
}

/* Each entry needs two rows of a terminal, and one of a pipe. */
static void
test_a_pass_names_or_counts_each_entry(void)
{
    for (size_t width = 0; width <= 40; width += 40)
        for (size_t count = 1; count < 20; count++) {
            struct glance_part parts[] = {
                {.optional = true}, {.weight = 1, .rest_label = "gap"}, {}};
            size_t rows = 0, named = 0, counted = 0;
            TEXT(out);

            for (size_t i = 0; i < ARRAY_LEN(parts); i++)
                parts[i].text.max = out.max;
            buf_puts(&parts[0].text, "load\n");
            for (size_t i = 0; i < count; i++)
                buf_puts(&parts[1].text,
                         "gap     name: a reason that is long; and a remedy\n");
            buf_puts(&parts[2].text, "report\n");
            glance_fit(&out, parts, ARRAY_LEN(parts),
                       (struct glance_space){width, 8, true});
            for (size_t i = 0; i < ARRAY_LEN(parts); i++)
                buf_release(&parts[i].text);
            for (const char *at = out.data; *at != '\0';
                 at = strchr(at, '\n') + 1) {
                named +=
                    strncmp(at, "gap     name", strlen("gap     name")) == 0;
                sscanf(at, "gap see the report for %zu", &counted);
                rows++;
            }
            CHECK(rows <= GLANCE_BRIEF_ROWS);
            CHECK(named + counted == count);
            CHECK(named == (count <= 9 ? count : 8));
        }
}

int
main(void)
{
    RUN(test_evidence_adds_up);
    RUN(test_no_claim_exceeds_the_result);
    RUN(test_any_length_fits);
    RUN(test_a_pass_names_or_counts_each_entry);
    return tap_done();
}
