/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the files that a service may take its settings from: those beside
 * system.yaml, and those at and below the paths that it names. Every command
 * does this at its start, so it goes by names, and skips dependencies.
 */
#include "config.h"

#include <fnmatch.h>
#include <fts.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/output.h"
#include "base/secrets/description.h"
#include "base/secrets/list.h"
#include "base/secrets/recognize.h"

/* As deep as services/api/src/main/resources/config/application.yml. */
static constexpr int FILES_DEPTH_MAX = 7;
static constexpr size_t FILES_BYTES_MAX = 256 << 10;

/* Patterns of fnmatch(3), in any case. */
#define FILES_SKIPPED                                                          \
    "@(.git|.hg|.cache|.tox|.mypy_cache|__pycache__|node_modules|vendor|deps|" \
    "bower_components|@(site|dist)-packages|python3.+([0-9])|conda-meta|"      \
    "include|doc|docs|man|locale?(s)|i18n|test?(s)|testdata|fixtures|runs)"
#define FILES_SETTINGS                                                         \
    "@(.*rc|.git-credentials|*settings*.py|*.@(yaml|yml|toml|ini|conf|cnf|"    \
    "cfg|config|properties|json|json5|jsonc|xml|hcl|edn|acl|sql|cql))"
#define FILES_CODE "*.@(py|js|mjs|cjs|ts|go|rb|rs|c|h|java|kt|php|ex)"
#define FILES_PRIVATE_DIRECTORY "?(.)@(secret|credential)?(s)"

struct files {
    const char *home; /* or NULL */
    const char *open; /* the description without its credentials */
    bool is_copied;   /* the current path is one of "files" */
};

static bool
files_is(const char *pattern, const char *name)
{
    return fnmatch(pattern, name, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static bool
files_is_new(const char *path, int depth)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static json_t *seen;
    CLEANUP_FREE char *key = xasprintf("%d %s", depth, path);
    bool is_new;

    pthread_mutex_lock(&lock);
    seen = seen ?: json_object();
    is_new = json_object_get(seen, key) == NULL;
    json_object_set_new_nocheck(seen, key, json_true());
    pthread_mutex_unlock(&lock);
    return is_new;
}

/* A file with one word, such as master.key, is that secret. Under any other
 * name it may be a version. */
static void
files_add_word(char *text, bool is_private)
{
    size_t len = strcspn(text, " \t\r\n"), name = strcspn(text, "=:");

    if (text[len + strspn(text + len, " \t\r\n")] != '\0' || *text == '{' ||
        (name < len && name + strspn(text + name, "=") < len))
        return;
    text[len] = '\0';
    if (is_private || !secrets_is_ordinary(text))
        secrets_add_found(text);
}

static void
files_read(const struct files *f, const char *path, bool in_private)
{
    const char *name = basename(path);
    bool is_private =
        (in_private || secrets_file_name(name)) && !files_is(FILES_CODE, name);
    bool may_be_word = f->is_copied && strchr(name, '.') == NULL;
    CLEANUP_FREE char *text = NULL;
    size_t len = 0;
    struct stat st;

    if ((!is_private && !may_be_word && !files_is(FILES_SETTINGS, name)) ||
        strcmp(name, "system.yaml") == 0 || stat(path, &st) < 0 ||
        !S_ISREG(st.st_mode))
        return;
    text = file_read(path, FILES_BYTES_MAX, &len, &(struct error){0});
    if (text == NULL)
        return;
    len = secrets_narrow(text, len);
    text[len] = '\0';
    if (!secrets_is_text(text, len))
        return;
    if (is_private || secrets_text_key(text, len))
        secrets_add_values(text, f->open);
    else
        secrets_add_credentials(text);
    if (is_private || may_be_word)
        files_add_word(text, is_private);
}

static bool
files_skips(const FTSENT *dir)
{
    CLEANUP_FREE char *mark = xasprintf("%s/pyvenv.cfg", dir->fts_path);

    return files_is(FILES_SKIPPED, dir->fts_name) || path_exists(mark) ||
           (dir->fts_parent->fts_number != 0 && output_owns(dir->fts_path));
}

static void
files_walk(const struct files *f, const char *path, int depth)
{
    CLEANUP_FREE char *root = realpath(path, NULL);
    FTS *tree = root == NULL || !files_is_new(root, depth + f->is_copied)
                    ? NULL
                    : fts_open((char *[]){root, NULL},
                               FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, NULL);

    if (tree == NULL)
        return;
    for (FTSENT *e; (e = fts_read(tree)) != NULL;) {
        CLEANUP_FREE char *above =
            xasprintf("%.*s", (int)(basename(e->fts_path) - e->fts_path) - 1,
                      e->fts_path);

        if (e->fts_info == FTS_D && e->fts_level > 0 &&
            (e->fts_level >= depth || files_skips(e)))
            fts_set(tree, e, FTS_SKIP);
        else if (e->fts_info == FTS_D)
            e->fts_number = output_is_in(e->fts_path);
        else if (e->fts_info != FTS_DP)
            files_read(f, e->fts_path,
                       files_is(FILES_PRIVATE_DIRECTORY, basename(above)));
    }
    fts_close(tree);
}

static void
files_visit(const struct key_value *v, void *context)
{
    struct files *f = context;
    const char *given = json_string_value(v->value) ?: "";
    CLEANUP_FREE char *path =
        xasprintf("%s/%s", given[0] == '/' ? "" : f->home ?: ".", given);

    f->is_copied = strcmp(v->key->name, "files") == 0;
    if (given[0] != '\0' &&
        ((v->key->type & KEY_PATH) != 0 || v->key->build == KEY_BUILD_USED))
        files_walk(f, path, FILES_DEPTH_MAX);
}

void
secrets_add_files(const json_t *params)
{
    json_auto_t *masked = secrets_mask_description(params);
    CLEANUP_FREE char *open = json_dumps(masked, JSON_COMPACT);
    struct files f = {.home = json_get_string(params, "directory"),
                      .open = open ?: ""};

    if (f.home != NULL && !secrets_is_shipped(params))
        files_walk(&f, f.home, 1);
    keys_visit(params, AT_TOP, files_visit, &f);
}
