/* SPDX-License-Identifier: Apache-2.0 */
/* Users' own workloads and checker programs, without a cluster. */
#include "config.h"

#include <signal.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "base/file.h"
#include "base/program/any-json.h"
#include "base/value-text.h"
#include "base/yaml.h"
#include "tests/lib/saved-result.h"
#include "tests/lib/tap.h"
#include "workloads/catalog.h"

#define HISTORY "test-own-workloads.ordeal"
#define SCRATCH "test-own-workloads.tmp"

#define CHECK_HAS(text, part)                                                  \
    do {                                                                       \
        if (strstr(text, part) == NULL)                                        \
            CHECK_STR(text, part);                                             \
    } while (0)

/* Returns a system whose workload "w" is declared by this YAML. */
static struct system *
system_with(const char *yaml)
{
    CLEANUP_FREE char *text =
        xasprintf("{client: c, workloads: {w: %s}}", yaml);
    struct error err = {0};
    json_auto_t *params = yaml_load_text("", text, strlen(text), &err);

    CHECK_STR(err.text, "");
    return system_new("s", params, &err);
}

static struct workload *
workload_with(const char *yaml)
{
    CLEANUP(system_free_p) struct system *s = system_with(yaml);
    struct error err = {0};

    CHECK_OK(workloads_check(s, &err), &err);
    return workload_new(s, "w", NULL, 1, 2, &err);
}

/* ---- any JSON ---- */

static json_t *
random_json(struct rng *rng, unsigned depth)
{
    static const char *const texts[] = {"", "#1", "\\x", "json:", "\xc3\xa4"};
    uint64_t kind = rng_below(rng, depth > 6 ? 4 : 7);
    json_t *json = kind == 0   ? json_integer((json_int_t)rng_u64(rng))
                   : kind == 1 ? json_string(texts[rng_below(rng, 5)])
                   : kind == 2 ? json_real(rng_unit(rng))
                   : kind == 3 ? json_null()
                   : kind == 4 ? json_object()
                               : json_array();

    for (uint64_t i = kind < 4 ? 0 : rng_below(rng, 4); i > 0; i--)
        if (kind == 4)
            json_object_set_new(json, texts[i], random_json(rng, depth + 1));
        else
            json_array_append_new(json, random_json(rng, depth + 1));
    return json;
}

static void
test_any_json_comes_back(void)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *big = json_array(), *object = json_pack("{s:O}", "v", big);
    struct error err = {0};
    struct fields f;
    struct rng rng;

    rng_init(&rng, 1);
    for (int i = 0; i < 30000; i++)
        json_array_append_new(big, json_integer(i));
    for (int i = 0; i < 3000; i++) {
        json_auto_t *back = NULL;

        CHECK_OK(any_json_to_fields(&a, object, &f, &err), &err);
        back = any_json_from_fields(&f);
        CHECK(json_equal(object, back));
        json_object_set_new(object, "v", random_json(&rng, 0));
    }
    json_object_set_new(object, "v", json_pack("[O, O, O]", big, big, big));
    CHECK(any_json_to_fields(&a, object, &f, &err) < 0);
}

static void
test_any_json_is_shown_as_json(void)
{
    json_auto_t *object = json_pack("{s:{s:f}}", "v", "r", 0.5);
    CLEANUP(buf_release) struct buf text = {.max = 100};
    CLEANUP(arena_release) struct arena a = {0};
    struct error err = {0};
    struct fields f;

    CHECK_OK(any_json_to_fields(&a, object, &f, &err), &err);
    value_text(&text, fields_get(&f, "v"));
    CHECK_STR(buf_text(&text), "{\"r\":0.5}");
}

/* ---- declarations ---- */

static void
test_mistakes_are_named(void)
{
    static const char *const cases[][2] = {
        {"{operation: {a: }}", "did you mean 'operations'"},
        {"{operations: {a: }}", "needs a checker or a model"},
        {"{operations: {a: }, command: x}", "exactly one of"},
        {"pytest", "exactly one of"},
        {"{operations: [a]}", "must be a map"},
        {"{operations: {a: {weight: 0}}}", "weight above 0"},
        {"{operations: {a: {mutation: no}}}", "true or false"},
        {"{operations: {status: }}", "reserved"},
        {"{operations: {a: {args: {client: 1}}}}", "reserved"},
        {"{operations: {a: {args: {k: {rang: [1, 2]}}}}}", "mean 'range'"},
        {"{operations: {a: {args: {k: {range: [2, 1]}}}}}", "[LOW, HIGH]"},
        {"{operations: {a: {args: {k: {choice: []}}}}}", "list of values"},
        {"{operations: {a: {args: {k: {from: a.k}}}}}", "without a from"},
        {"{operations: {a: {args: {k: {from: a.k}, l: {from: s.l}}}}, setup: "
         "[{function: s}]}",
         "without a from"},
        {"{operations: {put: , b: {args: {k: {from: pt.k}}}}}", "no function"},
        {"{operations: {a: }, final: [{function: a}]}", "is a mutation"},
        {"{operations: {a: }, setup: [{function: a, args: {k: {unique: "
         "true}}}]}",
         "only for the operations"},
        {"{operations: {a: }, final: [{function: r, args: {k: {range: [1, "
         "999]}, l: {range: [1, 999]}}}]}",
         "more than 200000"},
        {"{operations: {a: }, params: {keys: 1}}", "unknown parameter"},
        {"{command: x, inconclusive: [0]}", "from 1 to 255"},
        {"{command: 'x {adress}'}", "adress"},
        {"{command: x, checker: y}", "unknown key 'checker'"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP(system_free_p) struct system *s = system_with(cases[i][0]);
        struct error err = {0};

        workloads_check(s, &err);
        CHECK_HAS(err.text, cases[i][1]);
    }
}

static void
test_declared_operations(void)
{
    struct workload *w = workload_with(
        "{model: none, setup: [{function: mk, args: {d: {range: [1, 3]}, m: "
        "{choice: [a, b]}}}], operations: {put: {weight: 3, args: {n: {unique: "
        "true, prefix: f}, d: {range: [-1, 1]}}}, get: {mutation: false, args: "
        "{n: {from: put.n}}}}, final: [{function: get, args: {n: {from: "
        "put.n}}}]}");
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *names = json_object();
    unsigned count = 0, cursor = 0, ends = 0, puts = 0;
    struct workload_step step;

    while (w->ops->setup(w, &a, &step))
        count++;
    CHECK_INT(count, 6);
    for (unsigned i = 0; i < 1000; i++) {
        struct attempt_result r = {.kind = i % 5 == 0 ? EVENT_FAIL : EVENT_OK};
        const char *name;

        w->ops->next(w, i % 2, &a, &step);
        name = fields_text(&step.op.args, "n");
        /* A put has a new name, and a get that of a put that did not fail. */
        CHECK((json_object_get(names, name) == NULL) == step.op.mutation);
        CHECK(name[0] == 'f' && id128_is_zero(step.op.id) != step.op.mutation);
        ends |= 1u << (fields_number(&step.op.args, "d") + 1);
        puts += step.op.mutation;
        if (step.op.mutation && r.kind == EVENT_OK)
            json_object_set_new(names, name, json_true());
        w->ops->done(w, i % 2, &step.op, &r);
    }
    CHECK(ends == 7 && puts > 690 && puts < 810);
    while (w->ops->sweep(w, &cursor, &a, &step))
        CHECK(!step.op.mutation &&
              json_object_del(names, fields_text(&step.op.args, "n")) == 0);
    CHECK_INT(json_object_size(names), 0);
    w->ops->free(w);
}

static json_t *
random_template(struct rng *rng, unsigned depth)
{
    static const char *const keys[] = {"range", "unique", "choice",
                                       "from",  "map",    "prefix"};
    static const json_int_t ends[] = {INT64_MIN, -1, 0, 2, INT64_MAX};
    uint64_t kind = rng_below(rng, depth > 3 ? 3 : 7);

    if (kind == 0)
        return rng_chance(rng, 0.5) ? json_true() : json_string("a.k");
    if (kind < 3)
        return json_pack("[I, I]", ends[rng_below(rng, 5)],
                         ends[rng_below(rng, 5)]);
    if (kind == 3)
        return json_pack("[o, o]", random_template(rng, depth + 1),
                         random_template(rng, depth + 1));
    return json_pack("{s:o}", keys[rng_below(rng, 6)],
                     random_template(rng, depth + 1));
}

/* A template is refused, or gives operations that can be sent. */
static void
test_random_templates(void)
{
    CLEANUP(system_free_p)
    struct system *s =
        system_with("{model: none, operations: {a: {args: {k: 1}}, b: {args: "
                    "{}}}, final: [{function: r, args: {}}]}");
    const json_t *own = own_declaration(s->params, "w");
    json_t *places[] = {
        json_get_path(own, "operations", "b", "args"),
        json_object_get(json_array_get(json_object_get(own, "final"), 0),
                        "args")};
    const struct attempt_result ok = {.kind = EVENT_OK};
    unsigned accepted = 0;
    struct rng rng;

    rng_init(&rng, 2);
    for (unsigned i = 0; i < 2000; i++) {
        CLEANUP(arena_release) struct arena a = {0};
        struct workload_step step;
        struct error err = {0};
        struct workload *w;
        unsigned cursor = 0;

        json_object_clear(places[i % 2]);
        json_object_set_new(places[1 - i % 2], "x", random_template(&rng, 0));
        w = workload_new(s, "w", NULL, i, 1, &err);
        if (w == NULL)
            continue;
        for (int k = 0; k < 8; k++) {
            w->ops->next(w, 0, &a, &step);
            w->ops->done(w, 0, &step.op, &ok);
        }
        while (w->ops->sweep(w, &cursor, &a, &step))
            ;
        CHECK(w->broken == NULL && cursor > 0);
        w->ops->free(w);
        accepted++;
    }
    CHECK(accepted > 500 && accepted < 1900);
}

/* ---- generators ---- */

static void
test_generators(void)
{
    static const char *const cases[][2] = {
        {"echo '{\"function\":\"a\"}'; cat", NULL},
        {"sleep 100", "did not answer within 0.3 s"},
        {"echo oops >&2", "ended when asked for 'next'; it said: oops"},
        {"echo hello; cat", "wrote 'hello'"},
        {"echo '{\"function\":\"a\",\"arg\":1}'; cat", "mean 'args'"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *script = xasprintf(
            "read l; echo '{\"protocol\":1}'; read l; %s", cases[i][0]);
        struct workload *w =
            workload_with(i == 1 ? "{model: none, timeout: 300ms, generator: "
                                   "sh " SCRATCH "}"
                                 : "{model: none, generator: sh " SCRATCH "}");
        CLEANUP(arena_release) struct arena a = {0};
        struct workload_step step;
        struct error err = {0};

        CHECK_OK(file_write_atomic(SCRATCH, script, strlen(script), 0600, &err),
                 &err);
        w->ops->next(w, 0, &a, &step);
        if (cases[i][1] == NULL)
            CHECK(w->broken == NULL && strcmp(step.op.function, "a") == 0);
        else
            CHECK_HAS(w->broken == NULL ? "" : w->broken, cases[i][1]);
        w->ops->free(w);
    }
}

/* ---- checker programs ---- */

static void
write_history(void)
{
    json_auto_t *meta = json_pack(
        "{s:s, s:s, s:s, s:s, s:s}", "scenario", "x", "system", "s", "model",
        "none", "own", "operations", "checker_program", "touch " SCRATCH);
    json_auto_t *args =
        json_pack("{s:{s:f}, s:b}", "m", "r", 0.5, "mutation", 1);
    struct event e = {.kind = EVENT_INVOKE, .function = "charge", .attempt = 1};
    CLEANUP(arena_release) struct arena a = {0};
    struct error err = {0};
    struct history_writer *w;

    unlink(HISTORY);
    w = history_writer_open(HISTORY, meta, clock_monotonic(), &err);
    CHECK_OK(any_json_to_fields(&a, args, &e.fields, &err), &err);
    CHECK_OK(history_append(w, &e, HISTORY_BUFFERED, &err), &err);
    e = (struct event){.kind = EVENT_OK, .function = "charge", .attempt = 1};
    CHECK_OK(history_append(w, &e, HISTORY_BUFFERED, &err), &err);
    CHECK_OK(history_seal(w, &err), &err);
}

/* The result has this verdict, and its JSON contains 'part'. */
static void
expect(const char *program, const char *verdict, const char *part)
{
    const struct analyzer_options options = {
        .program = program,
        .program_timeout_ns =
            strstr(part, "timeout") != NULL ? 300 * NS_PER_MS : 0};
    json_auto_t *result = NULL;
    CLEANUP_FREE char *text = NULL;
    struct error err = {0};

    CHECK_OK(saved_result_of(HISTORY, &options, &result, &err), &err);
    text = json_dumps(result, JSON_COMPACT);
    CHECK_HAS(text, part);
    CHECK_STR(json_get_text(result, "verdict"), verdict);
}

#define VALID "echo '{\"verdict\":\"valid\"}'"

static void
test_checker_verdicts(void)
{
    write_history();
    expect(
        "grep -q '\"type\":\"ok\".*\"invoke\":0.*\"args\":{\"m\":{\"r\":0.5}}'"
        " && " VALID,
        "valid", "\"by_function\":{\"charge\":1}");
    expect("seq 400000; printf '{\\n\"verdict\":\\n\"valid\"}'", "valid",
           "own_checker");
    expect("echo '{\"verdict\":\"invalid\",\"witnesses\":[{\"anomaly\":\"a b\","
           "\"text\":\"t\"},{\"anomaly\":\"c\",\"text\":\"u\",\"events\":[1,2,"
           "-1]},{\"anomaly\":\"c\"}]}'; exit 1",
           "invalid",
           "\"own_checker:c\",\"verdict\":\"invalid\",\"count\":2,\"anomaly\":"
           "\"c\",\"witness\":{\"text\":\"u\",\"events\":[1]}");
    expect("echo '{\"verdict\":\"invalid\",\"reason\":\"r\"}'", "invalid",
           "\"text\":\"r\"");
    expect("echo '{\"verdict\":\"unknown\",\"reason\":\"why\"}'", "unknown",
           "why");
}

static void
test_broken_checkers_never_pass(void)
{
    write_history();
    expect("true", "unknown", "wrote no verdict");
    expect("echo ok", "unknown", "does not end with a JSON object");
    expect("echo KeyError >&2; exit 1", "unknown",
           "status 1; it said: KeyError");
    expect(VALID "; exit 1", "unknown", "exit status 1");
    expect(VALID "; kill -9 $$", "unknown", "signal 9");
    expect(VALID "; sleep 100", "unknown", "timeout");
    expect("./no-such-checker", "unknown", "could not be executed");
    expect("echo '{\"verdict\":true}'", "unknown", "must be");
    expect("echo '{\"verdict\":\"valid\",\"witnesses\":[1]}'", "unknown",
           "has witnesses");
}

static void
test_history_runs_no_program(void)
{
    write_history();
    unlink(SCRATCH);
    expect(NULL, "unknown", "was not run");
    CHECK(!path_exists(SCRATCH));
}

static void
test_no_descendant_is_left(void)
{
    struct error err = {0};
    CLEANUP_FREE char *pid = NULL;

    write_history();
    unlink(SCRATCH);
    expect("(setsid sh -c 'sleep 100 & echo $! >" SCRATCH "; wait' &); "
           "until [ -s " SCRATCH " ]; do sleep 0.01; done; " VALID,
           "valid", "own_checker");
    pid = file_read(SCRATCH, 100, NULL, &err);
    CHECK(pid != NULL && kill((pid_t)strtol(pid, NULL, 10), 0) < 0);
}

int
main(void)
{
    signal(SIGPIPE, SIG_IGN);
    RUN(test_any_json_comes_back);
    RUN(test_any_json_is_shown_as_json);
    RUN(test_mistakes_are_named);
    RUN(test_declared_operations);
    RUN(test_random_templates);
    RUN(test_generators);
    RUN(test_checker_verdicts);
    RUN(test_broken_checkers_never_pass);
    RUN(test_history_runs_no_program);
    RUN(test_no_descendant_is_left);
    unlink(HISTORY);
    unlink(SCRATCH);
    return tap_done();
}
