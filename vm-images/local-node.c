/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ordeal-node: the first process of a local node, which is processes of this
 * host in namespaces of their own (nodes/local-node.h).  It
 * does for them what init does for a guest: directories, the cluster network,
 * svc.
 *
 * Happy path: make what a guest has, connect to the driver's switch, then serve
 * svc and the driver until the driver is gone.  With this process the kernel
 * ends all others of the node.
 *
 * Failure modes: a step that fails is named to the driver and ends the node.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "base/file.h"
#include "devices/datafs/mount.h"
#include "devices/datafs/sync-calls.h"
#include "devices/fabric/namespace-inside.h"
#include "vm-images/host-settings.h"
#include "vm-images/init.h"
#include "vm-images/serve.h"
#include "vm-images/svc-wire.h"

#define NODE_BOOT_ID "/proc/sys/kernel/random/boot_id"
#define NODE_BOOT_ID_FILE INIT_RUN_DIR "/boot_id"
#define NODE_SYNC "/run/ordeal/bin/sync"
#define NODE_PUT "/run/ordeal/bin/ordeal-put"
#define NODE_UUID_BYTES 64

/* Each boot has an id of its own, as a machine's has: by it and pid and start
 * time faults tell a process from its successor. */
static int
boot_id_make(void)
{
    char id[NODE_UUID_BYTES];
    int from = open("/proc/sys/kernel/random/uuid", O_RDONLY | O_CLOEXEC);
    int to = open(NODE_BOOT_ID_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0444);
    ssize_t n = from < 0 ? -1 : read(from, id, sizeof(id));

    if (n <= 0 || to < 0 || write(to, id, (size_t)n) != n)
        return errno;
    close(from);
    close(to);
    return mount(NODE_BOOT_ID_FILE, NODE_BOOT_ID, NULL, MS_BIND, NULL) < 0
               ? errno
               : 0;
}

/* The driver has another process serve what it holds (devices/datafs/).
 */
static void
data_mount(void)
{
    int fd = datafs_mount("/data");
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(int))];
    } control = {.bytes = {0}};
    char byte = sync_calls_forward();
    struct iovec iov = {.iov_base = &byte, .iov_len = sizeof(byte)};
    struct msghdr m = {.msg_iov = &iov,
                       .msg_iovlen = 1,
                       .msg_control = &control,
                       .msg_controllen = sizeof(control)};

    inside_need(fd < 0 ? -fd : 0, "mounting /data (FUSE)");
    control.header.cmsg_level = SOL_SOCKET;
    control.header.cmsg_type = SCM_RIGHTS;
    control.header.cmsg_len = CMSG_LEN(sizeof(int));
    memcpy(CMSG_DATA(&control.header), &fd, sizeof(fd));
    inside_need(sendmsg(NAMESPACE_EXTRA_FD, &m, MSG_NOSIGNAL) < 0 ? errno : 0,
                "handing over /data");
    close(NAMESPACE_EXTRA_FD);
    close(fd);
}

/* The driver's commands have no filter (sync-calls.h), so for them an fsync of
 * /data stands for its syncfs. */
static int
sync_file_system(int fd)
{
    CLEANUP_CLOSE int data = open("/data", O_RDONLY | O_CLOEXEC);
    struct stat file, root;

    if (syncfs(fd) < 0 || fstat(fd, &file) < 0 || fstat(data, &root) < 0)
        return -1;
    return file.st_dev == root.st_dev ? fsync(data) : 0;
}

static bool
sync_file(const char *path, int (*flush)(int))
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd >= 0 && flush(fd) == 0)
        return true;
    fprintf(stderr, "sync: '%s': %s\n", path, strerror(errno));
    return false;
}

/* The node's sync(1). The host's may call sync(2) even for a file, which
 * flushes the host and nothing in /data. */
static int
sync_main(int argc, char **argv)
{
    static const struct option options[] = {{"data", 0, NULL, 'd'},
                                            {"file-system", 0, NULL, 'f'},
                                            {"help", 0, NULL, 'h'},
                                            {"version", 0, NULL, 'h'},
                                            {0}};
    bool data = false, all = false, good = true;
    int option;

    while ((option = getopt_long(argc, argv, "df", options, NULL)) != -1) {
        if (option == '?')
            return 1;
        if (option == 'h')
            return puts("sync of Ordeal " PACKAGE_VERSION
                        ": sync [-d | -f] [FILE...]") < 0;
        data |= option == 'd';
        all |= option == 'f';
    }
    if (data && (all || optind == argc)) {
        fputs("sync: --data needs files, and excludes --file-system\n", stderr);
        return 1;
    }
    if (optind == argc)
        return !sync_file("/data", sync_file_system);
    for (int i = optind; i < argc; i++)
        good &= sync_file(argv[i], all    ? sync_file_system
                                   : data ? fdatasync
                                          : fsync);
    return !good;
}

static bool
put_append(int fd)
{
    static char bytes[1 << 18];
    ssize_t n;

    while ((n = read(STDIN_FILENO, bytes, sizeof(bytes))) > 0)
        if (file_write_all(fd, bytes, (size_t)n) < 0)
            return false;
    return n == 0;
}

/* "ordeal-put PART FIRST MODE PATH" does what the script of copy_put_piece()
 * does (remote/copy.c). */
static int
put_main(const char *part, const char *first, const char *mode,
         const char *path)
{
    CLEANUP_CLOSE int fd =
        open(part, O_WRONLY | O_CREAT | (first[0] != '\0' ? O_TRUNC : O_APPEND),
             0600);

    if (fd >= 0 && put_append(fd) &&
        (mode[0] == '\0' || (fchmod(fd, (mode_t)strtol(mode, NULL, 8)) == 0 &&
                             fsync(fd) == 0 && rename(part, path) == 0)))
        return 0;
    fprintf(stderr, "'%s': %s\n", path, strerror(errno));
    unlink(part);
    return 1;
}

static void
open_files_raise(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) < 0 ||
        files.rlim_cur >= SERVE_OPEN_FILES)
        return;
    files.rlim_cur = MIN(files.rlim_max, SERVE_OPEN_FILES);
    setrlimit(RLIMIT_NOFILE, &files);
}

static void
directories_make(void)
{
    const char *failed = "";
    int code;

    umask(022);
    inside_need(chmod(INIT_RUN_DIR, 0700) < 0 ? errno : 0, INIT_RUN_DIR);
    code = serve_directories(&failed);
    inside_need(code, failed);
}

int
main(int argc, char **argv)
{
    static struct supervisor supervisor;
    struct namespace_wire_setup setup;
    struct error err = {0};
    int signal_fd;

    if (strcmp(program_invocation_short_name, "sync") == 0)
        return sync_main(argc, argv);
    if (strcmp(program_invocation_short_name, "ordeal-put") == 0 && argc == 5)
        return put_main(argv[1], argv[2], argv[3], argv[4]);
    inside_begin(&setup);
    inside_need(host_settings_protect(), "protecting the host's settings");
    if (setup.has_extra != 0)
        data_mount();
    inside_need(symlink("ordeal-node", NODE_SYNC) < 0 ? errno : 0, NODE_SYNC);
    inside_need(symlink("ordeal-node", NODE_PUT) < 0 ? errno : 0, NODE_PUT);
    open_files_raise();
    directories_make();
    inside_need(boot_id_make(), "a boot id of its own");
    signal_fd = serve_signals();
    inside_need(signal_fd < 0 ? errno : 0, "signalfd");
    if (supervisor_open(&supervisor, SVC_SOCKET, "/data/log", init_say, &err) <
        0)
        inside_need(err.code, "the socket of svc");
    inside_connect(&setup);
    init_say("ready");
    serve(&supervisor, signal_fd, NAMESPACE_WIRE_FD, inside_serve);
    return 0;
}
