/* SPDX-License-Identifier: Apache-2.0 */
/* What 'ordeal watch' makes of a bundle that grows, and a run's progress line.
 */
#include "config.h"

#include <semaphore.h>
#include <stdio.h>
#include <unistd.h>

#include "artifacts/faults.h"
#include "artifacts/watch.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/run/progress.h"
#include "tests/lib/tap.h"
#include "tests/lib/virtual-clock.h"

struct fixture {
    char dir[64];
    struct error err;
};

static void
put(struct fixture *f, const char *name, const char *text)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", f->dir, name);

    CHECK_OK(file_write_atomic(path, text, strlen(text), 0644, &f->err),
             &f->err);
}

static void
put_status(struct fixture *f, int seconds, int ok)
{
    CLEANUP_FREE char *text = xasprintf(
        "{\"state\":\"running\",\"phase\":\"load\",\"scenario\":\"x-crash\","
        "\"system\":\"replica\",\"time_ns\":%d000000000,\"left_ns\":9000000000,"
        "\"attempts\":{\"ok\":%d,\"fail\":2,\"unknown\":1},\"nodes\":["
        "{\"node\":\"n1\",\"role\":\"primary\",\"term\":3,\"commit\":90},"
        "{\"node\":\"n2\",\"role\":\"backup\",\"term\":3,\"commit\":70},"
        "{\"node\":\"n3\",\"role\":\"unreachable\",\"term\":0,\"commit\":0}]}",
        seconds, ok);

    put(f, "status.json", text);
}

#define STEP(at, id, fault, stage, more)                                       \
    "{\"time_ns\":" at "000000000,\"id\":" id ",\"fault\":\"" fault            \
    "\",\"stage\":\"" stage "\",\"nodes\":[\"n3\"],\"primary\":true" more      \
    "}\n"
#define CONFIRMED ",\"result\":\"confirmed\""
#define MISMATCH ",\"result\":\"mismatch\""

static void
setup(struct fixture *f)
{
    memset(f, 0, sizeof(*f));
    snprintf(f->dir, sizeof(f->dir), "test-watch.XXXXXX");
    CHECK(mkdtemp(f->dir) != NULL);
    put_status(f, 10, 100);
    put(f, "faults.jsonl",
        STEP("2", "1", "kill", "injected", "") STEP("3", "1", "kill", "proved",
                                                    CONFIRMED)
            STEP("4", "1", "kill", "proved_healed",
                 CONFIRMED) STEP("5", "2", "pause", "injected", "")
                STEP("6", "2", "pause", "proved", CONFIRMED) "{\"time_ns\":7");
    put(f, "nodes.log",
        "  5.500000s  n1   replica.log      view \x1b[31m4\n  6.5000");
}

static void
teardown(struct fixture *f)
{
    struct error ignored;

    dir_remove(f->dir, &ignored);
}

static void
test_look_has_faults_in_force_and_rates(void)
{
    struct fixture f;
    json_t *first, *second, *faults, *attempts;

    setup(&f);
    first = watch_look(f.dir, NULL);
    put_status(&f, 12, 300);
    second = watch_look(f.dir, first);
    faults = json_object_get(second, "faults");
    attempts = json_object_get(second, "attempts");
    CHECK_INT(json_array_size(faults), 1);
    CHECK_STR(
        json_string_value(json_object_get(json_array_get(faults, 0), "fault")),
        "pause");
    CHECK_STR(
        json_string_value(json_object_get(json_array_get(faults, 0), "proof")),
        "confirmed");
    CHECK_INT(json_number_value(json_object_get(attempts, "ok_per_second")),
              100);
    CHECK(json_object_get(json_object_get(first, "attempts"),
                          "ok_per_second") == NULL);
    json_decref(first);
    json_decref(second);
    teardown(&f);
}

/* Each row adds a stage of one fault. A proof of NULL: it is not active. */
static void
test_fold_and_watch_follow_the_stages(void)
{
    static const struct {
        const char *line, *proof;
    } rows[] = {
        {STEP("1", "1", "kill", "journalled", ""), NULL},
        {STEP("2", "1", "kill", "injected", ""), "not proven yet"},
        {STEP("3", "1", "kill", "proved", MISMATCH), "mismatch"},
        {STEP("4", "1", "kill", "proved_before_heal", CONFIRMED), "mismatch"},
        {STEP("5", "1", "kill", "healed", ""), "heal not proven yet"},
        {STEP("6", "1", "kill", "proved_healed", MISMATCH), "mismatch"},
        {STEP("7", "1", "kill", "proved_healed", CONFIRMED), NULL},
        {STEP("8", "2", "kill", "skipped", ""), NULL},
        {STEP("8", "3", "pause", "injected", ""), "not proven yet"},
        {STEP("9", "3", "pause", "self_healed", ""), NULL},
    };
    CLEANUP(buf_release) struct buf lines = {.max = 4096};
    CLEANUP_FREE char *text = NULL;
    CLEANUP(faults_release) struct bundle_faults faults = {0};
    json_auto_t *folded = NULL;
    struct fixture f;

    setup(&f);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        json_auto_t *look = NULL;
        const json_t *active;

        buf_puts(&lines, rows[i].line);
        put(&f, "faults.jsonl", buf_text(&lines));
        look = watch_look(f.dir, NULL);
        active = json_object_get(look, "faults");
        CHECK_INT(json_array_size(active), rows[i].proof != NULL);
        if (rows[i].proof != NULL)
            CHECK_STR(json_get_text(json_array_get(active, 0), "proof"),
                      rows[i].proof);
    }
    faults = faults_load(f.dir);
    folded = faults_save(&faults);
    text = json_dumps(folded, JSON_COMPACT);
    CHECK_STR(text, "[{\"id\":1,\"fault\":\"kill\",\"nodes\":[\"n3\"],"
                    "\"primary\":true,\"begun_ns\":1000000000,"
                    "\"injected_ns\":2000000000,"
                    "\"effect\":\"mismatch\",\"healed_ns\":5000000000,"
                    "\"heal\":\"confirmed\"},"
                    "{\"id\":3,\"fault\":\"pause\",\"nodes\":[\"n3\"],"
                    "\"primary\":true,\"injected_ns\":8000000000}]");
    teardown(&f);
}

/* No line is wider, none too many, nothing but text. */
static void
check_fits(const char *text, unsigned width, unsigned height)
{
    unsigned lines = 0, column = 0;

    for (const char *p = text; *p != '\0'; p++) {
        CHECK(*p == '\n' || (unsigned char)*p >= ' ');
        lines += *p == '\n';
        column = *p == '\n' ? 0 : column + (((unsigned char)*p & 0xc0) != 0x80);
        CHECK(column <= width);
    }
    CHECK(lines <= height);
}

static void
test_screen_fits_and_tells(void)
{
    static const char *const told[] = {
        "running  x-crash on replica",
        "load, 9 s left  ok 100  fail 2  unknown 1",
        "n2         backup              3           70       20",
        "n3         unreachable",
        "2 pause n3 (primary), for 5 s: confirmed",
        "5.50 s  n1   replica.log      view ",
        "6.00 s  fault 2 pause n3: proved, confirmed"};
    static const unsigned sizes[][2] = {{80, 24}, {40, 12}, {200, 60}};
    struct fixture f;
    struct buf out;
    json_t *look;

    setup(&f);
    look = watch_look(f.dir, NULL);
    /* This process is no driver: but that is another's test. */
    json_object_set_new(look, "status", json_string("running"));
    buf_init(&out, WATCH_BYTES_MAX);
    for (unsigned i = 0; i < ARRAY_LEN(sizes); i++) {
        buf_reset(&out);
        watch_render(look, sizes[i][0], sizes[i][1], &out);
        check_fits(buf_text(&out), sizes[i][0], sizes[i][1]);
        for (unsigned k = 0; k < ARRAY_LEN(told) && sizes[i][0] >= 80; k++) {
            if (strstr(buf_text(&out), told[k]) == NULL)
                printf("# no '%s' in\n%s", told[k], buf_text(&out));
            CHECK(strstr(buf_text(&out), told[k]) != NULL);
        }
    }
    buf_reset(&out);
    watch_render_line(look, 80, &out);
    check_fits(buf_text(&out), 80, 1);
    CHECK(strstr(buf_text(&out), "pause n3") != NULL);
    buf_release(&out);
    json_decref(look);
    teardown(&f);
}

static void
test_look_at_nothing(void)
{
    json_t *look = watch_look("no-such-bundle", NULL);
    struct buf out;

    CHECK_STR(json_string_value(json_object_get(look, "status")), "no run");
    buf_init(&out, WATCH_BYTES_MAX);
    watch_render(look, 80, 24, &out);
    check_fits(buf_text(&out), 80, 24);
    buf_release(&out);
    json_decref(look);
}

struct scripted_run {
    struct clock_virtual time;
    unsigned looks;
    sem_t done;
};

static void
scripted_look(void *ctx, struct progress_view *ret)
{
    struct scripted_run *run = ctx;

    run->time.now_ns += 10 * NS_PER_S;
    snprintf(ret->phase, sizeof(ret->phase),
             run->looks == 0 ? "deploy" : "load");
    ret->ok = UINT64_C(500) * run->looks++;
    ret->resting = run->looks > 3;
    if (run->looks == 3)
        sem_post(&run->done);
}

static void
test_a_rate_is_that_of_one_phase(void)
{
    struct scripted_run run = {0};
    int saved = dup(STDERR_FILENO);
    FILE *file = tmpfile();
    struct progress *p;
    char text[256] = "";

    clock_virtual_init(&run.time, NS_PER_S);
    sem_init(&run.done, 0, 0);
    dup2(fileno(file), STDERR_FILENO);
    p = progress_start(&run.time.clock, scripted_look, &run);
    sem_wait(&run.done);
    progress_stop(p);
    dup2(saved, STDERR_FILENO);
    close(saved);
    CHECK(pread(fileno(file), text, sizeof(text) - 1, 0) > 0);
    fclose(file);
    CHECK_STR(text, "deploy\nload\nload  ok 50/s fail 0/s unknown 0/s\n");
}

int
main(void)
{
    RUN(test_look_has_faults_in_force_and_rates);
    RUN(test_fold_and_watch_follow_the_stages);
    RUN(test_screen_fits_and_tells);
    RUN(test_look_at_nothing);
    RUN(test_a_rate_is_that_of_one_phase);
    return tap_done();
}
