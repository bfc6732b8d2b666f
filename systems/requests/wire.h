/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libcurl on the sockets of a connector, with one kept connection to each
 * endpoint. The caller sets the request on the handle, and reads the response
 * through its callbacks.
 *
 * libcurl sends a request again when a kept connection turns out to be dead, or
 * when its stream is refused. A wire stops each transfer before its second
 * request. It follows no redirect, answers no challenge and knows no proxy.
 *
 * Threads: one wire, one thread.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_WIRE_H
#define ORDEAL_SYSTEMS_REQUESTS_WIRE_H

#include <curl/curl.h>

#include "systems/requests/transport.h"

struct wire;

struct wire *wire_new(const struct transport_setting *setting, bool http2,
                      struct error *err);
void wire_free(struct wire *w);
CURL *wire_handle(const struct wire *w);

/*
 * Runs the transfer to the request's endpoint, within its deadlines. Returns -1
 * if the request never left, which is a failure, or at a timeout. Otherwise
 * *ret is libcurl's result. After any error, the connection is closed.
 */
[[nodiscard]] int wire_transfer(struct wire *w,
                                const struct transport_request *request,
                                CURLcode *ret, struct trouble *t);
/* Closes the connection of the last transfer. */
void wire_hang_up(struct wire *w);

#endif
