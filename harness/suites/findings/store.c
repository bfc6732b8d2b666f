/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "harness/suites/findings/store.h"

#define STORE_FILES "files"
#define STORE_ID_LEN 6
#define STORE_KEY_LEN 16
#define STORE_FILE_BYTES_MAX (64u << 20)
#define STORE_SCANS_MAX 10
#define STORE_JSON (JSON_COMPACT | JSON_REAL_PRECISION(15))

void
night_store_release(struct night_store *s)
{
    FOR_EACH (stored, s->nights) {
        night_free_p(&stored->night);
        free(stored->path);
    }
    FOR_EACH (file, s->files)
        json_decref(file->content);
    dict_release(&s->nights.dict);
    dict_release(&s->files.dict);
    counts_release(&s->read);
    strings_release(&s->sources);
    strings_release(&s->damaged);
    free(TAKE(s->dir));
}

/* A file is one line, so git and editors can only add space at its end. */
static struct digest
store_checksum(const char *text)
{
    size_t len = strlen(text);
    struct digest d;

    while (len > 0 && strchr(" \r\n", text[len - 1]) != NULL)
        len--;
    d = digest_of(text, len);
    d.hex[STORE_KEY_LEN] = '\0';
    return d;
}

/* Returns the text of a file whose name has its checksum, or NULL. */
static char *
store_read_checked(const char *path)
{
    struct stat st;
    CLEANUP_FREE char *text =
        stat(path, &st) < 0 || !S_ISREG(st.st_mode) /* a FIFO would block */
            ? NULL
            : file_read(path, STORE_FILE_BYTES_MAX, NULL, &(struct error){0});

    return text != NULL &&
                   strstr(basename(path), store_checksum(text).hex) != NULL
               ? TAKE(text)
               : NULL;
}

static bool
store_write(struct night_store *s, const char *path, const char *text)
{
    CLEANUP_FREE char *dir =
        xasprintf("%.*s", (int)(strrchr(path, '/') - path), path);
    struct error err = {0};

    if (dir_make(dir, 0755, &err) == 0 &&
        file_write_atomic(path, text, strlen(text), 0644, &err) == 0)
        return true;
    if (s->failure.kind == ERROR_NONE)
        s->failure = err;
    return false;
}

/* ---- nights ---- */

static char *
store_name(const char *directory, const char *seed)
{
    return xasprintf("%s-%.*s", basename(directory), STORE_ID_LEN,
                     digest_of(seed, strlen(seed)).hex);
}

static struct stored_night *
store_place(struct night_store *s, const struct night *n)
{
    CLEANUP_FREE char *name = store_name(n->directory, n->seed);

    return DICT_PUT(s->nights, name);
}

const struct night *
night_store_find(const struct night_store *s, const char *directory,
                 const char *seed)
{
    CLEANUP_FREE char *name = store_name(directory, seed);
    const struct stored_night *stored = DICT_GET(s->nights, name);

    return stored == NULL ? NULL : stored->night;
}

const struct night *
night_store_find_directory(const struct night_store *store, const char *dir)
{
    FOR_EACH (stored, store->nights)
        if (string_is(stored->night->directory, basename(dir)))
            return stored->night;
    return NULL;
}

struct nights
night_store_list(const struct night_store *s)
{
    struct nights all = {0};

    FOR_EACH (stored, s->nights)
        LIST_ADD(all, stored->night);
    return all;
}

/* Two processes may have numbered revisions of one night. */
static bool
store_supersedes(const struct night *a, const struct night *b)
{
    return a->ledger_bytes != b->ledger_bytes
               ? a->ledger_bytes > b->ledger_bytes
               : a->revision > b->revision;
}

static bool
store_read_night(struct night_store *s, const char *dir, const char *path)
{
    CLEANUP(night_free_p) struct night *n = xcalloc(1, sizeof(*n));
    CLEANUP_FREE char *text = store_read_checked(path);
    struct stored_night *stored;

    if (text == NULL ||
        schema_load_file(&night_schema, dir, basename(path), n) !=
            SCHEMA_WHOLE ||
        !night_is_whole(n))
        return false;
    stored = store_place(s, n);
    if (stored->night == NULL || store_supersedes(n, stored->night)) {
        night_free_p(&stored->night);
        stored->night = TAKE(n);
        string_set(&stored->path, path);
    }
    return true;
}

/* Any other entry may be a night that was compressed, renamed or moved. */
static int
store_must_be_night(const struct dirent *e)
{
    return fnmatch("@(.*|" STORE_FILES "|lost+found|*.json.tmp.+([0-9]))",
                   e->d_name, FNM_EXTMATCH) != 0;
}

/* Unlike path_exists(), it also finds a link that leads nowhere. */
static bool
store_has_entry(const char *path)
{
    struct stat st;

    return lstat(path, &st) == 0;
}

/* Returns false if a file has vanished: a later revision has replaced it. */
static bool
store_scan(struct night_store *s, const char *dir)
{
    CLEANUP_FREE struct dirent **entries = NULL;
    int count = scandir(dir, &entries, store_must_be_night, alphasort);
    bool stable = true;

    if (count < 0 && (errno != ENOENT || store_has_entry(dir)))
        strings_add(&s->damaged, dir);
    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, entries[i]->d_name);

        if (counts_get(&s->read, entries[i]->d_name) > 0 ||
            store_read_night(s, dir, path))
            counts_add(&s->read, entries[i]->d_name, 1);
        else if (store_has_entry(path))
            strings_add(&s->damaged, path);
        else
            stable = false;
        free(entries[i]);
    }
    return stable;
}

void
night_store_read(struct night_store *s, const char *output)
{
    CLEANUP_FREE char *dir = xasprintf("%s/" STORE_DIR, output);

    strings_add(&s->sources, dir);
    for (int i = 0; i < STORE_SCANS_MAX; i++)
        if (store_scan(s, dir))
            return;
    strings_add(&s->damaged, dir);
}

static char *
store_format(const struct night *n)
{
    json_auto_t *json = schema_save(&night_schema, n);

    return json_dumps(json, STORE_JSON);
}

static bool
store_owns(const struct night_store *s, const char *path)
{
    return path != NULL && strncmp(path, s->dir, strlen(s->dir)) == 0 &&
           strrchr(path, '/') == path + strlen(s->dir);
}

static void
store_save(struct night_store *s, struct stored_night *stored)
{
    CLEANUP_FREE char *text = store_format(stored->night);
    CLEANUP_FREE char *path =
        xasprintf("%s/%s.%" PRId64 ".%s.json", s->dir, stored->name,
                  stored->night->revision, store_checksum(text).hex);

    if (!store_write(s, path, text))
        return;
    if (store_owns(s, stored->path))
        unlink(stored->path);
    string_set(&stored->path, path);
}

const struct night *
night_store_put(struct night_store *s, struct night *n)
{
    struct stored_night *stored = store_place(s, n);
    CLEANUP(night_free_p) struct night *old = stored->night;
    CLEANUP_FREE char *was = old == NULL ? NULL : store_format(old), *is = NULL;

    stored->night = n;
    n->revision = old == NULL ? 0 : old->revision;
    is = store_format(n);
    if (s->dir != NULL && !string_is(was, is)) {
        n->revision++;
        store_save(s, stored);
    }
    return n;
}

/* ---- files ---- */

static char *
store_file_path(const char *dir, const char *key)
{
    return xasprintf("%s/" STORE_FILES "/%s.yaml", dir, basename(key));
}

char *
night_store_put_file(struct night_store *s, const json_t *content)
{
    CLEANUP_FREE char *text = json_dumps(content, STORE_JSON), *path = NULL,
                      *saved = NULL;
    struct stored_file *file;

    if (text == NULL)
        return NULL;
    file = DICT_PUT(s->files, store_checksum(text).hex);
    if (file->content == NULL)
        file->content = json_deep_copy(content);
    path = store_file_path(s->dir ?: "", file->name);
    if (s->dir != NULL && (saved = store_read_checked(path)) == NULL)
        store_write(s, path, text);
    return xstrdup(file->name);
}

json_t *
night_store_get_file(struct night_store *s, const char *key)
{
    struct stored_file *file;

    if (key == NULL)
        return NULL;
    file = DICT_PUT(s->files, key);
    for (size_t i = 0; file->content == NULL && i < s->sources.count; i++) {
        CLEANUP_FREE char *path = store_file_path(s->sources.items[i], key);
        CLEANUP_FREE char *text = store_read_checked(path);

        file->content = json_loads(text, 0, NULL);
    }
    return file->content;
}

void
night_store_copy_sources(struct night_store *s)
{
    FOR_EACH (stored, s->nights) {
        if (store_owns(s, stored->path))
            continue;
        free(night_store_put_file(
            s, night_store_get_file(s, stored->night->known)));
        FOR_EACH (r, stored->night->runs)
            free(night_store_put_file(s, night_store_get_file(s, r->scenario)));
        store_save(s, stored);
    }
}
