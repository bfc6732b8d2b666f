/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/gate/findings.h"
#include "harness/gate/state.h"
#include "harness/gate/table.h"
#include "harness/ledger/known.h"

static json_t *
findings_new(const char *signature, const char *state, const json_t *entry)
{
    return json_pack("{s:s, s:s, s:[], s:s*, s:s*}", "signature", signature,
                     "state", state, "rows", "link",
                     json_get_string(entry, "link"), "expires",
                     json_get_string(entry, "expires"));
}

/* Returns the item of 'all' for the signature, which is added if need be. */
static json_t *
findings_item(json_t *all, const json_t *known, const char *signature,
              int64_t wall_ns)
{
    json_t *valid = known_find(known, signature, wall_ns), *item;
    json_t *ever = known_find(known, signature, 0);
    size_t i;

    json_array_foreach (all, i, item) {
        if (json_get_is(item, "signature", signature))
            return item;
    }
    item = valid != NULL ? findings_new(signature, "known", valid)
                         : findings_new(signature,
                                        ever == NULL ? "new" : "expired", ever);
    json_array_append_new(all, item);
    return item;
}

/* Missing evidence is a usual consequence of a violation; a failure of the host
 * or of Ordeal is not. */
static enum run_status
findings_status_without(const json_t *attempt)
{
    enum run_status worst = STATUS_PASSED, status;
    json_t *reason;
    size_t i;

    json_array_foreach (json_object_get(attempt, "reasons"), i, reason) {
        if (run_status_parse(json_get_text(reason, "status"), &status) &&
            status >= STATUS_INFRA && status != STATUS_VIOLATION)
            worst = run_status_worst(worst, status);
    }
    return worst;
}

static void
findings_weigh_row(json_t *row, json_t *all, const json_t *known,
                   int64_t wall_ns)
{
    const json_t *attempt = gate_row_attempt(row);
    json_t *findings = json_object_get(attempt, "findings"), *finding;
    bool all_known = true;
    size_t i;

    if (!gate_row_is(row, "done") || json_array_size(findings) == 0 ||
        !json_get_is(attempt, "status", run_status_name(STATUS_VIOLATION)))
        return;
    json_array_foreach (findings, i, finding) {
        json_t *item = findings_item(
            all, known, json_get_text(finding, "signature"), wall_ns);

        json_array_append(json_object_get(item, "rows"),
                          json_object_get(row, "number"));
        all_known &= json_get_is(item, "state", "known");
    }
    json_object_set_new(row, "known", json_boolean(all_known));
    json_object_set_new(
        row, "status",
        json_string(run_status_name(all_known ? findings_status_without(attempt)
                                              : STATUS_VIOLATION)));
}

void
findings_weigh(json_t *state, const json_t *known, int64_t wall_ns)
{
    json_t *all = json_array(), *item, *entry;
    json_auto_t *unseen = json_array();
    size_t i, k;

    json_array_foreach (gate_state_rows(state), i, item)
        findings_weigh_row(item, all, known, wall_ns);
    json_array_foreach ((json_t *)known, i, entry) {
        bool seen = false;

        json_array_foreach (all, k, item)
            seen |= known_matches(entry, json_get_text(item, "signature"));
        if (!seen)
            json_array_append_new(
                unseen, findings_new(json_get_text(entry, "signature"),
                                     "not seen", entry));
    }
    json_array_extend(all, unseen);
    json_object_set_new(state, "findings", all);
}

/* ---- for people ---- */

static void
findings_plain(struct buf *out, const char *before, const char *text)
{
    buf_puts(out, before);
    text_plain(out, text, strlen(text));
}

/* Ready to be pasted: a JSON string is a quoted YAML string. */
static void
findings_hint(struct buf *out, const json_t *state)
{
    const char *file = json_get_string(state, "known_file");
    bool begun = false;
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(state, "findings"), i, item) {
        CLEANUP_FREE char *quoted =
            json_dumps(json_object_get(item, "signature"), JSON_ENCODE_ANY);

        if (file == NULL || !json_get_is(item, "state", "new"))
            continue;
        if (!begun) {
            findings_plain(out, "To accept a new finding, add it to ", file);
            buf_puts(out, ":\n");
        }
        begun = true;
        findings_plain(out, "- {signature: ", quoted);
        buf_puts(out, ", link: \"URL of its issue\"}\n");
    }
}

json_t *
findings_unmet(const json_t *rows)
{
    json_auto_t *all = json_object();
    json_t *unmet = json_array(), *row, *attempt, *met;
    const char *message;
    size_t i, k;

    json_array_foreach ((json_t *)rows, i, row) {
        json_array_foreach (json_object_get(row, "attempts"), k, attempt) {
            json_object_foreach (json_object_get(attempt, "sometimes"), message,
                                 met) {
                if (!json_get_bool(all, message))
                    json_object_set(all, message, met);
            }
        }
    }
    json_object_foreach (all, message, met) {
        if (!json_is_true(met))
            json_array_append_new(unmet, json_string(message));
    }
    return unmet;
}

void
findings_text(struct buf *out, const json_t *state)
{
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(state, "findings"), i, item) {
        size_t count = json_array_size(json_object_get(item, "rows"));

        buf_printf(out, "%-8s ", json_get_text(item, "state"));
        findings_plain(out, "", json_get_text(item, "signature"));
        if (count > 0)
            buf_printf(out, "  (%zu %s)", count, count == 1 ? "run" : "runs");
        else
            buf_puts(out, "  (known, but no run showed it: is it fixed?)");
        if (json_get_is(item, "state", "expired"))
            findings_plain(out, "  after ", json_get_text(item, "expires"));
        if (json_object_get(item, "link") != NULL)
            findings_plain(out, "  ", json_get_text(item, "link"));
        buf_puts(out, "\n");
    }
    findings_hint(out, state);
}

void
findings_markdown(struct buf *out, const json_t *state)
{
    json_t *all = json_object_get(state, "findings"), *item;
    size_t i;

    if (json_array_size(all) > 0)
        buf_puts(out, "\n## Findings\n\n| state | signature | link | expires | "
                      "rows |\n|---|---|---|---|---|\n");
    json_array_foreach (all, i, item) {
        buf_puts(out, "|");
        table_cell(out, json_get_text(item, "state"));
        table_cell(out, json_get_text(item, "signature"));
        table_cell(out, json_get_text(item, "link"));
        table_cell(out, json_get_text(item, "expires"));
        table_numbers(out, json_object_get(item, "rows"));
        buf_puts(out, " |\n");
    }
}
