/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <libgen.h>
#include <string.h>
#include <sys/stat.h>

#include "base/log.h"
#include "base/text/redact.h"
#include "harness/suites/ledger/git.h"
#include "harness/suites/tracking/commit.h"

char *
commit_directory_of(const char *name)
{
    CLEANUP_FREE char *path =
        name != NULL && scenario_is_file(name) ? realpath(name, NULL) : NULL;
    struct stat st;

    if (path == NULL || stat(path, &st) < 0)
        return NULL;
    return xstrdup(S_ISDIR(st.st_mode) ? path : dirname(path));
}

char *
commit_find_checkout(const struct gate_plan *plan)
{
    return commit_directory_of(plan->target.system)
               ?: commit_directory_of(plan->sources.count > 0
                                          ? plan->sources.items[0]->name
                                          : NULL);
}

static bool
commit_cut_dirty(char *id)
{
    char *dash = strrchr(id, '-');

    if (!string_is(dash, COMMIT_DIRTY))
        return false;
    *dash = '\0';
    return true;
}

struct gate_commit
commit_of_checkout(const char *dir)
{
    CLEANUP(strings_release)
    struct strings head =
        git_ask(dir, GIT("log", "-1", "--format=%H%n%s"), NULL);
    CLEANUP(strings_release) struct strings edits = {0};
    struct error refusal = {0};
    bool dirty;

    if (head.count == 0 && git_check(dir, &refusal) < 0)
        log_warning("findings", "%s; without git, all branches count as one",
                    refusal.text);
    if (head.count > 0)
        edits = git_ask(dir, GIT("status", "--porcelain", "-uno"), NULL);
    else
        head = git_split_lines(getenv("ORDEAL_COMMIT") ?: "");
    dirty =
        edits.count > 0 || (head.count > 0 && commit_cut_dirty(head.items[0]));
    if (head.count > 1)
        redact_value(head.items[1], strlen(head.items[1]));
    return (struct gate_commit){
        .id = head.count > 0 ? xstrdup(head.items[0]) : NULL,
        .subject = head.count > 1 ? xstrdup(head.items[1]) : NULL,
        .dirty = dirty};
}

void
commit_note(struct gate_plan *plan)
{
    CLEANUP_FREE char *dir = commit_find_checkout(plan);

    free(plan->commit.id);
    free(plan->commit.subject);
    plan->commit = commit_of_checkout(dir);
}

struct strings
commit_log_since(const struct gate_plan *plan, const char *older)
{
    CLEANUP_FREE char *limit = xasprintf("-%d", COMMIT_LOG_MAX);
    CLEANUP_FREE char *dir = commit_find_checkout(plan), *range = NULL;
    struct strings lines;

    if (older == NULL || plan->commit.id == NULL)
        return (struct strings){0};
    range = xasprintf("%s..%s", older, plan->commit.id);
    lines = git_ask(
        dir,
        GIT("log", limit, "--format=%h %s", "--end-of-options", range, "--"),
        NULL);
    FOR_EACH (line, lines)
        redact_value(line, strlen(line));
    return lines;
}
