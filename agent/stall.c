/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Draws one thread of a daemon at a time, and has the node's tracer stall it.
 *
 * Failure modes: the tracer resumes the thread when this holder ends, and the
 * kernel does when the tracer ends. So there is nothing to undo.
 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "agent/harm.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/host/proc-stat.h"
#include "base/rng.h"
#include "devices/tracer/tracer.h"

#define STALL_THREADS_MAX 4096
#define STALL_DEPTH_MAX 64 /* of a process tree */
/* Entries and exits of system calls: about those of one request. */
#define STALL_STOPS_MAX 24
#define STALL_POLL_NS (10 * NS_PER_MS)
#define STALL_REPLY_NS (5 * NS_PER_S)
#define STALL_HALVINGS 5 /* from the longest stall to the shortest */
/* Of the draws; the others may also hit a thread that seldom wakes up. */
#define STALL_ACTIVE_SHARE 0.8
#define STALL_REST_PARTS 4 /* of a stall, for the daemon to catch up */
#define STALL_LOOK_NS (400 * NS_PER_MS)

struct stall_thread {
    pid_t id;
    char state;
    uint64_t switches;
};

struct stall_threads {
    struct stall_thread items[STALL_THREADS_MAX];
    size_t count;
};

struct stall {
    struct rng rng;
    struct stall_threads now, before; /* at the last two draws */
    int tracer;
    bool busy;         /* the tracer has a thread */
    int64_t length_ns; /* of its stall */
    pid_t thread;
    pid_t idle; /* only its stall has woken it since the last draw */
};

/* ---- the threads ---- */

static bool
stall_read_thread(pid_t id, struct stall_thread *ret)
{
    char path[32], line[256];
    FILE *file;

    snprintf(path, sizeof(path), "/proc/%d/status", (int)id);
    file = fopen(path, "re");
    if (file == NULL)
        return false;
    *ret = (struct stall_thread){.id = id, .state = 'Z'};
    while (fgets(line, sizeof(line), file) != NULL) {
        const char *value = line + strcspn(line, "\t");

        if (strncmp(line, "State:\t", strlen("State:\t")) == 0)
            ret->state = value[1];
        else if (strstr(line, "_ctxt_switches:") != NULL)
            ret->switches += strtoull(value, NULL, 10);
    }
    fclose(file);
    return ret->state != 'Z' && ret->state != 'X';
}

static void
stall_add_process(struct stall_threads *all, pid_t pid)
{
    const struct dirent *entry;
    char path[32];
    DIR *dir;

    snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
    dir = opendir(path);
    if (dir == NULL)
        return;
    while (all->count < STALL_THREADS_MAX && (entry = readdir(dir)) != NULL)
        if (entry->d_name[0] != '.' &&
            stall_read_thread((pid_t)strtol(entry->d_name, NULL, 10),
                              &all->items[all->count]))
            all->count++;
    closedir(dir);
}

static bool
stall_descends(pid_t pid, pid_t root)
{
    struct proc_stat s = {.parent = pid};

    for (int i = 0; i < STALL_DEPTH_MAX && s.parent > 1; i++) {
        if (!proc_stat_read(s.parent, &s))
            return false;
        if (s.parent == root)
            return true;
    }
    return false;
}

/* Kernel threads are the majority in a guest; their session is 0. */
static void
stall_add_descendants(struct stall_threads *all, pid_t root)
{
    DIR *proc = opendir("/proc");
    const struct dirent *entry;

    if (proc == NULL)
        return;
    while ((entry = readdir(proc)) != NULL) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

        if (pid > 0 && getsid(pid) != 0 && stall_descends(pid, root))
            stall_add_process(all, pid);
    }
    closedir(proc);
}

/* A process that is younger than the holder has only inherited the pid. */
static void
stall_list(const struct harm_note *note, struct stall_threads *all)
{
    char words[HARM_PATH_MAX];

    snprintf(words, sizeof(words), "%s", note->path);
    all->count = 0;
    for (char *rest = words, *word; (word = strsep(&rest, ",")) != NULL;) {
        struct proc_stat top;
        bool whole;

        if (!proc_stat_read((pid_t)strtol(word, NULL, 10), &top) ||
            top.start_ticks > note->start_ticks)
            continue;
        whole = strchr(word, '+') != NULL && top.parent > 1;
        if (!whole)
            stall_add_process(all, top.pid);
        stall_add_descendants(all, whole ? top.parent : top.pid);
    }
}

static bool
stall_is_active(const struct stall *s, const struct stall_thread *t)
{
    for (size_t i = 0; t->state != 'R' && i < s->before.count; i++)
        if (s->before.items[i].id == t->id)
            return t->id != s->idle &&
                   s->before.items[i].switches != t->switches;
    return true;
}

/* Returns 0 if there is no thread. */
static pid_t
stall_draw_thread(struct stall *s, const struct harm_note *note)
{
    uint64_t active_count = 0;
    pid_t active = 0;

    s->before = s->now;
    stall_list(note, &s->now);
    for (size_t i = 0; i < s->now.count; i++)
        if (stall_is_active(s, &s->now.items[i]) &&
            rng_below(&s->rng, ++active_count) == 0)
            active = s->now.items[i].id;
    if (s->now.count == 0 ||
        (active != 0 && rng_chance(&s->rng, STALL_ACTIVE_SHARE)))
        return active;
    return s->now.items[rng_below(&s->rng, s->now.count)].id;
}

/* ---- the holder ---- */

/* Returns 0, the errno of ptrace, or -1 if there is no tracer. */
static int
stall_begin(struct harm *h)
{
    struct stall *s = h->state;
    uint64_t half_ns = (uint64_t)(h->args[0] * NS_PER_MS) >>
                       (1 + rng_below(&s->rng, STALL_HALVINGS));
    int code;

    s->thread = stall_draw_thread(s, &h->note);
    s->idle = 0;
    s->length_ns = (int64_t)(half_ns + rng_below(&s->rng, half_ns + 1));
    if (s->tracer < 0)
        s->tracer = tracer_connect(true);
    if (!tracer_send(s->tracer, "stall %d %u %" PRId64, (int)s->thread,
                     (unsigned)rng_below(&s->rng, STALL_STOPS_MAX),
                     s->length_ns) ||
        tracer_receive(s->tracer, &code, sizeof(code), STALL_REPLY_NS) <= 0) {
        cleanup_close_p(&s->tracer);
        return s->tracer = -1;
    }
    s->busy = code == 0;
    return code;
}

static int64_t
stall_step(struct harm *h)
{
    struct stall *s = h->state;
    int news = TRACER_STALL_ENDED;

    if (!s->busy)
        return stall_begin(h) == 0 ? 0 : STALL_POLL_NS;
    if (tracer_receive(s->tracer, &news, sizeof(news), STALL_POLL_NS) < 0)
        return 0;
    if (news == TRACER_STALL_ENDED) {
        s->busy = false;
        return MAX(s->length_ns / STALL_REST_PARTS, STALL_POLL_NS);
    }
    s->idle = news == TRACER_STALLED_IDLE ? s->thread : 0;
    h->note.steps++;
    return 0;
}

static int
stall_prepare(struct harm *h, struct error *err)
{
    if (h->args[0] < 1 || h->args[0] > 1000)
        return error_set(err, ERROR_CONFIG, "a stall lasts 1 to 1000 ms");
    return 0;
}

/* A thread that has just ended is refused too, hence the further tries. */
static int
stall_act(struct harm *h, struct error *err)
{
    struct stall *s = h->state = xcalloc(1, sizeof(*s));

    rng_init(&s->rng, (uint64_t)h->args[1]);
    s->tracer = -1;
    for (int tries = 0; tries < 8; tries++)
        if (stall_begin(h) != EPERM)
            return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "ptrace is not permitted; check kernel.yama.ptrace_scope "
                     "and seccomp, and that no debugger is attached");
}

static int
stall_undo(const struct harm_note *note, struct error *err)
{
    return 0;
}

const struct harm_kind harm_stall = {
    .name = "stall",
    .has_path = true,
    .arg_count = 2,
    .prepare = stall_prepare,
    .act = stall_act,
    .step = stall_step,
    .undo = stall_undo,
};

/* ---- the proof ---- */

/* Returns the length of the tracer's reply, or at most 0. */
static ssize_t
stall_ask(const char *request, char ret[static TRACER_MESSAGE_MAX])
{
    CLEANUP_CLOSE int fd = tracer_connect(false);
    ssize_t len =
        fd >= 0 && tracer_send(fd, "%s", request)
            ? tracer_receive(fd, ret, TRACER_MESSAGE_MAX - 1, STALL_REPLY_NS)
            : 0;

    ret[MAX(len, 0)] = '\0';
    return len;
}

int
harm_trace(const char *request, struct error *err)
{
    char reply[TRACER_MESSAGE_MAX];

    if (stall_ask(request, reply) <= 0)
        return error_set(err, ERROR_ENVIRONMENT, "no tracer answers");
    puts(reply);
    return 0;
}

/* A breakpoint stops a thread too, so the tracer says which one it means. */
static pid_t
stall_find_stalled(const struct stall_threads *all)
{
    char reply[TRACER_MESSAGE_MAX];
    struct stall_thread now;
    int id = 0;

    if (stall_ask("stalled", reply) <= 0 ||
        sscanf(reply, "{\"thread\":%d", &id) != 1)
        return 0;
    for (size_t i = 0; i < all->count; i++)
        if (all->items[i].id == id && stall_read_thread(id, &now) &&
            now.state == 't')
            return id;
    return 0;
}

int
harm_stall_look(const char *name, struct error *err)
{
    CLEANUP_FREE struct stall_threads *all = xcalloc(1, sizeof(*all));
    int64_t deadline_ns = harm_clock_ns(CLOCK_MONOTONIC) + STALL_LOOK_NS;
    const struct timespec pause = {.tv_nsec = 2 * NS_PER_MS};
    struct harm_note note;
    pid_t stalled = 0;
    bool running;

    if (harm_note_read(name, &note, err) < 0)
        return -1;
    for (;; nanosleep(&pause, NULL)) {
        running = process_is_alive(note.pid, note.start_ticks);
        stall_list(&note, all);
        stalled = stall_find_stalled(all);
        if (stalled != 0 || !running || all->count == 0 ||
            harm_clock_ns(CLOCK_MONOTONIC) >= deadline_ns)
            break;
    }
    printf("{\"running\":%s,\"threads\":%zu,\"stalled_thread\":%d",
           running ? "true" : "false", all->count, (int)stalled);
    if (!running)
        printf(",\"stalls\":%" PRId64, note.steps);
    puts("}");
    return 0;
}
