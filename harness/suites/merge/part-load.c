/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a part's files, in any state in which CI may deliver them. */
#include "config.h"

#include <fcntl.h>
#include <time.h>

#include "artifacts/bundle.h"
#include "artifacts/hunt/report.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/suites/merge/merge-internal.h"

static json_t *
part_load_state(const struct merge_part *p)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/%s", p->dir, p->is_gate ? GATE_FILE : HUNT_FILE);

    return json_load_file(path, 0, NULL);
}

struct digest
merge_part_load_ledger(const struct merge_part *p, struct ledger *l)
{
    CLEANUP_FREE char *path = xasprintf("%s/" LEDGER_FILE, p->dir);
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(path, SIZE_MAX / 2, &len, &(struct error){0});
    struct digest digest = {0};

    if (text != NULL) {
        digest = digest_of(text, len);
        ledger_scan(l, text, len);
    }
    return digest;
}

/* ---- the state ---- */

static bool
part_has_file(const struct merge_part *p, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", p->dir, name);

    return path_exists(path);
}

/* Shrinks and repeats have ledgers too. */
static bool
part_has_lost_its_state(const struct merge_part *p)
{
    CLEANUP(ledger_release) struct ledger l = {0};

    merge_part_load_ledger(p, &l);
    for (size_t i = 0; i < l.count; i++)
        if (l.trials[i]->purpose == PURPOSE_SEARCH ||
            l.trials[i]->purpose == PURPOSE_ROW)
            return true;
    return false;
}

static const char *
part_copy_text(struct merge *m, const json_t *object, const char *key)
{
    const char *text = json_get_string(object, key);

    return text == NULL ? NULL : arena_strdup(&m->arena, text);
}

static const char *
part_why_no_verdict(const struct merge_part *p, const json_t *state)
{
    enum run_status search = p->part.search;

    if (p->gate != NULL && p->gate->stale != NULL)
        return p->gate->stale;
    if (!p->part.judged)
        run_status_parse(
            json_get_text(json_object_get(state, "hunt"), "status"), &search);
    if (search == STATUS_PASSED && !p->is_gate &&
        json_get_bool(state, "no_fault_tested"))
        return "it tested no fault";
    return search == STATUS_PASSED || search == STATUS_VIOLATION
               ? NULL
               : run_status_name(search);
}

enum merge_content
merge_part_load(struct merge *m, struct merge_part *p)
{
    json_auto_t *state = NULL;

    p->is_gate = part_has_file(p, GATE_FILE);
    if (!p->is_gate && !part_has_file(p, HUNT_FILE))
        return part_has_lost_its_state(p) ? HOLDS_PART : HOLDS_NOTHING;
    state = part_load_state(p);
    if (json_object_get(state, "state") == NULL)
        return HOLDS_PART;
    if (json_object_get(state, "part") == NULL)
        return json_object_get(state, "parts") == NULL ? HOLDS_WHOLE_RUN
                                                       : HOLDS_MERGE;
    p->name = part_copy_text(m, state, p->is_gate ? "suite" : "system");
    p->started_at = part_copy_text(m, state, "started_at");
    p->ended_at = part_copy_text(m, state, "ended_at");
    p->spent = json_get_int(state, p->is_gate ? "spent_ns" : "spent_ms");
    p->finished = json_get_is(state, "state", "finished") &&
                  json_object_get(state, "pending") == NULL;
    p->strict = json_get_bool(state, "strict");
    if (p->is_gate)
        p->gate = gate_state_load(p->dir, &(struct error){0});
    if (p->name == NULL || (p->is_gate && p->gate == NULL))
        return HOLDS_PART;
    p->part = part_from_json(json_object_get(state, "part"));
    if (p->part.known != NULL)
        json_array_append(m->known_lists, p->part.known);
    if (p->part.started_ns == 0)
        p->part.started_ns = leftovers_parse_utc(p->started_at);
    p->no_verdict = part_why_no_verdict(p, state);
    return HOLDS_PART;
}

/* ---- the trials ---- */

static bool
part_ledger_shows(const struct ledger *l, const char *signature)
{
    for (size_t i = 0; i < l->count; i++)
        if (ledger_trial_shows(l->trials[i], signature))
            return true;
    return false;
}

/* The state may have findings that a damaged ledger lacks. */
static void
part_recover_findings(const struct merge_part *p, struct ledger *l)
{
    json_auto_t *state = part_load_state(p);
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(state, "findings"), i, item) {
        const json_t *first =
            json_array_get(json_object_get(item, "signatures"), 0);
        struct ledger_finding f = {
            .signature =
                json_get_string_or(item, "signature", json_string_value(first)),
            .checker = json_get_text(item, "checker")};
        const struct ledger_trial t = {.id = f.signature,
                                       .purpose = PURPOSE_SEARCH,
                                       .state = LEDGER_INTERRUPTED,
                                       .status = STATUS_VIOLATION,
                                       .findings = &f,
                                       .finding_count = 1};

        if (f.signature != NULL && json_object_get(item, "known") == NULL &&
            !json_get_is(item, "state", finding_state_names[FINDING_KNOWN]) &&
            !json_get_is(item, "state",
                         finding_state_names[FINDING_NOT_SEEN]) &&
            !part_ledger_shows(l, f.signature))
            ledger_append(l, &t, NULL, &(struct error){0});
    }
}

bool
merge_part_settle(const struct merge_part *p, struct ledger *l,
                  struct digest digest)
{

    bool readable = digest.hex[0] != '\0';
    bool sealed = readable && strcmp(digest.hex, p->part.ledger.hex) == 0;

    leftovers_settle(p->dir, l);
    if (!sealed)
        part_recover_findings(p, l);
    return p->finished ? sealed : readable;
}
