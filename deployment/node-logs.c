/* SPDX-License-Identifier: Apache-2.0 */
/* Each thread asks 'ordeal-harm follow' in its node, again and again: the
 * answer comes when there is something to tell. */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "agent/follow.h"
#include "agent/harm.h"
#include "artifacts/log-trim.h"
#include "base/arena.h"
#include "base/array.h"
#include "base/file.h"
#include "base/log.h"
#include "base/signals.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "base/text/terminal.h"
#include "deployment/logs/follower.h"
#include "deployment/logs/scan.h"
#include "deployment/logs/stream.h"
#include "deployment/node-logs.h"
#include "deployment/sampler.h"
#include "nodes/machine.h"
#include "remote/remote.h"

#define LOGS_PROGRAM HARM_DIR "/ordeal-harm"
#define LOGS_SIGNALLED 128 /* plus the signal */
#define LOGS_NO_PROGRAM 127
#define LOGS_LINE_MAX 4000u /* in nodes.log */
/* 150 kB a second for eight hours. */
#define LOGS_BYTES_MAX (INT64_C(4) << 30)
#define LOGS_CHECK_BYTES (16 << 20)  /* between checks of the file's size */
#define LOGS_WRITE_BYTES (256 << 10) /* of lines that are written together */
#define LOGS_SECONDS_WIDTH 12
/* More than can be checked in LOGS_DRAIN_NS. */
#define LOGS_BACKLOG_BYTES_MAX (INT64_C(1) << 30)
/* What the logs had when the run ended is read for this long, and for at least
 * this many answers of 1 to 4 MiB.  So the verdict on a backlog below that size
 * does not depend on the speed of the host. */
#define LOGS_DRAIN_NS (60 * NS_PER_S)
#define LOGS_DRAIN_ANSWERS_MIN 128
#define LOGS_DRAIN_FAILURES_MAX 3
/* How long a node waits for news, and how long it may take to say so. */
#define LOGS_WAIT_MS "1000"
#define LOGS_EXEC_TIMEOUT_NS (20 * NS_PER_S) /* emulated machines are slow */
/* Lines that come together are told together; each question costs a machine
 * more than a process of this host. */
#define LOGS_PAUSE_NS (20 * NS_PER_MS)
#define LOGS_PAUSE_MACHINE_NS (250 * NS_PER_MS)
/* A node that is down is asked half as often. It may be back only for a moment,
 * and rotate its logs at each start. */
#define LOGS_PAUSES_FAILED 2

struct logs_file {
    struct logs_node *node;
    enum node_logs_event event;
    char *name;  /* its first one, which a rotation does not change */
    char *label; /* what nodes.log has between the time and each line */
    uint64_t id, fingerprint;
    int64_t offset, left; /* bytes that were read, and that wait */
    int64_t owed;         /* of those that waited when the run ended */
    bool listed;          /* in the last answer */
    unsigned replaced;    /* the answer in which another file took its path */
    bool rotated_away;    /* a rotation did that, so its end may be unread */
    struct log_stream stream;
    unsigned in_key; /* redact_log_line() */
};

struct logs_node {
    struct node_logs *all;
    unsigned index;
    const char *name;
    const struct system *part;
    struct remote remote;
    struct follower follower;
    struct sampler sampler;
    struct logs_file *files, assertions, console;
    size_t file_count, file_cap;
    unsigned answers;
    bool rotated;          /* the last answer has a rotated log that is new */
    size_t packed;         /* logs in it that cannot be unpacked */
    bool behind;           /* more waits */
    bool empty_assertions; /* by the last answer */
    bool too_many;         /* files, at any time */
    int64_t lost;          /* bytes that went away while they waited */
    bool overtaken;        /* by a rotation that left nothing to read */
    bool told;             /* that it does not work */
    bool flooded;          /* its logs exceed a limit, and are read no more */
    pthread_t thread;
};

struct node_logs {
    struct provider *provider;
    struct clock *clock;
    const char *program;
    node_logs_sink *sink;
    void *ctx;
    _Atomic bool stopping;
    pthread_mutex_t lock; /* of: */
    char *path;
    int out;          /* or -1 */
    int failure;      /* the errno of a write */
    struct buf lines; /* that are not yet written */
    size_t unchecked; /* bytes since the last check */
    unsigned node_count;
    struct logs_node nodes[NODE_COUNT_MAX];
    /* Fills the console of nodes whose consoles the host keeps. */
    pthread_t consoles_thread;
};

static void
logs_open_file(struct node_logs *l)
{
    l->out = open(l->path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    if (l->out < 0)
        log_warning("logs", "%s: %s, continuing", l->path, strerror(errno));
}

/* Returns INT64_MAX if it is unknown. */
static int64_t
logs_free_bytes(const char *path)
{
    struct statvfs fs;

    return statvfs(path, &fs) < 0 ? INT64_MAX
                                  : (int64_t)(fs.f_bavail * fs.f_frsize);
}

static void
logs_limit_file(struct node_logs *l)
{
    int64_t size = lseek(l->out, 0, SEEK_END);
    struct error err = {0};

    l->unchecked = 0;
    if (size <= LOG_TRIM_BUNDLE_BYTES_MAX ||
        size < MIN(LOGS_BYTES_MAX, logs_free_bytes(l->path)))
        return;
    close(l->out);
    if (log_trim(l->path, size / 2, NULL, &err) < 0)
        log_warning("logs", "%s, continuing", err.text);
    else
        log_warning(
            "logs",
            "%s has %" PRId64
            " MiB, so its older half is dropped; lower the daemons' log level",
            l->path, size >> 20);
    logs_open_file(l);
}

/* The caller holds the lock. */
static void
logs_write_lines(struct node_logs *l)
{
    if (l->out >= 0 && l->unchecked >= LOGS_CHECK_BYTES)
        logs_limit_file(l);
    if (l->out >= 0 && file_write_all(l->out, l->lines.data, l->lines.len) < 0)
        l->failure = errno;
    l->unchecked += l->lines.len;
    buf_reset(&l->lines);
}

/* 'ordeal logs -f' reads on, so no line waits for the next answer. */
static void
logs_flush(struct node_logs *l)
{
    pthread_mutex_lock(&l->lock);
    logs_write_lines(l);
    pthread_mutex_unlock(&l->lock);
}

/* As "%12.6f" of the seconds, which takes longer than to check the line. */
static void
logs_put_time(struct buf *out, int64_t time_ns)
{
    char text[24], *end = text + sizeof(text), *at = end;
    int64_t us = MAX(time_ns, 0) / 1000;

    for (unsigned digits = 0; digits <= 6 || us > 0; digits++, us /= 10) {
        if (digits == 6)
            *--at = '.';
        *--at = (char)('0' + us % 10);
    }
    while (end - at < LOGS_SECONDS_WIDTH)
        *--at = ' ';
    buf_append(out, at, (size_t)(end - at));
}

static bool
logs_is_printable(const struct buf *line)
{
    const unsigned char *text = (const unsigned char *)line->data;
    bool other = false;

    for (size_t i = 0; i < line->len; i++)
        other |= text[i] < ' ' || text[i] > '~';
    return !other;
}

/* The time is read under the lock, which keeps the file in order. */
static void
logs_add_line(const struct logs_file *f, struct buf *line)
{
    struct node_logs *all = f->node->all;
    bool printable = logs_is_printable(line);
    size_t len = printable ? line->len : terminal_strip(line->data, line->len);

    pthread_mutex_lock(&all->lock);
    logs_put_time(&all->lines, clock_now_ns(all->clock));
    buf_puts(&all->lines, f->label);
    if (printable)
        buf_append(&all->lines, line->data, MIN(len, LOGS_LINE_MAX));
    else
        text_plain(&all->lines, line->data, MIN(len, LOGS_LINE_MAX));
    buf_puts(&all->lines, len > LOGS_LINE_MAX ? " ...\n" : "\n");
    if (all->lines.len >= LOGS_WRITE_BYTES)
        logs_write_lines(all);
    pthread_mutex_unlock(&all->lock);
}

static void
logs_put_line(void *ctx, struct buf *line)
{
    struct logs_file *f = ctx;
    struct node_logs *all = f->node->all;
    bool is_line = f->event == NODE_LOGS_LINE;
    /* A secret may be a word by which a crash report is known. Reports are
     * redacted later, which needs a line that they do not cut. */
    CLEANUP_FREE char *raw =
        is_line && redact_has_secrets() && line->len < LOG_SCAN_LINE_MAX
            ? xstrdup(buf_text(line))
            : NULL;

    redact_log_line(line->data, line->len, &f->in_key);
    all->sink(all->ctx, f->node->index, f->event, is_line ? f->name : "",
              raw != NULL && f->in_key == 0 && strstr(raw, "-----") == NULL
                  ? raw
                  : buf_text(line));
    if (f->event != NODE_LOGS_ASSERTION)
        logs_add_line(f, line);
}

static void
logs_end_file(struct logs_file *f)
{
    log_stream_rewind(&f->stream, logs_put_line, f);
    log_stream_release(&f->stream);
    free(f->name);
    free(f->label);
}

static void
logs_name_file(struct logs_file *f, const char *name)
{
    const struct system *part = f->node->part;
    CLEANUP_FREE char *collected = NULL;

    /* A bundle names the log of a service after that service. */
    for (unsigned i = 0; i < part->service_count; i++)
        if (collected == NULL &&
            strcmp(basename(part->services[i].log), name) == 0)
            collected = xasprintf("%s.log", part->services[i].name);
    f->name = xstrdup(name);
    f->label = xasprintf("s  %-4s %-16s ", f->node->name, collected ?: name);
}

/* A space would end the name in nodes.log. */
static struct logs_file *
logs_add_file(struct logs_node *n, const char *path, size_t len)
{
    CLEANUP(buf_release) struct buf name = {.max = 1024};
    const char *slash = memrchr(path, '/', len);
    bool console =
        len == strlen(FOLLOW_CONSOLE) && memcmp(path, FOLLOW_CONSOLE, len) == 0;

    slash = slash == NULL ? path : slash + 1;
    text_plain(&name, slash, len - (size_t)(slash - path));
    for (size_t i = 0; i < name.len; i++)
        name.data[i] = name.data[i] == ' ' ? '_' : name.data[i];
    ARRAY_GROW(n->files, n->file_count, n->file_cap, 8);
    n->files[n->file_count] = (struct logs_file){
        .node = n, .event = console ? NODE_LOGS_CONSOLE : NODE_LOGS_LINE};
    logs_name_file(&n->files[n->file_count], buf_text(&name));
    return &n->files[n->file_count++];
}

/* Another file has the path of files[index] now. The old content keeps a
 * cursor, since it may turn up under another name. */
static struct logs_file *
logs_replace_file(struct logs_node *n, size_t index, bool rotated)
{
    struct logs_file *f, *old;

    ARRAY_GROW(n->files, n->file_count, n->file_cap, 8);
    f = &n->files[index];
    old = &n->files[n->file_count++];
    log_stream_rewind(&f->stream, logs_put_line, f);
    *old = *f;
    logs_name_file(old, f->name);
    old->stream = (struct log_stream){0};
    old->id = 0;
    old->replaced = rotated ? 0 : n->answers;
    f->owed = 0;
    return f;
}

static void
logs_count_loss(struct logs_node *n, const struct logs_file *f)
{
    if (f->listed)
        return;
    n->lost += f->left;
    n->overtaken |= f->rotated_away;
}

/* A file that is gone keeps its cursor while there is room: a node that boots
 * may not have mounted it yet. */
static void
logs_forget_files(struct logs_node *n)
{
    for (size_t i = 0; i < n->file_count && n->file_count > FOLLOW_FILES_MAX;) {
        if (n->files[i].listed) {
            i++;
            continue;
        }
        logs_count_loss(n, &n->files[i]);
        logs_end_file(&n->files[i]);
        memmove(&n->files[i], &n->files[i + 1],
                (--n->file_count - i) * sizeof(*n->files));
    }
}

/* One file in an answer (agent/follow.h). */
struct logs_part {
    int cursor;
    int64_t offset, left;
    uint64_t fingerprint, id;
    size_t len, path_len;
    const char *path;
};

static void
logs_take_part(struct logs_node *n, const struct logs_part *p)
{
    struct logs_file *f = p->cursor == FOLLOW_ASSERTIONS ? &n->assertions
                          : p->cursor == FOLLOW_NEW
                              ? logs_add_file(n, p->path, p->path_len)
                          : p->cursor >= 0 && (size_t)p->cursor < n->file_count
                              ? &n->files[p->cursor]
                              : NULL;
    CLEANUP_FREE char *path = xasprintf("%.*s", (int)p->path_len, p->path);
    bool rotated = follow_is_rotated(path);

    n->empty_assertions |= p->cursor == FOLLOW_EMPTY_ASSERTIONS;
    n->too_many |= p->cursor == FOLLOW_TOO_MANY;
    n->packed += p->cursor == FOLLOW_UNREADABLE;
    if (p->cursor == FOLLOW_SAMPLE) {
        CLEANUP_FREE char *text =
            xasprintf("%.*s", (int)p->len, p->path + p->path_len);

        sampler_record(&n->sampler, text);
    }
    if (f == NULL)
        return;
    if (p->cursor >= 0 && p->offset != f->offset)
        f = logs_replace_file(n, (size_t)p->cursor, rotated);
    n->rotated |= rotated && p->offset == 0 && p->len > 0;
    log_stream_take(&f->stream, p->path + p->path_len, p->len, logs_put_line,
                    f);
    f->offset = p->offset + (int64_t)p->len;
    f->left = p->left + (f == &n->assertions ? f->left : 0);
    f->owed -= (int64_t)p->len;
    f->fingerprint = p->fingerprint;
    f->id = p->id;
    f->listed = true;
    f->rotated_away = false;
    n->behind |= p->left > 0 && p->len > 0;
}

static void
logs_read(struct logs_node *n, const struct buf *said)
{
    const char *at = buf_text(said), *end = at + said->len, *newline;
    size_t packed = n->packed;

    n->answers++;
    n->packed = 0;
    n->behind = n->empty_assertions = n->rotated = false;
    n->assertions.left = 0;
    for (size_t i = 0; i < n->file_count; i++)
        n->files[i].listed = false;
    while ((newline = memchr(at, '\n', (size_t)(end - at))) != NULL) {
        struct logs_part p = {.path = newline + 1};
        char header[128];

        snprintf(header, sizeof(header), "%.*s", (int)(newline - at), at);
        if (sscanf(header,
                   "%d %" SCNd64 " %zu %" SCNd64 " %" SCNx64 " %" SCNx64 " %zu",
                   &p.cursor, &p.offset, &p.len, &p.left, &p.fingerprint, &p.id,
                   &p.path_len) != 7 ||
            p.path_len > (size_t)(end - p.path) ||
            p.len > (size_t)(end - p.path) - p.path_len)
            break;
        logs_take_part(n, &p);
        at = p.path + p.path_len + p.len;
    }
    for (size_t i = 0; i < n->file_count; i++)
        n->files[i].rotated_away |= n->files[i].replaced == n->answers &&
                                    (n->rotated || n->packed > packed);
    logs_forget_files(n);
    logs_flush(n->all);
}

/* The logs of local nodes share the host's disk with the history. */
static void
logs_check_limits(struct logs_node *n)
{
    const char *disk = n->all->provider->cluster.shared_dir;
    const struct logs_file *largest = NULL;
    CLEANUP_FREE char *limit = NULL, *text = NULL;
    int64_t size = 0, backlog = 0;

    for (size_t i = 0; i < n->file_count; i++) {
        const struct logs_file *f = &n->files[i];

        if (!f->listed)
            continue;
        size += f->offset + f->left;
        backlog += f->left;
        if (largest == NULL ||
            f->offset + f->left > largest->offset + largest->left)
            largest = f;
    }
    if (size <= LOG_TRIM_BUNDLE_BYTES_MAX)
        return;
    if (backlog > LOGS_BACKLOG_BYTES_MAX)
        limit = xasprintf("more than %" PRId64 " GiB wait to be checked",
                          LOGS_BACKLOG_BYTES_MAX >> 30);
    else if (disk[0] != '\0' && size > logs_free_bytes(disk) / 2)
        limit = xstrdup("more than half of the host's free disk space");
    else
        return;
    text = xasprintf("its logs have %" PRId64 " MiB, %s; the largest is %s. "
                     "Lower its log level",
                     size >> 20, limit, largest->name);
    n->flooded = true;
    n->all->sink(n->all->ctx, n->index, NODE_LOGS_FLOOD, "", text);
}

static int
logs_put_program(struct logs_node *n, struct error *err)
{
    static const char *const make[] = {"mkdir", "-p", HARM_DIR, NULL};

    if (remote_run(&n->remote, make, err) < 0)
        return -1;
    return remote_put(&n->remote, n->all->program, LOGS_PROGRAM, 0755, err);
}

/* A local node keeps the program running. On another, the first question after
 * a boot installs it. */
static int
logs_run_follower(struct logs_node *n, const char *wait_ms,
                  const struct buf *cursors, struct exec_result *ret)
{
    bool sample = sampler_is_due(&n->sampler);
    const char *const argv[] = {LOGS_PROGRAM, "follow", wait_ms,
                                sample ? "sample" : NULL, NULL};
    const struct exec_options o = {.input = buf_text(cursors),
                                   .input_len = cursors->len,
                                   .timeout_ns = LOGS_EXEC_TIMEOUT_NS,
                                   .output_max = 4 * FOLLOW_ANSWER_BYTES_MAX};
    struct error err = {0};

    if (n->follower.pid == 0)
        follower_start(&n->follower, &n->remote, LOGS_PROGRAM);
    if (n->follower.pid != 0) {
        CLEANUP_FREE char *question =
            xasprintf("%s %d %zu\n%s", wait_ms, sample, n->file_count, o.input);

        ret->out.max = o.output_max;
        ret->status =
            follower_ask(&n->follower, question, o.timeout_ns, &ret->out) ? 0
                                                                          : -1;
        if (ret->status == 0 || ret->out.len > 0)
            return 0;
    }
    if (remote_exec(&n->remote, argv, &o, ret, &err) < 0 ||
        (ret->status == LOGS_NO_PROGRAM &&
         (logs_put_program(n, &err) < 0 ||
          remote_exec(&n->remote, argv, &o, ret, &err) < 0)))
        return -1;
    return 0;
}

/* Whether the node told something, or that there was nothing. */
static bool
logs_ask(struct logs_node *n, const char *wait_ms)
{
    CLEANUP(buf_release) struct buf cursors = {.max = 64 * FOLLOW_FILES_MAX};
    CLEANUP(exec_result_release) struct exec_result result;

    for (size_t i = 0; i < n->file_count; i++)
        buf_printf(&cursors, "%" PRId64 " %" PRIx64 " %" PRIx64 "\n",
                   n->files[i].offset, n->files[i].fingerprint, n->files[i].id);
    exec_result_init(&result);
    if (logs_run_follower(n, wait_ms, &cursors, &result) < 0)
        return false;
    /* A follower that was killed with its node says nothing; the next one goes
     * on. */
    if (result.status > 0 && result.status < LOGS_SIGNALLED && !n->told) {
        log_warning("logs",
                    "%s: cannot follow its logs (exit status %d) %.200s",
                    n->name, result.status, buf_text(&result.err));
        n->told = true;
    }
    if (result.status == 0 || result.out.len > 0)
        logs_read(n, &result.out);
    if (result.status == 0 && !machine_can(n->all->provider, MACHINE_CONSOLE))
        n->all->sink(n->all->ctx, n->index, NODE_LOGS_CONSOLE_READ, "", "");
    if (!n->behind)
        n->all->sink(n->all->ctx, n->index, NODE_LOGS_IDLE, "", "");
    return result.status == 0;
}

static int64_t
logs_pause_ns(const struct node_logs *l)
{
    return (l->provider->ops->traits & NODE_MACHINE) != 0
               ? LOGS_PAUSE_MACHINE_NS
               : LOGS_PAUSE_NS;
}

/* Consoles that the host keeps. */
static void
logs_look_at_console(struct logs_node *n)
{
    CLEANUP_FREE char *said = NULL;
    struct logs_file *f = &n->console;
    struct error ignored = {0};
    size_t len = 0;

    said = machine_console(n->all->provider, n->index, &len, &ignored);
    if (said == NULL || (int64_t)len < f->offset)
        return;
    if (f->offset == 0)
        f->offset = (int64_t)provider_console_start(said, len);
    log_stream_take(&f->stream, said + f->offset, len - (size_t)f->offset,
                    logs_put_line, f);
    f->offset = (int64_t)len;
    logs_flush(n->all);
    n->all->sink(n->all->ctx, n->index, NODE_LOGS_CONSOLE_READ, "", "");
}

static void *
logs_consoles_main(void *arg)
{
    struct node_logs *l = arg;

    while (!atomic_load(&l->stopping)) {
        for (unsigned i = 0; i < l->node_count; i++)
            logs_look_at_console(&l->nodes[i]);
        clock_sleep_ns(clock_monotonic(), logs_pause_ns(l));
    }
    return NULL;
}

/* Others are copied to a file in the node, when there is one
 * (vm-images/README.md).
 */
static void
logs_copy_console(struct logs_node *n)
{
    static const char *const make[] = {"sh", "-c", ": >>" FOLLOW_CONSOLE, NULL};
    struct error ignored = {0};

    if (!machine_can(n->all->provider, MACHINE_CONSOLE))
        remote_run(&n->remote, make, &ignored);
}

/* Returns the bytes that waited when the run ended, and still do. With 'now'
 * it has just ended. */
static int64_t
logs_owed(struct logs_node *n, bool now)
{
    int64_t sum = 0;

    for (size_t i = 0; i <= n->file_count; i++) {
        struct logs_file *f = i < n->file_count ? &n->files[i] : &n->assertions;

        f->owed = now ? f->left : MIN(f->owed, f->left);
        if (f->listed)
            sum += MAX(f->owed, 0);
    }
    return sum;
}

/* A daemon may log faster than it is read, so only the backlog counts. */
static void
logs_drain(struct logs_node *n)
{
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + LOGS_DRAIN_NS;
    CLEANUP_FREE char *text = NULL;
    unsigned failures = 0, answers = 0;
    int64_t owed = -1;

    do {
        if (owed < 0 && machine_is_off(n->all->provider, n->index))
            break;
        if (logs_ask(n, "0"))
            owed = logs_owed(n, owed < 0);
        else
            failures++;
    } while (owed != 0 && failures < LOGS_DRAIN_FAILURES_MAX &&
             !signals_hurry() &&
             (++answers < LOGS_DRAIN_ANSWERS_MIN ||
              clock_now_ns(clock_monotonic()) < deadline_ns));
    for (size_t i = 0; i < n->file_count; i++)
        logs_count_loss(n, &n->files[i]);
    if (owed < 0)
        text = xstrdup("the end of its logs could not be read");
    else if (owed + n->lost > 0)
        text = xasprintf("it logged faster than the logs could be checked, and "
                         "%" PRId64 " bytes were not; lower its log level",
                         owed + n->lost);
    else if (n->overtaken)
        text =
            xstrdup("a log was rotated away before its end could be checked; "
                    "keep more rotated logs, plain or with gzip");
    else if (n->too_many)
        text = xasprintf("it has more than %d log files", FOLLOW_FILES_MAX);
    if (text != NULL)
        n->all->sink(n->all->ctx, n->index, NODE_LOGS_UNREAD, "", text);
    if (n->empty_assertions)
        n->all->sink(n->all->ctx, n->index, NODE_LOGS_EMPTY_ASSERTIONS, "", "");
}

static void *
logs_main(void *arg)
{
    struct logs_node *n = arg;

    logs_copy_console(n);
    while (!atomic_load(&n->all->stopping) && !n->flooded) {
        bool answered = logs_ask(n, LOGS_WAIT_MS);

        logs_check_limits(n);
        if (!answered || !n->behind)
            clock_sleep_ns(clock_monotonic(),
                           logs_pause_ns(n->all) *
                               (answered ? 1 : LOGS_PAUSES_FAILED));
    }
    n->sampler.due_ns = 0; /* a leak is largest at the end */
    if (!n->flooded)
        logs_drain(n);
    follower_stop(&n->follower);
    return NULL;
}

static void
logs_start_thread(pthread_t *thread, void *(*body)(void *), void *arg)
{
    if (pthread_create(thread, NULL, body, arg) != 0)
        assert(!"cannot start a thread");
}

struct node_logs *
node_logs_start(struct provider *provider, const struct system *system,
                const char *path, const char *program, struct clock *clock,
                node_logs_sink *sink, void *ctx)
{
    struct node_logs *l = xcalloc(1, sizeof(*l));

    l->provider = provider;
    l->clock = clock;
    l->program = program;
    l->sink = sink;
    l->ctx = ctx;
    l->path = xstrdup(path);
    l->lines.max = SIZE_MAX / 2;
    logs_open_file(l);
    pthread_mutex_init(&l->lock, NULL);
    l->node_count = provider->cluster.node_count;
    for (unsigned i = 0; i < l->node_count; i++) {
        struct logs_node *n = &l->nodes[i];

        n->all = l;
        n->index = i;
        n->name = provider->cluster.nodes[i].name;
        n->part = system_at(system, i);
        n->assertions =
            (struct logs_file){.node = n, .event = NODE_LOGS_ASSERTION};
        n->console = (struct logs_file){.node = n, .event = NODE_LOGS_CONSOLE};
        logs_name_file(&n->console, PROVIDER_CONSOLE);
        sampler_init(&n->sampler, &provider->cluster, i, clock);
        provider_remote(provider, i, &n->remote);
        logs_start_thread(&n->thread, logs_main, n);
    }
    if (machine_can(provider, MACHINE_CONSOLE))
        logs_start_thread(&l->consoles_thread, logs_consoles_main, l);
    return l;
}

static void
logs_end(struct logs_node *n)
{
    for (size_t i = 0; i < n->file_count; i++)
        logs_end_file(&n->files[i]);
    logs_end_file(&n->assertions);
    logs_end_file(&n->console);
    free(n->files);
}

/* Saves up to a second of each trial. A new session to a machine would cost as
 * much. */
static void
logs_wake_followers(struct node_logs *l)
{
    static const char *const touch[] = {"touch", "-c", HARM_DIR, NULL};

    if ((l->provider->ops->traits & NODE_MACHINE) != 0)
        return;
    for (unsigned i = 0; i < l->node_count; i++) {
        struct error ignored = {0};
        struct remote remote;

        provider_remote(l->provider, i, &remote);
        remote_run(&remote, touch, &ignored);
        remote_close(&remote);
    }
}

void
node_logs_stop(struct node_logs *l)
{
    if (l == NULL)
        return;
    atomic_store(&l->stopping, true);
    logs_wake_followers(l);
    if (machine_can(l->provider, MACHINE_CONSOLE))
        pthread_join(l->consoles_thread, NULL);
    for (unsigned i = 0; i < l->node_count; i++) {
        pthread_join(l->nodes[i].thread, NULL);
        remote_close(&l->nodes[i].remote);
        logs_end(&l->nodes[i]);
    }
    logs_flush(l);
    if (l->failure != 0)
        log_warning("logs", "the nodes' logs are not whole: %s, continuing",
                    strerror(l->failure));
    if (l->out >= 0)
        close(l->out);
    buf_release(&l->lines);
    pthread_mutex_destroy(&l->lock);
    free(l->path);
    free(l);
}
