/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plays sequences of file operations on a node: disk-player [DEVICE].
 * It greets one connection, and responds to each sequence with an errno or 0.
 *
 * With a device it first mounts that again, so that the journal is empty and no
 * timer commits it. It also lets the I/O of each operation finish.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/disk/sequence.h"

/* More than one tick of the kernel, so that each write changes the mtime. */
#define TICK_MS 6

/* Each operation opens its file, which stays open until a "close". */
static int fds[SEQUENCE_STEPS_MAX], fd_count;

static void
close_all(void)
{
    while (fd_count > 0)
        close(fds[--fd_count]);
}

static void
await_io(const char *device)
{
    char path[64];

    snprintf(path, sizeof(path), "/sys/block/%s/inflight", basename(device));
    for (int idle = 0; idle < 2;) {
        FILE *file = fopen(path, "r");
        int reads, writes;

        if (file == NULL || fscanf(file, "%d %d", &reads, &writes) != 2)
            exit(1);
        fclose(file);
        idle = reads + writes == 0 ? idle + 1 : 0;
        poll(NULL, 0, TICK_MS);
    }
}

static int
write_mapped(int fd, const char *data, off_t offset, size_t size, bool flush)
{
    char *map = mmap(NULL, SEQUENCE_FILE_BYTES, PROT_WRITE, MAP_SHARED, fd, 0);

    if (map == MAP_FAILED)
        return -1;
    memcpy(map + offset, data, size);
    if (flush && msync(map, SEQUENCE_FILE_BYTES, MS_SYNC) < 0)
        return -1;
    return munmap(map, SEQUENCE_FILE_BYTES);
}

static int
open_file(const struct step *s)
{
    int flags = O_RDWR;

    if (s->verb == CREATE)
        flags |= O_CREAT;
    if (s->verb == DIRECT || s->verb == DIRECT_DSYNC)
        flags |= O_DIRECT;
    if (s->verb == DSYNC || s->verb == DIRECT_DSYNC)
        flags |= O_DSYNC;
    return fds[fd_count++] = open(SEQUENCE_NAMES[s->name], flags, 0644);
}

static int
play_on_file(const struct step *s, int fd, char letter)
{
    static alignas(4096) char data[SEQUENCE_FILE_BYTES];
    off_t offset = s->offset * SEQUENCE_UNIT, size = s->length * SEQUENCE_UNIT;

    memset(data, letter, sizeof(data));
    switch (s->verb) {
    case CREATE:
        return fd;
    case MMAP:
    case MSYNC:
        return write_mapped(fd, data, offset, (size_t)size, s->verb == MSYNC);
    case TRUNCATE:
        return ftruncate(fd, offset);
    case FALLOCATE:
        return fallocate(fd, 0, offset, size);
    case RESERVE:
        return fallocate(fd, FALLOC_FL_KEEP_SIZE, offset, size);
    case PUNCH:
        return fallocate(fd, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, offset,
                         size);
    case RANGE:
        return sync_file_range(fd, offset, size,
                               SYNC_FILE_RANGE_WRITE |
                                   SYNC_FILE_RANGE_WAIT_AFTER);
    case FSYNC:
        return fsync(fd);
    case FDATASYNC:
        return fdatasync(fd);
    case SYNCFS:
        return syncfs(fd);
    default:
        return (int)pwrite(fd, data, (size_t)size, offset);
    }
}

static int
play(const struct step *s, char letter)
{
    const char *name = SEQUENCE_NAMES[s->name];

    switch (s->verb) {
    case RENAME:
        return rename(name, SEQUENCE_NAMES[s->to]);
    case LINK:
        return link(name, SEQUENCE_NAMES[s->to]);
    case UNLINK:
        return unlink(name);
    case FSYNC_DIR:
        return fsync(fds[fd_count++] = open((char[]){name[0], '\0'}, O_RDONLY));
    case CLOSE:
        close_all();
        return 0;
    case SYNC:
        sync();
        return 0;
    default:
        return play_on_file(s, open_file(s), letter);
    }
}

static int
begin_sequence(const char *device)
{
    close_all();
    if (chdir("/data") < 0)
        return -1;
    for (size_t i = 0; i < SEQUENCE_NAME_COUNT; i++)
        unlink(SEQUENCE_NAMES[i]);
    if (device != NULL &&
        (chdir("/") < 0 || (umount("/data") < 0 && errno != EINVAL) ||
         mount(device, "/data", "ext4", MS_NOATIME, "commit=600") < 0))
        return -1;
    mkdir("/data/d", 0755);
    mkdir("/data/e", 0755);
    return chdir("/data");
}

int
main(int argc, char **argv)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(SEQUENCE_PORT)};
    const char *device = argc > 1 ? argv[1] : NULL;
    int listener = socket(AF_INET, SOCK_STREAM, 0), peer;
    struct sequence s;

    if (bind(listener, (const struct sockaddr *)&address, sizeof(address)) <
            0 ||
        listen(listener, 1) < 0)
        return 1;
    peer = accept(listener, NULL, NULL);
    for (int code = 0; write(peer, &code, sizeof(code)) > 0 &&
                       recv(peer, &s, sizeof(s), MSG_WAITALL) == sizeof(s);) {
        code = begin_sequence(device) < 0 ? errno : 0;
        for (int i = 0; code == 0 && i < s.count; i++) {
            code = play(&s.steps[i], (char)('A' + i)) < 0 ? errno : 0;
            if (device != NULL && i + 1 >= s.setup_count)
                await_io(device);
        }
    }
    return 0;
}
