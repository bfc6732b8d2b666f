/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The real ext4 judges the disk model: after each sequence, a power cut that
 * drops all unflushed writes must leave the same bytes on both.
 *
 *   test-ext4 [FILE]                 a local node against tests/disk/ext4.txt
 *   test-ext4 --live                 a virtual machine against that file
 *   test-ext4 --record FIRST LAST    prints such a file
 *
 * A platter's image has only what was flushed, so a copy of it is the disk
 * after that cut, and one boot serves all sequences. e2fsck replays the copy's
 * journal. On a local node the stable directory has the same role. Some
 * sequences also get a real cut, and are remade from the recording.
 */
#include "config.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/socket.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "base/self.h"
#include "devices/datafs/remake.h"
#include "nodes/machine.h"
#include "nodes/runtime-dir.h"
#include "tests/disk/sequence.h"
#include "tests/lib/host.h"
#include "tests/lib/tap.h"
#include "vm-images/image.h"

#define TIMEOUT_NS (120 * NS_PER_S)
#define STATE_MAX 64
#define CUT_EVERY 20

static struct {
    bool real;
    const char *results;
    uint64_t first, last;
    char dir[RUNTIME_DIR_SIZE];
    struct provider provider;
    struct remote remote;
    int player;
    struct error err;
} f;

/* ---- the node ---- */

static bool
player_greets(void *unused)
{
    struct dial_answer answer;
    int code;

    CHECK_OK(dial(f.provider.cluster.dialer, 0, SEQUENCE_PORT, DIAL_FROM_DRIVER,
                  TIMEOUT_NS, &answer, &f.err),
             &f.err);
    if (answer.outcome != DIAL_CONNECTED)
        return false;
    f.player = answer.fd;
    fcntl(f.player, F_SETFL, 0);
    if (recv(f.player, &code, sizeof(code), MSG_WAITALL) == sizeof(code))
        return true;
    close(f.player);
    return false;
}

/* The guest's file system is small, so that a copy is cheap, but has the block
 * size and the features of a large one. */
static void
start_player(void)
{
    static const char script[] =
        "set -e; device=$(awk '$2 == \"/data\" && $3 == \"ext4\" {print $1}' "
        "/proc/mounts)\n"
        "umount /data\n"
        "mke2fs -qF -t ext4 -T default -b 4096 -E lazy_itable_init=0,nodiscard "
        "$device 12M\n"
        "svc start player --log /tmp/log -- /tmp/player $device";
    const char *const argv[] = {
        "sh", "-c", f.real ? script : "svc start player -- /tmp/player", NULL};
    CLEANUP_FREE char *player = self_find_program("disk-player");
    struct clock *clock = clock_monotonic();

    CHECK_OK(remote_put(&f.remote, player, "/tmp/player", 0755, &f.err),
             &f.err);
    CHECK_OK(remote_run(&f.remote, argv, &f.err), &f.err);
    CHECK(clock_poll(clock, clock_now_ns(clock) + TIMEOUT_NS, 10 * NS_PER_MS,
                     player_greets, NULL));
}

static void
setup(void)
{
    static const uint16_t ports[] = {SEQUENCE_PORT};
    const struct cluster_spec spec = {.node_count = 1,
                                      .run_id = "ext4",
                                      .runtime_dir = f.dir,
                                      .ports = ports,
                                      .port_count = 1};
    CLEANUP_FREE char *image = NULL;
    json_auto_t *params = NULL;

    CHECK_OK(runtime_dir_create(spec.run_id, f.dir, &f.err), &f.err);
    if (f.real)
        CHECK_OK(image_path(&image, &f.err), &f.err);
    params = f.real ? json_pack("{s:s, s:i, s:i}", "image", image, "memory_mib",
                                256, "data_disk_mib", 128)
                    : json_pack("{s:s}", "disk_logs", f.dir);
    CHECK_OK(provider_open(&f.provider,
                           provider_find(f.real ? "libvirt" : "local"),
                           clock_monotonic(), params, &f.err),
             &f.err);
    CHECK_OK(provider_create(&f.provider, &spec, &f.err), &f.err);
    provider_remote(&f.provider, 0, &f.remote);
    start_player();
}

static void
teardown(void)
{
    close(f.player);
    remote_close(&f.remote);
    CHECK_OK(provider_destroy(&f.provider, &f.err), &f.err);
    provider_close(&f.provider);
}

/* ---- states ---- */

/* Returns "- [B.] [] -": for each name its units, with '.' for zeros. */
static const char *
read_state(const char *root)
{
    static char state[STATE_MAX];
    char *at = state;

    for (size_t i = 0; i < SEQUENCE_NAME_COUNT; i++) {
        CLEANUP_FREE char *path =
            xasprintf("%s/%s/%s", f.dir, root, SEQUENCE_NAMES[i]);
        struct error missing = {0};
        size_t size = 0;
        CLEANUP_FREE char *data =
            file_read(path, SEQUENCE_FILE_BYTES, &size, &missing);

        CHECK_INT(size % SEQUENCE_UNIT, 0);
        *at++ = data == NULL ? '-' : '[';
        for (size_t k = 0; data != NULL && k < size; k += SEQUENCE_UNIT) {
            CHECK(memcmp(data + k, data + k + 1, SEQUENCE_UNIT - 1) == 0);
            *at++ = data[k] == '\0' ? '.' : data[k];
        }
        at = stpcpy(at, data == NULL ? " " : "] ");
    }
    at[-1] = '\0';
    return state;
}

/* Returns what a cut at this moment leaves, by the node's recording. */
static const char *
remake_state(enum cut_policy policy)
{
    const struct cut_spec spec = {.policy = policy, .unit_bytes = 512};
    CLEANUP_FREE char *log = xasprintf("%s/n1/disk.log", f.dir);
    CLEANUP_FREE char *dir = xasprintf("%s/remade", f.dir);
    struct cut_result result;

    CHECK_OK(dir_remove(dir, &f.err), &f.err);
    CHECK_INT(disk_remake(log, INT64_MAX, DISK_EXT4, &spec, dir, NULL, &result),
              0);
    return read_state("remade");
}

static const char *
play(const struct sequence *s)
{
    static const char recover[] =
        "set -e; PATH=$PATH:/usr/sbin; cd \"$0\"; rm -rf left left.img; mkdir "
        "left\n"
        "dd if=n1-data.img of=left.img bs=64k count=192 conv=sparse\n"
        "e2fsck -p -E journal_only left.img || [ $? = 1 ]\n"
        "debugfs -R 'rdump d e left' left.img; [ -d left/d ]";
    const char *const argv[] = {"sh", "-c", recover, f.dir, NULL};
    int code = -1;

    CHECK(file_write_all(f.player, s, sizeof(*s)) == 0);
    CHECK(recv(f.player, &code, sizeof(code), MSG_WAITALL) == sizeof(code));
    CHECK_INT(code, 0);
    if (f.real)
        CHECK_OK(process_must(argv, TIMEOUT_NS, &f.err), &f.err);
    return f.real ? read_state("left") : remake_state(CUT_DROP);
}

static void
check_cut(const char *expected)
{
    const struct cut_spec drop = {.policy = CUT_DROP, .unit_bytes = 512};
    CLEANUP_FREE char *live = xstrdup(read_state("n1/data"));
    struct cut_result result;

    CHECK_OK(machine_cut(&f.provider, 0, &drop, &result, &f.err), &f.err);
    CHECK_STR(read_state("n1/data"), expected);
    CHECK_STR(remake_state(CUT_KEEP), live);
    close(f.player);
    CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    start_player();
}

/* ---- the tests ---- */

static void
test_cuts_leave_what_ext4_left(void)
{
    CLEANUP_FREE char *text = file_read(f.results, 1 << 20, NULL, &f.err);
    char *rest = text, expected[STATE_MAX];
    int count = 0, different = 0;
    struct sequence s;
    uint64_t seed;

    setup();
    while (rest != NULL) {
        const char *state;

        if (sscanf(strsep(&rest, "\n"), "%" SCNu64 "%*[ ]%63[][A-Z. -]", &seed,
                   expected) != 2)
            continue;
        sequence_draw(seed, &s);
        state = play(&s);
        count++;
        if (strcmp(state, expected) != 0) {
            different++;
            sequence_print(&s);
            printf("# %" PRIu64 ": ext4 left %s, this node %s\n", seed,
                   expected, state);
        } else if (!f.real && count % CUT_EVERY == 0) {
            check_cut(expected);
        }
    }
    teardown();
    printf("# %d of %d sequences agree\n", count - different, count);
    CHECK(count > 0);
    CHECK_INT(different, 0);
}

static void
record(void)
{
    struct sequence s;

    setup();
    for (uint64_t seed = f.first; seed <= f.last; seed++) {
        sequence_draw(seed, &s);
        printf("%" PRIu64 " %s\n", seed, play(&s));
    }
    teardown();
}

int
main(int argc, char **argv)
{
    const char *source = getenv("ORDEAL_SRCDIR");
    CLEANUP_FREE char *stored =
        xasprintf("%s/tests/disk/ext4.txt", source == NULL ? "." : source);

    signal(SIGPIPE, SIG_IGN);
    f.real = argc > 1 && argv[1][0] == '-';
    f.results = argc > 1 && !f.real ? argv[1] : stored;
    if (f.real ? !host_has("vm", "all")
               : !host_has("local-nodes", "all") || !host_has("fuse", "all"))
        return tap_done();
    if (argc == 4 && strcmp(argv[1], "--record") == 0) {
        f.first = strtoull(argv[2], NULL, 10);
        f.last = strtoull(argv[3], NULL, 10);
        RUN(record);
    } else {
        RUN(test_cuts_leave_what_ext4_left);
    }
    return tap_done();
}
