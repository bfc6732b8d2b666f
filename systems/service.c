/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "base/file.h"
#include "base/json-get.h"
#include "devices/datafs/board.h"
#include "remote/batch.h"
#include "remote/local.h"
#include "systems/service.h"

#define SERVICE_TAIL_TIMEOUT_NS (120 * NS_PER_S)

const struct node *
service_node(const struct system_node *n)
{
    return &n->cluster->nodes[n->index];
}

/* ---- install ---- */

int
service_add_word(struct buf *out, const char *word, const char *where,
                 struct error *err)
{
    if (word == NULL || word[0] == '\0' || strchr(word, '\n') != NULL)
        return error_set(err, ERROR_CONFIG,
                         "%s: each word must be a string of one line", where);
    buf_printf(out, "%s\n", word);
    return 0;
}

int
service_put_text(const struct system_node *n, const char *text,
                 const char *path, struct error *err)
{
    CLEANUP_CLOSE int fd = -1;
    CLEANUP_FREE char *local = NULL;

    if (batch_write(n->remote, text, path, 0644, path))
        return 0;
    fd = memfd_create("text", MFD_CLOEXEC);
    local = xasprintf("/proc/self/fd/%d", fd);
    if (fd < 0 || file_write_all(fd, text, strlen(text)) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "the text of %s",
                           path);
    return remote_put(n->remote, local, path, 0644, err);
}

int
service_make_dirs(const struct system_node *n, const char *const dirs[],
                  struct error *err)
{
    const char *argv[SERVICE_WORDS_MAX] = {"mkdir", "-p"};
    unsigned count = 2;

    for (unsigned i = 0; dirs[i] != NULL; i++) {
        assert(count < SERVICE_WORDS_MAX - 1);
        argv[count++] = dirs[i];
    }
    return service_step(n, argv, err);
}

int
service_step(const struct system_node *n, const char *const argv[],
             struct error *err)
{
    return batch_run(n->remote, argv, NULL, "installing")
               ? 0
               : remote_run(n->remote, argv, err);
}

/* The file system of a local node gets no sync(2), which would flush the host;
 * it takes an fsync of its root for one. */
int
service_flush(const struct system_node *n, struct error *err)
{
    const char *const argv[] = {
        "sync", n->cluster->shared_dir[0] != '\0' ? "/data" : NULL, NULL};

    return remote_run(n->remote, argv, err);
}

int
service_install(const struct system_node *n, const struct service *s,
                const struct buf *words, const struct buf *first,
                struct error *err)
{
    if (words->truncated || first->truncated)
        return error_set(err, ERROR_CONFIG,
                         "service '%s': more than %d bytes of arguments",
                         s->name, SERVICE_WORDS_BYTES_MAX);
    if (service_put_text(n, buf_text(words), s->words, err) < 0)
        return -1;
    return service_put_text(n, buf_text(first), s->new_file, err);
}

/* The command line as it was installed is kept as NAME.own meanwhile. */
int
service_choose_program(const struct system_node *n, const struct service *s,
                       const char *program, struct error *err)
{
    static const char other[] =
        "set -e; [ -x \"$2\" ] || { echo \"no $2 here\" >&2; exit 1; }; "
        "[ -e \"$1.own\" ] || cp \"$1\" \"$1.own\"; "
        "{ echo \"$2\"; tail -n +2 \"$1.own\"; } >\"$1.new\"; "
        "mv \"$1.new\" \"$1\"";
    static const char own[] = "[ ! -e \"$1.own\" ] || mv \"$1.own\" \"$1\"";
    const char *const argv[] = {"sh", "-c",     program == NULL ? own : other,
                                "sh", s->words, program,
                                NULL};

    return remote_run(n->remote, argv, err);
}

/* ---- svc ---- */

/* Runs argv; its standard output goes to 'out'. */
static int
service_exec(const struct system_node *n, const char *const argv[],
             int64_t timeout_ns, struct exec_result *result, struct error *err)
{
    struct exec_options options = {.timeout_ns = timeout_ns};

    if (remote_exec(n->remote, argv, &options, result, err) < 0)
        return -1;
    if (result->status == 0)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT, "'%s %s' ended with %d: %.200s",
                     argv[0], argv[1], result->status, buf_text(&result->err));
}

/* Does the same as service_take_words() for a restart on a local node. */
static bool
service_read_words(const struct system_node *n, const struct service *s,
                   struct buf *ret)
{
    CLEANUP(buf_release) struct buf words = {.max = SERVICE_WORDS_BYTES_MAX};
    struct error first = {0};

    if (local_read_data(n->remote, s->new_file, &words, &first) == 0 ||
        first.code != ENOENT ||
        local_read_data(n->remote, s->words, &words, &(struct error){0}) < 0 ||
        words.truncated)
        return false;
    *ret = words;
    words = (struct buf){0};
    ret->max++;
    buf_append(ret, "", 1);
    return true;
}

/* Prints the words, a NUL, and the words that only the first start adds.
 * Afterwards this start is no longer the first. */
static int
service_take_words(const struct system_node *n, const struct service *s,
                   struct exec_result *ret, struct error *err)
{
    static const char script[] = "set -e; cat \"$1\"; printf '\\0'\n"
                                 "[ ! -s \"$2\" ] || cat \"$2\"\n"
                                 "[ ! -e \"$2\" ] || exec rm \"$2\"\n";
    const char *const argv[] = {"sh",     "-c",        script, "words",
                                s->words, s->new_file, NULL};

    if (service_read_words(n, s, &ret->out))
        return 0;
    if (remote_exec(n->remote, argv, NULL, ret, err) < 0)
        return -1;
    if (ret->status == 0 && strlen(buf_text(&ret->out)) < ret->out.len)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT, "'cat %s' ended with %d: %.200s",
                     s->words, ret->status, buf_text(&ret->err));
}

/* Adds the lines of 'text' to argv; the text is cut up. */
static int
service_split(char *text, const char *argv[], unsigned *count,
              const struct service *s, struct error *err)
{
    char *line;

    while ((line = strsep(&text, "\n")) != NULL && line[0] != '\0') {
        if (*count == SERVICE_WORDS_MAX - 1)
            return error_set(err, ERROR_CONFIG,
                             "service '%s': more than %u arguments", s->name,
                             *count);
        argv[(*count)++] = line;
    }
    return 0;
}

/* The node reads the words itself, which saves a round trip. */
static int
service_start_distant(const struct system_node *n, const struct service *s,
                      struct error *err)
{
    static const char script[] =
        "own=$1 first=$2; shift 2\n"
        "for file in \"$own\" \"$first\"; do\n"
        "    [ \"$file\" = \"$own\" ] || [ -e \"$file\" ] || continue\n"
        "    while IFS= read -r word && [ -n \"$word\" ]; do\n"
        "        set -- \"$@\" \"$word\"\n"
        "    done <\"$file\" || exit\n"
        "done\n"
        "[ ! -e \"$first\" ] || rm \"$first\" || exit\n"
        "exec svc start \"$@\"\n";
    const char *const argv[] = {"sh",     "-c",        script,  "start",
                                s->words, s->new_file, s->name, "--log",
                                s->log,   "--",        NULL};

    return remote_run(n->remote, argv, err) < 0
               ? error_wrap(err, "%s: start", s->name)
               : 0;
}

int
service_start(const struct system_node *n, const struct service *s,
              struct error *err)
{
    const char *argv[SERVICE_WORDS_MAX] = {"svc",   "start", s->name,
                                           "--log", s->log,  "--"};
    CLEANUP(exec_result_release) struct exec_result words;
    unsigned count = 6;
    char *first;

    exec_result_init(&words);
    if (n->remote->ops->distant)
        return service_start_distant(n, s, err);
    if (service_take_words(n, s, &words, err) < 0)
        return error_wrap(err, "%s: start", s->name);
    first = strchr(words.out.data, '\0') + 1;
    if (service_split(words.out.data, argv, &count, s, err) < 0 ||
        service_split(first, argv, &count, s, err) < 0)
        return -1;
    argv[count] = NULL;
    board_note_start(service_node(n)->endpoint.directory);
    if (remote_run(n->remote, argv, err) < 0)
        return error_wrap(err, "%s: start", s->name);
    return 0;
}

int
service_stop(const struct system_node *n, const struct service *s,
             int64_t timeout_ns, struct error *err)
{
    return service_stop_with(n, s, SIGTERM, timeout_ns, err);
}

int
service_stop_with(const struct system_node *n, const struct service *s,
                  int signo, int64_t timeout_ns, struct error *err)
{
    int64_t seconds = (timeout_ns + NS_PER_S - 1) / NS_PER_S;
    CLEANUP_FREE char *timeout = xasprintf("%" PRId64, seconds);
    CLEANUP_FREE char *number = xasprintf("%d", signo);
    const char *argv[] = {"svc",   "stop",
                          s->name, "--timeout",
                          timeout, signo == SIGTERM ? NULL : "--signal",
                          number,  NULL};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (service_exec(n, argv, timeout_ns + REMOTE_EXEC_TIMEOUT_NS, &result,
                     err) < 0)
        return error_wrap(err, "%s: stop", s->name);
    return 0;
}

int
service_signal(const struct system_node *n, const struct service *s, int signo,
               struct error *err)
{
    CLEANUP_FREE char *number = xasprintf("%d", signo);
    const char *argv[] = {"svc", "signal", s->name, number, NULL};
    const char *branch[] = {"svc",      "branch", n->system->name,
                            s->process, number,   NULL};

    if (remote_run(n->remote, s->process == NULL ? argv : branch, err) < 0)
        return error_wrap(err, "%s: signal %d", s->name, signo);
    return 0;
}

static int
service_parse_process(const char *line, struct process_id *ret,
                      struct error *err)
{
    json_t *json = json_loads(line, JSON_REJECT_DUPLICATES, NULL);
    const char *state = NULL, *boot_id = NULL;
    json_int_t pid = 0, start_ticks = 0, starts = 0;
    int result = 0;

    memset(ret, 0, sizeof(*ret));
    if (json_unpack(json, "{s:s}", "state", &state) < 0) {
        result = error_set(err, ERROR_ENVIRONMENT,
                           "svc status answered '%.100s'", line);
    } else if (strcmp(state, "running") == 0 || strcmp(state, "stopped") == 0) {
        if (json_unpack(json, "{s:I, s:I, s:s}", "pid", &pid, "start_ticks",
                        &start_ticks, "boot_id", &boot_id) < 0 ||
            pid <= 0 || pid > INT32_MAX || start_ticks < 0)
            result = error_set(err, ERROR_ENVIRONMENT,
                               "svc status answered '%.100s'", line);
        ret->stopped = strcmp(state, "stopped") == 0;
        ret->processes = (uint32_t)json_get_int(json, "processes");
        ret->processes_stopped =
            (uint32_t)json_get_int(json, "processes_stopped");
    }
    starts = json_get_int(json, "starts");
    if (result == 0 && starts > 0 && starts < UINT32_MAX)
        ret->starts = (uint32_t)starts;
    if (result == 0 && boot_id != NULL) {
        ret->pid = (int32_t)pid;
        ret->start_ticks = (uint64_t)start_ticks;
        snprintf(ret->boot_id, sizeof(ret->boot_id), "%s", boot_id);
    }
    json_decref(json);
    return result;
}

int
service_process(const struct system_node *n, const struct service *s,
                struct process_id *ret, struct error *err)
{
    const char *const argv[] = {"svc", "status", s->name, NULL};
    const char *const branch[] = {"svc", "branch", n->system->name, s->process,
                                  NULL};
    CLEANUP(exec_result_release) struct exec_result result;
    struct process_id id;

    exec_result_init(&result);
    if (service_exec(n, s->process == NULL ? argv : branch, 0, &result, err) <
            0 ||
        service_parse_process(buf_text(&result.out), &id, err) < 0)
        return error_wrap(err, "%s: process", s->name);
    snprintf(id.service, sizeof(id.service), "%s",
             s->process == NULL ? s->name : n->system->name);
    *ret = id;
    return 0;
}

int
service_get_log(const struct system_node *n, const char *path,
                const char *local, struct error *err)
{
    static const char script[] =
        "echo \"[ordeal: only the last $2 bytes of this log are kept]\"\n"
        "exec tail -c \"$2\" \"$1\"";
    CLEANUP_FREE char *count = xasprintf("%u", COLLECT_FILE_BYTES_MAX / 2);
    const char *const argv[] = {"sh", "-c", script, "tail", path, count, NULL};
    const struct exec_options o = {.timeout_ns = SERVICE_TAIL_TIMEOUT_NS,
                                   .output_max = COLLECT_FILE_BYTES_MAX};
    CLEANUP(exec_result_release) struct exec_result end;
    struct error whole = {0};

    exec_result_init(&end);
    if (remote_get(n->remote, path, local, COLLECT_FILE_BYTES_MAX, &whole) == 0)
        return 0;
    /* A file that is too large is a CONFIG error. */
    if (whole.kind == ERROR_CONFIG &&
        remote_exec(n->remote, argv, &o, &end, &whole) == 0 && end.status == 0)
        return file_write_atomic(local, buf_text(&end.out), end.out.len, 0600,
                                 err);
    *err = whole;
    return -1;
}

int
service_collect(const struct system_node *n, const struct service *s,
                const char *dir, struct error *err)
{
    const char *const status[] = {"svc", "status", s->name, NULL};
    CLEANUP_FREE char *log = xasprintf("%s/%s.log", dir, s->name);
    CLEANUP_FREE char *svc =
        s == &n->system->services[0]
            ? xasprintf("%s/svc-status.json", dir)
            : xasprintf("%s/%s.svc-status.json", dir, s->name);
    CLEANUP(exec_result_release) struct exec_result result;
    /* First: some nodes give their files also when they are off. */
    int got = service_get_log(n, s->log, log, err);

    exec_result_init(&result);
    if (service_exec(n, status, 0, &result, err) < 0 ||
        file_write_atomic(svc, buf_text(&result.out), result.out.len, 0644,
                          err) < 0)
        return -1;
    return got;
}

/* ---- as callbacks of a system ---- */

const struct service *
service_selected(const struct system_node *n)
{
    return n->service != NULL ? n->service : &n->system->services[0];
}

int
service_start_selected(const struct system_node *n, struct error *err)
{
    return service_start(n, service_selected(n), err);
}

int
service_stop_selected(const struct system_node *n, int64_t timeout_ns,
                      struct error *err)
{
    return service_stop(n, service_selected(n), timeout_ns, err);
}

int
service_collect_selected(const struct system_node *n, const char *dir,
                         struct error *err)
{
    return service_collect(n, service_selected(n), dir, err);
}

int
service_look_selected(const struct system_node *n, struct process_id *ret,
                      struct error *err)
{
    return service_process(n, service_selected(n), ret, err);
}

static int
service_signal_selected(const struct system_node *n, int signo,
                        struct error *err)
{
    return service_signal(n, service_selected(n), signo, err);
}

static int
service_crash(const struct system_node *n, service_set set, struct error *err)
{
    const char *argv[SYSTEM_SERVICES_MAX + 3] = {"svc", "crash"};
    unsigned count = 2;

    for (unsigned i = 0; i < n->system->service_count; i++)
        if (set >> i & 1)
            argv[count++] = n->system->services[i].name;
    return remote_run(n->remote, argv, err);
}

const struct system_process_ops service_process_ops = {
    .look = service_look_selected,
    .signal = service_signal_selected,
    .crash = service_crash,
};
