/* SPDX-License-Identifier: Apache-2.0 */
/* The checkers that judge a run's notes, on histories written here. */
#include "config.h"

#include <string.h>

#include "analyzer/analyzer.h"
#include "analyzer/judge/suspects.h"
#include "analyzer/table/table.h"
#include "base/json-get.h"
#include "tests/lib/saved-result.h"
#include "tests/lib/tap.h"

/* Events of JSONL without their times, with ' for ". */
#define NOTE(name, fields)                                                     \
    "{'type':'note','f':'" name "','fields':{" fields "}},"
#define AT(node, name, fields)                                                 \
    "{'type':'note','f':'" name "','node':'" node "','fields':{" fields "}},"
#define EXIT(node, how) AT(node, "exit", "'service':'db','pid':7," how)
#define FAULT(stage, more)                                                     \
    "{'type':'fault','f':'kill','fields':{'id':1,'nodes':['n2'],'stage':"      \
    "'" stage "'" more "}},"
#define PROOF(stage) FAULT(stage, ",'result':'confirmed'")
#define CALL(f, arguments, answer)                                             \
    "{'type':'invoke','process':0,'f':'" f "','fields':{" arguments "}},"      \
    "{'type':'ok','process':0,'f':'" f "','fields':{" answer "}},"
#define WRITE CALL("enqueue", "'value':1,'mutation':true", "")
#define SERVICES NOTE("services", "'stopped':[143],'refusals':[76]")
#define READY NOTE("ready", "'waited_ns':1500000000,'serves':true")

static json_t *result;

/* Reads the events as JSONL, one second apart. */
static void
fill(struct table *t, const char *events)
{
    CLEANUP_FREE char *text =
        xasprintf("[%.*s]", (int)strlen(events) - 1, events);
    FILE *file = tmpfile();
    CLEANUP_FREE char *path = xasprintf("/proc/self/fd/%d", fileno(file));
    struct history_reader *reader;
    json_auto_t *list = NULL;
    struct error err = {0};
    struct event e;
    json_t *item;
    size_t i;

    for (char *c = strchr(text, '\''); c != NULL; c = strchr(c, '\''))
        *c = '"';
    list = json_loads(text, 0, NULL);
    CHECK(list != NULL);
    fputs("{\"ordeal-history\":1,\"meta\":{}}\n", file);
    json_array_foreach (list, i, item) {
        json_object_set_new(item, "time",
                            json_integer((json_int_t)(i + 1) * NS_PER_S));
        json_dumpf(item, file, JSON_COMPACT);
        fputc('\n', file);
    }
    fflush(file);
    reader = history_reader_open(path, &err);
    CHECK(reader != NULL);
    while (history_next(reader, &e, &err) == 1)
        table_add(t, &e);
    table_finish(t, true, 0, NULL);
    CHECK_INT(t->event_count, json_array_size(list));
    history_reader_free(reader);
    fclose(file);
}

/* Returns the checker's entry in 'result', or NULL if it does not apply. */
static const json_t *
check(const char *checker, const char *events)
{
    json_auto_t *meta = json_pack("{s:s, s:s, s:b}", "scenario", "s", "model",
                                  "total-queue", "remembers", false);
    CLEANUP(table_free_p) struct table *t = table_new(meta);
    struct error err = {0};
    json_t *item;
    size_t i;

    fill(t, events);
    CHECK(t->cut == NULL);
    json_decref(TAKE(result));
    CHECK_OK(
        saved_result_of_table(t, &(struct analyzer_options){0}, &result, &err),
        &err);
    json_array_foreach (json_object_get(result, "checkers"), i, item) {
        if (json_get_is(item, "checker", checker))
            return item;
    }
    return NULL;
}

static const char *
verdict(const char *checker, const char *events)
{
    return json_get_string_or(check(checker, events), "verdict", "absent");
}

static const char *
witness(const char *checker, const char *events)
{
    return json_get_text(json_object_get(check(checker, events), "witness"),
                         "text");
}

static void
test_exits(void)
{
    static const char *const cases[][2] = {
        {"absent", WRITE},
        {"valid", SERVICES WRITE},
        {"valid",
         SERVICES WRITE EXIT("n1", "'signal':9") EXIT("n1", "'signal':15")},
        {"valid", SERVICES WRITE EXIT("n1", "'status':0")},
        {"invalid", SERVICES WRITE EXIT("n1", "'signal':6")},
        {"invalid", SERVICES WRITE EXIT("n1", "'status':143")},
        {"valid", SERVICES WRITE EXIT("n1", "'status':143,'stopping':true")},
        {"invalid", SERVICES WRITE EXIT("n1", "'status':2,'stopping':true")},
        {"valid", SERVICES WRITE EXIT("n1", "'signal':2,'stopping':true")},
        {"invalid", SERVICES WRITE EXIT("n1", "'signal':2")},
        /* Without clients only a crash counts. */
        {"valid", SERVICES EXIT("n1", "'status':1")},
        {"invalid", SERVICES EXIT("n1", "'signal':11")},
        /* A fault explains its statuses, on its nodes, from then on. */
        {"valid", SERVICES WRITE FAULT("journalled", ",'may_exit':[74]")
                      EXIT("n2", "'status':74")},
        {"invalid", SERVICES WRITE FAULT("journalled", ",'may_exit':[74]")
                        EXIT("n1", "'status':74")},
        {"invalid", SERVICES WRITE FAULT("journalled", ",'may_exit':[74]")
                        EXIT("n2", "'status':75")},
        {"invalid", SERVICES WRITE EXIT("n2", "'status':74")
                        FAULT("journalled", ",'may_exit':[74]")},
        {"unknown", SERVICES WRITE AT("n1", "console_lost", "")},
        {"invalid",
         SERVICES WRITE AT("n1", "console_lost", "") EXIT("n2", "'signal':6")},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        printf("# case %zu\n", i);
        CHECK_STR(verdict("unexpected_exit", cases[i][1]), cases[i][0]);
    }
}

#define IO_ERROR SERVICES WRITE FAULT("journalled", ",'may_crash':true")
#define HEALED FAULT("healed", "")
#define REPORT(node, kind)                                                     \
    AT(node, "log", "'text':'t','finding':true,'kind':'" kind "'")

static void
test_an_io_error_may_crash_the_daemon(void)
{
    static const char *const cases[][3] = {
        {"unexpected_exit", "valid", IO_ERROR EXIT("n2", "'signal':6")},
        {"unexpected_exit", "valid", IO_ERROR HEALED EXIT("n2", "'status':2")},
        {"unexpected_exit", "invalid", IO_ERROR EXIT("n1", "'status':2")},
        {"unexpected_exit", "invalid", IO_ERROR EXIT("n2", "'signal':11")},
        /* The restarted daemon has no excuse, nor has one that fails later. */
        {"unexpected_exit", "invalid",
         IO_ERROR EXIT("n2", "'signal':9") HEALED EXIT("n2", "'status':2")},
        {"unexpected_exit", "invalid",
         IO_ERROR HEALED PROOF("proved_healed") WRITE EXIT("n2", "'status':2")},
        {"unexpected_exit", "valid",
         IO_ERROR HEALED PROOF("proved_healed")
             WRITE EXIT("n2", "'status':2,'late_ns':4000000000")},
        {"fatal_log", "valid", IO_ERROR REPORT("n2", "panic")},
        {"fatal_log", "invalid", IO_ERROR REPORT("n1", "panic")},
        {"fatal_log", "invalid", IO_ERROR REPORT("n2", "sanitizer")},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        printf("# case %zu\n", i);
        CHECK_STR(verdict(cases[i][0], cases[i][2]), cases[i][1]);
    }
}

static void
test_a_crash_quotes_the_log_of_its_node(void)
{
    const char *text =
        witness("unexpected_exit",
                SERVICES WRITE AT("n1", "log", "'text':'panic: elsewhere'")
                    EXIT("n2", "'signal':6,'process':'worker'")
                        AT("n2", "log", "'text':'panic: here'"));

    CHECK(strstr(text, "n2: service db: pid 7 (worker) ended, signal 6") !=
          NULL);
    CHECK(strstr(text, "panic: here") != NULL);
    CHECK(strstr(text, "elsewhere") == NULL);
}

#define LOG(node, kind, text)                                                  \
    AT(node, "log",                                                            \
       "'finding':true,'kind':'" kind "','text':'" text                        \
       "','frame':'apply (log.py:7)','quote':['" text "']")
#define PANIC LOG("n2", "panic", "panic: index 17")
#define ASAN LOG("n2", "sanitizer", "ERROR: AddressSanitizer")
#define BY_DESIGN EXIT("n2", "'status':1,'by_design':true")
#define MAY_EXIT FAULT("journalled", ",'may_exit':[2]")

/* One crash is one finding. */
static void
test_logs(void)
{
    static const char *const cases[][3] = {
        /* fatal_log, unexpected_exit */
        {"valid", "valid", SERVICES WRITE AT("n2", "log", "'finding':false")},
        {"invalid", "valid", SERVICES WRITE PANIC},
        {"invalid", "valid", SERVICES WRITE PANIC EXIT("n2", "'signal':9")},
        {"valid", "invalid", SERVICES WRITE PANIC EXIT("n2", "'status':2")},
        {"invalid", "invalid", SERVICES WRITE PANIC EXIT("n1", "'status':2")},
        {"valid", "valid",
         SERVICES WRITE MAY_EXIT EXIT("n2", "'status':2") PANIC},
        {"invalid", "valid",
         SERVICES WRITE MAY_EXIT EXIT("n2", "'status':2") ASAN},
        {"valid", "valid", SERVICES WRITE BY_DESIGN},
        {"invalid", "valid", SERVICES WRITE BY_DESIGN PANIC},
    };
    const json_t *crashes;

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        printf("# case %zu\n", i);
        CHECK_STR(verdict("fatal_log", cases[i][2]), cases[i][0]);
        CHECK_STR(verdict("unexpected_exit", cases[i][2]), cases[i][1]);
    }
    crashes = json_object_get(
        check("fatal_log",
              SERVICES WRITE PANIC LOG("n1", "panic", "panic: index 4") ASAN),
        "crashes");
    CHECK_INT(json_array_size(crashes), 2);
    CHECK_STR(json_get_text(json_array_get(crashes, 0), "line"),
              "panic: index #");
    CHECK_STR(json_get_text(json_array_get(crashes, 0), "frame"),
              "apply (log.py:#)");
}

#define CALM                                                                   \
    NOTE("host", "'span_ms':1000,'busy_percent':100,'runnable_percent':300")
#define STARVED(s) NOTE("host", "'span_ms':" #s "000,'starved':'11 tasks'")
#define FULL NOTE("host", "'span_ms':100,'disk_mib':0,'full':true")
#define CALM_6 CALM CALM CALM CALM CALM CALM
#define DOWN                                                                   \
    NOTE("ready", "'waited_ns':6000000000,'missing':'n2 is "                   \
                  "down','serves':true")
#define DIES EXIT("n2", "'status':1")
#define SEGV EXIT("n2", "'signal':11")
#define TIMEOUT LOG("n2", "panic", "panic: the heartbeat timed out")
#define BAD_WRITE LOG("n2", "panic", "panic: cannot sync the log")
#define ASSERTION LOG("n2", "assertion", "Assertion timeout > 0 failed")
#define TORN LOG("n2", "exception", "struct.error: unpack timed out")
#define GIVES_UP                                                               \
    AT("n2", "log", "'kind':'message','finding':false,'text':'FATAL bad WAL'")
#define LAST_WORDS(text)                                                       \
    AT("n2", "log", "'kind':'message','finding':false,'text':'" text "'")
#define AT_START(text)                                                         \
    DIES AT("n2", "failed_start", "'pid':7,'lived_ns':1,'text':'" text "'")
#define STAYS_DOWN                                                             \
    NOTE("ready", "'waited_ns':1000000000,'missing':'n2','nodes':'n2'")
#define ENOSPC_AT(node) AT(node, "no_space", "")
#define UNSUPPORTED(node) AT(node, "unsupported", "'call':'setxattr'")
#define REFUSED_LAST AT("n2", "unsupported", "'call':'setxattr','last':true")
#define ENOTSUP_PANIC LOG("n2", "panic", "panic: operation not supported")
#define FILL "{'type':'fault','f':'disk-fill','fields':{'id':1}},"
#define QUOTA                                                                  \
    "{'type':'invoke','process':0,'f':'drain'},"                               \
    "{'type':'unknown','process':0,'f':'drain','error':'no_space'},"

/* A case has a checker, a part of its excuse or NULL, and events. */
static void
check_excuses(const char *const cases[][3], size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const json_t *entry = check(cases[i][0], cases[i][2]);

        printf("# case %zu\n", i);
        CHECK_STR(json_get_text(entry, "verdict"),
                  cases[i][1] == NULL ? "invalid" : "unknown");
        CHECK_INT(json_get_bool(entry, "infra"), cases[i][1] != NULL);
        CHECK(cases[i][1] == NULL ||
              strstr(json_get_text(entry, "reason"), cases[i][1]) != NULL);
    }
}

static void
test_a_starved_or_full_host(void)
{
    static const char *const cases[][3] = {
        {"availability", NULL, CALM_6 DOWN},
        {"availability", NULL, STARVED(9) CALM_6 DOWN},
        {"availability", NULL, CALM_6 STARVED(1) DOWN},
        {"availability", NULL,
         CALM_6 STARVED(3) NOTE("ready", "'waited_ns':6000000000,'owed_ns':0,"
                                         "'missing':'n2','serves':true")},
        {"availability", "starved for 3 of 6 s (11 tasks)",
         CALM_6 STARVED(3) DOWN},
        {"availability", "disk was full", FULL CALM_6 DOWN},
        {"availability", "out of memory",
         NOTE("host", "'oom_kills':1") CALM_6 DOWN},
        {"availability", "when n2 exited",
         SERVICES WRITE STARVED(3) DIES CALM_6 DOWN},
        {"availability", "space quota", QUOTA DOWN},
        {"availability", "Ordeal itself failed (no data)",
         CALM_6 DOWN NOTE("dial_failed", "'text':'no data'")},
        {"availability", "its limit in a node's status",
         CALM_6 NOTE("ready", "'missing':'n2','over_limit':true")},
        {"availability", NULL,
         CALM_6 NOTE("ready", "'missing':'n2','nodes':'n2','over_limit':true")},
        {"availability", NULL, FILL QUOTA DOWN},
        {"unexpected_exit", NULL, SERVICES WRITE STARVED(1) DIES},
        {"unexpected_exit", "starved at that moment",
         SERVICES WRITE STARVED(3) DIES},
        {"unexpected_exit", NULL,
         SERVICES WRITE STARVED(4) EXIT("n2", "'signal':6")},
        {"unexpected_exit", NULL, SERVICES WRITE STARVED(2) DIES TIMEOUT},
        {"unexpected_exit", "starved", SERVICES WRITE DIES TIMEOUT STARVED(4)},
        /* The host excuses only timing. */
        {"unexpected_exit", NULL, SERVICES WRITE DIES PANIC STARVED(4)},
        {"unexpected_exit", NULL, SERVICES WRITE DIES GIVES_UP STARVED(4)},
        {"unexpected_exit", NULL, SERVICES WRITE DIES ASSERTION STARVED(4)},
        {"unexpected_exit", NULL, SERVICES WRITE DIES TORN STARVED(4)},
        {"unexpected_exit", NULL, SERVICES WRITE STARVED(20) SEGV},
        {"unexpected_exit", NULL, SERVICES WRITE STARVED(20) DIES DIES},
        {"unexpected_exit", NULL, SERVICES WRITE FULL SEGV},
        {"unexpected_exit", NULL, SERVICES WRITE ENOSPC_AT("n2") SEGV},
        {"unexpected_exit", NULL, SERVICES WRITE ENOSPC_AT("n1") DIES},
        {"unexpected_exit", NULL,
         SERVICES WRITE ENOSPC_AT("n2") CALM_6 CALM_6 DIES},
        {"unexpected_exit", NULL, SERVICES WRITE STARVED(20) DIES ASAN},
        {"unexpected_exit", NULL, SERVICES WRITE DIES CALM_6 FULL},
        {"unexpected_exit", NULL, SERVICES WRITE DIES CALM_6 FULL DIES},
        {"unexpected_exit", "0 MiB free", SERVICES WRITE DIES FULL},
        {"unexpected_exit", "n2 ran out of disk space",
         SERVICES WRITE DIES AT("n2", "no_space", "")},
        {"unexpected_exit", NULL,
         SERVICES WRITE FILL DIES AT("n2", "no_space", "")},
        {"fatal_log", NULL, SERVICES WRITE STARVED(20) PANIC},
        {"fatal_log", NULL, SERVICES WRITE FULL PANIC},
        {"fatal_log", "disk was full", SERVICES WRITE FULL BAD_WRITE},
    };

    check_excuses(cases, ARRAY_LEN(cases));
}

static void
test_a_starved_host_explains_no_other_reason(void)
{
    static const char *const cases[][3] = {
        {"unexpected_exit", NULL,
         SERVICES WRITE DIES LAST_WORDS("FATAL raft became unavailable")
             STARVED(4)},
        {"unexpected_exit", NULL,
         SERVICES WRITE DIES LAST_WORDS("FATAL bad index, aborting")
             STARVED(4)},
        {"unexpected_exit", "starved",
         SERVICES WRITE DIES LAST_WORDS("FATAL session lost, aborting")
             STARVED(4)},
        {"unexpected_exit", NULL,
         SERVICES WRITE AT_START("data is corrupted: closed segment")
             STARVED(4)},
        {"unexpected_exit", NULL,
         SERVICES WRITE AT_START("missing log entry") STARVED(4)},
        {"unexpected_exit", "starved",
         SERVICES WRITE AT_START("cannot join: timed out") STARVED(4)},
        {"unexpected_exit", "starved",
         SERVICES WRITE AT_START("parsing the options") STARVED(4)},
        {"availability", NULL, SERVICES WRITE SEGV STAYS_DOWN STARVED(4)},
        {"availability", "starved", SERVICES WRITE DIES STAYS_DOWN STARVED(4)},
        {"availability", "starved for 0.4 of 1.0 s",
         STAYS_DOWN NOTE("host", "'span_ms':1400,'starved':'11 tasks'")},
    };

    check_excuses(cases, ARRAY_LEN(cases));
}

static void
test_a_refused_call(void)
{
    static const char *const cases[][3] = {
        {"unexpected_exit", "setxattr", SERVICES WRITE REFUSED_LAST DIES},
        {"unexpected_exit", "setxattr",
         SERVICES WRITE REFUSED_LAST DIES ASSERTION},
        {"unexpected_exit", "setxattr", SERVICES WRITE DIES UNSUPPORTED("n2")},
        {"fatal_log", "setxattr",
         SERVICES WRITE UNSUPPORTED("n2") ENOTSUP_PANIC},
        {"availability", "setxattr", WRITE UNSUPPORTED("n2") CALM_6 DOWN},
        /* The daemon did without the call. */
        {"unexpected_exit", NULL, SERVICES WRITE UNSUPPORTED("n1") DIES},
        {"unexpected_exit", NULL, SERVICES WRITE UNSUPPORTED("n2") CALM_6 DIES},
        {"unexpected_exit", NULL, SERVICES WRITE UNSUPPORTED("n2") SEGV},
        {"unexpected_exit", NULL,
         SERVICES WRITE UNSUPPORTED("n2") AT_START("missing log entry")},
        {"fatal_log", NULL, SERVICES WRITE UNSUPPORTED("n2") PANIC},
        {"fatal_log", NULL, SERVICES WRITE ENOTSUP_PANIC},
        {"availability", NULL, UNSUPPORTED("n2") WRITE CALM_6 DOWN},
    };

    check_excuses(cases, ARRAY_LEN(cases));
}

static void
test_each_reason_of_a_failed_start_is_a_finding(void)
{
    const json_t *crashes = json_object_get(
        check("unexpected_exit",
              SERVICES WRITE AT_START("segment 7 overlaps")
                  AT_START("no metadata") AT_START("segment 9 overlaps")),
        "crashes");

    CHECK_INT(json_array_size(crashes), 2);
    CHECK_STR(json_get_text(json_array_get(crashes, 0), "error"),
              "segment # overlaps");
}

#define PAUSE                                                                  \
    "{'type':'fault','f':'pause','fields':{'id':2,'nodes':['n2'],'stage':'"    \
    "injected'}},"

static void
test_deaths_that_no_fault_explains(void)
{
    const json_t *deaths;

    check("",
          SERVICES PAUSE EXIT("n2", "'signal':9") CALM_6 FAULT("injected", "")
              EXIT("n2", "'signal':9") EXIT("n1", "'status':0,'stopping':true")
                  EXIT("n1", "'signal':6"));
    deaths = json_get_path(result, "evidence", "unexplained_exits");
    CHECK_INT(json_array_size(deaths), 1);
    CHECK_STR(json_string_value(json_array_get(deaths, 0)),
              "n2: service db ended with signal 9 at 3.0 s during pause, and "
              "no fault ended it");
}

static size_t
count_deaths(const char *events)
{
    check("", events);
    return json_array_size(
        json_get_path(result, "evidence", "unexplained_exits"));
}

#define KILLED_LONG_AGO                                                        \
    SERVICES FAULT("injected", "") PROOF("proved_healed") CALM_6 CALM_6
#define LATE(node, s) EXIT(node, "'signal':9,'late_ns':" #s "000000000")

static void
test_a_kill_that_is_reported_late(void)
{
    CHECK_INT(count_deaths(KILLED_LONG_AGO LATE("n2", 14)), 0);
    CHECK_INT(count_deaths(KILLED_LONG_AGO LATE("n2", 2)), 1);
    CHECK_INT(count_deaths(KILLED_LONG_AGO LATE("n1", 14)), 1);
}

static void
test_availability(void)
{
    const char *text;

    CHECK_STR(verdict("availability", WRITE), "absent");
    CHECK_STR(verdict("availability", WRITE READY), "valid");
    CHECK(json_get_number(check("availability", READY), "recovery_seconds") ==
          1.5);
    text = witness("availability",
                   WRITE NOTE("ready", "'missing':'n2 is down','serves':true"));
    CHECK(strstr(text, "n2 is down") != NULL &&
          strstr(text, "final reads") == NULL);
    text = witness("availability",
                   SERVICES WRITE EXIT("n2", "'status':76")
                       NOTE("ready", "'missing':'no primary','serves':false"));
    CHECK(strstr(text, "; n2 refused to start") != NULL);
    CHECK(strstr(text, "; 1 operations were acknowledged") != NULL);
}

static void
test_agreement(void)
{
    CHECK_STR(verdict("agreement", WRITE), "absent");
    CHECK_STR(verdict("agreement", NOTE("converged", "'waited_ns':5")),
              "valid");
    CHECK_STR(witness("agreement",
                      NOTE("converged",
                           "'waited_ns':2000000000,'difference':'n1 differs'")),
              "2 s after the last fault was healed, n1 differs");
}

#define KILL(during)                                                           \
    FAULT("injected", "")                                                      \
    PROOF("proved")                                                            \
    during PROOF("proved_before_heal") PROOF("proved_healed") READY
#define ROW(about, expected)                                                   \
    NOTE("failure", "'id':'x','fault':'kill','about':'" about                  \
                    "','expected':'" expected "'")

static void
test_failure_outcome(void)
{
    static const char *const cases[][3] = {
        {"valid", "continues", KILL(WRITE) ROW("service", "continues")},
        {"invalid", "continues", KILL(WRITE) ROW("service", "fails_closed")},
        {"invalid", "fails_closed", KILL("") ROW("service", "continues")},
        {"unknown", "", WRITE READY ROW("service", "continues")},
        {"valid", "recovers_by_suffix",
         AT("n2", "status", "'recovery':'log'") KILL("")
             AT("n2", "status", "'recovery':'suffix'")
                 ROW("node", "recovers_by_suffix")},
        {"invalid", "refuses_to_start",
         SERVICES KILL(EXIT("n2", "'status':76")) AT(
             "n2", "status", "'recovery':''") ROW("node", "recovers_by_log")},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const json_t *entry = check("failure_outcome", cases[i][2]);

        CHECK_STR(json_get_text(entry, "verdict"), cases[i][0]);
        CHECK_STR(json_get_text(entry, "observed"), cases[i][1]);
    }
}

/* The client's flag decides, not the function's name. */
static void
test_mutations(void)
{
    const json_t *mutations;

    check("", WRITE CALL("dequeue", "'mutation':true", "'value':1")
                  CALL("dequeue", "'mutation':true", "")
                      CALL("drain", "'mutation':false", "'value':[]"));
    mutations = json_get_path(result, "evidence", "mutations");
    CHECK_INT(json_get_int(mutations, "total"), 3);
    CHECK_INT(json_get_int(mutations, "changes"), 2);
}

/* Errors with numbers share a name; others fill the table, but leave names for
 * the nodes. */
static void
test_any_number_of_error_texts(void)
{
    json_auto_t *meta = json_pack("{s:s, s:s, s:b}", "scenario", "s", "model",
                                  "total-queue", "remembers", false);
    CLEANUP(table_free_p) struct table *t = table_new(meta);
    uint16_t node;

    for (unsigned i = 0; i < 10000; i++) {
        struct event e = {
            .kind = EVENT_INVOKE, .function = "drain", .attempt = 1};
        char error[32];

        if (i < 5000)
            snprintf(error, sizeof(error), "port %u is busy", i);
        else
            snprintf(error, sizeof(error), "x%c%c%c", 'g' + i % 20,
                     'g' + i / 20 % 20, 'g' + i / 400 % 20);
        e.index = t->event_count;
        table_add(t, &e);
        e.index++;
        e.kind = EVENT_FAIL;
        e.error = error;
        table_add(t, &e);
    }
    CHECK_STR(t->cut == NULL ? "" : t->cut, "");
    CHECK_STR(t->names[t->attempts.error[4999]], "port # is busy");
    CHECK_STR(t->names[t->attempts.error[9999]], "(other)");
    node = table_name(t, "n1");
    CHECK_STR(t->names[node], "n1");
}

#define ERROR_LINE(template)                                                   \
    AT("n2", "suspect", "'kind':'error','template':'" template "'")
#define TWO_ERRORS                                                             \
    SERVICES WRITE "{'type':'fault','f':'null','fields':{'stage':'journalled'" \
                   "}}," ERROR_LINE("no entry #") ERROR_LINE("no entry")

static size_t
count_suspects(const char *events)
{
    json_auto_t *meta = json_pack("{s:s, s:s, s:b}", "scenario", "s", "model",
                                  "total-queue", "remembers", false);
    CLEANUP(table_free_p) struct table *t = table_new(meta);

    check("unexpected_exit", events);
    fill(t, events);
    CLEANUP(result_free_p) struct workload_result *r = result_load(result);

    suspects_add(r, t);
    return r->suspects.count;
}

static void
test_no_suspect_repeats_a_finding(void)
{
    CHECK_INT(count_suspects(TWO_ERRORS), 2);
    CHECK_INT(count_suspects(TWO_ERRORS DIES LAST_WORDS("panic: no entry 7")),
              1);
    CHECK_INT(count_suspects(TWO_ERRORS AT_START("no entry 7")), 1);
}

#define REFUSED_READ(claim)                                                    \
    "{'type':'fault','f':'null','fields':{'stage':'journalled'}},"             \
    "{'type':'invoke','process':0,'f':'get_resource','node':'n2',"             \
    "'fields':{'resource':1,'required':9,'claim':'" claim "'}},"               \
    "{'type':'fail','process':0,'f':'get_resource','error':'behind'},"

static void
test_a_refused_fence_is_not_a_suspect(void)
{
    const char *const events[] = {REFUSED_READ("fenced"),
                                  REFUSED_READ("fenced") REFUSED_READ("any")};

    for (size_t i = 0; i < ARRAY_LEN(events); i++) {
        json_auto_t *meta = json_pack("{s:s}", "scenario", "s");
        CLEANUP(table_free_p) struct table *t = table_new(meta);
        CLEANUP(result_free_p) struct workload_result *r = result_load(NULL);

        fill(t, events[i]);
        suspects_add(r, t);
        CHECK_INT(r->suspects.count, i);
    }
}

int
main(void)
{
    RUN(test_exits);
    RUN(test_a_refused_fence_is_not_a_suspect);
    RUN(test_an_io_error_may_crash_the_daemon);
    RUN(test_a_crash_quotes_the_log_of_its_node);
    RUN(test_logs);
    RUN(test_a_starved_or_full_host);
    RUN(test_a_starved_host_explains_no_other_reason);
    RUN(test_a_refused_call);
    RUN(test_each_reason_of_a_failed_start_is_a_finding);
    RUN(test_deaths_that_no_fault_explains);
    RUN(test_a_kill_that_is_reported_late);
    RUN(test_availability);
    RUN(test_agreement);
    RUN(test_failure_outcome);
    RUN(test_mutations);
    RUN(test_any_number_of_error_texts);
    RUN(test_no_suspect_repeats_a_finding);
    json_decref(result);
    return tap_done();
}
