/* SPDX-License-Identifier: Apache-2.0 */
/* report.html: what it says, what it must not do, how large it gets.  How it
 * looks in a browser is tests/browser/report.py's. */
#include "config.h"

#include <sys/stat.h>

#include "artifacts/hunt/pictures.h"
#include "artifacts/page/page.h"
#include "base/file.h"
#include "tests/lib/sample-bundle.h"
#include "tests/lib/tap.h"

struct fixture {
    char runs[64];
    char *dir, *page;
    struct error err;
};

static void
setup(struct fixture *f, uint64_t attempts, bool violation)
{
    CLEANUP_FREE char *path = NULL;

    memset(f, 0, sizeof(*f));
    snprintf(f->runs, sizeof(f->runs), "test-page.XXXXXX");
    CHECK(mkdtemp(f->runs) != NULL);
    f->dir = sample_bundle(f->runs, attempts, violation, &f->err);
    if (f->dir == NULL)
        printf("# %s\n", f->err.text);
    CHECK(f->dir != NULL);
    path = xasprintf("%s/" PAGE_FILE, f->dir);
    f->page = file_read(path, PAGE_BYTES_MAX, NULL, &f->err);
    CHECK(f->page != NULL);
}

static void
teardown(struct fixture *f)
{
    dir_remove(f->runs, &f->err);
    free(f->dir);
    free(f->page);
}

static void
render(const struct fixture *f, const json_t *json, struct buf *out)
{
    CLEANUP(manifest_release)
    struct manifest manifest = manifest_from_json(json);
    CLEANUP(run_doc_release)
    struct run_doc d =
        run_doc_new(&(struct run_source){.dir = f->dir, .manifest = &manifest});

    run_write_page(out, &d, &manifest, f->dir);
}

static bool
says(const struct fixture *f, const char *text)
{
    return strstr(f->page, text) != NULL;
}

/* The first 'length' bytes after the element with that id say 'text'. */
static bool
says_in(const struct fixture *f, const char *id, const char *text)
{
    CLEANUP_FREE char *mark = xasprintf("id=\"%s\">", id);
    const char *at = strstr(f->page, mark);
    const char *found = at == NULL ? NULL : strstr(at, text);
    const char *end = at == NULL ? NULL : strstr(at, "</dd>");

    return found != NULL && end != NULL && found < end;
}

static size_t
count(const char *text, const char *part)
{
    size_t n = 0;

    for (const char *p = text; (p = strstr(p, part)) != NULL; p++)
        n++;
    return n;
}

static void
test_violation(void)
{
    struct fixture f;

    setup(&f, 3000, true);
    CHECK(says(&f, "violation"));
    CHECK(says_in(&f, "wrong", "read"));
    CHECK(
        says_in(&f, "wrong", "request in event <a href=\"#event=40\">40</a>"));
    CHECK(says_in(&f, "due", "it reads"));
    CHECK(says_in(&f, "fault", "none"));
    CHECK(says_in(&f, "node", "n2"));
    CHECK(says_in(&f, "logged", "no log of it"));
    teardown(&f);
}

/* The first screen has those of all nodes, up to then. */
static void
test_logs(void)
{
    static const char logs[] =
        "    0.001000s  n2   x.log            it <began>\n"
        "    0.002000s  n1   x.log            another node\n"
        "   99.000000s  n2   x.log            much later\n";
    struct fixture f;
    CLEANUP_FREE char *path = NULL;
    CLEANUP_FREE char *manifest_path = NULL;
    CLEANUP(manifest_release) struct manifest loaded = {0};
    json_t *manifest;
    struct buf out;

    setup(&f, 3000, true);
    path = xasprintf("%s/nodes.log", f.dir);
    manifest_path = xasprintf("%s/" BUNDLE_MANIFEST, f.dir);
    CHECK(file_write_atomic(path, logs, strlen(logs), 0644, &f.err) == 0);
    manifest = json_load_file(manifest_path, 0, NULL);
    buf_init(&out, PAGE_BYTES_MAX);
    render(&f, manifest, &out);
    free(f.page);
    f.page = buf_take(&out);
    CHECK(says_in(&f, "logged", "it &lt;began&gt;"));
    CHECK(says_in(&f, "logged", "another node"));
    CHECK(!says_in(&f, "logged", "much later"));
    CHECK(says(&f, "much later"));
    buf_init(&out, PAGE_BYTES_MAX);
    loaded = manifest_from_json(manifest);
    page_excerpt(f.dir, &loaded, &out);
    CHECK(strstr(buf_text(&out), "n1  | another node\n") != NULL);
    CHECK(strstr(buf_text(&out), "much later") == NULL);
    CHECK_INT((long long)count(buf_text(&out), "\n>"), 1);
    buf_release(&out);
    json_decref(manifest);
    teardown(&f);
}

/* Users' text stays text, and only our script runs. */
static void
test_text_stays_text(void)
{
    struct fixture f;

    setup(&f, 3000, true);
    CHECK(!says(&f, SAMPLE_NASTY));
    CHECK(says(&f, "&lt;/script&gt;"));
    CHECK_INT((long long)count(f.page, "<script"), 2);
    CHECK_INT((long long)count(f.page, "</script"), 2);
    CHECK(says(&f, "default-src 'none'"));
    CHECK(!says(&f, "src=\"http"));
    teardown(&f);
}

/* A hundred times the attempts make no larger page. */
static void
test_size(void)
{
    struct fixture small, large;

    setup(&small, 30000, false);
    setup(&large, 300000, false);
    CHECK(strlen(large.page) < 2 * strlen(small.page));
    CHECK(strlen(large.page) < PAGE_BYTES_MAX / 2);
    teardown(&small);
    teardown(&large);
}

/* A report is made again without a trace; another change is not covered up. */
static void
test_renew(void)
{
    struct fixture f;
    CLEANUP_FREE char *page = NULL;
    CLEANUP_FREE char *summary = NULL;
    json_t *manifest = NULL, *differences;

    setup(&f, 100, false);
    page = xasprintf("%s/" PAGE_FILE, f.dir);
    summary = xasprintf("%s/summary.md", f.dir);
    CHECK(unlink(page) == 0);
    CHECK(bundle_renew_page(f.dir, &f.err) == 0);
    differences = manifest_differences(f.dir, &manifest, &f.err);
    CHECK_INT((long long)json_array_size(differences), 0);
    json_decref(differences);
    json_decref(manifest);
    CHECK(file_write_atomic(summary, "passed\n", 7, 0644, &f.err) == 0);
    CHECK(bundle_renew_page(f.dir, &f.err) < 0);
    CHECK(strstr(f.err.text, "summary.md") != NULL);
    teardown(&f);
}

/* Nothing that is missing or damaged keeps the rest from being shown. */
static void
test_damaged(void)
{
    struct fixture f;
    CLEANUP_FREE char *history = NULL;
    json_t *manifest = json_pack("{s:s}", "status", "infra");
    struct buf out;

    setup(&f, 3000, false);
    history = xasprintf("%s/" HISTORY_FILE_NAME, f.dir);
    CHECK(truncate(history, 5000) == 0);
    buf_init(&out, PAGE_BYTES_MAX);
    render(&f, manifest, &out);
    CHECK(strstr(buf_text(&out), "it has no seal") != NULL);
    CHECK(unlink(history) == 0);
    buf_reset(&out);
    render(&f, manifest, &out);
    CHECK(strstr(buf_text(&out), "could not be read") != NULL);
    CHECK(strstr(buf_text(&out), "</html>") != NULL);
    buf_release(&out);
    json_decref(manifest);
    teardown(&f);
}

/* A write is lost long after its acknowledgement, so both edges have a label.
 */
static void
test_labels_stay_inside_a_picture(void)
{
    json_auto_t *manifest =
        json_pack("{s:[{s:s, s:s, s:I, s:{s:i}}], s:[{s:i, s:s, s:I, s:[s]}]}",
                  "findings", "signature", "lost", "anomaly", "lost write",
                  "time_ns", (json_int_t)NS_PER_S, "fault", "id", 1, "faults",
                  "id", 1, "fault", "release-upgrade", "injected_ns",
                  (json_int_t)(60 * NS_PER_S), "nodes", "n1");
    CLEANUP(manifest_release)
    struct manifest loaded = manifest_from_json(manifest);
    CLEANUP(buf_release) struct buf out = {.max = 1 << 16};
    const char *label;
    double x = 0;

    picture_draw_finding(&loaded, "lost", "linearizable", "", &out);
    CHECK(strstr(buf_text(&out), "\"start\" class=\"failed\">lost write") !=
          NULL);
    label = strstr(buf_text(&out), "release-upgrade</title>") ?: "";
    CHECK_INT(sscanf(label, "%*[^\n] <text x=\"%lf", &x), 1);
    CHECK(x < 850);
}

static void
test_a_picture_marks_a_loss_at_its_proof(void)
{
    json_auto_t *manifest = json_loads(
        "{\"findings\": [{\"signature\": \"lost\", \"anomaly\": \"lost write\","
        " \"time_ns\": 1000000000, \"node\": \"n1\", \"steps\": ["
        "  {\"time_ns\": 1000000000, \"node\": \"n1\", \"event\": 4},"
        "  {\"time_ns\": 9000000000, \"node\": \"n2\", \"event\": 8},"
        "  {\"time_ns\": 9500000000}]}]}",
        0, NULL);
    CLEANUP(manifest_release)
    struct manifest loaded = manifest_from_json(manifest);
    CLEANUP(buf_release) struct buf out = {.max = 1 << 16};

    picture_draw_finding(&loaded, "lost", "linearizable", "", &out);
    CHECK(strstr(buf_text(&out), ">lost write on n2 at 9.0 s<") != NULL);
}

int
main(void)
{
    RUN(test_violation);
    RUN(test_logs);
    RUN(test_text_stays_text);
    RUN(test_size);
    RUN(test_renew);
    RUN(test_labels_stay_inside_a_picture);
    RUN(test_a_picture_marks_a_loss_at_its_proof);
    RUN(test_damaged);
    return tap_done();
}
