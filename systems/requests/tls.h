/* SPDX-License-Identifier: Apache-2.0 */
/* The option 'tls' of declared requests. Threads: any. */
#ifndef ORDEAL_SYSTEMS_REQUESTS_TLS_H
#define ORDEAL_SYSTEMS_REQUESTS_TLS_H

#include "systems/requests/mempool.h"
#include "systems/requests/transport.h"

/* Finds its files below the directory, and checks that they can be used. */
[[nodiscard]] int tls_read_option(struct mempool *p, const json_t *option,
                                  const char *directory,
                                  struct transport_tls *ret, struct error *err);

#endif
