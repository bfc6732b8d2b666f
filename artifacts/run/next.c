/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <glob.h>
#include <inttypes.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/run/sections.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define NEXT_COMMIT_DIGITS 12

/* Adds "BEFORE" "BUNDLE" "AFTER" as a command. commands.js knows the class. */
static void
next_add_command(struct doc *line, const struct page *p, const char *before,
                 const char *after)
{
    const char *path = p->source->path;
    struct doc *command = doc_add(line, DOC_COMMAND, "%s", before);
    struct doc *bundle = doc_add(command, DOC_PLAIN, NULL);

    text_shell_word(&bundle->text, path ?: ".");
    doc_add(command, DOC_PLAIN, "%s", after);
    if (path != NULL)
        return;
    bundle->kind = DOC_PATH;
    string_set(&bundle->target, p->dir);
    doc_mark(doc_add(line, DOC_DIM, " in the run's directory"), NULL, "here");
}

static bool
next_is_exact(const struct page *p)
{
    return manifest_is_deterministic(p->manifest);
}

/* Sessions and steps have no plan to shrink. */
static bool
next_can_shrink(const struct page *p)
{
    CLEANUP_FREE char *path = xasprintf("%s/plan.json", p->dir);
    json_auto_t *plan = json_load_file(path, 0, NULL);

    return p->blamed != NULL && !verdict_is_canary(p) &&
           json_array_size(json_object_get(plan, "faults")) > 0;
}

static void
next_add_history(struct doc *line, const struct page *p)
{
    CLEANUP_FREE char *event =
        json_is_integer(json_object_get(p->diagnosis, "event"))
            ? xasprintf(" --event %" PRId64,
                        json_get_int(p->diagnosis, "event"))
            : NULL;

    next_add_command(line, p, "ordeal history cat ", event ?: "");
}

/* Shrinking finds the faults that a violation needs; without any, the events
 * around it are the next thing to read. */
void
next_add_first(struct doc *root, const struct page *p)
{
    struct doc *line = doc_mark(doc_fact(root, "next", NULL), "next", NULL);

    if (next_is_exact(p))
        next_add_command(line, p, "ordeal replay ",
                         " --until violation-100ms --shell");
    else if (next_can_shrink(p))
        next_add_command(line, p, "ordeal shrink ", "");
    else
        next_add_history(line, p);
}

static void
next_add_logs(struct doc *line, const struct page *p)
{
    CLEANUP(strings_release) struct strings names = {0};
    glob_t found = {0};

    strings_append(&names, BUNDLE_LOGS);
    dir_glob(p->dir, "nodes/*/*.log", &found);
    /* A disk's recording is binary, and hunts and shrinks delete it later. */
    for (size_t i = 0; i < found.gl_pathc; i++)
        if (!string_is(strrchr(found.gl_pathv[i], '/'), "/disk.log"))
            strings_append(&names, found.gl_pathv[i] + strlen(p->dir) + 1);
    globfree(&found);
    doc_link_files(line, p->dir, (const char *const *)names.items, names.count);
}

void
next_add_section(struct doc *root, const struct page *p)
{
    static const char *const names[] = {BUNDLE_HISTORY, BUNDLE_FAULTS,
                                        "repro.sh", "scenario.yaml",
                                        "plan.json"};
    struct doc *s = doc_add(root, DOC_SECTION, "Commands and files");

    doc_mark(s, "again", NULL);
    if (next_is_exact(p)) {
        next_add_command(doc_fact(s, "replay it", NULL), p, "ordeal replay ",
                         "");
    } else if (p->manifest->seed != NULL) {
        struct doc *again = doc_fact(s, "run it again", NULL);

        next_add_command(again, p, "", "/repro.sh");
        doc_add(doc_add(again, DOC_PARAGRAPH, NULL), DOC_DIM,
                "The seed fixes the faults and the requests, but not the "
                "timing. With --repeat 20 it counts the failures; 'ordeal pin' "
                "finds a run that replays exactly.");
    }
    next_add_history(doc_fact(s, "read its history", NULL), p);
    doc_link_files(doc_fact(s, "files", NULL), p->dir, names, ARRAY_LEN(names));
    next_add_logs(doc_fact(s, "logs", NULL), p);
}

void
next_add_parent(struct doc *root, const struct page *p)
{
    const char *dir = p->source->parent;
    struct doc *line =
        doc_mark(doc_add(root, DOC_PARAGRAPH, NULL), NULL, "dim");
    CLEANUP_FREE char *page = xasprintf("%s/" PAGE_FILE, dir ?: "");
    const json_t *state = p->source->parent_state;

    doc_only(line, DOC_PAGE);
    buf_printf(&line->text, "%s on %s nodes \u00b7 run %s",
               p->manifest->scenario ?: "?", p->manifest->provider ?: "?",
               p->manifest->run ?: "?");
    if (state == NULL)
        return;
    buf_puts(&line->text, " \u00b7 of ");
    if (json_get_string(state, "suite") != NULL)
        doc_link(line, page, "the gate %s", json_get_text(state, "suite"));
    else
        doc_link(line, page, "a hunt");
    if (json_get_string(state, "commit") == NULL)
        return;
    doc_add(line, DOC_PLAIN, " \u00b7 commit ");
    doc_add(line, DOC_CODE, "%.*s", NEXT_COMMIT_DIGITS,
            json_get_text(state, "commit"));
    doc_add(line, DOC_PLAIN, " %s%s", json_get_text(state, "commit_subject"),
            json_get_bool(state, "commit_dirty") ? " (with uncommitted changes)"
                                                 : "");
}
