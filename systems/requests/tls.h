/* SPDX-License-Identifier: Apache-2.0 */
/* The option 'tls' of declared requests. Threads: any. */
#ifndef ORDEAL_SYSTEMS_REQUESTS_TLS_H
#define ORDEAL_SYSTEMS_REQUESTS_TLS_H

#include <openssl/ssl.h>

#include "systems/requests/mempool.h"
#include "systems/requests/transport.h"

#define TLS_TIMEOUT "tls: timeout in the handshake"
#define TLS_OTHER_NAME                                                         \
    "tls: Hostname mismatch, certificate is not valid for '%s'."

/* Finds its files below the directory, and checks that they can be used. */
[[nodiscard]] int tls_read_option(struct mempool *p, const json_t *option,
                                  const char *directory,
                                  struct transport_tls *ret, struct error *err);

/* Makes the handshake for HTTP/2 on a non-blocking socket, which stays the
 * caller's, within the request's deadline. Any trouble is a failure. */
SSL *tls_connect_h2(const struct transport_tls *tls, int fd,
                    const struct transport_request *r, struct trouble *t);

#endif
