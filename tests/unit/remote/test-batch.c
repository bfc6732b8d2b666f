/* SPDX-License-Identifier: Apache-2.0 */
/* Batches against the shells of this host, with their round trips counted. */
#include "config.h"

#include <sys/stat.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "remote/batch.h"
#include "tests/lib/tap.h"

static char dir[] = "/tmp/ordeal-batch-XXXXXX";
static struct arena arena;
static struct remote remote;
static struct error err;
static unsigned trips;
static bool cuts_input;

static int
here_exec(struct remote *r, const char *const argv[],
          const struct exec_options *o, struct exec_result *ret,
          struct error *error)
{
    const struct process_options options = {.input = o->input,
                                            .input_len = o->input_len -
                                                         (cuts_input ? 20 : 0),
                                            .output_max = o->output_max};
    CLEANUP(process_result_release) struct process_result result;

    trips++;
    process_result_init(&result);
    if (process_run(argv, &options, clock_now_ns(r->clock) + o->timeout_ns,
                    &result, error) < 0)
        return -1;
    ret->status = result.status;
    buf_append(&ret->out, buf_text(&result.out), result.out.len);
    buf_append(&ret->err, buf_text(&result.err), result.err.len);
    return 0;
}

static void
begin(bool distant)
{
    static struct remote_ops ops = {.name = "here", .exec = here_exec};

    ops.distant = distant;
    remote_init(&remote, &ops, &(struct endpoint){.node = "n1"},
                clock_monotonic());
    trips = 0;
    cuts_input = false;
    batch_begin(&remote);
}

static const char *
path(const char *name)
{
    return arena_printf(&arena, "%s/%s", dir, name);
}

static bool
has(const char *name, const char *text, mode_t mode)
{
    CLEANUP_FREE char *found = file_read(path(name), 1 << 20, NULL, &err);
    struct stat st;

    return found != NULL && strcmp(found, text) == 0 &&
           lstat(path(name), &st) == 0 && (st.st_mode & 07777) == mode;
}

static void
test_steps_travel_with_the_next_program(void)
{
    const char *const make[] = {"mkdir", path("a b"), NULL};
    const char *const save[] = {"sh", "-c", "cat >\"$0\"", path("input"), NULL};
    const char *const last[] = {"sh", "-c", "cat \"$0\"; echo e >&2; exit 3",
                                path("a b/'$x"), NULL};
    CLEANUP(exec_result_release) struct exec_result result;
    char all[256] = "";

    for (int i = 1; i < 256; i++)
        all[i - 1] = (char)i;
    exec_result_init(&result);
    begin(true);
    CHECK(batch_run(&remote, make, NULL, "make"));
    CHECK(batch_write(&remote, all, path("a b/'$x"), 0644, "all"));
    CHECK(batch_write(&remote, "-n %s\\n\n\n", path("key"), 0700, "key"));
    CHECK(batch_write(&remote, "", path("empty"), 0644, "empty"));
    CHECK(batch_run(&remote, save, "$(secret) '", "save"));
    CHECK_INT(trips, 0);
    CHECK_OK(remote_exec(&remote, last, NULL, &result, &err), &err);
    CHECK_OK(batch_end(&remote, 0, &err), &err);
    CHECK_INT(trips, 1);
    CHECK_INT(result.status, 3);
    CHECK_STR(buf_text(&result.out), all);
    CHECK_STR(buf_text(&result.err), "e\n");
    CHECK(has("key", "-n %s\\n\n\n", 0700) && has("empty", "", 0644));
    CHECK(has("input", "$(secret) '", 0644));
    CHECK(remote.batch == NULL);
}

static void
test_a_file_replaces_a_link(void)
{
    CHECK(symlink(path("key"), path("link")) == 0);
    begin(true);
    CHECK(batch_write(&remote, "new", path("link"), 0644, "link"));
    CHECK_OK(batch_end(&remote, 0, &err), &err);
    CHECK(has("link", "new", 0644) && !has("key", "new", 0700));
}

static void
test_questions_get_their_own_answers(void)
{
    const char *const one[] = {"sh", "-c", "printf 1; printf 2 >&2; exit 9",
                               NULL};
    const char *const two[] = {"no-such-program", NULL};
    const char *const reads[] = {"cat", NULL};
    CLEANUP(exec_result_release) struct exec_result a, b, c;

    exec_result_init(&a);
    exec_result_init(&b);
    exec_result_init(&c);
    begin(true);
    CHECK(batch_ask(&remote, one, &a) && batch_ask(&remote, two, &b));
    CHECK_OK(remote_exec(&remote, reads,
                         &(struct exec_options){.input = "i", .input_len = 1},
                         &c, &err),
             &err);
    CHECK_OK(batch_end(&remote, 0, &err), &err);
    CHECK_INT(trips, 2); /* the script is the input of the first */
    CHECK_INT(a.status, 9);
    CHECK_STR(buf_text(&a.out), "1");
    CHECK_STR(buf_text(&a.err), "2");
    CHECK_INT(b.status, 127);
    CHECK_STR(buf_text(&c.out), "i");
}

static void
test_a_failure_stops_the_batch_and_cannot_be_ignored(void)
{
    const char *const touch[] = {"touch", path("late"), NULL};

    begin(true);
    CHECK(batch_write(&remote, "x", path("absent/x"), 0644, "the file x"));
    CHECK(batch_run(&remote, touch, NULL, "touch"));
    CHECK(remote_run(&remote, touch, &(struct error){0}) < 0);
    CHECK(remote_run(&remote, touch, &(struct error){0}) < 0);
    CHECK(batch_end(&remote, 0, &err) < 0);
    CHECK(strstr(err.text, "node 'n1': the file x: exit status") == err.text);
    CHECK(strstr(err.text, "absent/x") != NULL);
    CHECK(!path_exists(path("late")));
    CHECK_OK(remote_run(&remote, touch, &err), &err);
}

static void
test_nothing_runs_of_a_batch_that_is_dropped_or_cut(void)
{
    begin(true);
    CHECK(batch_write(&remote, "x", path("never"), 0644, "never"));
    CHECK(batch_end(&remote, -1, &err) < 0);
    begin(true);
    cuts_input = true;
    CHECK(batch_write(&remote, "x", path("never"), 0644, "never"));
    CHECK(batch_end(&remote, 0, &err) < 0);
    CHECK(!path_exists(path("never")));
}

static void
test_a_near_node_has_no_batches(void)
{
    begin(false);
    CHECK(!batch_write(&remote, "x", path("never"), 0644, "never"));
    CHECK_OK(batch_end(&remote, 0, &err), &err);
}

int
main(void)
{
    if (mkdtemp(dir) == NULL)
        return 99;
    RUN(test_steps_travel_with_the_next_program);
    RUN(test_a_file_replaces_a_link);
    RUN(test_questions_get_their_own_answers);
    RUN(test_a_failure_stops_the_batch_and_cannot_be_ignored);
    RUN(test_nothing_runs_of_a_batch_that_is_dropped_or_cut);
    RUN(test_a_near_node_has_no_batches);
    dir_remove(dir, &err);
    arena_release(&arena);
    return tap_done();
}
