/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a gate tested, and how that differs from the last pass. That is the
 * newest passed gate of the same system beside this one. A gate of the same
 * suite is preferred; a part, or a gate with --only, is not a pass. While a
 * finding is open, a later pass may have been luck, so the record of findings
 * names the pass.
 */
#include "config.h"

#include <limits.h>
#include <string.h>

#include "base/file.h"
#include "harness/suites/gate/report/report.h"
#include "harness/suites/ledger/builds.h"
#include "harness/suites/tracking/commit.h"

#define CANDIDATE_DIGEST_LEN 12
#define CANDIDATE_LINES_SHOWN 5 /* of a list; the rest is folded */
#define CANDIDATE_SUSPECTS_SHOWN 3
#define CANDIDATE_FILES_MAX 200
#define CANDIDATE_GATES_MAX 200 /* older ones are not searched */

struct last_pass {
    char *dir;
    struct gate_state *state; /* NULL: there is none */
    bool has_later;           /* a pass that an open finding puts in doubt */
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

/* Returns whether an earlier gate ran the row that has now failed to a pass. */
static bool
last_pass_has_lead(const struct gate_state *old, const struct gate_report *r)
{
    if (old == NULL || r->lead == NULL ||
        !gate_outcome_is(r->lead->outcome, STATUS_VIOLATION) ||
        strcmp(old->started_at ?: "", r->state->started_at ?: "") > 0)
        return false;
    FOR_EACH (row, old->rows)
        if (string_is(row->scenario, r->lead->scenario) &&
            string_is(row->system, r->lead->system) && !row->known &&
            gate_outcome_is(row->outcome, STATUS_PASSED))
            return true;
    return false;
}

/* Also finds the newest gate in which the failed row passed. */
static struct last_pass
last_pass_find(const struct gate_report *r, struct last_pass *ret_of_row)
{
    CLEANUP_FREE char *own = realpath(r->source->dir, NULL);
    struct last_pass last = {0};
    bool same_suite = false;
    glob_t found;

    if (dir_glob(r->source->dir, "../*-????????T??????Z-????", &found) < 0)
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
        if (ret_of_row->state == NULL && last_pass_has_lead(one.state, r))
            *ret_of_row = (struct last_pass){
                .dir = xstrdup(one.dir),
                .state = gate_state_load(one.dir, &(struct error){0})};
        if (!last_pass_fits(one.state, r->state)) {
            last.has_later |=
                last.state == NULL && one.state != NULL &&
                gate_outcome_is(one.state->outcome, STATUS_PASSED) &&
                strcmp(one.state->started_at ?: "",
                       r->state->started_at ?: "") < 0;
            continue;
        }
        same_suite = string_is(one.state->plan.suite, r->state->plan.suite);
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
candidate_add_list(struct doc *parent, const char *label,
                   const struct strings *lines)
{
    struct doc *to = doc_fact(parent, label, NULL);

    if (lines->count == 1) {
        buf_puts(&to->text, lines->items[0]);
        return;
    }
    for (size_t i = 0; i < lines->count && i < CANDIDATE_FILES_MAX; i++) {
        if (i == CANDIDATE_LINES_SHOWN)
            to = doc_add(to, DOC_FOLD, "%zu more", lines->count - i);
        doc_item(to, NULL, "%s", lines->items[i]);
    }
    if (lines->count > CANDIDATE_FILES_MAX)
        doc_item(to, NULL, "...");
}

static void
candidate_add_commit(struct doc *line, const struct gate_commit *commit)
{
    size_t len = strspn(commit->id, "0123456789abcdef");
    struct doc *id =
        doc_add(line, DOC_CODE, "%.*s",
                len > CANDIDATE_DIGEST_LEN ? CANDIDATE_DIGEST_LEN : INT_MAX,
                commit->id);

    string_set(&id->tooltip, commit->id);
    if (commit->subject != NULL)
        doc_add(line, DOC_PLAIN, " %s", commit->subject);
    if (commit->dirty) {
        doc_add(line, DOC_PLAIN, " ");
        doc_add(line, DOC_STRONG, "(with uncommitted changes)");
    }
}

/* A run that did not record the version adds no further build. */
static void
candidate_add_builds(struct doc *parent, const struct builds *all)
{
    CLEANUP(strings_release) struct strings lines = {0}, inputs = {0};

    for (int bare = 0; bare < 2; bare++)
        for (size_t i = 0; i < all->count; i++) {
            const char *const *parts = all->subjects[i].build.parts;
            const char *version = parts[BUILD_VERSION] ?: "";
            CLEANUP_FREE char *line =
                xasprintf("%.*s %s", CANDIDATE_DIGEST_LEN,
                          parts[BUILD_INPUTS] ?: "", version);

            if ((version[0] == '\0') == bare &&
                (strings_add(&inputs, parts[BUILD_INPUTS] ?: "") || !bare))
                strings_add(&lines, line);
        }
    candidate_add_list(parent, "build", &lines);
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
candidate_add_changes(const struct gate_report *r, struct doc *parent,
                      const struct last_pass *last, const struct builds *now)
{
    const struct gate_plan *was = &last->state->plan, *is = &r->state->plan;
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
                         r->state->ordeal);
    candidate_add_list(parent, "changed since", &changes);
}

/* Returns the fact. 'dir' may be NULL: a CI job keeps the record of findings,
 * but no gates. */
static struct doc *
candidate_add_pass(const struct gate_report *r, struct doc *parent, bool of_row,
                   const char *dir, const char *started_at,
                   const struct gate_commit *commit)
{
    CLEANUP(strings_release)
    struct strings commits = commit_log_since(&r->state->plan, commit->id);
    struct doc *fact =
        doc_fact(parent, of_row ? "this row last passed" : "last pass", NULL);

    report_link(fact, dir, started_at);
    if (commit->id != NULL) {
        doc_add(fact, DOC_PLAIN, ", at ");
        candidate_add_commit(fact, commit);
    }
    candidate_add_list(parent,
                       commits.count >= COMMIT_LOG_MAX ? "newest commits"
                       : of_row ? "commits since it passed"
                                : "commits since",
                       &commits);
    return fact;
}

/* 'good' is the commit of the last pass, or NULL. */
static void
candidate_add_suspects(const struct gate_report *r, struct doc *fact,
                       const char *good)
{
    const struct gate_commit *now = &r->state->plan.commit;
    CLEANUP(strings_release)
    struct strings commits = commit_log_since(&r->state->plan, good);
    struct doc *to = fact;

    if (now->id == NULL)
        return;
    if (good == NULL)
        buf_printf(&fact->text, "any up to %.*s, since no pass is on record",
                   CANDIDATE_DIGEST_LEN, now->id);
    else if (string_is(good, now->id))
        buf_puts(&fact->text, now->dirty ? "the uncommitted changes"
                                         : "none is new: this commit has "
                                           "passed before, so the bug is rare");
    else if (commits.count == 0)
        buf_printf(&fact->text, "those after %.*s, up to %.*s",
                   CANDIDATE_DIGEST_LEN, good, CANDIDATE_DIGEST_LEN, now->id);
    for (size_t i = 0; i < commits.count; i++) {
        if (i == CANDIDATE_SUSPECTS_SHOWN && commits.count > i + 1)
            to = doc_add(fact, DOC_FOLD, "%zu%s more since the last pass",
                         commits.count - i,
                         commits.count >= COMMIT_LOG_MAX ? " or" : "");
        doc_item(to, NULL, "%s", commits.items[i]);
    }
}

void
report_add_candidate(const struct gate_report *r, struct doc *suspects)
{
    CLEANUP(last_pass_release) struct last_pass of_row = {0};
    CLEANUP(last_pass_release)
    struct last_pass last = last_pass_find(r, &of_row);
    CLEANUP(builds_release)
    struct builds now = candidate_builds(r->source->ledger);
    const struct tracked_finding *open = last_pass_limit(r->state);
    struct doc *s = doc_add(r->root, DOC_SECTION, "What was tested");
    struct doc *fact = doc_fact(doc_only(s, DOC_FILES), "commit", NULL),
               *pass = NULL;

    if (r->state->plan.commit.id == NULL)
        buf_puts(&fact->text,
                 "unknown: no git checkout, and no $ORDEAL_COMMIT");
    else
        candidate_add_commit(fact, &r->state->plan.commit);
    candidate_add_builds(doc_mark(s, "candidate", NULL), &now);
    if (of_row.state != NULL && !string_is(of_row.dir, last.dir))
        candidate_add_pass(r, s, true, of_row.dir, of_row.state->started_at,
                           &of_row.state->plan.commit);
    if (last.state != NULL) {
        pass = candidate_add_pass(r, s, false, last.dir, last.state->started_at,
                                  &last.state->plan.commit);
        candidate_add_changes(r, s, &last, &now);
    } else if (open != NULL && open->good_at != NULL) {
        pass =
            candidate_add_pass(r, s, false, NULL, open->good_at,
                               &(struct gate_commit){.id = open->good_commit});
    } else {
        doc_fact(s, "last pass",
                 "none %s (gates with --only or --nemesis do not count)",
                 open != NULL ? "before the open finding"
                              : "in this output directory");
    }
    if (pass != NULL && open != NULL && (last.has_later || last.state == NULL))
        doc_add(pass, DOC_DIM, " (any later pass may have been luck)");
    if (suspects != NULL)
        candidate_add_suspects(r, suspects,
                               last.state != NULL ? last.state->plan.commit.id
                               : open != NULL     ? open->good_commit
                                                  : NULL);
}
