/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the logs, finds the cursor of each, and prints what follows it. */
#include "config.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/follow.h"
#include "agent/harm.h"
#include "base/arena.h"
#include "base/cleanup.h"
#include "base/compare.h"

#define FOLLOW_ASSERTIONS_DIR "/run/ordeal-assertions" /* of svc */
#define FOLLOW_UNWATCHED_MS 20 /* between looks without inotify */
#define FOLLOW_PRINT_BYTES 256 /* at each end of a fingerprint */

struct follow_cursor {
    int64_t offset;
    uint64_t fingerprint, id;
    bool taken;
};

struct follow_file {
    const char *path;
    uint64_t id;
    int fd;
    struct stat st;
    int cursor; /* or FOLLOW_NEW */
    int64_t offset;
    bool packed; /* 'fd' is not its content; its size is 0 unless it was read */
};

struct follow {
    int watch; /* inotify */
    struct follow_cursor cursors[FOLLOW_FILES_MAX];
    int cursor_count;
    glob_t found;
    struct follow_file files[FOLLOW_FILES_MAX];
    size_t file_count;
    bool too_many;
    char bytes[FOLLOW_FILE_BYTES_MAX];
};

static void
follow_print_header(int cursor, int64_t offset, size_t len, int64_t left,
                    uint64_t fingerprint, const struct follow_file *file)
{
    const char *path = file == NULL ? "" : file->path;

    printf("%d %" PRId64 " %zu %" PRId64 " %" PRIx64 " %" PRIx64 " %zu\n%s",
           cursor, offset, len, left, fingerprint, file == NULL ? 0 : file->id,
           strlen(path), path);
}

/* ---- logs ---- */

static uint64_t
follow_fingerprint(int fd, int64_t offset)
{
    char ends[2 * FOLLOW_PRINT_BYTES];
    ssize_t len = (ssize_t)MIN(offset, FOLLOW_PRINT_BYTES);

    if (len > 0 && (pread(fd, ends, (size_t)len, 0) != len ||
                    pread(fd, ends + len, (size_t)len, offset - len) != len))
        return 0;
    return follow_hash(0, ends, 2 * (size_t)len);
}

static bool
follow_is_compressed(const char *path)
{
    static const char *const endings[] = {".gz",  ".xz",  ".bz2", ".zst",
                                          ".lz4", ".zip", ".Z"};

    for (size_t i = 0; i < ARRAY_LEN(endings); i++)
        if (strrchr(path, '.') != NULL &&
            strcmp(strrchr(path, '.'), endings[i]) == 0)
            return true;
    return false;
}

/* Returns a descriptor of the content, or -1. */
static int
follow_gunzip(int packed)
{
    const struct rlimit limit = {FOLLOW_UNPACKED_BYTES_MAX,
                                 FOLLOW_UNPACKED_BYTES_MAX};
    int fd = memfd_create("log", MFD_CLOEXEC), status = -1;
    pid_t pid = fd < 0 ? -1 : fork();

    if (pid == 0) {
        dup2(packed, STDIN_FILENO);
        dup2(fd, STDOUT_FILENO);
        signal(SIGXFSZ, SIG_IGN);
        setrlimit(RLIMIT_FSIZE, &limit);
        execlp("gzip", "gzip", "-dc", NULL);
        _exit(127);
    }
    if (pid > 0 && waitpid(pid, &status, 0) == pid && status == 0)
        return fd;
    close(fd);
    return -1;
}

/* Unpacks a file only if no cursor has read it to its end. A gzip file ends
 * with the checksum and the size of its content. */
static void
follow_unpack(struct follow *f, struct follow_file *file)
{
    uint32_t trailer[2] = {0}, size;
    struct stat content;
    int fd = -1;

    (void)!pread(file->fd, trailer, sizeof(trailer), file->st.st_size - 8);
    size = le32toh(trailer[1]);
    file->id = follow_hash(0, (const char *)trailer, sizeof(trailer));
    file->st.st_size = 0;
    file->packed = true;
    if (strcmp(strrchr(file->path, '.'), ".gz") != 0)
        return;
    for (int i = 0; i < f->cursor_count; i++) {
        struct follow_cursor *c = &f->cursors[i];

        if (c->id == file->id && c->offset == size) {
            c->taken = true;
            file->cursor = i;
            file->st.st_size = file->offset = c->offset;
            return;
        }
    }
    if (size <= FOLLOW_UNPACKED_BYTES_MAX)
        fd = follow_gunzip(file->fd);
    if (fd < 0)
        return;
    close(file->fd);
    file->fd = fd;
    file->st.st_size = fstat(fd, &content) < 0 ? 0 : content.st_size;
    file->packed = false;
}

/* Several patterns, or a link, may lead to one file. */
static void
follow_add(struct follow *f, const char *path)
{
    struct follow_file file = {.path = path,
                               .id = follow_hash(0, path, strlen(path)),
                               .cursor = FOLLOW_NEW};
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0 || fstat(fd, &file.st) < 0 || !S_ISREG(file.st.st_mode))
        return;
    for (size_t i = 0; i < f->file_count; i++)
        if (f->files[i].st.st_ino == file.st.st_ino &&
            f->files[i].st.st_dev == file.st.st_dev)
            return;
    if (f->file_count == FOLLOW_FILES_MAX) {
        f->too_many = true;
        return;
    }
    /* A link may lead out of the directory that is watched. */
    inotify_add_watch(f->watch, path, IN_MODIFY);
    file.fd = fd;
    fd = -1;
    if (follow_is_compressed(path))
        follow_unpack(f, &file);
    f->files[f->file_count++] = file;
}

COMPARATOR(follow_compare_age, struct follow_file,
           ASC(st.st_mtim.tv_sec) || ASC(st.st_mtim.tv_nsec));

/* The oldest comes first, so a rotated log ends before its successor begins. */
static void
follow_list(struct follow *f)
{
    static const char *const patterns[] = {FOLLOW_CONSOLE, "/data/log/*.log",
                                           "/data/log/*.log[!a-z]*"};

    while (f->file_count > 0)
        close(f->files[--f->file_count].fd);
    globfree(&f->found);
    for (size_t i = 0; i < ARRAY_LEN(patterns); i++)
        glob(patterns[i], i == 0 ? 0 : GLOB_APPEND, NULL, &f->found);
    for (size_t i = 0; i < f->found.gl_pathc &&
                       !(f->too_many && f->file_count == FOLLOW_FILES_MAX);
         i++)
        follow_add(f, f->found.gl_pathv[i]);
    qsort(f->files, f->file_count, sizeof(*f->files), follow_compare_age);
}

/* The reasons for a cursor to belong to a file, the best first. */
enum follow_fit { FIT_BOTH, FIT_CONTENT, FIT_PATH, FIT_COUNT };

static void
follow_find_cursor(struct follow *f, struct follow_file *file,
                   enum follow_fit fit)
{
    for (int i = 0;
         !file->packed && file->cursor == FOLLOW_NEW && i < f->cursor_count;
         i++) {
        struct follow_cursor *c = &f->cursors[i];

        if (c->taken ||
            (fit == FIT_CONTENT ? c->offset == 0 : c->id != file->id) ||
            (fit != FIT_PATH &&
             (c->offset > file->st.st_size ||
              c->fingerprint != follow_fingerprint(file->fd, c->offset))))
            continue;
        c->taken = true;
        file->cursor = i;
        file->offset = fit == FIT_PATH ? 0 : c->offset;
    }
}

/* A rotation that copies or compresses has a log twice for a while. The copy
 * gets the cursor when the original is gone. */
static bool
follow_is_copy(const struct follow *f, const struct follow_file *file)
{
    int64_t size = file->st.st_size;

    if (file->cursor != FOLLOW_NEW || size == 0 ||
        !follow_is_rotated(file->path))
        return false;
    for (const struct follow_file *other = f->files;
         other < f->files + f->file_count; other++)
        if (other != file && !other->packed && other->st.st_size >= size &&
            follow_fingerprint(other->fd, size) ==
                follow_fingerprint(file->fd, size))
            return true;
    return false;
}

/* Returns whether a log has news. */
static bool
follow_look(struct follow *f)
{
    bool any = false;

    for (int i = 0; i < f->cursor_count; i++)
        f->cursors[i].taken = false;
    follow_list(f);
    for (enum follow_fit fit = 0; fit < FIT_COUNT; fit++)
        for (size_t i = 0; i < f->file_count; i++)
            follow_find_cursor(f, &f->files[i], fit);
    for (size_t i = 0; i < f->file_count; i++) {
        struct follow_file *file = &f->files[i];

        if (follow_is_copy(f, file))
            file->st.st_size = 0;
        any |= file->st.st_size > file->offset;
    }
    return any;
}

static void
follow_print_logs(struct follow *f)
{
    size_t room = FOLLOW_ANSWER_BYTES_MAX;

    for (const struct follow_file *file = f->files;
         file < f->files + f->file_count; file++) {
        int64_t more = file->st.st_size - file->offset;
        size_t wanted = MIN(MIN(room, sizeof(f->bytes)), (size_t)more);
        ssize_t n =
            wanted == 0 ? 0 : pread(file->fd, f->bytes, wanted, file->offset);
        size_t len = n < 0 ? 0 : (size_t)n;

        if (file->packed && file->cursor == FOLLOW_NEW)
            follow_print_header(FOLLOW_UNREADABLE, 0, 0, 0, 0, file);
        if (file->cursor == FOLLOW_NEW && more == 0)
            continue;
        follow_print_header(
            file->cursor, file->offset, len, more - (int64_t)len,
            len == 0 && file->offset > 0
                ? f->cursors[file->cursor].fingerprint
                : follow_fingerprint(file->fd, file->offset + (int64_t)len),
            file);
        fwrite(f->bytes, 1, len, stdout);
        room -= len;
    }
    if (f->too_many)
        follow_print_header(FOLLOW_TOO_MANY, 0, 0, 0, 0, NULL);
}

/* ---- assertions: each start of a service has a new file ---- */

/* Prints whole lines, if 'room' is not 0. The offset is the size of a hidden
 * file beside it. Returns how many bytes it printed. */
static size_t
follow_assertions(struct follow *f, const char *path, size_t room)
{
    CLEANUP_FREE char *mark =
        xasprintf(FOLLOW_ASSERTIONS_DIR "/.%s", strrchr(path, '/') + 1);
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    CLEANUP_CLOSE int mark_fd =
        open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    size_t wanted = room == 0 ? 0 : sizeof(f->bytes), len;
    struct stat file, done;
    const char *last;
    ssize_t n;

    if (fstat(fd, &file) < 0 || fstat(mark_fd, &done) < 0)
        return 0;
    if (file.st_size == 0)
        follow_print_header(FOLLOW_EMPTY_ASSERTIONS, 0, 0, 0, 0, NULL);
    if (file.st_size < done.st_size) /* a second process truncated it */
        done.st_size = 0;
    n = pread(fd, f->bytes, wanted, done.st_size);
    last = n <= 0 ? NULL : memrchr(f->bytes, '\n', (size_t)n);
    if (last == NULL && n < (ssize_t)wanted)
        return 0;
    len = last == NULL ? (size_t)n : (size_t)(last + 1 - f->bytes);
    for (size_t i = 0; i < len; i++)
        if (f->bytes[i] == '\0') /* the hole that a truncation leaves */
            f->bytes[i] = ' ';
    follow_print_header(FOLLOW_ASSERTIONS, 0, len,
                        MAX(file.st_size - done.st_size - n, 0), 0, NULL);
    fwrite(f->bytes, 1, len, stdout);
    if (fflush(stdout) == 0)
        (void)!ftruncate(mark_fd, done.st_size + (off_t)len);
    return len;
}

static bool
follow_all_assertions(struct follow *f)
{
    glob_t found = {0};
    size_t room = sizeof(f->bytes);

    glob(FOLLOW_ASSERTIONS_DIR "/*", 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        size_t len = follow_assertions(f, found.gl_pathv[i], room);

        room -= MIN(room, len);
    }
    globfree(&found);
    return room < sizeof(f->bytes);
}

/* ---- questions ---- */

static void
follow_read_cursors(struct follow *f, int count)
{
    struct follow_cursor c = {0};

    f->cursor_count = 0;
    while (f->cursor_count < MIN(count, FOLLOW_FILES_MAX) &&
           scanf("%" SCNd64 " %" SCNx64 " %" SCNx64, &c.offset, &c.fingerprint,
                 &c.id) == 3)
        f->cursors[f->cursor_count++] = c;
}

/* Returns false if the host's limits of inotify are used up. */
static bool
follow_watch(const struct follow *f, const char *path, uint32_t events)
{
    return inotify_add_watch(f->watch, path, events) >= 0 || errno == ENOENT;
}

static void
follow_print_sample(void)
{
    CLEANUP(buf_release) struct buf text = {.max = FOLLOW_FILE_BYTES_MAX};

    harm_sample(&text);
    follow_print_header(FOLLOW_SAMPLE, 0, text.len, 0, 0, NULL);
    fputs(buf_text(&text), stdout);
}

static int
follow_answer(struct follow *f, int wait_ms, bool sample, struct error *err)
{
    struct pollfd ready = {.fd = f->watch, .events = POLLIN};
    bool any;

    /* Watched before they are read, so that nothing comes in between. */
    if (!follow_watch(f, HARM_DIR, IN_ATTRIB) || /* the driver ends it */
        !follow_watch(f, "/data/log", IN_MODIFY | IN_MOVED_TO) ||
        !follow_watch(f, FOLLOW_ASSERTIONS_DIR, IN_MODIFY))
        wait_ms = MIN(wait_ms, FOLLOW_UNWATCHED_MS);
    any = follow_all_assertions(f);
    if (!follow_look(f) && !any && wait_ms > 0 &&
        poll(&ready, 1, wait_ms) > 0) {
        follow_all_assertions(f);
        follow_look(f);
    }
    follow_print_logs(f);
    if (sample)
        follow_print_sample();
    return fflush(stdout) == 0
               ? 0
               : error_errno(err, ERROR_ENVIRONMENT, errno, "standard output");
}

int
harm_follow(int64_t wait_ms, bool sample, struct error *err)
{
    static struct follow f;

    f.watch = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    follow_read_cursors(&f, FOLLOW_FILES_MAX);
    return follow_answer(&f, (int)wait_ms, sample, err);
}

int
harm_follow_repeatedly(struct error *err)
{
    static struct follow f;
    int wait_ms, sample, count;

    f.watch = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    while (scanf("%d %d %d", &wait_ms, &sample, &count) == 3) {
        follow_read_cursors(&f, count);
        if (follow_answer(&f, wait_ms, sample != 0, err) < 0)
            return -1;
        /* The next answer begins with a look, so it needs no earlier event. */
        (void)!read(f.watch, f.bytes, sizeof(f.bytes));
        if (write(STDIN_FILENO, "", 1) != 1)
            break;
    }
    return 0;
}
