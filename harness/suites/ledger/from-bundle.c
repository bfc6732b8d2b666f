/* SPDX-License-Identifier: Apache-2.0 */
/* Makes a trial's record from its bundle. */
#include "config.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "analyzer/analyzer.h"
#include "analyzer/anomaly.h"
#include "artifacts/bundle.h"
#include "artifacts/issue/issue.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/deployment/inventory.h"
#include "harness/suites/ledger/builds.h"
#include "systems/knobs.h"

/* Of one trial, and as many routine errors. */
#define BUNDLE_SUSPECTS_MAX 64

static const char *
bundle_copy_text(struct arena *a, const json_t *object, const char *key)
{
    const char *text = json_get_string(object, key);

    return text == NULL ? NULL : arena_strdup(a, text);
}

/* ---- the build ---- */

/* Drops what differs between trials of one build, or between checkouts. */
static void
build_strip(json_t *value)
{
    const char *key;
    json_t *inner;

    json_object_del(value, KNOBS_KEY);
    json_object_del(value, "directory");
    json_object_foreach (value, key, inner)
        build_strip(inner);
}

/* Takes the value. Returns NULL without one. */
static const char *
build_digest(struct arena *a, json_t *value)
{
    json_auto_t *taken = value, *digest = NULL;
    CLEANUP_FREE char *text = NULL;

    if (taken == NULL)
        return NULL;
    build_strip(taken);
    text = json_dumps(taken, JSON_SORT_KEYS | JSON_ENCODE_ANY);
    digest = builds_digest(text, strlen(text));
    return arena_strdup(a, json_string_value(digest));
}

static const char *
build_subject(const char *bundle, const json_t *manifest, struct arena *a)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", bundle);
    struct error ignored = {0}; /* such trials share the default's subject */
    json_auto_t *scenario = NULL;
    json_t *word;

    if (bundle_option(manifest, "system") != NULL)
        return LEDGER_GIVEN_SYSTEM;
    scenario = yaml_load_file(path, &ignored);
    word = json_object_get(scenario, "system");
    return build_digest(a, json_is_object(word)
                               ? json_incref(word)
                               : json_pack("{s:O?}", "name", word));
}

/* The nodes are asked for images and versions at the end. Then some may be
 * down, or run the other program of an upgrade. */
static bool
build_was_seen_whole(const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->fault_count; i++)
        if (strcmp(t->faults[i].kind, "upgrade") == 0)
            return false;
    for (size_t i = 0; i < t->reason_count; i++)
        if (t->reasons[i].status >= STATUS_INFRA ||
            t->reasons[i].cause == CAUSE_INTERRUPTED)
            return false;
    for (size_t i = 0; i < t->finding_count; i++)
        if (strcmp(t->findings[i].checker, "availability") == 0)
            return false;
    return true;
}

/* A program may log while it prints its version, so times of day are masked. */
static const char *
build_version(struct arena *a, const char *text)
{
    char *masked = text == NULL ? NULL : arena_strdup(a, text), *to = masked;

    while (text != NULL && *text != '\0') {
        int len = 0;

        if (isdigit((unsigned char)*text))
            sscanf(text, "%*2[0-9]:%*2[0-9]:%*[0-9.,]%n", &len);
        *to++ = len > 0 ? '#' : *text;
        text += len > 0 ? len : 1;
    }
    if (to != NULL)
        *to = '\0';
    return masked;
}

/* A word of a command counts as one of its files. But "--junitxml out.xml" and
 * "> test.log" name reports, which each trial writes anew. */
static bool
build_is_report(const char *hash_line, const char *definition)
{
    static const char *const endings[] = {".xml", ".json", ".html", ".log",
                                          ".txt", ".out",  ".tap"};
    const char *path = strstr(hash_line, "  ./"),
               *ending = strrchr(hash_line, '.');
    CLEANUP_FREE char *word = path == NULL ? NULL : xasprintf(" %s", path + 4);

    for (size_t i = 0; word != NULL && i < ARRAY_LEN(endings); i++)
        if (strcmp(ending, endings[i]) == 0)
            return strstr(definition, word) != NULL ||
                   strstr(definition, path + 1) != NULL;
    return false;
}

void
ledger_build_read_inputs(struct ledger_build *b, const char *bundle,
                         struct arena *a)
{
    CLEANUP_FREE char *definition = issue_read(bundle, "system.json");
    CLEANUP_FREE char *hashes = issue_read(bundle, ISSUE_HASHES);
    json_t *files = hashes[0] == '\0' ? NULL : json_array();
    char *save = NULL;

    for (char *line = strtok_r(hashes, "\n", &save); line != NULL;
         line = strtok_r(NULL, "\n", &save))
        if (!build_is_report(line, definition))
            json_array_append_new(files,
                                  json_stringn(line, strcspn(line, " ")));
    if (json_array_size(files) == 0)
        json_decref(TAKE(files));
    b->parts[BUILD_DEFINITION] =
        build_digest(a, json_loads(definition, 0, NULL));
    b->parts[BUILD_FILES] = build_digest(a, files);
}

static void
bundle_read_build(struct ledger_trial *t, const json_t *manifest,
                  struct arena *a)
{
    json_auto_t *facts = json_object();
    const char **parts = t->build.parts;

    inventory_facts(t->bundle, facts);
    t->build.subject = build_subject(t->bundle, manifest, a);
    ledger_build_read_inputs(&t->build, t->bundle, a);
    if (!build_was_seen_whole(t))
        return;
    parts[BUILD_IMAGES] = bundle_copy_text(a, facts, "system_images");
    parts[BUILD_VERSION] =
        build_version(a, json_get_string(facts, "system_version"));
}

/* ---- what the trial showed ---- */

static void
bundle_read_findings(struct ledger_trial *t, const json_t *manifest,
                     struct arena *a)
{
    json_auto_t *findings = analyzer_bundle_findings(t->bundle, manifest);
    json_t *checkers = json_object_get(manifest, "checkers"), *item;
    size_t i, most = json_array_size(findings) + json_array_size(checkers) + 1;

    t->findings = arena_alloc(a, most * sizeof(*t->findings));
    json_array_foreach (findings, i, item)
        t->findings[t->finding_count++] = (struct ledger_finding){
            .signature = arena_strdup(a, json_get_text(item, "signature")),
            .former = bundle_copy_text(a, item, "former"),
            .checker = arena_strdup(a, json_get_text(item, "checker")),
            .setting = bundle_copy_text(a, item, "setting"),
            .anomaly = bundle_copy_text(a, item, "anomaly"),
            .text = bundle_copy_text(a, item, "text"),
            .time_ns = MAX(json_get_int(item, "time_ns"), 0)};
    /* A verdict goes by the findings, so a violation must have one. */
    if (t->status == STATUS_VIOLATION && t->finding_count == 0)
        t->findings[t->finding_count++] =
            (struct ledger_finding){.signature = "violation", .checker = ""};
    json_array_foreach (checkers, i, item) {
        if (json_get_bool(item, "infra"))
            t->findings[t->finding_count++] = (struct ledger_finding){
                .signature = json_get_text(item, "checker"),
                .checker = json_get_text(item, "checker"),
                .text = json_get_string(item, "reason"),
                .excused = true};
    }
}

static void
bundle_read_suspects(struct ledger_trial *t, const json_t *manifest,
                     struct arena *a)
{
    json_t *suspects = json_object_get(manifest, "suspects");
    json_t *routine = json_object_get(manifest, "routine"), *item;
    size_t i;

    t->suspects =
        arena_alloc(a, (2 * BUNDLE_SUSPECTS_MAX + 1) * sizeof(*t->suspects));
    json_array_foreach (suspects, i, item) {
        if (i < BUNDLE_SUSPECTS_MAX)
            t->suspects[t->suspect_count++] = (struct ledger_suspect){
                .signature = json_get_text(item, "signature"),
                .former = json_get_string(item, "former"),
                .kind = json_get_text(item, "kind"),
                .text = json_get_text(item, "text"),
                .count = MIN(MAX(json_get_int(item, "count"), 1), INT32_MAX),
                .serious = json_get_bool(item, "serious")};
        else if (i == BUNDLE_SUSPECTS_MAX)
            t->suspects[t->suspect_count++] = (struct ledger_suspect){
                .signature = "suspects: " FINDINGS_OVERFLOW,
                .kind = "error",
                .text = "the manifest has the rest",
                .count = 1};
    }
    json_array_foreach (routine, i, item) {
        if (i < BUNDLE_SUSPECTS_MAX && json_is_string(item))
            t->suspects[t->suspect_count++] = (struct ledger_suspect){
                .signature = json_string_value(item), .routine = true};
    }
}

/* Older manifests name no causes. Their last reasons are those of the evidence
 * that is not ok, in its order. */
static void
bundle_guess_causes(struct ledger_trial *t, const json_t *evidence)
{
    size_t left = t->reason_count;

    for (size_t i = json_array_size(evidence); i-- > 0 && left > 0;) {
        const json_t *item = json_array_get(evidence, i);

        if (json_get_bool(item, "ok") ||
            t->reasons[--left].status != STATUS_INSUFFICIENT)
            continue;
        t->reasons[left].cause = CAUSE_EVIDENCE;
        t->reasons[left].name = json_get_text(item, "name");
    }
}

static void
bundle_read_reasons(struct ledger_trial *t, const json_t *manifest,
                    struct arena *a)
{
    json_t *reasons = json_object_get(manifest, "reasons"), *item;
    size_t i;

    t->reasons =
        arena_alloc(a, (json_array_size(reasons) + 1) * sizeof(*t->reasons));
    json_array_foreach (reasons, i, item) {
        struct report_reason r = {.status = STATUS_INTERNAL,
                                  .text = json_get_text(item, "text"),
                                  .name = json_get_string(item, "name")};

        run_status_parse(json_get_text(item, "status"), &r.status);
        for (unsigned k = 0; report_causes[k] != NULL; k++)
            if (json_get_is(item, "cause", report_causes[k]))
                r.cause = k;
        if (r.status != STATUS_VIOLATION)
            t->reasons[t->reason_count++] = r;
    }
    if (json_object_get(json_array_get(reasons, 0), "cause") == NULL)
        bundle_guess_causes(t, json_object_get(manifest, "evidence"));
    /* Likewise, any other status must have a reason. */
    if (t->reason_count == 0 && t->status != STATUS_PASSED &&
        t->status != STATUS_VIOLATION)
        t->reasons[t->reason_count++] = (struct report_reason){
            .status = t->status, .text = "the manifest gives no reason"};
}

static bool
bundle_same_fault(const struct ledger_fault *a, const struct ledger_fault *b)
{
    return strcmp(a->kind, b->kind) == 0 && a->primary == b->primary &&
           a->first_start == b->first_start &&
           strcmp(a->role == NULL ? "" : a->role,
                  b->role == NULL ? "" : b->role) == 0;
}

static void
bundle_read_faults(struct ledger_trial *t, const json_t *manifest,
                   struct arena *a)
{
    json_t *faults = json_object_get(manifest, "faults"), *item;
    int64_t deployed_ns = 0;
    size_t i;

    json_array_foreach (json_object_get(manifest, "phases"), i, item) {
        if (json_get_is(item, "phase", "deploy"))
            deployed_ns = json_get_int(item, "start_ns") +
                          json_get_int(item, "duration_ns");
    }
    t->faults =
        arena_alloc(a, (json_array_size(faults) + 1) * sizeof(*t->faults));
    json_array_foreach (faults, i, item) {
        int64_t begun_ns = MAX(json_get_int(item, "begun_ns"), 0);
        struct ledger_fault *f = t->faults;

        if (json_object_get(item, "injected_ns") == NULL)
            continue;
        t->faults[t->fault_count] = (struct ledger_fault){
            .kind = json_get_text(item, "fault"),
            .role = json_get_string(item, "role"),
            .primary = json_get_bool(item, "primary"),
            .begun_ns = begun_ns,
            .first_start = json_get_int(item, "injected_ns") < deployed_ns};
        while (!bundle_same_fault(f, &t->faults[t->fault_count]))
            f++;
        t->fault_count += f == &t->faults[t->fault_count];
        f->begun_ns = MIN(f->begun_ns, begun_ns);
        f->injected++;
        f->confirmed += json_get_is(item, "effect", "confirmed");
    }
}

void
ledger_trial_read(struct ledger_trial *t, const json_t *manifest,
                  struct arena *a)
{
    json_t *item;
    size_t i;

    t->status = STATUS_INTERNAL;
    run_status_parse(json_get_text(manifest, "status"), &t->status);
    t->scenario = json_get_string_or(manifest, "scenario", t->scenario);
    t->workload = json_get_string_or(manifest, "workload", t->workload);
    t->seed = json_get_string_or(manifest, "seed", t->seed);
    json_array_foreach (json_object_get(manifest, "evidence"), i, item) {
        if (json_get_is(item, "name", "operations"))
            t->operations = json_get_int(item, "value");
    }
    bundle_read_findings(t, manifest, a);
    bundle_read_suspects(t, manifest, a);
    bundle_read_reasons(t, manifest, a);
    bundle_read_faults(t, manifest, a);
    if (t->bundle != NULL)
        bundle_read_build(t, manifest, a);
}

void
ledger_trial_fail(struct ledger_trial *t, enum run_status status,
                  const char *text, struct arena *a)
{
    t->status = status;
    t->reasons = arena_alloc(a, sizeof(*t->reasons));
    t->reasons[0] = (struct report_reason){.status = status, .text = text};
    t->reason_count = 1;
}
