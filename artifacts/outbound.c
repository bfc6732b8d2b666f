/* SPDX-License-Identifier: Apache-2.0 */
/* A file leaves if outbound_refusal() finds a ground for it, and
 * outbound_inspect() then finds no credentials in it. */
#include "config.h"

#include <dirent.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/mman.h>

#include "artifacts/git-files.h"
#include "artifacts/outbound.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/output.h"
#include "base/secrets/description.h"
#include "base/secrets/recognize.h"
#include "base/secrets/references.h"
#include "base/text/redact.h"
#include "base/yaml.h"

/* A larger script was put together by a build, from other people's code. */
#define OUTBOUND_SCRIPT_BYTES_MAX (256u << 10)
#define OUTBOUND_PRIVATE_BYTES_MAX (1u << 20) /* of a Kubernetes Secret */
#define OUTBOUND_ON_NODES "/data/opt/"

/* Patterns of fnmatch(3), for names. First those of files: */
#define OUTBOUND_COMPILED                                                      \
    "*.@(jar|war|class|dll|wasm|beam|ez|node|so|so.+([0-9.]))"
#define OUTBOUND_CODE                                                          \
    "*.@(py|pyi|js|mjs|cjs|jsx|ts|mts|cts|tsx|vue|svelte|rb|ru|rake|erb|pl|"   \
    "pm|php|lua|sh|bash|awk|tcl|go|rs|c|h|cc|cpp|hpp|zig|java|kt|scala|"       \
    "groovy|clj|cljc|ex|exs|eex|heex|erl|hrl|hs|ml|cs|fs|swift|dart|r|jl|mk|"  \
    "sql|cql|proto|graphql|gql|prisma|html|htm|css|scss|ejs|hbs|pug|twig|"     \
    "mako|mustache)"
#define OUTBOUND_CONFIGURATION                                                 \
    "*.@(yaml|yml|toml|ini|conf|cnf|cfg|config|properties|json|json5|jsonc|"   \
    "xml|hcl|edn|acl|options|args|app|rel|j2|jinja|tmpl|tpl|template|in)"
#define OUTBOUND_RESOURCE                                                      \
    "@(+([!.])|*.@(txt|csv|tsv|jsonl|lock|mod|sum|gemspec|boot|mo|po|svg|png|" \
    "jpg|jpeg|gif|ico|webp|woff|woff2|ttf|pem|crt|cer|der|pub|key|p12|pfx|"    \
    "jks|keystore))"
/* These may be a dump, unless they or their directory are a schema's. */
#define OUTBOUND_DATA "*.@(sql|cql|csv|tsv|jsonl)"
#define OUTBOUND_SCHEMA "*@(schema|migrat|queries)*"
#define OUTBOUND_DOCUMENT "*.@(md|rst|adoc)"
/* Files in a dependency that its installer or its user writes. */
#define OUTBOUND_INSTALLED "@(pip.conf|activate?(.*sh|.fish)|direct_url.json)"

/* Directories: */
#define OUTBOUND_PACKAGES                                                      \
    "@(node_modules|bower_components|@(site|dist)-packages|python3.+([0-9]))"
#define OUTBOUND_VENDORED "@(vendor|deps|__pypackages__)"
#define OUTBOUND_IN_PACKAGES ".@(bin|pnpm|store|deno|prisma|libs)"
#define OUTBOUND_BUILT                                                         \
    "@(dist|out|target|bin|lib|release|publish|generated|?(_|cmake-)build*)"
#define OUTBOUND_INSTALLATION "@(lib|lib64|libexec|share|priv)"
#define OUTBOUND_OWN "@(__pycache__|issue-*|at-[0-9]*s)"

/* What a directory's place says about its files. */
struct outbound_place {
    const struct git_files *git;
    bool ignored;    /* only programs and named files leave */
    bool hidden;     /* only named files leave */
    bool any_kind;   /* it is named as a whole, or part of an installation */
    bool dependency; /* other people's files */
    bool copied;     /* it is in an ignored directory of 'files' */
};

enum outbound_naming {
    OUTBOUND_NAMED = 1 << 0,
    OUTBOUND_WHOLE = 1 << 1,      /* a directory of 'files' or 'uses' */
    OUTBOUND_ON_THE_WAY = 1 << 2, /* to something that is named */
    OUTBOUND_HAS_PROGRAM = 1 << 3,
    OUTBOUND_SECRET = 1 << 4,
    OUTBOUND_PRODUCT = 1 << 5, /* of a build: a 'binary' or an image */
    OUTBOUND_COPIED = 1 << 6,  /* by 'files' */
};

struct outbound {
    const char *home, *root; /* the system's directory, and that of the walk */
    json_t *named;           /* real path -> enum outbound_naming */
    struct outbound_list *list;
    struct error *err;
};

static bool
outbound_is(const char *pattern, const char *path)
{
    return fnmatch(pattern, basename(path), FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

/* Or the same. */
static bool
outbound_is_below(const char *dir, const char *path)
{
    size_t len = strlen(dir);

    return strncmp(path, dir, len) == 0 &&
           (len == 1 || path[len] == '/' || path[len] == '\0');
}

static bool
outbound_has(const char *dir, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);

    return path_exists(path);
}

/* A core dump is an ELF file too. */
static bool
outbound_is_compiled(const char *path)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    Elf32_Ehdr head;

    return outbound_is(OUTBOUND_COMPILED, path) ||
           (read(fd, &head, sizeof(head)) == sizeof(head) &&
            memcmp(head.e_ident, ELFMAG, SELFMAG) == 0 &&
            (head.e_type == ET_EXEC || head.e_type == ET_DYN));
}

static bool
outbound_is_script(const char *path)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char head[2];

    return outbound_is(OUTBOUND_CODE, path) ||
           (read(fd, head, 2) == 2 && memcmp(head, "#!", 2) == 0);
}

/* ---- what the description names ---- */

static unsigned
outbound_naming(const struct outbound *o, const char *path)
{
    return (unsigned)json_integer_value(json_object_get(o->named, path));
}

static void
outbound_mark(struct outbound *o, const char *path, unsigned naming)
{
    json_object_set_new_nocheck(
        o->named, path, json_integer(outbound_naming(o, path) | naming));
}

/* 'naming' is 0 for a word of a command, which names no directory. */
static void
outbound_name(struct outbound *o, const char *base, const char *given,
              unsigned naming)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/%s", given[0] == '/' ? "" : base, given);
    CLEANUP_FREE char *real = realpath(path, NULL);
    unsigned above = OUTBOUND_ON_THE_WAY;
    struct stat st;

    if (real == NULL || stat(real, &st) < 0 ||
        (naming == 0 && !S_ISREG(st.st_mode)))
        return;
    if (outbound_is_below(real, o->home))
        naming &= ~(unsigned)OUTBOUND_WHOLE;
    outbound_mark(o, real, naming | OUTBOUND_NAMED);
    if (naming == 0 && (outbound_is_script(real) || outbound_is_compiled(real)))
        above |= OUTBOUND_HAS_PROGRAM;
    for (char *slash; (slash = strrchr(real, '/')) != NULL;) {
        *slash = '\0';
        outbound_mark(o, real, above);
    }
}

static void
outbound_name_words(struct outbound *o, const json_t *command)
{
    CLEANUP_FREE char *text = xstrdup(json_string_value(command) ?: "");
    char *rest = text;

    for (size_t i = 0; i < json_array_size(command); i++)
        outbound_name_words(o, json_array_get(command, i));
    for (const char *word;
         (word = strtok_r(rest, " \t\n=\"';,:()<&|", &rest)) != NULL;) {
        /* A directory of this host is one of /data/opt on a node. */
        if (strncmp(word, OUTBOUND_ON_NODES, strlen(OUTBOUND_ON_NODES)) == 0) {
            word = strchr(word + strlen(OUTBOUND_ON_NODES), '/') ?: "/";
            word++;
        }
        outbound_name(o, o->home, word, 0);
        outbound_name(o, o->root, word, 0);
    }
}

static void
outbound_name_value(const struct key_value *v, void *context)
{
    struct outbound *o = context;
    const struct key *k = v->key;
    const char *text = json_string_value(v->value);
    CLEANUP_FREE char *image =
        text == NULL ? NULL : xasprintf("%.*s", (int)strcspn(text, ":"), text);

    if ((k->type & KEY_COMMAND) != 0 || k->build == KEY_BUILD_PROGRAM)
        outbound_name_words(o, v->value);
    else if (text == NULL || text[0] == '\0')
        return;
    else if ((k->type & KEY_IMAGE) != 0)
        outbound_name(o, o->home, image, OUTBOUND_WHOLE | OUTBOUND_PRODUCT);
    else if (v->place == AT_SECRET && (k->type & KEY_PATH) != 0)
        outbound_name(o, o->home, text, OUTBOUND_SECRET);
    else if (outbound_is("?(other_)binary", k->name))
        outbound_name(o, o->home, text, OUTBOUND_PRODUCT);
    else if (strcmp(k->name, "files") == 0 && (k->type & KEY_PATH) != 0)
        outbound_name(o, o->home, text, OUTBOUND_WHOLE | OUTBOUND_COPIED);
    else if (k->build == KEY_BUILD_USED || (k->type & KEY_PATH) != 0)
        outbound_name(o, o->home, text,
                      k->shape == KEY_ONE ? OUTBOUND_NAMED : OUTBOUND_WHOLE);
}

static void
outbound_read_names(struct outbound *o, const json_t *params)
{
    json_auto_t *secrets = keys_protocol_secrets(params);

    keys_visit(params, AT_TOP, outbound_name_value, o);
    for (size_t i = 0; i < json_array_size(secrets); i++)
        keys_visit(json_array_get(secrets, i), AT_SECRET, outbound_name_value,
                   o);
}

/* ---- one file ---- */

static struct outbound_entry *
outbound_add(struct outbound *o, const char *path, mode_t mode,
             const char *refusal)
{
    struct outbound_entry *e =
        LIST_ADD(*o->list, xcalloc(1, sizeof(*e) + strlen(path) + 1));

    memcpy(e->path, path, strlen(path));
    e->mode = mode;
    e->reason = refusal;
    e->fate = refusal == NULL ? OUTBOUND_LEAVES : OUTBOUND_STAYS;
    return e;
}

static bool
outbound_is_needed_kind(const char *path)
{
    return outbound_is(OUTBOUND_CONFIGURATION, path) ||
           outbound_is(OUTBOUND_RESOURCE, path) || outbound_is_script(path) ||
           outbound_is_compiled(path);
}

static bool
outbound_may_be_dump(const char *path)
{
    CLEANUP_FREE char *dir = xstrdup(path);

    /* Some tools give each migration a directory. */
    for (int up = 0; up < 3 && strchr(dir, '/') != NULL; up++) {
        if (outbound_is(OUTBOUND_SCHEMA, dir))
            return false;
        *strrchr(dir, '/') = '\0';
    }
    return outbound_is(OUTBOUND_DATA, path);
}

/* The allow list. Returns why a file that is not named is not on it, or NULL.
 */
static const char *
outbound_refusal(const struct outbound_place *at, const char *path, mode_t mode)
{
    enum git_state state = git_files_state(at->git, path);

    if (at->hidden || basename(path)[0] == '.')
        return "hidden";
    if (at->dependency && outbound_is("*.log", path))
        return "a log";
    if (at->dependency || (S_ISREG(mode) && outbound_is_compiled(path)))
        return NULL;
    if (at->ignored || state == GIT_IGNORED)
        return S_ISLNK(mode) && (outbound_is_compiled(path) ||
                                 outbound_is(OUTBOUND_PACKAGES, path))
                   ? NULL
                   : "ignored by git";
    if (state == GIT_TRACKED || at->any_kind || S_ISLNK(mode))
        return NULL;
    if (outbound_may_be_dump(path))
        return "data that is not in git";
    if (outbound_is_needed_kind(path) || outbound_is(OUTBOUND_DOCUMENT, path))
        return NULL;
    return "not in git, and of no known kind";
}

/* In other languages a word such as "password" is mostly a variable. */
bool
outbound_mask(const char *path, char *data, size_t len)
{
    bool found = redact_known(data, len);

    found |= redact_urls(data, len);
    if (outbound_is("@(*.@(sh|bash|mk)|system.yaml)", path))
        found |= secrets_mask_settings(data, len);
    else if (outbound_is("*.@(sql|cql)", path))
        found |= secrets_mask_sql(data, len);
    return found;
}

static bool
outbound_description_has_credentials(const char *path)
{
    json_auto_t *params = yaml_load_file(path, &(struct error){0});
    json_auto_t *masked = secrets_mask_description(params);

    return params != NULL && !json_equal(params, masked);
}

void
outbound_private_lines(const char *path, struct strings *lines)
{
    CLEANUP_FREE char *text =
        file_read(path, OUTBOUND_PRIVATE_BYTES_MAX, NULL, &(struct error){0});
    CLEANUP_FREE char *masked = xstrdup(text ?: "");
    bool is_known = redact(masked, strlen(masked));
    char *rest = text;

    is_known |= secrets_mask_settings(masked, strlen(masked));
    for (char *line; (line = strsep(&rest, "\r\n")) != NULL;) {
        line += strspn(line, " \t");
        if (is_known ? strncmp(line, masked + (line - text), strlen(line)) != 0
                     : strlen(line) >= REDACT_SECRET_MIN && line[0] != '#' &&
                           strncmp(line, "-----", 5) != 0)
            strings_add(lines, line);
    }
}

/* Returns the fate of a file by its contents, which it overwrites. */
static enum outbound_fate
outbound_inspect(const char *path, bool dependency, char *data, size_t len)
{
    size_t narrow = secrets_narrow(data, len);
    /* Masks work only on single bytes. */
    enum outbound_fate masked =
        narrow == len ? OUTBOUND_MASKED : OUTBOUND_PRIVATE;

    len = narrow;
    if (secrets_any_key(data, len) || redact_declared(data, len))
        return OUTBOUND_PRIVATE;
    if (dependency && !outbound_is(OUTBOUND_INSTALLED, path))
        return OUTBOUND_LEAVES;
    if (outbound_is("system.yaml", path))
        return redact(data, len) || outbound_description_has_credentials(path)
                   ? masked
                   : OUTBOUND_LEAVES;
    if (!dependency &&
        (outbound_is_script(path) || outbound_is(OUTBOUND_DOCUMENT, path)))
        return len <= OUTBOUND_SCRIPT_BYTES_MAX &&
                       outbound_mask(path, data, len)
                   ? masked
                   : OUTBOUND_LEAVES;
    if (outbound_is_compiled(path))
        return OUTBOUND_LEAVES;
    return secrets_file_name(basename(path)) ||
                   (secrets_is_text(data, len) &&
                    (redact(data, len) || secrets_text_key(data, len) ||
                     secrets_mask_settings(data, len)))
               ? OUTBOUND_PRIVATE
               : OUTBOUND_LEAVES;
}

/* Whether a build has made the file. The directories that it shares with the
 * system say nothing. */
static bool
outbound_is_built(const struct outbound *o, const char *file)
{
    CLEANUP_FREE char *dir = xstrdup(file);

    for (char *slash; (slash = strrchr(dir, '/')) > dir;) {
        *slash = '\0';
        if (outbound_is_below(dir, o->home))
            break;
        if (outbound_is(OUTBOUND_BUILT, dir))
            return true;
    }
    return (outbound_naming(o, file) & OUTBOUND_PRODUCT) != 0;
}

static bool
outbound_is_kept_from_git(const struct outbound *o, const char *path)
{
    return !outbound_is_built(o, path) && !outbound_is(OUTBOUND_BUILT, path) &&
           git_files_ignores(o->home, path);
}

/* Whoever hides a file or keeps settings from git has a reason. */
static bool
outbound_is_kept_private(const struct outbound *o,
                         const struct outbound_place *at, const char *path)
{
    if (basename(path)[0] == '.')
        return !outbound_is_compiled(path);
    if (at->dependency || outbound_is_script(path) ||
        outbound_is_compiled(path) || outbound_is("system.yaml", path))
        return false;
    if (at->ignored || git_files_state(at->git, path) == GIT_IGNORED)
        return at->hidden || outbound_is(OUTBOUND_CONFIGURATION, path) ||
               !outbound_is_built(o, path);
    /* git_files_read() lists nothing in an ignored directory. */
    return at->hidden || (git_files_state(at->git, path) == GIT_UNKNOWN &&
                          outbound_is_kept_from_git(o, path));
}

static void
outbound_add_file(struct outbound *o, const struct outbound_place *at,
                  const char *path, const struct stat *st)
{
    unsigned naming = outbound_naming(o, path);
    bool named = (naming & OUTBOUND_NAMED) != 0;
    struct outbound_entry *e =
        outbound_add(o, path, st->st_mode,
                     named ? NULL : outbound_refusal(at, path, st->st_mode));
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    size_t len = (size_t)st->st_size;
    char *data;

    e->is_configuration =
        !at->dependency && outbound_is(OUTBOUND_CONFIGURATION, path);
    if (e->fate == OUTBOUND_STAYS || (len == 0 && fd >= 0))
        return;
    data = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE,
                fd, 0);
    if (data == MAP_FAILED) {
        e->fate = OUTBOUND_STAYS;
        e->reason = "unreadable";
        return;
    }
    e->fate = (naming & OUTBOUND_SECRET) != 0
                  ? OUTBOUND_PRIVATE
                  : outbound_inspect(path, at->dependency, data, len);
    munmap(data, len);
    if (e->fate != OUTBOUND_LEAVES)
        e->reason = "holds credentials";
    if (e->fate != OUTBOUND_LEAVES && !named && !outbound_is_needed_kind(path))
        e->fate = OUTBOUND_STAYS;
    if ((named || (at->copied && e->fate != OUTBOUND_STAYS)) &&
        outbound_is_kept_private(o, at, path)) {
        e->fate = OUTBOUND_PRIVATE;
        e->reason = e->reason ?: "hidden or ignored settings";
    }
}

/* A link is only a name. The walk decides on a target within its tree. */
static void
outbound_add_link(struct outbound *o, const struct outbound_place *at,
                  const char *path)
{
    CLEANUP_FREE char *real = realpath(path, NULL);
    bool named = real != NULL && (outbound_naming(o, real) & OUTBOUND_NAMED);
    struct outbound_entry *e = outbound_add(
        o, path, S_IFLNK, named ? NULL : outbound_refusal(at, path, S_IFLNK));

    e->follow =
        e->fate == OUTBOUND_LEAVES && real != NULL &&
        (outbound_is_compiled(real) ||
         (!outbound_is_below(o->root, real) && outbound_is_script(real)));
}

/* ---- directories ---- */

/* Returns the place of the files in a directory that lies at 'at'. */
static struct outbound_place
outbound_enter(const struct outbound *o, struct outbound_place at,
               const char *dir)
{
    unsigned naming = outbound_naming(o, dir);
    bool is_open = !at.hidden && !at.ignored;

    if (outbound_has(dir, "pyvenv.cfg") ||
        (!at.hidden && outbound_is(OUTBOUND_PACKAGES, dir)) ||
        (is_open && outbound_is(OUTBOUND_VENDORED, dir)) ||
        (at.dependency && outbound_is(OUTBOUND_IN_PACKAGES, dir)))
        return (struct outbound_place){.dependency = true};
    at.any_kind |= (naming & OUTBOUND_WHOLE) != 0 ||
                   outbound_is(OUTBOUND_INSTALLATION, dir);
    at.copied |=
        (naming & OUTBOUND_COPIED) != 0 && outbound_is_kept_from_git(o, dir);
    if ((naming & (OUTBOUND_NAMED | OUTBOUND_HAS_PROGRAM)) != 0)
        at.hidden = at.ignored = false;
    else if (basename(dir)[0] == '.')
        at.hidden = true;
    else if (git_files_state(at.git, dir) == GIT_IGNORED &&
             !outbound_is(OUTBOUND_BUILT, dir))
        at.ignored = true;
    return at;
}

static bool
outbound_is_own(const struct outbound *o, const char *dir, const char *path)
{
    size_t stem = strlen(path) - (outbound_is("*.md", path) ? 3 : 0);
    CLEANUP_FREE char *archive = xasprintf("%.*s.tar.gz", (int)stem, path);

    if (outbound_naming(o, path) != 0)
        return false;
    return outbound_is("__pycache__", path) ||
           (outbound_is("*.md", path) && path_exists(archive)) ||
           (strcmp(dir, o->home) == 0 &&
            (outbound_is(OUTBOUND_OWN, path) || outbound_is("runs", path)));
}

static int outbound_add_tree(struct outbound *o, struct outbound_place at,
                             const char *dir, mode_t mode);

static int
outbound_add_entries(struct outbound *o, const struct outbound_place *at,
                     const char *dir)
{
    bool is_output = !at->dependency && output_is_in(dir);
    struct dirent **names = NULL;
    int count = scandir(dir, &names, NULL, alphasort), result = 0;

    for (int i = 0; i < count; free(names[i++])) {
        const char *name = names[i]->d_name;
        CLEANUP_FREE char *path =
            xasprintf("%s/%s", dir[1] == '\0' ? "" : dir, name);
        struct stat st;

        if (result < 0 || outbound_is("@(.|..)", name) ||
            lstat(path, &st) < 0 || outbound_is_own(o, dir, path) ||
            (is_output && (output_owns(path) || outbound_is("findings", name))))
            continue;
        if (S_ISDIR(st.st_mode))
            result = outbound_add_tree(o, outbound_enter(o, *at, path), path,
                                       st.st_mode);
        else if (S_ISLNK(st.st_mode))
            outbound_add_link(o, at, path);
        else if (S_ISREG(st.st_mode))
            outbound_add_file(o, at, path, &st);
    }
    free(names);
    return result;
}

static int
outbound_add_tree(struct outbound *o, struct outbound_place at, const char *dir,
                  mode_t mode)
{
    CLEANUP(git_files_release) struct git_files git = {0};
    size_t first = o->list->count;
    bool stays = at.hidden || at.ignored;

    if (access(dir, R_OK | X_OK) < 0) {
        outbound_add(o, dir, mode, "unreadable");
        return 0;
    }
    if (!stays && !at.dependency &&
        (strcmp(dir, o->root) == 0 || outbound_has(dir, ".git") ||
         (at.git == NULL && outbound_has(dir, ".gitignore")))) {
        if (git_files_read(dir, &git, o->err) < 0)
            return -1;
        at.git = git.states == NULL ? NULL : &git;
    }
    outbound_add(o, dir, mode, NULL);
    if ((!at.hidden || outbound_naming(o, dir) != 0) &&
        outbound_add_entries(o, &at, dir) < 0)
        return -1;
    for (size_t i = first + 1; i < o->list->count; i++)
        stays = stays && o->list->items[i]->fate == OUTBOUND_STAYS;
    while (stays && o->list->count > first)
        free(list_remove(&o->list->list, o->list->count - 1));
    if (stays)
        outbound_add(o, dir, mode, at.hidden ? "hidden" : "ignored by git");
    return 0;
}

/* The directories that the file shares with the system hide nothing. */
static struct outbound_place
outbound_place_of(const struct outbound *o, const char *file)
{
    CLEANUP_FREE char *dir = xstrdup(file);
    struct outbound_place at = {0};

    for (char *slash; (slash = strrchr(dir, '/')) > dir;) {
        *slash = '\0';
        if (outbound_is_below(dir, o->home))
            break;
        at.hidden |= slash > dir && basename(dir)[0] == '.';
        at.dependency |= outbound_is(OUTBOUND_PACKAGES, dir);
    }
    at.ignored = outbound_is(OUTBOUND_CONFIGURATION, file) &&
                 git_files_ignores(o->home, file);
    return at;
}

int
outbound_list(const json_t *params, const char *path,
              struct outbound_list *list, struct error *err)
{
    CLEANUP_FREE char *home =
        realpath(json_get_string_or(params, "directory", "."), NULL);
    CLEANUP_FREE char *root = realpath(path, NULL);
    json_auto_t *named = json_object();
    struct outbound o = {home ?: "/", root, named, list, err};
    struct outbound_place at = {0};
    struct stat st;

    if (root == NULL || stat(root, &st) < 0)
        return error_errno(err, ERROR_CONFIG, errno, "'%s'", path);
    outbound_read_names(&o, params);
    outbound_mark(&o, root, OUTBOUND_NAMED);
    if (S_ISDIR(st.st_mode))
        return outbound_add_tree(&o, outbound_enter(&o, at, root), root,
                                 st.st_mode);
    at = outbound_place_of(&o, root);
    if (S_ISREG(st.st_mode))
        outbound_add_file(&o, &at, root, &st);
    return 0;
}

void
outbound_release(struct outbound_list *list)
{
    FOR_EACH (e, *list)
        free(e);
    list_release(&list->list);
}
