/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <strings.h>

#include "artifacts/page/gate-tables.h"
#include "artifacts/page/html.h"
#include "base/collections.h"
#include "base/json-get.h"
#include "base/text/quote.h"

/* A run that passed is a sample, so pages say "held" where the file says
 * "proven". */
static void
gate_state_cell(struct buf *out, const char *state, const char *why)
{
    const char *word = strcasecmp(state, "proven") == 0 ? "held"
                       : string_is(state, "NOT PROVEN") ? "not shown"
                       : string_is(state, "PARTIAL")    ? "partial"
                       : string_is(state, "BLOCKED")    ? "blocked"
                                                        : state;

    html_put(out, "<td title=\"", why, "\">");
    html_put(out, "<span class=\"tag ", word, "\">");
    html_put(out, "", word, "</span></td>");
}

void
html_gate_claims(struct buf *out, const json_t *gate)
{
    const json_t *claims = json_object_get(gate, "claims"), *claim;
    size_t i;

    if (json_array_size(claims) == 0)
        return;
    buf_puts(out, "<h2>Claims</h2>\n<table class=\"runs\"><thead><tr><th>"
                  "claim</th><th>state</th><th>what is missing</th></tr>"
                  "</thead><tbody>\n");
    json_array_foreach ((json_t *)claims, i, claim) {
        buf_puts(out, "<tr><td>");
        text_xml(out, json_get_string_or(claim, "claim", "?"));
        buf_puts(out, "</td>");
        gate_state_cell(out, json_get_text(claim, "state"), "");
        buf_puts(out, "<td>");
        text_xml(out, json_get_text(claim, "missing"));
        buf_puts(out, "</td></tr>\n");
    }
    buf_puts(out, "</tbody></table>\n");
}

/* A wide table scrolls, so the classes that say most come first. */
static struct strings
gate_order_classes(json_t *promises)
{
    static const char *const states[] = {"violated", "proven", "untested"};
    struct strings classes = {0};
    json_t *promise, *cell;
    const char *class;
    size_t i;

    for (size_t k = 0; k < ARRAY_LEN(states); k++)
        json_array_foreach (promises, i, promise)
            json_object_foreach (json_object_get(promise, "cells"), class, cell)
                if (json_get_is(cell, "state", states[k]))
                    strings_add(&classes, class);
    return classes;
}

void
html_gate_promises(struct buf *out, const json_t *gate)
{
    json_t *promises = json_object_get(gate, "promises"), *promise;
    CLEANUP(strings_release)
    struct strings classes = gate_order_classes(promises);
    size_t i;

    if (json_array_size(promises) == 0)
        return;
    buf_puts(out, "<h2>Promises by fault class</h2>\n<div class=\"scroll\" "
                  "tabindex=\"0\" role=\"region\" "
                  "aria-label=\"promises\"><table><thead><tr><th>"
                  "promise</th><th>canary");
    FOR_EACH (class, classes) {
        buf_puts(out, "</th><th>");
        text_xml(out, class);
    }
    buf_puts(out, "</th></tr></thead><tbody>\n");
    json_array_foreach (promises, i, promise) {
        buf_puts(out, "<tr><td>");
        html_put(out, "", json_get_text(promise, "promise"), "</td>");
        gate_state_cell(out, json_get_text(promise, "canary"), "");
        FOR_EACH (class, classes) {
            const json_t *cell = json_get_path(promise, "cells", class);

            gate_state_cell(out,
                            json_get_bool(cell, "known")
                                ? "known"
                                : json_get_text(cell, "state"),
                            json_get_text(cell, "why"));
        }
        buf_puts(out, "</tr>\n");
    }
    buf_puts(out, "</tbody></table></div>\n");
}
