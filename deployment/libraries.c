/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <elf.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/collections.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/log.h"
#include "base/output.h"
#include "base/process.h"
#include "deployment/libraries.h"
#include "vm-images/architecture.h"

/* vm-images/build-image.sh writes it: one name on each line. */
#define LIBRARIES_LIST "libraries.txt"
#define LIBRARIES_TEXT_BYTES_MAX (1u << 20)
#define LIBRARIES_TOOL_TIMEOUT_NS (30 * NS_PER_S)
#define LIBRARIES_START_KEYS "@(prepare|install|start|setup|init)"
#define LIBRARIES_ARCHIVES "*.@(tar|tar.*|tgz|txz|zip|deb)"
#define LIBRARIES_SEPARATORS " \t\r\n\"'`;&|()<>="

/* A file that is copied to nodes. */
struct copied {
    const char *path, *name; /* here, and the last component on a node */
    bool is_executable;
    bool is_candidate; /* not of another release */
    bool runs, examined;
    const char *lacks; /* a library that it needs, or NULL */
};

struct libraries {
    struct arena arena;
    const char *directory;
    const struct architecture *guest;
    LIST_OF(struct copied) files;
    struct counts in_image, in_commands;
    bool has_archive;   /* which may hold any library */
    bool has_container; /* whose programs have its own libraries */
};

static void
libraries_release(struct libraries *l)
{
    list_release(&l->files.list);
    counts_release(&l->in_image);
    counts_release(&l->in_commands);
    arena_release(&l->arena);
}

static bool
libraries_match(const char *pattern, const char *text)
{
    return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

/* Returns the tool's output, or "" if it fails. */
static char *
libraries_ask(struct libraries *l, const char *tool, const char *options,
              const char *operand)
{
    const char *const argv[] = {"env", "LC_ALL=C", tool, options,
                                "--",  operand,    NULL};
    const struct process_options o = {.output_max = LIBRARIES_TEXT_BYTES_MAX};
    CLEANUP(process_result_release) struct process_result result;
    bool done;

    process_result_init(&result);
    done =
        process_run(argv, &o,
                    clock_now_ns(clock_monotonic()) + LIBRARIES_TOOL_TIMEOUT_NS,
                    &result, &(struct error){0}) == 0 &&
        result.status == 0;
    return arena_strdup(&l->arena, done ? buf_text(&result.out) : "");
}

/* ---- what the definition brings, and what it runs ---- */

static void
libraries_add_words(struct counts *words, char *text)
{
    for (const char *word;
         (word = strtok_r(text, LIBRARIES_SEPARATORS, &text)) != NULL;)
        counts_add(words, basename(word), 1);
}

/* On a node, an absolute link does not lead to this host's file. */
static bool
libraries_is_executable(const FTSENT *f)
{
    char first = '\0';

    return f->fts_info == FTS_SL
               ? readlink(f->fts_path, &first, 1) == 1 && first != '/'
               : (f->fts_statp->st_mode & S_IXUSR) != 0;
}

static void
libraries_add_tree(struct libraries *l, const char *from, const char *name,
                   bool is_candidate, bool is_binary)
{
    CLEANUP_FREE char *root =
        from[0] == '/' ? xstrdup(from) : xasprintf("%s/%s", l->directory, from);
    CLEANUP_FREE char *output = output_below(root);
    FTS *walk = fts_open((char *[]){root, NULL},
                         FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);

    for (FTSENT *f; walk != NULL && (f = fts_read(walk)) != NULL;) {
        bool is_root = f->fts_level == 0;
        struct copied *file;

        if (!is_root && string_is(output, f->fts_path + strlen(root) + 1))
            fts_set(walk, f, FTS_SKIP);
        if (f->fts_info != FTS_F && f->fts_info != FTS_SL)
            continue;
        file = LIST_ADD(l->files, arena_alloc(&l->arena, sizeof(*file)));
        *file = (struct copied){
            .path = arena_strdup(&l->arena, f->fts_path),
            .name =
                arena_strdup(&l->arena, basename(is_root ? name : f->fts_name)),
            .is_executable = libraries_is_executable(f),
            .is_candidate = is_candidate,
            .runs = is_candidate && is_binary && is_root};
        l->has_archive |= libraries_match(LIBRARIES_ARCHIVES, file->name);
    }
    if (walk != NULL)
        fts_close(walk);
}

static void
libraries_add_command(struct libraries *l, const json_t *command)
{
    libraries_add_words(
        &l->in_commands,
        arena_strdup(&l->arena, json_string_value(command) ?: ""));
    for (size_t i = 0; i < json_array_size(command); i++)
        libraries_add_command(l, json_array_get(command, i));
}

static void
libraries_add_value(const struct key_value *v, void *context)
{
    struct libraries *l = context;
    const char *key = v->key->name, *path = json_string_value(v->value), *to;
    bool is_candidate = (v->place & (AT_PREVIOUS | AT_PREVIOUS_SERVICE)) == 0;
    json_t *from;

    l->has_container |= (v->key->type & KEY_IMAGE) != 0 && path != NULL &&
                        v->place != AT_TEST_COMMAND;
    if ((v->key->type & KEY_COMMAND) != 0 && is_candidate &&
        libraries_match(LIBRARIES_START_KEYS, key))
        libraries_add_command(l, v->value);
    if (v->key->build != KEY_BUILD_COPIED || path == NULL)
        return;
    if (v->key->shape == KEY_ONE)
        libraries_add_tree(l, path, path,
                           is_candidate && strcmp(key, "binary") == 0, true);
    json_object_foreach (json_object_get(v->map, key), to, from)
        if (from == v->value)
            libraries_add_tree(l, path, to, is_candidate, false);
}

/* Notes the words of a script's unindented, and so unconditional, 'exec'. */
static void
libraries_follow(struct libraries *l, const struct copied *script)
{
    CLEANUP_FREE char *text = file_read(script->path, LIBRARIES_TEXT_BYTES_MAX,
                                        NULL, &(struct error){0});

    if (text == NULL || strncmp(text, "#!", 2) != 0)
        return;
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;)
        if (strncmp(line, "exec ", strlen("exec ")) == 0)
            libraries_add_words(&l->in_commands, line);
}

static bool
libraries_is_named(const struct libraries *l, const struct copied *file)
{
    return file->is_candidate && file->is_executable &&
           counts_get(&l->in_commands, file->name) > 0;
}

static void
libraries_find_runners(struct libraries *l)
{
    size_t known;

    do {
        known = l->in_commands.count;
        FOR_EACH (file, l->files) {
            file->runs |= libraries_is_named(l, file);
            if (file->runs && file->is_executable)
                libraries_follow(l, file);
        }
    } while (l->in_commands.count > known);
}

/* ---- what a program needs ---- */

static bool
libraries_is_for_guest(const struct libraries *l, const char *path)
{
    struct stat st;
    CLEANUP_CLOSE int fd = stat(path, &st) == 0 && S_ISREG(st.st_mode)
                               ? open(path, O_RDONLY | O_CLOEXEC)
                               : -1;
    Elf64_Ehdr header;

    return fd >= 0 && read(fd, &header, sizeof(header)) == sizeof(header) &&
           memcmp(header.e_ident, ELFMAG, SELFMAG) == 0 &&
           header.e_machine == l->guest->elf_machine;
}

static const char *libraries_examine(struct libraries *l, struct copied *file);

/* Returns the library, or one that it needs, if nodes lack it. A command may
 * link "libz.so.1" to a copied "libz.so.1.3". */
static const char *
libraries_look_up(struct libraries *l, const char *library)
{
    const char *lacks = library;
    size_t len = strlen(library);

    if (counts_get(&l->in_image, library) > 0)
        return NULL;
    FOR_EACH (file, l->files)
        if (lacks != NULL && strncmp(file->name, library, len) == 0 &&
            (file->name[len] == '\0' || file->name[len] == '.'))
            lacks = libraries_examine(l, file);
    return lacks;
}

static const char *
libraries_examine(struct libraries *l, struct copied *file)
{
    char *rest;

    if (file->examined)
        return file->lacks;
    file->examined = true;
    if (!libraries_is_for_guest(l, file->path))
        return NULL;
    rest = libraries_ask(l, "readelf", "-ldW", file->path);
    for (char *line;
         file->lacks == NULL && (line = strsep(&rest, "\n")) != NULL;) {
        char *name = strstr(line, "(NEEDED)") != NULL ? strchr(line, '[')
                     : strstr(line, "program interpreter: /") != NULL
                         ? strrchr(line, '/')
                         : NULL;

        if (name == NULL)
            continue;
        name++;
        file->lacks = libraries_look_up(l, basename(strsep(&name, "]")));
    }
    return file->lacks;
}

/* Guests have the packages of this host's distribution. The path tells libc6
 * from libc6-i386. */
static const char *
libraries_explain(struct libraries *l, const struct copied *file)
{
    const char *owner =
        libraries_ask(l, "dpkg-query", "-S",
                      arena_printf(&l->arena, "*/lib/%s-linux-*/%s",
                                   l->guest->machine, file->lacks));
    const char *advice =
        owner[0] == '\0' || strncmp(owner, "diversion ", 10) == 0
            ? arena_printf(&l->arena,
                           "copy it with the program, or add its package "
                           "('apt-file search %s')",
                           file->lacks)
            : arena_printf(&l->arena, "add %.*s", (int)strcspn(owner, ":,"),
                           owner);

    return arena_printf(
        &l->arena, "'%s' needs %s, which the guest lacks: %s to 'packages'",
        file->name, file->lacks, advice);
}

/* Returns whether a command could mean another program, which lacks nothing. */
static bool
libraries_has_sound_twin(struct libraries *l, const struct copied *file)
{
    FOR_EACH (other, l->files)
        if (other->runs && strcmp(other->name, file->name) == 0 &&
            libraries_is_for_guest(l, other->path) &&
            libraries_examine(l, other) == NULL)
            return true;
    return false;
}

int
libraries_check(const json_t *params, const char *image_dir, struct error *err)
{
    const struct architecture *guest = architecture_of_guests(err);
    CLEANUP_FREE char *path = xasprintf("%s/" LIBRARIES_LIST, image_dir);
    CLEANUP_FREE char *list =
        file_read(path, LIBRARIES_TEXT_BYTES_MAX, NULL, &(struct error){0});
    CLEANUP(libraries_release)
    struct libraries l = {.directory =
                              json_get_string_or(params, "directory", ".")};
    const struct copied *doubtful = NULL;

    if (guest == NULL)
        return -1;
    if (list == NULL) /* a user's own image */
        return 0;
    l.guest = guest;
    libraries_add_words(&l.in_image, list);
    keys_visit(params, AT_TOP, libraries_add_value, &l);
    if (l.has_container)
        return 0;
    libraries_find_runners(&l);
    FOR_EACH (file, l.files) {
        if (!file->is_executable || libraries_match("*.so?(.*)", file->name) ||
            libraries_examine(&l, file) == NULL)
            continue;
        if (file->runs && !l.has_archive && !libraries_has_sound_twin(&l, file))
            return error_set(err, ERROR_CONFIG, "%s",
                             libraries_explain(&l, file));
        doubtful = doubtful ?: file;
    }
    if (doubtful != NULL)
        log_warning("image", "%s, if nodes run it",
                    libraries_explain(&l, doubtful));
    return 0;
}
