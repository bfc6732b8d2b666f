/* SPDX-License-Identifier: Apache-2.0 */
/* The diagnosis names the anomaly, the node and the fault of small histories
 * whose cause is known. JSON is written with single quotes. */
#include "config.h"

#include "analyzer/analyzer.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "base/history.h"
#include "base/json-get.h"
#include "tests/lib/saved-result.h"
#include "tests/lib/tap.h"

#define PATH "test-diagnosis.ordeal"
#define FAULT(name, node, from, to)                                            \
    "{'fault':'" name "','nodes':['" node "'],'injected_ns':" #from            \
    "000000000,'healed_ns':" #to "000000000}"
#define INVALID(name, anomaly, events)                                         \
    "{'checker':'" name "','verdict':'invalid','count':1,'anomaly':'" anomaly  \
    "','witness':{'text':'','events':[" events "]}}"

static struct history_writer *writer;
static struct position position; /* of the next response */
static json_t *found;

static json_t *
parse(const char *text)
{
    CLEANUP_FREE char *copy = xstrdup(text);
    json_t *json;

    for (char *c = copy; (c = strchr(c, '\'')) != NULL;)
        *c = '"';
    json = json_loads(copy, 0, NULL);
    CHECK(json != NULL);
    return json;
}

static void
begin(const char *model)
{
    json_auto_t *meta =
        json_pack("{s:s, s:s}", "model", model, "scenario", "test");
    struct error err = {0};

    if (strcmp(model, "jobs") == 0)
        json_object_set_new(meta, "downstream", json_object());
    unlink(PATH);
    writer = history_writer_open(PATH, meta, clock_monotonic(), &err);
}

static void
event(struct event e, double s, const char *fields)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *json = parse(fields);
    struct error err = {0};

    e.time_ns = (int64_t)(s * 1e9);
    CHECK(fields_from_json(&a, json, &e.fields, &err) == 0);
    CHECK(history_append(writer, &e, HISTORY_BUFFERED, &err) == 0);
}

static void
note(double s, const char *node, const char *name, const char *fields)
{
    event((struct event){.kind = EVENT_NOTE,
                         .process = HISTORY_PROCESS_NONE,
                         .function = name,
                         .node = node},
          s, fields);
}

/* Two events at one time. */
static void
call(double s, const char *node, const char *name, const char *arguments,
     const char *results)
{
    static uint64_t id;
    struct event e = {
        .function = name, .node = node, .attempt = 1, .operation.lo = ++id};

    event(e, s, arguments);
    e.kind = EVENT_OK;
    e.position = position;
    position.known = false;
    event(e, s, results);
}

static void
put(double s, const char *node, const char *name, const char *value)
{
    CLEANUP_FREE char *arguments =
        xasprintf("{'key':0,'value':%s,'mutation':true}", value);

    call(s, node, name, arguments, "{}");
}

static void
get(double s, const char *node, const char *value)
{
    CLEANUP_FREE char *results = xasprintf("{'value':%s}", value);

    call(s, node, "read", "{'key':0}", results);
}

static const char *
headline(const char *checkers, const char *faults)
{
    json_auto_t *c = parse(checkers), *f = parse(faults);
    CLEANUP(faults_release) struct bundle_faults ran = {0};
    struct error err = {0};

    CHECK(history_seal(writer, &err) == 0);
    json_decref(found);
    schema_load(&bundle_faults_schema, f, &ran);
    found = diagnosis_new(PATH, 0, c, NULL, &ran);
    unlink(PATH);
    return json_get_text(found, "headline");
}

static bool
has_step(const char *text)
{
    json_t *step;
    size_t i;

    json_array_foreach (json_object_get(found, "steps"), i, step) {
        if (json_get_is(step, "text", text))
            return true;
    }
    return false;
}

static void
test_lost_elements(void)
{
    CLEANUP(buf_release) struct buf steps = {.max = 4096};

    begin("set-full");
    put(1, "n1", "add", "1");
    put(9, "n3", "add", "2");
    put(10, "n3", "add", "3");
    get(11, "n3", "[1,2,3]");
    get(13, "n1", "[1]");
    put(41, "n2", "add", "4");
    note(44, NULL, "phase", "{'name':'sweep'}");
    get(45, "n1", "[1]");
    CHECK_STR(headline("[" INVALID("set-full", "lost", "2,8") "]",
                       "[" FAULT("partition", "n3", 8,
                                 12) "," FAULT("partition", "n2", 40, 43) "]"),
              "3 acknowledged writes lost; one was acknowledged by n3 at 9.0 "
              "s, during its partition at 8.0 s");
    diagnosis_put_steps(found, "", &steps);
    CHECK_STR(buf_text(&steps),
              "   8.000 s  the partition of n3 began\n"
              "   9.000 s  n3 acknowledged the add of 2 to key 0\n"
              "  11.000 s  n3 served the last read that saw it\n"
              "  12.000 s  the partition of n3 was healed\n"
              "  13.000 s  n1 served the first read without it\n");
    CHECK(json_object_get(found, "witness_events") == NULL);
}

/* A deposed primary takes writes after the heal. */
static void
test_failover(void)
{
    begin("cas-register");
    note(1, "n1", "status", "{'role':1}");
    put(2, "n1", "write", "1");
    note(5, "n2", "status", "{'role':1}");
    put(9, "n1", "write", "2");
    put(10, "n1", "write", "3");
    get(11, "n2", "1");
    get(13, "n2", "1");
    CHECK_STR(headline("[" INVALID("linearizable", "stale-read", "6,8") "]",
                       "[" FAULT("partition", "n1", 3, 8) "]"),
              "at least 1 acknowledged write lost; it was acknowledged by n1 "
              "at 10.0 s, with no fault active, after its partition at 3.0 s");
    CHECK(has_step("n1 acknowledged the write of 3 to key 0"));
}

/* A new primary serves one read before it has applied its log. */
static void
test_one_older_read_proves_no_loss(void)
{
    begin("cas-register");
    note(1, "n2", "status", "{'role':2}");
    put(2, "n1", "write", "1");
    put(3, "n1", "write", "2");
    note(5, "n2", "primary", "{'term':2}");
    get(6, "n2", "1");
    put(7, "n2", "write", "3");
    CHECK_STR(headline("[" INVALID("linearizable", "stale-read", "3,6") "]",
                       "[" FAULT("kill", "n1", 4, 8) "]"),
              "stale read or lost write on n2 at 6.0 s, during the kill of n1 "
              "at 4.0 s");
    CHECK(has_step("n2 reported that it had become the primary"));
}

/* The node serves before the heal of its power cut is recorded. */
static void
test_older_read_after_a_power_cut(void)
{
    begin("cas-register");
    put(1, "n1", "write", "1");
    put(2, "n1", "write", "2");
    get(4, "n1", "1");
    CHECK_STR(headline("[" INVALID("linearizable", "stale-read", "2,4") "]",
                       "[" FAULT("power-cut", "n1", 3, 5) "]"),
              "stale read or lost write on n1 at 4.0 s, during its power-cut "
              "at 3.0 s");
}

static void
test_a_write_that_comes_back_is_not_lost(void)
{
    begin("cas-register");
    put(1, "n1", "write", "1");
    put(2, "n1", "write", "2");
    get(6, "n2", "1");
    get(8, "n2", "1");
    get(9, "n2", "2");
    CHECK_STR(headline("[" INVALID("linearizable", "stale-read", "2,4") "]",
                       "[" FAULT("kill", "n1", 3, 4) "]"),
              "stale read on n2 at 6.0 s, after the kill of n1 at 3.0 s");
}

static void
test_any_fault_may_have_caused_the_failover(void)
{
    begin("cas-register");
    put(1, "n1", "write", "1");
    put(2, "n1", "write", "2");
    get(8, "n2", "1");
    get(9, "n2", "2");
    CHECK_STR(headline("[" INVALID("linearizable", "stale-read", "2,4") "]",
                       "[" FAULT("kill", "n2", 3, 4) "," FAULT("partition",
                                                               "n1", 5, 6) "]"),
              "stale read on n2 at 8.0 s, after its kill at 3.0 s and after "
              "the partition of n1 at 5.0 s");
}

/* Returns the last finding of the bare history. */
static const json_t *
last_finding(void)
{
    struct error err = {0};
    json_t *all;

    CHECK(history_seal(writer, &err) == 0);
    json_decref(TAKE(found));
    CHECK_OK(saved_result_of(PATH, &(struct analyzer_options){0}, &found, &err),
             &err);
    unlink(PATH);
    all = json_object_get(found, "findings");
    return json_array_get(all, json_array_size(all) - 1);
}

static void
begin_with_a_stale_read(void)
{
    const struct event kill = {.kind = EVENT_FAULT,
                               .process = HISTORY_PROCESS_NONE,
                               .function = "kill"};

    begin("cas-register");
    put(1, "n1", "write", "1");
    put(2, "n1", "write", "2");
    event(kill, 3, "{'id':1,'stage':'injected','nodes':['n1']}");
    event(kill, 4, "{'id':1,'stage':'healed','nodes':['n1']}");
    get(6, "n2", "1");
    note(8, NULL, "phase", "{'name':'sweep'}");
}

static void
test_a_lost_write_is_a_finding_of_its_own(void)
{
    const json_t *last;

    begin_with_a_stale_read();
    get(9, "n2", "2");
    CHECK_STR(json_get_text(last_finding(), "signature"),
              "linearizable: cas-register, stale read");

    begin_with_a_stale_read();
    get(9, "n2", "1");
    last = last_finding();
    CHECK_INT(json_array_size(json_object_get(found, "findings")), 2);
    CHECK_STR(json_get_text(last, "signature"),
              "linearizable: cas-register, lost write");
    CHECK_STR(json_get_text(last, "former"), "linearizable: cas-register");
    CHECK_INT(json_get_int(last, "time_ns"), 6 * NS_PER_S);

    /* The loss is a finding beside any other anomaly of its key. */
    begin("cas-register");
    get(0, "n1", "77");
    put(1, "n1", "write", "1");
    put(2, "n1", "write", "2");
    note(8, NULL, "phase", "{'name':'sweep'}");
    get(9, "n2", "1");
    CHECK_STR(json_get_text(last_finding(), "signature"),
              "linearizable: cas-register, lost write");
}

/* A fault that begins during a call may be the cause of its response. */
static void
test_a_finding_has_the_time_of_its_last_response(void)
{
    struct event e = {.function = "txn",
                      .node = "n1",
                      .attempt = 1,
                      .operation.lo = UINT32_MAX};
    const json_t *last;

    begin("list-append");
    call(1, "n1", "txn", "{'value':[['r',1,null]]}", "{'value':[['r',1,[7]]]}");
    call(2, "n1", "txn", "{'value':[['append',2,1]],'mutation':true}",
         "{'value':[['append',2,1]]}");
    event(e, 2.5, "{'value':[['r',2,null]]}");
    e.kind = EVENT_OK;
    event(e, 5, "{'value':[['r',2,[]]]}");
    last = last_finding();
    CHECK_STR(json_get_text(last, "signature"),
              "list-append: G-single-process");
    CHECK_INT(json_get_int(last, "time_ns"), 5 * NS_PER_S);
}

static void
test_a_refused_cas_misses_a_write(void)
{
    begin("cas-register");
    put(1, "n1", "write", "1");
    call(4, "n1", "cas", "{'key':0,'expected':1,'value':2,'mutation':true}",
         "{'code':'value_mismatch','value':null}");
    note(8, NULL, "phase", "{'name':'sweep'}");
    get(9, "n1", "null");
    headline("[" INVALID("linearizable", "refused-cas", "0,2") "]",
             "[" FAULT("power-cut", "n1", 2, 3) "]");
    CHECK_INT(json_get_int(found, "event"), 2);
}

static void
test_each_fault_within_the_witness_is_named(void)
{
    begin("counter");
    put(1, "n1", "add", "5");
    get(7, "n1", "0");
    CHECK_STR(
        headline("[" INVALID("linearizable", "counter-too-low", "0,2") "]",
                 "[" FAULT("power-cut", "n1", 2, 3) "," FAULT("pause", "n1", 4,
                                                              5) "]"),
        "counter too low on n1 at 7.0 s, after its power-cut at 2.0 s and "
        "after its pause at 4.0 s");
}

static const char *
appends(const char *then, const char *last)
{
    begin("kv");
    put(1, "n1", "append", "'x1'");
    put(2, "n1", "append", "'x12'");
    get(3, "n1", "'x1x12'");
    put(6, "n2", then, "'x3'");
    note(8, NULL, "phase", "{'name':'sweep'}");
    get(9, "n2", last);
    return headline("[" INVALID("linearizable", "stale-read", "4,9") "]",
                    "[" FAULT("power-cut", "n1", 4, 5) "]");
}

static void
test_a_lost_append(void)
{
    CHECK_STR(appends("append", "'x1x3'"),
              "at least 1 acknowledged write lost; it was acknowledged by n1 "
              "at 2.0 s, before its power-cut at 4.0 s");
    CHECK(has_step("n1 acknowledged the append of x12 to key 0"));
    CHECK(strstr(appends("append", "'x1x12x3'"), "lost") == NULL);
    CHECK(strstr(appends("put", "'x3'"), "lost") == NULL);
}

static const char *
missed_before_a_crash(const char *reader)
{
    begin("cas-register");
    put(1, "n1", "write", "5");
    get(2, reader, "null");
    note(8, NULL, "phase", "{'name':'sweep'}");
    get(9, "n3", "null");
    return headline("[" INVALID("linearizable", "stale-read", "0,1,2,3") "]",
                    "[" FAULT("kill", "n1", 4, 5) "]");
}

static void
test_a_loss_before_any_fault(void)
{
    CHECK_STR(missed_before_a_crash("n1"),
              "at least 1 acknowledged write lost; it was acknowledged by n1 "
              "at 1.0 s, without any fault");
    /* Another node may only lag. */
    CHECK(strstr(missed_before_a_crash("n2"), "before its kill") != NULL);
}

static void
test_a_lost_append_that_was_only_read(void)
{
    struct event e = {
        .function = "append", .node = "n1", .attempt = 1, .operation.hi = 1};

    begin("kv");
    put(1, "n1", "append", "'x1'");
    event(e, 2, "{'key':0,'value':'x2','mutation':true}");
    e.kind = EVENT_UNKNOWN;
    event(e, 2.5, "{}");
    get(3, "n1", "'x1x2'");
    note(8, NULL, "phase", "{'name':'sweep'}");
    get(9, "n2", "'x1'");
    CHECK_STR(headline("[" INVALID("linearizable", "stale-read", "4,7") "]",
                       "[" FAULT("power-cut", "n1", 4, 5) "]"),
              "lost write: the append of x2 to key 0 was last read on n1 at "
              "3.0 s, before its power-cut at 4.0 s");
    CHECK(has_step("n1 did not confirm the append of x2 to key 0"));
}

/* The checker's witness has the first write that the read misses. */
static void
test_replaced_writes_do_not_count(void)
{
    begin("cas-register");
    put(1, "n1", "write", "1");
    put(2, "n1", "write", "2");
    put(3, "n1", "write", "3");
    call(4, "n1", "delete", "{'key':0,'mutation':true}", "{}");
    note(8, NULL, "phase", "{'name':'sweep'}");
    get(9, "n1", "1");
    CHECK_STR(headline("[" INVALID("linearizable", "stale-read", "2,9") "]",
                       "[" FAULT("power-cut", "n1", 5, 6) "]"),
              "at least 1 acknowledged write lost; it was acknowledged by n1 "
              "at 4.0 s, before its power-cut at 5.0 s");
    CHECK_STR(json_get_text(found, "witness"),
              "n1 acknowledged the delete of key 0 (event 6), and n1 found the "
              "older value 1 (event 9)");
}

/* The paused node acknowledged only the first write. */
static const char *
empty_after_a_pause(const char *then)
{
    begin("cas-register");
    put(1, "n3", "write", "1");
    get(2, "n1", "1");
    put(3, "n2", "write", "2");
    get(4, "n1", "2");
    get(9, "n1", "null");
    if (then != NULL)
        get(9.5, "n1", then);
    put(10, "n1", "write", "3");
    return headline("[" INVALID("linearizable", "stale-read", "0,8") "]",
                    "[" FAULT("pause", "n3", 5, 8) "]");
}

static void
test_a_doubtful_loss_is_of_the_last_write(void)
{
    CHECK_STR(empty_after_a_pause(NULL),
              "stale read or lost write on n1 at 9.0 s, after the pause of n3 "
              "at 5.0 s");
    CHECK_STR(json_get_text(found, "witness"),
              "n2 acknowledged the write of 2 to key 0 (event 4), and n1 found "
              "the key empty (event 8)");
}

static void
test_no_loss_if_the_last_write_comes_back(void)
{
    CHECK(strstr(empty_after_a_pause("2"), "lost") == NULL);
}

/* A read shows that the write which began first took effect last. */
static void
test_the_last_of_concurrent_writes_is_lost(void)
{
    struct event e = {.function = "write",
                      .node = "n1",
                      .process = 1,
                      .attempt = 1,
                      .operation.hi = 1};

    begin("cas-register");
    event(e, 1, "{'key':0,'value':1,'mutation':true}");
    put(2, "n2", "write", "2");
    e.kind = EVENT_OK;
    event(e, 3, "{}");
    get(4, "n1", "1");
    note(8, NULL, "phase", "{'name':'sweep'}");
    get(9, "n1", "null");
    CHECK_STR(headline("[" INVALID("linearizable", "stale-read", "1,7") "]",
                       "[" FAULT("power-cut", "n1", 5, 6) "]"),
              "at least 1 acknowledged write lost; it was acknowledged by n1 "
              "at 3.0 s, before its power-cut at 5.0 s");
}

static void
test_the_example_is_that_of_the_witness(void)
{
    begin("set-full");
    put(1, "n1", "add", "1");
    put(2, "n1", "add", "2");
    get(9, "n1", "[]");
    headline("[" INVALID("set-full", "lost", "2,4") "]",
             "[" FAULT("kill", "n1", 5, 6) "]");
    CHECK(has_step("n1 acknowledged the add of 2 to key 0"));
}

#define DELAY(from, to) FAULT("net-delay", "n1", from, to) ","
#define KILL_AND_CUT                                                           \
    FAULT("kill", "n1", 10, 11) "," FAULT("power-cut", "n1", 20, 21)

static const char *
lost_in_a_failover(const char *faults)
{
    begin("set-full");
    note(1, "n2", "status", "{'role':2}");
    put(4, "n1", "add", "1");
    note(6, "n2", "primary", "{'term':2}");
    get(9, "n2", "[]");
    return strstr(headline("[" INVALID("set-full", "lost", "1,4") "]", faults),
                  "4.0 s, ");
}

static void
test_a_failover_is_part_of_the_story(void)
{
    CHECK_STR(lost_in_a_failover("[" FAULT("net-delay", "n1", 2, 8) "]"),
              "4.0 s, during its net-delay at 2.0 s");
    CHECK(json_get_bool(found, "failover"));
    CHECK(has_step("the net-delay of n1 began"));
    CHECK_STR(
        lost_in_a_failover("[" DELAY(2, 8) FAULT("partition", "n1", 5, 7) "]"),
        "4.0 s, during its net-delay at 2.0 s and before its partition at 5.0 "
        "s");
}

static void
test_kill_or_power_cut(void)
{
    begin("set-full");
    put(1, "n1", "add", "1");
    get(30, "n1", "[]");
    CHECK_STR(headline("[" INVALID("set-full", "lost", "0,2") "]",
                       "[" DELAY(2, 3) DELAY(4, 5) DELAY(6, 7) KILL_AND_CUT
                       "]"),
              "1 acknowledged write lost; it was acknowledged by n1 at 1.0 s, "
              "first seen after 5 faults (net-delay, kill, power-cut)");
    CHECK_INT(json_get_int(found, "possible_faults"), 5);
    CHECK(has_step("the kill of n1 began"));
    CHECK(has_step("the power-cut of n1 began"));
}

/* Only the power cut explains the loss of the last element. */
static void
test_a_write_after_the_kill_shows_the_power_cut(void)
{
    begin("set-full");
    put(1, "n1", "add", "1");
    put(2, "n1", "add", "2");
    put(15, "n1", "add", "3");
    get(30, "n1", "[]");
    CHECK_STR(headline("[" INVALID("set-full", "lost", "0,6") "]",
                       "[" KILL_AND_CUT "]"),
              "3 acknowledged writes lost; one was acknowledged by n1 at 15.0 "
              "s, before its power-cut at 20.0 s");
    CHECK_INT(json_array_size(json_object_get(found, "witness_events")), 2);
}

static void
test_stale_read_is_no_loss(void)
{
    begin("cas-register");
    put(2, "n1", "write", "1");
    put(5, "n2", "write", "2");
    get(6, "n1", "1");
    CHECK_STR(headline("[" INVALID("linearizable", "stale-read", "2,4") "]",
                       "[" FAULT("partition", "n1", 3, 8) "]"),
              "stale read on n1 at 6.0 s, during its partition at 3.0 s");
}

static void
test_lost_update(void)
{
    begin("list-append:snapshot-isolation");
    put(1, "n1", "txn", "[['append',3,1]]");
    put(1, "n2", "txn", "[['append',3,2]]");
    get(2, "n2", "[['r',3,[2]]]");
    get(3, "n1", "[['r',3,[1]]]");
    CHECK_STR(headline("[" INVALID("list-append:snapshot-isolation",
                                   "incompatible-order", "4,6") "]",
                       "[]"),
              "lost update: 1 acknowledged write lost; it was acknowledged by "
              "n2 at 1.0 s, without any fault");
}

static void
test_lost_log_entry(void)
{
    begin("allocator");
    position = (struct position){true, 2, 7};
    put(4, "n2", "reserve", "1");
    position = (struct position){true, 1, 7};
    put(5, "n1", "reserve", "2");
    CHECK_STR(headline("[" INVALID("double_allocation", "double-allocation",
                                   "0,2") "," INVALID("lost_write",
                                                      "lost-write", "2") "]",
                       "[" FAULT("partition", "n1", 3, 8) "]"),
              "at least 1 acknowledged write lost; it was acknowledged by n1 "
              "at 5.0 s, during its partition at 3.0 s");
    CHECK(diagnosis_of(found, "double_allocation") != NULL);
}

static const char *
position_goes_back(const char *checkers, const char *last_read)
{
    begin("set-full");
    position = (struct position){true, 0, 7};
    put(1, "n1", "add", "1");
    position = (struct position){true, 0, 7};
    put(5, "n1", "add", "2");
    get(6, "n1", last_read);
    return headline(checkers, "[" FAULT("kill", "n1", 2, 3) "]");
}

#define CONFLICT INVALID("position_conflict", "position-conflict", "0,2")

static void
test_a_write_is_lost_only_if_its_value_is(void)
{
    CHECK_STR(position_goes_back("[" INVALID("stale_read", "stale-read",
                                             "0,4") "," CONFLICT "]",
                                 "[1,2]"),
              "log position conflict: the position of 1 write was reused; it "
              "was acknowledged by n1 at 1.0 s, before its kill at 2.0 s");
    CHECK_STR(json_get_text(found, "anomaly"), "log position conflict");
    position_goes_back("[" CONFLICT "," INVALID("set-full", "lost", "0,4") "]",
                       "[2]");
    CHECK_STR(json_get_text(found, "anomaly"), "lost write");
}

static void
test_cached_retry_is_not_wrong(void)
{
    begin("allocator");
    put(1, "n1", "reserve", "1");
    get(2, "n2", "0");
    call(9, "n3", "reserve", "{'mutation':true}", "{'cached':true}");
    CHECK_STR(
        headline("[" INVALID("stale_read", "stale-read", "0,1,2,3,4,5") "]",
                 "[]"),
        "stale read on n2 at 2.0 s, without any fault");
}

static void
test_crash_leads_its_outage(void)
{
    begin("set-full");
    note(6, "n3", "log", "{'text':'assert(i < n)','frame':'apply (log.c:9)'}");
    note(6, "n3", "exit", "{'signal':6}");
    note(20, NULL, "ready", "{}");
    CHECK_STR(
        headline(
            "[" INVALID("availability", "no-recovery",
                        "2") "," INVALID("unexpected_exit", "crash", "1,0") "]",
            "[" FAULT("kill", "n3", 3, 4) "," FAULT("pause", "n1", 5, 7) "]"),
        "crash on n3 at 6.0 s, after its kill at 3.0 s and during the pause of "
        "n1 at 5.0 s: assert(i < n) at apply (log.c:9)");
}

static void
test_assertion_after_several_crashes(void)
{
    begin("set-full");
    note(6, "n2", "assertion", "{'text':'commit <= last'}");
    CHECK_STR(
        headline("[" INVALID("sdk_assertions", "sdk-assertions", "0") "]",
                 "[" FAULT("power-cut", "n1", 2, 3) "," FAULT(
                     "kill", "n2", 6, 7) "," FAULT("kill", "n3", 8, 9) "]"),
        "failed assertion on n2 at 6.0 s, after the power-cut of n1 at 2.0 s "
        "and during its kill at 6.0 s: commit <= last");
}

/* The node comes from its status, whatever the note's text says. */
static void
test_no_recovery_of_one_node(void)
{
    begin("cas-register");
    put(1, "n1", "write", "1");
    note(2, "n1", "status", "{'role':0}");
    note(3, "n2", "status", "{'role':0}");
    note(4, "n1", "status", "{'role':1}");
    note(20, NULL, "ready", "{'missing':'anything about n1'}");
    CHECK_STR(
        headline("[" INVALID("availability", "no-recovery", "5") "]", "[]"),
        "no recovery on n2 at 20.0 s, without any fault");
}

/* A backup's tick expires a lease that the primary has just confirmed. */
static void
test_split_brain_leads_what_the_same_response_breaks(void)
{
    begin("allocator");
    put(1, "n2", "confirm", "1");
    put(2, "n1", "tick", "2");
    CHECK_STR(
        headline("[" INVALID("stale_holder", "stale-holder", "1,3") "," INVALID(
                     "dual_primary", "split-brain", "1,3") "]",
                 "[]"),
        "split brain on n1 at 2.0 s, without any fault");
}

static void
test_no_progress(void)
{
    begin("cas-register");
    put(4, "n1", "write", "1");
    call(15, "n1", "cas", "{'mutation':true}", "{'code':'value_mismatch'}");
    note(30, NULL, "progress", "{}");
    CHECK_STR(headline("[" INVALID("availability", "no-progress", "4") "]",
                       "[" FAULT("kill", "n2", 5, 6) "," FAULT("kill", "n3", 9,
                                                               10) "]"),
              "no progress since 4.0 s, before the kill of n2 at 5.0 s and "
              "before the kill of n3 at 9.0 s");
    begin("cas-register");
    put(4.5, "n1", "write", "1");
    note(30, NULL, "progress", "{}");
    CHECK_STR(headline("[" INVALID("availability", "no-progress", "2") "]",
                       "[" FAULT("kill", "n2", 5, 6) "]"),
              "no progress since 4.5 s, before the kill of n2 at 5.0 s");
}

static void
test_stopped_workers_point_to_their_last_call(void)
{
    begin("jobs");
    note(4, "n3", "call", "{'id':1,'job':'1','result':'effect'}");
    call(7, "n2", "submit", "{'job':2,'mutation':true}", "{}");
    note(9, "n2", "backlog", "{}");
    CHECK_STR(headline("[" INVALID("lost_job", "workers-stopped", "1,2,3") "]",
                       "[" FAULT("pause", "n2", 1, 8) "," FAULT("kill", "n1", 4,
                                                                5) "]"),
              "lost job at 7.0 s, during the pause of n2 at 1.0 s and after "
              "the kill of n1 at 4.0 s");
}

static void
test_divergence_blames_the_minority(void)
{
    begin("cas-register");
    note(5, "n1", "digest", "{'index':9,'digest':'b'}");
    note(5, "n2", "digest", "{'index':9,'digest':'a'}");
    note(5, "n3", "digest", "{'index':9,'digest':'a'}");
    CHECK_STR(
        headline("[" INVALID("replica_divergence", "divergence", "0,1") "]",
                 "[]"),
        "replica divergence of n1 from the majority at 5.0 s, without any "
        "fault");
}

static void
test_divergence_has_the_last_agreement(void)
{
    begin("cas-register");
    note(1, "n1", "digest", "{'index':3,'digest':'x'}");
    note(1, "n2", "digest", "{'index':3,'digest':'x'}");
    note(2, "n2", "digest", "{'index':7,'digest':'y'}");
    note(2, "n3", "digest", "{'index':7,'digest':'y'}");
    note(5, "n1", "digest", "{'index':9,'digest':'b'}");
    note(5, "n2", "digest", "{'index':9,'digest':'a'}");
    CHECK_STR(
        headline("[" INVALID("replica_divergence", "divergence", "4,5") "]",
                 "[]"),
        "replica divergence at 5.0 s, without any fault; last seen to agree at "
        "position 3");
    CHECK_INT(json_get_int(found, "agreed_position"), 3);
}

static void
test_a_restart_may_only_expose_damage(void)
{
    static const char faults[] =
        "[" FAULT("power-cut", "n1", 1, 2) "," FAULT("kill", "n1", 4, 5) "]";

    begin("set-full");
    note(6, "n1", "exit", "{'signal':6}");
    CHECK_STR(
        headline("[" INVALID("unexpected_exit", "crash", "0") "]", faults),
        "crash on n1 at 6.0 s, after its power-cut at 1.0 s and after its kill "
        "at 4.0 s: signal 6");
    begin("set-full");
    put(3, "n1", "add", "1");
    get(9, "n1", "[]");
    headline("[" INVALID("set-full", "lost", "0,2") "]", faults);
    CHECK_STR(json_get_text(found, "blame"), "first_seen_after");
}

/* Returns the blame for three attempts, at 2 s, 5 s and 9 s. */
static const char *
blame_of_retries(const char *faults)
{
    json_auto_t *meta =
        parse("{'model':'unique-ids','scenario':'test','retries':{}}");
    struct error err = {0};

    writer = history_writer_open(PATH, meta, clock_monotonic(), &err);
    put(2, "n1", "generate", "1");
    put(5, "n1", "generate", "1");
    put(9, "n1", "generate", "1");
    headline(
        "[" INVALID("duplicate_execution", "duplicate-execution", "0,2,4") "]",
        faults);
    return json_get_text(found, "blame");
}

static void
test_faults_between_attempts_are_counted(void)
{
    CHECK_STR(blame_of_retries("[" FAULT("kill", "n1", 3, 4) "]"),
              "first_seen_after");
    CHECK_STR(blame_of_retries("[" FAULT("kill", "n1", 6, 7) "]"),
              "first_seen_after");
    CHECK_STR(blame_of_retries("[" FAULT("kill", "n1", 3,
                                         4) "," FAULT("kill", "n1", 6, 7) "]"),
              "one_of");
    CHECK_STR(blame_of_retries("[]"), "none");
}

int
main(void)
{
    RUN(test_lost_elements);
    RUN(test_failover);
    RUN(test_one_older_read_proves_no_loss);
    RUN(test_older_read_after_a_power_cut);
    RUN(test_a_write_that_comes_back_is_not_lost);
    RUN(test_any_fault_may_have_caused_the_failover);
    RUN(test_a_lost_write_is_a_finding_of_its_own);
    RUN(test_a_finding_has_the_time_of_its_last_response);
    RUN(test_a_refused_cas_misses_a_write);
    RUN(test_each_fault_within_the_witness_is_named);
    RUN(test_a_lost_append);
    RUN(test_a_loss_before_any_fault);
    RUN(test_a_lost_append_that_was_only_read);
    RUN(test_replaced_writes_do_not_count);
    RUN(test_a_doubtful_loss_is_of_the_last_write);
    RUN(test_no_loss_if_the_last_write_comes_back);
    RUN(test_the_last_of_concurrent_writes_is_lost);
    RUN(test_the_example_is_that_of_the_witness);
    RUN(test_a_failover_is_part_of_the_story);
    RUN(test_kill_or_power_cut);
    RUN(test_a_write_after_the_kill_shows_the_power_cut);
    RUN(test_stale_read_is_no_loss);
    RUN(test_lost_update);
    RUN(test_lost_log_entry);
    RUN(test_a_write_is_lost_only_if_its_value_is);
    RUN(test_cached_retry_is_not_wrong);
    RUN(test_crash_leads_its_outage);
    RUN(test_assertion_after_several_crashes);
    RUN(test_no_recovery_of_one_node);
    RUN(test_split_brain_leads_what_the_same_response_breaks);
    RUN(test_no_progress);
    RUN(test_a_restart_may_only_expose_damage);
    RUN(test_faults_between_attempts_are_counted);
    RUN(test_stopped_workers_point_to_their_last_call);
    RUN(test_divergence_blames_the_minority);
    RUN(test_divergence_has_the_last_agreement);
    json_decref(found);
    return tap_done();
}
