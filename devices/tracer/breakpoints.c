/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the first byte of a function becomes int3. The first thread that
 * reaches it is logged, gets the byte back, and runs it. Only first bytes of
 * instructions change, so other threads may run meanwhile.
 *
 * Failure modes: a process whose memory cannot be written, or differs from its
 * file, gets no breakpoints there. The log says so.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ptrace.h>

#include "base/clock.h"
#include "devices/tracer/internal.h"

constexpr uint8_t BREAKPOINT = 0xcc;
/* So much code is read and written at once, if each page has a breakpoint. */
constexpr size_t BREAKPOINTS_RUN_BYTES = 1 << 16;
constexpr size_t BREAKPOINTS_PAGE_BYTES = 4096;

int
thread_open(pid_t id, const char *name, int flags)
{
    char path[48];

    snprintf(path, sizeof(path), "/proc/%d/%s", (int)id, name);
    return open(path, flags | O_CLOEXEC);
}

uint64_t
thread_read_auxiliary(pid_t id, uint64_t type)
{
    CLEANUP_CLOSE int fd = thread_open(id, "auxv", O_RDONLY);
    Elf64_auxv_t vector[64] = {0};

    (void)!read(fd, vector, sizeof(vector));
    for (size_t i = 0; i < ARRAY_LEN(vector); i++)
        if (vector[i].a_type == type)
            return vector[i].a_un.a_val;
    return 0;
}

/* ---- programs ---- */

/* Returns the flags that the order has for the program, or NULL. */
static const char *
breakpoints_find_flags(const struct tracer *tr, const struct traced_program *p)
{
    char head[24];
    int len = snprintf(head, sizeof(head), "\n%" PRIx64 " ", p->id);
    const char *line = strstr(tr->order ?: "", head);

    return line != NULL && strcspn(line + len, "\n") == p->count ? line + len
                                                                 : NULL;
}

static void
breakpoints_list_sites(const struct tracer *tr, struct traced_program *p,
                       struct executable *e)
{
    const char *flags = breakpoints_find_flags(tr, p);
    const Elf64_Shdr *s = NULL;
    const uint8_t *code = NULL;

    p->functions = xcalloc(p->count + 1, sizeof(*p->functions));
    for (size_t i = 0; i < p->count; i++) {
        struct site *site = &p->functions[i];

        site->address = e->functions[i].address;
        if (s == NULL || site->address - s->sh_addr >= s->sh_size) {
            s = executable_code_at(e, site->address);
            code = executable_load(e, s);
        }
        site->byte =
            code == NULL ? BREAKPOINT : code[site->address - s->sh_addr];
        site->flags = flags == NULL ? 0 : flags[i] - TRACER_FLAGS_BASE;
        if (e->functions[i].standard || site->byte == BREAKPOINT)
            site->flags = FUNCTION_IGNORED;
    }
}

struct traced_program *
breakpoints_program(struct tracer *tr, pid_t pid)
{
    CLEANUP(executable_release) struct executable e = {0};
    CLEANUP_CLOSE int fd = thread_open(pid, "exe", O_RDONLY);
    struct traced_program *p;
    struct stat st;

    if (fstat(fd, &st) < 0)
        return NULL;
    for (p = tr->programs; p != NULL; p = p->next)
        if (p->file.st_dev == st.st_dev && p->file.st_ino == st.st_ino &&
            p->file.st_size == st.st_size &&
            memcmp(&p->file.st_mtim, &st.st_mtim, sizeof(st.st_mtim)) == 0)
            return p;
    executable_read(fd, &e);
    p = xcalloc(1, sizeof(*p));
    *p = (struct traced_program){.next = tr->programs,
                                 .file = st,
                                 .kind = e.kind,
                                 .id = e.id,
                                 .entry = e.entry,
                                 .count = e.count};
    breakpoints_list_sites(tr, p, &e);
    return tr->programs = p;
}

static int
breakpoints_compare(const void *key, const void *site)
{
    uint64_t a = *(const uint64_t *)key;
    uint64_t b = ((const struct site *)site)->address;

    return (a > b) - (a < b);
}

static struct site *
breakpoints_find_function(const struct traced_program *p, uint64_t address)
{
    return bsearch(&address, p->functions, p->count, sizeof(*p->functions),
                   breakpoints_compare);
}

static struct site *
breakpoints_find(const struct traced_program *p, uint64_t address)
{
    for (size_t i = 0; i < p->other_count; i++)
        if (p->others[i].address == address)
            return &p->others[i];
    return breakpoints_find_function(p, address);
}

/* ---- setting them ---- */

static bool
breakpoints_is_wanted(const struct site *s, unsigned flags)
{
    return (s->flags & (flags | FUNCTION_IGNORED)) == 0;
}

/* Sets those from 'first' to 'last', which is wanted too. */
static bool
breakpoints_arm_run(const struct thread *t, int memory, unsigned flags,
                    const struct site *first, const struct site *last)
{
    static uint8_t code[BREAKPOINTS_RUN_BYTES];
    ssize_t size = (ssize_t)(last->address - first->address + 1);
    off_t at = (off_t)(t->base + first->address);

    if (pread(memory, code, (size_t)size, at) != size)
        return false;
    for (const struct site *s = first; s <= last; s++) {
        uint8_t *byte = &code[s->address - first->address];

        if (breakpoints_is_wanted(s, flags) && *byte == s->byte)
            *byte = BREAKPOINT;
    }
    return pwrite(memory, code, (size_t)size, at) == size;
}

void
breakpoints_arm(struct tracer *tr, struct thread *t, unsigned flags)
{
    CLEANUP_CLOSE int memory = thread_open(t->id, "mem", O_RDWR);
    const struct site *first = NULL, *last = NULL;
    const struct site *end = t->program->functions + t->program->count;

    for (const struct site *s = t->program->functions; tr->measures && s <= end;
         s++) {
        if (s < end && !breakpoints_is_wanted(s, flags))
            continue;
        if (first != NULL &&
            (s == end || s->address - last->address > BREAKPOINTS_PAGE_BYTES ||
             s->address - first->address >= BREAKPOINTS_RUN_BYTES)) {
            errno = 0; /* the memory of a killed process is empty */
            if (!breakpoints_arm_run(t, memory, flags, TAKE(first), last)) {
                if (errno != 0 && memory >= 0)
                    tracer_log(tr, "forbidden %d\n", errno);
                return;
            }
        }
        first = first ?: s;
        last = s;
    }
}

bool
breakpoints_read(const struct thread *t, uint64_t address, uint8_t *ret,
                 size_t size)
{
    CLEANUP_CLOSE int memory = thread_open(t->id, "mem", O_RDONLY);

    if (pread(memory, ret, size, (off_t)(t->base + address)) != (ssize_t)size)
        return false;
    for (size_t i = 0; i < size; i++) {
        const struct site *s = ret[i] == BREAKPOINT
                                   ? breakpoints_find(t->program, address + i)
                                   : NULL;

        ret[i] = s == NULL ? ret[i] : s->byte;
    }
    return true;
}

bool
breakpoints_set(struct thread *t, uint64_t address)
{
    CLEANUP_CLOSE int memory = thread_open(t->id, "mem", O_RDWR);
    struct traced_program *p = t->program;
    struct site s = {.address = address};

    if (!breakpoints_read(t, address, &s.byte, 1) || s.byte == BREAKPOINT)
        return false;
    if (breakpoints_find(p, address) == NULL) {
        p->others = xrealloc(p->others, (p->other_count + 1) * sizeof(s));
        p->others[p->other_count++] = s;
    }
    return pwrite(memory, &BREAKPOINT, 1, (off_t)(t->base + address)) == 1;
}

/* ---- reaching them ---- */

/* The aligned word lies within one page. */
static void
breakpoints_remove(const struct thread *t, const struct site *s)
{
    uint64_t at = t->base + s->address, word_at = at & ~UINT64_C(7);
    long word;

    errno = 0;
    word = ptrace(PTRACE_PEEKTEXT, t->id, word_at, 0L);
    ((uint8_t *)&word)[at - word_at] = s->byte;
    if (errno == 0)
        ptrace(PTRACE_POKETEXT, t->id, word_at, word);
}

bool
breakpoints_hit(struct tracer *tr, struct thread *t)
{
    const struct traced_program *p = t->program;
    struct site *s, *function;
    uint64_t address;
    siginfo_t info;

    if (p == NULL || ptrace(PTRACE_GETSIGINFO, t->id, 0L, &info) < 0 ||
        info.si_code != SI_KERNEL)
        return false;
    address =
        (uint64_t)ptrace(PTRACE_PEEKUSER, t->id, TRACER_REGISTER(rip), 0L) - 1 -
        t->base;
    s = breakpoints_find(p, address);
    if (s == NULL || s->byte == BREAKPOINT)
        return false;
    if (holds_pass_loop(tr, t, address))
        return true;
    breakpoints_remove(t, s);
    ptrace(PTRACE_POKEUSER, t->id, TRACER_REGISTER(rip), t->base + address);
    function = breakpoints_find_function(p, address);
    if (tr->measures && function != NULL &&
        breakpoints_is_wanted(function, tr->phase)) {
        function->flags |= tr->phase;
        tracer_log(tr, "ran %" PRIx64 " %td %" PRId64 "\n", p->id,
                   function - p->functions, (int64_t)(tr->now_ns / NS_PER_MS));
    }
    holds_offer(tr, t, address);
    return true;
}
