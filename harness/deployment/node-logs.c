/* SPDX-License-Identifier: Apache-2.0 */
/* Each thread asks 'ordeal-harm follow' in its node, again and again: the
 * answer comes when there is something to tell. */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "base/log.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "base/text/terminal.h"
#include "harness/deployment/node-logs.h"
#include "harness/provider/machine.h"
#include "harness/remote/remote.h"
#include "nemesis/harm/harm.h"

#define LOGS_PROGRAM HARM_DIR "/ordeal-harm"
#define LOGS_SIGNALLED 128 /* plus the signal */
#define LOGS_NO_PROGRAM 127
#define LOGS_FILES_MAX 21 /* those of all services, and a dozen others */
#define LOGS_PATH_MAX 128
#define LOGS_LINE_MAX 4000u           /* in nodes.log */
#define LOGS_LINE_READ_MAX (1u << 20) /* a JSON line can hold a whole stack */
#define LOGS_LAST_ASKS_MAX 256        /* of 256 KiB for each file */
/* How long a node waits for news, and how long it may take to say so. */
#define LOGS_WAIT_MS "1000"
#define LOGS_EXEC_TIMEOUT_NS (20 * NS_PER_S) /* emulated machines are slow */
/* Lines that come together are told together; each question costs a machine
 * more than a process of this host. */
#define LOGS_PAUSE_NS (20 * NS_PER_MS)
#define LOGS_PAUSE_MACHINE_NS (250 * NS_PER_MS)
#define LOGS_CONSOLE_COPY "/data/console"
#define LOGS_PAUSE_FAILED_NS (500 * NS_PER_MS)

struct logs_file {
    char path[LOGS_PATH_MAX];
    int64_t known;   /* bytes */
    struct buf line; /* begun */
    unsigned in_key; /* redact_log_line() */
};

struct logs_node {
    struct node_logs *all;
    unsigned index;
    const char *name;
    struct remote remote;
    struct logs_file files[LOGS_FILES_MAX];
    unsigned file_count;
    bool behind; /* the last answer was so long that more may wait */
    bool told;   /* that it does not work */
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
    FILE *out;
    size_t written;
    unsigned node_count;
    struct logs_node nodes[NODE_COUNT_MAX];
    /* Of machines whose consoles the host keeps: files alone. */
    struct logs_node consoles[NODE_COUNT_MAX];
    pthread_t consoles_thread;
};

static void
logs_put_line(struct logs_node *n, struct logs_file *f, int64_t now_ns)
{
    struct node_logs *all = n->all;
    const char *slash = strrchr(f->path, '/');
    bool console = slash == NULL || strcmp(f->path, LOGS_CONSOLE_COPY) == 0;
    struct buf out;

    redact_log_line(f->line.data, f->line.len, &f->in_key);
    all->sink(all->ctx, n->index, console ? NULL : slash + 1,
              buf_text(&f->line));
    if (strcmp(f->path, HARM_ASSERTIONS) == 0) {
        buf_reset(&f->line);
        return;
    }
    buf_init(&out, 3 * LOGS_LINE_MAX);
    buf_printf(&out, "%12.6fs  %-4s %-16s ", (double)now_ns / 1e9, n->name,
               slash == NULL ? f->path : slash + 1);
    f->line.len = terminal_strip(f->line.data, f->line.len);
    text_plain(&out, buf_text(&f->line), MIN(f->line.len, LOGS_LINE_MAX));
    buf_puts(&out, f->line.len > LOGS_LINE_MAX ? " ...\n" : "\n");
    pthread_mutex_lock(&all->lock);
    if (all->written + out.len <= NODE_LOGS_BYTES_MAX &&
        fwrite(out.data, 1, out.len, all->out) == out.len)
        all->written += out.len;
    pthread_mutex_unlock(&all->lock);
    buf_release(&out);
    buf_reset(&f->line);
    f->line.truncated = false;
}

static struct logs_file *
logs_file(struct logs_node *n, const char *path)
{
    struct logs_file *f;

    for (unsigned i = 0; i < n->file_count; i++)
        if (strcmp(n->files[i].path, path) == 0)
            return &n->files[i];
    if (n->file_count == LOGS_FILES_MAX || strlen(path) >= LOGS_PATH_MAX)
        return NULL;
    f = &n->files[n->file_count++];
    snprintf(f->path, sizeof(f->path), "%s", path);
    buf_init(&f->line, LOGS_LINE_READ_MAX);
    return f;
}

static void
logs_take(struct logs_node *n, struct logs_file *f, const char *data,
          size_t len, int64_t now_ns)
{
    while (len > 0) {
        const char *end = memchr(data, '\n', len);
        size_t part = end == NULL ? len : (size_t)(end - data);

        buf_append(&f->line, data, part - (part > 0 && data[part - 1] == '\r'));
        if (end == NULL)
            return;
        logs_put_line(n, f, now_ns);
        data += part + 1;
        len -= part + 1;
    }
}

/* "PATH SKIP BYTES\n" and the bytes, for each file that had news. */
static void
logs_read(struct logs_node *n, const struct buf *said, int64_t now_ns)
{
    const char *at = buf_text(said), *end = at + said->len;

    while (at < end) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        char path[LOGS_PATH_MAX];
        struct logs_file *f;
        int64_t skip;
        size_t len;

        if (newline == NULL ||
            sscanf(at, "%127s %" SCNd64 " %zu", path, &skip, &len) != 3 ||
            len > (size_t)(end - newline - 1))
            return;
        f = logs_file(n, path);
        if (f != NULL) {
            logs_take(n, f, newline + 1, len, now_ns);
            f->known = skip + (int64_t)len;
        }
        at = newline + 1 + len;
    }
}

static int
logs_put_program(struct logs_node *n, struct error *err)
{
    static const char *const make[] = {"mkdir", "-p", HARM_DIR, NULL};

    if (remote_run(&n->remote, make, err) < 0)
        return -1;
    return remote_put(&n->remote, n->all->program, LOGS_PROGRAM, 0755, err);
}

/* Whether the node told something, or that there was nothing. */
static bool
logs_ask(struct logs_node *n, const char *wait_ms)
{
    const struct exec_options options = {.timeout_ns = LOGS_EXEC_TIMEOUT_NS,
                                         .output_max = 8u << 20};
    const char *argv[4 + 2 * LOGS_FILES_MAX] = {LOGS_PROGRAM, "follow",
                                                wait_ms};
    CLEANUP(exec_result_release) struct exec_result result;
    char known[LOGS_FILES_MAX][24];
    struct error err = {0};

    for (unsigned i = 0; i < n->file_count; i++) {
        snprintf(known[i], sizeof(known[i]), "%" PRId64, n->files[i].known);
        argv[3 + 2 * i] = n->files[i].path;
        argv[4 + 2 * i] = known[i];
    }
    exec_result_init(&result);
    if (remote_exec(&n->remote, argv, &options, &result, &err) < 0)
        return false;
    if (result.status == LOGS_NO_PROGRAM)
        return logs_put_program(n, &err) == 0;
    /* A follower that was killed with its node says nothing; the next one goes
     * on. */
    if (result.status > 0 && result.status < LOGS_SIGNALLED && !n->told) {
        log_warning("logs",
                    "%s: cannot follow its logs (exit status %d) %.200s",
                    n->name, result.status, buf_text(&result.err));
        n->told = true;
    }
    logs_read(n, &result.out, clock_now_ns(n->all->clock));
    n->behind = result.out.len >= HARM_FOLLOW_BYTES_MAX / 2;
    n->all->sink(n->all->ctx, n->index, NULL, NULL);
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
    struct logs_file *f = logs_file(n, PROVIDER_CONSOLE);
    struct error ignored = {0};
    size_t len = 0;

    said = machine_console(n->all->provider, n->index, &len, &ignored);
    if (said == NULL || f == NULL || (int64_t)len <= f->known)
        return;
    if (f->known == 0)
        f->known = (int64_t)provider_console_start(said, len);
    logs_take(n, f, said + f->known, len - (size_t)f->known,
              clock_now_ns(n->all->clock));
    f->known = (int64_t)len;
}

static void *
logs_consoles_main(void *arg)
{
    struct node_logs *l = arg;

    while (!atomic_load(&l->stopping)) {
        for (unsigned i = 0; i < l->node_count; i++)
            logs_look_at_console(&l->consoles[i]);
        clock_sleep_ns(clock_monotonic(), logs_pause_ns(l));
    }
    return NULL;
}

/* Others are copied to a file in the node, when there is one
 * (docs/dev/GUEST.md).
 */
static void
logs_copy_console(struct logs_node *n)
{
    static const char *const make[] = {"sh", "-c", ": >>" LOGS_CONSOLE_COPY,
                                       NULL};
    struct error ignored = {0};

    if (!machine_can(n->all->provider, MACHINE_CONSOLE))
        remote_run(&n->remote, make, &ignored);
}

static void *
logs_main(void *arg)
{
    struct logs_node *n = arg;
    struct clock *clock = clock_monotonic();
    int64_t pause_ns = logs_pause_ns(n->all);

    logs_file(n, HARM_ASSERTIONS);
    logs_copy_console(n);
    while (!atomic_load(&n->all->stopping))
        clock_sleep_ns(clock, logs_ask(n, LOGS_WAIT_MS) ? pause_ns
                                                        : LOGS_PAUSE_FAILED_NS);
    for (unsigned i = 0; i < LOGS_LAST_ASKS_MAX; i++)
        if (!logs_ask(n, "0") || !n->behind)
            break;
    return NULL;
}

static void
logs_start_thread(pthread_t *thread, void *(*body)(void *), void *arg)
{
    if (pthread_create(thread, NULL, body, arg) != 0)
        assert(!"cannot start a thread");
}

struct node_logs *
node_logs_start(struct provider *provider, const char *path,
                const char *program, struct clock *clock, node_logs_sink *sink,
                void *ctx)
{
    struct node_logs *l = xcalloc(1, sizeof(*l));

    l->provider = provider;
    l->clock = clock;
    l->program = program;
    l->sink = sink;
    l->ctx = ctx;
    l->out = fopen(path, "ae");
    if (l->out == NULL) {
        log_warning("logs", "%s: %s, continuing", path, strerror(errno));
        free(l);
        return NULL;
    }
    setvbuf(l->out, NULL, _IOLBF, 0); /* 'ordeal logs -f' reads on */
    pthread_mutex_init(&l->lock, NULL);
    l->node_count = provider->cluster.node_count;
    for (unsigned i = 0; i < l->node_count; i++) {
        struct logs_node *n = &l->nodes[i];

        n->all = l;
        n->index = i;
        n->name = provider->cluster.nodes[i].name;
        l->consoles[i] = *n;
        provider_remote(provider, i, &n->remote);
        logs_start_thread(&n->thread, logs_main, n);
    }
    if (machine_can(provider, MACHINE_CONSOLE))
        logs_start_thread(&l->consoles_thread, logs_consoles_main, l);
    return l;
}

/* What was begun and has no end of line is a line, too. */
static void
logs_end(struct logs_node *n)
{
    for (unsigned i = 0; i < n->file_count; i++) {
        if (n->files[i].line.len > 0)
            logs_put_line(n, &n->files[i], clock_now_ns(n->all->clock));
        buf_release(&n->files[i].line);
    }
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
        logs_end(&l->consoles[i]);
    }
    if (fclose(l->out) != 0)
        log_warning("logs", "the nodes' logs are not whole: %s, continuing",
                    strerror(errno));
    pthread_mutex_destroy(&l->lock);
    free(l);
}
