/* SPDX-License-Identifier: Apache-2.0 */
/* The delay of an exit's note, with a scripted console on a virtual clock. */
#include "config.h"

#include <semaphore.h>

#include "agent/follow.h"
#include "base/file.h"
#include "deployment/monitor.h"
#include "nodes/machine.h"
#include "tests/lib/tap.h"

#define KILLED "init: service db: pid 7 ended, signal 9\n"

/* One read of the console. A script ends with the read that has a line. */
struct step {
    int64_t took_ms;
    const char *text; /* NULL: the read fails */
};

static const struct step *script;
static _Atomic int64_t virtual_ns;
static sem_t script_ended;
static bool host_keeps_console;

static int64_t
read_clock(struct clock *clock)
{
    return virtual_ns;
}

static const char *
play_step(void)
{
    const struct step *step = script;

    if (step == NULL)
        return "";
    virtual_ns += step->took_ms * NS_PER_MS;
    script = step->text != NULL && step->text[0] != '\0' ? NULL : step + 1;
    if (script == NULL)
        sem_post(&script_ended);
    return step->text;
}

static char *
read_console(struct provider *p, unsigned node, size_t *ret_len,
             struct error *err)
{
    const char *text = play_step();

    if (text == NULL) {
        error_set(err, ERROR_TRANSIENT, "timed out");
        return NULL;
    }
    *ret_len = strlen(text);
    return xstrdup(text);
}

static int
exec_on_node(struct remote *r, const char *const argv[],
             const struct exec_options *options, struct exec_result *ret,
             struct error *err)
{
    const char *text =
        host_keeps_console || strcmp(argv[1], "follow") != 0 ? "" : play_step();

    if (text == NULL)
        return error_set(err, ERROR_TRANSIENT, "timed out");
    ret->status = 0;
    if (text[0] != '\0')
        buf_printf(&ret->out, "%d 0 %zu 0 1 1 %zu\n" FOLLOW_CONSOLE "%s",
                   FOLLOW_NEW, strlen(text), strlen(FOLLOW_CONSOLE), text);
    return 0;
}

static void
close_remote(struct remote *r)
{
}

static void
record_script(struct history_writer *history, struct clock *clock)
{
    static const struct service service = {.name = "db", .log = "db.log"};
    static const struct system system = {.services = &service,
                                         .service_count = 1};
    static const struct remote_ops remote = {.exec = exec_on_node,
                                             .close = close_remote};
    static const struct machine_ops machine = {.console = read_console};
    const struct provider_ops ops = {
        .remote = &remote, .machine = host_keeps_console ? &machine : NULL};
    struct deployment d = {
        .spec.system = &system,
        .runtime_dir = "/tmp",
        .provider = {
            .ops = &ops,
            .clock = clock,
            .cluster = {.node_count = 1,
                        .nodes = {{.name = "n1", .endpoint.node = "n1"}}}}};
    struct monitor *m = monitor_new(&d, history, "/dev/null", clock);

    sem_wait(&script_ended);
    monitor_free(m);
}

/* Returns the delay that the exit's note admits, or -1 without a note. */
static int64_t
measure_delay_ms(const struct step *steps)
{
    char dir[] = "/tmp/ordeal-monitor-XXXXXX";
    CLEANUP_FREE char *path = xasprintf("%s/history", mkdtemp(dir));
    struct clock clock = {.now_ns = read_clock};
    json_auto_t *meta = json_object();
    struct error err = {0};
    struct history_writer *history =
        history_writer_open(path, meta, &clock, &err);
    struct history_reader *reader;
    int64_t late_ms = -1;
    struct event e;

    CHECK(history != NULL);
    script = steps;
    record_script(history, &clock);
    CHECK_OK(history_seal(history, &err), &err);
    reader = history_reader_open(path, &err);
    CHECK(reader != NULL);
    while (history_next(reader, &e, &err) == 1)
        if (strcmp(e.function, "exit") == 0)
            late_ms = fields_number(&e.fields, "late_ns") / NS_PER_MS;
    history_reader_free(reader);
    CHECK_OK(dir_remove(dir, &err), &err);
    return late_ms;
}

static void
check_delays(void)
{
    static const struct step prompt[] = {{9000, ""}, {10, ""}, {10, KILLED}};
    static const struct step outage[] = {
        {9000, ""}, {10, ""}, {20000, NULL}, {30000, KILLED}};
    static const struct step stale[] = {{9000, ""}, {15000, ""}, {10, KILLED}};

    CHECK_INT(measure_delay_ms(prompt), 0);
    CHECK_INT(measure_delay_ms(outage), 50010);
    CHECK_INT(measure_delay_ms(stale), 15010);
}

static void
test_a_console_that_is_read_through_its_node(void)
{
    host_keeps_console = false;
    check_delays();
}

static void
test_a_console_that_the_host_keeps(void)
{
    host_keeps_console = true;
    check_delays();
}

int
main(void)
{
    sem_init(&script_ended, 0, 0);
    RUN(test_a_console_that_is_read_through_its_node);
    RUN(test_a_console_that_the_host_keeps);
    return tap_done();
}
