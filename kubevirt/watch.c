/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a list, page by page, then a stream of changes since that list,
 * one JSON object a line.
 *
 *   list --> changes --stream ends--> changes since the last one seen
 *     ^         '------410 Gone--------.
 *     '--------------------------------'
 *
 * Failure modes: a connection that ended inside a line loses that line alone:
 * it comes again.  A server that is away is asked again until the deadline.  A
 * dead connection is found by TCP's keepalive, and at the latest when the time
 * is over for which the stream was ordered.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/rng.h"
#include "kubevirt/client.h"

#define WATCH_PAGE 250
/* Also near the deadline: a slow server is no error. */
#define WATCH_LIST_NS (10 * NS_PER_S)
#define WATCH_LINE_BYTES_MAX (16u << 20)
#define WATCH_STREAM_S 300 /* and up to as much again, by chance */
#define WATCH_AGAIN_NS (NS_PER_S / 2)

struct watch {
    struct kube *kube;
    const struct kube_watch *order;
    char *version; /* what was seen last; NULL: list first */
    struct buf line;
    CURL *easy;
    int result; /* of on_event; or 0 */
    bool
        doubted; /* the last stream was refused: the list tells if in earnest */
    struct error *err;
};

static int
watch_hand_on(struct watch *w, enum kube_event event, const json_t *object)
{
    w->result = w->order->on_event(w->order->ctx, event, object, w->err);
    return w->result;
}

static void
watch_remember(struct watch *w, const json_t *object)
{
    const char *version =
        json_get_string(json_object_get(object, "metadata"), "resourceVersion");

    if (version == NULL || version[0] == '\0')
        return;
    free(w->version);
    w->version = xstrdup(version);
}

static void
watch_forget(struct watch *w)
{
    free(w->version);
    w->version = NULL;
}

/* ---- the list ---- */

static char *
watch_query(const struct watch *w, const char *more, const char *next)
{
    struct buf path;

    buf_init(&path, 64u << 10);
    buf_printf(&path, "%s?%s", w->order->path, more);
    if (w->order->selector != NULL) {
        buf_puts(&path, "&labelSelector=");
        kube_escape(&path, w->order->selector);
    }
    if (next != NULL) {
        buf_puts(&path, "&continue=");
        kube_escape(&path, next);
    }
    return buf_take(&path);
}

static int
watch_list_page(struct watch *w, char **next, enum kube_reason *ret_reason)
{
    CLEANUP_FREE char *limit = xasprintf("limit=%d", WATCH_PAGE);
    CLEANUP_FREE char *path = watch_query(w, limit, *next);
    const struct kube_call call = {.path = path, .timeout_ns = WATCH_LIST_NS};
    json_t *list = NULL;
    const json_t *item;
    const char *more;
    size_t i;

    if (kube_call(w->kube, &call, &list, ret_reason, w->err) < 0)
        return -1;
    watch_remember(w, list);
    json_array_foreach (json_object_get(list, "items"), i, item)
        if (watch_hand_on(w, KUBE_EVENT_OBJECT, item) != 0)
            break;
    more = json_get_string(json_object_get(list, "metadata"), "continue");
    free(*next);
    *next = more == NULL || more[0] == '\0' ? NULL : xstrdup(more);
    json_decref(list);
    return 0;
}

/* 0 also when it is to be begun anew: version is NULL then. */
static int
watch_list(struct watch *w)
{
    CLEANUP_FREE char *next = NULL;
    enum kube_reason reason;

    if (watch_hand_on(w, KUBE_EVENT_LIST, NULL) != 0)
        return 0;
    do {
        if (watch_list_page(w, &next, &reason) < 0) {
            watch_forget(w);
            return reason == KUBE_EXPIRED || w->err->kind == ERROR_TRANSIENT
                       ? 0
                       : -1;
        }
    } while (next != NULL && w->result == 0);
    if (w->result == 0)
        watch_hand_on(w, KUBE_EVENT_SYNCED, NULL);
    return 0;
}

/* ---- the stream ---- */

/* {"type":"MODIFIED","object":{...}} */
static void
watch_take_line(struct watch *w)
{
    json_t *line = json_loadb(buf_text(&w->line), w->line.len, 0, NULL);
    const json_t *object = json_object_get(line, "object");
    const char *type = json_get_string(line, "type");

    if (type == NULL || !json_is_object(object)) {
        watch_forget(w); /* damaged: a list tells what is true */
    } else if (strcmp(type, "ERROR") == 0) {
        log_debug("kubevirt", "%s: %s: listing anew", w->order->path,
                  json_get_string(object, "message"));
        watch_forget(w);
    } else {
        watch_remember(w, object);
        if (strcmp(type, "BOOKMARK") != 0)
            watch_hand_on(w,
                          strcmp(type, "DELETED") == 0 ? KUBE_EVENT_DELETED
                                                       : KUBE_EVENT_OBJECT,
                          object);
    }
    json_decref(line);
}

static size_t
watch_on_body(char *data, size_t size, size_t count, void *ctx)
{
    struct watch *w = ctx;
    size_t len = size * count, at = 0;
    long status = 0;

    curl_easy_getinfo(w->easy, CURLINFO_RESPONSE_CODE, &status);
    while (at < len && w->result == 0 && w->version != NULL) {
        const char *end =
            status == 200 ? memchr(data + at, '\n', len - at) : NULL;
        size_t n = end == NULL ? len - at : (size_t)(end - data) - at;

        buf_append(&w->line, data + at, n);
        at += n + (end != NULL);
        if (end == NULL)
            break;
        if (w->line.len > 0)
            watch_take_line(w);
        buf_reset(&w->line);
    }
    return w->result == 0 && w->version != NULL && !w->line.truncated ? len : 0;
}

static bool
watch_is_given_up(const struct watch *w)
{
    return kube_is_interrupted(w->kube) ||
           (w->order->given_up != NULL && w->order->given_up(w->order->ctx));
}

static int
watch_on_progress(void *ctx, curl_off_t a, curl_off_t b, curl_off_t c,
                  curl_off_t d)
{
    const struct watch *w = ctx;

    return clock_now_ns(clock_monotonic()) >= w->order->deadline_ns ||
           watch_is_given_up(w);
}

static int
watch_set(struct watch *w, bool refused, struct transfer *x)
{
    struct rng rng;
    CLEANUP(buf_release) struct buf more = {.max = 1024};
    CLEANUP_FREE char *path = NULL;
    unsigned seconds;

    /* Not all watches of many runs at one moment. */
    rng_init(&rng, rng_fresh_seed());
    seconds = WATCH_STREAM_S + (unsigned)rng_below(&rng, WATCH_STREAM_S);
    buf_printf(&more,
               "watch=true&allowWatchBookmarks=true&timeoutSeconds=%u"
               "&resourceVersion=",
               seconds);
    kube_escape(&more, w->version);
    path = watch_query(w, buf_text(&more), NULL);
    if (transport_prepare(kube_transport(w->kube), w->easy, path, refused, x,
                          w->err) < 0)
        return -1;
    transfer_header(x, "Accept: application/json");
    TRANSFER_SET(w->easy, CURLOPT_HTTPHEADER, x->headers);
    TRANSFER_SET(w->easy, CURLOPT_WRITEFUNCTION, watch_on_body);
    TRANSFER_SET(w->easy, CURLOPT_WRITEDATA, w);
    TRANSFER_SET(w->easy, CURLOPT_NOPROGRESS, 0L);
    TRANSFER_SET(w->easy, CURLOPT_XFERINFOFUNCTION, watch_on_progress);
    TRANSFER_SET(w->easy, CURLOPT_XFERINFODATA, w);
    TRANSFER_SET(w->easy, CURLOPT_TIMEOUT, (long)seconds + 30);
    return 0;
}

/* How long to wait before the next; -1: an error that stays. */
static int64_t
watch_judge(struct watch *w, bool *refused)
{
    curl_off_t retry_after_s = 0;
    enum kube_reason reason;
    long status = 0;

    curl_easy_getinfo(w->easy, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(w->easy, CURLINFO_RETRY_AFTER, &retry_after_s);
    if (status == 200)
        *refused = w->doubted = false;
    if (status == 0 || status == 200)
        return WATCH_AGAIN_NS;
    reason = kube_understand(status, buf_text(&w->line), w->err);
    if (reason == KUBE_EXPIRED) {
        watch_forget(w);
        return WATCH_AGAIN_NS;
    }
    if (reason == KUBE_UNAUTHORIZED && !*refused) {
        *refused = true;
        return WATCH_AGAIN_NS;
    }
    if (kube_is_refusal(reason, w->err) && !w->doubted) {
        w->doubted = true;
        watch_forget(w);
        return WATCH_AGAIN_NS;
    }
    if (reason != KUBE_BUSY)
        return -1;
    return retry_after_s > 0 ? retry_after_s * NS_PER_S : WATCH_AGAIN_NS;
}

/* -1 only for what another try cannot help. */
static int
watch_stream(struct watch *w, bool *refused)
{
    struct clock *clock = clock_monotonic();
    struct transfer x = {0};
    int64_t wait_ns, left_ns;

    buf_reset(&w->line);
    if (watch_set(w, *refused, &x) < 0)
        return -1;
    curl_easy_perform(w->easy); /* however it ended, it is asked again */
    wait_ns = watch_judge(w, refused);
    transfer_release(&x);
    if (wait_ns < 0 || w->result != 0)
        return wait_ns < 0 ? -1 : 0;
    left_ns = w->order->deadline_ns - clock_now_ns(clock);
    kube_sleep_ns(w->kube, wait_ns < left_ns ? wait_ns : left_ns);
    return 0;
}

/* ---- both ---- */

static int
watch_run(struct watch *w)
{
    bool refused = false;

    while (w->result == 0) {
        if (clock_now_ns(clock_monotonic()) >= w->order->deadline_ns)
            return 0;
        if (watch_is_given_up(w))
            return error_set(w->err, ERROR_ENVIRONMENT, "given up");
        if ((w->version == NULL ? watch_list(w) : watch_stream(w, &refused)) <
            0)
            return -1;
    }
    return w->result;
}

int
kube_watch(struct kube *k, const struct kube_watch *order, struct error *err)
{
    struct error last = {0};
    struct watch w = {.kube = k,
                      .order = order,
                      .easy = curl_easy_init(),
                      .line.max = WATCH_LINE_BYTES_MAX,
                      .err = &last};
    int rc;

    if (w.easy == NULL)
        arena_out_of_memory(0);
    rc = watch_run(&w);
    curl_easy_cleanup(w.easy);
    buf_release(&w.line);
    free(w.version);
    if (rc < 0)
        *err = last;
    return rc;
}
