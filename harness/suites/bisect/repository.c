/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/text/redact.h"
#include "harness/suites/bisect/repository.h"
#include "harness/suites/ledger/git.h"

/* Returns the commit's id, or NULL. The caller frees. */
static char *
repository_resolve(const char *checkout, const char *revision,
                   struct error *err)
{
    CLEANUP_FREE char *commit = xasprintf("%s^{commit}", revision);
    CLEANUP(strings_release)
    struct strings id =
        git_ask(checkout,
                GIT("rev-parse", "--verify", "--end-of-options", commit), NULL);

    if (id.count == 1)
        return xstrdup(id.items[0]);
    error_set(err, ERROR_CONFIG,
              "git finds no commit '%.100s' in %s; a shallow clone needs 'git "
              "fetch --unshallow'",
              revision, checkout);
    return NULL;
}

int
repository_find_ends(struct bisect_state *s, const char *good, const char *bad,
                     struct error *err)
{
    CLEANUP(strings_release) struct strings base = {0};

    if (git_check(s->checkout, err) < 0 ||
        (s->bad = repository_resolve(s->checkout, bad, err)) == NULL)
        return -1;
    if (good == NULL)
        return 0;
    if ((s->good = repository_resolve(s->checkout, good, err)) == NULL)
        return -1;
    base = git_ask(s->checkout, GIT("merge-base", s->good, s->bad), NULL);
    if (base.count == 0 || string_is(base.items[0], s->bad))
        return error_set(err, ERROR_CONFIG,
                         "--good: '%.100s' is not older than the bad commit, "
                         "'%.100s'",
                         good, bad);
    string_set(&s->good, base.items[0]);
    return 0;
}

int
repository_load_history(const struct bisect_state *s, struct bisect_history *h,
                        struct error *err)
{
    CLEANUP_FREE char *limit = xasprintf("-%d", BISECT_COMMITS_MAX);
    CLEANUP(strings_release)
    struct strings lines =
        git_ask(s->checkout,
                GIT("log", limit, "--date-order", "--format=%H%n%P%n%s",
                    "--end-of-options", s->bad, "--"),
                NULL);

    for (size_t i = 0; i + 2 < lines.count; i += 3) {
        char *subject = lines.items[i + 2];

        redact_value(subject, strlen(subject));
        string_set(&DICT_PUT(h->commits, lines.items[i])->subject, subject);
    }
    for (size_t i = 0; i < h->commits.count; i++)
        for (char *rest = lines.items[3 * i + 1]; rest != NULL;) {
            struct bisect_commit *parent =
                DICT_GET(h->commits, strsep(&rest, " "));

            if (parent != NULL)
                LIST_ADD(h->commits.items[i]->parents, parent);
        }
    if (h->commits.count == 0)
        return git_check(s->checkout, err)
                   ?: error_set(err, ERROR_CONFIG,
                                "git finds no history of %.64s in %s", s->bad,
                                s->checkout);
    h->good = DICT_GET(h->commits, s->good);
    if (s->good != NULL && h->good == NULL)
        return error_set(err, ERROR_CONFIG,
                         "--good: it lies over %d commits before the bad one",
                         BISECT_COMMITS_MAX);
    bisect_history_seal(h);
    return 0;
}
