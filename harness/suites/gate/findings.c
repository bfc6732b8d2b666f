/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/suspects.h"
#include "base/tally.h"
#include "base/text/quote.h"
#include "harness/suites/gate/findings.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/gate/table.h"
#include "harness/suites/ledger/known.h"

static const char *const findings_states[] = {
    [KNOWN_NEW] = "new",
    [KNOWN_OTHER_FAULTS] = "new",
    [KNOWN_EXPIRED] = "expired",
    [KNOWN_ACCEPTED] = "known",
};

static void
findings_set_match(json_t *item, struct known_match m)
{
    static const char *const keys[] = {"link", "expires", "covered_by",
                                       "needs"};
    json_t *needs = m.fit == KNOWN_OTHER_FAULTS ? json_array() : NULL, *kinds;
    const char *name;

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        json_object_del(item, keys[i]);
    json_object_set_new(item, "state", json_string(findings_states[m.fit]));
    if (m.entry == NULL)
        return;
    json_object_foreach (m.entry->faults, name, kinds)
        json_array_append_new(needs, json_string(name));
    json_object_update_new(item,
                           json_pack("{s:s, s:s*, s:s*, s:o*}", "link",
                                     m.entry->link, "expires", m.entry->expires,
                                     "covered_by", m.pattern, "needs", needs));
}

static json_t *
findings_item(json_t *all, const char *signature)
{
    json_t *item = json_array_find(all, "signature", signature);

    if (item != NULL)
        return item;
    item = json_pack("{s:s, s:s, s:i, s:[]}", "signature", signature, "state",
                     "not seen", "runs", 0, "rows");
    json_array_append_new(all, item);
    return item;
}

void
findings_list(json_t *all, const struct ledger_trial *t, json_t *number,
              const struct known *known)
{
    for (size_t i = 0; i < t->finding_count; i++) {
        const struct ledger_finding *f = &t->findings[i];
        json_t *item = f->excused ? NULL : findings_item(all, f->signature);
        json_t *rows = json_object_get(item, "rows");
        struct known_match m = known_find(known, t, f);
        bool listed = false;

        if (item == NULL)
            continue;
        if (json_get_is(item, "state", "not seen") ||
            (m.fit != KNOWN_ACCEPTED && !json_get_is(item, "state", "new")))
            findings_set_match(item, m);
        json_object_set_new(item, "setting", json_string(f->setting));
        tally_add(item, "runs", 1);
        for (size_t k = 0; k < json_array_size(rows); k++)
            listed |= json_equal(json_array_get(rows, k), number);
        if (!listed)
            json_array_append(rows, number);
    }
}

/* Canaries and planted bugs say nothing of the system, so a finding is seen
 * only if it is listed. */
static bool
findings_has_seen(const json_t *listed, const struct ledger *l,
                  const struct known_entry *e)
{
    for (size_t i = 0; i < l->count; i++)
        for (size_t k = 0; k < l->trials[i]->finding_count; k++) {
            const struct ledger_finding *f = &l->trials[i]->findings[k];

            if (json_object_get(listed, f->signature) != NULL &&
                known_names(e, f))
                return true;
        }
    for (size_t i = 0; i < l->count; i++)
        for (size_t k = 0; k < l->trials[i]->suspect_count; k++) {
            const struct ledger_suspect *s = &l->trials[i]->suspects[k];

            if (known_names(e,
                            &(struct ledger_finding){.signature = s->signature,
                                                     .former = s->former}))
                return true;
        }
    return false;
}

void
findings_list_unseen(json_t *all, const struct ledger *l,
                     const struct known *known)
{
    json_auto_t *listed = json_object();
    json_t *item;
    size_t i;

    json_array_foreach (all, i, item)
        json_object_set(listed, json_get_text(item, "signature"), item);
    for (i = 0; i < known->count; i++) {
        const struct known_entry *e = &known->entries[i];

        if (findings_has_seen(listed, l, e))
            continue;
        json_array_append_new(
            all, json_pack("{s:O, s:s, s:i, s:[], s:s, s:s*}", "signature",
                           json_array_get(e->signatures, 0), "state",
                           "not seen", "runs", 0, "rows", "link", e->link,
                           "expires", e->expires));
    }
}

/* ---- for people ---- */

static void
findings_plain(struct buf *out, const char *before, const char *text)
{
    buf_puts(out, before);
    text_plain(out, text, strlen(text));
}

/* A JSON string is a quoted YAML string, once a few characters that YAML
 * forbids or takes for line breaks are escaped. */
static void
findings_put_quoted(struct buf *out, const json_t *text)
{
    static const char *const escapes[][2] = {{"\xef\xbf\xbe", "\\uFFFE"},
                                             {"\xef\xbf\xbf", "\\uFFFF"},
                                             {"\xef\xbb\xbf", "\\uFEFF"},
                                             {"\xe2\x80\xa8", "\\u2028"},
                                             {"\xe2\x80\xa9", "\\u2029"}};
    CLEANUP_FREE char *quoted = json_dumps(text, JSON_ENCODE_ANY);
    CLEANUP(buf_release) struct buf yaml = {.max = 2 * strlen(quoted)};

    for (const char *at = quoted; *at != '\0';) {
        size_t i = 0;

        while (i < ARRAY_LEN(escapes) && strncmp(at, escapes[i][0], 3) != 0)
            i++;
        if (i < ARRAY_LEN(escapes))
            buf_puts(&yaml, escapes[i][1]);
        else
            buf_append(&yaml, at, 1);
        at += i < ARRAY_LEN(escapes) ? 3 : 1;
    }
    findings_plain(out, "", buf_text(&yaml));
}

/* Ready to be pasted. */
static void
findings_hint(struct buf *out, const json_t *state)
{
    const char *file = json_get_string(state, "known_file");
    bool begun = false;
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(state, "findings"), i, item) {
        if (file == NULL || !json_get_is(item, "state", "new"))
            continue;
        if (!begun) {
            findings_plain(out, "To accept a new finding, add it to ", file);
            buf_puts(out, json_object_get(state, "parts") == NULL
                              ? ":\n"
                              : ", and merge with --known and that file:\n");
        }
        begun = true;
        buf_puts(out, "- {signature: ");
        findings_put_quoted(out, json_object_get(item, "signature"));
        if (strchr(json_get_text(item, "signature"), '*') != NULL)
            buf_puts(out, ", exact: true");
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
        size_t count = (size_t)json_get_int(item, "runs");
        const json_t *needs = json_object_get(item, "needs");
        const char *hint =
            suspects_setting_hint(json_get_string(item, "setting"));

        buf_printf(out, "%-8s ", json_get_text(item, "state"));
        findings_plain(out, "", json_get_text(item, "signature"));
        if (count > 0)
            buf_printf(out, "  (%zu %s)", count, count == 1 ? "run" : "runs");
        else
            buf_puts(out, "  (known, but no run showed it)");
        if (json_get_is(item, "state", "expired"))
            findings_plain(out, "  after ", json_get_text(item, "expires"));
        if (json_object_get(item, "covered_by") != NULL)
            findings_plain(out, "  covered by ",
                           json_get_text(item, "covered_by"));
        for (size_t k = 0; k < json_array_size(needs); k++)
            findings_plain(out, k == 0 ? "  known only after " : " and ",
                           json_string_value(json_array_get(needs, k)));
        if (json_object_get(item, "link") != NULL)
            findings_plain(out, "  ", json_get_text(item, "link"));
        buf_puts(out, "\n");
        if (hint != NULL && json_get_is(item, "state", "new") &&
            json_object_get(state, "system") != NULL)
            buf_printf(out, "%9s%s\n", "", hint);
    }
    findings_hint(out, state);
    suspects_text(out, json_object_get(state, "suspects"), 9);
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
