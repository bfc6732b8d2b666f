/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the anomaly types of transactions. cycle.js draws their cycles. */
#include "config.h"

#include <inttypes.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/page/page.h"
#include "base/json-get.h"

long
page_transaction(const struct page_finding *f, const struct ladder_operation *o)
{
    return (long)json_get_int(page_core_entry(f, o), "transaction");
}

static void
cycle_anomaly(struct page *p, const json_t *anomaly)
{
    CLEANUP_FREE char *edges =
        json_dumps(json_object_get(anomaly, "edges"), JSON_COMPACT);
    const json_t *txn;
    size_t i;

    page_put(p, "<h3>", json_get_text(anomaly, "type"), "");
    page_put(p, "</h3><div class=\"anomaly\" data-edges=\"", edges ?: "[]", "");
    page_put(p, "\"><div><p>", json_get_text(anomaly, "text"), "</p>\n");
    json_array_foreach (json_object_get(anomaly, "transactions"), i, txn) {
        buf_printf(p->out,
                   "<div><strong>T%zu</strong> <span class=\"dim\">client "
                   "%" PRId64 ", event %" PRId64 "</span> <code>",
                   i + 1, json_get_int(txn, "client"),
                   json_get_int(txn, "line"));
        page_put(p, "", json_get_text(txn, "text"), "</code></div>\n");
    }
    buf_puts(p->out, "</div></div>\n");
}

void
page_anomalies(struct page *p)
{
    const json_t *anomaly;
    size_t i;

    json_array_foreach (json_object_get(p->analysis, "anomalies"), i, anomaly) {
        if (i == 0)
            buf_puts(
                p->out,
                "<h2 id=\"anomalies\">Anomaly types</h2>\n<p class=\"dim\">"
                "One example of each. An arrow points to the transaction "
                "that must come later: it read the other's write (wr), "
                "overwrote it (ww), wrote what the other did not see (rw), "
                "or began after the other ended (time).</p>\n");
        cycle_anomaly(p, anomaly);
    }
}
