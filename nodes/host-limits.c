/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/inotify.h>
#include <sys/resource.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/host/host-load.h"
#include "base/process.h"
#include "devices/fabric/ring.h"
#include "nodes/host-limits.h"
#include "vm-images/serve.h"

/* A lane of three nodes: their log followers, their daemons, and a reserve. */
#define HOST_INOTIFY_PER_CPU 8
#define HOST_OPEN_FILES_MIN 1024

void
host_check_open_files(struct provider *p, struct diagnosis *ret)
{
    struct rlimit files = {0};

    getrlimit(RLIMIT_NOFILE, &files);
    diagnosis_ok(ret, "the hard limit is %ju", (uintmax_t)files.rlim_max);
    if (files.rlim_max < SERVE_OPEN_FILES)
        diagnosis_advise(ret, "sudo prlimit --pid $$ --nofile=524288");
    if (files.rlim_max < HOST_OPEN_FILES_MIN)
        ret->ok = ret->advice = false;
}

void
host_check_ulimit(struct provider *p, struct diagnosis *ret)
{
    static const struct {
        int resource;
        char option;
    } limits[] = {{RLIMIT_AS, 'v'},
                  {RLIMIT_DATA, 'd'},
                  {RLIMIT_FSIZE, 'f'},
                  {RLIMIT_CPU, 't'}};
    struct rlimit limit;

    diagnosis_ok(ret, "memory, file size and CPU time are unlimited");
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        if (getrlimit(limits[i].resource, &limit) < 0 ||
            limit.rlim_cur == RLIM_INFINITY)
            continue;
        diagnosis_ok(ret, "daemons inherit 'ulimit -%c', and may crash at it",
                     limits[i].option);
        diagnosis_advise(
            ret, "sudo prlimit --pid $$ --as=-1 --data=-1 --fsize=-1 --cpu=-1");
    }
}

void
host_check_inotify(struct provider *p, struct diagnosis *ret)
{
    struct error unknown = {0};
    CLEANUP_FREE char *text = file_read(
        "/proc/sys/fs/inotify/max_user_instances", 32, NULL, &unknown);
    /* A container's user namespace has a limit of its own. */
    CLEANUP_FREE char *own =
        file_read("/proc/sys/user/max_inotify_instances", 32, NULL, &unknown);
    CLEANUP_CLOSE int fd = inotify_init1(IN_CLOEXEC);
    long all = strtol(text ?: "0", NULL, 10), cpus = host_cpu_count("");
    long here = own == NULL ? all : strtol(own, NULL, 10);
    long limit = here < all ? here : all;
    CLEANUP_FREE char *fix =
        xasprintf("sudo sysctl -w %s=%ld",
                  here < all ? "user.max_inotify_instances"
                             : "fs.inotify.max_user_instances",
                  limit + 1024);

    diagnosis_ok(ret, "%ld instances for the daemons on %ld CPUs%s", limit,
                 cpus, fd < 0 ? ", and none is free" : "");
    if (fd < 0 || limit < HOST_INOTIFY_PER_CPU * cpus)
        diagnosis_advise(ret, fix);
}

/* QEMU sends frames by UDP, which has no ring. */
void
host_check_socket_buffers(struct provider *p, struct diagnosis *ret)
{
    CLEANUP_CLOSE int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    CLEANUP_FREE char *fix =
        xasprintf("sudo sysctl -w net.core.rmem_max=%d", FABRIC_SOCKET_BYTES);

    if (fabric_enlarge_socket(fd)) {
        diagnosis_ok(ret, "a socket can hold %d MiB",
                     FABRIC_SOCKET_BYTES >> 20);
        return;
    }
    diagnosis_ok(ret, "socket buffers are small, so a bulk transfer between "
                      "machines can lose frames and make a run infra");
    diagnosis_advise(ret, fix);
}

const char *
host_package_manager(void)
{
    CLEANUP_FREE char *dnf = process_find_program("dnf");

    return dnf != NULL && !path_exists("/etc/debian_version") ? "dnf"
                                                              : "apt-get";
}
