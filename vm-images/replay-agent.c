/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first process of a deterministic run's guest, and its link to the host
 * (harness/replay/README.md).
 *
 *   ordeal-replay-agent tick SCRIPT   runs "SCRIPT job", and ticks
 *   ordeal-replay-agent log           copies standard input to the mailbox
 *   ordeal-replay-agent finish        tells the host that the job has ended
 *
 * A tick at which nothing is due costs the same instructions whatever the
 * mailbox holds. So a request for one tick leaves all before it as it was.
 *
 * Failure modes: a message on the console; without pid 1 the guest ends.
 */
#include "config.h"

#include <fcntl.h>
#include <linux/random.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>
#ifdef __x86_64__
#include <sys/io.h>
#endif

/* As in harness/replay/shared.py. */
#define MAILBOX_ADDRESS (INT64_C(320) << 30)
#define TICK_NS 5000000
#define DIGEST_TICKS 50
#define DIGEST_COUNT_MAX (1 << 20)
#define PVPANIC_PORT 0x505
enum { STATE_READY = 1, STATE_FINISHED, STATE_FROZEN };

static volatile struct {
    uint64_t freeze_tick, interrupt_tick;     /* from the host */
    uint64_t state, tick, wall_ns, log_bytes; /* from the guest */
    uint8_t entropy[32];
    uint64_t paused_ns; /* QEMU's clock at the last pause */
    uint8_t others[4096 - 88];
    uint32_t digests[DIGEST_COUNT_MAX]; /* of the times of all ticks so far */
    char log[8 << 20];
} * mailbox;

static void
need(int ok, const char *what)
{
    if (!ok) {
        perror(what);
        exit(1);
    }
}

/* QEMU stops the machine at this very instruction, but not always its clock. */
static void
agent_pause(uint64_t state)
{
    mailbox->state = state;
#ifdef __x86_64__
    need(ioperm(PVPANIC_PORT, 1, 1) == 0, "ioperm");
    mailbox->paused_ns = __builtin_ia32_rdtsc();
    outb(1, PVPANIC_PORT);
#endif
}

static void
agent_reseed(void)
{
    struct {
        int bits, bytes;
        uint8_t data[32];
    } seed = {256, 32, {0}};
    int fd = open("/dev/urandom", O_WRONLY | O_CLOEXEC);

    memcpy(seed.data, (const void *)mailbox->entropy, sizeof(seed.data));
    need(ioctl(fd, RNDADDENTROPY, &seed) == 0 && ioctl(fd, RNDRESEEDCRNG) == 0,
         "/dev/urandom");
    close(fd);
}

static void
agent_spawn(const char *script, const char *verb)
{
    if (fork() != 0)
        return;
    signal(SIGCHLD, SIG_DFL);
    execl("/bin/sh", "sh", script, verb, (char *)NULL);
    need(0, "/bin/sh");
}

static uint64_t
agent_now_ns(clockid_t clock)
{
    struct timespec t;

    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

/* On the guest's one CPU, nothing else runs while this does. */
static void
agent_tick(const char *script)
{
    const struct sched_param highest = {.sched_priority = 99};
    int freezer =
        open("/sys/fs/cgroup/job/cgroup.freeze", O_WRONLY | O_CLOEXEC);
    uint64_t next_ns, digest = 0;

    need(sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &highest) == 0,
         "SCHED_FIFO");
    signal(SIGCHLD, SIG_IGN);
    agent_pause(STATE_READY);
    agent_reseed();
    mailbox->wall_ns = agent_now_ns(CLOCK_REALTIME);
    next_ns = agent_now_ns(CLOCK_MONOTONIC);
    agent_spawn(script, "job");
    for (uint64_t tick = 0;; tick++) {
        digest = (digest ^ agent_now_ns(CLOCK_MONOTONIC)) * 0x9e3779b97f4a7c15;
        if (tick % DIGEST_TICKS == 0)
            mailbox->digests[tick / DIGEST_TICKS % DIGEST_COUNT_MAX] =
                (uint32_t)(digest >> 32);
        mailbox->tick = tick;
        if (mailbox->freeze_tick == tick) {
            need(write(freezer, "1", 1) == 1, "cgroup.freeze");
            agent_pause(STATE_FROZEN);
            agent_spawn(script, "inspect");
        }
        if (mailbox->interrupt_tick == tick)
            agent_spawn(script, "interrupt");
        next_ns += TICK_NS;
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME,
                        &(struct timespec){(time_t)(next_ns / 1000000000),
                                           (long)(next_ns % 1000000000)},
                        NULL);
    }
}

/* Drops what does not fit. */
static void
agent_log(void)
{
    char part[4096];

    for (ssize_t n; (n = read(STDIN_FILENO, part, sizeof(part))) > 0;) {
        if (mailbox->log_bytes + (size_t)n > sizeof(mailbox->log))
            continue;
        memcpy((char *)mailbox->log + mailbox->log_bytes, part, (size_t)n);
        mailbox->log_bytes += (size_t)n;
    }
}

int
main(int argc, char **argv)
{
    mailbox = mmap(NULL, sizeof(*mailbox), PROT_READ | PROT_WRITE, MAP_SHARED,
                   open("/dev/mem", O_RDWR | O_CLOEXEC), MAILBOX_ADDRESS);
    need(mailbox != MAP_FAILED, "/dev/mem");
    if (argc == 3 && strcmp(argv[1], "tick") == 0)
        agent_tick(argv[2]);
    else if (argc == 2 && strcmp(argv[1], "log") == 0)
        agent_log();
    else
        agent_pause(STATE_FINISHED);
    return 0;
}
