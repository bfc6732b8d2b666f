/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The library that daemons of a local node preload.  Functions that tell the
 * time add the node's error.  Functions that wait until a time take it off
 * again, so that a wait lasts as long as it would on a machine with that clock.
 *
 * Failure modes: without the node's file, and before the constructor has run,
 * the time is the host's.  The proof of a fault looks for the mapping.
 */
#include "config.h"

#include <dlfcn.h>
#include <mqueue.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <threads.h>

#include "base/clock.h"
#include "devices/wallclock/wallclock.h"

#define EXPORTED __attribute__((visibility("default")))

/* The C library's own function of that name. */
#define NEXT(name)                                                             \
    ({                                                                         \
        static void *_Atomic next;                                             \
        if (next == NULL)                                                      \
            next = dlsym(RTLD_NEXT, #name);                                    \
        (typeof(name) *)next;                                                  \
    })

/* A condition variable does not tell its clock, but a deadline does: no host is
 * up for 31 years.  Deadlines beyond the year 2223 mean "never". */
#define WALLCLOCK_DATE_MIN_S 1000000000
#define WALLCLOCK_DATE_MAX_S 8000000000

static const struct wallclock *wallclock;
static uint32_t wallclock_service; /* its bit; 0: of no service */
/* Not by NEXT: allocators ask for the time, and dlsym may allocate. */
static int (*wallclock_libc)(clockid_t, struct timespec *);

static int64_t
wallclock_ns(const struct timespec *t)
{
    return t->tv_sec * NS_PER_S + t->tv_nsec;
}

static struct timespec
wallclock_timespec(int64_t ns)
{
    return (struct timespec){.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};
}

static int64_t
wallclock_own_error_ns(int64_t host_ns)
{
    return (wallclock->spared & wallclock_service) != 0
               ? 0
               : wallclock_error_ns(wallclock, host_ns);
}

static int
wallclock_get(clockid_t id, struct timespec *t)
{
    bool wall =
        id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE || id == CLOCK_TAI;
    int result = wallclock_libc != NULL
                     ? wallclock_libc(id, t)
                     : (int)syscall(SYS_clock_gettime, id, t);

    if (result == 0 && wall && wallclock != NULL)
        *t = wallclock_timespec(wallclock_ns(t) +
                                wallclock_own_error_ns(wallclock_ns(t)));
    return result;
}

__attribute__((constructor)) static void
wallclock_begin(int argc, char **argv)
{
    const char *number = getenv(WALLCLOCK_SERVICE);

    if (number != NULL)
        wallclock_service = 1u << (strtoul(number, NULL, 10) % 32);
    wallclock_libc = NEXT(clock_gettime);
    wallclock = wallclock_map(O_RDONLY);
    if (wallclock != NULL)
        wallclock_replace_vdso(argv + argc + 1, wallclock_get);
}

/* ---- telling the time ---- */

EXPORTED int
clock_gettime(clockid_t id, struct timespec *t)
{
    return wallclock_get(id, t);
}

EXPORTED int
timespec_get(struct timespec *t, int base)
{
    return base == TIME_UTC && wallclock_get(CLOCK_REALTIME, t) == 0 ? base : 0;
}

EXPORTED int
gettimeofday(struct timeval *restrict t, void *restrict zone)
{
    struct timespec now;

    if (zone != NULL)
        *(struct timezone *)zone = (struct timezone){0};
    wallclock_get(CLOCK_REALTIME, &now);
    TIMESPEC_TO_TIMEVAL(t, &now);
    return 0;
}

EXPORTED time_t
time(time_t *t)
{
    struct timespec now;

    wallclock_get(CLOCK_REALTIME, &now);
    if (t != NULL)
        *t = now.tv_sec;
    return now.tv_sec;
}

/* ---- waiting until a time ---- */

/* The deadline on the host's clock: itself, or in 'room'. */
static const struct timespec *
wallclock_deadline(const struct timespec *t, struct timespec *room)
{
    if (wallclock == NULL || t == NULL || t->tv_sec < WALLCLOCK_DATE_MIN_S ||
        t->tv_sec > WALLCLOCK_DATE_MAX_S || t->tv_nsec < 0 ||
        t->tv_nsec >= NS_PER_S)
        return t;
    wallclock_libc(CLOCK_REALTIME, room);
    *room = wallclock_timespec(wallclock_ns(t) -
                               wallclock_own_error_ns(wallclock_ns(room)));
    return room;
}

#define ON_HOST(t) wallclock_deadline(t, &(struct timespec){0})

/* Defines a function whose parameter 't' is a deadline. */
#define WAITS(type, name, parameters, arguments)                               \
    EXPORTED type name parameters                                              \
    {                                                                          \
        struct timespec on_host;                                               \
                                                                               \
        t = wallclock_deadline(t, &on_host);                                   \
        return NEXT(name) arguments;                                           \
    }

typedef const struct timespec *deadline;

/* clang-format off */
WAITS(int, pthread_cond_timedwait,
      (pthread_cond_t *c, pthread_mutex_t *m, deadline t), (c, m, t))
WAITS(int, pthread_cond_clockwait,
      (pthread_cond_t *c, pthread_mutex_t *m, clockid_t id, deadline t),
      (c, m, id, t))
WAITS(int, pthread_mutex_timedlock, (pthread_mutex_t *m, deadline t), (m, t))
WAITS(int, pthread_mutex_clocklock,
      (pthread_mutex_t *m, clockid_t id, deadline t), (m, id, t))
WAITS(int, pthread_rwlock_timedrdlock, (pthread_rwlock_t *l, deadline t),
      (l, t))
WAITS(int, pthread_rwlock_timedwrlock, (pthread_rwlock_t *l, deadline t),
      (l, t))
WAITS(int, pthread_rwlock_clockrdlock,
      (pthread_rwlock_t *l, clockid_t id, deadline t), (l, id, t))
WAITS(int, pthread_rwlock_clockwrlock,
      (pthread_rwlock_t *l, clockid_t id, deadline t), (l, id, t))
WAITS(int, pthread_timedjoin_np, (pthread_t thread, void **ret, deadline t),
      (thread, ret, t))
WAITS(int, pthread_clockjoin_np,
      (pthread_t thread, void **ret, clockid_t id, deadline t),
      (thread, ret, id, t))
WAITS(int, cnd_timedwait, (cnd_t *c, mtx_t *m, deadline t), (c, m, t))
WAITS(int, mtx_timedlock, (mtx_t *m, deadline t), (m, t))
WAITS(int, sem_timedwait, (sem_t *s, deadline t), (s, t))
WAITS(int, sem_clockwait, (sem_t *s, clockid_t id, deadline t), (s, id, t))
WAITS(int, mq_timedsend,
      (mqd_t q, const char *text, size_t len, unsigned priority, deadline t),
      (q, text, len, priority, t))
WAITS(ssize_t, mq_timedreceive,
      (mqd_t q, char *text, size_t len, unsigned *priority, deadline t),
      (q, text, len, priority, t))
/* clang-format on */

EXPORTED int
clock_nanosleep(clockid_t id, int flags, const struct timespec *t,
                struct timespec *left)
{
    return NEXT(clock_nanosleep)(
        id, flags, (flags & TIMER_ABSTIME) != 0 ? ON_HOST(t) : t, left);
}

EXPORTED int
timerfd_settime(int fd, int flags, const struct itimerspec *t,
                struct itimerspec *old)
{
    struct itimerspec on_host = *t;

    if ((flags & TFD_TIMER_ABSTIME) != 0)
        on_host.it_value = *ON_HOST(&t->it_value);
    return NEXT(timerfd_settime)(fd, flags, &on_host, old);
}

EXPORTED int
timer_settime(timer_t timer, int flags, const struct itimerspec *t,
              struct itimerspec *old)
{
    struct itimerspec on_host = *t;

    if ((flags & TIMER_ABSTIME) != 0)
        on_host.it_value = *ON_HOST(&t->it_value);
    return NEXT(timer_settime)(timer, flags, &on_host, old);
}
