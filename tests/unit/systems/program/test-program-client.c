/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients that are programs of a user's: what they answer is taken over, and
 * one that hangs, dies, writes nonsense or too much costs one attempt.  Those
 * that are asked for the status of nodes stay, if they can.
 */
#include "config.h"

#include <signal.h>
#include <sys/wait.h>

#include "base/file.h"
#include "base/process.h"
#include "nodes/cluster.h"
#include "systems/program/program.h"
#include "tests/lib/tap.h"

struct fixture {
    char dir[64];
    struct dialer dialer;
    struct cluster cluster;
    struct system *system;
    struct client *client;
    struct arena arena;
};

static bool
way(struct dialer *d, unsigned node, uint16_t port, int from,
    struct dial_way *ret)
{
    *ret = (struct dial_way){.port = (uint16_t)(port + node)};
    snprintf(ret->address, sizeof(ret->address), "127.0.0.1");
    return true;
}

/* The program is a shell that answers the first line, then does this for each
 * other. */
static void
setup_cluster(struct fixture *f, const char *loop)
{
    json_t *params = json_pack(
        "{s:o, s:[i]}", "client",
        json_sprintf("read -r first; echo $$ >>started; "
                     "echo '{\"protocol\":1}'; asked=0; "
                     "while read -r line; do asked=$((asked + 1)); %s; done",
                     loop),
        "ports", 7000);
    struct error err = {0};

    memset(f, 0, sizeof(*f));
    snprintf(f->dir, sizeof(f->dir), "run.XXXXXX");
    CHECK(mkdtemp(f->dir) != NULL);
    f->dialer.way = way;
    f->cluster = (struct cluster){.node_count = 2, .dialer = &f->dialer};
    snprintf(f->cluster.runtime_dir, sizeof(f->cluster.runtime_dir), "%s",
             f->dir);
    for (unsigned i = 0; i < 2; i++)
        snprintf(f->cluster.nodes[i].name, 3, "n%u", i + 1);
    f->system = system_new("mine", params, &err);
    json_decref(params);
    unlink("started");
}

static void
setup(struct fixture *f, const char *loop)
{
    struct error err = {0};

    setup_cluster(f, loop);
    f->client = program_client_new(f->system, &f->cluster, "register", 0, &err);
    if (f->client == NULL)
        printf("# %s\n", err.text);
}

static void
teardown(struct fixture *f)
{
    struct error err = {0};

    if (f->client != NULL)
        f->client->ops->free(f->client);
    cluster_release(&f->cluster);
    system_free(f->system);
    arena_release(&f->arena);
    dir_remove(f->dir, &err);
}

static struct attempt_result
ask_for(struct fixture *f, unsigned node, int64_t timeout_ns)
{
    struct operation op = {.function = "cas", .id = {1, 2}, .mutation = true};
    struct attempt_result r;

    fields_set_int(&f->arena, &op.args, "key", 3);
    f->client->ops->invoke(f->client, &op, node, timeout_ns, &f->arena, &r);
    return r;
}

static struct attempt_result
ask(struct fixture *f, unsigned node)
{
    return ask_for(f, node, 30 * NS_PER_S);
}

static void
check_doubt(struct fixture *f, const char *error)
{
    bool hangs = strcmp(error, "client_silent") == 0;
    struct attempt_result r = ask_for(f, 0, (hangs ? 1 : 30) * NS_PER_S);

    CHECK_INT(r.kind, EVENT_UNKNOWN);
    CHECK_STR(r.error, error);
}

static char *
log_of(struct fixture *f)
{
    CLEANUP_FREE char *path = xasprintf("%s/clients/client-0.log", f->dir);
    struct error err = {0};

    return file_read(path, 1 << 20, NULL, &err);
}

static void
test_answers_are_taken_over(void)
{
    struct fixture f;
    struct attempt_result r;
    int64_t value = 0;

    setup(&f, "case $asked in "
              "1) echo '{\"id\":1,\"outcome\":\"ok\",\"result\":{\"value\":7},"
              "\"position\":[2,9],\"term\":2}';; "
              "2) echo '{\"id\":2,\"outcome\":\"fail\",\"error\":\"full\","
              "\"again\":false}';; "
              "*) echo '{\"id\":3,\"outcome\":\"fail\",\"redirect\":\"n2\"}';; "
              "esac");
    CHECK(f.client != NULL);
    r = ask(&f, 0);
    CHECK_INT(r.kind, EVENT_OK);
    CHECK(fields_int(&r.fields, "value", &value));
    CHECK_INT(value, 7);
    CHECK(r.position.known);
    CHECK_INT(r.position.term, 2);
    CHECK_INT(r.position.index, 9);
    r = ask(&f, 0);
    CHECK_INT(r.kind, EVENT_FAIL);
    CHECK_STR(r.error, "full");
    CHECK(!r.again);
    r = ask(&f, 0);
    CHECK_INT(r.kind, EVENT_FAIL);
    CHECK(r.again);
    CHECK_INT(r.redirect, 1);
    teardown(&f);
}

/* What it is sent comes back on standard error. */
static void
test_a_question_says_all(void)
{
    static const char expected[] =
        "{\"id\":1,\"function\":\"cas\",\"args\":{\"key\":3},\"node\":\"n2\","
        "\"host\":\"127.0.0.1\",\"port\":7001,\"timeout_ms\":30000,"
        "\"operation\":\"00000000000000010000000000000002\"}\n";
    CLEANUP_FREE char *said = NULL;
    struct fixture f;

    setup(&f, "echo \"$line\" >&2; sleep 0.1; "
              "echo '{\"id\":1,\"outcome\":\"ok\"}'");
    CHECK(f.client != NULL);
    CHECK_INT(ask(&f, 1).kind, EVENT_OK);
    said = log_of(&f);
    CHECK_STR(said, expected);
    teardown(&f);
}

/* Each costs one attempt; the next has a new program, whose count is new. */
static void
test_misbehaviour_costs_an_attempt(void)
{
    static const struct {
        const char *does, *error;
    } programs[] = {
        {"sleep 99", "client_silent"},
        {"exit 3", "client_ended"},
        {"echo hello", "client_nonsense"},
        {"echo '{\"id\":99,\"outcome\":\"ok\"}'", "client_nonsense"},
        {"echo '{\"id\":'$asked',\"outcome\":\"done\"}'", "client_nonsense"},
        {"echo '{\"id\":'$asked',\"outcome\":\"ok\",\"results\":{}}'",
         "client_nonsense"},
    };

    for (size_t i = 0; i < ARRAY_LEN(programs); i++) {
        CLEANUP_FREE char *loop =
            xasprintf("[ -e once ] || { >once; %s; }; "
                      "echo '{\"id\":2,\"outcome\":\"ok\"}'",
                      programs[i].does);
        CLEANUP_FREE char *said = NULL;
        struct fixture f;

        setup(&f, loop);
        CHECK(f.client != NULL);
        check_doubt(&f, programs[i].error);
        CHECK_INT(ask(&f, 0).kind, EVENT_OK);
        said = log_of(&f);
        CHECK(strstr(said, "question 1 has no answer") != NULL);
        teardown(&f);
        unlink("once");
    }
}

/* An answer too many is not that of the next question. */
static void
test_an_answer_too_many(void)
{
    struct fixture f;

    setup(&f, "echo '{\"id\":1,\"outcome\":\"ok\"}'; "
              "echo '{\"id\":1,\"outcome\":\"ok\"}'");
    CHECK(f.client != NULL);
    CHECK_INT(ask(&f, 0).kind, EVENT_OK);
    check_doubt(&f, "client_nonsense");
    teardown(&f);
}

static void
test_words_are_bounded(void)
{
    CLEANUP_FREE char *said = NULL;
    struct fixture f;

    setup(&f, "head -c 300000 /dev/zero | tr '\\0' x >&2; "
              "echo '{\"id\":'$asked',\"outcome\":\"ok\"}'");
    CHECK(f.client != NULL);
    CHECK_INT(ask(&f, 0).kind, EVENT_OK);
    said = log_of(&f);
    CHECK(strlen(said) > 60000 && strlen(said) < 70000);
    teardown(&f);
}

static void
test_one_that_cannot_start(void)
{
    struct fixture f;
    struct error err = {0};
    json_t *params =
        json_pack("{s:s, s:[i]}", "client", "no-such-program", "ports", 7000);

    setup(&f, "true");
    system_free(f.system);
    f.system = system_new("mine", params, &err);
    json_decref(params);
    CHECK(program_client_new(f.system, &f.cluster, "register", 0, &err) ==
          NULL);
    CHECK(strstr(err.text, "no-such-program") != NULL);
    teardown(&f);
}

/* It and what it started end with a driver that is killed. */
static void
test_nothing_outlives_the_driver(void)
{
    struct fixture f;
    CLEANUP_FREE char *path = NULL;
    CLEANUP_FREE char *text = NULL;
    struct error err = {0};
    uint64_t ticks;
    pid_t driver;
    int pids[2] = {0}, tries = 0;

    memset(&f, 0, sizeof(f));
    driver = fork();
    if (driver == 0) {
        setup(&f, "sleep 99 & echo $$ $! >pids.tmp; mv pids.tmp pids; sleep 9");
        ask(&f, 0);
        _exit(0);
    }
    /* The child's directory is its own: it works in ours. */
    path = xstrdup("pids");
    while (!path_exists(path) && tries++ < 2000)
        clock_sleep_ns(clock_monotonic(), 10 * NS_PER_MS);
    kill(driver, SIGKILL);
    waitpid(driver, NULL, 0);
    text = file_read(path, 100, NULL, &err);
    unlink(path);
    CHECK(text != NULL && sscanf(text, "%d %d", &pids[0], &pids[1]) == 2);
    for (int i = 0; i < 2; i++) {
        for (tries = 0; process_start_ticks(pids[i], &ticks) && tries < 1000;
             tries++)
            clock_sleep_ns(clock_monotonic(), 10 * NS_PER_MS);
        CHECK(!process_start_ticks(pids[i], &ticks));
    }
}

static void
check_value(struct fixture *f, const char *expected)
{
    struct attempt_result r = ask(f, 0);
    json_auto_t *json = fields_to_json(&r.fields);
    CLEANUP_FREE char *text = json_dumps(json, JSON_COMPACT);

    CHECK_STR(text, expected);
}

/* Stores that keep texts answer with texts. */
static void
test_texts_of_numbers_are_numbers(void)
{
    struct fixture f;

    setup(&f, "case $asked in "
              "1) r='{\"value\":\"38654705665\",\"token\":\"7\"}';; "
              "2) r='{\"value\":[[\"r\",\"3\",[\"-1\",\"0\",null]]]}';; "
              "*) r='{\"value\":[\"\",\"-\",\"007\",\"1e3\",\"7 \","
              "\"99999999999999999999\"]}';; "
              "esac; echo \"{\\\"id\\\":$asked,\\\"outcome\\\":"
              "\\\"ok\\\",\\\"result\\\":$r}\"");
    CHECK(f.client != NULL);
    check_value(&f, "{\"value\":38654705665,\"token\":\"7\"}");
    check_value(&f, "{\"value\":[[\"r\",3,[-1,0,null]]]}");
    check_value(&f, "{\"value\":[\"\",\"-\",\"007\",\"1e3\",\"7 \","
                    "\"99999999999999999999\"]}");
    teardown(&f);
}

static void
test_a_read_needs_its_value(void)
{
    static const struct {
        const char *capability, *function, *result;
        bool good;
    } cases[] = {
        {"register", "read", "{\"value\":null}", true},
        {"register", "read", "{}", false},
        {"register", "read", "{\"val\":7}", false},
        {"register", "cas", "{\"code\":\"value_mismatch\"}", true},
        {"kv", "get", "{}", false},
        {"unique_ids", "generate", "{\"id\":1}", false},
        {"set", "read", "{}", true},
        {"set", "read", "{\"members\":[1]}", false},
        {"queue", "dequeue", "{\"empty\":true}", true},
        {"queue", "dequeue", "{\"Value\":3}", false},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        json_auto_t *json = json_loads(cases[i].result, 0, NULL);
        const struct operation op = {.function = cases[i].function};
        struct arena a = {0};
        struct fields result = {0};
        struct error err = {0};

        CHECK_OK(fields_from_json(&a, json, &result, &err), &err);
        CHECK_INT(program_take_value(cases[i].capability, &op, &a, &result) ==
                      NULL,
                  cases[i].good);
        arena_release(&a);
    }
}

static void
test_only_a_success_is_a_grant(void)
{
    enum { KEPT, FAILED, INVALID };
    static const struct {
        const char *capability, *function, *result;
        int expected;
    } cases[] = {
        {"lock", "acquire", "{\"code\":\"ok\",\"cached\":false}", KEPT},
        {"lock", "acquire", "{\"code\":\"refused\"}", FAILED},
        {"lease", "renew", "{\"code\":\"refused\"}", FAILED},
        {"set", "add", "{\"code\":\"refused\"}", FAILED},
        {"register", "cas", "{\"code\":\"refused\"}", FAILED},
        {"bank", "transfer", "{\"code\":\"refused\"}", KEPT},
        {"reservations", "reserve", "{\"code\":\"refused\"}", KEPT},
        {"slots", "allocate", "{\"code\":\"refused\",\"value\":0}", KEPT},
        {"register", "cas", "{\"code\":\"value_mismatch\"}", KEPT},
        {"register", "write", "{\"code\":\"value_mismatch\"}", INVALID},
        {"lease", "acquire", "{\"code\":\"busy\"}", INVALID},
        {"reservations", "reserve", "{\"code\":409}", INVALID},
        {"reservations", "reserve", "{\"granted\":false}", INVALID},
        {"lock", "acquire", "{\"status\":\"denied\"}", INVALID},
        {"lock", "acquire", "{\"locked\":false}", INVALID},
        {"lock", "acquire", "{\"acquired\":0}", INVALID},
        {"lock", "release", "{\"locked\":false}", KEPT},
        {"reservations", "reserve", "{\"confirmed\":false}", KEPT},
        {"lock", "acquire", "{\"error\":\"held\"}", INVALID},
        {"allocator", "reserve", "{\"code\":\"resource_busy\"}", KEPT},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        json_auto_t *json = json_loads(cases[i].result, 0, NULL);
        const struct operation op = {.function = cases[i].function,
                                     .mutation = true};
        CLEANUP(arena_release) struct arena a = {0};
        struct attempt_result r = {.kind = EVENT_OK};
        struct error err = {0};
        const char *why;

        CHECK_OK(fields_from_json(&a, json, &r.fields, &err), &err);
        why = program_take_code(cases[i].capability, NULL, &op, &a, &r);
        CHECK_INT(why != NULL            ? INVALID
                  : r.kind == EVENT_FAIL ? FAILED
                                         : KEPT,
                  cases[i].expected);
        if (strcmp(op.function, "allocate") == 0)
            CHECK_INT(fields_get(&r.fields, "value")->type, VALUE_NULL);
    }
}

/* ---- the status of nodes ---- */

#define STATUS_OK "echo '{\"id\":'$asked',\"outcome\":\"ok\"}'"

static void
setup_status(struct fixture *f, const char *loop)
{
    setup_cluster(f, loop);
    cluster_may_keep(&f->cluster);
}

static enum event_kind
ask_status(struct fixture *f, unsigned node, int64_t timeout_ns)
{
    struct attempt_result r = {.kind = EVENT_FAIL};
    struct error err = {0};

    CHECK_INT(program_ask_status(f->system, &f->cluster, node, timeout_ns,
                                 &f->arena, &r, &err),
              0);
    return r.kind;
}

/* How many programs were started; the last one's pid. */
static int
started(pid_t *ret_last)
{
    struct error err = {0};
    CLEANUP_FREE char *pids = file_read("started", 1 << 16, NULL, &err);
    int count = 0;

    for (const char *pid = pids; pid != NULL && *pid != '\0'; count++) {
        char *end;

        *ret_last = (pid_t)strtol(pid, &end, 10);
        pid = end + 1;
    }
    return count;
}

static void
test_status_programs_stay(void)
{
    struct fixture f;
    uint64_t ticks;
    pid_t last = 0;

    setup_status(&f, STATUS_OK);
    for (int i = 0; i < 10; i++)
        CHECK_INT(ask_status(&f, i % 2, 30 * NS_PER_S), EVENT_OK);
    CHECK_INT(started(&last), 2);
    kill(last, SIGKILL);
    CHECK_INT(ask_status(&f, 0, 30 * NS_PER_S), EVENT_OK);
    CHECK_INT(ask_status(&f, 1, 30 * NS_PER_S), EVENT_OK);
    CHECK_INT(ask_status(&f, 1, 30 * NS_PER_S), EVENT_OK);
    CHECK_INT(started(&last), 3);
    CHECK(process_start_ticks(last, &ticks));
    teardown(&f);
    CHECK(!process_start_ticks(last, &ticks));
}

static void
test_reset_drops_status_programs_and_logs(void)
{
    CLEANUP_FREE char *logs = NULL;
    struct error err = {0};
    struct fixture f;
    uint64_t ticks;
    pid_t last = 0;

    setup_status(&f, STATUS_OK);
    logs = xasprintf("%s/" SYSTEM_CLIENTS_DIR, f.dir);
    CHECK_INT(ask_status(&f, 0, 30 * NS_PER_S), EVENT_OK);
    CHECK_INT(started(&last), 1);
    CHECK(path_exists(logs));
    CHECK_OK(system_reset(f.system, &f.cluster, &err), &err);
    CHECK(!process_start_ticks(last, &ticks));
    CHECK(!path_exists(logs));
    CHECK_INT(ask_status(&f, 0, 30 * NS_PER_S), EVENT_OK);
    CHECK_INT(started(&last), 2);
    teardown(&f);
}

/* As the protocol was released, one question each was all they were asked. */
static void
test_status_of_programs_that_answer_once(void)
{
    static const char *const then[] = {
        "exit 0",
        "read -r line; exit 0",
        "read -r line; echo '{\"id\":1,\"outcome\":\"ok\"}'",
        "read -r line; sleep 99",
    };

    for (size_t i = 0; i < ARRAY_LEN(then); i++) {
        CLEANUP_FREE char *loop = xasprintf(STATUS_OK "; %s", then[i]);
        struct fixture f;
        pid_t last;

        setup_status(&f, loop);
        for (int n = 0; n < 4; n++)
            CHECK_INT(ask_status(&f, 0, 10 * NS_PER_S), EVENT_OK);
        CHECK_INT(started(&last), 4);
        teardown(&f);
    }
}

/* It says that a node is down which serves, for its connection is gone. */
static void
test_status_from_another_program(void)
{
    struct fixture f;
    pid_t last;
    int tries = 0;

    setup_status(&f, "[ $asked -eq 1 ] || { "
                     "echo '{\"id\":'$asked',\"outcome\":\"fail\"}'; "
                     "continue; }; " STATUS_OK);
    CHECK_INT(ask_status(&f, 0, 30 * NS_PER_S), EVENT_OK);
    while (ask_status(&f, 0, 30 * NS_PER_S) != EVENT_OK && tries++ < 6000)
        clock_sleep_ns(clock_monotonic(), 10 * NS_PER_MS);
    CHECK_INT(started(&last), 2);
    teardown(&f);
}

int
main(void)
{
    char dir[] = "/tmp/ordeal-test.XXXXXX";
    struct error err = {0};

    signal(SIGPIPE, SIG_IGN);
    if (mkdtemp(dir) == NULL || chdir(dir) < 0)
        return 99;
    RUN(test_answers_are_taken_over);
    RUN(test_texts_of_numbers_are_numbers);
    RUN(test_a_read_needs_its_value);
    RUN(test_only_a_success_is_a_grant);
    RUN(test_a_question_says_all);
    RUN(test_misbehaviour_costs_an_attempt);
    RUN(test_an_answer_too_many);
    RUN(test_words_are_bounded);
    RUN(test_one_that_cannot_start);
    RUN(test_nothing_outlives_the_driver);
    RUN(test_status_programs_stay);
    RUN(test_reset_drops_status_programs_and_logs);
    RUN(test_status_of_programs_that_answer_once);
    RUN(test_status_from_another_program);
    dir_remove(dir, &err);
    return tap_done();
}
