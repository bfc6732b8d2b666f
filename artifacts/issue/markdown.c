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
#include "base/text/quote.h"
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
markdown_put(struct buf *out, const char *before, const char *text,
             const char *after)
{
    CLEANUP_FREE char *masked = xstrdup(text);

    redact_urls(masked, strlen(masked)); /* escapes would disguise them */
    buf_puts(out, before);
    text_markdown(out, masked);
    buf_puts(out, after);
}

/* An indented block cannot be closed by its contents, as a fenced one can. */
static void
markdown_file(const struct issue *issue, const char *title, const char *name,
              struct buf *out)
{
    CLEANUP_FREE char *text = issue_read(issue->bundle, name);
    const char *line = text;

    if (text[0] == '\0')
        return;
    buf_printf(out, "\n<details><summary>%s</summary>\n\n", title);
    for (int i = 0; i < MARKDOWN_LINES_MAX && *line != '\0'; i++) {
        size_t len = strcspn(line, "\n");

        buf_puts(out, "    ");
        text_plain(out, line, len);
        buf_puts(out, "\n");
        line += len + (line[len] == '\n');
    }
    if (*line != '\0')
        buf_printf(out, "\nThe rest is in `bundle/%s`.\n", name);
    buf_puts(out, "\n</details>\n");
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
markdown_environment(const struct issue *issue, struct buf *out)
{
    const struct manifest *m = issue->manifest;
    const json_t *host = m->host;

    markdown_put(out, "\n## Environment\n\n* System: ", m->system ?: "", "\n");
    markdown_put(out, "* Version: ",
                 json_get_string_or(host, "system_version", "not recorded"),
                 "\n");
    markdown_put(out, "* Nodes: ", m->provider ?: "", "");
    markdown_put(out, ", on a host with Linux ",
                 json_get_string_or(host, "kernel", "?"), " ");
    markdown_put(out, "", json_get_text(host, "machine"), "\n");
    markdown_put(out, "* Tested with Ordeal ", m->ordeal ?: "", "\n");
    markdown_file(issue, "SHA-256 of the system's files", ISSUE_HASHES, out);
    markdown_file(issue, "Command lines of n1", "nodes/n1/" ISSUE_COMMANDS,
                  out);
    markdown_file(issue, "SHA-256 of n1's configuration files",
                  "nodes/n1/" ISSUE_CONFIGURATION, out);
}

static void
markdown_faults(const struct bundle_faults *faults, struct buf *out)
{
    for (size_t i = 0; i < faults->count; i++) {
        const struct bundle_fault *fault = faults->items[i];
        CLEANUP_FREE char *place = faults_place(fault);

        if (i == MARKDOWN_ROWS_MAX) {
            buf_printf(out, "* %zu more in `bundle/faults.jsonl`\n",
                       faults->count - i);
            return;
        }
        if (fault->injected_ns.value <= 0)
            continue;
        buf_printf(out,
                   "* %.2f s: ", (double)faults_began_ns(fault) / NS_PER_S);
        markdown_put(out, "", fault->fault, " on");
        FOR_EACH (node, fault->nodes)
            markdown_put(out, " ", node, "");
        markdown_put(out, "", place, "");
        if (fault->primary)
            buf_puts(out, " (the primary)");
        if (fault->healed_ns.value > 0)
            buf_printf(out, ", healed at %.2f s",
                       (double)fault->healed_ns.value / NS_PER_S);
        buf_puts(out, "\n");
    }
}

/* 'keys' are those of the system, or of a role. */
static void
markdown_secrets(const json_t *keys, struct buf *out)
{
    const char *name;
    json_t *value;

    json_object_foreach (json_object_get(keys, "env"), name, value)
        if (json_get_string(value, "secret") != NULL)
            markdown_put(out, "First set the secret ",
                         json_get_string(value, "secret"),
                         " in the environment.\n\n");
    json_object_foreach (json_object_get(keys, "roles"), name, value)
        markdown_secrets(value, out);
}

static void
markdown_steps(const struct issue *issue, struct buf *out)
{
    const struct bundle_faults *faults = &issue->manifest->faults;

    buf_puts(out, "\n## Steps to reproduce\n\nWith `ordeal` in PATH and the "
                  "attached archive:\n\n");
    buf_printf(out, "    tar xf %s.tar.gz\n", issue->name);
    buf_printf(out,
               issue->replay != NULL ? "    ordeal replay %s/bundle\n\n"
                                     : "    ./%s/repro.sh\n\n",
               issue->name);
    markdown_secrets(issue->params, out);
    markdown_put(out, "This starts a cluster and runs the workload ",
                 issue->manifest->workload ?: "",
                 faults->count == 0 ? " without faults.\n"
                                    : " under these faults:\n\n");
    markdown_faults(faults, out);
}

static void
markdown_state(const struct issue *issue, struct buf *out)
{
    if (issue->state == NULL)
        return;
    buf_puts(out, "\n## The data after the crash\n\nThe failure recurs on the "
                  "data in `bundle/" STATE_DIR "/" STATE_ARCHIVE "`.\n");
    if (issue->is_swept)
        markdown_secrets(issue->params, out);
    if (json_get_bool(issue->state, "script"))
        buf_printf(out,
                   "This shows it without Ordeal:\n\n    tar xf %s.tar.gz\n"
                   "    ./%s/" STATE_SCRIPT "\n",
                   issue->name, issue->name);
    if (json_get_bool(issue->state, "scenario"))
        buf_printf(
            out,
            "\nTo test a fix, first see this fail on the unfixed build:\n\n"
            "    cd %s && ordeal run ./" ISSUE_CRASH "\n",
            issue->name);
    markdown_file(issue, "The last file operations, and what was lost",
                  STATE_DIR "/" STATE_STORY, out);
}

static void
markdown_expected(const struct issue *issue, struct buf *out)
{
    CLEANUP_FREE char *text = issue_read(issue->bundle, "analysis.json");
    json_auto_t *analysis = json_loads(text, 0, NULL);
    const char *due = json_get_string(analysis, "due");
    json_t *checker;
    size_t i;

    buf_puts(out, "\n## Expected behaviour\n\n");
    json_array_foreach (issue->manifest->analysis.checkers, i, checker) {
        const char *name = json_get_text(checker, "checker");
        const char *promise = checker_expects(name);

        if (!json_get_is(checker, "verdict", "invalid"))
            continue;
        if (promise != NULL)
            buf_printf(out, "* %s\n", promise);
        else
            markdown_put(out, "* The history passes the check ", name, ".\n");
    }
    /* The steps of a loss may be about another write than the core. */
    if (due != NULL &&
        json_object_get(issue->manifest->analysis.diagnosis, "steps") == NULL)
        markdown_put(out, "* Expected in place of the wrong response: ", due,
                     "\n");
}

static void
markdown_event(const struct event *e, int64_t zero_ns, struct buf *out)
{
    json_auto_t *fields = fields_to_json(&e->fields);
    CLEANUP_FREE char *sent = xstrdup(fields_text(&e->fields, EXCHANGE_TEXT));
    CLEANUP_FREE char *text = NULL;

    json_object_del(fields, EXCHANGE_TEXT);
    json_object_del(fields, EXCHANGE_CAPTURES);
    json_object_del(fields, "mutation");
    text = json_dumps(fields, JSON_COMPACT);
    if (text != NULL && strlen(text) > MARKDOWN_DATA_MAX)
        memcpy(text + MARKDOWN_DATA_MAX - 3, "...", 4);
    buf_printf(out, "| %" PRIu64 " | %.3f s | %s", e->index,
               (double)(e->time_ns - zero_ns) / NS_PER_S,
               event_kind_name(e->kind));
    markdown_put(out, " ", e->function, " | ");
    markdown_put(out, "", e->node == NULL ? "" : e->node, " | ");
    markdown_put(out, "", json_object_size(fields) > 0 && text ? text : "", "");
    if (e->position.known)
        buf_printf(out, " at position %" PRIu64 "/%" PRIu64, e->position.term,
                   e->position.index);
    markdown_put(out, " ", e->error == NULL ? "" : e->error, " | ");
    for (char *rest = sent; rest != NULL;) {
        const char *line = strsep(&rest, "\n");

        markdown_put(out, "", line, rest == NULL ? " |\n" : "<br>");
    }
}

struct markdown_rows {
    const struct table *table;
    const json_t *events;
    struct buf *out;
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
            markdown_event(e, json_get_int(t->meta, "zero_ns"), rows->out);
            return;
        }
    }
}

/* Prints the events of the witness, and the completion of each invocation. */
static void
markdown_witness(const struct issue *issue, const json_t *events,
                 struct buf *out)
{
    CLEANUP(table_free_p) struct table *t = NULL;
    struct error unreadable = {0};

    if (json_array_size(events) == 0)
        return;
    t = outline_read(issue->bundle, false, &unreadable);
    if (t->event_count == 0)
        return;
    buf_puts(out, "\n| event | time | operation | node | data | sent |\n"
                  "|---:|---:|---|---|---|---|\n");
    outline_visit(t, issue->bundle, markdown_visit,
                  &(struct markdown_rows){t, events, out});
}

static void
markdown_observed(const struct issue *issue, const json_t *checker,
                  struct buf *out)
{
    CLEANUP(buf_release) struct buf lines = {.max = REPORT_TEXT_BYTES_MAX};
    const json_t *diagnosis = diagnosis_of(issue->manifest->analysis.diagnosis,
                                           json_get_text(checker, "checker"));
    json_auto_t *events = json_array();
    json_t *step;
    size_t i;

    buf_puts(out, "\n## Observed behaviour\n\n");
    for (i = 0; i < issue->manifest->reasons.count && i < MARKDOWN_ROWS_MAX;
         i++)
        markdown_put(out, "* ", issue->manifest->reasons.items[i]->text, "\n");
    if (json_object_get(checker, "crashes") != NULL)
        buf_puts(out, "\nFrom the log:\n\n");
    report_quote(checker, "    ", out);
    json_array_foreach (json_object_get(diagnosis, "steps"), i, step)
        json_array_append(events, json_object_get(step, "event"));
    markdown_witness(issue,
                     json_array_size(events) > 0
                         ? events
                         : json_get_path(checker, "witness", "events"),
                     out);
    page_excerpt(issue->bundle, issue->manifest, &lines);
    if (lines.len > 0)
        buf_puts(out, "\nAll nodes up to the violation (`>`):\n\n");
    for (char *rest = lines.data; rest != NULL && *rest != '\0';)
        buf_printf(out, "    %s\n", strsep(&rest, "\n"));
    buf_puts(out, "\n`bundle/report.html` in the archive has the timeline.\n");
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
markdown_frequency(const struct issue *issue, const char *checker,
                   struct buf *out)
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
    buf_puts(out, "\n## Frequency\n\n");
    if (runs > 1)
        buf_printf(out, "%u of %u runs of this scenario failed this check.\n",
                   failed, runs);
    else
        buf_puts(out, "Seen in one run; not measured.\n");
    buf_puts(out, "The seed fixes the faults but not the timing. `repro.sh "
                  "--repeat 10` measures the rate.\n");
}

void
issue_markdown(const struct issue *issue, struct buf *out)
{
    const struct manifest *m = issue->manifest;
    const json_t *checker = markdown_failed_checker(m, NULL);
    const char *reason = m->reasons.count == 0 ? "" : m->reasons.items[0]->text;
    json_t *caveat;
    size_t i;

    markdown_put(out, "# ", m->system ?: "", ": ");
    markdown_put(out, "",
                 json_get_string_or(m->analysis.diagnosis, "headline", reason),
                 "\n");
    markdown_environment(issue, out);
    markdown_state(issue, out);
    if (!issue->is_swept)
        markdown_steps(issue, out);
    markdown_expected(issue, out);
    markdown_observed(issue, checker, out);
    if (issue->replay != NULL)
        buf_printf(
            out,
            "\n## Frequency\n\nThe replay is exact, given the Ordeal, "
            "emulator and Debian packages that `bundle/replay.json` names. "
            "To stop it in a debugger:\n\n    ordeal replay %s/bundle "
            "--until violation-100ms --gdb n1\n",
            issue->name);
    else if (!issue->is_swept)
        markdown_frequency(issue, json_get_string(checker, "checker"), out);
    if (json_array_size(issue->caveats) > 0)
        buf_puts(out, "\n## Notes on the archive\n\n");
    json_array_foreach (issue->caveats, i, caveat)
        if (i < MARKDOWN_LINES_MAX)
            markdown_put(out, "* ", json_string_value(caveat), "\n");
}
