/* SPDX-License-Identifier: Apache-2.0 */
/* The bytes of files on the host, and which of them are dirty. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "devices/datafs/changes.h"

/* After an fstat(2), the host would journal an exact time for the next write.
 */
int64_t
contents_size(int fd)
{
    off_t size = lseek(fd, 0, SEEK_END);

    return size < 0 ? 0 : size;
}

int
contents_allocate(const struct tree *t, int fd, int mode, int64_t offset,
                  int64_t length)
{
    if (!t->sparse)
        return fallocate(fd, mode, offset, length);
    if ((mode & CONTENTS_ZEROING) != 0 &&
        fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset,
                  length) < 0)
        return -1;
    if ((mode & FALLOC_FL_KEEP_SIZE) != 0 ||
        offset + length <= contents_size(fd))
        return 0;
    return ftruncate(fd, offset + length);
}

int
contents_write(const struct tree *t, int fd, const char *data, size_t size,
               int64_t offset)
{
    if (t->sparse && size >= BLOCK_BYTES && blocks_are_zero(data, size) &&
        contents_allocate(t, fd, FALLOC_FL_ZERO_RANGE, offset, (int64_t)size) ==
            0)
        return 0;
    for (size_t done = 0; done < size;) {
        ssize_t n =
            pwrite(fd, data + done, size - done, offset + (int64_t)done);

        if (n < 0 && errno != EINTR)
            return -1;
        done += n < 0 ? 0 : (size_t)n;
    }
    return 0;
}

void
contents_mark_dirty(struct tree *t, struct tree_file *f, struct range r)
{
    if (f->dirty.count == 0) {
        f->references++;
        f->dirty_since_ns = t->now_ns;
    }
    ranges_add(&f->dirty, r.start, r.end);
}

void
contents_mark_clean(struct tree *t, struct tree_file *f, struct range r)
{
    if (f->dirty.count == 0)
        return;
    ranges_remove(&f->dirty, r);
    if (f->dirty.count == 0)
        file_unref(t, f, 1);
}
