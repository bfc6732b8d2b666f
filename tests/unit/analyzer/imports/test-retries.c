/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients that retry with one operation id, and a store that does not remember
 * it: each attempt may execute, at once, later, or never.  What the analyzer
 * says of random histories of such a store, some of them with mistakes, is
 * compared with every order of the attempts, tried here by rules of its own.
 *
 *   ORDEAL_TRIALS=1000000 build/test-retries
 *
 * ORDEAL_SEED repeats; a history that is judged wrongly is left in
 * retries-failed.jsonl.
 */
#include "config.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "analyzer/formats/format.h"
#include "analyzer/judge/judge-model.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/rng.h"
#include "tests/lib/saved-result.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define TRIALS_DEFAULT 6000
#define SEED_DEFAULT 20260101
#define KEYS 2
#define VALUES 4 /* 0: the key was never written */
#define CLIENTS 3
#define ATTEMPTS_MAX 10
#define STEPS_MAX 60

enum kind { READ, WRITE, CAS };
enum outcome { UNDER_WAY, ANSWERED, FAILED, UNKNOWN };

struct attempt {
    enum kind kind;
    unsigned key, value, expected, operation, number, process;
    enum outcome outcome;
    unsigned invoke, complete; /* places in the history */
    bool executed, gone;       /* gone: it never will */
    /* What the store answers. */
    bool refused, tells;
    unsigned found, revision;
};

struct play {
    struct rng rng;
    struct attempt attempts[ATTEMPTS_MAX];
    unsigned attempt_count, attempts_wanted, operation_count, process_count;
    int under_way[CLIENTS], last[CLIENTS]; /* attempts, or -1 */
    unsigned process[CLIENTS];
    unsigned now[KEYS], before[KEYS], revision;
    bool mistakes, positions;
    unsigned event_count;
    struct buf text;
};

static bool
chance(struct play *p, unsigned percent)
{
    return rng_below(&p->rng, 100) < percent;
}

/* ---- the history ---- */

static void
event(struct play *p, const struct attempt *a, const char *type,
      const char *fields)
{
    static const char *const names[] = {"read", "write", "cas"};

    buf_printf(&p->text,
               "{\"time\":%u,\"process\":%u,\"type\":\"%s\",\"f\":\"%s\","
               "\"attempt\":%u,\"fields\":{%s}",
               p->event_count * 1000, a->process, type, names[a->kind],
               a->number, fields);
    if (a->kind != READ)
        buf_printf(&p->text, ",\"op\":\"%032x\"", a->operation);
    if (strcmp(type, "ok") == 0 && a->kind != READ && !a->refused &&
        p->positions)
        buf_printf(&p->text, ",\"pos\":[0,%u]", a->revision);
    buf_puts(&p->text, "}\n");
    p->event_count++;
}

/* "value":3, or null. */
static void
value_field(struct buf *out, const char *name, unsigned value)
{
    buf_printf(out, "%s\"%s\":", out->len > 0 ? "," : "", name);
    if (value == 0)
        buf_puts(out, "null");
    else
        buf_printf(out, "%u", value);
}

static void
event_invoke(struct play *p, struct attempt *a)
{
    struct buf fields;

    buf_init(&fields, 256);
    buf_printf(&fields, "\"key\":%u", a->key);
    if (a->kind == CAS)
        value_field(&fields, "expected", a->expected);
    if (a->kind != READ)
        value_field(&fields, "value", a->value);
    a->invoke = p->event_count;
    event(p, a, "invoke", buf_text(&fields));
    buf_release(&fields);
}

static void
event_ok(struct play *p, struct attempt *a)
{
    struct buf fields;

    buf_init(&fields, 256);
    if (a->kind == READ || (a->refused && a->tells))
        value_field(&fields, "value", a->found);
    if (a->kind == CAS)
        buf_printf(&fields, "%s\"code\":\"%s\"", fields.len > 0 ? "," : "",
                   a->refused ? "value_mismatch" : "ok");
    if (p->positions && (a->kind == READ || a->refused))
        buf_printf(&fields, "%s\"applied\":%u", fields.len > 0 ? "," : "",
                   a->revision);
    event(p, a, "ok", buf_text(&fields));
    buf_release(&fields);
}

/* ---- the store ---- */

/* One attempt takes effect; with mistakes, perhaps not as it should. */
static void
execute(struct play *p, struct attempt *a)
{
    unsigned *now = &p->now[a->key], was = *now;
    bool wrong = p->mistakes && chance(p, 40);

    a->executed = true;
    a->tells = chance(p, 50);
    a->found = !wrong          ? was
               : chance(p, 50) ? p->before[a->key]
                               : (unsigned)rng_below(&p->rng, VALUES);
    a->refused = a->kind == CAS && (a->found != a->expected);
    if (a->kind != READ && !a->refused && !(wrong && chance(p, 50))) {
        p->before[a->key] = was;
        *now = a->value;
        p->revision++;
    }
    a->revision = p->revision;
}

/* ---- clients ---- */

static void
draw(struct play *p, struct attempt *a)
{
    static const enum kind kinds[] = {READ, READ, WRITE, WRITE, CAS};

    *a = (struct attempt){
        .kind = kinds[rng_below(&p->rng, 5)],
        .key = chance(p, 80) ? 0 : 1,
        .value = 1 + (unsigned)rng_below(&p->rng, VALUES - 1),
        .number = 1,
        .operation = ++p->operation_count,
    };
    a->expected =
        chance(p, 70) ? p->now[a->key] : (unsigned)rng_below(&p->rng, VALUES);
}

/* Most clients retry what was not answered; the others go on as a new
 * process. */
static void
client_invoke(struct play *p, unsigned client)
{
    struct attempt *a = &p->attempts[p->attempt_count];
    int last = p->last[client];
    bool open = last >= 0 && p->attempts[last].outcome != ANSWERED;

    if (open && p->attempts[last].kind != READ && chance(p, 75)) {
        const struct attempt *before = &p->attempts[last];

        *a = (struct attempt){.kind = before->kind,
                              .key = before->key,
                              .value = before->value,
                              .expected = before->expected,
                              .operation = before->operation,
                              .number = before->number + 1};
    } else {
        if (open)
            p->process[client] = p->process_count++;
        draw(p, a);
    }
    a->process = p->process[client];
    p->under_way[client] = p->last[client] = (int)p->attempt_count++;
    event_invoke(p, a);
}

static void
client_end(struct play *p, unsigned client)
{
    struct attempt *a = &p->attempts[p->under_way[client]];

    a->complete = p->event_count;
    p->under_way[client] = -1;
    if (a->executed && chance(p, 75)) {
        a->outcome = ANSWERED;
        event_ok(p, a);
    } else if (!a->executed && chance(p, 25)) {
        a->outcome = FAILED;
        a->gone = !p->mistakes || chance(p, 70);
        event(p, a, "fail", "");
    } else {
        a->outcome = UNKNOWN;
        a->gone = !a->executed && chance(p, 40);
        event(p, a, "unknown", "");
    }
}

/* What was sent and not lost arrives some time, its client waiting or not. */
static void
arrive(struct play *p)
{
    unsigned first = (unsigned)rng_below(&p->rng, ATTEMPTS_MAX);

    for (unsigned i = 0; i < ATTEMPTS_MAX; i++) {
        unsigned at = (first + i) % ATTEMPTS_MAX;
        struct attempt *a = &p->attempts[at];

        if (at < p->attempt_count && !a->executed && !a->gone) {
            execute(p, a);
            return;
        }
    }
}

static void
play(struct play *p, uint64_t seed)
{
    *p = (struct play){.process_count = CLIENTS};
    rng_init(&p->rng, seed);
    p->mistakes = chance(p, 70);
    p->positions = !p->mistakes && chance(p, 50);
    p->attempts_wanted = 4 + (unsigned)rng_below(&p->rng, ATTEMPTS_MAX - 3);
    buf_init(&p->text, 1 << 16);
    buf_printf(&p->text,
               "{\"ordeal-history\":1,\"meta\":{\"system\":\"store\","
               "\"scenario\":\"retries\",\"model\":\"cas-register\","
               "\"positions\":\"%s\"%s}}\n",
               p->positions ? "total" : "none",
               chance(p, 50) ? ",\"remembers\":false" : "");
    for (unsigned i = 0; i < CLIENTS; i++) {
        p->under_way[i] = p->last[i] = -1;
        p->process[i] = i;
    }
    for (unsigned step = 0; step < STEPS_MAX; step++) {
        unsigned client = (unsigned)rng_below(&p->rng, CLIENTS);

        if (chance(p, 45))
            arrive(p);
        else if (p->under_way[client] >= 0)
            client_end(p, client);
        else if (p->attempt_count < p->attempts_wanted)
            client_invoke(p, client);
    }
    buf_printf(&p->text, "{\"ordeal-history-seal\":{\"events\":%u}}\n",
               p->event_count);
}

/* ---- every order ---- */

struct orders {
    const struct play *p;
    bool seen[1 << ATTEMPTS_MAX][VALUES][VALUES];
};

/* Whether it can be the next one; all that was answered before comes first. */
static bool
order_may_come(const struct play *p, unsigned done, unsigned at)
{
    const struct attempt *a = &p->attempts[at];

    if ((done >> at & 1) != 0 || a->outcome == FAILED)
        return false;
    for (unsigned i = 0; i < p->attempt_count; i++) {
        const struct attempt *b = &p->attempts[i];

        if ((done >> i & 1) == 0 && b->outcome == ANSWERED &&
            b->complete < a->invoke)
            return false;
    }
    return true;
}

/* Whether the answer fits, and what the key holds then. */
static bool
order_step(const struct attempt *a, unsigned *value)
{
    bool answered = a->outcome == ANSWERED;

    if (a->kind == READ)
        return !answered || a->found == *value;
    if (a->kind == CAS && answered && a->refused)
        return *value != a->expected && (!a->tells || a->found == *value);
    if (a->kind == CAS && *value != a->expected)
        return !answered;
    *value = a->value;
    return true;
}

static bool
order_exists(struct orders *o, unsigned done, const unsigned now[KEYS])
{
    const struct play *p = o->p;
    bool all = true;

    if (o->seen[done][now[0]][now[1]])
        return false;
    o->seen[done][now[0]][now[1]] = true;
    for (unsigned i = 0; i < p->attempt_count; i++)
        all =
            all && ((done >> i & 1) != 0 || p->attempts[i].outcome != ANSWERED);
    if (all)
        return true;
    for (unsigned i = 0; i < p->attempt_count; i++) {
        unsigned next[KEYS] = {now[0], now[1]};

        if (order_may_come(p, done, i) &&
            order_step(&p->attempts[i], &next[p->attempts[i].key]) &&
            order_exists(o, done | 1u << i, next))
            return true;
    }
    return false;
}

/* ---- the analyzer ---- */

static int
memory_file(const char *text, size_t len, char path[64])
{
    int fd = memfd_create("history", MFD_CLOEXEC);

    CHECK(fd >= 0 && file_write_all(fd, text, len) == 0);
    snprintf(path, 64, "/proc/self/fd/%d", fd);
    return fd;
}

static void
report_failure(const struct play *p, const char *road, const char *verdict)
{
    struct error err;

    file_write_atomic("retries-failed.jsonl", buf_text(&p->text), p->text.len,
                      0644, &err);
    printf("# %s says %s: see retries-failed.jsonl\n", road, verdict);
}

static bool
succeeded(const struct play *p)
{
    bool any = false;

    for (unsigned i = 0; i < p->attempt_count; i++)
        any = any || p->attempts[i].outcome == ANSWERED;
    return any;
}

/* As the driver judges a run: by table and model.  Where nothing succeeded,
 * nothing was tested. */
static void
compare_run(const struct play *p, const char *path, const char *order)
{
    const char *expected = succeeded(p) ? order : "unknown";
    const struct analyzer_options options = {.jobs = 1};
    struct error err;
    json_t *result, *ambiguities;
    const char *verdict;

    CHECK_OK(saved_result_of(path, &options, &result, &err), &err);
    verdict = json_string_value(json_object_get(result, "verdict"));
    if (strcmp(verdict, expected) != 0)
        report_failure(p, "the run's judgement", verdict);
    CHECK_STR(verdict, expected);
    ambiguities =
        json_object_get(json_object_get(result, "evidence"), "ambiguities");
    CHECK_INT(json_integer_value(json_object_get(ambiguities, "total")), 0);
    json_decref(result);
}

static int
write_record(void *arg, const struct record *r, struct error *err)
{
    return record_writer_add(arg, r, err);
}

static bool
nothing_was_tested(const json_t *result)
{
    const json_t *checker =
        json_array_get(json_object_get(result, "checkers"), 0);
    const char *reason = json_string_value(json_object_get(checker, "reason"));

    return reason != NULL && strstr(reason, "nothing was tested") != NULL;
}

/* The history in another format, which has no meta. */
static void
compare_converted(const struct play *p, const char *path, const char *format,
                  const char *expected)
{
    const struct analyzer_options options = {.jobs = 1,
                                             .model = "cas-register"};
    const struct format_ops *read_as;
    struct record_file file = {0};
    struct record_writer *writer;
    struct error err;
    char converted[64];
    FILE *out = tmpfile();
    json_t *result;
    const char *verdict;

    CHECK(out != NULL);
    writer = record_writer_new(out, format, &err);
    CHECK_OK(
        format_read(path, NULL, &read_as, &file, write_record, writer, &err),
        &err);
    CHECK_OK(record_writer_close(writer, &err), &err);
    snprintf(converted, sizeof(converted), "/proc/self/fd/%d", fileno(out));
    CHECK_OK(saved_result_of(converted, &options, &result, &err), &err);
    verdict = json_string_value(json_object_get(result, "verdict"));
    if (nothing_was_tested(result))
        verdict = "valid"; /* there is an order, and nobody saw anything */
    if (strcmp(verdict, expected) != 0)
        report_failure(p, format, verdict);
    CHECK_STR(verdict, expected);
    json_decref(result);
    fclose(out);
}

static void
test_every_attempt_is_an_execution(void)
{
    static const char *const formats[] = {"jsonl", "edn", "json"};
    uint64_t count = test_trials(TRIALS_DEFAULT);
    uint64_t seed = test_case_seed(SEED_DEFAULT);
    uint64_t valid = 0, retried = 0;
    struct orders *o = xcalloc(1, sizeof(*o));
    struct play *p = xcalloc(1, sizeof(*p));

    for (uint64_t i = 0; i < count; i++) {
        static const unsigned nothing[KEYS];
        const char *expected;
        char path[64];
        int fd;

        play(p, seed + i);
        memset(o->seen, 0, sizeof(o->seen));
        o->p = p;
        expected = order_exists(o, 0, nothing) ? "valid" : "invalid";
        CHECK(p->mistakes || expected[0] == 'v');
        valid += expected[0] == 'v';
        retried += p->operation_count < p->attempt_count;
        fd = memory_file(buf_text(&p->text), p->text.len, path);
        compare_run(p, path, expected);
        if (i % 8 == 0)
            compare_converted(p, path, formats[i / 8 % 3], expected);
        close(fd);
        buf_release(&p->text);
    }
    printf("# %llu histories: %llu valid, %llu invalid, %llu with retries\n",
           (unsigned long long)count, (unsigned long long)valid,
           (unsigned long long)(count - valid), (unsigned long long)retried);
    CHECK(valid > count / 8 && count - valid > count / 8 &&
          retried > count / 8);
    free(o);
    free(p);
}

int
main(void)
{
    RUN(test_every_attempt_is_an_execution);
    return tap_done();
}
