/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A gate's rows are fixed when it begins. If the suite or a scenario file is
 * edited later, they no longer stand for it, and a resumed gate must not pass.
 */
#include "config.h"

#include <sys/stat.h>

#include "base/file.h"
#include "base/parse.h"
#include "base/yaml.h"
#include "harness/suites/gate/gate-internal.h"

/* A suite may come from a pipe, which can be read only once. */
static bool
sources_is_regular(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

/* Comments, layout and the description decide no result. */
static struct digest
sources_digest(const char *path)
{
    json_auto_t *root = yaml_load_file(path, &(struct error){0});

    json_object_del(root, "description");
    return digest_of_json(root);
}

static void
sources_add(struct gate_plan *plan, const char *name)
{
    struct named_text *source;

    if (!scenario_is_file(name) || !sources_is_regular(name) ||
        !utf8_valid(name, strlen(name)))
        return;
    source = DICT_PUT(plan->sources, name);
    if (source->text == NULL)
        source->text = xstrdup(sources_digest(name).hex);
}

void
gate_note_sources(struct gate_state *state, const char *suite)
{
    CLEANUP_FREE char *cwd = get_current_dir_name();

    if (cwd != NULL && utf8_valid(cwd, strlen(cwd)))
        state->plan.cwd = TAKE(cwd);
    sources_add(&state->plan, suite);
    FOR_EACH (row, state->rows)
        if (row->definition == NULL)
            sources_add(&state->plan, row->scenario);
}

void
gate_check_sources(struct gate *g)
{
    const struct gate_plan *plan = &g->state->plan;

    FOR_EACH (source, plan->sources) {
        CLEANUP_FREE char *path =
            path_exists(source->name)
                ? xstrdup(source->name)
                : xasprintf("%s/%s", plan->cwd ?: ".", source->name);

        /* A generated suite may be gone. The state has its rows. */
        if (sources_is_regular(path) &&
            !string_is(source->text, sources_digest(path).hex))
            gate_mark_stale(g, xasprintf("%s has changed since this gate "
                                         "began, so start a new gate",
                                         source->name));
    }
}
