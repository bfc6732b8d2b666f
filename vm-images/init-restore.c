/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a guest that is to be saved gives up all disks but its root, so
 * that it keeps neither a page nor the size of one, and waits for the driver
 * (restore-wire.h).  Each restored copy goes on from there.  The kernel draws a
 * boot id when that is first read, so nothing may read it before the new seed.
 *
 * Failure modes: a guest that cannot become distinct from the other copies says
 * so to the driver and ends, before it has a disk.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/random.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/timex.h>

#include "base/clock.h"
#include "base/file.h"
#include "vm-images/init.h"
#include "vm-images/restore-wire.h"

#define RESTORE_DRIVER "/sys/bus/virtio/drivers/virtio_blk"
#define RESTORE_UUID "/sys/class/dmi/id/product_uuid"
#define RESTORE_UUID_FILE INIT_RUN_DIR "/product_uuid"

constexpr int64_t RESTORE_PREPARE_NS = 120 * NS_PER_S;
constexpr int64_t RESTORE_POLL_NS = 5 * NS_PER_MS;
/* The clock is wrong by at most half the quickest round trip. */
constexpr int64_t RESTORE_TRIP_NS = 10 * NS_PER_MS;
constexpr unsigned RESTORE_TRIPS_MAX = 100;

/* In the order of their devices, which gives them their usual names again. */
static const char *const restore_disks[] = {"ordeal-config", "ordeal-data",
                                            "ordeal-shared"};

struct restore {
    int port;
    char devices[ARRAY_LEN(restore_disks)][32]; /* "virtio3" */
};

bool
restore_is_due(void)
{
    CLEANUP_FREE char *words =
        file_read("/proc/cmdline", 4096, NULL, &(struct error){0});

    return words != NULL && strstr(words, "ordeal.node=" RESTORE_NO_NODE);
}

static int
restore_write(const char *path, const char *text, struct error *err)
{
    CLEANUP_CLOSE int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0400);

    if (fd < 0 || file_write_all(fd, text, strlen(text)) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    return 0;
}

static void
restore_say(int port, enum restore_word word)
{
    file_write_all(port, &word, sizeof(word));
}

/* It has no deadline: the guest is saved in here. */
static void
restore_hear(int port, void *data, size_t len)
{
    for (size_t have = 0; have < len;) {
        ssize_t n = read(port, (char *)data + have, len - have);

        if (n > 0)
            have += (size_t)n;
        else
            clock_sleep_ns(clock_monotonic(), RESTORE_POLL_NS);
    }
}

/* ---- before the guest is saved ---- */

static bool
restore_open_port(void *ctx)
{
    struct restore *r = ctx;
    glob_t found;

    if (glob("/dev/vport*", 0, NULL, &found) != 0)
        return false;
    r->port = open(found.gl_pathv[0], O_RDWR | O_CLOEXEC);
    globfree(&found);
    return r->port >= 0;
}

static int
restore_release_disk(const char *serial, char ret[static 32], struct error *err)
{
    char disk[DISK_NAME_MAX], path[80], target[256] = "";

    if (disk_find(serial, 0, disk, err) < 0)
        return -1;
    snprintf(path, sizeof(path), "/sys/block/%s/device", basename(disk));
    if (readlink(path, target, sizeof(target) - 1) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    snprintf(ret, 32, "%.31s", basename(target));
    return restore_write(RESTORE_DRIVER "/unbind", ret, err);
}

/* What is loaded here, no life has to load again. */
static int
restore_prepare(struct restore *r, struct error *err)
{
    static const char *const load[] = {
        "/bin/sh", "-c",
        "modprobe -a virtio_console virtio_balloon overlay || exit\n"
        "{ mke2fs -V; dropbear -V; svc --help; } >/dev/null 2>&1; exit 0",
        NULL};
    struct clock *clock = clock_monotonic();

    if (process_await(load, RESTORE_PREPARE_NS, err) < 0)
        return -1;
    if (!clock_poll(clock, clock_now_ns(clock) + RESTORE_PREPARE_NS,
                    RESTORE_POLL_NS, restore_open_port, r))
        return error_set(err, ERROR_ENVIRONMENT, "no port to the driver");
    for (size_t i = 0; i < ARRAY_LEN(restore_disks); i++)
        if (restore_release_disk(restore_disks[i], r->devices[i], err) < 0)
            return -1;
    return 0;
}

/* ---- in each life ---- */

static int
restore_seed(const struct restore_identity *id, struct error *err)
{
    struct {
        int bits, bytes;
        uint8_t data[sizeof(id->seed)];
    } entropy = {.bits = 8 * sizeof(id->seed), .bytes = sizeof(id->seed)};
    CLEANUP_CLOSE int fd = open("/dev/urandom", O_WRONLY | O_CLOEXEC);

    memcpy(entropy.data, id->seed, sizeof(id->seed));
    if (fd < 0 || ioctl(fd, RNDADDENTROPY, &entropy) < 0 ||
        ioctl(fd, RNDRESEEDCRNG) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "new entropy");
    return 0;
}

/* Some systems name a node after the UUID that the firmware gave. */
static int
restore_name_machine(const struct restore_identity *id, struct error *err)
{
    char line[sizeof(id->uuid) + 1];

    if (!path_exists(RESTORE_UUID))
        return 0;
    snprintf(line, sizeof(line), "%.36s\n", id->uuid);
    if (restore_write(RESTORE_UUID_FILE, line, err) < 0)
        return -1;
    if (mount(RESTORE_UUID_FILE, RESTORE_UUID, NULL, MS_BIND, NULL) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, RESTORE_UUID);
    return 0;
}

/* Unlike clock_settime(), a step loses no time on its way. */
static int
restore_step_clock(int64_t ns, struct error *err)
{
    int64_t rest_ns = (ns % NS_PER_S + NS_PER_S) % NS_PER_S;
    struct timex step = {
        .modes = ADJ_SETOFFSET,
        .time = {(ns - rest_ns) / NS_PER_S, rest_ns / NS_PER_US}};

    return adjtimex(&step) < 0
               ? error_errno(err, ERROR_ENVIRONMENT, errno, "the clock")
               : 0;
}

static int
restore_set_clock(int port, struct error *err)
{
    struct clock *clock = clock_monotonic();
    int64_t best_ns = INT64_MAX, offset_ns = 0, wall_ns;

    for (unsigned i = 0; i < RESTORE_TRIPS_MAX && best_ns > RESTORE_TRIP_NS;
         i++) {
        int64_t asked_ns = clock_now_ns(clock), trip_ns;

        restore_say(port, RESTORE_TIME);
        restore_hear(port, &wall_ns, sizeof(wall_ns));
        trip_ns = clock_now_ns(clock) - asked_ns;
        if (trip_ns < best_ns) {
            best_ns = trip_ns;
            offset_ns = wall_ns - asked_ns - trip_ns / 2;
        }
    }
    /* The first reading is slow under emulation. */
    clock_wall_ns();
    return restore_step_clock(
        offset_ns - (clock_wall_ns() - clock_now_ns(clock)), err);
}

static int
restore_become_node(int port, struct error *err)
{
    struct restore_identity id;

    restore_hear(port, &id, sizeof(id));
    if (restore_seed(&id, err) < 0 || restore_name_machine(&id, err) < 0 ||
        network_set_mac(id.macs[0], err) < 0 ||
        network_set_mac(id.macs[1], err) < 0)
        return -1;
    return restore_set_clock(port, err);
}

int
restore_await(struct error *err)
{
    struct restore r = {.port = -1};
    int result = restore_prepare(&r, err);

    if (result == 0) {
        restore_say(r.port, RESTORE_WAITING);
        result = restore_become_node(r.port, err);
    }
    restore_say(r.port, result == 0 ? RESTORE_ALIVE : RESTORE_FAILED);
    if (result < 0)
        return -1;
    init_say("restored from a saved guest");
    for (size_t i = 0; i < ARRAY_LEN(restore_disks); i++)
        if (restore_write(RESTORE_DRIVER "/bind", r.devices[i], err) < 0)
            init_say("%s, continuing", err->text);
    return r.port;
}

/* A write would block if the driver has disconnected from the port. */
void
restore_finish(int port)
{
    fcntl(port, F_SETFL, O_NONBLOCK);
    restore_say(port, RESTORE_READY);
    close(port);
}
