/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/host/proc-stat.h"
#include "base/log-template.h"
#include "devices/datafs/coverage.h"
#include "devices/datafs/intercept.h"
#include "devices/datafs/requests.h"

#define INTERCEPT_POLL_NS                                                      \
    (2 * NS_PER_MS) /* for the end of a waiting caller                         \
                     */
#define INTERCEPT_LINE_MAX 4096
#define INTERCEPT_ANCESTORS_MAX 64
#define INTERCEPT_ARCHIVES "log/*.@(gz|bz2|xz|zst|zip)?(.tmp)"

/* ---- the caller ---- */

static bool
intercept_read_stat(int proc, long thread, struct proc_stat *ret)
{
    char path[24];

    /* This waits for an execve(2), which may wait for a request. */
    requests_hand_over();
    snprintf(path, sizeof(path), "%ld", thread);
    return proc_stat_read_at(proc, path, ret);
}

/* Services descend from the node's first process. The driver's commands enter
 * from outside, so their topmost parent is 0. */
bool
intercept_is_daemon(const struct intercept *i, long thread)
{
    struct proc_stat s;

    for (int depth = 0; thread > 1 && depth < INTERCEPT_ANCESTORS_MAX;
         depth++) {
        if (!intercept_read_stat(i->proc, thread, &s))
            break;
        thread = s.parent;
    }
    return thread != 0;
}

/* Start scripts search logs with these programs. */
static bool
intercept_is_text_tool(const struct intercept *i, long thread)
{
    struct proc_stat s;

    return intercept_read_stat(i->proc, thread, &s) &&
           fnmatch("@(*grep|*awk|sed|cat|head|tail|wc|cp|gzip|busybox)", s.name,
                   FNM_EXTMATCH) == 0;
}

static bool
intercept_thread_is_dying(int proc, long thread)
{
    struct proc_stat s;

    if (!intercept_read_stat(proc, thread, &s))
        return errno == ENOENT || errno == ESRCH;
    /* Each fatal signal shows as SIGKILL in every thread. */
    return s.exiting || s.killed;
}

static bool
intercept_node_is_dying(int proc)
{
    int fd = openat(proc, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *all = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;
    bool dying = all != NULL;

    while (dying && (entry = readdir(all)) != NULL) {
        long pid = strtol(entry->d_name, NULL, 10);

        dying = pid == 0 || intercept_thread_is_dying(proc, pid);
    }
    if (all != NULL)
        closedir(all);
    return dying;
}

static bool
intercept_is_dying(const struct intercept *i, const struct intercept_call *c)
{
    if (i->proc < 0)
        return i->board->power_off;
    return c->caller == 0 ? intercept_node_is_dying(i->proc)
                          : intercept_thread_is_dying(i->proc, c->caller);
}

/* ---- matching ---- */

/* Searches the lines that this write completed. A line may take many writes. */
static bool
intercept_wrote_line(const struct intercept_call *c, const char *pattern)
{
    int64_t before =
        c->offset < INTERCEPT_LINE_MAX ? c->offset : INTERCEPT_LINE_MAX;
    size_t size = (size_t)(before + c->length);
    CLEANUP_FREE char *text = xcalloc(1, size + 1);
    const char *line, *end;

    if (pread(c->fd, text, size, c->offset - before) != (ssize_t)size)
        return false;
    line = memrchr(text, '\n', (size_t)before);
    line = line == NULL ? text : line + 1;
    for (; (end = memchr(line, '\n', size - (size_t)(line - text))) != NULL;
         line = end + 1)
        if (log_line_matches(pattern, line, (size_t)(end - line)))
            return true;
    return false;
}

static bool
intercept_matches(const struct board *b, const struct board_match *m,
                  const struct intercept_call *c)
{
    if (!(m->operations >> c->operation & 1) ||
        (m->phases != 0 && !(m->phases >> b->phase & 1)) ||
        (m->multi_sector && !c->multi_sector))
        return false;
    if (m->line[0] != '\0')
        return file_matches("/data/log/*.log", c->path) &&
               intercept_wrote_line(c, m->line);
    if (c->installs || file_is_own(c->path))
        return m->held != 0;
    return m->file[0] == '\0' || file_matches(m->file, c->path) ||
           (c->to[0] != '\0' && file_matches(m->file, c->to));
}

/* ---- one side of a call ---- */

struct visit {
    const struct intercept *intercept;
    const struct intercept_call *call;
    bool after;
    int code; /* a BOARD_FAIL rule's */
    /* By slot, else 0: the rule that the call waits for, and the number under
     * which that rule held it. */
    uint64_t serials[BOARD_RULES_MAX], held[BOARD_RULES_MAX];
};

static bool
visit_is_meant(const struct visit *v, const struct board_match *m)
{
    for (size_t slot = 0; m->held != 0 && slot < BOARD_RULES_MAX; slot++)
        if (v->held[slot] == m->held)
            return true;
    return m->held == 0 && m->after == v->after &&
           (m->occurrence == 0 || m->occurrence == v->call->point.occurrence);
}

/* The description goes into JSON and onto terminals. */
static void
visit_count_hit(const struct visit *v, struct board_rule *r)
{
    snprintf(r->call, sizeof(r->call), "%.16s %.180s",
             file_operation_names[v->call->operation], v->call->path);
    if (r->match.occurrence != 0)
        memcpy(r->call, v->call->point.name, sizeof(r->call));
    for (char *c = r->call; *c != '\0'; c++)
        *c = *c >= ' ' && *c <= '~' ? *c : '?';
    r->hits++;
}

/* Finds the rules with this action. Returns whether one applies. */
static bool
visit_match(struct visit *v, enum board_action action)
{
    struct board *b = v->intercept->board;
    bool any = false;

    if (b->rule_count == 0)
        return false;
    board_lock(b);
    for (size_t slot = 0; slot < BOARD_RULES_MAX && !b->power_off; slot++) {
        struct board_rule *r = &b->rules[slot];

        if (r->action != action || !visit_is_meant(v, &r->match) ||
            (r->match.limit != 0 && r->hits >= r->match.limit) ||
            (action == BOARD_HOLD && b->operators > 0 &&
             r->match.line[0] == '\0') ||
            !intercept_matches(b, &r->match, v->call))
            continue;
        if (action != BOARD_HOLD)
            visit_count_hit(v, r);
        v->serials[slot] = r->serial;
        v->code = r->code;
        any = true;
    }
    board_unlock(b);
    return any;
}

/* A rule holds one call at a time; the others wait for their turn. Returns
 * whether this one must wait. */
static bool
visit_is_held(struct visit *v, size_t slot, bool gives_up)
{
    struct board *b = v->intercept->board;
    struct board_rule *r = &b->rules[slot];

    if (v->held[slot] == 0 && r->holding == 0 && !gives_up) {
        v->held[slot] = r->holding = ++b->serial;
        visit_count_hit(v, r);
        board_wake(b);
    }
    if (gives_up && r->holding == v->held[slot])
        r->holding = 0;
    return !gives_up && (v->held[slot] == 0 || r->holding == v->held[slot]);
}

/* Returns whether a rule that applies still blocks the call. */
static bool
visit_is_blocked(struct visit *v, int64_t waited_ns, bool gives_up)
{
    struct board *b = v->intercept->board;
    bool blocked = false;

    gives_up = gives_up || waited_ns >= BOARD_HOLD_NS || b->power_off;
    board_lock(b);
    for (size_t slot = 0; slot < BOARD_RULES_MAX; slot++) {
        const struct board_rule *r = &b->rules[slot];

        if (v->serials[slot] == 0 || v->serials[slot] != r->serial)
            continue;
        if (r->action == BOARD_HOLD
                ? visit_is_held(v, slot, gives_up)
                : r->delay_ns == 0 || waited_ns < r->delay_ns)
            blocked = true;
        else
            v->serials[slot] = 0;
    }
    board_unlock(b);
    return blocked;
}

/* Waits for the rules that apply, for 'least_ns', and for power. Returns false
 * if the caller is killed meanwhile. */
static bool
visit_wait(struct visit *v, int64_t least_ns)
{
    struct board *b = v->intercept->board;
    int64_t start_ns = clock_now_ns(clock_monotonic()), waited_ns = 0;

    requests_hand_over();
    for (;;) {
        uint32_t seen = b->changes;
        bool blocked = visit_is_blocked(v, waited_ns, false) ||
                       waited_ns < least_ns || b->power_off;

        /* After the rules, because a kill comes before its release. */
        if (intercept_is_dying(v->intercept, v->call)) {
            visit_is_blocked(v, waited_ns, true);
            return false;
        }
        if (!blocked)
            return true;
        board_wait(b, seen, INTERCEPT_POLL_NS);
        waited_ns = clock_now_ns(clock_monotonic()) - start_ns;
    }
}

/* Returns false if the caller was killed. */
static bool
visit_pause(struct visit *v, int64_t latency_ns)
{
    if (visit_match(v, BOARD_HOLD) && !visit_wait(v, 0))
        return false;
    return (!visit_match(v, BOARD_DELAY) && latency_ns == 0 &&
            !v->intercept->board->power_off) ||
           visit_wait(v, latency_ns);
}

bool
intercept_installs(const struct intercept *i, const struct intercept_call *c)
{
    int phase = i->board->phase;

    return phase != BOARD_INSTALLING && file_is_beside_programs(c->path) &&
           !file_is_own(c->path) &&
           (phase == BOARD_FIRST_START ||
            (!c->mapped && !intercept_is_daemon(i, c->caller)));
}

/* Returns whether "log/a.log", or a glob for it, was compressed to a name such
 * as "log/a.log.1.gz" or "log/a-2027.log.gz". The caller has the lock. */
static bool
intercept_was_rotated(const struct board *b, const char *path)
{
    const char *extension = strstr(path, ".log");
    char glob[FILE_PATTERN_MAX];

    if (extension == NULL ||
        fnmatch(INTERCEPT_ARCHIVES, path, FNM_EXTMATCH) == 0)
        return false;
    snprintf(glob, sizeof(glob), "%.*s[-._]*", (int)(extension - path), path);
    for (size_t k = 0; k < BOARD_ARCHIVES_MAX; k++)
        if (fnmatch(glob, b->archives[k], 0) == 0)
            return true;
    return false;
}

/* A daemon that rotates its log reads it, before or after it creates the
 * archive. That does not make it data. */
static void
intercept_note_archive(struct board *b, const char *path)
{
    if (fnmatch(INTERCEPT_ARCHIVES, path, FNM_EXTMATCH) != 0)
        return;
    board_lock(b);
    snprintf(b->archives[b->archive_count++ % BOARD_ARCHIVES_MAX],
             FILE_PATTERN_MAX, "%.*s", FILE_PATTERN_MAX - 1, path);
    if (intercept_was_rotated(b, b->spared))
        b->spared[0] = '\0';
    board_unlock(b);
}

int
intercept_before(const struct intercept *i, struct intercept_call *c)
{
    struct visit v = {.intercept = i, .call = c};
    struct board *b = i->board;

    c->point.occurrence = 0;
    /* The pages that a dying node had mapped were dirty before the cut. */
    if (c->mapped && b->power_off) {
        board_lock(b);
        if (!file_is_own(c->path))
            coverage_note_write(b, c->path);
        board_unlock(b);
        return 0;
    }
    if (c->operation == FILE_CREATE)
        intercept_note_archive(b, c->path);
    c->installs = intercept_installs(i, c);
    if (b->phase != BOARD_INSTALLING && !c->installs && !file_is_own(c->path)) {
        board_lock(b);
        if (c->operation == FILE_WRITE)
            coverage_note_write(b, c->path);
        /* Without power the call will never be done. */
        if (b->operators == 0 && !b->power_off)
            c->point = board_count(b, c->operation, c->path, c->multi_sector);
        board_unlock(b);
    }
    if (!visit_pause(&v, c->latency_ns))
        return -EINTR;
    return visit_match(&v, BOARD_FAIL) ? -v.code : 0;
}

void
intercept_after(const struct intercept *i, const struct intercept_call *c,
                bool succeeded)
{
    struct visit v = {.intercept = i, .call = c, .after = true};

    if (c->mapped && i->board->power_off)
        return;
    if (succeeded)
        visit_pause(&v, 0);
    else if (i->board->power_off)
        visit_wait(&v, 0);
}

bool
intercept_awaits_read(const struct intercept *i, pid_t caller, const char *path)
{
    bool awaits;

    if (!file_is_log(path) || !intercept_is_daemon(i, caller) ||
        file_is_runtime(path) || intercept_is_output(i, path) ||
        (file_matches("/data/log/*.log*", path) &&
         intercept_is_text_tool(i, caller)))
        return false;
    board_lock(i->board);
    awaits =
        i->board->spared[0] == '\0' && !intercept_was_rotated(i->board, path);
    board_unlock(i->board);
    return awaits;
}

void
intercept_recovery_read(const struct intercept *i, pid_t caller,
                        const char *path)
{
    if (!intercept_awaits_read(i, caller, path))
        return;
    board_lock(i->board);
    file_mask(path, i->board->spared);
    board_unlock(i->board);
}

/* Returns the board's entry for the path, else a free one, else NULL. */
static char *
intercept_find_output(struct board *b, const char *path)
{
    for (size_t k = 0; k < BOARD_OUTPUTS_MAX; k++)
        if (b->outputs[k][0] == '\0' || strcmp(b->outputs[k], path) == 0)
            return b->outputs[k];
    return NULL;
}

void
intercept_note_append(const struct intercept *i, pid_t caller, const char *path)
{
    struct proc_stat s;
    char *entry;

    if (!file_is_own(path) || !intercept_read_stat(i->proc, caller, &s) ||
        fnmatch("ordeal-@(node|shim|output)", s.name, FNM_EXTMATCH) != 0)
        return;
    board_lock(i->board);
    entry = intercept_find_output(i->board, path);
    if (entry != NULL)
        snprintf(entry, FILE_PATTERN_MAX, "%s", path);
    board_unlock(i->board);
}

bool
intercept_is_output(const struct intercept *i, const char *path)
{
    const char *entry;
    bool found;

    if (strncmp(path, "log/", strlen("log/")) != 0)
        return strncmp(path, "core/core.", strlen("core/core.")) == 0;
    board_lock(i->board);
    entry = intercept_find_output(i->board, path);
    found = entry != NULL && entry[0] != '\0';
    board_unlock(i->board);
    return found;
}
