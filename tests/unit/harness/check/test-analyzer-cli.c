/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal check' on files: exit status, formats, bundles, damage. */
#include "config.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "analyzer/analyzer.h"
#include "artifacts/bundle.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/history.h"
#include "base/process.h"
#include "tests/lib/saved-result.h"
#include "tests/lib/tap.h"

static char dir[] = "/tmp/ordeal-check-XXXXXX";

static const char *
in_dir(const char *name)
{
    static char path[8][256];
    static unsigned next;
    char *p = path[next++ % 8];

    snprintf(p, 256, "%s/%s", dir, name);
    return p;
}

static void
write_event(struct history_writer *w, enum event_kind kind, uint64_t operation,
            uint64_t index, struct error *err)
{
    struct arena a;
    struct event e = {.kind = kind,
                      .operation = {0, operation},
                      .attempt = 1,
                      .function = "create_resource",
                      .node = "n1",
                      .position = {kind == EVENT_OK, 1, index}};

    arena_init(&a);
    if (kind == EVENT_INVOKE) {
        fields_set_int(&a, &e.fields, "resource", (int64_t)operation);
    } else {
        fields_set_string(&a, &e.fields, "code", "ok");
        fields_set_int(&a, &e.fields, "slot", 0);
    }
    CHECK_OK(history_append(w, &e, HISTORY_BUFFERED, err), err);
    arena_release(&a);
}

/* Two resources created at these positions. */
static void
write_history(const char *path, uint64_t first, uint64_t second, bool sealed)
{
    struct error err;
    json_t *meta =
        json_pack("{s:s, s:s}", "model", "allocator", "positions", "total");
    struct history_writer *w =
        history_writer_open(path, meta, clock_monotonic(), &err);

    json_decref(meta);
    CHECK(w != NULL);
    write_event(w, EVENT_INVOKE, 7, 0, &err);
    write_event(w, EVENT_OK, 7, first, &err);
    write_event(w, EVENT_INVOKE, 8, 0, &err);
    write_event(w, EVENT_OK, 8, second, &err);
    if (sealed) {
        CHECK_OK(history_seal(w, &err), &err);
    } else {
        CHECK_OK(history_sync(w, &err), &err);
        history_writer_abandon(w);
    }
}

/* Runs the command with standard output and error in a file; the exit status
 * and what was printed. */
static int
check(struct buf *out, const char *const *words)
{
    char *argv[16] = {(char *)(uintptr_t) "check"};
    int argc = 1, status, saved[2] = {dup(1), dup(2)};
    struct error err;
    size_t len;
    char *text;
    int fd = open(in_dir("output"), O_RDWR | O_CREAT | O_TRUNC, 0600);

    while (words[argc - 1] != NULL) {
        argv[argc] = (char *)(uintptr_t)words[argc - 1];
        argc++;
    }
    fflush(NULL);
    dup2(fd, 1);
    dup2(fd, 2);
    close(fd);
    status = analyzer_cli(argc, argv);
    fflush(NULL);
    for (int i = 0; i < 2; i++) {
        dup2(saved[i], i + 1);
        close(saved[i]);
    }
    buf_init(out, 1 << 20);
    text = file_read(in_dir("output"), 1 << 20, &len, &err);
    buf_puts(out, text == NULL ? "" : text);
    free(text);
    return status;
}

#define CHECK_RUN(out, ...) check(out, (const char *const[]){__VA_ARGS__, NULL})

static void
test_valid_and_invalid(void)
{
    struct buf out;

    write_history(in_dir("good"), 1, 2, true);
    write_history(in_dir("bad"), 1, 1, true);
    CHECK_INT(CHECK_RUN(&out, in_dir("good")), 0);
    CHECK(strncmp(buf_text(&out), "valid: ", 7) == 0);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("bad")), 1);
    CHECK(strncmp(buf_text(&out), "invalid: ", 9) == 0);
    CHECK(strstr(buf_text(&out), "one position belongs to one operation") !=
          NULL);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("good"), in_dir("bad")), 1);
    buf_release(&out);
    CHECK_INT(
        CHECK_RUN(&out, in_dir("bad"), "--checker", "missing_operation_id"), 0);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("bad"), "--checker", "stale_read"), 2);
    CHECK(strstr(buf_text(&out), "stale_read: not applicable: no read") !=
          NULL);
    buf_release(&out);
}

static void
test_json(void)
{
    struct buf out;
    json_t *json;

    CHECK_INT(CHECK_RUN(&out, "--format=json", in_dir("bad")), 1);
    json = json_loads(buf_text(&out), 0, NULL);
    CHECK(json != NULL);
    CHECK_STR(json_string_value(json_object_get(json, "verdict")), "invalid");
    CHECK(json_is_true(
        json_object_get(json_object_get(json, "evidence"), "sealed")));
    json_decref(json);
    buf_release(&out);
}

static void
test_bundle_and_unsealed(void)
{
    struct error err;
    struct buf out;

    CHECK_OK(dir_make(in_dir("bundle"), 0700, &err), &err);
    write_history(in_dir("bundle/history.ordeal"), 1, 2, false);
    CHECK_INT(CHECK_RUN(&out, in_dir("bundle")), 2);
    CHECK(strstr(buf_text(&out), "not sealed") != NULL);
    buf_release(&out);
}

/* What stands before the damage is judged; what follows is not known. */
static void
test_damage_is_unknown(void)
{
    struct error err;
    struct buf out;
    size_t len;
    CLEANUP_FREE char *bytes = NULL;

    bytes = file_read(in_dir("good"), 1 << 20, &len, &err);
    CHECK(bytes != NULL && len > 100);
    bytes[len - 80] ^= 0x40;
    CHECK_OK(file_write_atomic(in_dir("damaged"), bytes, len, 0600, &err),
             &err);
    CHECK_INT(CHECK_RUN(&out, in_dir("damaged")), 2);
    buf_release(&out);
}

static void
write_text(const char *path, const char *text)
{
    struct error err;

    CHECK_OK(file_write_atomic(path, text, strlen(text), 0600, &err), &err);
}

/* Another tool's history: found out what it is, judged, and explained. */
static void
test_foreign_history(void)
{
    struct buf out;
    json_t *json;

    write_text(in_dir("stale.tsv"), "invoke\t0\twrite\t1\n"
                                    "ok\t0\twrite\t1\n"
                                    "invoke\t0\twrite\t2\n"
                                    "ok\t0\twrite\t2\n"
                                    "invoke\t1\tread\tnil\n"
                                    "ok\t1\tread\t1\n");
    CHECK_INT(CHECK_RUN(&out, in_dir("stale.tsv")), 1);
    CHECK(strncmp(buf_text(&out), "invalid: ", 9) == 0);
    CHECK(strstr(buf_text(&out), "was read as 1") != NULL);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, "--format", "json", in_dir("stale.tsv")), 1);
    json = json_loads(buf_text(&out), 0, NULL);
    CHECK(json != NULL);
    CHECK_STR(json_string_value(json_object_get(json, "format")),
              "register-tsv");
    CHECK(json_integer_value(json_object_get(json, "core_size")) <= 3);
    CHECK(json_is_string(json_object_get(json, "confirmed_by")));
    json_decref(json);
    buf_release(&out);
}

/* What the functions alone do not tell, values do. */
static void
test_model_found_out(void)
{
    static const char *const histories[][2] = {
        {"block", "{:type :invoke :process 0 :f :write "
                  ":value {:block 1 :value 5}}\n"
                  "{:type :ok :process 0 :f :write "
                  ":value {:code :ok :version 1}}\n"
                  "{:type :invoke :process 0 :f :read :value {:block 1}}\n"
                  "{:type :ok :process 0 :f :read "
                  ":value {:value 5 :version 1}}\n"},
        {"counter", "{:type :invoke :process 0 :f :add :value 5}\n"
                    "{:type :ok :process 0 :f :add :value 5}\n"
                    "{:type :invoke :process 0 :f :read :value nil}\n"
                    "{:type :ok :process 0 :f :read :value 5}\n"},
        {"set", "{:type :invoke :process 0 :f :add :value 5}\n"
                "{:type :ok :process 0 :f :add :value 5}\n"
                "{:type :invoke :process 0 :f :remove :value 5}\n"
                "{:type :ok :process 0 :f :remove :value 5}\n"
                "{:type :invoke :process 0 :f :read :value nil}\n"
                "{:type :ok :process 0 :f :read :value []}\n"},
        /* Pairs that are values: read again when that is seen. */
        {"register", "{:type :invoke :process 0 :f :write :value [1 5]}\n"
                     "{:type :ok :process 0 :f :write :value [1 5]}\n"
                     "{:type :invoke :process 0 :f :read :value nil}\n"
                     "{:type :ok :process 0 :f :read :value [1 5]}\n"},
    };
    struct buf out;

    for (size_t i = 0; i < ARRAY_LEN(histories); i++) {
        write_text(in_dir("guess.edn"), histories[i][1]);
        CHECK_INT(CHECK_RUN(&out, in_dir("guess.edn")), 0);
        CHECK(strstr(buf_text(&out), histories[i][0]) != NULL);
        buf_release(&out);
    }
}

/* The initial value is no value that nobody wrote. */
static void
test_initial_of_registers(void)
{
    struct buf out;

    write_text(in_dir("initial.edn"),
               "{:type :invoke :process 0 :f :txn :value [[:read 1 nil]]}\n"
               "{:type :ok :process 0 :f :txn :value [[:read 1 7]]}\n");
    CHECK_INT(CHECK_RUN(&out, in_dir("initial.edn"), "--initial", "7"), 0);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("initial.edn")), 1);
    buf_release(&out);
    /* Many registers begin with 0. */
    write_text(in_dir("zero.edn"),
               "{:type :invoke :process 0 :f :txn :value [[:read 1 nil]]}\n"
               "{:type :ok :process 0 :f :txn :value [[:read 1 0]]}\n");
    CHECK_INT(CHECK_RUN(&out, in_dir("zero.edn")), 0);
    CHECK(strstr(buf_text(&out), "the state began with 0") != NULL);
    buf_release(&out);
}

/* A pipe can be read once only; the model is found out and the core written all
 * the same. */
static void
test_pipe(void)
{
    static const char text[] = "invoke\t0\twrite\t1\nok\t0\twrite\t1\n"
                               "invoke\t1\tread\tnil\nok\t1\tread\tnil\n";
    int saved = dup(STDIN_FILENO);

    for (int i = 0; i < 2; i++) {
        struct buf out;
        int ends[2];

        CHECK(pipe(ends) == 0);
        CHECK(write(ends[1], text, strlen(text)) == (ssize_t)strlen(text));
        close(ends[1]);
        dup2(ends[0], STDIN_FILENO);
        close(ends[0]);
        CHECK_INT(CHECK_RUN(&out, i == 0 ? "-" : "/dev/fd/0", "--core",
                            in_dir("piped.edn"), "--certificate",
                            in_dir("piped.json")),
                  1);
        buf_release(&out);
        CHECK_INT(CHECK_RUN(&out, in_dir("piped.edn")), 1);
        buf_release(&out);
    }
    dup2(saved, STDIN_FILENO);
    close(saved);
}

/* The core alone is a history, and says the same. */
static void
test_core_is_a_history(void)
{
    const char *endings[] = {"core.jsonl", "core.edn", "core.json"};
    struct buf out;

    for (size_t i = 0; i < ARRAY_LEN(endings); i++) {
        CHECK_INT(CHECK_RUN(&out, in_dir("stale.tsv"), "--core",
                            in_dir(endings[i]), "--html", in_dir("page.html"),
                            "--certificate", in_dir("certificate.json")),
                  1);
        buf_release(&out);
        CHECK_INT(CHECK_RUN(&out, in_dir(endings[i]), "--model", "register"),
                  1);
        buf_release(&out);
    }
    CHECK(path_exists(in_dir("page.html")));
    CHECK(path_exists(in_dir("certificate.json")));
}

/* What is not decided has a certificate that says why. */
static void
test_unknown_is_certified(void)
{
    struct buf out;
    struct error err;
    char *text;
    size_t len;

    write_text(in_dir("nothing.edn"),
               "{:type :info :process :nemesis :f :start}\n");
    CHECK_INT(CHECK_RUN(&out, in_dir("nothing.edn"), "--model", "register",
                        "--certificate", in_dir("unknown.json")),
              2);
    buf_release(&out);
    text = file_read(in_dir("unknown.json"), 1 << 20, &len, &err);
    CHECK(text != NULL && strstr(text, "\"reason\"") != NULL);
    free(text);
}

/* What functions alone do not tell, the values do. */
static void
test_models_are_guessed(void)
{
    struct buf out;

    write_text(in_dir("fork.edn"),
               "{:type :invoke :process 0 :f :write :value [[:w 1 1]]}\n"
               "{:type :ok :process 0 :f :write :value [[:w 1 1]]}\n"
               "{:type :invoke :process 0 :f :read "
               ":value [[:r 1 nil] [:r 2 nil]]}\n"
               "{:type :ok :process 0 :f :read "
               ":value [[:r 1 1] [:r 2 nil]]}\n");
    CHECK_INT(CHECK_RUN(&out, in_dir("fork.edn")), 0);
    CHECK(strstr(buf_text(&out), "long-fork") != NULL);
    buf_release(&out);
    /* Its functions are not 'txn', but these are transactions. */
    CHECK_INT(CHECK_RUN(&out, in_dir("fork.edn"), "--model", "rw-register"), 0);
    buf_release(&out);
    write_text(in_dir("counter.edn"),
               "{:type :invoke :process 0 :f :add :value 1}\n"
               "{:type :ok :process 0 :f :add :value 1}\n"
               "{:type :invoke :process 0 :f :read}\n"
               "{:type :ok :process 0 :f :read :value 0}\n");
    CHECK_INT(CHECK_RUN(&out, in_dir("counter.edn")), 1);
    CHECK(strstr(buf_text(&out), "too low") != NULL);
    buf_release(&out);
}

static void
test_foreign_usage(void)
{
    struct buf out;

    CHECK_INT(CHECK_RUN(&out, in_dir("stale.tsv"), "--model", "regster"), 64);
    CHECK(strstr(buf_text(&out), "no model 'regster'") != NULL);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("stale.tsv"), "--from", "tvs"), 64);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("stale.tsv"), "--semantics", "loose"), 64);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("stale.tsv"), "--memory", "4T"), 64);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("stale.tsv"), "--jobs", "0"), 64);
    buf_release(&out);
    CHECK_INT(
        CHECK_RUN(&out, in_dir("stale.tsv"), "--core", in_dir("no/such/dir")),
        64);
    buf_release(&out);
    /* It is right for a queue in any order, and wrong for one in order. */
    write_text(in_dir("queue.edn"),
               "{:type :invoke :process 0 :f :enqueue :value 1}\n"
               "{:type :ok :process 0 :f :enqueue :value 1}\n"
               "{:type :invoke :process 0 :f :enqueue :value 2}\n"
               "{:type :ok :process 0 :f :enqueue :value 2}\n"
               "{:type :invoke :process 0 :f :dequeue}\n"
               "{:type :ok :process 0 :f :dequeue :value 2}\n"
               "{:type :invoke :process 0 :f :dequeue}\n"
               "{:type :ok :process 0 :f :dequeue :value 1}\n");
    CHECK_INT(CHECK_RUN(&out, in_dir("queue.edn")), 64);
    CHECK(strstr(buf_text(&out), "--model") != NULL);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("queue.edn"), "--model", "total-queue"),
              0);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("queue.edn"), "--model", "register"), 64);
    CHECK(strstr(buf_text(&out), "queue.edn:2") != NULL);
    buf_release(&out);
    write_text(in_dir("empty.edn"), "[]\n");
    CHECK_INT(CHECK_RUN(&out, in_dir("empty.edn"), "--from", "jepsen-edn",
                        "--model", "register"),
              2);
    CHECK(strstr(buf_text(&out), "no operation in the history") != NULL);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, "--list-models"), 0);
    CHECK(strstr(buf_text(&out), "lease-kernel") != NULL);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, "--list-formats"), 0);
    CHECK(strstr(buf_text(&out), "jepsen-edn") != NULL);
    buf_release(&out);
}

static void
test_usage(void)
{
    struct buf out;

    CHECK_INT(CHECK_RUN(&out, in_dir("no-such-file")), 64);
    CHECK(strstr(buf_text(&out), "no-such-file") != NULL);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, "--frobnicate"), 64);
    CHECK(strstr(buf_text(&out), "--frobnicate") != NULL);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, "--checker", "none", in_dir("good")), 64);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("good"), "--deadline"), 64);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("good"), "--deadline", "soon"), 64);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("good"), "--format", "xml"), 64);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, in_dir("good"), "--deadline=0s"), 64);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, "--listing", in_dir("good")), 64);
    buf_release(&out);
    CHECK_INT(
        CHECK_RUN(&out, "-j2", "-d=9s", "--memory=1G", "--", in_dir("good")),
        0);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, "--help"), 0);
    CHECK(strstr(buf_text(&out), "exit status") != NULL);
    buf_release(&out);
    CHECK_INT(CHECK_RUN(&out, "--list"), 0);
    CHECK(strstr(buf_text(&out), "double_allocation") != NULL);
    buf_release(&out);
}

/* ---- runs with a known verdict ---- */

static void
check_road(const char *path, int expected, const char *const *options)
{
    const char *words[8] = {path};
    struct buf out;
    int status;

    for (size_t i = 0; options[i] != NULL; i++)
        words[i + 1] = options[i];
    status = check(&out, words);
    if (status != expected)
        printf("# %s %s\n%s", path, options[0] == NULL ? "" : options[0],
               buf_text(&out));
    buf_release(&out);
    CHECK_INT(status, expected);
}

static char *
known_history(const char *name)
{
    const char *top = getenv("ORDEAL_SRCDIR");

    return xasprintf("%s/tests/histories/%s.jsonl", top == NULL ? "." : top,
                     name);
}

/* By the command, whatever it is asked for, and as the driver judges a run. */
static void
test_known_runs(void)
{
    static const struct {
        const char *name;
        int expected;
    } runs[] = {{"retry-without-memory", 0},
                {"register-valid", 0},
                {"register-stale-read", 1},
                {"register-lost-write", 1},
                /* Executed again after the system forgot the id: the model of
                 * the allocator cannot follow, the checkers can. */
                {"late-retry", 0},
                {"two-digests", 1}};

    for (size_t i = 0; i < ARRAY_LEN(runs); i++) {
        CLEANUP_FREE char *path = known_history(runs[i].name);
        const struct analyzer_options run = {.origin = ORIGIN_RUN};
        struct error err;
        json_t *result;

        check_road(path, runs[i].expected, (const char *const[]){NULL});
        check_road(path, runs[i].expected,
                   (const char *const[]){"--html", in_dir("run.html"),
                                         "--certificate", in_dir("run.json"),
                                         "--core", in_dir("run.edn"), NULL});
        CHECK_OK(saved_result_of(path, &run, &result, &err), &err);
        CHECK_INT(saved_result_status(result), runs[i].expected);
        json_decref(result);
    }
}

/* What a checker accuses is said with every option, those included that do not
 * fit the history. */
static void
test_no_option_hides_a_violation(void)
{
    static const char *const options[][2] = {
        {"--model", "allocator"},    {"--model", "register"},
        {"--from", "ordeal-jsonl"},  {"--from", "jepsen-edn"},
        {"--initial", "5"},          {"--semantics", "knossos"},
        {"--html", "no/such/dir/x"}, {"--certificate", "no/such/dir/x"},
        {"--core", "no/such/dir/x"}, {"--memory", "1M"},
    };
    CLEANUP_FREE char *path = known_history("two-digests");

    for (size_t i = 0; i < ARRAY_LEN(options); i++)
        check_road(path, 1,
                   (const char *const[]){options[i][0], options[i][1], NULL});
}

/* ---- bundles ---- */

/* What a run left: its history, and what its own checker found. */
static char *
make_bundle(const char *history, const char *availability)
{
    json_t *checkers =
        json_pack("[{s:s, s:s, s:s}]", "checker", "availability", "verdict",
                  availability, "reason", "nobody serves");
    const struct run_report report = {.scenario = "kept", .checkers = checkers};
    CLEANUP_FREE char *source = known_history(history), *target = NULL;
    struct error err;
    struct bundle *bundle =
        bundle_new(in_dir("runs"), "kept", clock_wall_ns(), &err);
    char *path;

    CHECK(bundle != NULL);
    target = bundle_path(bundle, BUNDLE_HISTORY, &err);
    CHECK_OK(history_import_jsonl(source, target, &err), &err);
    CHECK_OK(bundle_add(bundle, "notes.txt", "four", 4, &err), &err);
    CHECK_OK(bundle_finish(bundle, &report, &err), &err);
    path = xstrdup(bundle_dir(bundle));
    bundle_free(bundle);
    json_decref(checkers);
    return path;
}

static void
test_bundles_are_compared(void)
{
    static const struct {
        const char *history, *availability;
        int whole, changed;
    } cases[] = {{"register-valid", "valid", 0, 65},
                 {"register-valid", "unknown", 2, 65},
                 {"register-valid", "invalid", 1, 1},
                 {"register-lost-write", "valid", 1, 1}};

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *path =
            make_bundle(cases[i].history, cases[i].availability);
        CLEANUP_FREE char *notes = xasprintf("%s/notes.txt", path);
        CLEANUP_FREE char *more = xasprintf("%s/more", path);
        struct buf out;

        CHECK_INT(CHECK_RUN(&out, path), cases[i].whole);
        CHECK(strstr(buf_text(&out), "availability") != NULL);
        CHECK(strstr(buf_text(&out), "not what the run wrote") == NULL);
        buf_release(&out);
        write_text(notes, "fore");
        write_text(more, "");
        CHECK_INT(CHECK_RUN(&out, path), cases[i].changed);
        CHECK(strstr(buf_text(&out), "'notes.txt' is not what the run wrote: "
                                     "changed") != NULL);
        CHECK(strstr(buf_text(&out), "'more' is not what the run wrote: "
                                     "not in the manifest") != NULL);
        buf_release(&out);
    }
}

/* The certificate is of the history in it; nothing is left of one that cannot
 * be written. */
static void
test_certificate_of_a_bundle(void)
{
    CLEANUP_FREE char *path = make_bundle("register-valid", "valid");
    struct buf out;
    struct error err;
    size_t len;
    char *text;

    CHECK_INT(CHECK_RUN(&out, path, "--certificate", in_dir("bundle.json")), 0);
    buf_release(&out);
    text = file_read(in_dir("bundle.json"), 1 << 20, &len, &err);
    CHECK(text != NULL && strstr(text, "\"order\"") != NULL);
    free(text);
}

/* What is not a finished bundle says so, and a run without a success is no
 * valid one. */
static void
test_unfinished_runs(void)
{
    static const char *const ends[] = {"under way (phase 'load')",
                                       "died in phase 'load'"};
    CLEANUP_FREE char *path = make_bundle("register-valid", "valid");
    CLEANUP_FREE char *manifest = xasprintf("%s/manifest.json", path);
    CLEANUP_FREE char *status = xasprintf("%s/status.json", path);
    CLEANUP_FREE char *history = xasprintf("%s/" BUNDLE_HISTORY, path);
    uint64_t ticks = 0;
    struct buf out;

    CHECK(process_start_ticks(getpid(), &ticks));
    CHECK(unlink(manifest) == 0);
    for (int dead = 0; dead < 2; dead++) {
        CLEANUP_FREE char *text =
            xasprintf("{\"state\":\"running\",\"phase\":\"load\",\"pid\":%d,"
                      "\"start_ticks\":%llu}",
                      (int)getpid(), (unsigned long long)ticks + dead);

        write_text(status, text);
        CHECK_INT(CHECK_RUN(&out, path), 0);
        CHECK(strstr(buf_text(&out), ends[dead]) != NULL);
        buf_release(&out);
    }
    write_text(in_dir("failed.jsonl"),
               "{\"ordeal-history\":1,\"meta\":{\"scenario\":\"x\"}}\n"
               "{\"time\":1,\"type\":\"note\",\"f\":\"phase\"}\n");
    CHECK(unlink(history) == 0);
    CHECK(rename(in_dir("failed.jsonl"), history) == 0);
    CHECK_INT(CHECK_RUN(&out, path), 2);
    CHECK(strstr(buf_text(&out), "nothing was tested") != NULL);
    CHECK(strstr(buf_text(&out), "died in phase 'load'") != NULL);
    buf_release(&out);
}

int
main(void)
{
    struct error err;

    if (mkdtemp(dir) == NULL)
        return 99;
    RUN(test_valid_and_invalid);
    RUN(test_known_runs);
    RUN(test_no_option_hides_a_violation);
    RUN(test_bundles_are_compared);
    RUN(test_certificate_of_a_bundle);
    RUN(test_unfinished_runs);
    RUN(test_json);
    RUN(test_bundle_and_unsealed);
    RUN(test_damage_is_unknown);
    RUN(test_foreign_history);
    RUN(test_model_found_out);
    RUN(test_initial_of_registers);
    RUN(test_pipe);
    RUN(test_core_is_a_history);
    RUN(test_unknown_is_certified);
    RUN(test_models_are_guessed);
    RUN(test_foreign_usage);
    RUN(test_usage);
    dir_remove(dir, &err);
    return tap_done();
}
