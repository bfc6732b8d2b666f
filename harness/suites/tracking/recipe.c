/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <libgen.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/paths.h"
#include "base/text/quote.h"
#include "base/yaml.h"
#include "harness/scenario/scenario.h"
#include "harness/suites/ledger/git.h"
#include "harness/suites/tracking/recipe.h"

/* So many files of variants can build on one another. */
static constexpr int RECIPE_VARIANTS_MAX = 8;

static json_t *
recipe_read(const char *dir, const char *name, const char *commit)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    CLEANUP_FREE char *object = xasprintf("%s:./%s", commit ?: "", name);
    CLEANUP(buf_release) struct buf text = {.max = SIZE_MAX / 2};
    CLEANUP(strings_release) struct strings lines = {0};

    if (commit == NULL)
        return yaml_load_file(path, &(struct error){0});
    lines = git_ask(dir, GIT("cat-file", "blob", object), NULL);
    FOR_EACH (line, lines)
        buf_printf(&text, "%s\n", line);
    return yaml_load_text(path, buf_text(&text), text.len, &(struct error){0});
}

struct recipe
recipe_of(const char *system, const char *commit)
{
    CLEANUP_FREE char *next = xstrdup_or_null(system);
    struct recipe r = {0};

    for (int i = 0; i <= RECIPE_VARIANTS_MAX && r.command == NULL &&
                    next != NULL && scenario_is_file(next);
         i++) {
        CLEANUP_FREE char *inner = xasprintf("%s/system.yaml", next);
        CLEANUP_FREE char *file =
            realpath(path_exists(inner) ? inner : next, NULL);
        CLEANUP_FREE char *name = NULL;

        if (file == NULL)
            break;
        recipe_release(&r);
        name = xstrdup(strrchr(file, '/') + 1);
        r.dir = xstrdup(dirname(file));
        r.keys = recipe_read(r.dir, name, commit);
        r.command = xstrdup_or_null(keys_text(r.keys, AT_TOP, "build"));
        string_set(&next, json_get_string(r.keys, "name"));
    }
    return r;
}

void
recipe_release(struct recipe *r)
{
    free(TAKE(r->dir));
    free(TAKE(r->command));
    json_decref(TAKE(r->keys));
}

void
recipe_put(struct buf *out, const struct recipe *r, const char *from)
{
    CLEANUP(buf_release) struct buf script = {.max = SIZE_MAX / 2};
    CLEANUP(buf_release) struct buf escaped = {.max = SIZE_MAX / 2};
    CLEANUP_FREE char *dir = path_from(from, r->dir);
    size_t len = strlen(r->command);

    if (!string_is(dir, ".")) {
        buf_puts(&script, dir[0] == '/' ? "cd " : "cd ./");
        text_shell_word(&script, dir);
        buf_puts(&script, "; ");
    }
    while (len > 0 && isspace((unsigned char)r->command[len - 1]))
        len--;
    buf_append(&script, r->command, len);
    buf_puts(out, "sh -ec ");
    if (strchr(buf_text(&script), '\n') == NULL) {
        text_shell_word(out, buf_text(&script));
        return;
    }
    for (const char *c = buf_text(&script); *c != '\0'; c++)
        if (*c == '\n' || *c == '\\')
            buf_puts(&escaped, *c == '\n' ? "\\n" : "\\\\");
        else
            buf_append(&escaped, c, 1);
    buf_puts(out, "\"$(printf %b ");
    text_shell(out, buf_text(&escaped));
    buf_puts(out, ")\"");
}

/* 'keys' are those of the system, or of a role. */
static void
recipe_list_programs(const json_t *keys, struct strings *paths)
{
    const char *client = json_get_text(keys, "client"), *name;
    CLEANUP_FREE char *word =
        xasprintf("%.*s", (int)strcspn(client, " "), client);
    json_t *value;

    if (json_get_string(keys, "binary") != NULL)
        strings_add(paths, json_get_string(keys, "binary"));
    json_object_foreach (json_object_get(keys, "files"), name, value)
        if (json_is_string(value))
            strings_add(paths, json_string_value(value));
    if (strchr(word, '/') != NULL)
        strings_add(paths, word);
    json_object_foreach (json_object_get(keys, "roles"), name, value)
        recipe_list_programs(value, paths);
}

static bool
recipe_git_lists(const char *dir, const char *which, const char *path)
{
    CLEANUP(strings_release)
    struct strings found = git_ask(
        dir, GIT("--literal-pathspecs", "ls-files", which, "--", path), NULL);

    return found.count > 0;
}

char *
recipe_find_untracked(const struct recipe *r)
{
    CLEANUP(strings_release) struct strings paths = {0};

    recipe_list_programs(r->keys, &paths);
    FOR_EACH (path, paths)
        if (!recipe_git_lists(r->dir, "--cached", path) &&
            recipe_git_lists(r->dir, "--others", path))
            return xstrdup(path);
    return NULL;
}
