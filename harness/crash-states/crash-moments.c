/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <stdlib.h>

#include "harness/base/arena.h"
#include "harness/base/compare.h"
#include "harness/crash-states/crash-moments.h"
#include "harness/datafs/disk-log.h"

#define SECTOR_BYTES 512 /* what is never torn */

struct moment {
    int64_t at_ns;
    int64_t at_risk; /* sectors written since the flush before */
};

struct moments {
    struct moment *items;
    size_t count;
};

static void
moments_add(struct moments *m, int64_t at_ns, int64_t at_risk)
{
    if ((m->count & (m->count - 1)) == 0)
        m->items = xrealloc(m->items, (2 * m->count + 1) * sizeof(*m->items));
    m->items[m->count++] = (struct moment){at_ns, at_risk};
}

static int64_t
moments_sectors(const struct disk_event *e)
{
    return (e->offset + (int64_t)e->size - 1) / SECTOR_BYTES -
           e->offset / SECTOR_BYTES + 1;
}

static int
moments_read(struct moments *m, const char *log, int64_t from_ns, int64_t to_ns,
             struct error *err)
{
    struct disk_reader *r = disk_reader_open(log);
    struct disk_event e;
    int64_t written = 0;

    if (r == NULL)
        return error_errno(err, ERROR_CONFIG, errno,
                           "%s: no record of a disk ('ordeal run "
                           "--record-disks --provider local' makes one)",
                           log);
    while (disk_reader_next(r, &e)) {
        if (e.kind == DISK_SYNC && written > 0 && e.time_ns > from_ns &&
            e.time_ns <= to_ns)
            moments_add(m, e.time_ns - 1, written);
        written = e.kind == DISK_SYNC    ? 0
                  : e.kind == DISK_WRITE ? written + moments_sectors(&e)
                                         : written;
    }
    disk_reader_close(r);
    return 0;
}

COMPARATOR(moments_compare, struct moment, ASC(at_ns));

/* Of the moments from 'first' to before 'end' the one with most to lose. */
static int64_t
moments_worst(const struct moments *m, size_t first, size_t end)
{
    size_t worst = first;

    for (size_t i = first; i < end; i++)
        if (m->items[i].at_risk > m->items[worst].at_risk)
            worst = i;
    return m->items[worst].at_ns;
}

int
crash_moments(const char *bundle, const json_t *nodes, int64_t from_ns,
              int64_t to_ns, int64_t *ret, size_t count, struct error *err)
{
    struct moments m = {0};
    int result = 0;

    for (size_t i = 0; result == 0 && i < json_array_size(nodes); i++) {
        CLEANUP_FREE char *log =
            xasprintf("%s/nodes/%s/disk.log", bundle,
                      json_string_value(json_array_get(nodes, i)));

        result = moments_read(&m, log, from_ns, to_ns, err);
    }
    if (m.count > 0)
        qsort(m.items, m.count, sizeof(*m.items), moments_compare);
    if (count > m.count)
        count = m.count;
    for (size_t i = 0; i < count; i++)
        ret[i] =
            moments_worst(&m, i * m.count / count, (i + 1) * m.count / count);
    free(m.items);
    return result < 0 ? -1 : (int)count;
}
