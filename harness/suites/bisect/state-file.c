/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/schema.h"
#include "harness/suites/bisect/state.h"
#include "harness/suites/shrink/report.h"

static const char *const progress_names[] = {"unfinished", "finished", NULL};

#define SCHEMA_OF struct bisect_state
static const struct schema state_schema = SCHEMA(
    MEMBER_AS("ordeal-bisect", format), MEMBER_WORD(state, progress_names),
    MEMBER(started_at), MEMBER(checkout), MEMBER(bad), MEMBER(good),
    MEMBER(build), MEMBER(scenario), MEMBER(plan), MEMBER(options),
    MEMBER(signatures), MEMBER(tried), MEMBER(worktree), MEMBER(spent_ms));
#undef SCHEMA_OF

int
bisect_state_load(struct bisect_state *s, const char *dir, struct error *err)
{
    if (schema_load_file(&state_schema, dir, BISECT_FILE, s) != SCHEMA_WHOLE ||
        s->format != BISECT_FORMAT || s->checkout == NULL || s->bad == NULL ||
        !json_is_object(s->scenario))
        return error_set(err, ERROR_CONFIG,
                         "%s: no " BISECT_FILE " that ordeal " PACKAGE_VERSION
                         " can read",
                         dir);
    return 0;
}

int
bisect_state_save(const struct bisect_state *s, const char *dir,
                  struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BISECT_FILE, dir);

    return shrink_save_json(path, schema_save(&state_schema, s), err);
}

void
bisect_state_release(struct bisect_state *s)
{
    schema_release(&state_schema, s);
}
