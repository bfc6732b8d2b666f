/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a description brings to each node beside Debian's packages: "files", and
 * the program or release in "binary".
 *
 * Happy path: a file is put as it is.  A directory becomes an archive here,
 * which tar takes apart on the node.  "binary" goes to one place, whatever its
 * name is, and commands look for programs there first; nodes that see a
 * directory or a disk of this host share one copy.  That place is a link, which
 * an upgrade turns to another release.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/output.h"
#include "base/process.h"
#include "base/text/redact.h"
#include "nodes/shared-disk.h"
#include "remote/batch.h"
#include "systems/program/containers.h"
#include "systems/program/previous.h"
#include "systems/program/program.h"
#include "systems/release.h"
#include "systems/service.h"

#define PROGRAM_BINARY "/data/opt/binary"
#define PROGRAM_OWN "/data/opt/own_binary"
#define PROGRAM_OTHER "/data/opt/other_binary"
#define PROGRAM_PREVIOUS "/data/opt/previous_binary"
#define PROGRAM_KEY_FILE_BYTES_MAX (1u << 20)
#define PROGRAM_BATCHED_BYTES_MAX (256u << 10)
#define PROGRAM_CANNOT_WRITE                                                   \
    "'files': cannot write '%.80s' (use a path below /data/opt)"
#define PROGRAM_COPY_TIMEOUT_NS (300 * NS_PER_S)
#define PROGRAM_COPY_MIB_NS (3 * NS_PER_S) /* emulated machines, busy host */

char *
program_file(const json_t *params, const char *path)
{
    const char *directory = json_get_string(params, "directory");

    return path[0] == '/' || directory == NULL
               ? xstrdup(path)
               : xasprintf("%s/%s", directory, path);
}

static int
program_check_paths(const json_t *params, struct error *err)
{
    FOR_EACH_KEY (k, AT_TOP) {
        const char *given = json_get_string(params, k->name);
        CLEANUP_FREE char *path = given != NULL && key_is_one_path(k)
                                      ? program_file(params, given)
                                      : NULL;

        if (path != NULL && access(path, F_OK) < 0)
            return error_key(err, k->name, "'%s': there is no '%s'", k->name,
                             path);
    }
    return 0;
}

/* Returns its name if it is one file, else NULL. */
static const char *
program_binary_name(const json_t *params, const char *key)
{
    const char *binary = json_get_string(params, key);
    CLEANUP_FREE char *path =
        binary == NULL ? NULL : program_file(params, binary);
    struct stat st;

    return path == NULL || stat(path, &st) < 0 || S_ISDIR(st.st_mode)
               ? NULL
               : basename(binary);
}

int
program_check_same_name(const json_t *params, const json_t *others,
                        const char *key, struct error *err)
{
    const char *own = program_binary_name(params, "binary");
    const char *other = program_binary_name(others, key);

    if (own != NULL && other != NULL && strcmp(own, other) != 0)
        return error_key(err, "start",
                         "'start' runs both versions, so '%s' and '%s' need "
                         "the same name: put them into two directories",
                         own, other);
    return 0;
}

/* Returns whether copying 'from' to 'to' writes 'own', or below it. */
static bool
program_collides(const char *from, const char *to, const char *own)
{
    CLEANUP_FREE char *inside = NULL;

    while (*to != '\0' && *to == *own) {
        own++;
        while (to[0] == '/' && (to[1] == '/' || strncmp(to + 1, "./", 2) == 0))
            to++;
        to++;
    }
    if (*own == '\0')
        return *to == '\0' || *to == '/';
    inside = xasprintf("%s/%s", from, own);
    return *to == '\0' && (*own == '/' || own[-1] == '/') &&
           path_exists(inside);
}

/* Returns the path of Ordeal's that the copy would overwrite, or NULL. */
static const char *
program_find_collision(const struct system *s, const char *from, const char *to)
{
    static const char *const own[] = {PROGRAM_SCRIPTS, "/run/ordeal",
                                      PROGRAM_BINARY,  PROGRAM_OWN,
                                      PROGRAM_OTHER,   PROGRAM_PREVIOUS};
    size_t count = program_has_binary(s->params) ? ARRAY_LEN(own) : 2;

    for (size_t i = 0; i < count; i++)
        if (program_collides(from, to, own[i]))
            return own[i];
    for (unsigned i = 0; i < s->service_count; i++) {
        if (program_collides(from, to, s->services[i].words))
            return s->services[i].words;
        if (program_collides(from, to, s->services[i].new_file))
            return s->services[i].new_file;
    }
    return NULL;
}

static int
program_check_source(const char *path, const char *to, struct error *err)
{
    struct stat st;

    if (stat(path, &st) < 0)
        return error_key(err, to, "'files': there is no '%s'", path);
    if (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode))
        return error_key(
            err, to, "'files': '%s' is neither a file nor a directory", path);
    if (S_ISREG(st.st_mode) && st.st_size > REMOTE_PUT_BYTES_MAX)
        return error_key(err, to,
                         "'files': '%s' is larger than %u MiB; list a "
                         "directory that holds it",
                         path, REMOTE_PUT_BYTES_MAX >> 20);
    return 0;
}

int
program_check_files(const struct system *s, struct error *err)
{
    const json_t *params = s->params;
    const json_t *files = json_object_get(params, "files");
    const char *to, *own;
    json_t *from;

    json_object_foreach ((json_t *)files, to, from) {
        CLEANUP_FREE char *path =
            json_is_string(from) ? program_file(params, json_string_value(from))
                                 : NULL;

        if (to[0] != '/' || path == NULL) {
            error_key(err, to,
                      "'files': '%s' must be an absolute path on the "
                      "node, and have the name of a file here",
                      to);
            return error_at(err, "files");
        }
        if (program_check_source(path, to, err) < 0)
            return error_at(err, "files");
        own = program_find_collision(s, path, to);
        if (own != NULL) {
            error_key(err, to,
                      "'files': '%s' collides with Ordeal's own %s; "
                      "choose another path",
                      to, own);
            return error_at(err, "files");
        }
    }
    if (program_check_paths(params, err) < 0)
        return -1;
    return program_check_same_name(params, params, SYSTEM_OTHER_PROGRAM, err);
}

/* ---- directories ---- */

int
program_unpack(const struct system_node *n, int archive, const char *options,
               const char *to, struct error *err)
{
    static const char script[] =
        "mkdir -p \"$1\" && cd \"$1\" && tar $2 - && sync";
    const char *const argv[] = {"sh", "-c",    script, "unpack",
                                to,   options, NULL};
    struct exec_options o = {.timeout_ns = PROGRAM_COPY_TIMEOUT_NS};
    CLEANUP(exec_result_release) struct exec_result result;
    struct stat st;
    void *data;
    int rc;

    exec_result_init(&result);
    if (fstat(archive, &st) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "its archive");
    data = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, archive, 0);
    if (data == MAP_FAILED)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "its archive");
    o.timeout_ns += (st.st_size >> 20) * PROGRAM_COPY_MIB_NS;
    o.input = data;
    o.input_len = (size_t)st.st_size;
    rc = remote_exec(n->remote, argv, &o, &result, err);
    munmap(data, (size_t)st.st_size);
    if (rc == 0 && result.status != 0)
        rc = error_set(err, ERROR_ENVIRONMENT, "%.300s", buf_text(&result.err));
    return rc;
}

/* Copies the one file, or all that is in the directory except Ordeal's output,
 * into the directory 'to'. */
int
program_send(const struct system_node *n, const char *from, const char *to,
             struct error *err)
{
    static const char script[] =
        "[ ! -d \"$1\" ] || exec tar -C \"$1\" -cf \"$2\" "
        "${3:+\"--exclude=./$3\"} .\n"
        "exec tar -C \"$(dirname \"$1\")\" -chf \"$2\" \"$(basename \"$1\")\"";
    CLEANUP_FREE char *path =
        xasprintf("%s/%s.tar", n->cluster->runtime_dir, service_node(n)->name);
    CLEANUP_FREE char *output = output_below(from);
    const char *const argv[] = {"sh", "-c", script, "pack",
                                from, path, output, NULL};
    CLEANUP_CLOSE int archive = -1;

    if (process_must(argv, PROGRAM_COPY_TIMEOUT_NS, err) < 0)
        return error_wrap(err, "'%s'", from);
    archive = open(path, O_RDONLY | O_CLOEXEC);
    unlink(path);
    if (archive < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    return program_unpack(n, archive, "-xof", to, err) == 0
               ? 0
               : error_wrap(err, "'%s'", from);
}

/* ---- "files" ---- */

/* A node may print the key without its armour. */
static void
program_learn_keys(const char *path)
{
    struct error too_large = {0};
    unsigned state = 0;
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(path, PROGRAM_KEY_FILE_BYTES_MAX, &len, &too_large);

    if (text != NULL)
        redact_learn_keys(text, len, &state);
}

/* Returns whether it is a small text, and has joined a batch. */
static bool
program_put_in_batch(const struct system_node *n, const char *from,
                     const char *dir, const char *to, mode_t mode)
{
    const char *const make[] = {"mkdir", "-p", dir, NULL};
    CLEANUP_FREE char *what = strncmp(to, "/data/", strlen("/data/")) == 0
                                  ? xstrdup(to)
                                  : xasprintf(PROGRAM_CANNOT_WRITE, to);
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(from, PROGRAM_BATCHED_BYTES_MAX, &len, &(struct error){0});

    return text != NULL && strlen(text) == len &&
           batch_run(n->remote, make, NULL, what) &&
           batch_write(n->remote, text, to, mode, what);
}

static int
program_put(const struct system_node *n, const char *from, const char *to,
            struct error *err)
{
    CLEANUP_FREE char *dir =
        xasprintf("%.*s/", (int)(strrchr(to, '/') - to), to);
    const char *const make[] = {"mkdir", "-p", dir, NULL};
    struct stat st;

    if (stat(from, &st) < 0)
        return error_errno(err, ERROR_CONFIG, errno, "'%s'", from);
    if (S_ISDIR(st.st_mode))
        return program_send(n, from, to, err);
    program_learn_keys(from);
    if (program_put_in_batch(n, from, dir, to, st.st_mode & 0755))
        return 0;
    return remote_run(n->remote, make, err) < 0
               ? -1
               : remote_put(n->remote, from, to, st.st_mode & 0755, err);
}

int
program_put_files(const struct system_node *n, const json_t *params,
                  struct error *err)
{
    const char *to;
    json_t *from;

    json_object_foreach (json_object_get(params, "files"), to, from) {
        CLEANUP_FREE char *path = program_file(params, json_string_value(from));

        if (program_put(n, path, to, err) == 0)
            continue;
        return strncmp(to, "/data/", strlen("/data/")) == 0
                   ? -1
                   : error_wrap(err, PROGRAM_CANNOT_WRITE, to);
    }
    return 0;
}

/* ---- "binary" ---- */

/*
 * One copy for all nodes, which ask for it at once.  Its files are those of the
 * original where that is on the same file system: a release may be large. The
 * cp of uutils would follow or drop the symbolic links in a directory.
 */
int
program_share(const struct cluster *c, const char *from, const char *key,
              struct error *err)
{
    static const char script[] =
        "exec 9>\"$2.lock\" && flock 9 || exit\n"
        "[ ! -e \"$2\" ] || exit 0\n"
        "cp=cp\n"
        "[ ! -d \"$1\" ] || { set -- \"$1/.\" \"$2\"\n"
        "cp --version | grep -q 'GNU coreutils' || cp='busybox cp -P'; }\n"
        "rm -rf \"$2.new\" && mkdir \"$2.new\"\n"
        "$cp -rlH \"$1\" \"$2.new\" 2>/dev/null ||\n"
        "{ rm -rf \"$2.new\" && mkdir \"$2.new\" &&\n"
        "$cp -aH \"$1\" \"$2.new\"; } || exit\n"
        "find \"$2.new\" -type d ! -perm -u+w -exec chmod u+w {} + &&\n"
        "mv \"$2.new\" \"$2\"\n";
    CLEANUP_FREE char *to = xasprintf("%s/%s", c->shared_dir, key);
    const char *const argv[] = {"sh", "-c", script, "share", from, to, NULL};
    static pthread_mutex_t first = PTHREAD_MUTEX_INITIALIZER;
    bool shared;

    pthread_mutex_lock(&first); /* or each node would start the script */
    shared = path_exists(to) ||
             process_must(argv, PROGRAM_COPY_TIMEOUT_NS, err) == 0;
    pthread_mutex_unlock(&first);
    return shared ? 0 : error_wrap(err, "'%s'", key);
}

/* The names of all kinds have "binary", by which previous.c finds their use. */
static const char *
program_shared_kind(const struct system *s, const char *key)
{
    return s->is_previous && strcmp(key, "binary") == 0 ? "previous_binary"
                                                        : key;
}

static void
program_list_release(const struct system *s, json_t *sources)
{
    static const char *const keys[] = {"binary", SYSTEM_OTHER_PROGRAM};

    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const char *given = json_get_string(s->params, keys[i]);
        CLEANUP_FREE char *from =
            given == NULL ? NULL : program_file(s->params, given);

        if (from != NULL)
            shared_disk_add(sources, program_shared_kind(s, keys[i]), from);
    }
    containers_list_shared(s, sources);
}

void
program_list_shared(const struct system *s, json_t *sources)
{
    if (json_object_get(s->params, "client") == NULL)
        return;
    for (unsigned i = 0; i < MAX(s->layout.role_count, 1); i++) {
        const struct system *part = s->parts == NULL ? s : &s->parts[i];
        CLEANUP(previous_close) struct system previous = previous_open(part);

        program_list_release(part, sources);
        if (part->releases != NULL)
            program_list_release(&previous, sources);
    }
}

static int
program_put_on_machine(const struct system_node *n, const char *key,
                       const char *from, const char *to, struct error *err)
{
    CLEANUP_FREE char *shared =
        shared_disk_find(n->cluster, program_shared_kind(n->system, key), from);
    const char *const link[] = {"ln", "-sfn", shared, to, NULL};

    return shared == NULL ? program_send(n, from, to, err)
                          : service_step(n, link, err);
}

static int
program_put_version(const struct system_node *n, const json_t *params,
                    const char *key, const char *to, struct error *err)
{
    const struct role *r = n->system->role;
    bool previous = n->system->is_previous;
    CLEANUP_FREE char *name =
        r != NULL && (previous ||
                      json_get_path(params, ROLES_KEY, r->name, key) != NULL)
            ? xasprintf("%s.%s%s", r->name, previous ? "previous_" : "", key)
            : xasprintf("%s%s", previous ? "previous_" : "", key);
    CLEANUP_FREE char *shared = xasprintf(NODE_SHARED_DIR "/%s", name);
    /* A new link at each restart would count as the daemon's file operation. */
    const char *const link[] = {
        "sh",   "-c",   "[ \"$1\" -ef \"$2\" ] || ln -sfn \"$1\" \"$2\"",
        "link", shared, to,
        NULL};
    const char *binary = json_get_string(params, key);
    CLEANUP_FREE char *from =
        binary == NULL ? NULL : program_file(params, binary);

    if (binary == NULL)
        return 0;
    if (n->cluster->shared_dir[0] == '\0')
        return program_put_on_machine(n, key, from, to, err);
    return program_share(n->cluster, from, name, err) < 0
               ? -1
               : remote_run(n->remote, link, err);
}

/* Returns where a node has the "binary" of this release. */
static const char *
program_binary_place(const struct system *s)
{
    return s->is_previous ? PROGRAM_PREVIOUS : PROGRAM_OWN;
}

int
program_put_binary(const struct system_node *n, const json_t *params,
                   struct error *err)
{
    if (program_put_version(n, params, "binary",
                            program_binary_place(n->system), err) < 0)
        return -1;
    return program_put_version(n, params, SYSTEM_OTHER_PROGRAM, PROGRAM_OTHER,
                               err);
}

/* Without "binary" the link leads nowhere, and commands find the package. */
int
program_choose(const struct system_node *n, bool other, struct error *err)
{
    static const char script[] =
        "ln -sfn \"$1\" " PROGRAM_BINARY " && sync /data/opt";
    const char *const argv[] = {"sh",
                                "-c",
                                script,
                                "choose",
                                other ? PROGRAM_OTHER
                                      : program_binary_place(n->system),
                                NULL};

    return service_step(n, argv, err);
}

/* The executable may be an interpreter: then the program is among its arguments
 * or its open files. */
const char program_which[] =
    "chosen=$(readlink -f " PROGRAM_BINARY ")\n"
    "{\n"
    "    cat /proc/$1/maps\n"
    "    ls -l /proc/$1/fd /proc/$1/cwd\n"
    "    tr '\\0' '\\n' </proc/$1/cmdline\n"
    "} | sed \"s|" PROGRAM_BINARY "|$chosen|g\" |\n"
    "grep -qF \"$(readlink -f " PROGRAM_OTHER ")\" &&\n"
    "echo " SYSTEM_OTHER_PROGRAM " || echo own\n";

bool
program_has_binary(const json_t *params)
{
    return json_object_get(params, "binary") != NULL ||
           json_get_path(params, RELEASE_KEY, "binary") != NULL ||
           json_object_get(params, SYSTEM_OTHER_PROGRAM) != NULL;
}

const char *
program_find_binary(const json_t *params)
{
    return program_has_binary(params)
               ? "PATH=" PROGRAM_BINARY "/bin:" PROGRAM_BINARY
                 "/sbin:" PROGRAM_BINARY ":$PATH\nexport PATH\n"
               : "";
}
