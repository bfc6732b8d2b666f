/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "artifacts/page/page.h"
#include "artifacts/suspects.h"
#include "base/json-get.h"

#define SUSPECTS_SHOWN_MAX 5
#define SUSPECTS_LISTED_MAX 200

static void
suspects_add(struct doc *parent, const json_t *suspect, unsigned media)
{
    const json_t *quote = json_object_get(suspect, "quote"), *line;
    const char *bundle = json_get_text(suspect, "bundle");
    int64_t count = json_get_int(suspect, "count");
    int64_t runs = json_get_int(suspect, "runs");
    CLEANUP_FREE char *page = xasprintf("%s/" PAGE_FILE, bundle);
    struct doc *item = doc_only(
        doc_item(parent, "suspect", "%s", json_get_text(suspect, "signature")),
        media);
    struct buf *seen = doc_buf(item, DOC_DIM), *lines;
    struct doc *example;
    size_t i;

    if (count == 1)
        buf_puts(seen, "  (once");
    else
        buf_printf(seen, "  (%" PRId64 " times", count);
    if (runs > 0 && count > 1)
        buf_printf(seen, " in %" PRId64 " run%s", runs, runs == 1 ? "" : "s");
    buf_puts(seen, ")");
    doc_link(doc_add(item, DOC_PARAGRAPH, NULL), page, "%s", bundle);
    example = doc_only(doc_add(item, DOC_FOLD, "an example"), DOC_FILES);
    doc_add(example, DOC_PARAGRAPH, "%s", json_get_text(suspect, "text"));
    lines = doc_buf(example, DOC_LINES);
    json_array_foreach (quote, i, line)
        buf_printf(lines, "%s\n", json_string_value(line) ?: "");
}

struct doc *
suspects_report(struct doc *parent, const json_t *list)
{
    struct doc *s = doc_add(parent, DOC_SECTION, "Suspects");
    size_t count = json_array_size(list);

    if (count > 0)
        doc_only(doc_add(s, DOC_PARAGRAPH,
                         "These prove no broken promise. A known finding with "
                         "the signature silences one."),
                 DOC_FILES);
    for (size_t i = 0; i < count && i < SUSPECTS_LISTED_MAX; i++)
        suspects_add(s, json_array_get(list, i),
                     i < SUSPECTS_SHOWN_MAX ? DOC_ALL : DOC_FILES);
    if (count > SUSPECTS_SHOWN_MAX)
        doc_only(doc_item(s, "suspect", "and %zu more in the report",
                          count - SUSPECTS_SHOWN_MAX),
                 DOC_TEXT);
    if (count > SUSPECTS_LISTED_MAX)
        doc_only(doc_add(s, DOC_PARAGRAPH, "The JSON has %zu more.",
                         count - SUSPECTS_LISTED_MAX),
                 DOC_FILES);
    return doc_weigh(doc_mark(s, "suspects", NULL), 1, false);
}

void
suspects_text(struct buf *out, const json_t *list, int indent)
{
    CLEANUP(doc_free_p) struct doc *d = doc_new();

    suspects_report(d, list);
    doc_write_text(out, d, (struct doc_layout){DOC_LOG, 0, (size_t)indent});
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
        {"repeats_after",
         "if that may repeat a job, add it to 'repeats_after' of "
         "'downstream' in system.yaml"},
        {"lease", "if a redelivery or a retry only takes longer, raise 'lease' "
                  "of 'downstream' in system.yaml"},
        {"fail", "if that response does not mean that nothing happened, do not "
                 "declare it as 'fail' or 'refused'"},
        {"ttl_ms", "if grants expire by then, set the workload's "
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
