/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <dirent.h>
#include <elf.h>
#include <fnmatch.h>
#include <limits.h>

#include "base/activity.h"
#include "base/array.h"
#include "base/buf.h"
#include "base/collections.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/output.h"
#include "base/parse.h"
#include "deployment/hash-cache.h"
#include "deployment/inputs.h"
#include "systems/knobs.h"

#define INPUTS_DEFINITION "the definition"
#define INPUTS_KNOBS "the knobs"
/* A larger script is a bundle, which imports nothing. */
#define INPUTS_SCRIPT_BYTES_MAX (1u << 20)
#define INPUTS_PROGRAM_BYTES_MAX (1u << 30)

/* Patterns of fnmatch(3). Only names show whether a command reads a file or
 * writes it: the file's own, and that of the option before it. */
#define INPUTS_SCRIPT "*.@(py|js|mjs|cjs|ts|rb|pl|php|lua|sh|go|java|clj|exs)"
#define INPUTS_CONFIG "*.@(yaml|yml|toml|ini|conf|cfg|properties|sql)"
#define INPUTS_LOG "@(*.@(log|tap)|*@(report|result|cov)*.html)"
#define INPUTS_DATA "*.@(json|xml|txt|html)"
#define INPUTS_READS "@(<|-c|*@(conf|cfg|setting|expected)*)"
#define INPUTS_WRITES                                                          \
    "@(*>|-o|tee|?(*[-_/])"                                                    \
    "@(@(out|log)?(s|file|dir)?([!a-z]*)|@(output|report|result|junit|trace)*" \
    "))"

/* Why a file is listed. The first reason that applies to a name counts. */
enum input_kind {
    INPUT_COPIED,   /* to the nodes */
    INPUT_WRITTEN,  /* by a command, so it is no input */
    INPUT_ARGUMENT, /* of a command */
    INPUT_USED,     /* below a path of 'uses', or a module */
    INPUT_MODULE, /* a script's directory, of which only packages are entered */
    INPUT_LINK,   /* copied as a link, so its target's name is its content */
};

struct input {
    enum input_kind kind;
    const char
        *path; /* absolute, or "./" and a path in the system's directory */
    const char *name;
    struct digest digest;
    bool in_piece; /* of a word; stored hashes of named files lack these */
    bool linked;   /* its path leads through a link to a directory */
};

struct inputs {
    struct arena *arena;
    const char *directory;
    struct input *files;
    size_t count, cap;
};

static bool
inputs_match(const char *pattern, const char *text)
{
    return fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static const char *
inputs_join(const struct inputs *in, const char *dir, const char *name)
{
    bool ended = dir[0] == '\0' || dir[strlen(dir) - 1] == '/';

    return arena_printf(in->arena, "%s%s%s", dir, ended ? "" : "/", name);
}

static const char *
inputs_locate(const struct inputs *in, const char *path)
{
    return path[0] == '/' ? path : inputs_join(in, in->directory, path);
}

/* An absolute path differs between hosts, so only its last component counts. */
static const char *
inputs_portable_name(const char *path)
{
    const char *name = path;

    for (const char *at = path; path[0] == '/' && at[1] != '\0'; at++)
        if (*at == '/')
            name = at + 1;
    while (strncmp(name, "./", 2) == 0)
        name += 2;
    return name;
}

static void
inputs_add(struct inputs *in, struct input file)
{
    file.name = inputs_portable_name(file.name);
    ARRAY_GROW(in->files, in->count, in->cap, 16);
    in->files[in->count++] = file;
}

/* "*.out" is a log or a compiled program. */
static bool
inputs_is_log(const char *name, const struct stat *st)
{
    return inputs_match(INPUTS_LOG, name) ||
           (inputs_match("!(a).out", basename(name)) &&
            (st->st_mode & S_IXUSR) == 0);
}

/* ---- directories ---- */

static bool
inputs_wants_directory(const struct inputs *in, enum input_kind kind,
                       const char *path)
{
    const char *name = basename(path);

    if (inputs_match("@(.|..|.git|__pycache__)", name))
        return false;
    if (kind == INPUT_MODULE)
        return strcmp(name, "lib") == 0 ||
               path_exists(inputs_join(in, path, "__init__.py"));
    return kind == INPUT_COPIED || !inputs_match(".*cache", name);
}

/* Returns whether a link in 'dir' leads to 'dir' or one of its ancestors. */
static bool
inputs_link_leads_up(const struct inputs *in, const char *dir, const char *link)
{
    CLEANUP_FREE char *from = realpath(dir, NULL), *to = realpath(link, NULL);
    const char *prefix = inputs_join(in, to ?: "", "");

    return strncmp(inputs_join(in, from ?: "", ""), prefix, strlen(prefix)) ==
           0;
}

/* Adds the files below 'dir' whose names match. A path has at most one link to
 * a directory, so the walk ends. */
static void
inputs_add_below(struct inputs *in, struct input dir, const char *pattern)
{
    DIR *entries = opendir(inputs_locate(in, dir.path));
    bool is_output = output_is_in(inputs_locate(in, dir.path));

    if (entries == NULL)
        return;
    for (const struct dirent *e; (e = readdir(entries)) != NULL;) {
        struct input below = {.kind = dir.kind == INPUT_MODULE ? INPUT_USED
                                                               : dir.kind,
                              .linked = dir.linked,
                              .path = inputs_join(in, dir.path, e->d_name),
                              .name = inputs_join(in, dir.name, e->d_name)};
        const char *path = inputs_locate(in, below.path);
        struct stat st;

        /* In a submodule or a worktree, .git is a file. */
        if (strcmp(e->d_name, ".git") == 0 ||
            (is_output && output_owns(path)) || lstat(path, &st) < 0)
            continue;
        if (S_ISLNK(st.st_mode) && dir.kind == INPUT_COPIED) {
            below.kind = INPUT_LINK;
            if (!output_is_in(path))
                inputs_add(in, below);
        } else if (S_ISLNK(st.st_mode)) {
            if (stat(path, &st) < 0 ||
                (S_ISDIR(st.st_mode) &&
                 (dir.linked ||
                  inputs_link_leads_up(in, inputs_locate(in, dir.path), path))))
                continue;
            below.linked = true;
        }
        if (S_ISDIR(st.st_mode) && inputs_wants_directory(in, dir.kind, path))
            inputs_add_below(in, below, pattern);
        if (S_ISREG(st.st_mode) && inputs_match(pattern, e->d_name) &&
            (dir.kind == INPUT_COPIED || !inputs_is_log(below.name, &st)))
            inputs_add(in, below);
    }
    closedir(entries);
}

static void
inputs_add_tree(struct inputs *in, struct input root)
{
    struct stat st;

    if (stat(inputs_locate(in, root.path), &st) == 0 && S_ISREG(st.st_mode))
        inputs_add(in, root);
    else
        inputs_add_below(in, root, "*");
}

/* ---- what the definition names ---- */

static void
inputs_make_portable(json_t *path)
{
    if (json_is_string(path))
        json_string_set(path, inputs_portable_name(json_string_value(path)));
}

/* Adds a file or a directory, and replaces 'value' with its portable name. */
static void
inputs_add_path(struct inputs *in, enum input_kind kind, json_t *value)
{
    const char *path = json_string_value(value);
    struct input root = {.kind = kind};

    if (path == NULL || path[0] == '\0')
        return;
    root.path = inputs_join(in, path[0] == '/' ? "" : ".", path);
    root.name = inputs_portable_name(root.path);
    inputs_make_portable(value);
    inputs_add_tree(in, root);
}

/* ---- commands ---- */

/* Without a hint, a test command writes its data files, and others read them.
 */
static bool
inputs_is_written(const char *before, const char *word, bool is_test)
{
    if (inputs_match("*>", before))
        return true;
    if (!inputs_match(INPUTS_DATA, word) ||
        inputs_match(INPUTS_READS, before) || inputs_match(INPUTS_READS, word))
        return false;
    return is_test || inputs_match(INPUTS_WRITES, before) ||
           inputs_match(INPUTS_WRITES, word);
}

static const char *
inputs_parent(const struct inputs *in, const char *path)
{
    return arena_strndup(in->arena, path, (size_t)(basename(path) - path));
}

/* Adds each word that follows a keyword for imports on a line of the script. */
static void
inputs_list_imports(const char *script, struct counts *words)
{
    static const char *const keywords[] = {
        "import",       "import_module", "from", "require", "require_relative",
        "require_once", "include",       "use",  "load",    "source",
        "sys"};
    CLEANUP_FREE char *text =
        file_read(script, INPUTS_SCRIPT_BYTES_MAX, NULL, &(struct error){0});

    for (char *lines = text, *line; (line = strsep(&lines, "\n")) != NULL;) {
        bool imports = strncmp(line + strspn(line, " \t"), ". ", 2) == 0;

        for (char *at = line; *at != '\0'; at++)
            if (ispunct((unsigned char)*at) && *at != '_' && *at != '-')
                *at = ' ';
        for (const char *word;
             (word = strtok_r(line, " \t\r", &line)) != NULL;) {
            if (imports)
                counts_add(words, word, 1);
            for (size_t i = 0; !imports && i < ARRAY_LEN(keywords); i++)
                imports = strcmp(word, keywords[i]) == 0;
        }
    }
}

/* A script may lie at the top of a large tree, so a directory beside it counts
 * only if it is a package, or if a module that counts imports it. */
static void
inputs_add_modules(struct inputs *in, struct input script)
{
    const struct input top = {.kind = INPUT_MODULE,
                              .path = inputs_parent(in, script.path),
                              .name = inputs_parent(in, script.name)};
    const char *pattern =
        arena_printf(in->arena, "*%s", strrchr(script.name, '.'));
    CLEANUP(counts_release) struct counts tried = {0};
    size_t next = in->count;

    inputs_add_below(in, top, pattern);
    for (; next < in->count; next++) {
        CLEANUP(counts_release) struct counts words = {0};

        inputs_list_imports(inputs_locate(in, in->files[next].path), &words);
        FOR_EACH (word, words) {
            struct input dir = {.kind = INPUT_USED};
            const char *path;

            if (counts_get(&tried, word->name) > 0)
                continue;
            counts_add(&tried, word->name, 1);
            dir.path = inputs_join(in, top.path, word->name);
            dir.name = inputs_join(in, top.name, word->name);
            path = inputs_locate(in, dir.path);
            if (path_exists(path) && inputs_wants_directory(in, dir.kind, path))
                inputs_add_below(in, dir, pattern);
        }
    }
}

/* A word of a command, or a piece of one, as in "--rules=a.json". */
struct command_word {
    const char *dir; /* where the command runs */
    const char *before, *text;
    bool is_test, is_piece;
};

static void
inputs_add_word(struct inputs *in, struct command_word w)
{
    const char *name = inputs_portable_name(w.text);
    struct input file = {.kind = INPUT_USED,
                         .path = inputs_join(in, w.dir, name),
                         .name = name,
                         .in_piece = w.is_piece};
    const char *path = inputs_locate(in, file.path);
    struct stat st;

    if (w.text[0] == '/' || stat(path, &st) < 0)
        return;
    /* The command may also write there, so not every file counts. */
    if (S_ISDIR(st.st_mode) && !inputs_match(INPUTS_WRITES, w.before) &&
        !inputs_match(INPUTS_WRITES, name) &&
        inputs_wants_directory(in, file.kind, path))
        inputs_add_below(in, file,
                         inputs_match(INPUTS_READS, w.before) ||
                                 inputs_match(INPUTS_READS, name)
                             ? "*"
                             : "@(" INPUTS_SCRIPT "|" INPUTS_CONFIG ")");
    if (!S_ISREG(st.st_mode))
        return;
    file.kind = inputs_is_log(name, &st) ||
                        inputs_is_written(w.before, w.text, w.is_test)
                    ? INPUT_WRITTEN
                    : INPUT_ARGUMENT;
    inputs_add(in, file);
    if (inputs_match(INPUTS_SCRIPT, name))
        inputs_add_modules(in, file);
}

static void
inputs_add_command(struct inputs *in, const char *dir, const char *command,
                   bool is_test)
{
    static const char separators[] = "=\"';,()<";
    struct command_word w = {.dir = dir, .before = "", .is_test = is_test};

    for (char *rest = arena_strdup(in->arena, command);
         (w.text = strtok_r(rest, " \t\n", &rest)) != NULL; w.before = w.text) {
        struct command_word piece = w;

        inputs_add_word(in, w);
        if (strpbrk(w.text, separators) == NULL)
            continue;
        piece.is_piece = true;
        for (char *left = arena_strdup(in->arena, w.text);
             (piece.text = strtok_r(left, separators, &left)) != NULL;
             piece.before = piece.text)
            inputs_add_word(in, piece);
    }
}

/* Adds the files that a value names, and makes its paths portable. */
static void
inputs_add_value(const struct key_value *v, void *context)
{
    struct inputs *in = context;
    enum key_build build = v->key->build;
    const char *dir = json_get_is(v->map, "directory", in->directory)
                          ? "."
                          : json_get_string_or(v->map, "directory", ".");

    if (build == KEY_BUILD_COPIED || build == KEY_BUILD_USED)
        inputs_add_path(in, build == KEY_BUILD_USED ? INPUT_USED : INPUT_COPIED,
                        v->value);
    if (build == KEY_BUILD_PROGRAM || build == KEY_BUILD_TEST)
        inputs_add_command(in, dir, json_string_value(v->value) ?: "",
                           build == KEY_BUILD_TEST);
    /* Stored builds have the whole path of the images in these places. */
    if ((v->key->type & KEY_IMAGE) != 0 &&
        (v->place & (AT_SERVICE | AT_TEST_COMMAND)) == 0)
        inputs_make_portable(v->value);
}

/* ---- the lists ---- */

static int
inputs_compare_paths(const void *a, const void *b)
{
    return strcmp(((const struct input *)a)->path,
                  ((const struct input *)b)->path);
}

/* Files in different directories can have one name. */
static int
inputs_compare_names(const void *a, const void *b)
{
    const struct input *x = a, *y = b;
    int order = strcmp(x->name, y->name);

    if (order == 0)
        order = strcmp(x->digest.hex, y->digest.hex);
    return order != 0 ? order : (int)x->kind - (int)y->kind;
}

/* Escapes as sha256sum does. */
static void
inputs_put_path(struct buf *out, const struct input *f)
{
    buf_printf(out, "%s%s  ", strpbrk(f->path, "\\\n") == NULL ? "" : "\\",
               f->digest.hex);
    for (const char *at = f->path; *at != '\0'; at++) {
        if (*at == '\\' || *at == '\n')
            buf_puts(out, "\\");
        buf_append(out, *at == '\n' ? "n" : at, 1);
    }
    buf_puts(out, "\n");
}

/* A name goes into JSON and messages, so it must be printable UTF-8. */
static void
inputs_put_name(struct buf *out, const struct input *f)
{
    bool is_text = utf8_valid(f->name, strlen(f->name));

    buf_printf(out, "%s  ", f->digest.hex);
    for (const unsigned char *at = (const void *)f->name; *at != '\0'; at++)
        if (*at < ' ' || (*at > '~' && !is_text))
            buf_printf(out, "\\x%02x", *at);
        else
            buf_append(out, at, 1);
    buf_puts(out, "\n");
}

static const char *
inputs_list_named(struct inputs *in)
{
    CLEANUP(buf_release) struct buf out = {.max = SIZE_MAX / 2};
    const char *last = "";

    qsort(in->files, in->count, sizeof(*in->files), inputs_compare_paths);
    for (const struct input *f = in->files; f < in->files + in->count; f++) {
        if (f->kind > INPUT_ARGUMENT || f->in_piece ||
            f->digest.hex[0] == '\0' || strcmp(f->path, last) == 0)
            continue;
        inputs_put_path(&out, f);
        last = f->path;
    }
    return arena_strdup(in->arena, buf_text(&out));
}

static const char *
inputs_list_all(struct inputs *in)
{
    CLEANUP(buf_release) struct buf out = {.max = SIZE_MAX / 2};

    qsort(in->files, in->count, sizeof(*in->files), inputs_compare_names);
    for (const struct input *f = in->files; f < in->files + in->count; f++) {
        bool repeated = f > in->files && strcmp(f[-1].name, f->name) == 0 &&
                        strcmp(f[-1].digest.hex, f->digest.hex) == 0;

        if (!repeated && f->kind != INPUT_WRITTEN && f->digest.hex[0] != '\0')
            inputs_put_name(&out, f);
    }
    return arena_strdup(in->arena, buf_text(&out));
}

static struct digest
inputs_hash_link(const char *path)
{
    char target[PATH_MAX];
    ssize_t len = readlink(path, target, sizeof(target));

    if (len < 0)
        return (struct digest){0};
    return digest_of(target, (size_t)len);
}

/* The same files share a cache, whatever else their definition says. */
static void
inputs_hash_files(struct inputs *in)
{
    struct hash_cache cache;
    struct digest name;
    const char *first;

    if (in->count == 0)
        return;
    first = inputs_locate(in, in->files[0].path);
    name = digest_of(first, strlen(first));
    hash_cache_open(&cache, name.hex);
    for (struct input *f = in->files; f < in->files + in->count; f++) {
        const char *path = inputs_locate(in, f->path);

        f->digest = f->kind == INPUT_LINK ? inputs_hash_link(path)
                                          : hash_cache_digest(&cache, path);
    }
    hash_cache_close(&cache);
}

char *
inputs_hash_path(const json_t *params, const char *path)
{
    CLEANUP(arena_release) struct arena scratch = {0};
    struct inputs in = {.arena = &scratch,
                        .directory =
                            json_get_string_or(params, "directory", ".")};
    const struct input root = {.kind = INPUT_COPIED, .path = path, .name = ""};
    char *lines;

    inputs_add_tree(&in, root);
    inputs_hash_files(&in);
    lines = xstrdup(in.count == 0 ? "" : inputs_list_all(&in));
    free(in.files);
    return lines;
}

/* ---- what reads a variable ---- */

static bool
inputs_is_in_name(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

/* Go and Rust join the strings of a program without separators. */
static bool
inputs_text_has(const char *text, size_t len, const char *name)
{
    const char *end = text + len;
    size_t width = strlen(name);

    for (const char *at = text;
         at < end && (at = memmem(at, (size_t)(end - at), name, width)) != NULL;
         at++)
        if (((at == text || !inputs_is_in_name(at[-1])) &&
             (at + width == end || !inputs_is_in_name(at[width]))) ||
            (len > SELFMAG && memcmp(text, ELFMAG, SELFMAG) == 0))
            return true;
    return false;
}

struct inputs_search {
    struct inputs in;
    const char *name;
    bool found;
};

static void
inputs_search_value(const struct key_value *v, void *context)
{
    struct inputs_search *search = context;
    CLEANUP_FREE char *parts =
        json_is_array(v->value) ? json_dumps(v->value, 0) : NULL;
    const char *text = json_string_value(v->value) ?: parts ?: "";

    search->found |= inputs_text_has(text, strlen(text), search->name);
    if (v->key->build == KEY_BUILD_COPIED)
        inputs_add_path(&search->in, INPUT_COPIED, v->value);
}

bool
inputs_mention(const json_t *params, const char *name)
{
    CLEANUP(arena_release) struct arena scratch = {0};
    json_auto_t *definition = json_deep_copy(params);
    struct inputs_search search = {
        .in = {.arena = &scratch,
               .directory = json_get_string_or(params, "directory", ".")},
        .name = name};

    keys_visit(definition, AT_TOP, inputs_search_value, &search);
    for (size_t i = 0; i < search.in.count && !search.found; i++) {
        const char *path = search.in.files[i].path;
        size_t len = 0;
        CLEANUP_FREE char *text = NULL;

        if (search.in.files[i].kind == INPUT_COPIED &&
            strcmp(basename(path), "system.yaml") != 0)
            text =
                file_read(inputs_locate(&search.in, path),
                          INPUTS_PROGRAM_BYTES_MAX, &len, &(struct error){0});
        search.found = text != NULL && inputs_text_has(text, len, name);
    }
    free(search.in.files);
    return search.found;
}

/* ---- the whole ---- */

void
inputs_strip_definition(json_t *params)
{
    const char *key;
    json_t *inner;

    FOR_EACH_KEY (k, ~0u) {
        /* A role of that name is a map, and stays. */
        if (k->build == KEY_BUILD_NOTHING &&
            (k->shape != KEY_ONE || json_get_string(params, k->name) != NULL))
            json_object_del(params, k->name);
    }
    json_object_foreach (params, key, inner)
        inputs_strip_definition(inner);
}

struct input_hashes
inputs_hash(const json_t *params, struct arena *a)
{
    ACTIVITY("hashing the system's files");
    CLEANUP(arena_release) struct arena scratch = {0};
    json_auto_t *definition = json_deep_copy(params);
    struct inputs in = {.arena = &scratch,
                        .directory =
                            json_get_string_or(params, "directory", ".")};
    const json_t *knobs = json_object_get(params, KNOBS_KEY);
    struct input_hashes hashes;

    keys_visit(definition, AT_TOP, inputs_add_value, &in);
    inputs_hash_files(&in);
    inputs_strip_definition(definition);
    inputs_add(&in, (struct input){.kind = INPUT_USED,
                                   .path = "",
                                   .name = INPUTS_DEFINITION,
                                   .digest = digest_of_json(definition)});
    if (json_object_size(knobs) > 0)
        inputs_add(&in, (struct input){.kind = INPUT_USED,
                                       .path = "",
                                       .name = INPUTS_KNOBS,
                                       .digest = digest_of_json(knobs)});
    hashes.named = arena_strdup(a, inputs_list_named(&in));
    hashes.all = arena_strdup(a, inputs_list_all(&in));
    free(in.files);
    return hashes;
}
