/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How libcurl reaches the API server: address, proxy, certificates and
 * credentials of a kubeconfig, for requests, watches and tunnels alike.
 *
 * Threads: any; a CURL handle belongs to one.
 */
#ifndef ORDEAL_KUBEVIRT_TRANSPORT_H
#define ORDEAL_KUBEVIRT_TRANSPORT_H

#include <assert.h>
#include <curl/curl.h>

#include "kubevirt/credentials.h"

#if LIBCURL_VERSION_NUM >= 0x075500
#define TRANSPORT_PROTOCOLS "http,https"
#else /* Before 7.85 the option takes a mask. */
#define CURLOPT_PROTOCOLS_STR CURLOPT_PROTOCOLS
#define TRANSPORT_PROTOCOLS (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS)
#endif

struct transport {
    struct kubeconfig config; /* ours */
    struct credential_source credentials;
    char *base;        /* what stands before a path in URLs */
    char *connect;     /* for CURLOPT_CONNECT_TO; NULL: as the URL says */
    const char *proxy; /* "": none, NULL: as the environment says */
};

/* Takes the strings of 'config', also when it fails. */
int transport_init(struct transport *t, struct kubeconfig *config,
                   struct error *err);
void transport_release(struct transport *t);

/* A transfer's settings, which live until transfer_release(). */
struct transfer {
    CURL *easy; /* borrowed */
    struct curl_slist *headers, *connect;
    char message[CURL_ERROR_SIZE];
};

/*
 * Makes 'easy' ready for 'path' ("/version"), with nothing left of its last
 * transfer but its connection.  'refused': see credentials_get().
 */
int transport_prepare(struct transport *t, CURL *easy, const char *path,
                      bool refused, struct transfer *ret, struct error *err);
void transfer_header(struct transfer *x, const char *line);
void transfer_release(struct transfer *x);

/* curl_easy_setopt checks types by macro; a refused option is our mistake. */
#define TRANSFER_SET(easy, option, value)                                      \
    do {                                                                       \
        CURLcode set_code_ = curl_easy_setopt(easy, option, value);            \
        assert(set_code_ == CURLE_OK);                                         \
    } while (0)

/* What libcurl says of a transfer that failed: ERROR_TRANSIENT, or
 * ERROR_ENVIRONMENT where trying again cannot help. */
int transfer_fail(const struct transfer *x, const struct transport *t,
                  CURLcode code, struct error *err);

#endif
