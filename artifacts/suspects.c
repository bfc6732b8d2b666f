/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>

#include "artifacts/suspects.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define SUSPECTS_SHOWN_MAX 5
#define SUSPECTS_LISTED_MAX 200
#define SUSPECTS_SEEN_SIZE 80

/* "3 times in 2 runs" */
static const char *
suspects_seen(const json_t *item, char ret[static SUSPECTS_SEEN_SIZE])
{
    int64_t count = json_get_int(item, "count"),
            runs = json_get_int(item, "runs");
    int len = count == 1 ? snprintf(ret, SUSPECTS_SEEN_SIZE, "once")
                         : snprintf(ret, SUSPECTS_SEEN_SIZE,
                                    "%" PRId64 " times", count);

    if (runs > 0 && count > 1)
        snprintf(ret + len, SUSPECTS_SEEN_SIZE - (size_t)len,
                 " in %" PRId64 " run%s", runs, runs == 1 ? "" : "s");
    return ret;
}

static void
suspects_line(struct buf *out, int indent, const char *label, const char *text)
{
    buf_printf(out, "%-*s", indent, label);
    text_plain(out, text, strlen(text));
}

void
suspects_text(struct buf *out, const json_t *list, int indent)
{
    size_t count = json_array_size(list);
    char seen[SUSPECTS_SEEN_SIZE];

    for (size_t i = 0; i < count && i < SUSPECTS_SHOWN_MAX; i++) {
        const json_t *item = json_array_get(list, i);

        suspects_line(out, indent, "suspect", json_get_text(item, "signature"));
        buf_printf(out, "  (%s)\n", suspects_seen(item, seen));
        if (json_get_string(item, "bundle") == NULL)
            continue;
        suspects_line(out, indent, "", json_get_string(item, "bundle"));
        buf_puts(out, "\n");
    }
    if (count > SUSPECTS_SHOWN_MAX)
        buf_printf(out, "%-*sand %zu more in the report\n", indent, "suspect",
                   count - SUSPECTS_SHOWN_MAX);
}

void
suspects_markdown(struct buf *out, const json_t *list)
{
    size_t count = json_array_size(list);
    char seen[SUSPECTS_SEEN_SIZE];

    if (count > 0)
        buf_puts(out, "\n## Suspects\n\nThese prove no broken promise. A known "
                      "finding with the signature silences one.\n\n"
                      "| signature | seen | example |\n|---|---|---|\n");
    for (size_t i = 0; i < count && i < SUSPECTS_LISTED_MAX; i++) {
        const json_t *item = json_array_get(list, i);

        buf_puts(out, "| ");
        text_markdown(out, json_get_text(item, "signature"));
        buf_printf(out, " | %s | ", suspects_seen(item, seen));
        text_markdown(out, json_get_text(item, "text"));
        buf_puts(out, json_get_string(item, "bundle") == NULL ? "" : " in ");
        text_markdown(out, json_get_text(item, "bundle"));
        buf_puts(out, " |\n");
    }
    if (count > SUSPECTS_LISTED_MAX)
        buf_printf(out, "\nThe JSON has %zu more.\n",
                   count - SUSPECTS_LISTED_MAX);
}

static void
suspects_html_quote(struct buf *out, const json_t *quote)
{
    for (size_t i = 0; i < json_array_size(quote); i++) {
        const char *line = json_string_value(json_array_get(quote, i));

        buf_puts(out, i == 0 ? "<pre tabindex=\"0\">" : "\n");
        text_xml(out, line == NULL ? "" : line);
    }
    if (json_array_size(quote) > 0)
        buf_puts(out, "</pre>");
}

void
suspects_html(struct buf *out, const json_t *list)
{
    size_t count = json_array_size(list);
    char seen[SUSPECTS_SEEN_SIZE];

    if (count > 0)
        buf_puts(out,
                 "<h2>Suspects</h2>\n<p class=\"dim\">These prove no broken "
                 "promise. A known finding with the signature silences "
                 "one.</p>\n");
    for (size_t i = 0; i < count && i < SUSPECTS_LISTED_MAX; i++) {
        const json_t *item = json_array_get(list, i);

        buf_puts(out, "<details><summary>");
        text_xml(out, json_get_text(item, "signature"));
        buf_printf(out, " <span class=\"dim\">(%s)</span></summary><p>",
                   suspects_seen(item, seen));
        text_xml(out, json_get_text(item, "text"));
        buf_puts(out, json_get_string(item, "bundle") == NULL ? "" : "<br>");
        text_xml(out, json_get_text(item, "bundle"));
        buf_puts(out, "</p>");
        suspects_html_quote(out, json_object_get(item, "quote"));
        buf_puts(out, "</details>\n");
    }
    if (count > SUSPECTS_LISTED_MAX)
        buf_printf(out, "<p>The JSON has %zu more.</p>\n",
                   count - SUSPECTS_LISTED_MAX);
}

size_t
suspects_count_strict(const json_t *list)
{
    size_t count = 0;

    for (size_t i = 0; i < json_array_size(list); i++)
        count +=
            !json_get_is(json_array_get(list, i), "kind", SUSPECT_OPTIONAL);
    return count;
}

void
suspects_put_count(struct buf *out, const json_t *state)
{
    const json_t *list = json_object_get(state, "suspects");
    size_t strict =
        json_get_bool(state, "strict") ? suspects_count_strict(list) : 0;
    size_t count = strict ?: json_array_size(list);

    if (count > 0)
        buf_printf(out, "; %zu suspect%s%s", count, count == 1 ? "" : "s",
                   strict > 0 ? ", which --strict counts" : "");
}

const char *
suspects_setting_hint(const char *setting)
{
    static const char *const hints[][2] = {
        {"ignore", "if this report is harmless, add a pattern of it to "
                   "'ignore' in system.yaml"},
        {"exits", "if this exit is by design, add its status or signal to "
                  "'exits' in system.yaml"},
        {"recovery_s", "if the system only needs more time, raise 'recovery_s' "
                       "in system.yaml"},
        {"max_outage", "if so long a failover is acceptable, raise "
                       "'max_outage' in system.yaml"},
        {"promises", "if it may deliver a message twice, add at_least_once to "
                     "'promises' in system.yaml"},
        {"promise", "if a redelivery may repeat an effect, set 'promise' of "
                    "'downstream' to at_least_once in system.yaml"},
        {"lease", "if a redelivery or a retry only takes longer, raise 'lease' "
                  "of 'downstream' in system.yaml"},
        {"fail", "if that response does not mean that nothing happened, do not "
                 "declare it as 'fail' or 'refused'"},
        {"ttl_ms", "if reservations expire by then, set the workload's "
                   "parameter 'ttl_ms' to their TTL"},
        {"value", "no read ever showed a grant; check where 'read' takes its "
                  "'value' from"},
        {"isolation",
         "if it promises a weaker level, set 'isolation' in system.yaml"},
    };

    for (size_t i = 0; setting != NULL && i < ARRAY_LEN(hints); i++)
        if (strcmp(setting, hints[i][0]) == 0)
            return hints[i][1];
    return NULL;
}
