/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a gate tested, and how that differs from the last pass. That is the
 * newest passed gate of the same system beside this one. A gate of the same
 * suite is preferred; a part, or a gate with --only, is not a pass. While a
 * finding is open, a later pass may have been luck, so the record of findings
 * names the pass.
 */
#include "config.h"

#include <string.h>

#include "artifacts/page/html.h"
#include "base/file.h"
#include "base/text/quote.h"
#include "harness/suites/gate/page/commit.h"
#include "harness/suites/gate/page/page.h"
#include "harness/suites/ledger/builds.h"

#define CANDIDATE_DIGEST_LEN 12
#define CANDIDATE_LINES_SHOWN 5 /* of a list; the rest is folded */
#define CANDIDATE_FILES_MAX 200
#define CANDIDATE_GATES_MAX 200 /* older ones are not searched */

struct last_pass {
    char *dir;
    struct gate_state *state; /* NULL: there is none */
};

static void
last_pass_release(struct last_pass *last)
{
    gate_state_free_p(&last->state);
    free(TAKE(last->dir));
}

/* ---- the last pass ---- */

/* Returns the open finding that may be oldest, or NULL. */
static const struct tracked_finding *
last_pass_limit(const struct gate_state *now)
{
    const struct tracked_finding *oldest = NULL;

    FOR_EACH (f, now->tracked.findings)
        if (tracked_blocks(f) &&
            (oldest == NULL ||
             strcmp(f->good_at ?: "", oldest->good_at ?: "") < 0))
            oldest = f;
    return oldest;
}

static bool
last_pass_fits(const struct gate_state *old, const struct gate_state *now)
{
    const struct tracked_finding *open = last_pass_limit(now);
    const char *latest = open == NULL ? now->started_at : open->good_at;

    if (old == NULL || !gate_outcome_is(old->outcome, STATUS_PASSED) ||
        old->plan.only != NULL || old->plan.part.count > 0 ||
        old->rows.count == 0 || now->rows.count == 0 ||
        strcmp(old->started_at, latest ?: "") > 0)
        return false;
    return string_is(old->rows.items[0]->system, now->rows.items[0]->system);
}

/* A gate's directory ends with its start time and four random digits. */
static int
last_pass_compare_newest_first(const void *a, const void *b)
{
    const size_t tail = strlen("20260131T235959Z-5f0c");
    const char *x = *(char *const *)a, *y = *(char *const *)b;

    return strcmp(strchr(y, '\0') - tail, strchr(x, '\0') - tail);
}

static struct last_pass
last_pass_find(const struct gate_page *p)
{
    CLEANUP_FREE char *own = realpath(p->dir, NULL);
    struct last_pass last = {0};
    bool same_suite = false;
    glob_t found;

    if (dir_glob(p->dir, "../*-????????T??????Z-????", &found) < 0)
        return last;
    qsort(found.gl_pathv, found.gl_pathc, sizeof(char *),
          last_pass_compare_newest_first);
    for (size_t i = 0;
         i < found.gl_pathc && i < CANDIDATE_GATES_MAX && !same_suite; i++) {
        CLEANUP(last_pass_release)
        struct last_pass one = {.dir = realpath(found.gl_pathv[i], NULL)};

        if (one.dir == NULL || string_is(one.dir, own))
            continue;
        one.state = gate_state_load(one.dir, &(struct error){0});
        if (!last_pass_fits(one.state, p->state))
            continue;
        same_suite = string_is(one.state->plan.suite, p->state->plan.suite);
        if (same_suite || last.state == NULL) {
            last_pass_release(&last);
            last.dir = TAKE(one.dir);
            last.state = TAKE(one.state);
        }
    }
    globfree(&found);
    return last;
}

/* ---- facts ---- */

static struct builds
candidate_builds(const struct ledger *l)
{
    struct builds all = {0};

    for (size_t i = 0; i < l->count; i++)
        builds_add(&all, l->trials[i]);
    return all;
}

static void
candidate_put_list(struct buf *out, const char *label,
                   const struct strings *lines)
{
    if (lines->count == 0)
        return;
    html_put(out, "<dt>", label, "</dt><dd>");
    for (size_t i = 0; i < lines->count && i < CANDIDATE_FILES_MAX; i++) {
        if (i == CANDIDATE_LINES_SHOWN)
            buf_printf(out, "<details><summary>%zu more</summary>",
                       lines->count - i);
        html_put(out, "<div>", lines->items[i], "</div>");
    }
    buf_printf(out, "%s%s</dd>\n",
               lines->count > CANDIDATE_FILES_MAX ? "..." : "",
               lines->count > CANDIDATE_LINES_SHOWN ? "</details>" : "");
}

static void
candidate_put_commit(struct buf *out, const struct gate_commit *commit)
{
    CLEANUP_FREE char *id = xstrdup(commit->id);

    if (strspn(id, "0123456789abcdef") > CANDIDATE_DIGEST_LEN)
        id[CANDIDATE_DIGEST_LEN] = '\0';
    html_put(out, "<code title=\"", commit->id, "\">");
    html_put(out, "", id, "</code> ");
    html_put(out, "", commit->subject ?: "",
             commit->dirty ? " <b>(with uncommitted changes)</b>" : "");
}

static void
candidate_put_builds(struct buf *out, const struct builds *all)
{
    CLEANUP(strings_release) struct strings lines = {0};

    for (size_t i = 0; i < all->count; i++) {
        const char *const *parts = all->subjects[i].build.parts;
        CLEANUP_FREE char *line =
            xasprintf("%.*s %s", CANDIDATE_DIGEST_LEN,
                      parts[BUILD_INPUTS] ?: "", parts[BUILD_VERSION] ?: "");

        strings_add(&lines, line);
    }
    candidate_put_list(out, "build", &lines);
}

static void
candidate_add_change(struct strings *changes, const char *what, const char *was,
                     const char *is)
{
    CLEANUP_FREE char *line = NULL;

    if (was == NULL || is == NULL || string_is(was, is))
        return;
    line = xasprintf("%s: %s \u2192 %s", what, was, is);
    strings_add(changes, line);
}

/* Returns false if the two gates have no build to compare. */
static bool
candidate_compare_builds(struct strings *changes, const struct builds *old,
                         const struct builds *now)
{
    bool compared = false;

    for (size_t i = 0; i < old->count; i++) {
        const struct build *was = &old->subjects[i].build;
        const struct build *is = builds_newest(now, was->subject);
        CLEANUP(strings_release) struct strings files = {0};
        CLEANUP_FREE char *summary = NULL;

        if (is == NULL)
            continue;
        compared = true;
        files = build_list_changed_inputs(was, is);
        candidate_add_change(changes, "version", was->parts[BUILD_VERSION],
                             is->parts[BUILD_VERSION]);
        /* Searching a long list for repeated names would be quadratic. */
        FOR_EACH (file, files)
            if (changes->count > CANDIDATE_FILES_MAX ||
                !strings_have(changes, file))
                strings_append(changes, file);
        if (changes->count == 0 &&
            (summary = build_name_change(was, is)) != NULL)
            strings_add(changes, summary);
    }
    return compared;
}

static void
candidate_put_changes(const struct gate_page *p, const struct last_pass *last,
                      const struct builds *now)
{
    const struct gate_plan *was = &last->state->plan, *is = &p->state->plan;
    CLEANUP_FREE char *path = xasprintf("%s/" LEDGER_FILE, last->dir);
    CLEANUP_FREE char *old_knobs =
        json_dumps(was->target.knobs, JSON_SORT_KEYS);
    CLEANUP_FREE char *knobs = json_dumps(is->target.knobs, JSON_SORT_KEYS);
    CLEANUP(ledger_release) struct ledger ledger = {0};
    CLEANUP(builds_release) struct builds old = {0};
    CLEANUP(strings_release) struct strings changes = {0};

    if (ledger_join(&ledger, path, &(struct error){0}) == 0)
        old = candidate_builds(&ledger);
    if (!candidate_compare_builds(&changes, &old, now))
        strings_add(&changes, "unknown: the builds cannot be compared");
    else if (changes.count == 0)
        strings_add(&changes, "nothing in the build");
    candidate_add_change(&changes, "suite", was->suite, is->suite);
    candidate_add_change(&changes, "provider", was->target.provider,
                         is->target.provider);
    candidate_add_change(&changes, "knobs", old_knobs ?: "default",
                         knobs ?: "default");
    candidate_add_change(&changes, "Ordeal", last->state->ordeal,
                         p->state->ordeal);
    candidate_put_list(p->out, "changed since", &changes);
}

void
gate_page_put_commit(const struct gate_page *p)
{
    buf_puts(p->out, "<p id=\"commit\">Commit ");
    if (p->state->plan.commit.id == NULL)
        buf_puts(p->out, "unknown: no git checkout, and no $ORDEAL_COMMIT");
    else
        candidate_put_commit(p->out, &p->state->plan.commit);
    buf_puts(p->out, "</p>\n");
}

/* 'dir' may be NULL: a CI job keeps the record of findings, but no gates. */
static void
candidate_put_pass(const struct gate_page *p, const char *dir,
                   const char *started_at, const struct gate_commit *commit)
{
    CLEANUP(strings_release)
    struct strings commits = commit_log_since(&p->state->plan, commit->id);

    gate_page_put_link(p, dir, started_at);
    if (commit->id != NULL) {
        buf_puts(p->out, ", at ");
        candidate_put_commit(p->out, commit);
    }
    if (last_pass_limit(p->state) != NULL)
        buf_puts(
            p->out,
            " <span class=\"dim\">(later passes may have been luck)</span>");
    buf_puts(p->out, "</dd>\n");
    candidate_put_list(p->out,
                       commits.count < COMMIT_LOG_MAX ? "commits since"
                                                      : "newest commits",
                       &commits);
}

static void
candidate_put_step(struct buf *out, const char *purpose, const char *command)
{
    if (command == NULL)
        return;
    html_put(out, "<dt>", purpose, "</dt>");
    html_put(out, "<dd><pre class=\"command\">", command, "</pre></dd>\n");
}

void
gate_page_put_candidate(const struct gate_page *p)
{
    CLEANUP(last_pass_release) struct last_pass last = last_pass_find(p);
    CLEANUP(builds_release) struct builds now = candidate_builds(p->ledger);
    const struct tracked_finding *open = last_pass_limit(p->state);

    buf_puts(p->out, "<dl id=\"candidate\">\n");
    candidate_put_builds(p->out, &now);
    buf_puts(p->out, "<dt>last pass</dt><dd>");
    if (last.state != NULL) {
        candidate_put_pass(p, last.dir, last.state->started_at,
                           &last.state->plan.commit);
        candidate_put_changes(p, &last, &now);
    } else if (open != NULL && open->good_at != NULL) {
        candidate_put_pass(p, NULL, open->good_at,
                           &(struct gate_commit){.id = open->good_commit});
    } else {
        buf_printf(
            p->out,
            "none %s (gates with --only or --nemesis do not count)</dd>\n",
            open != NULL ? "before the open finding"
                         : "in this output directory");
    }
    FOR_EACH (f, p->state->tracked.findings) {
        candidate_put_step(p->out, "shrink it", f->shrink);
        candidate_put_step(p->out, "find the commit", f->bisect);
        candidate_put_step(p->out, "retest it", f->retest);
    }
    buf_puts(p->out, "</dl>\n");
}
