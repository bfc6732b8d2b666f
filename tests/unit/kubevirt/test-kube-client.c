/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requests and watches against a server that says what a kube-apiserver says;
 * the texts are those of recorded exchanges.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "kubevirt/client.h"
#include "tests/lib/scripted-http.h"
#include "tests/lib/tap.h"

static struct error err;
static struct scripted server;

static struct kube *
open_to(const struct scripted_exchange *script, unsigned count)
{
    struct kubeconfig c = {0};
    struct kube *k;

    scripted_start(&server, script, count);
    c.server = xasprintf("http://127.0.0.1:%u", server.port);
    c.token = xstrdup("t0ken");
    err = (struct error){0};
    k = kube_open_config(&c, &err);
    CHECK(k != NULL);
    return k;
}

#define STATUS(code, reason, message)                                          \
#code                                                                      \
        " {\"kind\":\"Status\",\"status\":\"Failure\",\"message\":\"" message  \
        "\",\"reason\":\"" reason "\",\"code\":" #code "}"

static void
test_reasons(void)
{
    static const struct {
        long status;
        const char *body;
        enum kube_reason reason;
        const char *says;
    } cases[] = {
        {404, "404 page not found\n", KUBE_NOT_FOUND,
         "404 page not found (status 404)"},
        {409, "{\"reason\":\"AlreadyExists\",\"message\":\"x\"}", KUBE_EXISTS,
         "x (status 409)"},
        {409, "{\"reason\":\"Conflict\",\"message\":\"x\"}", KUBE_CONFLICT,
         "x (status 409)"},
        {410, "{\"reason\":\"Expired\"}", KUBE_EXPIRED, "status 410"},
        {500, "{\"message\":\"a\\nb\"}", KUBE_INTERNAL, "a b (status 500)"},
        {500, "{\"reason\":\"ServerTimeout\"}", KUBE_BUSY, "status 500"},
        {503, "error trying to reach service: dial tcp: connection refused\n",
         KUBE_BUSY, "error trying to reach service"},
        {422, "{\"reason\":\"Invalid\",\"message\":\"spec.x\"}", KUBE_INVALID,
         "spec.x"},
        {418, "", KUBE_OTHER, "it gives no reason (status 418)"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CHECK_INT(kube_understand(cases[i].status, cases[i].body, &err),
                  cases[i].reason);
        if (strstr(err.text, cases[i].says) == NULL)
            CHECK_STR(err.text, cases[i].says);
    }
}

/* A busy server is asked again, refused credentials are made anew once. */
static void
test_a_call_tries_again(void)
{
    static const struct scripted_exchange script[] = {
        {"GET /version", "429\nRetry-After: 1\n\nslow down"},
        {"GET /version", "503 error trying to reach service"},
        {"Authorization: Bearer t0ken", STATUS(401, "Unauthorized", "no")},
        {"GET /version", "200 {\"major\":\"1\"}"},
    };
    struct clock *clock = clock_monotonic();
    int64_t start_ns = clock_now_ns(clock);
    struct kube *k = open_to(script, ARRAY_LEN(script));
    const struct kube_call call = {.path = "/version"};
    json_t *answer = NULL;

    CHECK_OK(kube_call(k, &call, &answer, NULL, &err), &err);
    CHECK_STR(json_string_value(json_object_get(answer, "major")), "1");
    CHECK(clock_now_ns(clock) - start_ns >= NS_PER_S);
    json_decref(answer);
    kube_close(k);
    CHECK_STR(scripted_stop(&server), "");
}

static void
test_failures_that_stay_are_told_at_once(void)
{
    static const struct scripted_exchange script[] = {
        {"GET /x", STATUS(403, "Forbidden", "you cannot list x")},
        {"GET /readyz", "200 ok"},
        {"GET /x", STATUS(403, "Forbidden", "you cannot list x")},
        {"GET /x", STATUS(401, "Unauthorized", "no")},
        {"GET /x", STATUS(401, "Unauthorized", "no")},
        {"DELETE /x", STATUS(404, "NotFound", "x")},
        {"PUT /x", "502 bad gateway"},
        {"GET /x", "200 <html>"},
    };
    struct kube *k = open_to(script, ARRAY_LEN(script));
    const struct kube_call get = {.path = "/x"},
                           put = {.path = "/x", .method = "PUT", .once = true};
    enum kube_reason reason = KUBE_OTHER;
    json_t *answer = NULL;

    CHECK(kube_call(k, &get, &answer, &reason, &err) < 0);
    CHECK_INT(reason, KUBE_FORBIDDEN);
    CHECK(strstr(err.text, "you cannot list x") != NULL);
    CHECK(kube_call(k, &get, &answer, &reason, &err) < 0);
    CHECK_INT(reason, KUBE_UNAUTHORIZED);
    CHECK_OK(kube_delete(k, "/x", NULL, &err), &err);
    CHECK(kube_call(k, &put, &answer, &reason, &err) < 0);
    CHECK(kube_call(k, &get, &answer, &reason, &err) < 0);
    CHECK(strstr(err.text, "'/x' is not JSON") != NULL);
    CHECK(answer == NULL);
    kube_close(k);
    CHECK_STR(scripted_stop(&server), "");
}

/* It does not know its roles yet, and then not all of its resources. */
static void
test_a_server_that_starts(void)
{
    static const struct scripted_exchange script[] = {
        {"GET /x", STATUS(403, "Forbidden", "you cannot get x")},
        {"GET /readyz", STATUS(403, "Forbidden", "you cannot get readyz")},
        {"GET /x", STATUS(403, "Forbidden", "no: RBAC: role x not found")},
        {"GET /x", "404 404 page not found"},
        {"GET /readyz", "500 [-]informer-sync failed"},
        {"GET /x", "404 404 page not found"},
        {"GET /readyz", "200 ok"},
        {"GET /x", "200 {}"},
    };
    struct kube *k = open_to(script, ARRAY_LEN(script));
    const struct kube_call call = {.path = "/x"};

    CHECK_OK(kube_call(k, &call, NULL, NULL, &err), &err);
    kube_close(k);
    CHECK_STR(scripted_stop(&server), "");
}

/* The API server is known to the proxy alone. */
static void
test_a_proxy_of_the_cluster(void)
{
    static const struct scripted_exchange script[] = {
        {"GET http://api.example:6443/version HTTP", "200 {}"},
    };
    const struct kube_call call = {.path = "/version"};
    struct kubeconfig c = {0};
    struct kube *k;

    scripted_start(&server, script, ARRAY_LEN(script));
    c.server = xstrdup("http://api.example:6443");
    c.proxy = xasprintf("http://127.0.0.1:%u", server.port);
    k = kube_open_config(&c, &err);
    CHECK_OK(kube_call(k, &call, NULL, NULL, &err), &err);
    kube_close(k);
    CHECK_STR(scripted_stop(&server), "");
}

static void
test_apply(void)
{
    static const struct scripted_exchange script[] = {
        {"PATCH /y?fieldManager=ordeal&force=true", "201 {}"},
        {"{\"a\":1}", "200 {}"},
    };
    struct kube *k = open_to(script, ARRAY_LEN(script));

    CHECK_OK(kube_apply(k, "/y", json_pack("{s:i}", "a", 1), NULL, &err), &err);
    CHECK_OK(kube_apply(k, "/y", json_pack("{s:i}", "a", 1), NULL, &err), &err);
    kube_close(k);
    CHECK_STR(scripted_stop(&server), "");
}

/* ---- watches ---- */

struct seen {
    struct buf text; /* "L", "S", "+n1", "-n1" */
    const char *until;
};

static int
see(void *ctx, enum kube_event event, const json_t *object, struct error *e)
{
    static const char *const marks[] = {"L", "+", "-", "S"};
    struct seen *s = ctx;
    const char *name = json_string_value(
        json_object_get(json_object_get(object, "metadata"), "name"));

    buf_printf(&s->text, "%s%s ", marks[event], name == NULL ? "" : name);
    return strstr(buf_text(&s->text), s->until) != NULL;
}

#define OBJECT(name, rv)                                                       \
    "{\"metadata\":{\"name\":\"" name "\",\"resourceVersion\":\"" rv "\"}}"
#define EVENT(type, name, rv)                                                  \
    "{\"type\":\"" type "\",\"object\":" OBJECT(name, rv) "}\n"
#define LIST(rv, more, items)                                                  \
    "200 {\"metadata\":{\"resourceVersion\":\"" rv "\",\"continue\":\"" more   \
    "\"},\"items\":[" items "]}"

/*
 * Two pages; a stream that ends in the middle of a line, and goes on after the
 * bookmark; one that is too old, told in both ways.
 */
static void
test_a_watch_misses_nothing(void)
{
    static const struct scripted_exchange script[] = {
        {"GET /c?limit=250&labelSelector=a%3Db HTTP",
         LIST("5", "p 2", OBJECT("n1", "1"))},
        {"&continue=p%202 HTTP", LIST("5", "", OBJECT("n2", "2"))},
        {"&resourceVersion=5&labelSelector=a%3Db HTTP",
         "200 " EVENT("MODIFIED", "n1", "6")
             EVENT("BOOKMARK", "", "9") "{\"type\":\"DELETED\",\"obj"},
        {"&resourceVersion=9&", "200 " EVENT("DELETED", "n1", "10")},
        {"&resourceVersion=10&",
         "200 {\"type\":\"ERROR\",\"object\":{\"kind\":\"Status\",\"message\":"
         "\"too old resource "
         "version\",\"reason\":\"Expired\",\"code\":410}}\n"},
        {"GET /c?limit", LIST("20", "", OBJECT("n2", "2"))},
        {"&resourceVersion=20&", STATUS(410, "Expired", "old")},
        {"GET /c?limit", LIST("30", "", "")},
        {"&resourceVersion=30&", "503 x"},
        {"&resourceVersion=30&", "200 " EVENT("ADDED", "end", "31")},
    };
    struct kube *k = open_to(script, ARRAY_LEN(script));
    struct seen s = {.text.max = 4096, .until = "+end"};
    const struct kube_watch w = {
        .path = "/c",
        .selector = "a=b",
        .on_event = see,
        .ctx = &s,
        .deadline_ns = clock_now_ns(clock_monotonic()) + 30 * NS_PER_S};
    int rc = kube_watch(k, &w, &err);

    CHECK_OK(rc, &err);
    CHECK_INT(rc, 1);
    kube_close(k);
    CHECK_STR(scripted_stop(&server), "");
    CHECK_STR(buf_text(&s.text), "L +n1 +n2 S +n1 -n1 L +n2 S L S +end ");
    buf_release(&s.text);
}

static void
test_a_watch_ends_with_its_time_or_for_a_reason(void)
{
    static const struct scripted_exchange script[] = {
        {"GET /c?limit", LIST("5", "", "")},
        {"&resourceVersion=5", "200 "},
        {"GET /c?limit", STATUS(403, "Forbidden", "you cannot list c")},
        {"GET /readyz", "200 ok"},
        {"GET /c?limit", STATUS(403, "Forbidden", "you cannot list c")},
    };
    struct kube *k = open_to(script, ARRAY_LEN(script));
    struct seen s = {.text.max = 4096, .until = "+end"};
    struct kube_watch w = {.path = "/c",
                           .on_event = see,
                           .ctx = &s,
                           .deadline_ns = clock_now_ns(clock_monotonic()) +
                                          300 * NS_PER_MS};

    CHECK_INT(kube_watch(k, &w, &err), 0);
    w.deadline_ns += 10 * NS_PER_S;
    CHECK_INT(kube_watch(k, &w, &err), -1);
    CHECK(strstr(err.text, "you cannot list c") != NULL);
    kube_close(k);
    CHECK_STR(scripted_stop(&server), "");
    buf_release(&s.text);
}

int
main(void)
{
    RUN(test_reasons);
    RUN(test_a_call_tries_again);
    RUN(test_failures_that_stay_are_told_at_once);
    RUN(test_a_server_that_starts);
    RUN(test_a_proxy_of_the_cluster);
    RUN(test_apply);
    RUN(test_a_watch_misses_nothing);
    RUN(test_a_watch_ends_with_its_time_or_for_a_reason);
    return tap_done();
}
