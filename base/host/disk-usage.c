/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fts.h>
#include <stddef.h>
#include <sys/stat.h>

#include "base/host/disk-usage.h"

int64_t
disk_usage_bytes(const char *dir)
{
    char *const roots[] = {(char *)dir, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
    int64_t bytes = 0;
    const FTSENT *e;

    if (walk == NULL)
        return 0;
    /* Each name of a file counts its share. */
    while ((e = fts_read(walk)) != NULL)
        if (e->fts_info == FTS_F && e->fts_statp->st_nlink > 0)
            bytes += e->fts_statp->st_blocks * S_BLKSIZE /
                     (int64_t)e->fts_statp->st_nlink;
    fts_close(walk);
    return bytes;
}
