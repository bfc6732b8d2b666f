/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/buf.h"
#include "harness/suites/findings/lineage.h"
#include "harness/suites/ledger/git.h"

#define LINEAGE_SHA1_LEN 40
/* An amend or a rebase keeps the author, the date and usually the subject. */
#define LINEAGE_CHANGE "--format=%at %ae %s"
#define LINEAGE_CHANGES_MAX "-10000"

static void
lineage_add_inputs(struct counts *inputs, const struct night *n)
{
    FOR_EACH (b, n->builds)
        if (b->parts[BUILD_INPUTS] != NULL)
            counts_add(inputs, b->parts[BUILD_INPUTS], 1);
}

static bool
lineage_has_inputs(const struct counts *inputs, const struct night *n)
{
    FOR_EACH (b, n->builds)
        if (counts_get(inputs, b->parts[BUILD_INPUTS]) > 0)
            return true;
    return false;
}

static bool
lineage_is_unmerged(const struct night *n, const struct night *other)
{
    FOR_EACH (commit, n->unmerged)
        if (strncmp(commit, other->commit ?: "", NIGHT_COMMIT_LEN) == 0)
            return true;
    return false;
}

/* ---- git ---- */

/* $ORDEAL_COMMIT may be any text. */
static bool
lineage_is_commit(const char *id)
{
    return id != NULL && strlen(id) >= LINEAGE_SHA1_LEN &&
           id[strspn(id, "0123456789abcdef")] == '\0';
}

static void
lineage_add_unmerged(struct night *n, const char *commit)
{
    CLEANUP_FREE char *brief = xasprintf("%.*s", NIGHT_COMMIT_LEN, commit);

    strings_append(&n->unmerged, brief);
}

/* A complete clone lacks only the commits of other branches. */
static void
lineage_find_unmerged(struct night *n, const char *head,
                      const struct counts *commits, const char *checkout)
{
    CLEANUP(buf_release) struct buf input = {.max = SIZE_MAX / 2};
    CLEANUP(strings_release) struct strings types = {0}, ahead = {0};

    FOR_EACH (commit, *commits)
        buf_printf(&input, "%s\n", commit->name);
    types = git_ask(checkout, GIT("cat-file", "--batch-check=%(objecttype)"),
                    buf_text(&input));
    if (types.count != commits->count)
        return;
    buf_reset(&input);
    for (size_t i = 0; i < types.count; i++)
        if (string_is(types.items[i], "commit"))
            buf_printf(&input, "%s\n", commits->items[i]->name);
        else
            lineage_add_unmerged(n, commits->items[i]->name);
    buf_printf(&input, "^%s\n", head);
    ahead = git_ask(checkout, GIT("rev-list", "--stdin"), buf_text(&input));
    FOR_EACH (commit, ahead)
        if (counts_get(commits, commit) > 0)
            lineage_add_unmerged(n, commit);
}

static struct counts
lineage_list_changes(const char *checkout, const char *head, const char *limit)
{
    CLEANUP(strings_release)
    struct strings lines =
        git_ask(checkout, GIT("log", limit, LINEAGE_CHANGE, head, "--"), NULL);
    struct counts changes = {0};

    FOR_EACH (line, lines) {
        struct digest d = digest_of(line, strlen(line));

        d.hex[NIGHT_COMMIT_LEN] = '\0';
        counts_add(&changes, d.hex, 1);
    }
    return changes;
}

/* A rewritten commit keeps its failures, but must show its fixes again. */
static void
lineage_adopt_rewritten(struct night *n, const char *head,
                        const struct nights *all, const char *checkout)
{
    CLEANUP(counts_release)
    struct counts changes =
        lineage_list_changes(checkout, head, LINEAGE_CHANGES_MAX);

    FOR_EACH (other, *all) {
        if (counts_get(&changes, other->change) != 1 || other->commit == NULL ||
            !night_has_failure(other, NULL))
            continue;
        for (size_t i = n->unmerged.count; i-- > 0;)
            if (strncmp(n->unmerged.items[i], other->commit,
                        NIGHT_COMMIT_LEN) == 0)
                free(list_remove(&n->unmerged.list, i));
    }
}

/* A line of a raw diff is ":MODE MODE ID ID STATUS PATH". */
static size_t
lineage_status_at(const char *line)
{
    int at = 0;

    sscanf(line, "%*s %*s %*s %*s %n", &at);
    return (size_t)at;
}

static struct strings
lineage_diff(const char *checkout, const char *from, const char *dots,
             const char *to)
{
    CLEANUP_FREE char *range = xasprintf("%s%s%s", from, dots, to);

    return git_ask(checkout,
                   GIT("diff", "--raw", "--no-abbrev", "--no-renames",
                       "--no-relative", "--ignore-submodules=none", range,
                       "--"),
                   NULL);
}

/* Returns 0 if the clone lacks the branch, or 'head' has one of its files as
 * the branch has it, or has lost one and so may have moved it. */
static int64_t
lineage_hash_branch_files(const char *checkout, const char *head,
                          const char *branch)
{
    CLEANUP(strings_release)
    struct strings changed = lineage_diff(checkout, head, "...", branch);
    CLEANUP(strings_release)
    struct strings apart = lineage_diff(checkout, branch, "..", head);
    CLEANUP(counts_release) struct counts statuses = {0};
    CLEANUP(buf_release) struct buf own = {.max = SIZE_MAX / 2};
    size_t count = 0;
    struct digest d;

    FOR_EACH (line, changed)
        if (strlen(line) > lineage_status_at(line))
            counts_add(&statuses, line + lineage_status_at(line) + 1,
                       line[lineage_status_at(line)]);
    FOR_EACH (line, apart) {
        const char *status = line + lineage_status_at(line);
        int64_t on_branch =
            *status == '\0' ? 0 : counts_get(&statuses, status + 1);

        if (on_branch == 0 || (*status == 'D' && on_branch != 'A'))
            continue;
        buf_puts(&own, line);
        count++;
    }
    if (count == 0 || count != changed.count)
        return 0;
    d = digest_of(buf_text(&own), own.len);
    d.hex[NIGHT_COMMIT_LEN] = '\0';
    return strtoll(d.hex, NULL, 16);
}

static void
lineage_note_branch_files(struct night *n, const char *head,
                          const struct nights *all, const char *checkout)
{
    CLEANUP(strings_release) struct strings asked = {0};

    FOR_EACH (other, *all) {
        int64_t hash = 0;

        if (lineage_is_commit(other->commit) && lineage_is_unmerged(n, other) &&
            night_has_failure(other, NULL) &&
            strings_add(&asked, other->commit))
            hash = lineage_hash_branch_files(checkout, head, other->commit);
        if (hash != 0)
            counts_add(&n->branch_files, other->commit, hash);
    }
}

void
lineage_ask_git(struct night *n, const char *head, const struct nights *all,
                const char *checkout)
{
    CLEANUP(strings_release) struct strings shallow = {0}, depth = {0};
    CLEANUP(counts_release) struct counts commits = {0}, ran = {0}, own = {0};

    counts_release(&n->branch_files);
    if (!lineage_is_commit(head))
        return;
    shallow =
        git_ask(checkout, GIT("rev-parse", "--is-shallow-repository"), NULL);
    n->shallow = strings_have(&shallow, "true");
    if (strings_have(&shallow, "false"))
        depth = git_ask(checkout, GIT("rev-list", "--count", head, "--"), NULL);
    if (depth.count != 1)
        return;
    n->depth = strtoll(depth.items[0], NULL, 10);
    own = lineage_list_changes(checkout, head, "-1");
    if (own.count > 0 && string_is(head, n->commit))
        string_set(&n->change, own.items[0]->name);
    strings_release(&n->unmerged);
    /* Only builds with runs on record can change a state. */
    FOR_EACH (other, *all)
        if (other->runs.count > 0)
            lineage_add_inputs(&ran, other);
    FOR_EACH (other, *all)
        if ((other->runs.count > 0 || lineage_has_inputs(&ran, other)) &&
            lineage_is_commit(other->commit))
            counts_add(&commits, other->commit, 1);
    if (commits.count > 0)
        lineage_find_unmerged(n, head, &commits, checkout);
    if (n->unmerged.count > 0)
        lineage_adopt_rewritten(n, head, all, checkout);
    if (n->release && !n->dirty)
        lineage_note_branch_files(n, head, all, checkout);
}

/* ---- the nights that count ---- */

bool
lineage_same_build(const struct build *a, const struct build *b)
{
    for (enum build_part part = 0; part < BUILD_PART_COUNT; part++)
        if (a->parts[part] != NULL && b->parts[part] != NULL)
            return !build_differs(a, b);
    return false;
}

bool
lineage_share_build(const struct night *a, const struct night *b)
{
    FOR_EACH (one, a->builds)
        FOR_EACH (other, b->builds) {
            const struct build x = night_build_borrow(one),
                               y = night_build_borrow(other);

            if (lineage_same_build(&x, &y))
                return true;
        }
    return a == b;
}

bool
lineage_branch_stayed_out(const struct night *earlier, const struct night *n,
                          const struct night *branch)
{
    int64_t hash = counts_get(&n->branch_files, branch->commit);

    return !branch->dirty && hash != 0 &&
           hash == counts_get(&earlier->branch_files, branch->commit);
}

static bool
lineage_share_knobs(const struct night *n, const struct night *other)
{
    return json_equal(n->knobs ?: json_null(), other->knobs ?: json_null());
}

static bool
lineage_has_subject(const struct night *n, const struct night *other)
{
    FOR_EACH (system, n->systems)
        if (strings_have(&other->systems, system))
            return lineage_share_knobs(n, other);
    return false;
}

struct lineage_place {
    int64_t depth;
    const struct night *night;
};

static int
lineage_compare(const void *left, const void *right)
{
    const struct lineage_place *a = left, *b = right;

    if (a->depth != b->depth)
        return a->depth > b->depth ? 1 : -1;
    if (a->night->started_s != b->night->started_s)
        return a->night->started_s > b->night->started_s ? 1 : -1;
    return strcmp(a->night->directory, b->night->directory);
}

/* A night without a depth follows all that began before it. None lies deeper
 * than 'n'. */
static void
lineage_sort(struct nights *own, const struct night *n)
{
    CLEANUP_FREE struct lineage_place *places =
        xcalloc(own->count + 1, sizeof(*places));
    int64_t deepest = 0;

    for (size_t i = 0; i < own->count; i++)
        places[i].night = own->items[i];
    qsort(places, own->count, sizeof(*places), lineage_compare);
    for (size_t i = 0; i < own->count; i++) {
        places[i].depth =
            MIN(places[i].night->depth ?: deepest, n->depth ?: INT64_MAX);
        deepest = MAX(deepest, places[i].depth);
    }
    qsort(places, own->count, sizeof(*places), lineage_compare);
    for (size_t i = 0; i < own->count; i++)
        own->items[i] = places[i].night;
}

bool
lineage_is_foreign(const struct lineage *l, const struct night *n,
                   const struct night *other, const struct night_runs *r)
{
    FOR_EACH (unmerged, l->unmerged)
        if (unmerged == other)
            return true;
    return !strings_have(&n->systems, r->system);
}

static bool
lineage_has_foreign_runs(const struct lineage *l, const struct night *n,
                         const struct night *other)
{
    FOR_EACH (r, other->runs)
        if (lineage_is_foreign(l, n, other, r))
            return other != n && lineage_share_knobs(n, other);
    return false;
}

static int
lineage_compare_starts(const void *left, const void *right)
{
    return lineage_compare(
        &(struct lineage_place){.night = *(const struct night *const *)left},
        &(struct lineage_place){.night = *(const struct night *const *)right});
}

struct lineage
lineage_of(const struct night *n, const struct nights *all)
{
    CLEANUP(counts_release) struct counts tested = {0};
    struct nights own = {0};
    struct lineage l = {0};

    FOR_EACH (other, *all)
        if (other == n || !lineage_is_unmerged(n, other))
            lineage_add_inputs(&tested, other);
    FOR_EACH (other, *all) {
        if (other != n && !lineage_has_subject(n, other))
            continue;
        if (other != n && lineage_is_unmerged(n, other) &&
            !lineage_has_inputs(&tested, other))
            LIST_ADD(l.unmerged, other);
        else
            LIST_ADD(own, other);
    }
    FOR_EACH (other, *all)
        if (n->release && lineage_has_foreign_runs(&l, n, other))
            LIST_ADD(l.nights, other);
    l.foreign_count = l.nights.count;
    if (l.foreign_count > 1)
        qsort(l.nights.items, l.foreign_count, sizeof(*l.nights.items),
              lineage_compare_starts);
    lineage_sort(&own, n);
    FOR_EACH (other, own) {
        LIST_ADD(l.nights, other);
        if (!other->dirty)
            lineage_add_inputs(&l.committed, other);
    }
    list_release(&own.list);
    return l;
}

/* Some builds always change tracked files, and their passes must add up too. */
bool
lineage_trusts(const struct lineage *l, const struct night *n,
               const struct night *other)
{
    if (n->release && n->commit != NULL && n->depth == 0 && !other->release &&
        !lineage_share_build(n, other))
        return false;
    return !other->dirty || n->dirty ||
           lineage_has_inputs(&l->committed, other);
}

void
lineage_release(struct lineage *l)
{
    counts_release(&l->committed);
    list_release(&l->nights.list);
    list_release(&l->unmerged.list);
}
