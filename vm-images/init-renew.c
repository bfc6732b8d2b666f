/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A reset without a reboot.  The root is read-only, so once all processes have
 * ended and all else is unmounted, a system can have left only settings in the
 * kernel.  Init removes those that Ordeal's own faults and networks make, and
 * compares the rest with what it noted at its start.
 *
 * Failure modes: any difference or error is named on the console, and the guest
 * reboots.
 */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fts.h>
#include <glob.h>
#include <ifaddrs.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/timex.h>
#include <time.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "vm-images/init.h"

constexpr size_t RENEW_TEXT_BYTES_MAX = 4 << 20;
constexpr int64_t RENEW_NETWORK_NS = 30 * NS_PER_S;
constexpr unsigned RENEW_EPHEMERAL_PORT_MIN = 32768;

static char *
renew_read(const char *path)
{
    return file_read(path, RENEW_TEXT_BYTES_MAX, NULL, &(struct error){0});
}

/* ---- the kernel's settings, one a line ---- */

static void
renew_describe_file(struct buf *out, const char *path)
{
    CLEANUP_FREE char *text = renew_read(path);

    for (char *c = text; c != NULL && *c != '\0'; c++)
        *c = *c == '\n' ? ' ' : *c;
    buf_printf(out, "%s %s\n", path, text ?: "");
}

/* Appends the writable sysctls, and the names of the regular files and symbolic
 * links in /dev. */
static void
renew_describe_trees(struct buf *out)
{
    char settings[] = "/proc/sys", devices[] = "/dev";
    char *const roots[] = {settings, devices, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    FTSENT *e;

    while (walk != NULL && (e = fts_read(walk)) != NULL) {
        if (strncmp(e->fts_path, devices, strlen(devices)) != 0) {
            if (e->fts_info == FTS_F &&
                (e->fts_statp->st_mode & 0600) == 0600 &&
                strcmp(e->fts_name, "ns_last_pid") != 0 &&
                strcmp(e->fts_name, "tcp_fastopen_key") != 0 &&
                strcmp(e->fts_name, "stat_refresh") != 0)
                renew_describe_file(out, e->fts_path);
        } else if (e->fts_level > 0 && e->fts_info == FTS_D) {
            fts_set(walk, e, FTS_SKIP);
        } else if (e->fts_info == FTS_F || e->fts_info == FTS_SL) {
            buf_printf(out, "%s\n", e->fts_path);
        }
    }
    if (walk != NULL)
        fts_close(walk);
}

static void
renew_describe_addresses(struct buf *out)
{
    struct ifaddrs *all = NULL;

    getifaddrs(&all);
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
        struct sockaddr_in in;

        if (a->ifa_addr == NULL || a->ifa_addr->sa_family != AF_INET)
            continue;
        memcpy(&in, a->ifa_addr, sizeof(in));
        buf_printf(out, "%s %s\n", a->ifa_name, inet_ntoa(in.sin_addr));
    }
    freeifaddrs(all);
}

static char *
renew_describe_kernel(void)
{
    static const char *const patterns[] = {
        "/proc/cgroups",
        "/proc/swaps",
        "/proc/net/route",
        "/sys/class/net/*/{flags,mtu,address}",
        "/sys/block/vd*/queue/{scheduler,read_ahead_kb,write_cache}",
        "/sys/devices/system/cpu/online",
        "/sys/kernel/mm/transparent_hugepage/{enabled,defrag}"};
    struct buf out = {.max = RENEW_TEXT_BYTES_MAX};
    struct timex clock = {0};

    for (size_t i = 0; i < ARRAY_LEN(patterns); i++) {
        glob_t found = {0};

        glob(patterns[i], GLOB_BRACE, NULL, &found);
        for (size_t k = 0; k < found.gl_pathc; k++)
            renew_describe_file(&out, found.gl_pathv[k]);
        globfree(&found);
    }
    renew_describe_trees(&out);
    renew_describe_addresses(&out);
    adjtimex(&clock);
    buf_printf(&out, "the clock's rate %ld %ld\n", clock.tick, clock.freq);
    return buf_take(&out);
}

void
renewal_note_mounts(struct renewal *r)
{
    r->mounts = renew_read("/proc/self/mounts");
}

void
renewal_note_kernel(struct renewal *r)
{
    r->kernel = renew_describe_kernel();
}

/* ---- cleaning ---- */

/* Mounts are listed in the order in which they were made. */
static int
renew_unmount(const struct renewal *r, struct error *err)
{
    size_t first_len = strlen(r->mounts);

    for (;;) {
        CLEANUP_FREE char *now = renew_read("/proc/self/mounts");
        char *last, target[256];

        if (now == NULL || strncmp(now, r->mounts, first_len) != 0)
            return error_set(err, ERROR_ENVIRONMENT, "a mount has changed");
        if (now[first_len] == '\0')
            return 0;
        now[strlen(now) - 1] = '\0';
        last = strrchr(now, '\n');
        if (sscanf(last, "%*s %255s", target) != 1 || umount(target) < 0)
            return error_errno(err, ERROR_ENVIRONMENT, errno, "umount of %s",
                               last + 1);
    }
}

/* Only the kernel's own queues have the handle 0. */
static int
renew_network(struct error *err)
{
    static const char *const argv[] = {
        "/bin/sh", "-ec",
        "[ ! -d /sys/module/nf_tables ] || nft flush ruleset\n"
        "[ ! -d /sys/devices/virtual/net/cluster ] || ip link delete cluster\n"
        "[ $({ tc qdisc; ip rule; } | grep -cv '^qdisc [a-z_]* 0: ') = 3 ]\n",
        NULL};

    return process_await(argv, RENEW_NETWORK_NS, err) < 0
               ? error_wrap(err, "the network's rules and queues")
               : 0;
}

/* Closed connections linger, and keep a server without SO_REUSEADDR from its
 * port. */
static int
renew_check_ports(const char *table, struct error *err)
{
    CLEANUP_FREE char *text = renew_read(table);
    const char *line;

    for (char *rest = text; (line = strsep(&rest, "\n")) != NULL;) {
        struct sockaddr_in address = {.sin_family = AF_INET};
        CLEANUP_CLOSE int fd = -1;
        unsigned port;

        if (sscanf(line, " %*u: %*[0-9A-F]:%x", &port) != 1 ||
            port >= RENEW_EPHEMERAL_PORT_MIN)
            continue;
        address.sin_port = htons((uint16_t)port);
        fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
        if (bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0)
            return error_errno(err, ERROR_ENVIRONMENT, errno, "port %u", port);
    }
    return 0;
}

static int
renew_check_kernel(const struct renewal *r, struct error *err)
{
    CLEANUP_FREE char *now = renew_describe_kernel();
    size_t line = 0, at = 0;

    for (; now[at] == r->kernel[at] && now[at] != '\0'; at++)
        line = now[at] == '\n' ? at + 1 : line;
    if (now[at] == r->kernel[at])
        return 0;
    return error_set(err, ERROR_ENVIRONMENT, "the kernel now has %.*s",
                     (int)strcspn(now + line, "\n"), now + line);
}

/* As a boot does: a pause or a fault may have moved the clock. */
static int
renew_clock(struct error *err)
{
    CLEANUP_FREE char *seconds = renew_read("/sys/class/rtc/rtc0/since_epoch");

    if (seconds == NULL ||
        clock_settime(
            CLOCK_REALTIME,
            &(struct timespec){strtoll(seconds, NULL, 10), NS_PER_S / 2}) < 0)
        return error_set(err, ERROR_ENVIRONMENT, "no hardware clock");
    return 0;
}

void
renewal_try(const struct renewal *r)
{
    char init[] = "/sbin/init", *argv[] = {init, NULL};
    struct error err = {0};

    if (r->mounts == NULL || r->kernel == NULL)
        return;
    close_range(STDERR_FILENO + 1, ~0u, 0);
    if (renew_network(&err) == 0 && renew_unmount(r, &err) == 0 &&
        renew_check_ports("/proc/net/tcp", &err) == 0 &&
        renew_check_ports("/proc/net/tcp6", &err) == 0 &&
        renew_clock(&err) == 0) {
        /* Shared memory, semaphores and queues go with their namespace. */
        if (unshare(CLONE_NEWIPC) == 0 && renew_check_kernel(r, &err) == 0)
            execv(argv[0], argv);
    }
    init_say("the reset needs a reboot: %s",
             err.text[0] != '\0' ? err.text : strerror(errno));
}
