/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Groups violations into findings, one for each bug as far as trials can tell.
 *
 * Signatures that first appear in the same trial are one finding. Once its
 * shrink has shown which kinds of fault it needs, the same anomaly in a trial
 * without them is another finding. So each different set of signatures and
 * kinds of fault keeps a bundle. Findings become one when the shrunk scenario
 * of one shows the anomaly of the other, with no fault that the other lacks.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "base/text/quote.h"
#include "harness/suites/hunt/hunt-internal.h"

/* Bounds the disk use of a system that fails in ever new ways. */
#define HUNT_FINDINGS_MAX 100
#define HUNT_VARIANTS_MAX 32

/* ---- wording ---- */

/* The title is the same in every trial; a crash's has its masked log line. */
static void
hunt_name_finding(json_t *finding, const json_t *manifest,
                  const struct ledger_finding *f)
{
    const json_t *diagnosis =
        diagnosis_of(json_object_get(manifest, "diagnosis"), f->checker);
    const char *signature = f->signature,
               *text = f->text == NULL ? "" : f->text;
    const json_t *crash = NULL, *checker;
    size_t i;

    json_array_foreach (json_object_get(manifest, "checkers"), i, checker) {
        if (json_get_is(checker, "checker", f->checker))
            crash = json_array_get(json_object_get(checker, "crashes"), 0);
    }
    json_object_set_new(finding, "checker", json_string(f->checker));
    json_object_set_new(finding, "lead", json_string(signature));
    json_object_del(finding, "anomaly");
    json_object_set_new(finding, "anomaly", json_string(f->anomaly));
    json_object_del(finding, "setting");
    json_object_set_new(finding, "setting", json_string(f->setting));
    json_object_set_new(
        finding, "title",
        json_sprintf("%s%s",
                     json_get_string_or(diagnosis, "anomaly", signature),
                     diagnosis == NULL || crash == NULL
                         ? ""
                         : signature + strcspn(signature, ":")));
    /* The diagnosis describes only the first of several crashes. */
    if (diagnosis != NULL &&
        (crash == NULL || json_get_is(crash, "text", text)))
        json_object_set(finding, "text",
                        json_object_get(diagnosis, "headline"));
    else
        json_object_set_new(finding, "text", json_string(text));
}

/* ---- grouping ---- */

/* Returns the first kind of fault that does the same harm as this one. */
static const char *
hunt_harm_of(const struct hunt *h, const char *kind)
{
    json_t *alike;
    size_t i;

    json_array_foreach (json_object_get(h->swarm.table, "alike"), i, alike) {
        if (json_array_has(alike, kind))
            return json_string_value(json_array_get(alike, 0));
    }
    return kind;
}

/* Whether faults of these kinds can do what the finding needs. */
static bool
hunt_suffice(const struct hunt *h, const json_t *kinds, const json_t *finding)
{
    json_t *needed, *kind;
    size_t i, k;

    json_array_foreach (json_object_get(finding, "needs"), i, needed) {
        const char *harm = hunt_harm_of(h, json_string_value(needed));
        bool met = false;

        json_array_foreach ((json_t *)kinds, k, kind)
            met |=
                strcmp(hunt_harm_of(h, json_string_value(kind)), harm) == 0 ||
                json_array_has(json_get_path(h->swarm.table, "includes",
                                             json_string_value(kind)),
                               harm);
        if (!met)
            return false;
    }
    return true;
}

/* The signature of a crash or an assertion has its text, which names the bug.
 */
static bool
hunt_names_its_bug(const char *checker)
{
    return strcmp(checker, "unexpected_exit") == 0 ||
           strcmp(checker, "fatal_log") == 0 ||
           strcmp(checker, "sdk_assertions") == 0;
}

static json_t *
hunt_finding_of(const struct hunt *h, const json_t *kinds,
                const struct ledger_finding *f, const char *key,
                const char *signature)
{
    json_t *finding;
    size_t i;

    json_array_foreach (json_object_get(h->state, "findings"), i, finding) {
        if (json_array_has(json_object_get(finding, key), signature) &&
            (hunt_names_its_bug(f->checker) || hunt_suffice(h, kinds, finding)))
            return finding;
    }
    return NULL;
}

static json_t *
hunt_new_finding(struct hunt *h, const json_t *manifest,
                 const struct ledger_finding *f)
{
    json_t *findings = json_object_get(h->state, "findings");
    json_t *finding =
        json_pack("{s:I, s:[], s:i, s:O, s:I}", "number",
                  (json_int_t)json_array_size(findings) + 1 +
                      json_get_int(h->state, "merged"),
                  "signatures", "trials", 0, "first_trial",
                  json_object_get(h->state, "trial_count"), "found_ms",
                  (json_int_t)(pool_spent_ns(&h->pool) / NS_PER_MS));

    hunt_name_finding(finding, manifest, f);
    json_array_append_new(findings, finding);
    return finding;
}

static void
hunt_keep_evidence(struct hunt *h, json_t *finding, const char *bundle,
                   const json_t *manifest, json_t *draft)
{
    CLEANUP(buf_release) struct buf line = {.max = HUNT_REPORT_BYTES_MAX};
    const char *title = json_get_text(finding, "title");
    const char *place = hunt_place_of(h, bundle);
    int64_t number = json_get_int(finding, "number");

    /* Findings of one trial share its bundle. */
    json_object_set_new(finding, "bundle",
                        place != NULL
                            ? json_string(place)
                            : json_sprintf("finding-%" PRId64 "%s", number,
                                           strrchr(bundle, '/')));
    json_object_set(finding, "draft", draft);
    json_object_del(finding, "crash_point");
    if (json_get_is(finding, "checker", "unexpected_exit") ||
        json_get_is(finding, "checker", "availability"))
        json_object_set(finding, "crash_point",
                        json_object_get(draft, "failed_point"));
    hunt_take_scenario(h, finding, bundle, manifest);
    text_plain(&line, title, strlen(title));
    if (json_object_get(finding, "known") != NULL)
        return;
    buf_printf(&line, h->live.terminal ? "\n    %s/%s/report.html" : " (%s/%s)",
               h->pool.dir, json_get_text(finding, "bundle"));
    gate_live_say(&h->live, xasprintf("finding %" PRId64 ": %s\n", number,
                                      buf_text(&line)));
}

/* What one trial has added to the findings so far. */
struct hunt_intake {
    const struct ledger_trial *trial;
    const json_t *manifest;
    json_t *kinds;   /* of its faults */
    json_t *fresh;   /* the new finding that it has begun, or NULL */
    json_t *counted; /* {NUMBER: the finding} */
    json_t *keeping; /* {NUMBER: the finding, if it gets the trial's bundle} */
    bool new_crash, renamed;
};

static bool
hunt_is_crash(const struct ledger_finding *f)
{
    return strcmp(f->checker, "unexpected_exit") == 0;
}

/* Returns the finding that an unseen signature goes to, or NULL. */
static json_t *
hunt_group(struct hunt *h, struct hunt_intake *in,
           const struct ledger_finding *f, bool known)
{
    const char *leading =
        json_get_text(json_object_get(in->manifest, "diagnosis"), "checker");

    /* An outage after a new crash is its consequence. A known crash excuses
     * only itself. */
    if (in->new_crash && (strcmp(f->checker, "availability") == 0 ||
                          strcmp(f->checker, "progress") == 0))
        return NULL;
    if (hunt_report_new_count(h->state) >= HUNT_FINDINGS_MAX ||
        (known && json_array_size(json_object_get(h->state, "findings")) >=
                      2 * HUNT_FINDINGS_MAX))
        return NULL;
    if (known)
        return hunt_new_finding(h, in->manifest, f);
    if (in->fresh == NULL)
        in->fresh = hunt_new_finding(h, in->manifest, f);
    /* The run's diagnosis names its finding, unless a crash does. */
    if (!in->new_crash && !in->renamed && strcmp(f->checker, leading) == 0) {
        hunt_name_finding(in->fresh, in->manifest, f);
        in->renamed = true;
    }
    return in->fresh;
}

/* A finding is known as long as it is in each trial that has shown it. */
static void
hunt_add_finding(struct hunt *h, struct hunt_intake *in,
                 const struct ledger_finding *f)
{
    struct known_match match = known_find(&h->known, in->trial, f);
    bool known = match.fit == KNOWN_ACCEPTED, was_known;
    json_t *listed =
        hunt_finding_of(h, in->kinds, f, "signatures", f->signature);
    json_t *finding =
        listed != NULL || f->former == NULL
            ? listed
            : hunt_finding_of(h, in->kinds, f, "signatures", f->former);
    char number[24];

    in->new_crash |= hunt_is_crash(f) && !known;
    if (finding == NULL && !known && !hunt_names_its_bug(f->checker))
        finding = hunt_finding_of(h, in->kinds, f, "shows", f->signature);
    if (finding == NULL && (finding = hunt_group(h, in, f, known)) == NULL)
        return;
    if (listed == NULL)
        json_array_append_new(json_object_get(finding, "signatures"),
                              json_string(f->signature));
    was_known = json_object_get(finding, "known") != NULL;
    if (!known)
        json_object_del(finding, "known");
    else if (json_get_int(finding, "trials") == 0)
        json_object_set_new(finding, "known", json_string(match.entry->link));
    if (match.fit == KNOWN_EXPIRED)
        json_object_set_new(finding, "expired",
                            json_string(match.entry->expires));
    else if (json_get_int(finding, "trials") == 0)
        json_object_del(finding, "expired");
    snprintf(number, sizeof(number), "%" PRId64,
             json_get_int(finding, "number"));
    if (json_object_get(in->counted, number) == NULL)
        tally_add(finding, "trials", 1);
    json_object_set(in->counted, number, finding);
    if (json_object_get(finding, "bundle") == NULL || (was_known && !known))
        json_object_set(in->keeping, number, finding);
}

static void
hunt_keep_variant(struct hunt *h, const struct hunt_intake *in)
{
    const struct ledger_trial *t = in->trial;
    json_t *variants = tally_row(h->state, "variants"), *kind;
    json_auto_t *set = json_object();
    CLEANUP_FREE char *key = NULL;
    const char *place = hunt_place_of(h, t->bundle);
    size_t i;

    for (i = 0; i < t->finding_count; i++)
        if (!t->findings[i].excused &&
            known_find(&h->known, t, &t->findings[i]).fit != KNOWN_ACCEPTED)
            json_object_set(set, t->findings[i].signature, json_true());
    if (json_object_size(set) == 0 ||
        json_object_size(variants) >= HUNT_VARIANTS_MAX)
        return;
    json_array_foreach (in->kinds, i, kind)
        json_object_set(set, hunt_harm_of(h, json_string_value(kind)),
                        json_true());
    key = json_dumps(set, JSON_COMPACT | JSON_SORT_KEYS);
    if (json_object_get(variants, key) == NULL)
        json_object_set_new(
            variants, key,
            place != NULL
                ? json_string(place)
                : json_sprintf("variants%s", strrchr(t->bundle, '/')));
}

/* 'bundle' is where the trial's is now. Returns {NUMBER: finding}. */
static json_t *
hunt_take_in(struct hunt *h, const struct ledger_trial *t, const char *bundle,
             const json_t *manifest, json_t *draft)
{
    json_auto_t *kinds = json_array(), *keeping = json_object();
    struct hunt_intake in = {.trial = t,
                             .manifest = manifest,
                             .kinds = kinds,
                             .counted = json_object(),
                             .keeping = keeping};
    const char *number;
    json_t *finding;

    for (size_t i = 0; i < t->fault_count; i++)
        json_array_append_new(kinds, json_string(t->faults[i].kind));
    for (int crashes = 1; crashes >= 0; crashes--)
        for (const struct ledger_finding *f = t->findings;
             f < t->findings + t->finding_count; f++)
            if (!f->excused && hunt_is_crash(f) == crashes)
                hunt_add_finding(h, &in, f);
    if (manifest == NULL)
        return in.counted;
    json_object_foreach (keeping, number, finding)
        hunt_keep_evidence(h, finding, bundle, manifest, draft);
    hunt_keep_variant(h, &in);
    return in.counted;
}

void
hunt_add_findings(struct hunt *h, const struct ledger_trial *t,
                  const json_t *manifest, json_t *draft)
{
    json_auto_t *counted = hunt_take_in(h, t, t->bundle, manifest, draft);
    const char *number;
    json_t *finding;

    json_object_foreach (counted, number, finding)
        hunt_note_precursors(finding, t->bundle, manifest, draft);
}

void
hunt_weigh_findings(struct hunt *h)
{
    json_t *finding;
    size_t i;

    json_array_foreach (json_object_get(h->state, "findings"), i, finding)
        json_object_set_new(finding, "trials", json_integer(0));
    for (i = 0; i < h->pool.ledger.count; i++) {
        const struct ledger_trial *t = h->pool.ledger.trials[i];
        const char *place =
            t->bundle == NULL ? NULL : hunt_place_of(h, t->bundle);
        CLEANUP_FREE char *bundle =
            place == NULL ? NULL : xasprintf("%s/%s", h->pool.dir, place);
        json_auto_t *manifest = bundle_manifest(bundle);

        if (t->finding_count > 0)
            json_decref(hunt_take_in(h, t, bundle, manifest, NULL));
    }
}

/* ---- after a shrink ---- */

const char *
hunt_lead(const json_t *finding)
{
    return json_get_string_or(finding, "lead",
                              json_string_value(json_array_get(
                                  json_object_get(finding, "signatures"), 0)));
}

/* Whether the shrunk scenario of 'a' shows the bug of 'b'. If 'b' is not shrunk
 * yet, its trials without the needed faults become a finding again. */
static bool
hunt_covers(const struct hunt *h, const json_t *a, const json_t *b)
{
    if (a == b || json_object_get(b, "known") != NULL ||
        !json_array_has(json_object_get(a, "shows"), hunt_lead(b)))
        return false;
    return json_object_get(b, "needs") != NULL
               ? hunt_suffice(h, json_object_get(b, "needs"), a)
               : !hunt_names_its_bug(json_get_text(a, "checker")) &&
                     !hunt_names_its_bug(json_get_text(b, "checker"));
}

/* The directory of 'from' stays. */
static void
hunt_merge(struct hunt *h, json_t *into, size_t from)
{
    json_t *findings = json_object_get(h->state, "findings"), *signature;
    json_t *signatures = json_object_get(into, "signatures");
    size_t i;

    json_array_foreach (
        json_object_get(json_array_get(findings, from), "signatures"), i,
        signature) {
        if (!json_array_has(signatures, json_string_value(signature)))
            json_array_append(signatures, signature);
    }
    gate_live_say(
        &h->live,
        xasprintf("finding %" PRId64 " is the same as finding %" PRId64 "\n",
                  json_get_int(json_array_get(findings, from), "number"),
                  json_get_int(into, "number")));
    json_array_remove(findings, from);
    tally_add(h->state, "merged", 1);
}

void
hunt_regroup(struct hunt *h, json_t *finding)
{
    json_t *findings = json_object_get(h->state, "findings");
    json_t *signatures = json_object_get(finding, "signatures");
    size_t own = 0;

    /* What came with a crash, but not in its shrunk scenario, is another bug.
     */
    for (size_t i = json_array_size(signatures); i-- > 0;) {
        const char *signature =
            json_string_value(json_array_get(signatures, i));

        if (hunt_names_its_bug(json_get_text(finding, "checker")) &&
            strcmp(signature, hunt_lead(finding)) != 0 &&
            !json_array_has(json_object_get(finding, "shows"), signature))
            json_array_remove(signatures, i);
    }
    while (json_array_get(findings, own) != finding)
        own++;
    for (size_t i = 0; i < json_array_size(findings); i++) {
        json_t *other = json_array_get(findings, i);

        if (hunt_covers(h, other, finding)) {
            hunt_merge(h, other, own);
            break;
        }
        if (hunt_covers(h, finding, other)) {
            own -= i < own;
            hunt_merge(h, finding, i--);
        }
    }
    hunt_weigh_findings(h);
}
