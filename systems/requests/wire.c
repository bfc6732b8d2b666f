/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each endpoint has a link. libcurl sees link N as 127.0.0.1:N, so it resolves
 * no name and keeps their connections apart. It never connects there: the
 * connector gives the socket.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/x509.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "base/array.h"
#include "base/clock.h"
#include "systems/requests/tls.h"
#include "systems/requests/wire.h"

constexpr long WIRE_CONNECTIONS_MAX = 1024;

struct wire_link {
    char *node, *host;
    uint16_t port;
    char *url;
    struct curl_slist *route;
    int fd; /* libcurl's; -1: none */
};

struct wire {
    const struct transport_setting *setting;
    bool http2;
    CURLM *multi;
    CURL *easy;
    struct wire_link *links;
    size_t link_count, link_cap;
    char complaint[CURL_ERROR_SIZE];

    /* Of the transfer. */
    const struct transport_request *request;
    struct wire_link *link;
    struct trouble *trouble;
    int connected; /* the socket, while libcurl has its stand-in; or -1 */
    bool may_connect, dialled, unreachable, sent, corked;
};

/* ---- sockets ---- */

/* libcurl 7.88 has two bugs. It calls connect() on a socket that is already
 * connected, so it first gets a stand-in. And with prior knowledge, it begins
 * HTTP/2 anew on a kept connection, so it is told of that only for a new one.
 */
static bool
wire_is_7_88(void)
{
    return curl_version_info(CURLVERSION_NOW)->version_num >> 8 == 0x0758;
}

static curl_socket_t
wire_open_socket(void *wire, curlsocktype purpose,
                 struct curl_sockaddr *address)
{
    struct wire *w = wire;
    struct connector *connector = w->setting->connector;
    int64_t left_ns = w->request->deadline_ns - clock_now_ns(clock_monotonic());
    int fd;

    if (w->sent || w->dialled || !w->may_connect)
        return CURL_SOCKET_BAD;
    w->dialled = true;
    fd = connector->connect(connector, &w->request->to, MAX(left_ns, NS_PER_MS),
                            w->trouble);
    w->unreachable = fd < 0;
    if (fd < 0)
        return CURL_SOCKET_BAD;
    fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
    if (wire_is_7_88()) { /* connect() on UDP sends nothing */
        w->connected = fd;
        fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    }
    return w->link->fd = fd;
}

static int
wire_say_connected(void *wire, curl_socket_t fd, curlsocktype purpose)
{
    return CURL_SOCKOPT_ALREADY_CONNECTED;
}

/* Comes before libcurl's first byte, of a handshake or of a request. */
static bool
wire_replace_stand_in(struct wire *w)
{
    CLEANUP_CLOSE int fd = w->connected;

    w->connected = -1;
    return fd < 0 || dup3(fd, w->link->fd, O_CLOEXEC) >= 0;
}

static CURLcode
wire_begin_tls(CURL *easy, void *context, void *wire)
{
    return wire_replace_stand_in(wire) ? CURLE_OK : CURLE_COULDNT_CONNECT;
}

/* A server of HTTP/2 that answers before it has the body resets the stream, and
 * libcurl 7.88 then drops the answer. So the head and the body leave together,
 * if the socket is TCP. */
static void
wire_cork(struct wire *w, bool corks)
{
    if (corks != w->corked)
        setsockopt(w->link->fd, IPPROTO_TCP, TCP_CORK, &(int){corks},
                   sizeof(int));
    w->corked = corks;
}

/* libcurl asks before each request, also before one that it repeats. */
static int
wire_allow_request(void *wire, char *peer, char *own, int peer_port,
                   int own_port)
{
    struct wire *w = wire;

    if (w->sent || !wire_replace_stand_in(w))
        return CURL_PREREQFUNC_ABORT;
    w->sent = true;
    wire_cork(w, w->http2 && w->request->body_len > 0);
    return CURL_PREREQFUNC_OK;
}

static int
wire_close_socket(void *wire, curl_socket_t fd)
{
    struct wire *w = wire;

    for (size_t i = 0; i < w->link_count; i++)
        if (w->links[i].fd == fd)
            w->links[i].fd = -1;
    return close(fd);
}

/* libcurl closes the socket when it finds nothing but its end there. */
void
wire_hang_up(struct wire *w)
{
    char unread[4096];

    if (w->link->fd < 0)
        return;
    shutdown(w->link->fd, SHUT_RDWR);
    while (recv(w->link->fd, unread, sizeof(unread), MSG_DONTWAIT) > 0)
        continue;
    w->link->fd = -1;
}

/* ---- the wire ---- */

static void
wire_init_library(void)
{
    curl_global_init(CURL_GLOBAL_DEFAULT);
}

static void
wire_set_tls(struct wire *w, const struct transport_tls *tls)
{
    const char *file = tls->ca ?: getenv("SSL_CERT_FILE");
    const char *directory = tls->ca != NULL ? NULL : getenv("SSL_CERT_DIR");

    if (file != NULL)
        curl_easy_setopt(w->easy, CURLOPT_CAINFO, file);
    if (tls->ca != NULL || directory != NULL)
        curl_easy_setopt(w->easy, CURLOPT_CAPATH, directory);
    curl_easy_setopt(w->easy, CURLOPT_SSLCERT, tls->cert);
    curl_easy_setopt(w->easy, CURLOPT_SSLKEY, tls->key);
    curl_easy_setopt(w->easy, CURLOPT_KEYPASSWD, "");
    curl_easy_setopt(w->easy, CURLOPT_SSL_ENABLE_ALPN, (long)w->http2);
    curl_easy_setopt(w->easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    curl_easy_setopt(w->easy, CURLOPT_SSL_CTX_FUNCTION, wire_begin_tls);
    curl_easy_setopt(w->easy, CURLOPT_SSL_CTX_DATA, w);
}

struct wire *
wire_new(const struct transport_setting *setting, bool http2, struct error *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    struct wire *w = xcalloc(1, sizeof(*w));

    pthread_once(&once, wire_init_library);
    *w = (struct wire){.setting = setting,
                       .http2 = http2,
                       .multi = curl_multi_init(),
                       .easy = curl_easy_init(),
                       .connected = -1};
    if (w->multi == NULL || w->easy == NULL ||
        curl_easy_setopt(w->easy, CURLOPT_PREREQFUNCTION, wire_allow_request) !=
            CURLE_OK) {
        error_set(err, ERROR_ENVIRONMENT, "libcurl gives no handle");
        wire_free(w);
        return NULL;
    }
    curl_multi_setopt(w->multi, CURLMOPT_MAXCONNECTS, WIRE_CONNECTIONS_MAX);
    curl_easy_setopt(w->easy, CURLOPT_PREREQDATA, w);
    curl_easy_setopt(w->easy, CURLOPT_OPENSOCKETFUNCTION, wire_open_socket);
    curl_easy_setopt(w->easy, CURLOPT_OPENSOCKETDATA, w);
    curl_easy_setopt(w->easy, CURLOPT_SOCKOPTFUNCTION, wire_say_connected);
    curl_easy_setopt(w->easy, CURLOPT_CLOSESOCKETFUNCTION, wire_close_socket);
    curl_easy_setopt(w->easy, CURLOPT_CLOSESOCKETDATA, w);
    curl_easy_setopt(w->easy, CURLOPT_ERRORBUFFER, w->complaint);
    curl_easy_setopt(w->easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(w->easy, CURLOPT_PROXY, "");
    if (setting->tls != NULL)
        wire_set_tls(w, setting->tls);
    return w;
}

void
wire_free(struct wire *w)
{
    if (w == NULL)
        return;
    curl_easy_cleanup(w->easy);
    curl_multi_cleanup(w->multi);
    for (struct wire_link *l = w->links; w->link_count > 0;
         l++, w->link_count--) {
        free(l->node);
        free(l->host);
        free(l->url);
        curl_slist_free_all(l->route);
    }
    free(w->links);
    free(w);
}

CURL *
wire_handle(const struct wire *w)
{
    return w->easy;
}

/* ---- a transfer ---- */

static struct wire_link *
wire_find_link(struct wire *w, const struct transport_request *r)
{
    char route[40];

    for (size_t i = 0; i < w->link_count; i++)
        if (w->links[i].port == r->to.port &&
            strcmp(w->links[i].node, r->to.node) == 0 &&
            strcmp(w->links[i].host, r->to.host) == 0)
            return &w->links[i];
    ARRAY_GROW(w->links, w->link_count, w->link_cap, 4);
    snprintf(route, sizeof(route), "::127.0.0.1:%zu", w->link_count + 1);
    w->links[w->link_count] = (struct wire_link){
        .node = xstrdup(r->to.node),
        .host = xstrdup(r->to.host),
        .port = r->to.port,
        .url = w->setting->tls == NULL
                   ? xstrdup("http://127.0.0.1/")
                   : xasprintf("https://%s/", r->server_name),
        .route = curl_slist_append(NULL, route),
        .fd = -1};
    if (w->links[w->link_count].route == NULL)
        arena_out_of_memory(sizeof(route));
    return &w->links[w->link_count++];
}

/* An idle connection of HTTP/1 is readable only if the server has closed it, or
 * has written unasked. */
static void
wire_choose_connection(struct wire *w)
{
    struct pollfd idle = {.fd = w->link->fd,
                          .events = w->http2 ? POLLRDHUP : POLLIN};

    if (idle.fd >= 0 && poll(&idle, 1, 0) != 0)
        wire_hang_up(w);
    curl_easy_setopt(w->easy, CURLOPT_URL, w->link->url);
    curl_easy_setopt(w->easy, CURLOPT_CONNECT_TO, w->link->route);
    curl_easy_setopt(w->easy, CURLOPT_FRESH_CONNECT, (long)(w->link->fd < 0));
    curl_easy_setopt(
        w->easy, CURLOPT_HTTP_VERSION,
        (long)(!w->http2 ? CURL_HTTP_VERSION_1_1
               : w->setting->tls != NULL || (w->link->fd >= 0 && wire_is_7_88())
                   ? CURL_HTTP_VERSION_2TLS
                   : CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE));
    w->may_connect = w->link->fd < 0;
}

static bool
wire_has_left(const struct wire *w)
{
    curl_off_t bytes = 0;

    curl_easy_getinfo(w->easy, CURLINFO_SIZE_UPLOAD_T, &bytes);
    return w->sent && (size_t)bytes >= w->request->body_len;
}

static CURLcode
wire_run(struct wire *w)
{
    int64_t deadline_ns = w->request->deadline_ns;
    bool hangs_up = w->request->hang_up_ns > 0;
    const CURLMsg *done;
    int running, queued;

    while (curl_multi_perform(w->multi, &running) == CURLM_OK && running > 0) {
        int64_t now_ns = clock_now_ns(clock_monotonic());

        wire_cork(w, false);
        if (hangs_up && wire_has_left(w)) {
            deadline_ns = MIN(deadline_ns, now_ns + w->request->hang_up_ns);
            hangs_up = false;
        }
        if (now_ns >= deadline_ns)
            return CURLE_OPERATION_TIMEDOUT;
        if (curl_multi_poll(
                w->multi, NULL, 0,
                (int)(MIN(deadline_ns - now_ns - 1, NS_PER_S) / NS_PER_MS) + 1,
                NULL) != CURLM_OK)
            break;
    }
    wire_cork(w, false);
    done = curl_multi_info_read(w->multi, &queued);
    return done == NULL ? CURLE_RECV_ERROR : done->data.result;
}

static int
wire_fail(struct wire *w, CURLcode result, struct trouble *t)
{
    long verdict = X509_V_OK;

    if (w->unreachable)
        return -1;
    if (w->setting->tls == NULL)
        return trouble_set(t, TROUBLE_FAILED, "no_connection");
    if (result == CURLE_OPERATION_TIMEDOUT)
        return trouble_set(t, TROUBLE_FAILED, TLS_TIMEOUT);
    if (result != CURLE_PEER_FAILED_VERIFICATION)
        return trouble_set(t, TROUBLE_FAILED, "tls: %s",
                           w->complaint[0] ? w->complaint
                                           : curl_easy_strerror(result));
    curl_easy_getinfo(w->easy, CURLINFO_SSL_VERIFYRESULT, &verdict);
    if (verdict > X509_V_ERR_UNSPECIFIED)
        return trouble_set(t, TROUBLE_FAILED, "tls: %s",
                           X509_verify_cert_error_string(verdict));
    return trouble_set(t, TROUBLE_FAILED, TLS_OTHER_NAME,
                       w->request->server_name);
}

/* Uses the link's connection, or a new one if it has none. */
static CURLcode
wire_try(struct wire *w)
{
    CURLcode result = CURLE_FAILED_INIT;

    wire_choose_connection(w);
    if (curl_multi_add_handle(w->multi, w->easy) == CURLM_OK)
        result = wire_run(w);
    /* The server gets no word that would cancel the request. */
    if (result != CURLE_OK)
        wire_hang_up(w);
    curl_multi_remove_handle(w->multi, w->easy);
    if (w->connected >= 0)
        close(w->connected);
    w->connected = -1;
    return result;
}

int
wire_transfer(struct wire *w, const struct transport_request *request,
              CURLcode *ret, struct trouble *t)
{
    CURLcode result;

    w->request = request;
    w->link = wire_find_link(w, request);
    w->trouble = t;
    w->dialled = w->unreachable = w->sent = false;
    result = wire_try(w);
    if (!w->sent && !w->dialled) /* libcurl has given up the kept connection */
        result = wire_try(w);
    if (!w->sent)
        return wire_fail(w, result, t);
    if (result == CURLE_OPERATION_TIMEDOUT)
        return trouble_set(t, TROUBLE_UNKNOWN, "timeout");
    /* In TLS 1.3 a server rejects a client only after the handshake. */
    if (result == CURLE_RECV_ERROR && strstr(w->complaint, " alert ") != NULL)
        return trouble_set(t, TROUBLE_UNKNOWN, "tls: %s", w->complaint);
    *ret = result;
    return 0;
}
