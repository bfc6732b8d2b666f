/* SPDX-License-Identifier: Apache-2.0 */
/* Classes of file operations: their globs, the catalogue, and the moments that
 * crash-states takes from them. */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "devices/datafs/coverage.h"
#include "devices/datafs/disk-log.h"
#include "harness/suites/crash-states/candidates.h"
#include "harness/suites/crash-states/crash-moments.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

static char dir[64];

static void
test_numbers_and_hashes_are_masked(void)
{
    static const char *const rows[][2] = {
        {"db/wal/0000000000000001-00000000000a3f2c.wal", "db/wal/*-*.wal"},
        {"db/version-2/log.1a00000001", "db/version-*/log.*"},
        {"db/snap12.tmp", "db/snap*.tmp"},
        {"db/000123", "db/[0-9a-fA-F]*"},
        {"db/deadbeefcafe.sst", "db/*.sst"},
        {"db/a[b]*", "db/a\\[b]\\*"},
        {"db/caf\xc3\xa9", "db/caf*"},
        {".", "."},
        {"js/S-R3F-IXMfQloj/tav.idx", "js/S-R*-*/tav.idx"},
        {"js/S-R3F-34xrMyaJ/tav.idx", "js/S-R*-*/tav.idx"},
        {"db/01BKGV7JBM69T2G1BGBGM6KB12/index", "db/*/index"},
        {"db/.tmpa8ZkQw", "db/.*"},
        {"index-9fff8a38-dafc-4c10-beee-c69b5bf67f30.wt", "index-*-*-*-*-*.wt"},
        {"db/12-feed-7", "db/*-feed-*"},
        {"db/WiredTigerLog.0000000001", "db/WiredTigerLog.*"},
        {"db/WiredTigerHS.wt", "db/WiredTigerHS.wt"},
        {"RocksDb/currentEpoch", "RocksDb/currentEpoch"},
        {"node1data2/MANIFEST", "node*ta*/MANIFEST"},
    };
    char glob[FILE_PATTERN_MAX];

    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        file_mask(rows[i][0], glob);
        CHECK_STR(glob, rows[i][1]);
    }
}

static void
test_a_mask_matches_its_path(void)
{
    static const char letters[] = "ab0Fz9/.-*?[]\\!\n\xff";
    struct rng rng;

    rng_init(&rng, test_case_seed(1));
    for (int trial = 0; trial < 3000; trial++) {
        size_t len = 1 + rng_below(&rng, trial % 10 == 0 ? 600 : 12);
        char path[601] = "x", glob[FILE_PATTERN_MAX];

        for (size_t i = trial % 2; i < len; i++)
            path[i] = letters[rng_below(&rng, sizeof(letters) - 1)];
        file_mask(path, glob);
        CHECK_STR(file_matches(glob, path) ? path : glob, path);
    }
}

static void
test_globs_match_whole_components(void)
{
    CHECK(file_matches("*.snap", "db/snap/1.snap"));
    CHECK(file_matches("snap/*", "db/snap/1.snap"));
    CHECK(file_matches("/data/db/log", "db/log"));
    CHECK(!file_matches("/data/log", "db/log"));
    CHECK(!file_matches("db/*", "db/snap/1.snap"));
    CHECK(!file_matches("log", "db/catalog"));
    CHECK(file_is_own("log/a.log") && file_is_own("opt"));
    CHECK(!file_is_own("db/log") && !file_is_own("logs/a"));
}

static void
test_random_names_leave_space_for_rare_classes(void)
{
    struct error err = {0};
    CLEANUP(board_close_p) struct board *b = NULL;
    json_auto_t *classes = NULL;
    const json_t *last;

    CHECK_OK(board_create(dir, &err), &err);
    b = board_open(dir, &err);
    CHECK(b != NULL);
    board_note_start(dir);
    for (int i = 0; i < 20 * 20 * 20; i++) {
        CLEANUP_FREE char *path = xasprintf("db/tmp%c%c%c", 'g' + i % 20,
                                            'g' + i / 20 % 20, 'g' + i / 400);

        board_count(b, FILE_CREATE, path, false);
    }
    board_count(b, FILE_FSYNC, "db/1.wal", true);
    board_note_serving(dir);
    board_count(b, FILE_FSYNC, "db/2.wal", false);
    board_note_start(dir);
    board_count(b, FILE_FSYNC, "db/3.wal", false);
    classes = board_classes(b, 0);
    CHECK_INT(json_array_size(classes), 24 + 1 + 1);
    CHECK_STR(json_get_text(json_array_get(classes, 24), "file"), "db/*");
    last = json_array_get(classes, 25);
    CHECK_STR(json_get_text(last, "file"), "db/*.wal");
    CHECK_INT(json_get_int(last, "count"), 3);
    CHECK_INT(json_get_int(last, "first_start"), 1);
    CHECK_INT(json_get_int(last, "restart"), 1);
    CHECK_INT(json_get_int(last, "multi_sector"), 1);
}

/* ---- moments ---- */

enum { ROOT = 1, WAL, SNAPSHOT, LOG };

/* Hundreds of flushes, and among them one rename and one truncation. */
static void
write_disk_log(const char *path)
{
    static const char data[300];
    static struct disk_log *l; /* it has no close */
    const struct disk_event events[] = {
        {.kind = DISK_BOOT, .file = ROOT},
        {.kind = DISK_MAKE, .file = WAL, .parent = ROOT, .name = "7.wal"},
        {.kind = DISK_SYNC},
        {.kind = DISK_MAKE, .file = LOG, .parent = ROOT, .name = "log"},
        {.kind = DISK_MAKE, .file = SNAPSHOT, .parent = ROOT, .name = "1.tmp"},
        {.kind = DISK_RENAME,
         .parent = ROOT,
         .name = "1.tmp",
         .to = ROOT,
         .target = "snapshot"},
        {.kind = DISK_RESIZE, .file = SNAPSHOT},
    };

    l = disk_log_open(path, 0);
    CHECK(l != NULL);
    for (size_t i = 0; i < ARRAY_LEN(events); i++)
        disk_log_add(l, &events[i]);
    for (int64_t i = 0; i < 300; i++) {
        disk_log_add(l, &(struct disk_event){.kind = DISK_WRITE,
                                             .file = WAL,
                                             .offset = i * 300,
                                             .data = data,
                                             .size = sizeof(data)});
        disk_log_add(l, &(struct disk_event){.kind = DISK_SYNC, .file = WAL});
    }
}

static void
check_moments(size_t count, const char *expected)
{
    json_auto_t *nodes = json_pack("[s]", "n1");
    struct error err = {0};
    json_auto_t *moments = crash_moments(dir, nodes, 0, INT64_MAX, count, &err);
    CLEANUP(buf_release) struct buf text = {.max = 1000};

    for (size_t i = 0; i < json_array_size(moments); i++)
        if (!json_get_is(json_array_get(moments, i), "operation", "write"))
            buf_printf(&text, "%s %s;",
                       json_get_text(json_array_get(moments, i), "operation"),
                       json_get_text(json_array_get(moments, i), "file"));
    CHECK_STR(buf_text(&text), expected);
}

static void
test_a_crash_point_names_what_preceded_it(void)
{
    struct error err = {0};
    CLEANUP_FREE char *own = xasprintf("%s/points", dir);
    CLEANUP(board_close_p) struct board *b = NULL;
    struct board_point p;

    CHECK_OK(dir_make(own, 0700, &err), &err);
    CHECK_OK(board_create(own, &err), &err);
    b = board_open(own, &err);
    CHECK(b != NULL);
    board_note_start(own);
    board_note_serving(own);
    for (int i = 0; i < 346; i++)
        board_count(b, FILE_CREATE, "db/1.snap", false);
    board_count(b, FILE_RENAME, "db/7.tmp", false);
    p = board_count(b, FILE_WRITE, "db/1.wal", false);
    CHECK_STR(p.name, "write db/*.wal after rename db/*.tmp");
    CHECK_INT(p.occurrence, 1);
    p = board_count(b, FILE_CREATE, "db/2.snap", false);
    CHECK_STR(p.name, "create db/*.snap after rename db/*.tmp");
    CHECK_INT(p.occurrence, 1);
    /* A routine operation is no context. */
    p = board_count(b, FILE_WRITE, "db/2.wal", false);
    CHECK_STR(p.name, "write db/*.wal after rename db/*.tmp");
    CHECK_INT(p.occurrence, 2);
    /* Fixed names stay apart, and random ones are one class. */
    for (int i = 0; i < 3; i++) {
        board_count(b, FILE_CREATE, "r/snapshot.new", false);
        board_count(b, FILE_CREATE, "r/manifest.new", false);
    }
    board_count(b, FILE_CREATE, "r/qwxyzuiop.tmp", false);
    board_count(b, FILE_CREATE, "r/mnvkjhgts.tmp", false);
    board_count(b, FILE_CREATE, "r/plokimjun.tmp", false);
    p = board_count(b, FILE_FSYNC, "r/snapshot.new", false);
    CHECK_STR(p.name, "fsync r/snapshot.new after create r/*.tmp");
}

static void
test_rare_operations_get_a_moment(void)
{
    CLEANUP_FREE char *node = xasprintf("%s/nodes/n1", dir);
    CLEANUP_FREE char *path = xasprintf("%s/disk.log", node);
    struct error err = {0};

    CHECK_OK(dir_make(node, 0755, &err), &err);
    write_disk_log(path);
    check_moments(3, "rename *.tmp;truncate snapshot;fsync *.wal;");
    check_moments(0,
                  "create *.tmp;rename *.tmp;truncate snapshot;fsync *.wal;");
    check_moments(7, "create *.tmp;rename *.tmp;truncate snapshot;"
                     "fsync *.wal;fsync *.wal;");
}

/* Tries all states of a round. Returns how many of them are power cuts. */
static unsigned
take_round(struct candidates *c, const struct candidate_source *source,
           struct map *moments)
{
    const struct candidate *best;
    unsigned cuts = 0, novelty = UINT32_MAX;
    struct error err = {0};

    CHECK_OK(candidates_list(c, source, &err), &err);
    while ((best = candidates_best(c)) != NULL) {
        struct id128 key = {.hi = best->seed * CUT_POLICY_COUNT + best->policy,
                            .lo = (uint64_t)best->at_ns};

        CHECK(candidates_novelty(c, best) <= novelty);
        CHECK(map_get(moments, key) == MAP_NONE);
        novelty = candidates_novelty(c, best);
        map_intern(moments, key);
        cuts += best->policy != CUT_KEEP;
        candidates_mark_tried(c, best);
    }
    return cuts;
}

/* The log is that of the test above. */
static void
test_alike_states_have_one_representative_a_round(void)
{
    CLEANUP_FREE char *log = xasprintf("%s/nodes/n1/disk.log", dir);
    struct candidate_source source = {
        .log = log, .to_ns = INT64_MAX, .role = "", .kills = true};
    CLEANUP(candidates_release) struct candidates c = {0}, resumed = {0};
    CLEANUP(counts_release) struct counts tried = {0};
    CLEANUP(map_release) struct map moments = {0};

    candidates_begin_round(&c, 0, &tried);
    CHECK_INT(take_round(&c, &source, &moments), 0);
    /* Three rare calls, a write without and with padding, and the end. */
    CHECK_INT(moments.count, 6);
    candidates_begin_round(&resumed, 0, &tried);
    take_round(&resumed, &source, &moments);
    CHECK_INT(moments.count, 6);
    candidates_begin_round(&c, 1, &tried);
    take_round(&c, &source, &moments);
    CHECK_INT(moments.count, 7);
    source.power_cuts = true;
    CHECK(take_round(&c, &source, &moments) > 2);
}

/* One batch fills three files, which are flushed only at its end. */
static void
check_gaps(const char *const names[static 3], unsigned expected)
{
    static const char data[2000] = {[1999] = 1};
    CLEANUP_FREE char *log = xasprintf("%s/%s.log", dir, names[0]);
    const struct candidate_source source = {.log = log,
                                            .to_ns = INT64_MAX,
                                            .role = "",
                                            .kills = true,
                                            .power_cuts = true};
    CLEANUP(candidates_release) struct candidates c = {0};
    CLEANUP(counts_release) struct counts tried = {0};
    static struct disk_log *volatile kept[3]; /* a log has no close */
    struct disk_log *l;
    const struct candidate *best;
    struct error err = {0};
    unsigned tears = 0, empties = 0;

    kept[expected] = disk_log_open(log, 0);
    l = kept[expected];
    for (size_t i = 0; i < 3; i++) {
        disk_log_add(l, &(struct disk_event){.kind = DISK_MAKE,
                                             .file = 100 + i,
                                             .parent = ROOT,
                                             .name = names[i]});
        if (i == 0)
            disk_log_add(l,
                         &(struct disk_event){.kind = DISK_SYNC, .file = 100});
        disk_log_add(l, &(struct disk_event){.kind = DISK_WRITE,
                                             .file = 100 + i,
                                             .data = data,
                                             .size = sizeof(data)});
    }
    for (size_t i = 0; i < 3; i++)
        disk_log_add(l,
                     &(struct disk_event){.kind = DISK_SYNC, .file = 100 + i});
    candidates_begin_round(&c, 0, &tried);
    CHECK_OK(candidates_list(&c, &source, &err), &err);
    while (candidates_novelty(&c, best = candidates_best(&c)) >=
           NOVELTY_URGENT) {
        tears += best->policy == CUT_TORN_TAIL;
        empties += candidate_state(best).crashes[0].names_only;
        candidates_mark_tried(&c, best);
    }
    CHECK_INT(tears, expected);
    CHECK_INT(empties, expected);
}

static void
test_gaps_before_the_newest_file_come_first(void)
{
    static const char *const segments[] = {"1.wal", "2.wal", "3.wal"};
    static const char *const tables[] = {
        "8664c949-da0a-4f6c-af4f-8090004c680e.db",
        "9747300f-9979-4c26-aaf7-e9a5e79240f7.db",
        "a77da666-3a72-41ec-9091-6f5db9424f9d.db"};

    check_gaps(segments, 2);
    check_gaps(tables, 0);
}

static void
test_any_sequence_of_events_is_listed(void)
{
    static const char *const names[] = {"1.wal", "2.wal", "10.wal", "tmp",
                                        NULL};
    CLEANUP_FREE char *log = xasprintf("%s/drawn.log", dir);
    const struct candidate_source source = {.log = log,
                                            .to_ns = INT64_MAX,
                                            .role = "",
                                            .kills = true,
                                            .power_cuts = true};
    CLEANUP(candidates_release) struct candidates c = {0};
    CLEANUP(counts_release) struct counts tried = {0};
    static struct disk_log *l; /* it has no close */
    struct error err = {0};
    struct rng rng;

    rng_init(&rng, test_seed());
    l = disk_log_open(log, 0);
    for (int i = 0; i < 5000; i++)
        disk_log_add(
            l, &(struct disk_event){
                   .kind = i % 100 == 0 ? DISK_BOOT
                                        : (enum disk_event_kind)(
                                              1 + rng_below(&rng, DISK_SYNC)),
                   .file = rng_below(&rng, 5),
                   .parent = rng_below(&rng, 3),
                   .to = rng_below(&rng, 3),
                   .offset = (int64_t)(rng_u64(&rng) >> rng_below(&rng, 64)),
                   .length = (int64_t)(rng_u64(&rng) >> rng_below(&rng, 64)),
                   .name = names[rng_below(&rng, ARRAY_LEN(names))],
                   .target = names[rng_below(&rng, ARRAY_LEN(names))],
                   .data = "abc",
                   .size = rng_below(&rng, 5)});
    candidates_begin_round(&c, 0, &tried);
    CHECK_OK(candidates_list(&c, &source, &err), &err);
    CHECK(c.all.count > 1);
}

static void
write_in_image(const char *node, const char *name, const char *text)
{
    CLEANUP_FREE char *app = xasprintf("%s/kept/db/upper/app", node);
    CLEANUP_FREE char *path = xasprintf("%s/%s", app, name);
    struct error err = {0};

    CHECK_OK(dir_make(app, 0700, &err), &err);
    CHECK_OK(file_write_atomic(path, text, strlen(text), 0600, &err), &err);
}

static void
test_data_in_an_image_is_named(void)
{
    CLEANUP_FREE char *node = xasprintf("%s/image", dir), *text = NULL;
    CLEANUP(board_close_p) struct board *b = NULL;
    json_auto_t *evidence = json_object();
    struct error err = {0};

    write_in_image(node, "generated.conf", "port 1");
    CHECK_OK(board_create(node, &err), &err);
    b = board_open(node, &err);
    board_note_start(node);
    board_note_serving(node);
    /* The times of files lag by up to one tick of the kernel. */
    clock_sleep_ns(clock_monotonic(), 50 * NS_PER_MS);
    write_in_image(node, "wal-1.log", "set a 1\n");
    write_in_image(node, "wal-2.log", "set a 2\n");
    write_in_image(node, "server.log", "12:00:01 ready\n");
    write_in_image(node, "server.pid", "7\n");
    write_in_image(node, "libjni.so", "ELF");
    coverage_note_write(b, "db/meta");
    coverage_note_write(b, "db/meta");
    coverage_describe(b, node, evidence);
    text = json_dumps(evidence, 0);
    CHECK_STR(
        text,
        "{\"covered_files\": 1, \"escaped_files\": [\"/app/wal-*.log\"]}");
}

int
main(void)
{
    const char *tmp = getenv("TMPDIR");
    struct error err = {0};

    snprintf(dir, sizeof(dir), "%s/classes-XXXXXX", tmp == NULL ? "/tmp" : tmp);
    if (mkdtemp(dir) == NULL)
        return 1;
    RUN(test_numbers_and_hashes_are_masked);
    RUN(test_a_mask_matches_its_path);
    RUN(test_globs_match_whole_components);
    RUN(test_random_names_leave_space_for_rare_classes);
    RUN(test_a_crash_point_names_what_preceded_it);
    RUN(test_data_in_an_image_is_named);
    RUN(test_rare_operations_get_a_moment);
    RUN(test_alike_states_have_one_representative_a_round);
    RUN(test_gaps_before_the_newest_file_come_first);
    RUN(test_any_sequence_of_events_is_listed);
    dir_remove(dir, &err);
    return tap_done();
}
