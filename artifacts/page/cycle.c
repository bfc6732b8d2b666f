/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the anomaly types of transactions. cycle.js draws their cycles. */
#include "config.h"

#include <inttypes.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/page/html.h"
#include "artifacts/page/page.h"
#include "base/json-get.h"

long
page_transaction(const struct page_finding *f, const struct ladder_operation *o)
{
    return (long)json_get_int(page_core_entry(f, o), "transaction");
}

static void
cycle_add_anomaly(struct doc *d, const json_t *anomaly)
{
    CLEANUP_FREE char *edges =
        json_dumps(json_object_get(anomaly, "edges"), JSON_COMPACT);
    struct doc *s =
        doc_add(d, DOC_SECTION, "%s", json_get_text(anomaly, "type"));
    struct doc *box = doc_mark(doc_add(s, DOC_SECTION, NULL), NULL, "anomaly");
    struct doc *words =
        doc_mark(doc_add(box, DOC_SECTION, NULL), NULL, "words");
    const json_t *txn;
    size_t i;

    doc_add(words, DOC_PARAGRAPH, "%s", json_get_text(anomaly, "text"));
    json_array_foreach (json_object_get(anomaly, "transactions"), i, txn) {
        struct doc *line = doc_item(words, NULL, NULL);

        doc_add(line, DOC_STRONG, "T%zu", i + 1);
        doc_add(line, DOC_DIM, " client %" PRId64 ", event %" PRId64 " ",
                json_get_int(txn, "client"), json_get_int(txn, "line"));
        doc_add(line, DOC_CODE, "%s", json_get_text(txn, "text"));
    }
    html_put(doc_buf(box, DOC_FIGURE), "<span data-edges=\"", edges ?: "[]",
             "\"></span>");
}

void
page_anomalies(struct doc *d, const struct page *p)
{
    const json_t *all = json_object_get(p->analysis, "anomalies"), *anomaly;
    struct doc *s = doc_add(d, DOC_SECTION, "Anomaly types");
    size_t i;

    if (json_array_size(all) == 0)
        return;
    doc_only(doc_mark(doc_add(doc_mark(s, "anomalies", NULL), DOC_PARAGRAPH,
                              "One example of each. An arrow points to the "
                              "transaction that must come later: it read the "
                              "other's write (wr), overwrote it (ww), wrote "
                              "what the other did not see (rw), or began after "
                              "the other ended (time)."),
                      NULL, "dim"),
             DOC_PAGE);
    json_array_foreach (all, i, anomaly)
        cycle_add_anomaly(s, anomaly);
}
