/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a handle from the pool, which still has its connection; one
 * request; JSON.
 *
 * Failure modes: see kube_must_wait().  An answer above the limit, or one that
 * is not JSON, is an error that names the request.  Bodies never are in errors,
 * but for the server's own message.
 */
#include "config.h"

#include <assert.h>
#include <ctype.h>
#include <pthread.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/signals.h"
#include "base/text/quote.h"
#include "kubevirt/client.h"

#define KUBE_IDLE_MAX 16
#define KUBE_WAIT_NS (NS_PER_S / 2)
#define KUBE_WAIT_MAX_NS (30 * NS_PER_S)
/* What a request gets after an overdue signal. */
#define KUBE_LATE_NS (5 * NS_PER_S)
#define KUBE_READY_NS (5 * NS_PER_S)
/* So long a server that starts may refuse what it will allow. */
#define KUBE_DOUBT_NS (60 * NS_PER_S)

struct kube {
    struct transport transport;
    _Atomic bool interruptible;
    pthread_mutex_t lock; /* guards: */
    CURL *idle[KUBE_IDLE_MAX];
    unsigned idle_count;
};

/* ---- open, close ---- */

struct kube *
kube_open_config(struct kubeconfig *config, struct error *err)
{
    struct kube *k = xcalloc(1, sizeof(*k));

    if (transport_init(&k->transport, config, err) < 0) {
        free(k);
        return NULL;
    }
    pthread_mutex_init(&k->lock, NULL);
    return k;
}

struct kube *
kube_open(const char *path, const char *context, struct error *err)
{
    struct kubeconfig config = {0};

    if (kubeconfig_load(&config, path, context, err) < 0)
        return NULL;
    return kube_open_config(&config, err);
}

struct kube *
kube_open_again(const json_t *remembered, struct error *err)
{
    struct kubeconfig config = {0};

    if (kubeconfig_load_again(&config, remembered, err) < 0)
        return NULL;
    return kube_open_config(&config, err);
}

void
kube_close_idle(struct kube *k)
{
    pthread_mutex_lock(&k->lock);
    while (k->idle_count > 0)
        curl_easy_cleanup(k->idle[--k->idle_count]);
    pthread_mutex_unlock(&k->lock);
}

void
kube_close(struct kube *k)
{
    if (k == NULL)
        return;
    kube_close_idle(k);
    pthread_mutex_destroy(&k->lock);
    transport_release(&k->transport);
    free(k);
}

struct transport *
kube_transport(struct kube *k)
{
    return &k->transport;
}

/* ---- signals ---- */

void
kube_set_interruptible(struct kube *k, bool interruptible)
{
    k->interruptible = interruptible;
}

bool
kube_is_interrupted(struct kube *k)
{
    return k->interruptible && signals_overdue();
}

bool
kube_sleep_ns(struct kube *k, int64_t duration_ns)
{
    if (k->interruptible)
        return signals_sleep_ns(clock_monotonic(), duration_ns);
    clock_sleep_ns(clock_monotonic(), duration_ns);
    return true;
}

struct kube_request {
    struct kube *kube;
    int64_t sent_ns;
};

static int
kube_on_progress(void *ctx, curl_off_t a, curl_off_t b, curl_off_t c,
                 curl_off_t d)
{
    const struct kube_request *r = ctx;

    return kube_is_interrupted(r->kube) &&
           clock_now_ns(clock_monotonic()) >= r->sent_ns + KUBE_LATE_NS;
}

static CURL *
kube_take_handle(struct kube *k)
{
    CURL *easy = NULL;

    pthread_mutex_lock(&k->lock);
    if (k->idle_count > 0)
        easy = k->idle[--k->idle_count];
    pthread_mutex_unlock(&k->lock);
    if (easy == NULL)
        easy = curl_easy_init();
    if (easy == NULL)
        arena_out_of_memory(0);
    return easy;
}

static void
kube_give_handle(struct kube *k, CURL *easy)
{
    pthread_mutex_lock(&k->lock);
    if (k->idle_count < KUBE_IDLE_MAX)
        k->idle[k->idle_count++] = TAKE(easy);
    pthread_mutex_unlock(&k->lock);
    curl_easy_cleanup(easy);
}

/* ---- answers ---- */

static enum kube_reason
kube_reason_of(const char *reason, long status)
{
    static const struct {
        const char *name;
        long status;
        enum kube_reason reason;
    } table[] = {
        {"BadRequest", 400, KUBE_BAD_REQUEST},
        {"Unauthorized", 401, KUBE_UNAUTHORIZED},
        {"Forbidden", 403, KUBE_FORBIDDEN},
        {"NotFound", 404, KUBE_NOT_FOUND},
        {"AlreadyExists", 0, KUBE_EXISTS},
        {"Conflict", 409, KUBE_CONFLICT},
        {"Expired", 410, KUBE_EXPIRED},
        {"Gone", 0, KUBE_EXPIRED},
        {"Invalid", 422, KUBE_INVALID},
        {"TooManyRequests", 429, KUBE_BUSY},
        {"InternalError", 500, KUBE_INTERNAL},
        {"ServiceUnavailable", 503, KUBE_BUSY},
        {"ServerTimeout", 0, KUBE_BUSY},
        {"Timeout", 504, KUBE_BUSY},
    };

    for (size_t i = 0; reason != NULL && i < ARRAY_LEN(table); i++)
        if (strcmp(reason, table[i].name) == 0)
            return table[i].reason;
    for (size_t i = 0; i < ARRAY_LEN(table); i++)
        if (status == table[i].status)
            return table[i].reason;
    return status == 502 ? KUBE_BUSY : KUBE_OTHER;
}

enum kube_reason
kube_understand(long status, const char *body, struct error *err)
{
    json_t *object = json_loads(body, 0, NULL);
    const char *name = json_get_string(object, "reason");
    const char *message = json_get_string(object, "message");
    enum kube_reason reason = kube_reason_of(name, status);
    char text[400];
    size_t len = 0;

    /* One line of what may be a page of some proxy. */
    for (const char *p = message != NULL ? message : body;
         *p != '\0' && len < sizeof(text) - 1; p++)
        if (!iscntrl((unsigned char)*p))
            text[len++] = *p;
        else if (len > 0 && text[len - 1] != ' ')
            text[len++] = ' ';
    while (len > 0 && text[len - 1] == ' ')
        len--;
    text[len] = '\0';
    error_set(err, reason == KUBE_BUSY ? ERROR_TRANSIENT : ERROR_ENVIRONMENT,
              "%s (status %ld)", len == 0 ? "it gives no reason" : text,
              status);
    json_decref(object);
    return reason;
}

/* ---- one request ---- */

struct kube_answer {
    struct buf body;
    bool too_long;
    long status;
    curl_off_t retry_after_s;
    bool sent; /* some of the request may have reached the server */
};

static size_t
kube_on_body(char *data, size_t size, size_t count, void *ctx)
{
    struct kube_answer *a = ctx;

    if (size * count > a->body.max - a->body.len) {
        a->too_long = true;
        return 0;
    }
    buf_append(&a->body, data, size * count);
    return size * count;
}

static void
kube_set_call(const struct kube_call *call, struct transfer *x,
              const char *body)
{
    CLEANUP_FREE char *type =
        xasprintf("Content-Type: %s",
                  call->type == NULL ? "application/json" : call->type);

    if (!call->raw)
        transfer_header(x, "Accept: application/json");
    TRANSFER_SET(x->easy, CURLOPT_CUSTOMREQUEST,
                 call->method == NULL ? "GET" : call->method);
    if (body == NULL)
        return;
    transfer_header(x, type);
    TRANSFER_SET(x->easy, CURLOPT_POSTFIELDSIZE, (long)strlen(body));
    TRANSFER_SET(x->easy, CURLOPT_POSTFIELDS, body);
}

/* -1: no whole answer. */
static int
kube_exchange(struct kube *k, const struct kube_call *call, const char *body,
              bool refused, int64_t timeout_ns, struct kube_answer *a,
              struct error *err)
{
    struct kube_request request = {k, clock_now_ns(clock_monotonic())};
    CURL *easy = kube_take_handle(k);
    struct transfer x = {0};
    CURLcode code;
    int rc =
        transport_prepare(&k->transport, easy, call->path, refused, &x, err);

    if (rc == 0) {
        kube_set_call(call, &x, body);
        TRANSFER_SET(easy, CURLOPT_HTTPHEADER, x.headers);
        TRANSFER_SET(easy, CURLOPT_WRITEFUNCTION, kube_on_body);
        TRANSFER_SET(easy, CURLOPT_WRITEDATA, a);
        TRANSFER_SET(easy, CURLOPT_NOPROGRESS, 0L);
        TRANSFER_SET(easy, CURLOPT_XFERINFOFUNCTION, kube_on_progress);
        TRANSFER_SET(easy, CURLOPT_XFERINFODATA, &request);
        TRANSFER_SET(easy, CURLOPT_TIMEOUT_MS,
                     (long)(timeout_ns / NS_PER_MS) + 1);
        code = curl_easy_perform(easy);
        curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &a->status);
        curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &a->retry_after_s);
        a->sent = code != CURLE_COULDNT_CONNECT &&
                  code != CURLE_COULDNT_RESOLVE_HOST &&
                  code != CURLE_COULDNT_RESOLVE_PROXY;
        if (a->too_long)
            rc = error_set(err, ERROR_ENVIRONMENT, "an answer above %u MiB",
                           KUBE_ANSWER_BYTES_MAX >> 20);
        else if (code != CURLE_OK)
            rc = transfer_fail(&x, &k->transport, code, err);
    }
    transfer_release(&x);
    kube_give_handle(k, easy);
    return rc;
}

/* ---- calls ---- */

/* 0: not again. */
static int64_t
kube_must_wait(const struct kube_call *call, const struct kube_answer *a,
               enum kube_reason reason, const struct error *err)
{
    int64_t wait_ns = a->retry_after_s * NS_PER_S;

    if (err->kind != ERROR_TRANSIENT || (call->final && a->status == 429))
        return 0;
    /* A gateway may have handed on what it then got no answer to. */
    if (call->once && a->sent &&
        (reason == KUBE_LOST || a->status == 502 || a->status == 504))
        return 0;
    if (wait_ns < KUBE_WAIT_NS)
        wait_ns = KUBE_WAIT_NS;
    return wait_ns > KUBE_WAIT_MAX_NS ? KUBE_WAIT_MAX_NS : wait_ns;
}

static int
kube_parse(const struct kube_call *call, const struct kube_answer *a,
           json_t **ret, struct error *err)
{
    json_t *object;

    if (ret == NULL)
        return 0;
    if (call->raw)
        object = json_stringn_nocheck(buf_text(&a->body), a->body.len);
    else if (a->body.len == 0)
        object = json_null();
    else
        object = json_loadb(a->body.data, a->body.len, JSON_DECODE_ANY, NULL);
    if (object == NULL)
        return error_set(err, ERROR_ENVIRONMENT,
                         "the answer of '%s' is not JSON", call->path);
    *ret = object;
    return 0;
}

static int
kube_try(struct kube *k, const struct kube_call *call, const char *body,
         bool refused, int64_t left_ns, struct kube_answer *a,
         enum kube_reason *ret_reason, struct error *err)
{
    *ret_reason = KUBE_LOST;
    if (kube_exchange(k, call, body, refused, left_ns, a, err) < 0)
        return -1;
    if (a->status >= 200 && a->status < 300)
        return 0;
    *ret_reason = kube_understand(a->status, buf_text(&a->body), err);
    return -1;
}

bool
kube_is_refusal(enum kube_reason reason, const struct error *err)
{
    return reason == KUBE_FORBIDDEN ||
           (reason == KUBE_NOT_FOUND &&
            strstr(err->text, "page not found") != NULL);
}

bool
kube_is_starting(struct kube *k)
{
    const struct kube_call call = {.path = "/readyz", .raw = true};
    struct kube_answer a = {.body.max = KUBE_ANSWER_BYTES_MAX};
    struct error ignored;
    int rc = kube_exchange(k, &call, NULL, false, KUBE_READY_NS, &a, &ignored);

    buf_release(&a.body);
    /* All may ask for it: who may not, asks a server without its roles. */
    return rc < 0 || a.status >= 500 || a.status == 403;
}

static int
kube_call_until(struct kube *k, const struct kube_call *call, const char *body,
                int64_t deadline_ns, json_t **ret, enum kube_reason *ret_reason,
                struct error *err)
{
    struct clock *clock = clock_monotonic();
    int64_t doubt_until_ns = 0; /* from the first refusal on */
    bool refused = false, settled = false;

    for (;;) {
        CLEANUP(buf_release) struct buf held = {0};
        struct kube_answer a = {.body.max = KUBE_ANSWER_BYTES_MAX};
        int64_t left_ns = deadline_ns - clock_now_ns(clock), wait_ns;
        int rc = kube_try(k, call, body, refused, left_ns, &a, ret_reason, err);

        held = a.body;
        if (rc == 0)
            return kube_parse(call, &a, ret, err);
        if (*ret_reason == KUBE_UNAUTHORIZED && !refused) {
            refused = true;
            continue;
        }
        if (kube_is_refusal(*ret_reason, err) && doubt_until_ns == 0)
            doubt_until_ns = clock_now_ns(clock) + KUBE_DOUBT_NS;
        if (kube_is_refusal(*ret_reason, err) && !settled &&
            clock_now_ns(clock) < doubt_until_ns) {
            /* "RBAC: clusterrole ... not found": it has not read them yet. */
            settled =
                strstr(err->text, "RBAC: ") == NULL && !kube_is_starting(k);
            if (!settled && !kube_sleep_ns(k, KUBE_WAIT_NS))
                return -1;
            if (clock_now_ns(clock) < deadline_ns)
                continue;
        }
        wait_ns = kube_must_wait(call, &a, *ret_reason, err);
        if (wait_ns == 0 || clock_now_ns(clock) + wait_ns >= deadline_ns)
            return -1;
        log_debug("kubevirt", "%s: %s, again in %.1f s", call->path, err->text,
                  (double)wait_ns / NS_PER_S);
        if (!kube_sleep_ns(k, wait_ns))
            return -1;
    }
}

int
kube_call(struct kube *k, const struct kube_call *call, json_t **ret,
          enum kube_reason *ret_reason, struct error *err)
{
    CLEANUP_FREE char *body =
        call->body == NULL
            ? NULL
            : json_dumps(call->body, JSON_COMPACT | JSON_ENCODE_ANY);
    int64_t timeout_ns =
        call->timeout_ns > 0 ? call->timeout_ns : KUBE_TIMEOUT_NS;
    enum kube_reason reason;
    struct error last = {0};

    assert(call->body == NULL || body != NULL);
    if (kube_call_until(k, call, body,
                        clock_now_ns(clock_monotonic()) + timeout_ns, ret,
                        &reason, &last) == 0)
        return 0;
    if (ret_reason != NULL)
        *ret_reason = reason;
    *err = last;
    return -1;
}

int
kube_apply(struct kube *k, const char *path, json_t *object, json_t **ret,
           struct error *err)
{
    CLEANUP_FREE char *query =
        xasprintf("%s?fieldManager=" KUBE_MANAGER "&force=true", path);
    const struct kube_call call = {.method = "PATCH",
                                   .path = query,
                                   .type = "application/apply-patch+yaml",
                                   .body = object};
    int rc = kube_call(k, &call, ret, NULL, err);

    json_decref(object);
    return rc < 0 ? error_wrap(err, "applying '%s'", path) : 0;
}

int
kube_delete(struct kube *k, const char *path, const json_t *options,
            struct error *err)
{
    const struct kube_call call = {
        .method = "DELETE", .path = path, .body = options};
    enum kube_reason reason;

    if (kube_call(k, &call, NULL, &reason, err) == 0 ||
        reason == KUBE_NOT_FOUND)
        return 0;
    return error_wrap(err, "deleting '%s'", path);
}

void
kube_escape(struct buf *out, const char *text)
{
    text_url(out, text, "");
}
