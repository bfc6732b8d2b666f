/* SPDX-License-Identifier: Apache-2.0 */
/* The list of findings. Signatures are stored in users' files. */
#include "config.h"

#include "analyzer/analyzer.h"
#include "analyzer/checkers/report.h"
#include "analyzer/formats/names.h"
#include "base/json-get.h"

#define SIGNATURE_MAX 512

/* Words of a witness, and the anomaly that they mean. The first match wins. */
static const struct {
    const char *checker, *words, *anomaly;
} signature_anomalies[] = {
    {"linearizable", "nothing ever wrote", "value never written"},
    {"linearizable", "was never written", "value never written"},
    {"linearizable", "had failed", "failed write visible"},
    {"set-full", "lost: ", "lost"},
    {"set-full", "stale", "stale"},
    {"set-full", "never added", "unexpected"},
    {"set-full", "had failed", "failed write visible"},
    {"set-full", " twice", "duplicated"},
    {"total-queue", "lost: ", "lost"},
    {"total-queue", "duplicated: ", "duplicated"},
    {"total-queue", "unexpected: ", "unexpected"},
    {"bank", "overdrawn", "negative balance"},
    {"bank", "total", "wrong total"},
};

static const char *
signature_anomaly(const char *checker, const char *text)
{
    for (size_t i = 0; i < ARRAY_LEN(signature_anomalies); i++)
        if (strncmp(checker, signature_anomalies[i].checker,
                    strlen(signature_anomalies[i].checker)) == 0 &&
            strstr(text, signature_anomalies[i].words) != NULL)
            return signature_anomalies[i].anomaly;
    return NULL;
}

static void
signature_put(struct buf *out, const char *workload, const json_t *checker)
{
    const char *name = json_get_text(checker, "checker");
    const char *text =
        json_get_text(json_object_get(checker, "witness"), "text");
    const char *anomaly = signature_anomaly(name, text);
    const char *own = json_get_string_or(checker, "anomaly", name);
    const char *level = strstr(text, ", so not ");

    /* Whether the name has the anomaly depends on the order of witnesses. */
    if (strncmp(name, "own_checker", strlen("own_checker")) == 0) {
        buf_printf(out, "own_checker: %s, %s", workload, own);
        return;
    }
    buf_puts(out, name);
    if (strcmp(name, "linearizable") == 0)
        buf_printf(out, ": %s%s%s", workload, anomaly == NULL ? "" : ", ",
                   anomaly == NULL ? "" : anomaly);
    else if (anomaly != NULL)
        buf_printf(out, ": %s", anomaly);
    else if (level != NULL && strncmp(text, "no order", 8) != 0)
        buf_printf(out, ": %.*s", (int)strcspn(text, ",("), text); /* Adya's */
    else if (!names_alike(name, own))
        buf_printf(out, ": %s", own);
}

static void
signature_add(json_t *findings, const char *signature, const json_t *checker,
              const char *text)
{
    json_t *finding;
    size_t i;

    json_array_foreach (findings, i, finding) {
        if (json_get_is(finding, "signature", signature))
            return;
    }
    json_array_append_new(
        findings,
        json_pack(
            "{s:s, s:s, s:s, s:[], s:o, s:s}", "signature", signature,
            "checker", json_get_text(checker, "checker"), "anomaly",
            json_get_string_or(checker, "anomaly",
                               json_get_text(checker, "checker")),
            "nodes", "events",
            json_is_array(json_get_path(checker, "witness", "events"))
                ? json_deep_copy(json_get_path(checker, "witness", "events"))
                : json_array(),
            "text", text));
}

/* Each crash is a finding, so that a known one does not hide a new one. */
static void
signature_add_crashes(json_t *findings, const json_t *checker)
{
    static const char *const parts[][2] = {
        {"exit", ": "}, {"line", ": "}, {"frame", " at "}};
    json_t *crash;
    size_t i;

    json_array_foreach (json_object_get(checker, "crashes"), i, crash) {
        CLEANUP(buf_release) struct buf out = {.max = 2 * SIGNATURE_MAX};

        buf_puts(&out, json_get_text(checker, "checker"));
        for (size_t k = 0; k < ARRAY_LEN(parts); k++)
            if (json_get_text(crash, parts[k][0])[0] != '\0')
                buf_printf(&out, "%s%s", parts[k][1],
                           json_get_text(crash, parts[k][0]));
        signature_add(findings, buf_text(&out), checker,
                      json_get_text(crash, "text"));
    }
}

json_t *
findings_new(const json_t *checkers, const char *workload)
{
    json_t *findings = json_array(), *checker;
    size_t i;

    json_array_foreach ((json_t *)checkers, i, checker) {
        CLEANUP(buf_release) struct buf signature = {.max = SIGNATURE_MAX};

        if (!json_get_is(checker, "verdict", "invalid"))
            continue;
        signature_add_crashes(findings, checker);
        if (json_array_size(json_object_get(checker, "crashes")) > 0)
            continue;
        signature_put(&signature, workload, checker);
        signature_add(
            findings, buf_text(&signature), checker,
            json_get_text(json_object_get(checker, "witness"), "text"));
    }
    return findings;
}

json_t *
analyzer_bundle_findings(const char *bundle, const json_t *manifest)
{
    json_t *stored = json_object_get(manifest, "findings");

    (void)bundle;
    if (json_is_array(stored))
        return json_deep_copy(stored);
    return findings_new(json_object_get(manifest, "checkers"),
                        json_get_text(manifest, "workload"));
}
