/* SPDX-License-Identifier: Apache-2.0 */
/* Bundles and what is rendered into them. */
#include "config.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "artifacts/bundle.h"
#include "artifacts/faults.h"
#include "artifacts/run/run-doc.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "base/secrets/recognize.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "base/text/terminal.h"
#include "tests/lib/tap.h"

#define WALL_NS (INT64_C(1769903999) * NS_PER_S) /* 2026-01-31T23:59:59Z */
#define FILE_MAX (1u << 20)

struct fixture {
    char runs[64];
    struct bundle *bundle;
    struct error err;
};

static void
setup(struct fixture *f)
{
    memset(f, 0, sizeof(*f));
    snprintf(f->runs, sizeof(f->runs), "test-bundle.XXXXXX");
    CHECK(mkdtemp(f->runs) != NULL);
    f->bundle = bundle_new(f->runs, "crash-restart", WALL_NS, &f->err);
    if (f->bundle == NULL)
        printf("# %s\n", f->err.text);
    CHECK(f->bundle != NULL);
}

static void
teardown(struct fixture *f)
{
    struct error ignored;

    bundle_free(f->bundle);
    dir_remove(f->runs, &ignored);
}

static void
put_file(struct fixture *f, const char *name, const char *text)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", bundle_dir(f->bundle), name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);

    CHECK(fd >= 0);
    CHECK(file_write_all(fd, text, strlen(text)) == 0);
    close(fd);
}

static char *
get_file(struct fixture *f, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", bundle_dir(f->bundle), name);
    char *text = file_read(path, FILE_MAX, NULL, &f->err);

    if (text == NULL)
        printf("# %s\n", f->err.text);
    CHECK(text != NULL);
    return text;
}

static bool
link_is(struct fixture *f, const char *name, const char *target)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", f->runs, name);
    char now[PATH_MAX];
    ssize_t len = readlink(path, now, sizeof(now) - 1);

    if (len < 0)
        return target == NULL;
    now[len] = '\0';
    return target != NULL && strcmp(now, target) == 0;
}

/* ---- status ---- */

static void
test_status_table(void)
{
    static const struct {
        const char *name;
        int exit_status;
    } worst_first[] = {
        {"violation", 1}, {"internal", 70},    {"dirty", 5},  {"infra", 3},
        {"unknown", 2},   {"insufficient", 4}, {"passed", 0},
    };

    CHECK_INT(ARRAY_LEN(worst_first), STATUS_COUNT);
    for (unsigned i = 0; i < STATUS_COUNT; i++) {
        enum run_status a, b;

        CHECK(run_status_parse(worst_first[i].name, &a));
        CHECK_STR(run_status_name(a), worst_first[i].name);
        CHECK_INT(run_status_exit(a), worst_first[i].exit_status);
        for (unsigned k = i; k < STATUS_COUNT; k++) {
            CHECK(run_status_parse(worst_first[k].name, &b));
            CHECK(run_status_worst(a, b) == a);
            CHECK(run_status_worst(b, a) == a);
        }
    }
    CHECK(!run_status_parse("pass", &(enum run_status){0}));
}

/* ---- quoting ---- */

static void
check_text(void (*quote)(struct buf *, const char *), const char *in,
           const char *expected)
{
    struct buf out;

    buf_init(&out, FILE_MAX);
    quote(&out, in);
    CHECK_STR(buf_text(&out), expected);
    buf_release(&out);
}

#define FFFD "\xef\xbf\xbd"

static void
test_quoting(void)
{
    check_text(text_xml, "a<b>&\"'c'", "a&lt;b&gt;&amp;&quot;'c'");
    check_text(text_xml, "x\ny\tz\r", "x&#10;y&#9;z&#13;");
    check_text(text_xml, "\x01\x1b[0m\x7f", FFFD FFFD "[0m" FFFD);
    check_text(text_xml, "\xff\xc0\x80 \xed\xa0\x80",
               FFFD FFFD FFFD " " FFFD FFFD FFFD);
    check_text(text_xml, "\xef\xbf\xbf \xc2\x85", FFFD " " FFFD);
    check_text(text_xml, "\xe2\x82", FFFD FFFD);
    check_text(text_xml, "\xe2\x82\xac \xf0\x9f\x98\x80",
               "\xe2\x82\xac \xf0\x9f\x98\x80");
    check_text(text_markdown, "a|b\n`c` <i> [x]*",
               "a\\|b \\`c\\` &lt;i> \\[x\\]\\*");
    check_text(text_shell, "it's; rm -rf $HOME", "'it'\\''s; rm -rf $HOME'");
    check_text(text_shell, "", "''");
}

/* ---- rendering ---- */

static const struct report_reason violation_reasons[] = {
    {.status = STATUS_VIOLATION,
     .text = "double_allocation: resource 7 | twice"},
    {.status = STATUS_DIRTY, .text = "heal of fault 2 is not proven"},
    {.status = STATUS_INSUFFICIENT,
     .text = "operations: 12, at least 200 needed"},
};
static const struct report_phase phases[] = {
    {"provision", 0, 4200000000, NULL},
    {"load", 5000000000, 60000000000, NULL},
    {"heal", 65000000000, 1000000000, "node n2 does not answer"},
};
static const struct report_function functions[] = {
    {"reserve", 10, 1, 2, 0},
    {"get_lease", 5, 0, 0, 1},
};
static const struct report_evidence evidence[] = {
    {"operations", 12, 200, false},
    {"faults", 2, 2, true},
};
static const char *const options[] = {"--window", "60s", "--bug",
                                      "it's double"};
static const char *const notes[] = {"teardown: n2 had to be destroyed"};

static struct bundle_faults *
violation_faults(void)
{
    struct bundle_faults *faults = xcalloc(1, sizeof(*faults));

    schema_load_text(
        &bundle_faults_schema,
        "[{\"id\": 1, \"fault\": \"kill\", \"nodes\": [\"n1\"], \"primary\": "
        "true,"
        " \"injected_ns\": 7500000000, \"healed_ns\": 9000000000,"
        " \"effect\": \"confirmed\", \"heal\": \"confirmed\"},"
        " {\"id\": 2, \"fault\": \"partition\", \"nodes\": [\"n1\", \"n2\"],"
        " \"injected_ns\": 20000000000}]",
        faults);
    return faults;
}

static struct run_report
violation_report(void)
{
    struct run_report r = {
        .run_id = "20260131T235959Z-5f0c",
        .scenario = "crash-restart",
        .system = "replica",
        .workload = "reservation_contention",
        .provider = "libvirt",
        .bug = "double-allocation",
        .seed = UINT64_MAX,
        .options = options,
        .option_count = ARRAY_LEN(options),
        .started_wall_ns = WALL_NS,
        .ended_wall_ns = WALL_NS + 70500 * NS_PER_MS,
        .reasons = violation_reasons,
        .reason_count = ARRAY_LEN(violation_reasons),
        .phases = phases,
        .phase_count = ARRAY_LEN(phases),
        .functions = functions,
        .function_count = ARRAY_LEN(functions),
        .ambiguous_count = 3,
        .resolved_count = 2,
        .evidence = evidence,
        .evidence_count = ARRAY_LEN(evidence),
        .notes = notes,
        .note_count = ARRAY_LEN(notes),
    };

    r.checkers = json_pack(
        "[{s:s,s:s,s:s,s:i,s:{s:s,s:[i,i]}},{s:s,s:s,s:i},{s:s,s:s,s:s},"
        "{s:s,s:s,s:s}]",
        "checker", "double_allocation", "verdict", "invalid", "reason",
        "resource 7 | twice", "count", 2, "witness", "text",
        "resource 7 was reserved <by> A at 41\nand again by B at 44", "events",
        12, 19, "checker", "stale_read", "verdict", "valid", "count", 0,
        "checker", "linearizable", "verdict", "unknown", "reason",
        "no search engine", "checker", "lost_write", "verdict",
        "not_applicable", "reason", "no sweep");
    r.faults = violation_faults();
    r.host = json_pack("{s:s,s:i}", "kernel", "6.1", "cpus", 2);
    return r;
}

static void
report_release(struct run_report *r)
{
    json_decref((json_t *)r->checkers);
    schema_free(&bundle_faults_schema, (void *)r->faults);
    json_decref((json_t *)r->host);
}

static void
check_render(void (*render)(const struct run_report *, struct buf *),
             const struct run_report *r, const char *expected)
{
    struct buf out;
    bool same;

    buf_init(&out, REPORT_TEXT_BYTES_MAX);
    render(r, &out);
    same = strcmp(buf_text(&out), expected) == 0;
    if (!same)
        printf("%s", buf_text(&out));
    buf_release(&out);
    CHECK(same);
}

static void
test_junit_skips_nothing_that_was_found(void)
{
    struct run_report r = violation_report();
    json_auto_t *analysis =
        json_pack("{s:[{s:s}]}", "findings", "anomaly", "lost write");
    CLEANUP(buf_release) struct buf out = {.max = REPORT_TEXT_BYTES_MAX};

    r.analysis = analysis;
    junit_render(&r, &out);
    report_release(&r);
    CHECK(strstr(buf_text(&out), "<skipped") == NULL);
}

static void
test_junit(void)
{
    struct run_report r = violation_report();

    check_render(
        junit_render, &r,
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
        "<testsuites name=\"ordeal\" tests=\"7\" failures=\"1\" errors=\"3\" "
        "skipped=\"1\" time=\"70.500\">\n"
        "  <testsuite name=\"crash-restart\" tests=\"7\" failures=\"1\" "
        "errors=\"3\" skipped=\"1\" time=\"70.500\" "
        "timestamp=\"2026-01-31T23:59:59\">\n"
        "    <properties>\n"
        "      <property name=\"status\" value=\"violation\"/>\n"
        "      <property name=\"run\" value=\"20260131T235959Z-5f0c\"/>\n"
        "      <property name=\"seed\" value=\"18446744073709551615\"/>\n"
        "      <property name=\"system\" value=\"replica\"/>\n"
        "      <property name=\"workload\" value=\"reservation_contention\"/>\n"
        "      <property name=\"provider\" value=\"libvirt\"/>\n"
        "      <property name=\"bug\" value=\"double-allocation\"/>\n"
        "      <property name=\"ordeal\" value=\"" PACKAGE_VERSION "\"/>\n"
        "    </properties>\n"
        "    <testcase classname=\"crash-restart.run\" name=\"run\" "
        "time=\"70.500\">\n"
        "      <error type=\"dirty\" message=\"heal of fault 2 is not "
        "proven\">dirty: heal of fault 2 is not proven&#10;</error>\n"
        "    </testcase>\n"
        "    <testcase classname=\"crash-restart.checkers\" "
        "name=\"double_allocation\" time=\"0.000\">\n"
        "      <failure type=\"violation\" message=\"resource 7 | "
        "twice\">resource 7 was reserved &lt;by&gt; A at 41&#10;and again by "
        "B at 44</failure>\n"
        "    </testcase>\n"
        "    <testcase classname=\"crash-restart.checkers\" "
        "name=\"stale_read\" time=\"0.000\"/>\n"
        "    <testcase classname=\"crash-restart.checkers\" "
        "name=\"linearizable\" time=\"0.000\">\n"
        "      <error type=\"unknown\" message=\"no search engine\">no search "
        "engine</error>\n"
        "    </testcase>\n"
        "    <testcase classname=\"crash-restart.checkers\" "
        "name=\"lost_write\" time=\"0.000\">\n"
        "      <skipped message=\"no sweep\"/>\n"
        "    </testcase>\n"
        "    <testcase classname=\"crash-restart.evidence\" "
        "name=\"operations\" time=\"0.000\">\n"
        "      <error type=\"insufficient\" message=\"12, at least 200 "
        "needed\">12, at least 200 needed</error>\n"
        "    </testcase>\n"
        "    <testcase classname=\"crash-restart.evidence\" name=\"faults\" "
        "time=\"0.000\"/>\n"
        "  </testsuite>\n"
        "</testsuites>\n");
    report_release(&r);
}

/* Returns summary.md as a bundle without files would have it. */
static char *
summary_of(const struct run_report *r)
{
    CLEANUP(manifest_release)
    struct manifest manifest = manifest_from_report(r);
    struct buf out = {.max = REPORT_TEXT_BYTES_MAX};
    CLEANUP(run_doc_release)
    struct run_doc d = run_doc_new(&(struct run_source){
        .dir = "no-bundle", .manifest = &manifest, .analysis = r->analysis});

    run_write_summary(&out, &d, "no-bundle");
    return buf_take(&out);
}

static void
test_summary(void)
{
    static const char *const in_order[] = {
        "# violation: double allocation in replica\n",
        "- **found** double allocation",
        "- **next** `ordeal history cat .` in the run's directory\n",
        "- **why** violation: double_allocation: resource 7 \\| twice\n"
        "- **why** dirty: heal of fault 2 is not proven\n"
        "- **why** insufficient: operations: 12, at least 200 needed\n",
        "`./repro.sh`",
        "## Not tested\n",
        "- teardown: n2 had to be destroyed\n",
        "<details><summary>What the verdict rests on</summary>\n",
        "| 1 | kill | n1, the primary then | 7.500 s | 9.000 s | confirmed |",
        "| 2 | partition | n1, n2 | 20.000 s |  | not proven | not proven |\n",
        "| reserve | 10 | 1 | 2 | 0 |\n",
        "3 operations had an indeterminate attempt; 2 of them",
        "| operations | 12 | 200 | **too little** |\n",
        "| lost_write | not applicable | 0 | no sweep |\n",
        "| heal | 65.0 s | 1.0 s | node n2 does not answer |\n",
        "- **seed** 18446744073709551615\n",
        "- **cpus** 2\n\n</details>\n"};
    struct run_report r = violation_report();
    CLEANUP_FREE char *text = summary_of(&r);
    const char *at = text;

    for (size_t i = 0; i < ARRAY_LEN(in_order); i++) {
        const char *found = strstr(at, in_order[i]);

        if (found == NULL)
            CHECK_STR(at, in_order[i]);
        else
            at = found;
    }
    report_release(&r);
}

/* A section about nothing is left out. */
static void
test_summary_of_little(void)
{
    CLEANUP_FREE char *text =
        summary_of(&(struct run_report){.scenario = "control", .seed = 7});

    CHECK(strstr(text, "# passed: control\n") == text);
    CHECK(strstr(text, "|") == NULL);
    CHECK(strstr(text, "## Notes") == NULL);
}

/* The checker met another lost write first than the one that the story tells.
 */
static void
test_summary_proves_its_story(void)
{
    json_auto_t *checkers = json_pack("[{s:s, s:s, s:{s:s, s:[i]}}]", "checker",
                                      "linearizable", "verdict", "invalid",
                                      "witness", "text", "of x4", "events", 40);
    json_auto_t *analysis =
        json_pack("{s:{s:s, s:s, s:[{s:s}], s:[i, i]}}", "diagnosis", "checker",
                  "linearizable", "witness", "of x8", "steps", "text",
                  "n1 acknowledged x8", "witness_events", 251, 414);
    CLEANUP_FREE char *text = summary_of(&(struct run_report){
        .scenario = "x", .checkers = checkers, .analysis = analysis});

    CHECK(strstr(strstr(text, "n1 acknowledged x8") ?: "",
                 "A further violation, with other operations</summary>\n\n"
                 "of x4\n\nEvents of the history: 40\n") != NULL);
}

/* A reason may quote a log that is long, or is cut within a character. */
static void
test_summary_cuts_long_reasons(void)
{
    CLEANUP_FREE char *line = xasprintf("<b>%0*d\xc3", 9000, 7);
    struct report_reason reason = {.status = STATUS_INFRA, .text = line};
    CLEANUP_FREE char *text = summary_of(&(struct run_report){
        .scenario = "x", .reasons = &reason, .reason_count = 1});

    CHECK(strlen(text) < 2000);
    CHECK(strstr(text, "infra: &lt;b>000") != NULL);
    CHECK(strstr(text, "0 ...\n") != NULL);
}

static void
test_judging(void)
{
    struct run_report r = violation_report();
    struct report_reason reasons[8];
    struct arena a;

    arena_init(&a);
    CHECK_INT(report_judge(&r, &a, reasons, ARRAY_LEN(reasons)), 3);
    CHECK_INT(reasons[0].status, STATUS_VIOLATION);
    CHECK_STR(reasons[0].text,
              "double_allocation: resource 7 was reserved <by> A at 41\n"
              "and again by B at 44");
    CHECK_INT(reasons[1].status, STATUS_UNKNOWN);
    CHECK_STR(reasons[1].text, "linearizable: no search engine");
    CHECK_INT(reasons[2].status, STATUS_INSUFFICIENT);
    CHECK_STR(reasons[2].text, "operations: 12, at least 200 needed");
    CHECK_INT(report_judge(&r, &a, reasons, 2), 2);
    CHECK_INT(report_status(&r), STATUS_VIOLATION);
    CHECK(report_applies(&r, STATUS_DIRTY));
    CHECK(!report_applies(&r, STATUS_PASSED));
    report_release(&r);
    /* A verdict nobody knows is not valid. */
    r = (struct run_report){.scenario = "x"};
    r.checkers = json_pack("[{s:s,s:s},{s:s}]", "checker", "a", "verdict",
                           "fine", "checker", "b");
    CHECK_INT(report_judge(&r, &a, reasons, ARRAY_LEN(reasons)), 2);
    CHECK_INT(reasons[0].status, STATUS_UNKNOWN);
    CHECK_STR(reasons[0].text, "a: unknown verdict 'fine'");
    CHECK_INT(reasons[1].status, STATUS_UNKNOWN);
    json_decref((json_t *)r.checkers);
    /* Nobody looked. */
    r.checkers = NULL;
    CHECK_INT(report_judge(&r, &a, reasons, ARRAY_LEN(reasons)), 1);
    CHECK_INT(reasons[0].status, STATUS_UNKNOWN);
    CHECK_STR(reasons[0].text, "no checker has a verdict on this run");
    CHECK_INT(report_status(&(struct run_report){0}), STATUS_PASSED);
    CHECK(report_applies(&(struct run_report){0}, STATUS_PASSED));
    arena_release(&a);
}

/* ---- the directory ---- */

static void
test_new_and_links(void)
{
    struct fixture f;
    CLEANUP_FREE char *target = NULL;
    struct bundle *second;

    setup(&f);
    CHECK_INT(strncmp(bundle_id(f.bundle), "20260131T235959Z-", 17), 0);
    CHECK_INT(strlen(bundle_id(f.bundle)), 21);
    CHECK(bundle_dir(f.bundle)[0] == '/');
    target = xasprintf("crash-restart/%s", bundle_id(f.bundle));
    CHECK(link_is(&f, "current", target));
    CHECK(link_is(&f, "latest", NULL));
    second = bundle_new(f.runs, "crash-restart", WALL_NS, &f.err);
    CHECK(second != NULL);
    CHECK(strcmp(bundle_dir(second), bundle_dir(f.bundle)) != 0);
    CHECK(link_is(&f, "latest", NULL));
    CHECK(!link_is(&f, "current", target));
    CHECK_OK(bundle_finish(f.bundle,
                           &(struct run_report){.scenario = "crash-restart"},
                           &f.err),
             &f.err);
    CHECK(link_is(&f, "latest", target));
    CHECK(!link_is(&f, "current", NULL)); /* still the second run's */
    CHECK_OK(bundle_finish(second,
                           &(struct run_report){.scenario = "crash-restart"},
                           &f.err),
             &f.err);
    CHECK(link_is(&f, "current", NULL));
    bundle_free(second);
    CHECK(bundle_new(f.runs, "../evil", WALL_NS, &f.err) == NULL);
    CHECK(strstr(f.err.text, "'../evil' cannot name a directory") != NULL);
    teardown(&f);
}

static void
test_names_stay_inside(void)
{
    static const char *const bad[] = {
        "", "/etc/passwd", "../x", "a/../../x", "a//b", "a/", ".", "a/./b"};
    struct fixture f;
    CLEANUP_FREE char *path = NULL;

    setup(&f);
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        CHECK(bundle_add(f.bundle, bad[i], "x", 1, &f.err) < 0);
        CHECK(strstr(f.err.text, "cannot be the name of a file") != NULL);
    }
    path = bundle_path(f.bundle, "nodes/n1/..log", &f.err);
    CHECK(path != NULL);
    CHECK(path_exists(bundle_dir(f.bundle)));
    teardown(&f);
}

/* sha256sum(1) is the second opinion on every hash. */
static void
check_with_sha256sum(struct fixture *f, const json_t *files)
{
    CLEANUP_FREE char *list = xasprintf("%s.sha256", bundle_dir(f->bundle));
    FILE *out = fopen(list, "w");
    const json_t *file;
    int status = -1;
    size_t i;
    pid_t pid;

    CHECK(out != NULL);
    json_array_foreach ((json_t *)files, i, file) {
        fprintf(out, "%s  %s\n",
                json_string_value(json_object_get(file, "sha256")),
                json_string_value(json_object_get(file, "path")));
    }
    fclose(out);
    fflush(stdout);
    pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        if (chdir(bundle_dir(f->bundle)) == 0)
            execlp("sha256sum", "sha256sum", "--check", "--strict", "--quiet",
                   list, (char *)NULL);
        _exit(127);
    }
    CHECK(waitpid(pid, &status, 0) == pid);
    CHECK_INT(WEXITSTATUS(status), 0);
}

/* Of a bundle that is whole. */
static json_t *
manifest_of(struct fixture *f)
{
    json_t *manifest;
    json_t *all =
        manifest_differences(bundle_dir(f->bundle), &manifest, &f->err);

    CHECK(all != NULL && json_array_size(all) == 0);
    json_decref(all);
    return manifest;
}

static void
test_manifest(void)
{
    static const char *const expected[] = {
        "faults.jsonl",   "junit.xml",   "nodes/n1/daemon.log",
        "nodes/n1/empty", "plan.json",   "report.html",
        "repro.sh",       "status.json", "summary.md",
    };
    struct fixture f;
    struct run_report r = violation_report();
    CLEANUP_FREE char *log = NULL, *events = NULL;
    json_t *json = json_pack("{s:i}", "n", 1), *manifest, *files;

    setup(&f);
    CHECK_OK(bundle_add_json(f.bundle, "plan.json", json, &f.err), &f.err);
    CHECK_OK(bundle_set_status(f.bundle, json, &f.err), &f.err);
    CHECK_OK(bundle_add_json(f.bundle, BUNDLE_FAULTS, json, &f.err), &f.err);
    json_decref(json);
    log = bundle_path(f.bundle, "nodes/n1/daemon.log", &f.err);
    CHECK(log != NULL);
    put_file(&f, "nodes/n1/daemon.log", "started\n");
    put_file(&f, "nodes/n1/empty", "");
    events = xasprintf("%s/runtime", bundle_dir(f.bundle));
    CHECK(symlink("/etc", events) == 0); /* links are no evidence */
    CHECK_OK(bundle_finish(f.bundle, &r, &f.err), &f.err);
    manifest = manifest_of(&f);
    CHECK_STR(json_string_value(json_object_get(manifest, "status")),
              "violation");
    CHECK_INT(json_integer_value(json_object_get(manifest, "exit_status")), 1);
    CHECK_STR(json_string_value(json_object_get(manifest, "seed")),
              "18446744073709551615");
    json = json_pack("[s,s,s]", "violation", "dirty", "insufficient");
    CHECK(json_equal(json_object_get(manifest, "statuses"), json));
    json_decref(json);
    CHECK(json_equal(json_object_get(manifest, "checkers"), r.checkers));
    CHECK_INT(json_array_size(json_object_get(manifest, "withheld")), 0);
    files = json_object_get(manifest, "files");
    CHECK_INT(json_array_size(files), ARRAY_LEN(expected));
    for (size_t i = 0; i < ARRAY_LEN(expected); i++)
        CHECK_STR(json_string_value(
                      json_object_get(json_array_get(files, i), "path")),
                  expected[i]);
    check_with_sha256sum(&f, files);
    json_decref(manifest);
    report_release(&r);
    teardown(&f);
}

/* "path: what, path: what" of all differences. */
static void
check_differences(struct fixture *f, const char *expected)
{
    json_t *manifest, *one;
    json_t *all =
        manifest_differences(bundle_dir(f->bundle), &manifest, &f->err);
    struct buf text;
    size_t i;

    CHECK(all != NULL);
    buf_init(&text, 4096);
    json_array_foreach (all, i, one) {
        buf_printf(&text, "%s%s: %s", i == 0 ? "" : ", ",
                   json_string_value(json_object_get(one, "path")),
                   json_string_value(json_object_get(one, "what")));
    }
    CHECK_STR(buf_text(&text), expected);
    buf_release(&text);
    json_decref(all);
    json_decref(manifest);
}

static void
test_every_difference_is_named(void)
{
    struct fixture f;
    struct run_report r = {.scenario = "crash-restart"};
    CLEANUP_FREE char *path = NULL;

    setup(&f);
    CHECK_OK(bundle_add(f.bundle, "a.txt", "same", 4, &f.err), &f.err);
    check_differences(&f, "manifest.json: missing");
    CHECK_OK(bundle_finish(f.bundle, &r, &f.err), &f.err);
    CHECK(bundle_add(f.bundle, "late", "x", 1, &f.err) < 0);
    CHECK(strstr(f.err.text, "'late' cannot be added") != NULL);
    check_differences(&f, "");
    put_file(&f, "a.txt", "sane");
    check_differences(&f, "a.txt: changed");
    put_file(&f, "Z", "");
    put_file(&f, "zz", "");
    check_differences(&f, "Z: not in the manifest, a.txt: changed, "
                          "zz: not in the manifest");
    path = xasprintf("%s/Z", bundle_dir(f.bundle));
    CHECK(unlink(path) == 0);
    free(TAKE(path));
    path = xasprintf("%s/zz", bundle_dir(f.bundle));
    CHECK(unlink(path) == 0);
    free(TAKE(path));
    put_file(&f, "a.txt", "sam");
    check_differences(&f, "a.txt: has 3 bytes instead of 4");
    path = xasprintf("%s/a.txt", bundle_dir(f.bundle));
    CHECK(unlink(path) == 0);
    check_differences(&f, "a.txt: missing");
    put_file(&f, "a.txt", "same");
    check_differences(&f, "");
    put_file(&f, "manifest.json", "{\"schema\":1");
    check_differences(&f, "manifest.json: cannot be read: line 1: '}' expected "
                          "near end of file");
    put_file(&f, "manifest.json", "{\"schema\":9,\"files\":[]}");
    check_differences(&f, "manifest.json: not a manifest of schema 1");
    put_file(&f, "manifest.json", "{\"schema\":1,\"files\":[1]}");
    check_differences(&f, "?: missing, a.txt: not in the manifest, "
                          "junit.xml: not in the manifest, "
                          "report.html: not in the manifest, "
                          "repro.sh: not in the manifest, "
                          "summary.md: not in the manifest");
    teardown(&f);
}

/* Who made it, and whether that is over. */
static void
test_state_of_a_bundle(void)
{
    struct fixture f;
    struct run_report r = {.scenario = "crash-restart"};
    uint64_t ticks = 0;
    char *phase;

    setup(&f);
    CHECK_INT(bundle_state(bundle_dir(f.bundle), &phase), BUNDLE_FOREIGN);
    CHECK(phase == NULL);
    CHECK(process_start_ticks(getpid(), &ticks));
    /* 2: while it writes the report. */
    for (int alive = 2; alive >= 0; alive--) {
        json_t *status = json_pack("{s:s, s:s, s:i, s:I}", "state",
                                   alive == 2 ? "finished" : "running", "phase",
                                   "load", "pid", (int)getpid(), "start_ticks",
                                   (json_int_t)ticks + !alive);

        CHECK_OK(bundle_set_status(f.bundle, status, &f.err), &f.err);
        json_decref(status);
        CHECK_INT(bundle_state(bundle_dir(f.bundle), &phase),
                  alive ? BUNDLE_RUNNING : BUNDLE_ABANDONED);
        CHECK_STR(phase, "load");
        free(phase);
    }
    CHECK_OK(bundle_finish(f.bundle, &r, &f.err), &f.err);
    CHECK_INT(bundle_state(bundle_dir(f.bundle), &phase), BUNDLE_FINISHED);
    free(phase);
    teardown(&f);
}

static void
test_a_dead_drivers_bundle_is_finished(void)
{
    struct fixture f;
    struct bundle *again;
    struct run_report r = {.scenario = "crash-restart"};
    CLEANUP_FREE char *current = NULL;

    setup(&f);
    CHECK_OK(bundle_add(f.bundle, "a.txt", "kept", 4, &f.err), &f.err);
    current = xasprintf("%s/current", f.runs);
    again = bundle_open(current, &f.err);
    CHECK(again != NULL);
    CHECK_STR(bundle_id(again), bundle_id(f.bundle));
    CHECK_STR(bundle_dir(again), bundle_dir(f.bundle));
    CHECK_OK(bundle_finish(again, &r, &f.err), &f.err);
    bundle_free(again);
    CHECK(link_is(&f, "current", NULL));
    check_differences(&f, "");
    CHECK(bundle_open(bundle_dir(f.bundle), &f.err) == NULL);
    CHECK(strstr(f.err.text, "is finished") != NULL);
    CHECK(bundle_open("no/such", &f.err) == NULL);
    teardown(&f);
}

/* ---- secrets: the keys here are invented ---- */

#define ARMOUR                                                                 \
    "-----BEGIN OPENSSH PRIVATE "                                              \
    "KEY-----"
#define MATERIAL "b3BlbnNzaC1rZXktdjEAAAAABG5vbmU\n"

static bool
has_key(const char *text)
{
    return secrets_key(text, strlen(text));
}

static void
test_secrets_are_recognized(void)
{
    CHECK(has_key("x\n" ARMOUR "\n" MATERIAL));
    CHECK(has_key("-----BEGIN PRIVATE "
                  "KEY-----\r\n" MATERIAL));
    CHECK(has_key("{\"k\":\"-----BEGIN RSA PRIVATE "
                  "KEY-----\\n" MATERIAL));
    CHECK(has_key("-----BEGIN EC PRIVATE "
                  "KEY-----\nProc-Type: 4,ENCRYPTED"));
    CHECK(!has_key("-----BEGIN CERTIFICATE-----\n" MATERIAL));
    CHECK(!has_key(ARMOUR)); /* a program that knows the words */
    CHECK(!has_key(ARMOUR "\n-----END"));
    CHECK(!has_key("-----BEGIN"));
    CHECK(!has_key(""));
    CHECK(secrets_marker("a" ARMOUR, 1 + strlen(ARMOUR)));
    CHECK(!secrets_marker("-----BEGIN SSH HOST KEY KEYS-----", 33));
    CHECK(secrets_marker("OPENSSH PRIVATE "
                         "KEY",
                         19));
    CHECK(!secrets_marker("private key", 11));
}

static void
test_copies_of_disks_are_searched(void)
{
    struct fixture f;
    struct run_report r = {.scenario = "crash-restart"};
    json_auto_t *manifest = NULL, *expected = json_pack("[s]", "key.gz");
    CLEANUP_FREE char *path = NULL;

    setup(&f);
    put_file(&f, "key", ARMOUR "\n" MATERIAL);
    put_file(&f, "plain", "no key");
    CHECK_OK(process_must((const char *const[]){"sh", "-c",
                                                "cd \"$0\" && gzip key plain",
                                                bundle_dir(f.bundle), NULL},
                          60 * NS_PER_S, &f.err),
             &f.err);
    CHECK_OK(bundle_finish(f.bundle, &r, &f.err), &f.err);
    path = xasprintf("%s/" BUNDLE_MANIFEST, bundle_dir(f.bundle));
    manifest = json_load_file(path, 0, NULL);
    CHECK(json_equal(json_object_get(manifest, "withheld"), expected));
    teardown(&f);
}

static void
test_parts_of_secrets_are_redacted(void)
{
    static const char secret[] = "one line\nzyxwvutsrqponmlkjihg";
    char text[] = "a one line; one lin; xwvutsrqponmlkjih!";

    redact_add(secret, strlen(secret), REDACT_DECLARED);
    CHECK(redact(text, strlen(text)));
    CHECK_STR(text, "a ********; one lin; *****************!");
    CHECK(!redact(text, strlen(text)));
}

static void
test_escaped_secrets_are_redacted(void)
{
    static const char secret[] = "p&w<'/+=\"d";
    static const char *const forms[] = {
        "p\\u0026w\\u003c'/+=\"d",
        "p\\\\u0026w\\\\u003C\\\\u0027/\\\\u002B=\"d",
        "p&w<'\\/+=\"d",
        "p&amp;w&lt;&#39;/+=&quot;d",
        "p&amp;w&lt;&#x27;&#x2F;&#43;=&#034;d",
        "p%26w%3c%27/%2B%3D%22d",
    };
    char other[] = "p&amp;w&lt;&#39;/+=&quot;e %2 &#x; \\u00";

    redact_add(secret, strlen(secret), REDACT_DECLARED);
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        CLEANUP_FREE char *text = xasprintf("%%20%s&amp;", forms[i]);

        CHECK(redact(text, strlen(text)));
        CHECK(strspn(text + 3, "*") == strlen(forms[i]));
        CHECK_STR(text + 3 + strlen(forms[i]), "&amp;");
    }
    CHECK(!redact(other, strlen(other)));
}

/* A case without a result stays as it is. */
static void
check_masks(bool (*mask)(char *, size_t), const char *const cases[][2],
            size_t count)
{
    for (size_t i = 0; i < count; i++) {
        CLEANUP_FREE char *text = xstrdup(cases[i][0]);

        CHECK_INT(mask(text, strlen(text)), cases[i][1] != NULL);
        CHECK_STR(text, cases[i][1] ?: cases[i][0]);
    }
}

static void
test_credentials_in_urls_are_masked(void)
{
    static const char *const cases[][2] = {
        {"to postgres://app:pw@db/app.", "to postgres://app:**@db/app."},
        {"redis://:a@b@n1:6379/0", "redis://:***@n1:6379/0"},
        {"amqp://u:a/b#c@n1/", "amqp://u:*****@n1/"},
        {"amqp://u:1234@n1", "amqp://u:****@n1"},
        {"a://u:x@h,b://v:y@h", "a://u:*@h,b://v:*@h"},
        {"\"h:\\/\\/u:pw@h\\/\"", "\"h:\\/\\/u:**@h\\/\""},
        {"https://0123456789abcdefghij@h", "https://********************@h"},
        {"jdbc:x://h/d?user=u&password=pw&a=b",
         "jdbc:x://h/d?user=u&password=**&a=b"},
        {"to app:p@w@tcp(db:3306)/x", "to app:***@tcp(db:3306)/x"},
        {"mysql://app:pw@unix(/s)/x", "mysql://app:**@unix(/s)/x"},
        {"root@tcp(db)/x %s:%s@tcp(%s)/x mysql://root@tcp(db)/x", NULL},
        {"ssh://git@h/x http://h:80/@me http://[::1]:80/a@b", NULL},
        {"x://u:${secret:PW}@h x://u:$PW@h x://u:{pw}@h x://u:%s@h", NULL},
        {"http://h:{port}/@me http://h/lock?token=17 x://u:**@h ://", NULL},
    };

    check_masks(redact_urls, cases, ARRAY_LEN(cases));
}

static void
test_settings_with_credentials_are_masked(void)
{
    static const char *const cases[][2] = {
        {"  secret_key_base: abc\n", "  secret_key_base: ***\n"},
        {"{\"dbPassword\": \"a b\"}", "{\"dbPassword\": \"***\"}"},
        {"requirepass abc\r\n", "requirepass ***\r\n"},
        {"<password>abc</password>", "<password>***</password>"},
        {"//r/:_authToken=abc", "//r/:_authToken=***"},
        {"run --password abc -v", "run --password *** -v"},
        {"pay_key = 0123456789abcdef", "pay_key = ****************"},
        {"\"jsonwebtoken\": \"^9.0.0\", \"js-tokens\": \"4.0.0\"", NULL},
        {"password: <%= ENV['PW'] %>\ntoken: ${T}\nsecret:\n", NULL},
        {"password_file: pw\nprimary_key: id\nuse_password: true", NULL},
        {"PASSWORD ?= abc", "PASSWORD ?= ***"},
        {"ENV PASSWORD abc", "ENV PASSWORD ***"},
        {"name: PASSWORD\n value: abc", "name: PASSWORD\n value: ***"},
        {"Authorization: 'Basic abc'", "Authorization: 'Basic ***'"},
        {"USER a IDENTIFIED BY 'abc';", "USER a IDENTIFIED BY '***';"},
        {"name: PASSWORD\n valueFrom: x\nAuthorization: Bearer {t}", NULL},
        {"Password rules are strict\nbypass: cache", NULL},
    };

    check_masks(secrets_mask_settings, cases, ARRAY_LEN(cases));
}

/* Whatever the text is, masks change only bytes of it, and only into stars. */
static void
test_masks_stay_within_any_text(void)
{
    static const char *const parts[] = {"://",
                                        ":\\/\\/",
                                        ":",
                                        "@",
                                        "/",
                                        "?",
                                        "&",
                                        "=",
                                        "\"",
                                        "'",
                                        " ",
                                        "\n",
                                        "{",
                                        "}",
                                        "$",
                                        "7",
                                        "x",
                                        "password",
                                        "\xc3",
                                        "--",
                                        "@tcp(",
                                        "value",
                                        "authorization",
                                        "bearer",
                                        "identified by "};
    unsigned seed = 1;

    for (int round = 0; round < 20000; round++) {
        CLEANUP(buf_release) struct buf text = {.max = 1000};
        CLEANUP_FREE char *copy = NULL;

        for (int n = 1 + rand_r(&seed) % 12; n > 0; n--)
            buf_puts(&text, parts[(size_t)rand_r(&seed) % ARRAY_LEN(parts)]);
        copy = memcpy(xcalloc(1, text.len), text.data, text.len);
        redact_urls(copy, text.len);
        secrets_mask_settings(copy, text.len);
        for (size_t i = 0; i < text.len; i++)
            CHECK(copy[i] == text.data[i] || copy[i] == '*');
    }
}

/* Whatever the bytes are, no control character is left. */
static void
test_escape_sequences_are_stripped(void)
{
    static const char bytes[] = "\033[]\\;0m\a\r\n\xc2\x9b P";
    char text[] =
        "\033[1;31mred\033[0m \033]0;title\a\033(B\xc3\xa9\r\t\033]open\n\033";
    uint64_t seed = 1;

    text[terminal_strip(text, strlen(text))] = '\0';
    CHECK_STR(text, "red \xc3\xa9\topen\n");
    for (unsigned trial = 0; trial < 20000; trial++) {
        char random[13];

        for (size_t i = 0; i < sizeof(random); i++) {
            seed = seed * 6364136223846793005u + 1442695040888963407u;
            random[i] = bytes[(seed >> 33) % strlen(bytes)];
        }
        random[terminal_strip(random, sizeof(random) - 1)] = '\0';
        CHECK(strpbrk(random, "\033\a\r") == NULL &&
              strstr(random, "\xc2\x9b") == NULL);
    }
}

static void
test_secrets_never_enter(void)
{
    struct fixture f;
    struct run_report r = {.scenario = "crash-restart"};
    json_t *json = json_pack("{s:s}", "k", ARMOUR), *manifest, *expected;
    CLEANUP_FREE char *big = xcalloc(1, 300000), *path = NULL;

    setup(&f);
    CHECK(bundle_add(f.bundle, "key", ARMOUR, strlen(ARMOUR), &f.err) < 0);
    CHECK(strstr(f.err.text, "'key' is kept out of the bundle") != NULL);
    CHECK(bundle_add_json(f.bundle, "k.json", json, &f.err) < 0);
    json_decref(json);
    /* Collected by others, and across the border of two reads. */
    memset(big, 'x', 299999);
    memcpy(big + (128u << 10) - 30, ARMOUR "\n" MATERIAL,
           strlen(ARMOUR "\n" MATERIAL));
    put_file(&f, "collected", big);
    memcpy(big + (128u << 10) - 30, "----", 4);
    big[(128u << 10) - 30 + 8] = 'x';
    put_file(&f, "harmless", big);
    CHECK_OK(bundle_finish(f.bundle, &r, &f.err), &f.err);
    manifest = manifest_of(&f);
    expected = json_pack("[s]", "collected");
    CHECK(json_equal(json_object_get(manifest, "withheld"), expected));
    json_decref(expected);
    json_decref(manifest);
    path = xasprintf("%s/collected", bundle_dir(f.bundle));
    CHECK(!path_exists(path));
    free(TAKE(path));
    path = xasprintf("%s/harmless", bundle_dir(f.bundle));
    CHECK(path_exists(path));
    teardown(&f);
}

static void
test_summary_calls_no_found_anomaly_inapplicable(void)
{
    json_auto_t *analysis =
        json_pack("{s:{s:s}}", "diagnosis", "anomaly", "lost write");
    struct run_report r = violation_report();
    CLEANUP_FREE char *text = NULL;

    r.analysis = analysis;
    text = summary_of(&r);
    CHECK(strstr(text, "| lost_write | not applicable") == NULL);
    report_release(&r);
}

/* ---- repro.sh ---- */

/* Runs it with an 'ordeal' that prints its arguments, one per line. */
static void
check_repro(struct fixture *f, const struct run_report *r, const char *expected)
{
    CLEANUP_FREE char *script = NULL, *fake = NULL, *text = NULL;
    int status = -1;
    pid_t pid;

    CHECK_OK(bundle_finish(f->bundle, r, &f->err), &f->err);
    put_file(f, "fake-ordeal",
             "#!/bin/sh\nprintf '%s\\n' \"$@\" >\"${0%/*}/arguments\"\n");
    fake = xasprintf("%s/fake-ordeal", bundle_dir(f->bundle));
    CHECK(chmod(fake, 0755) == 0);
    script = xasprintf("%s/repro.sh", bundle_dir(f->bundle));
    fflush(stdout);
    pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        setenv("ORDEAL", fake, 1);
        execl(script, script, "--keep", (char *)NULL);
        _exit(127);
    }
    CHECK(waitpid(pid, &status, 0) == pid);
    CHECK_INT(WEXITSTATUS(status), 0);
    text = get_file(f, "arguments");
    CHECK_STR(text, expected);
}

static void
test_repro(void)
{
    struct fixture f;
    struct run_report r = violation_report();
    CLEANUP_FREE char *expected = NULL;

    setup(&f);
    check_repro(&f, &r,
                "run\ncrash-restart\n--seed\n18446744073709551615\n--window\n"
                "60s\n--bug\nit's double\n--keep\n");
    teardown(&f);
    setup(&f);
    r.scenario_is_file = true;
    r.option_count = 0;
    expected = xasprintf("run\n%s/scenario.yaml\n--seed\n18446744073709551615\n"
                         "--keep\n",
                         bundle_dir(f.bundle));
    check_repro(&f, &r, expected);
    report_release(&r);
    teardown(&f);
}

/* ---- threads ---- */

static void *
status_main(void *arg)
{
    struct fixture *f = arg;
    json_t *json = json_pack("{s:s}", "text", "a line that is all there");
    struct error err;
    void *ret = f;

    for (int i = 0; i < 20; i++)
        if (bundle_set_status(f->bundle, json, &err) < 0)
            ret = NULL;
    json_decref(json);
    return ret;
}

static void
test_threads_set_status(void)
{
    struct fixture f;
    pthread_t threads[4];
    CLEANUP_FREE char *text = NULL;

    setup(&f);
    for (size_t i = 0; i < ARRAY_LEN(threads); i++)
        CHECK(pthread_create(&threads[i], NULL, status_main, &f) == 0);
    for (size_t i = 0; i < ARRAY_LEN(threads); i++) {
        void *ret;

        pthread_join(threads[i], &ret);
        CHECK(ret != NULL);
    }
    text = get_file(&f, BUNDLE_STATUS);
    CHECK(strstr(text, "a line that is all there") != NULL);
    teardown(&f);
}

int
main(void)
{
    RUN(test_status_table);
    RUN(test_quoting);
    RUN(test_junit);
    RUN(test_junit_skips_nothing_that_was_found);
    RUN(test_summary_calls_no_found_anomaly_inapplicable);
    RUN(test_summary);
    RUN(test_summary_of_little);
    RUN(test_summary_cuts_long_reasons);
    RUN(test_summary_proves_its_story);
    RUN(test_judging);
    RUN(test_new_and_links);
    RUN(test_names_stay_inside);
    RUN(test_manifest);
    RUN(test_every_difference_is_named);
    RUN(test_state_of_a_bundle);
    RUN(test_a_dead_drivers_bundle_is_finished);
    RUN(test_secrets_are_recognized);
    RUN(test_secrets_never_enter);
    RUN(test_copies_of_disks_are_searched);
    RUN(test_parts_of_secrets_are_redacted);
    RUN(test_escaped_secrets_are_redacted);
    RUN(test_credentials_in_urls_are_masked);
    RUN(test_settings_with_credentials_are_masked);
    RUN(test_masks_stay_within_any_text);
    RUN(test_escape_sequences_are_stripped);
    RUN(test_repro);
    RUN(test_threads_set_status);
    return tap_done();
}
