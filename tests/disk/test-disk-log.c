/* SPDX-License-Identifier: Apache-2.0 */
/* Recordings: their size, their end on a full disk, and the states remade from
 * them. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/rng.h"
#include "devices/datafs/remake.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define MIB (1 << 20)

static char dir[64], data[MIB];
static struct error err;
static struct disk_log *logs[8]; /* They have no close. */
static size_t log_count;

static struct stat
stat_of(const char *path)
{
    struct stat st = {0};

    CHECK(lstat(path, &st) == 0);
    return st;
}

static bool
is_output(const char *path)
{
    return strcmp(path, "output") == 0;
}

static struct disk_log *
boot(const char *log, int64_t zero_ns)
{
    struct disk_log *l = logs[log_count++] = disk_log_open(log, zero_ns);

    CHECK(l != NULL);
    disk_log_boot(l, "live", is_output);
    return l;
}

static void
add_write(struct disk_log *l, int64_t offset, size_t size)
{
    disk_log_add(l, &(struct disk_event){.kind = DISK_WRITE,
                                         .file = stat_of("live/wal").st_ino,
                                         .offset = offset,
                                         .data = data,
                                         .size = size});
}

static int
remake(const char *log, int64_t at_ns, enum cut_policy policy)
{
    const struct cut_spec spec = {.policy = policy, .unit_bytes = 512};
    struct cut_result result;

    CHECK_OK(dir_remove("left", &err), &err);
    return disk_remake(log, at_ns, DISK_EXT4, &spec, "left", NULL, &result);
}

static int64_t
now_ns(void)
{
    return clock_now_ns(clock_monotonic());
}

static void
test_zeros_and_output_take_no_space(void)
{
    struct disk_log *l = boot("zeros", 0);

    for (int64_t i = 0; i < 8; i++)
        add_write(l, i * MIB, MIB);
    CHECK(stat_of("zeros").st_size < 4096);
    CHECK_INT(remake("zeros", INT64_MAX, CUT_KEEP), 0);
    CHECK_INT(stat_of("left/wal").st_size, 8 * MIB);
    CHECK(stat_of("left/wal").st_blocks < MIB / 512);
    CHECK_INT(stat_of("left/wal").st_nlink, 2);
    CHECK_INT(stat_of("left/output").st_size, 0);
}

static void
test_random_writes_come_back(void)
{
    static char expected[MIB];
    struct disk_log *l = boot("random", 0);
    CLEANUP_FREE char *left = NULL;
    struct rng rng;
    size_t size;

    rng_init(&rng, test_case_seed(1));
    add_write(l, 0, MIB);
    for (int i = 0; i < 300; i++) {
        size_t offset = rng_below(&rng, 100000);

        size = 1 + rng_below(&rng, 20000);
        memset(data, 0, size);
        memset(data, i % 3, rng_below(&rng, size + 1));
        memcpy(expected + offset, data, size);
        add_write(l, (int64_t)offset, size);
    }
    CHECK_INT(remake("random", INT64_MAX, CUT_KEEP), 0);
    left = file_read("left/wal", MIB, &size, &err);
    CHECK(left != NULL && size == MIB && memcmp(left, expected, MIB) == 0);
}

static void
test_writes_age_after_the_last_event(void)
{
    add_write(boot("aged", 0), 0, 100);
    CHECK_INT(remake("aged", INT64_MAX, CUT_DROP), 0);
    CHECK_INT(stat_of("left/wal").st_size, 0);
    CHECK_INT(remake("aged", now_ns() + 31 * NS_PER_S, CUT_DROP), 0);
    CHECK_INT(stat_of("left/wal").st_size, 100);
}

static void
test_a_failed_write_ends_the_recording(void)
{
    int64_t zero_ns = now_ns(), before_ns, size;
    struct disk_log *l = boot("full", zero_ns);
    struct rlimit old;

    memset(data, 1, MIB);
    add_write(l, 0, 100);
    before_ns = now_ns() - zero_ns;
    size = stat_of("full").st_size;
    clock_sleep_ns(clock_monotonic(), 2 * NS_PER_MS); /* The end is rounded. */
    signal(SIGXFSZ, SIG_IGN);
    CHECK(getrlimit(RLIMIT_FSIZE, &old) == 0);
    CHECK(setrlimit(RLIMIT_FSIZE, &(struct rlimit){MIB, old.rlim_max}) == 0);
    add_write(l, 0, MIB);
    CHECK(setrlimit(RLIMIT_FSIZE, &old) == 0);
    add_write(boot("full", zero_ns), 0, 200);
    CHECK_INT(stat_of("full").st_size, size);
    CHECK_INT(remake("full", now_ns() - zero_ns, CUT_KEEP), -ENODATA);
    CHECK_INT(remake("full", before_ns, CUT_KEEP), 0);
    CHECK_INT(stat_of("left/wal").st_size, 100);
}

static void
check_same_mtime(const char *name)
{
    CLEANUP_FREE char *live = xasprintf("live/%s", name);
    CLEANUP_FREE char *left = xasprintf("left/%s", name);

    CHECK_INT(stat_of(left).st_mtime, stat_of(live).st_mtime);
    CHECK_INT(stat_of(left).st_mtim.tv_nsec, stat_of(live).st_mtim.tv_nsec);
}

static void
test_a_boot_records_mtimes(void)
{
    static const char *const paths[] = {"live/.", "live/wal", "live/dir",
                                        "live/dir/link"};

    CHECK(mkdir("live/dir", 0700) == 0 && symlink("x", "live/dir/link") == 0);
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        const struct timespec times[] = {{0}, {(time_t)i, (long)i}};

        CHECK(utimensat(AT_FDCWD, paths[i], times, AT_SYMLINK_NOFOLLOW) == 0);
    }
    boot("found", 0);
    CHECK_INT(remake("found", INT64_MAX, CUT_DROP), 0);
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        check_same_mtime(paths[i] + strlen("live/"));
}

/* Each truncation sets the mtime to the new size. */
static void
test_mtimes_survive_with_their_changes(void)
{
    struct disk_log *l = boot("times", 0);
    uint64_t wal = stat_of("live/wal").st_ino;
    struct cut_spec spec = {.policy = CUT_PREFIX, .unit_bytes = 512};
    struct cut_result result;
    unsigned sizes = 0;

    for (int size = 2; size <= 4; size++) {
        disk_log_add(l, &(struct disk_event){.kind = DISK_RESIZE,
                                             .file = wal,
                                             .length = size,
                                             .mtime = {size, 0}});
        if (size == 2)
            disk_log_add(l,
                         &(struct disk_event){.kind = DISK_SYNC, .file = wal});
    }
    for (spec.seed = 0; spec.seed < 30; spec.seed++) {
        CHECK_OK(dir_remove("left", &err), &err);
        CHECK_INT(disk_remake("times", INT64_MAX, DISK_EXT4, &spec, "left",
                              NULL, &result),
                  0);
        CHECK_INT(stat_of("left/wal").st_mtime, stat_of("left/wal").st_size);
        sizes |= 1u << stat_of("left/wal").st_size;
    }
    CHECK_INT(sizes, 1 << 2 | 1 << 3 | 1 << 4);
    spec.policy = CUT_DROP;
    CHECK_INT(disk_remake("times", INT64_MAX, DISK_POSIX, &spec, "posix", NULL,
                          &result),
              0);
    CHECK_INT(stat_of("posix/wal").st_mtime, 2);
}

static void
test_an_unflushed_mtime_ages(void)
{
    disk_log_add(boot("touched", 0),
                 &(struct disk_event){.kind = DISK_MTIME,
                                      .file = stat_of("live/wal").st_ino,
                                      .mtime = {77, 0}});
    CHECK_INT(remake("touched", INT64_MAX, CUT_DROP), 0);
    check_same_mtime("wal");
    CHECK_INT(remake("touched", now_ns() + 6 * NS_PER_S, CUT_DROP), 0);
    CHECK_INT(stat_of("left/wal").st_mtime, 77);
}

static void
test_version_1_opens(void)
{
    CLEANUP_FREE char *log =
        xasprintf("%s/tests/released/b1a33368/bundle-passed/nodes/n1/disk.log",
                  getenv("ORDEAL_SRCDIR"));

    CHECK_INT(remake(log, INT64_MAX, CUT_DROP), 0);
    CHECK(stat_of("left/opt/start.words").st_size > 0);
}

int
main(void)
{
    const char *tmp = getenv("TMPDIR");

    snprintf(dir, sizeof(dir), "%s/disk-log-XXXXXX",
             tmp == NULL ? "/tmp" : tmp);
    if (mkdtemp(dir) == NULL || chdir(dir) < 0 || mkdir("live", 0700) < 0 ||
        file_write_atomic("live/wal", "", 0, 0600, &err) < 0 ||
        file_write_atomic("live/output", "line", 4, 0600, &err) < 0 ||
        link("live/wal", "live/linked") < 0)
        return 1;
    RUN(test_zeros_and_output_take_no_space);
    RUN(test_random_writes_come_back);
    RUN(test_writes_age_after_the_last_event);
    RUN(test_a_failed_write_ends_the_recording);
    RUN(test_a_boot_records_mtimes);
    RUN(test_mtimes_survive_with_their_changes);
    RUN(test_an_unflushed_mtime_ages);
    RUN(test_version_1_opens);
    dir_remove(dir, &err);
    return tap_done();
}
