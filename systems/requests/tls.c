/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>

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
