/* SPDX-License-Identifier: Apache-2.0 */
/* The text of a bug report. A section without data in the bundle is omitted. */
#include "config.h"

#include <dirent.h>
#include <inttypes.h>
#include <string.h>

#include "analyzer/checkers.h"
#include "analyzer/table/outline.h"
#include "artifacts/bundle.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "artifacts/issue/issue.h"
#include "artifacts/page/page.h"
#include "artifacts/state-record.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/program/exchange.h"
#include "base/text/redact.h"

/* Trackers limit the size of an issue; the archive has the rest. */
#define MARKDOWN_ROWS_MAX 20
#define MARKDOWN_LINES_MAX 80
#define MARKDOWN_DATA_MAX 300

char *
issue_read(const char *bundle, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", bundle, name);
    struct error absent = {0};
    char *text = file_read(path, REPORT_TEXT_BYTES_MAX, NULL, &absent);

    return text == NULL ? xstrdup("") : text;
}

static void
markdown_file(struct doc *parent, const struct issue *issue, const char *title,
              const char *name)
{
    CLEANUP_FREE char *text = issue_read(issue->bundle, name);
    struct doc *fold = doc_add(parent, DOC_FOLD, "%s", title);
    const char *end = text;

    for (int i = 0; i < MARKDOWN_LINES_MAX && *end != '\0'; i++) {
        end += strcspn(end, "\n");
        end += *end == '\n';
    }
    doc_add(fold, DOC_LINES, "%.*s", (int)(end - text), text);
    if (*end != '\0')
        doc_add(doc_add(fold, DOC_PARAGRAPH, "The rest is in "), DOC_CODE,
                "bundle/%s", name);
}

static const json_t *
markdown_failed_checker(const struct manifest *manifest, const char *name)
{
    json_t *checker;
    size_t i;

    json_array_foreach (manifest->analysis.checkers, i, checker)
        if (json_get_is(checker, "verdict", "invalid") &&
            (name == NULL || json_get_is(checker, "checker", name)))
            return checker;
    return NULL;
}

static void
markdown_environment(struct doc *root, const struct issue *issue)
{
    const struct manifest *m = issue->manifest;
    struct doc *s = doc_add(root, DOC_SECTION, "Environment");

    doc_item(s, NULL, "System: %s", m->system ?: "");
    doc_item(s, NULL, "Version: %s",
             json_get_string_or(m->host, "system_version", "not recorded"));
    doc_item(s, NULL, "Nodes: %s, on a host with Linux %s %s",
             m->provider ?: "", json_get_string_or(m->host, "kernel", "?"),
             json_get_text(m->host, "machine"));
    doc_item(s, NULL, "Tested with Ordeal %s", m->ordeal ?: "");
    markdown_file(s, issue, "SHA-256 of the system's files", ISSUE_HASHES);
    markdown_file(s, issue, "Command lines of n1", "nodes/n1/" ISSUE_COMMANDS);
    markdown_file(s, issue, "SHA-256 of n1's configuration files",
                  "nodes/n1/" ISSUE_CONFIGURATION);
}

static void
markdown_faults(struct doc *s, const struct bundle_faults *faults)
{
    for (size_t i = 0; i < faults->count; i++) {
        const struct bundle_fault *fault = faults->items[i];
        CLEANUP_FREE char *place = faults_place(fault);
        struct buf *line;

        if (i == MARKDOWN_ROWS_MAX) {
            doc_add(doc_item(s, NULL, "%zu more in ", faults->count - i),
                    DOC_CODE, "bundle/faults.jsonl");
            return;
        }
        if (fault->injected_ns.value <= 0)
            continue;
        line =
            &doc_item(s, NULL, "%.2f s: %s on",
                      (double)faults_began_ns(fault) / NS_PER_S, fault->fault)
                 ->text;
        FOR_EACH (node, fault->nodes)
            buf_printf(line, " %s", node);
        buf_printf(line, "%s%s", place, fault->primary ? " (the primary)" : "");
        if (fault->healed_ns.value > 0)
            buf_printf(line, ", healed at %.2f s",
                       (double)fault->healed_ns.value / NS_PER_S);
    }
}

/* 'keys' are those of the system, or of a role. */
static void
markdown_secrets(struct doc *s, const json_t *keys)
{
    const char *name;
    json_t *value;

    json_object_foreach (json_object_get(keys, "env"), name, value)
        if (json_get_string(value, "secret") != NULL)
            doc_add(s, DOC_PARAGRAPH,
                    "First set the secret %s in the environment.",
                    json_get_string(value, "secret"));
    json_object_foreach (json_object_get(keys, "roles"), name, value)
        markdown_secrets(s, value);
}

static void
markdown_steps(struct doc *root, const struct issue *issue)
{
    const struct bundle_faults *faults = &issue->manifest->faults;
    struct doc *s = doc_add(root, DOC_SECTION, "Steps to reproduce");

    doc_add(s, DOC_PARAGRAPH, "With Ordeal in PATH and the attached archive:");
    doc_add(s, DOC_LINES,
            issue->replay != NULL ? "tar xf %s.tar.gz\nordeal replay %s/bundle"
                                  : "tar xf %s.tar.gz\n./%s/repro.sh",
            issue->name, issue->name);
    markdown_secrets(s, issue->params);
    doc_add(s, DOC_PARAGRAPH,
            "This starts a cluster and runs the workload %s %s",
            issue->manifest->workload ?: "",
            faults->count == 0 ? "without faults." : "under these faults:");
    markdown_faults(s, faults);
}

static void
markdown_state(struct doc *root, const struct issue *issue)
{
    struct doc *s = doc_add(root, DOC_SECTION, "The data after the crash");

    if (issue->state == NULL)
        return;
    doc_add(doc_add(s, DOC_PARAGRAPH, "The failure recurs on the data in "),
            DOC_CODE, "bundle/" STATE_DIR "/" STATE_ARCHIVE);
    if (issue->is_swept)
        markdown_secrets(s, issue->params);
    if (json_get_bool(issue->state, "script"))
        doc_add(doc_add(s, DOC_PARAGRAPH, "This shows it without Ordeal:"),
                DOC_LINES, "tar xf %s.tar.gz\n./%s/" STATE_SCRIPT, issue->name,
                issue->name);
    if (json_get_bool(issue->state, "scenario"))
        doc_add(
            doc_add(s, DOC_PARAGRAPH,
                    "To test a fix, first see this fail on the unfixed build:"),
            DOC_LINES, "cd %s && ordeal run ./" ISSUE_CRASH, issue->name);
    markdown_file(s, issue, "The last file operations, and what was lost",
                  STATE_DIR "/" STATE_STORY);
}

static void
markdown_expected(struct doc *root, const struct issue *issue)
{
    CLEANUP_FREE char *text = issue_read(issue->bundle, "analysis.json");
    json_auto_t *analysis = json_loads(text, 0, NULL);
    const char *due = json_get_string(analysis, "due");
    struct doc *s = doc_add(root, DOC_SECTION, "Expected behaviour");
    json_t *checker;
    size_t i;

    json_array_foreach (issue->manifest->analysis.checkers, i, checker) {
        const char *name = json_get_text(checker, "checker");
        const char *promise = checker_expects(name);

        if (!json_get_is(checker, "verdict", "invalid"))
            continue;
        if (promise != NULL)
            doc_item(s, NULL, "%s", promise);
        else
            doc_item(s, NULL, "The history passes the check %s.", name);
    }
    /* The steps of a loss may be about another write than the core. */
    if (due != NULL &&
        json_object_get(issue->manifest->analysis.diagnosis, "steps") == NULL)
        doc_item(s, NULL, "Expected in place of the wrong response: %s", due);
}

static void
markdown_event(struct doc *table, const struct event *e, int64_t zero_ns)
{
    json_auto_t *fields = fields_to_json(&e->fields);
    CLEANUP_FREE char *sent = xstrdup(fields_text(&e->fields, EXCHANGE_TEXT));
    CLEANUP_FREE char *text = NULL;
    struct doc *row = doc_row(table);
    struct buf *data;

    json_object_del(fields, EXCHANGE_TEXT);
    json_object_del(fields, EXCHANGE_CAPTURES);
    json_object_del(fields, "mutation");
    text = json_dumps(fields, JSON_COMPACT);
    if (text != NULL && strlen(text) > MARKDOWN_DATA_MAX)
        memcpy(text + MARKDOWN_DATA_MAX - 3, "...", 4);
    doc_cell(row, "%" PRIu64, e->index);
    doc_cell(row, "%.3f s", (double)(e->time_ns - zero_ns) / NS_PER_S);
    doc_cell(row, "%s %s", event_kind_name(e->kind), e->function);
    doc_cell(row, "%s", e->node ?: "");
    data =
        &doc_cell(row, "%s", json_object_size(fields) > 0 && text ? text : "")
             ->text;
    if (e->position.known)
        buf_printf(data, " at position %" PRIu64 "/%" PRIu64, e->position.term,
                   e->position.index);
    if (e->error != NULL)
        buf_printf(data, " %s", e->error);
    row = doc_cell(row, NULL);
    for (char *rest = sent; rest != NULL;)
        doc_add(row, DOC_PARAGRAPH, "%s", strsep(&rest, "\n"));
}

struct markdown_rows {
    const struct table *table;
    const json_t *events;
    struct doc *doc;
};

static void
markdown_visit(void *arg, const struct event *e, uint32_t attempt)
{
    const struct markdown_rows *rows = arg;
    const struct table *t = rows->table;
    size_t count = json_array_size(rows->events);

    for (size_t i = 0; i < count && i < MARKDOWN_ROWS_MAX; i++) {
        uint64_t named =
            (uint64_t)json_integer_value(json_array_get(rows->events, i));

        if (named == e->index ||
            (attempt != TABLE_NONE && named == t->attempts.invoke[attempt])) {
            markdown_event(rows->doc, e, json_get_int(t->meta, "zero_ns"));
            return;
        }
    }
}

/* Prints the events of the witness, and the completion of each invocation. */
static void
markdown_witness(struct doc *s, const struct issue *issue, const json_t *events)
{
    CLEANUP(table_free_p) struct table *t = NULL;
    struct error unreadable = {0};

    if (json_array_size(events) == 0)
        return;
    t = outline_read(issue->bundle, false, &unreadable);
    outline_visit(
        t, issue->bundle, markdown_visit,
        &(struct markdown_rows){
            t, events,
            doc_table(s, "witness", ">event|>time|operation|node|data|sent")});
}

static void
markdown_observed(struct doc *root, const struct issue *issue,
                  const json_t *checker)
{
    CLEANUP(buf_release) struct buf lines = {.max = REPORT_TEXT_BYTES_MAX};
    const json_t *diagnosis = diagnosis_of(issue->manifest->analysis.diagnosis,
                                           json_get_text(checker, "checker"));
    struct doc *s = doc_add(root, DOC_SECTION, "Observed behaviour");
    json_auto_t *events = json_array();
    json_t *step;
    size_t i;

    for (i = 0; i < issue->manifest->reasons.count && i < MARKDOWN_ROWS_MAX;
         i++)
        doc_item(s, NULL, "%s", issue->manifest->reasons.items[i]->text);
    if (json_object_get(checker, "crashes") != NULL)
        doc_add(s, DOC_PARAGRAPH, "From the log:");
    report_quote(checker, "", doc_buf(s, DOC_LINES));
    json_array_foreach (json_object_get(diagnosis, "steps"), i, step)
        json_array_append(events, json_object_get(step, "event"));
    markdown_witness(s, issue,
                     json_array_size(events) > 0
                         ? events
                         : json_get_path(checker, "witness", "events"));
    page_excerpt(issue->bundle, issue->manifest, &lines);
    if (lines.len > 0)
        doc_add(s, DOC_PARAGRAPH, "All nodes up to the violation (>):");
    doc_add(s, DOC_LINES, "%s", buf_text(&lines));
    doc_add(doc_add(s, DOC_PARAGRAPH, "The archive has the timeline in "),
            DOC_CODE, "bundle/report.html");
}

static bool
markdown_same_test(const struct manifest *a, const struct manifest *b)
{
    const char *const pairs[][2] = {
        {a->scenario, b->scenario},
        {a->system, b->system},
        {a->bug, b->bug},
        {json_get_string(a->host, "system_sha256"),
         json_get_string(b->host, "system_sha256")}};

    for (size_t i = 0; i < ARRAY_LEN(pairs); i++)
        if (!string_is(pairs[i][0] ?: "", pairs[i][1] ?: ""))
            return false;
    return strings_compare(&a->options, &b->options) == 0;
}

/* Counts the bundles beside this one that tested the same thing. */
static void
markdown_frequency(struct doc *s, const struct issue *issue,
                   const char *checker)
{
    CLEANUP_FREE char *parent = xasprintf("%s/..", issue->bundle);
    DIR *dir = opendir(parent);
    unsigned runs = 0, failed = 0;

    for (struct dirent *e; dir != NULL && (e = readdir(dir)) != NULL;) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", parent, e->d_name);
        CLEANUP(manifest_release) struct manifest m = manifest_load(path);
        bool same =
            e->d_type != DT_LNK &&
            (m.status == STATUS_PASSED || m.status == STATUS_VIOLATION) &&
            markdown_same_test(&m, issue->manifest);

        runs += same;
        failed += same && markdown_failed_checker(&m, checker) != NULL;
    }
    if (dir != NULL)
        closedir(dir);
    s = runs > 1 ? doc_add(s, DOC_PARAGRAPH,
                           "%u of %u runs of this scenario failed this check.",
                           failed, runs)
                 : doc_add(s, DOC_PARAGRAPH, "Seen in one run; not measured.");
    doc_add(s, DOC_PLAIN, " The seed fixes the faults but not the timing. ");
    doc_add(s, DOC_CODE, "repro.sh --repeat 10");
    doc_add(s, DOC_PLAIN, " measures the rate.");
}

/* The writer's escapes would disguise the credentials in a URL. */
static void
markdown_mask_urls(struct doc *d)
{
    if (d->text.len > 0)
        redact_urls(d->text.data, d->text.len);
    FOR_EACH (part, d->parts)
        markdown_mask_urls(part);
}

void
issue_markdown(const struct issue *issue, struct buf *out)
{
    const struct manifest *m = issue->manifest;
    const json_t *checker = markdown_failed_checker(m, NULL);
    const char *reason = m->reasons.count == 0 ? "" : m->reasons.items[0]->text;
    CLEANUP(doc_free_p) struct doc *root = doc_new();
    struct doc *s;
    json_t *caveat;
    size_t i;

    buf_printf(&root->text, "%s: %s", m->system ?: "",
               json_get_string_or(m->analysis.diagnosis, "headline", reason));
    markdown_environment(root, issue);
    markdown_state(root, issue);
    if (!issue->is_swept)
        markdown_steps(root, issue);
    markdown_expected(root, issue);
    markdown_observed(root, issue, checker);
    s = doc_add(root, DOC_SECTION, "Frequency");
    if (issue->replay != NULL)
        doc_add(
            doc_add(s, DOC_PARAGRAPH,
                    "The replay is exact, given the Ordeal, emulator and "
                    "Debian packages that bundle/replay.json names. To stop "
                    "it in a debugger:"),
            DOC_LINES,
            "ordeal replay %s/bundle --until violation-100ms --gdb n1",
            issue->name);
    else if (!issue->is_swept)
        markdown_frequency(s, issue, json_get_string(checker, "checker"));
    s = doc_add(root, DOC_SECTION, "Notes on the archive");
    json_array_foreach (issue->caveats, i, caveat)
        if (i < MARKDOWN_LINES_MAX)
            doc_item(s, NULL, "%s", json_string_value(caveat));
    markdown_mask_urls(root);
    doc_write_markdown(out, root, &(struct doc_place){.dir = issue->bundle});
}
