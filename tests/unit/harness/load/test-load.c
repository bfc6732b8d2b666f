/* SPDX-License-Identifier: Apache-2.0 */
/* The runner of client threads, over a system whose attempts are scripted. */
#include "config.h"

#include <dirent.h>
#include <malloc.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include "harness/load/load.h"
#include "harness/load/throttle.h"
#include "systems/downstream/service.h"
#include "tests/lib/fake-system.h"
#include "tests/lib/tap.h"
#include "tests/lib/virtual-clock.h"
#include "workloads/fill.h"

struct fixture {
    char dir[64], path[96];
    struct cluster cluster;
    struct workload *workload;
    struct history_writer *history;
    struct load *load;
};

static void
setup(struct fixture *f, unsigned client_count, double rate,
      const struct load_options *extra)
{
    struct load_options o = extra != NULL ? *extra : (struct load_options){0};
    struct error err = {0};
    json_t *meta = json_object();
    json_t *params = json_pack("{s:i}", "tick_spacing_ms", 10);

    fake_reset();
    fake_cluster(&f->cluster, 3);
    snprintf(f->dir, sizeof(f->dir), "test-load-XXXXXX");
    CHECK(mkdtemp(f->dir) != NULL);
    snprintf(f->path, sizeof(f->path), "%s/history.ordeal", f->dir);
    f->history = history_writer_open(f->path, meta, clock_monotonic(), &err);
    CHECK(f->history != NULL);
    /* Ids are used again on purpose only where they are remembered. */
    if (o.system != NULL)
        json_object_set_new(params, "weights",
                            json_pack("{s:i, s:i, s:i}", "repeat", 0, "reuse",
                                      0, "reuse_late", 0));
    if (o.system == NULL)
        o.system = &fake_system;
    f->workload = o.workload != NULL ? o.workload
                                     : workload_reservation_contention_ops.new_(
                                           params, 7, client_count, &err);
    CHECK(f->workload != NULL);
    o.cluster = &f->cluster;
    o.workload = f->workload;
    o.history = f->history;
    o.clock = clock_monotonic();
    o.seed = 7;
    o.client_count = client_count;
    o.rate = rate;
    f->load = load_new(&o, &err);
    CHECK(f->load != NULL);
    json_decref(meta);
    json_decref(params);
}

static void
teardown(struct fixture *f)
{
    load_free(f->load);
    f->workload->ops->free(f->workload);
    history_writer_abandon(f->history);
    unlink(f->path);
    rmdir(f->dir);
}

static int64_t
in_ms(int64_t ms)
{
    return clock_now_ns(clock_monotonic()) + ms * NS_PER_MS;
}

static void
run_for_ms(struct fixture *f, int64_t ms)
{
    struct error err = {0};

    CHECK_OK(load_setup(f->load, in_ms(2000), &err), &err);
    CHECK_OK(load_start(f->load, in_ms(ms), &err), &err);
    CHECK_OK(load_join(f->load, &err), &err);
}

/* What a history says, counted; each attempt is checked to be well formed. */
struct tally {
    uint64_t invokes, completions, by_kind[EVENT_KIND_COUNT];
    uint64_t retries, processes_max, views;
};

#define OPEN_MAX_PROCESSES 4096

static void
seal_and_tally(struct fixture *f, struct tally *ret)
{
    static struct event open[OPEN_MAX_PROCESSES];
    static char functions[OPEN_MAX_PROCESSES][32];
    struct history_reader *r;
    struct error err = {0};
    struct event e;
    int more;

    memset(ret, 0, sizeof(*ret));
    memset(open, 0, sizeof(open));
    CHECK_OK(history_seal(f->history, &err), &err);
    f->history = NULL;
    r = history_reader_open(f->path, &err);
    CHECK(r != NULL);
    while ((more = history_next(r, &e, &err)) == 1) {
        ret->by_kind[e.kind]++;
        if (e.kind == EVENT_NOTE) {
            ret->views += strcmp(e.function, "view") == 0;
            continue;
        }
        CHECK(e.process < OPEN_MAX_PROCESSES);
        CHECK(e.attempt > 0 && e.node != NULL);
        if (e.process > ret->processes_max)
            ret->processes_max = e.process;
        if (e.kind == EVENT_INVOKE) {
            /* One operation at a time in a process. */
            CHECK(open[e.process].attempt == 0);
            CHECK(fields_get(&e.fields, "client") != NULL);
            open[e.process] = e;
            snprintf(functions[e.process], 32, "%s", e.function);
            ret->invokes++;
            ret->retries += e.attempt > 1;
            continue;
        }
        CHECK_INT(open[e.process].attempt, e.attempt);
        CHECK(id128_equal(open[e.process].operation, e.operation));
        CHECK_STR(e.function, functions[e.process]);
        open[e.process].attempt = 0;
        ret->completions++;
    }
    CHECK_INT(more, 0);
    history_reader_free(r);
}

static void
test_every_attempt_is_recorded(void)
{
    struct load_stats stats;
    struct tally tally;
    struct fixture f;

    setup(&f, 4, 400, NULL);
    run_for_ms(&f, 800);
    load_stats(f.load, &stats);
    seal_and_tally(&f, &tally);
    CHECK_INT(tally.invokes, fake.requests);
    CHECK_INT(tally.completions, fake.requests);
    CHECK_INT(tally.by_kind[EVENT_OK], stats.attempts[EVENT_OK]);
    CHECK_INT(tally.by_kind[EVENT_UNKNOWN], 0);
    CHECK_INT(stats.primary >= 0, 1);
    CHECK_INT(stats.leader_changes, 0);
    CHECK_INT(tally.views, 1);
    CHECK(stats.duplicates > 0);
    CHECK(stats.operations > 100);
    teardown(&f);
}

static enum fake_fate
fate_two_of_three_are_lost(const struct operation *op, unsigned node,
                           uint64_t request)
{
    static const enum fake_fate fates[] = {FAKE_EXECUTE_SILENTLY, FAKE_LOSE,
                                           FAKE_ANSWER};

    return fates[request % 3];
}

static void
test_unknown_attempts_are_retried_with_their_id(void)
{
    struct load_stats stats;
    struct tally tally;
    struct fixture f;

    setup(&f, 4, 0, NULL);
    fake.fate = fate_two_of_three_are_lost;
    run_for_ms(&f, 800);
    load_stats(f.load, &stats);
    seal_and_tally(&f, &tally);
    CHECK_INT(tally.invokes, fake.requests);
    CHECK(stats.attempts[EVENT_UNKNOWN] > 20);
    CHECK(stats.retries > 20);
    CHECK(tally.retries >= stats.retries);
    /* Only what the window's end cut off may be open. */
    CHECK(stats.given_up <= 4);
    teardown(&f);
}

static enum fake_fate
fate_only_the_primary_answers(const struct operation *op, unsigned node,
                              uint64_t request)
{
    if (request == 100) {
        fake.primary = 2;
        fake.term = 4;
    }
    return node == fake.primary ? FAKE_ANSWER : FAKE_NOT_PRIMARY;
}

static enum fake_fate
fate_only_the_last_answers(const struct operation *, unsigned node, uint64_t)
{
    return node == 2 ? FAKE_ANSWER : FAKE_NOT_READY;
}

static void
test_a_client_that_stays_finds_the_primary_by_reads(void)
{
    struct load_sweep_result sweep;
    struct error err = {0};
    struct fixture f;

    setup(&f, 1, 0, NULL);
    f.workload->stay = true;
    fake.fate = fate_only_the_last_answers;
    CHECK_OK(load_sweep(f.load, in_ms(60000), &sweep, &err), &err);
    CHECK(sweep.read > 0);
    CHECK_INT(sweep.missed, 0);
    teardown(&f);
}

static void
test_redirects_are_followed(void)
{
    struct load_stats stats;
    struct tally tally;
    struct fixture f;

    setup(&f, 4, 0, NULL);
    fake.primary = 1;
    fake.fate = fate_only_the_primary_answers;
    run_for_ms(&f, 500);
    load_stats(f.load, &stats);
    seal_and_tally(&f, &tally);
    CHECK_INT(stats.primary, 2);
    CHECK_INT(load_primary(f.load), 2);
    CHECK_INT(stats.leader_changes, 1);
    CHECK_INT(stats.term, 4);
    CHECK_INT(tally.views, 2);
    /* Only reads asked elsewhere on purpose end with a refusal. */
    CHECK(stats.operations > 4 * stats.refused);
    teardown(&f);
}

static void
test_two_primaries_owe_no_reads_after_the_heal(void)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct operation op = {.function = "get_resource"};
    struct load_faults faults = {0};
    struct load_answer answer;
    struct error err = {0};
    struct fixture f;

    setup(&f, 1, 0, &(struct load_options){.faults = &faults});
    fields_set_int(&a, &op.args, "resource", 1);
    fields_set_string(&a, &op.args, "claim", "linearizable");
    for (int healed = 0; healed < 2; healed++) {
        faults.active = !healed;
        for (int i = 0; i < 30; i++)
            CHECK_OK(load_ask(f.load, &op, i % 2, &answer, &err), &err);
        CHECK_INT(load_serving_nodes(f.load, false), healed ? 3 : 0);
    }
    teardown(&f);
}

static void
test_a_survey_finds_the_nodes_that_owe_reads(void)
{
    for (int followers_refuse = 0; followers_refuse < 2; followers_refuse++) {
        struct error err = {0};
        struct fixture f;

        setup(&f, 1, 0, NULL);
        fake.fate = followers_refuse ? fate_only_the_primary_answers : NULL;
        CHECK_OK(load_setup(f.load, in_ms(2000), &err), &err);
        CHECK_OK(load_survey(f.load, &err), &err);
        CHECK_INT(load_serving_nodes(f.load, false), followers_refuse ? 0 : 7);
        teardown(&f);
    }
}

static bool fate_healed;
static int64_t fate_slot;

static enum fake_fate
fate_executes_but_never_answers(const struct operation *op, unsigned node,
                                uint64_t request)
{
    if (fate_healed || strcmp(op->function, "create_resource") == 0)
        return FAKE_ANSWER;
    return FAKE_EXECUTE_SILENTLY;
}

/* Asked by a person, of whom the workload knows nothing. */
static void
test_an_operation_by_hand_is_recorded_and_resolved(void)
{
    struct load_options extra = {.give_up_ns = 100 * NS_PER_MS};
    struct operation op = {
        .id = {1, 2}, .function = "reserve", .mutation = true};
    struct load_resolve_result resolved;
    struct load_answer answer;
    struct error err = {0};
    struct tally tally;
    struct fixture f;
    struct arena a;

    setup(&f, 4, 0, &extra);
    run_for_ms(&f, 100);
    arena_init(&a);
    fields_set_int(&a, &op.args, "resource", 1);
    fields_set_int(&a, &op.args, "holder", 99);
    fields_set_int(&a, &op.args, "ttl", 5);
    fate_healed = false;
    fake.fate = fate_executes_but_never_answers;
    CHECK_OK(load_ask(f.load, &op, 2, &answer, &err), &err);
    CHECK_INT(answer.result.kind, EVENT_UNKNOWN);
    CHECK_INT(answer.node, 2);
    fate_healed = true;
    CHECK_OK(load_resolve(f.load, in_ms(1000), &resolved, &err), &err);
    CHECK_INT(resolved.unresolved, 0);
    op.id.lo++;
    CHECK_OK(load_ask(f.load, &op, -1, &answer, &err), &err);
    CHECK_INT(answer.result.kind, EVENT_OK);
    arena_release(&a);
    seal_and_tally(&f, &tally);
    CHECK_INT(tally.invokes, fake.requests);
    teardown(&f);
}

static void
test_given_up_operations_are_resolved(void)
{
    struct load_options extra = {.give_up_ns = 100 * NS_PER_MS};
    struct load_resolve_result resolved;
    struct load_sweep_result sweep;
    struct load_stats stats;
    struct error err = {0};
    struct tally tally;
    struct fixture f;
    uint64_t executions;

    setup(&f, 4, 0, &extra);
    fate_healed = false;
    fake.fate = fate_executes_but_never_answers;
    run_for_ms(&f, 700);
    load_stats(f.load, &stats);
    CHECK(stats.given_up >= 8);
    fate_healed = true;
    executions = fake.executions;
    CHECK_OK(load_sweep(f.load, in_ms(2000), &sweep, &err), &err);
    CHECK_INT(sweep.missed, 0);
    CHECK(sweep.read >= 8);
    CHECK_OK(load_resolve(f.load, in_ms(2000), &resolved, &err), &err);
    CHECK_INT(resolved.resolved, stats.given_up);
    CHECK_INT(resolved.unresolved, 0);
    CHECK_INT(fake.executions, executions);
    CHECK_OK(load_resolve(f.load, in_ms(2000), &resolved, &err), &err);
    CHECK_INT(resolved.resolved, 0);
    seal_and_tally(&f, &tally);
    /* Every operation given up retired its process. */
    CHECK(tally.processes_max >= 4 + stats.given_up);
    teardown(&f);
}

static enum fake_fate
fate_full_until_a_tick(const struct operation *op, unsigned node,
                       uint64_t request)
{
    if (node != fake.primary)
        return FAKE_NOT_PRIMARY;
    if (!op->mutation || strcmp(op->function, "create_resource") == 0)
        return FAKE_ANSWER;
    if (!fate_healed)
        return FAKE_LOSE;
    return fake.slot == fate_slot ? FAKE_FULL : FAKE_ANSWER;
}

/* The tick that makes room must find the primary, whichever node that is. */
static void
test_a_full_memory_is_emptied_to_resolve(void)
{
    for (unsigned primary = 0; primary < 3; primary++) {
        struct load_options extra = {.give_up_ns = 50 * NS_PER_MS};
        struct load_resolve_result resolved;
        struct load_stats stats;
        struct error err = {0};
        struct tally tally;
        struct fixture f;

        setup(&f, 2, 0, &extra);
        fate_healed = false;
        fake.primary = primary;
        fake.fate = fate_full_until_a_tick;
        run_for_ms(&f, 300);
        load_stats(f.load, &stats);
        CHECK(stats.given_up > 0);
        fate_slot = fake_slot();
        fate_healed = true;
        CHECK_OK(load_resolve(f.load, in_ms(5000), &resolved, &err), &err);
        CHECK_INT(resolved.resolved, stats.given_up);
        CHECK_INT(resolved.unresolved, 0);
        seal_and_tally(&f, &tally);
        teardown(&f);
    }
}

static enum fake_fate
fate_refused_answered_or_lost(const struct operation *op, unsigned node,
                              uint64_t request)
{
    static const enum fake_fate fates[] = {FAKE_NOT_READY, FAKE_ANSWER,
                                           FAKE_EXECUTE_SILENTLY, FAKE_LOSE};

    if (strcmp(op->function, "create_resource") == 0)
        return FAKE_ANSWER;
    return fates[request % 4];
}

/* Where nobody remembers ids, a write is sent again only when it certainly did
 * not happen. */
static void
test_without_memory_doubt_ends_a_write(void)
{
    struct system forgetful = fake_system;
    struct load_options extra = {.system = &forgetful};
    struct load_resolve_result resolved;
    struct load_stats stats;
    struct error err = {0};
    struct history_reader *r;
    struct event e;
    struct fixture f;
    struct id128 doubtful[4096];
    unsigned count = 0, retries = 0;

    forgetful.promises.remembers = false;
    setup(&f, 4, 0, &extra);
    fake.fate = fate_refused_answered_or_lost;
    run_for_ms(&f, 400);
    load_stats(f.load, &stats);
    CHECK(stats.given_up > 4);
    CHECK_OK(load_resolve(f.load, in_ms(2000), &resolved, &err), &err);
    CHECK_INT(resolved.resolved + resolved.unresolved, 0);
    CHECK_INT(stats.duplicates, 0);
    CHECK_OK(history_seal(f.history, &err), &err);
    f.history = NULL;
    r = history_reader_open(f.path, &err);
    while (history_next(r, &e, &err) == 1) {
        retries += e.kind == EVENT_INVOKE && e.attempt > 1;
        for (unsigned i = 0; e.kind == EVENT_INVOKE && i < count; i++)
            CHECK(!id128_equal(doubtful[i], e.operation));
        if (e.kind == EVENT_UNKNOWN && !id128_is_zero(e.operation) &&
            count < ARRAY_LEN(doubtful))
            doubtful[count++] = e.operation;
    }
    CHECK(count > 4 && retries > 4);
    history_reader_free(r);
    teardown(&f);
}

static enum fake_fate
fate_lost_and_then_in_conflict(const struct operation *op, unsigned node,
                               uint64_t request)
{
    if (!op->mutation || strcmp(op->function, "create_resource") == 0)
        return FAKE_ANSWER;
    return fate_healed ? FAKE_CONFLICT : FAKE_LOSE;
}

static void
test_a_conflict_settles_what_was_open(void)
{
    struct load_options extra = {.give_up_ns = 50 * NS_PER_MS};
    struct load_resolve_result resolved;
    struct load_stats stats;
    struct error err = {0};
    struct fixture f;

    setup(&f, 4, 0, &extra);
    fate_healed = false;
    fake.fate = fate_lost_and_then_in_conflict;
    run_for_ms(&f, 300);
    load_stats(f.load, &stats);
    CHECK(stats.given_up > 4);
    fate_healed = true;
    CHECK_OK(load_resolve(f.load, in_ms(2000), &resolved, &err), &err);
    CHECK_INT(resolved.resolved, stats.given_up);
    CHECK_INT(resolved.unresolved, 0);
    teardown(&f);
}

static enum fake_fate
fate_first_releases_are_lost(const struct operation *op, unsigned node,
                             uint64_t request)
{
    /* Until half a window has passed. */
    if (strcmp(op->function, "release") == 0 && fake.slot < 50)
        return FAKE_LOSE;
    return FAKE_ANSWER;
}

/* Long windows outlast the dedupe window: not all can wait for the resolver. */
static void
test_what_is_open_is_retried_before_its_window_ends(void)
{
    json_auto_t *limits =
        json_pack("{s:i, s:i}", "ttl_slots", 72, "retry_slots", 128);
    struct load_options extra = {.limits = limits,
                                 .give_up_ns = 50 * NS_PER_MS};
    struct load_resolve_result resolved;
    struct load_stats stats;
    struct error err = {0};
    struct fixture f;

    setup(&f, 4, 0, &extra);
    fake.fate = fate_first_releases_are_lost;
    CHECK_OK(load_setup(f.load, in_ms(2000), &err), &err);
    CHECK_OK(load_start(f.load, in_ms(20000), &err), &err);
    for (int i = 0; i < 1000 && fake_slot() < 250; i++)
        clock_sleep_ns(clock_monotonic(), 10 * NS_PER_MS);
    load_cancel(f.load);
    CHECK_OK(load_join(f.load, &err), &err);
    load_stats(f.load, &stats);
    CHECK(stats.given_up > 0);
    CHECK_INT(stats.resolved, stats.given_up);
    CHECK_OK(load_resolve(f.load, in_ms(300), &resolved, &err), &err);
    CHECK_INT(resolved.resolved + resolved.unresolved, 0);
    teardown(&f);
}

static enum fake_fate
fate_releases_are_lost(const struct operation *op, unsigned node,
                       uint64_t request)
{
    return strcmp(op->function, "release") == 0 ? FAKE_LOSE : FAKE_ANSWER;
}

static void
test_no_retry_outside_the_dedupe_window(void)
{
    /* The window without its margin is over after 5 slots. */
    json_auto_t *limits =
        json_pack("{s:i, s:i}", "ttl_slots", 2, "retry_slots", 4);
    struct load_options extra = {.limits = limits,
                                 .give_up_ns = 300 * NS_PER_MS};
    struct load_resolve_result resolved;
    struct load_stats stats;
    struct error err = {0};
    struct fixture f;
    uint64_t requests;

    setup(&f, 4, 0, &extra);
    fake.fate = fate_releases_are_lost;
    run_for_ms(&f, 2500);
    load_stats(f.load, &stats);
    CHECK(stats.given_up > 4);
    requests = fake.requests;
    CHECK_OK(load_resolve(f.load, in_ms(300), &resolved, &err), &err);
    CHECK(resolved.outside_window > 0);
    CHECK(resolved.unresolved >= resolved.outside_window);
    /* One of those inside the window used up the time; no other was sent. */
    CHECK(fake.requests - requests < 30);
    teardown(&f);
}

static void
test_rate_is_kept(void)
{
    struct load_stats stats;
    struct fixture f;
    uint64_t total;

    setup(&f, 4, 50, NULL);
    run_for_ms(&f, 2000);
    load_stats(f.load, &stats);
    total = stats.operations + stats.refused - 8;
    printf("# %llu operations in 2 s\n", (unsigned long long)total);
    CHECK(total >= 60 && total <= 110);
    teardown(&f);
}

/* The first operation after the change was not due 2 s before it. */
static void
test_a_higher_rate_adds_no_latency(void)
{
    struct error err = {0};
    struct fixture f;

    setup(&f, 1, 0.1, NULL);
    CHECK_OK(load_setup(f.load, in_ms(2000), &err), &err);
    CHECK_OK(load_start(f.load, in_ms(2500), &err), &err);
    clock_sleep_ns(clock_monotonic(), 2 * NS_PER_S);
    load_set_rate(f.load, 50);
    CHECK_OK(load_join(f.load, &err), &err);
    CHECK(load_latency_ns(f.load, 100) < 1500 * NS_PER_MS);
    teardown(&f);
}

static unsigned
count_entries(const char *path)
{
    DIR *dir = opendir(path);
    unsigned count = 0;

    CHECK(dir != NULL);
    while (readdir(dir) != NULL)
        count++;
    closedir(dir);
    return count;
}

/* A thread stays in /proc for a moment after it was joined. */
static bool
has_at_most_tasks(void *count)
{
    return count_entries("/proc/self/task") <= *(const unsigned *)count;
}

/* A second window, five times as long, takes no more than the first. */
static void
test_nothing_grows_with_time(void)
{
    struct error err = {0};
    struct fixture f;
    size_t bytes;
    unsigned files, tasks;

    setup(&f, 4, 0, NULL);
    fake.fate = fate_two_of_three_are_lost;
    tasks = count_entries("/proc/self/task");
    run_for_ms(&f, 300);
    CHECK_OK(history_sync(f.history, &err), &err);
    bytes = mallinfo2().uordblks;
    files = count_entries("/proc/self/fd");
    CHECK_OK(load_start(f.load, in_ms(1500), &err), &err);
    CHECK_OK(load_join(f.load, &err), &err);
    CHECK_OK(history_sync(f.history, &err), &err);
    printf("# %zu bytes before, %zu after\n", bytes, mallinfo2().uordblks);
    /* Arenas and block buffers may have been caught at another fill. */
    CHECK(mallinfo2().uordblks < bytes + (512u << 10));
    CHECK_INT(count_entries("/proc/self/fd"), files);
    CHECK(clock_poll(clock_monotonic(), in_ms(60000), NS_PER_MS,
                     has_at_most_tasks, &tasks));
    teardown(&f);
}

static enum fake_fate
fate_nobody_is_ready(const struct operation *op, unsigned node,
                     uint64_t request)
{
    return FAKE_NOT_READY;
}

/* Also of clients that would go on retrying for long. */
static void
test_cancel_ends_the_window(void)
{
    const struct load_options patient = {.give_up_ns = 3600 * NS_PER_S};
    struct error err = {0};
    struct fixture f;

    setup(&f, 8, 100, &patient);
    fake.fate = fate_nobody_is_ready;
    CHECK_OK(load_start(f.load, in_ms(3600000), &err), &err);
    clock_sleep_ns(clock_monotonic(), 300 * NS_PER_MS);
    load_cancel(f.load);
    CHECK_OK(load_join(f.load, &err), &err);
    teardown(&f);
}

static void
test_setup_says_what_is_missing(void)
{
    struct error err = {0};
    struct fixture f;

    setup(&f, 2, 0, NULL);
    fake.fate = fate_nobody_is_ready;
    CHECK_INT(load_setup(f.load, in_ms(200), &err), -1);
    CHECK_INT(err.kind, ERROR_TRANSIENT);
    CHECK(strstr(err.text, "create_resource") != NULL);
    CHECK(strstr(err.text, "not_ready") != NULL);
    teardown(&f);
}

/* Each node refuses twice, for good and without a hint. */
static enum fake_fate
fate_refused_at_first(const struct operation *op, unsigned node,
                      uint64_t request)
{
    return request <= 6 ? FAKE_CONFLICT : FAKE_ANSWER;
}

static void
test_setup_has_tries_for_each_node(void)
{
    struct error err = {0};
    struct fixture f;

    setup(&f, 2, 0, NULL);
    fake.fate = fate_refused_at_first;
    CHECK_OK(load_setup(f.load, in_ms(90000), &err), &err);
    teardown(&f);
}

static enum fake_fate
fate_needs_20_s(const struct operation *op, unsigned node, uint64_t request)
{
    return fake.timeout_ns > 20 * NS_PER_S ? FAKE_ANSWER
                                           : FAKE_EXECUTE_SILENTLY;
}

static void
test_a_longer_setup_waits_longer_for_its_only_attempt(void)
{
    struct system forgetful = fake_system;
    struct error err = {0};
    struct fixture f;

    forgetful.promises.remembers = false;
    setup(&f, 2, 0, &(struct load_options){.system = &forgetful});
    fake.fate = fate_needs_20_s;
    CHECK_OK(load_setup(f.load, in_ms(90000), &err), &err);
    teardown(&f);
}

static void
test_a_history_that_cannot_be_written_stops_all(void)
{
    struct load_sweep_result sweep;
    struct rlimit old, tight;
    struct error err = {0};
    struct fixture f;
    uint64_t requests;
    int joined;

    signal(SIGXFSZ, SIG_IGN);
    setup(&f, 4, 0, NULL);
    CHECK_OK(load_setup(f.load, in_ms(2000), &err), &err);
    getrlimit(RLIMIT_FSIZE, &old);
    tight = (struct rlimit){.rlim_cur = 8192, .rlim_max = old.rlim_max};
    setrlimit(RLIMIT_FSIZE, &tight);
    CHECK_OK(load_start(f.load, in_ms(20000), &err), &err);
    joined = load_join(f.load, &err);
    setrlimit(RLIMIT_FSIZE, &old);
    CHECK_INT(joined, -1);
    CHECK(load_failed(f.load));
    CHECK_INT(err.kind, ERROR_ENVIRONMENT);
    requests = fake.requests;
    CHECK_INT(load_sweep(f.load, in_ms(1000), &sweep, &err), -1);
    CHECK_INT(fake.requests, requests);
    teardown(&f);
}

static enum fake_fate
stall_once(const struct operation *op, unsigned node, uint64_t request)
{
    static bool stalled;

    (void)op;
    (void)node;
    (void)request;
    if (!stalled)
        clock_sleep_ns(clock_monotonic(), 400 * NS_PER_MS);
    stalled = true;
    return FAKE_ANSWER;
}

/* One slow answer makes all wait that were due meanwhile. */
static void
test_waiting_counts(void)
{
    struct error err = {0};
    struct fixture f;

    setup(&f, 1, 100, NULL);
    CHECK_INT(load_latency_ns(f.load, 50), 0);
    CHECK_OK(load_setup(f.load, in_ms(2000), &err), &err);
    fake.fate = stall_once;
    CHECK_OK(load_start(f.load, in_ms(1000), &err), &err);
    CHECK_OK(load_join(f.load, &err), &err);
    CHECK(load_latency_ns(f.load, 85) > 100 * NS_PER_MS);
    CHECK(load_latency_ns(f.load, 100) >= load_latency_ns(f.load, 85));
    teardown(&f);
}

static unsigned locks_taken, releases_refused;

/* Of one lock; each release is refused once, and then done. */
static enum fake_fate
serve_a_lock(const struct operation *op, unsigned node, uint64_t request)
{
    static struct id128 refused;

    (void)node;
    (void)request;
    if (strcmp(op->function, "acquire") == 0) {
        if (locks_taken > 0)
            return FAKE_NOT_READY;
        locks_taken++;
        return FAKE_ANSWER;
    }
    if (!id128_equal(refused, op->id)) {
        refused = op->id;
        releases_refused++;
        return FAKE_NOT_READY;
    }
    locks_taken--;
    return FAKE_ANSWER;
}

/* Each holds its lock for longer than the window. */
static void
test_locks_are_given_back_after_the_window(void)
{
    json_auto_t *params = json_pack("{s:i}", "work_ms", 600000);
    struct error err = {0};
    struct load_options extra = {
        .workload = workload_lock_ops.new_(params, 7, 2, &err)};
    struct tally tally;
    struct fixture f;

    locks_taken = releases_refused = 0;
    setup(&f, 2, 0, &extra);
    fake.fate = serve_a_lock;
    run_for_ms(&f, 300);
    CHECK_INT(locks_taken, 0);
    seal_and_tally(&f, &tally);
    CHECK(releases_refused > 0);
    /* The client holds it no longer, whatever the system said. */
    CHECK_INT(tally.by_kind[EVENT_UNKNOWN], releases_refused);
    teardown(&f);
}

static unsigned short_reads[3], short_writes, long_writes;

static enum fake_fate
fate_count_timeouts(const struct operation *op, unsigned node, uint64_t request)
{
    bool is_short = fake.timeout_ns < 60 * NS_PER_S;

    if (op->mutation)
        *(is_short ? &short_writes : &long_writes) += 1;
    else
        short_reads[node] += is_short;
    return op->mutation && node != 0 ? FAKE_NOT_PRIMARY : FAKE_ANSWER;
}

/* The mix has only writes, and node 0 is the primary throughout. */
static void
test_readers_ask_every_node_with_a_short_timeout(void)
{
    json_auto_t *params = json_pack(
        "{s:i, s:i, s:i, s:{s:i}}", "reader_percent", 34, "impatient_percent",
        33, "attempt_timeout_ms", 60000, "weights", "get", 0);
    struct error err = {0};
    struct load_options extra = {.workload =
                                     workload_kv_ops.new_(params, 7, 3, &err)};
    struct fixture f;

    setup(&f, 3, 600, &extra);
    fake.fate = fate_count_timeouts;
    for (unsigned i = 0;
         i < 100 && (short_reads[1] < 3 || !short_writes || !long_writes); i++)
        run_for_ms(&f, 50);
    CHECK(short_reads[0] > 1 && short_reads[1] > 1 && short_reads[2] > 1);
    CHECK(short_writes > 0 && long_writes > 0);
    CHECK_INT(load_primary(f.load), 0);
    teardown(&f);
}

static _Atomic unsigned asked[3];

static enum fake_fate
fate_count_nodes(const struct operation *op, unsigned node, uint64_t request)
{
    asked[node]++;
    return node == fake.primary ? FAKE_ANSWER : FAKE_NOT_PRIMARY;
}

static void
test_a_sticky_client_fails_over_only_after_the_fault(void)
{
    json_auto_t *params = json_pack("{s:i}", "sticky_percent", 100);
    struct load_faults faults = {.active = 1};
    struct error err = {0};
    struct load_options extra = {.workload =
                                     workload_kv_ops.new_(params, 7, 1, &err),
                                 .faults = &faults};
    struct fixture f;

    setup(&f, 1, 600, &extra);
    fake.primary = 2;
    fake.fate = fate_count_nodes;
    while (asked[0] + asked[1] + asked[2] < 20)
        run_for_ms(&f, 50);
    CHECK_INT(asked[1] + asked[2], 0);
    faults.active = 0;
    for (unsigned before = asked[0]; asked[2] == 0 && asked[0] < before + 20;)
        run_for_ms(&f, 50);
    CHECK(asked[2] > 0);
    teardown(&f);
}

/* ---- bursts, backpressure and fills ---- */

#define FILL_OBJECTS 200
#define FILL_QUOTA 120

static struct key_use {
    unsigned writes, reads, unread_overwrites;
    bool unread;
} key_uses[FILL_FIRST_KEY + FILL_OBJECTS];

static enum fake_fate
fate_count_keys(const struct operation *op, unsigned node, uint64_t request)
{
    int64_t key = fields_number(&op->args, "key");
    struct key_use *use = &key_uses[key];

    use->writes += op->mutation;
    use->reads += !op->mutation;
    use->unread_overwrites += op->mutation && use->unread;
    use->unread = op->mutation;
    return key < FILL_FIRST_KEY + FILL_QUOTA ? FAKE_ANSWER : FAKE_CONFLICT;
}

static void
setup_registers(struct fixture *f, unsigned clients, double rate, int fill)
{
    json_auto_t *params = json_pack("{s:i}", "fill", fill);

    setup(f, clients, rate,
          &(struct load_options){.workload = workload_register_ops.new_(
                                     params, 7, clients, &(struct error){0})});
    memset(key_uses, 0, sizeof(key_uses));
    fake.fate = fate_count_keys;
}

static bool
has_100_operations(void *load)
{
    struct load_stats stats;

    load_stats(load, &stats);
    return stats.operations >= 100;
}

static void
test_a_burst_ignores_the_rate_and_uses_two_keys(void)
{
    struct load_stats stats;
    struct error err = {0};
    struct fixture f;

    setup_registers(&f, 8, 0.001, 0);
    load_set_burst(f.load, true);
    CHECK_OK(load_start(f.load, in_ms(60000), &err), &err);
    CHECK(clock_poll(clock_monotonic(), in_ms(60000), NS_PER_MS,
                     has_100_operations, f.load));
    load_cancel(f.load);
    CHECK_OK(load_join(f.load, &err), &err);
    load_stats(f.load, &stats);
    CHECK(stats.operations > 2 * stats.burst_rounds);
    CHECK(stats.operations <= 8 * stats.burst_rounds);
    CHECK_INT(key_uses[0].writes + key_uses[0].reads + key_uses[1].writes +
                  key_uses[1].reads,
              fake.requests);
    load_set_burst(f.load, false);
    CHECK_OK(load_start(f.load, in_ms(100), &err), &err);
    CHECK_OK(load_join(f.load, &err), &err);
    CHECK(fake.requests <= stats.operations + 1);
    teardown(&f);
}

static void
test_a_fill_is_read_back_and_hardly_changed(void)
{
    struct load_sweep_result sweep;
    struct error err = {0};
    struct fixture f;

    setup_registers(&f, 1, 0, FILL_OBJECTS);
    CHECK_OK(load_fill(f.load, &err), &err);
    CHECK_INT(f.workload->fill->stored, FILL_QUOTA);
    CHECK(f.workload->fill->created < FILL_OBJECTS);
    while (fake.requests < 10 * FILL_QUOTA)
        run_for_ms(&f, 20);
    CHECK_OK(load_sweep(f.load, in_ms(60000), &sweep, &err), &err);
    for (unsigned i = 0; i < FILL_OBJECTS; i++) {
        const struct key_use *use = &key_uses[FILL_FIRST_KEY + i];

        CHECK_INT(use->reads > 0 && !use->unread, i < FILL_QUOTA);
        CHECK_INT(use->writes > 1, i < FILL_QUOTA && i % 4 == 0);
        CHECK(use->unread_overwrites == 0);
    }
    teardown(&f);
}

/* Submits jobs for five minutes, at the allowed share of 20 a second. Workers
 * take 'speed' a second, and lose all of the first minute if 'loses'. Returns
 * the last rate, and the number of waiting jobs. */
static double
run_workers(double speed, bool loses, int64_t *ret_waiting)
{
    json_auto_t *params = json_pack("{s:{s:s}}", "downstream", "job", "/job");
    struct clock_virtual time;
    struct downstream *service;
    struct throttle *t;
    int64_t submitted = 0, done = 0;
    double rate = 20, capacity = 0;

    clock_virtual_init(&time, 0);
    service =
        downstream_new(json_object_get(params, "downstream"), &time.clock);
    t = throttle_new(service, params, &time.clock);
    for (double s = 0; s < 300; s += 1 / rate) {
        CLEANUP(arena_release) struct arena a = {0};
        struct operation op = {.function = "submit"};

        fields_set_int(&a, &op.args, "job", submitted++);
        throttle_observe(t, &op, &(struct attempt_result){.kind = EVENT_OK});
        rate = throttle_rate(t, 20);
        clock_sleep_ns(&time.clock, (int64_t)(1e9 / rate));
        if (loses && s < 60)
            done = submitted;
        for (capacity += speed / rate; capacity >= 1 && done < submitted;
             capacity--) {
            struct downstream_call call = {
                .fields = {.step = "",
                           .job = arena_printf(&a, "%d", (int)done++)}};

            downstream_begin(service, &call);
            downstream_end(service, &call, DOWNSTREAM_ANSWERED);
        }
    }
    throttle_free(t);
    downstream_free(service);
    *ret_waiting = submitted - done;
    return rate;
}

static void
test_only_a_backlog_lowers_the_rate(void)
{
    int64_t waiting;

    CHECK(run_workers(100, false, &waiting) == 20);
    CHECK(run_workers(100, true, &waiting) == 20);
    CHECK(run_workers(4, false, &waiting) < 6);
    CHECK(waiting < 100);
}

struct flood {
    struct clock_virtual time;
    struct downstream *service;
    struct throttle *throttle;
    int64_t submitted;
};

static void
flood_submit(struct flood *f, enum event_kind kind, bool runs)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct operation op = {.function = "submit"};
    struct downstream_call call = {
        .fields = {.step = "",
                   .job = arena_printf(&a, "%d", (int)f->submitted)}};

    fields_set_int(&a, &op.args, "job", f->submitted++);
    throttle_observe(f->throttle, &op, &(struct attempt_result){.kind = kind});
    if (!runs)
        return;
    downstream_begin(f->service, &call);
    downstream_end(f->service, &call, DOWNSTREAM_ANSWERED);
}

/* Workers have done 'speed' jobs a second. Then 'room' jobs are accepted, and
 * the others end as 'kind'. Returns how many the flood submits. */
static int64_t
run_flood(int speed, int64_t room, enum event_kind kind, bool runs)
{
    json_auto_t *params = json_pack("{s:{s:s}}", "downstream", "job", "/job");
    struct flood f = {0};
    int64_t count = 0;

    clock_virtual_init(&f.time, 0);
    f.service =
        downstream_new(json_object_get(params, "downstream"), &f.time.clock);
    f.throttle = throttle_new(f.service, params, &f.time.clock);
    for (int i = 0; i < 6 * speed; i++) {
        flood_submit(&f, EVENT_OK, true);
        clock_sleep_ns(&f.time.clock, NS_PER_S / speed);
    }
    throttle_set_flood(f.throttle, true);
    for (; throttle_floods(f.throttle); count++)
        flood_submit(&f, count < room ? EVENT_OK : kind, runs);
    throttle_free(f.throttle);
    downstream_free(f.service);
    return count;
}

static void
test_a_flood_ends_at_refusals_or_at_its_bound(void)
{
    CHECK_INT(run_flood(0, INT64_MAX, EVENT_OK, false), 0);
    CHECK_INT(run_flood(2, INT64_MAX, EVENT_OK, false), 40);
    CHECK_INT(run_flood(20, INT64_MAX, EVENT_OK, false), 400);
    CHECK_INT(run_flood(400, INT64_MAX, EVENT_OK, false), 5000);
    CHECK_INT(run_flood(20, 200, EVENT_FAIL, false), 216);
    CHECK_INT(run_flood(20, 200, EVENT_UNKNOWN, false), 201);
    CHECK_INT(run_flood(20, INT64_MAX, EVENT_OK, true), 256);
}

int
main(void)
{
    RUN(test_every_attempt_is_recorded);
    RUN(test_unknown_attempts_are_retried_with_their_id);
    RUN(test_a_client_that_stays_finds_the_primary_by_reads);
    RUN(test_redirects_are_followed);
    RUN(test_two_primaries_owe_no_reads_after_the_heal);
    RUN(test_a_survey_finds_the_nodes_that_owe_reads);
    RUN(test_an_operation_by_hand_is_recorded_and_resolved);
    RUN(test_given_up_operations_are_resolved);
    RUN(test_a_full_memory_is_emptied_to_resolve);
    RUN(test_a_conflict_settles_what_was_open);
    RUN(test_what_is_open_is_retried_before_its_window_ends);
    RUN(test_no_retry_outside_the_dedupe_window);
    RUN(test_without_memory_doubt_ends_a_write);
    RUN(test_readers_ask_every_node_with_a_short_timeout);
    RUN(test_a_sticky_client_fails_over_only_after_the_fault);
    RUN(test_rate_is_kept);
    RUN(test_a_higher_rate_adds_no_latency);
    RUN(test_waiting_counts);
    RUN(test_nothing_grows_with_time);
    RUN(test_cancel_ends_the_window);
    RUN(test_locks_are_given_back_after_the_window);
    RUN(test_setup_says_what_is_missing);
    RUN(test_setup_has_tries_for_each_node);
    RUN(test_a_longer_setup_waits_longer_for_its_only_attempt);
    RUN(test_a_history_that_cannot_be_written_stops_all);
    RUN(test_a_burst_ignores_the_rate_and_uses_two_keys);
    RUN(test_a_fill_is_read_back_and_hardly_changed);
    RUN(test_only_a_backlog_lowers_the_rate);
    RUN(test_a_flood_ends_at_refusals_or_at_its_bound);
    return tap_done();
}
