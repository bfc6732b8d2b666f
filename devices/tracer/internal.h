/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of the tracer's process.
 *
 *   main.c         the loop, and the requests
 *   threads.c      what a thread's stop means
 *   breakpoints.c  programs, and the bytes that are changed in their processes
 *   holds.c        'catch'
 *   stalls.c       'stall'
 *   clock.c        the wall clock of static programs
 *
 * No thread is single-stepped. A breakpoint is removed when a thread reaches
 * it, so a process needs no state: its program says what the byte was.
 */
#ifndef ORDEAL_DEVICES_TRACER_INTERNAL_H
#define ORDEAL_DEVICES_TRACER_INTERNAL_H

#include <sys/stat.h>

#include "devices/tracer/executable.h"
#include "devices/tracer/tracer.h"

constexpr int TRACER_CLIENTS_MAX = 128;
constexpr int TRACER_HOLDS_MAX = 64;
constexpr int TRACER_KEY_MAX = 40;
constexpr int64_t TRACER_NEVER = INT64_MAX;

/* A place that can have a breakpoint. */
struct site {
    uint64_t address;
    uint8_t byte;  /* the original */
    uint8_t flags; /* enum function_flag, with those of this boot */
};

struct traced_program {
    struct traced_program *next;
    struct stat file;
    enum executable_kind kind;
    uint64_t id, entry;
    struct site *functions; /* numbered as in struct executable */
    size_t count;
    struct site *others; /* that holds have used */
    size_t other_count;
};

struct thread {
    struct thread *next;
    pid_t id, process;
    struct traced_program *program; /* NULL: it has no breakpoints */
    uint64_t base;                  /* of the program in its memory */
    bool borrowed;                  /* for one stall */
    int64_t parked_until_ns;        /* 0: it is not kept stopped */
};

struct hold_site {
    uint64_t program, address;
};

struct hold {
    char key[TRACER_KEY_MAX]; /* "": the slot is free */
    struct hold_site sites[TRACER_SITES_MAX];
    size_t count;
    int64_t lease_ns;
    int waiter; /* a client that waits for the catch, or -1 */
    int64_t waiter_until_ns;
    const struct hold_site *caught; /* NULL: it is armed */
    pid_t thread, process;          /* 0: it has ended */
    /* A goroutine is held in a loop through these addresses. */
    uint64_t goroutine, yield, back;
    bool g_in_tls;
};

enum stall_stage : uint8_t { STALL_NONE, APPROACHING, STOPPING, STALLED };

struct stall {
    enum stall_stage stage;
    int client;
    pid_t thread;
    unsigned stops_left;
    int64_t due_ns, length_ns;
};

struct tracer {
    int listener, signals, log;
    int clients[TRACER_CLIENTS_MAX];
    char *order; /* its text, or NULL */
    bool measures, catches;
    enum function_flag phase; /* that a function gets if it runs now */
    struct traced_program *programs;
    struct thread *threads;
    struct hold holds[TRACER_HOLDS_MAX];
    struct stall stall;
    int64_t now_ns;
};

#define FOR_EACH_THREAD(t, tracer)                                             \
    for (struct thread *t = (tracer)->threads; t != NULL; t = t->next)

/* ---- client.c ---- */

/* Excludes connects, so that none reaches a tracer that is about to end. */
int tracer_lock(void);
const char *tracer_order_path(void); /* NULL: there is none */

/* ---- main.c ---- */

[[noreturn]] void tracer_main(int listener);
void tracer_log(struct tracer *tr, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* ---- threads.c ---- */

/* Each returns 0, or the errno of ptrace. */
int threads_follow(struct tracer *tr, pid_t pid);
int threads_borrow(struct tracer *tr, pid_t id);
struct thread *threads_find(const struct tracer *tr, pid_t id);
void threads_forget(struct tracer *tr, pid_t id);
void threads_observe(struct tracer *tr, pid_t id, int wait_status);
/* Lets a stopped thread go on, with a signal or 0. It may free the thread. */
void threads_resume(struct tracer *tr, struct thread *t, int signo);
/* Resumes those that were parked until now, and returns the next such time. */
int64_t threads_tick(struct tracer *tr);
/* Calls 'visit' with one live thread of each process that has a program. */
void threads_each_process(struct tracer *tr,
                          void (*visit)(struct tracer *, struct thread *));

/* ---- breakpoints.c ---- */

/* Returns the program that the process runs, or NULL. */
struct traced_program *breakpoints_program(struct tracer *tr, pid_t pid);
/* Sets one at each function that has none of the flags, if the tracer measures.
 * The process may be running. */
void breakpoints_arm(struct tracer *tr, struct thread *t, unsigned flags);
bool breakpoints_set(struct thread *t, uint64_t address);
/* Handles a SIGTRAP. Returns false if it is the program's own. */
[[nodiscard]] bool breakpoints_hit(struct tracer *tr, struct thread *t);
/* Reads the original code of the process; 'address' is that in the file. */
[[nodiscard]] bool breakpoints_read(const struct thread *t, uint64_t address,
                                    uint8_t *ret, size_t size);
/* Opens a file of the thread in /proc. */
int thread_open(pid_t id, const char *name, int flags);
/* Returns a value of its auxiliary vector, or 0. */
uint64_t thread_read_auxiliary(pid_t id, uint64_t type);

/* ---- clock.c ---- */

/* The process has just executed a static program. */
void clock_install(pid_t id);

/* ---- holds.c ---- */

void holds_catch(struct tracer *tr, int client, char *words);
void holds_describe(struct tracer *tr, int client, const char *key);
void holds_release(struct tracer *tr, const char *key);
void holds_arm(struct tracer *tr, struct thread *t);
/* The thread is at a breakpoint that is still set. Returns whether a hold has
 * dealt with it, and the breakpoint must stay. */
[[nodiscard]] bool holds_pass_loop(struct tracer *tr, struct thread *t,
                                   uint64_t address);
/* The thread is at a breakpoint that was removed. Parks it if it is wanted. */
void holds_offer(struct tracer *tr, struct thread *t, uint64_t address);
void holds_forget_client(struct tracer *tr, int client);
int64_t holds_tick(struct tracer *tr);

/* ---- stalls.c ---- */

void stalls_begin(struct tracer *tr, int client, const char *words);
/* Returns whether the stall keeps the thread, which has no signal to get. */
[[nodiscard]] bool stalls_keep(struct tracer *tr, const struct thread *t);
/* The thread is gone, or cannot be stalled. */
void stalls_end(struct tracer *tr, pid_t thread);
void stalls_forget_client(struct tracer *tr, int client);
int64_t stalls_tick(struct tracer *tr);

/* ---- registers of a stopped thread, on x86-64 ---- */

#if defined(__x86_64__)
#include <sys/user.h>
constexpr bool TRACER_HAS_BREAKPOINTS = true;
#define TRACER_REGISTER(name) offsetof(struct user, regs.name)
#else
constexpr bool TRACER_HAS_BREAKPOINTS = false;
#define TRACER_REGISTER(name) ((size_t)-1)
#endif

#endif
