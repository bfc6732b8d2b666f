/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The wall clock of a local node.  Linux has no namespace for CLOCK_REALTIME,
 * so each daemon loads a library that adds the node's error to the host's time.
 *
 *   ordeal-harm --writes--> WALLCLOCK_FILE <--maps-- WALLCLOCK_LIBRARY
 *
 * All processes of a node map one file and so agree on the time.  The file is
 * zero at each boot, which means no error.
 *
 * Threads: one writer, any number of readers.  No lock is needed, because the
 * writer changes 'since_ns' only while 'ppm' is zero.
 */
#ifndef ORDEAL_HARNESS_WALLCLOCK_WALLCLOCK_H
#define ORDEAL_HARNESS_WALLCLOCK_WALLCLOCK_H

#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

/* On a node. */
#define WALLCLOCK_FILE "/run/wallclock/error"
#define WALLCLOCK_LIBRARY "/run/wallclock/ordeal-wallclock.so"

/* The variable that tells a process the number of its service. */
#define WALLCLOCK_SERVICE "ORDEAL_SERVICE_NUMBER"

struct wallclock {
    _Atomic int64_t step_ns;
    _Atomic int64_t ppm;      /* it gains this much of the time */
    _Atomic int64_t since_ns; /* from this time of the host on */
    _Atomic uint32_t spared;  /* bit i: service i reads the host's time */
};

/* How far the node's clock is ahead when the host's says 'host_ns'. */
static inline int64_t
wallclock_error_ns(const struct wallclock *c, int64_t host_ns)
{
    int64_t ppm = c->ppm;

    return c->step_ns + (host_ns - c->since_ns) / 1000 * ppm / 1000;
}

/* Maps it for the life of the process; 'mode' is O_RDONLY or O_RDWR.  NULL:
 * this node has none. */
static inline struct wallclock *
wallclock_map(int mode)
{
    int fd = open(WALLCLOCK_FILE, mode | O_CLOEXEC);
    void *page;

    if (fd < 0)
        return NULL;
    page = mmap(NULL, sizeof(struct wallclock),
                mode == O_RDWR ? PROT_READ | PROT_WRITE : PROT_READ, MAP_SHARED,
                fd, 0);
    close(fd);
    return page == MAP_FAILED ? NULL : page;
}

/* vdso.c: runtimes that look for the kernel's clock_gettime find 'ours'.
 * 'envp' is the environment that the process began with. */
void wallclock_replace_vdso(char **envp,
                            int (*ours)(clockid_t, struct timespec *));

#endif
