/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data that nodes begin with: what the command "prepare" leaves in {data}.
 *
 * Happy path: the first node that needs the data runs the command.  Its archive
 * stays in the user's cache, named by all that it was made from, and each node
 * of this run and of later ones unpacks it.  So does the node that made it: the
 * first run starts as all others do.  A remote holds what it moves in memory,
 * so an archive travels in pieces.
 *
 * Failure modes: a command that fails or is interrupted leaves no archive.
 * Without a cache to write to, the archive lasts as long as the cluster.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/process.h"
#include "systems/databases.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"
#include "systems/service.h"

#define PREPARED_COMMAND_FILE PROGRAM_SCRIPTS "/prepare.sh"
#define PREPARED_MIGRATIONS "/data/opt/.migrations.plan"
#define PREPARED_ARCHIVE PROGRAM_SCRIPTS "/prepared.tar.gz"
#define PREPARED_TIMEOUT_NS (300 * NS_PER_S)
/* Another run may be preparing, and then a node of this one. */
#define PREPARED_WAIT_NS (1800 * NS_PER_S)
#define PREPARED_PIECE_MIB 16
#define PREPARED_PIECE_BYTES (PREPARED_PIECE_MIB << 20)
/* For an emulated machine on a busy host. */
#define PREPARED_PIECE_NS (PREPARED_PIECE_MIB * 3 * NS_PER_S)
/* The cache keeps the newest archive, and others within these limits. */
#define PREPARED_KEPT "32"
#define PREPARED_KEPT_GIB "16"

/* Templates are filled in for the role's first node, so that all of its nodes
 * get the same text. */
static int
prepared_describe_command(const struct system_node *n, const json_t *params,
                          struct buf *out, struct error *err)
{
    struct words_place place = program_place(n->cluster, n->index, params);
    const struct role *role = layout_role(&place.layout, n->index);

    place.node = role == NULL ? 0 : node_set_at(role->nodes, 0);
    if (environment_begin(out, params, &place, err) < 0)
        return -1;
    return words_fill_command(out, json_object_get(params, "prepare"), &place,
                              "prepare", err);
}

/* Lists the secrets, and the programs that the command may run. */
static int
prepared_describe_node(const struct system_node *n, struct exec_result *ret,
                       struct error *err)
{
    static const char script[] =
        "cat " ENVIRONMENT_SECRETS_FILE "; uname -m\n"
        "grep -shoE 'image-[0-9a-f]{64}|--volume .*' " PROGRAM_SCRIPTS
        "/*.image.sh\n"
        "md5sum /var/lib/dpkg/status; ls -lL /usr/local/bin";
    static const char *const argv[] = {"sh", "-c", script, NULL};

    return remote_exec(n->remote, argv, NULL, ret, err);
}

/* Returns the keys whose "files" and "binary" the command may read. That of a
 * database does not read the application's. */
static const json_t *
prepared_sources(const struct system_node *n, const json_t *params)
{
    const json_t *role = json_get_path(params, ROLES_KEY, n->system->name);

    return json_equal(json_object_get(params, "prepare"),
                      json_get_path(database_of(role), "role", "prepare"))
               ? role
               : params;
}

/* Returns the key of system.yaml that the command comes from. */
static const char *
prepared_key(const struct system_node *n, const json_t *params)
{
    const json_t *sources = prepared_sources(n, params);

    if (sources == params)
        return "prepare";
    return json_object_get(sources, "migrations") != NULL ? "migrations"
                                                          : "database";
}

static int
prepared_put_migrations(const struct system_node *n, const json_t *params,
                        struct error *err)
{
    CLEANUP_FREE char *plan = NULL;

    if (strcmp(prepared_key(n, params), "migrations") != 0)
        return 0;
    plan = database_plan_migrations(
        params, prepared_sources(n, params),
        n->index == node_set_at(n->system->role->nodes, 0), err);
    return plan == NULL ? -1
                        : service_put_text(n, plan, PREPARED_MIGRATIONS, err);
}

/* The archive's name: a digest of the node and of the user's files. */
static char *
prepared_name(const struct system_node *n, const json_t *params,
              struct error *err)
{
    static const char script[] =
        "{ cat; while [ $# != 0 ]; do echo \"$1\"\n"
        "    find -H \"$2\" -type f -exec cksum {} + | cut -d' ' -f1,2 | sort\n"
        "    [ ! -d \"$2\" ] || (cd \"$2\" && find . -type f | sort)\n"
        "    shift 2\n"
        "done; } | sha256sum";
    const json_t *sources = prepared_sources(n, params);
    const json_t *files = json_object_get(sources, "files");
    const char *binary = json_get_string(sources, "binary");
    CLEANUP(arena_release) struct arena a = {0};
    const char **argv =
        arena_alloc(&a, (2 * json_object_size(files) + 7) * sizeof(*argv));
    CLEANUP(exec_result_release) struct exec_result node;
    CLEANUP(process_result_release) struct process_result sum;
    struct process_options o = {.output_max = 4096};
    CLEANUP(buf_release) struct buf input = {.max = SIZE_MAX / 2};
    size_t count = 0;
    const char *to;
    json_t *from;

    exec_result_init(&node);
    process_result_init(&sum);
    argv[count++] = "sh";
    argv[count++] = "-c";
    argv[count++] = script;
    argv[count++] = "digest";
    json_object_foreach ((json_t *)files, to, from) {
        argv[count++] = to;
        argv[count++] = json_string_value(from);
    }
    argv[count++] = binary == NULL ? NULL : "binary";
    argv[count++] = binary;
    argv[count] = NULL;
    if (prepared_describe_command(n, params, &input, err) < 0 ||
        prepared_describe_node(n, &node, err) < 0)
        return NULL;
    buf_puts(&input, buf_text(&node.out));
    o.directory = json_get_string(params, "directory");
    o.input = input.data;
    o.input_len = input.len;
    if (process_run(argv, &o,
                    clock_now_ns(clock_monotonic()) + PREPARED_TIMEOUT_NS, &sum,
                    err) < 0)
        return NULL;
    if (sum.status == 0 && sum.err.len == 0)
        return xasprintf("%.32s.tar.gz", buf_text(&sum.out));
    error_set(err, ERROR_ENVIRONMENT, "%.300s", buf_text(&sum.err));
    return NULL;
}

static char *
prepared_directory(const struct cluster *c, struct error *err)
{
    char *dir = cache_path("prepared");
    struct error ignored;

    if (dir_make(dir, 0700, &ignored) == 0 && access(dir, W_OK) == 0)
        return dir;
    free(dir);
    dir = xasprintf("%s/prepared", c->runtime_dir);
    if (dir_make(dir, 0700, err) == 0)
        return dir;
    free(dir);
    return NULL;
}

struct prepared_wait {
    const struct remote *remote;
    const char *path;
    int dir_fd;
    bool given_up;
};

/* Until the archive is there, or it is this node's turn to make it. */
static bool
prepared_is_due(void *ctx)
{
    struct prepared_wait *w = ctx;

    w->given_up = w->remote->given_up != NULL && w->remote->given_up();
    return w->given_up || path_exists(w->path) ||
           flock(w->dir_fd, LOCK_EX | LOCK_NB) == 0;
}

/* ---- pieces ---- */

static int
prepared_exec(const struct system_node *n, const char *script, int64_t piece,
              const struct exec_options *o, struct exec_result *ret,
              struct error *err)
{
    CLEANUP_FREE char *number = xasprintf("%" PRId64, piece);
    const char *const argv[] = {"sh", "-c", script, "prepare", number, NULL};

    if (remote_exec(n->remote, argv, o, ret, err) < 0)
        return -1;
    return ret->status == 0 ? 0
                            : error_set(err, ERROR_ENVIRONMENT, "%.300s",
                                        buf_text(&ret->err));
}

static int
prepared_get_pieces(const struct system_node *n, int fd, struct error *err)
{
    CLEANUP_FREE char *script = xasprintf(
        "exec dd if=" PREPARED_ARCHIVE " bs=1M count=%d skip=$(($1 * %d))",
        PREPARED_PIECE_MIB, PREPARED_PIECE_MIB);
    const struct exec_options o = {.timeout_ns = PREPARED_TIMEOUT_NS,
                                   .output_max = PREPARED_PIECE_BYTES};
    CLEANUP(exec_result_release) struct exec_result piece;
    int64_t index = 0;

    exec_result_init(&piece);
    do {
        if (prepared_exec(n, script, index++, &o, &piece, err) < 0)
            return -1;
        if (file_write_all(fd, buf_text(&piece.out), piece.out.len) < 0)
            return error_errno(err, ERROR_ENVIRONMENT, errno, "write");
    } while (piece.out.len == PREPARED_PIECE_BYTES);
    return 0;
}

/* The caller has the directory's lock, so one temporary name serves all. */
static int
prepared_get(const struct system_node *n, const char *dir, const char *path,
             struct error *err)
{
    CLEANUP_FREE char *temp = xasprintf("%s/partial", dir);
    CLEANUP_CLOSE int fd =
        open(temp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rc;

    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", temp);
    rc = prepared_get_pieces(n, fd, err);
    if (rc == 0 && (fsync(fd) < 0 || rename(temp, path) < 0))
        rc = error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    if (rc < 0)
        unlink(temp);
    return rc;
}

/* Each piece goes as soon as it is unpacked, which leaves its space to the
 * data. */
static int
prepared_unpack_pieces(const struct system_node *n, int archive,
                       struct error *err)
{
    static const char put[] = "cat >" PREPARED_ARCHIVE ".$1";
    static const char unpack[] =
        "mkdir -p " PROGRAM_DATA " && cd " PROGRAM_DATA " &&\n"
        "for i in $(seq $1); do\n"
        "    cat " PREPARED_ARCHIVE ".$i && rm " PREPARED_ARCHIVE ".$i\n"
        "done | tar -xzf - && sync";
    CLEANUP_FREE char *piece = xrealloc(NULL, PREPARED_PIECE_BYTES);
    struct exec_options o = {.input = piece, .timeout_ns = PREPARED_TIMEOUT_NS};
    CLEANUP(exec_result_release) struct exec_result result;
    int64_t count = 0;
    ssize_t len;

    exec_result_init(&result);
    while ((len = read(archive, piece, PREPARED_PIECE_BYTES)) > 0) {
        o.input_len = (size_t)len;
        if (prepared_exec(n, put, ++count, &o, &result, err) < 0)
            return -1;
    }
    if (len < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "read");
    o.input_len = 0;
    o.timeout_ns += count * PREPARED_PIECE_NS;
    return prepared_exec(n, unpack, count, &o, &result, err);
}

static int
prepared_unpack(const struct system_node *n, int archive, struct error *err)
{
    struct stat st;

    return fstat(archive, &st) == 0 && st.st_size <= PREPARED_PIECE_BYTES
               ? program_unpack(n, archive, "-xzf", PROGRAM_DATA, err)
               : prepared_unpack_pieces(n, archive, err);
}

/* ---- the whole ---- */

static int
prepared_make(const struct system_node *n, const char *key, const char *dir,
              const char *path, struct error *err)
{
    static const char pack[] =
        "set -e; cd " PROGRAM_DATA "; tar -czf " PREPARED_ARCHIVE " .\n"
        "find . -mindepth 1 -maxdepth 1 -exec rm -rf {} +";
    static const char prune[] =
        "sum=0 count=0\n"
        "cd \"$1\" && ls -At | xargs -d '\\n' stat -c '%s %n' -- | {\n"
        "while read -r size name; do\n"
        "    sum=$((sum + size)) count=$((count + 1))\n"
        "    [ $count = 1 ] || { [ $count -le " PREPARED_KEPT " ] &&\n"
        "        [ $sum -le $((" PREPARED_KEPT_GIB
        " << 30)) ]; } || rm -f -- \"$name\"\n"
        "done; }";
    static const char *const drop[] = {"rm", PREPARED_ARCHIVE, NULL};
    const char *const argv[] = {"sh", "-c", prune, "prune", dir, NULL};

    log_info("deploy", "%s runs '%s'; later runs begin with its data",
             service_node(n)->name, key);
    if (program_run_as(n, key, "prepare", PREPARED_COMMAND_FILE, err) < 0 ||
        program_exec(n, "prepare", pack, "", err) < 0)
        return -1;
    if (prepared_get(n, dir, path, err) < 0)
        return error_wrap(err, "the data of '%s'", key);
    return remote_run(n->remote, drop, err) < 0
               ? -1
               : process_must(argv, PREPARED_TIMEOUT_NS, err);
}

static int
prepared_provide(const struct system_node *n, const char *key, const char *dir,
                 const char *path, struct error *err)
{
    CLEANUP_CLOSE int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct prepared_wait w = {n->remote, path, fd, false};
    struct clock *clock = clock_monotonic();

    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", dir);
    if (!clock_poll(clock, clock_now_ns(clock) + PREPARED_WAIT_NS,
                    100 * NS_PER_MS, prepared_is_due, &w) ||
        w.given_up)
        return error_set(err, ERROR_TRANSIENT,
                         "gave up waiting for another node's '%s'", key);
    return path_exists(path) ? 0 : prepared_make(n, key, dir, path, err);
}

int
program_put_prepared(const struct system_node *n, const json_t *params,
                     struct error *err)
{
    CLEANUP_FREE char *name = NULL, *dir = NULL, *path = NULL;
    CLEANUP_CLOSE int archive = -1;

    if (json_object_get(params, "prepare") == NULL)
        return 0;
    if (program_put_command(n, params, "prepare", PREPARED_COMMAND_FILE, err) <
            0 ||
        prepared_put_migrations(n, params, err) < 0 ||
        (name = prepared_name(n, params, err)) == NULL ||
        (dir = prepared_directory(n->cluster, err)) == NULL)
        return error_wrap(err, "prepare");
    path = xasprintf("%s/%s", dir, name);
    if (prepared_provide(n, prepared_key(n, params), dir, path, err) < 0)
        return -1;
    archive = open(path, O_RDONLY | O_CLOEXEC);
    if (archive < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    futimens(archive, NULL); /* what was used last is kept longest */
    return prepared_unpack(n, archive, err) == 0
               ? 0
               : error_wrap(err, "'%s' (remove it to prepare anew)", path);
}
