/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All transfers are HTTP/1.1: a tunnel needs it, and a watch is simpler.
 *
 * Where the certificate has another name than the address (tls-server-name),
 * the URL has that name and the connection is made to the address.
 */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <string.h>

#include "base/arena.h"
#include "base/clock.h"
#include "kubevirt/transport.h"

#define TRANSPORT_CONNECT_MS 10000L

static pthread_once_t transport_once = PTHREAD_ONCE_INIT;

static void
transport_global_init(void)
{
    curl_global_init(CURL_GLOBAL_DEFAULT);
}

static bool
transport_is_loopback(const char *host)
{
    return strcmp(host, "localhost") == 0 || strncmp(host, "127.", 4) == 0 ||
           strcmp(host, "[::1]") == 0;
}

static int
transport_place(struct transport *t, struct error *err)
{
    const struct kubeconfig *c = &t->config;
    CURLU *url = curl_url();
    char *host = NULL, *port = NULL, *path = NULL;
    int rc = 0;

    if (url == NULL ||
        curl_url_set(url, CURLUPART_URL, c->server, 0) != CURLUE_OK ||
        curl_url_get(url, CURLUPART_HOST, &host, 0) != CURLUE_OK ||
        curl_url_get(url, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) !=
            CURLUE_OK ||
        curl_url_get(url, CURLUPART_PATH, &path, 0) != CURLUE_OK) {
        rc = error_set(err, ERROR_CONFIG, "server: '%.200s' is not an address",
                       c->server);
    } else {
        t->proxy = c->proxy;
        if (c->proxy == NULL && transport_is_loopback(host))
            t->proxy = "";
        if (c->server_name == NULL) {
            t->base = xstrdup(c->server);
        } else {
            t->base = xasprintf("https://%s:%s%s", c->server_name, port,
                                strcmp(path, "/") == 0 ? "" : path);
            t->connect = xasprintf("::%s:%s", host, port);
        }
    }
    curl_free(host);
    curl_free(port);
    curl_free(path);
    curl_url_cleanup(url);
    return rc;
}

int
transport_init(struct transport *t, struct kubeconfig *config,
               struct error *err)
{
    pthread_once(&transport_once, transport_global_init);
    *t = (struct transport){.config = *config};
    *config = (struct kubeconfig){0};
    credentials_init(&t->credentials, &t->config);
    if (transport_place(t, err) == 0)
        return 0;
    transport_release(t);
    return -1;
}

void
transport_release(struct transport *t)
{
    credentials_end(&t->credentials);
    kubeconfig_release(&t->config);
    free(TAKE(t->base));
    free(TAKE(t->connect));
}

void
transfer_header(struct transfer *x, const char *line)
{
    struct curl_slist *list = curl_slist_append(x->headers, line);

    if (list == NULL)
        arena_out_of_memory(strlen(line));
    x->headers = list;
}

static void
transfer_set_pem(CURL *easy, CURLoption option, char *pem)
{
    struct curl_blob blob = {.data = pem,
                             .len = pem == NULL ? 0 : strlen(pem),
                             .flags = CURL_BLOB_COPY};

    if (pem != NULL)
        TRANSFER_SET(easy, option, &blob);
}

static void
transfer_set_tls(const struct transport *t, CURL *easy,
                 const struct credentials *c)
{
    if (t->config.insecure) {
        TRANSFER_SET(easy, CURLOPT_SSL_VERIFYPEER, 0L);
        TRANSFER_SET(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    transfer_set_pem(easy, CURLOPT_CAINFO_BLOB, t->config.ca_pem);
    transfer_set_pem(easy, CURLOPT_SSLCERT_BLOB, c->certificate_pem);
    transfer_set_pem(easy, CURLOPT_SSLKEY_BLOB, c->key_pem);
}

int
transport_prepare(struct transport *t, CURL *easy, const char *path,
                  bool refused, struct transfer *ret, struct error *err)
{
    CLEANUP(credentials_release) struct credentials c = {0};
    CLEANUP_FREE char *url = xasprintf("%s%s", t->base, path);

    assert(path[0] == '/');
    if (credentials_get(&t->credentials, refused, &c, err) < 0)
        return -1;
    *ret = (struct transfer){.easy = easy};
    curl_easy_reset(easy);
    TRANSFER_SET(easy, CURLOPT_ERRORBUFFER, ret->message);
    TRANSFER_SET(easy, CURLOPT_URL, url);
    TRANSFER_SET(easy, CURLOPT_PROTOCOLS_STR, TRANSPORT_PROTOCOLS);
    TRANSFER_SET(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    TRANSFER_SET(easy, CURLOPT_NETRC, (long)CURL_NETRC_IGNORED);
    TRANSFER_SET(easy, CURLOPT_NOSIGNAL, 1L);
    TRANSFER_SET(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    TRANSFER_SET(easy, CURLOPT_TCP_KEEPIDLE, 15L);
    TRANSFER_SET(easy, CURLOPT_TCP_KEEPINTVL, 15L);
    TRANSFER_SET(easy, CURLOPT_CONNECTTIMEOUT_MS, TRANSPORT_CONNECT_MS);
    if (t->proxy != NULL)
        TRANSFER_SET(easy, CURLOPT_PROXY, t->proxy);
    if (t->connect != NULL) {
        ret->connect = curl_slist_append(NULL, t->connect);
        TRANSFER_SET(easy, CURLOPT_CONNECT_TO, ret->connect);
    }
    transfer_set_tls(t, easy, &c);
    transfer_header(ret, "Expect:");
    if (c.header != NULL)
        transfer_header(ret, c.header);
    return 0;
}

void
transfer_release(struct transfer *x)
{
    if (x->easy != NULL)
        curl_easy_reset(x->easy); /* it has pointers to what goes now */
    for (struct curl_slist *h = x->headers; h != NULL; h = h->next)
        explicit_bzero(h->data, strlen(h->data));
    curl_slist_free_all(x->headers);
    curl_slist_free_all(x->connect);
    *x = (struct transfer){0};
}

int
transfer_fail(const struct transfer *x, const struct transport *t,
              CURLcode code, struct error *err)
{
    enum error_kind kind = ERROR_TRANSIENT;
    const char *why =
        x->message[0] == '\0' ? curl_easy_strerror(code) : x->message;

    switch (code) {
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_ISSUER_ERROR:
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_URL_MALFORMAT:
        kind = ERROR_ENVIRONMENT;
        break;
    default:
        break;
    }
    return error_set(err, kind, "'%.150s': %s", t->config.server, why);
}
