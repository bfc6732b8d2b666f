/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The archive of a bug report:
 *
 *   NAME/ISSUE.md, repro.sh, scenario.yaml
 *   NAME/restart.sh, crash.yaml   of a saved state, for the system below
 *   NAME/system/            the system's directory, with the run's parameters
 *   NAME/system/outside/N/  what these name elsewhere on this host
 *   NAME/bundle/            the evidence
 *   NAME/replay-files.tar   of a deterministic run: its files, for a replay
 *
 * What may not leave the host (artifacts/outbound.h) is left out with a caveat.
 * The archive gets its name only when it is complete.
 */
#include "config.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>

#include "artifacts/bundle.h"
#include "artifacts/issue/issue.h"
#include "artifacts/outbound.h"
#include "artifacts/scrub.h"
#include "artifacts/state-record.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/process.h"
#include "base/secrets/description.h"
#include "base/secrets/recognize.h"
#include "base/secrets/references.h"
#include "base/text/json-redact.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "base/yaml.h"

#define PACK_MASKED "has stars for its credentials"
#define PACK_BYTES_MAX (4ull << 30)
#define PACK_CHECK_TIMEOUT_NS (120 * NS_PER_S)

struct pack {
    struct issue issue;
    struct archive *tar;
    const char *directory; /* of system.yaml, or NULL */
    const json_t *named;   /* the parameters, with the paths of this host */
    bool lacks_private;    /* files, which a node's disk or memory may have */
    json_t *places;        /* of the trees in the archive, by their real path */
    bool lacks_data;       /* of the saved state */
    unsigned outside_count;
    uint64_t bytes;
    struct error *err; /* after the first error nothing more is written */
};

static void
pack_caveat(struct pack *p, const char *subject, const char *what)
{
    CLEANUP(buf_release) struct buf text = {.max = REPORT_TEXT_BYTES_MAX};

    text_plain(&text, subject, strlen(subject));
    json_array_append_new(p->issue.caveats,
                          json_sprintf("%s %s", buf_text(&text), what));
}

/* 'data' is the target if 'mode' is that of a link. */
static void
pack_entry(struct pack *p, const char *name, mode_t mode, const char *data,
           size_t len)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", p->issue.name, name);
    struct archive_entry *entry;

    p->bytes += len;
    if (p->err->kind == ERROR_NONE && p->bytes > PACK_BYTES_MAX)
        error_set(p->err, ERROR_CONFIG,
                  "more than 4 GiB at '%s': move system.yaml and the client "
                  "into a directory of their own",
                  name);
    if (p->err->kind != ERROR_NONE)
        return;
    entry = archive_entry_new();
    archive_entry_set_pathname(entry, path);
    archive_entry_set_mode(entry, mode);
    archive_entry_set_mtime(entry, time(NULL), 0);
    archive_entry_set_size(entry, (la_int64_t)len);
    if (S_ISLNK(mode))
        archive_entry_set_symlink(entry, data);
    if (archive_write_header(p->tar, entry) < ARCHIVE_WARN)
        error_set(p->err, ERROR_ENVIRONMENT, "%s: %s", name,
                  archive_error_string(p->tar));
    while (len > 0 && p->err->kind == ERROR_NONE) {
        la_ssize_t n = archive_write_data(p->tar, data, len);

        if (n <= 0) {
            error_set(p->err, ERROR_ENVIRONMENT, "%s: %s", name,
                      archive_error_string(p->tar));
            break;
        }
        data += n;
        len -= (size_t)n;
    }
    archive_entry_free(entry);
}

/* Returns whether a file of the run's own may go, after masking it. */
static bool
pack_mask_evidence(const struct pack *p, const char *name, char *data,
                   size_t len)
{
    bool is_text = secrets_is_text(data, len);

    if (strcmp(name, "bundle/" STATE_DIR "/" STATE_ARCHIVE) == 0)
        return !p->lacks_data;
    if (secrets_key(data, len) || redact_declared(data, len))
        return false;
    if (is_text)
        redact(data, len);
    return is_text || fnmatch("bundle/nodes/*", name, 0) != 0 ||
           !(p->lacks_private || redact(data, len));
}

/* 'judged' is NULL for a file of the run's own. */
static void
pack_file(struct pack *p, const char *path, const char *name,
          const struct outbound_entry *judged)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat st = {0};
    bool is_open = fstat(fd, &st) == 0;
    size_t len = (size_t)st.st_size;
    mode_t mode = S_IFREG | (st.st_mode & 0100 ? 0755 : 0644);
    char *data;

    if (is_open && len == 0) {
        pack_entry(p, name, mode, "", 0);
        return;
    }
    data = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE,
                fd, 0);
    if (data == MAP_FAILED) {
        pack_caveat(p, name, "is left out: it cannot be read");
        return;
    }
    if (judged != NULL && judged->fate == OUTBOUND_MASKED &&
        outbound_mask(path, data, len))
        pack_caveat(p, name, PACK_MASKED);
    if (judged != NULL || pack_mask_evidence(p, name, data, len))
        pack_entry(p, name, mode, data, len);
    else
        pack_caveat(p, name, "is left out: it holds a private key or a secret");
    munmap(data, len);
}

/* Returns whether 'path' exists below 'dir' after all links are followed. */
static bool
pack_is_below(const char *dir, const char *path)
{
    CLEANUP_FREE char *root = realpath(dir, NULL), *real = realpath(path, NULL);

    return root != NULL && real != NULL &&
           strncmp(real, root, strlen(root)) == 0 && real[strlen(root)] == '/';
}

/* A virtual environment links to the host's interpreter. */
static void
pack_link(struct pack *p, const char *root, const char *path, const char *name)
{
    char target[PATH_MAX] = "";

    if (readlink(path, target, sizeof(target) - 1) > 0 &&
        ((target[0] != '/' && pack_is_below(root, path)) ||
         pack_is_below("/usr/bin", path)))
        pack_entry(p, name, S_IFLNK | 0777, target, 0);
    else
        pack_caveat(p, name, "is left out: it links to another directory");
}

/* What the reader must supply comes first among the caveats. */
static void
pack_leave_out(struct pack *p, const struct outbound_entry *e, const char *name)
{
    bool is_needed = e->fate == OUTBOUND_PRIVATE;
    CLEANUP_FREE char *why =
        xasprintf("is left out (%s)%s", e->reason,
                  is_needed ? ": if the system needs it, put yours there" : "");
    json_t *caveats = p->issue.caveats;
    size_t last = json_array_size(caveats);

    pack_caveat(p, name, why);
    p->lacks_private |= is_needed;
    if (is_needed &&
        json_array_insert(caveats, 0, json_array_get(caveats, last)) == 0)
        json_array_remove(caveats, last + 1);
}

/* Adds the user's file or directory 'from' under the name 'to'. */
static void
pack_tree(struct pack *p, const char *from, const char *to)
{
    CLEANUP(outbound_release) struct outbound_list list = {0};
    CLEANUP_FREE char *root = realpath(from, NULL);
    CLEANUP_FREE char *partial = xasprintf("%s.tar.gz.new", p->issue.name);

    if (p->err->kind != ERROR_NONE)
        return;
    if (root == NULL) {
        error_errno(p->err, ERROR_CONFIG, errno,
                    "the archive needs '%s', which the run used", from);
        return;
    }
    if (outbound_list(p->named, root, &list, p->err) < 0)
        return;
    json_object_set_new(p->places, root, json_string(to));
    FOR_EACH (e, list) {
        CLEANUP_FREE char *name = xasprintf("%s%s", to, e->path + strlen(root));

        if (strcmp(name, "system/system.yaml") == 0 ||
            strcmp(basename(name), partial) == 0)
            continue;
        if (e->fate == OUTBOUND_PRIVATE || e->fate == OUTBOUND_STAYS)
            pack_leave_out(p, e, name);
        else if (S_ISDIR(e->mode))
            pack_entry(p, name, S_IFDIR | 0755, "", 0);
        else if (S_ISLNK(e->mode))
            pack_link(p, root, e->path, name);
        else
            pack_file(p, e->path, name, e);
    }
}

/* Older bundles have the text of configuration files. */
static bool
pack_is_evidence(const FTSENT *file, const char *name)
{
    return file->fts_name[0] != '.' && strcmp(name, "bundle/runs") != 0 &&
           strcmp(name, "bundle/" STATE_DIR "/checkout.txt") != 0 &&
           strcmp(name, "bundle/" STATE_PARTIAL_DIR) != 0 &&
           fnmatch("bundle/nodes/*/configuration.txt", name, 0) != 0 &&
           fnmatch("*.tar.gz.new", name, 0) != 0;
}

static void
pack_bundle(struct pack *p)
{
    CLEANUP_FREE char *root = realpath(p->issue.bundle, NULL);
    FTS *tree = root == NULL ? NULL
                             : fts_open((char *[]){root, NULL},
                                        FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    FTSENT *file;

    if (tree == NULL) {
        error_errno(p->err, ERROR_CONFIG, errno, "%s", p->issue.bundle);
        return;
    }
    while (p->err->kind == ERROR_NONE && (file = fts_read(tree)) != NULL) {
        CLEANUP_FREE char *name =
            xasprintf("bundle%s", file->fts_path + strlen(root));

        if (file->fts_level > 0 && !pack_is_evidence(file, name))
            fts_set(tree, file, FTS_SKIP);
        else if (file->fts_info == FTS_D)
            pack_entry(p, name, S_IFDIR | 0755, "", 0);
        else if (file->fts_info == FTS_SL)
            pack_link(p, root, file->fts_path, name);
        else if (file->fts_info == FTS_F)
            pack_file(p, file->fts_path, name, NULL);
        else if (file->fts_info != FTS_DP)
            pack_caveat(p, name, "is left out: it cannot be read");
    }
    fts_close(tree);
}

/* Returns the path that replaces 'path' in the description. A file outside the
 * system's directory is added to the archive. */
static char *
pack_relocate(struct pack *p, const char *path)
{
    CLEANUP_FREE char *from = path[0] == '/' || p->directory == NULL
                                  ? xstrdup(path)
                                  : xasprintf("%s/%s", p->directory, path);
    const char *plain = path + (strncmp(path, "./", 2) == 0 ? 2 : 0);
    CLEANUP_FREE char *to = NULL;
    struct stat st;

    if (p->directory != NULL && (plain[0] == '\0' || strcmp(plain, ".") == 0))
        return xstrdup(path);
    if (p->directory != NULL && plain[0] != '/' && plain[0] != '.' &&
        strstr(plain, "/.") == NULL && pack_is_below(p->directory, from))
        return xstrdup(path);
    to =
        xasprintf("system/outside/%u/%s", ++p->outside_count,
                  stat(from, &st) == 0 && S_ISDIR(st.st_mode) ? "directory"
                                                              : basename(path));
    pack_tree(p, from, to);
    return xstrdup(to + (p->directory == NULL ? 0 : strlen("system/")));
}

static void
pack_relocate_value(struct pack *p, json_t *value)
{
    CLEANUP_FREE char *path = NULL;

    if (!json_is_string(value))
        return;
    path = pack_relocate(p, json_string_value(value));
    json_string_set(value, path);
}

/* Systems may share a client program: "python3 ../kv/client.py". */
static void
pack_relocate_program(struct pack *p, json_t *command)
{
    CLEANUP(buf_release) struct buf text = {.max = REPORT_TEXT_BYTES_MAX};
    CLEANUP_FREE char *words = xstrdup(json_string_value(command));
    char *rest = words;

    for (char *word; (word = strsep(&rest, " ")) != NULL;) {
        CLEANUP_FREE char *from = xasprintf("%s/%s", p->directory, word);
        CLEANUP_FREE char *moved = NULL;
        struct stat st;

        if (strncmp(word, "../", 3) == 0 && stat(from, &st) == 0 &&
            S_ISREG(st.st_mode))
            moved = pack_relocate(p, word);
        buf_printf(&text, "%s%s", moved == NULL ? word : moved,
                   rest == NULL ? "" : " ");
    }
    json_string_set(command, buf_text(&text));
}

/* JSON is YAML. */
static void
pack_yaml(struct pack *p, const char *name, const json_t *json)
{
    json_auto_t *copy = secrets_is_shipped(p->named)
                            ? json_deep_copy(json)
                            : secrets_mask_description(json);
    CLEANUP_FREE char *text = NULL;

    json_redact(copy);
    text = json_dumps(copy, JSON_INDENT(2));
    if (strstr(text, "*@") != NULL || strstr(text, "***") != NULL)
        pack_caveat(p, name, PACK_MASKED);
    pack_entry(p, name, S_IFREG | 0644, text, strlen(text));
}

/* "PATH[:NAME]". An image in a registry stays there. */
static void
pack_relocate_image(struct pack *p, json_t *image)
{
    const char *text = json_is_string(image) ? json_string_value(image) : "";
    size_t len = strcspn(text, ":");
    CLEANUP_FREE char *path = xasprintf("%.*s", (int)len, text);
    CLEANUP_FREE char *moved = NULL, *whole = NULL;

    if (text[0] != '/' && strncmp(text, "../", 3) != 0)
        return;
    moved = pack_relocate(p, path);
    whole = xasprintf("./%s%s", moved, text + len);
    json_string_set(image, whole);
}

/* The word may also be the name of a package. */
static void
pack_note_use(struct pack *p, const char *word)
{
    if (word[0] == '/' || word[0] == '~' || strncmp(word, "..", 2) == 0)
        pack_caveat(p, word,
                    "is left out: 'uses' names it, outside the system's "
                    "directory");
}

/* A value beside its own "directory" does not start at the system's. */
static void
pack_relocate_key(const struct key_value *v, void *context)
{
    struct pack *p = context;

    if (!json_is_string(v->value) ||
        json_object_get(v->map, "directory") != NULL)
        return;
    if ((v->key->type & KEY_IMAGE) != 0)
        pack_relocate_image(p, v->value);
    else if ((v->key->type & KEY_PATH) != 0 &&
             v->key->build != KEY_BUILD_CREDENTIAL)
        pack_relocate_value(p, v->value);
    else if (v->key->build == KEY_BUILD_PROGRAM && p->directory != NULL)
        pack_relocate_program(p, v->value);
    else if (v->key->build == KEY_BUILD_USED)
        pack_note_use(p, json_string_value(v->value));
}

/* Adds the system, and returns the value of "system" in the scenario. */
static json_t *
pack_system(struct pack *p)
{
    json_auto_t *params = json_deep_copy(p->issue.params);

    json_object_set_new(params, "name", json_string(p->issue.manifest->system));
    json_object_del(params, "directory");
    if (p->directory != NULL)
        pack_tree(p, p->directory, "system");
    keys_visit(params, AT_TOP, pack_relocate_key, p);
    if (p->directory == NULL || json_get_string(params, "client") == NULL)
        return json_incref(params);
    pack_yaml(p, "system/system.yaml", params);
    return json_string("./system");
}

static void
pack_repro(struct pack *p)
{
    const struct strings *options = &p->issue.manifest->options;
    CLEANUP(buf_release) struct buf text = {.max = REPORT_TEXT_BYTES_MAX};

    buf_puts(&text, "#!/bin/sh\n"
                    "# Repeats the run; further options go to 'ordeal run'.\n"
                    "cd \"$(dirname \"$0\")\" || exit\n"
                    "exec \"${ORDEAL:-ordeal}\" run ./scenario.yaml --seed ");
    text_shell(&text, p->issue.manifest->seed ?: "");
    for (size_t i = 0; i < options->count; i++) {
        const char *word = options->items[i];

        if (string_is(word, "--system")) {
            i++; /* the scenario names it */
        } else if (string_is(word, "--plan")) {
            buf_puts(&text, " --plan bundle/plan.json");
            i++;
        } else {
            buf_puts(&text, " ");
            text_shell(&text, word);
        }
    }
    buf_puts(&text, " \"$@\"\n");
    redact(text.data, text.len);
    pack_entry(p, "repro.sh", S_IFREG | 0755, buf_text(&text), text.len);
}

/* The reader of the archive has no file of ours, and takes it from .env or from
 * the environment. */
static void
pack_require_secret(struct pack *p, json_t *value)
{
    const char *variable = json_get_string(value, "secret"), *name;
    const char *secret = variable == NULL ? NULL : getenv(variable);
    json_t *inner;

    if (secret == NULL && variable != NULL && p->err->kind == ERROR_NONE)
        error_set(p->err, ERROR_CONFIG,
                  "set $%s as for the run: files that hold this secret "
                  "must be found and left out",
                  variable);
    if (variable != NULL)
        json_string_set(json_object_get(value, "file"), ".env");
    json_object_foreach (value, name, inner)
        pack_require_secret(p, inner);
}

/* A protocol may have secrets below options whose keys the table lacks. */
static void
pack_require_secrets(const struct key_value *v, void *context)
{
    json_auto_t *below = (v->key->nested & AT_PROTOCOL) != 0
                             ? keys_protocol_secrets(v->map)
                             : NULL;

    for (size_t i = 0; i < json_array_size(below); i++)
        pack_require_secret(context, json_array_get(below, i));
    if ((v->key->nested & AT_SECRET) != 0)
        pack_require_secret(context, v->value);
}

/* The bundle has stars for them, and the system's other files may not. */
static void
pack_learn_literals(const struct pack *p)
{
    CLEANUP_FREE char *path = xasprintf("%s/system.yaml", p->directory ?: ".");
    json_auto_t *described = yaml_load_file(path, &(struct error){0});

    if (p->directory != NULL && !secrets_is_shipped(p->named))
        secrets_add_description(described);
}

static void
pack_compare_hashes(struct pack *p)
{
    const char *const argv[] = {"sha256sum", "--check", "--status", NULL};
    CLEANUP_FREE char *hashes = issue_read(p->issue.bundle, ISSUE_HASHES);
    const struct process_options o = {.input = hashes,
                                      .input_len = strlen(hashes),
                                      .directory = p->directory};
    CLEANUP(process_result_release) struct process_result result;
    struct error ignored = {0};

    process_result_init(&result);
    if (hashes[0] != '\0' &&
        (process_run(argv, &o,
                     clock_now_ns(clock_monotonic()) + PACK_CHECK_TIMEOUT_NS,
                     &result, &ignored) < 0 ||
         result.status != 0))
        pack_caveat(p, "The system's files",
                    "have changed since the run: they differ from "
                    "bundle/" ISSUE_HASHES);
}

static void
pack_replay(struct pack *p)
{
    const char *layer = json_get_string(p->issue.replay, "path");
    json_t *file;
    size_t i;

    if (layer != NULL)
        pack_file(p, layer, "replay-files.tar", NULL);
    else if (p->issue.replay != NULL)
        pack_caveat(p, "The replay",
                    "lacks the system's files as the run had them");
    json_array_foreach (json_object_get(p->issue.replay, "private_files"), i,
                        file)
        pack_caveat(
            p, json_string_value(file) ?: "?",
            "holds a private key or a secret; a replay needs it at this path");
}

/* Returns where the archive has a path of this host, or NULL. */
static char *
pack_find_place(const struct pack *p, const char *path)
{
    CLEANUP_FREE char *real = realpath(path, NULL);

    for (size_t len = real == NULL ? 0 : strlen(real); len > 0; len--) {
        const json_t *to = json_object_getn(p->places, real, len);

        if (to != NULL && (real[len] == '/' || real[len] == '\0'))
            return xasprintf("%s%s", json_string_value(to), real + len);
    }
    return NULL;
}

static void
pack_restart(struct pack *p)
{
    CLEANUP(buf_release) struct buf text = {.max = REPORT_TEXT_BYTES_MAX};
    const char *name;
    json_t *path;

    buf_puts(&text, "#!/bin/sh\n# Starts the programs of this archive on the "
                    "saved data.\nhere=$(dirname \"$0\")\n");
    json_object_foreach (json_object_get(p->issue.state, "programs"), name,
                         path) {
        CLEANUP_FREE char *place =
            pack_find_place(p, json_string_value(path) ?: "");

        if (place == NULL ||
            name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789")] != '\0')
            continue;
        buf_printf(&text, "[ \"$%s\" ] || export %s=\"$here\"/", name, name);
        text_shell(&text, place);
        buf_puts(&text, "\n");
    }
    buf_puts(&text,
             "exec sh \"$here/bundle/" STATE_DIR "/" STATE_SCRIPT "\"\n");
    pack_entry(p, STATE_SCRIPT, S_IFREG | 0755, buf_text(&text), text.len);
}

/* The data are compressed, and secrets may be known now that were not then. */
static void
pack_state(struct pack *p, json_t *system)
{
    CLEANUP_FREE char *data =
        xasprintf("%s/" STATE_DIR "/" STATE_ARCHIVE, p->issue.bundle);
    CLEANUP_FREE char *path =
        xasprintf("%s/" STATE_DIR "/" STATE_SCENARIO, p->issue.bundle);
    json_auto_t *scenario = yaml_load_file(path, &(struct error){0});

    p->lacks_data =
        !path_exists(data) || scrub_archive_has_secret(data, redact);
    if (p->lacks_data)
        p->issue.state = NULL;
    else
        pack_restart(p);
    if (json_object_set(scenario, "system", system) == 0)
        pack_yaml(p, ISSUE_CRASH, scenario);
    if (p->issue.is_swept && p->lacks_data)
        pack_caveat(p, ISSUE_CRASH,
                    scenario != NULL
                        ? "repeats the crash with 'ordeal run'"
                        : "is missing: the crash state was not saved");
}

static void
pack_all(struct pack *p, json_t *scenario, struct buf *markdown)
{
    keys_visit(p->issue.params, AT_TOP, pack_require_secrets, p);
    if (p->err->kind != ERROR_NONE)
        return;
    pack_learn_literals(p);
    pack_compare_hashes(p);
    json_object_set_new(scenario, "system", pack_system(p));
    if (!p->issue.is_swept) {
        pack_yaml(p, "scenario.yaml", scenario);
        pack_repro(p);
    }
    pack_replay(p);
    pack_state(p, json_object_get(scenario, "system"));
    pack_bundle(p);
    issue_markdown(&p->issue, markdown);
    redact(markdown->data, markdown->len);
    pack_entry(p, "ISSUE.md", S_IFREG | 0644, buf_text(markdown),
               markdown->len);
}

int
issue_write(const char *bundle, const struct manifest *manifest,
            const json_t *replay, const char *prefix, json_t *caveats,
            struct error *err)
{
    CLEANUP_FREE char *from = xasprintf("%s/scenario.yaml", bundle);
    CLEANUP_FREE char *system = issue_read(bundle, "system.json");
    CLEANUP_FREE char *archive = xasprintf("%s.tar.gz", prefix);
    CLEANUP_FREE char *partial = xasprintf("%s.new", archive);
    CLEANUP_FREE char *page = xasprintf("%s.md", prefix);
    CLEANUP(buf_release) struct buf text = {.max = REPORT_TEXT_BYTES_MAX};
    json_auto_t *params = json_loads(system, 0, NULL);
    json_auto_t *named = json_deep_copy(params);
    json_auto_t *scenario = yaml_load_file(from, err);
    json_auto_t *state = state_record_load(bundle), *places = json_object();
    struct pack p = {.issue = {bundle, basename(prefix), manifest, params,
                               replay, caveats, state,
                               state_is_swept(manifest)},
                     .named = named,
                     .places = places,
                     .directory = json_get_string(params, "directory"),
                     .err = err};

    if (scenario == NULL)
        return -1;
    if (!json_is_object(params) || !json_is_object(scenario))
        return error_set(err, ERROR_CONFIG,
                         "%s: system.json or scenario.yaml is missing or "
                         "damaged",
                         bundle);
    p.tar = archive_write_new();
    archive_write_set_format_pax_restricted(p.tar);
    archive_write_add_filter_gzip(p.tar);
    if (archive_write_open_filename(p.tar, partial) == ARCHIVE_OK)
        pack_all(&p, scenario, &text);
    else
        error_errno(err, ERROR_CONFIG, archive_errno(p.tar), "%s", archive);
    if (archive_write_close(p.tar) != ARCHIVE_OK && err->kind == ERROR_NONE)
        error_errno(err, ERROR_ENVIRONMENT, archive_errno(p.tar), "%s",
                    archive);
    archive_write_free(p.tar);
    if (err->kind == ERROR_NONE && rename(partial, archive) < 0)
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s", archive);
    if (err->kind == ERROR_NONE)
        return file_write_atomic(page, buf_text(&text), text.len, 0644, err);
    unlink(partial);
    return -1;
}
