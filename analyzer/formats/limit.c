/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdio.h>
#include <unistd.h>

#include "analyzer/formats/limit.h"
#include "base/clock.h"
#include "base/file.h"

/* A small cap is meant for the engines: reading may always use this much. */
#define LIMIT_MEMORY_MIN ((size_t)32 << 20)

void
read_limit_start(struct read_limit *l)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());

    if (ckd_add(&l->deadline_ns, now_ns, l->duration_ns))
        l->deadline_ns = INT64_MAX;
    l->resident_bytes = 0;
    l->reached = NULL;
    l->long_line = 0;
}

int64_t
read_limit_left_ns(const struct read_limit *l, int64_t otherwise)
{
    int64_t left_ns;

    if (l == NULL)
        return otherwise;
    left_ns = l->deadline_ns - clock_now_ns(clock_monotonic());
    return left_ns > 0 ? left_ns : 1;
}

/* Returns 0 without /proc. */
static size_t
limit_resident_bytes(void)
{
    FILE *file = fopen("/proc/self/statm", "re");
    size_t pages = 0;

    if (file == NULL)
        return 0;
    if (fscanf(file, "%*s %zu", &pages) != 1)
        pages = 0;
    fclose(file);
    return pages * (size_t)sysconf(_SC_PAGESIZE);
}

static bool
limit_exceeds_memory(struct read_limit *l)
{
    size_t resident = limit_resident_bytes(), grown;

    if (l->resident_bytes == 0)
        l->resident_bytes = resident;
    grown = resident > l->resident_bytes ? resident - l->resident_bytes : 0;
    return grown > l->memory_bytes && grown > LIMIT_MEMORY_MIN;
}

int
read_limit_check(struct read_limit *l, struct error *err)
{
    if (l == NULL)
        return 0;
    if (l->stop != NULL && atomic_load(l->stop))
        l->reached = "a signal stopped the reading";
    else if (clock_now_ns(clock_monotonic()) >= l->deadline_ns)
        l->reached = "the deadline passed while reading; raise --deadline";
    else if (limit_exceeds_memory(l))
        l->reached = "reading needs more memory than the cap; raise --memory";
    return l->reached == NULL ? 0
                              : error_set(err, ERROR_CONFIG, "%s", l->reached);
}

int
read_limit_write(struct read_limit *l, int fd, const void *bytes, size_t len,
                 struct error *err)
{
    uint64_t size = (uint64_t)lseek(fd, 0, SEEK_CUR) + len;

    if (l != NULL && l->file_bytes > 0 && size > l->file_bytes &&
        size > LIMIT_MEMORY_MIN) {
        l->reached = "the temporary copy is larger than the cap; raise "
                     "--memory, or give the unpacked file";
        return error_set(err, ERROR_CONFIG, "%s", l->reached);
    }
    return file_write_all(fd, bytes, len) < 0
               ? error_errno(err, ERROR_ENVIRONMENT, errno,
                             "cannot write a temporary file")
               : 0;
}
