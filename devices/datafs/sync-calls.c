/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a call waits until the file system has answered the ioctl. A
 * sync(2) thus never flushes the host. Calls on other file systems continue
 * in the kernel.
 *
 * Failure modes: a caller that is killed meanwhile gets no response.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "devices/datafs/sync-calls.h"

#if defined(__x86_64__)
#define SYNC_CALLS_ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define SYNC_CALLS_ARCH AUDIT_ARCH_AARCH64
#else
#define SYNC_CALLS_ARCH 0
#endif

#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV /* Linux 5.19 */
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif

/* A signal interrupts a call that no thread has received yet. */
#define SYNC_CALLS_THREADS 4
#define SYNC_CALLS_MAPPED_NS (5 * NS_PER_S)

struct sync_calls {
    sem_t installed;
    int listener;
};

static void
sync_calls_answer(const struct seccomp_notif *n, struct seccomp_notif_resp *ret)
{
    CLEANUP_CLOSE int data = open("/data", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct sync_call call = {.caller = n->pid};
    struct stat root, file = {0};
    char path[64];

    *ret = (struct seccomp_notif_resp){
        .id = n->id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    snprintf(path, sizeof(path), "/proc/%u/fd/%d", n->pid,
             (int)n->data.args[0]);
    if (n->data.nr != SYS_sync &&
        (fstat(data, &root) < 0 || stat(path, &file) < 0 ||
         file.st_dev != root.st_dev))
        return;
    if (n->data.nr == SYS_sync_file_range) {
        if ((n->data.args[3] & SYNC_FILE_RANGE_WRITE) == 0)
            return;
        if (S_ISREG(file.st_mode))
            close(open(path, O_RDONLY | O_CLOEXEC | SYNC_CALL_FETCH_FLAGS));
        call.file = file.st_ino;
        call.offset = (int64_t)n->data.args[1];
        call.length = (int64_t)n->data.args[2];
    }
    ret->flags = 0;
    if (ioctl(data, SYNC_CALL_IOCTL, &call) < 0 && n->data.nr != SYS_sync)
        ret->error = -errno;
}

/* Linux before 5.5 cannot continue a call, which would then wait forever. It
 * does not concern /data, so it may as well succeed. */
static void
sync_calls_respond(int listener, struct seccomp_notif_resp *response)
{
    if (ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, response) < 0 &&
        errno == EINVAL) {
        response->flags = 0;
        ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, response);
    }
}

static void *
sync_calls_serve(void *ctx)
{
    struct sync_calls *s = ctx;

    while (sem_wait(&s->installed) < 0)
        continue;
    for (;;) {
        struct seccomp_notif request = {0};
        struct seccomp_notif_resp response;

        if (ioctl(s->listener, SECCOMP_IOCTL_NOTIF_RECV, &request) == 0) {
            sync_calls_answer(&request, &response);
            sync_calls_respond(s->listener, &response);
        } else if (errno != EINTR && errno != ENOENT) {
            return NULL;
        }
    }
}

/* An unfiltered syncfs flushes nothing. It only sends dirty mapped pages to the
 * file system, where they begin to age and are recorded. */
static void *
sync_calls_send_mapped(void *unused)
{
    for (;;) {
        CLEANUP_CLOSE int data = -1;

        clock_sleep_ns(clock_monotonic(), SYNC_CALLS_MAPPED_NS);
        data = open("/data", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        syncfs(data);
    }
    return NULL;
}

/* Returns the listener, or -1. */
static int
sync_calls_install_filter(void)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYNC_CALLS_ARCH, 0, 4),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_sync, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_syncfs, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_sync_file_range, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    };
    const struct sock_fprog program = {ARRAY_LEN(code), code};
    unsigned long flags =
        SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    long fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                      flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &program);

    if (fd < 0 && errno == EINVAL)
        fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
    return (int)fd;
}

/* The threads start first, so that they do not inherit the filter. */
bool
sync_calls_forward(void)
{
    static struct sync_calls s;
    sigset_t all, before;
    pthread_t thread;
    int count = 0;

    sem_init(&s.installed, 0, 0);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    while (count < SYNC_CALLS_THREADS &&
           pthread_create(&thread, NULL, sync_calls_serve, &s) == 0)
        count++;
    pthread_create(&thread, NULL, sync_calls_send_mapped, NULL);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    s.listener =
        count > 0 && SYNC_CALLS_ARCH != 0 ? sync_calls_install_filter() : -1;
    while (count-- > 0)
        sem_post(&s.installed);
    return s.listener >= 0;
}
