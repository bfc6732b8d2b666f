/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <poll.h>

#include "base/json-get.h"
#include "systems/requests/text.h"
#include "systems/requests/tls.h"

static const char *
tls_path(struct mempool *p, const json_t *option, const char *key,
         const char *directory)
{
    const char *given = json_get_text(option, key);

    if (given[0] == '\0')
        return NULL;
    return given[0] == '/' ? given
                           : mempool_printf(p, "%s/%s", directory, given);
}

/* Returns NULL, or why the files cannot be used. 'key_path' may be NULL. */
static const char *
tls_try(const char *cert_path, const char *key_path)
{
    FILE *certs = fopen(cert_path, "re");
    FILE *keys =
        certs != NULL && key_path != NULL ? fopen(key_path, "re") : NULL;
    const char *why = certs == NULL || (key_path != NULL && keys == NULL)
                          ? strerror(errno)
                          : NULL;
    X509 *cert =
        certs == NULL ? NULL : PEM_read_X509_AUX(certs, NULL, NULL, NULL);
    EVP_PKEY *key = keys == NULL
                        ? NULL
                        : PEM_read_PrivateKey(keys, NULL, NULL, (char[]){""});

    if (why == NULL && cert == NULL)
        why = "it has no certificate in PEM";
    if (why == NULL && keys != NULL && key == NULL)
        why = "there is no key in PEM without a passphrase";
    if (why == NULL && key != NULL && !X509_check_private_key(cert, key))
        why = "the key is not that of the certificate";
    X509_free(cert);
    EVP_PKEY_free(key);
    ERR_clear_error();
    if (certs != NULL)
        fclose(certs);
    if (keys != NULL)
        fclose(keys);
    return why;
}

int
tls_read_option(struct mempool *p, const json_t *option, const char *directory,
                struct transport_tls *ret, struct error *err)
{
    struct transport_tls tls = {tls_path(p, option, "ca", directory),
                                tls_path(p, option, "cert", directory),
                                tls_path(p, option, "key", directory)};
    const char *key, *why;
    json_t *value;

    json_object_foreach ((json_t *)option, key, value)
        if (!text_is_among(key, "ca cert key name") || !json_is_string(value))
            return error_set(
                err, ERROR_CONFIG,
                "tls: '%s': it takes the files ca, cert and key, and a name",
                key);
    if (tls.key != NULL && tls.cert == NULL)
        return error_set(err, ERROR_CONFIG, "tls: 'key' needs 'cert'");
    if (tls.ca != NULL && (why = tls_try(tls.ca, NULL)) != NULL)
        return error_set(err, ERROR_CONFIG, "tls: ca: '%s': %s",
                         json_get_text(option, "ca"), why);
    if (tls.cert != NULL &&
        (why = tls_try(tls.cert, tls.key ?: tls.cert)) != NULL)
        return error_set(err, ERROR_CONFIG, "tls: cert and key: '%s': %s",
                         json_get_text(option, "cert"), why);
    *ret = tls;
    return 0;
}

/* An authority in 'ca' need not be a root. */
static SSL *
tls_new(const struct transport_tls *tls)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *ssl = NULL;

    if (context == NULL)
        return NULL;
    SSL_CTX_set_default_passwd_cb_userdata(context, (char *)"");
    if ((tls->ca != NULL ? SSL_CTX_load_verify_file(context, tls->ca)
                         : SSL_CTX_set_default_verify_paths(context)) &&
        (tls->cert == NULL ||
         (SSL_CTX_use_certificate_chain_file(context, tls->cert) &&
          SSL_CTX_use_PrivateKey_file(context, tls->key ?: tls->cert,
                                      SSL_FILETYPE_PEM))) &&
        (ssl = SSL_new(context)) != NULL) {
        SSL_set_verify(ssl, SSL_VERIFY_PEER, NULL);
        X509_VERIFY_PARAM_set_flags(SSL_get0_param(ssl),
                                    X509_V_FLAG_PARTIAL_CHAIN);
        SSL_set_options(ssl, SSL_OP_NO_RENEGOTIATION);
        SSL_set_mode(ssl, SSL_MODE_ENABLE_PARTIAL_WRITE |
                              SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    }
    SSL_CTX_free(context);
    return ssl;
}

/* An address is never sent as the server's name (RFC 6066, 3). */
static bool
tls_expect_name(SSL *ssl, const char *name)
{
    return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name) ||
           (SSL_set1_host(ssl, name) && SSL_set_tlsext_host_name(ssl, name));
}

static void
tls_explain(const SSL *ssl, const char *name, struct trouble *t)
{
    long verdict = ssl == NULL ? X509_V_OK : SSL_get_verify_result(ssl);

    if (verdict == X509_V_ERR_HOSTNAME_MISMATCH ||
        verdict == X509_V_ERR_IP_ADDRESS_MISMATCH)
        trouble_set(t, TROUBLE_FAILED, TLS_OTHER_NAME, name);
    else
        trouble_set(t, TROUBLE_FAILED, "tls: %s",
                    verdict != X509_V_OK
                        ? X509_verify_cert_error_string(verdict)
                        : ERR_reason_error_string(ERR_peek_error())
                              ?: "reset in the handshake");
    ERR_clear_error();
}

SSL *
tls_connect_h2(const struct transport_tls *tls, int fd,
               const struct transport_request *r, struct trouble *t)
{
    SSL *ssl = tls_new(tls);
    bool is_ready = ssl != NULL && SSL_set_fd(ssl, fd) &&
                    tls_expect_name(ssl, r->server_name) &&
                    SSL_set_alpn_protos(ssl, (const uint8_t *)"\2h2", 3) == 0;

    while (is_ready) {
        int why;

        ERR_clear_error();
        if ((why = SSL_get_error(ssl, SSL_connect(ssl))) == SSL_ERROR_NONE)
            return ssl;
        if (why != SSL_ERROR_WANT_READ && why != SSL_ERROR_WANT_WRITE)
            break;
        if (!transport_await(fd, why == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT,
                             r->deadline_ns)) {
            trouble_set(t, TROUBLE_FAILED, TLS_TIMEOUT);
            SSL_free(ssl);
            return NULL;
        }
    }
    tls_explain(ssl, r->server_name, t);
    SSL_free(ssl);
    return NULL;
}
